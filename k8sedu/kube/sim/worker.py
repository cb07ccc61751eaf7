"""The loop of a controller in simulated time, where watch events arrive with a delay and requests
take time.

The controller itself is a pure core without a clock. This module passes it one key at a time. The
next key follows after all requests for the previous one have been answered.
"""

from collections.abc import Iterator
from functools import partial
from typing import Any, Protocol

from k8sedu.kube.api.errors import ApiError, InternalError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.sim.component import ComponentContext, Listener
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, format_object_name
from k8sedu.kube.sim.decision_record import read_generation
from k8sedu.sim.seeds import stream

THINK_US = 500
"""The duration of a sync without its requests."""
RETRY_US = 1_000_000
BURST = 100
QPS = 20
"""In a served cluster, a sync creates or deletes at most `BURST` Pods. After so many requests, the
controller waits as long as they take at `QPS` requests per second (`--kube-api-qps` of
kube-controller-manager). Real clients get their responses in between.
"""
DELETE_QPS = 200
"""The rate after a sync that has only deleted objects. It is higher than in a real cluster, so that
you can quickly undo a number that was too large.
"""


class WorkerContext(ComponentContext, Protocol):
    """The parts of the cluster that a controller's loop uses."""

    @property
    def request_us(self) -> int:
        """Duration of a request to the API server."""
        ...


class Worker:
    """Runs one loop in simulated time."""

    def __init__(self, cluster: WorkerContext, loop: Loop, connection: Connection) -> None:
        self.cluster = cluster
        self.loop = loop
        self.connection = connection
        self.works = True
        self._causes: dict[str, int] = {}
        """Key → the step that caused its sync."""
        self._busy_until_us = 0
        self._planned_us: int | None = None
        # Wrap the controller's sync function, so that each write is recorded with its cause.
        self._sync = loop.sync
        loop.sync = self._sync_with_cause
        loop.queue.noticed = self._remember_cause
        if cluster.recording.decisions is not None:
            loop.on_decision = self._record_decision
        self._listeners: list[Listener] = []
        self._rng = stream(cluster.seed, connection.name)
        for informer in loop.informers:
            self.watch(informer)

    def watch(self, informer: Informer[Any]) -> None:
        """Fill the cache of an informer, and keep it up to date.

        Each kind has its own watch, so an event of one kind may arrive before an older one of
        another kind.
        """
        name = self.connection.name
        informer.handlers.insert(0, self.connection.hear)
        hear = partial(self.hear, informer)
        self._listeners.append(self.cluster.listen(name, hear, (informer.cls,), self._rng))
        self.hear(informer)

    def add(self, informer: Informer[Any]) -> None:
        """Add an informer to a loop that is already running."""
        self.loop.informers += (informer,)
        self.watch(informer)

    def hear(self, informer: Informer[Any]) -> None:
        """Process the pending watch events of an informer, and schedule the loop."""
        if not self.works:
            return
        self.loop.now_ms = self.cluster.now_ms
        try:
            informer.run(now_ms=self.cluster.now_ms)
        except ApiError:  # the API server is unavailable: retry soon
            self.cluster.later(RETRY_US, partial(self.hear, informer))
            return
        self._schedule_sync()

    def catch_up(self) -> None:
        """Process all pending watch events."""
        for informer in self.loop.informers:
            self.hear(informer)

    def stop(self) -> None:
        """Stop the process."""
        self.works = False
        self.cluster.forget(self._listeners)

    def _remember_cause(self, key: str) -> None:
        self._causes[key] = self.connection.because

    def _record_decision(self, subject: ApiObject, decision: SyncDecision) -> None:
        decisions = self.cluster.recording.decisions
        assert decisions is not None, "otherwise the loop has no listener"
        self.connection.subject = format_object_name(subject)
        generation = read_generation(subject)
        decisions.put(self.connection.subject, decision, self.cluster.now_us, generation=generation)

    def _sync_with_cause(self, key: str, now_ms: int) -> Iterator[str]:
        self.connection.subject = ""
        self.connection.because = self._causes.pop(key, UNKNOWN_CAUSE)
        try:
            yield from self._sync(key, now_ms)
        except ApiError:
            raise
        except Exception as error:
            if not self.cluster.survives(error, self.connection.name):
                raise
            raise InternalError(str(error)) from error  # the key is tried again after a back-off

    def _schedule_sync(self) -> None:
        """Schedule the loop for the next time at which it has something to do."""
        queue = self.loop.queue
        now_us = self.cluster.now_us
        if len(queue):
            due_us = now_us
        elif queue.next_ms is not None:
            due_us = queue.next_ms * 1_000
        else:
            return
        at_us = max(due_us, self._busy_until_us, now_us)
        if self._planned_us is None or at_us < self._planned_us:
            self._planned_us = at_us
            self.cluster.later(at_us - now_us, lambda: self._process_next_key(at_us))

    def _process_next_key(self, at_us: int) -> None:
        if self._planned_us != at_us or not self.works:
            return
        self._planned_us = None
        requests_before = self.connection.requests
        self.connection.because = UNKNOWN_CAUSE
        actions = self.loop.work(now_ms=self.cluster.now_ms)
        request_count = self.connection.requests - requests_before
        # The time grows as if the requests were sent in parallel batches of 1, 2, 4 and so on.
        batches = request_count.bit_length()
        self._busy_until_us = self.cluster.now_us + THINK_US + batches * self.cluster.request_us
        if request_count >= BURST and self.cluster.clock_ms is not None:
            only_deletes = actions and all(action.startswith("delete ") for action in actions)
            self._busy_until_us += (
                request_count * 1_000_000 // (DELETE_QPS if only_deletes else QPS)
            )
        self._schedule_sync()


def frame_of(workers: dict[str, Worker]) -> dict[str, tuple[str, ...]]:
    """Return the keys in the work queue of each loop."""
    return {
        name: worker.loop.queue.ready for name, worker in workers.items() if len(worker.loop.queue)
    }
