"""Validation of a CustomResourceDefinition.

Without these checks the server would store objects that no client can read. The names must be valid
in paths, exactly one version must be the storage version, and the schema must give every field a
type.

Source: kubernetes,
staging/src/k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation/validation.go,
pkg/apiserver/schema.
Left out: rules in CEL, which `apiserver/crd_rules` checks.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.errors import IMMUTABLE, Problem, forbidden, invalid, required, unsupported
from k8sedu.kube.api.names import service_problem, subdomain_problem
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.validation.custom_resources import KNOWN, TYPES, problems
from k8sedu.kube.validation.patterns import PatternError, compiled

Document = Mapping[str, Any]
SIMPLE_PATH = "must be a simple json path starting with ."
COLUMN_TYPES = ("boolean", "date", "integer", "number", "string")
APPROVAL = "api-approved.kubernetes.io"
NO_PRUNING = (
    "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in"
    " spec.versions[*].schema instead"
)
NO_APPROVAL = (
    f'protected groups must have approval annotation "{APPROVAL}", see'
    " https://github.com/kubernetes/enhancements/pull/1111"
)
PARTS = {
    "Name": "name",
    "Served": "served",
    "Storage": "storage",
    "Deprecated": "deprecated",
    "DeprecationWarning": "deprecationWarning",
    "Schema": "",
    "Subresources": "",
    "AdditionalPrinterColumns": "",
    "SelectableFields": "selectableFields",
}
"""Go name of a version's field in error messages → its name in a definition. It is "" for fields
that the server prints as null, because it stores a part that all versions share in a different
place.
"""


def definition_problems(definition: Document) -> Iterator[Problem]:
    """Yield everything that is wrong with a definition.

    >>> names = {"plural": "boats", "kind": "Boat"}
    >>> version = {
    ...     "name": "v1",
    ...     "served": True,
    ...     "storage": True,
    ...     "schema": {"openAPIV3Schema": {"type": "object"}},
    ... }
    >>> found = {
    ...     "metadata": {"name": "boat"},
    ...     "spec": {"group": "sea.org", "scope": "Cluster", "names": names, "versions": [version]},
    ... }
    >>> [each.sentence for each in definition_problems(found)]
    ['metadata.name: Invalid value: "boat": must be spec.names.plural+"."+spec.group']
    """
    metadata = definition.get("metadata") or {}
    spec = definition.get("spec") or {}
    names = spec.get("names") or {}
    group = spec.get("group") or ""
    name = metadata.get("name", "")
    if why := subdomain_problem(name):
        yield invalid("metadata.name", name, why)
    elif name != f"{names.get('plural', '')}.{group}":
        yield invalid("metadata.name", name, 'must be spec.names.plural+"."+spec.group')
    yield from _group(group)
    if not spec.get("scope"):
        yield required("spec.scope")
    elif spec["scope"] not in {"Cluster", "Namespaced"}:
        yield unsupported("spec.scope", spec["scope"], ("Cluster", "Namespaced"))
    if spec.get("preserveUnknownFields"):
        yield invalid("spec.preserveUnknownFields", met=True, why=NO_PRUNING)
    versions = spec.get("versions") or []
    yield from _versions(spec.get("versions"))
    yield from _names(names)
    yield from _details(versions)
    yield from _conversion(spec.get("conversion") or {})
    is_protected_group = re.search(r"(^|\.)(k8s|kubernetes)\.io$", group)
    if is_protected_group and APPROVAL not in (metadata.get("annotations") or {}):
        yield required(f"metadata.annotations[{APPROVAL}]", NO_APPROVAL)
    yield from _stored(versions)


def _group(group: str) -> Iterator[Problem]:
    if not group:
        yield required("spec.group")
    elif why := subdomain_problem(group):
        yield invalid("spec.group", group, why)
    elif "." not in group:
        yield invalid("spec.group", group, "should be a domain with at least one dot")


def _versions(given: Sequence[Document] | None) -> Iterator[Problem]:
    """Yield an error if a version name is used twice, or if not exactly one version is the storage
    version.
    """
    versions = given or []
    for place, version in enumerate(versions):
        if why := service_problem(version.get("name") or ""):
            yield invalid(f"spec.versions[{place}].name", version.get("name") or "", why)
        if not (version.get("schema") or {}).get("openAPIV3Schema"):
            yield required(f"spec.versions[{place}].schema.openAPIV3Schema")
    printed = given if not given else [_as_printed(version) for version in versions]
    if len({version.get("name") for version in versions}) < len(versions):
        yield invalid("spec.versions", printed, "must contain unique version names")
    if sum(bool(version.get("storage")) for version in versions) != 1:
        yield invalid(
            "spec.versions", printed, "must have exactly one version marked as storage version"
        )
    first = versions[0].get("name") if versions else ""
    if first and (why := service_problem(first)):
        yield invalid("spec.version", first, why)


def _as_printed(version: Document) -> dict[str, Any]:
    """Return a version as the real server prints it in an error message."""
    zero = {"Name": "", "Served": False, "Storage": False, "Deprecated": False}
    return {
        title: version.get(name, zero.get(title)) if name else None for title, name in PARTS.items()
    }


def _stored(versions: Sequence[Document]) -> Iterator[Problem]:
    """Yield the errors about `status.storedVersions`."""
    stored = [version.get("name") for version in versions if version.get("storage")]
    if not stored:
        yield invalid("status.storedVersions", None, "must have at least one stored version")
    elif len(stored) > 1:
        yield invalid(
            "status.storedVersions", stored[:1], f"must have the storage version {stored[-1]}"
        )


def _names(names: Document) -> Iterator[Problem]:
    kind = names.get("kind") or ""
    default_list_kind = f"{kind}List" if kind else ""
    given = {
        "plural": names.get("plural"),
        "singular": names.get("singular") or kind.lower(),
        "kind": kind,
        "listKind": names.get("listKind") or default_list_kind,
    }
    yield from (required(f"spec.names.{name}") for name, value in given.items() if not value)
    lists = [
        (f"{part}[{place}]", name)
        for part in ("shortNames", "categories")
        for place, name in enumerate(names.get(part) or ())
    ]
    for name, value in (*given.items(), *lists):
        mixes = name in {"kind", "listKind"}
        if value and (why := service_problem(value.lower() if mixes else value)):
            yield invalid(
                f"spec.names.{name}",
                value,
                f"may have mixed case, but should otherwise match: {why}" if mixes else why,
            )


def _details(versions: Sequence[Document]) -> Iterator[Problem]:
    """Yield the errors in schemas, columns and subresources. An error in a part that all versions
    share is reported once.
    """
    readers = (
        ("schema", "validation", _schema),
        ("subresources", "subresources", _subresources),
        ("additionalPrinterColumns", "additionalPrinterColumns", _columns),
    )
    for name, shared, reader in readers:
        details = [version.get(name) for version in versions]
        is_shared = all(detail == details[0] for detail in details)
        for place, detail in enumerate(details[:1] if is_shared else details):
            if detail:
                yield from reader(
                    detail, f"spec.{shared}" if is_shared else f"spec.versions[{place}].{name}"
                )


def _columns(columns: Sequence[Document], field: str) -> Iterator[Problem]:
    for place, column in enumerate(columns):
        where = f"{field}[{place}]"
        if not column.get("name"):
            yield required(f"{where}.name")
        if not column.get("type"):
            yield required(f"{where}.type", f"must be one of {','.join(COLUMN_TYPES)}")
        elif column["type"] not in COLUMN_TYPES:
            yield invalid(
                f"{where}.type", column["type"], f"must be one of {','.join(COLUMN_TYPES)}"
            )
        yield from _path(column.get("jsonPath"), f"{where}.JSONPath")


def _path(path: str | None, field: str) -> Iterator[Problem]:
    if not path:
        yield required(field)
    elif not path.startswith("."):
        yield invalid(field, path, SIMPLE_PATH)


def _subresources(given: Document, field: str) -> Iterator[Problem]:
    if (scale := given.get("scale")) is not None:
        for name, half in (("specReplicasPath", ".spec"), ("statusReplicasPath", ".status")):
            where = f"{field}.scale.{name}"
            path = scale.get(name) or ""
            yield from _path(path, where)
            if path.startswith(".") and not f"{path}.".startswith(f"{half}."):
                yield invalid(where, path, f"should be a json path under {half}")


def _conversion(conversion: Document) -> Iterator[Problem]:
    strategy = conversion.get("strategy", "None")
    if strategy not in {"None", "Webhook"}:
        yield unsupported("spec.conversion.strategy", strategy, ("None", "Webhook"))
    webhook = conversion.get("webhook") or {}
    if strategy == "Webhook" and not webhook.get("clientConfig"):
        yield required(
            "spec.conversion.webhookClientConfig", "required when strategy is set to Webhook"
        )
    if strategy == "Webhook" and not webhook.get("conversionReviewVersions"):
        yield required("spec.conversion.conversionReviewVersions")


# -- schemas ---------------------------------------------------------------------------------------


def _schema(given: Document, field: str) -> Iterator[Problem]:
    """Yield the errors at the root of a schema. A schema must describe every field, since the
    server removes unknown fields.
    """
    schema = given.get("openAPIV3Schema") or {}
    where = f"{field}.openAPIV3Schema"
    if schema.get("nullable"):
        yield forbidden(f"{where}.nullable", "nullable cannot be true at the root")
    if schema and not schema.get("type"):
        yield required(f"{where}.type", "must not be empty at the root")
    elif schema and schema["type"] != "object":
        yield invalid(f"{where}.type", schema["type"], "must be object at the root")
    metadata = (schema.get("properties") or {}).get("metadata") or {}
    if set(metadata.get("properties") or ()) - {"name", "generateName"}:
        why = (
            "must not specify anything other than name and generateName, but metadata is implicitly"
            " specified"
        )
        yield forbidden(f"{where}.properties[metadata]", why)
    yield from _part(schema, where, "")


def _part(schema: Document, field: str, holder: str) -> Iterator[Problem]:
    """Yield the errors in a schema and in the schemas within it; `holder` is the part that contains
    this schema.
    """
    kind = schema.get("type") or ""
    free = (
        schema.get("x-kubernetes-int-or-string")
        or schema.get("x-kubernetes-preserve-unknown-fields")
        or "$ref" in schema
    )
    if kind and kind not in TYPES:
        yield unsupported(f"{field}.type", kind, tuple(sorted(TYPES)))
    elif not kind and holder and not free:
        yield required(f"{field}.type", f"must not be empty for specified {holder}")
    yield from _refused(schema, field)
    if kind == "array" and not schema.get("items"):
        yield required(f"{field}.items", "must be specified")
    if "default" in schema and kind in TYPES:
        yield from (
            problem._replace(field=f"{field}.default")
            for problem in problems(schema["default"], schema)
        )
    for name, property_schema in sorted((schema.get("properties") or {}).items()):
        if holder or name not in KNOWN:
            yield from _part(property_schema, f"{field}.properties[{name}]", "object fields")
    if schema.get("items"):
        yield from _part(schema["items"], f"{field}.items", "array items")
    if isinstance(values := schema.get("additionalProperties"), Mapping) and values:
        yield from _part(values, f"{field}.additionalProperties", "object fields")


def _refused(schema: Document, field: str) -> Iterator[Problem]:
    """Yield the errors about features of OpenAPI that a definition may not use."""
    if "$ref" in schema:
        yield forbidden(f"{field}.$ref", "$ref is not supported")
    if schema.get("uniqueItems"):
        yield forbidden(
            f"{field}.uniqueItems",
            "uniqueItems cannot be set to true since the runtime complexity becomes quadratic",
        )
    if schema.get("additionalProperties") and schema.get("properties"):
        yield forbidden(
            f"{field}.additionalProperties",
            "additionalProperties and properties are mutual exclusive",
        )
    if schema.get("x-kubernetes-list-type") == "map":
        if not schema.get("x-kubernetes-list-map-keys"):
            yield required(
                f"{field}.x-kubernetes-list-map-keys",
                "must not be empty if x-kubernetes-list-type is map",
            )
        if (inner := (schema.get("items") or {}).get("type")) != "object":
            yield invalid(
                f"{field}.items.type",
                inner or "",
                "must be object if parent array's x-kubernetes-list-type is map",
            )
    if pattern := schema.get("pattern"):
        try:
            compiled(pattern)
        except PatternError as error:
            why = f"must be a valid regular expression, but isn't: {error}"
            yield invalid(f"{field}.pattern", pattern, why)


def definition_update_problems(found: ApiObject, old: ApiObject) -> Iterator[Problem]:
    """Yield the changes to a definition that would make its stored objects unreadable."""
    new = found.document()
    spec = new.get("spec") or {}
    before = old.document()["spec"]
    if spec.get("scope") != before["scope"]:
        yield invalid("spec.scope", spec.get("scope"), IMMUTABLE)
    if (kind := spec.get("names", {}).get("kind")) != before["names"]["kind"]:
        yield invalid("spec.names.kind", kind, IMMUTABLE)
    versions = {version.get("name") for version in spec.get("versions") or ()}
    for place, name in enumerate((new.get("status") or {}).get("storedVersions") or ()):
        if name not in versions:
            why = (
                f"missing from spec.versions; {name} was previously a storage version, and must"
                " remain in spec.versions until a storage migration ensures no data remains"
                f" persisted in {name} and removes {name} from status.storedVersions"
            )
            yield invalid(f"status.storedVersions[{place}]", name, why)
