"""An arrow takes the cheapest way, and goes around the side only between crowded rows."""

import pytest

from k8sedu.stage import Label, Rect
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import holds, list_footprints
from k8sedu.stage.walkthroughs.room import Room
from k8sedu.stage.walkthroughs.routes import Anchor, find_route

PAPER = Box(0, 0, 600, 400)
TABLE = Box(270, 100, 60, 120)
ROWS = Box(270, 100, 60, 20), Box(270, 200, 60, 20)
POINTS = Box(300, 100, 0, 0), Box(300, 300, 0, 0)
TEXT = Label("text", 300, 200, "x")


def find_way(ends, *shapes, texts=(), view=PAPER, has_opposite=False):
    room = Room(view, PAPER)
    room.take(list_footprints(shapes, 0))
    for box in texts:
        room.reserve(box)
    start, end = (Anchor(end) if isinstance(end, Box) else end for end in ends)
    return find_route(room, start, end, has_opposite=has_opposite)


def list_xs(route):
    return [x for x, _ in route.points]


@pytest.mark.parametrize(
    ("point", "is_round", "is_on_target"),
    [
        ((10, 10), False, True),
        ((10, 10), True, False),
        ((6, 8), True, True),
        ((11, 0), False, False),
    ],
)
def test_a_target_includes_its_edge(point, is_round, is_on_target):
    """A round one has no corners."""
    assert Anchor(Box(-10, -10, 20, 20), is_round).touches(point) == is_on_target


def test_an_arrow_between_touching_rows_curves_at_their_right_side():
    """There is no room between them."""
    route = find_way([Box(100, 100, 300, 20), Box(100, 120, 300, 20)])
    assert min(list_xs(route)) > 400


@pytest.mark.parametrize("size", [(12, 40), (40, 12)])
def test_opposite_arrows_stay_within_small_targets(size):
    """Each is shifted by at most half of the shorter side."""
    route = find_way([Box(100, y, *size) for y in (100, 300)], has_opposite=True)
    assert set(list_xs(route)) == {100 + size[0] / 2 + 6}


def test_only_an_arrow_between_two_moments_must_be_straight():
    """A bend costs half of its depth."""
    route = find_way([Anchor(POINTS[0], is_moment=True), POINTS[1]], TEXT)
    assert max(list_xs(route)) - 300 == pytest.approx(2 * route.price, abs=0.1)
    assert route.price > 0


def test_an_arrow_bends_around_a_card_of_something_else():
    """Crossing its outline alone would cost less than the bend."""
    card = Box(250, 160, 55, 80)
    route = find_way(POINTS, Rect("card", *card, stroke="ink"))
    assert not any(holds(card, Box(*point, 0, 0)) for point in route.points)


@pytest.mark.parametrize(("width", "side"), [(316, 1), (315, -1)])
def test_an_arrow_bends_to_the_side_that_is_in_view(width, side):
    """The deepest point of its curve decides."""
    ends = Box(300, 101, 0, 0), Box(300, 299.5, 0, 0)
    route = find_way(ends, TEXT, view=Box(0, 0, width, 400))
    assert all(side * (x - 300) > 0 for x in list_xs(route))


@pytest.mark.parametrize(
    ("ends", "is_detour"),
    [
        ([Box(270, 100, 60, 32), ROWS[1]], True),
        ([Box(270, 110, 60, 0), ROWS[1]], False),  # a moment is no cell
        ([Box(270, 100, 10, 10), Box(320, 150, 10, 10)], False),  # as much beside as below it
    ],
)
def test_a_detour_joins_only_cells_in_different_rows(ends, is_detour):
    """All of them are in a crowded table."""
    texts = [Box(270, 100, 60, 120)]
    assert find_way(ends, texts=texts).is_detour == is_detour


@pytest.mark.parametrize(("free_cells", "is_detour"), [(9, True), (10, False)])
def test_a_table_is_crowded_if_less_than_a_quarter_of_the_way_is_free(free_cells, is_detour):
    """The straight way has 40 cells."""
    ends = Box(270, 99, 60, 20), Box(270, 216, 60, 20)
    texts = Box(270, 99, 60, 50), Box(270, 150 + 3 * free_cells, 60, 86 - 3 * free_cells)
    assert find_way(ends, texts=texts).is_detour == is_detour


@pytest.mark.parametrize(
    ("shapes", "view", "x"),
    [
        ([], PAPER, 240),
        ([Rect("bar", 230, 150, 20, 9, fill="bad")], PAPER, 360),
        ([Rect("bar", 246, 105, 9, 9, fill="bad")], PAPER, 360),  # one leg would be too short
        ([], Box(241, 0, 359, 400), 360),
        ([], Box(241, 0, 119, 110), 360),
    ],
)
def test_a_detour_takes_the_left_side_if_that_is_free_and_in_view(shapes, view, x):
    """Its vertical part is straight."""
    route = find_way(ROWS, *shapes, texts=[TABLE], view=view)
    assert {point[0] for point in route.points if 110 < point[1] < 210} == {x}


@pytest.mark.parametrize(("width", "x"), [(51, 340), (52, 360)])
def test_each_leg_of_a_detour_is_long_enough_to_be_seen(width, x):
    """That takes seven points. The left side is blocked."""
    route = find_way(ROWS, texts=[Box(0, 100, 269.5 + width, 120)])
    assert max(list_xs(route)) == x
