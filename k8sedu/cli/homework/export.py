"""`k8sedu homework export FORM grades.csv`: export marks to Gradescope, Canvas, Moodle, Blackboard
or nbgrader.

`form` names the platform. A grade is *unsettled* while it still needs a check or an instructor's
decision. `store.rule` has the options that `grade` has saved, and an *edition* is one version of
the assignment.
"""

import csv
import io
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli.homework.graded import (
    describe_unsettled,
    expect_deadline_passed,
    expect_unedited_grades,
    open_results,
    quote_word,
    students_of,
)
from k8sedu.cli.options import grades_argument, output_option, secret_option, students_option
from k8sedu.cli.output import claim, note, outputs
from k8sedu.language import inflect, plural

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from k8sedu.homework.assignment.assignment import Assignment
    from k8sedu.homework.marking.results import Result
    from k8sedu.homework.record.store import Store
    from k8sedu.homework.reports.comments import Past
    from k8sedu.homework.reports.sheets import Sheet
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
@click.option(
    "--reveal",
    is_flag=True,
    help="Export before the last deadline, although the points reveal hidden checks.",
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
    says how to settle that one, and exits with status 1. Before the last deadline, including
    extensions, nothing is exported without --reveal.

    gradescope-autograder creates the archive that lets Gradescope grade by itself. GRADES is then
    an assignment, such as raft, or a table of existing grades to include.
    """
    from k8sedu.cli.homework.platform_table import (
        list_newcomers,
        read_platform_table,
        record_platform_rows,
    )
    from k8sedu.homework.record.deadlines import find_open_deadline
    from k8sedu.homework.reports import export

    if form == "gradescope-autograder" and _is_assignment(grades):
        homework = _load_assignment(grades, options["secret"])
        _write_autograder(output, homework, options["secret"], (), by_edition=not grades.is_file())
        return
    store = open_results(grades, must_be_finished=not options["unfinished"])
    roster = students_of(students, store)
    expect_unedited_grades(grades, store)
    sheet = read_platform_table(form, students or store.class_list, roster)
    record_platform_rows(grades, store, roster if students else (), sheet, options["column"])
    deadline = find_open_deadline(store.facts, datetime.now(UTC), roster if students else ())
    expect_deadline_passed(deadline, "the export", reveal=options["reveal"])
    newcomers = list_newcomers(store, roster, sheet, options["column"]) if students else []
    settled_results, unsettled_names = _separate_unsettled(grades, store, roster, newcomers)
    # The autograder would grade a notebook that is left out afresh, without any decision.
    if unsettled_names and (not settled_results or form == "gradescope-autograder"):
        raise click.ClickException(
            f"nothing was exported; first settle the grades of {unsettled_names}"
        )
    if not options["unfinished"]:
        _expect_no_stray_notebook(store, roster)
    results, recall = _use_listed_ids(store, settled_results, roster)
    export.expect_written_points(results, open_as_zero=options["open_as_zero"])
    results = _drop_pending_students(results, roster if students else (), store)
    results = _scale_to_class_maximum(results, store, scale=options["scale"])
    if form == "gradescope-autograder":
        from k8sedu.homework.marking.editions import load_kept

        homework, _ = load_kept(store, ())
        by_edition = not Path(store.rule.get("source") or "").is_file()
        _write_autograder(
            output,
            homework,
            options["secret"],
            results,
            roster,
            by_edition=by_edition,
            refused_files=store.list_refused_files(),
        )
    elif form == "gradescope":
        _write_gradescope_results(output or Path("gradescope"), results)
    elif gradebook:
        _fill_gradebook(gradebook, results, roster, store, recall)
    elif not _fill_platform_table(form, results, sheet, output, store, options, recall):
        _write_new_table(
            output or Path(f"{form}.csv"), form, results, roster, store, options["column"]
        )
    if unsettled_names and not options["unfinished"]:
        raise click.ClickException(
            f"the export is incomplete: it leaves the grades of {unsettled_names} as they are."
            " Settle them, and export again"
        )


def _is_assignment(grades: Path) -> bool:
    """Return True if GRADES names an assignment instead of a table of grades."""
    from k8sedu.homework.record.store import results_folder
    from k8sedu.homework.submissions import sources

    return (
        grades.suffix == ".ipynb"
        or (str(grades) in sources.list_built_in_assignments() and not grades.exists())
        or not results_folder(grades).is_dir()
    )


def _separate_unsettled(
    table: Path, store: Store, roster: Sequence[Student], newcomers: Sequence[str]
) -> tuple[list[Result], str]:
    """Return the settled results and the other students' names. Print how to settle the rest."""
    from k8sedu.homework.marking.downloads import find_ungraded_notebooks
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.record.remedies import Remedy
    from k8sedu.homework.reports.export import map_to_listed_ids

    grades = store.grades()
    results = [grade.result for grade in grades]
    listed = map_to_listed_ids(results, roster, store.students())
    # Students who have left the class are not exported anyway.
    grades = [grade for grade in grades if grade.result.student in listed]
    lines = describe_unsettled(table, store, grades)
    ungraded = find_ungraded_notebooks(store)
    for folder in dict.fromkeys(ungraded.values()):
        names = ", ".join(student for student in ungraded if ungraded[student] == folder)
        lines.append(f"unsettled: {names}: {folder} has a new notebook")
        lines.append(
            f"to grade it: k8sedu homework grade {quote_word(folder)} -o {quote_word(table)}"
        )
    if newcomers:
        reason = "the platform lists a submission, but `grade` has not seen this student"
        lines += [f"unsettled: {', '.join(newcomers)}: {reason}", Remedy.DOWNLOAD.value]
    for line in lines:
        click.echo(line, err=True)
    unsettled = {*ungraded, *(grade.result.student for grade in grades if grade.result.unsettled)}
    settled = [result for result in results if result.student not in unsettled]
    return settled, format_students(unsettled.union(newcomers))


def _expect_no_stray_notebook(store: Store, roster: Sequence[Student]) -> None:
    """Raise an error if a notebook that was graded without a class list may be any student's."""
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.reports.export import map_to_listed_ids
    from k8sedu.homework.submissions.students import EVERYONE

    if store.students() or not store.facts.holds_doubts:
        return
    grades = store.grades()
    listed = map_to_listed_ids([grade.result for grade in grades], roster, ())
    anonymous = {
        grade.result.student
        for grade in grades
        if grade.attempt and grade.attempt.owner.student in ("", EVERYONE)
    }
    if strays := anonymous.difference(listed):
        raise click.ClickException(
            f"nothing was exported, because the files of {format_students(strays)} match no listed"
            " student; rename them to the students' ids and grade their folder again, or leave them"
            " out with --unfinished"
        )


def _use_listed_ids(
    store: Store, settled: Sequence[Result], roster: Sequence[Student]
) -> tuple[list[Result], Callable[[str], Past]]:
    """Return the results with the ids of the class list, and a function that recalls the past of
    such an id. Print who is not listed.
    """
    from k8sedu.homework.reports.comments import recall_past
    from k8sedu.homework.reports.export import map_to_listed_ids

    # Unsettled students take part, so that no namesake gets their rows.
    new_ids = map_to_listed_ids(store.latest(), roster, store.students())
    graded_ids = {new: old for old, new in new_ids.items()}
    results = [
        result._replace(student=new_ids[result.student])
        for result in settled
        if result.student in new_ids
    ]
    unlisted = [result.student for result in settled if result.student not in new_ids]
    _print_skipped(unlisted, results, roster)
    return results, lambda student: recall_past(store, graded_ids[student])


def _drop_pending_students(
    results: list[Result], roster: Sequence[Student], store: Store
) -> list[Result]:
    """Leave out the students who can still submit, by their results or by a newer class list."""
    from k8sedu.homework.reports import export
    from k8sedu.homework.submissions.times import zone_of

    zone = store.rule.get("zone")
    results = export.apply_later_deadlines(results, roster, zone_of(zone) if zone else None)
    pending = export.select_not_yet_due(results, datetime.now(UTC))
    for result in pending:
        # The slices are the date and the HH:MM of an ISO 8601 time.
        until = f"until {result.due[:10]} {result.due[11:16]}" if result.deadline else "at any time"
        click.echo(f"unchanged: {result.student!r} can submit {until}", err=True)
    return [result for result in results if result not in pending]


def _scale_to_class_maximum(results: list[Result], store: Store, *, scale: bool) -> list[Result]:
    """Convert the results of other editions to the class's maximum, if the user has agreed."""
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.marking.own_edition import scale_to
    from k8sedu.homework.marking.unfinished import format_students

    if not store.rule.get("editions"):
        return results
    default, other_editions = load_kept(store, results)
    unequal = [
        result.student
        for result in results
        if result.edition in other_editions and result.max != default.points
    ]
    if unequal and not scale:
        raise click.ClickException(
            f"the edition of {format_students(unequal)} has a different maximum than the class's"
            f" {default.points:g} {inflect(default.points, 'point')}; use --scale to convert"
            " their grades"
        )
    return [
        scale_to(result, default.points) if result.student in unequal else result
        for result in results
    ]


def _print_skipped(
    unenrolled: Sequence[str], results: Sequence[Result], roster: Sequence[Student]
) -> None:
    """Print the students who are missing from the file, and those whose submission got 0 points
    because it could not be graded.
    """
    from k8sedu.homework.submissions.students import label_student

    for name in unenrolled:
        click.echo(
            f"left out: {name!r} is not in the class list as a student, and a platform may reject"
            " the whole file because of it",
            err=True,
        )
    refused_names = [
        label_student(result.student, roster)
        for result in results
        if result.status == "refused" and not result.changes
    ]
    if refused_names:
        click.echo(
            f"0 points for {', '.join(refused_names)}: their submissions could not be graded",
            err=True,
        )


def _load_assignment(source: Path, secret: Path) -> Assignment:
    """Return the assignment in a file, or one of the course's own as this class has received it."""
    from k8sedu.homework.assignment import assignment, companion_files, seeds
    from k8sedu.homework.submissions import class_variant, kept_notebooks, sources

    path = sources.find(str(source))
    if not source.is_file():
        return class_variant.load_for_course(path.stem, "en", secret, seeds.read_secret(secret))
    homework = assignment.load(path)
    outputs().reads(*companion_files.paths_of(homework.notebook, path))
    kept = class_variant.read_sample(kept_notebooks.list_kept_notebooks(secret, homework.name))
    if class_variant.has_only_variants(kept):
        class_variant.expect_variant(homework, kept, secret)
    return homework


def _write_autograder(
    output: Path | None,
    assignment: Assignment,
    secret: Path,
    results: Sequence[Result],
    roster: Sequence[Student] = (),
    *,
    by_edition: bool,
    refused_files: Mapping[str, Sequence[str]] = {},
) -> None:
    """Write the archive for Gradescope. With `by_edition`, which is for the course's own
    assignments, it includes all published editions.
    """
    from k8sedu.homework.assignment import seeds
    from k8sedu.homework.marking.editions import read_kept_editions
    from k8sedu.homework.reports import autograder, own_files, requirements, variants
    from k8sedu.outputs.private import write_private

    target = claim(output or Path("autograder.zip"), own_files.AUTOGRADER)
    kept = read_kept_editions(assignment.name, secret)
    editions = variants.select_autograded_editions(assignment, kept) if by_edition else None
    package = autograder.package(
        assignment,
        seeds.read_secret(secret),
        results,
        roster,
        editions,
        refused_files=refused_files,
    )
    if unknown := requirements.requirements_of(assignment.notebook).unknown:
        note(
            f"the assignment imports {', '.join(unknown)}, which the autograder will not install;"
            " install the package here from PyPI and export again, or add it to requirements.txt"
            " in the archive"
        )
    write_private(target, package)
    group_results = {
        student: result
        for result in autograder.one_result_per_submission(results)
        for student in result.group
    }
    for result in results:
        if result.group and result.points != group_results[result.student].points:
            member_points = f"{result.points:g} {inflect(result.points, 'point')}"
            group_points = group_results[result.student].points
            click.echo(
                f"change this mark in Gradescope: {result.student} has {member_points}, but the"
                f" group has {group_points:g}; Gradescope accepts only one mark per group",
                err=True,
            )
    submissions = autograder.one_result_per_submission(results)
    count = sum(result.status != "missing" for result in submissions)
    grades_note = f", with the grades of {plural(count, 'submission')}" if results else ""
    click.echo(f"{target}: the autograder of {assignment.name} for Gradescope{grades_note}")


def _fill_gradebook(
    url: str,
    results: Sequence[Result],
    roster: Sequence[Student],
    store: Store,
    recall: Callable[[str], Past],
) -> None:
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.reports import export, gradebook

    if store.rule.get("editions"):
        class_edition, _ = load_kept(store, ())
        results = [gradebook.restrict_to_edition(class_edition, result) for result in results]
    count = gradebook.write(
        results, url, students=roster, name=export.name_in_nbgrader(store), recall=recall
    )
    click.echo(f"{url}: {plural(count, 'submission')}")


def _write_gradescope_results(folder: Path, results: Sequence[Result]) -> None:
    from k8sedu.homework.reports import export, own_files
    from k8sedu.homework.submissions.students import place_name
    from k8sedu.outputs.private import create_private_folder, write_private

    paths = [
        claim(folder / place_name(result.student) / "results.json", own_files.GRADESCOPE)
        for result in results
    ]
    for path, result in zip(paths, results, strict=True):
        create_private_folder(path.parent)
        write_private(path, export.as_text(export.gradescope(result)))
    click.echo(f"{folder}: {plural(len(results), 'results.json file')}")


def _fill_platform_table(
    form: str,
    results: Sequence[Result],
    sheet: Sheet | None,
    output: Path | None,
    store: Store,
    options: dict[str, Any],
    recall: Callable[[str], Past],
) -> bool:
    """Fill in the platform's own table if the class list is such a table and contains the
    assignment. Return whether it was filled in.
    """
    from k8sedu.homework.reports import sheets

    if sheet is None:
        return False
    max_points = max((result.max for result in results), default=0)
    title = options["column"] or store.assignment
    column = sheets.find_grade_column(
        sheet,
        title,
        max_points=max_points,
        scale=options["scale"],
        is_chosen=title != store.assignment,
    )
    if column is None:
        titles = ", ".join(map(repr, sheets.assignments(sheet).values()))
        hint = f"; to use an existing one, pass --column with one of {titles}" if titles else ""
        click.echo(
            f"note: {form.title()} has no assignment {title!r} yet and will create it{hint}",
            err=True,
        )
        return False
    target = output or Path(f"{form}.xls" if sheet.separator == "\t" else f"{form}.csv")
    rows = sheets.fill_sheet(sheet, results, column, recall)
    sheets.write(_claim_table(target, rows, store), sheet, rows)
    graded_ids = {
        result.student for result in sheets.match_results_to_sheet(sheet, results).values()
    }
    for result in results:
        if result.student not in graded_ids:
            click.echo(
                f"left out: {result.student!r} has no row in {form.title()}'s table", err=True
            )
    if capped_students := sheets.list_capped_students(sheet, results, column):
        maximum = f"{column.possible:g} {inflect(column.possible, 'point')}"
        click.echo(
            f"reduced to {maximum}, because Moodle accepts no more than the assignment's maximum:"
            f" {', '.join(capped_students)}",
            err=True,
        )
    if replaced := sheets.list_replaced(sheet, results, column):
        existing = plural(len(replaced), "existing grade")
        note(f"importing this file changes {existing} in {form.title()}: {', '.join(replaced)}")
    excused = sheets.list_excused_students(sheet, results, column)
    for name, entry in excused.items():
        click.echo(
            f"unchanged: {name!r} has {entry} in {form.title()}; to export the points, remove that"
            " entry there",
            err=True,
        )
    preserved = sheets.list_preserved_grades(sheet, results, column)
    for name in preserved:
        click.echo(
            f"unchanged: {name!r} has a grade in {form.title()} but no notebook here; to replace"
            " it, use `manual set`",
            err=True,
        )
    heading = sheet.header[column.place]
    count = len(graded_ids - {*excused, *preserved})
    click.echo(f"{target}: {plural(count, 'student')}, in the column {heading!r}")
    _warn_about_column_name(form, heading)
    if warning := sheets.warn_of_skipped_rows(sheet):
        click.echo(f"warning: {warning}", err=True)
    return True


def _warn_about_column_name(form: str, column: str) -> None:
    from k8sedu.homework.reports.sheets import ignored_by_canvas

    if form == "canvas" and (warning := ignored_by_canvas(column)):
        click.echo(f"warning: {warning}", err=True)


def _claim_table(target: Path, rows: Sequence[Sequence[str]], store: Store) -> Path:
    """Claim the table for a platform. The class list counts as an input, although the command reads
    the copy that `grade` has made of it.
    """
    from k8sedu.homework.reports import own_files
    from k8sedu.host.files import is_stream

    class_list_path = store.class_list
    is_stored = target.is_file() and not is_stream(target)
    if class_list_path and is_stored and target.read_bytes() == class_list_path.read_bytes():
        raise click.ClickException(
            f"{target} is the class list, an input that is never replaced; choose another name,"
            f" such as -o upload{target.suffix}"
        )
    return claim(target, own_files.make_export_kind(rows, store))


def _write_new_table(
    target: Path,
    form: str,
    results: Sequence[Result],
    roster: Sequence[Student],
    store: Store,
    column: str,
) -> None:
    from k8sedu.homework.reports import export
    from k8sedu.homework.tables.written_tables import write_table

    if form == "canvas":
        text = export.canvas(results, roster, column=column)
    elif form == "moodle":
        text = export.moodle(results, roster)
    elif form == "blackboard":
        text = export.blackboard(results, roster, column=column)
    else:
        text = export.nbgrader(results, roster, name=export.name_in_nbgrader(store))
    rows = list(csv.reader(io.StringIO(text)))
    write_table(_claim_table(target, rows, store), text)
    click.echo(f"{target}: {plural(len(results), 'student')}")
    _warn_about_column_name(form, column or store.assignment)
    if form == "moodle":
        note(
            f"the class list is not a grading worksheet, so {target} is for Grades, Import, where"
            " mapping its feedback column replaces existing comments; to keep them, pass the"
            " worksheet as --students"
        )
