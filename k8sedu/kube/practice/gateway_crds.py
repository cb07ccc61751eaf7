"""Abridged CustomResourceDefinitions of GatewayClass, Gateway and HTTPRoute.

They reject the usual mistakes as the real ones do, but their descriptions and messages are our own.

Source: Gateway API, the reference of these kinds in version v1.
Left out: the other kinds and versions, most limits on lengths, the rules for repeated `parentRefs`
and for `timeouts`, and the contents of the fields that are marked as unchecked.
"""

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.practice.manifests import together

type Schema = dict[str, Any]
GROUP = "gateway.networking.k8s.io"
LABEL = "[a-z0-9]([a-z0-9-]*[a-z0-9])?"
DOMAIN = rf"({LABEL}\.)*{LABEL}"
METHODS = ("GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH")


def _object_schema(description: str, /, *required: str, **fields: Schema) -> Schema:
    schema: Schema = {"type": "object", "description": description, "properties": fields}
    return schema | ({"required": required} if required else {})


def _unchecked_schema(description: str) -> Schema:
    text = f"{description} This abridged CRD does not check its fields."
    return {"type": "object", "description": text, "x-kubernetes-preserve-unknown-fields": True}


def _list_schema(description: str, item: Schema, max_items: int = 16, **keywords: object) -> Schema:
    return {
        "type": "array",
        "description": description,
        "items": item,
        "maxItems": max_items,
        **keywords,
    }


def _named_list_schema(
    description: str, item: Schema, max_items: int = 16, **keywords: object
) -> Schema:
    """Return the schema of a list whose items must have different names."""
    keys = {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}
    return _list_schema(description, item, max_items, **keywords) | keys


def _string_schema(description: str, pattern: str = "", **keywords: object) -> Schema:
    schema = {"type": "string", "description": description, "minLength": 1, "maxLength": 253}
    return schema | ({"pattern": f"^({pattern})$"} if pattern else {}) | keywords


def _enum_schema(description: str, *values: str, **keywords: object) -> Schema:
    return {"type": "string", "description": description, "enum": values, **keywords}


def _integer_schema(description: str, minimum: int, maximum: int, **keywords: object) -> Schema:
    limits = {"minimum": minimum, "maximum": maximum}
    return {"type": "integer", "description": description, **limits, **keywords}


def _port_schema(description: str) -> Schema:
    return _integer_schema(description, 1, 65535)


def _cel_rules(rules: Mapping[str, str]) -> Schema:
    """Return validation rules. `rules` maps each message to its expression in CEL."""
    validations = [{"rule": rule, "message": message} for message, rule in rules.items()]
    return {"x-kubernetes-validations": validations}


def _to_field_name(kind: str) -> str:
    """Return the field that has the settings for a value of `type`.

    >>> [_to_field_name(kind) for kind in ("RequestMirror", "URLRewrite", "CORS")]
    ['requestMirror', 'urlRewrite', 'cors']
    """
    return {"URLRewrite": "urlRewrite", "CORS": "cors"}.get(kind, kind[0].lower() + kind[1:])


def _union_schema(description: str, **kinds: Schema) -> Schema:
    """Return the schema of an object whose `type` says which one of its other fields is set."""
    fields = {_to_field_name(kind): schema for kind, schema in kinds.items()}
    rules = {
        f"{field} must be set for the type {kind}, and for no other type": (
            f"has(self.{field}) == (self.type == '{kind}')"
        )
        for kind, field in zip(kinds, fields, strict=True)
    }
    discriminator = _enum_schema("Selects one of the other fields.", *kinds)
    return _object_schema(description, "type", type=discriminator, **fields) | _cel_rules(rules)


def _reference_schema(description: str, group: str, kind: str, **fields: Schema) -> Schema:
    return _object_schema(
        description,
        "name",
        group=_string_schema(
            "The API group of the object.", f"({DOMAIN})?", default=group, minLength=0
        ),
        kind=_string_schema("The kind of the object.", default=kind),
        name=_string_schema("The name of the object."),
        namespace=_string_schema(
            "The namespace of the object; by default, the same namespace.", LABEL
        ),
        **fields,
    )


def _hostname_schema(description: str) -> Schema:
    return _string_schema(
        f"{description} It has no port, and may begin with `*.`.", rf"(\*\.)?{DOMAIN}"
    )


# -- Gateway ---------------------------------------------------------------------------------------

