"""Which step, frame and cue an `at` gets, in runs of a few steps that are written by hand."""

import pytest
from support.tiny_film import make_film, make_frame

from k8sedu import K8sEduError, Say
from k8sedu.stage import walk_through
from k8sedu.stage.walkthroughs.places import Playhead
from k8sedu.stage.walkthroughs.script import find_actor, find_cue, make_line_cue
from k8sedu.trace import LineRecord, Step, Trace
from k8sedu.trace.frozen import Frozen
from k8sedu.trace.script import Outcome, Script

APPLIED = {"changed": True, "index": 1}


def make_run(*rows, lines=()):
    """Return a run of etcd. Each row has a time in ms, a kind, an actor and details."""
    steps = tuple(
        Step(index, 1000 * time_ms, kind, actor, Frozen(**detail), None)
        for index, (time_ms, kind, actor, detail) in enumerate(rows)
    )
    return Trace("etcd", 0, Frozen(), steps, script=Script(lines))


def make_line(time_ms, text, *, targets=(), steps=(), **arguments):
    time_us = 1000 * time_ms
    outcomes = ((time_us, Outcome()),)
    return LineRecord(time_us, text, "fault", Frozen(**arguments), targets, 0, outcomes, steps)


def visit(film, run, *moves):
    """Return the time in ms and the actor of each move."""
    places = map(Playhead(film, run).move_to, moves)
    return [(place.time_us // 1000, place.facts.get("actor")) for place in places]


def test_an_event_counts_once_unless_a_replica_is_named():
    """A step of another kind is no repeat of it."""
    run = make_run(
        (5, "commit", "n1", APPLIED),
        (10, "put", "n1", APPLIED),
        (20, "put", "n2", APPLIED),
        (30, "put", "n1", APPLIED | {"index": 2}),
    )
    film = make_film(0, 5, 10, 20, 30)
    assert visit(film, run, "put", "put") == [(10, "n1"), (30, "n1")]
    assert visit(film, run, "put n2") == [(20, "n2")]
    assert visit(film, run, "put index=2") == [(30, "n1")]


@pytest.mark.parametrize(("repeat_ms", "time_ms"), [(209, 209), (210, 10)])
def test_a_sentence_waits_for_the_replica_whose_step_is_drawn(repeat_ms, time_ms):
    """A replica that is 200 ms late is only catching up."""
    run = make_run((10, "put", "n1", APPLIED), (repeat_ms, "put", "n2", APPLIED))
    assert visit(make_film(0, repeat_ms), run, "put") == [(time_ms, "n1")]


@pytest.mark.parametrize(
    ("effect_ms", "lease", "frames_ms", "time_ms"),
    [(20, 1, [20], 20), (20, 2, [20], 10), (20, 1, [15], 10), (210, 1, [210], 10)],
)
def test_a_decision_without_a_frame_is_shown_by_its_effect(effect_ms, lease, frames_ms, time_ms):
    """The effect must be drawn, and follow within 200 ms."""
    run = make_run(
        (10, "lease_expired", "n1", {"lease": 1}),
        (effect_ms, "lease_revoke", "n1", {"lease": lease}),
    )
    assert visit(make_film(0, *frames_ms), run, "lease_expired") == [(time_ms, "n1")]


def test_a_step_between_a_decision_and_its_effect_can_still_be_named():
    """Time does not go back for it."""
    run = make_run(
        (10, "lease_expired", "n1", {"lease": 1}),
        (15, "crash", "n2", {}),
        (20, "lease_revoke", "n1", {"lease": 1}),
    )
    assert visit(make_film(0, 20), run, "lease_expired", "crash") == [(20, "n1"), (20, "n2")]


def test_a_step_is_a_moment_with_the_facts_of_its_system():
    """The run may last longer than its animation, and a reply of etcd always has an answer."""
    run = make_run((10, "client_reply", "c1", {"kvs": (), "command": "put a 1"}))
    place = Playhead(make_film(0), run).move_to(run.steps[0])
    assert place.time_us == 10_000
    assert "answer" in place.values
    assert Playhead(make_film(0, 10), None).move_to(run.steps[0]).cue is None


def test_a_time_after_the_end_is_refused():
    """The first sentence has none before it."""
    with pytest.raises(K8sEduError, match=r"between the start, at 0 .*the end, at 0 "):
        Playhead(make_film(0), None).move_to("1us")


@pytest.mark.parametrize(("start_us", "actor"), [(None, "n1"), (5000, "n2")])
def test_steps_before_the_start_are_skipped(start_us, actor):
    """By default, a step at time 0 counts."""
    run = make_run((0, "crash", "n1", {}), (10, "crash", "n2", {}))
    talk = walk_through(make_film(0, 10), [Say("{actor}", at="crash")], run, start_us=start_us)
    assert talk.frames[0].scene.caption.en == actor


def test_of_the_frames_at_one_time_a_step_gets_that_of_its_actor():
    """A later frame of the same kind is not one of them."""
    run = make_run((10, "crash", "n1", {}), (10, "crash", "n2", {}), (10, "crash", "n3", {}))
    crashes = [(10, "n1"), (10, "n2"), (20, "n3")]
    film = make_film(*(make_frame(time_ms, "crash", actor=actor) for time_ms, actor in crashes))
    assert [Playhead(film, run).move_to(step).frame for step in run.steps] == [0, 1, 1]


def test_a_line_is_ahead_as_long_as_its_step_is():
    """An earlier line with the same text is skipped. Its only target is its actor."""
    lines = [
        make_line(1, "stall n1", targets=("n1",)),
        make_line(5, "stall n1", targets=("n1",), steps=(0,)),
    ]
    run = make_run((20, "delay", "", {}), lines=lines)
    assert visit(make_film(0, 10, 20), run, 10, "stall n1") == [(10, None), (20, "n1")]


@pytest.mark.parametrize(
    ("at", "ending"),
    [
        ("put c", "one of put n1, put a"),
        ("filter c", "one of filter b"),
        ("zzz", "one of stall n1, put, filter, end"),
    ],
)
def test_a_missing_step_is_answered_with_those_that_are_ahead(at, ending):
    """They include the present. Numbers, and kinds of several words, cannot be typed as names."""
    run = make_run((10, "put", "n1", {"key": "a", "value": "1"}), lines=[make_line(0, "stall n1")])
    film = make_film(make_frame(0, "filter", actor="b"), make_frame(5, "two words"))
    with pytest.raises(K8sEduError, match=f"{ending}$"):
        Playhead(film, run).move_to(at)


def test_the_cue_of_a_reply_is_its_request():
    """The reply records only the ID of the request."""
    run = make_run(
        (1, "ask", "c1", {"request": 7, "command": "status"}), (2, "reply", "c1", {"request": 7})
    )
    assert find_cue(run, run.steps[1]) == (2000, "status", "status")


@pytest.mark.parametrize(
    ("line", "subject", "actor"),
    [
        (make_line(0, "crash leader", targets=("n1",), steps=(0,)), "n1", "n1"),
        (make_line(0, "isolate leader", targets=("n2", "n3"), steps=(0,)), "leader", ""),
        (
            make_line(0, "n1: get a", targets=("n1",), steps=(0,), data="get a", node="n2"),
            "a",
            "n2",
        ),
    ],
)
def test_a_line_is_about_its_real_target_and_a_request_about_its_key(line, subject, actor):
    """The actor of a request is its sender."""
    assert make_line_cue(make_run((0, "any", "n1", {})), line).subject == subject
    assert find_actor(line) == actor
