"""Tests for the sandbox with other Pythons: that of conda-forge, one in an unusual folder, and one
on an old kernel.

`K8SEDU_CONDA` is the folder of an environment with the packages of environment.yml; `.ci/run`
creates one. The tests run this checkout in it, whatever is installed there.
"""

import csv
import json
import os
import socket
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest
from support.needs import path_of

from k8sedu.homework.sandbox import Cage, Call, Cell, Job, Limits, Value, bubblewrap

ROOT = Path(__file__).parents[3]

pytestmark = pytest.mark.needs("bubblewrap")


def in_conda(folder: Path, *words: str) -> str:
    """Run conda's Python with this checkout, and return its output."""
    environment = os.environ | {"PYTHONPATH": str(ROOT), "K8SEDU_HOME": str(folder / "home")}
    done = subprocess.run(
        [Path(path_of("conda"), "bin", "python"), "-s", *words],
        cwd=folder,
        env=environment,
        capture_output=True,
        encoding="utf-8",
        check=False,
        timeout=600,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.needs("conda")
def test_doctor_is_content_with_the_conda_environment(tmp_path: Path) -> None:
    """environment.yml brings everything that the lessons need, and the sandbox works."""
    parts = json.loads(in_conda(tmp_path, "-m", "k8sedu", "doctor", "--json"))["parts"]
    found = {part["name"]: part["found"] for part in parts}
    assert found["sandbox"] == "bubblewrap works"
    assert found["widgets in Lab"].startswith(path_of("conda"))


@pytest.mark.needs("conda")
def test_homework_is_graded_in_conda(tmp_path: Path) -> None:
    """A notebook is released and graded; without a working sandbox, `grade` would refuse."""
    homework = ("-m", "k8sedu", "homework")
    in_conda(tmp_path, *homework, "release", "etcd", "--student", "ada", "-o", "in")
    in_conda(tmp_path, *homework, "grade", "in", "--workers", "1")
    with (tmp_path / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        (row,) = csv.DictReader(file)
    assert row["student"] == "ada"


PROBE = """
import importlib, os, socket, sys, numpy
from multiprocessing.pool import ThreadPool

def fails(attempt, *arguments):
    try:
        attempt(*arguments)
    except (OSError, ImportError):
        return True
    return False

refused = {
    "socket": fails(socket.socket),
    "process": fails(os.fork),
    "grader": fails(importlib.import_module, "k8sedu.homework.assignment.judging"),
    "checkout": fails(os.listdir, checkout + "/notebooks"),
    "writing to Python": fails(open, sys.prefix + "/mine", "w"),
    "root": os.getuid() != 0,
}
open("/tmp/mine", "w").close()
ThreadPool(1).close()
found = [[name for name in refused if not refused[name]], int(numpy.arange(4).sum())]
"""
"""A cell that lists what the sandbox should have refused, and uses what it should allow."""
RUN = """
import sys, k8sedu
from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits
checkout, probe = sys.argv[1:]
assert k8sedu.__file__.startswith(checkout)
job = Job((Cell("q", probe),), (Call("found"),), given={"checkout": checkout})
print(*sandbox.run(job).answers)
print(sandbox.run(Job((Cell("q", "import time; time.sleep(99)"),)), limits=Limits(wall_s=0.2)).ended)
"""


@pytest.mark.needs("conda")
def test_conda_has_the_same_protection(tmp_path: Path) -> None:
    """A notebook is isolated, and it is stopped when its time is up."""
    assert in_conda(tmp_path, "-c", RUN, str(ROOT), PROBE) == "Value(value=[[], 6])\ntime\n"


@pytest.mark.parametrize("prefix", ["/tmp/env", "/scratch/ada/env", "/dev/shm/env"])
def test_a_python_in_the_way_moves(monkeypatch: pytest.MonkeyPatch, prefix: str) -> None:
    """The sandbox has its own /tmp and /scratch, so such a Python is somewhere else inside."""
    monkeypatch.setattr(sys, "base_prefix", prefix)
    monkeypatch.setattr(sys, "executable", f"{prefix}/bin/python")
    monkeypatch.setattr(bubblewrap, "_plan_file_system", bubblewrap._plan_file_system.__wrapped__)
    words = bubblewrap.command(3)
    assert words[words.index("--") + 1] == "/python/bin/python"
    assert words.count(prefix) == 1


@pytest.mark.skipif(sys.base_prefix == "/usr", reason="the system's Python cannot move")
def test_a_moved_python_works(monkeypatch: pytest.MonkeyPatch) -> None:
    """It finds its libraries and packages, and the protection is the same."""
    monkeypatch.setattr(bubblewrap, "RESERVED", (str(Path(sys.base_prefix).resolve()),))
    monkeypatch.setattr(bubblewrap, "_plan_file_system", bubblewrap._plan_file_system.__wrapped__)
    cells = (Cell("q", PROBE), Cell("where", "where = sys.prefix"))
    job = Job(cells, (Call("found"), Call("where")), given={"checkout": str(ROOT)})
    cage = Cage(preload=())
    try:
        assert cage.run(job, Limits()).answers == (Value([[], 6]), Value("/python"))
    finally:
        cage.close()


def test_other_conda_environments_are_hidden(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """The base environment contains the others, which may have a copy of the answers."""
    for name in ("conda-meta", "envs"):
        (tmp_path / name).mkdir()
    monkeypatch.setattr(sys, "base_prefix", str(tmp_path))
    monkeypatch.setattr(bubblewrap, "RESERVED", ())
    monkeypatch.setattr(bubblewrap, "_plan_file_system", bubblewrap._plan_file_system.__wrapped__)
    assert f"--tmpfs {tmp_path.resolve()}/envs" in " ".join(bubblewrap.command(3))


@pytest.mark.parametrize(("seconds", "wall_s", "reason"), [("0", 600, ""), ("600", 0.05, "time")])
def test_a_child_is_watched_on_an_old_kernel(
    monkeypatch: pytest.MonkeyPatch, seconds: str, wall_s: float, reason: str
) -> None:
    """Without pidfd_open, the zygote still notices an exit, and still kills a slow child."""
    from k8sedu.homework.sandbox.inside import confine, zygote

    monkeypatch.setattr(confine, "exit_descriptor", lambda child: None)
    here, there = socket.socketpair()
    with here, there, subprocess.Popen(["/bin/sleep", seconds]) as child:
        walls = Mock(listener=None, exceeded=lambda _: "", queued_s=lambda _: 0)
        assert zygote.watch(child.pid, here, {"wall_s": wall_s}, walls) == reason
    assert child.returncode == (-9 if reason else 0)
