"""Tests for questions and tasks: the result stays hidden until the reader has answered, and the
answer is still there the next day.
"""

import json
from pathlib import Path
from typing import Any

import pytest
from IPython.core.formatters import DisplayFormatter

from k8sedu import raft
from k8sedu.course.steps import card, outputs, questions
from k8sedu.course.steps.forms import StepError
from k8sedu.course.steps.progress import FILE, Progress
from k8sedu.course.steps.questions import Question, Reveal
from k8sedu.course.steps.tasks import Task
from k8sedu.course.steps.verdict import Verdict, verdict

TEXT = "How many?\n\n( ) three\n(x) none\n\n---\n**{lost}** are lost."
JOB = """Stop it.

not yet: It runs.
not yet half: {left} of them runs.
hint: Press the button.
solution:
    ```
    stop
    ```
done: It is stopped.
"""


class Place:
    """What one output of a cell shows at the moment."""

    def __init__(self, shown: Any, **how: Any) -> None:
        """Start with the first output."""
        self.update(shown, **how)

    def update(self, shown: Any, **how: Any) -> None:
        """Replace the output."""
        self.shown, self.metadata = shown, how.get("metadata")


@pytest.fixture
def cell(monkeypatch: pytest.MonkeyPatch) -> list[Place]:
    """The outputs of a notebook, in order."""
    places: list[Place] = []

    def display(shown: Any, **how: Any) -> Place:
        places.append(Place(shown, **how))
        return places[-1]

    for module in (card, outputs, questions):
        monkeypatch.setattr(module, "display", display)
    monkeypatch.setattr(questions, "capture_outputs", lambda value: [{"text/plain": repr(value)}])
    monkeypatch.setattr(Progress, "is_on", True)
    return places


class Machine:
    """A laboratory with one command."""

    def __init__(self) -> None:
        """Start with two running engines."""
        self.engines, self.listeners = 2, list[Any]()

    def type(self, line: str) -> None:
        """Run a command that stops one engine or all."""
        self.engines = 0 if line == "stop" else self.engines - 1
        for listener in self.listeners:
            listener()


def is_stopped(machine: Machine) -> Verdict:
    """Return whether no engine runs."""
    return verdict(machine.engines == 0, "half" * (machine.engines == 1), left=machine.engines)


def test_a_result_waits_for_the_answer(cell: list[Place], tmp_path: Path) -> None:
    """The film is hidden until the reader has answered."""
    question = Question(TEXT, Progress(tmp_path, "one_cluster"))
    question.reveal("a film", lost=0)
    assert "a film" not in repr([place.shown for place in cell])
    assert question.card.state.get("open") is None
    question.card.change(answer=1)
    assert "a film" in repr([place.shown for place in cell])
    assert question.card.state["open"]
    stored = json.loads((tmp_path / FILE).read_text())["lessons"]
    assert stored["one_cluster"]["answers"] == {"How many?": 1}


def test_an_answer_of_yesterday_shows_the_result_at_once(cell: list[Place], tmp_path: Path) -> None:
    """The next kernel reads the answer from a file in the folder."""
    Progress(tmp_path, "one_cluster").keep_answer("How many?", 0)
    question = Question(TEXT, Progress(tmp_path, "one_cluster"))
    question.reveal("a film", lost=0)
    assert cell[0].shown == "a film"


def test_a_question_waits_until_it_is_skipped(cell: list[Place], tmp_path: Path) -> None:
    """The output tells JupyterLab to hold back what follows. The next kernel knows of the skip."""
    question = Question(TEXT, Progress(tmp_path, "one_cluster"))
    question.card.show()
    assert cell[0].metadata["k8sedu"]["waits"]
    question.card.change(skipped=True)
    assert not cell[0].metadata["k8sedu"]["waits"]
    reopened = Question(TEXT, Progress(tmp_path, "one_cluster"))
    assert (reopened.is_answered, reopened.answer, reopened.is_right) == (True, None, False)


def test_the_reply_follows_a_second_answer(cell: list[Place], tmp_path: Path) -> None:
    """This holds for an answer that was given before the cell with `reveal` ran, too."""
    question = Question(TEXT, Progress(tmp_path, "one_cluster"))
    question.card.change(answer=0)
    question.reveal(lost=0)
    question.card.change(answer=1)
    assert '"answer": 1' in cell[0].shown["text/html"]


