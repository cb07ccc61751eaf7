"""What Moodle and Canvas both need: a question as HTML, its figure as PNG, and XML elements.

A figure is a PNG because not every platform shows an uploaded SVG.
"""

import io
from html import escape
from xml.etree import ElementTree as ET

from PIL import Image

from k8sedu.quiz.edition import Edition, Entry
from k8sedu.stage.export.canvas import picture
from k8sedu.stage.rendering.marks import Pen, flatten_to_marks
from k8sedu.stage.scenes.scene import Scene

ZOOM = 2
"""Pixels for each px, so that a figure is sharp on a phone."""
COLORS = 64
"""A small palette keeps Moodle's file small, which repeats a figure in each question."""


def paragraphs(text: str) -> str:
    r"""Return a text as HTML.

    >>> paragraphs("Is `a<b`?\nYes.")
    '<p>Is <code>a&lt;b</code>?</p><p>Yes.</p>'
    """
    return "".join(f"<p>{_render_inline_code(line)}</p>" for line in text.splitlines())


def _render_inline_code(line: str) -> str:
    parts = enumerate(escape(line, quote=False).split("`"))
    return "".join(f"<code>{part}</code>" if index % 2 else part for index, part in parts)


def question_html(edition: Edition, entry: Entry, source: str) -> str:
    """Return a question with its whole situation; `source` is the address of the figure."""
    variant = entry.variant
    listing = edition.translate(variant.listing)
    description = edition.translate(variant.description).replace("`", "").replace("\n", " ")
    image = (
        f'<img src="{escape(source)}" alt="{escape(description)}"'
        f' width="{variant.figure.width:.0f}" style="max-width: 100%; height: auto;">'
    )
    situation = paragraphs(edition.translate(variant.situation))
    code = f"<pre>{escape(listing, quote=False)}</pre>" if listing else ""
    prompt = paragraphs(edition.translate(entry.question.text))
    return f"{situation}{code}<p>{image}</p>{prompt}"


def png(figure: Scene, language: str) -> bytes:
    """Return a figure on white, so that it can be read on a dark page, too."""
    pixels = round(figure.width * ZOOM), round(figure.height * ZOOM)
    transparent = picture(flatten_to_marks(figure.shapes, Pen(0, "light", language)), pixels, ZOOM)
    opaque = Image.alpha_composite(Image.new("RGBA", pixels, "white"), transparent).convert("RGB")
    file = io.BytesIO()
    # Median cut weighs colors by their area, so pale fills stay distinct.
    opaque.quantize(COLORS, Image.Quantize.MEDIANCUT).save(file, "PNG")
    return file.getvalue()


def add(parent: ET.Element, path: str, text: str | None = None, /, **attributes: str) -> ET.Element:
    """Append nested elements, and return the innermost one, which gets the text and attributes.

    >>> root = ET.Element("question")
    >>> add(root, "name/text", "a").tag, ET.tostring(root)
    ('text', b'<question><name><text>a</text></name></question>')
    """
    for tag in path.split("/"):
        parent = ET.SubElement(parent, tag)
    parent.text = text
    parent.attrib.update(attributes)
    return parent


def document(root: ET.Element) -> bytes:
    """Return an XML file in UTF-8."""
    ET.indent(root)
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{ET.tostring(root, "unicode")}\n'.encode()
