"""Grades on their way to Moodle: deadlines, drafts, groups, and a table that is open in Excel.

The files have the form that Moodle's source gives them (mod/assign/gradingtable.php,
classes/downloader.php and feedback/file/importziplib.php).
"""

import csv
import json
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.marked_results import write_policy
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.marking.results import HandMark, Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.sending import SendingError, name_feedback_files
from k8sedu.homework.submissions.class_list import read_roster
from k8sedu.homework.submissions.matching import SenderMatcher
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.students import Student
from k8sedu.host import operating_system

TEXT = "# Sum\n```python q1\nx = 1\n```\n```python q1-tests 10 points\nassert x == 1\n```"
SUBMITTED = "Submitted for grading"
HEAD = ["Identifier", "Full name", "Email address", "Status"]
DATES = ["Allow submissions from", "Due date", "Cut-off date"]
TAIL = ["Grade", "Maximum grade", "Last modified (submission)", "Feedback comments"]
PEOPLE = [
    Student(name, name.title(), others={"Moodle": str(at)})
    for at, name in enumerate(("ada", "bob", "cy"), 71)
]


def call(line: str, code: int = 0) -> str:
    """Return the output of `k8sedu homework …`."""
    words = line.split() + ["--unsandboxed"] * (line.startswith("grade") and not has_sandbox())
    result = CliRunner().invoke(main, ["homework", *words])
    assert result.exit_code == code, result.output
    return result.output


def day(number: int, year: int = 2020) -> str:
    """Return a date as the worksheet has it."""
    return f"Tuesday, {number} December {year}, 6:00 PM"


def write_sheet(rows: list[tuple[str, str, str]], name: str = "sheet.csv") -> None:
    """Write a worksheet with each student's status, due date and submission time."""
    with Path(name).open("w", newline="", encoding="utf-8") as file:
        table = csv.writer(file)
        table.writerow([*HEAD, *DATES, *TAIL])
        for at, (status, due, when) in enumerate(rows):
            who = [f"Participant {at}", f"Student {at}", f"s{at}@example.org"]
            table.writerow([*who, status, "", due, "", "", "10.00", when, ""])


def grade_class(rows: list[tuple[str, str, str]]) -> str:
    """Grade a class in which everyone with a submission time has the right answer."""
    Path("sum.md").write_text(TEXT)
    write_sheet(rows)
    call("new sum.md")
    call("release sum.ipynb --students sheet.csv")
    with zipfile.ZipFile("download.zip", "w") as archive:
        for at in (at for at, row in enumerate(rows) if row[2] != "-"):
            data = json.loads(Path(f"release/s{at}@example.org/sum.ipynb").read_text())
            data["cells"][1]["source"] = "x = 1"
            archive.writestr(f"Student {at}_{at}_assignsubmission_file/sum.ipynb", json.dumps(data))
    call("collect download.zip --students sheet.csv")
    return call("grade submissions --students sheet.csv --due 2020-12-01T18:00 --late-per-day 10")


def exported(options: str = "") -> list[tuple[str, str]]:
    """Return each student's grade and comment in the worksheet to upload."""
    call(f"export moodle grades.csv --force {options}")
    rows = csv.DictReader(Path("moodle.csv").read_text("utf-8-sig").splitlines())
    return [(row["Grade"], row["Feedback comments"]) for row in rows]


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_personal_deadlines_count_and_a_penalty_is_explained() -> None:
    """An extension goes before an override, and a student who still has time gets no 0."""
    rows = [
        (SUBMITTED, day(1), day(3)),
        (SUBMITTED, day(4), day(3)),
        (f"{SUBMITTED} - Extension granted until: {day(5)}", day(2), day(5)),
        ("No submission", day(1, 2099), "-"),
        ("No submission", day(1), "-"),
    ]
    grade_class(rows)
    grades, comments = zip(*exported("--reveal"), strict=True)
    assert grades == ("8", "10", "10", "", "0")
    assert comments[:2] == (
        "q1: 10/10; Submitted 48.0 hours late: 80% of the points count.",
        "q1: 10/10",
    )
    write_sheet([*rows[:4], rows[3]], "newer.csv")
    refusal = call("export moodle grades.csv --students newer.csv", code=1)
    assert "s3@example.org, s4@example.org can submit until 2099-12-01 18:00" in refusal
    assert exported("--students newer.csv --reveal")[4][0] == ""


def test_an_override_after_grading_is_not_half_applied() -> None:
    """The export refuses a penalty that the newer worksheet no longer supports."""
    grade_class([(SUBMITTED, day(1), day(3))])
    write_sheet([(SUBMITTED, day(4), day(3))], "newer.csv")
    assert "has the deadline" in call("export moodle grades.csv --students newer.csv", code=1)
    call("grade submissions --students newer.csv")
    assert exported("--students newer.csv")[0][0] == "10"


def test_an_override_before_the_deadline_gets_a_note() -> None:
    """No student has less time than the class."""
    output = grade_class([(SUBMITTED, day(1, 2019), day(1)), (SUBMITTED, day(1), day(1))])
    assert "later than the personal deadline of s0" in output


