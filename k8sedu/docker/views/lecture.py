"""The steps of a Docker run that get a slide, and a short sentence for each.

`first_hops` maps a packet's number to the step in which it was sent, before any rule has changed
its addresses. The slides have the same drawing as the page; see `scene`.
"""

from collections.abc import Callable, Mapping, Sequence

from k8sedu.docker.views.layout import SLIDE_LAYOUT
from k8sedu.docker.views.moments import list_moments
from k8sedu.docker.views.scene import PARTS, Moment, draw_host
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.lecture import shorten_to_bold_part
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.trace import Step

DETAILS = frozenset({"asks", "answered"})
"""The start and end of a request. They matter less than the matching rule or the failure."""


def host_lecture(
    steps: Sequence[Step],
    caption: Callable[[Step], Words],
    title: str | Words,
    moments: Sequence[Moment] = (),
) -> Document:
    """Return a run of a Docker host as slides. Rare steps have no short sentence of their own;
    their slides use the beginning of the sentence from `caption`.
    """
    story = choose_host_steps(steps, caption)
    moments = moments or list_moments(steps)

    def draw(number: int) -> Frame:
        point = story[number]
        step = steps[point.place]
        moment = moments[point.place]
        scene = draw_host(moment, SLIDE_LAYOUT, moment.labels.rewrite(point.full_caption))
        return Frame(step.time_us, classify_step(step), step.actor, scene, is_key=True)

    frames = FramesOnDemand([steps[point.place].time_us for point in story], draw)
    return Document(title=title, frames=frames, pace="step", spotlight=False, parts=PARTS)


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
