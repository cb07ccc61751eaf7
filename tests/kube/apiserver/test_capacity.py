"""Tests for the capacity of a cluster: a number that is far too large is rejected, and a full
cluster recovers.
"""

import json
import re
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.kube.api.objects import Deployment
from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.lab.laboratory import WEB as MANIFEST
from k8sedu.kube.lab.session_export import program, scenario_text
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import LimitError
from k8sedu.sim.scenario import parse

SMALL = Settings(nodes=1, etcd_members=0, requests_per_s=0, start_ms=100, job_ms=100)
LABELS = {"app": "x"}
CONTAINERS = [{"name": "c", "image": "x:1"}]
SERVERS = {"metadata": {"labels": LABELS}, "spec": {"containers": CONTAINERS}}
WORKERS = {"spec": {"containers": CONTAINERS, "restartPolicy": "Never"}}
SELECTED = {"selector": {"matchLabels": LABELS}, "template": SERVERS}
HUGE = 2**31 - 1
WEB = "/apis/apps/v1/namespaces/default/deployments/web"
TOO_LARGE = [
    ("apis/apps/v1", "deployments", "replicas", {**SELECTED, "replicas": HUGE}),
    ("apis/apps/v1", "replicasets", "replicas", {**SELECTED, "replicas": HUGE}),
    ("apis/apps/v1", "statefulsets", "replicas", {**SELECTED, "replicas": HUGE}),
    ("api/v1", "replicationcontrollers", "replicas", {"template": SERVERS, "replicas": HUGE}),
    ("apis/batch/v1", "jobs", "parallelism", {"template": WORKERS, "parallelism": HUGE}),
    (
        "apis/batch/v1",
        "cronjobs",
        "jobTemplate.spec.parallelism",
        {
            "schedule": "* * * * *",
            "jobTemplate": {"spec": {"template": WORKERS, "parallelism": HUGE}},
        },
    ),
    (
        "apis/autoscaling/v2",
        "horizontalpodautoscalers",
        "minReplicas",
        {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": HUGE,
            "maxReplicas": HUGE,
        },
    ),
]


@pytest.fixture
def live() -> LiveCluster:
    """Return a cluster for 4 replicas of a workload, 6 Pods, and 20 objects of other kinds."""
    return LiveCluster(SMALL, seed=0, capacity=Capacity(4))


def send(live: LiveCluster, method: str, path: str, body: Any) -> tuple[int, Any]:
    """Send a request, and return the status and the body of the response."""
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    answer = live.send(Request.of(method, path, {"Content-Type": kind}, json.dumps(body).encode()))
    assert isinstance(answer, Answer)
    return answer.status, json.loads(answer.body)


def wait(live: LiveCluster, seconds: int) -> None:
    """Let simulated time pass."""
    live.go_on(until_us=live.now_us + seconds * 1_000_000)


def objects(live: LiveCluster, kind: str) -> Any:
    """Return all objects of a kind."""
    return live.cluster.connect("test").list(kind).items


@pytest.mark.parametrize(("group", "plural", "field", "spec"), TOO_LARGE)
def test_a_huge_workload_is_rejected(
    live: LiveCluster, group: str, plural: str, field: str, spec: Any
) -> None:
    """The status names the field, its value and the limit, and nothing is stored."""
    body = {"metadata": {"name": "x"}, "spec": spec}
    status, answer = send(live, "POST", f"/{group}/namespaces/default/{plural}", body)
    assert (status, answer["reason"]) == (403, "Forbidden")
    assert f"spec.{field} is {HUGE}, but this simulated cluster runs at most 4" in answer["message"]
    assert not objects(live, plural)


@pytest.mark.parametrize("path", [WEB, f"{WEB}/scale"])
def test_a_workload_grows_up_to_the_limit(live: LiveCluster, path: str) -> None:
    """A patch and the scale subresource meet the same limit."""
    live.type("create deployment web --image=x:1")
    statuses = [send(live, "PATCH", path, {"spec": {"replicas": size}})[0] for size in (4, 5)]
    assert statuses == [200, 403]
    assert objects(live, "deployments")[0].spec.replicas == 4


def test_a_workload_that_is_too_large_can_be_changed_and_shrunk(live: LiveCluster) -> None:
    """An older data folder may contain one. It gets no more Pods than the cluster holds."""
    live.type("create deployment web --image=x:1 --replicas=0")
    storage = live.cluster.connect("test").storage
    web = storage.all(Deployment)[0]
    storage.replace(web, web.evolve(spec=web.spec.evolve(replicas=100_000)))
    live.cluster.recording.written += 1
    assert live.type("label deployment web slip=yes").exit == 0
    wait(live, 1)
    assert len(objects(live, "pods")) == 6
    sizes = (100_001, 50_000, 2)
    assert [live.type(f"scale deployment web --replicas={size}").exit for size in sizes] == [
        1,
        0,
        0,
    ]
    wait(live, 10)
    assert len(objects(live, "pods")) == 2


