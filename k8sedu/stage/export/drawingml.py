"""Text boxes and tables as DrawingML, the XML in which PowerPoint stores its shapes.

Text in a placeholder inherits its look from the template. For all other text, every size, font,
inset and alignment is written out, since a slide that is pasted into another talk would take them
from that talk's master. Only text directly on the slide's background has no color of its own, so
that it stays readable on any background.

A parameter `number` is the id of a shape on its slide. The XML gives lengths in English Metric
Units (EMU), font sizes in hundredths of a point (75 per px), and ratios with 100,000 for 100 %.

Source: ECMA-376, part 1, sections 19 (PresentationML) and 20 and 21 (DrawingML). PowerPoint rejects
elements that are not in the order of that schema.
Left out: formulas (OMML), which only PowerPoint shows.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from html import escape
from itertools import pairwise
from typing import NamedTuple

EMU_PER_PX = 9525
XML_NAMESPACES = (
    'xmlns:p="http://schemas.openxmlformats.org/presentationml/2006/main"'
    ' xmlns:a="http://schemas.openxmlformats.org/drawingml/2006/main"'
    ' xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"'
)
SANS = "Arial"
CODE = "Consolas"
CHINESE = "Microsoft YaHei"
"""Fonts that PowerPoint has on Windows and macOS."""
NATURAL_LEADING = 1.2
"""The distance between PowerPoint's lines at single spacing, in font sizes."""
DECORATIVE = (
    '<a:extLst><a:ext uri="{C183D7F6-B498-43B3-948B-1728B52AA6E4}"><adec:decorative val="1"'
    ' xmlns:adec="http://schemas.microsoft.com/office/drawing/2017/decorative"/></a:ext></a:extLst>'
)
PLAIN_TABLE = "{2D5ABB26-0587-4C30-8999-92F81FD0307C}"
"""PowerPoint's table style "No Style, No Grid"."""
NUMBER_FIELD = "{6B7A1C52-3D0E-4F78-9A41-8C25E0D7B3F6}"
NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
HAN = re.compile("[\u2e80-\u9fff\uff00-\uffef]")
"""Matches a Chinese character or full-width punctuation."""
_MAX_LIST_LEVEL = 8

type Link = Callable[[str], str]
"""Returns the id by which a slide refers to an address."""


class Box(NamedTuple):
    """A place on a slide, in px. Without a template, a slide has 1280 × 720."""

    x: float
    y: float
    width: float
    height: float


class Placeholder(NamedTuple):
    """A place for text in a template, and the style of its first level."""

    role: str
    """The XML attributes by which a shape refers to it, such as ` type="body" idx="1"`."""
    box: Box
    """The room inside its margins."""
    size: float
    font: str
    spacing: float
    """The distance between lines; 1 is single spacing."""
    has_bullets: bool
    has_capitals: bool


@dataclass(frozen=True, slots=True)
class Run:
    """Letters of one style, with their size in px. Without `color`, they have the talk's text
    color. `shift` is 1 for a superscript and -1 for a subscript.
    """

    text: str
    size: float
    color: str | None = None
    is_bold: bool = False
    is_italic: bool = False
    is_code: bool = False
    is_underlined: bool = False
    is_struck: bool = False
    highlight: str | None = None
    shift: int = 0
    link: str = ""
    font: str = SANS


@dataclass(frozen=True, slots=True)
class Paragraph:
    """A paragraph or a list item, with its distances in px.

    Args:
        align: "l", "ctr" or "r".
        leading: the distance between lines, in font sizes.
        marker: a bullet, or a numbering such as "arabicPeriod" that counts from `start`.
        hanging: how far the marker is to the left of the text.
    """

    runs: tuple[Run, ...]
    align: str = "l"
    leading: float = NATURAL_LEADING
    above: float = 0
    left: float = 0
    level: int = 0
    marker: str = ""
    start: int = 1
    marker_color: str | None = None
    hanging: float = 0


