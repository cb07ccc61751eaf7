"""kube-controller-manager: all controllers in one process, each with its own loop.

A controller is a pure core in `kube.controllers`, and `kube.controllers.registry` lists it. If the
process stops, no data is lost, because it does not store any: after a restart it compares the
desired state with the actual state, and can even continue a half-finished rollout.

Source: kubernetes 1.35, cmd/kube-controller-manager/app/controller_descriptor.go (the names).
Left out: leader election between several managers.
"""

from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Protocol, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.registry import CONTROLLERS, Controller
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.pod_control import PodControl
from k8sedu.kube.sim.component import Listener
from k8sedu.kube.sim.connection import Connection
from k8sedu.kube.sim.worker import BURST, Worker, WorkerContext, frame_of
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

type ControllerFactory = Callable[[ApiServer, EventRecorder], Controller]


def _awaited_kinds(name: str) -> tuple[type[ApiObject], ...]:
    """Return the kinds that a controller waits for. The controller starts when an object of one of
    these kinds exists.
    """
    return CONTROLLERS[name].waits_for if name in CONTROLLERS else ()


def _has_objects(connection: Connection, kinds: tuple[type[ApiObject], ...]) -> bool:
    """Return whether an object of these kinds exists, or True if the API server does not
    respond.
    """
    try:
        return any(connection.storage.all(kind) for kind in kinds)
    except ApiError:
        return True


class ManagerContext(WorkerContext, Protocol):
    """The parts of the cluster that kube-controller-manager uses."""

    @property
    def without(self) -> Collection[str]:
        """The rules of `kube.sim.rules` that are switched off."""
        ...

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return controller name → function that creates it."""
        ...


class ControllerManager:
    """The process that runs the controllers."""

    name = "kube-controller-manager"

    def __init__(self, cluster: ManagerContext) -> None:
        self.cluster = cluster
        self.works = False
        self.workers: dict[str, Worker] = {}
        self._waiting: dict[str, Listener] = {}

    def start(self) -> None:
        """Start every controller, which first lists its objects."""
        self.works = True
        for name, make in self.cluster.controllers().items():
            if _awaited_kinds(name):
                begin = partial(self.begin, name, make)
                self._waiting[name] = self.cluster.listen(
                    name, begin, _awaited_kinds(name), stream(self.cluster.seed, name)
                )
            self.begin(name, make)

    def begin(self, name: str, make: ControllerFactory) -> None:
        """Start a controller if the objects that it waits for exist."""
        if not self.works or name in self.workers:  # a notification for an earlier process
            return
        connection = self.cluster.connect(name)
        kinds = _awaited_kinds(name)
        if kinds and not _has_objects(connection, kinds):
            return
        listener = self._waiting.pop(name, None)
        self.cluster.forget([] if listener is None else [listener])
        server = cast(ApiServer, connection)
        controller = make(server, EventRecorder(server, name))
        control = getattr(controller, "control", None)
        if "expectations" in self.cluster.without and isinstance(control, PodControl):
            control.expectations.timeout_ms = -1  # every expectation has already expired
        if self.cluster.clock_ms is not None and isinstance(control, PodControl):
            control.burst = BURST
        self.workers[name] = Worker(self.cluster, controller.loop, connection)

    def restart(self, name: str) -> None:
        """Restart one controller, if it is running."""
        if name in self.workers:
            self.workers.pop(name).stop()
            self.begin(name, self.cluster.controllers()[name])

    def stop(self) -> None:
        """Stop all controllers."""
        self.works = False
        for worker in self.workers.values():
            worker.stop()
        self.cluster.forget(list(self._waiting.values()))
        self.workers = {}
        self._waiting = {}
        if self.cluster.recording.decisions is not None:
            self.cluster.recording.decisions.clear()

    def sync_caches(self) -> None:
        """Process the pending watch events of every controller."""
        for worker in self.workers.values():
            worker.catch_up()

    def frame(self) -> Frozen:
        """Return the keys in the work queue of each controller."""
        return Frozen(works=self.works, waiting=Frozen(frame_of(self.workers)))
