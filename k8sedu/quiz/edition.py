"""An edition: the variants of a quiz in one language, with the words that all formats share."""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.language import Words, localize
from k8sedu.quiz.model import Choice, Question, Text, Topic, Variant
from k8sedu.quiz.sheet_codes import list_coded_words
from k8sedu.sim.seeds import derive

CORRECT = Words("Correct. {}", "正确。{}")
NOT_QUITE = Words("Not quite. {}", "不太对。{}")
VARIANT = Words("Variant {}", "第 {} 卷")
QUESTION = Words("Question {}", "第 {} 题")
SET = Words("Set {}", "编号 {}")


class Entry(NamedTuple):
    """One question of one variant. `number` counts the variants from 1, and `section` from 0."""

    number: int
    variant: Variant
    question: Question
    section: int = 0


class Edition(NamedTuple):
    """A quiz in one language: the input for writing a PDF, Moodle or Canvas file."""

    topic: Topic
    variants: tuple[Variant, ...]
    seed: int
    language: str

    @property
    def code(self) -> str:
        """Six characters that identify the seed and the topic. Students may see them, because they
        are too few to reveal the seed.
        """
        return f"{derive(self.seed, 'code 2', self.topic.name) >> 40:06X}"

    @property
    def title(self) -> str:
        """The topic and the code, which keeps two quizzes on one topic apart."""
        return f"{self.translate(self.topic.title)} {self.code}"

    def sheet_code(self, variant: Variant) -> str:
        """Return the code that tells which sheet and key belong together. It depends on everything
        that the sheet asks, because another release may draw other questions from the same seed.
        It is the same in both languages, and for any number of variants.
        """
        words = list_coded_words(variant, self.topic)
        return f"{self.code}-{derive(self.seed, 'sheet', *words) >> 48:04X}"

    def translate(self, text: Text, *values: object) -> str:
        """Return a text in this language. With `values`, it is a template."""
        translation = localize(text, self.language)
        return translation.format(*values) if values else translation

    def feedback(self, choice: Choice) -> str:
        """Return the reply to a student who has picked a choice."""
        return self.translate(
            CORRECT if choice.is_right else NOT_QUITE, self.translate(choice.reason)
        )

    def pools(self) -> Iterator[tuple[int, list[Entry]]]:
        """Yield the number of each question, from 1, with all its variants."""
        rows = [_list_entries(number, variant) for number, variant in enumerate(self.variants, 1)]
        for number, column in enumerate(zip(*rows, strict=False), 1):
            yield number, list(column)


def _list_entries(number: int, variant: Variant) -> Iterator[Entry]:
    for index, section in enumerate(variant.sections):
        yield from (Entry(number, section, question, index) for question in section.questions)
