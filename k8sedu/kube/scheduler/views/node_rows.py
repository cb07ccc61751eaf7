"""Nodes as the rows of a decision, in the words of Kubernetes.

Unlike Borg, the filter counts every Pod on a node. Only when all nodes have failed does PostFilter
look for victims, so the third stage is either Score or PostFilter.

Borg shares these pictures, so a Pod is a `Task`, with its priority as `tag` and its color as
`role`. A `Verdict` begins with its icon: "check" for a feasible node, "cross" for a rejected one,
"swap" for a candidate for preemption, and "flag" for the nominated node.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any

from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views.cycle_words import join_names
from k8sedu.kube.scheduler.views.plugin_colors import brief, short_name, summarize_reasons
from k8sedu.kube.scheduler.views.pod_rules import describe_rules
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, as_bilingual, inflect, join_with_commas, plural, say
from k8sedu.text.templates import values_of
from k8sedu.workload.views.decision.amounts import amount, describe_needs, shortage
from k8sedu.workload.views.decision.board import (
    Amounts,
    Demand,
    Row,
    Score,
    Section,
    Task,
    Terms,
    Verdict,
)
from k8sedu.workload.views.owners import color_owners, name_group

BINDING = Terms(
    headings=(
        Words("Scheduling queue", "调度队列"),
        Words("Filter", "过滤"),
        Words("Score", "打分"),
        Words("Bind", "绑定"),
    ),
    stages=(
        Words("queue", "队列"),
        Words("Filter", "过滤"),
        Words("Score", "打分"),
        Words("Bind", "绑定"),
    ),
    machine=Words("node", "节点"),
    tasks=Words("Pods", "个 Pod"),
    key=Words(" (Pod · priority)", "（Pod · 优先级）"),
)
PREEMPTING = BINDING._replace(
    headings=(*BINDING.headings[:2], as_bilingual("PostFilter"), Words("Preemption", "抢占")),
    stages=(*BINDING.stages[:2], as_bilingual("PostFilter"), Words("preemption", "抢占")),
)
QUEUES = {
    "active": (Words("active", "活跃"), "blue"),
    "backoff": (Words("backoff", "退避"), "purple"),
    "unschedulable": (Words("unschedulable", "不可调度"), "vermillion"),
    "gated": (Words("gated", "被门控"), "grey"),
    "outside": (Words("not in the queue", "不在队列中"), "grey"),
}
"""Part of the scheduling queue → its name and its color."""
SHORT_PLUGIN_NAMES = {
    "NodeResourcesFit": "ResourcesFit",
    "NodeResourcesBalancedAllocation": "Balanced",
    "TaintToleration": "Taints",
    "PodTopologySpread": "Spread",
    "InterPodAffinity": "PodAffinity",
    "ImageLocality": "Images",
}
"""The names of plugins beside a score."""
RESOURCE_NAMES_IN_RUNS = {"ephemeral-storage": "disk", "nvidia.com/gpu": "gpu"}
"""The names that some resources have in a recorded run."""
MAX_BARS = 4
MAX_DRAWN_NODES = 60
"""The nodes of a larger cluster are only counted."""
_MAX_BRIEF_LENGTH = 36
_MAX_VICTIM_LIST_LENGTH = 20


def section(queue: str, tasks: Iterable[Task]) -> Section:
    """Return a part of the scheduling queue."""
    asides = {"active": Words("priority", "优先级"), "backoff": Words("until", "截止")}
    return Section(*QUEUES[queue], tuple(tasks), asides.get(queue, ""), key=queue)


def resources_for(pod: Any, residents: Iterable[Iterable[Any]]) -> tuple[str, ...]:
    """Return the resources that get a bar in the cycle of a Pod. The Pod and those on each node are
    given as `PodInfo`.
    """
    has_memory = any(info.requests.get("memory") for infos in (*residents, [pod]) for info in infos)
    requested = (name for name, value in pod.requests.items() if value and name != "pods")
    basic = ("cpu", "memory") if has_memory else ("cpu",)
    return tuple(dict.fromkeys((*basic, *requested)))[:MAX_BARS]


def pod_task(
    name: str, priority: int, resources: Sequence[str], request: Amounts, *, role: str
) -> Task:
    """Return a Pod as it is drawn, with its priority beside its name."""
    priority_text = Words(f"priority {priority}", f"优先级 {priority}")
    about = join_with_commas((name, priority_text, describe_needs(resources, request)))
    return Task(name, request, role, str(priority), about=about)


@lru_cache(maxsize=256)
def state_demand(
    pod: Task, info: PodInfo, resources: tuple[str, ...], *, names_namespace: bool
) -> Demand:
    """Return a Pod with its request and its rules. Its priority is named if its chip has one."""
    pairs = zip(resources, pod.request, strict=True)
    amounts = join_with_commas(
        (amount(name, value) for name, value in pairs if value), Words(", ", "、")
    )
    request = Words("requests nothing", "没有资源请求")
    if amounts.en:
        request = say("requests {x}", "请求 {x}", x=amounts)
    if pod.tag:
        request = say("priority {n}, {x}", "优先级 {n}，{x}", n=pod.tag, x=request)
    rules = describe_rules(info, names_namespace=names_namespace)
    return Demand(pod._replace(state="acting"), (request, *rules))


def describe_pods(
    infos: Sequence[PodInfo], resources: Sequence[str], *, shows_priorities: bool
) -> dict[str, Task]:
    """Return Pods as they are drawn, by their keys, with the colors of their owners."""
    owners = [_find_owner(info) for info in infos]
    colors = color_owners(owners)
    pods = {}
    for info, owner in zip(infos, owners, strict=True):
        request = tuple(info.requests.get(name, 0) for name in resources)
        name = info.key.removeprefix("default/")
        pod = pod_task(name, info.priority, resources, request, role=colors[owner])
        pods[info.key] = pod._replace(owner=owner, tag=pod.tag if shows_priorities else "")
    return pods


def _find_owner(info: PodInfo) -> str:
    owner = ""
    if controller := info.pod.controller:
        # A Deployment names its ReplicaSets after itself and the hash of their template.
        template_hash = info.labels.get("pod-template-hash")
        owner = f"{info.namespace}/{controller.name}".removesuffix(f"-{template_hash}")
    return name_group(info.key, owner, info.labels).removeprefix("default/")


def build_passing_verdict(row: Row, request: Amounts) -> Verdict:
    """Return the verdict on a feasible node, with the request drawn into its free room."""
    usage = tuple((index, row.used(index)) for index, requested in enumerate(request) if requested)
    return Verdict("check", (Words("passes every filter", "通过所有过滤插件"),), None, usage)


def find_shortages(row: Row, request: Amounts) -> dict[int, int]:
    """Return resource index → amount in use, for the resources of which a node has too little."""
    return {
        index: row.used(index)
        for index, requested in enumerate(request)
        if requested and row.used(index) + requested > row.capacity[index]
    }


def build_rejection_verdict(
    row: Row, messages: Sequence[str], resources: Sequence[str], request: Amounts
) -> Verdict:
    """Return the verdict on a rejected node. A shortage is given in numbers if the row shows it."""
    scarce = {resources[index]: index for index in find_shortages(row, request)}
    in_use = {}
    other_messages = []
    # A message such as "Insufficient cpu" is replaced with numbers. The others stay words.
    for message in messages:
        name = (values_of(reasons.INSUFFICIENT, message) or {}).get("resource", "")
        index = scarce.get(name, scarce.get(RESOURCE_NAMES_IN_RUNS.get(name, "")))
        if index is None:
            other_messages.append(message)
        else:
            in_use[index] = row.used(index)
    other_reasons = list(_describe_messages(row, other_messages))
    if not in_use:
        return Verdict(
            "cross",
            (join_with_commas(other_reasons),),
            brief(tuple(messages)) if messages else None,
        )
    verdict = shortage(resources, request, row.capacity, in_use)
    return verdict._replace(reasons=(*verdict.reasons, *other_reasons))


def is_outdated_shortage(
    row: Row, message: str, resources: Sequence[str], request: Amounts
) -> bool:
    """Return whether a message names a shortage that a row does not have any more."""
    if message == reasons.TOO_MANY_PODS:
        return row.pod_limit is not None and len(row.tasks) < row.pod_limit
    name = (values_of(reasons.INSUFFICIENT, message) or {}).get("resource", "")
    names = {name, RESOURCE_NAMES_IN_RUNS.get(name, "")}
    scarce = {resources[index] for index in find_shortages(row, request)}
    return not names.isdisjoint(resources) and names.isdisjoint(scarce)


def _describe_messages(row: Row, messages: Sequence[str]) -> Iterator[Words]:
    count = len(row.tasks)
    if reasons.TOO_MANY_PODS in messages and row.pod_limit is not None and count >= row.pod_limit:
        templates = "too many Pods: {n} of {limit}", "Pod 数已满：{n} / {limit}"
        yield say(*templates, n=count, limit=row.pod_limit)
        messages = [message for message in messages if message != reasons.TOO_MANY_PODS]
    if messages:
        yield summarize_reasons(tuple(messages))


def build_candidate_verdict(victims: Sequence[str], *, is_chosen: bool = False) -> Verdict:
    """Return the verdict of PostFilter on a node where the Pod would fit without these victims."""
    full_text = Words(
        f"fits without {join_names(victims)}", f"驱逐 {join_names(victims, language='zh')} 即可放下"
    )
    summary = Words(
        f"fits without {plural(len(victims), 'Pod')}", f"驱逐 {len(victims)} 个 Pod 即可"
    )
    return Verdict("flag" if is_chosen else "swap", (full_text,), summary)


def build_losing_verdict(victims: Sequence[str], why: Words) -> Verdict:
    """Return the verdict on a candidate that preemption has not chosen; `why` follows "but"."""
    fits = build_candidate_verdict(victims).reasons[0]
    full_text = say("{fits}, but {why}", "{fits}，但 {why}", fits=fits, why=why)
    return Verdict("swap", (full_text,), why)


def build_partial_score(node: str, weighted: Mapping[str, Mapping[str, int]], plugin: str) -> Score:
    """Return the sum of a node's weighted scores, with the points of the latest `plugin`."""
    node_scores = {name: scores[node] for name, scores in weighted.items() if node in scores}
    total = sum(node_scores.values())
    about = " + ".join(f"{short_name(name)} {value}" for name, value in node_scores.items())
    terms = (
        [(SHORT_PLUGIN_NAMES.get(plugin, plugin), f"+{node_scores[plugin]}")]
        if plugin in node_scores
        else []
    )
    return Score(str(total), tuple(terms), f"{about} = {total}")


