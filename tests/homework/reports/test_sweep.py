"""Tests for the comparison of seeds: the same answer gets the same verdict for every student."""

import json
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from support.central import CENTRAL_ASSIGNMENTS, list_central_cases

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.reports import sweep, trial
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from tests.homework.conftest import code_cell

SETUP = """from k8sedu.homework import check, earned
given = {"size": 10 + 7 * SEED}"""
SOLUTION = '### BEGIN SOLUTION\nquorum, spare = given["size"] // 2 + 1, given["size"] - 1\n### END SOLUTION'
CHECKS = """check("the quorum", lambda: quorum, given["size"] // 2 + 1)
check("the others", lambda: spare, given["size"] - 1)
earned("q1", 4)"""
HALF = 'quorum, spare = (given["size"] + 1) // 2, '
"""The start of an answer whose quorum is right only for odd sizes, which the odd seeds have."""


def write(folder: Path, tables: str) -> Path:
    """Write an assignment with one question, and its file of misconceptions."""
    seed = code_cell('STUDENT, SEED = "reference", 0', "seed", locked=True)
    seed["metadata"]["k8sedu"] = {"homework": "seed"}
    cells = [
        seed,
        code_cell(SETUP, "setup", locked=True),
        code_cell(SOLUTION, "q1", solution=True),
        code_cell(CHECKS, "q1-tests", grade=True, locked=True, points=4),
    ]
    (folder / "mine_misconceptions.py").write_text(tables)
    path = folder / "mine.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})
    )
    return path


def checked(path: Path) -> Result:
    """Run `release --check` with three seeds."""
    return CliRunner().invoke(main, ["homework", "release", str(path), "--check", "--seeds", "3"])


def test_an_answer_that_is_right_by_luck_is_a_fault(tmp_path: Path) -> None:
    """The message names the question and the seeds."""
    answers = {"q1": HALF + 'given["size"] - 1'}
    said = checked(
        write(tmp_path, f"MISCONCEPTIONS = {{'half': ({answers}, {{'the quorum': 2}})}}")
    )
    assert said.exit_code == 1
    assert (
        "q1: the answer 'half' earns 2 of 4 points with 2 of 3 seeds, but 4 with seed 1"
    ) in said.output


def test_partial_credit_by_luck_is_a_note(tmp_path: Path) -> None:
    """An answer that is always wrong does not fail the check."""
    answers = {"q1": HALF + "0"}
    said = checked(
        write(tmp_path, f"MISCONCEPTIONS = {{'half': ({answers}, {{'the others': 2}})}}")
    )
    assert said.exit_code == 0
    assert "note: q1: the answer 'half' earns 0 of 4 points with 2 of 3 seeds" in said.output


def test_an_alternative_must_earn_all_points(tmp_path: Path) -> None:
    """The students can be graded on any executor."""
    table = {"half": {"q1": HALF + 'given["size"] - 1'}, "lost": {"q9": ""}}
    path = write(tmp_path, f"ALTERNATIVES = {table}")
    beliefs = trial.misconceptions(trial.wrong_answers(path), path.stem)
    hand_in = [student for student in trial.students(beliefs, range(1)) if student.beliefs]
    with ThreadPoolExecutor(1) as executor:
        found = trial.summarize_findings(
            trial.faults(load(path), beliefs, hand_in, executor=executor)
        )
    assert found == [
        "q1: the alternative 'half' fails 'the quorum' (seed 0), expected all points",
        "q9: 'lost' answers q9, expected the grade_id of an answer cell",
    ]


def test_an_alternative_that_is_no_table_is_named() -> None:
    """The error says which form is expected."""
    with pytest.raises(AssignmentError, match=r"the alternative 'loop' of mine is .* expected"):
        trial.misconceptions({"ALTERNATIVES": {"loop": "x = 1"}}, "mine")


def test_many_seeds_are_counted() -> None:
    """A sentence lists only the first of them."""
    found = [sweep.Earned("q5", "", seed, 1 if seed % 4 else 3, 3) for seed in range(40)]
    (difference,) = sweep.differences(found)
    assert difference.says.endswith("but 3 with 10 seeds (0, 4, 8, 12, 16, 20, 24, 28, …)")


HEAVY = ("controllers", "kubectl", "scaling", "shop", "whole_raft", "workloads", "write_raft")
"""In these assignments, grading one notebook takes seconds."""


def beliefs_of(name: str) -> dict[str, trial.Misconception]:
    """Return the misconceptions and alternatives of one of the course's assignments."""
    return trial.misconceptions(trial.wrong_answers(find(name)), name)


def tried(name: str, hand_in: Sequence[trial.Student]) -> list[trial.TrialFindings]:
    """Grade these students of one of the course's assignments."""
    return list(trial.faults(load(find(name)), beliefs_of(name), hand_in, workers=1))


@pytest.mark.parametrize(
    "name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_a_sample_of_answers_gets_the_same_verdicts(name: str) -> None:
    """Two students with the same misconceptions lose points in the same questions."""
    first = next(one.beliefs for one in trial.students(beliefs_of(name), [1]) if one.beliefs)
    hand_in = [trial.Student(seed, first[:1] if name in HEAVY else first) for seed in (1, 2)]
    assert trial.summarize_findings(tried(name, hand_in)) == []


@pytest.mark.parametrize(
    "name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_the_alternatives_earn_all_points(name: str) -> None:
    """The answers that an assignment lists as right are right."""
    right = {key: belief for key, belief in beliefs_of(name).items() if not belief[1]}
    hand_in = [one for one in trial.students(right, [1]) if one.beliefs]
    assert trial.summarize_findings(tried(name, hand_in)) == []


@pytest.mark.parametrize(
    ("name", "belief", "seeds"),
    [
        ("pods", "an initial delay is a startup probe", (5, 6)),
        ("pods", "it has used much from the beginning", (16, 17)),
        ("pods", "every five seconds is often enough", (0, 1)),
        ("managers", "leave little of every resource", (0, 1, 3)),
        ("workloads", "away with it, and anew", (3, 2)),
    ],
)
def test_no_numbers_are_easier_than_others(name: str, belief: str, seeds: tuple[int, ...]) -> None:
    """These seeds give this answer its best and its worst case, and the points are the same."""
    found = tried(name, [trial.Student(seed, (belief,)) for seed in seeds])
    assert (trial.differences(found), trial.summarize_findings(found)) == ([], [])


@pytest.mark.nightly
@pytest.mark.parametrize(
    "name", [name for name in list_built_in_assignments() if name != "whole_raft"]
)
def test_every_answer_gets_the_same_verdict_with_each_seed(name: str) -> None:
    """The reference solutions and the alternatives are always right, and the misconceptions are
    always wrong. After a change of an assignment, `release --check --seeds 300` tries more.
    """
    everybody = trial.students(beliefs_of(name), range(3 if name in HEAVY else 10))
    assert trial.summarize_findings(tried(name, [one for one in everybody if not one.copies])) == []
