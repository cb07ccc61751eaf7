"""Faults and flags: sentences for people, each with a kind for the program.

Grading decides by the kind, never by the words, which change between releases and languages, and
may come from a student. A remark is a string, so tables and pages print it like any other text.

>>> fault = Remark("nothing was submitted", Kind.NOT_SUBMITTED)
>>> kind_of(fault) is Kind.NOT_SUBMITTED, kind_of("nothing.ipynb is empty") is Kind.OTHER
(True, True)
"""

from collections.abc import Iterable
from enum import StrEnum, auto
from typing import Self


class Kind(StrEnum):
    """What a remark reports. Results store these names, so they never change."""

    OTHER = auto()
    """A remark that only people read, such as the reason why an answer is wrong. As a flag, it
    unsettles the grade (`marking.doubts`).
    """

    # Faults of a check.
    NOT_CHECKED = auto()
    """The grader could not find out whether the answer is right."""
    TIMEOUT = auto()
    """The answer used up its own time, so it is wrong."""
    UNANSWERED = auto()
    UNEARNED = auto()
    """The answer passes this check, but another check has taken the points."""
    BLOCKED = auto()
    """The check fails only because of a mistake for which another check is blamed."""
    UNFORESEEN = auto()
    """The answer is wrong, but nothing shows that the subject of this check is the cause."""
    MALFORMED = auto()
    """The inputs of one rule make a function raise an error, or return the wrong type."""

    # Faults of a submission.
    NOT_SUBMITTED = auto()
    UNKNOWN_SENDER = auto()
    """The sender is not in the class list, or could be one of several students."""

    # Flags for the grader.
    NOTE = auto()
    """Nothing that a grader could decide depends on it."""
    OTHER_OWNER = auto()
    POSSIBLE_GROUP = auto()
    COPY = auto()
    """The answers may come from the solutions, or from the model that checks them."""
    UNUSED_FILE = auto()
    OTHER_FILES = auto()
    """Files beside the notebook may have answers."""
    MISSING_QUESTION = auto()
    BROKEN_TEST = auto()
    DIFFERS_AT_HOME = auto()
    """The same code may pass on the student's own machine."""
    INHERITED_TIME = auto()
    LATE_WITHOUT_TIME = auto()
    DRAFT = auto()
    WITHDRAWN = auto()
    OTHER_EDITION = auto()
    OTHER_DOWNLOAD = auto()
    BUSY_MACHINE = auto()
    """An earlier release has promised to grade the notebook again."""
    INVALID_PARAMETERS = auto()
    SANDBOX_LACKS_FEATURE = auto()


class Remark(str):
    """A sentence with its kind. String methods return plain text; `reword` keeps the kind."""

    __slots__ = ("kind", "questions")
    kind: Kind
    questions: tuple[str, ...]
    """The questions that a flag concerns; none if it concerns the whole notebook."""

    def __new__(cls, text: str, kind: Kind = Kind.OTHER, questions: Iterable[str] = ()) -> Self:
        """Create a remark."""
        remark = super().__new__(cls, text)
        remark.kind = kind
        remark.questions = tuple(questions)
        return remark


def kind_of(text: str) -> Kind:
    """Return the kind of a fault or a flag."""
    return text.kind if isinstance(text, Remark) else Kind.OTHER


def questions_of(text: str) -> tuple[str, ...]:
    """Return the questions to which a flag is limited."""
    return text.questions if isinstance(text, Remark) else ()


def as_remark(text: str) -> Remark:
    """Return a fault or a flag as a remark, even if it is plain text."""
    return Remark(text, kind_of(text), questions_of(text))


def reword(remark: str, text: str) -> str:
    """Return `text` with the kind of `remark`."""
    return Remark(text, remark.kind, remark.questions) if isinstance(remark, Remark) else text
