"""Draw a container: its name, its state, its own files, and its memory against its limit."""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.picture.layout import LINE, PodPlan
from k8sedu.kube.kubelet.views.picture.states import (
    STATES,
    Amount,
    describe_state,
    read_condition,
    read_state,
)
from k8sedu.kube.kubelet.views.picture.texts import choose_text, measure_text
from k8sedu.kube.kubelet.views.reasons import count_restarts
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Text
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

INSET = 8.0
KINDS = {"init": Words("init", "init"), "sidecar": Words("sidecar", "边车")}


class Clock(NamedTuple):
    """The time of a moment, and that of the step whose amounts its frame has."""

    time_us: int
    step_us: int


def draw_container(
    plan: PodPlan,
    name: str,
    container: Frozen,
    clock: Clock,
    *,
    is_target: bool,
    evicted_at: int = 0,
) -> Group:
    """Draw a container. It has an orange outline if it `is_target` of the kubelet's action.
    `evicted_at` is its memory usage, if that has made the kubelet evict its Pod.
    """
    box = plan.containers[name]
    prefix = f"container/{plan.name}/{name}"
    state = STATES[read_state(container)]
    fill, stroke, ink = state.paint
    shapes: list[Shape] = [
        Rect(f"{prefix}/box", *box, r=7, fill=fill, stroke=stroke, width=1, dashed=state.is_dashed)
    ]
    if is_target:
        halo = Box(box.x - 1, box.y - 1, box.w + 2, box.h + 2)
        shapes.append(Rect(f"{prefix}/halo", *halo, r=8, stroke="orange", width=2.5))
    line = Box(box.x + INSET, box.y + 4 + LINE / 2, box.w - 2 * INSET, LINE)
    shapes += _draw_name(prefix, plan, container, line, ink)
    line = line._replace(y=line.y + LINE)
    shapes += _draw_state(prefix, container, line, clock.time_us, ink)
    for part, text in _list_extra_lines(plan, container):
        line = line._replace(y=line.y + LINE)
        if text is not None:
            shapes.append(body_text(f"{prefix}/{part}", line.x, line.y, text, fill=ink))
    line = line._replace(y=line.y + LINE)
    if plan.has_memory and evicted_at and not container.memory:
        text = choose_text(describe_eviction(evicted_at, container.request), line.w)
        shapes.append(
            bold_text(f"{prefix}/memory/evicted", *line[:2], text, fill="text:vermillion")
        )
    elif plan.has_memory:
        shapes += _draw_memory(prefix, container, line, clock, ink)
    label = say("container {n}", "容器 {n}", n=name)
    details = tuple(_list_details(container))
    return Group(prefix, 0, 0, tuple(shapes), layer=2, label=label, details=details)


def _draw_name(
    prefix: str, plan: PodPlan, container: Frozen, line: Box, ink: str
) -> Iterator[Shape]:
    """Draw the name and the kind, and the number of restarts on the right."""
    name = prefix.rpartition("/")[2]
    kind = KINDS.get(container.kind)
    room = line.w - (widest(kind) + 6 if kind else 0)
    label = label_names(plan.containers, room - 30, weight=600)[name]
    name_width = widest(label, weight=600)
    tooltip = name if label != name else None
    yield bold_text(f"{prefix}/name", line.x, line.y, label, fill=ink, label=tooltip)
    if kind:
        yield body_text(f"{prefix}/kind", line.x + name_width + 6, line.y, kind, fill=ink)
    if not container.restarts:
        return
    right = line.x + line.w
    restarts = count_restarts(container.restarts)
    if widest(restarts) > room - name_width - 6:
        restarts = as_bilingual(str(container.restarts))
        x = right - widest(restarts) - 8
        yield Icon(f"{prefix}/restarts/icon", x, line.y, "restart", size=12, fill=ink)
    yield body_right(f"{prefix}/restarts", right, line.y, restarts, fill=ink)


