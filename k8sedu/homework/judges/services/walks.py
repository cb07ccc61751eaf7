"""kube-proxy's rules as plain values, and what a node's kernel does with a packet.

A student's function receives the rules that kube-proxy's iptables mode generated for a cluster, as
dicts, and a list of numbers instead of random ones. The expected result comes from the model, which
follows the same rules, uses the same numbers, and is tested against recordings of the real
kube-proxy.

>>> walk(TINY_CLUSTER, "node-1", ["10.244.9.9", "10.96.0.7", 80], [0.9, 0.1])
['KUBE-SVC-LOLE4ISW44XBNF3G', 'KUBE-SEP-23NJSXDYUSXY5E7Q', '10.244.1.3:8080']

Source: `k8sedu.kube.proxy.iptables`.
Left out: the kernel's own chains and the table filter, which `seen` includes.
"""

from collections.abc import Sequence
from functools import lru_cache
from random import Random
from typing import Any

from k8sedu.kube.api import manifest
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.iptables.chains import ChainWalker
from k8sedu.kube.proxy.iptables.conditions import State
from k8sedu.kube.proxy.iptables.probability import SCALE
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.iptables.syntax import Parts, parse_rule
from k8sedu.kube.proxy.node import ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk, socket_text

type PlainPacket = Sequence[Any]
"""A TCP packet as [source, destination, port]."""

CLUSTER_IP_CHAINS = ("KUBE-SERVICES", "KUBE-SVC-", "KUBE-SEP-", "KUBE-MARK-MASQ")
"""The chains that a packet for a cluster IP passes through."""

TINY_CLUSTER = """\
kind: Deployment
apiVersion: apps/v1
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: main, image: nginx, ports: [{name: http, containerPort: 8080}]}]}
---
kind: Service
apiVersion: v1
metadata: {name: web}
spec: {clusterIP: 10.96.0.7, selector: {app: web}, ports: [{port: 80, targetPort: http}]}
"""
"""Three Pods behind one Service."""


@lru_cache(maxsize=64)
def load_proxy_cluster(text: str) -> ProxyCluster:
    """Create the cluster described by these manifests, and assign addresses. Do not modify the
    result, which is shared.
    """
    return ProxyCluster(manifest.load(text))


@lru_cache(maxsize=8)  # an exam sends many packets through the same rules
def _program_iptables(manifests: str, node: str) -> tuple[ProxyNode, Iptables]:
    proxy_node = load_proxy_cluster(manifests).node(node)
    mode = proxy_node.mode("iptables")
    assert isinstance(mode, Iptables)  # that mode was requested
    return proxy_node, mode


def rules(text: str, node: str) -> dict[str, list[dict[str, Any]]]:
    """Return chain → its rules, each with what it matches (`match`) and what it does: `jump`,
    `dnat` or `mark`.

    `match` may contain `source` and `not_source` (networks), `destination` and `port`, and
    `probability`.
    """
    _, mode = _program_iptables(text, node)
    chains = mode.ruleset().tables["nat"]
    rules = {
        chain: [_to_plain_rule(parse_rule(line)) for line in lines]
        for chain, lines in chains.items()
        if chain.startswith(CLUSTER_IP_CHAINS)
    }
    return {
        chain: [rule for rule in lines if rule.get("jump") != "KUBE-NODEPORTS"]
        for chain, lines in rules.items()
    }


def _to_plain_rule(parts: Parts) -> dict[str, Any]:
    match: dict[str, Any] = {}
    for option in parts.head:
        if option.name in ("-s", "-d"):
            name = {"-s": "source", "-d": "destination"}[option.name]
            match[f"not_{name}" if option.is_negated else name] = option.value
    for module in parts.modules:
        if module.value("--dport"):
            match["port"] = int(module.value("--dport"))
        if module.value("--probability"):
            match["probability"] = float(module.value("--probability"))
    if parts.target == "DNAT":
        endpoint = next(
            option.value for option in parts.options if option.name == "--to-destination"
        )
        return {"match": match, "dnat": endpoint}
    if parts.target == "MARK":
        return {"match": match, "mark": True}
    return {"match": match, "jump": parts.target}


class ScriptedRandom(Random):
    """A random generator that returns the given numbers in order, instead of random ones."""

    def __init__(self, numbers: Sequence[float]) -> None:
        super().__init__(0)
        self.numbers = list(numbers)

    def getrandbits(self, k: int, /) -> int:
        """Return the next number as an integer with `k` bits."""
        return min(int(self.numbers.pop(0) * SCALE), SCALE - 1) >> (31 - k)


def walk(text: str, node: str, asked: PlainPacket, draws: Sequence[float]) -> list[str]:
    """Return the chains that a packet passes through, beginning with KUBE-SERVICES, followed by its
    endpoint if it reaches one.
    """
    proxy_node, mode = _program_iptables(text, node)
    settings = proxy_node.settings
    walker = ChainWalker(
        mode.ruleset(), State(settings.is_local_address, ScriptedRandom(draws)), settings
    )
    result = walker.chain("nat", "KUBE-SERVICES", build_first_packet(asked), hook="PREROUTING")
    jumps = [
        step.verdict.removeprefix("jump ")
        for step in walker.steps
        if step.verdict.startswith("jump ")
    ]
    endpoint = socket_text(result.packet.destination, result.packet.destination_port)
    return [*jumps, endpoint] if result.verdict == "ACCEPT" else jumps


def build_first_packet(plain_packet: PlainPacket) -> Packet:
    """Return the first packet of a connection."""
    source, destination, port = plain_packet
    return Packet(source, 40_001, destination, port)


def follow_packet(
    text: str, node: str, plain_packet: PlainPacket, mode: str = "iptables", *, seed: int = 0
) -> Walk:
    """Follow a packet through a node whose rules were just written."""
    proxy_node = load_proxy_cluster(text).node(node, (mode,))  # type: ignore[arg-type]  # one of four names
    return route(build_first_packet(plain_packet), proxy_node, mode, rng=Random(seed))


def seen(text: str, node: str, asked: PlainPacket, mode: str = "iptables") -> list[str | None]:
    """Return [outcome, the sender's address that the endpoint sees]; the second is None if the
    packet does not arrive.

    >>> seen(TINY_CLUSTER, "node-1", ["10.244.1.9", "10.96.0.7", 80])
    ['delivered', '10.244.1.9']
    """
    path = follow_packet(text, node, asked, mode)
    return [path.outcome, path.arrived.source if path.arrived is not None else None]
