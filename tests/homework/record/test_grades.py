"""Sequences of commands from a term, each with the grade that a teaching assistant expects."""

import shutil
from pathlib import Path

import pytest

from tests.homework.record import course
from tests.homework.record.course import (
    LATE_RULE,
    ONLY_ODD,
    RIGHT,
    call,
    edit_row,
    exported,
    grade,
    number_of,
    points,
    read_rows,
    set_points,
    submit,
    write_assignment,
)


@pytest.fixture(autouse=True)
def graded_class(course_folder):
    """s1 has 2 points and s2 has 12, and both have a written answer that is not graded yet."""
    submit("s1", ONLY_ODD, "One.")
    submit("s2", RIGHT, "One.")
    grade(f"first --students class.csv {LATE_RULE}")


@pytest.mark.parametrize("order", [1, -1])
def test_decisions_for_the_class_leave_personal_ones(order):
    """Bonuses add up, a personal override takes precedence, and the order does not matter."""
    for words in ["s2 bonus -5", "everyone bonus 1", "s2 q1 7", "everyone q1 9"][::order]:
        set_points(words)
    assert exported() == {"s1": 9 + 2 + 1, "s2": 7 + 2 - 5 + 1}
    assert "this replaces #" in set_points("s2 bonus 2")
    assert "personal bonus of s2 still counts" in set_points("everyone bonus auto")
    assert exported() == {"s1": 11, "s2": 11}


def test_repeating_a_command_changes_nothing():
    """Neither the table nor the record changes by a byte."""
    call("manual out grades.csv")
    edit_row("manual.csv", "s1", "q2-why", points=3)

    def run_commands():
        grade("first --extension s1 2026-11-09 --handed-in s2 2026-11-04")
        set_points("s1 q1 4")
        set_points("everyone bonus 1")
        call("manual in grades.csv manual.csv")
        call("manual settle grades.csv --keep --as-is")
        return [Path(name).read_bytes() for name in ("grades.csv", "grades.results/_record.sqlite")]

    assert run_commands() == run_commands()


@pytest.mark.parametrize(("option", "total"), [("--keep", 6), ("--withdraw", 12)])
@pytest.mark.parametrize("change", ["answer", "test"])
def test_an_outdated_override_waits_for_a_person(change, option, total):
    """The export keeps the student's cell, even after a regrade, and its command settles it."""
    set_points("s1 q1 4")
    if change == "answer":
        submit("s1", RIGHT, "One.", at="2026-11-02 10:00 UTC")
    else:
        write_assignment(is_lenient=True)
    grade("first")
    grade("--regrade")
    column = "quorum [Total Pts: 16 Score] |1"
    Path("book.csv").write_text(
        f"Last Name,First Name,Username,{column}\nZhou,Ada,s1,5\nBraun,Bob,s2,5\n"
    )
    output = call("export blackboard grades.csv --students book.csv --open-as-zero", code=1)
    assert [row[column] for row in read_rows("blackboard.csv")] == ["5", "12"]
    assert "nothing was exported" in call("export gradescope-autograder grades.csv", code=1)
    (advice,) = (line for line in output.splitlines() if line.endswith(option))
    call(advice.partition("k8sedu homework ")[2])
    assert exported() == {"s1": total, "s2": 12}


def test_a_change_elsewhere_unsettles_nothing():
    """Another answer and another question's test are not behind a decision."""
    set_points("s1 q2 5")
    set_points("s2 q2-why 3")
    submit("s1", RIGHT, "One.", at="2026-11-02 10:00 UTC")
    write_assignment(is_lenient=True)
    grade("first")
    assert exported() == {"s1": 15, "s2": 15}


def test_a_helper_in_another_cell_is_part_of_the_answer():
    """This holds although the automatic points stay the same."""
    answer = "def quorum(size): return half(size)"
    submit("s1", answer, helper="def half(size): return 0")
    grade("first")
    set_points("s1 q1 4")
    submit("s1", answer, helper="def half(size): return 1")
    assert "q1 was given 4 of 10 points by hand, but the answer has changed" in grade("first")
    call("feedback grades.csv")
    assert "The points are not final" in Path("feedback/s1.html").read_text(encoding="utf-8")


def test_earlier_downloads_follow_corrections_and_extensions():
    """The record has their notebooks, so their folders are not needed."""
    submit("s1", ONLY_ODD, folder="second", at="2026-11-05 10:00 UTC")
    grade("second")
    assert "note on s1: the submission in this folder does not count" in grade("first")
    shutil.rmtree("second")
    write_assignment(is_lenient=True)
    grade("first")
    assert exported()["s1"] == 8.4
    grade("--extension s1 2026-11-09")
    assert exported()["s1"] == 12


def test_a_notebook_that_was_replaced_is_not_exported_with_the_old_grade():
    """Nbgrader's `collect --update` replaces it in the graded folder."""
    submit("s1", RIGHT, at="2026-11-02 10:00 UTC")
    assert exported() == {"s2": 12}
    assert "homework grade first -o grades.csv" in call("export canvas grades.csv", code=1)
    assert "not for their latest notebooks" in call("feedback grades.csv")


@pytest.mark.parametrize(
    ("line", "total"),
    [
        ("grade --unsandboxed", 12),
        ("manual set grades.csv s2 q1 9 --why read", 11),
        ("manual settle grades.csv --as-is", 2),
    ],
)
def test_an_unchecked_question_is_not_a_zero(line, total):
    """Neither --open-as-zero nor --keep settles it."""
    course.overloaded.add("s2")
    assert "unsettled: s2: q1 was not checked" in grade("--regrade")
    course.overloaded.clear()
    call("manual settle grades.csv --keep")
    assert exported() == {"s1": 2}
    call(line)
    assert exported()["s2"] == total


