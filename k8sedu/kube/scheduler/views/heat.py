"""Nodes × plugins: a heat map of the scores with the filter results next to them, and the same data
as tables.

The color of a cell shows the normalized score from 0 to 100, regardless of the number in the cell.
So you can compare raw counts, where fewer is better, with weighted scores.
"""

from collections.abc import Iterator, Sequence
from typing import Any, Literal, NamedTuple

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.patches import Rectangle

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.statuses import Code
from k8sedu.kube.scheduler.views.node_selection import shown_nodes
from k8sedu.kube.scheduler.views.plugin_colors import short_name, summarize_reasons
from k8sedu.language import Words, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour

type Values = Literal["raw", "normalized", "weighted"]

VALUE_TITLES = {
    "raw": Words("raw scores", "原始得分"),
    "normalized": Words("scores from 0 to 100", "归一化得分（0 到 100）"),
    "weighted": Words("scores times weights", "加权得分"),
}
FILTER_COLUMN_WIDTH = 0.5
"""The width of a filter's column, relative to the column of a score plugin."""
MIN_REASON_WIDTH = 3
"""Minimum width for the reason of a rejection, in columns of score plugins."""
_COLUMN_GAP = 0.2
"""The gap between the filters and the scores, and the indent of a reason."""
_CELL_INSET = 0.03
_CELL_HEIGHT = 0.9
_MIN_ALPHA = 0.06
_ALPHA_RANGE = 0.5
_REASON_ALPHA = 0.14

# The size of the figure, in inches.
_WIDTH = 8.4
_ROW_HEIGHT = 0.3
_HEIGHT_WITHOUT_ROWS = 1.6


