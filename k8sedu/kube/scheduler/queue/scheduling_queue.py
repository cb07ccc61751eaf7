"""The scheduling queue: its three queues, and the moves of Pods between them.

- **active**: Pods that are ready to be scheduled, highest priority first, then longest wait. The
  scheduler takes Pods from here.
- **backoff**: Pods that have just failed and wait 1 s, 2 s, 4 s, … at most 10 s.
- **unschedulable**: Pods that fit on no node. They are *not* retried until an event may help them,
  or five minutes have passed.

A Pod that fails joins the unschedulable Pods, unless an event that may help has arrived during the
attempt: such events are stored for every Pod *in flight*. An event moves a Pod to the backoff
queue, or to the active queue if its backoff is over. Since 1.33 the scheduler also takes Pods from
the backoff queue when the active queue is empty, since there are no other Pods for the backoff to
protect.

A gated Pod waits with the unschedulable Pods, and is not tried.

Source: kubernetes 1.35, pkg/scheduler/backend/queue/scheduling_queue.go, active_queue.go; KEP-4247
(hints), KEP-3521 (gates).
Left out: threads, and groups of Pods.
"""

from collections.abc import Callable, Iterable, Iterator
from enum import IntEnum
from itertools import chain
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.queue import events, hints
from k8sedu.kube.scheduler.queue.backoff import INITIAL_MS, MAX_MS, WINDOW_MS, Backoff
from k8sedu.kube.scheduler.queue.events import ANYTHING, ClusterEvent
from k8sedu.kube.scheduler.queue.heap import Heap
from k8sedu.kube.scheduler.queue.queued_pod import (
    Entry,
    Move,
    QueuedPod,
    QueueName,
    entry_of,
    priority_sort,
)
from k8sedu.kube.scheduler.releases import has
from k8sedu.releases import KUBERNETES

MAX_IN_UNSCHEDULABLE_MS = 300_000
"""How long a Pod waits before it is retried without an event."""
LEFTOVERS_EVERY_MS = 30_000
"""Interval between the checks for Pods that have waited for `MAX_IN_UNSCHEDULABLE_MS`."""
GATES = "SchedulingGates"


class QueueError(K8sEduError, ValueError):
    """Raised for a wrong call: a Pod is returned twice, or was never popped."""


class _Strategy(IntEnum):
    """How an event requeues an unschedulable Pod. Among several events, the highest value wins."""

    SKIP = 0
    AFTER_BACKOFF = 1
    IMMEDIATELY = 2


def scheduling_gates(pod: Pod) -> str:
    """Return the name of the plugin SchedulingGates if the Pod has a gate, otherwise ""."""
    return GATES if pod.spec.scheduling_gates else ""


