"""A PowerPoint file, for an exported animation and for a whole deck.

python-pptx writes the package. It has no transitions, so their XML is added here.

Source: ECMA-376, part 1, section 19.3; [MS-PPTX] for the transition Morph.
"""

import io
import zipfile
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Any, Literal

from k8sedu.stage.export import drawingml, native_shapes
from k8sedu.stage.export.drawingml import XML_NAMESPACES, Box, Table, TextBox, writable
from k8sedu.stage.export.native_shapes import SlideMark
from k8sedu.stage.export.template import RELATIONSHIPS_NAMESPACE, Layout, Template, load_template
from k8sedu.stage.rendering.fonts import report_missing, unlisted_letters
from k8sedu.stage.scenes.theme import Theme

TITLE_ONLY = 5
BLANK = 6
"""The numbers of two layouts in python-pptx's template."""
FADE = f'<p:transition {XML_NAMESPACES} spd="fast"><p:fade/></p:transition>'
MORPH = (
    '<mc:AlternateContent xmlns:mc="http://schemas.openxmlformats.org/markup-compatibility/2006"'
    f' {XML_NAMESPACES}><mc:Choice Requires="p159"'
    ' xmlns:p159="http://schemas.microsoft.com/office/powerpoint/2015/09/main">'
    '<p:transition spd="med"><p159:morph option="byObject"/></p:transition></mc:Choice>'
    f"<mc:Fallback>{FADE}</mc:Fallback></mc:AlternateContent>"
)

type Transition = Literal["none", "fade", "morph"]


@dataclass(frozen=True, slots=True)
class Picture:
    """A PNG, JPEG or GIF image with its alternative text."""

    name: str
    box: Box
    data: bytes
    alt: str


@dataclass(frozen=True, slots=True)
class Group:
    """Shapes that move and scale as one."""

    name: str
    box: Box
    items: Sequence[Item]
    alt: str


type Item = TextBox | Table | Picture | SlideMark | Group


@dataclass(frozen=True, slots=True)
class Slide:
    """What a slide shows, the lowest item first, and how it replaces the slide before."""

    items: Sequence[Item]
    notes: str = ""
    transition: Transition = "none"
    layout: Layout | None = None
    """The layout whose placeholders the items fill. Without it, a slide has at most a title."""


def presentation(
    slides: Iterable[Slide],
    *,
    title: str,
    language: str,
    theme: Theme,
    template: Template | None = None,
) -> bytes:
    """Return the content of a PPTX file.

    Raises:
        ExportError: python-pptx is not installed.
    """
    deck = (template or load_template(theme=theme)).show
    _set_properties(deck, title, language)
    for number, slide in enumerate(slides, start=1):
        _add_slide(deck, slide, number)
    texts = (text for page in deck.slides for text in page.element.xpath(".//a:t/text()"))
    report_missing(unlisted_letters("".join(texts)))
    _list_notes_master(deck)
    parts = deck.part.package.iter_parts()
    checksums = {part.partname.membername: zlib.crc32(part.blob) for part in parts}
    deck.core_properties.identifier = fingerprint(checksums)
    stream = io.BytesIO()
    deck.save(stream)
    return stream.getvalue()


def fingerprint(checksums: Mapping[str, int]) -> str:
    """Return the identifier of a deck, from the CRC-32 of each file in it. An edit of the slides,
    notes, pictures or master changes the result, so a command can tell that it must keep the deck.
    """
    content_names = (
        name for name in checksums if name.startswith("ppt/") and not name.endswith(".rels")
    )
    listing = str(sorted(checksums[name] for name in content_names))
    return f"k8sedu {zlib.crc32(listing.encode()):08x}"


def is_unedited_deck(data: bytes) -> bool:
    """Return whether this is a presentation that k8sedu wrote and that has not been edited.

    PowerPoint raises the revision when it saves, and other programs rewrite the properties.
    A script keeps them, so the fingerprint must match, too, if the file has one.
    """
    try:
        archive = zipfile.ZipFile(io.BytesIO(data))
        properties = archive.open("docProps/core.xml").read(1 << 20)
    except zipfile.BadZipFile, KeyError, ValueError, RuntimeError, EOFError, zlib.error:
        return False
    signs = (b"using python-pptx", b"<cp:revision>1<", b"<dc:language>")
    if not all(sign in properties for sign in signs):
        return False
    checksums = {part.filename: part.CRC for part in archive.infolist()}
    return b"<dc:identifier>" not in properties or fingerprint(checksums).encode() in properties


