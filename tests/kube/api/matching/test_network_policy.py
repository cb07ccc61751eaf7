from typing import Any

import pytest

from k8sedu.kube.api.matching.network_policy import NetworkPolicies, NetworkPolicyError, Party
from k8sedu.kube.api.objects import Namespace, NetworkPolicy, Pod


def party(ip: str, namespace: str = "shop", node: str = "n1", **labels: str) -> Party:
    """Return a Pod that declares port 6379 as `redis`."""
    container = {"name": "c", "ports": [{"name": "redis", "containerPort": 6379}]}
    found = {
        "metadata": {"name": ip, "namespace": namespace, "labels": labels},
        "spec": {"nodeName": node, "containers": [container]},
    }
    return Party(ip, Pod.of(found))


DB = party("10.0.1.2", app="db")
WEB = party("10.0.1.3", app="web")
ELSEWHERE = party("10.0.2.3", "ops", "n2", app="web")
OUTSIDE = Party("172.17.1.9")


def policies(**spec: Any) -> NetworkPolicies:
    """Return a policy that selects the database, in a cluster whose namespace `ops` has a label."""
    whole = {"podSelector": {"matchLabels": {"app": "db"}}} | spec
    policy = NetworkPolicy.of({"metadata": {"name": "p", "namespace": "shop"}, "spec": whole})
    return NetworkPolicies(
        [policy, Namespace.of({"metadata": {"name": "ops", "labels": {"team": "ops"}}})]
    )


@pytest.mark.parametrize(
    ("peer", "allowed"),
    [
        ({"podSelector": {}}, {"web"}),
        ({"podSelector": {"matchLabels": {"app": "web"}}}, {"web"}),
        ({"namespaceSelector": {}}, {"web", "elsewhere"}),
        ({"namespaceSelector": {"matchLabels": {"team": "ops"}}}, {"elsewhere"}),
        ({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}}, {"web"}),
        (
            {
                "namespaceSelector": {"matchLabels": {"team": "ops"}},
                "podSelector": {"matchLabels": {"app": "cron"}},
            },
            set(),
        ),
        ({"ipBlock": {"cidr": "172.17.0.0/16"}}, {"outside"}),
        ({"ipBlock": {"cidr": "172.17.0.0/16", "except": ["172.17.1.0/24"]}}, set()),
        ({"ipBlock": {"cidr": "0.0.0.0/0"}}, {"web", "elsewhere", "outside"}),
    ],
)
def test_peers(peer: dict[str, Any], allowed: set[str]) -> None:
    """A peer is selected by its labels, by those of its namespace, by both together, or by its
    address.
    """
    found = policies(ingress=[{"from": [peer]}])
    asking = {"web": WEB, "elsewhere": ELSEWHERE, "outside": OUTSIDE}
    assert {
        name for name, client in asking.items() if found.ask(client, DB, 6379).is_allowed
    } == allowed


@pytest.mark.parametrize(
    ("ports", "port", "protocol", "is_allowed"),
    [
        ([], 80, "TCP", True),
        ([{"port": 6379}], 6379, "TCP", True),
        ([{"port": 6379}], 6379, "UDP", False),
        ([{"port": 6379}], 80, "TCP", False),
        ([{"port": "redis"}], 80, "TCP", False),
        ([{"protocol": "UDP"}], 53, "UDP", True),
        ([{"port": 6000, "endPort": 7000}], 6379, "TCP", True),
        ([{"port": 6000, "endPort": 6378}], 6379, "TCP", False),
        ([{"port": "redis"}], 6379, "TCP", True),
        ([{"port": "http"}], 6379, "TCP", False),
        ([{"port": 80}, {"port": 6379}], 6379, "TCP", True),
    ],
)
def test_ports(ports: list[dict[str, Any]], port: int, protocol: str, is_allowed: bool) -> None:
    """A port is given by number, by range, or by its name in the target Pod; by default, all ports
    are allowed.
    """
    decision = policies(ingress=[{"ports": ports}]).ask(WEB, DB, port, protocol)
    assert (decision.is_allowed, decision.is_about_port) == (is_allowed, not is_allowed)


