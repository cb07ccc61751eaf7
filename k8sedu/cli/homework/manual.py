"""`k8sedu homework manual …`: grade written answers in a table, and set, withdraw or settle
decisions.
"""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.cli.homework.graded import (
    changing_grades,
    describe_unsettled,
    find_student,
    grader_option,
    open_results,
)
from k8sedu.cli.homework.summary import print_open_answers
from k8sedu.cli.options import (
    INPUT_FILE,
    OUTPUT_FILE,
    grades_argument,
    output_option,
    students_option,
)
from k8sedu.cli.output import claim, guard_outputs, note, outputs
from k8sedu.language import inflect, plural
from k8sedu.text.control_characters import one_line

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping, Sequence

    from k8sedu.homework.marking.doubts import Topic
    from k8sedu.homework.record.decisions import Signature, Target
    from k8sedu.homework.record.facts import Facts
    from k8sedu.homework.record.store import Store


@click.group("manual")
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
    from k8sedu.host.files import is_stream
    from k8sedu.outputs.claims import is_edited
    from k8sedu.outputs.private import create_private_folder, write_private

    store = open_results(grades)
    results = store.latest()
    folder = output.with_suffix(".pictures")
    kind = own_files.ANSWERS
    if is_edited(output, kind):  # whatever a grader has made of the table, it is only renamed
        kind = kind._replace(has_form=lambda _: True)
    output = claim(output, kind)
    outputs().updates(output)  # the old table is renamed, not lost
    pictures = {} if is_stream(output) else dict(manual.pictures(results, anonymous=anonymous))
    for name, content in pictures.items():
        claim(folder / name, own_files.DRAWING, content)
    text = manual.to_table(
        results, anonymous=anonymous, folder=folder.name, revision=store.facts.revision
    )
    if backup := set_aside(output, text):
        click.echo(f"note: the existing {output} was renamed to {backup}", err=True)
    write_table(output, text, is_for_people=True)
    for name, content in pictures.items():
        create_private_folder(folder)
        write_private(folder / name, content)
    if text.count("\n") == 1:  # only the header
        click.echo(f"{output}: there are no answers to grade by hand")
        return
    click.echo(
        f"{output}: fill in the columns points and comment, then run: k8sedu homework manual in"
        f" {grades} {output}"
    )


@command.command("in")
@grades_argument
@click.argument("filled", type=INPUT_FILE)
@students_option("The class list, to find students by name.")
@grader_option
@guard_outputs
def bring_in(grades: Path, filled: Path, students: Path | None, by: str) -> None:
    """Import the points and comments from FILLED, a CSV file or a workbook, into GRADES. If one row
    is invalid, nothing changes. Only the rows that you have edited count, and each only once.

    To set the points of a whole question or a bonus, add a row with an empty mark; its comment
    gives the reason.
    """
    from k8sedu.homework.reports import manual, manual_import
    from k8sedu.homework.tables.saved_tables import read_saved

    remarks: list[str] = []
    with changing_grades(grades, filled, class_list=students) as store:
        table = read_saved(filled, manual.IMPORTED_COLUMNS)
        for guess in table.notes:
            note(guess)
        points_before = {result.student: (result.points, result.open) for result in store.latest()}
        changed_results = manual_import.import_manual_points(
            table.text, store, name=filled.name, by=by, note=remarks.append
        )
    for remark in remarks:
        note(remark)
    open_count = sum(len(result.open) for result in store.latest())
    comment_count = sum(
        (result.points, result.open) == points_before[result.student] for result in changed_results
    )
    comments = (
        f"{plural(comment_count, 'has', 'have')} only new comments, " if comment_count else ""
    )
    click.echo(
        f"{grades}: points changed for {plural(len(changed_results) - comment_count, 'student')},"
        f" {comments}{plural(open_count, 'answer is', 'answers are')} not graded yet"
    )


