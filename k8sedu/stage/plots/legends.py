"""A legend below a chart, in as many columns as fit. A wider one would squeeze the plot."""

from collections.abc import Sequence

import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.transforms import offset_copy

from k8sedu.stage.plots.charts import scale_pt, width_pt
from k8sedu.stage.scenes.text_metrics import text_width

SIZE_PT = 9
AXIS_PT = 36
"""The height of the x axis with its label."""
HANDLE_PT = 25
"""The width of an entry without its text."""


def draw_legend_below(ax: Axes, handles: Sequence[Artist] = (), *, markerscale: float = 1) -> None:
    """Draw the legend of these artists, or else of all that have a label."""
    handles = handles or ax.get_legend_handles_labels()[0]
    labels = [str(handle.get_label()) for handle in handles]
    if not labels:
        return
    widths = [scale_pt(HANDLE_PT + text_width(label, SIZE_PT)) for label in labels]
    column_counts = range(len(labels), 1, -1)
    # matplotlib divides the entries among the columns in the same way.
    fitting = (n for n in column_counts if sum(map(max, np.array_split(widths, n))) <= width_pt(ax))
    transform = offset_copy(
        ax.transAxes, ax.get_figure(root=True), y=-scale_pt(AXIS_PT), units="points"
    )
    # At the right edge, the legend can extend below the names of the lanes.
    ax.legend(
        handles,
        labels,
        loc="upper right",
        bbox_to_anchor=(1, 0),
        bbox_transform=transform,
        ncols=next(fitting, 1),
        fontsize=scale_pt(SIZE_PT),
        columnspacing=1,
        handlelength=1.2,
        handletextpad=0.5,
        borderaxespad=0,
        markerscale=markerscale,
    )
