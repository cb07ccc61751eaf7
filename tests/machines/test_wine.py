"""The wheel on CPython for Windows, under Wine. The user's name has a space and Chinese letters,
and all streams are pipes in code page 1252.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from support.needs import path_of

pytestmark = pytest.mark.needs("wine")

ROOT = Path(__file__).parents[2]
PATIENCE_S = 600
K8SEDU = ("python", "-m", "k8sedu")
DIGESTS = """
from hashlib import sha256
from pathlib import Path
from k8sedu import borg, etcd, raft
from k8sedu.kube import scheduler

runs = [raft.simulate("at 700ms crash leader", seed=3), etcd.simulate(seed=3)]
runs += [borg.simulate(seed=3), scheduler.simulate(seed=3)]
for run in runs:
    run.save("run.jsonl")
    print(sha256(Path("run.jsonl").read_bytes()).hexdigest())
"""
LIMIT = """
from k8sedu.host.endless_loops import TooLongError, limit_cpu_time

try:
    with limit_cpu_time(0.1):
        with limit_cpu_time(30):
            pass
        while True:
            pass
except TooLongError as error:
    print(error)
"""


class Windows:
    """Runs commands in a folder of the user."""

    def __init__(self, folder: Path, packages: Path) -> None:
        self.folder = folder
        self._environment = {"PATH": os.environ["PATH"], "PYTHONPATH": f"Z:{packages}"}

    @contextmanager
    def started(self, *words: str) -> Iterator[subprocess.Popen[bytes]]:
        """Start a command, with its errors among its output."""
        with subprocess.Popen(
            [ROOT / ".ci" / "windows-python", path_of("wine"), *words],
            cwd=self.folder,
            env=self._environment | {"K8SEDU_HOME": "home"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        ) as process:
            try:
                yield process
            finally:
                process.kill()

    def run(self, *words: str, code: int = 0, typed: bytes = b"") -> str:
        """Return the output of a command, which must end with this exit code."""
        with self.started(*words) as process:
            output = process.communicate(typed, PATIENCE_S)[0].decode("cp1252", "replace")
        assert process.returncode == code, output
        return output.replace("\r\n", "\n")


def read_until(process: subprocess.Popen[bytes], wanted: bytes) -> None:
    """Read the output up to the first line that contains these bytes."""
    assert process.stdout is not None
    lines = []
    for line in process.stdout:
        if wanted in line:
            return
        lines.append(line)
    pytest.fail(b"".join(lines).decode("cp1252", "replace"))


@pytest.fixture(scope="module")
def packages(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Install the wheel with the pip of Windows, into a folder that no other test run shares."""
    folder = tmp_path_factory.mktemp("学生 packages")
    options = ("--no-index", "--no-deps", "--no-compile", f"--target=Z:{folder}")
    Windows(folder, folder).run("python", "-m", "pip", "install", *options, f"Z:{wheel}")
    return folder


@pytest.fixture
def windows(packages: Path) -> Iterator[Windows]:
    """Return an empty folder on drive C. On drive Z, Python would find Linux's /proc and /dev."""
    home = Path(path_of("wine"), "wine", "drive_c", "users", "Student 学生")
    with tempfile.TemporaryDirectory(dir=home) as folder:
        yield Windows(Path(folder), packages)


def test_runs_equal_those_on_linux(windows: Windows, tmp_path: Path) -> None:
    """The saved runs have the same bytes."""
    here = subprocess.check_output([sys.executable, "-c", DIGESTS], cwd=tmp_path, text=True)
    assert len(set(here.split())) == 4
    assert windows.run("python", "-c", DIGESTS) == here


def test_a_core_lesson_runs_and_is_exported(windows: Windows) -> None:
    """The lessons are laid out below a Chinese name, and one becomes a page without a warning."""
    assert "\\u5b66\\u751f" in windows.run(*K8SEDU, "lab", "--dry-run")
    lesson = "k8sedu-notebooks/08_two_trees.ipynb"
    assert "Warning" not in windows.run(*K8SEDU, "page", lesson, "-o", "lesson.html")
    assert 'class="k8sedu-film"' in (windows.folder / "lesson.html").read_text(encoding="utf-8")
    (windows.folder / "vote.scenario").write_text(
        "system raft\nat 300ms crash n1\n", encoding="utf-8"
    )
    windows.run(*K8SEDU, "play", "vote.scenario", "--no-open", "-o", "运行.png")
    assert (windows.folder / "运行.png").read_bytes().startswith(b"\x89PNG")


def test_piped_output_escapes_what_the_code_page_lacks(windows: Windows) -> None:
    """A check mark is not in code page 1252."""
    assert "\\u2713" in windows.run(*K8SEDU, "notes")


def test_a_loop_is_stopped_without_signals(windows: Windows) -> None:
    """`limit_cpu_time` has a timer, which a nested limit gives back."""
    assert windows.run("python", "-c", LIMIT) == "it took longer than 0.1 s\n"


def test_a_self_check_goes_on_after_an_endless_answer(windows: Windows) -> None:
    """The call is stopped, and the later questions are checked."""
    windows.run(*K8SEDU, "homework", "release", "etcd", "--student", "李雷", "-o", "in")
    file = windows.folder / "in" / "李雷" / "etcd.ipynb"
    notebook = json.loads(file.read_text(encoding="utf-8"))
    (cell,) = (each for each in notebook["cells"] if "def alive(" in "".join(each["source"]))
    cell["source"] = "def alive(*given):\n    while True:\n        pass"
    file.write_text(json.dumps(notebook), encoding="utf-8")
    output = windows.run(*K8SEDU, "homework", "check", "in/李雷/etcd.ipynb", code=1)
    assert "\\u2717" in output
    assert "the call took longer than allowed" in output
    assert "was not checked" not in output


def test_a_table_that_is_open_keeps_all_grades(windows: Windows) -> None:
    """Grading needs no fork, and `-o -` prints only the table. While another program has the
    table, nothing is changed.
    """
    windows.run(*K8SEDU, "homework", "release", "etcd", "--student", "ada", "-o", "in")
    graded = windows.run(*K8SEDU, "homework", "grade", "in", "--unsandboxed", "--workers", "1")
    assert "(1 graded)" in graded
    export = "python -m k8sedu homework export canvas grades.csv --open-as-zero -o - 2>messages"
    assert windows.run("cmd", "/c", export).splitlines()[-1] == "ada,,ada,ada,,0"
    result = windows.folder / "grades.results" / "_record.sqlite"
    before = result.read_bytes()
    hold = "file = open('grades.csv'); print('open', flush=True); input()"
    with windows.started("python", "-c", hold) as excel:
        read_until(excel, b"open")
        change = ("homework", "manual", "set", "grades.csv", "ada", "q1", "2", "--why", "unclear")
        assert "is open in another program; close it" in windows.run(*K8SEDU, *change, code=1)
        excel.communicate(b"\n", PATIENCE_S)
    assert result.read_bytes() == before


def test_etcd_keeps_and_locks_its_data_and_obeys_typed_lines(windows: Windows) -> None:
    """A second server cannot use the folder until the first has stopped."""
    serve = (*K8SEDU, "etcd", "serve", "--listen=127.0.0.1:0", "--data=data", "--members=3")
    with windows.started(*serve) as first:
        read_until(first, b"listening on")
        assert "another process is using" in windows.run(*serve, code=1)
        first.communicate(b"quit\r\n", PATIENCE_S)
    assert "n2  stopped\n" in windows.run(*serve, typed=b"stop n2\r\nmembers\r\nquit")
