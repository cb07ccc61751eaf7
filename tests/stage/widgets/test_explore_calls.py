"""Tests for the actions that a script takes in a lab."""

from support.sample_film import specimen

from k8sedu import etcd
from k8sedu.stage import Explorer
from k8sedu.stage.widgets.explore import RECORDED_CALL, Event


def test_a_click_happens_at_the_step_on_screen():
    """It is the same event that a browser sends."""
    events = []
    lab = Explorer(specimen(), events.append)
    lab.step = 1
    lab.click("node/n1", "stop")
    assert events == [Event(lab.film.frames[1].time_us, 1, action="stop", shape="node/n1")]


def test_a_recorded_call_is_repeated_once_with_its_arguments():
    """This is how a stored session is restored."""
    first = etcd.lab(["put a 1"])
    first.run(command="put a 2")
    second = etcd.lab(["put a 1"])
    (event,) = first.events
    second.act(event)
    assert second.lines == ("put a 1", "put a 2")
    assert second.events == first.events


def test_only_a_recording_method_can_be_repeated(monkeypatch):
    """A damaged session cannot call the lab's other methods."""
    messages = []
    lab = Explorer(specimen(), lambda _: None)
    monkeypatch.setattr(lab, "send", messages.append)
    lab.act(Event(0, 0, action=RECORDED_CALL, shape="close", value="[[], {}]"))
    assert messages == [{"error": "a lab has no action 'close'"}]
