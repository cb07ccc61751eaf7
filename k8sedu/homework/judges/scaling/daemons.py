"""Check which nodes run the Pods of a DaemonSet, and what happens to these Pods during an update.

>>> nodes = [
...     {"name": "n1", "labels": {"disk": "ssd"}, "taints": {}},
...     {"name": "n2", "labels": {"disk": "ssd"}, "taints": {"gpu": "NoSchedule"}},
... ]
>>> daemons({"disk": "ssd"}, [], nodes), daemons({}, ["gpu"], nodes)
(['n1'], ['n1', 'n2'])

Source: `k8sedu.kube.controllers.daemonsets.pods` and `daemonset_plan`.
"""

from collections.abc import Iterable, Mapping, Sequence
from random import Random
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.judging import Judge, choose_translation
from k8sedu.homework.judges.manifests import Manifest, Simulated
from k8sedu.homework.judges.pictures import EXPECTED, YOURS, Picture, side_by_side
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.workloads import DaemonSet
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.daemonsets.plan import bounds_for
from k8sedu.kube.controllers.daemonsets.pods import DAEMON_TOLERATIONS, build_unassigned_daemon, fit
from k8sedu.kube.views.pod_box import pod_box
from k8sedu.language import Words
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Rect, Shape

MAY_CHANGE = (
    "spec.updateStrategy",
    "spec.template.spec.affinity",
    "spec.template.spec.nodeSelector",
    "spec.template.spec.tolerations",
)
COLLECTOR = """\
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {app}
spec:
  selector:
    matchLabels:
      app: {app}
  template:
    metadata:
      labels:
        app: {app}
    spec:
      containers:
      - name: {app}
        image: fluentd:1
"""
type NodeScene = Mapping[str, Any]
"""A node: its name, its labels, and its taints (key → effect)."""


def collector(*, seed: int) -> dict[str, Any]:
    """Return a DaemonSet that should run on the nodes with one label, including those with one
    taint, and the nodes of its cluster.
    """
    random = Random(seed)
    key = random.choice(("disk", "pool", "rack", "zone"))
    taint = random.choice(("fpga", "gpu", "tpu"))
    value, other = random.sample(("blue", "east", "fast", "green", "west"), 2)
    scene = {"label": [key, value], "taint": taint}
    kinds = [
        (value, {}),
        (other, {}),
        (value, {taint: "NoSchedule"}),
        (value, {"broken": "NoSchedule"}),
    ]
    random.shuffle(kinds)
    manifest = COLLECTOR.format(app=random.choice(("log", "trace", "audit")))
    nodes = [
        {"name": f"node-{number}", "labels": {key: label}, "taints": taints}
        for number, (label, taints) in enumerate(kinds, 1)
    ]
    return {**scene, "manifest": manifest, "nodes": nodes}


def daemons(
    selector: Mapping[str, str], tolerated: Iterable[str], nodes: Sequence[NodeScene]
) -> list[str]:
    """Return the nodes on which a DaemonSet with this nodeSelector starts a Pod, sorted. It
    tolerates taints with these keys.
    """
    tolerations = [{"key": key, "operator": "Exists"} for key in tolerated]
    pod = {"nodeSelector": dict(selector), "tolerations": tolerations}
    return _select_nodes(DaemonSet.of({"spec": {"template": {"spec": pod}}}), nodes)


def _select_nodes(daemon_set: DaemonSet, nodes: Sequence[NodeScene]) -> list[str]:
    pattern = build_unassigned_daemon(daemon_set)
    return sorted(node["name"] for node in nodes if fit(pattern, _build_node(node)).runs)


def _build_node(scene: NodeScene) -> Node:
    taints = [
        {"key": key, "value": "yes", "effect": effect} for key, effect in scene["taints"].items()
    ]
    labels = dict(scene["labels"])
    return Node.of(
        {"metadata": {"name": scene["name"], "labels": labels}, "spec": {"taints": taints}}
    )


def draw_nodes(chosen: Any, nodes: Sequence[NodeScene]) -> Scene:
    """Draw each node with its labels and taints, and with a Pod if it is among the chosen names."""
    shapes: list[Shape] = []
    y = 0
    for node in nodes:
        name = node["name"]
        labels = ", ".join(map("=".join, node["labels"].items())) or Words("no labels", "没有标签")
        rows = [
            TextRow("name", name, 20, left=10, weight=600),
            TextRow("labels", labels, 20, left=110),
        ]
        for index, taint in enumerate(map(":".join, node["taints"].items())):
            rows.append(
                TextRow(taint, Words(f"taint {taint}", f"污点 {taint}"), 46 + 20 * index, left=10)
            )
        height = 42 + 20 * len(node["taints"])
        shapes += named_box(Rect(name, 0, y, 400, height, r=10, fill="card", stroke="line"), *rows)
        if type(chosen) is list and name in chosen:
            shapes.append(pod_box(f"{name}/pod", Box(330, y + 8, 60, 24), "Pod", "Ready", layer=2))
        y += height + 8
    return Scene(shapes=tuple(shapes), width=400, height=y)


