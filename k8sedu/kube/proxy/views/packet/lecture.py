"""A packet's path through a node, drawn large enough for the last row of a lecture hall: which rule
chooses the endpoint, and which Pod responds.

The steps have these kinds, in this order: `ask` (the client sends), `rules` (they appear), `pass`
(a rule does not match), `choose` (one matches), `arrive` and `answer`; or `stop` for a failure.
`rules_passed` counts the rules before the current one, so it ends as the chosen rule's index.

Left out: the chains before and after the choice, which the detailed film shows.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.proxy.packet import PacketError, Step, Walk, socket_of, socket_text
from k8sedu.kube.proxy.views.packet.words import backends_of, list_candidates
from k8sedu.kube.proxy.views.walk_pages import Row, Visit, list_unchecked_rules
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import HEIGHT, halo_box, lecture, picture
from k8sedu.stage.animation.lecture_packet import (
    CARD_W,
    CARD_Y,
    CLIENT_X,
    MAX_RULE_ROWS,
    PROGRAM_H,
    PROGRAM_W,
    PROGRAM_X,
    RULES_W,
    RULES_X,
    Program,
    Rule,
    State,
    address,
    client,
    draw_backend_box,
    draw_path_segment,
    draw_rule_rows,
    machine,
    row_y,
)
from k8sedu.stage.scenes.shapes import Shape

STEP_US = 1_000_000
CHOICE = re.compile(r'-> (\S+?)"')
"""The endpoint in the comment of the rule that chooses it: "default/web -> 10.244.1.3:8080"."""
SHARE = re.compile(r"--probability ([\d.]+)")

_CLIENT_HEIGHT = 112
_CLIENT_BOX = (CLIENT_X - CARD_W / 2, CARD_Y - _CLIENT_HEIGHT / 2, CARD_W, _CLIENT_HEIGHT)
_CLIENT_RIGHT = (CLIENT_X + CARD_W / 2, CARD_Y)
_RULE_HEIGHT = 72.0
_POD_LEFT = PROGRAM_X - PROGRAM_W / 2
_POD_COLUMN_HEIGHT = HEIGHT - 104
_POD_GAP = 12
_ARROW_GAP = 4

FAILURE_CAPTIONS = {
    "rejected": Words(
        "**The node rejects it,** and the client knows at once.",
        "**节点拒绝了它，**客户端立刻知道。",
    ),
    "dropped": Words(
        "**The node drops it,** and the client times out.", "**节点丢弃了它，**客户端等到超时。"
    ),
    "unserved": Words(
        "**No rule matches this address:** the packet is unchanged.",
        "**没有规则匹配这个地址，**数据包原样离开。",
    ),
    "refused": Words(
        "**kube-proxy reaches no Pod,** and closes the connection.",
        "**kube-proxy 连不上任何 Pod，**于是关闭连接。",
    ),
}
"""Outcome of a packet that does not arrive → the sentence at the end of the film."""
FAILURE_LABELS = {
    "rejected": Words("reject", "拒绝"),
    "dropped": Words("drop", "丢弃"),
    "unserved": Words("no match", "没有匹配的规则"),
    "refused": Words("close", "关闭"),
}
CHOICE_CAPTIONS = {
    "ipvs": Words("**The IPVS scheduler** picks {pod}.", "**IPVS 调度算法**选中 {pod}。"),
    "nftables": Words("**One random number** picks {pod}.", "**一个随机数**决定：{pod}。"),
    "userspace": Words(
        "**A program opens a second connection** to {pod}.",
        "**一个程序另开一个连接，**连到 {pod}。",
    ),
}
"""Mode without a chain of random rules → the sentence about how this mode chooses an endpoint."""


class Choice(NamedTuple):
    """An endpoint that the node can choose."""

    endpoint: str
    share: Words
    """The share of connections that the rule of this endpoint matches; empty if the mode has no
    such rules.
    """


class Story(NamedTuple):
    """The data that all pictures of one walk share."""

    walk: Walk
    choices: tuple[Choice, ...]
    names: Mapping[str, str]
    node: str
    hidden: int
    """Number of endpoints for which the picture has no room."""
    is_virtual: bool = False
    """Whether the packet is for a ClusterIP that exists only in rules."""
    requests: Mapping[str, int] | None = None
    """Endpoint → the number of requests that it has answered, if the slide shows them."""

    def pod(self, endpoint: str) -> str:
        """Return the Pod's name, or its address if the name is unknown."""
        try:
            ip = socket_of(endpoint)[0]
        except PacketError:
            return endpoint
        return self.names.get(ip, ip)


