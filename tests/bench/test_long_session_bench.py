"""Measure an action after a long session in a lab, in units of the same action in a new lab.

An action includes everything that Python does for it: simulating, drawing and encoding.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu import etcd, kube, raft
from k8sedu.stage.widgets.explore import Event, Explorer

pytestmark = pytest.mark.bench

ACTIONS = 200

IN_SMALL: dict[str, Any] = {"ACTIONS": 0}

Round = Callable[[int], list[dict[str, Any]]]
"""The number of a round → its actions, which leave the system as healthy as it was."""


def raft_round(_: int) -> list[dict[str, Any]]:
    """Crash the leader and restart it, write, and cut a server off for a while."""
    return [
        {"control": "stop_leader"},
        {"control": "restart_all"},
        {"control": "request"},
        {"action": "isolate", "shape": "node/n2"},
        {"action": "reconnect", "shape": "node/n2"},
    ]


def store_round(number: int) -> list[dict[str, Any]]:
    """Add two keys, change a key, read it, and delete a key."""
    commands = (f"put /a{number} 1", f"put /b{number} 1", f"put /db v{number}", "get /db")
    return [{"control": "command", "value": line} for line in (*commands, f"delete /a{number}")]


def term_round(_: int) -> list[dict[str, Any]]:
    """Crash the leader and restart it, and cut a member off for a while."""
    return [
        {"control": "stop_leader"},
        {"control": "start_again"},
        {"action": "isolate", "shape": "member/n2"},
        {"action": "reconnect", "shape": "member/n2"},
    ]


def lease_round(_: int) -> list[dict[str, Any]]:
    """Let a lease expire and grant it again, and crash the leader and restart it."""
    controls = ("kill_client", "restart_client", "stop_leader", "restart_members")
    return [{"control": control} for control in controls]


def cluster_round(_: int) -> list[dict[str, Any]]:
    """Scale up, cordon a node, scale down, and uncordon the node."""
    return [
        {"control": "replicas", "value": 4},
        {"action": "cordon", "shape": "node/node-2"},
        {"control": "replicas", "value": 3},
        {"action": "uncordon", "shape": "node/node-2"},
    ]


LABS: dict[str, tuple[Callable[[], Explorer], Round]] = {
    "raft.lab": (raft.lab, raft_round),
    "etcd.lab": (partial(etcd.lab, scene="read"), store_round),
    "etcd.term_lab": (etcd.term_lab, term_round),
    "etcd.lease_lab": (etcd.lease_lab, lease_round),
    "kube.lab": (kube.lab, cluster_round),
    "kube.lab with routing": (partial(kube.lab, view="routing"), cluster_round),
}


def play(laboratory: Explorer, actions: list[dict[str, Any]]) -> None:
    """Act as a reader who is a little impatient: one step before the animation pauses, so that each
    action forks the run.
    """
    for action in actions:
        film, done = laboratory.film, len(laboratory.events)
        step = laboratory.pause_step
        if done and film.plays and film.pace == "time":
            step = max(step - 1, film.start or 0)
        laboratory.act(Event(film.frames[step].time_us, step, **action))
        assert len(laboratory.events) == done + 1, f"the lab has refused {action}"


def opened(new_lab: Callable[[], Explorer]) -> Explorer:
    """Return a lab that has sent its first animation."""
    laboratory = new_lab()
    assert laboratory.document
    return laboratory


@pytest.mark.parametrize("name", LABS)
def test_a_late_action_costs_little_more_than_the_first(expect: Expect, name: str) -> None:
    """Each turn plays one more round in the old lab, and the first round in a new one."""
    new_lab, actions_of = LABS[name]
    old = opened(new_lab)
    while len(old.events) < ACTIONS:
        play(old, actions_of(len(old.events)))

    def measure() -> float:
        first = in_units(partial(play, opened(new_lab), actions_of(0)))
        return in_units(partial(play, old, actions_of(len(old.events)))) / first

    expect(
        measure,
        {f"an action in {name} after {ACTIONS} / one of the first": Target(goal=2, bound=2)},
        turns=3,
    )
