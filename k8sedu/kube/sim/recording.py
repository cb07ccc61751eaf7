"""The record of a run: each write as a step with its cause, and the frame of the whole cluster
after it.

Recording does not affect a run, so a run without frames has the same steps.

Steps, by kind (every detail has `because`, the index of the step that caused it, or -1):

    create, update, status, delete, bind, evict   a write: object ("Pod/default/web-x"), revision;
                                                  `gone` when a delete has removed it;
                                                  of an autoscaler also wanted (Pods), utilization
                                                  and target
                                                  (percent), least, most, reasons
    conflict, refused      a write that the API server has rejected: object or "", message
    command, answer        a user's command, and kubectl's output: text; lines, problem
    fault                  a fault or recovery: text, target
    elected                etcd has a new leader: term
    unschedulable          a Pod fits on no node: pod, message
    traffic                the results of requests from outside: service, per_s, pods, latency_us,
                           waiting, answered, lost
    synced                 a kube-proxy has programmed its node: endpoints
    answered, lost         the first answer of a Service, the first lost request, and the end of
                           losses: service, endpoint
    violation              an invariant is violated (`kube.sim.invariants`), and the run ends:
                           invariant, message
    start, end             the cluster is ready; the run is over
    call, read             a call of a custom controller, and a later read in this call: object; saw
                           (kind, name or "", number), newer (object, the step that its cache lacks)
    failed, notified       it raises an error: error, line, code; a late notification: object

Frames, all of them `Frozen`, objects by `namespace/name`:

    components    name → works, …      the API servers, kube-scheduler, kube-controller-manager;
                  at a binding, the scheduler has `choice` (`scheduler.summarize_choice`)
    etcd          members (name → works), leader, term, foreign (changes not made by an API server)
    nodes         name → ready, unschedulable, taints, pressure (conditions such as DiskPressure),
                  labels, full_taints (with their values), has_power, is_reachable, kubelet, proxy,
                  slots (keys of the Pods bound to it, ""
                  for a free one), runs (keys of the Pods whose containers actually run there),
                  findings (why their containers fail, wait or stop; see `finding_record`)
    deployments   replicas, updated, ready, available, most, least, revision, paused, hash, images,
                  condition
    sets          ReplicaSets: owner, replicas, there, ready, available, revision, hash, images,
                  is_observed (has their controller seen the latest spec?), uid
    pods          owner, node, phase (as kubectl shows it), ready, restarts, images, hash, ip,
                  created_us, mounts, labels, obstacle (the message of a Pod that cannot start),
                  counts (does its ReplicaSet still count it?), owner_uid, account (its key, unless
                  it is `default`), held_by (a finalizer that keeps it after its deletion)
    services      selector, endpoints (keys of ready Pods), answered, lost
    outages       Service → its latest series of lost requests (`clients.Outage`), if there are any
    stateful      StatefulSets: replicas, start, service, ready, updated, current, update, images,
                  claims
    disks         claims: volume, phase, node (where the disk is), attached (is it attached?),
                  attachment (its name)
    assumed_accounts  the keys of ServiceAccounts that are only assumed to exist, if there are any
    others        (kind, key) of all other user-created objects
    custom        custom resources by kind/namespace/name, if there are any: fields (name, value),
                  is_leaving
    more_owners   ReplicationControllers, CronJobs and autoscalers by kind/namespace/name
    decisions     object → what its controller has last decided (`decision_record`): stance, reason,
                  wanted, counted, time_us, generation, and further facts. Every object that can
                  have one has its current `generation`, and `is_leaving` while it is being deleted
    budgets       PodDisruptionBudgets, if there are any: selector, allowed, healthy, required
    events        the last twelve: (object, type, reason, message, count)
"""

from collections import deque
from collections.abc import Callable
from typing import Any, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError, ConflictError, ServerTimeoutError
from k8sedu.kube.api.objects import Endpoints, Event, HorizontalPodAutoscaler, Lease, Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.sim.accounts import Accounts
from k8sedu.kube.sim.clients import ClientContext, Clients
from k8sedu.kube.sim.component import Component
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, Verb, format_object_name
from k8sedu.kube.sim.customers import Customers
from k8sedu.kube.sim.decision_record import DecisionRecord
from k8sedu.kube.sim.etcd import Etcd
from k8sedu.kube.sim.invariants import Violation, broken_by
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.pictures import Pictures
from k8sedu.kube.sim.proxies import Proxy
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, Step, freeze


class ServerProcesses(Protocol):
    """The kube-apiserver processes: the names of all, and those that are running."""

    names: tuple[str, ...]
    running: dict[str, ApiServer]


class RecordingContext(ClientContext, Protocol):
    """The parts of the cluster that its frames show."""

    accounts: Accounts
    etcd: Etcd | None
    clients: Clients
    customers: Customers
    components: dict[str, Component]

    @property
    def api_servers(self) -> ServerProcesses:
        """The API servers."""


