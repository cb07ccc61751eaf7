"""The objects for one node: the Pods of a manifest, and the ConfigMaps and Secrets that they
read.
"""

from collections.abc import Container, Iterable, Iterator, Mapping
from functools import lru_cache
from random import Random
from typing import Literal

from k8sedu.kube.api import manifest as manifests
from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects.cluster import ConfigMap, Secret
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_fields import AMOUNTS, DEFAULT_SCHEDULER, PRIORITY, PROCESSES
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.api.used_fields import Ignored, UsedFields, prefix_paths
from k8sedu.kube.api.yaml.form import documents
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubelet.admission import insufficient_resource, resources_occupied_by
from k8sedu.kube.kubelet.behavior_language import BehaviorError, Scenario
from k8sedu.kube.kubelet.configuration import texts
from k8sedu.kube.kubelet.faults import NODE_NAME
from k8sedu.kube.kubelet.sim.node_state import NodeRunError
from k8sedu.kube.kubelet.thresholds import EvictionSettings
from k8sedu.kube.kubelet.volumes import Files
from k8sedu.text.spelling import nearest

USED_IN_POD = (
    *PROCESSES,
    *AMOUNTS,
    *PRIORITY,
    "activeDeadlineSeconds",
    "tolerations",
    "hostNetwork",
    "volumes.persistentVolumeClaim",
)
FIELDS = UsedFields(
    used={"Pod": ["metadata", *prefix_paths("spec", USED_IN_POD)]},
    harmless={
        "Pod": [
            "status",
            *prefix_paths("spec", ("nodeName", "preemptionPolicy", DEFAULT_SCHEDULER)),
        ]
    },
)
"""Every Pod is bound to the one node, so its rules for choosing a node are ignored."""


def find_oversized(
    pods: Iterable[Pod], initial: Container[str], *, memory: str, disk: str
) -> Iterator[Ignored]:
    """Yield the Pods whose requests exceed the node. The `initial` ones must fit together."""
    sizes = {"memory": memory, "ephemeral-storage": disk}
    allocatable = whole({name: Quantity(size) for name, size in sizes.items() if size})
    occupied: list[dict[str, int]] = []
    for pod in pods:
        amounts = resources_occupied_by(pod)
        requested = {name: amounts.get(name, 0) for name in allocatable}
        beside = occupied if pod.name in initial else []
        if missing := insufficient_resource(requested, beside, allocatable):
            yield Ignored.for_rejection(pod, missing.reason)
        elif pod.name in initial:
            occupied.append(requested)


def read_pods(text: str) -> tuple[dict[str, Pod], Files]:
    """Return the Pods of a manifest as the API server stores them after they are bound to the node,
    and the files that they read.

    Raises:
        ManifestError, ApiError, NodeRunError: a Pod is not valid, or the manifest has other kinds
            of objects.
    """
    pods: dict[str, Pod] = {}
    files = Files()
    for api_object in _store_objects(text):
        if isinstance(api_object, Pod):
            if api_object.name in pods:
                raise NodeRunError(
                    f"two Pods have the name {api_object.name}, expected different names"
                )
            pods[api_object.name] = api_object
        else:
            kind: Literal["ConfigMap", "Secret"] = (
                "ConfigMap" if isinstance(api_object, ConfigMap) else "Secret"
            )
            files.fill(
                kind,
                api_object.name,
                texts(kind, api_object.document()),
                namespace=api_object.namespace,
            )
    if not pods:
        raise NodeRunError("the manifest has no Pod, expected at least one")
    return pods, files


@lru_cache(maxsize=16)  # a judge runs the same Pods several times
def _store_objects(text: str) -> tuple[Pod | ConfigMap | Secret, ...]:
    """Return the objects of a manifest as the API server stores them."""
    server = ApiServer(Random(0))
    stored = []
    for item in manifests.load(text, strict=True):
        if not isinstance(item, Pod | ConfigMap | Secret):
            raise NodeRunError(
                f"the manifest has a {item.kind}, expected only Pods, ConfigMaps and Secrets;"
                " kube.simulate also runs other kinds"
            )
        bound = (
            item.evolve(spec=item.spec.evolve(node_name=NODE_NAME))
            if isinstance(item, Pod)
            else item
        )
        try:
            stored.append(server.create(bound, namespace=item.namespace or "default", now_ms=0))
        except NotFoundError:
            raise NodeRunError(
                f"{item.kind} {item.name} is in the namespace {item.namespace}, expected default;"
                " kube.simulate also runs other namespaces"
            ) from None
    return tuple(stored)


def read_settings(text: str) -> EvictionSettings | None:
    """Parse the settings of a kubelet. Return None for an empty string.

    >>> read_settings("evictionHard: {memory.available: 500Mi}").thresholds[0].value
    '500Mi'

    Raises:
        YamlError, ThresholdError, NodeRunError: the settings are not valid.
    """
    settings = [document.value for document in documents(text)] if text.strip() else []
    if len(settings) > 1 or any(
        not isinstance(settings_document, Mapping) for settings_document in settings
    ):
        raise NodeRunError(
            "the settings of the kubelet are not a mapping, expected a string such as"
            ' "evictionHard: {memory.available: 500Mi}"'
        )
    return EvictionSettings.of(settings[0]) if settings else None


def check_names(scenario: Scenario, pods: dict[str, Pod]) -> None:
    """Raise BehaviorError if a name in the scenario is not in the manifest."""
    containers = [
        (name, container)
        for name, pod in pods.items()
        for container in (*pod.spec.init_containers, *pod.spec.containers)
    ]
    valid_names = dict.fromkeys(
        text
        for name, container in containers
        for text in (container.name, container.image, f"{name}/{container.name}")
    )
    for name in (*scenario.behaviors, *scenario.images):
        if name not in valid_names:
            suggestion = nearest(name, valid_names)
            if suggestion:
                hint = f"did you mean {suggestion}?"
            else:
                container_names = dict.fromkeys(container.name for _, container in containers)
                hint = f"expected one of {', '.join(container_names)}"
            raise BehaviorError(f"nothing in the manifest is called {name}; {hint}")
