"""Why a node rejects a Pod, in the words of the manifest.

The scheduler says only "didn't match Pod's node affinity/selector". To repair a manifest, you need
the label, the taint, the port or the claim.
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.explain.culprits import find_unbound_claim, list_scarce
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.scheduler.views.plugin_colors import amount, summarize_reasons
from k8sedu.language import Words, as_bilingual, say

AFFINITIES = {
    reasons.AFFINITY_UNMET: (
        "pod_affinity",
        "affinity: no Pod with {x}",
        "亲和性：没有 {x} 的 Pod",
    ),
    reasons.ANTI_AFFINITY: ("pod_anti_affinity", "anti-affinity to {x}", "与 {x} 反亲和"),
}
"""The scheduler's reason → the field of `spec.affinity`, and the English and Chinese templates."""


def find_cause(attempt: ObservedAttempt, name: str) -> Words:
    """Return what keeps the Pod off one node that has rejected it."""
    status = attempt.explanation.verdicts[name]
    pod = attempt.explanation.pod.pod  # the API object inside the scheduler's record
    node = attempt.objects["Node"].get(name)
    reason = status.reasons[0] if status.reasons else ""
    cause = None
    if len(status.reasons) == 1 and (scarce := list_scarce(attempt, name)):
        resource = scarce[0]
        request = _spell_request(resource, attempt.explanation.pod.requests[resource])
        cause = say("no room for {x}", "放不下 {x}", x=request)
        if _requests_its_limit(pod, resource):
            cause = say(
                "{x} (request = limits.{name})",
                "{x}（请求 = limits.{name}）",
                x=cause,
                name=resource,
            )
    elif node and reason == reasons.OTHER_LABELS:
        cause = _describe_missing_label(pod.spec, node)
    elif node and status.plugin == "TaintToleration":
        taint = first_untolerated(pod.spec.tolerations, node.spec.taints)
        text = f"{taint.key}={taint.value}".rstrip("=") if taint else ""
        cause = say(
            "untolerated taint {x}", "未容忍污点 {x}", x=text.removeprefix("node.kubernetes.io/")
        )
    elif status.plugin.startswith("Volume"):
        cause = _describe_unbound_claim(attempt, reason)
    return cause or _describe_pod_conflict(pod.spec, reason) or summarize_reasons(status.reasons)


def _spell_request(resource: str, value: int) -> Words:
    """Name the unit of a bare amount of CPU, since `500` is often meant as `500m`."""
    number = amount(resource, value)
    request = f"{resource}={number}"
    if resource != "cpu" or number.endswith("m"):
        return as_bilingual(request)
    return say("{x} core" if number == "1" else "{x} cores", "{x} 核", x=request)


def explain_no_attempt(pod: Any) -> tuple[Words, Words]:
    """Return why the scheduler has never tried a Pod, in a few words and as a sentence."""
    spec = pod.spec
    cause = Words("the scheduler has not tried it", "调度器还没有处理它")
    caption = Words(
        "kube-scheduler is down, or has not received the Pod yet.",
        "kube-scheduler 已停止，或者还没有收到这个 Pod。",
    )
    if spec.scheduling_gates:
        cause = say("scheduling gate {x}", "调度门控 {x}", x=spec.scheduling_gates[0].name)
        caption = Words(
            "No node is checked until all gates are removed.", "移除所有门控后才会检查节点。"
        )
    elif spec.scheduler_name != "default-scheduler":
        cause = say("no scheduler named {x}", "没有名为 {x} 的调度器", x=spec.scheduler_name)
        caption = Words(
            "kube-scheduler ignores a Pod with another schedulerName.",
            "kube-scheduler 不处理 schedulerName 不同的 Pod。",
        )
    return cause, caption


def _requests_its_limit(pod: Any, resource: str) -> bool:
    """Return whether the request may have come from the limit. A missing request defaults to the
    limit, but the stored Pod does not record that.
    """
    specs = [container.resources for container in (*pod.spec.containers, *pod.spec.init_containers)]
    specs = [spec for spec in specs if resource in spec.requests]
    return bool(specs) and all(
        spec.requests[resource] == spec.limits.get(resource) for spec in specs
    )


def _describe_missing_label(spec: Any, node: Any) -> Words | None:
    for key, value in spec.node_selector.items():
        if node.labels.get(key) != value:
            return say("nodeSelector needs {x}", "nodeSelector 要求 {x}", x=f"{key}={value}")
    affinity = spec.affinity and spec.affinity.node_affinity
    required = affinity and affinity.required_during_scheduling_ignored_during_execution
    if not required:
        return None
    terms = [(*term.match_expressions, *term.match_fields) for term in required.node_selector_terms]
    text = " | ".join(", ".join(_format_expressions(term)) for term in terms)
    return say("node affinity needs {x}", "节点亲和性要求 {x}", x=text)


def _describe_pod_conflict(spec: Any, reason: str) -> Words | None:
    """Return the Pod's rule about other Pods. Of several such rules, any can be the broken one."""
    if reason == reasons.PORT_TAKEN:
        ports = (port.host_port for container in spec.containers for port in container.ports)
        text = " | ".join(dict.fromkeys(str(port) for port in ports if port))
        return say("hostPort {x} is taken", "hostPort {x} 已被占用", x=text)
    if reason in AFFINITIES:
        field, en, zh = AFFINITIES[reason]
        terms = getattr(spec.affinity, field).required_during_scheduling_ignored_during_execution
        selectors = (term.label_selector for term in terms if term.label_selector)
        return say(en, zh, x=" | ".join(map(_format_selector, selectors)))
    strict = (
        constraint
        for constraint in spec.topology_spread_constraints
        if constraint.when_unsatisfiable == "DoNotSchedule"
    )
    keys = " | ".join(constraint.topology_key for constraint in strict)
    if reason == reasons.LABEL_MISSING:
        return say("spread needs the label {x}", "分布约束要求标签 {x}", x=keys)
    if reason == reasons.UNEVEN:
        return say("maxSkew exceeded for {x}", "{x} 超出 maxSkew", x=keys)
    return None


def _describe_unbound_claim(attempt: ObservedAttempt, reason: str) -> Words | None:
    claim = find_unbound_claim(attempt)
    if claim and claim.missing and claim.missing.kind == "PersistentVolumeClaim":
        return say("PVC {x} does not exist", "PVC {x} 不存在", x=claim.name)
    if claim is None or reason not in {reasons.CLAIM_UNBOUND, reasons.NOTHING_TO_BIND}:
        return None
    if claim.missing:
        forms = "no {kind} {x} for its PVC", "PVC 的 {kind} {x} 不存在"
        return say(*forms, kind=claim.missing.kind, x=claim.missing.name)
    if claim.volume:
        return say(
            "PV {y} does not fit PVC {x}", "PV {y} 不满足 PVC {x}", x=claim.name, y=claim.volume
        )
    return say("PVC {x} has no volume", "PVC {x} 没有卷", x=claim.name)


def _format_selector(selector: Any) -> str:
    labels = [f"{key}={value}" for key, value in selector.match_labels.items()]
    return ", ".join([*labels, *_format_expressions(selector.match_expressions)]) or "{}"


def _format_expressions(requirements: Iterable[Any]) -> list[str]:
    return [" ".join((rule.key, rule.operator, *rule.values)) for rule in requirements]
