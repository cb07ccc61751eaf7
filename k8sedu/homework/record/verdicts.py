"""Look up what the checks say about a student's attempt, and which questions they have missed."""

from collections.abc import Mapping, Sequence
from math import inf
from typing import NamedTuple

from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.record.attempts import find_refusal, find_unusable_resubmission
from k8sedu.homework.record.facts import Attempt, Facts, Verdict
from k8sedu.homework.remarks import Kind, kind_of

NO_NOTEBOOK = digest_of(b"")
"""The digest of a submission that has no notebook."""


class Checked(NamedTuple):
    """The automatic part of a grade."""

    result: Result
    edition: str
    """The edition by which the student should be graded now."""
    unchecked: Mapping[str, str]
    """Question → why its points are not known."""
    has_run: bool = False
    """Whether the checks have run on a notebook, and only a later file puts them in doubt."""


def list_verdicts(
    facts: Facts, student: str, attempt: Attempt | None, *, before: float = inf
) -> list[Verdict]:
    """Return the last complete verdict on an attempt, and later ones on single questions. Only the
    facts with a number below `before` count.
    """
    subject = (attempt.digest, attempt.fault) if attempt else (NO_NOTEBOOK, "")
    verdicts: list[Verdict] = []
    for verdict in facts.select(Verdict, student):
        if (verdict.result.submission, verdict.fault) == subject and verdict.number < before:
            verdicts = [*verdicts, verdict] if verdict.questions else [verdict]
    return verdicts


def combine_verdicts(verdicts: Sequence[Verdict]) -> tuple[Result, dict[str, str]]:
    """Take each question from the newest verdict that covers it. Return the result, and the edition
    by which each question was checked.
    """
    questions: dict[str, QuestionResult] = {}
    editions: dict[str, str] = {}
    for verdict in verdicts:
        for question in verdict.result.questions:
            if question.id in verdict.questions or question.id not in questions:
                questions[question.id] = question
                editions[question.id] = verdict.result.edition
    result = verdicts[-1].result
    if len(verdicts) > 1:
        combined = tuple(questions[question.id] for question in result.questions)
        result = result._replace(questions=combined, max=sum(question.max for question in combined))
    return result, editions


def look_up_checks(facts: Facts, student: str, attempt: Attempt | None) -> Checked:
    """Return the automatic part of a student's grade."""
    policy = facts.policy
    verdicts = list_verdicts(facts, student, attempt)
    result, checked_by = combine_verdicts(verdicts or [_make_placeholder(facts, student, attempt)])
    edition = policy.edition
    # Students keep the published edition that they received, even if the class has another.
    if not edition or result.edition in policy.published_editions:
        edition = result.edition
    unchecked: dict[str, str] = {}
    if cause := _explain_missing_run(facts, student, attempt, result):
        unchecked = {question.id: cause for question in result.questions} or {"all": cause}
    elif result.status == "graded":
        unchecked = _find_unchecked_questions(facts, result, checked_by, edition)
    has_run = result.status == "graded" and bool(find_unusable_resubmission(facts, student))
    return Checked(result._replace(student=student), edition, unchecked, has_run=has_run)


def _make_placeholder(facts: Facts, student: str, attempt: Attempt | None) -> Verdict:
    """Return a verdict without points, for a student whose checks have not run."""
    outlines = facts.editions.get(facts.policy.edition, {})
    questions = [
        QuestionResult(name, outline.title, outline.max) for name, outline in outlines.items()
    ]
    is_waiting = attempt or facts.unfinished_runs(student)
    max_points = sum(question.max for question in questions)
    result = Result(
        student=student,
        assignment=facts.policy.assignment,
        edition=facts.policy.edition,
        status="waiting" if is_waiting else "missing",
        questions=tuple(questions),
        submission=attempt.digest if attempt else NO_NOTEBOOK,
        max=max_points,
        release=facts.release.version,
    )
    return Verdict(result=result)


def _explain_missing_run(
    facts: Facts, student: str, attempt: Attempt | None, result: Result
) -> str:
    if result.status == "failed":
        return "the grader failed"
    if result.status == "waiting":
        return "the notebook has not been graded yet"
    if attempt and kind_of(attempt.fault) is Kind.UNKNOWN_SENDER and student in facts.class_list:
        return "a file could not be matched to the class list"
    if unusable := find_unusable_resubmission(facts, student):
        refusal = find_refusal(facts, unusable)
        return (
            f"the later submission #{unusable.id} cannot be graded ({refusal}), so an earlier one"
            " counts for now"
        )
    return ""


def _find_unchecked_questions(
    facts: Facts, result: Result, checked_by: Mapping[str, str], edition: str
) -> dict[str, str]:
    unchecked = {
        question.id: "the checks could not finish"
        for question in result.questions
        if not question.is_checked
    }
    outlines = facts.editions.get(edition, {})
    for name in dict.fromkeys([*outlines, *(question.id for question in result.questions)]):
        used_edition = checked_by.get(name, result.edition)
        used_outline = facts.editions.get(used_edition, {}).get(name)
        is_same_test = (
            used_outline and name in outlines and used_outline.test == outlines[name].test
        )
        if used_edition != edition and not is_same_test:
            unchecked[name] = "the points are from an earlier version of the assignment"
    return unchecked
