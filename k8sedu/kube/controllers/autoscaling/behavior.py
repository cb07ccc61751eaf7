"""How fast an autoscaler may follow its metrics: stabilization windows prevent flapping, policies
limit the rate.

Metrics fluctuate, and Pods take time to start. An autoscaler that followed each change would always
have the number of Pods that was right a minute ago. So the autoscaler remembers its
recommendations. It scales down only to the *highest* recommendation of the last five minutes, and
up only to the lowest one of a second window, which is 0 seconds long by default. Then the policies
limit the change within a given period.

The replica count at the first sync is remembered as a recommendation, so nothing is scaled down in
the first minutes.

Source: kubernetes 1.35, pkg/controller/podautoscaler/horizontal.go (normalizeDesiredReplicas,
normalizeDesiredReplicasWithBehaviors); pkg/apis/autoscaling/v2/defaults.go.
"""

from collections.abc import Callable, Sequence
from math import ceil
from typing import NamedTuple

from k8sedu.kube.api.objects.autoscaling import ScalingBehavior, ScalingRules

DOWN_WINDOW_S = 300
"""The default of `--horizontal-pod-autoscaler-downscale-stabilization`."""

MESSAGES = {
    "ReadyForNewScale": "recommended size matches current size",
    "ScaleDownStabilized": (
        "recent recommendations were higher than current one, applying the highest recent"
        " recommendation"
    ),
    "ScaleUpStabilized": (
        "recent recommendations were lower than current one, applying the lowest recent"
        " recommendation"
    ),
    "DesiredWithinRange": "the desired count is within the acceptable range",
    "ScaleUpLimit": "the desired replica count is increasing faster than the maximum scale rate",
    "ScaleDownLimit": "the desired replica count is decreasing faster than the maximum scale rate",
    "TooManyReplicas": "the desired replica count is more than the maximum replica count",
    "TooFewReplicas": "the desired replica count is less than the minimum replica count",
}
"""Reason → message of the conditions `AbleToScale` and `ScalingLimited`."""


class ReplicaRecord(NamedTuple):
    """A recommendation or a change of the replica count, with its time."""

    at_ms: int
    replicas: int


class Memory(NamedTuple):
    """What an autoscaler remembers between syncs. This data is only in memory, so a restart of the
    controller manager loses it.
    """

    recommended: tuple[ReplicaRecord, ...] = ()
    added: tuple[ReplicaRecord, ...] = ()
    """The recent scale-ups; each record has the number of Pods added, not the new total."""
    removed: tuple[ReplicaRecord, ...] = ()
    """The same for scale-downs."""


class DesiredReplicas(NamedTuple):
    """The number of replicas that the metrics recommend, and its limits."""

    now: int
    """The current number of replicas."""
    wanted: int
    """The number that the metrics recommend."""
    least: int
    """The autoscaler's `minReplicas`."""
    most: int
    """The autoscaler's `maxReplicas`."""


class Allowed(NamedTuple):
    """The number of replicas that the behavior allows, and the reasons for it."""

    replicas: int
    stabilized: str
    """The reason of the condition `AbleToScale`."""
    limited: str
    """The reason of the condition `ScalingLimited`, which is true unless the reason is
    `DesiredWithinRange`.
    """
    is_limited: bool


def apply_scaling_behavior(
    desired_replicas: DesiredReplicas,
    behavior: ScalingBehavior | None,
    memory: Memory,
    *,
    now_ms: int,
) -> tuple[Allowed, Memory]:
    """Return the number of replicas that the behavior currently allows, and the new memory.

    >>> memory = Memory(recommended=(ReplicaRecord(0, 8),))
    >>> desired = DesiredReplicas(now=8, wanted=3, least=1, most=10)
    >>> apply_scaling_behavior(desired, None, memory, now_ms=60_000)[0]
    Allowed(replicas=8, stabilized='ScaleDownStabilized', limited='DesiredWithinRange',
    is_limited=False)
    >>> apply_scaling_behavior(desired, None, memory, now_ms=301_000)[0].replicas
    3
    """
    if behavior is None:
        stabilized, memory = _stabilize_by_default(desired_replicas.wanted, memory, now_ms)
        reason = "ScaleDownStabilized"
        replicas, limit_reason = _apply_default_limits(stabilized, desired_replicas)
    else:
        stabilized, memory = _stabilize_by_behavior(desired_replicas, behavior, memory, now_ms)
        reason = (
            "ScaleUpStabilized"
            if desired_replicas.wanted >= desired_replicas.now
            else "ScaleDownStabilized"
        )
        replicas, limit_reason = _apply_policies(
            stabilized, desired_replicas, behavior, memory, now_ms
        )
    if stabilized == desired_replicas.wanted:
        reason = "ReadyForNewScale"
    return Allowed(replicas, reason, limit_reason, is_limited=replicas != stabilized), memory


