"""Tests for the laboratory of one controller: it begins as a film, and the user's actions change
what follows.
"""

from k8sedu import kube
from k8sedu.stage.widgets.explore import Event


def test_it_begins_with_a_pod_that_comes_back() -> None:
    """Of three Pods, one is deleted, and the controller creates a new one."""
    laboratory = kube.replicas_lab()
    assert [moment.there for moment in laboratory.moments] == [0, 3, 3, 3, 2, 3, 3, 3]


def test_the_reader_asks_and_deletes() -> None:
    """The film jumps to the first step after the user's action."""
    laboratory = kube.replicas_lab()
    laboratory.ask(5)
    assert laboratory.film.frames[laboratory.step].kind == "ask"
    laboratory.delete(laboratory.moments[-1].pods[0].name)
    assert laboratory.film.frames[laboratory.step].kind == "delete"
    assert laboratory.moments[-1].there == 5


def test_who_steps_back_gets_another_future() -> None:
    """An action in the past removes everything after it."""
    laboratory = kube.replicas_lab()
    laboratory.act(Event(time_us=0, step=2, control="replicas", value=1))
    assert laboratory.orders == [3, 1]
    assert laboratory.moments[-1].there == 1


def test_a_pod_that_is_gone_is_told_in_the_picture() -> None:
    """An action on a Pod that no longer exists changes nothing, and the picture says so."""
    laboratory = kube.replicas_lab()
    before = laboratory.moments
    laboratory.delete("web-gone")
    assert laboratory.moments == before
