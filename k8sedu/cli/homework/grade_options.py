"""The options that `k8sedu homework grade` remembers, and the dates of single students.

`store.rule` has the saved options, and `Facts` is the grade record. A `Matter` is what an
instructor's decision is about: here, an extension or the time of a submission.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from k8sedu.cli.output import note
from k8sedu.homework.marking.results import NO_DEADLINE
from k8sedu.homework.marking.unfinished import format_students
from k8sedu.homework.record import decisions
from k8sedu.homework.record.attempts import choose_attempt, late_policy_for, list_personal_decisions
from k8sedu.homework.record.facts import Attempt, Facts, LateRule, Matter, Policy
from k8sedu.homework.record.late_rules import DATE_OPTIONS, read_late_rule, read_own_date
from k8sedu.homework.record.moments import is_same_in_zone, is_same_moment
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.students import Directory, Student, file_name
from k8sedu.homework.submissions.times import zone_of
from k8sedu.language import plural

ASSIGNMENT_OPTIONS = ("source", "due", "zone", "late_per_day", "late_at_least", "grace_minutes")
"""Options that apply to the whole assignment."""
SAVED_OPTIONS = (
    *ASSIGNMENT_OPTIONS,
    "one_for_all",
    "notebook",
    "notebook_cells",
    "inputs",
    "editions",
)
"""What the record keeps for the next call."""
CLASS = "class"
"""Written instead of an extension's date to restore the deadline of the class."""


def reuse_options(store: Store, output: Path, typed: Mapping[str, Any]) -> dict[str, Any]:
    """Complete the options with those saved by earlier calls, and print which ones are reused."""
    context = click.get_current_context()
    saved_options = {
        name: value
        for name, value in store.rule.items()
        if name in (*ASSIGNMENT_OPTIONS, "one_for_all")
        and value
        and context.get_parameter_source(name) is not ParameterSource.COMMANDLINE
    }
    if "source" in saved_options and not sources.assignment_exists(saved_options["source"]):
        del saved_options["source"]  # it was renamed, or this is a different machine
    flags = {parameter.name: parameter.opts[0] for parameter in context.command.params}
    reused = [
        f"{flags[name]} {saved_options[name]}"
        for name in ASSIGNMENT_OPTIONS
        if name in saved_options
    ]
    facts = store.facts
    for matter in DATE_OPTIONS.values():
        students = [name for name in facts.policy.students if facts.decisions(matter, name)]
        if students:
            reused.append(plural(len(students), matter.value))
    if typed["students"] is None and store.class_list:
        saved_options["students"] = store.class_list
        reused.append("its class list")
    if reused:
        note(f"using the saved options of {output}: {', '.join(reused)}")
    return {**typed, **saved_options}


def choose_late_rule(
    facts: Facts, options: Mapping[str, Any], listed: Sequence[Student]
) -> LateRule:
    """Return the rule for late work. If the deadline has no time zone, print the one used."""
    rule = read_late_rule(options, listed)
    previous_due = facts.policy.late_rule.due
    is_saved = click.get_current_context().get_parameter_source("due") is ParameterSource.DEFAULT
    if rule.zone:
        zone_of(rule.zone)  # raises an error for an unknown zone, before it is recorded
    if is_saved and is_same_moment(rule.due, previous_due):
        return rule._replace(due=previous_due)  # this machine may be in another zone
    if rule.due and rule.due.is_wall_clock and not rule.zone:
        due = rule.due.in_zone("").astimezone()
        note(
            f"due {due:%Y-%m-%d %H:%M} {due.tzname()}, the time zone of this machine; use --zone to"
            " change it"
        )
    return rule


def identify_student(name: str, people: Sequence[Student]) -> str:
    """Return the id of the student with this name or id."""
    matches = Directory(people).all_called(name)
    if len(matches) == 1:
        return file_name(matches[0].id)
    problem = f"no submission from a student {name!r}"
    if matches:
        problem = f"{name!r} is ambiguous: {' or '.join(student.id for student in matches)}"
    raise click.UsageError(f"{problem}; pass a student's id or name")


