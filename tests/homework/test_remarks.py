"""Grading decides by the kind of a remark, so text that imitates its sentences has no effect."""

import pickle
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework import judged_by
from k8sedu.homework.assignment.blame import BLOCKED
from k8sedu.homework.assignment.checking import UNANSWERED, Answer, Claim
from k8sedu.homework.assignment.constant_answers import IGNORES_ARGUMENTS, MEMORIZED_ANSWERS
from k8sedu.homework.assignment.judging import Judge, judge_of
from k8sedu.homework.assignment.split import Checks
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.evidence import CallResult
from k8sedu.homework.marking.examined import key_of
from k8sedu.homework.marking.grade import task_of
from k8sedu.homework.marking.marking import Settings, Task, mark_task
from k8sedu.homework.marking.older_remarks import infer_kind
from k8sedu.homework.marking.results import QuestionResult, Result, as_json, from_json
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.reports import autograder
from k8sedu.homework.reports.collect import Collected
from k8sedu.homework.submissions.roster import Student, submissions


def judge_and_store(judge: Judge, *call_results: CallResult) -> QuestionResult:
    """Return a question with one visible check, and hidden ones without weight."""
    claims = tuple(
        Claim("a check", Answer("double")(index), judge, "a hint", int(index == 0))
        for index in range(len(call_results))
    )
    asked = Checks(claims, tuple(not claim.weight for claim in claims), (), False)
    by_call = dict(zip((key_of(claim.call) for claim in claims), call_results, strict=True))
    question = QuestionResult("q1", "q1", 1, tuple(judged_cell(asked, 1, by_call)))
    return from_json(as_json(Result("ada", "mini", "", "graded", (question,))), "").questions[0]


def test_a_file_name_does_not_decide_who_has_submitted(etcd_class: Any, tmp_path: Path) -> None:
    """The kind also survives the way to another process."""
    (tmp_path / "nothing.zip").write_text("")
    (tmp_path / "ada").mkdir()
    (tmp_path / "ada" / "this could be it.pdf").write_text("")
    students = tuple(map(Student, ("ada", "bob", "nothing")))
    sent = submissions(tmp_path, assignment="etcd", students=students)
    tasks = [task_of(etcd_class.assignment, submission, Settings()) for submission in sent]
    results = map(mark_task, pickle.loads(pickle.dumps(tasks)))
    assert [result.status for result in results] == ["refused", "missing", "refused"]
    assert next(Collected("etcd", tuple(sent)).summarize()) == "2 students have submitted etcd"


@pytest.mark.parametrize(
    "sentence", [*UNANSWERED, *BLOCKED, *IGNORES_ARGUMENTS, *MEMORIZED_ANSWERS]
)
def test_a_quoted_sentence_is_an_ordinary_fault(sentence: str) -> None:
    """Here, an author's judge repeats what the student has returned."""
    (check,) = judge_and_store(judged_by(str), CallResult(sentence)).checks
    assert (check.fault, kind_of(check.fault)) == (sentence, Kind.OTHER)
    assert (check.is_right, check.hint) == (False, "a hint")


def test_unchecked_calls_do_not_make_an_answer_look_memorized() -> None:
    """They get no hint either."""
    unchecked = CallResult(fault=Remark("<Worker at 0x7f7e313c5c50> was busy", Kind.NOT_CHECKED))
    question = judge_and_store(judge_of(0), CallResult(0), unchecked, unchecked)
    assert (question.auto, question.is_checked) == (1, False)
    assert not any(check.hint for check in question.checks)


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        ("is not answered yet", Kind.UNANSWERED),
        ("只答对了笔记本里写出的问题，所以这一项不算", Kind.UNEARNED),
        ("cannot pass while “a” fails, because its inputs need that rule, too", Kind.BLOCKED),
        ("was not checked, because the notebook took longer than allowed", Kind.TIMEOUT),
        ("没有给出值：调用超时", Kind.TIMEOUT),
        ("Canvas calls it late, but not how late, so nothing is deducted", Kind.LATE_WITHOUT_TIME),
        ("graded by edition 0123456789ab", Kind.OTHER_EDITION),
    ],
)
def test_the_words_of_earlier_releases_are_recognized(text: str, kind: Kind) -> None:
    """An exception that quotes them is not."""
    assert infer_kind(text) is kind
    assert infer_kind(f"gave no value: ValueError: {text}") is Kind.OTHER


def test_gradescope_gets_no_grade_for_an_unchecked_question(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """It would show the missing points as lost."""
    question = judge_and_store(judge_of(0), CallResult(fault=Remark("busy", Kind.NOT_CHECKED)))
    result = Result("ada", "mini", "", "graded", (question,))
    monkeypatch.setattr(autograder, "mark_task", lambda _: result)
    with pytest.raises(SystemExit, match="q1 could not be checked"):
        autograder._grade_now(Task("mini", b"", "ada", b"", settings=Settings(unsandboxed=True)), 1)
