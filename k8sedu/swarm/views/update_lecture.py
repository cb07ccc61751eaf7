"""A rolling update of a service, on slides that you can read from the last row of a lecture hall:
one box per slot, with the version that runs there.

Left out: all slots after the tenth, and the states of a task before it runs.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    WIDTH,
    halo_box,
    lecture,
    picture,
    shorten_to_bold_part,
    tally,
)
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.shapes import Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.swarm.views.captions import caption
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.points import (
    find_role,
)
from k8sedu.workload.views.scene import label_machines

ROLES = VERSION_COLORS
MAX_SLOTS = 10
TOP = 100.0
BOX_HEIGHT = 240.0
type Slot = tuple[int, str]
STATUS = {
    "updating": Words("**The update begins,** slot by slot.", "**更新开始，**一个槽位接一个。"),
    "paused": Words(
        "**The update pauses:** a new task has failed.", "**更新暂停：**有一个新任务失败了。"
    ),
    "completed": Words("**The update is complete.**", "**更新完成。**"),
    "rollback_started": Words("**Back to the old version.**", "**退回旧版本。**"),
    "rollback_paused": Words("**The rollback pauses, too.**", "**回滚也暂停了。**"),
    "rollback_completed": Words("**The old version is running again.**", "**又在运行旧版本。**"),
}
"""The sentence for each status of an update."""


def update_lecture(steps: Sequence[Step], service: str, title: str | Words) -> Document:
    """Return the update of a service as slides, which show the steps at which a version starts or
    fails.
    """
    framed_steps = [step for step in steps if step.frame is not None]
    tasks = [
        task for step in framed_steps for task in _list_service_tasks(step.expect_frame(), service)
    ]
    slots = sorted({_find_slot(task) for task in tasks})[:MAX_SLOTS]
    points = choose_update_steps(framed_steps, service)
    frames = [
        _build_frame(framed_steps[point.place], service, slots, point.full_caption)
        for point in points
    ]
    return lecture(title, frames)


def choose_update_steps(steps: Sequence[Step], service: str) -> list[Point]:
    """Return the steps to show, from the first update onward. Each `place` indexes `steps`."""
    start = next((n for n, step in enumerate(steps) if step.detail.get("order") == "update"), 0)
    points = [Point(start, "opening", _describe_start(steps[start], service))]
    for position, step in enumerate(steps[start + 1 :], start=start + 1):
        kind = _classify_step(step)
        if kind in {"running", "failed", "rejected", "update_status"}:
            topic = step.detail.get("status", kind)
            points.append(Point(position, "outcome", _describe_outcome(step), topic))
        # The state of a task already shows its placement and its failure.
        elif kind not in {"place", "fail"} and (role := find_role(kind)):
            points.append(Point(position, role, shorten_to_bold_part(caption(step)), kind))
    return choose_steps(
        [*points, Point(len(steps) - 1, "ending", _describe_end(steps[-1], service))]
    )


def label_nodes(frame: Frozen) -> Labels:
    """Return the labels that the nodes have in every picture of the run."""
    return label_machines(tuple(frame.machines))


def _classify_step(step: Step) -> str:
    """Return the kind of moment that a step shows: the new state of a task as the managers know it;
    for all other steps, the kind of the step.
    """
    return str(step.detail.state) if step.kind == "task_state" else step.kind


def _build_frame(step: Step, service: str, slots: Sequence[Slot], sentence: Words) -> Frame:
    scene = picture(
        tuple(_draw_slide(step, service, slots)), label_nodes(step.expect_frame()).rewrite(sentence)
    )
    return Frame(step.time_us, step.kind, step.actor, scene, is_key=True)


def _find_slot(task: Frozen) -> Slot:
    """Return the number of a task's slot, or its node if the service runs on every node."""
    return task.slot, "" if task.slot else task.node


def _list_service_tasks(frame: Frozen, service: str) -> list[Frozen]:
    return [task for task in frame.more.tasks.values() if task.service == service]


def _count_running_by_version(frame: Frozen, service: str) -> Counter[int]:
    """Return the number of running tasks of each version."""
    return Counter(
        task.version for task in _list_service_tasks(frame, service) if task.state == "running"
    )


# -- the sentence ----------------------------------------------------------------------------------


def _describe_start(step: Step, service: str) -> Words:
    total = sum(_count_running_by_version(step.expect_frame(), service).values())
    return Words(
        f"**{service} runs {plural(total, 'task')}.** A new version is next.",
        f"**{service} 有 {total} 个任务在运行。**现在来了新版本。",
    )


