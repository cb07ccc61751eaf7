"""The exact times of messages, disk writes and timers, on a network with a delay of 1 ms."""

from typing import Any

import pytest

from k8sedu import raft
from k8sedu.errors import K8sEduError
from k8sedu.raft.sim import Clients
from k8sedu.trace import Trace

pytestmark = pytest.mark.filterwarnings("ignore:.* for seconds, write")  # milliseconds are meant


def simulate(script: str = "", **settings: Any) -> Trace:
    """Run three servers, of which n1 starts an election at 10 ms."""
    defaults = {"size": 3, "delay_ms": 1, "duration_ms": 140}
    return raft.simulate(f"at 10ms timeout n1\n{script}", **defaults | settings)


def times_ms(run: Trace, kind: str, **detail: Any) -> list[float]:
    """Return the times of the matching steps."""
    return [step.time_ms for step in run.where(kind, **detail)]


def test_an_election_and_a_commit_take_one_round_trip_each() -> None:
    """The followers learn of the commit one delay later. Messages are numbered from 1."""
    run = simulate("at 50 x=4")
    assert times_ms(run, "become_leader") == [12]
    assert times_ms(run, "commit", index=2) == [52, 53, 53]
    assert [step.detail.message for step in run.where("receive_request_vote")] == [1, 2]
    assert run.where("client_request")[0].detail["index"] == 2
    assert times_ms(run, "receive_append_entries", actor="n2", entries=1) == [13, 51]


@pytest.mark.parametrize(
    ("fault", "reasons"),
    [
        ("at 5 block n1 to n2", ["partition"]),
        ("at 10.5 block n1 to n2", ["partition"]),
        ("at 5 block n1 to n2 until 10.5", ["partition"]),
        ("at 5 block n2 to n1", []),
        ("at 10.5 block n2 to n1", []),
        ("at 11 block n1 to n2", []),
        ("at 10.5 crash n2", ["receiver is down"]),
        ("at 5 crash n2 until 10.5", []),
        ("at 5 pause n2", []),
    ],
)
def test_a_message_needs_its_own_direction_at_both_ends(fault: str, reasons: list[str]) -> None:
    """The RequestVote leaves at 10 ms and arrives at 11 ms, before the faults of that instant."""
    run = simulate(fault, duration_ms=20)
    lost = run.where("message_lost", actor="n2", message_kind="request_vote")
    assert [step.detail.why for step in lost] == reasons


def test_a_frame_shows_each_message_until_it_arrives() -> None:
    """A message that will be lost travels, too."""
    run = simulate("at 5 block n1 to n2")
    messages = run.at_ms(10.5).frame.messages.values()
    flights = [(message.sent_us, message.due_us, message.lost) for message in messages]
    assert flights == [(10_000, 11_000, True), (10_000, 11_000, False)]
    assert list(run.where("message_lost")[0].frame.messages) == ["2"]
    assert not run[-1].frame.messages


def test_a_delayed_message_arrives_once() -> None:
    """Its frame has the new time at once."""
    run = simulate("at 10.5 delay_message 1 by 7")
    assert run.where("delay_message")[0].frame.messages["1"].due_us == 18_000
    assert times_ms(run, "receive_request_vote", actor="n2") == [18]


def test_a_vote_leaves_only_after_it_is_on_disk() -> None:
    """The candidate and then its voters write for 5 ms (Figure 2)."""
    run = simulate(disk_ms=5)
    assert times_ms(run, "receive_request_vote") == [16, 16]
    assert times_ms(run, "become_leader") == [22]
    assert run.at_ms(17).frame.nodes.n2.disk_busy_until_us == 21_000
    assert run.at_ms(21).frame.nodes.n2.disk_busy_until_us is None


def test_a_leader_sends_while_it_writes() -> None:
    """A commit takes one write and a round trip, not two writes (thesis §10.2.1)."""
    run = simulate("at 50 x=4", disk_ms=5)
    assert times_ms(run, "commit", actor="n1", index=2) == [57]
    assert [node.machine.x for node in run[-1].frame.nodes.values()] == ["4"] * 3


