"""Tests for the expected results of a student's filter and score."""

import pytest

from k8sedu.homework.judges.scheduler.columns import USUAL, gpu_cell, passes, scores

NODES = {
    "name": ["n1", "n2", "n3"],
    "gpus": [4, 8, 0],
    "gpus_used": [2, 1, 0],
    "model": ["T4", "A10", ""],
    "cpu": [16, 32, 8],
    "cpu_used": [4, 4, 0],
}


@pytest.mark.parametrize(
    ("gpus", "expected"),
    [(0, [False, False, True]), (2, [True, True, False]), (3, [False, True, False])],
)
def test_a_node_needs_enough_free_gpus(gpus, expected):
    """A Pod without GPUs avoids the nodes that have some."""
    assert passes({"gpus": gpus, "models": [], "cpu": 1}, NODES) == expected


@pytest.mark.parametrize("seed", range(3))
def test_a_students_nodes_have_a_clear_winner(seed):
    """The other plugins cannot make up for its lead."""
    *_, second, first = sorted(scores(USUAL, gpu_cell(seed)))
    assert first - second > 10
