"""Films of schedules, which look the same for every manager, so that you can compare them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Jump, LazyFrames, Legend, Mark
from k8sedu.stage.animation.frame_progress import with_progress
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Step, Trace
from k8sedu.workload.views.captions import caption
from k8sedu.workload.views.lecture import schedule_lecture
from k8sedu.workload.views.palette import Meaning, meanings, roles
from k8sedu.workload.views.places import Columns, Places
from k8sedu.workload.views.points import (
    choose_run_steps,
    steps_with_lines,
)
from k8sedu.workload.views.scene import Drawn, Ghost, label_tasks, schedule_scene


class ScheduleError(K8sEduError, ValueError):
    """Raised for a trace that does not contain a schedule."""


def schedule_film(
    trace: Trace,
    *,
    colour: Meaning = "user",
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    say: Callable[[Step], Words] = caption,
    is_live: bool = False,
    **more: Any,
) -> Document:
    """Return a schedule as a film.

    Args:
        trace: a run of a cluster manager, with frames.
        colour: what the colors of tasks show, "user" or "priority".
        title: the title above the film.
        language: "en" or "zh"; by default, the chosen one.
        theme: the initial theme; "auto" follows the page.
        say: writes the caption of a step.
        is_live: whether the film is for a laboratory, whose frames are drawn only when read.
        more: further arguments for the document.

    Raises:
        ScheduleError: the trace is from a different kind of run, or has no frames.
    """
    if "jobs" not in trace.parameters or not len(trace) or trace[0].frame is None:
        raise ScheduleError(
            f"got a trace of {trace.system!r} without a schedule or without frames, expected a"
            " manager's run with frames"
        )
    steps = steps_with_lines(trace)
    named = roles(trace.parameters.jobs, colour)
    settings: dict[str, Any] = {
        "jumps": _jumps(steps),
        "legend": _legend(trace, colour),
        "pace": "step",
        "end_us": trace[-1].time_us + 1_000_000,
        **more,
    }
    name = title or Words(
        f"{trace.system.capitalize()}: what runs where",
        f"{trace.system.capitalize()}：任务在哪里运行",
    )
    draw = partial(_frames, steps, named, say)
    settings.setdefault("lecture", schedule_lecture(steps, named, name, say))
    return Document(
        title=name,
        frames=LazyFrames(len(steps), draw) if is_live else with_progress(draw(), len(steps)),
        marks=tuple(_marks(trace)),
        language=language,
        theme=theme,
        **settings,
    )


play = player_of(schedule_film, "play")


def _frames(
    steps: Sequence[Step], named: Mapping[str, str], say: Callable[[Step], Words]
) -> Iterator[Frame]:
    """Draw a frame for each step; every block keeps its place until its task leaves."""
    following = Places()
    before = dict[str, Columns]()
    drawn = Drawn()
    story = choose_run_steps(steps, say)
    keys = {point.place for point in story}
    tasks = {task for step in steps for task in step.expect_frame().tasks}
    labels = label_tasks(tasks, steps[0].expect_frame())
    for place, step in enumerate(steps):
        if step.frame:
            places = following.follow(step.frame)
            scene = schedule_scene(
                step.frame,
                named,
                caption=story[-1].caption if step.kind == "end" else say(step),
                places=places,
                ghost=_ghost(step, before),
                drawn=drawn,
                labels=labels,
            )
            yield Frame(
                step.time_us,
                step.kind,
                step.actor,
                scene,
                reached=step.index + 1,
                is_key=place in keys,
            )
            before = dict(places)


def _ghost(step: Step, before: Mapping[str, Columns]) -> Ghost | None:
    """Return the task that this step removed, and the place of the task's blocks."""
    if step.kind not in GONE or step.detail.machine not in before:
        return None
    task = step.detail.task
    columns = before[step.detail.machine]
    spans = {key: column[task] for key, column in columns.items() if task in column}
    if len(spans) != len(columns):
        return None
    return Ghost(task, step.detail.machine, spans, icon=GONE[step.kind])


GONE = {"preempt": "swap", "fail": "cross"}
"""The icon for each kind of step that removes an unfinished task. The icon is shown in the task's
place until the next step.
"""


def _marks(trace: Trace) -> list[Mark]:
    icons = {
        "machine_down": ("cross", Words("machine fails", "机器故障")),
        "machine_up": ("restart", Words("machine is back", "机器恢复")),
        "preempt": ("swap", Words("preemption", "抢占")),
    }
    return [Mark(step.time_us, *icons[step.kind]) for step in trace if step.kind in icons]


def _jumps(shown: Sequence[Step]) -> tuple[Jump, ...]:
    wanted = {
        "place": Words("placement", "放置"),
        "refuse": Words("waiting", "等待"),
        "preempt": Words("preemption", "抢占"),
    }
    places = {
        kind: tuple(n for n, step in enumerate(shown) if step.kind == kind) for kind in wanted
    }
    return tuple(Jump(wanted[kind], steps) for kind, steps in places.items() if steps)


def _legend(trace: Trace, colour: Meaning) -> tuple[Legend, ...]:
    named = [
        Legend(text, role=role) for role, text in meanings(trace.parameters.jobs, colour).items()
    ]
    return (*named, *_SYMBOL_LEGEND)


_SYMBOL_LEGEND = (
    Legend(Words("free part of this resource", "该资源的空闲部分"), role="grey", hollow=True),
    Legend(
        Words("why this machine was rejected", "这台机器为何被排除"),
        icon="cross",
        role="vermillion",
    ),
    Legend(Words("the chosen machine", "被选中的机器"), icon="check", role="green"),
    Legend(Words("just preempted", "刚刚被抢占"), icon="swap", role="vermillion"),
)
