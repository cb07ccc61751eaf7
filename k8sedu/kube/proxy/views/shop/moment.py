"""One moment of a shop, as values. It depends only on the run shortly before and after it.

A *lane* is a Pod with its queue. As in the picture of a Service, a dot leaves early and arrives at
the instant of its request. A film has a frame at every *tick*. What has happened within its last
few ticks is *recent*, so a film that plays faster remembers more.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import (
    HUNG,
    QUEUE,
    REPORT,
    STOPPED,
    Report,
    StopRow,
    read_reports,
)
from k8sedu.kube.customers.snapshots import (
    INTERVAL_US,
    Arrival,
    PodShot,
    QueueShot,
    Snapshot,
    Way,
    is_sampled,
    list_snapshots,
    read_ticket,
)
from k8sedu.kube.customers.views.services import name_service
from k8sedu.stage.layout.labels import label_name, label_replicas
from k8sedu.trace import Frozen, LineRecord, Step, Trace

SECOND_US = 1_000_000
FLIGHT_TICKS = 4
LANDING_TICKS = 3
LINE_TICKS = 10
RECENT_TICKS = 15
"""How long a dot travels, and how long a cross, a line of the script and other news stay."""
RATE_TICKS = 5
"""The period over which retries are counted."""
QUIET_TICKS = 2
MANY_RETRIES = 12
"""After this many retries in that period, `QUIET_TICKS` without one mean that they have ended."""
_TIME = attrgetter("time_us")
_NO_QUEUE = QueueShot("", 0, 0, 0, 0, 0, 0, "", 0, (0, 0), (), (), (), ())


class Lane(NamedTuple):
    """A Pod, its queue, and what has recently happened to them."""

    pod: PodShot
    queue: QueueShot = _NO_QUEUE
    received: int = 0
    """The number of requests that have joined the queue."""
    finished: int = 0
    """The number of requests that have left it."""
    setbacks: Mapping[str, int] = {}
    """Cause → the number of attempts that have failed."""
    stop: StopRow | None = None
    is_new: bool = False
    """Whether the Pod has become ready, or the shop has opened, within the recent period."""
    label: str = ""
    """What a sentence calls the Pod."""

    @property
    def is_reached(self) -> bool:
        """Whether a rule or an open connection leads to the Pod."""
        return bool(self.pod.rule or self.queue.connections)

    @property
    def can_serve(self) -> bool:
        """Whether the Pod would accept a request and work on it."""
        return bool(self.pod.mean_us) and self.pod.is_listening and not self.queue.condition

    @property
    def is_deaf(self) -> bool:
        """Whether the Pod counts as ready and its container runs on, but it refuses connections."""
        pod = self.pod
        # The EndpointSlice can learn of a new Pod's readiness before the camera does.
        is_ready = pod.state == "ready" or (pod.state == "starting" and pod.listed == "ready")
        return is_ready and not pod.is_listening and "stop" not in pod.findings

    @property
    def is_dead_end(self) -> bool:
        """Whether a line leads to the Pod, although it accepts no request."""
        return self.is_reached and not self.can_serve and self.queue.condition != "hung"

    @property
    def misses(self) -> dict[str, int]:
        """The `setbacks` that are due neither to the queue nor to its end."""
        in_queue = (QUEUE, HUNG, STOPPED)
        return {cause: count for cause, count in self.setbacks.items() if cause not in in_queue}

    @property
    def probe_stop(self) -> Frozen | None:
        """The finding `stop`, if a probe is stopping the container, has just stopped it, or is the
        reason why it does not run.
        """
        findings = self.pod.findings
        stop: Frozen | None = findings.get("stop")
        if stop is None and self.pod.outage == "stopped" and "exit" in findings:
            stop = findings.exit.get("stop")
        if stop is None and self.stop is not None:
            stop = self.stop.finding.get("stop")
        return stop if stop is not None and "probe" in stop else None

    @property
    def is_restarted(self) -> bool:
        """Whether a new container has taken the place of one that has recently stopped."""
        is_running = not self.pod.outage and "stop" not in self.pod.findings
        return self.stop is not None and is_running and self.pod.restarts > 0

    @property
    def is_draining(self) -> bool:
        """Whether the Pod is being deleted, and only works off the requests that it has."""
        is_working = self.queue.length > 0 and self.queue.condition != "hung"
        return self.pod.state == "terminating" and is_working and not self.is_reached

    @property
    def capacity(self) -> float:
        """The number of new requests per second that it can take off the customers' hands."""
        return SECOND_US / self.pod.mean_us if self.is_reached and self.can_serve else 0


