"""Replay a counterexample as a trace, with its calm phase unrolled.

A calm phase without progress lasts 20 simulated seconds, in which the logs and the messages may
grow and grow. Its beginning shows the problem just as well, so the replay stops early, at a step at
which the same progress condition is not met.
"""

import math
from collections.abc import Callable
from contextlib import suppress

from k8sedu.language import Words
from k8sedu.protocol.counterexample import Counterexample
from k8sedu.protocol.errors import BrokenError, Violation
from k8sedu.protocol.guard import Guard
from k8sedu.protocol.rules import check
from k8sedu.protocol.run import Run
from k8sedu.protocol.sim.recording import Recording, clock_of
from k8sedu.trace import Trace

CALM_STEPS = 400
"""The steps of a calm phase after which the replay may stop."""


def trace_of(counterexample: Counterexample, *, title: str | Words = "") -> Trace:
    """Return a counterexample as a trace, which you can save and animate without its code."""
    guard = _ReplayGuard(counterexample)
    run = guard.run
    with suppress(BrokenError, _StopReplay):
        run.start()
        for event in counterexample.events:
            run.play(event)
    recording = Recording(counterexample.system, title=title)
    recording.is_unkind = counterexample.is_unkind
    recording.record_steps(run.steps)
    violation = guard.unmet or counterexample.violation
    recording.report(violation, is_cut_short=guard.unmet is not None, **clock_of(run.steps[-1]))
    return recording.recorder.trace()


class _StopReplay(BaseException):
    """Ends a replay. It is not an Exception, which would count as an error in a handler."""


class _ReplayGuard(Guard):
    """The guard of a replay, which stops a long calm phase."""

    def __init__(self, counterexample: Counterexample) -> None:
        # Counting lines is slow, and the search has already seen which handlers return.
        super().__init__(count_from=0 if counterexample.violation.kind == "endless" else math.inf)
        self.counterexample = counterexample
        self.run = Run(counterexample.system, record=True, guard=self)
        self.unmet: Violation | None = None

    def call_handler(self, handler: Callable[..., object], arguments: tuple[object, ...]) -> None:
        """Call a handler, unless the run has shown enough."""
        if self.steps > len(self.run.nodes) + len(self.counterexample.events) + CALM_STEPS:
            self.unmet = self._reproduce_violation()
            if self.unmet is not None:
                raise _StopReplay
        super().call_handler(handler, arguments)

    def _reproduce_violation(self) -> Violation | None:
        original = self.counterexample.violation
        if original.kind != "progress":
            return original if original.kind == "storm" else None
        try:
            check(self.counterexample.system.eventually, self.run, "progress")
        except BrokenError as error:
            return error.violation if error.violation.name == original.name else None
        return None
