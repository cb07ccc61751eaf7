"""One attempt of a running scheduler, with the objects that explain its result."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.explain.explanation import Explanation


class ObservedAttempt(NamedTuple):
    """The latest of some consecutive attempts with the same result."""

    time_us: int
    explanation: Explanation
    objects: Mapping[str, Mapping[str, Any]]
    """Kind → key → object, for nodes, volumes, claims and storage classes."""
    preemption: Any = None
    waiting: tuple[tuple[str, str, int], ...] = ()
    """The other Pods in the queue: its part, the Pod's key, and its priority."""
    repeats: int = 0
    """The number of attempts; 0 if the scheduler has never tried the Pod."""
