"""Tests for the results of a class: the latest ones are exported, and manual changes in the table
are never silently lost.
"""

import csv
import io
from base64 import b64encode
from pathlib import Path
from random import Random
from typing import Any

import openpyxl
import pytest
from support.marked_results import changed, write_policy, write_result

from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.table import format_table
from k8sedu.homework.reports import export, manual
from k8sedu.homework.reports.edited import EditedError, expect_unedited
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.tables.saved_tables import write_table


@pytest.fixture(scope="module")
def ada(raft_class: Any) -> Result:
    """Return a student whose answers are all correct."""
    result: Result = raft_class.mark({}, student="ada")
    return result


def test_only_the_last_try_counts(tmp_path: Path, ada: Result) -> None:
    """Results from an earlier folder are kept in their files but are not in the table; the names in
    the class list are stored with the results.
    """
    store = Store(tmp_path)
    for name in ("lovelaceada", "ada"):
        write_result(store, ada._replace(student=name))
    assert len(store.latest()) == 2
    write_policy(store, [ada], assignment="raft", class_list=(Student("ada", "Ada Lovelace"),))
    assert [result.student for result in store.latest()] == ["ada"]
    assert store.students() == (Student("ada", "Ada Lovelace"),)
    assert store.assignment == "raft"


def test_a_change_of_points_is_kept(tmp_path: Path, ada: Result) -> None:
    """The last change stays until the next one. First submissions, first points for a written
    answer and a failure of the grader are none.
    """
    question = ada.questions[4]
    read = question._replace(manual=(question.manual[0]._replace(points=2), *question.manual[1:]))
    marked = ada._replace(questions=(*ada.questions[:4], read, *ada.questions[5:]))
    better, most = changed(marked, "bonus", "1", why="x"), ada.points
    steps = [
        (ada._replace(status="missing", questions=()), None),
        (ada, None),
        (marked, None),
        (better, (most + 2, most + 3)),
        (better, (most + 2, most + 3)),
        (ada._replace(status="failed", questions=()), (most + 2, most + 3)),
        (better, (most + 2, most + 3)),
        (marked, (most + 3, most + 2)),
    ]
    for result, change in steps:
        stored = write_result(Store(tmp_path), result)
        assert (stored.change and stored.change[:2]) == change
        assert Store(tmp_path).read("ada") == stored


def test_a_photo_is_kept_once(tmp_path: Path, ada: Result) -> None:
    """Grading again does not store a picture again, and every result still has it."""
    store = Store(tmp_path)
    photo = ("a.png", b64encode(Random(0).randbytes(500_000)).decode())
    last = ada.questions[-1]
    drawing = last._replace(manual=(last.manual[0]._replace(pictures=(photo,)),))
    for seed in range(3):
        write_result(store, ada._replace(questions=(drawing,), seed=seed))
    assert (tmp_path / "_record.sqlite").stat().st_size < 1_000_000
    history = Store(tmp_path).history("ada")
    assert [old.questions[0].manual[0].pictures for old in history] == [(photo,)] * 2


@pytest.mark.parametrize("points", ["50", "50,0", "0"])
def test_a_mark_changed_in_the_table_is_told(tmp_path: Path, ada: Result, points: str) -> None:
    """A table that was only saved again by a spreadsheet counts as unchanged; one with a different
    mark is rejected with the line.
    """
    path, text = tmp_path / "grades.csv", format_table([ada])
    path.write_text(text.replace(",", ";").replace(f"{ada.points}", f"{ada.points:g}"))
    expect_unedited(path, [ada])
    path.write_text(text.replace(f"ada,,{ada.points}", f'ada,,"{points}"'))
    with pytest.raises(EditedError, match="line 2 gives ada"):
        expect_unedited(path, [ada])


def test_a_table_that_is_only_old_is_no_change(tmp_path: Path, ada: Result) -> None:
    """If a command is interrupted after changing the results but before writing the table, this
    does not count as a manual change.
    """
    store, path = Store(tmp_path / "grades.results"), tmp_path / "grades.csv"
    write_result(store, ada)
    path.write_text(format_table([ada]))
    write_result(store, changed(ada, "q1", "2", why="copied"))
    expect_unedited(path, store.latest(), store.history)
    path.write_text(path.read_text().replace(f"ada,,{ada.points}", "ada,,50"))
    with pytest.raises(EditedError, match="line 2 gives ada 50 points"):
        expect_unedited(path, store.latest(), store.history)


