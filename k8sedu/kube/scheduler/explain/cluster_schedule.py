"""What the tables and the picture of a whole cluster's schedule need besides its trace."""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects import Node, Pod, PodDisruptionBudget, ReplicaSet
from k8sedu.trace import Frozen


class Refusal(NamedTuple):
    """An attempt in which no node has passed the filter."""

    time_us: int
    reasons: Mapping[str, tuple[str, ...]]
    """Node → the messages with which it was rejected."""
    message: str


class ScoredAttempt(NamedTuple):
    """The results of one scheduling cycle for each examined node."""

    time_us: int
    pod: Pod
    chosen: str
    verdicts: Mapping[str, tuple[str, float | None]]
    """Node → the reason against it, and its total score."""
    scores: Mapping[str, Mapping[str, int]]
    """Plugin → node → weighted score."""


class ScheduleState(NamedTuple):
    """The stored objects of one moment, by their keys, and what the API does not show."""

    nodes: Mapping[str, Node]
    pods: Mapping[str, Pod]
    replica_sets: Mapping[str, ReplicaSet]
    machines: Mapping[str, Frozen]
    """Node → its actual state, as in a frame."""
    refusals: Mapping[str, Refusal]
    """UID of a Pod → its last failed attempt."""
    has_scheduler: bool
    has_api_server: bool
    budgets: tuple[PodDisruptionBudget, ...] = ()
