"""Write shapes as SVG elements. Their geometry comes from `marks`.

Groups and tokens stay groups, so that you can move them in an editor. Numbers are written with two
decimals, so that the same scene gives the same bytes on every machine.
"""

from collections.abc import Callable, Iterable
from html import escape

from k8sedu.stage.rendering.marks import (
    ICON_BOX,
    ICON_STROKE,
    USUAL_DASHES,
    Mark,
    Pen,
    Run,
    Style,
    mark_of,
    outline_of,
    sort_by_layer,
    token_parts,
)
from k8sedu.stage.scenes.outlines import arrow_head, format_svg_number
from k8sedu.stage.scenes.shapes import Group, Shape, Token

CODE_FONT = "ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace"
ROUND = 'stroke-linecap="round" stroke-linejoin="round"'


def shapes_to_svg(shapes: tuple[Shape, ...], pen: Pen) -> str:
    """Return shapes as SVG elements, lower layers first."""
    return "".join(_write_shape(shape, pen) for shape in sort_by_layer(shapes))


def _write_shape(shape: Shape, pen: Pen) -> str:
    if not isinstance(shape, Group | Token):
        mark = mark_of(shape, pen)
        return _WRITERS[mark.kind](mark)
    transform = _write_translation(pen.at(shape.x), pen.at(shape.y))
    opacity = pen.at(shape.opacity)
    if isinstance(shape, Group):
        return f'<g transform="{transform}"{_write_opacity(opacity)}>{shapes_to_svg(shape.shapes, pen)}</g>'
    parts = "".join(_write_token_part(part, opacity) for part in token_parts(shape, pen))
    return f'<g transform="{transform}">{parts}</g>'


def write_runs(runs: Iterable[Run]) -> str:
    """Return the content of a `text` element.

    >>> write_runs([Run("a "), Run("new", is_italic=True)])
    'a <tspan font-style="italic">new</tspan>'
    """
    return "".join(map(_write_run, runs))


def _write_run(run: Run) -> str:
    font = "" if run.weight == 400 else f' font-weight="{run.weight}"'
    font += ' font-style="italic"' if run.is_italic else ""
    font += f' font-family="{CODE_FONT}"' if run.is_code else ""
    return f"<tspan{font}>{escape(run.text)}</tspan>" if font else escape(run.text)


def paint(style: Style) -> str:
    """Return the attributes for the fill and the stroke of a mark.

    >>> paint(Style("none", "#000000", 2, (4, 3)))
    'fill="none" stroke="#000000" stroke-width="2" stroke-dasharray="4 3"'
    """
    attributes = f'fill="{style.fill}"'
    if style.stroke == "none":
        return attributes
    attributes += f' stroke="{style.stroke}" stroke-width="{format_svg_number(style.width)}"'
    if style.dashes:
        attributes += f' stroke-dasharray="{" ".join(map(format_svg_number, style.dashes))}"'
    return attributes


def _write_paint(mark: Mark) -> str:
    return paint(mark.style) + _write_opacity(mark.opacity)


def _write_opacity(opacity: float) -> str:
    text = format_svg_number(opacity)
    return "" if text == "1" else f' opacity="{text}"'


def _write_translation(x: float, y: float) -> str:
    return f"translate({format_svg_number(x)},{format_svg_number(y)})"


def _write_circle(mark: Mark) -> str:
    x, y, r = map(format_svg_number, (mark.x, mark.y, *mark.numbers))
    return f'<circle cx="{x}" cy="{y}" r="{r}" {_write_paint(mark)}/>'


def _write_rect(mark: Mark) -> str:
    x, y, w, h, r = map(format_svg_number, (mark.x, mark.y, *mark.numbers, mark.style.size))
    return f'<rect x="{x}" y="{y}" width="{w}" height="{h}" rx="{r}" {_write_paint(mark)}/>'


