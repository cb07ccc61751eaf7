"""The averaged form of load, `requests to`: requests as a continuous flow, for long runs.

Each Pod gets an equal share of the flow, and serves it at the `Speed` that customers meet. Below
its capacity, the response time is the mean of an M/M/1 queue. Beyond it, the Pod's *backlog* grows
until it takes as long as a client waits, and from then on the excess is lost.

By design, this differs from `customers to`:

- No work is done for clients that have given up. Under lasting overload, a Pod still answers as
  many requests as it can handle, while nearly all customers time out.
- There is no randomness. Below the capacity, no request is lost and no probe waits. Above 95 %
  utilization, the mean response time stops growing until there is a backlog.
- The clients have many addresses and never retry. Affinity and traffic policies do not apply.
- Time passes in whole seconds, and a request to a Pod that does not respond is lost at once.

All numbers are integers: rates in thousandths of a request per second, requests in millionths. So a
run is the same on every machine.

Source: M. Harchol-Balter, "Performance Modeling and Design of Computer Systems", chapter 13
(M/M/1).
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.kube.customers.curves import Load
from k8sedu.kube.kubelet.load import CLIENT_GIVE_UP_MS, Flow, flow

MILLION = 1_000_000
MIN_SPARE_CAPACITY = 50
"""The minimum spare capacity, in thousandths, in the formula for the waiting time. Above 95 %
utilization, the backlog adds the rest.
"""


def compute_response_us(service_us: int, *, utilization: int) -> int:
    """Return the mean response time of an M/M/1 queue. The utilization is in thousandths.

    >>> compute_response_us(10_000, utilization=900)
    100000
    """
    return service_us * 1_000 // max(MIN_SPARE_CAPACITY, 1_000 - utilization)


# -- a backlog at each Pod -------------------------------------------------------------------------


class Share(NamedTuple):
    """The requests that one Service has for one Pod."""

    requests: int
    service_us: int
    """How long the Pod needs for each."""


def serve_shares(shares: Sequence[Share], *, free_us: int, queued_us: int = 0) -> list[Flow]:
    """Return what becomes of each share in one period. All shares have the same chance.

    >>> [result] = serve_shares([Share(150 * MILLION, service_us=100_000)], free_us=1_000_000)
    >>> result.served // MILLION, result.waiting // MILLION, result.lost // MILLION
    (10, 100, 40)

    Args:
        shares: the new requests, and those that were already waiting.
        free_us: how much of the period the Pod has for them.
        queued_us: how long they must also wait for other requests.
    """
    needed = max(1, sum(share.requests * share.service_us for share in shares))
    done = min(needed, free_us * MILLION)
    patience_us = max(0, CLIENT_GIVE_UP_MS * 1_000 - queued_us)
    kept = min(needed, done + patience_us * MILLION)
    results = []
    for share in shares:
        served = share.requests * done // needed
        accepted = share.requests * kept // needed
        results.append(Flow(accepted - served, served, lost=share.requests - accepted))
    return results


# -- one backlog for equal Pods --------------------------------------------------------------------


class Backends(NamedTuple):
    """The Pods to which a Service sends requests."""

    working: int
    cpu_milli: int
    """The CPU limit of each Pod."""
    dead: int = 0
    """The number of Pods that are still in the rules but do not respond."""


class Queue(NamedTuple):
    """A Service whose Pods are equal and share one backlog, as in `kube.autoscale`. Only the CPU
    limit bounds a Pod, even if it is more than one core.
    """

    requests: Flow = Flow()
    """The results of the requests, in millionths."""
    cpu_us: int = 0
    """The CPU time of a Pod that has served requests from the beginning. All Pods share the work
    equally.
    """
    latency_us: int = 0
    """The response time of the latest request."""

    def after(self, load: Load, backends: Backends, *, now_ms: int, step_ms: int) -> Queue:
        """Return the queue after `step_ms`.

        >>> from k8sedu.kube.customers.curves import read_load
        >>> load = read_load("100/s, each takes 10ms")
        >>> busy = Queue().after(
        ...     load, Backends(working=2, cpu_milli=1_000), now_ms=0, step_ms=1_000
        ... )
        >>> busy.requests.served // MILLION, busy.cpu_us, busy.latency_us
        (100, 500000, 20000)
        >>> over = Queue().after(load, Backends(working=1, cpu_milli=500), now_ms=0, step_ms=1_000)
        >>> over.requests.served // MILLION, over.requests.waiting // MILLION, over.latency_us
        (50, 50, 1400000)
        """
        arrival_rate = load.per_s(now_ms)
        # Pods that do not respond still get their share of the requests, and all of these are lost.
        dead_rate = (
            arrival_rate * backends.dead // (backends.working + backends.dead)
            if backends.dead
            else 0
        )
        # The rate that the working Pods can serve, in thousandths of a request per second.
        capacity = backends.working * backends.cpu_milli * 1_000_000 // load.request_us
        next_flow = flow(
            self.requests, comes_per_s=arrival_rate - dead_rate, answers_per_s=capacity, ms=step_ms
        )
        requests = next_flow._replace(lost=next_flow.lost + dead_rate * step_ms)
        if not capacity:
            return Queue(requests, self.cpu_us)
        used_cpu_us = (
            (requests.served - self.requests.served)
            * load.request_us
            // (MILLION * backends.working)
        )
        service_us = load.request_us * 1_000 // backends.cpu_milli
        utilization = (arrival_rate - dead_rate) * 1_000 // capacity
        response_us = compute_response_us(service_us, utilization=utilization)
        backlog_us = requests.waiting * 1_000 // capacity
        return Queue(requests, self.cpu_us + used_cpu_us, response_us + backlog_us)
