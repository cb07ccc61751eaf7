"""The parts of pictures for lectures, large enough for the last row of a lecture hall.

On a slide and in full screen, the player shows the `lecture` of a document instead of its detailed
film: about ten steps with one picture, one caption, and no buttons. No letter is smaller than
`SMALLEST`, which is more than 20 px on a slide 720 px high. The part that acts in a step has a
halo. Parts that do nothing keep their colors.

A `role` is the name of a color in the theme; "tint:" makes it pale, and "on:" gives the color of
text on it. `name` is the ID of a shape.

Left out: layout. Each system places its own parts.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import pairwise
from typing import Any

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.animation.document import Document, Frame, LazyFrames
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width

WIDTH = 1280.0
HEIGHT = 560.0
SMALLEST = 24.0
NAME = 34.0
"""Font sizes: the smallest one, and that of a part's name."""
MAX_LECTURE_STEPS = 10
"""Approximate maximum number of steps of a film in a lecture, where each step needs a click."""

type Place = tuple[float, float]
"""The center of a part, as x and y coordinates."""


def picture(shapes: Sequence[Shape], caption: str | Words) -> Scene:
    """Return a scene that fills a slide.

    >>> picture((Circle("n1", 640, 280, 90),), "One server").width
    1280.0
    """
    return Scene(shapes=tuple(shapes), caption=caption, width=WIDTH, height=HEIGHT, card_width=0)


def lecture(title: str | Words, frames: Sequence[Frame]) -> Document:
    """Return the film for a slide: it stops at each new caption, and nothing turns gray."""
    marked = list(frames)
    for number, (before, frame) in enumerate(pairwise(frames), start=1):
        if frame.scene.caption != before.scene.caption:
            marked[number] = frame._replace(is_key=True)
    return Document(title=title, frames=tuple(marked), pace="step", spotlight=False)


def defer_lecture(title: str | Words, length: int, draw: Callable[[], Sequence[Frame]]) -> Document:
    """Return a `lecture` that is drawn when it is first read, which a walkthrough never does."""
    frames = LazyFrames(length, lambda: lecture(title, draw()).frames)
    return Document(title=title, frames=frames, pace="step", spotlight=False)


def shorten_to_bold_part(caption: Words) -> Words:
    """Return the bold first words of a long caption as a short one.

    >>> shorten_to_bold_part(
    ...     Words("**Entry 1 is appended:** 24 bytes.", "**追加条目 1：** 24 字节。")
    ... ).en
    '**Entry 1 is appended.**'
    >>> shorten_to_bold_part(Words("Nothing here is bold.", "这里没有粗体。")).en
    '**Nothing here is bold.**'
    """
    return Words(_extract_bold_part(caption.en, "."), _extract_bold_part(caption.zh, "。"))


def _extract_bold_part(caption: str, period: str) -> str:
    bold_part = caption.split("**")[1] if "**" in caption else caption
    sentence = bold_part.rstrip(" :：.。，,")
    if sentence[-1] not in "?？":
        sentence += period
    return f"**{sentence}**"


# -- parts -----------------------------------------------------------------------------------------


def halo(name: str, x: float, y: float, r: float, role: str) -> Circle:
    """Draw the soft ring around the part that acts in this step. At the start of a step, the ring
    moves to this part.
    """
    return Circle(name, x, y, r + 16, fill=f"tint:{role}", layer=-1)


def halo_box(name: str, box: tuple[float, float, float, float], role: str) -> Rect:
    """Draw the soft ring around a box, given by x, y, width and height."""
    x, y, w, h = box
    return Rect(name, x - 12, y - 12, w + 24, h + 24, r=20, fill=f"tint:{role}", layer=-1)


def draw_value_box(
    name: str, at: Place, w: float, text: str | Words, *, role: str, is_settled: bool
) -> Group:
    """Draw a value as a word in a box that is centered at `at`. The box has a full color if the
    value is settled; otherwise, it is pale with a dashed edge.
    """
    height = 54.0
    bounds = -w / 2, -height / 2, w, height
    fill = role if is_settled else f"tint:{role}"
    ink = f"on:{role}" if is_settled else "ink"
    box = Rect(f"{name}/box", *bounds, r=8, fill=fill, stroke=role, width=3, dashed=not is_settled)
    return Group(name, *at, (box, _draw_box_label(name, text, w, ink)), layer=2)


