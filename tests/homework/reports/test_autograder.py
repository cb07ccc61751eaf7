"""Tests for Gradescope's autograder: existing marks reach the right students, even if their
notebooks are equal.
"""

import io
import json
import zipfile
from typing import Any

from k8sedu.homework.assignment.constant_answers import MEMORIZED_ANSWERS
from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.marking.results import CheckResult, HandMark, QuestionResult, Result
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.reports.autograder import find_stored_marks, package
from k8sedu.homework.reports.export import gradescope
from k8sedu.homework.submissions.students import Student

SAME, NONE = digest_of(b"a notebook"), digest_of(b"")
CLASS = [
    Student("01", "Ada Lovelace", "ada@example.org"),
    Student("02", "Wei Wang", "w2@example.org"),
    Student("03", "Wei Wang"),
]


def result(student: str, points: float, notebook: str = SAME, **more: Any) -> Result:
    """Return a result with manual points."""
    questions = (QuestionResult("q1", "", 40, hand=HandMark(points, "oral exam")),)
    return Result(
        student,
        "etcd",
        "",
        more.pop("status", "graded"),
        questions,
        max=40,
        submission=notebook,
        **more,
    )


def marks(etcd_class: Any, *results: Result) -> Any:
    """Return the marks in the archive."""
    with zipfile.ZipFile(
        io.BytesIO(package(etcd_class.assignment, b"secret", results, CLASS))
    ) as archive:
        return json.loads(archive.read("homework/marks.json"))


def test_the_same_notebook_has_each_students_marks(etcd_class: Any) -> None:
    """Gradescope names the student; if the name matches two students or none, no existing marks are
    used.
    """
    found = marks(
        etcd_class, result("01", 9), result("02", 8), result("03", 7), result("04", 6, "other")
    )
    asked = (
        ["ADA@example.org", "Ada"],
        ["w2@example.org", "Wei Wang"],
        ["Wei Wang"],
        ["eve@example.org"],
    )
    assert [(find_stored_marks(found, SAME, names) or {}).get("score") for names in asked] == [
        9,
        8,
        None,
        None,
    ]
    assert find_stored_marks(found, "other", ["x@example.org"])["score"] == 6


def test_who_hands_in_no_notebook_has_nobodys_marks(etcd_class: Any) -> None:
    """Points for an oral exam are only given to the examined student."""
    found = marks(
        etcd_class, result("01", 9, NONE, status="refused"), result("02", 0, NONE, status="missing")
    )
    assert [
        bool(find_stored_marks(found, NONE, [name]))
        for name in ("ada@example.org", "w2@example.org", "eve@example.org")
    ] == [True, False, False]


def test_a_group_has_the_same_marks(etcd_class: Any) -> None:
    """Gradescope gives one mark to the whole group, so manual changes for a single member are left
    out.
    """
    group = ("01", "02")
    plain = result("02", 20, group=group)
    found = marks(
        etcd_class, result("01", 30, group=group, bonus=HandMark(2, "drew the picture")), plain
    )
    assert [
        find_stored_marks(found, SAME, [name])["score"]
        for name in ("ada@example.org", "w2@example.org")
    ] == [20, 20]


def test_a_submission_says_nothing_about_hidden_checks() -> None:
    """A function that knows only the visible case passes it, until the marks are published. Then
    another test says why its points do not count.
    """
    visible = CheckResult(
        "five",
        hidden=False,
        points=0,
        max=2,
        fault=Remark(MEMORIZED_ANSWERS[0], Kind.UNEARNED),
        answer="f(5)",
    )
    hidden = CheckResult("four", hidden=True, points=0, max=2, fault="is wrong", answer="f(4)")
    question = QuestionResult("q1", "", 4, (visible, hidden))
    tests = gradescope(Result("ada", "raft", "", "graded", (question,), max=4))["tests"]
    seen = [(test["name"], test["status"]) for test in tests if test["visibility"] == "visible"]
    assert seen == [("q1: five", "passed")]
    assert tests[-1]["output"] == f"five: {MEMORIZED_ANSWERS[0]}"
