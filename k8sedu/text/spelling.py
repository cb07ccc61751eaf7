"""Find the known word that is closest to an unknown one.

If a file contains `mem=8Gi` instead of `memory=8Gi`, the error should suggest the right word. Case,
spaces and underscores are ignored. The match may be an abbreviation, a word with the same letters
in a different order, or a word that shares most of its letters. Some words are not typing errors
but synonyms, such as `ram` for memory. Callers pass these in `also`.

Source: Python's difflib (Ratcliff and Obershelp's matching of sequences).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from difflib import get_close_matches
from unicodedata import normalize

CLOSE = 0.75
"""Minimum similarity of two words: three quarters of their letters match, in the same order."""
SHORTEST = 3
"""Minimum length of an abbreviation: the first letters of a word."""


def folded(word: str) -> str:
    """Normalize a word for comparison: only letters and digits, in lower case, with full-width
    characters converted.

    >>> folded("CPU Milli "), folded("cpu_milli"), folded("Ｐｏｄ")
    ('cpumilli', 'cpumilli', 'pod')
    """
    return "".join(filter(str.isalnum, normalize("NFKC", word).casefold()))


def nearest(
    word: str, known: Iterable[str], also: Mapping[str, str] | None = None, *, cutoff: float = CLOSE
) -> str:
    """Return the most similar known word, or an empty string if none has a similarity of at least
    `cutoff` (1 means equal).

    >>> (
    ...     nearest("mem", ["cpu", "memory", "disk"]),
    ...     nearest("RAM", ["cpu", "memory"], {"ram": "memory"}),
    ...     nearest("zone", ["cpu"]),
    ... )
    ('memory', 'memory', '')
    """
    typed = folded(word)
    spelled = {folded(other): other for other in known}
    if also and typed in also:
        return also[typed]
    begun = (
        [other for other in spelled if other.startswith(typed)] if len(typed) >= SHORTEST else []
    )
    mixed = [other for other in spelled if sorted(other) == sorted(typed)]
    close = [*mixed, *begun, *get_close_matches(typed, spelled, n=1, cutoff=cutoff)]
    return spelled[close[0]] if close else ""


def intended(name: str, known: Iterable[str]) -> str:
    """Return the known name that a programmer probably meant, or an empty string. Unlike `nearest`,
    this also finds a name of which only the first or the last words were typed.

    >>> intended("leader", ["crash", "become_leader"]), intended("time", ["time_ms", "time_us"])
    ('become_leader', 'time_ms')
    """
    names = list(known)
    same = (other for other in names if folded(other) in {folded(name), f"{folded(name)}s"})
    beginning = (other for other in names if other.startswith(f"{name}_"))
    ending = (other for other in names if other.endswith(f"_{name}"))
    return next(same, "") or next(beginning, "") or nearest(name, names) or next(ending, "")
