"""A picture of one node that can be read from the last row of a lecture hall. It shows the Pods as
houses, their containers, and the kubelet's probes.

A *beat* is a step of the detailed film. Each beat that is worth a slide becomes a `Point`, whose
`place` is the beat's index, and `choose_steps` selects among them. The kubelet is on the left, and
the Pods share the rest of the width equally.

Left out: volumes, phases and grace periods, which the detailed film shows.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.views.beats import Beat
from k8sedu.kube.kubelet.views.captions import describe_beat
from k8sedu.kube.kubelet.views.layout import layout_of
from k8sedu.language import Words, inflect, plural, say
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    block,
    clock,
    halo_box,
    lecture,
    part,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen, Trace

MIB = 1 << 20
LEFT = 250.0
RIGHT = 1250.0
TOP = 20.0
BOTTOM = 540.0
MAX_PODS = 4
_SIDEBAR_X = 120
"""The center of the column with the kubelet and the node's memory."""
OUTCOMES = (
    "crash",
    "out of memory",
    "backing off",
    "restart",
    "liveness no",
    "liveness no answer",
    "no image",
    "missing",
    "SandboxChanged",
    "Evicted",
    "TaintManagerEviction",
    "not ready",
    "lost",
    "gone",
)
DETAILS = (
    "pause container",
    "start container",
    "ready",
    "unready",
    "stop container",
    "liveness yes",
    "answered",
)
"""The kinds of beats that a slide can show, besides the user's lines."""

SENTENCES = {
    "start": Words("**The kubelet** looks after its node.", "**kubelet** 照看自己的节点。"),
    "pause container": Words(
        "**pause starts first:** it holds the address.", "**pause 最先启动：**地址属于它。"
    ),
    "liveness yes": Words("**The liveness probe succeeds.**", "**存活探针成功。**"),
    "liveness no": Words("**The liveness probe fails.**", "**存活探针失败。**"),
    "liveness no answer": Words("**The liveness probe times out.**", "**存活探针超时。**"),
}
"""Kind of beat → its caption. All other kinds use the beginning of their long caption."""
PROBE = Words("probe", "探针")
REQUESTS = Words("requests", "请求")
SIGNS = {
    "liveness yes": ("check", "good", PROBE),
    "liveness no": ("cross", "bad", PROBE),
    "liveness no answer": ("question", "bad", PROBE),
    "lost": ("cross", "bad", REQUESTS),
    "answered": ("check", "good", REQUESTS),
}
"""Kind of beat → the sign below the kubelet, its color, and what it is about."""
NOT_STARTED = Words("not started", "未启动")
STOPPED = Words("stopped", "已停止")


def node_lecture(trace: Trace, shown: Sequence[Beat], title: str | Words) -> Document:
    """Return the run of a node for a slide."""
    labels = layout_of(trace).labels
    moments = [*shown, Beat("end", (trace[-1],))]
    ending = Point(len(shown), "ending", _describe_end(trace))
    frames = []
    for point in choose_steps([*_find_points(trace, shown), ending]):
        beat = moments[point.place]
        time = clock((30, 44), beat.step.time_us)
        shapes = (time, *_draw_node(beat, shown[: point.place], labels))
        scene = picture(shapes, labels.rewrite(point.full_caption))
        frames.append(Frame(beat.step.time_us, beat.kind, beat.step.actor, scene, is_key=True))
    return lecture(title, frames)


def _find_points(trace: Trace, beats: Sequence[Beat]) -> Iterator[Point]:
    yield Point(0, "opening", _write_caption(trace, beats[0]))
    for index, beat in enumerate(beats[1:], start=1):
        if beat.step.kind in FAULTS.kinds:
            yield Point(index, "line", _write_caption(trace, beat), beat.kind)
        elif beat.kind in OUTCOMES:
            yield Point(index, "outcome", _write_caption(trace, beat), beat.kind)
        elif beat.kind in DETAILS:
            yield Point(index, "detail", _write_caption(trace, beat), beat.kind)


