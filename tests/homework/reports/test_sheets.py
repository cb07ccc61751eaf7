"""Tests for a platform's own table: the marks go into the right column, and existing ones are
kept.
"""

from datetime import UTC, datetime
from pathlib import Path

import pytest

from k8sedu.homework.marking.results import HandMark, QuestionResult, Result
from k8sedu.homework.reports.export import ExportError, map_to_listed_ids, select_not_yet_due
from k8sedu.homework.reports.sheets import (
    Sheet,
    Target,
    fill_sheet,
    find_grade_column,
    ignored_by_canvas,
    list_capped_students,
    list_excused_students,
    list_preserved_grades,
    list_replaced,
    read_sheet,
    write,
)
from k8sedu.homework.submissions.students import Student

GRADEBOOK = """Student,ID,SIS User ID,SIS Login ID,Section,etcd (7),etcd quiz (8),More etcd (9)
    Points Possible,,,,,40,5,10
"Lovelace, Ada",1,,ada,A,,,
"Noyce, Bob",2,,bob,A,12,,
"Wang, Wei",3,,wei,A,EX,,
"""


@pytest.fixture
def sheet(tmp_path: Path) -> Sheet:
    """Return a gradebook from Canvas."""
    (tmp_path / "grades.csv").write_text(GRADEBOOK)
    found = read_sheet(tmp_path / "grades.csv")
    assert found is not None
    return found


def test_a_whole_name_goes_before_a_part(sheet: Sheet) -> None:
    """The assignment `etcd` does not match its quiz; if only a part of the name matches, and more
    than once, an error is raised.
    """
    assert find_grade_column(sheet, "ETCD", max_points=40) == Target(5, 40)
    assert find_grade_column(sheet, "quiz", max_points=5) == Target(6, 5)
    assert find_grade_column(sheet, "et", max_points=40) is None
    sheet.header[5] = "Raft quiz (7)"
    with pytest.raises(ExportError, match="Canvas has 2 assignments that match 'quiz'"):
        find_grade_column(sheet, "quiz", max_points=40)


def one_column(form: str, name: str, cell: str) -> Sheet:
    """Return a gradebook with one assignment and one student."""
    header = f"{name} (44)" if form == "canvas" else f"{name} [Total Pts: 10 Score] |44"
    return Sheet(form, ["Student", header], [(Student("ada"), ["ada", cell])])


on_both = pytest.mark.parametrize("form", ["canvas", "blackboard"])


@on_both
@pytest.mark.parametrize(
    ("wanted", "names"),
    [
        ("core", ["Midterm", "Score", "Cores", "core-q1", "Core (Q1)", "core 2", "core 第1题"]),
        ("total", ["Midterm"]),
        ("core-q1", ["core", "core-q1-q2", "Core Q1, Q2", "core-q1a", "core-q10"]),
        ("hw1", ["hw10", "hw1.0", "HW 1-2", "hw1b"]),
        ("hw10", ["hw1", "hw1.0", "hw1 0"]),
        ("hw1-2", ["hw12", "Raft hw12"]),
        ("hw44", ["hw"]),
        ("作业十", ["作业十一", "大作业十"]),
        ("作业1", ["作业10", "作业1.1"]),
        ("_", ["Midterm", "?"]),
    ],
)
def test_another_assignment_does_not_match(form: str, wanted: str, names: list[str]) -> None:
    """Its column is left alone even while it is empty."""
    assert [
        name
        for name in names
        if find_grade_column(one_column(form, name, ""), wanted, max_points=10)
    ] == []


@on_both
@pytest.mark.parametrize(
    ("wanted", "name"),
    [
        ("core", "Core exam"),
        ("core", "core作业"),
        ("作业一", "作业一：选举"),
        ("hw (44)", "Midterm"),
    ],
)
def test_a_similar_name_replaces_no_grades(form: str, wanted: str, name: str) -> None:
    """The column is used only while it has none, or if the user has chosen it."""
    for cell in ("", "Needs Grading", "EX"):
        assert find_grade_column(one_column(form, name, cell), wanted, max_points=10)
    for cell in ("7", "0", "B+", "complete", "80%", "优"):
        sheet = one_column(form, name, cell)
        with pytest.raises(ExportError, match=r"already has 1 grade; .* --column"):
            find_grade_column(sheet, wanted, max_points=10)
        assert find_grade_column(sheet, wanted, max_points=10, is_chosen=True)
        assert find_grade_column(sheet, sheet.header[1], max_points=10)
        assert find_grade_column(sheet, name.upper().replace(" ", "-"), max_points=10)