def build_final_score(node: str, scores: Scores) -> Score:
    """Return a node's final score, with its points in the plugin that makes the difference."""
    score = build_partial_score(node, scores.weighted, "")
    plugin = scores.deciding(node) or scores.decisive
    if not plugin:
        return score
    points = str(scores.weighted[plugin][node])
    if plugin != scores.decisive:
        # The winner shows another plugin, so there would be nothing to compare with.
        points += f" < {scores.weighted[plugin][scores.node]}"
    return score._replace(terms=((SHORT_PLUGIN_NAMES.get(plugin, plugin), points),))


def add_score(row: Row, scores: Scores) -> Row:
    """Return a feasible node with its final score and, unless it wins, with the reason."""
    verdict = row.verdict
    if verdict and row.name != scores.node:
        verdict = verdict._replace(reasons=(scores.why_not(row.name),), brief=scores.flaw(row.name))
    return row._replace(score=build_final_score(row.name, scores), verdict=verdict)


def build_nominee_verdict(victims: Sequence[str], harm: Words) -> Verdict:
    """Return the verdict on the nominated node, with the values that its rivals are measured by."""
    verdict = build_candidate_verdict(victims, is_chosen=True)
    fits = verdict.reasons[0]
    full_text = Words(f"{fits.en} ({harm.en})", f"{fits.zh}（{harm.zh}）")
    is_short = len(victims) == 1 or len(fits.en) <= _MAX_BRIEF_LENGTH
    return verdict._replace(reasons=(full_text,), brief=fits if is_short else verdict.brief)


