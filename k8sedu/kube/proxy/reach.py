"""Finds out why a request does not reach the rules of any node: the target's name cannot be
resolved, or there is no route to the target's address.

A Service has a name and an address only inside the cluster: clients outside cannot use the
cluster's DNS, and routers outside have no routes to the cluster's networks. To expose a Service
outside the cluster, you need a port on the nodes or a load balancer in front of them.

A result is a `Seen`: what the client sees, what became of the packet, and why.

Source: Kubernetes' documentation, "Service" (publishing Services), "DNS for Services and Pods".
"""

from collections.abc import Mapping
from ipaddress import ip_address, ip_network

from k8sedu.kube.api.matching.network_policy import Decision, NetworkPolicies, Party
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.services.dns import ZONE
from k8sedu.kube.apiserver.services.resolver import (
    INTERNET_IP,
    assumed_server,
    depends_on_address,
    is_on_internet,
    resolver_of,
)
from k8sedu.kube.proxy.addressing import Client, Target
from k8sedu.kube.proxy.client_result import RequestContext, Seen
from k8sedu.kube.proxy.client_result_reasons import (
    describe_blocked_egress,
    dns_is_assumed,
    explain_blocked_dns,
    explain_dns_without_egress,
    explain_external_localhost,
    explain_internal_address,
    explain_internal_name,
    explain_pod_localhost,
    explain_policy_denial,
    other_dns,
    unknown_address,
)
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.external_names import ExternalName
from k8sedu.kube.proxy.listening import is_listening
from k8sedu.language import Words

NODE_LOCAL_DNS = "169.254.20.10"
"""The usual address of NodeLocal DNSCache, which also knows the names of Services."""
_DNS_IP_OFFSET = 10
"""By convention, the DNS Service has the tenth cluster IP."""


def is_outside(client: Client, cluster: ProxyCluster) -> bool:
    """Return whether the client is neither a Pod nor a node."""
    return not cluster.is_inside(client.ip)


def guess_service_namespace(text: str, cluster: ProxyCluster) -> str:
    """If only one Service has this name, return its namespace, otherwise `default`. A client
    outside the cluster has no namespace of its own, so this namespace is used for its lookups.
    """
    without_scheme = text.partition("://")[2] or text
    host = without_scheme.partition(":")[0].partition("/")[0]
    namespaces = [namespace for namespace, service in cluster.services if service == host]
    return namespaces[0] if len(namespaces) == 1 else "default"


def observe_external_target(request: RequestContext, external: ExternalName) -> Seen:
    """Return what the client sees if the manifests do not describe the target."""
    is_cluster_name = bool(external.alias) or external.name.endswith(f".{ZONE}")
    if is_cluster_name and is_outside(request.client, request.cluster):
        kind = "ExternalName" if external.alias else "ClusterIP"
        return Seen(
            "no such name",
            "unresolved",
            explain_internal_name(external.alias or external.name, kind, Words("", "")),
        )
    return (
        _check_dns_access(request, is_cluster_name=is_cluster_name)
        or _check_internet_egress(request, external)
        or Seen("alias" if external.alias else "not known", "unserved", external.reason)
    )


def _check_internet_egress(request: RequestContext, external: ExternalName) -> Seen | None:
    """Return what a client sees if an egress policy keeps it from a host on the internet."""
    pod = request.cluster.pod_at(request.client.ip)
    namespaces = {namespace for namespace, _ in request.cluster.services}
    if pod is None or not external.port or not is_on_internet(external.name, namespaces):
        return None
    policies = _enforced_policies(request)
    decision = policies.ask(Party.of(pod), Party(INTERNET_IP), external.port, external.protocol)
    if depends_on_address(pod, policies, external.port, external.protocol):
        return Seen("not known", "unknown", unknown_address(external.name))
    if decision.is_allowed:
        return None
    explanation = _explain_blocked_egress(request, external.name, decision)
    return Seen("timed out", "dropped", explain_policy_denial(decision.names, explanation))


