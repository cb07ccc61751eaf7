"""Placement and preemption: where a small Pod is scheduled, and which Pods a large one evicts.

`placement_cluster` builds the nodes. Only one score plugin is on, so that a student can compute the
scores by hand.
"""

from collections.abc import Iterable
from functools import cache
from itertools import accumulate, combinations
from random import Random

from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.attempts import find_victims
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import Candidate, priority_of
from k8sedu.language import Words, plural, sentences
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, Topic, Variant, question
from k8sedu.quiz.topics.distractors import join_names, names_choice
from k8sedu.quiz.topics.placement_cluster import (
    Host,
    PlacementProblem,
    RunningPod,
    cluster_of,
    cores,
    description,
    figure,
    generate_placement_problem,
)

PRIORITY_OVER_COUNT = Words(
    "Priority matters more than the number of victims.", "优先级比牺牲者的数量更重要。"
)


def draw(random: Random) -> Variant:
    """Return a variant."""
    site = generate_placement_problem(random)
    cluster = cluster_of(site.hosts)
    decision = Framework(_build_profile(), cluster).schedule(
        builders.pod("web", cpu=str(site.web_cpu))
    )
    urgent = builders.pod("urgent", cpu=str(site.urgent_cpu), priority=site.priority)
    preemption = find_victims(urgent, cluster, _build_profile())
    candidates = {
        search.node: search.candidate for search in preemption.searches if search.candidate
    }
    questions = (
        _ask_feasible_nodes(site, decision),
        _ask_chosen_node(site, decision),
        _ask_nominated_node(site, preemption, candidates),
        _ask_victims(random, site, candidates[site.idle.name]),
    )
    return Variant(
        situation=_describe_situation(site),
        figure=figure(site),
        description=description(site),
        questions=questions,
        facts=site,
    )


@cache
def _build_profile() -> Profile:
    """Return the default profile, scoring by CPU alone. Its other plugins tie on these nodes."""
    strategy = {"type": "LeastAllocated", "resources": [{"name": "cpu", "weight": 1}]}
    profile = default_profile().without("NodeResourcesBalancedAllocation")
    return profile.with_args("NodeResourcesFit", {"scoringStrategy": strategy})


def _describe_situation(site: PlacementProblem) -> Words:
    english = (
        "The figure shows four Kubernetes nodes with their allocatable cores. Two new Pods have no"
        f" tolerations: `web` requests {cores(site.web_cpu).en} and has priority 0, and `urgent`"
        f" requests {plural(site.urgent_cpu, 'core')} and has priority {site.priority}. Each"
        " question starts from the state in the figure, and only the Pod that it names"
        " arrives.\nConsider only CPU. The scheduler's only score is LeastAllocated: the"
        " percentage of a node's cores that are still available after the Pod is placed. There"
        " are no PodDisruptionBudgets."
    )
    chinese = (
        "图中是 Kubernetes 集群的四个节点。有两个新 Pod，都没有容忍度："
        f"`web` 请求 {site.web_cpu} 核，优先级为 0；`urgent` 请求 {site.urgent_cpu} 核，"
        f"优先级为 {site.priority}。每道题都从图中的状态开始，并且只有题中提到的那个 Pod 到达。\n"
        "只考虑 CPU。调度器只按 LeastAllocated 打分，即放入 Pod 之后节点上仍可分配的核数所占的百分比。"
        "集群中没有 PodDisruptionBudget。"
    )
    return Words(english, chinese)


def _explain_taint(site: PlacementProblem, pod: str) -> Words:
    name = site.tainted.name
    return Words(
        f"`{pod}` does not tolerate the taint of {name}.", f"`{pod}` 不能容忍 {name} 的污点。"
    )


def _explain_requests(site: PlacementProblem) -> Words:
    idle = site.idle
    busy = site.busy
    english = (
        f"The scheduler counts requests, not actual use: {idle.name} has {cores(idle.free).en} left,"
        f" and {busy.name} has {busy.free}."
    )
    chinese = (
        "调度器看的是请求，而不是实际用量："
        f"{idle.name} 还剩 {idle.free} 核，{busy.name} 还剩 {busy.free} 核。"
    )
    return Words(english, chinese)


def _ask_feasible_nodes(site: PlacementProblem, decision: Decision) -> Question:
    by_use = {host.name for host in site.hosts if host.cpu - host.used >= site.web_cpu}
    by_request = {host.name for host in site.hosts if host.free >= site.web_cpu}
    request_reason = _explain_requests(site)
    taint_reason = _explain_taint(site, "web")
    both_reasons = sentences(request_reason, taint_reason)
    wrong = [
        names_choice(by_use - {site.tainted.name}, request_reason),
        names_choice(by_request, taint_reason),
        names_choice(by_use, both_reasons),
    ]
    text = Words("Which nodes pass the filters for `web`?", "对 `web` 而言，哪些节点能通过过滤？")
    draft = question(
        "feasible", text, right=names_choice(decision.feasible, both_reasons), wrong=wrong
    )
    pairs = combinations((host.name for host in site.hosts), 2)
    return add_distractors(draft, wrong, (names_choice(pair, both_reasons) for pair in pairs))


def _node_question(kind: str, text: Words, answer: str, reasons: dict[str, Words]) -> Question:
    choices = {name: Choice(name, reason, name) for name, reason in reasons.items()}
    return question(kind, text, right=choices.pop(answer), wrong=choices.values())


