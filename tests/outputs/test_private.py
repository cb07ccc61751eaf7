"""Tests for private files: only their owner can read them, or the group of a shared folder."""

import os
import stat
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.record.backup import back_up_class
from k8sedu.homework.record.database import open_database
from k8sedu.outputs.claims import OutputError, Outputs
from k8sedu.outputs.kinds import PAGE
from k8sedu.outputs.private import (
    close_to_others,
    create_private_folder,
    fill_private_folder,
    write_private,
)

pytestmark = pytest.mark.skipif(os.name != "posix", reason="Windows has no permission bits")

SOURCE = """# Sums
```python q1
def add(x):
    ### BEGIN SOLUTION
    return x + 1
    ### END SOLUTION
```
```python q1-tests 4 points
check("one", lambda: add(1), 2)
```
```text q2-why 2 points
Because
```
"""
WORKSHEET = (
    "Identifier,Full name,Email address,Status,Grade,Maximum Grade,Feedback comments\n"
    "Participant 1,Ada Lovelace,ada@example.org,Submitted for grading,,6.00,\n"
)
WALLS = "" if has_sandbox() else " --unsandboxed"
TERM = f"""new sums.md
vary etcd --seed fall
release etcd --question 1 -o handouts/part
release sums.ipynb --students class.csv -o handouts/sums --for moodle
collect handouts/sums.zip --students class.csv -o returned/sums
grade returned/sums --assignment sums.ipynb --students class.csv -o sums.csv --workers 1{WALLS}
manual out sums.csv
manual set sums.csv everyone bonus 1 --why thanks
feedback sums.csv
feedback sums.csv --for moodle
report sums.csv
similarity sums.csv -o similarity.html
export moodle sums.csv
export canvas sums.csv
export blackboard sums.csv
export gradescope sums.csv
export gradescope-autograder sums.ipynb"""


@pytest.fixture(autouse=True)
def _usual_umask() -> Iterator[None]:
    umask = os.umask(0o022)
    yield
    os.umask(umask)


def read_mode(path: Path) -> int:
    """Return the permissions of a file or folder."""
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.parametrize(
    ("course_mode", "file_mode", "folder_mode"), [(0o755, 0o600, 0o700), (0o2770, 0o660, 0o2770)]
)
def test_a_term_leaves_only_the_handouts_open(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    course_mode: int,
    file_mode: int,
    folder_mode: int,
) -> None:
    """Everything else is for the teacher alone, or for the group of a shared folder."""
    monkeypatch.chdir(tmp_path)
    tmp_path.chmod(course_mode)
    Path("sums.md").write_text(SOURCE)
    Path("class.csv").write_text(WORKSHEET)
    inputs = {*Path().iterdir()}
    for line in TERM.splitlines():
        result = CliRunner().invoke(main, ["homework", *line.split()])
        assert result.exit_code == 0, (line, result.output)
    back_up_class(Path("sums.csv"), "0.9.0")
    handouts = {*Path().glob("handouts/*/**"), Path("handouts")}
    notebooks = [path for path in handouts if path.is_file()]
    assert [read_mode(path) for path in notebooks] == [0o644, 0o644]
    assert {read_mode(path) for path in handouts if path.is_dir()} == {folder_mode | 0o755}
    with open_database(Path("sums.results/_record.sqlite"), for_writing=True) as database:
        database.add_table("0")
        modes = {path: read_mode(path) for path in {*Path().rglob("*")} - inputs - handouts}
    assert Path("sums.results/_record.sqlite-journal") in modes
    assert modes == {path: folder_mode if path.is_dir() else file_mode for path in modes}


@pytest.mark.parametrize(
    ("folder", "before", "after"),
    [
        (0o775, None, 0o600),  # a umask of 002 is no decision to share
        (0o2755, None, 0o600),
        (0o1777, None, 0o600),
        (0o770, None, 0o660),
        (0o2775, None, 0o660),
        (0o755, 0o644, 0o600),
        (0o755, 0o664, 0o600),
        (0o755, 0o640, 0o640),
        (0o755, 0o660, 0o660),
        (0o2770, 0o600, 0o600),
        (0o2770, 0o644, 0o660),
    ],
)
def test_a_file_gets_the_access_that_was_chosen(
    tmp_path: Path, folder: int, before: int | None, after: int
) -> None:
    """Its own permissions come first, then those of its folder. Other users never get any."""
    os.chown(tmp_path, -1, os.getegid())
    tmp_path.chmod(folder)
    path = tmp_path / "grades.csv"
    if before is not None:
        path.touch()
        path.chmod(before)
    write_private(path, "ada,4")
    assert (read_mode(path), path.read_text()) == (after, "ada,4")


def test_a_grader_can_replace_the_output_of_another(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each has a data folder of their own. An edit is still noticed, whoever wrote the file."""
    (tmp_path / "course").mkdir()
    (tmp_path / "course").chmod(0o2770)
    path = tmp_path / "course" / "feedback" / "ada.html"

    def write_as(grader: str, text: str) -> None:
        monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / grader))
        with Outputs() as outputs:
            outputs.claim(path, PAGE)
            create_private_folder(path.parent)
            write_private(path, text)

    for points, grader in enumerate(("teacher", "assistant", "teacher")):
        write_as(grader, f"{points} points")
    path.write_text("2 points; see me")
    with pytest.raises(OutputError, match="was changed after k8sedu wrote it"):
        write_as("assistant", "3 points")


def test_the_results_of_an_earlier_release_are_closed(tmp_path: Path) -> None:
    """A folder that its owner has opened to a group stays open to it."""
    for before, after in ((0o755, 0o700), (0o2775, 0o2770), (0o750, 0o750)):
        tmp_path.chmod(before)
        close_to_others(tmp_path)
        assert read_mode(tmp_path) == after


def test_a_link_in_a_private_folder_changes_no_other_file(tmp_path: Path) -> None:
    """A submission can contain a link, and nobody else can enter while the folder is filled."""
    page = tmp_path / "index.html"
    page.touch()
    with fill_private_folder(tmp_path / "submissions") as draft:
        (draft / "link").symlink_to(page)
        assert read_mode(draft.parent) == 0o700
    assert (read_mode(page), read_mode(tmp_path / "submissions")) == (0o644, 0o700)


@pytest.fixture
def temporary() -> Iterator[Path]:
    """Yield a folder that all can enter, as they can /tmp. Root's sandbox then becomes `nobody`,
    and cannot remove its own folder.
    """
    with TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


@pytest.mark.needs("landlock")
def test_grading_leaves_nothing_in_the_temporary_folder(tmp_path: Path, temporary: Path) -> None:
    """The sandbox of a forked worker has a folder there, and so do an assignment's files."""
    (tmp_path / "step.txt").write_text("1")
    (tmp_path / "sums.md").write_text(f"{SOURCE}```python setup\nopen('step.txt').close()\n```\n")
    environment = os.environ | {"TMPDIR": str(temporary), "K8SEDU_SANDBOX": "landlock"}

    def call(line: str) -> None:
        command = [sys.executable, "-m", "k8sedu", "homework", *line.split()]
        subprocess.run(command, cwd=tmp_path, env=environment, check=True, capture_output=True)

    call("new sums.md")
    call("release sums.ipynb --student ada")
    notebook = tmp_path / "release" / "ada" / "sums.ipynb"
    notebook.write_text(notebook.read_text().replace("raise NotImplementedError", "return int"))
    call("grade release --assignment sums.ipynb -o sums.csv")
    assert list(temporary.iterdir()) == []
