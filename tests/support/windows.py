"""Make a Python on Linux behave as on Windows, in the ways that have broken k8sedu.

    python tests/support/windows.py etcd serve --data data

This runs the command line of k8sedu. It changes the standard library, so it needs its own process.

Source: Python documentation, "Availability" of each function; CPython issue 80116.
Left out: paths, the console, and `sys.platform`, on which other packages rely.
"""

from __future__ import annotations

import errno
import multiprocessing
import os
import select
import shutil
import signal
import stat
import subprocess
import sys
import threading
import types
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

MISSING = {
    "os": (
        *("fchmod", "fchown", "chown", "getuid", "geteuid", "getgid", "killpg", "setsid", "getsid"),
        *("getpgid", "pread", "pwrite", "fdatasync", "memfd_create", "pidfd_open", "mkfifo"),
        *("sched_getaffinity", "sysconf", "statvfs", "getloadavg", "wait4", "waitid", "fork"),
        *("O_NOFOLLOW", "O_NONBLOCK", "O_CLOEXEC"),
    ),
    "signal": (
        *("SIGKILL", "SIGPROF", "SIGALRM", "SIGTTIN", "SIGHUP", "SIGCHLD", "SIGQUIT", "SIGUSR1"),
        *("SIGPIPE", "setitimer", "alarm", "pause", "pthread_sigmask", "pthread_kill"),
    ),
}
"""Module → the names that it lacks on Windows."""
MISSING_MODULES = ("fcntl", "resource", "pwd", "grp", "termios", "tty", "pty")


def simulate() -> None:
    """Change this process."""
    _select_only_sockets()
    _open_only_files()
    _keep_open_files()
    _ignore_signals_while_waiting()
    _only_spawn()
    # As on Windows; from Python 3.13 on, the other implementation needs O_NONBLOCK.
    shutil._rmtree_impl = shutil._rmtree_unsafe
    shutil._use_fd_functions = False
    subprocess.Popen.kill = lambda process: process.send_signal(9)  # it would need SIGKILL
    sys.modules["msvcrt"] = _msvcrt()  # after `subprocess`, which would take it for Windows
    sys.modules.update(dict.fromkeys(MISSING_MODULES))
    for module, names in MISSING.items():
        for name in names:
            vars(sys.modules[module]).pop(name, None)
    # The default encoding is a code page. The warning needs PYTHONWARNDEFAULTENCODING.
    warnings.simplefilter("ignore", EncodingWarning)
    warnings.filterwarnings("error", category=EncodingWarning, module="k8sedu")


def _select_only_sockets() -> None:
    real = select.select

    def sockets_only(readers: Any, writers: Any, others: Any, *timeout: Any) -> Any:
        for each in (*readers, *writers, *others):
            descriptor = each if isinstance(each, int) else each.fileno()
            if not stat.S_ISSOCK(os.fstat(descriptor).st_mode):
                raise OSError(10038, "not a socket")
        return real(readers, writers, others, *timeout)

    select.select = sockets_only


def _open_only_files() -> None:
    real = os.open

    def files_only(path: Any, *more: Any, **named: Any) -> int:
        # The standard library knows the real system, and opens folders to remove them.
        is_ours = sys._getframe(1).f_globals["__name__"].startswith("k8sedu")
        if is_ours and Path(path).is_dir():
            raise PermissionError(errno.EACCES, "Permission denied", os.fspath(path))
        return real(path, *more, **named)

    os.open = files_only


def _keep_open_files() -> None:
    """Refuse to rename, replace or remove a file that this process has open."""

    def guarded(real: Callable[..., None]) -> Callable[..., None]:
        def change(*paths: Any, **named: Any) -> None:
            is_ours = not sys._getframe(1).f_globals["__name__"].startswith("tempfile")
            opened = {_target(link) for link in Path("/proc/self/fd").iterdir()}
            if is_ours and not opened.isdisjoint(map(os.path.realpath, paths)):
                raise PermissionError(errno.EACCES, "used by another process", os.fspath(paths[0]))
            real(*paths, **named)

        return change

    for name in ("replace", "rename", "unlink", "remove"):
        setattr(os, name, guarded(getattr(os, name)))


def _target(link: Path) -> str:
    try:
        return str(link.readlink())
    except OSError:  # it has just been closed
        return ""


def _ignore_signals_while_waiting() -> None:
    """Handle a signal only after a wait for an event, a queue, a thread or a process has ended."""
    mask = signal.pthread_sigmask

    def deaf(real: Callable[..., Any]) -> Callable[..., Any]:
        def wait(*arguments: Any, **named: Any) -> Any:
            before = mask(signal.SIG_BLOCK, {signal.SIGINT})
            try:
                return real(*arguments, **named)
            finally:
                mask(signal.SIG_SETMASK, before)

        return wait

    threading.Condition.wait = deaf(threading.Condition.wait)
    threading.Thread.join = deaf(threading.Thread.join)
    subprocess.Popen.wait = deaf(subprocess.Popen.wait)


def _only_spawn() -> None:
    """Start workers as new Pythons, which inherit no state. They are not simulated."""
    multiprocessing.get_all_start_methods = lambda: ["spawn"]
    multiprocessing.process.BaseProcess.kill = multiprocessing.process.BaseProcess.terminate


def _msvcrt() -> Any:
    """Return the file locks of Windows, for the first byte of a file only."""
    import fcntl

    def locking(descriptor: int, mode: int, size: int) -> None:
        assert (mode, os.lseek(descriptor, 0, os.SEEK_CUR), size) == (2, 0, 1)
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)

    module = types.ModuleType("msvcrt")
    vars(module).update(locking=locking, LK_NBLCK=2)
    return module


if __name__ == "__main__":
    del sys.path[0]  # this folder
    simulate()
    from k8sedu.__main__ import run

    run()
