"""Tests for tables of everything that a controller does: a table does the same as the function."""

from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.controllers.custom.every_call import every_call
from k8sedu.kube.controllers.custom.known_calls import KnownCalls
from k8sedu.kube.sim.custom.search.runs import Outcome, run

DEFINITION = Path(__file__).parents[2] / "custom_controllers/shop.yaml"
MARK = "example.com/log"
APPLY = "at 1s apply web.yaml"
SMALLER = 'at 4s patch shop web --type=merge -p {"spec":{"size":1}}'
PLANS = (
    (APPLY, SMALLER, "at 7s delete shop web"),
    ("at 0s restart after write 2 of shop-controller", APPLY, "at 4s delete shop web"),
    (
        "at 0s delay notifications to shop-controller about Pod by 5s",
        APPLY,
        "at 4s delete pod web-0",
    ),
    ("at 0s fail request 2 of shop-controller", APPLY, "at 1010ms delete shop web"),
)


def shop(size: int) -> dict[str, Any]:
    """Return a shop."""
    named = {"apiVersion": "example.com/v1", "kind": "Shop", "metadata": {"name": "web"}}
    return {**named, "spec": {"size": size, "version": "1"}}


def with_log(shop: dict[str, Any], api: Any) -> float:
    """Give a shop its Pods and a ConfigMap without an owner."""
    metadata, marks = shop["metadata"], shop["metadata"].get("finalizers", [])
    if "deletionTimestamp" in metadata:
        try:
            api.delete("ConfigMap", "log", uid=None)
        except LookupError:
            api.status(shop, lost=True)
        current = api.read("Shop", "web")
        current["metadata"]["finalizers"].remove(MARK)
        api.update(current)
        return 5
    if MARK not in marks:
        shop = api.update({**shop, "metadata": {**metadata, "finalizers": [*marks, MARK]}})
    wanted = [f"web-{number}" for number in range(shop["spec"]["size"])]
    pods = api.list("Pod", owner=shop, app="shop")
    for name in wanted:
        if name not in [pod["metadata"]["name"] for pod in pods]:
            containers = [{"name": "shop", "image": "shop:1"}]
            labels = {"name": name, "labels": {"app": "shop"}}
            api.create(
                {"kind": "Pod", "metadata": labels, "spec": {"containers": containers}}, shop
            )
    for pod in pods[len(wanted) :]:
        api.delete("Pod", pod["metadata"]["name"], uid=pod["metadata"]["uid"])
    if api.get("ConfigMap", "log") is None:
        api.create({"kind": "ConfigMap", "metadata": {"name": "log"}})
    return 10


@pytest.mark.parametrize("lines", PLANS)
def test_a_table_does_the_same_as_its_function(lines: tuple[str, ...]) -> None:
    """Reads, requests and their order are equal, even if something fails."""
    table = every_call(with_log, [shop(2), shop(1)])

    def played(function: Any) -> Outcome:
        controller = Controller(function, DEFINITION, watches=("Pod", "ConfigMap"))
        return run(controller, lines, {"web.yaml": to_text(shop(2))})

    own, known = played(with_log), played(KnownCalls(table))
    assert len(own.writes) > 5
    assert said(own) == said(known)


def said(outcome: Outcome) -> list[Any]:
    """Return all steps, without the lines of errors, which only the function itself has."""
    return [
        (step.time_us, step.kind, step.actor, {**step.detail, "line": 0, "code": ""})
        for step in outcome.steps
    ]
