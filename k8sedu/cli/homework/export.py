"""`k8sedu homework export FORM grades.csv`: export marks to Gradescope, Canvas, Moodle, Blackboard
or nbgrader.
"""

from __future__ import annotations

import csv
import io
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli.homework.graded import (
    describe_unsettled,
    expect_own_marks,
    open_results,
    quote_word,
    students_of,
)
from k8sedu.cli.options import grades_argument, output_option, secret_option, students_option
from k8sedu.cli.output import claim, note, outputs
from k8sedu.language import inflected, plural

if TYPE_CHECKING:
    from collections.abc import Sequence

    from k8sedu.homework.assignment.assignment import Assignment
    from k8sedu.homework.marking.results import Result
    from k8sedu.homework.record.store import Store
    from k8sedu.homework.submissions.students import Student


@click.command("export")
@click.argument(
    "form",
    type=click.Choice(
        ["gradescope", "gradescope-autograder", "canvas", "moodle", "blackboard", "nbgrader"]
    ),
)
@grades_argument
@output_option(
    click.Path(path_type=Path),
    "Output file; for gradescope, a folder with one results.json per student.",
)
@students_option("The class list; by default, the one that `grade` used.")
@click.option(
    "--column",
    default="",
    help="canvas, blackboard: the name of the assignment on the platform, such as 'Raft (1234)'.",
)
@click.option(
    "--scale",
    is_flag=True,
    help="Scale the grades if the platform or a student's edition has a different maximum.",
)
@click.option(
    "--gradebook",
    metavar="URL",
    help="nbgrader: write to this gradebook file or URL; nbgrader must be installed.",
)
@secret_option("gradescope-autograder: the key file.")
@click.option("--open-as-zero", is_flag=True, help="Count answers that are not graded yet as zero.")
@click.option(
    "--unfinished",
    is_flag=True,
    help="Export the settled grades, and succeed, although grading is unfinished.",
)
def command(
    form: str,
    grades: Path,
    output: Path | None,
    students: Path | None,
    gradebook: str | None,
    **options: Any,
) -> None:
    """Write the grades in GRADES to a file for a platform.

    If the class list is the platform's own table (Canvas: the exported gradebook, Moodle: the
    grading worksheet, Blackboard: the downloaded Grade Center), the command fills in the
    assignment's column, and you can import the file directly.

    An unsettled grade is left as it is on the platform. The command then writes the other grades,
    says how to settle that one, and exits with status 1.

    gradescope-autograder creates the archive that lets Gradescope grade by itself. GRADES is then
    an assignment, such as raft, or a table of existing grades to include.
    """
    from k8sedu.homework.assignment import assignment, beside
    from k8sedu.homework.record.store import results_folder
    from k8sedu.homework.reports import export
    from k8sedu.homework.submissions import sources

    is_assignment = (
        grades.suffix == ".ipynb"
        or (str(grades) in sources.own() and not grades.exists())
        or not results_folder(grades).is_dir()
    )
    if form == "gradescope-autograder" and is_assignment:
        source = sources.find(str(grades))
        loaded = assignment.load(source)
        outputs().reads(*beside.paths_of(loaded.notebook, source))
        _autograder(output, loaded, options["secret"], (), by_edition=not grades.is_file())
        return
    store = open_results(grades, must_be_finished=not options["unfinished"])
    listed = students_of(students, store)
    expect_own_marks(grades, store)
    settled, unsettled = _separate_unsettled(grades, store, listed)
    # The autograder would grade a notebook that is left out afresh, without any decision.
    if unsettled and (not settled or form == "gradescope-autograder"):
        raise click.ClickException(f"nothing was exported; first settle the grades of {unsettled}")
    results, strangers = export.of_class(settled, listed, store.students())
    export.expect_written_points(results, open_as_zero=options["open_as_zero"])
    _print_skipped(strangers, results, listed)
    export.expect_current_penalties(results, listed, store.students())
    results = _without_pending(results, listed if students else (), store)
    results = _with_one_maximum(results, store, scale=options["scale"])
    if form == "gradescope-autograder":
        from k8sedu.homework.marking.editions import load_kept

        loaded, _ = load_kept(store, ())
        by_edition = not Path(store.rule.get("source") or "").is_file()
        _autograder(output, loaded, options["secret"], results, listed, by_edition=by_edition)
    elif form == "gradescope":
        _gradescope(output or Path("gradescope"), results)
    elif gradebook:
        _fill_gradebook(gradebook, results, listed, store)
    elif not _filled(form, results, students or store.class_list, output, store, options):
        _table(output or Path(f"{form}.csv"), form, results, listed, store, options["column"])
    if unsettled and not options["unfinished"]:
        raise click.ClickException(
            f"the export is incomplete: it leaves the grades of {unsettled} as they are. Settle"
            " them, and export again"
        )


