"""Tests for the tasks of the lesson a_real_etcd, with wrong and unusual answers."""

import pytest


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("'k8'", False, "other"),
        ("next(key for key in keys if key != keys[0])", False, "later"),
        ("'key=/k8'", True, ""),
    ],
)
def test_the_task_find_first(attempt, answer, is_done, case):
    """The key may be copied with its label."""
    outcome = attempt("find-first", f"first_key = {answer}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"), [("m1", False, "m1"), ("m2", False, "m2"), (" M3", True, "")]
)
def test_the_task_find_leader(attempt, answer, is_done, case):
    """Each wrong member has its own reply."""
    outcome = attempt("find-leader", f"last_leader = {answer!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply
