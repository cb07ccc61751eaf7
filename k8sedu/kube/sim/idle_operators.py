"""Events about the objects that an operator would act on when it starts.

An installation often creates custom resources before their operator. A later object gets a warning
instead; see `kube.apiserver.operators`.
"""

from collections.abc import Iterator

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.operators import IDLE, awaits_controller, handled_by, needs_controller
from k8sedu.kube.apiserver.rbac import Access
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

IDLE_OPERATORS = "k8sedu-idle-operators"
MAX_REPORTED_OBJECTS = 10
"""The maximum number of objects of one kind that get an event."""


class IdleOperators:
    """Reports the existing objects on which a newly started Pod does not act."""

    def __init__(self, server: ApiServer, events: EventRecorder, *, catalog: Catalog) -> None:
        self.server = server
        self.events = events
        self.access = Access(server, catalog)
        self.pods = Informer(server, Pod)
        self.loop = Loop(self.sync, self.pods)
        self.pods.handlers.append(self._on_pod_change)

    def _on_pod_change(self, change: Change[Pod]) -> None:
        if change.old is None or change.new is None:
            return
        has_started = change.old.status.phase == "Pending" and change.new.status.phase == "Running"
        # Operators have their own accounts, so the roles of other Pods need no costly check.
        if has_started and change.new.spec.service_account_name not in {"", "default"}:
            self.loop.queue.add(change.new.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Write an event for each object that a Pod seems to be responsible for."""
        pod = self.pods.cache.get(key)
        storage = self.server.storage
        resources = {entry.cls: entry for entry in self.access.catalog if needs_controller(entry)}
        waiting = {cls: list(filter(awaits_controller, storage.all(cls))) for cls in resources}
        in_use = [resource for cls, resource in resources.items() if waiting[cls]]
        if pod is None or not in_use:
            return
        for resource in handled_by(pod, in_use, self.access):
            for api_object in waiting[resource.cls][:MAX_REPORTED_OBJECTS]:
                self.events.write(
                    api_object, "Simplified", IDLE.format(key, api_object.KIND), now_ms=now_ms
                )
            yield f"report {resource.name}"
