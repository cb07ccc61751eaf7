"""A Pod's scheduling rules in a few words, and the labels of nodes that they test."""

from collections.abc import Iterable, Iterator

from k8sedu.kube.api.matching.node_affinity import required_terms
from k8sedu.kube.api.objects.affinity import (
    NodeSelectorTerm,
    PreferredSchedulingTerm,
    Taint,
    Toleration,
)
from k8sedu.kube.api.selectors import Requirement, Selector
from k8sedu.kube.scheduler.plugins.spread_constraints import HOSTNAME, Constraint, read_constraint
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.terms import Term
from k8sedu.language import Words, as_bilingual, join_with_commas, say

SYSTEM_TAINT_PREFIX = "node.kubernetes.io/"
"""The prefix of the taints and tolerations that Kubernetes adds by itself."""
NEVER_PREEMPTS = Words("may not preempt", "不能抢占")
AFFINITIES = {
    "required_affinity": ("must share a {domain} with {pods}", "必须与 {pods} 在同一 {domain}"),
    "required_anti_affinity": (
        "never shares a {domain} with {pods}",
        "不得与 {pods} 在同一 {domain}",
    ),
    "preferred_affinity": ("prefers a {domain} with {pods}", "偏好有 {pods} 的 {domain}"),
    "preferred_anti_affinity": ("prefers a {domain} without {pods}", "偏好没有 {pods} 的 {domain}"),
}


def shorten_key(key: str) -> str:
    """Return the key of a label or a taint without its prefix.

    >>> shorten_key("topology.kubernetes.io/zone")
    'zone'
    """
    return key.rpartition("/")[2]


def name_domain(key: str) -> Words:
    """Return what the domains of a topology key are called."""
    return Words("node", "节点") if key == HOSTNAME else as_bilingual(shorten_key(key))


def format_selector(selector: Selector) -> str:
    """Return a selector as kubectl writes it."""
    if not selector.requirements:
        return "∅" if selector.selects_nothing else "*"
    return str(Selector(tuple(dict.fromkeys(selector.requirements))))


def format_taint(taint: Taint | Toleration) -> str:
    """Return a taint or a toleration as kubectl writes it."""
    label = f"{taint.key}={taint.value}".removesuffix("=")
    return f"{label}:{taint.effect}".removesuffix(":")


def list_constraints(pod: PodInfo) -> list[tuple[Constraint, bool]]:
    """Return the Pod's own spread constraints, each with whether it filters."""
    return [
        (read_constraint(spec, pod.labels, pod.release), spec.when_unsatisfiable == "DoNotSchedule")
        for spec in pod.spec.topology_spread_constraints
    ]


def spans_namespaces(pods: Iterable[PodInfo]) -> bool:
    """Return whether these Pods are in several namespaces, so that a rule must name its own."""
    return len({pod.namespace for pod in pods}) > 1


def describe_selection(term: Term, pod: PodInfo, *, names_namespace: bool) -> Words:
    """Describe the Pods that a term selects. A namespace other than the Pod's is always named."""
    pods = as_bilingual(format_selector(term.selector))
    # An empty selector matches everything.
    if term.selector == Selector():
        pods = Words("Pods of any kind", "任何 Pod")
    namespace_selector = term.namespace_selector
    if namespace_selector == Selector():
        return say("{pods} in any namespace", "任意命名空间中的 {pods}", pods=pods)
    if namespace_selector is None and term.namespaces == (pod.namespace,) and not names_namespace:
        return pods
    namespaces = [say("namespace {x}", "命名空间 {x}", x=name) for name in term.namespaces]
    if namespace_selector is not None:
        namespaces.append(
            say("namespaces with {x}", "带 {x} 的命名空间", x=format_selector(namespace_selector))
        )
    where = join_with_commas(namespaces, Words(" or ", " 或"))
    return say("{pods} in {where}", "{where} 中的 {pods}", pods=pods, where=where)


def describe_rules(pod: PodInfo, *, names_namespace: bool) -> Iterator[Words]:
    """Yield a clause for each rule of a Pod."""
    if _is_pinned(pod):
        # Without the node's name, all Pods of a DaemonSet have the same rules.
        yield Words("is pinned to its node", "固定在指定的节点上")
    if labels := format_required_labels(pod, with_affinity=not _is_pinned(pod)):
        yield say("needs a node with {x}", "要求节点有 {x}", x=labels)
    for constraint, is_hard in list_constraints(pod):
        spread_term = Term(constraint.topology_key, constraint.selector, (pod.namespace,))
        pods = describe_selection(spread_term, pod, names_namespace=names_namespace)
        yield _describe_constraint(constraint, pods, is_hard=is_hard)
    for kind, terms in pod.terms._asdict().items():
        for term in terms:
            pods = describe_selection(term, pod, names_namespace=names_namespace)
            yield say(*AFFINITIES[kind], domain=name_domain(term.topology_key), pods=pods)
    for preferred in _list_preferences(pod):
        labels = _format_term(preferred.preference)
        yield say("prefers {x} (weight {n})", "偏好 {x}（权重 {n}）", x=labels, n=preferred.weight)
    for toleration in pod.spec.tolerations:
        if not toleration.key.startswith(SYSTEM_TAINT_PREFIX):
            yield _describe_toleration(toleration)
    if pod.spec.preemption_policy == "Never":
        yield NEVER_PREEMPTS
    yield from (as_bilingual(f"hostPort {port.port}") for port in pod.amounts.ports)


