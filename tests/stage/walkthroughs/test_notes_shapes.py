"""How a note fits its shapes to the picture around its targets."""

import math
from dataclasses import replace
from itertools import pairwise

import pytest
from support.tiny_film import draw_server

from k8sedu import Say, Words
from k8sedu.stage import Circle, Label, Line, Path, Rect, Scene
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import holds, list_footprints, overlap
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.zoom import zoom_of
from k8sedu.stage.walkthroughs.directions import Note, Reader, Target
from k8sedu.stage.walkthroughs.names import Name, Picture
from k8sedu.stage.walkthroughs.notes import Neighbors, Placements, describe_note, draw_notes
from k8sedu.stage.walkthroughs.places import Place

PARTS = Parts({"servers": "node"}, things={r"thing/(\w+)": "thing/{}"})
AXIS = TimeAxis(0, 400_000, left=100, right=500, top=200, bottom=300)
"""One px is one ms."""
NOW_US = 300_000
SERVERS = (*draw_server("n1", 100, 100), *draw_server("n2", 400, 100))
HERE = Words("here", "here")


class Sketch:
    """Some notes on a scene of a few shapes."""

    def __init__(self, notes, *shapes, earlier=None, **fields):
        self.scene = Scene(shapes=shapes, **fields)
        picture = Picture(self.scene, PARTS, NOW_US)
        if isinstance(notes, dict):
            reader = Reader(lambda: [picture], PARTS, Place(0, NOW_US))
            notes = list(reader.read_notes(Say("So.", note=notes)))
        neighbors = Neighbors(earlier.placements if earlier else Placements(), [])
        note_shapes, self.view, self.placements = draw_notes(picture, notes, neighbors)
        self.marks = list_footprints(tuple(note_shapes), NOW_US)
        self.lines = [mark for mark in self.marks if mark.text]

    def list_marks(self, ending):
        """Return one kind of shape, in the order of the notes."""
        return [mark for mark in self.marks if mark.shape.id.endswith(f"/{ending}")]

    def __getitem__(self, ending):
        (mark,) = self.list_marks(ending)
        return mark


@pytest.mark.parametrize(
    ("targets", "kind", "axis", "text"),
    [
        ([Target(Name("a")), Target(Name("b"))], "arrow", AXIS, "a → b: here"),
        ([Target(time_us=5000)], "label", None, "5 ms: here"),
        ([Target(time_us=500_000)], "label", AXIS, "500 ms: here"),
    ],
)
def test_a_note_whose_target_this_form_omits_stands_at_the_bottom(targets, kind, axis, text):
    """It is centered, and names its target."""
    sketch = Sketch([Note("key", HERE, tuple(targets), kind)], axis=axis)
    box = sketch["box"].box
    assert sketch["text/0"].text.en == text
    assert sketch.view == (0, 0, sketch.scene.width, sketch.scene.height)
    assert (box.middle, box.y + box.h) == pytest.approx((sketch.view.middle, sketch.view.h - 10))


def test_a_note_without_a_text_is_described_by_its_target():
    """A screen reader gets no empty fact."""
    assert describe_note(Note("n1", Words("", ""), (Target(Name("n1")),))).facts == ()


@pytest.mark.parametrize("viewport", [Box(0, 0, 200, 90), Box(0, 0, 90, 200)])
def test_a_note_widens_the_view_where_the_paper_has_room(viewport):
    """It rather covers a line than shrinks the picture."""
    shapes = [Rect("cell", *viewport, stroke="ink"), Label("cell/name", 45, 45, "x")]
    if viewport.w > viewport.h:
        shapes += [Rect(f"bar/{y}", -99, y, 400, 60, fill="bad") for y in (-62, 92)]
    sketch = Sketch({"x": "here"}, *shapes, viewport=viewport, width=400, height=400)
    assert holds(sketch.view, sketch["box"].box)
    assert zoom_of(replace(sketch.scene, viewport=sketch.view)).scale > 1.9


def test_the_view_widens_for_a_frame():
    """Its target is in the corner of the paper."""
    sketch = Sketch({"n1": ""}, *draw_server("n1", 30, 20))
    assert holds(sketch.view, sketch["bracket"].box)


@pytest.mark.parametrize(("line_id", "is_covered"), [("axis/playhead", True), ("wire", False)])
def test_a_note_gives_way_to_any_line_but_the_playhead(line_id, is_covered):
    """It would otherwise never stand still."""
    sketch = Sketch({"n1": "here"}, *SERVERS, Line(line_id, 110, 0, 110, 75))
    assert holds(sketch["box"].box, Box(110, 60, 0, 0)) == is_covered


