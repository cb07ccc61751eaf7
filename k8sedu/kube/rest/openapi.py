"""The OpenAPI description of the API: its kinds, their fields, and the types of the fields.

`kubectl apply` uses the description to patch objects, and `kubectl explain` prints it. It is
generated from two lists: the fields of each type in `kube/api/schema/api.txt`, and the resources.

In that file, `holds` is the type of a field or kind; `SIMPLE` explains its notation. A `ref_prefix`
is `V2` or `V3`, so it also tells which version of OpenAPI is being written.

Source: kubernetes, api/openapi-spec; OpenAPI 3.0 and 2.0; the numbers of the fields in protobuf:
gnostic, openapiv2/OpenAPIv2.proto.
Left out: the descriptions of the real document; `describe_api_field` has shorter ones.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any

from k8sedu.etcd.wire.protobuf import encode_bytes
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.patches import UNIONS, merge_key
from k8sedu.kube.api.schema.table import DEFAULT_RELEASE, fields, kinds
from k8sedu.kube.apiserver.resources import Catalog, Resource
from k8sedu.kube.rest.explained import describe_api_field
from k8sedu.kube.rest.protobuf import messages
from k8sedu.releases import KUBERNETES_BUILD

type Document = dict[str, Any]
REQUIRED: Mapping[str, str] = {
    "DeploymentSpec": "selector template",
    "ReplicaSetSpec": "selector",
    "StatefulSetSpec": "selector template",
    "DaemonSetSpec": "selector template",
    "JobSpec": "template",
    "CronJobSpec": "jobTemplate schedule",
    "PodSpec": "containers",
    "Container": "name",
    "ContainerPort": "containerPort",
    "EnvVar": "name",
    "Volume": "name",
    "VolumeMount": "mountPath name",
    "ServicePort": "port",
    "LabelSelectorRequirement": "key operator",
    "NodeSelectorRequirement": "key operator",
    "Taint": "effect key",
    "HTTPGetAction": "port",
    "TCPSocketAction": "port",
    "KeyToPath": "key path",
    "ConfigMapKeySelector": "key",
    "SecretKeySelector": "key",
    "ObjectFieldSelector": "fieldPath",
    "HostPathVolumeSource": "path",
    "PersistentVolumeClaimVolumeSource": "claimName",
    "HorizontalPodAutoscalerSpec": "maxReplicas scaleTargetRef",
    "V2HorizontalPodAutoscalerSpec": "maxReplicas scaleTargetRef",
    "CrossVersionObjectReference": "kind name",
    "V2CrossVersionObjectReference": "kind name",
    "PolicyRule": "verbs",
    "RoleRef": "apiGroup kind name",
    "RoleBinding": "roleRef",
    "ClusterRoleBinding": "roleRef",
    "HTTPIngressPath": "backend pathType",
    "HTTPIngressRuleValue": "paths",
    "PriorityClass": "value",
    "StorageClass": "provisioner",
    "NodeSelector": "nodeSelectorTerms",
    "PodAffinityTerm": "topologyKey",
    "TopologySpreadConstraint": "maxSkew topologyKey whenUnsatisfiable",
    "LimitRangeItem": "type",
    "LimitRangeSpec": "limits",
    "EndpointSlice": "addressType endpoints",
    "RuntimeClass": "handler",
    "OwnerReference": "apiVersion kind name uid",
}
"""Type → its required fields."""
SIMPLE: Mapping[str, Document] = {
    "": {"type": "string"},
    "#": {"type": "integer", "format": "int32"},
    "?": {"type": "boolean"},
    "*": {},
}
"""Symbol of a scalar type in `api.txt` → its schema. There, `[T]` is a list and `{T}` a mapping."""
V2 = "#/definitions/"
V3 = "#/components/schemas/"
"""The prefix of references in OpenAPI 2 and 3."""
ONLY_IN_VERSION_3 = ("nullable", "oneOf", "anyOf", "allOf", "not", "default")
INT_OR_STRING = "io.k8s.apimachinery.pkg.util.intstr.IntOrString"
FIELDS = "io.k8s.apimachinery.pkg.apis.meta.v1.FieldsV1"
NUMBERS_OR_TEXTS = frozenset(("maxSurge", "maxUnavailable", "minAvailable", "targetPort", "port"))
"""Fields that take a number or a string."""
GROUP_KIND = "x-kubernetes-group-version-kind"


@cache
def _index_packages() -> Mapping[str, str]:
    """Return type → the API version of the package that contains it."""
    packages = {name: version for version, name in messages()}
    for (version, _), kind_entry in kinds().items():
        if kind_entry.is_in(DEFAULT_RELEASE):
            packages.setdefault(kind_entry.holds, _to_package_name(version))
    return packages


def _to_package_name(version: str) -> str:
    """Convert `networking.k8s.io/v1` to `networking/v1`, and `v1` to `core/v1`."""
    group, _, short_version = version.rpartition("/")
    return f"{(group or 'core').partition('.')[0]}/{short_version}"


def schema_name(type_name: str) -> str:
    """Return the name of a type in the document.

    >>> schema_name("DeploymentSpec"), schema_name("ObjectMeta")
    ('io.k8s.api.apps.v1.DeploymentSpec', 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
    """
    # `api.txt` marks the types of autoscaling/v2 with the prefix V2.
    bare_name = type_name.removeprefix("V2")
    version = (
        "autoscaling/v2" if bare_name != type_name else _index_packages().get(type_name, "core/v1")
    )
    root_package = "io.k8s.apimachinery.pkg.apis" if version == "meta/v1" else "io.k8s.api"
    return f"{root_package}.{version.replace('/', '.')}.{bare_name}"


def schema(type_name: str, ref_prefix: str) -> Document:
    """Return the schema of a type, whose references begin with the given prefix."""
    modeled_fields = {
        name: field for name, field in fields(type_name).items() if field.is_in(DEFAULT_RELEASE)
    }
    type_schema: Document = {"type": "object"}
    if text := describe_api_field(type_name):
        type_schema["description"] = text
    if required := [name for name in REQUIRED.get(type_name, "").split() if name in modeled_fields]:
        type_schema["required"] = required
    if modeled_fields:
        field_schemas = {
            name: _build_field_schema(name, field.holds, type_name, ref_prefix)
            for name, field in sorted(modeled_fields.items())
        }
        type_schema["properties"] = {
            name: _add_description(field, describe_api_field(type_name, name), ref_prefix)
            for name, field in field_schemas.items()
        }
    return type_schema


def _add_description(field: Document, text: str, ref_prefix: str) -> Document:
    """Return a field with its description. In OpenAPI 3 a reference may have no siblings."""
    if not text:
        return field
    if "$ref" in field and ref_prefix == V3:
        return {"description": text, "allOf": [field]}
    return {"description": text, **field}


def _build_field_schema(name: str, type_spec: str, owner: str, ref_prefix: str) -> Document:
    """Return the schema of a field, including how patches merge the field, which kubectl needs to
    compute a patch.
    """
    if type_spec == "*" and (name in NUMBERS_OR_TEXTS or name == "fieldsV1"):
        return {"$ref": ref_prefix + (FIELDS if name == "fieldsV1" else INT_OR_STRING)}
    if type_spec == "*" and ref_prefix == V3:
        # OpenAPI 2 leaves the type open, because older clients would accept only a mapping here.
        return {"type": "object"}
    field_schema = _build_value_schema(type_spec, ref_prefix)
    # The merge key of `ports` depends on whether they belong to a Service or to a container.
    parent_field = "spec" if owner == "ServiceSpec" else "containers"
    key = merge_key(name, parent_field) if type_spec.startswith("[") else None
    if key:
        field_schema |= {"x-kubernetes-patch-merge-key": key}
    if key or name in UNIONS:
        field_schema |= {
            "x-kubernetes-patch-strategy": "merge,retainKeys" if name == "volumes" else "merge"
        }
    return field_schema


def _build_value_schema(type_spec: str, ref_prefix: str) -> Document:
    if type_spec[:1] == "[":
        return {"type": "array", "items": _build_value_schema(type_spec[1:-1], ref_prefix)}
    if type_spec[:1] == "{":
        return {
            "type": "object",
            "additionalProperties": _build_value_schema(type_spec[1:-1], ref_prefix),
        }
    return (
        dict(SIMPLE[type_spec])
        if type_spec in SIMPLE
        else {"$ref": f"{ref_prefix}{schema_name(type_spec)}"}
    )


def _iter_reachable_types(types: Iterable[str]) -> Iterator[str]:
    """Return these types and all types that they refer to."""
    seen: dict[str, None] = {}
    pending = list(types)
    while pending:
        type_name = pending.pop()
        if type_name and type_name not in seen and type_name not in SIMPLE:
            seen[type_name] = None
            pending += [
                field.holds.strip("[]{}")
                for field in fields(type_name).values()
                if field.is_in(DEFAULT_RELEASE)
            ]
    yield from sorted(seen)


def _build_schemas(types: Iterable[str], ref_prefix: str) -> dict[str, Document]:
    schemas = {schema_name(name): schema(name, ref_prefix) for name in _iter_reachable_types(types)}
    int_or_string: Document = (
        {"type": "string"}
        if ref_prefix == V2
        else {"oneOf": [{"type": "integer"}, {"type": "string"}]}
    )
    return schemas | {
        INT_OR_STRING: {**int_or_string, "format": "int-or-string"},
        FIELDS: {"type": "object"},
    }


# -- OpenAPI 3 -------------------------------------------------------------------------------------


def index(catalog: Catalog, prefix: str = "") -> Document:
    """Return API version → the path of its description. The path contains a hash that changes with
    the resources, so clients can cache the description.
    """
    paths = {}
    for version in dict.fromkeys(resource.version for resource in catalog):
        names = [resource.name for resource in catalog if resource.version == version]
        path = f"{'apis' if '/' in version else 'api'}/{version}"
        checksum = sum(position * sum(map(ord, name)) for position, name in enumerate(names, 1))
        paths[path] = {"serverRelativeURL": f"{prefix}/openapi/v3/{path}?hash={checksum:032X}"}
    return {"paths": paths}


def build_openapi_v3(catalog: Catalog, version: str) -> Document | None:
    """Return the OpenAPI 3 description of a version."""
    resources_of_version = [resource for resource in catalog if resource.version == version]
    if not resources_of_version:
        return None
    types = {resource.kind: _type_of(resource) for resource in resources_of_version}
    schemas = _build_schemas((*types.values(), "ObjectMeta"), V3)
    for resource in resources_of_version:
        name = (
            schema_name(types[resource.kind])
            if types[resource.kind]
            else _name_custom_schema(resource)
        )
        schemas[name] = {
            **(schemas.get(name) or _build_custom_schema(resource, V3)),
            GROUP_KIND: [_group_kind(resource)],
        }
    paths = dict(pair for resource in resources_of_version for pair in _iter_paths(resource))
    return {
        "openapi": "3.0.0",
        "info": {"title": "Kubernetes", "version": KUBERNETES_BUILD},
        "paths": paths,
        "components": {"schemas": schemas},
    }


def _name_custom_schema(resource: Resource) -> str:
    """Return the name of a custom resource's schema: its group reversed, its version and kind."""
    group = reversed(resource.group.split("."))
    return ".".join((*group, resource.version.rpartition("/")[2], resource.kind))


def _build_custom_schema(resource: Resource, ref_prefix: str) -> Document:
    """Return the schema of a custom resource as the server publishes it, with the fields that every
    object has.
    """
    declared = (
        _downgrade_to_v2(plain(resource.schema)) if ref_prefix == V2 else plain(resource.schema)
    )
    if (
        ref_prefix == V2
        and not declared.get("properties")
        and not resource.schema.get("properties")
    ):
        return {"type": "object", **declared}
    common_fields = {
        name: _add_description(
            _build_field_schema(name, type_spec, "", ref_prefix),
            describe_api_field("TypeMeta", name),
            ref_prefix,
        )
        for name, type_spec in (("apiVersion", ""), ("kind", ""), ("metadata", "ObjectMeta"))
    }
    return {
        "type": "object",
        **declared,
        "properties": {**(declared.get("properties") or {}), **common_fields},
    }


def _downgrade_to_v2(schema: Any) -> Any:
    """Return a schema without the parts that OpenAPI 2 lacks.

    >>> _downgrade_to_v2(
    ...     {"type": "object", "nullable": True, "properties": {"a": {}}, "minimum": 1}
    ... )
    {'minimum': 1}
    """
    unsupported = set(ONLY_IN_VERSION_3)
    if schema.get("nullable") or schema.get("x-kubernetes-int-or-string"):
        unsupported |= {"type", "items", "properties", "additionalProperties"}
    if schema.get("x-kubernetes-preserve-unknown-fields"):
        unsupported |= {"items", "properties", "additionalProperties"}
    supported = {name: value for name, value in schema.items() if name not in unsupported}
    for name in ("items", "additionalProperties"):
        if isinstance(supported.get(name), dict):
            supported[name] = _downgrade_to_v2(supported[name])
    if "properties" in supported:
        supported["properties"] = {
            name: _downgrade_to_v2(inner) for name, inner in supported["properties"].items()
        }
    return supported


def _type_of(resource: Resource) -> str:
    """Return the name of a resource's type in `api.txt`; empty for a custom resource."""
    kind_entry = kinds().get((resource.version, resource.kind))
    return kind_entry.holds if kind_entry is not None else ""


def _group_kind(resource: Resource) -> dict[str, str]:
    return {
        "group": resource.group,
        "version": resource.version.rpartition("/")[2],
        "kind": resource.kind,
    }


def _iter_paths(resource: Resource) -> Iterator[tuple[str, Document]]:
    """Yield the two paths of a resource with their operations. Clients look here for the parameters
    `dryRun` and `fieldValidation`.
    """
    parameters = [
        {"name": name, "in": "query", "schema": {"type": "string"}}
        for name in ("dryRun", "fieldManager", "fieldValidation")
    ]
    base = resource.path("{namespace}")
    verbs_by_path = {
        base: {"get": "list", "post": "create"},
        f"{base}/{{name}}": {"get": "get", "patch": "patch", "put": "update"},
    }
    for path, verbs in verbs_by_path.items():
        operations = {
            method: {
                "parameters": parameters,
                "responses": {},
                "x-kubernetes-action": verb,
                GROUP_KIND: _group_kind(resource),
            }
            for method, verb in verbs.items()
            if verb in resource.verbs
        }
        yield path, operations


# -- OpenAPI 2, for clients before 1.27 ------------------------------------------------------------


def build_openapi_v2(catalog: Catalog) -> Document:
    """Return the OpenAPI 2 document with all kinds."""
    resource_list = list(catalog)
    types = [(resource, _type_of(resource)) for resource in resource_list]
    definitions = _build_schemas((name for _, name in types), V2)
    for resource, name in types:
        if name:
            definitions[schema_name(name)].setdefault(GROUP_KIND, []).append(_group_kind(resource))
        elif resource.schema:
            definitions[_name_custom_schema(resource)] = {
                **_build_custom_schema(resource, V2),
                GROUP_KIND: [_group_kind(resource)],
            }
    paths = dict(
        pair
        for resource in resource_list
        if resource.verbs != ("create",)
        for pair in _iter_paths(resource)
    )
    return {
        "swagger": "2.0",
        "info": {"title": "Kubernetes", "version": KUBERNETES_BUILD},
        "paths": paths,
        "definitions": definitions,
    }


def as_protobuf(document: Document) -> bytes:
    """Return an OpenAPI 2 document as protobuf, which an older kubectl requires. The numbers here
    and below are field numbers in OpenAPIv2.proto.
    """
    title = _encode_string(1, document["info"]["title"])
    info = title + _encode_string(2, document["info"]["version"])
    paths = b"".join(
        _encode_named_value(2, path, _encode_path_item(item))
        for path, item in document["paths"].items()
    )
    definitions = _encode_named_schemas(document["definitions"])
    return (
        _encode_string(1, document["swagger"])
        + encode_bytes(2, info)
        + encode_bytes(8, paths)
        + encode_bytes(9, definitions)
    )


METHODS = {"get": 2, "put": 3, "post": 4, "patch": 8}
"""HTTP method → the number of its field in a PathItem."""


def _encode_path_item(item: Document) -> bytes:
    methods = sorted(item, key=lambda method: METHODS[method])
    return b"".join(
        encode_bytes(METHODS[method], _encode_operation(item[method])) for method in methods
    )


def _encode_operation(operation: Document) -> bytes:
    """Return an operation with its query parameters and its kind."""
    parameters = b"".join(
        encode_bytes(8, _encode_query_parameter(parameter["name"]))
        for parameter in operation["parameters"]
    )
    responses = encode_bytes(9, b"")
    return parameters + responses + _encode_extension(13, operation[GROUP_KIND])


def _encode_query_parameter(name: str) -> bytes:
    query_parameter = (
        _encode_string(2, "query") + _encode_string(4, name) + _encode_string(6, "string")
    )
    non_body_parameter = encode_bytes(3, query_parameter)
    parameter = encode_bytes(2, non_body_parameter)
    return encode_bytes(1, parameter)


def _encode_schema(definition: Document) -> bytes:
    """Return a schema as protobuf; the fields are in the order of their numbers."""
    text_fields = {"$ref": 1, "format": 2, "description": 4}
    parts = [
        _encode_string(number, definition[name])
        for name, number in text_fields.items()
        if name in definition
    ]
    parts += [_encode_string(19, name) for name in definition.get("required", ())]
    if isinstance(definition.get("additionalProperties"), dict):
        value_schema = _encode_schema(definition["additionalProperties"])
        parts.append(encode_bytes(21, encode_bytes(1, value_schema)))
    if "type" in definition:
        parts.append(encode_bytes(22, _encode_string(1, definition["type"])))
    if "items" in definition:
        parts.append(encode_bytes(23, encode_bytes(1, _encode_schema(definition["items"]))))
    if "properties" in definition:
        parts.append(encode_bytes(25, _encode_named_schemas(definition["properties"])))
    parts += [
        _encode_extension(31, definition[name], name)
        for name in sorted(definition)
        if name.startswith("x-")
    ]
    return b"".join(parts)


def _encode_extension(number: int, value: Any, name: str = GROUP_KIND) -> bytes:
    return _encode_named_value(number, name, _encode_string(2, json.dumps(value)))


def _encode_named_schemas(schemas: Mapping[str, Document]) -> bytes:
    return b"".join(_encode_named_value(1, name, _encode_schema(schemas[name])) for name in schemas)


def _encode_named_value(number: int, name: str, value: bytes) -> bytes:
    """Return one entry of a mapping, which protobuf stores as repeated pairs."""
    return encode_bytes(number, _encode_string(1, name) + encode_bytes(2, value))


def _encode_string(number: int, text: str) -> bytes:
    return encode_bytes(number, text.encode())
