"""`k8sedu homework grade DIR -o grades.csv`: grade a folder of submissions in a sandbox. You can
interrupt it at any time.

The command adds the submissions to the record in `grades.results/`, and then each verdict at once.
If you run it again, it continues with the missing ones. Without a sandbox it refuses to run.
`--unsandboxed` overrides this and marks every result.
"""

import sys
from concurrent.futures import Executor
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

import click

from k8sedu.cli.homework.graded import (
    claim_table,
    describe_unsettled,
    grader_option,
    open_store,
    write_grades,
)
from k8sedu.cli.homework.summary import (
    check_failures,
    print_grading_summary,
    print_new_ids,
    print_other_downloads,
)
from k8sedu.cli.options import (
    OUTPUT_FILE,
    groups_option,
    output_option,
    secret_option,
    students_option,
    workers_option,
    zone_option,
)
from k8sedu.cli.output import note, outputs
from k8sedu.cli.progress import progress
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.host.interrupts import INTERRUPTED

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from k8sedu.homework.assignment.assignment import Assignment
    from k8sedu.homework.marking.grade import Plan, RegradeSelection
    from k8sedu.homework.marking.marking import Settings
    from k8sedu.homework.marking.own_edition import Editions
    from k8sedu.homework.record.facts import Attempt, Policy
    from k8sedu.homework.record.store import Store
    from k8sedu.homework.submissions.owners import Owner
    from k8sedu.homework.submissions.roster import Student, Submission

CONNECT_TIMEOUT_S = 10


class _Download(NamedTuple):
    """A folder of submissions, with everything that is needed to record and to grade it."""

    options: dict[str, Any]
    assignment: Assignment
    published: Editions
    submissions: Sequence[Submission]
    policy: Policy
    settings: Settings
    release: str
    """The release that has graded the class until now."""


def _check_folder(_: click.Context, __: click.Parameter, path: Path | None) -> Path | None:
    """Return the folder of submissions. If the path is an archive, the error names the command that
    unpacks it.
    """
    if path is None or path.is_dir():
        return path
    raise click.BadParameter(
        f"{path} is a file, expected a folder; create one with `k8sedu homework collect {path}`"
    )


