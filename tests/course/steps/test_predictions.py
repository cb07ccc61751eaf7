"""Tests for predictions: an answer is stored and shown next to the result, and is never
required.
"""

from pathlib import Path
from typing import Any

import pytest
from ipywidgets import Button, RadioButtons, Text, Textarea, Widget

from k8sedu.course import lessons
from k8sedu.course.steps.prediction_widgets import ask
from k8sedu.course.steps.predictions import (
    FILE,
    Kind,
    Memory,
    Prediction,
    PredictionError,
    question_of,
)
from k8sedu.language import using_language

WHO = ("Who leads?", "谁来领导？")
CHOICES = [("nobody", "没有人"), "n1", "n2"]


@pytest.fixture(autouse=True)
def _memory(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let notebooks store answers, even if a deck that was built in the same process has disabled
    this.
    """
    monkeypatch.setattr(Memory, "is_on", True)


@pytest.fixture
def controls(monkeypatch: pytest.MonkeyPatch) -> list[Widget]:
    """Return every control in the order of its creation."""
    made: list[Widget] = []
    monkeypatch.setattr(Widget, "_widget_construction_callback", staticmethod(made.append))
    return made


def asked(folder: Path, question: Any = WHO, choices: Any = (), **more: Any) -> Prediction:
    """Return a question whose answer is stored in a folder."""
    return Prediction(question_of(question, choices, **more), Memory(folder))


@pytest.mark.parametrize(
    ("kind", "choices", "answer", "told"),
    [
        ("choice", CHOICES, "nobody", "nobody"),
        ("order", CHOICES, ("n2", "nobody", "n1"), "n2 → nobody → n1"),
        ("number", (), 1_300, "1,300 ms"),
        ("words", (), "the <quickest>", "the &lt;quickest&gt;"),
    ],
)
def test_an_answer_of_each_kind_is_there_the_next_day(
    tmp_path: Path, kind: Kind, choices: Any, answer: Any, told: str
) -> None:
    """If the cell runs again, it starts with the stored answer in its original form."""
    asked(
        tmp_path, choices=choices, kind=kind, unit="ms" if kind == "number" else ""
    ).answer = answer
    again = asked(tmp_path, choices=choices, kind=kind, unit="ms" if kind == "number" else "")
    assert again.answer == answer
    assert told in again._repr_html_()


def test_without_an_answer_only_what_happened_is_told(tmp_path: Path) -> None:
    """Without an answer, only the result is shown."""
    guess = asked(tmp_path, choices=CHOICES)
    assert repr(guess.compare("n1")) == "What happened: n1"
    guess.answer = "nobody"
    assert repr(lessons.compare(guess, "n1")) == "You predicted: nobody; What happened: n1"


def test_an_answer_is_told_in_the_readers_language(tmp_path: Path) -> None:
    """An answer that was given in English is shown in Chinese on request, and so is the result."""
    guess = asked(tmp_path, choices=CHOICES)
    guess.answer = "nobody"
    with using_language("zh"):
        assert repr(guess.compare("nobody")) == "你的预测: 没有人; 实际结果: 没有人"


def test_a_damaged_or_foreign_file_is_no_answer(tmp_path: Path) -> None:
    """A file that cannot be read, or does not match the question any more, is ignored."""
    for text in ("{broken", "[]", '{"Who leads?": "n9"}', '{"Who leads?": ["n1"]}', "\ufffe"):
        (tmp_path / FILE).write_text(text, encoding="utf-8")
        assert asked(tmp_path, choices=CHOICES).answer is None


def test_a_folder_that_takes_no_file_does_not_stop_the_lesson(tmp_path: Path) -> None:
    """The answer is kept as long as the notebook runs."""
    guess = asked(tmp_path / "none" / "such", choices=CHOICES)
    guess.answer = "n1"
    assert guess.answer == "n1"


@pytest.mark.parametrize(
    "given",
    [
        {"choices": ["one"]},
        {"choices": ["n1", "n1"]},
        {"kind": "order"},
        {"choices": CHOICES, "kind": "number"},
    ],
)
def test_a_question_that_cannot_be_answered_is_refused(given: dict[str, Any]) -> None:
    """An invalid question raises an error for the author."""
    with pytest.raises(PredictionError, match=r"expected|cannot have choices"):
        question_of(WHO, **given)


def test_what_is_no_answer_is_refused(tmp_path: Path) -> None:
    """An answer set from Python must also be one of the choices."""
    with pytest.raises(PredictionError, match="expected one of nobody, n1, n2"):
        asked(tmp_path, choices=CHOICES).answer = "n3"


def test_every_control_answers(tmp_path: Path, controls: list[Widget]) -> None:
    """Clicks, numbers and text reach the prediction; text that is not a number is reported."""
    choice, number, words = (
        asked(tmp_path, choices=CHOICES),
        asked(tmp_path, "How long?", kind="number"),
        asked(tmp_path, "Why?"),
    )
    for prediction in (choice, number, words):
        ask(prediction)
    next(each for each in controls if isinstance(each, RadioButtons)).value = "n2"
    box = next(
        each for each in controls if isinstance(each, Text) and not isinstance(each, Textarea)
    )
    box.value = "1,300"
    next(each for each in controls if isinstance(each, Textarea)).value = " silence "
    assert (choice.answer, number.answer, words.answer) == ("n2", 1_300, "silence")
    box.value = "long"
    assert number.answer is None
    assert any("not a number" in each.description for each in controls if isinstance(each, Button))


def test_an_order_is_clicked(tmp_path: Path, controls: list[Widget]) -> None:
    """The first click sets the first position, and the order can be reset."""
    guess = asked(tmp_path, choices=["a", "b"], kind="order")
    ask(guess)
    first, second, again = (each for each in controls if isinstance(each, Button))
    second.click()
    assert repr(guess).endswith("nothing yet")
    first.click()
    assert repr(guess).endswith("b → a")
    assert [first.description, second.description] == ["2. a", "1. b"]
    again.click()
    assert repr(guess).endswith("nothing yet")
    assert not first.disabled


def test_a_new_answer_replaces_only_its_own(tmp_path: Path) -> None:
    """Zero is an answer, and None deletes one."""
    for question, answer in (("A?", 5), ("A?", 0), ("B?", 1), ("B?", None)):
        asked(tmp_path, question, kind="number").answer = answer
    assert asked(tmp_path, "B?", kind="number").answer is None
    guess = asked(tmp_path, "A?", kind="number", unit="ms")
    assert repr(guess.compare(1200)) == "You predicted: 0 ms; What happened: 1,200 ms"


@pytest.mark.parametrize("order", [("a",), ("a", "a"), ("a", "b", "a"), ("a", "c")])
def test_an_order_has_each_choice_once(tmp_path: Path, order: tuple[str, ...]) -> None:
    """Anything else is refused."""
    with pytest.raises(PredictionError, match="all of a, b"):
        asked(tmp_path, choices=["a", "b"], kind="order").answer = order