@pytest.mark.parametrize(("sizes", "size"), [([9], 13), ([10, 18, 30], 18)])
def test_a_note_has_the_usual_letters_of_its_picture(sizes, size):
    """They are never smaller than the smallest that can be read."""
    labels = (Label(f"text/{one}", 9 * one, 200, f"x{one}", size=one) for one in sizes)
    assert Sketch({f"x{sizes[0]}": "here"}, *labels)["text/0"].shape.size == size


def test_lines_are_behind_the_boxes_of_notes_and_stems_are_thinnest():
    """An arrow is as bold as its head, and as the bracket of a period. A frame is between them."""
    notes = {"n1 -> n2": "", "n1": "here", "n2": "", "50ms, 90ms": ""}
    sketch = Sketch(notes, *SERVERS, axis=AXIS)
    stem, arrow, head, box, text = (
        sketch[end].shape for end in ("stem", "arrow", "head", "box", "0")
    )
    frame, period = (mark.shape for mark in sketch.list_marks("bracket"))
    assert arrow.layer == stem.layer < box.layer < text.layer
    assert box.width == stem.width < frame.width < arrow.width == head.width == period.width


@pytest.mark.parametrize(("kind", "fill"), [("label", "tint:yellow"), ("step", "paper")])
def test_only_a_note_of_the_author_is_yellow(kind, fill):
    """The label of a step looks like a part of the picture."""
    sketch = Sketch([Note("n1", HERE, (Target(Name("n1")),), kind)], *SERVERS)
    assert sketch["box"].shape.fill == fill


def test_two_notes_on_one_target_do_not_cover_each_other():
    """A server may be named in two spellings."""
    first, second = Sketch({"n2": "here", "N2": "there"}, *SERVERS).list_marks("box")
    assert not overlap(first.box, second.box)


@pytest.mark.parametrize(("key", "axis"), [("load @ 200ms", AXIS), ("load", AXIS), ("load", None)])
def test_a_note_on_a_step_of_a_curve_points_at_its_top(key, axis):
    """The curve has two heights at its middle."""
    curve = Path("load/curve", "M100,290L300,290L300,250L500,250", stroke="ink", label="load")
    _, end = Sketch({key: "here"}, curve, axis=axis)["stem"].segments[-1]
    assert end == pytest.approx((300, 250), abs=3.5)


def test_a_curve_reaches_a_time_although_its_outline_is_rounded():
    """Outlines have one decimal."""
    curve = Path("load/curve", "M100,290L133.3,210", stroke="ink", label="load")
    dot = Sketch({"load @ 33333us": ""}, curve, axis=AXIS)["dot"].shape
    assert dot.y == pytest.approx(210, abs=0.1)


@pytest.mark.parametrize("y", [AXIS.top, AXIS.bottom])
def test_a_row_is_named_by_its_leftmost_label(y):
    """It may be at either edge of the time axis."""
    labels = Label("peer", 400, 250, "client"), Label("row", 40, y, "client")
    assert Sketch({"client @ 50ms": ""}, *labels, axis=AXIS)["dot"].shape.y == y


def test_a_dot_moves_up_from_a_text():
    """It keeps its time, and its outline is thin enough to leave it dark."""
    labels = Label("row", 40, 250, "client"), Label("request", 150, 250, "put", size=14)
    dot = Sketch({"client @ 50ms": ""}, *labels, axis=AXIS)["dot"].shape
    assert (dot.x, dot.y + dot.r) == (150, 243)
    assert dot.width < dot.r / 2


@pytest.mark.parametrize("key", ["150ms", "140ms, 160ms"])
def test_a_note_on_a_time_goes_below_it_if_a_text_is_above(key):
    """Beside it, the note would seem to be about another time."""
    sketch = Sketch({key: "x"}, Label("remark", 250, 265, "a wide remark", size=30), axis=AXIS)
    assert sketch["box"].box.middle == pytest.approx(250)


def test_a_note_on_a_path_points_at_its_middle_stroke():
    """The path is found by its tooltip."""
    path = Path("wire", "M100,99L140,99L180,99L220,99L260,99L300,99", stroke="ink", label="cable")
    sketch = Sketch({"cable": "here"}, path)
    assert sketch["stem"].segments[-1][1] == (200, 99)
    assert sketch["box"].box.middle == pytest.approx(200)


