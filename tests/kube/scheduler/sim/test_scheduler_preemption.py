"""Tests for preemption in a run: which Pods are evicted, when, and which Pods get the free
resources.
"""

import pytest

from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.kube.scheduler.sim import simulate


def test_promised_room_is_left_alone_and_given_back() -> None:
    """When a Pod with a nominated node is deleted, the Pods that had to wait for these resources
    are scheduled again.
    """
    trace = simulate(
        objects=[node("n1"), pod("low", cpu="4", priority=1, node="n1")],
        arrivals=[(500, pod("high", cpu="3", priority=9)), (700, pod("late", cpu="3"))],
        script=["at 2000 delete high"],
        duration_ms=6_000,
    )
    assert [step.detail.pod for step in trace.where("place") if step.time_us] == ["default/late"]
    first, frame = trace[0].frame, trace.where("terminate")[0].frame
    assert first is not None
    assert frame is not None
    assert (first.more.queue, frame.more.nominated) == ((), {"n1": ("default/high",)})


def test_a_higher_one_takes_the_promise() -> None:
    """A Pod with a higher priority takes the node of a nominated Pod, which loses its
    nomination.
    """
    trace = simulate(
        objects=[node("n1"), pod("low", cpu="4", priority=1, node="n1")],
        stop_ms=5_000,
        arrivals=[
            (500, pod("high", cpu="3", priority=5)),
            (800, pod("higher", cpu="3", priority=9)),
        ],
        duration_ms=9_000,
    )
    assert [step.detail.pod for step in trace.where("denominate")] == ["default/high"]
    assert [step.detail.pod for step in trace.where("place") if step.time_us] == ["default/higher"]


def test_budgets_are_counted_and_spared() -> None:
    """The disruption controller counts how many Pods may be evicted, and preemption prefers a node
    where it breaks no budget.
    """
    running = [
        pod("web", cpu="3", priority=1, node="n1", labels={"app": "web"}),
        pod("batch", cpu="3", priority=5, node="n2"),
    ]
    trace = simulate(
        objects=[node("n1"), node("n2"), budget("keep", {"app": "web"}, allowed=0), *running],
        arrivals=[(1_000, pod("p", cpu="2", priority=9))],
        duration_ms=5_000,
    )
    assert [step.detail.pod for step in trace.where("terminate")] == ["default/batch"]


@pytest.mark.parametrize(("release", "waits"), [("1.32", True), ("1.33", False)])
def test_deletions_are_sent_beside_the_cycle_since_1_33(release: str, waits: bool) -> None:
    """In earlier versions, the scheduler first deletes the victims, and the next Pod has to
    wait.
    """
    objects = [
        node("n1"),
        node("n2"),
        pod("low", cpu="4", priority=1, node="n1"),
        pod("same", cpu="2", priority=9, node="n2"),
    ]
    arrivals = [(500, pod("high", cpu="3", priority=9)), (500, pod("small", cpu="1", priority=8))]
    trace = simulate(
        objects=objects, arrivals=arrivals, duration_ms=3_000, bind_ms=200, release=release
    )
    assert (trace.where("pop")[1].index > trace.where("terminate")[0].index) is waits


def test_preemption_is_graceful() -> None:
    """A victim runs until it ends or its grace period is over; a shorter grace period frees the
    resources sooner.
    """
    ends = {}
    for grace_s in (1, 30):
        low = pod("low", cpu="4", priority=1, node="n1", terminationGracePeriodSeconds=grace_s)
        trace = simulate(
            objects=[node("n1"), low],
            arrivals=[(500, pod("high", cpu="3", priority=9))],
            duration_ms=9_000,
            stop_ms=4_000,
        )
        ends[grace_s] = trace.where("preempt")[0].time_us // 1_000_000
    assert ends == {1: 2, 30: 4}  # the kubelet waits at least two seconds
