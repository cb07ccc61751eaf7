"""`kubectl describe` for the routes to Pods: an Ingress, a network policy, and the addresses behind
a Service.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeIngressV1,
describeNetworkPolicySpec, describeEndpoints).
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.api.objects.service import (
    Endpoint,
    Endpoints,
    EndpointSlice,
    Ingress,
    NetworkPolicy,
    NetworkPolicyPeer,
    NetworkPolicyPort,
)
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET, ingress_addresses
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
)
from k8sedu.kube.kubectl.describe.workloads import describe_identity

type EndpointLookup = Callable[[str, Mapping[str, Any]], str]
"""Service and port → the addresses behind it, or the reason why there are none.
"""
PORTS = ("Name", "Port", "Protocol")


def describe_ingress(ingress: Ingress, find_endpoints: EndpointLookup) -> Lines:
    """Describe an Ingress: the Service for each host and path."""
    spec = ingress.spec
    default = (
        _format_backend(spec.default_backend, find_endpoints)
        if spec.default_backend
        else "<default>"
    )
    yield f"Name:\t{ingress.name}"
    yield from describe_labels("Labels", ingress.labels)
    yield f"Namespace:\t{ingress.namespace}"
    yield f"Address:\t{ingress_addresses(ingress, 0)}"
    yield f"Ingress Class:\t{spec.ingress_class_name or NONE}"
    yield f"Default backend:\t{default}"
    if spec.tls:
        yield "TLS:"
    for tls in spec.tls:
        secret = tls.get("secretName")
        hosts = ",".join(tls.get("hosts") or ())
        yield f"  {secret} terminates {hosts}" if secret else f"  SNI routes {hosts}"
    yield "Rules:"
    yield from describe_table(("Host", "Path", "Backends"), ())
    http_rules = [rule for rule in spec.rules if "http" in rule]
    for rule in http_rules:
        yield f"  {rule.get('host') or '*'}\t"
        yield from (
            f"    \t{path.get('path', '')} \t{_format_backend(path['backend'], find_endpoints)}"
            for path in rule["http"]["paths"]
        )
    if not http_rules:
        yield f"  *\t*\t{default}"
    yield from describe_annotations(ingress.metadata.annotations)


def _format_backend(backend: Mapping[str, Any], find_endpoints: EndpointLookup) -> str:
    """Return the target of a rule: a Service with its addresses, or an object of another kind."""
    if "resource" in backend:
        target = backend["resource"]
        return (
            f"APIGroup: {target.get('apiGroup') or NONE}, Kind: {target['kind']}, Name:"
            f" {target['name']}"
        )
    service = backend["service"]["name"]
    port = backend["service"].get("port") or {}
    return (
        f"{service}:{port.get('name') or port.get('number', '')} ({find_endpoints(service, port)})"
    )


def describe_network_policy(policy: NetworkPolicy) -> Lines:
    """Describe a network policy: the Pods that it selects, and the traffic that it allows."""
    spec = policy.spec
    yield from describe_identity(policy)
    created = (
        (policy.metadata.creation_timestamp or "").replace("T", " ").replace("Z", " +0000 UTC")
    )
    yield f"Created on:\t{created}"
    yield from describe_labels("Labels", policy.labels)
    yield from describe_annotations(policy.metadata.annotations)
    selected_pods = _format_selector(spec.pod_selector)
    if selected_pods == NONE:
        selected_pods += " (Allowing the specific traffic to all pods in this namespace)"
    yield "Spec:"
    yield f"  PodSelector:     {selected_pods}"
    ingress_rules = [(rule.ports, rule.from_) for rule in spec.ingress]
    egress_rules = [(rule.ports, rule.to) for rule in spec.egress]
    for direction, title, peer_role, rules in (
        ("Ingress", "From", "source", ingress_rules),
        ("Egress", "To", "destination", egress_rules),
    ):
        if direction not in spec.policy_types:
            yield f"  Not affecting {direction.lower()} traffic"
            continue
        yield f"  Allowing {direction.lower()} traffic:"
        if not rules:
            yield f"    {NONE} (Selected pods are isolated for {direction.lower()} connectivity)"
        for index, (ports, peers) in enumerate(rules):
            if index > 0:
                yield "    ----------"
            yield from _describe_rule(ports, peers, title, peer_role)
    yield f"  Policy Types: {', '.join(spec.policy_types)}"


def _format_selector(selector: LabelSelector) -> str:
    return str(selectors.of(selector)) or NONE


def _describe_rule(
    ports: Sequence[NetworkPolicyPort],
    peers: Sequence[NetworkPolicyPeer],
    title: str,
    peer_role: str,
) -> Lines:
    yield from (
        map(_format_port, ports)
        if ports
        else ("    To Port: <any> (traffic allowed to all ports)",)
    )
    if not peers:
        yield f"    {title}: <any> (traffic not restricted by {peer_role})"
    for peer in peers:
        yield f"    {title}:"
        if peer.namespace_selector is not None:
            yield f"      NamespaceSelector: {_format_selector(peer.namespace_selector)}"
        if peer.pod_selector is not None:
            yield f"      PodSelector: {_format_selector(peer.pod_selector)}"
        if peer.ip_block is not None:
            yield from (
                "      IPBlock:",
                f"        CIDR: {peer.ip_block.cidr}",
                f"        Except: {', '.join(peer.ip_block.except_)}",
            )


def _format_port(port: NetworkPolicyPort) -> str:
    if port.end_port is not None:
        return f"    To Port Range: {port.port}-{port.end_port}/{port.protocol}"
    return f"    To Port: {'<nil>' if port.port is None else port.port}/{port.protocol}"


def describe_endpoints(endpoints: Endpoints) -> Lines:
    """Describe the addresses behind a Service: the ready ones and the others."""
    yield from describe_identity(endpoints)
    yield from describe_labels("Labels", endpoints.labels)
    yield from describe_annotations(endpoints.metadata.annotations)
    yield "Subsets:"
    for subset in endpoints.subsets:
        for title, name in (("Addresses", "addresses"), ("NotReadyAddresses", "notReadyAddresses")):
            addresses = ",".join(address["ip"] for address in subset.get(name) or ())
            yield f"  {title}:\t{addresses or NONE}"
        if ports := subset.get("ports"):
            yield "  Ports:"
            yield from describe_table(
                PORTS,
                (
                    (port.get("name") or UNSET, port["port"], port.get("protocol", ""))
                    for port in ports
                ),
                indent="    ",
            )
        yield ""


def describe_endpoint_slice(endpoint_slice: EndpointSlice) -> Lines:
    """Describe an EndpointSlice: part of the addresses behind a Service."""
    yield from describe_identity(endpoint_slice)
    yield from describe_labels("Labels", endpoint_slice.labels)
    yield from describe_annotations(endpoint_slice.metadata.annotations)
    yield f"AddressType:\t{endpoint_slice.address_type}"
    yield "Ports:" if endpoint_slice.ports else f"Ports: {UNSET}"
    if endpoint_slice.ports:
        yield from describe_table(
            PORTS,
            (
                (port.name or UNSET, UNSET if port.port is None else port.port, port.protocol)
                for port in endpoint_slice.ports
            ),
        )
    yield "Endpoints:" if endpoint_slice.endpoints else f"Endpoints: {NONE}"
    for endpoint in endpoint_slice.endpoints:
        yield from _describe_endpoint(endpoint)


def _describe_endpoint(endpoint: Endpoint) -> Lines:
    ready = endpoint.conditions.ready
    yield f"  - Addresses:\t{', '.join(endpoint.addresses) or NONE}"
    yield from (
        "    Conditions:",
        f"      Ready:\t{UNSET if ready is None else str(ready).lower()}",
    )
    yield f"    Hostname:\t{endpoint.hostname or UNSET}"
    if endpoint.target_ref is not None:
        yield f"    TargetRef:\t{endpoint.target_ref.kind}/{endpoint.target_ref.name}"
    yield from (
        f"    NodeName:\t{endpoint.node_name or UNSET}",
        f"    Zone:\t{endpoint.zone or UNSET}",
    )
    if endpoint.deprecated_topology:
        yield "    Topology:"
        yield from (
            f"      {name}:\t{value}" for name, value in endpoint.deprecated_topology.items()
        )
