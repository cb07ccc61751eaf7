"""Three curves that are often confused: the number of rules, the comparisons for a first packet,
and the lines that a change writes.

The model counts compared rules and written lines, so its numbers are the same on every machine.
Published measurements are in seconds on real clusters; they have their own axis, and each
measurement is labeled with its source.
"""

from collections.abc import Callable, Iterable
from typing import Any

import pandas as pd
from matplotlib import pyplot as plt
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.ticker import FuncFormatter, NullFormatter

from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour

ROLES = {"userspace": "purple", "iptables": "orange", "ipvs": "blue", "nftables": "green"}
MARKERS = {"userspace": "v", "iptables": "o", "ipvs": "s", "nftables": "D"}
SERVICES = Words("Services", "Service 数")
_CHART_SIZE = (6.2, 3.8)
_THREE_CHARTS_SIZE = (14.4, 4.2)
_ONE_CHANGE_DASHES = (3, 2)
_PUBLISHED_MARGIN = 30
"""The factor by which the logarithmic axis extends beyond the published measurements."""


def cost_table(costs: Iterable[Any]) -> pd.DataFrame:
    """Return the rows of `sim.scaling` as a table: mode, services, rules, asked_first, asked_last,
    asked_mean, written_full, written_change, full_s, change_s, walk_s (the last three are empty
    without a clock).

    Raises:
        WalkError: there is no data to show.
    """
    return pd.DataFrame(_require_costs(costs)).set_index(["mode", "services"])


def _require_costs(costs: Iterable[Any]) -> list[Any]:
    cost_list = list(costs)
    if not cost_list:
        raise WalkError("got no costs, expected the result of kube.proxy.scaling(…)")
    return cost_list


