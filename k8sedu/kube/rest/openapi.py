"""The OpenAPI description of the API: its kinds, their fields, and the types of the fields.

`kubectl apply` uses the description to patch objects, and `kubectl explain` prints it. It is
generated from two lists: the fields of each type in `kube/api/schema/api.txt`, and the resources.

Source: kubernetes, api/openapi-spec; OpenAPI 3.0 and 2.0; the numbers of the fields in protobuf:
gnostic, openapiv2/OpenAPIv2.proto.
Left out: the descriptions of the real document; `explained` has shorter ones.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any

from k8sedu.etcd.wire.protobuf import encode_bytes
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.patches import UNIONS, merge_key
from k8sedu.kube.api.schema.table import MODELLED, fields, kinds
from k8sedu.kube.apiserver.resources import Catalog, Resource
from k8sedu.kube.rest.explained import explained
from k8sedu.kube.rest.protobuf import messages

Document = dict[str, Any]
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
def _homes() -> Mapping[str, str]:
    """Return type → the API version of the package that contains it."""
    homes = {name: version for version, name in messages()}
    for (version, _), listed in kinds().items():
        if listed.is_in(MODELLED):
            homes.setdefault(listed.holds, _package(version))
    return homes


def _package(version: str) -> str:
    group, _, last = version.rpartition("/")
    return f"{(group or 'core').partition('.')[0]}/{last}"


def schema_name(type_name: str) -> str:
    """Return the name of a type in the document.

    >>> schema_name("DeploymentSpec"), schema_name("ObjectMeta")
    ('io.k8s.api.apps.v1.DeploymentSpec', 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
    """
    plain = type_name.removeprefix("V2")
    version = "autoscaling/v2" if plain != type_name else _homes().get(type_name, "core/v1")
    home = "io.k8s.apimachinery.pkg.apis" if version == "meta/v1" else "io.k8s.api"
    return f"{home}.{version.replace('/', '.')}.{plain}"


def schema(type_name: str, place: str) -> Document:
    """Return the schema of a type, whose references begin with the given prefix."""
    listed = {name: field for name, field in fields(type_name).items() if field.is_in(MODELLED)}
    type_schema: Document = {"type": "object"}
    if text := explained(type_name):
        type_schema["description"] = text
    if needed := [name for name in REQUIRED.get(type_name, "").split() if name in listed]:
        type_schema["required"] = needed
    if listed:
        fields_of = {
            name: _field(name, field.holds, type_name, place)
            for name, field in sorted(listed.items())
        }
        type_schema["properties"] = {
            name: _described(field, explained(type_name, name), place)
            for name, field in fields_of.items()
        }
    return type_schema


def _described(field: Document, text: str, place: str) -> Document:
    """Return a field with its description. In OpenAPI 3 a reference may have no siblings."""
    if not text:
        return field
    if "$ref" in field and place == V3:
        return {"description": text, "allOf": [field]}
    return {"description": text, **field}


def _field(name: str, holds: str, owner: str, place: str) -> Document:
    """Return the schema of a field, including how patches merge the field, which kubectl needs to
    compute a patch.
    """
    if holds == "*" and (name in NUMBERS_OR_TEXTS or name == "fieldsV1"):
        return {"$ref": place + (FIELDS if name == "fieldsV1" else INT_OR_STRING)}
    if holds == "*" and place == V3:  # older clients read OpenAPI 2, and accept only a mapping here
        return {"type": "object"}
    field_schema = _held(holds, place)
    parent_field = "spec" if owner == "ServiceSpec" else "containers"
    key = merge_key(name, parent_field) if holds.startswith("[") else None
    if key:
        field_schema |= {"x-kubernetes-patch-merge-key": key}
    if key or name in UNIONS:
        field_schema |= {
            "x-kubernetes-patch-strategy": "merge,retainKeys" if name == "volumes" else "merge"
        }
    return field_schema


def _held(holds: str, place: str) -> Document:
    if holds[:1] == "[":
        return {"type": "array", "items": _held(holds[1:-1], place)}
    if holds[:1] == "{":
        return {"type": "object", "additionalProperties": _held(holds[1:-1], place)}
    return dict(SIMPLE[holds]) if holds in SIMPLE else {"$ref": f"{place}{schema_name(holds)}"}


def _reached(types: Iterable[str]) -> Iterator[str]:
    """Return these types and all types that they refer to."""
    seen: dict[str, None] = {}
    waiting = list(types)
    while waiting:
        type_name = waiting.pop()
        if type_name and type_name not in seen and type_name not in SIMPLE:
            seen[type_name] = None
            waiting += [
                field.holds.strip("[]{}")
                for field in fields(type_name).values()
                if field.is_in(MODELLED)
            ]
    yield from sorted(seen)


def _schemas(types: Iterable[str], place: str) -> dict[str, Document]:
    schemas = {schema_name(name): schema(name, place) for name in _reached(types)}
    either: Document = (
        {"type": "string"} if place == V2 else {"oneOf": [{"type": "integer"}, {"type": "string"}]}
    )
    return schemas | {
        INT_OR_STRING: {**either, "format": "int-or-string"},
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


def described(catalog: Catalog, version: str) -> Document | None:
    """Return the OpenAPI 3 description of a version."""
    resources_of_version = [resource for resource in catalog if resource.version == version]
    if not resources_of_version:
        return None
    types = {resource.kind: _type_of(resource) for resource in resources_of_version}
    schemas = _schemas((*types.values(), "ObjectMeta"), V3)
    for resource in resources_of_version:
        name = schema_name(types[resource.kind]) if types[resource.kind] else _custom_name(resource)
        schemas[name] = {
            **(schemas.get(name) or _published(resource, V3)),
            GROUP_KIND: [_group_kind(resource)],
        }
    paths = dict(pair for resource in resources_of_version for pair in _paths(resource))
    return {
        "openapi": "3.0.0",
        "info": {"title": "Kubernetes", "version": "v1.35.6"},
        "paths": paths,
        "components": {"schemas": schemas},
    }


def _custom_name(found: Resource) -> str:
    """Return the name of a custom resource's schema: its group reversed, its version and kind."""
    group = reversed(found.group.split("."))
    return ".".join((*group, found.version.rpartition("/")[2], found.kind))


def _published(found: Resource, place: str) -> Document:
    """Return the schema of a custom resource as the server publishes it, with the fields that every
    object has.
    """
    own = _in_version_2(plain(found.schema)) if place == V2 else plain(found.schema)
    if place == V2 and not own.get("properties") and not found.schema.get("properties"):
        return {"type": "object", **own}
    common = {
        name: _described(_field(name, holds, "", place), explained("TypeMeta", name), place)
        for name, holds in (("apiVersion", ""), ("kind", ""), ("metadata", "ObjectMeta"))
    }
    return {"type": "object", **own, "properties": {**(own.get("properties") or {}), **common}}


def _in_version_2(schema: Any) -> Any:
    """Return a schema without the parts that OpenAPI 2 lacks.

    >>> _in_version_2({"type": "object", "nullable": True, "properties": {"a": {}}, "minimum": 1})
    {'minimum': 1}
    """
    hidden = set(ONLY_IN_VERSION_3)
    if schema.get("nullable") or schema.get("x-kubernetes-int-or-string"):
        hidden |= {"type", "items", "properties", "additionalProperties"}
    if schema.get("x-kubernetes-preserve-unknown-fields"):
        hidden |= {"items", "properties", "additionalProperties"}
    kept = {name: value for name, value in schema.items() if name not in hidden}
    for name in ("items", "additionalProperties"):
        if isinstance(kept.get(name), dict):
            kept[name] = _in_version_2(kept[name])
    if "properties" in kept:
        kept["properties"] = {
            name: _in_version_2(inner) for name, inner in kept["properties"].items()
        }
    return kept


def _type_of(found: Resource) -> str:
    listed = kinds().get((found.version, found.kind))
    return listed.holds if listed is not None else ""


def _group_kind(found: Resource) -> dict[str, str]:
    return {"group": found.group, "version": found.version.rpartition("/")[2], "kind": found.kind}


def _paths(found: Resource) -> Iterator[tuple[str, Document]]:
    """Yield the two paths of a resource with their operations. Clients look here for the parameters
    `dryRun` and `fieldValidation`.
    """
    words = [
        {"name": name, "in": "query", "schema": {"type": "string"}}
        for name in ("dryRun", "fieldManager", "fieldValidation")
    ]
    base = found.path("{namespace}")
    verbs_by_path = {
        base: {"get": "list", "post": "create"},
        f"{base}/{{name}}": {"get": "get", "patch": "patch", "put": "update"},
    }
    for path, verbs in verbs_by_path.items():
        operations = {
            method: {
                "parameters": words,
                "responses": {},
                "x-kubernetes-action": verb,
                GROUP_KIND: _group_kind(found),
            }
            for method, verb in verbs.items()
            if verb in found.verbs
        }
        yield path, operations


# -- OpenAPI 2, for clients before 1.27 ------------------------------------------------------------


def everything(catalog: Catalog) -> Document:
    """Return the OpenAPI 2 document with all kinds."""
    resource_list = list(catalog)
    types = [(resource, _type_of(resource)) for resource in resource_list]
    definitions = _schemas((name for _, name in types), V2)
    for resource, name in types:
        if name:
            definitions[schema_name(name)].setdefault(GROUP_KIND, []).append(_group_kind(resource))
        elif resource.schema:
            definitions[_custom_name(resource)] = {
                **_published(resource, V2),
                GROUP_KIND: [_group_kind(resource)],
            }
    paths = dict(
        pair
        for resource in resource_list
        if resource.verbs != ("create",)
        for pair in _paths(resource)
    )
    return {
        "swagger": "2.0",
        "info": {"title": "Kubernetes", "version": "v1.35.6"},
        "paths": paths,
        "definitions": definitions,
    }


def as_protobuf(document: Document) -> bytes:
    """Return an OpenAPI 2 document as protobuf, which an older kubectl requires. The numbers here
    and below are field numbers in OpenAPIv2.proto.
    """
    info = _text(1, document["info"]["title"]) + _text(2, document["info"]["version"])
    paths = b"".join(
        _encode_named_value(2, path, _path_item(item)) for path, item in document["paths"].items()
    )
    named = _encode_named_schemas(document["definitions"])
    return (
        _text(1, document["swagger"])
        + encode_bytes(2, info)
        + encode_bytes(8, paths)
        + encode_bytes(9, named)
    )


METHODS = {"get": 2, "put": 3, "post": 4, "patch": 8}


def _path_item(item: Document) -> bytes:
    methods = sorted(item, key=lambda method: METHODS[method])
    return b"".join(encode_bytes(METHODS[method], _operation(item[method])) for method in methods)


def _operation(found: Document) -> bytes:
    """Return an operation with its query parameters and its kind."""
    parameters = b"".join(
        encode_bytes(8, _encode_query_parameter(parameter["name"]))
        for parameter in found["parameters"]
    )
    responses = encode_bytes(9, b"")
    return parameters + responses + _extension(13, found[GROUP_KIND])


def _encode_query_parameter(name: str) -> bytes:
    query_parameter = _text(2, "query") + _text(4, name) + _text(6, "string")
    non_body_parameter = encode_bytes(3, query_parameter)
    parameter = encode_bytes(2, non_body_parameter)
    return encode_bytes(1, parameter)


def _schema(found: Document) -> bytes:
    """Return a schema as protobuf; the fields are in the order of their numbers."""
    text_fields = {"$ref": 1, "format": 2, "description": 4}
    parts = [_text(number, found[name]) for name, number in text_fields.items() if name in found]
    parts += [_text(19, name) for name in found.get("required", ())]
    if isinstance(found.get("additionalProperties"), dict):
        value_schema = _schema(found["additionalProperties"])
        parts.append(encode_bytes(21, encode_bytes(1, value_schema)))
    if "type" in found:
        parts.append(encode_bytes(22, _text(1, found["type"])))
    if "items" in found:
        parts.append(encode_bytes(23, encode_bytes(1, _schema(found["items"]))))
    if "properties" in found:
        parts.append(encode_bytes(25, _encode_named_schemas(found["properties"])))
    parts += [_extension(31, found[name], name) for name in sorted(found) if name.startswith("x-")]
    return b"".join(parts)


def _extension(number: int, value: Any, name: str = GROUP_KIND) -> bytes:
    return _encode_named_value(number, name, _text(2, json.dumps(value)))


def _encode_named_schemas(schemas: Mapping[str, Document]) -> bytes:
    return b"".join(_encode_named_value(1, name, _schema(schemas[name])) for name in schemas)


def _encode_named_value(number: int, name: str, value: bytes) -> bytes:
    """Return one entry of a mapping, which protobuf stores as repeated pairs."""
    return encode_bytes(number, _text(1, name) + encode_bytes(2, value))


def _text(number: int, text: str) -> bytes:
    return encode_bytes(number, text.encode())