def _enforced_policies(request: RequestContext) -> NetworkPolicies:
    return request.policies if request.are_enforced else NetworkPolicies()


def _explain_blocked_egress(request: RequestContext, server: str, decision: Decision) -> Words:
    has_rules = any(policy.spec.egress for policy in decision.against)
    return describe_blocked_egress(
        request.client.name, server, has_rules=has_rules, is_about_port=decision.is_about_port
    )


def enter_target_node(
    client: Client, target: Target, cluster: ProxyCluster
) -> tuple[Client, Target]:
    """Return the client and the target as a node sees them if the request is for the node's own
    address. The rules of that node apply, not those of the client's node.

    Flannel, Calico and kindnet all replace the source of a Pod's request to another node with
    the address of the Pod's own node.
    """
    machine = cluster.machine_at(target.ip)
    if machine is None:
        return client, target
    target = target.at(machine.ip, target.port)
    if machine.name == client.node:
        return client, target
    sender = cluster.machines[client.node].ip if cluster.pod_at(client.ip) is not None else ""
    return client.at(machine.name, sender=sender), target


def find_early_outcome(request: RequestContext) -> Seen | None:
    """Return why a request does not reach a node's rules, or None if the request reaches them."""
    target = request.target
    cluster = request.cluster
    if ip_address(target.ip).is_loopback and cluster.machine_at(request.client.ip) is None:
        return _observe_loopback(request)
    is_service_name = target.name.endswith(f".svc.{ZONE}")
    if not is_outside(request.client, cluster):
        is_pod_name = cluster.pod_at(target.ip) is not None and target.name != target.ip
        needs_dns = is_service_name or is_pod_name
        return _check_dns_access(request, is_cluster_name=True) if needs_dns else None
    # A client outside can use neither a Service's name, nor a cluster IP, nor a Pod's address.
    service = cluster.service_at(target.ip)
    if service is not None and is_service_name:
        kind = service.spec.type or "ClusterIP"
        return Seen(
            "no such name",
            "unresolved",
            explain_internal_name(service.key, kind, _suggest_external_access(service, cluster)),
        )
    if cluster.is_for_services(target.ip):
        address_kind = (
            Words(f"the cluster IP of {service.key}", f" {service.key} 的集群 IP")
            if service
            else Words("a cluster IP", "集群 IP")
        )
        return Seen("timed out", "lost", explain_internal_address(target.ip, address_kind))
    if cluster.machine_at(target.ip) is None and cluster.is_inside(target.ip):
        return Seen(
            "timed out",
            "lost",
            explain_internal_address(target.ip, Words("the address of a Pod", " Pod 的地址")),
        )
    return None


def _observe_loopback(request: RequestContext) -> Seen:
    """Return the result for a loopback address that does not belong to a node."""
    pod = request.cluster.pod_at(request.client.ip)
    port = f"{request.target.port}/{request.target.protocol}"
    if pod is None:
        return Seen("not known", "unserved", explain_external_localhost(request.client.name))
    is_open = is_listening(pod, request.target.port, request.target.protocol)
    reason = explain_pod_localhost(pod.key, port, is_open=is_open)
    if is_open is None:
        return Seen("not known", "unserved", reason)
    if is_open:
        return Seen("answered", "unserved", reason)
    return Seen("refused", "refused", reason)


