"""Tests for the small cluster: a controller sees the same objects there as in a whole cluster."""

from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.sim.custom.search.equivalence import leaves
from k8sedu.kube.sim.custom.small_cluster import SMALL, SmallRun
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.views.cluster.film import film

LINES = (
    "at 1s run server --image=web:1",
    "at 1s run task --image=web:1 --restart=Never",
    "at 1s create deployment web --image=web:1 --replicas=2",
    "at 1s expose deployment web --port=80",
    "at 1s create job once --image=web:1",
)
LEFT_OUT = {"imageID", "containerID", "reason", "startedAt"}


def after(make: type[LiveCluster], *more: str, frames: bool = False) -> LiveCluster:
    """Return a cluster in which all Pods have started, and some have succeeded."""
    live = make(SMALL, seed=0, frames=frames)
    live.go_on((*LINES, *more), until_us=20_000_000)
    return live


def fields(live: LiveCluster, name: str) -> dict[Any, Any]:
    """Return the fields of a Pod's status. Of those that are arbitrary, return only the type."""
    status = live.cluster.connect("test").get(Pod, name).document()["status"]
    return {
        path: type(value) if str(value)[:1].isdigit() else value
        for path, value in leaves(status)
        if path[-1] not in LEFT_OUT
    }


def test_objects_end_as_in_a_whole_cluster() -> None:
    """Pods have the same status, and the controllers of Kubernetes have done their work."""
    small, whole = after(SmallRun), after(LiveCluster)
    for name in ("server", "task"):
        assert fields(small, name) == fields(whole, name)
    for command in ("get deployment web", "get job once", "get nodes"):
        ours, theirs = (live.type(command).lines[1].split()[:2] for live in (small, whole))
        assert ours == theirs
    assert small.type("get endpoints web").lines[1].count(":80") == 2


def test_a_deleted_pod_terminates_for_a_second() -> None:
    """Until then, its name is taken."""
    live = after(SmallRun, "at 19500ms delete pod server --wait=false")
    assert "Terminating" in live.type("get pod server").lines[1]
    live.go_on(until_us=21_000_000)
    assert "not found" in live.type("get pod server").problem


def test_a_run_makes_a_film() -> None:
    """The search shows it if a whole cluster does not show the mistake."""
    trace = after(SmallRun, frames=True).trace()
    assert sum(len(node.runs) for node in trace[-1].frame.nodes.values()) == 3
    assert len(film(trace).frames) > 5
