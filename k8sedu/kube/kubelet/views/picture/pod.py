"""Draw the open Pod in full, and each other Pod as one line."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.kube.kubelet.views.picture.containers import Clock, describe_request, draw_container
from k8sedu.kube.kubelet.views.picture.layout import (
    HEADER,
    LINE,
    PADDING,
    POD_LINE,
    Layout,
    PodPlan,
)
from k8sedu.kube.kubelet.views.picture.states import (
    Amount,
    describe_readiness,
    read_condition,
    read_evicted_usage,
)
from k8sedu.kube.kubelet.views.picture.texts import choose_text, measure_text
from k8sedu.kube.kubelet.views.picture.volumes import draw_network, draw_volumes
from k8sedu.kube.kubelet.views.reasons import count_restarts
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Text
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen

DELETED = NODE_LOOKS["deleted"].words
WORD_WIDTH = 32.0
"""The room for the word "Pod" before a name."""


class Action(NamedTuple):
    """What the kubelet does in a moment."""

    verb: Words | None = None
    pod: str = ""
    containers: tuple[str, ...] = ()
    """Those that it acts on. The pause container has the name "pause"."""


def draw_open_pod(
    layout: Layout, plan: PodPlan, frame: Frozen, clock: Clock, action: Action
) -> Iterator[Shape]:
    """Draw a Pod with its network, its containers and its volumes."""
    pod = frame.pods.get(plan.name)
    yield _draw_frame(layout, plan.name, frame, plan.frame, clock)
    yield from draw_volumes(plan, frame)
    if pod is None:
        return
    targets = action.containers if action.pod == plan.name else ()
    yield from draw_network(plan, pod, is_target="pause" in targets)
    for name, container in pod.containers.items():
        evicted_at = read_evicted_usage(pod, name)
        yield draw_container(
            plan, name, container, clock, is_target=name in targets, evicted_at=evicted_at
        )


def draw_other_pods(
    layout: Layout, names: list[str], frame: Frozen, clock: Clock
) -> Iterator[Shape]:
    """Draw a line for each of these Pods. If there are too many, the last line counts the rest."""
    count = len(names) if len(names) <= layout.line_count else layout.line_count - 1
    for number, name in enumerate(names[: layout.line_count]):
        y = layout.lines_top + number * POD_LINE + 4
        box = Box(layout.pod_left, y, layout.pod_width, POD_LINE - 4)
        if number < count:
            yield _draw_frame(layout, name, frame, box, clock)
        else:
            pods = [frame.pods[other] for other in names[count:] if other in frame.pods]
            forms = "{n} more Pods, {ready} of them ready", "另外 {n} 个 Pod，其中 {ready} 个就绪"
            text = say(*forms, n=len(pods), ready=sum(pod.is_ready for pod in pods))
            yield muted_text("pod/+/ready", box.x + PADDING, box.level, text)


def _draw_frame(layout: Layout, name: str, frame: Frozen, box: Box, clock: Clock) -> Group:
    """Draw the outline of a Pod with its first line."""
    prefix = f"pod/{name}"
    pod = frame.pods.get(name)
    is_open = box.h > HEADER
    y = box.y + min(box.h, HEADER + 1) / 2
    x = box.x + PADDING
    label = layout.labels[name]
    outline = Rect(
        f"{prefix}/frame",
        *box,
        r=10 if is_open else 7,
        fill="card" if pod else "paper",
        stroke="muted",
        width=1,
        dashed=pod is None,
    )
    shapes: list[Shape] = [
        outline,
        bold_text(f"{prefix}/word", x, y, "Pod"),
        bold_text(f"{prefix}/name", x + WORD_WIDTH, y, label, label=layout.labels.tooltip(name)),
    ]
    x += WORD_WIDTH + widest(label, weight=600) + 10
    line = Box(x, y, box.x + box.w - PADDING - x, LINE)
    if pod is None:
        shapes.append(muted_text(f"{prefix}/gone", x, y, DELETED))
    elif is_open and layout.plans[name].is_narrow:
        shapes += _draw_facts(prefix, _list_facts(layout, pod, clock, is_open=True), line)
        second_line = Box(box.x + PADDING, y + LINE, box.w - 2 * PADDING, LINE)
        text = choose_text(describe_readiness(pod, is_cut=frame.node.is_cut), second_line.w)
        shapes.append(body_text(f"{prefix}/ready", *second_line[:2], text, fill=_choose_ink(pod)))
    else:
        facts = list(_list_facts(layout, pod, clock, is_open=is_open))
        needed = sum(measure_text(text) + 10 for _, text in facts)
        texts = describe_readiness(pod, is_cut=frame.node.is_cut)
        text = choose_text(texts, max(line.w - needed, widest(texts[-1])))
        shapes.append(body_right(f"{prefix}/ready", x + line.w, y, text, fill=_choose_ink(pod)))
        shapes += _draw_facts(prefix, facts, line._replace(w=line.w - measure_text(text) - 6))
    return Group(prefix, 0, 0, tuple(shapes), label=f"Pod {name}")


def _choose_ink(pod: Frozen) -> str:
    if pod.phase == "Succeeded" or pod.is_ending:
        return "muted"
    return "text:green" if pod.is_ready else "text:vermillion"


def _list_facts(
    layout: Layout, pod: Frozen, clock: Clock, *, is_open: bool
) -> Iterator[tuple[str, Text]]:
    """Yield the ids and the texts after a Pod's name, the most important first."""
    containers = pod.containers.values()
    if not is_open and any(read_condition(c, clock.time_us) == "hung" for c in containers):
        yield "hung", Words("hung", "卡死")
    # kubectl shows an evicted Pod as Completed or Error, after the exit code of its container.
    if pod.reason != "Evicted" or pod.status not in {"Completed", "Error"}:
        yield "status", as_bilingual(pod.status)
    if pod.reason and pod.reason != pod.status:
        yield "status/reason", as_bilingual(pod.reason)
    if not is_open and (restarts := sum(container.restarts for container in containers)):
        yield "restarts", count_restarts(restarts)
    if "resources" in layout.parts:
        amount = Amount.of(clock.step_us, *containers)
        if not is_open and (amount.used or amount.growth):
            form = as_bilingual("{}Mi")
            if layout.is_node_short:  # the request decides which Pod is evicted
                request = describe_request(sum(container.request for container in containers))
                form = join_with_commas((form, request))
            yield "memory", amount.write(form)
        if layout.is_node_short:
            yield "qos", as_bilingual(pod.qos)


def _draw_facts(prefix: str, facts: Iterable[tuple[str, Text]], line: Box) -> Iterator[Shape]:
    x = line.x
    for part, text in facts:
        if x + measure_text(text) <= line.x + line.w:
            ink = "text:vermillion" if part == "hung" else "muted"
            yield body_text(f"{prefix}/{part}", x, line.y, text, fill=ink)
            x += measure_text(text) + 10
