"""`k8sedu homework release NOTEBOOK`: create the students' version, one per student or one for all.
The first call creates the course's secret key in a file. Keep this file: grading needs it to
compute each student's parameters again.
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli.options import (
    OUTPUT_FOLDER,
    language_option,
    output_option,
    secret_option,
    students_option,
)
from k8sedu.cli.output import claim, note, outputs
from k8sedu.cli.progress import iterate_with_progress
from k8sedu.language import inflect, plural
from k8sedu.outputs.private import write_private

if TYPE_CHECKING:
    from k8sedu.homework.assignment.assignment import Assignment
    from k8sedu.homework.reports.trial import TrialFindings
    from k8sedu.homework.submissions.students import Student


@click.command("release")
@click.argument("notebook")
@students_option("A class list: CSV with a column student.")
@click.option(
    "--student", "names", multiple=True, metavar="ID", help="Id of one student; can be repeated."
)
@output_option(OUTPUT_FOLDER, "Folder for the notebooks.", default="release")
@secret_option()
@click.option(
    "--for",
    "platform",
    type=click.Choice(["moodle"]),
    help="Also write OUTPUT.zip, from which Moodle gives each student their notebook.",
)
@click.option(
    "--question",
    "--questions",
    "questions",
    multiple=True,
    metavar="IDS",
    help="Release only these questions, such as q1,q2; can be repeated.",
)
@click.option("--check", is_flag=True, help="Only check the assignment; write nothing.")
@click.option(
    "--seeds",
    "seed_count",
    type=click.IntRange(1, 10_000),
    metavar="COUNT",
    help="With --check: the number of students whose parameters are tried.  [default: 50]",
)
@language_option("Language of the notebook, for the course's own assignments.", default="en")
def command(
    notebook: str,
    students: Path | None,
    names: tuple[str, ...],
    output: Path,
    secret: Path,
    questions: tuple[str, ...],
    check: bool,
    seed_count: int | None,
    language: str,
    platform: str | None,
) -> None:
    """Create the students' version of an instructor's NOTEBOOK, without solutions and hidden tests.
    NOTEBOOK is a file or the name of one of the course's assignments.

    Students also get the files that the visible cells or the solutions read. If a file is in doubt,
    the command stops and says how to declare it.

    With a class list, each student gets different parameters, in OUTPUT/STUDENT/ASSIGNMENT.ipynb.
    Without one, all students get the same notebook.

    The solutions of the course's assignments are public, so a new class gets the variant that its
    secret chooses. The instructor's notebook and the version of k8sedu are kept beside the secret,
    in course.released.

    To add a late student, run the command again. The course's assignments keep the edition that is
    already in OUTPUT. If you have changed your own NOTEBOOK since, name that student with --student
    instead of the class list.

    With --question, the part becomes an assignment of its own, such as core-q1-q2. Its instructor's
    notebook is written to the current folder, where `grade` finds it.

    With --for moodle, upload the archive to the assignment with "Upload multiple feedback files in
    a zip".
    """
    from k8sedu.homework.assignment import assignment, seeds
    from k8sedu.homework.assignment.companion_files import paths_of
    from k8sedu.homework.reports import handed_out, release, sending
    from k8sedu.homework.submissions import roster

    _check_options(check=check, seed_count=seed_count, questions=questions)
    path = _find_notebook(notebook, language)
    is_built_in = not Path(notebook).is_file()
    if check:
        _check_assignment(path, seed_count, language, is_built_in=is_built_in)
        return
    # A new secret is written only when nothing can stop the release any more.
    key = seeds.read_secret(secret) if secret.exists() else seeds.generate_secret()
    homework = (
        _load_edition_of_class(notebook, language, secret, key, output)
        if is_built_in
        else assignment.load(path)
    )
    _expect_no_faults(path, _find_file_faults(homework, path))
    if questions:
        homework = _cut_part(homework, questions, language, None if is_built_in else path)
    _expect_this_release(homework.name, output)
    _expect_no_faults(path, assignment.rehearse(homework))
    class_list = _read_class(students, platform)
    student_ids = [*(student.id for student in class_list), *names] or [roster.EVERYONE]
    _expect_usable_secret(secret, output)
    handed_out.expect_nothing_private(
        homework, output, student_ids, filter(None, (students, secret))
    )
    # Claim every output first, so that a refusal leaves no partial release behind.
    outputs().reads(*paths_of(homework.notebook, path))
    archive = _claim_archive(output) if platform else None
    _claim_notebooks(homework, student_ids, output)
    part = _claim_part(homework) if questions else None
    if part or not is_built_in:
        _print_notes_for_author(homework)
    key = _keep_for_grading(homework, secret, key)
    ids_with_progress = iterate_with_progress(student_ids, len(student_ids), "notebook")
    paths = release.release(homework, ids_with_progress, output, secret=key)
    click.echo(
        f"{output}: {plural(len(paths), 'notebook')} of {homework.name},"
        f" {_describe_edition(homework)}"
    )
    if is_built_in:
        _print_changed_questions(homework, notebook, secret)
    if part:
        write_private(part, homework.notebook.content)
        note(f"created {part}, which has the solutions. Keep it: you need it to grade this part")
    if archive:
        count = sending.hand_out(archive, paths, class_list, release.list_released_files(homework))
        click.echo(f"{archive}: {plural(count, 'notebook')} for Moodle to distribute")


def _cut_part(
    whole: Assignment, questions: tuple[str, ...], language: str, path: Path | None
) -> Assignment:
    """Return some questions of an assignment. Only an instructor's own one has a `path`."""
    from k8sedu.homework.assignment import parts

    part = parts.part_of(whole, questions, suffix="zh" if language == "zh" else "")
    return parts.link_to_whole(part, path) if path else part


