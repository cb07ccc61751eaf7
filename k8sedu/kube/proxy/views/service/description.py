"""The picture of a Service in words: its objects, the rules, the Pods and the connections.

The Pods that share a row in the picture (the *folded* Pods) share one here. Most steps change only
a few counts, so the other rows are cached. The last argument of a `StateRow` or `Fact`, such as
"rules", names the part of the picture that it describes.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from functools import lru_cache

from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, Layout, Rows
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Origin,
    OtherNode,
    PodFacts,
    Routing,
    Rules,
    ServiceFacts,
    State,
    address_of,
    has_local_node_port,
)
from k8sedu.kube.proxy.views.service.node import RuleRow, share_of
from k8sedu.kube.proxy.views.service.pods import ORIGIN_LABELS, Served
from k8sedu.kube.proxy.views.service.words import OUTCOMES, STATES, choice_words, name_failures
from k8sedu.language import Words, join_with_and, plural, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow, mask_description

MAX_UNGROUPED_NODES = 4
"""If there are more other nodes than this, those in the same state share a row."""
MAX_NAMES_PER_ROW = 6


def describe_routing(
    routing: Routing,
    rows: Rows,
    layout: Layout,
    rule_rows: tuple[RuleRow, ...],
    served: Mapping[str, Served],
) -> Iterator[StateRow]:
    """Yield the rows of one moment. `served` has the counts for each key of `rows.pods`."""
    service = routing.service
    slice_states = tuple(routing.listed.items())
    yield _describe_service(
        service, len(slice_states) if routing.selected is None else routing.selected
    )
    if layout.dns is not None:
        yield _describe_dns(service, slice_states)
    yield describe_slice(slice_states, rows.shown)
    if service.cluster_ip:
        yield _describe_rules(routing.rules, service, routing.node, routing.count_refusals())
        yield from (describe_rule(rule, routing.rules, service) for rule in rule_rows)
    yield from (_describe_pod(pod, served[pod.endpoint]) for pod in rows.shown)
    if rows.folded:
        yield _describe_folded_pods(rows.folded, served[FOLDED_KEY])
    if not routing.pods:
        yield StateRow(Words("No Pods", "没有 Pod"), parts="pods")
    yield from _describe_clients(routing)
    yield _describe_hosts(tuple(name for name, _ in rows.nodes), routing.node, routing.node_ip)
    if routing.zones:
        yield _describe_zones(routing, rows)
    word = name_failures(has_refusals=routing.has_refusals)
    yield from _describe_other_nodes(routing.others, routing.acting, word)
    yield from _describe_connections(routing)


def describe_rules_and_pods(
    routing: Routing, rows: Rows, rule_rows: tuple[RuleRow, ...]
) -> Iterator[StateRow]:
    """Yield the rows of a picture that has neither API objects nor counts."""
    no_counts = Served((), 0)
    rules = _describe_rules(routing.rules, routing.service, routing.node, ())
    yield from mask_description((rules,), frozenset({"rules"}))
    yield from (describe_rule(rule, routing.rules, routing.service) for rule in rule_rows)
    for pod in rows.shown:
        row = _describe_pod(pod, no_counts)
        # In that picture, the nodes belong to the part "pods".
        yield row._replace(facts=tuple(fact._replace(parts="") for fact in row.facts))
    if rows.folded:
        yield _describe_folded_pods(rows.folded, no_counts)


def _make_fact(en: str, zh: str, /, parts: str = "", **values: object) -> Fact:
    return Fact(say(en, zh, **values), parts)


# -- objects and rules -----------------------------------------------------------------------------


@lru_cache(maxsize=16)
def _describe_service(service: ServiceFacts, selected_count: int) -> StateRow:
    facts = [_make_fact("does not exist", "不存在")]
    if not service.is_missing:
        facts = list(_list_fields(service))
    if service.selector:
        selects = Words(f"selects {plural(selected_count, 'Pod')}", f"选中 {selected_count} 个 Pod")
        facts.append(Fact(selects, "endpoints"))
    return StateRow(f"Service {service.name}", tuple(facts), "service")


def _list_fields(service: ServiceFacts) -> Iterator[Fact]:
    if service.alias:
        yield _make_fact("type ExternalName", "类型为 ExternalName")
        return
    if service.selector:
        yield _make_fact("selector {x}", "选择算符 {x}", x=service.selector)
    elif service.selector is not None:
        yield _make_fact("no selector", "没有选择算符")
    yield Fact(f"ClusterIP {service.cluster_ip or 'None'}")
    if service.port:
        templates = "{p} port {a} to target port {b}", "{p} 端口 {a} 对应目标端口 {b}"
        yield Fact(say(*templates, p=service.protocol, a=service.port, b=service.target_port))
    if extra_ports := service.more_ports:
        yield Fact(Words(plural(extra_ports, "more port"), f"另有 {extra_ports} 个端口"))
    if service.node_port:
        yield Fact(f"NodePort {service.node_port}")
    yield from _list_policies(service)


def _list_policies(service: ServiceFacts) -> Iterator[Fact]:
    if service.is_internal_local:
        yield Fact("internalTrafficPolicy Local")
    if service.is_external_local:
        yield Fact("externalTrafficPolicy Local")
    if service.preference:
        yield Fact(service.preference)
    if seconds := service.affinity_seconds:
        yield _make_fact("ClientIP affinity for {s} s", "ClientIP 会话亲和性 {s} 秒", s=seconds)


@lru_cache(maxsize=16)
def _describe_dns(service: ServiceFacts, slice_states: tuple[tuple[str, State], ...]) -> StateRow:
    answers = [address_of(endpoint) for endpoint, state in slice_states if state == "ready"]
    if fixed_answer := service.cluster_ip or service.alias:
        answers = [fixed_answer]
    templates = "{name} resolves to {x}", "{name} 解析为 {x}"
    if service.is_missing or not answers:
        templates = "{name} has no address", "{name} 没有地址"
    name = f"{service.name}.{service.namespace}.svc.cluster.local"
    return StateRow("DNS", (Fact(say(*templates, name=name, x=join_with_and(answers))),), "dns")


@lru_cache(maxsize=64)
def describe_slice(
    slice_states: tuple[tuple[str, State], ...], pods: tuple[PodFacts, ...]
) -> StateRow:
    """Return the row of the EndpointSlice, which names these Pods and counts the others."""
    states = dict(slice_states)
    facts = [Fact(Words(plural(len(states), "endpoint"), f"{len(states)} 个端点"))]
    # Each Pod with its own row is removed from `states`, which leaves the folded endpoints.
    for pod in pods:
        if pod.endpoint in states:
            state = STATES[states.pop(pod.endpoint)]
            templates = "{n} ({e}) listed as {s}", "{n}（{e}）标为{s}"
            facts.append(Fact(say(*templates, n=pod.name, e=pod.endpoint, s=state)))
    for folded_state, count in Counter(states.values()).items():
        templates = "{k} more listed as {s}", "另有 {k} 个标为{s}"
        facts.append(Fact(say(*templates, k=count, s=STATES[folded_state])))
    return StateRow("EndpointSlice", tuple(facts), "endpoints")


@lru_cache(maxsize=64)
def _describe_rules(
    rules: Rules, service: ServiceFacts, node: str, refusals: tuple[tuple[str, int], ...]
) -> StateRow:
    count = len(rules.endpoints)
    facts = [
        _make_fact("{mode} mode", "{mode} 模式", mode=rules.mode),
        Fact(Words(plural(count, "endpoint"), f"{count} 个端点")),
        Fact(choice_words(rules, service), "notes"),
    ]
    if rules.is_stale:
        facts.append(_make_fact("stale", "已过时"))
    if has_local_node_port(rules, service) and not rules.outside:
        facts.append(_make_fact("no endpoint for the NodePort", "NodePort 没有可用的端点"))
    for outcome, refusal_count in refusals:
        connections = Words(plural(refusal_count, "connection"), f"{refusal_count} 个连接")
        facts.append(_make_fact("{c} {o}", "{c}{o}", c=connections, o=OUTCOMES[outcome]))
    subject = say("kube-proxy’s rules on {n}", "kube-proxy 在 {n} 上写的规则", n=node)
    return StateRow(subject, tuple(facts), "rules")


@lru_cache(maxsize=256)
def describe_rule(rule: RuleRow, rules: Rules, service: ServiceFacts) -> StateRow:
    """Return the row of one rule."""
    subject = say("Rule for {n} ({e})", "通向 {n}（{e}）的规则", n=rule.pod, e=rule.key)
    if rule.key == FOLDED_KEY:
        subject = Words("Rules for the other Pods", "通向其余 Pod 的规则")
    facts = []
    if rule.note:
        facts.append(Fact(rule.note))
    elif rule.key != FOLDED_KEY and rule.key not in rules.inside:
        facts.append(_make_fact("only for the NodePort", "只用于 NodePort"))
    elif share := share_of(rule, rules, service):
        facts.append(_make_fact("share of new connections: {x}", "分到的新连接比例：{x}", x=share))
    if has_local_node_port(rules, service) and rule.outside:
        templates = "{k} of {n} for the NodePort", "占 NodePort 的 {n} 个端点中的 {k} 个"
        facts.append(Fact(say(*templates, k=rule.outside, n=len(rules.outside))))
    if rule.is_stale:
        facts.append(_make_fact("stale or leading to a broken Pod", "已过时或通向有故障的 Pod"))
    return StateRow(subject, tuple(facts), "rules")


# -- Pods and nodes --------------------------------------------------------------------------------


@lru_cache(maxsize=256)
def _describe_pod(pod: PodFacts, counts: Served) -> StateRow:
    facts = [Fact(STATES[pod.state])]
    if pod.problem:
        facts.append(Fact(pod.problem))
    # Until a Pod has an address, its name stands in for its endpoint.
    if pod.endpoint != pod.name:
        address = address_of(pod.endpoint)
        facts.append(Fact(Words(f"address {address}", f"地址 {address}")))
    host = Words(f"on {pod.node}", f"位于 {pod.node}") if pod.node else Words("no node", "没有节点")
    return StateRow(pod.name, (*facts, Fact(host, "nodes"), *_list_counts(counts)), "pods")


@lru_cache(maxsize=64)
def _describe_folded_pods(pods: tuple[PodFacts, ...], counts: Served) -> StateRow:
    states = Counter(pod.state for pod in pods)
    facts = [_make_fact("{k} {s}", "{k} 个{s}", k=states[name], s=STATES[name]) for name in states]
    subject = Words(plural(len(pods), "more Pod"), f"另外 {len(pods)} 个 Pod")
    return StateRow(subject, (*facts, *_list_counts(counts)), "pods")


def _list_counts(counts: Served) -> Iterator[Fact]:
    for origin, count in counts.answered:
        source = ORIGIN_LABELS[origin]
        english = f"answered {plural(count, 'connection')} {source.en}"
        yield Fact(Words(english, f"响应了 {count} 个连接（{source.zh}）"), "counters")
    if counts.lost:
        yield Fact(Words(f"{counts.lost} lost", f"丢失 {counts.lost} 个连接"))
    if counts.long_lived is not None:
        yield _count_long_lived(counts.long_lived)


def _count_long_lived(count: int) -> Fact:
    return Fact(Words(plural(count, "long-lived connection"), f"{count} 个长连接"), "counters")


def _count_sent(sent: int | None, lost: int, word: Words) -> tuple[Fact, ...]:
    if sent is None:
        return ()
    english = f"{plural(sent, 'connection')} opened, {lost} {word.en}"
    return (Fact(Words(english, f"发起了 {sent} 个连接，{word.zh} {lost} 个"), "counters"),)


@lru_cache(maxsize=16)
def _describe_hosts(hosts: tuple[str, ...], client_node: str, client_node_ip: str) -> StateRow:
    node = (
        say("{n} ({ip})", "{n}（{ip}）", n=client_node, ip=client_node_ip)
        if client_node_ip
        else client_node
    )
    facts = [_make_fact("the client is on {n}", "客户端位于 {n}", n=node)]
    if names := list(filter(None, hosts)):
        facts.append(
            _make_fact("Pods are shown on {n}", "图中的 Pod 位于 {n}", n=join_with_and(names))
        )
    return StateRow(Words("Nodes", "节点"), tuple(facts), "nodes")


def _describe_zones(routing: Routing, rows: Rows) -> StateRow:
    facts = []
    for node in dict.fromkeys([routing.node, *(name for name, _ in rows.nodes if name)]):
        if zone := routing.zones.get(node):
            facts.append(_make_fact("{n} is in zone {z}", "{n} 位于可用区 {z}", n=node, z=zone))
        else:
            facts.append(_make_fact("{n} has no zone", "{n} 没有可用区", n=node))
    return StateRow(Words("Zones", "可用区"), tuple(facts), "nodes")


def _describe_other_nodes(
    nodes: tuple[OtherNode, ...], acting: str, word: Words
) -> Iterator[StateRow]:
    """Group the nodes by state. The acting node and the first of each group get their own rows,
    because the picture may give them their own boxes.
    """
    groups: dict[object, list[OtherNode]] = {}
    for node in nodes:
        is_single = len(nodes) <= MAX_UNGROUPED_NODES or node.name == acting
        key = node.name if is_single else (node.is_stale, node.problem)
        groups.setdefault(key, []).append(node)
    for first, *similar_nodes in groups.values():
        yield _describe_nodes((first,), word, is_acting=first.name == acting)
        if similar_nodes:
            yield _describe_nodes(tuple(similar_nodes), word, is_acting=False)


@lru_cache(maxsize=256)
def _describe_nodes(nodes: tuple[OtherNode, ...], word: Words, *, is_acting: bool) -> StateRow:
    first = nodes[0]
    subject = join_with_and(node.name for node in nodes)
    if len(nodes) > MAX_NAMES_PER_ROW:
        subject = say("{k} more nodes", "另外 {k} 个节点", k=len(nodes))
    state = Words("stale rules", "规则已过时") if first.is_stale else Words("in sync", "规则已同步")
    facts = [Fact(first.problem or state)]
    if is_acting:
        facts.append(Fact(Words("acts in this step", "是这一步的行动者")))
    sent = None if first.sent is None else sum(node.sent or 0 for node in nodes)
    facts += _count_sent(sent, sum(node.lost for node in nodes), word)
    return StateRow(subject, tuple(facts), "nodes")


# -- connections -----------------------------------------------------------------------------------


def _describe_clients(routing: Routing) -> Iterator[StateRow]:
    service = routing.service
    origins = routing.origins
    word = name_failures(has_refusals=routing.has_refusals)
    facts = []
    if service.cluster_ip:
        facts.append(_name_destination(service.cluster_ip, service.port))
    if "client" in origins:
        facts += _count_sent(routing.count_sent("client"), routing.count_unanswered("client"), word)
    if routing.kept_open is not None:
        facts.append(_count_long_lived(routing.own_long_lived))
    yield StateRow(_name_client(routing.client), tuple(facts), "clients")
    if service.node_port:
        facts = [_name_destination(routing.node_ip, service.node_port)]
        if "outside" in origins:
            facts += _count_sent(
                routing.count_sent("outside"), routing.count_unanswered("outside"), word
            )
        yield StateRow(Words("Outside client", "集群外的客户端"), tuple(facts), "clients")


def _name_client(name: str) -> Words:
    return Words(f"Client Pod {name}".rstrip(), f"客户端 Pod {name}".rstrip())


@lru_cache(maxsize=16)
def _name_destination(ip: str, port: int) -> Fact:
    return _make_fact("connects to {x}", "连接 {x}", "connections", x=socket_text(ip, port))


def _describe_connections(routing: Routing) -> Iterator[StateRow]:
    if routing.flights:
        yield _describe_flights(tuple(flight.connection.origin for flight in routing.flights))
    latest = list(routing.resting)
    last_connection = routing.ended
    if (
        last_connection is not None
        and last_connection.origin != "others"
        and last_connection.outcome != "answered"
    ):
        latest.append(last_connection)
    if latest:
        facts = tuple(_describe_result(connection, routing) for connection in latest)
        yield StateRow(Words("Latest connections", "最近的连接"), facts, "connections")


@lru_cache(maxsize=64)
def _describe_flights(origins: tuple[Origin, ...]) -> StateRow:
    counts = sorted(Counter(origins).items())
    facts = (
        _make_fact("{k} {x}", "{k} 个{x}", k=count, x=ORIGIN_LABELS[name]) for name, count in counts
    )
    return StateRow(Words("Connections under way", "途中的连接"), tuple(facts), "connections")


def _describe_result(connection: Connection, routing: Routing) -> Fact:
    pod = routing.pod_at(connection.endpoint)
    return _make_fact(
        "one {source} was {outcome} at {place}",
        "一个连接（{source}）在 {place} 处{outcome}",
        source=ORIGIN_LABELS[connection.origin],
        outcome=OUTCOMES[connection.outcome],
        place=pod.name if pod else Words("the rules", "规则"),
    )


def describe_direct_connection(name: str, rows: Rows) -> Iterator[StateRow]:
    """Describe the client's connection to one Pod's own address."""
    for pod in rows.shown:
        if pod.name == name:
            templates = "Direct connection to {n} ({e})", "到 {n}（{e}）的直接连接"
            state = Words("fails", "失败") if pod.state == "dead" else Words("works", "正常")
            yield StateRow(say(*templates, n=name, e=pod.endpoint), (Fact(state),), "direct")
