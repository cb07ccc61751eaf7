"""The placements of a run over time: a lane for the queue and for each machine, a bar per task.

Pods are grouped and colored by their owner, and so are Borg's tasks unless their priorities differ.
Then a color and a hatching show the priority. If Pods can be told apart neither by name nor by
color, the lanes show their requests instead (`request_lanes`).

The y axis counts *rows* downward, and a bar is one row high. `edges` are the y of the borders
between lanes, so `edges[-1]` is the total height. A *role* is the name of a color in the theme.

Left out: the sizes of the tasks, which the animation draws to scale.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.collections import PolyCollection
from matplotlib.colors import to_rgba
from matplotlib.patches import Patch

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.labels import fit_sentence, label_names
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.incidents import (
    Incident,
    Kind,
    find_incidents_by_kind,
    labels_height_pt,
    mark,
)
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.ordinary_axes import settle_layout
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.older_pods import name_pods
from k8sedu.workload.placements import (
    Placement,
    find_outages,
    group_jobs,
    list_names,
    select_placements,
)
from k8sedu.workload.pod_steps import merge_joins
from k8sedu.workload.views.incidents import incidents_of
from k8sedu.workload.views.owners import COLORS, color_owners, group_tasks
from k8sedu.workload.views.placement_description import describe_chart
from k8sedu.workload.views.placement_headline import find_headline
from k8sedu.workload.views.placement_lanes import (
    IDLE,
    QUEUE,
    Bar,
    Lanes,
    fill_lanes,
    fold_idle,
    group_bars,
    stack_bars,
)
from k8sedu.workload.views.reasons import reason_words
from k8sedu.workload.views.request_lanes import RequestLanes
from k8sedu.workload.views.task_labels import label_replicas

PENDING = Words("pending", "等待中")
ROLES = ("blue", "orange", "green", "grey")
"""The colors of the priorities from the highest down. The lowest ones share the last color."""
HATCHES = dict(zip(ROLES[1:], ("////", "...", "xxx"), strict=True))
ENDINGS = (
    ({"preempted"}, "X", Words("preempted", "被抢占")),
    ({"evicted", "lost", "failed"}, "v", Words("evicted or lost", "被驱逐或丢失")),
)
"""The outcomes that are marked at the end of a bar, with their marker and their legend entry."""
NOTICED: Kind = "command", Words("{} is marked unreachable", "{} 被判为不可达")
JOINED: Kind = "command", Words("{} joins", "{} 加入")
LABEL_PT = 9
MIN_LABEL_PT = 7
LANE_LABEL_PX = 130
LETTER_WIDTH_PT = 6
NAMES_MARGIN_PT = 24
TITLE_PT = 30
AXIS_PT = 38
Y_LABEL_PT = 14
LEGEND_PT = 20
LEGEND_WIDTH_PT = 300
"""The width of a full legend in one row."""
LEGEND_NAMES_PX = 400
OPACITY = 0.55
HEADLINE_PT = 12
WIDTH_IN = 7.6
MARGINS_IN = 1.6
ROW_IN = 0.2
MIN_ROW_IN = 0.14
MIN_LANE_IN = 0.18
MIN_HEIGHT_IN = 2.8
MAX_HEIGHT_IN = 6
MAX_HEIGHT_FOR_BARS_IN = 7.5
MAX_HEIGHT_FOR_LANES_IN = 11
"""A crowded chart grows up to these heights if its bars, or at least its lanes, then have names."""
CROWDED = (MAX_HEIGHT_IN - MARGINS_IN) / ROW_IN
"""With more rows, the bars become too low for their names, and are grouped."""
BAR_LABELS_PT = (110, 60)
"""The widths to which the name of a bar is shortened if it does not fit in full."""
_HALF_BAR = 0.44
"""Half the height of a bar, in rows."""
_LABEL_INSET_PT = 5


class Coloring(NamedTuple):
    """The color of each bar, and what each color stands for."""

    roles: list[str]
    meanings: dict[str, str]
    hatches: Mapping[str, str]


class _Plan(NamedTuple):
    """The lanes of a chart. With `requests`, the bars only place the marks of their endings."""

    labels: dict[str, str]
    edges: list[float]
    bars: list[Bar]
    description: Description
    requests: RequestLanes | None = None


@chart
@takes("only")
@keep_text_plain()
def placement_timeline(
    run: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw where each task is over time. `only` names machines, jobs, tasks or Pods.

    A crowded chart draws the replicas on a machine as one bar, and all empty machines as one lane.
    If the bars still have no room for names, choose fewer with `only`, or give a taller `ax`.
    """
    return draw_placements(
        run,
        reason_words,
        ax=ax,
        period_ms=(start_ms, end_ms),
        only=only,
        language=language,
        theme=theme,
    )