def record_dates(
    store: Store, options: Mapping[str, Any], people: Sequence[Student], download: Sequence[Attempt]
) -> None:
    """Record the extensions and the submission times in the options."""
    facts = store.facts
    signature = decisions.Signature(options["why"], options["by"], store.now)
    for option, matter in DATE_OPTIONS.items():
        is_extension = matter is Matter.EXTENSION
        dates = {identify_student(name, people): text for name, text in options[option]}
        for student, text in dates.items():
            # For an extension, `NO_DEADLINE` is a real choice, so another word withdraws it.
            reset_word = CLASS if is_extension else NO_DEADLINE
            if text.strip().lower() in ("", reset_word):
                decisions.withdraw(
                    facts, list_personal_decisions(facts, student, matter), signature
                )
                if is_extension:
                    _remove_listed_deadline(facts, student, store.now)
                continue
            # An extension belongs to the student, but a submission time to one notebook.
            notebook = "" if is_extension else _find_timed_notebook(facts, student, download)
            date = read_own_date(student, text)
            # The margin covers any time zone.
            if (
                date
                and not is_extension
                and date.in_zone("UTC") > datetime.now(UTC) + timedelta(days=1)
            ):
                raise click.UsageError(
                    f"--handed-in for {student} is {text!r}, expected a time in the past"
                )
            decisions.set_date(facts, student, matter, date, signature, notebook=notebook)
    extended_ids = {identify_student(name, people) for name, _ in options["extension"]}
    teammates = {
        member for student in extended_ids for member in facts.team_of(student)
    } - extended_ids
    if teammates:
        note(
            f"an extension is personal, so it does not apply to {format_students(teammates)} in the"
            " same group"
        )
    _note_early_deadlines(facts)


def _remove_listed_deadline(facts: Facts, student: str, now: str) -> None:
    """Remove a deadline that is left from an earlier class list."""
    rule = facts.policy.late_rule
    if student not in rule.listed_deadlines:
        return
    if student in facts.class_list and facts.class_list[student].due:
        note(f"the class list has a deadline for {student}, which counts until you pass a date")
        return
    deadlines = {name: date for name, date in rule.listed_deadlines.items() if name != student}
    facts.add(replace(facts.policy, late_rule=rule._replace(listed_deadlines=deadlines), at=now))


def note_changed_deadlines(facts: Facts, policy: Policy) -> None:
    """Print the students whose personal deadline a new class list lacks or moves forward."""
    rule = policy.late_rule
    old_deadlines = facts.policy.late_rule.listed_deadlines
    undated = []
    shortened = []
    for student in policy.class_list:
        deadline = rule.listed_deadlines.get(student.id, rule.due)
        old_deadline = old_deadlines.get(student.id, deadline)
        if not student.due:
            if not is_same_in_zone(deadline, rule.due, rule.zone):
                undated.append(student.id)
        elif deadline and (
            old_deadline is None or deadline.in_zone(rule.zone) < old_deadline.in_zone(rule.zone)
        ):
            shortened.append(student.id)
    if undated and not rule.is_off:
        note(
            f"this class list has no deadline for {format_students(undated)}, so the one from an"
            " earlier list still counts; to remove it, use --extension STUDENT class"
        )
    if shortened:
        note(f"this class list gives {format_students(shortened)} less time than the last one")


def _find_timed_notebook(facts: Facts, student: str, download: Sequence[Attempt]) -> str:
    """Return the digest of the student's notebook in this download, or else of the one that
    counts.
    """
    attempts = [attempt for attempt in download if student in facts.recipients_of(attempt)]
    attempts = [attempt for attempt in attempts if not attempt.problem] or attempts
    attempt = attempts[0] if len(attempts) == 1 else choose_attempt(facts, student)
    return attempt.digest if attempt else ""


def _note_early_deadlines(facts: Facts) -> None:
    """Print the students whose extension has no effect, because the class's deadline is later."""
    students = []
    for student in facts.policy.students:
        policy = late_policy_for(facts, student)
        if policy.due_for(student) != policy.extensions.get(student):
            students.append(student)
    if students:
        note(
            f"--due is later than the personal deadline of {format_students(students)}, so it"
            " counts instead"
        )
