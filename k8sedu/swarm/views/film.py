"""The film of a Swarm run: the common picture of a schedule, with the managers below the queue.

Classic Swarm has one manager. An eye on a host shows that the manager knows the host, and a small
box shows the number of stopped containers. Swarm mode has several managers: the leader has a crown,
a stopped one a cross, and a note appears if there is no majority.

`frame.more` is the part of a frame that is specific to Swarm.

Left out: Raft's messages between the managers; `k8sedu.raft` draws them.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, Literal

from k8sedu.language import Words, plural
from k8sedu.raft.views.words import term_role
from k8sedu.stage.animation.document import Document, Jump, Legend, Mark
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.signatures import DOCUMENT_FIELDS, whole_animation
from k8sedu.swarm.views.captions import caption
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.film import schedule_film
from k8sedu.workload.views.overlay import FOOTER_Y, add_overlay, draw_machine_note, expect_run_of
from k8sedu.workload.views.scene import (
    FONT_SIZE,
    MAX_MACHINES,
    QUEUE_WIDTH,
    label_machines,
    machine_boxes,
)


@whole_animation
@takes(unlisted=DOCUMENT_FIELDS)
def film(
    trace: Trace,
    *,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a Swarm run as a film. `more` is passed to the document.

    Raises:
        ScheduleError: the trace is not a Swarm run, or it has no frames.
    """
    expect_run_of(trace, "swarm", made_by="swarm.simulate or swarm.simulate_services")
    schedule = schedule_film(
        trace, title=title_of(trace), language=language, theme=theme, say=caption, **more
    )
    marks = (*schedule.marks, *_build_marks(trace))
    jumps = (*schedule.jumps, *_build_jumps(schedule))
    with_managers = add_overlay(
        schedule,
        trace,
        lambda frame: (
            _draw_swarm_mode(frame) if frame.more.mode == "swarm" else _draw_classic_swarm(frame)
        ),
    )
    return replace(with_managers, marks=marks, jumps=jumps, legend=(*schedule.legend, *LEGEND))


def title_of(trace: Trace) -> Words:
    """Return the title of the film: swarm mode, or classic Swarm with its strategy."""
    if trace.parameters.mode == "swarm":
        return Words(
            "Swarm mode: managers maintain the desired state", "Swarm 模式：管理者维持期望状态"
        )
    strategy = trace.parameters.strategy
    return Words(f"Classic Swarm, strategy {strategy}", f"经典 Swarm，策略 {strategy}")


# -- swarm mode ------------------------------------------------------------------------------------


def _draw_swarm_mode(frame: Frozen) -> Iterator[Shape]:
    yield bold_text(
        "managers/title", 8, FOOTER_Y - 14, Words("managers", "管理者（manager）"), size=FONT_SIZE
    )
    managers = list(frame.more.managers.items())
    pitch = QUEUE_WIDTH / max(len(managers), 1)
    for number, (name, manager) in enumerate(managers):
        x = 8 + pitch * (number + 0.5)
        radius = min(20.0, pitch / 2 - 3)
        yield from _draw_manager(
            name, manager, x, FOOTER_Y + 38, radius, is_leader=name == frame.more.leader
        )
    leader = frame.more.leader
    if not frame.more.quorum:
        text = Words("no majority: no new decisions", "没有多数派：不再有新决定")
        role = "ink"
    elif not leader:
        text = Words("no leader yet", "尚无领导者")
        role = "muted"
    else:
        text = Words(f"{leader} leads", f"{leader} 领导")
        role = "muted"
    yield body_text("managers/state", 8, FOOTER_Y + 80, text, size=FONT_SIZE, fill=role)
    yield from _draw_node_notes(frame)


def _draw_manager(
    name: str, manager: Frozen, x: float, y: float, r: float, *, is_leader: bool
) -> Iterator[Shape]:
    _, _, number = name.rpartition("-")  # "manager-2" is labeled "2"
    role = term_role(manager.term)
    details = (
        (Words("role", "角色"), manager.role or "–"),
        (Words("term", "任期"), str(manager.term)),
    )
    fill_while_up = role if is_leader else "paper"
    label = Words(f"manager {name}", f"管理者 {name}")
    yield Circle(
        f"manager/{name}",
        x,
        y,
        r,
        fill=fill_while_up if manager.up else "card",
        stroke=role if manager.up else "grey",
        width=2.5,
        dashed=not manager.up,
        label=label,
        details=details,
    )
    if not manager.up:
        yield Icon(f"manager/{name}/cross", x, y, "cross", size=18, fill="muted", layer=2)
        return
    yield Label(
        f"manager/{name}/name",
        x,
        y,
        number,
        size=FONT_SIZE,
        weight=600,
        fill=f"on:{role}" if is_leader else "ink",
        layer=2,
    )
    if is_leader:
        yield Icon(f"manager/{name}/crown", x, y - r - 8, "crown", size=15, fill="orange", layer=2)


