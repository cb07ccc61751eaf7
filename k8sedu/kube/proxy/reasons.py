"""Explains the outcome of a walk in one sentence, in English and Chinese.

All modes share these sentences, so two walks differ only if their outcomes do. A run stores only
the code of a sentence and its values, so you can reword a sentence, but must keep its code and the
names of its fields.
"""

from typing import Self

from k8sedu.kube.proxy.packet import Packet, Step, socket_text
from k8sedu.kube.proxy.rule_texts import (
    NO_ENDPOINTS,
    NO_LOCAL_ENDPOINTS,
    NOT_ACCEPTED,
    POLICY_DROP,
    has_comment,
)
from k8sedu.language import Words
from k8sedu.trace import Frozen

SENTENCES = {
    "delivered": Words(
        "{endpoint} answers for {service}, and sees the client {client}",
        "{endpoint} 代表 {service} 应答，看到的客户端是 {client}",
    ),
    "masqueraded": Words(
        "{endpoint} answers for {service}; it sees the sender {sender} instead of the"
        " client {client}",
        "{endpoint} 代表 {service} 应答；它看到的来源是 {sender}，而不是客户端 {client}",
    ),
    "no_reply": Words(
        "the packet for {service} is sent to {endpoint}, but no reply arrives, and the client"
        " times out",
        "发往 {service} 的数据包被转发到 {endpoint}，但没有收到应答，客户端超时",
    ),
    "no_rule": Words(
        "no rule matches {destination}: the packet continues unchanged",
        "没有规则匹配 {destination}：数据包原样继续转发",
    ),
    "no_endpoints": Words(
        "{service} has no endpoints in this node's rules: chain {chain} rejects the packet, and the"
        " client gets an error immediately",
        "本节点的规则里没有 {service} 的端点（endpoint）：链 {chain} 拒绝该数据包，客户端立即得知",
    ),
    "rejected": Words(
        "chain {chain} of table {table} rejects the packet, and the client gets"
        " an error immediately",
        "{table} 表的链 {chain} 拒绝该数据包，客户端立即得知",
    ),
    "no_local_endpoints": Words(
        "in this node's rules, {service} has endpoints on other nodes only, and its policy is Local:"
        " the packet is dropped, and the client waits",
        "按本节点的规则，{service} 只在其他节点上有端点（endpoint），而策略为 Local："
        "数据包被丢弃，客户端只能等待",
    ),
    "outside_source_ranges": Words(
        "the client is outside the load balancer source ranges of {service}: the packet is"
        " dropped, and the client times out",
        "客户端不在 {service} 的 loadBalancerSourceRanges 之内：数据包被丢弃，客户端超时",
    ),
    "policy_drop": Words(
        "no rule in chain {chain} of table {table} accepts the packet, and its"
        " policy is DROP: the client times out",
        "{table} 表的链 {chain} 中没有规则接受该数据包，而其默认策略是 DROP：客户端超时",
    ),
    "dropped": Words(
        "chain {chain} of table {table} drops the packet, and the client times out",
        "{table} 表的链 {chain} 丢弃该数据包，客户端超时",
    ),
    "reply_bypasses": Words(
        "the reply bypasses this node: it comes from {reply_source}, but the client connected to {destination},"
        " so it discards the reply",
        "应答不再经过本节点：它来自 {reply_source}，而客户端访问的是 {destination}，于是把它丢弃",
    ),
    "reply_blocked": Words(
        "the packet arrives, but chain {chain} of table {table} blocks the reply, and"
        " the client times out",
        "数据包已到达，但 {table} 表的链 {chain} 拒绝了应答，客户端超时",
    ),
    "ipvs_server_gone": Words(
        "the connection belonged to {server}, which is gone: the packet is dropped, and the"
        " connection forgotten",
        "该连接属于已不存在的 {server}：数据包被丢弃，连接被遗忘",
    ),
    "ipvs_no_endpoints": Words(
        "{service} has no endpoints for this node: the director rejects the packet, and the"
        " client gets an error immediately",
        "{service} 没有本节点可选的端点（endpoint）：IPVS 拒绝该数据包，客户端立即得知",
    ),
    "ipvs_wrong_port": Words(
        "{destination} has the address of a Service, but not one of its ports: the packet is"
        " rejected",
        "{destination} 是某个 Service 的地址，但不是它的端口：数据包被拒绝",
    ),
    "ipvs_outside_source_ranges": Words(
        "the client {client} is outside the load balancer source ranges of {destination}:"
        " the packet is dropped",
        "客户端 {client} 不在 {destination} 的 loadBalancerSourceRanges 之内：数据包被丢弃",
    ),
    "ipvs_rejected": Words(
        "chain {chain} of table {table} rejects the packet for {destination}",
        "{table} 表的链 {chain} 拒绝发往 {destination} 的数据包",
    ),
    "nftables_no_service": Words(
        "no Service has the address of {destination}: the packet is dropped",
        "没有 Service 拥有 {destination} 的地址：数据包被丢弃",
    ),
    "nftables_wrong_port": Words(
        "{destination} has the address of a Service, but not one of its ports: the packet is"
        " rejected",
        "有 Service 拥有 {destination} 的地址，但没有这个端口：数据包被拒绝",
    ),
    "nftables_outside_source_ranges": Words(
        "the client {client} is outside the load balancer source ranges of"
        " {service}: the packet is dropped",
        "客户端 {client} 不在 {service} 的 loadBalancerSourceRanges 之内：数据包被丢弃",
    ),
    "nftables_no_endpoints": Words(
        "{service} has no endpoints in this node's rules: the packet is rejected, and the client"
        " gets an error immediately",
        "本节点的规则里没有 {service} 的端点（endpoint）：数据包被拒绝，客户端立即得知",
    ),
    "userspace_broken_off": Words(
        "the endpoint {endpoint} of {service} broke the connection off: only connecting is tried"
        " again, so kube-proxy hangs up",
        "{service} 的端点 {endpoint} 断开了连接：只有建立连接才会重试，因此 kube-proxy 挂断",
    ),
    "userspace_no_endpoints": Words(
        "kube-proxy accepts the connection, finds no endpoint for {service}, and hangs up",
        "kube-proxy 接受了连接，但 {service} 没有端点（endpoint），于是挂断",
    ),
    "userspace_unreachable": Words(
        "kube-proxy accepts the connection, tries {tries} times to reach an"
        " endpoint of {service}, and hangs up",
        "kube-proxy 接受了连接，尝试 {tries} 次都连不上 {service} 的端点（endpoint），于是挂断",
    ),
}
"""Code → its sentence."""


