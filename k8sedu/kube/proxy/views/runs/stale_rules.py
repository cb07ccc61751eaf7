"""When a node's rules still lead to a dead Pod."""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.proxy.frames import ServiceFrame, frame_of, list_routed_endpoints
from k8sedu.kube.proxy.packet import socket_of
from k8sedu.kube.proxy.views.runs.routing import require_steps_with_frames
from k8sedu.trace import Trace

ANSWERING = frozenset(("running", "terminating"))


class Window(NamedTuple):
    """The time during which a node's rules contained a dead endpoint."""

    node: str
    endpoint: str
    from_us: int
    until_us: int


def stale_endpoints(frame: ServiceFrame, node: str) -> tuple[str, ...]:
    """Return the dead endpoints in a node's rules."""
    alive = {pod.ip for pod in frame.pods.values() if pod.state in ANSWERING}
    endpoints = list_routed_endpoints(frame.nodes[node])
    return tuple(endpoint for endpoint in endpoints if socket_of(endpoint)[0] not in alive)


def windows(trace: Trace) -> Iterator[Window]:
    """Yield every time span during which a node's rules contained a dead endpoint, sorted by its
    end.
    """
    stale_since_us: dict[tuple[str, str], int] = {}
    steps = require_steps_with_frames(trace)
    for step in steps:
        if step.kind == "request":  # most steps; it changes neither Pods nor rules
            continue
        frame = frame_of(step)
        stale_now = {
            (node, endpoint) for node in frame.nodes for endpoint in stale_endpoints(frame, node)
        }
        for key in [key for key in stale_since_us if key not in stale_now]:
            yield Window(*key, stale_since_us.pop(key), step.time_us)
        stale_since_us |= {
            key: step.time_us for key in sorted(stale_now) if key not in stale_since_us
        }
    yield from (
        Window(*key, start_us, steps[-1].time_us) for key, start_us in stale_since_us.items()
    )
