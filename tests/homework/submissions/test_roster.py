"""Tests for a downloaded folder: each student is graded with the questions in their own notebook,
whatever the platform calls the file.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.submissions.roster import Student, Submission, submissions
from k8sedu.homework.submissions.times import zone_of

SECRET = b"a secret for the tests"
GRADESCOPE = """submission_678901:
  :submitters:
  - :name: Ada Lovelace
    :sid: s01
    :email: s01@example.org
  :created_at: 2026-12-01 17:00:00.000000000 Z
"""


@pytest.fixture
def handed_in(etcd_class: Any, tmp_path: Path) -> Any:
    """Write notebooks into a folder, as name → owner, and return the submissions by student."""

    def put(files: dict[str, str], *students: Student, **options: Any) -> dict[str, Submission]:
        for name, owner in files.items():
            path = tmp_path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(
                etcd_class.hand_in({}, student=owner, seed=seed(SECRET, "etcd", owner)).content
                if owner
                else b"x"
            )
        return {
            one.student: one
            for one in submissions(tmp_path, assignment="etcd", students=students, **options)
        }

    return put


@pytest.mark.parametrize(
    "files",
    [
        {
            "lovelaceada_12345_678901_etcd.ipynb": "s01",
            "dijkstradan_LATE_12347_678903_etcd-1.ipynb": "s04",
        },
        {
            "Ada Lovelace_12345_assignsubmission_file/etcd.ipynb": "s01",
            "Dan Dijkstra_12347_assignsubmission_file/hw/etcd.ipynb": "s04",
        },
        {
            "Ada Lovelace_12345_assignsubmission_file_etcd.ipynb": "s01",
            "Dan Dijkstra_12347_assignsubmission_file_etcd.ipynb": "s04",
        },
        {
            "Homework 1_s01_attempt_2026-12-01-18-00-00_etcd.ipynb": "s01",
            "Homework 1_s04_attempt_2026-12-01-18-00-00_etcd.ipynb": "s04",
        },
        {"submission_678901/etcd.ipynb": "s01", "submission_678903/etcd.ipynb": "s04"},
        {"s01/etcd/etcd.ipynb": "s01", "s04 (1).ipynb": "s04"},
    ],
    ids=["Canvas", "Moodle", "Moodle without folders", "Blackboard", "Gradescope", "by hand"],
)
def test_a_notebook_says_whose_it_is(handed_in: Any, files: dict[str, str]) -> None:
    """Without a class list, the students are those for whom the notebooks were created."""
    found = handed_in(files)
    assert {student: one.owner.student for student, one in found.items()} == {
        "s01": "s01",
        "s04": "s04",
    }
    assert all(one.path for one in found.values())


def test_a_class_list_knows_people_by_their_names(handed_in: Any) -> None:
    """A student is found by a number of the platform, a full name in any order, an email address,
    or a name that macOS has decomposed.
    """
    students = (
        Student("a", "Lovelace, Ada"),
        Student("b", others={"Canvas": "99"}),
        *map(Student, ("müller", "00123", "e")),
    )
    names = ("adalovelace_1_2_etcd.ipynb", "_99_3_etcd.ipynb", "mu\u0308ller.ipynb", "123.ipynb")
    found = handed_in(dict.fromkeys(names, "everyone"), *students)
    met = [one.path.name if one.path else one.fault for one in found.values()]
    assert met == [names[3], names[0], names[1], "nothing was submitted", names[2]]


def test_a_name_may_stand_among_other_words(handed_in: Any) -> None:
    """If all students have the same notebook, they are identified by the name in the file name, if
    it is unambiguous.
    """
    found = handed_in(
        {"etcd_ada_final (2).ipynb": "everyone", "bob_and_eve.ipynb": "everyone"},
        *map(Student, ("ada", "bob", "eve")),
    )
    assert [student for student, one in found.items() if one.path] == ["ada"]


def test_anothers_notebook_is_told(handed_in: Any) -> None:
    """If a student submits the notebook of a different one, it counts for the submitter with a
    note, with and without a class list.
    """
    files = {"ada.ipynb": "ada", "bob.ipynb": "ada"}
    for students in ((), (Student("ada"), Student("bob"))):
        found = handed_in(files, *students)
        assert found["ada"].remarks == ()
        assert "made for 'ada' and submitted by 'bob'" in found["bob"].remarks[0]


def test_whatever_was_handed_in_is_told(handed_in: Any) -> None:
    """A second file extension does not matter; an archive and a picture are reported; existing
    files are not reported as missing.
    """
    files = {
        "a.ipynb.txt": "a",
        "b.zip": "",
        "c.png": "",
        "d/photo.png": "",
        "notes.pdf": "",
        "README.md": "",
        "f.pages": "",
    }
    found = handed_in(files, *map(Student, "abcdef"))
    assert found["a"].path
    assert {
        student: one.fault.partition(",")[0] for student, one in found.items() if not one.path
    } == {
        "b": "b.zip was submitted",
        "c": "c.png was submitted",
        "d": "d contains photo.png",
        "e": "nothing was submitted",
        "f": "f.pages was submitted",
    }


def test_when_it_came_is_what_the_platform_notes(handed_in: Any, tmp_path: Path) -> None:
    """The time comes from Gradescope's metadata, Blackboard's file name in the class's time zone,
    or nbgrader's note, never from the student's own file.
    """
    blackboard = "HW_s02_attempt_2026-12-01-12-00-00_etcd.ipynb"
    for name, text in (
        ("s03/etcd", "2026-12-01 09:00:00.5 America/Los_Angeles"),
        ("s04", "2020-01-01 00:00:00 UTC"),
    ):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / "timestamp.txt").write_text(text)
    (tmp_path / "submission_metadata.yml").write_text(GRADESCOPE)
    files = {
        "submission_678901/etcd.ipynb": "s01",
        blackboard: "s02",
        "s03/etcd/etcd.ipynb": "s03",
        "s04/etcd.ipynb": "s04",
    }
    found = handed_in(files, zone=zone_of("America/New_York"))
    came = datetime(2026, 12, 1, 17, tzinfo=UTC)
    assert [one.submitted and one.submitted.replace(microsecond=0) for one in found.values()] == [
        came,
        came,
        came,
        None,
    ]


def test_the_latest_attempt_counts(handed_in: Any) -> None:
    """Blackboard's download contains all attempts of a student."""
    found = handed_in(
        {f"HW_s01_attempt_2026-12-0{day}-18-00-00_etcd.ipynb": "s01" for day in (1, 3, 2)}
    )
    assert "2026-12-03" in str(found["s01"].path)
    assert "3 attempts" in found["s01"].remarks[0]


