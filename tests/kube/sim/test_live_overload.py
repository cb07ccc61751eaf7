"""Tests for a cluster that gets too much to do: it works in short steps, and no request or typed
line makes it hang.
"""

import json
from collections import Counter
from collections.abc import Callable
from itertools import cycle
from shlex import quote
from typing import Any

import pytest

from k8sedu.errors import K8sEduError
from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.kube.api.objects.job_policies import SuccessPolicyRule
from k8sedu.kube.controllers.jobs.indexes import is_met
from k8sedu.kube.images.shell import running, script_output, script_words
from k8sedu.kube.kubelet import commands
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim import pod_addresses
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.upkeep import Upkeep
from k8sedu.kube.sim.settings import Settings

QUICK = Settings(nodes=1, etcd_members=0, requests_per_s=0, start_ms=100, job_ms=100)
SECOND_US = 1_000_000
LABELS = {"app": "x"}
CONTAINERS = [{"name": "c", "image": "x:1"}]
SERVERS = {
    "replicas": 25,
    "selector": {"matchLabels": LABELS},
    "template": {"metadata": {"labels": LABELS}, "spec": {"containers": CONTAINERS}},
}
WORKERS = {"template": {"spec": {"containers": CONTAINERS, "restartPolicy": "Never"}}}
MAPS = "/api/v1/namespaces/default/configmaps"
DEEP = '{"a":' * 5_000 + "1" + "}" * 5_000


def apply(live: LiveCluster, version: str, kind: str, spec: Any) -> None:
    """Create an object with the name `x`."""
    document = {"apiVersion": version, "kind": kind, "metadata": {"name": "x"}, "spec": spec}
    live.files["x.json"] = json.dumps(document)
    assert live.type("apply -f x.json").exit == 0


def with_shell(script: str = "sleep 9999") -> LiveCluster:
    """Return a cluster in which the Pod `x` runs a script."""
    live = LiveCluster(QUICK, seed=0)
    live.type(f"run x --image=busybox -- sh -c '{script}'")
    live.go_on(until_us=2 * SECOND_US)
    return live


def test_pauses_do_not_change_a_run() -> None:
    """A cluster that pauses after every point in time takes the same steps, and gets to the end."""
    whole, paused = (LiveCluster(Settings(nodes=1), seed=0) for _ in range(2))
    for live in (whole, paused):
        live.type("create deployment web --image=x:1 --replicas=2")
    whole.go_on(until_us=4 * SECOND_US)
    has_time, pauses = cycle((True, False)), 0
    while paused.now_us < 4 * SECOND_US and pauses < 10_000:
        paused.go_on_while(has_time.__next__, until_us=4 * SECOND_US)
        pauses += 1
    assert pauses > 20
    assert paused.trace().steps == whole.trace().steps


@pytest.mark.parametrize(
    ("version", "kind", "spec"),
    [
        ("apps/v1", "ReplicaSet", SERVERS),
        ("apps/v1", "StatefulSet", {**SERVERS, "podManagementPolicy": "Parallel"}),
        ("batch/v1", "Job", {**WORKERS, "parallelism": 25, "completions": 25}),
    ],
)
def test_a_served_cluster_creates_pods_in_bursts(
    monkeypatch: pytest.MonkeyPatch, version: str, kind: str, spec: Any
) -> None:
    """The controller waits for its rate limit after each burst, and creates all Pods in the end."""
    for module in ("worker", "controller_manager"):
        monkeypatch.setattr(f"k8sedu.kube.sim.{module}.BURST", 10)
    live = LiveCluster(QUICK, seed=0, clock_ms=0, frames=False)
    apply(live, version, kind, spec)
    live.go_on(until_us=6 * SECOND_US)
    creations = [step for step in live.trace().where("create") if "Pod/" in step.detail.object]
    bursts = Counter(step.time_us for step in creations)
    first, second, _ = bursts
    assert list(bursts.values()) == [10, 10, 5]
    assert second - first >= SECOND_US // 2


def crowded(pods: int, settings: Settings = QUICK) -> LiveCluster:
    """Return a served cluster with a ReplicaSet whose Pods fit on no node."""
    live = LiveCluster(settings, seed=0, clock_ms=0)
    spec = {"containers": CONTAINERS, "nodeSelector": {"disk": "none"}}
    template = {"metadata": {"labels": LABELS}, "spec": spec}
    apply(live, "apps/v1", "ReplicaSet", {**SERVERS, "replicas": pods, "template": template})
    return live


def test_a_served_scheduler_retries_within_its_rate_limit() -> None:
    """After its burst, it reports 50 failures a second, however often the nodes change."""
    live = crowded(60)
    changes = [f"at {ms}ms label node node-1 n{ms}=x" for ms in range(100, 3_000, 100)]
    live.go_on([*changes, "at 3s label node node-1 disk=none"], until_us=3 * SECOND_US)
    assert 60 <= len(live.trace().where("unschedulable")) <= 100 + 3 * 50 + 2
    live.go_on(until_us=8 * SECOND_US)
    assert len(live.trace().where("bind")) == 60


