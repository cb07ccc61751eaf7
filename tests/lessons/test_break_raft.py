"""The tasks of the lesson on Raft's rules reject wrong answers and accept other right ones."""

import pytest

RESTART = 'careless.click("node/n2", "restart")'
TIMEOUT = 'careless.click("node/n2", "timeout")'


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (['careless.click("node/n3", "timeout")'], False, ""),
        ([RESTART], False, "behind"),
        ([RESTART, "careless.stand_at(900_000)", TIMEOUT], False, "late"),
        (['careless.click("node/n1", "stop")', RESTART, TIMEOUT], True, ""),
    ],
    ids=["elect n3", "only restart", "too late", "without the old leader"],
)
def test_the_command_is_lost_only_under_a_leader_that_lacks_it(attempt, lines, is_done, case):
    """The reply says what state n2 is in."""
    outcome = attempt("lose", "\n".join(lines))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("name", "is_done", "case"),
    [
        ('"vote_persistence"', False, ""),
        ('"step_down_on_higher_term"', False, ""),
        ('"majority_size"', False, "early"),
        ('raft.RULES["one_vote_per_term"].name', True, ""),
    ],
)
def test_the_missing_rule_must_reproduce_the_counterexample(attempt, name, is_done, case):
    """Other rules also allow two leaders, but not by these steps."""
    outcome = attempt("detect", f"missing = {name}")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("off", "schedules", "is_done", "case"),
    [
        ("majority_size", 100, False, ""),
        ("commit_only_own_term", 1, False, "missed"),
        ("no_op_on_election", 20, True, ""),
    ],
)
def test_a_search_that_finds_nothing_does_not_make_a_rule_dispensable(
    attempt, off, schedules, is_done, case
):
    """Only the rules that serve liveness pass."""
    search = f"found = raft.find_violation(raft.Rules.without(off), schedules={schedules})"
    outcome = attempt("spare-task", f'off = "{off}"\n{search}')
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert off in outcome.reply