def test_the_notebook_with_answers_counts(etcd_class: Any, tmp_path: Path) -> None:
    """An unchanged notebook is ignored, whatever the file names; of two with answers, the one with
    the right name counts, and the other is reported.
    """
    mine = {"student": "ada", "seed": seed(SECRET, "etcd", "ada")}
    empty, first, second = (
        etcd_class.hand_in(answers, **mine).content
        for answers in ({}, etcd_class.reference, {"q1": "x = 1"})
    )
    for folder, files in (
        ("ada", {"etcd.ipynb": empty, "solved.ipynb": first}),
        ("bob", {"etcd.ipynb": first, "old.ipynb": second}),
    ):
        (tmp_path / folder).mkdir()
        for name, content in files.items():
            (tmp_path / folder / name).write_bytes(content)
    (tmp_path / "eve_1_11_etcd.ipynb").write_bytes(empty)
    (tmp_path / "eve_1_12_etcd-1.ipynb").write_bytes(first)
    found = {
        one.student: one
        for one in submissions(
            tmp_path, assignment="etcd", students=tuple(map(Student, ("ada", "bob", "eve")))
        )
    }
    assert [one.path and one.path.name for one in found.values()] == [
        "solved.ipynb",
        "etcd.ipynb",
        "eve_1_12_etcd-1.ipynb",
    ]
    assert "etcd.ipynb counts, not old.ipynb" in " ".join(found["bob"].remarks)
    assert "counts" not in " ".join(found["ada"].remarks)
