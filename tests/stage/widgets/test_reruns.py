"""Running a cell again releases its old lab, unless the lab is still shown or held."""

import builtins
import weakref

import comm
import pytest
from IPython.core.interactiveshell import InteractiveShell
from ipywidgets import Widget
from traitlets.config import Config

from k8sedu.course import lessons
from k8sedu.stage.widgets import unsent
from k8sedu.stage.widgets.reruns import BATCH, CELL_WIDGETS

SETUP = """
from ipywidgets import HBox, Tab, VBox
from k8sedu import docker
from k8sedu.course import lessons
from k8sedu.stage import Document, Frame, Player, Scene
from k8sedu.stage.widgets.clocks import together
def open_lab():
    return note(docker.lab())
TEXT = "Run it.\\n\\nhint: Press run.\\nsolution: Press run.\\ndone: It runs."
"""


class Notebook:
    """A shell that runs cells with ids, and the labs that they have opened."""

    def __init__(self, shell):
        self.shell = shell
        self.labs = []
        shell.user_ns["note"] = self._note
        self.run(setup=SETUP)

    def _note(self, lab):
        self.labs.append((weakref.ref(lab), lab.key))
        return lab

    def run(self, **cells):
        """Run these cells, whose names are their ids."""
        for name, code in cells.items():
            self.shell.run_cell(code, store_history=True, cell_id=name).raise_error()

    def list_open(self):
        """Return the numbers of the labs that exist. Only they have a comm and a saved state."""
        comms = comm.get_comm_manager().comms
        numbers = [number for number, (lab, _) in enumerate(self.labs) if lab() is not None]
        state = Widget.get_manager_state(widgets=None)["state"]
        for table in (comms, state):
            assert [number for number, (_, key) in enumerate(self.labs) if key in table] == numbers
        return numbers


@pytest.fixture
def notebook(tmp_path, monkeypatch, small_heap):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(lessons._Current, "steps", [])
    for name in ("lesson", "score"):  # a lesson sets them; this restores them
        monkeypatch.setattr(lessons._Current, name, getattr(lessons._Current, name))
    monkeypatch.delattr(builtins, "_", raising=False)  # after a doctest, IPython would not set `_`
    monkeypatch.setattr(unsent, "_senders", weakref.WeakKeyDictionary())  # of earlier tests
    Widget.close_all()
    CELL_WIDGETS.__init__()
    yield Notebook(InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}})))
    InteractiveShell.clear_instance()


@pytest.mark.parametrize(
    "cells",
    [
        ["open_lab()"],
        ["lab = open_lab()\nlab"],
        ["lab = open_lab()"],
        ["display(open_lab())"],
        ["lab = open_lab()", "lab"],
        ["open_lab(), 1"],
        ["box = VBox([Tab([open_lab()])])\nbox"],
        ["together(open_lab())"],
        ["lab = open_lab()", "display(HBox([lab]))"],
        ["lab = open_lab()\nlab", "lessons.task(TEXT, lambda lab: False, on=lab)"],
    ],
    ids=" | ".join,
)
def test_only_the_newest_lab_remains(notebook, cells):
    """No widget is left behind either, such as a layout or a box."""
    counts = []
    for _ in range(3):
        notebook.run(**{f"cell{number}": code for number, code in enumerate(cells)})
        counts.append(len(comm.get_comm_manager().comms))
    assert notebook.list_open() == [2]
    assert counts[0] == counts[2]


@pytest.mark.parametrize(
    ("hold", "find"),
    [("held = lab", "held"), ("held = _", "held"), ("held = HBox([lab])", "held.children[0]")],
)
def test_a_held_lab_keeps_working_until_it_is_dropped(notebook, hold, find):
    """It still hears its browser, and can be displayed."""
    notebook.run(a="lab = open_lab()\nlab", b=hold)
    notebook.run(a="lab = open_lab()\nlab")
    assert notebook.list_open() == [0, 1]
    key = notebook.labs[0][1]
    request = {"control": "run", "value": True, "time_us": 0, "step": 0}
    message = {"content": {"data": {"method": "custom", "content": request}}, "buffers": []}
    comm.get_comm_manager().comms[key].handle_msg(message)
    notebook.run(c=f"display({find})\nassert len({find}.events) == 1")
    notebook.run(b="del held", c="pass")
    assert notebook.list_open() == [1]


def test_a_lesson_that_begins_again_holds_no_lab(notebook):
    """The old score and the old task are still on the screen."""
    opening = {"begin": "lessons.begin('mine')", "lab": "lab = open_lab()\nlab"}
    task = "lessons.task(TEXT, lambda lab: False, on=lab);"
    notebook.run(**opening, task=task, score="lessons.finish()")
    notebook.run(**opening)
    assert notebook.list_open() == [1]


def test_animations_are_released_in_batches(notebook):
    """Most runs of their cells need no collection."""
    for _ in range(BATCH + 2):
        notebook.run(
            a="note(Player(Document(title='', frames=[Frame(0, '', '', Scene(shapes=()))])))"
        )
    assert notebook.list_open() == [BATCH, BATCH + 1]


def test_a_lab_stays_while_another_cell_shows_it(notebook):
    """The user's code no longer holds it, but the reader can still use it."""
    notebook.run(a="lab = open_lab()", b="display(lab)")
    notebook.run(a="lab = open_lab()")
    assert notebook.list_open() == [0, 1]


def test_cells_without_ids_release_nothing(notebook):
    """Two cells with the same code may both be on the screen."""
    for _ in range(2):
        notebook.shell.run_cell("display(open_lab())")
    notebook.run(a="open_lab()")
    notebook.run(a="open_lab()")
    assert notebook.list_open() == [0, 1, 3]


def test_other_results_stay_in_the_history(notebook):
    """IPython also keeps updating `_`."""
    notebook.run(a="display(open_lab()); 41")
    notebook.run(a="open_lab()")
    notebook.run(a="42")
    notebook.run(b="43")
    names = notebook.shell.user_ns
    assert (list(names["Out"].values()), names["_"], names["__"]) == ([41, 42, 43], 43, 42)
    assert notebook.list_open() == []