@dataclass(frozen=True, slots=True)
class TextBox:
    """Editable text. Without paragraphs, it is a plain panel.

    Args:
        padding: at the sides, and above and below.
        anchor: "t" for text at the top, "ctr" in the middle.
        is_title: whether this is the slide's title, which the outline and screen readers use.
        placeholder: the placeholder that the text fills. It is moved if `box` is not its own.
    """

    name: str
    box: Box
    paragraphs: tuple[Paragraph, ...] = ()
    fill: str | None = None
    stroke: str | None = None
    radius: float = 0
    padding: tuple[float, float] = (0, 0)
    anchor: str = "t"
    is_title: bool = False
    alt: str = ""
    placeholder: Placeholder | None = None


@dataclass(frozen=True, slots=True)
class Cell:
    """A cell of a table. Its box decides which rows and columns it spans; `rule` is the color of
    the line below it.
    """

    box: Box
    paragraph: Paragraph
    size: float
    fill: str | None = None
    rule: str | None = None
    padding: tuple[float, float] = (0, 0)


@dataclass(frozen=True, slots=True)
class Table:
    """An editable table."""

    name: str
    cells: tuple[Cell, ...]
    has_header: bool = False


def emu(px: float) -> int:
    """Convert px to English Metric Units.

    >>> emu(1280)
    12192000
    """
    return round(px * EMU_PER_PX)


def writable(text: str) -> str:
    """Replace the characters that XML cannot contain."""
    return NOT_XML.sub("\ufffd", text)


def solid(color: str | None, opacity: float = 1) -> str:
    """Return a fill with a color such as "#0072B2", or no fill."""
    if color is None:
        return "<a:noFill/>"
    alpha = f'<a:alpha val="{round(opacity * 100_000)}"/>' if opacity < 1 else ""
    return f'<a:solidFill><a:srgbClr val="{color[1:]}">{alpha}</a:srgbClr></a:solidFill>'


def preset(name: str, **guides: float) -> str:
    """Return one of PowerPoint's own geometries, such as an ellipse."""
    values = "".join(f'<a:gd name="{key}" fmla="val {round(guides[key])}"/>' for key in guides)
    return f'<a:prstGeom prst="{name}"><a:avLst>{values}</a:avLst></a:prstGeom>'


def rectangle(box: Box, radius: float) -> str:
    """Return the geometry of a rectangle, with round corners if they have a radius."""
    if radius <= 0:
        return preset("rect")
    side = max(min(box.width, box.height), 0.01)
    return preset("roundRect", adj=min(0.5, radius / side) * 100_000)


def write_bounds(box: Box) -> str:
    """Return the position and the size of a shape."""
    x, y, width, height = map(emu, box)
    return f'<a:off x="{x}" y="{y}"/><a:ext cx="{max(width, 0)}" cy="{max(height, 0)}"/>'


def identity(number: int, name: str, *, alt: str = "", is_decoration: bool = False) -> str:
    """Return the number and the name of a shape, and what a screen reader says about it."""
    description = f' descr="{escape(writable(alt))}"' if alt else ""
    return (
        f'<p:cNvPr id="{number}" name="{escape(writable(name))}"{description}>'
        f"{DECORATIVE if is_decoration else ''}</p:cNvPr>"
    )


def text_box(number: int, text: TextBox, link: Link, *, opacity: float = 1) -> str:
    """Return a text box, a title or a panel as a shape."""
    if text.placeholder:
        return _fill_placeholder(number, text, text.placeholder, link)
    identity_xml = identity(
        number, text.name, alt=text.alt, is_decoration=not (text.paragraphs or text.alt)
    )
    role = '<p:cNvSpPr txBox="1"/><p:nvPr/>' if text.paragraphs else "<p:cNvSpPr/><p:nvPr/>"
    if text.is_title:
        role = '<p:cNvSpPr><a:spLocks noGrp="1"/></p:cNvSpPr><p:nvPr><p:ph type="title"/></p:nvPr>'
    side, above = map(emu, text.padding)
    paragraphs = "".join(
        _write_paragraph(paragraph, link, opacity) for paragraph in text.paragraphs
    )
    body = (
        f'<p:txBody><a:bodyPr vert="horz" wrap="square" lIns="{side}" tIns="{above}" rIns="{side}"'
        f' bIns="{above}" anchor="{text.anchor}"><a:noAutofit/></a:bodyPr><a:lstStyle/>'
        f"{paragraphs}</p:txBody>"
    )
    geometry = f"<a:xfrm>{write_bounds(text.box)}</a:xfrm>{rectangle(text.box, text.radius)}"
    outline = f'<a:ln w="{emu(1.5)}">{solid(text.stroke)}</a:ln>'
    properties = f"<p:spPr>{geometry}{solid(text.fill)}{outline}</p:spPr>"
    content = properties + body if paragraphs else properties
    return f"<p:sp><p:nvSpPr>{identity_xml}{role}</p:nvSpPr>{content}</p:sp>"


