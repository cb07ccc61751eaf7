"""The Kubernetes scheduler in simulated time: Pods arrive, wait, are placed, preempted and evicted;
nodes fail, get taints, and recover.

Read in this order:

1. `simulate`: a workload, or real objects, under the scheduler
2. `settings`, `orders`: the settings of a run, and how commands are spelled
3. `manifests`, `inputs`, `task_pods`: the nodes and Pods of a run, and the Pod of each task;
   `admission`: what the API server adds to a Pod; `ignored`: what a run warns about
4. `cluster`: a variant of the cluster in `kube.sim`; `scheduler`: its scheduler, which records its
   loop (`kube.sim.scheduler_loop`); `replacements`: when an owner replaces a Pod
5. `faults`, `drain`, `creation`, `pod_lines`, `pod_fields`: the lines of a script; `recording`,
   `pod_step_writer`, `frames`, `sources`, `results`: the content of the trace
6. `scenarios`: nodes and Pods as lines of a file; the folder `scenarios` next to this one has
   examples
7. `experiments`: how large can a cluster be?
8. `live`: the simulation behind the lab, which resumes from checkpoints; `processes`: users' own
   processes; `late_lines`: how both add lines to a running cluster

Source: kubernetes 1.35, pkg/scheduler.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, cast

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.api.reader import warn
from k8sedu.kube.api.sources import Objects
from k8sedu.kube.api.used_fields import Ignored, warn_about_ignored
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.framework.sampling import MIN_FEASIBLE_NODES_TO_FIND
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.experiments import throughput
from k8sedu.kube.scheduler.sim.ignored import find_ignored_by_scheduler, find_ignored_order
from k8sedu.kube.scheduler.sim.inputs import Inputs, choose_inputs
from k8sedu.kube.scheduler.sim.live import LiveRecord
from k8sedu.kube.scheduler.sim.manifests import Arrivals, read_inputs
from k8sedu.kube.scheduler.sim.orders import SYSTEM, OrderError, read_script
from k8sedu.kube.scheduler.sim.processes import rehearse_processes
from k8sedu.kube.scheduler.sim.results import end_run, make_recorder
from k8sedu.kube.scheduler.sim.scenarios import read_scenario_arguments
from k8sedu.kube.scheduler.sim.settings import (
    READER,
    RunError,
    Settings,
    split_faults_and_orders,
)
from k8sedu.kube.scheduler.sim.sources import read_source, write_source
from k8sedu.kube.sim.files import locate_manifests
from k8sedu.kube.sim.settings import check_heartbeats
from k8sedu.limits import NODES
from k8sedu.loading.settings_classes import documents_settings
from k8sedu.releases import KUBERNETES
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.rehearsal import Processes
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.scenario import read as read_scenario
from k8sedu.sim.settings import Need
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Duration, Integer, Number
from k8sedu.workload.jobs import Workload, check_run
from k8sedu.workload.older_pods import is_older, name_pods
from k8sedu.workload.pod_steps import merge_joins
from k8sedu.workload.sim.line_planner import LinePlanner
from k8sedu.workload.sim.reruns import (
    SETS_NODES,
    Call,
    choose_duration_ms,
    find_call,
    has_machine_fault,
    split_arguments,
)

__all__ = ["OrderError", "RunError", "Settings", "run_scenario", "simulate", "throughput"]

SETTINGS = frozenset(Settings._fields) - {"duration_ms", "faults", "changes"}


def _outlasts_toleration(run: Trace, arguments: Mapping[str, Any]) -> bool:
    """Return whether the run lasts until the given or the default toleration of a lost node ends.

    A longer toleration has an effect as soon as the default one would have evicted the Pods.
    """
    wait_us = min(arguments["toleration_s"], Settings().toleration_s) * 1_000_000
    return any(step.time_us + wait_us <= run.duration_us for step in run.where("machine_down"))


def _are_extras_applied(run: Trace, arguments: Mapping[str, Any]) -> bool:
    names = {*run.parameters.jobs, *run.parameters.machines}
    return (
        not arguments["objects"]
        and not arguments["arrivals"]
        and names >= arguments["extras"].keys()
    )


@READER.serves(
    SETS_NODES,
    Need(
        "strategy",
        lambda _, arguments: arguments["profile"] is None,
        "profile= has its own strategy",
    ),
    Need("extras", _are_extras_applied, "it can name only the jobs and machines of a workload"),
    Need(
        "percentage_of_nodes_to_score",
        lambda run, _: len(run.parameters.machines) > MIN_FEASIBLE_NODES_TO_FIND,
        f"kube-scheduler looks for at least {MIN_FEASIBLE_NODES_TO_FIND} nodes; use a larger cluster",
    ),
    Need("stop_ms", lambda run, _: run.where("terminate"), "no running Pod is terminated"),
    Need(
        "client_burst", lambda _, arguments: arguments["client_qps"], "client_qps=0 lifts the limit"
    ),
    Need(
        "initial_backoff_ms max_backoff_ms",
        lambda run, _: run.where("refuse") or run.where("bind_failed"),
        "every Pod is scheduled at its first attempt",
    ),
    Need(
        "toleration_s grace_period_ms monitor_ms heartbeat_ms",
        # Rare heartbeats make a node look failed, too.
        lambda run, arguments: has_machine_fault(run, arguments) or run.where("machine_down"),
        "no node fails in the script",
    ),
    Need(
        "toleration_s",
        _outlasts_toleration,
        "the run ends before a failed node is noticed and that time has passed; use a longer duration",
    ),
    short_ms=1_000,
)
@documents_settings(Settings, without=["changes"])
def simulate(  # noqa: D417 (the decorator adds the others)
    workload: Workload | OneOrMoreFaults | None = None,
    script: OneOrMoreFaults = (),
    *,
    objects: Objects = (),
    arrivals: Arrivals = (),
    nodes: Integer | None = None,
    seed: Integer = 0,
    duration: Duration | None = None,
    release: str = KUBERNETES,
    profile: Profile | None = None,
    strategy: str = "LeastAllocated",
    percentage_of_nodes_to_score: Integer = 0,
    tie_break: str = "",
    extras: Mapping[str, Mapping[str, Any]] = Frozen(),
    initial_backoff_ms: Duration = 1_000,
    max_backoff_ms: Duration = 10_000,
    cycle_us: Duration = 1_000,
    node_us: Duration = 2,
    bind_ms: Duration = 20,
    client_qps: Number = 50,
    client_burst: Integer = 100,
    watch_ms: Duration = 5,
    start_ms: Duration = 500,
    stop_ms: Duration = 2_000,
    heartbeat_ms: Duration = 10_000,
    monitor_ms: Duration = 5_000,
    grace_period_ms: Duration | None = None,
    toleration_s: Duration = 300,
    duration_ms: Duration | None = None,
    faults: OneOrMoreFaults = (),
    processes: Processes = (),
    frames: bool = True,
) -> Trace:
    """Run a workload or your own objects with the Kubernetes scheduler.

    >>> trace = simulate(seed=5, duration="10s")
    >>> trace.system, len(trace.where("place")) > 10
    ('kube.scheduler', True)

    No workload controller runs here. A warning names what the run ignores of your manifests. For
    rollouts and scaling, use `kube.simulate`, which has the same tables.

    Args:
        workload: A `Workload`, or the script. By default, the seed generates a workload.
        script: Commands such as "at 9s taint n1 gpu=yes:NoSchedule", and faults: "crash n2" (the
            node fails) or "pause n2" (it is unreachable, and its Pods keep running), which
            "restart" and "resume" end. You can also crash the `scheduler` and the `apiserver`.
        objects: Manifests in place of a workload, as a text, a path, dicts or objects. A Pod with a
            `nodeName` is already running. A saved run contains its objects.
        arrivals: Objects that are created later: `[("5s", manifest)]`.
        nodes: The number of nodes if the input has none: 6 by default, and 3 for `objects`.
        seed: The seed of the generated workload and of all random choices.
        duration: Such as "90s". By default, a run lasts 30 s, or longer if its script needs it.
        duration_ms: The duration as a number.
        faults: More lines of the script.
        processes: Generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.kube.scheduler.sim.processes.Controls`. What they do becomes part of
            the script.
        frames: Whether to record the state after each step, which animations need.

    Raises:
        RunError, OrderError, FaultError: a setting, a change or a fault is not valid.
    """
    seed = cast("int", seed)
    nodes = cast("int | None", nodes)
    # Keep this above any new variable, so that `locals()` holds only the arguments.
    settings = {name: value for name, value in locals().items() if name in SETTINGS}
    cell, lines = split_arguments(workload, script)
    plan = read_script(lines)
    duration_ms = choose_duration_ms(plan, duration, cast("int | None", duration_ms))
    check_run(cell, duration_ms=duration_ms)
    NODES.check("nodes", nodes or 0)
    failures, orders = split_faults_and_orders(plan + read_script(faults))
    run_settings = Settings(duration_ms=duration_ms, faults=failures, changes=orders, **settings)
    initial, arriving = read_inputs(objects, arrivals, nodes)
    inputs = choose_inputs(cell, initial, arriving, run_settings, seed=seed, nodes=nodes)
    _check_settings(inputs, run_settings)
    rehearsal = rehearse_processes(processes, inputs, run_settings, seed=seed, frames=frames)
    failures, orders = split_faults_and_orders(rehearsal.faults)
    run_settings = run_settings._replace(faults=failures, changes=orders)
    rerun = partial(
        simulate,
        workload=cell,
        objects=initial,
        arrivals=arriving,
        nodes=nodes,
        **settings,
    )
    call = Call(rerun, failures + orders, duration_ms * 1_000, read_script)
    run = _record_run(inputs, run_settings, call, seed=seed, frames=frames)
    has_secret = any(item.KIND == "Secret" for item in (*initial, *(item for _, item in arriving)))
    return rehearsal.mark(call.attach_to(replace(run, is_private=has_secret)))


def _check_settings(inputs: Inputs, settings: Settings) -> None:
    settings.checked(machine.name for machine in inputs.workload.machines)
    check_heartbeats(
        len(inputs.workload.machines),
        duration_ms=settings.duration_ms,
        heartbeat_ms=settings.heartbeat_ms,
    )


def _record_run(
    inputs: Inputs, settings: Settings, call: Call, *, seed: int, frames: bool
) -> Trace:
    recorder = make_recorder(inputs, settings, seed=seed, frames=frames)
    with pause_gc(), recorder.running(call.duration_us):
        cluster = ScheduleCluster(inputs, settings, recorder, seed=seed)
        planner = LinePlanner(cluster, SYSTEM, call.faults)
        planner.schedule_lines()
        cluster.run(until_ms=settings.duration_ms)
        run = end_run(cluster, settings, write_source(call) if frames else "")
    _warn_about_limits(run, cluster, call)
    return run


def _warn_about_limits(run: Trace, cluster: ScheduleCluster, call: Call) -> None:
    """Name the parts of the manifests for which a whole cluster gives another result."""
    initial = call.keywords["objects"]
    arrivals = call.keywords["arrivals"]
    objects = [*initial, *(item for _, item in arrivals)]
    ignored = [
        *find_ignored_by_scheduler(objects, run, cluster.recording.nodes.values()),
        *find_ignored_order(initial, arrivals),
        *(Ignored.for_rejection(pod, reason) for pod, reason in cluster.inadmissible),
    ]
    warn_about_ignored(ignored)
    if cluster.readmitted:
        warn(
            f"admission has changed the request or priority of {cluster.readmitted[0].name}, but"
            " this run shows those of the Pod that it replaces; use kube.simulate to see each Pod's own"
        )


def run_scenario(scenario: Scenario | str | Path, *, frames: bool = True) -> Trace:
    """Run a scenario: a `Scenario`, or the name of its file.

    Raises:
        ScenarioError, RunError, FaultError: a line is not valid, or not supported in runs of the
            scheduler.
    """
    plan = scenario if isinstance(scenario, Scenario) else read_scenario(scenario)
    arguments = read_scenario_arguments(plan)
    if "objects" in plan.parameters:
        arguments.settings["objects"] = locate_manifests(plan.parameters.objects, scenario)
    return simulate(seed=arguments.seed, faults=plan.faults, frames=frames, **arguments.settings)


def fork(run: Trace, script: OneOrMoreFaults, **times: float | None) -> Trace:
    """Repeat a run with more lines in its script; this is `Trace.fork`."""
    return call_of(run).fork(_update_steps(run), script, **times)


def vary(run: Trace, faults: Iterable[Fault], *, duration_us: int, **options: Any) -> Trace:
    """Simulate a run from its beginning with more lines; see `Verbs.vary`."""
    call = call_of(run).with_lines(faults, duration_us)
    if isinstance(call.simulate, LiveRecord):  # a lab's simulation knows only one seed
        call = call._replace(simulate=partial(simulate, **call.keywords))
    return call.run(**options)


def repeat(run: Trace) -> Trace:
    """Simulate a run again without frames, for the record of its script."""
    return call_of(run).run(seed=run.seed, frames=False)


def call_of(run: Trace) -> Call:
    """Return the call of `simulate` that gives a run."""
    return find_call(_update_steps(run), _rebuild_call)


def _update_steps(run: Trace) -> Trace:
    """Return an older run with the steps that are recorded for it today."""
    if not is_older(run):
        return run
    run = name_pods(run)
    steps = (step._replace(index=index) for index, step in enumerate(merge_joins(run.steps)))
    return replace(run, steps=tuple(steps))


def _rebuild_call(run: Trace) -> Call:
    arguments = read_source(run)
    faults = read_script(arguments.pop("faults"))
    duration_us = arguments.pop("duration_ms") * 1_000
    return Call(partial(simulate, **arguments), faults, duration_us, read_script)
