"""Charts and tables of a Docker host: the growing port table, the containers' IP addresses over
time, and the port table at any step.
"""

from collections.abc import Iterator
from typing import SupportsIndex

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.ticker import MaxNLocator

from k8sedu.docker.views.film import require_docker_steps
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.incidents import CRASHES, IS_BACK, find_incidents_by_kind, mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import VERSION_COLORS, Theme, colour
from k8sedu.stage.signatures import chart_in_microseconds, chart_without_time
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes

ROLES = (*VERSION_COLORS, "green")
"""The colors of running containers, so none of them may mean waiting or failing."""
_CHARACTER_SHARE = 0.012
"""The share of the time axis that one character of a label needs."""


@chart_without_time
@keep_text_plain()
def growth_chart(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw the number of firewall rules, table rows and port conflicts against the number of
    running containers.

    Raises:
        PortsError: the trace is not a Docker run, or it has no frames.
    """
    ax = charts.axes(
        ax,
        title=Words(
            "Every container adds rows, rules and ever more conflicts",
            "容器越多，端口表、规则与冲突越多",
        ).in_(language),
        x=Words("containers on one host", "同一宿主机上的容器数").in_(language),
        y=Words("count", "数量").in_(language),
        theme=theme,
    )
    rows = growth(trace)
    series = {
        "rules": (Words("firewall rules", "防火墙规则"), "blue"),
        "conflicts": (Words("conflicts so far", "累计冲突"), "vermillion"),
        "rows": (Words("port table rows", "端口表行数"), "green"),
    }
    with charts.style(theme):
        last_values = [int(rows[name].iloc[-1]) for name in series]
        highest = rows[list(series)].to_numpy().max()
        label_ys = charts.apart(last_values, gap=highest / 16)
        for (name, (label, role)), label_y in zip(series.items(), label_ys, strict=True):
            color = colour(role, theme)
            ax.plot(rows["containers"], rows[name], color=color)
            text = f"{rows[name].iloc[-1]} {label.in_(language)}"
            ax.text(
                rows["containers"].iloc[-1] * 1.02,
                label_y,
                text,
                va="center",
                color=color,
                clip_on=False,
            )
    ax.set_xlim(0, max(1, rows["containers"].max()))
    ax.set_ylim(0)
    ax.xaxis.set_major_locator(MaxNLocator(8, integer=True))
    return ax


def growth(trace: Trace) -> pd.DataFrame:
    """Return a table with one row for each number of running containers. A row shows the last step
    with that number. The columns are containers, rows, rules and conflicts, all int64.
    """
    last = {
        step.frame.counts.running: step.frame.counts
        for step in require_docker_steps(trace)
        if step.frame is not None
    }
    rows = [
        (running, counts.rows, counts.rules, counts.conflicts)
        for running, counts in sorted(last.items())
    ]
    return pd.DataFrame(rows, columns=["containers", "rows", "rules", "conflicts"]).astype("int64")


@chart_in_microseconds
@keep_text_plain()
def address_timeline(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw one row per IP address of the bridge, with the containers that had it over time.

    Raises:
        PortsError: the trace is not a Docker run, or it has no frames.
    """
    ax = charts.axes(
        ax,
        title=Words(
            "An address is not a name: the containers' IP addresses over time",
            "地址不是名字：各容器 IP 地址随时间的变化",
        ).in_(language),
        theme=theme,
    )
    spans = list(tenures(trace))
    names = list(dict.fromkeys(name for name, *_ in spans))
    addresses = sorted(
        {address for _, address, *_ in spans}, key=lambda text: tuple(map(int, text.split(".")))
    )
    with charts.style(theme):
        for name, address, start_us, end_us in spans:
            role = ROLES[names.index(name) % len(ROLES)]
            lane = addresses.index(address)
            ax.barh(
                lane,
                end_us - start_us,
                left=start_us,
                height=0.62,
                color=colour(role, theme),
                edgecolor=colour("paper", theme),
            )
            if end_us - start_us > trace.duration_us * _CHARACTER_SHARE * len(name):
                ax.text(
                    (start_us + end_us) / 2,
                    lane,
                    name,
                    ha="center",
                    va="center",
                    color=colour(f"on:{role}", theme),
                    fontsize=10,
                )
    ax.set_yticks(range(len(addresses)), addresses)
    ax.invert_yaxis()
    charts.time_axis(ax, start_us=0, end_us=trace.duration_us)
    kinds = {"crash": CRASHES, "host_down": CRASHES, "host_up": IS_BACK}
    mark(ax, find_incidents_by_kind(trace, kinds), theme=theme, language=language)
    return ax


def tenures(trace: Trace) -> Iterator[tuple[str, str, int, int]]:
    """Return (container, address, start in µs, end in µs) for every IP address that a container
    had.
    """
    open_spans: dict[str, tuple[str, int]] = {}
    for step in require_docker_steps(trace):
        containers = step.expect_frame().containers
        addresses = {name: state.address for name, state in containers.items() if state.address}
        for name, (address, start_us) in list(open_spans.items()):
            if addresses.get(name) != address:
                yield name, address, start_us, step.time_us
                del open_spans[name]
        open_spans |= {
            name: (address, step.time_us)
            for name, address in addresses.items()
            if name not in open_spans
        }
    yield from (
        (name, address, start_us, trace.duration_us)
        for name, (address, start_us) in open_spans.items()
    )


def table(trace: Trace) -> pd.DataFrame:
    """Return a table with one row per step: time_us int64, kind, actor, and `text`, the output on a
    terminal.
    """
    rows = [(step.time_us, step.kind, step.actor, _describe_step(step)) for step in trace]
    return pd.DataFrame(rows, columns=["time_us", "kind", "actor", "text"]).astype(
        {"time_us": "int64"}
    )


def _describe_step(step: Step) -> str:
    detail = step.detail
    if "packet" in detail:
        rule = f" [{detail.rule}]" if detail.rule else ""
        return f"{detail.source} → {detail.destination} at {detail.place}{rule}"
    if "text" in detail:
        return str(detail.text)
    return " ".join(filter(None, [detail.get("address", ""), *detail.get("ports", ())]))


@takes("step")
def port_table(trace: Trace, *, step: SupportsIndex | Step = -1) -> pd.DataFrame:
    """Return the port table after a step.

    One row per published port; columns host_port int64, protocol, container, container_address,
    container_port int64.
    """
    require_docker_steps(trace)
    frame = trace.step(step).expect_frame()
    columns = ["host_port", "protocol", "container", "container_address", "container_port"]
    rows = pd.DataFrame([[row[name] for name in columns] for row in frame.rows], columns=columns)
    return rows.astype({"host_port": "int64", "container_port": "int64"})
