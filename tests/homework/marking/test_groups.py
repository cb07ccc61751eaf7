"""Tests for groups: one member submits, all get the marks, and manual changes for one member only
apply to that one.
"""

import csv
import io
import json
import zipfile
from pathlib import Path
from typing import Any

import pytest
from support.marked_results import changed, write_result
from support.needs import has_sandbox

from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.marking import grade
from k8sedu.homework.marking.groups import one_per_group, read_groups
from k8sedu.homework.marking.marking import Settings
from k8sedu.homework.marking.results import Result, as_json, from_json
from k8sedu.homework.record.store import Store
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.homework.reports import manual, similarity
from k8sedu.homework.reports.collect import collect
from k8sedu.homework.reports.manual_import import import_manual_points
from k8sedu.homework.reports.sending import SendingError, name_feedback_files
from k8sedu.homework.submissions import notes
from k8sedu.homework.submissions.roster import entries, match_submissions
from k8sedu.homework.submissions.students import RosterError, Student

SECRET = b"a secret for the tests"
ADA, BOB = (
    Student("ada", "Ada Lovelace", others={"Canvas": "11"}),
    Student("bob", "Bob Noyce", others={"Canvas": "12"}),
)
CLASS = (ADA, BOB, Student("eve", "Eve"))
METADATA = """submission_7:
  :submitters:
  - :name: Ada Lovelace
    :sid: ada
  - :name: Bob Noyce
    :sid: bob
  :created_at: 2026-12-01 17:00:00.0 Z
"""


@pytest.mark.parametrize(
    "text",
    [
        "student,group\nada,Team 3\nbob,Team 3\neve,\n",
        "name,canvas_user_id,login_id,group_name\nAda Lovelace,11,,Team 3\nBob Noyce,12,,Team 3\n",
        "Group Code;User Name;First Name;Last Name\nTeam 3;ada;;\nTeam 3;;Bob;Noyce\n",
        "姓名,小组\nAda Lovelace,Team 3\nNoyce Bob,Team 3\nEve,-\n",
        "Prénom,Nom,Groupes\nAda,Lovelace,Team 3\nBob,Noyce,team 3 \nEve,,Aucun groupe\nTotal,,2\n",
        "group,student\nTeam 3,ada\n,bob\n",
    ],
)
def test_groups_are_read(tmp_path: Path, text: str) -> None:
    """An instructor's table and the platforms' exports give the same groups."""
    (tmp_path / "groups.csv").write_text(text)
    assert read_groups(tmp_path / "groups.csv", CLASS) == {"Team 3": ("ada", "bob")}


@pytest.mark.parametrize(
    ("text", "told"),
    [
        ("student,group\nzoe,A\n", "no student of the class"),
        ("student,group\nada,A\nada,B\n", "two groups"),
        ("a\n1\n", "group"),
        (
            'student,groups\nada,"Lab 1, Team 3"\nbob,"Lab 2, Team 3"\n',
            "the group 'Team 3' in 'Lab 1, Team 3' and in 'Lab 2, Team 3'",
        ),
        ("group,member 1,member 2\nA,ada,bob\n", "assigns no student to a group"),
    ],
)
def test_groups_that_cannot_be_are_told(tmp_path: Path, text: str, told: str) -> None:
    """Unknown students, a student in two groups, and a table without groups are rejected."""
    (tmp_path / "groups.csv").write_text(text)
    with pytest.raises(RosterError, match=told):
        read_groups(tmp_path / "groups.csv", CLASS)


