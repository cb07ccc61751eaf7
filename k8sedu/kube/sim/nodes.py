"""Nodes as their kubelets register them: their capacity, addresses and conditions."""

from collections.abc import Collection, Mapping
from hashlib import md5
from typing import Any, Literal

from k8sedu.kube.api import times
from k8sedu.kube.api.objects import Node
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.reader import AMOUNTS, plain_node
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.releases import KUBERNETES, KUBERNETES_BUILD

type NodeEvent = tuple[Literal["Normal", "Warning"], str, str]
"""The type, reason and message of an event about a node."""
SOFTWARE = {
    "architecture": "amd64",
    "operatingSystem": "linux",
    "osImage": "Debian GNU/Linux 12 (bookworm)",
    "kernelVersion": "6.12.0",
    "containerRuntimeVersion": "containerd://2.2.0",
    "kubeletVersion": KUBERNETES_BUILD,
}
"""The `nodeInfo` of each node, as in `kubectl get nodes -o wide`."""
HEALTHY_CONDITIONS = {
    "MemoryPressure": (
        "False",
        "KubeletHasSufficientMemory",
        "kubelet has sufficient memory available",
    ),
    "DiskPressure": ("False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
    "PIDPressure": ("False", "KubeletHasSufficientPID", "kubelet has sufficient PID available"),
    "Ready": ("True", "KubeletReady", "kubelet is posting ready status"),
}
"""Condition → its status, reason and message while the node is healthy."""
PRESSURE_CONDITIONS = {
    "MemoryPressure": (
        "True",
        "KubeletHasInsufficientMemory",
        "kubelet has insufficient memory available",
    ),
    "DiskPressure": ("True", "KubeletHasDiskPressure", "kubelet has disk pressure"),
    "PIDPressure": ("True", "KubeletHasInsufficientPID", "kubelet has insufficient PID available"),
}
"""Condition → its status, reason and message under pressure."""
EVENTS: Mapping[str, Mapping[bool, tuple[NodeEvent, ...]]] = {
    "DiskPressure": {
        True: (
            ("Warning", "EvictionThresholdMet", "Attempting to reclaim ephemeral-storage"),
            ("Normal", "NodeHasDiskPressure", "Node {} status is now: NodeHasDiskPressure"),
        ),
        False: (
            ("Normal", "NodeHasNoDiskPressure", "Node {} status is now: NodeHasNoDiskPressure"),
        ),
    }
}
"""Condition → the events that are recorded when the condition begins and when it ends.

Source: kubernetes 1.35, pkg/kubelet/nodestatus/setters.go and eviction/eviction_manager.go.
Left out: the events of MemoryPressure, because they would change the digest of runs from earlier
releases.
"""


def node_document(name: str, number: int) -> dict[str, Any]:
    """Return the Node that a kubelet registers."""
    timestamp = times.to_text(0)
    status = {
        "capacity": AMOUNTS,
        "allocatable": AMOUNTS,
        "addresses": [{"type": "InternalIP", "address": node_ip(number)}],
        "nodeInfo": SOFTWARE,
        "conditions": [
            _build_condition(kind, state, timestamp) for kind, state in HEALTHY_CONDITIONS.items()
        ],
    }
    return {**plain_node(name), "status": status}


def _build_condition(kind: str, state: tuple[str, str, str], timestamp: str) -> dict[str, str]:
    status, reason, message = state
    return {
        "type": kind,
        "status": status,
        "reason": reason,
        "message": message,
        "lastHeartbeatTime": timestamp,
        "lastTransitionTime": timestamp,
    }


def add_hostname_label(node: Node) -> Node:
    """Return a Node with the hostname label that its kubelet sets, unless it has one already."""
    labels = dict(node.labels)
    labels.setdefault("kubernetes.io/hostname", node.name)
    return node.evolve(metadata=node.metadata.evolve(labels=labels))


def complete_user_node(node: Node, number: int) -> dict[str, Any]:
    """Return a user's Node with the address and the conditions that its kubelet has in a run."""
    document = add_hostname_label(node).document()
    default_status = node_document(node.name, number)["status"]
    status = {**default_status, **document["status"], "addresses": default_status["addresses"]}
    status["capacity"] = node.status.capacity or node.status.allocatable
    status["allocatable"] = node.status.allocatable or node.status.capacity
    return {**document, "status": status}


def detailed_node_document(name: str, number: int) -> dict[str, Any]:
    """Return the Node with all fields of a real kubelet, for clients that display these fields."""
    document = node_document(name, number)
    network = f"{pod_network(number)}.0/24"
    machine_id = md5(name.encode(), usedforsecurity=False).hexdigest()
    amounts = {**AMOUNTS, "ephemeral-storage": "100Gi", "hugepages-1Gi": "0", "hugepages-2Mi": "0"}
    identity = {
        "machineID": machine_id,
        "systemUUID": machine_id,
        "bootID": machine_id,
        "kubeProxyVersion": "",
    }
    addresses = [*document["status"]["addresses"], {"type": "Hostname", "address": name}]
    status = {
        **document["status"],
        "capacity": amounts,
        "allocatable": amounts,
        "nodeInfo": {**SOFTWARE, **identity},
        "addresses": addresses,
        "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
    }
    annotations = {
        "node.alpha.kubernetes.io/ttl": "0",
        "volumes.kubernetes.io/controller-managed-attach-detach": "true",
    }
    metadata = {**document["metadata"], "annotations": annotations}
    spec = {
        "podCIDR": network,
        "podCIDRs": [network],
    }
    return {**document, "metadata": metadata, "spec": spec, "status": status}


def node_ip(number: int) -> str:
    """Return the address of a node.

    >>> node_ip(1), node_ip(250)
    ('192.168.10.11', '192.168.11.20')
    """
    subnet, host = divmod(number - 1, 240)
    return f"192.168.{10 + subnet}.{11 + host}"


def pod_network(number: int) -> str:
    """Return the first three numbers of the IP addresses of a node's Pods.

    >>> pod_network(2), pod_network(300)
    ('10.244.2', '10.245.44')
    """
    return f"10.{244 + number // 256}.{number % 256}"


def proxy_settings(name: str, number: int, release: str = KUBERNETES) -> ProxySettings:
    """Return the machine settings of a node's kube-proxy."""
    ip = node_ip(number)
    network = pod_network(number)
    interfaces = {"lo": ("127.0.0.1/8",), "eth0": (f"{ip}/16",), "cbr0": (f"{network}.1/24",)}
    return ProxySettings(
        node_name=name,
        node_ip=ip,
        interfaces=interfaces,
        local_value="10.244.0.0/14",
        release=release,
    )


def refresh_node_status(node: Node, pressures: Collection[str], *, now_ms: int) -> Node:
    """Return the node with the status that its kubelet reports. If it has not changed, return the
    same value.

    The control plane sets the conditions to `Unknown` after the kubelet's heartbeats have stopped.
    If you add a resource with a domain to the capacity, such as `example.com/dongle`, the kubelet
    makes it allocatable.

    >>> node = Node.of(node_document("node-1", 1))
    >>> refresh_node_status(node, (), now_ms=9_000) is node
    True
    >>> found = node.evolve(status=node.status.evolve(capacity={"example.com/dongle": 4}))
    >>> refresh_node_status(found, (), now_ms=9_000).status.allocatable["example.com/dongle"]
    4
    >>> pressed = refresh_node_status(node, ("MemoryPressure",), now_ms=9_000).status.conditions
    >>> [(each.type, each.status, each.last_transition_time) for each in pressed][:2]
    [('MemoryPressure', 'True', '2026-01-01T00:00:09Z'), ('DiskPressure', 'False',
    '2026-01-01T00:00:00Z')]
    """
    now = times.to_text(now_ms)
    stored_conditions = {condition.type: condition for condition in node.status.conditions}
    kubelet_conditions = []
    for kind, healthy_state in HEALTHY_CONDITIONS.items():
        state = PRESSURE_CONDITIONS[kind] if kind in pressures else healthy_state
        new_status, reason, _ = state
        old = stored_conditions.pop(kind, None)
        if old is not None and (old.status, old.reason) == (new_status, reason):
            kubelet_conditions.append(old)
        else:
            kubelet_conditions.append(Condition.of(_build_condition(kind, state, now)))
    conditions = (*kubelet_conditions, *stored_conditions.values())
    status = node.status
    devices = {name: amount for name, amount in status.capacity.items() if "/" in name}
    allocatable = {**status.allocatable, **devices}
    if conditions == status.conditions and allocatable == status.allocatable:
        return node
    return node.evolve(status=status.evolve(conditions=conditions, allocatable=allocatable))


def is_node_ready(node: Node) -> str:
    """Return the status of a node's Ready condition: True, False or Unknown."""
    return next(
        (condition.status for condition in node.status.conditions if condition.type == "Ready"),
        "Unknown",
    )


def set_volumes_in_use(node: Node, volumes: tuple[str, ...]) -> Node:
    """Return the node with its attached and mounted volumes. If they have not changed, return the
    same value.
    """
    if node.status.volumes_in_use == volumes:
        return node
    return node.evolve(status=node.status.evolve(volumes_in_use=volumes))
