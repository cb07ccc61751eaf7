"""`k8sedu homework manual out|in|set`: grade written answers in a table, or change any mark by
hand.
"""

from __future__ import annotations

import getpass
from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.cli.homework.graded import claim_table, expect_own_marks, open_results, students_of
from k8sedu.cli.options import (
    INPUT_FILE,
    OUTPUT_FILE,
    grades_argument,
    output_option,
    students_option,
)
from k8sedu.cli.output import claim, guarded, outputs
from k8sedu.language import inflected, plural

if TYPE_CHECKING:
    from collections.abc import Sequence

    from k8sedu.homework.marking.results import Store
    from k8sedu.homework.submissions.students import Student


@click.group("manual", short_help="Grade written answers, or change any mark.")
def command() -> None:
    """Grade by hand: export written answers to a table, import their points, or set the points of
    any question.
    """


@command.command("out")
@grades_argument
@output_option(OUTPUT_FILE, "CSV file for the answers.", default="manual.csv")
@click.option("--anonymous", is_flag=True, help="Show codes instead of names.")
def out(grades: Path, output: Path, anonymous: bool) -> None:
    """Export the answers to grade by hand as a table, one row each, with the rubric."""
    from k8sedu.homework.reports import manual, own_files
    from k8sedu.homework.tables.written_tables import set_aside, write_table
    from k8sedu.host.files import is_stream, write_whole
    from k8sedu.outputs.claims import is_edited

    results, folder = open_results(grades).latest(), output.with_suffix(".pictures")
    kind = own_files.ANSWERS
    if is_edited(output, kind):  # whatever a grader has made of the table, it is only renamed
        kind = kind._replace(has_form=lambda _: True)
    output = claim(output, kind)
    outputs().updates(output)  # the old table is renamed, not lost
    pictures = {} if is_stream(output) else dict(manual.pictures(results, anonymous=anonymous))
    for name, content in pictures.items():
        claim(folder / name, own_files.DRAWING, content)
    text = manual.to_table(results, anonymous=anonymous, folder=folder.name)
    if kept := set_aside(output, text):
        click.echo(f"note: the existing {output} was renamed to {kept}", err=True)
    write_table(output, text, is_for_people=True)
    for name, content in pictures.items():
        folder.mkdir(exist_ok=True)
        write_whole(folder / name, content)
    if text.count("\n") == 1:
        click.echo(f"{output}: there are no answers to grade by hand")
        return
    click.echo(
        f"{output}: fill in the columns points and comment, then run: k8sedu homework manual in"
        f" {grades} {output}"
    )


def _by(_: click.Context, __: click.Parameter, name: str | None) -> str:
    """Return the name of the grader: the given one, or the current user."""
    try:
        return name or getpass.getuser()
    except (
        OSError,
        KeyError,
        ImportError,
    ):  # a container's user may have no name, and Windows has no user database
        return ""


by_whom = click.option(
    "--by", metavar="NAME", callback=_by, help="Name of the grader; by default, your user name."
)


@command.command("in")
@grades_argument
@click.argument("filled", type=INPUT_FILE)
@students_option("The class list, to find students by name.")
@by_whom
@guarded
def bring_in(grades: Path, filled: Path, students: Path | None, by: str) -> None:
    """Import the points and comments from FILLED, a CSV file or a workbook, into GRADES. If one row
    is invalid, nothing changes.

    To set the points of a whole question or a bonus, add a row with an empty mark; its comment
    gives the reason.
    """
    from k8sedu.homework.reports import manual
    from k8sedu.homework.tables.saved_tables import read_saved

    store, table = _unedited(grades, filled, students)
    saved = read_saved(filled, manual.READ)
    for note in saved.notes:
        click.echo(f"note: {note}", err=True)
    before = {result.student: (result.points, result.open) for result in store.all()}
    with store.files.all_or_nothing():
        changed = manual.bring_in(saved.text, store, name=filled.name, by=by)
        _write(table, store, students_of(students, store))
    waiting = sum(len(result.open) for result in store.latest())
    commented = sum((result.points, result.open) == before[result.student] for result in changed)
    comments = f"{plural(commented, 'has', 'have')} only new comments, " if commented else ""
    click.echo(
        f"{grades}: points changed for {plural(len(changed) - commented, 'student')},"
        f" {comments}{plural(waiting, 'answer is', 'answers are')} not graded yet"
    )


@command.command(
    "set", context_settings={"ignore_unknown_options": True}
)  # -2 is a number, not an option
@grades_argument
@click.argument("student")
@click.argument("question")
@click.argument("points")
@click.option(
    "--why", default="", metavar="TEXT", help="The reason, shown to the student in the feedback."
)
@by_whom
@guarded
def set_points(grades: Path, student: str, question: str, points: str, why: str, by: str) -> None:
    """Set the POINTS of STUDENT for a QUESTION, regardless of its checks. Grading again keeps them.

    `everyone` as STUDENT means all students who have submitted something, or do so later. `bonus`
    as QUESTION adds extra points, and `auto` as POINTS restores the points from the checks.

    k8sedu homework manual set raft.csv ada q2 5 --why "the task was ambiguous"
    """
    from k8sedu.homework.marking import hands
    from k8sedu.homework.submissions.students import EVERYONE, Directory

    store, table = _unedited(grades)
    results = {result.student: result for result in store.latest()}
    people = Directory(
        [listed_student for listed_student in store.students() if listed_student.id in results]
        or map(_known, results)
    )
    matched = people.find(student)
    if matched is None and student != EVERYONE:
        raise click.UsageError(
            f"{grades} has no student {student!r}; pass a student's id or name, or {EVERYONE!r}"
        )
    if not matched:
        results = hands.with_question(results, question)
    is_auto = points == hands.AUTO
    chosen = [
        result
        for result in ([results[matched.id]] if matched else results.values())
        if matched or is_auto or result.status != "missing"
    ]
    changes = [hands.changed(result, question, points, why=why, by=by) for result in chosen]
    with store.files.all_or_nothing():
        for old, new in zip(chosen, changes, strict=True):
            if new != old:
                store.write(new)
        for result in [] if matched else list(results.values())[:1]:
            name = hands.name_of(result, question)
            example = hands.changed(result, name, points, why=why, by=by)
            store.set_for_everyone(name, example.changes.get(name))
        _write(table, store, store.students())
    for result in changes[:1] if matched else ():
        click.echo(
            f"{grades}: {result.student} has {result.points:g} of {result.max:g}"
            f" {inflected(result.max, 'point')} in total"
        )
    if not matched:
        later = len(results) - len(changes)
        more = f"; those without a submission ({later}) get them when they submit" if later else ""
        click.echo(f"{grades}: points changed for {plural(len(changes), 'student')}{more}")


def _known(student: str) -> Student:
    from k8sedu.homework.submissions.students import Student

    return Student(student)


def _unedited(grades: Path, *inputs: Path | None) -> tuple[Store, Path]:
    """Return the results of a table and the path to write it to; raise an error if a mark in it was
    changed by hand.
    """
    store = open_results(grades)
    expect_own_marks(grades, store)
    outputs().updates(grades)
    outputs().reads(*filter(None, inputs))
    return store, claim_table(grades, store)


def _write(grades: Path, store: Store, listed: Sequence[Student]) -> None:
    from k8sedu.homework.marking import grade
    from k8sedu.homework.tables.written_tables import write_table

    write_table(grades, grade.table(store.latest(), listed))
