"""A hint appears only for a mistake that it describes, wherever a student reads it."""

from collections.abc import Callable
from typing import Any

import pytest
from support.answer_mutants import faults_of

from k8sedu.homework import Exam, Rule, check, earned
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.blame import select_hint
from k8sedu.homework.reports import feedback, visible
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import grade_answers, reference
from tests.homework.shipped.core_mistakes import FORESEEN, NEAR_MISSES, UNFORESEEN

CORE = load(find("core"))
MISTAKES = FORESEEN | UNFORESEEN


def write_answer(name: str) -> str:
    mistake = MISTAKES[name]
    return mistake.apply_to(reference(CORE)[mistake.question])


@pytest.mark.parametrize("name", sorted(MISTAKES.keys() - NEAR_MISSES))
def test_only_a_foreseen_mistake_gets_the_hint(name: str) -> None:
    """Every one of these answers fails a check."""
    first_fault, *_ = faults_of(CORE, MISTAKES[name].question, write_answer(name)).values()
    assert bool(select_hint(first_fault, "a hint")) == (name in FORESEEN)


def test_the_terminal_and_the_feedback_show_the_input_without_the_hint() -> None:
    """The foreseen mistake in the same notebook keeps its hint."""
    names = ("sides count from 1", "env has no sleep", "a deleted value stays")
    result = grade_answers(CORE, {MISTAKES[name].question: write_answer(name) for name in names})
    terminal = "\n".join(line for question in result.questions for line in visible.lines(question))
    for text in (terminal, feedback.page(CORE, result)):
        assert "for size = 3, sides = [3], gave 1, expected 0" in text
        assert text.count("Hint: ") == text.count("Hint: does a read that is") == 1


@pytest.mark.parametrize(
    ("answer", "has_hint"),
    [(lambda size: size // 2, True), (lambda size: size, False), (str, False), (len, False)],
)
def test_a_rule_can_say_what_its_hint_explains(answer: Callable[..., Any], has_hint: bool) -> None:
    """A value on which the author's function fails still gets its input in the notebook."""
    rule = Rule(
        "a quorum",
        lambda _: (4,),
        "half is too few",
        explains=lambda yours, size: yours <= size / 2,
    )
    check(Exam(lambda size: size // 2 + 1, {"quorum": rule}).checks(), lambda: answer)
    report = earned("q1", 1).report
    for text in (repr(report), report._repr_html_()):
        assert "for size = 4" in text
        assert ("half is too few" in text) == has_hint
