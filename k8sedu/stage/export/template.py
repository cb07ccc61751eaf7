"""A PowerPoint template: the layouts that a deck uses, and where their placeholders are.

Layouts are chosen by their type and their placeholders, because their names are translated. A
placeholder inherits what it does not set from the master's placeholder, and then from the master's
text styles.

Source: ECMA-376, part 1, section 19.3.1.36 (placeholders) and 19.7.15 (types of layouts).
Left out: the template's own slides, which are removed.
"""

import re
import zipfile
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.host.installing import install_hint_for_packages
from k8sedu.stage.export.drawingml import (
    CHINESE,
    EMU_PER_PX,
    SANS,
    XML_NAMESPACES,
    Box,
    Placeholder,
    emu,
)
from k8sedu.stage.export.options import ExportError
from k8sedu.stage.scenes.theme import Theme, colour

WIDTH = 1280
HEIGHT = 720
RELATIONSHIPS_NAMESPACE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
MAIN_PART = "application/vnd.openxmlformats-officedocument.presentationml.{}.main+xml"
ON_MASTER = {"ctrTitle": "title", "subTitle": "body", "obj": "body"}
"""The type of the master's placeholder from which one in a layout inherits, if it differs."""
INSETS_EMU = {"lIns": 91_440, "tIns": 45_720, "rIns": 91_440, "bIns": 45_720}
"""The default margins inside a placeholder: left, top, right and bottom."""
EMU_PER_UNIT = {
    "mm": 36_000,
    "cm": 360_000,
    "in": 914_400,
    "pt": 12_700,
    "pc": 152_400,
    "pi": 152_400,
}
SMALLEST_SHARE = 0.4
"""The share of the slide's width and height that a placeholder for content must have. A smaller one
is for a subtitle or a remark.
"""

THEME_ROLES = {
    "dk1": "ink",
    "lt1": "paper",
    "dk2": "muted",
    "lt2": "card",
    "accent1": "blue",
    "accent2": "orange",
    "accent3": "green",
    "accent4": "vermillion",
    "accent5": "purple",
    "accent6": "sky",
    "hlink": "text:blue",
    "folHlink": "text:purple",
}
"""The colors that PowerPoint offers for new shapes."""
PLACEHOLDER_STYLES = (
    (None, "title", Box(40, 12, 1200, 72), 32, "ctr"),
    (None, "body", Box(40, 88, 1200, 598), 32, "t"),
    (None, "sldNum", Box(20, 690, 80, 22), 15, "ctr"),
    (None, "ftr", Box(240, 690, 900, 22), 18, "ctr"),
    (None, "dt", Box(100, 690, 140, 22), 15, "ctr"),
    (0, "ctrTitle", Box(110, 130, 1060, 220), 64, "b"),
    (0, "subTitle", Box(110, 380, 1060, 280), 32, "t"),
    (2, "title", Box(110, 230, 1060, 260), 56, "ctr"),
    (2, "body", Box(110, 500, 1060, 160), 28, "t"),
)
"""Our changes to python-pptx's template: the number of the layout (None for the master), and the
type, box, font size and anchor of its placeholder.
"""


class Layout(NamedTuple):
    """A layout of python-pptx, and its placeholders."""

    source: Any
    title: Placeholder
    bodies: tuple[Placeholder, ...]
    footer: Placeholder | None
    number: Placeholder | None


@dataclass(frozen=True, slots=True)
class Template:
    """An empty presentation of python-pptx, to which one deck is added."""

    show: Any
    """The `Presentation` object."""
    content: Layout
    two_contents: Layout
    """It looks like `content`, and has a second placeholder if the template allows that."""
    opening: Layout
    section: Layout
    is_own: bool
    """Whether this is our built-in template."""

    @property
    def size(self) -> tuple[float, float]:
        """The width and the height of a slide in px."""
        return self.show.slide_width / EMU_PER_PX, self.show.slide_height / EMU_PER_PX

    @property
    def font_name(self) -> str:
        """The font of the text, even if its placeholder only refers to the theme."""
        font = self.content.bodies[0].font
        # "+mj-lt" refers to the theme's major (heading) font, and "+mn-lt" to its minor one.
        group = "majorFont" if font.startswith("+mj") else "minorFont"
        theme = _find_theme_part(self.content.source.slide_master).blob.decode(errors="replace")
        match = re.search(rf'{group}>\s*<a:latin typeface="([^"]*)', theme)
        return match[1] if match and font.startswith("+") else font