def test_a_correction_for_one_student_leaves_the_others_unsettled():
    """Their points are from a test that no longer exists."""
    write_assignment(is_lenient=True)
    grade("--student s2")
    assert exported() == {"s2": 12}
    grade("--question q1")
    assert exported() == {"s1": 12, "s2": 12}


def test_a_second_graders_table_reverts_no_correction():
    """Untouched rows are ignored, and a new comment does not bring old points back."""
    set_points("s1 q2-why 1")
    set_points("s1 bonus 1")
    call("manual out grades.csv")
    set_points("s1 q2-why 4")
    set_points("s1 bonus auto")
    edit_row("manual.csv", "s2", "q2-why", points=2)
    assert call("manual in grades.csv manual.csv").count("is ignored") == 2
    assert points() == {"s1": 6, "s2": 14}
    set_points("s2 q2-why 3")
    edit_row("manual.csv", "s1", "q2-why", comment="well put")
    assert "changes only the comment" in call("manual in grades.csv manual.csv")
    assert points() == {"s1": 6, "s2": 15}
    edit_row("manual.csv", "s2", "q2-why", points=0)
    assert "replaces a decision for s2" in call("manual in grades.csv manual.csv")
    assert points() == {"s1": 6, "s2": 12}


def test_the_explanation_adds_up_and_its_numbers_can_be_withdrawn():
    """What a withdrawn decision had replaced counts again, and a withdrawal can be undone."""
    grade("--handed-in s1 2026-11-04 --why email")
    for words in ("s1 q1 4", "s1 q1 6", "s1 q2-why 2", "s1 bonus -5", "everyone bonus 1"):
        set_points(words)
    lines = call("explain grades.csv 'Ada Zhou'").splitlines()
    summands = [float(line.split()[1]) for line in lines[1 : lines.index("submissions:")]]
    assert summands == [6, 4, -2, 1, -5, points()["s1"]]
    assert sum(summands[:-1]) == summands[-1]
    call(f"manual withdraw grades.csv {number_of('s1', 'q1 = 6')} {number_of('s1', 'email')}")
    assert points()["s1"] == 4 + 4 + 1 - 5
    undo = call("explain grades.csv s1").rpartition("withdrawn by #")[2].split()[0]
    call(f"manual withdraw grades.csv {undo}")
    assert points()["s1"] == 6 + 4 + 1 - 5
    for number in (0, 1, 999):
        assert "is not the number of a decision" in call(f"manual withdraw grades.csv {number}", 1)


def test_rows_of_ones_own_count_once_each():
    """Equal points with another reason are a new decision, but the same row is not."""
    for bonus, why, total in ((2, "quiz", 4), (5, "talk", 7), (2, "appeal", 4), (5, "talk", 4)):
        Path("own.csv").write_text(f"student,question,points,comment\ns1,bonus,{bonus},{why}\n")
        call("manual in grades.csv own.csv")
        assert points()["s1"] == total


def test_an_override_returns_with_its_question():
    """Settling the grade in between loses nothing."""
    set_points("s2 q2 5")
    Path("quorum.md").write_text(course.TEXT.replace("SIZE", "4").partition("## 2")[0])
    call("new quorum.md")
    assert "the assignment has changed since it was graded" in call("manual settle grades.csv")
    assert "no longer part of the graded work" in grade()
    assert "settled: s2: q2" in call("manual settle grades.csv --keep")
    assert exported()["s2"] == 10
    write_assignment()
    grade()
    assert exported()["s2"] == 15


def test_a_withdrawn_submission_loses_its_grade_on_the_platform():
    """Otherwise, an existing grade of a student without a notebook stays."""
    call(f"manual withdraw grades.csv {number_of('s2', 'first')}")
    grade("--due 2020-01-01")
    column = "quorum [Total Pts: 16 Score] |1"
    Path("book.csv").write_text(f"Last Name,First Name,Username,{column}\nBraun,Bob,s2,12\n")
    call("export blackboard grades.csv --students book.csv")
    assert read_rows("blackboard.csv")[0][column] == "0"


def test_a_bonus_without_a_submission_leaves_no_stale_grade():
    """Once it is withdrawn and the deadline has passed, it is replaced by 0."""
    column = "quorum [Total Pts: 16 Score] |1"
    Path("book.csv").write_text(f"Last Name,First Name,Username,{column}\nCosta,Cleo,s3,2\n")
    grade("--students book.csv --due 2999-01-01")
    set_points("s3 bonus 2")
    assert exported(options="--reveal") == {"s3": 2}
    set_points("s3 bonus auto")
    grade("--due 2020-01-01")
    call("export blackboard grades.csv")
    assert read_rows("blackboard.csv")[0][column] == "0"


def test_a_weekly_part_follows_its_corrected_whole():
    """The export waits for the correction, and `grade` applies it without the download."""
    call("release quorum.ipynb --question 1 --student s1 -o week")
    notebook = Path("week/s1/quorum-q1.ipynb")
    notebook.write_text(notebook.read_text().replace("raise NotImplementedError()", ONLY_ODD))
    grade("week -o week.csv")
    write_assignment(is_lenient=True)
    assert "has changed since it was graded" in call("export canvas week.csv", 1)
    assert "s1 (0 → 10)" in grade("-o week.csv")
