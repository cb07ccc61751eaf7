"""Deriving the grades of a class takes time in proportion to its size."""

from functools import partial

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu.homework.marking.results import CheckResult, ManualResult, QuestionResult, Result
from k8sedu.homework.record import decisions
from k8sedu.homework.record.facts import (
    WHOLE_CLASS,
    Attempt,
    Facts,
    LateRule,
    Matter,
    Policy,
    Verdict,
)
from k8sedu.homework.record.grades import derive_grades
from k8sedu.homework.record.moments import read_moment
from k8sedu.homework.record.table import format_table

pytestmark = pytest.mark.bench

STUDENTS = 300
IN_SMALL = {"STUDENTS": 3}


def record_term(size: int) -> Facts:
    """Each student has submitted twice, and has an extension, written points and an override."""
    students = tuple(f"s{number}" for number in range(size))
    rule = LateRule(due=read_moment("2026-12-01"), zone="Europe/Berlin", per_day=10)
    facts = Facts([Policy(assignment="core", students=students, late_rule=rule)])
    checks = (CheckResult("a rule", hidden=False, points=1, max=1),) * 6
    questions = [QuestionResult(f"q{number}", "", 6, checks) for number in range(8)]
    questions.append(QuestionResult("q9", "", 4, manual=(ManualResult("q9-why", 4, "Because."),)))
    signature = decisions.Signature(why="agreed")
    for student in students:
        for day in ("2026-12-01", "2026-12-04"):
            code = tuple((question.id, f"{student}_{question.id} = 1") for question in questions)
            result = Result(
                student, "core", "", "graded", tuple(questions), submission=day, code=code
            )
            facts.add(Attempt(student=student, digest=day, submitted=read_moment(day)))
            facts.add(Verdict(student=student, result=result))
        decisions.set_date(facts, student, Matter.EXTENSION, read_moment("2026-12-03"), signature)
        for name in ("q1", "q9-why"):
            target = decisions.find_target(decisions.list_targets(result), name, student)
            decisions.set_points(facts, student, target, 4, signature)
    decisions.set_points(facts, WHOLE_CLASS, decisions.BONUS_TARGET, 1, signature)
    return facts


def write_table(facts: Facts) -> None:
    table = format_table(grade.result for grade in derive_grades(facts))
    assert table.count(f",{50 * 0.9 + 1},0,graded,") == len(facts.policy.students)


def test_ten_times_the_students_take_ten_times_as_long(expect: Expect) -> None:
    """The work is the derivation of all grades from the facts, and their table."""
    small = partial(write_table, record_term(STUDENTS))
    large = partial(write_table, record_term(10 * STUDENTS))

    def measure() -> float:
        return in_units(large) / (sum(in_units(small) for _ in range(10)) / 10)

    expect(measure, {"deriving the grades of 3,000 students / 300": Target(goal=12, bound=12)})
