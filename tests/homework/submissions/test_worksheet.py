"""Moodle's worksheet is read by its layout, under any settings and with headers that mean nothing.

The layout is that of mod/assign/gradingtable.php, and the dates have the forms of Moodle 4.5's
language packs. No file here comes from a running Moodle.
"""

import csv
from datetime import UTC, datetime
from pathlib import Path
from string import ascii_letters

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.homework.marking.groups import groups_in
from k8sedu.homework.marking.late import LateError
from k8sedu.homework.marking.results import HandMark, QuestionResult, Result
from k8sedu.homework.record.late_rules import read_late_rule
from k8sedu.homework.reports import sheets
from k8sedu.homework.reports.comments import Past
from k8sedu.homework.submissions.class_list import read_class
from k8sedu.homework.submissions.times import read_written

DATES = (
    "Friday, {} March 2027, 6:05 PM",
    "Freitag, {}. März 2027, 18:05",
    "vendredi {} mars 2027, 18:05",
    "viernes, {} de marzo de 2027, 18:05",
    "viernes, {} de marzo de 2027, 6:05 p.\xa0m.",
    "venerdì, {} marzo 2027, 18:05",
    "sexta-feira, {} de março de 2027 às 18:05",
    "vrijdag, {} maart 2027, 18:05",
    "2027年03月{}日 星期五 18:05",
)
SETTINGS = ("names", "phones", "overrides", "groups", "workflow", "text", "comments", "outcomes")
MARKERS = ("Marker {}", "{}. Arvioija", "评分人{}")
MARKS = (("", ""), ("Tina", ""), ("20,00", "20,00"))
"""Depending on Moodle's release, a marker's column has a name or a mark."""


def write_worksheet(
    path: Path, date: str, settings, grade="", separator=",", *, markers=(), marks=MARKS[0]
):
    """Write a worksheet of two students, and return the index of each column."""
    columns = [
        ("", "identifier", "Osallistuja501", "Osallistuja502"),
        ("names", "name", "Ada Zhou", "Bob Braun"),
        ("names", "email", "ada@example.org", "bob@example.org"),
        ("names phones", "phone", "555", "555"),
        ("", "status", f"Abc - Def: {date.format(9)} -  - ", "Ghi -  - "),
        ("overrides", "opening", "", ""),
        ("overrides", "deadline", date.format(3), date.format(4)),
        ("overrides", "cut-off", date.format(20), date.format(20)),
        ("groups", "group", "1", "1"),
        *(("workflow", marker, *marks) for marker in markers),
        ("never" if markers else "groups workflow", "marker", "Tina", ""),
        ("", "grade", grade, grade),
        ("", "maximum", "20,00", "20,00"),
        ("workflow", "state", "Jkl", "Jkl"),
        ("", "can be changed", "Mno", "Mno"),
        ("", "submitted", date.format(5), "-"),
        ("text", "text", "Two\nlines", ""),
        ("", "graded", date.format(1), "-"),
        ("comments", "comments", *(["q1: 20/20" if grade else ""] * 2)),
        *(("workflow comments", f"{marker} says", "Good", "") for marker in markers),
        ("outcomes", "outcomes", "Pqr: Stu", "Pqr: Vwx"),
    ]
    present = {name: cells for needs, name, *cells in columns if set(needs.split()) <= settings}
    header = [
        name if name in markers else f"Sarake {letter}"
        for name, letter in zip(present, ascii_letters, strict=False)
    ]
    with path.open("w", encoding="utf-8-sig", newline="") as file:
        csv.writer(file, delimiter=separator).writerows(
            [header, *zip(*present.values(), strict=True)]
        )
    return {name: index for index, name in enumerate(present)}


