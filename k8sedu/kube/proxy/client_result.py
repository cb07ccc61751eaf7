"""What the client sees as the result of its request: a response, an error, or a timeout.

A *walk* is a packet's path through the rules of one node. Whether the client gets a response
depends on more: a NetworkPolicy, the program in the Pod, and whether the address exists at all.
This module checks all of these and returns a `Seen`: what the client sees, what became of the
packet, and why. The outcome `unserved` means that no Service's rule translated the packet.

Source: Kubernetes' documentation, "Debug Services", "Service" (a cluster IP is reachable only
within the cluster) and "Network Policies"; iptables-extensions(8), REJECT (which ICMP message
causes which error).
"""

import re
from collections.abc import Mapping
from ipaddress import ip_address
from typing import Literal, NamedTuple

from k8sedu.kube.api.matching.network_policy import Decision, NetworkPolicies, Party
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.proxy.addressing import Client, Target
from k8sedu.kube.proxy.client_result_reasons import (
    add_undeclared_port_note,
    add_unenforced_policy_note,
    closed_at_node,
    describe_blocked_egress,
    describe_blocked_ingress,
    explain_closed_pod_port,
    explain_host_port_response,
    explain_policy_denial,
    explain_proxying_load_balancer,
    explain_secondary_address,
    explain_service_missing_from_dump,
    explain_unknown_namespace_labels,
    no_such_pod,
    no_such_service,
    not_at_localhost,
    outside_of_cluster,
    program_of_node,
    untranslated_port,
    wrong_port,
)
from k8sedu.kube.proxy.cluster import Machine, ProxyCluster
from k8sedu.kube.proxy.external_names import explain_built_in_address
from k8sedu.kube.proxy.listening import (
    explain_missing_endpoints,
    find_host_port_listener,
    is_listening,
    list_declared_ports,
)
from k8sedu.kube.proxy.packet import Packet, Walk, socket_text
from k8sedu.kube.proxy.reasons import NoEndpoints
from k8sedu.language import Words

type Sight = Literal[
    "answered", "refused", "timed out", "no route", "no such name", "alias", "not known"
]
SIGHTS: Mapping[Sight, Words] = {
    "answered": Words("a response", "得到响应"),
    "refused": Words("connection refused", "连接被拒绝（connection refused）"),
    "timed out": Words("no response (timeout)", "没有响应，超时（timed out）"),
    "no route": Words("no route to host", "没有到主机的路由（no route to host）"),
    "no such name": Words("no such name", "没有这个名字（could not resolve host）"),
    "alias": Words(
        "another name (a DNS alias), and connects to it", "另一个名字（DNS 别名），并转而访问它"
    ),
    "not known": Words("not known", "未知"),
}
"""Result → the words in which common clients report it."""
UNREACHABLE = re.compile(r"--reject-with icmp6?-(?:host|net|addr|admin|adm|no-route)")
"""Rejections that a client reports as a missing route."""


class Seen(NamedTuple):
    """The result of a request, as the client sees it."""

    client: Sight
    """What the client sees."""
    outcome: str
    """The outcome of the packet: the outcome of the walk, or `lost` (the address does not exist),
    `unresolved`, `unknown`.
    """
    reason: Words


class RequestContext(NamedTuple):
    """A request, with everything that its result depends on."""

    client: Client
    target: Target
    cluster: ProxyCluster
    policies: NetworkPolicies
    are_enforced: bool = True
    """Whether the network plugin enforces NetworkPolicies."""


def observe_walk(walk: Walk, request: RequestContext) -> Seen:
    """Return what the client sees after a walk through the rules of a node."""
    if walk.arrived is None:
        return _observe_refusal(walk, request)
    packet = walk.arrived
    cluster = request.cluster
    pod = cluster.pod_at(packet.destination)
    machine = _find_machine(packet.destination, request)
    server = Party(packet.destination, pod, machine.name if machine is not None else "")
    # The packet is masqueraded before it reaches the policies of a Pod on another node.
    if pod is not None and pod.spec.node_name != request.client.node:
        apparent_source = packet.source
    else:
        apparent_source = request.client.sender or request.client.ip
    apparent_client = _make_party(apparent_source, cluster)
    decision = request.policies.ask(
        _make_party(request.client.ip, cluster),
        server,
        packet.destination_port,
        packet.protocol,
        seen_as=apparent_client,
    )
    if decision.unknown_namespace and request.are_enforced:
        return Seen(
            "not known",
            "unknown",
            explain_unknown_namespace_labels(decision.names, decision.unknown_namespace),
        )
    if not decision.is_allowed and request.are_enforced:
        return Seen(
            "timed out",
            "dropped",
            explain_policy_denial(decision.names, _explain_policy_block(decision, request, pod)),
        )
    outcome = _observe_destination(walk, request, pod, machine)
    if decision.is_allowed:
        return outcome
    return outcome._replace(reason=add_unenforced_policy_note(outcome.reason, decision.names))