def walk_lecture(
    walk: Walk,
    node: Any,
    names: Mapping[str, str] | None,
    title: str | Words,
    requests: Mapping[str, int] | None = None,
) -> Document:
    """Return a packet's path as a film for a slide: the choice of an endpoint, the new address, and
    the reply. With `requests`, the reply shows how many of them each endpoint has answered.
    """
    choices = _list_choices(walk, node)
    chosen_index = next(
        (index for index, choice in enumerate(choices) if choice.endpoint == walk.endpoint), 0
    )
    # Scroll just far enough to show the chosen endpoint and the one after it.
    first_row = max(0, min(chosen_index - MAX_RULE_ROWS + 2, len(choices) - MAX_RULE_ROWS))
    visible = choices[first_row : first_row + MAX_RULE_ROWS]
    story = Story(
        walk,
        choices=visible,
        names=names or {},
        node=node.settings.node_name if node is not None else "",
        hidden=len(choices) - len(visible),
        is_virtual=_is_virtual(walk, node),
        requests=requests,
    )
    frames = [
        Frame(
            number * STEP_US,
            kind,
            "",
            picture(tuple(_draw_step(story, kind, rules_passed)), caption),
        )
        for number, (kind, rules_passed, caption) in enumerate(_iter_steps(story))
    ]
    return lecture(title, frames)


def _is_virtual(walk: Walk, node: Any) -> bool:
    """Return whether the packet is for a ClusterIP that no machine has. In IPVS mode it never is,
    because that mode assigns each ClusterIP to an interface of the node.
    """
    ports = node.tracker.ports.values() if node is not None and walk.mode != "ipvs" else ()
    return any(port.cluster_ip == walk.packet.destination for port in ports)


def _list_choices(walk: Walk, node: Any) -> tuple[Choice, ...]:
    """Return the endpoints in the order in which the node's rules try them."""
    choice_steps = [step for step in walk.steps if CHOICE.search(step.rule)]
    if choice_steps:
        return tuple(_read_choices_from_rules(choice_steps, walk, node))
    candidates = list_candidates(walk, node)
    if candidates is None:
        candidates = tuple(backend for backend in backends_of(walk, node) if backend.is_ready)
    endpoints = [backend.text for backend in candidates]
    if walk.endpoint and walk.endpoint not in endpoints:
        endpoints.append(walk.endpoint)
    return tuple(Choice(endpoint, Words("", "")) for endpoint in endpoints)


def _read_choices_from_rules(choice_steps: list[Step], walk: Walk, node: Any) -> Iterator[Choice]:
    """Yield the endpoints of a Service's chain. The walk ends at the matching rule, so the later
    rules come from the node.
    """
    first_step = choice_steps[0]
    visit = Visit(
        first_step.table, first_step.chain, first_step.hook, [Row(0, step) for step in choice_steps]
    )
    shares: dict[str, Words] = {}
    for text in (
        *(step.rule for step in choice_steps),
        *list_unchecked_rules(visit, walk.mode, node),
    ):
        match = CHOICE.search(text)
        if match is None or "--rcheck" in text:  # --rcheck marks a rule for session affinity
            continue
        share = SHARE.search(text)
        # The last rule has no probability, because it takes all remaining packets.
        one_in = round(1 / float(share[1])) if share and float(share[1]) else 0
        shares[match[1]] = (
            Words(f"1 in {one_in}", f"取 1/{one_in}") if one_in else Words("the rest", "其余全部")
        )
    if walk.endpoint and (walk.endpoint not in shares or _is_sticky(walk)):
        # A rule for session affinity has named this endpoint.
        shares[walk.endpoint] = Words("known", "已记住")
    sole_label = Words("every packet", "每个数据包")
    for endpoint, label in shares.items():
        yield Choice(endpoint, label if len(shares) > 1 else sole_label)


# -- the steps -------------------------------------------------------------------------------------


def _iter_steps(story: Story) -> Iterator[tuple[str, int, Words]]:
    """Yield each step: its kind, the number of rules that have let the packet pass, and its
    sentence.
    """
    walk = story.walk
    yield "ask", 0, _describe_request(walk)
    chosen_index = next(
        (index for index, choice in enumerate(story.choices) if choice.endpoint == walk.endpoint),
        None,
    )
    if chosen_index is not None and walk.endpoint:
        yield from _iter_choice_steps(story, chosen_index)
    if walk.outcome != "delivered" or walk.arrived is None:
        yield "stop", 0, FAILURE_CAPTIONS.get(walk.outcome, FAILURE_CAPTIONS["dropped"])
        return
    pod = story.pod(walk.endpoint)
    sender = walk.arrived.source
    address_owner = (
        Words("the node", "节点") if walk.is_masqueraded else Words("the client", "客户端")
    )
    caption = Words(
        f"**{pod} sees {address_owner.en}'s address,** {sender}.",
        f"**{pod} 看到的是{address_owner.zh}的地址，**{sender}。",
    )
    yield "arrive", chosen_index or 0, caption
    if walk.answer is not None:
        yield "answer", chosen_index or 0, _describe_reply(story, walk.answer.source)


