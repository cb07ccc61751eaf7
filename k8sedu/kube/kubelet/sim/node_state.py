"""The current state of a node: its Pods, their workers, the state in the API server, and the
picture of each Pod. This module also finds Pods and containers by name.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.sim.control_plane import ControlPlane
from k8sedu.kube.kubelet.sim.pictures import RUNNING_STATES, first_picture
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

    def has_worker(self, name: str) -> bool:
        """Return whether a Pod exists, and the kubelet manages it."""
        return name in self.pictures and self.find(name) is not None

    def container(self, target: str) -> tuple[PodWorker, str]:
        """Return the worker and the name of a container on the node; see `resolve_container`."""
        pod, container = self.resolve_container(target)
        return self.worker(pod), container

    def resolve_container(self, target: str) -> tuple[str, str]:
        """Return the Pod and the container that `POD/CONTAINER`, or one of these names, means.
        Pods that exist now go before the run's other Pods.

        Raises:
            NodeRunError: no container has this name, or more than one.
        """
        all_pictures = {name: first_picture(pod, "") for name, pod in self.pods.items()}
        matches = _match_containers(target, self.pictures) or _match_containers(
            target, all_pictures
        )
        if len(matches) != 1:
            expected = ", ".join(map("/".join, _list_containers(all_pictures)))
            raise NodeRunError(f"got the container {target!r}, expected one of {expected}")
        return matches[0]

    def is_running(self, worker: PodWorker, container: str) -> bool:
        """Return whether a container has a process."""
        return self.picture(worker, container).state in RUNNING_STATES

    def picture(self, worker: PodWorker, container: str) -> Frozen:
        """Return the picture of a container.

        Raises:
            NodeRunError: the name refers to the pause container.
        """
        picture: Frozen | None = self.pictures[worker.pod.name].containers.get(container)
        if picture is None:
            raise NodeRunError(
                "got the pause container, which can only be killed, expected a different container"
            )
        return picture


def _list_containers(pictures: Mapping[str, Frozen]) -> list[tuple[str, str]]:
    return [
        (pod, name) for pod, picture in pictures.items() for name in (*picture.containers, PAUSE)
    ]


def _match_containers(target: str, pictures: Mapping[str, Frozen]) -> list[tuple[str, str]]:
    prefix, _, name = target.rpartition("/")
    matches = [
        (pod, container)
        for pod, container in _list_containers(pictures)
        if container == name and prefix in {"", pod}
    ]
    if matches or prefix or name not in pictures:
        return matches
    # The target is the name of a Pod, so use its first container.
    containers = pictures[name].containers
    return [(name, container) for container in containers if containers[container].kind == "main"][
        :1
    ]
