"""Tests for clients: their responses are the same as from a single store."""

import pytest

from k8sedu import raft
from k8sedu.raft.sim import Clients
from k8sedu.sim.network import Network
from k8sedu.trace import Trace
from k8sedu.trace.linearizability import first_anomaly, history_of, is_linearizable

STORM = (
    "at 500 partition n1 n2 until 1100",
    "at 700 crash n3",
    "at 1200 restart n3",
    "at 1300 partition n4 n5 until 2000",
    "at 2200 pause n1 until 2700",
)


def storm(seed: int, *off: str) -> Trace:
    """Return a run with three clients with short timeouts, a group of five, and many faults."""
    return raft.simulate(
        size=5,
        seed=seed,
        duration_ms=3_000,
        faults=STORM,
        clients=Clients(3, think_ms_min=5, think_ms_max=30, retry_ms=60),
        network=Network(loss=0.05, duplication=0.05),
        rules=raft.Rules.without(*off),
        frames=False,
    )


@pytest.mark.parametrize("seed", range(6))
def test_histories_are_linearizable(seed: int) -> None:
    """Despite partitions, crashes, pauses, loss and retries, the responses are linearizable."""
    history = history_of(storm(seed))
    assert len(history) > 50
    assert is_linearizable(history)


def test_without_sessions_a_retry_counts_twice() -> None:
    """Without client sessions, some addition is applied twice in the same run, and the check names
    the response.
    """
    anomaly = first_anomaly(history_of(storm(1, "client_sessions")))
    assert anomaly is not None
    assert anomaly.answer


@pytest.mark.parametrize("sides", ["n1 n4 | n2 n3 n5", "n1 n2 | n3 n4 n5"])
def test_clients_find_the_new_leader(sides: str) -> None:
    """Writes resume soon if the old leader and a follower are cut off from the majority."""
    trace = raft.simulate(
        size=5,
        seed=1,
        duration_ms=4_000,
        clients=Clients(3, reads_ratio=0),
        faults=["at 5 timeout n1", f"at 700 partition {sides} until 3900"],
        frames=False,
    )
    answers = [step.time_ms for step in trace.where("client_reply") if 800 < step.time_ms < 3_900]
    assert answers
    assert answers[0] < 2_500


def test_a_silent_server_is_left_for_another() -> None:
    """If a server does not respond, the client sends the request to another one with the same
    serial number.
    """
    trace = raft.simulate(
        size=3,
        seed=3,
        duration_ms=2_000,
        clients=1,
        faults=["at 600 crash n1", "at 600 crash n2", "at 1200 restart n1"],
    )
    again = [step for step in trace.where("client_request") if step.detail.attempt > 1]
    assert again
    first = next(step for step in trace.where("client_request", serial=again[0].detail.serial))
    assert (first.detail.command, first.detail.to != again[0].detail.to) == (
        again[0].detail.command,
        True,
    )


def test_followers_answer_reads_with_the_leaders_commit_index() -> None:
    """Reads from any server are linearizable, although most servers do not lead."""
    trace = raft.simulate(
        size=5,
        seed=1,
        duration_ms=2_000,
        clients=Clients(4, follower_reads=True),
        faults=["at 700 partition n1 n2 | n3 n4 n5 until 1500"],
    )
    reads = [step for step in trace.where("receive_client_request") if step.detail.accepted]
    assert len({step.actor for step in reads if step.detail.command.endswith("?")}) == 5
    assert is_linearizable(history_of(trace))
