"""Measure the runs of the search that breaks a student's controller, in requests to a bare API
server.

A search needs about a hundred runs. A run builds a cluster and has fifteen writes; the baseline
creates and deletes a Pod.
"""

import time
from pathlib import Path
from random import Random
from typing import Any

import pytest
from timing.goals import Expect, Target

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.custom.search.entry import prepare_users
from k8sedu.kube.sim.custom.search.runs import run

pytestmark = pytest.mark.bench

RUNS, PODS = 20, 800
"""Both measurements take about as long, so that a busy machine disturbs them alike."""
IN_SMALL: dict[str, Any] = {"RUNS": 1, "PODS": 5}
FOLDER = Path(__file__).parents[1] / "kube" / "custom_controllers"
POD = Pod.of(
    {
        "metadata": {"name": "web", "namespace": "default"},
        "spec": {"containers": [{"name": "web", "image": "web:1"}]},
    }
)


def seconds_per_pod() -> float:
    """Return the time of creating and deleting a Pod."""
    server = ApiServer(Random(1))
    start = time.process_time()
    for _ in range(PODS):
        server.create(POD, now_ms=0)
        server.delete(Pod, "web", now_ms=0)
    return (time.process_time() - start) / PODS


def seconds_per_run(controller: Controller, files: dict[str, str], lines: tuple[str, ...]) -> float:
    """Return the time of one run."""
    start = time.process_time()
    for _ in range(RUNS):
        assert run(controller, lines, files).objects == ()
    return (time.process_time() - start) / RUNS


def test_a_run_takes_as_long_as_fifty_pods(expect: Expect) -> None:
    """The controller restarts in the middle of its work, and everything is deleted at the end."""
    definition = FOLDER / "shop.yaml"
    controller = Controller.load(FOLDER / "right" / "twice.py", definition=definition)
    files, person, _ = prepare_users(controller, "")
    commands = (person.create, person.patch(person.changes[0]), person.delete)
    timed = (f"at {1 + 3 * place}s {command}" for place, command in enumerate(commands))
    lines = ("at 0s restart after write 1 of shop-controller", *timed)
    target = Target(goal=50, bound=70)
    expect(
        lambda: seconds_per_run(controller, files, lines) / seconds_per_pod(),
        {"a run of the search for controller bugs / creating and deleting a Pod": target},
        turns=9,
    )