def _iter_choice_steps(story: Story, chosen_index: int) -> Iterator[tuple[str, int, Words]]:
    """Yield the steps in which the node tries one rule after another, until one matches."""
    count = len(story.choices) + story.hidden
    if count > 1 and not story.walk.is_known:
        caption = Words(
            f"**{story.node or 'The node'} lists {count} Pods** for this address.",
            f"**{story.node or '节点'} 知道：**这个地址有 {count} 个 Pod。",
        )
        yield "rules", 0, caption
    for number, choice in enumerate(story.choices[:chosen_index], start=1):
        if choice.share.en and not _is_sticky(story.walk):
            pod = story.pod(choice.endpoint)
            caption = Words(
                f"**{choice.share.en} goes to {pod}.** Not this one.",
                f"**{choice.share.zh}，给 {pod}。**这次没有抽中。",
            )
            yield "pass", number, caption
    yield "choose", chosen_index, _describe_choice(story, story.choices[chosen_index])


def _describe_reply(story: Story, sender: str) -> Words:
    """Return the sentence of the last step, the reply. It is also the conclusion of the film."""
    walk = story.walk
    if walk.is_known:
        pod = story.pod(walk.endpoint)
        return Words(
            f"**Every packet of this connection** goes to {pod}.",
            f"**这个连接的每个数据包**都发往 {pod}。",
        )
    if story.is_virtual:
        return Words(
            f"**No machine has {sender}:** the node rewrites the reply, too.",
            f"**没有哪台机器拥有 {sender}：**响应也由节点改写。",
        )
    return Words(
        f"**The reply comes from {sender}.** The node changed it back.",
        f"**响应来自 {sender}：**节点把地址改了回来。",
    )


def _describe_request(walk: Walk) -> Words:
    destination = socket_text(walk.packet.destination, walk.packet.destination_port)
    if walk.is_known:
        return Words(
            f"**The next packet to {destination},** in an open connection.",
            f"**下一个去往 {destination} 的数据包，**连接早已打开。",
        )
    return Words(
        f"**A client calls {destination}.** Who answers?",
        f"**客户端访问 {destination}。**谁来响应？",
    )


def _describe_choice(story: Story, choice: Choice) -> Words:
    pod = story.pod(choice.endpoint)
    if story.walk.is_known:
        return Words(
            f"**The kernel remembers this connection:** {pod}.", f"**内核记得这个连接：**{pod}。"
        )
    if _is_sticky(story.walk):
        return Words(
            f"**Session affinity** keeps this client with {pod}.",
            f"**会话亲和性**让这个客户端沿用 {pod}。",
        )
    if choice.share.en:
        return Words(
            f"**This rule matches:** it rewrites the destination to {pod}.",
            f"**这条规则匹配：**把目的地址改写为 {pod}。",
        )
    mode = story.walk.mode
    if len(story.choices) == 1 and mode != "userspace":
        return Words(f"**The rules lead to** {pod}.", f"**规则通向** {pod}。")
    template = CHOICE_CAPTIONS.get(mode, CHOICE_CAPTIONS["nftables"])
    return Words(template.en.format(pod=pod), template.zh.format(pod=pod))


def _is_sticky(walk: Walk) -> bool:
    """Return whether the kernel has remembered the client, so that no new choice was made."""
    return any(
        "--rcheck" in step.rule
        or "saddr @affinity" in step.rule
        or f"stays with {walk.endpoint}" in step.why
        for step in walk.steps
        if step.is_match
    )


# -- the picture -----------------------------------------------------------------------------------


