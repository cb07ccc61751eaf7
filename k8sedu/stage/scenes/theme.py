"""The colors of roles in the light and the dark theme.

The palette is by Okabe and Ito, whose colors are distinguishable with any kind of color vision.
Terms cycle through it, with olive in the place of sky, whose tint looks like that of blue.

A *role* is the name of a color, such as "ink", "blue" or "term-3". It can have a prefix:

- `on:` is a readable text color on the role, with a contrast of at least 4.5:1.
- `tint:` is a pale version. It is opaque, so that a pale box hides the lines behind it.
- `wash:` is paler still, for the background of a whole area.
- `text:` is a shade that can be read on paper, on any wash, and on the role's own tint.

A color outside the palette, as in a user's chart, is `#RRGGBB`, or `#RRGGBB/#RRGGBB` for the light
and the dark theme. It has no prefixes.

Source: Okabe and Ito, "Color Universal Design" (2008); WCAG 2.1, relative luminance and contrast
ratio.
Left out: custom themes.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Literal

from k8sedu.errors import K8sEduError

type Theme = Literal["light", "dark"]

PALETTE = {
    "blue": "#0072B2",
    "orange": "#E69F00",
    "green": "#009E73",
    "purple": "#CC79A7",
    "sky": "#56B4E9",
    "vermillion": "#D55E00",
    "yellow": "#F0E442",
    "grey": "#999999",
    "olive": "#8F8F1F",
}

SERIES_COLORS = ("blue", "orange", "green", "purple", "sky", "vermillion")
"""The colors of the lines in a chart."""
TERM_COLOURS = ("blue", "purple", "green", "olive", "orange", "vermillion")
"""The colors of terms from 1 on. Orange and vermillion come last: they mean action and failure."""

PAPER = {
    "light": {
        "paper": "#FFFFFF",
        "card": "#F8F9FA",
        "line": "#DADCE0",
        "muted": "#5F6368",
        "ink": "#202124",
    },
    "dark": {
        "paper": "#111418",
        "card": "#1A1D21",
        "line": "#3C4043",
        "muted": "#9AA0A6",
        "ink": "#E8EAED",
    },
}

ALIASES = {"accent": "blue", "good": "green", "bad": "vermillion"}

HEALTH = {
    "healthy": ("green", "check"),
    "waiting": ("orange", "clock"),
    "failing": ("vermillion", "cross"),
    "gone": ("grey", "minus"),
}
"""Health → its color, and the icon that says the same without color."""
VERSION_COLORS = ("blue", "purple", "sky", "yellow")
"""The colors that say nothing about health."""

DARK_INK = "#111418"
LIGHT_INK = "#FFFFFF"
TINT = {"light": 0.28, "dark": 0.34}
WASH = {"light": 0.09, "dark": 0.13}
"""The share of the color in a tint and in a wash. The rest is paper."""
SHADES = ("tint", "wash", "on", "text")
MIN_TEXT_CONTRAST = 4.6
"""Minimum contrast of text, slightly above 4.5."""


OWN_COLOR = re.compile(r"#[0-9A-F]{6}(/#[0-9A-F]{6})?")


class RoleError(K8sEduError, ValueError):
    """Raised for an unknown color role."""


@lru_cache(maxsize=4096)
def canonical(role: str) -> str:
    """Return the canonical name of a role: terms become their colors, and aliases are resolved.

    >>> canonical("term-2"), canonical("tint:good"), canonical("on:term-7")
    ('purple', 'tint:green', 'on:blue')
    """
    if OWN_COLOR.fullmatch(role):
        return role
    prefix, colon, name = role.rpartition(":")
    if name.startswith("term-"):
        number = name.removeprefix("term-")
        if not number.isdigit():
            raise RoleError(
                f"role {role!r} has the term {number!r}, expected a number such as 'term-3'"
            )
        name = TERM_COLOURS[(int(number) - 1) % len(TERM_COLOURS)]
    name = ALIASES.get(name, name)
    if (name not in PALETTE and name not in PAPER["light"]) or prefix not in {"", *SHADES}:
        raise RoleError(
            f"unknown role {role!r}, expected a color such as 'blue', 'term-3', 'ink',"
            " 'tint:blue' or 'on:blue'"
        )
    return prefix + colon + name


@lru_cache(maxsize=4096)
def colour(role: str | None, theme: Theme = "light") -> str:
    """Return the color of a role as `#RRGGBB`, or "none".

    >>> colour("term-1"), colour("on:term-2"), colour("ink", "dark"), colour(None)
    ('#0072B2', '#111418', '#E8EAED', 'none')
    """
    if role is None:
        return "none"
    if OWN_COLOR.fullmatch(role):
        return role.split("/")[0 if theme == "light" else -1]
    prefix, _, name = canonical(role).rpartition(":")
    base_color = PALETTE.get(name) or PAPER[theme][name]
    if prefix in {"tint", "wash"}:
        shares = TINT if prefix == "tint" else WASH
        return mix(base_color, PAPER[theme]["paper"], shares[theme])
    if prefix == "text":
        return _find_text_shade(base_color, theme)
    return readable_on(base_color) if prefix == "on" else base_color


def color_versions(versions: Iterable[str]) -> dict[str, str]:
    """Return the color of each version of a workload, given in the order of their first use.

    The last number in a version chooses its color, so `web:2` looks the same in every run. If one
    of the three versions before it has that color, it takes the next free one.

    >>> color_versions(["web:2", "web:3"]), color_versions(["nginx:1.25", "nginx:1.29"])
    ({'web:2': 'purple', 'web:3': 'sky'}, {'nginx:1.25': 'blue', 'nginx:1.29': 'purple'})
    """
    colors: dict[str, str] = {}
    size = len(VERSION_COLORS)
    for version in dict.fromkeys(versions):
        numbers = re.findall(r"\d{1,9}", version) or ["1"]
        first = (int(numbers[-1]) - 1) % size
        recent = list(colors.values())[-(size - 1) :]
        preferences = (*VERSION_COLORS[first:], *VERSION_COLORS[:first])
        colors[version] = next(color for color in preferences if color not in recent)
    return colors


def roles() -> tuple[str, ...]:
    """Return the canonical names of all roles."""
    shaded = (f"{shade}:{name}" for shade in SHADES for name in PALETTE)
    return (*PAPER["light"], *PALETTE, *shaded)


def _find_text_shade(base_color: str, theme: Theme) -> str:
    """Darken a color (in the dark theme, lighten it) until it can be read on its pale grounds."""
    paper = PAPER[theme]["paper"]
    backgrounds = [mix(color, paper, WASH[theme]) for color in PALETTE.values()]
    backgrounds.append(mix(base_color, paper, TINT[theme]))
    extreme = "#000000" if theme == "light" else "#FFFFFF"
    shades = (mix(base_color, extreme, percent / 100) for percent in range(100, -1, -2))
    return next(
        shade
        for shade in shades
        if min(contrast(shade, background) for background in backgrounds) >= MIN_TEXT_CONTRAST
    )


def mix(front: str, back: str, share: float) -> str:
    """Mix two colors, with `share` of the first one.

    >>> mix("#000000", "#FFFFFF", 0.5)
    '#808080'
    """
    pairs = zip(_parse_rgb(front), _parse_rgb(back), strict=True)
    return "#" + "".join(f"{round(a * share + b * (1 - share)):02X}" for a, b in pairs)


def grey_of(hex_colour: str) -> str:
    """Return the gray with the same lightness as a color, so that text on it stays equally
    readable.

    >>> grey_of("#0072B2")
    '#6D6D6D'
    """
    luminance = _relative_luminance(hex_colour)
    # The gamma curve of sRGB.
    share = 12.92 * luminance if luminance <= 0.0031308 else 1.055 * luminance ** (1 / 2.4) - 0.055
    channel = f"{round(share * 255):02X}"
    return "#" + 3 * channel


def readable_on(background: str) -> str:
    """Return the text color, dark or white, that is easier to read on a background.

    >>> readable_on("#E69F00"), readable_on("#0072B2")
    ('#111418', '#FFFFFF')
    """
    return max(LIGHT_INK, DARK_INK, key=lambda ink: contrast(ink, background))


def readable(colour: str, theme: Theme) -> str:
    """Mix a color with ink until it is readable on the card.

    >>> readable("#F0E442", "light") != "#F0E442", readable("#F0E442", "dark")
    (True, '#F0E442')
    """
    share = 1.0
    while (
        contrast(mix(colour, PAPER[theme]["ink"], share), PAPER[theme]["card"]) < MIN_TEXT_CONTRAST
    ):
        share -= 0.05
    return mix(colour, PAPER[theme]["ink"], share) if share < 1 else colour


def contrast(one: str, other: str) -> float:
    """Return the contrast ratio of two colors, from 1 (equal) to 21 (black on white).

    >>> round(contrast("#000000", "#FFFFFF"), 1)
    21.0
    """
    light, dark = sorted((_relative_luminance(one), _relative_luminance(other)), reverse=True)
    return (light + 0.05) / (dark + 0.05)


def _parse_rgb(hex_color: str) -> tuple[int, int, int]:
    return int(hex_color[1:3], 16), int(hex_color[3:5], 16), int(hex_color[5:7], 16)


def _relative_luminance(hex_color: str) -> float:
    def linear(channel: int) -> float:
        share = channel / 255
        return share / 12.92 if share <= 0.04045 else ((share + 0.055) / 1.055) ** 2.4

    red, green, blue = (linear(channel) for channel in _parse_rgb(hex_color))
    return float(0.2126 * red + 0.7152 * green + 0.0722 * blue)