def _separate_unsettled(
    table: Path, store: Store, listed: Sequence[Student]
) -> tuple[list[Result], str]:
    """Return the settled results and the other students' names. Print how to settle the rest."""
    from k8sedu.homework.marking.downloads import find_ungraded_notebooks
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.reports.export import of_class

    grades = store.grades()
    results = [grade.result for grade in grades]
    _, strangers = of_class(results, listed, store.students())
    # Students who have left the class are not exported anyway.
    grades = [grade for grade in grades if grade.result.student not in strangers]
    lines = describe_unsettled(table, store, grades)
    ungraded = find_ungraded_notebooks(store)
    for folder in dict.fromkeys(ungraded.values()):
        names = ", ".join(student for student in ungraded if ungraded[student] == folder)
        lines.append(f"unsettled: {names}: {folder} has a new notebook")
        lines.append(
            f"to grade it: k8sedu homework grade {quote_word(folder)} -o {quote_word(table)}"
        )
    for line in lines:
        click.echo(line, err=True)
    unsettled = {*ungraded, *(grade.result.student for grade in grades if grade.result.unsettled)}
    settled = [result for result in results if result.student not in unsettled]
    return settled, format_students(unsettled)


def _without_pending(
    results: list[Result], listed: Sequence[Student], store: Store
) -> list[Result]:
    """Leave out the students who can still submit, by their results or by a newer class list."""
    from k8sedu.homework.reports import export
    from k8sedu.homework.submissions.times import zone_of

    zone = store.rule.get("zone")
    results = export.with_later_deadlines(results, listed, zone_of(zone) if zone else None)
    pending = export.without_time(results, datetime.now(UTC))
    for result in pending:
        # The slices are the date and the HH:MM of an ISO 8601 time.
        until = f"until {result.due[:10]} {result.due[11:16]}" if result.deadline else "at any time"
        click.echo(f"unchanged: {result.student!r} can submit {until}", err=True)
    return [result for result in results if result not in pending]


def _with_one_maximum(results: list[Result], store: Store, *, scale: bool) -> list[Result]:
    """Convert the results of other editions to the class's maximum, if the user has agreed."""
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.marking.own_edition import scale_to
    from k8sedu.homework.marking.unfinished import format_students

    if not store.rule.get("editions"):
        return results
    usual, others = load_kept(store, results)
    unequal = [one.student for one in results if one.edition in others and one.max != usual.points]
    if unequal and not scale:
        raise click.ClickException(
            f"the edition of {format_students(unequal)} has a different maximum than the class's"
            f" {usual.points:g} {inflected(usual.points, 'point')}; use --scale to convert their"
            " grades"
        )
    return [scale_to(one, usual.points) if one.student in unequal else one for one in results]


def _print_skipped(
    strangers: Sequence[str], results: Sequence[Result], listed: Sequence[Student]
) -> None:
    """Print the students who are missing from the file, and those whose submission got 0 points
    because it could not be graded.
    """
    from k8sedu.homework.submissions.students import with_name

    for name in strangers:
        click.echo(
            f"left out: {name!r} is not in the class list, and a platform may reject the whole file"
            " because of it",
            err=True,
        )
    refused = [
        with_name(result.student, listed)
        for result in results
        if result.status == "refused" and not result.changes
    ]
    if refused:
        click.echo(
            f"0 points for {', '.join(refused)}: their submissions could not be graded", err=True
        )


def _autograder(
    output: Path | None,
    loaded: Assignment,
    secret: Path,
    results: Sequence[Result],
    listed: Sequence[Student] = (),
    *,
    by_edition: bool,
) -> None:
    from k8sedu.homework.assignment import seeds
    from k8sedu.homework.reports import autograder, own_files, requirements, variants
    from k8sedu.host.files import write_whole

    target = claim(output or Path("autograder.zip"), own_files.AUTOGRADER)
    published = variants.published_editions(loaded) if by_edition else None
    package = autograder.package(loaded, seeds.read_secret(secret), results, listed, published)
    if unknown := requirements.requirements_of(loaded.notebook).unknown:
        note(
            f"the assignment imports {', '.join(unknown)}, which the autograder will not install;"
            " install the package here from PyPI and export again, or add it to requirements.txt"
            " in the archive"
        )
    write_whole(target, package, private=True)  # it contains the course's secret
    common = {student: result for result in autograder.shared(results) for student in result.group}
    for result in results:
        if result.group and result.points != common[result.student].points:
            member_points = f"{result.points:g} {inflected(result.points, 'point')}"
            group_points = common[result.student].points
            click.echo(
                f"change this mark in Gradescope: {result.student} has {member_points}, but the"
                f" group has {group_points:g}; Gradescope accepts only one mark per group",
                err=True,
            )
    count = len([result for result in autograder.shared(results) if result.status != "missing"])
    marks = f", with the grades of {plural(count, 'submission')}" if results else ""
    click.echo(f"{target}: the autograder of {loaded.name} for Gradescope{marks}")


