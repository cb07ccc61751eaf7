"""Examine machines for a class of tasks: check feasibility, compute the score, and count the
checks.

The time in seconds depends on the computer; the number of checks does not. So every
comparison of schedulers counts these checks, as `examinations`: one feasibility check for each
machine, and one scoring for each feasible machine. It makes no difference whether machines are
examined one by one or as columns: the counts are the same, and the scores are equal to the last
bit.

Source: Verma et al., EuroSys 2015, sections 3.2 and 3.4.
"""

from typing import Any

import numpy as np
from numpy.typing import NDArray

from k8sedu.borg.cluster_state.cell import BoolArray, Cell
from k8sedu.borg.cluster_state.free_capacity import IntArray
from k8sedu.borg.cluster_state.jobs import BorgJob
from k8sedu.borg.scheduling.equivalence_classes import ALL, EquivalenceClass, MachineSelection
from k8sedu.borg.scheduling.feasibility import check_feasibility, fits, is_feasible
from k8sedu.borg.scheduling.preemption import victims
from k8sedu.borg.scheduling.scoring import SCORERS, Scorer, Share, hybrid
from k8sedu.borg.scheduling.weights import Weights, eviction_cost

type Scores = NDArray[np.float64]

INFEASIBLE_SCORE = float("-inf")
"""The score of a machine that is not feasible."""


