"""The function that runs a cluster. It takes manifests, lines and a seed, and returns a trace."""

import math
from collections.abc import Iterable, Mapping
from contextlib import closing
from functools import partial
from operator import attrgetter
from pathlib import Path
from typing import Any, cast

from k8sedu.host.progress import doing
from k8sedu.kube.api.reader import DEFAULT_NODE_COUNT, warn
from k8sedu.kube.api.sources import Objects
from k8sedu.kube.apiserver.capacity import Capacity, StrictCapacity
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.kubectl.preparation import prepare, read_own_nodes
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.files import locate_manifests, manifests_of
from k8sedu.kube.sim.lines import SYSTEM, check_line_times
from k8sedu.kube.sim.live import LiveCluster, capacity_of
from k8sedu.kube.sim.processes import Controls, PodTracker, warn_of_failed_command
from k8sedu.kube.sim.rules import validate_rule_names
from k8sedu.kube.sim.scripts import is_script, read_named_files
from k8sedu.kube.sim.settings import READER, Settings, check_heartbeats
from k8sedu.kube.sim.settling import LIMIT_MS, QUIET_MS, Settling
from k8sedu.language import Words, plural
from k8sedu.limits import DURATION, LINES, check_digits, shown
from k8sedu.sim.durations import read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults, each_fault, read_faults, script_lines
from k8sedu.sim.pins import unpin_scenario
from k8sedu.sim.rehearsal import Process, Processes, list_functions, rehearse
from k8sedu.sim.scenario import Scenario, settings_of
from k8sedu.sim.scenario import read as read_scenario
from k8sedu.sim.settings import Need
from k8sedu.trace import Trace
from k8sedu.trace.scalars import Duration, Integer
from k8sedu.workload.sim.reruns import Call

DEFAULT_DURATION_MS = 60_000
END_MARGIN_MS = 30_000
"""How long a run continues by default after its last line."""
STARTING = Words("Starting the cluster", "正在启动集群")


def _creates_service(run: Trace, _: object) -> bool:
    return any(step.detail.object.startswith("Service/") for step in run.where("create"))