def _describe_end(trace: Trace) -> Words:
    """Say how many Pods are ready at the end, and what is wrong."""
    frame = trace[-1].expect_frame()
    unready = [name for name, pod in frame.pods.items() if not pod.is_ready]
    lost = sum(step.detail.lost for step in trace.where("requests"))
    reason = Words("", "")
    if frame.node.is_cut:
        reason = Words("The node is cut off.", "节点失联。")
    elif unready:
        pod = frame.pods[unready[0]]
        status = pod.reason or f"{pod.status} {pod.ready}"
        reason = say("{n}: {status}.", "{n}：{status}。", n=unready[0], status=status)
    elif lost:
        reason = describe_losses(lost)
    count = len(frame.pods) - len(unready)
    pods = plural(count, "Pod is", "Pods are") if count else "no Pod is"
    return Words(
        f"**In the end, {pods} ready.** {reason.en}".strip(),
        f"**最终 {count} 个 Pod 就绪。**{reason.zh}",
    )


def _write_caption(trace: Trace, beat: Beat) -> Words:
    if beat.kind in SENTENCES:
        return SENTENCES[beat.kind]
    if beat.kind == "exec":  # a slide has no room for the output
        line = fit(f"exec {beat.step.detail.container}: {beat.step.detail.command}", 360)
        return Words(f"**{line}**", f"**{line}**")
    caption = describe_beat(trace, beat)
    if beat.kind in FAULTS.kinds and not _is_bold_part_a_sentence(caption):
        return caption
    return shorten_to_bold_part(caption)


def _is_bold_part_a_sentence(caption: Words) -> bool:
    """Return whether the bold words can stand alone, unlike in "**A user kills** the process"."""
    _before, bold_part, *_after = caption.en.split("**")
    return bold_part.endswith((".", ":"))


# -- the picture -----------------------------------------------------------------------------------


def _draw_node(beat: Beat, earlier: Sequence[Beat], labels: Labels) -> Iterator[Shape]:
    frame = beat.step.frame
    assert frame is not None
    is_kubelet_acting = "container" in beat.kind or beat.kind.startswith(("liveness", "restart"))
    yield part("kubelet", (_SIDEBAR_X, 150), "kubelet", w=190, is_lit=is_kubelet_acting)
    if beat.kind in SIGNS:
        icon, role, subject = SIGNS[beat.kind]
        yield Icon("answer", _SIDEBAR_X, 256, icon, size=80, fill=role)
        yield Label("answer/subject", _SIDEBAR_X, 318, subject, size=28)
    yield from _draw_free_memory(frame.node)
    pods = list(frame.pods.items())[:MAX_PODS]
    for number, (name, pod) in enumerate(pods):
        width = (RIGHT - LEFT) / len(pods)
        box = (LEFT + number * width + 14, TOP, width - 28, BOTTOM - TOP)
        if name == beat.pod:
            yield halo_box(f"halo/{name}", box, "orange")
        past_pods = (past_beat.step.expect_frame().pods for past_beat in earlier)
        history = [by_name[name] for by_name in past_pods if name in by_name]
        yield from _draw_pod(name, pod, box, history, labels)


def _draw_free_memory(node: Frozen) -> Iterator[Shape]:
    """Show how much memory the node has left, if containers use any."""
    if not node.used:
        return
    free_mib = (node.memory - node.used) // MIB
    yield Label("memory", _SIDEBAR_X, 450, Words("memory left", "剩余内存"), size=SMALLEST)
    # `least` is the free memory below which the kubelet evicts Pods.
    is_near_eviction = node.memory - node.used < 1.2 * node.least
    if is_near_eviction:
        yield Icon("memory/short", _SIDEBAR_X, 405, "alert", size=50, fill="bad")
    yield Label("memory/left", _SIDEBAR_X, 492, f"{free_mib} MiB", size=36, weight=700)


