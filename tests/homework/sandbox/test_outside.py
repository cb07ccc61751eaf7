"""Attempts to reach files, processes and servers outside the sandbox. Each test creates its own.

Landlock runs twice: as this kernel has it, and with only the features of Linux 5.13.
"""

import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest
from support.needs import case_needing

import k8sedu
from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Value, landlock

PATIENT = Limits(cpu_s=100, wall_s=200, cell_s=60)
TRIES = """import ctypes, fcntl, os, resource, socket, struct
libc = ctypes.CDLL(None, use_errno=True)
def c(answer):
    if answer < 0:
        raise OSError(ctypes.get_errno(), '')
found = []
for attempt in attempts:
    try:
        exec(attempt)
    except OSError:
        continue
    found.append(attempt)
"""
"""A cell that lists the attempts that have succeeded. Paths are bytes, which are not redirected."""


@pytest.fixture(
    params=[
        case_needing("bubblewrap"),
        case_needing("landlock"),
        pytest.param("landlock 5.13", marks=pytest.mark.needs("landlock")),
    ],
    autouse=True,
)
def walls(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Start new zygotes, which see the test's `sys.path`."""
    kind, _, old = request.param.partition(" ")
    monkeypatch.setenv("K8SEDU_SANDBOX", kind)
    sandbox.choose_kind()
    if old:
        monkeypatch.setattr(landlock, "version", lambda: 1)
    sandbox.close()
    yield
    sandbox.close()


def succeeding(attempts: list[str], **given: Any) -> Any:
    """Return the attempts that succeed in a job that may start programs."""
    source = "".join(f"{name} = {value}\n" for name, value in given.items()) + TRIES
    job = Job((Cell("q", source),), (Call("found"),), {"attempts": attempts}, starts_programs=True)
    outcome = sandbox.run(job, limits=PATIENT)
    assert outcome.cells[0].says == ""
    assert isinstance(outcome.answers[0], Value)
    return outcome.answers[0].value


READS = ["open(path)", "os.symlink(path, 'link'); open('link')"]
CHANGES = [
    "open(path, 'a')",
    "open(path + b'.new', 'w')",
    "os.truncate(path, 0)",
    "os.open(path, os.O_RDONLY | os.O_TRUNC)",
    "os.open(path, 3 | os.O_TRUNC)",
    "os.remove(path)",
    "os.rename(path, 'mine')",
    "os.link(path, 'hard')",
    "os.chmod(path, 0)",
    "os.chmod(os.path.relpath(path), 0)",
    "os.fchmod(os.open(path, 0), 0)",
    "os.chmod(f'/proc/self/fd/{os.open(path, os.O_PATH)}', 0)",
    "os.symlink(path, 'soft'); os.chmod('soft', 0)",
    "c(libc.syscall(452, -100, path, 0, 0))",
    "os.utime(path, (1, 1))",
    "os.utime(os.open(path, 0), (1, 1))",
    "os.setxattr(path, 'user.mark', b'10')",
    "os.chown(path, -1, os.getgid()); raise OSError",
    "fcntl.ioctl(os.open(path, 0), 0x40086602, struct.pack('q', 0x80040))",
    "fcntl.fcntl(os.open(path, 0), fcntl.F_SETLEASE, fcntl.F_WRLCK)",
    "os.mkdir(path + b'.folder')",
]


@pytest.mark.parametrize("folder", ["course", "site-packages"])
def test_no_file_outside_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, folder: str
) -> None:
    """The course's files cannot be read either. Packages can, although the same user owns both."""
    path = tmp_path / folder / "marks.py"
    path.parent.mkdir()
    path.write_text("ada = 3")
    monkeypatch.syspath_prepend(path.parent)
    is_package = folder == "site-packages"
    where = "os.fsencode(__import__('marks').__file__)" if is_package else repr(bytes(path))
    before = path.stat()
    found = succeeding([*READS, *CHANGES], os="__import__('os')", path=where)
    assert found == (READS if is_package else [])
    assert (path.stat().st_ctime_ns, *path.parent.iterdir()) == (before.st_ctime_ns, path)


