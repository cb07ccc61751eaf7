"""The animation of a protocol is legible, and its cards, arrows and captions agree with the run."""

import re
from dataclasses import dataclass, replace
from functools import cache
from unittest.mock import patch

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import protocol, raft
from k8sedu.course.reference_raft import Server
from k8sedu.errors import K8sEduError
from k8sedu.protocol.examples import bully, clocks, lock, two_phase
from k8sedu.protocol.notation import text_of
from k8sedu.protocol.views.film import film as protocol_film
from k8sedu.raft.whole.client import Client
from k8sedu.raft.whole.stages import group
from k8sedu.stage.scenes.shapes import Line

FAULTS = """
    at 0 timeout n1
    at 130 crash n1
    at 140 partition n2 until 200
    at 150 delay_message 1 by 5
    at 160 pause n3 until 170
    at 250 restart n1
"""


class Talker(protocol.Node):
    """Has awkward values, prints, sends to itself, and then fails."""

    def __init__(self):
        self.a_variable_with_a_very_long_name_indeed = "**{}<b>"
        self.log = []

    def start(self):
        """Send to itself."""
        self.send(self.name, "note", "**{x}" + "w" * 200)

    def on_note(self, _sender, text):
        """Keep the text and a long log."""
        print("got **it")  # noqa: T201 - the animation must show it
        self.a_variable_with_a_very_long_name_indeed = text
        self.log += [(term, "x") for term in range(1, 150)]
        self.set_timer("end", 10)

    def on_end(self):
        """Fail."""
        raise KeyError("gone")


def talkers(count):
    """Return the counterexample of some nodes with long names."""
    nodes = {f"a-node-with-a-long-name-{number}": Talker() for number in range(count)}
    return protocol.search(protocol.System(nodes)).counterexample


@dataclass
class AppendReply:
    """A message with fields."""

    term: int
    match: int
    success: bool


class Replier(protocol.Node):
    """Counts three ticks, and then sends an object and a dict to its peers."""

    def __init__(self):
        self.ticks = 0
        self._tries = 0
        self.log = []

    def start(self):
        """Begin a read at n1."""
        if self.name == "n1":
            self.called("x", "?", 0)
            self.set_timer("tick", 10)

    def on_tick(self):
        """Send different values at the third tick."""
        self.ticks += 1
        self._tries += 1
        if self.ticks < 3:
            self.set_timer("tick", 10)
        else:
            self.send("n2", "append_reply", AppendReply(4, 1234567890, False))
            self.send("n3", "append_reply", {"type": "append_reply", "term": 5})

    def on_append_reply(self, _sender, m):
        """Append the same entry twice."""
        if isinstance(m, AppendReply):
            self.log += [(m.term, "tea"), (m.term, "tea")]


def repliers():
    """Return a counterexample that ends when n2 gets its message."""

    def stays_empty(world):
        """The log stays empty."""
        assert not world.nodes["n2"].log

    nodes = {name: Replier() for name in ("n1", "n2", "n3")}
    return protocol.explore(protocol.System(nodes, always=[stays_empty])).counterexample


class Leader:
    """A role that is a class."""

    def __init__(self):
        self.acked = {"n2": 0}


class Forgetful(protocol.Node):
    """Answers each read with 7, and keeps its role as an object."""

    def __init__(self):
        self.state = Leader()
        self.entries = [(1, "a"), (1, "b"), (2, "c")]

    def on_request(self, sender, number, key, verb, value):
        """Answer."""
        self.send(sender, "answer", number, 7)


def wrong_read():
    """Return a counterexample in which a client reads a value that was never written."""

    def reads_zero(world):
        """Each read returns 0."""
        assert not world.history[0].answer, "c1 reads 7 (before: nothing)"

    nodes = {"n1": Forgetful(), "c1": Client(["n1"], [("x", "?", 0), ("x", "+=", 1)])}
    return protocol.search(protocol.System(nodes, always=[reads_zero])).counterexample


