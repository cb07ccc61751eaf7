"""Tests for the homework on two functions of Raft: the answers are compared with Figure 2."""

import json
import runpy

import pytest
from raft.written.handlers import APPEND, CONFLICTS, changed, defined
from support.answer_mutants import surviving_mutants

from k8sedu.homework.judges.written import follows
from k8sedu.homework.marking.cell_checks import VALUE_MAX
from k8sedu.raft.written.answer_table import append_answers, vote_answers
from tests.homework.conftest import HOMEWORK, Classroom

BELIEFS = runpy.run_path(str(HOMEWORK / "write_raft_misconceptions.py"))["MISCONCEPTIONS"]


def test_misconceptions_lose_exactly_their_points() -> None:
    """A student with one misconception in each function loses the listed checks, and no others."""
    votes, stores = BELIEFS["any log may lead"], BELIEFS["all stored entries may be committed"]
    result = Classroom("write_raft").mark({**votes[0], **stores[0]})
    lost = {
        check.label: check.max - check.points
        for question in result.questions
        for check in question.checks
        if check.points < check.max
    }
    assert lost == {**votes[1], **stores[1]}


def test_feedback_has_the_call_and_a_run() -> None:
    """The table is small enough to be kept with the result, which feedback needs to draw it."""
    table = append_answers(**defined(changed(APPEND, CONFLICTS, "True")))
    judge = follows("on_append_entries", "log")
    arguments, answers = judge.data(table)
    assert "deletes its entry" in judge.fault(table)
    assert "prev_log_index=0" in arguments.text()
    assert answers.columns[1:] == ("yours", "Figure 2’s")
    assert len(json.dumps(table)) <= VALUE_MAX
    picture = judge.picture(table)
    assert picture.count("<picture style=") == 3
    assert "k8sedu-film" in picture


def test_refusing_everything_earns_nothing() -> None:
    """Such a function never votes twice, but that is not worth any points."""
    table = vote_answers(lambda _server, _request: False)
    assert "denies" in follows("on_request_vote", "one vote").fault(table)


@pytest.mark.parametrize("value", [True, [], {"error": []}, {"answers": [], "order": ""}])
def test_only_a_whole_table_is_judged(value: object) -> None:
    """A value without any wrong answer in it is not a right function."""
    assert "not a table of answers" in follows("on_request_vote").fault(value)


def test_the_judge_names_what_the_lesson_names() -> None:
    """The table keeps all that the sentence needs, such as an old entry after a new one."""
    handler = defined(changed(APPEND, "del log[place:]", "log[place] = entry"))
    fault = follows("on_append_entries").fault(append_answers(**handler))
    assert "keeps its entry at index 2, although it follows a conflicting entry" in fault


@pytest.mark.nightly
def test_only_equivalent_mutants_earn_full_points() -> None:
    """Every change to what a function does costs points."""
    assert surviving_mutants(Classroom("write_raft").assignment) == set()
