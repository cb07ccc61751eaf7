"""`kubectl describe pod`: where a Pod runs, what each container does, and what has happened to it.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describePod).
"""

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.printing.cells import NONE, since
from k8sedu.kube.kubectl.describe.pod_volumes import describe_pod_volumes
from k8sedu.kube.kubectl.describe.templates import describe_containers, describe_tolerations
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    format_timestamp,
)
from k8sedu.kube.kubelet.ephemeral import debuggers


def describe_pod(pod: Pod, node: Node | None, now_ms: int) -> Lines:
    """Describe a Pod; `node` is the node on which it runs."""
    yield f"Name:\t{pod.name}"
    yield f"Namespace:\t{pod.namespace}"
    if pod.spec.priority is not None:
        yield f"Priority:\t{pod.spec.priority}"
    if pod.spec.priority_class_name:
        yield f"Priority Class Name:\t{pod.spec.priority_class_name}"
    if pod.spec.runtime_class_name:
        yield f"Runtime Class Name:\t{pod.spec.runtime_class_name}"
    yield f"Service Account:\t{pod.spec.service_account_name or 'default'}"
    yield f"Node:\t{_format_node(pod, node)}"
    if pod.status.start_time:
        yield f"Start Time:\t{format_timestamp(pod.status.start_time)}"
    yield from describe_labels("Labels", pod.labels)
    yield from describe_annotations(pod.metadata.annotations)
    yield from _describe_status(pod, now_ms)
    if pod.spec.init_containers:
        yield from describe_containers(
            "Init Containers", pod.spec.init_containers, pod.status.init_container_statuses
        )
    yield from describe_containers("Containers", pod.spec.containers, pod.status.container_statuses)
    if pod.spec.ephemeral_containers:
        yield from describe_containers(
            "Ephemeral Containers", debuggers(pod), pod.status.ephemeral_container_statuses
        )
    if pod.status.conditions:
        yield "Conditions:"
        yield from (
            "  Type\tStatus",
            *(f"  {condition.type} \t{condition.status} " for condition in pod.status.conditions),
        )
    yield from describe_pod_volumes(pod.spec.volumes)
    if pod.status.qos_class:
        yield f"QoS Class:\t{pod.status.qos_class}"
    yield from describe_labels("Node-Selectors", pod.spec.node_selector)
    yield from describe_tolerations(pod.spec.tolerations)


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
