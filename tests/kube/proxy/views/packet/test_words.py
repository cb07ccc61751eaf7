"""Tests for the captions of a packet's path."""

import pytest

from k8sedu import service
from k8sedu.kube.proxy import MODES
from k8sedu.kube.proxy.sim.runs import RERUNS
from k8sedu.kube.proxy.sim.sample_packet import send_sample_packet
from k8sedu.kube.proxy.views.packet.words import describe_departure
from k8sedu.kube.proxy.views.runs.routing import moments


@pytest.mark.parametrize("policy", ["Cluster", "Local"])
@pytest.mark.parametrize("mode", list(MODES))
def test_the_first_caption_counts_only_pods_with_a_rule(mode: str, policy: str) -> None:
    """A Pod that is not ready, or that the traffic policy excludes, cannot be chosen."""
    settings = {"mode": mode, "internal_policy": policy, "requests_per_s": 0, "keep_open": 0}
    run = service.simulate("at 0 unready web-4", pods=4, nodes=2, duration="3s", **settings)
    ruled = moments(run, "node-1")[-1].routing.rules.inside
    sample = send_sample_packet(
        RERUNS.parameters_of(run), "node-1", ruled[0], seed=0, at_us=run.duration_us
    )
    words = describe_departure(sample.walk, sample.node)
    assert len(ruled) < 4
    assert f"one of {len(ruled)} Pods" in words.en
    assert f"{len(ruled)} 个 Pod 之一" in words.zh
