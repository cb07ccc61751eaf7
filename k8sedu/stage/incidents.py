"""Mark the faults, repairs and changes of leader of a run on a chart over time.

A curve that falls without a marked cause teaches nothing. So every incident in a chart's range gets
a line, and a label above the plot where there is room. The `gid` of a line is `fault/<time_us>`,
`leader/<time_us>` or `command/<time_us>`.

Left out: faults that had no effect, such as the crash of a machine that was already down.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Literal, NamedTuple, TypeAlias

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.text import Annotation

from k8sedu.language import Words
from k8sedu.stage import charts
from k8sedu.stage.text_metrics import fit
from k8sedu.stage.theme import Theme, colour
from k8sedu.trace import Trace

What: TypeAlias = Literal["fault", "repair", "leader", "command"]
ROLES = {"fault": "vermillion", "repair": "green", "leader": "blue", "command": "grey"}
SIZE_PT, ROW_PT, LONGEST_PT = 9, 12, 190
MOST_ROWS = 3

CRASHES: tuple[What, Words] = "fault", Words("{} crashes", "{} 崩溃")
IS_BACK: tuple[What, Words] = "repair", Words("{} is back", "{} 恢复")
STEPS: dict[str, tuple[What, Words]] = {
    **dict.fromkeys(("crash", "host_down", "machine_crash", "machine_down"), CRASHES),
    **dict.fromkeys(("manager_down", "master_down", "replica_down", "scheduler_down"), CRASHES),
    **dict.fromkeys(("host_up", "machine_restart", "machine_up", "manager_up"), IS_BACK),
    **dict.fromkeys(("machine_reconnected", "replica_up", "scheduler_up"), IS_BACK),
    "machine_cut_off": ("fault", Words("{} is cut off", "{} 失联")),
    "partition": ("fault", Words("partition", "网络分区")),
    "heal": ("repair", Words("network healed", "网络恢复")),
    "become_leader": ("leader", Words("{} leads", "{} 成为领导者")),
    "master_elected": ("leader", Words("a new master leads", "新的主控当选")),
}
"""Kind of step of a cluster manager or a Docker host → what it is, and its label."""


class Incident(NamedTuple):
    """Something that happened to a run from outside, or a change of its leader."""

    time_us: int
    what: What
    text: str | Words


def incidents_of(trace: Trace) -> Iterator[Incident]:
    """Yield the incidents of a run of Docker, Mesos, Swarm or Borg."""
    for step in trace:
        # Borg records a crash when it happens; `machine_down` is the master's later conclusion.
        if trace.system == "borg" and step.kind in {"machine_down", "machine_up"}:
            continue
        if step.kind in STEPS:
            what, (en, zh) = STEPS[step.kind]
            yield Incident(step.time_us, what, Words(en.format(step.actor), zh.format(step.actor)))


def mark(
    ax: Axes, incidents: Iterable[Incident], *, theme: Theme = "light", language: str | None = None
) -> None:
    """Mark the incidents inside the chart's range. Call it after `charts.time_axis`.

    >>> ax = charts.axes()
    >>> charts.time_axis(ax, start_us=0, end_us=1_000)
    >>> mark(ax, [Incident(400, "fault", "m2 crashes"), Incident(5_000, "repair", "m2 is back")])
    >>> [line.get_gid() for line in ax.lines]
    ['fault/400']
    """
    start_us, end_us = ax.get_xlim()
    inside = [each for each in sorted(incidents, key=_time) if start_us <= each.time_us <= end_us]
    if not inside:
        return
    rows = min(len(inside), MOST_ROWS)
    with charts.style(theme):
        labels = [_marked(ax, incident, theme, language) for incident in inside]
        ax.add_artist(_Labels(ax, labels, rows))
        ax.set_title(ax.get_title(loc="left"), pad=10 + ROW_PT * rows)


def _time(incident: Incident) -> int:
    return incident.time_us


def _marked(ax: Axes, incident: Incident, theme: Theme, language: str | None) -> Annotation:
    role = ROLES[incident.what]
    name = "fault" if incident.what == "repair" else incident.what
    shade = colour(role, theme)
    line = ax.axvline(incident.time_us, color=shade, linewidth=1, linestyle=(0, (3, 2)), zorder=3)
    line.set_gid(f"{name}/{incident.time_us}")
    text = incident.text if isinstance(incident.text, str) else incident.text.in_(language)
    return ax.annotate(
        fit(text, LONGEST_PT, SIZE_PT),
        (incident.time_us, 1),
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
