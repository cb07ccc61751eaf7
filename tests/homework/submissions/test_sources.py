"""Tests for the location of assignments: they are compressed in a package, and every command reads
them as in the project's folder.
"""

import runpy
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.course.lessons import copy_lessons, home
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.reports import trial
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.owners import Owner
from k8sedu.host.processes import pool

BUILD = runpy.run_path(str(Path(__file__).parents[3] / "hatch_build.py"))


@pytest.fixture
def installed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the lessons' folder of an installed package."""
    folder = tmp_path / "notebooks"
    folder.mkdir()
    (folder / "01_raft_election.ipynb").write_text("{}")
    (folder / "homework.zip").write_bytes(BUILD["packed"](home() / "homework"))
    monkeypatch.setattr(sources, "home", lambda: folder)
    monkeypatch.chdir(tmp_path)
    return folder


def test_packed_homework_is_read_as_before(installed: Path, tmp_path: Path) -> None:
    """All assignments are found in both languages with their misconceptions, and can be
    released.
    """
    here = home() / "homework"
    found = {path.name: path.read_bytes() for path in sources.list_built_in_assignments().values()}
    assert found == {path.name: path.read_bytes() for path in here.glob("*.ipynb")}
    assert (
        sources.find("raft", language="zh").read_bytes()
        == (here / "zh" / "raft.ipynb").read_bytes()
    )
    beliefs, others = (
        trial.misconceptions(trial.wrong_answers(path), "raft")
        for path in (sources.find("raft"), here / "raft.ipynb")
    )
    assert beliefs == others != {}
    said = CliRunner().invoke(main, ["homework", "release", "raft", "--student", "ada"])
    assert "1 notebook of raft" in said.output
    assert (tmp_path / "release" / "ada" / "raft.ipynb").is_file()


@pytest.mark.usefixtures("installed")
def test_packed_homework_outlasts_the_workers_of_a_command() -> None:
    """`grade` forks workers, and a later command in the same process needs the assignments."""
    path = sources.find("core")
    with pool(1, fork=True) as workers:
        assert workers.submit(abs, -1).result() == 1
    assert sources.find("core") == path


def test_students_get_lessons_without_solutions(installed: Path, tmp_path: Path) -> None:
    """Neither the folder that students open nor the package's files next to the lessons contain
    readable solutions.
    """
    copy_lessons(installed, tmp_path / "mine")
    assert [path.name for path in (tmp_path / "mine").glob("[!.]*")] == ["01_raft_election.ipynb"]
    files = list(BUILD["lessons"](home()))
    assert files
    assert not [
        path
        for path in files
        if "BEGIN SOLUTION" in path.read_text(encoding="utf-8", errors="replace")
    ]


@pytest.mark.parametrize("language", ["en", "zh"])
def test_an_unknown_edition_counts_only_with_the_same_checks(tmp_path: Path, language: str) -> None:
    """A student may edit the metadata, but other questions are never graded with today's."""
    handed_in = tmp_path / "ada.ipynb"
    edition = sources.find("raft", language=language)
    text = nb.to_text(make_student_notebook(load(edition), student="ada", seed=7))
    owner = Owner("ada", 7, "raft", "unknown")
    handed_in.write_text(text, encoding="utf-8")
    assert sources.find_for_owners([owner], notebooks=[handed_in]) == edition
    handed_in.write_text(text.replace("check(", "check(*(), "), encoding="utf-8")
    with pytest.raises(sources.MissingEditionError, match="other questions than raft has now"):
        sources.find_for_owners([owner], notebooks=[handed_in])


def test_an_own_assignment_is_found_beside_the_submissions(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The class is graded with the instructor's notebook, even if it has changed since its release.
    If a student's notebook is in its place, the original is requested.
    """
    monkeypatch.chdir(tmp_path)
    mine = Path("quiz.ipynb")
    mine.write_bytes(sources.find("etcd").read_bytes())
    owner = Owner("ada", 7, "quiz", load(mine).edition)
    assert sources.find_for_owners([owner]) == mine
    mine.write_bytes(mine.read_bytes() + b"\n")
    assert sources.find_for_owners([owner]) == mine
    mine.write_text(nb.to_text(make_student_notebook(load(mine), student="ada", seed=7)))
    with pytest.raises(
        AssignmentError,
        match="belong to the assignment 'quiz'; give its instructor's notebook as --assignment",
    ):
        sources.find_for_owners([owner])