def _keep_for_grading(homework: Assignment, secret: Path, new_key: bytes) -> bytes:
    """Keep the instructor's notebook beside the secret. Return the secret, which may be new."""
    from k8sedu.homework.assignment.seeds import secret_at
    from k8sedu.homework.submissions.kept_notebooks import keep_notebook, locate_kept_folder

    if not secret.exists():
        note(
            f"created {secret}. Keep it and {locate_kept_folder(secret)}: you need them to grade the"
            " submissions"
        )
    key = secret_at(secret, new_key)
    keep_notebook(homework, secret)
    return key


def _check_options(*, check: bool, seed_count: int | None, questions: tuple[str, ...]) -> None:
    if seed_count and not check:
        raise click.UsageError("--seeds needs --check")
    if check and questions:
        raise click.UsageError("--check tests all questions; leave out --question")


def _print_notes_for_author(homework: Assignment) -> None:
    from k8sedu.homework.reports import lab_tests, release, trial

    for sentence in lab_tests.describe_tests_of_labs(homework):
        note(sentence)
    if homework.splits:
        for sentence in trial.notes_on_solutions(homework, with_faults=True):
            if FileNotFoundError.__name__ in sentence:
                raise click.ClickException(
                    f"the solution needs a file that students do not get ({sentence}); put the file"
                    " itself beside the notebook, and list it in a block ```text files"
                )
            note(sentence)
    if advice := release.describe_long_opening(homework):
        note(advice)


def _find_notebook(notebook: str, language: str) -> Path:
    """Return the instructor's notebook with this path or name."""
    from k8sedu.homework.submissions import sources

    path = sources.find(notebook, language=language)
    if path.suffix == ".md":
        raise click.ClickException(
            f"{path} is a text file, not a notebook; convert it with k8sedu homework new {path}"
        )
    return path


def _read_class(path: Path | None, platform: str | None) -> tuple[Student, ...]:
    """Return the students of a class list, if the platform can give each of them a notebook."""
    if path is None:
        return ()
    from k8sedu.homework.marking.groups import has_group_column
    from k8sedu.homework.reports.sending import GROUP_IDS
    from k8sedu.homework.submissions.class_list import read_class

    students, notes, _ = read_class(path)
    for guess in notes:
        note(guess)
    if (
        platform
        and has_group_column(path)
        and any("Moodle" in student.others for student in students)
    ):
        raise click.ClickException(
            f"{path} has a column for groups: {GROUP_IDS}; hand out the notebooks in another way,"
            " or use the worksheet of an assignment without groups"
        )
    return students