# Unknown options are passed on as arguments, because -2 is a number of points.
@command.command("set", context_settings={"ignore_unknown_options": True})
@grades_argument
@click.argument("student")
@click.argument("question")
@click.argument("points")
@click.option(
    "--why", default="", metavar="TEXT", help="The reason, shown to the student in the feedback."
)
@grader_option
@guard_outputs
def set_points(grades: Path, student: str, question: str, points: str, why: str, by: str) -> None:
    """Set the POINTS of STUDENT for a QUESTION, regardless of its checks. Grading again keeps them.

    `everyone` as STUDENT means all students who have submitted something, or do so later. `bonus`
    as QUESTION adds extra points, and `auto` as POINTS withdraws what was set. A bonus for everyone
    and a personal one add up. QUESTION can also be a written answer, such as q4-why.
    """
    from k8sedu.homework.record import decisions
    from k8sedu.homework.record.facts import WHOLE_CLASS

    with changing_grades(grades) as store:
        student_id = find_student(grades, store, student, allows_everyone=True)
        points_before = _list_points(store)
        target = _find_target(store, student_id, question)
        signature = decisions.Signature(why, by, store.now)
        remarks = _decide_points(store.facts, student_id, target, points, signature)
        remarks += _describe_overlap(store, student_id, target)
        results = store.latest()
    for remark in remarks:
        note(remark)
    for result in results:
        if result.student == student_id:
            click.echo(
                f"{grades}: {result.student} has {result.points:g} of {result.max:g}"
                f" {inflect(result.max, 'point')} in total"
            )
    if student_id == WHOLE_CLASS:
        count = sum(result.points != points_before.get(result.student) for result in results)
        missing_count = sum(result.status == "missing" for result in results)
        is_set = decisions.list_decisions(store.facts, WHOLE_CLASS, target.matter, target.id)
        suffix = ""
        if missing_count and is_set:
            suffix = f"; those without a submission ({missing_count}) get them when they submit"
        click.echo(f"{grades}: points changed for {plural(count, 'student')}{suffix}")


def _find_target(store: Store, student: str, name: str) -> Target:
    from k8sedu.homework.record import decisions
    from k8sedu.homework.record.facts import WHOLE_CLASS, Matter

    results = [result for result in store.latest() if student in (result.student, WHOLE_CLASS)]
    # Points for everyone refer to the class's edition, if that has the question.
    results.sort(key=lambda result: result.edition != store.facts.policy.edition)
    targets = [target for result in results for target in decisions.list_targets(result)]
    if student == WHOLE_CLASS:
        targets = [target for target in targets if target.matter is not Matter.WRITTEN_ANSWER]
    return decisions.find_target(targets, name, student)


def _decide_points(
    facts: Facts, student: str, target: Target, points: str, signature: Signature
) -> list[str]:
    """Set or withdraw points, and return a sentence for each decision that no longer counts."""
    from k8sedu.homework.marking.manual_points import AUTO
    from k8sedu.homework.record import decisions
    from k8sedu.homework.record.explanation import describe_decision

    if points.strip().lower() == AUTO:
        earlier = decisions.list_decisions(facts, student, target.matter, target.id)
        decisions.withdraw(facts, earlier, signature)
        remarks = [f"withdrew {describe_decision(decision)}" for decision in earlier]
        return remarks or [f"{target.name} was not set for {student or 'everyone'}"]
    replaced = decisions.set_points(facts, student, target, target.parse_points(points), signature)
    return [f"this replaces {describe_decision(replaced)}"] if replaced else []


def _describe_overlap(store: Store, student: str, target: Target) -> list[str]:
    """Say where both a personal decision and one for everyone concern this target."""
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.record.explanation import describe_decision
    from k8sedu.homework.record.facts import WHOLE_CLASS
    from k8sedu.homework.record.grades import derive_grade

    if student == WHOLE_CLASS:
        students = [
            result.student for result in store.latest() if target.name in result.own_changes
        ]
        remark = f"the personal {target.matter} of {format_students(students)} still counts"
        return [remark] if students else []
    return [
        f"{describe_decision(decision)} still counts"
        for decision in derive_grade(store.facts, student).applied
        if decision.student == WHOLE_CLASS and decision.target == target.id
    ]


def _read_numbers(_: click.Context, __: click.Parameter, arguments: Sequence[str]) -> list[int]:
    return [click.INT(argument.removeprefix("#")) or 0 for argument in arguments]


@command.command("withdraw")
@grades_argument
@click.argument("numbers", nargs=-1, required=True, callback=_read_numbers)
@click.option("--why", default="", metavar="TEXT", help="The reason, shown only to graders.")
@grader_option
@guard_outputs
def withdraw(grades: Path, numbers: Sequence[int], why: str, by: str) -> None:
    """Withdraw the decisions or submissions with these NUMBERS, which `homework explain` lists.

    The grades are then as if these had never been recorded, so what they replaced counts again. To
    undo a withdrawal, withdraw its own number.
    """
    from k8sedu.homework.record import decisions
    from k8sedu.homework.record.explanation import describe_fact

    with changing_grades(grades) as store:
        points_before = _list_points(store)
        entries = [decisions.find_withdrawable(store.facts, number) for number in numbers]
        withdrawn_before = set(store.facts.withdrawals)
        decisions.withdraw(store.facts, entries, decisions.Signature(why, by, store.now))
    for entry in entries:
        if entry.number in withdrawn_before:
            click.echo(f"#{entry.number} was already withdrawn")
        else:
            click.echo(
                f"{entry.student or 'everyone'}: withdrew {describe_fact(store.facts, entry)}"
            )
    _print_outcome(grades, store, points_before)


