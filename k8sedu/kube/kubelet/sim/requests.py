"""Requests to the Pods of one node: which container serves them, how long they wait, and how many
are lost.

The requests go through a Service, so they only reach a Pod that is ready and whose node is
connected. All others are lost, because there is no other replica. Requests to a container that has
just crashed are lost, too, because the Service has not noticed yet.

Left out: other replicas of the Pod. `kube.simulate` has Services with many Pods.
"""

from typing import NamedTuple

from k8sedu.kube.kubelet.load import Flow, flow, wait_ms
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.port_server import choose_server
from k8sedu.kube.kubelet.request_queues import RequestQueues
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.trace import Frozen

SECOND_MS = 1_000


class RequestRoute(NamedTuple):
    """The destination of requests, and the rate at which they are answered."""

    is_open: bool = False
    """Whether the Service sends requests to the Pod."""
    answers_per_s: int | None = 0
    """The number of requests that the Pod can answer per second, or None for no limit."""
    obstacle: str = "absent"
    """Why a request would be lost: the Pod is "absent", "terminating" or "unready", its node is
    "disconnected", or its server is "stopped", "silent" or "overloaded".
    """
    server: str = ""


class Requests(RequestQueues):
    """The requests to one Pod."""

    def __init__(self, now_ms: int) -> None:
        self.rate = 0
        """The number of requests per second."""
        self.flow = Flow()
        """The running totals, in thousandths of a request."""
        self.way = RequestRoute()
        self.since_ms = now_ms
        self.reported = Flow()
        """The numbers of requests that were already reported."""
        self.loss = Frozen()
        """Why the latest lost request was lost."""

    @property
    def wait_ms(self) -> int:
        """How long the next request waits."""
        return wait_ms(self.flow, self.way.answers_per_s)

    def measure_wait_ms(self, container: ContainerRecord) -> int:
        """Return how long a probe of a container waits."""
        return self.wait_ms if container.name == self.way.server else 0

    def pass_time(self, now_ms: int) -> None:
        """Advance to `now_ms`. Nothing may have changed since the last call."""
        elapsed_ms = now_ms - self.since_ms
        rate = self.rate
        lost = self.flow.lost
        updated = flow(
            self.flow,
            comes_per_s=rate if self.way.is_open else 0,
            answers_per_s=self.way.answers_per_s,
            ms=elapsed_ms,
        )
        self.flow = (
            updated if self.way.is_open else updated._replace(lost=updated.lost + rate * elapsed_ms)
        )
        self.since_ms = now_ms
        if self.flow.lost > lost:
            way = self.way
            self.loss = Frozen(
                reason=way.obstacle, server=way.server, rate=rate, answers=way.answers_per_s
            )

    def find_way(self, worker: PodWorker | None, picture: Frozen | None, *, is_cut: bool) -> None:
        """Update which container serves the requests from now on."""
        barrier = _find_closed_route(picture, is_cut=is_cut)
        if worker is None:
            self.way = RequestRoute(obstacle=barrier or "absent")
            return
        server = choose_server(worker)
        answers = answers_per_s(worker, self.since_ms)
        obstacle = barrier or _find_server_problem(worker, server, answers)
        self.way = RequestRoute(not barrier, answers, obstacle, server)
        worker.runtime.queues = self

    def next_ms(self, worker: PodWorker | None) -> int | None:
        """Return the time of the next update, which is the next full second, or earlier if the
        container starts or stops answering.
        """
        if not self.rate and not self.flow.waiting:
            return None
        due_ms = self.since_ms - self.since_ms % SECOND_MS + SECOND_MS
        if worker is None:
            return due_ms
        record = worker.runtime.seen.find(choose_server(worker))
        if not record:
            return due_ms
        changes_ms = worker.runtime.next_answer_ms(record.id, "readiness", now_ms=self.since_ms)
        if changes_ms is None or changes_ms <= self.since_ms:
            return due_ms
        return min(due_ms, changes_ms)

    def news(self) -> dict[str, int]:
        """Return the numbers of requests that were served and lost since the last call, and how
        long the next request waits.
        """
        differences = {
            name: getattr(self.flow, name) // 1_000 - getattr(self.reported, name) // 1_000
            for name in ("served", "lost")
        }
        self.reported = self.flow
        return {**differences, "wait_ms": self.wait_ms}

    def picture(self) -> Frozen:
        """Return the values for the frames of a run."""
        return Frozen(
            rate=self.rate,
            lost=self.flow.lost // 1_000,
            answers=self.way.answers_per_s,
            wait_ms=self.wait_ms,
            loss=self.loss,
        )


def _find_closed_route(picture: Frozen | None, *, is_cut: bool) -> str:
    """Return why a Service's requests do not reach a Pod, or "" if they do."""
    if picture is None:
        return "absent"
    if picture.is_ending:
        return "terminating"
    if is_cut:
        return "disconnected"
    return "" if picture.is_ready else "unready"


def _find_server_problem(worker: PodWorker, server: str, answers: int | None) -> str:
    """Return why a server would lose a request that reaches it."""
    if answers != 0:
        return "overloaded"
    is_running = any(record.name == server for record in worker.runtime.seen.running)
    return "silent" if is_running else "stopped"


def answers_per_s(worker: PodWorker, now_ms: int) -> int | None:
    """Return the number of requests that a Pod can answer per second at this time. It is lower if a
    CPU limit throttles the container.
    """
    runtime = worker.runtime
    name = choose_server(worker)
    record = runtime.seen.find(name)
    if (
        record is None
        or record.state != "running"
        or not runtime.ask(record.id, "readiness", now_ms=now_ms)
    ):
        return 0
    max_rate = runtime.behavior(name).answers_per_s
    return max_rate if max_rate is None else int(max_rate * runtime.pace(name))
