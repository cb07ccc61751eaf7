"""If the platform's row and the counted attempt disagree, the grade is not exported."""

import csv
from pathlib import Path

import pytest

from tests.homework.record.course import (
    ONLY_ODD,
    RIGHT,
    call,
    grade,
    number_of,
    points,
    read_rows,
    students_notebook,
    submit,
)

RULE = "--due 2026-11-02 --zone Asia/Shanghai --late-per-day 10"
TAIL = "Grade,Maximum grade,Can be changed,Last modified (submission),Last modified (grade)"


def write_date(day):
    return f"Monday, {day} November 2026, 10:00 AM" if day else "-"


def write_sheet(day, extension=None, groups=()):
    """Write a worksheet in which s1 has submitted on time, and s2 on this day."""
    status = f"Submitted - Extension until: {write_date(extension)}" if extension else "Submitted"
    rows = [
        ["Identifier", "Full name", "Username", "Status", *TAIL.split(",")],
        ["Participant 1", "Ada", "s1", "Submitted", "", "16.00", "Yes", write_date(1), "-"],
        ["Participant 2", "Bob", "s2", status, "", "16.00", "Yes", write_date(day), "-"],
    ]
    for row, group in zip(rows, ["Group", *groups] if groups else [], strict=False):
        row.insert(4, group)
    with Path("sheet.csv").open("w", newline="") as file:
        csv.writer(file).writerows(rows)


def download(folder, answer, *, is_collected=True, names=("Ada_1", "Bob_2")):
    """Grade a download in which s2 has this answer, with the present worksheet."""
    for name, q1 in zip(names, (RIGHT, answer), strict=True):
        if q1:
            place = Path(folder, f"{name}_assignsubmission_file")
            place.mkdir(parents=True)
            (place / "quorum.ipynb").write_bytes(students_notebook("everyone", q1, ""))
    if is_collected:
        call(f"collect {folder} -o {folder}-sorted --students sheet.csv --zone Asia/Shanghai")
        folder += "-sorted"
    return grade(f"{folder} --students sheet.csv {RULE}")


def upload(option="--students sheet.csv"):
    """Return the grade of s2 in the exported worksheet."""
    output = call(f"export moodle grades.csv --force {option}", None)
    first, second = (row["Grade"] for row in read_rows("moodle.csv"))
    assert first == "12"
    assert ("unsettled: s2" in output) == ("incomplete" in output) == (second == "")
    return second


@pytest.mark.parametrize("is_collected", [True, False])
@pytest.mark.parametrize(("day", "answer"), [(None, ""), (1, ONLY_ODD)])
def test_work_after_the_download_waits_for_the_next_one(day, answer, is_collected):
    """Neither the saved worksheet, nor the old download, nor a plain list settles the grade."""
    write_sheet(day)
    download("first", answer, is_collected=is_collected)
    write_sheet(5)
    assert upload() == upload("") == ""
    assert "lists a submission at 2026-11-05 10:00" in read_rows("grades.csv")[1]["notes"]
    for words in ("", "--students sheet.csv", "first", "--students class.csv"):
        assert "unsettled: s2" in grade(words)
    download("second", RIGHT, is_collected=is_collected)
    assert upload() == "8.4"


@pytest.mark.parametrize("is_collected", [True, False])
@pytest.mark.parametrize(("day", "answer"), [(None, ""), (1, ONLY_ODD)])
def test_late_work_does_not_pass_with_an_older_worksheet(day, answer, is_collected):
    """It would have the time of the first notebook, or none."""
    write_sheet(day)
    download("first", answer, is_collected=is_collected)
    assert "unsettled: s2" in download("second", RIGHT, is_collected=is_collected)
    assert upload() == ""
    write_sheet(5)
    assert upload() == ""
    download("third", RIGHT, is_collected=is_collected)
    assert upload() == "8.4"