def _fill_placeholder(number: int, text: TextBox, placeholder: Placeholder, link: Link) -> str:
    is_moved = text.box != placeholder.box
    paragraphs = []
    for paragraph in text.paragraphs:
        # A moved placeholder is only as high as its text, so the spacing must be the measured one.
        children = _write_spacing(replace(paragraph, leading=NATURAL_LEADING)) if is_moved else ""
        attributes = f' algn="{paragraph.align}"' if paragraph.align != "l" else ""
        inherits_bullet = paragraph.marker == "•" and placeholder.has_bullets
        if not inherits_bullet:
            attributes += _write_indents(paragraph)
            children += _write_bullet(paragraph)
        runs = "".join(_write_run(run, link, 1, placeholder) for run in paragraph.runs)
        level = min(paragraph.level, _MAX_LIST_LEVEL)
        paragraphs.append(f'<a:p><a:pPr lvl="{level}"{attributes}>{children}</a:pPr>{runs}</a:p>')
    transform = f"<a:xfrm>{write_bounds(text.box)}</a:xfrm>" if is_moved else ""
    insets = ' lIns="0" tIns="0" rIns="0" bIns="0" anchor="t"' if is_moved else ""
    body = f"<a:bodyPr{insets}><a:normAutofit/></a:bodyPr><a:lstStyle/>{''.join(paragraphs)}"
    return _write_placeholder_shape(identity(number, text.name), placeholder, transform, body)


def slide_number(number: int, placeholder: Placeholder, value: int) -> str:
    """Return a placeholder with the slide's number, which PowerPoint keeps up to date."""
    field = f'<a:fld id="{NUMBER_FIELD}" type="slidenum"><a:t>{value}</a:t></a:fld>'
    body = f"<a:bodyPr/><a:lstStyle/><a:p>{field}</a:p>"
    return _write_placeholder_shape(identity(number, "number"), placeholder, "", body)


def _write_placeholder_shape(
    identity_xml: str, placeholder: Placeholder, transform: str, body: str
) -> str:
    return (
        f'<p:sp><p:nvSpPr>{identity_xml}<p:cNvSpPr><a:spLocks noGrp="1"/></p:cNvSpPr><p:nvPr>'
        f"<p:ph{placeholder.role}/></p:nvPr></p:nvSpPr><p:spPr>{transform}</p:spPr>"
        f"<p:txBody>{body}</p:txBody></p:sp>"
    )


def _write_paragraph(
    paragraph: Paragraph, link: Link, opacity: float = 1, *, size: float = 16
) -> str:
    runs = "".join(_write_run(run, link, opacity) for run in paragraph.runs)
    last_size = paragraph.runs[-1].size if paragraph.runs else size
    level = min(paragraph.level, _MAX_LIST_LEVEL)
    attributes = f'{_write_indents(paragraph)} lvl="{level}" algn="{paragraph.align}"'
    properties = f"<a:pPr{attributes}>{_write_spacing(paragraph)}{_write_bullet(paragraph)}</a:pPr>"
    return f'<a:p>{properties}{runs}<a:endParaRPr sz="{_to_centipoints(last_size)}"/></a:p>'


def _write_indents(paragraph: Paragraph) -> str:
    return f' marL="{max(emu(paragraph.left), 0)}" indent="{-emu(paragraph.hanging)}"'


