"""KeepAlive and TimeToLive while the leader is missing."""

import pytest

from k8sedu import etcd
from k8sedu.trace import Trace


def simulate(script: str, *, timeout_ms: int = 9_000) -> Trace:
    """Run a script after the grant of lease 7, with n1 as the leader."""
    script = f"at 0 timeout n1; use n2; at 1s grant 7 20; {script}"
    clients = etcd.Clients(timeout_ms=timeout_ms)
    return etcd.simulate(script, duration="12s", clients=clients, frames=False)


@pytest.mark.parametrize("command", ["keep_alive 7", "time_to_live 7"])
@pytest.mark.parametrize("member", ["n2", "n3"])
@pytest.mark.parametrize("fault", ["crash n1", "partition n1", "pause n1 until 6s"])
def test_the_next_leader_answers(command: str, member: str, fault: str) -> None:
    """The request outlasts the election, whether its member wins it or not."""
    run = simulate(f"at 2s {fault}; at 2s use {member}; at 2.1s {command}")
    (reply,) = run.where("client_reply", command=command)
    assert reply.detail.ttl_s > 0
    assert reply.detail.member == run.where("become_leader")[-1].actor != "n1"


@pytest.mark.parametrize(
    ("fault", "error"), [("crash n1 n3", "no leader"), ("pause n1", "request timed out")]
)
def test_a_member_waits_for_seven_seconds(fault: str, error: str) -> None:
    """The error says whether there was no leader, or a call that never ended."""
    reply = simulate(f"at 2s {fault}; at 2.1s keep_alive 7").where("client_reply")[-1]
    assert reply.detail.error == f"etcdserver: {error}"
    assert 9_100 < reply.time_ms < 9_200


def test_an_abandoned_keep_alive_renews_nothing() -> None:
    """A member stops forwarding at the client's deadline."""
    run = simulate("at 2s crash n1; at 2.1s keep_alive 7", timeout_ms=300)
    assert run.where("client_gives_up")
    assert not run.where("keep_alive")


def test_a_single_member_refuses_before_its_first_election() -> None:
    """An early KeepAlive in the assignment `core` ends at once, as in its first edition."""
    reply = etcd.simulate("at 0s keep_alive 7", size=1, frames=False).where("client_reply")[0]
    assert reply.detail.error == "etcdserver: no leader"
    assert reply.time_ms < 20
