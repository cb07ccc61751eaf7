"""Charts of Borg's experiments: the number of machines needed, with error bars, and the number of
machine checks.

Left out: one dot per trial. The bar shows the 90th percentile, and the whisker goes from the best
to the worst trial, as in the paper.
"""

from collections.abc import Sequence

from matplotlib.axes import Axes

from k8sedu.borg.findings import Compaction, SwitchCount
from k8sedu.language import Words, plural
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import PAPER, Theme, colour

NAMES = {
    "epvm": Words("E-PVM (spread)", "E-PVM（分散）"),
    "best_fit": Words("best fit", "最佳适应（best fit）"),
    "hybrid": Words("hybrid", "混合（hybrid）"),
    "shared": Words("one cell for all", "所有任务共用一个单元"),
    "segregated": Words("separate cells for prod and non-prod", "生产与非生产任务分开"),
    "as requested": Words("as requested", "按实际请求"),
    "powers of two": Words("powers of two", "取整到 2 的幂"),
    "1 cell": Words("1 cell", "1 个单元"),
    "all off": Words("all off", "全部关闭"),
    "all on": Words("all on", "全部打开"),
    "only score caching": Words("only score caching", "仅分数缓存"),
    "only equivalence classes": Words("only equivalence classes", "仅等价类"),
    "only relaxed randomization": Words("only relaxed randomization", "仅宽松随机化"),
    "without score caching": Words("without score caching", "不用分数缓存"),
    "without equivalence classes": Words("without equivalence classes", "不用等价类"),
    "without relaxed randomization": Words("without relaxed randomization", "不用宽松随机化"),
}
"""Name of a variant → its label in charts. Other names are shown unchanged."""


@keep_text_plain()
def compaction_chart(
    found: Sequence[Compaction],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the machines that each variant needs, as a percentage of the cell: the 90th percentile,
    with the best and the worst trial.
    """
    trials = len(found[0].needed) if found else 0
    title = Words("Machines needed for the same workload", "同样的工作需要多少台机器")
    x_label = Words(
        f"% of the original cell, {plural(trials, 'trial')}",
        f"占原单元的比例（%），{trials} 次试验",
    )
    ax = charts.axes(
        ax,
        title=title.in_(language),
        x=x_label.in_(language),
        size=(7.6, 1.3 + 0.55 * len(found)),
        theme=theme,
    )
    with charts.style(theme):
        for row, result in enumerate(found):
            scale = 100 / result.original
            ax.barh(row, result.p90 * scale, height=0.6, color=colour("blue", theme))
            whisker = [
                [(result.p90 - result.lowest) * scale],
                [(result.highest - result.p90) * scale],
            ]
            ax.errorbar(
                result.p90 * scale,
                row,
                xerr=whisker,
                color=PAPER[theme]["ink"],
                capsize=5,
                linewidth=1.5,
            )
            ax.text(result.highest * scale + 1.5, row, f"{result.percent:.1f} %", va="center")
        widest = max((100 * result.highest / result.original for result in found), default=100)
        ax.set_xlim(0, widest * 1.18)
    _name_rows(ax, [result.name for result in found], language, theme)
    return ax


@keep_text_plain()
def switches_chart(
    found: Sequence[SwitchCount],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the number of machine checks for each setting of the switches, from scratch and in later
    passes, on a logarithmic scale.
    """
    title = Words("What each optimization saves: machine checks", "每项优化省下多少次机器检查")
    x_label = Words("machine checks (feasibility and scoring)", "检查次数（可行性检查与打分）")
    ax = charts.axes(
        ax,
        title=title.in_(language),
        x=x_label.in_(language),
        size=(7.6, 1.5 + 0.62 * len(found)),
        theme=theme,
    )
    series = (
        ("scratch", "blue", Words("from scratch", "从零开始"), -0.2),
        ("online", "orange", Words("later passes", "之后的各轮"), 0.2),
    )
    with charts.style(theme):
        for field, color, label, shift in series:
            counts = [getattr(result, field) for result in found]
            rows = [row + shift for row in range(len(found))]
            ax.barh(
                rows, counts, height=0.36, color=colour(color, theme), label=label.in_(language)
            )
            for row, count in zip(rows, counts, strict=True):
                ax.text(count * 1.1, row, f"{count:,}", va="center")
        ax.set_xscale("log")
        ax.set_xlim(right=5 * max((result.scratch for result in found), default=1))
        ax.legend(
            loc="upper center", bbox_to_anchor=(0.5, -0.12 - 0.5 / max(len(found), 1)), ncols=2
        )
    _name_rows(ax, [result.name for result in found], language, theme)
    return ax


def _name_rows(ax: Axes, names: Sequence[str], language: str | None, theme: Theme) -> None:
    with charts.style(theme):
        ax.set_yticks(range(len(names)), [_label_variant(name).in_(language) for name in names])
        ax.invert_yaxis()
        ax.tick_params(axis="y", length=0)


def _label_variant(name: str) -> Words:
    if name.endswith(" cells"):
        return Words(name, name.replace(" cells", " 个单元"))
    return NAMES.get(name, Words(name, name))
