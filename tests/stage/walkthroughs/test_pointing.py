"""In every picture, a sentence can name any label and any line of the script, and write notes."""

from functools import cache, partial
from random import Random

import pytest
from pptx import Presentation
from support.picture_laws import said, shown

from k8sedu import (
    K8sEduError,
    Say,
    Words,
    borg,
    docker,
    etcd,
    kube,
    protocol,
    raft,
    scheduler,
    service,
)
from k8sedu.course.steps.walkthroughs import read_walkthrough
from k8sedu.kube import apiserver
from k8sedu.protocol.examples import bully
from k8sedu.stage import walk_through
from k8sedu.stage.rendering.marks import Pen, flatten_to_marks
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.footprints import holds, list_footprints, overlap
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.walkthroughs.places import Playhead

SCRIPTS = {
    "raft": (
        partial(raft.simulate, size=3, duration=500),
        {
            "at 0 timeout n1": "election_timeout",
            "at 100ms x=1": "client_request",
            "at 150ms put y 2": "client_request",
            "at 251ms drop_next append_entries from n1 to n3": None,
            "at 300ms crash leader until 350ms": "crash",
            "at 400ms isolate n2": "partition",
            "at 450ms stop n2 n3": "crash",
        },
    ),
    "etcd": (
        partial(etcd.simulate, duration="4s"),
        {
            "at 2s put red 1": "put",
            "at 2.05s put blue 2": "put",
            "at 2.1s etcdctl del red": "delete_range",
            "at 2.3s grant 1 3": "lease_grant",
            "at 2.6s c2: get blue": "client_reply",
            "at 2.8s c2: txn if mod blue = 1 then put blue 3": "client_reply",
            "at 3s pause c2 until 3.5s": "client_pause",
        },
    ),
    "store": (etcd.run_commands, {"put a 1": "answer", "get a": "answer", "del a": "answer"}),
    "borg": (
        partial(borg.simulate, borg.small_cell.workload(), duration="3s"),
        {"at 2s switch off m1": "machine_crash"},
    ),
    "scheduler": (
        partial(scheduler.simulate, duration="1s"),
        {"at 500ms cordon m1": "order", "at 900ms crash m2": "node_crash"},
    ),
    "service": (
        partial(service.simulate, duration="2s"),
        {"at 1s crash web-1": "kill", "at 1.5s scale 4": "start"},
    ),
    "protocol": (
        partial(protocol.simulate, bully.system(), duration=700),
        {"at 500ms partition n4 | n1 n2 n3": "partition", "at 600ms loss 0.5": "network"},
    ),
    "kube": (
        partial(kube.simulate, duration="8s"),
        {
            "at 0s kubectl create deployment web --image=nginx": "command",
            "at 3s kubectl scale deployment web --replicas=2": "command",
            "at 7s crash node-3": "fault",
        },
    ),
    "docker": (
        partial(docker.simulate, []),
        {'at 1s request "docker run -d --name web nginx"': "run", "at 2s crash web": "crash"},
    ),
    "apiserver": (
        apiserver.tell,
        {
            "ann create web a=1": "create",
            "ann watch": "watch",
            "ann patch web a=2": "patch",
            "ann set web a=3": "update",
        },
    ),
}
PICTURES = [
    ("raft", "election"),
    ("etcd", "terms"),
    ("etcd", "leases"),
    ("etcd", "requests"),
    ("store", "trees"),
    ("borg", None),
    ("scheduler", None),
    ("service", None),
    ("protocol", None),
    ("kube", "follow"),
]
SAMPLES = [2, pytest.param(1000, marks=pytest.mark.nightly)]


@cache
def simulate(system):
    function, lines = SCRIPTS[system]
    return function(list(lines))


@cache
def draw_film(system, view):
    return simulate(system).play(view).film


