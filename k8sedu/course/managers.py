"""Compare managers: run the same machines, jobs and failures under each of them.

A manager is a function `simulate(workload, seed=…, duration_ms=…, faults=…, frames=…, **settings)
-> Trace`. The table below lists the managers with settings that make them comparable. To add a
manager, add a line. A manager without priorities ignores them, and a manager that does not
reschedule loses the tasks of a failed machine. The comparison is meant to show such differences.

    runs = compare(cell, faults=["at 14000 crash m2", "at 20000 crash master"])
    workload.views.comparison(runs)

In `faults`, `master` is the component that decides: the Mesos master, the Swarm manager, the
elected Borgmaster, the Kubernetes scheduler.

Left out: tuning. Every manager runs with the defaults in its papers and documentation, if the model
has them. Only Kubernetes detects failed nodes sooner, because with its defaults, a run would end
before it reacts.
"""

import importlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Executor
from functools import partial
from typing import Any, NamedTuple, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.host.processes import choose_executor
from k8sedu.host.progress import collect_with_progress
from k8sedu.language import Words
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.seeds import stream
from k8sedu.trace import Trace
from k8sedu.workload import Mix, Workload, make
from k8sedu.workload.jobs import check_run

__all__ = ["MANAGERS", "Manager", "UnknownManagerError", "compare"]

MASTER = "master"

LARGE_TASKS = 200
"""Minimum number of tasks for which separate processes save time."""
COMPARING = Words("Comparing", "正在比较")
UNIT = Words("managers", "个管理器")


class UnknownManagerError(K8sEduError, LookupError):
    """Raised for the name of a manager that is not in the table."""


class Simulate(Protocol):
    """The function that every manager provides."""

    def __call__(
        self,
        workload: Workload | None = None,
        *,
        seed: int = 0,
        duration_ms: int = 30_000,
        faults: OneOrMoreFaults = (),
        frames: bool = True,
        **settings: Any,
    ) -> Trace:
        """Run the workload."""


class Manager(NamedTuple):
    """One manager: the module that defines its `simulate`, its settings, and its name for the
    component that decides.
    """

    title: Words
    package: str
    settings: Mapping[str, Any] = {}
    master: str = MASTER

    @property
    def simulate(self) -> Simulate:
        """Import the function."""
        function: Simulate = importlib.import_module(self.package).simulate
        return function


FAST_FAILURE_DETECTION = {
    "grace_period_ms": 6_000,
    "heartbeat_ms": 2_000,
    "monitor_ms": 1_000,
    "toleration_s": 0,
}
"""Kubernetes waits 50 s for a node that does not report, and five more minutes before it evicts the
node's Pods, which is longer than a run. With these settings, it reacts as early as Borg.
"""

MANAGERS = {
    "swarm-spread": Manager(
        Words("Swarm, spread", "Swarm 分散"),
        "k8sedu.swarm",
        {"strategy": "spread"},
        master="manager",
    ),
    "swarm-binpack": Manager(
        Words("Swarm, binpack", "Swarm 装箱"),
        "k8sedu.swarm",
        {"strategy": "binpack"},
        master="manager",
    ),
    "swarm-mode": Manager(
        Words("Swarm mode", "Swarm 模式"), "k8sedu.swarm", {"mode": "swarm"}, master="manager-1"
    ),
    "mesos": Manager(
        Words("Mesos, two frameworks", "Mesos 两个框架"), "k8sedu.mesos", {"frameworks": "kinds"}
    ),
    "borg": Manager(Words("Borg", "Borg"), "k8sedu.borg"),
    "kube": Manager(
        Words("Kubernetes", "Kubernetes"),
        "k8sedu.kube.scheduler",
        FAST_FAILURE_DETECTION,
        master="scheduler",
    ),
    "kube-most-allocated": Manager(
        Words("Kubernetes, MostAllocated", "Kubernetes MostAllocated"),
        "k8sedu.kube.scheduler",
        {**FAST_FAILURE_DETECTION, "strategy": "MostAllocated"},
        master="scheduler",
    ),
}
"""All managers that can be compared, by their name on the command line."""

