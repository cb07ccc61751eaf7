"""Animate a Borg run in the shared scheduling view, with Borg-specific additions.

The common picture shows the recorded state. The additions are: the five replicas at the top right
with their roles, a column for ports if the run counts them, and below a machine the tasks that its
borglet *really* runs, if they differ from the recorded ones.

Left out: polls, fetches and votes, because there are many; `architecture` shows them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, Literal

from k8sedu.borg.views.captions import caption
from k8sedu.language import Words
from k8sedu.stage.box import Box
from k8sedu.stage.document import Document, Mark
from k8sedu.stage.panels import LETTERS_ACROSS, Panel, moved
from k8sedu.stage.player import player_of
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Circle, Icon, Label, Shape
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.views.film import schedule_film
from k8sedu.workload.views.overlay import expect_run_of, remark
from k8sedu.workload.views.palette import Meaning
from k8sedu.workload.views.scene import (
    LEFT,
    LETTERS,
    MACHINES,
    QUEUE_ROW,
    QUEUE_ROWS,
    TOP,
    WIDTH,
    machine_boxes,
)

DULL = frozenset(
    {"poll", "fetch", "grant_vote", "become_candidate", "checkpoint", "restore_snapshot"}
)
"""Kinds of steps that the scheduling film does not show."""

MARKS = {
    "master_lost": ("cross", Words("master lost", "主控丢失")),
    "master_ready": ("flag", Words("master ready", "主控就绪")),
    "reject_stale": ("alert", Words("stale assignment refused", "过时的分配被拒")),
    "kill_duplicate": ("bolt", Words("duplicate killed", "杀掉重复任务")),
}


def film(
    trace: Trace,
    *,
    colour: Meaning = "priority",
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Show a Borg run as a film.

    Args:
        trace: a run of `borg.simulate`, with frames.
        colour: what the color of a task shows, its "priority" or its "user".
        language: "en" or "zh"; by default, the chosen one.
        theme: the initial theme; "auto" follows the page.
        more: arguments for `schedule_film` and the document.

    Raises:
        ScheduleError: the trace is not a Borg run, or it has no frames.
    """
    expect_run_of(trace, "borg", made_by="borg.simulate")
    steps = shown_steps(trace)
    shown = Trace(
        trace.system,
        trace.seed,
        trace.parameters,
        tuple(_as_drawn(step, number, trace) for number, step in enumerate(steps)),
    )
    more.setdefault("title", Words("Borg: one cell, many priorities", "Borg：一个单元，多种优先级"))
    whole = schedule_film(shown, colour=colour, language=language, theme=theme, say=caption, **more)
    whole = whole.with_scenes(lambda number, scene: _with_borg(scene, shown[number].expect_frame()))
    marks = (
        *whole.marks,
        *(Mark(step.time_us, *MARKS[step.kind]) for step in steps if step.kind in MARKS),
    )
    return replace(whole, marks=tuple(sorted(marks, key=lambda mark: mark.time_us)))


play = player_of(film, "play")


def shown_steps(trace: Trace) -> list[Step]:
    """Return the steps to show: from the first working master onward, without the kinds in
    `DULL`.
    """
    first = next((step.index for step in trace if step.kind == "master_ready"), 0)
    return [step for step in trace[first:] if step.kind not in DULL]


def _as_drawn(step: Step, number: int, trace: Trace) -> Step:
    """Return the step with its number in the film and, if the run counts ports, with ports as a
    resource.
    """
    frame = step.frame
    if frame is not None and trace.parameters.ports:
        frame = with_ports(frame, trace.parameters)
    return step._replace(index=number, frame=frame)


def with_ports(frame: Frozen, parameters: Frozen) -> Frozen:
    """Return the frame with ports as a resource of machines and tasks."""
    wanted = {job: int(extra.get("ports", 0)) for job, extra in parameters.extras.items()}
    tasks = Frozen(
        {
            name: _task_with_ports(task, wanted.get(task.job, 0))
            for name, task in frame.tasks.items()
        }
    )
    machines = {
        name: machine.evolve(
            capacity=machine.capacity.evolve(ports=parameters.ports),
            used=machine.used.evolve(
                ports=sum(wanted.get(frame.tasks[task].job, 0) for task in machine.tasks)
            ),
        )
        for name, machine in frame.machines.items()
    }
    return frame.evolve(tasks=tasks, machines=Frozen(machines))


def _task_with_ports(task: Frozen, ports: int) -> Frozen:
    return task.evolve(request=task.request.evolve(ports=ports)) if ports else task


