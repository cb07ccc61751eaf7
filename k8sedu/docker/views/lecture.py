"""A run of a Docker host on slides that you can read from the last row of a lecture hall: the
packet, the published port that matches, and the container that answers.

`first_hops` maps a packet's number to the step in which it was sent, before any rule has changed
its addresses. `frame.rows` has the published ports.

Left out: the network card, the netfilter hooks and the bridge, and all ports and containers after
the fourth.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.docker.views.scene import label_containers
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import halo_box, lecture, picture, shorten_to_bold_part
from k8sedu.stage.animation.lecture_packet import (
    CARD_H,
    CARD_W,
    CARD_Y,
    CLIENT_X,
    MAX_RULE_ROWS,
    PROGRAM_W,
    PROGRAM_X,
    RULES_W,
    RULES_X,
    Program,
    Rule,
    address,
    client,
    draw_backend_box,
    draw_path_segment,
    draw_rule_rows,
    machine,
    row_y,
)
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.trace import Frozen, Step

DETAILS = frozenset({"asks", "answered"})
"""The start and end of a request. They matter less than the matching rule or the failure."""
RIGHT = PROGRAM_X + PROGRAM_W / 2 + 22
"""The right edge of the machine's outline."""


class Places(NamedTuple):
    """The row of each host port and of each container. Slides share them where they can."""

    ports: Mapping[int, int]
    containers: Mapping[str, int]
    labels: Labels = NO_LABELS


def host_lecture(
    steps: Sequence[Step], caption: Callable[[Step], Words], title: str | Words
) -> Document:
    """Return a run of a Docker host as slides. Rare steps have no short sentence of their own;
    their slides use the beginning of the sentence from `caption`.
    """
    first_hops = {step.detail.packet: step for step in steps if step.kind == "packet"}
    story = choose_host_steps(steps, caption)
    shared_layout = _assign_rows((steps[point.place] for point in story), steps, first_hops)
    frames = []
    for point in story:
        step = steps[point.place]
        layout = shared_layout
        if not _has_rows(step, shared_layout, first_hops):
            layout = _assign_rows([step], [step], first_hops)._replace(labels=shared_layout.labels)
        scene = picture(
            tuple(_draw_slide(step, layout, first_hops)), layout.labels.rewrite(point.full_caption)
        )
        frames.append(Frame(step.time_us, classify_step(step), step.actor, scene, is_key=True))
    return lecture(title, frames)


def choose_host_steps(steps: Sequence[Step], caption: Callable[[Step], Words]) -> list[Point]:
    """Return the steps to show: every command and fault, and what becomes of every packet."""
    first_hops = {step.detail.packet: step for step in steps if step.kind == "packet"}
    points = [Point(0, "opening", write_slide_caption(steps[0], first_hops, caption))]
    for index, step in enumerate(steps[1:], start=1):
        kind = classify_step(step)
        if kind not in {"", "end"}:
            role: Role = "detail" if kind in DETAILS else "line"
            points.append(Point(index, role, write_slide_caption(step, first_hops, caption), kind))
    return choose_steps([*points, Point(len(steps) - 1, "ending", _describe_end(steps))])


def _describe_end(steps: Sequence[Step]) -> Words:
    frame = steps[-1].expect_frame()
    if not frame.up:
        return Words(
            "**In the end, nothing runs:** the host is down.",
            "**最终没有容器运行：**宿主机已失效。",
        )
    running = sum(container.status == "running" for container in frame.containers.values())
    ports = len(frame.rows)
    return Words(
        f"**In the end, the host runs {plural(running, 'container')}** with {plural(ports, 'published port')}.",
        f"**最终有 {running} 个容器在运行，**发布了 {ports} 个端口。",
    )


def _has_rows(step: Step, layout: Places, first_hops: Mapping[int, Step]) -> bool:
    """Return whether the container and the published port of a step are in the picture."""
    port = _find_host_port(step, first_hops)
    if port not in layout.ports and any(row.host_port == port for row in step.expect_frame().rows):
        return False
    return not step.detail.get("container") or step.detail.container in layout.containers


def classify_step(step: Step) -> str:
    """Return the kind of moment that a step shows, or an empty string if it gets no slide.

    A request from outside is shown as "asks", "rewritten" and "answered". Any other packet is shown
    only on delivery: as "inside" if it reaches a container, and otherwise as "leaves".
    """
    if "packet" not in step.detail:
        return step.kind
    if step.kind in {"refused", "dropped"}:
        return step.kind
    if step.detail.origin == "outside":
        if step.kind == "packet":
            return "asks"
        if step.kind == "hop" and "destination" in step.detail.changed:
            return "rewritten"
        return "answered" if step.kind == "answered" else ""
    if step.kind != "delivered":
        return ""
    return "inside" if step.detail.container else "leaves"


