"""The creation and deletion of an owner's Pods, with an event for each.

New Pods are created in batches of 1, 2, 4, 8 …: if a quota forbids them, only one request fails,
not a thousand.

Source: kubernetes 1.35, pkg/controller/controller_utils.go (RealPodControl),
replicaset/replica_set.go (slowStartBatch).
Left out: concurrency; the pods of one batch are created one after the other.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Literal

from k8sedu.kube.api.errors import ApiError, ConflictError, NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.expectations import Expectations
from k8sedu.kube.controllers.runtime.informers import Change


class PodControl:
    """Creates and deletes Pods for a controller, and records the expected events.

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.expectations = Expectations()
        self.burst: int | None = None
        """The most Pods that one sync creates or deletes, if the controller's client is rate
        limited. The watch events of these Pods start the next sync.
        """

    def within_burst(self, number: int) -> int:
        """Return how many of these Pods the current sync may create or delete."""
        return number if self.burst is None else min(number, self.burst)

    def create(
        self, owner: ApiObject, pods: Sequence[dict[str, Any]], now_ms: int
    ) -> Iterator[str]:
        """Create Pods in batches, and stop after the first batch that has an error.

        Raises:
            ApiError: the API server refused a Pod; this is the first such error.
        """
        start = 0
        created_count = 0
        for size in batches(len(pods)):
            try:
                for action in self._create_batch(owner, pods[start : start + size], now_ms):
                    created_count += 1
                    yield action
            except ApiError:
                # The watch reports every created Pod, including those of the failed batch.
                self.expectations.observe_creation(owner.key, len(pods) - created_count)
                raise
            start += size

    def _create_batch(
        self, owner: ApiObject, pods: Iterable[dict[str, Any]], now_ms: int
    ) -> Iterator[str]:
        """Try to create all Pods of a batch, and then raise the first error, if any."""
        failure: ApiError | None = None
        for pod in pods:
            try:
                name = self.server.create(pod, now_ms=now_ms).name
            except ApiError as error:
                failure = failure or error
                self.record_event(
                    owner, "FailedCreate", f"Error creating: {error}", now_ms, warns=True
                )
                continue
            self.record_event(owner, "SuccessfulCreate", f"Created pod: {name}", now_ms)
            yield f"create {name}"
        if failure is not None:
            raise failure

    def delete(self, owner: ApiObject, pods: Iterable[Pod], now_ms: int) -> Iterator[str]:
        """Delete Pods as `delete_each` does, and yield each action."""
        for pod in self.delete_each(owner, pods, now_ms):
            yield f"delete {pod.name}"

    def delete_each(self, owner: ApiObject, pods: Iterable[Pod], now_ms: int) -> Iterator[Pod]:
        """Delete Pods, and yield each deleted one. Pods that no longer exist are skipped. If a
        request fails, the others are still sent, and no notification about the failed deletion is
        expected.

        Raises:
            ApiError: a request failed; if several failed, this is the first error.
        """
        failure: ApiError | None = None
        for pod in pods:
            try:
                self.server.delete(
                    Pod, pod.name, namespace=pod.namespace, uid=pod.metadata.uid, now_ms=now_ms
                )
            except ApiError as error:
                self.expectations.observe_deletion(owner.key, pod.metadata.uid)
                if not isinstance(error, NotFoundError | ConflictError):  # it still exists
                    failure = failure or error
                continue
            self.record_event(owner, "SuccessfulDelete", f"Deleted pod: {pod.name}", now_ms)
            yield pod
        if failure is not None:
            raise failure

    def record_event(
        self, owner: ApiObject, reason: str, message: str, now_ms: int, *, warns: bool = False
    ) -> None:
        """Record an event, as a warning if `warns` is set or the reason names a failure."""
        if self.events is not None:
            # Reasons are Kubernetes' own identifiers, such as FailedCreate.
            is_warning = warns or reason.startswith("Failed")
            kind: Literal["Normal", "Warning"] = "Warning" if is_warning else "Normal"
            self.events.write(owner, reason, message, type=kind, now_ms=now_ms)

    def notice(self, change: Change[Pod], key: str) -> None:
        """Count an observed creation or deletion towards the expected ones."""
        if change.type == "added":
            self.expectations.observe_creation(key)
        if change.new is None or change.new.metadata.deletion_timestamp:
            self.expectations.observe_deletion(key, change.object.metadata.uid)


def batches(number: int) -> Iterator[int]:
    """Yield the sizes of the batches: 1, then twice as many each time.

    >>> list(batches(10))
    [1, 2, 4, 3]
    """
    size = 1
    while number > 0:
        yield min(size, number)
        number -= size
        size *= 2
