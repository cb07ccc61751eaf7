"""The current state of a node: its Pods, their workers, the state in the API server, and the
picture of each Pod. This module also finds Pods and containers by name.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.sim.control_plane import ControlPlane
from k8sedu.kube.kubelet.sim.pictures import RUNNING_STATES
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.text.spelling import nearest
from k8sedu.trace import Frozen

PAUSE = "pause"


class NodeRunError(K8sEduError, ValueError):
    """Raised when the run of a node is not valid."""


class NodeState:
    """The state of a node, which all parts of the simulation share.

    Args:
        pods: all Pods of the run, by name.
        workers: the workers of the kubelet.
    """

    def __init__(self, pods: Mapping[str, Pod], workers: PodWorkers) -> None:
        self.pods = dict(pods)
        self.workers = workers
        self.now_ms = 0
        self.pictures: dict[str, Frozen] = {}
        """Pod → its state in the frames."""
        self.control = ControlPlane()
        self.names = {pod.metadata.uid: name for name, pod in pods.items()}
        """UID → name."""

    def show(self, name: str, **changes: Any) -> None:
        """Update the picture of a Pod, if it has one."""
        if name in self.pictures:
            self.pictures[name] = self.pictures[name].evolve(**changes)

    # -- finding by name ---------------------------------------------------------------------------

    def pod(self, name: str) -> Pod:
        """Return a Pod of the run.

        Raises:
            NodeRunError: there is no Pod with this name.
        """
        if name not in self.pods:
            expected = nearest(name, self.pods) or ", ".join(self.pods)
            raise NodeRunError(f"the Pod {name!r} does not exist, expected {expected}")
        return self.pods[name]

    def find(self, name: str) -> PodWorker | None:
        """Return the worker of a Pod, or None if the Pod is not on the node."""
        return self.workers.workers.get(self.pods[name].metadata.uid)

    def worker(self, name: str) -> PodWorker:
        """Return the worker of a Pod.

        Raises:
            NodeRunError: the Pod is not on the node.
        """
        worker = self.find(name)
        if worker is None or name not in self.pictures:
            raise NodeRunError(
                f"the Pod {name} is not on the node at {self.now_ms / 1_000:g} s, expected a Pod"
                " that was created earlier and still exists"
            )
        return worker

    def container(self, target: str) -> tuple[PodWorker, str]:
        """Find a container by its name, or by `POD/CONTAINER` if several Pods have a container with
        this name.

        Raises:
            NodeRunError: no container has this name, or more than one.
        """
        pod, _, container = target.rpartition("/")
        containers_by_pod = {
            name: (*picture.containers, PAUSE) for name, picture in self.pictures.items()
        }
        is_container = any(container in names for names in containers_by_pod.values())
        if not pod and container in containers_by_pod and not is_container:
            # The target is the name of a Pod, so use its first container.
            pod = container
            containers = self.pictures[container].containers
            container = next(
                name for name, container in containers.items() if container.kind == "main"
            )
        pods = [
            name
            for name, names in containers_by_pod.items()
            if container in names and pod in {"", name}
        ]
        if len(pods) != 1:
            expected = ", ".join(
                f"{name}/{container_name}"
                for name, names in containers_by_pod.items()
                for container_name in names
            )
            raise NodeRunError(f"got the container {target!r}, expected one of {expected}")
        return self.worker(pods[0]), container

    def picture(self, worker: PodWorker, container: str, *, must_run: bool = False) -> Frozen:
        """Return the picture of a container.

        Raises:
            NodeRunError: the name refers to the pause container, or the container is not running
                although `must_run` is set.
        """
        picture: Frozen | None = self.pictures[worker.pod.name].containers.get(container)
        if picture is None:
            raise NodeRunError(
                "got the pause container, which can only be killed, expected a different container"
            )
        if must_run and picture.state not in RUNNING_STATES:
            raise NodeRunError(
                f"{container} is not running at {self.now_ms / 1_000:g} s, expected a running"
                " container"
            )
        return picture
