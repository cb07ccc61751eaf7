"""A rolling update as a film: one row per slot, one column per version, and the progress of the
update next to them.

A running task is filled with the color of its version. A task that is preparing, ready or starting
has a dashed outline; one that is stopping is pale; a failed one has a cross. So you see at a glance
how many tasks of each version are running.

`frame.more` is the part of a frame that is specific to Swarm. `STATES` ranks the states of a task
in the order of its life, so any state above "running" means that it has ended.

Left out: more than twelve slots; the first twelve are drawn.
"""

from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from k8sedu.errors import choices
from k8sedu.language import Words
from k8sedu.stage.animation.document import Band, Document, Frame, Jump, Legend, Mark
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import bold_right, bold_text, muted_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.stage.signatures import whole_animation
from k8sedu.swarm.mode.task import STATES
from k8sedu.swarm.views import captions
from k8sedu.swarm.views.update_lecture import choose_update_steps, label_nodes, update_lecture
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.film import ScheduleError

WIDTH = 904.0
HEIGHT = 420.0
LEFT = 98.0
TOP = 58.0
ROWS = 12
COLUMNS = 3
PANEL_X = 640.0
LETTERS = 12.0
ROLES = VERSION_COLORS
KINDS = (
    "submit",
    "place",
    "task_state",
    "desired_state",
    "task_running",
    "update_status",
    "fail",
    "finish",
    "machine_down",
    "machine_up",
    "manager_down",
    "manager_up",
    "node_down",
    "become_leader",
    "leader_lost",
    "manager_resigned",
    "order_refused",
    "scale",
    "end",
)
"""The kinds of steps that become frames."""


class Pill(NamedTuple):
    """How a task is drawn: its color, outline and label."""

    task_id: str
    role: str
    text: Words
    is_full: bool
    is_dashed: bool
    icon: str = ""


