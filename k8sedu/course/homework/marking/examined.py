"""Run a notebook once, and make the calls that its checks need."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.course.homework.answers.submission import Prepared, prepare
from k8sedu.course.homework.assignment.assignment import Assignment, sent_given
from k8sedu.course.homework.assignment.checking import Answer
from k8sedu.course.homework.assignment.notebook import Notebook
from k8sedu.course.homework.assignment.split import Checks, checks
from k8sedu.course.homework.marking.evidence import Evidence, Found, collect


class Examined(NamedTuple):
    """A notebook that has run: the checks of each test cell, and the result of every call that the
    checks make.
    """

    prepared: Prepared
    asked: dict[str, Checks]
    found: dict[str, Found]
    """Key of a call, from `key_of` → the result of the call."""
    evidence: Evidence
    given: Any = None
    """The student's parameters, as they are sent to the sandbox."""

    def again(self, prepared: Prepared) -> Examined:
        """Run other code with the same parameters and the same checks."""
        return _run(prepared, self.asked, self.given, unsandboxed=not self.evidence.sandboxed)


def examine(
    assignment: Assignment,
    submitted: Notebook,
    *,
    student: str,
    seed: int,
    unsandboxed: bool,
    given: Any = None,
    is_patient: bool = True,
) -> Examined:
    """Run a notebook as Jupyter does, and make all calls that the tests need. Without `is_patient`,
    experiments have a shorter time limit.

    Raises:
        AssignmentError, SplitError: the assignment does not work with this student's parameters.
    """
    names = assignment.namespace(student=student, seed=seed, given=given)
    prepared = prepare(assignment, with_seed(assignment, submitted, student=student, seed=seed))
    asked = {grade_id: checks(split, names) for grade_id, split in assignment.splits.items()}
    code = prepared.patient if is_patient else prepared
    return _run(code, asked, sent_given(names), unsandboxed=unsandboxed)


def with_seed(assignment: Assignment, submitted: Notebook, *, student: str, seed: int) -> Notebook:
    """Return the notebook with this student's seed, if it still has the instructor's."""
    lines = [cell.source for cell in assignment.notebook.cells if cell.purpose == "seed"]
    cells = (
        cell._replace(source=assignment.seed_line(student=student, seed=seed))
        if cell.source in lines
        else cell
        for cell in submitted.cells
    )
    return submitted._replace(cells=tuple(cells))


def _run(
    prepared: Prepared, asked: dict[str, Checks], given: Any, *, unsandboxed: bool
) -> Examined:
    visible, hidden = _calls(asked)
    evidence = collect(
        prepared,
        list(visible.values()),
        list(hidden.values()),
        given=given,
        unsandboxed=unsandboxed,
    )
    found = dict(zip((*visible, *hidden), evidence.found, strict=True))
    return Examined(prepared, asked, found, evidence, given)


def _calls(asked: Mapping[str, Checks]) -> tuple[dict[str, Answer], dict[str, Answer]]:
    """Return the calls that visible checks make, and those that only hidden checks make."""
    claims = [
        pair for cell in asked.values() for pair in zip(cell.claims, cell.hidden, strict=True)
    ]
    visible = {key_of(claim.call): claim.call for claim, hidden in claims if not hidden}
    return visible, {
        key: claim.call for claim, _ in claims if (key := key_of(claim.call)) not in visible
    }


def key_of(call: Answer) -> str:
    """Return a key for a call that must run only once, even if several checks of a cell use it: the
    call without the item that a check takes from its value. A check that reads labels has its own
    call.
    """
    arguments = json.dumps(call.arguments)
    return f"{call.test}: {call.name}{arguments}{' with labels' if call.is_labelled else ''}"