class Flight(NamedTuple):
    """A request that is about to arrive, or has just arrived."""

    arrival: Arrival
    place: int
    """Its position in the queue afterward; 0 if its turn has come by then."""


class Totals(NamedTuple):
    """The counts up to a report, and the rates just before it."""

    time_us: int
    requests: int
    """The attempts, including retries."""
    answered: int
    lost: int
    capacity: float
    rate: float
    """The customers for which the script asks."""


NO_TOTALS = Totals(0, 0, 0, 0, 0, 0)


class Scaling(NamedTuple):
    """A decision of an autoscaler. The last two fields are percentages, if it has them."""

    time_us: int
    wanted: int
    utilization: int | None
    target: int | None


class Moment(NamedTuple):
    """Everything that one frame shows. Rates are per second."""

    time_us: int
    tick_us: int
    service: str
    way: Way
    lanes: tuple[Lane, ...]
    rate: float
    """The customers for which the script asks."""
    retry_rate: float
    """That of the last whole second, or of a few if the film plays faster."""
    answered: int
    lost: int
    recently_lost: int
    setbacks: Mapping[str, Mapping[str, int]]
    """Pod, or "" for none → cause → the number of attempts that have recently failed."""
    unrouted: Mapping[str, int]
    """Cause → how many of them have got no Pod from the rules as they are now."""
    report: Report
    """The next report, which has the customers' timeout."""
    stride: int
    """How many requests a moving dot stands for."""
    flights: tuple[Flight, ...]
    totals: Sequence[Totals]
    """Those of the whole run. A picture uses them only up to its own time."""
    line: LineRecord | None
    scaling: Scaling | None

    @property
    def capacity(self) -> float:
        """The number of requests per second that the Pods within reach can serve."""
        return sum(lane.capacity for lane in self.lanes)

    @property
    def load(self) -> float:
        """The number of requests per second, including retries."""
        return self.rate + self.retry_rate

    @property
    def timeout_us(self) -> int:
        """How long a customer waits for one attempt."""
        return 1_000 * self.report.timeout_ms

    @property
    def recent_us(self) -> int:
        """The length of the period that counts as recent."""
        return RECENT_TICKS * self.tick_us


