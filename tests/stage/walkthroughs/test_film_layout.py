"""What stays in its place from one sentence to the next, and what each form gets."""

from dataclasses import replace

import pytest
from support.picture_laws import said
from support.tiny_film import draw_server, make_film, make_frame

from k8sedu import K8sEduError, Say
from k8sedu.stage import Document, Frame, Label, Rect, StateRow, Token, walk_through
from k8sedu.stage.animation.document import FramesOnDemand
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.forms import PAGE, SLIDE
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.parts import Parts

PARTS = Parts({"servers": "node", "values": "value", "messages": "message"}, fleeting="messages")
SERVERS = (*draw_server("n1", 100, 100), *draw_server("n2", 400, 100))
TEA = Label("value", 250, 127, "tea")


def change_scenes(film, **fields):
    return film.with_scenes(lambda _, scene: replace(scene, **fields))


def locate_note(*sentences, shapes=(*SERVERS, TEA)):
    """Return the place of the note "hot" in each frame that has it."""
    frames = walk_through(make_film(make_frame(0, shapes=shapes)), sentences).frames
    notes = ((frame, own) for frame in frames for own, text in said(frame).items() if text == "hot")
    return [(frame.scene.find(own).x, frame.scene.find(own).y) for frame, own in notes]


def make_view(shapes_by_form, parts=PARTS):
    """Return an animation whose view can draw each form, and writes the form's name on it."""

    def draw(form):
        shapes = (*shapes_by_form[form.name], Label("form", 50, 200, form.name))
        return Frame(0, "", "", form.scene(shapes))

    frames = FramesOnDemand([0], lambda _: draw(PAGE), lambda staging, _: draw(staging.form))
    return Document(title="Tiny", frames=frames, parts=parts)


@pytest.mark.parametrize("other_notes", [{}, {"n1": "up"}])
def test_a_kept_note_stays_when_a_better_place_becomes_free(other_notes):
    """A label above its target has pushed it aside."""
    shapes = (*SERVERS, TEA, Label("remark", 250, 100, "in the way"))
    before, after = locate_note(
        "A",
        Say("B", note={"tea": "hot"}, keep=True),
        Say("C", hide="in the way", note=other_notes),
        shapes=shapes,
    )
    assert before == after
    assert [after] != locate_note(Say("A", note={"tea": "hot"}))


@pytest.mark.parametrize("keep", [True, False])
def test_only_a_kept_note_leaves_room_for_a_later_arrow(keep):
    """The arrow crosses its usual place."""
    first = Say("A", note={"tea": "hot"}, keep=keep)
    places = locate_note(first, Say("B", note={"n1 -> n2": ""}), "C")
    assert len(set(places)) == 1
    assert (places[:1] != locate_note(first)) == keep


@pytest.mark.parametrize(
    ("page", "slide", "options", "form"),
    [
        ([TEA], [], {}, "slide"),
        ([TEA], [], {"focus": "n1"}, "slide"),
        ([TEA], [], {"focus": "servers"}, "slide"),
        ([TEA], [], {"focus": "tea"}, "page"),
        ([TEA], [], {"note": {"tea": "hot"}}, "page"),
        ([TEA], [], {"focus": "values"}, "page"),
        ([TEA], [], {"focus": "servers, tea"}, "page"),
        ([Label("remark", 9, 9, "milk")], [TEA], {"focus": "values, milk"}, "slide"),
    ],
)
def test_a_slide_gets_the_layout_of_the_page_if_that_has_more_of_its_names(
    page, slide, options, form
):
    """It keeps the size of a slide."""
    film = make_view({"page": (*SERVERS, *page), "slide": (*SERVERS, *slide), "phone": ()})
    (frame,) = walk_through(film, [Say("So.", **options)]).lecture.frames
    assert said(frame)["form"] == form
    assert (frame.scene.width, frame.scene.height) == (SLIDE.width, SLIDE.height)


def test_a_picture_without_a_layout_for_slides_fills_one():
    """That leaves no room for a card. A picture with parts keeps its zoom."""
    film = make_film(make_frame(0, shapes=(*SERVERS, TEA)))
    for picture in (film, make_view({"page": SERVERS}, Parts())):
        scene = walk_through(picture, ["So."]).lecture.frames[0].scene
        assert scene.viewport == (0, 0, scene.width, scene.height)
    assert walk_through(change_scenes(film, card_width=99), ["So."]).lecture is None
    talk = walk_through(replace(film, parts=PARTS), [Say("So.", show="values")])
    assert talk.lecture.frames[0] == talk.frames[0]


def test_a_phone_gets_its_own_frames():
    """The page does not."""
    film = make_film(make_frame(0, shapes=[TEA]), phone=[make_frame(0, shapes=SERVERS)])
    talk = walk_through(film, ["So."])
    assert list(said(talk.frames[0]).values()) == ["tea"]
    assert list(said(talk.phone[0]).values()) == ["n1", "n2"]


