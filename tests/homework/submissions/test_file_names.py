"""Tests for names that students, GitHub Classroom and Brightspace give to submissions: each goes to
its student, or is reported, but never goes to another student.
"""

import json
from collections.abc import Callable, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.reports.collect import collect
from k8sedu.homework.submissions.class_list import read_class
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.roster import submissions
from k8sedu.homework.submissions.students import Student

CLASS = (
    Student("20260001", "张三"),
    Student("20260002", "李四"),
    Student("20260003", "张三丰"),
    Student("20260004", "王伟"),
    Student("20260005", "王伟"),
    Student("ada", "Ada Lovelace"),
    Student("lee", "Bo Lee"),
    Student("1", "Cy Young"),
)
ROSTER = """"identifier","github_username","github_id","name"
"Lovelace, Ada","ada-l","11",""
"ann","ann-lee","12","Ann"
"bo","lee","13",""
"lee","Cy42","14",""
"dee","","",""
"""
Collect = Callable[..., tuple[dict[str, str], str]]


@pytest.fixture
def sort(tmp_path: Path) -> Collect:
    """Collect files with these names. Return student → name of the notebook that counts, and the
    summary. `grade` must find the same students in the result.
    """

    def run(
        names: Sequence[str], students: Sequence[Student] = CLASS, **options: Any
    ) -> tuple[dict[str, str], str]:
        for name in names:
            path = tmp_path / "download" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            cell = {"cell_type": "markdown", "metadata": {}, "source": name.encode().hex()}
            homework = {"name": "raft", "student": "everyone"}
            data = {"cells": [cell], "metadata": {"k8sedu": {"homework": homework}}, "nbformat": 4}
            path.write_text(json.dumps(data))
        found = collect(tmp_path / "download", tmp_path / "in", students=students, **options)
        again = submissions(tmp_path / "in", assignment="raft", students=tuple(students))
        counted = {
            one.student: bytes.fromhex(nb.read(one.path).cells[0].source).decode()
            for one in again
            if one.path
        }
        return counted, "\n".join(found.summarize())

    return run


@pytest.mark.parametrize(
    ("name", "student"),
    [
        ("20260001-张三", "20260001"),
        ("张三20260001", "20260001"),
        ("20260001＋张三（1）", "20260001"),
        ("计科1班—张三—２０２６０００１—第1次作业", "20260001"),
        ("20260001-zhangsan", "20260001"),
        ("张三作业1", "20260001"),
        ("张三_调度器", "20260001"),
        ("20260003张三丰", "20260003"),
        ("王伟.20260005", "20260005"),
        ("raft-ada", "ada"),
        ("ada_second_try", "ada"),
        ("Lovelace-Ada-hw-1-consensus", "ada"),
    ],
)
def test_a_name_in_any_order_is_matched(sort: Collect, name: str, student: str) -> None:
    """Separators, their absence and words about the work do not matter."""
    assert sort([f"{name}.ipynb"])[0] == {student: f"{name}.ipynb"}


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("20260001-李四", "could be 20260001 or 20260002"),
        ("王伟-作业", "could be 20260004 or 20260005"),
        ("20260001_赵六", "could be 20260001 or someone else"),
        ("20269999_张三", "could be 20260001 or someone else"),
        ("李四光", "could be 20260002 or someone else"),
        ("ann-lee", "could be lee or someone else"),
        ("202600011", "is not in the class list"),
        ("raft (1)", "is not in the class list"),
    ],
)
def test_a_doubtful_name_is_reported(sort: Collect, name: str, said: str) -> None:
    """Nobody gets the notebook, and the summary names the possible students."""
    counted, summary = sort([f"{name}.ipynb"])
    assert counted == {}
    assert said in summary
    assert summary.startswith("0 students have")


@pytest.mark.parametrize("prefix", ["cs-101-hw-2-", ""])
def test_repositories_are_matched_by_username(sort: Collect, tmp_path: Path, prefix: str) -> None:
    """One username may end with another, or be another student's id; strangers get nothing."""
    (tmp_path / "roster.csv").write_text(ROSTER)
    users = {"Ada Lovelace": "ada-l", "ann": "ann-lee", "bo": "lee", "lee": "cy42", "": "jo-lee"}
    names = {key: f"all/{prefix}{user}/raft.ipynb" for key, user in users.items()}
    counted, summary = sort(list(names.values()), read_class(tmp_path / "roster.csv").students)
    assert counted == {student: name for student, name in names.items() if student}
    assert f"'{prefix}jo-lee' could be" in summary


def test_a_teams_repository_counts_for_its_members(sort: Collect) -> None:
    """The name of the team follows the prefix."""
    groups = {"Red Team": ("ada", "lee")}
    assert set(sort(["hw-red-team/raft.ipynb"], groups=groups)[0]) == {"ada", "lee"}


@pytest.mark.parametrize(
    "when",
    [
        "Dec 1, 2026 205 PM",
        "Dec 1, 2026 2_05\u202fp.m.",
        "01 December, 2026 205 PM",
        "1 déc. 2026 1405",
        "2026-12-01 1405",
        "2026年12月1日 下午 205",
    ],
)
@pytest.mark.parametrize("file", ["", " - raft - May 2, 2026 1100"])
def test_brightspaces_time_is_read(when: str, file: str) -> None:
    """The student's own name for the file cannot change the time."""
    by = sender(f"131-805 - Ada King-Noel - {when}{file}")
    assert (by.called, by.submitted) == ("Ada King-Noel", datetime(2026, 12, 1, 14, 5))


@pytest.mark.parametrize("joint", [" - ", "/"], ids=["files", "folders"])
def test_the_latest_attempt_counts(sort: Collect, joint: str) -> None:
    """Attempts are ordered by time, not by name."""
    times = ("Nov 30, 2026 1159 PM", "Dec 1, 2026 1205 AM", "Dec 1, 2026 905 AM")
    names = [f"131-805 - Ada Lovelace - {when}{joint}raft.ipynb" for when in times]
    counted, summary = sort(names)
    assert counted == {"ada": names[2]}
    assert "3 attempts" in summary


def test_a_namesake_is_not_a_second_attempt(sort: Collect) -> None:
    """Two accounts with one name are reported, and so is a stranger whose first name is a login."""
    people = ("131-805 - Bo Lee", "132-805 - Bo Lee", "133-805 - Ada Byron")
    names = [f"{who} - Dec {day}, 2026 905 AM - raft.ipynb" for day, who in enumerate(people, 1)]
    counted, summary = sort(names)
    assert counted == {}
    assert "'Bo Lee' could be lee or someone else" in summary
