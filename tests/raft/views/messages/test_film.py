"""The five diagrams of the manual say what happens, and the options choose what is shown."""

import re
from functools import cache
from pathlib import Path

import pytest
from support.picture_laws import broken, said

from k8sedu import Say, etcd, raft
from k8sedu.sim import Network
from k8sedu.stage.sequence.sheet import LifelineError
from k8sedu.stage.walkthroughs.sentences import WalkthroughError

GUIDE = Path(__file__).parents[4] / "docs" / "guides" / "messages.md"
LABELS = {
    "A replicated write": [
        "put a 2",
        "append 3: put a 2",
        "prev 2, term 1",
        "ok, up to 3",
        "committed 3 (2 of 3)",
        "OK, revision 3",
        "a = 2",
    ],
    "A stale read": ["get a · serializable", "a = 1 · stale", "a = 2"],
    "A ReadIndex read": ["ReadIndex?", "heartbeat for read", "read index 2", "a = 1"],
    "A log repair": ["prev 3, term 2", "reject 3", "append 2–4 · prev 1, term 1", "ok, up to 4"],
    "A retry after a lost reply": ["OK, revision 2", "put a 1 · retry", "OK, revision 3"],
}


@cache
def run_example(heading):
    """Return the run of the example below a heading, and the film that its last line shows."""
    code = re.search(rf"## {heading}\n.*?```python\n(.*?)```", GUIDE.read_text("utf-8"), re.DOTALL)[
        1
    ]
    assert code.count("\n") <= 15
    *lines, last_line = code.splitlines()
    variables = {}
    exec("\n".join(lines), variables)
    return variables["run"], eval(last_line, variables).film


@pytest.mark.parametrize("heading", LABELS)
def test_an_example_fits_one_slide_with_all_its_contents(heading):
    """Nothing has scrolled out of view by its last slide."""
    _, film = run_example(heading)
    text = "\n".join(said(film.lecture.frames[-1]).values())
    assert [label for label in LABELS[heading] if label not in text] == []
    assert "earlier" not in text
    assert broken(film) == []


def test_the_last_step_recalls_a_stale_read():
    """Its sentence names the member and the revision."""
    scene = run_example("A stale read")[1].frames[-1].scene
    assert scene.title.en == "c2’s read is stale: a = 1"
    assert scene.caption.en == "n3 answers from its own store, which is still at revision 2."


def test_routine_heartbeats_appear_only_if_they_are_named():
    """Otherwise they are counted."""
    run = raft.simulate("at 0 timeout n1", size=3, delay_ms=5, duration="120ms")
    usual = said(run.play("messages", start=60).film.frames[-1])
    named = said(run.play("messages", start=60, parts="all, heartbeats").film.frames[-1])
    assert usual["hidden"] == "4 heartbeats hidden"
    assert "hidden" not in named
    assert "heartbeat, term 1" in named.values()


def test_only_orders_the_lifelines_and_rejects_an_unknown_name():
    """The error lists the names."""
    run, _ = run_example("A stale read")
    scene = run.play("messages", only="c2, n3").film.frames[-1].scene
    assert scene.find("lane/c2/name").x < scene.find("lane/n3/name").x
    with pytest.raises(LifelineError, match=r"'n7'.*n1, n2, n3, c1, c2"):
        run.play("messages", only="n7")


def test_a_still_shows_nothing_after_its_moment():
    """The reply is not sent yet."""
    run, _ = run_example("A replicated write")
    texts = [text.get_text() for text in run.plot("messages", start="2s", at="2.02s").texts]
    assert "ok, up to 3" in texts
    assert "OK, revision 3" not in texts


def test_a_walkthrough_adds_parts_and_counts_the_others():
    """The messages of a part that is not shown yet take no rows."""
    run, _ = run_example("A replicated write")
    sentences = [Say("A write.", at="client_reply", show="replies"), Say("How.", show="appends")]
    film = run.walkthrough(sentences, view="messages", start="2s", end="2.2s").film
    first, second = (said(frame) for frame in film.frames if frame.is_key)
    assert "7 other messages" in first["hidden"]
    assert "5 other messages" in second["hidden"]
    assert any("append 3" in text for text in second.values())


