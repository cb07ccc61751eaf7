"""Cached scores of the machines that a scheduler has examined for a class: for all machines, or for
a sample.

`Table` caches a score for every machine. Before it answers, it examines changed machines again (by
their `version`), so its answer is the same as that of a scheduler without a cache.

`Sample` implements relaxed randomization. It examines machines in a random order until it has found
*enough* feasible ones, and then works like a table of only these. When most of them are full, it
continues the search. The best machine of the cell may not be in the sample; this is the relaxation.

Source: Verma et al., EuroSys 2015, section 3.4.
"""

from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.borg.cluster_state.free_capacity import IntArray
from k8sedu.borg.cluster_state.jobs import BorgJob
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.examine import INFEASIBLE_SCORE, Examiner, Scores

SEARCHES_PER_REFRESH = 32
"""Number of searches after which a sample examines all changed machines again."""

MAX_EXAMINED_ONE_BY_ONE = 6
"""Maximum number of machines to examine one by one; for so few, columns are slower."""

NO_MACHINES: IntArray = np.zeros(0, dtype=np.int64)


class ScoredMachine(NamedTuple):
    """The best machine for a task, and its score."""

    at: int
    """The index of the machine in the cell."""
    score: float


class Table:
    """Scores of all machines, each with the machine version for which it is valid. Each search for
    the best machine takes O(machines), with column operations.
    """

    def __init__(self, examiner: Examiner, group: EquivalenceClass) -> None:
        self.examiner = examiner
        self.group = group
        self.machines: IntArray = NO_MACHINES
        self.scores: Scores = np.zeros(0)
        self.versions: IntArray = NO_MACHINES
        """The version that each machine had when it was scored."""

    def best(self, job: BorgJob) -> ScoredMachine | None:
        """Return the machine with the highest score; if several have this score, the first of them.
        Return None if no machine is feasible.
        """
        if len(self.machines):
            self._rescore_changed()
        else:
            self.machines = self.examiner.all_machines
            self.versions = self.examiner.cell.free_capacity.version.copy()
            self.scores = self.examiner.examine(self.group)
        return self._select_highest(job)

    def _select_highest(self, job: BorgJob) -> ScoredMachine | None:
        scores = self.scores
        if not len(scores):
            return None
        # This penalty is not cached: a placement changes it for the whole failure domain, but
        # changes the version of only one machine.
        scores = scores - self.examiner.spread_penalty(job, self.machines)
        position = int(scores.argmax())
        score = float(scores[position])
        return (
            None
            if score == INFEASIBLE_SCORE
            else ScoredMachine(int(self.machines[position]), score)
        )

    def _add_machines(self, machines: IntArray) -> int:
        """Examine new machines and return how many of them are feasible."""
        scores = self.examiner.examine(self.group, machines)
        self.machines = _append(self.machines, machines)
        self.scores = _append(self.scores, scores)
        self.versions = _append(self.versions, self.examiner.cell.free_capacity.version[machines])
        return int(np.count_nonzero(scores != INFEASIBLE_SCORE))

    def _rescore_changed(self) -> None:
        """Examine changed machines again."""
        version = self.examiner.cell.free_capacity.version[self.machines]
        changed = np.flatnonzero(self.versions != version)
        if len(changed) <= MAX_EXAMINED_ONE_BY_ONE:
            for position in changed.tolist():
                machine = int(self.machines[position])
                self.scores[position] = self.examiner.examine_one(self.group, machine)
        else:
            self.scores[changed] = self.examiner.examine(self.group, self.machines[changed])
        self.versions[changed] = version[changed]


