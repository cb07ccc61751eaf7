"""Limit, reservation and usage over time, as a chart and as a table."""

from collections.abc import Iterable

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.borg.views.usage.film import records_usage
from k8sedu.borg.views.usage.totals import KILLED, SERIES, UNITS, sample_steps
from k8sedu.language import Words, plural, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import mark
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import TimeScale, choose_lanes, period_of
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views import charts as workload_charts
from k8sedu.workload.views.decision.amounts import name_of
from k8sedu.workload.views.decision.runs import expect_frames
from k8sedu.workload.views.incidents import incidents_of

STYLES = {
    "limit": ("grey", "solid", 1.2),
    "reservation": ("blue", "dashed", 1.6),
    "usage": ("ink", "solid", 2.0),
    "capacity": ("vermillion", "dotted", 1.6),
}
"""Series → the color, style and width of its line."""
PERCENT = Words("%", "%")


@takes("resource", "only")
def usage_table(
    trace: Trace, *, resource: str = "cpu", only: str | Iterable[str] | None = None
) -> pd.DataFrame:
    """Return a row for each change: limit, reservation, usage and capacity in cores or GiB, and the
    number of tasks that are killed. `only` names machines.
    """
    expect_frames(trace, "borg")
    if resource not in UNITS:
        raise charts.ChartError(
            f"there is no resource {resource!r}, expected one of {', '.join(UNITS)}."
        )
    if not records_usage(trace):
        raise charts.ChartError(
            "this run was saved by a release that did not record the usage; simulate it again,"
            " for example with run.fork('')."
        )
    machines = tuple(choose_lanes(list(trace.parameters.machines), only))
    size, _ = UNITS[resource]
    rows = [
        (
            sample.time_us / 1_000,
            *(total[resource] / size for total in sample.totals),
            sample.is_kill,
        )
        for sample in sample_steps(trace, machines)
    ]
    instants = pd.DataFrame(rows, columns=["time_ms", *SERIES, "killed"]).groupby("time_ms")
    return instants.agg(dict.fromkeys(SERIES, "last") | {"killed": "sum"}).reset_index()


@chart
@takes("resource", "only")
@keep_text_plain()
def usage_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    resource: str = "cpu",
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the limit, the reservation and the usage of one resource, for the cell or `only` some
    machines, and mark where tasks are killed.
    """
    rows = usage_table(trace, resource=resource, only=only)
    scale = TimeScale(*period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms))
    unit = UNITS[resource][1]
    return _draw_totals(trace, rows, scale, resource, unit, ax=ax, language=language, theme=theme)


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
    """Plot the limit, the reservation and the usage in percent of all machines, as in Figure 12 of
    the paper. A run that did not record the usage shows only the limits.
    """
    if not records_usage(trace):
        return workload_charts.utilization_chart(
            trace,
            ax=ax,
            start_ms=start_ms,
            end_ms=end_ms,
            resource=resource,
            language=language,
            theme=theme,
        )
    rows = usage_table(trace, resource=resource)
    machines = trace.parameters.machines.values()
    total = sum(machine.capacity.get(resource, 0) for machine in machines) / UNITS[resource][0]
    rows[list(SERIES)] *= 100 / (total or 1)
    scale = TimeScale(*period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms))
    return _draw_totals(
        trace, rows, scale, resource, PERCENT, ax=ax, language=language, theme=theme
    )


def _draw_totals(
    trace: Trace,
    rows: pd.DataFrame,
    scale: TimeScale,
    resource: str,
    unit: Words,
    *,
    ax: Axes | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    is_in_period = (1_000 * rows.time_ms).between(scale.start_us, scale.end_us)
    kills = rows[is_in_period & (rows.killed > 0)]
    first = max(int((1_000 * rows.time_ms <= scale.start_us).sum()) - 1, 0)
    rows = rows[is_in_period | (rows.index == first)]
    title = _write_title(rows, unit, int(kills.killed.sum()))
    y_label = say("{name} ({unit})", "{name}（{unit}）", name=name_of(resource), unit=unit)
    ax = charts.axes(ax, title=title.in_(language), y=y_label.in_(language), theme=theme)
    times = [*rows.time_ms / 1_000, scale.x(scale.end_us)]
    with charts.style(theme):
        for name, (role, style, width) in STYLES.items():
            values = [*rows[name], rows[name].iloc[-1]]
            color = colour(role, theme)
            label = SERIES[name].in_(language)
            ax.step(times, values, where="post", color=color, ls=style, lw=width, label=label)
            if name != "capacity":
                ax.fill_between(times, values, step="post", color=color, alpha=0.12, lw=0)
        if len(kills):
            color = colour("vermillion", theme)
            ax.plot(
                kills.time_ms / 1_000,
                kills.usage,
                "X",
                color=color,
                ms=9,
                label=KILLED.in_(language),
            )
        ax.set_ylim(0, 1.1 * rows[list(SERIES)].to_numpy().max() or 1)
        scale.draw_axis(ax, language)
        draw_legend_below(ax)
    mark(ax, incidents_of(trace), theme=theme, language=language, unit_us=scale.unit_us)
    return ax


def _write_title(rows: pd.DataFrame, unit: Words, kill_count: int) -> Words:
    title = say(
        "Limits reach {limit:g}{gap}{unit}, and usage peaks at {usage:g}{gap}{unit}",
        "上限之和达到 {limit:g}{gap}{unit}，用量最高为 {usage:g}{gap}{unit}",
        gap="" if unit == PERCENT else " ",
        limit=round(rows.limit.max(), 1),
        usage=round(rows.usage.max(), 1),
        unit=unit,
    )
    if not kill_count:
        return title
    kills = plural(kill_count, "kill")  # the same task can be killed again
    return Words(f"{title.en}; {kills}", f"{title.zh}；任务被终止 {kill_count} 次")
