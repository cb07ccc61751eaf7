"""Tests for the film of a run on one store."""

import pytest
from support.picture_laws import said, shown

from k8sedu import etcd
from k8sedu.etcd.lab.store import SCENES
from k8sedu.etcd.views import play
from k8sedu.etcd.views.trees.captions import caption
from k8sedu.etcd.views.trees.film import StoryError, story_film
from k8sedu.trace import Trace

COMMANDS = (*SCENES["compact"][1], *SCENES["txn"][1], "get /nodes/ prefix", "get /nothing")


def test_the_film() -> None:
    """The film has a frame for each step, buttons for requests, and the commands as text."""
    trace = etcd.run_commands(COMMANDS)
    film = story_film(trace)
    assert [frame.kind for frame in film.frames] == [step.kind for step in trace]
    assert tuple(film.source.splitlines()) == COMMANDS
    assert film.jumps[0].steps == tuple(step.index for step in trace.where("ask"))
    assert "回复：没有这个键" in said(film.frames[-1], "zh").values()


def test_a_later_beginning_shows_the_same_pictures() -> None:
    """`after` only leaves out the first requests."""
    trace = etcd.run_commands(SCENES["read"][1])
    rest = story_film(trace, after=13).frames
    assert rest == story_film(trace).frames[-len(rest) :]
    assert len(rest) == 6


def test_a_single_step_has_a_caption() -> None:
    """Every step has a caption of its own in both languages, even without the steps around it."""
    for step in etcd.run_commands(COMMANDS):
        words = caption(step)
        assert words.en != words.zh


def test_a_figure_for_a_paper() -> None:
    """Matplotlib draws the same picture."""
    ax = play(etcd.run_commands(SCENES["past"][1])).figure(-1)
    assert ax.get_title(loc="left") == "At revision 2, /nodes/a is up"


def test_another_trace_is_refused() -> None:
    """A trace that is not from one store is rejected with one sentence."""
    with pytest.raises(StoryError, match=r"expected a trace from etcd\.run_commands"):
        story_film(Trace("raft", 0, {}, etcd.run_commands("put a 1").steps))


def test_every_leaf_keeps_its_link_while_the_path_is_hidden() -> None:
    """The path of a read covers one link."""
    run = etcd.run_commands([*(f"put /{key} up" for key in "abcdef"), "get /a"])
    names = shown(run.play(parts="backend").film.frames[-1])
    assert len({name.split("/")[1] for name in names if name.startswith("page-link/")}) == 2