TLS = _object_schema(
    "How the listener handles TLS.",
    mode=_enum_schema(
        "Whether the Gateway decrypts.", "Terminate", "Passthrough", default="Terminate"
    ),
    certificateRefs=_list_schema(
        "The Secrets with the certificate and its key.",
        _reference_schema("A Secret.", "", "Secret"),
        64,
    ),
    options=_unchecked_schema("Settings for a particular controller."),
) | _cel_rules(
    {
        "the mode Terminate needs certificateRefs or options": (
            "self.mode != 'Terminate' || has(self.options)"
            " || (has(self.certificateRefs) && size(self.certificateRefs) > 0)"
        )
    }
)
SOURCES = _object_schema(
    "The namespaces whose routes may attach.",
    selector=_unchecked_schema("A label selector for namespaces, if `from` is Selector."),
    **{"from": _enum_schema("Which namespaces.", "All", "Selector", "Same", default="Same")},
)
ROUTE_KIND = _object_schema(
    "A kind of route.",
    "kind",
    group=_string_schema("Its API group.", default=GROUP, minLength=0),
    kind=_string_schema("Its name, such as HTTPRoute."),
)
LISTENER = _object_schema(
    "A port on which the Gateway accepts connections.",
    "name",
    "port",
    "protocol",
    name=_string_schema("The name that a route can use as `sectionName`.", DOMAIN),
    hostname=_hostname_schema("The host that the listener serves; by default, every host."),
    port=_port_schema("The port to which clients connect."),
    protocol=_string_schema("HTTP, HTTPS, TLS, TCP or UDP."),
    tls=TLS,
    allowedRoutes=_object_schema(
        "The routes that may attach to the listener.",
        kinds=_list_schema("The allowed kinds; by default, those of the protocol.", ROUTE_KIND, 8),
        namespaces=SOURCES | {"default": {"from": "Same"}},
    )
    | {"default": {"namespaces": {"from": "Same"}}},
) | _cel_rules(
    {
        "a listener for HTTP, TCP or UDP cannot have tls": (
            "!has(self.tls) || !(self.protocol in ['HTTP', 'TCP', 'UDP'])"
        ),
        "a listener for HTTPS needs the tls mode Terminate": (
            "self.protocol != 'HTTPS' || !has(self.tls) || self.tls.mode == 'Terminate'"
        ),
        "a listener for TLS needs a tls mode": "self.protocol != 'TLS' || has(self.tls)",
        "a listener for TCP or UDP cannot have a hostname": (
            "!has(self.hostname) || !(self.protocol in ['TCP', 'UDP'])"
        ),
    }
)
DIFFERENT_LISTENERS = {
    "two listeners have the same port, protocol and hostname": (
        "self.all(a, self.all(b, a.name == b.name || a.port != b.port || a.protocol != b.protocol"
        " || has(a.hostname) != has(b.hostname) || (has(a.hostname) && a.hostname != b.hostname)))"
    )
}
GATEWAY = _object_schema(
    "Where the Gateway listens.",
    "gatewayClassName",
    "listeners",
    gatewayClassName=_string_schema("The GatewayClass, which names the responsible controller."),
    listeners=_named_list_schema("The ports of the Gateway.", LISTENER, 64, minItems=1)
    | _cel_rules(DIFFERENT_LISTENERS),
    addresses=_list_schema(
        "The addresses that the Gateway asks for.", _unchecked_schema("An address.")
    ),
    allowedListeners=_unchecked_schema("The ListenerSets that may attach."),
    infrastructure=_unchecked_schema("Settings for the objects that the controller creates."),
    tls=_unchecked_schema("Client certificates, for clients and for backends."),
)

# -- HTTPRoute -------------------------------------------------------------------------------------

