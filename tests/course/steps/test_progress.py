"""Answers and solved tasks survive new wordings, and the progress of release 0.3.0 carries over."""

import json
import shutil
from pathlib import Path

import pytest
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.course import lessons, source
from k8sedu.course.steps.forms import form_of
from k8sedu.course.steps.progress import FILE, Progress, earlier_texts, read

STORED = Path(__file__).parents[2] / "compat" / "0.3.0" / "progress" / FILE
MAJORITY = "How many of five servres are a majority?\n( ) two\n(x) three\n( ) all five"


@pytest.fixture(autouse=True)
def _storing(monkeypatch):
    """Store progress, as in a notebook."""
    monkeypatch.setattr(Progress, "is_on", True)


@pytest.fixture
def run(tmp_path, monkeypatch):
    """A function that runs code as a cell of a hand-written lesson, and returns its variables."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(lessons._Current, "lesson", "")
    shell = InteractiveShell.instance()

    def in_cell(code, cell="first"):
        shell.k8sedu_cell_id = cell
        with capture_output():
            beginning = 'from k8sedu.course import lessons\nlessons.begin("mine")\n'
            shell.run_cell(beginning + code).raise_error()
        return shell.user_ns

    yield in_cell
    InteractiveShell.clear_instance()


def test_progress_under_texts_is_read_and_rewritten_under_ids(tmp_path):
    """The old answer follows its choice, whatever the question says today."""
    shutil.copy(STORED, tmp_path)
    entry = read(tmp_path)["raft_election"]
    assert (entry["answers"], entry["tasks"], entry["finished"]) == ({"votes": 2}, ["stop"], True)
    today = form_of("Who wins?\n(x) Neither side\n( ) Both sides\n( ) The faster side")
    progress = Progress(tmp_path, "raft_election")
    assert progress.answer("votes", today) == 0
    progress.keep_solved("crowns")
    assert "five servers" not in (tmp_path / FILE).read_text("utf-8")
    assert progress.answer("votes", today) == 0
    assert read(tmp_path)["raft_election"]["tasks"] == ["stop", "crowns"]


def test_a_changed_notebook_of_an_earlier_release_shares_its_progress(tmp_path):
    """Such a notebook still has the old text in its cell."""
    (text,) = json.loads(STORED.read_text("utf-8"))["lessons"]["raft_election"]["tasks"]
    old = Progress(tmp_path, "raft_election")
    old.keep_solved(old.id_of(text))
    assert Progress(tmp_path, "raft_election").is_solved("stop")


def test_the_table_of_earlier_texts_is_complete():
    """It has the 244 questions and tasks in both languages, and the wordings that preceded some."""
    table = earlier_texts()
    assert set(table) <= set(source.names())
    assert len({(name, row["id"]) for name in table for row in table[name].values()}) == 244
    assert sum(map(len, table.values())) == 498


def test_unknown_and_damaged_entries_do_no_harm(tmp_path):
    """What this release does not know is kept, and what has the wrong type counts as empty."""
    stored = {"mine": {"answers": {"Why?": 1}, "note": "x"}, "map": {"answers": 3, "tasks": "a"}}
    (tmp_path / FILE).write_text(json.dumps({"lessons": stored}), "utf-8")
    progress = Progress(tmp_path, "map")
    assert (progress.answer("gap"), progress.is_solved("a")) == (None, False)
    progress.keep_answer("gap", 1)
    assert read(tmp_path)["mine"] == stored["mine"]


def test_a_question_in_a_cell_keeps_its_answer_when_it_is_corrected(run):
    """The cell identifies it. Another question in the same cell starts without an answer."""
    run(f"q = lessons.ask({MAJORITY!r})")["q"].card.change(answer=2)
    corrected = "How many of 5 servers are a majority?\n( ) all 5\n( ) two\n(x) three"
    assert run(f"q = lessons.ask({corrected!r})")["q"].answer == 0
    assert run(f"q = lessons.ask({corrected!r})", cell="moved")["q"].answer == 0
    other = "Who sends heartbeats?\n( ) nobody\n(x) the leader\n( ) clients"
    assert run(f"q = lessons.ask({other!r})", cell="moved")["q"].answer is None


def test_similar_questions_in_one_cell_have_their_own_answers(run):
    """Only the second one was answered."""
    code = (
        f"a = lessons.ask({MAJORITY!r})\nb = lessons.ask({MAJORITY.replace('five s', 'six s')!r})"
    )
    run(code)["b"].card.change(answer=0)
    names = run(code.replace("servres", "servers"))
    assert (names["a"].answer, names["b"].answer) == (None, 0)


def test_a_task_in_a_cell_stays_solved_when_it_is_corrected(run):
    """The same holds for tasks."""
    code = (
        'task = lessons.task("Set it to %s.\\nsolution: 3\\ndone: Yes.", lambda n: n == 3, on="n")'
    )
    assert run(code % "trhee" + "\nn = 3\ntask.look()")["task"].is_done
    assert run("n = 0\n" + code % "three")["task"].is_done


def test_each_change_keeps_the_rest_and_moves_its_lesson_to_the_end(tmp_path):
    """The first choice, 0, is an answer. Only None deletes one."""
    first = Progress(tmp_path, "first")
    for name, answer in (("a", 0), ("b", 1), ("b", None)):
        first.keep_answer(name, answer)
        first.keep_solved(name)
    Progress(tmp_path, "second").finish()
    assert not first.is_finished()
    first.finish()
    assert list(read(tmp_path)) == ["second", "first"]
    assert read(tmp_path)["first"] == {
        "answers": {"a": 0},
        "asked": {},
        "tasks": ["a", "b"],
        "finished": True,
    }


def test_a_deck_neither_reads_nor_writes_progress(tmp_path, monkeypatch):
    """It would otherwise show the lecturer's own answers."""
    progress = Progress(tmp_path, "mine")
    progress.keep_answer("a", 1)
    progress.keep_solved("a")
    progress.finish()
    monkeypatch.setattr(Progress, "is_on", False)
    progress.keep_answer("a", 2)
    assert not any([progress.answer("a"), progress.is_solved("a"), progress.is_finished()])
    assert read(tmp_path)["mine"]["answers"] == {"a": 1}
