"""The faults of a script as a note below a picture that has no time axis to mark them on."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import NamedTuple

from k8sedu.language import Words, join_with_commas, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.stage.scenes.text_metrics import fit, widest, wrap

HEADING = Words("In this run", "本次运行")
LONGEST = 1_300
"""In a wider note, the events of one kind share an entry."""


class ScriptEvent(NamedTuple):
    """A fault, a repair or a command."""

    time_us: int
    kind: str | Words
    text: str | Words
    targets: tuple[str, ...] = ()


def describe_script(events: Sequence[ScriptEvent], parts: str) -> Description:
    """Return the row that is both drawn and read aloud, or none for a run without events.

    >>> crashes = [ScriptEvent(1_000_000 * n, "crash", f"n{n} crashes") for n in range(1, 30)]
    >>> describe_script([*crashes, ScriptEvent(40_000_000, "heal", "heal")], "")[0].text.en
    'In this run: n1 crashes at 1 s (+28 similar), heal at 40 s'
    """
    entries = [_summarize_events([event]) for event in events]
    if widest(join_with_commas(entries)) > LONGEST:
        by_kind: dict[str | Words, list[ScriptEvent]] = {}
        for event in events:
            by_kind.setdefault(event.kind, []).append(event)
        entries = list(map(_summarize_events, by_kind.values()))
    return (StateRow(HEADING, tuple(map(Fact, entries)), parts),) if entries else ()


def _summarize_events(events: Sequence[ScriptEvent]) -> Words:
    first, *others = events
    entry = say("{e} at {t}", "{t} 时 {e}", e=first.text, t=duration(first.time_us))
    if not others:
        return entry
    return say("{e} (+{n} similar)", "{e}（另有 {n} 次同类）", e=entry, n=len(others))


def wrap_script(rows: Description, width: float) -> list[Words]:
    """Return the lines of a note, in both languages."""
    lines: list[Words] = []
    for row in rows:
        columns = (wrap(text, width) for text in row.text)
        lines += (fit(Words(*pair), width) for pair in zip_longest(*columns, fillvalue=" "))
    return lines
