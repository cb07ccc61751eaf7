"""The steps in which the picture of a Service shows one action of a lab.

The lab's model applies a change at once. In a cluster, the change reaches the Pod, the
EndpointSlice and the rules one after the other, so the picture shows it in this order.

Of many connections, the first ones travel one by one. The rest is fast-forwarded: a few of them are
drawn, and the counts include all connections up to the one that has just arrived.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.proxy.views.service.moment import Connection, Flight, PodFacts, Routing, counted
from k8sedu.kube.proxy.views.service.words import OUTCOMES, STATES, choice_words, explanation
from k8sedu.language import Words, plural

STEP_US = 1_000_000
FLIGHT = 5
"""The number of steps in which a dot travels from its client to its Pod."""
ONE_BY_ONE = 9
SAMPLES = 7
POD = Words("Pod", "Pod")
SLICE = Words("EndpointSlice", "EndpointSlice")
RULES = Words("rules", "规则")
ARRIVAL = Words("result", "结果")
FAST = Words("fast-forward", "快进")
SKIPPING = Words(
    "**Fast-forward:** every connection is counted, but only a few are drawn.",
    "**快进：** 每个连接都计数，但只画出其中几个。",
)


class Beat(NamedTuple):
    """One step: its picture, its sentence, and its name on the scrubber."""

    routing: Routing
    caption: Words
    stage: Words


def change(before: Routing, after: Routing, said: Words) -> list[Beat]:
    """Return the steps of a change. The last one shows `after`, with the given caption."""
    now = {pod.endpoint for pod in after.pods}
    removed = tuple(pod._replace(state="dead") for pod in before.pods if pod.endpoint not in now)
    changed = [pod for pod in (*after.pods, *removed) if pod not in before.pods]
    acting = changed[0].endpoint if changed else ""
    if before.listed == after.listed:
        acting = acting or ("service" if before.service != after.service else "rules")
        return [Beat(after._replace(acting=acting), said, POD if changed else RULES)]
    early = before._replace(pods=(*after.pods, *removed), counts=after.counts, resting=())
    beats = []
    if changed:
        beats.append(Beat(early._replace(acting=acting), _pods_changed(changed), POD))
    is_stale = before.rules.endpoints != after.rules.endpoints
    listing = early._replace(
        listed=after.listed, rules=before.rules._replace(is_stale=is_stale), acting="slice"
    )
    beats.append(Beat(listing, _slice_changed(before, after), SLICE))
    return [*beats, Beat(after._replace(acting="rules"), said, RULES)]


def _pods_changed(changed: Sequence[PodFacts]) -> Words:
    pod = changed[0]
    if len(changed) > 1:
        return Words(
            f"**{len(changed)} Pods change first;** the EndpointSlice and the rules are still old.",
            f"**{len(changed)} 个 Pod 先发生变化，** EndpointSlice 和规则还是旧的。",
        )
    events = {
        "ready": Words("passes its readiness probe", "的就绪探针成功"),
        "not ready": Words("fails its readiness probe", "的就绪探针失败"),
    }
    event = events.get(pod.state, Words("is deleted", "被删除"))
    return Words(
        f"**{pod.name} {event.en};** the EndpointSlice and the rules are still old.",
        f"**{pod.name} {event.zh}，** EndpointSlice 和规则还是旧的。",
    )


def _slice_changed(before: Routing, after: Routing) -> Words:
    changed = [pod for pod in after.pods if pod.endpoint in after.listed]
    changed = [pod for pod in changed if before.listed.get(pod.endpoint) != pod.state]
    if len(changed) == 1:
        name = changed[0].name
        state = STATES[changed[0].state]
        return Words(
            f"**The controller lists {name} as {state.en},** and kube-proxy is notified next.",
            f"**控制器把 {name} 记为{state.zh}，** 接着 kube-proxy 会收到通知。",
        )
    count = len(after.listed)
    return Words(
        f"**The controller now lists {plural(count, 'endpoint')},** and kube-proxy is notified"
        " next.",
        f"**控制器现在列出 {count} 个端点，** 接着 kube-proxy 会收到通知。",
    )


def traffic(
    before: Routing, after: Routing, connections: Sequence[Connection], said: Words, end_us: int
) -> list[Beat]:
    """Return the steps in which new connections travel. The last one is at `end_us`."""
    start = before._replace(resting=())
    steps = _one if len(connections) == 1 else _many
    return [*steps(start, connections, end_us), Beat(after, said, ARRIVAL)]


def _one(start: Routing, connections: Sequence[Connection], end_us: int) -> Iterator[Beat]:
    (connection,) = connections
    service = start.service
    start = start._replace(flights=(Flight(connection, end_us - 3 * STEP_US, end_us),))
    looked_up = Words(
        f"**DNS resolves {service.name} to {service.cluster_ip},** whichever Pods exist.",
        f"**DNS 把 {service.name} 解析为 {service.cluster_ip}，** 与有哪些 Pod 无关。",
    )
    yield Beat(start._replace(acting="dns"), looked_up, Words("DNS", "DNS"))
    address = socket_text(service.cluster_ip, service.port)
    sent = Words(
        f"**The client connects to {address},** and its own node handles the first packet.",
        f"**客户端连接 {address}，** 第一个数据包由它所在的节点处理。",
    )
    start = start._replace(departed=(connection.origin,))
    yield Beat(start, sent, Words("ClusterIP", "ClusterIP"))
    if connection.endpoint:
        how = choice_words(start.rules, service)
        chosen = Words(
            f"**The destination becomes {connection.endpoint}** ({how.en}).",
            f"**目的地址变为 {connection.endpoint}**（{how.zh}）。",
        )
    else:
        chosen = Words("**The node finds no working endpoint.**", "**节点找不到可用的端点。**")
    yield Beat(start._replace(acting="rules"), chosen, RULES)


def _many(start: Routing, connections: Sequence[Connection], end_us: int) -> Iterator[Beat]:
    """Start one dot per step. It stands for all connections since that of the previous dot."""
    ends = _drawn(len(connections))
    steps = len(ends) + FLIGHT - 1
    first_us = end_us - steps * STEP_US
    flights = [
        Flight(connections[end - 1], first_us + n * STEP_US, first_us + (n + FLIGHT) * STEP_US)
        for n, end in enumerate(ends)
    ]
    counts = Counter(start.counts)
    arrived = 0
    for step in range(steps):
        landed = None
        if step >= FLIGHT:
            counts = counts + counted(connections[arrived : ends[step - FLIGHT]])
            arrived = ends[step - FLIGHT]
            landed = connections[arrived - 1]
        left = ends[min(step, len(ends)) - 1] if step else 0
        oldest_flight = max(step - FLIGHT + 1, 0)
        in_flight = tuple(flights[oldest_flight : step + 1])
        departed = tuple(each.origin for each in connections[arrived:left])
        routing = start._replace(counts=counts, flights=in_flight, departed=departed, ended=landed)
        is_skipping = left > step
        if is_skipping:
            yield Beat(routing, SKIPPING, FAST)
        else:
            yield Beat(routing, explanation(start), Words("connect", "发起连接"))


def _drawn(count: int) -> list[int]:
    """Return the numbers of the connections that get a dot, counted from 1.

    >>> _drawn(4), _drawn(79)
    ([1, 2, 3, 4], [1, 2, 3, 4, 5, 6, 7, 8, 9, 19, 29, 39, 49, 59, 69, 79])
    """
    first = min(count, ONE_BY_ONE)
    later = (first + (count - first) * part // SAMPLES for part in range(1, SAMPLES + 1))
    return sorted({*range(1, first + 1), *later})


def outcome_words(after: Routing, connections: Sequence[Connection]) -> Words:
    """Return what became of new connections, and why. It gives no count of them, because the
    picture counts all connections of the session.
    """
    total = len(connections)
    failed = [each for each in connections if each.outcome != "answered"]
    if not failed:
        return _answered(after, connections)
    kinds = {each.outcome for each in failed}
    word = OUTCOMES[failed[0].outcome] if len(kinds) == 1 else Words("not answered", "没有得到响应")
    if kinds == {"lost"}:
        why = Words("a stale rule still leads to a dead Pod", "过期的规则仍通向已死亡的 Pod")
    elif total == 1:
        why = Words("the node has no working endpoint", "节点没有可用的端点")
    else:
        why = Words("the node has no working endpoint for them", "节点没有可用的端点")
    if total == 1:
        return Words(
            f"**The connection is {word.en}:** {why.en}.", f"**连接{word.zh}：** {why.zh}。"
        )
    if len(kinds) > 1:
        why = Words("some rules are stale, and some are missing", "有的规则已过时，有的规则不存在")
    share = Words("All", "全部") if len(failed) == total else Words("Some", "部分")
    return Words(
        f"**{share.en} new connections are {word.en}:** {why.en}.",
        f"**{share.zh}新连接{word.zh}：** {why.zh}。",
    )


def _local_policy(after: Routing, connections: Sequence[Connection]) -> Words | None:
    """Say which of the addresses in use lead only to Pods on the node, if any does."""
    service = after.service
    is_local = {"ClusterIP": service.is_internal_local, "NodePort": service.is_external_local}
    used = {"NodePort" if each.origin == "outside" else "ClusterIP" for each in connections}
    local = [name for name in is_local if name in used and is_local[name]]
    if not local:
        return None
    if len(local) == len(used):
        return Words("the policy Local uses only Pods on the node", "Local 策略只用本节点的 Pod")
    (other,) = used - {*local}
    return Words(
        f"the {local[0]} is Local, but the {other} uses all nodes",
        f"{local[0]} 的策略是 Local，{other} 则使用所有节点",
    )


def _answered(after: Routing, connections: Sequence[Connection]) -> Words:
    total = len(connections)
    used = {each.endpoint for each in connections}
    if total == 1:
        name = next(pod.name for pod in after.pods if pod.endpoint in used)
        return Words(
            f"**{name} answers.** Click the dot for its addresses, or a rule for its text.",
            f"**{name} 响应了。** 点击圆点查看地址，点击规则查看原文。",
        )
    idle = [pod.name for pod in after.pods if pod.state == "not ready"]
    why = Words(
        "the client’s node chooses among the ready Pods", "客户端所在节点在就绪的 Pod 中选择"
    )
    if after.service.affinity_seconds:
        why = Words(
            "session affinity keeps a client on one Pod", "会话亲和性让客户端固定到一个 Pod"
        )
    elif local := _local_policy(after, connections):
        why = local
    elif len(idle) == 1:
        why = Words(f"{idle[0]} is not ready, so it gets none", f"{idle[0]} 未就绪，所以一个也没有")
    return Words(
        f"**The new connections reach {plural(len(used), 'Pod')}:** {why.en}.",
        f"**新连接到达 {len(used)} 个 Pod：** {why.zh}。",
    )
