"""How customers reach the Pods of a cluster: through the rules of the first working node.

All customers have one address, as they do behind a proxy. They use the Service's node port if it
has one, and otherwise its cluster IP, like a proxy that runs on that node.

A customer is *refused* if a kernel answers that nothing is there: the Service has no endpoints, or
the port is closed. A packet to a dead node, or to an address without a Pod, gets no answer at all.

Left out: NetworkPolicies, and all ports of a Service but the first.
"""

from typing import Any

from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.objects import Service
from k8sedu.kube.controllers.runtime.informers import Change
from k8sedu.kube.customers.records import ENTRY_LOST, NO_SERVICE, NOT_LISTENING, RulesRow
from k8sedu.kube.customers.snapshots import Way
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.example_service import OUTSIDE
from k8sedu.kube.proxy.routes import Destination
from k8sedu.kube.sim.clients import ClientContext
from k8sedu.kube.sim.customers import ACTOR, Link
from k8sedu.kube.sim.entrance_rules import read_rules
from k8sedu.kube.sim.kubelet import Kubelet
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.kube.sim.routing import NO_NODE, apply_rules, entry_node, link_failure
from k8sedu.language import Words
from k8sedu.sim.outcomes import waiting
from k8sedu.sim.script_runner import RunningLine
from k8sedu.sim.seeds import stream
from k8sedu.trace.script import Outcome

REASONS = {
    "no_service": Words(
        "there is no Service {service}, so its customers are refused",
        "Service {service} 不存在，所以它的顾客都被拒绝",
    ),
    "headless": Words(
        "the Service {service} is headless, and customers need a cluster IP",
        "{service} 是无头服务，而顾客需要集群 IP",
    ),
    "external_name": Words(
        "the Service {service} is only a DNS name, and customers need a cluster IP",
        "Service {service} 只是一个 DNS 名称，而顾客需要集群 IP",
    ),
}
"""Why a line `customers to` has no Service to call."""


