"""Tests for replacements: the scheduler's runs have the same Pods as those of a whole cluster."""

import json
from collections import Counter
from random import Random
from typing import Any

import pytest

from k8sedu import kube, scheduler
from k8sedu.kube.api.reader import STANDARD
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim.inputs import document_of
from k8sedu.trace import Trace
from k8sedu.workload.outcome import outcome
from k8sedu.workload.placements import placements_of
from k8sedu.workload.pods import RunPods
from k8sedu.workload.views.charts import used_over_time

KINDS: list[tuple[str, dict[str, Any]]] = [
    ("Deployment", {}),
    ("StatefulSet", {}),
    ("DaemonSet", {}),
    ("Job", {}),
    ("ReplicaSet", {}),
    ("StatefulSet", {"podManagementPolicy": "Parallel"}),
    ("Job", {"podReplacementPolicy": "Failed"}),
]
DRAIN = "drain a --force --ignore-daemonsets"
SCRIPTS = [
    (f"at 10s {DRAIN}", "at 10s drain a"),
    (
        "at 10s taint node a x=y:NoExecute; at 25s taint node a x-",
        "at 10s taint a x=y:NoExecute; at 25s untaint a x",
    ),
    ("at 10s apply -f urgent.json", ""),
]
"""The same events for `kube.simulate` and for `scheduler.simulate`."""
EVENTS = {"create", "bind", "delete", "gone"}
URGENCY = {
    "apiVersion": "scheduling.k8s.io/v1",
    "kind": "PriorityClass",
    "metadata": {"name": "urgent"},
    "value": 9,
}
URGENT = document_of(
    pod("urgent", cpu="8", priorityClassName="urgent", nodeSelector={"kubernetes.io/hostname": "a"})
)
QUICK = {"frames": False, "etcd_members": 0, "requests_per_s": 0, "list_ms": 1}
SLACK_MS = 1_100
"""The latencies differ, and the Job controller takes a second to remove a Pod's finalizer."""


def build_workload(kind: str, name: str, replicas: int, **more: Any) -> dict[str, Any]:
    """Return a manifest whose Pods request a core each."""
    container = {"name": "main", "image": "nginx", "resources": {"requests": {"cpu": "1"}}}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    spec = {"template": template, **more}
    if kind == "Job":
        template["spec"]["restartPolicy"] = "Never"
        spec |= {"parallelism": replicas, "completions": replicas}
    else:
        spec["selector"] = {"matchLabels": {"app": name}}
        spec |= {} if kind == "DaemonSet" else {"replicas": replicas}
    version = "batch/v1" if kind == "Job" else "apps/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def list_cluster_events(run: Trace) -> list[tuple[str, str, float]]:
    """Return the owner, the event and the time for the Pods in a run of `kube.simulate`."""
    events = {}
    generations: Counter[str] = Counter()
    for step in run:
        kind, _, name = step.detail.get("object", "").partition("/default/")
        if kind.lower() != "pod":
            continue
        generations[name] += step.kind == "create"
        verb = "delete" if step.kind == "evict" else step.kind
        for event in {verb, "gone" * step.detail.get("gone", False)} & EVENTS:
            owner = name.partition("-")[0]
            events.setdefault((name, generations[name], event), (owner, event, step.time_ms))
    return sorted(event for event in events.values() if event[2] >= 10_000)


def list_scheduler_events(run: Trace) -> list[tuple[str, str, float]]:
    """Return the same for a run of `scheduler.simulate`."""
    pods = RunPods(run)
    events = [(pods.owner_of(s.detail.pod), "delete", s.time_ms) for s in run.where("terminate")]
    for row in placements_of(run):
        times = {"create": row.queued_ms, "bind": row.start_ms, "gone": row.end_ms}
        events += [(row.owner or row.pod, name, ms) for name, ms in times.items() if ms]
    return sorted(event for event in events if event[2] >= 10_000)


@pytest.mark.parametrize("seed", range(21))
def test_both_simulations_have_the_same_pods_at_the_same_times(seed: int) -> None:
    """After a drain, a taint or a preemption, every kind of owner acts as its controller does."""
    rng = Random(seed)
    kinds = {"one": KINDS[seed % len(KINDS)], "two": rng.choice(KINDS)}
    # All Pods start on one node, so that no tie between nodes can make the runs differ.
    cordoned = document_of(node("b", cpu="8")) | {"spec": {"unschedulable": True}}
    objects: list[Any] = [node("a", cpu="8"), cordoned, URGENCY]
    for name, (kind, more) in kinds.items():
        objects.append(build_workload(kind, name, rng.randint(1, 3), **more))
    commands, orders = SCRIPTS[seed % len(SCRIPTS)]
    settings = {"objects": objects, "duration": "45s", "start_ms": 500, "seed": seed}
    settings["stop_ms"] = rng.choice([2_000, 7_000, 25_000])
    files = {"urgent.json": json.dumps(URGENT)}
    whole = kube.simulate(files, f"at 8s uncordon b; {commands}", **QUICK, **settings)
    arrivals = [] if orders else [("10s", URGENT)]
    alone = scheduler.simulate(f"at 8s uncordon b; {orders}", arrivals=arrivals, **settings)
    expected = list_cluster_events(whole)
    assert expected or {kind for kind, _ in kinds.values()} == {"DaemonSet"}
    assert list_scheduler_events(alone) == [
        (owner, event, pytest.approx(time_ms, abs=SLACK_MS)) for owner, event, time_ms in expected
    ]