@pytest.mark.parametrize(
    ("header", "dates"),
    [
        ("状态,允许提交,到期日期,截止日期", ("2026年12月4日 18:00", "2026年12月9日 18:00")),
        ("状态,允许提交,截止日期,最后期限", ("2026年12月4日 18:00", "2026年12月9日 18:00")),
        (
            "Status,Abgabebeginn,Fälligkeitsdatum,Letzte Abgabemöglichkeit",
            ("4. Dezember 2026 18:00", ""),
        ),
    ],
)
def test_the_deadline_is_found_in_any_language(header: str, dates: tuple[str, str]) -> None:
    """The cut-off date is never taken for it."""
    text = f"Identifier,Email address,{header},Grade\nParticipant 1,a@example.org,-,,{','.join(dates)},\n"
    Path("sheet.csv").write_text(text, encoding="utf-8")
    assert read_roster(Path("sheet.csv"))[0].due == dates[0]


def test_a_draft_has_a_note_until_it_is_submitted() -> None:
    """The notebook is the same, so it is not graded again."""
    assert "lists it as a draft" in grade_class([("Draft (not submitted)", day(1), day(1))])
    write_sheet([(SUBMITTED, day(1), day(1))])
    said = call("grade submissions --students sheet.csv")
    assert ("1 graded earlier" in said, "draft" in said) == (True, False)


@pytest.mark.parametrize(
    "line",
    [
        "manual set grades.csv s0@example.org q1 2 --why explained",
        "manual set grades.csv everyone bonus 1 --why mistake",
        "manual in grades.csv manual.csv",
    ],
)
def test_a_table_that_cannot_be_written_is_written_later(
    line: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Here the table is opened just before it is replaced."""
    grade_class([(SUBMITTED, day(1), day(1))] * 2)
    Path("manual.csv").write_text("student,question,points,comment\ns0@example.org,q1,2,why\n")
    before = Path("grades.csv").read_bytes()
    replace = operating_system.replace_file

    def refuse(source: Path, target: Path) -> None:
        if target.name == "grades.csv":
            raise PermissionError(13, "Access is denied")
        replace(source, target)

    with monkeypatch.context() as patch:
        patch.setattr(operating_system, "replace_file", refuse)
        output = call(line, code=1)
    assert "Access is denied" in output
    assert "the changes are recorded" in output
    assert Path("grades.csv").read_bytes() == before
    assert "old file" not in call("grade")
    assert Path("grades.csv").read_bytes() != before


def test_the_class_has_a_format_number() -> None:
    """Release 0.6.0 supports format 2, so it refuses this one."""
    write_policy(Store(Path()), assignment="sum")
    assert json.loads(Path("_class.json").read_text())["format"] == 3


def folders(*sent: str, together: bool = True, has_groups: bool = True) -> tuple:
    """Return the folders of the feedback, and who is left out. Ada and Bob may be a group."""
    group = ("ada", "bob") if together else ()
    results = [
        Result(
            one.id,
            "sum",
            "",
            "graded",
            group=group * (one.id in group),
            sent=name and f"{name}_assignsubmission_file",
        )
        for one, name in zip(PEOPLE, sent, strict=True)
    ]
    results[0] = results[0]._replace(bonus=HandMark(1, "a personal reason"))
    names, left_out = name_feedback_files("moodle", results, PEOPLE, has_groups=has_groups)
    return {who: name.partition("_assign")[0] for who, name in names.items()}, left_out


def test_a_group_is_addressed_by_its_id() -> None:
    """This includes a group of one, and an id that is also a participant's number."""
    assert folders("A_71", "A_71", "B_72") == ({"bob": "A_71", "cy": "B_72"}, ())
    assert folders("A_9", "A_9", "", has_groups=False) == ({"bob": "A_9"}, ("cy",))
    assert folders("A_9", "A_9", "Default group") == ({"bob": "A_9"}, ("cy",))


@pytest.mark.parametrize("folder", ["Ada_71", "Team A-Ada_71", "Participant_71"])
def test_a_download_of_single_students_keeps_their_numbers(folder: str) -> None:
    """The groups may be the teacher's own, or Moodle may be older."""
    expected = {"ada": "Ada_71", "bob": "Bob_72", "cy": "Cy_73"}
    assert folders(folder, folder, "") == (expected, ())


@pytest.mark.parametrize(
    ("folder", "owner", "student"),
    [("Renamed_72", "ada", "ada"), ("Renamed_72", "", ""), ("Bob_72", "", "bob")],
)
def test_the_id_of_a_renamed_group_names_no_participant(folder, owner, student) -> None:
    """Bob is participant 72, and Ada's group has the id 72."""
    sent = sender(f"{folder}_assignsubmission_file"), Owner(student=owner)
    people = SenderMatcher([sent], PEOPLE, {"Red": ("ada",), "Blue": ("bob",)})
    assert people.student(*sent)[0] == student


def test_an_unknown_group_id_is_never_guessed() -> None:
    """Neither for feedback nor for the notebooks."""
    with pytest.raises(SendingError, match="only its download has these ids"):
        folders("", "", "", together=False)
    Path("sheet.csv").write_text("Identifier,Email address,Group\nParticipant 1,a@example.org,A\n")
    assert "delivers files by group id" in call("release etcd --students sheet.csv --for moodle", 1)
    assert not Path("release").exists()