def test_other_changes_of_the_table_are_told(tmp_path: Path, ada: Result) -> None:
    """Changed points of one question and a missing row are reported; a different order of rows is
    not a change.
    """
    path, both = tmp_path / "grades.csv", [ada, ada._replace(student="00123456")]
    head, *rows = format_table(both).splitlines()
    path.write_text("\n".join([head, rows[1].replace("00123456", "123456"), rows[0]]))
    expect_unedited(path, both)
    path.write_text("\n".join([head, rows[0]]))
    with pytest.raises(EditedError, match="has no row for 00123456"):
        expect_unedited(path, both)
    path.write_text("\n".join([head, rows[0].replace(",4.0,", ",1.0,", 1), rows[1]]))
    with pytest.raises(EditedError, match="points for q1"):
        expect_unedited(path, both)


def test_an_export_knows_people_as_the_platform_does(ada: Result) -> None:
    """The export contains Canvas's own numbers, or Moodle's ID numbers under that name, and no
    student outside the list.
    """
    students = (
        Student(
            "ada",
            "Lovelace, Ada",
            others={"Canvas": "12345", "SIS User ID": "007", "SIS Login ID": "ada"},
        ),
    )
    results = [ada, ada._replace(student="solution")]
    assert export.map_to_listed_ids(results, students) == {"ada": "ada"}
    row = list(csv.reader(io.StringIO(export.canvas([ada], students))))[2]
    assert row[:4] == ["Lovelace, Ada", "12345", "007", "ada"]
    marks = export.blackboard(
        [ada], (Student("ada", others={"account": "al7"}),), column="Raft |12"
    )
    assert marks.splitlines() == ["Username,Raft |12", f"al7,{ada.points:g}"]
    listed = (Student("007", "Ada", "ada@example.org", others={"number": "007"}),)
    (moodle,) = csv.DictReader(io.StringIO(export.moodle([ada._replace(student="007")], listed)))
    assert (moodle["username"], moodle["email"], moodle["idnumber"]) == (
        "",
        "ada@example.org",
        "007",
    )


def test_a_workbook_keeps_what_a_spreadsheet_would_change(tmp_path: Path, ada: Result) -> None:
    """In an .xlsx file, numbers can be added, leading zeros and long numbers are kept, and formulas
    are text; its marks can be read again.
    """
    path = tmp_path / "grades.xlsx"
    results = [
        ada._replace(student=student) for student in ("00123456", "123456789012345678", "王")
    ]
    write_table(path, format_table(results, [Student("王", "=1+1")]))
    rows = list(openpyxl.load_workbook(path).active.iter_rows(min_row=2, max_col=3))
    assert [[cell.value for cell in row] for row in rows] == [
        ["00123456", None, ada.points],
        ["123456789012345678", None, ada.points],
        ["王", "=1+1", ada.points],
    ]
    assert rows[2][1].data_type == "s"
    expect_unedited(path, results)
    with pytest.raises(EditedError):
        expect_unedited(path, [ada._replace(student="00123456", questions=())])


def test_a_students_text_is_no_message(tmp_path: Path, ada: Result) -> None:
    """An error or an answer that imitates a grader's remark stays in its place: it is one note, or
    in the column of the answers. Escape codes are visible.
    """
    said = "the cell q1 did not finish: x; q2: 6 instead of 0 points (tina: well done)"
    store, answer = Store(tmp_path), "[before the answer was changed: 3 of 3 points]\x1b[8m\u202e"
    question = ada.questions[4]
    written = question.manual[0]._replace(answer=answer, points=None, before="1 of 3 points")
    questions = (question._replace(manual=(written,)),)
    write_result(store, ada._replace(notes=(said,), flags=("a\nb",), questions=questions))
    (row,) = csv.DictReader(io.StringIO(format_table(store.latest())))
    assert row["notes"] == f"a b; {said.replace(';', ',')}"
    (row,) = csv.DictReader(io.StringIO(manual.to_table(store.latest())))
    assert row["answer"] == r"[before the answer was changed: 3 of 3 points]\x1b[8m\u202e"
    assert row["before"] == "1 of 3 points"