def sets_places(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks that only the scheduling rules and the update strategy were
    changed.
    """
    return Manifest(scene["manifest"], MAY_CHANGE)


def covers(
    scene: Mapping[str, Any], nodes: Sequence[NodeScene], *, is_strict: bool = False
) -> Judge:
    """Return a judge that checks whether the DaemonSet runs on exactly the nodes described in the
    task. With `is_strict`, its tolerations must be right for any other node, too.
    """
    key, value = scene["label"]
    right_nodes = daemons({key: value}, [scene["taint"]], nodes)

    def find_fault(daemon_set: ApiObject) -> str:
        accepted = _submit_to_api_server(daemon_set)
        if isinstance(accepted, str):
            return accepted
        chosen = _select_nodes(accepted, nodes)
        if chosen == right_nodes:
            return _check_tolerations(accepted, scene["taint"]) if is_strict else ""
        actual, expected = (", ".join(names) or "–" for names in (chosen, right_nodes))
        return choose_translation(
            f"runs on {actual}, expected {expected}", f"运行在 {actual} 上，应为 {expected}"
        )

    def draw(daemon_set: ApiObject) -> str:
        accepted = _submit_to_api_server(daemon_set)
        if isinstance(accepted, str) or _select_nodes(accepted, nodes) == right_nodes:
            return ""
        yours = Picture(draw_nodes(_select_nodes(accepted, nodes), nodes), YOURS)
        return side_by_side(yours, Picture(draw_nodes(right_nodes, nodes), EXPECTED))

    return Simulated(scene["manifest"], MAY_CHANGE, find_fault, draw)


def _check_tolerations(daemon_set: DaemonSet, taint: str) -> str:
    """Name a toleration for another taint, or one that expires."""
    allowed = {taint, *(toleration.key for toleration in DAEMON_TOLERATIONS)}
    for toleration in daemon_set.spec.template.spec.tolerations:
        key = toleration.key
        seconds = toleration.toleration_seconds
        # PreferNoSchedule keeps no Pod away, so it makes no difference to tolerate it.
        if key not in allowed and toleration.effect != "PreferNoSchedule":
            name = key or toleration.effect
            return choose_translation(
                f"also runs on nodes with the taint {name}", f"也会在有污点 {name} 的节点上运行"
            )
        if key == taint and seconds is not None:
            return choose_translation(
                f"is evicted after {seconds} s from nodes with the taint {key}:NoExecute",
                f"在有污点 {key}:NoExecute 的节点上，{seconds} 秒后会被驱逐",
            )
    return ""


def leaves_no_gap(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether every node has a running Pod during an update."""

    def find_fault(daemon_set: ApiObject) -> str:
        accepted = _submit_to_api_server(daemon_set)
        if isinstance(accepted, str):
            return accepted
        if accepted.spec.update_strategy.type != "RollingUpdate":
            return choose_translation("does not update its Pods by itself", "不会自动更新 Pod")
        if bounds_for(accepted, len(scene["nodes"])).unavailable:
            return choose_translation(
                "leaves nodes without a Pod during an update", "更新时会有节点上没有 Pod"
            )
        return ""

    return Manifest(scene["manifest"], MAY_CHANGE, find_fault)


def updates_half(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether half of the nodes are updated at a time, and no node has
    two Pods. A variant of the homework asks for this.
    """

    def find_fault(daemon_set: ApiObject) -> str:
        accepted = _submit_to_api_server(daemon_set)
        if isinstance(accepted, str):
            return accepted
        count = len(scene["nodes"])
        bounds = bounds_for(accepted, count)
        # A larger cluster distinguishes a percentage from a fixed number.
        larger = bounds_for(accepted, 2 * count + 1)
        if bounds.surge:
            return choose_translation(
                "runs two Pods on a node during an update", "更新时一个节点上有两个 Pod"
            )
        unavailable = bounds.unavailable
        if unavailable == (count + 1) // 2 and larger.unavailable == count + 1:
            return ""
        return choose_translation(
            f"updates {unavailable} of {count} nodes at a time, but must update half, whatever the"
            " number of nodes",
            f"每次更新 {count} 个节点中的 {unavailable} 个，应当总是一半",
        )

    return Manifest(scene["manifest"], MAY_CHANGE, find_fault)


def _submit_to_api_server(daemon_set: ApiObject) -> DaemonSet | str:
    """Return the DaemonSet as the API server stores it, or its error message."""
    try:
        stored = ApiServer(Random(0)).create(daemon_set, now_ms=0)
    except K8sEduError as error:
        return choose_translation(
            f"is rejected by the API server: {error}", f"被 API 服务器拒绝：{error}"
        )
    return DaemonSet.of(plain(stored))
