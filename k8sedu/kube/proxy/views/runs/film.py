"""The film of a Service over time: Pods fail and are replaced, the EndpointSlice changes, and the
nodes are notified one by one.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import pairwise
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.kube.customers.records import REPORT, read_reports
from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.packet import socket_of
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.runs.captions import caption, describe_state, is_shutdown
from k8sedu.kube.proxy.views.runs.lines import list_lines, needs_own_caption
from k8sedu.kube.proxy.views.runs.routing import Moment, cut_moments, moments
from k8sedu.kube.proxy.views.runs.slides import choose_story, slides
from k8sedu.kube.proxy.views.runs.stale_rules import windows
from k8sedu.kube.proxy.views.service.layout import choose_paper
from k8sedu.kube.proxy.views.service.parts import PARTS, PARTS_WITH_DIRECT
from k8sedu.kube.proxy.views.service.scene import PodMenu, routing_scene
from k8sedu.kube.proxy.views.service.words import name_failures
from k8sedu.language import Words, join_with_and
from k8sedu.sim.kinds import fill_caption
from k8sedu.stage.animation.document import (
    Band,
    Document,
    Frame,
    FramesOnDemand,
    Jump,
    Mark,
)
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.animation.story import Point
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Staging
from k8sedu.stage.signatures import DOCUMENT_FIELDS, animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.view_options import takes

if TYPE_CHECKING:
    import pandas as pd


@animation
@takes("node", "only", "direct", unlisted=DOCUMENT_FIELDS)
def film(
    trace: Trace,
    *,
    node: str | None = None,
    only: str | None = None,
    direct: str | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a run as an animation: connections pass the rules on a client's node and reach Pods.

    Args:
        trace: a run of `kube.proxy.simulate`.
        node: the node whose client and rules are drawn; by default, the one that lost the most
            connections. A row below it summarizes the other nodes.
        only: the same as `node`, under the name that all runs use.
        direct: a Pod whose own address the client also connects to, as it would without a Service.
            That connection is the part "direct".
        start_ms: where the animation begins.
        end_ms: where it ends.
        language: "en" or "zh"; by default, the chosen one.
        theme: the color theme.
        more: additional arguments of `Document`. A Pod has the one of `menus` that its state names.

    Raises:
        WalkError: the trace is not a run of `kube.proxy.simulate`, has no frames, or has no such
            node or Pod.
    """
    timeline = cut_moments(moments(trace, node or only), start_ms=start_ms, end_ms=end_ms)
    story = choose_story(timeline, trace)
    pods = map_addresses_to_pods(trace)
    if direct is not None and direct not in pods.values():
        raise WalkError(f"direct is {short(direct)}, expected one of {', '.join(pods.values())}")
    menu = attrgetter("state") if "menus" in more else None
    mode = trace.parameters.mode
    more.setdefault("title", Words(f"Service routing: {mode}", f"Service 路由：{mode}"))
    more.setdefault("lecture", slides(timeline, more["title"], story))
    build_frames = partial(_build_frames, trace, timeline, story, menu=menu, direct=direct)
    more.setdefault("phone", build_frames(PHONE))
    more.setdefault("parts", PARTS_WITH_DIRECT if direct else PARTS)
    more.setdefault("spotlight", False)
    more.setdefault("key_steps", frozenset(point.place for point in story))
    steps = tuple(moment.step for moment in timeline)
    document = Document(
        frames=build_frames(PAGE),
        bands=tuple(_iter_stale_bands(trace)),
        marks=_build_marks(trace),
        jumps=_build_jumps(steps),
        pace="time",
        slowdown=4,
        end_us=trace[-1].time_us,
        language=language,
        theme=theme,
        **more,
    )
    return cut_film(document, start_ms=start_ms, end_ms=end_ms)


def _build_frames(
    trace: Trace,
    timeline: Sequence[Moment],
    story: Sequence[Point],
    form: Form,
    *,
    menu: PodMenu | None,
    direct: str | None,
) -> FramesOnDemand:
    pods = map_addresses_to_pods(trace)
    key_points = {point.place: point for point in story}

    def draw(paper: Form, index: int) -> Frame:
        step, routing = timeline[index]
        if step.kind == "end":
            text = key_points[index].caption
        elif step.kind == "begin" or is_routine(step):
            text = describe_state(trace, trace[step.index], routing, step.time_us)
        else:
            text = caption(step, pods, trace)
        scene = routing_scene(
            routing, paper, caption=text, pod_menu=menu, rule_menu=None, direct=direct
        )
        return Frame(step.time_us, step.kind, step.actor, scene, is_key=index in key_points)

    def redraw(staging: Staging, index: int) -> Frame:
        return draw(choose_paper(staging), index)

    return FramesOnDemand([moment.step.time_us for moment in timeline], partial(draw, form), redraw)


