"""Make Ctrl-C on Linux behave as on Windows. The tests under Wine (tests/machines) have no console,
so they cannot press it.

    python tests/support/windows.py etcd serve --data data

This runs the command line of k8sedu. It changes the standard library, so it needs its own process.

Source: Python documentation, "Availability" of each function; CPython issue 80116.
Left out: files, the console, and `sys.platform`, on which other packages rely.
"""

import os
import select
import shutil
import signal
import stat
import subprocess
import sys
import threading
import warnings
from collections.abc import Callable
from contextlib import nullcontext
from typing import Any

import filelock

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
    # filelock chooses its system calls by `sys.platform`. The tests under Wine try the real lock.
    filelock.FileLock = lambda *_, **__: nullcontext()
    _select_only_sockets()
    _ignore_signals_while_waiting()
    # As on Windows; the other implementation needs O_NONBLOCK.
    shutil._rmtree_impl = shutil._rmtree_unsafe
    shutil._use_fd_functions = False
    subprocess.Popen.kill = lambda process: process.send_signal(9)  # it would need SIGKILL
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


if __name__ == "__main__":
    del sys.path[0]  # this folder
    simulate()
    from k8sedu.__main__ import run

    run()
