"""Validation of a CustomResourceDefinition.

Without these checks the server would store objects that no client can read. The names must be valid
in paths, exactly one version must be the storage version, and the schema must give every field a
type.

Source: kubernetes,
staging/src/k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation/validation.go,
pkg/apiserver/schema.
Left out: rules in CEL, which `apiserver/crd_rules` checks.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.errors import IMMUTABLE, Problem, forbidden, invalid, required, unsupported
from k8sedu.kube.api.names import service_problem, subdomain_problem
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.validation.custom_resources import IMPLICIT_FIELDS, TYPES, problems
from k8sedu.kube.validation.patterns import PatternError, compile_go_pattern

type Document = Mapping[str, Any]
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
    if message := subdomain_problem(name):
        yield invalid("metadata.name", name, message)
    elif name != f"{names.get('plural', '')}.{group}":
        yield invalid("metadata.name", name, 'must be spec.names.plural+"."+spec.group')
    yield from _validate_group(group)
    if not spec.get("scope"):
        yield required("spec.scope")
    elif spec["scope"] not in {"Cluster", "Namespaced"}:
        yield unsupported("spec.scope", spec["scope"], ("Cluster", "Namespaced"))
    if spec.get("preserveUnknownFields"):
        yield invalid("spec.preserveUnknownFields", met=True, why=NO_PRUNING)
    versions = spec.get("versions") or []
    yield from _validate_versions(spec.get("versions"))
    yield from _validate_names(names)
    yield from _validate_version_details(versions)
    yield from _validate_conversion(spec.get("conversion") or {})
    # k8s.io, kubernetes.io and their subdomains belong to the Kubernetes project.
    is_protected_group = re.search(r"(^|\.)(k8s|kubernetes)\.io$", group)
    if is_protected_group and APPROVAL not in (metadata.get("annotations") or {}):
        yield required(f"metadata.annotations[{APPROVAL}]", NO_APPROVAL)
    yield from _validate_stored_versions(versions)


def _validate_group(group: str) -> Iterator[Problem]:
    if not group:
        yield required("spec.group")
    elif message := subdomain_problem(group):
        yield invalid("spec.group", group, message)
    elif "." not in group:
        yield invalid("spec.group", group, "should be a domain with at least one dot")


def _validate_versions(declared: Sequence[Document] | None) -> Iterator[Problem]:
    """Yield an error if a version name is used twice, or if not exactly one version is the storage
    version.
    """
    versions = declared or []
    for index, version in enumerate(versions):
        # Versions follow the same rule as the names of Services: they are DNS-1035 labels.
        if message := service_problem(version.get("name") or ""):
            yield invalid(f"spec.versions[{index}].name", version.get("name") or "", message)
        if not (version.get("schema") or {}).get("openAPIV3Schema"):
            yield required(f"spec.versions[{index}].schema.openAPIV3Schema")
    go_structs = declared if not declared else [_to_go_struct(version) for version in versions]
    if len({version.get("name") for version in versions}) < len(versions):
        yield invalid("spec.versions", go_structs, "must contain unique version names")
    if sum(bool(version.get("storage")) for version in versions) != 1:
        yield invalid(
            "spec.versions", go_structs, "must have exactly one version marked as storage version"
        )
    # The real server copies the first name into the older field `spec.version`, and checks it
    # again.
    first = versions[0].get("name") if versions else ""
    if first and (message := service_problem(first)):
        yield invalid("spec.version", first, message)


def _to_go_struct(version: Document) -> dict[str, Any]:
    """Return a version as the real server prints it in an error message."""
    zero_values = {"Name": "", "Served": False, "Storage": False, "Deprecated": False}
    return {
        go_name: version.get(name, zero_values.get(go_name)) if name else None
        for go_name, name in PARTS.items()
    }


def _validate_stored_versions(versions: Sequence[Document]) -> Iterator[Problem]:
    """Yield the errors about `status.storedVersions`."""
    stored = [version.get("name") for version in versions if version.get("storage")]
    if not stored:
        yield invalid("status.storedVersions", None, "must have at least one stored version")
    elif len(stored) > 1:
        yield invalid(
            "status.storedVersions", stored[:1], f"must have the storage version {stored[-1]}"
        )


def _validate_names(names: Document) -> Iterator[Problem]:
    kind = names.get("kind") or ""
    default_list_kind = f"{kind}List" if kind else ""
    required_names = {
        "plural": names.get("plural"),
        "singular": names.get("singular") or kind.lower(),
        "kind": kind,
        "listKind": names.get("listKind") or default_list_kind,
    }
    yield from (
        required(f"spec.names.{name}") for name, value in required_names.items() if not value
    )
    listed_names = [
        (f"{part}[{index}]", name)
        for part in ("shortNames", "categories")
        for index, name in enumerate(names.get(part) or ())
    ]
    for name, value in (*required_names.items(), *listed_names):
        allows_mixed_case = name in {"kind", "listKind"}
        if value and (message := service_problem(value.lower() if allows_mixed_case else value)):
            yield invalid(
                f"spec.names.{name}",
                value,
                f"may have mixed case, but should otherwise match: {message}"
                if allows_mixed_case
                else message,
            )


def _validate_version_details(versions: Sequence[Document]) -> Iterator[Problem]:
    """Yield the errors in schemas, columns and subresources. An error in a part that all versions
    share is reported once.
    """
    validators = (
        ("schema", "validation", _validate_root_schema),
        ("subresources", "subresources", _validate_subresources),
        ("additionalPrinterColumns", "additionalPrinterColumns", _validate_columns),
    )
    for name, shared_field, validate in validators:
        details = [version.get(name) for version in versions]
        is_shared = all(detail == details[0] for detail in details)
        for index, detail in enumerate(details[:1] if is_shared else details):
            if detail:
                yield from validate(
                    detail,
                    f"spec.{shared_field}" if is_shared else f"spec.versions[{index}].{name}",
                )


def _validate_columns(columns: Sequence[Document], field: str) -> Iterator[Problem]:
    for index, column in enumerate(columns):
        field_path = f"{field}[{index}]"
        if not column.get("name"):
            yield required(f"{field_path}.name")
        if not column.get("type"):
            yield required(f"{field_path}.type", f"must be one of {','.join(COLUMN_TYPES)}")
        elif column["type"] not in COLUMN_TYPES:
            yield invalid(
                f"{field_path}.type", column["type"], f"must be one of {','.join(COLUMN_TYPES)}"
            )
        yield from _validate_json_path(column.get("jsonPath"), f"{field_path}.JSONPath")


def _validate_json_path(path: str | None, field: str) -> Iterator[Problem]:
    if not path:
        yield required(field)
    elif not path.startswith("."):
        yield invalid(field, path, SIMPLE_PATH)


def _validate_subresources(subresources: Document, field: str) -> Iterator[Problem]:
    if (scale := subresources.get("scale")) is not None:
        for name, root in (("specReplicasPath", ".spec"), ("statusReplicasPath", ".status")):
            field_path = f"{field}.scale.{name}"
            path = scale.get(name) or ""
            yield from _validate_json_path(path, field_path)
            if path.startswith(".") and not f"{path}.".startswith(f"{root}."):
                yield invalid(field_path, path, f"should be a json path under {root}")


def _validate_conversion(conversion: Document) -> Iterator[Problem]:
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


def _validate_root_schema(validation: Document, field: str) -> Iterator[Problem]:
    """Yield the errors at the root of a schema. A schema must describe every field, since the
    server removes unknown fields.
    """
    schema = validation.get("openAPIV3Schema") or {}
    field_path = f"{field}.openAPIV3Schema"
    if schema.get("nullable"):
        yield forbidden(f"{field_path}.nullable", "nullable cannot be true at the root")
    if schema and not schema.get("type"):
        yield required(f"{field_path}.type", "must not be empty at the root")
    elif schema and schema["type"] != "object":
        yield invalid(f"{field_path}.type", schema["type"], "must be object at the root")
    metadata = (schema.get("properties") or {}).get("metadata") or {}
    if set(metadata.get("properties") or ()) - {"name", "generateName"}:
        message = (
            "must not specify anything other than name and generateName, but metadata is implicitly"
            " specified"
        )
        yield forbidden(f"{field_path}.properties[metadata]", message)
    yield from _validate_schema_node(schema, field_path, "")


def _validate_schema_node(schema: Document, field: str, parent: str) -> Iterator[Problem]:
    """Yield the errors in a schema and in the schemas within it. `parent` is what messages call its
    place: "object fields", "array items", or "" at the root.
    """
    kind = schema.get("type") or ""
    may_omit_type = (
        schema.get("x-kubernetes-int-or-string")
        or schema.get("x-kubernetes-preserve-unknown-fields")
        or "$ref" in schema
    )
    if kind and kind not in TYPES:
        yield unsupported(f"{field}.type", kind, tuple(sorted(TYPES)))
    elif not kind and parent and not may_omit_type:
        yield required(f"{field}.type", f"must not be empty for specified {parent}")
    yield from _reject_unsupported_features(schema, field)
    if kind == "array" and not schema.get("items"):
        yield required(f"{field}.items", "must be specified")
    if "default" in schema and kind in TYPES:
        yield from (
            problem._replace(field=f"{field}.default")
            for problem in problems(schema["default"], schema)
        )
    for name, property_schema in sorted((schema.get("properties") or {}).items()):
        if parent or name not in IMPLICIT_FIELDS:
            yield from _validate_schema_node(
                property_schema, f"{field}.properties[{name}]", "object fields"
            )
    if schema.get("items"):
        yield from _validate_schema_node(schema["items"], f"{field}.items", "array items")
    if isinstance(values := schema.get("additionalProperties"), Mapping) and values:
        yield from _validate_schema_node(values, f"{field}.additionalProperties", "object fields")


def _reject_unsupported_features(schema: Document, field: str) -> Iterator[Problem]:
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
        if (item_type := (schema.get("items") or {}).get("type")) != "object":
            yield invalid(
                f"{field}.items.type",
                item_type or "",
                "must be object if parent array's x-kubernetes-list-type is map",
            )
    if pattern := schema.get("pattern"):
        try:
            compile_go_pattern(pattern)
        except PatternError as error:
            message = f"must be a valid regular expression, but isn't: {error}"
            yield invalid(f"{field}.pattern", pattern, message)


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
    for index, name in enumerate((new.get("status") or {}).get("storedVersions") or ()):
        if name not in versions:
            message = (
                f"missing from spec.versions; {name} was previously a storage version, and must"
                " remain in spec.versions until a storage migration ensures no data remains"
                f" persisted in {name} and removes {name} from status.storedVersions"
            )
            yield invalid(f"status.storedVersions[{index}]", name, message)
