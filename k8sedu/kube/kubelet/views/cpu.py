"""A chart of how long a request takes under different CPU limits. Each limit has a lane, which is
solid while the work runs and hatched while it is throttled.

Surprisingly, the node is idle the whole time: although the CPU is free, the container may not use
it.
"""

from collections.abc import Sequence
from itertools import pairwise

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.lines import Line2D
from matplotlib.patches import Patch

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.cgroups import PERIOD_US, Stretch, list_run_intervals
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour

LIMITS = ("200m", "500m", "1")


@keep_text_plain()
def cpu_timeline(
    work_ms: int = 50,
    limits: Sequence[str] = LIMITS,
    *,
    threads: int = 1,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw how the same work runs under several CPU limits on an idle node.

    Args:
        work_ms: the CPU time of the work.
        limits: the CPU limits, as in a manifest: "200m" for a fifth of a core; "0" for none.
        threads: the number of threads that work in parallel.
        ax: the axes to draw on; by default, a new figure.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        QuantityError: a limit is not valid.
    """
    title = Words(
        f"{work_ms} ms of CPU time, on an idle node", f"{work_ms} 毫秒的 CPU 时间，节点空闲"
    )
    ax = charts.axes(
        ax, title=title.in_(language), theme=theme, size=(7.6, 0.6 * len(limits) + 1.3)
    )
    lanes = [
        list_run_intervals(1_000 * work_ms, Quantity(limit).milli_value, threads=threads)
        for limit in limits
    ]
    end_us = max(lane[-1].end_us for lane in lanes)
    with charts.style(theme):
        for number, lane in enumerate(lanes):
            _draw_lane(ax, number, lane, theme)
            elapsed_ms = lane[-1].end_us / 1_000
            duration_label = Words(f"{elapsed_ms:.0f} ms", f"{elapsed_ms:.0f} 毫秒").in_(language)
            ax.annotate(
                duration_label,
                (lane[-1].end_us, number),
                xytext=(6, 0),
                textcoords="offset points",
                va="center",
                color=colour("ink", theme),
                bbox={"facecolor": colour("paper", theme), "linewidth": 0, "pad": 1},
            )
        legend = ax.legend(handles=_make_legend(language, theme), loc="lower right", frameon=True)
        legend.get_frame().set(facecolor=colour("paper", theme), linewidth=0, alpha=1)
    period_count = -(-end_us // PERIOD_US)  # rounded up
    for period in range(1, period_count):
        ax.axvline(period * PERIOD_US, color=colour("muted", theme), linewidth=0.8, linestyle=":")
    no_limit_label = Words("no limit", "没有限制").in_(language)
    ax.set_yticks(
        range(len(limits)), [no_limit_label if not Quantity(limit) else limit for limit in limits]
    )
    ax.set_ylabel(Words("CPU limit", "CPU 限制").in_(language))
    ax.set_ylim(len(limits) - 0.4, -0.6)
    charts.time_axis(ax, start_us=0, end_us=end_us * 1.12, language=language)
    return ax


def _make_legend(language: str | None, theme: Theme) -> list[Artist]:
    runs = Words("runs", "运行").in_(language)
    waits = Words("throttled", "被限流").in_(language)
    period = Words("next period", "下一个周期").in_(language)
    return [
        Patch(color=colour("blue", theme), label=runs),
        Patch(fill=False, edgecolor=colour("vermillion", theme), hatch="////", label=waits),
        Line2D([], [], color=colour("muted", theme), linewidth=0.8, linestyle=":", label=period),
    ]


def _draw_lane(ax: Axes, number: int, lane: list[Stretch], theme: Theme) -> None:
    """Draw the work and its pauses."""
    for stretch in lane:
        ax.barh(
            number,
            stretch.end_us - stretch.start_us,
            left=stretch.start_us,
            height=0.5,
            color=colour("blue", theme),
            linewidth=0,
        )
    for stretch, following in pairwise(lane):
        if following.start_us > stretch.end_us:
            ax.barh(
                number,
                following.start_us - stretch.end_us,
                left=stretch.end_us,
                height=0.5,
                facecolor=colour("paper", theme),
                edgecolor=colour("vermillion", theme),
                hatch="////",
                linewidth=0.8,
            )
