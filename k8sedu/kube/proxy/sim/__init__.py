"""Simulates a Service over time: Pods fail and are replaced, each node is notified, and clients
keep sending requests.

Read in this order:

1. `plan`, `settings`, `service`: the events, the settings, and the Service
2. `cluster`: the cluster of `kube.sim`, adapted to one Service; `proxies`, `clients`, `people`,
   `recording`: its parts
3. `measures`: how long nodes sent packets to dead Pods, and the results of the requests
4. `scaling`, `published`: the costs of the modes as a cluster grows, as counted by this model and
   as measured in real clusters

Left out: the network between the nodes. A packet arrives immediately if the Pod exists.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from k8sedu.kube.proxy.node import ModeName
from k8sedu.kube.proxy.sim.measures import StaleWindow, Summary, stale_windows, summary
from k8sedu.kube.proxy.sim.plan import PlanError, PlannedEvent, read_plan
from k8sedu.kube.proxy.sim.published import PUBLISHED, Published, published_seconds
from k8sedu.kube.proxy.sim.scaling import Cost, scaling
from k8sedu.kube.proxy.sim.scenario import scenario_of, told
from k8sedu.kube.proxy.sim.settings import ProxyRunError, RunSettings
from k8sedu.limits import check_numbers
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.scenario import Scenario
from k8sedu.trace import Trace

__all__ = [
    "PUBLISHED",
    "Cost",
    "PlannedEvent",
    "PlanError",
    "ProxyRunError",
    "Published",
    "RunSettings",
    "StaleWindow",
    "Summary",
    "compare_modes",
    "published_seconds",
    "read_plan",
    "run_scenario",
    "scaling",
    "scenario_of",
    "simulate",
    "stale_windows",
    "summary",
]

USUAL = ("at 1000 kill web-1",)
MODES_IN_ORDER: tuple[ModeName, ...] = ("userspace", "iptables", "ipvs", "nftables")
"""The modes in the order of their introduction."""


def simulate(
    plan: Iterable[str] = USUAL,
    *,
    mode: ModeName = "iptables",
    nodes: int = 3,
    pods: int = 3,
    seed: int = 0,
    duration_ms: int = 6_000,
    requests_per_s: int = 10,
    keep_open: int = 1,
    protocol: str = "TCP",
    affinity_seconds: int = 0,
    internal_policy: str = "Cluster",
    scheduler: str = "rr",
    endpoints_delay_ms: tuple[int, int] = (50, 150),
    watch_delay_ms: tuple[int, int] = (10, 60),
    min_sync_ms: int = 1_000,
    services: int = 10,
    grace_ms: int = 2_000,
    start_ms: int = 1_500,
    outside_per_s: int = 0,
    frames: bool = True,
) -> Trace:
    """Simulate a small cluster with one Service, and run the events of a plan in it.

    >>> trace = simulate(["at 1000 kill web-1"], duration_ms=3_000, requests_per_s=20)
    >>> [step.kind for step in trace if step.kind in {"kill", "endpoints_changed"}]
    ['kill', 'endpoints_changed']
    >>> summary(trace).lost > 0
    True

    Args:
        plan: the events of Pods, in the format of `sim.plan`.
        mode: the mode of kube-proxy on every node.
        nodes: the number of nodes. Each has one client Pod: `client-1` on `node-1` and so on.
        pods: the number of Pods, `web-1` …, on the nodes in turn.
        seed: the seed of all delays and random choices.
        duration_ms: how long the run lasts.
        requests_per_s: new connections of each client.
        keep_open: number of long-lived connections of each client.
        protocol: TCP or UDP.
        affinity_seconds: session affinity by client; 0 for none.
        internal_policy: Cluster or Local.
        scheduler: the scheduler of IPVS mode.
        endpoints_delay_ms: minimum and maximum time from a Pod's change until the controller has
            updated the EndpointSlice.
        watch_delay_ms: minimum and maximum time from that update until a node is notified.
        min_sync_ms: the minimum time between two syncs of a node, with a burst of two.
        services: the total number of Services in the cluster, which determines the duration of a
            sync, based on published measurements.
        grace_ms: how long a deleted Pod still serves.
        start_ms: how long a new Pod takes to become ready.
        outside_per_s: new connections of a client outside the cluster, to a NodePort on `node-1`.
            With 0, the Service has no NodePort.
        frames: whether each step keeps the state after it, which pictures need.

    Raises:
        PlanError, ProxyRunError: a line or a setting is not valid.
    """
    # The laboratory needs only the Service, and opens sooner without a whole cluster.
    from k8sedu.kube.proxy.sim.cluster import ServiceCluster
    from k8sedu.kube.proxy.sim.people import People

    settings = RunSettings(
        mode,
        nodes,
        pods,
        duration_ms,
        requests_per_s,
        keep_open,
        protocol,
        affinity_seconds,
        internal_policy,
        scheduler,
        endpoints_delay_ms,
        watch_delay_ms,
        min_sync_ms,
        services,
        grace_ms,
        start_ms,
        outside_per_s,
    )
    check_numbers(seed=seed, settings=settings)
    settings.check()
    events = read_plan(plan)
    late = next((event for event in events if event.at_us >= 1_000 * duration_ms), None)
    if late is not None:
        raise ProxyRunError(
            f"{str(late)!r} is after the end of the run at {duration_ms} ms; use an earlier time"
            " or a longer duration_ms"
        )
    parameters = {**settings.recorded(), "plan": tuple(map(str, events))}
    recorder = Recorder("kube.proxy", seed=seed, parameters=parameters, frames=frames)
    cluster = ServiceCluster(settings, recorder, seed=seed)
    People(cluster).plan(events)
    with recorder.running(duration_ms * 1_000):
        cluster.run(until_ms=duration_ms)
    cluster.recording.note("end", "cluster")
    return recorder.trace()


def run_scenario(scenario: Scenario | str | Path, *, frames: bool = True) -> Trace:
    """Run a scenario, given as a value or as the name of its file.

    Raises:
        ScenarioError, PlanError, ProxyRunError: a line, a setting or a fault is not valid.
    """
    lines, settings = told(scenario)
    return simulate(lines, frames=frames, **settings)  # type: ignore[arg-type]  # their names are checked, and simulate checks them


def compare_modes(
    plan: Iterable[str] = USUAL,
    *,
    modes: Iterable[ModeName] = MODES_IN_ORDER,
    seed: int = 0,
    **settings: object,
) -> dict[str, Trace]:
    """Run the same plan with the same seed in several modes. Return mode → trace. Further arguments
    are those of `simulate`.
    """
    lines = tuple(plan)
    return {mode: simulate(lines, mode=mode, seed=seed, **settings) for mode in modes}  # type: ignore[arg-type]  # passed on as they are
