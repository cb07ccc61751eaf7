"""Tests that the tasks about Services, DNS and ports refuse answers that only look right."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from k8sedu import kube
from k8sedu.kube.practice.attempt import SECOND_US, State
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw, prepare_task_cluster
from k8sedu.kube.practice.manifests import patch

SEED = 1
SWITCH = patch(
    "service web",
    {"spec": {"selector": {"colour": "violet"}, "ports": [{"port": 80, "targetPort": 9000}]}},
)
LOCAL = {
    "type": "NodePort",
    "internalTrafficPolicy": "Local",
    "ports": [{"port": 80, "nodePort": 30420}],
}


def pin_the_version(state: State) -> str:
    """Return a command that selects only the present ReplicaSet."""
    version = state.ready("web-")[0]["metadata"]["labels"]["pod-template-hash"]
    return f"set selector service web pod-template-hash={version}"


def pin_the_address(state: State) -> str:
    """Return a command that gives the client the address of the database's Pod."""
    address = state.ready("db-", "core")[0]["status"]["podIP"]
    return f"set env deployment/shop -n front DB={address}"


LAZY: list[tuple[str, str | Callable[[State], str], str]] = [
    (
        "blue-green",
        "scale deployment violet --replicas=3\nat 50s set selector service web colour=violet",
        "all requests reach violet",
    ),
    (
        "blue-green",
        "set image deployment/violet violet=web:20\nscale deployment violet --replicas=3",
        "3 Pods run web:21",
    ),
    (
        "blue-green",
        f"scale deployment violet --replicas=3\nat 50s {SWITCH}\n"
        "at 60s set image deployment/amber amber=web:21",
        "3 Pods run web:20",
    ),
    (
        "old-address",
        "create deployment dummy --image=nginx\nset selector service printer app=dummy\n"
        "delete endpointslice printer-by-hand",
        "only Pods of server answer",
    ),
    (
        "renamed-port",
        "create deployment old --image=web:1\n"
        + patch("service web", {"spec": {"selector": {"app": "old"}}}),
        "only Pods of web answer",
    ),
    ("one-in-four", pin_the_version, "web answers every request"),
    ("wrong-db", pin_the_address, "shop writes to the right database"),
    ("last-goodbye", "scale deployment web --replicas=2", "the scale-down is left to the script"),
    (
        "ready-too-early",
        "set image deployment/web web=web:2",
        "the image is not changed early",
    ),
    ("on-every-node", patch("service menu", {"spec": LOCAL}), "Pods can still reach menu:80"),
]


@pytest.mark.parametrize(("name", "answer", "check"), LAZY, ids=[row[0] for row in LAZY])
def test_a_check_fails_if_its_sentence_is_false(
    name: str, answer: str | Callable[[State], str], check: str
) -> None:
    """These answers use the wrong Pods or port, work only for now, or avoid the event."""
    if not isinstance(answer, str):
        answer = answer(State(prepare_task_cluster(draw(find(name), SEED), seed=SEED)))
    verdict = kube.solves(name, answer, seed=SEED)
    assert check in verdict.failed, verdict


def test_the_advice_for_renaming_a_port_loses_no_requests() -> None:
    """A Service with the port's number works during a rollout that renames the port."""
    task = draw(find("renamed-port"), SEED)
    live = prepare_task_cluster(
        replace(task, prepare=task.prepare.partition("at 20s")[0]), seed=SEED
    )
    before = State(live)
    old = before.container("Deployment web")["ports"][0]
    ports = [{"port": 80, "targetPort": old["containerPort"]}]
    live.type(patch("service web", {"spec": {"ports": ports}}))
    live.type("apply -f v2.yaml")
    live.go_on(until_us=live.now_us + 60 * SECOND_US)
    after = State(live)
    assert after.container("Deployment web")["ports"][0]["name"] != old["name"]
    assert after.lost("web") == before.lost("web")
