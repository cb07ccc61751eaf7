"""Tests for the judges of placements and queues, on cells that can be checked by hand."""

import pytest

from k8sedu.homework.judges import managers as judge

CELL = {
    "machines": [{"capacity": [4, 8], "free": [4, 8]}, {"capacity": [4, 8], "free": [2, 8]}],
    "tasks": [[2, 4], [4, 8]],
}


@pytest.mark.parametrize(
    ("placement", "fault"),
    [
        ([1, None], "refuses task 1, which needs [4, 8], although machine 0 has [4, 8] left"),
        ([0, 1], "puts task 1 on machine 1, which has too little room"),
        ([-1, 0], "expected a machine from 0 to 1"),
        ([2, 0], "expected a machine from 0 to 1"),
        ([True, 0], "expected a machine from 0 to 1"),
        ([1], "one per task"),
    ],
)
def test_an_illegal_placement_is_rejected(placement, fault):
    """A task needs a real machine with enough of both resources, and gets one if there is one."""
    assert fault in judge.fills(CELL, at_least=0).fault(placement)


def test_a_refused_task_is_legal_but_does_not_count():
    """A task on machine 0 counts like any other."""
    assert judge.fills(CELL, at_least=1).fault([0, None]) == ""
    assert judge.fills(CELL, at_least=2).fault([0, None]).startswith("places 1 of 2 tasks")


def test_equal_scores_choose_the_first_machine_until_it_is_full():
    """A machine is scored again after it gets a task."""
    cell = CELL | {"tasks": [[2, 4]] * 4}
    assert judge.place(cell, judge.SCORES["first fit"]) == [0, 0, 1, None]
    assert judge.placed(cell, judge.SCORES["first fit"]) == 3


@pytest.mark.parametrize(
    ("cell", "scorer"),
    [
        (judge.large_after_small(cores=16, machines=4), "epvm"),
        (judge.large_after_small(cores=16, machines=4, halves=2), "first fit"),
        (judge.two_shapes(cores=16), "first fit"),
        (judge.cores_and_gigabytes(cores=16), "cores plus gigabytes"),
    ],
)
def test_each_small_cell_defeats_its_scorer(cell, scorer):
    """Borg's hybrid places all tasks there."""
    assert None not in judge.place(cell, judge.SCORES["hybrid"])
    assert None in judge.place(cell, judge.SCORES[scorer])


def test_the_goal_of_a_whole_cell_is_just_beyond_the_worse_scorers():
    """The hybrid reaches it with a task to spare."""
    cell = judge.whole_cell(seed=1)
    best_of_worse = max(judge.placed(cell, judge.SCORES[name]) for name in judge.WORSE)
    assert judge.enough(cell) == best_of_worse + 1
    assert judge.enough(cell) < judge.placed(cell, judge.SCORES["hybrid"])


def test_round_robin_lets_a_small_job_pass_a_large_one():
    """It waits for one task instead of five."""
    assert judge.first_looks([["big", "ann", 200, 5], ["one", "bob", 200, 1]], "bob") == [5, 1]


def test_the_form_of_a_list_includes_its_length_and_every_item():
    """Zero is a count."""
    assert judge.counts(2).fault([0, 3]) == ""
    assert all(judge.counts(2).fault(value) for value in ([0], [0, -1], [0, True], [1, 2, 3]))
    listed = judge.listed("x", None, count=2)
    assert listed.fault([None, "x"]) == ""
    assert all(listed.fault(value) for value in (["x"], ["x", "y"], ["x"] * 3, "xx"))
