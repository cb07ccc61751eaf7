"""The lab of term and revision: each action plays to its consequence, and can be reversed."""

import json
from random import Random

import pytest
from support.legibility import Eye, letters
from support.picture_laws import broken, said
from support.term_labels import untrue

from k8sedu import etcd
from k8sedu.etcd.lab.terms import START_US, WINDOW_US, TermLabError, TermLaboratory
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.widgets.explore import Event


def headline(lab: TermLaboratory) -> str:
    """Return the headline on screen."""
    return text_at(lab.film.frames[lab.step].scene.title, 0, "en")


def offered(lab: TermLaboratory, member: str) -> list[str]:
    """Return the actions in a member's menu on screen."""
    menu = lab.film.frames[lab.step].scene.find(f"member/{member}").menu
    return sorted(action.name for action in lab.film.menus[str(menu)] if action.name != "why")


def test_stop_the_leader_and_start_it_again() -> None:
    """The first button plays until the revision continues, the second until n1 has caught up."""
    lab = etcd.term_lab()
    lab.press("stop_leader")
    texts = said(lab.film.frames[lab.step])
    assert lab.film.plays
    assert [texts[f"now/{name}"] for name in ("term", "revision", "index")] == ["3", "5", "8"]
    lab.wait(1.5)
    lab.press("start_again")
    assert headline(lab) == "n1 catches up, from revision 4 to 7"


def test_a_wait_is_explained_attempt_by_attempt() -> None:
    """n2 forwards a write to the isolated leader, the first retry goes to that leader, and only
    the client's second timeout ends the wait. The isolated leader keeps its term on the band.
    """
    lab = etcd.term_lab()
    lab.press("stop_leader")
    lab.press("start_again")
    lab.click("member/n3", "isolate")
    frame = lab.film.frames[lab.step]
    steps = lab.trace.between(lab.trace.where("partition")[0].time_us, frame.time_us)
    sent = [step for step in steps if step.kind == "client_request"]
    taken = next(step for step in steps if step.kind == "receive_client_request")
    assert [step.detail["to"] for step in sent] == ["n2", "n3", "n1"]
    assert (taken.actor, taken.detail["to"]) == ("n2", "n3")
    assert [step.time_us - sent[0].time_us for step in sent] == [0, 1_500_000, 3_000_000]
    texts, own = said(frame), f"wait/{sent[0].index}"
    notes = [texts[f"{own}/{part}"] for part in ("why/0", "why/1", "again")]
    assert notes == ["n2 → cut-off n3", "sent to cut-off n3", "client times out every 1.5 s"]
    assert frame.scene.caption.en.startswith("After 3 s and 2 client timeouts")
    assert "term 3" in texts.values()
    assert list(untrue(frame, lab.trace)) == []


def test_the_note_on_an_empty_entry_stays_behind_the_playhead() -> None:
    """The lab pauses just after the entry, where a note to its right would be cut."""
    lab = etcd.term_lab()
    lab.press("stop_leader")
    lab.press("start_again")
    frame = lab.film.frames[lab.step]
    lines = letters(frame.scene.shapes, Eye(frame.time_us, "light", "en"))
    ends = [line.box.right for line in lines if line.shape.id.startswith("why/3/")]
    assert ends
    assert max(ends) < frame.scene.axis.x(frame.time_us)


def test_every_action_has_its_reverse() -> None:
    """A menu offers what undoes the member's state, and reconnecting one member keeps another
    isolated.
    """
    lab = etcd.term_lab(size=5)
    assert offered(lab, "n2") == ["crash", "partition", "pause"]
    for member, action in (("n2", "crash"), ("n2", "isolate"), ("n3", "isolate")):
        lab.click(f"member/{member}", action)
    assert offered(lab, "n2") == ["reconnect", "restart"]
    lab.click("member/n3", "reconnect")
    assert headline(lab).startswith("n3 catches up")
    assert (offered(lab, "n2"), offered(lab, "n3")) == (
        ["reconnect", "restart"],
        ["crash", "partition", "pause"],
    )


def test_a_rewound_lab_says_what_it_drops() -> None:
    """An action before a later one replaces it with a notice, and undo brings it back."""
    lab = etcd.term_lab()
    lab.stop()
    before = lab.trace
    lab.act(Event(1_000_000, 1, action="crash", shape="member/n2"))
    assert "1 later action" in text_at(lab.film.notice, 0, "en")
    assert [step.actor for step in lab.trace.where("crash")] == ["n2"]
    lab.press("undo")
    assert lab.trace is before


