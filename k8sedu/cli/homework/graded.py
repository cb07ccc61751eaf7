"""How the commands open the results of `grade`, and how they replace its table.

The grades are recorded in a `Store` beside the table, which is only written from that record.
`outputs()` guards the user's files: a command declares what it `reads`, `keeps` and `updates`, and
must `claim` a path before writing to it.
"""

import getpass
import os
import shlex
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from itertools import chain, count
from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.cli.output import claim, note, outputs
from k8sedu.text.control_characters import one_line

if TYPE_CHECKING:
    from k8sedu.homework.record.deadlines import LastDeadline
    from k8sedu.homework.record.grades import Grade
    from k8sedu.homework.record.store import Store
    from k8sedu.homework.submissions.students import Student


def _name_grader(_: click.Context, __: click.Parameter, name: str | None) -> str:
    """Return the name of the grader: the given one, or the current user."""
    try:
        return name or getpass.getuser()
    except OSError, KeyError, ImportError:
        # A container's user may have no name, and Windows has no user database.
        return ""


grader_option = click.option(
    "--by",
    metavar="NAME",
    callback=_name_grader,
    help="Name of the grader; by default, your user name.",
)


def open_store(grades: Path) -> Store:
    """Return the record of a table, whose copies of the assignment and the class list are
    intact.
    """
    from k8sedu.homework.record.store import Store, results_folder

    store = Store(results_folder(grades))
    for path in store.restore_copies():
        note(
            f"a copy in {store.folder} had changed, so it was restored; the changed file is now"
            f" {path}"
        )
    return store


def open_results(
    grades: Path, *, must_be_finished: bool = False, with_answers: bool = False
) -> Store:
    """Return the results of a table, and say what is still missing from them.

    Args:
        grades: the table of `grade`.
        must_be_finished: raise an error if a run of `grade` has not finished, or the assignment
            has changed since.
        with_answers: also mention unsettled grades, and answers that nobody has graded yet.
    """
    from k8sedu.homework.marking import input_files, unfinished

    store = open_store(grades)
    outputs().reads(*store.folder.glob("*"))
    results = store.latest()
    outputs().keeps(input_files.paths(store), input_files.digests(store, results))
    problem = unfinished.interruption(store, results)
    edit = input_files.describe_edited_notebook(store)
    # Only the class's own release could apply the edit to the grades of an earlier one.
    obstacle = problem or (edit if store.facts.holds_doubts else "")
    if obstacle and must_be_finished:
        raise click.ClickException(one_line(f"{obstacle}, or use --unfinished"))
    notes = [problem or unfinished.describe_stale_results(store, results, grades), edit]
    if with_answers:
        notes += unfinished.describe_ungraded(results)
        notes.append(explain_foreign_table(grades, store))
    for text in filter(None, notes):
        note(one_line(text))
    return store


def expect_deadline_passed(
    deadline: LastDeadline | None, output: str, *, reveal: bool, alternative: str = ""
) -> None:
    """Raise an error if students could use an output to probe the hidden checks by resubmitting."""
    if deadline and not reveal:
        raise click.ClickException(
            f"{deadline}, and {output} would reveal how any hidden checks went; wait for that"
            f" deadline, {alternative}or add --reveal"
        )
    if deadline:
        note(f"{output} reveals how any hidden checks went, although {deadline}")


@contextmanager
def changing_grades(grades: Path, *inputs: Path, class_list: Path | None = None) -> Iterator[Store]:
    """Run a command's one transaction, and write the table once that is committed."""
    store = open_results(grades)
    with store.without_other_writers():
        expect_unedited_grades(grades, store)
        outputs().updates(grades)
        outputs().reads(*inputs)
        path = claim_table(grades, store)
    class_members = students_of(class_list, store)
    with store.transaction():
        yield store
    write_grades(path, store, class_members)


def write_grades(path: Path, store: Store, listed: Sequence[Student]) -> None:
    """Write the table from the committed facts. If that fails, say that they are recorded."""
    from k8sedu.homework.marking.results import ResultError

    advice = (
        f"the changes are recorded, but {path} does not show them yet; to write it, run"
        f" `k8sedu homework grade -o {quote_word(path)}`"
    )
    try:
        _replace_table(path, store, listed)
    except OSError, ResultError, KeyboardInterrupt:
        note(advice)
        raise


