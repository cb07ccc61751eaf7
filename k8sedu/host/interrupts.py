"""Control when Ctrl-C takes effect: later if an interruption would break something, at once if
nothing would be lost.

After Ctrl-C, Python raises an exception between any two steps of the main thread. This may happen
while a process is starting, or in a callback that swallows the exception. `defer_ctrl_c` prevents
the first, `exit_on_ctrl_c` the second.
"""

import os
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

INTERRUPTED = 130
"""The exit code that shells expect after Ctrl-C."""


@contextmanager
def defer_ctrl_c() -> Iterator[None]:
    """Delay Ctrl-C until the end of the block. Processes and threads that the block starts ignore
    Ctrl-C unless they enable it again.
    """
    with _postpone_sigint(), _block_sigint():
        yield


@contextmanager
def exit_on_ctrl_c(sentence: str) -> Iterator[None]:
    """On Ctrl-C, print a message and end this process and its workers at once. Use this for
    commands that write their result at the end.

    No cleanup code runs, so nothing can delay it.
    """
    handler = signal.getsignal(signal.SIGINT)
    if not _can_interrupt(handler):
        yield
        return
    signal.signal(signal.SIGINT, lambda *_: _exit_now(sentence))
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, handler)


def _exit_now(sentence: str) -> NoReturn:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    processes = sys.modules.get("k8sedu.host.processes")
    end_all = getattr(processes, "end_all", None)  # the module may still be loading
    if end_all is not None:
        end_all()
    erase_line = "\r\033[K" if os.isatty(2) else ""  # delete a progress bar
    os.write(2, f"{erase_line}{sentence}\n".encode())
    os._exit(INTERRUPTED)


def _can_interrupt(handler: object) -> bool:
    """Return whether Ctrl-C has an effect here: only in the main thread, and not if signals are
    ignored, as with `nohup`.
    """
    is_main_thread = threading.current_thread() is threading.main_thread()
    return is_main_thread and handler not in {signal.SIG_IGN, None}


@contextmanager
def _postpone_sigint() -> Iterator[None]:
    """Store the signal and handle it later. Blocking is not enough, because a different thread may
    receive the signal and the main thread would still act on it.
    """
    handler = signal.getsignal(signal.SIGINT)
    if not _can_interrupt(handler):
        yield
        return
    received: list[int] = []
    signal.signal(signal.SIGINT, lambda number, _: received.append(number))
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, handler)
        if received:
            signal.raise_signal(signal.SIGINT)


@contextmanager
def _block_sigint() -> Iterator[None]:
    from k8sedu.host.operating_system import block_ctrl_c  # late, so that commands start quickly

    was_blocked = block_ctrl_c(is_blocked=True)
    try:
        yield
    finally:
        block_ctrl_c(is_blocked=was_blocked)
