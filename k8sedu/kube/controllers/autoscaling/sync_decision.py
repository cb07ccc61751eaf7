"""The decision of an autoscaler as a run records it: the calculation, and what limits its result.

| reason | the number of replicas |
|---|---|
| `metric` | follows the calculation |
| `tolerance`, `cautious` | stays: the metric is near its target, or too few Pods have a sample |
| `down_window`, `up_window` | is held by an earlier recommendation |
| `rate_limit`, `max_replicas`, `min_replicas` | is limited |
| `no_metrics`, `no_target`, `disabled` | cannot be calculated |
"""

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscaler
from k8sedu.kube.controllers.autoscaling.behavior import DOWN_WINDOW_S
from k8sedu.kube.controllers.autoscaling.decision import ABLE, LIMITED, NOTHING, Decision
from k8sedu.kube.controllers.runtime.decisions import Stance, SyncDecision
from k8sedu.trace import Frozen

LIMITS = {
    "TooManyReplicas": "max_replicas",
    "TooFewReplicas": "min_replicas",
    "ScaleUpLimit": "rate_limit",
    "ScaleDownLimit": "rate_limit",
    "ScaleDownStabilized": "down_window",
    "ScaleUpStabilized": "up_window",
}
"""The reason of a condition → that of the decision."""
RESTING = ("metric", "tolerance", "min_replicas")


def record_scaling_decision(
    autoscaler: HorizontalPodAutoscaler, replicas: int, decision: Decision
) -> SyncDecision:
    """Return a decision about a target that has this many replicas."""
    recommendation = decision.recommendation
    wanted = replicas if decision.replicas is None else decision.replicas
    reason = _find_reason(replicas, decision)
    facts = Frozen(
        min_replicas=autoscaler.spec.min_replicas,
        max_replicas=autoscaler.spec.max_replicas,
        recommended=recommendation.replicas,
    )
    if reason == "no_metrics":
        facts = facts.evolve(message=recommendation.events[0][1])
    elif recommendation.calculation is not None:
        facts = facts.evolve(**recommendation.calculation)
    if reason in {"down_window", "up_window"}:
        facts = facts.evolve(window_s=_read_window_s(autoscaler, is_down=reason == "down_window"))
    stance: Stance = "rests" if reason in RESTING else "waits"
    return SyncDecision(stance if wanted == replicas else "acts", reason, wanted, replicas, facts)


def _find_reason(replicas: int, decision: Decision) -> str:
    recommendation = decision.recommendation
    if decision.replicas is None:
        return "no_metrics"
    if recommendation is NOTHING:
        # The current number alone has decided.
        if decision.replicas == replicas:
            return "disabled"
        return "max_replicas" if decision.replicas < replicas else "min_replicas"
    if decision.replicas == recommendation.replicas:
        return str((recommendation.calculation or Frozen()).get("rule", "metric"))
    conditions = (condition_of(decision.conditions, kind) for kind in (LIMITED, ABLE))
    limits = [LIMITS.get(condition.reason) for condition in conditions if condition is not None]
    # A window can hold an earlier result beyond a bound. Only one of the two explains this number.
    is_raised = decision.replicas > (recommendation.replicas or 0)
    opposite_limit = "max_replicas" if is_raised else "min_replicas"
    return next(limit for limit in limits if limit and limit != opposite_limit)


def _read_window_s(autoscaler: HorizontalPodAutoscaler, *, is_down: bool) -> int:
    behavior = autoscaler.spec.behavior
    rules = behavior and (behavior.scale_down if is_down else behavior.scale_up)
    window_s = rules.stabilization_window_seconds if rules else None
    return DOWN_WINDOW_S if window_s is None else window_s
