"""Tests for elections: which servers may become candidates, which vote, and what happens in
between.
"""

from typing import Any

import pytest

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import Event
from k8sedu.raft.algorithm.rules import Rules

CONFIG = Config(election_ticks_min=10, election_ticks_max=20, heartbeat_ticks=1)
PRE_VOTE = CONFIG._replace(pre_vote=True)
BOTH = PRE_VOTE._replace(check_quorum=True)


def ask(group, name, kind, sender, term, **fields):
    """Send a vote request and return the response."""
    return group.do(
        name, lambda node: node.step(Message(kind, sender, name, term, **fields))
    ).messages


def test_two_candidates_split_the_vote(table):
    """With four servers and two votes for each of two candidates, both lose, and a later timeout
    starts the next term.
    """
    group = table(4)
    group.campaign("n1")
    group.campaign("n2")
    group.network.sort(
        key=lambda message: message.sender != ("n1" if message.receiver == "n3" else "n2")
    )
    group.settle()
    assert [node.voted_for for node in group.nodes.values()] == ["n1", "n2", "n1", "n2"]
    assert "become_leader" not in [kind for _, kind, _ in group.events]
    group.elect("n1")
    assert group.nodes["n1"].term == 2


def test_votes_are_counted_once(table):
    """A duplicated response counts as one vote."""
    group = table(5)
    group.campaign("n1")
    for _ in range(3):
        group.do("n1", lambda node: node.step(Message("request_vote_reply", "n2", "n1", 1)))
    assert (group.nodes["n1"].role, group.nodes["n1"].votes) == (
        "candidate",
        {"n1": True, "n2": True},
    )


def test_votes_of_strangers_do_not_count(table):
    """Only votes from voters in the configuration count."""
    group = table(3)
    group.campaign("n1")
    group.do("n1", lambda node: node.step(Message("request_vote_reply", "n9", "n1", 1)))
    assert group.nodes["n1"].role == "candidate"


def test_votes_of_an_old_term_do_not_count(table):
    """A response from an election in an earlier term does not count."""
    group = table(3)
    group.campaign("n1")
    group.campaign("n1")
    group.do("n1", lambda node: node.step(Message("request_vote_reply", "n2", "n1", 1)))
    assert group.roles()["n1"] == ("candidate", 2)


def test_granting_restarts_the_timer_refusing_does_not(table):
    """A server resets its timer only if it grants a vote, so that a rejected candidate does not
    delay better ones.
    """
    for terms, restarts in (((), True), ((1, 1), False)):
        group = table(3, logs={"n2": terms})
        node = group.nodes["n2"]
        group.tick("n2", 5)
        ask(group, "n2", "request_vote", "n1", 2)
        assert (node.deadline_ticks - node.timeout_ticks == 5) is restarts


def test_a_higher_term_restarts_the_timer_only_in_etcd(table):
    """If a server only learns a new term, it keeps its timer as in the paper; with etcd's settings,
    it resets it.
    """
    for flag in (False, True):
        group = table(3, config=CONFIG._replace(restart_timer_on_new_term=flag), logs={"n2": (1,)})
        group.tick("n2", 5)
        ask(group, "n2", "request_vote", "n1", 2)
        assert (group.nodes["n2"].deadline_ticks - group.nodes["n2"].timeout_ticks == 5) is flag


def test_no_vote_beside_a_known_leader(table):
    """A server that knows the leader of a term votes for no other in this term, even if it has not
    voted yet.
    """
    group = table(3)
    group.do("n3", lambda node: node.step(Message("heartbeat", "n1", "n3", 4)))
    assert [reply.reject for reply in ask(group, "n3", "request_vote", "n2", 4)] == [True]


def test_pre_vote_promises_nothing(table):
    """A pre-vote changes neither term, vote nor timer, and can be granted to several candidates."""
    group = table(3, config=PRE_VOTE)
    node = group.nodes["n2"]
    before = (node.term, node.voted_for, node.deadline_ticks)
    for sender in ("n1", "n3"):
        (reply,) = ask(group, "n2", "pre_vote", sender, 1)
        assert (reply.kind, reply.reject, reply.term) == ("pre_vote_reply", False, 1)
    assert (node.term, node.voted_for, node.deadline_ticks) == before


def test_pre_vote_refusal_carries_the_term(table):
    """A pre-candidate with an old term receives the current one with the rejection, and adopts
    it.
    """
    group = table(3, config=PRE_VOTE)
    group.do("n2", lambda node: node.step(Message("heartbeat", "n3", "n2", 7)))
    group.drop()
    group.campaign("n1")
    group.settle("n1", "n2")
    assert group.roles()["n1"] == ("follower", 7)


