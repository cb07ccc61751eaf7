"""Each judge of a schedule changes its verdict at the one action that makes its property true."""

import pytest

from k8sedu.homework.judges import raft as judge
from k8sedu.homework.judges.raft_elections import Elections


def elect(candidate: str, voter: str) -> list[str]:
    return [
        f"timeout {candidate}",
        f"deliver request_vote {candidate}->{voter}",
        f"deliver request_vote_reply {voter}->{candidate}",
    ]


FIRST = elect("n1", "n2")
SECOND = [*FIRST, *elect("n2", "n3")]
NETWORK = {"size": 3, "delay_ms": (40, 60)}


def test_a_schedule_must_be_possible_and_within_its_limits():
    """Actions are counted from 1, and the limit itself is allowed."""
    acts = judge.acts(size=3, lines_max=4, crashes="n1")
    assert acts.fault([*FIRST, "crash n1"]) == ""
    assert acts.fault([*FIRST, "crash n2"]) == "crashes n2, but only n1 may crash"
    assert acts.fault([*FIRST, "crash n1", "restart n1"]) == "has 5 actions, expected at most 4"
    assert "as action 2, which cannot happen" in acts.fault([FIRST[0], FIRST[2]])
    assert acts.fault("# later") == "is empty, expected a schedule"
    assert judge.acts(size=3).fault("crash n2") == ""


@pytest.mark.parametrize(
    ("action", "is_accepted"), [("n1 x=7", True), ("n3 x=7", False), ("n1 x=8", False)]
)
def test_the_students_own_command_must_reach_a_leader(action, is_accepted):
    """A command that is sent to a follower does not count."""
    schedule = [*FIRST, f"propose {action}"]
    assert (judge.accepts("x=7", size=3).fault(schedule) == "") is is_accepted


def test_a_forgotten_vote_breaks_election_safety():
    """Actions after the violation are no mistake, and the command may be among them."""
    group = {"size": 3, "without": "vote_persistence"}
    schedule = [*FIRST, "crash n2", "restart n2", *elect("n3", "n2"), "propose n3 x=7"]
    assert judge.breaks("election_safety", **group).fault(schedule) == ""
    assert judge.breaks("election_safety", **group).fault(schedule[:-2])
    assert judge.acts(**group).fault(schedule) == ""
    assert judge.accepts("x=7", **group).fault(schedule) == ""


def test_two_leaders_must_run_at_the_same_time():
    """Neither a candidate nor a crashed server leads."""
    overlap = judge.deposes("n1", "n2", size=3)
    assert overlap.fault(SECOND) == ""
    assert overlap.fault(SECOND[:-1]).startswith("never lets")
    assert overlap.fault([*FIRST, "crash n1", *elect("n2", "n3")]).startswith("never lets")


def test_only_the_leader_of_the_higher_term_deposes():
    """The order of the two names matters."""
    assert judge.deposes("n2", "n1", size=3).fault(SECOND).startswith("never lets n1 lead")


def test_a_log_heals_when_all_logs_are_equal_after_a_conflict():
    """A log that is only longer or shorter has no conflict."""
    diverges = judge.diverges("n1", size=3)
    heals = judge.heals("n1", size=3)
    repaired = [*SECOND, "deliver append_entries n2->n1"]
    assert diverges.fault(SECOND) == ""
    assert diverges.fault(FIRST).startswith("never gives n1")
    assert judge.diverges("n3", size=3).fault(SECOND).startswith("never gives n3")
    assert heals.fault("timeout n1").startswith("never gives n1")
    assert heals.fault(repaired).startswith("ends with different logs on n1 and n3")
    assert heals.fault([*repaired, "deliver append_entries n2->n3"]) == ""


def test_a_deposed_leader_commits_with_a_delayed_reply():
    """A commit before the second election does not count."""
    commits = judge.commits_after_losing("n1", "n2", size=3)
    sent = [*FIRST, "deliver append_entries n1->n2"]
    reply = "deliver append_entries_reply n2->n1"
    assert commits.fault([*sent, *elect("n2", "n3"), reply]) == ""
    assert commits.fault([*sent, reply, *elect("n2", "n3")]).startswith("does not let n1 commit")
    assert commits.fault([*sent, reply]).startswith("never makes n2 leader")


@pytest.mark.parametrize(
    ("valid", "invalid"),
    [
        ([10, 20], [9, 20]),
        ([10, 11], [10, 10]),
        ([10, 200], [10, 201]),
        ([5_000, 20_000], [5_000, 20_001]),
    ],
)
def test_timeouts_may_reach_each_limit(valid, invalid):
    """They are a range from 10 ms to 20 s, with a ratio of at most 20."""
    assert judge.are_timeouts(valid)
    assert not judge.are_timeouts(invalid)


def test_one_of_six_runs_may_be_slow_or_waste_a_term():
    """A recovery right at the limit is in time."""
    good = Elections(terms=2, leaders=2, recovery_ms=900)
    bad = Elections(terms=3, leaders=2, recovery_ms=901)
    silent = Elections(terms=0, leaders=0, recovery_ms=None)
    for timers in (judge.recovers(**NETWORK, within_ms=900), judge.one_leader_per_term(**NETWORK)):
        assert timers.question([good] * 5 + [bad]) == ""
        assert "in 2 of 6 runs" in timers.question([good] * 4 + [bad, silent])


@pytest.mark.parametrize("scale", [1, 8])
def test_recovery_takes_about_one_timeout_from_the_crash(scale):
    """The verdicts are the same on a network that is eight times as slow."""
    network = {"size": 3, "delay_ms": (40 * scale, 60 * scale)}
    timeouts = [1_200 * scale, 2_400 * scale]
    assert judge.recovers(**network, within_ms=2_600 * scale, runs_min=4).fault(timeouts) == ""
    fault = judge.recovers(**network, within_ms=600 * scale).fault(timeouts)
    assert fault.endswith("in 6 of 6 runs; the timeouts are too long")