def _write_spacing(paragraph: Paragraph) -> str:
    line_spacing = round(paragraph.leading / NATURAL_LEADING * 100) * 1000
    return (
        f'<a:lnSpc><a:spcPct val="{line_spacing}"/></a:lnSpc>'
        f'<a:spcBef><a:spcPts val="{round(paragraph.above * 75)}"/></a:spcBef>'
        '<a:spcAft><a:spcPts val="0"/></a:spcAft>'
    )


def _write_bullet(paragraph: Paragraph) -> str:
    if not paragraph.marker:
        return "<a:buNone/>"
    bullet = f'<a:buAutoNum type="{paragraph.marker}" startAt="{max(paragraph.start, 1)}"/>'
    if len(paragraph.marker) == 1:
        bullet = f'<a:buChar char="{paragraph.marker}"/>'
    color = paragraph.marker_color
    color_xml = f'<a:buClr><a:srgbClr val="{color[1:]}"/></a:buClr>' if color else ""
    return f"{color_xml}<a:buFontTx/>{bullet}"


def _to_centipoints(size: float) -> int:
    """Return a font size in hundredths of a point, within the limits of the schema."""
    return min(max(round(size * 7.5) * 10, 100), 400_000)


def _write_run(run: Run, link: Link, opacity: float, placeholder: Placeholder | None = None) -> str:
    """Return a run. In a placeholder, it names only what differs from plain text."""
    attributes = _write_run_attributes(run, placeholder)
    children = _write_run_colors(run, opacity, placeholder) + _write_run_fonts(run, placeholder)
    if run.link:
        children += f'<a:hlinkClick r:id="{link(run.link)}"/>'
    style = f"<a:rPr{attributes}>{children}</a:rPr>"
    lines = (escape(writable(line)) for line in run.text.split("\n"))
    parts = (f"<a:r>{style}<a:t>{line}</a:t></a:r>" if line else "" for line in lines)
    return f"<a:br>{style}</a:br>".join(parts)


def _write_run_attributes(run: Run, placeholder: Placeholder | None) -> str:
    language = "zh-CN" if HAN.search(run.text) else "en-US"
    attributes = f' lang="{language}"'
    inherits_size = placeholder is not None and abs(run.size - placeholder.size) < 0.5
    if not inherits_size:
        attributes += f' sz="{_to_centipoints(run.size)}"'
    if run.is_bold or not placeholder:
        attributes += f' b="{run.is_bold:d}"'
    if run.is_italic or not placeholder:
        attributes += f' i="{run.is_italic:d}"'
    if run.is_underlined:
        attributes += ' u="sng"'
    if run.is_code or not placeholder:
        attributes += ' cap="none" spc="0"'
    if run.is_struck:
        attributes += ' strike="sngStrike"'
    if run.shift:
        attributes += f' baseline="{run.shift * 30_000}"'
    if run.is_code:
        attributes += ' noProof="1"'
    return attributes


def _write_run_colors(run: Run, opacity: float, placeholder: Placeholder | None) -> str:
    default_fill = "" if placeholder else '<a:solidFill><a:schemeClr val="tx1"/></a:solidFill>'
    colors = solid(run.color, opacity) if run.color else default_fill
    if run.highlight:
        colors += f'<a:highlight><a:srgbClr val="{run.highlight[1:]}"/></a:highlight>'
    return colors


def _write_run_fonts(run: Run, placeholder: Placeholder | None) -> str:
    fonts = ""
    if run.is_code:
        # A program that lacks the font looks for one of the same pitch.
        fonts = f'<a:latin typeface="{CODE}" pitchFamily="49"/>'
    elif not placeholder:
        fonts = f'<a:latin typeface="{escape(run.font)}"/>'
    if run.font == SANS and not placeholder:
        fonts += f'<a:ea typeface="{CHINESE}"/>'
    return fonts