def _replace_table(path: Path, store: Store, class_members: Sequence[Student]) -> None:
    """Commit the table's digest first, so that no crash leaves a table that its record does not
    know. Start again if another grader has added a fact meanwhile.
    """
    from k8sedu.homework.record.table import format_table
    from k8sedu.homework.tables.written_tables import encode_table
    from k8sedu.outputs.private import write_private

    while True:
        with store.transaction() as facts:
            content = encode_table(path, format_table(store.latest(), class_members))
            store.remember_table(content)
            fact_count = len(facts.entries)
        with store.transaction() as facts:
            if len(facts.entries) == fact_count:
                write_private(path, content)
                return


def find_student(grades: Path, store: Store, name: str, *, allows_everyone: bool = False) -> str:
    """Return the id of the student with this id or name, or `WHOLE_CLASS` for `everyone`."""
    from k8sedu.homework.record.facts import WHOLE_CLASS
    from k8sedu.homework.record.membership import list_people
    from k8sedu.homework.submissions.students import EVERYONE, Directory

    ids = [*(result.student for result in store.latest()), *store.expected]
    matches = Directory(list_people(store.students(), ids)).all_called(name)
    if len(matches) > 1:
        raise click.UsageError(
            f"{name!r} could be {' or '.join(match.id for match in matches)}; pass the student's id"
        )
    if matches:
        return matches[0].id
    if allows_everyone and name == EVERYONE:
        return WHOLE_CLASS
    alternative = f", or {EVERYONE!r}" if allows_everyone else ""
    raise click.UsageError(
        f"{grades} has no student {name!r}; pass a student's id or name{alternative}"
    )


def describe_unsettled(table: Path, store: Store, grades: Sequence[Grade]) -> list[str]:
    """Return lines that say whose grades are unsettled, why, and which commands settle them."""
    students_by_reason: dict[str, list[str]] = {}
    for grade in grades:
        for reason, topic in grade.doubts.items():
            students_by_reason.setdefault(f"{reason} [{topic}]", []).append(grade.result.student)
    lines = [
        f"unsettled: {', '.join(names)}: {reason}" for reason, names in students_by_reason.items()
    ]
    return [*map(one_line, lines), *suggest_settling(table, store, grades)]


def suggest_settling(table: Path, store: Store, grades: Sequence[Grade]) -> list[str]:
    """Return the commands that settle these grades, each once."""
    return list(dict.fromkeys(_list_remedies(table, store, grades)))


def _list_remedies(table: Path, store: Store, grades: Sequence[Grade]) -> Iterator[str]:
    from k8sedu.homework.marking.doubts import Topic
    from k8sedu.homework.record.remedies import Remedy

    name = quote_word(table)
    only_student = f" {quote_word(grades[0].result.student)}" if len(grades) == 1 else ""
    settle = f"k8sedu homework manual settle {name}{only_student}"
    if unchecked := [grade for grade in grades if grade.unchecked]:
        if all(_can_grade_from_record(store, grade) for grade in unchecked):
            yield f"to run the checks: k8sedu homework grade -o {name}"
        elif all(grade.checked.has_run for grade in unchecked):
            yield Remedy.REPAIR.value.format(table=name)
        else:
            yield f"to run the checks, pass a folder with the notebook: k8sedu homework grade DIR -o {name}"
    conflicts = [conflict for grade in grades for conflict in grade.conflicts]
    for conflict in conflicts:
        for remedy in conflict.remedies:
            if remedy is not Remedy.REJECTION:
                yield remedy.value.format(table=name)
    rejectable = {conflict.topic for conflict in conflicts if Remedy.REJECTION in conflict.remedies}
    if rejectable:
        yield f"{Remedy.REJECTION.value}: {settle} {_suggest_kind(rejectable, '--reject')}"
    topics = {topic for grade in grades for topic in grade.doubts.values()} - {Topic.DECISION}
    if topics:
        option = _suggest_kind(topics, "--as-is") if len(topics) > 1 else "--as-is"
        yield f"to accept the points as they are: {settle} {option}"
    if any(grade.outdated for grade in grades):
        yield f"to keep the points that were given by hand: {settle} --keep"
        yield f"to withdraw them: {settle} --withdraw"


def _suggest_kind(kinds: Collection[str], option: str) -> str:
    """Return the options that settle one kind of doubt, so that no other is settled unread."""
    if len(kinds) == 1:
        return f"--kind {min(kinds)} {option}"
    return f"--kind KIND {option}, where KIND is {' or '.join(sorted(kinds))}"


