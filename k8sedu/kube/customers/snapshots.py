"""What a run keeps for the picture of its customers: five *snapshots* per second.

A snapshot has the queues at one instant, and what has happened since the previous one. The frame of
each report has the snapshots since the previous report, and the frame of `end` has the rest. So
they cost no step, are no part of the digest, and are missing from a run without frames.

The *floor* is what changes less often: the Pods, the EndpointSlice and the rules. A *ticket* is the
number of one attempt of one customer.
"""

from collections.abc import Iterable, Iterator
from typing import Any, Final, Literal, NamedTuple

from k8sedu.kube.customers.records import ChoiceRule
from k8sedu.limits import RETRIES
from k8sedu.trace import Frozen, Step

FRAME_KEY: Final = "snapshots"
"""The field of a frame that maps a Service's key to its new snapshots, as plain tuples."""
INTERVAL_US = 200_000
LISTED_REQUESTS = 18
"""A snapshot lists this many requests of a queue. It only counts the others."""
NO_TICKET = -1
"""The ticket of a request that no customer has sent, such as one of `curl`."""
_TICKETS_PER_CUSTOMER = RETRIES.most + 1
_SAMPLE_RANGE = 2**16
_GOLDEN_STEP = 40_503

type PodState = Literal["ready", "not ready", "starting", "terminating", "dead"]


class PodShot(NamedTuple):
    """A Pod that the Service selects, or to which a rule still leads."""

    name: str
    node: str
    endpoint: str
    """Empty unless the EndpointSlice or a rule has it."""
    state: PodState
    """What the API server says."""
    listed: PodState | Literal[""]
    """What the EndpointSlice says, if it has the Pod."""
    rule: Literal["", "current", "stale"]
    """A stale rule is one that the EndpointSlice no longer asks for, or whose Pod is gone."""
    outage: Literal["", "stopped", "node down", "node cut off"]
    """Why the Pod cannot answer, whatever the API server says."""
    mean_us: int
    """How long it needs for a request on average; 0 if no container runs."""
    image: str = ""
    restarts: int = 0
    """As the kubelet counts them. The API server learns of a restart a little later."""
    findings: Frozen = Frozen()
    """Topic → the kubelet's latest finding about the container (`kube.kubelet.findings`)."""
    failures: Frozen = Frozen()
    """Kind of a probe → its number of failures in a row, if there are any."""
    is_listening: bool = True
    """False if a container runs, but refuses connections."""


class Way(NamedTuple):
    """What chooses a Pod for the customers."""

    node: str
    endpoints: tuple[str, ...]
    choice_rule: ChoiceRule = ""
    mode: str = "iptables"
    scheduler: str = "rr"


class Floor(NamedTuple):
    """The way to the Pods, and the Pods in the order of their creation."""

    way: Way
    pods: tuple[PodShot, ...]


class ProbeShot(NamedTuple):
    """A probe that was sent to a container's port a moment ago."""

    kind: str
    sent_us: int
    ahead: int
    """The number of requests that the Pod has to finish before it."""
    timed_out_us: int
    """When the kubelet gave up; 0 if it has not."""


class QueueShot(NamedTuple):
    """The queue of a running container that customers have reached."""

    pod: str
    length: int
    """The number of requests, including the one that is being served."""
    abandoned: int
    lost: int
    """How many of the `abandoned` requests were their customer's last attempt."""
    wait_us: int
    finished: int
    wasted: int
    """How many of the `finished` requests had no client anymore."""
    condition: Literal["", "hung", "closed"]
    connections: int
    """The number of open connections that lead to it."""
    service_us: tuple[int, int]
    """When the work on the first request began, and when it will be done at the current speed."""
    tickets: tuple[int, ...]
    """The first `LISTED_REQUESTS` requests."""
    has_given_up: tuple[bool, ...]
    """For each of them, whether its client has given up."""
    is_lost: tuple[bool, ...]
    """For each of them, whether it has given up without a retry."""
    probes: tuple[ProbeShot, ...]


class Arrival(NamedTuple):
    """An attempt that has passed the rules."""

    time_us: int
    ticket: int
    pod: str
    failure: str
    """Why it has reached no queue."""


class Setback(NamedTuple):
    """Attempts that have reached no queue, or have failed in one."""

    pod: str
    cause: str
    """As in a `CustomerRow`."""
    attempts: int


class Snapshot(NamedTuple):
    """One instant. The three totals count from the start of the run."""

    time_us: int
    floor: Floor
    rate_milli: int
    """The customers per second that the script asks for now, in thousandths."""
    stride: int
    """The `arrivals` are those of one in this many customers."""
    total_retries: int
    total_answered: int
    total_lost: int
    queues: tuple[QueueShot, ...]
    arrivals: tuple[Arrival, ...]
    setbacks: tuple[Setback, ...]


def make_ticket(customer: int, attempt: int) -> int:
    """Return the ticket for a customer's number and the number of an attempt, which starts at 1."""
    return customer * _TICKETS_PER_CUSTOMER + attempt - 1


def read_ticket(ticket: int) -> tuple[int, int]:
    """Return the number of the customer and that of the attempt.

    >>> read_ticket(make_ticket(7, 2))
    (7, 2)
    """
    customer, retries = divmod(ticket, _TICKETS_PER_CUSTOMER)
    return customer, retries + 1


def is_retry(ticket: int) -> bool:
    """Return whether a ticket belongs to a customer who has tried before."""
    return ticket != NO_TICKET and ticket % _TICKETS_PER_CUSTOMER > 0


def is_sampled(customer: int, stride: int) -> bool:
    """Return whether a customer is among the one in `stride` whose arrivals are kept.

    Every nth customer could always meet the same Pod of a round robin. Steps of the golden ratio
    are as even, but have no period.

    >>> sum(is_sampled(customer, 10) for customer in range(1_000))
    103
    """
    return customer * _GOLDEN_STEP % _SAMPLE_RANGE * stride < _SAMPLE_RANGE


def list_snapshots(steps: Iterable[Step], service: str) -> Iterator[Snapshot]:
    """Yield the snapshots that some steps have for a Service's key. Unchanged floors are shared."""
    floor = None
    for step in steps:
        for time_us, floor_fields, *totals, queues, arrivals, setbacks in _find_rows(step, service):
            if floor_fields is not None:
                new_floor = _restore_floor(*floor_fields)
                floor = floor if new_floor == floor else new_floor
            yield Snapshot._make(
                (
                    time_us,
                    floor,
                    *totals,
                    tuple(map(_restore_queue, queues)),
                    tuple(map(Arrival._make, arrivals)),
                    tuple(map(Setback._make, setbacks)),
                )
            )


def _find_rows(step: Step, service: str) -> tuple[tuple[Any, ...], ...]:
    by_service = (step.frame or Frozen()).get(FRAME_KEY, Frozen())
    rows: tuple[tuple[Any, ...], ...] = by_service.get(service, ())
    return rows


def _restore_floor(way: Iterable[Any], pods: Iterable[Any]) -> Floor:
    return Floor(Way._make(way), tuple(map(PodShot._make, pods)))


def _restore_queue(fields: tuple[Any, ...]) -> QueueShot:
    return QueueShot._make((*fields[:-1], tuple(map(ProbeShot._make, fields[-1]))))