def test_requests_that_wait_share_the_next_write() -> None:
    """A single server commits exactly when its disk is done, in the order of arrival."""
    run = simulate("at 50 x=1; at 51 x=2; at 52 x=3", size=1, disk_ms=5)
    writes = [(step.time_ms, step.detail.entries) for step in run.where("disk_written")]
    assert writes[-2:] == [(55, 1), (60, 2)]
    assert times_ms(run, "commit")[-2:] == [55, 60]
    assert run[-1].frame.nodes.n1.machine.x == "3"


@pytest.mark.parametrize(("crash_ms", "vote"), [(20, None), (21, "n1")])
def test_a_crash_loses_an_unfinished_write(crash_ms: int, vote: str | None) -> None:
    """The vote of n2 is on its disk at 21 ms."""
    run = simulate(f"at {crash_ms} crash n2 until {crash_ms + 0.5}", disk_ms=5, duration_ms=30)
    assert run.where("restart")[0].frame.nodes.n2.voted_for == vote


def test_the_newest_slow_disk_applies_until_it_ends() -> None:
    """The older fault then applies again, and finally the normal speed."""
    faults = "at 20 slow_disk n1 takes 7 until 90; at 30 slow_disk n1 takes 3 until 60"
    run = simulate(f"{faults}; at 40 x=1; at 70 x=2; at 100 x=3", size=1)
    assert times_ms(run, "commit") == [10, 43, 77, 100]


@pytest.mark.parametrize(("ppm", "interval_ms"), [(0, 20), (250_000, 16), (-200_000, 25)])
def test_heartbeats_follow_the_leaders_own_clock(ppm: int, interval_ms: int) -> None:
    """The frame announces the true time of the next heartbeat."""
    run = simulate(f"at 5 clock_drift n1 {ppm}", heartbeat_ms=20)
    first, second, *_ = run.where("receive_heartbeat", actor="n2")
    assert second.time_us - first.time_us == interval_ms * 1000
    assert first.frame.nodes.n1.heartbeat_due_us == second.time_us - 1000


def test_the_timer_in_the_frame_is_the_one_that_fires() -> None:
    """It counts from the last heartbeat, up to a tick. Leaders and crashed servers have none."""
    run = simulate("at 100 crash n1 n3", duration_ms=400)
    heartbeat = run.where("receive_heartbeat", actor="n2")[-1]
    follower = heartbeat.frame.nodes.n2
    election = run.where("become_candidate", actor="n2")[0]
    assert election.time_us == follower.timer_due_us
    assert 0 <= heartbeat.time_us + follower.timer_total_us - election.time_us < 1000
    assert heartbeat.frame.nodes.n1.timer_due_us is None
    assert follower.heartbeat_due_us is None
    assert election.frame.nodes.n3.timer_due_us is None
    assert election.frame.nodes.n1.heartbeat_due_us is None


def test_a_frame_follows_the_log_and_the_machine() -> None:
    """An entry is stored, then committed and applied; a crash empties only the machine."""
    run = simulate("at 50 x=4; at 60 crash n1")
    stored, applied, crashed = (run.at_ms(time_ms).frame.nodes.n1 for time_ms in (50, 55, 60))
    assert (len(stored.log), stored.commit_index, stored.last_applied) == (2, 1, 1)
    assert (applied.commit_index, applied.last_applied, applied.machine.x) == (2, 2, "4")
    assert (stored.match_index.n2, applied.match_index.n2) == (1, 2)
    assert (len(crashed.log), len(crashed.machine)) == (2, 0)


def test_a_refusal_is_marked_in_its_step() -> None:
    """A candidate has voted for itself, and the third server for the first who asked."""
    replies = simulate("at 10 timeout n2").where("receive_request_vote_reply", reject=True)
    links = {(step.detail.sender, step.actor) for step in replies}
    assert links == {("n2", "n1"), ("n1", "n2"), ("n3", "n2")}


ADDER = Clients(think_ms_min=20, think_ms_max=20, retry_ms=30, reads_ratio=0, adds_ratio=1)


def test_a_client_is_redirected_to_the_leader() -> None:
    """It waits for its think time and 1 ms, keeps its serial number, and stays with the leader."""
    run = simulate(clients=ADDER, seed=3, duration_ms=80)
    requests = run.where("client_request")
    attempts = [(step.time_ms, step.detail.serial, step.detail.attempt) for step in requests]
    assert attempts == [(20, 1, 1), (43, 1, 2), (67, 2, 1)]
    assert [step.detail.to for step in requests[1:]] == ["n1", "n1"]
    replies = run.where("client_reply")
    assert [(step.time_ms, step.detail.answer) for step in replies] == [(47, "1"), (71, "2")]
    assert requests[0].frame.clients.c1.status == "waiting"
    assert replies[0].frame.clients.c1.status == "idle"


