"""Compare an assignment's name with the name of a column in a gradebook.

Case, spaces and punctuation do not matter, except inside a number.

Left out: splitting Chinese text into words. A run of Chinese characters counts as one word.
"""

import re
from unicodedata import normalize

_CHINESE = r"[\u3040-\u30ff\u3400-\u9fff]"
"""Chinese and Japanese characters, which need no space next to a word in another script."""
_ALPHANUMERIC = rf"(?!{_CHINESE})[^\W_]"
_NAME_CONTINUATION = rf"[-_.]{_ALPHANUMERIC}|\s+\d|[\W_]*(?:q|questions?|part|第)\s*\d"
"""Text after a name that makes it another assignment's name: core-q1, Core (Q1), core 2."""


def is_same_name(assignment: str, column: str) -> bool:
    """Return True if the names differ only in how they are written.

    >>> [is_same_name("hw10", column) for column in ("HW 10", "hw1.0", "hw1-0")]
    [True, False, False]
    """
    symbols = _split_symbols(assignment)
    return bool(symbols) and symbols == _split_symbols(column)


def is_named_in(assignment: str, column: str) -> bool:
    """Return True if the column's name contains the assignment's name as whole words.

    >>> [is_named_in("core", column) for column in ("Week 1: Core", "Score", "core-q1")]
    [True, False, False]
    """
    symbols = _split_symbols(assignment)
    if not symbols:
        return False
    # Any punctuation may separate the symbols, but no letter of their script may touch the ends.
    name = r"[\W_]*".join(map(re.escape, symbols))
    before = _script_of(symbols[0])
    after = _script_of(symbols[-1])
    matches = re.findall(
        rf"(?<!{before}){name}(?!{after}|{_NAME_CONTINUATION})", _normalize_name(column)
    )
    return any(is_same_name(assignment, match) for match in matches)


def _split_symbols(name: str) -> list[str]:
    """Return the single letters and the whole numbers of a name."""
    return re.findall(r"\d+(?:\.\d+)*|[^\W_]", _normalize_name(name))


def _normalize_name(name: str) -> str:
    return normalize("NFKC", name).casefold()


def _script_of(symbol: str) -> str:
    """Return a pattern for the characters that would form one word with this symbol."""
    return _CHINESE if re.match(_CHINESE, symbol) else _ALPHANUMERIC
