"""Compare several managers on one workload: utilization, packing and waiting times.

Each chart takes runs by name, and a run has the same color in every chart. A dashed line marks a
machine failure, a dotted one a failure of the master.
"""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

import matplotlib.pyplot as plt
from matplotlib.axes import Axes
from matplotlib.figure import Figure

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import Incident, mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.views.charts import SHADES, used_over_time, waits
from k8sedu.workload.views.incidents import incidents_of
from k8sedu.workload.views.labels import label_line_ends

if TYPE_CHECKING:
    from collections.abc import Sequence

INSTANTS = 240
"""Number of moments from which the packing chart chooses one."""
HALF = 0.5
PITCH = 1.5
RESOURCES = {
    "cpu": Words("CPU", "CPU"),
    "memory": Words("memory", "内存"),
    "disk": Words("disk", "磁盘"),
    "gpu": Words("GPU", "GPU"),
}


class ComparisonError(K8sEduError, ValueError):
    """Raised if runs cannot be compared."""


@keep_text_plain()
def comparison(
    runs: Mapping[str, Trace],
    *,
    resource: str = "cpu",
    language: str | None = None,
    theme: Theme = "light",
) -> Figure:
    """Compare several runs on one page: utilization over time, the machines at the fullest moment,
    and waits by priority.

    Raises:
        ComparisonError: there is no run.
    """
    priorities = _list_priorities(runs)[:3]
    with charts.style(theme):
        figure = plt.figure(figsize=(11, 8))
        upper, lower = figure.subfigures(2, 1, height_ratios=(1, 0.9), squeeze=False)[:, 0]
        left, right = upper.subplots(1, 2, width_ratios=(1.9, 1))
        panels = list(lower.subplots(1, len(priorities), squeeze=False)[0])
    utilisation_lines(runs, resource=resource, ax=left, language=language, theme=theme)
    packing_chart(runs, resource=resource, ax=right, language=language, theme=theme)
    waits_by_priority(runs, axes=panels, language=language, theme=theme)
    return figure


