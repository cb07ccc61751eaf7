"""A cluster in simulated time: API servers on top of etcd, and all other components around them.

Components communicate only through the API server. When one component writes an object, the
components that watch it are notified a few milliseconds later and react. That is enough to
orchestrate a cluster, because each component only compares the desired state with the actual state.

Source: Kubernetes documentation, "Kubernetes Components".
Left out: the cloud controller manager, DNS, and the network between the nodes.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any, ClassVar, cast

import simpy
from simpy.core import StopSimulation

from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.etcd.store.mvcc import Store
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.api.errors import AlreadyExistsError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.reader import PROVISIONER, STANDARD
from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.apiserver.default_roles import system_roles, user_facing_roles
from k8sedu.kube.apiserver.policies import Policies
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.kube.controllers.custom import controller as custom_controller
from k8sedu.kube.controllers.pod_gc import MAX_FINISHED_PODS
from k8sedu.kube.controllers.registry import (
    CONTROLLERS,
    DEFAULT_OBJECT_CONTROLLERS,
    Controller,
    Descriptor,
)
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.sim.accounts import Accounts
from k8sedu.kube.sim.api_servers import API_SERVER, ApiServers
from k8sedu.kube.sim.assumed_provisioners import ASSUMED_PROVISIONERS, AssumedProvisioners
from k8sedu.kube.sim.clients import Clients
from k8sedu.kube.sim.component import Component, ErrorHandler, Listener, Terminal
from k8sedu.kube.sim.component_statuses import component_statuses
from k8sedu.kube.sim.connection import Connection, UnavailableError
from k8sedu.kube.sim.controller_manager import ControllerFactory, ControllerManager
from k8sedu.kube.sim.curl import Curl
from k8sedu.kube.sim.custom.process import CustomController
from k8sedu.kube.sim.customers import Customers, Entrance
from k8sedu.kube.sim.entrance import ClusterEntrance
from k8sedu.kube.sim.etcd import Etcd
from k8sedu.kube.sim.frame_groups import PLACEHOLDERS
from k8sedu.kube.sim.idle_operators import IDLE_OPERATORS, IdleOperators
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.metrics_server import Metrics
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.placeholder_secrets import PlaceholderSecrets
from k8sedu.kube.sim.places import Places
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.kube.sim.recording import Recording
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.sim.start_warnings import start_warnings
from k8sedu.kube.sim.traffic import Traffic
from k8sedu.kube.validation.custom_resources import DEFINITION
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.script_runner import ScriptRunner
from k8sedu.sim.seeds import stream

CUSTOM = "custom-resources"
POD_COLLECTOR = "pod-garbage-collector-controller"
FOR_CUSTOM_KINDS = ("garbage-collector-controller", "namespace-controller")
"""Controllers that delete objects of every kind, including custom resources."""
FOR_ALL_KINDS = (*FOR_CUSTOM_KINDS, "resourcequota-controller")
"""Controllers that handle objects of every kind in a served cluster."""
AGGREGATION = Descriptor("role_aggregation.RoleAggregationController")
AVAILABILITY = Descriptor("api_services.AvailabilityController")
TOKENS = Descriptor("service_accounts.TokensController")
MIRRORING = Descriptor("services.endpointslice_mirroring.EndpointSliceMirroringController")
"""Controllers that run only in served clusters."""
MIN_JOB_TTL_S = 3
"""The shortest TTL of a finished Job in a served cluster. Helm 4 fails if it learns at the same
moment that a hook has finished and that it is gone, and here a deletion takes almost no time.
"""
SERVED_SNAPSHOT_POLICY = SnapshotPolicy(snapshot_count=500, catch_up_entries=100)
"""How often the etcd of a small served cluster truncates its log, and how many entries remain. The
cluster may run for days, and each entry contains whole objects.
"""
API_SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {
        "name": "kubernetes",
        "namespace": "default",
        "labels": {"component": "apiserver", "provider": "kubernetes"},
    },
    "spec": {
        "clusterIP": "10.96.0.1",
        "ports": [{"name": "https", "port": 443, "targetPort": 6443}],
    },
}
"""The Service through which Pods reach the API server; see `Settings.system_objects`."""


class Moment:
    """A SimPy event that only calls a function, and that no process waits for. Creating it takes
    half as long as creating a timeout.
    """

    __slots__ = ("callbacks",)
    _ok = True

    def __init__(self, action: Callable[[simpy.Event], None]) -> None:
        self.callbacks: list[Callable[[simpy.Event], None]] | None = [action]


class Cluster:
    """All components and the clock.

    >>> cluster = Cluster(Settings(nodes=2), Recorder("kube", seed=1, parameters={}), seed=1)
    >>> cluster.run(until_ms=1_000)
    >>> [node.name for node in cluster.connect("kubectl").list("nodes").items], cluster.etcd.leader
    (['node-1', 'node-2'], 'etcd-1')

    The subclasses in `kube.proxy.sim` and `kube.scheduler.sim` have different components and
    additional initial objects.
    """

    CUSTOM_CLASSES: ClassVar[dict[str, type[ApiObject]] | None] = None
    """Classes of custom resources that several clusters share; see `Catalog`."""
    RECORDING: ClassVar[type[Recording]] = Recording
    KUBELETS: ClassVar[type[Kubelets]] = Kubelets
    PROXIES: ClassVar[type[Proxies]] = Proxies
    PROGRAMS: ClassVar[tuple[Callable[[Any], Component], ...]] = (Scheduler, ControllerManager)
    """The programs of the control plane besides the API servers. In this simulation, every cluster
    includes metrics-server.
    """
    terminal: Terminal
    """Where the commands of a script run. Only a cluster with a `KubectlUser` has one."""

    @pause_gc()
    def __init__(
        self,
        settings: Settings,
        recorder: Recorder,
        *,
        seed: int,
        without: Collection[str] = (),
        objects: Mapping[bytes, bytes] | None = None,
        clock_ms: int | None = None,
        certificate: str = "",
        custom_controllers: Any = (),
        capacity: Capacity | None = None,
        observers: tuple[Observer, ...] = (),
        own_nodes: tuple[Node, ...] = (),
    ) -> None:
        self.own_nodes = own_nodes
        """The first nodes, if a manifest describes them."""
        self.capacity = capacity
        """The limits of this cluster, if it has any."""
        self.certificate = certificate
        """The certificate with which clients verify the API server, if it is served."""
        self.clock_ms = clock_ms
        """How far the clocks of external clients are ahead of simulated time; None if there are no
        external clients.
        """
        self.catalog = Catalog(self.CUSTOM_CLASSES)
        """The kinds of objects in this cluster, including custom resources."""
        self.settings = settings
        self.accounts = Accounts()
        self.policies = Policies(
            self.catalog,
            is_served=clock_ms is not None,
            node_warnings=lambda new, old: start_warnings(new, old, self.scenario, settings),
            admit=self.accounts.admit,
        )
        self.env = simpy.Environment(initial_time=0)
        self.without = without
        """The rules of `kube.sim.rules` that are switched off."""
        self.seed = seed
        self._saved_objects = objects or {}
        self._listeners: dict[type[ApiObject], list[Listener]] = {}
        self.places: defaultdict[str, Places] = defaultdict(Places)
        """Component → the places in its work at which a fault or a command is planned."""
        self.scenario = Scenario({}, {})
        """The behavior of containers, as set by lines of the scenario."""
        self.script = ScriptRunner(recorder, lambda: self.now_us)
        self.recording: Recording = self.RECORDING(self, recorder)
        self.recording.attach(observers)
        self.supervisor: ErrorHandler | None = None
        """Restarts parts that fail because of an error in k8sedu. Without it, such an error ends
        the run.
        """
        self.etcd: Etcd | None = self._new_etcd() if settings.etcd_members else None
        self.api_servers: ApiServers = ApiServers(self, settings.apiservers)
        self.curl: Curl = Curl(self)
        self.kubelets: Kubelets = self.KUBELETS(self, fetch=self.curl.fetch)
        self.proxies: Proxies = self.PROXIES(self)
        self.clients: Clients = Clients(self)
        self.traffic: Traffic = Traffic(self)
        self.customers: Customers = Customers(self, self.open_entrance)
        self.metrics: Metrics = Metrics(self)
        self.components: dict[str, Component] = self._create_programs()
        self._start_components(custom_controllers)

    def _create_programs(self) -> dict[str, Component]:
        programs: list[Component] = [*(make(self) for make in self.PROGRAMS), self.metrics]
        return {program.name: program for program in programs}

    def _start_components(self, custom_controllers: Any) -> None:
        """Start all components, and begin the record when they have settled."""
        self.kubelets.start()
        self.create_initial_objects()
        self._add_custom_controllers(custom_controllers)
        seed = self.seed
        self.proxies.start()
        for component in self.components.values():
            component.start()
        self.clients.start()
        self.listen(CUSTOM, self._watch_new_kinds, (self.kind(DEFINITION),), stream(seed, CUSTOM))
        self.settle()
        self.recording.begin()

    def _new_etcd(self) -> Etcd:
        if self.clock_ms is None:
            return Etcd(self, self.settings.etcd_members)
        etcd = Etcd(self, self.settings.etcd_members, policy=SERVED_SNAPSHOT_POLICY)
        etcd.space_snapshots(len(self._saved_objects))
        return etcd

    def create_initial_objects(self) -> None:
        """Create the objects that exist before the run begins: the objects of an earlier cluster,
        or a default StorageClass.
        """
        connection = self.connect(API_SERVER)
        if self._saved_objects:
            self.kubelets.rejoin(self._saved_objects)
            connection.storage.restore(self._saved_objects)
            connection.server.addresses.learn(connection.list(Service).items)
            self.catalog.define(connection.list(self.kind(DEFINITION)).items)
            self.kubelets.sync_caches()  # restoring is not a write, so it notifies no listener
            return
        connection.create(STANDARD, now_ms=0)
        if self.settings.system_objects:
            connection.create(API_SERVICE, now_ms=0)
            roles = self.kind("ClusterRole")
            for role in user_facing_roles():
                connection.create(roles.of(role), now_ms=0)

    def _add_custom_controllers(self, controllers: Any) -> None:
        """Add custom controllers, and define their kinds. If a controller is added twice, the
        second copy gets a name of its own.
        """
        controller_list = custom_controller.controllers_of(controllers)
        definitions = {controller.definition: controller.defined for controller in controller_list}
        for documents in definitions.values():
            self.define_kinds(documents)
        copies: Counter[str] = Counter()
        for controller in controller_list:
            if controller.defined:
                for kind in controller.watches:
                    self.kind(kind)  # fail on a misspelled kind, or the function would never run
            copies[controller.name] += 1
            number = copies[controller.name]
            name = controller.name if number == 1 else f"{controller.name}-{number}"
            self.components[name] = CustomController(self, controller, name)

    def define_kinds(self, documents: Iterable[Mapping[str, Any]]) -> None:
        """Create CustomResourceDefinitions, and the objects that belong to them."""
        connection = self.connect(API_SERVER)
        for document in documents:
            with suppress(AlreadyExistsError):  # the object is left over from an earlier cluster
                connection.create(document, now_ms=self.now_ms)

    def kind(self, name: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        return self.catalog.kind(name, version)

    @property
    def changes_threads(self) -> bool:
        """Whether a different thread may continue the run each time."""
        return self.clock_ms is not None

    def settle(self) -> None:
        """Run the cluster until all components have started."""

    def open_entrance(self, service: str) -> Entrance:
        """Return the path from customers to the Pods of the Service with this key."""
        return ClusterEntrance(self, service)

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return controller name → function that creates it."""
        omitted = () if self.settings.system_objects else DEFAULT_OBJECT_CONTROLLERS
        makers: dict[str, ControllerFactory] = {
            name: descriptor.make for name, descriptor in CONTROLLERS.items() if name not in omitted
        }
        makers["horizontal-pod-autoscaler"] = self._create_autoscaler
        if self.capacity is not None:
            limit = min(self.capacity.finished_pods, MAX_FINISHED_PODS)
            makers[POD_COLLECTOR] = partial(CONTROLLERS[POD_COLLECTOR].make, most_finished=limit)
        if self.clock_ms is not None:
            makers |= self._served_controllers(self.clock_ms)
        for name in FOR_CUSTOM_KINDS if self.clock_ms is None else FOR_ALL_KINDS:
            makers[name] = partial(CONTROLLERS[name].make, more_kinds=self._extra_kinds)
        return makers

    def _served_controllers(self, clock_ms: int) -> dict[str, ControllerFactory]:
        """Return the controllers that only a served cluster has, or that differ there."""
        options: dict[str, dict[str, Any]] = {
            "cronjob-controller": {"clock_ms": clock_ms},
            "ttl-after-finished-controller": {"least_ttl_s": MIN_JOB_TTL_S},
        }
        if self.settings.system_objects:
            options["root-ca-certificate-publisher-controller"] = {"certificate": self.certificate}
        api_options: dict[str, Any] = {
            "kind": self.kind("APIService"),
            "report": self.metrics.follow_api_service,
        }
        makers: dict[str, ControllerFactory] = {
            name: partial(CONTROLLERS[name].make, **arguments)
            for name, arguments in options.items()
        }
        make_aggregator = partial(AGGREGATION.make, built_in=system_roles())
        return {
            **makers,
            "endpointslicemirroring-controller": MIRRORING.make,
            "serviceaccount-token-controller": TOKENS.make,
            "clusterrole-aggregation-controller": make_aggregator,
            "apiservice-availability-controller": partial(AVAILABILITY.make, **api_options),
            ASSUMED_PROVISIONERS: partial(AssumedProvisioners, built_in=PROVISIONER),
            IDLE_OPERATORS: partial(IdleOperators, catalog=self.catalog),
            PLACEHOLDERS: partial(PlaceholderSecrets, catalog=self.catalog),
        }

    def _extra_kinds(self) -> list[type[ApiObject]]:
        """Return the custom resources. A served cluster has objects of all kinds, so it includes
        those without a model.
        """
        return self.catalog.custom() if self.clock_ms is None else self.catalog.without_model()

    def _watch_new_kinds(self) -> None:
        """Restart the controllers that handle all kinds, because a kind was added or removed."""
        manager = self.components.get(ControllerManager.name)
        if isinstance(manager, ControllerManager):
            for name in FOR_ALL_KINDS:
                manager.restart(name)

    def _create_autoscaler(self, server: ApiServer, events: EventRecorder) -> Controller:
        """Create the autoscaler controller, the only one that needs metrics in addition to the API
        server.
        """
        descriptor = CONTROLLERS["horizontal-pod-autoscaler"]
        return descriptor.make(server, events, metrics=self.metrics)

    # -- time --------------------------------------------------------------------------------------

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return int(self.env.now)

    @property
    def now_ms(self) -> int:
        """The simulated time in milliseconds, the unit of the API server and the controllers."""
        return int(self.env.now) // 1_000

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Call `action` after a delay."""

        def run_action(_: simpy.Event) -> None:
            try:
                action()
            except Exception as error:
                if self.supervisor is None:
                    raise
                self.supervisor.failed(error, action)

        self.env.schedule(cast(simpy.Event, Moment(run_action)), delay=delay_us)

    def survives(self, error: Exception, part: str, about: ApiObject | None = None) -> bool:
        """Report a bug in k8sedu, and return whether the cluster can keep running. Only a cluster
        with a supervisor can.

        Args:
            error: the error.
            part: the name of the process or controller in which it was raised.
            about: the object that was being handled.
        """
        if self.supervisor is not None:
            self.supervisor.note(error, part, about)
        return self.supervisor is not None

    @pause_gc()
    def run(self, *, until_ms: int) -> None:
        """Run the simulation up to a time."""
        if until_ms * 1_000 > self.now_us:
            self.env.run(until=until_ms * 1_000)

    def close(self) -> None:
        """End the run. Stop all custom controllers, even if one is waiting for a response."""
        for component in self.components.values():
            if isinstance(component, CustomController):
                component.stop()

    def step(self) -> bool:
        """Process the next event while another one is still being processed. Return False if the
        run should end now; then call `end` as soon as the outer event has been processed.
        """
        try:
            self.env.step()
        except StopSimulation:
            return False
        return True

    def end(self) -> None:
        """End the current run after this event."""
        self.env.timeout(0).callbacks.append(StopSimulation.callback)

    def let_containers(self, said: Scenario) -> None:
        """Set the behavior of containers from now on."""
        behaviors = {**self.scenario.behaviors, **said.behaviors}
        self.scenario = Scenario(behaviors, {**self.scenario.images, **said.images})
        for kubelet in self.kubelets.on.values():
            kubelet.change()

    # -- connections and watches -------------------------------------------------------------------

    def connect(self, name: str, *, node: str = "") -> Connection:
        """Return a new connection to the API server for a component."""
        return Connection(self, name, node=node)

    def api_server_for(self, node: str, name: str) -> tuple[str, ApiServer]:
        """Return the API server with this name, or another one that can be reached from the node or
        the control plane.

        Raises:
            UnavailableError: no API server can be reached.
        """
        if node and not self.kubelets.is_reachable(node):
            raise UnavailableError
        return self.api_servers.choose_server(name)

    def component_statuses(self) -> ApiServer:
        """Return a server with the current health of the control plane."""
        health = {
            name.removeprefix("kube-"): self.components[name].works
            for name in (ControllerManager.name, Scheduler.name)
            if name in self.components
        }
        if self.etcd is None:
            return component_statuses({**health, "etcd-0": True})
        return component_statuses(
            health | {name: self.etcd.works(name) for name in self.etcd.names}
        )

    def storage_on(self, store: Store) -> Storage:
        """Return the storage of an API server, whose data is in this store."""
        return Storage(store)

    @property
    def has_leader(self) -> bool:
        """Whether etcd has a leader, which a linearizable read needs. A single store always counts
        as having one.
        """
        return self.etcd is None or bool(self.etcd.leader)

    @property
    def request_us(self) -> int:
        """The duration of a request to the API server."""
        return self.settings.request_ms * 1_000 + self._commit_us

    @property
    def _commit_us(self) -> int:
        """The additional duration of a write because of slow etcd disks. Watch clients are notified
        only after the write is complete.
        """
        return self.etcd.commit_ms * 1_000 if self.etcd is not None else 0

    def listen(
        self, name: str, hear: Callable[[], None], kinds: Iterable[type[ApiObject]], rng: Random
    ) -> Listener:
        """Call `hear` a few milliseconds after each write of an object of these kinds."""
        listener = Listener(hear, self.watch_delay(name, rng), name)
        for kind in dict.fromkeys(kinds):
            self._listeners.setdefault(kind, []).append(listener)
        return listener

    def watch_delay(self, name: str, rng: Random) -> Callable[[], int]:  # noqa: ARG002 (a subclass uses the name)
        """Return a function that returns the delay of a watch in microseconds. In this class the
        delay is constant.
        """
        delay_us = rng.randint(1_000, max(1_000, self.settings.watch_ms * 1_000))
        return lambda: delay_us

    def forget(self, gone: Collection[Listener]) -> None:
        """Stop notifying these listeners."""
        for listeners in self._listeners.values():
            listeners[:] = [listener for listener in listeners if listener not in gone]

    def announce(self, kind: type[ApiObject]) -> None:
        """Notify the listeners of this kind after a write."""
        for listener in self._listeners.get(kind, ()):
            if not listener.is_told:
                listener.is_told = True
                places = self.places.get(listener.name)
                late_us = places.late_us.get(kind.KIND, 0) if places is not None else 0
                self.later(
                    listener.delay_us() + self._commit_us + late_us,
                    lambda listener=listener: self._notify_listener(listener),  # type: ignore[misc]  # binds the loop's value
                )

    def _notify_listener(self, listener: Listener) -> None:
        listener.is_told = False
        listener.hear()
