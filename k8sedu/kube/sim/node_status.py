"""A kubelet's reports about its node: it registers the node, then renews its lease and updates its
status.

Source: Kubernetes documentation, "Nodes" (heartbeats); kubernetes 1.35,
pkg/kubelet/kubelet_node_status.go and staging/src/k8s.io/component-helpers/apimachinery/lease.
"""

from collections.abc import Collection, Mapping
from typing import Any, cast

from k8sedu.kube.api import times
from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.objects import Lease, Node
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection
from k8sedu.kube.sim.nodes import EVENTS, refresh_node_status, set_volumes_in_use

LEASES = "kube-node-lease"
LEASE_S = 40


class NodeStatusReporter:
    """Reports the state of one node.

    Args:
        cluster: the time and the steps of the run.
        connection: the kubelet's connection to the API server.
        name: the name of the node.
    """

    def __init__(self, cluster: ComponentContext, connection: Connection, name: str) -> None:
        self.cluster = cluster
        self.connection = connection
        self.name = name
        self.events = EventRecorder(cast(ApiServer, connection), "kubelet")

    def register(self, document: Mapping[str, Any]) -> Node:
        """Create the node and its lease."""
        now_ms = self.cluster.now_ms
        node: Node = self.connection.create(document, now_ms=now_ms)
        self._create_lease(now_ms)
        return node

    def _create_lease(self, now_ms: int) -> None:
        lease = {
            "apiVersion": Lease.API_VERSION,
            "kind": Lease.KIND,
            "metadata": {"name": self.name, "namespace": LEASES},
            "spec": {
                "holderIdentity": self.name,
                "leaseDurationSeconds": LEASE_S,
                "renewTime": times.to_micro_text(now_ms),
            },
        }
        self.connection.create(lease, now_ms=now_ms)

    def _renew_lease(self, now_ms: int) -> None:
        """Renew the lease. If it was deleted and the node still exists, create it again."""
        try:
            lease = self.connection.get(Lease, self.name, namespace=LEASES)
        except NotFoundError:
            self.connection.get(Node, self.name)
            self._create_lease(now_ms)
        else:
            spec = lease.spec.evolve(renew_time=times.to_micro_text(now_ms))
            self.connection.update(lease.evolve(spec=spec))

    def renew(self, conditions: tuple[str, ...], volumes: tuple[str, ...]) -> None:
        """Renew the lease, and write the node's status if it has changed.

        Args:
            conditions: the pressure conditions that currently apply to the node.
            volumes: the attached volumes that its Pods have mounted.
        """
        now_ms = self.cluster.now_ms
        try:
            self._renew_lease(now_ms)
            node = self.connection.get(Node, self.name)
            current = set_volumes_in_use(
                refresh_node_status(node, conditions, now_ms=now_ms), volumes
            )
            if current is not node:
                self.connection.because = self.cluster.recording.fault_of(self.name, UNKNOWN_CAUSE)
                self.connection.update_status(current)
        except ApiError:
            return

    def write_events(self, before: Collection[str], conditions: Collection[str]) -> None:
        """Write the events of conditions that have changed."""
        node = Node.of({"metadata": {"name": self.name, "uid": self.name}})
        changed = set(before) ^ set(conditions)
        for condition in sorted(EVENTS.keys() & changed):
            has_begun = condition in conditions
            for kind, reason, message in EVENTS[condition][has_begun]:
                text = message.format(self.name)
                now_ms = self.cluster.now_ms
                self.events.write(node, reason, text, type=kind, now_ms=now_ms)
