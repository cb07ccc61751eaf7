"""The words of the picture of a Service: its headline, what each mode of kube-proxy does, and the
details of a rule and of a connection.

A run records which endpoints have a rule, not the text of each rule. So the text is put together
here from the proxy's own chain names, and a test compares it with what each mode writes.

The `inside` rules serve the ClusterIP, and the `outside` rules the NodePort. An endpoint's `peers`
are all endpoints among which the same chain chooses, including itself.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.iptables.names import chains_of, endpoint_chain
from k8sedu.kube.proxy.iptables.probability import rule_probability
from k8sedu.kube.proxy.nftables.names import base_of, endpoint_base_of
from k8sedu.kube.proxy.packet import socket_of, socket_text
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Routing,
    Rules,
    ServiceFacts,
    has_local_node_port,
)
from k8sedu.kube.proxy.views.service.names import begin_sentence
from k8sedu.kube.proxy.views.service.zones import describe_reach, explain_locality
from k8sedu.kube.views.looks import MESSAGE_LOOKS, POD_LOOKS
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.shapes import Detail

STATES = {
    "ready": POD_LOOKS["Ready"].words,
    "not ready": POD_LOOKS["Running"].words,
    "starting": POD_LOOKS["ContainerCreating"].words,
    "terminating": POD_LOOKS["Terminating"].words,
    "dead": POD_LOOKS["Gone"].words,
}
OUTCOMES = {
    **{name: MESSAGE_LOOKS[name].words for name in ("answered", "rejected", "dropped")},
    "lost": Words("lost", "丢失"),
    # Only userspace mode has this outcome here: kube-proxy accepts, finds no Pod, and hangs up.
    "refused": Words("closed", "被关闭"),
}
LOST = OUTCOMES["lost"]
FAILED = Words("failed", "失败")


def name_failures(*, has_refusals: bool) -> Words:
    """Return the word for a count of all unanswered connections. `lost` is only one outcome."""
    return FAILED if has_refusals else LOST


def count_failures(count: int, word: Words) -> Words:
    """Return a label such as "3 lost"."""
    return Words(f"{count} {word.en}", f"{word.zh} {count}")


class ModeWords(NamedTuple):
    """What kube-proxy writes in one mode, and what then chooses a Pod."""

    box: Words
    """The title of the box of rules."""
    writes: Words
    choice: Words
    why: Words
    """One sentence on how a connection to the ClusterIP reaches a Pod."""


_RULES = Words("kube-proxy’s rules", "kube-proxy 写的规则")
_AT_RANDOM = Words("pick one, then DNAT", "随机选一个，再 DNAT")
_REWRITTEN = Words(
    "No process listens on the ClusterIP: rules on the client’s node rewrite the destination.",
    "没有进程监听 ClusterIP：客户端所在节点上的规则改写目的地址。",
)
MODE_WORDS = {
    "iptables": ModeWords(
        _RULES, Words("writes iptables rules", "写入 iptables 规则"), _AT_RANDOM, _REWRITTEN
    ),
    "nftables": ModeWords(
        _RULES, Words("writes nftables rules", "写入 nftables 规则"), _AT_RANDOM, _REWRITTEN
    ),
    "ipvs": ModeWords(
        Words("IPVS virtual server", "IPVS 虚拟服务器"),
        Words("adds IPVS real servers", "添加 IPVS 真实服务器"),
        Words("round robin, DNAT", "轮询，再 DNAT"),
        Words(
            "No process listens on the ClusterIP: IPVS on the client’s node rewrites the"
            " destination.",
            "没有进程监听 ClusterIP：客户端所在节点上的 IPVS 改写目的地址。",
        ),
    ),
    "userspace": ModeWords(
        Words("kube-proxy process", "kube-proxy 进程"),
        Words("keeps a list in memory", "在内存中维护列表"),
        Words("accept, then connect", "先接受，再另建连接"),
        Words(
            "A rule redirects each connection to kube-proxy, which opens its own connection to a"
            " Pod.",
            "规则把每个连接重定向到 kube-proxy，由它另建一个连接到 Pod。",
        ),
    ),
}
IPVS_FALLBACK = Words(
    "A node in ipvs mode that has no local endpoint uses the Pods on other nodes, despite Local.",
    "在 ipvs 模式下，没有本节点端点的节点会使用其他节点上的 Pod，即使策略为 Local。",
)


def choice_words(rules: Rules, service: ServiceFacts) -> Words:
    """Return how a Pod is chosen for a new connection."""
    if service.affinity_seconds:
        return Words("same Pod as last time", "沿用上次的 Pod")
    if rules.mode == "ipvs" and rules.scheduler != "rr":
        return Words(f"{rules.scheduler} picks, then DNAT", f"{rules.scheduler} 选择，再 DNAT")
    return MODE_WORDS[rules.mode].choice


def is_even(rules: Rules, service: ServiceFacts) -> bool:
    """Return whether each endpoint gets an equal share of one client's connections."""
    is_uniform = rules.mode != "ipvs" or rules.scheduler in {"rr", "wrr"}
    return is_uniform and not service.affinity_seconds