def _can_grade_from_record(store: Store, grade: Grade) -> bool:
    """Return whether the checks can run without the folder of submissions."""
    from k8sedu.homework.record.attempts import find_unusable_resubmission

    if find_unusable_resubmission(store.facts, grade.result.student):
        return False
    return grade.attempt is None or bool(store.read_file(grade.attempt.digest))


def quote_word(word: object) -> str:
    """Return a path or an id as an argument of a command that the user can copy."""
    return shlex.quote(word.as_posix() if isinstance(word, Path) else str(word))


def students_of(class_list: Path | None, store: Store) -> tuple[Student, ...]:
    """Return the students of a class list, or else those of `grade`. Print what was guessed."""
    if class_list is None:
        return store.students()
    from k8sedu.homework.submissions.class_list import read_class

    roster = read_class(class_list)
    for guess in roster.notes:
        note(guess)
    return roster.students


def expect_unedited_grades(grades: Path, store: Store) -> None:
    """Raise an error if the table has marks that the record lacks: they were changed by hand, or
    the record was replaced by an older copy.
    """
    from k8sedu.homework.reports.edited import expect_unedited
    from k8sedu.homework.reports.own_files import GRADES
    from k8sedu.outputs.claims import is_unchanged

    if store.has_written(grades):
        return
    if not is_unchanged(grades, GRADES):
        expect_unedited(grades, store.latest(), store.history)
    elif _is_unknown_table(grades, store):
        raise click.ClickException(
            f"{_describe_newer_table(grades, store)}, so nothing was changed; restore the latest"
            f" record, or run `k8sedu homework grade -o {quote_word(grades)}` to continue with this"
            " one and keep the table under another name"
        )


def _is_unknown_table(grades: Path, store: Store) -> bool:
    """Return True if the table was not written from this record."""
    # A folder of JSON files (`record.migration`) does not remember its tables.
    is_older_folder = bool(store.assignment) and not store.list_tables()
    return grades.is_file() and not (is_older_folder or store.has_written(grades))


def _describe_newer_table(grades: Path, store: Store) -> str:
    from k8sedu.homework.reports.edited import describe_table_edits

    difference = next(describe_table_edits(grades, store.readable()), "")
    detail = f" ({difference})" if difference else ""
    return f"{grades} is newer than the record in {store.folder}{detail}"


def explain_foreign_table(grades: Path, store: Store) -> str:
    """Return a sentence if the table does not follow from the record, or else an empty string."""
    from k8sedu.homework.reports.edited import describe_table_edits
    from k8sedu.homework.reports.own_files import GRADES
    from k8sedu.outputs.claims import is_edited, is_unchanged

    if store.has_written(grades) or not grades.is_file():
        return ""
    if not store.assignment:
        return f"{grades} has no record in {store.folder}"
    is_unknown = _is_unknown_table(grades, store)
    if is_unchanged(grades, GRADES):
        return _describe_newer_table(grades, store) if is_unknown else ""
    first_edit = next(describe_table_edits(grades, store.readable(), store.history), "")
    if not (first_edit or is_unknown or is_edited(grades, GRADES)):
        return ""
    # Only the machine that wrote a table can distinguish these two causes.
    detail = f": {first_edit}" if first_edit else ""
    return f"{grades} was changed by hand or is newer than its record{detail}"


def claim_table(grades: Path, store: Store) -> Path:
    """Claim the table of grades, and return the path to write. A table that does not follow from
    the record is kept under another name.
    """
    from k8sedu.homework.reports import own_files
    from k8sedu.homework.tables.written_tables import set_aside
    from k8sedu.host.files import is_stream

    if is_stream(grades):
        raise click.ClickException(
            f"{grades} is not a file, but the results are stored beside the table; choose a name"
            " such as grades.csv"
        )
    _expect_closed(grades)
    reason = explain_foreign_table(grades, store)
    path = claim(grades, own_files.GRADES)
    outputs().updates(grades)
    if reason and (backup := set_aside(path, "")):
        note(f"{reason}. The old file is now {backup}")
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
    from k8sedu.homework.record.store import Store, results_folder
    from k8sedu.homework.reports.own_files import GRADES

    def is_free(table: Path) -> bool:
        stored_name = Store(results_folder(table)).assignment
        if not table.exists():
            return stored_name in ("", assignment)
        return stored_name == assignment and table.is_file() and GRADES.has_form(table.read_bytes())

    endings = chain(("", "-grades"), (f"-grades-{number}" for number in count(2)))
    candidates = (Path(f"{assignment}{ending}.csv") for ending in endings)
    return next(filter(is_free, candidates))