class SchedulingQueue:
    """All Pods that wait for a node. A call costs O(log Pods), an event O(unschedulable Pods).

    >>> def pod(name, priority=0):
    ...     return Pod.of({"metadata": {"name": name, "uid": name}, "spec": {"priority": priority}})
    >>> queue = SchedulingQueue()
    >>> for each in (pod("low"), pod("high", 10)):
    ...     _ = queue.add(each, now_ms=0)
    >>> queue.pop(now_ms=1).key, (low := queue.pop(now_ms=2)).key
    ('high', 'low')
    >>> queue.return_unschedulable(low, ["NodeResourcesFit"], now_ms=3)
    'unschedulable'
    >>> gone = Pod.of({"metadata": {"name": "old"}, "spec": {"nodeName": "n1"}})
    >>> queue.move(events.ASSIGNED_POD_DELETE, gone, None, now_ms=4)
    [Move(pod='low', event='AssignedPodDelete', to='backoff')]

    Args:
        release: the release of Kubernetes. Since 1.32 hints check objects. Since 1.33 the backoff
            queue has windows, and Pods can be popped from it.
        initial_backoff_ms: the backoff after the first failure.
        max_backoff_ms: the longest backoff.
        sort: the sort key of the active queue.
        pre_enqueue: returns the name of the plugin that gates a Pod, or "".
    """

    def __init__(
        self,
        release: str = KUBERNETES,
        *,
        initial_backoff_ms: int = INITIAL_MS,
        max_backoff_ms: int = MAX_MS,
        sort: Callable[[QueuedPod], Any] = priority_sort,
        pre_enqueue: Callable[[Pod], str] = scheduling_gates,
    ) -> None:
        self.takes_from_backoff = has(release, "pop_from_backoff")
        self.hints_look_at_objects = has(release, "queueing_hints")
        self.counts_rejections = has(release, "rejections_counted")
        self.backoff = Backoff(initial_backoff_ms, max_backoff_ms, windows=self.takes_from_backoff)
        self.pre_enqueue = pre_enqueue
        self._active: Heap[QueuedPod] = Heap(sort)
        self._backoff: Heap[QueuedPod] = Heap(
            lambda queued: (queued.backoff_until_ms, *sort(queued))
        )
        self._errors: Heap[QueuedPod] = Heap(lambda queued: queued.backoff_until_ms)
        """Pods that failed with an error. They also back off, but are never popped early, so that
        they do not overload the API server.
        """
        self._unschedulable: dict[str, QueuedPod] = {}
        self._entries: dict[str, Entry] = {}
        """The entry of each pending Pod. A run lists them at every step, and few of them change."""
        self._in_flight: dict[str, int] = {}
        """UID of a popped Pod → the number of events before the pop. The first entry is the
        oldest.
        """
        self._events: list[tuple[ClusterEvent, Any, Any]] = []
        self._dropped_events = 0
        """The number of events that were dropped from the start of `_events`."""

    def __len__(self) -> int:
        """Return the number of pending Pods, without those in flight."""
        return len(self._active) + len(self._backoff) + len(self._errors) + len(self._unschedulable)

    # -- adding and removing Pods ------------------------------------------------------------------

    def add(self, pod: Pod, *, now_ms: int) -> QueueName:
        """Add a Pod to the active queue, or to the unschedulable Pods if it is gated."""
        return self._move_to_active(QueuedPod(pod, now_ms=now_ms))

    def pop(self, *, now_ms: int) -> QueuedPod | None:  # noqa: ARG002 (every call passes the time)
        """Remove and return the next Pod. The Pod is in flight until `done` is called or the Pod is
        returned to the queue.
        """
        queued = self._active.pop()
        # Backoff keeps a failing Pod from delaying others. With no others, it only wastes time.
        if queued is None and self.takes_from_backoff:
            queued = self._backoff.pop()
        if queued is None:
            return None
        del self._entries[queued.key]
        queued.attempts += 1
        queued.backoff_until_ms = 0
        queued.unschedulable_plugins = ()
        queued.pending_plugins = ()
        self._in_flight[queued.pod.metadata.uid] = self._event_count
        return queued

    def return_unschedulable(
        self,
        queued: QueuedPod,
        plugins: Iterable[str] = (),
        *,
        pending: Iterable[str] = (),
        now_ms: int,
    ) -> QueueName:
        """Return a popped Pod to the queue, and return the name of its new queue. `plugins`
        rejected it, and `pending` made it wait; if both are empty, the attempt failed with an
        error.

        Raises:
            QueueError: the Pod is already in a queue.
        """
        if self.find(queued.key) is not None:
            raise QueueError(
                f"{queued.key} is already in a queue; only a Pod that was popped can be requeued"
            )
        queued.unschedulable_plugins = tuple(plugins)
        queued.pending_plugins = tuple(pending)
        if queued.had_error:
            queued.consecutive_errors_count += 1
        else:
            queued.unschedulable_count += 1
            queued.consecutive_errors_count = 0
        # The new timestamp puts the Pod behind the waiting Pods of its priority.
        queued.timestamp_ms = now_ms
        queued.backoff_until_ms = self.backoff.until_ms(self._failure_count(queued), now_ms)
        destination = self._requeue_pod(queued, self._strategy_after_attempt(queued), now_ms=now_ms)
        self.done(queued.pod.metadata.uid)
        return destination

    def done(self, uid: str) -> None:
        """Record that a Pod is no longer in flight, because it was bound or deleted."""
        self._in_flight.pop(uid, None)
        # A Pod in flight needs only the events since its pop.
        oldest = next(iter(self._in_flight.values()), self._event_count)
        del self._events[: oldest - self._dropped_events]
        self._dropped_events = oldest

    def update(self, old: Pod, new: Pod, *, now_ms: int) -> list[Move]:
        """Update a pending Pod. The change itself may make it schedulable."""
        if new.metadata.uid in self._in_flight:
            # The running attempt uses the old Pod. If it fails, this change may justify a retry.
            self._events.extend((event, old, new) for event in events.pod_changes(old, new))
            return []
        for heap in (self._active, self._backoff, self._errors):
            queued = heap.get(new.key)
            if queued is not None:
                queued.pod = new
                heap.push(new.key, queued)
                self._note_entry(queued, self._entries[new.key].queue)
                return []
        queued = self._unschedulable.get(new.key)
        if queued is None:
            return [Move(new.key, events.POD_UPDATE.label, self.add(new, now_ms=now_ms))]
        queued.pod = new
        self._note_entry(queued, "unschedulable")
        for event in events.pod_changes(old, new):
            if moves := self._move_pods([queued], event, old, new, now_ms=now_ms):
                return moves
        return []

    def delete(self, pod: Pod) -> None:
        """Remove a Pod that was deleted or bound."""
        for heap in (self._active, self._backoff, self._errors):
            heap.remove(pod.key)
        self._unschedulable.pop(pod.key, None)
        self._entries.pop(pod.key, None)

    # -- events and timers -------------------------------------------------------------------------

    def move(self, event: ClusterEvent, old: Any, new: Any, *, now_ms: int) -> list[Move]:
        """Move the Pods that an event may help. `old` is None for an added object, `new` for a
        deleted one.
        """
        moves = self._move_pods(list(self._unschedulable.values()), event, old, new, now_ms=now_ms)
        if self._in_flight:
            # A running attempt does not see this change. Without the record, its Pod could fail
            # and then wait for an event that has already happened.
            self._events.append((event, old, new))
        return moves

    def activate(self, pod: Pod) -> list[Move]:
        """Move a Pod to the active queue immediately, even if its backoff is not over."""
        queued = (
            self._unschedulable.pop(pod.key, None)
            or self._backoff.remove(pod.key)
            or self._errors.remove(pod.key)
        )
        if queued is not None:
            return [Move(pod.key, events.FORCE_ACTIVATE.label, self._move_to_active(queued))]
        if pod.metadata.uid in self._in_flight:
            # Asynchronous preemption can finish before its Pod has returned to the queue.
            self._events.append((events.FORCE_ACTIVATE, None, pod))
        return []

    def flush_backoff(self, *, now_ms: int) -> list[Move]:
        """Activate all Pods whose backoff is over. The scheduler calls this every second."""
        moves = []
        for heap in (self._backoff, self._errors):
            while (first := heap.peek()) is not None and self.backoff.is_over(
                first.backoff_until_ms, now_ms
            ):
                heap.pop()
                moves.append(Move(first.key, events.BACKOFF_COMPLETE, self._move_to_active(first)))
        return moves

    def flush_unschedulable(self, *, now_ms: int) -> list[Move]:
        """Retry Pods that have waited for more than five minutes. The scheduler calls this every 30
        s.
        """
        timed_out = [
            queued
            for queued in self._unschedulable.values()
            if now_ms - queued.timestamp_ms > MAX_IN_UNSCHEDULABLE_MS
        ]
        return self._move_pods(timed_out, events.WILDCARD, None, None, now_ms=now_ms)

    def next_ms(self, *, now_ms: int) -> int | None:
        """Return the time of the next flush that moves a Pod; None if no flush would."""
        flushes_ms = [
            self.backoff.flush_time_ms(first.backoff_until_ms)
            for heap in (self._backoff, self._errors)
            if (first := heap.peek())
        ]
        timestamps_ms = [
            queued.timestamp_ms for queued in self._unschedulable.values() if not queued.is_gated
        ]
        if timestamps_ms:
            flushes_ms.append(
                _tick_after(min(timestamps_ms) + MAX_IN_UNSCHEDULABLE_MS, LEFTOVERS_EVERY_MS)
            )
        return max(min(flushes_ms), _tick_after(now_ms, WINDOW_MS)) if flushes_ms else None

    # -- reading -----------------------------------------------------------------------------------

    def find(self, key: str) -> QueuedPod | None:
        """Return the pending Pod with this key from any queue."""
        return (
            self._active.get(key)
            or self._backoff.get(key)
            or self._errors.get(key)
            or self._unschedulable.get(key)
        )

    def is_in_flight(self, uid: str) -> bool:
        """Return whether this Pod was popped and not yet returned, bound or deleted."""
        return uid in self._in_flight

    def pod_keys(self) -> list[str]:
        """Return the keys of all pending Pods, in the order of `entries`."""
        heaps = (self._active, self._backoff, self._errors)
        return [*chain.from_iterable(heap.names() for heap in heaps), *self._unschedulable]

    def entries(self) -> Iterator[Entry]:
        """Yield all pending Pods: the active ones in order, then the others."""
        return map(self._entries.__getitem__, self.pod_keys())

    def _rebuild_entries(self) -> Iterator[Entry]:
        yield from (entry_of(queued, "active") for queued in self._active)
        for heap in (self._backoff, self._errors):
            yield from (entry_of(queued, "backoff") for queued in heap)
        yield from (entry_of(queued, "unschedulable") for queued in self._unschedulable.values())

    def check(self) -> None:
        """Check that each Pod is in one queue, that the queues are in order, and that events are
        stored only for Pods in flight. O(Pods)
        """
        for heap in (self._active, self._backoff, self._errors):
            heap.check()
            assert all(queued.pod.metadata.uid not in self._in_flight for queued in heap), (
                "a Pod is both in a queue and in flight"
            )
            assert not any(queued.is_gated for queued in heap), (
                "a gated Pod is in a queue from which Pods are popped"
            )
        assert len(set(self.pod_keys())) == len(self), "a Pod is in two queues"
        assert len(self._entries) == len(self), "the queues and the entries have different Pods"
        assert list(self.entries()) == list(self._rebuild_entries()), "an entry is outdated"
        assert all(queued.had_error for queued in self._errors)
        assert not any(queued.had_error for queued in self._backoff)
        assert self._in_flight or not self._events, "events are stored although no Pod is in flight"
        assert list(self._in_flight.values()) == sorted(self._in_flight.values()), (
            "the first Pod in flight is not the oldest"
        )
        assert all(
            self._dropped_events <= events_at_pop <= self._event_count
            for events_at_pop in self._in_flight.values()
        )

    # -- choosing the queue ------------------------------------------------------------------------

    @property
    def _event_count(self) -> int:
        """The number of events stored so far, including those that were dropped since."""
        return self._dropped_events + len(self._events)

    def _failure_count(self, queued: QueuedPod) -> int:
        """Return the number of failures that determines the backoff: consecutive errors, or
        rejections (attempts before 1.34).
        """
        if not self.counts_rejections:
            return queued.attempts
        return queued.consecutive_errors_count or queued.unschedulable_count

    def _strategy_after_attempt(self, queued: QueuedPod) -> _Strategy:
        """Return how to requeue a Pod, given the events that arrived while it was in flight."""
        if queued.had_error:
            # No cluster event announces the end of an error, such as an API server outage.
            return _Strategy.AFTER_BACKOFF
        events_at_pop = self._in_flight.get(queued.pod.metadata.uid, self._event_count)
        missed = self._events[events_at_pop - self._dropped_events :]
        if not self.hints_look_at_objects:
            # Without hints, the real queue knows only that some event arrived, not which one.
            return _Strategy.AFTER_BACKOFF if missed else _Strategy.SKIP
        return max(
            (self._strategy_for_event(queued, event, old, new) for event, old, new in missed),
            default=_Strategy.SKIP,
        )

    def _strategy_for_event(
        self, queued: QueuedPod, event: ClusterEvent, old: Any, new: Any
    ) -> _Strategy:
        """Return how an event requeues a Pod, according to the plugins that rejected the Pod."""
        if event.resource == ANYTHING:
            # A wildcard event applies to every Pod, unless it names one, as ForceActivate does.
            if isinstance(new, Pod) and new.metadata.uid != queued.pod.metadata.uid:
                return _Strategy.SKIP
            return _Strategy.AFTER_BACKOFF
        by_kind = not self.hints_look_at_objects
        # Backoff is the price of a wasted scheduling cycle. A Pod that a plugin only told to wait
        # has not wasted one.
        for plugin in queued.pending_plugins:
            if hints.may_help(plugin, event, queued.pod, old, new, by_kind=by_kind):
                return _Strategy.IMMEDIATELY
        for plugin in queued.unschedulable_plugins:
            if hints.may_help(plugin, event, queued.pod, old, new, by_kind=by_kind):
                return _Strategy.AFTER_BACKOFF
        return _Strategy.AFTER_BACKOFF if queued.had_error else _Strategy.SKIP

    def _move_pods(
        self, waiting: list[QueuedPod], event: ClusterEvent, old: Any, new: Any, *, now_ms: int
    ) -> list[Move]:
        moves = []
        for queued in waiting:
            if queued.is_gated and not self._may_lift_gate(queued, event):
                continue
            strategy = self._strategy_for_event(queued, event, old, new)
            if strategy is not _Strategy.SKIP:
                del self._unschedulable[queued.key]
                moves.append(
                    Move(
                        queued.key, event.label, self._requeue_pod(queued, strategy, now_ms=now_ms)
                    )
                )
        # A Pod that is still gated is back where it was, which is not a move.
        return [move for move in moves if move.to != "unschedulable"]

    def _may_lift_gate(self, queued: QueuedPod, event: ClusterEvent) -> bool:
        registered = hints.events_of(queued.gating_plugin)
        return registered is None or event in registered

    def _requeue_pod(self, queued: QueuedPod, strategy: _Strategy, *, now_ms: int) -> QueueName:
        if strategy is _Strategy.SKIP:
            self._unschedulable[queued.key] = queued
            return self._note_entry(queued, "unschedulable")
        if (
            strategy is _Strategy.AFTER_BACKOFF
            and queued.backoff_until_ms
            and not self.backoff.is_over(queued.backoff_until_ms, now_ms)
        ):
            return self._move_to_backoff(queued)
        # The backoff runs from the failure, so it may have ended while the Pod was unschedulable.
        return self._move_to_active(queued)

    def _move_to_active(self, queued: QueuedPod) -> QueueName:
        if self._hold_if_gated(queued):
            return self._note_entry(queued, "unschedulable")
        self._active.push(queued.key, queued)
        return self._note_entry(queued, "active")

    def _move_to_backoff(self, queued: QueuedPod) -> QueueName:
        # Since 1.33 a Pod can be popped straight from the backoff queue, so its gates are checked
        # now. Older releases check them when the backoff ends.
        if self.takes_from_backoff and self._hold_if_gated(queued):
            return self._note_entry(queued, "unschedulable")
        heap = self._errors if queued.had_error else self._backoff
        heap.push(queued.key, queued)
        return self._note_entry(queued, "backoff")

    def _note_entry(self, queued: QueuedPod, name: QueueName) -> QueueName:
        """Note that a Pod is now in this queue, and return the queue's name."""
        self._entries[queued.key] = entry_of(queued, name)
        return name

    def _hold_if_gated(self, queued: QueuedPod) -> bool:
        """Run the PreEnqueue plugins. Return whether one gates the Pod, which then joins the
        unschedulable Pods.
        """
        queued.gating_plugin = self.pre_enqueue(queued.pod)
        if queued.gating_plugin:
            # The gate counts as a rejection, so that the plugin's events wake the Pod.
            queued.unschedulable_plugins = tuple(
                dict.fromkeys((*queued.unschedulable_plugins, queued.gating_plugin))
            )
            self._unschedulable[queued.key] = queued
        return queued.is_gated


def _tick_after(time_ms: int, every_ms: int) -> int:
    """Return the time of the first tick after this time."""
    return (time_ms // every_ms + 1) * every_ms
