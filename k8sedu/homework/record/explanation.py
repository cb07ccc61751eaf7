"""Explain a grade line by line, with the number of each fact that a grader can withdraw."""

from collections.abc import Iterator
from datetime import datetime

from k8sedu.homework.marking.results import QuestionResult, Result
from k8sedu.homework.record.attempts import find_refusal, find_time_decision
from k8sedu.homework.record.facts import WHOLE_CLASS, Attempt, Decision, Fact, Facts, Matter
from k8sedu.homework.record.grades import Grade, Review, is_accepted
from k8sedu.homework.record.moments import Moment
from k8sedu.homework.submissions.students import label_student
from k8sedu.language import inflect
from k8sedu.text.control_characters import escape_controls, one_line

MAX_QUOTED_LINES = 20


def explain_grade(facts: Facts, grade: Grade) -> Iterator[str]:
    """Yield the calculation, then the submissions and decisions behind it, then what is
    unsettled.
    """
    result = grade.result
    state = ", unsettled" if result.unsettled else ""
    student = one_line(label_student(result.student, facts.policy.class_list))
    yield f"{student}: {result.points:g} of {_format_points(result.max)}{state}"
    rows = list(_list_summands(facts, grade))
    width = max(len(name) for name, _, _ in rows)
    for name, points, source in rows:
        yield f"  {name:<{width}}  {points:>7}  {one_line(source)}".rstrip()
    attempts = facts.attempts_of(result.student)
    yield "submissions:" if attempts else "submissions: none"
    for attempt in attempts:
        state = "counts" if attempt is grade.attempt else "does not count"
        withdrawal = _describe_withdrawal(facts, attempt.id)
        yield f"  {describe_attempt(facts, attempt)}: {withdrawal or state}"
    decisions = _list_relevant_decisions(facts, result.student)
    yield "decisions:" if decisions else "decisions: none"
    for decision in decisions:
        withdrawal = _describe_withdrawal(facts, decision.number)
        state = withdrawal or _describe_effect(facts, grade, decision)
        yield f"  {describe_decision(decision)}: {state}"
    for flag in result.flags:
        if flag not in result.unsettled:
            yield f"note: {one_line(flag)}"
    for doubt, topic in grade.doubts.items():
        yield f"unsettled: {one_line(doubt)} [{topic}]"
    for review in grade.outdated:
        yield from _compare_answers(review)


def _list_summands(facts: Facts, grade: Grade) -> Iterator[tuple[str, str, str]]:
    """Yield the rows of the calculation: a label, the points, and where they come from."""
    result = grade.result
    for question in result.questions:
        sources = ", ".join(_list_sources(grade, question))
        yield question.id, f"{question.points:g}", f"of {question.max:g}: {sources}"
    total = round(result.raw * result.late.factor + result.extra, 2)
    if result.due or result.late.seconds:
        penalty = round(total - result.extra - result.raw, 2)
        yield "late", f"{penalty:g}" if penalty else "0", _describe_delay(facts, result)
    for decision in grade.applied:
        if decision.matter is Matter.BONUS:
            yield "bonus", f"{decision.points:+g}", f"{decision.why} (#{decision.number})"
    yield "total", f"{result.points:g}", "a grade is never negative" if total < 0 else ""


def _list_sources(grade: Grade, question: QuestionResult) -> Iterator[str]:
    numbers = {(decision.matter, decision.target): decision.number for decision in grade.applied}
    if question.hand:
        original_points = question._replace(hand=None).points
        yield f"set by #{numbers[Matter.OVERRIDE, question.id]} in place of {original_points:g}"
        return
    if question.id in grade.checked.unchecked:
        yield "unsettled" if question.id in grade.unchecked else "accepted as it is"
    if grade.result.status in ("missing", "refused"):
        yield next(iter(grade.result.notes), "nothing was submitted")
    elif question.checks:
        pass_count = sum(check.holds for check in question.checks)
        yield f"{question.auto:g} from the checks ({pass_count} of {len(question.checks)} passed)"
    for answer in question.manual:
        if answer.points is None:
            yield f"{answer.id} is not graded yet"
        elif number := numbers.get((Matter.WRITTEN_ANSWER, answer.id)):
            yield f"{answer.points:g} for {answer.id} (#{number})"
        else:
            yield f"{answer.id} is empty"


def _describe_delay(facts: Facts, result: Result) -> str:
    parts = [
        f"submitted {_format_time(result.submitted)}" if result.submitted else "no submission time"
    ]
    parts.append(f"due {_format_time(result.due)}" if result.deadline else "no deadline")
    if result.late.seconds:
        parts.append(f"so {100 * result.late.factor:g}% of {_format_points(result.raw)} count")
    if result.student in facts.policy.stored_penalties:
        parts.append("as an earlier release has stored it")
    return ", ".join(parts)


def _list_relevant_decisions(facts: Facts, student: str) -> list[Decision]:
    decisions = [*facts.select(Decision, WHOLE_CLASS), *facts.decisions_for(student)]
    return sorted(decisions, key=lambda decision: decision.number)


