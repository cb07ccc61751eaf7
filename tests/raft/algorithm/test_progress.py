"""Tests for a leader's record of a follower's progress."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.raft.algorithm.progress import Progress


def test_probe_waits_for_an_answer():
    """In the probe state, a follower receives one message, and the next one only after a
    response.
    """
    progress = Progress(next_index=5)
    assert progress.may_send(window=9)
    progress.record_sent(7, count=3)
    assert not progress.may_send(window=9)
    assert progress.next_index == 5
    progress.acknowledge(7)
    assert progress.may_send(window=9)


def test_replicate_streams_up_to_the_window():
    """In the replicate state, a follower receives messages without waiting until the window is
    full; each response frees the confirmed ones.
    """
    progress = Progress(next_index=1)
    progress.become_replicate()
    for last in (1, 2, 3):
        assert progress.may_send(window=3)
        progress.record_sent(last, count=1)
    assert (progress.may_send(window=3), progress.next_index, progress.inflight) == (
        False,
        4,
        [1, 2, 3],
    )
    progress.acknowledge(2)
    assert (progress.may_send(window=3), progress.inflight) == (True, [3])


def test_empty_messages_take_no_place_in_the_window():
    """Messages without entries do not count towards the window."""
    progress = Progress(next_index=1)
    progress.become_replicate()
    progress.record_sent(0, count=0)
    assert (progress.inflight, progress.next_index) == ([], 1)


REFUSALS = [
    ("probe", (0, 10), (9, 9), 9),
    ("probe", (0, 10), (9, 4), 5),
    ("probe", (3, 10), (9, 1), 4),
    ("probe", (0, 10), (8, 4), None),
    ("probe", (0, 1), (0, 0), 1),
    ("replicate", (5, 10), (5, 2), None),
    ("replicate", (5, 10), (8, 2), 6),
]


@pytest.mark.parametrize(("state", "match_and_next", "index_and_hint", "after"), REFUSALS)
def test_refusals(state, match_and_next, index_and_hint, after):
    """A rejection moves `next_index` back to the hint, but always keeps it above `match_index`; an
    outdated one changes nothing.
    """
    match_index, next_index = match_and_next
    progress = Progress(next_index=next_index, match_index=match_index)
    progress.state = state
    assert progress.refuse(*index_and_hint) is (after is not None)
    assert progress.next_index == (after or next_index)


steps = st.one_of(
    st.tuples(st.just("sent"), st.integers(0, 3)),
    st.tuples(st.just("acknowledge"), st.integers(0, 20)),
    st.tuples(st.just("refuse"), st.integers(0, 20), st.integers(0, 20)),
    st.tuples(st.sampled_from(("become_probe", "become_replicate", "give_up_snapshot"))),
    st.tuples(st.just("become_snapshot"), st.integers(0, 20)),
)


@given(st.lists(steps, max_size=30))
def test_the_guess_is_always_above_the_proof(calls):
    """After any responses in any order, `next_index` is above `match_index`, which never
    decreases.
    """
    progress = Progress(next_index=8)
    for name, *arguments in calls:
        proven = progress.match_index
        if name == "sent":
            progress.record_sent(progress.next_index - 1 + arguments[0], count=arguments[0])
        else:
            getattr(progress, name)(*arguments)
        assert progress.next_index > progress.match_index >= proven
        assert progress.inflight == sorted(progress.inflight)


def test_after_a_snapshot_the_probe_starts_behind_it():
    """After a successful snapshot, probing continues after it; after a failed one, after the last
    confirmed entry.
    """
    for finish, wanted in (("become_probe", 8), ("give_up_snapshot", 3)):
        progress = Progress(next_index=3, match_index=2)
        progress.become_snapshot(7)
        assert not progress.may_send(window=9)
        getattr(progress, finish)()
        assert (progress.state, progress.next_index, progress.may_send(window=9)) == (
            "probe",
            wanted,
            True,
        )


def test_a_new_follower_is_probed_and_counts_as_silent() -> None:
    """A new leader knows nothing about a follower until it replies."""
    progress = Progress(next_index=5)
    assert (progress.state, progress.paused) == ("probe", False)
    assert (progress.recent_active, progress.snapshot_index) == (False, 0)


def test_an_acknowledgment_frees_the_window_up_to_its_index() -> None:
    """Later messages stay in flight, and a repeated acknowledgment is no news."""
    progress = Progress(next_index=9, match_index=2)
    progress.become_replicate()
    assert progress.next_index == 3
    for last in (3, 4, 5):
        progress.record_sent(last, count=1)
    assert [progress.acknowledge(4), progress.acknowledge(4)] == [True, False]
    assert (progress.inflight, progress.next_index) == ([5], 6)
    progress.acknowledge(6)
    assert progress.next_index == 7


def test_a_refusal_in_a_stream_goes_back_to_the_last_match() -> None:
    """A refusal of an entry that is known to match is an old one."""
    progress = Progress(next_index=1, match_index=2)
    progress.become_replicate()
    progress.record_sent(7, count=5)
    assert not progress.refuse(2, 0)
    assert progress.refuse(3, 0)
    assert (progress.next_index, progress.inflight) == (3, [])
    progress.record_sent(7, count=5)
    progress.become_probe()
    assert (progress.next_index, progress.inflight) == (3, [])


@pytest.mark.parametrize(
    ("match", "hint", "following"), [(0, 0, 1), (0, 3, 4), (5, 3, 6), (0, 20, 9)]
)
def test_a_refused_probe_goes_to_the_hint(match: int, hint: int, following: int) -> None:
    """The next probe is before the refused one, and after the last known match."""
    progress = Progress(next_index=10, match_index=match)
    progress.record_sent(10, count=1)
    assert not progress.refuse(8, hint)
    assert progress.refuse(9, hint)
    assert (progress.next_index, progress.paused) == (following, False)


@pytest.mark.parametrize(
    ("match", "is_lost", "following"), [(2, False, 8), (9, False, 10), (0, True, 1)]
)
def test_probing_resumes_after_a_snapshot_unless_it_was_lost(
    match: int, is_lost: bool, following: int
) -> None:
    """After a lost snapshot, probing starts again at the last known match."""
    progress = Progress(next_index=4, match_index=match)
    progress.become_snapshot(7)
    assert (progress.state, progress.paused) == ("snapshot", True)
    if is_lost:
        progress.give_up_snapshot()
    else:
        progress.become_probe()
    assert (progress.state, progress.next_index) == ("probe", following)
    assert (progress.paused, progress.snapshot_index) == (False, 0)
