"""Users' SimPy processes in a Borg cell; `k8sedu.sim.rehearsal` explains how they run."""

from dataclasses import dataclass

from k8sedu.borg.sim.driver import make_recorder
from k8sedu.borg.sim.settings import LineChecker, Settings
from k8sedu.borg.sim.world import World
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.sim.faults import Fault
from k8sedu.sim.processes import ProcessEnvironment, SimPyClock
from k8sedu.sim.rehearsal import BaseControls, Processes, Rehearsal, list_functions, rehearse
from k8sedu.workload.jobs import Workload
from k8sedu.workload.resources import Resources


@dataclass(frozen=True, kw_only=True)
class TaskState:
    """One item of `cluster.tasks`. It keeps its values, so read `cluster.tasks` again later."""

    name: str
    job: str
    user: str
    priority: int
    request: Resources
    state: str
    """Either "pending" or "running"."""
    machine: str
    """Empty while the task is pending."""


class Controls(BaseControls):
    """What a process can see and do in Borg: its second argument, `cluster`.

    It sees what the master has committed, so a crashed machine keeps its tasks for some polls.

    >>> from k8sedu import borg
    >>> def crash_its_machine(env, cluster):
    ...     yield cluster.wait_for("place")
    ...     cluster.do(f"crash {cluster.tasks[0].machine}")
    >>> run = borg.simulate(processes=[crash_its_machine], duration="2s")
    >>> run.where("machine_crash")[0].time_us - run.where("place")[0].time_us
    1
    """

    _EXAMPLE_KIND = "place"

    def __init__(self, world: World) -> None:
        settings = world.settings
        env = ProcessEnvironment(SimPyClock(world.env))
        super().__init__(env, "borg", settings.faults, settings.duration_ms * 1_000)
        self.nodes = tuple(machine.name for machine in world.workload.machines)
        """The names of all machines."""
        self._world = world
        self._checker = LineChecker(world.workload, settings)
        self._checker.add_lines(settings.faults)

    @property
    def free(self) -> dict[str, Resources]:
        """Each machine that counts as up → its capacity minus the requests of its tasks. With
        reclamation, an amount can be negative.
        """
        self._env.count_action()
        books = self._world.scribe.cluster
        return {machine.name: books.free(machine.name) for machine in books.up()}

    @property
    def tasks(self) -> tuple[TaskState, ...]:
        """The running tasks in the order of their placement, followed by the pending ones."""
        placements = self._world.scribe.cluster.placed()
        running = (self._describe_task(placed.task, placed.machine) for placed in placements)
        return (*running, *self.pending)

    @property
    def pending(self) -> tuple[TaskState, ...]:
        """The tasks that wait for a machine, those of the oldest job first."""
        self._env.count_action()
        # The queue is sorted for the frames, so its order depends on whether a run has any.
        job_ranks = {job: rank for rank, job in enumerate(self._world.taken)}

        def rank_task(task: str) -> tuple[int, int]:
            job, _, number = task.rpartition("/")
            return job_ranks[job], int(number)

        return tuple(map(self._describe_task, sorted(self._world.scribe.queue, key=rank_task)))

    def _describe_task(self, name: str, machine: str = "") -> TaskState:
        job = self._world.jobs[name.rpartition("/")[0]]
        return TaskState(
            name=name,
            job=job.name,
            user=job.user,
            priority=job.priority,
            request=job.request,
            state="running" if machine else "pending",
            machine=machine,
        )

    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        self._checker.add_lines(faults)
        for fault in faults:
            self._world.schedule_line(fault)


def rehearse_processes(
    processes: Processes, workload: Workload, settings: Settings, *, seed: int, frames: bool
) -> Rehearsal:
    """Run a cell with these processes, if there are any, to find their lines.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    functions = list_functions(processes)
    if not functions:
        return Rehearsal(settings.faults)
    recorder = make_recorder(workload, settings, seed=seed, frames=frames)
    with pause_gc():
        world = World(workload, settings, recorder, seed=seed)
        end_us = settings.duration_ms * 1_000
        return rehearse(functions, Controls(world), recorder, lambda: world.run_until(end_us))
