"""Tests for machines without a working sandbox: no submission is graded, and the message says what
to do.
"""

import io
import os
import subprocess
import sys
import zipfile
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.needs import path_of

from k8sedu.cli import main
from k8sedu.homework import sandbox
from k8sedu.homework.reports import autograder
from k8sedu.homework.sandbox import Cage, Call, Cell, Job, Limits, SandboxError, Value
from k8sedu.homework.sandbox.interface import Needs
from k8sedu.homework.sandbox.troubles import REMEDIES, find_remedy

WITHOUT_RIGHTS = """#!{python}
import os, sys
words = sys.argv[1:]
while "--cap-add" in words:
    at = words.index("--cap-add")
    del words[at : at + 2]
os.execv({bwrap!r}, ["bwrap", *words])
"""
"""A program that acts like bubblewrap with AppArmor's profile: it starts, but its child has no
privileges.
"""

SAYS = """#!/bin/sh
echo "{said}" >&2
exit 1
"""
NO_PROGRAM = "\x7fELF"
ENDS = """#!/bin/sh
echo start >> {folder}/starts
[ $(wc -l < {folder}/starts) -le {starts} ] && exec {bwrap} "$@"
echo "bwrap: Creating new namespace failed: Resource temporarily unavailable" >&2
exit 1
"""
"""A program that fails after several starts."""
TOO_OLD = "bwrap: Unknown option --clearenv"
REFUSED = "bwrap: setting up uid map: Permission denied"


