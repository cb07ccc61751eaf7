"""Why the Pods get the connections that they do: the settings that choose, and what they chose."""

from collections import Counter
from collections.abc import Iterator, Sequence

from k8sedu.kube.controllers.services.topology_hints import AUTO
from k8sedu.kube.proxy.backends import Locality
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.views.explanation.past import Past
from k8sedu.kube.proxy.views.service.moment import PodFacts
from k8sedu.kube.proxy.views.service.names import join_names
from k8sedu.kube.proxy.views.service.words import IPVS_FALLBACK
from k8sedu.kube.proxy.views.service.zones import AUTO_CONDITIONS, describe_effect
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step

IN_TURN = Words("takes its endpoints in turn", "轮流选择端点")
CHOICES = {
    "iptables": Words("picks an endpoint at random", "随机选择端点"),
    "nftables": Words("picks an endpoint at random", "随机选择端点"),
    "userspace": IN_TURN,
    "rr": IN_TURN,
    "wrr": IN_TURN,
    "sh": Words(
        "hashes the client's address, so a client keeps its Pod while the endpoints stay the same",
        "对客户端地址做哈希，所以只要端点不变，同一客户端就到达同一个 Pod",
    ),
    "dh": Words(
        "hashes the destination address, so one Pod gets all that node's connections to it while"
        " the endpoints stay the same",
        "对目的地址做哈希，所以只要端点不变，该节点发往这个地址的连接都到达同一个 Pod",
    ),
    "lc": Words(
        "picks the endpoint to which it has the fewest connections", "选择本节点连接数最少的端点"
    ),
}
"""A mode, or a scheduler of IPVS → what a node does with a new connection."""


def explain_choice(past: Past, requests: Sequence[Step]) -> Iterator[Entry]:
    """Yield how the rules choose among their endpoints."""
    answered = [step for step in requests if step.detail.outcome == "answered"]
    if not answered:
        return
    settings = past.settings
    if settings.affinity_seconds:
        templates = (
            "Session affinity (ClientIP) sends a client to the same Pod as last time, unless it"
            " has been idle for {s} s or that Pod has left the rules. The latest answers: {pairs}.",
            "会话亲和性（ClientIP）让客户端沿用上次的 Pod，除非它已空闲 {s} 秒，或该 Pod 已不在规则中。"
            "最近的响应：{pairs}。",
        )
        latest = {(step.actor, step.detail.node): step for step in answered}
        pairs = _pair_clients_with_pods(past, list(latest.values()))
        text = say(*templates, s=settings.affinity_seconds, pairs=pairs)
        if len(latest) > len({step.actor for step in answered}):
            text = sentences(
                text,
                Words("Each node remembers only its own choice.", "每个节点只记得自己的选择。"),
            )
        yield Entry(answered[-1].time_us, text)
        return
    is_ipvs = settings.mode == "ipvs"
    other_scheduler = Words("lets this scheduler choose", "由这个调度器选择端点")
    text = say(
        "For a new connection in {mode} mode, each node {choice}.",
        "在 {mode} 模式下，每个节点为新连接{choice}。",
        mode=f"ipvs ({settings.scheduler})" if is_ipvs else settings.mode,
        choice=CHOICES.get(settings.scheduler if is_ipvs else settings.mode, other_scheduler),
    )
    yield Entry(0, text)


def _pair_clients_with_pods(past: Past, steps: Sequence[Step]) -> Words:
    counts = Counter(f"{step.actor} → {past.pods[step.detail.endpoint].name}" for step in steps)
    pairs = (pair if count == 1 else f"{pair} ×{count}" for pair, count in counts.items())
    return join_names(sorted(pairs))


def explain_policies(past: Past, traffic: Sequence[Step], nodes: Sequence[str]) -> Iterator[Entry]:
    """Yield what a policy of Local, or a preference for nearby Pods, means for these nodes."""
    policies = {past.find_local_policy(client) for client in {step.actor for step in traffic}}
    for policy in sorted(policies - {""}):
        templates = (
            "{policy} is Local, so a node with ready Pods splits this traffic only among them.",
            "{policy} 为 Local，所以有就绪 Pod 的节点只把这些流量分给自己的 Pod。",
        )
        text = sentences(say(*templates, policy=policy), *_count_ready_pods(past, nodes))
        if any(past.routing.escapes_local(past.rules[node], node) for node in nodes):
            text = sentences(text, IPVS_FALLBACK)
        if policy == "externalTrafficPolicy":
            text = sentences(text, _describe_entrance(past))
        yield Entry(past.question.time_us, text)
    service = past.routing.service
    if service.preference and ("" in policies or not service.is_internal_local):
        yield from _explain_preference(past, nodes)
    if past.settings.mode == "userspace" and (
        service.is_internal_local or service.is_external_local
    ):
        yield Entry(
            0, Words("Userspace mode ignores the policy Local.", "userspace 模式忽略 Local 策略。")
        )


def _count_ready_pods(past: Past, nodes: Sequence[str]) -> Iterator[Words]:
    """Yield a sentence for each number of ready Pods that some of these nodes have."""
    counts = Counter(pod.node for pod in past.pods.values() if pod.state == "ready")
    for count in sorted({counts[node] for node in nodes}, reverse=True):
        names = [node for node in nodes if counts[node] == count]
        pods = Words(plural(count, "ready Pod"), f"有 {count} 个就绪的 Pod")
        verb = Words("each have", "各") if names[1:] else Words("has", "")
        if not count:
            pods = Words("no ready Pod", "没有就绪的 Pod")
            verb = Words(inflect(len(names), "has", "have"), "")
        templates = "{nodes} {verb} {pods}.", "{nodes} 上{verb}{pods}。"
        yield say(*templates, nodes=join_names(names), verb=verb, pods=pods)