def _load_edition_of_class(
    name: str, language: str, secret: Path, key: bytes, folder: Path
) -> Assignment:
    """Return one of the course's assignments for a class. An edition that was already released into
    the folder comes first, so that a student who joins later gets the same questions as the others.
    """
    from statistics import mode

    from k8sedu.homework.assignment import assignment
    from k8sedu.homework.submissions import class_variant, kept_notebooks, owners

    current = class_variant.load_for_course(name, language, secret, key, folder)
    editions = [owners.read_owner(path).edition for path in sorted(folder.glob(f"*/{name}.ipynb"))]
    # If the folder has several editions, the most common one counts.
    edition = mode(editions or [""])
    kept = kept_notebooks.find_kept_notebook(secret, name, edition)
    if kept is None or edition == current.edition or outputs().force:
        return current
    earlier = assignment.load(kept)
    if earlier.language != language:
        return current
    note(
        f"using the earlier edition of {name} that is already in {folder}; for the newest"
        " one, use another folder or --force"
    )
    return earlier


def _print_changed_questions(homework: Assignment, name: str, secret: Path) -> None:
    """Say how one of the course's assignments differs from the public one."""
    from k8sedu.homework.assignment.variants import combine_changes, is_variant
    from k8sedu.homework.submissions import kept_notebooks, sources

    changed = {change.question for change in combine_changes(sources.read_changes(name))[0]}
    ids = ", ".join(question.id for question in homework.questions if question.id in changed)
    if ids and is_variant(homework.notebook):
        kept = kept_notebooks.find_kept_notebook(secret, homework.name, homework.edition)
        note(f"this class has a variant that changes {ids}; its solutions are in {kept}")
    elif ids:
        note(
            f"this class keeps the original questions of {name}, whose solutions are public; a class"
            " with a new secret gets a variant"
        )


def _expect_this_release(name: str, folder: Path) -> None:
    """Refuse to add notebooks to a class that another release of k8sedu has begun."""
    from k8sedu import __version__
    from k8sedu.homework.assignment.released_by import is_this_release
    from k8sedu.homework.marking import class_release

    paths = [path for path in sorted(folder.glob("*/*.ipynb")) if path.stem == name]
    release = class_release.find_notebooks_release(paths)
    if not (is_this_release(release) or outputs().force):
        raise click.ClickException(
            f"{folder} has notebooks of {name} from k8sedu {release}, but this is {__version__};"
            " for a new class or an upgraded one, use another folder or --force, and otherwise"
            f" {class_release.describe_installation(release)}"
        )


def _expect_usable_secret(secret: Path, folder: Path) -> None:
    """Refuse a secret that does not fit the folder's notebooks, or that students would get."""
    from k8sedu.homework.submissions.owners import expect_first_secret

    expect_first_secret(secret, folder)
    is_inside = secret.resolve().is_relative_to(folder.resolve())
    if is_inside and not Path.cwd().resolve().is_relative_to(folder.resolve()):
        raise click.ClickException(
            f"the secret {secret} is in {folder}, which students get, and the solutions are kept"
            " beside it; move it out of that folder, and pass its new path as --secret"
        )


def _claim_part(part: Assignment) -> Path:
    from k8sedu.homework.reports.own_files import PART

    return claim(Path(part.notebook.name), PART, part.notebook.content)


def _claim_archive(folder: Path) -> Path:
    from k8sedu.homework.reports.own_files import NOTEBOOKS_ARCHIVE

    return claim(folder.with_name(f"{folder.name}.zip"), NOTEBOOKS_ARCHIVE)


def _claim_notebooks(homework: Assignment, students: list[str], folder: Path) -> None:
    """Claim all files of a release, and say which notebooks it replaces."""
    from k8sedu.homework.reports import handed_out

    destinations = handed_out.plan_student_releases(homework, students, folder)
    for destination in destinations:
        for path, kind, content in destination.files:
            claim(path, kind, content)
    if warning := handed_out.check_replaced_notebooks(
        homework, destinations, force=outputs().force
    ):
        note(warning)


