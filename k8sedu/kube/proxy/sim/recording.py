"""Records a run: its steps, and the frame of the whole cluster after each step.

The events of Pods are derived from writes to the API server. Only a sudden death is recorded before
any write.
"""

from collections import Counter
from typing import Any, Protocol, cast

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.objects import EndpointSlice, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import Endpoint
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.proxy.packet import Step, Walk, socket_text
from k8sedu.kube.proxy.reasons import WalkReason
from k8sedu.kube.proxy.request_detail import RequestDetail
from k8sedu.kube.proxy.sim.proxies import ModeContext, ModeProxy
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, Verb
from k8sedu.kube.sim.recording import Recording as ClusterRecording
from k8sedu.kube.sim.recording import RecordingContext
from k8sedu.sim.awaited_steps import AwaitedSteps
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, freeze

OUTCOMES = ("answered", "lost", "rejected", "dropped", "refused")
GONE = Frozen(ip="", node="", state="dead", is_ready=False)


class ServiceContext(RecordingContext, ModeContext, Protocol):
    """The parts of a Service's cluster that its frames show."""


class Sender(Protocol):
    """A client, and the kube-proxy of the node that its packets enter."""

    name: str
    node: ModeProxy


class Recording(ClusterRecording):
    """Records the trace of one run."""

    cluster: ServiceContext
    records_decisions = False

    def __init__(self, cluster: ServiceContext, recorder: Recorder) -> None:
        super().__init__(cluster, recorder)
        self.pods: dict[str, Frozen] = {}
        """Name → Pod, including deleted Pods."""
        self.slices: dict[str, EndpointSlice] = {}
        self.awaited = AwaitedSteps()
        self._counts: Counter[str] = Counter(dict.fromkeys(OUTCOMES, 0))
        self._last_request: Frozen | None = None
        self._last_packets = Frozen()
        self._preferred: Frozen | None = None
        self._open_connections: dict[str, str] = {}

    def begin(self) -> None:
        """Start recording steps. Earlier writes belong to the start of the cluster."""
        self.has_begun = True

    # -- writes ---------------------------------------------------------------------------

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:  # noqa: ARG002 (what counts is the object)
        """Record that a component has written or removed an object."""
        if isinstance(found, Pod):
            self._track_pod(found, is_gone=is_gone)
        elif isinstance(found, EndpointSlice):
            self._preferred = None
            self.slices.pop(found.name, None)
            if not is_gone:
                self.slices[found.name] = found
            port = self.cluster.objects.target_port
            endpoints = tuple(f"{endpoint.addresses[0]}:{port}" for endpoint in self.endpoints())
            self.note("endpoints_changed", "controller", endpoints=endpoints)

    def _track_pod(self, pod: Pod, *, is_gone: bool) -> None:
        before = self.pods.get(pod.name, GONE)
        if not self.has_begun and pod.status.pod_ip:
            before = Frozen(
                ip=pod.status.pod_ip, node=pod.spec.node_name, state="starting", is_ready=False
            )
        if before.state == "dead":
            return  # the Pod's death is already recorded, and this write only changes the Pod's object
        after = before.evolve(
            state=_classify_pod(pod, is_gone=is_gone), is_ready=is_ready(pod) and not is_gone
        )
        has_ready_containers = is_true(pod.status.conditions, "ContainersReady")
        if after.state == "terminating":
            after = after.evolve(has_ready_containers=has_ready_containers)
        self.pods[pod.name] = after
        if not has_ready_containers:
            # A Pod that stops becomes unready, too, whatever its probe says.
            self.awaited.pop(("unready", pod.name), None)
        if kind := _name_transition(before, after):
            with self.awaited.claim(kind, pod.name):
                self.note(kind, pod.name, ip=after.ip, node=after.node)

    def record_pod_start(self, pod: Pod, ip: str) -> None:
        """Record that a node has started a Pod, which now has an address."""
        self.pods[pod.name] = Frozen(
            ip=ip, node=pod.spec.node_name, state="starting", is_ready=False
        )
        self.note("start", pod.name, ip=ip, node=pod.spec.node_name)

    def record_pod_death(self, pod: Pod) -> None:
        """Record the sudden death of a Pod, which no component has noticed yet."""
        before = self.pods[pod.name]
        self.pods[pod.name] = before.evolve(state="dead", is_ready=False)
        self.note("kill", pod.name, ip=before.ip, node=before.node)

    def endpoints(self) -> tuple[Endpoint, ...]:
        """Return all endpoints in the Service's EndpointSlices."""
        return tuple(
            endpoint
            for endpoint_slice in self.slices.values()
            for endpoint in endpoint_slice.endpoints
        )

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:  # noqa: ARG002 (only `kube.sim` records causes)
        """Record a step."""
        self._record_service_step(kind, actor, freeze(detail))

    def _record_service_step(self, kind: str, actor: str, detail: Frozen) -> None:
        if self.has_begun:
            frame = self.frame_step(kind, detail)
            self.recorder.record(self.cluster.now_us, kind, actor, detail, frame)

    # -- requests ----------------------------------------------------------------------------------

    def request(self, client: Sender, walk: Walk, outcome: str) -> None:
        """Record a client's new connection, with its outcome."""
        self._counts[outcome] += 1
        failed_attempts = sum(step.verdict.action == "gives up" for step in walk.steps)
        chains = (f"{step.table}/{step.chain}" for step in walk.steps if step.chain)
        distinct_chains = tuple(dict.fromkeys(chains))
        steps = tuple(map(_summarize_step, walk.steps))
        reason = cast("WalkReason", walk.reason)
        detail: dict[str, Any] = {
            "client": client.name,
            "node": client.node.name,
            "endpoint": walk.endpoint,
            "outcome": outcome,
            "is_known": walk.is_known,
            "tries": failed_attempts + 1,
            "rules_asked": walk.rules_asked,
            "reason_code": reason.code,
            "reason_values": reason.values,
            "chains": distinct_chains,
            "steps": steps,
        }
        self._last_request = RequestDetail(detail)
        if self.recorder.frames:
            self._last_packets = _list_addresses(walk, outcome)
        self._record_service_step("request", client.name, self._last_request)

    def record_connection_opened(
        self, client: Sender, connection_number: int, endpoint: str
    ) -> None:
        """Record the start of a long-lived connection."""
        self._open_connections[f"{client.name}/{connection_number}"] = endpoint
        self.note(
            "connection_opened",
            client.name,
            client=client.name,
            node=client.node.name,
            endpoint=endpoint,
            line=connection_number,
        )

    def record_connection_broken(
        self, client: Sender, connection_number: int, walk: Walk, endpoint: str
    ) -> None:
        """Record that a long-lived connection broke."""
        self._open_connections[f"{client.name}/{connection_number}"] = ""
        self.note(
            "connection_broken",
            client.name,
            client=client.name,
            node=client.node.name,
            endpoint=endpoint,
            line=connection_number,
            sent_to=walk.endpoint,
        )

    # -- frames ------------------------------------------------------------------------------------

    def frame(self) -> Frozen:
        """Return the current state as a `k8sedu.kube.proxy.frames.ServiceFrame`."""
        slice_entries = tuple(
            (endpoint.addresses[0], *_read_conditions(endpoint)) for endpoint in self.endpoints()
        )
        nodes = {name: _freeze_proxy(node) for name, node in self.cluster.nodes.items()}
        frame = Frozen(
            pods=Frozen(self.pods),
            slice=slice_entries,
            nodes=Frozen(nodes),
            counts=Frozen(self._counts),
            last=self._last_request,
            packets=self._last_packets,
            open=Frozen(self._open_connections),
        )
        if self._preferred is None:
            self._preferred = Frozen(
                (name, proxy.list_preferred(self.slices.values()))
                for name, proxy in self.cluster.nodes.items()
                if proxy.has_preference
            )
        return frame.evolve(preferred_endpoints=self._preferred) if self._preferred else frame


