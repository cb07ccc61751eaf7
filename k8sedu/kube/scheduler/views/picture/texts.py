"""Fit a text into a few lines, separately for each language."""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import zip_longest

from k8sedu.language import Words, join_with_commas
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.scenes.text_metrics import fit, text_width, wrap

LINE = 16.0
CLAUSE_WIDTHS = (240, 180, 140, 110, 90)
"""The widths to which clauses are cut, in the order in which they are tried."""
MIN_WIDTH_WITH_ENDING = 140
"""A narrower clause keeps only its beginning, since a taint's effect would leave no key."""
KEY_PREFIX = re.compile(r"[a-z0-9-]+(?:\.[a-z0-9-]+)+/")
"""The domain in the key of a label or a taint, such as `node.kubernetes.io/`."""
SEMICOLON = Words("; ", "；")


def join_clauses(clauses: Iterable[str | Words]) -> Words:
    """Return clauses with semicolons between them."""
    return join_with_commas(clauses, SEMICOLON)


@lru_cache(maxsize=1024)
def break_lines(text: Words, room: float, most: int, *briefs: Words) -> tuple[Words, ...]:
    """Return at most `most` lines. If the text needs more, the first brief that fits is used.
    The key of a label or a taint keeps its prefix unless that costs a line.

    >>> [line.en for line in break_lines(Words("no CPU; no RAM left", "不足"), 90, 2)]
    ['no CPU', 'no RAM left']
    """
    # `Words` is a pair, so this gives all English wordings, and then all Chinese ones.
    languages = zip(text, *briefs, strict=True)
    lines = (_break_first_fitting(wordings, room, most) for wordings in languages)
    return tuple(Words(*pair) for pair in zip_longest(*lines, fillvalue=" "))


@lru_cache(maxsize=256)
def fit_clauses(clauses: tuple[Words, ...], room: float, most: int) -> tuple[Words, ...]:
    """Return at most `most` lines. Long clauses are cut, and then the last are counted.

    >>> notes = Words("dedicated=batch:NoSchedule", "污点"), Words("disk=ssd", "disk=ssd")
    >>> fit_clauses(notes, 160, 1)[0].en.endswith("…; disk=ssd")
    True
    """
    widths = [room, *(width for width in CLAUSE_WIDTHS if width < room)]
    shorter_texts = [
        join_clauses(_cut_clause(clause, width) for clause in clauses) for width in widths
    ]
    for count in range(len(clauses) - 1, 0, -1):
        first_clauses = [_cut_clause(clause, CLAUSE_WIDTHS[-1]) for clause in clauses[:count]]
        shorter_texts.append(join_clauses([*first_clauses, f"+{len(clauses) - count}"]))
    return break_lines(join_clauses(clauses), room, most, *shorter_texts)


def _cut_clause(clause: Words, width: float) -> Words:
    """Shorten a clause in the middle, because its end has a taint's effect or a label's value."""
    texts = map(_drop_prefixes, clause)
    if width < MIN_WIDTH_WITH_ENDING:
        return Words(*(fit(text, width) for text in texts))
    return Words(*(label_name(text, width) for text in texts))


def _drop_prefixes(text: str) -> str:
    return KEY_PREFIX.sub("…/", text)


def _break_text(text: str, room: float, max_lines: int) -> list[str]:
    """Return no lines if the text does not fit."""
    if text_width(text) <= room:
        return [text]
    for lines in (_pack_clauses(text, room), wrap(text, room)):
        if len(lines) <= max_lines and max(map(text_width, lines)) <= room:
            return lines
    return []


def _break_first_fitting(wordings: Sequence[str], room: float, max_lines: int) -> list[str]:
    for text in wordings:
        if lines := _break_text(_drop_prefixes(text), room, max_lines):
            # Restore the prefixes if that takes no more lines.
            return _break_text(text, room, len(lines)) or lines
    # No wording fits, so the last one is cut off.
    lines = wrap(_drop_prefixes(wordings[-1]), room)
    limited_lines = [*lines[: max_lines - 1], " ".join(lines[max_lines - 1 :])]
    return [fit(line, room) for line in limited_lines if line]


def _pack_clauses(text: str, room: float) -> list[str]:
    """Break a text only at semicolons."""
    semicolon = SEMICOLON.zh if SEMICOLON.zh in text else SEMICOLON.en
    lines: list[str] = []
    for clause in text.split(semicolon):
        if lines and text_width(lines[-1] + semicolon + clause) <= room:
            lines[-1] += semicolon + clause
        else:
            lines.append(clause)
    return lines
