"""Find the code page of a text that is not in UTF-8.

Excel saves plain CSV in the code page of Windows, but the file does not name this code page. The
package `chardet`, which is loaded on first use, compares the text with the statistics of many
languages. It has learned them from prose, and a class list may have only two names. So readings
with words that no name can be, such as `MŸller` or `J鰎g`, rank last, whatever their statistics.

A *page* is a code page, and a *reading* is the text that the bytes give in one of them.

The result is a guess, so callers must tell the user, or ask.

>>> names = {"gbk": "王小明", "cp949": "김민준", "cp1254": "Ayşe Yılmaz", "cp1250": "Petr Dvořák"}
>>> [code_pages(name.encode(page))[0] for page, name in names.items()]
['gb18030', 'cp949', 'cp1254', 'cp1250']
>>> code_pages(bytes(range(128, 256)))
()

Source: https://chardet.readthedocs.io; the WHATWG Encoding Standard (labels).
Left out: code pages outside `PAGES`, unless the detector ranks one first.
"""

import codecs
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from typing import NamedTuple

from k8sedu.host.installing import install_hint_for_packages
from k8sedu.text.decoding import TextInputError
from k8sedu.text.personal_names import (
    family_name_share,
    is_misspelled,
    main_language_share,
    words_of,
)

PAGES = {
    "cp1252": "Windows-1252",
    "gb18030": "Chinese (GBK)",
    "cp950": "Chinese (Big5)",
    "cp1250": "Windows-1250",
    "cp949": "Korean (Windows-949)",
    "cp932": "Japanese (Shift JIS)",
    "cp1251": "Cyrillic (Windows-1251)",
    "cp1254": "Turkish (Windows-1254)",
    "cp1257": "Baltic (Windows-1257)",
    "cp1253": "Greek (Windows-1253)",
    "cp1255": "Hebrew (Windows-1255)",
    "cp1256": "Arabic (Windows-1256)",
    "cp874": "Thai (Windows-874)",
    "cp1258": "Vietnamese (Windows-1258)",
    "mac_roman": "Mac OS Roman",
    "cp850": "DOS (850)",
    "iso8859_2": "ISO 8859-2",
    "cp852": "DOS (852)",
    "cp866": "Cyrillic (DOS 866)",
    "koi8_r": "Cyrillic (KOI8-R)",
    "euc_jp": "Japanese (EUC-JP)",
}
"""Code page → a name that the user understands. Of two that fit equally well, the first wins."""
LATIN = ("cp1252", "cp1250", "mac_roman", "cp850")
"""The usual code pages for the Latin alphabet."""
WEIGHTS = {
    **dict.fromkeys(PAGES, 1.0),
    **dict.fromkeys(("iso8859_2", "cp852", "cp866", "koi8_r", "euc_jp"), 0.7),
    "cp1252": 1.7,
    "cp1250": 1.2,
}
"""Code page → how common it is. Those below 1 are not what Excel writes by default."""
MIN_CONFIDENCE = 0.08
"""The detector's confidence from which a code page outside `PAGES` is considered."""
USUAL_WEIGHT = 1.7
UNLISTED_WEIGHT = 0.3
FAMILY_NAME_FIRST = ("gb18030", "cp950", "cp949")
"""Code pages that accept nearly any pair of bytes, and whose names begin with the family name."""
NAMED_PAGE: ContextVar[str] = ContextVar("named_page", default="")
"""The code page that the user has named for the tables of the current command, if any."""
CLOSE_SCORE_RATIO = 0.5
"""A reading with at least this share of the best score fits about equally well."""
SAMPLE_BYTES = 8_000
_CELLS = re.compile(rb'[^\x00-\x1f,;"]+')
"""Matches a cell of a CSV file: the bytes between separators, quotes and control characters."""
_LABELS = {"x-gbk": "gbk", "x-sjis": "cp932", "windows-31j": "cp932", "macintosh": "mac_roman"}
"""Names of encodings on the web → Python's names."""
_SUPERSETS = {
    "big5": "cp950",
    "euc_kr": "cp949",
    "gb2312": "gb18030",
    "gbk": "gb18030",
    "iso8859-1": "cp1252",
    "iso8859-9": "cp1254",
    "shift_jis": "cp932",
    "tis-620": "cp874",
}
"""A standard → the code page that Windows writes under its name, with additional letters."""


class NoDetectorError(TextInputError):
    """The encoding of a text is unknown, and chardet is not installed."""

    @classmethod
    def about(cls, subject: str, alternative: str = "") -> NoDetectorError:
        """Return the error for a text, with what the user can do instead of installing chardet."""
        choice = f"{alternative}, or " if alternative else ""
        return cls(
            f"{subject} is not in UTF-8; {choice}install chardet to detect the encoding:"
            f" {install_hint_for_packages('chardet')}"
        )


class Reading(NamedTuple):
    """How well a code page fits a text."""

    page: str
    text: str
    """A sample of the cells with letters beyond ASCII."""
    misspelled: int
    """The number of words in the sample that cannot be names."""
    score: float
    """The detector's confidence, weighted by how usual the code page and the family names are."""

    def is_close_to(self, best: Reading) -> bool:
        """Return whether this reading fits about as well as the best one."""
        return self.misspelled <= best.misspelled and self.score >= CLOSE_SCORE_RATIO * best.score


