"""Tests for the checker: it accepts correct runs, and gives the same result for a live run and for
saved frames.
"""

import pytest

from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.counterexamples.search import Search, find_violation
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.drivers.schedule import Action
from k8sedu.raft.safety.checker import Checker, check


def test_first_violation_is_kept():
    """Only the first violation of a run is kept, because later ones may be its consequences."""
    group = Group(3)
    checker = Checker(group.nodes.values())
    for name in ("n1", "n2"):
        group.nodes[name].role, group.nodes[name].term = "leader", 1
        checker.observe(group.nodes[name])
    assert (checker.violation.name, checker.violation.servers) == (
        "leader_won_election",
        ("n1", "n2", "n3"),
    )


def test_only_chosen_invariants_are_asked():
    """If one invariant is selected, only its violations are reported."""
    group = Group(3)
    checker = Checker(group.nodes.values(), invariants=("election_safety",))
    group.nodes["n1"].role, group.nodes["n1"].term = "leader", 1
    assert checker.observe(group.nodes["n1"]) is None


def test_what_was_before_is_not_judged():
    """A run may start with logs that differ (Figure 7), because only changes are checked."""
    group = Group(("a", "b", "c"), logs={"a": (1, 1, 4), "b": (1, 2), "c": (1,)}, terms={"a": 9})
    assert [group.checker.observe(node) for node in group.nodes.values()] == [None] * 3


def test_crash_may_forget_what_is_volatile():
    """After a crash, the commit index may start again, but term and vote must be unchanged."""
    group = Group(3)
    group.elect("n1")
    group.stabilize()
    assert group.nodes["n2"].commit_index == 1
    group.do("crash n2")
    group.do("restart n2")
    assert group.nodes["n2"].commit_index == 0
    assert group.violation is None
    group.do("crash n2")
    group.hosts["n2"].storage.hard_state = group.hosts["n2"].storage.hard_state._replace(
        term=0, voted_for=None
    )
    group.do("restart n2")
    assert group.violation.name == "terms_never_fall"


def test_newcomer_is_adopted():
    """The state of a server that joins later is accepted as it is."""
    group = Group(3)
    checker = Checker()
    assert checker.observe(group.nodes["n1"]) is None
    assert list(checker.history.servers) == ["n1"]


@pytest.mark.parametrize(
    "rule",
    ["commit_only_own_term", "election_restriction", "one_vote_per_term", "truncate_on_conflict"],
)
def test_saved_trace_is_judged_like_the_run(rule, tmp_path):
    """The frames of a saved trace give the same violation as the run itself, at the last action."""
    trace = find_violation(Rules.without(rule))
    trace.save(tmp_path / "run.jsonl")
    found = check(
        type(trace).load(tmp_path / "run.jsonl"), invariants=(trace[-1].detail.invariant,)
    )
    assert [(violation.name, violation.message) for violation in found] == [
        (trace[-1].detail.invariant, trace[-1].detail.message)
    ]
    assert trace[found[0].step].time_us == trace[-2].time_us


@pytest.mark.parametrize("number", range(12))
def test_healthy_trace_is_not_blamed(number):
    """A run with all rules violates no invariant, even with crashes, snapshots and membership
    changes.
    """
    plan, group = Search(seed=5, steps=80).play(number)
    assert check(record_schedule(group.actions, plan.group)) == []


def test_log_cut_between_two_frames_is_seen():
    """The checker detects from frames alone that a leader replaced an entry in its own log."""
    group = Group(1)
    group.elect("n1")
    actions = [Action.parse(line) for line in ("timeout n1", "propose n1 x=1", "propose n1 x=2")]
    steps = list(record_schedule(actions, lambda: Group(1)))
    node = steps[-1].frame.nodes.n1
    bent = node.evolve(log=(*node.log[:-1], Entry(1, 3, data="x=9")))
    frame = steps[-1].frame.evolve(nodes=steps[-1].frame.nodes.evolve(n1=bent))
    trace = record_schedule(actions, lambda: Group(1))
    broken = type(trace)(
        "raft", 0, trace.parameters, (*steps, steps[-1]._replace(index=len(steps), frame=frame))
    )
    assert {violation.name for violation in check(broken)} >= {"leader_append_only"}
