"""Validation of Ingresses and NetworkPolicies.

The backend of an Ingress is a Service with one port, given by name or by number. A peer in a
NetworkPolicy must not be empty: an empty one could be read as "everything".

Source: kubernetes 1.35, pkg/apis/networking/validation/validation.go.
Left out: backends other than Services, and annotations of particular controllers.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any, cast

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import IMMUTABLE, Problem, forbidden, invalid, required, unsupported
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import (
    Ingress,
    IpBlock,
    NetworkPolicy,
    NetworkPolicyPeer,
    NetworkPolicyPort,
)
from k8sedu.kube.validation.affinity_rules import selector_problems
from k8sedu.kube.validation.endpoint_rules import CIDR, network_of

type Problems = Iterator[Problem]

CLASS_ANNOTATION = "kubernetes.io/ingress.class"
PATH_TYPES = ("Exact", "ImplementationSpecific", "Prefix")
WILDCARD = (
    "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which"
    " must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric"
    " character (e.g. '*.example.com', regex used for validation is"
    " '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
)
PORT = "must be between 1 and 65535, inclusive"


def ingress_problems(found: ApiObject) -> Problems:
    """Yield the errors in an Ingress."""
    spec = cast(Ingress, found).spec
    for index, tls in enumerate(spec.tls):
        for number, host in enumerate(tls.get("hosts") or ()):
            yield from _validate_host(host, f"spec.tls[{index}].hosts[{number}]")
        yield from _validate_name(tls.get("secretName"), f"spec.tls[{index}].secretName")
    if not spec.rules and not spec.default_backend:
        # The message quotes an empty list as [], and an omitted one as null.
        empty_rules: list[Any] | None = [] if spec.gives("rules") else None
        yield invalid("spec", empty_rules, "either `defaultBackend` or `rules` must be specified")
    if spec.default_backend:
        yield from _validate_backend(spec.default_backend, "spec.defaultBackend")
    for index, rule in enumerate(spec.rules):
        if re.fullmatch(r"\d+(\.\d+){3}", rule.get("host") or ""):
            detail = "must be a DNS name, not an IP address"
            yield invalid(f"spec.rules[{index}].host", rule["host"], detail)
        elif rule.get("host"):
            yield from _validate_host(rule["host"], f"spec.rules[{index}].host")
        if rule.get("http") is not None:
            yield from _validate_paths(
                rule["http"].get("paths") or (), f"spec.rules[{index}].http.paths"
            )
    yield from _validate_class_name(cast(Ingress, found))


def _validate_class_name(ingress: Ingress) -> Problems:
    spec = ingress.spec
    if spec.ingress_class_name is not None and (
        problem := names.subdomain_problem(spec.ingress_class_name)
    ):
        yield invalid("spec.ingressClassName", spec.ingress_class_name, problem)
    annotation = ingress.metadata.annotations.get(CLASS_ANNOTATION)
    if annotation is not None and spec.ingress_class_name not in {None, annotation}:
        detail = "must match `ingressClassName` when both are specified"
        yield invalid(f"annotations.{CLASS_ANNOTATION}", annotation, detail)


def ingress_class_problems(found: ApiObject) -> Problems:
    """Yield the errors in an IngressClass."""
    controller = _read_controller_name(found)
    if not controller:
        yield required("spec.controller")
    elif "/" not in controller.strip("/"):
        detail = 'must be a domain-prefixed path (such as "acme.io/foo")'
        yield invalid("spec.controller", controller, detail)
    parameters = (found.document().get("spec") or {}).get("parameters") or {}
    if parameters.get("scope") == "Namespace" and not parameters.get("namespace"):
        yield required("spec.parameters.namespace", "`parameters.scope` is set to 'Namespace'")


def ingress_class_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield an error if an update changes the controller of an IngressClass."""
    if _read_controller_name(found) != _read_controller_name(old):
        yield invalid("spec.controller", _read_controller_name(found), IMMUTABLE)


def _read_controller_name(ingress_class: ApiObject) -> str:
    return str((ingress_class.document().get("spec") or {}).get("controller") or "")


def _validate_name(name: str | None, field: str) -> Problems:
    if name and (problem := names.subdomain_problem(name)):
        yield invalid(field, name, problem)


def _validate_host(host: str, field: str) -> Problems:
    """Check the DNS name of a host; its first label may be an asterisk."""
    if "*" in host:
        if not host.startswith("*.") or names.subdomain_problem(host[2:]):
            yield invalid(field, host, WILDCARD)
    elif problem := names.subdomain_problem(host):
        yield invalid(field, host, problem)


def _validate_paths(paths: tuple[Mapping[str, Any], ...], field: str) -> Problems:
    if not paths:
        yield required(field)
    for index, rule in enumerate(paths):
        rule_field = f"{field}[{index}]"
        kind = rule.get("pathType")
        path = rule.get("path") or ""
        if kind is None:
            yield required(f"{rule_field}.pathType", "pathType must be specified")
            continue
        if kind not in PATH_TYPES:
            yield unsupported(f"{rule_field}.pathType", kind, PATH_TYPES)
        elif not path.startswith("/") and (path or kind != "ImplementationSpecific"):
            yield invalid(f"{rule_field}.path", path, "must be an absolute path")
        elif kind != "ImplementationSpecific":
            for part in ("//", "/./", "/../", "%2f", "%2F"):
                if part in path:
                    yield invalid(f"{rule_field}.path", path, f"must not contain '{part}'")
        yield from _validate_backend(rule.get("backend") or {}, f"{rule_field}.backend")


