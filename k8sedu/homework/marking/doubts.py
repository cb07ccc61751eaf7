"""Decide which remarks could change a student's points. Each of those leaves the grade unsettled.

A remark is a *doubt* unless its kind is listed as harmless, so a new remark is never overlooked.
It stops being one when no decision on it could change the points any more.

>>> from k8sedu.homework.remarks import Remark
>>> topic_of(Remark("has the markers", Kind.COPY)), topic_of("something new")
(<Topic.COPY: 'copy'>, <Topic.OTHER: 'other'>)
"""

from collections.abc import Iterator
from enum import StrEnum, auto

from k8sedu.homework.marking.older_remarks import infer_kind
from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.remarks import Kind, kind_of, questions_of


class Topic(StrEnum):
    """A kind of doubt, as graders name it in `manual settle --kind`."""

    OWNER = auto()
    COPY = auto()
    FILE = auto()
    RESUBMISSION = auto()
    ORDER = auto()
    TIME = auto()
    PLATFORM = auto()
    GROUP = auto()
    QUESTION = auto()
    TEST = auto()
    EDITION = auto()
    SANDBOX = auto()
    UPGRADE = auto()
    UNCHECKED = auto()
    DECISION = auto()
    OTHER = auto()


TOPICS = {
    Kind.OTHER_OWNER: Topic.OWNER,
    Kind.UNKNOWN_SENDER: Topic.OWNER,
    Kind.COPY: Topic.COPY,
    Kind.UNUSED_FILE: Topic.FILE,
    Kind.OTHER_FILES: Topic.FILE,
    Kind.BROKEN_TEST: Topic.TEST,
    Kind.DRAFT: Topic.PLATFORM,
    Kind.INHERITED_TIME: Topic.TIME,
    Kind.MISSING_QUESTION: Topic.QUESTION,
    Kind.OTHER_EDITION: Topic.EDITION,
    Kind.INVALID_PARAMETERS: Topic.EDITION,
    Kind.DIFFERS_AT_HOME: Topic.SANDBOX,
    Kind.SANDBOX_LACKS_FEATURE: Topic.SANDBOX,
}
HARMLESS = {
    Kind.NOTE,
    Kind.WITHDRAWN,
    Kind.OTHER_DOWNLOAD,
    Kind.BUSY_MACHINE,
    # These matter only together with other facts, which `record.conflicts` compares.
    Kind.LATE_WITHOUT_TIME,
    Kind.POSSIBLE_GROUP,
}


def topic_of(flag: str) -> Topic:
    """Return the kind of doubt that a flag raises."""
    return TOPICS.get(kind_of(flag), Topic.OTHER)


def list_doubtful_flags(result: Result) -> Iterator[str]:
    """Yield the flags that could still change the points. A person's points for a question replace
    whatever its checks say.
    """
    for flag in result.flags:
        # The remarks on a download of an earlier release stay in the record, without their kinds.
        if kind_of(flag) in HARMLESS or infer_kind(flag) is Kind.NOTE:
            continue
        names = questions_of(flag)
        questions = [
            question
            for question in result.questions
            if not question.hand and (question.id in names or not names)
        ]
        if any(_could_change(flag, question) for question in questions):
            yield flag


def _could_change(flag: str, question: QuestionResult) -> bool:
    """Some causes can only have cost points, so they do not matter if none were lost."""
    if topic_of(flag) is Topic.SANDBOX:
        return has_wrong_answer(question)
    if topic_of(flag) is Topic.QUESTION:
        return question.points < question.max
    if kind_of(flag) is Kind.OTHER_FILES:
        is_unanswered = Kind.UNANSWERED in (kind_of(check.fault) for check in question.checks)
        return is_unanswered or any(answer.points != answer.max for answer in question.manual)
    return True


def has_wrong_answer(question: QuestionResult) -> bool:
    """Return True if a check fails although the student has answered."""
    return any(
        check.fault and kind_of(check.fault) is not Kind.UNANSWERED for check in question.checks
    )
