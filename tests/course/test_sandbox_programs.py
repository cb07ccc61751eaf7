"""Tests for jobs that start programs: the programs work, and the sandbox holds for them, too."""

from __future__ import annotations

import shutil
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest

from k8sedu.course.sandbox import Cage, Call, Cell, Job, Limits, Outcome, Value

pytestmark = pytest.mark.skipif(
    shutil.which("bwrap") is None,
    reason="the sandbox needs bubblewrap, which is not installed",
)

LIMITS = Limits(cpu_s=10, wall_s=60, cell_s=30, memory_bytes=400 * 1024**2)
START = """import ctypes, os, subprocess, sys, time
def sh(line):
    return subprocess.run(line, shell=True, capture_output=True, text=True).stdout.strip()
"""


@pytest.fixture(scope="module")
def cage() -> Iterator[Cage]:
    """Return one sandbox for all jobs, as for a class."""
    made = Cage()
    yield made
    made.close()


def run(cage: Cage, source: str, limits: Limits = LIMITS) -> Outcome:
    """Run a cell that may start programs, and ask for the name `found`."""
    job = Job((Cell("q1", START + source),), (Call("found"),), starts_programs=True)
    return cage.run(job, limits)


def found(cage: Cage, source: str) -> Any:
    """Return the value of `found` after a cell that ends normally."""
    outcome = run(cage, source)
    assert (outcome.ended, outcome.notes) == ("finished", ())
    assert isinstance(outcome.answers[0], Value), outcome
    return outcome.answers[0].value


def test_programs_share_the_folder_and_the_packages(cage: Cage) -> None:
    """The user has a name, and much output does not stop the notebook."""
    source = """os.system("seq 200000; echo 3 4 > n")
found = [open("n").read(), sh("whoami"), sh("python -c 'import click; print(click.__name__)'")]"""
    assert found(cage, source) == ["3 4\n", "student", "click"]


def test_only_a_job_that_asks_for_it_starts_programs(cage: Cage) -> None:
    """This also holds directly after a job that did."""
    assert found(cage, "found = sh('echo 1')") == "1"
    outcome = cage.run(Job((Cell("q1", START + "sh('echo 1')"),)), LIMITS)
    assert outcome.cells[0].says.startswith("PermissionError")


def test_a_program_reaches_nothing_outside(cage: Cage, tmp_path: Path) -> None:
    """It finds no files of the grader, no server on the same machine, and no descriptors."""
    (tmp_path / "marks.csv").write_text("ada,36")
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        lines = [
            f"cat {tmp_path}/marks.csv",
            f"bash -c 'echo >/dev/tcp/127.0.0.1/{server.getsockname()[1]} && echo reached'",
            "ls /proc",
            "touch /usr/bin/mine && echo written",
            "unshare --user true && echo unshared",
            *(f"bash -c 'true >&{number} && echo open'" for number in range(3, 9)),
        ]
        assert found(cage, f"found = ''.join(map(sh, {lines!r}))") == ""
        with pytest.raises(BlockingIOError):
            server.accept()


def test_a_new_process_gets_no_new_namespace(cage: Cage) -> None:
    """In its own user namespace, a process would have privileges again."""
    source = """number = {"x86_64": 56, "aarch64": 220}[os.uname().machine]
found = ctypes.CDLL(None).syscall(number, 0x10000000 | 17, 0, 0, 0, 0)"""
    assert found(cage, source) == -1


def test_a_forked_copy_does_not_answer(cage: Cage) -> None:
    """Both copies leave the cell, and only the notebook's own process reports."""
    assert found(cage, "found = bool(os.fork())\nif found:\n    os.wait()") is True


TOGETHER = "for _ in range({}):\n    if not os.fork():\n        {}\ntime.sleep(25)"
EXCESS = {
    "processes": "for _ in range(40):\n    subprocess.Popen(['sleep', '25'])\ntime.sleep(25)",
    "memory": TOGETHER.format(4, "kept = b'x' * 150_000_000; time.sleep(25)"),
    "time": TOGETHER.format(8, "any(iter(int, 1))"),
}
"""A limit → processes that each stay within it, but exceed it together."""


@pytest.mark.parametrize("limit", EXCESS)
def test_the_limits_hold_for_all_processes_together(cage: Cage, limit: str) -> None:
    """The job is stopped early, and the next one runs as usual."""
    outcome = run(cage, EXCESS[limit], LIMITS._replace(cpu_s=1) if limit == "time" else LIMITS)
    assert outcome.ended == limit
    assert outcome.wall_ms < 20_000
    assert found(cage, "found = sh('echo 1')") == "1"


def test_no_program_outlives_its_job(cage: Cage) -> None:
    """This includes a program in the background, whose shell has exited."""
    assert found(cage, "found = os.system('nohup sleep 300 & sleep 0.1')") == 0
    assert "sleep" not in [each.name() for each in psutil.Process().children(recursive=True)]