def _describe_edition(homework: Assignment) -> str:
    """Return the points, the edition, and the files that students get with the notebook."""
    from k8sedu.homework.reports.release import list_released_files

    points = f"{homework.points:g} {inflect(homework.points, 'point')}"
    names = ", ".join(list_released_files(homework))
    files = f", each with {names}" if names else ""
    return f"{points}, edition {homework.edition}{files}"


def _find_all_faults(path: Path, count: int | None) -> list[str]:
    """Return everything that is wrong with an assignment. A test that is not valid does not prevent
    the other questions from being tried.
    """
    from k8sedu.homework.assignment import assignment, companion_files, notebook
    from k8sedu.homework.reports.trial import wrong_answers

    source = notebook.parse(companion_files.read(path, is_instructors=True), name=path.name)
    if faults := list(assignment.faults(source)):
        return faults
    valid_part, invalid_tests = assignment.remove_invalid_tests(source)
    if list(assignment.faults(valid_part)):  # no valid question is left
        return list(invalid_tests.values())
    invalid_questions = {cell.question for cell in source.cells if cell.grade_id in invalid_tests}
    homework = assignment.assemble(valid_part)
    if faults := _find_file_faults(homework, path):
        return [*invalid_tests.values(), *faults]
    trial_faults = _run_trial_grading(homework, wrong_answers(path), count, invalid_questions)
    return [*invalid_tests.values(), *trial_faults]


def _check_assignment(path: Path, count: int | None, language: str, *, is_built_in: bool) -> None:
    """Check an assignment, and for one of the course's, each variant that a secret may choose."""
    from k8sedu.homework.assignment.assignment import assemble
    from k8sedu.homework.submissions.sources import list_variants

    _expect_no_faults(path, _find_all_faults(path, count))
    variants = list_variants(path.stem, language) if is_built_in else []
    for number, variant in enumerate(variants, 1):
        click.echo(f"variant {number}:")
        # The misconceptions are answers to the original questions.
        _expect_no_faults(path, _run_trial_grading(assemble(variant), {}, count, set()))


def _run_trial_grading(
    homework: Assignment,
    wrong_answers: dict[str, Any],
    count: int | None,
    invalid_questions: set[str],
) -> list[str]:
    """Grade the submissions of simulated students, and return the assignment's faults that this
    reveals. This takes seconds, or minutes if the assignment simulates clusters. The grades of
    `invalid_questions` are ignored, because some of their tests are missing.
    """
    from k8sedu.homework.assignment.assignment import AssignmentError, rehearse
    from k8sedu.homework.assignment.split import SplitError
    from k8sedu.homework.reports import lab_tests, mistakes, release, trial

    question_count = plural(len(homework.questions), "question")
    click.echo(f"{homework.name}: {question_count}, {_describe_edition(homework)}")
    faults = [*rehearse(homework), *_find_picture_faults(homework)]
    if ungraded := [
        question.id for question in homework.questions if not (question.tests or question.manual)
    ]:
        click.echo(f"note: no test and no person awards points for {', '.join(ungraded)}")
    if advice := release.describe_long_opening(homework):
        click.echo(f"note: {advice}")
    for sentence in lab_tests.describe_tests_of_labs(homework):
        click.echo(f"note: {sentence}")
    answers = trial.misconceptions(wrong_answers, homework.name)
    # One seed is enough unless the students get different parameters.
    can_vary = homework.is_seeded or not homework.is_live
    is_seeded = can_vary and (bool(count) or trial.reads_the_seed(homework))
    all_seeds = range(count) if count else trial.SEEDS
    seeds = all_seeds if is_seeded else all_seeds[:1]
    submissions = trial.students(answers, seeds)
    scope = f" with the parameters of {plural(len(seeds), 'student')}" if is_seeded else ""
    # An answer that should lose no question is an alternative solution, not a misconception.
    correct = sum(not lost_questions for _, lost_questions in answers.values())
    kinds = (
        "the reference solutions, the empty notebook, constant functions, copies,"
        f" {plural(correct, 'alternative')} and {plural(len(answers) - correct, 'misconception')}"
    )
    click.echo(f"grading {plural(len(submissions), 'notebook')}{scope}: {kinds}")
    trials = trial.faults(homework, answers, submissions, copied=wrong_answers.get("COPIED", {}))
    try:
        faults += _summarize_trials(
            list(iterate_with_progress(trials, len(submissions), "notebook")), invalid_questions
        )
        _print_weak_tests(homework)
    except AssignmentError, SplitError:
        # Do not let the error hide the faults that are already known.
        if not faults:
            raise
    if is_seeded and (identical := sorted(mistakes.find_unparameterized_questions(homework))):
        click.echo(
            f"note: all students have the same answers in {', '.join(identical)}, because they do"
            " not depend on `given`"
        )
    faults += _try_public_solutions(homework, invalid_questions)
    if not faults and not invalid_questions:
        click.echo("no faults found")
    return faults