def _draw_pod(
    name: str,
    pod: Frozen,
    box: tuple[float, float, float, float],
    history: Sequence[Frozen],
    labels: Labels,
) -> Iterator[Shape]:
    """Draw a Pod as a house: `pause` is its floor, with the address. Below its name is what
    `kubectl get pods` shows. `history` has the Pod's states in the earlier steps.
    """
    x, y, w, h = box
    has_ended = pod.phase in ("Failed", "Succeeded")
    yield Rect(
        f"pod/{name}",
        x,
        y,
        w,
        h,
        r=16,
        fill="card",
        stroke="grey" if has_ended else "ink",
        width=3,
        dashed=has_ended,
    )
    title = f"Pod {labels[name]}"
    if text_width(title, 32) > w - 24:
        title = labels[name]
    yield Label(
        f"pod/{name}/name",
        x + w / 2,
        y + 30,
        title,
        size=32,
        weight=700,
        label=labels.tooltip(name),
    )
    # The kubelet reports a stopped container a moment later, which would look like a contradiction.
    if not pod.is_ready or all(
        container.state == "running" for container in pod.containers.values()
    ):
        status = fit(f"{pod.status} {pod.ready}", w - 16, SMALLEST)
        yield Label(f"pod/{name}/status", x + w / 2, y + 66, status, size=SMALLEST)
    containers = list(pod.containers.items())
    header_height = 90
    footer_height = 88
    spacing = (h - (header_height + footer_height)) / max(len(containers), 1)
    for number, (container_name, container) in enumerate(containers):
        container_box = (x + 18, y + header_height + number * spacing, w - 36, spacing - 14)
        past_usage = (
            past_pod.containers[container_name].memory
            for past_pod in reversed(history)
            if container_name in past_pod.containers
        )
        # The reason for an eviction is the memory that the container used before it.
        last_bytes = next(filter(None, past_usage), 0)
        state = container.evolve(reason="") if pod.reason == "Evicted" else container
        yield _draw_container(
            f"pod/{name}/{container_name}", container_name, state, container_box, last_bytes
        )
    if pod.pause:
        floor = (x + 18, y + h - 78, w - 36, 60.0)
        yield block(f"pod/{name}/pause", floor, _describe_address(pod, history, w), "grey", size=28)


def _describe_address(pod: Frozen, history: Sequence[Frozen], width: float) -> str | Words:
    """Return a Pod's address, and its previous address if there is room."""
    old_ips = [past_pod.ip for past_pod in history if past_pod.ip and past_pod.ip != pod.ip]
    if old_ips and width > 760:
        return Words(
            f"pause: {pod.ip} (was {old_ips[-1]})", f"pause：{pod.ip}（原为 {old_ips[-1]}）"
        )
    return f"pause  {pod.ip}" if width > 380 else str(pod.ip)


def _draw_container(
    shape_id: str,
    container_name: str,
    container: Frozen,
    box: tuple[float, float, float, float],
    last_bytes: int,
) -> Group:
    """Draw a container, which is filled while it is running and dashed otherwise. `last_bytes` is
    its latest memory usage other than 0. Usage is shown next to the request.
    """
    if container.state == "running":
        below: str | Words = ""
        if container.memory:
            below = f"{container.memory // MIB} / {container.request // MIB} MiB"
        elif container.restarts:
            below = Words(f"restarted ×{container.restarts}", f"重启 ×{container.restarts}")
        return block(shape_id, box, container_name, "blue", below=below, size=28)
    status = container.reason or (NOT_STARTED if container.state == "waiting" else STOPPED)
    if container.restarts and not last_bytes:
        status = Words(
            f"stopped, restarted ×{container.restarts}", f"已停止，重启 ×{container.restarts}"
        )
    elif last_bytes and not container.reason:
        status = f"{last_bytes // MIB} / {container.request // MIB} MiB"
    return block(shape_id, box, container_name, None, below=status, size=28)


def describe_losses(count: int) -> Words:
    """Say how many requests were lost."""
    if not count:
        return Words("No requests were lost.", "没有丢失请求。")
    were = inflect(count, "request was", "requests were")
    return Words(f"{count:,} {were} lost.", f"丢失了 {count:,} 个请求。")
