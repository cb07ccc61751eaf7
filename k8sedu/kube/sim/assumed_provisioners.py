"""Events about the volumes of provisioners that are not part of the cluster.

A well-known provisioner creates volumes here even if nobody has installed it, or if its Pod cannot
start. In a real cluster, the claim would then stay `Pending`, so the claim gets an event.
"""

from collections.abc import Iterator

from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.storage.provisioners import PROVISIONED_BY

ASSUMED_PROVISIONERS = "k8sedu-assumed-provisioners"
GUESS = (
    'this simulation assumes that the provisioner "{}" is installed and works; otherwise, a real'
    " claim stays Pending"
)


class AssumedProvisioners:
    """Reports each claim whose volume does not come from the built-in provisioner."""

    def __init__(self, server: ApiServer, events: EventRecorder, *, built_in: str) -> None:
        self.server = server
        self.events = events
        self.built_in = built_in
        self.claims = Informer(server, PersistentVolumeClaim)
        self.loop = Loop(self.sync, self.claims)
        self.claims.handlers.append(self._on_claim_change)

    def _on_claim_change(self, change: Change[PersistentVolumeClaim]) -> None:
        if change.old is None or change.new is None:
            return
        if change.new.spec.volume_name and not change.old.spec.volume_name:
            self.loop.queue.add(change.new.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Write the event for a claim that has just got its volume."""
        claim = self.claims.cache.get(key)
        if claim is None:
            return
        volume = self.server.storage.get(PersistentVolume, "", claim.spec.volume_name)
        provisioner = volume.metadata.annotations.get(PROVISIONED_BY) if volume else None
        if provisioner and provisioner != self.built_in:
            self.events.write(claim, "Simplified", GUESS.format(provisioner), now_ms=now_ms)
            yield f"report {key}"