@command.command("settle")
@grades_argument
@click.argument("students", nargs=-1)
@click.option(
    "--keep", is_flag=True, help="Let outdated decisions count for the new answers and tests."
)
@click.option("--withdraw", "must_withdraw", is_flag=True, help="Withdraw outdated decisions.")
@click.option("--as-is", is_flag=True, help="Accept the points despite all other doubts.")
@click.option(
    "--reject",
    is_flag=True,
    help="Withdraw the doubted notebooks, so that each student's previous one counts, if any.",
)
@click.option(
    "--kind",
    "kinds",
    multiple=True,
    metavar="KIND",
    help="Settle only this kind of doubt, as the list names it in brackets; can be repeated.",
)
@click.option("--why", default="", metavar="TEXT", help="The reason, shown only to graders.")
@grader_option
@guard_outputs
def settle(
    grades: Path, students: Sequence[str], kinds: Sequence[str], why: str, by: str, **actions: bool
) -> None:
    """Settle the grades of these STUDENTS, or of all. Without an option, only list what is
    unsettled.

    A personal decision is outdated if the answer or the test behind it has changed. For a question
    that was not checked, first try `homework grade` again.
    """
    from k8sedu.homework.record import decisions

    topics = _read_topics(kinds)
    if actions["keep"] and actions["must_withdraw"]:
        raise click.UsageError("--keep and --withdraw cannot be used together")
    if actions["reject"] and (actions["as_is"] or not (kinds or students)):
        raise click.UsageError(
            "--reject needs a student or --kind, and cannot be used with --as-is"
        )
    if not any(actions.values()):
        _print_unsettled(grades, open_results(grades))
        return
    with changing_grades(grades) as store:
        points_before = _list_points(store)
        signature = decisions.Signature(why, by, store.now)
        doubts = _list_doubts(store)
        student_ids = [find_student(grades, store, name) for name in students]
        # By default, the whole class is settled.
        _settle_students(
            store.facts, student_ids or list(points_before), topics, signature, actions
        )
    settled = sorted(doubts - _list_doubts(store))
    for student, doubt in settled:
        click.echo(one_line(f"settled: {student}: {doubt}"))
    if doubts and not settled:
        note("these options do not apply to any doubt, so nothing was settled")
    _print_outcome(grades, store, points_before)


def _read_topics(kinds: Sequence[str]) -> set[Topic]:
    """Return the kinds of doubt with these names, or all of them."""
    from k8sedu.homework.marking.doubts import Topic

    for kind in kinds:
        if kind not in Topic:
            raise click.UsageError(f"unknown kind {kind!r}, expected one of {', '.join(Topic)}")
    return set(map(Topic, kinds or Topic))


def _settle_students(
    facts: Facts,
    students: Sequence[str],
    topics: Collection[Topic],
    signature: Signature,
    actions: Mapping[str, bool],
) -> None:
    from k8sedu.homework.marking.doubts import Topic
    from k8sedu.homework.record import decisions

    if actions["reject"]:
        # All are chosen first, so that a group loses one notebook, not one for each member.
        doubted = [decisions.find_rejectable(facts, student, topics) for student in students]
        decisions.withdraw(facts, filter(None, doubted), signature)
    for student in students:
        if actions["keep"] and Topic.DECISION in topics:
            decisions.keep_outdated(facts, student, signature)
        if actions["must_withdraw"] and Topic.DECISION in topics:
            decisions.withdraw_outdated(facts, student, signature)
        if actions["as_is"]:
            decisions.accept_unchecked(facts, student, signature, topics)
            decisions.accept_conflicts(facts, student, signature, topics)


def _list_doubts(store: Store) -> set[tuple[str, str]]:
    return {(result.student, doubt) for result in store.latest() for doubt in result.unsettled}


def _list_points(store: Store) -> dict[str, float]:
    return {result.student: result.points for result in store.latest()}


def _print_outcome(grades: Path, store: Store, points_before: Mapping[str, float]) -> None:
    changes = []
    for student, points in _list_points(store).items():
        old_points = points_before.get(student, points)
        if old_points != points:
            changes.append(f"{student} ({old_points:g} → {points:g})")
    click.echo(f"changed points: {', '.join(changes) or 'none'}")
    _print_unsettled(grades, store)


def _print_unsettled(grades: Path, store: Store) -> None:
    class_grades = store.grades()
    lines = describe_unsettled(grades, store, class_grades)
    click.echo("\n".join(lines) or f"{grades}: all grades are settled")
    print_open_answers(grades, [grade.result for grade in class_grades])