@given(
    date=st.sampled_from(DATES),
    settings=st.sets(st.sampled_from(SETTINGS)),
    grade=st.sampled_from(["", "20,00"]),
    separator=st.sampled_from(",;\t"),
    marker=st.sampled_from(MARKERS),
    marker_count=st.integers(0, 4),
    marks=st.sampled_from(MARKS),
)
def test_any_layout_is_read_and_filled_in(
    tmp_path_factory, *, date, settings, grade, separator, marker, marker_count, marks
):
    """The export changes only the grade, the comment and the form of the grading time."""
    path = tmp_path_factory.mktemp("sheet") / "sheet.csv"
    markers = [marker.format(number + 1) for number in range(marker_count)]
    places = write_worksheet(path, date, settings, grade, separator, markers=markers, marks=marks)
    students, notes, _ = read_class(path)
    ada, bob = (student.id for student in students)
    assert ada == ("ada@example.org" if "names" in settings else "Participant 501")
    assert (students[0].others, notes) == ({"Moodle": "501"}, ())
    assert groups_in(path, students) == ({"1": (ada, bob)} if "groups" in settings else {})
    rule = read_late_rule({}, students)
    days = {name: moment.in_zone("").day for name, moment in rule.listed_deadlines.items()}
    assert days == ({ada: 9, bob: 4} if "overrides" in settings else {ada: 9})
    assert [time.iso[:16] for time in rule.listed_submission_times.values()] == ["2027-03-05T18:05"]

    sheet = sheets.read_sheet(path)
    result = Result(ada, "sum", "", "graded", (QuestionResult("q1", "", 20),), max=20)
    expected = [sheet.header, *(list(cells) for _, cells in sheet.rows)]
    for name, cell in {"grade": "0", "graded": "2027-03-01 18:05", "comments": "q1: 0/20"}.items():
        if name in places:
            expected[1][places[name]] = cell
    column = sheets.find_grade_column(sheet, "sum", max_points=20)
    full_points = QuestionResult("q1", "", 20, hand=HandMark(20, ""))
    past = Past([result._replace(questions=(full_points,))])  # what the earlier comment reports
    assert sheets.fill_sheet(sheet, [result], column, lambda _: past) == expected
    assert (sheet.header[0], sheets.warn_of_skipped_rows(sheet)) == ("Sarake a", "")


@pytest.mark.parametrize("count", [1, 2, 3])
@pytest.mark.parametrize("groups", [set(), {"groups"}])
def test_markers_are_neither_groups_nor_dates(tmp_path, count, groups):
    """Three empty columns also follow the status if a student has an override."""
    path = tmp_path / "sheet.csv"
    markers = [f"Arvioija {number + 1}" for number in range(count)]
    places = write_worksheet(path, DATES[0], {"names", "workflow", *groups}, markers=markers)
    layout = sheets.read_sheet(path).layout
    assert (layout.group, layout.deadline) == (places.get("group"), None)


@pytest.mark.parametrize(
    ("date", "month"),
    [
        ("пятница, 5 марта 2027, 18:05", 3),
        ("pe 5. marraskuuta 2027, 18:05", 11),
        ("piątek, 5 listopada 2027, 18:05", 11),
        ("utorak, 5. listopada 2027, 18:05", 10),
        ("Prolongation accordée jusqu'au vendredi 5 mars 2027, 18:05", 3),
    ],
)
def test_dates_are_read_in_other_languages(date, month):
    """The Finnish November is not taken for March, nor the Croatian October for November."""
    assert read_written(date, UTC) == datetime(2027, month, 5, 18, 5, tzinfo=UTC)


@pytest.mark.parametrize("date", ["Fri {}/04/2027, 18:05", "Thứ Sáu, {} tháng 3 2027, 18:05"])
def test_dates_in_another_language_are_never_dropped_silently(tmp_path, date):
    """A date that dateparser does not know, or would guess at, is reported."""
    path = tmp_path / "sheet.csv"
    write_worksheet(path, date, {"names"})
    students, notes, _ = read_class(path)
    assert "cannot be read" in notes[0]
    with pytest.raises(LateError, match="again, in English"):
        read_late_rule({}, students)
    assert "modified more recently" in sheets.warn_of_skipped_rows(sheets.read_sheet(path))


def test_a_teachers_own_list_is_no_worksheet(tmp_path):
    """Its ids may end in numbers, and a column may have the same number in every row."""
    path = tmp_path / "class.csv"
    path.write_text("student,points,year,due\ns1,,3,2027-03-09 18:00\ns2,,3,\n")
    assert sheets.read_sheet(path) is None
    assert [student.id for student in read_class(path).students] == ["s1", "s2"]
