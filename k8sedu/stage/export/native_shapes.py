"""Marks as PowerPoint's own shapes, which a lecturer can move, recolor and retype.

Morph pairs the shapes of two slides whose names are equal and begin with `!!`, so each shape is
named after its mark. The shapes are not grouped, so that each one can be selected with one click.

Source: ECMA-376, part 1, section 20.1.9 (geometry) and 20.1.8 (fills and lines).
"""

from dataclasses import dataclass
from typing import NamedTuple

from k8sedu.stage.export.drawingml import (
    Box,
    Paragraph,
    Run,
    TextBox,
    emu,
    identity,
    preset,
    rectangle,
    solid,
    text_box,
    write_bounds,
)
from k8sedu.stage.rendering.curves import segments
from k8sedu.stage.rendering.marks import ANCHOR_SHARE, BASELINE, Mark, Style, outline_of
from k8sedu.stage.scenes.text_metrics import widest

DEGREE = 60_000
TOP = 270 * DEGREE
"""PowerPoint counts angles clockwise from the right."""
ALIGNED = {"start": "l", "middle": "ctr", "end": "r"}
COMMANDS = {
    "moveTo": "moveTo",
    "lineTo": "lnTo",
    "curveTo": "cubicBezTo",
    "qCurveTo": "quadBezTo",
    "closePath": "close",
}


@dataclass(frozen=True, slots=True)
class SlideMark:
    """A mark on a slide: its point p is at `origin` + `scale` × p."""

    name: str
    mark: Mark
    origin: tuple[float, float]
    scale: float

    def box(self, x: float, y: float, width: float, height: float) -> Box:
        """Return the place on the slide of a box that is relative to the mark."""
        left, top = self.origin
        scale = self.scale
        mark = self.mark
        return Box(
            left + scale * (mark.x + x), top + scale * (mark.y + y), scale * width, scale * height
        )


class _Geometry(NamedTuple):
    box: Box
    xml: str
    flips: str = ""


def shape(number: int, drawn: SlideMark) -> str:
    """Return a mark as a shape; nothing if the mark has no extent."""
    mark = drawn.mark
    if mark.kind == "text":
        return text_box(number, _make_text_box(drawn), str, opacity=mark.opacity)
    if not outline_of(mark).d:
        return ""
    box, geometry, flips = _build_geometry(drawn)
    fill = _write_fill(mark.style.fill, mark.opacity)
    outline = _write_outline(mark.style, mark.opacity, drawn.scale)
    return (
        f"<p:sp><p:nvSpPr>{identity(number, drawn.name, is_decoration=True)}<p:cNvSpPr/>"
        f"<p:nvPr/></p:nvSpPr><p:spPr><a:xfrm{flips}>{write_bounds(box)}</a:xfrm>{geometry}"
        f"{fill}{outline}</p:spPr></p:sp>"
    )


def _make_text_box(slide_mark: SlideMark) -> TextBox:
    """Return a text in a box with room to spare. Without wrapping, PowerPoint and LibreOffice
    would disagree on where the text goes.
    """
    style = slide_mark.mark.style
    size = style.size
    width = size + 1.1 * sum(widest(run.text, size, weight=run.weight) for run in style.runs)
    # PowerPoint draws the outline of a letter on top of it, so a highlight serves as the halo.
    halo = None if style.stroke == "none" else style.stroke
    runs = tuple(
        Run(run.text, size * slide_mark.scale, style.fill, is_bold=run.is_bold, highlight=halo)
        for run in style.runs
    )
    left = -ANCHOR_SHARE[style.anchor] * width
    top = -(BASELINE + 0.7) * size
    paragraph = Paragraph(runs, align=ALIGNED[style.anchor])
    return TextBox(
        slide_mark.name, slide_mark.box(left, top, width, 1.4 * size), (paragraph,), anchor="ctr"
    )


def _build_geometry(slide_mark: SlideMark) -> _Geometry:
    mark = slide_mark.mark
    match mark.kind:
        case "rect":
            box = slide_mark.box(0, 0, *mark.numbers)
            return _Geometry(box, rectangle(box, mark.style.size * slide_mark.scale))
        case "circle" | "arc":
            radius = mark.numbers[0]
            sweep = mark.numbers[1] if len(mark.numbers) > 1 else 1  # a circle is a full turn
            box = slide_mark.box(-radius, -radius, 2 * radius, 2 * radius)
            end = (TOP + round(360 * DEGREE * sweep)) % (360 * DEGREE)
            arc = preset("arc", adj1=TOP, adj2=end)
            return _Geometry(box, preset("ellipse") if sweep >= 0.999 else arc)
        case "line":
            x1, y1, x2, y2 = mark.numbers
            box = slide_mark.box(min(x1, x2), min(y1, y2), abs(x2 - x1), abs(y2 - y1))
            horizontal_flip = ' flipH="1"' if x2 < x1 else ""
            vertical_flip = ' flipV="1"' if y2 < y1 else ""
            return _Geometry(box, preset("line"), horizontal_flip + vertical_flip)
    return _build_freeform(slide_mark)


def _build_freeform(slide_mark: SlideMark) -> _Geometry:
    path_data, scale, shift = outline_of(slide_mark.mark)
    parts = [
        (COMMANDS[name], [(scale * (x + shift), scale * (y + shift)) for x, y in points])
        for name, points in segments(path_data)
    ]
    all_points = [point for _, points in parts for point in points] or [(0, 0)]
    xs, ys = zip(*all_points, strict=True)
    left = min(xs)
    top = min(ys)
    width = max(max(xs) - left, 0.1)
    height = max(max(ys) - top, 0.1)
    commands = ""
    for name, points in parts:
        points_xml = "".join(f'<a:pt x="{emu(x - left)}" y="{emu(y - top)}"/>' for x, y in points)
        commands += f"<a:{name}>{points_xml}</a:{name}>"
    return _Geometry(
        slide_mark.box(left, top, width, height),
        '<a:custGeom><a:avLst/><a:gdLst/><a:ahLst/><a:cxnLst/><a:rect l="0" t="0" r="r" b="b"/>'
        f'<a:pathLst><a:path w="{emu(width)}" h="{emu(height)}">{commands}</a:path></a:pathLst>'
        "</a:custGeom>",
    )


def _write_fill(color: str, opacity: float) -> str:
    return solid(None if color == "none" else color, opacity)


def _write_outline(style: Style, opacity: float, scale: float) -> str:
    if style.stroke == "none" or style.width <= 0:
        return "<a:ln><a:noFill/></a:ln>"
    dashes = ""
    if style.dashes:
        shares = [round(length / style.width * 100_000) for length in style.dashes]
        pairs = zip(shares[::2], shares[1::2], strict=False)
        stops = "".join(f'<a:ds d="{dash}" sp="{gap}"/>' for dash, gap in pairs)
        dashes = f"<a:custDash>{stops}</a:custDash>"
    arrowhead = '<a:tailEnd type="arrow" w="med" len="med"/>' if style.arrow else ""
    return (
        f'<a:ln w="{emu(style.width * scale)}" cap="{"flat" if dashes else "rnd"}">'
        f"{solid(style.stroke, opacity)}{dashes}<a:round/>{arrowhead}</a:ln>"
    )
