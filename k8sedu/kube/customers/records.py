"""What a run stores about its customers: one *report* per second for each Service.

A report is the detail of a step. It has the rows of the customers who have left since the previous
one, so a customer costs no frame, and a checkpoint does not copy finished rows. The step `end` has
a last report for each Service, which includes the customers who are still waiting.
"""

from collections.abc import Iterator
from itertools import starmap
from operator import itemgetter
from typing import Final, Literal, NamedTuple

from k8sedu.trace import Frozen, Step, Trace

REPORT: Final = "customer_report"
"""The kind of the steps."""
type CustomerOutcome = Literal["answered", "timed out", "refused", "reset", "waiting"]
ANSWERED: Final = "answered"
TIMED_OUT: Final = "timed out"
REFUSED: Final = "refused"
RESET: Final = "reset"
WAITING: Final = "waiting"
QUEUE: Final = "queue"
"""The cause of an attempt that reached a Pod, and was not answered in time."""
STOPPED: Final = "stopped"
"""The cause of an attempt that was in the queue of a container when that container stopped."""
HUNG: Final = "no response"
"""The cause of an attempt that timed out in the queue of a container that served nothing."""
NOT_LISTENING: Final = "not listening"
"""The cause of an attempt that a running container refused, as it does while it starts up."""
ENTRY_LOST: Final = "entry node lost"
"""The cause of an attempt that entered at a node that was, or then went, down or out of reach."""
NO_SERVICE: Final = "no service"
"""The cause of an attempt at a Service that does not exist, or has no cluster IP."""
type ChoiceRule = Literal[
    "", "affinity", "internalTrafficPolicy", "externalTrafficPolicy", "topology", "balancer"
]


class CustomerRow(NamedTuple):
    """One customer. The Pod, the outcome and the cause are those of the last attempt."""

    number: int
    """The position in the order of arrival, from 0."""
    arrival_us: int
    end_us: int
    """When the customer left; for one who is still waiting, the end of the run."""
    pod: str
    """The Pod to which the rules sent the request, if any."""
    outcome: CustomerOutcome
    cause: str
    """One of the causes above, or another `kube.sim.routing.Failure`."""
    attempts: int


class QueueRow(NamedTuple):
    """The queue of one container at the time of a report. The counts are since its start."""

    pod: str
    length: int
    """The number of requests, including the one that is being served."""
    abandoned: int
    """How many of these have a client that has given up."""
    wait_us: int
    """How long the Pod needs for them."""
    mean_us: int
    """How long the Pod needs for a request on average, at its current speed."""
    finished: int
    wasted: int
    """How many of the finished requests had no client anymore."""
    cpu_milli: int
    """The CPU that the container may use, in thousandths."""
    answers_per_s: int | None
    delay_us: int
    """How long each answer takes after its work is done."""
    findings: Frozen
    """What the kubelet has found out about the container (`kube.kubelet.findings`)."""


class StopRow(NamedTuple):
    """The end of a container that customers have reached."""

    time_us: int
    pod: str
    node: str
    dropped: int
    """The number of requests in its queue whose clients were still waiting."""
    finding: Frozen
    """The kubelet's finding `exit` (`kube.kubelet.findings`); empty if the node has lost power."""


class RefusalRow(NamedTuple):
    """A running container that has refused customers, because its program does not listen."""

    pod: str
    image: str
    is_starting: bool
    """Whether the program has not listened since its start, and is going to."""
    is_probed: bool
    """Whether the Pod has a readiness or a startup probe, which could keep it out of the rules."""


class RulesRow(NamedTuple):
    """What the node at which the customers enter knows about their Service."""

    node: str
    pods: tuple[str, ...] = ()
    """The ready endpoints that would respond."""
    choice_rule: ChoiceRule = ""
    """The Service's setting that narrows the choice among them. A user's balancer has no node."""
    holdup: str = ""
    """What keeps kube-proxy from applying changes (`kube.sim.proxies.Holdup`)."""


class Report(NamedTuple):
    """The customers of one Service. The counts are since the previous report."""

    step: Step
    service: str
    """The key of the Service, such as "default/web"."""
    arrived: int
    retries: int
    failures: Frozen
    """Cause → the number of attempts that have failed, whether or not a retry followed."""
    waiting: int
    """The number of customers who are waiting for an answer now."""
    queues: tuple[QueueRow, ...]
    """The queues of the running containers that customers have reached."""
    rows: tuple[tuple[object, ...], ...]
    """The fields of a `CustomerRow` for each customer who has left."""
    stops: tuple[StopRow, ...]
    rules: RulesRow
    work_us: int
    """The average work of a request. It comes from the latest line, as do the following fields."""
    timeout_ms: int
    connections: int
    total_answered: int
    """The number of customers who have been answered since the start of the run."""
    total_lost: int
    refusals: tuple[RefusalRow, ...] = ()


def list_reports(run: Trace, service: str | None = None) -> list[Report]:
    """Return a run's reports in the order of time: all, or those for a Service's key."""
    reports = starmap(_read_report, _find_details(run))
    return [report for report in reports if service in (None, report.service)]


def read_reports(step: Step) -> list[Report]:
    """Return the reports in one step, if it has any."""
    return [_read_report(step, detail) for detail in list_details(step)]


def list_details(step: Step) -> tuple[Frozen, ...]:
    """Return the same reports as they are stored, which is quicker for reading their counts."""
    return (step.detail,) if step.kind == REPORT else step.detail.get("customer_reports", ())


def _read_report(step: Step, detail: Frozen) -> Report:
    return Report(
        step,
        detail.service,
        detail.arrived,
        detail.retries,
        detail.failures,
        detail.waiting,
        tuple(map(QueueRow._make, detail.queues)),
        detail.rows,
        tuple(map(StopRow._make, detail.stops)),
        RulesRow._make(detail.rules),
        detail.work_us,
        detail.timeout_ms,
        detail.connections,
        detail.total_answered,
        detail.total_lost,
        tuple(map(RefusalRow._make, detail.get("refusals", ()))),
    )


def has_customers(run: Trace, service: str | None = None) -> bool:
    """Return whether a run has a report: any, or one for a Service's key."""
    return any(service in (None, detail.service) for _, detail in _find_details(run))


def has_arrivals(run: Trace, service: str, time_us: int) -> bool:
    """Return whether a customer has come by some time to the Service with this key."""
    details = (detail for _, detail in _find_details(run) if detail.service == service)
    rows = (CustomerRow._make(row) for detail in details for row in detail.rows)
    return any(row.arrival_us <= time_us for row in rows)


def _find_details(run: Trace) -> Iterator[tuple[Step, Frozen]]:
    for step in run.where(REPORT):
        yield step, step.detail
    for step in run.steps[-1:]:
        for detail in step.detail.get("customer_reports", ()):
            yield step, detail


def list_customers(run: Trace, service: str) -> list[CustomerRow]:
    """Return the customers of a Service, given by its key, in the order of their arrival."""
    rows = [row for report in list_reports(run, service) for row in report.rows]
    return list(map(CustomerRow._make, sorted(rows, key=itemgetter(0))))


def list_departures(run: Trace, start_us: int, end_us: int) -> list[tuple[str, CustomerRow]]:
    """Return the customers who have both arrived and left within a period, each after the key of
    their Service.
    """
    details = (detail for step, detail in _find_details(run) if step.time_us >= start_us)
    rows = ((detail.service, CustomerRow._make(row)) for detail in details for row in detail.rows)
    return [
        (service, row)
        for service, row in rows
        if start_us <= row.arrival_us and row.end_us <= end_us and row.outcome != WAITING
    ]
