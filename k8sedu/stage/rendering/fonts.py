"""Find an installed font for each letter, or say which one to install.

DejaVu Sans comes with matplotlib and is tried first, so that pictures are the same on every
machine. Titles and names can be in any script, and matplotlib draws a box for a letter that the
fonts of its text lack. So each text gets the further fonts that it needs.

Left out: drawing color emoji. Their fonts have no outlines, so they count only for text that a
browser or PowerPoint draws.
"""

import logging
import re
import sys
import unicodedata
from collections.abc import Container
from contextlib import suppress
from functools import cache, lru_cache
from pathlib import Path

import numpy as np
from fontTools.ttLib import TTFont, TTLibError
from fontTools.unicodedata import script, script_name
from matplotlib import font_manager
from matplotlib.font_manager import FontProperties
from matplotlib.ft2font import FT2Font, LoadFlags

from k8sedu.host.installing import install_hint_for_font
from k8sedu.language import Words

LATIN = "DejaVu Sans"
LATIN_CODE = "DejaVu Sans Mono"
CJK_FONTS = (
    "Noto Sans CJK SC",
    "Noto Sans SC",
    "Source Han Sans SC",
    "PingFang SC",
    "Hiragino Sans GB",
    "Microsoft YaHei",
    "WenQuanYi Micro Hei",
    "Noto Sans CJK JP",
    "SimHei",
    "Arial Unicode MS",
)
"""Fonts with Chinese characters for Linux, macOS and Windows, the most likely first."""
PLACEHOLDERS = re.compile(r"Last ?Resort|Adobe ?(Blank|NotDef)|STIXNonUni", re.IGNORECASE)
"""Matches the files of fonts that list letters, but draw something else for them."""
MISSING = Words("no installed font can draw {}", "已安装的字体都无法绘制 {}")
BOXES = Words("Some characters will appear as boxes: ", "部分字符将显示为方框：")

_fallbacks: set[str] = set()
_reported_fonts: set[str] = set()


def add_fallback_fonts(font: FontProperties, text: str) -> tuple[FontProperties, str]:
    """Return a font with the further families that a text needs, and the letters that none has.

    >>> font, missing = add_fallback_fonts(FontProperties(family=[LATIN]), "n1 → n2")
    >>> font.get_family(), missing
    (['DejaVu Sans'], '')
    """
    font = font.copy()
    missing = [letter for letter in _visible_letters(text) if not _can_draw(font, letter)]
    if missing:
        _add_new_fonts()
    for letter in missing:
        if _can_draw(font, letter):  # with the family that an earlier letter has added
            continue
        for family in _find_families(letter, len(font_manager.fontManager.ttflist)):
            _fallbacks.add(family)
            extended = font.copy()
            extended.set_family([*font.get_family(), family])
            if _can_draw(extended, letter):
                font = extended
                break
    return font, "".join(letter for letter in missing if not _can_draw(font, letter))


def unlisted_letters(text: str) -> str:
    """Return the letters that even a browser on this machine has no font for."""
    _, missing = add_fallback_fonts(FontProperties(family=[LATIN]), text)
    paths = font_manager.findSystemFonts() if missing else []
    return "".join(
        letter
        for letter in missing
        if not any(ord(letter) in _read_code_points(path) for path in paths)
    )


def explain_missing(letters: str) -> str:
    """Return a sentence that names missing letters and the fonts to install."""
    # The terminal has no font for these letters either, so the first one gets its code point.
    sample = f"{letters[:5]!r} (U+{ord(letters[0]):04X}{', …' if letters[1:] else ''})"
    advice = map(install_hint_for_font, dict.fromkeys(map(_recommended_font, letters)))
    return "; ".join([MISSING.in_().format(sample), *advice])


def report_missing(letters: str) -> None:
    """Say what to install for missing letters, once for each font."""
    if unreported := "".join(
        letter for letter in letters if _recommended_font(letter) not in _reported_fonts
    ):
        _reported_fonts.update(map(_recommended_font, unreported))
        sys.stderr.write(f"{BOXES.in_()}{explain_missing(unreported)}\n")