def load_template(path: Path | None = None, theme: Theme = "light") -> Template:
    """Return the template in a .pptx or .potx file, or else our own in the colors of a theme.

    Raises:
        ExportError: the file is unsuitable, or python-pptx is not installed.
    """
    try:
        from pptx import Presentation
    except ImportError as error:
        raise ExportError(
            "python-pptx, which writes PowerPoint files, is not installed:"
            f" {install_hint_for_packages('python-pptx')}"
        ) from error
    if path is None:
        deck = Presentation()
        _make_widescreen(deck)
        _apply_theme(deck, theme)
        _restyle_placeholders(deck)
        return _choose_layouts(deck, None)
    try:
        deck = _open_empty(path)
    except (zipfile.BadZipFile, zlib.error, SyntaxError, LookupError, ValueError) as error:
        raise ExportError(
            f"{path} cannot be read as a template; save it in PowerPoint as .pptx or .potx,"
            " without macros or a password"
        ) from error
    try:
        return _choose_layouts(deck, path)
    except ExportError:
        raise
    except (LookupError, ValueError) as error:
        raise ExportError(
            f"{path} has a layout that cannot be read ({error}); open it in PowerPoint and save it"
            " again"
        ) from error


def _open_empty(path: Path) -> Any:
    """Open a file, and remove its slides and all that describes them."""
    from pptx.package import Package

    with path.open("rb") as stream:
        package = Package.open(stream)
    part: Any = package.main_document_part
    if part._content_type not in map(MAIN_PART.format, ("presentation", "template")):
        raise ValueError(part._content_type)
    part._content_type = MAIN_PART.format("presentation")  # nothing else marks a .potx
    deck = part.presentation
    # The lists of slides, of custom shows, and of extensions such as sections.
    for element in deck.element.xpath("p:sldIdLst/* | p:custShowLst | p:extLst"):
        element.getparent().remove(element)
    for owner in (part, package):
        for key, relation in list(owner._rels.items()):
            # "d-properties" is the end of "extended-properties", which lists the slides' titles.
            if relation.reltype.endswith(("/viewProps", "/thumbnail", "d-properties")):
                owner._rels.pop(key)
    for owner in list(package.iter_parts()):
        _unlink_slides(owner)
    return deck


def _unlink_slides(part: Any) -> None:
    """Remove a part's links to slides, such as a master's button that leads to the agenda. Any link
    would keep its slide in the file, with the notes.
    """
    from pptx.opc.oxml import serialize_part_xml
    from pptx.oxml import parse_xml

    keys = [key for key, relation in part.rels.items() if relation.reltype.endswith("/slide")]
    # python-pptx keeps the parts that it does not know, such as the handout master, as bytes.
    is_parsed = hasattr(part, "_element")
    if not (keys or is_parsed or part.partname.endswith("/presProps.xml")):
        return
    root = part._element if is_parsed else parse_xml(part.blob)
    for element in list(root.iterfind(".//*")):
        # A custom show and the range of a slide show also consist of the removed slides.
        is_show = element.tag.endswith(("}custShow", "}sldRg"))
        starts_show = element.get("action", "").startswith("ppaction://customshow")
        if is_show or starts_show or element.get(f"{{{RELATIONSHIPS_NAMESPACE}}}id") in keys:
            element.getparent().remove(element)
    for key in keys:
        part.rels.pop(key)
    if not is_parsed:
        part.blob = serialize_part_xml(root)


def _read_emu(length: str | int) -> int:
    """Read a length, which may have a unit.

    >>> _read_emu("91440"), _read_emu("0.1in")
    (91440, 91440)
    """
    text = str(length).strip()
    if text[-2:] in EMU_PER_UNIT:
        return round(float(text[:-2]) * EMU_PER_UNIT[text[-2:]])
    return round(float(text))


def _read_share(percentage: str) -> float:
    """Read a percentage in either of its forms.

    >>> _read_share("90000"), _read_share("90%")
    (0.9, 0.9)
    """
    number, sign, _ = percentage.partition("%")
    return float(number) / (100 if sign else 100_000)


