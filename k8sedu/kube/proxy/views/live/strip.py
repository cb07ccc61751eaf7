"""The strip below a running Service: answered and lost connections in the last few seconds."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.words import count_failures, name_failures
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.shapes import Group, Line, Path, Shape

BAR_US = 500_000
BAR_COUNT = 30
MIN_SCALE = 8
"""The number of connections that fill a bar's room, unless a bar has more."""
LABEL_WIDTH = 116
LINE_PITCH = 17
BAR_GAP = 2
MIN_BAR_HEIGHT = 2


class Bar(NamedTuple):
    """The connections of all clients in the period that begins at `number * BAR_US`."""

    number: int
    answered: int
    lost: int
    """All that got no answer."""
    has_refusals: bool = False


def place_in_window(bars: Sequence[Bar], time_us: int) -> tuple[Bar, ...]:
    """Return the recent bars, numbered from the left. Once the strip is full, it slides."""
    first = _find_first_bar(time_us)
    return tuple(bar._replace(number=bar.number - first) for bar in bars if bar.number >= first)


def name_window(time_us: int) -> Words:
    """Return the period that the strip counts. Its length varies, as the newest bar fills up."""
    return say("since {s:g} s", "{s:g} 秒以来", s=_find_first_bar(time_us) * BAR_US / 1_000_000)


def _find_first_bar(time_us: int) -> int:
    return max(0, time_us // BAR_US + 1 - BAR_COUNT)


def draw_strip(bars: Sequence[Bar], window: Words, box: Box) -> Iterator[Shape]:
    """Draw answered connections above a line, and lost ones below it."""
    answered, lost = _write_sums(bars)
    yield _draw_background(window, box)
    yield body_text("strip/answered", box.x, box.level, answered, fill="text:green")
    ink = "text:vermillion" if any(bar.lost for bar in bars) else "muted"
    yield body_text("strip/lost", box.x, box.level + LINE_PITCH, lost, fill=ink)
    unit = box.h / 2 / max([MIN_SCALE, *(max(bar.answered, bar.lost) for bar in bars)])
    # The newest bar changes in every frame, so the others are a shape of their own.
    yield _draw_bars("strip/past", tuple(bars[:-1]), unit, box)
    yield _draw_bars("strip/newest", tuple(bars[-1:]), unit, box)


def describe_strip(bars: Sequence[Bar], window: Words) -> StateRow:
    """Return the strip in words."""
    subject = say("Connections {window}", "{window}的连接", window=window)
    return StateRow(subject, tuple(map(Fact, _write_sums(bars))), "counters")


def _write_sums(bars: Sequence[Bar]) -> tuple[Words, Words]:
    answered = sum(bar.answered for bar in bars)
    lost = sum(bar.lost for bar in bars)
    word = name_failures(has_refusals=any(bar.has_refusals for bar in bars))
    return Words(f"{answered} answered", f"已响应 {answered}"), count_failures(lost, word)


@lru_cache(maxsize=8)
def _draw_background(window: Words, box: Box) -> Group:
    label = muted_text("strip/window", 0, -LINE_PITCH, window)
    line = Line("strip/line", LABEL_WIDTH, 0, box.w, 0, stroke="grey", width=1)
    return Group("strip", box.x, box.level, (label, line))


@lru_cache(maxsize=16)
def _draw_bars(name: str, bars: tuple[Bar, ...], unit: float, box: Box) -> Group:
    pitch = (box.w - LABEL_WIDTH) // BAR_COUNT

    def outline(number: int, count: int, direction: int) -> str:
        height = direction * max(MIN_BAR_HEIGHT, round(count * unit))
        return f"M{number * pitch:g},0V{height}H{(number + 1) * pitch - BAR_GAP:g}V0Z"

    outlines = {
        "green": "".join(outline(bar.number, bar.answered, -1) for bar in bars if bar.answered),
        "vermillion": "".join(outline(bar.number, bar.lost, 1) for bar in bars if bar.lost),
    }
    paths = tuple(
        Path(f"{name}/{role}", path, fill=role) for role, path in outlines.items() if path
    )
    return Group(name, box.x + LABEL_WIDTH, box.level, paths)
