"""Takes the snapshots of `kube.customers.snapshots`. A run without frames has no camera.

The camera only reads, so a run has the same steps with and without it.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from itertools import count, islice
from typing import Any, NamedTuple, Protocol

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.customers.demand import Demand
from k8sedu.kube.customers.snapshots import (
    INTERVAL_US,
    LISTED_REQUESTS,
    Way,
    is_sampled,
    make_ticket,
)
from k8sedu.kube.kubelet.probing import Asked, probe_of
from k8sedu.kube.sim.queues import Clock, PodQueue
from k8sedu.kube.sim.shop_floor import FloorReader

MAX_ARRIVALS_PER_S = 60
"""At a higher rate, the arrivals are those of a sample of the customers."""
PROBE_SHOWN_US = 600_000
TIMEOUT_SHOWN_US = 2_000_000
"""How long snapshots keep a probe at least, and how long they keep it after its timeout."""


class Tally(NamedTuple):
    """The state of the customers of one Service."""

    rate_milli: int
    totals: tuple[int, int, int]
    """The retries, the answered customers and the lost ones."""
    queues: Iterable[PodQueue]
    connections: Mapping[PodQueue | None, int]
    way: Way


class Subject(Protocol):
    """The customers in front of a camera."""

    def tally(self) -> Tally:
        """Return their state."""


class SentProbe(NamedTuple):
    """A probe in a queue."""

    kind: str
    sent_us: int
    turn: int
    """How many requests the queue has finished when it is the probe's turn."""
    due_us: int
    """When it times out; 0 if it is answered in time."""