class ClusterEntrance:
    """The path from the customers to the Pods of one Service. The state of a link is the node at
    which it enters, and the node of its Pod.
    """

    def __init__(self, cluster: ClientContext, key: str) -> None:
        self._cluster = cluster
        self._key = key
        self._choices = stream(cluster.seed, ACTOR, key, "kernel")
        self._service: Service | None = None
        """The latest version that had a cluster IP. Stale rules can outlive the Service."""
        self._exists = False
        self._learn_service(read_service(cluster, key))
        cluster.proxies.informers[0].handlers.append(self._follow_service)

    def _follow_service(self, change: Change[Any]) -> None:
        if change.object.key == self._key:
            self._learn_service(change.new)

    def _learn_service(self, service: Service | None) -> None:
        self._exists = not find_obstacle(service)
        if self._exists:
            self._service = service

    def connect(self) -> Link:
        """Open a connection."""
        if self._service is None:
            return Link(failure=NO_SERVICE, is_refused=True)
        kubelets = self._cluster.kubelets
        node = entry_node(kubelets)
        if not node or not kubelets.on[node].is_reachable:
            return Link(failure=ENTRY_LOST)
        port = self._service.spec.ports[0]
        decision = apply_rules(
            self._cluster.proxies.proxy(node),
            self._find_destination(self._service, node),
            client_node=NO_NODE if port.node_port else node,
            client_ip=OUTSIDE,
            rng=self._choices,
        )
        if decision.endpoint is not None:
            return self._dial_endpoint(decision.endpoint, node)
        if decision.failure != "no rule":
            return Link(failure=decision.failure, is_refused=decision.failure == "no endpoints")
        if not self._exists:
            return Link(failure=NO_SERVICE, is_refused=True)
        # Without a rule, a node port is a closed port of the node, and a cluster IP leads nowhere.
        return Link(failure="no rule", is_refused=bool(port.node_port))

    def _find_destination(self, service: Service, node: str) -> Destination:
        port = service.spec.ports[0]
        if port.node_port:
            return node_ip(self._cluster.kubelets.on[node].number), port.node_port, port.protocol
        return service.spec.cluster_ip, port.port, port.protocol

    def _dial_endpoint(self, endpoint: Backend, source: str) -> Link:
        """Connect from a node to an endpoint, whose Pod may be gone by now."""
        kubelets = self._cluster.kubelets
        kubelet = kubelets.on.get(kubelets.node_of(endpoint.ip) or endpoint.node_name)
        if kubelet is None:
            return Link(failure="no pod")
        uid, name = self._find_pod(kubelet, endpoint.ip)
        if failure := link_failure(kubelets, source=source, target=kubelet.name):
            return Link(name, failure=failure)
        worker = kubelet.workers.workers.get(uid)
        # A Pod's address belongs to its sandbox, which stays while a container restarts.
        if worker is None or worker.runtime.seen.needs_sandbox:
            return Link(name, failure="no pod", is_refused=endpoint.ip == node_ip(kubelet.number))
        queue = kubelet.queues.find_queue(uid, endpoint.port)
        if queue is None:
            return Link(name, failure="port closed", is_refused=True)
        if not queue.is_open:
            return Link(name, failure=NOT_LISTENING, is_refused=True, refusal=queue.refusal)
        return Link(name, queue, state=(source, kubelet.name))

    def _find_pod(self, kubelet: Kubelet, ip: str) -> tuple[str, str]:
        """Return the UID of the Pod at an address if it still has it, and the Pod's name."""
        if ip in kubelet.pod_names:
            return kubelet.addresses.owners.get(ip, ""), kubelet.pod_names[ip]
        # The Pods in the node's own network all have the node's address.
        assert self._service is not None
        selector = self._service.spec.selector.items()
        for uid, pod in reversed(kubelet.pods.items()):
            is_selected = (
                pod.namespace == self._service.namespace and selector <= pod.labels.items()
            )
            if is_selected and pod.spec.host_network:
                return uid, pod.name
        return "", ""

    def read_rules(self) -> RulesRow:
        """Return what the first working node knows about the Service."""
        return read_rules(self._cluster.kubelets, self._cluster.proxies, self._key)

    def read_way(self) -> Way:
        """Return where the rules of the first working node lead."""
        rules = self.read_rules()
        proxy = self._cluster.proxies.on.get(rules.node)
        if proxy is None or self._service is None:
            return Way(rules.node, ())
        route = proxy.routes.to.get(self._find_destination(self._service, rules.node))
        # For the cluster IP, `outside` is the same as `inside`.
        endpoints = () if route is None else tuple(backend.text for backend in route.outside)
        return Way(rules.node, endpoints, rules.choice_rule)

    def find_break(self, link: Link) -> str:
        """Return why packets no longer get through on a connection, or "" if they do."""
        source, target = link.state
        kubelets = self._cluster.kubelets
        if failure := link_failure(kubelets, source=NO_NODE, target=target):
            return failure
        return "" if kubelets.is_reachable(source) else ENTRY_LOST

    def can_reuse(self, link: Link) -> bool:  # noqa: ARG002 (rules apply only to new connections)
        """Return whether the next request can take an open connection."""
        return True

    def close(self, link: Link) -> None:
        """Do nothing, because a cluster's rules keep no record of connections."""


# -- the Service -----------------------------------------------------------------------------------


def read_service(cluster: ClientContext, key: str) -> Service | None:
    """Return a Service. It may have been created in this instant, so no cache has it yet."""
    namespace, _, name = key.partition("/")
    try:
        return cluster.connect(ACTOR).server.get(Service, name, namespace=namespace)
    except NotFoundError:
        return None
    except ApiError:
        service: Service | None = cluster.proxies.informers[0].cache.get(key)
        return service


def find_obstacle(service: Service | None) -> str:
    """Return why customers cannot call a Service, as a key of `REASONS`, or "" if they can. The API
    server accepts a Service without a port only if it has no cluster IP.
    """
    if service is None:
        return "no_service"
    if service.spec.type == "ExternalName":
        return "external_name"
    return "headless" if service.spec.cluster_ip == "None" else ""


def await_service(cluster: ClientContext, key: str, line: RunningLine) -> Outcome:
    """Let a line wait until customers can call its Service, which does not exist now."""
    is_waiting = True

    def settle_line(change: Change[Any]) -> None:
        nonlocal is_waiting
        if is_waiting and change.object.key == key:
            obstacle = find_obstacle(change.new)
            is_waiting = bool(obstacle)
            line.settle(waiting(obstacle) if obstacle else Outcome())

    cluster.proxies.informers[0].handlers.append(settle_line)
    return waiting("no_service")