@lru_cache(maxsize=8)
def readings(data: bytes, usual: tuple[str, ...] = ()) -> tuple[Reading, ...]:
    """Return the plausible readings of a text, with the best one first. No two are the same.

    Args:
        data: a text that is not in UTF-8.
        usual: code pages that are more likely than others for this kind of text.
    """
    sample = _sample_non_ascii_cells(data)
    guesses = _detect_encodings(sample)
    # Several encodings may give the same text, so the text identifies a guess. In reverse order,
    # the highest confidence is written last and wins.
    confidences = {_try_decode(sample, page): confidence for page, confidence in reversed(guesses)}
    readings_by_text: dict[str, Reading] = {}
    unlisted = [page for page, confidence in guesses[:1] if confidence >= MIN_CONFIDENCE]
    for page in dict.fromkeys((*usual, *PAGES, *unlisted)):
        text = _try_decode(sample, page)
        if not text or text in readings_by_text or not _try_decode(data, page):
            continue
        words = words_of(text)
        misspelled = sum(is_misspelled(word, page) for word in words)
        # The detector gives no confidence at all to some readings of a single name.
        score = (confidences.get(text, 0) + 0.005) * _compute_prior_weight(words, page, usual)
        readings_by_text[text] = Reading(page, text, misspelled, score)
    plausible = (
        reading
        for reading in readings_by_text.values()
        if reading.misspelled <= len(words_of(reading.text)) / 2
    )
    return tuple(sorted(plausible, key=lambda reading: (reading.misspelled, -reading.score)))


def code_pages(data: bytes, latin_pages: Sequence[str] = ()) -> tuple[str, ...]:
    """Return the possible code pages of text that is not UTF-8, with the best match first.
    `latin_pages` are more likely than others.
    """
    return tuple(reading.page for reading in readings(data, tuple(latin_pages)))


def find_equally_likely_page(data: bytes, page: str) -> str:
    """Return a different code page that fits the text about equally well but produces different
    letters, or an empty string.

    >>> name = "Noè".encode("cp1252")
    >>> find_equally_likely_page(name, "cp1252"), name.decode("cp1250")
    ('cp1250', 'Noč')
    >>> find_equally_likely_page("Dvořák".encode("cp1250"), "cp1250")
    ''
    """
    text = _try_decode(_sample_non_ascii_cells(data), page)
    page_reading = next((reading for reading in readings(data) if reading.text == text), None)
    others = (other for other in readings(data) if other.text != text)
    return next(
        (other.page for other in others if page_reading is None or other.is_close_to(page_reading)),
        "",
    )


def page_named(name: str) -> str:
    """Return the code page for the name of an encoding, as a user or a web page writes it.

    >>> [page_named(name) for name in ("Windows-874", "EUC-KR", "1254", "latin1", "UTF-8")]
    ['cp874', 'cp949', 'cp1254', 'cp1252', 'utf-8']

    Raises:
        TextInputError: there is no such encoding.
    """
    label = name.strip().lower()
    # "windows-1252", "dos 850" and "1254" become "cp1252", "cp850" and "cp1254".
    label = re.sub(r"^(?:windows|dos)?[- ]?(\d+)$", r"cp\1", _LABELS.get(label, label))
    try:
        page = codecs.lookup(label).name
        "a".encode(page)  # fails for codecs that are not for text, such as base64
    except LookupError, ValueError:
        raise TextInputError(
            f"got the encoding {name!r}, expected a name such as utf-8, cp1252, gbk or cp949"
        ) from None
    return _SUPERSETS.get(page, page)


@contextmanager
def use_code_page(encoding: str) -> Iterator[None]:
    """Within this context, read tables that are not in Unicode in this encoding, without a guess.

    Raises:
        TextInputError: there is no such encoding.
    """
    token = NAMED_PAGE.set(page_named(encoding))
    try:
        yield
    finally:
        NAMED_PAGE.reset(token)


def _compute_prior_weight(words: Sequence[str], page: str, usual_pages: Sequence[str]) -> float:
    """Return how likely these words are in a list of names, which the detector cannot know."""
    weight = USUAL_WEIGHT if page in usual_pages else WEIGHTS.get(page, UNLISTED_WEIGHT)
    if page in FAMILY_NAME_FIRST:
        # Without words, the text has only punctuation, which is a letter in the other code pages.
        share = family_name_share(words) if words else 0.75
        # The factor goes from 0.2 without any common family name to 8.2 if all words have one.
        weight *= 0.2 + 8 * share**2
    # Names begin with a capital, so a word such as "šzlem" suggests a garbled one.
    uncapitalized = sum(word[0].islower() and not word[0].isascii() for word in words)
    return weight * main_language_share(words) * 0.3 ** min(uncapitalized, 2)


def _sample_non_ascii_cells(data: bytes) -> bytes:
    """Return the different cells that are not ASCII. Ids and addresses would only dilute them."""
    sample = bytearray()
    for cell in dict.fromkeys(_CELLS.findall(data)):
        if not cell.isascii() and len(sample) < SAMPLE_BYTES:
            sample += cell + b" "
    return bytes(sample)


def _detect_encodings(sample: bytes) -> list[tuple[str, float]]:
    """Return the detector's encodings, each with its confidence, the most likely one first."""
    try:
        import chardet
    except ImportError:
        raise NoDetectorError.about("the text") from None
    guesses = chardet.detect_all(sample, ignore_threshold=True)
    return [(guess["encoding"], guess["confidence"]) for guess in guesses if guess["encoding"]]


def _try_decode(data: bytes, page: str) -> str:
    """Return the decoded text, or an empty string if a byte is not valid in this code page."""
    try:
        text = data.decode(page)
    except UnicodeError, LookupError:
        return ""
    # Some code pages decode these bytes to control characters, which no real text has.
    return "" if re.search("[\x80-\x9f]", text) else text
