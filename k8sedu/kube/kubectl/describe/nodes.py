"""`kubectl describe node`: the state of a node, and the resources that its Pods have reserved.

The last table is the most useful one. It adds up the *requests*, not the usage: a node can be full
and idle at the same time.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeNode,
describeNodeResource).
"""

from collections.abc import Mapping, Sequence

from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.api.objects.cluster import Lease, Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import ZERO, pod_limits, pod_requests, total
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.printing import cells
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
    describe_values,
    format_timestamp,
)

SOFTWARE = (
    ("Machine ID", "machineID"),
    ("System UUID", "systemUUID"),
    ("Boot ID", "bootID"),
    ("Kernel Version", "kernelVersion"),
    ("OS Image", "osImage"),
    ("Operating System", "operatingSystem"),
    ("Architecture", "architecture"),
    ("Container Runtime Version", "containerRuntimeVersion"),
    ("Kubelet Version", "kubeletVersion"),
    ("Kube-Proxy Version", "kubeProxyVersion"),
)


def describe_node(node: Node, lease: Lease | None, pods: Sequence[Pod], now_ms: int) -> Lines:
    """Describe a node with its Pods."""
    yield f"Name:\t{node.name}"
    yield f"Roles:\t{cells.roles(node, now_ms)}"
    yield from describe_labels("Labels", node.labels)
    yield from describe_annotations(node.metadata.annotations)
    yield f"CreationTimestamp:\t{format_timestamp(node.metadata.creation_timestamp)}"
    yield from describe_values("Taints", map(Taint.format_as_argument, node.spec.taints))
    yield f"Unschedulable:\t{str(node.spec.unschedulable).lower()}"
    yield from _describe_lease(lease)
    yield from _describe_conditions(node)
    yield "Addresses:"
    yield from (f"  {address.type}:\t{address.address}" for address in node.status.addresses)
    for title, amounts in (
        ("Capacity", node.status.capacity),
        ("Allocatable", node.status.allocatable),
    ):
        yield f"{title}:"
        yield from (f"  {name}:\t{amounts[name]}" for name in sorted(amounts))
    yield "System Info:"
    yield from (
        f"  {title}:\t{(node.status.node_info or {}).get(name, '')}" for title, name in SOFTWARE
    )
    if node.spec.pod_cidr:
        yield from (
            f"PodCIDR:\t{node.spec.pod_cidr}",
            f"PodCIDRs:\t{','.join(node.spec.pod_cidrs)}",
        )
    yield from _describe_allocation(
        node, [pod for pod in pods if pod.status.phase not in {"Succeeded", "Failed"}], now_ms
    )


def _describe_conditions(node: Node) -> Lines:
    yield "Conditions:"
    titles = ("Type", "Status", "LastHeartbeatTime", "LastTransitionTime", "Reason", "Message")
    table = []
    for condition in node.status.conditions:
        times = (
            format_timestamp(condition.last_heartbeat_time),
            format_timestamp(condition.last_transition_time),
        )
        values = (condition.type, condition.status, *times, condition.reason, condition.message)
        table.append([f"{value} " for value in values])
    yield from describe_table(titles, table)


def _describe_lease(lease: Lease | None) -> Lines:
    yield "Lease:"
    if lease is None:
        yield "  HolderIdentity:\t<unset>"
        return
    yield f"  HolderIdentity:\t{lease.spec.holder_identity or '<unset>'}"
    yield from (
        f"  AcquireTime:\t{format_timestamp(lease.spec.acquire_time)}",
        f"  RenewTime:\t{format_timestamp(lease.spec.renew_time)}",
    )


def _describe_allocation(node: Node, pods: Sequence[Pod], now_ms: int) -> Lines:
    """List the Pods, and the total of their reserved resources."""
    allocatable = node.status.allocatable
    yield f"Non-terminated Pods:\t({len(pods)} in total)"
    titles = (
        "Namespace",
        "Name",
        "CPU Requests",
        "CPU Limits",
        "Memory Requests",
        "Memory Limits",
        "Age",
    )
    requests = [pod_requests(pod) for pod in pods]
    limits = [pod_limits(pod.spec) for pod in pods]
    table = []
    for pod, *amounts in zip(pods, requests, limits, strict=True):
        shares = [
            share(amount, name, allocatable) for name in ("cpu", "memory") for amount in amounts
        ]
        table.append(
            (pod.namespace, pod.name, *shares, cells.since(pod.metadata.creation_timestamp, now_ms))
        )
    yield from describe_table(titles, table)
    yield from (
        "Allocated resources:",
        "  (Total limits may be over 100 percent, i.e., overcommitted.)",
    )
    names = [
        "cpu",
        "memory",
        "ephemeral-storage",
        *sorted(name for name in allocatable if name.startswith("hugepages-")),
    ]
    sums = (total(requests), total(limits))
    yield from describe_table(
        ("Resource", "Requests", "Limits"),
        [(name, *(share(total, name, allocatable) for total in sums)) for name in names],
    )


def share(amounts: Mapping[str, Quantity], name: str, allocatable: Mapping[str, Quantity]) -> str:
    """Return an amount, and its percentage of the node's allocatable amount.

    >>> share({"cpu": Quantity("500m")}, "cpu", {"cpu": Quantity("4")})
    '500m (12%)'
    """
    amount = amounts.get(name, ZERO)
    capacity = allocatable.get(name, ZERO)
    percent = amount.milli_value * 100 // capacity.milli_value if capacity else 0
    return f"{amount} ({percent}%)"
