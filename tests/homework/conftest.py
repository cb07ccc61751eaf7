"""Shared fixtures for the homework tests: the assignments, and students with given answers."""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from support.needs import case_needing, has_sandbox

from k8sedu.homework import sandbox
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble, load
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.release import make_student_notebook

HOMEWORK = Path(__file__).parent.parent.parent / "notebooks" / "homework"
SEED = 7


def hand_in(
    assignment: Assignment, answers: Mapping[str, str], *, student: str = "ada", seed: int = SEED
) -> Notebook:
    """Return the released notebook with these texts in the cells with these grade_ids."""
    data = make_student_notebook(assignment, student=student, seed=seed)
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        if name in answers:
            cell["source"] = answers[name]
    return nb.parse(nb.to_text(data).encode(), name=f"{student}.ipynb")


def code_cell(source: str, name: str, **nbgrader: object) -> dict[str, Any]:
    """Return an instructor's code cell with nbgrader's metadata."""
    usual = {"schema_version": 3, "grade": False, "solution": False, "locked": False}
    metadata = {"nbgrader": {**usual, "grade_id": name, **nbgrader}}
    return {"cell_type": "code", "metadata": metadata, "source": source, "outputs": []}


def reference(assignment: Assignment) -> dict[str, str]:
    """Return the instructor's own answers, including written ones."""
    return {cell.grade_id: cell.source for cell in assignment.notebook.cells if cell.solution}


def from_text(text: str) -> Assignment:
    """Return the assignment that `homework new` makes from a Markdown text."""
    return assemble(nb.parse(nb.to_text(drafts.notebook(text)).encode(), name="own.ipynb"))


def grade_answers(assignment: Assignment, answers: Mapping[str, str]) -> Result:
    """Grade these answers, with reference answers for all other questions."""
    submitted = hand_in(assignment, {**reference(assignment), **answers})
    return mark(assignment, submitted, student="ada", seed=SEED, unsandboxed=not has_sandbox())


def faulty(result: Result) -> Result:
    """Return the result with a fault in the last visible check of each value."""
    questions = []
    for question in result.questions:
        visible = [number for number, check in enumerate(question.checks) if not check.hidden]
        last = {str(question.checks[number].value): number for number in visible}
        checks = (
            check._replace(fault="is wrong") if number in last.values() else check
            for number, check in enumerate(question.checks)
        )
        questions.append(question._replace(checks=tuple(checks)))
    return result._replace(questions=tuple(questions))


class Classroom:
    """One assignment and its students' answers."""

    def __init__(self, source: str | Assignment) -> None:
        is_name = isinstance(source, str)
        self.assignment = load(HOMEWORK / f"{source}.ipynb") if is_name else source
        self.reference = reference(self.assignment)
        self.hand_in: Callable[..., Notebook] = partial(hand_in, self.assignment)

    def mark(self, answers: Mapping[str, str], *, student: str = "ada", seed: int = SEED) -> Result:
        """Return the marks for these answers, with reference answers for all other questions."""
        submitted = hand_in(
            self.assignment, {**self.reference, **answers}, student=student, seed=seed
        )
        return mark(
            self.assignment, submitted, student=student, seed=seed, unsandboxed=not has_sandbox()
        )


@pytest.fixture(scope="session")
def raft_class() -> Classroom:
    """The Raft homework."""
    return Classroom("raft")


@pytest.fixture(scope="session")
def etcd_class() -> Classroom:
    """The etcd homework."""
    return Classroom("etcd")


@pytest.fixture(scope="session")
def single_calls() -> Classroom:
    """Homework in which each check is a single call, and only hidden checks find some mistakes."""
    text = Path(__file__).with_name("single_calls.md").read_text(encoding="utf-8")
    return Classroom(from_text(text))


@pytest.fixture(scope="session")
def managers_class() -> Classroom:
    """The homework on resource managers."""
    return Classroom("managers")


@pytest.fixture(scope="session")
def scheduler_class() -> Classroom:
    """The homework on Kubernetes' scheduler."""
    return Classroom("scheduler")


@pytest.fixture(scope="session")
def services_class() -> Classroom:
    """The homework on Services."""
    return Classroom("services")


@pytest.fixture(scope="session")
def workloads_class() -> Classroom:
    """The homework on workloads."""
    return Classroom("workloads")


@pytest.fixture(scope="session")
def pods_class() -> Classroom:
    """The homework on Pods."""
    return Classroom("pods")


@pytest.fixture(scope="session")
def scaling_class() -> Classroom:
    """The homework on scaling."""
    return Classroom("scaling")


@pytest.fixture(scope="session")
def kubectl_class() -> Classroom:
    """The homework with the real kubectl."""
    return Classroom("kubectl")


LINUX = (case_needing("bubblewrap"), case_needing("landlock"))


@pytest.fixture(
    scope="module",
    params=[
        *LINUX,
        pytest.param("webassembly", marks=pytest.mark.needs("webassembly")),
    ],
)
def each_sandbox(request: pytest.FixtureRequest) -> Iterator[str]:
    """Use each kind of sandbox in turn, and return its name."""
    yield from _using(request.param)


@pytest.fixture(scope="module", params=LINUX)
def linux_sandbox(request: pytest.FixtureRequest) -> Iterator[str]:
    """Use each sandbox that has threads and programs."""
    yield from _using(request.param)


def _using(kind: str) -> Iterator[str]:
    with sandbox.use_only(kind) as name:
        yield name
        sandbox.close()
