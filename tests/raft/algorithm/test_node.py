"""Tests for a single server as a state machine: its input, its output, and its invariants under
random events.
"""

import random
from typing import Any

import pytest

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.log import CompactedError
from k8sedu.raft.algorithm.membership import Change
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.algorithm.node import NEVER_TICKS, Node, NotLeaderError
from k8sedu.raft.algorithm.ready import NOTHING, HardState, Ready
from k8sedu.raft.algorithm.rules import Rules

PAPER = Config(election_ticks_min=10, election_ticks_max=20, heartbeat_ticks=1)
ETCD = PAPER._replace(pre_vote=True, check_quorum=True, restart_timer_on_new_term=True)
NARROW = ETCD._replace(entries_per_append_max=2, appends_inflight_max=2)


@pytest.mark.parametrize("config", [PAPER, ETCD, NARROW], ids=["paper", "etcd", "narrow"])
@pytest.mark.parametrize("seed", range(12))
def test_storm(storm, config, seed):
    """Despite loss, duplicates, crashes, membership changes, snapshots and reads, each term has one
    leader, all servers apply the same commands, and no read is stale.
    """
    weather = storm(seed, config=config)
    weather.run(1_500)
    assert weather.committed


@pytest.mark.nightly
@pytest.mark.parametrize("config", [PAPER, ETCD, NARROW], ids=["paper", "etcd", "narrow"])
def test_long_storm(storm, config):
    """The same holds for hundreds of long random runs."""
    for seed in range(200):
        storm(seed, config=config).run(2_000)


@pytest.mark.parametrize("seed", range(4))
def test_calm_after_the_storm(storm, seed):
    """When the network works again and all servers of the group are running, one leader brings all
    logs into the same state.
    """
    weather = storm(seed, config=ETCD, changes=False)
    weather.run(1_000)
    group = ("n1", "n2", "n3")
    for name in group:
        if name not in weather.nodes:
            weather.restart(name)
    for _ in range(400):
        for name in group:
            weather.do(name, lambda node: node.tick())
        weather.settle(*group)
    leaders = [node for node in weather.nodes.values() if node.role == "leader"]
    assert len(leaders) == 1
    assert {weather.nodes[name].commit_index for name in group} == {leaders[0].last_index}


def test_same_seed_same_run(storm):
    """A server only uses the passed random generator, so the same seed gives the same run."""
    runs = []
    for _ in range(2):
        weather = storm(7, config=ETCD)
        weather.run(600)
        runs.append((weather.lines(), weather.events))
    assert runs[0] == runs[1]


def test_nothing_happens_before_the_deadline():
    """A tick has no effect before `due_ticks`, and then it has one."""
    node = Node("n1", ("n1", "n2", "n3"), config=PAPER)
    wait_ticks = node.due_ticks()
    assert PAPER.election_ticks_min <= wait_ticks < PAPER.election_ticks_max
    assert node.tick(wait_ticks - 1) is NOTHING
    assert node.due_ticks() == 1
    assert node.tick().events[0].kind == "election_timeout"


def test_learners_wait_for_ever():
    """A server without a vote has no election timeout."""
    assert Node("n9", ("n1", "n2", "n3"), config=PAPER).due_ticks() == NEVER_TICKS


def test_leader_is_due_for_heartbeats(table):
    """A leader wakes up for each heartbeat."""
    group = table()
    group.elect("n1")
    node = group.nodes["n1"]
    for _ in range(3):
        assert node.due_ticks() == 1
        assert [message.kind for message in group.do("n1", lambda node: node.tick()).messages] == [
            "heartbeat"
        ] * 2


def test_proposals_need_a_leader(table):
    """A follower rejects commands, and names the known leader."""
    group = table()
    with pytest.raises(
        NotLeaderError,
        match=r"n2 does not accept commands; send them to the leader \(none is known\)\.",
    ):
        group.propose("n2", "x=1")
    group.elect("n1")
    with pytest.raises(
        NotLeaderError, match=r"n2 does not accept commands; send them to the leader n1\."
    ) as caught:
        group.propose("n2", "x=1")
    assert caught.value.leader == "n1"


def test_no_proposals_while_handing_over(table):
    """A leader that transfers its leadership rejects commands, and names its successor."""
    group = table()
    group.elect("n1")
    group.do("n1", lambda node: node.transfer_leadership("n2"))
    with pytest.raises(NotLeaderError, match="send them to the leader n2"):
        group.propose("n1", "x=1")


def test_several_commands_in_one_message(table):
    """Commands that are proposed together are sent in one message, in order."""
    group = table()
    group.elect("n1")
    ready = group.propose("n1", "x=1", "x=2", "x=3")
    assert [entry.data for entry in ready.messages[0].entries] == ["x=1", "x=2", "x=3"]
    group.settle()
    assert group.data("n3") == ["x=1", "x=2", "x=3"]


