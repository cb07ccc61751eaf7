"""The functions with which k8sedu 0.6.0 and earlier patched results. No command uses them.

Each one turns its arguments into facts, and returns the result that is derived from them.
`k8sedu/loading/older_paths.py` leads here.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone

from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.marking.grade import RegradeSelection, is_up_to_date
from k8sedu.homework.marking.manual_points import AUTO
from k8sedu.homework.marking.marking import Task
from k8sedu.homework.marking.results import BONUS, HandMark, Result
from k8sedu.homework.record import decisions, older_results
from k8sedu.homework.record.facts import Facts, Queued, Verdict
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.migration import describe_class_mark
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.verdicts import combine_verdicts
from k8sedu.text.spelling import fold_word

ANOTHER = timezone(timedelta(hours=1))
"""An arbitrary time zone other than UTC."""
OWN = ("extension", "handed_in")
"""The options of `grade` that apply to single students."""
SET = " was given"
"""The text that follows a question's name in a flag about outdated manual points."""


class Again(RegradeSelection):
    """A selection that can also merge two results."""

    def keeps(self, old: Result | None) -> Result | None:
        """Return the old result if it is not graded again."""
        if old and old.status != "failed" and self.students and old.student not in self.students:
            return old
        return None

    def mixed(self, new: Result, old: Result | None) -> Result:
        """Return the new result, with the old verdicts on the questions that were not named."""
        if not (self.questions and old):
            return new
        if (old.status, old.submission) != (new.status, new.submission):
            return new
        verdicts = [Verdict(result=old), Verdict(result=new, questions=self.questions)]
        result, editions = combine_verdicts(verdicts)
        return result._replace(edition=old.edition) if old.edition in editions.values() else result


def up_to_date(assignment: Assignment, task: Task, store: Store) -> Result | None:
    """Return the stored result if this task would give the same one."""
    old = store.read(task.student)
    late = task.settings.policy.of(task.submitted, student=task.student)
    expected = (assignment.name, digest_of(task.content or b""), late)
    if (
        old is None
        or old.status == "waiting"
        or (old.assignment, old.submission, old.late) != expected
    ):
        return None
    return old if is_up_to_date([Verdict(result=old)], task) else None


def name_of(result: Result, question: str) -> str:
    """Return the name of a question, or `bonus`, in its own spelling."""
    return decisions.find_target(decisions.list_targets(result), question, result.student).name


def changed(result: Result, question: str, points: str, *, why: str = "", by: str = "") -> Result:
    """Return the result with these points for a question, or as a bonus."""
    facts = Facts()
    older_results.record_result(facts, result)
    revision = facts.revision
    target = decisions.find_target(decisions.list_targets(result), question, result.student)
    signature = decisions.Signature(why, by, datetime.now(UTC).isoformat(timespec="seconds"))
    if fold_word(points) == AUTO:
        earlier = decisions.list_decisions(facts, result.student, target.matter, target.id)
        decisions.withdraw(facts, earlier, signature)
    else:
        decisions.set_points(facts, result.student, target, target.parse_points(points), signature)
    if facts.revision == revision:
        return result
    # The flags of older results have no kind, so only their text identifies them.
    flags = tuple(flag for flag in result.flags if not flag.startswith(f"{target.name}{SET}"))
    return _apply_manual_marks(facts, result._replace(flags=flags))


def with_marks_for_everyone(result: Result, marks: Mapping[str, HandMark]) -> Result:
    """Add the marks for the whole class, unless the result already has one in their place."""
    facts = Facts()
    older_results.record_result(facts, result)
    for name, mark in marks.items():
        if name != BONUS or not result.bonus:
            facts.add(replace(describe_class_mark(name, mark, [result]), excluded=()))
    return _apply_manual_marks(facts, result)


def with_hands(result: Result, *before: Result) -> Result:
    """Apply the decisions in a student's older results, which are ordered newest first."""
    if not before:
        return result
    latest, *history = (old._replace(student=result.student) for old in before)
    facts = Facts()
    older_results.record_history(facts, result, [latest, *history])
    older_results.record_checks(facts, latest)
    older_results.record_marks(facts, latest)
    older_results.record_checks(facts, result)
    return _apply_manual_marks(facts, result)


def _apply_manual_marks(facts: Facts, result: Result) -> Result:
    grade = derive_grade(facts, result.student)
    return result._replace(
        questions=grade.result.questions,
        bonus=grade.result.bonus,
        flags=(*result.flags, *(review.doubt for review in grade.outdated)),
    )


def begin(store: Store) -> set[str]:
    """Return the students whom an earlier run did not reach."""
    facts = store.facts
    queued = {fact.student for fact in facts.entries if isinstance(fact, Queued)}
    return set(filter(facts.unfinished_runs, queued))


def record(store: Store, waiting: Collection[str]) -> None:
    """Record the students who are still to be graded."""
    with store.transaction() as facts:
        for student in sorted(begin(store) ^ set(waiting)):
            facts.add(Queued(student=student, is_canceled=student not in waiting), at=store.now)


def end(store: Store) -> None:
    """Record that all students have been graded."""
    record(store, ())
