"""How the names in a sentence are split, told apart and corrected."""

import pytest
from support.tiny_film import draw_server

from k8sedu import K8sEduError, Say, Words
from k8sedu.stage import Label, Scene
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.walkthroughs.directions import Reader, is_part
from k8sedu.stage.walkthroughs.names import Picture
from k8sedu.stage.walkthroughs.places import Place

PARTS = Parts({"servers": "node", "values": "value"}, things={r"node/(n\d)/name": "node/{}"})
SERVERS = (*draw_server("n1", 100, 100), *draw_server("n2", 300, 100))
AXIS = TimeAxis(0, 400_000, left=100, right=500, top=200, bottom=300)


def write_labels(*texts):
    return [Label(f"text/{row}", 600, 30 * row, text) for row, text in enumerate(texts)]


def make_reader(*shapes, axis=None):
    picture = Picture(Scene(shapes=shapes, axis=axis), PARTS, 0)
    return Reader(lambda: [picture], PARTS, Place(0, 0))


def read_note(key, *shapes, axis=None):
    (note,) = make_reader(*shapes, axis=axis).read_notes(Say("So.", note={key: "here"}))
    return note


def test_several_parts_can_be_named_without_commas():
    """One other word makes the text a label."""
    assert is_part("Servers values title caption all", PARTS)
    assert not is_part("servers down", PARTS)


@pytest.mark.parametrize(
    ("labels", "given", "meanings"),
    [
        (["tea"], "tea", ["tea"]),
        (["hot, sweet", "tea"], "hot, sweet, tea", ["hot, sweet", "tea"]),
        (["tea", "milk", "tea, milk"], "tea, milk", ["tea, milk"]),
        (["tea", "milk", "tea, milk and sugar"], "tea, milk", ["tea", "milk"]),
        (["tea", "tea, cold and weak"], "tea, cold", ["tea, cold"]),
        (["n1, down again"], "n1, down", ["n1, down"]),
        ([], "n1, n2", ["n1", "n2"]),
        (["n1, n2"], "n1, n2", ["n1", "n2", "n1, n2"]),
        (["servers, n1"], "servers, n1", ["servers", "n1", "servers, n1"]),
        (["servers, values"], "servers, values", ["servers", "values"]),
    ],
)
def test_a_comma_separates_names_unless_it_is_in_a_label(labels, given, meanings):
    """Servers and parts are never joined, but a label that lists servers is meant, too."""
    assert make_reader(*SERVERS, *write_labels(*labels)).list_meanings(given) == meanings


def test_quotes_around_a_name_are_optional():
    """A label may also have quotes of its own."""
    reader = make_reader(*write_labels("servers", '"tea"', "tea"))
    assert reader.read_name('"servers"').ids == {"text/0"}
    assert reader.read_name('"tea"').ids == {"text/1"}


def test_a_name_gets_its_wordings_in_all_forms_of_the_same_moment():
    """A later text of the same label, and the texts of other labels, are not its own."""
    pictures = [
        Picture(Scene(shapes=tuple(write_labels(text, "tea"))), PARTS, time_us)
        for text, time_us in (("revision 2", 0), ("rev 2", 0), ("revision 3", 5))
    ]
    reader = Reader(lambda: pictures, PARTS, Place(0, 0))

    def list_wordings(text):
        return [wording.en for wording in reader.add_wordings(reader.read_name(text)).wordings]

    assert list_wordings("revision 2") == ["revision 2", "rev 2"]
    assert list_wordings("revision 3") == ["revision 3"]


@pytest.mark.parametrize(
    ("shapes", "text", "ending"),
    [
        ([], "x", "and nothing else"),
        (write_labels(Words("tea", "茶")), "x", "one of tea"),
        (write_labels(Words("tea", "茶")), "水", "one of 茶"),
        ([Label("node/n1/name", 9, 9, "web…", label="web-1")], "x", "one of servers, web-1, web…"),
        (write_labels(*"abcdefghij"), "x", "one of a, b, c, d, e, f, g, h, i, j"),
        (write_labels(*"abcdefghijk"), "x", "one of (., ){10}…"),
        ([*SERVERS, Label("node/n2/role", 300, 130, "leader")], "x@n2", "; n2 has n2, leader"),
        (write_labels("a"), "xyz@a", "one of a"),
    ],
)
def test_an_unknown_name_is_answered_with_up_to_ten_that_exist(shapes, text, ending):
    """They are in its language. After `@` and a server, they are that server's labels."""
    with pytest.raises(K8sEduError, match=f"{ending}$"):
        make_reader(*shapes).read_name(text)


@pytest.mark.parametrize(
    ("key", "kind", "names"),
    [
        ("n1", "label", ["n1"]),
        ("n1, n2", "bracket", ["n1", "n2"]),
        (("n1", "n2"), "bracket", ["n1", "n2"]),
        ("n1 → n2", "arrow", ["n1", "n2"]),
        ("a → b", "label", ["a → b"]),
    ],
)
def test_the_key_of_a_note_gives_its_kind(key, kind, names):
    """A label may have an arrow sign of its own."""
    note = read_note(key, *SERVERS, *write_labels("a → b"))
    assert (note.kind, [target.name.text for target in note.targets]) == (kind, names)


@pytest.mark.parametrize(
    ("key", "ids", "time_us"),
    [
        ("5ms", ["timer"], None),
        ("5ms", ["axis/tick"], 5000),
        ("5ms", ["timer", "axis/tick"], 5000),
        ("now", ["text"], 0),
    ],
)
def test_a_label_that_looks_like_a_time_is_a_label(key, ids, time_us):
    """A tick of the axis, and "now", always stand for their moments."""
    labels = (Label(shape_id, 50, 50, key) for shape_id in ids)
    (target,) = read_note(key, *labels, axis=AXIS).targets
    assert target.time_us == time_us


def test_a_note_is_about_a_part_unless_a_label_has_its_name():
    """A part without shapes is no target."""
    for text, is_about_part in (("servers", False), ("two servers", True)):
        (target,) = read_note("servers", *SERVERS, *write_labels(text)).targets
        assert target.name.is_part == is_about_part
    with pytest.raises(K8sEduError, match="shows no 'values'"):
        read_note("values", *SERVERS)


def test_an_arrow_ends_at_the_first_label_with_a_name():
    """That one is between the servers, so the other one cannot give the arrow a direction."""
    labels = Label("near", 200, 100, "tea"), Label("far", 200, 300, "tea")
    with pytest.raises(K8sEduError, match="'tea' lies within the part servers"):
        read_note("servers -> tea", *SERVERS, *labels)