def test_a_served_cluster_deletes_faster_than_it_creates(monkeypatch: pytest.MonkeyPatch) -> None:
    """Scaling down undoes in a moment what took seconds."""
    for module in ("worker", "controller_manager"):
        monkeypatch.setattr(f"k8sedu.kube.sim.{module}.BURST", 10)
    live = crowded(40)
    live.go_on(["at 6s scale rs x --replicas=3"], until_us=7 * SECOND_US)
    pods = [(step.time_us, len(step.frame.pods)) for step in live.trace().steps]
    assert next(time_us for time_us, count in pods if count == 40) > 2 * SECOND_US
    assert pods[-1][1] == 3


def test_frames_share_the_pods_that_wait() -> None:
    """A step that changes neither a Pod's picture nor the queue copies neither of them."""
    live = crowded(5)
    live.go_on(["at 2s annotate pods --all a=b"], until_us=3 * SECOND_US)
    frames = [step.frame for step in live.trace().steps if step.time_us == 2 * SECOND_US]
    assert len(frames) > 5
    assert len(frames[0].pods) == len(frames[0].components["kube-scheduler"].waiting) == 5
    assert len({id(frame.pods) for frame in frames}) == 1
    assert len({id(frame.components["kube-scheduler"].waiting) for frame in frames}) == 1


