"""Test manifests that a student wrote or repaired: the model schedules their Pods on the given
cluster, and on clusters that the student has not seen.

An answer may change only the scheduling rules: selector, affinity, tolerations, spread. If it sets
a node's name, lowers the requests, or uses a different scheduler, no check passes.

Source: `k8sedu.kube.scheduler`.
Left out: preemption, because no pod in these clusters has a lower priority.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.judges.manifests import Manifest
from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.scheduler.clusters import PlainNode, cluster
from k8sedu.homework.judges.scheduler.columns import film
from k8sedu.homework.judges.scheduler.pictures import draw_cluster
from k8sedu.kube import scheduler
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Deployment, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.scheduler.builders import ZONE
from k8sedu.kube.scheduler.dry_run.expansion import pods_of
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.language import Words, plural

SCHEDULING_FIELDS = ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints")
"""The fields of a Pod's spec that control where it may run and where it prefers to run."""

MAY_CHANGE = tuple(
    f"{spec}.{name}" for name in SCHEDULING_FIELDS for spec in ("spec", "spec.template.spec")
)


def wishes_only(given: str) -> Judge:
    """Return a judge that checks whether the answer is a manifest in which only the scheduling
    rules have changed. It checks only the form of an answer.
    """
    return Manifest(given, MAY_CHANGE)


SELECTOR_REMOVED = Words(
    "no longer selects any kind of node; correct the rule instead of removing it",
    "不再要求节点的种类；应当改对要求，而不是去掉它",
)


def drops_node_selection(original_text: str, answer: ApiObject) -> bool:
    """Return True if the Pod has no rules left that select nodes, so that it can run anywhere."""
    document = plain(answer)["spec"]
    pod = document.get("template", {}).get("spec", document)
    selects_nodes = pod.get("nodeSelector") or (pod.get("affinity") or {}).get("nodeAffinity")
    return not selects_nodes and (
        "nodeSelector:" in original_text or "nodeAffinity:" in original_text
    )


# -- a Pod -----------------------------------------------------------------------------------------


def lands(given: str, nodes: Sequence[PlainNode], *, never_on: Collection[str] = ()) -> Judge:
    """Return a judge that checks whether the Pod runs on a node of the cluster, and stays pending
    if the cluster has only nodes that it must not use.
    """
    forbidden = [node for node in nodes if node["name"] in never_on]

    def find_forbidden_node(answer: ApiObject) -> str:
        return (
            scheduler.schedule(_to_defaulted_pod(answer), cluster(forbidden)).node
            if forbidden
            else ""
        )

    def find_fault(answer: ApiObject) -> str:
        if drops_node_selection(given, answer):
            return SELECTOR_REMOVED.in_()
        decision = scheduler.schedule(_to_defaulted_pod(answer), cluster(nodes))
        if not decision.node:
            return Words(
                f"stays pending: {decision.message}", f"仍处于 Pending：{decision.message}"
            ).in_()
        node_name = find_forbidden_node(answer)
        return (
            Words(f"would run on {node_name}, too", f"也会在 {node_name} 上运行").in_()
            if node_name
            else ""
        )

    def draw(answer: ApiObject) -> str:
        candidates = forbidden if find_forbidden_node(answer) else nodes
        return film(scheduler.explain(_to_defaulted_pod(answer), cluster(candidates)))

    return Manifest(given, MAY_CHANGE, find_fault, draw)


def _to_defaulted_pod(answer: ApiObject) -> Pod:
    assert isinstance(answer, Pod)  # the answer has the same kind as the given manifest
    return with_defaults(answer)


# -- a Deployment ----------------------------------------------------------------------------------


class PlacementGoal(NamedTuple):
    """Requirements for the placement of a Deployment's Pods."""

    running: int
    """Number of Pods that should run; the others stay pending."""
    skew: int | None = None
    """The maximum difference between the numbers of Pods in two zones."""
    per_node: int | None = None
    """The maximum number of Pods on a node."""
    never_on: Collection[str] = ()
    """Nodes that must not run any of the Pods."""
    only_in: Collection[str] | None = None
    """The zones to which the Pods are restricted."""
    is_strict: bool = False
    """Whether the Pods must avoid the nodes of `never_on` even if all others are full."""


