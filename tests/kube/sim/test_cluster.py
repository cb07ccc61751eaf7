"""Tests for the whole cluster: it reaches the desired state, even if a component was stopped in the
meantime.
"""

from itertools import pairwise
from pathlib import Path
from typing import Any

import networkx as nx
import pytest

from k8sedu import K8sEduError, kube
from k8sedu.kube.sim import ClusterError
from k8sedu.trace import Trace

WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
"""


def running(trace: Trace) -> list[tuple[str, ...]]:
    """Return the images of the ready Pods at the end."""
    return [pod.images for pod in trace[-1].frame.pods.values() if pod.ready]


def test_a_run_is_a_value() -> None:
    """The same seed gives the same run, with and without frames; a different seed gives a different
    one.
    """
    runs = [
        kube.simulate(WEB, seed=seed, duration_s=8, frames=frames)
        for seed, frames in ((1, True), (1, False), (2, False))
    ]
    assert runs[0].digest() == runs[1].digest() != runs[2].digest()


def test_a_rollout_replaces_every_pod_and_loses_no_request() -> None:
    """The Service keeps responding during a successful rolling update."""
    trace = kube.simulate(
        WEB, commands=["at 10s set image deployment/web web=web:2"], duration_s=40
    )
    service = trace[-1].frame.services["default/web"]
    assert running(trace) == [("web:2",)] * 4
    assert service.answered > 400
    assert service.lost == 0


@pytest.mark.parametrize(
    "name",
    [
        "kube-apiserver",
        "kube-scheduler",
        "kube-controller-manager",
        "etcd-1",
        "etcd-2",
        "kubelet/node-1",
        "kube-proxy/node-1",
    ],
)
def test_whoever_was_away_catches_up(name: str) -> None:
    """If a component is stopped while the image changes, the rollout completes after its
    restart.
    """
    command = "at 15s set image deployment/web web=web:2"
    trace = kube.simulate(
        WEB, commands=[command], faults=[f"at 11s stop {name} until 25s"], duration_s=70
    )
    if name != "kube-apiserver":  # the command could not be received
        assert running(trace) == [("web:2",)] * 4
    else:
        assert running(trace) == [("web:1",)] * 4


def test_a_node_that_is_back_is_ready_again() -> None:
    """After its first heartbeat, the node is ready again, and its taints are removed."""
    node = kube.simulate(faults=["at 5s cut off node-2 until 80s"], duration_s=100)[-1].frame.nodes[
        "node-2"
    ]
    assert (node.ready, node.taints) == ("True", ())


def test_a_pod_that_is_deleted_by_force_ends_on_its_node() -> None:
    """The API server removes the Pod at once, and then the kubelet stops its containers."""
    trace = kube.simulate(
        commands=["at 0s run web --image=web:1", "at 10s delete pod web --grace-period=0 --force"],
        duration_s=12,
    )
    assert {node.runs for node in trace[-1].frame.nodes.values()} == {()}


def test_a_kubelet_takes_no_more_than_its_node_has() -> None:
    """The scheduler does not check a manually bound Pod, but the kubelet does, and rejects it if it
    does not fit.
    """
    pods = "".join(
        f"""
