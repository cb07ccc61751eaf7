"""Draw the kubelet with its action, and the state of the node if the run makes it matter."""

from collections.abc import Iterator

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.picture.containers import Clock
from k8sedu.kube.kubelet.views.picture.layout import KUBELET_ROW, NODE_ROW, Layout, PodPlan
from k8sedu.kube.kubelet.views.picture.moments import Moment
from k8sedu.kube.kubelet.views.picture.pod import Action
from k8sedu.kube.kubelet.views.picture.states import Amount
from k8sedu.kube.kubelet.views.picture.texts import choose_text
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen

KUBELET_WIDTH = 72.0
STARTS = Words("starts", "启动")
PROBES = Words("probes", "探测")
VERBS = {
    "sandbox": STARTS,
    "started": STARTS,
    "pull": Words("pulls", "拉取镜像"),
    "passed": PROBES,
    "failure": PROBES,
    "threshold": PROBES,
    "poststart": as_bilingual("postStart"),
    "prestop": as_bilingual("preStop"),
    "sigterm": as_bilingual("SIGTERM"),
    "sigkill": as_bilingual("SIGKILL"),
    "backoff": Words("waits", "等待"),
    "restart": Words("restarts", "重启"),
    "Evicted": Words("evicts", "驱逐"),
}
"""Kind of moment → what the kubelet does in it."""
GAUGE_NAMES = {
    "link": Words("node", "节点"),
    "memory": Words("node memory", "节点内存"),
    "disk": Words("node disk", "节点磁盘"),
}


def find_action(event: Moment | None) -> Action:
    """Return what the kubelet does in an event."""
    if event is None or event.kind not in VERBS:
        return Action()
    if event.beat is not None and event.beat.kind == "TaintManagerEviction":
        return Action()  # the control plane evicts this Pod
    names = ("pause",) if event.kind == "sandbox" else event.containers
    return Action(VERBS[event.kind], event.pod, names)


def draw_kubelet(layout: Layout, plan: PodPlan | None, action: Action) -> Iterator[Shape]:
    """Draw the kubelet, with an arrow if it acts on the open Pod."""
    first = next(iter(plan.containers.values())) if plan else Box(0, layout.pod_top, 0, 80)
    box = Box(1, first.y + min(first.h, 42) / 2 - 21, KUBELET_WIDTH, 42)
    if layout.form.name == "phone":
        box = Box(1, layout.pod_top - KUBELET_ROW, KUBELET_WIDTH, 24)
    fill, stroke = ("wash:orange", "orange") if action.verb else ("card", "grey")
    shapes = (
        Rect("kubelet/box", *box, r=6, fill=fill, stroke=stroke, width=1),
        Label("kubelet/name", box.middle, box.level, "kubelet", weight=600),
    )
    yield Group("kubelet", 0, 0, shapes, label="kubelet")
    if action.verb is None or plan is None or action.pod != plan.name:
        return
    names = ", ".join(action.containers)
    if layout.form.name == "phone":
        ends = box.middle, box.y + box.h, box.middle, plan.frame.y - 1
        text = fit(say("{a} {b}", "{a} {b}", a=action.verb, b=names), plan.frame.w - box.w - 10)
        yield body_text("kubelet/verb", box.w + 10, box.level, text, fill="text:orange")
    else:
        # The arrow can reach only the first container. Any other one is named below it.
        is_first = action.containers == tuple(plan.containers)[:1]
        ends = box.x + box.w, box.level, (first.x - 3) if is_first else plan.frame.x - 1, box.level
        middle = (box.x + box.w + plan.frame.x) / 2
        yield Label("kubelet/verb", middle, box.level - 13, action.verb, fill="text:orange")
        if names and not is_first:
            room = plan.frame.x - box.w - 6
            several = [Words("several", "多个容器")] if len(action.containers) > 1 else []
            target = choose_text([as_bilingual(names), *several], room)
            yield Label("kubelet/target", middle, box.level + 14, target, fill="text:orange")
    yield Line("kubelet/arrow", *ends, stroke="orange", width=2.5, arrow=True, layer=3)


def describe_link(node: Frozen) -> Words:
    """Say whether the node can reach the control plane."""
    if node.is_lost:
        return Words("disconnected and NotReady", "已断网，状态是 NotReady")
    if node.is_cut:
        return Words("disconnected, but still Ready", "已断网，但状态仍是 Ready")
    return Words("connected and Ready", "网络正常，状态是 Ready")


def read_gauge(name: str, frame: Frozen, step_us: int) -> tuple[Amount, int]:
    """Return how much of the node's memory or disk is in use, and the capacity."""
    node = frame.node
    if name == "disk":
        return Amount(step_us, node.disk_used, node.disk_growth), node.disk
    containers = (container for pod in frame.pods.values() for container in pod.containers.values())
    return Amount.of(step_us, *containers), node.memory


def draw_gauges(layout: Layout, frame: Frozen, clock: Clock) -> Iterator[Shape]:
    """Draw the rows about the node."""
    for number, name in enumerate(layout.gauges):
        y = (number + 0.5) * NODE_ROW - 1
        prefix = "node/link" if name == "link" else f"usage/{name}"
        yield bold_text(f"{prefix}/name", 0, y, GAUGE_NAMES[name])
        line = Box(max(layout.margin, 108), y, layout.form.width - max(layout.margin, 108) - 1, 0)
        if name == "link":
            ink = "text:vermillion" if frame.node.is_cut else "muted"
            yield body_text(f"{prefix}/text", line.x, y, describe_link(frame.node), fill=ink)
        else:
            yield from _draw_gauge(prefix, name, frame, line, clock)


def _draw_gauge(prefix: str, name: str, frame: Frozen, line: Box, clock: Clock) -> Iterator[Shape]:
    amount, capacity = read_gauge(name, frame, clock.step_us)
    width = round(line.w * 0.28)
    filled = amount.measure_bar(capacity, width)
    yield Rect(f"{prefix}/all", line.x, line.y - 5, width, 10, r=2, fill="tint:grey")
    yield Rect(f"{prefix}/used", line.x, line.y - 5, filled, 10, r=2, fill="purple")
    form = Words(f"{{}} of {mebibytes(capacity)}", f"{{}} / {mebibytes(capacity)}")
    forms = [form]
    if name == "memory" and frame.node.least:
        x = round(line.x + width * max(1 - frame.node.least / capacity, 0), 1)
        yield Line(f"{prefix}/threshold", x, line.y - 8, x, line.y + 8, stroke="vermillion")
        threshold = mebibytes(max(capacity - frame.node.least, 0))
        templates = "{a}, eviction above {b}", "{a}，超过 {b} 就驱逐"
        forms.insert(0, say(*templates, a=form, b=threshold))
    if condition := next((c for c in frame.node.pressure if c.lower().startswith(name)), ""):
        forms.insert(0, say("{a}: {b}", "{a}：{b}", a=forms[0], b=condition))
    text = choose_text([amount.write(choice) for choice in forms], line.w - width - 8)
    yield body_text(f"{prefix}/text", line.x + width + 8, line.y, text)
