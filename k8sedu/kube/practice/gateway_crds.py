"""Abridged CustomResourceDefinitions of GatewayClass, Gateway and HTTPRoute.

They reject the usual mistakes as the real ones do, but their descriptions and messages are our own.

Source: Gateway API, the reference of these kinds in version v1.
Left out: the other kinds and versions, most limits on lengths, the rules for repeated `parentRefs`
and for `timeouts`, and the contents of the fields that are marked as unchecked.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, TypeAlias

from k8sedu.kube.practice.manifests import together

Schema: TypeAlias = dict[str, Any]
GROUP = "gateway.networking.k8s.io"
LABEL = "[a-z0-9]([a-z0-9-]*[a-z0-9])?"
DOMAIN = rf"({LABEL}\.)*{LABEL}"
METHODS = ("GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH")


def _object(description: str, /, *required: str, **fields: Schema) -> Schema:
    schema: Schema = {"type": "object", "description": description, "properties": fields}
    return schema | ({"required": required} if required else {})


def _unchecked(description: str) -> Schema:
    text = f"{description} This abridged CRD does not check its fields."
    return {"type": "object", "description": text, "x-kubernetes-preserve-unknown-fields": True}


def _list(description: str, item: Schema, most: int = 16, **more: object) -> Schema:
    return {"type": "array", "description": description, "items": item, "maxItems": most, **more}


def _by_name(description: str, item: Schema, most: int = 16, **more: object) -> Schema:
    """Return the schema of a list whose items must have different names."""
    keys = {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}
    return _list(description, item, most, **more) | keys


def _text(description: str, pattern: str = "", **more: object) -> Schema:
    schema = {"type": "string", "description": description, "minLength": 1, "maxLength": 253}
    return schema | ({"pattern": f"^({pattern})$"} if pattern else {}) | more


def _choice(description: str, *values: str, **more: object) -> Schema:
    return {"type": "string", "description": description, "enum": values, **more}


def _number(description: str, least: int, most: int, **more: object) -> Schema:
    limits = {"minimum": least, "maximum": most}
    return {"type": "integer", "description": description, **limits, **more}


def _port(description: str) -> Schema:
    return _number(description, 1, 65535)


def _rules(rules: Mapping[str, str]) -> Schema:
    """Return validation rules. `rules` maps each message to its expression in CEL."""
    listed = [{"rule": rule, "message": message} for message, rule in rules.items()]
    return {"x-kubernetes-validations": listed}


def _field_of(kind: str) -> str:
    """Return the field that has the settings for a value of `type`.

    >>> [_field_of(kind) for kind in ("RequestMirror", "URLRewrite", "CORS")]
    ['requestMirror', 'urlRewrite', 'cors']
    """
    return {"URLRewrite": "urlRewrite", "CORS": "cors"}.get(kind, kind[0].lower() + kind[1:])


def _union(description: str, **kinds: Schema) -> Schema:
    """Return the schema of an object whose `type` says which one of its other fields is set."""
    fields = {_field_of(kind): schema for kind, schema in kinds.items()}
    rules = {
        f"{field} must be set for the type {kind}, and for no other type": (
            f"has(self.{field}) == (self.type == '{kind}')"
        )
        for kind, field in zip(kinds, fields, strict=True)
    }
    chosen = _choice("Selects one of the other fields.", *kinds)
    return _object(description, "type", type=chosen, **fields) | _rules(rules)


def _reference(description: str, group: str, kind: str, **fields: Schema) -> Schema:
    return _object(
        description,
        "name",
        group=_text("The API group of the object.", f"({DOMAIN})?", default=group, minLength=0),
        kind=_text("The kind of the object.", default=kind),
        name=_text("The name of the object."),
        namespace=_text("The namespace of the object; by default, the same namespace.", LABEL),
        **fields,
    )


def _hostname(description: str) -> Schema:
    return _text(f"{description} It has no port, and may begin with `*.`.", rf"(\*\.)?{DOMAIN}")


# -- Gateway ---------------------------------------------------------------------------------------

TLS = _object(
    "How the listener handles TLS.",
    mode=_choice("Whether the Gateway decrypts.", "Terminate", "Passthrough", default="Terminate"),
    certificateRefs=_list(
        "The Secrets with the certificate and its key.", _reference("A Secret.", "", "Secret"), 64
    ),
    options=_unchecked("Settings for a particular controller."),
) | _rules(
    {
        "the mode Terminate needs certificateRefs or options": (
            "self.mode != 'Terminate' || has(self.options)"
            " || (has(self.certificateRefs) && size(self.certificateRefs) > 0)"
        )
    }
)
SOURCES = _object(
    "The namespaces whose routes may attach.",
    selector=_unchecked("A label selector for namespaces, if `from` is Selector."),
    **{"from": _choice("Which namespaces.", "All", "Selector", "Same", default="Same")},
)
ROUTE_KIND = _object(
    "A kind of route.",
    "kind",
    group=_text("Its API group.", default=GROUP, minLength=0),
    kind=_text("Its name, such as HTTPRoute."),
)
LISTENER = _object(
    "A port on which the Gateway accepts connections.",
    "name",
    "port",
    "protocol",
    name=_text("The name that a route can use as `sectionName`.", DOMAIN),
    hostname=_hostname("The host that the listener serves; by default, every host."),
    port=_port("The port to which clients connect."),
    protocol=_text("HTTP, HTTPS, TLS, TCP or UDP."),
    tls=TLS,
    allowedRoutes=_object(
        "The routes that may attach to the listener.",
        kinds=_list("The allowed kinds; by default, those of the protocol.", ROUTE_KIND, 8),
        namespaces=SOURCES | {"default": {"from": "Same"}},
    )
    | {"default": {"namespaces": {"from": "Same"}}},
) | _rules(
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
GATEWAY = _object(
    "Where the Gateway listens.",
    "gatewayClassName",
    "listeners",
    gatewayClassName=_text("The GatewayClass, which names the responsible controller."),
    listeners=_by_name("The ports of the Gateway.", LISTENER, 64, minItems=1)
    | _rules(DIFFERENT_LISTENERS),
    addresses=_list("The addresses that the Gateway asks for.", _unchecked("An address.")),
    allowedListeners=_unchecked("The ListenerSets that may attach."),
    infrastructure=_unchecked("Settings for the objects that the controller creates."),
    tls=_unchecked("Client certificates, for clients and for backends."),
)

# -- HTTPRoute -------------------------------------------------------------------------------------

PAIR = {
    "name": _text("The name.", r"[\w!#$%&'*+.^`|~-]+"),
    "value": _text("The value.", maxLength=4096),
}
CONDITION = _object(
    "A name, and the value that it must have.",
    *PAIR,
    type=_choice("How values are compared.", "Exact", "RegularExpression", default="Exact"),
    **PAIR,
)
EVERY_PATH = {"type": "PathPrefix", "value": "/"}
PATH = _object(
    "The path that a request must have.",
    type=_choice(
        "PathPrefix compares whole segments, so /a matches /a/b but not /ab.",
        "Exact",
        "PathPrefix",
        "RegularExpression",
        default="PathPrefix",
    ),
    value=_text("The path, such as /api.", default="/", minLength=0, maxLength=1024),
) | _rules(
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
MATCH = _object(
    "Conditions that a request must all meet.",
    path=PATH | {"default": EVERY_PATH},
    headers=_by_name("The headers that a request must have. Names ignore case.", CONDITION),
    queryParams=_by_name("The query parameters that a request must have.", CONDITION),
    method=_choice("The method that a request must have.", *METHODS),
)
HEADER = _object("A header.", *PAIR, **PAIR)
HEADER_CHANGES = {
    "add": _by_name("The headers to which a value is added.", HEADER),
    "set": _by_name("The headers whose value is replaced.", HEADER),
    "remove": _list("The headers that are removed.", _text("The name of a header.")),
}
NEW_PLACE = {
    "hostname": _text("The new host.", DOMAIN),
    "path": _union(
        "The new path.",
        ReplaceFullPath=_text("Replaces the whole path.", minLength=0),
        ReplacePrefixMatch=_text("Replaces the prefix that the rule matches.", minLength=0),
    ),
}
HAS_PORT = _rules(
    {
        "a reference to a Service needs a port": (
            "has(self.port) || self.group != '' || self.kind != 'Service'"
        )
    }
)
SERVICE_PORT = _port("The `port` of the Service, not its `targetPort`.")
FILTER = _union(
    "A step that changes or copies a request or its response.",
    RequestHeaderModifier=_object("Changes the headers of the request.", **HEADER_CHANGES),
    ResponseHeaderModifier=_object("Changes the headers of the response.", **HEADER_CHANGES),
    RequestMirror=_object(
        "Sends a copy of the request to another backend, and ignores the response.",
        "backendRef",
        backendRef=_reference("The backend.", "", "Service", port=SERVICE_PORT) | HAS_PORT,
        percent=_number("The share of the requests that are copied.", 0, 100),
        fraction=_unchecked("The same share as a fraction."),
    ),
    RequestRedirect=_object(
        "Answers with a redirect instead of forwarding the request.",
        scheme=_choice("The new scheme.", "http", "https"),
        port=_port("The new port."),
        statusCode=_number("The status.", 301, 308, enum=[301, 302, 303, 307, 308], default=302),
        **NEW_PLACE,
    ),
    URLRewrite=_object("Changes the host or the path that the backend sees.", **NEW_PLACE),
    ExtensionRef=_unchecked("A filter of a particular controller."),
    CORS=_unchecked("Allows requests from the pages of other origins."),
)
FILTERS = _list("The steps that each request passes through.", FILTER) | _rules(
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
BACKEND = _reference(
    "A Service that receives requests.",
    group="",
    kind="Service",
    port=SERVICE_PORT,
    weight=_number("Its proportion of the rule's requests.", 0, 1_000_000, default=1),
    filters=FILTERS,
)
REPLACES_PREFIX = " || ".join(
    f"(has(a.{field}) && has(a.{field}.path) && has(a.{field}.path.replacePrefixMatch))"
    for field in ("urlRewrite", "requestRedirect")
)
RULE = _object(
    "Which requests go to which backends. The most specific rule that matches wins.",
    name=_text("A name for the rule.", DOMAIN),
    matches=_list("Alternatives; one must match.", MATCH, 64, default=[{"path": EVERY_PATH}]),
    filters=FILTERS,
    backendRefs=_list("The backends, which share the requests by weight.", BACKEND | HAS_PORT),
    timeouts=_object(
        "How long the Gateway waits.",
        request=_text("For the whole request, such as 10s.", r"(\d{1,5}(ms|s|m|h)){1,4}"),
        backendRequest=_text("For one call of a backend.", r"(\d{1,5}(ms|s|m|h)){1,4}"),
    ),
) | _rules(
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
PARENT = _reference(
    "A Gateway.",
    group=GROUP,
    kind="Gateway",
    sectionName=_text("The name of one listener; by default, all listeners.", DOMAIN),
    port=_port("The port of the listeners; by default, all ports."),
)
ROUTE = _object(
    "Where HTTP requests go.",
    parentRefs=_list("The Gateways to which the route attaches.", PARENT, 32),
    hostnames=_list("The hosts; by default, all hosts of the listener.", _hostname("A host.")),
    rules=_list("The rules.", RULE, minItems=1, default=[{"matches": [{"path": EVERY_PATH}]}]),
)

# -- the definitions -------------------------------------------------------------------------------

CLASS = _object(
    "The controller that is responsible for the Gateways of this class.",
    "controllerName",
    controllerName=_text("The controller, such as example.com/gateway.", rf"{DOMAIN}/\S+")
    | _rules({"the controller of a class cannot change": "self == oldSelf"}),
    description=_text("A note for people.", minLength=0, maxLength=64),
    parametersRef=_unchecked("An object with settings for the controller."),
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
    return together(*(json.dumps(_definition(kind)) + "\n" for kind in SPECS))


def _definition(kind: str) -> Schema:
    whole = _object(
        f"{kind} of the Gateway API, abridged for practice.",
        "spec",
        spec=SPECS[kind],
        status=_status(kind),
    )
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": whole},
        "subresources": {"status": {}},
        "additionalPrinterColumns": _columns(kind),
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


def _status(kind: str) -> Schema:
    pending = {"status": "Unknown", "reason": "Pending", "message": "No controller runs here"}
    conditions = [{"type": each, **pending} for each in CONDITIONS.get(kind, ())]
    default = {"default": {"conditions": conditions}} if conditions else {}
    return _unchecked("What the controller reports.") | default


def _columns(kind: str) -> list[Schema]:
    columns: list[Schema] = [
        {"name": name, "type": "string", "jsonPath": path} for name, path in COLUMNS[kind].items()
    ]
    columns.append({"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"})
    if kind == "GatewayClass":
        wide = {"type": "string", "jsonPath": ".spec.description", "priority": 1}
        columns.append({"name": "Description", **wide})
    return columns
