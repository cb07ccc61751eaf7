"""Show what happened when: one lane for each actor, on a linear time axis.

An event is a dot, and a state a bar. A text goes inside its bar if it fits, and otherwise below the
lane. A `Form` is the layout for one width of screen. `KEY` is the look of what is decisive.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from k8sedu.course.sketch.picture import (
    KEY,
    LINE_HEIGHT,
    WIDE,
    Look,
    LookName,
    Sketch,
    SketchError,
    lines_of,
    look_of,
    name_column,
    paragraph,
)
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width

WIDEST_NAME = 96.0
BAR_HEIGHT = 24.0
EDGE = 22.0
"""The room beside the axis, for half of a tick's label."""
_LANE_GAP = 12
_AXIS_HEIGHT = 26
_DOT_CLEARANCE = 10
"""The minimum distance between a text and the center of an event's dot."""


class Happening(NamedTuple):
    """An event, or a state that lasts for a while."""

    start_us: int
    end_us: int | None
    """None for an event."""
    text: str
    look: Look


def at(time_us: int, text: str = "", look: LookName = "plain") -> Happening:
    """Return an event for `timeline`. Its look is "plain", "key" (decisive), "good", "bad" or
    "faint".
    """
    return Happening(time_us, None, text, look_of(look))


def during(start_us: int, end_us: int, text: str = "", look: LookName = "plain") -> Happening:
    """Return a state for `timeline`, which is drawn as a bar.

    Raises:
        SketchError: it ends before it starts.
    """
    if end_us < start_us:
        raise SketchError(f"{text!r} ends at {end_us} µs, before its start at {start_us} µs")
    return Happening(start_us, end_us, text, look_of(look))


def timeline(title: str, lanes: Mapping[str, Sequence[Happening]]) -> Sketch:
    """Draw events and states on one time axis. A decisive event has a line through all lanes.

    Args:
        title: the answer, as a sentence.
        lanes: an actor → what happens to it, from `at` and `during`.

    Raises:
        SketchError: nothing happens in any lane.

    >>> lease = [during(0, 5_000_000, "held"), at(5_000_000, "expires", "key")]
    >>> timeline("The lease expires at 5 s", {"lease": lease})
    Sketch('The lease expires at 5 s')
    """
    if not any(lanes.values()):
        raise SketchError("the timeline is empty, expected at least one event or state")
    return Sketch.of(title, partial(_draw_timeline, lanes))


def _draw_timeline(
    lanes: Mapping[str, Sequence[Happening]], form: Form
) -> tuple[list[Shape], float]:
    """Return the shapes of all lanes and the axis, and their total height."""
    items = [item for lane in lanes.values() for item in lane]
    name_width = name_column(lanes, WIDEST_NAME, form)
    start_us = min(item.start_us for item in items)
    end_us = max(item.end_us or item.start_us for item in items)
    end_us = max(end_us, start_us + 1_000)  # a single instant still needs an axis
    axis = TimeAxis(start_us, end_us, name_width + EDGE, form.width - EDGE, 0, 0)
    shapes: list[Shape] = []
    top = 0.0
    for number, (name, lane) in enumerate(lanes.items()):
        prefix = f"lane/{number}"
        labels, y, name_bottom = _draw_lane_name(prefix, name, form, width=name_width, top=top)
        lane_shapes, bottom = _draw_lane(prefix, lane, axis, form, y)
        shapes += [*labels, *lane_shapes]
        top = max(bottom, name_bottom) + _LANE_GAP
    decisive = {item.start_us for item in items if item.look is KEY and item.end_us is None}
    shapes += _draw_axis(axis._replace(bottom=top), sorted(decisive), form)
    return shapes, top + _AXIS_HEIGHT


def _draw_lane_name(
    prefix: str, name: str, form: Form, *, width: float, top: float
) -> tuple[list[Label], float, float]:
    """Write the name of a lane beside it, or above it if the width of its column is 0. Return the
    labels, the y of the lane's line, and the lower edge of the name.
    """
    look = KEY._replace(weight=600)
    lines = lines_of(name, KEY, width or form.width, form)
    height = LINE_HEIGHT * len(lines)
    if width:
        height = max(BAR_HEIGHT, height)
        y = top + height / 2 + 2
        return paragraph(f"{prefix}/name", 0, y, lines, look), y, top + height
    # The line of a decisive event may pass behind the name.
    labels = paragraph(f"{prefix}/name", 0, top + height / 2, lines, look)
    bottom = top + height
    return [replace(label, halo="paper") for label in labels], bottom + BAR_HEIGHT / 2 + 3, bottom