@READER.serves(
    Need("proxy_sync_ms release", _creates_service, "the cluster has no Service"),
    Need(
        "requests_per_s",
        lambda run, options: not options["requests_per_s"] or _creates_service(run, options),
        "the cluster has no Service",
    ),
    more=Settings._field_defaults,
    short_ms=1_000,
)
def simulate(
    manifests: Objects | Mapping[str, str] | OneOrMoreFaults = "",
    script: OneOrMoreFaults = (),
    *,
    objects: Objects = (),
    nodes: Integer = 3,
    seed: Integer = 0,
    duration: Duration | None = None,
    duration_s: Duration | None = None,
    faults: OneOrMoreFaults = (),
    commands: OneOrMoreFaults = (),
    controllers: Controller | Iterable[Controller] = (),
    processes: Processes = (),
    frames: bool = True,
    without: Iterable[str] = (),
    replica_quota: Integer | None = None,
    check: bool = True,
    settle: bool = False,
    **settings: Any,
) -> Trace:
    """Run a cluster.

    >>> trace = simulate("at 1s create deployment web --image=web:1 --replicas=2", duration="10s")
    >>> [pod.phase for pod in trace[-1].frame.pods.values()]
    ['Running', 'Running']

    Args:
        manifests: what to apply at the start: text, a file, a folder, or a list of these. Missing
            namespaces are created. A mapping of file names to texts is not applied, but serves
            commands such as `apply -f web.yaml`. Without manifests, the script may come first.
        script: commands and faults, as a list or as one text: "at 20s set image deployment/web
            web=web:2; at 30s crash node-2". `apply -f web.yaml` reads a file in the current folder.
        objects: the manifests, if the script or a mapping comes first.
        nodes: the number of nodes, if the manifests have no Node.
        seed: the seed of all generated names and delays.
        duration: such as "90s". The default is one minute, or longer if necessary to continue for
            half a minute after the last line.
        duration_s: the duration as a number.
        faults: more lines of the script. They read no files from disk.
        commands: the same.
        controllers: a `kube.Controller` with your own function, or several.
        processes: generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.kube.sim.processes.Controls`. What they do becomes part of the script.
        frames: whether to record the state after each step, which pictures need. If so, each step
            is also checked against `kube.sim.invariants`.
        without: rules of `kube.sim.rules` to switch off, to see what happens without them.
        replica_quota: if given, the API server answers `Forbidden` to a workload with more
            replicas, and the run continues, as in a lab.
        check: whether an invalid object is an error at once. Otherwise, the API server rejects it
            and the run continues, as with `kubectl apply`.
        settle: whether a run without a duration lasts until its Pods work or keep failing, but at
            most 11 minutes after the last line.
        settings: the fields of `Settings`, such as `etcd_members` and `apiservers`. For your own
            manifests, pass `detailed_nodes=True`.

    Raises:
        ClusterError, ManifestError: a line, a setting or a manifest is not valid.
        LimitError: a workload asks for too many replicas, or the run is too long.
    """
    nodes = cast("int", nodes)
    if is_script(manifests):
        script = [*script_lines(cast("Any", manifests)), *script_lines(script)]
        manifests = ""
    # A mapping only provides files for commands, so it can be combined with `objects`.
    has_files = isinstance(manifests, Mapping)
    if objects and manifests and not has_files:
        raise ClusterError("got both manifests and objects, expected only one of them")
    script = script_lines(script)
    awaits_quotas = settle and not (script or commands)  # a command may need the objects at 0s
    files, setup_lines = prepare(
        objects or manifests, nodes=nodes, is_checked=check, awaits_quotas=awaits_quotas
    )
    if objects and has_files:
        files = prepare(manifests, nodes=nodes, is_checked=check).files | files
    if node_count := len(read_own_nodes(files)):
        if nodes not in {node_count, DEFAULT_NODE_COUNT}:
            warn(
                f"nodes={nodes} is ignored, because the manifests have {plural(node_count, 'Node')}"
            )
        nodes = node_count
    plan_lines = (*setup_lines, *script, *each_fault(commands), *each_fault(faults))
    LINES.check("the number of commands and faults", len(plan_lines))
    for line in plan_lines:
        if isinstance(line, str):
            check_digits(line)
    lines = tuple(sorted(read_faults(plan_lines, SYSTEM), key=attrgetter("at_us")))
    requested_ms = _read_duration_ms(
        duration, cast("float | None", duration_s), settings.pop("duration_ms", None)
    )
    duration_ms = _default_duration_ms(lines) if requested_ms is None else requested_ms
    settles = settle and requested_ms is None
    # A fault can take effect much later, so a run with faults has at least its usual length.
    if settles and all(line.kind == "command" for line in lines):
        duration_ms = _find_script_end_ms(lines) + QUIET_MS
    run_settings = Settings(nodes=nodes, duration_ms=duration_ms, **settings).checked()
    inputs: dict[str, Any] = {
        "files": read_named_files(script, files),
        "without": validate_rule_names(without),
        "controllers": tuple(controllers) if isinstance(controllers, Iterable) else controllers,
        "replica_quota": replica_quota,
        "seed": seed,
        "frames": frames,
        "settles": settles,
    }
    if functions := list_functions(processes):
        return _run_with_processes(functions, run_settings, lines, **inputs)
    return _run_cluster(run_settings, faults=lines, duration_ms=duration_ms, **inputs)


def create_call(settings: Settings, lines: tuple[Fault, ...], **inputs: Any) -> Call:
    """Return the call that runs a cluster, which a fork repeats. `inputs` go to `_run_cluster`."""
    read_script = partial(read_faults, system=SYSTEM)
    run = partial(_run_cluster, settings, **inputs)
    return Call(
        simulate=run,
        faults=lines,
        duration_us=settings.duration_ms * 1_000,
        read_script=read_script,
        margin_ms=END_MARGIN_MS,
    )


def _run_cluster(
    settings: Settings,
    *,
    faults: tuple[Fault, ...],
    duration_ms: int,
    seed: int,
    frames: bool,
    settles: bool = False,
    **inputs: Any,
) -> Trace:
    settings = settings._replace(duration_ms=duration_ms).checked()
    lines = tuple(sorted(faults, key=attrgetter("at_us")))
    limit_us = _find_limit_us(settings, lines, settles=settles)
    settling = Settling()
    observers = (settling,) if settles else ()
    with doing(STARTING):
        live = _start_cluster(
            settings, lines, seed=seed, frames=frames, observers=observers, **inputs
        )
        with live.cluster.recording.recorder.running(limit_us, lambda: live.now_us):
            live.go_on(lines, until_us=settings.duration_ms * 1_000)
            # Unless the run `settles`, it has already reached `limit_us`, and this does nothing.
            settling.continue_run(live, limit_us=limit_us)
    run = live.finish()
    # Settling may have prolonged the run, and a fork needs the actual duration.
    settings = settings._replace(duration_ms=run.parameters.duration_ms)
    return create_call(settings, lines, **inputs).attach_to(run)