def _with_borg(scene: Scene, frame: Frozen) -> Scene:
    boxes = machine_boxes(list(frame.machines)[:MACHINES])
    truth = [shape for name, box in boxes.items() for shape in _truth(name, frame, box)]
    covered = {"title/hidden"} | {
        shape.id.replace("/truth", part)
        for shape in truth
        for part in ("/verdict", "/out", "/flag")
    }
    kept = [shape for shape in scene.shapes if shape.id not in covered]
    panels = tuple(_panels([*boxes.values()], waiting=min(len(frame.queue), QUEUE_ROWS + 1)))
    return replace(scene, shapes=(*kept, *_replicas(frame.more), *truth), panels=panels)


def _panels(machines: Sequence[Box], *, waiting: int) -> Iterator[Panel]:
    """Yield the layout for a telephone: shorter rows of machines, and the queue below them."""
    narrow, half, y = LETTERS * LETTERS_ACROSS, 250.0, TOP
    yield Panel(Box(LEFT - 4, 0, half, TOP - 1), Box(0, 0, narrow - half + 10, TOP - 1))
    yield moved(Box(WIDTH - half, 0, half, TOP - 1), narrow - half, 0)
    for number, box in enumerate(machines):
        in_row = round(narrow / box.w)
        pitch, height = narrow / in_row, min(box.h, 170.0)
        row, column = divmod(number, in_row)
        yield Panel(box, Box(2 + pitch * column, TOP + (height + 6) * row, pitch - 4, height))
        y = TOP + (height + 6) * (row + 1)
    yield moved(Box(0, 0, LEFT - 5, 26), -6, y - 4)
    for number in range(waiting):
        row, column = divmod(number, 3)
        source = Box(6, TOP + QUEUE_ROW * number, 154, QUEUE_ROW)
        yield Panel(
            source, Box(narrow / 3 * column, y + 22 + QUEUE_ROW * row, narrow / 3, source.h)
        )


def _replicas(more: Frozen) -> Iterator[Shape]:
    """Yield the five replicas as small circles: the master is filled and has a crown, stopped
    replicas have a cross.
    """
    x = WIDTH - 20 - 26 * (len(more.replicas) - 1)
    leads = (
        Words(f"master: {more.ready}", f"主控：{more.ready}")
        if more.ready
        else Words("no master", "没有主控")
    )
    yield Label("replicas/title", x - 22, 14, leads, anchor="end", size=LETTERS, weight=600)
    for number, (name, replica) in enumerate(more.replicas.items()):
        works = name == more.ready
        role = f"term-{replica.term}" if replica.term else "grey"
        yield Circle(
            f"replica/{name}",
            x + 26 * number,
            14,
            10,
            fill=role if works else "paper",
            stroke="grey" if replica.role == "down" else role,
            width=2,
            dashed=replica.role == "candidate" or replica.is_rebuilding,
            label=_spoken(name, replica, works=works),
            details=replica_details(replica),
        )
        icon = "cross" if replica.role == "down" else "crown" if works else ""
        if icon:
            fill = f"on:{role}" if works else "vermillion"
            yield Icon(
                f"replica/{name}/icon", x + 26 * number, 14, icon, size=11, fill=fill, layer=1
            )


def _spoken(name: str, replica: Frozen, *, works: bool) -> Words:
    role = Words("the master", "主控") if works else ROLES[replica.role]
    return Words(f"replica {name}, {role.en}", f"副本 {name}，{role.zh}")


ROLES = {
    "leader": Words("elected", "已当选"),
    "follower": Words("follower", "跟随者"),
    "candidate": Words("candidate", "候选者"),
    "down": Words("down", "已停止"),
}


def replica_details(replica: Frozen) -> tuple[tuple[Words, str | Words], ...]:
    """Return the details of a replica for the panel."""
    return (
        (Words("role", "角色"), ROLES[replica.role]),
        (Words("term", "任期（term）"), str(replica.term)),
        (Words("log", "日志"), str(replica.log)),
        (Words("committed", "已提交"), str(replica.commit)),
        (Words("snapshot", "快照"), str(replica.snapshot)),
    )


def _truth(name: str, frame: Frozen, box: Box) -> Iterator[Shape]:
    """Yield a note below a machine if its borglet does not answer, or if its actual tasks differ
    from the recorded ones.
    """
    borglet, machine = frame.more.borglets[name], frame.machines[name]
    if borglet.answers and machine.up:
        return  # a command takes only a millisecond, so the mismatch is not shown
    count = len(borglet.tasks)
    if borglet.answers:
        text = Words(f"actually runs {count}", f"实际在运行 {count} 个")
    elif count:
        text = Words(f"no response; runs {count}", f"没有响应；运行着 {count} 个")
    else:
        text = Words("no response", "没有响应")
    yield from remark(f"machine/{name}/truth", box, text, "vermillion")