@on_both
@pytest.mark.parametrize("cell", ["7.50", "B+", "-2", "-1,5"])
def test_a_grade_without_a_submission_stays_as_it_is(tmp_path: Path, form: str, cell: str) -> None:
    """This holds with and without a result that says that nothing was submitted."""
    sheet = one_column(form, "core", cell)
    missing = Result("ada", "core", "", "missing")
    for results in ([], [missing]):
        write(tmp_path / "upload.csv", sheet, fill_sheet(sheet, results, Target(1, 10)))
        assert (tmp_path / "upload.csv").read_text().replace('"', "").endswith(f"ada,{cell}\n")
        assert list_replaced(sheet, results, Target(1, 10)) == []
    graded = missing._replace(status="graded", bonus=HandMark(7.5, ""))
    assert len(list_replaced(sheet, [graded], Target(1, 10))) == (cell != "7.50")


@pytest.mark.parametrize("name", ["Final homework (7)", "etcd, final", "My Current Score (7)"])
def test_a_name_that_canvas_may_ignore_is_reported(name: str) -> None:
    """The warning names the column and the remedy; other names get none."""
    assert repr(name) in ignored_by_canvas(name)
    assert "rename the assignment" in ignored_by_canvas(name)
    assert not ignored_by_canvas("Current events (7)")


def test_a_mark_from_elsewhere_stays(sheet: Sheet) -> None:
    """A student without a submission keeps an existing mark, unless there is a manual one."""
    questions = (QuestionResult("q1", "", 40),)
    results = [
        Result(student, "etcd", "", "missing", questions, max=40)
        for student in ("ada", "bob", "wei")
    ]
    assert [row[5] for row in fill_sheet(sheet, results, Target(5, 40))[2:]] == ["0", "12", "EX"]
    assert list_preserved_grades(sheet, results, Target(5, 40)) == ["bob"]
    assert list_excused_students(sheet, results, Target(5, 40)) == {"wei": "EX"}


def test_who_still_can_hand_in_has_no_zero() -> None:
    """If a student's extension has not ended at the time of the export, the cell stays empty. A
    student without a deadline always has time.
    """
    one = Result("ada", "etcd", "", "missing", (), due="2026-12-04T18:00:00+01:00")
    results = [
        one,
        one._replace(status="graded"),
        one._replace(bonus=HandMark(2, "")),
        one._replace(due=""),
    ]
    assert select_not_yet_due(results, datetime(2026, 12, 4, 16, 59, tzinfo=UTC)) == [one]
    free = one._replace(due="none")
    assert select_not_yet_due([*results, free], datetime(2026, 12, 4, 17, tzinfo=UTC)) == [free]


def test_another_export_has_other_ids() -> None:
    """Some gradebooks contain no login names, but all contain Canvas's own numbers."""
    before = [
        Student("wei1", "Wang, Wei", others={"Canvas": "3"}),
        Student("wei2", "Wang, Wei", others={"Canvas": "4"}),
    ]
    now = [
        Student("4", "Wang, Wei", others={"Canvas": "4"}),
        Student("3", "Wang, Wei", others={"Canvas": "3"}),
    ]
    results = [Result(student, "etcd", "", "graded", ()) for student in ("wei1", "wei2", "eve")]
    assert map_to_listed_ids(results, now, before) == {"wei1": "3", "wei2": "4"}


