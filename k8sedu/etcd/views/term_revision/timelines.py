"""Charts of a cluster's run: revisions and terms over time, and the events that watchers received.

A term is the period of one leader; a revision is a version of the data. The first chart shows both:
the line never falls, even when the leader changes. Its data is a run of the model, or the responses
of a real cluster, which have the same form: a time, a term, a revision.

Left out: reads, which change neither.
"""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from matplotlib.axes import Axes

from k8sedu.etcd.views.description_rows import sample_events, state_fact
from k8sedu.etcd.views.leadership import Leadership
from k8sedu.etcd.views.term_revision.captions import chart_title
from k8sedu.etcd.views.term_revision.chart import Terms
from k8sedu.etcd.views.term_revision.film import SLIDE_LANES, overview
from k8sedu.etcd.views.term_revision.history import TermHistory
from k8sedu.etcd.views.watch_states import list_lagging_watchers
from k8sedu.language import Words, plural, say
from k8sedu.raft.views.words import term_role
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.figure import figure
from k8sedu.stage.plots.incidents import Incident, mark
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import TimeScale, period_of, time_chart
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.forms import PAGE, SLIDE
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Trace


class Point(NamedTuple):
    """One response: its time, the cluster's term, and the store's revision."""

    time_us: int
    term: int
    revision: int


type Source = Trace | Iterable[Point | Mapping[str, Any]]
"""A run of `etcd.simulate`, points, or rows with at_ms, raft_term and revision, such as a real
cluster's responses.
"""

TIME = Words("time (ms)", "时间（毫秒）")

APPLIED = ("put", "delete_range", "txn", "lease_revoke", "empty_entry")
"""Kinds of steps at which a member applied an entry that may change the data."""
DIGITS_PER_LANE = 45
# The size of the chart of watches, in inches.
CHART_WIDTH = 7.6
BASE_HEIGHT = 2.1
LANE_HEIGHT = 0.6
# Vertical distances in that chart, in lanes.
OUTER_MARGIN = 0.6
NUMBER_RISE = 0.18
RECONNECT_DROP = 0.16
NUMBER_GAP_DIGITS = 0.6


def points(source: Source) -> tuple[Point, ...]:
    """Return term and revision over time; for a trace, from the first member that applied each
    entry.
    """
    if isinstance(source, Trace):
        by_index: dict[int, Point] = {}
        for step in source:
            if step.kind in APPLIED and "index" in step.detail:
                by_index.setdefault(
                    step.detail["index"],
                    Point(step.time_us, step.detail["term"], step.detail["revision"]),
                )
        return tuple(by_index[index] for index in sorted(by_index))
    return tuple(sorted(map(_to_point, source)))


def _to_point(row: Point | Mapping[str, Any]) -> Point:
    if isinstance(row, Point):
        return row
    return Point(int(row["at_ms"] * 1000), row["raft_term"], row["revision"])


@keep_text_plain()
def term_revision_timeline(
    source: Source, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw a whole run as a figure: terms, gaps and faults, writes, revisions, log entries, and the
    revision of each member. Of a real cluster's responses, it shows terms, silences and revisions.

    A hollow dot is an entry that changed nothing, such as a delete that found no key. The x
    coordinates of the Axes are microseconds.
    """
    course = read_term_history(source)
    if ax is None:
        # The form for slides has no room for the lanes of a large cluster.
        form = SLIDE if charts.is_for_slides() and len(course.names) <= SLIDE_LANES else PAGE
        return figure(overview(course, form=form), language=language, theme=theme)
    terms = Terms(course)
    title = chart_title(course.ending(*terms.extent))
    return time_chart(
        terms,
        terms.extent,
        ax=ax,
        title=title,
        language=language,
        theme=theme,
        unit_us=1,
        description=terms.describe(terms.extent),
    )


def read_term_history(source: Source) -> TermHistory:
    """Read a run of the model, or the responses of a real cluster."""
    return (
        TermHistory.of(source)
        if isinstance(source, Trace)
        else TermHistory.recorded(points(source))
    )


# -- watches ---------------------------------------------------------------------------------------


class Received(NamedTuple):
    """Events that a watcher received."""

    time_us: int
    client: str
    member: str
    first: int
    last: int


def received(trace: Trace) -> tuple[Received, ...]:
    """Return all events that clients' watches received, in order of time."""
    return tuple(
        Received(
            step.time_us,
            client=step.actor,
            member=step.detail["member"],
            first=step.detail["first"],
            last=step.detail["last"],
        )
        for step in trace
        if step.kind == "watch_event"
    )


@chart
@keep_text_plain()
def watch_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the store's changes and the events of each watcher over time in seconds."""
    scale = TimeScale(*period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms))
    return _draw_watches(trace, scale, ax=ax, language=language, theme=theme)


