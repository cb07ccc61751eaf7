"""Show how evenly Pods are spread: a tile per Pod, a column per node, the nodes grouped by zone,
and the skew.

The plugin PodTopologySpread compares the skew with `maxSkew`. The skew is the difference between
the numbers of Pods in the fullest and the emptiest domain.

Left out: which domains count for a given Pod. Node affinity and taints may exclude some; the
picture shows all.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

import pandas as pd
from matplotlib.axes import Axes
from matplotlib.patches import Rectangle

from k8sedu.kube.api import selectors
from k8sedu.language import Words, plural, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour

ZONE = "topology.kubernetes.io/zone"
MAX_NODE_COLUMNS = 40
"""With more nodes than this, a zone is drawn as one block, since columns would be too thin."""

# In the chart's coordinates, a node is 1 wide and a Pod is 1 high.
BLOCK_WIDTH = 3.0
DOMAIN_GAP = 0.7
_TILE_INSET_X = 0.07
_TILE_INSET_Y = 0.05
_COUNT_GAP = 0.15
_NODE_NAME_Y = -0.12
_LEFT_MARGIN = 0.3
_BOTTOM_MARGIN = 0.9
_TOP_MARGIN = 0.55
_MAX_UPRIGHT_NAME_LENGTH = 4


class Spread(NamedTuple):
    """Pods by domain and node, and the nodes without a domain."""

    domains: dict[str, dict[str, tuple[str, ...]]]
    outside: tuple[str, ...]

    @property
    def counts(self) -> dict[str, int]:
        """Domain → the number of its Pods."""
        return {domain: sum(map(len, nodes.values())) for domain, nodes in self.domains.items()}

    @property
    def skew(self) -> int:
        """The difference between the numbers of Pods in the fullest and the emptiest domain."""
        counts = self.counts.values()
        return max(counts) - min(counts) if counts else 0


def spread_of(
    cluster: Any, selector: Any = None, *, namespace: str = "default", topology_key: str = ZONE
) -> Spread:
    """Return the nodes and domains on which the Pods that match a selector run.

    Args:
        cluster: the scheduler's view of the cluster.
        selector: labels as a mapping, or a string such as "app=web"; without it, every Pod.
        namespace: the namespace of the Pods.
        topology_key: the label whose values are the domains.
    """
    pod_selector = _read_selector(selector)
    table = cluster.table
    domains: dict[str, dict[str, tuple[str, ...]]] = {}
    outside = []
    for name in table.names:
        domain = table.node(name).labels.get(topology_key, "")
        if not domain:
            outside.append(name)
            continue
        pods = (
            pod for pod in table.pods_on(name) if (pod.metadata.namespace or "default") == namespace
        )
        names = tuple(
            pod.name
            for pod in pods
            if pod_selector.matches(pod.labels) and not pod.metadata.deletion_timestamp
        )
        domains.setdefault(domain, {})[name] = names
    return Spread({domain: domains[domain] for domain in sorted(domains)}, tuple(outside))


def _read_selector(selector: Any) -> selectors.Selector:
    if selector is None:
        return selectors.Selector()
    if isinstance(selector, str):
        return selectors.parse(selector)
    return selectors.of_labels(selector) if isinstance(selector, Mapping) else selector


@keep_text_plain()
def spread_chart(
    cluster: Any,
    selector: Any = None,
    *,
    namespace: str = "default",
    topology_key: str = ZONE,
    max_skew: int | None = None,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a tile per Pod, a column per node and the zones side by side, with the number of Pods
    above each and the skew on the right.

    Args:
        cluster: the scheduler's view of the cluster, or a `Spread`.
        selector: labels as a mapping, or a string such as "app=web"; without it, every Pod.
        namespace: the namespace of the Pods.
        topology_key: the label whose values are the domains.
        max_skew: the maximum skew; the chart marks the height that no zone may exceed.
        ax: where to draw.
        language: "en" or "zh".
        theme: the color theme.
    """
    keys: dict[str, Any] = {"namespace": namespace, "topology_key": topology_key}
    spread = cluster if isinstance(cluster, Spread) else spread_of(cluster, selector, **keys)
    ax = charts.axes(ax, title=_format_title(spread, topology_key).in_(language), theme=theme)
    picture = _Picture(ax, spread, language, theme)
    x = 0.0
    with charts.style(theme):
        for number, domain in enumerate(spread.domains):
            x += picture.draw_domain(x, domain, "blue" if number % 2 == 0 else "sky") + DOMAIN_GAP
        picture.finish_axes(x, max_skew)
    remarks = map(StateRow, _list_remarks(spread, max_skew))
    describe_axes(ax, (*map(picture.describe_domain, spread.domains), *remarks), language)
    return ax


def _format_title(spread: Spread, key: str) -> Words:
    pods = sum(spread.counts.values())
    number = len(spread.domains)
    name = key.rpartition("/")[2]
    if key == ZONE:
        subject = Words(plural(number, "zone"), f"{number} 个区")
    else:
        subject = Words(f"{plural(number, 'value')} of {name}", f"{number} 个 {name}")
    return Words(
        f"{plural(pods, 'Pod')} over {subject.en}: skew {spread.skew}",
        f"{pods} 个 Pod 分布在 {subject.zh}：偏差（skew）{spread.skew}",
    )