@keep_text_plain()
def draw_placements(
    run: Trace,
    explain: Callable[[str], Words],
    *,
    ax: Axes | None,
    period_ms: tuple[float, float | None],
    only: str | Iterable[str] | None,
    language: str | None,
    theme: Theme,
) -> Axes:
    """Draw the chart for a scheduler whose reasons `explain` translates."""
    start_ms, end_ms = period_ms
    names = None if only is None else list_names(only)
    placements = [
        _translate_reason(placement, explain, language)
        for placement in select_placements(run, names)
    ]
    start_s = start_ms / 1000
    end_s = max(run.duration_us / 1e6 if end_ms is None else end_ms / 1000, start_s + 1e-3)
    owners = _find_owners(run, placements)
    labels, edges, bars, description, requests = _plan_lanes(
        run, placements, owners, only=names, period=(start_s, end_s), ax=ax, language=language
    )
    left_pt = NAMES_MARGIN_PT + LETTER_WIDTH_PT * max(map(len, [PENDING.en, *labels.values()]))
    if requests:
        left_pt += Y_LABEL_PT
    headline = find_headline(run, placements, start_ms=start_ms, end_ms=end_s * 1000)
    title = _fit_headline(run, headline.in_(language), left_pt)
    size = WIDTH_IN, charts.scale_pt(_choose_height_in(edges))
    x_label = Words("time (s)", "时间（秒）").in_(language)
    has_fixed_margins = ax is None and charts.can_fix_margins()
    y_label = requests.label_axis().in_(language) if requests else ""
    ax = charts.axes(ax, title=title, x=x_label, y=y_label, size=size, theme=theme)
    describe_axes(ax, description, language)
    ax.set(xlim=(start_s, end_s), ylim=(1, 0))
    mark(ax, _list_incidents(run), theme=theme, language=language, unit_us=1_000_000)
    if has_fixed_margins:
        top_pt = TITLE_PT + labels_height_pt(ax)
        charts.set_margins(ax, edge=0.03, top_pt=top_pt, left_pt=left_pt, bottom_pt=AXIS_PT)
    else:
        settle_layout(ax)  # the legend's strip and the names depend on the height
    with charts.style(theme):
        _reserve_legend_strip(ax, edges[-1])
        _draw_lanes(ax, labels, edges, _list_targets(run), theme)
        if requests:
            handles = requests.draw(ax, language, theme)
        else:
            handles = _draw_bars(ax, bars, _choose_colors(run, owners, bars, language), theme)
        _draw_legend(ax, [*handles, *_mark_endings(ax, bars, language, theme)])
        _draw_outages(ax, run, dict(zip(labels, pairwise(edges), strict=True)), theme)
        settle_layout(ax)  # the names of the lanes have narrowed the bars
        if not requests:
            _name_bars(ax, bars, owners)
    return ax


def _plan_lanes(
    run: Trace,
    placements: list[Placement],
    owners: Mapping[str, str],
    *,
    only: list[str] | None,
    period: tuple[float, float],
    ax: Axes | None,
    language: str | None,
) -> _Plan:
    """Choose between a bar for each task, grouped bars, and each node's requests."""
    start_s, end_s = period
    all_lanes = fill_lanes(run, placements, only, period=period)
    grouped = group_bars(all_lanes, owners, end_s - start_s)
    # Only Pods get separate rows for each owner; other tasks share the rows of their lane.
    row_owners = owners if run.system == "kube.scheduler" else {}
    lanes = _choose_lanes(all_lanes, grouped, row_owners, [*_list_targets(run), *(only or ())], ax)
    bars, edges = stack_bars(lanes, row_owners)
    # The lanes that were folded away have been replaced by one `IDLE` lane.
    labels = _label_lanes(run, lanes, idle_count=len(all_lanes) - len(lanes) + 1, language=language)
    are_anonymous = edges[-1] > _count_named_rows(ax) and _lacks_colors(bars, row_owners)
    if are_anonymous and (requests := _sum_requests(run, placements, lanes, period)):
        if QUEUE in labels:
            labels[QUEUE] = requests.label_queue().in_(language)
        return _Plan(labels, requests.edges, requests.list_bars(), requests.describe(), requests)
    description = describe_chart(all_lanes | lanes, owners, run.parameters.jobs, period)
    return _Plan(labels, edges, bars, description)


