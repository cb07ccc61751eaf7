"""Tests for the pace of a film: captions are visible long enough, and everything else is short."""

from itertools import groupby, pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu import raft
from k8sedu.language import Words
from k8sedu.raft.views.election.film import film
from k8sedu.sim.faults import crash
from k8sedu.stage import Document, Frame, Scene
from k8sedu.stage.animation.pacing import (
    LONGEST_MOVE_MS,
    READ_MS,
    length,
    poster,
    reading_ms,
    stops,
)
from k8sedu.stage.scenes.shapes import Circle

KINDS = st.sampled_from(["vote", "heartbeat", "commit", "crash"])


@pytest.fixture(scope="module")
def election() -> Document:
    """Return a run in which five servers elect a leader, which then crashes."""
    leader = raft.simulate(size=5, seed=7, duration_ms=300).where("become_leader")[0].actor
    return film(raft.simulate(size=5, seed=7, duration_ms=1_300, faults=[crash(leader, at_ms=900)]))


def told(document: Document) -> list[str]:
    return [
        frame.kind
        for frame, stop in zip(document.frames, stops(document), strict=True)
        if stop.read_ms
    ]


def test_the_events_of_an_election_are_all_told(election: Document) -> None:
    """The film stops at the candidacy, the votes, the new leader and the commit, and again after
    the leader has crashed.
    """
    first, second = (
        told(election)[: told(election).index("crash")],
        told(election)[told(election).index("crash") :],
    )
    for part in (first, second):
        assert [
            kind
            for kind, _ in groupby(part)
            if kind in {"become_candidate", "grant_vote", "become_leader", "commit"}
        ] == [
            "become_candidate",
            "grant_vote",
            "become_leader",
            "commit",
        ]
    assert "receive_heartbeat" in first
    assert "receive_heartbeat" not in second, "what is routine is told once"


def test_routine_passes_by(election: Document) -> None:
    """Three seconds with hundreds of heartbeats take no longer than a few captions."""
    assert len(election.frames) > 100
    assert length(election).steps < 25
    assert length(election).ms < 100_000


@given(
    st.lists(st.tuples(st.integers(0, 400_000), KINDS), min_size=1, max_size=80),
    st.sampled_from(["time", "step"]),
)
def test_every_caption_that_is_told_can_be_read(steps: list[tuple[int, str]], pace: str) -> None:
    """For any events, a stop lasts two to three seconds, a transition is short, and the first step
    has a stop.
    """
    times = [sum(gap for gap, _ in steps[: number + 1]) for number in range(len(steps))]
    kinds = [kind for _, kind in steps]
    scenes = [Scene(shapes=(), caption=f"**{kind}** {number}") for number, kind in enumerate(kinds)]
    frames = tuple(
        Frame(time, kind, "", scene) for time, kind, scene in zip(times, kinds, scenes, strict=True)
    )
    found = stops(Document(title="x", frames=frames, pace=pace))  # type: ignore[arg-type]
    assert found[0].read_ms
    assert all(stop.read_ms == 0 or READ_MS[0] <= stop.read_ms <= READ_MS[1] for stop in found)
    assert all(0 <= stop.move_ms <= LONGEST_MOVE_MS for stop in found)


def test_a_longer_caption_stays_longer() -> None:
    """The longer text of the two languages determines the duration, so a film takes the same time
    in both.
    """
    waits = [reading_ms(text) for text in ("short", "a" * 60, "a" * 90, "a" * 400)]
    assert waits == sorted(waits)
    assert all(one <= other for one, other in pairwise(waits))
    assert reading_ms(Words("a", "领" * 30)) == reading_ms("a" * 90)


def test_an_empty_first_picture_has_a_poster() -> None:
    """If a film begins with an empty scene, its preview shows the first picture with any
    content.
    """
    dots = [Circle(f"dot/{i}", i, 0, 1) for i in range(6)]
    frames = tuple(Frame(i, "put", "", Scene(shapes=tuple(dots[:i]))) for i in range(7))
    assert poster(Document(title="x", frames=frames)) == 3
    assert poster(Document(title="x", frames=frames[5:])) == 0
    assert poster(Document(title="x", frames=frames[5:], plays=True)) == 1, "a laboratory's story"