def test_pre_candidate_needs_a_majority(table):
    """A pre-candidate becomes a candidate only if a majority would vote for it, and a follower if a
    majority would not.
    """
    group = table(5, config=PRE_VOTE)
    group.campaign("n1")
    assert group.roles()["n1"] == ("pre_candidate", 0)
    group.do("n1", lambda node: node.step(Message("pre_vote_reply", "n2", "n1", 1)))
    assert group.roles()["n1"] == ("pre_candidate", 0)
    group.do("n1", lambda node: node.step(Message("pre_vote_reply", "n3", "n1", 1)))
    assert group.roles()["n1"] == ("candidate", 1)
    group.campaign("n2")
    for name in ("n3", "n4", "n5"):
        group.do(
            "n2",
            lambda node, name=name: node.step(
                Message("pre_vote_reply", name, "n2", 0, reject=True)
            ),
        )
    assert group.roles()["n2"] == ("follower", 0)


def test_pre_votes_are_no_votes(table):
    """A delayed pre-vote does not count as a vote."""
    group = table(5, config=PRE_VOTE)
    group.campaign("n1")
    for name in ("n2", "n3"):
        group.do("n1", lambda node, name=name: node.step(Message("pre_vote_reply", name, "n1", 1)))
    for name in ("n4", "n5"):
        group.do("n1", lambda node, name=name: node.step(Message("pre_vote_reply", name, "n1", 1)))
    assert (group.roles()["n1"], group.nodes["n1"].votes) == (("candidate", 1), {"n1": True})


def test_a_pre_candidate_asks_again(table):
    """If its timer expires, a pre-candidate sends new requests, still in its old term."""
    group = table(3, config=PRE_VOTE)
    group.campaign("n1")
    group.drop()
    assert [message.kind for message in group.campaign("n1").messages] == ["pre_vote", "pre_vote"]
    assert group.roles()["n1"] == ("pre_candidate", 0)


def test_a_pre_candidate_hears_a_leader(table):
    """A pre-candidate that receives a message from the leader of its term becomes a follower
    again.
    """
    group = table(3, config=PRE_VOTE)
    group.elect("n1")
    group.campaign("n2")
    group.drop()
    group.beat("n1")
    group.settle()
    assert (group.roles()["n2"], group.nodes["n2"].leader) == (("follower", 1), "n1")


def test_the_lease_ends(table):
    """With CheckQuorum, a server ignores candidates for exactly the minimum election timeout after
    the leader's last message.
    """
    group = table(3, config=BOTH)
    group.elect("n1")
    group.do("n2", lambda node: node.tick(CONFIG.election_ticks_min - 1))
    assert ask(group, "n2", "pre_vote", "n3", 2, log_term=1, index=1) == ()
    group.nodes["n2"].deadline_ticks += 9
    group.do("n2", lambda node: node.tick())
    assert [
        reply.reject for reply in ask(group, "n2", "pre_vote", "n3", 2, log_term=1, index=1)
    ] == [False]


@pytest.mark.parametrize("size", [1, 2, 3, 4, 5, 6])
def test_a_majority_is_enough_and_needed(table, size):
    """A candidate wins with a majority of `size` servers, and not with one server less."""
    needed = size // 2 + 1
    for up in range(1, size + 1):
        group = table(size)
        for name in list(group.nodes)[up:]:
            group.crash(name)
        group.campaign("n1")
        group.settle()
        assert (group.nodes["n1"].role == "leader") is (up >= needed)


_VOTERS = ("n1", "n2", "n3")
_FIXED = Config(election_ticks_min=10, election_ticks_max=10, heartbeat_ticks=1)


def _refusal(node: Node, kind: str, sender: str, term: int, **fields: Any) -> str:
    """Ask for a vote, and return the reason in the refusal's event; empty if it is granted."""
    ready = node.step(Message(kind, sender, node.id, term, **fields))
    why = ready.events[-1].detail.get("why", "")
    assert [reply.reject for reply in ready.messages] == [bool(why)]
    assert ready.events[-1].kind == ("refuse_vote" if why else "grant_vote")
    return why


def test_a_pre_vote_asks_for_the_next_term_and_restarts_the_timer() -> None:
    """The server stays in its term, and waits a whole timeout before it asks again."""
    node = Node("n1", _VOTERS, config=_FIXED._replace(pre_vote=True))
    ready = node.tick(10)
    assert [(sent.kind, sent.term, sent.context) for sent in ready.messages] == [
        ("pre_vote", 1, "")
    ] * 2
    assert ready.events == (
        Event("election_timeout", {"term": 0}),
        Event("become_pre_candidate", {"term": 1}),
    )
    assert (node.term, node.due_ticks()) == (0, 10)


