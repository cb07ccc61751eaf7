"""The queues of a cluster's containers: which one gets a request, its speed, and its end.

A container is *under load* once customers or `requests to` reach it. Then its queue follows it:

    it crashes or is restarted    its requests are lost
    its Pod is deleted            it serves on, through its preStop hook and until it would exit;
                                  then it closes its port, and exits when its queue is empty
    it hangs                      it accepts requests, but serves none until it recovers
    its program does not listen   it refuses new requests
    its limit or image changes    the remaining work takes the new time

None of this needs a running kubelet. Without load, a queue only keeps the calls of `curl` in order.

A probe or a call of `curl` gets the wait that the queue predicts when it is sent.

Left out: other processes that compete for the CPU, and a drain by a shell script's `trap`.
"""

from collections.abc import Iterable, Sequence
from functools import partial
from math import inf
from typing import Protocol

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects import Pod, PodSpec
from k8sedu.kube.api.pod_resources import is_sidecar, pod_limits
from k8sedu.kube.customers.records import STOPPED, RefusalRow, StopRow
from k8sedu.kube.kubelet.behavior import ANY_PORT
from k8sedu.kube.kubelet.findings import diagnose_exit, find_subject, update_findings
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.planned_ends import End
from k8sedu.kube.kubelet.pod_workers import PodWorkerAction, PodWorkers
from k8sedu.kube.kubelet.port_server import choose_server, listener
from k8sedu.kube.kubelet.records import Call, Finding
from k8sedu.kube.kubelet.registry import request_us
from k8sedu.kube.kubelet.request_queues import FOREVER_MS, RequestQueues
from k8sedu.kube.kubelet.worker import KubeletAction, PodWorker
from k8sedu.kube.sim.queues import ONE_THREAD, Clock, PodQueue, Request, Speed
from k8sedu.trace import Frozen

type Watched = dict[tuple[str, str], PodQueue]
"""UID of a Pod and name of a container under load → its queue, until the kubelet sees it exit."""


class NodeContext(Protocol):
    """The parts of a node that its queues use."""

    name: str
    has_power: bool
    pods: dict[str, Pod]
    workers: PodWorkers

    def wake_worker(self, uid: str) -> None:
        """Let the worker of a Pod notice what its requests have changed."""

    def note_finding(self, uid: str, action: KubeletAction) -> None:
        """Keep what an action says about a Pod."""