def _lacks_colors(bars: Iterable[Bar], owners: Mapping[str, str]) -> bool:
    return len({owners.get(bar.placement.task) for bar in bars}) > len(COLORS)


def _sum_requests(
    run: Trace, placements: list[Placement], lanes: Lanes, period: tuple[float, float]
) -> RequestLanes | None:
    """Return the requests in these lanes, or None if their Pods request nothing."""
    start_s, end_s = period
    period = start_s, min(end_s, run.duration_us / 1e6)
    if period[1] <= start_s:
        return None
    # A wait that is too short for a bar of its own still counts toward the length of the queue.
    bars = fill_lanes(run, placements, None, period=period, has_short_waits=True)
    requests = RequestLanes({lane: bars.get(lane, []) for lane in lanes}, run.parameters, period)
    return requests if requests.has_requests else None


def _list_incidents(run: Trace) -> list[Incident]:
    kinds = {"machine_down": NOTICED, "node_join": JOINED}
    return [*incidents_of(run), *find_incidents_by_kind(merge_joins(run.steps), kinds)]


def _reserve_legend_strip(ax: Axes, rows: float) -> None:
    """The legend gets a strip inside the Axes, because a user's figure has no room outside."""
    strip_pt = 0 if _is_narrow(ax) else charts.scale_pt(LEGEND_PT)
    # So far, y runs from 0 to 1, so one "row" is the whole height of the Axes.
    lanes_share = max(1 - strip_pt / _measure_row_pt(ax), 0.5)
    ax.set_ylim(rows / lanes_share, 0)


def _translate_reason(
    placement: Placement, explain: Callable[[str], Words], language: str | None
) -> Placement:
    """In English, the chart quotes the scheduler, as the table does."""
    if not placement.pending_reason:
        return placement
    clauses = (f"{explain(reason).zh}（{count} 台）" for reason, count in placement.rejections)
    chinese = "，".join(clauses) or explain(placement.pending_reason).zh
    return replace(placement, pending_reason=Words(placement.pending_reason, chinese).in_(language))


def _find_owners(run: Trace, placements: Iterable[Placement]) -> dict[str, str]:
    if run.system == "kube.scheduler":
        return group_tasks(name_pods(run).parameters)
    groups = group_jobs(run.parameters)
    return {placement.task: groups[placement.job] for placement in placements}


def _fit_headline(run: Trace, headline: str, left_pt: float) -> str:
    names = [*run.parameters.machines, *run.parameters.jobs]
    # The headline is already localized, so `.en` only unwraps it.
    return fit_sentence(
        as_bilingual(headline), names, 72 * WIDTH_IN - left_pt, HEADLINE_PT, weight=600
    ).en


def _list_targets(run: Trace) -> list[str]:
    """Return the machines that fail, or that a line of the script names."""
    failed = [failure.actor for failure, _ in find_outages(run)]
    targets = [name for line in run.script for name in line.targets]
    return [name for name in dict.fromkeys([*failed, *targets]) if name in run.parameters.machines]


def _choose_lanes(
    lanes: Lanes,
    grouped: Lanes,
    row_owners: Mapping[str, str],
    required_lanes: Collection[str],
    ax: Axes | None,
) -> Lanes:
    """Return the lanes as they are, or else without the empty ones and with grouped bars."""
    named_rows = _count_named_rows(ax)
    if _count_rows(lanes, row_owners) <= min(CROWDED, named_rows):
        return lanes
    folded = fold_idle(grouped, required_lanes)
    # Without its label, a bar of several tasks would look like a single task.
    return (
        folded
        if _count_rows(folded, row_owners) <= named_rows
        else fold_idle(lanes, required_lanes)
    )


def _count_rows(lanes: Lanes, row_owners: Mapping[str, str]) -> float:
    _, edges = stack_bars(lanes, row_owners)
    return edges[-1]


def _label_lanes(
    run: Trace, lanes: Iterable[str], idle_count: int, language: str | None
) -> dict[str, str]:
    machines = label_names(run.parameters.machines, LANE_LABEL_PX)
    special_lanes = {QUEUE: PENDING, IDLE: Words(f"{idle_count} empty", f"{idle_count} 台空闲")}
    return {
        lane: special_lanes[lane].in_(language) if lane in special_lanes else machines[lane]
        for lane in lanes
    }


def _count_named_rows(ax: Axes | None) -> float:
    """Return how many rows have room for names, in the user's Axes or in a figure of our own."""
    if ax is None:
        return (_limit_height_in(MAX_HEIGHT_FOR_BARS_IN) - MARGINS_IN) / MIN_ROW_IN
    return ax.bbox.height / ax.figure.dpi / charts.scale_pt(MIN_ROW_IN)