def test_only_a_pre_vote_for_a_later_term_ignores_the_vote_of_this_term() -> None:
    """A server that has voted, or that knows the leader, has no second vote in that term."""
    node = Node("n1", _VOTERS, config=_FIXED)
    assert _refusal(node, "request_vote", "n2", 1) == ""
    assert _refusal(node, "request_vote", "n3", 1) == "voted for another"
    assert _refusal(node, "pre_vote", "n3", 1) == "voted for another"
    assert _refusal(node, "pre_vote", "n3", 2) == ""
    node.step(Message("heartbeat", "n2", "n1", 2))
    assert _refusal(node, "request_vote", "n3", 2) == "has a leader"


@pytest.mark.parametrize(
    ("ticks", "despite", "why"), [(9, False, "has a leader"), (10, False, ""), (9, True, "")]
)
def test_a_pre_vote_is_refused_for_one_timeout_after_a_heartbeat(
    ticks: int, despite: bool, why: str
) -> None:
    """The leader counts as active for less than the shortest election timeout."""
    config = _FIXED._replace(election_ticks_max=1_000, pre_vote_despite_leader=despite)
    node = Node("n1", _VOTERS, config=config)
    node.tick(5)
    node.step(Message("heartbeat", "n2", "n1", 1))
    node.tick(ticks)
    assert node.leader == "n2"
    assert _refusal(node, "pre_vote", "n3", 2) == why


def test_a_leader_refuses_every_pre_vote(table: Any) -> None:
    """A leader needs no message to know that there is a leader."""
    group = table()
    group.elect("n1")
    assert _refusal(group.nodes["n1"], "pre_vote", "n3", 2, log_term=1, index=1) == "has a leader"


@pytest.mark.parametrize(
    ("context", "index", "why"),
    [("", 0, "lower priority"), ("priority 1", 0, ""), ("", 1, ""), ("transfer", 0, "")],
)
def test_a_lower_priority_needs_a_longer_log(context: str, index: int, why: str) -> None:
    """An equal priority is enough, and the successor that a leader has chosen needs none."""
    node = Node("n1", _VOTERS)
    node.priority = 1
    assert _refusal(node, "request_vote", "n2", 1, context=context, index=index) == why


def test_a_candidate_names_its_priority_unless_it_was_chosen() -> None:
    """The request of a chosen successor says `transfer` instead."""
    node = Node("n1", _VOTERS)
    node.priority = 2
    assert node.campaign().messages[0].context == "priority 2"
    assert node.step(Message("timeout_now", "n2", "n1", 1)).messages[0].context == "transfer"


@pytest.mark.parametrize(
    ("name", "index", "told"), [("n2", 9, (0, 0)), ("n3", 9, (1, 1)), ("n3", 0, (0, 0))]
)
def test_only_a_server_without_a_vote_tells_its_commit_index(
    table: Any, name: str, index: int, told: tuple[int, int]
) -> None:
    """Its refusal names the last committed entry that the candidate may have."""
    group = table(learners=["n3"])
    group.elect("n1")
    (reply,) = group.nodes[name].step(Message("request_vote", "n4", name, 1, index=index)).messages
    assert (reply.reject, reply.log_term, reply.index) == (True, *told)


@pytest.mark.parametrize(("log_term", "committed"), [(1, 2), (2, 0)])
def test_a_candidate_commits_what_a_refusal_proves(
    table: Any, log_term: int, committed: int
) -> None:
    """The candidate must have the very entry that the refusal names."""
    group = table(logs={"n1": [1, 1, 1]})
    group.campaign("n1")
    node = group.nodes["n1"]
    node.step(Message("request_vote_reply", "n2", "n1", 2, log_term, 2, reject=True))
    assert node.commit_index == committed


def test_a_candidate_that_is_its_own_quorum_asks_nobody() -> None:
    """With the broken quorum, one of three servers wins at once."""
    node = Node("n1", _VOTERS, rules=Rules.without("majority_size"))
    assert {sent.kind for sent in node.campaign().messages} == {"append_entries"}


def test_a_vote_request_describes_the_end_of_the_log(table) -> None:
    """Voters compare the last entry's term, not the candidate's, which every timeout raises."""
    group = table(3)
    group.elect("n1")
    group.campaign("n2")
    group.campaign("n2")
    requests = [message for message in group.network if message.term == 3]
    assert [(message.log_term, message.index) for message in requests] == [(1, 1), (1, 1)]