# -- headline --------------------------------------------------------------------------------------


def headline(routing: Routing, *, names_others: bool = True) -> Words:
    """Return what has happened so far: the first place that lags behind, or else the result.
    Without `names_others`, the other nodes are only counted, as in a picture without room for them.
    """
    pod = routing.find_subject()
    if pod is not None and routing.list_misreported_pods():
        templates = (
            "{pod} is {state}, but the EndpointSlice lags behind",
            "{pod} {state}，但 EndpointSlice 尚未更新",
        )
        return begin_sentence(say(*templates, pod=routing.name_pod(pod), state=STATES[pod.state]))
    if pod is not None and pod.state == "dead":
        templates = (
            "{pod} is gone, but a stale rule on {node} still leads to it",
            "{pod} 已消失，但 {node} 上过时的规则仍通向它",
        )
        return begin_sentence(say(*templates, pod=routing.name_pod(pod), node=routing.node))
    if routing.rules.is_stale:
        return Words(
            f"The EndpointSlice has changed, but {routing.node} has stale rules",
            f"EndpointSlice 已更新，但 {routing.node} 的规则已过时",
        )
    if stale := [node.name for node in routing.others if node.is_stale]:
        subject = Words(f"{len(stale)} nodes still have", f"另外 {len(stale)} 个节点")
        if len(stale) == 1 and not names_others:
            subject = Words("one node still has", "另一个节点")
        elif len(stale) == 1:
            subject = Words(f"{stale[0]} still has", f" {stale[0]} ")
        return Words(
            f"{routing.node} is up to date, but {subject.en} stale rules",
            f"{routing.node} 已同步，但{subject.zh}的规则仍然过时",
        )
    return (
        _describe_steady_state(routing)
        if routing.service.cluster_ip
        else _describe_dns_only_service(routing)
    )


def _describe_steady_state(routing: Routing) -> Words:
    if unready_pods := routing.published_unready():
        name = unready_pods[0].name
        return Words(
            f"publishNotReadyAddresses keeps {name} an endpoint",
            f"publishNotReadyAddresses 使 {name} 仍是端点",
        )
    if routing.escapes_local(routing.rules, routing.node):
        return Words(
            f"Despite Local, IPVS on {routing.node} leads to other nodes",
            f"尽管策略为 Local，{routing.node} 上的 IPVS 仍通向其他节点",
        )
    endpoints = routing.rules.inside
    count = len(endpoints)
    # Userspace mode ignores traffic policies.
    is_local = routing.service.is_internal_local and routing.rules.mode != "userspace"
    if not count and is_local and "ready" in routing.listed.values():
        return Words(
            f"internalTrafficPolicy is Local; {routing.node} has no ready Pod",
            f"internalTrafficPolicy 为 Local，{routing.node} 没有就绪的 Pod",
        )
    if not count:
        return Words("The Service has no ready endpoint", "Service 没有就绪的端点")
    if has_local_node_port(routing.rules, routing.service) and not is_local:
        return _describe_local_node_port(routing)
    # Rules use terminating Pods only if none is ready, so the first endpoint stands for all.
    state = STATES[routing.listed.get(endpoints[0], "ready")]
    is_pod = any(pod.node for pod in routing.pods)
    noun = Words("Pod", " Pod") if is_pod else Words("endpoint", "端点")
    pods = plural(count, f"{state.en} {noun.en}")
    pods_zh = f"{count} 个{state.zh}的{noun.zh}"
    if routing.locality == "zone":
        return describe_reach(routing, Words(pods, pods_zh))
    if is_local or routing.locality == "node":
        return Words(
            f"The ClusterIP leads to {pods} on the client’s node",
            f"ClusterIP 只通向本节点上 {pods_zh}",
        )
    return Words(f"One stable address leads to {pods}", f"一个固定地址通向 {pods_zh}")