def _explain_preference(past: Past, nodes: Sequence[str]) -> Iterator[Entry]:
    """Yield one sentence for each group of nodes on which the preference has the same effect."""
    routing = past.routing
    preference = routing.service.preference
    names_by_locality: dict[Locality, list[str]] = {}
    for node in nodes:
        if locality := past.rules[node].locality:
            name = f"{node} ({routing.zones[node]})" if node in routing.zones else node
            names_by_locality.setdefault(locality, []).append(name)
    templates = "{name} on {nodes}: {effect}.", "{name} 在 {nodes} 上的效果：{effect}。"
    if past.find_local_policy("client"):
        templates = (
            "{name} for the NodePort on {nodes}: {effect}.",
            "{name} 对 {nodes} 上 NodePort 的效果：{effect}。",
        )
    elif past.find_local_policy("outside"):
        templates = (
            "{name} for the ClusterIP on {nodes}: {effect}.",
            "{name} 对 {nodes} 上 ClusterIP 的效果：{effect}。",
        )
    for locality, names in names_by_locality.items():
        effect = describe_effect(preference, locality)
        text = say(*templates, name=preference, nodes=join_names(names), effect=effect)
        if (preference, locality) == (AUTO, "no hints"):
            text = sentences(text, AUTO_CONDITIONS)
        yield Entry(past.question.time_us, text)


def _describe_entrance(past: Past) -> Words:
    if objects_of(past.settings).has_load_balancer:
        return Words(
            "The load balancer gives equal shares to the nodes that pass its health check, which"
            " needs a ready Pod.",
            "负载均衡器把流量平均分给通过健康检查的节点，也就是有就绪 Pod 的节点。",
        )
    return Words(
        "Outside connections enter at every node in turn.", "集群外的连接轮流进入各个节点。"
    )


def explain_source(past: Past, requests: Sequence[Step]) -> Iterator[Entry]:
    """Yield which source address a Pod sees of the client outside the cluster."""
    answered = (step for step in reversed(requests) if step.detail.outcome == "answered")
    step = next((step for step in answered if step.actor == "outside"), None)
    if step is None:
        return
    cause = Words(
        "externalTrafficPolicy is Cluster, so the node rewrites the source (SNAT)",
        "externalTrafficPolicy 为 Cluster，所以节点改写源地址（SNAT）",
    )
    if past.settings.mode == "userspace":
        cause = Words("kube-proxy opens its own connection", "kube-proxy 另建一个连接")
    elif past.find_local_policy("outside"):
        cause = Words("With Local, the node keeps the source", "策略为 Local 时，节点保留源地址")
    result = Words(step.detail.reason_en, step.detail.reason_zh)
    yield Entry.of(
        step, say("{cause}: {result}.", "{cause}：{result}。", cause=cause, result=result)
    )


def explain_long_lived(past: Past, connections: Sequence[Step]) -> Iterator[Entry]:
    """Yield where those of these connections lead that are still open."""
    openings = past.question.list_steps("connection_opened")
    latest = {f"{step.actor}/{step.detail.line}": step for step in openings}
    endpoints = frame_of(past.question.step).open
    open_indexes = {step.index for key, step in latest.items() if endpoints[key]}
    if steps := [step for step in connections if step.index in open_indexes]:
        templates = (
            "Rules choose a Pod only for a new connection, so long-lived ones stay where they"
            " are: {pairs}.",
            "规则只为新连接选择 Pod，所以长连接一直留在原处：{pairs}。",
        )
        if past.settings.protocol == "UDP" and past.settings.mode != "userspace":
            templates = (
                "A UDP flow keeps its Pod until kube-proxy removes that endpoint and clears its"
                " conntrack entries: {pairs}.",
                "UDP 流一直使用同一个 Pod，直到 kube-proxy 移除该端点并清除它的 conntrack 条目：{pairs}。",
            )
        yield Entry.of(steps[-1], say(*templates, pairs=_pair_clients_with_pods(past, steps)))


def explain_unready_endpoint(past: Past, pod: PodFacts) -> Iterator[Entry]:
    """Yield why a Pod that is not ready belongs in the rules, if it does."""
    routing = past.routing
    if pod in routing.published_unready():
        templates = (
            "publishNotReadyAddresses keeps {pod} an endpoint, although it is not ready.",
            "尽管 {pod} 没有就绪，publishNotReadyAddresses 仍使它是端点。",
        )
        yield Entry(past.question.time_us, say(*templates, pod=pod.name))
    elif pod.state == routing.listed.get(pod.endpoint) == "terminating":
        nodes = [
            node
            for node, rules in past.rules.items()
            if pod.endpoint in rules.endpoints and not rules.is_stale
        ]
        if nodes:
            templates = (
                "With no ready endpoint to use, the rules on {nodes} fall back to {pod}, which is"
                " terminating but still serving.",
                "没有就绪的端点可用，{nodes} 上的规则只好使用正在终止但仍能响应的 {pod}。",
            )
            sync_us = max(past.find_fallback_us(node, pod) for node in nodes)
            yield Entry(sync_us, say(*templates, nodes=join_names(nodes), pod=pod.name))