FOUND = {
    "wrong read": wrong_read,
    "repliers": repliers,
    "lock": lambda: protocol.explore(lock.system(fencing=False)).counterexample,
    "clocks": lambda: protocol.explore(clocks.system(3, clocks.IgnoresTimestamp)).counterexample,
    "blocked": lambda: protocol.search(two_phase.system(may_stay_down=1)).counterexample,
    "two talkers": lambda: talkers(2),
    "nine talkers": lambda: talkers(9),
}


@cache
def run_of(name):
    """Return a trace and its film."""
    if name == "raft":
        trace = protocol.simulate(group(Server, "store", size=5), duration_ms=350, faults=FAULTS)
    else:
        trace = protocol.trace_of(FOUND[name]())
    return trace, protocol_film(trace)


@pytest.mark.parametrize("name", [*FOUND, "raft"])
def test_every_form_obeys_the_laws_for_pictures(name):
    """Nothing overlaps, is cut or is too small on a page, a phone or a slide."""
    assert broken(run_of(name)[1], most=2, lines=2) == []


@pytest.mark.parametrize("name", ["lock", "clocks", "blocked"])
def test_the_cards_show_the_live_nodes(name):
    """After each event, the variables are those of a run that is played without any recording."""
    found = FOUND[name]()
    trace, film = run_of(name)
    events = [event for event in found.events if not isinstance(event, protocol.Calm)]
    for count in range(len(events) + 1):
        nodes = protocol.replay(found.system, events[:count]).nodes
        texts = said(film.frames[count])
        values = [key.split("/") for key in texts if re.fullmatch(r"node/\w+/\w+/0", key)]
        assert len(values) >= len(nodes)
        for _, node, variable, _ in values:
            assert texts[f"node/{node}/{variable}/0"] == text_of(getattr(nodes[node], variable))
    last = film.frames[-1].scene.caption
    assert all(words.rstrip(".。") in last[at] for at, words in enumerate(found.violation.rule))
    assert found.violation.detail.zh in last.zh
    assert len(film.frames) == len(trace)


def test_marks_arrows_and_captions_agree_with_each_step():
    """In a Raft group of five, the marks are the changes, and arrows join sender and receiver."""
    trace, film = run_of("raft")
    for number, frame in enumerate(film.frames):
        step = trace[frame.reached - 1]
        if not frame.kind.startswith("deliver") or "are not shown" in frame.scene.caption.en:
            continue
        shapes = shown(frame)
        old = trace[step.index - 1].frame.nodes[step.actor].variables
        new = step.frame.nodes[step.actor].variables
        own = f"node/{step.actor}"
        drawn = {key.split("/")[2] for key in shapes if key.startswith(f"{own}/")}
        changed = {variable for variable in new if new[variable] != old[variable]}
        marks = {key for key in shapes if key.endswith("/mark")}
        assert marks == {f"{own}/{variable}/mark" for variable in changed & drawn}
        assert {"role", "current_term", "log"} & new.keys() <= drawn
        log = new.get("log", ())
        terms = [shape.text for key, shape in shapes.items() if re.match(f"{own}/log/.*/term", key)]
        assert terms == [str(entry[0]) for entry in log[len(log) - len(terms) :]]
        arrow = shapes[f"row/{number}/arrow"]
        assert arrow.x1 == shapes[f"lane/{step.detail.sender}/0"].x1
        assert (arrow.x2, arrow.y1 < arrow.y2) == (shapes[f"lane/{step.actor}/0"].x1, True)
        caption = frame.scene.caption
        if "caption" in step.frame:
            continue
        assert ("changes nothing" in caption.en) == ("没有任何变化" in caption.zh)
        assert not (changed and "changes nothing" in caption.en)
        for words in (step.detail.sender, *(each.message_kind for each in step.detail.sent)):
            assert all(words in text for text in caption)


