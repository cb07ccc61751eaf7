"""The key above a chart: small samples with their labels."""

from collections.abc import Sequence
from typing import Any

from matplotlib.artist import Artist
from matplotlib.lines import Line2D
from matplotlib.offsetbox import DrawingArea, HPacker, OffsetBox, TextArea
from matplotlib.patches import Circle, Rectangle
from matplotlib.text import Text

from k8sedu.raft.views.plots.marks import icon_path
from k8sedu.stage.plots.charts import scale_pt
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme, colour, readable_on

SMALL = 9.0
"""The small font size in points; at 9.6 inches for 960 px, 9 points are 12 px."""
LABEL_GAP_PT = 4
ENTRY_GAP_PT = 13


def bar_sample(paint: dict[str, Any]) -> DrawingArea:
    """Draw a piece of a bar, painted as in the chart."""
    area = DrawingArea(20, 12)
    height = 14 * paint.get("height", 0.6)
    style = {name: value for name, value in paint.items() if name != "height"}
    area.add_artist(Rectangle((0, 6 - height / 2), 20, height, **style))
    return area


def token_sample(letter: str, role: str, theme: Theme, *, is_ring: bool) -> DrawingArea:
    """Draw a message's dot with its letter."""
    area = DrawingArea(13, 13)
    edge = colour(role, theme)
    fill = colour("paper", theme) if is_ring else edge
    ink = colour("ink", theme) if is_ring else readable_on(fill)
    area.add_artist(Circle((6.5, 6.5), 6, facecolor=fill, edgecolor=edge, linewidth=1.8))
    style: dict[str, Any] = {"fontsize": SMALL, "fontweight": "bold", "color": ink}
    area.add_artist(Text(6.5, 6.0, letter, ha="center", va="center_baseline", **style))
    return area


def icon_sample(name: str, role: str, theme: Theme) -> DrawingArea:
    """Draw the icon of a fault."""
    area = DrawingArea(13, 13)
    path, is_stroked = icon_path(name)
    icon = Line2D([6.5], [6.5], marker=path, markersize=9, color=colour(role, theme))
    if is_stroked:
        icon.set(markerfacecolor="none", markeredgewidth=1.8)
    area.add_artist(icon)
    return area


def pack_legend_line(entries: Sequence[tuple[DrawingArea, str]], theme: Theme) -> OffsetBox | None:
    """Arrange samples and their labels in one line; return None without entries."""
    style = {"color": colour("muted", theme), "fontsize": scale_pt(SMALL)}
    pairs: list[Artist] = [
        HPacker(
            children=[area, TextArea(text, textprops=style)],
            align="center",
            pad=0,
            sep=LABEL_GAP_PT,
        )
        for area, text in entries
    ]
    return HPacker(children=pairs, align="center", pad=0, sep=ENTRY_GAP_PT) if pairs else None


def wrap_legend(
    entries: Sequence[tuple[DrawingArea, str]], theme: Theme, width_pt: float
) -> list[OffsetBox]:
    """Arrange samples and their labels in as many lines as this width needs."""
    lines: list[list[tuple[DrawingArea, str]]] = []
    free_pt = 0.0
    for area, text in entries:
        needed_pt = area.width + LABEL_GAP_PT + text_width(text, scale_pt(SMALL))
        if needed_pt > free_pt:
            lines.append([])
            free_pt = width_pt
        lines[-1].append((area, text))
        free_pt -= needed_pt + ENTRY_GAP_PT
    return [box for line in lines if (box := pack_legend_line(line, theme))]
