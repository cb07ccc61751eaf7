"""Keep a search going when a handler prints or never returns.

Counting lines finds an endless loop in the same way on every machine, but makes a search three
times slower. So a watchdog thread only *suspects*: it stops a search whose step does not end. The
search then starts again and counts lines from that step on, and the count decides. A busy machine
can therefore delay a verdict, but not change it. The watchdog needs no signal, so it works on
Windows and in any thread. A browser has no threads, so there the search always counts.

Left out: a loop inside a built-in function, such as `sum(itertools.count())`.
"""

import io
import math
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, redirect_stdout, suppress
from functools import partial

from k8sedu.host.endless_loops import (
    MAX_LINES,
    MAX_RUN_S,
    EndlessLoopError,
    LineLimit,
    StoppedError,
    interrupt,
    watching,
)
from k8sedu.protocol.errors import refusal

SUSPECT_S = 0.3
"""The processor time after which the watchdog suspects a step."""
WATCHDOG_POLL_S = 0.1
RULE_LINES = 50 * MAX_LINES
"""The lines that the rules may execute in one step, if there is no watchdog."""
STOP_STEPS = 100_000
"""What it costs, in steps of a budget, when only the watchdog can end a handler."""
PRINTED_LETTERS = 2_000


class Guard:
    """Counts the steps of all runs of one search, and limits the lines of their handlers."""

    def __init__(self, count_from: float = math.inf) -> None:
        self.steps = 0
        """A search measures its budget in steps, and the watchdog sees that the search is alive."""
        self.count_from = count_from
        """The first step whose lines are counted."""
        self.counts_rules = False

    def call_handler(self, handler: Callable[..., object], arguments: tuple[object, ...]) -> None:
        """Call a handler as one step.

        Raises:
            EndlessLoopError: the handler executes too many lines.
        """
        self.steps += 1
        if self.steps < self.count_from:
            handler(*arguments)
            return
        try:
            LineLimit(allows_debugger=False).call(lambda: handler(*arguments))
        except StoppedError:  # a bare `except:` in the loop has caught the limit's error
            self.steps += STOP_STEPS
            raise EndlessLoopError from None

    def call_rules(self, check: Callable[..., object], *arguments: object) -> None:
        """Call a function that checks rules."""
        if self.counts_rules:
            LineLimit(RULE_LINES, allows_debugger=False).call(lambda: check(*arguments))
        else:
            check(*arguments)


class Printed(io.StringIO):
    """Keeps the beginning of what is printed."""

    def write(self, text: str) -> int:
        """Keep as much of a text as still fits."""
        if (room := PRINTED_LETTERS - self.tell()) > 0:
            super().write(text[:room])
        return len(text)


def run_guarded[ResultT](work: Callable[[Guard], ResultT], guard: Guard | None = None) -> ResultT:
    """Do some work silently and under the watchdog. The work may be started twice.

    Raises:
        CodeError: a rule does not return.
    """
    guard = guard or Guard()
    with redirect_stdout(Printed()):
        if guard.count_from == math.inf:
            with suppress(StoppedError), _start_watchdog(guard, SUSPECT_S) as is_watching:
                if is_watching:
                    return work(guard)
            guard.count_from = guard.steps
            guard.steps = 0
        with (
            suppress(StoppedError, EndlessLoopError),
            _start_watchdog(guard, MAX_RUN_S) as is_watching,
        ):
            guard.counts_rules = not is_watching
            return work(guard)
    raise refusal(
        "an invariant or a progress condition does not return; check its loops",
        "某个不变式或活性条件没有返回；请检查其中的循环",
    )


def _start_watchdog(guard: Guard, seconds: float) -> AbstractContextManager[bool]:
    """Raise `StoppedError` in the block whenever one step has used this much processor time. Yield
    whether there is a watchdog.
    """
    return watching(partial(_watch_steps, guard, seconds, threading.get_ident()))


def _watch_steps(guard: Guard, seconds: float, thread: int, is_over: threading.Event) -> None:
    step = -1
    deadline_s = math.inf
    while not is_over.wait(WATCHDOG_POLL_S):
        if step != guard.steps:
            step = guard.steps
            deadline_s = time.process_time() + seconds
        elif time.process_time() > deadline_s:
            deadline_s += WATCHDOG_POLL_S
            interrupt(thread)