def _describe_toleration(toleration: Toleration) -> Words:
    if toleration.key:
        taints = as_bilingual(format_taint(toleration))
    elif toleration.effect:
        taints = say("every {x} taint", "所有 {x} 污点", x=toleration.effect)
    else:
        taints = Words("every taint", "所有污点")
    # A cordon is a NoSchedule taint, and an empty key or effect matches every one.
    if not toleration.key and toleration.effect in {"", "NoSchedule"}:
        taints = say("{x}, even a cordon", "{x}，包括不可调度标记", x=taints)
    seconds = toleration.toleration_seconds
    limit = "" if seconds is None else f" ({seconds} s)"
    return say("tolerates {x}{limit}", "容忍 {x}{limit}", x=taints, limit=limit)


def _describe_constraint(constraint: Constraint, pods: Words, *, is_hard: bool) -> Words:
    templates = "spreads {pods} by {domain}", "按 {domain} 分布 {pods}"
    if not is_hard:
        templates = "prefers to spread {pods} by {domain}", "尽量按 {domain} 分布 {pods}"
    settings = {
        f"maxSkew {constraint.max_skew}": is_hard,
        f"minDomains {constraint.min_domains}": constraint.min_domains > 1,
        "nodeTaintsPolicy Honor": constraint.honors_taints,
        "nodeAffinityPolicy Ignore": not constraint.honors_affinity,
    }
    rule = say(*templates, pods=pods, domain=name_domain(constraint.topology_key))
    return join_with_commas([rule, *(text for text, applies in settings.items() if applies)])


def _is_pinned(pod: PodInfo) -> bool:
    """Return whether the required node affinity only names one node."""
    terms = _list_required_terms(pod)
    if len(terms) != 1 or terms[0].match_expressions:
        return False
    return [(field.operator, len(field.values)) for field in terms[0].match_fields] == [("In", 1)]


def format_required_labels(pod: PodInfo, *, with_affinity: bool = True) -> str:
    """Return the node selector and the required node affinity; `|` separates alternatives."""
    labels = [f"{key}={value}" for key, value in pod.spec.node_selector.items()]
    if with_affinity and (terms := _list_required_terms(pod)):
        alternatives = " | ".join(map(_format_term, terms))
        labels.append(f"({alternatives})" if labels and len(terms) > 1 else alternatives)
    return ", ".join(labels)


def _format_term(term: NodeSelectorTerm) -> str:
    parts = (*term.match_expressions, *term.match_fields)
    requirements = tuple(Requirement(part.key, part.operator, part.values) for part in parts)
    return format_selector(Selector(requirements, selects_nothing=not parts))


def _list_required_terms(pod: PodInfo) -> tuple[NodeSelectorTerm, ...]:
    required = required_terms(pod.spec)
    return required.node_selector_terms if required else ()


def _list_preferences(pod: PodInfo) -> tuple[PreferredSchedulingTerm, ...]:
    affinity = pod.spec.affinity and pod.spec.affinity.node_affinity
    return affinity.preferred_during_scheduling_ignored_during_execution if affinity else ()


def list_topology_keys(pods: Iterable[PodInfo]) -> list[str]:
    """Return the labels by which these Pods' rules group nodes."""
    keys = []
    for pod in pods:
        keys += [spec.topology_key for spec in pod.spec.topology_spread_constraints]
        keys += [term.topology_key for terms in pod.terms for term in terms]
    return [key for key in dict.fromkeys(keys) if key != HOSTNAME]


def list_selected_keys(pods: Iterable[PodInfo]) -> list[str]:
    """Return the labels by which these Pods' rules select nodes."""
    keys: list[str] = []
    for pod in pods:
        terms = (
            *_list_required_terms(pod),
            *(preferred.preference for preferred in _list_preferences(pod)),
        )
        keys += pod.spec.node_selector
        keys += [expression.key for term in terms for expression in term.match_expressions]
    return [key for key in dict.fromkeys(keys) if key != HOSTNAME]
