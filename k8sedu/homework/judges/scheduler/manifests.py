"""Test manifests that a student wrote or repaired: the model schedules their Pods on the given
cluster, and on clusters that the student has not seen.

An answer may change only the scheduling rules: selector, affinity, tolerations, spread. If it sets
a node's name, lowers the requests, or uses a different scheduler, no check passes.

Source: `k8sedu.kube.scheduler`.
Left out: preemption, because no pod in these clusters has a lower priority.
"""

from __future__ import annotations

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

WISHES = ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints")
"""The fields of a Pod's spec that control where it may run and where it prefers to run."""

MAY_CHANGE = tuple(f"{spec}.{name}" for name in WISHES for spec in ("spec", "spec.template.spec"))


def wishes_only(given: str) -> Judge:
    """Return a judge that checks whether the answer is a manifest in which only the scheduling
    rules have changed. It checks only the form of an answer.
    """
    return Manifest(given, MAY_CHANGE)


GIVEN_UP = Words(
    "no longer selects any kind of node; correct the rule instead of removing it",
    "不再要求节点的种类；应当改对要求，而不是去掉它",
)


def gives_up(given: str, found: ApiObject) -> bool:
    """Return True if the Pod has no rules left that select nodes, so that it can run anywhere."""
    document = plain(found)["spec"]
    pod = document.get("template", {}).get("spec", document)
    is_choosy = pod.get("nodeSelector") or (pod.get("affinity") or {}).get("nodeAffinity")
    return not is_choosy and ("nodeSelector:" in given or "nodeAffinity:" in given)


# -- a Pod -----------------------------------------------------------------------------------------


def lands(given: str, nodes: Sequence[PlainNode], *, never_on: Collection[str] = ()) -> Judge:
    """Return a judge that checks whether the Pod runs on a node of the cluster, and stays pending
    if the cluster has only nodes that it must not use.
    """
    forbidden = [node for node in nodes if node["name"] in never_on]

    def find_forbidden_node(found: ApiObject) -> str:
        return scheduler.schedule(_pod(found), cluster(forbidden)).node if forbidden else ""

    def question(found: ApiObject) -> str:
        if gives_up(given, found):
            return GIVEN_UP.in_()
        decision = scheduler.schedule(_pod(found), cluster(nodes))
        if not decision.node:
            return Words(
                f"stays pending: {decision.message}", f"仍处于 Pending：{decision.message}"
            ).in_()
        taken = find_forbidden_node(found)
        return Words(f"would run on {taken}, too", f"也会在 {taken} 上运行").in_() if taken else ""

    def draw(found: ApiObject) -> str:
        shown = forbidden if find_forbidden_node(found) else nodes
        return film(scheduler.explain(_pod(found), cluster(shown)))

    return Manifest(given, MAY_CHANGE, question, draw)


def _pod(found: ApiObject) -> Pod:
    assert isinstance(found, Pod)  # the answer has the same kind as the given manifest
    return with_defaults(found)


# -- a Deployment ----------------------------------------------------------------------------------


class Wish(NamedTuple):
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


class Landed(NamedTuple):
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
    fields of `Wish`, of which `running` is mandatory.
    """
    wanted = Wish(**wish)

    def find_fault(found: ApiObject) -> tuple[str, Sequence[PlainNode]]:
        fault = next(_faults(place(found, nodes), wanted), "")
        if fault or not wanted.is_strict:
            return fault, nodes
        full = [node if node["name"] in wanted.never_on else _fill_node(node) for node in nodes]
        for name in place(found, full).nodes:
            english = f"runs on {name} when the other nodes are full"
            return Words(english, f"其他节点满了时，会在 {name} 上运行").in_(), full
        return "", nodes

    def question(found: ApiObject) -> str:
        return GIVEN_UP.in_() if gives_up(given, found) else find_fault(found)[0]

    def draw(found: ApiObject) -> str:
        _, shown = find_fault(found)
        return drawn(place(found, shown), shown)

    return Manifest(given, MAY_CHANGE, question, draw)


def _fill_node(node: PlainNode) -> PlainNode:
    return {**node, "requested": {**node["allocatable"], "pods": 1}}


def _faults(landed: Landed, wish: Wish) -> Iterator[str]:
    met = len(landed.nodes)
    most = max(Counter(landed.nodes).values(), default=0)
    counts = landed.zones
    if met != wish.running:
        why = f" ({landed.message})" if landed.message else ""
        yield Words(
            f"runs {plural(met, 'pod')}, expected {wish.running}{why}",
            f"有 {met} 个 Pod 运行，应为 {wish.running} 个{why}",
        ).in_()
    if wish.skew is not None and max(counts.values()) - min(counts.values()) > wish.skew:
        zones = ", ".join(f"{zone}: {number}" for zone, number in counts.items())
        yield Words(
            f"puts {zones}, expected a skew of at most {wish.skew}",
            f"分布为 {zones}，偏差最多 {wish.skew}",
        ).in_()
    if wish.per_node is not None and most > wish.per_node:
        yield Words(
            f"puts {plural(most, 'Pod')} on one node", f"把 {most} 个 Pod 放在同一节点"
        ).in_()
    for name in sorted(set(landed.nodes) & set(wish.never_on)):
        yield Words(f"runs on {name}", f"在 {name} 上运行").in_()
    for zone, number in counts.items():
        if number and wish.only_in is not None and zone not in wish.only_in:
            yield Words(f"runs in {zone}", f"在 {zone} 里运行").in_()


def place(found: ApiObject, nodes: Sequence[PlainNode]) -> Landed:
    """Schedule the Pods of a Deployment in the model, one after the other."""
    state = cluster(nodes)
    assert isinstance(found, Deployment)  # like the given manifest
    decisions = scheduler.place([with_defaults(pod) for pod in pods_of(found)], state)
    taken = tuple(decision.node for decision in decisions if decision.node)
    waiting = [decision.message for decision in decisions if not decision.node]
    zone_of = {node["name"]: node["labels"].get(ZONE, "") for node in nodes}
    return Landed(taken, zone_of, len(waiting), waiting[0] if waiting else "")


def drawn(landed: Landed, nodes: Sequence[PlainNode]) -> str:
    """Return the resulting cluster as HTML, with the scheduler's message about pending Pods."""
    title = Words(
        f"Your Pods: {len(landed.nodes)} running, {landed.waiting} Pending",
        f"你的 Pod：{len(landed.nodes)} 个在运行，{landed.waiting} 个处于 Pending",
    )
    return Picture(draw_cluster(nodes, landed.nodes, landed.waiting), title, landed.message).html()
