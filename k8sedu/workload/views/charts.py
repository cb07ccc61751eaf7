"""Charts of schedules: utilization, waiting times, and managers side by side.

Left out: error bars. Each run is one line; compute means over seeds in your experiment.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import TimeScale, period_of
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.older_pods import name_pods
from k8sedu.workload.outcome import Outcome, outcome
from k8sedu.workload.pod_steps import postpone_losses
from k8sedu.workload.resources import NAMES
from k8sedu.workload.views.incidents import incidents_of

SHADES = ("blue", "orange", "green", "purple", "sky", "vermillion")


@chart
@takes("resource")
@keep_text_plain()
def utilization_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    resource: str = "cpu",
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the requested share of one resource over time in seconds."""
    scale = TimeScale(*period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms))
    return _draw_utilization(trace, scale, resource, ax=ax, language=language, theme=theme)


@keep_text_plain()
def utilisation_timeline(
    trace: Trace,
    *,
    resource: str = "cpu",
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot how much of one resource ("cpu", "memory", "disk", "gpu") running tasks request over
    time, in % of all machines. x is the time in microseconds.
    """
    scale = TimeScale(0, trace.duration_us, unit_us=1)
    return _draw_utilization(trace, scale, resource, ax=ax, language=language, theme=theme)


def _draw_utilization(
    trace: Trace,
    scale: TimeScale,
    resource: str,
    *,
    ax: Axes | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    points = _sum_requests(trace, postpone_losses(trace), resource)
    title = Words(f"{trace.system}: {resource} requested", f"{trace.system}：被请求的 {resource}")
    y_label = Words("% of total capacity", "占全部机器资源（%）")
    ax = charts.axes(ax, title=title.in_(language), y=y_label.in_(language), theme=theme)
    with charts.style(theme):
        ax.step(
            [scale.x(time_us) for time_us, _ in points],
            [100 * share for _, share in points],
            where="post",
            color=colour("blue", theme),
        )
        ax.set_ylim(0, 105)
    scale.draw_axis(ax, language)
    mark(ax, incidents_of(trace), theme=theme, language=language, unit_us=scale.unit_us)
    return ax


def used_over_time(trace: Trace, resource: str) -> list[tuple[int, float]]:
    """Return (time in µs, share of all machines from 0 to 1), one point per change; O(steps)."""
    return _sum_requests(trace, name_pods(trace), resource)


def _sum_requests(trace: Trace, steps: Iterable[Step], resource: str) -> list[tuple[int, float]]:
    jobs = trace.parameters.jobs
    machines = trace.parameters.machines
    capacity = sum(machine.capacity.get(resource, 0) for machine in machines.values()) or 1
    used = 0
    running = set[str]()
    points = [(0, 0.0)]
    for step in steps:
        task = step.detail.get("task", "")
        name = step.detail.get("pod", task)
        if step.kind == "place":
            sign = 1
            running.add(name)
        elif step.kind in {"preempt", "finish", "fail", "lost", "delete"} and name in running:
            sign = -1
            running.discard(name)
        else:
            continue
        used += sign * jobs[task.rpartition("/")[0]].request.get(resource, 0)
        points.append((step.time_us, used / capacity))
    return [*points, (trace.duration_us, used / capacity)]


@keep_text_plain()
def wait_cdf(
    traces: Mapping[str, Trace],
    *,
    priority: int | None = None,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the share of tasks that are placed within a given time, one line per named run; tasks
    that are never placed keep the line below 100 %.

    With `priority`, only the tasks of that priority count.
    """
    ax = charts.axes(
        ax,
        title=Words("How long tasks wait for a machine", "任务等待机器的时间").in_(language),
        x=Words("waiting time (ms)", "等待时间（毫秒）").in_(language),
        y=Words("share of tasks (%)", "任务占比（%）").in_(language),
        theme=theme,
    )
    longest = max([1.0, *(wait for trace in traces.values() for wait in waits(trace, priority)[0])])
    with charts.style(theme):
        for number, (name, trace) in enumerate(traces.items()):
            waits_ms, task_count = waits(trace, priority)
            color = colour(SHADES[number % len(SHADES)], theme)
            heights = [100 * (index + 1) / max(task_count, 1) for index in range(len(waits_ms))]
            ax.step(
                [0, *waits_ms, longest * 1.02],
                [0, *heights, heights[-1] if heights else 0],
                where="post",
                color=color,
            )
            ax.text(
                longest * 1.03,
                heights[-1] if heights else 0,
                name,
                color=color,
                va="center",
                fontsize=charts.scale_pt(10),
            )
        ax.set_ylim(0, 105)
        ax.set_xlim(0, longest * 1.25)
    return ax


def waits(trace: Trace, priority: int | None = None) -> tuple[list[float], int]:
    """Return the sorted waits until the first placement, in milliseconds, and the number of all
    tasks.
    """
    jobs = trace.parameters.jobs
    submitted = dict[str, int]()
    first_waits = dict[str, float]()
    for step in trace:
        if step.kind == "submit":
            submitted[step.detail.job] = step.detail.get("arrived_us", step.time_us)
        elif step.kind == "place" and step.detail.task not in first_waits:
            job = step.detail.task.rpartition("/")[0]
            first_waits[step.detail.task] = (step.time_us - submitted[job]) / 1000
    selected_jobs = [
        name for name in submitted if priority is None or jobs[name].priority == priority
    ]
    sorted_waits = sorted(
        wait for task, wait in first_waits.items() if task.rpartition("/")[0] in selected_jobs
    )
    return sorted_waits, sum(jobs[name].tasks for name in selected_jobs)


def outcome_table(runs: Mapping[str, Trace | Outcome]) -> pd.DataFrame:
    """Build a table with one column per run and one row per result; utilization and stranded are in
    percent, times in milliseconds.
    """
    return pd.DataFrame(
        {
            name: _tabulate_outcome(run if isinstance(run, Outcome) else outcome(run))
            for name, run in runs.items()
        }
    )


def _tabulate_outcome(results: Outcome) -> dict[str, float]:
    column: dict[str, float] = defaultdict(float)
    for name in NAMES:
        if name in results.utilisation:
            column[f"{name} used (%)"] = round(100 * results.utilisation[name], 1)
            column[f"{name} stranded (%)"] = round(100 * results.stranded[name], 1)
    for priority in sorted(results.wait_ms, reverse=True):
        column[f"wait, priority {priority} (ms)"] = round(results.wait_ms[priority], 1)
    column |= {
        "placed": results.placed,
        "pending": results.pending,
        "finished": results.finished,
        "preemptions": results.preemptions,
    }
    column |= {
        "lost": results.lost,
        "recovered": results.recovered,
        "recovery (ms)": round(results.recovery_ms, 1),
        "fairness": round(results.fairness, 3),
    }
    return dict(column)
