"""Validation of a Pod's volumes and of its containers' environment variables.

Both get their content from a ConfigMap, a Secret, or the Pod itself, so most errors are incomplete
references. An invalid volume counts as missing, so every mount that uses it is reported as well.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (validateVolumes,
validateVolumeMounts, validateEnv, validateEnvFrom).
Left out: rules for rare volume types.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import (
    Problem,
    duplicate,
    forbidden,
    invalid,
    not_found,
    required,
    unsupported,
)
from k8sedu.kube.api.objects import Container, PodSpec
from k8sedu.kube.validation.config_rules import key_problem

type Problems = Iterator[Problem]
NEEDED = {
    "configMap": ("name",),
    "csi": ("driver",),
    "ephemeral": ("volumeClaimTemplate",),
    "hostPath": ("path",),
    "local": ("path",),
    "nfs": ("server", "path"),
    "persistentVolumeClaim": ("claimName",),
    "secret": ("secretName",),
}
"""Volume source → its required fields."""
HOST_PATH_TYPES = (
    "BlockDevice",
    "CharDevice",
    "Directory",
    "DirectoryOrCreate",
    "File",
    "FileOrCreate",
    "Socket",
)
FILE_FIELDS = tuple(
    f"metadata.{name}" for name in ("annotations", "labels", "name", "namespace", "uid")
)
"""The fields of a Pod that the downward API can put into a file."""
VARIABLE_FIELDS = (
    "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
    "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs",
)  # fmt: skip
"""The fields of a Pod that it can put into an environment variable."""
RESOURCES = tuple(
    f"{part}.{name}"
    for part in ("limits", "requests")
    for name in ("cpu", "ephemeral-storage", "memory")
)
"""What the downward API offers, besides single labels, single annotations and huge pages."""
ORDER = (
    "emptyDir",
    "hostPath",
    "secret",
    "nfs",
    "persistentVolumeClaim",
    "downwardAPI",
    "configMap",
)
"""The sources of a volume in the order in which the API server checks them."""
SOURCES = ("fieldRef", "resourceFieldRef", "configMapKeyRef", "secretKeyRef")
FIELDS = re.compile(
    r"metadata\.(name|namespace|uid|labels|annotations)(\['.*'\])?|spec\.(nodeName|serviceAccountName|host)|status\.(hostIPs?|podIPs?|phase)"
)
"""All field paths that the server recognizes, such as `status.podIP` or `metadata.labels['app']`.
"""


def volume_problems(spec: PodSpec, field: str) -> tuple[list[Problem], set[str]]:
    """Return the errors in a Pod's volumes, and the names of the valid ones."""
    problems: list[Problem] = []
    valid_names: set[str] = set()
    for index, volume in enumerate(spec.volumes):
        errors = [
            *source_problems(volume.document(), f"{field}[{index}]"),
            *_validate_volume_name(volume.name, f"{field}[{index}].name", valid_names),
        ]
        problems += errors
        if not errors:
            valid_names.add(volume.name)
    return problems, valid_names


def _validate_volume_name(name: str, field: str, used_names: Collection[str]) -> Problems:
    if not name:
        yield required(field)
    elif problem := names.label_problem(name):
        yield invalid(field, name, problem)
    elif name in used_names:
        yield duplicate(field, name)


def source_problems(volume: Mapping[str, Any], field: str) -> Problems:
    """Yield the errors in the source of a Pod's volume or of a PersistentVolume."""
    kinds = [kind for kind, source in volume.items() if kind != "name" and source is not None]
    kinds.sort(key=lambda kind: ORDER.index(kind) if kind in ORDER else len(ORDER))
    for kind in kinds[1:]:
        yield forbidden(f"{field}.{kind}", "may not specify more than 1 volume type")
    if kinds:
        kind = kinds[0]
        yield from _validate_source_fields(kind, volume[kind], f"{field}.{kind}")


def _validate_source_fields(kind: str, source: Mapping[str, Any], field: str) -> Problems:
    yield from (
        required(f"{field}.{name}") for name in NEEDED.get(kind, ()) if not source.get(name)
    )
    yield from _validate_file_mode(source.get("defaultMode"), f"{field}.defaultMode")
    if kind == "hostPath" and source.get("type") and source["type"] not in HOST_PATH_TYPES:
        yield unsupported(f"{field}.type", source["type"], HOST_PATH_TYPES)
    if kind == "nfs" and not str(source.get("path")).startswith("/"):
        yield invalid(f"{field}.path", source.get("path", ""), "must be an absolute path")
    for index, item in enumerate(source.get("items") or ()):
        if kind == "downwardAPI":
            yield from _validate_downward_api_file(item, field)
            continue
        if not item.get("key"):
            yield required(f"{field}.items[{index}].key")
        yield from _validate_file(item, f"{field}.items[{index}]")
    for index, part in enumerate(source.get("sources") or ()):
        if (token := part.get("serviceAccountToken")) is not None:
            if isinstance(seconds := token.get("expirationSeconds"), int) and seconds < 600:
                path = f"{field}.sources[{index}].serviceAccountToken.expirationSeconds"
                yield invalid(path, seconds, "may not specify a duration less than 10 minutes")
            yield from _validate_file(token, field)


