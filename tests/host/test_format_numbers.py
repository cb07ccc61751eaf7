"""Stored data from a newer release is refused in one sentence, and stays as it is."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu import raft
from k8sedu.cli import main
from k8sedu.course import lessons
from k8sedu.course.practice import progress as practice
from k8sedu.course.reader import copies
from k8sedu.course.steps import predictions, progress
from k8sedu.host.format_numbers import NewerFormatError, check_format
from k8sedu.language import language
from k8sedu.publishing.website import build_cache
from k8sedu.stage.widgets import sessions
from k8sedu.trace import Trace
from k8sedu.trace.lines import TraceFormatError

COURSE = Path(__file__).parents[1] / "compat" / "0.4.0" / "homework-own"
NEWER = "is from a newer k8sedu (format 9, expected "


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    """Keep all files, and the current lesson, inside the test."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(practice, "folder", lambda: tmp_path)
    monkeypatch.setattr(lessons._Current, "lesson", "")
    monkeypatch.setattr(lessons._Current, "steps", [])
    yield
    language("en")


def contents():
    """Return all files below the working folder."""
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


def plant(name, number=9, encoding="utf-8"):
    """Write a file as a newer release might, and return all files."""
    Path(name).write_text(json.dumps({"format": number, "future": [1]}), encoding=encoding)
    return contents()


@pytest.mark.parametrize(
    ("stored", "supported"), [(3, 2), (10, 2), ("3", 2), (2.1, 2), ("a b 10", "a b 2")]
)
def test_a_higher_number_is_refused(stored, supported):
    """Numbers are compared as numbers, however they are written."""
    with pytest.raises(NewerFormatError, match="upgrade k8sedu"):
        check_format("a.json", stored, supported)


@pytest.mark.parametrize("stored", [None, 1, 2, True, [3], "x", "other 3", "9" * 64])
def test_other_values_are_left_to_the_reader(stored):
    """Older, missing and damaged numbers do not stop a student's progress."""
    plant(progress.FILE, stored)
    progress.Progress(Path(), "votes").finish()
    assert progress.read(Path()) == {"votes": {"finished": True}}


def take_lesson():
    """Answer a question, and finish the lesson."""
    lessons.begin("raft_election")
    question = lessons.ask("Who?\n\n(x) n1\n    Yes.\n( ) n2\n    No.")
    question.card.change(answer=0)
    assert question.answer == 0
    lessons.finish()


def use_lab():
    """Restore and store a lab's actions."""
    session = sessions.Session("cell", Path.cwd())
    assert session.recall() == []
    session.keep([[0, 0]])


def predict():
    """Make a prediction."""
    lessons.predict("Who?", ["n1", "n2"]).answer = "n1"


def solve_task():
    """Solve a practice task."""
    assert not practice.record_solved_task("scale", 3)
    assert practice.times() == {}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize(
    ("name", "work"),
    [
        (progress.FILE, take_lesson),
        (sessions.FILE, use_lab),
        (predictions.FILE, predict),
        (practice.FILE, solve_task),
    ],
)
def test_a_student_continues_without_saving(name, work, encoding, capsys):
    """One line says that progress is not saved, and why."""
    before = plant(name, encoding=encoding)
    work()
    (line,) = capsys.readouterr().err.splitlines()
    assert line.startswith("Your progress is not saved: ")
    assert f"{name} {NEWER}" in line
    assert contents() == before


def test_each_run_of_a_lesson_says_it_in_its_language(capsys):
    """Running the cells again erases the first message."""
    plant(progress.FILE)
    language("zh")
    take_lesson()
    take_lesson()
    assert capsys.readouterr().err.count("来自较新版本的 k8sedu") == 2


@pytest.mark.parametrize(
    ("name", "work"),
    [
        (copies.RECORD, lambda: copies.copy_lessons(copies.home(), Path())),
        (build_cache.RECORD, lambda: build_cache.Record(Path())),
    ],
)
def test_a_folder_with_a_newer_manifest_is_not_touched(name, work):
    """No lesson or page is replaced by an older one."""
    before = plant(name)
    with pytest.raises(NewerFormatError, match=name):
        work()
    assert contents() == before


def test_newer_lab_actions_do_not_stop_the_lessons_from_opening():
    """Only the labs need that file."""
    before = plant(sessions.FILE)
    copies.copy_lessons(copies.home(), Path())
    assert before.items() < contents().items()


def test_a_newer_trace_is_not_called_damaged():
    """A newer format may have another checksum, too."""
    path = Path("run.jsonl")
    raft.simulate(size=1, duration_ms=1).save(path)
    path.write_bytes(path.read_bytes().replace(b'"version":1', b'"version":9', 1))
    with pytest.raises(TraceFormatError, match="from a newer k8sedu"):
        Trace.load(path)


def expect_refusal(command, before):
    """Check that a command ends with the reason, and changes no file."""
    result = CliRunner().invoke(main, command)
    assert result.exit_code == 1
    assert NEWER in result.output.splitlines()[-1]
    assert contents() == before


@pytest.mark.parametrize("command", ["etcd serve", "etcd serve --members 3", "kube serve"])
def test_a_server_refuses_a_newer_data_folder(command, monkeypatch):
    """It does not even create its token or its lock."""
    monkeypatch.setattr("signal.signal", lambda *_: None)
    expect_refusal(f"{command} --listen 127.0.0.1:0 --data .", plant("format.json"))


@pytest.mark.parametrize(
    ("name", "number"),
    [
        ("grades.results/s2.json", "k8sedu homework result 9"),
        ("grades.results/_class.json", 9),
        ("grades.results/_unfinished.json", 9),
        ("submissions/_collected.json", 9),
    ],
)
def test_grading_stops_before_it_changes_anything(name, number):
    """A newer result is not set aside as damaged, which would lose its manual points."""
    shutil.copytree(COURSE, ".", dirs_exist_ok=True)
    expect_refusal("homework grade submissions -o grades.csv --unsandboxed", plant(name, number))
