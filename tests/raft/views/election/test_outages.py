"""Tests for the film in which one leader after the other stops."""

from k8sedu import raft
from k8sedu.course.first_screen.recorded import RUN
from k8sedu.publishing.website.front import ACTIONS
from k8sedu.raft.views.election.outages import outages


def test_each_press_stops_the_server_that_leads() -> None:
    """The plan of the front page stops the leader three times, then no majority is left. At the end
    all servers run and one leads. Each act but the last has a button.
    """
    run = raft.simulate(size=5, seed=7, duration_ms=2_800, faults=RUN)
    for crash in run.where("crash"):
        before = run.at_ms(crash.time_ms - 1).frame
        assert before is not None
        assert before["nodes"][crash.actor]["role"] == "leader"
    film, acts = outages(run)
    assert len(acts) == len(ACTIONS) + 1
    ends = [str(film.frames[act.last].scene.caption[0]) for act in acts]
    assert [end.split(".")[0].split(":")[0] for end in ends] == [
        "**n5 leads",
        "**n4 leads",
        "**n1 leads",
        "**No new leader",
        "**n3 leads",
    ]


def test_the_end_of_an_act_can_be_repeated() -> None:
    """The frames that repeat begin and end with the same servers and the same caption."""
    film, acts = outages(raft.simulate(size=5, seed=7, duration_ms=2_800, faults=RUN))
    for act in acts:
        first, last = film.frames[act.repeats_from].scene, film.frames[act.last].scene
        assert first.caption == last.caption
        assert set(last.shapes) < set(first.shapes)
