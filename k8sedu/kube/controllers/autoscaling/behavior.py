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

from __future__ import annotations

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


class Past(NamedTuple):
    """A recommendation or a change of the replica count, with its time."""

    at_ms: int
    replicas: int


class Memory(NamedTuple):
    """What an autoscaler remembers between syncs. This data is only in memory, so a restart of the
    controller manager loses it.
    """

    recommended: tuple[Past, ...] = ()
    added: tuple[Past, ...] = ()
    removed: tuple[Past, ...] = ()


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


def allowed(
    desired_replicas: DesiredReplicas,
    behavior: ScalingBehavior | None,
    memory: Memory,
    *,
    now_ms: int,
) -> tuple[Allowed, Memory]:
    """Return the number of replicas that the behavior currently allows, and the new memory.

    >>> memory = Memory(recommended=(Past(0, 8),))
    >>> desired = DesiredReplicas(now=8, wanted=3, least=1, most=10)
    >>> allowed(desired, None, memory, now_ms=60_000)[0]
    Allowed(replicas=8, stabilized='ScaleDownStabilized', limited='DesiredWithinRange',
    is_limited=False)
    >>> allowed(desired, None, memory, now_ms=301_000)[0].replicas
    3
    """
    if behavior is None:
        held, memory = _held_down(desired_replicas.wanted, memory, now_ms)
        reason = "ScaleDownStabilized"
        replicas, limit = _within(held, desired_replicas)
    else:
        held, memory = _held(desired_replicas, behavior, memory, now_ms)
        reason = (
            "ScaleUpStabilized"
            if desired_replicas.wanted >= desired_replicas.now
            else "ScaleDownStabilized"
        )
        replicas, limit = _at_rate(held, desired_replicas, behavior, memory, now_ms)
    if held == desired_replicas.wanted:
        reason = "ReadyForNewScale"
    return Allowed(replicas, reason, limit, is_limited=replicas != held), memory


# -- windows ---------------------------------------------------------------------------------------


def _held_down(wanted: int, memory: Memory, now_ms: int) -> tuple[int, Memory]:
    """Return the highest recommendation within the downscale window."""
    since_ms = now_ms - DOWN_WINDOW_S * 1_000
    highest = max(
        [wanted, *(past.replicas for past in memory.recommended if past.at_ms >= since_ms)]
    )
    noted = _noted(memory.recommended, Past(now_ms, wanted), lambda past: past.at_ms < since_ms)
    return highest, memory._replace(recommended=noted)


def _held(
    desired_replicas: DesiredReplicas, behavior: ScalingBehavior, memory: Memory, now_ms: int
) -> tuple[int, Memory]:
    """Return the current count, changed only as much as all recommendations in the window
    support.
    """
    up = behavior.scale_up or ScalingRules()
    down = behavior.scale_down or ScalingRules()
    up_ms = now_ms - 1_000 * (up.stabilization_window_seconds or 0)
    window_s = down.stabilization_window_seconds
    down_ms = now_ms - 1_000 * (DOWN_WINDOW_S if window_s is None else window_s)
    in_up_window = [past.replicas for past in memory.recommended if past.at_ms > up_ms]
    in_down_window = [past.replicas for past in memory.recommended if past.at_ms > down_ms]
    lowest = min([desired_replicas.wanted, *in_up_window])
    highest = max([desired_replicas.wanted, *in_down_window])
    oldest_ms = min(up_ms, down_ms)
    noted = _noted(
        memory.recommended,
        Past(now_ms, desired_replicas.wanted),
        lambda past: past.at_ms < oldest_ms,
    )
    return min(max(desired_replicas.now, lowest), highest), memory._replace(recommended=noted)


def _noted(pasts: tuple[Past, ...], new: Past, is_over: Callable[[Past], bool]) -> tuple[Past, ...]:
    """Return the records with a new one added. It replaces an expired record, so that the list
    stays short.
    """
    for place in reversed(range(len(pasts))):
        if is_over(pasts[place]):
            return (*pasts[:place], new, *pasts[place + 1 :])
    return (*pasts, new)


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


