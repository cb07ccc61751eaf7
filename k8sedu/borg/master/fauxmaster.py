"""The Fauxmaster: the real master and scheduler code on a checkpoint, with borglets that react
instantly.

You do not try out a new configuration on a cell that runs a search engine. Instead, you load a
checkpoint and ask: what would a scheduling pass place now? How many more of these tasks would fit?
Which tasks would this job evict? The real cell is not affected, and the answers come from the real
code.

Source: Verma et al., EuroSys 2015, section 3.1: for debugging, for capacity planning, and before a
cell's configuration is changed.
Left out: real binaries, and everything that takes time.
"""

from random import Random
from typing import NamedTuple

from k8sedu.borg.machine.borglet import Borglet
from k8sedu.borg.master.borgmaster import CellState, encode_change, job_as_json
from k8sedu.borg.master.cached_copy import CachedCopy
from k8sedu.borg.master.checkpoint import Checkpoint
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import Scheduler
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.workload.jobs import Job


class Answer(NamedTuple):
    """The answer to a question: the placed tasks with their machines, the tasks that do not fit,
    and the evicted ones.
    """

    placed: tuple[tuple[str, str], ...]
    refused: tuple[str, ...]
    evicted: tuple[str, ...]


class Fauxmaster:
    """A master that answers what-if questions about a checkpoint.

    >>> from k8sedu.workload import Job, Machine, Resources
    >>> state = CellState([Machine("m1", Resources.of(cpu="4"))])
    >>> state.submit(Job("batch", "ann", Resources.of(cpu="1"), tasks=3, priority=100))
    >>> faux = Fauxmaster(Checkpoint(state.dump(), ()))
    >>> faux.schedule_all_pending().placed
    (('batch/0', 'm1'), ('batch/1', 'm1'), ('batch/2', 'm1'))
    >>> web = Job("web", "bob", Resources.of(cpu="2"), priority=200)
    >>> faux.how_many_fit(web), faux.would_evict(web)
    (0, ('batch/2',))

    Args:
        checkpoint: the initial state.
        count: number of its changes to apply; by default, all.
        scorer: the function that scores machines.
    """

    def __init__(
        self, checkpoint: Checkpoint, *, count: int | None = None, scorer: str = "hybrid"
    ) -> None:
        self.state = checkpoint.replay(count)
        self.scorer = scorer
        self.borglets = {name: Borglet(name) for name in self.state.books.machines}
        for placement in self.state.books.placed():
            self.borglets[placement.machine].start(placement.task)

    def submit(self, job: Job) -> None:
        """Submit a job."""
        self.state.apply(encode_change("submit", job=job_as_json(job)))

    def schedule_all_pending(self) -> Answer:
        """Run one pass over all pending tasks and apply its decisions to the Fauxmaster's state."""
        copy = CachedCopy(self.state, PendingQueue())
        # With a fixed seed, the same question always gets the same answer.
        scheduler = Scheduler(copy.cell, rng=Random(0), scorer=SCORERS[self.scorer])
        scheduling_pass = scheduler.schedule(copy.queue)
        placements = list[tuple[str, str]]()
        all_victims = list[str]()
        for decision in scheduling_pass.placed:
            victims = [victim.name for victim in decision.victims]
            outcome = self.state.apply(
                encode_change(
                    "place", task=decision.task.name, machine=decision.machine, victims=victims
                )
            )
            assert not outcome.refused, outcome.refused
            for victim in victims:
                self.borglets[decision.machine].stop(victim)
            self.borglets[decision.machine].start(decision.task.name)
            placements.append((decision.task.name, decision.machine))
            all_victims += victims
        return Answer(
            tuple(placements),
            tuple(task.name for task in scheduling_pass.refused),
            tuple(all_victims),
        )

    def how_many_fit(self, job: Job, *, most: int = 1_000) -> int:
        """Return how many tasks of this job would fit without evictions. The Fauxmaster's state
        does not change.
        """
        # Priority 0 is the lowest, so these tasks cannot evict any.
        return len(self._schedule_on_copy(job._replace(tasks=most, priority=0)).placed)

    def would_evict(self, job: Job) -> tuple[str, ...]:
        """Return the tasks that this job would evict. The Fauxmaster's state does not change."""
        return self._schedule_on_copy(job).evicted

    def _schedule_on_copy(self, job: Job) -> Answer:
        """Schedule the job on a copy without other pending tasks, and return the result."""
        copy = Fauxmaster(Checkpoint(self.state.dump(), ()), scorer=self.scorer)
        copy.state.pending.clear()
        copy.submit(job._replace(name=_choose_unused_name(job.name, copy.state)))
        return copy.schedule_all_pending()

    def check(self) -> None:
        """Assert that each borglet runs exactly the tasks that are placed on its machine."""
        self.state.check()
        for name, borglet in self.borglets.items():
            placed_tasks = [placement.task for placement in self.state.books.on(name)]
            assert sorted(borglet.running) == sorted(placed_tasks), name


def _choose_unused_name(name: str, state: CellState) -> str:
    while name in state.jobs:
        name += "-again"
    return name