def test_a_stem_joins_a_note_to_the_edge_of_a_circle():
    """The circle does not fill the corner of its bounds, where this note stands."""
    shapes = Circle("node", 30, 30, 30, stroke="ink"), Label("node/name", 30, 30, "n1")
    walls = Label("right", 90, 20, "wall", size=30), Label("below", 30, 80, "wall", size=30)
    sketch = Sketch({"n1": "here"}, *shapes, *walls)
    _, end = sketch["stem"].segments[-1]
    assert 28 < math.dist(end, (30, 30)) <= 31.1


@pytest.mark.parametrize(
    ("label_id", "is_alone", "means_box"),
    [
        ("detail", True, True),
        ("detail", False, False),
        ("pod/name", False, True),
        ("cell/title", False, True),
        ("cell/text", False, True),
        ("thing/x", False, True),
    ],
)
def test_a_label_stands_for_its_box_unless_it_is_one_of_several_details(
    label_id, is_alone, means_box
):
    """A name, a title, the main text and a thing are no details."""
    box = Rect("cell/box", 100, 100, 200, 80, stroke="ink")
    others = [] if is_alone else [Label("other", 250, 160, "y")]
    sketch = Sketch({"x": ""}, box, Label(label_id, 150, 130, "x"), *others)
    assert holds(sketch["bracket"].box, Box(100, 100, 200, 80)) == means_box


def test_a_name_and_a_moment_get_a_closed_frame():
    """Only a period has an open bracket."""
    assert len(Sketch({"n1, 50ms": ""}, *SERVERS, axis=AXIS)["bracket"].segments) == 4


@pytest.mark.parametrize(
    ("ids", "is_peer"),
    [
        ("node/a/name node/b/name node/c/name#c", True),
        ("node/a/name node/b/name node/c/role", False),
        ("node/a/name node/b/name disk/c/name", False),
        ("key/a key/b key/c", True),
        ("log/a/1 log/b/2 log/c/3", True),
        ("log/1/text log/2/text log/3/term", False),
    ],
)
def test_only_a_label_of_the_same_kind_splits_a_frame(ids, is_peer):
    """Its id differs only in a name or a number. One such label between the targets is enough."""
    first, second, between = ids.split()
    labels = (
        Label(first, 100, 100, "a"),
        Label(second, 300, 100, "b"),
        Label(between, 200, 100, "c"),
        Label(f"{first}#far", 500, 300, "d"),
    )
    assert len(Sketch({"a, b": ""}, *labels)["bracket"].segments) == (8 if is_peer else 4)


def test_a_second_label_with_the_name_of_a_target_splits_a_frame():
    """A name means only its first label."""
    labels = (Label(f"key/{x}", x, 100, text) for x, text in ((100, "a"), (300, "b"), (200, "a")))
    assert len(Sketch({"a, b": ""}, *labels)["bracket"].segments) == 8


def test_a_label_on_a_target_does_not_split_a_frame():
    """It is of the same kind, but belongs to that target."""
    sketch = Sketch({"n1, n2": ""}, *SERVERS, Label("node/disk/name", 115, 112, "d"))
    assert len(sketch["bracket"].segments) == 4


def test_a_frame_tightens_before_it_takes_in_a_neighbor():
    """The box of that neighbor has its center at the corner of the usual frame."""
    neighbor = (
        Rect("node/n3/box", 433, 123, 6, 6, stroke="ink"),
        Label("node/n3/name", 438, 128, ".", size=2),
    )
    assert Sketch({"n1, n2": ""}, *SERVERS, *neighbor)["bracket"].box == (68, 78, 364, 44)


@pytest.mark.parametrize(
    ("y", "size", "is_inside"),
    [
        (135, 10, True),
        (137, 10, False),
        (65, 10, True),
        (63, 10, False),
        (140, 22, True),
        (142, 24, False),
    ],
)
def test_a_frame_takes_in_a_short_label_that_it_would_touch(y, size, is_inside):
    """Such a label is within 5 px of the frame, and ends within two letters of it."""
    role = Label("role", 100, y, "x", size=size)
    frame = Sketch({"n1": ""}, *SERVERS, role)["bracket"].box
    assert holds(frame, list_footprints((role,), 0)[0].box) == is_inside


def test_an_arrow_keeps_its_route_until_a_text_interrupts_it():
    """It stays bent when the text in its way has left."""
    arrow = {"n1 -> n2": ""}
    remark = Label("remark", 250, 100, "x")
    straight = Sketch(arrow, *SERVERS)
    bent = Sketch(arrow, *SERVERS, remark, earlier=straight)
    assert straight["arrow"].box.h == 0 < bent["arrow"].box.h
    assert Sketch(arrow, *SERVERS, earlier=bent).marks == bent.marks


