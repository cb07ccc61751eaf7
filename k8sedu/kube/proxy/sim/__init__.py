"""Simulates a Service over time: Pods fail and are replaced, each node is notified, and clients
keep sending requests.

Read in this order:

1. `plan`, `settings`, `service`, `manifests`, `ignored`, `runs`: the script, the settings, the
   Service, and how a run is made of them
2. `cluster`: the cluster of `kube.sim`, adapted to one Service; `proxies`, `clients`,
   `pod_actions`, `recording`: its parts; `entrance`: how customers reach the Pods;
   `balancer`, `processes`: a user's own code
3. `measures`: how long nodes sent packets to dead Pods, and the results of the requests
4. `scaling`, `published`: the costs of the modes as a cluster grows, as counted by this model and
   as measured in real clusters

Left out: the network between the nodes. A packet arrives immediately if the Pod exists.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from operator import attrgetter
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from k8sedu.errors import warn_user
from k8sedu.kube.customers.demand import read_demand
from k8sedu.kube.proxy.node import ModeName
from k8sedu.kube.proxy.run_objects import EXAMPLE
from k8sedu.kube.proxy.sim.balancer import Balancer, BalancerFunction, ReadyPod
from k8sedu.kube.proxy.sim.measures import StaleWindow, Summary, stale_windows, summary
from k8sedu.kube.proxy.sim.plan import PlanError, PlannedEvent, read_plan, read_script
from k8sedu.kube.proxy.sim.published import PUBLISHED, Published, published_seconds
from k8sedu.kube.proxy.sim.runs import MARGIN_MS, RERUNS, Parameters, read_parameters, run
from k8sedu.kube.proxy.sim.scaling import Cost, scaling
from k8sedu.kube.proxy.sim.scenario import read_plan_and_settings, scenario_of
from k8sedu.kube.proxy.sim.settings import READER, ProxyRunError, RunSettings
from k8sedu.kube.proxy.sync_limits import count_free_syncs
from k8sedu.language import plural
from k8sedu.limits import PROXY_DURATION
from k8sedu.sim.durations import covering_ms, read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.rehearsal import Process, Processes, list_functions
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.scenario import read as read_scenario
from k8sedu.sim.settings import Need, SettingWarning
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Duration, DurationRange, Integer, Number

if TYPE_CHECKING:
    from k8sedu.kube.api.sources import Objects

__all__ = [
    "PUBLISHED",
    "Cost",
    "PlannedEvent",
    "PlanError",
    "ProxyRunError",
    "Published",
    "ReadyPod",
    "RunSettings",
    "StaleWindow",
    "Summary",
    "compare_modes",
    "published_seconds",
    "read_plan",
    "rerun",
    "run_scenario",
    "scaling",
    "scenario_of",
    "simulate",
    "stale_windows",
    "summary",
]

DEFAULT_SCRIPT = ("at 1000 kill web-1",)
MODES_IN_ORDER: tuple[ModeName, ...] = ("userspace", "iptables", "ipvs", "nftables")
"""The modes in the order of their introduction."""
rerun = RERUNS.rerun


class _DefaultNumber(int):
    """Marks a number as a default. Manifests and scripts override a default, but not an equal
    number that the caller has passed.
    """


class _DefaultText(str):
    """Marks a string as a default; see `_DefaultNumber`."""

    __slots__ = ()


_THREE = _DefaultNumber(3)
_SIX_SECONDS = _DefaultNumber(6_000)
_ZERO = _DefaultNumber(0)
_TCP = _DefaultText("TCP")
_CLUSTER = _DefaultText("Cluster")


def _has_line(*kinds: str) -> Callable[[Trace, object], bool]:
    """Return a predicate: does a run's script have a line of one of these kinds?"""
    return lambda run, _: any(line.kind in kinds for line in run.script)


def _has_outside_traffic(run: Trace, arguments: Mapping[str, Any]) -> bool:
    has_customers = _has_line("customers")(run, arguments)
    return bool(arguments["outside_per_s"] or (has_customers and arguments["balancer"] is None))


def _exceeds_burst(run: Trace, _: object) -> bool:
    return len(run.where("endpoints_changed")) > count_free_syncs(run.parameters.release)


