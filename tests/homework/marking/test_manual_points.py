"""Tests for manual marks: they count, have a reason, and are kept when the submission is graded
again.
"""

import csv
import io
import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.marked_results import (
    changed,
    with_hands,
    write_policy,
    write_result,
)

from k8sedu.cli import main
from k8sedu.homework.marking.manual_points import HandError
from k8sedu.homework.marking.results import Late, Result, as_json, from_json
from k8sedu.homework.record import older_results
from k8sedu.homework.record.store import Store, results_folder
from k8sedu.homework.record.table import format_table
from k8sedu.homework.reports import export, feedback, manual
from k8sedu.homework.reports.manual import ManualError
from k8sedu.homework.reports.manual_import import import_manual_points
from k8sedu.homework.submissions.students import Student

SEVERAL = ("ada", "bob", "eve")


@pytest.fixture(scope="module")
def ada(etcd_class: Any) -> Result:
    """Return a student with a mistake in the last question."""
    result: Result = etcd_class.mark({"q5": "watch_from = 1"}, student="ada")
    return result


@pytest.fixture
def grades(tmp_path: Path, ada: Result) -> Path:
    """Return a graded class."""
    store, path = Store(tmp_path / "etcd.results"), tmp_path / "etcd.csv"
    for student in SEVERAL:
        write_result(store, ada._replace(student=student))
    write_policy(
        store, store.all(), assignment="etcd", class_list=(Student("ada", "Ada Lovelace"),)
    )
    path.write_text(format_table(store.latest(), store.students()))
    return path


def call(*words: object, code: int = 0) -> str:
    """Return the output of `k8sedu homework manual …`."""
    result = CliRunner().invoke(main, ["homework", "manual", *map(str, words)])
    assert result.exit_code == code, result.output
    return result.output


def points(grades: Path) -> dict[str, float]:
    """Return the points in the table by student."""
    return {
        row["student"]: float(row["points"])
        for row in csv.DictReader(io.StringIO(grades.read_text()))
    }


def test_a_mark_that_a_person_sets_is_kept(ada: Result) -> None:
    """Points for a question and a bonus are kept in the file and after grading again; a late
    submission reduces the former but not the bonus.
    """
    better = changed(
        changed(ada, "q5", "6", why="a typing error", by="tina"),
        "bonus",
        "1.5",
        why="found our mistake",
    )
    assert better.points == ada.points + (6 - ada.questions[-1].points) + 1.5
    assert from_json(json.loads(json.dumps(as_json(better))), "x") == better
    again = with_hands(ada._replace(graded="later"), better)
    assert (again.points, again.changes) == (better.points, better.changes)
    assert again._replace(late=Late(1, 0.5)).points == pytest.approx(
        (better.points - 1.5) / 2 + 1.5
    )
    gone = with_hands(ada._replace(questions=ada.questions[:-1]), better)
    assert "no longer part of the graded work" in gone.flags[-1]


def read(result: Result, points: float, comment: str = "") -> Result:
    """Return the result after the written answer was marked."""
    last = result.questions[-1]
    seen = last.manual[0]._replace(points=points, comment=comment)
    return result._replace(questions=(*result.questions[:-1], last._replace(manual=(seen,))))


def answering(result: Result, text: str, most: float = 4) -> Result:
    """Return the result with a different written answer, which was not marked yet."""
    last = result.questions[-1]
    new = last.manual[0]._replace(answer=text, points=None, comment="", max=most)
    return result._replace(
        questions=(*result.questions[:-1], last._replace(manual=(new,))), submission=text
    )


def test_an_answer_that_comes_back_has_its_points(ada: Result) -> None:
    """A draft or an empty submission in between does not remove the points; for a new text, the
    grader sees the earlier points.
    """
    first, draft = read(answering(ada, "List again."), 3, "and watch?"), answering(ada, "A draft.")
    missing = ada._replace(
        status="missing",
        questions=tuple(one._replace(manual=(), checks=()) for one in ada.questions),
    )
    second = with_hands(draft, first)
    assert (second.open, second.questions[-1].manual[0].before) == (
        ("q5-why",),
        "3 of 4 points: and watch?",
    )
    assert ",3 of 4 points: and watch?," in manual.to_table([second])
    for again in (
        with_hands(answering(ada, "List  again.\n"), second, first),
        with_hands(answering(ada, "List again."), missing, first),
    ):
        assert (again.open, again.points) == ((), first.points)


