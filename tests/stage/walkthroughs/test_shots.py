"""What each frame of a walkthrough says and shows, at its sentences and between them."""

from dataclasses import replace

import pytest
from support.picture_laws import said
from support.tiny_film import draw_server, make_film, make_frame

from k8sedu import K8sEduError, Say, limits
from k8sedu.stage import Frame, Label, Scene, StateRow, walk_through
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.walkthroughs.places import Place
from k8sedu.stage.walkthroughs.script import make_cue
from k8sedu.stage.walkthroughs.shots import plan_shots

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


def plan(*sentences, shapes=SHAPES, phone=SHAPES, parts=PARTS, cue=None):
    """Return the shots of sentences at one moment."""
    forms = {"page": shapes, "slide": shapes, "phone": phone}
    frames = {name: [make_frame(0, shapes=forms[name])] for name in forms}
    film = make_film(*frames["page"], parts=parts)
    places = [Place(0, 0, cue=cue)] * len(sentences)
    return list(plan_shots(film, sentences, places, lambda form, _: frames[form.name]))


def list_hidden(shots):
    return [" ".join(name.text for name in shot.hidden) for shot in shots]


@pytest.mark.parametrize(
    ("show", "has_title"), [("all", False), ("title", True), ("all, title", True)]
)
def test_the_title_must_be_asked_for_by_name(show, has_title):
    """A headline would compete with the sentence."""
    (shot,) = plan(Say("So.", show=show))
    assert ("title" in shot.visible) == has_title


def test_a_part_is_there_from_the_start_if_it_is_first_hidden():
    """Other sentences may stand between its `hide` and its `show`."""
    first, *_ = plan(Say("A"), Say("B", hide="values"), Say("C"), Say("D", show="values"))
    assert "values" in first.visible


def test_a_sentence_knows_the_next_later_moment():
    """A sentence at the same moment has the same step."""
    film = make_film(0)
    places = [Place(0, time_us) for time_us in (0, 0, 5)]
    shots = plan_shots(film, [Say("So.")] * 3, places, lambda *_: film.frames)
    assert [shot.next_us for shot in shots if shot.is_sentence] == [5, 5, None]


@pytest.mark.parametrize("hide", ["servers", "all, servers"])
def test_a_part_stays_dismissed_while_another_can_do_without_it(hide):
    """The values are usually drawn on the servers."""
    parts = replace(PARTS, needs={"values": "servers"}, detachable={"values": ""})
    *_, last = plan(
        Say("A", show="servers"), Say("B", hide=hide), Say("C", show="values"), parts=parts
    )
    assert last.visible == {"values"}


def test_an_error_blames_no_hidden_part_that_the_missing_one_can_do_without():
    """The values can also be drawn on the timeline."""
    ids = {**PARTS.ids, "timeline": "axis"}
    parts = Parts(ids, needs={"values": "servers"}, detachable={"values": "timeline"})
    with pytest.raises(K8sEduError, match=r"add show='values'$"):
        plan(Say("So.", show="timeline", hide="servers", focus="values"), parts=parts)
    with pytest.raises(K8sEduError, match=r"hide='servers' also hides values$"):
        plan(Say("So.", show="servers", hide="servers", focus="values"), parts=parts)


@pytest.mark.parametrize(
    ("hide", "notes", "hidden"),
    [
        ("tea, n2", ["tea, n2 and values", "up", "up again"], ""),
        ("again", ["tea, n2", "tea, n2 and values", "up"], ""),
        ("up", ["tea, n2", "tea, n2 and values", "up again"], ""),
        ("n2", ["tea, n2", "tea, n2 and values", "up", "up again"], "n2"),
        ("values", ["tea, n2", "tea, n2 and values", "up", "up again"], ""),
    ],
)
def test_hide_means_a_whole_note_then_a_part_or_label_and_last_words_of_a_note(hide, notes, hidden):
    """The text of a note may have commas."""
    texts = {"n1": "tea, n2", "N1": "tea, n2 and values", "n1@now": "up", "N1@now": "up again"}
    _, shot = plan(Say("A", note=texts, keep=True), Say("B", hide=hide))
    assert [note.text.en for note in shot.notes] == notes
    assert list_hidden([shot]) == [hidden]