def _run_with_processes(
    functions: list[Process],
    settings: Settings,
    lines: tuple[Fault, ...],
    *,
    settles: bool,
    **inputs: Any,
) -> Trace:
    """Rehearse a run, and then run it with the lines, the files and the duration of that."""
    limit_us = _find_limit_us(settings, lines, settles=settles)
    settling = Settling()
    tracker = PodTracker()
    with doing(STARTING):
        observers = (tracker, settling) if settles else (tracker,)
        live = _start_cluster(settings, lines, observers=observers, **inputs)

    def run_cluster() -> None:
        live.go_on(until_us=settings.duration_ms * 1_000)
        settling.continue_run(live, limit_us=limit_us)

    controls = Controls(live, tracker, lines, limit_us)
    with closing(live.cluster):
        rehearsal = rehearse(functions, controls, live.cluster.recording.recorder, run_cluster)
    end_us = limit_us if live.is_over else live.now_us
    # A run may settle before the time of a line that a process has planned.
    faults = tuple(fault for fault in rehearsal.faults if fault.at_us <= end_us)
    inputs["files"] = live.files
    run = _run_cluster(settings, faults=faults, duration_ms=end_us // 1_000, **inputs)
    warn_of_failed_command(run, faults[len(lines) :])
    return rehearsal.mark(run)


def _start_cluster(
    settings: Settings, lines: tuple[Fault, ...], *, replica_quota: int | None = None, **inputs: Any
) -> LiveCluster:
    duration_ms = settings.duration_ms
    check_line_times(lines, duration_ms * 1_000)
    check_heartbeats(settings.nodes, duration_ms=duration_ms, heartbeat_ms=settings.heartbeat_ms)
    return LiveCluster(settings, capacity=_choose_capacity(settings, replica_quota), **inputs)


def _find_limit_us(settings: Settings, lines: tuple[Fault, ...], *, settles: bool) -> int:
    """Return the latest time at which a run can end."""
    if settles:
        return min(_find_script_end_ms(lines) + LIMIT_MS, DURATION.most) * 1_000
    return settings.duration_ms * 1_000


def _find_script_end_ms(lines: tuple[Fault, ...]) -> int:
    return max((line.end_us for line in lines), default=0) // 1_000


def run_scenario(
    scenario: Scenario | str | Path, *, files: Mapping[str, str] | None = None, frames: bool = True
) -> Trace:
    """Run a scenario, given as a value or as the name of its file. Manifests are in the folder of
    that file, unless they are in `files`.

    Raises:
        ScenarioError, ClusterError, ManifestError: a line, a setting or a manifest is not valid.
    """
    plan = scenario if isinstance(scenario, Scenario) else read_scenario(scenario)
    if plan.system != SYSTEM:
        raise ClusterError(
            f"scenario {plan.name!r} is for the system {plan.system!r}, expected {SYSTEM}"
        )
    settings = settings_of(unpin_scenario(plan))
    manifest_settings = [
        settings.pop(name) for name in ("objects", "manifests") if name in settings
    ]
    objects = [
        source for value in manifest_settings for source in locate_manifests(value, scenario)
    ]
    if files is None:
        folder = Path() if isinstance(scenario, Scenario) else Path(scenario).parent
        files = manifests_of(plan.faults, folder)
    return simulate(files, objects=objects, faults=plan.faults, frames=frames, **settings)


def _read_duration_ms(
    duration: Duration | None, duration_s: float | None, duration_ms: int | None
) -> int | None:
    """Return the duration that one of these arguments gives."""
    if duration_s is None:
        requested_ms = read_duration_ms(duration, duration_ms)
        return None if requested_ms is None else math.ceil(requested_ms)
    if duration is not None or duration_ms is not None:
        raise ClusterError("got duration_s and another duration, expected only one of them")
    if duration_s * 1_000 > DURATION.most:
        raise DURATION.error(f"duration_s is {shown(duration_s)} s")
    return round(duration_s * 1_000)


def _default_duration_ms(lines: tuple[Fault, ...]) -> int:
    """Return the duration of a run that does not state one."""
    last = max(lines, key=attrgetter("end_us"), default=None)
    if last is None:
        return DEFAULT_DURATION_MS
    needed_ms = last.end_us // 1_000 + END_MARGIN_MS
    if needed_ms > DURATION.most:
        raise DURATION.error(f"{last.format(SYSTEM)[:80]!r} needs a run of {shown(needed_ms)} ms")
    return max(DEFAULT_DURATION_MS, needed_ms)


def _choose_capacity(settings: Settings, replica_quota: int | None) -> Capacity:
    """Return the capacity of a run. The replay of a session must get the same responses as the
    session, so only other runs end at a workload that is too large.
    """
    default = capacity_of(settings)
    if replica_quota is None:
        # system objects are the mark of a served cluster
        return default if settings.system_objects else StrictCapacity(default.replicas)
    if replica_quota > default.replicas:
        raise ClusterError(
            f"replica_quota is {replica_quota!r:.60}, expected a whole number from 1 to"
            f" {default.replicas}"
        )
    return Capacity(replica_quota)