def test_an_old_download_does_not_pass_with_a_newer_worksheet():
    """It cannot be distinguished from a second upload of the same notebook."""
    write_sheet(1)
    download("first", ONLY_ODD)
    write_sheet(5)
    assert "the same notebook as before" in download("second", ONLY_ODD)
    assert upload() == ""
    download("third", RIGHT)
    assert upload() == "8.4"


@pytest.mark.parametrize(("old", "new"), [((None,), (5,)), ((1,), (5,)), ((5,), (5, 6))])
def test_an_older_worksheet_hides_nothing_that_a_newer_one_has_shown(old, new):
    """This holds for a submission, a resubmission and an extension."""
    write_sheet(*old)
    download("first", old[0] and RIGHT)
    for cells in (new, old):
        write_sheet(*cells)
        assert upload() == ""
    assert "unsettled: s2" in grade("--students sheet.csv")


def test_a_graders_dates_do_not_cover_later_facts():
    """Moodle grants a longer extension, and then a new notebook comes with the old worksheet."""
    write_sheet(5)
    download("first", RIGHT)
    grade("--extension s2 2026-11-03")
    assert upload() == "9.6"
    write_sheet(5, extension=6)
    grade("--students sheet.csv")
    assert upload() == ""
    grade("--extension s2 class --handed-in s2 2026-11-01")
    assert upload() == "12"
    download("second", ONLY_ODD)
    assert upload() == ""


def test_an_earlier_email_does_not_silently_replace_an_upload():
    """It was only graded later."""
    write_sheet(2)
    download("first", RIGHT)
    submit("s2", ONLY_ODD, folder="emailed", at="")
    assert "was submitted later" in grade("emailed --handed-in s2 2026-11-01")
    assert upload() == ""
    call(f"manual withdraw grades.csv {number_of('s2', 'emailed')}")
    assert upload() == "12"


def test_a_time_that_cannot_be_read_may_be_a_resubmission():
    """A spreadsheet has rewritten it."""
    write_sheet(1)
    download("first", RIGHT)
    write_sheet(5)
    text = Path("sheet.csv").read_text()
    Path("sheet.csv").write_text(text.replace(write_date(5), "11/5/2026 10:00"))
    assert upload() == ""


def test_accepting_a_conflict_does_not_accept_the_next():
    """The acceptance can be withdrawn like any decision."""
    write_sheet(3)
    download("first", "")
    call("manual settle grades.csv --as-is --why 'an empty draft'")
    assert upload() == "0"
    call(f"manual withdraw grades.csv {number_of('s2', 'accepted although')}")
    assert upload() == ""
    call("manual settle grades.csv --as-is")
    write_sheet(4)
    assert upload() == ""


@pytest.mark.parametrize(("day", "answer"), [(None, ""), (1, ONLY_ODD)])
def test_an_emailed_notebook_needs_its_time(day, answer):
    """That time does not cover a later upload."""
    write_sheet(day)
    download("first", answer)
    submit("s2", folder="emailed", at="")
    grade("emailed")
    assert upload() == ""
    grade("--handed-in s2 '2026-11-03 09:00'")
    assert upload() == "10.8"
    write_sheet(5)
    grade("--students sheet.csv")
    assert upload() == ""


def test_a_withdrawn_submission_is_no_conflict():
    """The grader has decided that the earlier one counts."""
    for folder, day, answer in (("first", 1, ONLY_ODD), ("second", 5, RIGHT)):
        write_sheet(day)
        download(folder, answer)
    call(f"manual withdraw grades.csv {number_of('s2', 'second')}")
    assert upload() == "2"


@pytest.mark.parametrize(("day", "before", "after"), [(2, "12", "12"), (5, "", "8.4")])
def test_a_first_worksheet_at_the_export_matters_only_for_late_work(day, before, after):
    """The class was graded with a list that has no times."""
    submit("s1", at="")
    submit("s2", at="")
    grade(f"first --students class.csv {RULE}")
    write_sheet(day)
    assert upload() == before
    grade("--students sheet.csv")
    assert upload() == after