@READER.serves(
    Need("scheduler", lambda run, _: run.parameters.mode == "ipvs", 'it needs mode="ipvs"'),
    Need("service_name", lambda _, arguments: arguments["objects"], "it chooses among objects="),
    Need("external_policy", _has_outside_traffic, "outside_per_s is 0"),
    Need("balancer", _has_line("customers"), "the script has no line 'customers to'"),
    Need(
        "grace_ms", _has_line("delete", "scale", "rollout"), "the script deletes no Pod gracefully"
    ),
    Need("start_ms", _has_line("start", "scale", "rollout"), "the script starts no Pod"),
    Need(
        "endpoints_delay_ms watch_delay_ms min_sync_ms services",
        lambda run, _: any(line.kind != "customers" for line in run.script),
        "the script changes no Pod",
    ),
    Need(
        "min_sync_ms",
        _exceeds_burst,
        "the endpoints do not change often enough to make a sync wait",
    ),
    Need(
        "services",
        lambda run, _: published_seconds(run.parameters.mode, 1) is not None,
        "the duration of a sync is published only for iptables and ipvs",
    ),
    short_ms=300,
)
def simulate(
    script: OneOrMoreFaults = DEFAULT_SCRIPT,
    *,
    objects: "Objects | None" = None,
    service_name: str | None = None,
    duration: Duration | None = None,
    mode: ModeName = "iptables",
    nodes: Integer = _THREE,
    pods: Integer = _THREE,
    seed: Integer = 0,
    duration_ms: Duration = _SIX_SECONDS,
    requests_per_s: Number = 10,
    keep_open: Integer = 1,
    protocol: str = _TCP,
    affinity_seconds: Duration = _ZERO,
    internal_policy: str = _CLUSTER,
    scheduler: str = "rr",
    endpoints_delay_ms: DurationRange = (50, 150),
    watch_delay_ms: DurationRange = (10, 60),
    min_sync_ms: Duration = 1_000,
    services: Integer = 10,
    grace_ms: Duration = 2_000,
    start_ms: Duration = 1_500,
    outside_per_s: Number = 0,
    external_policy: str | None = None,
    release: str | None = None,
    faults: OneOrMoreFaults | None = None,
    processes: Processes = (),
    balancer: BalancerFunction | None = None,
    frames: bool = True,
) -> Trace:
    """Simulate a small cluster with one Service, and run a script in it.

    >>> trace = simulate("at 1s kill web-1", duration="3s", requests_per_s=20)
    >>> [step.kind for step in trace if step.kind in {"kill", "endpoints_changed"}]
    ['kill', 'endpoints_changed']
    >>> summary(trace).lost > 0
    True

    Args:
        script: lines with `crash`, `delete`, `start`, `unready` or `ready` and Pods, `scale 5`,
            `rollout`, `rate 20`, `customers to web: 18/s`, `grace 2s` or `sync_period 1s`. Without
            a script, `faults`, `processes` and `objects`, `web-1` crashes after one second.
        objects: manifests, as text, paths or objects. The run has your Service and Nodes, and the
            names, nodes and readiness of your Pods; a setting that you pass overrides them.
            A warning names what the run ignores.
        service_name: which Service to use, if `objects` has several.
        duration: such as "10s"; by default 6 s, or until 3 s after a line beyond that, or after
            the customers' curve.
        mode: the mode of kube-proxy on every node: iptables, ipvs, nftables or userspace.
        nodes: the number of nodes. Each has one client Pod, such as `client-1`.
        pods: the number of Pods, `web-1` …, on the nodes in turn.
        seed: the seed of all delays and random choices.
        duration_ms: the duration as a number.
        requests_per_s: new connections of each client. Unlike customers, they wait in no queue.
        keep_open: number of long-lived connections of each client.
        protocol: TCP or UDP. Customers need TCP.
        affinity_seconds: session affinity by client; 0 for none.
        internal_policy: Cluster or Local.
        scheduler: the scheduler of IPVS mode, such as rr, lc or sh.
        endpoints_delay_ms: the time from a Pod's change until the controller has updated the
            EndpointSlice: one time, or a minimum and a maximum.
        watch_delay_ms: the same for the time from that update until a node is notified.
        min_sync_ms: the minimum time between two syncs of a node.
        services: the total number of Services in the cluster, which determines the duration of a
            sync, based on measurements.
        grace_ms: how long a deleted Pod still serves, as with a preStop sleep. It then has 30 s
            to finish its queue. `kill` ignores both.
        start_ms: how long a new Pod takes to become ready.
        outside_per_s: new connections of a client outside the cluster, to the NodePort.
        external_policy: Cluster or Local. If it is set here or in `objects`, outside connections
            enter at every node in turn, and otherwise at `node-1`.
        release: the Kubernetes release of kube-proxy, such as "1.33"; by default the newest.
        faults: more lines of the script.
        processes: generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.kube.proxy.sim.processes.Controls`. What they do becomes part of the script.
        balancer: a function `(pods, rng)` that returns one of the `pods` for each request of a
            customer. Each is a `ReadyPod` with `name` and `in_flight`. Like a client library, it
            watches the EndpointSlice and bypasses kube-proxy. A saved run keeps only its name.
        frames: whether each step keeps the state after it, which pictures need.

    Raises:
        PlanError, ProxyRunError: a line or a setting is not valid.
        PolicyError: the balancer has a mistake.
    """
    explicit: dict[str, Any] = {
        name: value
        for name, value in locals().items()
        if name in RunSettings._fields
        and not isinstance(value, _DefaultNumber | _DefaultText | None)
    }
    functions = list_functions(processes)
    if script is DEFAULT_SCRIPT and (objects is not None or faults is not None or functions):
        script = ()
    plan = read_script(script) + read_script(faults or ())
    length_ms = read_duration_ms(duration, explicit.get("duration_ms"))
    if length_ms is None:
        length_ms = _choose_duration_ms(plan)
    explicit["duration_ms"] = length_ms
    settings = RunSettings(**explicit)
    run_objects = EXAMPLE
    if objects is not None:
        from k8sedu.kube.proxy.sim.manifests import read_manifests

        run_objects, settings = read_manifests(objects, explicit, plan, name=service_name)
    parameters = Parameters(settings, run_objects, plan, round(length_ms * 1_000))
    if balancer is not None:
        parameters = parameters._replace(balancer=Balancer(balancer))
        _warn_of_unused_connections(plan)
    try:
        return _run_with_processes(
            functions, parameters.checked(), seed=cast("int", seed), frames=frames
        )
    except ProxyRunError as error:
        if script is not DEFAULT_SCRIPT or not error.is_about_script:
            raise
        advice = 'pass "" as the script for a run without faults'
        raise ProxyRunError(f"the default script {error}; {advice}") from None


