"""A map of a cluster's objects, which shows which objects scale, own, select or mount others.

Related objects form an island. A chain of owners goes from left to right and ends with Pods, which
show their node. To the right of the Pods are their Services and the objects that hold their data.

Left out: objects without a relation to any of these, such as a StorageClass; PersistentVolumes,
since a PVC represents its disk; and nodes as separate boxes.
"""

from collections import defaultdict
from typing import NamedTuple

import networkx as nx
from matplotlib.axes import Axes
from matplotlib.patches import FancyBboxPatch

from k8sedu.kube.views.cluster.colors import Colors, color_pods
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.graphs import object_graph
from k8sedu.kube.views.looks import POD_LOOKS, pod_state
from k8sedu.kube.views.pod_spans import RunError
from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart_without_time
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

COLUMNS = (
    ("HorizontalPodAutoscaler", "CronJob"),
    ("Deployment", "StatefulSet", "DaemonSet", "Job"),
    ("ReplicaSet",),
    ("Pod",),
    ("Service",),
    ("PersistentVolumeClaim", "ConfigMap", "Secret"),
)
"""The kinds in each column, from left to right."""
COLUMN_OF_KIND = {kind: place for place, kinds in enumerate(COLUMNS) for kind in kinds}
SHORT = {"HorizontalPodAutoscaler": "Autoscaler", "PersistentVolumeClaim": "VolumeClaim"}
STEP = 1.5
"""The distance between columns."""
WIDTH = 1.16
HEIGHT = 0.74
"""The height of a box. A row has the height 1."""
GAP = 0.35
"""The distance between two islands in rows."""


class Spot(NamedTuple):
    """The position of an object on the map."""

    x: float
    y: float
    role: str
    """The name of its color."""


@chart_without_time
@takes("at_s")
@keep_text_plain()
def object_map(
    trace: Trace,
    ax: Axes | None = None,
    *,
    at_s: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the objects at one point in time, and a line for each relation between two of them.

    Args:
        trace: a run of `kube.simulate` with frames.
        ax: the axes to draw on; by default, a new figure.
        at_s: the time in seconds; by default, the end of the run.
        language: "en" or "zh".
        theme: "light" or "dark".

    Raises:
        RunError: the run has no frames, or no related objects.
    """
    latest_first = (step for step in reversed(trace) if at_s is None or step.time_us / 1e6 <= at_s)
    step = next(latest_first, trace[0])
    if step.frame is None:
        raise RunError(
            "got a run without frames, expected a run from kube.simulate with frames=True"
        )
    graph = object_graph(trace, step.index)
    graph.remove_nodes_from(
        [name for name in graph if name.partition("/")[0] not in COLUMN_OF_KIND]
    )
    graph.remove_nodes_from(list(nx.isolates(graph)))
    if not graph:
        raise RunError(
            f"found no related objects at {step.time_us / 1e6:g} s; choose a time when a"
            " Deployment or a Service exists"
        )
    colors = color_pods(trace)
    spots, rows = _lay_out_objects(graph, colors)
    # A Pod and its owner get the color of the Pod's version, unless the Pod's state has its own.
    for key, pod in step.frame.pods.items():
        version = colors.find(pod.owner, pod.images)
        roles = {f"Pod/{key}": POD_LOOKS[pod_state(pod)].choose_color(version), pod.owner: version}
        spots |= {name: spots[name]._replace(role=roles[name]) for name in roles if name in spots}
    title = Words(
        "Which objects scale, own, select or mount others", "对象之间的扩缩、拥有、选择和挂载关系"
    )
    ax = charts.axes(ax, title=title.in_(language), theme=theme, size=(8.6, 0.46 * rows + 0.6))
    with charts.style(theme):
        for source, target in graph.edges:
            _draw_arrow(ax, spots[source], spots[target], theme)
        for name, spot in spots.items():
            _draw_box(ax, name, spot, step.frame, theme)
    ax.set_xlim(-0.62, STEP * (len(COLUMNS) - 1) + 0.62)
    ax.set_ylim(rows - 0.4, -0.6)
    ax.axis("off")
    return ax


def _lay_out_objects(graph: nx.DiGraph[str], colors: Colors) -> tuple[dict[str, Spot], float]:
    """Return the places of all objects and the number of rows. Islands are below each other, and
    the objects of an island are arranged by kind.
    """
    spots: dict[str, Spot] = {}
    top = 0.0
    order = list(graph)
    islands = nx.weakly_connected_components(graph)
    for island in sorted(islands, key=lambda names: min(map(order.index, names))):
        columns: dict[int, list[str]] = defaultdict(list)
        for name in sorted(island, key=_rank_in_column):
            columns[COLUMN_OF_KIND[_parse_kind(name)]].append(name)
        rows = max(map(len, columns.values()))
        role = next((colors.find(name) for name in colors.by_owner if name in island), "ink")
        for column, names in columns.items():
            first_row = top + (rows - len(names)) / 2
            spots |= {
                name: Spot(STEP * column, first_row + row, role) for row, name in enumerate(names)
            }
        top += rows + GAP
    return spots, top - GAP


def _rank_in_column(name: str) -> tuple[int, str]:
    kind = _parse_kind(name)
    return COLUMNS[COLUMN_OF_KIND[kind]].index(kind), name


def _parse_kind(name: str) -> str:
    return name.partition("/")[0]


def _draw_arrow(ax: Axes, source: Spot, target: Spot, theme: Theme) -> None:
    """Draw a line between the sides of two boxes."""
    # Spots sort by x. The arrow joins the two sides that face each other.
    left, right = sorted((source, target))
    head = (target.x + WIDTH / 2 * (-1 if target is right else 1), target.y)
    tail = (source.x + WIDTH / 2 * (1 if source is left else -1), source.y)
    ax.annotate(
        "",
        head,
        tail,
        arrowprops={
            "arrowstyle": "-|>",
            "color": colour("muted", theme),
            "linewidth": 1,
            "shrinkA": 0,
            "shrinkB": 0,
            "mutation_scale": 8,
        },
    )


def _draw_box(ax: Axes, name: str, spot: Spot, frame: Frozen, theme: Theme) -> None:
    kind, _, key = name.partition("/")
    is_pod = kind == "Pod"
    corner = (spot.x - WIDTH / 2, spot.y - HEIGHT / 2)
    box = FancyBboxPatch(
        corner,
        WIDTH,
        HEIGHT,
        boxstyle="round,pad=0,rounding_size=0.08",
        linewidth=1.2,
        edgecolor=colour(spot.role, theme),
        facecolor=colour(f"tint:{spot.role}" if is_pod else "paper", theme),
    )
    ax.add_patch(box)
    ink = colour("ink", theme)
    subtitle = frame.pods[key].node if is_pod else label_object(key)
    ax.text(
        spot.x,
        spot.y - 0.17,
        label_object(key) if is_pod else SHORT.get(kind, kind),
        ha="center",
        va="center",
        color=ink,
        fontsize=9,
    )
    ax.text(
        spot.x,
        spot.y + 0.17,
        subtitle,
        ha="center",
        va="center",
        color=ink,
        fontsize=9,
        fontweight="normal" if is_pod else "bold",
    )
