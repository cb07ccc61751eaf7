"""The cluster of a run: a cluster of `kube.sim` with one Service, its Pods, and the rules of one
mode on every node.

The API server, the kubelets and the EndpointSlice controller come from `kube.sim`. Only the delays
of watches differ, and each node's kernel has the complete rules. A replaced Pod has a new address,
so a node with old rules sends packets to an address that no longer exists.

Left out: the scheduler. The number of a Pod determines its node.
"""

import math
from collections.abc import Callable, Mapping
from contextlib import suppress
from heapq import heappush
from random import Random
from typing import Any, cast

import simpy
from simpy.events import NORMAL, URGENT

from k8sedu.kube.api.errors import AlreadyExistsError
from k8sedu.kube.api.objects import Namespace, ObjectMeta, Pod, Service
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.proxy.packet import Protocol
from k8sedu.kube.proxy.run_objects import EXAMPLE, RunObjects
from k8sedu.kube.proxy.sim.balancer import Chooser
from k8sedu.kube.proxy.sim.clients import Client, OutsideClient
from k8sedu.kube.proxy.sim.entrance import ENTRANCES, BalancerEntrance
from k8sedu.kube.proxy.sim.proxies import ModeProxies, ModeProxy
from k8sedu.kube.proxy.sim.recording import Recording
from k8sedu.kube.proxy.sim.service import (
    GATE,
    make_room,
    parse_pod_number,
    web_pod,
    web_service,
)
from k8sedu.kube.proxy.sim.settings import RunSettings
from k8sedu.kube.sim.cluster import Cluster, Moment
from k8sedu.kube.sim.controller_manager import ControllerFactory, ControllerManager
from k8sedu.kube.sim.customers import Entrance
from k8sedu.kube.sim.nodes import pod_network
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import PROXY_DURATION
from k8sedu.sim.recorder import Recorder

RESERVED_HOSTS = (*range(2, 10), 200)
"""Host numbers in each node's network that the Service's Pods do not use. The first ones belong to
system Pods, and the last one belongs to the client.
"""


