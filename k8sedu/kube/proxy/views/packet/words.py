"""The caption for every moment of a packet's path."""

from typing import Any

from k8sedu.kube.proxy.backends import choose
from k8sedu.kube.proxy.packet import Packet, Reason, Step, Walk, socket_text
from k8sedu.kube.proxy.views.rule_words import short_chain
from k8sedu.kube.proxy.views.walk_pages import Moment
from k8sedu.language import Words, plural


def caption(moment: Moment, walk: Walk, node: Any = None) -> Words:
    """Return the caption of a moment."""
    if moment.kind == "ask":
        return describe_departure(walk, node)
    if moment.kind == "arrive":
        return describe_arrival(walk)
    if moment.kind == "end" or moment.step is None:
        return describe_walk_outcome(walk)
    return describe_walk_step(moment.step, _count_misses(moment, walk))


def describe_departure(walk: Walk, node: Any = None) -> Words:
    """Return the caption at the start: the client does not know which Pod will respond."""
    destination = socket_text(walk.packet.destination, walk.packet.destination_port)
    if not walk.service_port:
        return Words(
            f"**A client sends a packet to {destination}.**", f"**客户端向 {destination} 发包。**"
        )
    candidates = list_candidates(walk, node)
    choice = _describe_candidates(None if candidates is None else len(candidates))
    return Words(
        f"**The client connects to {destination}, Service {walk.service_port}.** {choice.en}",
        f"**客户端访问 {destination}，即 Service {walk.service_port}。** {choice.zh}",
    )


def _describe_candidates(count: int | None) -> Words:
    if count is None:
        return Words("The node's rules decide where it goes.", "节点的规则决定它的去向。")
    if not count:
        return Words("Its node's rules lead to no Pod.", "本节点的规则不通向任何 Pod。")
    if count == 1:
        return Words("Its node's rules lead to one Pod.", "本节点的规则只通向 1 个 Pod。")
    return Words(
        f"Its node's rules choose one of {count} Pods.",
        f"本节点的规则把它引向 {count} 个 Pod 之一。",
    )


def list_candidates(walk: Walk, node: Any) -> tuple[Any, ...] | None:
    """Return the endpoints that the rules can choose for this packet, or None if that is unknown.

    The node also knows endpoints that have no rule, such as those that are not ready.
    """
    ports = node.tracker.ports.items() if node is not None else ()
    port = next((port for name, port in ports if str(name) == walk.service_port), None)
    if port is None:
        return None
    backends = backends_of(walk, node)
    if walk.mode == "userspace":  # this mode ignores traffic policies
        return tuple(backend for backend in backends if backend.is_ready)
    choice = choose(backends, port, node.settings)
    if walk.packet.destination == port.cluster_ip:
        return choice.local if port.is_internal_local else choice.cluster
    # With the external policy Local, they depend on the mode and on who sends the packet.
    return None if port.is_external_local else choice.cluster


def backends_of(walk: Walk, node: Any) -> tuple[Any, ...]:
    """Return the endpoints of the target Service port that the node's kube-proxy knows about."""
    if node is None:
        return ()
    for name, backends in node.tracker.backends.items():
        if str(name) == walk.service_port:
            return tuple(backends)
    return ()


def describe_arrival(walk: Walk) -> Words:
    """Return the caption for the packet's arrival at the Pod."""
    assert walk.arrived is not None
    checks = plural(walk.rules_asked, "check")
    if walk.outcome == "unserved":
        destination = socket_text(walk.arrived.destination, walk.arrived.destination_port)
        return Words(
            f"**The packet continues to {destination}** after {checks}.",
            f"**数据包继续发往 {destination}，** 共比较了 {walk.rules_asked} 次。",
        )
    source = walk.arrived.source
    if walk.is_masqueraded:
        remark = Words(
            f"It sees {source} as the source, not the client's address.",
            f"它看到的来源是 {source}，而不是客户端。",
        )
    else:
        remark = Words(
            f"It sees the client's own address, {source}.", f"它看到的来源就是客户端 {source}。"
        )
    return Words(
        f"**The Pod at {walk.endpoint} gets the packet** after {checks}. {remark.en}",
        f"**{walk.endpoint} 的 Pod 收到数据包，** 共比较了 {walk.rules_asked} 次。{remark.zh}",
    )


def describe_walk_outcome(walk: Walk) -> Words:
    """Return the caption for the outcome."""
    title = OUTCOME_TITLES[walk.outcome]
    if walk.is_answered and walk.outcome != "unserved":
        reply_source = socket_text(walk.packet.destination, walk.packet.destination_port)
        return Words(
            f"**The reply comes from {reply_source},** the address that the client used; it never learns"
            " which Pod responded.",
            f"**响应来自 {reply_source}，** 正是客户端访问的地址；它不知道是哪个 Pod 响应的。",
        )
    reason_en = walk.reason.en.rstrip(".")
    return Words(f"**{title.en}:** {reason_en}.", f"**{title.zh}：** {walk.reason.zh}。")


OUTCOME_TITLES = {
    "delivered": Words("Delivered", "已送达"),
    "rejected": Words("Rejected", "被拒绝"),
    "dropped": Words("Dropped", "被丢弃"),
    "unserved": Words("Not for a Service", "与 Service 无关"),
    # Only userspace mode has this outcome: kube-proxy accepts, reaches no Pod, and hangs up.
    "refused": Words("Closed", "被关闭"),
}


