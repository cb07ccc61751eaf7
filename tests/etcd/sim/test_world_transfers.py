"""Requests during a transfer, or just after a lease has run out, and what the views say."""

import pytest

from k8sedu import etcd
from k8sedu.etcd.views.film import FILMS
from k8sedu.trace import Trace

START = "at 0 timeout n1; at 50 c1: use n1; at 50 c2: use n2"
LEASE = f"{START}; at 100 c1: grant 7 2; at 200 c1: put k 1 lease 7"
"""The lease runs out just after 2.1 s, and the leader notices that at 2.5 s."""


def join_captions(run: Trace, view: str) -> str:
    """Return all English captions of a view."""
    return "\n".join(frame.scene.caption.en for frame in FILMS["etcd"][view](run).frames)


def test_a_write_during_a_transfer_never_commits() -> None:
    """Only the leader's own client learns why, but `explain` knows it for both."""
    script = "at 100 crash n3; at 200 transfer n3; at 300 c1: put a 1; at 300 c2: put b 1"
    run = etcd.simulate(f"{START}; {script}; at 500 transfer n1", duration="2.5s")
    assert not run.where("put")
    assert list(run.to_dataframe("requests").outcome) == ["rejected", "timed out"]
    transfers = [(line.outcome, line.reason) for line in run.script if line.kind == "transfer"]
    assert transfers == [("refused", "transfer_canceled"), ("done", "")]
    assert "n1 transfers leadership to n3" in str(run.explain("a"))
    assert "n1 drops a write that n2 forwarded" in str(run.explain("b"))
    assert "n1 cancels the transfer to n3" in str(run.explain("n1"))
    assert "n1 accepts no writes while it transfers" in join_captions(run, "terms")


@pytest.mark.parametrize("sender", ["c1", "c2", "n1"])
def test_a_late_keep_alive_waits_for_the_revocation(sender: str) -> None:
    """This holds at the leader, through a follower, and without a client."""
    script = f"{LEASE}; at 2150 c1: time_to_live 7; at 2200 {sender}: keep_alive 7"
    run = etcd.simulate(script, duration="3s")
    (answer,) = run.where("keep_alive")
    assert answer.index == run.where("lease_revoke")[0].index + 1
    assert list(run.to_dataframe("requests").result[-2:]) == ["TTL 0 s", "TTL 0 s"]


@pytest.mark.parametrize(
    ("sender", "result"), [("c1", "TTL 2 s"), ("c2", "TTL 2 s"), ("n1", "etcdserver: no leader")]
)
def test_a_late_keep_alive_outlasts_its_leader(sender: str, result: str) -> None:
    """The lease survives, so no answer says that it is gone."""
    script = f"{LEASE}; at 2200 {sender}: keep_alive 7; at 2300 transfer n3"
    run = etcd.simulate(script, duration="4s")
    assert run.to_dataframe("requests").result.iloc[-1] == result
    assert not run.where("lease_revoke")


def test_a_transfer_delays_a_revocation() -> None:
    """The leader tries again after 7 s, and the captions blame neither network nor quorum."""
    script = f"{LEASE}; at 300 crash n3; at 2400 transfer n3; at 9300 c1: keep 7"
    run = etcd.simulate(script, duration="10s")
    assert [step.time_ms for step in run.where("propose_lease_end")] == [2_500, 9_500]
    assert "n1 cannot revoke lease 7" in str(run.explain("k"))
    assert "it arrives after the TTL has run out" in join_captions(run, "leases")
