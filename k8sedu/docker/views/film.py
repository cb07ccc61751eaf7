"""A run of a Docker host as a film: components keep their positions, and packets move from hop to
hop.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Literal

from k8sedu.docker.views.captions import caption
from k8sedu.docker.views.lecture import choose_host_steps, host_lecture
from k8sedu.docker.views.scene import host_scene, label_containers, row_key
from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Jump, Legend, Mark
from k8sedu.stage.signatures import DOCUMENT_FIELDS, whole_animation
from k8sedu.stage.widgets.player import player_of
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
    frames = []
    container_slots: dict[str, int] = {}
    table_slots: dict[str, int] = {}
    labels = label_containers(steps)
    key_steps = {point.place for point in choose_host_steps(steps, caption)}
    for index, step in enumerate(steps):
        frame = step.expect_frame()
        container_slots = assign_stable_slots(container_slots, frame.containers)
        table_slots = assign_stable_slots(table_slots, (row_key(row) for row in frame.rows))
        number = str(step.detail["packet"]) if "packet" in step.detail else None
        scene = host_scene(
            frame, container_slots, table_slots, caption=caption(step), packet=number, labels=labels
        )
        frames.append(
            Frame(
                step.time_us,
                step.kind,
                step.actor,
                scene,
                reached=step.index + 1,
                is_key=index in key_steps,
            )
        )
    name = title or Words("One host, many ports", "一机多端口")
    more.setdefault("lecture", host_lecture(steps, caption, name))
    return Document(
        title=name,
        frames=tuple(frames),
        marks=_build_marks(trace),
        jumps=_build_jumps(trace),
        legend=LEGEND,
        pace="step",
        end_us=trace[-1].time_us + STEP_US,
        language=language,
        theme=theme,
        **more,
    )


play = player_of(film, "play")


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


def assign_stable_slots(before: dict[str, int], names: Iterable[str]) -> dict[str, int]:
    """Map each name to a position. Existing names keep their positions, and each new name gets the
    lowest free position.

    >>> assign_stable_slots({"a": 0, "b": 1}, ["b", "c", "d"])
    {'b': 1, 'c': 0, 'd': 2}
    """
    all_names = tuple(names)
    slots = {name: before[name] for name in all_names if name in before}
    for name in all_names:
        if name not in slots:
            occupied = set(slots.values())
            slots[name] = next(slot for slot in range(len(all_names)) if slot not in occupied)
    return slots


def _build_marks(trace: Trace) -> tuple[Mark, ...]:
    return tuple(Mark(step.time_us, *_ICONS[step.kind]) for step in trace if step.kind in _ICONS)


def _build_jumps(trace: Trace) -> tuple[Jump, ...]:
    labels = {"packet": Words("packet", "数据包"), "conflict": Words("conflict", "冲突")}
    jumps = {kind: tuple(step.index for step in trace.where(kind)) for kind in labels}
    return tuple(Jump(labels[kind], steps) for kind, steps in jumps.items() if steps)


LEGEND = (
    Legend(Words("packet in transit", "途中的数据包"), letter="?", role="blue"),
    Legend(Words("a reply", "回应"), icon="plus", role="green", hollow=True),
    Legend(Words("refused or lost", "被拒绝或丢失"), icon="cross", role="vermillion", hollow=True),
    Legend(
        Words("address rewritten at this hop", "在这里被改写的地址"),
        icon="swap",
        role="orange",
    ),
)
