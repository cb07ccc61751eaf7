"""`kubectl describe pod`: where a Pod runs, what each container does, and what has happened to it.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describePod).
"""

from __future__ import annotations

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.printing.cells import NONE, since
from k8sedu.kube.kubectl.describe.pod_volumes import volumes
from k8sedu.kube.kubectl.describe.templates import containers, tolerations
from k8sedu.kube.kubectl.describe.text import Lines, labels, notes, when
from k8sedu.kube.kubelet.ephemeral import debuggers


def pod(found: Pod, node: Node | None, now_ms: int) -> Lines:
    """Describe a Pod; `node` is the node on which it runs."""
    yield f"Name:\t{found.name}"
    yield f"Namespace:\t{found.namespace}"
    if found.spec.priority is not None:
        yield f"Priority:\t{found.spec.priority}"
    if found.spec.priority_class_name:
        yield f"Priority Class Name:\t{found.spec.priority_class_name}"
    if found.spec.runtime_class_name:
        yield f"Runtime Class Name:\t{found.spec.runtime_class_name}"
    yield f"Service Account:\t{found.spec.service_account_name or 'default'}"
    yield f"Node:\t{_format_node(found, node)}"
    if found.status.start_time:
        yield f"Start Time:\t{when(found.status.start_time)}"
    yield from labels("Labels", found.labels)
    yield from notes(found.metadata.annotations)
    yield from _describe_status(found, now_ms)
    if found.spec.init_containers:
        yield from containers(
            "Init Containers", found.spec.init_containers, found.status.init_container_statuses
        )
    yield from containers("Containers", found.spec.containers, found.status.container_statuses)
    if found.spec.ephemeral_containers:
        yield from containers(
            "Ephemeral Containers", debuggers(found), found.status.ephemeral_container_statuses
        )
    if found.status.conditions:
        yield "Conditions:"
        yield from (
            "  Type\tStatus",
            *(f"  {condition.type} \t{condition.status} " for condition in found.status.conditions),
        )
    yield from volumes(found.spec.volumes)
    if found.status.qos_class:
        yield f"QoS Class:\t{found.status.qos_class}"
    yield from labels("Node-Selectors", found.spec.node_selector)
    yield from tolerations(found.spec.tolerations)


def _format_node(pod: Pod, node: Node | None) -> str:
    address = pod.status.host_ip
    if node:
        internal = (entry.address for entry in node.status.addresses if entry.type == "InternalIP")
        address = next(internal, "")
    return f"{pod.spec.node_name}/{address}" if pod.spec.node_name else NONE


def _describe_status(pod: Pod, now_ms: int) -> Lines:
    if pod.metadata.deletion_timestamp:
        yield f"Status:\tTerminating (lasts {since(pod.metadata.deletion_timestamp, now_ms)})"
        yield f"Termination Grace Period:\t{pod.metadata.deletion_grace_period_seconds}s"
    else:
        yield f"Status:\t{pod.status.phase}"
    yield from (
        f"{title}:\t{text}"
        for title, text in (("Reason", pod.status.reason), ("Message", pod.status.message))
        if text
    )
    yield f"IP:\t{pod.status.pod_ip}"
    yield "IPs:" if pod.status.pod_ips else f"IPs:\t{NONE}"
    yield from (f"  IP:\t{pod_ip.ip}" for pod_ip in pod.status.pod_ips)
    if (owner := pod.controller) is not None:
        yield f"Controlled By:\t{owner.kind}/{owner.name}"
    if pod.status.nominated_node_name:
        yield f"NominatedNodeName:\t{pod.status.nominated_node_name}"
