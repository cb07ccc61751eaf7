"""Compare two profiles on the same Pods: the node of each Pod, and how evenly the nodes are used.

Source: none.
"""

import math
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.explain.explanation import clear_node_name
from k8sedu.kube.scheduler.explain.text import cut, measure_columns, pad
from k8sedu.kube.scheduler.framework import ties
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.framework.ties import TieBreak
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_call, suggests_keywords
from k8sedu.trace import Trace

RESOURCES = ("cpu", "memory", "pods")

HEAD = tuple(
    Words(*pair)
    for pair in (
        ("resource", "资源"),
        ("profile", "配置"),
        ("mean %", "均值 %"),
        ("deviation", "标准差"),
        ("least %", "最低 %"),
        ("most %", "最高 %"),
        ("empty nodes", "空节点"),
        ("pending", "未调度"),
    )
)
ELSEWHERE = Words(
    "{number} of {pods} Pods are on a different node: {shown}",
    "{pods} 个 Pod 中 {number} 个所在节点不同：{shown}",
)
NOWHERE = Words("nowhere", "无节点")


class Imbalance(NamedTuple):
    """How evenly one resource is used, in percent of the allocatable amount, over all nodes that
    have it.
    """

    mean: float
    deviation: float
    """The standard deviation over the nodes: 0 if all are used equally."""
    least: float
    most: float


class Side(NamedTuple):
    """The result of one profile."""

    profile: str
    placements: Mapping[str, str]
    """Pod → node, "" if no node fits."""
    taken: Mapping[str, Mapping[str, float]]
    """Resource → node → percent requested by all Pods."""
    pods: Mapping[str, int]
    """Node → number of Pods."""

    @property
    def imbalance(self) -> dict[str, Imbalance]:
        """Resource → how evenly it is used."""
        return {
            resource: _measure_imbalance(list(shares.values()))
            for resource, shares in self.taken.items()
        }

    @property
    def empty_nodes(self) -> int:
        """Nodes without Pods, which could be switched off."""
        return sum(not number for number in self.pods.values())

    @property
    def pending(self) -> tuple[str, ...]:
        """The Pods without a node."""
        return tuple(pod for pod, node in self.placements.items() if not node)


def _measure_imbalance(shares: list[float]) -> Imbalance:
    if not shares:
        return Imbalance(0.0, 0.0, 0.0, 0.0)
    mean = sum(shares) / len(shares)
    return Imbalance(
        mean,
        math.sqrt(sum((share - mean) ** 2 for share in shares) / len(shares)),
        min(shares),
        max(shares),
    )


class Comparison(NamedTuple):
    """Two profiles on the same input."""

    one: Side
    other: Side

    @property
    def sides(self) -> tuple[Side, Side]:
        """The results of both profiles."""
        return (self.one, self.other)

    @property
    def differences(self) -> dict[str, tuple[str, str]]:
        """Pod → (node with the first profile, node with the second), for Pods whose nodes
        differ.
        """
        pairs = {
            pod: (node, self.other.placements[pod]) for pod, node in self.one.placements.items()
        }
        return {pod: pair for pod, pair in pairs.items() if pair[0] != pair[1]}

    def imbalance(self) -> list[dict[str, object]]:
        """Return one row per resource and profile, for a DataFrame: mean, deviation, minimum,
        maximum, empty nodes, pending Pods.
        """
        return [
            {
                "resource": resource,
                "profile": side.profile,
                **side.imbalance[resource]._asdict(),
                "empty_nodes": side.empty_nodes,
                "pending": len(side.pending),
            }
            for resource in RESOURCES
            for side in self.sides
        ]

    def text(self, language: str | None = None) -> str:
        """Return a table of the imbalance, and the Pods whose nodes differ."""
        rows = [[heading.in_(language) for heading in HEAD], *map(_format_cells, self.imbalance())]
        widths = [max(map(measure_columns, column)) for column in zip(*rows, strict=True)]
        lines = [
            "  ".join(pad(row[index], widths[index], right=index > 1) for index in range(len(row)))
            for row in rows
        ]
        return "\n".join([*lines, *self._describe_differences(language)])

    def _describe_differences(self, language: str | None) -> Iterator[str]:
        nowhere = NOWHERE.in_(language)
        examples = [
            f"{pod} {node or nowhere} / {other_node or nowhere}"
            for pod, (node, other_node) in self.differences.items()
        ]
        listing = ", ".join(examples[:3])
        if len(examples) > 3:
            listing += ", …"
        fields = {
            "number": len(examples),
            "pods": len(self.one.placements),
            "shown": listing or "–",
        }
        yield cut(ELSEWHERE.in_(language).format(**fields))

    def __repr__(self) -> str:
        return self.text()


