"""Validation of a Pod's volumes and of its containers' environment variables.

Both get their content from a ConfigMap, a Secret, or the Pod itself, so most errors are incomplete
references. An invalid volume counts as missing, so every mount that uses it is reported as well.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (validateVolumes,
validateVolumeMounts, validateEnv, validateEnvFrom).
Left out: rules for rare volume types.
"""

from __future__ import annotations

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

Problems = Iterator[Problem]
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
VARIABLE_FIELDS = (
    "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
    "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs",
)  # fmt: skip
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
"""Fields of a Pod that a variable can refer to."""


def volume_problems(spec: PodSpec, field: str) -> tuple[list[Problem], set[str]]:
    """Return the errors in a Pod's volumes, and the names of the valid ones."""
    problems: list[Problem] = []
    right: set[str] = set()
    for place, volume in enumerate(spec.volumes):
        own = [
            *source_problems(volume.document(), f"{field}[{place}]"),
            *_volume_name(volume.name, f"{field}[{place}].name", right),
        ]
        problems += own
        if not own:
            right.add(volume.name)
    return problems, right


def _volume_name(name: str, field: str, taken: Collection[str]) -> Problems:
    if not name:
        yield required(field)
    elif problem := names.label_problem(name):
        yield invalid(field, name, problem)
    elif name in taken:
        yield duplicate(field, name)


def source_problems(volume: Mapping[str, Any], field: str) -> Problems:
    """Yield the errors in the source of a Pod's volume or of a PersistentVolume."""
    kinds = [kind for kind, source in volume.items() if kind != "name" and source is not None]
    kinds.sort(key=lambda kind: ORDER.index(kind) if kind in ORDER else len(ORDER))
    for kind in kinds[1:]:
        yield forbidden(f"{field}.{kind}", "may not specify more than 1 volume type")
    if kinds:
        kind = kinds[0]
        yield from _settings(kind, volume[kind], f"{field}.{kind}")


def _settings(kind: str, source: Mapping[str, Any], field: str) -> Problems:
    yield from (
        required(f"{field}.{name}") for name in NEEDED.get(kind, ()) if not source.get(name)
    )
    yield from _mode(source.get("defaultMode"), f"{field}.defaultMode")
    if kind == "hostPath" and source.get("type") and source["type"] not in HOST_PATH_TYPES:
        yield unsupported(f"{field}.type", source["type"], HOST_PATH_TYPES)
    if kind == "nfs" and not str(source.get("path")).startswith("/"):
        yield invalid(f"{field}.path", source.get("path", ""), "must be an absolute path")
    for place, item in enumerate(source.get("items") or ()):
        if kind == "downwardAPI":
            yield from _downward_file(item, field)
            continue
        if not item.get("key"):
            yield required(f"{field}.items[{place}].key")
        yield from _file(item, f"{field}.items[{place}]")
    for place, part in enumerate(source.get("sources") or ()):
        if (token := part.get("serviceAccountToken")) is not None:
            if isinstance(seconds := token.get("expirationSeconds"), int) and seconds < 600:
                where = f"{field}.sources[{place}].serviceAccountToken.expirationSeconds"
                yield invalid(where, seconds, "may not specify a duration less than 10 minutes")
            yield from _file(token, field)


def _file(item: Mapping[str, Any], field: str) -> Problems:
    if not item.get("path"):
        yield required(f"{field}.path")
    yield from relative_path_problems(str(item.get("path")), f"{field}.path")
    yield from _mode(item.get("mode"), f"{field}.mode")


def _downward_file(item: Mapping[str, Any], field: str) -> Problems:
    yield from _file(item, field)
    if item.get("fieldRef"):
        yield from _field_path(
            item["fieldRef"].get("fieldPath"), f"{field}.fieldRef.fieldPath", FILE_FIELDS
        )
    elif reference := item.get("resourceFieldRef"):
        if not reference.get("containerName"):
            yield required(f"{field}.resourceFieldRef.containerName")
        yield from _reference("resourceFieldRef", reference, f"{field}.resourceFieldRef")


def _mode(mode: object, field: str) -> Problems:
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
    for place, mount in enumerate(container.volume_mounts):
        if not mount.name:
            yield required(f"{field}[{place}].name")
        if mount.name not in volumes:
            yield not_found(f"{field}[{place}].name", mount.name)
        if not mount.mount_path:
            yield required(f"{field}[{place}].mountPath")
        elif mount.mount_path in paths:
            yield invalid(f"{field}[{place}].mountPath", mount.mount_path, "must be unique")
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
    for place, variable in enumerate(container.env):
        where = f"{field}.env[{place}]"
        if not variable.name:
            yield required(f"{where}.name")
        if variable.value_from is not None:
            yield from _value_from(
                variable.value_from, f"{where}.valueFrom", has_value=bool(variable.value)
            )
    for place, group in enumerate(container.document().get("envFrom") or ()):
        given = [kind for kind in ("configMapRef", "secretRef") if group.get(kind) is not None]
        if not given:
            yield invalid(
                f"{field}.envFrom", "", "must specify one of: `configMapRef` or `secretRef`"
            )
        elif len(given) > 1:
            yield invalid(
                f"{field}.envFrom", "", "may not have more than one field specified at a time"
            )
        for kind in given:
            name = group[kind].get("name")
            if not name:
                yield required(f"{field}.envFrom[{place}].{kind}.name")
            elif problem := names.subdomain_problem(name):
                yield invalid(f"{field}.envFrom[{place}].{kind}.name", name, problem)


def _value_from(found: Mapping[str, Any], field: str, *, has_value: bool) -> Problems:
    given = [kind for kind in SOURCES if found.get(kind) is not None]
    if not given:
        yield invalid(
            field,
            "",
            "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or"
            " `secretKeyRef`",
        )
        return
    for kind in given:
        yield from _reference(kind, found[kind], f"{field}.{kind}")
    if has_value:
        yield invalid(field, "", "may not be specified when `value` is not empty")
    elif len(given) > 1:
        yield invalid(field, "", "may not have more than one field specified at a time")


def _field_path(path: str | None, field: str, allowed: tuple[str, ...]) -> Problems:
    if not path:
        yield required(field)
    elif not FIELDS.fullmatch(path):
        yield invalid(field, path, f"error converting fieldPath: field label not supported: {path}")
    elif "[" not in path and path not in {*allowed, "spec.host"}:
        yield unsupported(field, path, allowed)


def _reference(kind: str, found: Mapping[str, Any], field: str) -> Problems:
    if kind == "fieldRef":
        yield from _field_path(found.get("fieldPath"), f"{field}.fieldPath", VARIABLE_FIELDS)
    elif kind == "resourceFieldRef":
        if not found.get("resource"):
            yield required(f"{field}.resource")
        elif found["resource"] not in RESOURCES and ".hugepages-" not in found["resource"]:
            yield unsupported(f"{field}.resource", found["resource"], RESOURCES)
    else:
        if problem := names.subdomain_problem(found.get("name", "")):
            yield invalid(f"{field}.name", found.get("name", ""), problem)
        if not found.get("key"):
            yield required(f"{field}.key")
        elif problem := key_problem(found["key"]):
            yield invalid(f"{field}.key", found["key"], problem)
