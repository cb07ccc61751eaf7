"""Find the machine or process that a fault names, or say which names are valid."""

from typing import TYPE_CHECKING, Any, cast

from k8sedu.kube.sim.errors import ClusterError
from k8sedu.sim.other_models import CLUSTER, offer_line
from k8sedu.sim.purposes import Purpose

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.component import Component
    from k8sedu.kube.sim.kubelet import Kubelet

PURPOSE_ELSEWHERE = {"stop": Purpose.REMOVE_WORK, "start": Purpose.ROLL_OUT}
"""An action → what it is for in the models in which its target is a Pod."""


def targets(cluster: Cluster) -> tuple[str, ...]:
    """Return the real names of everything that can be stopped: API servers, members of etcd, the
    scheduler, the controller manager, nodes, and the kubelet and kube-proxy of each node.
    """
    nodes = tuple(cluster.kubelets.on)
    node_processes = tuple(
        f"{process}/{node}" for node in nodes for process in ("kubelet", "kube-proxy")
    )
    return (
        *cluster.api_servers.names,
        *list_etcd_members(cluster),
        *cluster.components,
        *nodes,
        *node_processes,
    )


def list_etcd_members(cluster: Cluster) -> tuple[str, ...]:
    """Return the members of etcd, if the cluster has any."""
    return cluster.etcd.names if cluster.etcd is not None else ()


def check_target(cluster: Cluster, action: str, target: str) -> None:
    """Check that the target of a fault exists.

    Raises:
        ClusterError: no machine or process has this name.
    """
    if target not in targets(cluster):
        names = ", ".join(name for name in targets(cluster) if "/" not in name)
        purpose = PURPOSE_ELSEWHERE.get(action)
        advice = f"; {offer_line(CLUSTER.lines, purpose).en}" if purpose else ""
        raise ClusterError(
            f"there is no {target!r} to {action}, expected one of {names}, kubelet/NODE,"
            f" kube-proxy/NODE{advice}"
        )


def find_kubelet(cluster: Cluster, action: str, target: str) -> Kubelet:
    """Return the kubelet of a node.

    Raises:
        ClusterError: the target is not a node.
    """
    if target not in cluster.kubelets.on:
        names = ", ".join(cluster.kubelets.on)
        raise ClusterError(f"got {action!r} for {target}, expected a node: {names}")
    return cluster.kubelets.on[target]


def find_custom_controller(cluster: Cluster, target: str) -> Component:
    """Return the process of a custom controller.

    Raises:
        ClusterError: the target is part of Kubernetes.
    """
    process = find_process(cluster, target)
    if not hasattr(process, "controller"):
        raise ClusterError(f"{target} is part of Kubernetes, expected a controller of your own")
    return process


def find_process(cluster: Cluster, target: str) -> Component:
    """Return the process of a component. For a controller of Kubernetes, this is
    kube-controller-manager.

    Raises:
        ClusterError: there is no such component.
    """
    manager: Any = cluster.components.get("kube-controller-manager")
    if target in cluster.components:
        return cluster.components[target]
    if manager is not None and target in cluster.controllers():
        return cast("Component", manager)
    names = ", ".join((*cluster.components, *(cluster.controllers() if manager else ())))
    raise ClusterError(f"there is no component {target!r}, expected one of {names}")
