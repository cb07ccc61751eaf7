"""The Pods that a Service selects, and the Services that a change affects.

A Pod does not refer to its Services; only the Service has a selector. So when a Pod changes, the
controller compares the selectors of all Services in the namespace with the Pod's new labels and its
old ones: if the Pod has lost a label, it must be removed from the endpoints.

Source: kubernetes, pkg/controller/util/endpoint/controller_utils.go (GetPodServiceMemberships,
GetServicesToUpdateOnPodChange).
"""

from collections.abc import Callable, Iterable, Iterator

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.services.pod_endpoints import sort_pods_by_name


class SelectedPods:
    """The informers for Services and Pods, and the matches between them.

    A changed Pod costs O(Services of its namespace). A lookup of a Service's Pods costs O(Pods of
    its namespace).
    """

    def __init__(self, server: ApiServer) -> None:
        self.services = Informer(server, Service, indexes={"namespace": namespace_index})
        self.pods = Informer(server, Pod, indexes={"namespace": namespace_index})

    def call_on_change(self, add: Callable[[str], None]) -> None:
        """Call `add` with the key of every Service that a change affects."""

        def on_change(change: Change[Pod]) -> None:
            services = self.services.cache.by("namespace", change.object.namespace)
            for key in services_of((change.old, change.new), services):
                add(key)

        self.services.handlers.append(lambda change: add(change.object.key))
        self.pods.handlers.append(on_change)

    def pods_of(self, service: Service) -> list[Pod]:
        """Return the Pods that a Service selects, sorted by name."""
        selector = selectors.of_labels(service.spec.selector)
        return sort_pods_by_name(
            pod
            for pod in self.pods.cache.by("namespace", service.namespace)
            if selector.matches(pod.labels)
        )


def services_of(pods: Iterable[Pod | None], services: Iterable[Service]) -> Iterator[str]:
    """Yield the keys of the Services that select one of these Pods."""
    label_sets = [pod.labels for pod in pods if pod is not None]
    for service in services:
        selector = selectors.of_labels(service.spec.selector)
        if service.spec.selector and any(selector.matches(labels) for labels in label_sets):
            yield service.key


def makes_endpoints(service: Service) -> bool:
    """Return whether a controller writes the endpoints of this Service: it has a selector, and its
    type is not ExternalName.
    """
    return bool(service.spec.selector) and service.spec.type != "ExternalName"


def namespace_index(api_object: ApiObject) -> list[str]:
    """Return the index value by which an informer finds the objects of a namespace."""
    return [api_object.namespace]
