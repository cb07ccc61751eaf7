from dataclasses import replace
from typing import Any

import pytest
from support.sample_film import specimen

from k8sedu import K8sEduError, docker, etcd, raft
from k8sedu.stage import Explorer
from k8sedu.stage.widgets.explore import Event


def test_an_answer_replaces_the_film() -> None:
    """The function's return value is shown as the new film; None keeps the current one."""
    answers = [replace(specimen(), title="after"), None]
    explorer = Explorer(specimen(), lambda event: answers.pop(0))
    explorer.act(Event(0, 0, action="stop", shape="node/n1"))
    assert explorer.document["title"] == "after"
    explorer.act(Event(0, 0, action="stop", shape="node/n1"))
    assert explorer.document["title"] == "after"


def test_a_refusal_is_told_in_the_picture(monkeypatch: pytest.MonkeyPatch) -> None:
    """If an action fails, its message is shown in the picture instead of a traceback in the log."""

    def refuse(event: Event) -> None:
        raise K8sEduError(f"{event.shape} is stopped, expected a running node")

    told: list[dict[str, Any]] = []
    explorer = Explorer(specimen(), refuse)
    monkeypatch.setattr(explorer, "send", told.append)
    explorer.act(Event(0, 0, action="stop", shape="node/n1"))
    assert told == [{"error": "node/n1 is stopped, expected a running node"}]


def test_the_browser_speaks_in_events() -> None:
    """A message from the browser is converted to an event with its position in the run."""
    events: list[Event] = []
    explorer = Explorer(specimen(), events.append)
    explorer._handle_browser_message(
        explorer, {"control": "loss", "value": 10, "time_us": 4_000, "step": 1}, []
    )
    assert events == [Event(4_000, 1, control="loss", value=10)]


def test_a_page_begins_where_the_laboratory_stands() -> None:
    """A notebook that goes to a time shows this moment on its page, too."""
    explorer = Explorer(specimen(), lambda event: None)
    last = len(explorer.film.frames) - 1
    explorer.stand_at(explorer.film.frames[last].time_us)
    assert (explorer.step, explorer.document["start"]) == (last, last)


@pytest.mark.parametrize("open_lab", [raft.lab, etcd.lease_lab])
def test_a_lab_goes_to_a_time_with_a_unit(open_lab) -> None:
    """A text means the same time as its number of microseconds, and any other text is refused."""
    by_text = open_lab()
    by_number = open_lab()
    by_text.stand_at(0)
    by_text.stand_at("2s")
    by_number.stand_at(2_000_000)
    assert 0 < by_text.now_us == by_number.now_us <= 2_000_000
    with pytest.raises(K8sEduError, match="the time is 'soon', expected"):
        by_text.stand_at("soon")


def test_listeners_are_called_once_after_each_action() -> None:
    """A click, a command, a control and undo each notify the listeners once, after the new run is
    available; an invalid command does not.
    """
    laboratory = docker.lab()
    seen: list[int] = []
    laboratory.listeners.append(lambda: seen.append(len(laboratory.plan)))
    laboratory.do("docker run -d -p 8080:80 --name web nginx")
    laboratory.act(Event(laboratory.now_us, laboratory.step, control="run"))
    laboratory.act(Event(laboratory.now_us, laboratory.step, "rm", "container/web"))
    laboratory.act(Event(laboratory.now_us, laboratory.step, control="undo"))
    with pytest.raises(K8sEduError):
        laboratory.do("docker nonsense")
    assert seen == [1, 2, 3, 2]
