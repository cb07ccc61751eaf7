"""A chart of session affinity with one row for each client and one cell for each request. Each
endpoint has its own color and number.

Without affinity, a row has mixed colors. With affinity, it has one color until the timeout
expires or the Pod is removed.
"""

from collections.abc import Iterable

from matplotlib.axes import Axes
from matplotlib.patches import Rectangle

from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.spread import ROLES
from k8sedu.language import Words, plural
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour

# The figure's size, in inches.
_WIDTH = 7.6
_BASE_HEIGHT = 1.6
_ROW_HEIGHT = 0.38
# A cell's place inside its unit square.
_CELL_MARGIN_X = 0.04
_CELL_MARGIN_Y = 0.1
_CELL_WIDTH = 0.92
_CELL_HEIGHT = 0.8
_MAX_LABELED_COLUMNS = 32


@keep_text_plain()
def affinity_chart(
    walks: Iterable[Walk],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw one row for each client address. Its cells are the client's requests in order, with the
    color and number of their endpoint.

    Raises:
        WalkError: there are no walks.
    """
    walk_list = list(walks)
    if not walk_list:
        raise WalkError("got no walks; at least one is needed")
    clients: dict[str, list[str]] = {}
    for walk in walk_list:
        clients.setdefault(walk.packet.source, []).append(walk.endpoint)
    endpoints = sorted({walk.endpoint for walk in walk_list if walk.endpoint})
    column_count = max(map(len, clients.values()))
    height = _BASE_HEIGHT + _ROW_HEIGHT * len(clients)
    ax = charts.axes(
        ax, title=_write_title(clients).in_(language), theme=theme, size=(_WIDTH, height)
    )
    is_small = column_count > _MAX_LABELED_COLUMNS
    with charts.style(theme):
        for row, client_endpoints in enumerate(clients.values()):
            for column, endpoint in enumerate(client_endpoints):
                _draw_cell(ax, column, row, endpoint, endpoints, theme=theme, is_small=is_small)
        _draw_legend(ax, endpoints, len(clients), theme)
    ax.set_yticks([row + 0.5 for row in range(len(clients))], list(clients))
    ax.set_ylim(len(clients), 0)
    ax.set_xlim(0, column_count)
    ticks = range(0, column_count, max(1, column_count // 10))
    ax.set_xticks([column + 0.5 for column in ticks], [str(column + 1) for column in ticks])
    ax.set_xlabel(Words("request number", "第几个请求").in_(language))
    ax.tick_params(length=0)
    ax.spines[:].set_visible(False)
    return ax


def _draw_legend(ax: Axes, endpoints: list[str], row_count: int, theme: Theme) -> None:
    for index, endpoint in enumerate(endpoints):
        # An empty bar adds an entry to the legend.
        role = ROLES[index % len(ROLES)]
        ax.bar(0, 0, color=colour(role, theme), label=f"{index + 1}: {endpoint}")
    # This is a fraction of the axes' height, so a chart with few rows needs a larger offset.
    legend_y = -0.18 - 0.35 / row_count
    columns = min(4, len(endpoints) or 1)
    ax.legend(loc="upper center", bbox_to_anchor=(0.5, legend_y), ncols=columns, fontsize=9)


def _write_title(clients: dict[str, list[str]]) -> Words:
    sticky_count = sum(len(set(client_endpoints)) == 1 for client_endpoints in clients.values())
    return Words(
        f"{sticky_count} of {plural(len(clients), 'client')} used only one endpoint",
        f"{len(clients)} 个客户端中有 {sticky_count} 个始终使用同一个端点",
    )


def _draw_cell(
    ax: Axes,
    column: int,
    row: int,
    endpoint: str,
    endpoints: list[str],
    *,
    theme: Theme,
    is_small: bool,
) -> None:
    number = endpoints.index(endpoint) if endpoint else -1
    role = ROLES[number % len(ROLES)] if endpoint else "line"
    corner = (column + _CELL_MARGIN_X, row + _CELL_MARGIN_Y)
    fill = colour(role, theme)
    ax.add_patch(Rectangle(corner, _CELL_WIDTH, _CELL_HEIGHT, color=fill, linewidth=0))
    if not is_small:
        label = str(number + 1) if endpoint else "×"
        ink = colour(f"on:{role}", theme) if endpoint else colour("ink", theme)
        ax.text(column + 0.5, row + 0.5, label, ha="center", va="center", fontsize=9, color=ink)
