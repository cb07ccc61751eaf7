"""What `k8sedu homework grade` prints about the class when it has finished."""

from collections import Counter
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.language import inflect, plural
from k8sedu.text.control_characters import one_line

if TYPE_CHECKING:
    from k8sedu.homework.marking.grade import Graded
    from k8sedu.homework.marking.results import Result
    from k8sedu.homework.record.facts import Attempt, Facts
    from k8sedu.homework.submissions.roster import Student

MAX_LISTED_CHANGES = 30
"""Maximum number of students who are listed with their previous points. The table contains all of
them.
"""
ELSEWHERE = "no notebook is in this folder, so the earlier one still counts"
SUPERSEDED = "the submission in this folder does not count; `homework explain` shows which one does"


def print_grading_summary(
    output: Path,
    graded: Graded,
    previous_students: Collection[str],
    class_list: Sequence[Student],
    now: str,
    *,
    continued: Collection[str] = (),
) -> None:
    """Print a summary of the class, the flagged submissions, and the students whose points this
    call has changed. `now` is the time of this call, `continued` has the times of the interrupted
    calls that it continues, and `previous_students` contains the students of the last one.
    """
    from k8sedu.homework.submissions.students import label_student

    status_counts = Counter(result.status for result in graded.results)
    mean = sum(result.points for result in graded.results) / max(len(graded.results), 1)
    states = ", ".join(f"{number} {status}" for status, number in sorted(status_counts.items()))
    click.echo(
        f"{output}: {plural(len(graded.results), 'submission')} ({states or 'none'}), {graded.kept}"
        f" graded earlier, mean {mean:.1f} points"
    )
    students: dict[str, list[str]] = {}  # flag → students
    for result in graded.results:
        refusals = result.notes if result.status == "refused" else ()
        for flag in (*result.flags, *refusals):
            if flag not in result.unsettled:  # those are listed with their remedies
                students.setdefault(flag, []).append(label_student(result.student, class_list))
    for flag, names in students.items():
        click.echo(one_line(f"note on {_list_briefly(names)}: {flag}"))
    removed = sorted(set(previous_students) - {result.student for result in graded.results})
    if removed:
        click.echo(
            f"no longer in the class, so removed from {output.name}: {_list_briefly(removed)}"
        )
    _print_changed(output, graded.results, {now, *continued})
    print_open_answers(output, graded.results)


def print_open_answers(output: Path, results: Sequence[Result]) -> None:
    """Print how many written answers have no points yet."""
    waiting = sum(len(result.open) for result in results)
    if waiting:
        click.echo(
            f"{plural(waiting, 'answer needs', 'answers need')} grading by hand: k8sedu homework"
            f" manual out {output}"
        )


def _print_changed(output: Path, results: Sequence[Result], call_times: Collection[str]) -> None:
    """Print the students whose points this call has changed, with their previous points, and those
    whose notebook has different parameters than the assignment generates now.
    """
    from k8sedu.homework.remarks import Kind, kind_of

    changes = []
    for result in results:
        change = result.change
        if change and change.at in call_times:
            changes.append(f"{result.student} ({change.before:g} → {change.after:g})")
    if changes:
        hint = ""
        if len(changes) > MAX_LISTED_CHANGES:
            hint = f". The columns `change` and `changed` in {output.name} list all changes"
        click.echo(f"changed points: {_list_briefly(changes, MAX_LISTED_CHANGES)}{hint}")
    outdated = [
        result.student
        for result in results
        if result.given is not None and Kind.INVALID_PARAMETERS not in map(kind_of, result.flags)
    ]
    if outdated:
        click.echo(
            f"the parameters in the notebooks of {_list_briefly(outdated)} count, not the ones that"
            " the assignment generates now"
        )


def print_new_ids(facts: Facts, before: Collection[str]) -> set[str]:
    """Print the students whose id has changed with the class list, and return their old ids."""
    former_ids = facts.policy.former_ids
    new_ids = {old: new for new in former_ids for old in former_ids[new] if old in before}
    if new_ids:
        pairs = [f"{old} → {new}" for old, new in new_ids.items()]
        click.echo(
            f"the grades follow these students to new ids: {_list_briefly(pairs, MAX_LISTED_CHANGES)}"
        )
    return set(new_ids)


def print_other_downloads(facts: Facts, download: Sequence[Attempt]) -> None:
    """Print the students whose counted notebook is from another download."""
    downloaded: dict[str, set[str]] = {}  # student → digests
    for attempt in download:
        for member in facts.recipients_of(attempt):
            downloaded.setdefault(member, set()).add(attempt.digest)
    students_by_remark: dict[str, list[str]] = {}
    for student in facts.policy.students:
        if remark := _compare_downloads(facts, student, downloaded.get(student, ())):
            students_by_remark.setdefault(remark, []).append(student)
    for remark, names in students_by_remark.items():
        click.echo(one_line(f"note on {_list_briefly(names)}: {remark}"))


def _compare_downloads(facts: Facts, student: str, digests: Collection[str]) -> str:
    """Return a remark on a student for whom this download has the notebooks with these digests."""
    from k8sedu.homework.record.attempts import choose_attempt

    counted = choose_attempt(facts, student)
    if not digests:
        return ELSEWHERE if counted and not counted.fault else ""
    return SUPERSEDED if counted is None or counted.digest not in digests else ""


def check_failures(graded: Graded) -> None:
    """Raise an error if the grader failed for a submission, because its marks in the table are
    meaningless.
    """
    attempted = [result for result in graded.results if result.status in ("graded", "failed")]
    failed = [result for result in attempted if result.status == "failed"]
    if failed:
        reason = next((flag for result in failed for flag in result.flags), "the grader failed")
        submissions = plural(len(attempted), "submission")
        if len(failed) == len(attempted) > 1:
            problem = f"none of {submissions} could be graded"
        else:
            problem = f"{len(failed)} of {submissions} could not be graded"
        pronoun = inflect(len(failed), "it", "them")
        raise click.ClickException(
            f"{problem}: {reason}. Run the same command to try {pronoun} again"
        )


def _list_briefly(names: Sequence[str], limit: int = 3) -> str:
    """Join the first names and add how many more there are."""
    first_names = ", ".join(names[:limit])
    return f"{first_names} and {len(names) - limit} more" if len(names) > limit else first_names
