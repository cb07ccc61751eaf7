"""The lanes of the chart of placements, and the bars in them. A crowded chart groups both."""

from collections.abc import Collection, Mapping
from typing import NamedTuple

from k8sedu.trace import Trace
from k8sedu.workload.placements import Placement

QUEUE = ""
"""The lane of pending tasks. Other lanes have their machine's name, which is never blank."""
IDLE = " "
"""The lane that stands for all machines without a task or a fault."""
SIMULTANEOUS = 0.01
"""Times that differ by less than this share of the chart's period look the same."""
_LANE_PADDING = 0.6
"""The free space in a lane, in rows: half above its bars and half below."""
_FIRST_ROW_CENTER = 0.8


class Bar(NamedTuple):
    """The time of a task in one lane, or of several `tasks` of its owner. It is one unit high."""

    start_s: float
    end_s: float
    placement: Placement
    lane: str
    y: float = 0
    tasks: int = 1

    def name(self, owners: Mapping[str, str]) -> str:
        """Return the name of the Pod or task, or of the owner of several."""
        placement = self.placement
        return owners[placement.task] if self.tasks > 1 else placement.pod or placement.task

    def add_count(self, name: str) -> str:
        """Return a name with the number of tasks, if there are several."""
        return f"{name} ×{self.tasks}" if self.tasks > 1 else name


type Lanes = dict[str, list[Bar]]


def group_bars(lanes: Lanes, owners: Mapping[str, str], period_s: float) -> Lanes:
    """Merge the bars of an owner that begin together and end together, in the same way."""
    return {
        name: _merge_simultaneous(bars, owners, SIMULTANEOUS * period_s)
        for name, bars in lanes.items()
    }


def _merge_simultaneous(
    bars: list[Bar], owners: Mapping[str, str], tolerance_s: float
) -> list[Bar]:
    groups: dict[tuple[str, str], list[Bar]] = {}
    for bar in sorted(bars, key=lambda bar: bar.start_s):
        group = groups.setdefault((owners[bar.placement.task], bar.placement.outcome), [])
        for index, merged in enumerate(group):
            if max(bar.start_s - merged.start_s, abs(bar.end_s - merged.end_s)) <= tolerance_s:
                group[index] = merged._replace(tasks=merged.tasks + 1)
                break
        else:
            group.append(bar)
    return [bar for group in groups.values() for bar in group]


def fold_idle(lanes: Lanes, required: Collection[str]) -> Lanes:
    """Replace the empty lanes by one, except for the queue and those in `required`."""
    visible = {name: bars for name, bars in lanes.items() if bars or name in {QUEUE, *required}}
    return {**visible, IDLE: []} if len(lanes) - len(visible) > 1 else lanes


def fill_lanes(
    run: Trace,
    placements: list[Placement],
    only: list[str] | None,
    *,
    period: tuple[float, float],
    has_short_waits: bool = False,
) -> Lanes:
    """Return the bars of each lane that reach into a period, which is in seconds."""
    machines = run.parameters.machines
    lane_names = {*(only or machines), *(placement.machine for placement in placements)}
    # The queue is left out only if the user has asked for nothing but machines.
    if not only or not set(only) <= set(machines):
        lane_names.add(QUEUE)
    lanes: Lanes = {name: [] for name in (QUEUE, *machines) if name in lane_names}
    first_s, last_s = period
    # A wait of less than a pixel or two would take up a row and show nothing.
    min_wait_s = 0 if has_short_waits else (last_s - first_s) / 300
    for placement in placements:
        end_s = run.duration_us / 1e6 if placement.end_ms is None else placement.end_ms / 1000
        placed_s = end_s if placement.start_ms is None else placement.start_ms / 1000
        bars = [Bar(placed_s, end_s, placement, placement.machine)] if placement.machine else []
        if not bars or placed_s - placement.queued_ms / 1000 > min_wait_s:
            bars.append(Bar(placement.queued_ms / 1000, placed_s, placement, QUEUE))
        for bar in bars:
            if bar.lane in lanes and bar.start_s <= last_s and bar.end_s >= first_s:
                lanes[bar.lane].append(bar)
    return lanes


def stack_bars(
    lanes: Mapping[str, list[Bar]], owners: Mapping[str, str]
) -> tuple[list[Bar], list[float]]:
    """Put each bar into its owner's first free row in its lane. Also return the y of the borders
    between the lanes, in rows. Tasks that are not in `owners` share their rows.
    """
    bars = []
    edges = [0.0]
    for lane in lanes.values():
        groups: dict[str, list[Bar]] = {}
        for bar in sorted(lane, key=lambda bar: bar.start_s):
            groups.setdefault(owners.get(bar.placement.task, ""), []).append(bar)
        rows_above = 0
        for owner in sorted(groups):
            row_ends_s: dict[int, float] = {}
            for bar in groups[owner]:
                row = next(
                    (row for row in row_ends_s if row_ends_s[row] <= bar.start_s), len(row_ends_s)
                )
                row_ends_s[row] = bar.end_s
                bars.append(bar._replace(y=edges[-1] + rows_above + row + _FIRST_ROW_CENTER))
            rows_above += len(row_ends_s)
        edges.append(edges[-1] + max(rows_above, 1) + _LANE_PADDING)
    return bars, edges