def tell(system, view, *sentences):
    """Return the frames of the sentences on a page, on a slide and on a phone."""
    film = walk_through(draw_film(system, view), sentences, simulate(system))
    steps = [step for step, frame in enumerate(film.frames) if frame.is_key]
    for frames in (film.frames, film.lecture and film.lecture.frames, film.phone):
        if frames:
            yield [frames[step] for step in steps]


def tell_page(system, view, *sentences):
    return next(tell(system, view, *sentences))


def describe(frame):
    return join_rows(frame.scene.description)


@cache
def list_labels(system, view):
    (frame,) = tell_page(system, view, Say("All.", at="end"))
    labels = {
        text: own
        for code in ("en", "zh")
        for own, text in said(frame, code).items()
        if text.strip()
    }
    reserved = {*draw_film(system, view).parts.names, "all", "now"}
    names = [
        (f'"{text}"' if {*text.lower().split()} <= reserved else text, own)
        for text, own in labels.items()
    ]
    Random(0).shuffle(names)
    return names


@pytest.mark.parametrize("count", SAMPLES)
@pytest.mark.parametrize(("system", "view"), PICTURES)
def test_every_label_can_be_highlighted_hidden_and_shown_again(system, view, count):
    """The names are read off the picture, in both languages."""
    for name, own in list_labels(system, view)[:count]:
        sentences = [
            Say("A.", at="end"),
            Say("B.", focus=name),
            Say("C.", hide=name),
            Say("D.", show=name),
        ]
        whole, focused, hidden, again = tell_page(system, view, *sentences)
        before, after = (
            {
                mark.id: mark.opacity
                for mark in flatten_to_marks(frame.scene.shapes, Pen(frame.time_us, "light", "en"))
            }
            for frame in (whole, focused)
        )
        assert after[own] == before[own], name
        assert after != before, name
        assert own not in said(hidden), name
        assert said(again) == said(whole), name


@pytest.mark.parametrize("rounds", [1, pytest.param(8, marks=pytest.mark.nightly)])
@pytest.mark.parametrize(("system", "view"), PICTURES)
def test_notes_cover_no_text_and_are_in_view_in_every_form(system, view, rounds):
    """The pictures are complete, so they have little room."""
    names = [name for name, _ in list_labels(system, view) if "→" not in name]
    for seed in range(rounds):
        first, second, third = Random(seed).sample(names, 3)
        notes = {
            first: Words("a rather long label of several words", "一个比较长的标注"),
            f"{first}, {second}": Words("bracket", "括号"),
            f"{second} -> {third}": Words("arrow", "箭头"),
        }
        for (frame,) in tell(system, view, Say("So.", at="end", note=notes)):
            scene = frame.scene
            scene.check()
            marks = list_footprints(scene.shapes, frame.time_us)
            boxes = [
                mark
                for mark in marks
                if mark.shape.fill == "tint:yellow" and mark.shape.id.startswith("pen/")
            ]
            assert len(boxes) == len(notes)
            for note in boxes:
                covered = [
                    mark.shape.id for mark in marks if mark.text and overlap(mark.box, note.box)
                ]
                assert all(own.startswith(note.shape.id.removesuffix("box")) for own in covered)
                assert holds(scene.viewport or Box(0, 0, scene.width, scene.height), note.box)
            for text in notes.values():
                assert text.en in describe(frame).en
                assert text.zh in describe(frame).zh


@pytest.mark.parametrize("system", SCRIPTS)
def test_every_line_of_a_script_is_a_moment_with_or_without_its_time(system):
    """A run stores many of these lines in another spelling."""
    run = simulate(system)
    timed = Playhead(draw_film(system, None), run)
    untimed = Playhead(draw_film(system, None), run)
    for line, kind in SCRIPTS[system][1].items():
        place = timed.move_to(line)
        assert place == untimed.move_to(
            line.split(maxsplit=2)[2] if line.startswith("at ") else line
        )
        if kind is None:
            assert place.time_us == 251_000
        else:
            steps = [step for step in run.where(kind) if step.actor in ("", place.facts["actor"])]
            assert any(0 <= place.time_us - step.time_us < 30_000 for step in steps), line