def test_compact_needs_applied_entries(table):
    """A snapshot can only contain applied entries."""
    group = table(1)
    group.elect("n1")
    group.propose("n1", "x=1")
    with pytest.raises(
        CompactedError, match=r"cannot compact to 3, expected an applied index, at most 2\."
    ):
        group.nodes["n1"].compact(3, "x=1")
    snapshot = group.nodes["n1"].compact(2, "x=1")
    assert (snapshot.index, snapshot.term, snapshot.voters, snapshot.data) == (2, 1, ("n1",), "x=1")
    with pytest.raises(CompactedError):
        group.nodes["n1"].compact(1, "")


def test_entries_before_a_snapshot_may_stay(table):
    """Entries that are kept before a snapshot's index can still be sent; the snapshot itself has
    the latest state.
    """
    group = table(1)
    group.elect("n1")
    group.propose("n1", *"abcdef")
    node = group.nodes["n1"]
    snapshot = node.compact(5, "abcd", keep_entries=2)
    assert (snapshot.index, snapshot.term, node.log.first_index, node.log.last_index) == (
        5,
        1,
        4,
        7,
    )
    assert [entry.data for entry in node.log.slice(4, 8)] == ["c", "d", "e", "f"]
    newer = node.compact(7, "abcdef", keep_entries=100)
    assert (newer.index, newer.term, node.log.first_index) == (7, 1, 4), (
        "what is gone does not come back"
    )
    with pytest.raises(CompactedError):
        node.compact(6, "", keep_entries=2)


def test_everything_is_given_out_once(table):
    """Each message, entry and event is in exactly one Ready."""
    group = table()
    group.campaign("n1")
    assert group.do("n1", lambda node: node.tick()) is NOTHING


def test_messages_of_a_leader_to_a_leader_are_ignored(table):
    """A term cannot have two leaders, so a leader ignores messages that claim to be from the leader
    of its term.
    """
    group = table()
    group.elect("n1")
    for kind in ("append_entries", "heartbeat"):
        assert (
            group.do(
                "n1",
                lambda node, kind=kind: node.step(
                    Message(kind, "n2", "n1", 1, entries=(Entry(1, 1),))
                ),
            ).messages
            == ()
        )
    assert group.nodes["n1"].role == "leader"


def test_timers_come_from_the_generator():
    """The first timeout comes from the passed random generator, so that a run can be repeated."""
    draws = {
        Node("n1", ("n1",), config=PAPER, generator=random.Random(seed)).due_ticks()
        for seed in range(99)
    }
    assert draws == set(range(10, 20))
    assert (
        len(
            {
                Node("n1", ("n1",), config=PAPER, generator=random.Random(5)).due_ticks()
                for _ in range(9)
            }
        )
        == 1
    )


def test_a_leader_counts_its_own_entries_once_they_are_on_disk(table: Any) -> None:
    """With a disk that writes in the background, one follower alone is no majority."""
    group = table()
    group.elect("n1")
    leader = group.nodes["n1"]
    leader.stores_late = True
    group.propose("n1", "a")
    group.only("n1", "n2")
    assert leader.commit_index == 1
    ready = leader.stored()
    assert [entry.data for entry in ready.committed] == ["a"]
    assert [sent.commit for sent in ready.messages] == [2, 2]
    assert leader.stored().messages == ()
    assert group.nodes["n2"].stored().messages == ()


def test_a_rejected_command_names_where_to_go(table: Any) -> None:
    """A follower names its leader, and a leader that hands over names its successor."""
    group = table()
    group.elect("n1")
    group.nodes["n1"].transfer_leadership("n3")
    for name, leader in (("n2", "n1"), ("n1", "n3")):
        with pytest.raises(NotLeaderError) as raised:
            group.nodes[name].propose("a")
        assert raised.value.leader == leader


def test_a_request_of_an_old_leader_is_rejected_with_the_term(table: Any) -> None:
    """The old leader learns the current term, and this server does not follow it."""
    node = table(logs={"n1": [2]}).nodes["n1"]
    ready = node.step(Message("heartbeat", "n2", "n1", 1))
    assert [(sent.reject, sent.term) for sent in ready.messages] == [(True, 2)]
    assert ([event.kind for event in ready.events], node.leader) == (["refuse_stale"], None)


def test_an_ignored_candidate_changes_nothing_but_the_trace(table: Any) -> None:
    """A server with an active leader neither replies nor adopts the candidate's term."""
    group = table(config=Config(10, 20, 1, check_quorum=True))
    group.elect("n1")
    node = group.nodes["n2"]
    ready = node.step(Message("request_vote", "n3", "n2", 5, 1, 1))
    assert [event.kind for event in ready.events] == ["ignore_vote"]
    assert (ready.messages, node.term) == ((), 1)


def test_a_leader_that_never_steps_down_still_adopts_the_term(table: Any) -> None:
    """Without the rule, only the role stays; the server has a new vote in the new term."""
    group = table(rules=Rules.without("step_down_on_higher_term"))
    group.elect("n1")
    leader = group.nodes["n1"]
    ready = leader.step(Message("request_vote", "n2", "n1", 4))
    assert (leader.role, leader.term, leader.voted_for) == ("leader", 4, None)
    assert [sent.kind for sent in ready.messages] == ["request_vote_reply"]


