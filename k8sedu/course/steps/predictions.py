"""Predictions: a student predicts what will happen, runs the next cell, and compares the prediction
with the result.

    guess = lessons.predict("How long is there no leader?", choices=["1 ms", "100 ms", "10 s"])
    …
    guess.compare("125 ms")

An answer is stored twice. It is in the cell's output, so that the saved notebook shows it without a
kernel. It is also in a small file in the notebook's folder, so that the cell shows it again the
next time it runs. On a slide, the question has only its choices, each with space for the number of
raised hands.

Left out: grades, because a wrong prediction is the best reason to look closely.
"""

import json
from collections.abc import Callable, Sequence
from html import escape
from pathlib import Path
from typing import Any, Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_progress, write_whole
from k8sedu.language import Words, plural
from k8sedu.stage.widgets.turns import takes_turn

type Text = str | tuple[str, str]
"""One text for both languages, or a pair in English and Chinese."""

type Kind = Literal["choice", "order", "number", "words"]
type Answer = str | float | tuple[str, ...]

FILE = ".k8sedu-predictions.json"
"""The file with the predictions of a folder's notebooks: English question → answer."""

PREDICTED = Words("You predicted", "你的预测")
HAPPENED = Words("What happened", "实际结果")
NOTHING = Words("nothing yet", "还没有")
BLANK = (
    '<span class="k8sedu-{0}" hidden contenteditable="true" role="textbox" aria-label="{0}"></span>'
)
STYLE = """<style>
.k8sedu-prediction { border-left: 4px solid #0072B2; padding: .3em 1em; margin: .3em 0; max-width: 46em }
.k8sedu-prediction p, .k8sedu-prediction ol { margin: .35em 0 }
.jp-OutputArea-child:has(.k8sedu-prediction):has(+ .jp-OutputArea-child .widget-box) .k8sedu-choices { display: none }
.jp-OutputArea-child:has(.k8sedu-question) + .jp-OutputArea-child:not(:has(.widget-box)) { display: none }
</style>"""
"""The style sheet. If there is an input field, it hides the list of choices. If there is no kernel,
it hides the empty space for the input field.
"""


class PredictionError(K8sEduError, ValueError):
    """A question that is not valid, or an answer that is not possible."""


class Question(NamedTuple):
    """A question and its possible answers."""

    text: Words
    kind: Kind
    choices: tuple[Words, ...] = ()
    unit: str = ""

    def format_answer(self, answer: Answer) -> str:
        """Return an answer as text in the current language.

        >>> Question(Words("Who?", "谁？"), "choice", (Words("nobody", "没有人"),)).format_answer(
        ...     "nobody"
        ... )
        'nobody'
        """
        names = {choice.en: choice.in_() for choice in self.choices}
        if isinstance(answer, tuple):
            return " → ".join(names.get(choice, choice) for choice in answer)
        text = f"{answer:,g}" if isinstance(answer, int | float) else names.get(answer, answer)
        return f"{text} {self.unit}" if self.unit and self.kind == "number" else text


class Memory:
    """The answers of one folder, in a small file. If the folder is read-only, only the notebook
    stores them.
    """

    is_on = True
    """False while a deck or a page is built, where there are no answers yet."""

    def __init__(self, folder: Path) -> None:
        """Set the folder. The file with the answers is read on first use."""
        self._file = folder / FILE

    def recall(self, question: Question) -> Answer | None:
        """Return the prediction of an earlier run, if it is still a possible answer to this
        question.
        """
        try:
            answer = read_progress(self._file).get(question.text.en) if self.is_on else None
        except OSError:
            return None
        if isinstance(answer, list):
            answer = tuple(answer)
        return answer if _is_answer(question, answer) else None

    @takes_turn
    def keep(self, question: Question, answer: Answer | None) -> None:
        """Store an answer; None deletes it."""
        try:
            answers = read_progress(self._file) | {question.text.en: answer}
            remaining = {name: answer for name, answer in answers.items() if answer is not None}
            write_whole(self._file, json.dumps(remaining, ensure_ascii=False, indent=1) + "\n")
        except OSError:
            return


def _is_answer(question: Question, answer: object) -> bool:
    names = {choice.en for choice in question.choices}
    if question.kind == "order":
        return (
            isinstance(answer, tuple) and len(answer) == len(names) and {*map(str, answer)} == names
        )
    if question.kind == "number":
        return isinstance(answer, int | float) and not isinstance(answer, bool)
    return isinstance(answer, str) and (question.kind == "words" or answer in names)