def format_feasible_title(count: int, nodes: int, pod: str, *, is_partial: bool = False) -> Words:
    """Return the title for the end of filtering, in which `nodes` nodes were examined."""
    if not count:
        return Words(f"No node passes the filter for {pod}", f"没有节点通过 {pod} 的过滤")
    verb = inflect(count, "passes", "pass")
    if is_partial:
        return Words(
            f"{count} of {plural(nodes, 'examined node')} {verb} the filter for {pod}",
            f"已检查的 {nodes} 个节点中有 {count} 个通过 {pod} 的过滤",
        )
    return Words(
        f"{count} of {plural(nodes, 'node')} {verb} the filter for {pod}",
        f"{nodes} 个节点中有 {count} 个通过 {pod} 的过滤",
    )


def format_nomination_title(pod: str, node: str, victims: Sequence[str]) -> Words:
    """Return the title for a preemption."""
    names = Words(join_names(victims), join_names(victims, language="zh"))
    if len(victims) > 1 and len(names.en) > _MAX_VICTIM_LIST_LENGTH:
        names = Words(plural(len(victims), "Pod"), f"{len(victims)} 个 Pod")
    return Words(
        f"{names.en} must go, and {pod} is nominated for {node}",
        f"驱逐 {names.zh}，{pod} 被提名到 {node}",
    )


def word_binding(node: str) -> Words:
    """Return what a binding changes. The field alone would read as if a user had set it."""
    return say("sets spec.nodeName: {x}", "写入 spec.nodeName: {x}", x=node)
