"""A cluster that has only what a run needs, so that the run takes milliseconds.

A search tries thousands of runs. There is one API server with a store that responds at once, and
three nodes on which every Pod works (`small_nodes`). A controller of Kubernetes starts when the
first object of its kind is written, and the garbage collector watches only such kinds. So a
Deployment gets its Pods, and a claim its volume, but a run without them does not pay for that.

Left out: etcd, kube-proxy, metrics, and the events of the controllers of Kubernetes.
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from random import Random
from typing import Any, ClassVar, cast

from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.objects import Deployment, Pod, ReplicaSet, StorageClass
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.reader import STANDARD
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.kube.controllers.garbage import GarbageCollector
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.sim.brief import BriefCluster, WithoutEvents
from k8sedu.kube.sim.connection import Connection, Verb
from k8sedu.kube.sim.controller_manager import ControllerFactory, ControllerManager
from k8sedu.kube.sim.custom.small_nodes import NODES, SmallNodes
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.kube.sim.recording import Recording
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.validation.custom_resources import DEFINITION
from k8sedu.trace import Frozen, freeze

COLLECTOR = "garbage-collector-controller"
SMALL = Settings(nodes=len(NODES), etcd_members=0, requests_per_s=0)
"""The settings of a small cluster."""
DEFAULT = Namespace.of({"metadata": {"name": "default"}, "status": {"phase": "Active"}})
INITIAL = (DEFAULT, *NODES, StorageClass.of({**STANDARD, "volumeBindingMode": "Immediate"}))
"""The objects that exist when a small cluster starts."""
NEEDED_FOR: Mapping[str, tuple[type[ApiObject], ...]] = {
    **{name: listed.waits_for for name, listed in CONTROLLERS.items()},
    "deployment-controller": (Deployment,),
    "replicaset-controller": (ReplicaSet,),
    "namespace-controller": (Namespace,),
}
"""Controller → the kinds whose first object starts it."""


class NoProxies(Proxies):
    """The kube-proxies of a cluster without requests."""

    def start(self) -> None:
        """Start nothing."""


class SmallRecording(Recording):
    """A recording that passes each write of a Pod on to the nodes, which have no watch."""

    def begin(self) -> None:
        """Record the first step, whose frame has the nodes."""
        if self.recorder.frames:
            for node in NODES:
                self.pictures.put(node, 0)
        super().begin()

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record that a component has written or removed an object."""
        if isinstance(found, Pod):
            nodes = cast(SmallNodes, self.cluster.kubelets)
            nodes.see(found, is_new=verb == "create", is_gone=is_gone)
        super().wrote(connection, verb, found, is_gone=is_gone)

    def frame(self) -> Frozen:
        """Return the state of the cluster. Films expect a scheduler, whose work the nodes do."""
        frame = super().frame()
        scheduler = {"kube-scheduler": Frozen(works=True, waiting=Frozen())}
        return frame.evolve(components=Frozen({**frame.components, **scheduler}))


class SmallCluster(BriefCluster):
    """A cluster that starts its controllers when they are needed."""

    CUSTOM_CLASSES: ClassVar[dict[str, type[ApiObject]]] = {}
    PROGRAMS = (ControllerManager,)
    PROXIES = NoProxies
    KUBELETS = SmallNodes
    RECORDING: ClassVar[Any] = SmallRecording

    def __init__(self, *arguments: Any, **options: Any) -> None:
        self._written_kinds: dict[type[ApiObject], None] = {}
        """The kinds of which an object has been written."""
        self._collector: GarbageCollector | None = None
        self._makers: dict[str, ControllerFactory] = {COLLECTOR: self._new_collector}
        super().__init__(*arguments, **options)

    def storage_on(self, store: Store) -> Storage:
        """Return the storage of the API server, with the initial objects. Resource versions are
        arbitrary, so they depend on the seed.
        """
        storage = super().storage_on(store)
        if storage.get(Namespace, "", DEFAULT.name) is None:
            for api_object in INITIAL:
                storage.create(api_object)
            storage.restore({b"/seed/%d" % number: b"" for number in range(self.seed % 10)})
        return storage

    def create_initial_objects(self) -> None:
        """Create nothing."""

    def define_kinds(self, documents: Iterable[Mapping[str, Any]]) -> None:
        """Create CustomResourceDefinitions, and the objects that belong to them. All runs share one
        validation of each definition.
        """
        storage = self.connect(COLLECTOR).storage
        for document in documents:
            if document.get("kind") == DEFINITION:
                definition = _establish_definition(freeze(document))
                storage.create(definition)
                self.catalog.define(storage.all(type(definition)))
            else:
                super().define_kinds([document])

    def connect(self, name: str, *, node: str = "") -> Connection:
        """Return a new connection to the API server for a component."""
        connection_class = WithoutEvents if name in CONTROLLERS else Connection
        return connection_class(self, name, node=node)

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return the controllers that have been needed so far."""
        return self._makers

    def _new_collector(self, server: ApiServer, _: EventRecorder) -> GarbageCollector:
        self._collector = GarbageCollector(server, kinds=self._written_kinds)
        return self._collector

    def announce(self, kind: type[ApiObject]) -> None:
        """Notify the listeners of this kind after a write."""
        if kind not in self._written_kinds and kind.IS_STORED:
            self._written_kinds[kind] = None
            self._start_controllers_for(kind)
        super().announce(kind)

    def _start_controllers_for(self, kind: type[ApiObject]) -> None:
        """Let the controllers of Kubernetes handle a kind from now on."""
        manager = cast(ControllerManager, self.components[ControllerManager.name])
        if manager.works and self._collector is not None:
            manager.workers[COLLECTOR].add(self._collector.informer(kind))
        for name, kinds in NEEDED_FOR.items():
            if kind in kinds and name not in self._makers:
                self._makers[name] = CONTROLLERS[name].make
                manager.begin(name, self._makers[name])


@lru_cache(maxsize=64)
def _establish_definition(definition: Frozen) -> ApiObject:
    """Return a CustomResourceDefinition as an API server stores it."""
    stored: ApiObject = ApiServer(Random(repr(definition)), kinds=Catalog()).create(
        definition, now_ms=0
    )
    return stored


class SmallRun(LiveCluster):
    """A run of a `SmallCluster`."""

    CLUSTER = SmallCluster
