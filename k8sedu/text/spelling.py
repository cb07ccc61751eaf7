"""Find the known word that is closest to an unknown one.

If a file contains `mem=8Gi` instead of `memory=8Gi`, the error should suggest the right word. Case,
spaces and underscores are ignored. The match may be an abbreviation, a word with the same letters
in a different order, or a word that shares most of its letters. Some words are not typing errors
but synonyms, such as `ram` for memory. Callers pass these in `also`.

Source: Python's difflib (Ratcliff and Obershelp's matching of sequences).
"""

from collections.abc import Iterable, Mapping
from difflib import get_close_matches
from unicodedata import normalize

MIN_SIMILARITY = 0.75
"""Minimum similarity of two words: three quarters of their letters match, in the same order."""
MIN_ABBREVIATION_LENGTH = 3
"""Minimum length of an abbreviation: the first letters of a word."""


def fold_word(word: str) -> str:
    """Normalize a word for comparison: only letters and digits, in lower case, with full-width
    characters converted.

    >>> fold_word("CPU Milli "), fold_word("cpu_milli"), fold_word("Ｐｏｄ")
    ('cpumilli', 'cpumilli', 'pod')
    """
    return "".join(filter(str.isalnum, normalize("NFKC", word).casefold()))


def nearest(
    word: str,
    known: Iterable[str],
    also: Mapping[str, str] | None = None,
    *,
    cutoff: float = MIN_SIMILARITY,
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
    typed = fold_word(word)
    originals = {fold_word(candidate): candidate for candidate in known}
    if also and typed in also:
        return also[typed]
    completions = (
        [candidate for candidate in originals if candidate.startswith(typed)]
        if len(typed) >= MIN_ABBREVIATION_LENGTH
        else []
    )
    anagrams = [candidate for candidate in originals if sorted(candidate) == sorted(typed)]
    matches = [*anagrams, *completions, *get_close_matches(typed, originals, n=1, cutoff=cutoff)]
    return originals[matches[0]] if matches else ""


def guess_intended_name(name: str, known_names: Iterable[str]) -> str:
    """Return the known name that a programmer probably meant, or an empty string. Unlike `nearest`,
    this also finds a name of which only the first or the last words were typed.

    >>> (
    ...     guess_intended_name("leader", ["crash", "become_leader"]),
    ...     guess_intended_name("time", ["time_ms", "time_us"]),
    ... )
    ('become_leader', 'time_ms')
    """
    names = list(known_names)
    equivalents = (
        candidate
        for candidate in names
        if fold_word(candidate) in {fold_word(name), f"{fold_word(name)}s"}
    )
    prefix_matches = (candidate for candidate in names if candidate.startswith(f"{name}_"))
    suffix_matches = (candidate for candidate in names if candidate.endswith(f"_{name}"))
    return (
        next(equivalents, "")
        or next(prefix_matches, "")
        or nearest(name, names)
        or next(suffix_matches, "")
    )