def _limit_height_in(height_in: float) -> float:
    return MAX_HEIGHT_IN if charts.is_for_slides() else height_in


def _choose_height_in(edges: Sequence[float]) -> float:
    rows = edges[-1]
    if rows <= _count_named_rows(None):
        for_names_in = MIN_ROW_IN * rows
    else:
        for_names_in = MIN_LANE_IN * len(edges)  # only the lanes get names
    usual_in = min(MARGINS_IN + ROW_IN * rows, MAX_HEIGHT_IN)
    legible_in = min(MARGINS_IN + for_names_in, _limit_height_in(MAX_HEIGHT_FOR_LANES_IN))
    return max(usual_in, legible_in, MIN_HEIGHT_IN)


def _choose_colors(
    run: Trace, owners: Mapping[str, str], bars: Sequence[Bar], language: str | None
) -> Coloring:
    priorities = {job.priority for job in run.parameters.jobs.values()}
    if run.system == "kube.scheduler" or len(priorities) == 1:
        return _color_by_owner(owners, bars)
    return _color_by_priority(run, bars, language)


def _color_by_owner(owners: Mapping[str, str], bars: Sequence[Bar]) -> Coloring:
    colors = color_owners(owners.values())
    bar_owners = [owners[bar.placement.task] for bar in bars]
    owners_by_color: dict[str, list[str]] = {}
    for owner in sorted(set(bar_owners)):
        owners_by_color.setdefault(colors[owner], []).append(owner)
    labels = label_names(bar_owners, LEGEND_NAMES_PX / max(len(owners_by_color), 1))
    meanings = {
        role: labels[first] + (f" +{len(others)}" if others else "")
        for role, (first, *others) in owners_by_color.items()
    }
    return Coloring([colors[owner] for owner in bar_owners], meanings, {})


def _color_by_priority(run: Trace, bars: Sequence[Bar], language: str | None) -> Coloring:
    jobs = run.parameters.jobs
    priorities = sorted({job.priority for job in jobs.values()}, reverse=True)
    colors = dict(zip(priorities, ROLES, strict=False))
    word = Words("priority", "优先级").in_(language)
    meanings: dict[str, str] = {}
    for priority, role in colors.items():
        sign = "≤ " if role == ROLES[-1] and len(priorities) > len(ROLES) else ""
        # Only the first entry of the legend says "priority".
        meanings[role] = f"{sign}{priority}" if meanings else f"{word} {priority}"
    roles = [colors.get(jobs[bar.placement.job].priority, ROLES[-1]) for bar in bars]
    return Coloring(roles, meanings, HATCHES)


def _is_narrow(ax: Axes) -> bool:
    return charts.width_pt(ax) < charts.scale_pt(LEGEND_WIDTH_PT)


def _measure_row_pt(ax: Axes) -> float:
    """Return the height of one unit of y, in points."""
    return ax.bbox.height * 72 / ax.figure.dpi / ax.get_ylim()[0]


def _draw_lanes(
    ax: Axes,
    labels: Mapping[str, str],
    edges: Sequence[float],
    required: Collection[str],
    theme: Theme,
) -> None:
    """If not all names have room, the lanes in `required` get theirs first."""
    middles = {lane: sum(ends) / 2 for lane, ends in zip(labels, pairwise(edges), strict=True)}
    min_distance = charts.scale_pt(LABEL_PT) / _measure_row_pt(ax)
    ticks: dict[float, str] = {}
    for lane in sorted(labels, key=lambda lane: lane not in required):
        if all(abs(middles[lane] - tick) >= min_distance for tick in ticks):
            ticks[middles[lane]] = labels[lane]
    ax.set_yticks(sorted(ticks), [ticks[middle] for middle in sorted(ticks)])
    ax.tick_params(axis="y", length=0)
    full_width = ax.get_yaxis_transform()
    ax.hlines(edges, 0, 1, transform=full_width, color=colour("line", theme), linewidth=0.8)


def _list_corners(bar: Bar) -> list[tuple[float, float]]:
    top = bar.y - _HALF_BAR
    bottom = bar.y + _HALF_BAR
    return [(bar.start_s, top), (bar.end_s, top), (bar.end_s, bottom), (bar.start_s, bottom)]


