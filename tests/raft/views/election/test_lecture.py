"""Tests for Raft's pictures on slides."""

from itertools import groupby

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import raft
from k8sedu.raft.views.election.film import film
from k8sedu.stage import Document, Frame

ENDINGS = {
    "replicas": {"pizza is on 2 running servers"},
    "rivals": {"pizza: 2 of 5"},
    "split": {"term 1: split vote", "term 2: n5 wins"},
    "behind": {"votes for n3: 1 of 3"},
}
"""A run → texts that its last slide shows."""


@pytest.fixture(scope="module")
def slides() -> dict[str, Document]:
    """Return the short version of each run."""
    script = "at 500ms request dinner=pizza; at 700ms crash n1"
    replicas = raft.simulate(script, size=3, seed=1, duration="900ms")
    script = (
        "at 500ms request dinner=tea; at 700ms partition n1 n5 | n2 n3 n4 until 2s;"
        " at 705ms request dinner=pizza; at 1.5s request dinner=soup"
    )
    rivals = raft.simulate(script, size=5, seed=7, duration="3s")
    split = raft.simulate("at 1ms align_timers", size=5, seed=1, duration="700ms")
    script = (
        "at 400ms request dinner=pizza; at 600ms request dinner=soup;"
        " at 500ms partition n3 | n1 n2 until 820ms"
    )
    behind = raft.simulate(script, size=3, seed=5, duration="1.1s")
    players = {
        "replicas": replicas.play(start="480ms"),
        "rivals": rivals.play(start="690ms", end="1.9s"),
        "split": split.play(end="330ms"),
        "behind": behind.play(start="590ms", end=behind.where("refuse_vote")[-1].time_ms + 0.1),
    }
    return {name: player.film.lecture for name, player in players.items()}


def values(frame: Frame) -> dict[str, list[str]]:
    """Return the words in each server's log, as the picture shows them."""
    logs: dict[str, list[str]] = {}
    for own, text in said(frame).items():
        if own.startswith("entry/"):
            logs.setdefault(own.split("/")[1], []).append(text)
    return logs


def step_with(document: Document, caption: str) -> Frame:
    """Return the first frame whose caption contains a text."""
    return next(frame for frame in document.frames if caption in frame.scene.caption.en)


def test_the_last_step_shows_the_answer(slides: dict[str, Document]) -> None:
    """Every animation is legible, and ends with its outcome."""
    for name, texts in ENDINGS.items():
        assert texts <= set(said(slides[name].frames[-1]).values()), name
        assert broken(slides[name]) == [], name
        captions = [each for each, _ in groupby(f.scene.caption for f in slides[name].frames)]
        assert len(set(captions)) == len(captions) <= 10


def test_each_side_counts_only_its_own_servers(slides: dict[str, Document]) -> None:
    """Two servers never have "5 of 5", and only the majority has the strong frame."""
    dinner = slides["rivals"]
    cut = step_with(dinner, "network splits")
    counts = [said(cut)[f"count/{side}/text"][:6] for side in (0, 1)]
    assert counts == ["2 of 5", "3 of 5"]
    assert [shown(cut)[f"side/{side}"].dashed for side in (0, 1)] == [True, False]
    rivals = step_with(dinner, "soup is committed")
    assert values(rivals) == {
        **{name: ["tea", "pizza"] for name in ("n1", "n5")},
        **{name: ["tea", "soup"] for name in ("n2", "n3", "n4")},
    }
    assert said(rivals)["count/0/text"] == "pizza: 2 of 5"
    assert sum(own.endswith("/crown") for own in shown(rivals)) == 2


def test_half_of_the_servers_get_no_strong_frame() -> None:
    """Two of four are no majority, on either side."""
    faults = ["at 400 request x=1", "at 500 partition n1 n2"]
    lecture = film(raft.simulate(size=4, seed=1, duration_ms=510, faults=faults)).lecture
    shapes = shown(step_with(lecture, "network splits"))
    assert [shapes[f"side/{side}"].dashed for side in (0, 1)] == [True, True]


def test_a_refused_vote_is_drawn(slides: dict[str, Document]) -> None:
    """The server that refuses has a cross, and the count is that of the votes."""
    refusal = step_with(slides["behind"], "n2 does not vote")
    assert refusal.scene.find("ballot/n2/sign").name == "cross"
    assert said(refusal)["count/votes/text"] == "votes for n3: 1 of 3"
    last = slides["behind"].frames[-1].scene
    assert [last.find(f"ballot/{name}/sign").name for name in ("n1", "n2")] == ["cross", "cross"]
    in_ring = step_with(slides["split"], "does not vote")
    assert in_ring.scene.find(f"ballot/{in_ring.actor}/sign").name == "cross"


def test_a_new_value_travels_before_the_caption_changes(slides: dict[str, Document]) -> None:
    """The picture before a new caption has a copied value where it comes from: at the leader."""
    frames = slides["replicas"].frames
    commit = frames.index(step_with(slides["replicas"], "pizza is committed"))
    between, after = frames[commit - 1].scene, frames[commit].scene
    copy = next(own for own in shown(frames[commit]) if own in ("entry/n1/2/1", "entry/n2/2/1"))
    assert between.caption != after.caption
    assert between.find(copy).x == after.find("entry/n3/2/1").x != after.find(copy).x


def test_given_logs_are_drawn() -> None:
    """Each entry shows its term; of a log that is folded, the last index and term remain."""
    logs = {"n1": [1, 1, 2], "n2": [1], "n3": [1, 1]}
    first = film(raft.simulate(size=3, seed=1, duration_ms=50, logs=logs)).lecture.frames[0]
    assert values(first) == {name: [f"t{t}" for t in terms] for name, terms in logs.items()}
    long = logs | {"n3": [1] * 9}
    first = film(raft.simulate(size=3, seed=1, duration_ms=50, logs=long)).lecture.frames[0]
    assert said(first)["earlier/n1/text"] == "1–3: term 2"


def test_half_of_the_servers_are_no_majority() -> None:
    """A value on exactly half of the servers is not said to be on a majority."""
    script = "at 0 timeout n1; at 100 partition n1 n2 | n3 n4; at 110 request x=1"
    frames = film(raft.simulate(script, size=4, duration=200)).lecture.frames
    texts = {text for frame in frames for text in said(frame).values()}
    assert "x=1: 2 of 4, no majority" in texts
    assert not any(text.endswith(", a majority") for text in texts)
