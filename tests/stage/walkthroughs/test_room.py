"""A note takes the nearest free place, and an arrow the straightest free way."""

import pytest

from k8sedu.stage import Icon, Label, Line, Rect
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import list_footprints
from k8sedu.stage.walkthroughs.room import Room, sample_line
from k8sedu.stage.walkthroughs.routes import Anchor, find_route

PAPER = Box(0, 0, 600, 400)
TARGET = Box(280, 180, 40, 40)
ABOVE = Box(275, 150, 50, 20)
RIGHT = Box(330, 190, 50, 20)
LEFT = Box(220, 190, 50, 20)
BELOW = Box(275, 230, 50, 20)


def make_room(*shapes, view=PAPER):
    room = Room(view, PAPER)
    room.take(list_footprints(shapes, 0))
    return room


def test_notes_go_above_right_left_and_below():
    """Each is centered on its side, at a distance of 10 px."""
    room = make_room()
    for place in (ABOVE, RIGHT, LEFT, BELOW):
        assert room.find_place(TARGET, 50, 20) == (10, place)
        room.reserve(place)
    assert room.view == PAPER


@pytest.mark.parametrize(
    ("shape", "place"),
    [
        (Label("text", 300, 160, "x"), RIGHT),
        (Line("level", 200, 160, 400, 160), RIGHT),
        (Line("slope", 200, 150, 400, 170), RIGHT),
        (Rect("bar", 250, 110, 100, 60, fill="bad"), RIGHT),
        (Rect("card", 200, 50, 200, 129, stroke="ink"), RIGHT),
        (Rect("ground", 200, 50, 200, 125, fill="bad"), ABOVE),
        (Rect("blank", *ABOVE, fill="paper"), ABOVE),
        (Rect("own", 100, 50, 400, 300, stroke="ink"), ABOVE),
    ],
)
def test_a_note_avoids_texts_lines_bars_and_other_cards(shape, place):
    """It may stand on a ground, and on the card of its target."""
    assert make_room(shape).find_place(TARGET, 50, 20) == (10, place)


def test_a_note_on_a_moment_stays_above_or_below_it():
    """Beside it, the note would seem to be about another time."""
    room = make_room()
    room.take_arrow(sample_line((200, 160), (400, 160)))
    assert room.find_place(TARGET, 50, 20, is_moment=True)[1] == BELOW


def test_a_full_picture_has_room_below_it():
    """The view then grows."""
    room = Room(Box(0, 0, 900, 900), PAPER)
    room.reserve(room.view)
    _, place = room.find_place(Box(450, 450, 0, 0), 50, 20)
    assert place == (425, 906, 50, 20)
    room.reserve(place)
    assert room.view == (0, 0, 900, 928)


def test_leaving_the_view_costs_little_until_the_picture_shrinks():
    """Width and height count alike."""
    room = make_room(view=Box(0, 0, 300, 200))
    corners = [(300, 200), (600, 400), (1200, 0), (0, 800)]
    assert [room.price_view(Box(*corner, 0, 0)) for corner in corners] == [0, 25, 2525, 2525]


def test_a_line_pays_for_each_cell_that_it_crosses():
    """Texts cost most, then other arrows, then ink. The line is interrupted only at texts."""
    room = make_room(Rect("bar", 30, 30, 5, 5, fill="bad"))
    room.reserve(Box(60, 30, 5, 5))
    room.take_arrow([(91, 31)])
    points = [(x, 31) for x in range(1, 120, 3)]
    assert room.price_line(points) == 2 * 2 + 2 * 40 + 3 * 14
    assert [x for x, y in points if not room.is_free((x, y))] == [31, 34, 61, 64]
    assert [y for y in range(60) if not room.is_free((31, y))] == [*range(30, 36)]
    assert room.cut_line(points[18:23]) == [points[18:20]]


@pytest.mark.parametrize(("end", "lane"), [((480, 180), (0, -11)), ((280, 330), (11, 0))])
@pytest.mark.parametrize("has_opposite", [False, True])
def test_a_free_arrow_is_straight_and_ends_before_its_targets(end, lane, has_opposite):
    """Each of two opposite arrows keeps to its left."""
    goal = Box(*end, 40, 40)
    route = find_route(make_room(), Anchor(TARGET), Anchor(goal), has_opposite=has_opposite)
    right, down = lane if has_opposite else (0, 0)
    for box, (x, y) in ((TARGET, route.points[0]), (goal, route.points[-1])):
        across, along = sorted([abs(x - box.middle - right), abs(y - box.level - down)])
        assert across == pytest.approx(0)
        assert 23.5 < along <= 26.5
    assert route.price == 0


@pytest.mark.parametrize(("is_moment", "bend"), [(False, 16), (True, 0)])
def test_an_arrow_bends_around_a_text_unless_it_is_a_message(is_moment, bend):
    """On a time axis, a curve would seem to go back in time."""
    ends = (Anchor(Box(300, y, 0, 0), is_moment=is_moment) for y in (100, 300))
    route = find_route(make_room(Label("text", 300, 200, "x")), *ends, has_opposite=False)
    assert max(x for x, _ in route.points) == pytest.approx(300 + bend, abs=0.1)