def _draw_box_label(name: str, text: str | Words, box_width: float, ink: str) -> Label:
    return Label(f"{name}/text", 0, 0, fit(text, box_width - 16, 28), size=28, weight=600, fill=ink)


def clock(at: Place, passed_us: int) -> Group:
    """Draw the time that has passed, so that a question about time has its answer in the
    picture. `at` is the center of the icon.

    >>> [clock((0, 0), us).shapes[1].text.en for us in (7_640_000, 42_300_000, 353_000_000)]
    ['7.6 s', '42 s', '5 min 53 s']
    """
    seconds = round(passed_us / 1e6, 1 if passed_us < 10_000_000 else None)
    minutes, extra_seconds = divmod(round(seconds), 60)
    text = Words(f"{seconds:g} s", f"{seconds:g} 秒")
    if minutes:
        text = Words(f"{minutes} min {extra_seconds} s", f"{minutes} 分 {extra_seconds} 秒")
    parts = (
        Icon("clock/icon", 0, 0, "clock", size=30, fill="muted"),
        bold_text("clock/text", 24, 0, text, size=26),
    )
    return Group("clock", *at, parts)


def person(
    name: str, x: float, y: float, text: str | Words, *, size: float = 84
) -> Iterator[Shape]:
    """Draw a client with a label below it."""
    yield Icon(f"{name}/person", x, y, "person", size=size, fill="ink")
    yield Label(f"{name}/name", x, y + size * 0.5 + 26, text, size=26)


def tally(
    name: str, at: Place, share: tuple[int, int], text: str | Words, *, role: str
) -> Iterator[Shape]:
    """Draw a count such as (3, 5), three out of five, as a row of dots followed by a text. The row
    is centered at `at`.
    """
    x, y = at
    count, size = share
    label = as_bilingual(text)
    dot_pitch = 34
    text_gap = 16
    width = dot_pitch * size + text_gap + max(text_width(label.en, 32), text_width(label.zh, 32))
    left = x - width / 2
    for number in range(size):
        dot_x = left + 15 + dot_pitch * number
        fill = role if number < count else "paper"
        stroke = role if number < count else "muted"
        yield Circle(f"{name}/{number}", dot_x, y, 12, fill=fill, stroke=stroke, width=2.5)
    yield bold_text(f"{name}/text", left + dot_pitch * size + text_gap, y, text, size=32)


def part(name: str, at: Place, text: str | Words, *, w: float = 200, is_lit: bool = False) -> Group:
    """Draw a part of a machine as a box with its name. The box is orange if the part acts in this
    step.
    """
    fill = "orange" if is_lit else "card"
    stroke = "orange" if is_lit else "ink"
    ink = "on:orange" if is_lit else "ink"
    box = Rect(f"{name}/box", -w / 2, -44, w, 88, r=12, fill=fill, stroke=stroke, width=2.5)
    return Group(name, *at, (box, _draw_box_label(name, text, w, ink)), layer=1)


def block(
    name: str,
    box: tuple[float, float, float, float],
    text: str | Words,
    role: str | None,
    *,
    below: str | Words = "",
    size: float = SMALLEST,
) -> Group:
    """Draw a workload, such as a Pod or the tasks of a job, as a colored box with its name. `box`
    contains x, y, width and height. If the role is None, the workload has stopped or has to be
    evicted, so its box is empty and has a dashed edge.
    """
    x, y, w, h = box
    # The text `below` gets a second line only if the box is high enough.
    line_offset = 18 if below and h >= 84 else 0
    ink = f"on:{role}" if role else "ink"
    edge: dict[str, Any] = {} if role else {"stroke": "bad", "width": 3, "dashed": True}
    max_width = w - 10
    outline = Rect(f"{name}/box", 0, 0, w, h, r=8, fill=role or "paper", **edge)
    title = fit(text, max_width, size)
    label = Label(
        f"{name}/text", w / 2, h / 2 - line_offset, title, size=size, weight=600, fill=ink
    )
    parts: list[Shape] = [outline, label]
    if line_offset:
        subtitle = fit(below, max_width, SMALLEST)
        parts.append(
            Label(f"{name}/below", w / 2, h / 2 + line_offset, subtitle, size=SMALLEST, fill=ink)
        )
    return Group(name, x, y, tuple(parts), layer=1)
