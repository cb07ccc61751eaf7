"""Questions in a lesson. The reader answers first, and then sees what happens.

    lost = lessons.ask(TEXT)                                   # `markup` describes the text
    lost.reveal(kube.views.play(run), lost=service.lost)       # in the cell of the experiment

The film and the answer appear as soon as the reader has answered and the cell with `reveal` has
run, in either order.

A `Card` is the widget: its attribute `card` has the content, and `state` what the reader has done.
`Progress.is_on` is false while a page or a deck is built, when there is no reader.
"""

import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from k8sedu.course.steps.card import Card
from k8sedu.course.steps.forms import Form, StepError, form_of, html, is_right, substitute_values
from k8sedu.course.steps.lab_cards import LabCards, LabExercise
from k8sedu.course.steps.markup import parts
from k8sedu.course.steps.outputs import capture_outputs, displayable, fill_outputs, reserve_outputs
from k8sedu.course.steps.predictions import BLANK, display
from k8sedu.course.steps.progress import Progress
from k8sedu.host.running_notebook import cell_id, count_executions
from k8sedu.language import Words
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.turns import takes_turn

if TYPE_CHECKING:
    from k8sedu.course.steps.tasks import Task
    from k8sedu.stage.widgets.explore import Explorer

TASK_FIRST = Words(
    "Finish the task above to see the answer.", "先完成上面的任务，答案会出现在这里。"
)
CHANGED = Words(
    "You changed the experiment, so your run had a different result.",
    "你改动了实验，所以这次运行的结果不一样。",
)
ORIGINAL = Words("The answer for the original experiment:", "原来那个实验的答案：")
SKIPPED = {"skipped": True}
"""The stored answer to a question that the reader has skipped."""


class Question:
    """One question of a lesson and the reader's answer."""

    def __init__(self, text: str, progress: Progress) -> None:
        """Read the text, and restore an earlier answer."""
        marked = parts(text)
        self.form: Form = form_of(marked)
        self.name = marked.name
        self.source = text
        self.values: Mapping[str, object] | None = None
        """The values of the run, as soon as they are known."""
        self.lab_pause: tuple[Explorer, int] | None = None
        """The lab beside the question, and the time at which the lab waits."""
        self._explanation = marked.answer
        self._progress = progress
        self.id = progress.id_of(self.name)
        self.explained: dict[str, Any] = {"form": self.form, "answer": html(self._explanation)}
        """The form and the explanation, with the values of the run as soon as they are known."""
        earlier = progress.answer(self.id, self.form)
        state = dict(SKIPPED) if earlier == SKIPPED else {"answer": earlier}
        self.card = Card(
            "question", {"form": self.form}, plain=_render_for_slide(self.form), state=state
        )
        self.card.observe(lambda _: self._store_answer(), "state")
        self.listeners: list[Callable[[], None]] = []
        """Functions that are called after each answer, and when the explanation changes."""
        self._reveals: list[Reveal] = []

    @property
    def answer(self) -> Any:
        """Return the answer in the form in which the browser stores it: the number of a choice, a
        number, a string, or a list of numbers for an order or for rows; None if there is no answer.
        """
        return self.card.state.get("answer")

    @property
    def is_answered(self) -> bool:
        """Return whether the reader has answered, or has chosen to see the answer without
        guessing.
        """
        return self.answer is not None or bool(self.card.state.get("skipped"))

    @property
    def is_right(self) -> bool | None:
        """Return whether the reader has given the right answer; None if any answer will do."""
        return is_right(self.form, self.answer)

    def show_beside(self, lab: Explorer, at_ms: float | None, values: Mapping[str, object]) -> None:
        """Show the question beside a lab, whose animation waits at a time for the answer.

        Raises:
            StepError: the question has no choices.
        """
        if self.form["type"] != "choice":
            raise StepError(
                f"the question {self.name.splitlines()[0]!r} is to stand beside a lab, so it needs"
                " choices; leave out on= for other kinds"
            )
        self._substitute_values(values)
        self.card.card = {**self.card.card, **self.explained}
        self.card.plain = _render_for_slide(self.explained["form"])
        waits_us = lab.now_us if at_ms is None else round(at_ms * 1000)
        self.lab_pause = (lab, waits_us)
        if Progress.is_on:
            LabCards.of(lab).add(LabExercise(self.name, self.card, waits_us=waits_us))
        self.card.show(is_carried=Progress.is_on)

    def detach(self) -> None:
        """Stop updating the results of this question, because its cell has run again."""
        while self._reveals:
            self._reveals.pop().detach()

    def _ipython_display_(self) -> None:
        """Show nothing at the end of a cell, because the card is already on the screen."""

    def _substitute_values(self, values: Mapping[str, object]) -> None:
        self.values = values
        self.explained = substitute_values(
            {"form": self.form, "answer": html(self._explanation)}, values
        )

    def _store_answer(self) -> None:
        answer = SKIPPED if self.answer is None and self.is_answered else self.answer
        if self._progress.answer(self.id, self.form) != answer:
            self._progress.keep_answer(self.id, answer, self.form)
        self._notify_listeners()

    def _notify_listeners(self) -> None:
        for listener in self.listeners:
            listener()

    @takes_turn
    def reveal(
        self, *shown: object, after: Task | None = None, holds: bool = True, **values: object
    ) -> None:
        """Show what happens, the reply and the answer, as soon as the reader has answered.

        Args:
            shown: films, charts and tables, or functions without arguments that return them.
            after: a task that has to be finished, too.
            holds: whether the answer that the text marks as right agrees with what happened in this
                run.
            values: values for `{name}` in the replies and the answer.
        """
        self._substitute_values(values)
        reveal = Reveal(self, shown, after, holds=holds, values=values)
        for earlier in [other for other in self._reveals if reveal.replaces(other)]:
            earlier.detach()
            self._reveals.remove(earlier)
        self._notify_listeners()  # the score repeats the explanation of a missed question
        self._reveals.append(reveal)
        reveal.show()


