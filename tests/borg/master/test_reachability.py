"""Tests for unreachable machines: a single one is marked as down at once, a whole row one by one,
and never one that responds.
"""

import pytest

from k8sedu.borg.master.reachability import Reachability, ReachabilityError


def silent(watch: Reachability, *machines: str) -> None:
    """Let these machines miss the required number of polls."""
    for machine in machines:
        for _ in range(watch.missed_max):
            watch.record_missed_poll(machine)


def test_a_machine_is_unreachable_after_several_polls_in_a_row() -> None:
    """A response in between restarts the count, and the event is reported once."""
    watch = Reachability(missed_max=3)
    assert [watch.record_missed_poll("m1") for _ in range(2)] == [False, False]
    assert not watch.record_answered_poll("m1")
    assert [watch.record_missed_poll("m1") for _ in range(5)] == [False, False, True, False, False]


def test_one_machine_is_given_up_at_once_and_the_next_after_a_pause() -> None:
    """Machines are marked as down in the order in which they stopped responding."""
    watch = Reachability(drain_every_ms=5_000)
    silent(watch, "m3", "m1", "m2")
    due = [watch.due(now_ms=now_ms) for now_ms in (0, 0, 4_999, 5_000, 9_999, 10_000, 20_000)]
    assert due == ["m3", None, None, "m1", None, "m2", None]


def test_whoever_answers_before_its_turn_is_spared() -> None:
    """The pause gives machines time to respond."""
    watch = Reachability(drain_every_ms=5_000)
    silent(watch, "m1", "m2")
    assert watch.due(now_ms=0) == "m1"
    assert watch.record_answered_poll("m2")
    assert watch.due(now_ms=60_000) is None


def test_without_a_limit_all_are_given_up_together() -> None:
    """Borg avoids this behaviour."""
    watch = Reachability(drain_every_ms=0)
    silent(watch, "m1", "m2", "m3")
    assert [watch.due(now_ms=0) for _ in range(4)] == ["m1", "m2", "m3", None]


def test_a_new_master_begins_to_count_anew_and_knows_who_was_given_up() -> None:
    """Polls missed under the previous master do not count; a response from a machine that was
    marked as down is reported.
    """
    watch = Reachability(missed_max=2)
    watch.record_missed_poll("m1")
    silent(watch, "m2")
    watch.reset(["m3"])
    assert not watch.record_missed_poll("m1")
    assert not watch.silent
    assert watch.record_answered_poll("m3")
    assert watch.due(now_ms=0) is None


@pytest.mark.parametrize(("missed_max", "drain_every_ms"), [(0, 0), (3, -1)])
def test_numbers_without_sense_are_refused(missed_max: int, drain_every_ms: int) -> None:
    """At least one missed poll is required, and the pause must not be negative."""
    with pytest.raises(ReachabilityError, match="must be at least 1 and 0"):
        Reachability(missed_max=missed_max, drain_every_ms=drain_every_ms)


def test_a_new_master_does_not_wait_for_the_old_ones_pause() -> None:
    """It also assumes that a machine was reachable until it misses a poll."""
    reachability = Reachability(missed_max=1)
    reachability.record_missed_poll("m1")
    assert reachability.due(now_ms=0) == "m1"
    reachability.reset()
    assert not reachability.record_answered_poll("m2")
    reachability.record_missed_poll("m2")
    assert reachability.due(now_ms=1) == "m2"
