"""Films of schedules, which look the same for every manager, so that you can compare them."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, Jump, LazyFrames, Legend, Mark
from k8sedu.stage.animation.frame_progress import collect_frames
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Step, Trace
from k8sedu.workload.views.block_positions import BlockTracker, Columns
from k8sedu.workload.views.captions import caption
from k8sedu.workload.views.lecture import schedule_lecture
from k8sedu.workload.views.palette import Meaning, choose_job_colors, explain_job_colors
from k8sedu.workload.views.points import (
    choose_run_steps,
    steps_with_lines,
)
from k8sedu.workload.views.scene import RemovedTask, ShapeCache, label_tasks, schedule_scene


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
    job_colors = choose_job_colors(trace.parameters.jobs, colour)
    settings: dict[str, Any] = {
        "jumps": _build_jumps(steps),
        "legend": _build_legend(trace, colour),
        "pace": "step",
        "end_us": trace[-1].time_us + 1_000_000,
        **more,
    }
    film_title = title or Words(
        f"{trace.system.capitalize()}: what runs where",
        f"{trace.system.capitalize()}：任务在哪里运行",
    )
    draw = partial(_draw_frames, steps, job_colors, say)
    settings.setdefault("lecture", schedule_lecture(steps, job_colors, film_title, say))
    return Document(
        title=film_title,
        frames=LazyFrames(len(steps), draw) if is_live else collect_frames(draw(), len(steps)),
        marks=tuple(_build_marks(trace)),
        language=language,
        theme=theme,
        **settings,
    )


play = player_of(schedule_film, "play")


def _draw_frames(
    steps: Sequence[Step], job_colors: Mapping[str, str], write_caption: Callable[[Step], Words]
) -> Iterator[Frame]:
    """Draw a frame for each step; every block keeps its place until its task leaves."""
    tracker = BlockTracker()
    previous_spans = dict[str, Columns]()
    shape_cache = ShapeCache()
    points = choose_run_steps(steps, write_caption)
    key_indexes = {point.place for point in points}
    tasks = {task for step in steps for task in step.expect_frame().tasks}
    labels = label_tasks(tasks, steps[0].expect_frame())
    for index, step in enumerate(steps):
        if step.frame:
            spans = tracker.follow(step.frame)
            scene = schedule_scene(
                step.frame,
                job_colors,
                caption=points[-1].caption if step.kind == "end" else write_caption(step),
                places=spans,
                ghost=_find_removed_task(step, previous_spans),
                drawn=shape_cache,
                labels=labels,
            )
            yield Frame(
                step.time_us,
                step.kind,
                step.actor,
                scene,
                reached=step.index + 1,
                is_key=index in key_indexes,
            )
            previous_spans = dict(spans)


def _find_removed_task(step: Step, previous_spans: Mapping[str, Columns]) -> RemovedTask | None:
    """Return the task that this step removed, and the place of the task's blocks."""
    if step.kind not in REMOVAL_ICONS or step.detail.machine not in previous_spans:
        return None
    task = step.detail.task
    columns = previous_spans[step.detail.machine]
    spans = {key: column[task] for key, column in columns.items() if task in column}
    if len(spans) != len(columns):
        return None
    return RemovedTask(task, step.detail.machine, spans, icon=REMOVAL_ICONS[step.kind])


REMOVAL_ICONS = {"preempt": "swap", "fail": "cross"}
"""The icon for each kind of step that removes an unfinished task. The icon is shown in the task's
place until the next step.
"""


def _build_marks(trace: Trace) -> list[Mark]:
    icons = {
        "machine_down": ("cross", Words("machine fails", "机器故障")),
        "machine_up": ("restart", Words("machine is back", "机器恢复")),
        "preempt": ("swap", Words("preemption", "抢占")),
    }
    return [Mark(step.time_us, *icons[step.kind]) for step in trace if step.kind in icons]


def _build_jumps(all_steps: Sequence[Step]) -> tuple[Jump, ...]:
    labels = {
        "place": Words("placement", "放置"),
        "refuse": Words("waiting", "等待"),
        "preempt": Words("preemption", "抢占"),
    }
    indexes_by_kind = {
        kind: tuple(n for n, step in enumerate(all_steps) if step.kind == kind) for kind in labels
    }
    return tuple(
        Jump(labels[kind], indexes) for kind, indexes in indexes_by_kind.items() if indexes
    )


def _build_legend(trace: Trace, meaning: Meaning) -> tuple[Legend, ...]:
    color_entries = [
        Legend(text, role=role)
        for role, text in explain_job_colors(trace.parameters.jobs, meaning).items()
    ]
    return (*color_entries, *_SYMBOL_LEGEND)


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