def _set_properties(deck: Any, title: str, language: str) -> None:
    """Replace what the template says about itself."""
    properties = deck.core_properties
    properties.title = writable(title)[:255]
    properties.language = "zh-CN" if language == "zh" else "en"
    properties.author = properties.last_modified_by = "k8sedu"
    # `outputs/kinds.py` recognizes an unedited deck by these two.
    properties.comments = "generated using python-pptx"
    properties.revision = 1
    for date in properties.part._element.xpath("*[contains(name(), 'dcterms:')]"):
        date.getparent().remove(date)


def _list_notes_master(deck: Any) -> None:
    """List the master of the notes in the presentation, as PowerPoint does and python-pptx does
    not.
    """
    from pptx.oxml import parse_xml

    for key, relation in deck.part.rels.items():
        is_notes_master = relation.reltype.endswith("/notesMaster")
        if is_notes_master and not deck.element.xpath("p:notesMasterIdLst"):
            opening_xml = f'<p:notesMasterIdLst {XML_NAMESPACES}><p:notesMasterId r:id="{key}"/>'
            deck.element.sldMasterIdLst.addnext(parse_xml(f"{opening_xml}</p:notesMasterIdLst>"))


def _add_slide(deck: Any, slide: Slide, slide_number: int) -> None:
    from pptx.enum.shapes import PP_PLACEHOLDER
    from pptx.oxml import parse_xml

    has_title = any(isinstance(item, TextBox) and item.is_title for item in slide.items)
    default_layout = TITLE_ONLY if has_title else BLANK
    page = deck.slides.add_slide(
        slide.layout.source if slide.layout else deck.slide_layouts[default_layout]
    )
    tree = page.element.cSld.spTree
    for placeholder in list(page.placeholders):
        tree.remove(placeholder.element)
    shape_ids = count(2)  # the shape tree itself has the id 1
    shapes = [_write_item(shape_ids, item, page.part) for item in slide.items]
    if slide.layout and slide.layout.number:
        shapes.append(drawingml.slide_number(next(shape_ids), slide.layout.number, slide_number))
    tree.extend(parse_xml(f"<p:spTree {XML_NAMESPACES}>{''.join(shapes)}</p:spTree>"))
    if slide.transition != "none":
        page.element.append(parse_xml(MORPH if slide.transition == "morph" else FADE))
    if slide.notes:
        notes = page.notes_slide
        if notes.notes_text_frame is None:  # the template's notes have no place for text
            notes.shapes._spTree.add_placeholder(
                99, "Notes", PP_PLACEHOLDER.BODY, "horz", "full", 1
            )
        notes.notes_text_frame.text = writable(slide.notes)


def _write_item(shape_ids: Iterator[int], item: Item, part: Any) -> str:
    def link(address: str) -> str:
        return str(
            part.relate_to(address, f"{RELATIONSHIPS_NAMESPACE}/hyperlink", is_external=True)
        )

    shape_id = next(shape_ids)
    if isinstance(item, Group):
        bounds = drawingml.write_bounds(item.box)
        child_bounds = bounds.replace("a:off", "a:chOff").replace("a:ext", "a:chExt")
        children = "".join(_write_item(shape_ids, child, part) for child in item.items)
        return (
            f"<p:grpSp><p:nvGrpSpPr>{drawingml.identity(shape_id, item.name, alt=item.alt)}"
            f"<p:cNvGrpSpPr/><p:nvPr/></p:nvGrpSpPr><p:grpSpPr><a:xfrm>{bounds}{child_bounds}</a:xfrm>"
            f"</p:grpSpPr>{children}</p:grpSp>"
        )
    if isinstance(item, SlideMark):
        return native_shapes.shape(shape_id, item)
    if isinstance(item, TextBox):
        return drawingml.text_box(shape_id, item, link)
    if isinstance(item, Table):
        return drawingml.table(shape_id, item, link)
    _, key = part.get_or_add_image_part(io.BytesIO(item.data))
    return (
        f"<p:pic><p:nvPicPr>{drawingml.identity(shape_id, item.name, alt=item.alt)}<p:cNvPicPr>"
        '<a:picLocks noChangeAspect="1"/></p:cNvPicPr><p:nvPr/></p:nvPicPr><p:blipFill>'
        f'<a:blip r:embed="{key}"/><a:stretch><a:fillRect/></a:stretch></p:blipFill><p:spPr>'
        f"<a:xfrm>{drawingml.write_bounds(item.box)}</a:xfrm>{drawingml.preset('rect')}</p:spPr></p:pic>"
    )
