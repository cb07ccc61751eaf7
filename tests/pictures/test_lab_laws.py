"""The laws of the frame, for every lab that the package has.

`make nightly` steps back before every action of a lab, not only before a few.
"""

import json
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest
from support.picture_laws import shown

from k8sedu.stage.animation.document import Button, Choice, Slider, TextBox, Toggle
from k8sedu.stage.widgets.explore import Event, Explorer
from k8sedu.stage.widgets.script_lab import STARTS_OVER
from k8sedu.web.live.laboratories import LABORATORIES, open_from_recipe

Act = dict[str, Any]
"""The fields of an event, without its time."""

FIRST: dict[str, Act] = {
    "etcd.lab": {"control": "script", "value": "put /a 1"},
    "docker.lab": {"control": "run"},
    "protocol.lab": {"action": "timeout", "shape": "timer/p1/done"},
    "kube.practice": {"control": "on"},
    "kube.scheduler.lab": {"control": "place"},
}
"""An action for each lab that opens before anything has happened."""
LATER: dict[str, Act] = {
    "raft.lab": {"control": "stop_leader"},
    "etcd.lab": {"control": "script", "value": "put /b 2"},
    "etcd.lease_lab": {"control": "stop_leader"},
    "etcd.member_lab": {"control": "write"},
    "etcd.request_lab": {"control": "stop_leader"},
    "etcd.term_lab": {"control": "stop_leader"},
    "docker.lab": {"control": "host"},
    "protocol.lab": {"control": "deliver"},
    "mesos.lab": {"control": "cluster/cpu", "value": 20},
    "swarm.lab": {"control": "host/m1"},
    "swarm.update_lab": {"control": "bad", "value": True},
    "borg.lab": {"control": "kill_master"},
    "kube.lab": {"control": "command", "value": "create namespace later"},
    "kube.pod_lab": {"control": "command", "value": "kill app"},
    "kube.practice": {"control": "command", "value": "create namespace later"},
    "kube.replicas_lab": {"control": "replicas", "value": 5},
    "kube.proxy.lab": {"control": "rate", "value": 20},
    "kube.scheduler.lab": {"control": "place"},
}
"""An action that leaves a trace in the run of each lab."""
REVERSES = {
    **dict.fromkeys(("stop", "crash", "lose-power", "kill"), frozenset({"start", "restart"})),
    **dict.fromkeys(
        ("isolate", "partition", "lose-network", "disconnect"), frozenset({"reconnect"})
    ),
    **dict.fromkeys(
        ("break liveness", "break readiness", "break startup", "fill"), frozenset({"mend"})
    ),
    **dict.fromkeys(("send 50", "send 200"), frozenset({"send 0"})),
    "taint": {"untaint"},
    **dict.fromkeys(("cordon", "drain"), frozenset({"uncordon"})),
    "add_learner": {"add_voter"},
    "pause": {"resume"},
    "usage": {"usage"},
    "lose-space": {"free disk"},
    "less": {"more"},
    "unready": {"ready"},
    "attach_key": {"detach_key"},
    "stop_renewing": {"start_renewing"},
}
"""An action of a menu → the names that its reverse has in the labs."""
ONCE = {
    "cancel",
    "put",
    "rollout",
    *(
        "delete",
        "rm",
        "remove",
        "create",
        "ungate",
        "revoke_lease",
        "drop",
        "delay_message",
        "undo",
    ),
    *("request", "timeout", "transfer", "snapshot", "delay", "from", "deliver", "duplicate"),
    *("why", "open", "follow", "walk", "routing", "scheduling"),
}
"""Actions that remove their shape, happen once, or only look. Nothing stays switched on."""
RESTARTED = {("kube.pod_lab", "kill"), ("kube.pod_lab", "pause")}
"""The kubelet starts a killed container again by itself."""


def do(lab: Explorer, act: Act, step: int = -1) -> None:
    """Act at a step of the animation, and stay where it pauses."""
    lab.step = range(len(lab.film.frames))[step]
    lab.act(Event(lab.now_us, lab.step, **act))
    lab.step = lab.pause_step


@cache
def _lab(name: str) -> Explorer:
    return open_from_recipe(json.dumps([name, [], {}, "en", []]))


def opened(name: str) -> Explorer:
    """Return a lab at the last step of its opening run, in which something has happened."""
    lab = _lab(name)
    lab.start_afresh()
    if name in FIRST:
        do(lab, FIRST[name])
    lab.step = len(lab.film.frames) - 1
    return lab


def menus(lab: Explorer) -> dict[str, list[str]]:
    """Return the actions of each shape on screen."""
    frame = lab.film.frames[lab.step]
    shapes = (*shown(frame).values(), *frame.scene.card)
    return {
        shape.id: [action.name for action in lab.film.menus[shape.menu]]
        for shape in shapes
        if shape.menu in lab.film.menus
    }


