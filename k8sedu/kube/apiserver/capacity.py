"""The capacity of a simulated cluster: the maximum number of replicas per workload, and of objects
per kind.

A real API server accepts `replicas: 100000`, and the controllers create Pods until the control
plane runs out of memory. Here the control plane shares one process with your notebook, so a typo
would cost you the session. The API server therefore rejects such a number at once. Many
small workloads can still add up to too many Pods, so it also counts objects, like a ResourceQuota
for the whole cluster: the controllers report `FailedCreate`, and continue when there is room again.

Both limits count objects, not seconds or bytes, so a run is the same on every machine.

Source: Kubernetes documentation, "Considerations for large clusters".
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects import (
    CronJob,
    Deployment,
    Event,
    HorizontalPodAutoscaler,
    Job,
    Lease,
    Node,
    Pod,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.limits import LimitError

UNCOUNTED = (Event, Lease, Node)
"""Kinds that a full cluster still accepts: events say that it is full, and nodes have a limit of
their own.
"""
RUNS_AT_MOST = "this simulated cluster runs at most"
"""The words that identify a response as the refusal of too many replicas."""


class OverCapacityError(LimitError):
    """Ends a run with a strict capacity. It is not a response, so kubectl does not print it."""


class Capacity(NamedTuple):
    """The limits of a cluster."""

    replicas: int
    """The maximum number of Pods that one workload may ask for."""

    @property
    def pods(self) -> int:
        """The maximum number of Pods, which leaves room for a rollout of the largest workload."""
        return self.replicas * 3 // 2

    @property
    def finished_pods(self) -> int:
        """The number of finished Pods that the Pod garbage collector keeps."""
        return self.replicas // 2

    @property
    def objects(self) -> int:
        """The maximum number of objects of any other kind. A Pod may have several claims."""
        return self.replicas * 5

    def refusal(self, workload: ApiObject, field: str, size: int) -> Exception:
        """Return the error for a workload that asks for too many Pods."""
        reason = (
            f"{field} is {size}, but {RUNS_AT_MOST} {self.replicas} replicas of a workload; use a"
            " smaller number"
        )
        return ForbiddenError.of(type(workload), workload.name, reason)


class StrictCapacity(Capacity):
    """The limits of a run that nobody watches. There, `Forbidden` would go unnoticed, and the run
    would just have no Pods. So too many replicas end the run.
    """

    __slots__ = ()

    def refusal(self, workload: ApiObject, field: str, size: int) -> Exception:
        """Return the error that ends the run."""
        return OverCapacityError(
            f"{field} of the {workload.KIND} {workload.name!r} is {size:,}, but the limit is"
            f" {self.replicas:,} replicas; use a smaller number"
        )


class CapacityCheck:
    """Rejects the writes that exceed a capacity; O(1) on average until the cluster is nearly full.

    >>> web = Deployment.of({"metadata": {"name": "web"}, "spec": {"replicas": 100_000}})
    >>> CapacityCheck(Capacity(1_000), Storage()).admit(web, None)
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.errors.ForbiddenError: deployments.apps "web" is forbidden: spec.replicas is
    100000, but this simulated cluster runs at most 1000 replicas of a workload; use a smaller
    number
    """

    def __init__(self, capacity: Capacity, storage: Storage) -> None:
        self.capacity = capacity
        self.storage = storage
        self._room: dict[type[ApiObject], int] = {}
        """Kind → how many objects can be created before they have to be counted again."""

    def admit(self, new: ApiObject, old: ApiObject | None) -> None:
        """Check a new or changed object.

        Raises:
            ForbiddenError: the object asks for too many Pods, or the cluster is full.
            OverCapacityError: the object asks for too many Pods, and the capacity is strict.
        """
        old_sizes = dict(_list_sizes(old)) if old is not None else {}
        for field, size in _list_sizes(new):
            # An object from an older data folder may be too large already. It can still shrink.
            if size > max(self.capacity.replicas, old_sizes.get(field, 0)):
                raise self.capacity.refusal(new, field, size)
        if old is None and not isinstance(new, UNCOUNTED):
            self._reserve_room(new)

    def _reserve_room(self, new: ApiObject) -> None:
        kind = type(new)
        limit = self.capacity.pods if kind is Pod else self.capacity.objects
        room = self._room.get(kind) or limit - len(self.storage.all(kind))
        if room <= 0:
            reason = (
                f"this simulated cluster is full: it holds at most {limit} {kind.KIND} objects;"
                " scale down or delete some"
            )
            # Without the generated name, the repeated events of a controller are all the same.
            raise ForbiddenError.of(kind, new.metadata.generate_name or new.name, reason)
        self._room[kind] = room - 1


def _list_sizes(workload: ApiObject) -> Iterator[tuple[str, int]]:
    """Yield the field that says how many Pods an object runs at once, with its value."""
    if isinstance(workload, ReplicaSet) and workload.controller is not None:
        return  # its Deployment was checked, and may add a surge to that number
    if isinstance(workload, Deployment | ReplicaSet | ReplicationController | StatefulSet):
        yield "spec.replicas", workload.spec.replicas or 0
    elif isinstance(workload, HorizontalPodAutoscaler):
        yield "spec.minReplicas", workload.spec.min_replicas or 0
    elif isinstance(workload, Job | CronJob):
        yield from _list_job_sizes(workload)


def _list_job_sizes(job: Job | CronJob) -> Iterator[tuple[str, int]]:
    """Yield the parallelism of a Job, or its completions if they are fewer. A Job with many
    completions is no problem, because the Pod garbage collector deletes its finished Pods.
    """
    if isinstance(job, Job):
        path = "spec"
        spec = job.spec
    else:
        path = "spec.jobTemplate.spec"
        spec = job.spec.job_template.spec
    parallelism = spec.parallelism or 0
    if spec.completions is not None and spec.completions < parallelism:
        yield f"{path}.completions", spec.completions
    else:
        yield f"{path}.parallelism", parallelism
