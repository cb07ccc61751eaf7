"""What the rules at the customers' entrance say about a Service, as values for a report."""

from k8sedu.kube.customers.records import ChoiceRule, RulesRow
from k8sedu.kube.proxy.ports import ServicePort
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.kube.sim.routing import delivery_failure, entry_node


def read_rules(kubelets: Kubelets, proxies: Proxies, service: str) -> RulesRow:
    """Return what the first working node knows about the Service with this key."""
    node = entry_node(kubelets)
    if node not in proxies.on:
        return RulesRow(node)
    proxy = proxies.on[node]
    ports = (
        port for name, port in proxy.tracker.ports.items() if "/".join(name.service) == service
    )
    port = next(ports, None)
    if port is None:
        return RulesRow(node, holdup=proxy.holdup)
    backends = proxy.tracker.backends.get(port.name, ())
    pods = (
        kubelets.pod_at(backend.ip)
        for backend in backends
        if backend.is_ready
        if not delivery_failure(kubelets, backend.ip, backend.port, source=node)
    )
    names = tuple(sorted(pod.name for pod in pods if pod is not None))
    return RulesRow(node, names, _find_choice_rule(port), proxy.holdup)


def _find_choice_rule(port: ServicePort) -> ChoiceRule:
    if port.affinity_seconds:
        return "affinity"
    if port.node_port and port.is_external_local:
        return "externalTrafficPolicy"
    if not port.node_port and port.is_internal_local:
        return "internalTrafficPolicy"
    return "topology" if port.hints or port.traffic_distribution else ""
