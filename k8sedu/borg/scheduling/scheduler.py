"""The scheduler: for each pending task, it checks feasibility, scores the machines, chooses one,
and evicts victims if necessary.

A naive scheduler examines every machine for every task: a hundred thousand tasks and ten thousand
machines take a billion checks. Three ideas save nearly all of them, and you can switch off
each:

- *equivalence classes*: the result for one task is valid for all tasks with the same requirements
  until the machine changes;
- *score caching*: results are kept for the next pass;
- *relaxed randomization*: machines are examined in random order only until enough feasible ones are
  found.

The first two are caches and do not change any decision by themselves. The third idea does change
decisions, and the question is how much worse the packing becomes. It may leave out the best
machine, or miss that a machine has become the best since its score was cached.

A scheduler has no clock. It works on the cell that it is given: the master's own, or a copy, in
which case the master checks the decisions (`cached_copy`).

Source: Verma et al., EuroSys 2015, sections 3.2 and 3.4.
Left out: several schedulers with a policy each, threads, and the tolerance that keeps a cached
score valid after small changes. Here, every change counts, so the winner's score is always exact.
"""

from collections.abc import Hashable, Iterator
from random import Random
from typing import NamedTuple

import numpy as np

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import Requirement, Task
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.examine import Examiner
from k8sedu.borg.scheduling.preemption import victims
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.score_cache import Sample, ScoredMachine, Table
from k8sedu.borg.scheduling.scoring import Scorer, hybrid
from k8sedu.borg.scheduling.weights import Weights
from k8sedu.loading.settings_classes import settings_class


@settings_class
class Switches(NamedTuple):
    """The three ideas of section 3.4, each on or off.

    Attributes:
        score_caching: Keep a machine's score until the machine or the task changes.
        equivalence_classes: Check and score machines only once for tasks with identical
            requirements.
        relaxed_randomization: Examine machines in random order, and stop when `enough` are
            feasible.
        enough: Number of feasible machines that relaxed randomization looks for.
    """

    score_caching: bool = True
    equivalence_classes: bool = True
    relaxed_randomization: bool = True
    enough: int = 128


ALL_ON = Switches()
ALL_OFF = Switches(score_caching=False, equivalence_classes=False, relaxed_randomization=False)


class Decision(NamedTuple):
    """The chosen machine for a task, and the tasks to evict."""

    task: Task
    machine: str
    score: float
    victims: tuple[Task, ...] = ()
    alloc: Task | None = None
    """The alloc in which the task runs, if its job uses an alloc set."""


class Pass(NamedTuple):
    """The result of one pass over the pending queue."""

    placed: list[Decision]
    refused: list[Task]


