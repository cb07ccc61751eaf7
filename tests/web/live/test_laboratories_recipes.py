import json
from collections.abc import Callable
from typing import Any

import pytest

from k8sedu import docker, etcd, kube
from k8sedu.etcd.lab.store import lab as etcd_lab
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.widgets.explore import Event
from k8sedu.web.live.laboratories import PageLabs, open_from_recipe


def _containers() -> Any:
    laboratory = docker.lab()
    laboratory.do("docker run -d -p 8080:80 --name web nginx")
    laboratory.do("outside curl 192.168.0.10:8080")
    laboratory.crash("web")
    laboratory.undo()
    return laboratory


def _leases() -> Any:
    laboratory = etcd.lease_lab()
    laboratory.grant(9, ttl_s=3)
    laboratory.wait(2)
    laboratory.crash()
    return laboratory


def _story() -> Any:
    laboratory = etcd_lab()
    laboratory.run("put a 1")
    return laboratory


def _nodes() -> Any:
    laboratory = scheduler.lab(
        [node("n1"), node("n2", cpu="16"), pod("web", node="n1")],
        pod=pod("shop", cpu="3", priority=1000),
    )
    laboratory.act(Event(0, 0, "cordon", "node/n2"))
    return laboratory


def _pods() -> Any:
    laboratory = kube.pod_lab()
    laboratory.type("kill app")
    return laboratory


@pytest.mark.parametrize("changed", [_containers, _leases, _story, _nodes, _pods])
def test_what_a_program_does_in_a_laboratory_is_in_its_recipe(changed: Callable[[], Any]) -> None:
    """Methods are recorded like clicks, and objects are stored as manifests, so a different Python
    process creates the same film.
    """
    laboratory = changed()
    assert encode(open_from_recipe(laboratory.recipe).film) == encode(laboratory.film)


def test_an_address_says_what_has_changed_since_it_was_made() -> None:
    """It opens with another run or a failed action, and is refused only if it is damaged."""

    def open_address(recipe: list[Any]) -> tuple[str, str, list[Any]]:
        posted: list[str] = []
        page = PageLabs(posted.append)
        page.hear(json.dumps(["0", json.dumps(recipe), 0, {"show": True}]))
        _, kind, state = json.loads(posted[-1])
        if kind == "refused":
            return kind, "", []
        return kind, str(page.opened["0"].film.notice), state["unrestored"]

    *opening, events, digest = json.loads(_containers().recipe)
    assert open_address([*opening, events, digest]) == ("state", "", [])
    assert open_address([*opening, events]) == ("state", "", [])
    assert "different result" in open_address([*opening, events, "another digest"])[1]
    call = Event(0, 0, "told", "explode", value="[[], {}]")
    assert open_address([*opening, [*events, call]])[2] == [["explode", "explode"]]
    assert open_address([*opening, [[0] * 9]])[0] == "refused"


def test_an_address_may_name_the_models_of_a_release() -> None:
    """It opens on today's models."""
    recipe = ["kube.lab", [""], {"nodes": 1, "defaults": "0.8.0", "is_corrected": True}, "en", []]
    assert open_from_recipe(json.dumps(recipe)).opened.named == {"nodes": 1}
