"""A chart of how evenly requests are spread over the endpoints. It compares each endpoint's share
with 1/n, and shows the expected random variation.

If a mode gives each endpoint 1/n, the counts have a binomial distribution. Nearly all of them are
then within n·p ± z·√(n·p·(1-p)). If a bar is outside that band, look for another cause: session
affinity, a policy, or stale rules.

Source: the normal approximation of the binomial distribution.
Left out: a test for all endpoints together; with the default confidence of 0.99, one endpoint in a
hundred is outside the band by chance.
"""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from statistics import NormalDist

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.ticker import PercentFormatter

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.runs.tables import connections_of
from k8sedu.language import Words, inflect
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.trace import Trace

ROLES = ("blue", "orange", "green", "purple", "sky", "vermillion")
type Walks = Iterable[Walk] | Mapping[str, Iterable[Walk]]
_CHART_SIZE = (7.6, 3.8)
_MAX_LABEL_WIDTH = 140
_MAX_UNROTATED_LABELS = 5
_MAX_LABELED_BARS = 12
_GROUP_WIDTH = 0.72
"""The width of all bars of one endpoint, where neighboring endpoints are 1 apart."""
_BAR_FILL = 0.92
"""The share of its slot that a bar fills."""
_HEADROOM = 1.15
_HEADROOM_WITH_LEGEND = 1.28


def group_walks_by_series(walks: Walks) -> dict[str, list[Walk]]:
    """Return a mapping from the name of each series to its walks."""
    return (
        {label: list(label_walks) for label, label_walks in walks.items()}
        if isinstance(walks, Mapping)
        else {"": list(walks)}
    )


def _count_series(walks: Walks | Trace) -> dict[str, Counter[str]]:
    """Count each series by endpoint, or a run by Pod. The empty name counts failed requests."""
    if not isinstance(walks, Trace):
        return {
            name: Counter(walk.endpoint for walk in series)
            for name, series in group_walks_by_series(walks).items()
        }
    counts = Counter(row.pod or "" for row in connections_of(walks))
    counts.update(dict.fromkeys(frame_of(walks[-1]).pods, 0))
    return {"": counts}


def distribution_table(
    walks: Walks | Trace, *, endpoints: Sequence[str] | None = None, confidence: float = 0.99
) -> pd.DataFrame:
    """Return a table with a row per endpoint (and per series, if there are several).

    Args:
        walks: a run, the walks of many requests, or label → walks.
        endpoints: all possible endpoints; by default, those that were chosen.
        confidence: the confidence level of the bounds, between 0 and 1.

    Returns:
        Columns label (only with several series), endpoint, requests int64, share, expected, low,
            high (shares of 1), is_within bool.

    Raises:
        WalkError: no walk reached an endpoint, or the confidence is not between 0 and 1.
    """
    series = _count_series(walks).items()
    rows = [
        row for label, counts in series for row in _build_rows(label, counts, endpoints, confidence)
    ]
    columns = ["label", "endpoint", "requests", "share", "expected", "low", "high", "is_within"]
    table = pd.DataFrame(rows, columns=columns).astype({"requests": "int64"})
    return table if isinstance(walks, Mapping) else table.drop(columns="label")


def _build_rows(
    label: str, counts: Counter[str], endpoints: Sequence[str] | None, confidence: float
) -> list[tuple[object, ...]]:
    if not 0 < confidence < 1:
        raise WalkError(
            f"confidence is {confidence}, expected a number between 0 and 1, such as 0.99"
        )
    failure_count = counts.pop("", 0)
    names = list(dict.fromkeys((*(endpoints or ()), *sorted(counts))))
    total = sum(counts.values())
    if not total:
        raise WalkError(f"no walk reached an endpoint ({failure_count} given)")
    even_share = 1 / len(names)
    z_score = NormalDist().inv_cdf((1 + confidence) / 2)
    standard_error = (even_share * (1 - even_share) / total) ** 0.5
    margin = z_score * standard_error
    low = max(0.0, even_share - margin)
    high = min(1.0, even_share + margin)
    rows: list[tuple[object, ...]] = []
    for name in names:
        share = counts[name] / total
        is_within = low <= share <= high
        rows.append((label, name, counts[name], share, even_share, low, high, is_within))
    return rows