class Prediction:
    """One question in a notebook and the current answer."""

    def __init__(self, question: Question, memory: Memory) -> None:
        """Start with the stored answer, if there is one."""
        self.question = question
        self._memory = memory
        self.listeners: list[Callable[[], None]] = []
        """Functions that are called after a new answer."""
        self._answer = memory.recall(question)

    @property
    def answer(self) -> Answer | None:
        """The answer: a choice, a string, a number, or the choices in order; None if there is no
        answer yet.
        """
        return self._answer

    @answer.setter
    def answer(self, answer: Answer | None) -> None:
        """Store a new answer; None deletes it."""
        if answer is not None and not _is_answer(self.question, answer):
            raise PredictionError(
                f"{answer!r} is not a valid answer to {self.question.text.en!r}, expected"
                f" {_describe_valid_answers(self.question)}"
            )
        self._answer = answer
        self._memory.keep(self.question, answer)
        for listener in self.listeners:
            listener()

    def compare(self, happened: object) -> Comparison:
        """Return the prediction next to the result. Without a prediction, only the result is
        shown.
        """
        return Comparison(self, happened)

    def _repr_html_(self) -> str:
        rows = [
            f"<p><strong>{escape(self.question.text.in_())}</strong></p>",
            _render_choices(self),
        ]
        if self._answer is not None:
            rows.append(
                f"<p>{PREDICTED.in_()}:"
                f" <strong>{escape(self.question.format_answer(self._answer))}</strong></p>"
            )
        return f'{STYLE}<div class="k8sedu-prediction k8sedu-question">{"".join(rows)}</div>'

    def __repr__(self) -> str:
        text = NOTHING.in_() if self._answer is None else self.question.format_answer(self._answer)
        return f"{self.question.text.in_()} {PREDICTED.in_()}: {text}"


class Comparison(NamedTuple):
    """A prediction next to the result."""

    prediction: Prediction
    happened: object

    def rows(self) -> list[tuple[str, str]]:
        """Return the lines to show: the prediction, if there is one, and the result."""
        question = self.prediction.question
        answer = self.prediction.answer
        happened = question.format_answer(_to_answer(self.happened))
        rows = [] if answer is None else [(PREDICTED.in_(), question.format_answer(answer))]
        return [*rows, (HAPPENED.in_(), happened)]

    def _ipython_display_(self) -> None:
        """Update the comparison if the reader answers after running all cells."""
        show_live(self, self.prediction)

    def _repr_html_(self) -> str:
        cells = "".join(
            f'<p>{escape(name)}: <strong class="k8sedu-said">{escape(text)}</strong></p>'
            for name, text in self.rows()
        )
        return f'{STYLE}<div class="k8sedu-prediction">{cells}</div>'

    def __repr__(self) -> str:
        return "; ".join(f"{name}: {text}" for name, text in self.rows())


def show_live(shown: Prediction | Comparison, prediction: Prediction, check: str = "") -> None:
    """Show an output that is updated whenever the prediction changes. `check` is added to its
    HTML until then.
    """
    bundle = _build_mime_bundle(shown)
    bundle["text/html"] += check
    handle = display(bundle, raw=True, display_id=True)
    if handle is not None:
        prediction.listeners.append(lambda: handle.update(_build_mime_bundle(shown), raw=True))


def _build_mime_bundle(output: Prediction | Comparison) -> dict[str, str]:
    return {"text/html": output._repr_html_(), "text/plain": repr(output)}


def display(*forms: Any, **how: Any) -> Any:
    """Call IPython's `display`. It is loaded on first use, because listing lessons in a terminal
    does not need it.
    """
    from IPython.display import display as ipython_display

    show: Callable[..., Any] = ipython_display
    return show(*forms, **how)


def _to_answer(result: object) -> Answer:
    """Convert a result to the same form as an answer. A pair of translations becomes one string in
    the current language.
    """
    if isinstance(result, Words):
        return result.in_()
    if isinstance(result, list | tuple):
        return tuple(map(str, result))
    return result if isinstance(result, str | int | float) else str(result)


def _describe_valid_answers(question: Question) -> str:
    names = ", ".join(choice.en for choice in question.choices)
    return {
        "choice": f"one of {names}",
        "order": f"all of {names}, in any order",
        "number": "a number",
        "words": "a text",
    }[question.kind]


def _render_choices(prediction: Prediction) -> str:
    """Return the choices as a list with space for the number of raised hands. Without choices,
    there is space for three answers from the class.

    Only a deck shows this space, and the lecturer can write there.
    """
    rows = "".join(
        f"<li>{escape(choice.in_())}{BLANK.format('hands')}</li>"
        for choice in prediction.question.choices
    )
    if rows:
        return f'<ol class="k8sedu-choices" type="A">{rows}</ol>'
    row = f"<li>{BLANK.format('answer')}{BLANK.format('hands')}</li>"
    return f'<ol class="k8sedu-called" type="A" hidden>{3 * row}</ol>'


def question_of(
    question: Text, choices: Sequence[Text] = (), *, kind: Kind | None = None, unit: str = ""
) -> Question:
    """Create a question from the arguments in a lesson. With choices, the answer is one of them;
    otherwise it is free text.

    Raises:
        PredictionError: fewer than two different choices, or choices for a number or free text.
    """
    options = tuple(_to_bilingual(choice) for choice in choices)
    kind = kind or ("choice" if options else "words")
    takes_choices = kind in {"choice", "order"}
    if takes_choices and len({choice.en for choice in options}) < max(2, len(options)):
        raise PredictionError(
            f"the question {_to_bilingual(question).en!r} has {plural(len(options), 'choice')}, expected"
            " at least 2, all different"
        )
    if options and not takes_choices:
        raise PredictionError(
            f"the question {_to_bilingual(question).en!r} is of kind {kind!r}, so it cannot have choices"
        )
    return Question(_to_bilingual(question), kind, options, unit)


def _to_bilingual(text: Text) -> Words:
    return Words(text, text) if isinstance(text, str) else Words(*text)