def _describe_effect(facts: Facts, grade: Grade, decision: Decision) -> str:
    """Return whether a decision counts for this grade, and if not, why."""
    student = grade.result.student
    for review in grade.outdated:
        if review.decision is decision:
            return "unsettled, counts for now" if review.counts else "unsettled, does not count"
    if decision.matter is Matter.AS_IS:
        return (
            "counts" if is_accepted(facts, grade.checked, decision.target) else "no longer applies"
        )
    if decision.matter is Matter.CONFLICT:
        notebook = grade.attempt.digest if grade.attempt else ""
        return "counts" if decision.basis.notebook == notebook else "no longer applies"
    if student in decision.excluded:
        return "an earlier release did not apply it to this student"
    last_extension = facts.decisions(Matter.EXTENSION, student)[-1:]
    in_force = [*grade.applied, *last_extension]
    if grade.attempt and (time_decision := find_time_decision(facts, student, grade.attempt)):
        in_force.append(time_decision)
    if any(other is decision for other in in_force):
        return "counts"
    for other in in_force:
        is_same_subject = (other.matter, other.target) == (decision.matter, decision.target)
        # A bonus for the class, whose `student` is empty, adds to a personal one.
        adds_up = decision.matter is Matter.BONUS and bool(other.student) != bool(decision.student)
        if is_same_subject and not adds_up:
            return f"#{other.number} counts instead"
    return "does not apply" if grade.attempt else "does not apply without a submission"


def _describe_withdrawal(facts: Facts, number: int) -> str:
    withdrawal = facts.withdrawals.get(number)
    if withdrawal is None:
        return ""
    signature = _format_signature(withdrawal.by, withdrawal.at, withdrawal.why)
    return f"withdrawn by #{withdrawal.number}{signature}"


def _compare_answers(review: Review) -> Iterator[str]:
    decision = review.decision
    if decision.basis.answer == review.basis.answer:
        return
    for title, answer in (
        (f"the answer behind #{decision.number}:", decision.basis.answer),
        (f"the answer to {decision.target} now:", review.basis.answer),
    ):
        yield title
        lines = escape_controls(answer).splitlines()
        yield from (f"  | {line}" for line in lines[:MAX_QUOTED_LINES])
        if not lines:
            yield "  (empty)"
        elif len(lines) > MAX_QUOTED_LINES:
            yield "  …"


def describe_fact(facts: Facts, fact: Fact) -> str:
    """Describe anything that can be withdrawn."""
    if isinstance(fact, Decision):
        return describe_decision(fact)
    if isinstance(fact, Attempt):
        return describe_attempt(facts, fact)
    return f"#{fact.number}, so what it had withdrawn counts again"


def describe_attempt(facts: Facts, attempt: Attempt) -> str:
    """Return an attempt's number, file and time."""
    parts = [f"#{attempt.id} {'a submission' if attempt.fault else attempt.file}"]
    if attempt.folder.strip("."):
        parts.append(f"in {attempt.folder.removeprefix('../')}")
    origin = facts.origin_of(attempt)
    if origin.group:
        parts.append(f"from the group {origin.group} ({', '.join(origin.students)})")
    elif len(facts.recipients_of(attempt)) > 1:
        conjunction = " and " if origin.is_certain else " or "
        parts.append(f"from {conjunction.join(origin.students)}")
    if attempt.time:
        parts.append(f"at {_format_moment(attempt.time)}")
    if refusal := find_refusal(facts, attempt):
        parts.append(f"({refusal})")
    return one_line(" ".join(parts))


def describe_decision(decision: Decision) -> str:
    """Return a decision's number, content, author, time and reason.

    >>> describe_decision(Decision(number=7, matter=Matter.BONUS, points=1, why="a typo", by="eve"))
    '#7 bonus +1 for everyone (eve: a typo)'
    """
    scope = " for everyone" if decision.student == WHOLE_CLASS else ""
    signature = _format_signature(decision.by, decision.at, decision.why)
    return f"#{decision.number} {_describe_content(decision)}{scope}{signature}"


def _describe_content(decision: Decision) -> str:
    date = _format_moment(decision.date) if decision.date else ""
    match decision.matter:
        case Matter.BONUS:
            return f"bonus {decision.points:+g}"
        case Matter.EXTENSION:
            return f"extension until {date}" if date else "no deadline"
        case Matter.SUBMISSION_TIME:
            return f"submission time {date}"
        case Matter.CONFLICT:
            return one_line(f"accepted although {decision.basis.answer}")
        case Matter.AS_IS:
            return (
                f"{decision.target} is gone"
                if decision.target
                else "unchecked questions count as they are"
            )
    if decision.points is None:
        return f"no points yet for {decision.target}"
    return f"{decision.target} = {decision.points:g}"


def _format_signature(by: str, at: str, why: str) -> str:
    author = ", ".join(filter(None, (by, _format_time(at))))
    text = one_line(": ".join(filter(None, (author, why))))
    return f" ({text})" if text else ""


def _format_moment(moment: Moment) -> str:
    zone = "" if moment.is_wall_clock else f" {datetime.fromisoformat(moment.iso).tzname()}"
    return _format_time(moment.iso) + zone


def _format_time(iso: str) -> str:
    return iso[: len("2026-12-01 18:00")].replace("T", " ")


def _format_points(points: float) -> str:
    return f"{points:g} {inflect(points, 'point')}"