def test_a_large_cluster_writes_fewer_snapshots(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each snapshot copies all objects, so their interval grows with the cluster."""
    monkeypatch.setattr("k8sedu.kube.sim.cluster.SERVED_SNAPSHOT_POLICY", SnapshotPolicy(10, 5))
    monkeypatch.setattr("k8sedu.kube.sim.serving.upkeep.CHANGES_PER_COMPACTION", 20)
    # Each collection would visit the objects of the whole test suite.
    monkeypatch.setattr("k8sedu.kube.sim.serving.upkeep.free_memory", lambda: None)
    live = LiveCluster(Settings(nodes=1), seed=0, clock_ms=0, frames=False)
    upkeep, snapshots = Upkeep(live, None), set()
    assert live.cluster.etcd is not None
    for number in range(200):
        live.type(f"create configmap c{number}" if number < 20 else f"label cm c0 n{number}=x")
        upkeep.run()
        snapshots.add(live.cluster.etcd.group.running["n1"].node.snapshot.index)
    assert 2 <= len(snapshots) <= 6


def test_finished_pods_give_up_their_addresses(monkeypatch: pytest.MonkeyPatch) -> None:
    """A Job can run more Pods on a node than its network has addresses."""
    monkeypatch.setattr(pod_addresses, "HOSTS", 3)
    live = LiveCluster(QUICK, seed=0)
    apply(live, "batch/v1", "Job", {**WORKERS, "completions": 5})
    live.go_on(until_us=40 * SECOND_US)
    pods = live.trace()[-1].frame.pods.values()
    assert [(pod.phase, bool(pod.ip)) for pod in pods] == [("Completed", True)] * 5


def test_a_success_policy_with_billions_of_indexes() -> None:
    """The indexes are compared as ranges."""
    rule, most = SuccessPolicyRule(succeeded_indexes="1-2000000000"), 2**31 - 1
    done = [(range(2_000_000_000),), (range(2_000_000_001),)]
    assert [is_met(rule, runs, most) for runs in done] == [False, True]


def message(number: int, content: bytes) -> bytes:
    """Return a protobuf field of up to 16,383 bytes."""
    return bytes([number << 3 | 2, len(content) & 127 | 128, len(content) >> 7]) + content


REVISION = message(1, message(1, b"apps/v1") + message(2, b"ControllerRevision"))
COPIES = [{"op": "copy", "from": "/metadata", "path": f"/metadata/c{n}"} for n in range(60)]


@pytest.mark.parametrize(
    ("method", "path", "kind", "body"),
    [
        ("POST", MAPS, "json", DEEP.encode()),
        ("POST", MAPS, "yaml", DEEP.encode()),
        ("PATCH", f"{MAPS}/x", "merge-patch+json", DEEP.encode()),
        ("PATCH", f"{MAPS}/x", "json-patch+json", json.dumps(COPIES).encode()),
        (
            "PATCH",
            "/apis/apps/v1/namespaces/default/deployments/x/scale",
            "merge-patch+json",
            DEEP.encode(),
        ),
        (
            "POST",
            "/apis/apps/v1/namespaces/default/controllerrevisions",
            "vnd.kubernetes.protobuf",
            b"k8s\0" + REVISION + message(2, message(2, message(1, b"[" * 5_000 + b"]" * 5_000))),
        ),
    ],
    ids=["json", "yaml", "patch", "copies", "scale", "protobuf"],
)
def test_a_body_that_is_too_deep_or_doubles_itself(
    method: str, path: str, kind: str, body: bytes
) -> None:
    """The response is a bad request that names the limit."""
    live = LiveCluster(QUICK, seed=0)
    live.type("create configmap x")
    live.type("create deployment x --image=x:1")
    answer = live.send(Request.of(method, path, {"Content-Type": f"application/{kind}"}, body))
    assert isinstance(answer, Answer)
    assert answer.status == 400
    assert "which is the limit" in json.loads(answer.body)["message"]


@pytest.mark.parametrize("line", ["requests to web: {}/s", "before write {} of kubelet: get pods"])
def test_a_line_with_thousands_of_digits(line: str) -> None:
    """Python cannot read such a number, and the error says so."""
    with pytest.raises(K8sEduError, match="5,000 digits"):
        LiveCluster(QUICK, seed=0).go_on([f"at 1s {line.format('9' * 5_000)}"], until_us=1)


def test_a_flag_with_thousands_of_digits() -> None:
    """The message is that of kubectl."""
    result = LiveCluster(QUICK, seed=0).type(f"scale deploy/web --replicas={'9' * 5_000}")
    assert "value out of range" in result.problem


@pytest.mark.parametrize(
    ("script", "holds"),
    [
        ("while true; do seq 10000; done", lambda lines: 10_000 < len(lines) < 1_000_000),
        ("while true; do echo a; sleep 0.001; done", lambda lines: 100 < len(lines) < 1_000),
        ("echo {1..1000000000} | wc -w", lambda lines: lines == ("100000",)),
    ],
)
def test_exec_gives_up_on_endless_output(
    monkeypatch: pytest.MonkeyPatch, script: str, holds: Callable[[Any], bool]
) -> None:
    """Large outputs count as work, and short pauses do not reset the count."""
    monkeypatch.setattr(running, "MAX_AT_ONCE_STEPS", 1_000)
    assert holds(with_shell().type(f"exec x -- sh -c '{script}'").lines)


@pytest.mark.parametrize(
    "filters",
    [
        " | sed p" * 40,
        " | sed 's/./&&/g'" * 40,
        " | base64" * 100,
        " | hexdump -C" * 20,
        " | awk '{print $0 $0}'" * 40,
        f" | sed '{'s/.*/&&/;' * 40}'",
        f" | sed 's/./{'b' * 200}/g;s/./{'c' * 200}/g'",
        f" | awk '{{print {'$0 ' * 2_000}}}'",
    ],
    ids=["lines", "letters", "base64", "hexdump", "awk", "one sed", "squared", "one awk"],
)
def test_filters_cannot_multiply_forever(monkeypatch: pytest.MonkeyPatch, filters: str) -> None:
    """The shell ends with one sentence that names the limit."""
    monkeypatch.setattr(script_output, "MAX_FILTER_GROWTH", 1_000)
    result = with_shell().type(f"exec x -- sh -c {quote(f'echo abc{filters}; echo after')}")
    assert "adds more than 1,000 characters" in result.problem
    assert result.problem.endswith("exit code 2")
    assert result.lines == ()


def test_a_large_input_passes_through_a_pipe(monkeypatch: pytest.MonkeyPatch) -> None:
    """Only growth is limited."""
    monkeypatch.setattr(script_output, "MAX_FILTER_GROWTH", 1_000)
    script = "seq 5000 | cat | sed s/1/2/g | awk '{print $1}' | tail -n 1"
    assert with_shell().type(f"exec x -- sh -c {quote(script)}").lines == ("5000",)


def test_arguments_cannot_double_forever(monkeypatch: pytest.MonkeyPatch) -> None:
    """The shell ends with the error of a real one."""
    monkeypatch.setattr(script_words, "MAX_COMMAND_WORDS", 1_000)
    script = 'set -- a; while true; do set -- "$@" "$@"; done'
    assert "Argument list too long" in with_shell().type(f"exec x -- sh -c '{script}'").problem


def test_a_log_that_is_far_behind_ends_with_the_newest_lines(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The loop skips rounds in the middle, and the log is rotated."""
    monkeypatch.setattr(commands, "MAX_CATCH_UP_ROUNDS", 300)
    monkeypatch.setattr(commands, "LAST_ROUNDS", 150)
    monkeypatch.setattr(script_output, "MAX_LOG_WRITES", 200)
    live = with_shell("while true; do date +%T; sleep 0.001; done")
    live.go_on(until_us=600_500_000)
    lines = live.type("logs x").lines
    assert 100 <= len(lines) <= 200
    assert lines[-1] == "00:10:00"
