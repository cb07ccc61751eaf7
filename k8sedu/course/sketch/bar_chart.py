"""Compare amounts: horizontal bars that start at zero, each with its value.

A `Form` is the layout for one width of screen. `KEY` is the look of what is highlighted.
"""

import math
import re
from collections.abc import Collection, Iterator, Mapping
from functools import partial

from k8sedu.course.sketch.picture import (
    KEY,
    LINE_HEIGHT,
    PLAIN,
    Look,
    Sketch,
    SketchError,
    heading_of,
    lines_of,
    name_column,
    paragraph,
)
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Line, Rect, Shape

WIDEST_NAME = 190.0
BAR_HEIGHT = 20.0
HEADING_HEIGHT = 26.0
_ROW_GAP = 10
_UNIT = re.compile(r"(?<=[(（])[^()（）\d]+(?=[)）]$)|per second|每秒")
"""Matches the unit of a measure: the `s` of "duration (s)", but nothing in "lost (of 750)"."""


def bars(
    title: str,
    measures: Mapping[str, Mapping[str, float]],
    *,
    marked: str | Collection[str] = (),
) -> Sketch:
    """Draw bars for one or several measures. Measures of one unit share a scale.

    The unit is in parentheses at the end, as in "duration (s)", or is "per second". All other
    measures are counts.

    Args:
        title: the answer, as a sentence.
        measures: what is measured, with its unit → what is compared → the amount.
        marked: what is decisive, among the things that are compared.

    Raises:
        SketchError: an amount is missing or negative, or a marked name has no bar.

    >>> bars("A probe saves all requests", {"lost": {"no probe": 12, "probe": 0}}, marked="probe")
    Sketch('A probe saves all requests')
    """
    highlighted = {marked} if isinstance(marked, str) else set(marked)
    names = {name for amounts in measures.values() for name in amounts}
    _check_measures(measures, highlighted - names)
    description = []
    for measure, amounts in measures.items():
        facts = tuple(Fact(f"{name} = {amount:g}") for name, amount in amounts.items())
        description.append(StateRow(measure, facts))
    return Sketch.of(title, partial(_draw_measures, measures, highlighted), tuple(description))


def _draw_measures(
    measures: Mapping[str, Mapping[str, float]], highlighted: set[str], form: Form
) -> tuple[list[Shape], float]:
    """Return the shapes of all measures, and their total height."""
    names = [name for amounts in measures.values() for name in amounts]
    name_width = name_column(names, WIDEST_NAME, form)  # 0 if the names go above the bars
    shapes: list[Shape] = []
    top = 0.0
    for number, (measure, amounts) in enumerate(measures.items()):
        prefix = f"measure/{number}"
        heading = heading_of(prefix, measure, top + 10, form)
        top += HEADING_HEIGHT + LINE_HEIGHT * (len(heading) - 1)
        scale_amounts = _amounts_in_unit(measures, measure)
        if name_width:
            rows, top = _draw_bars_beside_names(
                prefix,
                amounts,
                highlighted,
                form,
                scale_amounts=scale_amounts,
                name_width=name_width,
                top=top,
            )
        else:
            rows, top = _draw_bars_below_names(
                prefix, amounts, highlighted, form, scale_amounts=scale_amounts, top=top
            )
        shapes += [*heading, *rows]
        top += _ROW_GAP
    return shapes, top - _ROW_GAP


def _amounts_in_unit(measures: Mapping[str, Mapping[str, float]], measure: str) -> list[float]:
    """Return all amounts that have the unit of this measure."""
    same_unit = (name for name in measures if _UNIT.findall(name) == _UNIT.findall(measure))
    return [amount for name in same_unit for amount in measures[name].values()]


def _check_measures(measures: Mapping[str, Mapping[str, float]], unknown: set[str]) -> None:
    if not measures or not all(measures.values()):
        raise SketchError("a measure has no amounts, expected at least one for each")
    if unknown:
        raise SketchError(f"{min(unknown)!r} is marked, but has no bar")
    for amounts in measures.values():
        for name, amount in amounts.items():
            if not 0 <= amount < math.inf:
                raise SketchError(f"{name!r} has the amount {amount}, expected 0 or more")


def _draw_bars_beside_names(
    prefix: str,
    amounts: Mapping[str, float],
    highlighted: set[str],
    form: Form,
    *,
    scale_amounts: list[float],
    name_width: float,
    top: float,
) -> tuple[list[Shape], float]:
    """Return rows of a name and a bar, and their lower edge."""
    zero_x = name_width + 12
    max_name_lines = max(len(KEY.lines(name, name_width)) for name in amounts)
    row_height = max(BAR_HEIGHT, LINE_HEIGHT * max_name_lines) + _ROW_GAP
    bottom = top + row_height * len(amounts)
    shapes: list[Shape] = [
        Line(f"{prefix}/zero", zero_x, top, zero_x, bottom, stroke="grey", width=1)
    ]
    for row, (name, length) in enumerate(
        _scale_bars(amounts, scale_amounts, form.width - zero_x).items()
    ):
        look = KEY if name in highlighted else PLAIN
        y = top + row_height * (row + 0.5)
        shapes += paragraph(f"{prefix}/name/{row}", 0, y, KEY.lines(name, name_width), look)
        shapes += _draw_bar(prefix, row, amounts[name], look, x=zero_x, y=y, length=length)
    return shapes, bottom


def _draw_bars_below_names(
    prefix: str,
    amounts: Mapping[str, float],
    highlighted: set[str],
    form: Form,
    *,
    scale_amounts: list[float],
    top: float,
) -> tuple[list[Shape], float]:
    """Return each bar below its name, and their lower edge."""
    shapes: list[Shape] = []
    zero_x = 1
    name_x = 9
    y = top
    for row, (name, length) in enumerate(
        _scale_bars(amounts, scale_amounts, form.width - zero_x).items()
    ):
        look = KEY if name in highlighted else PLAIN
        lines = lines_of(name, look, form.width - name_x, form)
        name_height = LINE_HEIGHT * len(lines)
        shapes += paragraph(f"{prefix}/name/{row}", name_x, y + name_height / 2, lines, look)
        y += name_height + 2
        shapes += _draw_bar(
            prefix, row, amounts[name], look, x=zero_x, y=y + BAR_HEIGHT / 2, length=length
        )
        y += BAR_HEIGHT + _ROW_GAP
    return [Line(f"{prefix}/zero", zero_x, top, zero_x, y - 5, stroke="grey", width=1), *shapes], y


def _scale_bars(
    amounts: Mapping[str, float], scale_amounts: list[float], width: float
) -> dict[str, float]:
    """Return the length of each bar, so that all bars of its unit fit, with their numbers."""
    max_length = width - max(KEY.width(_format_amount(amount)) for amount in scale_amounts) - 10
    largest = max(scale_amounts) or 1
    return {name: max_length * amount / largest for name, amount in amounts.items()}


def _draw_bar(
    prefix: str, row: int, amount: float, look: Look, *, x: float, y: float, length: float
) -> Iterator[Shape]:
    yield Rect(f"{prefix}/bar/{row}", x, y - BAR_HEIGHT / 2, length, BAR_HEIGHT, fill=look.stroke)
    yield look.label(f"{prefix}/amount/{row}", x + length + 8, y, _format_amount(amount))


def _format_amount(amount: float) -> str:
    """Format an amount with three significant digits, but without rounding its whole part.

    >>> _format_amount(12_345), _format_amount(0.3333), _format_amount(12.0)
    ('12,345', '0.333', '12')
    """
    return f"{amount:,.0f}" if amount >= 100 else f"{amount:.3g}"
