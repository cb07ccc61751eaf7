"""Tests that an answer to a released assignment never earns fewer points than its release gave.

`grade --upgrade` grades such an answer with today's models, and with the edition in the class's
record. `--accept` does not apply here.
"""

import tomllib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

from compat.stored import name_of, read_digests, stored
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble, load
from k8sedu.homework.assignment.checking import Claim, ask, intercepting_checks
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.sources import SAVED_ASSIGNMENT_FILE, find_for_owners
from tests.homework.conftest import hand_in


class Answer(NamedTuple):
    """A stored answer to one question."""

    file: Path
    question: str
    name: str
    code: str
    points: dict[int, float]
    """A student's seed → the points that the release gave."""

    def __str__(self) -> str:
        return f"{name_of(self.file)} {self.question} {self.name}".replace(" ", "-")


def read_answers(file: Path) -> Iterator[Answer]:
    """Yield the stored answers to one assignment."""
    for question, section in tomllib.loads(file.read_text(encoding="utf-8")).items():
        for name, entry in section["answers"].items():
            points = {int(seed): value for seed, value in entry["points"].items()}
            yield Answer(file, question, name, section["opening"] + entry["code"], points)


ANSWERS = [answer for file in stored("answers/*.toml") for answer in read_answers(file)]


@cache
def load_released_edition(file: Path) -> Assignment:
    """Find the edition for a file of answers, as `grade --upgrade` does: in the record of a class,
    or else in the package.
    """
    digests = read_digests(file.parents[1].name)
    edition = digests[f"{file.stem}.ipynb"][:12]
    results = file.parents[1] / f"homework-{file.stem}" / "g.results"
    if not results.is_dir():
        return load(find_for_owners([Owner("s1", 7, file.stem, edition)]))
    store = Store(results)
    content = store.read_file(store.list_copies()[SAVED_ASSIGNMENT_FILE])
    assignment = assemble(nb.parse(content, name=f"{file.stem}.ipynb"))
    # Both languages have the same checks.
    assert assignment.edition in (edition, digests[f"zh/{file.stem}.ipynb"][:12])
    return assignment


def run_checks(answer: Answer, seed: int) -> tuple[float, list[str]]:
    """Return the points and the faults from one question's checks, without a grader's process."""
    assignment = load_released_edition(answer.file)
    [question] = (question for question in assignment.questions if question.id == answer.question)
    [test] = question.tests
    names = assignment.namespace(student="s1", seed=seed)
    exec(answer.code, names)
    outcomes: list[tuple[float, str]] = []

    def run_check(claim: Claim) -> None:
        outcomes.append((claim.weight, ask(claim.label, claim.call, claim.judge).fault))

    with intercepting_checks(run_check):
        exec(test.source, names)
    passed_weight = sum(weight for weight, fault in outcomes if not fault)
    points = question.points * passed_weight / sum(weight for weight, _ in outcomes)
    return round(points, 2), [fault for _, fault in outcomes if fault]


@pytest.mark.parametrize("answer", ANSWERS, ids=str)
def test_an_answer_loses_no_points(answer: Answer) -> None:
    """The checks of the released edition give at least the same points for every seed."""
    for seed, released_points in answer.points.items():
        points, faults = run_checks(answer, seed)
        assert points >= released_points, f"seed {seed}: {faults}"


@pytest.mark.nightly
@pytest.mark.needs("sandbox")
@pytest.mark.parametrize("answer", ANSWERS, ids=str)
def test_an_answer_loses_no_points_in_the_grader(answer: Answer) -> None:
    """The same holds for a submitted notebook, with the seed that earned the most."""
    assignment = load_released_edition(answer.file)
    seed = max(answer.points, key=answer.points.__getitem__)
    notebook = hand_in(assignment, {answer.question: answer.code}, student="s1", seed=seed)
    assert mark(assignment, notebook, student="s1", seed=seed).points >= answer.points[seed]
