"""Borg in simulated time: five replicas, link shards, borglets and a scheduler.

Read in this order:

1. `simulate`: a workload under Borg, with failures of masters and machines
2. `settings`, `own_scorer`, `run_size`: what a run depends on; whether it can finish
3. `machines`, `polls`: the tasks that are actually running, and how the master finds out about them
4. `masters`, `scheduling`: elections and the replicated log; the scheduler process
5. `users`, `estimates`: jobs and their usage; what the master expects them to use
6. `world`, `frames`, `driver`, `processes`: the whole cell; its frames; runs and their forks;
   users' own processes
7. `failover`, `plans`: how long a cell is without a master; a run's inputs as a value
8. `shop_cell`, `program`: the run on which the lab opens; a run as Python code
9. `observer`, `message_log`: the messages of a run, most of which have no step

Only committed changes take effect: a placement by the scheduler becomes a line of the log, and when
a majority of the five replicas has stored it, a command to a borglet.

Source: Verma et al., EuroSys 2015, sections 3 and 4.
Left out: the installation of packages, names and health checks.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial
from operator import attrgetter
from os import PathLike
from pkgutil import resolve_name
from typing import Any, cast

from k8sedu.borg.cluster_state.quota import Grant
from k8sedu.borg.frames import list_own_scorers
from k8sedu.borg.job_lines import list_submitted_jobs
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.scheduling.scheduler import ALL_ON, Switches
from k8sedu.borg.sim.driver import ACCESSES, drive
from k8sedu.borg.sim.own_scorer import ScorerSetting
from k8sedu.borg.sim.processes import rehearse_processes
from k8sedu.borg.sim.settings import (
    READER,
    BorgRunError,
    Settings,
    read_script,
    read_sorted_faults,
    rebuild_settings,
)
from k8sedu.loading.settings_classes import documents_settings
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.rehearsal import Processes
from k8sedu.sim.reruns import DifferentPastError, Fork, Reruns, Resumable, Resumption
from k8sedu.sim.settings import Need
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Duration, Integer
from k8sedu.workload.arrivals import make_default
from k8sedu.workload.jobs import Workload, check_run, freeze_workload
from k8sedu.workload.sim.reruns import (
    SETS_NODES,
    Call,
    choose_duration_ms,
    find_call,
    has_machine_fault,
    rebuild_workload,
    split_arguments,
)

__all__ = ["BorgRunError", "Settings", "simulate"]

SETTINGS = tuple(name for name in Settings._fields if name not in {"duration_ms", "faults"})
READ_MANIFESTS = "k8sedu.kube.scheduler.sim.manifests:read_cell"
"""Loaded only for a run with `objects`, so that the model of Borg does not need Kubernetes."""


@READER.serves(
    SETS_NODES,
    Need("estimation", lambda _, settings: settings["reclamation"], "it needs reclamation=True"),
    Need(
        "reclamation",
        lambda run, settings: run.duration_us >= settings["estimation"].startup_s * 1_000_000,
        "a new task keeps its whole reservation for 300 s (estimation.startup_s); use a longer"
        " duration",
    ),
    Need(
        "avoid_crashed_pairs",
        lambda _, settings: settings["crashes"],
        "no task is listed in crashes=",
    ),
    Need(
        "ports",
        lambda _, settings: any("ports" in fields for fields in settings["extras"].values()),
        "no job asks for ports in extras=",
    ),
    Need("missed_max drain_every_ms", has_machine_fault, "no machine fails in the script"),
    short_ms=1_000,
)
@documents_settings(Settings)
def simulate(  # noqa: D417 (the decorator adds the others)
    workload: Workload | OneOrMoreFaults | None = None,
    script: OneOrMoreFaults = (),
    *,
    objects: str | PathLike[str] | Iterable[Any] | None = None,
    arrivals: Iterable[tuple[Duration, Any]] = (),
    nodes: Integer | None = None,
    seed: Integer = 0,
    duration: Duration | None = None,
    scorer: ScorerSetting = "hybrid",
    scorers: Iterable[tuple[int, ScorerSetting]] = (),
    order: str = "round robin",
    preemption: bool = True,
    protect_prod: bool = True,
    reclamation: bool = False,
    estimation: Estimation = Estimation(),  # noqa: B008 (immutable)
    quota: Iterable[Grant] | None = None,
    switches: Switches = ALL_ON,
    extras: Mapping[str, Mapping[str, Any]] = Frozen(),
    ports: Integer = 0,
    crashes: Mapping[str, tuple[str, ...]] = Frozen(),
    avoid_crashed_pairs: bool = True,
    poll_every_ms: Duration = 2_000,
    missed_max: Integer = 3,
    drain_every_ms: Duration = 10_000,
    pass_every_ms: Duration = 500,
    think_ms: Duration = 10,
    fetch_every_ms: Duration = 0,
    checkpoint_every_ms: Duration = 10_000,
    duration_ms: Duration | None = None,
    faults: OneOrMoreFaults = (),
    processes: Processes = (),
    frames: bool = True,
) -> Trace:
    """Run a workload under Borg.

    >>> trace = simulate(seed=5, duration="10s")
    >>> trace.system, trace.where("master_ready")[0].actor, len(trace.where("place")) > 10
    ('borg', 'b1', True)

    Args:
        workload: A `Workload`, or the script. By default, the seed generates a workload.
        script: Lines such as "at 9s crash m2" (a machine fails) or "at 9s pause m2" (it is
            unreachable, but its tasks keep running), which "restart" and "resume" end. You can also
            "crash" and "restart" a replica (b1 to b5), the `master` (the current leader), all
            `masters` or the `scheduler`, and use "partition b1 | b2 b3 b4 b5" and "heal". Other
            lines change the work: "submit report tasks=3 cpu=2", "usage web 100%" and "cancel web".
        objects: Kubernetes manifests in place of a workload, as a text, a path or objects. Borg
            uses their requests, priorities and node selectors.
        arrivals: Objects that are created later: `[("5s", manifest)]`.
        nodes: The number of machines if the input has none: 6 by default, and 3 for `objects`.
        seed: The seed of the generated workload, and of all delays and random choices.
        duration: Such as "60s". By default, a run lasts 30 s, or longer if its script needs it.
        duration_ms: The duration as a number.
        faults: More lines of the script.
        processes: Generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.borg.sim.processes.Controls`. What they do becomes part of
            the script.
        frames: Whether to record the state after each step, which pictures need.

    Raises:
        BorgRunError, FaultError: see the classes.
    """
    seed = cast("int", seed)
    nodes = cast("int | None", nodes)
    settings = {name: value for name, value in locals().items() if name in SETTINGS}
    cell, lines = split_arguments(workload, script)
    if objects is not None or arrivals:
        if cell is not None:
            raise BorgRunError("give either a workload or objects, not both")
        cell, owners = resolve_name(READ_MANIFESTS)(objects, arrivals, nodes)
        if protect_prod:
            settings["extras"] = _add_owners(extras, owners)
    plan = read_sorted_faults(lines)
    duration_ms = choose_duration_ms(plan, duration, cast("int | None", duration_ms))
    check_run(cell, duration_ms=duration_ms)
    cell = freeze_workload(cell) if cell else make_default(seed, nodes)
    plan = read_sorted_faults(plan + read_sorted_faults(faults))
    checked_settings = Settings(duration_ms=duration_ms, faults=plan, **settings).checked(cell)
    rehearsal = rehearse_processes(processes, cell, checked_settings, seed=seed, frames=frames)
    plan = read_sorted_faults(rehearsal.faults)
    rerun = partial(simulate, workload=cell, **settings)
    call = Call(rerun, plan, duration_ms * 1_000, read_script)
    run = drive(cell, checked_settings._replace(faults=plan), seed=seed, frames=frames)
    for own_scorer in checked_settings.list_own_scorers():
        own_scorer.warn_if_unsteady()
    return rehearsal.mark(call.attach_to(run))


def _add_owners(extras: Mapping[str, Any], owners: Mapping[str, str]) -> dict[str, Any]:
    """Add each job's owner to its extras, because every replica of a manifest is a separate job."""
    replicas = Counter(owners.values())
    all_extras = dict(extras)
    for job, owner in owners.items():
        all_extras[job] = {"owner": owner, "replicas": replicas[owner], **extras.get(job, {})}
    return all_extras


def run_call(
    call: Call, *, seed: int, frames: bool = True, fork: Fork | None = None, **_: Any
) -> Trace:
    """Simulate a call whose arguments `simulate` has already read."""
    workload, settings = read_call(call)
    return call.attach_to(drive(workload, settings, seed=seed, frames=frames, fork=fork))


def read_call(call: Call) -> tuple[Workload, Settings]:
    """Return the workload and the settings of a call."""
    keywords = dict(call.keywords)
    workload = keywords.pop("workload")
    duration_ms = -(-call.duration_us // 1_000)  # rounded up
    settings = Settings(duration_ms, read_sorted_faults(call.faults), **keywords).checked(workload)
    return workload, settings


def fork(run: Trace, script: OneOrMoreFaults, **times: float | None) -> Trace:
    """Repeat a run with more lines in its script; this is `Trace.fork`."""
    call = call_of(run)
    reruns = Reruns(
        "borg",
        thaw=lambda _: call,
        read=lambda _: (call, run.seed),
        run=partial(run_call, fork=None),
        resumable=Resumable(run_call, ACCESSES, setup=attrgetter("simulate")),
        margin_ms=call.margin_ms,
    )
    if isinstance(run.resumption, Call):
        run = replace(run)  # only a fork has checkpoints; the copy carries nothing
    return reruns.fork_script(run, script, **times)


def vary(run: Trace, faults: Iterable[Fault], *, duration_us: int, **options: Any) -> Trace:
    """Simulate a run from its beginning with more lines; see `Verbs.vary`."""
    return run_call(call_of(run).with_lines(faults, duration_us), **options)


def repeat(run: Trace) -> Trace:
    """Simulate a run again without frames, for the record of its script."""
    return call_of(run).run(seed=run.seed, frames=False)


def call_of(run: Trace) -> Call:
    """Return the call of `simulate` that gives a run."""
    if isinstance(run.resumption, Resumption):
        return _add_script(cast("partial[Trace]", run.resumption.setup), run.parameters)
    if run.resumption is None:
        _refuse_own_scorer(run.parameters)
    return find_call(run, _rebuild_call)


def _refuse_own_scorer(parameters: Frozen) -> None:
    """Refuse to repeat a run that has only the name of a user's function."""
    if names := list_own_scorers(parameters):
        raise DifferentPastError(
            "this run can be shown but not continued, because a saved or copied run lacks the code"
            f" of its scorer {names[0]}; pass that function to borg.simulate again"
        )


def _rebuild_call(run: Trace) -> Call:
    # A run without `protect_prod` does not store that setting.
    parameters = Frozen(protect_prod=False).evolve(**run.parameters)
    settings = {name: parameters[name] for name in SETTINGS} | rebuild_settings(parameters)
    submitted_jobs = list_submitted_jobs(read_script(parameters.faults))
    own_jobs = parameters.jobs.without(*(job.name for job in submitted_jobs))
    workload = rebuild_workload(parameters.evolve(jobs=own_jobs))
    rerun = partial(simulate, workload=workload, **settings)
    return _add_script(rerun, parameters)


def _add_script(rerun: partial[Trace], parameters: Frozen) -> Call:
    faults = read_sorted_faults(parameters.faults)
    return Call(rerun, faults, parameters.duration_ms * 1_000, read_script)
