"""The namespace controller: it deletes the content of a namespace that is being deleted, and then
the namespace.

Deleting a namespace takes time. The controller starts after five seconds, because by then every API
server rejects new objects in the namespace. It deletes the Pods first, then everything else. While
objects remain, it retries: after half of the Pods' grace period, or after eight seconds if only
finalizers remain.

Source: kubernetes 1.35, pkg/controller/namespace/namespace_controller.go,
deletion/namespaced_resources_deleter.go (deleteAllContent).
"""

from collections.abc import Callable, Iterable, Iterator

from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.kinds import KINDS
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.namespace_status import with_deletion_conditions
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import FINISHED

DELETION_DELAY_MS = 5_000
FINALIZER_S = 15
"""How long a finalizer is expected to take."""
NON_POD_KINDS = tuple(cls for cls in KINDS.values() if cls.NAMESPACED and cls is not Pod)


class NamespaceController:
    """Deletes terminating namespaces and everything in them.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, now_ms=0
    ... )
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "prices"}},
    ...     namespace="shop",
    ...     now_ms=0,
    ... )
    >>> controller = NamespaceController(server)
    >>> _ = server.delete("namespaces", "shop", now_ms=0)
    >>> controller.run(now_ms=0), controller.run(now_ms=5_000)
    ([], ['delete configmaps shop/prices', 'finalize shop'])

    A round costs one list request per kind, and O(objects in the namespace).

    Args:
        server: the API server.
        more_kinds: returns the kinds to delete in addition to the modeled ones, such as custom
            resources.
    """

    def __init__(
        self, server: ApiServer, *, more_kinds: Callable[[], Iterable[type[ApiObject]]] = tuple
    ) -> None:
        self.server = server
        self.more_kinds = more_kinds
        self.namespaces = Informer(server, Namespace)
        self.loop = Loop(self.sync, self.namespaces)
        self.namespaces.handlers.append(self._on_change)

    def _on_change(self, change: Change[Namespace]) -> None:
        if change.new is not None and change.new.metadata.deletion_timestamp:
            self.loop.queue.add_after(change.new.name, DELETION_DELAY_MS, now_ms=self.loop.now_ms)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, name: str, now_ms: int) -> Iterator[str]:
        """Delete the objects in a namespace. Then remove its finalizer, or retry later.

        Raises:
            ApiError: a Pod remains after its grace period.
        """
        try:
            namespace: Namespace = self.server.get(Namespace, name, namespace="")
        except NotFoundError:
            return
        if not namespace.metadata.deletion_timestamp or not namespace.spec.finalizers:
            return
        wait_s = longest_grace_period_s(
            self._list_content(name, (Pod,)),
            waited_ms=now_ms - to_ms(namespace.metadata.deletion_timestamp),
        )
        yield from self._delete_content(name, (Pod,), now_ms)
        remaining = self._list_content(name, (Pod,))
        if not remaining:
            other_kinds = (*NON_POD_KINDS, *(cls for cls in self.more_kinds() if cls.NAMESPACED))
            yield from self._delete_content(name, other_kinds, now_ms)
            remaining = self._list_content(name, other_kinds)
        updated = with_deletion_conditions(namespace, remaining, now_ms=now_ms)
        if updated is not namespace:
            self.server.update_status(updated)
        if not remaining:
            self.server.finalize_namespace(name)
            yield f"finalize {name}"
            return
        if not wait_s and any(item.metadata.finalizers for item in remaining):
            wait_s = FINALIZER_S
        if not wait_s:
            raise ApiError(f"unexpected items still remain in namespace: {name}")
        self.loop.queue.add_after(name, 1000 * (wait_s // 2 + 1), now_ms=now_ms)

    def _list_content(self, name: str, kinds: Iterable[type[ApiObject]]) -> list[ApiObject]:
        return [item for cls in kinds for item in self.server.list(cls, namespace=name).items]

    def _delete_content(
        self, name: str, kinds: Iterable[type[ApiObject]], now_ms: int
    ) -> Iterator[str]:
        for item in self._list_content(name, kinds):
            if not item.metadata.deletion_timestamp:
                self.server.delete(
                    type(item), item.name, namespace=name, propagation="Background", now_ms=now_ms
                )
                yield f"delete {item.RESOURCE} {item.key}"


def longest_grace_period_s(pods: Iterable[ApiObject], *, waited_ms: int) -> int:
    """Return the longest remaining grace period of the Pods, or 0 if it has passed.

    >>> slow = Pod.of({"spec": {"terminationGracePeriodSeconds": 60}})
    >>> (
    ...     longest_grace_period_s([slow, Pod()], waited_ms=5_000),
    ...     longest_grace_period_s([slow], waited_ms=60_000),
    ... )
    (60, 0)
    """
    running = [pod for pod in pods if isinstance(pod, Pod) and pod.status.phase not in FINISHED]
    longest = max((pod.spec.termination_grace_period_seconds or 0 for pod in running), default=0)
    return longest if waited_ms < 1000 * longest else 0