def test_an_actor_wins_over_other_fields():
    """Most nodes send a message before they get one."""
    for node in ("n1", "n2", "n3", "n4"):
        playhead = Playhead(draw_film("protocol", None), simulate("protocol"))
        assert playhead.move_to(f"deliver {node}").facts["actor"] == node


def test_the_step_of_a_sentence_is_labeled_and_its_effect_has_a_width():
    """These writes are too close together for the view to name them."""
    sentences = [
        Say("A.", at="put blue", show="writes"),
        Say("B.", at="delete red"),
        Say("C.", at="resume c2"),
    ]
    for put, delete, _ in tell("etcd", "terms", *sentences):
        assert "put blue" in " ".join(said(put).values())
        assert "del" in " ".join(said(delete).values())
        edge = number_at(put.scene.find("axis/ahead").x, put.time_us)
        assert put.scene.axis.x(put.time_us) < edge < put.scene.axis.x(delete.time_us)


def test_a_hidden_label_takes_its_box_and_its_facts_along():
    """A label that a later sentence shows is hidden from the start."""
    hidden, whole, single = tell_page(
        "raft",
        "election",
        Say("A.", at=250, show="logs"),
        Say("B.", show="y=2"),
        Say("C.", hide="y=2@n2"),
    )
    assert "y=2" in describe(whole).en
    assert "y=2" not in describe(hidden).en
    assert "x=1" in describe(hidden).en
    assert "y=2" in describe(single).en
    gone = shown(whole).keys() - shown(single).keys()
    assert {type(shown(whole)[own]).__name__ for own in gone} >= {"Rect", "Label"}
    assert all("/n2/" in own for own in gone)


def test_a_kept_note_stays_at_its_moment_and_speaks_both_languages():
    """A lesson writes it in Markdown."""
    english = "- A\n  at: c2: txn\n  note c2@now: {answer}\n  keep: yes\n- B\n  at: pause c2\n- C\n  hide: failed"
    sentences = read_walkthrough(english, "- 甲\n  note c2@now：比较{answer}\n- 乙\n- 丙")
    frames = tell_page("etcd", "requests", *sentences)
    assert ["比较失败" in said(frame, "zh").values() for frame in frames] == [True, True, False]
    assert "Note on c2 at 2.8 s: failed" in describe(frames[1]).en


def test_a_note_stays_text_in_exports(tmp_path):
    """It is no markup, either."""
    talk = simulate("raft").walkthrough([Say("So.", at=90, show="servers", note={"n1": "<i>"})])
    assert "&lt;i&gt;</t" in talk.save(tmp_path / "talk.svg", step=0).read_text(encoding="utf-8")
    (slide,) = Presentation(talk.save(tmp_path / "talk.pptx")).slides
    assert "<i>" in slide.element.xpath(".//a:t/text()")


@pytest.mark.parametrize(
    ("directions", "message"),
    [
        ({"focus": "folower"}, "did you mean 'follower'"),
        ({"focus": "x=1"}, "add show='logs'$"),
        ({"show": "logs", "focus": "2@n1"}, "n1 has .*x=1"),
        ({"show": "logs", "focus": "2@n3"}, "n3 has .*x=1"),
        ({"hide": "servers", "note": {"x=1@n2": "a"}}, "add show='logs'$"),
        ({"hide": "servers", "focus": "votes"}, "hide='servers' also hides votes"),
        ({"note": {"servers -> n1": "a"}}, "lies within the part servers"),
        ({"hide": "n9"}, "shows no 'n9'"),
        ({"at": "crsh leader"}, "did you mean 'crash leader'"),
        ({"at": "x=1"}, "no further line 'x=1' runs after 250 ms"),
        ({"note": "n1"}, "expected names with texts"),
        ({"note": {"": "a"}}, "shows no ''"),
        ({"note": {"n1 -> n1": "a"}}, "two different ends"),
        ({"note": {"now": "a"}}, "needs a time axis"),
        ({"note": {"n1": "a" * 61}}, "the limit is 60 characters"),
        ({"note": {"n1" + ", n2" * count: "a" for count in range(9)}}, "the limit is 8 notes"),
    ],
)
def test_a_wrong_direction_gets_a_short_error(directions, message):
    """It says what to write instead."""
    with pytest.raises(K8sEduError, match=f"^sentence 2: .*{message}") as error:
        tell_page("raft", "election", Say("A.", at=250, show="servers"), Say("B.", **directions))
    assert len(str(error.value)) < 250