def _choose_layouts(deck: Any, path: Path | None) -> Template:
    layouts = [layout for master in deck.slide_masters for layout in _read_layouts(master)]
    min_width = SMALLEST_SHARE * (deck.slide_width or 0) / EMU_PER_PX
    min_height = SMALLEST_SHARE * (deck.slide_height or 0) / EMU_PER_PX
    candidates = [layout for layout in layouts if _has_large_body(layout, min_width, min_height)]
    # `min_width` is 0 if the file gives no slide size.
    if not (candidates and min_width):
        raise ExportError(
            f"{path} has no layout with a title and a large placeholder for content; add one,"
            " such as Title and Content, under View > Slide Master"
        )
    # Prefer the standard types for content, and then the fewest placeholders.
    content = min(
        candidates, key=lambda layout: (_type_of(layout) not in {"obj", "tx"}, len(layout.bodies))
    )
    two_body_layouts = (
        layout
        for layout in layouts
        if len(layout.bodies) == 2 and _appearance_of(layout) == _appearance_of(content)
    )
    openings = (layout for layout in layouts if _is_opening(layout) and layout.bodies)
    sections = (layout for layout in layouts if _type_of(layout) == "secHead")
    opening = next(openings, content)
    content = content._replace(bodies=content.bodies[:1])
    return Template(
        deck,
        content,
        two_contents=next(two_body_layouts, content),
        opening=opening,
        section=next(sections, opening),
        is_own=not path,
    )


def _has_large_body(layout: Layout, min_width: float, min_height: float) -> bool:
    """Return whether a layout is meant for content, and has enough room for it."""
    if not layout.bodies or _is_opening(layout) or _type_of(layout) == "secHead":
        return False
    box = layout.bodies[0].box
    return box.width >= min_width and box.height >= min_height


def _type_of(layout: Layout) -> str:
    return str(layout.source.element.get("type", ""))


def _is_opening(layout: Layout) -> bool:
    return _type_of(layout) == "title" or "ctrTitle" in layout.title.role


def _appearance_of(layout: Layout) -> tuple[object, ...]:
    """Return what two layouts must share, so that nobody notices a change between them."""
    source = layout.source
    # The positions of all shapes other than placeholders, and the colors of the background.
    decorations = source.element.xpath("p:cSld/p:spTree/*[not(.//p:ph)]//a:off/@*")
    colors = source.element.xpath("p:cSld/p:bg//@val")
    return source.slide_master.part, layout.title, layout.number is None, decorations, colors


def _read_layouts(master: Any) -> Iterator[Layout]:
    """Yield the layouts that have a title. Their first body is the subtitle, or the largest."""
    for source in master.slide_layouts:
        titles = _read_placeholders(source, "title", "ctrTitle")
        if not titles or source.element.xpath(".//p:ph[@orient='vert']"):
            continue
        texts = _read_placeholders(source, "body", "obj")
        texts.sort(key=lambda text: -round(text.box.width) * round(text.box.height))
        footer = next(iter(_read_placeholders(source, "ftr")), None)
        number = next(iter(_read_placeholders(source, "sldNum")), None)
        bodies = (*_read_placeholders(source, "subTitle"), *texts)
        yield Layout(source, title=titles[0], bodies=bodies, footer=footer, number=number)


def _find_shapes(owner: Any, *types: str) -> list[Any]:
    """Return the XML of the placeholders of some types in a layout or a master."""
    shapes = owner.element.xpath("p:cSld/p:spTree/p:sp[p:nvSpPr/p:nvPr/p:ph]")
    return [shape for shape in shapes if shape.ph.get("type", "obj") in types]


def _read_placeholders(layout: Any, *types: str) -> list[Placeholder]:
    placeholders = (_read_placeholder(layout, shape) for shape in _find_shapes(layout, *types))
    return [
        placeholder
        for placeholder in placeholders
        if placeholder.box.width > 0 and placeholder.box.height > 0
    ]