def walk_through_write(note, **directions):
    """Return the last scene of a write at 100 ms, whose messages take 10 ms each."""
    run = raft.simulate("at 0 timeout n1; at 100ms x=1", size=3, delay_ms=10, duration="200ms")
    sentences = [Say("The leader gets a write.", at="125ms", note=note, **directions)]
    player = run.walkthrough(sentences, view="messages", start="90ms", end="130ms")
    return player.film.frames[-1].scene


def find_pen(scene, suffix):
    (shape,) = (shape for shape in scene.shapes if re.fullmatch(rf"pen/\w+/{suffix}", shape.id))
    return shape


def test_a_note_at_a_time_is_a_dot_on_the_lifeline() -> None:
    """It is in the row of its time, or between the rows before and after it."""
    scene = walk_through_write({"n2@110ms": "look"}, show="lifelines, times, appends, acks")
    dot = find_pen(scene, "dot")
    assert (dot.x, dot.y) == (scene.find("lane/n2/0").x1, scene.find("time/110000").y)
    scene = walk_through_write({"n3@115ms": "look"})
    assert scene.find("time/110000").y < find_pen(scene, "dot").y < scene.find("time/120000").y
    assert scene.axis is None


def test_a_period_is_a_bracket_along_the_lifeline() -> None:
    """That is how a lease or a timeout is marked."""
    scene = walk_through_write({"n1@100ms, n1@120ms": "round trip"})
    points = re.findall(r"([\d.]+),([\d.]+)", find_pen(scene, "bracket").d)
    ys = [float(y) for _, y in points]
    rows = scene.find("time/100000").y, scene.find("time/120000").y
    assert (min(ys), max(ys)) == pytest.approx(rows, abs=0.1)


def test_a_wrong_note_at_a_time_gets_the_diagrams_error() -> None:
    """The chart, which lacks the parts, is not mentioned."""
    with pytest.raises(WalkthroughError, match=r"no 'n7'.*n1"):
        walk_through_write({"n7@110ms": "look"}, show="lifelines, appends")
    with pytest.raises(WalkthroughError, match="outside the time axis, from 90 ms to 130 ms"):
        walk_through_write({"n1@150ms": "look"}, show="lifelines, appends")


def test_a_value_has_one_color_in_every_period() -> None:
    """Successive values differ, and the opening of a period agrees with the write before it."""
    writes = "; ".join(f"at {second}s c1: put a {second}" for second in (1, 2, 3))
    run = etcd.simulate(f"at 0 timeout n1; {writes}", delay_ms=10, duration="4s")
    colors = set()
    for start_ms in (900, 1_900, 2_900):
        scene = run.play("messages", start=start_ms, end=start_ms + 300).film.frames[-1].scene
        boxes = (shape for shape in scene.shapes if re.fullmatch(r"values/\w+/0", shape.id))
        colors |= {(box.label.en, box.fill) for box in boxes}
    assert len(colors) == len(dict(colors)) == len(set(dict(colors).values())) == 3


def test_a_slow_message_ends_at_a_time_of_its_own() -> None:
    """Otherwise it would seem to arrive with the reply that ends just above it."""
    script = """
        at 0s timeout n1; at 1s c1: use n1; at 1s c2: use n2; at 1s c1: put a 1
        at 3s c1: put a 2; at 3.06s c2: get a serializable
    """
    network = Network(delay_ms=8, slow_links={("n1", "n2"): 150})
    run = etcd.simulate(script, network=network, duration="4s")
    last = run.play("messages", start="3s", end="3.2s").film.frames[-1]
    assert {"3.076 s", "3.158 s"} <= set(said(last).values())


def test_a_key_that_stays_the_same_is_left_out() -> None:
    """The mark for the changed key would seem to replace it."""
    script = "at 0s timeout n1; at 1s c1: put a 1; at 1.5s c1: put b 1; at 2s c1: put b 2"
    film = etcd.simulate(script, delay_ms=10, duration="3s").play("messages", start="2s").film
    assert {text for text in said(film.frames[0]).values() if " = " in text} == {"b = 1"}
