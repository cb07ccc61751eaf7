"""What a name means in a picture, and what leaves when it is hidden."""

import pytest
from support.tiny_film import draw_server

from k8sedu import Words
from k8sedu.stage import Circle, Fact, Icon, Label, Line, Scene, StateRow, Token
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.walkthroughs.directions import Reader
from k8sedu.stage.walkthroughs.hiding import hide_names
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.places import Place

PARTS = Parts({"servers": "node"}, things={r"node/(n\d)/name": "node/{}"})
SHAPES = (
    *draw_server("n1", 100, 100),
    *draw_server("n2", 300, 100),
    *draw_server("disk", 500, 100),
    Label("role/first", 100, 135, "follower"),
    Label("role/second", 300, 135, "follower"),
    Line("link", 334, 100, 466, 100),
    Label("link/text", 400, 90, "writes"),
    Token("vote", 200, 40, label="vote for n1"),
    Label("remark/0", 100, 200, "a very slow"),
    Label("remark/1", 100, 215, "disk"),
    Label("term/3", 300, 200, "3"),
    Label("pod", 500, 200, "web-…-x7"),
    Label("news", 100, 300, Words("n12 leads", "n12 当选")),
    Circle("dot", 300, 300, 4, fill="bad", label="a crash"),
    Label("alarm", 500, 300, "full", anchor="start"),
    Icon("sign", 488, 300, "bolt"),
)
ROWS = (StateRow("n1", (Fact("follower"),)), StateRow("n2", (Fact("follower"), Fact("up"))))
SCENE = Scene(shapes=SHAPES, description=ROWS)


def look_up(text):
    return Reader(lambda: [Picture(SCENE, PARTS, 0)], PARTS, Place(0, 0)).look_up(text)


def hide(text):
    return hide_names(SCENE, [look_up(text)], PARTS, 0)


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        ("N1", "node/n1/name"),
        ("disk", "node/disk/name"),
        ("follower", "role/first role/second"),
        ("follower @ n2", "role/second"),
        ("term 3", "term/3"),
        ("leads", "news"),
        ("当选", "news"),
        ("slow disk", "remark/0 remark/1"),
        ("web-5d-x7", "pod"),
        ("crash", "dot"),
        ("lead", ""),
        ("db-5d-x7", ""),
    ],
)
def test_a_name_is_a_whole_label_or_else_whole_words(text, ids):
    """These may be wrapped, shortened or in a tooltip. One line of a longer text is no label."""
    name = look_up(text)
    assert sorted(name.ids if name else ()) == ids.split()


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        ("n1", "node/n1/box node/n1/name vote"),
        ("disk", "node/disk/box node/disk/name link link/text"),
        ("n2", "node/n2/box node/n2/name link link/text"),
        ("writes", "link link/text"),
        ("full", "alarm sign"),
        ("follower @ n2", "role/second"),
    ],
)
def test_a_label_leaves_with_its_box_its_icon_and_its_lines(text, ids):
    """A server also takes its messages along."""
    remaining = hide(text).shapes
    assert [shape.id for shape in SHAPES if shape not in remaining] == ids.split()


def test_a_message_stays_if_it_only_mentions_a_hidden_label():
    """Only a declared thing has messages."""
    scene = Scene(
        shapes=(Label("value", 50, 50, "writes"), Token("put", 200, 40, label="writes x"))
    )
    assert hide_names(scene, [look_up("writes")], PARTS, 0).shapes == scene.shapes[1:]


@pytest.mark.parametrize(
    ("text", "rows"),
    [
        ("n1", ["n2: follower, up"]),
        ("follower", ["n1", "n2: up"]),
        ("follower @ n2", ["n1: follower", "n2: up"]),
    ],
)
def test_a_screen_reader_gets_nothing_that_is_hidden(text, rows):
    """It could be the answer to a question."""
    assert [row.text.en for row in hide(text).description] == rows


def test_numbered_labels_far_apart_are_no_lines_of_one_text():
    """A near label with another id does not make them so."""
    shapes = (
        *draw_server("disk", 500, 100),
        Label("row/0", 100, 50, "memory"),
        Label("row/1", 100, 200, "disk"),
        Label("size", 100, 215, "2 GB"),
    )
    assert Picture(Scene(shapes=shapes), PARTS, 0).look_up("disk").ids == {
        "node/disk/name",
        "row/1",
    }
