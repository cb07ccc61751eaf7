"""What a quiz is made of: topics, variants, questions and choices, as values in both languages.

A variant is one situation with a few questions about it. All variants of a topic ask the same kinds
of question, in the same order and with the same traps. Moodle and Canvas draw a variant for
each question separately, so a question may refer to its situation, but never to another question.

A text is plain, except that a part between backticks is code.

Left out: questions with several right choices, and answers in free text.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from random import Random
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.language import LANGUAGES, Words, localize, plural
from k8sedu.stage.scenes.scene import Scene

type Text = str | Words
"""A text in both languages; a `str` is the same in both."""

CHOICES = 4
FIGURE_WIDTH = 590.0
"""The width of a figure in px. On paper, its letters of 13 px are then about 9 pt."""


class QuizError(K8sEduError, ValueError):
    """Raised for a quiz that cannot be made or written."""


class UnsuitableError(QuizError):
    """Raised by a topic for a situation that makes a poor question. The topic then draws again."""


@dataclass(frozen=True, slots=True)
class Choice:
    """One answer to choose from.

    Args:
        text: what the student reads.
        reason: why it is right, or which misconception leads to it and what is true instead. The
            writers put "Correct." or "Not quite." before it.
        value: the answer as a value, such as a number, for programs and tests.
    """

    text: Text
    reason: Words
    value: Any = None
    is_right: bool = field(default=False, kw_only=True)


@dataclass(frozen=True, slots=True)
class Question:
    """A question with exactly one right choice. `kind` is its name in every variant.

    Args:
        mistakes: what misconceptions lead to. The first is the trap, which every variant offers.
        slips: near misses, such as a miscount, that keep the right choice from standing out.
    """

    kind: str
    text: Words
    choices: tuple[Choice, ...]
    mistakes: tuple[Choice, ...] = field(default=(), repr=False)
    slips: tuple[Choice, ...] = field(default=(), repr=False)

    @property
    def right(self) -> Choice:
        """The right choice."""
        return next(choice for choice in self.choices if choice.is_right)

    @property
    def letter(self) -> str:
        """The letter of the right choice, from "A"."""
        return chr(ord("A") + self.choices.index(self.right))


@dataclass(frozen=True, slots=True, kw_only=True)
class Variant:
    """One situation and its questions.

    Args:
        situation: the text above the figure; a line break starts a new paragraph.
        figure: the situation as a picture. Only its `shapes`, `width` and `height` are used.
        description: everything that the figure shows, in words, for a student who cannot see it.
        listing: commands or a manifest, shown line by line below the situation.
        facts: the values from which the topic made the variant, for programs and tests.
        parts: in an exam on several topics, a variant of each. `questions` then has all their
            questions, and the other fields are those of the first part.
    """

    situation: Words
    figure: Scene
    description: Words
    questions: tuple[Question, ...]
    listing: Text = ""
    facts: Any = None
    parts: tuple[Variant, ...] = ()

    @property
    def sections(self) -> tuple[Variant, ...]:
        """Each situation with its own questions: the parts, or else this variant."""
        return self.parts or (self,)


@dataclass(frozen=True, slots=True)
class Topic:
    """A subject for quizzes. `draw` makes one variant, using only the generator that it gets."""

    name: str
    title: Words
    draw: Callable[[Random], Variant]
    parts: tuple[Topic, ...] = ()
    """The topics that this one combines."""


def question(kind: str, text: Words, *, right: Choice, wrong: Iterable[Choice]) -> Question:
    """Return a question with the right choice, then the first three wrong ones that differ from it
    and from each other. The quiz decides the order in which students see them.

    Raises:
        UnsuitableError: in this situation, too many misconceptions lead to the same answer.

    >>> why = Words("Because.", "因为。")
    >>> wrong = [Choice(text, why) for text in "32145"]
    >>> asked = question("sum", Words("1 + 1?", "1 + 1？"), right=Choice("2", why), wrong=wrong)
    >>> [choice.text for choice in asked.choices], asked.letter
    (['2', '3', '1', '4'], 'A')
    """
    choices = [Choice(right.text, right.reason, right.value, is_right=True)]
    for choice in wrong:
        if not any(_has_same_text(choice, other) for other in choices):
            choices.append(choice)
        if len(choices) == CHOICES:
            return Question(kind, text, tuple(choices))
    raise UnsuitableError(
        f"the question {kind!r} has {plural(len(choices), 'choice')}, expected {CHOICES}"
    )


def sample_around_answer(random: Random, right: Choice, wrong: Iterable[Choice]) -> list[Choice]:
    """Return three of the wrong choices, all with numbers as values, so that the right one is as
    likely to be the smallest of the four as the largest. Of equal values, the first one counts.

    Raises:
        UnsuitableError: fewer than three values are wrong.

    >>> why = Words("Because.", "因为。")
    >>> numbers = [Choice(str(value), why, value) for value in range(1, 8)]
    >>> picks = [sample_around_answer(Random(seed), numbers[3], numbers) for seed in range(20)]
    >>> sorted({sum(choice.value < 4 for choice in pick) for pick in picks})
    [0, 1, 2, 3]
    """
    by_value = {choice.value: choice for choice in reversed(list(wrong))}
    below = [choice for value, choice in by_value.items() if value < right.value]
    above = [choice for value, choice in by_value.items() if value > right.value]
    needed = CHOICES - 1
    if len(below) + len(above) < needed:
        raise UnsuitableError(f"fewer than {needed} values differ from {right.value}")
    below_count = random.randint(max(0, needed - len(above)), min(needed, len(below)))
    return random.sample(below, below_count) + random.sample(above, needed - below_count)


def _has_same_text(choice: Choice, other: Choice) -> bool:
    return any(localize(choice.text, code) == localize(other.text, code) for code in LANGUAGES)
