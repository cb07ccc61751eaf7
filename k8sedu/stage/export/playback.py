"""Play an animation without a browser: the marks of every picture of a video.

The timing is the player's (`pacing`, `js/clock.js`): each page stays for as long as its caption
takes to read, and then simulated time runs on to the next one. As in `js/paint.js`, a shape that
changes glides to its new place, a new one fades in, and one that leaves fades out.

Left out: the player's gray spotlight, and gradual changes of color.
"""

import math
from bisect import bisect_right
from collections.abc import Collection, Hashable, Iterable, Iterator
from itertools import accumulate, groupby
from typing import NamedTuple

from k8sedu import limits
from k8sedu.host.progress import counting
from k8sedu.stage.animation.pacing import SHORT_FILM, Stop, reading_ms
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.rendering.marks import Mark
from k8sedu.stage.scenes.zoom import Zoom

GLIDE_MS = 280
"""How long a shape glides. In a short animation, it takes twice as long."""
ZOOM_MS = 700
END_MS = 1_500
"""The last page stays this much longer, so that the end of a loop is clear."""
STEADY = ("#", "axis/")
"""Marks with these prefixes never glide: texts around the picture, and the time axis."""


class Shot(NamedTuple):
    """A picture, and for how many ticks of the video it stays."""

    marks: tuple[Mark, ...]
    ticks: int


class Playback:
    """The timeline of an export.

    Attributes:
        length_ms: how long it plays.

    Raises:
        LimitError: it would play for too long.
    """

    def __init__(self, pages: Pages) -> None:
        """Compute when each frame starts."""
        self._pages = pages
        document = pages.document
        self._stops = list(_compute_stops(pages))
        self._starts = [0, *accumulate(map(sum, self._stops))]
        self.length_ms = self._starts[-1]
        seconds = math.ceil(self.length_ms / 1_000)
        if seconds > limits.EXPORT_LENGTH.most:
            raise limits.EXPORT_LENGTH.error(f"the animation plays for {seconds:,} s")
        is_short = document.pace == "step" and len(document.frames) <= SHORT_FILM
        self._glide_ms = 2 * GLIDE_MS if is_short else GLIDE_MS

    def start_ms(self, step: int) -> int:
        """Return when a frame appears."""
        return self._starts[step - self._pages.first]

    def locate(self, now_ms: float) -> tuple[int, float]:
        """Return the frame and the simulated time at a time of the video."""
        pages = self._pages
        frames = self._pages.document.frames
        index = min(bisect_right(self._starts, now_ms), len(self._stops)) - 1
        step = pages.first + index
        (read_ms, move_ms) = self._stops[index]
        if not move_ms:
            return step, frames[step].time_us
        share = max(0, (now_ms - self._starts[index] - read_ms) / move_ms)
        if pages.document.pace == "step":
            share = _ease_out(share)
        start_us = frames[step].time_us
        return step, start_us + (frames[step + 1].time_us - start_us) * share

    def shots(self, per_second: int) -> Iterator[Shot]:
        """Yield the pictures of a video with this many ticks in a second."""
        for (marks, ticks), zoom in self.plain_shots(per_second):
            yield Shot(self._pages.enlarge(marks, zoom), ticks)

    def plain_shots(self, per_second: int) -> Iterator[tuple[Shot, Zoom]]:
        """Yield the same pictures apart from their zoom, for a format that can zoom by itself."""
        total = math.ceil(self.length_ms * per_second / 1_000)
        times = (tick * 1_000 / per_second for tick in range(total))
        with counting("Drawing the animation", total, "pictures") as advance:
            for (marks, zoom), repeats in groupby(self._draw_pictures(times)):
                ticks = sum(1 for _ in repeats)
                yield Shot(marks, ticks), zoom
                advance(ticks)

    def _draw_pictures(self, times: Iterable[float]) -> Iterator[tuple[tuple[Mark, ...], Zoom]]:
        pages = self._pages
        frames = self._pages.document.frames
        glides = _Glides(self._glide_ms)
        step, time_us = self.locate(0)
        goal = pages.plain_marks(step, time_us)
        smooth_zoom = _SmoothZoom(pages.zoom_at(step))
        for now_ms in times:
            old_step = step
            old_time_us = time_us
            step, time_us = self.locate(now_ms)
            if step != old_step or time_us != old_time_us:
                goal = pages.plain_marks(step, time_us)
            axes = {frames[step].scene.axis, frames[old_step].scene.axis} - {None}
            if len(axes) > 1:
                glides.stop()  # the axis shows another period, so no shape has really moved
            elif step != old_step:
                # The old frame at the new time, because a message in flight has not jumped.
                glides.start(pages.plain_marks(old_step, time_us), goal, now_ms)
            marks = glides.interpolate(goal, now_ms)
            zoom = smooth_zoom.follow(pages.zoom_at(step), now_ms)
            if zoom != smooth_zoom.goal:
                marks = pages.cover_margins(marks)
            yield marks, zoom