@click.command("grade")
@click.argument(
    "folder",
    metavar="[DIR]",
    required=False,
    type=click.Path(exists=True, path_type=Path),
    callback=_check_folder,
)
@output_option(OUTPUT_FILE, "CSV file for the results.", default="grades.csv")
@click.option(
    "--assignment",
    "source",
    metavar="NOTEBOOK",
    help=(
        "The instructor's notebook, or the name of a built-in assignment; by default, the"
        " assignment named in the submissions."
    ),
)
@students_option()
@groups_option
@secret_option()
@click.option(
    "--one-for-all", is_flag=True, help="All students have the same version of the assignment."
)
@click.option(
    "--due",
    metavar="DATE",
    help="The deadline, such as 2026-12-01T18:00+01:00; `none` removes all deadlines.",
)
@zone_option("this machine's")
@click.option(
    "--extension",
    nargs=2,
    multiple=True,
    metavar="STUDENT DATE",
    help=(
        "Later deadline for one student; `none` removes their deadline, `class` restores the class"
        " deadline."
    ),
)
@click.option(
    "--handed-in",
    nargs=2,
    multiple=True,
    metavar="STUDENT DATE",
    help="Submission time of one student, or the word `none`; can be repeated.",
)
@click.option(
    "--why", default="", metavar="TEXT", help="The reason for --extension or --handed-in."
)
@grader_option
@click.option(
    "--late-per-day",
    type=click.FloatRange(0, 100),
    default=0,
    help="Percentage deducted for each day or part of a day.",
)
@click.option(
    "--late-at-least",
    type=click.FloatRange(0, 100),
    default=0,
    help="Minimum percentage that a late submission keeps.",
)
@click.option(
    "--grace-minutes",
    type=click.IntRange(0),
    default=0,
    help="Number of minutes after the deadline that still count as on time.",
)
@click.option("--regrade", is_flag=True, help="Grade everything again; all decisions stay.")
@click.option(
    "--upgrade",
    is_flag=True,
    help=(
        "Move a class of an earlier k8sedu to this one: back up its record, grade everything again,"
        " and leave each grade whose points change unsettled."
    ),
)
@click.option(
    "--student",
    "again",
    multiple=True,
    metavar="ID",
    help="Grade only this student again; can be repeated.",
)
@click.option(
    "--question",
    "questions",
    multiple=True,
    metavar="ID",
    help="Grade only this question again, such as q3; can be repeated.",
)
@workers_option
@click.option(
    "--dask",
    metavar="ADDRESS",
    help="Address of a Dask cluster to grade on, such as tcp://scheduler:8786.",
)
@click.option(
    "--sandbox",
    metavar="NAME",
    help="Sandbox to use: bubblewrap, landlock or webassembly. Default: the first that works.",
)
@click.option(
    "--unsandboxed",
    is_flag=True,
    help="Run students' code without a sandbox. Every result is flagged.",
)
def command(folder: Path | None, output: Path, **options: Any) -> None:
    """Grade the submissions in DIR: one notebook, or one folder with a notebook, per student.

    The submissions, class list, groups, instructor's notebook and late policy are saved with the
    results. Later calls add to them, so DIR may have only the new work. Leave DIR out to apply an
    extension or a corrected assignment to the saved submissions.
    """
    from k8sedu.cli.homework.grade_upgrade import back_up_before_upgrade, print_upgrade_summary
    from k8sedu.homework.marking import grade, unfinished

    store = open_store(output)
    if folder is None and not store.assignment:
        raise click.UsageError(
            f"{output} has no results yet; pass the folder of submissions as DIR"
        )
    state_before = (store.facts.policy, store.facts.release)
    download = _read_download(folder, output, store, options)
    _use_sandbox(options)
    with store.without_other_writers():
        table = claim_table(output, store)
    back_up_before_upgrade(output, store, download.release)
    with store.transaction() as facts:
        if (facts.policy, facts.release) != state_before:  # another grader has just changed them
            download = _read_download(folder, output, store, options)
        students_before = {result.student for result in store.readable()}
        interrupted_runs = unfinished.list_run_times(store)
        attempts, plan = _record_download(store, folder, download)
    _run_checks(store, plan, options)
    write_grades(table, store, store.students())
    grades = store.grades()
    results = tuple(student_grade.result for student_grade in grades)
    graded_earlier = {result.student for result in results} - {task.student for task in plan.tasks}
    graded = grade.Graded(results, len(graded_earlier))
    old_ids = print_new_ids(store.facts, students_before)
    print_grading_summary(
        output,
        graded,
        students_before - old_ids,
        store.students(),
        store.now,
        continued=interrupted_runs,
    )
    if folder:
        print_other_downloads(store.facts, attempts)
    print_upgrade_summary(store.facts, grades, download.release)
    for line in describe_unsettled(output, store, grades):
        click.echo(line)
    check_failures(graded)


