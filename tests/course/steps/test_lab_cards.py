"""A card beside a lab judges what is on screen, and a question holds the animation back."""

import pytest

from k8sedu import etcd
from k8sedu.course import lessons
from k8sedu.course.steps.forms import StepError
from k8sedu.stage import Button, Document, Explorer, Frame, Mark, Scene
from k8sedu.trace import Frozen, Step, Trace

TASK = """
Get a new leader.

not yet: The last event is {last}.
hint: Stop the old one.
solution: Press stop.
done: The last event is {last}.
"""
QUESTION = """
Who leads next?

( ) nobody
    Four servers are a quorum.
(x) {winner}
    Its timer runs out first.

---
**{winner}** wins.
"""
KINDS = ("start", "crash", "timeout", "become_leader", "heartbeat", "second_crash")


class Lab(Explorer):
    """A lab with a fixed future: its button plays from the crash to the new leader."""

    def __init__(self):
        steps = (Step(n, 1_000 * n, kind, "", Frozen(), None) for n, kind in enumerate(KINDS))
        self.trace = Trace("demo", 0, Frozen(), tuple(steps))
        super().__init__(self.drawn(), lambda event: self.drawn(plays=True, until=3))

    def drawn(self, **more):
        """Return the film of the run."""
        return Document(
            title="Demo",
            frames=[Frame(step.time_us, step.kind, "", Scene(shapes=())) for step in self.trace],
            marks=(Mark(3_000, "crown", "n2 leads"),),
            controls=(Button("stop", "Stop"), Button("seed", "Another seed")),
            **more,
        )

    def hear(self, **message):
        """Handle a message from the browser."""
        self._handle_browser_message(
            None, {"time_us": self.now_us, "step": self.step, **message}, None
        )


def has_leader(lab):
    """Return whether the last event on screen is an election."""
    return lessons.verdict(lab.trace[-1].kind == "become_leader", last=lab.trace[-1].kind)


@pytest.fixture
def lab(tmp_path, monkeypatch):
    """Return a lab in a folder of its own."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(lessons._Current, "steps", [])
    return Lab()


def test_the_verdict_waits_for_the_picture(lab):
    """No verdict comes before an action or its consequence, and the later run does not count."""
    task = lessons.task(TASK, has_leader, on=lab)
    lab.step = 3
    assert lab.card["verdict"] is None
    lab.step = 0
    lab.hear(control="stop")
    lab.step = 2
    assert lab.card["verdict"] is None
    assert not task.is_done
    lab.step = 3
    assert lab.card["verdict"]["word"] == "Solved"
    assert "become_leader" in lab.card["verdict"]["text"]


def test_a_solved_task_describes_only_what_is_on_screen(lab):
    """The point stays, but the verdict follows the picture."""
    task = lessons.task(TASK, has_leader, on=lab)
    lab.hear(control="stop")
    for step, word in ((3, "Solved"), (1, None), (3, "Solved"), (5, "Not yet")):
        lab.step = step
        assert (lab.card["verdict"] or {}).get("word") == word
        assert lab.card["point"] == ("" if word == "Solved" else "Solved earlier")
        assert task.is_done


def test_not_yet_describes_the_step_on_screen(lab):
    """The reply follows the playhead, and goes if the reader rewinds before the consequence."""
    lessons.task(TASK, has_leader, on=lab)
    lab.hear(control="stop")
    for step in (4, 5):
        lab.step = step
        assert lab.card["verdict"]["word"] == "Not yet"
        assert KINDS[step] in lab.card["verdict"]["text"]
    lab.step = 1
    assert lab.card["verdict"] is None


def test_an_action_from_python_is_judged_where_it_pauses(lab):
    """A solution in a cell has no playhead to wait for."""
    task = lessons.task(TASK, has_leader, on=lab)
    lab.press("stop")
    assert task.is_done


def test_a_card_has_only_its_controls_then_hints_then_the_solution(lab):
    """Undo is always offered, and a misspelled control is named."""
    lessons.task(TASK, has_leader, on=lab, controls=["stop"])
    assert lab.card["controls"] == ["stop", "undo"]
    for pressed, note in (("hint", "Stop the old one"), ("solution", "Press stop")):
        assert [button["id"] for button in lab.card["buttons"]] == [pressed]
        lab.hear(card=pressed)
        assert note in lab.card["notes"][-1]
    with pytest.raises(StepError, match="no control 'stpo', expected one of stop, seed"):
        lessons.task(TASK, has_leader, on=lab, controls=["stpo"])


def test_cards_take_turns_and_a_rerun_cell_adds_none(lab):
    """The lab shows the first open card, and Next goes on."""
    for text in (TASK, TASK.replace("Get", "Elect"), TASK):
        lessons.task(text, has_leader, on=lab)
    assert lab.card["heading"] == "Task 1 of 2"
    lab.hear(card="next")
    assert lab.card["heading"] == "Task 2 of 2"
    assert "Elect" in lab.card["text"]
    assert len(lab.listeners) == 2


def test_an_action_is_an_attempt_only_at_the_task_on_screen(lab):
    """The next task has no verdict yet, and starting afresh removes the verdict."""
    first, second = (lessons.task(start + TASK, lambda _: False, on=lab) for start in "AB")
    lab.press("stop")
    assert [task.card.state.get("verdict") for task in (first, second)] == ["open", None]
    lab.hear(control="afresh")
    assert lab.card["verdict"] is None


@pytest.mark.parametrize(("choice", "word"), [(0, "Not quite"), (1, "Correct")])
def test_a_question_holds_the_animation_back(lab, choice, word):
    """The browser gets nothing after the crash until the reader has answered."""
    question = lessons.ask(QUESTION, on=lab, at_ms=1, values={"winner": "<n2>"})
    assert [step["k"] for step in lab.document["frames"]] == ["start", "crash"]
    assert not lab.document["marks"]
    assert [each["mark"] for each in lab.card["choices"]] == ["", ""]
    lab.hear(card="answer", choice=choice)
    lab.hear(card="answer", choice=1 - choice)
    assert question.answer == choice
    assert len(lab.document["frames"]) == len(KINDS)
    assert lab.document["plays"]
    assert lab.card["verdict"]["word"] == word
    assert "&lt;n2&gt;" in lab.card["verdict"]["text"]


@pytest.mark.usefixtures("lab")
def test_undo_keeps_what_the_lesson_has_prepared():
    """Undo takes back the reader's action and no more. One stored by 0.4.0 has its old effect."""
    leases = etcd.lease_lab()
    leases.grant(7)
    leases.resume([])
    lessons.task(TASK, has_leader, on=leases)
    prepared = leases.trace
    for control in ("undo", "longer", "undo", "undo"):
        leases._handle_browser_message(
            None, {"time_us": leases.now_us, "step": 0, "control": control}, None
        )
        assert (leases.trace is prepared) == (control == "undo")
    stored = [list(event) for event in leases.events[1:]]
    leases.start_afresh()
    leases.resume(stored)
    assert leases.trace is prepared
    leases.resume([[0, 0, None, None, "undo", True]])
    assert not leases.trace.where("lease_grant")