class Scheduler:
    """Chooses machines for the pending tasks of one cell.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of
    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4")), Machine("m2", Resources.of(cpu="4"))])
    >>> batch = BorgJob("batch", "ann", Resources.of(cpu="3"), tasks=2, priority=100)
    >>> web = BorgJob("web", "bob", Resources.of(cpu="2"), priority=200)
    >>> scheduler = Scheduler(cell, rng=Random(7))
    >>> len(scheduler.schedule(PendingQueue(tasks_of(batch))).placed)
    2
    >>> victims = scheduler.schedule(queue := PendingQueue(tasks_of(web))).placed[0].victims
    >>> [victim.job.name for victim in victims], list(victims) == list(queue)
    (['batch'], True)

    Args:
        cell: the machines; decisions are applied there at once.
        scorer: the scoring function, see `scoring`.
        weights: the weights of the other criteria.
        switches: which ideas of section 3.4 are on.
        rng: for the random order in relaxed randomization.
    """

    def __init__(
        self,
        cell: Cell,
        *,
        rng: Random,
        scorer: Scorer = hybrid,
        weights: Weights = Weights(),  # noqa: B008  # a NamedTuple never changes
        switches: Switches = ALL_ON,
    ) -> None:
        self.cell = cell
        self.examiner = Examiner(cell, scorer=scorer, weights=weights)
        self.switches = switches
        self.rng = rng
        self._groups: dict[Requirement, EquivalenceClass] = {}
        self._score_caches: dict[Hashable, Table | Sample] = {}
        # A shuffle for each search would cost O(machines), which relaxed randomization is meant to
        # avoid. So there is one random order, and each sample starts at a random point in it.
        ring = list(range(len(cell)))
        rng.shuffle(ring)
        self._ring = np.array(ring, dtype=np.int64)

    # -- a pass ------------------------------------------------------------------------------------

    def schedule(self, queue: PendingQueue) -> Pass:
        """Run one pass over all pending tasks. Placements and evictions are applied to the cell and
        the queue.
        """
        result = Pass(placed=[], refused=[])
        for task, decision in self.run(queue):
            if decision is None:
                result.refused.append(task)
            else:
                result.placed.append(decision)
        return result

    def run(self, queue: PendingQueue) -> Iterator[tuple[Task, Decision | None]]:
        """Run one pass as a generator, task by task, so that the caller can stop the pass or let
        time pass between two tasks.
        """
        try:
            for task in queue.scan():
                decision = self.decide(task)
                if decision is None:
                    queue.keep(task)
                else:
                    self.apply(decision)
                    # Borg does not migrate victims; they become pending (section 3.2). This
                    # pass has yet to scan the lower priorities, so it may place them again.
                    queue.extend(decision.victims)
                yield task, decision
        finally:
            self.forget()

    def apply(self, decision: Decision) -> None:
        """Apply a decision: remove the victims, place the task. O(victims + 1)."""
        for victim in decision.victims:
            self.cell.remove(victim)
        if decision.alloc is None:
            self.cell.place(decision.task, decision.machine)
        else:
            self.cell.place_inside(decision.task, decision.alloc)
        if not self.switches.equivalence_classes:
            self._score_caches.pop(decision.task, None)  # these scores were only for this task

    def forget(self) -> None:
        """End the pass. Without score caching, all scores are discarded."""
        if not self.switches.score_caching:
            self._score_caches.clear()

    # -- a decision --------------------------------------------------------------------------------

    def decide(self, task: Task) -> Decision | None:
        """Return the best machine for a task with its victims, or None if the task fits nowhere.
        The cell does not change.
        """
        # An alloc has already reserved its resources on a machine (section 2.4), so a task inside
        # it needs no scoring and no victims.
        if task.requirement.alloc_set:
            alloc = self.cell.allocs.choose(task)
            if alloc is None:
                return None
            return Decision(task, machine=self.cell.where(alloc) or "", score=0.0, alloc=alloc)
        best = self._get_cache(task).best(task.job)
        if best is None:
            return None
        return Decision(
            task, self.cell.names[best.at], best.score, self._select_victims(task, best)
        )

    def list_cached_machines(self, task: Task) -> set[int]:
        """Return the machines for which a task has a cached score, even an outdated one."""
        cache = self._score_caches.get(self._cache_key(task))
        return set(cache.machines.tolist()) if cache else set()

    def _select_victims(self, task: Task, best: ScoredMachine) -> tuple[Task, ...]:
        if self.cell.lowest >= task.priority:
            return ()
        # The cache holds only scores, so the victims are computed again for the winner.
        to_evict = victims(self.cell, task.priority, task.limit, best.at)
        assert to_evict is not None, (
            f"{self.cell.names[best.at]} was considered feasible for {task.name}, but is not"
        )
        return to_evict

    def group(self, requirement: Requirement) -> EquivalenceClass:
        """Return the equivalence class of a requirement, prepared for this cell."""
        if requirement not in self._groups:
            self._groups[requirement] = EquivalenceClass(self.cell, requirement)
        return self._groups[requirement]

    def _get_cache(self, task: Task) -> Table | Sample:
        """Return the cached scores for this task; an empty cache if there are none."""
        switches = self.switches
        if not (switches.equivalence_classes or switches.score_caching):
            return self._create_cache(task)
        key = self._cache_key(task)
        cache = self._score_caches.get(key)
        if cache is None:
            cache = self._create_cache(task)
            self._score_caches[key] = cache
        return cache

    def _cache_key(self, task: Task) -> Hashable:
        """Return a value that is equal for all tasks that can share their scores."""
        if not self.switches.equivalence_classes:
            return task
        # Spreading depends on where the job's other tasks run, so two jobs score the same machine
        # differently even if their requirements are equal.
        job_name = task.job.spread_group if self.examiner.weights.spread else ""
        return task.requirement, job_name

    def _create_cache(self, task: Task) -> Table | Sample:
        group = self.group(task.requirement)
        if not self.switches.relaxed_randomization:
            return Table(self.examiner, group)
        start = self.rng.randrange(max(len(self._ring), 1))
        return Sample(
            self.examiner, group, ring=self._ring, start=start, enough=self.switches.enough
        )
