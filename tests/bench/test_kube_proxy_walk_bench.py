"""Measure following a packet in a growing cluster: in IPVS and nftables mode, the time does not
depend on the number of Services.
"""

import itertools
import time
from random import Random
from typing import Any

import pytest
from timing.goals import Expect, Target

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.node import MODES, Mode
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

pytestmark = [pytest.mark.bench, pytest.mark.timeout(600)]

FEW, MANY = 10, 30_000
WALKS = 150
IN_USE = 500
"""Number of Services that receive packets, spread over all; the rules of a Service are parsed on
its first packet.
"""


IN_SMALL: dict[str, Any] = {"MANY": 30, "WALKS": 2, "IN_USE": 5}


def filled(mode: str, count: int) -> tuple[Mode, list[str]]:
    """Return a node with a number of Services with two endpoints each, and the addresses of the
    used ones.
    """
    settings = ProxySettings(local_value="10.244.0.0/16")
    tracker, node = ChangeTracker(settings), MODES[mode](settings)
    for number in range(count):
        name, place = (
            ServicePortName("default", f"web-{number}", "http"),
            f"{number // 250}.{number % 250 + 1}",
        )
        tracker.ports[name] = ServicePort(name, f"10.96.{place}", 80)
        tracker.backends[name] = (
            Backend(f"10.244.{place}", 8080),
            Backend(f"10.245.{place}", 8080),
        )
    node.sync(tracker, Update(is_full=True))
    return node, [port.cluster_ip for port in tracker.ports.values()][:: max(1, count // IN_USE)]


def walked(node: Mode, ips: list[str], rng: Random, number: int) -> float:
    """Return the CPU time per new connection in microseconds."""
    start = time.process_time()
    for turn in range(WALKS):
        node.route(
            Packet("10.243.1.9", 1_024 + number * WALKS + turn, rng.choice(ips), 80), rng=rng
        )
    return (time.process_time() - start) / WALKS * 1e6


@pytest.mark.parametrize("mode", ["ipvs", "nftables"])
@pytest.mark.usefixtures("collector_asleep")
def test_walk_costs_the_same(expect: Expect, mode: str) -> None:
    """Following a first packet takes at most one and a half times as long with thirty thousand
    Services as with ten.
    """
    few, many, rng = filled(mode, FEW), filled(mode, MANY), Random(1)
    for node, ips in (few, many):
        for ip in ips:  # parses the rules
            node.route(Packet("10.243.1.8", 1_024, ip, 80), rng=rng)
    turns = itertools.count()
    expect(
        lambda: walked(*many, rng, next(turns)) / walked(*few, rng, next(turns)),
        {f"a packet in {mode} mode among 30,000 Services / among 10": Target(goal=1.5, bound=1.5)},
        turns=13,
    )