@cache
def installed_cjk_font() -> str | None:
    """Return the best installed one of `CJK_FONTS`, or None."""
    if set(CJK_FONTS).isdisjoint(font_manager.get_font_names()):
        _add_new_fonts()
    font_names = font_manager.get_font_names()
    return next((name for name in CJK_FONTS if name in font_names), None)


def _visible_letters(text: str) -> list[str]:
    """Return each letter beyond ASCII once, without controls such as the joiners in emoji."""
    return [
        letter
        for letter in dict.fromkeys(text)
        if not letter.isascii()
        and unicodedata.category(letter) not in ("Cc", "Cf", "Cs", "Zl", "Zp")
        and "VARIATION SELECTOR" not in unicodedata.name(letter, "")
    ]


@lru_cache(maxsize=8192)
def _can_draw(font: FontProperties, letter: str) -> bool:
    for family in font.get_family():
        single = font.copy()
        single.set_family(family)
        with suppress(OSError, RuntimeError, ValueError):  # the font is gone or damaged
            face = font_manager.get_font(font_manager.findfont(single, fallback_to_default=False))
            # matplotlib takes the first font that lists a letter, even if its outline is empty.
            if index := face.get_char_index(ord(letter)):
                face.set_size(100, 72)
                face.load_glyph(index, LoadFlags.NO_HINTING)
                return (
                    family in {LATIN, LATIN_CODE} or letter.isspace() or len(face.get_path()[0]) > 0
                )
    return False


@lru_cache(maxsize=8192)
def _find_families(letter: str, font_count: int) -> list[str]:
    """Return the families that list a letter, the best first. The number of known fonts is an
    argument, so that a newly installed one outdates the cache.
    """
    entries = font_manager.fontManager.ttflist[:font_count]
    names = {entry.name for entry in entries if ord(letter) in _read_code_points(entry.fname)}
    preferred = [name for name in (_recommended_font(letter), *CJK_FONTS) if name in names]
    return preferred + sorted(names, key=lambda name: ("Sans" not in name, "Mono" in name, name))


@cache
def _read_code_points(path: str) -> Container[int]:
    """Return the code points that a font file lists, as an array: sets would take megabytes."""
    if PLACEHOLDERS.search(path):
        return ()
    with suppress(OSError, RuntimeError):
        return np.fromiter(FT2Font(path).get_charmap(), np.uint32)
    # matplotlib cannot open a font of bitmaps, such as Noto Color Emoji.
    with suppress(OSError, KeyError, TTLibError), Path(path).open("rb") as file:
        return set(TTFont(file, fontNumber=0, lazy=True).getBestCmap() or ())
    return ()


def _recommended_font(letter: str) -> str:
    """Return a free font for a letter, or an empty string for a private or unassigned one."""
    is_wide = unicodedata.east_asian_width(letter) in "WFH"
    match script(letter):
        case "Zzzz":  # ISO 15924's code for an unknown script; Zyyy is for shared symbols
            return ""
        case "Zyyy" if not is_wide or unicodedata.category(letter) in ("So", "Sk"):
            return "Symbola"
        case _ if is_wide:
            return CJK_FONTS[0]
        case "Latn" | "Grek" | "Cyrl" | "Zinh":
            return "Noto Sans"
        case code:
            return f"Noto Sans {script_name(code)}"


def _add_new_fonts() -> None:
    """Add newly installed fonts to matplotlib's list, which matplotlib creates only once, at its
    very first start.
    """
    registered_paths = {font.fname for font in font_manager.fontManager.ttflist}
    for path in sorted(set(font_manager.findSystemFonts()) - registered_paths):
        with suppress(OSError, RuntimeError, ValueError):  # matplotlib does not support this font
            font_manager.fontManager.addfont(path)


def _is_worth_logging(record: logging.LogRecord) -> bool:
    """Drop matplotlib's complaint that a fallback has no bold face: the user did not choose it."""
    return "font weight" not in str(record.msg) or _fallbacks.isdisjoint(record.args or ())


logging.getLogger(font_manager.__name__).addFilter(_is_worth_logging)
