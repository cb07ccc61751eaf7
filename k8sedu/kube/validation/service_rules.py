"""Validation of Services: distinct ports, and a cluster IP that does not change.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (ValidateService).
Left out: rules for dual-stack addresses.
"""

from collections.abc import Iterator, Sequence
from typing import cast

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, duplicate, forbidden, invalid, required, unsupported
from k8sedu.kube.api.objects import ApiObject, Service, ServiceSpec
from k8sedu.kube.validation.endpoint_rules import CIDR, ip_problems, network_of
from k8sedu.kube.validation.pod_rules import labels_problems

type Problems = Iterator[Problem]
DAY_S = 86_400
DISTRIBUTIONS = ("PreferClose", "PreferSameZone", "PreferSameNode")


def service_problems(found: ApiObject) -> Problems:
    """Yield the errors in a Service."""
    spec = cast(Service, found).spec
    if not spec.ports and spec.type != "ExternalName" and spec.cluster_ip != "None":
        yield required("spec.ports")
    for index, port in enumerate(spec.ports):
        if not 0 < port.port < 65_536:
            yield invalid(
                f"spec.ports[{index}].port", port.port, "must be between 1 and 65535, inclusive"
            )
        if isinstance(port.target_port, int) and not 0 < port.target_port < 65_536:
            yield invalid(
                f"spec.ports[{index}].targetPort",
                port.target_port,
                "must be between 1 and 65535, inclusive",
            )
        if len(spec.ports) > 1 and not port.name:
            yield required(f"spec.ports[{index}].name")
        elif port.name and (problem := names.label_problem(port.name)):
            yield invalid(f"spec.ports[{index}].name", port.name, problem)
    if spec.cluster_ip not in {"", "None"}:
        yield from ip_problems(spec.cluster_ip, "spec.clusterIPs[0]")
    yield from duplicate_problems(
        [port.name for port in spec.ports if port.name], "spec.ports[{}].name"
    )
    # A port without a node port gets its index instead, so that it is not a duplicate.
    yield from duplicate_problems(
        [f"{port.protocol}:{port.node_port or index}" for index, port in enumerate(spec.ports)],
        "spec.ports[{}].nodePort",
    )
    yield from labels_problems(spec.selector, "spec.selector")
    yield from _validate_external_access(spec)
    yield from _validate_fields_for_type(spec)


def validate_distribution(item: ApiObject) -> Problems:
    """Yield an error for a Service with an unknown `trafficDistribution`."""
    distribution = item.spec.traffic_distribution if isinstance(item, Service) else None
    if distribution is None or distribution in DISTRIBUTIONS:
        return
    yield unsupported("spec.trafficDistribution", distribution, DISTRIBUTIONS)


def _validate_external_access(spec: ServiceSpec) -> Problems:
    """Yield the errors in external IPs, load balancer settings and the timeout of session
    affinity.
    """
    for index, ip in enumerate(spec.external_ips):
        yield from ip_problems(ip, f"spec.externalIPs[{index}]")
    if spec.load_balancer_source_ranges and spec.type != "LoadBalancer":
        yield forbidden(
            "spec.LoadBalancerSourceRanges", "may only be used when `type` is 'LoadBalancer'"
        )
    for name, value in (
        ("allocateLoadBalancerNodePorts", spec.allocate_load_balancer_node_ports),
        ("loadBalancerClass", spec.load_balancer_class),
    ):
        if value is not None and spec.type != "LoadBalancer":
            yield forbidden(f"spec.{name}", "may only be used when `type` is 'LoadBalancer'")
    for index, text in enumerate(map(str.strip, spec.load_balancer_source_ranges)):
        if network_of(text) is None:
            yield invalid(f"spec.LoadBalancerSourceRanges[{index}]", text, CIDR)
    client = spec.session_affinity_config and spec.session_affinity_config.client_ip
    if client and not 0 < client.timeout_seconds <= DAY_S:
        yield invalid(
            "spec.sessionAffinityConfig.clientIP.timeoutSeconds",
            client.timeout_seconds,
            f"must be greater than 0 and less than {DAY_S}",
        )


def _validate_fields_for_type(spec: ServiceSpec) -> Problems:
    """Yield the fields that a Service of this type must not have."""
    if spec.type == "ExternalName":
        if not spec.external_name:
            yield required("spec.externalName")
        if spec.cluster_ip:
            yield forbidden("spec.clusterIPs", "may not be set for ExternalName services")
    if spec.type in {"NodePort", "LoadBalancer"}:
        if spec.cluster_ip == "None":
            yield invalid(
                "spec.clusterIPs[0]", "None", f"may not be set to 'None' for {spec.type} services"
            )
        return
    for index, port in enumerate(spec.ports):
        if port.node_port:
            yield forbidden(
                f"spec.ports[{index}].nodePort", f"may not be used when `type` is '{spec.type}'"
            )
    if spec.external_traffic_policy and not spec.external_ips:
        yield invalid(
            "spec.externalTrafficPolicy",
            spec.external_traffic_policy,
            "may only be set for externally-accessible services",
        )


def service_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield an error if an update changes the cluster IP, which clients may already know."""
    new = cast(Service, found).spec
    before = cast(Service, old).spec
    keeps_cluster_ip = "ExternalName" not in {new.type, before.type}
    if keeps_cluster_ip and before.cluster_ip and new.cluster_ip != before.cluster_ip:
        yield invalid("spec.clusterIPs[0]", [new.cluster_ip], "may not change once set")


def duplicate_problems(values: Sequence[str], field: str) -> Problems:
    """Yield an error for each duplicate in a list. `{}` in `field` stands for its index."""
    for index, name in enumerate(values):
        if name in values[:index]:
            yield duplicate(field.format(index), name)


def service_warnings(service: Service) -> Iterator[str]:
    """Yield the warnings about fields that a headless or an external Service ignores.

    >>> spec = {"clusterIP": "None", "externalIPs": ["192.0.2.1"]}
    >>> list(service_warnings(Service.of({"spec": spec})))
    ['spec.externalIPs is ignored for headless services']
    """
    spec = service.spec
    if spec.cluster_ip == "None":
        if spec.external_ips:
            yield "spec.externalIPs is ignored for headless services"
        if spec.session_affinity not in {"", "None"}:
            yield "spec.SessionAffinity is ignored for headless services"
    if spec.type == "ExternalName" and spec.external_ips:
        yield 'spec.externalIPs is ignored when spec.type is "ExternalName"'