def test_a_long_run_counts_what_it_leaves_out():
    """Shown and counted steps add up to the run, and every fault is shown."""
    trace, film = run_of("raft")
    captions = " ".join(frame.scene.caption.en for frame in film.frames)
    quiet = sum(map(int, re.findall(r"Not shown: (\d+) step", captions)))
    gaps = [int(count) for count in re.findall(r"(\d+) (?:step is|steps are) not shown", captions)]
    assert quiet > 0
    steps = [frame for frame in film.frames if frame.kind != "no_effect"]
    assert len(steps) - len(gaps) + sum(gaps) + quiet == len(trace)
    kinds = {frame.kind for frame in film.frames}
    assert {"crash", "partition", "heal", "pause", "resume", "restart"} <= kinds
    part = protocol_film(trace, every_step=True, start_ms=130, end_ms=140)
    assert len(part.frames) == len(trace.between(130_000, 140_001))


def test_a_calm_phase_is_unrolled_until_it_has_shown_enough():
    """It has times, it ends with the unmet condition, and it says that the search went on."""

    def never(_world):
        """The nodes agree on pizza."""
        return False

    nodes = {"n1": bully.Member([], ["n2"]), "n2": bully.Member(["n1"], [])}
    found = protocol.search(protocol.System(nodes, eventually=[never])).counterexample
    found = replace(found, events=(protocol.Calm(label=0),))
    with patch("k8sedu.protocol.sim.replayed.CALM_STEPS", 30):
        trace = protocol.trace_of(found)
    times = [round(step.time_ms * 1000) for step in found.replay().steps[3:34]]
    assert [step.detail.clock_us for step in trace[2:33]] == times
    last = protocol_film(trace).frames[-1].scene.caption.en
    assert last.startswith(
        "**Progress condition not met:** The nodes agree on pizza. The animation"
    )


def test_a_failure_shows_what_was_printed_and_raised():
    """The user's text stays text."""
    film = run_of("two talkers")[1]
    captions = [frame.scene.caption.en.replace("\u2060", "") for frame in film.frames]
    assert "Printed: got **it" in captions[1]
    assert re.match(r"\*\*A handler fails\.\*\* .*KeyError", captions[-1])


def test_captions_and_details_have_the_fields_and_entries():
    """Objects and dicts are spelled out, ticks share a row, and `_tries` is hidden."""
    film = run_of("repliers")[1]
    _, ticks, received, _ = (frame.scene.caption.en for frame in film.frames)
    assert film.title.en == "Violated: “The log stays empty”"
    assert (
        ticks
        == "**n1’s tick timer fires 3 times**, so it sets ticks to 3 and sends append_reply to n2 and n3."
    )
    assert "term=5" in shown(film.frames[1])["sent/2/arrow"].label
    assert "** (term=4, match=1234567890, success=False) and appends" in received
    details = dict(shown(film.frames[-1])["node/n2"].details)
    assert details["log[0]"] == details["log[1]"] == "(4, tea)"


def test_on_a_phone_the_labels_stand_beside_the_arrows():
    """A label that is too long keeps its yes or no."""
    shapes = shown(run_of("repliers")[1].phone[2])
    assert shapes["row/2/text"].text == "append_reply(4, …, False)"
    assert shapes["row/2/text"].x > shapes["lane/n3/0"].x1 > shapes["row/2/arrow"].x2


@pytest.mark.parametrize("name", ["lock", "blocked", "nine talkers", "raft"])
def test_no_label_meets_an_arrow(name):
    """In every form, all arrows end to the left of the first letter of every label."""
    film = run_of(name)[1]
    for frame in (*film.frames, *film.phone, *film.lecture.frames):
        shapes = {shape.id: shape for shape in frame.scene.shapes}
        arrows = [each for each in shapes.values() if isinstance(each, Line) and each.layer == -1]
        ended = [arrow for arrow in arrows if arrow.id.startswith("row/")]
        labels = [shapes.get(arrow.id.replace("/arrow", "/text")) for arrow in ended]
        starts = [label.x for label in labels if getattr(label, "anchor", "") == "start"]
        assert len(starts) == len(ended)
        assert all(max(arrow.x1, arrow.x2) < x for arrow in arrows for x in starts)


