"""Tests for `kubectl top`: it prints the data of metrics-server, or the reason why there is
none.
"""

from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.kubelet.metrics_server import MetricsServer, PodReadings, Reading

MEBIBYTE = 2**20


@pytest.fixture(scope="module")
def kubectl() -> Kubectl:
    """Return a cluster with a node, two Pods with metrics, and a Pod that is too new to have
    any.
    """
    server, metrics = ApiServer(Random(1)), MetricsServer()
    size = {"cpu": "4", "memory": "8Gi"}
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": "node-1"},
            "status": {"allocatable": size},
        },
        now_ms=0,
    )
    for name in ("web", "db", "young"):
        spec = {"containers": [{"name": "app", "image": "a"}, {"name": "log", "image": "a"}]}
        server.create(
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": name, "labels": {"app": name}},
                "spec": spec,
            },
            now_ms=0,
        )
    for at_ms in (0, 15_000):
        pods = {
            f"default/{name}": PodReadings(
                {"app": name},
                {
                    each: Reading(at_ms, -60_000, milli * at_ms, mebibytes * MEBIBYTE)
                    for each in ("app", "log")
                },
            )
            for name, milli, mebibytes in (("web", 200, 30), ("db", 5, 500))
        }
        metrics.scrape(pods, {"node-1": Reading(at_ms, -60_000, 410 * at_ms, 1060 * MEBIBYTE)})
    nodes: Any = SimpleNamespace(metrics=metrics)
    return Kubectl(server, nodes=nodes)


@pytest.mark.parametrize(
    ("command", "printed"),
    [
        (
            "top pods",
            (
                "NAME   CPU(cores)   MEMORY(bytes)\ndb     10m          1000Mi\nweb    400m        "
                " 60Mi"
            ),
        ),
        ("top pod --sort-by=cpu --no-headers", "web   400m   60Mi\ndb    10m    1000Mi"),
        (
            "top po -l app=web --containers",
            (
                "POD   NAME   CPU(cores)   MEMORY(bytes)\nweb   app    200m         30Mi\nweb   log"
                "    200m         30Mi"
            ),
        ),
        (
            "top pod -A -l app=web",
            "NAMESPACE   NAME   CPU(cores)   MEMORY(bytes)\ndefault     web    400m         60Mi",
        ),
        (
            "top nodes",
            (
                "NAME     CPU(cores)   CPU(%)   MEMORY(bytes)   MEMORY(%)\nnode-1   410m        "
                " 10%      1060Mi          12%"
            ),
        ),
        (
            "top pod young",
            'Error from server (NotFound): podmetrics.metrics.k8s.io "default/young" not found',
        ),
        ("top pods -l app=young", "error: metrics not available yet"),
        ("top pods -n other", "No resources found in other namespace."),
        ("top pods --sort-by=age", "error: --sort-by accepts only cpu or memory"),
        ("top", "error: unknown command"),
    ],
)
def test_it_prints_what_kubectl_prints(kubectl: Kubectl, command: str, printed: str) -> None:
    """Tables and messages equal those of kubectl."""
    found = kubectl.run(command, now_ms=20_000)
    said = "\n".join(found.lines) or found.problem
    assert said == printed or (not found.lines and said.startswith(printed))