class Examiner:
    """Checks and scores the machines of one cell, and counts the checks.

    >>> from k8sedu.borg.cluster_state.jobs import Requirement
    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> examiner = Examiner(
    ...     Cell([Machine("m1", Resources.of(cpu="4")), Machine("m2", Resources.of(cpu="1"))])
    ... )
    >>> scores = examiner.examine(
    ...     EquivalenceClass(examiner.cell, Requirement((2000, 0, 0, 0, 0), 200))
    ... )
    >>> scores.tolist(), examiner.feasibility_checks, examiner.scorings
    ([0.5, -inf], 2, 1)
    """

    def __init__(
        self,
        cell: Cell,
        *,
        scorer: Scorer = hybrid,
        weights: Weights = Weights(),  # noqa: B008  # a NamedTuple never changes
    ) -> None:
        self.cell = cell
        self.scorer = scorer
        self.weights = weights
        self.feasibility_checks = 0
        self.scorings = 0
        self.all_machines: IntArray = np.arange(len(cell), dtype=np.int64)
        # Scorers compare shares of a machine's capacity, because cores and bytes cannot be added.
        # Multiplying by the inverse turns an amount into a share.
        with np.errstate(divide="ignore"):
            inverses = np.where(cell.capacity > 0, 1.0 / cell.capacity, 0.0)
        self._inverse_by_machine: list[list[float]] = inverses.T.tolist()
        self._scored_rows = np.array(cell.scored, dtype=np.int64)
        self._scored_inverses = inverses[self._scored_rows]

    @property
    def examinations(self) -> int:
        """Total number of feasibility checks and scorings."""
        return self.feasibility_checks + self.scorings

    def spread_penalty(self, job: BorgJob, where: IntArray | int) -> Share:
        """Return what one machine, or each of many, loses for the job's tasks in its failure
        domains. It is not part of `examine`, because it changes when other machines do.
        """
        weight = self.weights.spread
        domains = self.cell.domains
        if not weight:
            return 0.0
        tasks = job.replicas or job.tasks
        if job.is_prod and self.weights.prod_spread:
            weight *= self.weights.prod_spread
            return weight * domains.saturation(job.spread_group, where, tasks=tasks)
        if isinstance(where, int):
            return weight * domains.crowd(job.spread_group, where, tasks=tasks)
        return weight * domains.crowds(job.spread_group, where, tasks=tasks)

    # -- many machines -----------------------------------------------------------------------------

    def examine(self, group: EquivalenceClass, where: MachineSelection = ALL) -> Scores:
        """Return the scores of these machines; `INFEASIBLE_SCORE` for those that are not feasible.
        The whole calculation takes a dozen operations on columns.
        """
        feasible = check_feasibility(group, where)
        self.feasibility_checks += len(feasible)
        self.scorings += int(np.count_nonzero(feasible))
        # Borg scores only feasible machines (section 3.2), and a user's scorer may rely on that.
        # Our own are faster with whole columns, whose infeasible machines are masked at the end.
        if self.scorer in SCORERS.values():
            scores = self._score_fit(group, where)
        else:
            scores = np.zeros(len(feasible))
            if feasible.any():
                scores[feasible] = self._score_fit(group, self.all_machines[where][feasible])
        self._add_preferences(scores, group, where)
        if group.evicts:
            self._subtract_evictions(scores, group, where, feasible)
        np.copyto(scores, INFEASIBLE_SCORE, where=~feasible)
        return scores

    def _score_fit(self, group: EquivalenceClass, where: MachineSelection) -> Scores:
        if not group.scored:
            return np.zeros(len(self.cell.up[where]))
        # All resources are computed together, because for a sample of machines, the number of
        # NumPy calls matters more than their size.
        room = _select_machines(self.cell.free_capacity.columns[group.base], where)
        free = room.take(self._scored_rows, axis=0)
        inverse = _select_machines(self._scored_inverses, where)
        # Where the task needs evictions, a share would be negative. It counts as full.
        shares = np.maximum((free - group.taken_amounts) * inverse, 0.0)
        before = [shares[0, row] for row in range(len(free))]
        after = [shares[1, row] for row in range(len(free))]
        return np.asarray(self.weights.fit * self.scorer(before, after), dtype=np.float64)

    def _add_preferences(
        self, scores: Scores, group: EquivalenceClass, where: MachineSelection
    ) -> None:
        """Add the bonuses for soft constraints, installed packages and a mix of priorities."""
        weights = self.weights
        if group.soft and weights.soft:
            for column, wanted in group.soft:
                scores += np.where(column[where] == wanted, weights.soft / len(group.soft), 0.0)
        # Installing packages takes about 80 % of a task's startup time (section 3.2).
        if group.packages and weights.packages:
            for column in group.packages:
                scores += np.where(column[where], weights.packages / len(group.packages), 0.0)
        # In a load spike, a prod task can take resources from non-prod neighbors (section 3.2).
        if weights.mix:
            scores += np.where(self.cell.kinds[group.other_kind][where] > 0, weights.mix, 0.0)

    def _subtract_evictions(
        self, scores: Scores, group: EquivalenceClass, where: MachineSelection, feasible: BoolArray
    ) -> None:
        """Subtract the cost of evictions from the scores. Only feasible machines without enough
        free resources have this cost, so only their tasks are checked one by one.
        """
        needs_eviction = feasible & ~fits(
            self.cell.free_capacity.columns[group.base], group.requests, where
        )
        machines = self.all_machines[where]
        for position in np.flatnonzero(needs_eviction).tolist():
            scores[position] -= self._eviction_penalty(group, int(machines[position]))

    # -- one machine -------------------------------------------------------------------------------

    def examine_one(self, group: EquivalenceClass, at: int) -> float:
        """Return the score of one machine, or `INFEASIBLE_SCORE`. The score is the same as in the
        result of `examine`, but this function avoids the overhead of columns.
        """
        self.feasibility_checks += 1
        evicts = group.evicts
        free = self.cell.free_capacity.free(at, group.base)
        # Feasibility counts the resources of possible victims as available; the fit does not.
        available = self.cell.free_capacity.free(at, group.level) if evicts else free
        if not is_feasible(group, at, available):
            return INFEASIBLE_SCORE
        self.scorings += 1
        score = self._score_fit_one(group, free, self._inverse_by_machine[at])
        score = self._add_preferences_one(score, group, at)
        if evicts and any(free[row] < amount for row, amount in group.requests):
            score -= self._eviction_penalty(group, at)
        return score

    def _score_fit_one(
        self, group: EquivalenceClass, free: list[int], inverse: list[float]
    ) -> float:
        if not group.scored:
            return 0.0
        before = []
        after = []
        for row, amount in group.scored:
            before.append(free[row] * inverse[row])
            after.append((free[row] - amount) * inverse[row])
        # A share is negative only if the task needs evictions, or if reservations have risen.
        if min(after) < 0.0:
            before = [max(share, 0.0) for share in before]
            after = [max(share, 0.0) for share in after]
        score: float = self.weights.fit * self.scorer(before, after)
        return score

    def _add_preferences_one(self, score: float, group: EquivalenceClass, machine: int) -> float:
        # The additions have the same order as for columns. A different order would round
        # differently, and could break a tie between two machines the other way.
        weights = self.weights
        if group.soft and weights.soft:
            for column, wanted in group.soft:
                score += weights.soft / len(group.soft) if column[machine] == wanted else 0.0
        if group.packages and weights.packages:
            for column in group.packages:
                score += weights.packages / len(group.packages) if column[machine] else 0.0
        if weights.mix:
            score += self.find_mix_bonus(group, machine)
        return score

    def _eviction_penalty(self, group: EquivalenceClass, machine: int) -> float:
        """Return the cost of the victims on one machine. A feasible machine always has enough
        victims.
        """
        to_evict = victims(self.cell, group.requirement.priority, group.requirement.limit, machine)
        return self.weights.eviction * eviction_cost(to_evict or (), self.weights)

    # -- explanations ------------------------------------------------------------------------------

    def find_mix_bonus(self, group: EquivalenceClass, machine: int) -> float:
        """Return what a machine gains if it runs tasks of the other kind, prod or non-prod."""
        return self.weights.mix if self.cell.kinds[group.other_kind, machine] > 0 else 0.0

    def explain(self, group: EquivalenceClass, at: int) -> dict[str, float]:
        """Return the parts of a feasible machine's score by weight, for lessons and pictures. This
        is not counted in `examinations`.
        """
        free = self.cell.free_capacity.free(at, group.base)
        weights = self.weights
        met_count = sum(column[at] == wanted for column, wanted in group.soft)
        met_share = float(met_count / max(len(group.soft), 1))
        installed_count = sum(bool(column[at]) for column in group.packages)
        installed_share = installed_count / max(len(group.packages), 1)
        needs_eviction = any(free[row] < amount for row, amount in group.requests)
        fit = self._score_fit_one(group, free, self._inverse_by_machine[at])
        eviction = -self._eviction_penalty(group, at) if needs_eviction else 0.0
        return {
            "fit": fit,
            "soft": weights.soft * met_share,
            "packages": weights.packages * installed_share,
            "mix": self.find_mix_bonus(group, at),
            "eviction": eviction,
        }


def _select_machines(columns: NDArray[Any], where: MachineSelection) -> NDArray[Any]:
    return columns[:, where] if isinstance(where, slice) else columns.take(where, axis=1)