def describe_walk_step(step: Step, misses: int) -> Words:
    """Return the caption of a step, such as a matching rule."""
    chain = short_chain(step)
    misses_note = _describe_misses(misses)
    verdict = step.verdict
    phrase = MARKED if verdict.target == "KUBE-MARK-MASQ" else ACTION_CAPTIONS.get(verdict.action)
    if phrase is None:
        text = verdict or step.rule
        return Words(
            f"**{chain.en}: {text}.**{misses_note.en}", f"**{chain.zh}：{text}。**{misses_note.zh}"
        )
    fields = {"x": verdict.target, "n": step.number, **_format_addresses(step.packet)}
    reason = _parenthesize_reason(step.why)
    return Words(
        phrase.en.format(chain=chain.en, **fields) + reason.en + misses_note.en,
        phrase.zh.format(chain=chain.zh, **fields) + reason.zh + misses_note.zh,
    )


def _format_addresses(packet: Packet) -> dict[str, str]:
    return {
        "to": socket_text(packet.destination, packet.destination_port),
        "from": socket_text(packet.source, packet.source_port),
    }


def _describe_misses(misses: int) -> Words:
    if not misses:
        return Words("", "")
    rules = "One rule" if misses == 1 else f"{misses} rules"
    return Words(f" {rules} before it did not match.", f"此前有 {misses} 条规则不匹配。")


def _parenthesize_reason(reason: Reason) -> Words:
    """Return the reason for a rule's choice in parentheses."""
    if not reason:
        return Words("", "")
    return Words(f" ({reason})", f"（{reason.zh}）")


JUMP = Words(
    "**{chain}, rule {n} matches** and jumps to {x}.",
    "**{chain} 的第 {n} 条规则匹配，** 转到 {x}。",
)
MARKED = Words(
    "**It needs a new source address:** chain {chain} marks it for masquerading.",
    "**它需要换源地址：** 链 {chain} 给它打上伪装标记。",
)
ACTION_CAPTIONS = {
    "jump": JUMP,
    "goto": JUMP,
    "DNAT": Words(
        "**The destination is rewritten:** from now on the packet goes to {x}.",
        "**改写目的地址：** 从此数据包去往 {x}。",
    ),
    "REDIRECT": Words(
        "**The packet is redirected to {x}, a port of this node,** on which kube-proxy itself"
        " listens.",
        "**数据包被转到本节点的端口 {x}：** 在那里监听的是 kube-proxy 程序。",
    ),
    "MARK": Words(
        "**The packet's mark changes.** A mark tells later rules to rewrite the source, or to drop"
        " the packet.",
        "**数据包的标记改变。** 标记告诉后面的规则要改写源地址，或者丢弃数据包。",
    ),
    "RETURN": Words(
        "**{chain}, rule {n}: return.** There is nothing to do here.",
        "**{chain} 的第 {n} 条规则：返回。** 这里无需处理。",
    ),
    "ACCEPT": Words(
        "**{chain}, rule {n}: accepted.** No further rule of this hook is checked.",
        "**{chain} 的第 {n} 条规则：接受。** 这个钩子不再检查其他规则。",
    ),
    "REJECT": Words(
        "**{chain}, rule {n} rejects it:** the client gets an error at once.",
        "**{chain} 的第 {n} 条规则拒绝它：** 客户端马上得知。",
    ),
    "DROP": Words(
        "**{chain}, rule {n} drops it:** the client gets no response.",
        "**{chain} 的第 {n} 条规则丢弃它：** 客户端得不到响应。",
    ),
    "out": Words(
        "**The route is looked up:** {to} is reached through {x}.",
        "**查路由：** {to} 经 {x} 可达。",
    ),
    "rewritten from": Words(
        "**Conntrack reverses the translation:** the reply now comes from {x}, the address that"
        " the client used.",
        "**conntrack 还原地址：** 响应现在来自 {x}，正是客户端访问的地址。",
    ),
    "known": Words(
        "**Conntrack knows this connection,** so no rule has to choose.",
        "**conntrack 认得这个连接，** 不必再由规则选择。",
    ),
    "accepts": Words(
        "**kube-proxy itself accepts the connection:** only in this mode does it listen.",
        "**kube-proxy 程序接受连接：** 只有在这种模式下它才监听。",
    ),
    "connects": Words(
        "**kube-proxy opens a second connection, to {x},** and copies bytes from one to the other.",
        "**kube-proxy 另开一个连接到 {x}，** 在两个连接之间搬运字节。",
    ),
    "copies it": Words(
        "**kube-proxy copies the reply into the client's connection.**",
        "**kube-proxy 把响应复制到客户端的连接里。**",
    ),
    "MASQUERADE": Words(
        "**The source is rewritten** to {from}, so the reply comes back through this node.",
        "**改写源地址** 为 {from}：这样响应会回到本节点。",
    ),
    "SNAT": Words("**The source is rewritten** to {from}.", "**改写源地址** 为 {from}。"),
}
"""Action of a verdict → its caption; `{x}` is the target, and `{n}` the number of the rule."""


def _count_misses(moment: Moment, walk: Walk) -> int:
    """Return the number of rules that did not match since the last match in the same chain."""
    steps = walk.back if moment.is_back else walk.steps
    count = 0
    for step in reversed(steps[: moment.number]):
        if step.is_match or step.chain != steps[moment.number].chain:
            break
        count += 1
    return count
