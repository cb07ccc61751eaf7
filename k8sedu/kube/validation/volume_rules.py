"""Validation of a Pod's volumes and of its containers' environment variables.

Both get their content from a ConfigMap, a Secret, or the Pod itself, so most errors are incomplete
references. An invalid volume counts as missing, so every mount that uses it is reported as well.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (validateVolumes,
validateVolumeMounts, validateEnv, validateEnvFrom).
Left out: rules for single volume types.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, duplicate, forbidden, invalid, not_found, required
from k8sedu.kube.api.objects import Container, PodSpec
from k8sedu.kube.validation.config_rules import key_problem

Problems = Iterator[Problem]
NEEDED = {
    "configMap": "name",
    "secret": "secretName",
    "hostPath": "path",
    "persistentVolumeClaim": "claimName",
}
"""Volume source → its required field."""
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
            *_source(volume.document(), f"{field}[{place}]"),
            *_volume_name(volume.name, f"{field}[{place}].name", right),
        ]
        problems += own
        right |= set() if own else {volume.name}
    return problems, right


def _volume_name(name: str, field: str, taken: Collection[str]) -> Problems:
    if not name:
        yield required(field)
    elif problem := names.label_problem(name):
        yield invalid(field, name, problem)
    elif name in taken:
        yield duplicate(field, name)


def _source(volume: Mapping[str, Any], field: str) -> Problems:
    kinds = [kind for kind, source in volume.items() if kind != "name" and source is not None]
    kinds.sort(key=lambda kind: ORDER.index(kind) if kind in ORDER else len(ORDER))
    for kind in kinds[1:]:
        yield forbidden(f"{field}.{kind}", "may not specify more than 1 volume type")
    for kind in kinds[:1]:
        if kind in NEEDED and not volume[kind].get(NEEDED[kind]):
            yield required(f"{field}.{kind}.{NEEDED[kind]}")
        for place, item in enumerate(
            volume[kind].get("items") or () if kind in {"configMap", "secret"} else ()
        ):
            yield from (
                required(f"{field}.{kind}.items[{place}].{name}")
                for name in ("key", "path")
                if not item.get(name)
            )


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


def _reference(kind: str, found: Mapping[str, Any], field: str) -> Problems:
    if kind == "fieldRef":
        path = found.get("fieldPath")
        if not path:
            yield required(f"{field}.fieldPath")
        elif not FIELDS.fullmatch(path):
            yield invalid(
                f"{field}.fieldPath",
                path,
                f"error converting fieldPath: field label not supported: {path}",
            )
    elif kind == "resourceFieldRef":
        if not found.get("resource"):
            yield required(f"{field}.resource")
    else:
        if problem := names.subdomain_problem(found.get("name", "")):
            yield invalid(f"{field}.name", found.get("name", ""), problem)
        if not found.get("key"):
            yield required(f"{field}.key")
        elif problem := key_problem(found["key"]):
            yield invalid(f"{field}.key", found["key"], problem)
