"""Tests that the tasks about NetworkPolicies mean "only" and "cannot" exactly."""

from typing import Any

import pytest
import yaml

from k8sedu import kube
from k8sedu.kube.practice.attempt import State
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import Verdict, draw, prepare_task_cluster

SEED = 1


def app(name: str) -> str:
    """Return a field that selects the Pods of an application."""
    return f"podSelector: {{matchLabels: {{app: {name}}}}}"


def where(key: str, operator: str, *values: str, field: str = "podSelector") -> str:
    """Return a field with a selector that has one expression."""
    rule = f"key: {key}, operator: {operator}, values: {list(values)}"
    return f"{field}: {{matchExpressions: [{{{rule}}}]}}"


def rule(side: str, peer: str, *ports: str) -> str:
    """Return a rule. `side` is "from" or "to"."""
    peers = f"[{{{peer}}}]" if peer else "[]"
    return f"{{{side}: {peers}, ports: [{', '.join(f'{{{port}}}' for port in ports)}]}}"


def ingress(selector: str, *rules: str) -> str:
    """Return the spec of a policy for ingress."""
    return f"{{{selector}, ingress: [{', '.join(rules)}]}}"


def egress(selector: str, *rules: str) -> str:
    """Return the spec of a policy for egress."""
    return f"{{{selector}, policyTypes: [Egress], egress: [{', '.join(rules)}]}}"


def judged(name: str, *specs: str, first: str = "") -> Verdict:
    """Judge some policies, which are in the namespace of the protected application."""
    namespace = "data" if name == "both-not-either" else "default"
    documents: list[Any] = [
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": f"p{number}", "namespace": namespace},
            "spec": yaml.safe_load(spec),
        }
        for number, spec in enumerate(specs)
    ]
    files = {"mine.yaml": yaml.safe_dump_all(documents)}
    return kube.solves(name, f"{first}\napply -f mine.yaml", seed=SEED, files=files)


SHOP = rule("from", app("shop"))
NAME = "kubernetes.io/metadata.name"
ADS = "ads cannot reach vault"
PODS = "other Pods cannot reach vault"
OUTSIDE = "outside addresses cannot reach vault"
FREE = "other applications are not restricted"
DOORS = {
    "a port for all": ([SHOP, rule("from", "", "port: 8200")], [ADS, PODS, OUTSIDE]),
    "UDP for ads": ([SHOP, rule("from", app("ads"), "protocol: UDP")], [ADS, PODS]),
    "a future label": ([rule("from", where("app", "In", "shop", "cart"))], [PODS]),
    "a future namespace": (
        [SHOP, rule("from", where(NAME, "In", "ops", field="namespaceSelector"))],
        [PODS],
    ),
    "an unused Pod address": ([SHOP, rule("from", "ipBlock: {cidr: 10.244.3.96/28}")], [ADS, PODS]),
    "the internet": (
        [SHOP, rule("from", "ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8]}")],
        [OUTSIDE],
    ),
    "only the Service's port": ([rule("from", app("shop"), "port: 80")], []),
}


@pytest.mark.parametrize(("rules", "failed"), DOORS.values(), ids=DOORS)
def test_the_door_is_for_one_application(rules: list[str], failed: list[str]) -> None:
    """Every port, protocol, label, namespace and address that a rule names is tried."""
    assert list(judged("one-door", ingress(app("vault"), *rules)).failed) == failed


def test_the_door_must_fit_the_next_pod() -> None:
    """An address, a hash, or a label on a single Pod works only until the Pod is replaced."""
    pod = State(prepare_task_cluster(draw(find("one-door"), SEED), seed=SEED)).ready("shop-")[0]
    version = pod["metadata"]["labels"]["pod-template-hash"]
    for peer in (
        f"ipBlock: {{cidr: {pod['status']['podIP']}/32}}",
        where("pod-template-hash", "In", version),
        where("pass", "In", "mine"),
    ):
        spec = ingress(app("vault"), rule("from", peer))
        verdict = judged("one-door", spec, first="label pods -l app=shop pass=mine")
        assert "shop can reach vault" in verdict.failed
        assert "The policies do not let the next Pod of shop reach vault" in str(verdict)


