"""The pictures of a video as tracks: one for each element of an animated SVG.

SVG's own animation (SMIL) can change numbers and hide an element. It cannot change a text or the
stacking order. So a mark continues on a new track when its style changes, or when it must lie above
a mark that was above it.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np

from k8sedu.stage.export.playback import Shot, merge_orders
from k8sedu.stage.rendering.marks import Kind, Mark, Style

COUNT_EVERY = 5
"""A running number, such as a countdown, changes only at every fifth tick, because each of its
values is an element.
"""
_NUMBER = re.compile(r"\d[\d.,\u202f]*")
"""Matches a number such as "1,250.5", also with narrow spaces between its thousands."""


class Keyframe(NamedTuple):
    """What an element looks like at one tick."""

    tick: int
    mark: Mark


class TickSpan(NamedTuple):
    """The ticks from `start` until before `end`."""

    start: int
    end: int


@dataclass
class Track:
    """The life of one element."""

    keys: list[Keyframe] = field(default_factory=list)
    """Its mark at some ticks. Between them, the numbers change linearly."""
    spans: list[TickSpan] = field(default_factory=list)
    """The ticks at which it appears and disappears."""

    def add(self, mark: Mark, start: int, end: int) -> None:
        """Show a mark from one tick until before another."""
        if self.spans and self.spans[-1].end == start:
            self.spans[-1] = TickSpan(self.spans[-1].start, end)
        else:
            self.spans.append(TickSpan(start, end))
        for tick in sorted({start, end - 1}):
            # Of several equal keyframes in a row, only the first and the last are needed.
            if len(self.keys) > 1 and self.keys[-2].mark == self.keys[-1].mark == mark:
                self.keys.pop()
            self.keys.append(Keyframe(tick, mark))


class _TrackKey(NamedTuple):
    id: str
    kind: Kind
    style: Style
    radius: float
    """Of an arc, whose outline must stay the same."""


def tracks_of(shots: Iterable[Shot]) -> list[Track]:
    """Return the tracks of all marks, the lowest first."""
    tracks: list[Track] = []
    index_of: dict[_TrackKey, int] = {}
    z_order: dict[int, int] = {}  # a track's index → its place in the stacking order
    visible_marks: dict[str, Mark] = {}
    tick = 0
    for marks, ticks in shots:
        # A shot of one tick is part of a motion. A pause always shows the exact numbers.
        keeps_old_numbers = ticks == 1 and tick % COUNT_EVERY != 0
        visible_marks = {
            mark.id: _keep_old_numbers(mark, visible_marks.get(mark.id))
            if keeps_old_numbers
            else mark
            for mark in marks
        }
        indexes = []
        # The marks come lowest first. So a track below one that this shot has already used would
        # put its mark too low, and cannot be reused.
        highest_z = -1
        for mark in visible_marks.values():
            radius = round(mark.numbers[0], 1) if mark.kind == "arc" else 0
            key = _TrackKey(mark.id, mark.kind, mark.style, radius)
            if key not in index_of or z_order[index_of[key]] < highest_z:
                index_of[key] = len(tracks)
                tracks.append(Track())
            else:
                highest_z = z_order[index_of[key]]
            indexes.append(index_of[key])
            tracks[index_of[key]].add(mark, tick, tick + ticks)
        if len(z_order) < len(tracks):
            z_order = {index: place for place, index in enumerate(merge_orders(z_order, indexes))}
        tick += ticks
    return [tracks[index] for index in z_order]


def _keep_old_numbers(mark: Mark, previous: Mark | None) -> Mark:
    """Return a text with its earlier numbers, if only they have changed."""
    if previous is None or mark.style == previous.style or not mark.kind == previous.kind == "text":
        return mark
    is_counting = _NUMBER.sub("", mark.text) == _NUMBER.sub("", previous.text)
    return mark._replace(style=previous.style) if is_counting else mark


def corners(ticks: Sequence[int], values: Sequence[Sequence[float]], tolerance: float) -> list[int]:
    """Return the positions of the points that straight lines between the others cannot replace.

    Join the ends with a line. If the point farthest from it exceeds the tolerance, keep that point
    and repeat on both sides of it.

    Source: Douglas and Peucker (1973).

    >>> corners([0, 1, 2, 3], [[0], [5], [10], [10]], 0.5)
    [0, 2, 3]
    """
    times = np.array(ticks)
    table = np.array(values)
    corner_indexes = {0, len(ticks) - 1}
    pieces = [(0, len(ticks) - 1)]
    while pieces:
        first, last = pieces.pop()
        if last - first < 2:
            continue
        shares = (times[first:last] - times[first]) / (times[last] - times[first])
        line = table[first] + shares[:, None] * (table[last] - table[first])
        errors = np.abs(table[first:last] - line).max(axis=1)
        if errors.max() > tolerance:
            worst = first + int(errors.argmax())
            corner_indexes.add(worst)
            pieces += [(first, worst), (worst, last)]
    return sorted(corner_indexes)