def test_a_compaction_keeps_a_tail_and_the_membership_of_its_index(table: Any) -> None:
    """The snapshot has exactly the changes up to its index, and never goes back."""
    group = table(1)
    group.elect("n1")
    for name in ("a", "b", "c", "d"):
        group.change("n1", f"learner {name}")
    node = group.nodes["n1"]
    assert node.compact(3, "", keep_entries=2).learners == ("a", "b")
    assert node.log.first_index == 2
    with pytest.raises(CompactedError, match="from 3 to 5"):
        node.compact(2, "")
    assert node.compact(3, "", keep_entries=9).index == 3
    assert node.compact(4, "").learners == ("a", "b", "c")
    assert node.log.first_index == 5


def test_the_commit_index_is_written_only_by_a_server_that_keeps_it(table: Any) -> None:
    """In Raft itself, a commit needs no write to the disk."""
    keeping = Rules.without("restart_forgets_commit_index")
    for rules, written in ((Rules(), None), (keeping, HardState(1, None, 1))):
        node = table(rules=rules, logs={"n1": [1]}).nodes["n1"]
        heartbeat = Message("heartbeat", "n2", "n1", 1, commit=1)
        assert [node.step(heartbeat).hard_state for _ in range(2)] == [written, None]


def test_only_voters_and_leaders_have_timers() -> None:
    """A learner is never due; a leader is due at each heartbeat, and says so in the trace."""
    assert Node("n2", ("n1",), learners=("n2",)).due_ticks() > 10**9
    leader = Node("n1", ("n1",))
    assert leader.campaign().events[0].kind == "election_timeout"
    assert [event.kind for event in leader.tick(75).events] == ["heartbeat_timeout"]
    assert leader.due_ticks() == 75


def test_a_promoted_learner_may_be_due_at_once() -> None:
    """A learner's timer runs without firing."""
    node = Node("n2", ("n1",), learners=("n2",))
    node.step(Message("append_entries", "n1", "n2", 1, entries=(Entry(1, 1, "change", "add n2"),)))
    node.tick(1_000)
    node.commit_index = 1
    node.output()
    assert node.due_ticks() == 0


def test_a_refused_change_is_noted_with_its_empty_entry(table: Any) -> None:
    """A follower rejects the change as it rejects any command, and notes nothing."""
    group = table()
    group.elect("n1")
    ready = group.nodes["n1"].propose_change(Change())
    assert [(event.kind, event.detail["index"]) for event in ready.events] == [("refuse_change", 2)]
    assert ready.entries == (Entry(1, 2, "no_op"),)
    with pytest.raises(NotLeaderError):
        group.nodes["n2"].propose_change(Change())
    assert group.nodes["n2"].output() == Ready()


def test_a_write_is_output_even_without_a_message(table: Any) -> None:
    """A new term and a new entry must reach the disk, whether or not anything is sent."""
    group = table()
    ready = group.nodes["n3"].step(Message("heartbeat_reply", "n2", "n3", 1))
    assert ready == Ready(hard_state=HardState(1))
    group.campaign("n1")
    group.nodes["n1"].step(Message("request_vote_reply", "n2", "n1", 1))
    assert group.nodes["n1"].propose("a") == Ready(entries=(Entry(1, 2, data="a"),))


def test_only_the_leader_leaves_a_joint_configuration_and_only_once(table: Any) -> None:
    """It writes the second change as soon as it has applied the first, and accepts no other until
    the second is applied, too.
    """
    group = table()
    group.elect("n1")
    leader = group.nodes["n1"]
    group.change("n1", "remove n3, learner n4")
    group.propose("n1", "a")
    group.settle("n2")
    replies = group.drop(to="n1")
    ready = group.do("n1", lambda node: node.step(replies[0]))
    assert [entry.index for entry in ready.committed] == [2]
    assert ready.entries == (Entry(1, 4, "change", "leave joint"),)
    assert any(sent.entries == ready.entries for sent in ready.messages)
    assert leader.pending_change_index == 4
    group.do("n1", lambda node: node.step(replies[1]))
    group.settle()
    assert [group.nodes[name].last_index for name in ("n1", "n2")] == [4, 4]
    assert not leader.membership.is_joint


def test_a_removed_leader_counts_only_replies_to_its_farewell(table: Any) -> None:
    """It says farewell only to those who have the change, and is no member of the quorum."""
    group = table()
    group.elect("n1")
    leader = group.nodes["n1"]
    group.change("n1", "remove n1")
    group.only("n1", "n2")
    assert [bool(sent.context) for sent in leader.tick().messages] == [True, False]
    for name in ("n2", "n3"):
        leader.step(Message("heartbeat_reply", name, "n1", 1, context="an old read"))
    assert (leader.stored(), leader.role) == (Ready(), "leader")


def test_a_candidate_follows_the_winner_of_its_term() -> None:
    """The first message of the leader ends the election."""
    node = Node("n1", ("n1", "n2", "n3"))
    node.campaign()
    node.step(Message("heartbeat", "n2", "n1", 1))
    assert (node.role, node.leader) == ("follower", "n2")
