"""Tests for the container runtime: the containers of a Pod share an IP address."""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.records import ContainerEvent, Reported


def started(words: str, *containers: dict[str, Any]) -> PodWorkers:
    """Return a node with one Pod."""
    workers = PodWorkers(read_scenario(words), Random(1), is_brief=False)
    workers.update(
        Pod.of({"metadata": {"name": "web", "uid": "1"}, "spec": {"containers": containers}}),
        now_ms=0,
    )
    return workers


def told(workers: PodWorkers, until_ms: int) -> list[Any]:
    """Return all events up to this time."""
    happened = []
    while workers.next_ms is not None and workers.next_ms <= until_ms:
        happened += [happening.done for happening in workers.step(workers.next_ms)]
    return happened


def test_two_containers_cannot_have_one_port() -> None:
    """The second container finds the port in use, and is restarted again and again."""
    done = told(
        started(
            "one: listens on 80\ntwo: listens on 80",
            {"name": "one", "image": "a"},
            {"name": "two", "image": "b"},
        ),
        60_000,
    )
    last = [each.status for each in done if isinstance(each, Reported)][-1]
    assert [each.ready for each in last.container_statuses] == [True, False]
    assert last.container_statuses[1].restart_count > 1


@pytest.mark.parametrize(("port", "is_ready"), [(8080, True), ("http", True), (80, False)])
def test_a_probe_asks_a_port(port: int | str, is_ready: bool) -> None:
    """A probe of a port without a listener fails, even if the container is healthy."""
    app = {
        "name": "app",
        "image": "a",
        "ports": [{"name": "http", "containerPort": 8080}],
        "readinessProbe": {"httpGet": {"port": port}},
    }
    done = told(started("app: listens on 8080", app), 30_000)
    last = [each.status for each in done if isinstance(each, Reported)][-1]
    assert last.container_statuses[0].ready is is_ready
    assert (
        any(
            isinstance(each, ContainerEvent) and each.message.endswith("connection refused")
            for each in done
        )
        is not is_ready
    )


def test_a_command_ends_when_its_node_loses_power() -> None:
    """After a power cut, the rest of a script does not run, and the next run begins with the first
    command.
    """
    words = ["sh", "-c", "for i in 1 2 3; do ls /; sleep 10; done; sleep 600"]
    workers = started("", {"name": "app", "image": "busybox", "command": words})
    told(workers, 5_000)
    runtime = workers.workers["1"].runtime
    runtime.lose_power(5_000)
    assert runtime.advance(60_000) == []
    workers.restart(now_ms=60_000)
    told(workers, 65_000)
    assert [record.state for record in runtime.seen.containers] == ["running", "exited"]
