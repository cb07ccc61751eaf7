"""A run that records only what is needed to judge a rollout: the Pods, the Deployments and the lost
requests.

With the same seed, the cluster behaves exactly as in a complete run, but the run takes less time.
Its frames contain only these objects, and each change of one adds a frame. Creating an event still
takes the time of a request and uses up a UID, but the event is not stored. Endpoints are not kept
up to date, because no component reads them, and the API server does not validate the status that
components report.

Left out: the invariants, because they need complete frames. Only the runs for films have those.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, ClassVar, cast

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.objects import Deployment, EndpointSlice, Event, Pod, Service
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.bodies import check_same_object
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.storage import Storage, set_resource_version
from k8sedu.kube.apiserver.strategy import new_uid, prepare_for_status_update
from k8sedu.kube.controllers.registry import Controller
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.services.endpoints import EndpointsController
from k8sedu.kube.controllers.services.endpointslice import EndpointSliceController
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, Verb
from k8sedu.kube.sim.controller_manager import ControllerFactory
from k8sedu.kube.sim.kubectl_user import NAME
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.proxies import Proxy
from k8sedu.kube.sim.recording import SILENT, Recording
from k8sedu.trace import Frozen, freeze

RECORDED_KINDS = (Deployment, Pod, Service)
IDLE = (
    "garbage-collector-controller",
    "pod-garbage-collector-controller",
    "taint-eviction-controller",
)
"""Controllers that do not affect a rollout, as long as all nodes work and no owner is deleted.
"""
ALWAYS_RECORDED_STEPS = ("command", "answer")
"""The steps that are always recorded."""
DROPPED = Event()


class BriefRecording(Recording):
    """Counts all steps, but records only commands, their output, and steps that change what frames
    show.
    """

    records_decisions = False

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self._steps_taken = 0
        self._has_changed = False

    @property
    def steps_taken(self) -> int:
        """The number of steps that a complete recording would have by now."""
        return self._steps_taken

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record the write if it has changed an object that frames show."""
        if isinstance(found, RECORDED_KINDS):
            if is_gone:
                self.pictures.drop(found)
            else:
                self.pictures.put(found, self.cluster.now_us)
            self._has_changed = True
        if self.has_begun and not isinstance(found, SILENT):
            self.note(verb, connection.name)

    def synced(self, proxy: Proxy) -> None:  # noqa: ARG002 (an override)
        """Count the step."""
        if self.has_begun:
            self._steps_taken += 1

    def step_of(self, found: ApiObject) -> int:  # noqa: ARG002 (an override)
        """Return -1, because most causes are not recorded."""
        return UNKNOWN_CAUSE

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:
        """Count a step. Record only commands, their output, and steps that have changed the
        frame.
        """
        if not self.has_begun:
            return
        self._steps_taken += 1
        if self._has_changed or kind in ALWAYS_RECORDED_STEPS:
            self._has_changed = False
            details: Frozen = freeze({**detail, "because": because})
            self.recorder.record(self.cluster.now_us, kind, actor, details, self.frame())

    def frame(self) -> Frozen:
        """Return the current state of the objects that are needed to judge a rollout."""
        requests = self.cluster.clients.frame()
        services = {}
        for name in self.pictures.groups["services"]:
            answered, lost = requests.get(name, (0, 0))
            services[name] = Frozen(answered=answered, lost=lost)
        groups = {name: self.pictures.group(name) for name in ("deployments", "pods")}
        return Frozen(**groups, services=Frozen(services))


class WithoutEvents(Connection):
    """A connection that drops events."""

    def create(self, found: Any, **options: Any) -> Any:
        """Like `ApiServer.create`, except for events."""
        if type(found) is dict and found.get("kind") == "Event":
            self.requests += 1
            new_uid(self.server.rng)
            return DROPPED
        return super().create(found, **options)

    def patch(self, kind: Any, name: str, patch: Any, **options: Any) -> Any:
        """Like `ApiServer.patch`, except for events."""
        if kind is Event:
            self.requests += 1
            return DROPPED
        return super().patch(kind, name, patch, **options)


