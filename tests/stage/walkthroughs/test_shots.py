"""What each frame of a walkthrough says and shows, at its sentences and between them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from support.picture_laws import said
from support.tiny_film import draw_server, make_film, make_frame

from k8sedu import K8sEduError, Say
from k8sedu.stage import Label, StateRow, walk_through
from k8sedu.stage.scenes.parts import Parts

SHAPES = (
    *draw_server("n1", 100, 100),
    *draw_server("n2", 300, 100),
    Label("value", 200, 200, "tea"),
)
PARTS = Parts({"servers": "node", "values": "value"})


def walk(*sentences, pace="time"):
    frames = (make_frame(time_ms, shapes=SHAPES) for time_ms in range(0, 200, 10))
    return walk_through(make_film(*frames, parts=PARTS, pace=pace), sentences).frames


def list_labels(frames):
    return [" ".join(sorted(said(frame).values())) for frame in frames]


def test_the_way_to_a_sentence_has_its_words_and_parts():
    """Time moves on from the earlier sentence, and only the sentences are key frames."""
    frames = walk(Say("A", at=5), Say("B", at=30, show="values", answer=True), Say("C"))
    assert [frame.time_us // 1000 for frame in frames] == [5, 5, 10, 20, 30, 30]
    assert [frame.scene.caption.en for frame in frames] == [*"ABBBBC"]
    assert [step for step, frame in enumerate(frames) if frame.is_key] == [0, 4, 5]
    assert [step for step, frame in enumerate(frames) if frame.is_answer] == [4]
    assert list_labels(frames) == ["n1 n2", *["n1 n2 tea"] * 5]


@pytest.mark.parametrize(("at", "way"), [(25, [10, 20]), (110, [10, 30, 50, 70, 90])])
def test_a_long_way_of_single_steps_is_thinned_out(at, way):
    """More than eight would only flicker."""
    frames = walk("A", Say("B", at=at), pace="step")
    assert [frame.time_us // 1000 for frame in frames] == [0, *way, at]


@pytest.mark.parametrize(
    ("directions", "labels"),
    [
        ([{"show": "values"}, {}, {"show": "all"}], ["tea", "tea", "n1 n2 tea"]),
        ([{}, {"hide": "values"}, {"show": "values"}], ["n1 n2 tea", "n1 n2", "n1 n2 tea"]),
        ([{}, {"show": "n2"}], ["n1 tea", "n1 n2 tea"]),
        ([{"focus": "n2"}, {"show": "n2"}], ["n1 n2 tea", "n1 n2 tea"]),
        (
            [{"hide": "n1"}, {"hide": "n2"}, {"show": "n1"}, {"show": "all"}],
            ["n2 tea", "tea", "n1 tea", "n1 n2 tea"],
        ),
    ],
)
def test_parts_and_labels_wait_for_their_sentence(directions, labels):
    """They stay until one hides them."""
    assert list_labels(walk(*(Say("So.", **options) for options in directions))) == labels


@pytest.mark.parametrize(
    ("options", "labels"),
    [
        ({}, "hot n1 n2 tea"),
        ({"hide": "hot"}, "n1 n2 tea"),
        ({"hide": "tea"}, "n1 n2"),
        ({"note": {"tea": "cold"}}, "cold n1 n2 tea"),
        ({"hide": "all", "show": "values"}, "tea"),
    ],
)
def test_a_kept_note_stays_until_it_is_hidden_or_replaced(options, labels):
    """It also leaves with its target."""
    frames = walk(Say("A", show="all", note={"tea": "hot"}, keep=True), Say("B", **options))
    assert list_labels(frames) == ["hot n1 n2 tea", labels]


def test_the_way_has_only_the_notes_and_the_focus_that_stay():
    """A new note appears with its sentence, and a hidden label leaves at once."""
    frames = walk(
        Say("A", note={"tea": "hot"}, keep=True, focus="n1"),
        Say("B", at=10, note={"n1": "up"}, hide="n2", focus="n1"),
        Say("C", at=20, focus="tea"),
    )
    assert list_labels(frames[1:]) == ["hot n1 tea", "hot n1 tea up", "hot n1 tea", "hot n1 tea"]
    dimmed = [{shape.id for shape in frame.scene.shapes if shape.opacity != 1} for frame in frames]
    assert dimmed[1:] == [{"value"}, {"value"}, set(), {"node/n1/box", "node/n1/name"}]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"show": "servers", "focus": "tea"}, "add show='values'$"),
        ({"show": "servers, tea"}, "add show='values'$"),
        ({"hide": "tea", "focus": "tea"}, "add show='tea'$"),
        ({"focus": "coffee"}, "expected one of servers, values, n1, n2, tea$"),
        ({"note": "n1"}, "expected names with texts"),
        ({"note": {"n1 -> n1": ""}}, "two different ends"),
        ({"note": {"n1 -> n2 -> tea": ""}}, "two different ends"),
        ({"note": {"servers -> n1": ""}}, "has no direction"),
        ({"note": {"5ms": "x"}}, "needs a time axis"),
    ],
)
def test_a_wrong_direction_says_what_to_do(options, message):
    """It is refused before anything is drawn."""
    with pytest.raises(K8sEduError, match=message):
        walk(Say("So.", **options))


def test_focus_and_notes_are_added_to_the_description():
    """A focus can have both parts and labels. Kept notes are described on the way, too."""
    film = make_film(make_frame(0, shapes=SHAPES), parts=PARTS, end_us=10_000)
    film = film.with_scenes(
        lambda _, scene: replace(scene, description=(StateRow("All is well", ()),))
    )
    sentences = [Say("A", focus="values, n1", note={"n1, n2": "two"}, keep=True), Say("B", at=10)]
    first, way, _ = (
        [row.text.en for row in frame.scene.description]
        for frame in walk_through(film, sentences).frames
    )
    assert first == ["All is well", "Highlighted: n1", "Note on n1, n2: two"]
    assert way == ["All is well", "Note on n1, n2: two"]


def test_only_a_picture_with_parts_is_zoomed():
    """The view is centered on what is shown."""
    (frame,) = walk(Say("So.", show="servers"))
    assert frame.scene.viewport.w < frame.scene.width
    assert frame.scene.viewport.middle == pytest.approx(200, abs=1)
    assert (
        walk_through(make_film(make_frame(0, shapes=SHAPES)), ["So."]).frames[0].scene.viewport
        is None
    )


def test_a_part_without_shapes_is_reported():
    """Its author has probably missed the moment."""
    film = make_film(make_frame(0, shapes=SHAPES[:2]), parts=PARTS)
    with pytest.warns(UserWarning, match="'B' shows values, but the picture has none"):
        list(walk_through(film, ["A", Say("B", show="values")]).frames)


def test_a_label_need_not_be_in_every_form():
    """A phone has no room for this one."""
    film = make_film(make_frame(0, shapes=SHAPES), phone=[make_frame(0, shapes=SHAPES[:2])])
    assert list_labels(walk_through(film, ["A", Say("B", show="tea")]).frames) == [
        "n1 n2",
        "n1 n2 tea",
    ]


def test_a_misspelled_part_is_not_taken_for_a_word_of_a_label():
    """The sentence would silently show nothing new."""
    film = make_film(make_frame(0, shapes=[Label("value", 99, 99, "one server")]), parts=PARTS)
    with pytest.raises(K8sEduError, match="no part 'server'"):
        walk_through(film, [Say("So.", show="server")])


def test_an_arrow_to_a_part_means_all_of_it():
    """It has a direction although the first of its labels is between the servers."""
    shapes = (
        Label("value/first", 200, 100, "milk"),
        *SHAPES[:4],
        Label("value/last", 200, 350, "tea"),
    )
    film = make_film(make_frame(0, shapes=shapes), parts=PARTS)
    (frame,) = walk_through(film, [Say("So.", note={"servers -> values": ""})]).frames
    assert frame.scene.description[-1].text.en == "Arrow from servers to values"