def test_directions() -> None:
    """An ingress policy does not affect egress, one with egress rules affects both, and the
    client's policies count, too.
    """
    assert policies().ask(DB, WEB, 80).is_allowed
    closed = policies(policyTypes=["Egress"]).ask(DB, WEB, 80)
    assert (closed.is_allowed, closed.direction, closed.names) == (False, "Egress", "shop/p")
    both = policies(
        egress=[{"to": [{"ipBlock": {"cidr": "172.17.0.0/16"}}], "ports": [{"port": 5978}]}]
    )
    assert not both.ask(WEB, DB, 6379).is_allowed
    assert both.ask(DB, OUTSIDE, 5978).is_allowed
    assert not both.ask(DB, OUTSIDE, 443).is_allowed
    assert not both.ask(DB, WEB, 5978).is_allowed


def test_policies_add_up() -> None:
    """If several policies select a Pod, it is sufficient that one allows the traffic; a policy that
    selects no Pod has no effect.
    """
    deny = NetworkPolicy.of(
        {
            "metadata": {"name": "deny", "namespace": "shop"},
            "spec": {"podSelector": {}, "policyTypes": ["Ingress"]},
        }
    )
    allow = NetworkPolicy.of(
        {
            "metadata": {"name": "allow", "namespace": "shop"},
            "spec": {"ingress": [{"from": [{"podSelector": {}}]}]},
        }
    )
    other = NetworkPolicy.of(
        {"metadata": {"name": "other", "namespace": "ops"}, "spec": {"policyTypes": ["Ingress"]}}
    )
    assert NetworkPolicies().ask(WEB, DB, 80).is_allowed
    assert NetworkPolicies([other]).ask(WEB, DB, 80).is_allowed
    assert not NetworkPolicies([deny]).ask(WEB, DB, 80).is_allowed
    assert NetworkPolicies([deny, allow]).ask(WEB, DB, 80).is_allowed
    assert NetworkPolicies([deny, allow]).ask(ELSEWHERE, DB, 80).against == (deny, allow)


def test_a_namespace_that_nobody_describes() -> None:
    """If the labels of a namespace are unknown and would decide, the result says so."""
    somewhere = party("10.0.3.3", "dev", app="web")
    labelled = policies(
        ingress=[{"from": [{"namespaceSelector": {"matchLabels": {"team": "dev"}}}]}]
    ).ask(somewhere, DB, 6379)
    assert (labelled.is_allowed, labelled.unknown_namespace) == (False, "dev")
    named = policies(
        ingress=[
            {
                "from": [
                    {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "dev"}}}
                ]
            }
        ]
    )
    assert named.ask(somewhere, DB, 6379).is_allowed
    assert (
        policies(ingress=[{"ports": [{"port": 80}]}]).ask(somewhere, DB, 6379).unknown_namespace
        == ""
    )


def test_who_cannot_be_kept_out() -> None:
    """Policies never block traffic of a Pod to itself or from its own node; other nodes are not
    exempt.
    """
    deny = policies(policyTypes=["Ingress", "Egress"])
    assert deny.ask(DB, DB, 6379).is_allowed
    assert deny.ask(Party("192.168.10.11", node="n1"), DB, 6379).is_allowed
    assert deny.ask(DB, Party("192.168.10.11", node="n1"), 10250).is_allowed
    assert not deny.ask(Party("192.168.10.12", node="n2"), DB, 6379).is_allowed


def test_a_client_behind_a_node() -> None:
    """If a node replaces the client's address with its own, ingress rules see the node, and egress
    rules still the client.
    """
    node = Party("192.168.10.12", node="n2")
    guarded = policies(ingress=[{"from": [{"podSelector": {}}]}])
    assert guarded.ask(WEB, DB, 6379).is_allowed
    assert not guarded.ask(WEB, DB, 6379, seen_as=node).is_allowed
    assert policies(policyTypes=["Egress"]).ask(DB, WEB, 80, seen_as=node).direction == "Egress"


def test_a_network_that_is_none() -> None:
    """An invalid IP block raises an error of one sentence."""
    with pytest.raises(NetworkPolicyError, match=r"is '10.0.0.0/33', expected a network such as"):
        policies(ingress=[{"from": [{"ipBlock": {"cidr": "10.0.0.0/33"}}]}]).ask(WEB, DB, 80)
