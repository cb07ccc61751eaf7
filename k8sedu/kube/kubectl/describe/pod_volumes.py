"""The volumes of a Pod in its description: the kind of each one, and the source of its files.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeVolumes).
Left out: kinds that are not in the table; their fields are shown as they are.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.objects.pod import Volume
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET
from k8sedu.kube.kubectl.describe.text import Lines

type VolumeFields = Mapping[str, Any]
"""The fields of a volume in the manifest."""


def describe_pod_volumes(volumes: Sequence[Volume], *, indent: str = "") -> Lines:
    """Describe the volumes of a Pod."""
    yield f"{indent}Volumes:" if volumes else f"{indent}Volumes:\t{NONE}"
    name_indent = "   " if indent else "  "
    for volume in volumes:
        yield f"{name_indent}{volume.name}:"
        kind, source = next(
            ((name, source) for name, source in volume.document().items() if name != "name"),
            ("<unknown>", {}),
        )
        title, describe_source = KINDS.get(kind, (kind, _describe_scalar_fields))
        yield f"    Type:\t{title}"
        yield from (f"    {line}" for line in describe_source(source))


def _format_optional(fields: VolumeFields) -> str:
    return f"Optional:\t{str(bool(fields.get('optional'))).lower()}"


def _describe_config_map(fields: VolumeFields) -> Lines:
    yield from (f"Name:\t{fields.get('name', '')}", _format_optional(fields))


def _describe_secret(fields: VolumeFields) -> Lines:
    yield from (f"SecretName:\t{fields.get('secretName', '')}", _format_optional(fields))


def _describe_empty_dir(fields: VolumeFields) -> Lines:
    yield from (
        f"Medium:\t{fields.get('medium', '')}",
        f"SizeLimit:\t{fields.get('sizeLimit', UNSET)}",
    )


def _describe_host_path(fields: VolumeFields) -> Lines:
    yield from (f"Path:\t{fields.get('path', '')}", f"HostPathType:\t{fields.get('type', '')}")


def _describe_claim(fields: VolumeFields) -> Lines:
    yield from (
        f"ClaimName:\t{fields.get('claimName', '')}",
        f"ReadOnly:\t{str(bool(fields.get('readOnly'))).lower()}",
    )


def _describe_downward_api(fields: VolumeFields) -> Lines:
    yield "Items:"
    for item in fields.get("items", ()):
        field_path = item.get("fieldRef", {}).get("fieldPath")
        source = field_path or item.get("resourceFieldRef", {}).get("resource", "")
        yield f"  {source} -> {item.get('path', '')}"


def _describe_projected(fields: VolumeFields) -> Lines:
    """Describe several sources in one folder; every Pod has such a volume with its token."""
    for source in fields.get("sources", ()):
        if secret := source.get("secret"):
            yield from (f"SecretName:\t{secret.get('name', '')}", _format_optional(secret))
        if config_map := source.get("configMap"):
            yield from (
                f"ConfigMapName:\t{config_map.get('name', '')}",
                _format_optional(config_map),
            )
        if "downwardAPI" in source:
            yield "DownwardAPI:\ttrue"
        if token := source.get("serviceAccountToken"):
            yield f"TokenExpirationSeconds:\t{token.get('expirationSeconds', 3600)}"


def _describe_scalar_fields(fields: VolumeFields) -> Lines:
    for name, value in fields.items():
        if not isinstance(value, dict | list):
            title = name[:1].upper() + name[1:]
            yield f"{title}:\t{value}"


KINDS: Mapping[str, tuple[str, Callable[[VolumeFields], Lines]]] = {
    "configMap": ("ConfigMap (a volume populated by a ConfigMap)", _describe_config_map),
    "downwardAPI": (
        "DownwardAPI (a volume populated by information about the pod)",
        _describe_downward_api,
    ),
    "emptyDir": (
        "EmptyDir (a temporary directory that shares a pod's lifetime)",
        _describe_empty_dir,
    ),
    "hostPath": ("HostPath (bare host directory volume)", _describe_host_path),
    "persistentVolumeClaim": (
        "PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)",
        _describe_claim,
    ),
    "projected": (
        "Projected (a volume that contains injected data from multiple sources)",
        _describe_projected,
    ),
    "secret": ("Secret (a volume populated by a Secret)", _describe_secret),
}
"""Field of a volume → its title, and the function that describes it."""