def _find_machine(ip: str, request: RequestContext) -> Machine | None:
    """Return the node with an address. The loopback address refers to the client's node."""
    if ip_address(ip).is_loopback:
        return request.cluster.machines.get(request.client.node)
    own_machine = request.cluster.machines.get(request.client.node)
    if own_machine is not None and ip == own_machine.gateway:  # the node's own bridge
        return own_machine
    return request.cluster.machine_at(ip)


def _observe_destination(
    walk: Walk, request: RequestContext, pod: Pod | None, machine: Machine | None
) -> Seen:
    """Return what the client sees, provided that no NetworkPolicy denies the request."""
    if pod is not None:
        return _observe_pod(walk, pod, is_headless=bool(request.target.others))
    if walk.outcome == "delivered":
        return Seen("answered" if walk.is_answered else "timed out", walk.outcome, walk.reason)
    return (
        _observe_node(walk, machine, request)
        if machine is not None
        else observe_unmatched_address(walk.packet, request)
    )


# -- rejected on the way ---------------------------------------------------------------------------


def _observe_refusal(walk: Walk, request: RequestContext) -> Seen:
    service = request.cluster.service_at(walk.packet.destination)
    reason = walk.reason
    if service is not None and isinstance(reason, NoEndpoints):
        cause = explain_missing_endpoints(service, request.cluster)
        reason = (
            Words(f"{reason.en} ({cause.en})", f"{reason.zh}（{cause.zh}）") if cause.en else reason
        )
    return Seen(refusal(walk), walk.outcome, reason)


def refusal(walk: Walk) -> Sight:
    """Return what a client sees if its packet did not arrive."""
    if walk.outcome == "dropped" or not walk.steps:
        return "timed out"
    return "no route" if UNREACHABLE.search(walk.steps[-1].rule) else "refused"


# -- NetworkPolicy ---------------------------------------------------------------------------------


def _make_party(ip: str, cluster: ProxyCluster) -> Party:
    machine = cluster.machine_at(ip)
    return Party(ip, cluster.pod_at(ip), machine.name if machine is not None else "")


def _explain_policy_block(decision: Decision, request: RequestContext, pod: Pod | None) -> Words:
    server = f"pod {pod.key}" if pod is not None else request.target.ip
    is_ingress = decision.direction == "Ingress"
    has_rules = any(
        policy.spec.ingress if is_ingress else policy.spec.egress for policy in decision.against
    )
    explain = describe_blocked_ingress if is_ingress else describe_blocked_egress
    return explain(
        request.client.name, server, has_rules=has_rules, is_about_port=decision.is_about_port
    )


# -- arrived ---------------------------------------------------------------------------------------


def _observe_pod(walk: Walk, pod: Pod, *, is_headless: bool) -> Seen:
    """Return the result for a packet that reached a Pod. The result depends on whether a program in
    the Pod listens on the port.
    """
    assert walk.arrived is not None, walk
    port = walk.arrived.destination_port
    protocol = walk.arrived.protocol
    is_open = is_listening(pod, port, protocol)  # None if the manifest does not tell
    if is_open is False:
        ports = ", ".join(map(str, list_declared_ports(pod, protocol)))
        reason = explain_closed_pod_port(
            pod.key, f"{port}/{protocol}", ports or f"none for {protocol}"
        )
        return Seen("refused", "refused", untranslated_port(reason) if is_headless else reason)
    reason = walk.reason
    if walk.outcome == "unserved" and walk.is_answered:
        reason = Words(
            f"{reason.en}, and Pod {pod.key} answers", f"{reason.zh}，由 Pod {pod.key} 响应"
        )
    if is_open is None and walk.is_answered:
        reason = add_undeclared_port_note(reason, port)
    return Seen("answered" if walk.is_answered else "timed out", walk.outcome, reason)