def _read_download(
    folder: Path | None, output: Path, store: Store, typed_options: Mapping[str, Any]
) -> _Download:
    """Read and check all inputs, without changing anything."""
    from k8sedu.cli.homework.grade_editions import (
        list_recorded_owners,
        load_editions,
        refuse_other_assignment,
    )
    from k8sedu.cli.homework.grade_groups import match_download
    from k8sedu.cli.homework.grade_options import (
        SAVED_OPTIONS,
        choose_late_rule,
        reuse_options,
    )
    from k8sedu.cli.homework.grade_upgrade import check_class_release
    from k8sedu.homework.marking import input_files
    from k8sedu.homework.marking.refusals import Screen
    from k8sedu.homework.record import membership
    from k8sedu.homework.record.facts import Policy
    from k8sedu.homework.submissions import notes, roster
    from k8sedu.homework.submissions.times import UNKNOWN_ZONE

    entries = roster.entries(folder, zone=UNKNOWN_ZONE) if folder else []
    release = check_class_release(output, store, entries, typed_options)
    options = reuse_options(store, output, typed_options)
    download_notes = notes.read(folder) if folder else notes.Notes()
    if download_notes.zone and not options["zone"]:
        options["zone"] = download_notes.zone
        note(f"times are in {download_notes.zone}, as for `collect`; use --zone to change it")
    owners = roster.list_owners(entries)
    owners += [owner for owner in list_recorded_owners(store) if owner not in owners]
    class_list = _read_class(
        options["students"], [*(owner.student for owner in owners), *store.expected]
    )
    assignment, published = load_editions(options, entries, store, release)
    refuse_other_assignment(store, assignment.name, output)
    former_ids = membership.find_former_ids(store.facts, class_list)
    matched = match_download(
        store,
        entries,
        Screen(assignment, published),
        class_list=class_list,
        former_ids=former_ids,
        notes=download_notes,
        table=options["groups"],
    )
    inputs = input_files.list_run_inputs(
        entries, assignment, options["source"], store, options["notebook"]
    )
    outputs().reads(*inputs)
    options["inputs"] = input_files.extend_input_record(
        store, inputs, options["secret"], typed_options["students"]
    )
    late_rule = choose_late_rule(store.facts, options, class_list)
    policy = Policy(
        assignment=assignment.name,
        edition=assignment.edition,
        published_editions=tuple(published.notebooks),
        students=matched.list_students(),
        class_list=class_list,
        former_ids=former_ids,
        groups=matched.groups,
        download_groups=matched.download_groups,
        late_rule=membership.keep_listed_dates(store.facts, late_rule, former_ids),
        options={name: options[name] for name in SAVED_OPTIONS},
    )
    settings = _choose_settings(options, assignment, owners)
    return _Download(
        options,
        assignment=assignment,
        published=published,
        submissions=matched.submissions,
        policy=policy,
        settings=settings,
        release=release,
    )


def _choose_settings(
    options: Mapping[str, Any], assignment: Assignment, owners: Sequence[Owner]
) -> Settings:
    from k8sedu.homework.assignment.seeds import read_secret
    from k8sedu.homework.marking.marking import Settings
    from k8sedu.homework.submissions.owners import expect_secret, is_one_for_all

    path = options["secret"]
    secret = read_secret(path) if assignment.is_seeded or path.exists() else b""
    expect_secret(owners, assignment.name, secret, where=str(path))
    one_for_all = options["one_for_all"] or is_one_for_all(owners)
    return Settings(secret, one_for_all, unsandboxed=options["unsandboxed"])


def _record_download(
    store: Store, folder: Path | None, download: _Download
) -> tuple[list[Attempt], Plan]:
    """Add the download and the options to the record. Return its attempts, and the work to do."""
    from k8sedu.cli.homework.grade_editions import save_assignment
    from k8sedu.cli.homework.grade_options import note_changed_deadlines, record_dates
    from k8sedu.homework.marking.class_release import record_release
    from k8sedu.homework.marking.downloads import NO_FOLDER, store_submissions
    from k8sedu.homework.marking.grade import plan_grading
    from k8sedu.homework.marking.input_files import locate_from_results
    from k8sedu.homework.marking.refusals import Screen
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.record import intake, membership, platform_rows
    from k8sedu.homework.submissions.kept_notebooks import list_kept_notebooks

    options = download.options
    record_release(store, download.release)
    location = locate_from_results(store, folder) if folder else NO_FOLDER
    screen = Screen(download.assignment, download.published)
    attempts = store_submissions(store, screen, download.submissions, location)
    # The saved class list may be older than one that `export` has seen since.
    has_new_list = options["students"] != store.class_list
    if has_new_list:
        note_changed_deadlines(store.facts, download.policy)
    new_list = download.policy.class_list if has_new_list else ()
    rows = platform_rows.read_rows(new_list, download.policy.late_rule)
    platform_rows.record_rows(store.facts, rows, store.now)
    intake.record_download(store.facts, download.policy, location, attempts, store.now)
    students = membership.list_people(store.students(), store.expected)
    record_dates(store, options, students, attempts)
    selection = _select_for_regrade(options, download.assignment, students, store)
    save_assignment(store, download.assignment, download.published, options)
    if options["students"]:
        store.keep_list(options["students"])
    kept = list_kept_notebooks(options["secret"], download.assignment.name)
    plan = plan_grading(
        store, download.assignment, download.settings, download.published, selection, kept=kept
    )
    if (selection or options["upgrade"]) and plan.without_notebook:
        note(
            "an earlier release has not stored the notebooks of"
            f" {format_students(plan.without_notebook)}; to grade them again, pass their folder"
        )
    return attempts, plan


