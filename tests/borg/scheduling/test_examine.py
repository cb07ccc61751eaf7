"""Tests for a machine's score: columns, single machines and the explanation give the same parts."""

import pytest

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Constraint, Task
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.examine import INFEASIBLE_SCORE, Examiner
from k8sedu.borg.scheduling.scoring import Share, Shares, best_fit
from k8sedu.borg.scheduling.weights import Weights
from k8sedu.trace import Frozen
from k8sedu.workload import Machine, Resources

SIZE = Resources(4_000, 4_000)
WEIGHTS = Weights(fit=2, soft=8, packages=16, mix=32, eviction=100)
FLASH, NEW = Constraint("flash", "yes"), Constraint("new", "yes")


def task(name: str, cpu: int, memory: int, **fields: object) -> Task:
    return Task(BorgJob(name, "ann", Resources(cpu, memory), **fields), 0)


def examiner() -> Examiner:
    """Return three machines: an empty one, one with flash, package p and a batch task, and one
    with a production task.
    """
    cell = Cell(
        [Machine("empty", SIZE), Machine("batch", SIZE, Frozen(flash="yes")), Machine("prod", SIZE)]
    )
    cell.place(task("batch", 2_000, 2_000, priority=100, packages=("p",)), "batch")
    cell.place(task("prod", 2_000, 2_000, priority=200), "prod")
    return Examiner(cell, scorer=best_fit, weights=WEIGHTS)


CASES = {
    "nothing special": (task("t", 1_000, 1_000, priority=0), 0, {"fit": 0.5}),
    "batch beside batch": (task("t", 1_000, 1_000, priority=0), 1, {"fit": 1.5}),
    "batch beside prod": (task("t", 1_000, 1_000, priority=0), 2, {"fit": 1.5, "mix": 32}),
    "prod beside prod": (task("t", 1_000, 1_000, priority=200), 2, {"fit": 1.5}),
    "an exact fit": (task("t", 2_000, 2_000, priority=200), 1, {"fit": 2, "mix": 32}),
    "a victim for one resource": (
        task("t", 3_000, 1_000, priority=110),
        1,
        {"fit": 1.75, "eviction": -110},
    ),
    "all wishes": (
        task("t", 0, 0, soft=(FLASH,), packages=("p",)),
        1,
        {"fit": 1, "soft": 8, "packages": 16},
    ),
    "half of the wishes": (
        task("t", 0, 0, soft=(FLASH, NEW), packages=("p", "q")),
        1,
        {"fit": 1, "soft": 4, "packages": 8},
    ),
}


@pytest.mark.parametrize(("wanted", "at", "parts"), CASES.values(), ids=CASES)
def test_a_score_is_the_sum_of_its_weighted_parts(
    wanted: Task, at: int, parts: dict[str, float]
) -> None:
    """Wishes count in proportion, the other kind of task earns a bonus, and each victim costs."""
    judge = examiner()
    group = EquivalenceClass(judge.cell, wanted.requirement)
    explained = {name: part for name, part in judge.explain(group, at).items() if part}
    assert explained == pytest.approx(parts)
    assert (
        judge.examine(group)[at]
        == judge.examine_one(group, at)
        == pytest.approx(sum(parts.values()))
    )


def test_each_check_and_each_scoring_is_counted() -> None:
    """Every machine is checked, and only the feasible ones are scored, in columns or one by one."""
    judge = examiner()
    group = EquivalenceClass(judge.cell, task("t", 3_000, 0).requirement)
    for _ in range(2):
        assert judge.examine(group).tolist()[1:] == [INFEASIBLE_SCORE, INFEASIBLE_SCORE]
        assert [judge.examine_one(group, at) for at in range(3)][1:] == [
            INFEASIBLE_SCORE,
            INFEASIBLE_SCORE,
        ]
    assert (judge.feasibility_checks, judge.scorings, judge.examinations) == (12, 4, 16)


def test_a_scorer_never_sees_a_negative_share() -> None:
    """If reservations have risen above a machine's capacity, its free share counts as 0."""

    def free_before(before: Shares, _after: Shares) -> Share:
        return before[0] + 10 * before[1]

    cell = Cell([Machine("m1", SIZE)])
    cell.adopt(task("large", 2_000, 5_000), "m1")
    judge = Examiner(cell, scorer=free_before)
    group = EquivalenceClass(cell, task("t", 1_000, 0).requirement)
    assert judge.examine(group).tolist() == [judge.examine_one(group, 0)] == [0.5]


@pytest.mark.parametrize(("gpus", "score"), [((1, 0), 0.0), ((1, 1), 1.0)])
def test_only_resources_of_all_machines_are_scored(gpus: tuple[int, int], score: float) -> None:
    """A cell without a common resource has no fit; the smallest amount is enough for one."""
    cell = Cell([Machine(f"m{at}", Resources(0, 0, 0, gpu)) for at, gpu in enumerate(gpus)])
    judge = Examiner(cell, scorer=best_fit)
    group = EquivalenceClass(cell, Task(BorgJob("t", "ann", Resources(0, 0, 0, 1)), 0).requirement)
    assert judge.examine(group)[0] == judge.examine_one(group, 0) == score
