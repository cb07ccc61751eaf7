"""The card beside a lab's picture: the lab's tasks and questions, one at a time.

A task or a question keeps its state in its own `Card`, as it does without a lab. This module shows
that state in the lab (`stage/js/task.js`), and passes on what the reader does there.
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

from k8sedu.course.steps.card import WORDS, Card
from k8sedu.course.steps.forms import StepError
from k8sedu.language import Words, language_tag
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.history import UNDO

HEADINGS = {
    "task": (Words("Task", "任务"), Words("Task {} of {}", "任务 {}/{}")),
    "question": (Words("Question", "问题"), Words("Question {} of {}", "问题 {}/{}")),
}
SOLVED = WORDS["solved"]
SOLVED_EARLIER = WORDS["earlier"]
NOT_YET = WORDS["open"]
CORRECT = WORDS["correct"]
NOT_QUITE = WORDS["wrong"]
SKIPPED = Words("The answer", "答案")
NEXT = Words("Next", "下一个")
SKIP = Words("Skip", "跳过")


class LabExercise(NamedTuple):
    """A task or a question on a lab."""

    name: str
    card: Card
    controls: tuple[str, ...] | None = None
    """The ids of the controls beside it; None for all."""
    waits_us: int | None = None
    """The time at which the animation waits for the answer to a question."""

    @property
    def is_finished(self) -> bool:
        """Whether the task is solved, or the question answered or skipped."""
        state = self.card.state
        return bool(state.get("done") or state.get("skipped")) or state.get("answer") is not None


class LabCards:
    """The cards of one lab."""

    def __init__(self, lab: Explorer) -> None:
        """Begin without cards."""
        self._lab = lab
        self.posed: list[LabExercise] = []
        self._current_index = 0

    @classmethod
    def of(cls, lab: Explorer) -> LabCards:
        """Return the cards of a lab."""
        if not isinstance(lab.on_card, LabCards):
            lab.on_card = cls(lab)
        return lab.on_card

    @property
    def current(self) -> LabExercise:
        """The card on screen."""
        return self.posed[self._current_index]

    def add(self, posed: LabExercise) -> None:
        """Add a card, or replace the one with the same name if its cell runs again. The lab then
        shows the first card that is not finished.
        """
        names = [exercise.name for exercise in self.posed]
        if posed.name in names:
            self.posed[names.index(posed.name)] = posed
        else:
            self.posed.append(posed)
        posed.card.observe(self._show_current, "state")
        unfinished = (
            number for number, exercise in enumerate(self.posed) if not exercise.is_finished
        )
        self._current_index = next(unfinished, len(self.posed) - 1)
        self._show_current()

    def unfollow(self, card: Card) -> None:
        """Stop showing the changes of a card. It would otherwise keep this lab in memory."""
        card.unobserve(self._show_current, "state")

    def __call__(self, message: dict[str, Any]) -> None:
        """Carry out what the reader does on the card."""
        exercise = self.current
        card = exercise.card
        match message["card"]:
            case "hint":
                card.change(hints=card.state.get("hints", 0) + 1)
            case "solution":
                card.change(solved=True)
            case "answer" if not exercise.is_finished:
                card.change(answer=message["choice"])
            case "skip":
                card.change(skipped=True)
            case "next":
                self._current_index = (self._current_index + 1) % len(self.posed)
        self._show_current()

    def _show_current(self, _change: object = None) -> None:
        self._lab.card = view_of(self.posed, self._current_index)
        self._lab.wait_at(None if self.current.is_finished else self.current.waits_us)


def heading_of(kind: str, number: int, count: int) -> str:
    """Return the heading of one of the cards that share a lab or a cell.

    >>> heading_of("task", 0, 1), heading_of("task", 1, 3)
    ('Task', 'Task 2 of 3')
    """
    single, numbered = HEADINGS[kind]
    return numbered.in_().format(number + 1, count) if count > 1 else single.in_()


def view_of(cards: Sequence[LabExercise], number: int) -> dict[str, Any]:
    """Return one of a lab's cards as the browser needs it."""
    exercise = cards[number]
    kind = exercise.card.card["kind"]
    content = _build_task_view(exercise) if kind == "task" else _build_question_view(exercise)
    if len(cards) > 1:
        content["buttons"].append(_build_button("next", NEXT, is_main=exercise.is_finished))
    progress = ["done" if entry.is_finished else "open" for entry in cards]
    progress[number] = "now"
    return {
        "kind": kind,
        "keys": [entry.card.key for entry in cards],
        "finished": [entry.is_finished for entry in cards],
        "heading": heading_of(kind, number, len(cards)),
        "progress": progress,
        "lang": language_tag(),
        **content,
    }


