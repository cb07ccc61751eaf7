"""How kube-scheduler talks to the API server: its requests, its Events, and its informers' caches.

The scheduling loop and the evictor use only this part of the program.
"""

from collections.abc import Generator, Mapping
from typing import Any, Protocol, cast

import simpy

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.plugins.volume_binding import VolumeBinding
from k8sedu.kube.scheduler.statuses import Status
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.settings import SchedulerSettings
from k8sedu.kube.sim.volume_binder import bind_pod_volumes


class SchedulerContext(ComponentContext, Protocol):
    """The parts of the cluster that the scheduler uses."""

    env: simpy.Environment
    """The simpy environment, in which the scheduler's loops are processes."""


class SchedulerClient:
    """The scheduler as a client of the API server."""

    name = "kube-scheduler"

    def __init__(self, cluster: SchedulerContext) -> None:
        self.cluster = cluster
        self.binding: Decision | None = None
        """The decision whose binding is being written."""
        self.seed = cluster.seed
        self.env: simpy.Environment = cluster.env
        self.settings = self.configured()
        self.connection = cluster.connect(self.name)
        server: Any = self.connection
        self.events = EventRecorder(cast(ApiServer, server), "default-scheduler")
        self.works = False
        self.informers: dict[type[ApiObject], Informer[Any]] = {}

    def configured(self) -> SchedulerSettings:
        """The scheduler's settings, which affect its decisions and delays."""
        return SchedulerSettings(bind_ms=self.cluster.settings.request_ms)

    # -- state -----------------------------------------------------------------------------

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return self.cluster.now_us

    @property
    def now_ms(self) -> int:
        """The simulated time in milliseconds."""
        return self.cluster.now_ms

    def is_waiting(self, pod: Pod) -> bool:
        """Return whether this Pod still exists, has no node, and is not being deleted."""
        cached_pod: Pod | None = self.informers[Pod].cache.get(pod.key)
        return (
            cached_pod is not None
            and cached_pod.metadata.uid == pod.metadata.uid
            and not cached_pod.spec.node_name
            and not cached_pod.metadata.deletion_timestamp
            and cached_pod.status.phase not in FINISHED
        )

    # -- requests to the API server ------------------------------------------------------------

    def bind_volumes(self, pod: Pod, decision: Decision) -> Generator[simpy.Event, Any, Status]:
        """Bind the claims that were waiting for this Pod. This may raise `ApiError`."""
        self._set_cause(pod)
        return bind_pod_volumes(self, pod, VolumeBinding.reserved(decision.cycle), decision.node)

    def carry_out(self, pod: Pod, decision: Decision) -> None:
        """Bind a Pod, so that the frame of this step shows the decision. See `bind`."""
        self.binding = decision
        try:
            self.bind(pod, decision.node)
        finally:
            self.binding = None

    def bind(self, pod: Pod, node: str) -> None:
        """Bind a Pod to its node. This may raise `ApiError`."""
        self._set_cause(pod)
        self.connection.bind(
            pod.name, node, namespace=pod.namespace, uid=pod.metadata.uid, now_ms=self.now_ms
        )

    def fetch_current_pod(self, pod: Pod) -> Pod | None:
        """Return the current version of a Pod from the API server, or None if the Pod was deleted
        or replaced. This may raise `ApiError`.
        """
        current: Pod | None = self.connection.server.storage.get(Pod, pod.namespace, pod.name)
        return current if current is not None and current.metadata.uid == pod.metadata.uid else None

    def patch(self, found: ApiObject, change: Mapping[str, Any]) -> None:
        """Change the status of an object. This may raise `ApiError`."""
        self._set_cause(found)
        self.connection.patch(
            type(found), found.name, change, namespace=found.namespace, subresource="status"
        )

    def try_to_patch(self, found: ApiObject, change: Mapping[str, Any]) -> None:
        """Change the status of an object, and ignore errors."""
        try:
            self.patch(found, change)
        except ApiError:
            return

    def preempt(self, victim: Pod, *, by: Pod) -> None:
        """Delete the victim of a preemption. This may raise `ApiError`."""
        self.events.write(victim, "Preempted", f"Preempted by {by.key}", now_ms=self.now_ms)
        self.connection.delete(
            Pod,
            victim.name,
            namespace=victim.namespace,
            uid=victim.metadata.uid,
            now_ms=self.now_ms,
        )

    def _set_cause(self, api_object: ApiObject) -> None:
        self.connection.because = self.cluster.recording.step_of(api_object)

    # -- reports -----------------------------------------------------------------

    def bound(self, pod: Pod, decision: Decision) -> None:
        """Report a successful binding."""
        self.events.write(
            pod,
            "Scheduled",
            f"Successfully assigned {pod.key} to {decision.node}",
            now_ms=self.now_ms,
        )

    def refused(self, pod: Pod, decision: Decision, *, message: str, **detail: Any) -> None:  # noqa: ARG002 (a subclass shows them)
        """Report that this Pod currently fits on no node."""
        self._set_cause(pod)
        self.cluster.recording.note(
            "unschedulable",
            self.name,
            pod=pod.key,
            message=message,
            because=self.connection.because,
        )
        self.events.write(pod, "FailedScheduling", message, type="Warning", now_ms=self.now_ms)

    def tell(self, kind: str, detail: Mapping[str, Any]) -> None:
        """Ignore an event inside the loop, since a whole cluster has too many of them.
        `kube.scheduler.simulate` shows them.
        """

    def consider(self, decision: Decision) -> None:
        """Receive the details of a decision. A subclass can show them."""

    def chose(self, pod: Pod, node: str) -> None:
        """Receive the node that the loop has chosen, before the Pod is bound."""