def _draw_bars(ax: Axes, bars: list[Bar], coloring: Coloring, theme: Theme) -> list[Artist]:
    """Draw the bars, and return the entries for the legend."""
    colors = {role: to_rgba(colour(role, theme), OPACITY) for role in coloring.meanings}
    faces = [colors[role] for role in coloring.roles]
    boxes = [_list_corners(bar) for bar in bars]
    paper = colour("paper", theme)
    edge_pt = min(_measure_row_pt(ax) / 6, 0.8)
    collection = PolyCollection(
        boxes, facecolors=faces, edgecolors=paper, linewidths=edge_pt, gid="tasks"
    )
    ax.add_collection(collection, autolim=False)
    legend_handles: list[Artist] = []
    for role, text in coloring.meanings.items():
        hatch = coloring.hatches.get(role)
        legend_handles.append(
            Patch(facecolor=colors[role], edgecolor=paper, hatch=hatch, label=text)
        )
        hatched = [
            box for box, bar_role in zip(boxes, coloring.roles, strict=True) if bar_role == role
        ]
        if hatch and hatched:
            hatching = PolyCollection(
                hatched, facecolors="none", edgecolors=paper, linewidths=0, hatch=hatch
            )
            ax.add_collection(hatching, autolim=False)
    return legend_handles


def _mark_endings(ax: Axes, bars: list[Bar], language: str | None, theme: Theme) -> list[Artist]:
    """Mark where tasks had to leave, and return the entries for the legend."""
    legend_handles: list[Artist] = []
    for outcomes, marker, label in ENDINGS:
        if ends := [
            (bar.end_s, bar.y)
            for bar in bars
            if bar.lane != QUEUE and bar.placement.outcome in outcomes
        ]:
            xs, ys = zip(*ends, strict=True)
            red = colour("vermillion", theme)
            legend_handles += ax.plot(
                xs, ys, marker, color=red, markeredgewidth=0, label=label.in_(language)
            )
    return legend_handles


def _draw_legend(ax: Axes, legend_handles: list[Artist]) -> None:
    if _is_narrow(ax):
        draw_legend_below(ax, legend_handles)
        return
    spacing = {
        "handlelength": 0.9,
        "handletextpad": 0.4,
        "columnspacing": 0.9,
        "borderaxespad": 0.2,
    }
    legend = ax.legend(
        handles=legend_handles,
        loc="lower left",
        ncols=8,
        fontsize=charts.scale_pt(LABEL_PT),
        **spacing,
    )
    legend.set(in_layout=False, frame_on=True)
    legend.get_frame().set(edgecolor="none", alpha=1)


def _draw_outages(
    ax: Axes, run: Trace, lanes: Mapping[str, tuple[float, float]], theme: Theme
) -> None:
    """Shade a lane while its machine is down or cut off. Its tasks are still assigned to it."""
    boxes = []
    for failure, repair in find_outages(run):
        if failure.actor in lanes:
            left = failure.time_us / 1e6
            right = (repair.time_us if repair else run.duration_us) / 1e6
            top, bottom = lanes[failure.actor]
            boxes.append([(left, top), (right, top), (right, bottom), (left, bottom)])
    if boxes:
        color = colour("tint:vermillion", theme)
        outages = PolyCollection(boxes, facecolors=color, linewidths=0, zorder=0.5, gid="outages")
        ax.add_collection(outages, autolim=False)


def _name_bars(ax: Axes, bars: Sequence[Bar], owners: Mapping[str, str]) -> None:
    """Write on each bar the longest text that fits: its name with the reason why it is pending, its
    name alone, an abbreviation, or only its count.
    """
    size = min(_measure_row_pt(ax) - 1, charts.scale_pt(LABEL_PT))
    if size < charts.scale_pt(MIN_LABEL_PT):
        return
    names = {bar.name(owners) for bar in bars}
    abbreviations = [label_replicas(names, width, size) for width in BAR_LABELS_PT]
    left_s, right_s = ax.get_xlim()
    pt_per_second = ax.bbox.width * 72 / ax.figure.dpi / (right_s - left_s)
    for bar in bars:
        name = bar.name(owners)
        start_s = max(bar.start_s, left_s) + _LABEL_INSET_PT / pt_per_second
        room_pt = (min(bar.end_s, right_s) - start_s) * pt_per_second
        texts = [bar.add_count(name), *(bar.add_count(labels[name]) for labels in abbreviations)]
        texts.append(bar.add_count("").strip())
        if bar.lane == QUEUE and bar.placement.pending_reason:
            texts.insert(0, f"{texts[0]}: {bar.placement.pending_reason}")
        if text := next((text for text in texts if text_width(text, size) <= room_pt), None):
            ax.text(start_s, bar.y, text, size=size, va="center", clip_on=True)
