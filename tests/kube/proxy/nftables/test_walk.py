from collections.abc import Callable
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import EndpointSlice, Service
from k8sedu.kube.proxy.node import ProxyNode
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.settings import ProxySettings

Web = Callable[..., tuple[Service, EndpointSlice]]
ASKED = Packet("10.244.1.9", 40_000, "10.96.0.7", 80)
OUTSIDE = Packet("203.0.113.9", 40_000, "192.168.10.11", 30_080)


def node(*objects: Any, **settings: Any) -> ProxyNode:
    return ProxyNode(ProxySettings(local_value="10.244.0.0/16", **settings), ("nftables",), objects)


def walk(found: ProxyNode, packet: Packet, now_ms: int = 0, seed: int = 1) -> Walk:
    return found.mode("nftables").route(packet, rng=Random(seed), now_ms=now_ms)


def test_one_lookup(web: Web) -> None:
    """One lookup finds the Service, and a random number selects an endpoint."""
    found = walk(node(*web("10.244.1.5@node-1", "10.244.2.5")), ASKED)
    lookups = [step for step in found.steps if "@service-ips" in step.rule]
    assert [step.verdict for step in lookups] == ["goto service-SUSTUHLJ-default/web/tcp/http"]
    assert any(step.why.startswith("drew ") for step in found.steps)
    assert (found.outcome, found.service_port, found.answer) == (
        "delivered",
        "default/web:http",
        ASKED.answer(),
    )
    assert found.endpoint in {"10.244.1.5:8080", "10.244.2.5:8080"}


def test_known_connection(web: Web) -> None:
    """The second packet of a connection checks no rules, and goes to the same endpoint."""
    found = node(*web("10.244.1.5@node-1", "10.244.2.5"))
    ends = {walk(found, ASKED, seed=seed).endpoint for seed in range(20)}
    assert len(ends) == 1
    again = walk(found, ASKED)
    assert again.is_known
    assert [step.table for step in again.steps] == ["conntrack", "routing"]


def test_hairpin(web: Web) -> None:
    """If a Pod reaches itself through its Service, the packet is masqueraded."""
    found = walk(node(*web("10.244.1.9@node-1")), ASKED)
    assert found.is_masqueraded
    assert found.answer == ASKED.answer()


@pytest.mark.parametrize(("policy", "sees_client"), [("Cluster", False), ("Local", True)])
def test_node_port(web: Web, policy: str, *, sees_client: bool) -> None:
    """A client from outside is masqueraded at a node port, unless the external policy is Local."""
    found = walk(
        node(*web("10.244.1.5@node-1", node_port=30_080, externalTrafficPolicy=policy)), OUTSIDE
    )
    assert (found.outcome, not found.is_masqueraded, found.answer) == (
        "delivered",
        sees_client,
        OUTSIDE.answer(),
    )


def test_node_ports_on_the_main_address(web: Web) -> None:
    """Unlike in the other modes, a node port is only open on the node's main address."""
    found = walk(
        node(*web("10.244.1.5@node-1", node_port=30_080)),
        OUTSIDE._replace(destination="10.244.1.1"),
    )
    assert found.outcome == "unserved"


@pytest.mark.parametrize(
    ("packet", "outcome", "reason"),
    [
        (
            ASKED,
            "rejected",
            (
                "default/web:http has no endpoints in this node's rules: the packet is rejected, and"
                " the client gets an error immediately"
            ),
        ),
        (
            ASKED._replace(destination_port=81),
            "rejected",
            "10.96.0.7:81 has the address of a Service, but not one of its ports: the packet is rejected",
        ),
        (
            ASKED._replace(destination="10.96.0.99"),
            "dropped",
            "no Service has the address of 10.96.0.99:80: the packet is dropped",
        ),
        (
            ASKED._replace(destination="10.244.2.5"),
            "unserved",
            "no rule matches 10.244.2.5:80: the packet continues unchanged",
        ),
    ],
)
def test_refusals(web: Web, packet: Packet, outcome: str, reason: str) -> None:
    """The result of a rejected packet gives the reason that belongs to its last chain."""
    found = walk(node(*web(), service_cidrs=("10.96.0.0/12",)), packet)
    assert (found.outcome, found.reason.en) == (outcome, reason)


def test_local_policy_without_local_endpoints(web: Web) -> None:
    """With endpoints only on other nodes, packets from outside are silently dropped, and Pods in
    the cluster are served.
    """
    found = node(*web("10.244.2.5", node_port=30_080, externalTrafficPolicy="Local"))
    outside = walk(found, OUTSIDE)
    assert (outside.outcome, outside.service_port) == ("dropped", "default/web:http")
    assert walk(found, OUTSIDE._replace(source="10.244.1.9")).outcome == "delivered"


def test_source_ranges(web: Web) -> None:
    """A load balancer's address only accepts clients in its source ranges."""
    found = node(
        *web(
            "10.244.1.5@node-1",
            vip="203.0.113.80",
            type="LoadBalancer",
            loadBalancerSourceRanges=["198.51.100.0/24"],
        )
    )
    packet = Packet("198.51.100.7", 40_000, "203.0.113.80", 80)
    assert walk(found, packet).outcome == "delivered"
    shut = walk(found, packet._replace(source="192.0.2.7"))
    assert (shut.outcome, shut.service_port) == ("dropped", "default/web:http")
    assert "outside the load balancer source ranges" in shut.reason.en


def test_affinity(web: Web) -> None:
    """A client keeps its endpoint until the timeout after its last new connection; then a random
    one is chosen.
    """
    objects = web(
        *(f"10.244.1.{host}@node-1" for host in range(10, 30)), sessionAffinity="ClientIP"
    )
    found = node(*objects)
    first = walk(found, ASKED).endpoint
    again = {
        walk(found, ASKED._replace(source_port=port), 10_000_000, seed=port).endpoint
        for port in range(1, 20)
    }
    assert again == {first}
    assert not any(
        step.why.startswith("drew ")
        for step in walk(found, ASKED._replace(source_port=21), 20_000_000).steps
    )
    assert any(
        step.why.startswith("drew ")
        for step in walk(found, ASKED._replace(source_port=22), 30_800_000).steps
    )
    others = {
        walk(found, ASKED._replace(source=f"10.244.1.{host}"), seed=host).endpoint
        for host in range(100, 120)
    }
    assert len(others) > 1
