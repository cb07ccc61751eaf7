"""A lab as the reader sees it: its run ends at the playhead.

A lab has simulated its run into the future. A check that looked at the end of that run would call a
task solved before the picture shows it.
"""

from bisect import bisect_left
from dataclasses import replace
from typing import Any

from k8sedu.stage.animation.document import Document
from k8sedu.trace import Trace


class OnScreen:
    """Stands for a lab, with the `step` on screen and the `trace` up to this step."""

    def __init__(self, lab: Any, step: int) -> None:
        """Look at a lab at one step of its film."""
        self._lab = lab
        self.step = step

    @property
    def now_us(self) -> int:
        """The time on screen."""
        return int(self._lab.film.frames[self.step].time_us)

    @property
    def trace(self) -> Trace:
        """The run up to the step on screen."""
        trace: Trace = self._lab.trace_until(self.step)
        return trace

    def __getattr__(self, name: str) -> Any:
        """Return every other attribute of the lab itself."""
        return getattr(self._lab, name)


def shown_part(trace: Trace, film: Document, step: int) -> Trace:
    """Return the steps of a run that its film has shown up to a frame. At the last frame these are
    all, because the rest changes nothing that one can see.
    """
    if step + 1 >= len(film.frames):
        return trace
    frame, next_frame = film.frames[step : step + 2]
    count = frame.reached
    if count is None:
        ahead_us = max(next_frame.time_us, frame.time_us + 1)
        count = max(bisect_left(trace.steps, ahead_us, key=lambda run_step: run_step.time_us), 1)
    steps = trace.steps[:count]
    time_us = max([frame.time_us, *(last.time_us for last in steps[-1:])])
    return replace(trace, steps=steps, script=trace.script.rewind_to(time_us, step_count=count))
