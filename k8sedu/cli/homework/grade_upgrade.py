"""What `k8sedu homework grade` does with a class that another release of k8sedu has begun."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import mode
from typing import Any

import click

import k8sedu
from k8sedu.cli.homework.grade_editions import list_recorded_owners, refuse_other_assignment
from k8sedu.cli.output import note
from k8sedu.homework.assignment.released_by import is_this_release
from k8sedu.homework.marking import class_release
from k8sedu.homework.record.backup import back_up_class
from k8sedu.homework.record.facts import Facts
from k8sedu.homework.record.grades import Grade
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.upgrades import find_changed_points, has_earlier_points
from k8sedu.homework.submissions import kept_notebooks, roster
from k8sedu.language import plural


def check_class_release(
    table: Path, store: Store, entries: Sequence[roster.Entry], options: Mapping[str, Any]
) -> str:
    """Return the release of the class, if it is this one or the options ask for an upgrade.

    Raises:
        OtherReleaseError: this k8sedu must not grade the class.
    """
    if options["upgrade"] and (options["again"] or options["questions"]):
        raise click.UsageError(
            "--upgrade grades the whole class; leave out --student and --question"
        )
    notebooks = [notebook for entry in entries for notebook in entry.notebooks if notebook.path]
    name = Path(options["source"] or store.assignment).name.removesuffix(".ipynb")
    # nbgrader's folders also have the earlier assignments of each student.
    own_notebooks = [
        notebook for notebook in notebooks if name and notebook.owner.assignment == name
    ]
    paths = [notebook.path for notebook in own_notebooks or notebooks if notebook.path]
    kept_releases = kept_notebooks.list_kept_releases(options["secret"], name)
    release = class_release.find_class_release(store, paths, kept_releases)
    if not is_this_release(release):
        _refuse_next_assignment(table, store, entries)
    if not (options["upgrade"] and class_release.is_upgradable(release)):
        class_release.expect_this_release(release)
    return release


def _refuse_next_assignment(table: Path, store: Store, entries: Sequence[roster.Entry]) -> None:
    """Do not offer an upgrade if the download has nothing for the table's class."""
    names = [owner.assignment for owner in roster.list_owners(entries) if owner.assignment]
    # The instructor may have renamed the assignment since its release.
    known_names = {store.assignment, *(owner.assignment for owner in list_recorded_owners(store))}
    if names and known_names.isdisjoint(names):
        refuse_other_assignment(store, mode(names), table)


def back_up_before_upgrade(table: Path, store: Store, release: str) -> None:
    """Copy the record of a class that is about to be upgraded, and say where the copy is."""
    if store.assignment and not is_this_release(release):
        backup = back_up_class(table, release)
        note(f"the grades before the upgrade are in {backup}, which k8sedu {release} can continue")


def print_upgrade_summary(facts: Facts, grades: Sequence[Grade], release: str) -> None:
    """Say how many grades an upgrade has changed. The lines on unsettled grades have the points."""
    if is_this_release(release):
        return
    attempts = {grade.result.student: grade.attempt for grade in grades if grade.attempt}
    changes = [
        any(find_changed_points(facts, student, attempt))
        for student, attempt in attempts.items()
        if has_earlier_points(facts, student, attempt)
    ]
    outcome = f"k8sedu {release} has graded no notebook, so no points can be compared"
    if changes:
        outcome = (
            f"the checks give other points to {sum(changes)} of the"
            f" {plural(len(changes), 'student')} whom {release} has graded"
        )
    click.echo(f"upgraded from k8sedu {release} to {k8sedu.__version__}: {outcome}")
