"""Labels at the ends of lines, which replace a legend and never overlap."""

from collections.abc import Mapping

from matplotlib.axes import Axes

from k8sedu.stage.scenes.theme import Theme, colour

type Ends = Mapping[str, tuple[float, float, str]]
"""Maps each name to the end of its line (x and y in the units of the chart) and to the line's color
role.
"""


def label_line_ends(ax: Axes, ends: Ends, *, theme: Theme = "light", size: float = 10) -> None:
    """Write each name to the right of its line's end; names that would overlap are moved apart, in
    the order of their lines.

    Call this function after the limits of the axes are set.
    """
    bottom, top = ax.get_ylim()
    left, right = ax.get_xlim()
    heights = spread(
        [y for _, y, _ in ends.values()], apart=_measure_line_height(ax, size), low=bottom, high=top
    )
    margin = 0.012 * (right - left)
    for (name, (x, _, role)), height in zip(ends.items(), heights, strict=True):
        ax.text(x + margin, height, name, color=colour(role, theme), va="center", fontsize=size)


def spread(heights: list[float], *, apart: float, low: float, high: float) -> list[float]:
    """Return the heights, moved as little as possible so that they are at least `apart` from each
    other and, if there is room, between `low` and `high`.

    >>> spread([10.0, 10.2, 30.0], apart=2.0, low=0, high=100)
    [9.1, 11.1, 30.0]
    >>> spread([99.0, 99.5], apart=2.0, low=0, high=100)
    [98.0, 100.0]
    """

    def bottom(cluster: list[int]) -> float:
        """Return the lowest position in a cluster that is centered on the mean of its lines."""
        height = apart * (len(cluster) - 1)
        middle = sum(heights[index] for index in cluster) / len(cluster)
        return max(min(middle - height / 2, high - height), low)

    def overlaps(lower: list[int], upper: list[int]) -> bool:
        return bottom(lower) + apart * len(lower) > bottom(upper)

    # From the bottom up, labels that would overlap merge into a cluster that moves as a whole.
    clusters: list[list[int]] = []
    for index in sorted(range(len(heights)), key=lambda index: heights[index]):
        newest = [index]
        while clusters and overlaps(clusters[-1], newest):
            newest = clusters.pop() + newest
        clusters.append(newest)
    new_heights = {
        index: bottom(cluster) + number * apart
        for cluster in clusters
        for number, index in enumerate(cluster)
    }
    return [round(new_heights[index], 6) for index in range(len(heights))]


def _measure_line_height(ax: Axes, size: float) -> float:
    """Return the height of a line of text, in the units of the chart."""
    figure = ax.get_figure(root=True)
    inches = ax.bbox.height / figure.dpi if figure else 3.0
    line_inches = size * 1.3 / 72  # a line is 1.3 times the font size, which is in points
    bottom, top = ax.get_ylim()
    return line_inches / max(inches, 0.5) * (top - bottom)