def _describe_local_node_port(routing: Routing) -> Words:
    count = len(routing.rules.outside)
    if not count:
        return Words(
            f"The NodePort is Local, and {routing.node} has no ready Pod",
            f"NodePort 的策略为 Local，而 {routing.node} 上没有就绪的 Pod",
        )
    return Words(
        f"The NodePort is Local: it leads only to {plural(count, 'Pod')} on {routing.node}",
        f"NodePort 的策略为 Local：只通向 {routing.node} 上的 {count} 个 Pod",
    )


def _describe_dns_only_service(routing: Routing) -> Words:
    if routing.service.alias:
        return Words("The Service is only a DNS alias", "这个 Service 只是一个 DNS 别名")
    count = sum(state == "ready" for state in routing.listed.values())
    return Words(
        f"A headless Service: its name resolves to {plural(count, 'ready Pod')}",
        f"无头服务：域名直接解析到 {count} 个就绪的 Pod",
    )


def explanation(routing: Routing) -> Words:
    """Return one sentence on how connections reach the Pods, or why they do not."""
    if not routing.service.cluster_ip:
        return Words(
            "There is no ClusterIP and no rule: the client connects to an address from DNS.",
            "没有 ClusterIP，也没有规则：客户端直接连接 DNS 返回的地址。",
        )
    if not routing.rules.inside:
        return Words(
            "The name still resolves, but the client’s node has no endpoint for a connection.",
            "域名仍能解析，但客户端所在节点没有可用的端点。",
        )
    if routing.escapes_local(routing.rules, routing.node):
        return IPVS_FALLBACK
    if has_local_node_port(routing.rules, routing.service):
        return Words(
            "Connections from outside use only the rules with a diamond, and never leave the node.",
            "来自集群外的连接只使用带菱形的规则，不会离开本节点。",
        )
    return explain_locality(routing) if routing.locality else MODE_WORDS[routing.rules.mode].why


# -- details ---------------------------------------------------------------------------------------


def connection_details(connection: Connection, pod: str, mode: str) -> tuple[Detail, ...]:
    """Return the addresses of a connection before and after the node has rewritten them."""
    before = Words("before DNAT", "DNAT 之前")
    after = Words("after DNAT", "DNAT 之后")
    if connection.new_source:
        after = Words("after DNAT and SNAT", "DNAT 和 SNAT 之后")
    if mode == "userspace":
        before = Words("client to kube-proxy", "客户端到 kube-proxy")
        after = Words("kube-proxy to Pod", "kube-proxy 到 Pod")
    if not connection.endpoint:
        before = Words("addresses", "地址")
    rows: list[Detail] = [(before, f"{connection.source} → {connection.destination}")]
    if connection.endpoint:
        source = connection.new_source or connection.source
        rows += [(after, f"{source} → {connection.endpoint}"), ("Pod", pod)]
    return (*rows, (Words("result", "结果"), OUTCOMES[connection.outcome]))


def rule_details(endpoint: str, rules: Rules, service: ServiceFacts) -> tuple[Detail, ...]:
    """Return what a rule does, and its text as the tool of its mode prints it."""
    lines = (("", line) for line in rule_lines(endpoint, rules, service))
    return (("", _explain_rule(endpoint, rules, service)), *lines)


