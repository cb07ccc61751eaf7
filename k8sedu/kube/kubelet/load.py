"""The request queue of a container, which explains why an overloaded container looks dead.

A container can answer a limited number of requests per second. When more arrive, they wait in a
queue, and every request takes longer. The kubelet's HTTP probes wait in the same queue. A probe
that waits longer than its `timeoutSeconds` fails, and after `failureThreshold` failures a liveness
probe restarts a healthy container. A probe that runs a command in the container (`exec`) does not
wait in the queue.

Requests are modeled as a continuous flow and counted in thousandths, so that a run gives the same
numbers on every machine.

Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes"; the fluid
queue of queueing theory.
Left out: requests that take longer than others.
"""

from typing import NamedTuple

CLIENT_GIVE_UP_MS = 10_000
"""How long a client waits for a response before it gives up."""


class Flow(NamedTuple):
    """The numbers of requests to one Pod that are waiting, served and lost, in thousandths."""

    waiting: int = 0
    served: int = 0
    lost: int = 0


def flow(before: Flow, *, comes_per_s: int, answers_per_s: int | None, ms: int) -> Flow:
    """Return the numbers of requests after a period in which the rates do not change.

    >>> busy = flow(Flow(), comes_per_s=150, answers_per_s=100, ms=4_000)
    >>> busy, wait_ms(busy, 100)
    (Flow(waiting=200000, served=400000, lost=0), 2000)
    >>> flow(busy, comes_per_s=0, answers_per_s=100, ms=4_000)
    Flow(waiting=0, served=600000, lost=0)
    >>> flow(busy, comes_per_s=150, answers_per_s=0, ms=1_000)
    Flow(waiting=0, served=400000, lost=350000)

    Args:
        before: the numbers at the start of the period.
        comes_per_s: the number of new requests per second.
        answers_per_s: the number of requests that can be answered per second; None for no limit, 0
            if no container answers.
        ms: the length of the period.
    """
    total = before.waiting + comes_per_s * ms
    if answers_per_s is None:
        return Flow(0, before.served + total, before.lost)
    served = min(total, answers_per_s * ms)
    waiting = min(total - served, answers_per_s * CLIENT_GIVE_UP_MS)
    return Flow(waiting, before.served + served, before.lost + total - served - waiting)


def wait_ms(requests: Flow, answers_per_s: int | None) -> int:
    """Return how long the next request has to wait."""
    return requests.waiting // answers_per_s if answers_per_s else 0