class BrokenPromiseError(K8sEduError):
    """Raised if a step violates an invariant, which ends the run."""

    def __init__(self, violation: Violation) -> None:
        super().__init__(f"{violation.name}: {violation.message}")


MAX_REMEMBERED_VERSIONS = 5_000
"""The number of object versions whose steps a served cluster remembers."""
SILENT = (Endpoints, Event, Lease)
"""Kinds whose writes are not steps, because there are too many of them. Frames or tables show these
objects, and Endpoints only repeat the EndpointSlices.
"""


def describe_scaling_decision(hpa: HorizontalPodAutoscaler) -> dict[str, Any]:
    """Return the decision of an autoscaler: the desired replicas, the utilization and target of its
    first metric with one, the bounds, and the reasons.
    """
    status = hpa.status
    spec = hpa.spec
    percentages = (metric.source.current.average_utilization for metric in status.current_metrics)
    targets = (metric.source.target.average_utilization for metric in spec.metrics)
    utilization = next((percent for percent in percentages if percent is not None), None)
    first_target = next((target for target in targets if target is not None), None)
    return {
        "wanted": status.desired_replicas,
        "utilization": utilization,
        "target": first_target,
        "least": spec.min_replicas,
        "most": spec.max_replicas,
        "reasons": tuple(condition.reason for condition in status.conditions),
    }


