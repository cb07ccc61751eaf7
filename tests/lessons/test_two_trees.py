"""Tests for the tasks of the lesson two_trees, with wrong and unusual answers."""

import re

import pytest


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("get web", False, "other"),
        ("etcdctl get web --rev=1", False, "other"),
        ("etcdctl get --rev 2 web", True, ""),
        ("get web at 8", True, ""),
    ],
)
def test_the_task_old(attempt, answer, is_done, case):
    """Only a read between the two writes returns the old value."""
    outcome = attempt("old", f"past.run({answer!r})")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        ("get web at 4", False, ""),
        ("put web 12", False, "other"),
        ("txn if version web = 0 then put web 17", True, ""),
    ],
)
def test_the_task_restore(attempt, answer, is_done, case):
    """The last value has to be written, not just read."""
    outcome = attempt("restore", f"accident.run({answer!r})")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("answer", "is_done", "case"),
    [
        (["compact 2"], False, ""),
        (["etcdctl del db/conf"], False, "value"),
        (["put db/conf v1", "put db/conf v2", "compact 3"], False, ""),
        (["etcdctl compaction 4"], True, ""),
    ],
)
def test_the_task_forget(attempt, answer, is_done, case):
    """No revision may return the password, including a later one."""
    outcome = attempt("forget", f"for line in {answer!r}: secret.run(line)")
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert "The check stopped" not in outcome.reply


@pytest.mark.parametrize(
    ("task", "lab", "key"), [("restore", "accident", "web"), ("forget", "secret", "db/conf")]
)
def test_the_slider_reads_the_key_of_the_task(attempt, task, lab, key):
    """The slider follows the key of the last command, so the lab has to open on the task's key."""
    code = f"{lab}.press('at', value=3)\nassert {lab}.lines[-1] == 'get {key} at 3'"
    assert not attempt(task, code).is_done


@pytest.mark.parametrize(
    ("cell", "old", "new", "holds"),
    [
        ("life-run", "cart", "db", True),
        ("life-run", "--rev=4", "--rev=2", False),
        ("compact-run", "compaction 6", "compaction 7", False),
        ("compact-run", "--rev=5", "--rev=6", False),
    ],
)
def test_the_answer_follows_an_edit(attempt, cell, old, new, holds):
    """The card keeps its explanation only if the edited run bears it out."""
    assert attempt.rerun(cell, old, new).holds is holds


def test_the_lost_value_appears_only_after_a_read(attempt):
    """The task is to find it."""
    lab = attempt("restore", "accident").names["accident"]
    assert not re.search(r"[> ]17<", lab.still())
    lab.run("get web at 4")
    assert re.search(r"[> ]17<", lab.still(-1))


CLAIMS = {
    "lookup": {
        "two records": "30; 10",
        "lists the revisions": "2, 9",
        "Finally": "reply: web = 30",
    },
}


@pytest.mark.parametrize("step", CLAIMS)
def test_a_walkthrough_shows_what_it_says(attempt, step):
    """The names and numbers in its sentences are typed, so the run has to agree with them."""
    assert attempt.find_missing(step, CLAIMS[step]) == []


def test_compaction_keeps_a_record_for_each_key(attempt):
    """The experiment suggests this edit."""
    table = attempt.run("experiment-run", "web {n}", "web-{n} 1")
    assert set(table.records) == {41}