class Sample(Table):
    """A random sample with enough feasible machines.

    Args:
        examiner: examines the machines.
        group: the equivalence class.
        ring: all machines in a random order.
        start: the position on the ring where the search begins.
        enough: number of feasible machines to find.
    """

    def __init__(
        self,
        examiner: Examiner,
        group: EquivalenceClass,
        *,
        ring: IntArray,
        start: int,
        enough: int,
    ) -> None:
        super().__init__(examiner, group)
        self.ring = ring
        self.start = start
        self.enough = enough
        self.feasible_count = 0
        """Number of machines in the sample that were feasible when last examined."""
        self.spread_penalties: Scores = np.zeros(0)
        """The penalty subtracted from each machine's score to spread the tasks of a job."""
        self.gains = -1
        """The value of `Cell.gains` at the last refresh; -1 before the first."""
        self.searches = 0
        self.top = -1
        """Index of the highest score; -1 if scores have changed since the last search."""

    def best(self, job: BorgJob) -> ScoredMachine | None:
        """Return the best machine of the sample; None if no machine of the cell is feasible."""
        # The sample grows before it is used up, so that its last tasks still have a choice. The
        # paper gives no threshold; the quarter is ours.
        if self.feasible_count <= self.enough // 4 and len(self.machines) < len(self.ring):
            self._grow_sample(job)
        if self.searches % SEARCHES_PER_REFRESH == 0 or not self.feasible_count:
            self._refresh_all(job)
        self.searches += 1
        current_versions = self.examiner.cell.free_capacity.versions
        # Between refreshes, only the winner is checked for changes. An outdated score elsewhere may
        # hide a better machine, but never puts a task where it does not fit.
        while self.feasible_count:
            if self.top < 0:
                self.top = int(self.scores.argmax())
            position = self.top
            machine = self.machines.item(position)
            penalty = self.examiner.spread_penalty(job, machine)
            if (
                self.versions.item(position) == current_versions[machine]
                and self.spread_penalties.item(position) == penalty
            ):
                return ScoredMachine(machine, self.scores.item(position))
            self._rescore_one(position, machine, penalty)
        if len(self.machines) == len(self.ring) and self.gains == self.examiner.cell.gains:
            return None
        # The relaxation may cost a task the best machine, but never its only one. Try again with
        # the rest of the ring, and with machines that have gained free capacity.
        return self.best(job)

    def _rescore_one(self, position: int, machine: int, penalty: float) -> None:
        """Replace the outdated score of one machine."""
        score = self.examiner.examine_one(self.group, machine)
        if score == INFEASIBLE_SCORE:
            self.feasible_count -= 1
        self.top = -1
        self.scores[position] = score - penalty
        self.spread_penalties[position] = penalty
        self.versions[position] = self.examiner.cell.free_capacity.versions[machine]

    def _grow_sample(self, job: BorgJob) -> None:
        """Examine more machines of the ring until enough of them are feasible, or until all have
        been examined.
        """
        self.top = -1
        while self.feasible_count < self.enough and len(self.machines) < len(self.ring):
            block = self._take_blocks()
            self.feasible_count += self._add_machines(block)
            self.spread_penalties = _append(self.spread_penalties, np.zeros(len(block)))
            self._apply_spread_penalties(job, slice(len(self.machines) - len(block), None))

    def _take_blocks(self) -> IntArray:
        """Return the next blocks of the ring, as many as the sample surely needs."""
        first = end = len(self.machines)
        while self.feasible_count + end - first < self.enough and end < len(self.ring):
            # At the end of the array, the block is shorter; the next one wraps around.
            until_wrap = len(self.ring) - (self.start + end) % len(self.ring)
            end += min(self.enough, len(self.ring) - end, until_wrap)
        return self.ring.take(np.arange(self.start + first, self.start + end), mode="wrap")

    def _refresh_all(self, job: BorgJob) -> None:
        """Examine all changed machines again, so that improved ones are found from time to time.

        If no machine is feasible, this can help only after the cell has gained free capacity.
        """
        if self.gains == self.examiner.cell.gains and not self.feasible_count:
            return
        self.gains = self.examiner.cell.gains
        self.top = -1
        if not self.searches and not self.examiner.weights.spread:
            return  # the sample has only just been examined
        # A penalty can change while its machine does not, so all penalties are replaced.
        self.scores += self.spread_penalties
        self.spread_penalties[:] = 0.0
        self._rescore_changed()
        self._apply_spread_penalties(job, slice(None))
        self.feasible_count = int(np.count_nonzero(self.scores != INFEASIBLE_SCORE))

    def _apply_spread_penalties(self, job: BorgJob, part: slice) -> None:
        if not self.examiner.weights.spread:
            return
        self.spread_penalties[part] = self.examiner.spread_penalty(job, self.machines[part])
        self.scores[part] -= self.spread_penalties[part]


def _append(column: NDArray[Any], more: NDArray[Any]) -> NDArray[Any]:
    return np.concatenate([column, more]) if len(column) else more