def _within(held: int, desired_replicas: DesiredReplicas) -> tuple[int, str]:
    """Keep the count between the minimum and the maximum, and at most at twice the current number
    of Pods, or at 4 if that is greater.
    """
    rate = max(2 * desired_replicas.now, 4)
    most, reason = _upper_limit(rate, desired_replicas.most)
    if held < desired_replicas.least:
        return desired_replicas.least, "TooFewReplicas"
    return (most, reason) if held > most else (held, "DesiredWithinRange")


def _at_rate(
    held: int,
    desired_replicas: DesiredReplicas,
    behavior: ScalingBehavior,
    memory: Memory,
    now_ms: int,
) -> tuple[int, str]:
    """Keep the count between the minimum and the maximum, and within the configured policies."""
    if held > desired_replicas.now and behavior.scale_up is not None:
        rate = max(
            desired_replicas.now,
            most_allowed(desired_replicas.now, behavior.scale_up, memory, now_ms=now_ms),
        )
        most, reason = _upper_limit(rate, desired_replicas.most)
        if held > most:
            return most, reason
    elif held < desired_replicas.now and behavior.scale_down is not None:
        rate = min(
            desired_replicas.now,
            least_allowed(desired_replicas.now, behavior.scale_down, memory, now_ms=now_ms),
        )
        least, reason = _lower_limit(rate, desired_replicas.least)
        if held < least:
            return least, reason
    return held, "DesiredWithinRange"


def most_allowed(now: int, rules: ScalingRules, memory: Memory, *, now_ms: int) -> int:
    """Return the highest count that the scale-up policies allow. If there are several,
    `selectPolicy` chooses one; by default, the one that allows the highest count.

    >>> rules = ScalingRules.of(
    ...     {"policies": [{"type": "Pods", "value": 150, "periodSeconds": 120}]}
    ... )
    >>> most_allowed(100, rules, Memory(added=(Past(0, 15),)), now_ms=60_000)
    235
    """
    if rules.select_policy == "Disabled" or not rules.policies:
        return now
    reached = []
    for policy in rules.policies:
        start = _at_start(now, policy.period_seconds, memory, now_ms)
        reached.append(
            start + policy.value
            if policy.type == "Pods"
            else ceil(start * (1 + policy.value / 100))
        )
    return min(reached) if rules.select_policy == "Min" else max(reached)


def least_allowed(now: int, rules: ScalingRules, memory: Memory, *, now_ms: int) -> int:
    """Return the lowest count that the scale-down policies allow.

    >>> rules = ScalingRules.of(
    ...     {"policies": [{"type": "Percent", "value": 50, "periodSeconds": 120}]}
    ... )
    >>> least_allowed(100, rules, Memory(removed=(Past(0, 12),)), now_ms=60_000)
    56
    """
    if rules.select_policy == "Disabled" or not rules.policies:
        return now
    reached = []
    for policy in rules.policies:
        start = _at_start(now, policy.period_seconds, memory, now_ms)
        reached.append(
            start - policy.value if policy.type == "Pods" else int(start * (1 - policy.value / 100))
        )
    return max(reached) if rules.select_policy == "Min" else min(reached)


def _at_start(now: int, period_s: int, memory: Memory, now_ms: int) -> int:
    """Return the count at the start of the period, computed from the changes that this autoscaler
    made.
    """
    since_ms = now_ms - 1_000 * period_s
    return now - _changed(memory.added, since_ms) + _changed(memory.removed, since_ms)


def _changed(pasts: Sequence[Past], since_ms: int) -> int:
    return sum(past.replicas for past in pasts if past.at_ms > since_ms)


def rescaled(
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
    over_ms = now_ms - 1_000 * max((policy.period_seconds for policy in rules.policies), default=0)
    new = Past(now_ms, abs(after - before))
    if after > before:
        return memory._replace(added=_noted(memory.added, new, lambda past: past.at_ms < over_ms))
    return memory._replace(removed=_noted(memory.removed, new, lambda past: past.at_ms < over_ms))