class _SmoothZoom:
    """A zoom that gradually approaches that of the current frame."""

    def __init__(self, zoom: Zoom) -> None:
        self.goal = self._start = self._now = zoom
        self._start_ms = 0.0

    def follow(self, goal: Zoom, now_ms: float) -> Zoom:
        if goal != self.goal:
            self.goal = goal
            self._start = self._now
            self._start_ms = now_ms
        remaining_share = 1 - _ease_out((now_ms - self._start_ms) / ZOOM_MS)
        pairs = zip(self._start, goal, strict=True)
        self._now = Zoom(*(end + remaining_share * (start - end) for start, end in pairs))
        return self._now


def _compute_stops(pages: Pages) -> Iterator[Stop]:
    """Yield the timing of the exported frames. The first and the last one are always read."""
    for step in range(pages.first, pages.last + 1):
        read_ms, move_ms = pages.stops[step]
        if step in {pages.first, pages.last}:
            read_ms = read_ms or reading_ms(pages.document.frames[step].scene.caption)
        yield Stop(read_ms + END_MS, 0) if step == pages.last else Stop(read_ms, move_ms)


class _Glide(NamedTuple):
    start_ms: float
    distances: tuple[float, ...]
    """How far x, y, the other numbers and the opacity were from their goal at the start."""
    leaving: Mark | None


class _Glides:
    """The marks that are on their way to their goal."""

    def __init__(self, glide_ms: float) -> None:
        self._glide_ms = glide_ms
        self._glides: dict[str, _Glide] = {}
        self._order: list[str] = []

    def stop(self) -> None:
        self._glides.clear()

    def start(self, old: tuple[Mark, ...], new: tuple[Mark, ...], now_ms: float) -> None:
        """Let every mark that differs between two frames glide from where it is shown now."""
        before = {mark.id: mark for mark in old}
        after = {mark.id: mark for mark in new}
        for name, mark in (before | after).items():
            old_mark = before.get(name)
            goal = after.get(name)
            if old_mark == goal or name.startswith(STEADY):
                continue
            if old_mark is None or old_mark.kind != mark.kind:
                origin = mark._replace(opacity=0)
            else:
                origin = self._interpolate_mark(old_mark, now_ms)
            leaving = mark._replace(opacity=0) if goal is None else None
            pairs = zip(
                _list_animated_values(origin), _list_animated_values(leaving or mark), strict=True
            )
            self._glides[name] = _Glide(now_ms, tuple(a - b for a, b in pairs), leaving)

    def interpolate(self, goal: tuple[Mark, ...], now_ms: float) -> tuple[Mark, ...]:
        """Return the marks as they are shown now, including those that fade out."""
        since_ms = now_ms - self._glide_ms
        self._glides = {
            name: glide for name, glide in self._glides.items() if glide.start_ms > since_ms
        }
        marks = {mark.id: mark for mark in goal}
        if not self._glides:
            self._order = list(marks)
            return goal
        leaving = {name: glide.leaving for name, glide in self._glides.items() if glide.leaving}
        visible_marks = leaving | marks
        self._order = merge_orders(marks, [name for name in self._order if name in visible_marks])
        return tuple(self._interpolate_mark(visible_marks[name], now_ms) for name in self._order)

    def _interpolate_mark(self, mark: Mark, now_ms: float) -> Mark:
        glide = self._glides.get(mark.id)
        values = _list_animated_values(mark)
        # A mark of another kind can take over an id while its old owner fades out.
        if glide is None or len(glide.distances) != len(values):
            return mark
        remaining_share = 1 - _ease_out((now_ms - glide.start_ms) / self._glide_ms)
        pairs = zip(values, glide.distances, strict=True)
        x, y, *numbers, opacity = (value + remaining_share * distance for value, distance in pairs)
        return Mark(
            mark.id,
            mark.kind,
            x,
            y,
            numbers=tuple(numbers),
            style=mark.style,
            opacity=min(max(opacity, 0), 1),
        )


def _list_animated_values(mark: Mark) -> tuple[float, ...]:
    return mark.x, mark.y, *mark.numbers, mark.opacity


def _ease_out(share: float) -> float:
    return 1 - (1 - min(share, 1)) ** 3


def merge_orders[Key: Hashable](order: Collection[Key], other: Iterable[Key]) -> list[Key]:
    """Return the keys of `order`, and each further key of `other` right after its predecessor.

    >>> merge_orders(["a", "b"], ["x", "a", "y", "b"])
    ['x', 'a', 'y', 'b']
    """
    successors: dict[Key | None, list[Key]] = {}
    last = None
    for key in other:
        if key in order:
            last = key
        else:
            successors.setdefault(last, []).append(key)
    tail = (item for key in order for item in (key, *successors.get(key, ())))
    return [*successors.get(None, ()), *tail]