---
apiVersion: v1
kind: Pod
metadata: {{name: {name}}}
spec: {{nodeName: node-1, containers: [{{name: c, image: c, resources: {{requests: {{cpu: "3"}}}}}}]}}"""
        for name in "ab"
    )
    frame = kube.simulate(pods, duration_s=5)[-1].frame
    assert sorted(pod.phase for pod in frame.pods.values()) == ["OutOfcpu", "Running"]


@pytest.mark.parametrize(
    ("command", "field", "outcome"),
    [
        ("label node node-2 disk=ssd", "nodeSelector: {disk: ssd}", "NodeAffinity"),
        ("label node node-1 disk=ssd", "nodeSelector: {disk: ssd}", "Running"),
        ("taint node node-1 a=b:NoSchedule", "tolerations: []", "Running"),
        ("taint node node-1 a=b:NoExecute", "tolerations: []", "TaintToleration"),
        ("taint node node-1 a=b:NoExecute", "tolerations: [{key: a, value: b}]", "Running"),
    ],
)
def test_a_kubelet_checks_labels_and_taints(command: str, field: str, outcome: str) -> None:
    """`nodeName` bypasses the scheduler, but not a node selector or a `NoExecute` taint."""
    spec = f"{{nodeName: node-1, {field}, containers: [{{name: c, image: c}}]}}"
    trace = kube.simulate(
        {"a.yaml": f"apiVersion: v1\nkind: Pod\nmetadata: {{name: a}}\nspec: {spec}"},
        commands=[
            f"at 0s {command}",
            "at 1s stop kube-controller-manager",
            "at 2s apply -f a.yaml",
        ],
        duration_s=8,
    )
    assert [pod.phase for pod in trace[-1].frame.pods.values()] == [outcome]


def test_a_drain_asks_again_when_its_budget_allows_more() -> None:
    """Each eviction reduces the allowed disruptions, and the disruption controller updates them
    when the replacement is running.
    """
    spec = "{maxUnavailable: 1, selector: {matchLabels: {app: web}}}"
    budget = (
        "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec:"
        f" {spec}}}"
    )
    frame = kube.simulate(
        f"{WEB}---\n{budget}", commands=["at 10s drain node-1"], nodes=2, duration_s=40
    )[-1].frame
    assert [len(node.runs) for node in frame.nodes.values()] == [0, 4]


def test_no_write_without_a_majority_of_etcd() -> None:
    """If two of three etcd members fail, nothing in the cluster can change, and existing containers
    keep running.
    """
    lines = [
        "at 10s stop etcd-1 until 40s",
        "at 10s stop etcd-2 until 40s",
        "at 20s scale deployment/web --replicas=6",
    ]
    trace = kube.simulate(WEB, faults=lines, duration_s=60)
    writes = [
        step for step in trace if step.kind in {"create", "update", "status", "delete", "bind"}
    ]
    assert not [step for step in writes if 10_000_000 <= step.time_us < 40_000_000]
    assert trace[-1].frame.services["default/web"].lost == 0


def test_no_command_is_answered_without_a_majority_of_etcd() -> None:
    """`kubectl get` needs the current state, which requires a majority; it works again when there
    is a leader.
    """
    lines = [
        "at 3s stop etcd-1",
        "at 3s stop etcd-2 until 8s",
        "at 5s get nodes",
        "at 15s get nodes",
    ]
    refused, answered = kube.simulate(commands=lines, duration_s=16, frames=False).where("answer")
    assert refused.detail.problem == "Error from server (Timeout): etcdserver: request timed out"
    assert [line.split()[-1] for line in answered.detail.lines] == ["VERSION", *["v1.35.6"] * 3]


def test_an_answer_goes_back_to_the_command() -> None:
    """The causes of the first successful request lead back to `kubectl apply`, and each one is
    older than the next.
    """
    trace = kube.simulate(WEB, duration_s=8)
    chain = kube.why(trace, trace.where("answered")[0])
    assert [chain[0].kind, chain[-1].kind] == ["command", "answered"]
    assert {"deployment-controller", "replicaset-controller", "kube-scheduler"} <= {
        step.actor for step in chain
    }
    assert all(before.time_us <= after.time_us for before, after in pairwise(chain))


def test_a_cascade_takes_all_descendants() -> None:
    """The deleted objects are exactly those that the Deployment owns directly or indirectly."""
    trace = kube.simulate(WEB, commands=["at 10s delete deployment web"], duration_s=30)
    before = trace.at(9_000_000).index
    owned = nx.descendants(
        kube.object_graph(trace, before, relation="owns"), "Deployment/default/web"
    )
    left = set(kube.object_graph(trace))
    assert len(owned) == 5
    assert not owned & left


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("at 5s crash node-9", "node-9"),
        ("at crash node-1", "time"),
        ("at 90s crash node-1", "too late"),
        ("at 1s image web:1 sings", "sings"),
    ],
)
def test_what_cannot_happen_is_told(line: str, told: str) -> None:
    """A line that cannot be executed raises an error of one sentence with the cause."""
    with pytest.raises((ClusterError, ValueError), match=told):
        kube.simulate(WEB, faults=[line], duration_s=10)


@pytest.mark.parametrize("mode", ["Immediate", "WaitForFirstConsumer"])
def test_a_claim_gets_its_volume(mode: str) -> None:
    """If the PVC binds immediately, its Pod waits for the volume; if it waits for the first
    consumer, it is bound when the Pod has a node.
    """
    claim = (
        f"""
{{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {{name: own}}, provisioner: ebs.csi.aws.com, volumeBindingMode: {mode}}}
"""
        + """
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: own, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  containers: [{name: db, image: "mysql:8"}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
"""
    )
    trace = kube.simulate(claim, duration_s=20)
    assert trace[-1].frame.pods["default/db"].phase == "Running"
    assert ("Pod/default/db", "PersistentVolumeClaim/default/data") in kube.object_graph(
        trace, relation="mounts"
    ).edges


def test_a_cut_off_leader_is_replaced_and_a_slow_disk_is_felt() -> None:
    """The other etcd members elect a new leader; if two of three disks are slow, every request
    is.
    """
    slow = [f"at 40s slow disk etcd-{number} takes 300ms" for number in (2, 3)]
    scaled = [
        f"at {at_s}s scale deployment/web --replicas={count}" for at_s, count in ((12, 5), (41, 6))
    ]
    lines = ["at 5s partition etcd-1 until 30s", *slow, *scaled]
    trace = kube.simulate(WEB, faults=lines, duration_s=55)
    assert trace.where("elected")[0].actor != "etcd-1"
    waits = [
        next(
            step.time_us - at_us for step in trace if step.kind == "create" and step.time_us > at_us
        )
        for at_us in (12_000_000, 41_000_000)
    ]
    assert waits[1] > waits[0] + 250_000


def test_kubectl_shows_what_a_kubelet_does() -> None:
    """A crashing container restarts after longer and longer delays, and its events say so."""
    lines = [
        "at 0s image web:2 crashes after 2s",
        "at 1s create deployment web --image=web:2",
        "at 40s get pods",
        "at 41s get events",
    ]
    pods, events = (
        step.detail.lines
        for step in kube.simulate(commands=lines, duration_s=45).where("answer")[-2:]
    )
    assert pods[1].split()[1:4] == ["0/1", "Error", "2"]
    assert {"Scheduled", "Pulling", "Pulled", "Created", "Started", "BackOff"} <= set(
        " ".join(events).split()
    )


def test_a_node_that_comes_back_starts_its_pods_again() -> None:
    """After a power cut, the kubelet starts the containers again on the same node, with a restart
    count of one.
    """
    lines = [
        "at 1s create deployment web --image=web:1 --replicas=3",
        "at 10s crash node-1",
        "at 15s start node-1",
    ]
    trace = kube.simulate(commands=lines, duration_s=30)
    before, after = trace.at_ms(9_000).frame.pods, trace[-1].frame.pods
    assert {key: pod.node for key, pod in before.items()} == {
        key: pod.node for key, pod in after.items()
    }
    assert {pod.restarts for pod in after.values() if pod.node == "node-1"} == {1}
    assert all(pod.ready for pod in after.values())


@pytest.mark.parametrize(("surge", "updated"), [(1, 0), (0, 4)])
def test_a_quota_stops_whoever_needs_one_pod_more(surge: int, updated: int) -> None:
    """If a quota allows only the current number of Pods, an update with a surge is stuck, and one
    with unavailable Pods completes.
    """
    quota = (
        "---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: team}, spec: {hard: {pods:"
        ' "4"}}}\n'
    )
    strategy = f"strategy: {{rollingUpdate: {{maxSurge: {surge}, maxUnavailable: {1 - surge}}}}}"
    manifests = WEB.replace("  replicas: 4", f"  replicas: 4\n  {strategy}") + quota
    trace = kube.simulate(
        manifests,
        commands=["at 5s set image deployment/web web=web:2"],
        duration_s=30,
        etcd_members=0,
    )
    assert trace[-1].frame.deployments["default/web"].updated == updated


def test_a_node_that_runs_short_gets_no_more_pods() -> None:
    """The kubelet evicts a Pod and reports pressure; the controller creates a new Pod, which runs
    on a different node.
    """
    lines = [
        "at 0s image web:1 uses 7Gi, leaks 20Mi/s",
        "at 1s create deployment web --image=web:1",
    ]
    trace = kube.simulate(commands=lines, duration_s=70, nodes=2)
    frame = trace[-1].frame
    (gone,), (there,) = (
        [pod for pod in frame.pods.values() if pod.counts is counts] for counts in (False, True)
    )
    assert {gone.node, there.node} == {"node-1", "node-2"}
    assert there.ready
    assert frame.nodes[gone.node].taints == ("node.kubernetes.io/memory-pressure:NoSchedule",)


def test_an_unknown_word_names_the_nearest() -> None:
    """A line that is neither a fault nor a kubectl command is rejected before the run, with a
    suggestion.
    """
    with pytest.raises(ValueError, match="did you mean 'scale'"):
        kube.simulate(commands=["at 5s scael deployment/web --replicas=3"])


@pytest.mark.parametrize("order", [1, -1])
def test_the_control_plane_comes_back_in_any_order(order: int) -> None:
    """An API server that starts before etcd retries until a member responds; existing containers
    keep running.
    """
    plane = [
        "kube-apiserver",
        "etcd-1",
        "etcd-2",
        "etcd-3",
        "kube-scheduler",
        "kube-controller-manager",
    ][::order]
    away = [f"at 10s stop {part} until {20 + number}s" for number, part in enumerate(plane)]
    trace = kube.simulate(
        WEB, faults=away, commands=["at 35s scale deployment/web --replicas=5"], duration_s=45
    )
    assert len(running(trace)) == 5
    assert trace[-1].frame.services["default/web"].lost == 0


def test_a_server_that_waits_for_etcd_can_be_stopped() -> None:
    """If it is stopped while it waits for etcd, it does not start later."""
    lines = (
        "1s stop kube-apiserver",
        "1s stop etcd-1",
        "2s start kube-apiserver",
        "3s stop kube-apiserver",
        "4s start etcd-1",
    )
    trace = kube.simulate(faults=[f"at {line}" for line in lines], duration_s=10, etcd_members=1)
    assert not trace[-1].frame.components["kube-apiserver"].works


def test_a_service_has_endpoints_and_slices() -> None:
    """Both controllers run, as in a real cluster, so `kubectl get endpoints` works; a film only
    shows the slices.
    """
    trace = kube.simulate(WEB, commands=["at 8s get endpoints,endpointslices"], duration_s=10)
    lines = [line for line in trace.where("answer")[-1].detail.lines if "/web" in line]
    assert [line.partition("/")[0] for line in lines] == [
        "endpoints",
        "endpointslice.discovery.k8s.io",
    ]
    assert all("10.244." in line for line in lines)
    assert not any(step.detail.get("object", "").startswith("Endpoints/") for step in trace)


def test_lines_may_be_one_text() -> None:
    """The lines may also be a single string."""
    lines = ["at 1s create deployment web --image=web:1", "at 2s scale deployment/web --replicas=2"]
    runs = [
        kube.simulate(commands=given, duration_s=4, frames=False)
        for given in (lines, "\n".join(["", *lines, ""]))
    ]
    assert runs[0].digest() == runs[1].digest()


@pytest.mark.parametrize(
    ("manifests", "commands", "told"),
    [
        ("web.yaml", (), "cannot read 'web.yaml'"),
        (Path("web.yaml"), (), "cannot read 'web.yaml'"),
        ("", ["at 1s crash node-1 node-9"], "node-9"),
    ],
)
def test_what_is_no_text_and_no_line_is_told(manifests: Any, commands: Any, told: str) -> None:
    """A file that does not exist, and a command without a time, each raise an error of one
    sentence.
    """
    with pytest.raises(K8sEduError, match=told):
        kube.simulate(manifests, commands=commands)


def test_commands_that_the_model_lacks_are_told_by_kubectl() -> None:
    """A scenario may contain `kubectl edit`, whose output says that it is not supported."""
    trace = kube.simulate(commands=["at 1s edit pod web"], duration_s=2, frames=False)
    assert trace.where("answer")[0].detail.problem.startswith(
        "error: kubectl edit is not part of this model, expected one of patch, set, apply"
    )


@pytest.mark.parametrize("fault", ["crash node-1", "stop kubelet/node-1"])
def test_a_pod_that_is_deleted_while_its_kubelet_is_away_is_not_started_again(fault: str) -> None:
    """When the kubelet is back, it stops the containers of the deleted Pod, starts none, and the
    Pod is removed.
    """
    lines = [
        "at 0s create deployment web --image=web:1 --replicas=2",
        f"at 5s {fault} until 20s",
        "at 10s delete deployment web",
    ]
    trace = kube.simulate(commands=lines, nodes=1, duration_s=30)
    assert trace.at_ms(19_000).frame.pods
    assert not trace[-1].frame.pods
    assert not any(step.frame.nodes["node-1"].runs for step in trace if step.time_us > 23_000_000)


def test_a_node_that_joins_is_like_the_others() -> None:
    """The new node has rules for all Services, its client gets responses, and Pods are scheduled on
    it; its name is unique.
    """
    commands = ["at 10s join node-4", "at 14s scale deployment/web --replicas=8"]
    trace = kube.simulate(
        WEB, commands=commands, faults=["at 9s stop kube-apiserver until 12s"], duration_s=30
    )
    frame = trace[-1].frame
    assert frame is not None
    assert any(pod.node == "node-4" and pod.ready for pod in frame.pods.values())
    assert frame.nodes["node-4"].ready == "True"
    assert frame.services["default/web"].lost == 0
    assert any(step.actor == "kube-proxy/node-4" for step in trace.where("synced"))
    with pytest.raises(ClusterError, match="join node-1', expected a new name"):
        kube.simulate(commands=["at 1s join node-1"])


@pytest.mark.parametrize(("port", "answered"), [(8080, True), (80, False)])
def test_a_service_sends_to_a_port_where_somebody_listens(port: int, answered: bool) -> None:
    """If a Service has the wrong target port, its requests fail, even if all Pods are ready."""
    files = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  template: {{metadata: {{labels: {{app: web}}}}, spec: {{containers: [{{name: web, image: "web:1"}}]}}}}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{selector: {{app: web}}, ports: [{{port: 80, targetPort: {port}}}]}}
"""
    lines = ["at 0s image web:1 listens on 8080", "at 9s exec deploy/web -- curl web"]
    trace = kube.simulate(files, commands=lines, duration_s=10, nodes=1, etcd_members=0)
    frame: Any = trace[-1].frame
    assert (
        len(frame.services["default/web"].endpoints),
        frame.services["default/web"].answered > 0,
    ) == (1, answered)
    said = trace.where("answer")[-1].detail
    assert (bool(said.lines), "(7) Failed to connect to web port 80" in said.problem) == (
        answered,
        not answered,
    )
