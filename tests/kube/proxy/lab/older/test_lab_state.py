"""Tests for the state of the laboratory: a node learns of a killed Pod only later, of all other
changes at once, and a copy is independent.
"""

import pytest

from k8sedu.kube.proxy.lab.older.lab_state import LabError, LabState


@pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables"])
def test_requests_are_lost_until_the_node_is_told(mode: str) -> None:
    """The dead Pod's share of the requests is lost, and none after the sync."""
    state = LabState.of(mode=mode)
    state.kill("web-1")
    state.send(60)
    assert 0 < state.lost < 60
    assert state.dead == {"10.244.1.10:8080"}
    state.sync_node()
    state.send(60)
    assert (state.sent, state.lost, state.dead) == (60, 0, frozenset({"10.244.1.10:8080"}))


def test_userspace_tries_the_next_pod() -> None:
    """In userspace mode, kube-proxy notices the failed connection and tries the next Pod, so no
    request is lost.
    """
    state = LabState.of(mode="userspace")
    state.kill("web-2")
    state.send(30)
    assert state.lost == 0


def test_a_new_pod_has_another_address() -> None:
    """A new Pod has a new address, and the Service keeps its own."""
    state = LabState.of()
    before, meant = state.pods["web-1"].status.pod_ip, state.packet().destination
    state.kill("web-1")
    state.start("web-1")
    assert state.pods["web-1"].status.pod_ip != before
    assert state.packet().destination == meant
    assert not state.dead


def test_affinity_keeps_a_client_and_local_keeps_a_node() -> None:
    """With session affinity or policy Local, requests go to fewer Pods."""
    state = LabState.of()
    state.set_affinity(10_800)
    assert len({walk.endpoint for walk in state.send(40)}) == 1
    state.set_affinity(0)
    state.route_by("Local")
    assert {walk.endpoint for walk in state.send(40)} == {"10.244.1.10:8080", "10.244.1.11:8080"}


def test_without_pods_all_is_rejected() -> None:
    """Without Pods, every request is rejected at once."""
    state = LabState.of(pods=0)
    assert {walk.outcome for walk in state.send(3)} == {"rejected"}
    assert state.lost == 3


def test_a_copy_goes_its_own_way() -> None:
    """Changes of Pods, rules or random choices do not affect a copy, which makes the same random
    choices.
    """
    state = LabState.of(mode="userspace")
    other = state.clone()
    other.kill("web-1")
    assert state.is_up("10.244.1.10:8080")
    assert other.node.mode("userspace").is_up("10.244.1.10:8080") is False  # type: ignore[attr-defined]  # the mode's own
    assert state.node.mode("userspace").is_up("10.244.1.10:8080") is True  # type: ignore[attr-defined]


def test_what_cannot_be_is_refused() -> None:
    """Each invalid action is rejected with one sentence."""
    state = LabState.of()
    with pytest.raises(LabError, match="there is no Pod 'db', expected one of web-1, web-2, web-3"):
        state.kill("db")
    with pytest.raises(LabError, match="got 9 Pods, expected 0 to 5"):
        state.scale(9)
    with pytest.raises(LabError, match="got the policy 'Near'"):
        state.route_by("Near")
    state.kill("web-1")
    with pytest.raises(LabError, match="web-1 is dead, so it has no probe"):
        state.probe("web-1", passes=True)
    with pytest.raises(LabError, match="got the mode 'ebpf'"):
        LabState.of(mode="ebpf")


@pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables", "userspace"])
def test_a_pod_that_is_not_ready_gets_no_connection_and_old_ones_are_forgotten(mode: str) -> None:
    """Neither client reaches the Pod, and the node's tables do not grow with the connections."""
    state = LabState.of(mode=mode)
    state.probe("web-2", passes=False)
    walks = state.send(60, outside_every=4)
    assert {walk.endpoint for walk in walks} == {"10.244.1.10:8080", "10.244.1.11:8080"}
    assert sum(walk.packet.destination_port == 30080 for walk in walks) == 15
    conntrack = state.node.mode(mode).conntrack
    conntrack.check()
    assert len(conntrack) <= 4