def test_an_arrow_between_rows_of_a_table_goes_around_the_side():
    """It would otherwise strike through the rows between them."""
    room = make_room()
    room.reserve(Box(270, 100, 60, 120))
    ends = (Anchor(Box(270, y, 60, 20)) for y in (100, 200))
    route = find_route(room, *ends, has_opposite=False)
    assert (route.is_detour, route.price) == (True, 60)
    assert all(map(room.is_free, route.points))
    assert [route.points[0][1], route.points[-1][1]] == [110, 210]


def test_a_slope_and_a_card_take_only_their_lines():
    """A note may stand in the area that they span."""
    room = make_room(Line("slope", 0, 0, 90, 90), Rect("card", 200, 50, 99, 99, stroke="ink"))
    assert not any(map(room.is_free, [(46, 46), (250, 50), (200, 100)]))
    assert all(map(room.is_free, [(80, 10), (250, 51), (201, 100)]))


def test_an_arrow_between_neighbors_bends_until_it_can_be_seen():
    """A straight one would have room only for its head."""
    route = find_route(
        make_room(), Anchor(TARGET), Anchor(TARGET._replace(x=337)), has_opposite=False
    )
    assert len(route.points) >= 7
    assert route.price > 0


def test_a_tall_box_is_no_row_of_a_table():
    """An arrow from it takes no detour."""
    room = make_room()
    room.reserve(Box(270, 100, 60, 120))
    route = find_route(
        room, Anchor(Box(270, 100, 60, 33)), Anchor(Box(270, 200, 60, 20)), has_opposite=False
    )
    assert not route.is_detour


def price_above(*shapes):
    """Return the price of the place above the target. Texts take all other places."""
    room = make_room(*shapes)
    for text in [(0, 0, 600, 143), (0, 0, 269, 400), (330, 0, 270, 400), (0, 186, 600, 214)]:
        room.reserve(Box(*text))
    price, place = room.find_place(TARGET, 50, 20)
    assert place == ABOVE
    return price


def test_the_prices_of_a_place_add_up():
    """They are for its distance, its stem, what it covers, and the card on which it stands."""
    dot = Rect("dot", 280, 160, 1, 1, fill="bad")
    card = Rect("card", 200, 50, 200, 126, stroke="ink")
    crossing = price_above(Line("edge", 200, 176, 400, 176)) - 10
    assert crossing > 0
    assert price_above(dot) == pytest.approx(10 + 50 + 1.2)
    assert price_above(card) == 10 + crossing + 90
    assert price_above(dot, card) == pytest.approx(price_above(card) + 50 + 1.2)


def test_a_note_covers_neither_a_text_nor_an_icon():
    """It may cover a bar."""
    shapes = Label("text", 300, 160, "x"), Icon("icon", 300, 160, "bolt")
    assert not any(make_room(shape).can_write(ABOVE) for shape in shapes)
    assert make_room(Rect("bar", *ABOVE, fill="bad")).can_write(ABOVE)


@pytest.mark.parametrize(
    ("above", "place"),
    [(Box(300, 80, 0, 0), (329, 70, 50, 20)), (Box(0, 80, 600, 0), (410, 238, 50, 20))],
)
def test_a_note_moves_along_a_side_before_it_moves_away(above, place):
    """Texts take the middle of each side. It prefers the right, or the bottom."""
    room = make_room()
    for text in (above, Box(420, 200, 0, 0), Box(180, 200, 0, 0), Box(300, 320, 0, 0)):
        room.reserve(text)
    price, box = room.find_place(Box(200, 100, 200, 200), 50, 20)
    assert box == pytest.approx(place)
    assert price == pytest.approx(10 + 0.4 * (8 + 10 / 2))


@pytest.mark.parametrize(("other_y", "y"), [(163, 210), (150, 170)])
def test_the_text_of_an_arrow_is_nearer_to_it_than_to_another_arrow(other_y, y):
    """Otherwise, it goes to the other side. The other arrow is the longer one."""
    room = make_room()
    room.take_arrow(sample_line((0, other_y), (600, other_y)))
    room.take_arrow(sample_line((252, 200), (348, 200)))
    assert room.find_place(Box(300, 200, 0, 0), 50, 20)[1] == (275, y, 50, 20)


def test_an_arrow_pays_for_each_point_on_the_card_of_something_else():
    """The card of either end is free."""
    room = make_room(Rect("card", 0, 0, 99, 99, stroke="ink"))
    points = [(50, 50), (99, 99), (100, 99)]
    assert room.price_trespass(points, [TARGET, ABOVE]) == 2 * 2
    assert room.price_trespass(points, [TARGET, Box(9, 9, 9, 9)]) == 0


def test_the_grid_continues_above_the_paper():
    """A note may stand there."""
    room = make_room()
    room.reserve(Box(0, -5, 1, 1))
    assert [y for y in range(-9, 9) if not room.is_free((0, y))] == [-6, -5, -4]


def test_a_line_takes_only_the_cells_that_it_runs_through():
    """An arrow of a note also takes those within 4 px."""
    room = make_room(Line("slope", 2, 2, 3.5, 3.5))
    cells = [(x, y) for x in range(0, 12, 3) for y in range(0, 12, 3)]
    assert [cell for cell in cells if not room.is_free(cell)] == [(0, 0), (3, 3)]
    room.take_arrow([(31, 31)])
    assert [y for y in range(20, 50) if not room.can_write(Box(31, y, 0, 0))] == [*range(27, 36)]
