"""Report checks that pass in a notebook's saved output, but fail when it is graded.

The notebook may need something that only the student's machine has, such as the network. It may
also have run in a different order, or the output may be forged. So the output earns no points, and
a person decides.
"""

from collections.abc import Iterator, Sequence

from k8sedu.homework.answers.outputs import markup_of
from k8sedu.homework.answers.submission import list_released_forms
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.checking import shows_only_passes
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.marking.results import QuestionResult
from k8sedu.homework.remarks import Kind, Remark

SAVED_OUTPUT_FLAG = (
    "the saved output shows that the visible checks of {} pass, but they fail when the notebook runs"
    " from top to bottom here: check whether it needs the network or a file that was not submitted"
)


def flag_saved_passes(
    assignment: Assignment, submitted: Notebook, results: Sequence[QuestionResult]
) -> Iterator[str]:
    """Yield a note for the grader if there are such questions. Checks that the student or the
    instructor has changed since the release do not count.
    """
    failed_questions = [
        question
        for question, result in zip(assignment.questions, results, strict=True)
        if result.shows_fault and result.is_checked
    ]
    passing_sources = {
        cell.source.strip()
        for cell, raw in zip(submitted.cells, submitted.data["cells"], strict=True)
        if failed_questions and shows_only_passes(markup_of(raw))
    }
    question_ids = [
        question.id
        for question in failed_questions
        if all(passing_sources & list_released_forms(cell) for cell in question.tests)
    ]
    if question_ids:
        text = SAVED_OUTPUT_FLAG.format(", ".join(question_ids))
        yield Remark(text, Kind.DIFFERS_AT_HOME, question_ids)
