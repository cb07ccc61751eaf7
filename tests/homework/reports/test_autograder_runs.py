"""Tests for what the autograder does with a result. The marking itself is replaced."""

import json

import pytest

from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.marking.results import CheckResult, HandMark, QuestionResult, Result
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.reports import autograder
from tests.homework.conftest import from_text, hand_in

LACKS_THREADS = (Remark("no threads", Kind.SANDBOX_LACKS_FEATURE),)


def make_result(fault="", **changes):
    check = CheckResult("size", hidden=False, points=0 if fault else 2, max=2, fault=fault)
    questions = (QuestionResult("q1", "", 2, (check,)),)
    return Result("ada", "own", "", "graded", questions, max=2)._replace(**changes)


@pytest.fixture
def grade(tmp_path, monkeypatch):
    """Return a function that runs the autograder for Ada's notebook, and returns her score."""
    assignment = from_text("# Sizes\n```text q1-why 2 points\nBecause\n```")
    submitted = hand_in(assignment, {}).content
    private = tmp_path / "source" / "homework"
    private.mkdir(parents=True)
    (private / "own.ipynb").write_bytes(assignment.notebook.content)
    (private / "course.secret").write_bytes(b"secret")
    (tmp_path / "submission").mkdir()
    (tmp_path / "submission" / "own.ipynb").write_bytes(submitted)
    users = [{"name": "Ada", "sid": "01"}]
    (tmp_path / "submission_metadata.json").write_text(json.dumps({"users": users}), "utf-8")

    def run(result, stored=()):
        def mark_task(_task):
            assert list(private.iterdir()) == [], "a student's code could read the solutions"
            return result

        marks = [
            {"notebook": digest_of(submitted), "names": [name], "result": {"score": score}}
            for name, score in stored
        ]
        (private / "marks.json").write_text(json.dumps(marks), "utf-8")
        monkeypatch.setattr(autograder, "mark_task", mark_task)
        autograder.run(str(tmp_path), unsandboxed=True)
        return json.loads((tmp_path / "results" / "results.json").read_bytes())["score"]

    return run


def test_reviewed_marks_replace_those_of_the_autograder(grade):
    """The student's number counts before the name."""
    assert grade(make_result()) == 2
    assert grade(make_result(), stored=[("ada", 0.5), ("01", 1.5)]) == 1.5


@pytest.mark.parametrize(
    "result",
    [
        make_result(status="failed"),
        make_result(Remark("the grader stopped", Kind.NOT_CHECKED)),
        make_result("is wrong", flags=LACKS_THREADS),
        make_result(flags=(Remark("matches the public solutions", Kind.COPY),)),
    ],
)
def test_a_fault_of_the_grader_gives_no_grade(grade, result):
    """A zero would count against the student, and a doubt needs a person."""
    with pytest.raises(SystemExit, match="gets no grade"):
        grade(result)


def test_a_wrong_answer_or_a_harmless_limit_gives_a_grade(grade):
    """Only both together leave a doubt."""
    assert grade(make_result("is wrong")) == 0
    assert grade(make_result(flags=LACKS_THREADS)) == 2


def test_a_group_does_not_share_one_members_bonus():
    """Students without a group keep their own results."""
    shared = make_result(student="bo", group=("ada", "bo"))
    rewarded = make_result(group=("ada", "bo"), bonus=HandMark(1, "the picture"))
    alone = [make_result(student="cy"), make_result(student="di")]
    assert autograder.one_result_per_submission([rewarded, shared, *alone]) == [shared, *alone]
