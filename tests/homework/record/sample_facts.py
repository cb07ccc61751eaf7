"""The facts of a small class, written down without running a notebook."""

from dataclasses import replace

from k8sedu.homework.marking.results import CheckResult, ManualResult, QuestionResult, Result
from k8sedu.homework.record import decisions
from k8sedu.homework.record.decisions import Signature
from k8sedu.homework.record.facts import Attempt, Facts, LateRule, Policy, Verdict
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.moments import Moment

AGREED = Signature("agreed", "tina")
TEAM = {"team": ("ada", "bob")}


def noon(day):
    return Moment(f"2026-11-{day:02}T12:00:00+00:00")


LATE_RULE = LateRule(due=noon(2), per_day=10)


def make_result(student="ada", *, answer="Majorities overlap.", written_max=4, **fields):
    """Return a result with 6 of 10 points for q1, and the ungraded answer `why` in q2."""
    checks = (
        CheckResult("odd", hidden=False, points=6, max=6),
        CheckResult("even", hidden=True, points=0, max=4, fault="gave 2, expected 3"),
    )
    questions = (
        QuestionResult("q1", "Quorum", 10, checks),
        QuestionResult(
            "q2", "Why", written_max, manual=(ManualResult("why", written_max, answer),)
        ),
    )
    result = Result(student, "quorum", "first", "graded", questions, max=10 + written_max)
    return result._replace(**fields)


def make_class(**policy):
    """Return a record whose only fact, number 1, is the policy."""
    return Facts([Policy(assignment="quorum", students=("ada", "bob"), **policy)])


def change_policy(facts, **changes):
    facts.add(replace(facts.policy, **changes))


def make_attempt(digest="a", day=None, **fields):
    usual = {"student": "ada", "folder": "inbox", "submitted": day and noon(day)}
    return Attempt(digest=digest, **usual | fields)


def add_graded(facts, digest="a", day=1, **fields):
    """Record a notebook of Ada's, and a verdict for each member of her group."""
    facts.add(make_attempt(digest, day))
    for student in facts.team_of("ada"):
        facts.add(
            Verdict(student=student, result=make_result(student, submission=digest, **fields))
        )


def decide(facts, student, name, points, signature=AGREED, **options):
    target = decisions.find_target(decisions.list_targets(make_result()), name, student)
    return decisions.set_points(facts, student, target, points, signature, **options)


def withdraw(facts, number):
    decisions.withdraw(facts, [decisions.find_withdrawable(facts, number)], AGREED)


def result_of(facts, student="ada"):
    return derive_grade(facts, student).result
