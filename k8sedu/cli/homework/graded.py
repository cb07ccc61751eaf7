"""How the commands open the results of `grade`, and how they replace its table."""

from __future__ import annotations

import os
from itertools import chain, count
from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.cli.output import claim, note, outputs
from k8sedu.text.control_characters import one_line

if TYPE_CHECKING:
    from k8sedu.homework.marking.results import Store
    from k8sedu.homework.submissions.students import Student


def open_results(
    grades: Path, *, must_be_finished: bool = False, with_answers: bool = False
) -> Store:
    """Return the results of a table, and say what is still missing from them.

    Args:
        grades: the table of `grade`.
        must_be_finished: raise an error if a run of `grade` has not finished.
        with_answers: also mention failures of the grader, and answers that nobody has graded yet.
    """
    from k8sedu.homework.marking import belongings, grade, unfinished
    from k8sedu.homework.marking.results import Store

    store = Store(grade.results_folder(grades))
    outputs().reads(*store.folder.glob("*"))
    results = store.latest()
    outputs().keeps(belongings.paths(store), belongings.digests(store, results))
    problem = unfinished.interruption(store, results)
    if problem and must_be_finished:
        raise click.ClickException(one_line(f"{problem}, or use --unfinished"))
    notes = [problem or unfinished.doubt(store, results, grades)]
    notes += unfinished.without_points(results) if with_answers else []
    for text in filter(None, notes):
        note(one_line(text))
    return store


def students_of(class_list: Path | None, store: Store) -> tuple[Student, ...]:
    """Return the students of a class list, or else those of `grade`. Print what was guessed."""
    if class_list is None:
        return store.students()
    from k8sedu.homework.submissions.class_list import read_class

    listed = read_class(class_list)
    for guess in listed.notes:
        note(guess)
    return listed.students


def expect_own_marks(grades: Path, store: Store) -> None:
    """Raise an error if a mark in the table was changed by hand. After an interrupted run, the
    table differs from the results although nobody has touched it.
    """
    from k8sedu.homework.reports.edited import expect_unedited
    from k8sedu.homework.reports.own_files import GRADES
    from k8sedu.outputs.claims import is_unchanged

    if not is_unchanged(grades, GRADES):
        expect_unedited(grades, store.latest(), store.history)


def claim_table(grades: Path, store: Store) -> Path:
    """Claim the table of grades, and return the path to write. A table that a person has changed is
    kept under another name.
    """
    from k8sedu.homework.reports import own_files
    from k8sedu.homework.reports.edited import edited
    from k8sedu.homework.tables.written_tables import set_aside
    from k8sedu.host.files import is_stream
    from k8sedu.outputs.claims import is_edited, is_unchanged

    if is_stream(grades):
        raise click.ClickException(
            f"{grades} is not a file, but the results are stored beside the table; choose a name"
            " such as grades.csv"
        )
    _expect_closed(grades)
    is_changed = is_edited(grades, own_files.GRADES)
    is_intact = is_unchanged(grades, own_files.GRADES)
    path = claim(grades, own_files.GRADES)
    outputs().updates(grades)
    change = "" if is_intact else next(edited(grades, store.readable(), store.history), "")
    if (change or is_changed) and (kept := set_aside(path, "")):
        what = f": {change}" if change else ""
        click.echo(
            f"note: {grades} was changed by hand{what}. The old file is now {kept}", err=True
        )
    return path


def _expect_closed(table: Path) -> None:
    """Raise an error if Windows would refuse to replace the table, before any grade changes."""
    if not table.is_file() or not os.access(table, os.W_OK):
        return
    try:
        table.open("r+b").close()
    except PermissionError:
        raise click.ClickException(
            f"{table} is open in another program, such as Excel, so nothing was changed; close it"
            " and run the command again"
        ) from None


def table_for(assignment: str) -> Path:
    """Return a name for the grades that no other file has, such as the assignment's data."""
    from k8sedu.homework.marking.grade import results_folder
    from k8sedu.homework.marking.results import Store
    from k8sedu.homework.reports.own_files import GRADES

    def is_free(table: Path) -> bool:
        graded = Store(results_folder(table)).assignment
        if not table.exists():
            return graded in ("", assignment)
        return graded == assignment and table.is_file() and GRADES.has_form(table.read_bytes())

    endings = chain(("", "-grades"), (f"-grades-{number}" for number in count(2)))
    return next(filter(is_free, (Path(f"{assignment}{ending}.csv") for ending in endings)))
