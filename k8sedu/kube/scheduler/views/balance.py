"""Compare two profiles on the same Pods: how full each node is at the end, and how evenly the nodes
are used.

Each node has a row. The bars of one profile point left, and the bars of the other point right. For
many nodes the shares are sorted and drawn as curves: a flat curve is even, a steep one is packed.
"""

from collections.abc import Iterator
from statistics import median

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.ticker import FuncFormatter

from k8sedu.kube.scheduler.explain.comparison import Comparison, Side
from k8sedu.language import Words, plural, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour

MAX_NODES_WITH_BARS = 24
"""With more nodes than this, the shares are drawn as curves."""
RESOURCE_STYLES = (
    ("cpu", Words("cpu", "cpu"), "blue", -0.19),
    ("memory", Words("memory", "内存"), "orange", 0.19),
)
"""Each resource with its label, its color, and the offset of its bar from the middle of a row."""

# The size of the figure, in inches.
_WIDTH = 7.6
_CURVES_HEIGHT = 4.0
_ROW_HEIGHT = 0.32
_HEIGHT_WITHOUT_ROWS = 1.7
_HEADING_HEIGHT = 0.7
_LEGEND_DROP = 0.75

# Positions in the bar chart: x is in percent, and y is in rows, with the headings above row 0.
_BAR_HEIGHT = 0.34
_X_LIMIT = 104
_HEADING_X = _X_LIMIT // 2
_TOP_Y = -1.7
_PROFILE_NAME_Y = -1.3
_COUNTS_Y = -0.72


def imbalance_table(comparison: Comparison) -> pd.DataFrame:
    """Return how evenly each profile uses the nodes: a row per resource and profile.

    Columns: mean float, deviation float, least float, most float (all in % of a node), empty_nodes
    int, pending int.
    """
    rows = [
        {**row, **{key: round(value, 1) for key, value in row.items() if isinstance(value, float)}}
        for row in comparison.imbalance()
    ]
    return pd.DataFrame(rows).set_index(["resource", "profile"])