@pytest.mark.parametrize(
    ("header", "other", "mark"),
    [
        ("Last Name,First Name,Username,a |1,etcd |2", "", "18.5"),
        ("Apellidos,Nombre,Nombre de usuario,a |1,etcd |2", "", "18,5"),
        ("Last Name,First Name,Username,a |1,etcd |2", '"3,50"', "18,5"),
    ],
    ids=["English", "Spanish", "with commas"],
)
def test_blackboard_reads_its_own_decimals(
    tmp_path: Path, header: str, other: str, mark: str
) -> None:
    """In Spanish, 18.5 would be read as 185 points."""
    (tmp_path / "gc.csv").write_text(f"{header}\nLovelace,Ada,ada,{other},\n")
    sheet = read_sheet(tmp_path / "gc.csv")
    assert sheet is not None
    questions = (QuestionResult("q1", "", 40, hand=HandMark(18.5, "")),)
    assert (
        fill_sheet(sheet, [Result("ada", "etcd", "", "graded", questions, max=40)], Target(4, 40))[
            1
        ][-1]
        == mark
    )


@pytest.mark.parametrize(
    ("header", "start"), [("Student", "\ufeffStudent"), ("LastName,FirstName", "LastName")]
)
def test_canvas_knows_its_headers_again(tmp_path: Path, header: str, start: str) -> None:
    """Canvas requires `Student` in the first field, or exactly `LastName`, without a byte order
    mark.
    """
    name = "王小明" if header == "Student" else "王,小明"
    (tmp_path / "grades.csv").write_text(
        f"{header},ID,SIS Login ID,Section,etcd (7)\n{name},1,wang,A,\n", encoding="utf-8"
    )
    sheet = read_sheet(tmp_path / "grades.csv")
    assert sheet is not None
    write(tmp_path / "canvas.csv", sheet, [sheet.header, *(cells for _, cells in sheet.rows)])
    assert (tmp_path / "canvas.csv").read_text("utf-8").startswith(f"{start},")


@pytest.mark.parametrize(
    ("header", "row", "column"),
    [
        (
            "ID,Vollständiger Name,Bewertung,Bestwertung,Feedback als Kommentar",
            'Teilnehmer/in101,Ada,,"40,00",',
            "Bewertung",
        ),
        (
            "Identifiant,Nom complet,Note,Note maximale,Feedback par commentaires",
            'Participant101,Ada,,"40,00",',
            "Note",
        ),
        (
            (
                "Identificador,Nombre completo,Calificación,Calificación máxima,Comentarios de"
                " retroalimentación"
            ),
            "Participante101,Ada,,40,",
            "Calificación",
        ),
        ("标识符,全名,成绩,最高分,反馈评论", "参与人101,王小明,,40.00,", "成绩"),
        (
            "Identifier,Status,Grade,Maximum grade,Feedback comments",
            "Participant 101,,,40.00,",
            "Grade",
        ),
    ],
    ids=["German", "French", "Spanish", "Chinese", "anonymous"],
)
def test_a_worksheet_of_any_moodle(tmp_path: Path, header: str, row: str, column: str) -> None:
    """The grading worksheet is recognised in five languages, accepts marks and comments, and keeps
    its own headers.
    """
    (tmp_path / "worksheet.csv").write_text(f"{header}\n{row}\n", encoding="utf-8-sig")
    sheet = read_sheet(tmp_path / "worksheet.csv")
    assert sheet is not None
    assert (sheet.form, sheet.header) == ("moodle", header.split(","))
    (student, _), *_ = sheet.rows
    assert student is not None
    to = find_grade_column(sheet, "etcd", max_points=40)
    assert to == Target(header.split(",").index(column), 40)
    more = QuestionResult("q1", "", 40, hand=HandMark(41, ""))
    assert list_capped_students(sheet, [Result(student.id, "etcd", "", "graded", (more,))], to) == [
        student.id
    ]
    _, marked = fill_sheet(
        sheet,
        [Result(student.id, "etcd", "", "graded", (QuestionResult("q1", "", 40),), max=40)],
        to,
    )
    assert (marked[to.place], marked[-1]) == ("0", "q1: 0/40")


def test_a_scale_of_words_takes_no_points(tmp_path: Path) -> None:
    """With a scale of words, Moodle would skip every row without an error."""
    header = "Identifier,Full name,Email address,Grade,Scale,Feedback comments"
    (tmp_path / "worksheet.csv").write_text(f'{header}\nParticipant 7,Ada,a@b.org,,"Fail\nPass",\n')
    sheet = read_sheet(tmp_path / "worksheet.csv")
    assert sheet is not None
    with pytest.raises(ExportError, match="with the scale 'Fail / Pass'"):
        find_grade_column(sheet, "etcd", max_points=40)