def _ask_chosen_node(site: PlacementProblem, decision: Decision) -> Question:
    shares = join_names(
        f"{host.free - site.web_cpu}/{host.cpu} ({host.name})" for host in (site.busy, site.large)
    )
    scores = Words(
        f"With `web`, the feasible nodes have {shares.en} of their cores left, and the larger share"
        " wins.",
        f"放入 `web` 之后，两个可行节点剩余核数的比例是 {shares.zh}，比例大的胜出。",
    )
    absolute = Words(
        f"{site.large.name} has more cores left, but the score is a percentage.",
        f"{site.large.name} 剩余的核更多，但得分是百分比。",
    )
    reasons = {
        site.busy.name: scores,
        site.large.name: sentences(absolute, scores),
        site.idle.name: _explain_requests(site),
        site.tainted.name: _explain_taint(site, "web"),
    }
    text = Words("On which node is `web` scheduled?", "`web` 会被调度到哪个节点？")
    return _node_question("chosen", text, decision.node, reasons)


def _ask_nominated_node(
    site: PlacementProblem, preemption: Preemption, candidates: dict[str, Candidate]
) -> Question:
    highest = {
        name: max(map(priority_of, candidate.victims)) for name, candidate in candidates.items()
    }
    winner = preemption.nominated_node
    overview = join_names(f"{priority} ({name})" for name, priority in sorted(highest.items()))
    rule = Words(
        "The scheduler compares the highest priority among each node's victims, and the lowest wins:"
        f" {overview.en}.",
        f"调度器比较各节点牺牲者中的最高优先级，取最低的一个：{overview.zh}。",
    )
    worst = max(highest, key=highest.__getitem__)
    too_small = Words(
        f"Evicting only the lowest-priority Pod on {worst} would not free enough cores.",
        f"只驱逐 {worst} 上优先级最低的 Pod，腾出的核不够。",
    )
    taint_stays = Words("Evicting Pods does not remove a taint.", "驱逐 Pod 并不能去掉污点。")
    reasons = {
        host.name: sentences(PRIORITY_OVER_COUNT, rule)
        for host in (site.busy, site.large, site.idle)
    }
    reasons[site.tainted.name] = sentences(_explain_taint(site, "urgent"), taint_stays)
    reasons[worst] = sentences(too_small, rule)
    reasons[winner] = sentences(rule, _explain_taint(site, "urgent"))
    text = Words(
        "`urgent` fits on no node. On which node does the scheduler preempt Pods to make room?",
        "`urgent` 在任何节点上都放不下。调度器会在哪个节点上通过抢占腾出空间？",
    )
    return _node_question("nominated", text, winner, reasons)


def _quote_names(pods: Iterable[RunningPod]) -> list[str]:
    return [f"`{pod.name}`" for pod in pods]


def _ask_victims(random: Random, site: PlacementProblem, candidate: Candidate) -> Question:
    host = site.idle
    evicted = {pod.name for pod in candidate.victims}
    by_priority = sorted(host.pods, key=lambda pod: pod.priority)
    spared = join_names(
        _quote_names(pod for pod in reversed(by_priority) if pod.name not in evicted)
    )
    rule = Words(
        "The scheduler removes all lower-priority Pods, then puts them back from the highest priority"
        f" down, keeping each one that leaves {plural(site.urgent_cpu, 'core')} for `urgent`. That"
        f" spares {spared.en}.",
        "调度器先在试算中移除所有优先级更低的 Pod，再按优先级从高到低逐个放回，"
        f"只要还能给 `urgent` 留下 {site.urgent_cpu} 核就保留。这样保留下来的是 {spared.zh}。",
    )
    mistakes = _wrong_victims(host, by_priority, site.urgent_cpu - host.free)
    wrong = [names_choice(_quote_names(pods), sentences(why, rule)) for pods, why in mistakes]
    shuffled = list(wrong)
    random.shuffle(shuffled)
    text = Words(
        f"Suppose that `urgent` has a `nodeSelector` that matches only {host.name}. Which Pods are"
        " evicted?",
        f"假设 `urgent` 的 `nodeSelector` 只匹配 {host.name}，哪些 Pod 会被驱逐？",
    )
    right = names_choice(_quote_names(pod for pod in by_priority if pod.name in evicted), rule)
    slips = (
        names_choice(names, rule) for names in combinations(_quote_names(by_priority), len(evicted))
    )
    return add_distractors(question("victims", text, right=right, wrong=shuffled), wrong, slips)


def _wrong_victims(
    host: Host, by_priority: list[RunningPod], lacking: int
) -> list[tuple[list[RunningPod], Words]]:
    """Return the victims that misconceptions lead to, from Pods in ascending order of priority."""
    greedy_count = 1 + sum(freed < lacking for freed in accumulate(pod.cpu for pod in by_priority))
    freed = by_priority[0].cpu + by_priority[1].cpu
    too_many = Words("That evicts more Pods than necessary.", "这样驱逐的 Pod 比需要的多。")
    too_few = Words(
        f"That frees {plural(freed, 'core')}, but `urgent` needs {lacking} more than {host.name}"
        " has left.",
        f"这样只能腾出 {freed} 核，而 `urgent` 在 {host.name} 上还缺 {lacking} 核。",
    )
    return [
        (by_priority[:greedy_count], too_many),
        (by_priority, too_many),
        ([max(by_priority, key=lambda pod: pod.cpu)], PRIORITY_OVER_COUNT),
        (by_priority[:2], too_few),
    ]


TOPIC = Topic("placement", Words("Placement and preemption", "调度与抢占"), draw)
