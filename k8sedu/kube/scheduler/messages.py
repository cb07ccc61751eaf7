"""The events that `kubectl describe pod` shows: FailedScheduling, Scheduled, Preempted.

    0/5 nodes are available: 1 Insufficient memory, 1 node(s) had untolerated taint(s),
    3 Insufficient cpu.

A node counts once for each of its reasons, so the sum may exceed the number of nodes. The parts are
sorted as *strings*: "100 x" comes before "12 y", and upper case before lower case. The real
scheduler does both, and both confuse people.

Source: kubernetes, pkg/scheduler/framework/types.go (FitError), schedule_one.go
(handleSchedulingFailure, truncateMessage), preemption.go.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.releases import has, minor
from k8sedu.releases import KUBERNETES

NO_NODES = "no nodes available to schedule pods"
NOTE_LENGTH_LIMIT = 1024
SUFFIX = " ..."


class Notice(NamedTuple):
    """An event about a Pod: `Warning FailedScheduling`, `Normal Scheduled`, `Normal Preempted`."""

    type: str
    reason: str
    action: str
    note: str


def tally_reasons(reasons: Iterable[str]) -> list[str]:
    """Return each reason with its count, sorted as strings.

    >>> tally_reasons(["Insufficient cpu"] * 12 + ["Too many pods"] * 100)
    ['100 Too many pods', '12 Insufficient cpu']
    """
    counts: dict[str, int] = {}
    for reason in reasons:
        counts[reason] = counts.get(reason, 0) + 1
    return sorted(f"{count} {reason}" for reason, count in counts.items())


def fit_error(
    nodes: int,
    reasons: Mapping[str, Iterable[str]],
    *,
    pre_filter: str = "",
    post_filter: str = "",
    release: str = KUBERNETES,
) -> str:
    """Return the message of a Pod that fits on no node.

    >>> fit_error(
    ...     2, {"n1": ["Insufficient cpu"], "n2": ["Insufficient cpu", "Insufficient memory"]}
    ... )
    '0/2 nodes are available: 1 Insufficient memory, 2 Insufficient cpu.'

    Args:
        nodes: the size of the cluster.
        reasons: the reasons of each rejected node.
        pre_filter: the message of PreFilter if it rejected all nodes; the nodes have no reasons
            then.
        post_filter: the message of preemption.
        release: from 1.25 to 1.29 a second full stop follows the message of preemption (kubernetes
            issue 123301).
    """
    parts = tally_reasons(reason for node_reasons in reasons.values() for reason in node_reasons)
    return format_fit_error(
        nodes, parts, pre_filter=pre_filter, post_filter=post_filter, release=release
    )


def format_fit_error(
    nodes: int,
    parts: Iterable[str],
    *,
    pre_filter: str = "",
    post_filter: str = "",
    release: str = KUBERNETES,
) -> str:
    """Return the message for parts that are already counted and sorted."""
    joined = ", ".join(parts)
    text = f"0/{nodes} nodes are available:"
    if pre_filter:
        text += f" {pre_filter}."
    elif joined:
        text += f" {joined}."
    period = "." if minor(release) >= minor("1.25") and not has(release, "single_full_stop") else ""
    return f"{text} {post_filter}{period}" if post_filter else text


def truncate_note(note: str) -> str:
    """Shorten a note to the limit of an event: 1,024 bytes, ending with " ..." if text is missing.

    >>> len(truncate_note("x" * 2_000)), truncate_note("x" * 2_000)[-5:], truncate_note("short")
    (1024, 'x ...', 'short')
    """
    encoded = note.encode()
    if len(encoded) <= NOTE_LENGTH_LIMIT:
        return note
    return encoded[: NOTE_LENGTH_LIMIT - len(SUFFIX)].decode(errors="ignore") + SUFFIX


def failed_scheduling(message: str) -> Notice:
    """Return the event of a Pod that fits on no node, or whose scheduling failed."""
    return Notice("Warning", "FailedScheduling", "Scheduling", truncate_note(message))


def scheduled_event(pod: Pod, node: str) -> Notice:
    """Return the event of a Pod that was bound.

    >>> scheduled_event(Pod.of({"metadata": {"name": "web", "namespace": "shop"}}), "n1").note
    'Successfully assigned shop/web to n1'
    """
    return Notice(
        "Normal",
        "Scheduled",
        "Binding",
        f"Successfully assigned {pod.namespace}/{pod.name} to {node}",
    )
