"""Tests for the controllers of Kubernetes: the same search as for those of students."""

from typing import NamedTuple

import pytest

from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch
from k8sedu.kube.sim.custom.search.kubernetes import search_for
from k8sedu.kube.sim.custom.search.kubernetes_cases import CASES
from k8sedu.kube.sim.custom.search.plans import Lines, Story, has_faults


class Known(NamedTuple):
    """A mistake that the real controller makes, too."""

    promises: tuple[str, ...]
    causes: tuple[str, ...]
    """Parts of the lines that lead to it. One of them is enough."""
    lines: tuple[str, ...]
    """A fault, or "", and the commands that follow the creation of the objects."""
    says: str


EXPLAINED = {
    # It does not watch ControllerRevisions. It creates a deleted one at the next change of the
    # StatefulSet or its Pods.
    "statefulset-controller": Known(
        ("repairs",),
        ("delete controllerrevision",),
        ("", "delete controllerrevision web-97f7764b8"),
        "it was never created again",
    ),
    # With an old Job in its cache, it counts finished Pods as missing. Since Kubernetes 1.36, it
    # waits until its cache contains its own writes (kubernetes#137210, KEP-5647).
    "job-controller": Known(
        ("ends alike", "works once"),
        ("delay lists", "about Job"),
        ("delay notifications to NAME about Job by 5s",),
        "In the end there are 4 Pods web-…, compared with 2 without faults.",
    ),
    # A rollout creates as many Pods as the Deployment has at that moment.
    "deployment-controller": Known(
        ("works once",),
        ("before write",),
        (
            """before write 15 of NAME: patch deployment web -p '{"spec":{"replicas":3}}'""",
            "scale deployment web --replicas=3",
            "scale deployment web --replicas=1",
            "set image deployment web web=web:2",
            "set image deployment web web=web:1",
        ),
        "which was not necessary",
    ),
    # It cannot orphan a dependent that it has not seen yet, and deletes it later
    # (kubernetes#26120).
    "garbage-collector-controller": Known(
        ("ends alike",),
        ("--cascade=orphan",),
        (
            "delay notifications to NAME about ReplicaSet by 5s",
            "delete deployment web --cascade=orphan",
        ),
        "In the end there are 0 ReplicaSets web-…, compared with 1 without faults.",
    ),
    # It marks Pods only when it sees their node become lost. If it is interrupted after it has
    # written the node, they stay ready (kubernetes#135205).
    "node-lifecycle-controller": Known(
        ("ends alike",),
        ("restart after write 1 ", "lose response 1 "),
        ("restart after write 1 of NAME", "stop node-1"),
        "'Ready=True'], but without faults",
    ),
}
MENDED = {
    "a deleted revision": ("daemonset-controller", "", "delete controllerrevision web-5557c8dbd9"),
    "two Job controllers": ("cronjob-controller", "restart after write 1 of NAME"),
    "a second slice": (
        "endpointslice-controller",
        "delay notifications to NAME about EndpointSlice by 5s",
    ),
    "Endpoints without a Service": (
        "endpoints-controller",
        "delay notifications to NAME about Endpoints by 5s",
        "delete service web",
    ),
    "a claim that stays pending": ("persistentvolume-binder-controller", "fail request 4 of NAME"),
    "a claim that seems lost": (
        "persistentvolume-binder-controller",
        "delay notifications to NAME about PersistentVolume by 5s",
    ),
    "a disk that is never attached": (
        "persistentvolume-attach-detach-controller",
        "delay notifications to NAME about PersistentVolume by 5s",
        "apply blog.yaml",
    ),
    "a missing taint": ("node-lifecycle-controller", "fail request 1 of NAME", "cordon node-1"),
}
"""A mistake that a controller must not make → the controller, a fault or "", and commands."""


def lines_of(name: str, fault: str, *commands: str) -> Lines:
    """Return the lines of a run in which a person first creates the objects of a case."""
    faults = (f"at 0s {fault.replace('NAME', name)}",) if fault else ()
    return (*faults, *Story(("apply web.yaml", *commands)).lines())


def breach(search: ControllerSearch, lines: Lines) -> str:
    """Return what a run breaks, or "" if there is nothing or if it is explained."""
    found = search.judge(search.run(lines) if has_faults(lines) else search.run_baseline(lines))
    known = EXPLAINED.get(search.controller.name)
    if found is None or (
        known is not None
        and found.promise in known.promises
        and any(cause in line for cause in known.causes for line in lines)
    ):
        return ""
    return found.says.en


def test_every_controller_has_a_case() -> None:
    """A new controller goes through the search, too."""
    assert set(CASES) == set(CONTROLLERS)


@pytest.mark.parametrize("name", CASES)
def test_a_controller_of_kubernetes_survives_a_restart(name: str) -> None:
    """Its case gives it work, and a restart after its first write does not change the result.
    `make nightly` tries all faults.
    """
    search = search_for(name)
    person, fault = search.person, "restart after write 1 of NAME"
    changes = [(person.patch(change),) for change in person.changes]
    for commands in (*reversed(person.more), *changes, (person.delete,), ()):
        lines = lines_of(name, fault, *commands)
        if search.run(lines).passed["write"]:
            assert breach(search, lines) == ""
            return
    pytest.fail("the controller writes nothing")


@pytest.mark.nightly
@pytest.mark.parametrize("name", CASES)
def test_a_controller_of_kubernetes_passes_everything(name: str) -> None:
    """One fault at each place of its work does not change the result."""
    search = search_for(name)
    for lines in search.plans(seed=0, tries=0):
        assert breach(search, lines) == "", lines


@pytest.mark.parametrize("mistake", MENDED)
def test_a_fault_does_not_change_the_result(mistake: str) -> None:
    """These runs need a late notification or a fault at one exact place."""
    name, *lines = MENDED[mistake]
    search = search_for(name)
    outcome = search.run(lines_of(name, *lines))
    assert not any(step.detail.problem for step in outcome.steps if step.kind == "answer")
    assert search.judge(outcome) is None


@pytest.mark.parametrize("name", EXPLAINED)
def test_a_mistake_of_the_real_controller_is_modelled(name: str) -> None:
    """The model does not hide what can happen in a real cluster."""
    search, known = search_for(name), EXPLAINED[name]
    found = search.judge(search.run(lines_of(name, *known.lines)))
    assert found is not None
    assert known.says in found.says.en


def test_a_failed_deletion_is_repeated() -> None:
    """The controller does not wait for a notification of a Pod that it could not delete."""
    search = search_for("replicaset-controller")
    person, change = search.person, search.person.changes[0]
    commands = (person.create, person.patch(change), person.undo(change))
    usual = tuple(f"at {place}s {command}" for place, command in enumerate(commands, 1))
    number = search.run_baseline(usual).passed["request"]
    for count in range(number - 3, number + 1):
        lines = (f"at 0s fail request {count} of replicaset-controller", *usual)
        assert search.judge(search.run(lines)) is None, lines
