"""A small cluster for the controllers of Services, whose Pods are created, become ready and are
deleted.
"""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver import ApiServer


class Cluster:
    """An API server, with methods that act as the kubelets."""

    def __init__(self) -> None:
        self.server = ApiServer(Random(1))
        self.count = 0

    def service(self, name: str = "web", **spec: Any) -> Any:
        """Create a Service that selects `app: <name>`."""
        spec = {
            "selector": {"app": name},
            "ports": [{"name": "http", "port": 80, "targetPort": 8080}],
        } | spec
        return self.server.create(
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec},
            now_ms=0,
        )

    def pod(
        self, name: str, *, app: str = "web", ready: bool = True, ip: str = "", **spec: Any
    ) -> Pod:
        """Create a running Pod with an address."""
        self.count += 1
        container = {
            "name": "c",
            "image": "nginx",
            "ports": [{"name": "http", "containerPort": 8080}],
        }
        document = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "labels": {"app": app}},
            "spec": {"nodeName": "n1", "containers": [container]} | spec,
        }
        self.server.create(document, now_ms=0)
        return self.say(
            name, ready=ready, ip=ip or f"10.244.{self.count // 250}.{self.count % 250 + 1}"
        )

    def pods(self, count: int) -> None:
        """Create more ready Pods."""
        for _ in range(count):
            self.pod(f"web-{self.count:04}")

    def say(self, name: str, *, ready: bool, ip: str = "", phase: str = "Running") -> Pod:
        """Report the state of a Pod, as its kubelet does."""
        found = self.server.get(Pod, name)
        status = {
            "phase": phase,
            "podIP": ip or found.status.pod_ip,
            "podIPs": [{"ip": each} for each in (ip or found.status.pod_ip).split(",")],
            "conditions": [{"type": "Ready", "status": "True" if ready else "False"}],
        }
        status["podIP"] = status["podIPs"][0]["ip"]  # type: ignore[index]  # the list above
        return self.server.update_status(Pod.of({**found.document(), "status": status}))

    def delete(self, name: str) -> None:
        """Delete a Pod, which then has its grace period to terminate."""
        self.server.delete("pods", name, now_ms=0)

    def gone(self, name: str) -> None:
        """Report that a Pod has ended."""
        self.server.delete("pods", name, grace_period_s=0, now_ms=0)


@pytest.fixture
def cluster() -> Cluster:
    """Return an empty cluster."""
    return Cluster()


@pytest.fixture
def cluster_of() -> type[Cluster]:
    """Return a function that creates empty clusters."""
    return Cluster