def test_opposite_arrows_are_straight_and_apart():
    """Each keeps to its own side of the line between the centers."""
    there, back = Sketch({"n1 -> n2": "", "n2 -> n1": ""}, *SERVERS).list_marks("arrow")
    assert (there.box.h, back.box.h) == (0, 0)
    assert 100 - there.box.y == back.box.y - 100 > 0


def test_the_text_of_an_interrupted_arrow_stands_at_its_longest_piece():
    """No curve gets around this text."""
    wall = [Label(f"wall/{y}", 330, y, "x", size=20) for y in range(-40, 260, 20)]
    sketch = Sketch({"n1 -> n2": "here"}, *SERVERS, *wall)
    assert sketch["box"].box.middle == pytest.approx((135 + 320) / 2, abs=4)


def test_a_detour_has_square_corners_and_frames_its_ends():
    """It goes around the rows of a table, and may stop short of its targets."""
    rows = [Label(f"row/{row}", 300, 100 + 13 * row, f"row {row}") for row in range(5)]
    sketch = Sketch({"row 0 -> row 4": ""}, *rows)
    assert all(x1 == x2 or y1 == y2 for (x1, y1), (x2, y2) in sketch["arrow"].segments)
    assert len(sketch["ends"].segments) == 8
    assert sketch["ends"].shape.width == sketch["arrow"].shape.width


@pytest.mark.parametrize(
    ("text", "width", "line_count"),
    [
        ("this server has waited longest", 600, 1),
        ("this server has waited longest", 150, 2),
        ("this server has waited longest and so it asks all others", 100, 3),
        ("it is up now", 70, 1),
    ],
)
def test_a_note_has_up_to_three_lines_where_one_has_no_room(text, width, line_count):
    """A short text is never wrapped. The lines are centered in their box."""
    sketch = Sketch({"n1": text}, *draw_server("n1", width / 2, 100), width=width)
    box = sketch["box"].box
    assert " ".join(line.text.en for line in sketch.lines) == text
    assert all(holds(box, line.box) for line in sketch.lines)
    offsets = [(line.box.level - box.level) / (1.3 * line.box.h) for line in sketch.lines]
    assert offsets == pytest.approx([row - (line_count - 1) / 2 for row in range(line_count)])


@pytest.mark.parametrize(("distance", "line_count"), [(20, 1), (55, 2)])
def test_a_note_rather_moves_a_little_than_takes_another_line(distance, line_count):
    """Two texts leave a gap above its target, in which only two lines fit."""
    target = Rect("cell", 0, 300, 600, 96, stroke="ink"), Label("cell/name", 300, 350, "x")
    walls = [
        Label(f"wall/{x}/{y}", x, y, "." * 60, size=10, anchor=anchor)
        for x, anchor in ((220, "end"), (380, "start"))
        for y in range(305 - distance, 300, 10)
    ]
    sketch = Sketch({"x": "this server has waited longest"}, *target, *walls, width=600, height=400)
    assert len(sketch.lines) == line_count


def test_a_frame_has_no_gaps_at_its_corners():
    """Each side begins where the one before ends."""
    sides = Sketch({"n1": ""}, *SERVERS)["bracket"].segments
    assert all(end == start for (_, end), (start, _) in pairwise(sides))


def test_a_curved_arrow_has_no_long_straight_stretch():
    """Its strokes are at most three cells long."""
    arrow = Sketch({"n1 -> n2": ""}, *SERVERS, Label("remark", 250, 100, "x"))["arrow"]
    assert max(math.dist(*stroke) for stroke in arrow.segments) < 9.1


def test_the_box_of_a_note_holds_its_widest_line():
    """The other line is much shorter."""
    sketch = Sketch({"n1": "the reconciliationloop"}, *draw_server("n1", 85, 100), width=170)
    assert len(sketch.lines) == 2
    assert all(holds(sketch["box"].box, line.box) for line in sketch.lines)


def test_a_text_keeps_off_the_frame_of_another_note():
    """That frame crosses its usual place, above its label."""
    sketch = Sketch({"tea": "hot", "n1, n2": ""}, *SERVERS, Label("value", 250, 157, "tea"))
    assert not overlap(sketch["box"].box, sketch["bracket"].box)


def test_a_text_keeps_its_distance_from_the_arrow_of_another_note():
    """Its usual place does not touch that arrow, but is only 4 px below it."""
    shapes = (*draw_server("n1", 100, 101), *draw_server("n2", 400, 101))
    sketch = Sketch({"tea": "hot", "n1 -> n2": ""}, *shapes, Label("value", 250, 145.45, "tea"))
    assert sketch["box"].box.y > 101 + 6