class Footage:
    """What a run has recorded about one Service's customers, from a time on.

    Args:
        run: a run with frames in which the Service has customers.
        service: the key of the Service.
        tick_us: a multiple of the time between two snapshots.
        since_us: the time of the first moment that will be read.
        earlier: the totals of a run that is the same up to that time.
    """

    def __init__(
        self,
        run: Trace,
        service: str,
        tick_us: int,
        *,
        since_us: int = 0,
        earlier: Sequence[Totals] = (),
    ) -> None:
        self.service = service
        self.tick_us = tick_us
        self.end_us = run.duration_us
        first_us = max(since_us - RECENT_TICKS * tick_us - SECOND_US, 0)
        steps = run.between(first_us, self.end_us + 1)
        self.snapshots = _read_snapshots(run, service, first_us)
        self._reports = [
            report for step in steps for report in read_reports(step) if report.service == service
        ]
        self._stops = [stop for report in self._reports for stop in report.stops]
        self._stops.sort(key=_TIME)
        openings = (line for line in run.script if _opens_shop(line, service))
        self.opening_us = next((line.time_us for line in openings), self.start_us)
        """When the first customers come. The lines up to then only set the shop up."""
        news_us = max(first_us, self.opening_us + 1)
        self.lines = [line for line in run.script if line.has_run and line.time_us >= news_us]
        self._scalings = list(self._list_scalings(steps))
        totals = list(earlier[: bisect_left(earlier, since_us, key=_TIME)])
        for report in self._reports:
            if report.step.time_us >= since_us:
                totals.append(self._sum_up(report, totals[-1] if totals else NO_TOTALS))
        self.totals = tuple(totals)

    @property
    def start_us(self) -> int:
        """The time of the first snapshot."""
        return self.snapshots[0].time_us

    def list_times(self, since_us: int) -> list[int]:
        """Return the times of the frames: the ticks, the lines, and each change of a rule."""
        first_us = max(since_us, self.start_us)
        ticks_us = range(first_us + -first_us % self.tick_us, self.end_us, self.tick_us)
        times_us = {first_us, *ticks_us, self.end_us, *map(_TIME, self.lines)}
        for before, after in pairwise(self.snapshots):
            if after.floor is not before.floor and _list_rules(after) != _list_rules(before):
                times_us.add(after.time_us)
        return sorted(time_us for time_us in times_us if first_us <= time_us <= self.end_us)

    def read_moment(self, time_us: int) -> Moment:
        """Return the moment at a time."""
        recent_us = RECENT_TICKS * self.tick_us
        now = self._find_snapshot(time_us)
        before = self._find_snapshot(time_us - recent_us)
        report_count = bisect_left(self._reports, time_us, key=attrgetter("step.time_us"))
        report = self._reports[min(report_count, len(self._reports) - 1)]
        lines = _select(self.lines, time_us - LINE_TICKS * self.tick_us, time_us)
        scalings = _select(self._scalings, time_us - recent_us, time_us)
        speedup = self.tick_us // INTERVAL_US
        setbacks: dict[str, Counter[str]] = {}
        for snapshot in _select(self.snapshots, time_us - recent_us, time_us):
            for name, cause, attempts in snapshot.setbacks:
                setbacks.setdefault(name, Counter())[cause] += attempts
        return Moment(
            time_us=time_us,
            tick_us=self.tick_us,
            service=self.service,
            way=now.floor.way,
            lanes=self._list_lanes(time_us, setbacks),
            rate=now.rate_milli / 1_000,
            retry_rate=self._measure_retries(time_us),
            answered=now.total_answered,
            lost=now.total_lost,
            recently_lost=now.total_lost - before.total_lost,
            setbacks=setbacks,
            unrouted=self._count_unrouted(time_us),
            report=report,
            stride=now.stride * speedup,
            flights=tuple(self._list_flights(time_us, speedup)),
            totals=self.totals,
            line=lines[-1] if lines else None,
            scaling=scalings[-1] if scalings else None,
        )

    def _find_snapshot(self, time_us: int) -> Snapshot:
        return self.snapshots[max(bisect_right(self.snapshots, time_us, key=_TIME) - 1, 0)]

    def _sum_up(self, report: Report, before: Totals) -> Totals:
        time_us = report.step.time_us
        snapshot = self._find_snapshot(time_us - 1)
        return Totals(
            time_us,
            requests=before.requests + report.arrived + report.retries,
            answered=report.total_answered,
            lost=report.total_lost,
            capacity=sum(lane.capacity for lane in _pair_up(snapshot)),
            rate=snapshot.rate_milli / 1_000,
        )

    def _measure_retries(self, time_us: int) -> float:
        # Whole seconds keep the number still for long enough to read it.
        end_us = time_us - time_us % SECOND_US
        span_us = RATE_TICKS * self.tick_us
        retries = self._find_snapshot(end_us).total_retries
        retries -= self._find_snapshot(end_us - span_us).total_retries
        quiet_since = self._find_snapshot(time_us - QUIET_TICKS * self.tick_us)
        is_quiet = quiet_since.total_retries == self._find_snapshot(time_us).total_retries
        return 0 if is_quiet and retries >= MANY_RETRIES else retries * SECOND_US / span_us

    def _count_unrouted(self, time_us: int) -> Counter[str]:
        snapshots = _select(self.snapshots, time_us - RECENT_TICKS * self.tick_us, time_us)
        causes: Counter[str] = Counter()
        for before, after in pairwise(snapshots):
            causes.update({cause: attempts for pod, cause, attempts in after.setbacks if not pod})
            if causes and _list_rules(after) != _list_rules(before):
                causes.clear()
        return causes

    def _list_lanes(
        self, time_us: int, setbacks: Mapping[str, Mapping[str, int]]
    ) -> tuple[Lane, ...]:
        since_us = time_us - RECENT_TICKS * self.tick_us
        before = self._find_snapshot(since_us)
        lanes = {lane.pod.name: lane for lane in _pair_up(self._find_snapshot(time_us))}
        stops = {stop.pod: stop for stop in _select(self._stops, since_us, time_us)}
        # A Pod that is gone stays in the picture for as long as it explains a loss.
        for pod in before.floor.pods:
            if pod.name in setbacks and pod.name not in lanes:
                dead_pod = PodShot(pod.name, pod.node, "", "dead", "", "", "stopped", 0, pod.image)
                lanes[pod.name] = Lane(dead_pod)
        earlier_ready = {pod.name for pod in before.floor.pods if pod.state == "ready"}
        earlier_queues = {queue.pod: queue for queue in before.queues if queue.pod not in stops}
        replicas = label_replicas(list(lanes))
        for name, lane in lanes.items():
            earlier = earlier_queues.get(name, _NO_QUEUE)
            finished = max(lane.queue.finished - earlier.finished, 0)
            lanes[name] = lane._replace(
                received=max(finished + lane.queue.length - earlier.length, 0),
                finished=finished,
                setbacks=setbacks.get(name, {}),
                stop=stops.get(name),
                is_new=name not in earlier_ready or since_us < self.opening_us,
                label=replicas.get(name) or label_name(name),
            )
        return tuple(sorted(lanes.values(), key=_order_lane))

    def _list_flights(self, time_us: int, speedup: int) -> Iterator[Flight]:
        since_us = time_us - LANDING_TICKS * self.tick_us
        until_us = time_us + FLIGHT_TICKS * self.tick_us
        for snapshot in _select(self.snapshots, since_us, until_us + INTERVAL_US):
            queues = {queue.pod: queue for queue in snapshot.queues}
            for arrival in snapshot.arrivals:
                customer, _ = read_ticket(arrival.ticket)
                # The camera keeps some failures outside its sample, and so does a film at its pace.
                is_kept = speedup == 1 or is_sampled(customer, snapshot.stride * speedup)
                if is_kept and since_us < arrival.time_us <= until_us:
                    yield Flight(arrival, _find_place(arrival, queues.get(arrival.pod, _NO_QUEUE)))

    def _list_scalings(self, steps: Sequence[Step]) -> Iterator[Scaling]:
        """Yield the decisions with which an autoscaler has resized the owner of the Pods."""
        for write, status in pairwise(steps):
            is_resize = write.kind == "update" and write.actor == status.actor
            if is_resize and "wanted" in status.detail:
                prefix = write.detail.object.rpartition("/")[2] + "-"
                pods = self._find_snapshot(write.time_us).floor.pods
                if any(pod.name.startswith(prefix) for pod in pods):
                    detail = status.detail
                    yield Scaling(status.time_us, detail.wanted, detail.utilization, detail.target)


