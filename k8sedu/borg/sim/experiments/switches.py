"""Count the machine checks that each idea of section 3.4 saves.

The cell is packed from scratch and then runs for a few more passes: some tasks end and are
submitted again, and tasks that could not be placed are tried again. Equivalence classes and relaxed
randomization already help in the first pass. Score caching helps only in the later ones, because
the cache is empty at first.

Source: Verma et al., EuroSys 2015, section 3.4: with all three on, minutes; with all three off, not
finished after three days.
"""

from random import Random

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import Task, tasks_of
from k8sedu.borg.findings import SwitchCount
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import ALL_OFF, ALL_ON, Scheduler, Switches
from k8sedu.borg.scheduling.weights import PACKING
from k8sedu.borg.synthetic import Assumptions, SyntheticCell, make_cell
from k8sedu.limits import REPETITIONS, check_numbers
from k8sedu.raft.sim.experiments.runner import Block, Executor, measure
from k8sedu.sim.seeds import stream

IDEAS = ("score_caching", "equivalence_classes", "relaxed_randomization")

FULL = Assumptions(cpu_fill=0.95, memory_fill=0.95)
"""A nearly full cell, in which some tasks stay pending."""

CHURN = 0.02
"""The share of running tasks that end between two passes."""


def settings(enough: int = ALL_ON.enough) -> dict[str, Switches]:
    """Return the settings to compare: all off, only one on, only one off, all on."""
    off = ALL_OFF._replace(enough=enough)
    on = ALL_ON._replace(enough=enough)
    only = {f"only {_format_idea(idea)}": off._replace(**{idea: True}) for idea in IDEAS}
    without = {f"without {_format_idea(idea)}": on._replace(**{idea: False}) for idea in IDEAS}
    return {"all off": off, **only, **without, "all on": on}


def switches(
    *,
    passes: int = 5,
    seed: int = 0,
    enough: int = 32,
    assumptions: Assumptions = FULL,
    executor: Executor | None = None,
    progress: bool | None = None,
) -> list[SwitchCount]:
    """Count the machine checks of every setting, on the same cell.

    >>> found = switches(passes=1, assumptions=Assumptions(machines=30, jobs=30, tasks=150))
    >>> found[0].name, found[-1].name, found[0].scratch > 3 * found[-1].scratch
    ('all off', 'all on', True)
    """
    check_numbers(seed=seed, enough=enough)
    REPETITIONS.check("passes", passes)
    assumptions.check_limits()  # before any worker starts
    jobs = {name: (setting, passes, assumptions) for name, setting in settings(enough).items()}
    counts = measure(_count_checks, jobs, trials=1, seed=seed, executor=executor, progress=progress)
    return [SwitchCount(name, *counts[name][0]) for name in jobs]


def _count_checks(
    _block: Block, job: tuple[Switches, int, Assumptions], *, seed: int
) -> list[tuple[int, int, int, float]]:
    """Run one setting, and return the fields of its `SwitchCount` as the only trial."""
    setting, passes, assumptions = job
    synthetic = make_cell(stream(seed, "cell"), assumptions)
    cell = Cell(synthetic.machines)
    queue = PendingQueue(task for job in synthetic.jobs for task in tasks_of(job))
    scheduler = Scheduler(cell, rng=stream(seed, "scheduler"), weights=PACKING, switches=setting)
    scheduler.schedule(queue)
    first_pass_checks = scheduler.examiner.examinations
    placed_count = len(cell.running())
    cpu_percent = _placed_cpu_percent(cell, synthetic)
    churn_rng = stream(seed, "churn")
    for _ in range(passes):
        _restart_random_tasks(cell, queue, churn_rng)
        scheduler.schedule(queue)
    return [
        (
            first_pass_checks,
            scheduler.examiner.examinations - first_pass_checks,
            placed_count,
            cpu_percent,
        )
    ]


def _restart_random_tasks(cell: Cell, queue: PendingQueue, rng: Random) -> None:
    """End some tasks and put them back into the queue. They are chosen by name, so every setting
    ends the same tasks.
    """
    running = sorted(cell.running(), key=lambda task: task.name)
    ended_tasks: list[Task] = rng.sample(running, max(1, int(len(running) * CHURN)))
    for task in ended_tasks:
        cell.remove(task)
        queue.add(task)


def _placed_cpu_percent(cell: Cell, synthetic: SyntheticCell) -> float:
    requested_millicores = sum(job.limit.cpu_millicores * job.tasks for job in synthetic.jobs)
    placed_millicores = int(cell.used()[0].sum())  # row 0 is the CPU
    return round(100 * placed_millicores / requested_millicores, 2)


def _format_idea(idea: str) -> str:
    return idea.replace("_", " ")
