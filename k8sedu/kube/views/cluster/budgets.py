"""The disruption budget that holds a drain back, in the words of the picture and of `explain`."""

from k8sedu.kube.api.selectors import Requirement, Selector
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen


def find_blocking_budget(frame: Frozen, pod_key: str) -> str | None:
    """Return the key of a budget that forbids the eviction of a ready Pod from a cordoned node."""
    if "budgets" not in frame:
        return None
    pod = frame.pods[pod_key]
    node = frame.nodes.get(pod.node)
    # A drain leaves the Pods of DaemonSets alone.
    if not (node and node.unschedulable and pod.counts and pod.ready) or "only_for" in pod:
        return None
    namespace = pod_key.partition("/")[0]
    for key, budget in frame.budgets.items():
        if key.startswith(f"{namespace}/") and _is_exhausted(budget):
            selector = Selector(tuple(Requirement(*fields) for fields in budget.selector))
            if selector.matches(pod.labels):
                return str(key)
    return None


def _is_exhausted(budget: Frozen) -> bool:
    return budget.selector is not None and budget.is_observed and budget.allowed <= 0


def describe_budget(frame: Frozen, key: str) -> Words:
    """Say how many evictions a budget allows, and why."""
    budget = frame.budgets[key]
    name = f"PodDisruptionBudget {label_object(key)}"
    if not budget.is_observed:
        return say("{x} has no current status", "{x} 还没有最新的状态", x=name)
    evictions = Words("no eviction", "不允许驱逐")
    if budget.allowed > 0:
        evictions = Words(plural(budget.allowed, "eviction"), f"允许驱逐 {budget.allowed} 个 Pod")
    if budget.allowed != max(budget.healthy - budget.required, 0):
        # The API server has used up an eviction, and the controller has not counted again.
        return say("{x} allows {evictions}", "{x} {evictions}", x=name, evictions=evictions)
    return say(
        "{x} allows {evictions}: it requires {pods}, and counts {healthy}",
        "{x} {evictions}：要求 {required} 个健康的 Pod，数到 {healthy} 个",
        x=name,
        evictions=evictions,
        pods=plural(budget.required, "healthy Pod"),
        **budget,
    )
