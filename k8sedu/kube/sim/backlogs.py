"""The backlog of `requests to` at each Pod. `kube.sim.load` has the arithmetic.

A backlog belongs to a container's queue (`kube.sim.queues`). It has that queue's speed, delays its
probes and its single requests, and ends with it. All Services that select a Pod share the time that
single requests leave, so a Pod never serves more than its capacity.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.customers.records import QUEUE, STOPPED
from k8sedu.kube.kubelet.load import CLIENT_GIVE_UP_MS, Flow
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.load import MILLION, Backends, Queue, Share, compute_response_us, serve_shares
from k8sedu.kube.sim.queues import ONE_THREAD, PodQueue
from k8sedu.kube.sim.routing import NO_NODE, delivery_failure, link_failure
from k8sedu.trace import Frozen

PERIOD_US = 1_000_000


class Arrivals(NamedTuple):
    """The new requests to one Service in a period."""

    requests: int
    """Their number, in millionths."""
    request_us: int
    """The CPU time of each."""
    endpoints: Sequence[Backend]


class Tally:
    """What has become of one Service's requests."""

    def __init__(self) -> None:
        self.served = 0
        self.waiting = 0
        self.losses: Counter[str] = Counter()
        """Cause → the lost requests. The causes are those of `kube.customers.records`."""
        self.request_us = 0
        self.queues: dict[PodQueue, None] = {}
        """The queues that have accepted requests in the latest period."""
        self.dead = 0
        """The number of endpoints that have not."""
        self.latencies_us: list[int] = []
        """The response time at each of the `queues`."""
        self.bottleneck = Frozen()
        """The latest Pod since the previous report whose backlog has overflowed, or has failed the
        `probe`.
        """
        self.probe = Frozen()
        """The latest probe since then that has timed out in a backlog, and has had an effect."""

    @property
    def totals(self) -> tuple[Queue, Backends]:
        """The state of the Service as a whole."""
        requests = Flow(self.waiting, self.served, MILLION * sum(self._count_losses().values()))
        latency_us = sum(self.latencies_us) // max(1, len(self.latencies_us))
        backends = Backends(len(self.queues), ONE_THREAD, self.dead)
        return Queue(requests, latency_us=latency_us), backends

    def take_causes(self) -> dict[str, Any]:
        """Return what a report says about the causes of losses, and begin the next report."""
        causes = {
            "losses": self._count_losses(),
            "bottleneck": self.bottleneck,
            "probe": self.probe,
        }
        self.bottleneck = Frozen()
        self.probe = Frozen()
        return {name: value for name, value in causes.items() if value}

    def _count_losses(self) -> Frozen:
        """Return cause → the number of whole requests that were lost so far."""
        counts = {cause: lost // MILLION for cause, lost in self.losses.items() if lost >= MILLION}
        return Frozen(counts)


class Backlog:
    """The requests that wait in one container. They are counted in millionths, by their Service."""

    def __init__(self, queue: PodQueue, node: str) -> None:
        self.queue = queue
        self.node = node
        self.arrived: dict[Tally, int] = {}
        self._waiting: dict[Tally, int] = {}
        self._busy_us = queue.measure_busy_us()
        """The time that single requests had taken at the end of the previous period."""

    def serve(self) -> None:
        """Serve the old and the new requests for one period."""
        queue = self.queue
        speed = queue.speed
        tallies = list(self._waiting | self.arrived)
        shares = [
            Share(
                self._waiting.get(tally, 0) + self.arrived.get(tally, 0),
                speed.stretch(tally.request_us),
            )
            for tally in tallies
        ]
        busy_us = self._take_busy_us()
        results = serve_shares(shares, free_us=PERIOD_US - busy_us, queued_us=queue.wait_us)
        wait_us = 0
        for tally, share, result in zip(tallies, shares, results, strict=True):
            self._waiting[tally] = result.waiting
            wait_us += result.waiting * share.service_us // MILLION
            work_us = min(tally.request_us, share.service_us * speed.spare_milli // ONE_THREAD)
            queue.used_us += result.served * work_us // MILLION
            tally.served += result.served
            tally.waiting += result.waiting
            if result.lost:
                tally.losses[QUEUE] += result.lost
                tally.bottleneck = self._describe_bottleneck(tally)
        queue.set_averaged_wait(wait_us)
        self._measure_latencies(busy_us)

    def drop(self, cause: str) -> None:
        """Lose all waiting requests."""
        for tally, waiting in self._waiting.items():
            tally.losses[cause] += waiting
        self._waiting = dict.fromkeys(self._waiting, 0)
        self._take_busy_us()
        self.queue.set_averaged_wait(0)

    def report_probe(self) -> None:
        """Tell the Services if a probe's wait has stopped the container, or has made it unready."""
        queue = self.queue
        findings = queue.findings
        stop = findings.get("stop") or findings.get("exit", Frozen()).get("stop")
        kind = stop.reason if stop else "readiness"
        finding = stop.get("probe") if stop else findings.get(kind)
        if not finding or finding.reason != "queued" or (stop and queue.stop is None):
            return
        for tally in self._waiting:
            # A stopped container explains more than a Pod that is only not ready.
            if queue not in tally.queues and (stop or tally.probe.get("kind", kind) == kind):
                tally.probe = Frozen(pod=queue.pod, kind=kind, finding=finding)
                tally.bottleneck = self._describe_bottleneck(tally)

    def _take_busy_us(self) -> int:
        """Return how much of this period single requests have taken."""
        earlier_us = self._busy_us
        self._busy_us = self.queue.measure_busy_us()
        return min(PERIOD_US, self._busy_us - earlier_us)

    def _measure_latencies(self, busy_us: int) -> None:
        queue = self.queue
        services_us = {tally: queue.speed.stretch(tally.request_us) for tally in self.arrived}
        needed_us = (
            sum(self.arrived[tally] * services_us[tally] for tally in services_us) // MILLION
        )
        utilization = (needed_us + busy_us) * 1_000 // PERIOD_US
        backlog_us = max(queue.averaged_wait_us, queue.wait_us)
        for tally, service_us in services_us.items():
            response_us = compute_response_us(service_us, utilization=utilization) + backlog_us
            # A request that would wait any longer for its turn is lost.
            longest_us = CLIENT_GIVE_UP_MS * 1_000 + service_us
            tally.latencies_us.append(min(response_us, longest_us) + queue.speed.delay_us)

    def _describe_bottleneck(self, tally: Tally) -> Frozen:
        """Return a Pod's capacity and what decides it. `answers_per_s` is 0 unless that does."""
        speed = self.queue.speed
        service_us = speed.stretch(tally.request_us)
        is_capped = speed.answers_per_s and MILLION // speed.answers_per_s == service_us
        has_other_load = any(count for other, count in self.arrived.items() if other is not tally)
        return Frozen(
            pod=self.queue.pod,
            service_us=service_us,
            request_us=tally.request_us,
            cpu_milli=speed.cpu_milli,
            answers_per_s=speed.answers_per_s if is_capped else 0,
            is_shared=has_other_load or self.queue.length > 0,
            is_like_others=all(
                queue.speed.stretch(tally.request_us) == service_us for queue in tally.queues
            ),
        )


class Backlogs:
    """The backlogs of all running containers that `requests to` has reached."""

    def __init__(self, kubelets: Kubelets) -> None:
        self._kubelets = kubelets
        self._backlogs: dict[PodQueue, Backlog] = {}
        self.tallies: dict[str, Tally] = {}
        """The key of a Service → the results of its requests."""

    def pass_period(self, arrivals: Mapping[str, Arrivals]) -> None:
        """Divide each Service's new requests among its endpoints, and let all Pods serve them."""
        for service, new in arrivals.items():
            self._divide_requests(self.tallies.setdefault(service, Tally()), new)
        for queue, backlog in list(self._backlogs.items()):
            failure = link_failure(self._kubelets, source=NO_NODE, target=backlog.node)
            if queue.stop is not None:
                backlog.drop(failure or STOPPED)
                del self._backlogs[queue]
            elif failure or queue.speed.is_stalled:
                backlog.drop(failure or "no response")
            else:
                backlog.serve()
            backlog.report_probe()
            backlog.arrived = {}

    def _divide_requests(self, tally: Tally, arrivals: Arrivals) -> None:
        tally.request_us = arrivals.request_us
        tally.waiting = 0
        tally.queues = {}
        tally.dead = 0
        tally.latencies_us = []
        if not arrivals.endpoints:
            tally.losses["no endpoints"] += arrivals.requests
            return
        share, remainder = divmod(arrivals.requests, len(arrivals.endpoints))
        for position, endpoint in enumerate(arrivals.endpoints):
            requests = share + (position < remainder)
            failure = delivery_failure(self._kubelets, endpoint.ip, endpoint.port, source=NO_NODE)
            backlog = None if failure else self._find_backlog(endpoint)
            if backlog is None:
                tally.losses[failure or "no response"] += requests
                tally.dead += 1
            else:
                backlog.arrived[tally] = backlog.arrived.get(tally, 0) + requests
                tally.queues[backlog.queue] = None

    def _find_backlog(self, endpoint: Backend) -> Backlog | None:
        """Return the backlog behind an endpoint, or None if no container serves requests there."""
        kubelet = self._kubelets.on[self._kubelets.node_of(endpoint.ip)]
        queue = kubelet.queues.find_queue(kubelet.addresses.owners[endpoint.ip], endpoint.port)
        if queue is None or not queue.is_open or queue.speed.is_stalled:
            return None
        if queue not in self._backlogs:
            self._backlogs[queue] = Backlog(queue, kubelet.name)
        return self._backlogs[queue]