def _format_cells(row: Mapping[str, object]) -> list[str]:
    return [
        f"{value:.1f}" if isinstance(value, float) else cut(str(value), 28)
        for value in row.values()
    ]


def _suggest_comparing_runs(*arguments: object, **_: object) -> str:
    has_run = any(isinstance(argument, Trace | dict) for argument in arguments)
    return "; for runs, call k8sedu.compare({'old': a, 'new': b})" if has_run else ""


@suggests_keywords
@suggests_call(_suggest_comparing_runs)
def compare(
    one: Profile,
    other: Profile,
    cluster: Cluster,
    pods: Iterable[Pod],
    *,
    tie_break: TieBreak = ties.first,
) -> Comparison:
    """Schedule the same Pods with two profiles. The cluster does not change.

    Running Pods are scheduled again.

    Args:
        one: the first profile.
        other: the second profile.
        cluster: the cluster.
        pods: the Pods in the order in which they are scheduled.
        tie_break: the choice among nodes with the highest score.

    >>> from k8sedu.kube.api.objects import Node
    >>> from k8sedu.kube.scheduler.config.profiles import default_profile, most_allocated
    >>> there = {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "9"}}
    >>> nodes = [Node.of({"metadata": {"name": name}, "status": there}) for name in "ab"]
    >>> asks = {
    ...     "containers": [{"name": "c", "resources": {"requests": {"cpu": "1", "memory": "1Gi"}}}]
    ... }
    >>> pods = [Pod.of({"metadata": {"name": f"p{number}"}, "spec": asks}) for number in range(2)]
    >>> found = compare(default_profile(), most_allocated(), Cluster(nodes), pods)
    >>> found.one.placements, found.other.placements, found.other.empty_nodes
    ({'default/p0': 'a', 'default/p1': 'b'}, {'default/p0': 'a', 'default/p1': 'a'}, 1)
    """
    queue = list(pods)
    return Comparison(
        _run_profile(one, cluster, queue, tie_break), _run_profile(other, cluster, queue, tie_break)
    )


def _run_profile(
    profile: Profile, cluster: Cluster, pods: Iterable[Pod], tie_break: TieBreak
) -> Side:
    framework = Framework(profile, cluster)
    placements = {}
    with cluster.table.trial() as trial:
        queue = [clear_node_name(pod) for pod in pods]
        for pod in queue:
            if cluster.table.has_pod(framework.cycle(pod).pod.key):
                trial.remove_pod(framework.cycle(pod).pod)
        for pod in queue:
            decision = framework.schedule(pod, tie_break=tie_break)
            placements[decision.pod] = decision.node
            if decision.node:
                trial.add_pod(decision.cycle.pod, decision.node)
        nodes = Nodes(cluster.table)
        utilization = {resource: _measure_utilization(nodes, resource) for resource in RESOURCES}
        return Side(
            profile.name,
            placements,
            utilization,
            dict(zip(nodes.names, nodes.pod_count.tolist(), strict=True)),
        )


def _measure_utilization(nodes: Nodes, resource: str) -> dict[str, float]:
    """Return node → percent requested, for nodes that have the resource."""
    requested = nodes.pod_count if resource == "pods" else nodes.requested(resource)
    rows = zip(nodes.names, requested.tolist(), nodes.allocatable(resource).tolist(), strict=True)
    return {name: 100 * amount / allocatable for name, amount, allocatable in rows if allocatable}
