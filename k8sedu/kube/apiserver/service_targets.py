"""The Pods that a Service selects, those that it was probably meant to select, and who may call."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection

from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.api.matching.network_policy import NetworkPolicies, Party
from k8sedu.kube.api.objects import Pod, Service


def selects(service: Service, pod: Pod) -> bool:
    """Return whether a Service selects a Pod."""
    wanted = service.spec.selector.items()
    return bool(wanted) and service.namespace == pod.namespace and wanted <= pod.labels.items()


def count_missing_ports(service: Service, pod: Pod) -> int | None:
    """Return how many targetPorts a Pod does not declare; None if a container declares no port."""
    if not all(each.ports for each in pod.spec.containers):
        return None
    containers = *pod.spec.containers, *pod.spec.init_containers
    ports = (port for each in containers for port in each.ports)
    declared = {(key, port.protocol) for port in ports for key in (port.name, port.container_port)}
    return sum((port.target_port, port.protocol) not in declared for port in service.spec.ports)


def find_overlooked_pods(
    service: Service, pods: Collection[Pod], services: Collection[Service]
) -> list[Pod]:
    """Return the Pods that fit a Service better than those it selects.

    A Pod must show two of these three signs, because one alone is common, for example after a
    blue-green switch:

    - Its workload has the Service's name.
    - It has the Service's ports, and the selected Pods do not.
    - No Service selects it, while the selected Pods have their own Service or no workload.
    """
    selected = [pod for pod in pods if selects(service, pod)]
    owners = set(map(_workload_of, selected))
    if not selected or service.name in owners:
        return []
    near = [each for each in services if each.namespace == service.namespace]
    have_their_own = owners <= {each.name for each in near}
    are_bare = not any(pod.controller for pod in selected)
    lack_ports = all(count_missing_ports(service, pod) for pod in selected)

    def count_signs(pod: Pod) -> int:
        has_ports = lack_ports and count_missing_ports(service, pod) == 0
        are_others = have_their_own or (are_bare and pod.controller is not None)
        is_left_out = are_others and not any(selects(each, pod) for each in near)
        has_service_name = _workload_of(pod) == service.name
        return [has_service_name, has_ports, is_left_out].count(True)

    return [pod for pod in pods if pod.namespace == service.namespace and count_signs(pod) > 1]


def find_intended_pods(
    service: Service, pods: Collection[Pod], services: Collection[Service]
) -> list[Pod]:
    """Return the Pods that a Service selects or overlooks, or else those that come closest."""
    pods = [pod for pod in pods if pod.status.phase not in {"Succeeded", "Failed"}]
    selected = [pod for pod in pods if selects(service, pod)]
    if selected or not service.spec.selector:
        return selected + find_overlooked_pods(service, pods, services)

    def closeness(pod: Pod) -> tuple[int, ...]:
        missing = service.spec.selector.items() - pod.labels.items()
        is_namesake = pod.name.startswith(service.name)
        is_free = not any(selects(other, pod) for other in services)
        is_near = pod.namespace == service.namespace
        is_plausible = not missing or (is_near and (is_free or is_namesake))
        return is_plausible, is_free, is_namesake, -len(missing)

    best = max(map(closeness, pods), default=(0,))
    has_plausible_pod = best[0]
    return [pod for pod in pods if has_plausible_pod and closeness(pod) == best]


def find_blocking_policies(
    service: Service, pod: Pod, pods: Collection[Pod], policies: NetworkPolicies
) -> tuple[int, list[Culprit]] | None:
    """Return the Service's first port and the fields of policies that keep every client from it.

    The clients are the other workloads. A rule for another namespace or for a range of addresses,
    or any rule where there is no other workload, may be meant for clients that we cannot see.
    """
    if not policies or not service.spec.ports:
        return None
    port = service.spec.ports[0]
    named = (each for container in pod.spec.containers for each in container.ports)
    number = next((e.container_port for e in named if e.name == port.target_port), port.target_port)
    clients = [each for each in pods if _workload_of(each) != _workload_of(pod)]
    if not all(party.status.pod_ip for party in (pod, *clients)):
        return None  # a rule for addresses cannot be judged yet
    rules = [rule for each in policies.selecting(pod, "Ingress") for rule in each.spec.ingress]
    peers = [peer for rule in rules for peer in rule.from_]
    has_outsiders = any(each.ip_block or each.namespace_selector is not None for each in peers)
    if not isinstance(number, int) or has_outsiders or (peers and not clients):
        return None
    stranger = Pod.of(
        {
            "metadata": {"name": "client", "namespace": pod.namespace},
            "status": {"podIP": pod.status.pod_ip},
        }
    )
    decisions = [
        policies.ask_about_two(Party.of(client), Party.of(pod), number, port.protocol)
        for client in clients or [stranger]
    ]
    if any(each.is_allowed for each in decisions):
        return None
    misses = [
        fields
        for client in clients or [stranger]
        for fields in policies.list_near_misses(client, pod, number, port.protocol, pods)
        if fields
    ]
    # Prefer the smallest repair, and then the field that the most clients miss.
    counts = Counter((culprit.object.key, culprit.field) for fields in misses for culprit in fields)
    misses.sort(key=lambda fields: (len(fields), -counts[fields[0].object.key, fields[0].field]))
    if misses:
        return number, misses[0]
    blocking_policy = decisions[0].against[0]
    return number, [Culprit(blocking_policy, "spec.podSelector", "spec")]


def _workload_of(pod: Pod) -> str:
    name = pod.controller.name if pod.controller else pod.name
    return name.removesuffix(f"-{pod.labels.get('pod-template-hash', '')}")
