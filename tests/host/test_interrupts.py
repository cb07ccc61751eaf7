"""Tests for Ctrl-C: it is delayed where it would cause damage, and never lost."""

import signal
import subprocess
import sys
import threading

import pytest

from k8sedu.host.interrupts import INTERRUPTED, defer_ctrl_c, exit_on_ctrl_c

LEAVING = """
import signal, sys
from k8sedu.host.interrupts import exit_on_ctrl_c

class Deaf:
    def __del__(self):
        signal.raise_signal(signal.SIGINT)  # what is raised here, Python swallows

signal.signal(signal.SIGINT, signal.default_int_handler)
with exit_on_ctrl_c("Gone."):
    Deaf()
print("not reached")
"""


def press() -> None:
    """Send Ctrl-C."""
    signal.raise_signal(signal.SIGINT)


@pytest.fixture(autouse=True)
def heeding() -> object:
    """Enable Ctrl-C for the test, because a test runner in the background ignores it."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def test_an_interrupt_waits_for_the_end_of_the_block() -> None:
    """The block runs completely; then the interrupt is raised once."""
    done = []

    def work() -> None:
        with defer_ctrl_c():
            press()
            press()
            done.append(1)

    with pytest.raises(KeyboardInterrupt):
        work()
    assert done == [1]
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler


def test_without_an_interrupt_nothing_happens() -> None:
    """The signal handler and mask are restored."""
    with defer_ctrl_c():
        pass
    with exit_on_ctrl_c("Gone."):
        pass
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler
    with pytest.raises(KeyboardInterrupt):
        press()


def test_who_is_deaf_stays_deaf() -> None:
    """A background job that ignores Ctrl-C still does so afterwards."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with defer_ctrl_c(), exit_on_ctrl_c("Gone."):
        press()
    assert signal.getsignal(signal.SIGINT) is signal.SIG_IGN


def test_other_threads_may_use_both() -> None:
    """Signal handlers are only changed in the main thread."""
    done = []

    def work() -> None:
        with defer_ctrl_c(), exit_on_ctrl_c("Gone."):
            done.append(1)

    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    assert done == [1]


def test_an_interrupt_is_heard_where_python_would_lose_it() -> None:
    """This includes a callback in which exceptions are ignored: there is one message, and the exit
    code of shells.
    """
    told = subprocess.run(
        [sys.executable, "-c", LEAVING], capture_output=True, text=True, timeout=600, check=False
    )
    assert (told.returncode, told.stdout, told.stderr) == (INTERRUPTED, "", "Gone.\n")