def test_a_result_can_wait_for_a_task(cell: list[Place], tmp_path: Path) -> None:
    """The result appears when the question and the task are done, in any order."""
    machine, progress = Machine(), Progress(tmp_path, "one_cluster")
    question, task = Question(TEXT, progress), Task(JOB, is_stopped, machine, progress)
    task.show()
    question.reveal(lambda: f"{machine.engines} engines", after=task, lost=0)
    question.card.change(answer=1)
    assert "engines" not in repr([place.shown for place in cell])
    machine.type("stop")
    assert "0 engines" in repr([place.shown for place in cell])


def test_a_marked_answer_has_to_be_true(
    cell: list[Place], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A page whose marked answer is wrong cannot be built. In a notebook, the reader learns that
    the changed experiment has another result.
    """
    question = Question(TEXT, Progress(tmp_path, ""))
    question.reveal(holds=False)
    question.card.change(answer=1)
    assert "changed the experiment" in repr([place.shown for place in cell])
    monkeypatch.setattr(Progress, "is_on", False)
    with pytest.raises(StepError, match="not what happened"):
        question.reveal(holds=False)


@pytest.mark.parametrize(("explanation", "is_kept"), [("All are", True), ("{lost} are", False)])
def test_a_changed_experiment_keeps_the_original_answer(
    cell: list[Place], tmp_path: Path, explanation: str, is_kept: bool
) -> None:
    """The explanation stays too, unless the values of the changed run would make it false."""
    text = f"How many?\n\n( ) three\n(x) none\n\n---\n{explanation} safe."
    question = Question(text, Progress(tmp_path, ""))
    answer = Reveal(question, (), None, holds=False, values={"lost": 3}).card.card["answer"]
    assert "original experiment:</p><p>none</p>" in answer
    assert ("are safe" in answer) == is_kept


@pytest.mark.parametrize(("step", "needs_play"), [(0, True), (1, False)])
def test_the_answer_says_to_press_play(
    cell: list[Place], tmp_path: Path, step: int, needs_play: bool
) -> None:
    """An animation that waits at its beginning does not show the answer yet."""
    player = raft.simulate(size=1, seed=1, duration_ms=400).play()
    player.step = step
    question = Question(TEXT, Progress(tmp_path, ""))
    reveal = Reveal(question, (lambda: player,), None, holds=True, values={})
    reveal.show()
    question.card.change(answer=1)
    assert reveal.card.state["needs_play"] == needs_play


def test_a_task_replies_to_each_state(cell: list[Place], tmp_path: Path) -> None:
    """The reply contains the values of the check; a finished task stays finished."""
    machine, progress = Machine(), Progress(tmp_path, "one_cluster")
    task = Task(JOB, is_stopped, machine, progress)
    task.show()
    machine.type("stop one")
    assert task.card.state["reply"] == "<p>1 of them runs.</p>"
    machine.type("stop")
    assert task.is_done
    machine.engines = 2
    task.look()
    assert task.is_done
    assert Task(JOB, is_stopped, Machine(), progress).is_done
    assert cell


def test_a_task_is_rehearsed(tmp_path: Path) -> None:
    """The solution must solve the task. A task that is solved before the reader starts is
    reported.
    """
    progress = Progress(tmp_path, "")
    assert Task(JOB, is_stopped, Machine(), progress).problems == []
    stopped = Machine()
    stopped.engines = 0
    assert "before the reader begins" in Task(JOB, is_stopped, stopped, progress).problems[0]
    running = Task(JOB.replace("    stop", "    wait"), is_stopped, Machine(), progress)
    assert "not solved by its own solution" in running.problems[0]


def test_a_check_that_fails_says_why(cell: list[Place], tmp_path: Path) -> None:
    """The student's code can raise any exception. In a laboratory, the check may look for something
    that the student has deleted.
    """
    machine = Machine()
    task = Task(JOB, lambda _: 1 / 0, machine, Progress(tmp_path, ""))  # type: ignore[arg-type,return-value]  # never returns
    task.show()
    machine.type("stop")
    assert "ZeroDivisionError" in task.card.state["reply"]
    task = Task(JOB, lambda _: {}["web"], machine, Progress(tmp_path, ""))
    task.look()
    assert "undo" in task.card.state["reply"]
    assert cell


def test_a_task_appears_once(tmp_path: Path) -> None:
    """At the end of a cell, Jupyter does not show the task's Python object below its card."""
    task = Task(JOB, is_stopped, Machine(), Progress(tmp_path, ""))
    assert DisplayFormatter().format(task) == ({}, {})