def test_a_new_label_in_the_template_may_open_the_door() -> None:
    """The next Pod has that label, too."""
    change = (
        """patch deployment shop -p '{"spec":{"template":{"metadata":{"labels":{"a":"b"}}}}}'"""
    )
    spec = ingress(app("vault"), rule("from", where("a", "In", "b")))
    assert judged("one-door", spec, first=change).failed == ()


def test_the_door_must_not_wall_in_the_neighbors() -> None:
    """An empty `podSelector` also isolates the other Pods."""
    assert judged("one-door", ingress("podSelector: {}", SHOP)).failed == (FREE,)


FILES = rule("to", app("files"), "port: 9000")
UDP = "port: 53, protocol: UDP"
DNS = rule("to", "", UDP, "port: 53")
SYSTEM = where(NAME, "In", "kube-system", field="namespaceSelector")
PORTS_OUT, PODS_OUT, INTERNET = (
    f"converter cannot reach {what}, except for DNS"
    for what in ("other ports of files", "other Pods", "outside addresses")
)
WAYS = {
    "DNS anywhere": ([FILES, DNS], []),
    "DNS by name": ([FILES, rule("to", SYSTEM, "port: dns, protocol: UDP", "port: dns-tcp")], []),
    "DNS without UDP": ([FILES, rule("to", "", "port: 53")], ["converter can reach files:9000"]),
    "DNS without TCP": ([FILES, rule("to", "", UDP)], ["large DNS answers still arrive"]),
    "more ports": (
        [FILES, rule("to", "", UDP, "port: 53", "port: 22")],
        [PORTS_OUT, PODS_OUT, INTERNET],
    ),
    "a range from 53": ([FILES, rule("to", SYSTEM, f"{UDP}, endPort: 54", "port: 53")], [PODS_OUT]),
    "all of kube-system": ([FILES, rule("to", SYSTEM)], [PODS_OUT]),
    "a port name": ([FILES, DNS, rule("to", "", "port: metrics")], [PODS_OUT]),
    "one host": ([FILES, DNS, rule("to", "ipBlock: {cidr: 198.51.100.7/32}")], [INTERNET]),
    "all ports of files": ([rule("to", app("files")), DNS], [PORTS_OUT]),
}


@pytest.mark.parametrize(("rules", "failed"), WAYS.values(), ids=WAYS)
def test_only_dns_is_another_way_out(rules: list[str], failed: list[str]) -> None:
    """Port 53 may be open to everything, as in the usual exam answer, but no other port."""
    assert list(judged("no-way-out", egress(app("converter"), *rules)).failed) == failed


def test_the_way_out_stays_open_for_others() -> None:
    """The policy spares the one client that is tested, but cuts off two other applications."""
    spec = egress(where("app", "NotIn", "office"), FILES, DNS)
    assert judged("no-way-out", spec).failed == (FREE,)


ORDERS = f"{app('orders')}, {where(NAME, 'In', 'shop', field='namespaceSelector')}"
NOT_THERE = where(NAME, "NotIn", "data", "default", "newcomers", field="namespaceSelector")
PORTS_IN = "orders cannot reach other ports of db"
CLIENTS = {
    "a range": (rule("from", ORDERS, "port: 3000, endPort: 9000"), PORTS_IN),
    "SCTP, too": (rule("from", ORDERS, "port: 3306", "port: 3306, protocol: SCTP"), PORTS_IN),
    "a deny list": (
        rule("from", f"{app('orders')}, {NOT_THERE}", "port: 3306"),
        "other Pods cannot reach db",
    ),
}


@pytest.mark.parametrize(("allowed", "failed"), CLIENTS.values(), ids=CLIENTS)
def test_the_database_has_one_client_and_one_port(allowed: str, failed: str) -> None:
    """A rule that lets in the right client must let in nothing else."""
    assert judged("both-not-either", ingress(app("db"), allowed)).failed == (failed,)


def test_a_default_deny_and_a_new_namespace_label_protect_the_database() -> None:
    """The default deny passes if another policy keeps the neighbor's port open."""
    team = f"{app('orders')}, {where('team', 'In', 'x', field='namespaceSelector')}"
    specs = [ingress("podSelector: {}"), ingress(app("db"), rule("from", team, "port: 3306"))]
    label = "label namespace shop team=x"
    assert FREE in judged("both-not-either", *specs, first=label).failed
    cache = ingress(app("cache"), rule("from", "namespaceSelector: {}", "port: 6379"))
    assert judged("both-not-either", *specs, cache, first=label).failed == ()
