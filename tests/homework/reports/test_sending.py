"""Tests for returning feedback through a platform: each student gets a file that opens, with the
name that the platform expects.
"""

import io
import json
import zipfile
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework.assignment.notebook import parse
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.sending import name_feedback_files, write
from k8sedu.homework.submissions.owners import owner_of


def test_canvas_gives_back_what_opens(tmp_path: Path, etcd_class: Any) -> None:
    """Canvas shows a file according to the submitted one: a notebook or an archive; a PDF cannot be
    returned in this way. Bob's name has no Latin letters.
    """
    sent = {
        "ada": "lovelaceada_LATE_1_11_etcd.ipynb",
        "bob": "_2_12_hw.zip",
        "eve": "curieeve_3_13_etcd.pdf",
    }
    results = [
        Result(student, "etcd", "", "graded", (), max=40, sent=name)
        for student, name in sent.items()
    ]
    found = name_feedback_files("canvas", results)
    assert found.left_out == ("eve",)
    assert list(
        write(tmp_path / "feedback.zip", "canvas", etcd_class.assignment, results, found.names)
    ) == ["ada", "bob"]
    with zipfile.ZipFile(tmp_path / "feedback.zip") as archive:
        assert json.loads(archive.read(sent["ada"]))["cells"]
        with zipfile.ZipFile(io.BytesIO(archive.read(sent["bob"]))) as inner:
            assert "0 of 40 points" in inner.read("feedback.html").decode()


def test_moodle_hands_everybody_their_own_notebook(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its worksheet contains the numbers that identify students, even with equal names; a different
    list is rejected.
    """
    monkeypatch.chdir(tmp_path)
    head = (
        "Identifier,Full name,ID number,Email address,Status,Grade,Maximum grade,Feedback"
        " comments\n"
    )
    Path("worksheet.csv").write_text(
        head + "Participant 7,王伟,01,,,,40,\nParticipant 8,王伟,02,,,,40,\n", encoding="utf-8-sig"
    )
    run = CliRunner().invoke
    assert (
        "2 notebooks for Moodle"
        in run(
            main, ["homework", "release", "etcd", "--students", "worksheet.csv", "--for", "moodle"]
        ).output
    )
    with zipfile.ZipFile("release.zip") as archive:
        owners = {
            name: owner_of(parse(archive.read(name), name=name)).student
            for name in archive.namelist()
        }
    assert owners == {
        f"王伟_{number}_assignsubmission_file/etcd.ipynb": f"0{number - 6}" for number in (7, 8)
    }
    told = run(main, ["homework", "release", "etcd", "--student", "ada", "--for", "moodle"])
    assert "pass the assignment's grading worksheet" in told.output
