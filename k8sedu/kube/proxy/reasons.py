"""Explains the outcome of a walk in one sentence, in English and Chinese.

All modes share these sentences, so two walks differ only if their outcomes do. Runs record the
sentences, so changing one changes the digests of runs.
"""

from __future__ import annotations

from k8sedu.kube.proxy.packet import Packet, Step, socket_text
from k8sedu.kube.proxy.rule_texts import (
    NO_ENDPOINTS,
    NO_LOCAL_ENDPOINTS,
    NOT_ACCEPTED,
    POLICY_DROP,
    has_comment,
)
from k8sedu.language import Words


class NoEndpoints(Words):
    """The reason for rejecting a packet to a Service without endpoints. Other code checks for this
    type to explain why the Service has no endpoints.
    """


def explain_delivery(service: str, endpoint: str, packet: Packet, arrived_packet: Packet) -> Words:
    """Explain which endpoint responds, and which source address it sees."""
    if arrived_packet.source == packet.source:
        return Words(
            f"{endpoint} answers for {service}, and sees the client {packet.source}",
            f"{endpoint} 代表 {service} 应答，看到的客户端是 {packet.source}",
        )
    return Words(
        f"{endpoint} answers for {service}; it sees the sender {arrived_packet.source} instead of the"
        f" client {packet.source}",
        f"{endpoint} 代表 {service} 应答；它看到的来源是 {arrived_packet.source}，而不是客户端"
        f" {packet.source}",
    )


def explain_unserved_packet(packet: Packet) -> Words:
    """Explain that the packet is not for a Service."""
    destination = socket_text(packet.destination, packet.destination_port)
    return Words(
        f"no rule matches {destination}: the packet continues unchanged",
        f"没有规则匹配 {destination}：数据包原样继续转发",
    )


def explain_rejected_packet(service: str, step: Step) -> Words:
    """Explain why a packet was rejected: the client gets an error immediately."""
    if has_comment(step.rule, NO_ENDPOINTS):
        return NoEndpoints(
            f"{service} has no endpoints: chain {step.chain} rejects the packet, and the client"
            " gets an error immediately",
            f"{service} 没有端点（endpoint）：链 {step.chain} 拒绝该数据包，客户端立即得知",
        )
    return Words(
        f"chain {step.chain} of table {step.table} rejects the packet, and the client gets"
        " an error immediately",
        f"{step.table} 表的链 {step.chain} 拒绝该数据包，客户端立即得知",
    )


def explain_dropped_packet(service: str, step: Step) -> Words:
    """Explain why a packet was dropped: the client times out."""
    if has_comment(step.rule, NO_LOCAL_ENDPOINTS):
        return Words(
            f"{service} has endpoints on other nodes only, and its policy is Local: the packet is"
            " dropped, and the client waits",
            f"{service} 只在其他节点上有端点（endpoint），而策略为 Local：数据包被丢弃，客户端只能等待",
        )
    if has_comment(step.rule, NOT_ACCEPTED):
        return Words(
            f"the client is outside the load balancer source ranges of {service}: the packet is"
            " dropped, and the client times out",
            f"客户端不在 {service} 的 loadBalancerSourceRanges 之内：数据包被丢弃，客户端超时",
        )
    if step.rule == POLICY_DROP:
        return Words(
            f"no rule in chain {step.chain} of table {step.table} accepts the packet, and its"
            " policy is DROP: the client times out",
            f"{step.table} 表的链 {step.chain} 中没有规则接受该数据包，而其默认策略是 DROP：客户端"
            "超时",
        )
    return Words(
        f"chain {step.chain} of table {step.table} drops the packet, and the client times out",
        f"{step.table} 表的链 {step.chain} 丢弃该数据包，客户端超时",
    )


def explain_bypassing_reply(packet: Packet, answer: Packet) -> Words:
    """Explain that the reply comes from the wrong address, so the client discards it."""
    destination = socket_text(packet.destination, packet.destination_port)
    reply_source = socket_text(answer.source, answer.source_port)
    return Words(
        f"the reply bypasses this node: it comes from {reply_source}, but the client connected to {destination},"
        " so it discards the reply",
        f"应答不再经过本节点：它来自 {reply_source}，而客户端访问的是 {destination}，于是把它丢弃",
    )


def answer_lost(step: Step) -> Words:
    """Explain that a rule rejects the reply."""
    return Words(
        f"the packet arrives, but chain {step.chain} of table {step.table} blocks the reply, and"
        " the client times out",
        f"数据包已到达，但 {step.table} 表的链 {step.chain} 拒绝了应答，客户端超时",
    )
