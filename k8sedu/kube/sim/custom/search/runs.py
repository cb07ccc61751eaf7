"""One run of the search, with all data that is needed to judge it.

The run is a list of lines, as in a scenario: commands of a person, and faults at certain places in
the controller's work. The same lines run in the small cluster, where the search tries thousands of
them, and in a whole cluster, where the finding becomes a film.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import nullcontext
from functools import lru_cache
from typing import Any, ClassVar, NamedTuple, Protocol

from k8sedu.host.endless_loops import Watchdog
from k8sedu.kube.api.objects import Event, Lease
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, Verb
from k8sedu.kube.sim.custom.small_cluster import SMALL, SmallCluster, SmallRecording
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.places import Moment
from k8sedu.kube.sim.recording import Recording
from k8sedu.kube.sim.settings import Settings
from k8sedu.sim.faults import Fault
from k8sedu.trace import Step, Trace

MAX_CONTROLLER_WRITES = 150
"""The number of writes after which a controller counts as an endless loop."""
MAX_CONTROLLER_REQUESTS = 1_000
"""The same limit for all of its requests."""
SETTLING_TIME_US = 30_000_000
"""How long a run continues after its last line. This gives the controller enough time to retry.
"""


class EndlessError(BaseException):
    """Ends a run whose controller does not stop writing. `except Exception` does not catch it."""


class Write(NamedTuple):
    """One write, with the new version of the object."""

    step: int
    """The index of the step that recorded the write."""
    time_us: int
    actor: str
    verb: Verb
    object: ApiObject
    is_gone: bool


class Ledger(Recording):
    """A recording that also keeps the objects."""

    watched: str = ""
    """The name of the controller whose writes are limited."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.writes: list[Write] = []
        self._writes_left = MAX_CONTROLLER_WRITES
        self.watchdog: Watchdog | None = None

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:
        """Record a step, unless the function had to be stopped."""
        if self.watchdog is not None and self.watchdog.line:
            raise EndlessError
        super().note(kind, actor, because=because, **detail)

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record that a component has written or removed an object."""
        super().wrote(connection, verb, found, is_gone=is_gone)
        if not self.has_begun or isinstance(found, Event | Lease):
            return
        step = self.steps_taken - 1
        now_us = self.cluster.now_us
        self.writes.append(
            Write(
                step,
                time_us=now_us,
                actor=connection.name,
                verb=verb,
                object=found,
                is_gone=is_gone,
            )
        )
        if connection.name == self.watched:
            self._writes_left -= 1
            if not self._writes_left:
                raise EndlessError


class SmallLedger(Ledger, SmallRecording):
    """The ledger of a small cluster."""


class SmallLedgerCluster(SmallCluster):
    """A small cluster that keeps all written objects."""

    RECORDING = SmallLedger


class WholeLedgerCluster(Cluster):
    """A whole cluster that keeps all written objects."""

    RECORDING = Ledger


class SearchRun(LiveCluster):
    """A run whose class determines its settings."""

    SETTINGS: ClassVar[Settings]


class SmallRun(SearchRun):
    """A run that takes milliseconds."""

    CLUSTER: ClassVar[type[Cluster]] = SmallLedgerCluster
    SETTINGS = SMALL


class WholeRun(SearchRun):
    """A run with nodes, etcd and all controllers, for a film."""

    CLUSTER: ClassVar[type[Cluster]] = WholeLedgerCluster
    SETTINGS = Settings(requests_per_s=0)


class Subject(Protocol):
    """A controller that the search tries to break."""

    @property
    def name(self) -> str:
        """The name of its process."""
        ...

    @property
    def kind(self) -> str:
        """The kind whose objects people create for it."""
        ...

    @property
    def watches(self) -> Sequence[str]:
        """The kinds of objects that it owns."""
        ...

    @property
    def file(self) -> str:
        """The file with its source; "" if there is none."""
        ...


class Outcome(NamedTuple):
    """The result of a run, with everything that is needed to judge the controller."""

    controller: Subject
    actors: tuple[str, ...]
    """The names of the processes whose writes are judged."""
    lines: tuple[str, ...]
    trace: Trace
    writes: tuple[Write, ...]
    objects: tuple[ApiObject, ...]
    """The objects at the end that were written during the run."""
    end_us: int
    is_endless: bool
    passed: Mapping[Moment, int]
    """How many requests and writes the controller has sent."""
    kind: Callable[..., type[ApiObject]]
    """Returns the class of a kind."""
    stored: Callable[[type[ApiObject]], Sequence[ApiObject]]
    """Returns all objects of a kind at the end, including those of Kubernetes itself."""
    pause_us: int
    """How long the controller is waiting for its next call at the end; 0 if none is planned."""

    @property
    def steps(self) -> tuple[Step, ...]:
        """The steps of the run."""
        return self.trace.steps

    def is_subject(self, found: ApiObject) -> bool:
        """Return whether the controller is called with objects of this kind."""
        return self.controller.kind == found.KIND

    def list_created_objects(self, *, or_changed: bool = False) -> list[ApiObject]:
        """Return the objects at the end that the controller or a person has created, but not the
        objects of other controllers. With `or_changed`, any write counts.
        """
        creators = (PERSON, *self.actors)
        uids = {
            write.object.metadata.uid
            for write in self.writes
            if (or_changed or write.verb == "create") and write.actor in creators
        }
        return [api_object for api_object in self.objects if api_object.metadata.uid in uids]

    def creation_of(self, found: ApiObject) -> Write:
        """Return the first write of an object."""
        uid = found.metadata.uid
        return next(write for write in self.writes if write.object.metadata.uid == uid)

    def own_writes(self) -> list[Write]:
        """Return the writes of the controller."""
        return [write for write in self.writes if write.actor in self.actors]

    def call_of(self, step: int) -> Step | None:
        """Return the call during which the controller took a step, or None if another component
        took the step.
        """
        while step >= 0:
            cause = self.steps[step]
            if cause.actor not in self.actors:
                return None
            if cause.kind == "call":
                return cause
            step = cause.detail.because
        return None


def run(
    controller: Subject,
    lines: Iterable[str],
    files: Mapping[str, str],
    *,
    make: type[SearchRun] = SmallRun,
    end_us: int = 0,
    seed: int = 0,
    frames: bool = False,
    watchdog: Watchdog | None = None,
) -> Outcome:
    """Run a controller with these lines.

    Args:
        controller: the controller.
        lines: commands and faults, in the order of their times.
        files: the manifests that the commands use.
        make: the run: a small cluster, or a whole one.
        end_us: when the run ends; by default, half a minute after the last line.
        seed: determines names, addresses, nodes and the function's random numbers.
        frames: whether to record frames, which a film needs.
        watchdog: stops the function if it never ends.
    """
    planned = tuple(lines)
    custom_controllers = [controller] if isinstance(controller, Controller) else []
    live = make(
        make.SETTINGS, seed=seed, files=files, controllers=custom_controllers, frames=frames
    )
    ledger: Any = live.cluster.recording
    ledger.watched = controller.name
    ledger.watchdog = watchdog
    is_endless = False
    faults = [parse_plan_line(line) for line in planned]
    end_us = end_us or end_of(planned)
    places = live.cluster.places[controller.name]
    places.plan("request", MAX_CONTROLLER_REQUESTS, _abort_run)
    try:
        with watchdog.run() if watchdog is not None else nullcontext():
            live.go_on(faults, until_us=end_us)
    except EndlessError:
        is_endless = True
    caller = getattr(live.cluster.components.get(controller.name), "caller", None)
    pause_us = caller.pause_us if caller is not None else 0
    storage = live.cluster.connect(PERSON).storage
    # The fault "run two copies" starts a second process, named NAME-2.
    actors = getattr(controller, "actors", (controller.name, f"{controller.name}-2"))
    return Outcome(
        controller,
        actors=actors,
        lines=planned,
        trace=live.finish(),
        writes=tuple(ledger.writes),
        objects=_list_surviving_objects(ledger, storage),
        end_us=end_us,
        is_endless=is_endless,
        passed=places.passed,
        kind=live.cluster.kind,
        stored=storage.all,
        pause_us=pause_us,
    )


def _abort_run(_: object) -> None:
    """End the run."""
    raise EndlessError


def end_of(lines: Iterable[str], rest_us: int = SETTLING_TIME_US) -> int:
    """Return when a run with these lines ends: some time after the last one."""
    return max((parse_plan_line(line).at_us for line in lines), default=0) + rest_us


@lru_cache(maxsize=4096)
def parse_plan_line(line: str) -> Fault:
    """Parse a line of a plan."""
    return Fault.parse(line, SYSTEM)


def _list_surviving_objects(ledger: Ledger, storage: Storage) -> tuple[ApiObject, ...]:
    """Return each object that was written during the run and still exists. The API server may have
    changed it since, as it does with the usage of a quota.
    """
    last_writes = {(type(write.object), write.object.key): write for write in ledger.writes}
    alive = (write.object for write in last_writes.values() if not write.is_gone)
    return tuple(
        storage.get(type(written), written.namespace, written.name) or written for written in alive
    )
