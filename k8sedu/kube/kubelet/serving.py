"""Whether the containers of a Pod respond to requests.

A cluster's clients send thousands of requests, and the result rarely changes between two of them.
So the last result is kept as long as only a change of the containers can change it.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.runtime import ContainerRuntime


class CachedServingResult(NamedTuple):
    """A result that stays the same until the state of the containers changes."""

    seen: Observed
    behaviors: Mapping[str, Behavior]
    port: int
    serves: bool


class PodServer:
    """The containers of one Pod, as clients see them.

    >>> from k8sedu.kube.api.objects.pod import Container
    >>> slow = Behavior(answers={"readiness": ((0, False), (9, True))})
    >>> runtime = ContainerRuntime({"app": slow})
    >>> runtime.run_sandbox(0)
    True
    >>> runtime.start(runtime.create(Container(name="app"), restart_count=0), now_ms=0)
    >>> server = PodServer(runtime)
    >>> [server.serves(80, now_ms=now_ms) for now_ms in (0, 8, 9, 10)]
    [False, False, True, True]
    """

    def __init__(self, runtime: ContainerRuntime) -> None:
        self.runtime = runtime
        self._last: dict[int, CachedServingResult] = {}

    def serves(self, port: int, *, now_ms: int) -> bool:
        """Return whether every running container responds on this port; 0 stands for any port."""
        runtime = self.runtime
        cached = self._last.get(port)
        observed = runtime.seen
        behaviors = runtime.behaviors
        # A container under load can close its port while it still runs.
        may_close = bool(port) and runtime.queues.is_under_load
        may_cache = not (runtime.has_network or runtime.commands.scripts or may_close)
        if (
            cached is not None
            and may_cache
            and cached.seen is observed
            and cached.behaviors is behaviors
        ):
            return cached.serves
        running = observed.running
        serves = bool(running) and all(
            runtime.ask(record.id, "readiness", port=port, now_ms=now_ms) for record in running
        )
        if may_cache and all(
            runtime.next_answer_ms(record.id, "readiness", port=port, now_ms=now_ms) is None
            for record in running
        ):
            self._last[port] = CachedServingResult(observed, behaviors, port, serves)
        return serves
