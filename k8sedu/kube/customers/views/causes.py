"""How a lost customer's outcome and cause are put into words, for captions and explanations."""

from collections import Counter
from collections.abc import Iterable

from k8sedu.kube.customers.records import (
    ENTRY_LOST,
    HUNG,
    NO_SERVICE,
    NOT_LISTENING,
    QUEUE,
    REFUSED,
    RESET,
    STOPPED,
    TIMED_OUT,
    WAITING,
    Report,
)
from k8sedu.kube.customers.views.words import count_customers, write_time
from k8sedu.language import Words, inflect, say
from k8sedu.stage.layout.statements import NOTHING

QUIET_US = 5_000_000
"""Losses count as over after this time without one."""
OUTCOMES = {
    TIMED_OUT: Words("timed out", "超时"),
    REFUSED: Words("refused", "被拒绝连接"),
    RESET: Words("reset", "连接被重置"),
    WAITING: Words("still waiting", "仍在等待"),
}
VERBS = {
    TIMED_OUT: ("times out", "time out"),
    REFUSED: ("is refused", "are refused"),
    RESET: ("is reset", "are reset"),
    WAITING: ("is still waiting", "are still waiting"),
}
CAUSES = {
    QUEUE: Words(
        "The wait at {pods} exceeded the timeout of {timeout}.",
        "在 {pods} 的等待超过了 {timeout}的超时时间。",
    ),
    STOPPED: Words(
        "The requests in the queue at {pods} were lost when the container stopped.",
        "容器停止时，在 {pods} 排队的请求随之丢失。",
    ),
    HUNG: Words(
        "The requests went to {pods}, but nothing responded there.",
        "请求被发往 {pods}，却没有响应。",
    ),
    NOT_LISTENING: Words(
        "The requests went to {pods}, where the program was not listening.",
        "请求被发往 {pods}，而那里的程序没有在监听。",
    ),
    NO_SERVICE: Words(
        "The Service did not exist, or had no cluster IP.",
        "Service 不存在，或者没有集群 IP。",
    ),
    "no rule": Words("{node} had no rule for the Service.", "{node} 上没有这个 Service 的规则。"),
    "no endpoints": Words("{chooser} listed no ready endpoint.", "{chooser}里没有就绪的端点。"),
    "no local endpoints": Words(
        "The traffic policy was Local, and {node} had no endpoint of its own.",
        "流量策略为 Local，而 {node} 上没有本节点的端点。",
    ),
    **dict.fromkeys(
        (ENTRY_LOST, "client cut off"),
        Words(
            "The node at which they entered was down or cut off.",
            "他们进入集群的节点已宕机或失联。",
        ),
    ),
    "weight 0": Words(
        "The hash table of IPVS still pointed at a server that was being removed.",
        "IPVS 的哈希表仍指向一个正在移除的服务器。",
    ),
    "reply bypasses": Words(
        "IPVS had no local endpoint, and forwarded without SNAT, so the reply bypassed {node}.",
        "IPVS 没有本节点的端点，不做 SNAT 就转发，所以响应不再经过 {node}。",
    ),
    "node down": Words("The requests went to a node that was down.", "请求被发往已宕机的节点。"),
    "node cut off": Words(
        "The requests went to a node that was cut off.", "请求被发往已失联的节点。"
    ),
    "no pod": Words(
        "{chooser} still listed a Pod that had stopped: a stale endpoint.",
        "{chooser}里还有一个已停止的 Pod，这个端点已经过时。",
    ),
    "port closed": Words(
        "The requests went to {pods}, where nothing listened on the targetPort.",
        "请求被发往 {pods}，而那里没有进程监听 targetPort。",
    ),
}
"""The cause of a lost customer → its sentence."""
CHOICE_RULES = {
    "affinity": Words(
        "The Service has ClientIP session affinity, and all customers come from one address.",
        "Service 启用了 ClientIP 会话亲和性，而所有顾客都来自同一个地址。",
    ),
    **dict.fromkeys(
        ("internalTrafficPolicy", "externalTrafficPolicy"),
        Words(
            "{rule} is Local, so the customers reach only the Pods on {node}.",
            "{rule} 为 Local，所以顾客只能访问 {node} 上的 Pod。",
        ),
    ),
    "topology": Words(
        "The Service prefers the Pods that are close to {node}, where the customers enter.",
        "顾客从 {node} 进入，而 Service 优先选择靠近它的 Pod。",
    ),
}
"""A setting that narrows the choice among the Pods → its sentence."""


def say_lost(outcomes: Iterable[str], remark: Words) -> Words:
    """Say how some customers are lost. The remark ends the sentence.

    >>> say_lost(["refused", "refused"], Words("", "")).en
    '2 customers are refused.'
    """
    counts = Counter(outcomes)
    total = counts.total()
    verb = Words(inflect(total, "is lost", "are lost"), "流失")
    if len(counts) == 1:
        (outcome,) = counts
        verb = Words(inflect(total, *VERBS[outcome]), OUTCOMES[outcome].zh)
    values = {"customers": count_customers(total), "verb": verb, "remark": remark}
    return say("{customers} {verb}{remark}.", "{customers}{verb}{remark}。", **values)


def describe_cause(cause: str, pods: Words, report: Report) -> Words:
    """Say why customers of these Pods are lost at the time of a report."""
    node = report.rules.node
    chooser = say("The rules on {node}", "{node} 上的规则", node=node)
    if report.rules.choice_rule == "balancer":
        chooser = Words("The client library", "客户端库的 Pod 列表")
    return say(
        *CAUSES.get(cause, NOTHING),
        pods=pods if pods.en else Words("a Pod", "某个 Pod"),
        node=node or Words("the first node", "第一个节点"),
        chooser=chooser,
        timeout=write_time(report.timeout_ms * 1_000),
    )
