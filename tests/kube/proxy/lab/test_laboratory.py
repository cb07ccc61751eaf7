"""Tests for the lab: each action plays on to its consequence, the picture agrees with the state, an
action in the past replaces later ones, and a rule opens the walk through the chains.
"""

from __future__ import annotations

import re
from random import Random
from typing import Any

import pytest
from support.connection_counts import undrawn_counts
from support.picture_laws import broken, said, shown

from k8sedu.kube.proxy import MODES, lab
from k8sedu.kube.proxy.lab import actions, chapters
from k8sedu.kube.proxy.lab.chapters import CHAPTER_US, LAST_STEP_OFFSET_US
from k8sedu.kube.proxy.lab.laboratory import Laboratory
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.widgets.explore import Event

WEB_1, WEB_2, WEB_3 = "10.244.1.10:8080", "10.244.2.10:8080", "10.244.1.11:8080"


@pytest.fixture
def laboratory(monkeypatch: pytest.MonkeyPatch) -> Laboratory:
    """Return the lab in its initial state. "Open connections" opens only a few."""
    monkeypatch.setattr(actions, "BATCH", 44)
    return lab()


def do(laboratory: Laboratory, *, chapter: int | None = None, **what: Any) -> list[Frame]:
    """Act at the end or in an earlier chapter, and return the frames that then play."""
    place = len(laboratory.chapters) - 1 if chapter is None else chapter
    laboratory.on_action(Event(time_us=place * CHAPTER_US + LAST_STEP_OFFSET_US, step=0, **what))
    return list(laboratory.film.frames[laboratory.film.start :])


def english(words: Any) -> str:
    """Return a title or a caption in English."""
    return text_at(words, 0, "en")


def total(frame: Frame, origin: str) -> int:
    """Return the sum of the counts from one origin that the Pods show."""
    return sum(int(text) for key, text in said(frame).items() if re.match(f"pod/.*/{origin}$", key))


def test_a_probe_changes_the_pod_then_the_slice_then_the_rules(laboratory: Laboratory) -> None:
    """Each of three steps changes one place and highlights it, and the reverse undoes it."""
    frames = do(laboratory, control="probe", value="fails")
    seen = [
        (texts[f"pod/{WEB_3}/state"], texts[f"slice/{WEB_3}/state"], f"rule/{WEB_3}/to" in texts)
        for texts in map(said, frames)
    ]
    assert seen == [
        ("not ready", "ready", True),
        ("not ready", "not ready", True),
        ("not ready", "not ready", False),
    ]
    for frame, part in zip(frames, (f"pod/{WEB_3}", "slice", "rules"), strict=True):
        halo, box = frame.scene.find("acting"), frame.scene.find(part)
        assert (halo.x, halo.y) == (box.x, box.y)  # type: ignore[attr-defined]  # both have a place
    film = laboratory.film
    assert (film.plays, film.until) == (True, len(film.frames) - 1)
    assert [len(laboratory.trace_until(step)) for step in range(4)] == [1, 1, 1, 2]
    assert film.menus[frames[-1].scene.find(f"pod/{WEB_3}").menu or ""][0].name == "ready"
    assert f"rule#{WEB_3}" in shown(do(laboratory, action="ready", shape=f"pod/{WEB_3}")[-1])


def test_counts_rise_on_arrival(laboratory: Laboratory) -> None:
    """The first connections count one by one, only after their flight, and the end has them all."""
    frames = do(laboratory, control="open")
    arrived = [total(frame, "client") + total(frame, "outside") for frame in frames]
    assert arrived[:9] == [0, 0, 0, 0, 0, 1, 2, 3, 4]
    assert arrived == sorted(arrived)
    assert (total(frames[-1], "client"), total(frames[-1], "outside")) == (40, 4)
    assert (said(frames[4])["client/sent"], said(frames[4])["outside/sent"]) == ("3 sent", "1 sent")


def test_a_dot_has_its_addresses_before_and_after_dnat(laboratory: Laboratory) -> None:
    """A connection to the ClusterIP keeps its source, and one to the NodePort gets SNAT."""
    scene = do(laboratory, control="open")[3].scene
    inside, outside = (
        {english(name): value for name, value in scene.find(f"dot/{number}").details}
        for number in (1, 3)
    )
    first, _, third, *_ = laboratory.state.opened
    assert inside["before DNAT"] == "10.244.1.200:20000 → 10.96.0.7:80"
    assert inside["after DNAT"] == f"10.244.1.200:20000 → {first.endpoint}"
    assert outside["before DNAT"] == "203.0.113.9:20002 → 192.168.10.11:30080"
    assert outside["after DNAT and SNAT"] == f"{third.new_source} → {third.endpoint}"


def random_action(laboratory: Laboratory, rng: Random) -> dict[str, Any]:
    """Return one of the things that the reader can do now."""
    film = laboratory.film
    pods = [each for each in film.frames[-1].scene.shapes if (each.menu or "").startswith("pod")]
    if pods and rng.random() < 0.5:
        pod = rng.choice(pods)
        return {"action": rng.choice(film.menus[pod.menu or ""]).name, "shape": pod.id}
    control = rng.choice([each for each in film.controls if each.id not in {"many", "undo"}])
    if control.id == "scale":
        return {"control": "scale", "value": rng.randint(0, 5)}
    return {"control": control.id, "value": rng.choice(getattr(control, "options", [[None]]))[0]}


