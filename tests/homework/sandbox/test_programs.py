"""Tests for jobs that start programs: the programs work, and the sandbox holds for them, too."""

import os
import socket
from pathlib import Path
from textwrap import indent
from typing import Any

import psutil
import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Outcome, Value, causes

pytestmark = pytest.mark.usefixtures("linux_sandbox")

LIMITS = Limits(cpu_s=10, wall_s=60, cell_s=30, memory_bytes=400 * 1024**2)
START = """import ctypes, os, subprocess, sys, time
def sh(line):
    return subprocess.run(line, shell=True, capture_output=True, text=True).stdout.strip()
"""


def run(source: str, limits: Limits = LIMITS) -> Outcome:
    """Run a cell that may start programs, and ask for the name `found`."""
    job = Job((Cell("q1", START + source),), (Call("found"),), starts_programs=True)
    return sandbox.run(job, limits=limits)


def found(source: str) -> Any:
    """Return the value of `found` after a cell that ends normally."""
    outcome = run(source)
    assert (outcome.ended, outcome.notes) == ("finished", ())
    assert isinstance(outcome.answers[0], Value), outcome
    return outcome.answers[0].value


def test_programs_share_the_folder_and_the_packages() -> None:
    """The user has a name, and much output does not stop the notebook."""
    source = """os.system("seq 200000; echo 3 4 > n")
found = [open("n").read(), bool(sh("whoami")), sh("python -c 'import click; print(click.__name__)'")]"""
    assert found(source) == ["3 4\n", True, "click"]


def test_only_a_job_that_asks_for_it_starts_programs() -> None:
    """This also holds directly after a job that did."""
    assert found("found = sh('echo 1')") == "1"
    outcome = sandbox.run(Job((Cell("q1", START + "sh('echo 1')"),)), limits=LIMITS)
    assert outcome.cells[0].says.startswith("PermissionError")


def test_a_program_reaches_nothing_outside(tmp_path: Path) -> None:
    """It finds no files of the grader, no server on the same machine, and no descriptors."""
    (tmp_path / "marks.csv").write_text("ada,36")
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        lines = [
            f"cat {tmp_path}/marks.csv",
            f"bash -c 'echo >/dev/tcp/127.0.0.1/{server.getsockname()[1]} && echo reached'",
            f"cat /proc/{os.getpid()}/cmdline | grep -a pytest",
            f"touch {tmp_path}/mine && echo written",
            "unshare --user true && echo unshared",
            *(f"bash -c 'true >&{number} && echo open'" for number in range(3, 9)),
        ]
        assert found(f"found = ''.join(map(sh, {lines!r}))") == ""
        with pytest.raises(BlockingIOError):
            server.accept()


def test_a_new_process_gets_no_new_namespace() -> None:
    """In its own user namespace, a process would have privileges again."""
    source = """number = {"x86_64": 56, "aarch64": 220}[os.uname().machine]
found = ctypes.CDLL(None).syscall(number, 0x10000000 | 17, 0, 0, 0, 0)"""
    assert found(source) == -1


def test_a_forked_copy_does_not_answer() -> None:
    """Both copies leave the cell, and only the notebook's own process reports."""
    assert found("found = bool(os.fork())\nif found:\n    os.wait()") is True


TOGETHER = "for _ in range({}):\n    if not os.fork():\n        {}\ntime.sleep(25)"
EXCESS = {
    "processes": "for _ in range(40):\n    subprocess.Popen(['sleep', '25'])\ntime.sleep(25)",
    "memory": TOGETHER.format(4, "kept = b'x' * 150_000_000; time.sleep(25)"),
    "time": TOGETHER.format(8, "any(iter(int, 1))"),
}
"""A limit → processes that each stay within it, but exceed it together."""


@pytest.mark.parametrize("limit", EXCESS)
def test_the_limits_hold_for_all_processes_together(limit: str) -> None:
    """The job is stopped early, and the next one runs as usual."""
    outcome = run(EXCESS[limit], LIMITS._replace(cpu_s=1) if limit == "time" else LIMITS)
    assert outcome.ended == limit
    assert outcome.wall_ms < 20_000
    assert found("found = sh('echo 1')") == "1"


def test_no_program_outlives_its_job() -> None:
    """This includes a program in the background, whose shell has exited, and one in its own process
    group.
    """
    line = "nohup sleep 300 & timeout 300 sleep 300 & sleep 0.1"
    assert found(f"found = os.system({line!r})") == 0
    assert "sleep" not in [each.name() for each in psutil.Process().children(recursive=True)]


def test_programs_cannot_fill_the_disk() -> None:
    """Files count together, also after they have been deleted while they are open."""
    fill = "kept = []\nfor n in range(20):\n    kept += [open(str(n), 'wb', 0)]\n    {}\n"
    fill += "    kept[-1].write(bytes(900_000))\ntime.sleep(25)"
    for more in ("pass", "os.remove(str(n))"):
        source = f"def fill():\n{indent(fill.format(more), '    ')}\nfill()"
        outcome = run(source, LIMITS._replace(files_bytes=1024**2))
        assert outcome.notes == (causes.LIMITS["files"],)


def test_a_deep_and_locked_folder_is_removed() -> None:
    """The next job starts in an empty folder."""
    run("os.mkdir('locked', 0)\nfor _ in range(1500):\n    os.mkdir('deep')\n    os.chdir('deep')")
    assert found("found = os.listdir()") == []