def _opens_shop(line: LineRecord, service: str) -> bool:
    if line.kind != CUSTOMERS.name or line.is_futile:
        return False
    return name_service(line.arguments.service) == name_service(service)


def _read_snapshots(run: Trace, service: str, since_us: int) -> list[Snapshot]:
    """Return the snapshots from the last one before a time on. An empty shop has few of them."""
    first_us = since_us
    while True:
        steps = run.between(first_us, run.duration_us + 1)
        carriers = (step for step in steps if step.kind in (REPORT, "end"))
        snapshots = list(list_snapshots(carriers, service))
        if not first_us or (snapshots and snapshots[0].time_us <= since_us):
            return snapshots
        first_us = max(2 * first_us - since_us - SECOND_US, 0)


def _select[Timed: (Snapshot, StopRow, LineRecord, Scaling)](
    items: Sequence[Timed], after_us: int, until_us: int
) -> Sequence[Timed]:
    return items[
        bisect_right(items, after_us, key=_TIME) : bisect_right(items, until_us, key=_TIME)
    ]


def _pair_up(snapshot: Snapshot) -> Iterator[Lane]:
    queues = {queue.pod: queue for queue in snapshot.queues}
    for pod in snapshot.floor.pods:
        yield Lane(pod, queues.get(pod.name, _NO_QUEUE))


def _list_rules(snapshot: Snapshot) -> list[tuple[str, bool]]:
    """Return the Pods that have a rule, and whether they run."""
    return [(pod.name, not pod.outage) for pod in snapshot.floor.pods if pod.rule]


def _order_lane(lane: Lane) -> tuple[object, ...]:
    # Shorter names come first, so that node-2 precedes node-10.
    pod = lane.pod
    return not pod.node, len(pod.node), pod.node, len(pod.name), pod.name


def _find_place(arrival: Arrival, queue: QueueShot) -> int:
    if arrival.failure:
        return 0
    if arrival.ticket in queue.tickets:
        return queue.tickets.index(arrival.ticket)
    return queue.length if queue.length > len(queue.tickets) else 0