# -- windows ---------------------------------------------------------------------------------------


def _stabilize_by_default(recommended: int, memory: Memory, now_ms: int) -> tuple[int, Memory]:
    """Return the highest recommendation within the downscale window."""
    since_ms = now_ms - DOWN_WINDOW_S * 1_000
    highest = max(
        [
            recommended,
            *(record.replicas for record in memory.recommended if record.at_ms >= since_ms),
        ]
    )
    records = _add_record(
        memory.recommended,
        ReplicaRecord(now_ms, recommended),
        lambda record: record.at_ms < since_ms,
    )
    return highest, memory._replace(recommended=records)


def _stabilize_by_behavior(
    desired_replicas: DesiredReplicas, behavior: ScalingBehavior, memory: Memory, now_ms: int
) -> tuple[int, Memory]:
    """Return the current count, changed only as much as all recommendations in the window
    support.
    """
    up = behavior.scale_up or ScalingRules()
    down = behavior.scale_down or ScalingRules()
    up_cutoff_ms = now_ms - 1_000 * (up.stabilization_window_seconds or 0)
    window_s = down.stabilization_window_seconds
    down_cutoff_ms = now_ms - 1_000 * (DOWN_WINDOW_S if window_s is None else window_s)
    in_up_window = [record.replicas for record in memory.recommended if record.at_ms > up_cutoff_ms]
    in_down_window = [
        record.replicas for record in memory.recommended if record.at_ms > down_cutoff_ms
    ]
    lowest = min([desired_replicas.wanted, *in_up_window])
    highest = max([desired_replicas.wanted, *in_down_window])
    oldest_ms = min(up_cutoff_ms, down_cutoff_ms)
    records = _add_record(
        memory.recommended,
        ReplicaRecord(now_ms, desired_replicas.wanted),
        lambda record: record.at_ms < oldest_ms,
    )
    # Rise at most to the lowest recent recommendation, and fall at most to the highest.
    stabilized = min(max(desired_replicas.now, lowest), highest)
    return stabilized, memory._replace(recommended=records)


def _add_record(
    records: tuple[ReplicaRecord, ...],
    new: ReplicaRecord,
    is_expired: Callable[[ReplicaRecord], bool],
) -> tuple[ReplicaRecord, ...]:
    """Return the records with a new one added. It replaces an expired record, so that the list
    stays short.
    """
    for index in reversed(range(len(records))):
        if is_expired(records[index]):
            return (*records[:index], new, *records[index + 1 :])
    return (*records, new)


# -- limits ----------------------------------------------------------------------------------------


def _upper_limit(rate_limit: int, max_replicas: int) -> tuple[int, str]:
    """Return the stricter of two upper limits, and its reason."""
    if max_replicas > rate_limit:
        return rate_limit, "ScaleUpLimit"
    return max_replicas, "TooManyReplicas"


def _lower_limit(rate_limit: int, min_replicas: int) -> tuple[int, str]:
    """Return the stricter of two lower limits, and its reason."""
    if min_replicas < rate_limit:
        return rate_limit, "ScaleDownLimit"
    return min_replicas, "TooFewReplicas"


def _apply_default_limits(stabilized: int, desired_replicas: DesiredReplicas) -> tuple[int, str]:
    """Keep the count between the minimum and the maximum, and at most at twice the current number
    of Pods, or at 4 if that is greater.
    """
    rate_limit = max(2 * desired_replicas.now, 4)
    highest, reason = _upper_limit(rate_limit, desired_replicas.most)
    if stabilized < desired_replicas.least:
        return desired_replicas.least, "TooFewReplicas"
    return (highest, reason) if stabilized > highest else (stabilized, "DesiredWithinRange")


