"""A patched film shows the same as the film encoded whole, and a patch holds only the rest."""

from dataclasses import replace
from random import Random

import pytest

from k8sedu import etcd
from k8sedu.language import Words
from k8sedu.stage import Circle, Document, Frame, Group, Label, Mark, Player, Scene
from k8sedu.stage.animation.document import LazyFrames
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.browser.embedding import read_page_part
from k8sedu.stage.browser.encoding import encode
from k8sedu.web.pages.kernel import keep_phone_layouts


def film(rng, first_us, drawn=None):
    """Return a random film that begins at a time. `drawn` notes each drawing for a phone."""

    def frame(time_us, width):
        words = Words(f"at {time_us}", f"在 {time_us}")
        dots = tuple(Circle(f"dot/{n}", time_us % 50, n, 3) for n in rng.sample(range(6), 3))
        shapes = (Group("dots", 0, 0, dots), Label("time", 9, 9, words))
        title = words if rng.random() < 0.5 else ""
        return Frame(time_us, "tick", "", Scene(shapes=shapes, title=title, width=width))

    times = [first_us + 10 * number for number in range(rng.randint(1, 6))]
    small = [frame(time_us, 300) for time_us in times]

    def draw():
        if drawn is not None:
            drawn.append(first_us)
        return small

    return Document(
        title=Words("Dots", "圆点"),
        frames=[frame(time_us, 700) for time_us in times],
        phone=LazyFrames(len(times), draw),
        marks=(Mark(first_us, "cross", Words(f"fork {first_us}", "分叉")),),
    )


def decoded(json):
    """Return what each frame shows, as a naive twin of `js/film.js`."""

    def text(value):
        return tuple(json["words"][value]) if isinstance(value, int) else value

    frames, shapes, title = [], {}, ""
    for step in json["frames"]:
        if step.get("r"):
            shapes, title = {}, ""
        gone = {json["ids"][row] for row in step.get("x", ())}
        shapes = {name: shape for name, shape in shapes.items() if name not in gone}
        for row, change in step.get("s", {}).items():
            name = json["ids"][row]
            shapes[name] = change if "kind" in change else shapes[name] | change
        title = text(step.get("h", title))
        seen = {name: (each.get("x"), text(each.get("text"))) for name, each in shapes.items()}
        frames.append((step["t"], title, seen))
    return frames, [(mark[0], text(mark[2])) for mark in json["marks"]], len(json["stops"])


@pytest.mark.parametrize("seed", range(20))
def test_a_patched_film_is_the_whole_film(seed):
    """After random forks and undos, the browser's film shows what a new encoding would show."""
    rng = Random(seed)
    films = [film(rng, 0)]
    player = Player(films[0])
    player._handle_browser_message(None, {"whole": "phone", "is_phone": True}, None)
    for _ in range(12):
        if len(films) > 1 and rng.random() < 0.25:
            films.pop()
        else:
            fork_us = rng.choice(films[-1].frames).time_us + rng.choice((0, 1))
            kept = films[-1].steps_before(fork_us)
            films.append(splice_films(films[-1], film(rng, fork_us), kept=kept))
        player.show(films[-1])
        fresh = encode(films[-1])
        assert decoded(player.document) == decoded(fresh)
        assert decoded(player.document["phone"]) == decoded(fresh["phone"])


def test_only_the_rest_is_sent():
    """The film is not sent again, and the patch holds no frame from before the fork."""
    rng = Random(1)
    first = splice_films(film(rng, 0), film(rng, 100), kept=1)
    player, sent = Player(first), []
    player.observe(lambda change: sent.append(change.name), ["document", "patch"])
    rest = film(rng, 500)
    player.show(splice_films(first, rest, kept=len(first.frames)))
    assert sent == ["patch"]
    assert [step["t"] for step in player.patch["rest"]["frames"]] == [
        frame.time_us for frame in rest.frames
    ]
    player.show(replace(player.film, start=0))
    assert player.patch["rest"]["frames"] == []


def test_the_phone_form_is_drawn_only_for_a_phone_or_a_page():
    """A notebook on a laptop does not pay for the arrangement for phones; a saved page has it."""
    drawn = []
    player = Player(film(Random(2), 0, drawn))
    assert player.document["has_phone"]
    assert not drawn
    assert "phone" in player.encoded()
    assert drawn == [0]


def test_an_output_has_the_phone_form_only_on_its_way_to_a_page(monkeypatch):
    """The kernel that builds a page or a site adds it, and a saved animation always has it."""
    drawn = []
    player = Player(film(Random(2), 0, drawn))
    monkeypatch.setattr(Player, "outputs_become_pages", False)
    assert "phone" not in read_page_part(player._repr_mimebundle_()[0]["text/html"])
    assert not drawn
    assert "phone" in read_page_part(player.to_html())
    keep_phone_layouts()
    assert "phone" in read_page_part(player._repr_mimebundle_()[0]["text/html"])


def test_a_page_with_its_own_copy_gets_the_whole_film():
    """A page contains another encoding of the first film, which a patch would not fit."""
    rng = Random(3)
    first = film(rng, 0)
    player = Player(first)
    player._handle_browser_message(None, {"can_patch": False}, None)
    player.show(splice_films(first, film(rng, 500), kept=1))
    assert not player.patch
    assert decoded(player.document) == decoded(encode(player.film))


def test_close_ups_get_their_phone_layout_with_the_film(monkeypatch):
    """A notebook's output does not draw it; a saved page and a widget on a phone have it."""
    monkeypatch.setattr(Player, "outputs_become_pages", False)
    drawn = []
    close_up = film(Random(1), 0, drawn)
    player = Player(replace(film(Random(2), 0), close_ups=lambda: {"dots": close_up}))
    player._repr_mimebundle_()
    assert not drawn
    assert "phone" in read_page_part(player.to_html())["close_ups"]["dots"]
    assert "phone" not in player.document["close_ups"]["dots"]
    player._handle_browser_message(player, {"whole": "phone", "is_phone": True}, [])
    assert "phone" in player.document["close_ups"]["dots"]


def test_a_patch_has_only_the_script_lines_that_have_changed():
    """The browser keeps the earlier lines, also after an undo."""
    lab = etcd.lab(["put a 1", "put b 2"])
    for act, texts, sent_count in (
        (lambda: lab.run("delete missing"), ["put a 1", "put b 2", "delete missing"], 1),
        (lambda: lab.press("undo"), ["put a 1", "put b 2"], 0),
        (lambda: lab.run("get a at 99"), ["put a 1", "put b 2", "get a at 99"], 1),
    ):
        act()
        assert len(lab.patch["rest"]["script"]["lines"]) == sent_count
        assert [line.text for line in lab.document["script"]["lines"]] == texts
        assert lab.document["script"] == encode(lab.film)["script"]
