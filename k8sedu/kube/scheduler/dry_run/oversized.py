"""Hints about Pods that would not fit even on an empty node.

"Insufficient cpu" is the message for a full cluster, but also for `cpu: 500M`, which means 500
million CPUs instead of half a CPU. A full cluster may have space again later, but the typo never
resolves itself.
"""

from collections.abc import Container

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.scheduler.reasons import INSUFFICIENT, TOO_MANY_PODS
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.language import Words

MILLI = 1000
SUSPICIOUS_CPU_FACTOR = 100
"""If a Pod requests at least this many times the CPUs of the largest node, the unit m is probably
missing.
"""

NO_PODS = Words(
    "no node states its maximum number of Pods: status.allocatable has no field pods",
    "没有节点说明可容纳多少 Pod：status.allocatable 中缺少 pods",
)


def remark_on_size(table: NodeTable, info: PodInfo, reasons: Container[str]) -> Words | None:
    """Return the hint for a Pod that is too large for every node; None if one is large enough.
    `reasons` contains the reasons why the filters rejected the nodes.

    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> remark_on_size(
    ...     NodeTable([node("n1", cpu="8")]), PodInfo(pod("a", cpu="12")), {"Insufficient cpu"}
    ... ).en
    'the Pod requests 12 CPUs, but no node has more than 8'
    """
    if len(table) and TOO_MANY_PODS in reasons and not table.allocatable("pods").any():
        return NO_PODS
    for name, requested in info.requests.items():
        max_allocatable = int(table.allocatable(name).max(initial=0))
        if requested > max_allocatable and INSUFFICIENT.format(resource=name) in reasons:
            return _describe_oversize(name, requested, max_allocatable)
    return None


def _describe_oversize(resource: str, requested: int, max_allocatable: int) -> Words:
    amount = _format_amount(resource, requested)
    largest = _format_amount(resource, max_allocatable)
    en = f"{amount} CPUs" if resource == "cpu" else f"{amount} of {resource}"
    zh = f"{amount} 个 CPU" if resource == "cpu" else f"{amount} 的 {resource}"
    if not max_allocatable:
        return Words(
            f"the Pod requests {en}, but no node has any", f"该 Pod 请求 {zh}，但没有节点提供"
        )
    is_likely_typo = resource == "cpu" and requested >= SUSPICIOUS_CPU_FACTOR * max_allocatable
    tip = Words("; half a CPU is 500m", "；半个 CPU 写作 500m") if is_likely_typo else Words("", "")
    return Words(
        f"the Pod requests {en}, but no node has more than {largest}{tip.en}",
        f"该 Pod 请求 {zh}，而最大的节点只有 {largest}{tip.zh}",
    )


def _format_amount(resource: str, amount: int) -> str:
    """Return an amount as text: 1.5 CPUs, 16Gi of memory."""
    if resource == "cpu":
        return f"{amount / MILLI:,.3f}".rstrip("0").rstrip(".")
    return (
        str(Quantity(f"{amount >> 20}Mi"))
        if resource in {"memory", "ephemeral-storage"} and amount >= 1 << 20
        else str(amount)
    )