def table(number: int, content: Table, link: Link) -> str:
    """Return a table as a shape.

    The grid is derived from the boxes of the cells. Every place in it needs an element, so a merged
    cell has its content at its top left, and empty elements elsewhere.
    """
    xs = _find_edges([(cell.box.x, cell.box.width) for cell in content.cells])
    ys = _find_edges([(cell.box.y, cell.box.height) for cell in content.cells])
    grid = [[_write_cell(None, "", link) for _ in xs[1:]] for _ in ys[1:]]
    for cell in content.cells:
        rows = _find_covered_range(ys, cell.box.y, cell.box.height)
        columns = _find_covered_range(xs, cell.box.x, cell.box.width)
        for row in rows:
            for column in columns:
                spans = _write_span_attributes(
                    row - rows.start, column - columns.start, len(rows), len(columns)
                )
                is_first = (row, column) == (rows.start, columns.start)
                grid[row][column] = _write_cell(cell if is_first else None, spans, link)
    widths = "".join(f'<a:gridCol w="{emu(right - left)}"/>' for left, right in pairwise(xs))
    heights = [emu(bottom - top) for top, bottom in pairwise(ys)]
    body = "".join(
        f'<a:tr h="{height}">{"".join(cells)}</a:tr>'
        for height, cells in zip(heights, grid, strict=True)
    )
    bounds = Box(xs[0], ys[0], xs[-1] - xs[0], ys[-1] - ys[0])
    return (
        f"<p:graphicFrame><p:nvGraphicFramePr>{identity(number, content.name)}"
        "<p:cNvGraphicFramePr/><p:nvPr/></p:nvGraphicFramePr>"
        f"<p:xfrm>{write_bounds(bounds)}</p:xfrm><a:graphic>"
        '<a:graphicData uri="http://schemas.openxmlformats.org/drawingml/2006/table"><a:tbl>'
        f'<a:tblPr firstRow="{content.has_header:d}"><a:tableStyleId>{PLAIN_TABLE}</a:tableStyleId>'
        f"</a:tblPr><a:tblGrid>{widths}</a:tblGrid>{body}</a:tbl></a:graphicData></a:graphic>"
        "</p:graphicFrame>"
    )


def _find_edges(spans: Sequence[tuple[float, float]]) -> list[float]:
    """Return where the rows or columns begin, and where the last one ends."""
    starts = sorted({round(start) for start, _ in spans})
    return [*starts, max(start + length for start, length in spans)]


def _find_covered_range(edges: Sequence[float], start: float, length: float) -> range:
    """Return the indexes of the rows or columns that a cell covers."""
    first = edges.index(round(start))
    # The edges are rounded, so an overlap of up to 1 px does not count.
    stop = sum(edge < start + length - 1 for edge in edges[:-1])
    return range(first, max(first + 1, stop))


def _write_span_attributes(row: int, column: int, rows: int, columns: int) -> str:
    """Return the attributes of one place in a cell that spans several rows or columns."""
    row_span = f' rowSpan="{rows}"' if rows > 1 and not row else ""
    column_span = f' gridSpan="{columns}"' if columns > 1 and not column else ""
    merge_left = ' hMerge="1"' if column else ""
    merge_up = ' vMerge="1"' if row else ""
    return row_span + column_span + merge_left + merge_up


def _write_cell(cell: Cell | None, spans: str, link: Link) -> str:
    cell = cell or Cell(Box(0, 0, 0, 0), Paragraph(()), size=8)
    side, above = map(emu, cell.padding)
    # No margin where the text ends, so that a slightly larger font does not stretch the row.
    right = 0 if cell.paragraph.align == "l" else side
    rule = f'<a:lnB w="{emu(1)}">{solid(cell.rule)}</a:lnB>' if cell.rule else ""
    paragraph = _write_paragraph(cell.paragraph, link, size=cell.size)
    margins = f'marL="{side}" marR="{right}" marT="{above}" marB="0"'
    return (
        f"<a:tc{spans}><a:txBody><a:bodyPr/><a:lstStyle/>{paragraph}</a:txBody>"
        f"<a:tcPr {margins}>{rule}{solid(cell.fill)}</a:tcPr></a:tc>"
    )
