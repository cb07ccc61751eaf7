"""A live page gives a task an editor, and its Python judges what the reader writes there."""

import json
import re
from html import unescape
from pathlib import Path

import pytest

from k8sedu.course.steps.progress import Progress
from k8sedu.course.steps.tasks import Task
from k8sedu.markup.notebook import Cell
from k8sedu.web.live.laboratories import PageLabs
from k8sedu.web.live.task_markup import UNCHECKED, connect_tasks

TEXT = "Make it five.\nsolution: 5\nnot yet: Too few.\ndone: Enough."
STEP = 'lessons.task(TEXT, lambda size: lessons.verdict(size == goal), on="size")'
CHART = "def chart():\n    raise ModuleNotFoundError(name='matplotlib')\n"


def page_with(lesson):
    """Return the parts of a page whose last cell sets the task."""
    card = Task(TEXT, bool, "size", Progress(Path(), "")).card.to_html()
    cells = [Cell(str(number), "code", code) for number, code in enumerate(lesson)]
    return connect_tasks(cells, ["", "", card], "en")


@pytest.mark.parametrize(
    ("code", "verdict", "reply"),
    [
        ("size = 5", "right", "Enough"),
        (f"{CHART}size = 5\nchart()", "right", "Enough"),
        ("size = 4", "open", "Too few"),
        ("size = 5\n1 / 0", "open", "stopped with an error"),
        ("size = (", "open", "stopped with an error"),
        ("", "open", "must define"),
    ],
)
def test_the_readers_code_gets_a_verdict(code, verdict, reply):
    """Only the lines that the check needs run, and a chart that a page lacks is no mistake."""
    lesson = ["goal = 5\nunused = 1 / 0", "size = 1", STEP]
    (data,) = re.findall(r'data-code="size = 1" data-tasks="([^"]*)"', page_with(lesson)[1])
    question = {"code": code, "spoken": "en", "lesson": lesson, "beside": None}
    messages = []
    PageLabs(messages.append).hear(
        json.dumps(["cell-0", "", 0, question, json.loads(unescape(data))])
    )
    state = json.loads(messages[-1])[2]["state"]
    assert state["verdict"] == verdict
    assert reply in state["reply"]


@pytest.mark.parametrize(("size", "kinds"), [(3, ["film", "verdict"]), (0, ["verdict"])])
def test_a_wrong_value_is_drawn_if_it_can_be(size, kinds):
    """A sketch arrives as an animation. Without a picture, there is still a verdict."""
    draw = (
        'run=lambda size: {"yours": 12 // size}, draw=lambda run: sketch.bars("Share", {"": run})'
    )
    lesson = ["from k8sedu.course import sketch\ngoal = 5", "size = 1", f"{STEP[:-1]}, {draw})"]
    (data,) = re.findall(r'data-tasks="([^"]*)"', page_with(lesson)[1])
    question = {"code": f"size = {size}", "spoken": "en", "lesson": lesson, "beside": None}
    messages = []
    PageLabs(messages.append).hear(
        json.dumps(["cell-0", "", 0, question, json.loads(unescape(data))])
    )
    assert [json.loads(message)[1] for message in messages] == kinds


def test_a_task_that_a_page_cannot_check_says_so():
    """It gets no editor."""
    parts = page_with(["import pandas\ngoal = pandas.NA", "size = 1", STEP])
    assert not parts[1]
    assert UNCHECKED.en in parts[2]