class Recording:
    """Records one run."""

    observers: tuple[Observer, ...] = ()
    records_decisions = True
    """False for a subclass with frames of its own."""

    def __init__(self, cluster: RecordingContext, recorder: Recorder) -> None:
        self.cluster = cluster
        self.recorder = recorder
        self.pictures = Pictures()
        self.decisions = DecisionRecord() if recorder.frames and self.records_decisions else None
        self._events: deque[tuple[str, str, str, str, int]] = deque(maxlen=12)
        """The latest Events, as frames show them."""
        self._steps: dict[str, int] = {}
        """Version of an object → the step that wrote it."""
        self._faults: dict[str, int] = {}
        """Name of a node or component → the step of its last fault or recovery."""
        self.has_begun = False
        self.alarm: Callable[[Violation], None] | None = None
        """Called for each violated invariant. Without it, a violation ends the run."""
        self._last_frame: Frozen | None = None
        self.written = 0
        """The revision of etcd, counting only the writes of API servers."""
        self.unsure = 0
        """The number of writes that timed out. etcd may still apply these writes when it has a
        leader again.
        """

    @property
    def steps_taken(self) -> int:
        """The number of steps so far."""
        return len(self.recorder)

    def attach(self, observers: tuple[Observer, ...]) -> None:
        """Let observers see the run from its first write on."""
        self.observers = observers
        for observer in observers:
            observer.attach(self.cluster)

    def begin(self) -> None:
        """Record the first step, which says that the cluster is ready. Earlier writes belong to the
        startup of the cluster and are not recorded.
        """
        self.has_begun = True
        self.written = self._read_revision()
        self.note("start", "")

    # -- steps ------------------------------------------------------------------------------

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record that a component has written or removed an object."""
        for observer in self.observers:
            # The response to a delete can have the resourceVersion of the write before it.
            revision = self._read_revision() if is_gone else int(found.metadata.resource_version)
            now_us = self.cluster.now_us
            observer.on_write(
                Version(
                    time_us=now_us,
                    revision=revision,
                    writer=connection.name,
                    verb=verb,
                    object=found,
                    is_gone=is_gone,
                )
            )
        if isinstance(found, Event):
            self._events.append(_summarize_event(found))
        if isinstance(found, SILENT) or not self.has_begun:
            self._steps[found.metadata.resource_version] = connection.because
        if isinstance(found, SILENT):
            self.recorder.note_silent_work()
            return
        if self.recorder.frames:
            if is_gone:
                self.pictures.drop(found)
            else:
                self.pictures.put(found, self.cluster.now_us)
        if is_gone and self.decisions is not None:
            self.decisions.drop(format_object_name(found))
        if self.has_begun:
            self._record_write(connection, verb, found, is_gone=is_gone)

    def _record_write(
        self, connection: Connection, verb: Verb, api_object: ApiObject, *, is_gone: bool
    ) -> None:
        because = connection.because
        if because == UNKNOWN_CAUSE:
            because = self._find_causing_fault(api_object)
        version = api_object.metadata.resource_version
        detail: dict[str, Any] = {"object": format_object_name(api_object), "revision": version}
        if is_gone:
            detail["gone"] = True
        if verb == "status" and isinstance(api_object, HorizontalPodAutoscaler):
            detail |= describe_scaling_decision(api_object)
        self.note(verb, connection.name, because=because, **detail)
        self._steps[version] = len(self.recorder) - 1

    def refused(self, connection: Connection, verb: Verb, error: ApiError) -> None:
        """Record that the API server has rejected a write."""
        if self.has_begun:
            if isinstance(error, ServerTimeoutError):
                self.unsure += 1
            kind = "conflict" if isinstance(error, ConflictError) else "refused"
            self.note(
                kind, connection.name, verb=verb, message=str(error), because=connection.because
            )

    def fault(self, target: str, text: str) -> None:
        """Record a fault or a recovery."""
        self.note("fault", target, text=text)
        self._faults[target] = len(self.recorder) - 1

    @property
    def last_index(self) -> int:
        """The index of the latest step."""
        return len(self.recorder) - 1

    def synced(self, proxy: Proxy) -> None:
        """Record that a kube-proxy has programmed its node."""
        if self.has_begun:
            self.note("synced", f"kube-proxy/{proxy.name}", because=proxy.because)
            proxy.because = len(self.recorder) - 1

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:
        """Record a step, with a frame of the cluster after it."""
        if self.has_begun:
            details: Frozen = freeze({**detail, "because": because})
            frame = self.frame_step(kind, details)
            self.recorder.record(self.cluster.now_us, kind, actor, details, frame)
            for observer in self.observers:
                observer.on_step(kind, actor, details)
            if frame is not None:
                step = Step(
                    index=len(self.recorder) - 1,
                    time_us=self.cluster.now_us,
                    kind=kind,
                    actor=actor,
                    detail=details,
                    frame=frame,
                )
                self._check_invariants(step, frame)

    def _check_invariants(self, step: Step, frame: Frozen) -> None:
        """Check the invariants after a step. The first violation ends the run, unless there is an
        alarm.
        """
        previous = self._last_frame
        self._last_frame = frame
        if previous is None:
            return
        violation = broken_by(step, previous, frame)
        if violation is not None and self.alarm is not None:
            self.alarm(violation)
        elif violation is not None:
            detail = Frozen(invariant=violation.name, message=violation.message, because=step.index)
            self.recorder.record(self.cluster.now_us, "violation", "", detail, frame)
            raise BrokenPromiseError(violation)

    def _read_revision(self) -> int:
        """Return the revision of etcd as the API servers see it."""
        server = next(iter(self.cluster.api_servers.running.values()), None)
        try:
            return server.storage.revision if server is not None else self.written
        except ApiError:
            return self.written

    # -- causes ------------------------------------------------------------------------------------

    def step_of(self, found: ApiObject) -> int:
        """Return the step that wrote this version of an object, or -1."""
        return self._steps.get(found.metadata.resource_version, UNKNOWN_CAUSE)

    def forget_old_versions(self) -> None:
        """Forget which steps wrote the oldest object versions, so that no more than
        `MAX_REMEMBERED_VERSIONS` are remembered.
        """
        excess = max(0, len(self._steps) - MAX_REMEMBERED_VERSIONS)
        for version in list(self._steps)[:excess]:
            del self._steps[version]

    def fault_of(self, name: str, otherwise: int) -> int:
        """Return the step of a node's or component's last fault or recovery, or `otherwise` if
        there is none.
        """
        return self._faults.get(name, otherwise)

    def _find_causing_fault(self, api_object: ApiObject) -> int:
        """Return the fault that caused a write without a command, such as the new status of a
        failed node or of a Pod on it.
        """
        if isinstance(api_object, Node):
            name = api_object.name
        else:
            spec = getattr(api_object, "spec", None)
            name = getattr(spec, "node_name", "")
        return self._faults.get(name, UNKNOWN_CAUSE)

    # -- frames ------------------------------------------------------------------------------------

    def frame_step(self, kind: str, detail: Frozen) -> Frozen | None:
        """Return the frame of a new step, or None in a run without frames."""
        if not self.recorder.frames:
            return None
        return self.cluster.customers.follow_step(kind, detail, self.frame())

    def frame(self) -> Frozen:
        """Return the current state of the whole cluster."""
        cluster = self.cluster
        components = {
            name: Frozen(works=name in cluster.api_servers.running)
            for name in cluster.api_servers.names
        }
        components |= {name: component.frame() for name, component in cluster.components.items()}
        etcd = cluster.etcd.frame() if cluster.etcd else Frozen(members=Frozen(), leader="", term=0)
        foreign_writes = max(0, self._read_revision() - self.written - self.unsure)
        groups = self.pictures.frame(
            cluster.kubelets.frame(), cluster.proxies.frame(), cluster.clients.frame()
        )
        if outages := cluster.clients.freeze_outages():
            groups["outages"] = outages
        if cluster.accounts.assumed:
            groups["assumed_accounts"] = cluster.accounts.assumed
        return Frozen(
            components=Frozen(components),
            etcd=Frozen(etcd, foreign=foreign_writes),
            **groups,
            decisions=self.decisions.frame() if self.decisions else Frozen(),
            events=tuple(self._events),
        )


def _summarize_event(event: Event) -> tuple[str, str, str, str, int]:
    subject = event.involved_object
    return f"{subject.kind}/{subject.name}", event.type, event.reason, event.message, event.count