@pytest.mark.parametrize(
    ("directions", "hidden"),
    [
        ([{}, {"hide": "n1"}, {"hide": "n2"}, {"show": "N1"}], ["", "n1", "n1 n2", "n2"]),
        ([{"hide": "green tea"}, {"show": "green"}], ["green tea", ""]),
        ([{}, {"show": "green"}], ["green", ""]),
        ([{}, {"show": "server"}], ["server", ""]),
        ([{}, {"show": "n1"}, {"show": "n1"}], ["n1", "", ""]),
        ([{"hide": "n1"}, {"hide": "crash"}, {"show": "crash"}], ["n1", "n1 crash", "n1"]),
    ],
)
def test_a_label_is_hidden_until_its_first_show_or_from_its_hide(directions, hidden):
    """Any of its names shows it again. The cue of a step can be hidden, too."""
    shapes = (*SHAPES, Label("drink", 9, 300, "green tea"), Label("kind", 9, 350, "server"))
    sentences = (Say("So.", **options) for options in directions)
    assert list_hidden(plan(*sentences, shapes=shapes, cue=make_cue("crash n1", 0))) == hidden


def test_a_kept_note_stays_while_any_form_has_its_target():
    """It counts toward the limit of later sentences."""
    first = Say("A", note={"tea": "hot"}, keep=True)
    assert all(shot.notes for shot in plan(first, Say("B"), phone=()))
    notes = {"n1" + ", n2" * count: "x" for count in range(limits.NOTES.most)}
    with pytest.raises(K8sEduError, match="sentence 2: the number of its notes"):
        plan(first, Say("B", note=notes))


def test_a_focus_can_name_some_words_of_a_label():
    """The name of a hidden part means only a label that has no other words."""
    shapes = Label("node/a", 9, 9, "green tea"), Label("node/b", 9, 99, "values")
    for focus in ("green", "values"):
        (shot,) = plan(Say("So.", show="servers", focus=focus), shapes=shapes)
        assert [name.text for name in shot.highlighted] == [focus]
    with pytest.raises(K8sEduError, match="add show='values'"):
        plan(Say("So.", show="servers", focus="values"), shapes=[Label("node", 9, 9, "two values")])


def test_a_focus_can_name_the_words_of_its_cue():
    """The walkthrough itself may write them. Other words must be in the picture."""
    cue = make_cue("crash leader", 0)
    (shot,) = plan(Say("So.", focus="leader"), cue=cue)
    assert shot.highlighted == ()
    with pytest.raises(K8sEduError, match="shows no 'follower'"):
        plan(Say("So.", focus="follower"), cue=cue)


def test_a_sentence_can_hide_a_label_of_the_sentence_before_or_of_a_phone():
    """Its own page has neither."""
    frames = make_frame(0), make_frame(1, shapes=SHAPES), make_frame(2)
    talk = walk_through(make_film(*frames), ["A", Say("B", at=1), Say("C", at=2, hide="tea")])
    assert list_labels(talk.frames)[-3:] == ["n1 n2 tea", "n1 n2", ""]
    assert list_hidden(plan(Say("So.", hide="tea"), shapes=())) == ["tea"]


@pytest.mark.parametrize("key", ["n1, tea", "n1, 5ms"])
def test_a_kept_note_leaves_with_any_of_its_targets(key):
    """A moment leaves with the time axis."""
    scene = Scene(shapes=SHAPES, axis=TimeAxis(0, 9000, 0, 400, 0, 300))
    film = make_film(
        Frame(0, "", "", scene), parts=Parts({"servers": "node", "values": "value|axis"})
    )
    sentences = [Say("A", note={key: "hot"}, keep=True), Say("B", hide="values")]
    assert list_labels(walk_through(film, sentences).frames) == ["hot n1 n2 tea", "n1 n2"]


def test_a_part_that_is_shown_but_empty_gets_no_advice_to_show_it():
    """The error lists what the picture has instead."""
    with pytest.raises(K8sEduError, match=r"expected one of servers, n1, n2$"):
        plan(Say("So.", show="all", note={"values": "x"}), shapes=SHAPES[:4], phone=())


def test_a_new_focus_waits_for_its_sentence():
    """The way to it highlights nothing."""
    film = make_film(make_frame(0, shapes=SHAPES))
    places = [Place(0, 0), Place(0, 5)]
    _, way, _ = plan_shots(film, [Say("A"), Say("B", focus="n1")], places, lambda *_: film.frames)
    assert (way.focus, way.names) == ((), [])
