"""Each `at` moves forward to the next moment that fits it."""

import pytest
from support.tiny_film import make_film, make_frame

from k8sedu import K8sEduError, raft
from k8sedu.stage.walkthroughs.places import Playhead

FILM = make_film(
    10, make_frame(20, "filter", actor="a"), make_frame(20, "filter", actor="b"), 30, end_us=50_000
)


@pytest.fixture(scope="module")
def run():
    script = "at 10 crash n1; at 10 crash n2; at 20 restart n1; at 30 crash n1; at 35 drop_next append_entries from n1 to n3"
    return raft.simulate(script, size=3, duration="40ms")


@pytest.mark.parametrize(
    ("moves", "frame", "time_ms"),
    [
        ([None], 0, 10),
        ([0], 0, 10),
        ([25, None, 25], 2, 25),
        (["end"], 3, 30),
        ([50, "end"], 3, 50),
        (["tick"], 0, 10),
        ([15, "tick"], 3, 30),
        (["filter"], 1, 20),
        (["filter", "filter"], 2, 20),
        (["filter b"], 2, 20),
    ],
)
def test_times_and_frames_of_an_animation(moves, frame, time_ms):
    """Time never goes back, and no frame is found twice by its kind."""
    *_, place = map(Playhead(FILM, None).move_to, moves)
    assert (place.frame, place.time_us) == (frame, 1000 * time_ms)


def test_no_step_is_found_twice(run):
    """Steps of the same time and kind get their frames in turn."""
    film = make_film(0, make_frame(10, "crash"), make_frame(10, "crash"), 10, 30)
    playhead = Playhead(film, run)
    places = [playhead.move_to("crash") for _ in range(3)]
    assert [(place.frame, place.values["actor"]) for place in places] == [
        (1, "n1"),
        (2, "n2"),
        (4, "n1"),
    ]
    with pytest.raises(K8sEduError, match="after 30 ms"):
        playhead.move_to("restart")
    with pytest.raises(K8sEduError, match="the sentence before, at 30 ms"):
        playhead.move_to(run.where("restart")[0])


def test_a_line_is_found_once_in_any_spelling(run):
    """A line without a step of its own stands at its time."""
    playhead = Playhead(make_film(0, 10, 20, 30), run)
    places = map(playhead.move_to, ["stop n1", "stop n1", "drop_next"])
    assert [place.time_us for place in places] == [10_000, 30_000, 35_000]
    with pytest.raises(K8sEduError, match="no further line 'drop_next'"):
        playhead.move_to("drop_next")


def test_a_period_includes_the_steps_at_its_ends(run):
    """Earlier ones are skipped."""
    playhead = Playhead(make_film(30), run, start_us=30_000, end_us=30_000)
    assert playhead.move_to("crash").cue == (30_000, "crash n1", "n1")


def test_an_error_says_further_only_after_a_step_of_that_kind(run):
    """Without a run, it lists the kinds of the frames."""
    playhead = Playhead(make_film(0), run)
    playhead.move_to(run.steps[run.where("crash")[0].index - 1])
    for beginning in ("no step", "no further step"):
        with pytest.raises(K8sEduError, match=f"^{beginning} 'crash n3'"):
            playhead.move_to("crash n3")
        playhead.move_to("crash")
    with pytest.raises(K8sEduError, match=r"one of filter a, filter b$"):
        Playhead(FILM, None).move_to("filter c")