def test_seven_servers_are_a_table_without_a_cut_value():
    """The dicts of the leader fit, because neighbors with the same value are joined."""
    system = group(Server, "store", size=7)
    trace = protocol.simulate(system, duration_ms=30, faults=["at 0 timeout n1"])
    film = protocol_film(trace)
    texts = said(film.frames[-1])
    assert trace[-1].frame.nodes["n1"].variables.role == texts["node/n1/role/0"] == "leader"
    assert len(set(trace[-1].frame.nodes["n1"].variables.next_index.values())) == 1
    assert texts["node/n1/next_index/0"] == "n2–n7: 1"
    assert not [text for key, text in texts.items() if key.startswith("node/n") and "…" in text]
    assert broken(film, most=1, lines=2) == []


def test_the_last_frame_shows_what_broke_and_where():
    """The guilty event, its node and the wrong answer are red, and the banner has the finding."""
    film = run_of("wrong read")[1]
    shapes = shown(film.frames[-1])
    texts = said(film.frames[-1])
    assert texts["row/3/text"] == "c1 reads 7 (before: nothing)"
    assert [shapes[f"row/{row}/arrow"].stroke for row in (1, 2)] == ["blue", "bad"]
    assert [shapes[f"node/{name}/box"].stroke for name in ("n1", "c1")] == ["line", "bad"]
    mark = shapes["node/c1/(calls)/mark"]
    assert texts["node/c1/(calls)/0"] == "read x → 7"
    assert mark.y < shapes["node/c1/(calls)/0"].y < mark.y + mark.h < shapes["node/c1/(calls)/1"].y
    assert shown(film.frames[-2])["row/2/arrow"].stroke == "orange"


def test_requests_roles_and_logs_read_as_their_author_means_them():
    """A read has no placeholder, a role may be a class, and a log may be called `entries`."""
    film = run_of("wrong read")[1]
    assert "** (number=1, read x)" in film.frames[1].scene.caption.en
    for frame in (film.frames[1], film.phone[1]):
        texts = said(frame)
        assert texts["row/1/text"] == "request(number=1, read x)"
        assert texts["node/n1/state/0"] == "Leader"
    chosen = protocol_film(run_of("wrong read")[0], variables=["entries"])
    assert [said(chosen.phone[1])[f"node/n1/entries/{at}/term"] for at in range(3)] == [*"112"]


@pytest.mark.parametrize("line", ["duplication 0.3", "loss 0.3", "reordering off"])
def test_a_repeated_setting_of_the_network_changes_nothing(line):
    """Its caption says so, also if the line has no end."""
    system = protocol.System({"a": bully.Member([], ["b"]), "b": bully.Member(["a"], [])})
    run = protocol.simulate(system, faults=[f"at 10 {line}", f"at 20 {line}"], duration_ms=30)
    captions = [frame.scene.caption.en for frame in protocol_film(run).frames]
    assert f"**“at 20 {line}” changes nothing at this point.**" in captions


def test_you_choose_the_variables():
    """Only those are on the cards, and a wrong name or run is one sentence."""
    trace = run_of("lock")[0]
    texts = said(protocol.play(trace, variables=["token"]).film.frames[-1])
    assert {key.split("/")[2] for key in texts if key.startswith("node/")} == {"name", "token"}
    with pytest.raises(K8sEduError, match="no node has the variable 'tokn'"):
        protocol.play(trace, variables=["tokn"])
    with pytest.raises(K8sEduError, match="got a run of raft"):
        protocol.play(raft.simulate(duration_ms=1))


@pytest.mark.parametrize("suffix", ["html", "svg", "pptx"])
def test_an_animation_can_be_exported(suffix, tmp_path):
    """It has the exports of every other animation."""
    player = protocol.play(run_of("clocks")[0])
    assert player.save(tmp_path / f"run.{suffix}").stat().st_size > 2_000
