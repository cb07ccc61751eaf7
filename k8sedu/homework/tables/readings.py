r"""Find the encoding of a table if the file does not name it.

Excel writes plain CSV files in the code page of Windows. A single name gives few clues, because
its bytes can also be letters in another code page, or even in UTF-8. A guess is therefore reported
with an example. If the names could just as well be in another script, the user has to choose.

>>> [
...     count_garbled_words(name)
...     for name in ("姚平平", "Ҧƽƽ", "Jörg Müller", "J鰎g M黮ler", "ÀîÎ°", "Νίκος")
... ]
[0, 1, 0, 2, 1, 0]
"""

import io
import re
from collections.abc import Sequence

from k8sedu.text.code_pages import FAMILY_NAME_FIRST, PAGES, Reading, readings
from k8sedu.text.csv_tables import Column, count_matching_columns
from k8sedu.text.personal_names import (
    SURNAMES,
    family_name_share,
    is_misspelled,
    script_of,
    words_of,
)

__all__ = [
    "PAGES",
    "SURNAMES",
    "best_page",
    "find_cjk_code_page",
    "find_differing_word",
    "example",
    "find_best_readings",
    "is_accidental_utf8",
    "is_mixed",
    "count_garbled_words",
    "repair_double_encoding",
]

MAX_SAMPLED_LETTERS = 20_000
"""Maximum number of letters that are read to find the encoding of a text."""
MAX_ACCIDENTAL_UTF8_LETTERS = 100
"""A text with more non-ASCII letters than this cannot be valid UTF-8 by chance."""
LONGEST_EXAMPLE = 40
_MIXED = re.compile(
    rb"[A-Za-z][\xc3-\xc5][\x80-\xbf][A-Za-z]"
    rb"|(?<![\x80-\xff])(?:(?:[\xe0-\xef][\x80-\xbf]{2}){3}|(?:[\xce-\xd1\xd7-\xd9][\x80-\xbf]){5})"
)
"""Matches a UTF-8 letter within a Latin word, or a word of another script in UTF-8."""
_DOUBLE_ENCODED = re.compile("[\x00-\x7f]*[\xc2-\xf4][\x80-\xbf€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ]")
"""Matches a text whose first non-ASCII letter was saved in UTF-8 but read in Windows' code page."""


def count_garbled_words(text: str) -> int:
    """Return the number of words in a text that suggest a wrong encoding."""
    return sum(map(is_misspelled, words_of(text[:MAX_SAMPLED_LETTERS])))


def is_mixed(data: bytes) -> bool:
    """Return whether a text that is not valid UTF-8 has words in UTF-8, as joined files do."""
    return _MIXED.search(data) is not None


def find_best_readings(data: bytes, columns: Sequence[Column]) -> list[Reading]:
    """Return the best reading of a table, followed by those that fit about equally well. A reading
    whose header has more known columns always wins.
    """
    column_counts = {
        reading: count_matching_columns(io.StringIO(data.decode(reading.page)), columns)
        for reading in readings(data)
    }
    best = [
        reading for reading, count in column_counts.items() if count == max(column_counts.values())
    ]
    return [reading for reading in best if reading.is_close_to(best[0])]


def best_page(data: bytes, columns: Sequence[Column]) -> str:
    """Return the code page that fits a table best, or an empty string if none fits."""
    candidates = [] if b"\0" in data or is_mixed(data) else find_best_readings(data, columns)
    return candidates[0].page if candidates else ""


def find_differing_word(first: Reading, second: Reading) -> tuple[str, str]:
    """Return a word that differs between two readings, as it appears in each."""
    pairs = zip(first.text.split(" "), second.text.split(" "), strict=False)
    return next((pair for pair in pairs if pair[0] != pair[1]), (first.text, second.text))


def repair_double_encoding(text: str) -> str:
    r"""Repair UTF-8 text that was opened in Windows' code page and saved; return any other
    text unchanged.

    >>> repair_double_encoding("JÃ¼rgen, çŽ‹å°\x8fæ˜Ž"), repair_double_encoding("Jürgen, 王小明")
    ('Jürgen, 王小明', 'Jürgen, 王小明')
    """
    if not _DOUBLE_ENCODED.match(text):
        return text
    # Windows reads the bytes that cp1252 lacks as control characters, as Latin-1 does.
    try:
        return b"".join(
            letter.encode("latin-1" if "\x80" <= letter < "\xa0" else "cp1252") for letter in text
        ).decode()
    except UnicodeError:
        return text


def is_accidental_utf8(text: str, data: bytes) -> bool:
    """Return True if the text is probably not in UTF-8, although its bytes are valid. This can
    happen if it has only a few Chinese or Korean characters.

    >>> name = "姚平平".encode("gbk")
    >>> (
    ...     name.decode(),
    ...     is_accidental_utf8(name.decode(), name),
    ...     is_accidental_utf8("Ия", "Ия".encode()),
    ... )
    ('Ҧƽƽ', True, False)
    """
    continuation_bytes = len(data) - len(text)  # at least one for each non-ASCII letter
    if continuation_bytes >= MAX_ACCIDENTAL_UTF8_LETTERS:
        return False
    if not any(map(_is_unlike_a_name, words_of(text))):
        return False
    return bool(find_cjk_code_page(data))


def find_cjk_code_page(data: bytes) -> str:
    """Return the code page in which all words are Chinese or Korean names, or an empty string."""
    for page in FAMILY_NAME_FIRST:
        text = data.decode(page, "replace")
        if not count_garbled_words(text) and family_name_share(words_of(text)) == 1:
            return page
    return ""


def _is_unlike_a_name(word: str) -> bool:
    """Return True for a word with rare Greek or Cyrillic letters, with odd capitals, with only
    accented Latin letters, or that is otherwise misspelled.
    """
    if script_of(word) in {"LATIN", "CYRILLIC", "GREEK"} and not any(map(str.isascii, word)):
        is_rare = re.search("[\u0370-\u0385\u03cf-\u03ff\u0460-\u048f\u0492-\u052f]", word)
        return bool(is_rare) or not word.istitle() or script_of(word) == "LATIN"
    return is_misspelled(word)


def example(text: str) -> str:
    """Return a name by which the user can see whether the guess is right: one that looks wrong, if
    there is one.
    """
    cells: list[str] = [
        cell.strip() for cell in re.findall(r'[^\x00-\x1f,;"]+', text) if not cell.isascii()
    ]
    if not cells:
        return ""
    garbled = (cell for cell in cells[:MAX_ACCIDENTAL_UTF8_LETTERS] if count_garbled_words(cell))
    return next(garbled, cells[0])[:LONGEST_EXAMPLE]
