import json
import re
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.proxy.backends import Backend, choose
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.iptables.proxier import Iptables, Sync
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.walk import Kernel, follow
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.proxy.sim import simulate

UNORDERED = {
    "nat": {"KUBE-SERVICES", "KUBE-NODEPORTS"},
    "filter": {"KUBE-SERVICES", "KUBE-EXTERNAL-SERVICES", "KUBE-NODEPORTS", "KUBE-PROXY-FIREWALL"},
}
"""Chains whose order of Services is random in the real kube-proxy; all others must be equal rule by
rule.
"""
Tables = dict[str, dict[str, list[str]]]


def canonical(tables: Tables) -> Tables:
    """Return the tables without the random order, as in the recordings."""
    for table, chains in tables.items():
        for chain in UNORDERED.get(table, set()) & chains.keys():
            chains[chain] = sorted(
                chains[chain], key=lambda rule: ("must be the last rule" in rule, rule)
            )
    return tables


def written(restore: str) -> Tables:
    """Return the tables after restoring this text into empty ones."""
    ruleset, lines = (
        Ruleset(),
        [line for line in restore.splitlines() if not line.startswith("-X ")],
    )
    ruleset.restore("\n".join(lines))
    for chain in deleted(restore):
        del ruleset.tables["nat"][chain]
    return canonical(ruleset.tables)


def deleted(restore: str) -> list[str]:
    return [line.removeprefix("-X ") for line in restore.splitlines() if line.startswith("-X ")]


@pytest.mark.conformance("k8s/proxy/*.jsonl")
def test_first_sync(conformance_path: Path, recordings: Any) -> None:
    """The first sync creates the jumps and writes the same tables as the real kube-proxy, rule by
    rule.
    """
    for recording in recordings(conformance_path):
        expected, update = recording.expected["iptables"], recording.first()
        sync = Iptables(recording.settings).sync(recording.tracker, update)
        assert list(sync.ensured) == expected["ensure"], recording.name
        assert written(sync.restore) == (expected.get("tables") or written(expected["restore"])), (
            recording.name
        )


@pytest.mark.conformance("k8s/proxy/*.jsonl")
def test_first_text(conformance_path: Path, recordings: Any) -> None:
    """If the Services are in the same random order as in the real kube-proxy, the text is equal
    byte by byte.

    The order is also random where local endpoints are merged with those of the cluster, so there
    only sorted lines are compared.
    """
    for recording in recordings(conformance_path):
        expected, update, tracker = (
            recording.expected["iptables"].get("restore"),
            recording.first(),
            recording.tracker,
        )
        if expected is None:
            continue
        lines = expected.splitlines()
        tracker.ports = {
            name: tracker.ports[name]
            for name in sorted(tracker.ports, key=lambda name: place_of(name, lines))
        }
        restore = Iptables(recording.settings).sync(tracker, update).restore
        choices = [
            choose(tracker.backends.get(name, ()), port, recording.settings)
            for name, port in tracker.ports.items()
        ]
        if all(choice.reachable in {choice.cluster, choice.local} for choice in choices):
            assert restore == expected, recording.name
        assert sorted(restore.splitlines()) == sorted(lines), recording.name


def place_of(name: ServicePortName, lines: list[str]) -> int:
    """Return the first line that names a Service port, in the nat table if it has rules there."""
    named, protocol = (
        re.compile(rf"(?<![\w/:-]){re.escape(str(name))}(?![\w:-])"),
        f"-p {name.protocol.lower()}",
    )
    places = [
        number for number, line in enumerate(lines) if protocol in line and named.search(line)
    ]
    return next(
        (place for place in places if place > lines.index("*nat")), places[0] if places else 0
    )


@pytest.mark.conformance("k8s/proxy/*.jsonl")
def test_second_sync(conformance_path: Path, recordings: Any) -> None:
    """A sync after changes writes and removes the same rules as the real one, and the tables then
    equal those of a full sync.
    """
    for recording in recordings(conformance_path):
        if recording.expected_after is None:
            continue
        proxier, update = Iptables(recording.settings), recording.first()
        kernel = Ruleset()
        kernel.restore(proxier.sync(recording.tracker, update).restore)
        update, expected = recording.second(), recording.expected_after["iptables"]
        sync = proxier.sync(recording.tracker, update)
        kernel.restore(sync.restore)
        assert sync.is_full == expected["fullSync"], recording.name
        assert sorted(sync.deleted) == sorted(expected["deletedChains"]), recording.name
        assert written(sync.restore) == expected["tables"], recording.name
        fresh = Iptables(recording.tracker.settings).sync(recording.tracker, Update(is_full=True))
        assert canonical(kernel.tables) == written(fresh.restore), recording.name