def _explain_rule(endpoint: str, rules: Rules, service: ServiceFacts) -> Words:
    if rules.mode == "userspace":
        return Words(
            f"No rule names {endpoint}: kube-proxy takes it from a list in memory.",
            f"没有规则提到 {endpoint}：kube-proxy 从内存中的列表里选出它。",
        )
    peers = rules.inside if endpoint in rules.inside else rules.outside
    position = peers.index(endpoint) + 1
    remaining = len(peers) - position + 1  # this rule and the later ones
    if rules.mode != "iptables" or service.affinity_seconds:
        return Words(
            f"Endpoint {position} of {len(peers)}, in {rules.mode} mode:",
            f"{rules.mode} 模式下 {len(peers)} 个端点中的第 {position} 个：",
        )
    share = (
        Words(f"1/{remaining} of the", f"其中的 1/{remaining}")
        if remaining > 1
        else Words("all", "全部")
    )
    return Words(
        f"Rule {position} of {len(peers)} takes {share.en} connections that reach it:",
        f"连接到达第 {position} 条规则（共 {len(peers)} 条）时，它接走{share.zh}：",
    )


def rule_lines(endpoint: str, rules: Rules, service: ServiceFacts) -> Iterator[str]:
    """Yield the lines that choose an endpoint and rewrite the destination, without comments.

    >>> rules = Rules("ipvs", ("10.244.1.10:8080",))
    >>> list(rule_lines("10.244.1.10:8080", rules, ServiceFacts()))
    ['-a -t 10.96.0.7:80 -r 10.244.1.10:8080 -m -w 1']
    """
    port = ServicePortName(service.namespace, service.name, service.port_name, service.protocol)
    is_inside = endpoint in rules.inside
    peers = rules.inside if is_inside else rules.outside
    is_local = service.is_internal_local if is_inside else service.is_external_local
    if rules.mode == "iptables":
        chain = chains_of(port).local if is_local else chains_of(port).cluster
        yield from _format_iptables_rules(endpoint, peers, chain, port, service.affinity_seconds)
    elif rules.mode == "nftables":
        yield from _format_nftables_rules(endpoint, peers, port, is_local=is_local)
    elif rules.mode == "ipvs":
        address = socket_text(service.cluster_ip, service.port)
        server = address if is_inside else f"NODE_IP:{service.node_port}"
        # For ipvsadm: add (-a) a real server (-r) with NAT (-m) and weight 1, for TCP (-t) or UDP.
        yield f"-a -{service.protocol[0].lower()} {server} -r {endpoint} -m -w 1"


def _format_iptables_rules(
    endpoint: str, peers: tuple[str, ...], chain: str, port: ServicePortName, affinity_s: int
) -> Iterator[str]:
    protocol = port.protocol.lower()
    target = endpoint_chain(str(port), protocol, endpoint)
    # Shares of 1/3, 1/2 and then all that is left give three endpoints a third each.
    remaining = len(peers) - peers.index(endpoint)
    random_match = (
        f" -m statistic --mode random --probability {rule_probability(remaining)}"
        if remaining > 1
        else ""
    )
    recent = f" -m recent --name {target}"
    if affinity_s:
        yield f"-A {chain}{recent} --rcheck --seconds {affinity_s} --reap -j {target}"
    yield f"-A {chain}{random_match} -j {target}"
    remember = f"{recent} --set" if affinity_s else ""
    yield f"-A {target}{remember} -m {protocol} -p {protocol} -j DNAT --to-destination {endpoint}"


def _format_nftables_rules(
    endpoint: str, peers: tuple[str, ...], port: ServicePortName, *, is_local: bool
) -> Iterator[str]:
    target = f"endpoint-{endpoint_base_of(port, Backend(*socket_of(endpoint)))}"
    entry = f"{peers.index(endpoint)} : goto {target}"
    chain = f"{'local' if is_local else 'service'}-{base_of(port)}"
    yield f"{chain}: numgen random mod {len(peers)} vmap {{ … {entry} … }}"
    yield f"{target}: meta l4proto {port.protocol.lower()} dnat to {endpoint}"
