"""Labels at the ends of curves, which move apart so that none covers another."""

from typing import Any

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.text import Annotation

from k8sedu.stage.plots import charts

SIZE_PT = 9
GAP_PT = 5
LINE_HEIGHT = 1.2


class EndLabels(Artist):
    """The labels of one Axes. They are placed when the chart is drawn, because only then are its
    size and its scale known. This artist paints nothing itself.
    """

    def __init__(self, ax: Axes) -> None:
        super().__init__()
        self.set(zorder=-1, in_layout=False)
        self._ax = ax
        self._labels: list[Annotation] = []
        ax.add_artist(self)

    def add(self, text: str, point: tuple[float, float], **options: Any) -> None:
        """Write a label to the right of a point. The options are those of `Axes.annotate`."""
        label = self._ax.annotate(text, point, (GAP_PT, 0), textcoords="offset points", **options)
        label.set(fontsize=charts.scale_pt(SIZE_PT), verticalalignment="center")
        self._labels.append(label)

    def draw(self, renderer: RendererBase) -> None:  # noqa: ARG002 (Matplotlib's signature)
        """Move the labels up or down."""
        heights_pt = [self._locate_pt(label) for label in self._labels]
        gap_pt = LINE_HEIGHT * max((float(x.get_fontsize()) for x in self._labels), default=0)
        places_pt = charts.apart(heights_pt, gap=gap_pt)
        for label, height_pt, place_pt in zip(self._labels, heights_pt, places_pt, strict=True):
            label.xyann = GAP_PT, place_pt - height_pt

    def _locate_pt(self, label: Annotation) -> float:
        transform = self._ax.transData if label.xycoords == "data" else self._ax.transAxes
        return float(transform.transform(label.xy)[1] * 72 / self._ax.figure.dpi)
