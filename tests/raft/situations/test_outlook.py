"""The answers about a situation agree with the paper, the model, and a search of all futures."""

from hypothesis import example, given, settings
from support import raft_states

from k8sedu import raft
from k8sedu.raft.papers.figures import FIGURE_8
from k8sedu.raft.situations import outlook
from k8sedu.raft.situations.given import log_contains, recency

REPAIRED = raft.Situation("a: 1 2 2 4; b: 1 2 5; c: 1 2 5; d: 1 3; e: 1")


def statuses(exam):
    """Return (index, term) → status."""
    return {(fate.index, fate.term): fate.status for fate in exam.fates}


def test_figure_7():
    """(a), (c) and (d) can be elected; the first nine entries survive, and (f)'s own never do."""
    exam = raft.Situation(raft_states.FIGURE_7, crashed="leader")
    assert exam.electable == ("a", "c", "d")
    assert exam.ballots["a"].granted == ("a", "b", "e", "f")
    assert [statuses(exam)[at] for at in ((9, 6), (10, 6), (4, 2))] == ["safe", "open", "doomed"]


def test_figure_8():
    """Entry 2 may be overwritten in (c), and is committed in (e), where s5 cannot win."""
    c, e = (raft.Situation(FIGURE_8[panel].logs) for panel in "ce")
    assert (statuses(c)[2, 2], "s5" in c.electable) == ("open", True)
    assert "majority (s1, s2 and s3), but s5 can be elected" in c.fate(index=2, term=2).reason.en
    assert (statuses(e)[2, 2], statuses(e)[2, 3]) == ("committed", "doomed")
    assert e.electable == ("s1", "s2", "s3")


def test_an_unfinished_repair_can_lose_an_entry_that_every_candidate_has():
    """The model loses entry 2 of term 2, although only servers that have it can win now."""
    assert (REPAIRED.electable, statuses(REPAIRED)[2, 2]) == (("a", "b", "c"), "open")
    logs = {server.name: server.log for server in REPAIRED.servers}
    config = raft.Config(entries_per_append_max=1)
    group = raft.Group(tuple(logs), logs=logs, terms=dict.fromkeys(logs, 5), config=config)
    group.do("timeout a")
    while group.terms("b") != (1, 2, 2):
        sent = group.messages.items()
        group.deliver(next(n for n, m in sent if "vote" in m.kind or "b" in (m.sender, m.receiver)))
    group.lose_all()
    group.do("crash a")
    group.elect("d", voters=["b", "e"])
    group.stabilize()
    assert (group.terms("c")[:2], group.violation) == ((1, 3), None)


@settings(max_examples=40, deadline=None)
@given(raft_states.accepted())
def test_the_model_casts_the_predicted_votes(servers):
    """A candidate of a new term gets exactly the votes of its ballot."""
    logs = {server.name: server.log for server in servers}
    for server in servers:
        ballot = outlook.predict_ballot(server, servers)
        group = raft.Group(tuple(logs), logs=logs, terms=dict.fromkeys(logs, 20))
        group.do(f"timeout {server.name}")
        group.deliver_all(only=[s.name for s in servers if s is server or not s.is_down])
        voters = tuple(name for name, node in group.nodes.items() if node.voted_for == server.name)
        assert voters == ballot.granted
        assert ballot.can_win == (group.leader == server.name and not server.is_down)


@settings(max_examples=40, deadline=None)
@given(raft_states.accepted())
@example(REPAIRED.servers)
def test_fates_agree_with_a_search_of_the_next_terms(servers):
    """An entry is safe if all leaders of the next terms have it, and doomed if none has."""
    servers = [server._replace(is_leader=False) for server in servers]
    states = raft_states.successors(tuple(sorted(server.log for server in servers)), 20, 1)
    if len(servers) == 3:
        states = {after for logs in states for after in raft_states.successors(logs, 21, 1)}
    leaders = {
        log
        for logs in states
        for log in logs
        if 2 * sum(recency(other) <= recency(log) for other in logs) > len(logs)
    }
    for fate in outlook.predict_fates(servers):
        entry = next(each.log for each in servers if each.name in fate.holders)[: fate.index]
        expected = {"committed": {True}, "safe": {True}, "open": {True, False}, "doomed": {False}}
        assert {log_contains(log, entry) for log in leaders} == expected[fate.status]


def test_fates_come_true_in_runs_of_the_model():
    """No later leader lacks a safe entry or has a doomed one, and committed entries are safe."""
    for seed in range(20):
        states = list(dict.fromkeys(raft_states.reached(seed)))
        for number in range(0, len(states), 5):
            now, term = states[number], max(server.term for server in states[number])
            later = {
                s.log for state in states[number:] for s in state if s.is_leader and s.term > term
            }
            for fate in outlook.predict_fates(now):
                holders = [server for server in now if server.name in fate.holders]
                kept = {log_contains(log, holders[0].log[: fate.index]) for log in later}
                assert fate.status == "open" or kept <= {fate.status != "doomed"}, seed
                is_known = any(server.commit_index >= fate.index for server in holders)
                assert fate.status == "committed" or not is_known, seed