def _suggest_external_access(service: Service, cluster: ProxyCluster) -> Words:
    """Return the text that explains how a client outside the cluster can reach the Service."""
    port = next((port.node_port for port in service.spec.ports if port.node_port), 0)
    if not port and service.spec.type == "LoadBalancer":
        return Words(
            "; the address of its load balancer is not in the manifests",
            "；它的负载均衡器的地址不在清单（manifest）中",
        )
    if not port:
        return Words(
            "; type NodePort or LoadBalancer would expose it",
            "；NodePort 或 LoadBalancer 类型才会对外开放",
        )
    example = f"{next(iter(cluster.machines))}:{port}"
    if is_pending(service):
        return Words(
            "; its load balancer has no address yet (EXTERNAL-IP <pending>), but you can use"
            f" port {port} of any node: {example}",
            "；它的负载均衡器还没有地址（EXTERNAL-IP <pending>），但可以访问任一节点的端口"
            f" {port}：{example}",
        )
    return Words(
        f"; outside the cluster, use port {port} of any node, such as {example}",
        f"；在集群之外应访问任一节点的端口 {port}，例如 {example}",
    )


def _check_dns_access(request: RequestContext, *, is_cluster_name: bool) -> Seen | None:
    """Return the error that a Pod gets if it reaches no DNS server that knows the name."""
    cluster = request.cluster
    client = cluster.pod_at(request.client.ip)
    if client is None:
        return None
    dns_servers = [
        Party.of(pod)
        for pod in cluster.pods.values()
        if pod.labels.get("k8s-app") == "kube-dns" and pod.status.pod_ip
    ]
    resolver = resolver_of(
        client,
        _enforced_policies(request),
        dns_servers or [assumed_server(cluster.pod_network)],
        addresses={NODE_LOCAL_DNS, str(ip_network(cluster.service_cidr)[_DNS_IP_OFFSET])},
    )
    if resolver.knows_cluster or (resolver.is_answered and not is_cluster_name):
        return None
    reason = _explain_dns_failure(request, resolver.decision, is_assumed=not dns_servers)
    return Seen("no such name", "unresolved", reason)


def _explain_dns_failure(request: RequestContext, decision: Decision, *, is_assumed: bool) -> Words:
    """Explain why a client's queries fail. `is_assumed` means that the manifests have no DNS
    server, so the usual one was assumed.
    """
    name = request.target.name
    if decision.is_allowed:
        return other_dns(request.client.name, name)
    has_rules = any(policy.spec.egress for policy in decision.against)
    if decision.direction == "Egress" and not has_rules:
        return explain_dns_without_egress(
            decision.names, _explain_blocked_egress(request, "the DNS server", decision), name
        )
    reason = explain_blocked_dns(decision.names, request.client.name, name)
    return dns_is_assumed(reason) if is_assumed else reason


def is_pending(service: Service) -> bool:
    """Return whether a Service of a real cluster is waiting for its load balancer. For a
    hand-written manifest, this is unknown, so the answer is no.
    """
    return (
        service.spec.type == "LoadBalancer"
        and bool(service.metadata.uid)  # only an API server assigns a UID
        and not _load_balancer_ingress(service)
    )


def _load_balancer_ingress(service: Service) -> tuple[Mapping[str, str], ...]:
    """Return the load balancer's addresses and names."""
    if not service.status:
        return ()
    return tuple(service.status.get("loadBalancer", {}).get("ingress") or ())


def through_the_load_balancer(client: Client, target: Target, cluster: ProxyCluster) -> Target:
    """Return the target for a client outside that uses a Service's name, if the Service has a load
    balancer: the load balancer's address, or the port of a node behind it.
    """
    service = cluster.service_at(target.ip)
    if (
        service is None
        or service.spec.type != "LoadBalancer"
        or target.name == target.ip  # the client used an address, not a name
        or not is_outside(client, cluster)
    ):
        return target
    if is_pending(service):
        return target
    ip = next(
        (ingress["ip"] for ingress in _load_balancer_ingress(service) if ingress.get("ip")), ""
    )
    port = next((port.node_port for port in service.spec.ports if port.port == target.port), 0)
    if not ip and not port:
        return target
    name = f"the load balancer of {service.key}"
    return (
        Target(ip, target.port, target.protocol, name)
        if ip
        else Target(cluster.machine(client.node).ip, port, target.protocol, name)
    )
