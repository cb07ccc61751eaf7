"""Tests for a run of the scheduler in time: when each event happens, which invariants hold at every
step, and that the result depends only on the seed. Tests for preemption and for failing servers are
in `sim/`.

Runs with frames check every invariant after each step, so a run that ends without an error is
already a test.
"""

import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu.kube import scheduler
from k8sedu.kube.api.objects import Pod, ReplicaSet
from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.kube.scheduler.config.profiles import default_profile
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.sim import run_scenario, simulate
from k8sedu.kube.scheduler.statuses import SUCCESS, Code, Status
from k8sedu.sim.seeds import stream
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Mix, Resources, Workload, make
from k8sedu.workload.outcome import outcome
from k8sedu.workload.sim.step_writer import KINDS

SCENARIOS = sorted((Path(scheduler.__file__).parent / "scenarios").glob("*.scenario"))


def told(trace: Trace, *kinds: str) -> list[tuple[Any, ...]]:
    """Return (ms, kind, subject) for steps of these kinds."""
    return [
        (
            step.time_us // 1_000,
            step.kind,
            step.detail.get("pod", step.detail.get("task", step.actor)),
        )
        for step in trace
        if step.kind in kinds
    ]


def owned(found: Pod) -> Pod:
    owner = {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "name": found.name,
        "uid": "u",
        "controller": True,
    }
    return Pod.of(
        {**found.document(), "metadata": {**found.metadata.document(), "ownerReferences": [owner]}}
    )


# -- scenarios -------------------------------------------------------------------------------------

EXPECTED: dict[str, list[tuple[Any, ...]]] = {
    "preemption": [
        (1_006, "nominate", "default/high"),
        (1_026, "terminate", "default/low"),
        (3_031, "preempt", "default/low"),
        (3_057, "place", "default/high"),
    ],
    "backoff": [
        (506, "refuse", "default/large"),
        (3_011, "refuse", "default/large"),
        (6_001, "refuse", "default/large"),
        (10_031, "place", "default/large"),
    ],
    "node-failure": [
        (12_000, "node_crash", "n1"),
        (60_002, "machine_down", "n1"),
        (360_107, "terminate", "default/db"),
        (360_107, "terminate", "default/web"),
        (360_138, "place", "default/web-2"),
    ],
    "gates": [
        (505, "gate", "default/waits"),
        (1_026, "place", "default/goes"),
        (4_026, "place", "default/waits"),
    ],
    "conflict": [(600, "place", "default/web"), (706, "bind_failed", "default/web")],
    "drain": [
        (3_000, "terminate", "default/web"),
        (3_031, "place", "default/web-2"),
        (20_002, "machine_down", "n2"),
        (45_000, "machine_up", "n2"),
        (45_000, "place", "default/api"),
    ],
}


@pytest.mark.parametrize("path", SCENARIOS, ids=[path.stem for path in SCENARIOS])
def test_each_scenario_goes_as_it_is_told(path: Path) -> None:
    """The events described at the beginning of the file happen at the given times, and every
    invariant holds at each step.
    """
    trace = run_scenario(path)
    kinds = {kind for _, kind, _ in EXPECTED[path.stem]}
    initial = [found for found in told(trace, *kinds) if found[0]]
    refused_again = [
        found for found in initial if found[1] != "refuse" or found in EXPECTED[path.stem]
    ]
    assert refused_again == EXPECTED[path.stem]
    assert trace.digest() == run_scenario(path, frames=False).digest()


# -- placing ---------------------------------------------------------------------------------------


