"""Requests that wait for a leader, or for a restarted member."""

import pytest

from k8sedu import etcd
from k8sedu.trace import Trace

OUTAGE = """
at 200 timeout n1; at 300 request "use n1" to c1
at 1s crash n2 until 7500; at 6s request "put a 1" to c1
"""


@pytest.mark.parametrize(
    ("clients", "fault", "puts"),
    [
        (etcd.Clients(guests=1, timeout_ms=9_000), "", 1),
        (etcd.Clients(guests=1, timeout_ms=1_000), "", 0),
        (etcd.Clients(guests=1, timeout_ms=9_000), "at 6500 crash c1", 0),
        (etcd.Clients(guests=1, timeout_ms=1_000), "at 6500 pause c1", 0),
        (etcd.Clients(guests=1, timeout_ms=1_000, retries=True), "", 1),
    ],
)
def test_an_abandoned_write_is_dropped(clients: etcd.Clients, fault: str, puts: int) -> None:
    """A member proposes only the attempts that are still open when it gets a leader."""
    run = etcd.simulate(OUTAGE + fault, size=2, seed=1, clients=clients)
    assert run.where("receive_client_request", waits=True)
    assert len(run.where("put", actor="n1")) == puts


OVERTAKEN = """
at 0 timeout n1; use n2; at 1s pause n1 until 6s
at 1.2s put a old; at 5s put a new; at 7s get a
"""


def simulate(script: str, *, seed: int = 0) -> Trace:
    """Run a script without frames, but check all invariants."""
    return etcd.simulate(script, seed=seed, frames=False, check=True)


@pytest.mark.parametrize(("seed", "value", "late"), [(0, "old", [("c1", 1)]), (2, "new", [])])
def test_a_timed_out_write_can_overwrite_a_newer_one(seed: int, value: str, late: list) -> None:
    """The seed decides the race at the deposed leader, and a late commit names its request."""
    run = simulate(OVERTAKEN, seed=seed)
    assert run.where("client_gives_up", command="put a old", serial=1)
    assert run.where("client_reply")[-1].detail.answer == value
    assert [step.detail.late_for for step in run if "late_for" in step.detail] == late


def test_a_forwarded_write_waits_at_a_member_without_a_leader() -> None:
    """The restarted leader keeps the write through an outage, although its client has given up."""
    run = simulate(
        "at 0 timeout n1; use n2; at 1s crash n1 until 1.1s; at 1.2s put a 1;"
        " at 1.3s partition n1 until 5s; at 4.5s put a 2; at 7s get a"
    )
    assert run.where("receive_propose", actor="n1", waits=True)
    assert run.where("client_reply")[-1].detail.answer == "1"


def test_a_restarted_member_reads_only_after_it_has_had_a_quorum() -> None:
    """The first read times out, the second waits for the election, and the third needs no peer."""
    run = simulate(
        "at 0 timeout n1; at 1s put a 1; at 2s crash n1 n2 n3; at 3s restart n2;"
        " at 4s get a serializable; at 7s get a serializable; at 7.1s restart n1;"
        " at 7.5s timeout n1; at 10s crash n1; at 13s get a serializable"
    )
    reads = run.to_dataframe("requests")[1:]
    assert list(reads.outcome) == ["timed out", "ok", "ok"]
    assert list(reads.latency_ms[1:] > 100) == [True, False]


@pytest.mark.parametrize(("flag", "outcome"), [("", "timed out"), (" serializable", "ok")])
def test_a_transaction_that_only_reads_needs_a_quorum(flag: str, outcome: str) -> None:
    """It is linearizable unless all its reads are serializable."""
    run = simulate(f"at 0 timeout n1; use n3; at 1s partition n3; at 2s txn then get a{flag}")
    assert list(run.to_dataframe("requests").outcome) == [outcome]
