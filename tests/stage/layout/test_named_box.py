"""Tests for a box with a name, whose lines stay inside."""

import pytest

from k8sedu.stage import Label, Ramp, Rect
from k8sedu.stage.layout.named_box import TextRow, named_box


def test_lines_keep_their_distance_from_the_edges_wherever_the_box_is() -> None:
    """If the box is moved or widened, its lines keep their distance from its edges."""
    for x, width in ((0, 100), (300, 160)):
        rows = (
            TextRow("left", "a", 12, left=8),
            TextRow("right", "b", right=8),
            TextRow("middle", "c"),
        )
        box, *lines = named_box(Rect("node", x, 50, width, 40, layer=2), *rows)
        places = [(line.x, line.y) for line in lines if isinstance(line, Label)]
        assert places == [(x + 8, 62), (x + width - 8, 70), (x + width / 2, 70)]
        assert {line.layer for line in lines} == {box.layer + 1}


def test_a_box_that_moves_by_itself_is_refused() -> None:
    """The lines of an animated box would not move with it, so it is rejected."""
    with pytest.raises(AssertionError, match="stands still"):
        list(named_box(Rect("node", Ramp(0, 1, 0.0, 9.0), 0, 10, 10), TextRow("name", "n1")))
