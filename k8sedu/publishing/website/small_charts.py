"""Make the charts of a site smaller without changing how they look.

A site has each chart in two languages and two themes. It shows them as images, so nothing outside a
chart can refer to its parts.
"""

import re
from functools import partial

LINES = re.compile(rb' d="[^"]*"')
"""Matches the coordinates of an SVG path."""
DIGITS = re.compile(rb"(\.\d\d)\d+")
"""Digits after the second decimal. They move a line by less than 0.01 pt, but take up to a quarter
of a chart's size.
"""
COMMAND = re.compile(rb"\s*([MLQCz-])\s*")
"""Matches a drawing command or a minus sign in them, with the spaces around it."""
INDENT = re.compile(rb"\n +(?=</?(?:g|defs|path|use)\b)")

MATPLOTLIB_FIGURE = b'<g id="figure_1"'
COMMENT = re.compile(rb"\s*<!--.*?-->", re.DOTALL)
TAG = re.compile(rb"<(?:g|path|use|clipPath)\b[^>]*>")
"""Matches the opening tag of a shape or of a group. Text is outside of these tags."""
POSITION = re.compile(rb' [xy]="[^"]*"|translate\([^)]*\)')
STYLE_SEPARATOR = re.compile(rb"([:;]) ")
ID = re.compile(rb' id="([^"]*)"')
REFERENCE = re.compile(rb'(?:(?<=href="#)|(?<=url\(#))[^")]+')
"""Matches the id in `href="#glyph"` and in `url(#frame)`."""
SHIFTED_LETTER = re.compile(rb'(<use href="[^"]*") transform="translate\(([-\d.]+) 0\)"/>')
"""Matches a letter and its distance from the start of its text, which `x` gives in fewer bytes."""


def minify_chart(chart: bytes) -> bytes:
    """Return a chart with two decimals in the coordinates of its lines, and no needless spaces.
    A chart from matplotlib also loses its comments and its long ids.

    >>> minify_chart(b'<path d="M 1.23456 7.5"/><text>1.23456</text>')
    b'<path d="M1.23 7.5"/><text>1.23456</text>'
    """
    chart = INDENT.sub(b"", chart)
    chart = LINES.sub(lambda line: COMMAND.sub(rb"\1", DIGITS.sub(rb"\1", line[0])), chart)
    if MATPLOTLIB_FIGURE not in chart:
        return chart  # other drawings may use their ids in style sheets
    chart = COMMENT.sub(b"", chart)
    shapes = b"".join(TAG.findall(chart))
    defined_ids = set(ID.findall(shapes))
    # An element that `TAG` does not match, such as an image, keeps its references.
    kept_ids = {name: name for name in REFERENCE.findall(TAG.sub(b"", chart))}
    used_ids = dict.fromkeys(name for name in REFERENCE.findall(shapes) if name in defined_ids)
    new_ids = {name: b"_%x" % number for number, name in enumerate(used_ids)} | kept_ids
    return TAG.sub(partial(_shorten_tag, new_ids=new_ids), chart)


def _shorten_tag(match: re.Match[bytes], new_ids: dict[bytes, bytes]) -> bytes:
    """Return a tag with short positions and ids, and without an id that nothing refers to."""
    tag = POSITION.sub(lambda position: DIGITS.sub(rb"\1", position[0]), match[0])
    tag = ID.sub(lambda name: b' id="%s"' % new_ids[name[1]] if name[1] in new_ids else b"", tag)
    tag = REFERENCE.sub(lambda name: new_ids.get(name[0], name[0]), tag)
    tag = STYLE_SEPARATOR.sub(rb"\1", tag)
    tag = tag.replace(b" xlink:href=", b" href=")
    return SHIFTED_LETTER.sub(rb'\1 x="\2"/>', tag)