def put(folder: Path, text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Put this program first on the path as `bwrap`, and allow no other sandbox."""
    program = folder / "bwrap"
    program.write_text(text)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{folder}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv("K8SEDU_SANDBOX", "bubblewrap")


@pytest.mark.needs("bubblewrap")
@pytest.mark.parametrize(
    ("program", "reason"),
    [
        (WITHOUT_RIGHTS, "cannot isolate students' code"),
        (SAYS.format(said=TOO_OLD), REMEDIES["old"]),
        (SAYS.format(said=REFUSED), REFUSED),
        (NO_PROGRAM, REMEDIES["broken"]),
    ],
    ids=["without rights", "too old", "refused", "not a program"],
)
def test_a_machine_without_a_sandbox_gives_no_marks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, reason: str
) -> None:
    """`grade` ends before the first submission with the reason, and `doctor` reports the same with
    a solution.
    """
    monkeypatch.chdir(tmp_path)
    call = CliRunner().invoke
    call(main, ["homework", "release", "etcd", "--student", "ada", "-o", "in"])
    put(tmp_path, program.format(python=sys.executable, bwrap=path_of("bubblewrap")), monkeypatch)
    said = call(main, ["homework", "grade", "in", "--workers", "1"])
    assert (said.exit_code, reason in said.output) == (1, True), said.output
    assert not (tmp_path / "grades.csv").exists()
    assert reason in call(main, ["doctor"]).output


@pytest.mark.needs("bubblewrap")
def test_a_sandbox_that_ends_in_the_middle_gives_no_marks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, etcd_class: Any
) -> None:
    """Students do not get zero points for a failure of the grader: `grade` has the exit code 1, and
    Gradescope gets no result.
    """
    monkeypatch.chdir(tmp_path)
    Path("class.csv").write_text("id\nada\nbob\n")
    assert (
        CliRunner()
        .invoke(main, ["homework", "release", "etcd", "--students", "class.csv", "-o", "in"])
        .exit_code
        == 0
    )
    put(tmp_path, ENDS.format(folder=tmp_path, starts=2, bwrap=path_of("bubblewrap")), monkeypatch)
    said = CliRunner().invoke(main, ["homework", "grade", "in", "--workers", "2"])
    assert (
        said.exit_code,
        "of 2 submissions could" in said.output,
        REMEDIES["processes"] in said.output,
    ) == (1, True, True), said.output
    with zipfile.ZipFile(
        io.BytesIO(autograder.package(etcd_class.assignment, b"secret"))
    ) as archive:
        archive.extractall(
            "source", [name for name in archive.namelist() if name.startswith(autograder.PRIVATE)]
        )
    Path("in", "ada").rename("submission")
    Path("starts").write_text("start\n")
    sandbox.close()  # from a different test
    with pytest.raises(SystemExit, match="gets no grade"):
        autograder.run(str(tmp_path))
    assert not Path("results", "results.json").exists()


LIMITED = """
import resource
resource.setrlimit(resource.RLIMIT_AS, ({memory}, {memory}))
resource.setrlimit(resource.RLIMIT_NOFILE, (50, 50))
resource.setrlimit(resource.RLIMIT_CPU, (10, 10))
from k8sedu.homework.sandbox import choice
choice.require_sandbox()
"""


@pytest.mark.needs("bubblewrap")
@pytest.mark.parametrize(("megabytes", "says"), [(600, ""), (200, "may use 200 MB of memory")])
def test_a_shared_machines_limits_are_kept(megabytes: int, says: str) -> None:
    """If the user's limits are lower than those of a notebook, the sandbox still works, unless
    correct answers would fail in it.
    """
    text = LIMITED.format(memory=megabytes * 2**20)
    ended = subprocess.run(
        [sys.executable, "-c", text], capture_output=True, text=True, check=False
    )
    assert (ended.returncode, says in ended.stderr) == (int(bool(says)), True), ended.stderr


@pytest.mark.parametrize(
    ("said", "setting", "expected"),
    [
        (
            "bwrap: Creating new namespace failed: Resource temporarily unavailable",
            "container",
            "processes",
        ),
        (
            "bwrap: Creating new namespace failed: nesting depth or … exceeded (ENOSPC)",
            "",
            "switched off",
        ),
        ("bwrap: Can't find source path /home/ada/python: Permission denied", "", "hidden"),
        (TOO_OLD, "", "old"),
        (REFUSED, "kernel/apparmor_restrict_unprivileged_userns=1", "apparmor"),
        (REFUSED, "kernel/unprivileged_userns_clone=0", "switched off"),
        (REFUSED, "user/max_user_namespaces=0", "switched off"),
        (REFUSED, "user/max_user_namespaces=96357", "other"),
        (REFUSED, "container", "container"),
    ],
)
def test_the_cause_is_told_from_the_kernels_settings(
    tmp_path: Path, said: str, setting: str, expected: str
) -> None:
    """Each setting that forbids namespaces has its own solution."""
    name, _, value = setting.partition("=")
    path = tmp_path / (name or "nothing")
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"{value}\n")
    assert (
        find_remedy(said, kernel=tmp_path, container=(tmp_path / "container",))
        == REMEDIES[expected]
    )


def test_apparmors_remedy_outlives_a_restart(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The advised commands store the new profile, and disable Ubuntu's own one of the same name."""
    put(tmp_path, SAYS.format(said="not used"), monkeypatch)
    (tmp_path / "bwrap").rename(tmp_path / "apparmor_parser")
    (tmp_path / "disable").mkdir()
    commands = REMEDIES["apparmor"].partition("as root: ")[2]
    commands = commands.replace("/etc/apparmor.d", str(tmp_path))
    subprocess.run(["/bin/sh", "-c", commands], capture_output=True, check=False)
    assert "profile bwrap" in (tmp_path / "bwrap").read_text()
    assert (tmp_path / "disable" / "bwrap-userns-restrict").is_symlink()


@pytest.mark.needs("bubblewrap")
def test_a_cage_that_cannot_lock_in_is_no_students_fault(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A sandbox that starts and then fails counts as missing."""
    put(
        tmp_path,
        WITHOUT_RIGHTS.format(python=sys.executable, bwrap=path_of("bubblewrap")),
        monkeypatch,
    )
    with pytest.raises(SandboxError, match="bubblewrap starts on this machine, but"):
        sandbox.require_sandbox()


@pytest.mark.needs("bubblewrap")
@pytest.mark.parametrize("kind", ["bubblewrap", "landlock"])
def test_packages_are_found_wherever_pip_has_put_them(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An answer can use NumPy and other packages, installed for the system, for the user, or with
    `--target`.
    """
    own, target = tmp_path / "lib" / "site-packages", tmp_path / "my 课"
    own.mkdir(parents=True)
    (own / "only_mine.py").write_text("answer = 40\n")
    (target / "beside-1.dist-info").mkdir(parents=True)
    (target / "beside-1.dist-info" / "RECORD").write_text("beside.py,,\n../bin/beside,,\n")
    (target / "beside.py").write_text("answer = 2\n")
    (target / "marks.py").write_text("")
    monkeypatch.setattr(sys, "path", [*sys.path, str(own), str(target)])
    cage = sandbox.choice.make(kind)
    assert isinstance(cage, Cage)
    source = "import os, numpy as np, only_mine, beside\n"
    source += "found = [int(np.linalg.solve([[2.0]], [4.0])[0]), only_mine.answer + beside.answer]"
    source += (
        "\nfound += [name for name in os.listdir(os.path.dirname(beside.__file__)) if 'marks' in"
        " name]"
    )
    outcome = cage.run(Job((Cell("q", source),), (Call("found"),)), Limits())
    cage.close()
    assert outcome.answers == (Value([2, 42]),), outcome.cells


@pytest.mark.needs("bubblewrap")
def test_a_package_that_only_the_grader_has_is_told(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, etcd_class: Any
) -> None:
    """Packages in editable mode are not visible in the sandbox: answers without them still work,
    and the message tells the grader what to install.
    """
    (tmp_path / "only_here.py").write_text("")
    monkeypatch.syspath_prepend(tmp_path)
    first = "import only_here\nmade, _ = only_here.pair()\nprint(made)\n"
    result = etcd_class.mark({"q1": first + etcd_class.reference["q1"]})
    assert [check.fault for check in result.questions[0].checks if check.fault] == []
    assert "the package 'only_here' is installed, but the sandbox does not see it" in " ".join(
        result.flags
    )


@pytest.mark.needs("bubblewrap")
@pytest.mark.parametrize(("signal", "problem"), [("KILL", "memory"), ("TERM", "broken")])
def test_a_silent_exit_is_explained_by_its_signal(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, signal: str, problem: str
) -> None:
    """If bubblewrap dies without a message, the signal determines the advice."""
    put(tmp_path, f"#!/bin/sh\nkill -{signal} $$\n", monkeypatch)
    with pytest.raises(SandboxError, match=REMEDIES[problem]):
        Cage().start(b"", Limits(), Needs(imports=[], starts_programs=False))
