"""Labels, brackets and arrows are attached to what they name."""

import pytest
from support.tiny_film import draw_server, make_film

from k8sedu import K8sEduError, Say, stage
from k8sedu.stage import Frame, Label, Line, Scene, walk_through
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.footprints import list_footprints

SHAPES = (
    *draw_server("n1", 100, 100),
    *draw_server("n2", 250, 100),
    *draw_server("n3", 400, 100),
    Label("row", 40, 230, "client"),
    Label("legend", 40, 280, "load"),
    Line("load/curve", 100, 290, 500, 250, label="load"),
    Line("wire", 520, 60, 560, 100, label="cable"),
)
AXIS = TimeAxis(0, 400_000, left=100, right=500, top=200, bottom=300)
"""One px is one ms."""
FILM = make_film(Frame(0, "", "", Scene(shapes=SHAPES, axis=AXIS, card_width=0)), end_us=400_000)


def draw_note(target, text="here", film=FILM):
    """Return the shapes of a note by the ends of their ids."""
    (frame,) = walk_through(film, [Say("So.", at=150, note={target: text})]).frames
    marks = list_footprints(frame.scene.shapes, frame.time_us)
    return {
        mark.shape.id.split("/", 2)[2]: mark for mark in marks if mark.shape.id.startswith("pen/")
    }


def test_a_label_stands_above_the_box_of_its_target():
    """Its text is centered with a padding of 6 px, and a stem joins both boxes."""
    note = draw_note("n2")
    box = note["box"].box
    text = note["text/0"].box
    assert (box.middle, box.y + box.h) == pytest.approx((250, 69))
    assert (text.middle, text.level) == pytest.approx((box.middle, box.level))
    assert (box.w, box.h) == pytest.approx((text.w + 12, 1.3 * text.h + 6))
    assert note["stem"].segments[-1][1] == (250, 79)


def test_a_long_note_is_wrapped_around_the_middle_of_its_box():
    """On one line, it would leave the paper."""
    text = "this server has waited longest and so it asks all others"
    scene = Scene(shapes=draw_server("n1", 100, 100), width=200, card_width=0)
    note = draw_note("n1", text, make_film(Frame(150_000, "", "", scene)))
    lines = [mark for mark in note.values() if mark.text]
    assert " ".join(line.text.en for line in lines) == text
    assert lines[1].box.y - lines[0].box.y == pytest.approx(1.3 * lines[0].box.h)
    assert (lines[0].box.level + lines[-1].box.level) / 2 == pytest.approx(note["box"].box.level)


@pytest.mark.parametrize(
    ("target", "box", "sides"),
    [
        ("n1", (64, 74, 72, 52), 4),
        ("n1, n2", (64, 74, 222, 52), 4),
        ("n1, n3", (64, 74, 372, 52), 8),
        ("50ms, 120ms", (150, 287, 70, 13), 3),
    ],
)
def test_a_bracket_encloses_only_its_targets(target, box, sides):
    """With another server between them, each gets its own frame."""
    (bracket,) = draw_note(target, "").values()
    assert (bracket.box, len(bracket.segments)) == (box, sides)


@pytest.mark.parametrize(
    ("target", "point"),
    [
        ("now", (250, 300)),
        ("50ms", (150, 300)),
        ("client @ 50ms", (150, 230)),
        ("load @ 100ms", (200, 280)),
    ],
)
def test_a_moment_gets_a_dot_on_the_axis_a_row_or_a_curve(target, point):
    """The note stands above it."""
    note = draw_note(target)
    assert (note["dot"].shape.x, note["dot"].shape.y) == pytest.approx(point)
    assert note["box"].box.middle == pytest.approx(point[0])


@pytest.mark.parametrize(("target", "point"), [("cable", (540, 80)), ("load", (250, 275))])
def test_a_note_on_a_line_points_at_its_middle(target, point):
    """On a curve, it points no further than the present."""
    assert draw_note(target)["stem"].segments[-1][1] == point


def test_an_arrow_points_at_its_second_name():
    """Its text stands at its middle."""
    note = draw_note("n2 -> n1")
    head = note["head"].shape
    assert head.arrow
    assert 130 < head.x2 < head.x1 < 142
    assert note["arrow"].box == pytest.approx((136, 100, 78, 0))
    assert note["box"].box.middle == pytest.approx(175)


def test_a_moment_must_be_on_the_axis():
    """The error names its ends."""
    with pytest.raises(K8sEduError, match=r"outside the time axis, from 0 .* to 400 ms"):
        draw_note("1s")


def test_a_note_names_a_target_that_it_cannot_point_at():
    """This server has no row on the time axis, so the note stands by itself."""
    note = draw_note("n1 @ 50ms")
    assert list(note) == ["box", "text/0"]
    assert note["text/0"].text.en == "n1 at 50 ms: here"


def test_a_curve_includes_both_of_its_ends():
    """A dot there is on the curve, and not in the row of its legend."""
    assert [draw_note(f"load @ {time}")["dot"].shape.y for time in ("0ms", "400ms")] == [290, 250]


@pytest.mark.parametrize(("target", "y"), [("n1 -> n2", 125), ("n1, n2", 158)])
def test_a_text_keeps_off_the_lines_of_other_notes(target, y):
    """They cross its usual place, above its label."""
    scene = Scene(
        shapes=(
            *draw_server("n1", 100, 100),
            *draw_server("n2", 400, 100),
            Label("value", 250, y, "tea"),
        ),
        card_width=0,
    )
    (frame,) = walk_through(
        make_film(Frame(0, "", "", scene)), [Say("So.", note={"tea": "hot", target: ""})]
    ).frames
    (text,) = (
        mark
        for mark in list_footprints(frame.scene.shapes, 0)
        if mark.text and mark.text.en == "hot"
    )
    assert text.box.level == pytest.approx(y)


def test_without_a_time_axis_a_note_on_a_name_now_points_at_the_name() -> None:
    """Programs for a view that had a time axis keep working when it loses that axis."""
    scene = Scene(shapes=(Label("name", 200, 100, "n1"),))
    stills = {
        stage.walkthrough(scene, [Say("Look.", note={key: "leader"})]).still()
        for key in ("n1", "n1@now")
    }
    assert len(stills) == 1
