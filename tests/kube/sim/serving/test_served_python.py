"""Tests for a served cluster with Python clients: programs for a real cluster work with it, too."""

import gc
from collections.abc import Iterator
from typing import Any

import pytest

from k8sedu.kube.lab.served import write_config
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

CONTAINER = {"name": "web", "image": "web:1"}
TEMPLATE = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [CONTAINER]}}
SPEC = {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": TEMPLATE}
WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": SPEC}

pytestmark = pytest.mark.filterwarnings("ignore::ResourceWarning")
"""These clients rely on the garbage collector to close their sockets."""


@pytest.fixture(autouse=True)
def _collected() -> Iterator[None]:
    yield
    gc.collect()


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Return the kubeconfig of a cluster that runs ten times as fast as the clock."""
    settings = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)
    with ServedCluster(settings, speed=10) as served:
        yield str(write_config(served, tmp_path_factory.mktemp("cluster") / "kubeconfig"))


def test_the_kubernetes_client_works(kubeconfig: str) -> None:
    """It can create, watch and scale objects, read logs, and receives the right errors."""
    kubernetes: Any = pytest.importorskip("kubernetes")
    stream = pytest.importorskip("kubernetes.stream").stream
    kubernetes.config.load_kube_config(kubeconfig)
    apps, core = kubernetes.client.AppsV1Api(), kubernetes.client.CoreV1Api()
    apps.create_namespaced_deployment("default", WEB)
    running: set[str] = set()
    for event in kubernetes.watch.Watch().stream(
        core.list_namespaced_pod, "default", timeout_seconds=20
    ):
        pod = event["object"]
        running |= {pod.metadata.name} if pod.status.phase == "Running" else set()
        if len(running) == SPEC["replicas"]:
            break
    assert len(running) == SPEC["replicas"]
    assert (
        apps.patch_namespaced_deployment_scale(
            "web", "default", {"spec": {"replicas": 3}}
        ).spec.replicas
        == 3
    )
    name = min(running)
    command = ["hostname"]
    said = stream(
        core.connect_get_namespaced_pod_exec,
        name,
        "default",
        command=command,
        stdout=True,
        stderr=True,
        stdin=False,
        tty=False,
    )
    assert said.strip() == name
    with pytest.raises(kubernetes.client.ApiException, match='pods \\\\"nobody\\\\" not found'):
        core.read_namespaced_pod("nobody", "default")


def test_lightkube_works(kubeconfig: str) -> None:
    """It can list, patch, apply next to a different manager, and watch."""
    lightkube: Any = pytest.importorskip("lightkube")
    core: Any = pytest.importorskip("lightkube.resources.core_v1")
    meta: Any = pytest.importorskip("lightkube.models.meta_v1")
    client = lightkube.Client(config=lightkube.KubeConfig.from_file(kubeconfig))
    assert [node.metadata.name for node in client.list(core.Node)] == ["node-1"]
    one = meta.ObjectMeta(name="one", namespace="default")
    client.create(core.ConfigMap(metadata=one, data={"x": "1"}))
    assert client.patch(core.ConfigMap, "one", {"data": {"y": "2"}}).data == {"x": "1", "y": "2"}
    assert client.apply(
        core.ConfigMap(metadata=one, data={"z": "3"}), field_manager="test"
    ).data == {"x": "1", "y": "2", "z": "3"}
    kind, found = next(
        iter(client.watch(core.ConfigMap, namespace="default", fields={"metadata.name": "one"}))
    )
    assert (kind, found.metadata.name) == ("ADDED", "one")
