"""Tests for the forms of questions, and for the replies that the browser chooses."""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from support.needs import path_of

from k8sedu.course.steps import card
from k8sedu.course.steps.forms import StepError, form_of, substitute_values

CHOICE = "How many?\n\n( ) three\n    Three is too many.\n(x) none\n    That is why.\n"
ORDER = """In which order?

1. create
2. choose a node
3. start

right: That is why.
2 < 1: The record comes first.
3 < 2: It needs a node.
"""
NUMBER = "How long?\n\n= 600 to 700 ms\n\nright: That is why.\nless: Longer.\nmore: Shorter.\n"


@pytest.mark.parametrize(
    "text",
    [
        "Which?\n( ) one\n( ) two",
        "Which?\n(x) one",
        "Which?\n(x) one\n(x) two",
        "In which order?\n1. a\n2. b",
        "How many?\n= a few",
        "Which?\n(x) one\n( ) two\n= 3",
        "Where?\nplaces: here, there\nit -> nowhere",
    ],
)
def test_a_question_without_one_right_answer_is_refused(text: str) -> None:
    """An error tells the author in one sentence what is missing."""
    with pytest.raises(StepError, match=r"expected|not a number|mixes answer types|is not one of"):
        form_of(text)


def test_an_order_begins_with_a_wrong_one() -> None:
    """The order that the reader sees first is wrong, so it does not reveal the answer."""
    assert form_of(ORDER)["shown"] != [0, 1, 2]


def test_values_of_a_run_are_text() -> None:
    """A Pod's name cannot become HTML, and large numbers are easy to read."""
    form = {"reply": "{name}: {lost} lost, {other}"}
    assert substitute_values(form, {"name": "<b>", "lost": 7040}) == {
        "reply": "&lt;b&gt;: 7,040 lost, {other}"
    }


@pytest.mark.needs("node")
@pytest.mark.parametrize(
    ("text", "answer", "is_right", "reply"),
    [
        (CHOICE, 0, False, "Three is too many."),
        (CHOICE, 1, True, "That is why."),
        (ORDER, [0, 1, 2], True, "That is why."),
        (ORDER, [1, 0, 2], False, "The record comes first."),
        (ORDER, [0, 2, 1], False, "It needs a node."),
        (NUMBER, 650, True, "That is why."),
        (NUMBER, 10, False, "Longer."),
        (NUMBER, 9000, False, "Shorter."),
    ],
)
def test_each_answer_gets_its_reply(
    text: str, answer: Any, is_right: bool, reply: str, tmp_path: Path
) -> None:
    """The browser chooses the reply with the rules of the form."""
    node = path_of("node")
    module = tmp_path / "card.mjs"
    module.write_text(f"{card._bundle_script()}\nexport {{ replyTo }};", encoding="utf-8")
    call = f"replyTo({json.dumps(form_of(text))}, {json.dumps(answer)})"
    script = (
        f"import {{ replyTo }} from {json.dumps(str(module))}; console.log(JSON.stringify({call}))"
    )
    run = subprocess.run(
        [node, "--input-type=module", "-e", script], capture_output=True, text=True, check=True
    )
    assert json.loads(run.stdout) == [is_right, f"<p>{reply}</p>"]


@pytest.mark.parametrize(
    ("mark", "reply", "shown"),
    [
        ("(x)", "Right.", ""),
        ("(x)", "Correct. It has a majority.", "<p>It has a majority.</p>"),
        ("(x)", "对。它有多数票。", "<p>它有多数票。</p>"),
        ("(x)", "对象还在。", "<p>对象还在。</p>"),
        ("(x)", "Right after the crash.", "<p>Right after the crash.</p>"),
        ("( )", "Not quite. It crashed.", "<p>It crashed.</p>"),
        ("( )", "Right, but only for reads.", "<p>Right, but only for reads.</p>"),
    ],
)
def test_a_reply_does_not_repeat_the_verdict(mark: str, reply: str, shown: str) -> None:
    """The card writes Correct or Not quite itself."""
    other = "( )" if mark == "(x)" else "(x)"
    form = form_of(f"Who?\n\n{mark} n1\n    {reply}\n{other} n2")
    assert form["choices"][0]["reply"] == shown