@keep_text_plain()
def imbalance_chart(
    comparison: Comparison,
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw how full each node is with each profile, in % of its allocatable resources.

    Args:
        comparison: the result of `compare`.
        ax: the axes to draw on.
        language: "en" or "zh".
        theme: the color theme.
    """
    nodes = list(comparison.one.pods)
    bars_height = _HEIGHT_WITHOUT_ROWS + _ROW_HEIGHT * len(nodes)
    size = (_WIDTH, _CURVES_HEIGHT if len(nodes) > MAX_NODES_WITH_BARS else bars_height)
    ax = charts.axes(ax, title=_format_title(comparison).in_(language), theme=theme, size=size)
    with charts.style(theme):
        if len(nodes) > MAX_NODES_WITH_BARS:
            _draw_curves(ax, comparison, language, theme)
        else:
            _draw_mirrored_bars(ax, comparison, nodes, language, theme)
    rows = (row for side in comparison.sides for row in _describe_side(side))
    describe_axes(ax, tuple(rows), language)
    return ax


def _describe_side(side: Side) -> Iterator[StateRow]:
    empty = Words(plural(side.empty_nodes, "empty node"), f"{side.empty_nodes} 个空节点")
    pending = Words(plural(len(side.pending), "pending Pod"), f"{len(side.pending)} 个 Pod 未调度")
    yield StateRow(side.profile, (Fact(empty), Fact(pending)))
    for resource, resource_label, _, _ in RESOURCE_STYLES:
        shares = side.taken[resource]
        facts = [Fact(f"{node} {share:.0f}%") for node, share in shares.items()]
        if len(shares) > MAX_NODES_WITH_BARS:
            ranked = sorted(shares.values())
            templates = (
                "{a:.0f}% to {b:.0f}%, median {m:.0f}%",
                "{a:.0f}% 到 {b:.0f}%，中位数 {m:.0f}%",
            )
            facts = [Fact(say(*templates, a=ranked[0], b=ranked[-1], m=median(ranked)))]
        subject = say("{x} allocated by {y}", "{y} 已分配的 {x}", x=resource_label, y=side.profile)
        yield StateRow(subject, tuple(facts))


def _format_title(comparison: Comparison) -> Words:
    left, right = (side.imbalance["cpu"].deviation for side in comparison.sides)
    moved = len(comparison.differences)
    pods = len(comparison.one.placements)
    english = (
        f"{moved} of {plural(pods, 'Pod is', 'Pods are')} on a different node; standard deviation"
        f" of cpu: {left:.0f} % and {right:.0f} %"
    )
    chinese = (
        f"{pods} 个 Pod 中 {moved} 个所在节点不同；节点间 CPU 的标准差为 {left:.0f}% 与"
        f" {right:.0f}%"
    )
    return Words(english, chinese)


def _draw_mirrored_bars(
    ax: Axes, comparison: Comparison, nodes: list[str], language: str | None, theme: Theme
) -> None:
    for side, sign in zip(comparison.sides, (-1, 1), strict=True):
        for resource, _, role, offset in RESOURCE_STYLES:
            widths = [sign * side.taken[resource].get(node, 0.0) for node in nodes]
            ax.barh(
                [row + offset for row in range(len(nodes))],
                widths,
                height=_BAR_HEIGHT,
                color=colour(role, theme),
                linewidth=0,
            )
        _draw_profile_heading(ax, side, sign, language, theme)
    # These empty bars only provide the entries of the legend.
    for _, label, role, _ in RESOURCE_STYLES:
        ax.barh(0, 0, color=colour(role, theme), label=label.in_(language))
    ax.axvline(0, color=colour("muted", theme), linewidth=1)
    ax.set_yticks(range(len(nodes)), nodes)
    ax.set_ylim(len(nodes) - 0.4, _TOP_Y)
    ax.set_xlim(-_X_LIMIT, _X_LIMIT)
    ax.xaxis.set_major_formatter(FuncFormatter(_format_distance))
    ax.set_xlabel(Words("% allocated", "已分配（%）").in_(language))
    ax.grid(axis="x", color=colour("line", theme))
    # The anchor is a fraction of the axes' height, but its distance in inches must stay the same.
    axes_height = _HEADING_HEIGHT + _ROW_HEIGHT * len(nodes)
    legend_y = -0.02 - _LEGEND_DROP / axes_height
    ax.legend(loc="lower right", ncols=2, fontsize=9, bbox_to_anchor=(1, legend_y))


def _draw_profile_heading(
    ax: Axes, side: Side, sign: int, language: str | None, theme: Theme
) -> None:
    """Draw the name of a profile, and its numbers of empty nodes and pending Pods."""
    x = _HEADING_X * sign
    ax.text(
        x, _PROFILE_NAME_Y, side.profile, ha="center", va="center", fontsize=10.5, weight="bold"
    )
    counts = Words(
        f"{side.empty_nodes} empty, {len(side.pending)} pending",
        f"空节点 {side.empty_nodes}，未调度 {len(side.pending)}",
    )
    ax.text(
        x,
        _COUNTS_Y,
        counts.in_(language),
        ha="center",
        va="center",
        fontsize=9,
        color=colour("muted", theme),
    )


def _draw_curves(ax: Axes, comparison: Comparison, language: str | None, theme: Theme) -> None:
    for side, is_dashed in zip(comparison.sides, (False, True), strict=True):
        for resource, resource_label, role, _ in RESOURCE_STYLES:
            shares = sorted(side.taken[resource].values(), reverse=True)
            label = f"{side.profile}, {resource_label.in_(language)}"
            (line,) = ax.plot(
                range(1, len(shares) + 1), shares, color=colour(role, theme), label=label
            )
            if is_dashed:
                line.set_dashes((4, 2))
    ax.set_xlabel(Words("nodes, fullest first", "节点，从最满的开始").in_(language))
    ax.set_ylabel(
        Words("% of the node's allocatable resources", "占节点可分配量（%）").in_(language)
    )
    ax.set_ylim(0, 128)  # leaves room for the legend above 100 %
    ax.set_yticks(range(0, 101, 20))
    ax.legend(fontsize=9, ncols=2, loc="upper right")


def _format_distance(value: float, _position: object) -> str:
    return f"{abs(value):.0f}"