def _draw_step(story: Story, kind: str, rules_passed: int) -> Iterator[Shape]:
    walk = story.walk
    is_back = kind == "answer"
    if is_back and walk.answer is not None:
        ip = walk.answer.source
        port = walk.answer.source_port
    else:
        ip = walk.packet.destination
        port = walk.packet.destination_port
    address_text = Words(f"from {ip}", f"来自 {ip}") if is_back else Words(f"to {ip}", f"去往 {ip}")
    port_text = Words(f"port {port}", f"端口 {port}")
    yield from client(
        Words("client", "客户端"), (address_text, port_text), role="green" if is_back else "orange"
    )
    if kind == "ask":
        yield halo_box("halo", _CLIENT_BOX, "orange")
        yield from _draw_pods(story, "")
        return
    hidden_note = (
        Words(f", {plural(story.hidden, 'more Pod')}", f"，另有 {story.hidden} 个 Pod")
        if story.hidden
        else Words("", "")
    )
    node = story.node or "node"
    yield from machine(
        Words(f"rules of {node}{hidden_note.en}", f"{story.node or '节点'} 的规则{hidden_note.zh}")
    )
    if kind == "stop":
        text = FAILURE_LABELS.get(walk.outcome, FAILURE_LABELS["dropped"])
        yield from draw_rule_rows((Rule("stop", text, state="fits"),))
        yield draw_path_segment("way/in", _CLIENT_RIGHT, (RULES_X - _ARROW_GAP, row_y(0, 1)))
        return
    yield from _draw_choice(story, kind, rules_passed)


def _draw_choice(story: Story, kind: str, rules_passed: int) -> Iterator[Shape]:
    """Draw the rules with their Pods, and the path so far."""
    count = len(story.choices)
    is_decided = kind in {"choose", "arrive", "answer"}
    rule_rows = [
        _build_rule(story, choice, number, rules_passed, is_decided=is_decided)
        for number, choice in enumerate(story.choices)
    ]
    yield from draw_rule_rows(rule_rows, has_halo=kind == "choose")
    reached_endpoint = story.walk.endpoint if kind in {"arrive", "answer"} else ""
    yield from _draw_pods(story, reached_endpoint, is_counted=kind == "answer")
    if kind == "pass":
        rule_box = (
            RULES_X,
            row_y(rules_passed - 1, count) - _RULE_HEIGHT / 2,
            RULES_W,
            _RULE_HEIGHT,
        )
        yield halo_box("halo", rule_box, "orange")
    if kind == "arrive":
        height = _compute_pod_height(story)
        box = (_POD_LEFT, row_y(rules_passed, count) - height / 2, PROGRAM_W, height)
        yield halo_box("halo", box, "blue")
    if kind == "answer":
        yield halo_box("halo", _CLIENT_BOX, "green")
    if is_decided:
        yield from _draw_arrows(row_y(rules_passed, count), is_reply=kind == "answer")


def _draw_arrows(rule_y: float, *, is_reply: bool) -> Iterator[Shape]:
    """Draw the arrows from the client to the matching rule and on to its Pod, or back."""
    arrows = {
        "way/in": (_CLIENT_RIGHT, (RULES_X - _ARROW_GAP, rule_y)),
        "way/out": ((RULES_X + RULES_W, rule_y), (_POD_LEFT - _ARROW_GAP, rule_y)),
    }
    for name, (left, right) in arrows.items():
        if is_reply:
            yield draw_path_segment(name, right, left, role="green")
        else:
            yield draw_path_segment(name, left, right, role="orange")


def _draw_pods(story: Story, reached_endpoint: str, *, is_counted: bool = False) -> Iterator[Shape]:
    """Draw each Pod beside the rule that leads to it."""
    for number, choice in enumerate(story.choices):
        pod = story.pod(choice.endpoint)
        ip = socket_of(choice.endpoint)[0]
        lines: tuple[str | Words, ...] = (ip,) if pod != ip else ()
        if is_counted and story.requests:
            count = story.requests.get(choice.endpoint, 0)
            lines = (Words(plural(count, "request"), f"{count} 个请求"),)
        card = Program(pod, lines, is_lit=choice.endpoint == reached_endpoint)
        yield from draw_backend_box(
            card, row_y(number, len(story.choices)), height=_compute_pod_height(story)
        )


def _compute_pod_height(story: Story) -> float:
    return min(PROGRAM_H, _POD_COLUMN_HEIGHT / max(len(story.choices), 1) - _POD_GAP)


def _build_rule(
    story: Story, choice: Choice, number: int, rules_passed: int, *, is_decided: bool
) -> Rule:
    """Return the picture of the rule for a Pod. Only rules with a share are checked one after the
    other.
    """
    ip, port = socket_of(choice.endpoint)
    pod = story.pod(choice.endpoint)
    has_share = bool(choice.share.en)
    text = choice.share if has_share else pod
    short = pod if has_share else ""
    state: State = "idle"
    if is_decided and number == rules_passed:
        state = "fits"
    elif has_share and number < rules_passed:
        state = "passed"
    return Rule(name=choice.endpoint, text=text, short=short, target=address(ip, port), state=state)
