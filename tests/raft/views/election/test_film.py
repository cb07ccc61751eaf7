import itertools
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest

from k8sedu.language import Words
from k8sedu.raft.sim import run_scenario, simulate
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.election.scene import FramesError
from k8sedu.sim.scenario import parse
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def story() -> Trace:
    """Return a run of two hundred steps in which a leader fails and a new one is elected."""
    return simulate(
        size=5,
        seed=7,
        duration_ms=1_500,
        faults=["at 400 request x=4", "at 600 crash n5", "at 1200 restart n5"],
    )


def test_every_step_is_in_the_film_once_and_in_order(story: Trace) -> None:
    """Steps of one server at the same time are shown together; none is missing, and the order is
    kept.
    """
    shown = events(story)
    assert [step.index for event in shown for step in event.steps] == list(range(len(story)))
    assert all(len({(step.time_us, step.actor) for step in event.steps}) == 1 for event in shown)
    assert any(len(event.steps) > 1 for event in shown)


def test_each_event_knows_the_frame_before_it(story: Trace) -> None:
    """The caption compares with the state before the whole event."""
    shown = events(story)
    assert shown[0].before is None
    assert all(event.before is story[event.steps[0].index - 1].frame for event in shown[1:])


def test_a_film_of_200_steps_is_small(story: Trace) -> None:
    """A film of a 200-step election with five servers is one file of at most 250 kB, with
    the player and all three forms. The still for readers without scripts adds at most 30 kB.
    """
    assert len(story) >= 200
    page, still = story.play().to_html().split('<div class="k8sedu-still">')
    assert len(page.encode()) <= 250_000
    assert len(still.encode()) <= 30_000


def test_bands_are_terms_and_their_leaders(story: Trace) -> None:
    """The timeline names every term with its leader; its colour is pale until there is one."""
    bands = film(story).bands
    named = [
        (band.text.en, band.role)
        for band in bands
        if isinstance(band.text, Words) and not band.faint
    ]
    assert named == [("term 1 · n5 leads", "term-1"), ("term 2 · n1 leads", "term-2")]
    assert all(before.end_us == after.start_us for before, after in itertools.pairwise(bands))
    assert (bands[0].start_us, bands[-1].end_us) == (0, 1_500_000)


def test_marks_stand_apart_and_name_what_happened(story: Trace) -> None:
    """A crash, a restart and both elections have marks, which do not overlap."""
    marks = film(story).marks
    assert {"crown", "cross", "restart"} <= {mark.icon for mark in marks}
    assert all(
        after.time_us - before.time_us >= 25_000 for before, after in itertools.pairwise(marks)
    )


def test_many_commits_do_not_fill_the_scrubber() -> None:
    """If there are many commits, only some are marked."""
    trace = simulate(size=3, seed=7, duration_ms=1_500, clients=3)
    assert (
        len([mark for mark in film(trace).marks if mark.icon == "check"])
        <= 17
        < len(trace.where("commit", by="majority"))
    )


def test_jumps_lead_to_the_events(story: Trace) -> None:
    """Each button leads to steps of its kind, and there are only as many as fit."""
    document = film(story)
    assert len(document.jumps) <= 3
    election, fault, commit = document.jumps
    assert all(
        document.frames[step].kind in ("become_candidate", "become_leader")
        for step in election.steps
    )
    assert [document.frames[step].kind for step in fault.steps] == ["crash", "restart"]
    assert commit.steps


def test_a_part_of_a_run_begins_with_the_state_it_finds(story: Trace) -> None:
    """With `start_ms`, the film begins with the last event before that time, so the first picture
    is complete.
    """
    part = film(story, start_ms=500, end_ms=900)
    assert part.frames[0].time_us <= 500_000 < part.frames[1].time_us
    assert part.frames[-1].time_us <= 900_000 == part.last_us


def test_replies_to_heartbeats_are_steps_only_in_a_lab(story: Trace) -> None:
    """A film has every event except the ends of messages that it does not draw."""
    kinds = [event.step.kind for event in events(story)]
    shown = [frame.kind for frame in film(story).frames]
    assert set(Counter(kinds) - Counter(shown)) == {"receive_heartbeat_reply", "message_lost"}
    assert [frame.kind for frame in film(story, is_live=True).frames] == kinds


def test_title_and_languages(story: Trace) -> None:
    """The title can be set; the film contains both languages and starts with the requested one."""
    document = film(story, title="My run", language="zh")
    assert (document.title, document.language) == ("My run", "zh")
    assert film(story).title == Words("Raft with 5 servers", "5 台服务器的 Raft")


def test_the_source_gives_the_same_run_again(story: Trace) -> None:
    """The text from "copy scenario" gives a run with the same digest."""
    assert run_scenario(parse(film(story).source)).digest() == story.digest()


def test_a_saved_trace_plays_like_the_run(story: Trace, tmp_path: Path) -> None:
    """A saved and loaded trace gives the same film, byte by byte."""
    story.save(tmp_path / "run.jsonl")
    assert Trace.load(tmp_path / "run.jsonl").play().to_html() == story.play().to_html()


@pytest.mark.parametrize(
    "make",
    [
        lambda t: film(t, start_ms=5, end_ms=-1),
        lambda t: film(simulate(size=3, duration_ms=9, frames=False)),
    ],
)
def test_nothing_to_show_is_said(story: Trace, make: Callable[[Trace], object]) -> None:
    """An empty interval, or a run without frames, is rejected with one sentence."""
    with pytest.raises(FramesError, match=r"choose times between|frames=True"):
        make(story)
