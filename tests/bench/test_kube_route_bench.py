"""Measure following a request through the dump of a large node, in relation to just reading its
lines.
"""

from collections.abc import Iterator
from functools import partial
from random import Random
from typing import Any

import pytest
from timing.clocks import cpu_s
from timing.goals import Expect

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.dumped_node import NodeFacts, settings_of, site_of
from k8sedu.kube.proxy.iptables.dumps import is_dump, read_dump
from k8sedu.kube.proxy.iptables.possible_paths import possible_paths
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.walk import Kernel
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(600),
    pytest.mark.usefixtures("collector_asleep"),
]

SERVICES, LINES = 10_000, 110_000
CLIENT = "10.244.1.2"


IN_SMALL: dict[str, Any] = {"SERVICES": 10}


def dump(count: int) -> tuple[str, str]:
    """Return the output of iptables-save for a node with a number of Services with two endpoints
    each, and the address of the last one.
    """
    tracker = ChangeTracker(ProxySettings(local_value="10.244.0.0/14"))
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
    proxier = Iptables(tracker.settings)
    proxier.sync(tracker, Update(is_full=True))
    return proxier.ruleset().save(), list(tracker.ports.values())[-1].cluster_ip


def repeated(text: str, times: int) -> str:
    """Return the same node with several copies of its Services, each with different names, chains
    and addresses.
    """
    begin, _, nat = text.partition("*nat\n")
    heads, rules = (
        [line for line in nat.split("\n") if line.startswith(sign)] for sign in (":", "-A")
    )

    def copied(lines: list[str]) -> Iterator[str]:
        yield from lines
        for copy in range(1, times):
            for line in lines:
                if "KUBE-S" in line:
                    yield (
                        line.replace("-S", f"-{copy}S")
                        .replace("web-", f"web{copy}-")
                        .replace("10.96.", f"10.{96 + copy}.")
                    )

    return "\n".join([f"{begin}*nat", *copied(heads), *copied(rules), "COMMIT", ""])


def passed(text: str) -> int:
    """Just read the lines."""
    return sum(len(line) > 0 for line in text.split("\n"))


def routed(text: str, target: str) -> None:
    """Do everything that the command does after opening the file."""
    assert is_dump(text)
    (ruleset,) = read_dump(text).rulesets
    told = NodeFacts(("192.168.10.11/24",))
    kernel = Kernel(ruleset, settings_of(ruleset, CLIENT, told), Conntrack(), Recent())
    found = possible_paths(
        kernel,
        Packet(CLIENT, 40_001, target, 80),
        site_of(ruleset, CLIENT, target, told),
        rng=Random(1),
    )
    assert found.tried[0].walk.outcome == "delivered"


def test_a_large_dump(expect: Expect) -> None:
    """Following a request through 110,000 lines takes at most thirty times as long as reading them,
    and the same with ten times as many lines.
    """
    text, target = dump(SERVICES)
    assert passed(text) >= LINES
    larger = repeated(text, 10)
    assert passed(larger) >= 9 * LINES

    def passes(dumped: str) -> float:
        return cpu_s(routed, dumped, target) / cpu_s(passed, dumped)

    expect(
        partial(passes, text), {"a route through 110,000 rules / reading the lines": 30}, turns=5
    )
    expect(
        lambda: passes(larger) / passes(text),
        {"that ratio with 1,100,000 rules / with 110,000": 1.3},
        turns=3,
    )
