"""Charts of the running versions, the tasks in each slot and the leader over time, and a table like
the output of `docker service ps`.

Left out: averages over seeds. Each chart shows one run.
"""

from collections.abc import Iterator

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart_in_microseconds
from k8sedu.swarm.mode.task import STATES
from k8sedu.swarm.views.update import ROLES, STATUS_COLORS, STATUS_LABELS
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.film import ScheduleError
from k8sedu.workload.views.incidents import incidents_of


@chart_in_microseconds
@takes(required=["service"])
@keep_text_plain()
def version_timeline(
    trace: Trace,
    service: str,
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the number of running tasks of each version over time, stacked, with the state of the
    update below.
    """
    _expect_swarm_mode(trace.step(0))
    points = [
        (step.time_us, _count_running_by_version(step.frame, service))
        for step in _list_steps_with_frames(trace)
    ]
    versions = sorted({version for _, counts in points for version in counts})
    ax = charts.axes(
        ax,
        title=Words(f"{service}: running tasks by version", f"{service}：各版本运行中的任务").in_(
            language
        ),
        y=Words("running tasks", "运行中的任务").in_(language),
        theme=theme,
    )
    with charts.style(theme):
        times = [time_us for time_us, _ in points]
        below = [0] * len(points)
        for version in versions:
            above = [
                low + counts.get(version, 0) for low, (_, counts) in zip(below, points, strict=True)
            ]
            role = ROLES[(version - 1) % len(ROLES)]
            ax.fill_between(
                times, below, above, step="post", color=colour(role, theme), alpha=0.85, linewidth=0
            )
            text = Words(f"version {version}", f"版本 {version}").in_(language)
            y = 0.12 + 0.12 * versions.index(version)
            ax.text(
                1.02,
                y,
                text,
                transform=ax.transAxes,
                color=colour(role, theme),
                fontsize=10,
                fontweight="bold",
            )
            below = above
        top = max(below, default=1)
        for number, step in enumerate(trace.where("update_status", actor=service)):
            ax.axvline(
                step.time_us,
                color=colour(STATUS_COLORS[step.detail.status], theme),
                linewidth=1.2,
                linestyle=(0, (3, 3)),
            )
            text = " " + STATUS_LABELS[step.detail.status].in_(language)
            ax.text(
                step.time_us,
                top * (1.06 + 0.12 * (number % 2)),  # two heights, so that neighbors do not overlap
                text,
                fontsize=10,
                va="bottom",
                color=colour("ink", theme),
            )
        ax.set_ylim(0, top * 1.32)
        ax.locator_params(axis="y", integer=True)
    charts.time_axis(ax, start_us=0, end_us=trace.duration_us)
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


@chart_in_microseconds
@takes(required=["service"])
@keep_text_plain()
def slot_timeline(
    trace: Trace,
    service: str,
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw one row per slot (or node) with its tasks as bars in the colors of their versions.
    Waiting tasks are pale, and a cross marks a failure.
    """
    _expect_swarm_mode(trace.step(0))
    spans = list(_iterate_task_spans(trace, service))
    rows = sorted({_find_row(task) for task, *_ in spans})
    ax = charts.axes(
        ax,
        title=Words(f"{service}: the tasks of each slot", f"{service}：每个槽位的任务").in_(
            language
        ),
        y=Words("slot", "槽位").in_(language),
        theme=theme,
    )
    with charts.style(theme):
        for task, start_us, run_us, end_us, state in spans:
            row = rows.index(_find_row(task))
            color = colour(ROLES[(task.version - 1) % len(ROLES)], theme)
            ax.barh(
                row,
                (run_us or end_us) - start_us,
                left=start_us,
                height=0.62,
                color=color,
                alpha=0.35,
            )
            if run_us is not None:
                ax.barh(row, end_us - run_us, left=run_us, height=0.62, color=color)
            if state in {"failed", "rejected"}:
                ax.plot(
                    end_us,
                    row,
                    "x",
                    color=colour("vermillion", theme),
                    markersize=9,
                    markeredgewidth=2.2,
                )
        ax.set_yticks(range(len(rows)), [str(slot) if slot else node for slot, node in rows])
        ax.invert_yaxis()
    charts.time_axis(ax, start_us=0, end_us=trace.duration_us)
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


@chart_in_microseconds
@keep_text_plain()
def manager_timeline(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw one row per manager: thin while it is up, thick while it leads. Without a leader, there
    are no new decisions.
    """
    names = (
        list(_list_steps_with_frames(trace)[0].expect_frame().more.managers)
        if _read_mode(trace) == "swarm"
        else ["manager"]
    )
    ax = charts.axes(
        ax,
        title=Words(
            "The leader over time; no decisions in gray periods", "领导者的变化；灰色时段无法做决定"
        ).in_(language),
        theme=theme,
        size=(7.6, 2.4),
    )
    with charts.style(theme):
        for start_us, end_us, live_managers, leader in _iterate_leadership_periods(trace):
            if not leader:
                ax.axvspan(start_us, end_us, color=colour("grey", theme), alpha=0.25, linewidth=0)
            for row, name in enumerate(names):
                if name in live_managers:
                    width, role = (9, "orange") if name == leader else (2, "muted")
                    ax.plot(
                        [start_us, end_us],
                        [row, row],
                        color=colour(role, theme),
                        linewidth=width,
                        solid_capstyle="butt",
                    )
        ax.set_yticks(range(len(names)), names)
        ax.set_ylim(len(names) - 0.5, -0.5)
    charts.time_axis(ax, start_us=0, end_us=trace.duration_us)
    mark(ax, incidents_of(trace), theme=theme, language=language)
    return ax


@takes("at_ms", required=["service"])
def task_table(trace: Trace, service: str, *, at_ms: float | None = None) -> pd.DataFrame:
    """Return the tasks of a service at one time (by default, at the end) like `docker service ps`:
    the newest of each slot first.

    Columns: name, id, version, node, desired_state, current_state, message; one row per task.
    """
    step = trace[-1] if at_ms is None else trace.at_ms(at_ms)
    _expect_swarm_mode(step)
    tasks = step.expect_frame().more.tasks
    task_ids = [task_id for task_id, task in tasks.items() if task.service == service]
    # An ID is a letter followed by a serial number, so the newest task has the highest number.
    task_ids.sort(key=lambda task_id: (*_find_row(tasks[task_id]), -int(task_id[1:])))
    rows = []
    for task_id in task_ids:
        task = tasks[task_id]
        states = task.desired.capitalize(), task.state.capitalize()
        rows.append((task.name, task_id, task.version, task.node, *states, task.message))
    return pd.DataFrame(
        rows, columns=["name", "id", "version", "node", "desired_state", "current_state", "message"]
    )


# -- reading the steps -----------------------------------------------------------------------------


def _expect_swarm_mode(step: Step) -> None:
    if step.frame is None or step.frame.get("more", {}).get("mode") != "swarm":
        raise ScheduleError(
            "the trace is not a swarm mode run with frames; use swarm.simulate_services"
        )


def _find_row(task: Frozen) -> tuple[int, str]:
    """Return the key of a task's row: its slot, or its node if the service is global."""
    return task.slot, "" if task.slot else task.node


def _read_mode(trace: Trace) -> str:
    return str(trace.parameters.get("mode", ""))


def _list_steps_with_frames(trace: Trace) -> list[Step]:
    if trace.system != "swarm" or not len(trace) or trace[0].frame is None:
        raise ScheduleError(f"got a trace of {trace.system!r}, expected a Swarm run with frames")
    return [step for step in trace if step.frame is not None]


def _count_running_by_version(frame: Frozen | None, service: str) -> dict[int, int]:
    if frame is None:
        return {}
    counts: dict[int, int] = {}
    for task in frame.more.tasks.values():
        is_alive = task.state == "running" and (not task.node or frame.machines[task.node].up)
        if task.service == service and is_alive:
            counts[task.version] = counts.get(task.version, 0) + 1
    return counts


def _iterate_task_spans(
    trace: Trace, service: str
) -> Iterator[tuple[Frozen, int, int | None, int, str]]:
    """Yield each task with the times of its assignment, start and end, and its final state."""
    spans: dict[str, tuple[Frozen, int, int | None]] = {}
    ended_ids: dict[str, None] = {}
    for step in _list_steps_with_frames(trace):
        for task_id, task in step.frame.more.tasks.items():  # type: ignore[union-attr]  # these have frames
            if task.service != service or task_id in ended_ids or not task.node:
                continue
            _, start_us, run_us = spans.get(task_id, (task, step.time_us, None))
            if run_us is None and task.state == "running":
                run_us = step.time_us
            spans[task_id] = (task, start_us, run_us)
            if STATES[task.state] > STATES["running"]:
                ended_ids[task_id] = None
                yield task, start_us, run_us, step.time_us, task.state
    for task_id, (task, start_us, run_us) in spans.items():
        if task_id not in ended_ids:
            yield task, start_us, run_us, trace.duration_us, task.state


def _iterate_leadership_periods(trace: Trace) -> Iterator[tuple[int, int, list[str], str]]:
    """Yield the periods in which the managers do not change: start, end, the managers that are up,
    and the leader.
    """
    start_us = 0
    previous = _read_managers(trace[0].frame)
    for step in _list_steps_with_frames(trace):
        current = _read_managers(step.frame)
        if current != previous:
            yield start_us, step.time_us, *previous
            start_us = step.time_us
            previous = current
    yield start_us, trace.duration_us, *previous


def _read_managers(frame: Frozen | None) -> tuple[list[str], str]:
    """Return the managers that are up, and the leader (empty if there is none)."""
    if frame is None:
        return [], ""
    swarm = frame.more
    if swarm.mode == "swarm":
        return [name for name, manager in swarm.managers.items() if manager.up], swarm.leader
    return (["manager"], "manager") if swarm.manager else ([], "")
