"""The Pods of a run as the API server will store them.

A run describes its Pods before it creates them, and Borg has no API server at all. So the server's
own admission plugins are applied in advance.
"""

from contextlib import suppress

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import ApiObject, Pod, PriorityClass
from k8sedu.kube.apiserver.admission import PLUGINS
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.scheduler.dry_run.expansion import SYSTEM_CLASSES
from k8sedu.kube.validation.defaults import with_defaults

SKIPPED = frozenset({"ServiceAccount", "DefaultTolerationSeconds"})
"""These plugins add the same to every Pod, and no picture shows it."""
MUTATORS = tuple(
    plugin.mutates
    for plugin in PLUGINS
    if plugin.mutates and Pod in plugin.kinds and plugin.name not in SKIPPED
)


class Admission:
    """Admits Pods with the objects that have been added so far."""

    def __init__(self) -> None:
        self._objects = Objects(
            PriorityClass.of({"metadata": {"name": name}, "value": value})
            for name, value in SYSTEM_CLASSES.items()
        )

    def add(self, item: ApiObject) -> None:
        """Note a created object, such as a LimitRange."""
        self._objects.put(with_defaults(item))

    def admit(self, pod: Pod) -> Pod:
        """Return a Pod with its default requests, its priority and the overhead of its runtime."""
        pod = with_defaults(
            pod.evolve(metadata=pod.metadata.evolve(namespace=pod.namespace or "default"))
        )
        for mutate in MUTATORS:
            # The API server reports a rejection when the Pod is created.
            with suppress(ApiError):
                pod = mutate(self._objects, pod)
        return pod
