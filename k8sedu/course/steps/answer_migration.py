"""Carry a stored answer over to a question whose choices were reworded or reordered.

An answer consists of positions, such as "the third choice". So it is stored with an outline of the
question as the reader saw it. If it is unclear which of today's choices the reader meant, the
question is asked again.

An outline's "right" is the correct answer. In a question of the type "rows", the reader assigns one
of the "places" to each row.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from difflib import SequenceMatcher
from typing import Any

from k8sedu.course.steps.forms import restore_latex

type Outline = Mapping[str, Any]
MIN_REWORDING_SIMILARITY = 0.4
"""The similarity from which one text counts as a rewording of another."""
WORD = re.compile(r"[\u4e00-\u9fff]|[^\W\u4e00-\u9fff]+")
"""Matches one Chinese character, or a word in any other script."""


def outline(form: Mapping[str, Any]) -> dict[str, Any]:
    """Return the parts of a question's form that give an answer its meaning."""
    kind = form["type"]
    labels = [
        restore_latex(item["label"]) for item in form.get("choices") or form.get("rows") or ()
    ]
    if kind == "choice":
        return {"type": kind, "labels": labels, "right": form["right"]}
    if kind == "order":
        return {"type": kind, "labels": labels, "right": list(range(len(labels)))}
    if kind == "rows":
        right = [row["right"] for row in form["rows"]]
        return {"type": kind, "labels": labels, "right": right, "places": form["places"]}
    return {"type": kind, "unit": form.get("unit", "")}


def similarity(one: str, other: str) -> float:
    """Return how alike two texts are, from 0 to 1: by their words, or by their letters if these
    differ only slightly, as after a correction.

    >>> similarity(
    ...     "two of five", "Two of <em>the</em> five"
    ... ) > MIN_REWORDING_SIMILARITY > similarity("two", "all")
    True
    """
    first, second = (re.sub(r"<[^>]+>", "", text).casefold() for text in (one, other))
    words = SequenceMatcher(None, WORD.findall(first), WORD.findall(second), autojunk=False)
    letters = SequenceMatcher(None, first, second, autojunk=False).ratio()
    return max(words.ratio(), letters if letters > 0.75 else 0)


def migrate_answer(answer: Any, before: Outline, now: Outline) -> Any:
    """Return what an answer to an earlier version of a question means today, or None.

    >>> before = {"type": "choice", "labels": ["two", "three", "all five"], "right": 1}
    >>> migrate_answer(2, before, {"type": "choice", "labels": ["All 5", "Two", "3"], "right": 2})
    0
    """
    if isinstance(answer, dict) or all(before.get(name) == now[name] for name in now):
        return answer  # a dictionary, such as the mark of a skipped question, has no positions
    if before.get("type") != now["type"] or "labels" not in now:
        return None
    migrations: dict[str, Callable[..., Any]] = {
        "choice": _migrate_choice,
        "order": _migrate_order,
        "rows": _migrate_rows,
    }
    try:
        return migrations[now["type"]](answer, before, now)
    except KeyError, IndexError, TypeError:  # a choice is gone, or the record is damaged
        return None


def _migrate_choice(answer: int, before: Outline, now: Outline) -> int:
    return _match_labels(before["labels"], now["labels"], (before["right"], now["right"]))[answer]


def _migrate_order(answer: list[int], before: Outline, now: Outline) -> list[int] | None:
    # A correct answer stays correct when the items are reworded.
    if answer == before["right"] and sorted(before["labels"]) != sorted(now["labels"]):
        return list(now["right"])
    pairs = _match_labels(before["labels"], now["labels"])
    order = [pairs[item] for item in answer if item in pairs]
    return order if len(order) == len(now["labels"]) else None


def _migrate_rows(answer: list[int], before: Outline, now: Outline) -> list[int]:
    # A correct answer stays correct when the rows are reworded.
    if answer == before["right"] and sorted(before["labels"]) != sorted(now["labels"]):
        return list(now["right"])
    old_row_of = _match_labels(now["labels"], before["labels"])
    new_place_of = _match_labels(before["places"], now["places"])
    return [new_place_of[answer[old_row_of[row]]] for row in range(len(now["labels"]))]


def _match_labels(
    old: Sequence[str], new: Sequence[str], right: tuple[int, int] | None = None
) -> dict[int, int]:
    """Return old position → new position. Equal labels are paired first, then the two right
    choices, then shortened or similar labels, and last those that have kept their position.
    """
    pairs: dict[int, int] = {}

    def add_pair(earlier: int, later: int) -> None:
        if earlier not in pairs and later not in pairs.values():
            pairs[earlier] = later

    scores = {(i, j): similarity(a, b) for i, a in enumerate(old) for j, b in enumerate(new)}
    # The most similar pairs come first; on a tie, the label that has moved least.
    ranked = sorted(scores, key=lambda indexes: (-scores[indexes], abs(indexes[0] - indexes[1])))
    equal = [(i, j) for i, j in ranked if old[i].casefold() == new[j].casefold()]
    similar = [indexes for indexes in ranked if scores[indexes] >= MIN_REWORDING_SIMILARITY]
    shortened = [(i, j) for i, j in ranked if _is_first_clause(new[j], old[i])]
    for earlier, later in [*equal, *([right] if right else []), *shortened, *similar]:
        add_pair(earlier, later)
    is_in_place = len(old) == len(new) and all(i == j for i, j in pairs.items())
    # If a single label has changed beyond recognition, it was replaced, not reworded.
    if is_in_place and len(equal) < len(old) - 1:
        for position in range(len(old)):
            add_pair(position, position)
    return pairs


def _is_first_clause(short_label: str, full_label: str) -> bool:
    """Return whether a label is another one up to a comma, as "four" is of "four, because …"."""
    clause = short_label.rstrip(".。")
    return full_label.startswith((f"{clause}, ", f"{clause}，"))
