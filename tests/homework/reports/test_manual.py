"""Tests for points in a spreadsheet: whatever the program changes in the table, the points reach
the right students, or nothing changes.
"""

import csv
import io
import re
from pathlib import Path
from typing import Any

import openpyxl
import pytest
from support.marked_results import with_hands, write_policy, write_result

from k8sedu.homework.marking.results import HandMark, Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import manual
from k8sedu.homework.reports.manual import ManualError, mark_of, row_mark, to_table
from k8sedu.homework.reports.manual_import import import_manual_points
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.tables.saved_tables import read_saved, write_table

LONG = ("202612340001", "202612340002")


@pytest.fixture(scope="module")
def answered(raft_class: Any) -> Result:
    """Return a student whose written answer has letters of several languages."""
    result: Result = raft_class.mark(
        {"q4-why": "– it stays safe, naïve but “right”"}, student="ada"
    )
    return result


def class_of(folder: Path, answered: Result, *students: str) -> Store:
    """Return a class with the same answers."""
    store = Store(folder / "results")
    for student in students:
        write_result(store, answered._replace(student=student))
    return store


def rows(text: str, points: str = "2") -> list[list[str]]:
    """Return the rows of the table, with points for each answer to q4."""
    found = list(csv.reader(io.StringIO(text)))
    for row in found[1:]:
        row[2] = points if row[1] == "q4-why" else ""
    return found


def as_csv(table: list[list[str]], separator: str = ",") -> str:
    """Return the rows as CSV."""
    text = io.StringIO()
    csv.writer(text, delimiter=separator).writerows(table)
    return text.getvalue()


def spoiled(cell: str) -> str:
    """Return the text that remains if Excel opens a CSV file and converts a cell to a number."""
    if not re.fullmatch(r"\d+", cell):
        return cell
    return f"{float(cell):.5E}" if len(cell.lstrip("0")) > 11 else str(int(cell))


def given(store: Store) -> dict[str, float | None]:
    """Return the points of q4-why by student."""
    return {
        result.student: one.points
        for result in store.all()
        for each in result.questions
        for one in each.manual
        if one.id == "q4-why"
    }


@pytest.mark.parametrize(
    "students", [("00123456", "123457"), ("00123", "123"), LONG], ids=["zeros", "twins", "long"]
)
def test_a_spreadsheet_may_spoil_numbers(
    tmp_path: Path, answered: Result, students: tuple[str, str]
) -> None:
    """Points reach the right student, even if a number has lost its leading zeros or was rounded to
    six digits.
    """
    store = class_of(tmp_path, answered, *students)
    table = rows(to_table(store.all()))
    for row in table[1:]:
        row[2] = row[2] and str(1 + students.index(row[0]))
    import_manual_points(as_csv([[spoiled(cell) for cell in row] for row in table]), store)
    assert given(store) == {students[0]: 1, students[1]: 2}


@pytest.mark.parametrize("odd", ["3-4", "1E5", "mar5", "TRUE"])
def test_an_id_may_look_like_a_date(tmp_path: Path, answered: Result, odd: str) -> None:
    """Such an ID is written as text; if a spreadsheet has changed it, the mark in the row still
    identifies the student.
    """
    store = class_of(tmp_path, answered, odd, "ada")
    table = rows(to_table(store.all()))
    assert {row[0] for row in table[1:]} == {f"'{odd}", "ada"}
    table = [[("4-Mar" if cell == f"'{odd}" else cell) for cell in row] for row in table]
    import_manual_points(as_csv([*table, ["Total", "", "4", "", "", "", "", ""]]), store)
    assert given(store) == {odd: 2, "ada": 2}


@pytest.mark.parametrize(
    "text",
    [
        "student,question,points\nada,q4-why,2\n",
        "Name;Aufgabe;Punkte;Kommentar\nLovelace, Ada;q4-why;2,0;\n",
        "姓名,题目,得分\nAda Lovelace,q4-why,2\n",
        "学号 Student,题目 Question,Points (out of 3)\nADA,Q4-why,2\n,Average,2\n",
    ],
    ids=["short", "German", "Chinese", "two languages"],
)
def test_a_table_of_ones_own_is_read(tmp_path: Path, answered: Result, text: str) -> None:
    """Such a table needs no marks, may contain names instead of IDs, and may have headers in a
    different language.
    """
    store = class_of(tmp_path, answered, "ada")
    write_policy(
        store, store.all(), assignment="raft", class_list=(Student("ada", "Ada Lovelace"),)
    )
    import_manual_points(text, store)
    assert given(store) == {"ada": 2}


@pytest.mark.parametrize(
    ("typed", "points"),
    [
        ("2 / 3", 2),
        ("2½", 2.5),
        ("2,5 Punkte", 2.5),
        ("1 von 3", 1),
        ("2分", 2),
        ("=2", 2),
        ("0.5 pts.", 0.5),
    ],
)
def test_points_may_say_more_than_a_number(
    tmp_path: Path, answered: Result, typed: str, points: float
) -> None:
    """The cell may also contain the maximum and a unit."""
    store = class_of(tmp_path, answered, "ada")
    import_manual_points(as_csv(rows(to_table(store.all()), typed)), store)
    assert given(store) == {"ada": points}


@pytest.mark.parametrize(
    ("typed", "comment", "reason"),
    [
        ("2-Jan", "", "converted the points to the date '2-Jan'"),
        ("2/10", "", "points must be a number from 0 to 3, got '2/10'"),
        ("33%", "", "from 0 to 3, got '33%'"),
        ("=A1+B1", "", "are the formula '=A1[+]B1'"),
        ("2", "#NAME?", "read the comment as a formula"),
    ],
)
def test_what_a_spreadsheet_has_made_of_points_is_named(
    tmp_path: Path, answered: Result, typed: str, comment: str, reason: str
) -> None:
    """Dates, percentages and formulas are rejected as points, and an error value as a comment."""
    store = class_of(tmp_path, answered, "ada")
    with pytest.raises(ManualError, match=reason):
        import_manual_points(
            f"student,question,points,comment\nada,q4-why,{typed},{comment}\n", store
        )
    assert given(store) == {"ada": None}