PAIR = {
    "name": _string_schema("The name.", r"[\w!#$%&'*+.^`|~-]+"),
    "value": _string_schema("The value.", maxLength=4096),
}
CONDITION = _object_schema(
    "A name, and the value that it must have.",
    *PAIR,
    type=_enum_schema("How values are compared.", "Exact", "RegularExpression", default="Exact"),
    **PAIR,
)
EVERY_PATH = {"type": "PathPrefix", "value": "/"}
PATH = _object_schema(
    "The path that a request must have.",
    type=_enum_schema(
        "PathPrefix compares whole segments, so /a matches /a/b but not /ab.",
        "Exact",
        "PathPrefix",
        "RegularExpression",
        default="PathPrefix",
    ),
    value=_string_schema("The path, such as /api.", default="/", minLength=0, maxLength=1024),
) | _cel_rules(
    {
        "the path must begin with a slash": (
            "self.type == 'RegularExpression' || self.value.startsWith('/')"
        ),
        "the path must not have an empty segment, a segment . or .., or an encoded slash": (
            "self.type == 'RegularExpression' || !self.value.matches('//|/[.][.]?(/|$)|%2[fF]')"
        ),
        "the path has a character that the path of a URL cannot have": (
            "self.type == 'RegularExpression'"
            ' || self.value.matches("^([[:word:]!$&\'()*+,./:;=@~-]|%[[:xdigit:]]{2})*$")'
        ),
    }
)
MATCH = _object_schema(
    "Conditions that a request must all meet.",
    path=PATH | {"default": EVERY_PATH},
    headers=_named_list_schema(
        "The headers that a request must have. Names ignore case.", CONDITION
    ),
    queryParams=_named_list_schema("The query parameters that a request must have.", CONDITION),
    method=_enum_schema("The method that a request must have.", *METHODS),
)
HEADER = _object_schema("A header.", *PAIR, **PAIR)
HEADER_CHANGES = {
    "add": _named_list_schema("The headers to which a value is added.", HEADER),
    "set": _named_list_schema("The headers whose value is replaced.", HEADER),
    "remove": _list_schema(
        "The headers that are removed.", _string_schema("The name of a header.")
    ),
}
NEW_LOCATION_FIELDS = {
    "hostname": _string_schema("The new host.", DOMAIN),
    "path": _union_schema(
        "The new path.",
        ReplaceFullPath=_string_schema("Replaces the whole path.", minLength=0),
        ReplacePrefixMatch=_string_schema(
            "Replaces the prefix that the rule matches.", minLength=0
        ),
    ),
}
HAS_PORT = _cel_rules(
    {
        "a reference to a Service needs a port": (
            "has(self.port) || self.group != '' || self.kind != 'Service'"
        )
    }
)
SERVICE_PORT = _port_schema("The `port` of the Service, not its `targetPort`.")
FILTER = _union_schema(
    "A step that changes or copies a request or its response.",
    RequestHeaderModifier=_object_schema("Changes the headers of the request.", **HEADER_CHANGES),
    ResponseHeaderModifier=_object_schema("Changes the headers of the response.", **HEADER_CHANGES),
    RequestMirror=_object_schema(
        "Sends a copy of the request to another backend, and ignores the response.",
        "backendRef",
        backendRef=_reference_schema("The backend.", "", "Service", port=SERVICE_PORT) | HAS_PORT,
        percent=_integer_schema("The share of the requests that are copied.", 0, 100),
        fraction=_unchecked_schema("The same share as a fraction."),
    ),
    RequestRedirect=_object_schema(
        "Answers with a redirect instead of forwarding the request.",
        scheme=_enum_schema("The new scheme.", "http", "https"),
        port=_port_schema("The new port."),
        statusCode=_integer_schema(
            "The status.", 301, 308, enum=[301, 302, 303, 307, 308], default=302
        ),
        **NEW_LOCATION_FIELDS,
    ),
    URLRewrite=_object_schema(
        "Changes the host or the path that the backend sees.", **NEW_LOCATION_FIELDS
    ),
    ExtensionRef=_unchecked_schema("A filter of a particular controller."),
    CORS=_unchecked_schema("Allows requests from the pages of other origins."),
)
FILTERS = _list_schema("The steps that each request passes through.", FILTER) | _cel_rules(
    {
        "only RequestMirror and ExtensionRef filters can be repeated": (
            "self.all(a, a.type in ['RequestMirror', 'ExtensionRef']"
            " || self.exists_one(b, b.type == a.type))"
        ),
        "a request cannot be both redirected and rewritten": (
            "!self.exists(a, has(a.requestRedirect)) || !self.exists(a, has(a.urlRewrite))"
        ),
    }
)
BACKEND = _reference_schema(
    "A Service that receives requests.",
    group="",
    kind="Service",
    port=SERVICE_PORT,
    weight=_integer_schema("Its proportion of the rule's requests.", 0, 1_000_000, default=1),
    filters=FILTERS,
)
REPLACES_PREFIX = " || ".join(
    f"(has(a.{field}) && has(a.{field}.path) && has(a.{field}.path.replacePrefixMatch))"
    for field in ("urlRewrite", "requestRedirect")
)
RULE = _object_schema(
    "Which requests go to which backends. The most specific rule that matches wins.",
    name=_string_schema("A name for the rule.", DOMAIN),
    matches=_list_schema(
        "Alternatives; one must match.", MATCH, 64, default=[{"path": EVERY_PATH}]
    ),
    filters=FILTERS,
    backendRefs=_list_schema(
        "The backends, which share the requests by weight.", BACKEND | HAS_PORT
    ),
    timeouts=_object_schema(
        "How long the Gateway waits.",
        request=_string_schema("For the whole request, such as 10s.", r"(\d{1,5}(ms|s|m|h)){1,4}"),
        backendRequest=_string_schema("For one call of a backend.", r"(\d{1,5}(ms|s|m|h)){1,4}"),
    ),
) | _cel_rules(
    {
        "a rule with a RequestRedirect filter cannot have backendRefs": (
            "!has(self.filters) || !has(self.backendRefs) || size(self.backendRefs) == 0"
            " || !self.filters.exists(a, has(a.requestRedirect))"
        ),
        "replacePrefixMatch needs a rule with a single match, of the type PathPrefix": (
            f"!has(self.filters) || !self.filters.exists(a, {REPLACES_PREFIX})"
            " || (size(self.matches) == 1 && self.matches[0].path.type == 'PathPrefix')"
        ),
    }
)
PARENT = _reference_schema(
    "A Gateway.",
    group=GROUP,
    kind="Gateway",
    sectionName=_string_schema("The name of one listener; by default, all listeners.", DOMAIN),
    port=_port_schema("The port of the listeners; by default, all ports."),
)
ROUTE = _object_schema(
    "Where HTTP requests go.",
    parentRefs=_list_schema("The Gateways to which the route attaches.", PARENT, 32),
    hostnames=_list_schema(
        "The hosts; by default, all hosts of the listener.", _hostname_schema("A host.")
    ),
    rules=_list_schema(
        "The rules.", RULE, minItems=1, default=[{"matches": [{"path": EVERY_PATH}]}]
    ),
)