def _run_checks(store: Store, plan: Plan, options: Mapping[str, Any]) -> None:
    from k8sedu.homework.marking.grade import run_plan

    try:
        with (
            _connect_to_dask(options["dask"]) as executor,
            progress(len(store.expected), "submission") as update,
        ):
            run_plan(
                store,
                plan,
                executor=executor,
                workers=options["workers"],
                progress=lambda _: update(),
            )
    except KeyboardInterrupt:
        click.echo(
            f"interrupted; the results so far are in {store.folder}. Run the command again to"
            " continue.",
            err=True,
        )
        sys.exit(INTERRUPTED)


def _select_for_regrade(
    options: dict[str, Any], assignment: Assignment, class_members: Sequence[Student], store: Store
) -> RegradeSelection | None:
    """Return the students and questions to grade again, or None if the call asks for none."""
    from k8sedu.cli.homework.grade_options import identify_student
    from k8sedu.homework.marking.grade import RegradeSelection

    if not (options["again"] or options["questions"] or options["regrade"]):
        return None
    question_ids = dict.fromkeys(question.id for question in assignment.questions)
    for edition in options["editions"]:
        question_ids |= dict.fromkeys(store.facts.editions.get(edition, ()))
    for name in options["questions"]:
        if name not in question_ids:
            raise click.UsageError(
                f"unknown question {name!r}, expected one of {', '.join(question_ids)}"
            )
    students = tuple(identify_student(name, class_members) for name in options["again"])
    return RegradeSelection(students, options["questions"])


def _read_class(path: Path | None, known_ids: Iterable[str]) -> tuple[Student, ...]:
    """Read the class list, and print which entries were skipped or guessed."""
    if path is None:
        return ()
    from k8sedu.homework.submissions import class_list
    from k8sedu.homework.submissions.students import restore_leading_zeros

    students, notes, _ = class_list.read_class(path)
    for guess in notes:
        note(guess)
    return restore_leading_zeros(students, known_ids)


def _use_sandbox(options: dict[str, Any]) -> None:
    """Choose one sandbox for the whole class, and name it."""
    from k8sedu.homework import sandbox

    if options["unsandboxed"] and options["sandbox"]:
        raise click.UsageError("--sandbox and --unsandboxed cannot be used together")
    if not options["unsandboxed"]:
        name = click.get_current_context().with_resource(sandbox.use_only(options["sandbox"]))
        click.echo(f"sandbox: {name}", err=True)


@contextmanager
def _connect_to_dask(address: str | None) -> Iterator[Executor | None]:
    """Yield Dask's executor for a cluster, or None to use processes on this machine."""
    if address is None:
        yield None
        return
    try:
        from distributed import Client
    except ImportError:
        raise click.ClickException(
            f"Dask is not installed; install it with: {install_hint_for_extra('cluster')}"
        ) from None
    try:
        client = cast("Any", Client)(address, timeout=CONNECT_TIMEOUT_S)
    except (OSError, ValueError) as error:
        first_line = str(error).splitlines()[0]
        problem = f"no Dask scheduler responds at {address!r} ({first_line[:120]})"
        raise click.ClickException(f"{problem}; pass an address such as tcp://host:8786") from None
    with client:
        yield client.get_executor()
