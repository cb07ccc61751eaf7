"""Decide which results a student may read in the feedback.

Students who can hand in again could use their feedback to find out what hidden checks test, one
answer at a time. So there are three steps:

1. Until the last deadline of the class, feedback can show only visible checks and their points.
2. Then it also shows the points for hidden checks, as one sum for each question.
3. With `reveal`, it shows everything, including the rubrics of written answers.

A visible check may lose its points because a function fails all hidden checks. In the first step,
the check keeps its points, because losing them would reveal something about hidden checks.

Left out: late submissions, and students without a deadline. Use `reveal` after the last
submission.
"""

from collections.abc import Iterable
from datetime import datetime

from k8sedu.homework.assignment.constant_answers import (
    ObservedAnswer,
    as_text,
    find_constant_functions,
)
from k8sedu.homework.marking.results import (
    CheckResult,
    ManualResult,
    QuestionResult,
    Result,
)


def withhold_until(results: Iterable[Result], deadline: datetime) -> list[Result]:
    """Mark the results, so that their feedback has nothing about hidden checks but this date."""
    return [result._replace(until=deadline.isoformat()) for result in results]


def hidden_mistakes(results: Iterable[Result]) -> list[str]:
    """Return the questions in which a student fails only hidden checks, and so cannot see why."""
    return sorted(
        {
            question.id
            for result in results
            for question in result.questions
            if {check.hidden for check in question.checks if not check.holds} == {True}
        }
    )


def reveal_hidden_checks(result: Result) -> Result:
    """Return the same result with every hidden check marked as visible."""
    questions = (
        question._replace(checks=tuple(check._replace(hidden=False) for check in question.checks))
        for question in result.questions
    )
    return result._replace(questions=tuple(questions), until="")


def conceal_hidden_checks(result: Result) -> Result:
    """Return the result without rubrics, and until the last deadline, without the results of hidden
    checks.
    """
    questions = tuple(
        question._replace(manual=tuple(map(_remove_rubric, question.manual)))
        for question in result.questions
    )
    if result.until:
        questions = tuple(map(visible_part, questions))
        # A doubt may depend on hidden checks, and these points are not final anyway.
        result = result._replace(max=sum(question.max for question in questions), unsettled=())
    return result._replace(questions=questions)


def _remove_rubric(answer: ManualResult) -> ManualResult:
    """Return a written answer without its rubric. The page does not repeat lines that the student
    copied from the rubric, because students show their pages to each other.
    """
    criteria = [criterion for _, criterion in answer.rubric]
    lines = (
        "[…]" if any(criterion in line for criterion in criteria) else line
        for line in answer.answer.split("\n")
    )
    return answer._replace(rubric=(), answer="\n".join(lines))


def visible_part(question: QuestionResult) -> QuestionResult:
    """Return a question's result as if the question had only visible checks."""
    visible_checks = [check for check in question.checks if not check.hidden]
    constant_functions = find_constant_functions(
        ObservedAnswer(
            _name_called_function(check), check.answer, as_text(check.value), check.is_right
        )
        for check in visible_checks
    )
    checks = []
    for check in question.checks:
        if check.hidden:
            checks.append(check._replace(points=0.0, fault="", hint=""))
        elif check.is_right and _name_called_function(check) not in constant_functions:
            checks.append(check._replace(points=check.max, fault="", hint=""))
        else:
            checks.append(check)
    if question.hand:  # a person's points are for the whole question
        return question._replace(checks=tuple(checks))
    max_points = question.max - sum(check.max for check in question.checks if check.hidden)
    return question._replace(checks=tuple(checks), max=round(max_points, 2))


def _name_called_function(check: CheckResult) -> str:
    """Return the name of the function that a check calls; empty if the check only reads a name."""
    name, bracket, _ = check.answer.partition("(")
    return name if bracket else ""