def _draw_node_notes(frame: Frozen) -> Iterator[Shape]:
    """Yield a note on each node that is drained or paused, and on each running node that the
    managers consider down or whose state they do not know.
    """
    for name, box in machine_boxes(list(frame.machines)[:MAX_MACHINES]).items():
        node = frame.more.nodes.get(name)
        if node is None:
            continue
        note = NODE_NOTES.get(node.availability)
        if note is None and frame.machines[name].up:
            note = NODE_NOTES.get(node.status)
        if note is not None:
            yield from draw_machine_note(f"node/{name}/state", box, note, "orange")


NODE_NOTES = {
    "drain": Words("drained", "已腾空"),
    "pause": Words("paused", "已暂停"),
    "unknown": Words("unknown", "状态未知"),
    "down": Words("considered down", "被认为失效"),
}


# -- classic ---------------------------------------------------------------------------------------


def _draw_classic_swarm(frame: Frozen) -> Iterator[Shape]:
    swarm = frame.more
    title = Words("manager", "管理者（manager）")
    yield bold_text("managers/title", 8, FOOTER_Y - 14, title, size=FONT_SIZE)
    fill, stroke = ("tint:blue", "blue") if swarm.manager else ("card", "grey")
    box = Rect("manager", 8, FOOTER_Y, QUEUE_WIDTH, 48, r=8, fill=fill, stroke=stroke, width=2)
    if not swarm.manager:
        yield replace(box, dashed=True)
        x = 8 + QUEUE_WIDTH / 2
        y = FOOTER_Y + 24
        yield Icon("manager/cross", x, y, "cross", size=20, fill="muted", layer=2)
        note = Words("running tasks continue", "运行中的照常运行")
        yield body_text("managers/state", 8, FOOTER_Y + 66, note, size=FONT_SIZE)
    else:
        known_count = len(swarm.known)
        host_count = len(frame.machines)
        hosts_text = Words(
            f"knows {known_count} of {plural(host_count, 'host')}",
            f"已知 {known_count}/{host_count} 台主机",
        )
        rows = TextRow("strategy", swarm.strategy, 15, weight=600), TextRow("known", hosts_text, 34)
        yield from named_box(box, *rows, size=FONT_SIZE)
    for name, machine in machine_boxes(list(frame.machines)[:MAX_MACHINES]).items():
        yield from _draw_host_notes(name, machine, frame)


def _draw_host_notes(name: str, box: Box, frame: Frozen) -> Iterator[Shape]:
    """Yield an eye for a host that the manager knows, crossed out if it considers the host
    unhealthy, and the number of stopped containers.
    """
    host_record = frame.more.known.get(name)
    if host_record is not None:
        x = box.x + 28 + text_width(label_machines(tuple(frame.machines))[name], FONT_SIZE)
        yield Icon(
            f"host/{name}/eye",
            x,
            box.y + 16,
            "eye",
            size=15,
            fill="blue" if host_record.healthy else "vermillion",
            layer=3,
        )
        if not host_record.healthy:
            yield Line(
                f"host/{name}/struck",
                x - 8,
                box.y + 23,
                x + 8,
                box.y + 9,
                stroke="vermillion",
                width=2,
                layer=4,
            )
    stopped = frame.more.stopped.get(name, 0)
    if stopped:
        text = Words(f"{stopped} stopped", f"{stopped} 个已停止")
        yield from draw_machine_note(f"host/{name}/stopped", box, text, "grey")


# -- the scrubber ----------------------------------------------------------------------------------


def _build_marks(trace: Trace) -> tuple[Mark, ...]:
    icons = {
        "manager_down": ("cross", Words("manager fails", "管理者失效")),
        "manager_up": ("restart", Words("manager is back", "管理者恢复")),
        "become_leader": ("crown", Words("a leader is elected", "选出领导者")),
        "update_status": ("flag", Words("update", "更新")),
    }
    return tuple(Mark(step.time_us, *icons[step.kind]) for step in trace if step.kind in icons)


def _build_jumps(schedule: Document) -> tuple[Jump, ...]:
    kinds = ("manager_down", "manager_up", "become_leader", "leader_lost", "refresh", "engine_lost")
    steps = tuple(n for n, frame in enumerate(schedule.frames) if frame.kind in kinds)
    return (Jump(Words("manager event", "管理者事件"), steps),) if steps else ()


LEGEND = (
    Legend(Words("the leading manager", "管理者中的领导者"), icon="crown", role="orange"),
    Legend(
        Words("classic: the manager knows this host", "经典 Swarm：管理者知道这台主机"),
        icon="eye",
        role="blue",
    ),
)