def _draw_state(
    prefix: str, container: Frozen, line: Box, time_us: int, ink: str
) -> Iterator[Shape]:
    is_hung = read_condition(container, time_us) == "hung"
    state = read_state(container)
    indent = 17 if is_hung or state == "ready" else 0
    text = choose_text(describe_state(container, time_us), line.w - indent)
    if is_hung:  # it has its own ground, because the kubelet may still count the container as ready
        ground = Box(line.x - 3, line.y - LINE / 2, measure_text(text) + indent + 7, LINE)
        yield Rect(
            f"{prefix}/hung", *ground, r=4, fill="wash:vermillion", stroke="vermillion", width=1
        )
        ink = "text:vermillion"
    if indent:
        icon = "alert" if is_hung else "check"
        yield Icon(f"{prefix}/sign", line.x + 6, line.y, icon, size=12, fill=ink)
    yield body_text(f"{prefix}/state", line.x + indent, line.y, text, fill=ink)


def _list_extra_lines(plan: PodPlan, container: Frozen) -> Iterator[tuple[str, Text | None]]:
    width = next(iter(plan.containers.values())).w - 2 * INSET
    if plan.has_mount_line:
        text = say("mounts {n}", "挂载 {n}", n=", ".join(dict.fromkeys(container.mounts)))
        yield "mounts", fit(text, width) if container.mounts else None
    if plan.has_files:
        files = container.get("files", ())
        names = ", ".join(path.rpartition("/")[2] for path in files)
        forms = "own files: {n}", "自己的文件：{n}"
        texts = [say(*forms, n=", ".join(files)), say(*forms, n=names), as_bilingual(names)]
        yield "files", choose_text(texts, width) if files else None


def describe_memory(container: Frozen) -> list[Words]:
    """Return the forms of a text about a container's memory, with `{}` for the mebibytes."""
    used = Words("uses {}Mi", "内存 {}Mi")
    limit = Words("no limit", "没有限制")
    shortest = as_bilingual("{}Mi")
    if container.limit:
        limit = say("limit {n}", "限制 {n}", n=mebibytes(container.limit))
        shortest = say("{{}} of {n}", "{{}} / {n}", n=mebibytes(container.limit))
    request = describe_request(container.request)
    return [join_with_commas((used, request, limit)), join_with_commas((used, limit)), shortest]


def describe_request(amount: int) -> Words:
    """Return a memory request in words."""
    if not amount:
        return Words("no request", "没有请求")
    return say("request {n}", "请求 {n}", n=mebibytes(amount))


def describe_eviction(used: int, request: int) -> list[Words]:
    """Return the texts for the memory of an evicted container, from the longest to the shortest."""
    usage = say("used {n}", "用了 {n}", n=mebibytes(used))
    evicted = say("evicted while using {n}", "被驱逐时用了 {n}", n=mebibytes(used))
    requested = describe_request(request)
    return [join_with_commas((evicted, requested)), join_with_commas((usage, requested)), usage]


def _draw_memory(
    prefix: str, container: Frozen, line: Box, clock: Clock, ink: str
) -> Iterator[Shape]:
    amount = Amount.of(clock.step_us, container)
    if not amount.used and not amount.growth:
        return
    text = choose_text([amount.write(form) for form in describe_memory(container)], line.w)
    yield body_text(f"{prefix}/memory/text", line.x, line.y, text, fill=ink)
    if container.limit:
        y = line.y + LINE / 2 + 1
        filled = amount.measure_bar(container.limit, line.w)
        yield Rect(f"{prefix}/memory/limit", line.x, y, line.w, 5, r=2, fill="paper")
        yield Rect(f"{prefix}/memory/used", line.x, y, filled, 5, r=2, fill="purple")


def _list_details(container: Frozen) -> Iterator[Detail]:
    yield Words("image", "镜像"), container.image
    if policy := container.get("policy"):
        yield "restartPolicy", policy
    if ports := container.get("ports"):
        yield Words("ports", "端口"), ", ".join(map(str, ports))
    yield from zip(container.mounts, container.get("paths", ()), strict=False)
    if container.request:
        yield Words("memory request", "内存请求"), mebibytes(container.request)
    if container.limit:
        yield Words("memory limit", "内存限制"), mebibytes(container.limit)
