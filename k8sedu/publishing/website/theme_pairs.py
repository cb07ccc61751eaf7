"""Store the light and the dark form of a chart in one file, because they differ only in styles.

An image cannot see which theme the reader has chosen on its page. So the page links to the file
twice, once with `#dark`, and the chart's style sheet reacts to that with `:target`.
"""

import re

DARK = "dark"
"""The fragment of an address that selects the dark form."""
STYLE = re.compile(rb' style="([^"]*)"')
ROOT = re.compile(rb"<svg\b[^>]*>")
OWN_SELECTORS = re.compile(rb' class="|<svg\b[^>]* (?:id|style)="')
"""Matches what a chart must not have, because the merged one needs these attributes itself."""


def merge_themes(light: bytes, dark: bytes) -> bytes | None:
    """Return a chart that has both themes, or None if the two differ in more than their styles.

    >>> merge_themes(b'<svg><g style="fill:red"/></svg>', b'<svg><g style="fill:tan"/></svg>')
    b'<svg id="dark"><style>svg:not(:target) .s0{fill:red}:target .s0{fill:tan}</style><g
    class="s0"/></svg>'
    """
    if STYLE.sub(b" style", light) != STYLE.sub(b" style", dark) or OWN_SELECTORS.search(light):
        return None
    pairs = list(zip(STYLE.findall(light), STYLE.findall(dark), strict=True))
    classes = {pair: b"s%x" % number for number, pair in enumerate(dict.fromkeys(pairs))}
    attributes = (b' class="%s"' % classes[pair] for pair in pairs)
    chart = STYLE.sub(lambda _: next(attributes), light)
    rules = b"".join(_write_rules(name, *pair) for pair, name in classes.items())
    opening = b' id="%s"><style>%s</style>' % (DARK.encode(), rules)
    return ROOT.sub(lambda root: root[0].removesuffix(b">") + opening, chart, count=1)


def _write_rules(name: bytes, light: bytes, dark: bytes) -> bytes:
    if light == dark:
        return b".%s{%s}" % (name, light)
    return b"svg:not(:target) .%s{%s}:target .%s{%s}" % (name, light, name, dark)
