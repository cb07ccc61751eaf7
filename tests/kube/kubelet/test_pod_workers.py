"""Tests for a node whose Pods share the memory: a Pod within its request is evicted last."""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Reported
from k8sedu.kube.kubelet.worker import KubeletAction


def pod(name: str, **container: Any) -> Pod:
    """Return a Pod with one container of the same name."""
    spec = {"containers": [{"name": name, "image": f"{name}:v1", **container}]}
    return Pod.of({"metadata": {"name": name, "uid": name}, "spec": spec})


def run(workers: PodWorkers, until_ms: int) -> list[tuple[int, str, KubeletAction]]:
    """Run the node for some time, and return each action with its time and Pod."""
    happened = []
    while workers.next_ms is not None and workers.next_ms <= until_ms:
        now_ms = workers.next_ms
        happened += [(now_ms, uid, done) for uid, done in workers.step(now_ms)]
    return happened


def asks(memory: str) -> dict[str, Any]:
    """Return the resource requests of a container."""
    return {"resources": {"requests": {"memory": memory}}}


def test_who_uses_more_than_was_asked_for_is_evicted() -> None:
    """The Pod above its request is evicted, even if the other one uses more memory; for five
    minutes, the node accepts no BestEffort Pods.
    """
    workers = PodWorkers(
        read_scenario("modest: uses 1500Mi\ngreedy: leaks 10Mi/s"), Random(1), memory="2Gi"
    )
    for each in (pod("modest", **asks("1500Mi")), pod("greedy", **asks("64Mi"))):
        workers.update(each, now_ms=0)
    happened = run(workers, 80_000)
    failed = [
        (uid, done.status.reason)
        for _, uid, done in happened
        if isinstance(done, Reported) and done.status.phase == "Failed"
    ]
    assert failed == [("greedy", "Evicted")]
    assert workers.conditions == ("MemoryPressure",)
    assert [type(refusal.done) for refusal in workers.update(pod("late"), now_ms=80_000)] == [
        ContainerEvent,
        Reported,
    ]
    run(workers, 400_000)
    assert workers.update(pod("late"), now_ms=400_000) == []


def test_the_kernel_is_faster_than_the_kubelet() -> None:
    """If the memory is used up within ten seconds, the kubelet has no time for an eviction: the
    kernel kills a container without a request, which is then restarted.
    """
    workers = PodWorkers(
        read_scenario("modest: uses 1Gi\ngreedy: leaks 300Mi/s"), Random(1), memory="2Gi"
    )
    for each in (pod("modest", **asks("1Gi")), pod("greedy")):
        workers.update(each, now_ms=0)
    exits = [
        (when, uid, done.detail)
        for when, uid, done in run(workers, 9_000)
        if isinstance(done, Call) and done.name == "exit"
    ]
    assert [exit_[1:] for exit_ in exits] == [("greedy", 137), ("greedy", 137)]
    assert exits[0][0] == pytest.approx(1_024 / 300 * 1_000, abs=2)


def test_a_disk_alone_is_no_reason_to_kill() -> None:
    """If no memory limit is set for the node, the kernel kills no process, whatever happens to the
    disk.
    """
    workers = PodWorkers(
        read_scenario("web: uses 9Gi, leaks 10Mi/s, writes 1Mi/s"), Random(1), disk="10Gi"
    )
    workers.update(pod("web"), now_ms=0)
    assert not [
        done
        for _, _, done in run(workers, 60_000)
        if isinstance(done, Call) and done.name == "exit"
    ]


def test_a_kubelet_that_restarts_leaves_its_pods_alone() -> None:
    """Restarting the kubelet starts and stops no container and creates no event; after a power cut,
    all containers start again.
    """
    probe = {
        "readinessProbe": {"tcpSocket": {"port": 80}},
        "startupProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1},
    }
    workers = PodWorkers(read_scenario(""), Random(1))
    workers.update(pod("web", **probe), now_ms=0)
    assert isinstance(run(workers, 60_000)[-1][2], Reported)
    workers.restart(now_ms=60_000)
    assert run(workers, 200_000) == []
    workers.workers["web"].runtime.lose_power(200_000)
    workers.restart(now_ms=230_000)
    happened = run(workers, 300_000)
    assert [
        done.detail
        for _, _, done in happened
        if isinstance(done, Call) and done.name == "CreateContainer"
    ] == [1]
    last = happened[-1][2]
    assert isinstance(last, Reported)
    assert [(each.ready, each.restart_count) for each in last.status.container_statuses] == [
        (True, 1)
    ]


def test_what_a_kubelet_has_said_is_no_news() -> None:
    """The kubelet receives its own status updates from the API server, and does nothing."""
    workers = PodWorkers(read_scenario(""), Random(1))
    workers.update(pod("web"), now_ms=0)
    run(workers, 10_000)
    due_ms = workers.next_ms
    workers.update(workers.workers["web"].pod.evolve(), now_ms=10_000)
    assert workers.next_ms == due_ms


@pytest.mark.parametrize(
    "words",
    [
        "",
        "web: serves after 12s, hangs from 100s to 140s",
        "web: exits 1 at 50s",
        "web: is unready from 20s to 70s",
    ],
)
def test_brief_runs_leave_out_only_probes(words: str) -> None:
    """Calls, events and statuses are the same, at the same times, with and without the steps of
    probes.
    """
    probe = {"tcpSocket": {"port": 80}}
    runs = []
    for is_brief in (True, False):
        workers = PodWorkers(read_scenario(words), Random(1), is_brief=is_brief)
        workers.update(pod("web", readinessProbe=probe, livenessProbe=probe), now_ms=0)
        runs.append([each for each in run(workers, 600_000) if not isinstance(each[2], Asked)])
    assert runs[0] == runs[1]


def test_a_new_status_does_not_cut_a_timeout_short() -> None:
    """The Pod becomes unready while its liveness probe waits. Up to 0.8.0, that ended the wait."""
    page = {"httpGet": {"port": 80}, "periodSeconds": 1, "failureThreshold": 1}
    probed = pod("web", readinessProbe=page, livenessProbe=page | {"timeoutSeconds": 20})

    def list_actions(**options: bool) -> list[object]:
        workers = PodWorkers(read_scenario("web: hangs at 10s"), Random(1), **options)
        workers.update(probed, now_ms=0)
        return [action for action in run(workers, 25_000) if not isinstance(action[2], Asked)]

    assert list_actions() == list_actions(is_brief=False)


def test_a_pod_that_does_not_fit_is_refused_until_another_has_ended() -> None:
    """Only Pods whose containers may run count towards the capacity, not those that have ended."""
    workers = PodWorkers(read_scenario("first: exits 0 at 20s"), Random(1))
    workers.allocation.allocatable = {"memory": 3 * 2**30, "pods": 10}
    first = pod("first", **asks("2Gi"))
    first = first.evolve(spec=first.spec.evolve(restart_policy="Never"))
    assert workers.update(first, now_ms=0) == []
    run(workers, 10_000)
    told, reported = (
        each.done for each in workers.update(pod("second", **asks("2Gi")), now_ms=10_000)
    )
    assert isinstance(told, ContainerEvent)
    assert isinstance(reported, Reported)
    assert (told.reason, reported.status.phase) == ("OutOfmemory", "Failed")
    run(workers, 30_000)
    assert workers.update(pod("third", **asks("2Gi")), now_ms=30_000) == []
