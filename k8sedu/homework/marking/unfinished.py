"""Know whether a run of `grade` has finished.

A run writes a file into the folder of the results before it changes anything, lists in it the
students who are still waiting, and removes it at the end. So the file is also there after kill -9
or a power cut. Older releases wrote no such file; their results are compared with the class.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from pathlib import Path

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.marking.results import Result, Store
from k8sedu.homework.submissions.sources import KEPT
from k8sedu.host.files import read_record, write_whole

FILE = "_unfinished.json"
NAMED = 3
"""Maximum number of students who are named in a message."""


def begin(store: Store) -> set[str]:
    """Record that a run has started. Return the students whom an earlier run did not reach."""
    # Reading refuses a result from a newer release, which must happen before anything changes.
    for _ in store.readable():
        pass
    waiting = _recorded(store, "waiting")
    store.folder.mkdir(parents=True, exist_ok=True)
    record(store, waiting)
    return waiting


def record(store: Store, waiting: Collection[str]) -> None:
    """Record the students who are still to be graded."""
    facts = {"waiting": sorted(waiting), "runs": sorted(runs(store))}
    write_whole(store.folder / FILE, json.dumps(facts))


def runs(store: Store) -> set[str]:
    """Return the times of this run and of the unfinished runs that it continues."""
    return {*_recorded(store, "runs"), store.now}


def end(store: Store) -> None:
    """Record that all students have been graded."""
    (store.folder / FILE).unlink(missing_ok=True)


def _recorded(store: Store, key: str) -> set[str]:
    names = read_record(store.folder / FILE).get(key)
    return set(map(str, names)) if isinstance(names, list) else set()


def interruption(store: Store, results: Sequence[Result]) -> str:
    """Return a sentence if a run was interrupted or is still going, or else an empty string."""
    waiting = _recorded(store, "waiting")
    waiting |= set(store.expected) - {result.student for result in results}
    if not waiting and not (store.folder / FILE).exists():
        return ""
    rest = f" before it reached {listed(waiting)}" if waiting else ""
    return (
        f"grading is unfinished: `homework grade` is still running or was interrupted{rest}; run"
        " grade again"
    )


def doubt(store: Store, results: Sequence[Result], table: Path) -> str:
    """Return a sentence if the results suggest that grading is unfinished. They may be meant as
    they are, for example after `grade --student`.
    """
    kept = store.folder / KEPT
    edition = nb.digest_of(kept.read_bytes()) if kept.is_file() else ""
    current = {edition[:12], *store.rule.get("editions", ())}
    older = [
        result.student
        for result in results
        if edition and result.status == "graded" and result.edition not in current
    ]
    if older:
        return (
            f"grading may be unfinished: the grades of {listed(older)} are from an earlier version"
            " of the assignment; run grade again"
        )
    if not store.expected and not table.exists():  # the first release did not record the class
        return f"grading may be unfinished: {table} does not exist; run grade again"
    return ""


def is_unfinished(store: Store, results: Sequence[Result], table: Path) -> bool:
    """Return whether another run of `grade` is needed, or may be."""
    has_failed = any(result.status == "failed" for result in results)
    return bool(has_failed or interruption(store, results) or doubt(store, results, table))


def without_points(results: Sequence[Result]) -> list[str]:
    """Return sentences about submissions and answers that have no points yet."""
    notes = []
    if failed := [result.student for result in results if result.status == "failed"]:
        notes.append(f"grading is unfinished: the grader failed for {listed(failed)}")
    if waiting := [result.student for result in results if result.open]:
        notes.append(f"written answers of {listed(waiting)} are not graded yet")
    return notes


def listed(students: Collection[str]) -> str:
    """Name the first students, and count the others.

    >>> listed({"bo", "ada"}), listed(list("abcde"))
    ('ada, bo', 'a, b, c and 2 more')
    """
    more = f" and {len(students) - NAMED} more" if len(students) > NAMED else ""
    return ", ".join(sorted(students)[:NAMED]) + more