class PodPlacement(NamedTuple):
    """The nodes that run a Deployment's Pods, and the scheduler's message about pending Pods."""

    nodes: tuple[str, ...]
    """The node name of each running Pod."""
    zone_of: Mapping[str, str]
    waiting: int = 0
    message: str = ""

    @property
    def zones(self) -> dict[str, int]:
        """Return zone → number of Pods, including zones without any."""
        counts = Counter(self.zone_of[name] for name in self.nodes)
        return {zone: counts[zone] for zone in sorted(set(self.zone_of.values()))}


def runs(given: str, nodes: Sequence[PlainNode], **wish: Any) -> Judge:
    """Return a judge that checks whether the Deployment's Pods run as required. `wish` has the
    fields of `PlacementGoal`, of which `running` is mandatory.
    """
    goal = PlacementGoal(**wish)

    def find_failing_cluster(answer: ApiObject) -> tuple[str, Sequence[PlainNode]]:
        fault = next(_find_placement_faults(schedule_deployment(answer, nodes), goal), "")
        if fault or not goal.is_strict:
            return fault, nodes
        full = [node if node["name"] in goal.never_on else _fill_node(node) for node in nodes]
        for name in schedule_deployment(answer, full).nodes:
            english = f"runs on {name} when the other nodes are full"
            return Words(english, f"其他节点满了时，会在 {name} 上运行").in_(), full
        return "", nodes

    def check_answer(answer: ApiObject) -> str:
        return (
            SELECTOR_REMOVED.in_()
            if drops_node_selection(given, answer)
            else find_failing_cluster(answer)[0]
        )

    def draw(answer: ApiObject) -> str:
        _, candidates = find_failing_cluster(answer)
        return draw_deployment_pods(schedule_deployment(answer, candidates), candidates)

    return Manifest(given, MAY_CHANGE, check_answer, draw)


def _fill_node(node: PlainNode) -> PlainNode:
    return {**node, "requested": {**node["allocatable"], "pods": 1}}


def _find_placement_faults(placement: PodPlacement, goal: PlacementGoal) -> Iterator[str]:
    running = len(placement.nodes)
    max_per_node = max(Counter(placement.nodes).values(), default=0)
    counts = placement.zones
    if running != goal.running:
        reason = f" ({placement.message})" if placement.message else ""
        yield Words(
            f"runs {plural(running, 'pod')}, expected {goal.running}{reason}",
            f"有 {running} 个 Pod 运行，应为 {goal.running} 个{reason}",
        ).in_()
    if goal.skew is not None and max(counts.values()) - min(counts.values()) > goal.skew:
        zones = ", ".join(f"{zone}: {number}" for zone, number in counts.items())
        yield Words(
            f"puts {zones}, expected a skew of at most {goal.skew}",
            f"分布为 {zones}，偏差最多 {goal.skew}",
        ).in_()
    if goal.per_node is not None and max_per_node > goal.per_node:
        yield Words(
            f"puts {plural(max_per_node, 'Pod')} on one node",
            f"把 {max_per_node} 个 Pod 放在同一节点",
        ).in_()
    for name in sorted(set(placement.nodes) & set(goal.never_on)):
        yield Words(f"runs on {name}", f"在 {name} 上运行").in_()
    for zone, number in counts.items():
        if number and goal.only_in is not None and zone not in goal.only_in:
            yield Words(f"runs in {zone}", f"在 {zone} 里运行").in_()


def schedule_deployment(deployment: ApiObject, nodes: Sequence[PlainNode]) -> PodPlacement:
    """Schedule the Pods of a Deployment in the model, one after the other."""
    state = cluster(nodes)
    assert isinstance(deployment, Deployment)  # like the given manifest
    decisions = scheduler.place([with_defaults(pod) for pod in pods_of(deployment)], state)
    chosen = tuple(decision.node for decision in decisions if decision.node)
    waiting = [decision.message for decision in decisions if not decision.node]
    zone_of = {node["name"]: node["labels"].get(ZONE, "") for node in nodes}
    return PodPlacement(chosen, zone_of, len(waiting), waiting[0] if waiting else "")


def draw_deployment_pods(landed: PodPlacement, nodes: Sequence[PlainNode]) -> str:
    """Return the resulting cluster as HTML, with the scheduler's message about pending Pods."""
    title = Words(
        f"Your Pods: {len(landed.nodes)} running, {landed.waiting} Pending",
        f"你的 Pod：{len(landed.nodes)} 个在运行，{landed.waiting} 个处于 Pending",
    )
    return Picture(draw_cluster(nodes, landed.nodes, landed.waiting), title, landed.message).html()
