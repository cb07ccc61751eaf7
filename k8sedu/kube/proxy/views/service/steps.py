"""The steps in which the picture of a Service shows one action of a lab.

The lab's model applies a change at once. In a cluster, the change reaches the Pod, the
EndpointSlice and the rules one after the other, so the picture shows it in this order.

Of many connections, the first ones travel one by one. The rest is fast-forwarded: a few of them are
drawn, and the counts include all connections up to the one that has just arrived.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Flight,
    PodFacts,
    Routing,
    tally_connections,
)
from k8sedu.kube.proxy.views.service.words import OUTCOMES, STATES, choice_words, explanation
from k8sedu.language import Words, plural

STEP_US = 1_000_000
FLIGHT_STEPS = 5
"""The number of steps in which a dot travels from its client to its Pod."""
ONE_BY_ONE = 9
"""The number of connections at the start that each get a dot."""
SAMPLES = 7
"""The number of dots for all later connections."""
# The names of the steps on the scrubber.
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


def animate_change(before: Routing, after: Routing, caption: Words) -> list[Beat]:
    """Return the steps of a change. The last one shows `after`, with the given caption."""
    current_endpoints = {pod.endpoint for pod in after.pods}
    removed_pods = tuple(
        pod._replace(state="dead") for pod in before.pods if pod.endpoint not in current_endpoints
    )
    changed_pods = [pod for pod in (*after.pods, *removed_pods) if pod not in before.pods]
    acting = changed_pods[0].endpoint if changed_pods else ""
    if before.listed == after.listed:
        # The EndpointSlice stays the same, so one step shows the whole change.
        acting = acting or ("service" if before.service != after.service else "rules")
        return [Beat(after._replace(acting=acting), caption, POD if changed_pods else RULES)]
    pods_updated = before._replace(
        pods=(*after.pods, *removed_pods), counts=after.counts, resting=()
    )
    beats = []
    if changed_pods:
        beats.append(
            Beat(pods_updated._replace(acting=acting), _describe_pod_change(changed_pods), POD)
        )
    is_stale = before.rules.endpoints != after.rules.endpoints
    slice_updated = pods_updated._replace(
        listed=after.listed, rules=before.rules._replace(is_stale=is_stale), acting="slice"
    )
    beats.append(Beat(slice_updated, _describe_slice_change(before, after), SLICE))
    return [*beats, Beat(after._replace(acting="rules"), caption, RULES)]


def _describe_pod_change(changed_pods: Sequence[PodFacts]) -> Words:
    pod = changed_pods[0]
    if len(changed_pods) > 1:
        return Words(
            f"**{len(changed_pods)} Pods change first;** the EndpointSlice and the rules are still old.",
            f"**{len(changed_pods)} 个 Pod 先发生变化，** EndpointSlice 和规则还是旧的。",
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


def _describe_slice_change(before: Routing, after: Routing) -> Words:
    changed_pods = [pod for pod in after.pods if pod.endpoint in after.listed]
    changed_pods = [pod for pod in changed_pods if before.listed.get(pod.endpoint) != pod.state]
    if len(changed_pods) == 1:
        name = changed_pods[0].name
        state = STATES[changed_pods[0].state]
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


def animate_traffic(
    before: Routing, after: Routing, connections: Sequence[Connection], caption: Words, end_us: int
) -> list[Beat]:
    """Return the steps in which new connections travel. The last one is at `end_us`."""
    start = before._replace(resting=())
    animate = _animate_one_connection if len(connections) == 1 else _animate_many_connections
    return [*animate(start, connections, end_us), Beat(after, caption, ARRIVAL)]


def _animate_one_connection(
    start: Routing, connections: Sequence[Connection], end_us: int
) -> Iterator[Beat]:
    (connection,) = connections
    service = start.service
    # The dot travels during the three steps below: DNS, ClusterIP and rules.
    start = start._replace(flights=(Flight(connection, end_us - 3 * STEP_US, end_us),))
    dns_caption = Words(
        f"**DNS resolves {service.name} to {service.cluster_ip},** whichever Pods exist.",
        f"**DNS 把 {service.name} 解析为 {service.cluster_ip}，** 与有哪些 Pod 无关。",
    )
    yield Beat(start._replace(acting="dns"), dns_caption, Words("DNS", "DNS"))
    address = socket_text(service.cluster_ip, service.port)
    connect_caption = Words(
        f"**The client connects to {address},** and its own node handles the first packet.",
        f"**客户端连接 {address}，** 第一个数据包由它所在的节点处理。",
    )
    start = start._replace(departed=(connection.origin,))
    yield Beat(start, connect_caption, Words("ClusterIP", "ClusterIP"))
    if connection.endpoint:
        method = choice_words(start.rules, service)
        rules_caption = Words(
            f"**The destination becomes {connection.endpoint}** ({method.en}).",
            f"**目的地址变为 {connection.endpoint}**（{method.zh}）。",
        )
    else:
        rules_caption = Words(
            "**The node finds no working endpoint.**", "**节点找不到可用的端点。**"
        )
    yield Beat(start._replace(acting="rules"), rules_caption, RULES)


def _animate_many_connections(
    start: Routing, connections: Sequence[Connection], end_us: int
) -> Iterator[Beat]:
    """Start one dot per step. It stands for all connections since that of the previous dot.

    Dot i leaves in step i and arrives in step i + FLIGHT_STEPS. Connections are numbered from 1, so
    a dot's number is also the count of connections up to that dot.
    """
    dot_numbers = _sample_connections(len(connections))
    step_count = len(dot_numbers) + FLIGHT_STEPS - 1
    first_us = end_us - step_count * STEP_US
    flights = [
        Flight(
            connections[number - 1],
            first_us + index * STEP_US,
            first_us + (index + FLIGHT_STEPS) * STEP_US,
        )
        for index, number in enumerate(dot_numbers)
    ]
    counts = Counter(start.counts)
    arrived_count = 0
    for step in range(step_count):
        last_arrival = None
        if step >= FLIGHT_STEPS:
            arriving_number = dot_numbers[step - FLIGHT_STEPS]
            counts = counts + tally_connections(connections[arrived_count:arriving_number])
            arrived_count = arriving_number
            last_arrival = connections[arrived_count - 1]
        departed_dots = dot_numbers[:step]
        departed_count = departed_dots[-1] if departed_dots else 0
        oldest_flight = max(step - FLIGHT_STEPS + 1, 0)
        in_flight = tuple(flights[oldest_flight : step + 1])
        departed = tuple(
            connection.origin for connection in connections[arrived_count:departed_count]
        )
        routing = start._replace(
            counts=counts, flights=in_flight, departed=departed, ended=last_arrival
        )
        is_skipping = departed_count > step  # more than one connection per step
        if is_skipping:
            yield Beat(routing, SKIPPING, FAST)
        else:
            yield Beat(routing, explanation(start), Words("connect", "发起连接"))


def _sample_connections(count: int) -> list[int]:
    """Return the numbers of the connections that get a dot, counted from 1.

    >>> _sample_connections(4), _sample_connections(79)
    ([1, 2, 3, 4], [1, 2, 3, 4, 5, 6, 7, 8, 9, 19, 29, 39, 49, 59, 69, 79])
    """
    leading_count = min(count, ONE_BY_ONE)
    samples = (
        leading_count + (count - leading_count) * part // SAMPLES for part in range(1, SAMPLES + 1)
    )
    return sorted({*range(1, leading_count + 1), *samples})


def outcome_words(after: Routing, connections: Sequence[Connection]) -> Words:
    """Return what became of new connections, and why. It gives no count of them, because the
    picture counts all connections of the session.
    """
    total = len(connections)
    failures = [connection for connection in connections if connection.outcome != "answered"]
    if not failures:
        return _describe_success(after, connections)
    outcomes = {connection.outcome for connection in failures}
    outcome = (
        OUTCOMES[failures[0].outcome]
        if len(outcomes) == 1
        else Words("not answered", "没有得到响应")
    )
    if outcomes == {"lost"}:
        reason = Words("a stale rule still leads to a dead Pod", "过时的规则仍通向已死亡的 Pod")
    elif total == 1:
        reason = Words("the node has no working endpoint", "节点没有可用的端点")
    else:
        reason = Words("the node has no working endpoint for them", "节点没有可用的端点")
    if total == 1:
        return Words(
            f"**The connection is {outcome.en}:** {reason.en}.",
            f"**连接{outcome.zh}：** {reason.zh}。",
        )
    if len(outcomes) > 1:
        reason = Words(
            "some rules are stale, and some are missing", "有的规则已过时，有的规则不存在"
        )
    share = Words("All", "全部") if len(failures) == total else Words("Some", "部分")
    return Words(
        f"**{share.en} new connections are {outcome.en}:** {reason.en}.",
        f"**{share.zh}新连接{outcome.zh}：** {reason.zh}。",
    )


def _describe_local_policy(after: Routing, connections: Sequence[Connection]) -> Words | None:
    """Say which of the addresses in use lead only to Pods on the node, if any does."""
    service = after.service
    is_local = {"ClusterIP": service.is_internal_local, "NodePort": service.is_external_local}
    used_addresses = {
        "NodePort" if connection.origin == "outside" else "ClusterIP" for connection in connections
    }
    local = [name for name in is_local if name in used_addresses and is_local[name]]
    if not local:
        return None
    if len(local) == len(used_addresses):
        return Words("the policy Local uses only Pods on the node", "Local 策略只用本节点的 Pod")
    (cluster_wide,) = used_addresses - {*local}
    return Words(
        f"the {local[0]} is Local, but the {cluster_wide} uses all nodes",
        f"{local[0]} 的策略是 Local，{cluster_wide} 则使用所有节点",
    )


def _describe_success(after: Routing, connections: Sequence[Connection]) -> Words:
    total = len(connections)
    endpoints = {connection.endpoint for connection in connections}
    if total == 1:
        name = next(pod.name for pod in after.pods if pod.endpoint in endpoints)
        return Words(
            f"**{name} answers.** Click the dot for its addresses, or a rule for its text.",
            f"**{name} 响应了。** 点击圆点查看地址，点击规则查看原文。",
        )
    unready = [pod.name for pod in after.pods if pod.state == "not ready"]
    reason = Words(
        "the client’s node chooses among the ready Pods", "客户端所在节点在就绪的 Pod 中选择"
    )
    if after.service.affinity_seconds:
        reason = Words(
            "session affinity keeps a client on one Pod", "会话亲和性让客户端固定到一个 Pod"
        )
    elif local := _describe_local_policy(after, connections):
        reason = local
    elif len(unready) == 1:
        reason = Words(
            f"{unready[0]} is not ready, so it gets none", f"{unready[0]} 未就绪，所以一个也没有"
        )
    return Words(
        f"**The new connections reach {plural(len(endpoints), 'Pod')}:** {reason.en}.",
        f"**新连接到达 {len(endpoints)} 个 Pod：** {reason.zh}。",
    )
