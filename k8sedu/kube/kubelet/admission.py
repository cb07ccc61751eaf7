"""Pod admission: the kubelet checks whether its node has room for a Pod, even if the scheduler
already did.

The scheduler may not know yet about a Pod that was bound a moment ago, and if you bind a Pod by
hand, no scheduler checks it. So a Pod may not fit on its node. In that case the kubelet does not
start it: the Pod fails, and its controller creates a new one. The same happens if the node lacks
the labels that the Pod selects, or has a `NoExecute` taint that the Pod does not tolerate.

Source: kubernetes 1.35, pkg/kubelet/lifecycle/predicate.go (GeneralPredicates,
InsufficientResourceError).
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.matching.taints import tolerates
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import ContainerPort, Pod
from k8sedu.kube.api.pod_resources import pod_requests, whole
from k8sedu.kube.apiserver.admission_plugins.pod_security import SYSCTLS
from k8sedu.kube.kubelet.container_status import Failure

PODS = "pods"
ANY_IP = ("", "0.0.0.0")


class InsufficientResource(NamedTuple):
    """A resource that the node does not have enough of, with CPU in thousandths of a core."""

    resource: str
    requested: int
    used: int
    capacity: int

    @property
    def reason(self) -> str:
        """The reason in the Pod's status."""
        return f"OutOf{self.resource}"

    @property
    def message(self) -> str:
        """The message in the Pod's status."""
        numbers = f"requested: {self.requested}, used: {self.used}, capacity: {self.capacity}"
        return f"Node didn't have enough resource: {self.resource}, {numbers}"


def insufficient_resource(
    asked: Mapping[str, int], beside: Iterable[Mapping[str, int]], allocatable: Mapping[str, int]
) -> InsufficientResource | None:
    """Return the first resource that is too scarce on the node for another Pod, or None if the Pod
    fits.

    >>> insufficient_resource({"cpu": 2_000}, [{"cpu": 2_000}], {"cpu": 3_000}).message
    "Node didn't have enough resource: cpu, requested: 2000, used: 2000, capacity: 3000"
    """
    other_requests = list(beside)
    for name, amount in asked.items():
        used = sum([pod_requests.get(name, 0) for pod_requests in other_requests])
        capacity = allocatable.get(name, 0)
        if amount and amount + used > capacity:
            return InsufficientResource(name, amount, used, capacity)
    return None


def resources_occupied_by(pod: Pod) -> dict[str, int]:
    """Return the resources that a Pod occupies on a node: its requests, and one of the node's Pod
    slots.
    """
    return {PODS: 1, **whole(pod_requests(pod))}


def failed_predicate(pod: Pod, node: Node | None, *, is_port_taken: bool) -> str:
    """Return the name of the first check, apart from resources, that a new Pod fails, or "".

    >>> pod = Pod.of({"spec": {"nodeSelector": {"disk": "ssd"}}})
    >>> failed_predicate(pod, Node(), is_port_taken=False)
    'NodeAffinity'

    Args:
        pod: the Pod.
        node: its node; if the kubelet cannot read it, labels and taints are not checked.
        is_port_taken: whether another Pod uses one of its host ports.
    """
    if node is not None and not matches_node(pod, node):
        return "NodeAffinity"
    if is_port_taken:
        return "NodePorts"
    # Only the scheduler looks at `NoSchedule`.
    taints = () if node is None else node.spec.taints
    is_repelled = any(
        taint.effect == "NoExecute" and not tolerates(pod.spec.tolerations, taint)
        for taint in taints
    )
    return "TaintToleration" if is_repelled else ""


def unsupported_setting(pod: Pod, node: Node | None) -> Failure | None:
    """Return why a kubelet rejects a Pod for a setting that the scheduler ignores, or None.

    >>> unsafe = {"sysctls": [{"name": "kernel.msgmax", "value": "65536"}]}
    >>> unsupported_setting(Pod.of({"spec": {"securityContext": unsafe}}), None).reason
    'SysctlForbidden'
    """
    for sysctl in (pod.spec.security_context or {}).get("sysctls") or ():
        name = sysctl["name"].replace("/", ".")
        if name not in SYSCTLS:
            return Failure("SysctlForbidden", f'forbidden sysctl: "{name}" not allowlisted')
    system = "linux" if node is None else node.metadata.labels.get("kubernetes.io/os", "linux")
    if (pod.spec.extra.get("os") or {}).get("name", system) != system:
        message = "Failed to admit pod as the OS field doesn't match node OS"
        return Failure("PodOSNotSupported", message)
    return None


def select_local(requested: Mapping[str, int], allocatable: Mapping[str, int]) -> dict[str, int]:
    """Return the requests that a kubelet checks."""
    # An extended resource that the node lacks may belong to the whole cluster.
    return {name: requested[name] for name in requested if name in allocatable or "/" not in name}


def find_rejected(
    new_pods: Iterable[Pod], running: Iterable[Pod], node: Node
) -> Iterator[tuple[Pod, str]]:
    """Yield the new Pods that the node's kubelet would reject, each with the reason."""
    allocatable = whole(node.status.allocatable)
    admitted = list(running)
    occupied = [resources_occupied_by(pod) for pod in admitted]
    for pod in new_pods:
        requested = select_local(resources_occupied_by(pod), allocatable)
        if unsupported := unsupported_setting(pod, node):
            yield pod, unsupported.reason
        elif missing := insufficient_resource(requested, occupied, allocatable):
            yield pod, missing.reason
        elif reason := failed_predicate(pod, node, is_port_taken=has_port_conflict(pod, admitted)):
            yield pod, reason
        else:
            admitted.append(pod)
            occupied.append(requested)


def has_port_conflict(pod: Pod, others: Iterable[Pod]) -> bool:
    """Return whether another Pod on the node uses one of a Pod's host ports.

    >>> port = {"containerPort": 80, "hostPort": 8080}
    >>> web = Pod.of({"spec": {"containers": [{"name": "c", "ports": [port]}]}})
    >>> has_port_conflict(web, [web]), has_port_conflict(web, [Pod()])
    (True, False)
    """
    requested_ports = list(_host_ports(pod))
    if not requested_ports:
        return False
    taken_ports = (taken for other in others for taken in _host_ports(other))
    return any(_ports_collide(port, taken) for taken in taken_ports for port in requested_ports)


def _ports_collide(first: ContainerPort, second: ContainerPort) -> bool:
    if first.host_port != second.host_port or first.protocol != second.protocol:
        return False
    return first.host_ip == second.host_ip or first.host_ip in ANY_IP or second.host_ip in ANY_IP


def _host_ports(pod: Pod) -> Iterator[ContainerPort]:
    for container in pod.spec.containers:
        yield from (port for port in container.ports if port.host_port)
