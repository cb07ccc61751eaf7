"""Fold a large cluster: nodes with the same verdict share a line, and their Pods add up."""

from collections import Counter
from collections.abc import Callable, Container, Hashable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, join_with_commas, plural
from k8sedu.workload.views.decision.board import Hidden, Row, Score, Verdict


def _verdict_sign(row: Row) -> str:
    return row.verdict.sign if row.verdict else ""


def _verdict_reasons(row: Row) -> tuple[Words, ...]:
    return row.verdict.reasons if row.verdict else ()


type GroupingKey = Callable[[Row], Hashable]
GROUPING_KEYS: tuple[GroupingKey, ...] = (
    lambda row: row.is_down,
    _verdict_sign,
    lambda row: row.is_tainted,
    lambda row: row.notes,
    _verdict_reasons,
    lambda row: (row.score, *sorted(pod.owner for pod in row.tasks)),
    lambda row: row.name,
)
"""What sets nodes apart, the most important first."""


class NodeGroup(NamedTuple):
    """The nodes of one card or line, and their sum."""

    names: tuple[str, ...]
    row: Row


def fold_nodes(rows: Sequence[Row], subjects: Container[str], max_lines: int) -> list[NodeGroup]:
    """Return the nodes of each line. Zones never mix, and each of the `subjects` stays alone.

    Start with as few lines as possible, and split them by one of the `GROUPING_KEYS` after another,
    wherever the result still fits into `max_lines`.
    """
    lines = _split_line(rows, lambda row: (row.zone, row.name if row.name in subjects else ""))
    for grouping_key in GROUPING_KEYS:
        spare_lines = max_lines - len(lines)
        # The lines with the most Pods are split first, because they show where the Pods run.
        fullest_first = sorted(
            lines, key=lambda line: (-sum(len(row.tasks) for row in line), len(line))
        )
        lines = []
        for line in fullest_first:
            parts = _split_line(line, grouping_key)
            added_lines = len(parts) - 1
            if added_lines > spare_lines:
                parts = [line]
            else:
                spare_lines -= added_lines
            lines += parts
    order = {row.name: number for number, row in enumerate(rows)}
    lines.sort(key=lambda line: order[line[0].name])
    return [NodeGroup(tuple(row.name for row in line), _merge_nodes(line)) for line in lines]


def _split_line(rows: Sequence[Row], grouping_key: GroupingKey) -> list[list[Row]]:
    groups: dict[Hashable, list[Row]] = {}
    for row in rows:
        groups.setdefault(grouping_key(row), []).append(row)
    return list(groups.values())


def _merge_nodes(rows: Sequence[Row]) -> Row:
    """Return several nodes as one."""
    first = rows[0]
    if len(rows) == 1:
        return first
    capacities_by_resource = zip(*(row.capacity for row in rows), strict=True)
    capacity = tuple(map(sum, capacities_by_resource))
    pods = tuple(pod for row in rows for pod in row.tasks)
    is_down = all(row.is_down for row in rows)
    is_tainted = all(row.is_tainted for row in rows)
    return Row(
        first.name,
        capacity=capacity,
        tasks=pods,
        verdict=_merge_verdicts(rows),
        score=_merge_scores(rows),
        is_down=is_down,
        notes=tuple(_count_notes(rows)),
        zone=first.zone,
        is_tainted=is_tainted,
    )


def _count_notes(rows: Sequence[Row]) -> Iterator[Words]:
    """Yield the notes, problems first. A note that applies to only some nodes gets a count."""
    problems_first = sorted(rows, key=lambda row: (not row.is_down, not row.is_tainted))
    for note, count in Counter(note for row in problems_first for note in row.notes).items():
        yield (
            note if count == len(rows) else join_with_commas((f"{count}×", note), as_bilingual(" "))
        )


def count_hidden(hidden: Hidden) -> list[Words]:
    """Return how many nodes are not drawn, and then their verdicts."""
    total = Words(f"+{plural(hidden.machines, 'more node')}", f"另有节点 {hidden.machines} 个")
    return [total, *count_verdicts(hidden.feasible, hidden.rejected)]


def count_verdicts(feasible: int, rejected: int) -> list[Words]:
    """Return the numbers of feasible and rejected nodes in words, unless they are zero."""
    counts = []
    if feasible:
        counts.append(Words(f"{feasible} feasible", f"{feasible} 个可行"))
    if rejected:
        counts.append(Words(f"{rejected} rejected", f"{rejected} 个被排除"))
    return counts


def _merge_verdicts(rows: Sequence[Row]) -> Verdict | None:
    """Return the verdict that these nodes share, or else one that counts their verdicts."""
    verdict = rows[0].verdict
    if len(set(map(_verdict_reasons, rows))) == 1:
        # `asks` marks one node's shortage in its bars, and means nothing in their sum.
        return verdict._replace(asks=()) if verdict else None
    signs = list(map(_verdict_sign, rows))
    # "check" marks a feasible node, "cross" a rejected one, and "swap" one that needs preemption.
    counts = count_verdicts(signs.count("check"), signs.count("cross") + signs.count("swap"))
    if all(row.verdict and row.verdict.sign == "cross" and row.verdict.asks for row in rows):
        counts = [Words("too little room on each", "每个都放不下")]
    if not counts:
        return None
    sign = verdict.sign if verdict and len(set(signs)) == 1 else "dot"
    return Verdict(sign, (join_with_commas(counts),))


def _merge_scores(rows: Sequence[Row]) -> Score | None:
    """Return the score that these nodes share, or else the range of their totals."""
    scores = [row.score for row in rows if row.score]
    if len(scores) < len(rows):
        return None
    if len(set(scores)) == 1:
        return scores[0]
    if not all(score.total.isdecimal() for score in scores):
        return None
    totals = sorted((score.total for score in scores), key=int)
    lowest = totals[0]
    highest = totals[-1]
    return Score(lowest if lowest == highest else f"{lowest}–{highest}", name=scores[0].name)