def _classify_pod(pod: Pod, *, is_gone: bool) -> str:
    if is_gone:
        return "dead"
    if pod.metadata.deletion_timestamp:
        return "terminating"
    return "running" if pod.status.phase == "Running" else "starting"


def _name_transition(before: Frozen, after: Frozen) -> str:
    """Return the event between two states of a Pod; empty if nothing has happened."""
    if after.state != before.state and after.state in {"dead", "terminating"}:
        return "gone" if after.state == "dead" else "delete"
    if after.is_ready == before.is_ready:
        return ""
    return "ready" if after.is_ready else "unready"


def _freeze_proxy(proxy: ModeProxy) -> Frozen:
    return Frozen(
        known=proxy.list_endpoints(),
        is_stale=proxy.is_stale,
        is_syncing=proxy.is_syncing,
        syncs=proxy.syncs,
        rules=proxy.rules,
        connections=len(proxy.node.mode(proxy.mode).conntrack),
        **proxy.record,
    )


def _read_conditions(endpoint: Endpoint) -> tuple[bool, bool, bool]:
    """Return ready, serving and terminating, with the API's defaults for unset conditions."""
    conditions = endpoint.conditions
    return (
        conditions.ready is not False,
        conditions.serving is not False,
        conditions.terminating is True,
    )


def _list_addresses(walk: Walk, outcome: str) -> Frozen:
    """Return the source and destination of each packet that really traveled."""
    answer = walk.answer if outcome == "answered" else None
    packets = {"sent": walk.packet, "arrived": walk.arrived, "answer": answer}
    return Frozen(
        (name, (socket_text(*packet[:2]), socket_text(*packet[2:4])))
        for name, packet in packets.items()
        if packet is not None
    )


def _summarize_step(step: Step) -> tuple[str, str, str, str, str]:
    return step.hook, step.table, step.chain, step.rule, step.verdict