@pytest.mark.parametrize(
    "name",
    [
        "team3_11_99_etcd.ipynb",
        "team_3_11_99_etcd.ipynb",
        "Team 3_45_assignsubmission_file/etcd.ipynb",
        "submission_7/etcd.ipynb",
        "bob.ipynb",
    ],
)
def test_one_hands_in_and_all_have_the_marks(etcd_class: Any, tmp_path: Path, name: str) -> None:
    """For each platform, the notebook is graded once, written answers are marked once, a bonus can
    be for one member, and members are not reported as similar.
    """
    made = etcd_class.hand_in(
        {**etcd_class.reference, "q5": "watch_from = 1"},
        student="ada",
        seed=seed(SECRET, "etcd", "ada"),
    )
    with zipfile.ZipFile(tmp_path / "download.zip", "w") as archive:
        archive.writestr(name, made.content)
        if name.startswith("submission"):
            archive.writestr("submission_metadata.yml", METADATA)
    groups = None if name.startswith("submission") else {"Team 3": ("ada", "bob")}
    found = collect(tmp_path / "download.zip", tmp_path / "in", students=CLASS, groups=groups)
    assert list(found.summarize()) == ["2 students have submitted etcd", "1 is missing: eve"]
    noted, store = notes.read(tmp_path / "in"), Store(tmp_path / "results")
    submissions = match_submissions(
        entries(tmp_path / "in"), assignment="etcd", students=CLASS, groups=noted.groups
    )
    settings = Settings(SECRET, unsandboxed=not has_sandbox())
    results = grade.grade(etcd_class.assignment, submissions, store, settings, workers=1).results
    assert [(one.student, one.points, list(map(kind_of, one.flags))) for one in results] == [
        ("ada", 34, [Kind.COPY]),
        ("bob", 34, [Kind.COPY]),
        ("eve", 0, []),
    ]
    assert results[0].graded == results[1].graded
    assert from_json(json.loads(json.dumps(as_json(results[0]))), "x") == results[0]
    write_result(store, changed(results[1], "bonus", "2", why="drew the picture"))
    rows = list(csv.reader(io.StringIO(manual.to_table(store.all()))))
    written = [row for row in rows if row[1].endswith("-why")]
    assert {row[0] for row in written} == {"ada"}
    written[0][2] = "1"
    text = io.StringIO()
    csv.writer(text).writerows([rows[0], written[0]])
    assert {one.student for one in import_manual_points(text.getvalue(), store)} == {"ada", "bob"}
    assert {one.student: one.points for one in store.all()} == {"ada": 35, "bob": 37, "eve": 0}
    assert [one.student for one in one_per_group(store.all())] == ["ada", "eve"]
    assert similarity.find_similar_pairs(etcd_class.assignment, store.all()) == []


def test_feedback_finds_each_of_a_group() -> None:
    """Canvas and Moodle return one file for the whole group."""
    results = [
        Result(
            name, "etcd", "", "graded", group=("ada", "bob"), sent="Team 3_45_assignsubmission_file"
        )
        for name in ("ada", "bob")
    ]
    students = [ADA._replace(others={"Moodle": "101"}), BOB]
    assert name_feedback_files("moodle", results, students) == (
        {"ada": "Team 3_45_assignsubmission_file/feedback.html"},
        (),
    )
    with pytest.raises(SendingError, match="no submission comes from Canvas"):
        name_feedback_files("canvas", results)
    named = [one._replace(sent="team3_11_99_etcd.ipynb") for one in results]
    assert name_feedback_files("canvas", named) == ({"ada": "team3_11_99_etcd.ipynb"}, ())


def test_a_group_that_nobody_has_named_is_told(etcd_class: Any, tmp_path: Path) -> None:
    """Canvas's file contains only one student's number, so the others seem to be missing; the class
    list may contain the groups.
    """
    made = etcd_class.hand_in({}, student="everyone")
    with zipfile.ZipFile(tmp_path / "download.zip", "w") as archive:
        archive.writestr("team3_11_99_etcd.ipynb", made.content)
    told = "\n".join(
        collect(tmp_path / "download.zip", tmp_path / "in", students=CLASS).summarize()
    )
    assert (
        "look at ada: Canvas calls the file 'team3', which is not 'Ada Lovelace'; if it is a"
        " group's, name its students" in told
    )
    listed = {"Team 3": ("ada", "bob"), "Tuesdays": ("ada", "bob", "eve")}
    found = collect(
        tmp_path / "download.zip", tmp_path / "again", students=CLASS, listed_groups=listed
    )
    assert list(found.summarize()) == ["2 students have submitted etcd", "1 is missing: eve"]