def test_an_extension_is_neither_missed_nor_dropped():
    """A worksheet without it may only be older, so a grader has to remove it."""
    write_sheet(5)
    download("first", RIGHT)
    write_sheet(5, extension=6)
    assert upload() == ""
    grade("--students sheet.csv")
    assert upload() == "12"
    write_sheet(5)
    assert "no longer lists the deadline" in grade("--students sheet.csv")
    assert (points()["s2"], upload()) == (12, "")
    grade("--extension s2 class")
    assert upload() == "8.4"


def test_a_group_that_changes_in_moodle_changes_here():
    """Both groups have submitted in the same minute. The work of the emptied one is left over."""
    write_sheet(1, groups=("Red", "Blue"))
    download("first", ONLY_ODD, names=("Red_7", "Blue_8"))
    write_sheet(1, groups=("Red", "Red"))
    assert upload() == ""
    assert "the group 'Blue' has sent" in grade("--students sheet.csv")
    call(f"manual withdraw grades.csv {number_of('s2', 'Blue')}")
    grade()
    assert upload() == "12"


def test_blackboard_gets_no_zero_for_work_that_needs_grading():
    """Its table has no times, so only a first submission shows."""
    submit("s1")
    grade(f"first --students class.csv {RULE}")
    column = "quorum [Total Pts: 16 Score] |7"
    Path("center.csv").write_text(f"Username,{column}\ns1,Needs Grading\ns2,Needs Grading\n")
    assert "none was graded" in call("export blackboard grades.csv --students center.csv", code=1)
    assert [row[column] for row in read_rows("blackboard.csv")] == ["12", "Needs Grading"]
    submit("s2", folder="second")
    grade("second")
    call("export blackboard grades.csv --students center.csv")


def test_moodle_never_gets_another_format_silently():
    """A plain list gives the gradebook's format, and a worksheet without grades is refused."""
    submit("s1")
    grade("first --students class.csv")
    assert "is for Grades, Import" in call("export moodle grades.csv")
    Path("cut.csv").write_text("Identifier,Username\nParticipant 1,s1\n")
    assert "no column of grades" in call("export moodle grades.csv --students cut.csv", code=1)


def test_a_student_who_joins_and_submits_after_the_download_is_named():
    """The record has no row for that student yet."""
    submit("s1", at="")
    grade("first")
    write_sheet(5)
    assert upload() == ""


def test_a_new_address_in_the_worksheet_is_the_same_participant():
    """The address is the id here, and the bonus follows it."""
    write_sheet(1)
    text = Path("sheet.csv").read_text().replace("Username", "Email").replace("s1", "s1@a.org")
    Path("sheet.csv").write_text(text.replace("s2", "s2@a.org"))
    download("first", RIGHT)
    call("manual set grades.csv Bob bonus 2 --why help")
    Path("sheet.csv").write_text(text.replace("s2", "bob@b.org"))
    download("second", RIGHT)
    assert upload() == "14"


def test_an_excuse_does_not_reach_a_resubmission_through_an_old_download():
    """That download gave the excused notebook the time of the new one."""
    write_sheet(3)
    download("first", ONLY_ODD)
    grade("--handed-in s2 2026-11-01")
    write_sheet(5)
    download("second", ONLY_ODD)
    download("third", RIGHT)
    assert upload() == ""
    grade("--handed-in s2 '2026-11-05 10:00'")
    assert upload() == "8.4"


def test_work_that_canvas_marks_as_late_needs_its_time():
    """Without a penalty here, Canvas's own late policy may apply."""
    Path("first").mkdir()
    Path("first/zhouada_LATE_11_99_quorum.ipynb").write_bytes(students_notebook("s1", RIGHT, ""))
    assert "unsettled" not in grade("first --students class.csv --due 2026-11-02")
    assert "unsettled: s1" in grade(RULE)
    assert "unsettled" not in grade("--handed-in s1 2026-11-03")
    assert points()["s1"] == 10.8