# -- the definitions -------------------------------------------------------------------------------

CLASS = _object_schema(
    "The controller that is responsible for the Gateways of this class.",
    "controllerName",
    controllerName=_string_schema("The controller, such as example.com/gateway.", rf"{DOMAIN}/\S+")
    | _cel_rules({"the controller of a class cannot change": "self == oldSelf"}),
    description=_string_schema("A note for people.", minLength=0, maxLength=64),
    parametersRef=_unchecked_schema("An object with settings for the controller."),
)
SPECS = {"GatewayClass": CLASS, "Gateway": GATEWAY, "HTTPRoute": ROUTE}
NAMES: Mapping[str, Mapping[str, Any]] = {
    "GatewayClass": {"plural": "gatewayclasses", "shortNames": ["gc"]},
    "Gateway": {"plural": "gateways", "shortNames": ["gtw"]},
    "HTTPRoute": {"plural": "httproutes"},
}
CONDITIONS = {"GatewayClass": ("Accepted",), "Gateway": ("Accepted", "Programmed")}
"""The conditions that are Unknown until a controller reports them."""
COLUMNS = {
    "GatewayClass": {
        "Controller": ".spec.controllerName",
        "Accepted": '.status.conditions[?(@.type=="Accepted")].status',
    },
    "Gateway": {
        "Class": ".spec.gatewayClassName",
        "Address": ".status.addresses[*].value",
        "Programmed": '.status.conditions[?(@.type=="Programmed")].status',
    },
    "HTTPRoute": {"Hostnames": ".spec.hostnames"},
}


def definitions() -> str:
    """Return the manifests of the three definitions."""
    return together(*(json.dumps(_build_crd(kind)) + "\n" for kind in SPECS))


def _build_crd(kind: str) -> Schema:
    root_schema = _object_schema(
        f"{kind} of the Gateway API, abridged for practice.",
        "spec",
        spec=SPECS[kind],
        status=_status_schema(kind),
    )
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": root_schema},
        "subresources": {"status": {}},
        "additionalPrinterColumns": _list_printer_columns(kind),
    }
    metadata = {
        "name": f"{NAMES[kind]['plural']}.{GROUP}",
        "annotations": {"api-approved.kubernetes.io": "unapproved, abridged for practice"},
    }
    spec = {
        "group": GROUP,
        "scope": "Cluster" if kind == "GatewayClass" else "Namespaced",
        "names": {"kind": kind, "categories": ["gateway-api"], **NAMES[kind]},
        "versions": [version],
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": metadata,
        "spec": spec,
    }


def _status_schema(kind: str) -> Schema:
    pending = {"status": "Unknown", "reason": "Pending", "message": "No controller runs here"}
    conditions = [
        {"type": condition_type, **pending} for condition_type in CONDITIONS.get(kind, ())
    ]
    default = {"default": {"conditions": conditions}} if conditions else {}
    return _unchecked_schema("What the controller reports.") | default


def _list_printer_columns(kind: str) -> list[Schema]:
    columns: list[Schema] = [
        {"name": name, "type": "string", "jsonPath": path} for name, path in COLUMNS[kind].items()
    ]
    columns.append({"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"})
    if kind == "GatewayClass":
        wide = {"type": "string", "jsonPath": ".spec.description", "priority": 1}
        columns.append({"name": "Description", **wide})
    return columns
