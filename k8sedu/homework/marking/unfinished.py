"""Say what is still missing from the grades of a class."""

from collections.abc import Collection, Sequence
from pathlib import Path

from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.store import Store

MAX_NAMES = 3
"""Maximum number of students who are named in a message."""


def list_run_times(store: Store) -> set[str]:
    """Return the times of this run and of the unfinished runs that it continues."""
    facts = store.facts
    return {store.now}.union(*map(facts.unfinished_runs, facts.policy.students))


def interruption(store: Store, results: Sequence[Result]) -> str:
    """Return a sentence if a run was interrupted or is still going, or else an empty string."""
    facts = store.facts
    waiting = [result.student for result in results if facts.unfinished_runs(result.student)]
    if not waiting:
        return ""
    return (
        "grading is unfinished: `homework grade` is still running or was interrupted before it"
        f" reached {format_students(waiting)}; run grade again"
    )


def describe_stale_results(store: Store, results: Sequence[Result], table: Path) -> str:
    """Return a sentence if settled grades are from an earlier version of the assignment. They may
    be meant as they are, for example after a migration.
    """
    policy = store.facts.policy
    current_editions = {policy.edition, *policy.published_editions}
    settled = [result for result in results if result.status == "graded" and not result.unsettled]
    stale_students = [
        result.student for result in settled if result.edition not in current_editions
    ]
    if not (policy.edition and stale_students):
        return ""
    return (
        f"in {table}, the grades of {format_students(stale_students)} are from an earlier version of the"
        " assignment"
    )


def is_unfinished(store: Store, results: Sequence[Result], table: Path) -> bool:
    """Return whether any grade may still change."""
    if any(result.unsettled for result in results):
        return True
    return bool(interruption(store, results) or describe_stale_results(store, results, table))


def describe_ungraded(results: Sequence[Result]) -> list[str]:
    """Return sentences about submissions and answers that have no points yet."""
    notes = []
    if unsettled := [result.student for result in results if result.unsettled]:
        notes.append(
            f"the grades of {format_students(unsettled)} are unsettled; `homework explain` says why"
        )
    if waiting := [result.student for result in results if result.open]:
        notes.append(f"written answers of {format_students(waiting)} are not graded yet")
    return notes


def format_students(students: Collection[str]) -> str:
    """Name the first students, and count the others.

    >>> format_students({"bo", "ada"}), format_students(list("abcde"))
    ('ada, bo', 'a, b, c and 2 more')
    """
    suffix = f" and {len(students) - MAX_NAMES} more" if len(students) > MAX_NAMES else ""
    return ", ".join(sorted(students)[:MAX_NAMES]) + suffix