def _parse_port(text: str) -> int:
    return int(text.rpartition(":")[2])


def _find_host_port(step: Step, first_hops: Mapping[int, Step]) -> int:
    """Return the host port that a step uses or requests, or 0."""
    if step.kind == "conflict":
        return int(step.detail.port)
    if "packet" in step.detail and step.detail.origin == "outside":
        return _parse_port(first_hops[step.detail.packet].detail.destination)
    return 0


def _assign_rows(
    key_steps: Iterable[Step], steps: Sequence[Step], first_hops: Mapping[int, Step]
) -> Places:
    """Choose the ports and containers that get a row, starting with those in the chosen steps."""
    key_steps = tuple(key_steps)
    ports = [port for step in key_steps if (port := _find_host_port(step, first_hops))]
    ports += [row.host_port for step in steps for row in step.expect_frame().rows]
    published = {row.host_port for step in steps for row in step.expect_frame().rows}
    names = [step.detail.container for step in key_steps if step.detail.get("container")]
    names += [name for step in steps for name in step.expect_frame().containers]
    visible_ports = sorted(
        [port for port in dict.fromkeys(ports) if port in published][:MAX_RULE_ROWS]
    )
    visible_names = list(dict.fromkeys(names))[:MAX_RULE_ROWS]
    port_rows = {port: row for row, port in enumerate(visible_ports)}
    container_rows = {name: row for row, name in enumerate(visible_names)}
    return Places(port_rows, container_rows, label_containers(steps))


# -- the sentence ----------------------------------------------------------------------------------


def write_slide_caption(
    step: Step, first_hops: Mapping[int, Step], caption: Callable[[Step], Words]
) -> Words:
    """Return a short sentence about a step."""
    kind = classify_step(step)
    detail = step.detail
    if kind == "run":
        return _describe_start(step)
    if kind not in SENTENCES:
        return shorten_to_bold_part(caption(step))
    english, chinese = SENTENCES[kind]
    values = {
        **detail,
        "name": step.actor,
        "port": _find_host_port(step, first_hops),
        "host": step.expect_frame().host.address,
        "container": detail.get("container") or "",
    }
    return Words(english.format(**values), chinese.format(**values))


def _describe_start(step: Step) -> Words:
    ports = step.detail.get("ports", ())
    if not ports:
        return Words(
            f"**{step.actor} starts.** It has no published port.",
            f"**{step.actor} 启动。**它没有发布端口。",
        )
    port = str(ports[0]).partition(":")[0]
    return Words(
        f"**{step.actor} starts:** host port {port} maps to it.",
        f"**{step.actor} 启动：**主机的端口 {port} 映射到它。",
    )


SENTENCES = {
    "boot": Words(
        "**One machine, one address:** {host}. No containers yet.",
        "**一台机器，一个地址：**{host}。还没有容器。",
    ),
    "asks": Words(
        "**A client calls the machine,** not the container.", "**客户端访问的是机器，**不是容器。"
    ),
    "rewritten": Words(
        "**A rule matches:** it redirects the packet to {container}.",
        "**一条规则匹配：**把数据包转发给 {container}。",
    ),
    "answered": Words(
        "**The reply comes from {host}.** {container} stays hidden.",
        "**应答来自 {host}。**客户端看不到 {container}。",
    ),
    "conflict": Words(
        "**{name} wants port {port}, too.** Docker refuses.",
        "**{name} 也要端口 {port}。**Docker 拒绝。",
    ),
    "inside": Words(
        "**{origin} calls {container} directly:** no rule, no port.",
        "**{origin} 直接访问 {container}：**不用规则，也不用端口。",
    ),
    "leaves": Words(
        "**{origin} calls a server outside,** which sees only the host.",
        "**{origin} 访问外部，**对方只看到这台机器。",
    ),
    "refused": Words("**Refused:** nothing listens there.", "**被拒绝：**没有程序监听该端口。"),
    "dropped": Words("**Lost:** the packet gets no reply.", "**丢失：**这个数据包得不到应答。"),
}
"""The sentence for each kind of moment."""


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(step: Step, layout: Places, first_hops: Mapping[int, Step]) -> Iterator[Shape]:
    frame = step.expect_frame()
    kind = classify_step(step)
    detail = step.detail
    host = frame.host.address
    yield from machine(Words(f"machine {host}", f"机器 {host}"), right=RIGHT)
    passes_rule = kind in {"rewritten", "answered"}
    port = _find_host_port(step, first_hops)
    if "packet" in detail:
        yield from _draw_sender(first_hops[detail.packet], step)
    else:
        yield from client(Words("client", "客户端"))
    if kind in {"inside", "leaves"}:
        yield from _draw_container_rule(step, frame)
    else:
        matching_port = port if passes_rule or kind == "conflict" else 0
        yield from draw_rule_rows(
            _build_rules(frame, layout, matching_port), has_halo=kind in {"rewritten", "conflict"}
        )
    reached = detail.get("container") if passes_rule or kind == "inside" else None
    yield from _draw_containers(frame, layout, {reached, step.actor if kind == "run" else None})
    if kind == "conflict" and step.actor in layout.containers:
        refused = Program(layout.labels[step.actor], (Words("refused", "被拒绝"),), is_dead=True)
        yield from draw_backend_box(refused, *_locate_container(layout, step.actor))
    if passes_rule and port in layout.ports and detail.container in layout.containers:
        rule_y = row_y(layout.ports[port], len(layout.ports))
        container_y, _ = _locate_container(layout, detail.container)
        yield from _draw_arrows(rule_y, container_y, is_reply=kind == "answered")


