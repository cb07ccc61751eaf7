"""Draws the whole path of a request and its reply as a line of hooks, filled up to the current
position.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.packet import Step, Walk
from k8sedu.kube.proxy.views.walk_pages import Moment
from k8sedu.language import Words
from k8sedu.stage.scenes.shapes import Circle, Label, Line, Shape

WIDTH = 904.0
LINE_Y = 416.0
FONT_SIZE = 14.0
_MARGIN = 55
_LABEL_Y = LINE_Y + 23
_DOT_RADIUS = 6
_CURRENT_DOT_RADIUS = 8


class Station(NamedTuple):
    """One place on the path: the client, a hook, or the Pod."""

    label: str | Words
    number: int
    """Number of the first step at this place; -1 for the client at the start."""
    is_back: bool
    """Whether it is on the reply's path, whose steps are numbered from 0 again."""


def stations(walk: Walk) -> Iterator[Station]:
    """Yield the hooks on the path of the request and the reply."""
    yield Station(Words("client", "客户端"), -1, is_back=False)
    yield from (
        Station(hook, number, is_back=False) for hook, number in _iter_hook_starts(walk.steps)
    )
    if walk.arrived is not None:
        yield Station("Pod", len(walk.steps), is_back=False)
        yield from (
            Station(hook, number, is_back=True) for hook, number in _iter_hook_starts(walk.back)
        )
    if walk.answer is not None:
        yield Station(Words("client", "客户端"), len(walk.back), is_back=True)


def _iter_hook_starts(steps: Sequence[Step]) -> Iterator[tuple[str | Words, int]]:
    previous_hook: str | None = None
    for number, step in enumerate(steps):
        if step.hook != previous_hook:
            previous_hook = step.hook
            # Steps in the kube-proxy process have no hook.
            yield step.hook or Words("program", "程序"), number


def station_x(number: int, count: int) -> float:
    """Return the position of one of `count` stations on the line."""
    pitch = (WIDTH - 2 * _MARGIN) / max(1, count - 1)
    return _MARGIN + pitch * number


def draw_progress_line(moment: Moment, path: Sequence[Station]) -> Iterator[Shape]:
    """Draw the whole path as a line with a dot per hook."""
    count = len(path)
    reached = [_is_reached(moment, number, is_back=is_back) for _, number, is_back in path]
    current = max((index for index, is_reached in enumerate(reached) if is_reached), default=0)
    for index, (label, _, is_back) in enumerate(path):
        x = station_x(index, count)
        role = "green" if is_back else "orange"
        stroke = role if index <= current else "line"
        if index:
            previous_x = station_x(index - 1, count)
            yield Line(f"line/{index}", previous_x, LINE_Y, x, LINE_Y, stroke=stroke, width=3)
        is_current = index == current
        ink, weight = ("ink", 600) if is_current else ("muted", 400)
        yield Label(
            f"stop/{index}/name", x, _LABEL_Y, label, size=FONT_SIZE, fill=ink, weight=weight
        )
        fill = stroke if index <= current else "paper"
        radius = _CURRENT_DOT_RADIUS if is_current else _DOT_RADIUS
        yield Circle(f"stop/{index}", x, LINE_Y, radius, fill=fill, stroke=stroke, width=2, layer=1)


def _is_reached(moment: Moment, number: int, *, is_back: bool) -> bool:
    """Return whether the packet has reached the station with this `number` and `is_back`."""
    if moment.kind == "ask":
        # Before the first step, only the client is reached.
        return number < 0
    if moment.is_back:
        # The reply comes after all stations of the request.
        return not is_back or number <= moment.number
    return not is_back and (number <= moment.number)