def last_menu(lab: Explorer, shape: str) -> set[str]:
    """Return the actions of a shape where the animation pauses, or just before it disappears, as
    an expired lease does.
    """
    for step in range(lab.pause_step, -1, -1):
        lab.step = step
        found = [actions for each, actions in menus(lab).items() if each in {shape, f"{shape}/out"}]
        if found:
            return set(found[0])
    return set()


def clicks(lab: Explorer) -> Iterator[Act]:
    """Yield each action of the menus on screen, once for each kind of shape."""
    shapes = {
        (shape.partition("/")[0], action): shape
        for shape, actions in menus(lab).items()
        for action in actions
    }
    return ({"action": action, "shape": shape} for (_, action), shape in shapes.items())


def presses(lab: Explorer) -> Iterator[Act]:
    """Yield a change of each control."""
    for control in lab.film.controls:
        match control:
            case Button() if control.id != "undo":
                yield {"control": control.id}
            case Toggle():
                yield {"control": control.id, "value": not control.value}
            case Slider():
                turn = control.step if control.value < control.high else -control.step
                yield {"control": control.id, "value": control.value + turn}
            case Choice():
                others = [value for value, _ in control.options if value != control.value]
                yield {"control": control.id, "value": (others or [control.value])[0]}
            case TextBox():
                yield {"control": control.id, "value": f"{control.value}\n"}


def story(lab: Explorer) -> list[tuple[Any, ...]]:
    """Return what has happened in a lab."""
    return [(step.time_us, step.kind, step.actor, step.detail) for step in lab.trace]


@pytest.mark.parametrize("name", LABORATORIES)
def test_a_check_sees_the_run_up_to_the_playhead(name: str) -> None:
    """The run grows with the playhead and is whole at the end. A frame that records its place shows
    the steps of its own time, and none that the animation tells later.
    """
    lab = opened(name)
    do(lab, LATER[name])
    frames, steps = lab.film.frames, tuple(lab.trace.steps)
    runs = [lab.on_screen(step).trace for step in range(len(frames))]
    counts = [len(run) for run in runs]
    assert counts == sorted(counts)
    assert 0 < counts[0] < counts[lab.pause_step] <= counts[-1] == len(steps)
    assert tuple(runs[lab.pause_step].steps) == steps[: counts[lab.pause_step]]
    for frame, run in zip(frames[:-1], runs, strict=False):
        if frame.reached is not None:
            assert run[-1].time_us <= max(frame.time_us, len(run))
        if frame.reached is not None and lab.film.pace == "step":
            assert (run[-1].kind, run[-1].actor) == (frame.kind, frame.actor)


@pytest.mark.parametrize("name", LABORATORIES)
def test_every_action_has_its_reverse_in_the_same_menu(name: str) -> None:
    """After an action, the same shape offers the way back."""
    lab = opened(name)
    offered = {action.name for menu in lab.film.menus.values() for action in menu}
    assert offered - set(REVERSES).union(ONCE, *REVERSES.values()) == set()
    missing = []
    for click in list(clicks(lab)):
        if click["action"] in REVERSES and (name, click["action"]) not in RESTARTED:
            do(opened(name), click)
            if not REVERSES[click["action"]] & last_menu(lab, click["shape"]):
                missing.append(click)
    assert missing == []


@pytest.mark.parametrize("name", LABORATORIES)
@pytest.mark.parametrize("actions", ["few", pytest.param("all", marks=pytest.mark.nightly)])
def test_no_action_drops_a_later_one_silently(name: str, actions: str) -> None:
    """The reader acts, steps back and does something else. If the run is then the same as without
    the first action, the lab says so, and undo brings it back.
    """
    lab = opened(name)
    later = LATER[name]
    early = lab.step = max(lab.film.steps_before(lab.film.frames[-1].time_us) - 1, 0)
    silent = []
    acts = [act for act in (*clicks(lab), *presses(lab)) if act.get("control") != later["control"]]
    if actions == "few":
        acts = [acts[0], *(act for act in acts[1:] if act.get("control") in {"scene", "manifest"})]
    for act in acts:
        do(opened(name), act, early)
        alone = story(lab)
        do(opened(name), later)
        before = story(lab)
        script_before = [line.text for line in lab.trace.script]
        do(lab, act, early)
        if lab.film.notice == STARTS_OVER:
            # A setting keeps the whole script, so it has dropped nothing.
            assert [line.text for line in lab.trace.script] == script_before, act
        elif lab.film.notice:
            do(lab, {"control": "undo"})
            assert story(lab) == before, act
        elif story(lab) == alone != before:
            silent.append(act)
    assert silent == []
