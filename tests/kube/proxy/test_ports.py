from typing import Any

import pytest

from k8sedu.kube.api.objects import Service
from k8sedu.kube.proxy.ports import ServicePort, cluster_ip_of, service_ports
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.validation.defaults import with_defaults

V4, V6 = ProxySettings(), ProxySettings(ip_family="IPv6")


def service(
    status: Any = None, labels: Any = None, annotations: Any = None, **spec: Any
) -> Service:
    metadata = {
        "name": "web",
        "namespace": "default",
        "labels": labels or {},
        "annotations": annotations or {},
    }
    spec = {"clusterIP": "10.96.0.7", "ports": [{"port": 80}]} | spec
    return with_defaults(Service.of({"metadata": metadata, "spec": spec, "status": status}))


def only(found: Service, settings: ProxySettings = V4) -> ServicePort:
    (made,) = service_ports(found, settings).values()
    return made


@pytest.mark.parametrize(
    ("spec", "labels"),
    [
        ({"clusterIP": "None"}, {}),
        ({"clusterIP": ""}, {}),
        ({"type": "ExternalName", "externalName": "example.com"}, {}),
        ({}, {"service.kubernetes.io/headless": ""}),
        ({}, {"service.kubernetes.io/service-proxy-name": "other"}),
    ],
)
def test_no_rule_for_it(spec: dict[str, Any], labels: dict[str, str]) -> None:
    """Headless Services, ExternalName Services and Services for a different proxy have no rules."""
    assert service_ports(service(labels=labels, **spec), V4) == {}


def test_two_families() -> None:
    """The proxy of each IP family treats a dual-stack Service as a single-stack one with the
    address of its family.
    """
    both = service(
        clusterIPs=["10.96.0.7", "fd00::7"],
        ipFamilies=["IPv4", "IPv6"],
        externalIPs=["203.0.113.1", "2001:db8::1"],
    )
    assert (only(both).cluster_ip, only(both).external_ips) == ("10.96.0.7", ("203.0.113.1",))
    assert (only(both, V6).cluster_ip, only(both, V6).external_ips) == ("fd00::7", ("2001:db8::1",))
    assert cluster_ip_of(service(), "IPv6") == ""
    assert service_ports(service(), V6) == {}


def test_addresses_of_the_load_balancer() -> None:
    """Only addresses that packets still have count: no hostnames, and no addresses of a load
    balancer that rewrites them itself.
    """
    ingress = [
        {"ip": "203.0.113.1"},
        {"hostname": "lb.example.com"},
        {"ip": "203.0.113.2", "ipMode": "Proxy"},
        {"ip": "203.0.113.3", "ipMode": "VIP"},
    ]
    found = only(service(status={"loadBalancer": {"ingress": ingress}}, type="LoadBalancer"))
    assert found.load_balancer_vips == ("203.0.113.1", "203.0.113.3")


def test_policies() -> None:
    """The external policy Local only applies to Services with external access; health checks belong
    to load balancers with this policy.
    """
    assert not only(service(externalTrafficPolicy="Local")).is_external_local
    assert only(service(externalTrafficPolicy="Local", type="NodePort")).is_external_local
    assert (
        only(
            service(externalTrafficPolicy="Local", type="NodePort", healthCheckNodePort=32_000)
        ).health_check_node_port
        == 0
    )
    assert (
        only(
            service(externalTrafficPolicy="Local", type="LoadBalancer", healthCheckNodePort=32_000)
        ).health_check_node_port
        == 32_000
    )


def test_affinity() -> None:
    """The session affinity timeout is three hours by default, and there is none without session
    affinity.
    """
    assert only(service(sessionAffinity="ClientIP")).affinity_seconds == 10_800
    config = {"clientIP": {"timeoutSeconds": 60}}
    assert (
        only(service(sessionAffinity="ClientIP", sessionAffinityConfig=config)).affinity_seconds
        == 60
    )
    assert only(service()).affinity_seconds == 0


def test_the_older_annotation_counts() -> None:
    """If two annotations configure topology hints, the older one takes precedence."""
    both = {
        "service.kubernetes.io/topology-aware-hints": "disabled",
        "service.kubernetes.io/topology-mode": "Auto",
    }
    assert only(service(annotations=both)).hints == "disabled"


def test_source_ranges() -> None:
    """Source ranges may have spaces around them, and only those of the IP family count."""
    found = only(
        service(type="LoadBalancer", loadBalancerSourceRanges=[" 1.2.3.4/28", "2001:db8::/64"])
    )
    assert found.load_balancer_source_ranges == ("1.2.3.0/28",)
