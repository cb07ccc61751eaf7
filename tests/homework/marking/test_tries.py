"""Tests for how the runs of a notebook are compared."""

from k8sedu.homework.marking.results import CheckResult, QuestionResult
from k8sedu.homework.marking.tries import agree_in_visible_checks, merge_attempts, rank
from k8sedu.homework.remarks import Kind, Remark

RIGHT = CheckResult("visible", False, 1, 1)
WRONG = CheckResult("visible", False, 0, 1, "gave 5, expected 4")
HIDDEN = CheckResult("hidden", True, 3, 3)


def question(*checks: CheckResult) -> QuestionResult:
    return QuestionResult("q1", "q1", sum(check.max for check in checks), checks)


def test_runs_are_ranked_by_points_and_then_by_answers() -> None:
    """A wrong answer counts as an answer, and hidden checks count only on request."""
    missing = WRONG._replace(fault=Remark("is blank", Kind.UNANSWERED))
    run = [question(RIGHT, WRONG, missing, HIDDEN)]
    assert rank(run) == (1, 2)
    assert rank(run, hidden=True) == (3, 1)


def test_alike_runs_agree_in_every_visible_check() -> None:
    """One difference is enough, unless it is in a hidden check."""
    failed = HIDDEN._replace(points=0, fault="gave 1")
    assert agree_in_visible_checks(question(RIGHT, WRONG, HIDDEN), question(RIGHT, WRONG, failed))
    assert not agree_in_visible_checks(question(RIGHT, WRONG), question(RIGHT, RIGHT))


def test_the_run_that_counts_gives_points_but_no_visible_text() -> None:
    """Otherwise, the feedback on a visible check could reveal which run a hidden check chose."""
    visible = question(WRONG, HIDDEN._replace(points=0, fault="gave 1"))
    best = question(WRONG._replace(fault="gave 7, expected 4"), HIDDEN)
    assert merge_attempts(visible, visible, best).checks == (WRONG, HIDDEN)