@pytest.mark.parametrize("seed", range(4))
def test_the_picture_agrees_with_a_random_session(seed: int, laboratory: Laboratory) -> None:
    """Rules, counts and captions are those of the state, and the film is the one drawn whole."""
    rng = Random(seed)
    do(laboratory, control="mode", value=tuple(MODES)[seed % 4])
    for _ in range(6):
        do(laboratory, **random_action(laboratory, rng))
        end = do(laboratory, control="open")[-1]
        state, texts = laboratory.state, said(end)
        used = {endpoint for endpoint, count in state.served.items() if count}
        assert {f"rule#{endpoint}" for endpoint in used} <= shown(end).keys()
        assert total(end, "client") + total(end, "outside") == state.sent - state.lost
        assert (
            int(texts["client/sent"].split()[0]) + int(texts["outside/sent"].split()[0])
            == state.sent
        )
        lost = sum(each.outcome != "answered" for each in state.opened)
        start = {0: "**The new", 44: "**All new"}.get(lost, "**Some new")
        assert english(end.scene.caption).startswith(start)
        losses = [texts.get(f"{origin}/lost", "0") for origin in ("client", "outside")]
        assert sum(int(text.split()[0]) for text in losses) == state.lost
        if state.dead & set(state.known):
            assert "is gone" in english(end.scene.title)
    assert not any(map(undrawn_counts, laboratory.film.frames))
    assert broken(laboratory.film, most=5) == []
    assert chapters.film(laboratory.chapters, ()).frames == tuple(laboratory.film.frames)


def test_an_action_draws_only_its_own_chapter(laboratory: Laboratory) -> None:
    """Earlier frames are shared with the film before, and earlier chapters keep their states."""
    do(laboratory, control="scale", value=1)
    before = laboratory.film.frames
    do(laboratory, control="scale", value=4)
    assert count_shared_frames(before, laboratory.film.frames) == len(before)
    assert [len(chapter.state.pods) for chapter in laboratory.chapters] == [3, 1, 4]


def test_going_back_replaces_later_actions_and_says_so(laboratory: Laboratory) -> None:
    """An action in the past removes later chapters with a notice, and undo restores them."""
    do(laboratory, action="kill", shape=f"pod/{WEB_1}")
    do(laboratory, control="tell")
    assert not laboratory.film.notice
    do(laboratory, chapter=0, control="scale", value=2)
    assert [chapter.name.en for chapter in laboratory.chapters] == ["start", "2 Pods"]
    assert "2 later actions" in english(laboratory.film.notice)
    do(laboratory, control="undo")
    assert [chapter.name.en for chapter in laboratory.chapters] == ["start", "kill web-1", "sync"]
    assert laboratory.state.dead == {WEB_1}


@pytest.mark.parametrize("mode", MODES)
def test_a_rule_opens_the_walk_to_its_pod_and_back(mode: str) -> None:
    """The walk reaches the Pod of the rule even with affinity, and changes nothing in the lab."""
    laboratory = lab(mode=mode)
    do(laboratory, control="affinity", value="5")
    do(laboratory, control="one")
    picture, state = laboratory.film, laboratory.state.frame()
    for endpoint in (WEB_1, WEB_2, WEB_3):
        frames = do(laboratory, action="walk", shape=f"rule/{endpoint}")
        (arrival,) = (frame for frame in frames if frame.kind == "arrive")
        assert endpoint.partition(":")[0] in english(arrival.scene.caption)
        laboratory.click("back", "back")
        assert laboratory.film.frames is picture.frames
        assert laboratory.step == len(picture.frames) - 1
    assert laboratory.state.frame() == state


def test_the_walk_to_a_dead_pod_ends_there(laboratory: Laboratory) -> None:
    """The picture shows a cross at the dead Pod, and no reply."""
    do(laboratory, action="kill", shape=f"pod/{WEB_2}")
    frames = do(laboratory, action="walk", shape=f"rule/{WEB_2}")
    assert "answer" not in [frame.kind for frame in frames]
    end = frames[-1].scene
    assert (end.find("packet/walk").stroke, end.find("packet/walk").icon) == ("vermillion", "cross")  # type: ignore[attr-defined]  # a token
    assert "no Pod is there" in english(end.caption)


def test_the_caption_says_which_address_is_local() -> None:
    """The outside client reaches a Pod that the ClusterIP does not, until its policy is Local."""
    laboratory = lab()
    captions = []
    for control in ("policy", "external"):
        laboratory.press(control, value="Local")
        laboratory.press("open")
        captions.append(laboratory.film.frames[-1].scene.caption.en)
    assert "3 Pods:** the ClusterIP is Local, but the NodePort uses all nodes" in captions[0]
    assert "2 Pods:** the policy Local uses only Pods on the node" in captions[1]