def test_a_full_cluster_says_so_and_recovers(live: LiveCluster) -> None:
    """Workloads within the limit add up; the one that waits gets its Pods when there is room."""
    for name in ("a", "b"):
        live.type(f"create deployment {name} --image=x:1 --replicas=4")
        wait(live, 1)
    assert len(objects(live, "pods")) == 6
    failures = [event for event in objects(live, "events") if event.reason == "FailedCreate"]
    assert "cluster is full: it holds at most 6 Pod objects" in failures[0].message
    live.type("delete deployment a")
    wait(live, 20)
    assert [pod.labels["app"] for pod in objects(live, "pods")] == ["b"] * 4


def test_a_huge_surge_is_harmless(live: LiveCluster) -> None:
    """If you scale during a rollout, the controller gives the whole surge to the ReplicaSets."""
    live.type("create deployment web --image=x:1 --replicas=2")
    strategy = {"rollingUpdate": {"maxSurge": 100_000, "maxUnavailable": 0}}
    assert send(live, "PATCH", WEB, {"spec": {"strategy": strategy}})[0] == 200
    live.go_on(
        ["at 2s image x:2 crashes", "at 2s set image deployment/web x=x:2"], until_us=2_100_000
    )
    live.type("scale deployment web --replicas=3")
    wait(live, 5)
    assert 3 <= len(objects(live, "pods")) <= 6


def test_other_kinds_are_counted_too(live: LiveCluster) -> None:
    """A CronJob or a script cannot fill the memory with objects that need no Pods."""
    codes = [live.type(f"create configmap c{number}").exit for number in range(21)]
    assert codes == [0] * 20 + [1]
    live.type("delete configmap c0")
    assert live.type("create configmap c20").exit == 0


def test_a_job_has_more_completions_than_the_cluster_has_pods(live: LiveCluster) -> None:
    """The Pod garbage collector makes room."""
    spec = {"template": WORKERS, "parallelism": 4, "completions": 9}
    body = {"metadata": {"name": "x"}, "spec": spec}
    assert send(live, "POST", "/apis/batch/v1/namespaces/default/jobs", body)[0] == 201
    wait(live, 90)
    assert objects(live, "jobs")[0].status.succeeded == 9


def test_a_laboratory_refuses_slips_and_goes_on() -> None:
    """Too many replicas and a time far in the future get one sentence each."""
    laboratory = kube.lab()
    assert "at most 200 replicas" in laboratory.type("scale deploy/web --replicas=100000").problem
    assert "exceed the limit" in laboratory.type("at 20h delete deployment web").problem
    assert laboratory.type("scale deploy/web --replicas=4").lines == ("deployment.apps/web scaled",)
    assert len(laboratory.trace[-1].frame.pods) == 4


@pytest.mark.parametrize(
    "command",
    [
        "apply -f large.yaml",
        "create deployment large --image=x:1 --replicas=900000",
        "scale deploy/web --replicas=900000",
        "autoscale deploy web --min=900000 --max=900001",
        """patch deploy web -p '{"spec": {"replicas": 900000}}'""",
    ],
)
def test_a_simulation_ends_at_a_slip(command: str) -> None:
    """A run has no prompt at which a user would see `Forbidden`."""
    files = {"large.yaml": re.sub(r"replicas: \d+", "replicas: 900000", MANIFEST)}
    commands = ["at 0s create deployment web --image=x:1", f"at 1s {command}"]
    with pytest.raises(LimitError, match=r"is 900,000, but the limit is 2,000 replicas"):
        kube.simulate(files, commands=commands, duration_s=2)


def test_a_served_session_with_a_slip_runs_again() -> None:
    """The replay gets the same response as the session."""
    slip = "at 1s create deployment web --image=x:1 --replicas=100000"
    trace = kube.simulate(commands=slip, duration_s=2, nodes=1, system_objects=True)
    assert "at most 1000 replicas" in trace.where("answer")[0].detail.problem


@pytest.mark.parametrize("replicas", [500, 100_000])
def test_the_copy_of_a_lab_refuses_what_the_lab_refused(replicas: int) -> None:
    """Both copies are the same run, even if a simulation would accept the number."""
    laboratory = kube.lab("", nodes=1)
    laboratory.type(f"create deployment web --image=x:1 --replicas={replicas}")
    trace = laboratory.trace
    assert "at most 200 replicas" in trace.where("answer")[0].detail.problem
    assert kube.run_scenario(parse(scenario_text(trace))).digest() == trace.digest()
    assert "replica_quota=200)" in program(trace)
