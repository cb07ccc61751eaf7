"""Tests for a cluster that runs in several steps: the result is the same as in one run."""

import pytest

from k8sedu import kube
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.sim.faults import Fault

LINES = (
    "at 0s create deployment web --image=web:1 --replicas=3",
    "at 0s expose deployment web --port=80",
    "at 5s crash node-2",
    "at 10s scale deployment/web --replicas=5",
    "at 10s set image deployment/web web=web:2",
    "at 12345ms stop etcd-1 until 15s",
    "at 20s delete pod --all",
)
"""The times include some at which controllers sync by themselves."""


@pytest.mark.parametrize(
    "pieces_s", [(30,), (5, 10, 20, 30), (1, 4, 9.5, 10, 12, 13.1, 15, 21, 22, 30)]
)
def test_a_run_in_pieces_is_one_run(pieces_s: tuple[float, ...]) -> None:
    """A command at the time where the run was paused has the same effect as one planned from the
    beginning.
    """
    live = LiveCluster(Settings(), seed=5)
    left = [Fault.parse(line, "kube") for line in LINES]
    for end_us in (round(end_s * 1e6) for end_s in pieces_s):
        now = [line for line in left if line.at_us <= end_us]
        left = left[len(now) :]
        live.go_on(now, until_us=end_us)
        live.trace()
    whole = kube.simulate({}, commands=LINES, seed=5, duration_s=30)
    assert live.trace() == whole
    assert live.trace().digest() == whole.digest()


def test_a_question_is_no_part_of_the_run() -> None:
    """`get` and invalid commands print their output and do not change the run; commands that would
    change something are not executed.
    """
    live = LiveCluster(Settings(nodes=2), seed=0)
    live.go_on(["at 0s create deployment web --image=web:1"], until_us=3_000_000)
    before = live.trace()
    pods, wrong = live.ask("get pods"), live.ask("scale deployment/wbe --replicas=3")
    assert pods is not None
    assert pods.lines[0].split()[:3] == ["NAME", "READY", "STATUS"]
    assert wrong is not None
    assert 'deployments.apps "wbe" not found' in wrong.problem
    for change in ("scale deployment/web --replicas=3", "delete pod --all", "cordon node-1"):
        assert live.ask(change) is None, change
    assert live.trace() == before


def test_what_was_asked_changes_nothing_later() -> None:
    """Commands that only read do not affect the rest of the run."""
    ends = []
    for questions in ((), ("get pods -o yaml", "describe deployment web", "delete pod --all")):
        live = LiveCluster(Settings(nodes=2), seed=0)
        live.go_on(LINES[:1], until_us=1_000_000)
        for question in questions:
            live.ask(question)
        live.go_on(["at 2s scale deployment/web --replicas=4"], until_us=9_000_000)
        ends.append(live.trace())
    assert ends[0] == ends[1]


def test_component_statuses_show_what_works() -> None:
    """`kubectl get componentstatuses` checks the control plane when you type it."""
    live = LiveCluster(Settings(nodes=1, etcd_members=3), seed=0)
    live.go_on(["at 1s stop kube-scheduler", "at 1s stop etcd-3"], until_us=2_000_000)
    cells = [line.split()[:2] for line in live.ask("get componentstatuses").lines[1:]]
    assert cells == [
        ["controller-manager", "Healthy"],
        ["etcd-1", "Healthy"],
        ["etcd-2", "Healthy"],
        ["etcd-3", "Unhealthy"],
        ["scheduler", "Unhealthy"],
    ]


def test_no_api_server_answers_a_command() -> None:
    """If no API server is running, every kubectl command reports this."""
    files = {"a.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"}
    commands = ("apply a.yaml", "get pods", "create configmap b")
    trace = kube.simulate(
        files,
        faults=["at 1s stop kube-apiserver"],
        commands=[f"at 2s {each}" for each in commands],
        duration_s=3,
    )
    problems = [step.detail.problem for step in trace.where("answer")]
    assert len(problems) == len(commands)
    assert all(
        "the server is currently unable to handle the request" in problem for problem in problems
    )
