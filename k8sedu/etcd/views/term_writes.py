"""The row of writes: a dot for each, and a bar with the reason for one that has to wait."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from typing import Any, NamedTuple

from k8sedu.etcd.views import term_captions as words
from k8sedu.etcd.views.term_layout import Sheet, link
from k8sedu.etcd.views.term_moments import Moment, Write
from k8sedu.stage.axis import since
from k8sedu.stage.box import Box
from k8sedu.stage.motion import Ramp
from k8sedu.stage.notes import Spot
from k8sedu.stage.shapes import Circle, Group, Icon, Label, Rect, Shape
from k8sedu.stage.text_metrics import widest

BAR = 10.0
DOT_ROOM, NAME_ROOM = 4.0, 14.0
"""How far a write must be from its neighbors to get a dot, and a name."""


class Wait(NamedTuple):
    """A write, and the moment at which it is applied or given up, if that is in the window."""

    write: Write
    end: Moment | None


def draw_waits(sheet: Sheet) -> None:
    """Draw the writes that wait, with their reasons. They come before all other notes."""
    y = sheet.rows.writes
    sheet.notes.keep_clear(Box(sheet.axis.left, y - 6, sheet.axis.right - sheet.axis.left, 12))
    long = [each for each in _waits(sheet) if _is_long(sheet, each)]
    for wait in sorted(long, key=lambda wait: wait.write.sent_us):
        _bar(sheet, wait)
        _bar_notes(sheet, wait)


def draw_writes(sheet: Sheet) -> None:
    """Draw the end of each write: a dot if it was applied, and a cross if it was given up."""
    y, free = sheet.rows.writes, 0.0
    ended = [(write, end) for write, end in _waits(sheet) if end is not None]
    places = [-math.inf, *(sheet.axis.x(end.time_us) for _, end in ended), math.inf]
    for (write, end), before, x, after in zip(ended, places, places[1:], places[2:], strict=False):
        is_long = words.has_waited(write, end.time_us)
        if x >= free or is_long:
            sheet.over.append(_end(write, end, (x, y)))
            free = x + DOT_ROOM
        # A name above a cluster of dots would not say which of them it means.
        is_clear = min(x - before, after - x) >= NAME_ROOM
        is_wanted = sheet.form.name != "slide" or not end.entry.is_change
        if is_clear and is_wanted and not is_long:
            name = words.short(write)
            half = widest(name) / 2 + 1
            middle = min(max(x, sheet.axis.left + half), sheet.axis.right - half)
            spots = [Spot(middle + dx, y - 18, "middle") for dx in (0, -6, 6)]
            sheet.write(f"write/{write.step}/text", [name], spots, end.time_us)


def _end(write: Write, end: Moment, at: tuple[float, float]) -> Shape:
    own, shown = f"write/{write.step}", since(end.time_us)
    if end.kind == "failed":
        tip = words.failure(write)
        return Icon(f"{own}/failed", *at, "cross", fill="bad", opacity=shown, label=tip)
    own += link(end.entry.number)
    return Circle(own, *at, 4.5, fill="ink", opacity=shown, label=write.command)


def _waits(sheet: Sheet) -> Iterator[Wait]:
    for moment in sheet.moments:
        if moment.write is not None and moment.kind in ("entry", "failed"):
            yield Wait(moment.write, moment)
    yield from (Wait(write, None) for write in sheet.course.at(sheet.end_us).waiting)


def _is_long(sheet: Sheet, wait: Wait) -> bool:
    end_us = wait.end.time_us if wait.end else sheet.end_us
    return words.has_waited(wait.write, end_us)


def _bar(sheet: Sheet, wait: Wait) -> None:
    write, end = wait
    left = sheet.axis.x(write.sent_us)
    right = sheet.axis.x(end.time_us if end else sheet.end_us)
    own, y = f"wait/{write.step}", sheet.rows.writes
    tail = link(end.entry.number) if end and end.kind == "entry" else ""
    bar = (left, y - BAR / 2, right - left, BAR)
    sheet.under.append(Rect(own + tail, *bar, r=BAR / 2, fill="orange", label=write.command))
    for time_us in filter(sheet.axis.holds, write.retries_us):
        notch = (sheet.axis.x(time_us) - 1, y - BAR / 2, 2, BAR)
        sheet.under.append(Rect(f"{own}/retry/{time_us}", *notch, fill="paper", layer=1))


def _bar_title(sheet: Sheet, wait: Wait, x: float) -> None:
    """Name a write above its bar. Once it is over, the name gives way to how long it has waited."""
    write, end = wait
    own, y = f"wait/{write.step}", sheet.rows.writes - 18
    style: dict[str, Any] = {"fill": "text:orange", "weight": 700}
    name = words.short(write)
    if end is not None:
        text = words.waited(name, end.time_us - write.sent_us)
        left = min(x, sheet.axis.right - widest(text, weight=700) - 1)
        if sheet.write(f"{own}/length", [text], [Spot(left, y)], end.time_us, **style):
            over = sheet.over[-1].opacity
            assert isinstance(over, Ramp)
            label = Label(f"{own}/text", left, y, name, anchor="start", **style)
            until = replace(label, opacity=over._replace(start=1.0, end=0.0))
            sheet.over.append(Group(f"{own}/name", 0, 0, (until,), opacity=since(write.sent_us)))
            return
    sheet.write(f"{own}/text", [name], [Spot(x, y)], write.sent_us, **style)


def _bar_notes(sheet: Sheet, wait: Wait) -> None:
    write = wait.write
    own, y = f"wait/{write.step}", sheet.rows.writes
    x = sheet.axis.x(write.sent_us)
    _bar_title(sheet, wait, x)
    if not write.obstacles:
        return
    first = write.obstacles[0]
    spots = [Spot(x, y + 18), Spot(x + 40, y + 18, "end")]
    reason = [words.obstacle_note(first)]
    box = sheet.write(f"{own}/why", reason, spots, first.time_us, fill="text:orange")
    if box is not None and write.retries_us and sheet.form.name != "slide":
        spots = [Spot(box.x, y + 34)]
        sheet.write(f"{own}/again", [words.RETRIED], spots, write.retries_us[0], fill="text:orange")
