"""The customers of a Service, one by one: each sends a request, waits, and perhaps tries again.

Arrivals are a Poisson process, and the work of a request is exponential. Each of the two has its
own random numbers, and a retry repeats the same work, so two designs meet the same customers.

An `Entrance` decides which Pod gets a connection. A Service and a cluster differ only in that.

Left out: the time that packets travel.
"""

from collections import Counter, deque
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple, Protocol

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.customers.demand import Demand, draw_arrival_us
from k8sedu.kube.customers.records import (
    ANSWERED,
    HUNG,
    QUEUE,
    REFUSED,
    REPORT,
    RESET,
    STOPPED,
    TIMED_OUT,
    WAITING,
    CustomerOutcome,
    RefusalRow,
    RulesRow,
)
from k8sedu.kube.customers.snapshots import FRAME_KEY, Way, make_ticket
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.proxies import Proxies
from k8sedu.kube.sim.queues import Clock, PodQueue, Request
from k8sedu.kube.sim.shop_camera import Camera, Tally
from k8sedu.kube.sim.shop_floor import FloorReader
from k8sedu.sim.outcomes import no_effect
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

REPORT_INTERVAL_US = 1_000_000
ACTOR = "customers"
SUDDEN_CHANGES = frozenset(("synced", "fault", "kill"))
"""The kinds of steps that get a snapshot of their own, because they can strand customers."""


class Link(NamedTuple):
    """A connection to a Pod's queue, or the reason why there is none."""

    pod: str = ""
    queue: PodQueue | None = None
    failure: str = ""
    is_refused: bool = False
    """Whether the client learns of the failure at once. Otherwise, it waits for its timeout."""
    state: Any = None
    """What the entrance needs in order to check and close the connection."""
    redial: tuple[int, Callable[[], Link]] | None = None
    """If a proxy tries another Pod after a failure: the delay in microseconds, and that try."""
    refusal: RefusalRow | None = None


class Entrance(Protocol):
    """The path from the customers to the Pods of one Service."""

    def connect(self) -> Link:
        """Open a connection."""

    def read_rules(self) -> RulesRow:
        """Return what the part that chooses knows about the Service."""

    def read_way(self) -> Way:
        """Return where new connections can go."""

    def find_break(self, link: Link) -> str:
        """Return why packets no longer get through on a connection, or "" if they do."""

    def can_reuse(self, link: Link) -> bool:
        """Return whether the next request can take an open connection."""

    def close(self, link: Link) -> None:
        """Close a connection, or give up one that has failed."""


class CustomerContext(Clock, Protocol):
    """The parts of a cluster that customers use."""

    seed: int

    @property
    def recording(self) -> Any:
        """What records the steps."""
        ...

    @property
    def kubelets(self) -> Kubelets:
        """The nodes."""
        ...

    @property
    def proxies(self) -> Proxies:
        """The kube-proxies."""
        ...


class Attempt(Request):
    """One request of a customer, and that customer's history."""

    __slots__ = (
        "arrival_us",
        "cause",
        "count",
        "deadline_us",
        "is_over",
        "link",
        "number",
        "wave",
    )
    link: Link

    def __init__(self, wave: Wave, number: int, arrival_us: int, work_us: int, count: int) -> None:
        super().__init__(work_us, wave.demand.load.request_us)
        self.wave = wave
        self.number = number
        self.arrival_us = arrival_us
        self.count = count
        """How many attempts the customer has made, including this one."""
        self.deadline_us = 0
        self.cause = QUEUE
        """What the customer's wait is due to."""
        self.is_over = False

    @property
    def ticket(self) -> int:
        """What identifies the attempt in a picture."""
        return make_ticket(self.number, self.count)

    @property
    def is_lost(self) -> bool:
        """Whether the customer has given up on it, and has no retry left."""
        return self.is_abandoned and self.count > self.wave.demand.retries

    def answer(self) -> None:
        """Pass the answer to the customer, unless it gets lost on its way."""
        crowd = self.wave.crowd
        if failure := crowd.entrance.find_break(self.link):
            self.cause = failure
        else:
            crowd.end_attempt(self, ANSWERED)

    def drop(self, cause: str) -> None:
        """Let the customer fail. Only a machine that is still running resets a connection."""
        crowd = self.wave.crowd
        self.cause = crowd.entrance.find_break(self.link) or cause
        if self.cause == STOPPED:
            # The retry must not reach a kubelet that is in the middle of stopping its containers.
            crowd.cluster.later(0, partial(crowd.end_attempt, self, RESET))


