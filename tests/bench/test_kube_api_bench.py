"""Measure the API server in units that are comparable between machines: writing the same bytes to
the same model of etcd, and the server itself with fewer Pods.
"""

import json
import time
from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

import pytest
from timing.goals import Expect, Target

from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Informer

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(900),
    pytest.mark.usefixtures("collector_asleep"),
]

MANY, FEW = 20_000, 2_000
PRICED, PUTS = 50, 400
"""The numbers are chosen so that the writes for Pods take about as long as the plain puts, a few
milliseconds, and both are equally affected by other programs.
"""
GROWTH = 2.5
"""With ten times as many Pods, each may take at most this many times as long; with a quadratic
algorithm, it would be ten times.
"""


IN_SMALL: dict[str, Any] = {"MANY": 20, "FEW": 10, "PRICED": 5, "PUTS": 5}


class Times(NamedTuple):
    """Microseconds per Pod."""

    create: float
    list: float
    pages: float
    bind: float
    watch: float
    patch: float
    informer: float


def manifest(number: int) -> dict[str, Any]:
    """Return a small Pod as a user would write it."""
    resources = {"requests": {"cpu": "100m", "memory": "64Mi"}}
    containers = [{"name": "c", "image": "nginx:1", "resources": resources}]
    metadata = {"name": f"web-{number}", "labels": {"app": f"a{number % 50}"}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": containers},
    }


def per_pod(count: int, action: Callable[[], Any]) -> float:
    """Return the CPU time per Pod in microseconds."""
    start = time.process_time()
    action()
    return (time.process_time() - start) / count * 1e6


def filled(count: int) -> ApiServer:
    """Return a server with a number of Pods."""
    server = ApiServer(Random(1))
    for number in range(count):
        server.create(manifest(number), now_ms=0)
    return server


def paged(server: ApiServer) -> int:
    """Read everything in pages of 500."""
    page = server.list("pods", limit=500)
    found = len(page.items)
    while page.continue_:
        page = server.list("pods", limit=500, continue_=page.continue_)
        found += len(page.items)
    return found


def measured(count: int) -> Times:
    """Return the times for a cluster with a number of Pods: create, list, read in pages, bind,
    watch, patch, and follow with an informer.
    """
    start = time.process_time()
    server, names = filled(count), [f"web-{number}" for number in range(count)]
    create = (time.process_time() - start) / count * 1e6
    watch = server.watch(Pod, resource_version=server.resource_version)
    listed = per_pod(count, lambda: server.list(Pod))
    pages = per_pod(count, lambda: paged(server))
    bind = per_pod(count, lambda: [server.bind(name, "n1", now_ms=0) for name in names])
    heard: list[Any] = []
    told = per_pod(count, lambda: heard.extend(watch.receive()))
    patch = per_pod(
        count,
        lambda: [server.patch(Pod, name, {"metadata": {"labels": {"x": "y"}}}) for name in names],
    )
    informer = Informer(server, Pod, indexes={"node": lambda pod: [pod.spec.node_name]})
    followed = per_pod(count, lambda: informer.run(now_ms=0))
    assert (len(heard), paged(server), len(informer.cache.by("node", "n1"))) == (
        count,
        count,
        count,
    )
    return Times(create, listed, pages, bind, told, patch, followed)


def bare(count: int) -> float:
    """Return the minimum time: writing the same objects as JSON to the same model of etcd, without
    any validation.
    """
    store = Store()
    return per_pod(
        count,
        lambda: [
            store.put(f"/registry/pods/default/web-{n}", json.dumps(manifest(n)))
            for n in range(count)
        ],
    )


def test_no_quadratic_growth(expect: Expect) -> None:
    """With ten times as many Pods, creating, listing, paging, binding, watching, patching and
    following takes about as long per Pod.
    """

    def growth() -> list[float]:
        return [many / few for few, many in zip(measured(FEW), measured(MANY), strict=True)]

    names = (f"API server, {name} per Pod with 20,000 / with 2,000" for name in Times._fields)
    expect(growth, dict.fromkeys(names, GROWTH))


LIFE = {
    "create": Target(goal=8, bound=11),
    "bind": 10,
    "status": 16,
    "update_status": 12,
    "event": 12,
    "hear": 0.7,
    "delete": 8,
}
"""Step in the life of a Pod → maximum time in plain puts."""


def moved(pod: Pod) -> Pod:
    """Return the Pod with a different address."""
    return pod.evolve(status=pod.status.evolve(pod_ip="10.1.0.2"))


def life(count: int) -> dict[str, float]:
    """Return microseconds per Pod for each step of its life. An informer receives the changes
    between creation and deletion; `hear` is the time for that.
    """
    server, unwatched = ApiServer(Random(1)), filled(count)
    informer, recorder = Informer(server, Pod), EventRecorder(server, "kubelet")
    names = [f"web-{number}" for number in range(count)]
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:07Z"}
    running = {"status": {"phase": "Running", "podIP": "10.1.0.1", "conditions": [ready]}}
    steps: dict[str, Callable[[], Any]] = {
        "create": lambda: [server.create(manifest(number), now_ms=0) for number in range(count)],
        "list": lambda: informer.run(now_ms=0),
        "bind": lambda: [server.bind(name, "n1", now_ms=0) for name in names],
        "hear": lambda: informer.run(now_ms=0),
        "status": lambda: [
            server.patch(Pod, name, running, subresource="status") for name in names
        ],
        "update_status": lambda: [
            server.update_status(moved(pod)) for pod in server.list(Pod).items
        ],
        "event": lambda: [
            recorder.write(pod, "Started", "Started container c", now_ms=0)
            for pod in server.list(Pod).items
        ],
        "delete": lambda: [
            unwatched.delete(Pod, name, grace_period_s=0, now_ms=0) for name in names
        ],
    }
    return {name: per_pod(count, step) for name, step in steps.items()}


def test_the_price_of_a_life(expect: Expect) -> None:
    """Each write for a Pod, and each event received about one, takes as long as a few plain puts,
    including parsing, defaults, validation, storage and caching.
    """

    def measure() -> list[float]:
        put, steps = bare(PUTS), life(PRICED)
        return [steps[name] / put for name in LIFE]

    targets = {f"API server, {name} / plain put": bound for name, bound in LIFE.items()}
    expect(measure, targets, turns=41)
