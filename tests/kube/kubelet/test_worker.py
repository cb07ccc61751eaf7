"""Tests for the worker of a Pod: it does the same as the real kubelet, in the same order and at the
same times.
"""

import json
from itertools import pairwise
from pathlib import Path
from random import Random

import pytest
from recorded.kubelet import agrees

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import PodSpec
from k8sedu.kube.kubelet.behavior import Behavior, Run
from k8sedu.kube.kubelet.records import Call, Released, Reported
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.worker import KubeletAction, PodWorker

POD = Pod.of(
    {"metadata": {"name": "web"}, "spec": {"containers": [{"name": "app", "image": "app:v1"}]}}
)


def run(worker: PodWorker, until_ms: int) -> list[tuple[int, KubeletAction]]:
    """Run a worker up to a given time, and return its actions with their times."""
    done = []
    while worker.next_ms is not None and worker.next_ms <= until_ms:
        now_ms = worker.next_ms
        done += [(now_ms, each) for each in worker.step(now_ms)]
    return done


@pytest.mark.conformance("k8s/recorded/kubelet/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """Calls to the runtime, statuses, events and probes equal those of the real kubelet, within the
    time differences of three runs.
    """
    cases = [json.loads(line) for line in conformance_path.read_text(encoding="utf-8").splitlines()]
    assert [found for found in map(agrees, cases) if found] == []


def test_a_container_that_crashes_waits_longer_each_time() -> None:
    """The container restarts at once, then 10, 20, 40 … 300 s after the end of the last run, plus
    up to 50 %.
    """
    runtime = ContainerRuntime({"app": Behavior(runs=(Run(0, 1),))})
    done = run(PodWorker(POD, runtime, Random(1), now_ms=0), 1_500_000)
    starts = [
        when for when, each in done if isinstance(each, Call) and each.name == "StartContainer"
    ]
    waits = [later - earlier for earlier, later in pairwise(starts)]
    assert waits[0] <= 1_000
    for wait, least in zip(
        waits[1:], (10_000, 20_000, 40_000, 80_000, 160_000, 300_000), strict=False
    ):
        assert least <= wait <= 1.5 * least + 2_000


def test_a_pod_that_is_deleted_after_its_end_may_be_forgotten() -> None:
    """If a disconnected node learns of the deletion after the containers have ended, it can forget
    the Pod.
    """
    pod = POD.evolve(spec=POD.spec.evolve(restart_policy="Never"))
    worker = PodWorker(
        pod, ContainerRuntime({"app": Behavior(runs=(Run(2_000),))}), Random(1), now_ms=0
    )
    assert Released() not in [each for _, each in run(worker, 60_000)]
    worker.update(
        worker.pod.evolve(metadata=pod.metadata.evolve(deletion_timestamp="2026-01-01T00:01:00Z"))
    )
    assert Released() in [each for _, each in run(worker, 61_000)]


def test_nothing_happens_where_nothing_can() -> None:
    """The worker of a running Pod wakes up about once a minute, not once a second."""
    worker = PodWorker(POD, ContainerRuntime(), Random(1), now_ms=0)
    run(worker, 2_000)
    looks = 0
    while worker.next_ms is not None and worker.next_ms < 600_000:
        assert worker.step(worker.next_ms) == []
        looks += 1
    assert 6 <= looks <= 10


def test_the_same_chance_gives_the_same_run() -> None:
    """Two runs with the same random seed are equal."""
    runtimes = [ContainerRuntime({"app": Behavior(runs=(Run(5_000, 1),))}) for _ in range(2)]
    one, other = (
        run(PodWorker(POD, runtime, Random(7), now_ms=0), 300_000) for runtime in runtimes
    )
    assert one == other
    assert any(isinstance(each, Reported) for _, each in one)


def test_a_gate_that_closes_makes_a_settled_pod_unready() -> None:
    """The containers keep running, and the kubelet checks the Pod again when its readiness gate
    changes to False.
    """
    gated = POD.evolve(
        spec=PodSpec.of({**POD.spec.document(), "readinessGates": [{"conditionType": "asked"}]})
    )
    worker = PodWorker(gated, ContainerRuntime(), Random(1), now_ms=0, list_every_ms=1)
    ready = []
    for second, status in enumerate(("True", "False", "True"), 1):
        run(worker, 10_000 * second)
        others = tuple(each for each in worker.pod.status.conditions if each.type != "asked")
        worker.update(
            worker.pod.evolve(
                status=worker.pod.status.evolve(
                    conditions=(*others, Condition(type="asked", status=status))
                )
            )
        )
        done = run(worker, 10_000 * second + 5_000)
        ready += [
            condition_of(each.status.conditions, "Ready")
            for _, each in done
            if isinstance(each, Reported)
        ][-1:]
    assert [found.status for found in ready if found is not None] == ["True", "False", "True"]