def _find_file_faults(homework: Assignment, path: Path) -> list[str]:
    from k8sedu.homework.reports.release import find_file_faults, find_unknown_declarations

    return [*find_unknown_declarations(homework, path.parent), *find_file_faults(homework)]


def _find_picture_faults(homework: Assignment) -> list[str]:
    """Return why a picture cannot be drawn, which would otherwise stop only the real release."""
    from k8sedu.homework.assignment.assignment import REFERENCE, AssignmentError
    from k8sedu.homework.reports.release import draw_pictures

    blank: dict[str, list[dict[str, object]]] = {"cells": [{} for _ in homework.notebook.cells]}
    student, seed = REFERENCE
    try:
        draw_pictures(homework, blank, student=student, seed=seed)
    except AssignmentError as error:
        return [str(error)]
    return []


def _summarize_trials(trials: list[TrialFindings], invalid_questions: set[str]) -> list[str]:
    """Print the wrong answers whose partial credit depends on the seed, and return the faults."""
    from k8sedu.homework.reports import trial

    for difference in trial.differences(trials):
        if not difference.changes_verdict:
            click.echo(f"note: {difference}")
    return trial.summarize_findings(trials, ignored_questions=invalid_questions)


def _print_weak_tests(homework: Assignment) -> None:
    """Print the tests that work, but cannot keep a student's code from cheating."""
    from k8sedu.homework.marking.evidence import has_sandbox
    from k8sedu.homework.marking.examined import trusted_sites
    from k8sedu.homework.marking.weak_tests import find_all_or_nothing_cells, weak_tests
    from k8sedu.homework.reports.trial import notes_on_solutions

    if homework.is_live:
        for sentence in notes_on_solutions(homework, with_faults=False):
            click.echo(f"note: {sentence}")
        for sentence in weak_tests(
            homework, trusted_sites(homework, unsandboxed=not has_sandbox())
        ):
            click.echo(f"not protected against cheating: {sentence}")
        for name in find_all_or_nothing_cells(homework):
            advice = (
                "for partial credit, use the student's values only inside the lambda of a check"
            )
            click.echo(f"note: {name} earns all of its points or none; {advice}")


def _try_public_solutions(homework: Assignment, invalid_questions: set[str]) -> list[str]:
    """Print how many points the public solutions get in a variant, and return the questions that
    they still solve.
    """
    from k8sedu.homework.reports import variants

    original = variants.original_of(homework)
    if not original:
        return []
    faults = []
    for question, earned, max_points in variants.public_points(homework, original):
        click.echo(
            f"{question}: the public solution earns at most {earned:g} of {max_points:g}"
            f" {inflect(max_points, 'point')}"
        )
        if earned >= max_points and question not in invalid_questions:
            faults.append(
                f"{question}: the public solution is still right; change the rule further"
            )
    return faults


def _expect_no_faults(path: Path, faults: list[str]) -> None:
    """Raise an error if the assignment has faults. It lists all of them."""
    if len(faults) > 1:
        raise click.ClickException(
            "\n- ".join([f"{path.name} has {plural(len(faults), 'problem')}:", *faults])
        )
    if faults:
        raise click.ClickException(f"{path.name}: {faults[0]}")
