"""Tests for the captions of a packet's path."""

import pytest

from k8sedu.kube.proxy import MODES
from k8sedu.kube.proxy.lab.older.chains import walk_to
from k8sedu.kube.proxy.lab.older.lab_state import LabState
from k8sedu.kube.proxy.views.packet.words import describe_departure


@pytest.mark.parametrize("policy", ["Cluster", "Local"])
@pytest.mark.parametrize("mode", list(MODES))
def test_the_first_caption_counts_only_pods_with_a_rule(mode: str, policy: str) -> None:
    """A Pod that is not ready, or that the traffic policy excludes, cannot be chosen."""
    state = LabState.of(mode=mode, pods=4)
    state.route_by(policy)
    state.probe("web-4", passes=False)
    ruled = state.routing().rules.inside
    words = describe_departure(walk_to(state, ruled[0]), state.node)
    assert len(ruled) < 4
    assert f"one of {len(ruled)} Pods" in words.en
    assert f"{len(ruled)} 个 Pod 之一" in words.zh
