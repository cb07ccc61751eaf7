"""The disk of a node: how much of it each Pod uses, and what can be deleted.

Images, the file systems of containers and `emptyDir` volumes share one disk. Each Pod can have
limits for its own use (`ephemeral-storage`, and the `sizeLimit` of a volume), and the node has
eviction thresholds. When the disk runs short, the kubelet first deletes unused images, and then
evicts Pods, starting with those that exceed their request the most.

Source: kubernetes 1.35, pkg/kubelet/eviction/eviction_manager.go (localStorageEviction) and
helpers.go.
Left out: logs, inodes, and separate file systems for images.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import pod_limits
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.behavior import Written
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.image_gc import ImageRecords
from k8sedu.kube.kubelet.messages import CONTAINER_OVER_LIMIT, POD_OVER_LIMIT, VOLUME_OVER_LIMIT
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.volumes import Place, Site, locate_container_path


def list_container_writes(
    pod: Pod, runtime: ContainerRuntime, record: ContainerRecord, now_ms: int
) -> Iterator[tuple[Place, int]]:
    """Return the places that a container has written to in this run, with the number of bytes.

    >>> from k8sedu.kube.kubelet.behavior_language import read_scenario
    >>> runtime = ContainerRuntime(read_scenario("app: writes 1Ki/s to /data").behaviors)
    >>> spec = {
    ...     "volumes": [{"name": "v"}],
    ...     "containers": [{"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/data"}]}],
    ... }
    >>> pod = Pod.of({"metadata": {"uid": "1"}, "spec": spec})
    >>> runtime.run_sandbox(0)
    True
    >>> runtime.start(runtime.create(pod.spec.containers[0], restart_count=0), now_ms=0)
    >>> [
    ...     (place.scope, amount)
    ...     for place, amount in list_container_writes(pod, runtime, runtime.seen.running[0], 3_000)
    ... ]
    [('pod', 3072)]
    """
    writes = runtime.behavior(record.name).writes
    if not writes:
        return
    spec = next(container for container in all_containers(pod) if container.name == record.name)
    running_ms = (record.finished_ms if record.state == "exited" else now_ms) - record.started_ms
    for file in writes:
        yield (
            locate_container_path(Site(pod, spec, record.id), file.path).place,
            count_written_bytes(file, running_ms),
        )


def count_written_bytes(write: Written, running_ms: int) -> int:
    """Return the number of bytes that a container has written after running for this long."""
    return write.amount + write.per_s * running_ms // 1000


class PodDisk(NamedTuple):
    """A Pod's usage of its node's disk."""

    containers: Mapping[str, int]
    """Container → bytes in its own file system."""
    volumes: Mapping[str, int]
    """`emptyDir` volume → its size in bytes. Volumes in memory are left out."""

    @property
    def total(self) -> int:
        """The total number of bytes."""
        return sum(self.containers.values()) + sum(self.volumes.values())


def limit_problem(pod: Pod, used: PodDisk) -> str:
    """Return why a Pod is evicted for exceeding its own limits, or an empty string if it does not
    exceed them.

    The limits of the containers add up to a limit for the whole Pod, even if some containers have
    none.

    >>> spec = {
    ...     "volumes": [{"name": "cache", "emptyDir": {"sizeLimit": "1Ki"}}],
    ...     "containers": [{"name": "app"}],
    ... }
    >>> limit_problem(Pod.of({"spec": spec}), PodDisk({}, {"cache": 2_000}))
    'Usage of EmptyDir volume "cache" exceeds the limit "1Ki". '
    """
    for volume in pod.spec.volumes:
        size = Quantity(str((volume.empty_dir or {}).get("sizeLimit", 0)))
        if size and used.volumes.get(volume.name, 0) > size.value:
            return VOLUME_OVER_LIMIT.format(volume=volume.name, limit=size)
    total = pod_limits(pod.spec).get("ephemeral-storage")
    if total is not None and used.total > total.value:
        return POD_OVER_LIMIT.format(limit=total)
    for container in pod.spec.containers:
        limit = container.resources.limits.get("ephemeral-storage")
        if limit and used.containers.get(container.name, 0) > limit.value:
            return CONTAINER_OVER_LIMIT.format(container=container.name, limit=limit)
    return ""


class NodeDisk:
    """The disk of one node, and everything on it.

    >>> from k8sedu.kube.kubelet.image_gc import ImageRecords
    >>> disk = NodeDisk(1_000, ImageRecords({"a", "b"}))
    >>> disk.images.sizes |= {"a": 500, "b": 200}
    >>> disk.left([], 0), disk.left([], 0, is_clean=True)
    (300, 1000)

    Args:
        capacity: the size in bytes; 0 for no limit.
        images: the images that were pulled.
    """

    def __init__(self, capacity: int, images: ImageRecords) -> None:
        self.capacity = capacity
        self.images = images
        self.system_bytes = 0
        """The size of the files that do not belong to any Pod, such as system logs."""
        self._leftover_bytes: dict[Place, int] = {}
        """Place → the number of bytes that terminated containers have written there."""

    @property
    def is_written(self) -> bool:
        """Return whether terminated containers have left any data."""
        return bool(self._leftover_bytes)

    def keep(self, pod: Pod, runtime: ContainerRuntime, name: str, now_ms: int) -> None:
        """Record the data that a terminated container leaves behind."""
        record = runtime.seen.find(name)
        if record is None:
            return
        for place, amount in list_container_writes(pod, runtime, record, now_ms):
            self._leftover_bytes[place] = self._leftover_bytes.get(place, 0) + amount

    def drop(self, uid: str) -> None:
        """Delete the data in the volumes of a Pod that was removed."""
        self._leftover_bytes = {
            place: amount
            for place, amount in self._leftover_bytes.items()
            if (place.scope, place.owner) != ("pod", uid)
        }

    def used_by(self, pod: Pod, runtime: ContainerRuntime, now_ms: int) -> PodDisk:
        """Return a Pod's disk usage."""
        sizes = dict(self._leftover_bytes) if self._leftover_bytes else {}
        for record in runtime.seen.running:
            for place, amount in list_container_writes(pod, runtime, record, now_ms):
                sizes[place] = sizes.get(place, 0) + amount
        names = {record.id: record.name for record in runtime.seen.containers}
        containers: dict[str, int] = {}
        for place, amount in sizes.items():
            if place.scope == "container" and place.owner in names:
                containers[names[place.owner]] = containers.get(names[place.owner], 0) + amount
        volumes = {
            place.volume: amount
            for place, amount in sizes.items()
            if place.scope == "pod" and place.owner == pod.metadata.uid and not place.in_memory
        }
        return PodDisk(containers, volumes)

    def left(
        self, pods: Iterable[tuple[Pod, ContainerRuntime]], now_ms: int, *, is_clean: bool = False
    ) -> int:
        """Return the number of free bytes, or with `is_clean` the number that would be free without
        unused images.
        """
        pods = list(pods)
        host_path_bytes = sum(
            amount for place, amount in self._leftover_bytes.items() if place.scope == "node"
        )
        host_path_bytes += sum(
            amount
            for pod, runtime in pods
            for record in runtime.seen.running
            for place, amount in list_container_writes(pod, runtime, record, now_ms)
            if place.scope == "node"
        )
        pod_bytes = sum(self.used_by(pod, runtime, now_ms).total for pod, runtime in pods)
        image_bytes = self.images.size(
            {record.image for _, runtime in pods for record in runtime.seen.containers}
            if is_clean
            else None
        )
        return max(self.capacity - self.system_bytes - pod_bytes - host_path_bytes - image_bytes, 0)