@keep_text_plain()
def distribution_chart(
    walks: Walks | Trace,
    *,
    endpoints: Sequence[str] | None = None,
    confidence: float = 0.99,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw each endpoint's share of the requests, with 1/n and the band of random variation.

    Args:
        walks: a run, the walks of many requests, or label → walks, such as mode → walks.
        endpoints: all possible endpoints, so that the chart includes those without a request.
        confidence: the confidence level of the band.
        ax: where to draw.
        language: "en" or "zh".
        theme: the color theme.

    Raises:
        WalkError: no walk reached an endpoint.
    """
    table = distribution_table(walks, endpoints=endpoints, confidence=confidence)
    table = table if "label" in table else table.assign(label="")
    series = dict.fromkeys(table.label)
    names = list(dict.fromkeys(table.endpoint))
    ax = charts.axes(ax, title=_write_title(table).in_(language), theme=theme, size=_CHART_SIZE)
    with charts.style(theme):
        _draw_bars(ax, table, names, list(series), theme)
        _draw_confidence_band(ax, table, names, confidence, language=language, theme=theme)
    labels = label_names(names, _MAX_LABEL_WIDTH)
    is_crowded = len(names) > _MAX_UNROTATED_LABELS
    ax.set_xticks(
        range(len(names)),
        [labels[name] for name in names],
        rotation=30 if is_crowded else 0,
        ha="right" if is_crowded else "center",
    )
    ax.set_xlim(-0.6, len(names) - 0.4)
    headroom = _HEADROOM_WITH_LEGEND if len(series) > 1 else _HEADROOM
    ax.set_ylim(0, max(table.share.max(), table.high.max()) * headroom)
    ax.yaxis.set_major_formatter(PercentFormatter(1, decimals=0))
    ax.set_ylabel(Words("share of the requests", "占请求的比例").in_(language))
    return ax


def _write_title(table: pd.DataFrame) -> Words:
    total = int(table.groupby("label").requests.sum().max())
    outliers = int((~table.is_within).sum())
    total_text = f"{total:,}".replace(",", "\u202f")
    if outliers == 0:
        return Words(
            f"{total_text} {inflect(total, 'request')}: every share is within random variation",
            f"{total_text} 个请求：每个端点得到的都在随机波动之内",
        )
    return Words(
        f"{total_text} {inflect(total, 'request')}: {outliers} of the shares"
        f" {inflect(outliers, 'is', 'are')} outside random variation",
        f"{total_text} 个请求：有 {outliers} 个份额超出随机波动",
    )


def _draw_bars(
    ax: Axes, table: pd.DataFrame, names: list[str], series: list[str], theme: Theme
) -> None:
    width = _GROUP_WIDTH / len(series)
    for index, label in enumerate(series):
        rows = table[table.label == label]
        offset = width * (index + 0.5)
        centers = [names.index(name) - _GROUP_WIDTH / 2 + offset for name in rows.endpoint]
        role = ROLES[index % len(ROLES)]
        fill = colour(role, theme)
        ax.bar(centers, rows.share, width=width * _BAR_FILL, color=fill, label=label, linewidth=0)
        if len(series) * len(names) <= _MAX_LABELED_BARS:
            for x, count in zip(centers, rows.requests, strict=True):
                ax.annotate(
                    str(count),
                    (x, 0),
                    (0, 5),
                    textcoords="offset points",
                    ha="center",
                    fontsize=9,
                    color=_choose_text_color(role, theme, count),
                )
    if len(series) > 1:
        ax.legend(loc="upper center", ncols=min(4, len(series)), fontsize=9)


def _choose_text_color(role: str, theme: Theme, count: int) -> str:
    return colour(f"on:{role}" if count else "ink", theme)


def _draw_confidence_band(
    ax: Axes,
    table: pd.DataFrame,
    names: list[str],
    confidence: float,
    *,
    language: str | None,
    theme: Theme,
) -> None:
    low = table.low.min()
    high = table.high.max()
    share = 1 / len(names)
    ax.axhspan(low, high, color=colour("muted", theme), alpha=0.22, zorder=2.5, linewidth=0)
    ax.axhline(share, color=colour("ink", theme), linewidth=1.2, linestyle=(0, (4, 2)), zorder=3)
    text = f"1/{len(names)}\n{confidence:.0%}"
    label = Words(text, text).in_(language)
    ax.annotate(
        label,
        (1.01, share),
        xycoords=("axes fraction", "data"),
        va="center",
        fontsize=9,
        annotation_clip=False,
    )