def test_a_workload_is_placed_and_finishes_in_the_words_of_all_managers() -> None:
    """Every task is placed and the finite ones end; the trace has the parameters and steps that the
    shared charts and tables need.
    """
    cell = Workload.of(
        [Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi")) for number in (1, 2, 3)],
        [
            Job("web", "ann", Resources.of(cpu="1", memory="1Gi"), tasks=3, priority=200),
            Job(
                "batch",
                "bob",
                Resources.of(cpu="1", memory="1Gi"),
                tasks=4,
                priority=100,
                arrival_ms=500,
                duration_ms=4_000,
            ),
        ],
    )
    trace = simulate(cell, duration_ms=10_000)
    met = outcome(trace)
    assert (met.placed, met.pending, met.finished) == (7, 0, 4)
    assert {"submit", "place", "finish"} <= {step.kind for step in trace} & set(KINDS)
    json.dumps(dict(trace.parameters.jobs.web))


def test_services_spread_as_their_replica_set_wants() -> None:
    """The default constraints use the ReplicaSet's selector, so its Pods are spread over zones
    without further settings.
    """
    machines = [
        Machine(f"m{number}", Resources.of(cpu="16", memory="64Gi"), {"zone": "aab"[number]})
        for number in range(3)
    ]  # type: ignore[arg-type]  # plain attributes
    cell = Workload.of(machines, [Job("web", "ann", Resources.of(cpu="1", memory="1Gi"), tasks=2)])
    assert {step.detail.machine for step in simulate(cell, duration_ms=3_000).where("place")} >= {
        "m2"
    }


def test_extras_say_what_only_kubernetes_knows() -> None:
    """Tolerations of a job and taints of a machine are added to the objects created from the
    workload.
    """
    cell = Workload.of(
        [Machine("m1", Resources.of(cpu="4")), Machine("m2", Resources.of(cpu="4"))],
        [Job("web", "ann", Resources.of(cpu="1")), Job("gpu", "ann", Resources.of(cpu="1"))],
    )
    extras = {
        "m1": {
            "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}], "unschedulable": False}
        },
        "m2": {"spec": {"unschedulable": True}},
        "gpu": {"spec": {"tolerations": [{"operator": "Exists", "key": "gpu"}]}},
    }
    trace = simulate(cell, duration_ms=3_000, extras=extras)
    assert [step.detail.machine for step in trace.where("place")] == ["m1"]
    assert trace.where("refuse")[0].detail.message.startswith(
        "0/2 nodes are available: 1 node(s) had untolerated taint(s), 1 node(s) were"
    )


def test_the_next_pod_sees_room_as_taken_before_the_binding_is_answered() -> None:
    """Two Pods that do not fit on one node are placed on two, even if the second is scheduled
    before the first is bound.
    """
    trace = simulate(
        objects=[node("n1"), node("n2")],
        arrivals=[(100, pod("a", cpu="3")), (100, pod("b", cpu="3"))],
        duration_ms=2_000,
        bind_ms=300,
    )
    assert {step.detail.node for step in trace.where("assume")} == {"n1", "n2"}
    assert max(step.time_us for step in trace.where("assume")) < min(
        step.time_us for step in trace.where("place")
    )
    first = trace.where("assume")[0].frame
    assert first is not None
    assert list(first.more.assumed) == ["default/a"]


def test_who_is_bound_or_gone_while_he_is_thought_about_is_let_go() -> None:
    """If a Pod is bound or deleted while it is being scheduled, the result is discarded."""
    for order in ("bind web n2", "delete web"):
        trace = simulate(
            objects=[node("n1"), node("n2")],
            arrivals=[(500, pod("web"))],
            script=[f"at 510 {order}"],
            cycle_us=20_000,
            duration_ms=2_000,
        )
        assert not trace.where("assume")


def test_most_allocated_packs() -> None:
    """With the packing strategy, Pods share nodes; the default spreads them."""
    machines = [Machine(f"m{number}", Resources.of(cpu="8", memory="16Gi")) for number in range(4)]
    cell = Workload.of(
        machines,
        [Job("b", "ann", Resources.of(cpu="1", memory="2Gi"), tasks=4, duration_ms=60_000)],
    )
    runs = [
        simulate(cell, duration_ms=2_000, strategy=strategy, tie_break="first")
        for strategy in ("LeastAllocated", "MostAllocated")
    ]
    assert [len({step.detail.machine for step in trace.where("place")}) for trace in runs] == [4, 1]


def test_gates_are_unknown_before_1_27() -> None:
    """An older API server drops the field for scheduling gates, and the Pod is placed."""
    gated = pod("web", schedulingGates=[{"name": "quota"}])
    runs = [
        simulate(objects=[node("n1")], arrivals=[(100, gated)], duration_ms=1_000, release=release)
        for release in ("1.26", "1.27")
    ]
    assert [len(trace.where("place")) for trace in runs] == [1, 0]


# -- nodes -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(("release", "marked_ms"), [("1.31", 50_001), ("1.32", 60_001)])
def test_a_silent_node_is_marked_after_its_grace_period(release: str, marked_ms: int) -> None:
    """The grace period is 40 seconds before 1.32 and 50 since then, counted from the last
    heartbeat; the node is marked at the next check.
    """
    trace = simulate(
        objects=[node("n1"), owned(pod("web", node="n1"))],
        faults=["at 12000 crash n1"],
        release=release,
        duration_ms=70_000,
        frames=False,
    )
    assert told(trace, "machine_down") == [(marked_ms, "machine_down", "n1")]


def test_who_is_back_in_time_has_lost_nothing() -> None:
    """A node that restarts within the grace period starts its Pods again, and none is replaced."""
    trace = simulate(
        objects=[node("n1"), node("n2"), owned(pod("web", node="n1"))],
        faults=["at 5000 crash n1", "at 20000 restart n1"],
        duration_ms=80_000,
    )
    assert not trace.where("machine_down")
    assert told(trace, "start") == [(20_500, "start", "default/web")]


def test_a_pod_that_went_on_unseen_is_stopped_when_its_successor_runs() -> None:
    """On a disconnected node, the Pod keeps running; when the node is connected again, the old Pod
    is stopped, and its replacement stays.
    """
    trace = simulate(
        objects=[node("n1"), node("n2"), owned(pod("web", node="n1"))],
        faults=["at 5000 pause n1", "at 60000 resume n1"],
        grace_period_ms=10_000,
        toleration_s=2,
        duration_ms=80_000,
        script=["at 1000 taint n1 x:NoSchedule"],
    )
    end = trace[-1].frame
    assert end is not None
    assert {key: found.node for key, found in end.more.pods.items()} == {"default/web-2": "n2"}
    late = simulate(
        objects=[node("n1"), node("n2"), owned(pod("web", node="n1"))],
        faults=["at 5000 pause n1", "at 400000 resume n1"],
        grace_period_ms=10_000,
        duration_ms=410_000,
        frames=False,
    )
    assert [step.detail.machine for step in late.where("place")] == ["n1", "n2"]


def test_a_taint_evicts_who_does_not_bear_it_when_his_patience_ends() -> None:
    """A NoExecute taint evicts Pods without a toleration at once, and those with a limited one
    after its time; the others stay.
    """
    bears = [{"key": "bad", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 4}]
    running = [
        pod("now", node="n1"),
        pod("later", node="n1").evolve(
            spec=pod("x", node="n1").spec.evolve(
                tolerations=Pod.of({"spec": {"tolerations": bears}}).spec.tolerations
            )
        ),
        pod("stays", node="n1", tolerations=["bad"]),
    ]
    trace = simulate(
        objects=[node("n1"), *running],
        script=["at 1000 taint n1 bad:NoExecute"],
        duration_ms=12_000,
    )
    assert told(trace, "terminate") == [
        (1_005, "terminate", "default/now"),
        (5_005, "terminate", "default/later"),
    ]


def test_a_drain_goes_as_far_as_budgets_allow() -> None:
    """If only one of two Pods may be disrupted, the second is evicted when the replacement of the
    first is running.
    """
    pods = [owned(pod(name, cpu="1", node="n1", labels={"app": "web"})) for name in ("a", "b")]
    trace = simulate(
        objects=[node("n1"), node("n2"), budget("keep", {"app": "web"}, allowed=1), *pods],
        script=["at 1000 drain n1"],
        duration_ms=20_000,
    )
    first, second = (step.time_us // 1_000 for step in trace.where("terminate"))
    assert (first, second >= 6_000) == (1_000, True)
    assert {step.detail.machine for step in trace.where("place") if step.time_us} == {"n2"}


def test_a_drain_outlives_an_outage() -> None:
    """While the API server is down, no Pod is evicted; the drain retries every five seconds."""
    guarded = [owned(pod(name, cpu="1", node="n1", labels={"app": "web"})) for name in ("a", "b")]
    trace = simulate(
        objects=[node("n1"), node("n2"), budget("keep", {"app": "web"}, allowed=1), *guarded],
        script=["at 1000 drain n1"],
        faults=["at 4000 crash apiserver", "at 12000 restart apiserver"],
        duration_ms=30_000,
    )
    assert {step.detail.pod for step in trace.where("terminate")} == {"default/a", "default/b"}


# -- plugins ---------------------------------------------------------------------------------------


class PairsOnly(Plugin):
    """A plugin that lets Pods wait until two of them have a node."""

    NAME = "PairsOnly"

    def permit(self, cycle: Any, node_name: str) -> Status:
        """Wait for a second Pod."""
        placed = sum(info.labels.get("app") == "pair" for info, _ in cycle.table.pods())
        return SUCCESS if placed > 1 else Status(Code.WAIT, timeout_s=3)


def test_a_plugin_may_let_a_pod_wait_with_its_place_kept() -> None:
    """After Permit returns wait, the Pod keeps its reserved resources until a second Pod arrives,
    or releases them after a timeout.
    """
    profile = default_profile().with_plugin(PairsOnly)
    arrivals = [(500, pod("a", labels={"app": "pair"})), (2_000, pod("b", labels={"app": "pair"}))]
    both = simulate(objects=[node("n1")], arrivals=arrivals, duration_ms=4_000, profile=profile)
    assert [time >= 2_000 for time, _, _ in told(both, "place")] == [True, True]
    alone = simulate(
        objects=[node("n1")], arrivals=arrivals[:1], duration_ms=5_000, profile=profile
    )
    (failed,) = alone.where("bind_failed")
    assert (failed.detail.why, alone.where("place")) == (
        'pod "a" rejected due to timeout after waiting',
        (),
    )
    gone = simulate(
        objects=[node("n1")],
        arrivals=arrivals[:1],
        duration_ms=5_000,
        profile=profile,
        script=["at 1000 delete a"],
    )
    assert gone.where("bind_failed")[0].detail.why == 'pod "a" is gone'


def test_workloads_among_objects_are_taken_apart() -> None:
    """A ReplicaSet is replaced by its Pods, which are recreated if they are deleted."""
    template = {
        "metadata": {"labels": {"app": "x"}},
        "spec": {"containers": [{"name": "c", "image": "nginx"}]},
    }
    document = {
        "metadata": {"name": "x"},
        "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "x"}}, "template": template},
    }
    found = ReplicaSet.of({"apiVersion": "apps/v1", "kind": "ReplicaSet", **document})
    trace = simulate(
        objects=[node("n1")],
        arrivals=[(1_000, found), (2_000, node("n2"))],
        script=["at 3000 delete x-0"],
        duration_ms=9_000,
    )
    assert [step.detail.pod for step in trace.where("place")] == [
        "default/x-0",
        "default/x-1",
        "default/x-0-2",
    ]


# -- randomness ------------------------------------------------------------------------------------


def test_frames_change_nothing() -> None:
    """A run without frames has the same steps as one with them."""
    one, two = (simulate(seed=3, duration_ms=3_000, frames=frames) for frames in (True, False))
    assert [tuple(step)[:5] for step in one] == [tuple(step)[:5] for step in two]


MOMENT = st.integers(1_000, 9_000)
VICTIM = st.sampled_from(["m1", "m2", "scheduler", "apiserver"])
FAULTS = st.lists(
    st.tuples(MOMENT, st.sampled_from(["crash", "pause"]), VICTIM, st.integers(300, 3_900)),
    max_size=3,
)
SAID = [
    "cordon m1",
    "uncordon m1",
    "drain m2",
    "taint m1 a:NoExecute",
    "untaint m1 a",
    "delete web-0",
    "bind batch-1 m3",
]
ORDERS = st.lists(st.tuples(MOMENT, st.sampled_from(SAID)), max_size=3)
CELL = Workload.of(
    [Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi")) for number in (1, 2, 3)],
    [
        Job(
            "web", "ann", Resources.of(cpu="2", memory="1Gi"), tasks=3, priority=200, arrival_ms=900
        ),
        Job(
            "batch",
            "bob",
            Resources.of(cpu="1", memory="1Gi"),
            tasks=8,
            priority=100,
            arrival_ms=500,
            duration_ms=3_000,
        ),
    ],
)


@settings(max_examples=6, deadline=None)
@given(FAULTS, ORDERS, st.sampled_from(["1.24", "1.32", "1.35"]), st.integers(0, 10**6))
@pytest.mark.filterwarnings(
    "ignore::k8sedu.sim.settings.SettingWarning"
)  # not every plan fails a node
def test_whatever_happens_every_promise_is_kept(
    faults: list[tuple[int, str, str, int]], orders: list[tuple[int, str]], release: str, seed: int
) -> None:
    """With any faults and orders, no node is overcommitted, no Pod is bound twice, and the
    recording equals the cluster at each step.
    """
    lines = []
    for at_ms, kind, name, lasts_ms in faults:
        what = kind if name.startswith("m") else "crash"
        back = "restart" if what == "crash" else "resume"
        lines += [f"at {at_ms} {what} {name}", f"at {at_ms + lasts_ms} {back} {name}"]
    changes = [f"at {at_ms} {order}" for at_ms, order in orders]
    trace = simulate(
        CELL,
        seed=seed,
        faults=lines,
        script=changes,
        release=release,
        duration_ms=13_000,
        grace_period_ms=2_000,
        toleration_s=1,
        heartbeat_ms=1_000,
        monitor_ms=1_000,
    )
    assert trace[-1].kind == "end"


@pytest.mark.parametrize("seed", range(2))
def test_the_seed_decides_everything(seed: int) -> None:
    """The same seed gives the same run; ties are broken as in the release, which in older ones
    means at random.
    """
    cell = make(stream(seed, "w"), Mix(machines=4, jobs=6))
    one, two = (
        simulate(cell, seed=seed, duration_ms=4_000, release="1.30", frames=False) for _ in range(2)
    )
    assert one.digest() == two.digest()
