"""Convert a drawing from the light theme to the dark one.

A chart is drawn once, with light colors. A dark notebook or deck needs it with dark colors. Every
color in the chart is a role of the theme, so this module replaces each color in the SVG with the
dark color of the same role. White letters on a colored shape have no role and stay white.

Left out: bitmap images (PNG). They stay unchanged, on a light card.
"""

import hashlib
import re

from k8sedu.stage.scenes.theme import PALETTE, PAPER, Theme, colour, readable

LIGHT_TO_DARK = {
    colour(role).upper(): colour(role, "dark")
    for role in (
        *(f"{shade}:{name}" for shade in ("text", "wash", "tint") for name in PALETTE),
        *PAPER["light"],
    )  # the paper comes last, so that it takes precedence if two colors are equal
    if colour(role) not in PALETTE.values()
}
"""Light color → dark color of the same role, for all roles that differ."""

INK_BLACK = {"#000000": PAPER["dark"]["ink"], "BLACK": PAPER["dark"]["ink"]}
"""Matplotlib's default black, replaced like ink."""

COLOUR = re.compile(r"""((?<![\w-])fill(?:=["']|: ?)|)(#[0-9a-fA-F]{6})\b""")
"""Matches a color (group 2). Group 1 is the `fill="` or `fill: ` before it, or else empty."""

LETTERS = re.compile(
    r"""<text\b[^>]*>|<g id="(?:text_\d+">|[^"]*">(?=\s*<!--))"""
    r"""(?P<box>\s*<g id="patch_\d+">.*?</g>)?.*?</g>\s*</g>""",
    re.DOTALL,
)
"""Matches a text element, and the box in the color of the paper that matplotlib may have drawn
behind it. A text with an id of its own is recognized by the comment that matplotlib writes first.
"""


def recolor_svg(svg: str, theme: Theme) -> str:
    """Return an SVG in the given theme. Drawings that already contain both themes are unchanged.

    >>> recolor_svg(
    ...     '<rect fill="#FFFFFF"/><text fill="#FFFFFF">n1</text><text fill="#202124">n2</text>',
    ...     "dark",
    ... )
    '<rect fill="#111418"/><text fill="#FFFFFF">n1</text><text fill="#E8EAED">n2</text>'
    """
    if theme == "light" or "prefers-color-scheme" in svg:
        return svg
    parts = []
    last = 0
    for match in LETTERS.finditer(svg):
        # The box behind a text is recolored like any other shape.
        begin = match.end("box") if match["box"] else match.start()
        parts += [
            _replace_colors(svg[last:begin]),
            _replace_colors(svg[begin : match.end()], is_text=True),
        ]
        last = match.end()
    return "".join([*parts, _replace_colors(svg[last:])])


def _replace_colors(svg: str, *, is_text: bool = False) -> str:
    """Recolor a piece of SVG. In text, white stays white, and colors are made readable."""

    def to_dark(match: re.Match[str]) -> str:
        fill_prefix, color = match.groups("")
        name = color.upper()
        if is_text and fill_prefix and name == PAPER["light"]["paper"]:
            return match[0]
        if is_text and fill_prefix and name in PALETTE.values():
            return fill_prefix + readable(name, "dark")
        return fill_prefix + (LIGHT_TO_DARK.get(name) or INK_BLACK.get(name) or color)

    return COLOUR.sub(to_dark, svg)


SWITCH = """<style>
body[data-jp-theme-light="false"] .k8sedu-on-light, body[data-vscode-theme-kind="vscode-dark"] .k8sedu-on-light { display: none }
body[data-jp-theme-light="false"] .k8sedu-on-dark, body[data-vscode-theme-kind="vscode-dark"] .k8sedu-on-dark { display: block !important }
</style>"""
"""The style sheet that shows only the drawing for the theme of the page. If a page does not allow
styles, the light drawing is visible.
"""


ID_OR_REFERENCE = re.compile(r"""(\bid="|url\(#|href="#)([^")]+)""")
"""Matches the id of a part of a drawing, such as a pattern, a letter or a clip path, and references
to it.
"""


def combine_themes_in_html(light: str, dark: str) -> str:
    """Return HTML with one drawing per theme, of which only the matching one is visible.

    The ids in each drawing are made unique on the page. A browser uses the first element with an
    id, and a clip path in a hidden drawing, or in one that JupyterLab has scrolled away, has no
    effect.

    >>> frame = '<clipPath id="frame"/><g clip-path="url(#frame)">'
    >>> shown = combine_themes_in_html(frame, frame)
    >>> len(set(re.findall('id="(.*?)"', shown))), shown.count("-dark)")
    (2, 1)
    """
    digest = hashlib.sha256(light.encode()).hexdigest()[:8]
    light = ID_OR_REFERENCE.sub(rf"\1\2-{digest}", light)
    dark = ID_OR_REFERENCE.sub(rf"\1\2-{digest}-dark", dark)
    return (
        f'{SWITCH}<div class="k8sedu-on-light">{light}</div><div class="k8sedu-on-dark"'
        f' style="display:none">{dark}</div>'
    )


def combine_themes_in_svg(light: str, dark: str) -> str:
    """Return one SVG that follows the color scheme of the page around its `<img>`.

    Unlike `combine_themes_in_html`, this works in an untrusted notebook, where Jupyter removes
    `<style>`.
    """
    opening_tag = light[: light.index(">") + 1]
    dark = ID_OR_REFERENCE.sub(r"\1\2-dark", dark)
    rule = "@media (prefers-color-scheme: dark) { .light {display: none} .dark {display: inline} }"
    return (
        f'{opening_tag}<style>{rule}</style><g class="light">{light}</g>'
        f'<g class="dark" display="none">{dark}</g></svg>'
    )