def _describe_outcome(step: Step) -> Words:
    if step.kind == "update_status":
        return STATUS.get(step.detail.status, STATUS["updating"])
    task = step.detail.task
    version = step.detail.version
    if _classify_step(step) == "running":
        return Words(
            f"**{task} now runs version {version}.**", f"**{task} 现在运行版本 {version}。**"
        )
    return Words(
        f"**{task} fails** with version {version}.", f"**{task} 失败，**它是版本 {version}。"
    )


def _describe_end(step: Step, service: str) -> Words:
    state = step.expect_frame().more.services.get(service)
    status = state.status if state else ""
    status_note = Words(*(text.replace("**", "") for text in STATUS.get(status, ("", ""))))
    if status in {"updating", "rollback_started"}:
        status_note = Words("The change is not finished.", "变更尚未完成。")
    running = sorted(_count_running_by_version(step.expect_frame(), service).items())
    english = " and ".join(f"{count} of version {version}" for version, count in running)
    chinese = "，".join(f"版本 {version} 有 {count} 个" for version, count in running)
    return Words(
        f"**Running at the end:** {english or 'none'}. {status_note.en}".rstrip(),
        f"**最后在运行的：**{chinese or '无'}。{status_note.zh}",
    )


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(step: Step, service: str, slots: Sequence[Slot]) -> Iterator[Shape]:
    frame = step.expect_frame()
    pitch = (WIDTH - 40) / max(len(slots), 1)
    box_width = min(pitch - 16, 220.0)
    newest = {_find_slot(task): task for task in _list_service_tasks(frame, service)}
    if step.kind == "task_state" and step.detail.id in frame.more.tasks:
        changed_task = frame.more.tasks[step.detail.id]  # its replacement may exist already
        newest[_find_slot(changed_task)] = changed_task
    total = min(len(slots), MAX_SLOTS)
    running = 0
    labels = label_nodes(frame)
    if pitch < 180:  # the columns of a global service are narrower than a machine's box
        labels = label_names(frame.machines, pitch - 8, 28)
    for number, slot in enumerate(slots):
        x = 20 + pitch * (number + 0.5)
        slot_number, node = slot
        name = str(slot_number) if slot_number else node
        label = (
            Words(f"slot {name}", f"槽位 {name}")
            if box_width > 110 and slot_number
            else labels[name]
        )
        yield Label(f"slot/{name}", x, 60, label, size=28, label=labels.tooltip(name))
        task = newest.get(slot)
        if task is None:
            continue
        if task.state == "running":
            running += 1
        yield from _draw_task(f"slot/{name}/task", task, x, box_width)
        if step.kind == "task_state" and task.name == step.detail.task:
            role = (
                _choose_version_color(task) if _classify_step(step) == "running" else "vermillion"
            )
            yield halo_box("halo", (x - box_width / 2, TOP, box_width, BOX_HEIGHT), role)
    summary = Words(f"{running} of {total} running", f"{total} 个中有 {running} 个在运行")
    yield from tally("running", (WIDTH / 2, 460), (running, total), summary, role="green")


def _choose_version_color(task: Frozen) -> str:
    return ROLES[(task.version - 1) % len(ROLES)]


def _draw_task(shape_id: str, task: Frozen, x: float, width: float) -> Iterator[Shape]:
    """Draw a slot's newest task with its version. The box is filled if the task is running;
    otherwise, it has a dashed outline.
    """
    is_running = task.state == "running"
    has_failed = task.state in {"failed", "rejected"}
    role = "vermillion" if has_failed else _choose_version_color(task)
    ink = f"on:{role}" if is_running else "ink"
    yield Rect(
        shape_id,
        x - width / 2,
        TOP,
        width,
        BOX_HEIGHT,
        r=16,
        fill=role if is_running else f"tint:{role}",
        stroke=role,
        width=3,
        dashed=not is_running,
    )
    yield Label(
        f"{shape_id}/version", x, TOP + 84, f"v{task.version}", size=48, weight=700, fill=ink
    )
    if has_failed:
        yield Icon(f"{shape_id}/cross", x, TOP + 164, "cross", size=52, fill="vermillion")
    else:
        state_text = Words("runs", "运行中") if is_running else Words("starts", "启动中")
        yield Label(
            f"{shape_id}/state", x, TOP + 164, fit(state_text, width - 8, 28), size=28, fill=ink
        )
