"""Functions of earlier releases, which `animation.story` and `scenes.emphasis` have replaced.

Only older programs use them, through the table in `k8sedu/loading/older_paths.py`.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence

from k8sedu.stage.animation.lecture import MAX_LECTURE_STEPS
from k8sedu.stage.scenes.emphasis import split_spans


def most_telling[Step](
    steps: Sequence[Step], rank: Callable[[Step], int | None], *, most: int = MAX_LECTURE_STEPS
) -> tuple[Step, ...]:
    """Select the most important steps, in their order. Lower ranks are more important. Of two steps
    with the same rank, the earlier one is preferred, and steps with the rank None are never
    selected.

    >>> most_telling(
    ...     ["wait", "crash", "vote", "vote", "lead"],
    ...     {"crash": 0, "vote": 1, "lead": 0}.get,
    ...     most=3,
    ... )
    ('crash', 'vote', 'lead')
    """
    ranked = [
        (step_rank, number)
        for number, step in enumerate(steps)
        if (step_rank := rank(step)) is not None
    ]
    selected = [number for _, number in sorted(ranked)[:most]]
    return tuple(steps[number] for number in sorted(selected))


def each_kind_once(kinds: Sequence[str]) -> list[int]:
    """Return a rank for each step: 0 for the first step of its kind, 1 for the second, and so on.

    >>> each_kind_once(["put", "put", "crash"])
    [0, 1, 0]
    """
    seen: Counter[str] = Counter()
    ranks = []
    for kind in kinds:
        ranks.append(seen[kind])
        seen[kind] += 1
    return ranks


class Ranking:
    """Ranks steps by their kind: a repeated kind matters less than a new one.

    Args:
        ranks: kind → rank when it first happens; other kinds are never shown.
        most_of: kind → maximum number of its steps that are shown, because more of them would add
            nothing new.

    >>> ranking = Ranking({"crash": 0, "put": 1}, {"put": 1})
    >>> [ranking.of(kind) for kind in ("put", "crash", "put", "crash", "tick")]
    [1, 0, None, 2, None]
    """

    def __init__(self, ranks: Mapping[str, int], most_of: Mapping[str, int]) -> None:
        """Set the ranks. No step has been counted yet."""
        self._ranks = ranks
        self._max_counts = most_of
        self._seen: Counter[str] = Counter()

    def of(self, kind: str) -> int | None:
        """Return the rank of the next step of this kind, and count it."""
        rank = self._ranks.get(kind)
        repeat_count = self._seen[kind]
        if rank is None or repeat_count >= self._max_counts.get(kind, MAX_LECTURE_STEPS):
            return None
        self._seen[kind] += 1
        return rank + 2 * repeat_count


def strong_parts(text: str) -> list[tuple[str, bool]]:
    """Split a caption into parts, each with a flag for bold.

    >>> strong_parts("**n4 votes:** it has not voted yet.")
    [('n4 votes:', True), (' it has not voted yet.', False)]
    """
    return [(span.text, span.is_bold) for span in split_spans(text)]
