"""The checks of the homework on scaling."""

from collections.abc import Mapping
from functools import partial
from random import Random
from typing import Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.pictures import draw_beside
from k8sedu.homework.judges.scaling.daemons import (
    NodeScene,
    covers,
    daemons,
    draw_nodes,
    leaves_no_gap,
    sets_places,
    updates_half,
)
from k8sedu.homework.judges.scaling.days import bears, sets_a_rule
from k8sedu.homework.judges.scaling.disks import keeps, mends
from k8sedu.kube.controllers.daemonsets.pods import DAEMON_TOLERATIONS

UNCHANGED = ("nothing else is changed", "没有改别的")
LABELS = dict.fromkeys(("ssd", "edge"), ("true", "true", "false"))
"""The keys share their values, because the right value under another key is not a match."""
KEYS = ("gpu", "gpu-test", "node-role.kubernetes.io/infra")
HARD = [(key, effect) for key in KEYS for effect in ("NoSchedule", "NoExecute")]
SOFT = [(key, "PreferNoSchedule") for key in KEYS]
AUTOMATIC = [(toleration.key, str(toleration.effect)) for toleration in DAEMON_TOLERATIONS]


def rule_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a shop's HPA."""
    hint = (
        "look at the chart: which Pods come too late, and which stay too long?",
        "看看图：哪些 Pod 来得太晚，哪些留得太久？",
    )
    faster = bears(scene, seed=1, is_faster=True)
    return [
        Criterion(UNCHANGED, sets_a_rule(scene), weight=0),
        Criterion(("the day that you know", "你知道的这一天"), bears(scene), hint, weight=4),
        Criterion(("a faster rush", "来得更快的高峰"), faster, hint, weight=4),
    ]


def disk_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a repaired database."""
    return [
        Criterion(UNCHANGED, mends(scene), weight=0),
        Criterion(
            ("its Pod is deleted", "Pod 被删除"),
            keeps(scene, "pod"),
            ("which storage outlives a Pod?", "哪种存储比 Pod 存在得更久？"),
            weight=2,
        ),
        Criterion(
            ("fewer Pods, then more", "缩容再扩容"),
            keeps(scene, "scale"),
            (
                "does the Pod have a PVC that survives scaling down?",
                "Pod 有缩容后仍保留的 PVC 吗？",
            ),
            weight=3,
        ),
        Criterion(
            ("its node fails", "节点宕机"),
            keeps(scene, "node"),
            (
                "can another node use the disk, and is the Pod evicted from this node?",
                "别的节点能使用这块磁盘吗？Pod 会被驱逐出这个节点吗？",
            ),
            weight=4,
        ),
    ]


def _generate_cluster(taints: list[tuple[str, str]], random: Random) -> Arguments:
    """A node may lack a label or have two taints. With taints, the names are sorted and there is
    only one label, so that a mistake about either does not fail the rules on taints.
    """
    label_keys = list(LABELS)[:1] if taints else list(LABELS)
    numbers = [1, 2, 3] if taints else random.sample(range(1, 5), 3)

    def choose_labels(*counts: int) -> dict[str, str]:
        keys = random.sample(label_keys, min(random.choice(counts), len(label_keys)))
        return {key: random.choice(LABELS[key]) for key in keys}

    def choose_taints() -> dict[str, str]:
        return dict(random.sample(taints, random.choice((0, 1, 2, 2)))) if taints else {}

    nodes = [
        {"name": f"node-{number}", "labels": choose_labels(1, 2, 2), "taints": choose_taints()}
        for number in numbers
    ]
    if taints:
        return choose_labels(0, 0, 1), random.sample(KEYS, random.randrange(3)), nodes
    return choose_labels(0, 1, 2, 2), [], nodes


DAEMONS = Exam(
    daemons,
    {
        "labels": Rule(
            ("only nodes with the labels", "只在有这些标签的节点上"),
            partial(_generate_cluster, []),
            ("all labels of the selector must match; sort the names", "标签要全部相符，名字要排序"),
        ),
        "taints": Rule(
            ("a taint keeps the Pod away", "污点把 Pod 挡在外面"),
            partial(_generate_cluster, HARD),
            ("the Pod must tolerate each of them", "Pod 必须容忍其中的每一个"),
        ),
        "preference": Rule(
            ("a taint can be a mere preference", "污点也可以只是一种偏好"),
            partial(_generate_cluster, SOFT + HARD[:2]),
            ("ignore PreferNoSchedule, but no other taint", "只忽略 PreferNoSchedule 污点"),
        ),
        "trouble": Rule(
            ("a node that is cordoned or in trouble", "不可调度的节点，出了问题的节点"),
            partial(_generate_cluster, AUTOMATIC + HARD[:2]),
            (
                "only the cluster's own taints need no toleration",
                "只有集群自己加的污点会被自动容忍",
            ),
        ),
    },
    draw=draw_beside(daemons, lambda names, _, __, nodes: draw_nodes(names, nodes)),
    count=16,
)


def collector_checks(scene: Mapping[str, Any], *, in_halves: bool = False) -> list[Criterion]:
    """Return the checks of a DaemonSet. A variant updates half of the nodes at a time."""
    update = Criterion(
        ("an update leaves no gap", "更新时没有空档"),
        leaves_no_gap(scene),
        ("the new Pod has to start before the old one ends", "要先启动新的 Pod，再结束旧的"),
    )
    if in_halves:
        hint = ("maxUnavailable can be a percentage", "maxUnavailable 可以是百分比")
        update = Criterion(
            ("half of the nodes at a time", "每次一半的节点"), updates_half(scene), hint
        )
    current_nodes = Criterion(
        ("it runs on the right nodes", "运行在该在的节点上"),
        covers(scene, scene["nodes"]),
        (
            "a selector chooses nodes, and a toleration allows those with a taint",
            "选择器挑选节点，容忍则允许进入有污点的节点",
        ),
    )
    later_nodes = Criterion(
        ("and on the right ones that join later", "以后加入的节点也一样"),
        covers(scene, _list_later_nodes(scene), is_strict=True),
        (
            "require the label, and tolerate only one key, with any effect and no time limit",
            "要求节点有这个标签，并且只容忍一个键，不限效果和时间",
        ),
    )
    return [Criterion(UNCHANGED, sets_places(scene), weight=0), current_nodes, later_nodes, update]


def _list_later_nodes(scene: Mapping[str, Any]) -> list[NodeScene]:
    """A message has only the names of nodes, so each name says what is special."""
    key, value = scene["label"]
    return [
        {"name": "no-execute", "labels": {key: value}, "taints": {scene["taint"]: "NoExecute"}},
        {"name": "other-taint", "labels": {key: value}, "taints": {"repair": "NoExecute"}},
        {"name": "other-label", "labels": {key: "new"}, "taints": {}},
        {"name": "no-label", "labels": {}, "taints": {}},
        {"name": "no-taint", "labels": {key: value}, "taints": {}},
    ]