@keep_text_plain()
def rules_chart(
    costs: Iterable[Any],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the number of rules on a node by the number of Services.

    Raises:
        WalkError: there is no data to show.
    """
    title = Words(
        "iptables and nftables have rules for each Service",
        "iptables 和 nftables 为每个 Service 都有规则",
    )
    y_label = Words("rules on a node", "每个节点的规则数")
    return _draw_curves(
        costs, lambda cost: cost.rules, title, y_label, ax=ax, language=language, theme=theme
    )


@keep_text_plain()
def first_packet_chart(
    costs: Iterable[Any],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the average number of comparisons for the first packet of a connection, by the number of
    Services.

    Raises:
        WalkError: there is no data to show.
    """
    title = Words(
        "First packet: lists get longer, hash lookups do not",
        "首个数据包：列表越来越长，哈希表不变",
    )
    y_label = Words("checks per first packet", "首个数据包的比较次数")
    return _draw_curves(
        costs, lambda cost: cost.asked_mean, title, y_label, ax=ax, language=language, theme=theme
    )


@keep_text_plain()
def rewrite_chart(
    costs: Iterable[Any],
    *,
    published: Iterable[Any] = (),
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the number of lines that a sync writes: for all Services (solid) and for one changed
    Service (dashed). Published seconds have their own axis.

    Args:
        costs: the result of `sim.scaling`.
        published: measurements such as `sim.PUBLISHED`; only those of the curve "rewrite" with
            seconds are drawn.
        ax: where to draw.
        language: "en" or "zh".
        theme: the color theme.

    Raises:
        WalkError: there is no data to show.
    """
    cost_list = _require_costs(costs)
    title = Words("Solid: full sync; dashed: one change", "实线：全量同步；虚线：只写一处变化")
    y_label = Words("lines or commands written", "写入的行或指令数")
    ax = _draw_curves(
        cost_list,
        lambda cost: cost.written_full,
        title,
        y_label,
        ax=ax,
        language=language,
        theme=theme,
    )
    with charts.style(theme):
        for mode in dict.fromkeys(cost.mode for cost in cost_list):
            rows = [cost for cost in cost_list if cost.mode == mode]
            ax.plot(
                [row.services for row in rows],
                [max(1, row.written_change) for row in rows],
                color=_color_of(mode, theme),
                dashes=_ONE_CHANGE_DASHES,
            )
        # An empty line adds the dashes to the legend.
        ax.plot(
            [],
            [],
            color=colour("muted", theme),
            dashes=_ONE_CHANGE_DASHES,
            label=Words("one change", "一处变化").in_(language),
        )
        measurements = [
            item for item in published if item.curve == "rewrite" and item.seconds is not None
        ]
        if measurements:
            _draw_published(ax, measurements, language, theme)
        ax.set_ylim(1, ax.get_ylim()[1] * 20)  # room for the legend above the lines
        ax.legend(loc="upper left", fontsize=9, handlelength=2.4, ncols=2)
    return ax


def _draw_published(ax: Axes, measurements: list[Any], language: str | None, theme: Theme) -> None:
    """Draw published measurements, in seconds, on the right axis."""
    right = ax.twinx()
    right.set_yscale("log")
    right.spines["right"].set_visible(True)
    right.spines["right"].set_color(colour("muted", theme))
    right.tick_params(colors=colour("muted", theme))
    right.set_ylabel(
        Words("published times, s (hollow)", "公开测量值，秒（空心）").in_(language),
        color=colour("muted", theme),
    )
    for source in dict.fromkeys(measurement.source for measurement in measurements):
        from_source = [measurement for measurement in measurements if measurement.source == source]
        for mode in dict.fromkeys(measurement.mode for measurement in from_source):
            rows = [measurement for measurement in from_source if measurement.mode == mode]
            right.plot(
                [row.services for row in rows],
                [row.seconds for row in rows],
                linestyle="none",
                marker=MARKERS[mode],
                markersize=6,
                markerfacecolor="none",
                color=_color_of(mode, theme),
            )
    lowest = min(measurement.seconds for measurement in measurements)
    highest = max(measurement.seconds for measurement in measurements)
    right.set_ylim(lowest / _PUBLISHED_MARGIN, highest * _PUBLISHED_MARGIN)
    right.yaxis.set_major_formatter("{x:g}")


def _draw_curves(
    costs: Iterable[Any],
    measure: Callable[[Any], float],
    title: Words,
    y_label: Words,
    *,
    ax: Axes | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    cost_list = _require_costs(costs)
    ax = charts.axes(
        ax,
        title=title.in_(language),
        x=SERVICES.in_(language),
        y=y_label.in_(language),
        theme=theme,
        size=_CHART_SIZE,
    )
    with charts.style(theme):
        for mode in dict.fromkeys(cost.mode for cost in cost_list):
            rows = sorted(
                (cost for cost in cost_list if cost.mode == mode), key=lambda cost: cost.services
            )
            ax.plot(
                [row.services for row in rows],
                [max(1, measure(row)) for row in rows],
                color=_color_of(mode, theme),
                marker=MARKERS.get(mode, "o"),
                markersize=5,
                label=mode,
            )
        ax.set_xscale("log")
        ax.set_yscale("log")
        ax.set_ylim(1)
        for axis in (ax.xaxis, ax.yaxis):
            axis.set_major_formatter(FuncFormatter(charts.format_tick))
            axis.set_minor_formatter(NullFormatter())
        ax.grid(axis="y")
        ax.legend(loc="upper left", fontsize=9)
    return ax


def _color_of(mode: str, theme: Theme) -> str:
    return colour(ROLES.get(mode, "grey"), theme)


@keep_text_plain()
def cost_curves(
    costs: Iterable[Any],
    *,
    published: Iterable[Any] = (),
    language: str | None = None,
    theme: Theme = "light",
) -> Figure:
    """Return the three curves side by side: rules, first packet, and rewriting with published
    measurements.

    Raises:
        WalkError: there is no data to show.
    """
    cost_list = _require_costs(costs)
    # This throwaway figure lets `charts.axes` set Matplotlib up before the real one is created.
    charts.axes(plt.figure(figsize=(1, 1)).add_subplot(), theme=theme)
    plt.close()
    with charts.style(theme):
        figure, (left, middle, right) = plt.subplots(1, 3, figsize=_THREE_CHARTS_SIZE)
    rules_chart(cost_list, ax=left, language=language, theme=theme)
    first_packet_chart(cost_list, ax=middle, language=language, theme=theme)
    rewrite_chart(cost_list, published=published, ax=right, language=language, theme=theme)
    for ax in (left, middle, right):
        ax.title.set_fontsize(10)
    return figure
