"""Apply graders' decisions to one student's result, or record a result without grading.

Each function turns its arguments into facts, and returns the result that is derived from them.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from k8sedu.homework.marking.manual_points import AUTO
from k8sedu.homework.marking.results import BONUS, HandMark, Result, as_json, from_json
from k8sedu.homework.record import decisions, older_results
from k8sedu.homework.record.facts import Facts
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.migration import describe_class_mark
from k8sedu.homework.record.store import Store
from k8sedu.text.control_characters import escape_controls_in_json
from k8sedu.text.spelling import fold_word

SET = " was given"
"""The text that follows a question's name in a flag about outdated manual points."""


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


def write_result(store: Store, result: Result) -> Result:
    """Record the facts that lead to a result, as the migration of a folder does, and return the
    result that is derived from them.
    """
    result = from_json(escape_controls_in_json(as_json(result)), result.student)
    with store.transaction() as facts:
        if result != store.read(result.student):
            older_results.record_groups(facts, {}, [result.group])
            older_results.record_result(facts, result)
            older_results.record_penalties(facts, [result])
    return derive_grade(facts, result.student).result


def write_policy(store: Store, results: Iterable[Result] = (), **fields: Any) -> None:
    """Record which students a run of `grade` has graded, and other fields of its policy."""
    students = tuple(result.student for result in results)
    with store.transaction() as facts:
        facts.add(replace(facts.policy, students=students, at=store.now, **fields))
