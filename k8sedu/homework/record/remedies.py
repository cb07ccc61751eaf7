"""A reason to doubt a grade, and what a grader can do about it."""

from enum import Enum
from typing import NamedTuple

from k8sedu.homework.marking.doubts import Topic
from k8sedu.homework.submissions.times import USE_ENGLISH


class Remedy(Enum):
    """What removes a conflict. `{table}` is the table of grades."""

    DOWNLOAD = (
        "to bring both up to date: download the platform's table and then the submissions again, and"
        " run `collect` and `grade` with that table as --students"
    )
    TIME = (
        "to give the graded notebook its time: k8sedu homework grade -o {table}"
        " --handed-in STUDENT DATE"
    )
    DATES = "to apply the dates of a class list: k8sedu homework grade -o {table} --students LIST"
    DEADLINE = "to remove an extension: k8sedu homework grade -o {table} --extension STUDENT class"
    LANGUAGE = f"to get readable dates: {USE_ENGLISH}"
    GROUPS = "to correct the groups: k8sedu homework grade -o {table} --groups TABLE"
    SENDERS = (
        "to record the senders: run `collect` on the original download again, with the right groups,"
        " and grade the new folder"
    )
    GRADING = (
        "to run the checks, pass a folder with the notebook: k8sedu homework grade DIR -o {table}"
    )
    OVERRIDE = (
        "to give other points, before you accept them: k8sedu homework manual set {table} STUDENT"
        " QUESTION POINTS --why REASON"
    )
    WITHDRAWAL = "to leave out a submission: k8sedu homework manual withdraw {table} NUMBER"
    REJECTION = "to leave out the notebook that counts now"
    RENAMING = "to give a file to its student: rename it to the student's id, and grade its folder"
    REPAIR = "to grade a repaired or newer file instead: k8sedu homework grade DIR -o {table}"


class Conflict(NamedTuple):
    """A reason to doubt the attempt that counts."""

    topic: Topic
    subject: str
    """What identifies the conflict, whatever its wording. A grader's acceptance stores it."""
    reason: str
    remedies: tuple[Remedy, ...]