def _apply_policies(
    stabilized: int,
    desired_replicas: DesiredReplicas,
    behavior: ScalingBehavior,
    memory: Memory,
    now_ms: int,
) -> tuple[int, str]:
    """Keep the count between the minimum and the maximum, and within the configured policies."""
    if stabilized > desired_replicas.now and behavior.scale_up is not None:
        # A policy can only slow a change down, so its limit never lies behind the current count.
        rate_limit = max(
            desired_replicas.now,
            compute_scale_up_limit(desired_replicas.now, behavior.scale_up, memory, now_ms=now_ms),
        )
        highest, reason = _upper_limit(rate_limit, desired_replicas.most)
        if stabilized > highest:
            return highest, reason
    elif stabilized < desired_replicas.now and behavior.scale_down is not None:
        rate_limit = min(
            desired_replicas.now,
            compute_scale_down_limit(
                desired_replicas.now, behavior.scale_down, memory, now_ms=now_ms
            ),
        )
        lowest, reason = _lower_limit(rate_limit, desired_replicas.least)
        if stabilized < lowest:
            return lowest, reason
    return stabilized, "DesiredWithinRange"


def compute_scale_up_limit(
    replicas: int, rules: ScalingRules, memory: Memory, *, now_ms: int
) -> int:
    """Return the highest count that the scale-up policies allow. If there are several,
    `selectPolicy` chooses one; by default, the one that allows the highest count.

    >>> rules = ScalingRules.of(
    ...     {"policies": [{"type": "Pods", "value": 150, "periodSeconds": 120}]}
    ... )
    >>> compute_scale_up_limit(100, rules, Memory(added=(ReplicaRecord(0, 15),)), now_ms=60_000)
    235
    """
    if rules.select_policy == "Disabled" or not rules.policies:
        return replicas
    limits = []
    for policy in rules.policies:
        start = _replicas_at_period_start(replicas, policy.period_seconds, memory, now_ms)
        limits.append(
            start + policy.value
            if policy.type == "Pods"
            else ceil(start * (1 + policy.value / 100))
        )
    return min(limits) if rules.select_policy == "Min" else max(limits)


def compute_scale_down_limit(
    replicas: int, rules: ScalingRules, memory: Memory, *, now_ms: int
) -> int:
    """Return the lowest count that the scale-down policies allow.

    >>> rules = ScalingRules.of(
    ...     {"policies": [{"type": "Percent", "value": 50, "periodSeconds": 120}]}
    ... )
    >>> compute_scale_down_limit(100, rules, Memory(removed=(ReplicaRecord(0, 12),)), now_ms=60_000)
    56
    """
    if rules.select_policy == "Disabled" or not rules.policies:
        return replicas
    limits = []
    for policy in rules.policies:
        start = _replicas_at_period_start(replicas, policy.period_seconds, memory, now_ms)
        limits.append(
            start - policy.value if policy.type == "Pods" else int(start * (1 - policy.value / 100))
        )
    # `Min` selects the smallest change, which here is the highest count.
    return max(limits) if rules.select_policy == "Min" else min(limits)


def _replicas_at_period_start(replicas: int, period_s: int, memory: Memory, now_ms: int) -> int:
    """Return the count at the start of the period, computed from the changes that this autoscaler
    made.
    """
    since_ms = now_ms - 1_000 * period_s
    return replicas - _sum_changes(memory.added, since_ms) + _sum_changes(memory.removed, since_ms)


def _sum_changes(records: Sequence[ReplicaRecord], since_ms: int) -> int:
    return sum(record.replicas for record in records if record.at_ms > since_ms)


def record_scale_event(
    memory: Memory, behavior: ScalingBehavior | None, *, before: int, after: int, now_ms: int
) -> Memory:
    """Return the memory after a change of the count. The change is recorded only if there are
    policies.
    """
    if not behavior:
        return memory
    rules = behavior.scale_up if after > before else behavior.scale_down
    if not rules:
        return memory
    cutoff_ms = now_ms - 1_000 * max(
        (policy.period_seconds for policy in rules.policies), default=0
    )
    new = ReplicaRecord(now_ms, abs(after - before))
    if after > before:
        return memory._replace(
            added=_add_record(memory.added, new, lambda record: record.at_ms < cutoff_ms)
        )
    return memory._replace(
        removed=_add_record(memory.removed, new, lambda record: record.at_ms < cutoff_ms)
    )
