"""Log each change of a student's points, for the columns `change` and `changed`."""

from collections.abc import Collection, Iterator, Sequence

from k8sedu.homework.marking.results import Change, Result
from k8sedu.homework.record.facts import (
    WHOLE_CLASS,
    Attempt,
    Decision,
    Fact,
    Facts,
    Total,
    Verdict,
    Withdrawal,
)
from k8sedu.homework.record.grades import derive_grade


def total_of(result: Result) -> Total:
    """Return the entry for a result."""
    return Total(
        student=result.student,
        points=result.points,
        has_submitted=result.status != "missing",
        open_answers=result.open,
        change=result.change,
    )


def log_totals(facts: Facts, new_facts: Sequence[Fact], now: str) -> Iterator[Total]:
    """Yield an entry for each student who was graded, or whose points have changed. A first
    submission does not count as a change, and neither do the first points for a written answer.
    """
    students = {member for fact in new_facts for member in facts.team_of(fact.student)}
    # An attempt or a decision may be filed under a student who has changed groups since.
    moves_work = any(isinstance(fact, Decision | Withdrawal | Attempt) for fact in new_facts)
    if WHOLE_CLASS in students or (moves_work and facts.policy.groups):
        students = set(facts.policy.students or facts.graded_students())
    for student in sorted(students):
        result = derive_grade(facts, student).result
        if result.status in ("waiting", "failed") or facts.unfinished_runs(student):
            continue
        last = facts.latest(Total, student)
        if last and facts.had_submission(student):
            equivalent_points = (result.points, _count_points_without(result, last.open_answers))
            if last.points not in equivalent_points:
                result = result._replace(change=Change(last.points, result.points, now))
        verdict = facts.latest(Verdict, student)
        is_regraded = verdict and last and verdict.number > last.number
        if total_of(result) != last or is_regraded:
            yield total_of(result)


def _count_points_without(result: Result, answer_ids: Collection[str]) -> float:
    questions = []
    for question in result.questions:
        answers = tuple(answer for answer in question.manual if answer.id not in answer_ids)
        questions.append(question._replace(manual=answers))
    return result._replace(questions=tuple(questions)).points
