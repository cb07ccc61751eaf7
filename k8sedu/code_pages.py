"""Guess the code page of a table from its characters.

Excel saves plain CSV in the code page of Windows, but the file does not name this code page.
Chinese text is
easy to recognize: its characters are pairs of high bytes, and nearly all of them are among the few
thousand common ones. Accented Western letters are single high bytes between ASCII letters. The same
byte often represents a different letter in Central Europe (ø and ř, è and č), so each word is
compared with the
names of each language: no one is called Dvoøák. If two code pages fit equally well, the Western
European one comes first, and `equal_page` returns the other. A wrong code page also produces odd
letters: Müller, saved on an old Mac, is MŸller on Windows. The result is a guess, so callers must
notify the user.

>>> [
...     code_pages(text.encode(page))[0]
...     for text, page in (
...         ("王小明", "gbk"),
...         ("陳大文", "big5"),
...         ("Müller", "cp1252"),
...         ("Dvořák", "cp1250"),
...     )
... ]
['gb18030', 'big5', 'cp1252', 'cp1250']
>>> [code_pages("Jörg Müller".encode(page))[0] for page in ("cp1252", "mac_roman", "cp850")]
['cp1252', 'mac_roman', 'cp850']
>>> code_pages(bytes(range(128, 256)))
()

Source: GB 2312 (rows 16 to 55 are the common characters), Big5 (A440 to C67E), Microsoft's code
pages 850 (DOS), 1250 and 1252, Mac OS Roman.
Left out: Cyrillic, Greek, Japanese and Korean code pages; save such a table as UTF-8.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

COMMON, ALL_BUT_FEW = 0.7, 0.9
"""Minimum share of common characters in a Chinese text, and of GB 2312 characters in names.
"""
_PAIRS = {
    "gb18030": (
        re.compile(rb"[\x81-\xfe][\x40-\x7e\x80-\xfe]"),
        re.compile(rb"[\xa1-\xa3\xb0-\xd7][\xa1-\xfe]|\xa8[\x40-\xfe]"),
    ),
    "big5": (
        re.compile(rb"[\x81-\xfe][\x40-\x7e\xa1-\xfe]"),
        re.compile(rb"[\xa1-\xc6][\x40-\x7e\xa1-\xfe]"),
    ),
}
"""Code page → patterns for a two-byte character and for a common one."""
_GB2312 = re.compile(rb"[\xa1-\xa3\xb0-\xf7][\xa1-\xfe]|\xa8[\xa1-\xbf]")
_WORDS = re.compile(rb"[A-Za-z]*(?:[\x80-\xff]+[A-Za-z]*)+")
LATIN = ("cp1252", "cp1250", "mac_roman", "cp850")
"""The European code pages, with the most likely one first."""
ACCENTED = 0.5
"""Maximum share of accented letters in words with accents. In a Russian text with the wrong code
page, all letters are accented.
"""
_PUNCTUATION = "’‘“”„–—…€«»´`·°§"
_NEVER_WITHIN = "‘“”„–—…€§·"
"""Characters that appear between words but not between two letters."""
_CONSONANTS = frozenset("bcdfghjklmnpqrstvwxz")
_SOFT, _RARE = frozenset("šžźżľ"), frozenset("îâûõ")
"""Consonants that normally have a vowel next to them, and letters that are rare in names. With the
wrong code page, ö, ü and ø turn into these.
"""
_NAMES = {
    "Croatian, Slovenian": r"(?:[a-zčćšž]|đ(?!$))+",
    "Czech": r"(?:[a-záčéěíňóšťúýž]|ď(?!s)|ř(?!r)|(?<!^)ů)+",
    "Danish, Norwegian": r"(?:[a-zåéö]|ø(?![áíý])|(?<![aeiou])æ(?!$))+",
    "French": r"(?:[a-zàâçéêôùûœ]|î(?=[a-z])|è(?=[b-df-hj-np-tv-z]+e|s$)|(?<=[aeouéè])[ëïü])+",
    "German, Swedish, Finnish": r"[a-zäöüßåé]+",
    "Hungarian": r"(?:[a-záéíóöúü]|[őű](?![aeo]))+",
    "Icelandic": r"þ?(?:[a-záéíóöúý]|(?<!^)ð|(?<!i)æ(?!$))+",
    "Italian": r"[a-z]+(?:[àéìòù]|(?<=[os])è)",
    "Polish": r"(?:[a-ząćłóśźż]|(?<!^)ę|(?<!^)ń(?![aeiou]))+",
    "Portuguese": r"(?:[a-záàâçéêíóôú]|ã(?=[oe])|õ(?=e))+",
    "Romanian": r"(?:[a-zăşţ]|[âî](?=[a-z]))+",
    "Slovak": r"(?:[a-záäčďéíľňóôšťúýž]|[ĺŕ](?=[b-z]))+",
    "Spanish": r"(?:[a-záéíóúü]|ñ(?=[aeiouáéíóú]))+",
}
"""Language → the pattern of its names: their letters, and the positions of letters that the wrong
code page produces elsewhere (`ñ` before a vowel, `ã` before o and e).
"""
_LANGUAGES = tuple(re.compile(form) for form in _NAMES.values())


def code_pages(data: bytes, latin_pages: Sequence[str] = LATIN) -> tuple[str, ...]:
    """Return the possible code pages of text that is not UTF-8, with the best match first."""
    chinese, latin = _chinese(data), _latin(data, latin_pages)
    return (*chinese, *latin) if any(map(_is_foreign, _WORDS.findall(data))) else (*latin, *chinese)


def _is_foreign(word: bytes) -> bool:
    """Return whether a word looks Chinese: more than two high bytes, or exactly two and no
    others.
    """
    high = sum(byte > 127 for byte in word)
    return high > 2 or high == len(word) == 2


def _chinese(data: bytes) -> list[str]:
    readings = {}
    for page, (pair, common) in _PAIRS.items():
        pairs = pair.findall(data)
        if (
            pairs
            and (_share(common, pairs) >= COMMON or (page == "gb18030" and _are_names(pairs)))
            and _decoded(data, page)
        ):
            readings[page] = _share(common, pairs)
    return sorted(readings, key=lambda page: -readings[page])


def _are_names(pairs: list[bytes]) -> bool:
    """Return whether these are GB 2312 characters, including rarer ones such as 婷 and 昊. Russian
    text would match, too, but all its bytes are high.
    """
    low = sum(byte < 0xC0 for byte in b"".join(pairs))
    return _share(_GB2312, pairs) >= ALL_BUT_FEW and low >= len(pairs) / 5


def _share(form: re.Pattern[bytes], pairs: list[bytes]) -> float:
    return sum(map(bool, map(form.fullmatch, pairs))) / len(pairs)


def _latin(data: bytes, pages: Sequence[str]) -> list[str]:
    words = _WORDS.findall(data)
    letters = b"".join(words)
    if sum(byte >= 0xC0 for byte in letters) > ACCENTED * len(letters):
        return []
    fitting = (page for page in pages if all(map(_is_western, set(_decoded(data, page) or "¤"))))
    return sorted(fitting, key=lambda page: _strangeness(words, page))


def equal_page(data: bytes, page: str) -> str:
    """Return a different code page that fits the text equally well but produces different letters,
    or an empty string.

    >>> name = "Møller".encode("cp1252")
    >>> equal_page(name, "cp1252"), name.decode("cp1250")
    ('cp1250', 'Mřller')
    >>> equal_page("Dvořák".encode("cp1250"), "cp1250")
    ''
    """
    words, text = _WORDS.findall(data), _decoded(data, page)
    others = (other for other in _latin(data, LATIN) if _decoded(data, other) != text)
    best = next(others, "") if page in LATIN else ""
    return best if best and _strangeness(words, best) <= _strangeness(words, page) else ""


def _strangeness(words: list[bytes], page: str) -> tuple[int, int]:
    """Return two numbers that are lower for a better reading: the suspicious letters and the words
    that fit no language, and the words that are not in the main language.
    """
    names = {word.decode(page) for word in words}
    fits = [[form.fullmatch(name.lower()) is not None for form in _LANGUAGES] for name in names]
    strange = sum(map(_odd_letters, names)) + sum(not any(known) for known in fits)
    return strange, len(names) - max(map(sum, zip(*fits, strict=True)), default=0)


def _odd_letters(word: str) -> int:
    """Count letters in unusual places: a capital or a dash inside a word, or š between
    consonants.
    """
    return sum(map(_is_odd, word, word[1:], f"{word[2:]} "))


def _is_odd(before: str, letter: str, after: str) -> bool:
    if letter.isascii() or not before.isalpha():
        return False
    if letter in _NEVER_WITHIN:
        return after.isalpha() or letter in "‘§"
    is_alone = letter in _SOFT and {before.lower(), after.lower()} <= _CONSONANTS
    return (
        is_alone or letter in _RARE or (letter.isupper() and (before.islower() or after.islower()))
    )


def _decoded(data: bytes, page: str) -> str:
    """Return the decoded text, or an empty string if a byte is not valid in this code page."""
    try:
        text = data.decode(page)
    except UnicodeDecodeError:
        return ""
    return "" if any("\x80" <= letter < "\xa0" for letter in text) else text


def _is_western(letter: str) -> bool:
    """Return whether a character is a Western letter or punctuation."""
    return (
        letter.isascii() or (letter.isalpha() and letter not in "ªºƒˆ˜") or letter in _PUNCTUATION
    )