def test_points_follow_a_question_that_is_worth_something_else(ada: Result) -> None:
    """If the maximum changes, full points stay full and zero stays zero; other answers are marked
    again, and a manual mark never exceeds the maximum.
    """
    known = [
        with_hands(answering(ada, "List.", most=6), read(answering(ada, "List."), points))
        for points in (4, 0, 3)
    ]
    assert [one.questions[-1].manual[0].points for one in known] == [6, 0, None]
    less = ada._replace(questions=(ada.questions[0]._replace(max=4), *ada.questions[1:]))
    for given, kept in (("8", 4), ("7", 4), ("3", 3)):
        found = with_hands(less, changed(ada, "q1", given, why="x"))
        assert found.questions[0].points == kept
        assert (
            f"q1 was given {given} of 8 points by hand, but its maximum is now 4 points"
            in found.flags
        )
        assert not changed(found, "q1", "2", why="y").flags


def test_marks_are_set_in_a_terminal(grades: Path) -> None:
    """The command changes the marks of one student or the whole class; the table contains the mark,
    the grader and the reason, and `auto` removes it.
    """
    first = points(grades)["ada"]
    assert "ada has" in call(
        "set", grades, "Ada Lovelace", "Q1", "0", "--why", "copied from the web", "--by", "tina"
    )
    call("set", grades, "everyone", "bonus", "-1", "--why", "no names in the file")
    assert points(grades) == {"ada": first - 9, "bob": first - 1, "eve": first - 1}
    assert "q1: 0 instead of 8 points (tina: copied from the web)" in grades.read_text()
    call("set", grades, "ada", "q1", "auto")
    call("set", grades, "everyone", "bonus", "auto")
    assert set(points(grades).values()) == {first}


def test_a_mark_for_everyone_is_for_those_who_hand_in(grades: Path, ada: Result) -> None:
    """A student without a submission gets it as soon as there is one, and not for an empty row."""
    store, absent = Store(results_folder(grades)), ada._replace(student="zoe")
    questions = tuple(question._replace(checks=()) for question in ada.questions)
    write_result(store, absent._replace(status="missing", questions=questions))
    write_policy(store, store.all())
    grades.write_text(format_table(store.latest()))
    told = call("set", grades, "everyone", "Q5", "1", "--why", "ambiguous")
    assert "points changed for 3 students; those without a submission (1) get them" in told
    assert points(grades)["zoe"] == 0
    write_policy(store, store.all())  # as the next `grade` does
    with store.transaction() as facts:
        older_results.record_checks(facts, absent)
    (mark,) = store.read("zoe").changes.values()
    assert (mark.points, mark.why) == (1, "ambiguous")
    call("set", grades, "everyone", "q5", "auto")
    assert Store(store.folder).read("zoe").changes == {}


@pytest.mark.parametrize(
    ("words", "code", "told"),
    [
        (("ada", "q1", "9", "--why", "x"), 1, "must be a number from 0 to 8"),
        (("ada", "q9", "1", "--why", "x"), 1, "expected one of q1"),
        (("ada", "q1", "3"), 1, "without a reason"),
        (("zoe", "q1", "3", "--why", "x"), 2, "has no student 'zoe'"),
    ],
)
def test_a_wrong_mark_changes_nothing(
    grades: Path, words: tuple[str, ...], code: int, told: str
) -> None:
    """Points outside the range, unknown names and a missing reason are rejected."""
    before = grades.read_text()
    assert told in " ".join(call("set", grades, *words, code=code).split())
    assert grades.read_text() == before


def test_marks_are_set_in_the_table(grades: Path, ada: Result) -> None:
    """An additional row sets the points of a question or a bonus, is part of the next table, and
    changes nothing if it is read again.
    """
    store = Store(results_folder(grades))
    text = (
        manual.to_table(store.latest())
        + "bob,q1,2,,too long,,,\nbob,bonus,'-1.5,,handed in on paper,,,\n"
    )
    (bob,) = import_manual_points(text, store, by="tina")
    assert bob.points == ada.points - 6 - 1.5
    assert bob.changes["q1"][:3] == (2, "too long", "tina")
    table = manual.to_table(store.latest())
    assert "bob,bonus,'-1.5,,handed in on paper,,," in table
    assert import_manual_points(table, store, by="nobody") == []
    with pytest.raises(
        ManualError, match="line 2: the points of ada for q1 were changed without a reason"
    ):
        import_manual_points("student,question,points,comment,mark\nada,q1,2,,\n", store)
    with pytest.raises(HandError, match="must be a number"):
        changed(ada, "bonus", "many", why="x")


def test_a_student_reads_why(etcd_class: Any, ada: Result) -> None:
    """The feedback page and the platform's comment contain the mark and the reason, but not the
    grader.
    """
    better = changed(ada, "q5", "1", why="half of it is right", by="tina")
    for text in (
        feedback.page(etcd_class.assignment, better),
        export.moodle([better]),
        json.dumps(export.gradescope(better)),
    ):
        assert "q5: points set by hand to 1: half of it is right" in text
        assert "tina" not in text
    assert "人工评定为 1 分" in feedback.page(etcd_class.assignment, better, language="zh")
