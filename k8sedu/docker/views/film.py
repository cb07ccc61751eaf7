"""A run of a Docker host as a film: components keep their positions, and packets move from hop to
hop.
"""

from functools import partial
from typing import Any, Literal

from k8sedu.docker.views.captions import caption
from k8sedu.docker.views.layout import choose_layout
from k8sedu.docker.views.lecture import choose_host_steps, host_lecture
from k8sedu.docker.views.moments import list_moments
from k8sedu.docker.views.scene import PARTS, count_slots, draw_host
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Legend, Mark
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Staging
from k8sedu.stage.signatures import DOCUMENT_FIELDS, whole_animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes

STEP_US = 1_000_000
_ICONS = {
    "conflict": ("alert", Words("conflict", "冲突")),
    "crash": ("cross", Words("crash", "崩溃")),
    "host_down": ("cross", Words("host fails", "宿主机失效")),
    "host_up": ("restart", Words("host is back", "宿主机恢复")),
    "start": ("restart", Words("starts again", "重新启动")),
}
"""Kind of step → the icon and the label of its mark on the timeline."""


class PortsError(K8sEduError, ValueError):
    """Raised for a trace that is not a Docker run or has no frames."""


@whole_animation
@takes(unlisted=DOCUMENT_FIELDS)
def film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a run as a film. `more` is passed to the document.

    Raises:
        PortsError: the trace is not a Docker run, or it has no frames.
    """
    steps = require_docker_steps(trace)
    moments = list_moments(steps, trace.parameters.get("client", ""))
    key_steps = {point.place for point in choose_host_steps(steps, caption)}
    rows = max(count_slots(moment.lines) for moment in moments)
    containers = max(count_slots(moment.places) for moment in moments)

    def draw(form: Form, index: int) -> Frame:
        step = steps[index]
        layout = choose_layout(form, rows=rows, containers=containers)
        scene = draw_host(moments[index], layout, caption(step))
        is_key = index in key_steps
        return Frame(step.time_us, step.kind, step.actor, scene, step.index + 1, is_key)

    def redraw(staging: Staging, index: int) -> Frame:
        return draw(staging.form, index)

    def build_frames(form: Form) -> FramesOnDemand:
        return FramesOnDemand([step.time_us for step in steps], partial(draw, form), redraw)

    name = title or Words("One host, many ports", "一机多端口")
    more.setdefault("lecture", host_lecture(steps, caption, name, moments))
    more.setdefault("phone", build_frames(PHONE))
    more.setdefault("parts", PARTS)
    return Document(
        title=name,
        frames=build_frames(PAGE),
        marks=_build_marks(trace),
        jumps=_build_jumps(trace),
        legend=LEGEND,
        pace="step",
        end_us=trace[-1].time_us + STEP_US,
        language=language,
        theme=theme,
        **more,
    )


def require_docker_steps(trace: Trace) -> tuple[Step, ...]:
    """Return the steps of a Docker run that can be drawn.

    Raises:
        PortsError: the trace is not a Docker run, or it has no frames.
    """
    if trace.system != "docker" or not len(trace) or trace[0].frame is None:
        raise PortsError(
            f"got a trace of {trace.system!r}, expected a trace from docker.simulate with frames"
        )
    return tuple(trace)


def _build_marks(trace: Trace) -> tuple[Mark, ...]:
    return tuple(Mark(step.time_us, *_ICONS[step.kind]) for step in trace if step.kind in _ICONS)


def _build_jumps(trace: Trace) -> tuple[Jump, ...]:
    labels = {"packet": Words("packet", "数据包"), "conflict": Words("conflict", "冲突")}
    jumps = {kind: tuple(step.index for step in trace.where(kind)) for kind in labels}
    return tuple(Jump(labels[kind], steps) for kind, steps in jumps.items() if steps)


LEGEND = (
    Legend(Words("the way of a packet", "数据包的路径"), icon="arrow", role="orange"),
    Legend(Words("the way of its reply", "响应的路径"), icon="arrow", role="green"),
    Legend(Words("refused or lost", "被拒绝或丢失"), icon="cross", role="vermillion", hollow=True),
    Legend(
        Words(
            "the packet's addresses there; rewritten ones are bold",
            "数据包在此处的地址；被改写的用粗体显示",
        ),
        letter="1",
    ),
)
