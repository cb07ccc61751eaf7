"""Tests for the text of a rule in the picture of a Service: it is what the mode really writes."""

import re

import pytest

from k8sedu import service
from k8sedu.kube.proxy.sim.runs import RERUNS
from k8sedu.kube.proxy.sim.sample_packet import send_sample_packet
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.kube.proxy.views.service.words import rule_lines


@pytest.mark.parametrize("seconds", [0, 5])
@pytest.mark.parametrize("policy", ["Cluster", "Local"])
@pytest.mark.parametrize("mode", ["iptables", "nftables"])
def test_the_text_of_a_rule_is_on_the_node(mode: str, policy: str, seconds: int) -> None:
    """Apart from its comment, each line is a rule of the node, in the chain that it names."""
    settings = {"mode": mode, "internal_policy": policy, "affinity_seconds": seconds}
    run = service.simulate("", pods=4, nodes=2, outside_per_s=1, duration="100ms", **settings)
    routing = moments(run, "node-1")[-1].routing
    sample = send_sample_packet(
        RERUNS.parameters_of(run), "node-1", routing.rules.inside[0], seed=0, at_us=run.duration_us
    )
    kernel = sample.node.mode(mode)
    lines = [
        line
        for endpoint in routing.rules.endpoints
        for line in rule_lines(endpoint, routing.rules, routing.service)
    ]
    assert len(lines) >= 8
    for line in lines:
        if mode == "iptables":
            rules = kernel.tables.rules("nat", line.split()[1])  # type: ignore[attr-defined]  # the mode's own
            texts = [
                re.sub(r' -m comment --comment ("[^"]*"|\S+)', "", each.text) for each in rules
            ]
            assert line in texts
        else:
            chain, _, text = line.partition(": ")
            pattern = ".*".join(map(re.escape, text.split(" … ")))
            assert any(re.fullmatch(pattern, rule) for rule in kernel.table.chains[chain].rules)  # type: ignore[attr-defined]
