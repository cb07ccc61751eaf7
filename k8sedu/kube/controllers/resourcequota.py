"""The ResourceQuota controller: it computes the resource usage of a namespace, and writes it into
the status of the namespace's quotas.

At admission, the API server adds each new object to that status. Only this controller subtracts
objects that have been deleted or have finished.

Source: kubernetes, pkg/controller/resourcequota/resource_quota_controller.go (syncResourceQuota).
Left out: in a simulated run, a recount when objects other than Pods, PersistentVolumeClaims and
Services are deleted.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.kinds import RESOURCES
from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.api.objects.limits import ResourceQuota, ResourceQuotaStatus
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.services.selected_pods import namespace_index
from k8sedu.kube.validation.quotas import (
    quota_applies_to,
    select_limited_resources,
    sum_quota_usage,
)

WATCHED: tuple[type[ApiObject], ...] = (Pod, PersistentVolumeClaim, Service)


class ResourceQuotaController:
    """Keeps the status of every ResourceQuota up to date.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> quota = {
    ...     "apiVersion": "v1",
    ...     "kind": "ResourceQuota",
    ...     "metadata": {"name": "few"},
    ...     "spec": {"hard": {"pods": "2"}},
    ... }
    >>> _ = server.create(quota, now_ms=0)
    >>> ResourceQuotaController(server).run(now_ms=0)
    ['count default/few: pods=0/2']

    A changed object costs O(objects of its namespace) for each quota there.

    Args:
        server: the API server.
        more_kinds: returns the kinds to count in addition to the modeled ones, such as custom
            resources. With it, every deleted object leads to a recount.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        more_kinds: Callable[[], Iterable[type[ApiObject]]] | None = None,
    ) -> None:
        self.server = server
        kinds = [*RESOURCES.values(), *(more_kinds() if more_kinds is not None else ())]
        self.counted = [cls for cls in kinds if cls.NAMESPACED and cls is not Event]
        watched = WATCHED if more_kinds is None else self.counted
        self.quotas = Informer(server, ResourceQuota, indexes={"namespace": namespace_index})
        others: list[Informer[Any]] = [
            Informer(server, kind) for kind in watched if kind is not ResourceQuota
        ]
        self.loop = Loop(self.sync, self.quotas, *others)
        self.quotas.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        for informer in others:
            informer.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[ApiObject]) -> None:
        """Queue the quotas in the namespace of a changed or deleted object. A new object was
        already counted at admission.
        """
        if change.type == "added":
            return
        for quota in self.quotas.cache.by("namespace", change.object.namespace):
            self.loop.queue.add(quota.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:  # noqa: ARG002 (all loops pass the same arguments)
        """Recompute the usage of one quota."""
        quota = self.quotas.cache.get(key)
        if quota is None:
            return
        items = [
            item
            for kind in self.counted
            if select_limited_resources(kind(), quota.spec.hard)
            for item in self.server.list(kind, namespace=quota.namespace).items
        ]
        updated = recount_quota(quota, items)
        if updated != quota:
            self.server.update_status(updated)
            used: Mapping[str, Any] = updated.status.used
            usage = ", ".join(
                f"{name}={used[name]}/{amount}" for name, amount in updated.status.hard.items()
            )
            yield f"count {key}: {usage}"


def recount_quota(quota: ResourceQuota, objects: Iterable[ApiObject]) -> ResourceQuota:
    """Return the quota with its usage computed from the objects in its namespace."""
    hard = quota.spec.hard
    used = sum_quota_usage((item for item in objects if quota_applies_to(quota, item)), hard)
    return quota.evolve(status=ResourceQuotaStatus(hard=hard, used=used))
