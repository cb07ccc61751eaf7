"""The decision of an autoscaler in one sync: the number of replicas that its metrics recommend,
within its limits.

This module does not write to the API server. The decision depends only on the autoscaler, the size
of its target, the metrics and the earlier recommendations. So you can use it in a controller, and
in a simulation without a cluster.

Source: kubernetes 1.35, pkg/controller/podautoscaler/horizontal.go (reconcileAutoscaler).
Left out: scaling to zero, which needs a feature gate.
"""

from collections.abc import Callable
from typing import Literal, NamedTuple

from k8sedu.kube.api.conditions import with_condition
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscaler, ScalingBehavior
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.autoscaling.behavior import (
    MESSAGES,
    DesiredReplicas,
    Memory,
    ReplicaRecord,
    apply_scaling_behavior,
)
from k8sedu.kube.controllers.autoscaling.metrics import MetricsRecommendation
from k8sedu.kube.controllers.autoscaling.replicas import Tolerance

type Conditions = tuple[Condition, ...]
ABLE = "AbleToScale"
ACTIVE = "ScalingActive"
LIMITED = "ScalingLimited"
NOTHING = MetricsRecommendation(None, ("", ""))


class Decision(NamedTuple):
    """The desired number of Pods, and the conditions and events that explain it."""

    replicas: int | None
    """The desired number of Pods, or None if the metrics yield no result."""
    conditions: Conditions
    memory: Memory
    reason: str = ""
    """The reason for a change of the count, or an empty string."""
    recommendation: MetricsRecommendation = NOTHING


def decide_replicas(
    autoscaler: HorizontalPodAutoscaler,
    replicas: int,
    recommend: Callable[[], MetricsRecommendation],
    memory: Memory,
    *,
    now_ms: int,
) -> Decision:
    """Return the desired number of Pods, with the conditions and events that explain it.

    Args:
        autoscaler: the autoscaler.
        replicas: the currently desired number of Pods.
        recommend: the function that evaluates the metrics. It is not called if the current count
            alone determines the result.
        memory: the recommendations and changes of earlier syncs.
        now_ms: the time.
    """
    spec = autoscaler.spec
    min_replicas = spec.min_replicas
    scale_message = "the HPA controller was able to get the target's current scale"
    conditions = with_autoscaler_condition(
        autoscaler.status.conditions, ABLE, "SucceededGetScale", scale_message, now_ms=now_ms
    )
    if not memory.recommended:
        memory = memory._replace(recommended=(ReplicaRecord(now_ms, replicas),))
    if not replicas and min_replicas:
        message = "scaling is disabled since the replica count of the target is zero"
        return Decision(
            0,
            with_autoscaler_condition(
                conditions, ACTIVE, "ScalingDisabled", message, now_ms=now_ms, status="False"
            ),
            memory,
        )
    if replicas > spec.max_replicas:
        return Decision(
            spec.max_replicas,
            conditions,
            memory,
            "Current number of replicas above Spec.MaxReplicas",
        )
    if replicas < min_replicas:
        return Decision(
            min_replicas, conditions, memory, "Current number of replicas below Spec.MinReplicas"
        )
    recommendation = recommend()
    if recommendation.replicas is None:
        return Decision(
            None,
            with_autoscaler_condition(
                conditions, ACTIVE, *recommendation.active, now_ms=now_ms, status="False"
            ),
            memory,
            recommendation=recommendation,
        )
    conditions = with_autoscaler_condition(
        conditions, ACTIVE, *recommendation.active, now_ms=now_ms
    )
    limits, memory = apply_scaling_behavior(
        DesiredReplicas(replicas, recommendation.replicas, min_replicas, spec.max_replicas),
        spec.behavior,
        memory,
        now_ms=now_ms,
    )
    conditions = with_autoscaler_condition(
        conditions, ABLE, limits.stabilized, MESSAGES[limits.stabilized], now_ms=now_ms
    )
    is_limited: Literal["True", "False"] = "True" if limits.is_limited else "False"
    conditions = with_autoscaler_condition(
        conditions,
        LIMITED,
        limits.limited,
        MESSAGES[limits.limited],
        now_ms=now_ms,
        status=is_limited,
    )
    reason = _explain_rescale(recommendation.name, replicas, recommendation.replicas)
    return Decision(limits.replicas, conditions, memory, reason, recommendation)


def _explain_rescale(metric_name: str, current: int, recommended: int) -> str:
    if recommended > current:
        return f"{metric_name} above target"
    if recommended < current:
        return "All metrics below target"
    return ""


def with_autoscaler_condition(
    conditions: Conditions,
    kind: str,
    reason: str,
    message: str,
    *,
    now_ms: int,
    status: Literal["True", "False"] = "True",
) -> Conditions:
    """Add or update one condition, and return all conditions."""
    return with_condition(
        conditions,
        Condition(
            type=kind,
            status=status,
            last_transition_time=to_text(now_ms),
            reason=reason,
            message=message,
        ),
    )


def tolerance_of(behavior: ScalingBehavior | None, usual: float) -> Tolerance:
    """Return the tolerance for each direction of scaling.

    >>> tolerance_of(ScalingBehavior.of({"scaleUp": {"tolerance": "0.05"}}), 0.1)
    Tolerance(down=0.1, up=0.05)
    """
    rules = (behavior.scale_down, behavior.scale_up) if behavior is not None else (None, None)
    down, up = (
        usual if rule is None or rule.tolerance is None else rule.tolerance.milli_value * 0.001
        for rule in rules
    )
    return Tolerance(down, up)
