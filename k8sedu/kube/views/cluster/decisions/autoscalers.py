"""The decisions of autoscalers in words."""

from k8sedu.kube.views.cluster.decisions.reason import (
    NO_WORDS,
    Reason,
    Subject,
    count_pods,
)
from k8sedu.language import Words, join_with_commas, say, sentences
from k8sedu.trace import Frozen

AUTOSCALER_LIMITS = {
    "metric": NO_WORDS,
    "tolerance": Words("close enough to the target", "与目标的差距在容差之内"),
    "cautious": Words("too uncertain to scale", "结果不够确定，不做扩缩"),
    "down_window": Words(
        "the highest result of the last {window_s} s counts", "以最近 {window_s} 秒内的最高值为准"
    ),
    "up_window": Words(
        "the lowest result of the last {window_s} s counts", "以最近 {window_s} 秒内的最低值为准"
    ),
    "rate_limit": Words("its scaling policy limits each step", "扩缩策略限制了每一步的幅度"),
    "max_replicas": Words("maxReplicas is {max_replicas}", "maxReplicas 是 {max_replicas}"),
    "min_replicas": Words("minReplicas is {min_replicas}", "minReplicas 是 {min_replicas}"),
}
AUTOSCALER_FAILURES = {
    "no_metrics": Words("The autoscaler cannot read a metric", "自动扩缩器读不到指标"),
    "no_target": Words(
        "The autoscaler's last check could not read its target",
        "自动扩缩器上次检查时读不到它的目标",
    ),
    "disabled": Words(
        "The autoscaler leaves 0 replicas alone", "副本数为 0 时，自动扩缩器不起作用"
    ),
}


def describe_scaling(decision: Frozen, _: Subject) -> Reason:
    """Return the decision of an autoscaler in words."""
    if decision.reason in AUTOSCALER_FAILURES:
        message = shorten_metric_error(decision.get("message", ""))
        sentence = say("It reports: {x}", "它报告：{x}", x=message) if message else NO_WORDS
        return Reason(AUTOSCALER_FAILURES[decision.reason], sentence, Words(message, message))
    forms = "The autoscaler keeps {pods}", "自动扩缩器保持 {wanted} 个 Pod 不变"
    if decision.stance == "acts":
        forms = (
            "The autoscaler scales from {counted} to {pods}",
            "自动扩缩器把 Pod 从 {counted} 个调整为 {wanted} 个",
        )
    headline = say(*forms, **decision | {"pods": count_pods(decision.wanted)})
    note = say(*AUTOSCALER_LIMITS[decision.reason], **decision)
    clauses = [write_formula(decision), note]
    clauses = [text for text in clauses if text.en]
    texts = (
        [say("{x}.", "{x}。", x=join_with_commas(clauses, Words("; ", "；")))] if clauses else []
    )
    if decision.get("assumed") and decision.reason in {"metric", "cautious"}:
        values = {
            "value": _write_value(decision, decision.measured),
            "x": count_pods(decision.assumed),
        }
        note = say(
            "it measures {value}, and guesses for {x} without a sample",
            "实测 {value}；{x} 没有样本，按保守值计算",
            **values,
        )
        forms = (
            "The formula guesses for {x} without a sample; the samples average {value}.",
            "算式对没有样本的 {x} 按保守值计算；实测的平均值是 {value}。",
        )
        texts.append(say(*forms, **values))
    for metric, replicas in decision.get("other_metrics", ())[:1]:
        forms = (
            "{metric} alone would give {n}, but the highest result counts",
            "只看 {metric} 是 {n} 个，但以最高的结果为准",
        )
        if replicas == decision.recommended:
            forms = "The result for {metric} is the same", "{metric} 的结果相同"
        rival = say(*forms, metric=_name_resource(metric), n=replicas)
        texts.append(say("{x}.", "{x}。", x=rival))
        note = note if note.en else rival
    return Reason(headline, sentences(*texts), note)


def describe_last_check(decision: Frozen, subject: Subject) -> Reason:
    """Return a decision that stands until the next check, although the load may have changed."""
    reason = describe_scaling(decision, subject)
    if decision.reason in AUTOSCALER_FAILURES:
        return reason
    headline = reason.headline
    if decision.stance == "acts":
        headline = say(
            "The autoscaler has scaled from {counted} to {x}",
            "自动扩缩器已把 Pod 从 {counted} 个调整为 {wanted} 个",
            x=count_pods(decision.wanted),
            **decision,
        )
    sentence = say("Last check: {x}", "上次检查：{x}", x=reason.sentence)
    return Reason(headline, sentence if reason.sentence.en else NO_WORDS, reason.note)


def describe_outdated_check(decision: Frozen, *, has_same_spec: bool) -> Reason:
    """Return a decision whose target or settings have changed since."""
    headline = say(
        "At its last check, the autoscaler chose {x}",
        "上次检查时，自动扩缩器选定 {x}",
        x=count_pods(decision.wanted),
    )
    if decision.reason in AUTOSCALER_FAILURES:
        headline = Words(
            "At its last check, the autoscaler calculated nothing",
            "上次检查时，自动扩缩器没有做出计算",
        )
    change = Words("its settings have changed since", "此后它的设置被修改了")
    if has_same_spec:
        change = Words("its workload has changed since", "此后它的工作负载被修改了")
    return Reason(headline, note=change)


def shorten_metric_error(message: str) -> str:
    """Return the last cause in an autoscaler's error.

    >>> shorten_metric_error(
    ...     "failed to get cpu utilization: missing request for cpu in container c"
    ... )
    'missing request for cpu in container c'
    """
    return message.rpartition(": ")[2]


def write_formula(decision: Frozen) -> Words:
    """Return an autoscaler's calculation, or no words if it has made none."""
    if "target" not in decision:
        return NO_WORDS
    result = f"{decision.product:g}"
    if decision.rule == "metric" and decision.product != decision.recommended:
        result += f" → {decision.recommended}"
    return say(
        "{pods} × {value} {metric} ÷ {target} target = {result}",
        "{pods} × {metric} {value} ÷ 目标 {target} = {result}",
        pods=count_pods(decision.pods),
        value=_write_value(decision, decision.value),
        metric=name_metric(decision),
        target=_write_value(decision, decision.target),
        result=result,
    )


def name_metric(decision: Frozen) -> str:
    """Return the metric that decides."""
    return _name_resource(decision.metric)


def _name_resource(metric: str) -> str:
    return "CPU" if metric == "cpu" else metric


def _write_value(decision: Frozen, amount: float) -> str:
    if decision.is_percent:
        return f"{amount:g} %"
    return f"{amount / 2**20:.0f}Mi" if amount >= 2**20 else f"{amount:g}"
