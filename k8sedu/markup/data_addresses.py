"""Write the embedded pictures of a Markdown cell so that every editor shows them.

VS Code renders Markdown with markdown-it, which accepts a `data:` address only for GIF, PNG, JPEG
and WebP, and prints any other as text. It accepts all of them in HTML, and so does JupyterLab, even
in a notebook that it does not trust.

Source: markdown-it, `validateLink`; CommonMark, "Images" and "HTML blocks".
"""

import re
from html import escape, unescape

CODE = r"(?P<fence>`+|~{3,})(?s:.*?)(?P=fence)"
"""Matches code, in which an address is only text."""
TEXT = r"(?P<image>!?)\[(?P<text>(?:\\.|[^][\\]|\[[^][]*\])*)\]"
"""Matches `![Two racks]` or `[Two racks]`, with up to one more level of brackets."""
TARGET = (
    r"<?(?P<address>data:(?:[^\s()<>]++|\([^\s()]*\))+)>?"
    r"""(?:\s+["'(](?P<title>.*?)["')])?"""
)
INLINE = re.compile(rf"{CODE}|{TEXT}\(\s*{TARGET}\s*\)")
DEFINITION = re.compile(rf"{CODE}|^ *\[(?P<label>[^][]+)\]:\s*{TARGET} *$", re.MULTILINE)
REFERENCE = re.compile(rf"{CODE}|{TEXT}(?!\()(?:\[(?P<label>[^][]*)\])?")


def write_data_as_html(markdown: str) -> str:
    """Return Markdown in which each picture or link with a `data:` address is an HTML tag.

    >>> write_data_as_html("![Two racks](data:image/svg+xml;base64,PHN2Zy8+)")
    '<img src="data:image/svg+xml;base64,PHN2Zy8+" alt="Two racks"><span></span>'
    """
    if "data:" not in markdown:
        return markdown
    definitions: dict[str, re.Match[str]] = {}

    def take_definition(match: re.Match[str]) -> str:
        if match["fence"]:
            return match[0]
        definitions.setdefault(_normalize_label(match["label"]), match)
        return ""

    def replace_reference(match: re.Match[str]) -> str:
        if match["fence"]:
            return match[0]
        if target := definitions.get(_normalize_label(match["label"] or match["text"])):
            return _build_tag(match, target)
        # The text of another link may be a picture.
        return match[0].replace(match["text"], REFERENCE.sub(replace_reference, match["text"]), 1)

    def replace_inline(match: re.Match[str]) -> str:
        return match[0] if match["fence"] else _build_tag(match, match)

    markdown = DEFINITION.sub(take_definition, markdown)
    markdown = REFERENCE.sub(replace_reference, markdown)
    return INLINE.sub(replace_inline, markdown)


def _normalize_label(label: str) -> str:
    return " ".join(label.casefold().split())


def _build_tag(link: re.Match[str], target: re.Match[str]) -> str:
    address = _escape_attribute(target["address"])
    title = f' title="{_escape_attribute(target["title"])}"' if target["title"] else ""
    if not link["image"]:
        return f'<a href="{address}"{title}>{link["text"]}</a>'
    # Alone on its line, a tag would turn a caption below it into HTML. The span prevents that.
    return f'<img src="{address}" alt="{_escape_attribute(link["text"])}"{title}><span></span>'


def _escape_attribute(text: str) -> str:
    return escape(unescape(" ".join(text.split())))
