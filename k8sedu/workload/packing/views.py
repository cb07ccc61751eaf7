"""Charts of packing runs: GPUs allocated against GPUs requested, with the published curves."""

from collections.abc import Mapping

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.workload.packing.curve import Mean
from k8sedu.workload.packing.policies import POLICIES
from k8sedu.workload.views.labels import label_line_ends

__all__ = ["allocation_chart", "allocation_table"]

SHADES = ("grey", "sky", "orange", "purple", "blue", "green")
NAMES = {
    "random": Words("random", "随机"),
    "dotprod": Words("dot product", "点积"),
    "gpuclustering": Words("GPU clustering", "GPU 聚类"),
    "gpupacking": Words("GPU packing", "GPU 装箱"),
    "bestfit": Words("best fit", "最佳适配"),
    "fgd": Words("FGD", "FGD"),
}


@keep_text_plain()
def allocation_chart(
    means: Mapping[str, Mean],
    *,
    published: Mapping[str, Mean] | None = None,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot GPUs allocated against GPUs requested, one curve per policy, from 80 %; the published
    means are drawn as rings.

    Args:
        means: as returned by `k8sedu.workload.packing.mean`.
        published: as returned by `k8sedu.workload.packing.published.parse`.
        ax: the Axes to draw on.
        language: "en" or "zh".
        theme: "light" or "dark".
    """
    ax = charts.axes(
        ax,
        title=Words(
            "Better packing leaves GPUs free when other policies run out",
            "装箱效果更好的策略，在其他策略用尽时仍有空闲 GPU",
        ).in_(language),
        x=Words("GPUs requested (% of all)", "已请求的 GPU（占总量的 %）").in_(language),
        y=Words("GPUs allocated (% of all)", "已分配的 GPU（占总量的 %）").in_(language),
        theme=theme,
    )
    ends = {}
    with charts.style(theme):
        for policy, curve in means.items():
            ends[policy] = _draw_curve(ax, curve, theme)
        _set_up_axes(ax, means, theme=theme, language=language)
        for policy, published_curve in (published or {}).items():
            if policy in means:
                _draw_published_rings(ax, published_curve, theme)
    labels = {policy: NAMES[policy].in_(language) if policy in NAMES else policy for policy in ends}
    label_line_ends(
        ax,
        {f"{labels[policy]}  {y:.1f}": (x, y, shade_of(policy)) for policy, (x, y) in ends.items()},
        theme=theme,
    )
    with charts.style(theme):
        if published:
            note = Words("rings: published averages", "圆圈：已发表的均值").in_(language)
            ax.text(
                0.99,
                0.03,
                note,
                transform=ax.transAxes,
                fontsize=10,
                ha="right",
                color=colour("muted", theme),
            )
    return ax


def _draw_curve(ax: Axes, mean_curve: Mean, theme: Theme) -> tuple[float, float]:
    color = colour(shade_of(mean_curve.policy), theme)
    xs = list(mean_curve.allocation)
    ys = list(mean_curve.allocation.values())
    ax.plot(xs, ys, color=color)
    if mean_curve.runs > 1:
        deviations = [mean_curve.deviation[x] for x in xs]
        below = [y - d for y, d in zip(ys, deviations, strict=True)]
        above = [y + d for y, d in zip(ys, deviations, strict=True)]
        ax.fill_between(xs, below, above, color=color, alpha=0.18, linewidth=0)
    return xs[-1], ys[-1]


def _draw_published_rings(ax: Axes, published: Mean, theme: Theme) -> None:
    """Draw the published means within the axes; rings on the edge are not clipped."""
    low, high = ax.get_xlim()
    visible = {x: y for x, y in published.allocation.items() if low <= x <= high}
    color = colour(shade_of(published.policy), theme)
    ax.plot(
        list(visible),
        list(visible.values()),
        "o",
        markersize=5,
        markerfacecolor="none",
        color=color,
        clip_on=False,
    )


def _set_up_axes(
    ax: Axes, means: Mapping[str, Mean], *, theme: Theme, language: str | None
) -> None:
    """Set the limits and ticks, and draw the diagonal on which every request is met."""
    max_load = max((max(curve.allocation) for curve in means.values()), default=100)
    start = 80 if max_load > 100 else max_load // 20 * 10
    lowest = min(
        (y for curve in means.values() for x, y in curve.allocation.items() if x >= start),
        default=start,
    )
    ax.plot(
        [0, max_load],
        [0, max_load],
        color=colour("line", theme),
        linewidth=1.2,
        linestyle=(0, (4, 3)),
        zorder=0,
    )
    ax.set_xlim(start, max_load)
    ax.set_ylim(min(lowest, start) - 1, 101)
    ax.set_xticks(range(int(start), max_load + 1, 10))
    if max_load > 100:
        note = Words("everything requested", "请求全部得到满足").in_(language)
        ax.text(98.6, 99.2, note, fontsize=10, ha="right", color=colour("muted", theme))


def shade_of(policy: str) -> str:
    """Return the color of a policy's curve, which is the same in every chart. Policies other than
    the six built-in ones share two colors, depending on how their names end.
    """
    if policy in POLICIES:
        return SHADES[POLICIES.index(policy)]
    return "ink" if policy.endswith("most-allocated") else "vermillion"


def allocation_table(
    means: Mapping[str, Mean],
    *,
    published: Mapping[str, Mean] | None = None,
    at: tuple[int, ...] = (100, 130),
) -> pd.DataFrame:
    """Build a table with one row per policy: GPUs allocated (%) at given percentages requested,
    with standard deviation and, if given, the published means.

    Columns: `N %`, `N % sd`, and with `published` also `N % published` and `N % gap` (ours minus
    theirs).
    """
    rows = {}
    for policy, curve in means.items():
        row: dict[str, float] = {}
        published_curve = (published or {}).get(policy)
        for percent in at:
            if percent not in curve.allocation:
                continue
            row |= {
                f"{percent} %": round(curve.allocation[percent], 2),
                f"{percent} % sd": round(curve.deviation[percent], 2),
            }
            if published_curve is not None and percent in published_curve.allocation:
                gap = curve.allocation[percent] - published_curve.allocation[percent]
                row |= {
                    f"{percent} % published": round(published_curve.allocation[percent], 2),
                    f"{percent} % gap": round(gap, 2),
                }
        rows[policy] = row
    return pd.DataFrame.from_dict(rows, orient="index")