def test_a_walkthrough_has_its_title_and_no_stages():
    """A headline of the picture replaces the title if a sentence shows it."""
    film = change_scenes(make_film(0), title="News", stages=("a", "b"), stage=1)
    talk = walk_through(film, ["A", Say("B", show="title")], title="Talk")
    scenes = [frame.scene for frame in talk.frames]
    assert [scene.title for scene in scenes] == ["Talk", "News"]
    assert {(scene.stages, scene.stage) for scene in scenes} == {((), 0)}
    assert (talk.title, walk_through(film, ["A"]).title) == ("Talk", "Tiny")
    assert (talk.is_walkthrough, talk.spotlight) == (True, False)


def test_a_whole_picture_has_its_paper_and_a_time_axis_its_width():
    """So a time keeps its place when parts come and go."""
    film = make_film(make_frame(0, shapes=(*SERVERS, TEA)), parts=PARTS)
    film = change_scenes(film, axis=TimeAxis(0, 9, 100, 400, 0, 200))
    frames = walk_through(film, [Say("A", show="values"), Say("B", show="all")]).frames
    part, whole = (frame.scene for frame in frames)
    assert whole.viewport == (0, 0, whole.width, whole.height)
    assert (part.viewport.x, part.viewport.w) == (0, whole.width)
    assert part.viewport.h < whole.height


@pytest.mark.filterwarnings("ignore:the sentence .* but the picture has none")
@pytest.mark.parametrize(
    ("first_shapes", "hide", "keeps_room"),
    [
        ([Rect("value", 0, 0, 9, 9)], (), True),
        ([Rect("value", 0, 0, 9, 9)], "values", False),
        ([], (), False),
    ],
)
def test_the_view_narrows_only_when_a_part_leaves(first_shapes, hide, keeps_room):
    """A shape that vanishes keeps its room. An empty picture has none to keep."""
    film = make_film(make_frame(0, shapes=first_shapes), 1, make_frame(2, shapes=SERVERS))
    film = replace(film, parts=PARTS, pace="step")
    sentences = [Say("A", show="values"), Say("B", at=1), Say("C", at=2, show="servers", hide=hide)]
    area = walk_through(film, sentences).frames[-1].scene.viewport
    assert (area.y == 0) == keeps_room
    assert 120 < area.y + area.h < 140


def test_a_low_picture_gets_a_higher_paper_for_its_notes():
    """They would otherwise shrink it. All sentences have the same paper."""
    film = make_film(make_frame(0, shapes=SERVERS), parts=PARTS)
    first = Say("A", show="servers")
    (plain,) = walk_through(film, [first]).frames
    before, noted = walk_through(film, [first, Say("B", note={"n1": "up"})]).frames
    scale = plain.scene.width / plain.scene.viewport.w
    assert plain.scene.height == pytest.approx(scale * plain.scene.viewport.h, abs=1)
    assert plain.scene.height < before.scene.height == noted.scene.height


@pytest.mark.parametrize(
    ("at", "options", "has_arrow", "rows"),
    [
        (2, {}, True, []),
        (2, {"focus": "messages"}, True, []),
        (9, {}, False, []),
        (9, {"focus": "messages"}, True, ["Last messages sent: vote"]),
    ],
)
def test_a_message_gets_an_arrow_only_while_the_picture_waits(at, options, has_arrow, rows):
    """After its arrival, it gets one if the sentence is about messages."""
    flight = Ramp(1000, 5000, 100, 200)
    vote = Token("message", flight, flight, fill="ink", label="vote")
    film = make_film(0, make_frame(1, shapes=[vote]), 9, parts=PARTS)
    film = change_scenes(film, description=(StateRow("All is well"),))
    *way, last = walk_through(film, ["A", Say("B", at=at, **options)]).frames
    assert not any(shape.id == "message/trail" for frame in way for shape in frame.scene.shapes)
    assert any(shape.id == "message/trail" for shape in last.scene.shapes) == has_arrow
    assert [row.text.en for row in last.scene.description if "vote" in row.text.en] == rows


def test_a_view_is_asked_only_for_the_visible_parts_that_it_arranges():
    """It would otherwise leave room for a hidden one."""
    stagings = []
    frame = make_frame(0, shapes=(*SERVERS, TEA))
    frames = FramesOnDemand([0], lambda _: frame, lambda asked, _: stagings.append(asked) or frame)
    parts = replace(PARTS, arranged=frozenset({"values", "messages"}))
    film = Document(title="Tiny", frames=frames, parts=parts)
    list(walk_through(film, [Say("So.", show="servers, values")]).frames)
    assert {staging.parts for staging in stagings} == {frozenset({"values"})}


def test_a_still_picture_is_refused_with_the_function_that_takes_one():
    """`walk_through` needs an animation."""
    with pytest.raises(K8sEduError, match=r"got a Scene, .* stage\.walkthrough"):
        walk_through(make_frame(0).scene, ["So."])


def test_an_arrow_for_which_room_is_left_waits_for_its_sentence():
    """It could give an answer away."""
    sentences = [Say("A", note={"tea": "hot"}, keep=True), Say("B", note={"n1 -> n2": ""})]
    frames = walk_through(make_film(make_frame(0, shapes=(*SERVERS, TEA))), sentences).frames
    heads = [sum(shape.id.endswith("/head") for shape in frame.scene.shapes) for frame in frames]
    assert heads == [0, 1]