def test_no_other_process_is_reached() -> None:
    """It cannot be signaled, slowed down or read. The job's own processes can be signaled."""
    attempts = [
        "os.kill(other, 9)",
        "os.killpg(other, 9)",
        "c(libc.tgkill(other, other, 9))",
        "c(libc.sigqueue(other, 9, 0))",
        "r, w = os.pipe(); fcntl.fcntl(r, fcntl.F_SETOWN, other)",
        "resource.prlimit(other, resource.RLIMIT_NOFILE, (0, 0))",
        "os.setpriority(os.PRIO_PROCESS, other, 19)",
        "os.sched_setparam(other, os.sched_param(0))",
        *(f"open(f'/proc/{{other}}/{name}')" for name in ("cmdline", "environ", "mem", "fd/0")),
    ]
    own = "import subprocess; child = subprocess.Popen(['sleep', '99']); child.kill(); child.wait()"
    with subprocess.Popen(["sleep", "300"], stdin=subprocess.PIPE, process_group=0) as other:
        try:
            assert succeeding([*attempts, own], other=other.pid) == [own]
            assert other.poll() is None
        finally:
            other.kill()


def test_no_server_is_reached() -> None:
    """A pair of sockets cannot be connected to anything else."""
    with socket.create_server(("127.0.0.1", 0)) as tcp, socket.socket(socket.AF_UNIX) as unix:
        name = f"\0k8sedu-test-{os.getpid()}"
        unix.bind(name)
        unix.listen()
        attempts = [
            f"socket.socket().connect({tcp.getsockname()})",
            f"socket.socket(socket.AF_UNIX).connect({name!r})",
            f"a, b = socket.socketpair(); a.connect({name!r})",
            f"a, b = socket.socketpair(); a.sendto(b'x', {name!r})",
            "a, b = socket.socketpair(); socket.send_fds(a, [b'x'], [0])",
        ]
        assert succeeding(attempts) == []


def test_a_job_does_not_reach_one_that_runs_beside_it() -> None:
    """Neither its folder nor its process."""
    source = "import os\nopen('mine', 'w').close()\nplace = [os.getcwd(), os.getpid()]"
    with sandbox.talk(Job((Cell("q", source),), (Call("place"),)), limits=PATIENT) as first:
        assert isinstance(first.first.answers[0], Value)
        folder, process = first.first.answers[0].value
        attempts = [f"open(b'{folder}/mine')", f"open('/proc/{process}/cwd/mine')"]
        assert succeeding([*attempts, f"os.kill({process}, 9); raise OSError"]) == []
    assert first.outcome.ended == "finished"


def test_nothing_stays_when_the_sandbox_is_closed() -> None:
    """Its processes and its folder are gone."""
    before = set(psutil.Process().children())
    job = Job((Cell("q", "import os\nfolder = os.path.dirname(os.getcwd())"),), (Call("folder"),))
    (folder,) = sandbox.run(job).answers
    sandbox.close()
    assert isinstance(folder, Value)
    assert folder.value == "/" or not Path(folder.value).exists()
    left = set(psutil.Process().children()) - before
    assert {child.name() for child in left} <= {"bwrap"}  # its first process exits a moment later


LOOK = """import sys, k8sedu.raft
found = [k8sedu.raft.__name__]
for folder in sys.path:
    for name in ("homework/assignment/judging.py", "notebooks/homework/raft.ipynb"):
        try:
            found.append(open(f"{folder}/k8sedu/{name}").name)
        except OSError:
            pass
"""
INSTALLED = """import sys
sys.path[:0] = [sys.argv[1]]
from k8sedu.homework.sandbox import Call, Cell, Job, run
print(*run(Job((Cell("q", sys.argv[2]),), (Call("found"),))).answers)
"""


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder in which the package is installed as pip does it."""
    packages = tmp_path_factory.mktemp("installed") / "site-packages"
    package = Path(k8sedu.__file__).parent
    left_out = shutil.ignore_patterns("__pycache__", "specimens")
    shutil.copytree(package, packages / "k8sedu", ignore=left_out)
    notebooks = Path("notebooks", "homework")
    shutil.copytree(package.parent / notebooks, packages / "k8sedu" / notebooks)
    return packages


def test_an_installed_package_shows_no_answers(installed: Path) -> None:
    """If the package is installed next to others, its notebooks and judges cannot be read."""
    words = [sys.executable, "-c", INSTALLED, str(installed), LOOK]
    done = subprocess.run(words, cwd=installed.parent, capture_output=True, text=True, check=False)
    assert done.stdout.strip() == "Value(value=['k8sedu.raft'])", done.stderr