class Wave:
    """The customers of one line. They share a timeout, so their attempts expire in order."""

    def __init__(self, crowd: Crowd, demand: Demand) -> None:
        self.crowd = crowd
        self.demand = demand
        self.began_us = crowd.cluster.now_us
        self.is_arriving = True
        self._attempts: deque[Attempt] = deque()
        """The attempts from the oldest unfinished one on."""
        self._has_timer = False

    def watch(self, attempt: Attempt) -> None:
        """Start the timeout of an attempt."""
        attempts = self._attempts
        while attempts and attempts[0].is_over:
            attempts.popleft()
        attempt.deadline_us = self.crowd.cluster.now_us + self.demand.timeout_ms * 1_000
        attempts.append(attempt)
        if not self._has_timer:
            self._set_timer()

    def _set_timer(self) -> None:
        cluster = self.crowd.cluster
        self._has_timer = True
        cluster.later(self._attempts[0].deadline_us - cluster.now_us, self._expire_attempts)

    def _expire_attempts(self) -> None:
        attempts = self._attempts
        now_us = self.crowd.cluster.now_us
        while attempts and (attempts[0].is_over or attempts[0].deadline_us <= now_us):
            self.crowd.end_attempt(attempts.popleft(), TIMED_OUT)
        self._has_timer = False
        if attempts:
            self._set_timer()


