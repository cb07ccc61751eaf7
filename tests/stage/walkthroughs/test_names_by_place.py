"""Which of several labels a name means, and which shapes belong to a label by their places."""

import pytest
from support.tiny_film import draw_server

from k8sedu.stage import Icon, Label, Line, Rect, Scene
from k8sedu.stage.scenes.parts import NO_PARTS, Parts
from k8sedu.stage.walkthroughs.names import Name, Picture, mentions

PARTS = Parts({"servers": "node"}, things={r"node/(n\d)/\w*name": "node/{}"})
BOX = Rect("cell/box", 100, 100, 100, 60, stroke="ink")


def make_picture(*shapes, parts=PARTS):
    return Picture(Scene(shapes=shapes), parts, 0)


def list_ids(marks):
    return [mark.shape.id for mark in marks]


def write_name(server, x, y):
    return Label(f"node/{server}/name", x, y, server)


def single_out(neighbor, *shapes):
    """Return the ids of what `x@neighbor` means."""
    picture = make_picture(*shapes)
    name = picture.single_out(picture.look_up("x"), picture.look_up(neighbor))
    return list_ids(picture.find(name)) if name else []


def test_only_a_name_that_ends_in_a_letter_needs_a_boundary():
    """A prefix may be followed by its key, and Chinese by any word."""
    assert mentions("put /locks/backup", "/locks/")
    assert mentions("当选n1", "当选")


@pytest.mark.parametrize(
    ("label", "is_match"),
    [
        (Label("pod", 9, 9, "web-…"), True),
        (Label("pod", 9, 9, "…"), False),
        (Label("pod", 9, 9, "web-…", label="web-2"), False),
    ],
)
def test_a_shortened_label_matches_unless_its_tooltip_differs(label, is_match):
    """Three dots alone match nothing."""
    assert bool(make_picture(label).look_up("web-1")) == is_match


def test_a_text_on_the_card_is_not_on_a_box_of_the_stage():
    """The card is to the right of the stage."""
    picture = Picture(Scene(shapes=(BOX,), card=(Label("fact", 150, 130, "x"),)), PARTS, 0)
    (label,) = picture.labels
    assert label.box.middle == picture.scene.width + 150
    assert picture.find_box(label) is None


def test_a_neighbor_selects_the_nearest_label():
    """A server's name then means only that label, and no longer the server."""
    labels = Label("far", 9, 9, "x"), Label("near", 300, 9, "x"), Label("key", 320, 30, "key")
    assert single_out("key", *labels) == ["near"]
    picture = make_picture(write_name("n1", 9, 9), labels[2])
    assert not picture.single_out(picture.look_up("n1"), picture.look_up("key")).is_thing
    assert picture.single_out(picture.look_up("n1"), Name("gone")) is None


@pytest.mark.parametrize(
    ("other", "x", "y", "is_own"),
    [
        (write_name("n2", 400, 100), 380, 112, True),  # in its row
        (write_name("n2", 400, 100), 380, 113, False),
        (write_name("n2", 400, 100), 100, 60, True),  # nearest to it
        (write_name("n2", 100, 200), 200, 130, True),
        (write_name("n2", 100, 200), 200, 60, False),  # the heading of a column
        (Label("remark", 200, 140, "other"), 200, 130, True),
    ],
)
def test_a_label_belongs_to_the_server_in_its_row_or_else_to_the_nearest(other, x, y, is_own):
    """A second label with the server's name, far away, does not matter."""
    names = write_name("n1", 100, 100), Label("legend", 700, 400, "n1"), other
    assert single_out("n1", *names, Label("cell", x, y, "x")) == (["cell"] if is_own else [])


def test_a_name_can_mean_several_things():
    """A thing is found by its label, or by the key in its id."""
    picture = make_picture(Label("node/n1/name", 9, 9, "web"), Label("node/n2/name", 99, 9, "web"))
    assert list_ids(picture.list_thing_shapes(Name("web"))) == ["node/n1/name", "node/n2/name"]
    assert list_ids(picture.list_thing_shapes(Name("n2"))) == ["node/n2/name"]


@pytest.mark.parametrize(
    ("name", "texts", "own_ids", "substitute_ids"),
    [
        (Name("tea"), ["tea", "green tea"], "a", "a"),
        (Name("tea"), ["milk", "green tea"], "b", "b"),
        (Name("tea", is_whole=True), ["milk", "green tea"], "", "b"),
        (Name("tea", frozenset("a"), is_whole=True), ["t.", "green tea"], "", "a"),
        (Name("tea", frozenset("c"), is_single=True), ["tea", "tea"], "", ""),
    ],
)
def test_another_form_has_the_same_text_or_id_or_else_the_words(
    name, texts, own_ids, substitute_ids
):
    """No other label stands for one that a neighbor has selected."""
    picture = make_picture(Label("a", 9, 9, texts[0]), Label("b", 9, 99, texts[1]))
    assert list_ids(picture.find(name)) == list(own_ids)
    assert list_ids(picture.find_again(name)) == list(substitute_ids)


def test_the_most_prominent_label_comes_first():
    """That is a visible text, then a thing, then a name, and then large letters."""
    labels = [
        Label("node/n1/nickname", 9, 9, "web", size=9),
        Label("pod/name", 9, 50, "web", size=10),
        Label("large", 9, 100, "web", size=12),
        Label("small", 9, 150, "web", size=11),
        Label("short", 9, 200, "w.", label="web", size=20),
    ]
    assert [mark.shape for mark in make_picture(*labels[::-1]).find(Name("web"))] == labels