def test_impossible_actions_are_refused() -> None:
    """Each refusal is one sentence, and leaves the run as it was."""
    lab = etcd.term_lab(size=1)
    with pytest.raises(TermLabError, match="No member is down"):
        lab.start()
    with pytest.raises(TermLabError, match="unknown member 'n7', expected one of n1"):
        lab.stop("n7")
    with pytest.raises(TermLabError, match="the only member"):
        lab.isolate()
    assert not lab.events
    lab.stop()
    with pytest.raises(TermLabError, match="There is no leader"):
        lab.stop()


@pytest.mark.parametrize("seed", range(2))
def test_the_continued_animation_equals_the_one_drawn_whole(seed: int) -> None:
    """After random actions, some of them in the past, only the last windows are drawn again."""
    random, lab = Random(seed), etcd.term_lab(seed=seed)
    for _ in range(8):
        lab.step = max(lab.step - random.choice((0, 0, 3)), 0)
        member = random.choice(("n1", "n2", "n3"))
        lab.click(f"member/{member}", random.choice(offered(lab, member)))
    before = lab.film
    lab.wait(12)
    whole = lab.draw_run(lab.trace, None).document
    assert tuple(lab.film.frames) == tuple(whole.frames)
    assert tuple(lab.film.phone or ()) == tuple(whole.phone or ())
    assert lab.film.marks == whole.marks
    assert count_shared_frames(before.frames, lab.film.frames) > len(before.frames) / 2


@pytest.mark.parametrize(("seed", "size"), [(0, 3), (1, 3), (2, 5), (3, 2)])
def test_the_picture_is_true_after_any_actions(seed: int, size: int) -> None:
    """Wherever an action pauses the lab, every label agrees with the run and is legible."""
    random, lab = Random(seed), etcd.term_lab(size=size, seed=seed)
    for _ in range(10):
        member = f"n{random.randrange(size) + 1}"
        if random.random() < 0.2:
            lab.press("longer")
        else:
            lab.click(f"member/{member}", random.choice(offered(lab, member)))
        assert list(untrue(lab.film.frames[lab.step], lab.trace)) == []
    assert broken(lab.film, most=3) == []


def test_a_paused_lab_shows_who_has_the_new_revision() -> None:
    """The lanes end on each member's current revision, and an isolation is named in its lane."""
    lab = etcd.term_lab()
    lab.stop("n3")
    lab.start("n3")
    lab.isolate("n3")
    texts = said(lab.film.frames[lab.step])
    assert [texts[f"head/n{number}/revision"] for number in (1, 2, 3)] == ["8", "8", "6"]
    assert any(name.startswith("lane/n3/") and "cut off" in text for name, text in texts.items())


def test_reconnecting_one_of_two_isolated_members() -> None:
    """The other one stays isolated, and only the member that is back gets a step."""
    lab = etcd.term_lab()
    lab.isolate("n2")
    lab.isolate("n3")
    assert headline(lab) == "n1 steps down: there is no leader"
    before = lab.step
    lab.reconnect("n2")
    assert ["reconnect" in offered(lab, name) for name in ("n2", "n3")] == [False, True]
    steps = [frame for frame in lab.film.frames[before:] if frame.kind in ("heal", "partition")]
    assert [text_at(each.scene.title, 0, "en") for each in steps] == ["n1, n2 are reconnected"]


def test_the_recipe_repeats_the_run() -> None:
    """Calls and clicks are recorded, so a page can open the same lab."""
    lab = etcd.term_lab()
    lab.isolate()
    lab.press("longer")
    lab.reconnect("n1")
    again = etcd.term_lab()
    for event in json.loads(lab.recipe)[4]:
        again.act(Event(*event))
    assert again.trace.digest() == lab.trace.digest()


def test_a_scenario_keeps_its_later_writes() -> None:
    """In a lab on your own run, an action does not drop the requests that follow."""
    faults = ["at 0 timeout n1", 'at 3000 request "put a 1"']
    lab = etcd.term_lab(trace=etcd.simulate(duration_ms=4_000, faults=faults))
    lab.stop("n2")
    assert lab.trace.where("put")
    assert not lab.film.notice


def test_a_crash_is_in_view_when_its_member_catches_up_in_the_next_window() -> None:
    """The member starts again just after the first window has ended."""
    lab = etcd.term_lab()
    lab.stop()
    crash_us = lab.trace.where("crash")[0].time_us
    lab.wait((START_US + WINDOW_US - lab.now_us) / 1e6 + 0.1)
    lab.start()
    scene = lab.film.frames[lab.step].scene
    assert "catches up" in scene.title.en
    assert START_US < scene.axis.start_us < crash_us
