"""The words on a lab's buttons as script lines, and the nearest lines for an unknown word.

A system has a table from a phrase to the line that it stands for:

    PHRASES = {"switch NAME off": "crash NAME", "heal [the] network": "heal"}

A word in capitals is an argument, and words in brackets can be left out. The first phrase that
matches wins. A run stores the line, so nothing after the parser knows about phrases.
"""

import re
from collections.abc import Iterable, Mapping
from difflib import get_close_matches
from functools import cache

from k8sedu.text.spelling import nearest

type Phrases = Mapping[str, str]

MAX_SUGGESTIONS = 3
_WAITING = re.compile(r"(wait|sleep|keep running)\b|run( for| until| [0-9]|$)", re.IGNORECASE)
_ARGUMENT = re.compile(r"\b[A-Z][A-Z_]+\b")
_TOKEN = re.compile(r"\[[^]]+]|\S+")
"""One part of a phrase: a word, or optional words in brackets."""
_WORD = r'(?:"(?:[^"\\]|\\.)*"|(?!until\s)[^\s"]+)'
"""The value of an argument: a quoted text, or any word but `until`."""


def rephrase(text: str, phrases: Phrases) -> list[str]:
    """Return the line that a phrase stands for, once for each of its names. Any other text stays.

    >>> rephrase("Isolate n1 n2 until 2s", {"isolate NAME": "partition NAME"})
    ['partition n1 until 2s', 'partition n2 until 2s']
    """
    for phrase, line in phrases.items():
        # In the pattern, every word ends with a space, even the last.
        if match := _compile_phrase(phrase).fullmatch(f"{text} "):
            arguments = match.groupdict(default="")
            # "partition NAME" becomes "partition {NAME} {until}".
            template = _ARGUMENT.sub(r"{\g<0>}", line) + " {until}"
            # A phrase without a name still gives one line.
            names = arguments.get("NAME", "").replace(",", " ").split() or [""]
            return [template.format_map(arguments | {"NAME": name}).strip() for name in names]
    return [text]


def suggest_lines(word: str, lines: Iterable[str]) -> str:
    """Return the few lines whose first word is nearest to an unknown one, to follow "expected".

    >>> suggest_lines("crahs", ["crash NAME", "heal"])
    "'crash NAME'"
    """
    by_verb: dict[str, list[str]] = {}
    for line in dict.fromkeys(lines):
        by_verb.setdefault(line.split()[0], []).append(line)
    if verb := nearest(word, by_verb):
        return " or ".join(map(repr, by_verb[verb][:MAX_SUGGESTIONS]))
    verbs = get_close_matches(word.lower(), by_verb, n=MAX_SUGGESTIONS, cutoff=0)
    examples = " or ".join(repr(by_verb[verb][0]) for verb in verbs)
    return f"a line such as {examples} (see “Faults and script lines” in the manual)"


def explain_waiting(text: str) -> str:
    """Return the error for an unknown line that only lets time pass, or else an empty text."""
    if not _WAITING.match(text):
        return ""
    return (
        f"{text!r} is not a line, because time passes by itself; give the next line a time,"
        " as in 'at 5s …', or set the run's duration"
    )


@cache
def _compile_phrase(phrase: str) -> re.Pattern[str]:
    pattern = "".join(map(_translate_token, _TOKEN.findall(phrase)))
    return re.compile(rf"{pattern}(?P<until>until\s.*)?", re.IGNORECASE)


def _translate_token(token: str) -> str:
    """Return the pattern of one part of a phrase, with the space after it."""
    if token == "NAME":
        # Only this argument can be several words, one for each target.
        return rf"(?P<NAME>(?:{_WORD}\s+)+?)"
    if _ARGUMENT.fullmatch(token):
        return rf"(?P<{token}>{_WORD})\s+"
    words = "".join(rf"{re.escape(word)}\s+" for word in token.strip("[]").split())
    return f"(?:{words})?" if token.startswith("[") else words
