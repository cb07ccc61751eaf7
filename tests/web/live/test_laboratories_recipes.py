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


def test_an_address_opens_only_the_run_that_it_was_made_for() -> None:
    """An address of another release is refused if its actions now give a different run."""

    def opens(recipe: list[Any]) -> bool:
        posted: list[str] = []
        PageLabs(posted.append).hear(json.dumps(["0", json.dumps(recipe), 0, {"show": True}]))
        return bool(json.loads(posted[-1])[1] == "state")

    *opening, events, digest = json.loads(_containers().recipe)
    assert opens([*opening, events, digest])
    assert not opens([*opening, events, "the digest of another run"])
    assert opens([*opening, events])  # as 0.3.0 wrote it
    assert not opens([*opening, [*events, Event(0, 0, "told", "explode", value="[[], {}]")]])