def _validate_backend(backend: Mapping[str, Any], field: str) -> Problems:
    service = backend.get("service")
    if backend.get("resource") is not None:
        if service is not None:
            yield invalid(field, "", "cannot set both resource and service backends")
        return
    if service is None:
        yield invalid(field, "", "resource or service backend is required")
        return
    if not service.get("name"):
        yield required(f"{field}.service.name")
    elif problem := names.service_problem(service["name"]):
        yield invalid(f"{field}.service.name", service["name"], problem)
    port = service.get("port") or {}
    if port.get("name") and port.get("number"):
        yield invalid(field, "", "cannot set both port name & port number")
    elif port.get("name"):
        yield from (
            invalid(f"{field}.service.port.name", port["name"], problem)
            for problem in names.port_problems(port["name"])
        )
    elif not port.get("number"):
        yield required(field, "port name or number is required")
    elif not 0 < port["number"] < 65_536:
        yield invalid(f"{field}.service.port.number", port["number"], PORT)


# -- policies --------------------------------------------------------------------------------------


def policy_problems(found: ApiObject) -> Problems:
    """Yield the errors in a NetworkPolicy.

    >>> spec = {"ingress": [{"from": [{}], "ports": [{"port": 0}]}]}
    >>> [problem.sentence for problem in policy_problems(NetworkPolicy.of({"spec": spec}))][1]
    'spec.ingress[0].from[0]: Required value: must specify a peer'
    """
    spec = cast(NetworkPolicy, found).spec
    yield from selector_problems(spec.pod_selector, "spec.podSelector")
    rules = [
        ("ingress", index, "from", rule.ports, rule.from_)
        for index, rule in enumerate(spec.ingress)
    ]
    rules += [
        ("egress", index, "to", rule.ports, rule.to) for index, rule in enumerate(spec.egress)
    ]
    for direction, index, side, ports, peers in rules:
        for number, port in enumerate(ports):
            yield from _validate_port(port, f"spec.{direction}[{index}].ports[{number}]")
        for number, peer in enumerate(peers):
            yield from _validate_peer(peer, f"spec.{direction}[{index}].{side}[{number}]")


def _validate_port(policy_port: NetworkPolicyPort, field: str) -> Problems:
    port = policy_port.port
    end_port = policy_port.end_port
    if isinstance(port, int) and not 0 < port < 65_536:
        yield invalid(f"{field}.port", port, PORT)
    elif isinstance(port, str):
        yield from (
            invalid(f"{field}.port", port, problem) for problem in names.port_problems(port)
        )
    if end_port is None:
        return
    if port is None:
        yield invalid(
            f"{field}.endPort", end_port, "may not be specified when `port` is not specified"
        )
    elif isinstance(port, str):
        yield invalid(
            f"{field}.endPort", end_port, "may not be specified when `port` is non-numeric"
        )
    elif end_port < port:
        yield invalid(f"{field}.endPort", end_port, "must be greater than or equal to `port`")


def _validate_peer(peer: NetworkPolicyPeer, field: str) -> Problems:
    by_labels = peer.pod_selector is not None or peer.namespace_selector is not None
    yield from selector_problems(peer.pod_selector, f"{field}.podSelector")
    yield from selector_problems(peer.namespace_selector, f"{field}.namespaceSelector")
    if peer.ip_block is not None:
        yield from _validate_ip_block(peer.ip_block, f"{field}.ipBlock")
        if by_labels:
            yield forbidden(field, "may not specify both ipBlock and another peer")
    elif not by_labels:
        yield required(field, "must specify a peer")


def _validate_ip_block(block: IpBlock, field: str) -> Problems:
    if not block.cidr:
        yield required(f"{field}.cidr")
        return
    network = network_of(block.cidr)
    if network is None:
        yield invalid(f"{field}.cidr", block.cidr, CIDR)
    for index, text in enumerate(block.except_):
        subnet = network_of(text)
        if subnet is None:
            yield invalid(f"{field}.except[{index}]", text, CIDR)
        elif network is not None and (
            subnet.version != network.version or subnet == network or not subnet.subnet_of(network)
        ):
            yield invalid(f"{field}.except[{index}]", text, "must be a strict subset of `cidr`")


def policy_warnings(found: NetworkPolicy) -> Iterator[str]:
    """Yield warnings about blocks such as `10.0.0.1/8`, which look like a single address."""
    spec = found.spec
    sides = {f"ingress[{index}].from": rule.from_ for index, rule in enumerate(spec.ingress)}
    sides |= {f"egress[{index}].to": rule.to for index, rule in enumerate(spec.egress)}
    for side, peers in sides.items():
        for index, peer in enumerate(peers):
            cidr = peer.ip_block.cidr if peer.ip_block else ""
            block = network_of(cidr)
            address = cidr.partition("/")[0]
            if block is not None and block.version == 4 and address != str(block.network_address):
                yield (
                    f'spec.{side}[{index}].ipBlock.cidr: CIDR value "{cidr}" is ambiguous in this'
                    f' context (should be "{block}" or "{address}/32"?)'
                )