def is_routine(step: Step) -> bool:
    """Return whether a step is a request that was answered at the first attempt, or a report
    without a failed attempt of a customer.
    """
    if step.kind == REPORT:
        return not read_reports(step)[0].failures
    return step.kind == "request" and not _is_lost(step) and step.detail.tries == 1


def map_addresses_to_pods(trace: Trace) -> dict[str, str]:
    """Return address → its current or former Pod."""
    return {
        pod.ip: name
        for step in (*trace[:1], *trace.where("start"))
        if step.frame is not None
        for name, pod in frame_of(step).pods.items()
    }


def _iter_stale_bands(trace: Trace) -> Iterator[Band]:
    """Yield the time spans during which any node's rules contained a dead Pod."""
    spans = sorted((window.from_us, window.until_us) for window in windows(trace))
    merged: list[tuple[int, int]] = []
    for start, end in spans:
        overlaps_previous = merged and start <= merged[-1][1]
        if overlaps_previous:
            previous_start, previous_end = merged.pop()
            merged.append((previous_start, max(end, previous_end)))
        else:
            merged.append((start, end))
    for start, end in merged:
        yield Band(start, end, Words("stale", "过时"), "vermillion")


def _build_marks(trace: Trace) -> tuple[Mark, ...]:
    marks = []
    for step in trace:
        if step.kind == "connection_broken":
            marks.append(Mark(step.time_us, "alert", Words("a connection breaks", "连接中断")))
        elif (kind := FAULTS.index_by_step().get(step.kind)) and not is_shutdown(step):
            label = fill_caption(kind.caption, step.actor, step.detail)
            marks.append(Mark(step.time_us, kind.icon, label))
    for line in list_lines(trace):
        if needs_own_caption(trace, line):
            kind = FAULTS[line.kind]
            label = fill_caption(kind.caption, join_with_and(line.targets), line.arguments)
            marks.append(Mark(line.time_us, kind.icon, label))
    loss_times_us = [step.time_us for step in trace if _is_lost(step)]
    # A series of losses has one mark, at its start. A pause of a tenth of the run ends a series.
    label = Words("connections are lost", "连接丢失")
    if _has_refusals(trace.steps):
        label = Words("connections fail", "连接失败")
    loss_marks = [
        Mark(time_us, "alert", label)
        for previous_us, time_us in pairwise([-trace.duration_us, *loss_times_us])
        if time_us - previous_us > trace.duration_us // 10
    ]
    return tuple(sorted((*marks, *loss_marks), key=lambda mark: mark.time_us))


def _is_lost(step: Step) -> bool:
    return step.kind == "request" and step.detail.outcome != "answered"


def _has_refusals(steps: tuple[Step, ...]) -> bool:
    return any(_is_lost(step) and step.detail.outcome != "lost" for step in steps)


def _build_jumps(steps: tuple[Step, ...]) -> tuple[Jump, ...]:
    change_kinds = {*FAULTS.index_by_step(), "gone", "endpoints_changed"}
    changes = tuple(index for index, step in enumerate(steps) if step.kind in change_kinds)
    syncs = tuple(index for index, step in enumerate(steps) if step.kind == "synced")
    losses = tuple(index for index, step in enumerate(steps) if _is_lost(step))
    targets = {
        Words("change", "变化"): changes,
        Words("sync", "同步"): syncs,
        name_failures(has_refusals=_has_refusals(steps)): losses,
    }
    return tuple(Jump(label, indices) for label, indices in targets.items() if indices)


def table(trace: Trace) -> "pd.DataFrame":
    """Return a run as a table with one row per step.

    `endpoint` is the Pod of a request, and `says` is the caption in the chosen language.
    """
    import pandas as pd  # imported here, because a live page has no pandas

    pods = map_addresses_to_pods(trace)
    rows = []
    for step in trace:
        endpoint = str(step.detail.get("endpoint", ""))
        pod = pods.get(socket_of(endpoint)[0], endpoint) if endpoint else ""
        outcome = step.detail.get("outcome", "")
        plain_caption = caption(step, pods, trace).in_().replace("**", "")
        rows.append((step.time_us / 1_000, step.kind, step.actor, pod, outcome, plain_caption))
    return pd.DataFrame(rows, columns=["time_ms", "kind", "actor", "endpoint", "outcome", "says"])