def _read_placeholder(layout: Any, shape: Any) -> Placeholder:
    kind = shape.ph.get("type", "obj")
    kind = ON_MASTER.get(kind, kind)
    master = layout.slide_master
    shapes = [shape, *_find_shapes(master, kind)]

    def inherit(path: str, default: Any) -> Any:
        """Return the value at an XPath in the layout's placeholder, or else in the master's."""
        return next((value for ancestor in shapes for value in ancestor.xpath(path)), default)

    def inherit_style(path: str, default: Any) -> Any:
        """Like `inherit`, for the first text level, with the master's text styles as a fallback."""
        master_values = master.element.xpath(f"p:txStyles/p:{kind}Style/a:lvl1pPr/{path}")
        return inherit(f"p:txBody/a:lstStyle/a:lvl1pPr/{path}", next(iter(master_values), default))

    x, y, width, height = (
        _read_emu(inherit(f"p:spPr/a:xfrm/*/@{name}", 0)) for name in ("x", "y", "cx", "cy")
    )
    left, top, right, bottom = (
        _read_emu(inherit(f"p:txBody/a:bodyPr/@{name}", default))
        for name, default in INSETS_EMU.items()
    )
    inner_box_emu = (x + left, y + top, width - left - right, height - top - bottom)
    bullet = inherit_style("*[self::a:buNone or self::a:buChar or self::a:buBlip]", None)
    role = "".join(f' {key}="{shape.ph.get(key)}"' for key in ("type", "idx") if shape.ph.get(key))
    box = Box(*(length / EMU_PER_PX for length in inner_box_emu))
    size_px = float(inherit_style("a:defRPr/@sz", 1800)) / 75  # from hundredths of a point
    has_bullets = bullet is not None and not bullet.tag.endswith("buNone")
    return Placeholder(
        role=role,
        box=box,
        size=size_px,
        font=str(inherit_style("a:defRPr/a:latin/@typeface", "+mn-lt")),
        spacing=_read_share(inherit_style("a:lnSpc/a:spcPct/@val", "100%")),
        has_bullets=has_bullets,
        has_capitals=inherit_style("a:defRPr/@cap", "none") != "none",
    )


def _find_theme_part(master: Any) -> Any:
    return master.part.part_related_by(f"{RELATIONSHIPS_NAMESPACE}/theme")


def _make_widescreen(deck: Any) -> None:
    """Turn the template from 4:3 into 16:9, also for the slides that a lecturer adds."""
    factor = emu(WIDTH) / deck.slide_width
    for template in (deck.slide_master, *deck.slide_layouts):
        for transform in template.element.xpath(".//p:spPr/a:xfrm"):
            transform.x = round(transform.x * factor)
            transform.cx = round(transform.cx * factor)
    deck.slide_width = emu(WIDTH)
    deck.slide_height = emu(HEIGHT)
    deck.element.sldSz.attrib.pop("type", None)


def _apply_theme(deck: Any, theme: Theme) -> None:
    part = _find_theme_part(deck.slide_master)
    xml = part.blob.decode().replace('"Calibri"', f'"{SANS}"').replace('"宋体"', f'"{CHINESE}"')
    for name, role in THEME_ROLES.items():
        color = f'<a:{name}><a:srgbClr val="{colour(role, theme)[1:]}"/></a:{name}>'
        xml = re.sub(f"<a:{name}>.*?</a:{name}>", color, xml)
    part.blob = xml.encode()


def _restyle_placeholders(deck: Any) -> None:
    """Make the placeholders look like the slides of a deck."""
    from pptx.oxml import parse_xml

    for number, kind, box, size, anchor in PLACEHOLDER_STYLES:
        owner = deck.slide_master if number is None else deck.slide_layouts[number]
        (shape,) = _find_shapes(owner, kind)
        shape.x, shape.y, shape.cx, shape.cy = map(emu, box)
        shape.txBody.bodyPr.attrib.update({"anchor": anchor, **dict.fromkeys(INSETS_EMU, "0")})
        is_title = ON_MASTER.get(kind, kind) == "title"
        no_bullet = "<a:buNone/>" if number is not None else ""
        indent = 'marL="0" indent="0"' if no_bullet else ""
        alignment = "ctr" if kind == "ftr" else "l"
        centipoints = size * 75
        style = (
            f'<a:lstStyle {XML_NAMESPACES}><a:lvl1pPr {indent} algn="{alignment}">'
            f'{no_bullet}<a:defRPr sz="{centipoints}" b="{is_title:d}"/></a:lvl1pPr></a:lstStyle>'
        )
        shape.txBody.replace(shape.xpath("p:txBody/a:lstStyle")[0], parse_xml(style))
    # The deeper levels of a list must not be larger than the first one.
    for style in deck.slide_master.element.xpath("p:txStyles/p:bodyStyle/*/a:defRPr"):
        style.set("sz", "2000")
