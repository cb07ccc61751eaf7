"""Mark the instructor's own solutions like a student's. A test that rejects the instructor's
solutions would cost every student points.

They run with the parameters of several students, because a solution may be right for one student
and wrong for another.
"""

from collections.abc import Iterable, Iterator

from k8sedu.homework.assignment.assignment import REFERENCE, Assignment
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.examined import Examined, examine
from k8sedu.language import using_language

SEEDS = range(5)


def faults(
    assignment: Assignment, seeds: Iterable[int] = SEEDS, *, unsandboxed: bool | None = None
) -> Iterator[str]:
    """Return a sentence for each question whose tests the reference solutions fail, with the seed
    of the failure.

    Raises:
        AssignmentError, SplitError: the assignment does not work with one of these seeds.
    """
    is_unsafe = not has_sandbox() if unsandboxed is None else unsandboxed
    reported_ids = set()
    for seed in seeds:
        examined = examine(
            assignment, assignment.notebook, student=REFERENCE[0], seed=seed, unsandboxed=is_unsafe
        )
        for question, message in find_failing_questions(assignment, examined, seed):
            if question not in reported_ids:
                reported_ids.add(question)
                yield f"{question}: {message}"


def find_failing_questions(
    assignment: Assignment, examined: Examined, seed: int
) -> Iterator[tuple[str, str]]:
    """Yield each question whose tests fail in a notebook with the solutions that has run, with the
    first failure.
    """
    for question in assignment.questions:
        with using_language(assignment.language):
            results = [
                check
                for cell in question.tests
                for check in judged_cell(examined.asked[cell.grade_id], cell.points, examined.found)
            ]
        if check := next((check for check in results if check.fault), None):
            yield (
                question.id,
                f"the reference solution does not pass {check.label!r} (seed {seed}):"
                f" {check.answer} {check.fault}",
            )