def run_drain(*more: Any, script: str = "", **settings: Any) -> Trace:
    """Drain a node with three replicas, which take 25 s to stop."""
    objects = [node("a"), build_workload("Deployment", "shop", 3), *more]
    return scheduler.simulate(
        f"at 10s drain a; {script}",
        objects=objects,
        arrivals=[("5s", node("b"))],
        stop_ms=25_000,
        duration="60s",
        **settings,
    )


def test_a_terminating_pod_holds_its_resources_beside_its_replacement() -> None:
    """Frames, tables and totals count both Pods, and afterwards only the new one."""
    run = run_drain()
    step = run.at(20_000_000)
    states = Counter(
        (p.owner, p.node, p.phase, p.terminating) for p in RunPods(run).at(step).values()
    )
    assert states == {("shop", "a", "Running", True): 3, ("shop", "b", "Running", False): 3}
    assert [machine.used.cpu for machine in step.frame.machines.values()] == [3_000, 3_000]
    shares = [share for _, share in used_over_time(run, "cpu")]
    assert (max(shares), shares[-1]) == (6 / 8, 3 / 8)
    assert (outcome(run).pending, outcome(run).recovered, run[-1].frame.queue) == (0, 3, ())
    assert placements_of(run) == placements_of(run_drain(frames=False))
    for view in ("placements", "scores", "queue"):
        table = run.to_dataframe(view)
        assert (set(table.owner), table.pod.nunique()) == ({"shop"}, 6)


def test_a_budget_waits_for_the_replacement_and_not_for_the_old_pod() -> None:
    """The drain evicts one Pod after another, long before the first one is gone."""
    spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "shop"}}}
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "spec": spec}
    run = run_drain(budget | {"metadata": {"name": "shop"}})
    first, second, third = (step.time_ms for step in run.where("terminate"))
    assert first + 500 < second < third - 500 < 25_000


def test_a_replacement_waits_for_the_api_server_and_takes_a_free_name() -> None:
    """No Pod is created during an outage, and none gets the name of another Pod."""
    run = run_drain(pod("shop-0-2"), script="at 10001 crash apiserver; at 15s restart apiserver")
    created = {step.detail.pod: step.time_ms // 1_000 for step in run.where("create")}
    assert created == {"default/shop-0-3": 15, "default/shop-1-2": 15, "default/shop-2-2": 15}


def test_a_stateful_set_waits_for_an_unreachable_node() -> None:
    """Its Pod may still run there, so only the Deployment's Pod is replaced at the eviction."""
    owners = [build_workload("StatefulSet", "db", 1), build_workload("Deployment", "web", 1)]
    run = scheduler.simulate(
        "at 5s pause a until 100s",
        objects=[node("a"), *owners],
        arrivals=[("2s", node("b"))],
        toleration_s=5,
    )
    created = {step.detail.pod: step.time_ms for step in run.where("create")}
    assert created["default/web-0-2"] < 70_000
    assert created["default/db-0"] > 100_000


@pytest.mark.filterwarnings("ignore:this run ignores spec.volumeClaimTemplates")
def test_a_stateful_set_does_not_wait_for_volumes() -> None:
    """No volume is provisioned in these runs, so it is enough that the earlier Pods are bound."""
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claims = [{"metadata": {"name": "data"}, "spec": claim}]
    db = build_workload("StatefulSet", "db", 2, volumeClaimTemplates=claims)
    storage = STANDARD | {"volumeBindingMode": "WaitForFirstConsumer"}
    run = scheduler.simulate("at 5s delete db-1", objects=[node("a"), storage, db])
    assert [step.detail.pod for step in run.where("create")] == ["default/db-1"]


def test_a_job_gives_up_at_its_backoff_limit() -> None:
    """The first failure is retried after 10 s, and the second one is not."""
    job = build_workload("Job", "sum", 1, backoffLimit=1)
    script = "at 2s delete sum-0; at 20s delete sum-0-2"
    run = scheduler.simulate(script, objects=[node("a"), job], duration="60s")
    assert [step.time_ms for step in run.where("create")] == [12_000]


@pytest.mark.filterwarnings("ignore:toleration_s= has no effect")
@pytest.mark.parametrize("seed", range(6))
def test_the_table_has_the_pods_of_the_frames(seed: int) -> None:
    """Whatever happens to nodes and Pods, each active Pod has one open row with its node."""
    rng = Random(seed)
    owners = [
        build_workload(kind, f"w{number}", 2, **more)
        for number, (kind, more) in enumerate(rng.sample(KINDS, 3))
    ]
    lines = [
        "drain a",
        "uncordon a",
        "crash b",
        "restart b",
        "pause a",
        "resume a",
        "delete w0-0/0",
    ]
    lines += ["delete w1-1/0", "taint b x:NoExecute", "untaint b x", "bind w2-0/0 c"]
    run = scheduler.simulate(
        [f"at {second}s {rng.choice(lines)}" for second in range(2, 50, 4)] + ["at 3s pause b"],
        objects=[node("a"), node("b"), node("c", cpu="1"), pod("bare"), *owners],
        heartbeat_ms=2_000,
        grace_period_ms=4_000,
        toleration_s=3,
        stop_ms=9_000,
    )
    active = [state for state in RunPods(run).at(run[-1]).values() if not state.terminating]
    rows = [(row.pod, row.machine or "") for row in placements_of(run) if row.end_ms is None]
    assert sorted(rows) == sorted((state.name, state.node) for state in active)