class Reveal:
    """The part of a lesson that waits for an answer."""

    def __init__(
        self,
        question: Question,
        shown: tuple[object, ...],
        after: Task | None,
        *,
        holds: bool,
        values: dict[str, object],
    ) -> None:
        """Prepare the answer's card."""
        if not holds and not Progress.is_on:
            raise StepError(
                f"{question.name!r}: the marked answer is not what happened in this run"
            )
        self.question = question
        self.after = after
        self.shown = [picture if callable(picture) else displayable(picture) for picture in shown]
        answer = html(question._explanation) if holds else _explain_changed_result(question)
        # The type "words" has no right answer, so a changed experiment does not judge the reader's.
        form = question.form if holds else {**question.form, "type": "words"}
        content = substitute_values(
            {"form": form, "answer": answer, "question": question.card.key}, values
        )
        content["has_picture"] = bool(shown)
        plain = f'<div class="k8sedu-answer">{content["answer"]}</div>'
        waiting_message = TASK_FIRST.in_() if after else ""
        self.card = Card("answer", content, plain=plain, state={"waits": waiting_message})
        self.places: list[Any] = []
        """The outputs that are reserved for the pictures until the reader has answered."""
        self._cell = cell_id()
        self._execution = count_executions()

    def replaces(self, other: Reveal) -> bool:
        """Return whether the other result comes from an earlier run of the same cell."""
        return bool(self._cell) and self._cell == other._cell and self._execution > other._execution

    def detach(self) -> None:
        """Stop following the answer."""
        for step in (self.question, self.after):
            if step is not None and self._sync_with_question in step.listeners:
                step.listeners.remove(self._sync_with_question)

    @property
    def is_due(self) -> bool:
        """Return whether the reader has answered and finished the task."""
        return self.question.is_answered and (self.after is None or self.after.is_done)

    def show(self) -> None:
        """Show everything if the reader has answered. Otherwise, reserve the space for it."""
        if not Progress.is_on:
            self._show_folded()
            return
        if self.is_due:
            pictures = self._render_pictures()
            for picture in pictures:
                display(picture)
            self._open_cards(pictures)
        else:
            self.places = reserve_outputs(len(self.shown))
            self._sync_with_question()
        self.card.show()
        self.question.listeners.append(self._sync_with_question)
        if self.after is not None:
            self.after.listeners.append(self._sync_with_question)

    def _show_folded(self) -> None:
        """Show everything while a page or a deck is built. A page folds this part. Both show the
        state after the task is finished.
        """
        if self.after is not None and self.after.problems:
            raise StepError("; ".join(self.after.problems))
        fold = f'<div class="k8sedu-fold" data-question="{self.question.card.key}"></div>'
        display({"text/html": fold, "text/plain": ""}, raw=True)
        pictures = self._render_pictures()
        for picture in pictures:
            display(picture)
        self.card.state = {"open": True, "needs_play": any(map(_needs_play, pictures))}
        self.card.show()

    def _render_pictures(self) -> list[Any]:
        return [displayable(picture) for picture in self.shown]

    def _sync_with_question(self) -> None:
        """Pass the answer on to the card, and fill the reserved space as soon as the reader has
        answered.
        """
        state = self.question.card.state
        self.card.change(answer=state.get("answer"), skipped=state.get("skipped"))
        if self.is_due and not self.card.state.get("open"):
            pictures = self._render_pictures()
            outputs = [output for picture in pictures for output in capture_outputs(picture)]
            self.card.repeat_pictures = partial(fill_outputs, self.places, outputs)
            self.card.repeat_pictures()
            self._open_cards(pictures)

    def _open_cards(self, pictures: list[Any]) -> None:
        state = self.question.card.state
        self.card.change(needs_play=any(map(_needs_play, pictures)))
        self.card.change(open=True, answer=state.get("answer"), skipped=state.get("skipped"))
        self.question.card.change(open=True)


def _explain_changed_result(question: Question) -> str:
    """Return the answer for an experiment whose result the reader has changed."""
    form = question.form
    original = ""
    if form["type"] == "choice":
        original = f"<p>{form['choices'][form['right']]['label']}</p>"
    # With the values of the changed run, a text about the original one would be false.
    texts = (original, html(question._explanation))
    still_true = "".join(text for text in texts if not re.search(r"\{\w+\}", text))
    heading = f"<p>{ORIGINAL.in_()}</p>" if still_true else ""
    return f"<p>{CHANGED.in_()}</p>{heading}{still_true}"


def _needs_play(picture: object) -> bool:
    """Return whether a picture is an animation that waits at its beginning."""
    if not isinstance(picture, Player) or picture.live or len(picture.film.frames) == 1:
        return False
    # A page has only the film, without the step that its player was moved to.
    return not (picture.step if Progress.is_on else picture.film.start)


def _render_for_slide(form: Form) -> str:
    """Return a question for a slide: its choices, with space for the number of raised hands."""
    labels = [choice["label"] for choice in form.get("choices", ())]
    if form["type"] == "order":
        labels = [labels[index] for index in form["shown"]]
    if form["type"] == "rows":
        labels = [f"{row['label']}: {' · '.join(form['places'])}" for row in form["rows"]]
    hands = BLANK.format("hands")
    items = "".join(f"<li>{label}{hands}</li>" for label in labels)
    choices = f'<ol class="k8sedu-choices" type="A">{items}</ol>' if items else ""
    return f'<div class="k8sedu-prediction k8sedu-question">{form["text"]}{choices}</div>'
