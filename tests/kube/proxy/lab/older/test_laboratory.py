"""Tests for the lab: each action plays on to its consequence, the picture agrees with the state, an
action in the past replaces later ones, and a rule opens the walk through the chains.
"""

from typing import Any

import pytest
from support.picture_laws import said, shown

from k8sedu.kube.proxy import MODES
from k8sedu.kube.proxy.lab.older import actions
from k8sedu.kube.proxy.lab.older.chapters import CHAPTER_US, LAST_STEP_OFFSET_US
from k8sedu.kube.proxy.lab.older.laboratory import Laboratory, lab
from k8sedu.stage.animation.document import Frame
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