def test_a_kept_note_stands_still_while_the_picture_moves():
    """A new note waits for its sentence."""
    sentences = [
        Say("A.", at=90, note={"n1": "old"}, keep=True),
        Say("B.", at=140, note={"n2": "new"}),
    ]
    _, *way, last = walk_through(draw_film("raft", None), sentences).frames
    (own,) = (own for own, text in said(last).items() if text == "old")
    assert {frame.scene.find(own) for frame in way} == {last.scene.find(own)}
    assert not any("new" in said(frame).values() for frame in way)


def list_drawn(frame, ending):
    """Return one kind of the shapes of notes, in the order of the notes."""
    marks = list_footprints(frame.scene.shapes, frame.time_us)
    own = (mark for mark in marks if mark.shape.id.startswith("pen/"))
    return [mark for mark in own if mark.shape.id.endswith(ending)]


def test_opposite_arrows_keep_apart_with_their_texts_outside():
    """They join the boxes of two parts, and the first does not move for the second."""
    first, second = tell_page(
        "service",
        None,
        Say("A.", show="clients, rules", note={"clients -> rules": "ask"}, keep=True),
        Say("B.", note={"rules -> clients": "reply"}),
    )
    there, back = (mark.box for mark in list_drawn(second, "/arrow"))
    ask, reply = (mark.box for mark in list_drawn(second, "/box"))
    assert ask.level < there.level < back.level < reply.level
    assert not overlap(there, back)
    marks = list_footprints(second.scene.shapes, second.time_us)
    (rules,) = (mark.box for mark in marks if mark.shape.id == "rules/box")
    assert rules.x - 10 < there.x + there.w < rules.x
    assert set(list_drawn(first, "")) < set(list_drawn(second, ""))


def test_an_arrow_between_cells_ends_in_its_own_row():
    """Another row lies between them."""
    sentence = Say("A.", at=250, show="logs", note={"x=1@n3 -> x=1@n1": ""})
    (frame,) = tell_page("raft", "election", sentence)
    marks = list_footprints(frame.scene.shapes, frame.time_us)
    cell = next(mark for mark in marks if mark.shape.id.startswith("entry/n1/"))
    (head,) = list_drawn(frame, "/head")
    assert head.box.y == pytest.approx(cell.box.level, abs=2)


def test_a_moment_has_its_dot_and_its_text_at_that_time():
    """The bar of n1 begins with a label."""
    sentence = Say("A.", at=250, show="timeline", note={"n1@15ms": "leads"})
    (frame,) = tell_page("raft", "election", sentence)
    (dot,) = list_drawn(frame, "/dot")
    (text,) = list_drawn(frame, "/box")
    assert text.box.x < dot.box.middle < text.box.x + text.box.w


def test_a_bracket_goes_around_tall_boxes():
    """Their names stand in a corner."""
    (frame,) = tell_page("borg", "architecture", Say("A.", at="end", note={"m2, m3": ""}))
    (bracket,) = list_drawn(frame, "/bracket")
    (machine,) = list_footprints((frame.scene.find("machine/m3"),), frame.time_us)
    assert holds(bracket.box, machine.box)