def _validate_file(item: Mapping[str, Any], field: str) -> Problems:
    if not item.get("path"):
        yield required(f"{field}.path")
    yield from relative_path_problems(str(item.get("path")), f"{field}.path")
    yield from _validate_file_mode(item.get("mode"), f"{field}.mode")


def _validate_downward_api_file(item: Mapping[str, Any], field: str) -> Problems:
    yield from _validate_file(item, field)
    if item.get("fieldRef"):
        yield from _validate_field_path(
            item["fieldRef"].get("fieldPath"), f"{field}.fieldRef.fieldPath", FILE_FIELDS
        )
    elif reference := item.get("resourceFieldRef"):
        if not reference.get("containerName"):
            yield required(f"{field}.resourceFieldRef.containerName")
        yield from _validate_reference("resourceFieldRef", reference, f"{field}.resourceFieldRef")


def _validate_file_mode(mode: object, field: str) -> Problems:
    if isinstance(mode, int) and not 0 <= mode <= 0o777:
        yield invalid(field, mode, "must be a number between 0 and 0777 (octal), both inclusive")


def relative_path_problems(path: str, field: str) -> Problems:
    """Check that a path stays inside its folder."""
    if path.startswith("/"):
        yield invalid(field, path, "must be a relative path")
    if ".." in path.split("/"):
        yield invalid(field, path, "must not contain '..'")


def mount_problems(container: Container, volumes: Collection[str], field: str) -> Problems:
    """Yield the errors in the volume mounts of a container."""
    paths: set[str] = set()
    for index, mount in enumerate(container.volume_mounts):
        if not mount.name:
            yield required(f"{field}[{index}].name")
        if mount.name not in volumes:
            yield not_found(f"{field}[{index}].name", mount.name)
        if not mount.mount_path:
            yield required(f"{field}[{index}].mountPath")
        elif mount.mount_path in paths:
            yield invalid(f"{field}[{index}].mountPath", mount.mount_path, "must be unique")
        paths.add(mount.mount_path)
        yield from relative_path_problems(mount.sub_path, f"{field}.subPath")


def variable_problems(container: Container, field: str) -> Problems:
    """Yield the errors in the environment variables of a container.

    >>> web = Container.of(
    ...     {"name": "web", "env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "db"}}}]}
    ... )
    >>> [problem.sentence for problem in variable_problems(web, "spec")]
    ['spec.env[0].valueFrom.secretKeyRef.key: Required value']
    """
    for index, variable in enumerate(container.env):
        path = f"{field}.env[{index}]"
        if not variable.name:
            yield required(f"{path}.name")
        if variable.value_from is not None:
            yield from _validate_value_from(
                variable.value_from, f"{path}.valueFrom", has_value=bool(variable.value)
            )
    for index, group in enumerate(container.document().get("envFrom") or ()):
        source_kinds = [
            kind for kind in ("configMapRef", "secretRef") if group.get(kind) is not None
        ]
        if not source_kinds:
            yield invalid(
                f"{field}.envFrom", "", "must specify one of: `configMapRef` or `secretRef`"
            )
        elif len(source_kinds) > 1:
            yield invalid(
                f"{field}.envFrom", "", "may not have more than one field specified at a time"
            )
        for kind in source_kinds:
            name = group[kind].get("name")
            if not name:
                yield required(f"{field}.envFrom[{index}].{kind}.name")
            elif problem := names.subdomain_problem(name):
                yield invalid(f"{field}.envFrom[{index}].{kind}.name", name, problem)


def _validate_value_from(value_from: Mapping[str, Any], field: str, *, has_value: bool) -> Problems:
    source_kinds = [kind for kind in SOURCES if value_from.get(kind) is not None]
    if not source_kinds:
        yield invalid(
            field,
            "",
            "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or"
            " `secretKeyRef`",
        )
        return
    for kind in source_kinds:
        yield from _validate_reference(kind, value_from[kind], f"{field}.{kind}")
    if has_value:
        yield invalid(field, "", "may not be specified when `value` is not empty")
    elif len(source_kinds) > 1:
        yield invalid(field, "", "may not have more than one field specified at a time")


def _validate_field_path(path: str | None, field: str, allowed: tuple[str, ...]) -> Problems:
    if not path:
        yield required(field)
    elif not FIELDS.fullmatch(path):
        yield invalid(field, path, f"error converting fieldPath: field label not supported: {path}")
    # A single label or annotation is allowed anywhere. `spec.host` is an old name of `nodeName`.
    elif "[" not in path and path not in {*allowed, "spec.host"}:
        yield unsupported(field, path, allowed)


def _validate_reference(kind: str, reference: Mapping[str, Any], field: str) -> Problems:
    if kind == "fieldRef":
        yield from _validate_field_path(
            reference.get("fieldPath"), f"{field}.fieldPath", VARIABLE_FIELDS
        )
    elif kind == "resourceFieldRef":
        if not reference.get("resource"):
            yield required(f"{field}.resource")
        elif reference["resource"] not in RESOURCES and ".hugepages-" not in reference["resource"]:
            yield unsupported(f"{field}.resource", reference["resource"], RESOURCES)
    else:
        if problem := names.subdomain_problem(reference.get("name", "")):
            yield invalid(f"{field}.name", reference.get("name", ""), problem)
        if not reference.get("key"):
            yield required(f"{field}.key")
        elif problem := key_problem(reference["key"]):
            yield invalid(f"{field}.key", reference["key"], problem)