@keep_text_plain()
def heat_map(
    explanation: Explanation,
    values: Values = "weighted",
    *,
    nodes: int = 24,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw nodes × plugins: filter results on the left, scores on the right. For a rejected node,
    the reason is shown instead of scores.

    Args:
        explanation: the explanation for one Pod.
        values: the numbers in the cells; the color is always the score from 0 to 100.
        nodes: maximum number of rows.
        ax: the axes to draw on.
        language: "en" or "zh".
        theme: the color theme.
    """
    names = shown_nodes(explanation, nodes)
    ax = charts.axes(
        ax,
        title=_format_title(explanation, VALUE_TITLES[values]).in_(language),
        theme=theme,
        size=(_WIDTH, _HEIGHT_WITHOUT_ROWS + _ROW_HEIGHT * len(names)),
    )
    sheet = _Sheet(
        ax,
        explanation,
        start=FILTER_COLUMN_WIDTH * len(explanation.filters) + _COLUMN_GAP,
        language=language,
        theme=theme,
    )
    with charts.style(theme):
        for row, name in enumerate(names):
            sheet.draw_verdicts(row, name)
            if name in explanation.totals:
                sheet.draw_scores(row, name, getattr(explanation, values))
            else:
                sheet.draw_reason(row, name)
    sheet.label_axes(names)
    rows = (StateRow(name, tuple(_describe_node(explanation, name, values))) for name in names)
    describe_axes(ax, tuple(rows), language)
    return ax


def _describe_node(explanation: Explanation, name: str, values: Values) -> Iterator[Fact]:
    if name not in explanation.verdicts:
        yield Fact(Words("not checked", "未检查"))
    elif explanation.verdicts[name].is_success:
        yield Fact(Words("feasible", "可行"))
    for plugin, statuses in explanation.filters.items():
        if name in statuses and not statuses[name].is_success:
            why = summarize_reasons(statuses[name].reasons)
            yield Fact(say("rejected by {x} ({why})", "被 {x} 排除（{why}）", x=plugin, why=why))
    if name in explanation.totals:
        for plugin, scores in getattr(explanation, values).items():
            yield Fact(f"{plugin} {scores.get(name, 0)}")
        yield Fact(say("total {n}", "总分 {n}", n=explanation.totals[name]))
    if name == explanation.node:
        yield Fact(Words("chosen", "被选中"))


def _format_title(explanation: Explanation, values_title: Words) -> Words:
    pod = explanation.pod.name
    node = explanation.node
    if not node:
        return Words(f"{pod}: no node passes", f"{pod}：没有节点通过")
    return Words(f"{pod} → {node}: {values_title.en}", f"{pod} → {node}：{values_title.zh}")


class _Sheet(NamedTuple):
    """The axes of a heat map. The scores begin at `start`."""

    ax: Axes
    explanation: Explanation
    start: float
    language: str | None
    theme: Theme

    def draw_verdicts(self, row: int, name: str) -> None:
        """Draw a dot for each filter that accepts the node and a cross for each that rejects it.
        The filter that rejects the node first gets a larger cross.
        """
        verdicts = self.explanation.verdicts
        first_rejector = verdicts[name].plugin if name in verdicts else ""
        for index, (plugin, column) in enumerate(self.explanation.filters.items()):
            x = FILTER_COLUMN_WIDTH * (index + 0.5)
            status = column.get(name)
            if status is None:
                continue
            if status.is_success:
                self.ax.plot(x, row, marker="o", markersize=4, color=colour("green", self.theme))
            else:
                size, width = (8, 2.4) if plugin == first_rejector else (6, 1)
                self.ax.plot(
                    x,
                    row,
                    marker="x",
                    markersize=size,
                    markeredgewidth=width,
                    color=colour("vermillion", self.theme),
                )

    def draw_scores(self, row: int, name: str, numbers: Any) -> None:
        """Draw a cell per score plugin, and the total. The chosen node has a border."""
        is_chosen = name == self.explanation.node
        for index, plugin in enumerate(self.explanation.weighted):
            share = self.explanation.normalized[plugin].get(name, 0) / 100
            self._draw_cell(self.start + index, row, 1.0, "blue", _MIN_ALPHA + _ALPHA_RANGE * share)
            self.ax.text(
                self.start + index + 0.5,
                row,
                str(numbers[plugin].get(name, 0)),
                ha="center",
                va="center",
                fontsize=9.5,
            )
        end = self.start + len(self.explanation.weighted)
        weight = "bold" if is_chosen else "normal"
        self.ax.text(
            end + 0.5,
            row,
            str(self.explanation.totals[name]),
            ha="center",
            va="center",
            fontsize=10,
            weight=weight,
        )
        if is_chosen:
            border: dict[str, Any] = {
                "fill": False,
                "edgecolor": colour("ink", self.theme),
                "linewidth": 2,
                "clip_on": False,
            }
            self.ax.add_patch(Rectangle((self.start, row - 0.5), end - self.start + 1, 1, **border))

    def draw_reason(self, row: int, name: str) -> None:
        """Draw why a node has no scores."""
        status = self.explanation.verdicts.get(name)
        if status is not None and status.is_success:
            return
        text = (
            Words("not checked", "未检查") if status is None else summarize_reasons(status.reasons)
        )
        width = max(len(self.explanation.weighted), MIN_REASON_WIDTH)
        self._draw_cell(self.start, row, width, "grey", _REASON_ALPHA)
        self.ax.text(
            self.start + _COLUMN_GAP,
            row,
            text.in_(self.language),
            ha="left",
            va="center",
            fontsize=9.5,
            color=colour("muted", self.theme),
        )

    def _draw_cell(self, x: float, row: int, width: float, role: str, alpha: float) -> None:
        self.ax.add_patch(
            Rectangle(
                (x + _CELL_INSET, row - _CELL_HEIGHT / 2),
                width - 2 * _CELL_INSET,
                _CELL_HEIGHT,
                facecolor=colour(role, self.theme),
                alpha=alpha,
                linewidth=0,
            )
        )

    def label_axes(self, names: Sequence[str]) -> None:
        """Draw the names of the nodes and plugins."""
        scorers = list(self.explanation.weighted)
        ticks = [
            FILTER_COLUMN_WIDTH * (index + 0.5) for index in range(len(self.explanation.filters))
        ]
        labels = [short_name(plugin) for plugin in self.explanation.filters]
        if scorers:
            ticks += [self.start + index + 0.5 for index in range(len(scorers) + 1)]
            labels += [
                *(short_name(plugin) for plugin in scorers),
                Words("total", "总分").in_(self.language),
            ]
        self.ax.set_xticks(
            ticks, labels, rotation=38, ha="right", rotation_mode="anchor", fontsize=9.5
        )
        self.ax.set_yticks(range(len(names)), names)
        total_column_width = 1 if scorers else 0
        self.ax.set_xlim(0, self.start + max(len(scorers), MIN_REASON_WIDTH) + total_column_width)
        self.ax.set_ylim(len(names) - 0.4, -0.6)
        self.ax.tick_params(length=0)
        for side in ("left", "bottom"):
            self.ax.spines[side].set_visible(False)


# -- tables ----------------------------------------------------------------------------------------


def verdict_table(explanation: Explanation) -> pd.DataFrame:
    """Return the result for each node, with the reason if it is rejected: a row per node, indexed
    by its name.

    Columns: verdict str ("passes", or the status code), plugin str, reasons str.
    """
    rows = [_verdict_row(explanation.verdicts.get(name)) for name in explanation.nodes]
    return pd.DataFrame(
        rows,
        columns=["verdict", "plugin", "reasons"],
        index=pd.Index(explanation.nodes, name="node"),
    )


def _verdict_row(status: Any) -> tuple[str, str, str]:
    if status is None:
        return "not checked", "", ""
    return (
        ("passes", "", "")
        if status.is_success
        else (str(status.code), status.plugin, ", ".join(status.reasons))
    )


def score_table(explanation: Explanation, values: Values = "weighted") -> pd.DataFrame:
    """Return the scores of every feasible node: a row per node, a column of integers per plugin,
    the best node first.

    Weighted scores also have a column `total`.
    """
    numbers = getattr(explanation, values)
    order = sorted(explanation.totals, key=lambda name: -explanation.totals[name])
    columns = {plugin: [column[name] for name in order] for plugin, column in numbers.items()}
    if values == "weighted":
        columns["total"] = [explanation.totals[name] for name in order]
    return pd.DataFrame(columns, index=pd.Index(order, name="node"), dtype="int64")


def filter_table(explanation: Explanation) -> pd.DataFrame:
    """Return the result of each filter for each node: a row per node, a column per filter; empty if
    the node passes.
    """
    columns = {
        plugin: dict(_list_reasons(column, explanation.nodes))
        for plugin, column in explanation.filters.items()
    }
    frame = pd.DataFrame(columns, index=pd.Index(explanation.nodes, name="node"))
    return frame.fillna("")


def _list_reasons(column: Any, nodes: Sequence[str]) -> Iterator[tuple[str, str]]:
    for name in nodes:
        status = column.get(name)
        if status is None or status.is_success:
            yield name, ""
        else:
            yield name, ", ".join(status.reasons) or str(Code.UNSCHEDULABLE)
