"""Tests for the sides of a partition, and the walls between them."""

from __future__ import annotations

import pytest
from house.laws import shown

from k8sedu import raft
from k8sedu.raft.views import film
from k8sedu.raft.views.partitions import cut_off, sides_of


def cut(fault: str):
    """Return the state after a fault of the network, and the shapes of its picture."""
    run = raft.simulate(size=5, seed=1, duration_ms=20, faults=[f"at 10 {fault}"])
    return run[-1].frame, shown(film(run).frames[-1])


@pytest.mark.parametrize(
    ("groups", "sides", "walls"),
    [
        ("n1 n2", (("n1", "n2"), ("n3", "n4", "n5")), 2),
        ("n1 n3", (("n1", "n3"), ("n2", "n4", "n5")), 4),
        ("n1 | n2", (("n1",), ("n2",), ("n3", "n4", "n5")), 3),
    ],
)
def test_a_wall_stands_between_neighbors_on_different_sides(groups, sides, walls) -> None:
    """Links remain only within a side, and all but the largest side can be reconnected."""
    frame, shapes = cut(f"partition {groups}")
    assert sides_of(frame) == sides
    assert shapes["wall"].d.count("M") == walls
    links = {tuple(own.split("/")[1:]) for own in shapes if own.startswith("link/")}
    assert links == {(a, b) for side in sides for a in side for b in side if a < b}
    assert cut_off(frame) == {name for side in sides[:-1] for name in side}


def test_one_direction_is_a_cross_and_no_wall() -> None:
    """A link that is blocked in one direction does not affect the other."""
    _, shapes = cut("block n1 to n2")
    assert "cut/n1/n2" in shapes
    assert not {"wall", "cut/n2/n1"} & shapes.keys()