@pytest.mark.conformance("k8s/kubeproxy.json")
def test_rule_counts(conformance_path: Path) -> None:
    """Each table has as many rules as in the real test, for the same number of Services and
    endpoints.

    The expected numbers are from an older release, which did not write rules that only contain a
    comment, so these are subtracted.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["rule_counts"]:
        settings = ProxySettings(localhost_nodeports=False, local_value="10.0.0.0/8")
        tracker = ChangeTracker(settings)
        for number in range(case["services"]):
            fill(
                tracker,
                number,
                endpoints=case["endpoints"],
                is_load_balancer=case["type"].startswith("LoadBalancer"),
            )
        proxier = Iptables(settings)
        proxier.sync(tracker, Update(is_full=True))
        comments = sum(
            not rule.target
            for chain in proxier.ruleset().tables["nat"]
            for rule in proxier.tables.rules("nat", chain) or ()
        )
        counts = proxier.rule_counts()
        assert (counts["filter"], counts["nat"] - comments) == (
            case["filter_rules"],
            case["nat_rules"],
        ), case
        assert comments == (
            case["services"] if "LoadBalancer" in case["type"] and case["endpoints"] else 0
        )


def fill(
    tracker: ChangeTracker, number: int, *, endpoints: int, is_load_balancer: bool = False
) -> ServicePortName:
    name = ServicePortName("ns", f"svc-{number}")
    outside: dict[str, Any] = {}
    if is_load_balancer:
        outside = {
            "external_ips": ("1.2.3.4",),
            "load_balancer_vips": ("1.2.3.5",),
            "load_balancer_source_ranges": ("203.0.113.0/25",),
            "node_port": 30_000 + number,
        }
    tracker.ports[name] = ServicePort(name, f"10.96.{number // 250}.{number % 250}", 80, **outside)
    tracker.backends[name] = tuple(
        Backend(f"10.{number // 250}.{number % 250}.{place}", 80) for place in range(endpoints)
    )
    return name


def synced(count: int, *, endpoints: int) -> tuple[ChangeTracker, Iptables, Sync]:
    tracker = ChangeTracker(ProxySettings(local_value="10.0.0.0/8"))
    for number in range(count):
        fill(tracker, number, endpoints=endpoints)
    proxier = Iptables(tracker.settings)
    return tracker, proxier, proxier.sync(tracker, Update(is_full=True))


def test_a_large_cluster() -> None:
    """With more than a thousand endpoints, their rules have no comments; with a thousand, they have
    them again.
    """
    tracker, proxier, first = synced(11, endpoints=100)
    assert "-> 10.0" not in first.restore
    gone, other = ServicePortName("ns", "svc-3"), ServicePortName("ns", "svc-4")
    del tracker.ports[gone]
    second = proxier.sync(tracker, Update(ports={gone: None, other: None}))
    assert second.restore.count("-> 10.0.4.") == 100
    assert second.restore.count("-> ") == 100


def test_chains_that_wait() -> None:
    """In a large cluster, the chains of a deleted Service keep their rules until the sync period
    has passed.
    """
    tracker, proxier, _ = synced(12, endpoints=100)
    gone = ServicePortName("ns", "svc-3")
    own = proxier.tables.blocks[gone].chains
    del tracker.ports[gone]
    assert proxier.sync(tracker, Update(ports={gone: None}), now_ms=30_000).deleted == ()
    assert proxier.tables.rules("nat", own[0])
    assert sorted(proxier.sync(tracker, Update(), now_ms=30_001).deleted) == sorted(own)
    assert proxier.tables.rules("nat", own[0]) is None


def test_a_partial_sync_is_short() -> None:
    """A partial sync writes one rule per Service, and all rules only for the changed one."""
    tracker, proxier, first = synced(100, endpoints=3)
    name = ServicePortName("ns", "svc-5")
    tracker.backends[name] = tracker.backends[name][:2]
    sync = proxier.sync(tracker, Update(ports={name: None}))
    assert (first.rules_written, sync.rules_written) == (9 + 100 * 11, 9 + 100 + 1 + 2 + 4)
    assert len(sync.deleted) == 1


@pytest.mark.parametrize("protocol", ["TCP", "UDP"])
def test_a_known_connection_takes_the_path_that_the_rules_give(protocol, monkeypatch):
    """A twin checks the rules for every packet. It has the same walks and conntrack entries."""

    def check_rules(self, packet, *, rng, now_ms=0, with_misses=False):
        self.conntrack.expire(now_ms=now_ms)
        kernel = Kernel(self.tables, self.settings, self.conntrack, self.recent)
        return follow(kernel, packet, rng=rng, now_ms=now_ms, with_misses=with_misses)

    def record_walks(route):
        walks = []

        def record(self, packet, **options):
            walk = route(self, packet, **options)
            walks.append((walk, tuple(self.conntrack)))
            return walk

        monkeypatch.setattr(Iptables, "route", record)
        script = "at 1s kill web-1\nat 2s scale 0"
        simulate(script, protocol=protocol, nodes=2, requests_per_s=4, affinity_seconds=1)
        return walks

    walks = record_walks(Iptables.route)
    assert sum(walk.is_known for walk, _ in walks) > 10
    assert walks == record_walks(check_rules)
