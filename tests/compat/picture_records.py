"""Describe animations, charts and tables as lines of text that are the same on every machine."""

import dataclasses
import hashlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from matplotlib.patches import Rectangle

from k8sedu.language import as_bilingual
from k8sedu.stage.animation.document import Document, Frame

TIE_BREAK = 0.000_123
"""Moves numbers such as 0.125 off the boundary at which their last bit decides the rounding."""


def simplify(value: Any) -> Any:
    """Return a value as lists, texts and whole hundredths, without names of classes or fields."""
    if value is None or isinstance(value, str | bytes):
        return value
    if isinstance(value, int | float):
        return f"{value * 100 + TIE_BREAK:.0f}"
    if isinstance(value, tuple | list):
        return [simplify(item) for item in value]
    if isinstance(value, set | frozenset):
        return sorted(map(simplify, value), key=ascii)
    if isinstance(value, Mapping):
        return simplify(sorted(value.items()))
    fields = (field for field in dataclasses.fields(value) if field.compare)
    return [simplify(getattr(value, field.name)) for field in fields]


def digest(value: Any) -> str:
    """Return a short digest of a value."""
    return hashlib.sha256(ascii(simplify(value)).encode()).hexdigest()[:6]


def describe_frames(form: str, frames: Sequence[Frame], most: int) -> Iterator[str]:
    """Yield a line for each of at most `most` evenly spaced frames, including the last."""
    yield f"{form}: {len(frames)} frames"
    steps = {(len(frames) * (number + 1) - 1) // most for number in range(most)} if frames else ()
    for step in sorted(steps):
        frame = frames[step]
        caption = as_bilingual(frame.scene.caption).en
        yield f"{step} {frame.time_us}us {digest(frame)} {caption}".strip()


def describe_film(film: Document, most: int = 24) -> Iterator[str]:
    """Yield the lines of an animation's timeline, and of its page, slides and phone form."""
    yield f"timeline {digest([film.bands, film.marks, film.jumps, film.key_steps, film.end_us])}"
    yield f"player {digest([film.title, film.legend, film.pace, film.slowdown, film.spotlight])}"
    yield from describe_frames("page", film.frames, most)
    if film.lecture:
        yield from describe_frames("slides", film.lecture.frames, most)
    if film.phone:
        yield from describe_frames("phone", film.phone, 3)


def describe_chart(chart: Any) -> Iterator[str]:
    """Yield a chart's data and words. Where matplotlib puts a text depends on fonts."""
    for axes in chart.figure.axes:
        bars = [patch for patch in axes.patches if isinstance(patch, Rectangle)]
        paths = [path for collection in axes.collections for path in collection.get_paths()]
        yield f"areas {digest([path.get_extents().bounds for path in paths if len(path)])}"
        yield f"lines {digest([line.get_xydata().tolist() for line in axes.lines])}"
        yield f"bars {digest([bar.get_bbox().bounds for bar in bars])}"
        yield " ".join(["texts", *" | ".join(text.get_text() for text in axes.texts).split()])


def describe_table(table: Any) -> Iterator[str]:
    """Yield a line for each column of a data frame."""
    yield f"{len(table)} rows"
    for name, column in table.reset_index().items():
        yield f"{name} {digest([column.isna().tolist(), column.dropna().tolist()])}"