class FirstEndpoints(EndpointsController):
    """Creates the Endpoints of a Service, and does not keep them up to date."""

    def __init__(self, server: ApiServer) -> None:
        super().__init__(server)
        self.loop.informers = (self.selected.services, self.endpoints)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Create missing Endpoints, and delete the Endpoints of a deleted Service."""
        if self.endpoints.cache.get(key) is None or self.selected.services.cache.get(key) is None:
            yield from super().sync(key, now_ms)


class FirstSlices(EndpointSliceController):
    """Creates the first EndpointSlice of a Service, and does not keep it up to date."""

    def __init__(self, server: ApiServer) -> None:
        super().__init__(server)
        self.loop.informers = (self.selected.services, self.slices)


class Trusted(WithoutEvents):
    """A connection whose updates of a status or an EndpointSlice are stored without validation.
    Built-in components derive these objects from ones that the API server has validated.
    """

    def update(self, found: Any, **options: Any) -> Any:
        """Like `ApiServer.update`."""
        if type(found) is not EndpointSlice:
            return super().update(found, **options)
        return self._write(
            "update", lambda server: _store_unvalidated(server, found, lambda new, _: new)
        )

    def update_status(self, found: Any) -> Any:
        """Like `ApiServer.update_status`."""
        return self._write(
            "status", lambda server: _store_unvalidated(server, found, prepare_for_status_update)
        )


def _store_unvalidated[ObjectT: ApiObject](
    server: ApiServer, api_object: ObjectT, merge: Callable[[ObjectT, ObjectT], ObjectT]
) -> ObjectT | None:
    """Replace the stored version of an object with the result of `merge(api_object, stored)`.

    Raises:
        ConflictError: the object has changed since the client read it.
        NotFoundError: the object does not exist.
    """
    cls = type(api_object)
    meta = api_object.metadata
    old = server.get(cls, meta.name, namespace=meta.namespace)
    check_same_object(cls, {"uid": meta.uid, "resourceVersion": meta.resource_version}, old)
    new = merge(api_object, old)
    return old if new == old else server.storage.replace(old, new)


class UnwrittenStorage(Storage):
    """Stores objects without writing them as JSON, because no program reads the data in etcd.

    The value of a key in etcd is an index into a list of objects, which all API servers share.
    """

    def __init__(self, store: Store, objects: list[ApiObject]) -> None:
        super().__init__(store)
        self._objects = objects

    def encode(self, found: ApiObject) -> bytes:
        """Add the object to the list, and return its index."""
        self._objects.append(found)
        return b"%d" % (len(self._objects) - 1)

    def read[ObjectT: ApiObject](self, cls: type[ObjectT], kv: KeyValue) -> ObjectT:  # noqa: ARG002 (an override)
        """Return the object whose index is the value of this key."""
        return cast(ObjectT, set_resource_version(self._objects[int(kv.value)], kv.mod_revision))

    def check(self) -> None:
        """Assert that the store is valid. It has no JSON that could differ from the objects."""
        self.store.check()
        self.hub.check()


class BriefCluster(Cluster):
    """A cluster without events."""

    RECORDING: ClassVar[type[Recording]] = BriefRecording

    def __init__(self, *args: Any, **options: Any) -> None:
        self._objects: list[ApiObject] = []
        super().__init__(*args, **options)

    def storage_on(self, store: Store) -> Storage:
        """Return a storage that does not write objects as JSON."""
        return UnwrittenStorage(store, self._objects)

    def connect(self, name: str, *, node: str = "") -> Connection:
        """Return a new connection to the API server for a component."""
        # Only kubectl's writes need validation.
        connection_class = Connection if name == NAME else Trusted
        return connection_class(self, name, node=node)

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return controller name → function that creates it."""

        def make_endpoints_controller(server: ApiServer, _: EventRecorder) -> Controller:
            return FirstEndpoints(server)

        return {**super().controllers(), "endpoints-controller": make_endpoints_controller}


class BriefRun(LiveCluster):
    """A run of a `BriefCluster`.

    >>> from k8sedu.kube.sim.settings import Settings
    >>> lines, settings = ["at 1s create deployment web --image=web:1"], Settings(nodes=2)
    >>> whole, brief = LiveCluster(settings, seed=0), BriefRun(settings, seed=0)
    >>> for live in (whole, brief):
    ...     live.go_on(lines, until_us=10_000_000)
    >>> whole.trace()[-1].frame.pods == brief.trace()[-1].frame.pods
    True
    """

    CLUSTER = BriefCluster


class RolloutCluster(BriefCluster):
    """A cluster with only the controllers that a rollout needs. If no client sends requests,
    EndpointSlices are not kept up to date, and their updates do not count as steps.
    """

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return controller name → function that creates it."""
        makers = {name: make for name, make in super().controllers().items() if name not in IDLE}
        if not self.settings.requests_per_s:
            makers["endpointslice-controller"] = lambda server, _: FirstSlices(server)
        return makers


class RolloutRun(BriefRun):
    """A run in which Deployments are created and updated, and nothing else happens."""

    CLUSTER = RolloutCluster


class FilmedCluster(BriefCluster):
    """A cluster without events that records every step, and checks the invariants."""

    RECORDING = Recording


class FilmedRun(BriefRun):
    """A run for the animation. Its steps differ from those of a complete run only in events and
    resource versions, which that film does not show.
    """

    CLUSTER = FilmedCluster


class FilmedRolloutCluster(RolloutCluster):
    """A rollout's cluster that records every step, and checks the invariants."""

    RECORDING = Recording


class FilmedRolloutRun(RolloutRun):
    """Like `FilmedRun`, for a rollout during which clients send requests."""

    CLUSTER = FilmedRolloutCluster
