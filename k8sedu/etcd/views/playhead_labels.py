"""Labels that move along just ahead of the playhead.

A label on a lane can appear only when the playhead has uncovered its place. Until then, a moving
label shows the current state, so that a paused picture never ends on an outdated value.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.axis import TimeAxis, since
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Shape
from k8sedu.stage.scenes.text_metrics import widest


def until(time_us: int) -> Ramp:
    """Return the opacity of a shape that disappears at a time.

    >>> until(500).at(499), until(500).at(500)
    (1.0, 0.0)
    """
    return Ramp(time_us, time_us, 1.0, 0.0)


def during(shape: Shape, start_us: int, end_us: int) -> Group:
    """Show a shape from one time until another."""
    fading = replace(shape, opacity=until(end_us))
    return Group(f"{shape.id}/during", 0, 0, (fading,), opacity=since(start_us))


def follow_playhead(axis: TimeAxis, ahead: float, least: float = 0) -> Ramp:
    """Return an x that stays `ahead` of the playhead, once the playhead has reached `least`.

    >>> x = follow_playhead(TimeAxis(0, 100, left=0, right=100, top=0, bottom=9), 5, least=20)
    >>> x.at(0), x.at(60)
    (25, 65.0)
    """
    least = min(max(least, axis.left), axis.right)
    return Ramp(axis.time_at(least), axis.end_us, least + ahead, axis.right + ahead)


def draw_playhead_label(
    name: str,
    wordings: Sequence[Words],
    axis: TimeAxis,
    at: tuple[Ramp, float],
    period: tuple[int, int],
    **style: Any,
) -> Iterator[Shape]:
    """Yield a label that moves with the playhead during a period. When a wording reaches the end of
    the axis, the next, shorter one replaces it.
    """
    x, y = at
    period_start_us, period_end_us = period
    start_us = max(period_start_us, axis.start_us)
    playhead_offset = x.end - axis.right
    for number, text in enumerate(wordings):
        max_x = axis.right - widest(text, weight=style.get("weight", 400))
        end_us = min(period_end_us, axis.time_at(max_x - playhead_offset))
        if start_us < end_us and x.start <= max_x:
            label = body_text(f"{name}/{number}", x, y, text, halo="paper", **style)
            yield during(label, start_us, end_us)
            start_us = end_us
