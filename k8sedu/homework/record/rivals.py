"""Compare the attempt that counts with the student's other notebooks, its *rivals*.

A grade is unsettled if a rival may be the later one, or if the attempt has replaced a rival with
points and earns none itself.
"""

from collections.abc import Iterator
from datetime import datetime

from k8sedu.homework.marking.doubts import Topic
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.attempts import (
    choose_attempt,
    find_submission_time,
    find_time_decision,
    is_earlier,
    late_policy_for,
    list_candidates,
)
from k8sedu.homework.record.facts import Attempt, Facts
from k8sedu.homework.record.remedies import Conflict, Remedy
from k8sedu.homework.record.verdicts import combine_verdicts, list_verdicts
from k8sedu.homework.submissions.platforms import read_attachment_number


def list_rivals(facts: Facts, student: str, attempt: Attempt) -> list[Attempt]:
    """Return the other notebooks that would count if they were the latest, oldest first."""
    return [other for other in list_candidates(facts, student) if other.digest != attempt.digest]


def compare_rivals(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Yield the conflicts between the attempt that counts and each of its rivals."""
    for rival in list_rivals(facts, student, attempt):
        yield from _compare_times(facts, student, attempt, rival)
        if attempt.problem or is_earlier(facts, rival, attempt):
            continue
        yield from _compare_senders(facts, student, attempt, rival)
        if facts.holds_doubts:
            yield from _compare_downloads(facts, student, attempt, rival)
    if facts.holds_doubts:
        yield from _find_lost_points(facts, student, attempt)


def find_recording_time(facts: Facts, attempt: Attempt) -> datetime:
    """Return when `grade` first saw an attempt. It cannot have been submitted later."""
    return datetime.fromisoformat(facts.entries[attempt.id - 1].at).astimezone()


def _find_time(facts: Facts, student: str, attempt: Attempt) -> datetime | None:
    """Return the platform's time, or else the one from `--handed-in`."""
    decision = None if attempt.time else find_time_decision(facts, student, attempt)
    moment = decision.date if decision else attempt.time
    return moment.in_zone(facts.policy.late_rule.zone) if moment else None


def _compare_times(
    facts: Facts, student: str, attempt: Attempt, rival: Attempt
) -> Iterator[Conflict]:
    """Report a rival that is later according to `--handed-in`. That option does not choose the
    attempt, because its time may be either the true one or an excuse.
    """
    rival_time = _find_time(facts, student, rival)
    counted_time = _find_time(facts, student, attempt)
    if rival_time and counted_time and rival_time > counted_time:
        reason = f"#{attempt.id} counts, but by --handed-in, #{rival.id} was submitted later"
        yield Conflict(Topic.ORDER, f"order {rival.id}", reason, (Remedy.WITHDRAWAL,))


def _compare_senders(
    facts: Facts, student: str, attempt: Attempt, rival: Attempt
) -> Iterator[Conflict]:
    """Report a teammate's notebook from the same download."""

    def identify_download(recorded: Attempt) -> tuple[str, str]:
        return recorded.folder, facts.entries[recorded.id - 1].at

    is_from_teammate = student in facts.groups and facts.origin_of(rival) != facts.origin_of(
        attempt
    )
    if (
        is_from_teammate
        and attempt.folder
        and identify_download(rival) == identify_download(attempt)
    ):
        reason = f"the group has sent both #{rival.id} and #{attempt.id}, in an unknown order"
        yield Conflict(Topic.ORDER, f"order {rival.id}", reason, (Remedy.WITHDRAWAL,))


def _compare_downloads(
    facts: Facts, student: str, attempt: Attempt, rival: Attempt
) -> Iterator[Conflict]:
    """Report a rival from another download, if it may be later and would give another grade."""
    # A file that replaces another in its folder is new work, or a grader's repair.
    is_repair = rival.platform_name == attempt.platform_name and read_attachment_number(
        attempt.platform_name
    )
    if rival.folder == attempt.folder or is_repair:
        return
    counted_time = _find_time(facts, student, attempt)
    has_times = counted_time and _find_time(facts, student, rival)
    if has_times or (counted_time and find_recording_time(facts, rival) < counted_time):
        return
    outcome = _summarize_outcome(facts, student, attempt)
    if outcome and outcome != _summarize_outcome(facts, student, rival):
        reason = (
            f"the notebook in {_name_download(attempt)} counts, but the one in"
            f" {_name_download(rival)} may have been submitted later"
        )
        yield Conflict(Topic.ORDER, f"order {rival.id}", reason, (Remedy.REJECTION,))


def _name_download(attempt: Attempt) -> str:
    return attempt.folder.removeprefix("../") if attempt.folder.strip(".") else "another download"


def _read_result(facts: Facts, student: str, attempt: Attempt) -> Result | None:
    """Return what the checks say about an attempt, if all of them have finished."""
    verdicts = list_verdicts(facts, student, attempt)
    if not verdicts:
        return None
    result, _ = combine_verdicts(verdicts)
    is_checked = all(question.is_checked for question in result.questions)
    return result if result.status == "graded" and is_checked else None


def _summarize_outcome(facts: Facts, student: str, attempt: Attempt) -> object:
    """Return all that a grade takes from an attempt, or None if that is unknown."""
    result = _read_result(facts, student, attempt)
    if result is None:
        return None
    time = find_submission_time(facts, student, attempt)
    penalty = late_policy_for(facts, student).of(time, student=student).factor
    written = [
        (answer.answer, answer.handed_in)
        for question in result.questions
        for answer in question.manual
    ]
    return [question.auto for question in result.questions], written, penalty


def _count_points(facts: Facts, student: str, attempt: Attempt) -> float | None:
    """Return the points from the checks, or None if they are unknown or there are no checks."""
    result = _read_result(facts, student, attempt)
    if result is None or not any(question.checks for question in result.questions):
        return None
    return sum(question.auto for question in result.questions)


def _find_lost_points(facts: Facts, student: str, attempt: Attempt) -> Iterator[Conflict]:
    """Report an attempt that earns nothing, unless the same is known of all its rivals."""
    rivals = [rival for rival in list_rivals(facts, student, attempt) if not rival.problem]
    if not rivals or _count_points(facts, student, attempt) != 0:
        return
    points = [_count_points(facts, student, rival) for rival in rivals]
    if any(points):
        reason = "the latest notebook earns nothing from the checks, but an earlier one had points"
    elif None in points:
        reason = "the latest notebook earns nothing from the checks, and an earlier one is ungraded"
    else:
        return
    yield Conflict(Topic.RESUBMISSION, "zero", reason, (Remedy.REJECTION,))


def find_rival_to_grade(facts: Facts, student: str) -> Attempt | None:
    """Return a notebook whose points decide whether a resubmission has lost any. It was never
    graded, because it came together with the resubmission, or after it.
    """
    attempt = choose_attempt(facts, student)
    rivals = list_rivals(facts, student, attempt) if attempt else []
    if not (attempt and rivals) or _count_points(facts, student, attempt) != 0:
        return None
    if any(_count_points(facts, student, rival) for rival in rivals):
        return None
    ungraded = (rival for rival in reversed(rivals) if not list_verdicts(facts, student, rival))
    return next((rival for rival in ungraded if not rival.problem), None)
