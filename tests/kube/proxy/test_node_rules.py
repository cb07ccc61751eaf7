"""Rules of Service routing that the kernel modes share, each with one Service and a few packets."""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Service
from k8sedu.kube.proxy.netfilter_path import choose_free_source_port
from k8sedu.kube.proxy.node import ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.ports import affinity_seconds_of, cluster_ip_of
from k8sedu.kube.proxy.settings import ProxySettings

SETTINGS = ProxySettings(local_value="10.244.0.0/16")
FROM_POD = Packet("10.244.1.9", 40_000, "10.96.0.7", 80)
FROM_OUTSIDE = Packet("203.0.113.9", 40_000, "192.168.10.11", 30_080)
each_mode = pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables"])


def send(node: ProxyNode, packet: Packet = FROM_POD, **options: Any) -> Walk:
    """Send a packet through the node's only mode."""
    (mode,) = node.modes
    return route(packet, node, mode, rng=Random(packet.source_port), **options)


@each_mode
def test_a_packet_to_a_pod_has_no_endpoint(web: Any, mode: Any) -> None:
    """No Service is involved, so it arrives unchanged."""
    packet = FROM_POD._replace(destination="10.244.2.5")
    walk = send(ProxyNode(SETTINGS, [mode], web("10.244.2.5")), packet)
    assert (walk.outcome, walk.endpoint, walk.service_port) == ("unserved", "", "")
    assert walk.arrived == packet


@each_mode
def test_a_known_connection_is_masqueraded_like_its_first_packet(web: Any, mode: Any) -> None:
    """The reply is for the client again as soon as conntrack has seen it."""
    node = ProxyNode(SETTINGS, [mode], web("10.244.2.5", node_port=30_080))
    first = send(node, FROM_OUTSIDE)
    second = send(node, FROM_OUTSIDE)
    assert (first.is_known, second.is_known) == (False, True)
    assert first.arrived == second.arrived
    assert second.arrived.source == "192.168.10.11"
    assert first.answer == second.answer == FROM_OUTSIDE.answer()
    assert first.back[0].packet.destination == "203.0.113.9"


@each_mode
@pytest.mark.parametrize(("protocol", "ip"), [("TCP", "10.244.2.5"), ("UDP", "10.244.2.6")])
def test_only_udp_leaves_a_removed_endpoint(web: Any, mode: Any, protocol: str, ip: str) -> None:
    """kube-proxy deletes its conntrack entry; an open TCP connection stays where it is."""
    packet = FROM_POD._replace(protocol=protocol)
    node = ProxyNode(SETTINGS, [mode], web("10.244.2.5", protocol=protocol))
    send(node, packet)
    node.put(*web("10.244.2.6", protocol=protocol))
    node.sync()
    assert send(node, packet).endpoint == f"{ip}:8080"


@each_mode
def test_a_client_outside_the_source_ranges_is_dropped(web: Any, mode: Any) -> None:
    """The reason names the ranges."""
    spec = {"type": "LoadBalancer", "loadBalancerSourceRanges": ["203.0.113.0/28"]}
    node = ProxyNode(SETTINGS, [mode], web("10.244.2.5", vip="198.51.100.1", **spec))
    inside = FROM_OUTSIDE._replace(destination="198.51.100.1", destination_port=80)
    assert send(node, inside).outcome == "delivered"
    walk = send(node, inside._replace(source="203.0.113.16"))
    assert walk.outcome == "dropped"
    assert "source ranges" in walk.reason.en


@pytest.mark.parametrize(("mode", "lookups"), [("iptables", 1), ("ipvs", 2)])
def test_the_cost_of_a_packet_is_its_rules_and_lookups(web: Any, mode: Any, lookups: int) -> None:
    """Conntrack takes one lookup, and IPVS another. Only rules have a number."""
    walk = send(ProxyNode(SETTINGS, [mode], web("10.244.2.5")), with_misses=True)
    rules = [step for step in walk.steps if step.number]
    assert walk.rules_asked == len(rules) + lookups


@each_mode
def test_nothing_is_served_before_the_first_sync(web: Any, mode: Any) -> None:
    """kube-proxy knows the Service, but the kernel does not."""
    node = ProxyNode(SETTINGS, [mode])
    node.put(*web("10.244.2.5"))
    assert send(node).outcome == "unserved"


def test_the_first_name_gets_a_disputed_virtual_server(web: Any) -> None:
    """The next Service takes over when that one is deleted."""
    services = {name: web("10.244.2.5", name=name) for name in "bac"}
    node = ProxyNode(SETTINGS, ["ipvs"], [item for pair in services.values() for item in pair])
    assert send(node).service_port == "default/a:http"
    node.drop(*services["a"])
    node.sync()
    assert send(node, FROM_POD._replace(source_port=1)).service_port == "default/b:http"


def test_the_affinity_to_an_endpoint_ends_with_its_chain(web: Any) -> None:
    """The kernel frees a list of clients that no rule uses. A copy keeps its own lists."""
    node = ProxyNode(SETTINGS, ["iptables"], web("10.244.2.5", sessionAffinity="ClientIP"))
    (chain,) = {step.chain for step in send(node).steps if step.chain.startswith("KUBE-SEP-")}
    recent = node.mode("iptables").recent
    before = recent.copy()
    node.put(*web("10.244.2.6", sessionAffinity="ClientIP"))
    node.sync()
    assert (before.clients(chain), recent.clients(chain)) == (("10.244.1.9",), ())


@pytest.mark.parametrize(("taken", "port"), [(2_000, 2_001), (65_534, 65_535), (65_535, 1_024)])
def test_a_taken_source_port_is_replaced_by_the_next(taken: int, port: int) -> None:
    """The search wraps around to the first unprivileged port."""
    packet = FROM_POD._replace(source_port=taken)
    assert choose_free_source_port(packet, lambda other: other != packet).source_port == port


def test_a_service_without_defaults_has_its_ip_and_three_hours_of_affinity() -> None:
    """A manifest may lack `clusterIPs` and `sessionAffinityConfig`."""
    spec = {"clusterIP": "10.96.0.7", "ipFamilies": ["IPv4"], "sessionAffinity": "ClientIP"}
    service = Service.of({"spec": spec})
    assert (cluster_ip_of(service, "IPv4"), affinity_seconds_of(service)) == ("10.96.0.7", 10_800)
