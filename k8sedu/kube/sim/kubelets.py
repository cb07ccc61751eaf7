"""All kubelets of a cluster. They share one informer, since each one only handles the Pods of its
own node.

Source: Kubernetes documentation, "Nodes" (heartbeats); for how a kubelet manages a Pod, see
`kube.kubelet`.
"""

import json
from collections.abc import Mapping
from random import Random
from typing import Any, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.kinds import registry_key
from k8sedu.kube.api.objects import Lease, Node, Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.kubelet.server import Fetch
from k8sedu.kube.sim.disks import Disks
from k8sedu.kube.sim.kubelet import Kubelet, KubeletContext
from k8sedu.kube.sim.node_status import LEASES
from k8sedu.kube.sim.nodes import (
    complete_user_node,
    detailed_node_document,
    node_document,
    pod_network,
)
from k8sedu.kube.sim.settings import MAX_NODES
from k8sedu.kube.sim.worker import RETRY_US
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.sharing import Shared


class Kubelets:
    """The nodes of a cluster, by name.

    Args:
        cluster: the time, the API server, and the behavior of containers.
        fetch: the function that runs `curl` in a container.
    """

    name = "kubelet"

    def __init__(self, cluster: KubeletContext, *, fetch: Fetch) -> None:
        self.cluster = cluster
        self.fetch = fetch
        self.works = True
        self.on: dict[str, Kubelet] = {}
        """Node → its kubelet."""
        self._by_network: dict[str, str] = {}
        self.disks = Disks(cluster, lambda node: self.on[node].renew())
        self.pods: Informer[Pod] = self._create_pod_informer()
        self._frame = Shared(self._build_frame)

    def _create_pod_informer(self) -> Informer[Pod]:
        server: Any = self.cluster.connect(self.name)
        informer = Informer(
            cast(ApiServer, server),
            Pod,
            indexes={"node": lambda pod: [pod.spec.node_name] if pod.spec.node_name else []},
        )
        informer.handlers.append(self._on_pod_change)
        return informer

    def start(self) -> None:
        """Start every kubelet, which registers its node."""
        manifest_nodes = self.cluster.own_nodes
        for number, node in enumerate(manifest_nodes, start=1):
            self.join(node.name, number, complete_user_node(node, number))
        for number in range(len(manifest_nodes) + 1, self.cluster.settings.nodes + 1):
            self.join(self.node_name(number), number)
        self.cluster.listen(
            self.name, self.sync_caches, (Pod,), stream(self.cluster.seed, self.name)
        )
        self.disks.start()
        self.sync_caches()

    def node_name(self, number: int) -> str:
        """Return the name of one of the nodes with which the cluster starts."""
        return f"node-{number}"

    def rejoin(self, objects: Mapping[bytes, bytes]) -> None:
        """Add the additional nodes among the stored objects of an earlier cluster, because their
        Pods are still there. A node without a lease never had a kubelet.
        """
        number_by_cidr = {
            f"{pod_network(number)}.0/24": number for number in range(1, MAX_NODES + 1)
        }
        for key, value in objects.items():
            name = key.rpartition(b"/")[2].decode()
            if key != registry_key(Node, "", name).encode() or name in self.on:
                continue
            if registry_key(Lease, LEASES, name).encode() in objects:
                used_numbers = {kubelet.number for kubelet in self.on.values()}
                number = number_by_cidr.get(json.loads(value).get("spec", {}).get("podCIDR"))
                if number is None or number in used_numbers:
                    number = max(used_numbers) + 1
                self.join(name, number)

    def join(self, name: str, number: int, document: Mapping[str, Any] | None = None) -> Node:
        """Add a new node. By default, it is identical to the others."""
        kubelet = Kubelet(self.cluster, name, number, disks=self.disks, fetch=self.fetch)
        self.on[name] = kubelet
        self._by_network[pod_network(number)] = name
        describe = (
            detailed_node_document if self.cluster.settings.has_detailed_nodes else node_document
        )
        node = kubelet.register(document or describe(name, number))
        self._start_heartbeats(kubelet, stream(self.cluster.seed, name))
        return node

    def register(self, name: str) -> None:
        """Register a new node in a running cluster. Its kubelet retries until the API server has
        stored the node.
        """
        number = 1 + max((kubelet.number for kubelet in self.on.values()), default=0)

        def attempt() -> None:
            try:
                self.join(name, number)
            except ApiError:
                self.cluster.later(RETRY_US, attempt)

        attempt()

    def _start_heartbeats(self, kubelet: Kubelet, rng: Random) -> None:
        """Send heartbeats periodically, each kubelet at its own time."""
        interval_ms = self.cluster.settings.heartbeat_ms

        def send_heartbeat() -> None:
            kubelet.renew()
            self.cluster.later(interval_ms * 1_000, send_heartbeat)

        self.cluster.later(rng.randrange(interval_ms) * 1_000, send_heartbeat)

    def stop(self) -> None:
        """Stop all kubelets. The module `faults` can also stop a single kubelet."""
        self.works = False

    def sync_caches(self) -> None:
        """Process changes of Pods."""
        try:
            self.pods.run(now_ms=self.cluster.now_ms)
        except ApiError:
            self.cluster.later(RETRY_US, self.sync_caches)

    def _on_pod_change(self, change: Change[Pod]) -> None:
        kubelet = self.on.get(change.object.spec.node_name)
        if kubelet is None:
            return
        if change.new is None:
            kubelet.forget(change.object)
        else:
            kubelet.handle_pod(change.new)

    def catch_up(self, name: str) -> None:
        """Process all Pods on the node of a restarted or reconnected kubelet."""
        kubelet = self.on[name]
        bound_pods = {pod.metadata.uid: pod for pod in self.pods.cache.by("node", name)}
        removed_uids = [
            uid
            for uid in kubelet.workers.workers
            if uid not in bound_pods and uid not in kubelet.static.uids
        ]
        for uid in removed_uids:
            kubelet.forget(kubelet.pods[uid])
        for pod in bound_pods.values():
            kubelet.handle_pod(pod)

    def is_reachable(self, node: str) -> bool:
        """Return whether this node can reach the control plane."""
        return node not in self.on or (self.on[node].has_power and self.on[node].is_reachable)

    def serves(self, ip: str, port: int = 0) -> bool:
        """Return whether a container responds at this address, and at this port if one is given."""
        kubelet = self.on.get(self.node_of(ip))
        return kubelet is not None and kubelet.serves(ip, port)

    def pod_at(self, ip: str) -> Pod | None:
        """Return the Pod with this address."""
        kubelet = self.on.get(self.node_of(ip))
        if kubelet is None:
            return None
        return kubelet.pods.get(kubelet.addresses.owners.get(ip, ""))

    def node_of(self, ip: str) -> str:
        """Return the node whose network contains a Pod's address, or an empty string if there is
        none.
        """
        return self._by_network.get(ip.rpartition(".")[0], "")

    def frame(self) -> Frozen:
        """Return the actual state of every node."""
        return self._frame.get("", tuple([kubelet.version for kubelet in self.on.values()]))

    def _build_frame(self, _: tuple[Any, ...]) -> Frozen:
        return Frozen({name: kubelet.frame() for name, kubelet in self.on.items()})
