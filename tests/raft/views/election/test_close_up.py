"""Tests for the close-up of a vote that is too short for the time axis."""

import random

import pytest
from support.legibility import Eye, letters
from support.picture_laws import said, shown

from k8sedu import raft
from k8sedu.raft.views.election.film import film
from k8sedu.sim.network import Network
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.widgets.explore import Event


@pytest.mark.parametrize("seed", range(4))
def test_the_close_up_has_the_vote_from_its_timeout_to_its_win(seed: int) -> None:
    """The vote is at least 100 pixels wide, and its length is told only once it is over."""
    lab = raft.lab(seed=seed, duration_ms=600)
    lab.act(Event(500_000, 0, control="stop_leader"))
    won = lab.trace.where("become_leader")[-1]
    asked = lab.trace.where("become_candidate", term=won.detail.term)[0]
    frame = lab.film.frames[lab.pause_step]
    shapes = shown(frame)
    wide = shapes[f"close-up/crown/{won.index}"].x - shapes[f"close-up/timeout/{asked.index}"].x
    assert wide > 100
    assert said(frame)["close-up/length"] == f"close-up of {duration(won.time_us - asked.time_us)}"
    assert said(frame)["close-up/asked"] == "RequestVote"
    assert "close-up/length" not in said(lab.film.frame_at(asked.time_us))
    assert "close-up" not in shown(lab.film.frame_at(won.time_us + 100_000))


@pytest.mark.parametrize("seed", range(3))
def test_a_close_up_hides_nothing_after_random_actions(seed: int) -> None:
    """It stands ahead of the playhead, and on no label."""
    rng, lab = random.Random(seed), raft.lab(seed=seed, duration_ms=600)
    for time_us in range(300_000, 1_500_000, 300_000):
        action = rng.choice(("stop_leader", "restart_all", "isolate", "timeout", "heal", "align"))
        lab.act(Event(time_us, 0, action=action, shape=f"node/n{rng.randint(1, 5)}"))
    frames = [f for f in (*lab.film.frames, *lab.film.phone) if f.kind.startswith("become")]
    magnified = [(frame, box) for frame in frames if (box := shown(frame).get("close-up/box"))]
    assert magnified
    for frame, box in magnified:
        frame.scene.check()
        assert frame.scene.axis.x(frame.time_us) < box.x - 20
        for text in letters(frame.scene.shapes, Eye(frame.time_us, "light", "en")):
            is_below = text.box.right > box.x and text.box.bottom > box.y
            assert is_below == text.shape.id.startswith("close-up/"), text.shape.id


def test_a_vote_on_a_slow_network_is_explained_in_the_lanes() -> None:
    """It needs no close-up, because its arrows and labels have room."""
    faults = ["at 0 timeout n1", "at 350 crash n1"]
    run = raft.simulate(
        seed=336, duration_ms=820, network=Network(delay_ms=(12, 24)), faults=faults
    )
    frame = next(f for f in film(run, start_ms=290).frames if f.kind == "become_leader")
    assert "close-up" not in shown(frame)
    assert {"RequestVote from n2 and n4", "voted for n2", "voted for n4"} <= set(
        said(frame).values()
    )