class ServiceCluster(Cluster):
    """A cluster with one Service.

    >>> cluster = ServiceCluster(
    ...     RunSettings(pods=2), Recorder("kube.proxy", seed=1, parameters={}), seed=1
    ... )
    >>> [proxy.list_endpoints() for proxy in cluster.nodes.values()][0]
    ('10.244.1.10:8080', '10.244.2.10:8080')
    """

    RECORDING = Recording
    PROXIES = ModeProxies
    PROGRAMS = (ControllerManager,)
    recording: Recording

    def __init__(
        self,
        given: RunSettings,
        recorder: Recorder,
        *,
        seed: int,
        objects: RunObjects = EXAMPLE,
        chooser: Chooser | None = None,
    ) -> None:
        self.given = given
        """The current settings of the run, as opposed to those of the underlying cluster."""
        self.objects = objects
        self.chooser = chooser
        """The user's balancer, if the run has one."""
        default_policy = "Cluster" if given.outside_per_s else ""
        self.service = web_service(
            self.protocol,
            affinity_seconds=given.affinity_seconds,
            internal_policy=given.internal_policy,
            external_policy=given.external_policy or default_policy,
            objects=objects,
        )
        self.next_number = 1
        """The number in the name of the next Pod."""
        self.nodes: dict[str, ModeProxy] = {}
        settings = Settings(
            nodes=given.nodes,
            etcd_members=0,
            duration_ms=given.duration_ms,
            requests_per_s=0,
            request_ms=0,
            start_ms=given.start_ms,
            stop_ms=given.grace_ms,
            job_ms=PROXY_DURATION.most + 1,  # no Pod finishes, however long a fork runs
            list_ms=1,
            proxy_sync_ms=given.min_sync_ms,
            release=given.release,
        )
        nodes = tuple(map(make_room, objects.nodes[: given.nodes]))
        super().__init__(settings, recorder, seed=seed, own_nodes=nodes)
        for proxy in self.nodes.values():
            proxy.program()
        self.client_pods = [Client(self, name) for name in self.nodes]
        for client in self.client_pods:
            self.call_next(client.start)
        if given.outside_per_s:
            self.call_next(OutsideClient(self, next(iter(self.nodes))).start)
        self.event_numbers = self.env._eid
        """SimPy's counter of events, which a checkpoint has to leave out."""
        self._line_number = float(next(self.event_numbers))

    def call_next(self, action: Callable[[], None]) -> None:
        """Call a function before the other events of this instant."""
        self.env.schedule(cast(simpy.Event, Moment(lambda _: action())), URGENT)

    def schedule_line(self, at_us: int, action: Callable[[], None]) -> None:
        """Schedule a line as if the run had not begun yet, so that a resumed run orders the events
        of an instant like a new one. SimPy has no public way to choose an event's number.
        """
        self._line_number = math.nextafter(self._line_number, math.inf)
        entry: Any = (at_us, NORMAL, self._line_number, Moment(lambda _: action()))
        heappush(self.env._queue, entry)

    @property
    def grace_s(self) -> int:
        """The current grace period, rounded up to whole seconds as the API needs it."""
        return max(1, math.ceil(self.given.grace_ms / 1_000))

    def create_initial_objects(self) -> None:
        """Create the Service and its Pods."""
        for kubelet in self.kubelets.on.values():
            kubelet.addresses.owners |= {
                f"{pod_network(kubelet.number)}.{host}": "taken" for host in RESERVED_HOSTS
            }
        if self.service.namespace != "default":
            with suppress(AlreadyExistsError):  # such as kube-system
                self.create(Namespace(metadata=ObjectMeta(name=self.service.namespace)))
        self.create(self.service)
        for name in self.objects.pods[: self.given.pods]:
            self.create_pod(name)
        for _ in range(self.given.pods - len(self.objects.pods)):
            self.create_pod(self.next_name())

    def next_name(self) -> str:
        """Return the name for another Pod."""
        return f"{self.objects.pod_prefix}-{self.next_number}"

    def settle(self) -> None:
        """Run the cluster until every node knows the Service and its Pods."""
        while self.env.peek() <= self.env.now:
            self.env.step()

    def open_entrance(self, service: str) -> Entrance:  # noqa: ARG002 (there is only one Service)
        """Return the path from customers to the Pods."""
        if self.chooser is not None:
            return BalancerEntrance(self, self.chooser)
        return ENTRANCES[self.given.mode](self)

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return the only controller: it updates the Service's EndpointSlice."""
        name = "endpointslice-controller"
        return {name: CONTROLLERS[name].make}

    def watch_delay(self, name: str, rng: Random) -> Callable[[], int]:
        """Return a function that returns a random delay within the configured limits."""
        spans_ms = {
            "endpointslice-controller": self.given.endpoints_delay_ms,
            ModeProxies.name: self.given.watch_delay_ms,
            BalancerEntrance.name: self.given.watch_delay_ms,
        }
        span_ms = spans_ms.get(name.partition("/")[0], (0, 0))
        return lambda: 1_000 * rng.randint(*span_ms) if self.recording.has_begun else 0

    def create(self, api_object: Namespace | Service | Pod) -> Any:
        """Create an object as a user."""
        return self.connect("kubectl").create(api_object, now_ms=self.now_ms)

    def create_pod(self, name: str, number: int = 0) -> None:
        """Create a Pod of the Service on the node that the manifests or its number determine.
        Before the run begins, a new Pod starts immediately.
        """
        node_by_pod = dict(zip(self.objects.pods, self.objects.pod_nodes, strict=False))
        # The Pods of a StatefulSet count from 0, and the first must not use up a number.
        is_first = name in node_by_pod and name.endswith("-0")
        number = number or parse_pod_number(name)
        if not number and not is_first:
            number = self.next_number
        self.next_number = max(self.next_number, number + 1)
        node = node_by_pod.get(name)
        if not node:
            node_names = list(self.kubelets.on)
            node = node_names[(number - 1) % len(node_names)]
        self.create(web_pod(name, node, grace_s=self.grace_s, service=self.service))
        is_ready = self.recording.has_begun or name not in self.objects.unready_pods
        pod = self.open_gate(name, is_open=is_ready)
        kubelet = self.kubelets.on[node]
        if self.recording.has_begun:
            self.kubelets.sync_caches()
            self.recording.record_pod_start(pod, kubelet.addresses.of(pod.metadata.uid))
        else:
            kubelet.adopt(pod)

    def open_gate(self, name: str, *, is_open: bool) -> Pod:
        """Set the readiness gate of a Pod."""
        condition = {"type": GATE, "status": str(is_open)}
        pod: Pod = self.connect("kubectl").patch(
            "pods",
            name,
            {"status": {"conditions": [condition]}},
            namespace=self.service.namespace,
            subresource="status",
        )
        return pod

    def is_up(self, endpoint: str) -> bool:
        """Return whether a Pod responds at an address and port."""
        return self.kubelets.serves(endpoint.rpartition(":")[0])

    def count_in_flight(self, ip: str) -> int:
        """Return the length of the queue at a Pod's address, or 0 if the Pod is gone."""
        kubelet = self.kubelets.on[self.kubelets.node_of(ip)]
        return kubelet.queues.count_in_flight(kubelet.addresses.owners.get(ip, ""))

    @property
    def protocol(self) -> Protocol:
        """The protocol of the Service's port."""
        return "UDP" if self.given.protocol == "UDP" else "TCP"
