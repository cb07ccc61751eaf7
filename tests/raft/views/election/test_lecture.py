"""Tests for Raft's pictures on slides, and for the animations of the Raft lecture."""

from __future__ import annotations

import json
from itertools import groupby
from pathlib import Path

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import raft
from k8sedu.raft.views import film
from k8sedu.stage import Document, Frame

LECTURE = Path(__file__).parents[4] / "notebooks" / "lectures" / "raft.ipynb"
ANSWERS = {
    "Only until it crashes": {"pizza is on 0 running servers"},
    "The other two still have the value": {"pizza is on 2 running servers"},
    "n5, whose timeout was the shortest": {"term 1: n5 wins"},
    "126 ms: the rest of a timeout, plus a round trip": {"no leader for 126 ms", "900 ms"},
    "Soup, which the majority has": {"pizza: 2 of 5"},
    "It was never committed, so it is overwritten": {"soup: 5 of 5, a majority"},
    "No: two of four is not a majority": {"soup: 2 of 4, no majority"},
    "Two leaders in one term": {"term 1: n1 and n3 win"},
    "The vote splits; random timeouts break the tie": {"term 1: split vote", "term 2: n5 wins"},
    "It deposes a healthy leader": {"n5 leads", "term 8: n1 wins"},
    "No: the election restriction prevents it": {"votes for n3: 1 of 3"},
}
"""The answer in a heading → texts that the last step of its animation shows."""


@pytest.fixture(scope="module")
def slides() -> dict[str, Document]:
    """Return each animation of the lecture by the answer in its heading."""
    found, names, heading = {}, {}, ""
    for cell in json.loads(LECTURE.read_text(encoding="utf-8"))["cells"]:
        source = "".join(cell["source"])
        if source.startswith("## "):
            heading = source.splitlines()[0].rpartition("→ ")[2]
        elif cell["cell_type"] == "code" and "import raft" in source:
            exec(source, names)
        elif cell["cell_type"] == "code" and ".play(" in source:
            setup, _, last = source.rpartition("\n")
            exec(setup, names)
            found[heading] = eval(last, names).film.lecture
    return found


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
    """Every animation of the lecture is legible, and ends with what its heading says."""
    assert slides.keys() == ANSWERS.keys()
    for answer, texts in ANSWERS.items():
        assert texts <= set(said(slides[answer].frames[-1]).values()), answer
        assert broken(slides[answer]) == [], answer
        captions = [each for each, _ in groupby(f.scene.caption for f in slides[answer].frames)]
        assert len(set(captions)) == len(captions) <= 10


def test_each_side_counts_only_its_own_servers(slides: dict[str, Document]) -> None:
    """Two servers never have "5 of 5", and only the majority has the strong frame."""
    dinner = slides["Soup, which the majority has"]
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
    refusal = step_with(slides["No: the election restriction prevents it"], "n2 does not vote")
    assert refusal.scene.find("ballot/n2/sign").name == "cross"
    assert said(refusal)["count/votes/text"] == "votes for n3: 1 of 3"
    last = slides["No: the election restriction prevents it"].frames[-1].scene
    assert [last.find(f"ballot/{name}/sign").name for name in ("n1", "n2")] == ["cross", "cross"]
    in_ring = step_with(slides["The vote splits; random timeouts break the tie"], "does not vote")
    assert in_ring.scene.find(f"ballot/{in_ring.actor}/sign").name == "cross"


def test_a_new_value_travels_before_the_caption_changes(slides: dict[str, Document]) -> None:
    """The picture before a new caption has a copied value where it comes from: at the leader."""
    frames = slides["The other two still have the value"].frames
    commit = frames.index(
        step_with(slides["The other two still have the value"], "pizza is committed")
    )
    between, after = frames[commit - 1].scene, frames[commit].scene
    copy = next(own for own in shown(frames[commit]) if own in ("entry/n1/2/1", "entry/n2/2/1"))
    assert between.caption != after.caption
    assert between.find(copy).x == after.find("entry/n3/2/1").x != after.find(copy).x


def test_given_logs_are_drawn() -> None:
    """Each entry shows its term; of a log that is folded, the last index and term remain."""
    logs = {"n1": [1, 1, 2], "n2": [1], "n3": [1, 1]}
    first = film(raft.simulate(size=3, seed=1, duration_ms=50, logs=logs)).lecture.frames[0]
    assert values(first) == {name: [f"term {t}" for t in terms] for name, terms in logs.items()}
    long = logs | {"n3": [1] * 9}
    first = film(raft.simulate(size=3, seed=1, duration_ms=50, logs=long)).lecture.frames[0]
    assert said(first)["earlier/n1/text"] == "1–3: term 2"
