"""Test the repair of a Service that does not respond: the repaired manifest is applied to the
cluster, and packets show which Pods respond.

Source: `k8sedu.kube.proxy`.
Left out: DNS, because the packets are sent to the Service's address.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache
from random import Random
from typing import NamedTuple

from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.judges.manifests import Manifest
from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.services.pictures import draw_service
from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.node import route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.views.service.moment import connection_of, tally_connections
from k8sedu.language import Words

MAY_CHANGE = ("spec.selector", "spec.ports[].targetPort")
PACKETS = 60
"""Number of connections tried in each mode. The probability of missing one of four Pods by chance
is one in ten million.
"""


def selects_only(given: str) -> Judge:
    """Return a judge that checks whether the answer is a Service in which only selector and target
    port have changed. It checks only the form of an answer.
    """
    return Manifest(given, MAY_CHANGE)


def answers(
    given: str,
    around: str,
    *,
    modes: Sequence[str] = ("iptables",),
    all_of: Collection[str] = (),
    none_of: Collection[str] = (),
    ignores_port: bool = False,
) -> Judge:
    """Return a judge that checks whether every connection to the Service gets a response in each of
    these modes.

    Args:
        given: the Service that the student was given.
        around: the manifests of all other objects in the cluster.
        modes: kube-proxy modes.
        all_of: applications whose Pods must all receive connections; the label `app`, followed by a
            slash and `track` if there is one.
        none_of: applications whose Pods must not receive any.
        ignores_port: if the target port is wrong, check only which Pods the selector matches.
    """

    def find_fault(service: ApiObject) -> str:
        if ignores_port and _find_fault_in_mode(service, around, "iptables", (), ()):
            # With a number as its target port, a Service has an endpoint for each selected Pod.
            text = re.sub(r"targetPort: .*", "targetPort: 1", manifest.to_yaml(service))
            trial = open_test_connections(text, around, "iptables")
            if any(walk.is_answered for walk in trial.walks):
                return _describe_wrong_pods(*trial, all_of, none_of)
        for mode in modes:
            if fault := _find_fault_in_mode(service, around, mode, all_of, none_of):
                return fault
        return ""

    return Manifest(
        given, MAY_CHANGE, find_fault, lambda service: draw_test_connections(service, around)
    )


def _find_fault_in_mode(
    service: ApiObject,
    other_manifests: str,
    mode: str,
    all_of: Collection[str],
    none_of: Collection[str],
) -> str:
    cluster, walks = open_test_connections(manifest.to_yaml(service), other_manifests, mode)
    unanswered = next((walk for walk in walks if not walk.is_answered), None)
    if unanswered is not None:
        prefix = Words(f"gets no response in mode {mode}: ", f"在 {mode} 模式下没有应答：")
        return f"{prefix.in_()}{unanswered.reason.in_() or unanswered.outcome}"
    closed_ports = _format_targets(
        cluster, [walk for walk in walks if not _is_served(cluster, walk)]
    )
    if closed_ports:
        return Words(
            f"sends packets to {closed_ports}, where no program listens",
            f"把数据包发往没有程序监听的 {closed_ports}",
        ).in_()
    return _describe_wrong_pods(cluster, walks, all_of, none_of)


def _describe_wrong_pods(
    cluster: ProxyCluster, walks: Sequence[Walk], all_of: Collection[str], none_of: Collection[str]
) -> str:
    reached_apps = {_find_reached_app(cluster, walk) for walk in walks}
    required_pods = {
        name: [pod for pod in cluster.pods.values() if _format_app_name(pod.labels) == name]
        for name in all_of
    }
    reached_ips = {walk.endpoint.rpartition(":")[0] for walk in walks}
    missing = sorted(
        pod.name
        for pods in required_pods.values()
        for pod in pods
        if pod.status.pod_ip not in reached_ips
    )
    if missing:
        return Words(f"never reaches {', '.join(missing)}", f"从不到达 {'、'.join(missing)}").in_()
    forbidden = sorted(reached_apps & set(none_of))
    if forbidden:
        return Words(
            f"reaches {', '.join(forbidden)}, too", f"也到达了 {'、'.join(forbidden)}"
        ).in_()
    return ""


class Trial(NamedTuple):
    """A cluster that contains the repaired Service, and the results of the test connections."""

    cluster: ProxyCluster
    walks: tuple[Walk, ...]


@lru_cache(maxsize=32)  # several checks test the same Service
def open_test_connections(service: str, other_manifests: str, mode: str) -> Trial:
    """Open connections from a client next to the Pods of the first node, each from a different
    port.
    """
    (repaired,) = manifest.load(service)
    cluster = ProxyCluster((*manifest.load(other_manifests), repaired))
    name = next(iter(cluster.machines))
    node = cluster.node(name, (mode,))  # type: ignore[arg-type]  # one of four names
    rng = Random(1)
    api_service = cluster.services["default", repaired.name]
    client = cluster.machines[name].pod_cidr.rpartition(".")[0] + ".250"
    packets = (
        Packet(client, 30_000 + number, api_service.spec.cluster_ip, api_service.spec.ports[0].port)
        for number in range(PACKETS)
    )
    return Trial(cluster, tuple(route(packet, node, mode, rng=rng) for packet in packets))


def _is_served(cluster: ProxyCluster, walk: Walk) -> bool:
    """Return True if a container of the Pod declares this port."""
    ip, _, port = walk.endpoint.rpartition(":")
    pod = cluster.pod_at(ip)
    return pod is not None and any(
        str(container_port.container_port) == port
        for container in pod.spec.containers
        for container_port in container.ports
    )


def _format_targets(cluster: ProxyCluster, walks: Sequence[Walk]) -> str:
    """Return the Pods and ports that these packets reach, as "web-1:80, web-2:80"."""
    targets = {
        f"{pod.name}:{walk.endpoint.rpartition(':')[2]}"
        for walk in walks
        if (pod := _find_reached_pod(cluster, walk))
    }
    return ", ".join(sorted(targets))


def _find_reached_pod(cluster: ProxyCluster, walk: Walk) -> Pod | None:
    return cluster.pod_at(walk.endpoint.rpartition(":")[0])


def _find_reached_app(cluster: ProxyCluster, walk: Walk) -> str:
    pod = _find_reached_pod(cluster, walk)
    return "" if pod is None else _format_app_name(pod.labels)


def _format_app_name(labels: Mapping[str, str]) -> str:
    return "/".join(filter(None, (labels.get("app", ""), labels.get("track", ""))))


def draw_test_connections(service: ApiObject, other_manifests: str) -> str:
    """Return the picture of the Service as HTML, with the connections that reached each Pod."""
    cluster, walks = open_test_connections(manifest.to_yaml(service), other_manifests, "iptables")
    counts = tally_connections(
        connection_of(walk, number, "client", is_lost=not _is_served(cluster, walk))
        for number, walk in enumerate(walks)
    )
    title = Words(f"{PACKETS} connections to your Service", f"发往你的 Service 的 {PACKETS} 个连接")
    return Picture(draw_service(cluster, counts), title).html()