@pytest.mark.parametrize(
    ("ys", "is_line"),
    [({0: 85}, True), ({0: 84}, False), ({0: 100}, False), ({0: 9, 2: 115}, True), ({}, False)],
)
def test_a_line_of_a_paragraph_gives_way_to_a_title_with_its_text(ys, is_line):
    """Lines have consecutive numbers, and are less than 1.6 letters apart."""
    line = Label("text/1", 99, 100, "disk", size=10)
    others = [Label(f"text/{number}", 99, y, "slow", size=10) for number, y in ys.items()]
    picture = make_picture(line, *others, Label("disk/name", 300, 9, "disk"))
    assert ("text/1" not in picture.look_up("disk").ids) == is_line
    picture = make_picture(line, *others)
    assert picture.look_up("disk").is_whole
    assert picture.find_namesakes(Name("disk")) == []


@pytest.mark.parametrize(
    ("rectangle", "label_id", "is_box"),
    [
        ((50, 93, 100, 14), "text", True),
        ((50, 94, 100, 13), "text", False),  # lower than the letters
        ((50, 50, 100, 96), "text", True),
        ((50, 50, 100, 97), "text", False),  # an area, and no box
        ((50, 50, 100, 97), "cell/name", True),
        ((50, 50, 50, 50), "text", True),  # it has the center at its corner
        ((50, 50, 49, 50), "text", False),
    ],
)
def test_a_label_is_on_a_low_box_or_on_the_one_that_it_names(rectangle, label_id, is_box):
    """The box must be as high as the letters, and have their center."""
    box = Rect("cell/box", *rectangle, stroke="ink")
    picture = make_picture(box, Label(label_id, 100, 100, "x", size=14))
    assert (picture.find_box(picture.labels[0]) is not None) == is_box


@pytest.mark.parametrize(
    ("label", "is_on_box"),
    [
        (Label("text", 200, 160, "x"), True),
        (Label("text", 201, 160, "x"), False),
        (Label("text", 190, 130, "a long text"), False),
    ],
)
def test_a_label_may_reach_a_little_beyond_its_box(label, is_on_box):
    """Its center must be on the box."""
    picture = make_picture(BOX, label)
    assert (picture.labels[0] in picture.list_contents(picture.marks[0])) == is_on_box


def test_of_nested_boxes_a_label_is_on_the_smallest():
    """Their proportions do not matter."""
    inner = Rect("inner", 110, 120, 80, 20, fill="bad")
    picture = make_picture(BOX, inner, Label("text", 150, 130, "x"))
    assert picture.find_box(picture.labels[0]).shape is inner


@pytest.mark.parametrize(
    ("box", "parts", "ys", "is_title"),
    [
        (BOX, NO_PARTS, [], True),
        (BOX, NO_PARTS, [140], True),
        (BOX, NO_PARTS, [140, 127], False),
        (BOX, PARTS, [140], False),
        (Rect("ground", 100, 100, 100, 60, fill="bad"), NO_PARTS, [140], False),
    ],
)
def test_without_parts_the_topmost_text_in_an_outline_is_its_title(box, parts, ys, is_title):
    """A picture with parts names its titles by their ids."""
    others = (Label(f"other/{y}", 180, y, "y", size=14) for y in ys)
    picture = make_picture(box, Label("text", 120, 120, "x"), *others, parts=parts)
    assert picture.is_title(picture.labels[0], picture.marks[0]) == is_title


@pytest.mark.parametrize(("count", "is_box"), [(0, True), (1, True), (2, False)])
def test_a_part_is_at_its_boxes_if_they_have_half_of_its_labels(count, is_box):
    """Otherwise, it is the area of all its shapes."""
    remarks = (Label(f"node/remark/{number}", 300, 300, "x") for number in range(count))
    picture = make_picture(*draw_server("n1", 100, 100), *remarks)
    assert (picture.locate_part(Name("servers", is_part=True)) == (70, 80, 60, 40)) == is_box


@pytest.mark.parametrize(("end", "is_link"), [((206, 166), True), ((207, 166), False)])
def test_a_line_that_ends_within_six_px_leads_to_a_box(end, is_link):
    """Either end counts."""
    picture = make_picture(BOX, Line("in", 400, 400, *end), Line("out", *end, 400, 400))
    assert list_ids(picture.list_links(picture.marks[0])) == (["in", "out"] if is_link else [])


@pytest.mark.parametrize(
    ("others", "ids"),
    [
        ([Rect("bar/fill", 300, 9, 9, 9)], "bar/fill"),
        ([Rect("bar/fill", 300, 9, 9, 9), Label("bar/size", 300, 99, "2")], ""),
        ([Line("bar", 300, 9, 400, 9), Label("bar/size", 300, 99, "2")], "bar bar/size"),
        ([Line("bar/text", 300, 9, 400, 9), Rect("bar/fill", 300, 9, 9, 9)], "bar/fill"),
        ([Icon("icon", 84, 106, "bolt")], "icon"),
        ([Icon("icon", 84, 107, "bolt")], ""),
        ([Icon("icon", 83, 100, "bolt")], ""),
    ],
)
def test_a_label_has_its_arrow_its_icon_and_the_shapes_that_only_it_names(others, ids):
    """The icon is on its line, and less than 9 px away."""
    picture = make_picture(Label("bar/text", 100, 100, "x", size=14, anchor="start"), *others)
    assert set(list_ids(picture.list_companions(picture.labels[0]))) == {"bar/text", *ids.split()}
