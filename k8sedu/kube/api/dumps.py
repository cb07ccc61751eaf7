"""Reduce the output of `kubectl get -o yaml` to what its owner applied.

A simulated cluster would otherwise get every Pod twice: once from the dump, and once from its
controller.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import ApiObject, Node

SYSTEM_NAMESPACES = frozenset({"kube-system", "kube-public", "kube-node-lease"})
RECORDS = frozenset({"Event", "Lease", "ControllerRevision", "CSINode", "VolumeAttachment"})
"""Kinds that only components write."""
BUILT_IN = frozenset(
    {
        ("Service", "kubernetes"),
        ("Endpoints", "kubernetes"),
        ("EndpointSlice", "kubernetes"),
        ("ConfigMap", "kube-root-ca.crt"),
        ("PriorityClass", "system-node-critical"),
        ("PriorityClass", "system-cluster-critical"),
        *(("Namespace", name) for name in (*SYSTEM_NAMESPACES, "default")),
    }
)
OWN_METADATA = ("name", "namespace", "labels", "annotations")
SERVER_ANNOTATIONS = (
    "kubectl.kubernetes.io/last-applied",
    "deployment.kubernetes.io/",
    "pv.kubernetes.io/",
    "volume.kubernetes.io/",
    "volume.beta.kubernetes.io/storage-provisioner",
)
"""The beginnings of the annotations that a cluster adds."""
ASSIGNED = {
    "Pod": ("nodeName", "priority", "preemptionPolicy", "ephemeralContainers", "overhead"),
    "Service": ("ipFamilies", "ipFamilyPolicy", "clusterIPs", "healthCheckNodePort"),
    "Job": ("selector", "manualSelector"),
    "PersistentVolumeClaim": ("volumeName",),
    "PersistentVolume": ("claimRef",),
    "Namespace": ("finalizers",),
    "Node": ("podCIDR", "podCIDRs"),
}
"""Kind → the fields of its spec that a cluster assigns."""
REFERENCES = {
    **dict.fromkeys(("configMap", "configMapRef", "configMapKeyRef"), "ConfigMap"),
    **dict.fromkeys(("secret", "secretRef", "secretKeyRef"), "Secret"),
}
CLAIM = "PersistentVolumeClaim"
NEEDED = frozenset({*REFERENCES.values(), CLAIM})
"""Kinds that Pods need, and that `kubectl get all` leaves out."""
TOKEN = "kube-api-access-"


def is_exported(item: ApiObject) -> bool:
    """Return whether an object comes from a server."""
    return bool(item.metadata.uid or item.metadata.resource_version)


def is_down(node: Node) -> bool:
    """Return whether a Node's manifest says that it is not ready."""
    return any(
        condition.type == "Ready" and condition.status != "True"
        for condition in node.status.conditions
    )


def reduce_dump(objects: Sequence[ApiObject]) -> Iterator[ApiObject | None]:
    """Yield each object as it was applied, or None if the cluster has created it. An object that
    is not from a server stays the same.
    """
    present = {(item.kind, item.namespace, item.name) for item in objects}
    has_user_objects = any(item.namespace not in {"", *SYSTEM_NAMESPACES} for item in objects)

    def is_generated(item: ApiObject) -> bool:
        owner = item.controller
        if owner is None:
            return item.kind == "Endpoints" and ("Service", item.namespace, item.name) in present
        # `kubectl get deployments,pods` leaves out the ReplicaSets in between.
        deployment_name = owner.name.rpartition("-")[0] if owner.kind == "ReplicaSet" else ""
        owners = {
            (owner.kind, item.namespace, owner.name),
            ("Deployment", item.namespace, deployment_name),
        }
        return not present.isdisjoint(owners)

    for item in objects:
        is_system = item.kind in RECORDS or (item.kind, item.name) in BUILT_IN
        if not is_exported(item):
            yield item
        elif (
            is_system
            or is_generated(item)
            or (has_user_objects and item.namespace in SYSTEM_NAMESPACES)
        ):
            yield None
        else:
            document = strip_server_fields(plain(item))
            _assume_present(document.get("spec"), NEEDED - {kind for kind, _, _ in present})
            yield type(item).of(document)


def _assume_present(value: Any, kinds: frozenset[str]) -> None:
    """Let a Pod start without the kinds that were not exported."""
    if isinstance(value, list):
        for child in value:
            _assume_present(child, kinds)
    elif isinstance(value, dict):
        if CLAIM in kinds and value.pop("persistentVolumeClaim", None):
            value["emptyDir"] = {}
        for key, child in value.items():
            if REFERENCES.get(key) in kinds and isinstance(child, dict):
                child["optional"] = True
            _assume_present(child, kinds)


def strip_server_fields(document: dict[str, Any]) -> dict[str, Any]:
    """Return a document without the fields that a cluster has added."""
    kind = document["kind"]
    metadata = {key: value for key, value in document["metadata"].items() if key in OWN_METADATA}
    annotation_items = metadata.get("annotations", {}).items()
    metadata["annotations"] = {
        key: text for key, text in annotation_items if not key.startswith(SERVER_ANNOTATIONS)
    }
    if kind != "Node":  # a node's size is in its status
        document.pop("status", None)
    spec = document.get("spec", {})
    for field in ASSIGNED.get(kind, ()):
        spec.pop(field, None)
    if kind == "Service" and spec.get("clusterIP") != "None":
        spec.pop("clusterIP", None)
    elif kind == "Job":
        labels = spec.get("template", {}).get("metadata", {}).get("labels", {})
        for key in [key for key in labels if key.endswith("controller-uid")]:
            del labels[key]
    elif kind == "Pod":
        # The token's volume needs a ConfigMap that dumps seldom have.
        for holder in (spec, *spec.get("containers", ()), *spec.get("initContainers", ())):
            for key in sorted(holder.keys() & {"volumes", "volumeMounts"}):
                holder[key] = [
                    entry for entry in holder[key] if not entry["name"].startswith(TOKEN)
                ]
    return {**document, "metadata": metadata}
