"""The tasks of the lesson on Mesos reject wrong answers and accept other right ones."""

import pytest


@pytest.mark.parametrize(
    ("count", "expected"),
    [("4", (False, "many")), ("1", (False, "few")), ("min(4 // 1, 8 // 3)", (True, ""))],
)
def test_the_master_judges_the_answer_to_its_offer(attempt, count, expected):
    """Memory runs out before the cores do."""
    outcome = attempt("tasks-task", f"tasks = {count}")
    assert (outcome.is_done, outcome.case) == expected


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ('fair.set("B/cpu", 1)', (False, "")),
        ('fair.set("B/mem_gb", 4)', (False, "more")),
        ('fair.set("A/mem_gb", 6)', (False, "others")),
        ('fair.set("B/cpu", 1); fair.set("B/cpu", 2)', (True, "")),
    ],
)
def test_only_a_smaller_demand_of_b_may_even_out_the_tasks(attempt, code, expected):
    """One core per task overshoots, and changing A is not allowed."""
    outcome = attempt("equal", code)
    assert (outcome.is_done, outcome.case) == expected


def test_equal_counts_during_the_animation_do_not_count(attempt):
    """Both frameworks have one task after the second step, whatever they need."""
    names = attempt("equal").names
    assert names["are_equal"](names["fair"].on_screen(2)) == "playing"


@pytest.mark.parametrize(
    ("milliseconds", "expected"),
    [(1_000, (False, "")), (5_000, (False, "long")), (3_000, (True, ""))],
)
def test_the_delay_must_be_long_enough_but_within_the_limit(attempt, milliseconds, expected):
    """The check runs the workload with the student's delay."""
    outcome = attempt("patience-task", f"patience_ms = {milliseconds}")
    assert (outcome.is_done, outcome.case) == expected
