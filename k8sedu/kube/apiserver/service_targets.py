"""Diagnoses a Service: the Pods it selects, those that it was probably meant to select, and the
NetworkPolicies that block its clients. A `Culprit` is a field of a manifest that is to blame.
"""

from collections import Counter
from collections.abc import Collection

from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.api.matching.network_policy import NetworkPolicies, Party
from k8sedu.kube.api.objects import Pod, Service


def selects(service: Service, pod: Pod) -> bool:
    """Return whether a Service selects a Pod."""
    required_labels = service.spec.selector.items()
    return (
        bool(required_labels)
        and service.namespace == pod.namespace
        and required_labels <= pod.labels.items()
    )


def count_missing_ports(service: Service, pod: Pod) -> int | None:
    """Return how many targetPorts a Pod does not declare; None if a container declares no port."""
    if not all(container.ports for container in pod.spec.containers):
        return None
    containers = *pod.spec.containers, *pod.spec.init_containers
    ports = (port for container in containers for port in container.ports)
    # A targetPort can refer to a container's port by its name or by its number.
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
    local_services = [
        other_service for other_service in services if other_service.namespace == service.namespace
    ]
    selected_have_service = owners <= {other_service.name for other_service in local_services}
    selected_are_unowned = not any(pod.controller for pod in selected)
    selected_lack_ports = all(count_missing_ports(service, pod) for pod in selected)

    def count_signs(pod: Pod) -> int:
        has_ports = selected_lack_ports and count_missing_ports(service, pod) == 0
        selected_seem_unrelated = selected_have_service or (
            selected_are_unowned and pod.controller is not None
        )
        is_left_out = selected_seem_unrelated and not any(
            selects(other_service, pod) for other_service in local_services
        )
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

    def rank_pod(pod: Pod) -> tuple[int, ...]:
        """Return a key by which the most likely Pod is the greatest; plausibility comes first."""
        missing_labels = service.spec.selector.items() - pod.labels.items()
        has_service_name = pod.name.startswith(service.name)
        has_no_service = not any(selects(other, pod) for other in services)
        is_in_namespace = pod.namespace == service.namespace
        # Either the namespace is wrong, or the labels are, but not both.
        is_plausible = not missing_labels or (
            is_in_namespace and (has_no_service or has_service_name)
        )
        return is_plausible, has_no_service, has_service_name, -len(missing_labels)

    best = max(map(rank_pod, pods), default=(0,))
    has_plausible_pod = best[0]
    return [pod for pod in pods if has_plausible_pod and rank_pod(pod) == best]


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
    container_ports = (
        declared for container in pod.spec.containers for declared in container.ports
    )
    # Resolve a named targetPort. It remains a string if the Pod has no port with that name.
    number = next(
        (
            declared.container_port
            for declared in container_ports
            if declared.name == port.target_port
        ),
        port.target_port,
    )
    clients = [other_pod for other_pod in pods if _workload_of(other_pod) != _workload_of(pod)]
    if not all(party.status.pod_ip for party in (pod, *clients)):
        return None  # a rule for addresses cannot be judged yet
    rules = [rule for policy in policies.selecting(pod, "Ingress") for rule in policy.spec.ingress]
    peers = [peer for rule in rules for peer in rule.from_]
    has_outsiders = any(peer.ip_block or peer.namespace_selector is not None for peer in peers)
    if not isinstance(number, int) or has_outsiders or (peers and not clients):
        return None
    # If there is no other workload, test with a Pod that has no labels.
    example_client = Pod.of(
        {
            "metadata": {"name": "client", "namespace": pod.namespace},
            "status": {"podIP": pod.status.pod_ip},
        }
    )
    decisions = [
        policies.ask_about_two(Party.of(client), Party.of(pod), number, port.protocol)
        for client in clients or [example_client]
    ]
    if any(decision.is_allowed for decision in decisions):
        return None
    # Each near miss lists the fields that would have to change for one rule to allow a client.
    near_misses = [
        fields
        for client in clients or [example_client]
        for fields in policies.list_near_misses(client, pod, number, port.protocol, pods)
        if fields
    ]
    # Prefer the smallest repair, and then the field that the most clients miss.
    counts = Counter(
        (culprit.object.key, culprit.field) for fields in near_misses for culprit in fields
    )
    near_misses.sort(
        key=lambda fields: (len(fields), -counts[fields[0].object.key, fields[0].field])
    )
    if near_misses:
        return number, near_misses[0]
    # There is no rule to repair, as in a default deny, so blame the policy's selector.
    blocking_policy = decisions[0].against[0]
    return number, [Culprit(blocking_policy, "spec.podSelector", "spec")]


def _workload_of(pod: Pod) -> str:
    """Return the name of a Pod's workload, such as `web` for the ReplicaSet `web-5d9c7b`."""
    name = pod.controller.name if pod.controller else pod.name
    return name.removesuffix(f"-{pod.labels.get('pod-template-hash', '')}")
