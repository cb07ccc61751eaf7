"""Choose the instructor's notebooks with which `k8sedu homework grade` grades a class."""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from k8sedu.cli.homework.graded import table_for
from k8sedu.cli.output import note
from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.assignment.released_by import has_current_questions, is_this_release
from k8sedu.homework.assignment.variants import is_variant
from k8sedu.homework.marking import class_release, editions, input_files
from k8sedu.homework.marking.corrected_parts import apply_corrections
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.variants import published_editions
from k8sedu.homework.submissions import class_variant, roster, sources
from k8sedu.homework.submissions.owners import Owner


def list_recorded_owners(store: Store) -> list[Owner]:
    """Return the owners of the recorded notebooks that count."""
    facts = store.facts
    attempts = (choose_attempt(facts, student) for student in facts.policy.students)
    return [attempt.owner for attempt in attempts if attempt and any(attempt.owner)]


def refuse_other_assignment(store: Store, name: str, output: Path) -> None:
    """Raise an error if the table has the grades of another assignment than this one."""
    if store.assignment not in ("", name):
        new_table = table_for(name)
        advice = f"so use a separate table for {name!r}, such as -o {new_table}"
        raise click.ClickException(
            f"{output} contains the grades of {store.assignment!r}, {advice}"
        )


def load_editions(
    options: dict[str, Any], entries: Sequence[roster.Entry], store: Store, release: str
) -> tuple[Assignment, Editions]:
    """Return the class's assignment and all editions that a student may have. Note both in
    `options` for later calls.

    Raises:
        OtherReleaseError: this k8sedu cannot run the questions of a class of an earlier `release`.
    """
    if is_this_release(release):
        return _load_current_version(options, entries, store, release)
    has_copy = (store.folder / sources.SAVED_ASSIGNMENT_FILE).is_file()
    source = click.get_current_context().params["source"]  # as typed, not as saved
    if has_copy and not source:
        assignment, published = _load_graded_version(options, store)
    else:
        try:
            assignment, published = _load_current_version(options, entries, store, release)
        except sources.MissingEditionError:
            cause = "this k8sedu no longer has its questions"
            raise class_release.refuse_upgrade(cause, release) from None
    recorded = editions.read_published_copies(store) if published.notebooks else []
    class_release.expect_runnable([assignment, *map(assemble, recorded)], release)
    return assignment, published


def _load_graded_version(options: dict[str, Any], store: Store) -> tuple[Assignment, Editions]:
    """Use the record's copy for an upgrade, so that no edit of the assignment changes a point."""
    assignment, _ = editions.load_kept(store, ())
    published = _find_published(options, assignment, store)
    options["editions"] = list(published.notebooks)
    for name in ("notebook", "notebook_cells"):
        options[name] = store.rule.get(name, "")
    if input_files.describe_edited_notebook(store):
        note(
            "the upgrade uses the assignment as it was last graded; to apply your changes to it, run"
            " grade again afterward"
        )
    return assignment, published


def _load_current_version(
    options: dict[str, Any], entries: Sequence[roster.Entry], store: Store, release: str
) -> tuple[Assignment, Editions]:
    source = options["source"]
    if not source and (missing_name := editions.name_missing_notebook(store)):
        note(
            f"{missing_name} no longer exists, so the copy from the last run is used; for a"
            " different notebook, use --assignment"
        )
    notebooks = [
        notebook.path for entry in entries for notebook in entry.notebooks if notebook.path
    ]
    owners = (
        roster.list_owners(entries) if source else editions.owners_of_one_assignment(entries, store)
    )
    if not any(owner.assignment for owner in owners):  # the folder may have only a wrong file
        owners = list_recorded_owners(store) or owners
    assignment = editions.find(store, source, owners, notebooks, options["secret"])
    ignored = None if source else editions.find_ignored_notebook(assignment)
    published = _find_published(options, assignment, store)
    if published.notebooks:
        assignment = published.most_common(assignment, notebooks, store.readable())
        if is_this_release(release):
            assignment = _keep_to_variant(assignment, options["secret"], store)
    elif source:
        sample = class_variant.read_sample(notebooks)
        class_variant.expect_variant(assignment, sample, options["secret"])
    options["editions"] = list(published.notebooks)
    options["notebook"] = editions.locate_notebook(store, assignment, source)
    options["notebook_cells"] = input_files.hash_notebook(store, options["notebook"])
    path = store.folder / options["notebook"] if options["notebook"] else f"{assignment.name}.ipynb"
    assignment, correction = apply_corrections(
        assignment, Path(source or path), store.folder, owners
    )
    if unapplied := input_files.describe_unapplied_source(Path(os.path.normpath(path))):
        note(unapplied)
    if ignored:
        note(f"{ignored} is not used; to use it, add --assignment {ignored}")
    if correction:
        note(correction)
    elif not source and not store.assignment:
        _note_changed_edition(assignment, owners, is_own=bool(options["notebook"]))
    return assignment, published


def _keep_to_variant(most_common: Assignment, secret: Path, store: Store) -> Assignment:
    """Return the class's edition. The public original does not become that edition just because
    most of the submissions so far were made from it.
    """
    kept = editions.read_kept_editions(most_common.name, secret)
    if is_variant(most_common.notebook) or not class_variant.has_only_variants(kept):
        return most_common
    if most_common.edition == store.facts.policy.edition:
        return most_common  # the class has the original, and only a late student has the variant
    return assemble(kept[-1])


def _note_changed_edition(assignment: Assignment, owners: Sequence[Owner], *, is_own: bool) -> None:
    if not editions.has_changed(assignment, owners):
        return
    if is_own:
        note(f"{assignment.notebook.name} has changed since its release")
    elif any(has_current_questions(owner.edition) for owner in owners):
        note(
            f"the class is graded with this release's edition of {assignment.name}, which has the"
            " same questions and parameters"
        )


def _find_published(options: Mapping[str, Any], assignment: Assignment, store: Store) -> Editions:
    """Return the editions by which the students who have received them are graded."""
    if options["source"] and Path(options["source"]).is_file():
        return Editions()  # a file that the instructor names grades everyone
    kept = editions.read_kept_editions(assignment.name, options["secret"])
    return published_editions(assignment, [*kept, *editions.read_published_copies(store)])


def save_assignment(
    store: Store, assignment: Assignment, published: Editions, options: Mapping[str, Any]
) -> None:
    """Record the instructor's notebook. If it has changed, print how to use the previous
    version.
    """
    grades_everything = not (options["again"] or options["questions"])
    # An edition is the first twelve digits of a notebook's digest.
    previous_edition = store.list_copies().get(sources.SAVED_ASSIGNMENT_FILE, "")[:12]
    previous = editions.save_copy(store, assignment)
    # If only the most common edition has changed, each student still has the same one.
    if previous and previous_edition not in published.notebooks:
        effect = (
            ", so everything is graded again"
            if grades_everything
            else "; run `grade` without --student and --question to grade everything again"
        )
        note(
            f"{assignment.notebook.name} is not the version used in the last run{effect}; for the"
            f" previous version, use --assignment {previous}"
        )