def _draw_lane(
    prefix: str, lane: Sequence[Happening], axis: TimeAxis, form: Form, y: float
) -> tuple[list[Shape], float]:
    """Return the shapes of one lane, and its lower edge."""
    shapes: list[Shape] = [Line(f"{prefix}/line", axis.left, y, axis.right, y, width=1)]
    event_xs = [axis.x(item.start_us) for item in lane if item.end_us is None]
    below: list[tuple[float, str, Happening]] = []  # x, shape id and item of each text below
    for number, item in enumerate(lane):
        key = f"{prefix}/{number}"
        left = axis.x(item.start_us)
        right = axis.x(item.end_us or item.start_us)
        if item.end_us is None:
            shapes += _draw_dot(key, left, y, item.look)
        else:
            shapes.append(_draw_bar(key, left, right, y, item.look))
        # A dot at the start of the bar pushes the text to the right.
        text_left = left + (14 if left in event_xs else 6)
        text_right = text_left + item.look.width(item.text)
        covers_dot = any(
            text_left - _DOT_CLEARANCE < x < text_right + _DOT_CLEARANCE for x in event_xs
        )
        is_inside = text_right + 4 <= right and not covers_dot
        if item.text and is_inside:
            shapes.append(item.look.label(f"{key}/text", text_left, y, item.text))
        elif item.text:
            below.append(((left + right) / 2, key, item))
    notes, bottom = _draw_notes(below, y + BAR_HEIGHT / 2, form, left=axis.left - EDGE / 2)
    return shapes + notes, bottom


def _draw_dot(shape_id: str, x: float, y: float, look: Look) -> list[Shape]:
    radius = 8 if look.icon or look is KEY else 5
    shapes: list[Shape] = [
        Circle(shape_id, x, y, radius, fill=look.stroke, stroke="paper", layer=1)
    ]
    if look.icon:
        ink = f"on:{look.stroke}"
        shapes.append(Icon(f"{shape_id}/icon", x, y, look.icon, size=11, fill=ink, layer=1))
    return shapes


def _draw_bar(shape_id: str, left: float, right: float, y: float, look: Look) -> Rect:
    return Rect(
        shape_id,
        left,
        y - BAR_HEIGHT / 2,
        max(right - left, 1),
        BAR_HEIGHT,
        r=3,
        fill=look.fill,
        stroke=look.stroke,
        width=2.5 if look is KEY else 1,
        dashed=look.is_dashed,
    )


def _draw_notes(
    notes: list[tuple[float, str, Happening]], top: float, form: Form, *, left: float
) -> tuple[list[Shape], float]:
    """Write texts below a lane, each joined to its x by a line. Return them and their lower edge.

    The texts are placed from right to left, so the line of a lower text passes left of the others.
    """
    shapes: list[Shape] = []
    occupied: list[tuple[float, float]] = []  # the left and the lower edge of each text
    for x, prefix, item in sorted(notes, key=lambda note: -note[0]):
        lines = lines_of(item.text, item.look, form.width - left, form)
        width = max(map(item.look.width, lines))
        start = min(x - 4, form.width - width)
        blocking_bottoms = [bottom for edge, bottom in occupied if edge < start + width + 10]
        y = max([top + 6, *blocking_bottoms])
        height = LINE_HEIGHT * len(lines)
        occupied.append((start, y + height))
        shapes.append(Line(f"{prefix}/stem", x, top - 6, x, y, stroke=item.look.stroke, layer=-1))
        # A line may still pass behind a text that had to move left at the edge of the paper.
        labels = paragraph(f"{prefix}/text", start, y + height / 2, lines, item.look)
        shapes += [replace(label, halo="paper") for label in labels]
    return shapes, max([top, *(bottom for _, bottom in occupied)])


def _choose_ticks(axis: TimeAxis, form: Form) -> list[tuple[int, str]]:
    """Return round times with their labels. A phone's short axis gets two, to show its scale."""
    ticks = list(axis.ticks())
    if form is WIDE or len(ticks) > 1:
        return ticks
    # An axis of about twice the length has more ticks in the same period.
    finer = list(axis._replace(right=2 * axis.right).ticks())
    return [finer[0], finer[-1]]


def _draw_axis(axis: TimeAxis, decisive_us: list[int], form: Form) -> Iterator[Shape]:
    y = axis.bottom
    yield Line("axis", axis.left, y, axis.right, y, stroke="grey", width=1)
    for time_us, text in _choose_ticks(axis, form):
        x = axis.x(time_us)
        yield Line(f"axis/tick/{time_us}", x, y, x, y + 4, stroke="grey", width=1)
        if form is not WIDE:  # without margins, a long label would be cut at the edge
            half = text_width(text) / 2
            x = min(max(x, half), form.width - half)
        yield Label(f"axis/time/{time_us}", x, y + 15, text, fill="muted")
    for time_us in decisive_us:
        x = axis.x(time_us)
        yield Line(f"decisive/{time_us}", x, 0, x, y, stroke="orange", dashed=True, layer=-1)