def _fill_gradebook(
    url: str, results: Sequence[Result], listed: Sequence[Student], store: Store
) -> None:
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.reports import export, gradebook

    if store.rule.get("editions"):
        usual, _ = load_kept(store, ())
        results = [gradebook.with_questions_of(usual, result) for result in results]
    count = gradebook.write(results, url, students=listed, name=export.name_in_nbgrader(store))
    click.echo(f"{url}: {plural(count, 'submission')}")


def _gradescope(folder: Path, results: Sequence[Result]) -> None:
    from k8sedu.homework.reports import export, own_files
    from k8sedu.homework.submissions.students import place_name
    from k8sedu.host.files import write_whole

    paths = [
        claim(folder / place_name(result.student) / "results.json", own_files.GRADESCOPE)
        for result in results
    ]
    for path, result in zip(paths, results, strict=True):
        path.parent.mkdir(parents=True, exist_ok=True)
        write_whole(path, export.as_text(export.gradescope(result)))
    click.echo(f"{folder}: {plural(len(results), 'results.json file')}")


def _filled(
    form: str,
    results: Sequence[Result],
    path: Path | None,
    output: Path | None,
    store: Store,
    options: dict[str, Any],
) -> bool:
    """Fill in the platform's own table if the class list is such a table and contains the
    assignment. Return whether it was filled in.
    """
    from k8sedu.homework.reports import sheets

    sheet = sheets.read_sheet(path) if path else None
    if sheet is None or sheet.form != form:
        return False
    most = max((result.max for result in results), default=0)
    wanted = options["column"] or store.assignment
    to = sheets.target(
        sheet, wanted, most=most, scale=options["scale"], is_chosen=wanted != store.assignment
    )
    if to is None:
        known = ", ".join(map(repr, sheets.assignments(sheet).values()))
        existing = f"; to use an existing one, pass --column with one of {known}" if known else ""
        click.echo(
            f"note: {form.title()} has no assignment {wanted!r} yet and will create it{existing}",
            err=True,
        )
        return False
    target = output or Path(f"{form}.xls" if sheet.separator == "\t" else f"{form}.csv")
    rows = sheets.filled(sheet, results, to)
    sheets.write(_claim_table(target, rows, store), sheet, rows)
    graded = {result.student for result in sheets.by_student(sheet, results).values()}
    for result in results:
        if result.student not in graded:
            click.echo(
                f"left out: {result.student!r} has no row in {form.title()}'s table", err=True
            )
    if more := sheets.cut(sheet, results, to):
        maximum = f"{to.possible:g} {inflected(to.possible, 'point')}"
        click.echo(
            f"reduced to {maximum}, because Moodle accepts no more than the assignment's maximum:"
            f" {', '.join(more)}",
            err=True,
        )
    if count := sheets.count_replaced(sheet, results, to):
        note(f"importing this file changes {plural(count, 'existing grade')} in {form.title()}")
    for name in sheets.standing(sheet, results, to):
        click.echo(
            f"unchanged: {name!r} has a grade in {form.title()} but no notebook here; to replace it,"
            " use `manual set`",
            err=True,
        )
    heading = sheet.header[to.place]
    click.echo(f"{target}: {plural(len(graded), 'student')}, in the column {heading!r}")
    _warn_of_name(form, heading)
    return True


def _warn_of_name(form: str, column: str) -> None:
    from k8sedu.homework.reports.sheets import ignored_by_canvas

    if form == "canvas" and (warning := ignored_by_canvas(column)):
        click.echo(f"warning: {warning}", err=True)


def _claim_table(target: Path, rows: Sequence[Sequence[str]], store: Store) -> Path:
    """Claim the table for a platform. The class list counts as an input, although the command reads
    the copy that `grade` has made of it.
    """
    from k8sedu.homework.reports import own_files
    from k8sedu.host.files import is_stream

    listed = store.class_list
    is_stored = target.is_file() and not is_stream(target)
    if listed and is_stored and target.read_bytes() == listed.read_bytes():
        raise click.ClickException(
            f"{target} is the class list, an input that is never replaced; choose another name,"
            f" such as -o upload{target.suffix}"
        )
    return claim(target, own_files.exported(rows, store))


def _table(
    target: Path,
    form: str,
    results: Sequence[Result],
    listed: Sequence[Student],
    store: Store,
    column: str,
) -> None:
    from k8sedu.homework.reports import export
    from k8sedu.homework.tables.written_tables import write_table

    if form == "canvas":
        text = export.canvas(results, listed, column=column)
    elif form == "moodle":
        text = export.moodle(results, listed)
    elif form == "blackboard":
        text = export.blackboard(results, listed, column=column)
    else:
        text = export.nbgrader(results, listed, name=export.name_in_nbgrader(store))
    rows = list(csv.reader(io.StringIO(text)))
    write_table(_claim_table(target, rows, store), text)
    click.echo(f"{target}: {plural(len(results), 'student')}")
    _warn_of_name(form, column or store.assignment)
