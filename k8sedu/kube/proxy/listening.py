"""The ports on which Pods listen, according to the manifests.

`containerPort` does not open a port: the program in the container does. But a manifest that
declares ports usually declares all of them, so a port that is missing from the list usually means a
wrong `targetPort`. If a container declares no ports, this module cannot know on which ports the
container listens.

Source: Kubernetes' documentation, "Debug Services" (is the Service defined correctly?); core/v1
ContainerPort.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.controllers.services.pod_endpoints import ENDED, find_port, ips_of, is_ready
from k8sedu.kube.proxy.cluster import Machine, ProxyCluster
from k8sedu.language import Words


class HostPortListener(NamedTuple):
    """A Pod that can be reached at a port of its node."""

    pod: Pod
    port: int
    """The port on which the Pod itself listens."""


def containers_of(pod: Pod) -> tuple[Container, ...]:
    """Return the containers that run as long as the Pod does: the app containers and sidecars."""
    sidecars = (
        container for container in pod.spec.init_containers if container.restart_policy == "Always"
    )
    return (*pod.spec.containers, *sidecars)


def list_declared_ports(pod: Pod, protocol: str = "") -> tuple[int, ...]:
    """Return the ports that a Pod's containers declare or use in probes. If a protocol is given,
    return only its ports.
    """
    return tuple(
        dict.fromkeys(
            port
            for container in containers_of(pod)
            for port, port_protocol in _list_container_ports(container)
            if protocol in {"", port_protocol}
        )
    )


def _list_container_ports(container: Container) -> Iterator[tuple[int, str]]:
    for port in container.ports:
        yield port.container_port, port.protocol
    for probe in (container.readiness_probe, container.liveness_probe, container.startup_probe):
        if probe is None:
            continue
        for handler in (probe.http_get, probe.tcp_socket, probe.grpc):
            if handler is not None and isinstance(handler.port, int):
                yield handler.port, "TCP"


def is_listening(pod: Pod, port: int, protocol: str = "TCP") -> bool | None:
    """Return whether a container of the Pod listens on a port; None if one of them does not declare
    its ports.

    >>> pod = Pod.of({"spec": {"containers": [{"name": "c", "ports": [{"containerPort": 80}]}]}})
    >>> (
    ...     is_listening(pod, 80),
    ...     is_listening(pod, 8080),
    ...     is_listening(pod, 80, "UDP"),
    ...     is_listening(Pod(), 80),
    ... )
    (True, False, False, None)
    """
    if port in list_declared_ports(pod, protocol):
        return True
    containers = containers_of(pod)
    return False if containers and all(container.ports for container in containers) else None


def find_host_port_listener(
    machine: Machine, port: int, protocol: str, cluster: ProxyCluster
) -> HostPortListener | None:
    """Return the Pod that listens on a port of a node: one on the host network, or one with a
    `hostPort`.
    """
    for pod in cluster.pods.values():
        if pod.spec.node_name != machine.name or pod.status.phase in ENDED:
            continue
        for container in containers_of(pod):
            for port_spec in container.ports:
                host_port = (
                    port_spec.container_port if pod.spec.host_network else port_spec.host_port
                )
                if host_port == port and port_spec.protocol == protocol:
                    return HostPortListener(pod, port_spec.container_port)
    return None


NEGATED_POD_STATES = {"is ready": "is not ready", "is running": "is not running"}
"""What none of several Pods is → the same statement about a single Pod."""


def explain_missing_endpoints(service: Service, cluster: ProxyCluster) -> Words:
    """Return why a Service has no ready endpoint; empty if the manifests do not show the reason."""
    labels = ",".join(f"{key}={value}" for key, value in service.spec.selector.items())
    if not labels:
        return Words(
            "it has no selector, and there are no Endpoints or EndpointSlices for it",
            "它没有选择算符，也没有为它编写的 Endpoints 或 EndpointSlice",
        )
    selector = selectors.of_labels(service.spec.selector)
    pods = [
        pod
        for pod in cluster.pods.values()
        if pod.namespace == service.namespace and selector.matches(pod.labels)
    ]
    if not pods:
        return Words(
            f"no Pod in namespace {service.namespace} has the labels {labels}",
            f"命名空间 {service.namespace} 中没有带标签 {labels} 的 Pod",
        )
    running = [pod for pod in pods if pod.status.phase not in ENDED and ips_of(pod)]
    if not any(map(is_ready, running)):
        # The English sentence gets its negation below; the Chinese phrase already has it.
        state = Words("is ready", "未就绪") if running else Words("is running", "不在运行")
        english = (
            f"none of its {len(pods)} Pods {state.en}"
            if len(pods) > 1
            else f"its only Pod, {pods[0].name}, {NEGATED_POD_STATES[state.en]}"
        )
        return Words(english, f"它的 {len(pods)} 个 Pod {'都' if len(pods) > 1 else ''}{state.zh}")
    missing = [
        str(port.target_port)
        for port in service.spec.ports
        if all(find_port(pod, port) is None for pod in running)
    ]
    if missing:
        return Words(
            f"its Pods have no port named {', '.join(missing)}",
            f"它的 Pod 没有名为 {', '.join(missing)} 的端口",
        )
    return Words("", "")
