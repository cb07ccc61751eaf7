"""Tests for limits on lines and on time: they are enforced, and have no effect afterwards."""

import signal
import sys
import threading
import time
from typing import Any

import pytest

from k8sedu.host.endless_loops import EndlessLoopError, LineLimit, TooLongError, limit_cpu_time


def spin() -> None:
    """Run forever."""
    while True:
        pass


def spin_after_a_limit() -> None:
    """Run forever after a nested limit that was not reached."""
    with limit_cpu_time(30):
        pass
    spin()


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such signal")
def test_a_limit_is_kept_and_leaves_nothing_behind() -> None:
    """Code that takes too long is interrupted, even in a loop; other code is not affected, then and
    later.
    """
    with pytest.raises(TooLongError, match=r"longer than 0\.05 s"), limit_cpu_time(0.05):
        spin()
    handler = signal.getsignal(signal.SIGPROF)
    with limit_cpu_time(5_000):
        assert signal.getitimer(signal.ITIMER_PROF)[0] > 4_000
    assert signal.getitimer(signal.ITIMER_PROF)[0] < 4_000
    assert signal.getsignal(signal.SIGPROF) is handler


def test_waiting_costs_nothing() -> None:
    """Only CPU time counts, so a judge that waits on a busy machine is not interrupted."""
    with limit_cpu_time(0.02):
        time.sleep(0.05)


def test_an_inner_limit_gives_the_outer_one_back() -> None:
    """After a nested limit, the outer one applies again."""
    with pytest.raises(TooLongError, match=r"longer than 0\.1 s"), limit_cpu_time(0.1):
        spin_after_a_limit()


def test_another_thread_has_no_limit() -> None:
    """Only the main thread can be interrupted; in other threads, the code runs without a limit."""
    done: list[int] = []

    def work() -> None:
        with limit_cpu_time(0.01):
            time.sleep(0.03)
            done.append(1)

    thread = threading.Thread(target=work)
    thread.start()
    thread.join()
    assert done == [1]


def count_to_a_thousand() -> int:
    """Execute more than a thousand lines."""
    return sum(1 for _ in range(1_000))


def test_lines_are_counted_afresh_for_each_call() -> None:
    """A call over the limit is stopped, and calls under it do not add up."""
    limit = LineLimit(5_000, allows_debugger=False)
    with pytest.raises(EndlessLoopError, match="after 5,000 lines"):
        limit.call(spin)
    assert [limit.call(count_to_a_thousand) for _ in range(5)] == [1_000] * 5


def test_a_debugger_keeps_its_trace_function() -> None:
    """A limit that allows a debugger is off while one is active; any other limit restores it."""

    def debugger(*_: object) -> None:
        return None

    before = sys.gettrace()
    sys.settrace(debugger)
    try:
        assert LineLimit(10).call(count_to_a_thousand) == 1_000
        with pytest.raises(EndlessLoopError):
            LineLimit(10, allows_debugger=False).call(count_to_a_thousand)
        assert sys.gettrace() is debugger
    finally:
        sys.settrace(before)


def test_a_loop_on_one_line_is_stopped() -> None:
    """`while True: pass` never leaves its line, but each turn counts."""
    names: dict[str, Any] = {}
    exec("def endless():\n    while True: pass", names)
    with pytest.raises(EndlessLoopError):
        LineLimit(1_000, allows_debugger=False).call(names["endless"])
