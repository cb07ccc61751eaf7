"""Protection of storage in use: a claim is deleted only when no Pod uses it, and a volume only when
no claim is bound to it.

Deleting a claim too early would take the disk away from a running database. So each claim is
created with a finalizer. If you delete it, its status is `Terminating`, and the Pod can still use
the disk. When the last Pod is gone, the controller removes the finalizer, and the API server
deletes the claim.

Source: kubernetes 1.35, pkg/controller/volume/pvcprotection, pvprotection.
"""

from collections.abc import Iterator

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.apiserver.admission_plugins.storage import CLAIM_PROTECTION, VOLUME_PROTECTION
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.storage.persistent_volumes import claims_of


class ClaimProtectionController:
    """Removes the finalizer from deleted PersistentVolumeClaims that no Pod uses.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    >>> claim = {
    ...     "apiVersion": "v1",
    ...     "kind": "PersistentVolumeClaim",
    ...     "metadata": {"name": "data"},
    ...     "spec": spec,
    ... }
    >>> _ = server.create(claim, now_ms=0), server.delete("pvc", "data", now_ms=0)
    >>> (
    ...     server.get("pvc", "data").metadata.finalizers,
    ...     ClaimProtectionController(server).run(now_ms=0),
    ... )
    (('kubernetes.io/pvc-protection',), ['release default/data'])

    A change costs O(Pods that use the claim).
    """

    def __init__(self, server: ApiServer) -> None:
        self.server = server
        self.claims = Informer(server, PersistentVolumeClaim)
        self.pods = Informer(server, Pod, indexes={"claim": claims_of})
        self.loop = Loop(self.sync, self.claims, self.pods)
        self.claims.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.pods.handlers.append(self._on_pod)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which claims were released."""
        return self.loop.run(now_ms=now_ms)

    def _on_pod(self, change: Change[Pod]) -> None:
        if change.new is None or change.new.metadata.deletion_timestamp:
            for key in claims_of(change.object):
                self.loop.queue.add(key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:  # noqa: ARG002 (all loops pass the same arguments)
        """Release a deleted claim if no Pod uses it. An unscheduled Pod does not count, because it
        can no longer be started with this claim.
        """
        claim = self.claims.cache.get(key)
        if (
            claim is None
            or not claim.metadata.deletion_timestamp
            or CLAIM_PROTECTION not in claim.metadata.finalizers
        ):
            return
        if not any(pod.spec.node_name for pod in self.pods.cache.by("claim", key)):
            yield from _remove_finalizer(self.server, claim, CLAIM_PROTECTION)


class VolumeProtectionController:
    """Removes the finalizer from deleted PersistentVolumes that are not bound."""

    def __init__(self, server: ApiServer) -> None:
        self.server = server
        self.volumes = Informer(server, PersistentVolume)
        self.loop = Loop(self.sync, self.volumes)
        self.volumes.handlers.append(lambda change: self.loop.queue.add(change.object.name))

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which volumes were released."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:  # noqa: ARG002 (all loops pass the same arguments)
        """Release a deleted volume if no claim is bound to it."""
        volume = self.volumes.cache.get(key)
        if (
            volume is None
            or not volume.metadata.deletion_timestamp
            or VOLUME_PROTECTION not in volume.metadata.finalizers
        ):
            return
        if volume.status.phase != "Bound":
            yield from _remove_finalizer(self.server, volume, VOLUME_PROTECTION)


def _remove_finalizer(
    server: ApiServer, api_object: PersistentVolume | PersistentVolumeClaim, finalizer: str
) -> Iterator[str]:
    """Remove a finalizer."""
    patch = {"metadata": {"$deleteFromPrimitiveList/finalizers": [finalizer]}}
    try:
        server.patch(type(api_object), api_object.name, patch, namespace=api_object.namespace)
    except NotFoundError:
        return
    yield f"release {api_object.key}"