def line_path(mark: Mark) -> str:
    """Return the outline of a line with rounded numbers, relative to its origin."""
    x1, y1, x2, y2 = mark.numbers
    head = arrow_head(x1, y1, x2, y2) if mark.style.arrow else ""
    return f"M{format_svg_number(x1)},{format_svg_number(y1)}L{format_svg_number(x2)},{format_svg_number(y2)}{head}"


def _write_line(mark: Mark) -> str:
    return f'<path d="{line_path(mark)}" {_write_paint(mark)} stroke-linecap="round"/>'


def _write_path(mark: Mark) -> str:
    transform = f' transform="{_write_translation(mark.x, mark.y)}"' if mark.x or mark.y else ""
    # Round caps would close the small gaps of a chart's own pattern.
    ends = ROUND if mark.style.dashes in {(), *USUAL_DASHES} else 'stroke-linejoin="round"'
    return f'<path d="{escape(mark.style.d)}"{transform} {_write_paint(mark)} {ends}/>'


def _write_arc(mark: Mark) -> str:
    return (
        f'<path transform="{_write_translation(mark.x, mark.y)}" d="{outline_of(mark).d}" {_write_paint(mark)}'
        ' stroke-linecap="round"/>'
    )


def _write_text(mark: Mark) -> str:
    style = mark.style
    ((text, weight, *_),) = style.runs
    attributes = f'font-size="{format_svg_number(style.size)}"'
    attributes += "" if weight == 400 else f' font-weight="{weight}"'
    attributes += f' fill="{style.fill}"'
    if style.stroke != "none":
        attributes += (
            f' paint-order="stroke" stroke="{style.stroke}" stroke-width="{format_svg_number(style.width)}"'
            ' stroke-linejoin="round"'
        )
    position = f'x="{format_svg_number(mark.x)}" y="{format_svg_number(mark.y)}" text-anchor="{style.anchor}"'
    element = f"<text {position} {attributes}{_write_opacity(mark.opacity)}>{escape(text)}</text>"
    return f"<g><title>{escape(style.tooltip)}</title>{element}</g>" if style.tooltip else element


def _write_icon(mark: Mark) -> str:
    return f"<g{_write_opacity(mark.opacity)}>{icon_path(mark)}</g>"


def icon_path(mark: Mark) -> str:
    """Return the element for an icon, without its opacity."""
    style = mark.style
    attributes = f'fill="{style.fill}"'
    if style.stroke != "none":
        attributes += f' stroke="{style.stroke}" stroke-width="{ICON_STROKE}" {ROUND}'
    size = f"scale({format_svg_number(style.size / ICON_BOX)}) {_write_translation(-ICON_BOX / 2, -ICON_BOX / 2)}"
    return f'<path transform="{_write_translation(mark.x, mark.y)} {size}" d="{style.d}" {attributes}/>'


def _write_token_part(part: Mark, opacity: float) -> str:
    style = part.style
    match part.kind:
        case "line":
            return (
                f'<path d="{line_path(part)}" stroke="{style.stroke}"'
                f' stroke-width="{format_svg_number(style.width)}"'
                f' opacity="{format_svg_number(part.opacity).lstrip("0")}" stroke-linecap="round"/>'
            )
        case "circle":
            return f'<circle r="{format_svg_number(part.numbers[0])}" {paint(style)}{_write_opacity(opacity)}/>'
        case "icon":
            return icon_path(part)
    position = f'y="{format_svg_number(part.y)}" text-anchor="{style.anchor}"'
    font = f'font-size="{format_svg_number(style.size)}" font-weight="{style.runs[0].weight}"'
    return f'<text {position} {font} fill="{style.fill}">{escape(part.text)}</text>'


_WRITERS: dict[str, Callable[[Mark], str]] = {
    "circle": _write_circle,
    "rect": _write_rect,
    "line": _write_line,
    "path": _write_path,
    "arc": _write_arc,
    "text": _write_text,
    "icon": _write_icon,
}
