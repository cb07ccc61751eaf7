"""Choose which nodes a picture shows when a cluster has too many to draw.

Even with 5,000 nodes only a few cases differ: the best scores, and one case for each reason of a
rejection. The nodes for these cases are drawn in the order of the cluster; the others are counted.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from k8sedu.kube.scheduler.explain.explanation import Explanation


def shown_nodes(explanation: Explanation, limit: int, always: Iterable[str] = ()) -> list[str]:
    """Return at most `limit` nodes: the chosen one, the best scores, the lowest, and rejected nodes
    with as many different reasons as possible.

    Args:
        explanation: the explanation for one Pod.
        limit: maximum number of rows.
        always: nodes that must be included.
    """
    names = list(explanation.nodes)
    if len(names) <= limit:
        return names
    best = sorted(explanation.totals, key=lambda name: -explanation.totals[name])
    if len(best) > 2:
        # The lowest score comes third, because it shows what the best nodes have in common.
        best.insert(2, best.pop())
    selected = [explanation.node] if explanation.node else []
    essential = [*always, *selected, *best[: limit // 2 + 1]]
    by_preference = [*essential, *_interleave_by_reason(explanation.verdicts, names), *names]
    visible = set(list(dict.fromkeys(by_preference))[:limit])
    return [name for name in names if name in visible]


def _interleave_by_reason(verdicts: Mapping[str, Any], names: Sequence[str]) -> list[str]:
    """Return the rejected nodes: the first for each reason, then the second for each, and so on."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for name in names:
        status = verdicts.get(name)
        if status is not None and not status.is_success:
            groups.setdefault((status.plugin, *status.reasons), []).append(name)
    longest = max(map(len, groups.values()), default=0)
    return [
        group[turn] for turn in range(longest) for group in groups.values() if turn < len(group)
    ]