class _Picture(NamedTuple):
    """The axes of the chart."""

    ax: Axes
    spread: Spread
    language: str | None
    theme: Theme

    @property
    def is_dense(self) -> bool:
        """Whether there are too many nodes for a column each, so that a zone is one block."""
        return sum(map(len, self.spread.domains.values())) > MAX_NODE_COLUMNS

    def draw_domain(self, x: float, domain: str, role: str) -> float:
        """Draw one zone: a column of tiles for each of its nodes, or one block. Return its
        width.
        """
        nodes = self.spread.domains[domain]
        heights = self.heights(domain)
        column_width = BLOCK_WIDTH if self.is_dense else 1.0
        for index, height in enumerate(heights):
            left = x + index * column_width
            if self.is_dense:
                self._draw_tile(left, 0, column_width, height, role)
            else:
                for row in range(height):
                    self._draw_tile(left, row, column_width, 1, role)
        if not self.is_dense:
            self._draw_node_names(x, list(nodes))
        width = column_width * max(1, len(heights))
        heading = f"{domain}: {self.spread.counts[domain]}"
        self.ax.text(
            x + width / 2,
            max(heights, default=0) + _COUNT_GAP,
            heading,
            ha="center",
            va="bottom",
            fontsize=10.5,
            weight="bold",
        )
        self.ax.plot(
            [x, x + width],
            [0, 0],
            color=colour("muted", self.theme),
            linewidth=1.5,
            solid_capstyle="butt",
        )
        return width

    def _draw_tile(self, x: float, y: float, width: float, height: float, role: str) -> None:
        tile = Rectangle(
            (x + _TILE_INSET_X, y + _TILE_INSET_Y),
            width - 2 * _TILE_INSET_X,
            height - 2 * _TILE_INSET_Y,
            facecolor=colour(role, self.theme),
            linewidth=0,
        )
        self.ax.add_patch(tile)

    def describe_domain(self, domain: str) -> StateRow:
        """Return the number of Pods in a zone, and in each of its columns."""
        count = self.spread.counts[domain]
        facts = [Fact(Words(plural(count, "Pod"), f"{count} 个 Pod"))]
        if not self.is_dense:
            for node, pods in self.spread.domains[domain].items():
                facts.append(Fact(say("{n} on {x}", "{x} 上 {n} 个", n=len(pods), x=node)))
        return StateRow(domain, tuple(facts))

    def heights(self, domain: str) -> list[int]:
        """Return the heights of the columns of a zone."""
        return (
            [self.spread.counts[domain]]
            if self.is_dense
            else [len(pods) for pods in self.spread.domains[domain].values()]
        )

    def _draw_node_names(self, x: float, nodes: list[str]) -> None:
        for index, name in enumerate(nodes):
            is_long = len(name) > _MAX_UPRIGHT_NAME_LENGTH
            alignment: dict[str, Any] = (
                {"rotation": 38, "ha": "right"} if is_long else {"ha": "center"}
            )
            style: dict[str, Any] = {
                "fontsize": 9,
                "color": colour("muted", self.theme),
                "rotation_mode": "anchor",
                **alignment,
            }
            self.ax.text(x + index + 0.5, _NODE_NAME_Y, name, va="top", **style)

    def finish_axes(self, end: float, max_skew: int | None) -> None:
        """Set the limits of the axes, and add a line about the next Pod."""
        tallest = max(
            [1, *(height for domain in self.spread.domains for height in self.heights(domain))]
        )
        self.ax.set_xlim(-_LEFT_MARGIN, max(end, 1.0))
        # Taller columns shrink the scale, so the margins for the text grow with them.
        self.ax.set_ylim(-_BOTTOM_MARGIN - 0.05 * tallest, tallest * 1.06 + _TOP_MARGIN)
        self.ax.set_xticks([])
        self.ax.set_yticks([])
        for side in self.ax.spines.values():
            side.set_visible(False)
        text = "    ".join(line.in_(self.language) for line in _list_remarks(self.spread, max_skew))
        self.ax.text(
            0,
            -0.02,
            text,
            transform=self.ax.transAxes,
            va="top",
            fontsize=10,
            color=colour("muted", self.theme),
        )


def _list_remarks(spread: Spread, max_skew: int | None) -> Iterator[Words]:
    """Yield the domains for the next Pod, and the nodes without the label."""
    if max_skew is not None and spread.domains:
        min_count = min(spread.counts.values())
        names = [
            domain for domain, count in spread.counts.items() if count + 1 - min_count <= max_skew
        ]
        yield Words(
            f"maxSkew {max_skew} allows the next Pod in {', '.join(names)}",
            f"maxSkew {max_skew} 允许下一个 Pod 去 {'、'.join(names)}",
        )
    if spread.outside:
        yield Words(
            f"without the label: {', '.join(spread.outside[:6])}",
            f"没有该标签：{'、'.join(spread.outside[:6])}",
        )


def spread_table(
    cluster: Any, selector: Any = None, *, namespace: str = "default", topology_key: str = ZONE
) -> pd.DataFrame:
    """Return the Pods by domain and node: a row per node; columns domain str, pods int, domain_pods
    int, skew int.

    The skew is that of the node's domain: how many more Pods it has than the emptiest domain.
    """
    spread = (
        cluster
        if isinstance(cluster, Spread)
        else spread_of(cluster, selector, namespace=namespace, topology_key=topology_key)
    )
    counts = spread.counts
    min_count = min(counts.values(), default=0)
    rows = []
    for domain, nodes in spread.domains.items():
        skew = counts[domain] - min_count
        for name, pods in nodes.items():
            rows.append((name, domain, len(pods), counts[domain], skew))
    return pd.DataFrame(rows, columns=["node", "domain", "pods", "domain_pods", "skew"]).set_index(
        "node"
    )
