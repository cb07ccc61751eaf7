"""Compare grading a notebook of `shop` with simulating its trials, which no grader can avoid."""

import os
from itertools import count

import pytest
from timing.goals import Expect, Target

from k8sedu.homework.marking.marking import mark
from tests.homework.conftest import hand_in, reference
from tests.homework.shipped.shop_answers import SHOP, find_checks

pytestmark = [pytest.mark.bench, pytest.mark.timeout(1_200), pytest.mark.needs("sandbox")]

IN_SMALL = None
"""`tests/homework/shipped/test_shop.py` grades the same notebook, so this is only measured."""
SOLUTIONS = reference(SHOP)
MANIFEST_TRIALS = {"q4": "run_volumes", "q7": "run_daemon"}
"""The questions without a puzzle → the function that simulates an answer."""


def read_cpu_s() -> float:
    """Return the CPU time of this process, and of its children that have ended."""
    return sum(os.times()[:4])


def measure_trials_s(seed: int) -> float:
    """Return the CPU time of the trials alone. The puzzles' starts count as part of grading."""
    names = SHOP.namespace(student="ada", seed=seed)
    total_s = 0.0
    for question, solution in SOLUTIONS.items():
        answers = {"given": names["given"]}
        exec(solution, answers)
        checks, variable = find_checks(names, question)
        is_puzzle = question not in MANIFEST_TRIALS
        simulate = checks.puzzle.judge if is_puzzle else names[MANIFEST_TRIALS[question]]
        start_s = read_cpu_s()
        simulate(answers[variable])
        total_s += read_cpu_s() - start_s
    return total_s


def measure_grading_s(seed: int) -> float:
    """Return the CPU time of grading the reference solutions in the sandbox."""
    notebook = hand_in(SHOP, SOLUTIONS, seed=seed)
    start_s = read_cpu_s()
    result = mark(SHOP, notebook, student="ada", seed=seed)
    assert result.points == SHOP.points
    return read_cpu_s() - start_s


def test_grading_costs_little_more_than_the_trials(expect: Expect) -> None:
    """Each turn has another student, so that no cache has the runs."""
    measure_grading_s(0)  # a class imports the modules only once
    seeds = count(1)

    def measure() -> float:
        seed = next(seeds)
        return measure_grading_s(seed) / measure_trials_s(seed)

    expect(measure, {"grading a notebook of shop / its trials": Target(goal=1.5, bound=2)}, turns=3)