class WalkReason(Words):
    """A sentence that knows its code and its values."""

    code: str
    values: Frozen

    @classmethod
    def of(cls, code: str, /, **values: object) -> Self:
        """Return the sentence of a code."""
        # A later release can record codes that this one does not know.
        english, chinese = SENTENCES.get(code, (code, code))
        reason = cls(english.format_map(values), chinese.format_map(values))
        reason.code = code
        reason.values = Frozen(values)
        return reason

    def __repr__(self) -> str:
        return repr(Words(*self))


class NoEndpoints(WalkReason):
    """The reason for rejecting a packet to a Service without endpoints. Other code checks for this
    type to explain why the Service has no endpoints.
    """


def explain_delivery(service: str, endpoint: str, packet: Packet, arrived_packet: Packet) -> Words:
    """Explain which endpoint responds, and which source address it sees."""
    if arrived_packet.source == packet.source:
        return WalkReason.of("delivered", endpoint=endpoint, service=service, client=packet.source)
    return WalkReason.of(
        "masqueraded",
        endpoint=endpoint,
        service=service,
        sender=arrived_packet.source,
        client=packet.source,
    )


def explain_unserved_packet(packet: Packet) -> Words:
    """Explain that the packet is not for a Service."""
    destination = socket_text(packet.destination, packet.destination_port)
    return WalkReason.of("no_rule", destination=destination)


def explain_rejected_packet(service: str, step: Step) -> Words:
    """Explain why a packet was rejected: the client gets an error immediately."""
    if has_comment(step.rule, NO_ENDPOINTS):
        return NoEndpoints.of("no_endpoints", service=service, chain=step.chain)
    return WalkReason.of("rejected", chain=step.chain, table=step.table)


def explain_dropped_packet(service: str, step: Step) -> Words:
    """Explain why a packet was dropped: the client times out."""
    if has_comment(step.rule, NO_LOCAL_ENDPOINTS):
        return WalkReason.of("no_local_endpoints", service=service)
    if has_comment(step.rule, NOT_ACCEPTED):
        return WalkReason.of("outside_source_ranges", service=service)
    if step.rule == POLICY_DROP:
        return WalkReason.of("policy_drop", chain=step.chain, table=step.table)
    return WalkReason.of("dropped", chain=step.chain, table=step.table)


def explain_bypassing_reply(packet: Packet, answer: Packet) -> Words:
    """Explain that the reply comes from the wrong address, so the client discards it."""
    destination = socket_text(packet.destination, packet.destination_port)
    reply_source = socket_text(answer.source, answer.source_port)
    return WalkReason.of("reply_bypasses", reply_source=reply_source, destination=destination)


def answer_lost(step: Step) -> Words:
    """Explain that a rule rejects the reply."""
    return WalkReason.of("reply_blocked", chain=step.chain, table=step.table)
