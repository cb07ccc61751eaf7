"""Nodes as the rows of a decision, in the words of Kubernetes.

Unlike Borg, the filter counts every Pod on a node. Only when all nodes have failed does PostFilter
look for victims, so the third stage is either Score or PostFilter.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.views.cycle_words import listed
from k8sedu.kube.scheduler.views.plugin_colors import brief, said, short_name
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, both, inflected, plural, say, separated
from k8sedu.text.templates import values_of
from k8sedu.workload.views.decision.amounts import needs, shortage
from k8sedu.workload.views.decision.board import Amounts, Row, Score, Section, Task, Terms, Verdict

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
    headings=(*BINDING.headings[:2], both("PostFilter"), Words("Preemption", "抢占")),
    stages=(*BINDING.stages[:2], both("PostFilter"), Words("preemption", "抢占")),
)
QUEUES = {
    "active": (Words("active", "活跃"), "blue"),
    "backoff": (Words("backoff", "退避"), "purple"),
    "unschedulable": (Words("unschedulable", "不可调度"), "vermillion"),
    "gated": (Words("gated", "被门控"), "grey"),
}
"""Part of the scheduling queue → its name and its color."""
SHORT = {
    "NodeResourcesFit": "ResourcesFit",
    "NodeResourcesBalancedAllocation": "Balanced",
    "TaintToleration": "Taints",
    "PodTopologySpread": "Spread",
    "InterPodAffinity": "PodAffinity",
    "ImageLocality": "Images",
}
"""The names of plugins in the narrow column of scores."""
IN_RUNS = {"ephemeral-storage": "disk", "nvidia.com/gpu": "gpu"}
"""The names that some resources have in a recorded run."""
MOST_BARS = 4
VICTIMS = Words("victims · priority", "牺牲者 · 优先级"), Words("priority", "优先级")
NO_SCORES = Words("nothing is scored", "不打分")


def section(queue: str, tasks: Iterable[Task]) -> Section:
    """Return a part of the scheduling queue."""
    asides = {"active": Words("priority", "优先级"), "backoff": Words("until", "截止")}
    return Section(*QUEUES[queue], tuple(tasks), asides.get(queue, ""))


def resources_for(pod: Any, residents: Iterable[Iterable[Any]]) -> tuple[str, ...]:
    """Return the resources that get a bar in the cycle of a Pod. The Pod and those on each node are
    given as `PodInfo`.
    """
    has_memory = any(info.requests.get("memory") for infos in (*residents, [pod]) for info in infos)
    asked = (name for name, value in pod.requests.items() if value and name != "pods")
    return tuple(dict.fromkeys(("cpu", *(["memory"] if has_memory else []), *asked)))[:MOST_BARS]


def pod_task(
    name: str, priority: int, resources: Sequence[str], request: Amounts, *, role: str
) -> Task:
    """Return a Pod as it is drawn, with its priority beside its name."""
    whose = Words(f"priority {priority}", f"优先级 {priority}")
    about = separated((name, whose, needs(resources, request)))
    return Task(name, request, role, str(priority), about=about)


def role_of(priority: int, *, below: int) -> str:
    """Return the color of a Pod: purple if a Pod with the priority `below` may preempt it."""
    return "purple" if priority < below else "blue"


def colors(rows: Iterable[Row], priority: int) -> tuple[tuple[str, Words], ...]:
    """Return what the colors of the Pods mean to a Pod with this priority, if any is purple."""
    roles = {task.role for row in rows for task in row.tasks}
    meanings = {
        "purple": Words(f"priority < {priority}", f"优先级 < {priority}"),
        "blue": Words(f"priority ≥ {priority}", f"优先级 ≥ {priority}"),
    }
    return tuple(each for each in meanings.items() if each[0] in roles and "purple" in roles)


def task_of(info: Any, resources: Sequence[str], *, below: int) -> Task:
    """Return a `PodInfo` as it is drawn. Pods with a priority under `below` are purple."""
    request = tuple(info.requests.get(name, 0) for name in resources)
    role = role_of(info.priority, below=below)
    return pod_task(info.key.removeprefix("default/"), info.priority, resources, request, role=role)


def node_row(name: str, capacity: Amounts, tasks: Sequence[Task], *, has_priorities: bool) -> Row:
    """Return a node with its Pods. Those without requests take no room, so they are counted."""
    idle = sum(not any(task.request) for task in tasks)
    aside = Words(f"{plural(idle, 'Pod')}, no requests", f"{idle} 个 Pod 无请求") if idle else ""
    drawn = (task if has_priorities else task._replace(tag="") for task in tasks)
    return Row(name, capacity, tuple(drawn), aside=aside)


def passed(row: Row, request: Amounts) -> Verdict:
    """Return the verdict on a feasible node, with the request drawn into its free room."""
    asks = tuple((place, row.used(place)) for place, asked in enumerate(request) if asked)
    return Verdict("check", (Words("passes every filter", "通过所有过滤插件"),), None, asks)


def short_of(row: Row, request: Amounts) -> dict[int, int]:
    """Return the amount in use of each resource of which a node has too little, by its number."""
    return {
        place: row.used(place)
        for place, asked in enumerate(request)
        if asked and row.used(place) + asked > row.capacity[place]
    }


def rejected(
    row: Row, messages: Sequence[str], resources: Sequence[str], request: Amounts
) -> Verdict:
    """Return the verdict on a rejected node. A shortage is given in numbers if the row shows it."""
    short = {resources[place]: place for place in short_of(row, request)}
    taken, others = {}, []
    for message in messages:
        name = (values_of(reasons.INSUFFICIENT, message) or {}).get("resource", "")
        place = short.get(name, short.get(IN_RUNS.get(name, "")))
        if place is None:
            others.append(message)
        else:
            taken[place] = row.used(place)
    if not taken:
        return Verdict(
            "cross", (said(tuple(messages)),), brief(tuple(messages)) if messages else None
        )
    verdict = shortage(resources, request, row.capacity, taken)
    more = [said(tuple(others))] if others else []
    return verdict._replace(reasons=(*verdict.reasons, *more))


def without(victims: Sequence[str], *, is_chosen: bool = False) -> Verdict:
    """Return the verdict of PostFilter on a node where the Pod would fit without these victims."""
    whole = Words(
        f"fits without {listed(victims)}", f"驱逐 {listed(victims, language='zh')} 即可放下"
    )
    few = Words(f"fits without {plural(len(victims), 'Pod')}", f"驱逐 {len(victims)} 个 Pod 即可")
    return Verdict("flag" if is_chosen else "swap", (whole,), few)


def outdone(victims: Sequence[str], why: Words) -> Verdict:
    """Return the verdict on a candidate that preemption has not chosen; `why` follows "but"."""
    fits = without(victims).reasons[0]
    whole = say("{fits}, but {why}", "{fits}，但 {why}", fits=fits, why=why)
    return Verdict("swap", (whole,), why)


def scored(node: str, weighted: Mapping[str, Mapping[str, int]], plugin: str) -> Score:
    """Return the sum of a node's weighted scores, below those of the earlier plugins and of the
    latest `plugin`.
    """
    mine = {name: scores[node] for name, scores in weighted.items() if node in scores}
    total = sum(mine.values())
    about = " + ".join(f"{short_name(name)} {value}" for name, value in mine.items())
    terms: list[tuple[str | Words, str]] = []
    if plugin in mine:
        if len(mine) > 1:
            terms.append((Words("so far", "此前"), str(total - mine[plugin])))
        terms.append((SHORT.get(plugin, plugin), f"+{mine[plugin]}"))
    return Score(str(total), tuple(terms), f"{about} = {total}")


def compared(node: str, scores: Scores) -> Score:
    """Return a node's final score, below the terms by which it differs from the winner's."""
    score = scored(node, scores.weighted, "")
    plugin = scores.deciding(node)
    if not plugin:
        return score
    return score._replace(terms=scores.terms(node, SHORT.get(plugin, plugin)), is_comparison=True)


def baseline(winner: str) -> Words:
    """Return the heading above the points that the other nodes lose."""
    return Words(f"points vs. {winner}", f"与 {winner} 的分差")


def nominee(victims: Sequence[str], harm: Words) -> Verdict:
    """Return the verdict on the nominated node, with the values that its rivals are measured by."""
    verdict = without(victims, is_chosen=True)
    fits = verdict.reasons[0]
    whole = Words(f"{fits.en} ({harm.en})", f"{fits.zh}（{harm.zh}）")
    is_short = len(victims) == 1 or len(fits.en) <= 36
    return verdict._replace(reasons=(whole,), brief=fits if is_short else verdict.brief)


def passing(count: int, nodes: int, pod: str) -> Words:
    """Return the title for the end of filtering."""
    if not count:
        return Words(f"No node passes the filter for {pod}", f"没有节点通过 {pod} 的过滤")
    return Words(
        f"{count} of {plural(nodes, 'node')} {inflected(count, 'passes', 'pass')} the filter"
        f" for {pod}",
        f"{nodes} 个节点中有 {count} 个通过 {pod} 的过滤",
    )


def nominating(pod: str, node: str, victims: Sequence[str]) -> Words:
    """Return the title for a preemption."""
    who = Words(listed(victims), listed(victims, language="zh"))
    if len(victims) > 1 and len(who.en) > 20:
        who = Words(plural(len(victims), "Pod"), f"{len(victims)} 个 Pod")
    return Words(
        f"{who.en} must go, and {pod} is nominated for {node}",
        f"驱逐 {who.zh}，{pod} 被提名到 {node}",
    )