@keep_text_plain()
def watch_lanes(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Plot which events watchers received, and when: the store's changes are in the top lane, and
    each watcher has its own lane.

    The number beside a mark is the revision, and its color is the term that wrote it. A cross is a
    lost connection: the watch continues on another member, from the last revision that it received
    plus one. Dashed lines mark faults and elections. x is the time in microseconds.
    """
    scale = TimeScale(0, trace.duration_us, unit_us=1)
    return _draw_watches(trace, scale, ax=ax, language=language, theme=theme)


def _draw_watches(
    trace: Trace, scale: TimeScale, *, ax: Axes | None, language: str | None, theme: Theme
) -> Axes:
    deliveries = received(trace)
    clients = sorted({step.actor for step in trace.where("watch_created")})
    title = _make_watch_title(trace, len(clients))
    size = CHART_WIDTH, BASE_HEIGHT + LANE_HEIGHT * (len(clients) + 1)
    axes = charts.axes(ax, title=choose_translation(title, language), size=size, theme=theme)
    # Read backward, so that each revision keeps the entry that created it.
    changes = {point.revision: point for point in reversed(points(trace)) if point.revision > 1}
    terms = {revision: point.term for revision, point in changes.items()}
    rows = [_describe_lane(Words("Store", "存储"), sorted(changes.values()), scale)]
    with charts.style(theme):
        _draw_lane(axes, scale, 0, sorted(changes.values()), theme)
        for number, client in enumerate(clients, start=1):
            client_deliveries = (row for row in deliveries if row.client == client)
            events = [
                Point(row.time_us, terms.get(row.last, 0), row.last) for row in client_deliveries
            ]
            _draw_lane(axes, scale, number, events, theme)
            rows.append(_describe_lane(client, events, scale))
        _draw_reconnects(axes, scale, trace, clients, theme)
        axes.set_yticks(
            range(len(clients) + 1),
            [choose_translation(Words("store", "存储"), language), *clients],
        )
        axes.set_ylim(len(clients) + OUTER_MARGIN, -OUTER_MARGIN)
        axes.tick_params(axis="y", length=0)
    scale.draw_axis(axes, language)
    describe_axes(axes, (*rows, *_describe_reconnects(trace, scale)), language)
    _mark_incidents(axes, scale, Leadership.of(trace), language, theme)
    return axes


def _describe_lane(name: str | Words, events: list[Point], scale: TimeScale) -> StateRow:
    visible = [event for event in events if scale.shows(event.time_us)]
    facts = [state_fact("{n} in all", "共 {n} 个", n=len(visible))]
    for event in dict.fromkeys((*sample_events(visible), *visible[-1:])):
        time = duration(event.time_us)
        facts.append(
            state_fact("revision {r} at {t}", "{t} 时修订版本 {r}", r=event.revision, t=time)
        )
    return StateRow(say("{name}’s events", "{name} 的事件", name=name), tuple(facts))


def _describe_reconnects(trace: Trace, scale: TimeScale) -> Iterable[StateRow]:
    templates = "reconnects to {n} at {t}", "{t} 时改连 {n}"
    for step in trace.where("watch_reconnect"):
        if scale.shows(step.time_us):
            fact = state_fact(*templates, n=step.detail["to"], t=duration(step.time_us))
            yield StateRow(step.actor, (fact,))


def _make_watch_title(trace: Trace, count: int) -> Words:
    """Say whether each watch received its events once and in order, and whether one was ended."""
    en = plural(count, "watcher")
    zh = f"{count} 个监视方"
    if any(step.detail.get("compact_revision") for step in trace.where("watch_canceled")):
        return Words(f"{en}: a compaction ended a watch", f"{zh}：压缩使一个监视终止")
    if lagging := list_lagging_watchers(trace[-1]):
        client, member = lagging[0]
        return Words(
            f"{en}: {client} is still on {member}, which has no leader",
            f"{zh}：{client} 仍连着没有领导者的 {member}",
        )
    if not trace.where("watch_event"):
        return Words("No watcher received an event", "没有监视方收到事件")
    last_revisions: dict[tuple[str, int], int] = {}
    for step in trace.where("watch_event"):
        watch = step.actor, step.detail["watch"]
        if step.detail["first"] <= last_revisions.get(watch, 0):
            return Words(f"{en}: some events arrive again", f"{zh}：有些事件再次到达")
        last_revisions[watch] = step.detail["last"]
    return Words(f"{en}: events arrive in order, none twice", f"{zh}：事件按顺序到达，没有重复")


def _mark_incidents(
    axes: Axes, scale: TimeScale, leaders: Leadership, language: str | None, theme: Theme
) -> None:
    faults = [
        Incident(
            fault.time_us, "repair" if fault.is_repair else "fault", fault.text, (fault.actor,)
        )
        for fault in leaders.incidents
    ]
    wins: dict[Incident, str] = {}
    for reign in leaders.reigns:
        if reign.cause == "become_leader":
            text = say("{n} leads term {t}", "{n} 领导任期 {t}", n=reign.leader, t=reign.term)
            win = Incident(reign.start_us, "leader", text, (reign.leader, str(reign.term)))
            wins[win] = reign.role
    mark(axes, [*faults, *wins], theme=theme, language=language, unit_us=scale.unit_us, roles=wins)


def _draw_lane(axes: Axes, scale: TimeScale, lane: int, events: list[Point], theme: Theme) -> None:
    """Draw marks with their revisions; numbers that would overlap are left out."""
    axes.axhline(lane, color=colour("line", theme), linewidth=1, zorder=0)
    xs = [scale.x(event.time_us) for event in events]
    colors = [colour(term_role(event.term), theme) for event in events]
    axes.scatter(xs, [lane] * len(events), color=colors, s=30, zorder=3)
    digit_us = (scale.end_us - scale.start_us) / DIGITS_PER_LANE
    free_us = -1.0
    for time_us, _, revision in events:
        if time_us >= free_us and scale.shows(time_us):
            background = {"color": colour("paper", theme), "pad": 0.5}
            axes.text(
                scale.x(time_us),
                lane - NUMBER_RISE,
                str(revision),
                color=colour("ink", theme),
                ha="center",
                va="bottom",
                fontsize=charts.scale_pt(10),
                bbox=background,
                zorder=4,
            )
            free_us = time_us + digit_us * (len(str(revision + 1)) + NUMBER_GAP_DIGITS)


def _draw_reconnects(
    axes: Axes, scale: TimeScale, trace: Trace, clients: list[str], theme: Theme
) -> None:
    for step in trace.where("watch_reconnect"):
        if step.actor in clients and scale.shows(step.time_us):
            lane = clients.index(step.actor) + 1
            axes.scatter(
                [scale.x(step.time_us)],
                [lane],
                color=colour("vermillion", theme),
                marker="x",
                s=48,
                zorder=4,
            )
            axes.text(
                scale.x(step.time_us),
                lane + RECONNECT_DROP,
                f"→ {step.detail['to']}",
                fontsize=charts.scale_pt(10),
                color=colour("vermillion", theme),
                ha="center",
                va="top",
            )


def choose_translation(words: Words, language: str | None) -> str:
    """Return a string in the given language, by default that of the session."""
    return words.in_(language) if language else words.in_()