class Camera:
    """Takes the snapshots of one Service's customers."""

    def __init__(self, clock: Clock, subject: Subject, reader: FloorReader) -> None:
        self._clock = clock
        self._subject = subject
        self._reader = reader
        self._stride = 1
        self._work_us = 0
        self._rows: list[tuple[Any, ...]] = []
        self._floor: tuple[Any, ...] | None = None
        self._counts: tuple[Any, ...] = ()
        self._arrivals: list[tuple[int, int, str, str]] = []
        self._setbacks: Counter[tuple[str, str]] = Counter()
        self._probes: dict[PodQueue, list[SentProbe]] = {}
        self._is_planned = False
        self._plan_tick()

    # -- what happens ------------------------------------------------------------------------------

    def follow_line(self, demand: Demand) -> None:
        """Choose the sample for a line. It does not shrink when retries multiply the requests."""
        peak_milli = max(point.per_s for point in demand.load.points)
        # After a line such as `0/s`, the Pods still work on the requests of the previous one.
        if peak_milli or not self._work_us:
            self._work_us = demand.load.request_us
        strides = (digit * 10**power for power in count() for digit in (1, 2, 5))
        self._stride = next(
            stride for stride in strides if peak_milli <= 1_000 * MAX_ARRIVALS_PER_S * stride
        )
        self.follow_change()

    def follow_change(self) -> None:
        """Take an extra snapshot, after whatever is happening at this instant."""
        if not self._is_planned:
            self._is_planned = True
            self._clock.later(0, self._take_snapshot)

    def follow_arrival(self, customer: int, attempt: int, pod: str, failure: str) -> None:
        """Note that an attempt has passed the rules. `pod` is empty if they have chosen none."""
        self._reader.follow_arrival(pod, failure)
        is_kept = is_sampled(customer, self._stride)
        if failure:
            # A few failures must show even among thousands of answers.
            is_kept = is_kept or (pod, failure) not in self._setbacks
            self._setbacks[pod, failure] += 1
        if is_kept:
            ticket = make_ticket(customer, attempt)
            self._arrivals.append((self._clock.now_us, ticket, pod, failure))

    def follow_failure(self, pod: str, cause: str) -> None:
        """Note that an attempt has failed after it had joined a queue."""
        self._setbacks[pod, cause] += 1

    def follow_probe(self, pod: Pod, queue: PodQueue, asked: Asked) -> None:
        """Note a probe of a Pod, if it is of a kind that waits in the Pod's queue."""
        containers = (spec for spec in pod.spec.containers if spec.name == asked.container)
        probe = next((probe_of(container, asked.kind) for container in containers), None)
        if probe is None or probe.exec or probe.tcp_socket or asked.answer is False:
            return
        now_us = self._clock.now_us
        due_us = 0 if asked.answer else now_us + 1_000_000 * probe.timeout_seconds
        sent = SentProbe(asked.kind, now_us, queue.finished + queue.length, due_us)
        self._probes.setdefault(queue, []).append(sent)

    # -- snapshots ---------------------------------------------------------------------------------

    def hand_over(self) -> tuple[tuple[Any, ...], ...]:
        """Return the snapshots since the last call. The first of them has its floor."""
        rows = tuple(self._rows)
        self._rows = []
        return rows

    def list_rest(self) -> tuple[tuple[Any, ...], ...]:
        """Return the snapshots for a run that ends now. The camera is not affected."""
        tally = self._subject.tally()
        return *self._rows, self._build_row(tally, self._read_floor(tally))

    def _plan_tick(self) -> None:
        self._clock.later(INTERVAL_US - self._clock.now_us % INTERVAL_US, self._tick)

    def _tick(self) -> None:
        self._take_snapshot()
        self._plan_tick()

    def _take_snapshot(self) -> None:
        self._is_planned = False
        tally = self._subject.tally()
        floor = self._read_floor(tally)
        self._probes = {
            queue: probes
            for queue in self._probes
            if queue.stop is None and (probes := list(self._list_recent_probes(queue)))
        }
        is_new_floor = floor != self._floor
        row = self._build_row(tally, floor if is_new_floor or not self._rows else None)
        # An empty shop needs no snapshots, so a checkpoint does not grow after the last report.
        if is_new_floor or row[2:] != self._counts:
            self._rows.append(row)
        self._floor = floor
        self._counts = row[2:]
        self._arrivals = []
        self._setbacks = Counter()

    def _read_floor(self, tally: Tally) -> tuple[Any, ...]:
        return self._reader.read_floor(tally.way, self._work_us)

    def _build_row(self, tally: Tally, floor: tuple[Any, ...] | None) -> tuple[Any, ...]:
        """Return the fields of a `Snapshot`."""
        queues = tuple(
            self._describe_queue(queue, tally.connections.get(queue, 0))
            for queue in tally.queues
            if queue.stop is None
        )
        setbacks = tuple((*key, attempts) for key, attempts in self._setbacks.items())
        head = self._clock.now_us, floor, tally.rate_milli, self._stride
        return *head, *tally.totals, queues, tuple(self._arrivals), setbacks

    def _describe_queue(self, queue: PodQueue, connections: int) -> tuple[Any, ...]:
        """Return the fields of a `QueueShot`."""
        condition = "" if queue.is_open else "closed"
        requests = list(islice(queue.requests, LISTED_REQUESTS))
        now_us = self._clock.now_us
        probes = tuple(
            (kind, sent_us, max(turn - queue.finished, 0), due_us if due_us <= now_us else 0)
            for kind, sent_us, turn, due_us in self._list_recent_probes(queue)
        )
        return (
            queue.pod,
            len(queue.requests),
            queue.abandoned,
            queue.lost,
            queue.wait_us,
            queue.finished,
            queue.wasted,
            "hung" if queue.speed.is_stalled else condition,
            connections,
            queue.service_us,
            tuple([request.ticket for request in requests]),
            tuple([request.is_abandoned for request in requests]),
            tuple([request.is_lost for request in requests]),
            probes,
        )

    def _list_recent_probes(self, queue: PodQueue) -> Iterator[SentProbe]:
        now_us = self._clock.now_us
        for probe in self._probes.get(queue, ()):
            if probe.due_us:
                is_recent = now_us < probe.due_us + TIMEOUT_SHOWN_US
            else:
                is_recent = queue.finished < probe.turn or now_us < probe.sent_us + PROBE_SHOWN_US
            if is_recent:
                yield probe