DEFAULT_MANAGERS = ("swarm-spread", "swarm-binpack", "mesos", "borg")
"""The managers that are compared by default."""


def compare(
    workload: Workload | None = None,
    *,
    managers: Iterable[str] = DEFAULT_MANAGERS,
    seed: int = 0,
    duration_ms: int = 30_000,
    faults: OneOrMoreFaults = (),
    frames: bool = False,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
) -> dict[str, Trace]:
    """Run one workload under each of these managers. Return a trace for each, in the same order.
    The traces do not depend on where they were computed.

    Args:
        workload: machines and jobs; None generates them from the seed, with two users.
        managers: names from `MANAGERS`.
        seed: the seed for all random numbers.
        duration_ms: the length of each run.
        faults: the faults and their times; `master` is the component that decides.
        frames: keep the state after each step, for films.
        executor: an executor of concurrent.futures, or a Dask client, which stays open. Without
            one, a large workload starts its own processes.
        workers: maximum number of processes; by default one per processor.
        progress: whether to show the progress; by default, only after two seconds.

    Raises:
        UnknownManagerError: a name in `managers` is not in the table.
        K8sEduError: a fault or a duration is not valid; the message comes from the manager.
    """
    names = tuple(dict.fromkeys(managers))
    for name in names:
        find_manager(name)  # report a wrong name before the first run, not after the third
    check_run(workload, duration_ms=duration_ms, seed=seed)  # before any worker starts
    shared_workload = workload if workload is not None else make_default_workload(seed)
    plan = read_faults(faults)
    is_large = sum(job.tasks for job in shared_workload.jobs) >= LARGE_TASKS
    run = partial(
        _run_manager, shared_workload, plan, seed=seed, duration_ms=duration_ms, frames=frames
    )
    with choose_executor(executor, workers=workers, runs=len(names) if is_large else 1) as pool:
        runs = _run_all(pool, run, names)
        traces = collect_with_progress(COMPARING, runs, len(names), UNIT, wanted=progress)
    return dict(zip(names, traces, strict=True))


def _run_manager(
    workload: Workload,
    plan: tuple[Fault, ...],
    name: str,
    *,
    seed: int,
    duration_ms: int,
    frames: bool,
) -> Trace:
    """Run one manager. This can run in any process."""
    manager = find_manager(name)
    faults = list(resolve_master_in_faults(plan, manager))
    return manager.simulate(
        workload,
        seed=seed,
        duration_ms=duration_ms,
        faults=faults,
        frames=frames,
        **manager.settings,
    )


def _run_all(
    executor: Executor | None, run: Callable[[str], Trace], names: tuple[str, ...]
) -> Iterator[Trace]:
    """Return the runs in order. All runs start at once, and stop if one fails or the user presses
    Ctrl-C.
    """
    if executor is None:
        yield from map(run, names)
        return
    futures = [executor.submit(run, name) for name in names]
    try:
        for future in futures:
            yield future.result()
    except BaseException:
        for future in futures:
            future.cancel()
        raise


def make_default_workload(seed: int) -> Workload:
    """Generate the default workload: twelve machines, two users, and at peak time more work than
    the machines can run.
    """
    return make(stream(seed, "workload"), Mix(machines=12, jobs=40, users=2, mean_gap_ms=400))


def titled(runs: Mapping[str, Trace], language: str | None = None) -> dict[str, Trace]:
    """Return a mapping from each manager's title to its run, for charts and tables."""
    return {find_manager(name).title.in_(language): trace for name, trace in runs.items()}


def find_manager(name: str) -> Manager:
    """Return the manager with this name.

    Raises:
        UnknownManagerError: the table has no manager with this name.
    """
    if name not in MANAGERS:
        raise UnknownManagerError(
            f"unknown manager {name!r}, expected one of {', '.join(MANAGERS)}"
        )
    return MANAGERS[name]


def resolve_master_in_faults(plan: Iterable[Fault], manager: Manager) -> Iterator[Fault]:
    """Return the planned faults, with `master` replaced by this manager's name for the component
    that decides.
    """
    for fault in plan:
        if fault.arguments.get("node") == MASTER:
            yield fault._replace(arguments=fault.arguments.evolve(node=manager.master))
        else:
            yield fault