def test_a_client_tries_another_server_after_each_timeout() -> None:
    """Of two silent servers, it asks each in turn."""
    run = simulate("at 15 crash n1 n2", size=2, clients=ADDER, duration_ms=100)
    assert times_ms(run, "client_request", serial=1) == [20, 50, 80]
    first, second, third = (step.detail.to for step in run.where("client_request"))
    assert first == third != second


@pytest.mark.parametrize(
    ("reads", "adds", "starts"),
    [(1, 0, {"x?"}), (0, 1, {"x+"}), (0, 0, {"x="}), (0.5, 0.5, {"x?", "x+"})],
)
def test_the_ratios_choose_the_commands(reads: float, adds: float, starts: set[str]) -> None:
    """What is neither a read nor an addition sets the key."""
    clients = Clients(think_ms_min=5, think_ms_max=5, reads_ratio=reads, adds_ratio=adds)
    run = simulate(size=1, clients=clients, frames=False)
    assert {step.detail.command[:2] for step in run.where("client_reply")} == starts


def test_a_dropped_message_does_not_affect_the_next() -> None:
    """Of two RequestVotes that leave together, only the second arrives."""
    run = simulate("at 5 drop_next request_vote from n1 to n2")
    assert [step.actor for step in run.where("receive_request_vote")] == ["n3"]


def test_a_paused_server_takes_its_messages_in_order_when_it_resumes() -> None:
    """None of them is lost."""
    run = simulate("at 5 pause n2 until 30")
    (vote,) = run.where("receive_request_vote", actor="n2")
    entries = run.where("receive_append_entries", actor="n2")[0]
    assert (vote.time_ms, entries.time_ms) == (30, 30)
    assert vote.index < entries.index


def test_a_slow_disk_neither_repeats_messages_nor_skips_commands() -> None:
    """The commit reaches n3 during its write, and is applied afterward."""
    run = simulate("at 45 slow_disk n3 takes 20; at 50 x=4", disk_ms=5)
    assert times_ms(run, "receive_append_entries", actor="n2", entries=1) == [23, 51]
    assert run[-1].frame.nodes.n3.machine.x == "4"


@pytest.mark.parametrize(
    ("frames", "check", "is_checked"),
    [(True, None, True), (False, None, False), (False, True, True), (True, False, False)],
)
def test_invariants_are_checked_with_frames_or_on_request(
    frames: bool, check: bool | None, is_checked: bool
) -> None:
    """A disk loses the vote of n2, so that n3 becomes a second leader of term 1."""
    script = "at 1 unsafe_disk n2 loses 9; at 1 block n1 to n3; at 20 crash n2 until 21"
    run = simulate(f"{script}; at 30 timeout n3", frames=frames, check=check, duration_ms=35)
    assert times_ms(run, "violation") == ([32] if is_checked else [])


def test_a_line_without_its_leader_gets_a_warning() -> None:
    """It has a time, so it does not wait for the election."""
    with pytest.warns(UserWarning, match="there was no leader at 5 ms"):
        simulate("at 5 crash leader")


def test_a_fork_keeps_the_faults_of_time_0() -> None:
    """They are in the checkpoint that it takes."""
    fork = simulate("at 0 crash n3").fork("at 50ms crash n2")
    assert times_ms(fork, "crash") == [0, 50]


def test_a_read_uses_no_lease_by_default() -> None:
    """A single server answers at once, because it is its own majority."""
    run = simulate(size=1, clients=ADDER._replace(reads_ratio=1, adds_ratio=0))
    assert times_ms(run, "client_reply")[0] == 22
    assert not run.where("receive_client_request", lease=True)


def test_a_process_cannot_act_in_the_past() -> None:
    """The error says how to run the line now."""

    def crash_late(_env: Any, cluster: Any) -> Any:
        yield cluster.sleep(50)
        cluster.do("at 40ms crash n2")

    with pytest.raises(K8sEduError, match="is in the past; leave out its time"):
        simulate(processes=[crash_late])
