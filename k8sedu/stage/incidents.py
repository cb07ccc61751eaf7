"""Mark the faults, repairs and changes of leader of a run on a chart over time.

A curve that falls without a marked cause teaches nothing. So every incident in a chart's range gets
a line, and a label above the plot where there is room. The `gid` of a line is `fault/<time_us>`,
`leader/<time_us>` or `command/<time_us>`.

Left out: faults that had no effect, such as the crash of a machine that was already down.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, NamedTuple, TypeAlias

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.text import Annotation

from k8sedu.language import Words, in_language
from k8sedu.stage import charts
from k8sedu.stage.text_metrics import fit
from k8sedu.stage.theme import Theme, colour
from k8sedu.trace import Trace

What: TypeAlias = Literal["fault", "repair", "leader", "command"]
Kind: TypeAlias = tuple[What, Words]
"""What a kind of step is, and its label with `{}` for the actor."""
ROLES = {"fault": "vermillion", "repair": "green", "leader": "blue", "command": "grey"}
SIZE_PT, ROW_PT, LONGEST_PT = 9, 12, 190
MOST_ROWS = 3

CRASHES: Kind = "fault", Words("{} crashes", "{} 崩溃")
IS_BACK: Kind = "repair", Words("{} is back", "{} 恢复")


class Incident(NamedTuple):
    """Something that happened to a run from outside, or a change of its leader."""

    time_us: int
    what: What
    text: str | Words


def by_kind(trace: Trace, kinds: Mapping[str, Kind]) -> Iterator[Incident]:
    """Yield an incident for each step whose kind is in `kinds`."""
    for step in trace:
        if step.kind in kinds:
            what, (en, zh) = kinds[step.kind]
            yield Incident(step.time_us, what, Words(en.format(step.actor), zh.format(step.actor)))


def mark(
    ax: Axes,
    incidents: Iterable[Incident],
    *,
    theme: Theme = "light",
    language: str | None = None,
    unit_us: int = 1,
) -> None:
    """Mark the incidents inside the chart's range. Call it after `charts.time_axis`.

    >>> ax = charts.axes()
    >>> charts.time_axis(ax, start_us=0, end_us=1_000)
    >>> mark(ax, [Incident(400, "fault", "m2 crashes"), Incident(5_000, "repair", "m2 is back")])
    >>> [line.get_gid() for line in ax.lines]
    ['fault/400']
    """
    start_us, end_us = (limit * unit_us for limit in ax.get_xlim())
    inside = [each for each in sorted(incidents, key=_time) if start_us <= each.time_us <= end_us]
    if not inside:
        return
    rows = min(len(inside), MOST_ROWS)
    with charts.style(theme):
        labels = [_marked(ax, incident, theme, language, unit_us) for incident in inside]
        ax.add_artist(_Labels(ax, labels, rows))
        ax.set_title(ax.get_title(loc="left"), pad=10 + ROW_PT * rows)


def _time(incident: Incident) -> int:
    return incident.time_us


def _marked(
    ax: Axes, incident: Incident, theme: Theme, language: str | None, unit_us: int
) -> Annotation:
    role = ROLES[incident.what]
    name = "fault" if incident.what == "repair" else incident.what
    shade = colour(role, theme)
    line = ax.axvline(
        incident.time_us / unit_us, color=shade, linewidth=1, linestyle=(0, (3, 2)), zorder=3
    )
    line.set_gid(f"{name}/{incident.time_us}")
    text = in_language(incident.text, language)
    return ax.annotate(
        fit(text, LONGEST_PT, SIZE_PT),
        (incident.time_us / unit_us, 1),
        xycoords=ax.get_xaxis_transform(),
        xytext=(0, 3),
        textcoords="offset points",
        verticalalignment="bottom",
        color=colour(f"text:{role}", theme),
        fontsize=SIZE_PT,
        parse_math=False,
        annotation_clip=False,
        in_layout=False,
        zorder=4,
    )


class _Labels(Artist):
    """Puts each label into the lowest row with room for it. It does so when the chart is drawn,
    because only then is the width of the Axes known.
    """

    def __init__(self, ax: Axes, labels: list[Annotation], rows: int) -> None:
        super().__init__()
        self._ax, self._labels, self._rows = ax, labels, rows
        self.set(zorder=-1, in_layout=False)

    def draw(self, renderer: RendererBase) -> None:
        """Place the labels from left to right, and hide those without room."""
        plot = self._ax.get_window_extent(renderer)
        gap = 6 * self._ax.figure.dpi / 72
        free = [plot.x0 - 2 * gap] * self._rows
        for label in self._labels:
            label.set(visible=True, horizontalalignment="left")
            if label.get_window_extent(renderer).x1 > plot.x1:
                label.set(horizontalalignment="right")
            box = label.get_window_extent(renderer)
            row = next((row for row, x in enumerate(free) if x + gap <= box.x0), None)
            label.set_visible(row is not None)
            if row is not None:
                free[row] = box.x1
                label.xyann = (0, 3 + ROW_PT * row)
