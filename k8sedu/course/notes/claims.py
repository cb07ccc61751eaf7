"""A sentence of a learner's notes, and the run that confirms it, corrects it, or answers its
question.

A run is a piece of Python with its output, as in a doctest. So the page can show both without
running code, and a test runs them all. There is a run for every sentence.
"""

from inspect import cleandoc
from typing import NamedTuple

from k8sedu.language import Words

RIGHT = "right"
CORRECTED = "corrected"
ANSWERED = "answered"


class Claim(NamedTuple):
    """One sentence, or one open question."""

    says: Words
    """The part of the sentence that you can search for in the notes."""
    verdict: str
    lesson: str
    """The lesson that explains the sentence, by the lesson's name in the syllabus."""
    answer: Words
    run: str


class Chapter(NamedTuple):
    """The sentences under one heading."""

    title: Words
    begin: str
    """The code that precedes each run in the chapter."""
    claims: tuple[Claim, ...]


def example(text: str) -> str:
    """Return a run without the indentation that it has in the source file.

    >>> example("    1 + 1    ")
    '1 + 1'
    """
    return cleandoc(text).strip()
