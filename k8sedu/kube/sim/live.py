"""A cluster that you can pause and continue, for example in a lab.

A run is the same no matter where you pause it, because an action is processed before all other
events at the same time.

To go back, save the cluster with `k8sedu.sim.checkpoints`, as `kube.lab.plan` does.

Left out: checkpoints of clusters with custom controllers or external clients, which use threads.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from itertools import count
from typing import Any, ClassVar, cast

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.etcdserver.entry import Proposal
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.keyindex import Generation
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.controllers.runtime.events import AggregateRecord, EventSeries
from k8sedu.kube.customers.line import check_customers
from k8sedu.kube.images.inside import Output
from k8sedu.kube.kubectl import Kubectl, Result
from k8sedu.kube.kubectl.preparation import read_own_nodes
from k8sedu.kube.kubelet.static_pods import read_copy
from k8sedu.kube.rest.messages import Answer, Request, Stream, Upgrade
from k8sedu.kube.rest.sessions import line_of
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, UnavailableError, Verb
from k8sedu.kube.sim.containers import Containers
from k8sedu.kube.sim.kubectl_user import NAME, KubectlUser
from k8sedu.kube.sim.lines import LINES, SYSTEM
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.recording import BrokenPromiseError
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import CLUSTER_REPLICAS, SERVED_REPLICAS
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.saved_state import Accesses
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.script import Outcome, Script

UPGRADES = ("/exec", "/attach", "/portforward")
"""Paths whose requests only open a bidirectional stream and do not change anything themselves."""
PODS_PER_NODE = 110
ACCESSES = Accesses(
    Value,
    Quantity,
    Rules,
    Entry,
    Proposal,
    Revision,
    KeyValue,
    Generation,
    EventSeries,
    AggregateRecord,
)
"""How a checkpoint saves a cluster."""


def capacity_of(settings: Settings) -> Capacity:
    """Return the capacity of a run. It follows from the settings, so that a saved session of a
    served cluster meets the same limits when you run it again.

    >>> capacity_of(Settings(nodes=3)), capacity_of(Settings(nodes=100))
    (Capacity(replicas=2000), Capacity(replicas=11000))
    """
    if settings.system_objects:
        return Capacity(SERVED_REPLICAS.most)
    return Capacity(max(CLUSTER_REPLICAS.most, settings.nodes * PODS_PER_NODE))


class Reader(Connection):
    """A read-only connection."""

    wants_to_write = False

    def _write(self, verb: Verb, request: Any, *, about: Any = None) -> Any:  # noqa: ARG002 (an override)
        self.wants_to_write = True
        raise UnavailableError

    def _note_refusal(self, verb: Verb, error: ApiError) -> None:  # noqa: ARG002 (an override)
        self.wants_to_write = True


class ReadOnlyContainers(Containers):
    """Containers whose logs and metrics can be read. They do not run commands, because a command
    may change something.
    """

    def __init__(self, cluster: Cluster, reader: Reader) -> None:
        super().__init__(cluster)
        self.reader = reader

    def execute(self, pod: Pod, container: str, words: list[str]) -> Output | None:  # noqa: ARG002 (an override)
        """Do not run the command, but record that it may write, so that it is executed as a line of
        the run.
        """
        self.reader.wants_to_write = True
        return None


class LiveCluster:
    """A run that you can continue.

    >>> live = LiveCluster(Settings(nodes=2), seed=0)
    >>> live.go_on(["at 1s create deployment web --image=web:1"], until_us=5_000_000)
    >>> live.ask("get deployments").lines[1].split()[:2]
    ['web', '1/1']
    >>> live.go_on(until_us=10_000_000)
    >>> live.trace().duration_us
    10000000
    """

    CLUSTER: ClassVar[type[Cluster]] = Cluster
    """The class of the simulated cluster. `kube.sim.brief` uses a class that records less."""

    def __init__(
        self,
        settings: Settings,
        *,
        seed: int,
        files: Mapping[str, str] | None = None,
        without: Collection[str] = (),
        frames: bool = True,
        objects: Mapping[bytes, bytes] | None = None,
        clock_ms: int | None = None,
        certificate: str = "",
        controllers: Controller | Iterable[Controller] = (),
        capacity: Capacity | None = None,
        observers: tuple[Observer, ...] = (),
    ) -> None:
        """Start a cluster, optionally with the stored objects of an earlier one, and with custom
        controllers. If it is served to external clients, `clock_ms` is how far their clock is ahead
        of simulated time, and `certificate` is the certificate with which they verify the API
        server. By default, the `capacity` follows from the settings.
        """
        self.settings = settings
        self.seed = seed
        self.without = without
        self.lines: tuple[Fault, ...] = ()
        self.earlier_lines: Iterable[Fault] = ()
        """The oldest lines of a long session, which are stored on disk. The newer ones are in
        `lines`.
        """
        self._end_us = 0
        self.is_over = False
        """Whether an invariant was violated, which ends the run."""
        self._recorder = Recorder(SYSTEM, seed=seed, parameters={}, frames=frames)
        with pause_gc():
            self.cluster = self.CLUSTER(
                settings,
                self._recorder,
                seed=seed,
                without=without,
                objects=objects,
                clock_ms=clock_ms,
                certificate=certificate,
                custom_controllers=controllers,
                capacity=capacity or capacity_of(settings),
                observers=observers,
                own_nodes=read_own_nodes(files or {}),
            )
        self.people = KubectlUser(self.cluster, files or {})
        """The user who runs the lines of the scenario."""

    @property
    def all_lines(self) -> tuple[Fault, ...]:
        """All lines of the run so far."""
        return (*self.earlier_lines, *self.lines)

    @property
    def now_us(self) -> int:
        """The current simulated time in microseconds."""
        return self.cluster.now_us

    @property
    def last_us(self) -> int:
        """The time of the last step."""
        return self._recorder.trace().duration_us

    @property
    def counters(self) -> list[object]:
        """What a checkpoint leaves out: SimPy's counter only orders events, so it need not go
        back.
        """
        return [value for value in vars(self.cluster.env).values() if isinstance(value, count)]

    @property
    def files(self) -> dict[str, str]:
        """The manifests that commands can use. You can add more at any time."""
        return self.people.kubectl.files

    def go_on(self, lines: Iterable[str | Fault] = (), *, until_us: int) -> None:
        """Run each line at its time, and simulate everything else up to `until_us`."""
        new_lines = tuple(
            line if isinstance(line, Fault) else Fault.parse(line, SYSTEM) for line in lines
        )
        # A served cluster comes here for every event, and has thousands of lines.
        earlier_lines = self.lines if self.cluster.customers.crowds else ()
        check_customers(earlier_lines + new_lines, until_us=until_us)
        self.lines += new_lines
        self._end_us = until_us
        if self.is_over:
            return
        with pause_gc():
            try:
                for line in new_lines:
                    self._run_until(line.at_us)
                    self.people.do(line)
                self._run_until(until_us)
            except BrokenPromiseError:
                self.is_over = True

    def go_on_while(self, has_time: Callable[[], bool], *, until_us: int) -> None:
        """Simulate up to `until_us`, but pause earlier as soon as `has_time` returns false. The run
        pauses only between two points in time, so that an action still comes first at its time.
        """
        with pause_gc():
            while self.now_us < until_us and not self.is_over and has_time():
                self.go_on(until_us=min(until_us, self._next_event_us() + 1))

    def finish_scheduling(self) -> None:
        """Simulate until the scheduler waits for Pods, but at most for a second. Only then can the
        cluster return to a checkpoint, because the scheduler's loop is a generator.
        """
        scheduler = self.cluster.components.get(Scheduler.name)
        deadline_us = self.now_us + 1_000_000
        while isinstance(scheduler, Scheduler) and scheduler.loop.alarm.triggered:
            if self.is_over or self.now_us >= deadline_us:
                return
            self.go_on(until_us=self.now_us + 10_000)

    def _next_event_us(self) -> int:
        """Return the time of the next event. Heartbeats make sure that there always is one."""
        env = self.cluster.env
        # At each pause, SimPy leaves an empty event at the current time, which hides the next one.
        if env.peek() == env.now:
            self._run_supervised(self.cluster.step)
        return int(env.peek())

    def _run_until(self, until_us: int) -> None:
        """Simulate up to a time, without the events at exactly that time."""
        while until_us > self.now_us:
            self._run_supervised(lambda: self.cluster.env.run(until=until_us))

    def _run_supervised(self, simulate: Callable[[], object]) -> None:
        """Simulate, and leave an error in k8sedu to the supervisor if the cluster has one."""
        try:
            simulate()
        except Exception as error:
            if self.cluster.supervisor is None:
                raise
            self.cluster.supervisor.failed(error)

    def send(self, request: Request) -> Answer | Stream | Upgrade:
        """Respond to a request from an external program at the current time. A request that changes
        something becomes a line of the run.
        """
        if (
            request.method in {"GET", "HEAD", "OPTIONS"}
            or request.path.endswith(UPGRADES)
            or self.is_over
        ):
            return self.people.read(request)
        try:
            line = line_of(request, at_us=self.now_us)
        except ApiError:  # an invalid body changes nothing, and the server returns the right error
            return self.people.read(request)
        return self._run_for_reply(line, lambda: self.people.run_request(request))

    def type(self, text: str) -> Result:
        """Run a kubectl command now, as a line of the run. Return its first output."""
        line = Fault("command", self.now_us, Frozen(text=text))
        return self._run_for_reply(line, lambda: self.people.run_command(text))

    def _run_for_reply[ReplyT](
        self, line: Fault, run: Callable[[], tuple[ReplyT, Outcome]]
    ) -> ReplyT:
        """Add a line to the run, and carry it out for a caller that waits for its reply."""
        self.lines += (line,)
        running_line = self.cluster.script.begin(LINES, line)
        with pause_gc(), running_line.acting():
            reply, outcome = run()
        running_line.settle(outcome)
        return reply

    def changes(self, revision: int) -> Iterator[tuple[bytes, bytes | None]]:
        """Yield the etcd keys that have changed after a revision, each with its value, or with None
        if it was deleted.
        """
        server = next(iter(self.cluster.api_servers.running.values()), None)
        if server is None:
            return
        for _, kv in server.storage.hub.changes(revision + 1):
            yield kv.key, kv.value if kv.version else None

    def ask(self, text: str) -> Result | None:
        """Return the output of a command that changes nothing, such as `get pods` or an invalid
        command. Return None for any other command.

        The command does not become part of the run.
        """
        if read_copy(text) is not None:
            return None
        reader = Reader(self.cluster, NAME)
        reader.wants_latest = True
        server: Any = reader
        kubectl = Kubectl(
            cast(ApiServer, server),
            files=self.files,
            namespace=self.people.kubectl.namespace,
            nodes=ReadOnlyContainers(self.cluster, reader),
        )
        output = kubectl.run(text, now_ms=self.cluster.now_ms)
        return None if reader.wants_to_write or output.waits or output.namespace else output

    def trace(
        self,
        *,
        is_ended: bool = True,
        steps: tuple[Step, ...] | None = None,
        lines: tuple[Fault, ...] | None = None,
        script: Script | None = None,
    ) -> Trace:
        """Return the run so far as a value. Its last step is `end`, unless `is_ended` is false.

        Args:
            is_ended: whether the run is over.
            steps: the steps to return instead of all.
            lines: the lines to return instead of all.
            script: the record that belongs to these steps and lines.
        """
        steps = self._recorder.trace().steps if steps is None else steps
        if is_ended and not self.is_over:
            frame = self.cluster.recording.frame_step("end", Frozen())
            end_step = Step(
                index=len(steps),
                time_us=self.now_us,
                kind="end",
                actor="",
                detail=Frozen(because=UNKNOWN_CAUSE, **self.cluster.customers.describe_end()),
                frame=frame,
            )
            steps = (*steps, end_step)
        lines = self.all_lines if lines is None else lines
        if script is None:
            script = self.cluster.script.collect_script(LINES, lines)
        parameters = Frozen(self._collect_parameters(lines))
        return Trace(SYSTEM, self.seed, parameters, steps, script=script)

    def finish(self) -> Trace:
        """End the run, and return it."""
        trace = self.trace()
        self.cluster.close()
        return trace

    def _collect_parameters(self, lines: tuple[Fault, ...]) -> dict[str, Any]:
        settings = self.settings._replace(duration_ms=self._end_us // 1_000)._asdict()
        if not self.settings.detailed_nodes:
            del settings["detailed_nodes"]  # the digest of a stored run covers its parameters
        return {
            **settings,
            "files": dict(self.files),
            "lines": tuple(line.format(SYSTEM) for line in lines),
            "without": self.without,
        }
