"""Tests for the film of a lab, which is continued after each action."""

import pytest

from k8sedu import raft
from k8sedu.raft.views.election.live import LiveFilm
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.widgets.explore import Event

ACTIONS = (
    Event(500_000, 0, control="stop_leader"),
    Event(1_300_000, 0, control="request"),
    Event(1_500_000, 0, action="isolate", shape="node/n2"),
    Event(1_000_000, 0, control="restart_all"),
    Event(2_400_000, 0, control="stop_leader"),
    Event(2_400_000, 0, control="longer"),
)


def test_a_continued_film_is_the_film_of_the_whole_run() -> None:
    """After actions, also in the past, every frame is as if the run had been drawn at once."""
    lab = raft.lab(size=3, seed=7, duration_ms=1_000)
    for event in ACTIONS:
        lab.on_action(event)
    continued, whole = lab.history.run.document, LiveFilm.of(lab.trace, "").document
    assert tuple(continued.frames) == tuple(whole.frames)
    assert tuple(continued.phone) == tuple(whole.phone)
    assert (continued.marks, continued.jumps) == (whole.marks, whole.jumps)
    assert continued.bands == whole.bands


@pytest.mark.parametrize("time_ms", range(300, 1_100, 130))
def test_the_crash_of_a_follower_is_on_the_axis_when_the_lab_pauses(time_ms: int) -> None:
    """Nothing comes of it, and the lab does not play on until it has scrolled away."""
    lab = raft.lab(size=3, seed=7, duration_ms=1_200)
    name = next(name for name, node in lab.trace[-1].frame.nodes.items() if node.role != "leader")
    after = lab.on_action(Event(time_ms * 1000, 0, action="stop", shape=f"node/{name}"))
    assert after.frames[after.until].scene.axis.holds(time_ms * 1000)


def test_headline_and_caption_tell_of_the_restarted_servers() -> None:
    """The headline names all of them, and the lab pauses when the last one has found its leader."""
    lab, time_us = raft.lab(duration_ms=1_000), 275_000
    for control in ("stop_leader", "stop_leader", "restart_all"):
        after = lab.on_action(Event(time_us, 0, control=control))
        time_us = after.frames[after.until].time_us
    scene = after.frames[after.until].scene
    assert scene.title.en == "n1 and n5 restart as followers"
    assert scene.caption.en == (
        "**n5 is back and follows n4,** but rejects its entries: their logs differ at index 2."
    )


def test_an_action_draws_only_from_its_window_on() -> None:
    """The frames that are drawn again begin less than one window before the action."""
    lab = raft.lab(size=3, seed=7, duration_ms=4_000)
    before = lab.film
    after = lab.on_action(Event(3_900_000, 0, control="stop_leader"))
    kept = count_shared_frames(before.frames, after.frames)
    assert 3_150_000 <= after.frames[kept].time_us <= 3_900_000