@pytest.mark.parametrize(
    "comment", ["send it again", "=1+1", "<b>no</b> & so on", "- 2: list\n\nagain", "3/4", "不清楚"]
)
def test_a_comment_may_come_without_points(tmp_path: Path, answered: Result, comment: str) -> None:
    """The comment is stored as it was written, the answer still waits for its points, and grading
    again keeps both. Points that follow later may have their own comment.
    """
    store = class_of(tmp_path, answered, "ada")
    table = rows(to_table(store.all()), "")
    next(row for row in table if row[1] == "q4-why")[4] = comment
    (ada,) = import_manual_points(as_csv(table), store)
    assert (comments(ada), given(store)) == ([comment], {"ada": None})
    assert comments(with_hands(answered._replace(student="ada"), ada)) == [comment]
    assert not import_manual_points(to_table(store.all()), store)
    (ada,) = import_manual_points(to_table(store.all()).replace("q4-why,,", "q4-why,2,"), store)
    assert (comments(ada), given(store)) == ([comment], {"ada": 2})


def comments(result: Result) -> list[str]:
    """Return the comments for written answers."""
    return [one.comment for each in result.questions for one in each.manual if one.comment]


def test_a_whole_question_needs_points(tmp_path: Path, answered: Result) -> None:
    """A comment alone for a question without a written answer has no place, so it is rejected."""
    store = class_of(tmp_path, answered, "ada")
    with pytest.raises(ManualError, match="q2 of ada has a comment but no points"):
        import_manual_points("student,question,points,comment\nada,q2,,nice\n", store)


def test_a_workbook_holds_texts_as_texts(tmp_path: Path, answered: Result) -> None:
    """Student numbers and answers are stored as text, and points as numbers."""
    given_points = (answered.questions[0]._replace(hand=HandMark(1.5, "1/2")),)
    write_table(
        tmp_path / "m.xlsx",
        to_table([answered._replace(student="202612340001", questions=given_points)]),
    )
    (row,) = openpyxl.load_workbook(tmp_path / "m.xlsx").active.iter_rows(
        min_row=2, values_only=True
    )
    assert (row[0], row[2], row[4]) == ("202612340001", 1.5, "1/2")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252", "gbk"])
@pytest.mark.parametrize("separator", [",", ";", "\t"])
def test_any_csv_is_read(tmp_path: Path, answered: Result, encoding: str, separator: str) -> None:
    """The encodings and separators of all common spreadsheets give the same points."""
    store = class_of(tmp_path, answered, "ada")
    path = tmp_path / "filled.csv"
    path.write_bytes(
        as_csv(rows(to_table(store.all()), "2,5"), separator).encode(encoding, "replace")
    )
    import_manual_points(read_saved(path, manual.IMPORTED_COLUMNS).text, store)
    assert given(store) == {"ada": 2.5}


def test_a_workbook_is_read(tmp_path: Path, answered: Result) -> None:
    """An .xlsx file with an additional sheet before the table gives the same points."""
    store, book = class_of(tmp_path, answered, "ada"), openpyxl.Workbook()
    sheet = book.create_sheet("marks")
    for row in rows(to_table(store.all())):
        sheet.append([float(cell) if cell == "2" else cell for cell in row])
    book.save(tmp_path / "filled.xlsx")
    import_manual_points(read_saved(tmp_path / "filled.xlsx", manual.IMPORTED_COLUMNS).text, store)
    assert given(store) == {"ada": 2}


def test_a_table_of_an_earlier_release_is_read(tmp_path: Path, answered: Result) -> None:
    """A mark for the answer alone is accepted, even if a spreadsheet has shortened it."""
    store = class_of(tmp_path, answered, "ada")
    (answer,) = (
        one for question in answered.questions for one in question.manual if one.id == "q4-why"
    )
    table = [row for row in rows(to_table(store.all())) if row[1] in ("question", "q4-why")]
    table[1][manual.COLUMNS.index("mark")] = mark_of(answer)
    assert mark_of(answer) != row_mark("ada", answer)
    import_manual_points(as_csv(table), store)
    assert given(store) == {"ada": 2}


def test_a_column_that_was_sorted_alone_is_refused(tmp_path: Path, answered: Result) -> None:
    """If names and answers no longer match, no points are imported."""
    store = class_of(tmp_path, answered, "ada", "bob")
    table = [row for row in rows(to_table(store.all())) if row[1] in ("question", "q4-why")]
    table[1][0], table[2][0] = table[2][0], table[1][0]
    with pytest.raises(ManualError, match="has changed since the table was exported"):
        import_manual_points(as_csv(table), store)
    assert given(store) == {"ada": None, "bob": None}


def test_no_answer_looks_like_a_number(tmp_path: Path, raft_class: Any) -> None:
    """Text that a spreadsheet would convert to a formula or a date stays text, and the file is
    marked as UTF-8.
    """
    odd = {"q4-why": " =1+1", "q5-why": "3/4", "q7-why": "0012", "q8-why": "5 May"}
    text = to_table([raft_class.mark(odd, student="ada")])
    assert [row[5] for row in csv.reader(io.StringIO(text))][1:] == [
        f"'{answer}" for answer in odd.values()
    ]
    write_table(tmp_path / "m.csv", text, is_for_people=True)
    assert (tmp_path / "m.csv").read_bytes().startswith(b"\xef\xbb\xbfstudent")