class NodeQueues:
    """The queues on one node, by the UID of their Pod. A container gets one with its first
    request.
    """

    def __init__(self, kubelet: NodeContext, clock: Clock) -> None:
        self._kubelet = kubelet
        self._clock = clock
        self._watched: Watched = {}

    def follow_actions(self, actions: Iterable[PodWorkerAction]) -> None:
        """Give the queues the kubelet's findings, which say why their containers end."""
        for uid, action in actions if self._watched else ():
            key = uid, find_subject(action)
            if (queue := self._watched.get(key)) is None:
                continue
            queue.findings = update_findings(queue.findings, action, self._clock.now_us // 1_000)
            if queue.stop is not None and "exit" in queue.findings:
                if queue.stop.finding:
                    queue.stop = queue.stop._replace(finding=queue.findings.exit)
                del self._watched[key]

    def count_in_flight(self, uid: str) -> int:
        """Return the number of requests that a Pod has accepted and not yet answered."""
        worker = self._kubelet.workers.workers.get(uid)
        queues = None if worker is None else worker.runtime.queues
        return queues.count_in_flight() if isinstance(queues, PodQueues) else 0

    def find_queue(self, uid: str, port: int = 0) -> PodQueue | None:
        """Return the queue behind a Pod's port, or None if nothing listens there. From now on, its
        container is under load. The queue may not be open.
        """
        return self._attach_queues(uid).find_queue(port)

    def send_call(self, uid: str, port: int) -> int:
        """Queue one request of `curl` in a Pod that has a running container. Return its response
        time in milliseconds.
        """
        return self._attach_queues(uid).send_call(port)

    def _attach_queues(self, uid: str) -> PodQueues:
        runtime = self._kubelet.workers.workers[uid].runtime
        if not isinstance(runtime.queues, PodQueues):
            runtime.queues = PodQueues(self._kubelet, self._clock, uid, self._watched)
        return runtime.queues


class PodQueues(RequestQueues):
    """The queues of one Pod's running containers, by their ID."""

    def __init__(self, kubelet: NodeContext, clock: Clock, uid: str, watched: Watched) -> None:
        self._kubelet = kubelet
        self._clock = clock
        self._uid = uid
        self._watched = watched
        self._runtime = self._worker.runtime
        self._queues: dict[str, PodQueue] = {}
        self._loaded: set[str] = set()
        self._closed: set[str] = set()
        """The containers that are draining, or have ended without the kubelet's notice."""
        self._exits: dict[str, End] = {}
        """The exits after SIGTERM, which wait until the queue is empty."""
        self._unfinished: dict[str, int] = {}
        self._by_port: dict[int, PodQueue] = {}
        """The results of `find_queue` since the last change of the containers."""
        self._planned_ms: int | None = None

    @property
    def _worker(self) -> PodWorker:
        """The Pod's worker, which a restart of the kubelet replaces."""
        return self._kubelet.workers.workers[self._uid]

    # -- what the runtime asks ---------------------------------------------------------------------

    @property
    def is_under_load(self) -> bool:
        """Whether customers have reached a container that still runs."""
        return bool(self._loaded)

    def measure_wait_ms(self, container: ContainerRecord) -> int:
        """Return how long a new request would wait for its turn."""
        if container.id not in self._loaded:
            return 0
        queue = self._queues[container.id]
        if queue.speed.is_stalled and queue.requests:
            return FOREVER_MS
        return (queue.wait_us + queue.averaged_wait_us) // 1_000

    def measure_cpu_us(self, container: ContainerRecord) -> int:
        """Return the CPU time that requests have used, even if their clients had given up."""
        queue = self._queues.get(container.id)
        return 0 if queue is None else queue.measure_cpu_us()

    def count_unfinished(self, container: ContainerRecord) -> int:
        """Return the number of requests for which a container has put off its exit in vain."""
        return self._unfinished.get(container.id, 0)

    def is_closed(self, container: ContainerRecord) -> bool:
        """Return whether a container that still counts as running has closed its port."""
        return container.id in self._closed

    # -- requests ----------------------------------------------------------------------------------

    def count_in_flight(self) -> int:
        """Return the number of requests in all queues."""
        return sum(queue.length for queue in self._queues.values())

    def find_queue(self, port: int) -> PodQueue | None:
        """Return the queue behind a port, and count its container as under load."""
        if port in self._by_port:
            return self._by_port[port]
        server = find_server(self._worker, port, now_ms=self._clock.now_us // 1_000)
        if server is not None and server.id not in self._loaded:
            self._watched[self._uid, server.name] = self._create_queue(server)
            self._loaded.add(server.id)
            self.follow_runtime()
            self._wake_worker()  # it may be skipping probes
        if server is None or server.id in self._closed:
            return None
        self._by_port[port] = self._queues[server.id]
        return self._queues[server.id]

    def send_call(self, port: int) -> int:
        """Queue one request of `curl`, and return its response time in milliseconds."""
        spec = self._kubelet.pods[self._uid].spec
        now_ms = self._clock.now_us // 1_000
        server = find_server(self._worker, port, now_ms=now_ms) if self._loaded else None
        server = server or main_container(spec, self._runtime.seen.running)
        work_us = request_us(server.image)
        queue = self._create_queue(server)
        if server.id in self._loaded:
            queue.add(Request(work_us, work_us))
            return self.measure_wait_ms(server) + queue.speed.delay_us // 1_000
        # Without load, only the Pod's limit slows a call down, and its CPU time counts at once.
        # The steps of released runs, such as those of an autoscaler, depend on both.
        queue.speed = Speed(read_cpu_limit(spec), spare_milli=0)
        queue.used_us += work_us
        queue.add(Request(work_us, work_us))
        return self._runtime.delay_ms(server.id, port=ANY_PORT) + queue.wait_us // 1_000

    def _create_queue(self, container: ContainerRecord) -> PodQueue:
        """Return the queue of a container, which is new unless it already has one."""
        if container.id not in self._queues:
            name = self._kubelet.pods[self._uid].name
            self._queues[container.id] = PodQueue(self._clock, name, Speed())
        return self._queues[container.id]

    # -- the life of a container -------------------------------------------------------------------

    def follow_runtime(self) -> None:
        """Bring every queue in line with its container, and plan the next check."""
        self._by_port = {}
        for container in self._runtime.seen.containers:
            if container.id in self._queues and container.state != "running":
                self._end_queue(container)
                del self._queues[container.id]
                self._loaded.discard(container.id)
                self._closed.discard(container.id)
            elif container.id in self._loaded and self._queues[container.id].stop is None:
                self._follow_container(container)

    def _follow_container(self, container: ContainerRecord) -> None:
        runtime = self._runtime
        queue = self._queues[container.id]
        now_ms = self._clock.now_us // 1_000
        if (own_exit := runtime.ends.withdraw_exit(container.id)) is not None:
            self._exits.setdefault(container.id, own_exit)
        end = runtime.ends.find_first(container.id)
        if end is not None and end.at_ms <= now_ms:
            # The runtime applies an end only when the kubelet runs, and that may be stopped.
            self._end_queue(end.apply_to(container))
            return
        answer = runtime.ask(container.id, "readiness", now_ms=now_ms)
        queue.is_open = answer is not False
        queue.refusal = None if queue.is_open else self._describe_refusal(container, now_ms)
        queue.change_speed(read_speed(self._worker, container, is_hung=answer is None))
        self._plan_check(None if end is None else end.at_ms)
        self._plan_check(runtime.next_change_ms(container, "readiness", now_ms))
        own_exit = self._exits.get(container.id)
        if own_exit is not None and own_exit.at_ms <= now_ms:
            self._drain_queue(container)
        elif own_exit is not None:
            self._plan_check(own_exit.at_ms)

    def _describe_refusal(self, container: ContainerRecord, now_ms: int) -> RefusalRow:
        pod = self._worker.pod
        running_ms = (now_ms - container.started_ms) * self._runtime.pace(container.name)
        loading_ms = self._runtime.behavior(container.name).find_loading_ms("readiness")
        specs = *pod.spec.init_containers, *pod.spec.containers
        is_probed = any(spec.readiness_probe or spec.startup_probe for spec in specs)
        return RefusalRow(pod.name, container.image, running_ms < loading_ms, is_probed)

    def _drain_queue(self, container: ContainerRecord) -> None:
        """Accept no more requests, and let the container exit as soon as it has none left."""
        queue = self._queues[container.id]
        if queue.length and container.id not in self._closed:
            facts = Frozen(drain_ms=self._clock.now_us // 1_000, queued=queue.length)
            call = Call("drain", container.name).add_finding(Finding("stop", "", facts))
            # The findings about SIGTERM come first, and the worker may not have reported them yet.
            self._clock.later(0, partial(self._kubelet.note_finding, self._uid, call))
        queue.is_open = False
        queue.on_empty = self.follow_runtime
        self._closed.add(container.id)
        if not (queue.length or queue.averaged_wait_us):
            own_exit = self._exits.pop(container.id)
            self._runtime.plan(container.id, own_exit._replace(at_ms=self._clock.now_us // 1_000))
            self._wake_worker()

    def _end_queue(self, container: ContainerRecord) -> None:
        """Lose the requests of a container, whose record says how it has ended."""
        queue = self._queues[container.id]
        if queue.stop is not None:
            return
        if queue.length and container.id in self._closed:
            self._unfinished[container.id] = queue.length
        self._closed.add(container.id)
        kubelet = self._kubelet
        now_us = self._clock.now_us
        finding = Frozen()
        if kubelet.has_power:
            is_pod_ending = self._worker.stage != "syncing"
            ending = diagnose_exit(self._worker.pod, container, is_pod_ending=is_pod_ending)
            finding = ending.to_frame(now_us // 1_000)
        stop = StopRow(now_us, queue.pod, kubelet.name, queue.length - queue.abandoned, finding)
        queue.end(stop, STOPPED if kubelet.has_power else "node down")

    def _plan_check(self, due_ms: int | None) -> None:
        if due_ms is None:
            return
        now_us = self._clock.now_us
        check_ms = max(due_ms, now_us // 1_000 + 1)  # a throttled container's times are rounded
        if self._planned_ms is None or check_ms < self._planned_ms:
            self._planned_ms = check_ms
            self._clock.later(check_ms * 1_000 - now_us, partial(self._run_check, check_ms))

    def _run_check(self, check_ms: int) -> None:
        if self._planned_ms == check_ms:  # otherwise, an earlier check has replaced this one
            self._planned_ms = None
            self.follow_runtime()

    def _wake_worker(self) -> None:
        # The worker may be in the middle of a step.
        self._clock.later(0, partial(self._kubelet.wake_worker, self._uid))


def find_server(worker: PodWorker, port: int, *, now_ms: int) -> ContainerRecord | None:
    """Return the container that serves a port, or None if the port is closed. A sidecar does not
    stand in for a container that is restarting.
    """
    runtime = worker.runtime
    name = _find_port_owner(worker, port)
    if not name and port and runtime.has_network:
        owner = listener(worker, port, None, now_ms=now_ms)
        name = "" if owner is None else owner.record.name
    container = runtime.seen.find(name or choose_server(worker))
    if container is None or container.state != "running":
        return None
    return runtime.find_responder(container.id, port)


def _find_port_owner(worker: PodWorker, port: int) -> str:
    """Return the container that declares a port, or "" if none does."""
    spec = worker.pod.spec
    for container in (*spec.containers, *filter(is_sidecar, spec.init_containers)):
        if any(entry.container_port == port for entry in container.ports):
            return container.name
    return ""


def read_speed(worker: PodWorker, container: ContainerRecord, *, is_hung: bool) -> Speed:
    """Return the speed at which a running container serves requests."""
    behavior = worker.runtime.behavior(container.name)
    resources = filter(None, (container.resources, worker.pod.spec.resources))
    limits = [entry.limits["cpu"].milli_value for entry in resources if "cpu" in entry.limits]
    limit_milli = min(filter(None, limits), default=inf)
    spare_milli = max(limit_milli - worker.runtime.cpu_milli(container.name), 0)
    return Speed(
        cpu_milli=int(min(limit_milli, ONE_THREAD)),
        answers_per_s=behavior.answers_per_s,
        delay_us=behavior.answer_ms * 1_000,
        spare_milli=int(min(spare_milli, ONE_THREAD)),
        is_stalled=is_hung or behavior.answers_per_s == 0,
    )


def main_container(spec: PodSpec, running: Sequence[ContainerRecord]) -> ContainerRecord:
    """Return the running container that comes first in the manifest. The runtime lists the newest
    one first, which is usually a sidecar.
    """
    names = [container.name for container in (*spec.containers, *spec.init_containers)]
    by_name = {container.name: container for container in running}
    return next((by_name[name] for name in names if name in by_name), running[0])


@memoized
def read_cpu_limit(spec: PodSpec) -> int:
    """Return the CPU limit of a Pod, in thousandths."""
    limit = pod_limits(spec).get("cpu")
    return limit.milli_value if limit else ONE_THREAD