def _draw_arrows(rule_y: float, container_y: float, *, is_reply: bool) -> Iterator[Shape]:
    """Draw the path from the client through a rule to a container, or the path back."""
    client_right = (CLIENT_X + CARD_W / 2, CARD_Y)
    rule_left = (RULES_X - 4, rule_y)
    rule_right = (RULES_X + RULES_W, rule_y)
    container_left = (PROGRAM_X - PROGRAM_W / 2 - 4, container_y)
    if is_reply:
        yield draw_path_segment("way/in", rule_left, client_right, role="green")
        yield draw_path_segment("way/out", container_left, rule_right, role="green")
    else:
        yield draw_path_segment("way/in", client_right, rule_left)
        yield draw_path_segment("way/out", rule_right, container_left)


def _draw_sender(first_hop: Step, step: Step) -> Iterator[Shape]:
    """Draw the sender of the packet, and the address on the packet as the sender sees it."""
    is_reply = step.kind == "answered"
    ip, _, port = first_hop.detail.destination.rpartition(":")
    role = "green" if is_reply else "orange"
    direction = Words(f"from {ip}", f"来自 {ip}") if is_reply else Words(f"to {ip}", f"去往 {ip}")
    origin = first_hop.detail.origin
    name = Words("client", "客户端") if origin == "outside" else Words(origin, origin)
    card = (direction, Words(f"port {port}", f"端口 {port}"))
    yield from client(name, card, role=role, icon="person" if origin == "outside" else "box")
    if step.kind in {"packet", "answered"}:
        box = (CLIENT_X - CARD_W / 2, CARD_Y - CARD_H / 2, CARD_W, CARD_H)
        yield halo_box("halo", box, role)


def _build_rules(frame: Frozen, layout: Places, matching_port: int) -> list[Rule | None]:
    """Return the rule for the published port in each row, or None if the port is not published at
    this step.
    """
    rows = {row.host_port: row for row in frame.rows}
    return [
        _build_rule(rows[port], layout.labels, is_match=port == matching_port)
        if port in rows
        else None
        for port in layout.ports
    ]


def _build_rule(row: Frozen, labels: Labels, *, is_match: bool) -> Rule:
    port = row.host_port
    return Rule(
        name=str(port),
        text=Words(f"port {port}", f"端口 {port}"),
        short=labels[row.container],
        target=address(row.container_address, row.container_port),
        state="fits" if is_match else "idle",
    )


def _draw_container_rule(step: Step, frame: Frozen) -> Iterator[Shape]:
    """Draw the rule for a packet from a container: none if it goes to another container; otherwise,
    the rule that replaces the sender's address.
    """
    if step.detail.container:
        rule = Rule("none", Words("no rule needed", "不需要规则"), state="idle")
    else:
        sender = Words(f"from {frame.host.address}", f"来自 {frame.host.address}")
        rule = Rule(
            name="sender",
            text=Words("new source", "新的源地址"),
            short="",
            target=sender,
            state="fits",
        )
    yield from draw_rule_rows((rule,))


def _locate_container(layout: Places, name: str) -> tuple[float, float]:
    """Return the vertical center and the height of a container's row."""
    count = len(layout.containers)
    return row_y(layout.containers[name], count), min(112.0, 430 / count - 12)


def _draw_containers(
    frame: Frozen, layout: Places, highlighted: set[str | None]
) -> Iterator[Shape]:
    for name in layout.containers:
        if name in frame.containers:
            container = frame.containers[name]
            is_up = container.status == "running"
            line: str | Words = container.address if is_up else Words("stopped", "已停止")
            card = Program(
                layout.labels[name],
                (line,),
                is_lit=is_up and name in highlighted,
                is_dead=not is_up,
            )
            yield from draw_backend_box(card, *_locate_container(layout, name))
