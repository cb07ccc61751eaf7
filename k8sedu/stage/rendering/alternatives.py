"""The alternative text of a picture: its title, its caption and its state, as one paragraph."""

import re
from collections.abc import Iterable
from html import escape, unescape

from k8sedu.language import Words, language_tag
from k8sedu.stage.scenes.descriptions import FULL_STOP, join_rows
from k8sedu.stage.scenes.emphasis import strip_emphasis
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene

NOT_IN_XML = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_HAN = re.compile(r"[\u4e00-\u9fff]")
_LABEL = re.compile(r'<svg[^>]*\baria-label="([^"]+)"')
_TITLE = re.compile(r"<title>([^<]+)</title>")


def describe_scene(
    scene: Scene, time_us: float = 0, *, title: str | Words = "", language: str | None = None
) -> str:
    """Return all that a still says. The scene's own title takes precedence."""
    headline = text_at(scene.title or title, time_us, language)
    caption = strip_emphasis(text_at(scene.caption, time_us, language))
    return join_sentences([headline, caption, join_rows(scene.description).in_(language)])


def join_sentences(texts: Iterable[str]) -> str:
    """Join texts, with a period after each but the last, unless it has its own punctuation.

    >>> join_sentences(["Who leads?", "", "n1 wins", "n1: leader"])
    'Who leads? n1 wins. n1: leader'
    """
    paragraph = ""
    for text in filter(None, map(str.strip, texts)):
        if paragraph.endswith(tuple(".?!:")):
            paragraph += " "
        elif paragraph and not paragraph.endswith(tuple("。？！：")):
            paragraph += FULL_STOP.zh if _HAN.search(paragraph) else FULL_STOP.en
        paragraph += text
    return paragraph


def escape_alternative(text: str) -> str:
    """Return a text for an attribute. Keys and values may have characters that XML forbids."""
    return escape(NOT_IN_XML.sub(" ", text))


def mark_chinese(text: str) -> str:
    """Return the attribute that lets a screen reader pronounce a Chinese text, if it is one."""
    return f' lang="{language_tag("zh")}"' if _HAN.search(text) else ""


def read_alternative(svg: str) -> str:
    """Return the alternative text of an SVG, which an `<img>` around it has to repeat.

    >>> read_alternative('<svg role="img" aria-label="a &lt; b"></svg>')
    'a < b'
    """
    match = _LABEL.search(svg) or _TITLE.search(svg)
    return unescape(match[1]) if match else ""