def _choose_duration_ms(plan: Sequence[Fault]) -> float:
    """Return the duration of a run that does not state one."""
    default_ms = RunSettings().duration_ms
    late_faults = (fault for fault in plan if fault.at_us >= 1_000 * default_ms)
    length_ms = covering_ms(late_faults, least_ms=default_ms, margin_ms=MARGIN_MS)
    customer_lines = [fault for fault in plan if fault.kind == "customers"]
    if not customer_lines:
        return length_ms
    # Each of the earlier lines ends with the next one.
    last_line = max(reversed(customer_lines), key=attrgetter("at_us"))
    curve_ms = read_demand(last_line.arguments.demand).load.points[-1].at_ms
    needed_ms = last_line.at_us // 1_000 + curve_ms + MARGIN_MS
    return max(length_ms, min(needed_ms, PROXY_DURATION.most))


def _warn_of_unused_connections(plan: Sequence[Fault]) -> None:
    demands = (read_demand(fault.arguments.demand) for fault in plan if fault.kind == "customers")
    if count := max((demand.connections for demand in demands), default=0):
        warn_user(
            f"'over {plural(count, 'connection')}' has no effect, because the balancer chooses a"
            " Pod for each request.",
            SettingWarning,
        )


def _run_with_processes(
    functions: list[Process], parameters: Parameters, *, seed: int, frames: bool
) -> Trace:
    if not functions:
        return run(parameters, seed=seed, frames=frames)
    from k8sedu.kube.proxy.sim.processes import rehearse_service  # it loads the whole cluster

    rehearsal = rehearse_service(functions, parameters, seed=seed, frames=frames)
    parameters = parameters._replace(faults=rehearsal.faults).checked()
    return rehearsal.mark(run(parameters, seed=seed, frames=frames))


def run_scenario(
    scenario: Scenario | str | Path,
    *,
    frames: bool = True,
    balancer: BalancerFunction | None = None,
) -> Trace:
    """Run a scenario, given as a value or as the name of its file. A scenario has only the name of
    its balancer, so pass that function again.

    Raises:
        ScenarioError, PlanError, ProxyRunError: a line, a setting or a fault is not valid.
    """
    plan = scenario if isinstance(scenario, Scenario) else read_scenario(scenario)
    settings = dict(plan.parameters)
    # A copied scenario has its objects as a group of settings, not as files.
    if isinstance(settings.get("objects", {}), Mapping):
        reruns = RERUNS._replace(read=partial(read_parameters, balancer=balancer))
        return reruns.run_scenario(plan, frames=frames)
    from k8sedu.kube.sim.files import locate_manifests

    objects = locate_manifests(settings.pop("objects"), scenario)
    name = settings.pop("service_name", None)
    lines, settings = read_plan_and_settings(plan._replace(parameters=Frozen(settings)))
    if balancer is not None:
        settings["balancer"] = balancer
    return simulate(lines, objects=objects, service_name=name, frames=frames, **settings)


def compare_modes(
    plan: OneOrMoreFaults = DEFAULT_SCRIPT,
    *,
    modes: Iterable[ModeName] = MODES_IN_ORDER,
    seed: int = 0,
    **settings: object,
) -> dict[str, Trace]:
    """Run the same plan with the same seed in several modes. Return mode → trace. Further arguments
    are those of `simulate`.
    """
    lines = plan if plan is DEFAULT_SCRIPT else read_script(plan)
    return {mode: simulate(lines, mode=mode, seed=seed, **settings) for mode in modes}  # type: ignore[arg-type]  # passed on as they are
