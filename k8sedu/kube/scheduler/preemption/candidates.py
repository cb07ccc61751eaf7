"""Choose the node for a preemption: six criteria, applied in order until one node is left.

1. The fewest violations of PodDisruptionBudgets.
2. The lowest priority of the most important victim.
3. The smallest sum of the victims' priorities. 2³¹ is added to each, so that fewer victims cost
   less even with negative priorities.
4. The fewest victims.
5. The latest start of the most important victims, so that the least work is lost.
6. The first of the remaining nodes.

Source: kubernetes 1.35, pkg/scheduler/framework/preemption/preemption.go (pickOneNodeForPreemption,
GetOffsetAndNumCandidates).
Left out: for the sixth criterion the real scheduler iterates over a Go map, whose order is random.
Here the nodes keep the order of the search. The search starts at a random node in both; here the
node depends on the run's seed.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.preemption.victims import Candidate, priority_of, started_ns
from k8sedu.language import Words

SHIFT = 1 << 31
MIN_CANDIDATES_PERCENTAGE = 10
MIN_CANDIDATES_ABSOLUTE = 100


class NoCandidateError(K8sEduError, ValueError):
    """Raised if there is no candidate for a preemption."""


class Criterion(NamedTuple):
    """A criterion: its name, and a function whose result is smaller for a better candidate."""

    name: str
    title: Words
    cost: Callable[[Candidate], int]


class Round(NamedTuple):
    """The result of one criterion: its value for each node, and the nodes that remain."""

    criterion: str
    costs: tuple[tuple[str, int], ...]
    left: tuple[str, ...]


def _latest_start(candidate: Candidate) -> int:
    top_priority = max(map(priority_of, candidate.victims))
    # The victim that has run longest represents its node. A later start must cost less.
    return -min(started_ns(pod) for pod in candidate.victims if priority_of(pod) == top_priority)


CRITERIA = (
    Criterion(
        "pdb_violations",
        Words("fewest PDB violations", "违反的干扰预算最少"),
        lambda candidate: candidate.pdb_violations,
    ),
    Criterion(
        "highest_priority",
        Words("lowest maximum priority", "最重要的牺牲者优先级最低"),
        lambda candidate: max(map(priority_of, candidate.victims)),
    ),
    Criterion(
        "sum_of_priorities",
        Words("smallest sum of priorities", "优先级之和最小"),
        lambda candidate: sum(priority_of(pod) + SHIFT for pod in candidate.victims),
    ),
    Criterion(
        "victims", Words("fewest victims", "牺牲者最少"), lambda candidate: len(candidate.victims)
    ),
    Criterion("latest_start", Words("latest start", "启动最晚"), _latest_start),
)
"""The first five criteria. The sixth one chooses the first remaining node."""


def choose(candidates: Sequence[Candidate]) -> tuple[Candidate, tuple[Round, ...]]:
    """Return the best candidate, and the result of each criterion. O(victims).

    Raises:
        NoCandidateError: there are no candidates.
    """
    if not candidates:
        raise NoCandidateError("preemption needs at least one candidate")
    remaining = list(candidates)
    rounds = []
    for criterion in CRITERIA:
        if len(remaining) == 1:
            break
        costs = [(candidate.node, criterion.cost(candidate)) for candidate in remaining]
        best = min(cost for _, cost in costs)
        remaining = [
            candidate for candidate, (_, cost) in zip(remaining, costs, strict=True) if cost == best
        ]
        nodes = tuple(candidate.node for candidate in remaining)
        rounds.append(Round(criterion.name, costs=tuple(costs), left=nodes))
    return remaining[0], tuple(rounds)


def candidates_wanted(
    nodes: int,
    *,
    percentage: int = MIN_CANDIDATES_PERCENTAGE,
    absolute: int = MIN_CANDIDATES_ABSOLUTE,
) -> int:
    """Return the number of candidates after which the search stops: a tenth of the nodes, but at
    least 100.

    >>> [candidates_wanted(nodes) for nodes in (7, 500, 5_000)]
    [7, 100, 500]
    """
    return min(nodes, max(nodes * percentage // 100, absolute))
