"""Measure iptables mode: creating the table, changing one Service, and following a packet."""

from random import Random
from statistics import median
from typing import Any

import pytest
from timing.clocks import cpu_s
from timing.goals import Expect, Target

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.iptables.names import chains_of
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(600),
    pytest.mark.usefixtures("collector_asleep"),
]

SERVICES, RULES = 5_000, 40_005
MANY = 10_000
WALKED = 3_000, 30_000


IN_SMALL: dict[str, Any] = {"SERVICES": 5, "MANY": 240, "WALKED": (3, 30)}


def told(count: int) -> ChangeTracker:
    """Return the proxy's data for a number of Services with two endpoints each."""
    tracker = ChangeTracker(ProxySettings(local_value="10.244.0.0/16", localhost_nodeports=False))
    for number in range(count):
        name, place = (
            ServicePortName("default", f"web-{number}"),
            f"{number // 250}.{number % 250 + 1}",
        )
        tracker.ports[name] = ServicePort(name, f"10.96.{place}", 80)
        tracker.backends[name] = (
            Backend(f"10.244.{place}", 8080),
            Backend(f"10.245.{place}", 8080),
        )
    return tracker


def formatted(parts: list[tuple[str, str, str, str, str, str]]) -> list[str]:
    """Return the rules of a nat table, formatted with an f-string each from prepared names."""
    lines: list[str] = []
    for text, ip, chain, one, two, first in parts:
        where = f'"{text} cluster IP" -m tcp -p tcp -d {ip} --dport 80'
        lines.append(f"-A KUBE-SERVICES -m comment --comment {where} -j {chain}")
        lines.append(
            f"-A {chain} -m comment --comment {where} ! -s 10.244.0.0/16 -j KUBE-MARK-MASQ"
        )
        lines.append(
            f'-A {chain} -m comment --comment "{text} -> {first}" -m statistic --mode random'
            f" --probability 0.5000000000 -j {one}"
        )
        lines.append(f'-A {chain} -m comment --comment "{text} -> {first}" -j {two}')
        lines.append(f"-A {one} -m comment --comment {text} -s {ip} -j KUBE-MARK-MASQ")
        lines.append(
            f"-A {one} -m comment --comment {text} -m tcp -p tcp -j DNAT --to-destination {first}"
        )
        lines.append(f"-A {two} -m comment --comment {text} -s {ip} -j KUBE-MARK-MASQ")
        lines.append(
            f"-A {two} -m comment --comment {text} -m tcp -p tcp -j DNAT --to-destination {first}"
        )
    return [*lines, *(f"-A KUBE-POSTROUTING -j {place}" for place in range(5))]


def test_making_the_table(expect: Expect) -> None:
    """Creating 40,005 rules for 5,000 Services takes at most forty times as long as formatting
    40,005 lines.
    """
    tracker = told(SERVICES)
    parts = [
        (str(name), port.cluster_ip, *chains_of(name)[:3], "10.244.0.1:8080")
        for name, port in tracker.ports.items()
    ]
    assert len(formatted(parts)) == RULES

    def measure() -> float:
        chains_of.cache_clear()
        fresh = told(SERVICES)
        proxier = Iptables(fresh.settings)
        made_s = cpu_s(proxier.sync, fresh, Update(is_full=True))
        assert proxier.rule_counts()["nat"] == RULES
        return made_s / cpu_s(formatted, parts)

    expect(
        measure,
        {"iptables rules of 5,000 Services / formatting their lines": Target(goal=40, bound=40)},
        turns=5,
    )


def test_one_change_among_many(expect: Expect) -> None:
    """With 10,000 Services, a sync of a single change takes a few thousandths of the time of a
    full one.
    """
    tracker = told(MANY)

    def measure() -> float:
        proxier = Iptables(tracker.settings)
        full_s = cpu_s(proxier.sync, tracker, Update(is_full=True))
        times = []
        for number in range(4):
            name = ServicePortName("default", f"web-{number * 77}")
            tracker.backends[name] = tracker.backends[name][: 1 + number % 2]
            times.append(cpu_s(proxier.sync, tracker, Update(ports={name: None})))
        return median(times) / full_s

    expect(
        measure,
        {"an iptables sync of one Service / of 10,000": Target(goal=0.01, bound=0.003)},
        turns=3,
    )


def test_a_walk_grows_linearly(expect: Expect) -> None:
    """The first packet to the last Service checks one more rule per Service, and the time
    grows no faster.
    """
    walks = {}
    for count in WALKED:
        tracker = told(count)
        proxier, rng = Iptables(tracker.settings), Random(1)
        proxier.sync(tracker, Update(is_full=True))
        ip = list(tracker.ports.values())[-1].cluster_ip
        walk = proxier.route(Packet("10.244.1.9", 1, ip, 80), rng=rng)
        assert count <= walk.rules_asked <= count + 20
        walks[count] = proxier, ip
    ports = iter(range(2, 1 << 16))

    def measure() -> float:
        few, many = (
            cpu_s(proxier.route, Packet("10.244.1.9", next(ports), ip, 80), rng=rng) / count
            for count, (proxier, ip) in walks.items()
        )
        return many / few

    expect(measure, {"an iptables walk, per Service with 30,000 / with 3,000": 3}, turns=9)
