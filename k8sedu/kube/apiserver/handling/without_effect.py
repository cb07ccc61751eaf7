"""Warnings about fields that are stored but have no effect in this cluster.

These fields would have an effect in a real cluster, so without a warning, a learner would look for
a mistake in the manifest. Fields that need something outside of Kubernetes, such as an ingress
controller, have no effect in a new real cluster either, and cause no warning.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.objects import ApiObject, Node
from k8sedu.kube.api.time_zones import rules_of
from k8sedu.kube.apiserver.printing.pod_specs import path_of_spec, spec_of
from k8sedu.kube.apiserver.services.corefile import COREFILE

type Rule = tuple[str, Callable[[Any], bool], str]
"""The path of a field, with `*` for every item of a list; a test of its value; and the reason."""


def _is_local(profile: Any) -> bool:
    return isinstance(profile, Mapping) and profile.get("type") == "Localhost"


def _is_shared(propagation: Any) -> bool:
    return propagation not in {None, "None"}


PROFILES = "the nodes have no profiles"
VOLUMES = {
    "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "hostPath", "name",
    "persistentVolumeClaim", "projected", "secret",
}  # fmt: skip
"""The types of volumes that containers can use here."""
REMOTE = (
    *("awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "fc", "flexVolume"),
    *("flocker", "gcePersistentDisk", "glusterfs", "iscsi", "photonPersistentDisk"),
    *("portworxVolume", "quobyte", "rbd", "scaleIO", "storageos", "vsphereVolume"),
)
"""The types of PersistentVolumes that a real node cannot mount without a storage system."""
NO_LABELS = "the nodes do not use SELinux"
NO_TAINT_EFFECT = (
    "this simulation takes a taint without an effect for NoSchedule; a real API server rejects it"
)
NO_QUEUES = "requests are not queued"
NO_OPTIONS = "volumes are mounted without options"


_CONTAINER_RULES: tuple[Rule, ...] = (
    ("env.*.valueFrom.fileKeyRef", bool, "the variable is not set"),
    ("lifecycle.stopSignal", bool, "containers receive SIGTERM"),
    ("securityContext.appArmorProfile", _is_local, PROFILES),
    ("securityContext.seccompProfile", _is_local, PROFILES),
    ("securityContext.seLinuxOptions", bool, NO_LABELS),
    ("volumeDevices", bool, "containers have no block devices"),
    (
        "volumeMounts.*.mountPropagation",
        _is_shared,
        "containers see only the mounts in their own manifest",
    ),
)


def _prefix_rules(prefix: str, rules: tuple[Rule, ...]) -> tuple[Rule, ...]:
    return tuple((f"{prefix}.{path}", test, reason) for path, test, reason in rules)


POD: tuple[Rule, ...] = (
    ("hostUsers", lambda value: value is False, "containers have the users of their node"),
    ("resourceClaims", bool, "no driver allocates devices"),
    ("securityContext.appArmorProfile", _is_local, PROFILES),
    ("securityContext.seccompProfile", _is_local, PROFILES),
    ("securityContext.seLinuxOptions", bool, NO_LABELS),
    *_prefix_rules("initContainers.*", _CONTAINER_RULES),
    *_prefix_rules("containers.*", _CONTAINER_RULES),
    ("volumes.*.projected.sources.*.clusterTrustBundle", bool, "the file is missing"),
    ("volumes.*.projected.sources.*.podCertificate", bool, "the files are missing"),
)
CLAIM: tuple[Rule, ...] = (
    ("dataSource", bool, "the new volume is empty"),
    ("dataSourceRef", bool, "the new volume is empty"),
    ("volumeAttributesClassName", bool, "all volumes are equally fast"),
)
KINDS: Mapping[str, tuple[Rule, ...]] = {
    "APIService": (
        (
            "spec",
            lambda spec: bool(spec.get("service")) and spec.get("group") != "metrics.k8s.io",
            "requests are not forwarded to the Service, so this API is not served",
        ),
    ),
    "CronJob": (
        (
            "spec.timeZone",
            lambda zone: bool(zone) and rules_of(zone) is None,
            "this machine has no rules of the time zone, so the schedule is in UTC",
        ),
    ),
    "CSIDriver": (("spec", bool, "a driver's name alone determines how its volumes behave"),),
    "CSIStorageCapacity": (("capacity", bool, "provisioners never run out of space"),),
    "CustomResourceDefinition": (
        ("spec.conversion.webhook", bool, "a conversion changes only the apiVersion"),
    ),
    "FlowSchema": (("spec", bool, NO_QUEUES),),
    "PersistentVolume": (
        ("spec.mountOptions", bool, NO_OPTIONS),
        *((f"spec.{name}", bool, "the volume needs no storage system") for name in REMOTE),
        ("spec.nfs.server", bool, "the volume is mounted even if this server does not exist"),
        (
            "spec.persistentVolumeReclaimPolicy",
            lambda policy: policy == "Recycle",
            "a released volume keeps its files and does not become Available",
        ),
    ),
    "PriorityLevelConfiguration": (("spec", bool, NO_QUEUES),),
    "ResourceSlice": (("spec", bool, "no driver allocates devices"),),
    "ServiceCIDR": (("spec.cidrs", bool, "all Services get addresses from the default range"),),
    "PersistentVolumeClaim": _prefix_rules("spec", CLAIM),
    "RuntimeClass": (
        ("handler", lambda name: name != "runc", "all containers have the same runtime"),
    ),
    "StorageClass": (("mountOptions", bool, NO_OPTIONS),),
    "ValidatingAdmissionPolicy": (("spec.auditAnnotations", bool, "there is no audit log"),),
    "StatefulSet": _prefix_rules("spec.volumeClaimTemplates.*.spec", CLAIM),
}


def fields_without_effect(found: ApiObject) -> Iterator[str]:
    """Yield a warning for each field of an object that has no effect.

    >>> from k8sedu.kube.api.objects import Pod
    >>> container = {
    ...     "volumeDevices": [{"name": "v", "devicePath": "/dev/x"}],
    ...     "volumeMounts": [{"mountPropagation": "None"}, {"mountPropagation": "Bidirectional"}],
    ... }
    >>> spec = {"containers": [container], "volumes": [{"name": "v", "nfs": {"path": "/"}}]}
    >>> list(fields_without_effect(Pod.of({"spec": spec})))
    ['spec.containers[0].volumeDevices: has no effect here: containers have no block devices',
    'spec.containers[0].volumeMounts[1].mountPropagation: has no effect here: containers see only
    the mounts in their own manifest',
    'spec.volumes[0].nfs: has no effect here: the volume is an empty folder']
    >>> from k8sedu.kube.api.objects import CronJob
    >>> list(fields_without_effect(CronJob.of({"spec": {"timeZone": "Mars/Olympus"}})))
    ['spec.timeZone: has no effect here: this machine has no rules of the time zone, so the schedule
    is in UTC']
    """
    yield from _apply_rules(found.document(), KINDS.get(found.BUILT_IN, ()), "")
    if _changes_corefile(found):
        yield _format_warning("data.Corefile", "names resolve as with the default Corefile")
    if found.BUILT_IN == "Namespace":
        yield from _warn_about_old_standards(found.labels)
    if isinstance(found, Node) and not all(taint.gives("effect") for taint in found.spec.taints):
        yield NO_TAINT_EFFECT
    try:
        spec = spec_of(found).document()
    except CommandError:
        return
    path = ".".join(path_of_spec(found.KIND))
    yield from _apply_rules(spec, POD, f"{path}.")
    for index, volume in enumerate(spec.get("volumes") or ()):
        for name in volume.keys() - VOLUMES:
            yield _format_warning(
                f"{path}.volumes[{index}].{name}", "the volume is an empty folder"
            )


def _warn_about_old_standards(labels: Mapping[str, str]) -> Iterator[str]:
    """Yield warnings about versions of the Pod Security Standards that lack common checks."""
    for mode in ("enforce", "warn"):
        key = f"pod-security.kubernetes.io/{mode}-version"
        if re.fullmatch(r"v1\.(1?\d|2[0-2])", labels.get(key, "")):  # up to v1.22
            yield _format_warning(
                f"metadata.labels[{key}]", "Pods are checked against the latest version"
            )


def _changes_corefile(api_object: ApiObject) -> bool:
    """Return whether an object is the ConfigMap of CoreDNS, without the default configuration."""
    if (api_object.BUILT_IN, api_object.namespace, api_object.name) != (
        "ConfigMap",
        "kube-system",
        "coredns",
    ):
        return False
    data = api_object.document().get("data") or {}
    return str(data.get("Corefile", "")).split() != COREFILE.split()


def _apply_rules(
    document: Mapping[str, Any], rules: tuple[Rule, ...], prefix: str
) -> Iterator[str]:
    for path, has_no_effect, reason in rules:
        for field_path, value in _find_values(document, path.split("."), ""):
            if has_no_effect(value):
                yield _format_warning(prefix + field_path, reason)


def _find_values(part: Any, path: list[str], prefix: str) -> Iterator[tuple[str, Any]]:
    """Yield each existing field with this path, and its value."""
    if not path:
        yield prefix.lstrip("."), part
    elif path[0] == "*":
        for index, item in enumerate(part or ()):
            yield from _find_values(item, path[1:], f"{prefix}[{index}]")
    elif isinstance(part, Mapping) and path[0] in part:
        yield from _find_values(part[path[0]], path[1:], f"{prefix}.{path[0]}")


def _format_warning(path: str, reason: str) -> str:
    return f"{path}: has no effect here: {reason}"