def _observe_node(walk: Walk, machine: Machine, request: RequestContext) -> Seen:
    """Return the result for a packet to a node itself that no rule matches. A Pod on the host
    network or with a host port may listen there.
    """
    port = walk.packet.destination_port
    protocol = walk.packet.protocol
    listener = find_host_port_listener(machine, port, protocol, request.cluster)
    if listener is not None:
        return Seen(
            "answered",
            walk.outcome,
            explain_host_port_response(machine.name, port, listener.pod.key),
        )
    if port in PROGRAMS:
        return Seen("not known", "unknown", program_of_node(machine.name, port, PROGRAMS[port]))
    node_ports = [
        (service_port.node_port, service.key)
        for service in request.cluster.services.values()
        for service_port in service.spec.ports
        if service_port.node_port
    ]
    service = dict(node_ports).get(port)
    if service is not None and ip_address(walk.packet.destination).is_loopback:
        return Seen("refused", "refused", not_at_localhost(port, service))
    if (
        service is not None
        and walk.packet.destination == machine.gateway
        and walk.mode == "nftables"
    ):
        return Seen("refused", "refused", explain_secondary_address(port, machine.ip))
    open_ports = ", ".join(f"{number} ({name})" for number, name in node_ports)
    return Seen(
        "refused", "refused", closed_at_node(machine.name, f"{port}/{protocol}", open_ports)
    )


PROGRAMS = {
    22: "sshd",
    53: "a DNS server",
    179: "a BGP speaker",
    2379: "etcd",
    2380: "etcd",
    6443: "kube-apiserver",
    9100: "node-exporter",
    10248: "kubelet",
    10249: "kube-proxy",
    10250: "kubelet",
    10256: "kube-proxy",
    10257: "kube-controller-manager",
    10259: "kube-scheduler",
}
"""Port → the program that usually listens on this port of a node. The manifests do not show whether
the program runs.
"""


def observe_unmatched_address(packet: Packet, request: RequestContext) -> Seen:
    """Return the result for a packet whose address belongs to no rule, Pod or node."""
    cluster = request.cluster
    destination = socket_text(packet.destination, packet.destination_port)
    service = cluster.service_at(packet.destination)
    if service is not None:
        if not _has_port(service, packet):
            return Seen("timed out", "lost", _explain_wrong_port(service, packet))
        # The Service has this port, yet no rule matched.
        if packet.destination == service.spec.cluster_ip:
            return Seen(
                "not known",
                "unserved",
                explain_service_missing_from_dump(service.key, packet.destination),
            )
        return Seen(
            "not known", "unserved", explain_proxying_load_balancer(service.key, packet.destination)
        )
    if cluster.is_for_services(packet.destination):
        built_in_reason = explain_built_in_address(packet.destination, cluster.service_cidr)
        if built_in_reason is not None:
            return Seen("not known", "unserved", built_in_reason)
        return Seen("timed out", "lost", no_such_service(packet.destination))
    if cluster.is_inside(packet.destination):
        return Seen("timed out", "lost", no_such_pod(packet.destination))
    return Seen("not known", "unserved", outside_of_cluster(destination))


def _has_port(service: Service, packet: Packet) -> bool:
    return any(
        (port.port, port.protocol) == (packet.destination_port, packet.protocol)
        for port in service.spec.ports
    )


def _explain_wrong_port(service: Service, packet: Packet) -> Words:
    """Return the explanation that a Service does not have this port and protocol."""
    port = packet.destination_port
    ports = service.spec.ports
    port_list = ", ".join(
        f"{service_port.port}/{service_port.protocol or 'TCP'}" for service_port in ports
    )
    hint = Words("", "")
    if any(service_port.target_port == port for service_port in ports):
        hint = Words(f"; {port} is the port of its Pods", f"；{port} 是其 Pod 的端口")
    elif any(service_port.node_port == port for service_port in ports):
        hint = Words(f"; {port} is its port on the nodes", f"；{port} 是它在节点上的端口")
    is_virtual = packet.destination in {service.spec.cluster_ip, *service.spec.cluster_ips}
    return wrong_port(
        service.key, f"{port}/{packet.protocol}", port_list, hint, is_virtual=is_virtual
    )
