"""Tests for the history of a run, and for finding new entries in a log."""

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.safety.history import (
    Change,
    Elected,
    History,
    ObservedState,
    pair_with_previous_terms,
)


def test_only_news_is_compared():
    """If a log grew by one entry, only that entry is compared."""
    group = Group(1)
    group.elect("n1")
    node = group.nodes["n1"]
    before = ObservedState.of(node)
    node.propose("x=4")
    change = Change.between(before, node)
    assert (
        change.new_entries
        == change.newly_committed
        == change.newly_applied
        == [Entry(1, 2, data="x=4")]
    )


def test_a_cut_log_is_read_again():
    """After entries were removed, all following ones count as new."""
    group = Group(1, logs={"n1": (1, 1, 1)})
    node = group.nodes["n1"]
    before = ObservedState.of(node)
    node.log.append([Entry(2, 2)])
    assert [entry.term for entry in Change.between(before, node).new_entries] == [1, 2]


def test_first_leader_of_a_term_is_remembered():
    """A second leader of a term does not replace the first, because this would hide the
    violation.
    """
    history, group = History(), Group(2)
    for node in group.nodes.values():
        before = ObservedState.of(node)
        node.role, node.term = "leader", 1
        history.record(Change.between(before, node), ObservedState.of(node))
    assert history.elected[1].name == "n1"


def test_log_at_election_is_kept():
    """The log of a leader at its election remains known, even after entries were added, removed or
    compacted.
    """
    assert [Elected("n1", 3, (2, 2)).term_at(index) for index in (3, 4, 5)] == [2, 2, None]


@given(st.lists(st.integers(1, 3), max_size=6).map(sorted), st.integers(0, 3), st.integers(0, 6))
def test_predecessors_agree_with_rewriting(terms, snapshot_index, skipped):
    """The term before each entry equals that in the full list of terms, including the snapshot."""
    entries = [Entry(term, snapshot_index + 1 + position) for position, term in enumerate(terms)]
    log = Log(entries, snapshot_index=snapshot_index, snapshot_term=min(snapshot_index, 1))
    whole = [min(snapshot_index, 1), *terms]
    pairs = pair_with_previous_terms(log, log.entries[skipped:])
    assert [previous for _, previous in pairs] == whole[skipped : skipped + len(pairs)]
