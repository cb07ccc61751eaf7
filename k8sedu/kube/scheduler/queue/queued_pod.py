"""The records of the scheduling queue: a pending Pod, a move between queues, and an entry for
display.

Source: kubernetes 1.35, pkg/scheduler/framework/types.go (QueuedPodInfo);
plugins/queuesort/priority_sort.go.
"""

from typing import Literal, NamedTuple

from k8sedu.kube.api.objects.pod import Pod

type QueueName = Literal["active", "backoff", "unschedulable"]


class QueuedPod:
    """A Pod in the queue, with its history. Only the queue may change this record; after a pop,
    only the caller may change it.
    """

    def __init__(self, pod: Pod, *, now_ms: int) -> None:
        self.pod = pod
        self.key = pod.key
        """`namespace/name`, which does not change."""
        self.timestamp_ms = now_ms
        """When the Pod entered the queue; reset after each failure. Among Pods of equal priority,
        the earliest comes first.
        """
        self.added_ms = now_ms
        self.attempts = 0
        self.unschedulable_count = 0
        self.consecutive_errors_count = 0
        self.unschedulable_plugins: tuple[str, ...] = ()
        """Plugins that rejected the Pod in its last attempt, or that gate it."""
        self.pending_plugins: tuple[str, ...] = ()
        """Plugins that made the Pod wait. An event that may satisfy one of these plugins moves the
        Pod to the active queue, without backoff.
        """
        self.gating_plugin = ""
        self.backoff_until_ms = 0

    @property
    def is_gated(self) -> bool:
        """Whether a PreEnqueue plugin gates the Pod."""
        return bool(self.gating_plugin)

    @property
    def plugins(self) -> tuple[str, ...]:
        """All plugins that rejected the Pod or made it wait."""
        return tuple(dict.fromkeys((*self.unschedulable_plugins, *self.pending_plugins)))

    @property
    def had_error(self) -> bool:
        """Whether the last attempt ended with an error instead of a rejection."""
        return not self.unschedulable_plugins and not self.pending_plugins

    def __repr__(self) -> str:
        return f"QueuedPod({self.key}, attempts={self.attempts})"


class Move(NamedTuple):
    """A move of a Pod to another queue, with the label of the event that caused it."""

    pod: str
    event: str
    to: QueueName


class Entry(NamedTuple):
    """A pending Pod for display: its queue, the start of the wait, the end of the backoff, and the
    plugins that rejected it.
    """

    pod: str
    queue: QueueName
    priority: int
    since_ms: int
    until_ms: int
    attempts: int
    plugins: tuple[str, ...]
    gated_by: str


def priority_sort(queued: QueuedPod) -> tuple[int, int]:
    """Return the sort key of PrioritySort: highest priority first, then longest wait."""
    return (-(queued.pod.spec.priority or 0), queued.timestamp_ms)


def entry_of(queued: QueuedPod, name: QueueName) -> Entry:
    """Return the entry of a Pod in this queue."""
    return Entry(
        pod=queued.key,
        queue=name,
        priority=queued.pod.spec.priority or 0,
        since_ms=queued.timestamp_ms,
        until_ms=queued.backoff_until_ms if name == "backoff" else 0,
        attempts=queued.attempts,
        plugins=queued.plugins,
        gated_by=queued.gating_plugin,
    )
