"""Tests for the laboratory of one host: an action adds a line to the plan, and only changes what
follows it.
"""

import pytest

from k8sedu import docker
from k8sedu.docker.commands import CommandError
from k8sedu.docker.lab import Laboratory
from k8sedu.stage.animation.document import Prompt
from k8sedu.stage.widgets.explore import Event


def press(laboratory: Laboratory, control: str, value: str | bool = True) -> None:
    """Press a button at the current time."""
    laboratory.act(
        Event(time_us=laboratory.now_ms * 1000, step=laboratory.step, control=control, value=value)
    )


def choose(laboratory: Laboratory, action: str, shape: str) -> None:
    """Choose an item from a shape's menu."""
    laboratory.act(
        Event(time_us=laboratory.now_ms * 1000, step=laboratory.step, action=action, shape=shape)
    )


def test_what_is_picked_becomes_a_command_and_runs() -> None:
    """The user starts two containers from two images, and sends a packet to one of them."""
    laboratory = docker.lab()
    press(laboratory, "run")
    press(laboratory, "image", "tomcat")
    press(laboratory, "publish", "none")
    press(laboratory, "run")
    press(laboratory, "to", "192.168.0.10:8080")
    press(laboratory, "curl")
    assert [fault.arguments.data for fault in laboratory.plan] == [
        "docker run -d -p 8080:80 --name nginx-1 nginx",
        "docker run -d --name tomcat-1 tomcat",
        "outside curl 192.168.0.10:8080",
    ]
    assert laboratory.trace.where("delivered")[0].detail.container == "nginx-1"
    assert laboratory.film.frames[laboratory.step].kind == "packet"


def test_a_conflict_is_shown_and_undone() -> None:
    """A second container with the same port is rejected, as by Docker."""
    laboratory = docker.lab()
    press(laboratory, "run")
    press(laboratory, "run")
    assert laboratory.film.frames[laboratory.step].kind == "conflict"
    press(laboratory, "undo")
    assert not laboratory.trace.where("conflict")
    assert len(laboratory.plan) == 1


def test_the_menu_of_a_container_stops_crashes_and_removes_it() -> None:
    """Each menu item has the effect that it names."""
    laboratory = docker.lab(peers=True)
    choose(laboratory, "stop", "container/peer0")
    choose(laboratory, "start", "container/peer0")
    choose(laboratory, "crash", "container/peer1")
    choose(laboratory, "rm", "container/peer1")
    choose(laboratory, "from", "container/peer0")
    kinds = [
        step.kind
        for step in laboratory.trace
        if step.time_us >= 8_000_000 and "packet" not in step.detail
    ]
    assert kinds == ["stop", "start", "crash", "remove", "end"]
    assert laboratory.trace[-2].detail.origin == "peer0"


def test_stepping_back_and_doing_something_else_replaces_the_future() -> None:
    """Everything before the current time stays the same."""
    laboratory = docker.lab(peers=True)
    before = laboratory.trace
    laboratory.step = 1
    laboratory.do("docker stop peer0")
    assert tuple(laboratory.trace)[:2] == tuple(before)[:2]
    assert [step.kind for step in laboratory.trace][2:] == ["stop", "end"]


def test_the_host_falls_and_returns_by_one_button() -> None:
    """The label of the button names its next action."""
    laboratory = docker.lab()
    press(laboratory, "restart", "always")
    press(laboratory, "run")
    press(laboratory, "host")
    assert laboratory.trace.where("host_down")
    assert (
        next(control for control in laboratory.film.controls if control.id == "host").label.en
        == "host comes back"
    )  # type: ignore[union-attr]  # a pair of words
    press(laboratory, "host")
    assert laboratory.trace.where("start")


def test_a_line_that_cannot_be_read_changes_nothing() -> None:
    """In a notebook, an error is raised, and the plan does not change."""
    laboratory = docker.lab(peers=True)
    plan = laboratory.plan
    with pytest.raises(CommandError, match="docker ps"):
        laboratory.do("docker ps")
    assert laboratory.plan == plan


def test_the_scenario_is_the_run() -> None:
    """The text from "copy scenario" gives the same run."""
    laboratory = docker.lab(peers=True)
    assert docker.run_scenario(laboratory.scenario).digest() == laboratory.trace.digest()
    assert laboratory.film.source == laboratory.scenario.format()


def test_a_typed_command_runs_and_prints() -> None:
    """A command has the output that a user sees; a line that is not valid stays in the field."""
    laboratory = docker.lab()
    assert laboratory.type("docker run -d -p 8080:80 --name web nginx") == ""
    assert "web answers" in laboratory.type("outside curl 192.168.0.10:8080")
    assert "already allocated" in laboratory.type("docker run -d -p 8080:8080 tomcat")
    assert "try 'docker rm web'" in laboratory.type("docker rum web")
    prompt = laboratory.film.controls[0]
    assert isinstance(prompt, Prompt)
    assert (prompt.value, prompt.failed, len(laboratory.plan)) == ("docker rum web", True, 3)
