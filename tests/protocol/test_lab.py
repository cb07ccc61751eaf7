"""In the lab, each click or line is one move, and the same moves give the same run."""

import json

import pytest
from support.picture_laws import broken, shown

from k8sedu import protocol
from k8sedu.errors import K8sEduError
from k8sedu.protocol.examples import lock
from k8sedu.web.live.cells import choose_display_form
from k8sedu.web.live.laboratories import open_from_recipe

STALE_WRITE = (
    *("deliver all", "timeout lock", "deliver granted", "timeout c2", "deliver write"),
    *("timeout c1 work", "deliver write from c1"),
)


def tray(lab):
    """Return the ids of the messages and timers that can be clicked."""
    shapes = shown(lab.film.frames[lab.step]).values()
    return [shape.id for shape in shapes if shape.menu in ("message", "delayed", "timer")]


def test_a_counterexample_opens_on_its_violation():
    """Its first frame is only an empty diagram."""
    player = protocol.play(protocol.explore(lock.system(fencing=False)))
    assert player.film.frames[player.step].kind == "violation"


def test_clicks_deliver_drop_delay_and_copy():
    """The tray has exactly what is in flight, and a delayed message waits for its own click."""
    lab = protocol.lab("lock")
    assert tray(lab) == ["message/1", "message/2"]
    lab.click("message/1", "delay")
    lab.press("deliver all")
    assert tray(lab) == ["timer/lock/lease", "timer/c2/work", "message/1"]
    lab.click("message/1", "duplicate")
    lab.click("message/1", "deliver")
    assert lab.nodes["lock"].queue == ["c1", "c1"]
    lab.click("timer/c2/work", "timeout")
    lab.click("message/4", "drop")
    assert tray(lab) == ["timer/lock/lease"]
    assert lab.nodes["storage"].value is None
    assert broken(lab.film, most=3) == []


def test_a_crashed_node_loses_its_messages_and_timers():
    """It starts again only when you say so."""
    lab = protocol.lab("lock", moves=["deliver acquire from c1"])
    lab.click("node/lock", "crash")
    lab.do("deliver to lock", "restart lock")
    assert [step.kind for step in lab.trace[2:]] == ["crash", "message_lost", "restart"]
    assert (lab.nodes["lock"].token, tray(lab)) == (0, ["message/3"])


def test_a_violation_ends_the_run_until_you_step_back():
    """A move at an earlier step replaces the later ones, and undo brings them back."""
    lab = protocol.lab("lock", fencing=False, moves=STALE_WRITE)
    assert lab.violation.name == "no_stale_write"
    with pytest.raises(K8sEduError, match="ended with a violation"):
        lab.do("crash c1")
    lab.step -= 2
    lab.do("drop write")
    assert (lab.violation, "replaced 1 later" in lab.film.notice.en) == (None, True)
    lab.press("undo")
    assert lab.violation is not None
    assert protocol.lab("lock", moves=STALE_WRITE).nodes["storage"].value == "coffee"


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("send x", "is not a move"),
        ("deliver granted", "in flight: acquire from c2 to lock"),
        ("deliver from", "no message matches"),
        ("deliver a b c", "expected a message such as"),
        ("crash c9", "one of lock, c1"),
        ("restart c1", "c1 is up"),
        ("timeout c2", "it has none"),
    ],
)
def test_an_impossible_move_changes_nothing(line, cause):
    """The error says what is possible, and the moves before it in the same call are not made."""
    lab = protocol.lab("lock")
    with pytest.raises(K8sEduError, match=cause):
        lab.do("drop acquire from c1", line)
    assert lab.moves == ()


def test_a_page_repeats_the_lab_of_an_example():
    """The recipe has the options, the first moves, the clicks and the lines."""
    lab = protocol.lab("paxos", bug="breaks-promise", moves=("deliver write",))
    lab.click("node/n2", "crash")
    lab.do("deliver all")
    assert json.loads(lab.recipe)[0] == "protocol.lab"
    assert open_from_recipe(lab.recipe).trace == lab.trace
    assert type(lab.nodes["n1"]).__name__ == "BreaksPromise"


def test_a_result_opens_as_an_animation_and_as_a_lab():
    """The lab repeats the counterexample, and a cell of a live page plays it."""
    result = protocol.explore(lock.system(fencing=False))
    lab = protocol.lab(result)
    assert lab.violation == result.counterexample.violation
    assert len(lab.moves) == len(result.counterexample.events)
    assert choose_display_form(result)[0] == "film"
    assert "hold in every" in repr(protocol.play(protocol.explore(lock.system())))