@keep_text_plain()
def utilisation_lines(
    runs: Mapping[str, Trace],
    *,
    resource: str = "cpu",
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot how much of a resource ("cpu", "memory", "disk", "gpu") running tasks request over time,
    one line per run.

    Raises:
        ComparisonError: there is no run.
    """
    _require_runs(runs)
    name = RESOURCES[resource].in_(language)
    ax = charts.axes(
        ax,
        title=Words(f"{name} in use over time", f"{name} 占用随时间的变化").in_(language),
        y=Words("% of total capacity", "占全部机器资源（%）").in_(language),
        theme=theme,
    )
    end_us = max(trace.duration_us for trace in runs.values())
    ends = {}
    with charts.style(theme):
        for (label, trace), role in zip(runs.items(), _choose_run_colors(runs), strict=True):
            points = used_over_time(trace, resource)
            ax.step(
                [time_us for time_us, _ in points],
                [100 * share for _, share in points],
                where="post",
                color=colour(role, theme),
                linewidth=1.6,
            )
            _, last_share = points[-1]
            ends[label] = (end_us, 100 * last_share, role)
        ax.set_ylim(0, 105)
    charts.time_axis(ax, start_us=0, end_us=end_us)
    mark(ax, _merge_incidents(runs), theme=theme, language=language)
    label_line_ends(ax, ends, theme=theme)
    return ax


def _merge_incidents(runs: Mapping[str, Trace]) -> list[Incident]:
    """Return the faults once, since they are usually the same in all runs, and each run's changes
    of leader under its name.
    """
    faults: dict[tuple[int, str], Incident] = {}
    leaders = []
    for label, trace in runs.items():
        for incident in incidents_of(trace):
            if incident.what == "leader":
                text = Words(f"{label}: new leader", f"{label}：新领导者")
                leaders.append(incident._replace(text=text))
            else:
                faults.setdefault((incident.time_us, incident.what), incident)
    return [*faults.values(), *leaders]


@keep_text_plain()
def packing_chart(
    runs: Mapping[str, Trace],
    *,
    at_ms: float | None = None,
    resource: str = "cpu",
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw every machine at one moment, a row of bars per run, the fullest machine first: spreading
    gives bars of similar height, packing gives full and empty machines.

    Args:
        runs: name → run.
        at_ms: the moment; by default, the first at which half of the resource is in use, averaged
            over all runs, because the strategies differ most at this moment.
        resource: "cpu", "memory", "disk" or "gpu".
        ax: the Axes to draw on.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        ComparisonError: there is no run.
    """
    _require_runs(runs)
    at_us = half_full_us(runs, resource) if at_ms is None else round(at_ms * 1000)
    name = RESOURCES[resource].in_(language)
    seconds = f"{at_us / 1e6:.3g}"
    title = Words(f"{name} of each machine at {seconds} s", f"第 {seconds} 秒各机器的 {name}")
    x_label = Words("machines, fullest first", "机器（按占用从高到低）")
    ax = charts.axes(ax, title=title.in_(language), x=x_label.in_(language), theme=theme)
    with charts.style(theme):
        rows = list(zip(runs.items(), _choose_run_colors(runs), strict=True))
        for number, ((label, trace), role) in enumerate(reversed(rows)):
            shares = sorted(machine_shares(trace, at_us, resource), reverse=True)
            _draw_bar_row(ax, number, shares, role, theme)
            ax.text(
                0,
                number * PITCH + 1.06,
                label,
                fontsize=9.5,
                color=colour(role, theme),
                va="bottom",
                ha="left",
            )
        ax.set_yticks([])
        ax.set_xticks([])
        ax.set_ylim(0, len(rows) * PITCH)
        for spine in ("left", "bottom"):
            ax.spines[spine].set_visible(False)
    return ax


def _draw_bar_row(ax: Axes, row: int, shares: Sequence[float], role: str, theme: Theme) -> None:
    positions = range(len(shares))
    bottom = row * PITCH
    outline = colour("line", theme)
    ax.bar(
        positions,
        [1] * len(shares),
        bottom=bottom,
        width=0.82,
        align="edge",
        color="none",
        edgecolor=outline,
        linewidth=1,
    )
    filled = [min(share, 1) for share in shares]
    ax.bar(
        positions,
        filled,
        bottom=bottom,
        width=0.82,
        align="edge",
        color=colour(role, theme),
        alpha=0.75,
    )


def half_full_us(runs: Mapping[str, Trace], resource: str = "cpu") -> int:
    """Return the first moment (µs) at which half of a resource is in use, averaged over all runs;
    the fullest moment if that never happens.
    """
    end_us = max(trace.duration_us for trace in runs.values())
    instants = [end_us * number // INSTANTS for number in range(INSTANTS + 1)]
    means = [0.0] * len(instants)
    for trace in runs.values():
        times_us, shares = zip(*used_over_time(trace, resource), strict=True)
        index = 0
        for number, instant in enumerate(instants):
            while index + 1 < len(times_us) and times_us[index + 1] <= instant:
                index += 1
            means[number] += shares[index] / len(runs)
    for instant, mean in zip(instants, means, strict=True):
        if mean >= HALF:
            return instant
    return instants[means.index(max(means))]


def machine_shares(trace: Trace, at_us: int, resource: str) -> Iterator[float]:
    """Return the requested share of each machine's resource at one moment; machines without that
    resource are left out.
    """
    jobs = trace.parameters.jobs
    machines = trace.parameters.machines
    machine_by_task: dict[str, str] = {}
    for step in trace:
        if step.time_us > at_us:
            break
        if step.kind == "place":
            machine_by_task[step.detail.task] = step.detail.machine
        elif step.kind in {"preempt", "finish", "fail", "lost", "delete"}:
            machine_by_task.pop(step.detail.get("task", ""), None)
    used: dict[str, int] = dict.fromkeys(machines, 0)
    for task, machine in machine_by_task.items():
        used[machine] += jobs[task.rpartition("/")[0]].request.get(resource, 0)
    yield from (
        used[name] / machine.capacity[resource]
        for name, machine in machines.items()
        if machine.capacity.get(resource)
    )


@keep_text_plain()
def waits_by_priority(
    runs: Mapping[str, Trace],
    *,
    axes: "Sequence[Axes] | None" = None,
    language: str | None = None,
    theme: Theme = "light",
) -> list[Axes]:
    """Plot how long tasks wait for their first machine: a panel for each of the three highest
    priorities, a line per run.

    A line that ends below 100 % means that some tasks were never placed.

    Raises:
        ComparisonError: there is no run.
    """
    priorities = _list_priorities(runs)[:3]
    if axes is None:
        with charts.style(theme):
            _, row = plt.subplots(
                1, len(priorities), figsize=(3.7 * len(priorities), 3.8), squeeze=False
            )
        axes = list(row[0])
    longest_s = _find_longest_wait_s(runs, priorities)
    x_label = Words("waiting time (s)", "等待时间（秒）").in_(language)
    for number, (priority, ax) in enumerate(zip(priorities, axes, strict=True)):
        title = Words(f"Mean wait at priority {priority}", f"优先级 {priority} 的等待（均值）")
        y_label = Words("share of tasks (%)", "任务占比（%）").in_(language) if number == 0 else ""
        charts.axes(ax, title=title.in_(language), x=x_label, y=y_label, theme=theme)
        _draw_wait_cdfs(ax, runs, priority, longest_s, theme)
    return list(axes)


def _find_longest_wait_s(runs: Mapping[str, Trace], priorities: Sequence[int]) -> float:
    waits_s = [0.1]  # the axis needs a length even if no task waits
    for trace in runs.values():
        for priority in priorities:
            waits_ms, _ = waits(trace, priority)
            waits_s += [wait / 1000 for wait in waits_ms]
    return max(waits_s)


def _draw_wait_cdfs(
    ax: Axes, runs: Mapping[str, Trace], priority: int, longest_s: float, theme: Theme
) -> None:
    ends: dict[str, tuple[float, float, str]] = {}
    with charts.style(theme):
        for (label, trace), role in zip(runs.items(), _choose_run_colors(runs), strict=True):
            waits_ms, task_count = waits(trace, priority)
            heights = [100 * (index + 1) / max(task_count, 1) for index in range(len(waits_ms))]
            last = heights[-1] if heights else 0.0
            seconds = [0.0, *(wait / 1000 for wait in waits_ms), longest_s]
            ax.step(
                seconds,
                [0.0, *heights, last],
                where="post",
                color=colour(role, theme),
                linewidth=1.6,
            )
            mean = sum(waits_ms) / len(waits_ms) / 1000 if waits_ms else 0.0
            # Most lines end at 100 %, so the labels are stacked in the empty area below them.
            label_y = 7.5 * (len(runs) - len(ends))
            ends[f"{label}: {mean:.1f} s"] = (0.34 * longest_s, label_y, role)
        ax.set_ylim(0, 105)
        ax.set_xlim(-0.02 * longest_s, longest_s * 1.02)
    label_line_ends(ax, ends, theme=theme, size=9.5)


def _choose_run_colors(runs: Mapping[str, Trace]) -> list[str]:
    return [SHADES[number % len(SHADES)] for number in range(len(runs))]


def _list_priorities(runs: Mapping[str, Trace]) -> list[int]:
    _require_runs(runs)
    jobs: Mapping[str, Frozen] = next(iter(runs.values())).parameters.jobs
    return sorted({job.priority for job in jobs.values()}, reverse=True)


def _require_runs(runs: Mapping[str, Trace]) -> None:
    if not runs:
        raise ComparisonError("at least one run is required")