@whole_animation
@takes("service")
def update_film(
    trace: Trace,
    *,
    service: str = "",
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return the update of a service (by default, the first one) as a film that starts shortly
    before the update.

    Raises:
        ScheduleError: the trace is not a run of swarm mode, has no frames, or does not contain the
            service.
    """
    name = _choose_service(trace, service)
    steps = _select_steps(trace, name)
    versions = sorted(
        {
            task.version
            for step in steps
            if step.frame
            for task in step.frame.more.tasks.values()
            if task.service == name
        }
    )
    frames = tuple(_build_frames(steps, name, versions))
    turning_points = tuple(
        number for number, frame in enumerate(frames) if frame.kind in {"update_status", "fail"}
    )
    title = Words(f"The service {name}: a rolling update", f"服务 {name}：滚动更新")
    failure = Words("a task fails", "任务失败")
    marks = tuple(Mark(step.time_us, "cross", failure) for step in steps if step.kind == "fail")
    jumps = (Jump(Words("turn", "转折"), turning_points),) if turning_points else ()
    return Document(
        title=title,
        frames=frames,
        bands=tuple(_build_status_bands(steps, name)),
        marks=marks,
        jumps=jumps,
        legend=LEGEND,
        pace="step",
        end_us=steps[-1].time_us + 1_000_000,
        language=language,
        theme=theme,
        lecture=update_lecture(steps, name, title),
    )


def update_scene(
    frame: Frozen, service: str, versions: Sequence[int], *, caption: Words | str = ""
) -> Scene:
    """Return the scene of a service at one instant: its slots on the left, its update on the
    right.
    """
    tasks = [
        (task_id, task) for task_id, task in frame.more.tasks.items() if task.service == service
    ]
    shapes = [
        *_draw_column_headings(versions, tasks),
        *_draw_slot_rows(tasks, list(versions)[-COLUMNS:], frame),
        *_draw_panel(frame, service, versions, tasks),
    ]
    return Scene(shapes=tuple(shapes), caption=caption, width=WIDTH, height=HEIGHT, card_width=0)


def _build_frames(steps: list[Step], service: str, versions: Sequence[int]) -> Iterator[Frame]:
    key_positions = {point.place for point in choose_update_steps(steps, service)}
    for position, step in enumerate(steps):
        if step.frame is not None:
            scene = update_scene(step.frame, service, versions, caption=captions.caption(step))
            is_key = position in key_positions
            yield Frame(
                step.time_us, step.kind, step.actor, scene, reached=step.index + 1, is_key=is_key
            )


def _choose_service(trace: Trace, name: str) -> str:
    """Return the service to show: the named one, else the first updated, else the first created."""
    if (
        trace.system != "swarm"
        or trace.parameters.get("mode") != "swarm"
        or not len(trace)
        or trace[0].frame is None
    ):
        raise ScheduleError(
            f"got a trace of {trace.system!r}, expected a trace from swarm.simulate_services with"
            " frames"
        )
    # An update is submitted as a job with its version in its name: web@2.
    updated = [
        step.detail.job.partition("@")[0]
        for step in trace.where("submit")
        if step.detail.get("order") == "update"
    ]
    created = [
        step.detail.job for step in trace.where("submit") if step.detail.get("order") == "create"
    ]
    service = name or next(iter([*updated, *created]), "")
    if service not in created:
        raise ScheduleError(
            f"the trace has no service {service!r}{choices(created, nothing='it has no services')}"
        )
    return service


def _select_steps(trace: Trace, service: str) -> list[Step]:
    """Return the steps that affect the service, starting shortly before the first update."""
    steps = [step for step in trace if step.kind in KINDS and _concerns_service(step, service)]
    first_update = next(
        (number for number, step in enumerate(steps) if step.detail.get("order") == "update"), 0
    )
    return steps[max(0, first_update - 2) :]


def _concerns_service(step: Step, service: str) -> bool:
    name = step.detail.get("task", step.detail.get("service", step.detail.get("job", "")))
    # The names of tasks and jobs start with the service's name: web.1, web/1, web@2. A step without
    # a name, such as a manager's crash, concerns every service.
    return not name or name.split(".")[0].split("/")[0].split("@")[0] == service


def _build_status_bands(steps: list[Step], service: str) -> Iterator[Band]:
    """Yield a section of the scrubber for each status of the update."""
    changes = [
        (step.time_us, step.detail.status)
        for step in steps
        if step.kind == "update_status" and step.actor == service
    ]
    if not changes:  # without a leader among the managers, the update never begins
        return
    end_times_us = [*(time_us for time_us, _ in changes[1:]), steps[-1].time_us]
    for (start_us, status), end_us in zip(changes, end_times_us, strict=True):
        yield Band(
            start_us,
            end_us,
            STATUS_LABELS[status],
            STATUS_COLORS[status],
            faint=status.endswith("completed"),
        )


# -- slots -----------------------------------------------------------------------------------------


def _choose_version_color(version: int) -> str:
    return ROLES[(version - 1) % len(ROLES)]


def _locate_column(number: int, count: int) -> tuple[float, float]:
    """Return the left edge and width of a version's column."""
    width = (PANEL_X - 30 - LEFT) / max(count, 2)
    return LEFT + width * number, width - 14


def _draw_column_headings(
    versions: Sequence[int], tasks: list[tuple[str, Frozen]]
) -> Iterator[Shape]:
    yield bold_text("head/slot", 12, 24, Words("slot", "槽位"))
    visible_versions = list(versions)[-COLUMNS:]
    for number, version in enumerate(visible_versions):
        x, width = _locate_column(number, len(visible_versions))
        count = sum(task.version == version and task.state == "running" for _, task in tasks)
        text = Words(f"version {version}: {count} running", f"版本 {version}：{count} 个运行")
        yield Label(f"head/{version}", x + width / 2, 24, text, weight=600, fill="ink")
        yield Rect(
            f"head/{version}/line", x, 38, width, 4, r=2, fill=_choose_version_color(version)
        )


def _find_row(task: Frozen) -> tuple[int, str]:
    """Return the key of a task's row: its slot, or its node if the service is global."""
    return task.slot, "" if task.slot else task.node


def _draw_slot_rows(
    tasks: list[tuple[str, Frozen]], versions: list[int], frame: Frozen
) -> Iterator[Shape]:
    row_keys = sorted({_find_row(task) for _, task in tasks})[:ROWS]
    height = min(56.0, (HEIGHT - TOP - 8) / max(len(row_keys), 1))
    labels = label_nodes(frame)
    for row, (slot, node) in enumerate(row_keys):
        y = TOP + height * row
        name = str(slot) if slot else node
        yield bold_text(
            f"slot/{name}", 12, y + height / 2, labels[name], label=labels.tooltip(name)
        )
        yield Line(
            f"slot/{name}/line", 12, y + height, PANEL_X - 40, y + height, stroke="line", width=1
        )
        for number, version in enumerate(versions):
            cell_tasks = [
                (task_id, task)
                for task_id, task in tasks
                if task.version == version and _find_row(task) == (slot, node)
            ]
            if cell_tasks:
                x, width = _locate_column(number, len(versions))
                newest_id, newest = cell_tasks[-1]
                yield from _draw_pill(
                    choose_task_style(newest_id, newest, frame), x, y + 5, width, height - 10
                )


def choose_task_style(task_id: str, task: Frozen, frame: Frozen) -> Pill:
    """Return how a task is drawn, which depends on its actual and its desired state."""
    node_label = label_nodes(frame)[task.node] or "–"
    role = _choose_version_color(task.version)
    is_node_down = (
        bool(task.node) and task.node in frame.machines and not frame.machines[task.node].up
    )
    # A task on a crashed node is drawn as failed even before the managers notice the crash.
    if task.state in {"failed", "rejected"} or (
        is_node_down and STATES[task.state] <= STATES["running"]
    ):
        return Pill(
            task_id,
            "vermillion",
            Words(f"{node_label} failed", f"{node_label} 失败"),
            is_full=False,
            is_dashed=True,
            icon="cross",
        )
    if STATES[task.state] > STATES["running"]:
        ended = Words(
            f"{node_label} {task.state}",
            f"{node_label} {FINAL_STATES_ZH.get(task.state, task.state)}",
        )
        return Pill(task_id, "grey", ended, is_full=False, is_dashed=True)
    if task.state == "running":
        is_stopping = STATES[task.desired] > STATES["running"]
        state_text = Words("stops", "正在停止") if is_stopping else Words("runs", "运行中")
        return Pill(
            task_id,
            role,
            Words(f"{node_label} {state_text.en}", f"{node_label} {state_text.zh}"),
            is_full=not is_stopping,
            is_dashed=False,
        )
    state_text = Words(task.state, STARTING_STATES_ZH.get(task.state, task.state))
    return Pill(
        task_id,
        role,
        Words(f"{node_label} {state_text.en}", f"{node_label} {state_text.zh}"),
        is_full=False,
        is_dashed=True,
    )


def _draw_pill(style: Pill, x: float, y: float, w: float, h: float) -> Iterator[Shape]:
    has_ended = style.role == "grey"
    shape_id = f"task/{style.task_id}"
    if style.is_full:
        fill = style.role
        ink = f"on:{style.role}"
    elif has_ended:
        fill = "card"
        ink = "muted"
    else:
        fill = f"tint:{style.role}"
        ink = "ink"
    box = Rect(
        shape_id,
        x,
        y,
        w,
        h,
        r=min(10, h / 2),
        fill=fill,
        stroke="line" if has_ended else style.role,
        width=2,
        dashed=style.is_dashed,
        layer=1,
        opacity=0.6 if has_ended else 1.0,
    )
    yield from named_box(box, TextRow("text", style.text, fill=ink))
    if style.icon:
        center = x + 16, y + h / 2
        yield Icon(f"{shape_id}/icon", *center, style.icon, size=13, fill="vermillion", layer=2)


# -- the panel -------------------------------------------------------------------------------------


def _draw_panel(
    frame: Frozen, name: str, versions: Sequence[int], tasks: list[tuple[str, Frozen]]
) -> Iterator[Shape]:
    service = frame.more.services.get(name)
    if service is None:
        return
    role = STATUS_COLORS.get(service.status, "grey")
    status_text = STATUS_LABELS.get(service.status, Words("no update", "没有更新"))
    failed = str(sum(task.state in {"failed", "rejected"} for _, task in tasks))
    target = Words(
        f"{service.replicas} × version {service.version}",
        f"{service.replicas} × 版本 {service.version}",
    )
    rows = [
        TextRow("name", name, 24, left=16, weight=600, size=16),
        TextRow("image", service.image, 24, right=16, fill="muted"),
    ]
    leader = frame.more.leader or Words("nobody", "无")
    lines: list[tuple[Words, str | Words]] = [
        (Words("desired", "期望"), target),
        (Words("failed so far", "至今失败"), failed),
        (Words("leader", "领导者"), leader),
    ]
    for number, (label, value) in enumerate(lines):
        top = 160 + 28 * number
        rows.append(TextRow(f"line/{number}", label, top, left=16, fill="muted"))
        rows.append(TextRow(f"line/{number}/value", value, top, right=16, weight=600))
    panel_bounds = PANEL_X, 12, WIDTH - PANEL_X - 8, 246
    yield from named_box(Rect("panel", *panel_bounds, r=8, fill="card", stroke="line"), *rows)
    status_bounds = PANEL_X + 16, 54, WIDTH - PANEL_X - 40, 28
    status = Rect(
        "panel/status", *status_bounds, r=14, fill=f"tint:{role}", stroke=role, width=2, layer=1
    )
    yield from named_box(status, TextRow("text", status_text, weight=600))
    yield from _draw_running_bar(service, versions, tasks)


def _draw_running_bar(
    service: Frozen, versions: Sequence[int], tasks: list[tuple[str, Frozen]]
) -> Iterator[Shape]:
    """Yield the running tasks as a bar in the colors of their versions; the outline shows the
    desired number.
    """
    x = PANEL_X + 16
    width = WIDTH - PANEL_X - 40
    desired = max(
        service.replicas if service.mode == "replicated" else len({task.node for _, task in tasks}),
        1,
    )
    running = {
        version: sum(task.version == version and task.state == "running" for _, task in tasks)
        for version in versions
    }
    yield muted_text("panel/serve", x, 102, Words("running tasks", "运行中的任务"))
    yield bold_right("panel/serve/count", x + width, 102, f"{sum(running.values())}/{desired}")
    yield Rect("panel/bar", x, 116, width, 22, r=4, fill="paper", stroke="line")
    task_width = width / max(desired, sum(running.values()))
    left = x
    for version, count in running.items():
        yield Rect(
            f"panel/bar/{version}",
            left,
            116,
            task_width * count,
            22,
            r=0,
            fill=_choose_version_color(version),
            layer=1,
        )
        left += task_width * count


STATUS_LABELS = {
    "updating": Words("updating", "更新中"),
    "paused": Words("paused", "已暂停"),
    "completed": Words("completed", "已完成"),
    "rollback_started": Words("rolling back", "回滚中"),
    "rollback_paused": Words("rollback paused", "回滚暂停"),
    "rollback_completed": Words("rolled back", "已回滚"),
}
STATUS_COLORS = {
    "updating": "blue",
    "paused": "vermillion",
    "completed": "green",
    "rollback_started": "purple",
    "rollback_paused": "vermillion",
    "rollback_completed": "green",
}
FINAL_STATES_ZH = {"shutdown": "已关闭", "complete": "已完成", "orphaned": "成为孤儿"}
STARTING_STATES_ZH = {
    "new": "新建",
    "pending": "等待节点",
    "assigned": "已分配",
    "accepted": "已接受",
    "preparing": "准备中",
    "ready": "就绪",
    "starting": "启动中",
}
LEGEND = (
    Legend(Words("running task", "正在运行的任务"), role="blue"),
    Legend(
        Words("starting or stopping task", "准备中或正在停止的任务"),
        role="blue",
        hollow=True,
    ),
    Legend(Words("failed task", "失败的任务"), icon="cross", role="vermillion"),
)