def known_controls(lab: Explorer, ids: Sequence[str] | None) -> tuple[str, ...] | None:
    """Return the ids of a task's controls. Undo is always among them.

    Raises:
        StepError: the lab has no control with one of the ids.
    """
    if ids is None:
        return None
    requested = (ids,) if isinstance(ids, str) else tuple(ids)
    offered = lab.list_task_controls()
    for name in requested:
        if name not in offered and name != UNDO.id:
            raise StepError(
                f"the lab has no control {name!r}, expected one of {', '.join(offered)}"
            )
    return tuple(dict.fromkeys(offered.get(name, name) for name in (*requested, UNDO.id)))


def _build_task_view(exercise: LabExercise) -> dict[str, Any]:
    content = exercise.card.card
    state = exercise.card.state
    hints = content["hints"][: state.get("hints", 0)]
    notes = [*hints, content["solution"]] if state.get("solved") else hints
    buttons = []
    verdict = None
    is_right = state.get("verdict") == "right"
    if is_right:
        notes = []
        verdict = _build_verdict("right", SOLVED, state["reply"])
    else:
        if state.get("verdict"):
            verdict = _build_verdict("open", NOT_YET, state["reply"])
        if len(hints) < len(content["hints"]):
            buttons.append(_build_button("hint", WORDS["hint"]))
        elif not state.get("solved"):
            buttons.append(_build_button("solution", WORDS["solution"]))
    was_solved_earlier = exercise.is_finished and not is_right
    controls = None if exercise.controls is None else list(exercise.controls)
    return {
        "text": content["text"],
        "point": SOLVED_EARLIER.in_() if was_solved_earlier else "",
        "controls": controls,
        "choices": [],
        "verdict": verdict,
        "notes": notes,
        "buttons": buttons,
    }


def _build_question_view(exercise: LabExercise) -> dict[str, Any]:
    form = exercise.card.card["form"]
    chosen = exercise.card.state.get("answer")
    explanation = exercise.card.card["answer"]
    marks = {}
    verdict = None
    if chosen is not None:
        marks = {chosen: "wrong", form["right"]: "right"}
        word = CORRECT if chosen == form["right"] else NOT_QUITE
        verdict = _build_verdict(
            marks[chosen], word, form["choices"][chosen]["reply"] + explanation
        )
    elif exercise.is_finished:
        marks = {form["right"]: "right"}
        verdict = _build_verdict("open", SKIPPED, explanation)
    choices = [
        {"label": choice["label"], "mark": marks.get(number, ""), "is_chosen": number == chosen}
        for number, choice in enumerate(form["choices"])
    ]
    return {
        "text": form["text"],
        "controls": [],
        "choices": choices,
        "verdict": verdict,
        "notes": [],
        "buttons": [] if exercise.is_finished else [_build_button("skip", SKIP)],
    }


def _build_verdict(kind: str, word: Words, text: str) -> dict[str, str]:
    return {"kind": kind, "word": word.in_(), "text": text}


def _build_button(name: str, label: Words, *, is_main: bool = False) -> dict[str, Any]:
    return {"id": name, "label": label.in_(), "is_main": is_main}