class Crowd:
    """All customers of one Service."""

    def __init__(self, cluster: CustomerContext, service: str, entrance: Entrance) -> None:
        self.cluster = cluster
        self.service = service
        self.entrance = entrance
        self.wave: Wave | None = None
        self._arrivals = stream(cluster.seed, ACTOR, service, "arrivals")
        self._work = stream(cluster.seed, ACTOR, service, "work")
        self._count = 0
        self._lost_count = 0
        self._waiting: dict[int, Attempt] = {}
        """A customer's number → the current attempt."""
        self._open_links: list[Link | None] = []
        self._turn = 0
        self._refusals: dict[RefusalRow, None] = {}
        self._queues: dict[PodQueue, None] = {}
        """The queues that customers have reached."""
        self._is_reporting = False
        self._reported_count = 0
        self._retries = 0
        self._failures: Counter[str] = Counter()
        self._rows: list[tuple[object, ...]] = []
        self._reported_retries = 0
        self.camera: Camera | None = None
        if cluster.recording.recorder.frames:
            reader = FloorReader(cluster, cluster.kubelets, cluster.proxies, service)
            self.camera = Camera(cluster, self, reader)

    # -- arrivals ----------------------------------------------------------------------------------

    def begin(self, demand: Demand) -> None:
        """Let customers arrive in this way from now on. Those who are waiting keep their habits."""
        self.wave = Wave(self, demand)
        if self.camera is not None:
            self.camera.follow_line(demand)
        self._resize_pool(demand.connections)
        self._plan_arrival(self.wave)
        if not self._is_reporting:
            self._plan_report()

    def share_connections(self, count: int) -> None:
        """Change the number of open connections. The curve of the arrivals goes on."""
        assert self.wave is not None
        began_us = self.wave.began_us
        self.wave = Wave(self, self.wave.demand._replace(connections=count))
        self.wave.began_us = began_us
        self._resize_pool(count)
        self._plan_arrival(self.wave)

    def _plan_arrival(self, wave: Wave) -> None:
        age_us = self.cluster.now_us - wave.began_us
        arrival_us = draw_arrival_us(wave.demand.load, age_us, self._arrivals)
        if arrival_us is None:
            wave.is_arriving = False
        else:
            self.cluster.later(arrival_us - age_us, partial(self._admit_customer, wave))

    def _admit_customer(self, wave: Wave) -> None:
        if wave is not self.wave:
            return  # a later line has replaced this one
        work_us = round(self._work.expovariate(1) * wave.demand.load.request_us)
        self._count += 1
        self._send(Attempt(wave, self._count - 1, self.cluster.now_us, work_us, count=1))
        self._plan_arrival(wave)

    # -- attempts ----------------------------------------------------------------------------------

    def _send(self, attempt: Attempt) -> None:
        self._waiting[attempt.number] = attempt
        link = self._choose_link(attempt.wave.demand)
        if not link.is_refused:
            attempt.wave.watch(attempt)
        self._follow_link(attempt, link)

    def _follow_link(self, attempt: Attempt, link: Link) -> None:
        attempt.link = link
        attempt.cause = link.failure or QUEUE
        if self.camera is not None:
            self.camera.follow_arrival(attempt.number, attempt.count, link.pod, link.failure)
        if link.refusal is not None:
            self._refusals[link.refusal] = None
        if link.queue is not None:
            self._queues[link.queue] = None
            link.queue.add(attempt)
        elif link.is_refused:
            self.end_attempt(attempt, REFUSED)
        elif link.redial is not None:
            delay_us, connect = link.redial
            self.cluster.later(delay_us, partial(self._redial, attempt, connect))

    def _redial(self, attempt: Attempt, connect: Callable[[], Link]) -> None:
        # The new connection serves only this attempt, even if the customers share connections.
        if not attempt.is_over:
            self._follow_link(attempt, connect())

    def end_attempt(self, attempt: Attempt, outcome: CustomerOutcome) -> None:
        """Close an attempt. After a failure, the customer retries at once, if any retry is left."""
        if attempt.is_over:
            return
        attempt.is_over = True
        link = attempt.link
        wave = attempt.wave
        if link.queue is None or not wave.demand.connections:
            self.entrance.close(link)
        if outcome == ANSWERED:
            self._dismiss_customer(attempt, outcome, "")
            return
        if link.queue is not None and attempt.cause == QUEUE:
            link.queue.abandon(attempt)
            attempt.cause = self._diagnose_wait(attempt)
        if outcome == TIMED_OUT and attempt.cause not in (QUEUE, HUNG):
            self._close_broken_links()
        self._failures[attempt.cause] += 1
        if self.camera is not None and link.queue is not None:
            self.camera.follow_failure(link.pod, attempt.cause)
        if attempt.count > wave.demand.retries:
            self._lost_count += 1
            self._dismiss_customer(attempt, outcome, attempt.cause)
            return
        self._retries += 1
        count = attempt.count + 1
        self._send(Attempt(wave, attempt.number, attempt.arrival_us, attempt.work_us, count))

    def _diagnose_wait(self, attempt: Attempt) -> str:
        """Return why an attempt has no answer yet."""
        link = attempt.link
        if link.queue is None or attempt.cause != QUEUE:
            return attempt.cause
        return self.entrance.find_break(link) or (HUNG if link.queue.speed.is_stalled else QUEUE)

    def _dismiss_customer(self, attempt: Attempt, outcome: CustomerOutcome, cause: str) -> None:
        del self._waiting[attempt.number]
        self._rows.append(self._build_row(attempt, outcome, cause))

    def _build_row(self, attempt: Attempt, outcome: CustomerOutcome, cause: str) -> tuple[Any, ...]:
        """Return the fields of a `CustomerRow`."""
        times_us = attempt.arrival_us, self.cluster.now_us
        return attempt.number, *times_us, attempt.link.pod, outcome, cause, attempt.count

    # -- connections -------------------------------------------------------------------------------

    def _choose_link(self, demand: Demand) -> Link:
        """Return a new connection, or the next of the open ones. Only a new one meets the rules."""
        if not demand.connections:
            return self.entrance.connect()
        if not self._open_links:
            self._resize_pool(demand.connections)  # for the retries of an earlier line
        self._turn = (self._turn + 1) % len(self._open_links)
        link = self._open_links[self._turn]
        if link is not None and (failure := self.entrance.find_break(link)):
            return link._replace(queue=None, failure=failure)  # the client does not know yet
        if link is not None and self._is_usable(link):
            return link
        if link is not None:
            self.entrance.close(link)
        link = self.entrance.connect()
        self._open_links[self._turn] = None if link.queue is None else link
        return link

    def _is_usable(self, link: Link) -> bool:
        return link.queue is not None and link.queue.is_open and self.entrance.can_reuse(link)

    def _close_broken_links(self) -> None:
        """Close the open connections that have gone silent. Only a timeout reveals them."""
        for index, link in enumerate(self._open_links):
            if link is not None and self.entrance.find_break(link):
                self.entrance.close(link)
                self._open_links[index] = None

    def _resize_pool(self, size: int) -> None:
        for link in filter(None, self._open_links[size:]):
            self.entrance.close(link)
        del self._open_links[size:]
        self._open_links += [None] * (size - len(self._open_links))

    # -- reports -----------------------------------------------------------------------------------

    def _plan_report(self) -> None:
        self._is_reporting = True
        delay_us = REPORT_INTERVAL_US - self.cluster.now_us % REPORT_INTERVAL_US
        self.cluster.later(delay_us, self._record_report)

    def _record_report(self) -> None:
        report = self._build_report(self._rows)
        self._queues = {queue: None for queue in self._queues if queue.stop is None}
        self._reported_count = self._count
        self._reported_retries += self._retries
        self._retries = 0
        self._failures = Counter()
        self._refusals = {}
        self._rows = []
        self.cluster.recording.note(REPORT, ACTOR, **report)
        self._is_reporting = False
        # One more report follows the last arrivals, so that their rate ends at 0.
        is_arriving = report.arrived or (self.wave is not None and self.wave.is_arriving)
        if is_arriving or self._waiting or any(queue.length for queue in self._queues):
            self._plan_report()

    def build_last_report(self) -> Frozen:
        """Return the report for a run that ends now. The customers are not affected."""
        waiting_rows = [
            self._build_row(attempt, WAITING, self._diagnose_wait(attempt))
            for attempt in self._waiting.values()
        ]
        return self._build_report(self._rows + waiting_rows)

    def _build_report(self, rows: list[tuple[object, ...]]) -> Frozen:
        """Return the fields of a `Report`."""
        assert self.wave is not None
        demand = self.wave.demand
        mean_us = demand.load.request_us
        queues = [queue for queue in self._queues if queue.stop is None]
        return Frozen(
            service=self.service,
            arrived=self._count - self._reported_count,
            retries=self._retries,
            failures=Frozen(self._failures),
            waiting=len(self._waiting),
            queues=tuple(_describe_queue(queue, mean_us) for queue in queues),
            rows=tuple(rows),
            stops=tuple(tuple(queue.stop) for queue in self._queues if queue.stop is not None),
            rules=tuple(self.entrance.read_rules()),
            work_us=mean_us,
            timeout_ms=demand.timeout_ms,
            connections=demand.connections,
            total_answered=self._count - len(self._waiting) - self._lost_count,
            total_lost=self._lost_count,
            **({"refusals": tuple(map(tuple, self._refusals))} if self._refusals else {}),
        )

    # -- snapshots ---------------------------------------------------------------------------------

    def tally(self) -> Tally:
        """Return the current state for a snapshot."""
        assert self.wave is not None
        demand = self.wave.demand
        rate_milli = demand.load.per_s((self.cluster.now_us - self.wave.began_us) // 1_000)
        answered = self._count - len(self._waiting) - self._lost_count
        totals = self._reported_retries + self._retries, answered, self._lost_count
        links = filter(self._is_usable, filter(None, self._open_links))
        connections = Counter(link.queue for link in links)
        return Tally(rate_milli, totals, self._queues, connections, self.entrance.read_way())

    def follow_probe(self, pod: Pod, asked: Asked) -> None:
        """Let the camera see a probe, if customers have reached its Pod."""
        for queue in self._queues:
            if self.camera is not None and queue.pod == pod.name and queue.stop is None:
                self.camera.follow_probe(pod, queue, asked)


def _describe_queue(queue: PodQueue, mean_us: int) -> tuple[object, ...]:
    """Return the fields of a `QueueRow`."""
    present = queue.length, queue.abandoned, queue.wait_us, queue.speed.stretch(mean_us)
    limits = queue.speed.cpu_milli, queue.speed.answers_per_s, queue.speed.delay_us
    return queue.pod, *present, queue.finished, queue.wasted, *limits, queue.findings


class Customers:
    """The customers of all Services.

    Args:
        cluster: the time and the record.
        open_entrance: returns the entrance of a Service, given its key.
    """

    def __init__(self, cluster: CustomerContext, open_entrance: Callable[[str], Entrance]) -> None:
        self._cluster = cluster
        self._open_entrance = open_entrance
        self.crowds: dict[str, Crowd] = {}

    def begin(self, service: str, demand: Demand) -> Outcome:
        """Carry out a line `customers to` for the Service with this key."""
        if service not in self.crowds:
            self.crowds[service] = Crowd(self._cluster, service, self._open_entrance(service))
        crowd = self.crowds[service]
        wave = crowd.wave
        if wave is not None and wave.demand == demand:
            # The same curve starts over, which matters unless it is flat or has only just begun.
            is_flat = len({point.per_s for point in demand.load.points}) == 1
            if is_flat or wave.began_us == self._cluster.now_us:
                return no_effect("unchanged")
        crowd.begin(demand)
        return Outcome()

    def follow_probe(self, pod: Pod, asked: Asked) -> None:
        """Note that a kubelet has sent a probe."""
        for crowd in self.crowds.values():
            crowd.follow_probe(pod, asked)

    def follow_step(self, kind: str, detail: Frozen, frame: Frozen) -> Frozen:
        """Note a step of a run with frames. Return its frame with any snapshots that are due."""
        cameras = {service: crowd.camera for service, crowd in self.crowds.items() if crowd.camera}
        if kind in SUDDEN_CHANGES:
            for camera in cameras.values():
                camera.follow_change()
        if kind == REPORT:
            snapshots = {detail.service: cameras[detail.service].hand_over()}
        elif kind == "end" and cameras:
            snapshots = {service: camera.list_rest() for service, camera in cameras.items()}
        else:
            return frame
        return frame.evolve(**{FRAME_KEY: Frozen(snapshots)})

    def describe_end(self) -> dict[str, Any]:
        """Return the details that the step `end` has about customers."""
        reports = tuple(crowd.build_last_report() for crowd in self.crowds.values())
        return {"customer_reports": reports} if reports else {}
