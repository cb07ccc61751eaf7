"""Late binding of volumes: after the scheduler has chosen a node for a Pod, and before it binds the
Pod, the Pod's claims are bound to volumes that this node can reach.

The scheduler writes the claim's name into an existing volume, or the node's name into a claim that
needs a new volume. Controllers do the rest, and the scheduler checks the result once a second. If
the volumes are not bound in time, the Pod returns to the queue.

Source: kubernetes 1.35, pkg/scheduler/framework/plugins/volumebinding/binder.go (BindPodVolumes,
bindAPIUpdate, checkBindings).
"""

from collections.abc import Generator, Iterable
from typing import Any, Protocol

import simpy

from k8sedu.kube.api.matching.volume_claims import SELECTED_NODE, is_bound, reserve_volume
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.scheduler.statuses import SUCCESS, Code, Status
from k8sedu.kube.sim.connection import Connection

type Reserved = Iterable[tuple[PersistentVolumeClaim, PersistentVolume | None]]
"""Claims, each with its reserved volume, or None if a new one must be provisioned."""
PLUGIN = "VolumeBinding"
POLL_INTERVAL_US = 1_000_000
TIMEOUT_US = 600 * 1_000_000


class BindingScheduler(Protocol):
    """The parts of the scheduler that the volume binder uses."""

    env: simpy.Environment
    connection: Connection
    events: EventRecorder
    informers: dict[type[ApiObject], Informer[Any]]
    works: bool

    def is_waiting(self, pod: Pod) -> bool:
        """Return whether this Pod still exists, has no node, and is not being deleted."""

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""


def bind_pod_volumes(
    scheduler: BindingScheduler, pod: Pod, reserved: Reserved, node: str
) -> Generator[simpy.Event, Any, Status]:
    """Bind the claims of a Pod and wait for the result. If a write fails, raise `ApiError`."""
    unbound = [claim.key for claim, _ in reserved]
    update_bindings(scheduler.connection, reserved, node)
    deadline_us = scheduler.now_us + TIMEOUT_US
    while unbound:
        yield scheduler.env.timeout(POLL_INTERVAL_US)
        if not scheduler.works or not scheduler.is_waiting(pod):
            return _report_failure(scheduler, pod, "pod does not exist any more")
        claims = {key: scheduler.informers[PersistentVolumeClaim].cache.get(key) for key in unbound}
        missing_key = next((key for key, claim in claims.items() if claim is None), "")
        if missing_key:
            return _report_failure(scheduler, pod, f'failed to get pvc "{missing_key}"')
        unbound = [
            key for key, claim in claims.items() if claim is not None and not is_bound(claim)
        ]
        if unbound and scheduler.now_us >= deadline_us:
            return _report_failure(scheduler, pod, "context deadline exceeded")
    return SUCCESS


def update_bindings(connection: Connection, reserved: Reserved, node: str) -> None:
    """Write the volume of each claim, or the node on which a new volume must be provisioned."""
    for claim, volume in reserved:
        if volume is None:
            patch = {"metadata": {"annotations": {SELECTED_NODE: node}}}
            connection.patch(PersistentVolumeClaim, claim.name, patch, namespace=claim.namespace)
        else:
            claim_ref = reserve_volume(volume, claim).document()["spec"]["claimRef"]
            connection.patch(
                PersistentVolume, volume.name, {"spec": {"claimRef": claim_ref}}, namespace=""
            )


def _report_failure(scheduler: BindingScheduler, pod: Pod, reason: str) -> Status:
    message = f'running PreBind plugin "{PLUGIN}": binding volumes: {reason}'
    if scheduler.works and scheduler.is_waiting(pod):
        scheduler.events.write(
            pod, "FailedScheduling", message, type="Warning", now_ms=scheduler.now_us // 1_000
        )
    return Status(Code.ERROR, (message,), PLUGIN)
