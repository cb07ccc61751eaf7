"""The score of an exam, with partial credit.

A condition that fails if the student does nothing is a goal. Each goal earns an equal share of the
task. The other conditions earn nothing, but each one that the student breaks costs one share.

Source: docs.linuxfoundation.org/tc-docs/certification/faq-cka-ckad-cks (the pass mark).
"""

from collections.abc import Sequence
from fractions import Fraction
from itertools import zip_longest
from typing import NamedTuple

from k8sedu.kube.practice.judge import Verdict
from k8sedu.kube.practice.served import Work
from k8sedu.kube.practice.task import Task

PASS_MARK = 66
"""The percentage with which a candidate passes the CKA or the CKAD."""


class Score(NamedTuple):
    """The result of one task. Its `credit` is between 0 and 1."""

    name: str
    task: Task
    credit: Fraction


def credit(holds: Sequence[bool], untouched: Sequence[bool]) -> Fraction:
    """Return the part of a task that a student has earned.

    Args:
        holds: whether each condition holds after the student's work.
        untouched: whether each condition holds if the student does nothing.

    >>> credit([True, False, True], untouched=[False, False, True])
    Fraction(1, 2)
    """
    goals = untouched.count(False)
    if not goals:
        return Fraction(0)
    return Fraction(max(goals - holds.count(False), 0), goals)


class Grade(NamedTuple):
    """The result of each condition, and whether each one holds if the student does nothing."""

    verdict: Verdict
    untouched: Sequence[bool]

    @property
    def credit(self) -> Fraction:
        """The part of the task that the student has earned."""
        return credit(_check_conditions(self.verdict), self.untouched)

    @property
    def shares(self) -> list[str]:
        """What each condition has earned or cost; see `shares`."""
        return shares(_check_conditions(self.verdict), self.untouched)


def shares(holds: Sequence[bool], untouched: Sequence[bool]) -> list[str]:
    """Return what each condition has earned or cost. The arguments are those of `credit`.

    >>> shares([True, False, True, False], untouched=[False, False, True])
    ['+1/2', '0/2', '', '-1/2']
    """
    goals = untouched.count(False)
    marks = []
    # A verdict lists a ground rule only if it is broken, after the task's own conditions.
    for is_met, was_met in zip_longest(holds, untouched, fillvalue=True):
        if was_met:
            marks.append("" if is_met else f"-1/{goals}")
        else:
            marks.append(f"+1/{goals}" if is_met else f"0/{goals}")
    return marks[: len(holds)]


def grade_work(work: Work) -> Grade:
    """Judge a student's work, and the same task without any work."""
    verdict = work.judged()
    if not work.lines and work.folder is None:
        return Grade(verdict, _check_conditions(verdict))
    return Grade(verdict, _check_conditions(work._replace(lines=(), folder=None).judged()))


def points(scores: Sequence[Score]) -> Fraction:
    """Return the points that some tasks have earned. A task has one point for each minute."""
    return sum((score.credit * score.task.minutes for score in scores), Fraction(0))


def percent(scores: Sequence[Score]) -> int:
    """Return the total of some tasks, each weighted by its minutes. The result is rounded down, so
    that a failed exam never shows the pass mark.
    """
    return int(100 * points(scores) / sum(score.task.minutes for score in scores))


def _check_conditions(verdict: Verdict) -> list[bool]:
    return [problem is None for _, problem in verdict.problems]
