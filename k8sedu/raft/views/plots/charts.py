"""Charts of a whole run: terms and roles, messages, commits.

Each chart takes `ax=` and returns the Axes, so you can place it in your own figure. Its title is
computed: one sentence on what to see in *this* run. Time runs to the right in milliseconds (in
seconds behind `run.plot`), and every server has its own lane.

Color shows the term and shape the role: a leader is filled, a follower pale, a candidate hatched,
and a stopped server is a dashed line.

The keyword `role=` of a `Canvas` method is not a Raft role: it names a color of the theme.

Left out: zoom. Use `start_ms` and `end_ms` to select a time range in any of the three.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Any, Literal

from matplotlib.axes import Axes
from matplotlib.text import Annotation

from k8sedu.language import Words, as_bilingual, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.history import TimelineEvent, format_time
from k8sedu.raft.views.election.lane_notes import fault_words
from k8sedu.raft.views.election.races import CANDIDACY_KINDS
from k8sedu.raft.views.election.script_lines import events_with_lines
from k8sedu.raft.views.messages.flights import Flight, list_flights
from k8sedu.raft.views.plots import description, sentences
from k8sedu.raft.views.plots.canvas import Canvas
from k8sedu.raft.views.plots.kinds import style_of_message
from k8sedu.raft.views.plots.spans import Span, State, names, spans, state
from k8sedu.raft.views.words import list_long_names, term_role
from k8sedu.sim.network_faults import name_sides
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.labels import fit_sentence
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import SECOND_US, choose_lanes, label_seconds
from k8sedu.stage.scenes.descriptions import Fact
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.scenes.theme import Theme
from k8sedu.stage.signatures import ChartView, chart
from k8sedu.trace import Step, Trace
from k8sedu.trace.script import NO_EFFECT, REFUSED
from k8sedu.trace.view_options import takes

HEIGHTS = {"leader": 0.74, "candidate": 0.74, "pre_candidate": 0.74, "follower": 0.46}
"""Role → height of its band, as a share of the lane."""

LETTERS_MAX = 60
"""With more messages, the arrows have no letters, which would overlap."""
ARROWS_MAX = 300
"""With more messages, the arrows have no heads."""

PPM_PER_PERCENT = 10_000
LABEL_WIDTH = 380
WIDEST_LABEL = 420
"""The label of a line shortens its names first. Only a long list of them loses its end."""

ROLE_KEY = {
    "leader": Words("leader", "领导者"),
    "candidate": Words("candidate", "候选人"),
    "pre_candidate": Words("pre-candidate", "预候选人"),
    "follower": Words("follower", "跟随者"),
}

IN_LANE = ("become_leader", "crash", "restart", "pause", "resume")
"""The kinds of steps that change the look of a lane."""
LEADS = Words("{n} leads", "{n} 当选")
COUNTERS = {"commit_index": Words("commit index", "提交索引"), "term": Words("term", "任期")}
type Counter = Literal["commit_index", "term"]

ABSENT = {"stopped": Words("stopped", "已停止"), "paused": Words("paused", "已暂停")}
ABSENCE_ICONS = {"stopped": (FAULTS["crash"].icon, "bad"), "paused": (FAULTS["pause"].icon, "ink")}


@keep_text_plain()
def term_timeline(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the role and term of each server over time: one lane per server, with its faults.

    Raises:
        NoFramesError: the run was recorded without frames.
    """
    group = names(trace)
    canvas = Canvas.over_time(
        trace, ax, start_ms, end_ms, lanes=len(group), language=language, theme=theme
    )
    return _draw_roles(canvas, trace, group)


def _draw_roles(canvas: Canvas, trace: Trace, group: Sequence[str]) -> Axes:
    canvas.lanes(group)
    visible_roles = []
    for lane, name in enumerate(group):
        periods = list(canvas.visible(spans(trace, name, state)))
        visible_roles += _draw_lane(canvas, lane, periods)
        canvas.description.append(description.describe_roles(name, periods))
    lanes = {name: lane for lane, name in enumerate(group)}
    _mark_incidents(canvas, trace, lambda step: lanes.get(step.actor))
    canvas.key(
        [
            (_choose_legend_style(canvas, role), label)
            for role, label in ROLE_KEY.items()
            if role in visible_roles
        ]
    )
    title = sentences.summarize_terms(
        trace, start_us=canvas.start_us, end_us=canvas.end_us, lanes=group
    )
    return canvas.finish(title)


def _draw_lane(canvas: Canvas, lane: int, periods: list[tuple[Span, State]]) -> list[str]:
    """Draw the lane of one server, and return the roles for the legend."""
    # The term that was last written in this lane; -1 at the start and after an outage.
    labeled_term = -1
    # After an outage, the next label must leave room for the icon of the restart.
    follows_icon = False
    for span, server in periods:
        start, end = canvas.clip(span)
        if server.status != "up":
            canvas.dashes(start, end, lane)
            if not canvas.text_across(start, end, lane, [ABSENT[server.status]], role="muted"):
                _add_outage_to_legend(canvas, server.status)
            labeled_term = -1
            follows_icon = True
            continue
        canvas.band(
            start,
            end,
            lane,
            HEIGHTS[server.role],
            **_choose_band_style(canvas, server.role, server.term),
        )
        # A term is written once, in the first band that is wide enough, and again for its leader.
        needs_label = server.role == "leader" or server.term != labeled_term
        if needs_label and _label_band(
            canvas, lane, (start, end), server, follows_icon=follows_icon
        ):
            labeled_term = server.term
            follows_icon = False
    return [server.role for _, server in periods if server.status == "up"]


def _add_outage_to_legend(canvas: Canvas, status: str) -> None:
    icon, role = ABSENCE_ICONS[status]
    canvas.bare_icons[icon] = role, ABSENT[status]


def _label_band(
    canvas: Canvas, lane: int, times: tuple[float, float], server: State, *, follows_icon: bool
) -> bool:
    """Write the term into a band; return False if the band is too narrow."""
    term = server.term
    labels: list[Words | str] = [Words(f"term {term}", f"任期 {term}"), str(term)]
    if server.role == "leader":
        labels.insert(0, Words(f"leads term {term}", f"任期 {term} 的领导者"))
        ink = f"on:{term_role(term)}"
        return canvas.text_inside(*times, lane, labels, role=ink, fontweight="bold", indent=12)
    if server.role == "follower":
        return canvas.text_inside(
            *times, lane, labels, role="ink", indent=12 if follows_icon else 4
        )
    return canvas.text_across(*times, lane, labels, role="ink")


def _choose_band_style(canvas: Canvas, role: str, term: int) -> dict[str, Any]:
    """Return the fill of a band with this role and term."""
    term_color = canvas.colour(term_role(term))
    paper = canvas.colour("paper")
    if role == "leader":
        return {"facecolor": term_color, "edgecolor": term_color}
    if role == "follower":
        return {
            "facecolor": canvas.colour(f"tint:{term_role(term)}"),
            "edgecolor": term_color,
            "linewidth": 0.8,
        }
    return {
        "facecolor": paper,
        "edgecolor": term_color,
        "hatch": "//////" if role == "candidate" else ".....",
        "linewidth": 1.2,
    }


def _choose_legend_style(canvas: Canvas, role: str) -> dict[str, Any]:
    """Return the legend's sample of a role, in the color of term 1."""
    return {**_choose_band_style(canvas, role, 1), "height": HEIGHTS[role]}


def _mark_incidents(canvas: Canvas, trace: Trace, height: Callable[[Step], float | None]) -> None:
    """Mark every line of the script, every fault and every new leader: with an icon at the `height`
    of its server if the lane shows what it means, and otherwise with a label above the chart.
    """
    fault_kinds = FAULTS.index_by_step()
    vertical_lines: list[tuple[float, str]] = []
    points: list[Point] = []
    marks: list[TimelineEvent] = []
    for event in events_with_lines(trace):
        if not canvas.shows(event.last.time_us):
            continue
        for step in event.steps:
            is_election_win = step.kind == "become_leader"
            starts_script_line = event.line and step is event.steps[0]
            if not (is_election_win or step.kind in fault_kinds or starts_script_line):
                continue
            x = canvas.x(step.time_us)
            y = height(step)
            gid = f"{'leader' if is_election_win else 'fault'}/{step.time_us}/{step.index}"
            name = _name_incident(event, step)
            marks.append(TimelineEvent(step.time_us, Fact(name)))
            if y is not None and (step.kind in IN_LANE or event.kinds & CANDIDACY_KINDS):
                default_icon = "crown" if is_election_win else "clock"
                icon = fault_kinds[step.kind].icon if step.kind in fault_kinds else default_icon
                canvas.icon(x, y, icon, role="bad" if step.kind == "crash" else "ink", gid=gid)
                continue
            is_write = step.kind == "client_request" and step.detail.get("accepted", True)
            topic = "write" if is_write else ""
            points.append(Point(len(vertical_lines), "line", _fit_incident(name, step), topic))
            vertical_lines.append((x, gid))
    # Every incident gets its line, but only those that an animation would pause at get a label.
    labels = {point.place: _label_with_skipped_count(point) for point in choose_steps(points)}
    for index, (x, gid) in enumerate(vertical_lines):
        canvas.rule(x, labels.get(index, ""), gid=gid)
    canvas.description += description.describe_marks(marks)


def _fit_incident(label: Words, step: Step) -> Words:
    long_names = list_long_names(frame_of(step)["nodes"], [step.detail.get("command", "")])
    return fit(fit_sentence(label, long_names, LABEL_WIDTH), WIDEST_LABEL)


def _name_incident(event: Event, step: Step) -> Words:
    """Name a fault as the animation does. A request, or a line without effect, is quoted."""
    if step.kind == "become_leader":
        return say(*LEADS, n=step.actor)
    line = event.line.arguments.get("data", event.line.beginning) if event.line else ""
    if event.line and event.line.outcome == REFUSED:
        return say("{line}: rejected", "{line}：被拒绝", line=line)
    if event.line and event.line.outcome == NO_EFFECT:
        return say("{line}: no effect", "{line}：没有效果", line=line)
    if step.kind == "partition" and "groups" in step.detail:
        return say("partition: {s}", "网络分区：{s}", s=name_sides(step))
    fault_name = fault_words(step)
    if fault_name is None:
        return as_bilingual(line)
    amount = _format_amount(step)
    return say("{w} ({a})", "{w}（{a}）", w=fault_name, a=amount) if amount else fault_name


def _format_amount(step: Step) -> str:
    """Return how slow a disk is, or how far a clock drifts. A chart has no caption to say so."""
    if "ppm" in step.detail:
        return f"{step.detail['ppm'] / PPM_PER_PERCENT:+g}%"
    return format_time(step.detail["write_us"]) if "write_us" in step.detail else ""


def _label_with_skipped_count(point: Point) -> Words:
    suffix = say(" (+{k} before)", "（此前另有 {k} 次）", k=point.skipped) if point.skipped else ""
    return say("{text}{more}", "{text}{more}", text=point.caption, more=suffix)


# -- messages --------------------------------------------------------------------------------------


@keep_text_plain()
def message_lanes(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw a space-time diagram: every message is an arrow from its sender's lane to its
    receiver's, or to the × where it was lost.

    Use `start_ms` and `end_ms` to show about 50 ms. If there are few messages, each has the letter
    of its kind.

    Raises:
        NoFramesError: the run was recorded without frames.
    """
    group = _list_participants(trace)
    canvas = Canvas.over_time(
        trace, ax, start_ms, end_ms, lanes=len(group) + 2, language=language, theme=theme
    )
    return _draw_messages(canvas, trace, group)


def _draw_messages(canvas: Canvas, trace: Trace, group: Sequence[str]) -> Axes:
    lanes = {name: lane for lane, name in enumerate(group)}
    canvas.lanes(group)
    for name, lane in lanes.items():
        _draw_lifeline(canvas, trace, name, lane)
    messages = list_flights(trace, start_us=canvas.start_us, end_us=canvas.end_us)
    messages = [
        flight for flight in messages if flight.sender in lanes and flight.receiver in lanes
    ]
    for flight in messages:
        _draw_flight(canvas, flight, lanes, count=len(messages))
    for step in trace.where("election_timeout"):
        is_shown = canvas.shows(step.time_us) and step.actor in lanes
        if is_shown and not trace.script.is_futile(step.index):
            canvas.icon(canvas.x(step.time_us), lanes[step.actor], "clock")
    _mark_incidents(canvas, trace, lambda step: lanes.get(step.actor))
    _add_message_legend(canvas, messages)
    canvas.description += description.describe_messages(messages)
    return canvas.finish(sentences.summarize_messages(messages))


def _list_participants(trace: Trace) -> tuple[str, ...]:
    servers = names(trace)
    return (*frame_of(trace[0])["clients"], *servers)


def _draw_lifeline(canvas: Canvas, trace: Trace, name: str, lane: int) -> None:
    """Draw the line of one server or client: thick while it leads, dashed while it is down."""
    if name not in names(trace):
        canvas.line((canvas.x(canvas.start_us), canvas.x(canvas.end_us)), lane, role="line")
        return
    periods = list(canvas.visible(spans(trace, name, state)))
    canvas.description.append(description.describe_roles(name, periods))
    for span, server in periods:
        if server.status != "up":
            canvas.dashes(*canvas.clip(span), lane)
            _add_outage_to_legend(canvas, server.status)
        else:
            is_leader = server.role == "leader"
            canvas.line(
                canvas.clip(span),
                lane,
                role=term_role(server.term) if is_leader else "grey",
                width=5 if is_leader else 1.2,
            )


def _draw_flight(canvas: Canvas, flight: Flight, lanes: dict[str, int], *, count: int) -> None:
    start = (canvas.x(flight.sent_us), lanes[flight.sender])
    end = (canvas.x(flight.end_us), lanes[flight.receiver])
    style = style_of_message(flight.kind)
    drawn_share = 1.0
    if flight.is_lost:
        # A lost message stops short: well before its receiver, or else just in front of it.
        drawn_share = 0.7 if flight.is_lost_on_its_way else 0.92
    draw = canvas.thread if count > ARROWS_MAX else canvas.arrow
    draw(
        start,
        _interpolate_point(start, end, drawn_share),
        role=style.role,
        is_lost=flight.is_lost,
        is_reply=flight.is_reply,
    )
    if count > LETTERS_MAX:
        return
    if flight.is_reply:
        sign = "−" if flight.is_refusal else "+"
        rim = "bad" if flight.is_refusal else style.role
        canvas.token(*_interpolate_point(start, end, 0.3), sign, role=style.role, rim=rim)
    else:
        canvas.token(*_interpolate_point(start, end, 0.4), style.letter, role=style.role)


def _interpolate_point(
    start: tuple[float, float], end: tuple[float, float], share: float
) -> tuple[float, float]:
    return start[0] + (end[0] - start[0]) * share, start[1] + (end[1] - start[1]) * share


def _add_message_legend(canvas: Canvas, messages: list[Flight]) -> None:
    styles = dict.fromkeys(style_of_message(flight.kind) for flight in messages)
    # Each entry is (letter, color, label, whether the token is a ring).
    entries = [(style.letter, style.role, style.words, False) for style in styles]
    if any(flight.is_reply and not flight.is_refusal for flight in messages):
        entries.append(("+", "grey", Words("yes", "同意"), True))
    if any(flight.is_refusal for flight in messages):
        entries.append(("−", "bad", Words("no", "拒绝"), True))
    canvas.letters(entries)


# -- commits ---------------------------------------------------------------------------------------


@keep_text_plain()
def commit_timeline(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot each server's commit index over time; the line is thick and colored while the server
    leads.

    The lines are slightly offset, so that servers with the same commit index remain visible.

    Raises:
        NoFramesError: the run was recorded without frames.
    """
    group = names(trace)
    canvas = Canvas.over_time(
        trace, ax, start_ms, end_ms, lanes=7, has_numbers=True, language=language, theme=theme
    )
    return _draw_counter(canvas, trace, group, "commit_index")


def _draw_counter(canvas: Canvas, trace: Trace, group: Sequence[str], counter: Counter) -> Axes:
    maximum = max(read_server_counter(step, name, counter) for step in trace for name in group)
    canvas.counts(maximum, COUNTERS[counter])
    # Shift the lines apart, so that servers with equal values remain visible.
    gap_pt = 2.4
    middle = (len(group) - 1) / 2
    offsets = {
        name: (middle - index) * gap_pt / canvas.points_per_y for index, name in enumerate(group)
    }
    for name, offset in offsets.items():
        _draw_counter_line(canvas, trace, name, offset, counter)
    final_nodes = frame_of(trace.at(min(canvas.end_us, trace.duration_us)))["nodes"]
    canvas.end_labels(
        [(final_nodes[name][counter] + offset, name) for name, offset in offsets.items()]
    )
    _mark_counter_events(canvas, trace, offsets, counter)
    canvas.key([])
    headline: Callable[..., Words] = sentences.summarize_commits
    if counter == "term":
        headline = partial(sentences.summarize_terms, lanes=group)
    return canvas.finish(headline(trace, start_us=canvas.start_us, end_us=canvas.end_us))


def read_server_counter(step: Step, name: str, counter: Counter = "commit_index") -> int:
    """Return a server's commit index, or another of its counters, after a step."""
    return frame_of(step)["nodes"][name][counter] if step.frame is not None else 0


def _draw_counter_line(
    canvas: Canvas, trace: Trace, name: str, offset: float, counter: Counter
) -> None:
    """Draw one server's line, with a gap while it is down and a thick part while it leads."""
    previous_point: tuple[float, float] | None = None
    values = []
    history = spans(trace, name, lambda node: (node[counter], state(node)))
    for span, (value, server) in canvas.visible(history):
        start, end = canvas.clip(span)
        if server.status != "up":
            _add_outage_to_legend(canvas, server.status)
        if server.status == "stopped":
            previous_point = None
            continue
        is_leader = server.role == "leader"
        role = term_role(server.term) if is_leader else "muted"
        width = 4.0 if is_leader else 1.3
        canvas.stair(previous_point, (start, end), value + offset, role=role, width=width)
        previous_point = end, value + offset
        values.append((span.start_us, value))
    canvas.description.append(description.describe_counter(name, COUNTERS[counter], values))


def _mark_counter_events(
    canvas: Canvas, trace: Trace, offsets: dict[str, float], counter: Counter
) -> None:
    """Mark faults and new leaders on the line of their server, and name each leader."""

    def height(step: Step) -> float | None:
        name = step.actor
        return read_server_counter(step, name, counter) + offsets[name] if name in offsets else None

    _mark_incidents(canvas, trace, height)
    for step in trace.where("become_leader"):
        if canvas.shows(step.time_us) and step.actor in offsets:
            canvas.rule(canvas.x(step.time_us), say(*LEADS, n=step.actor))


# -- the same charts behind `run.plot` -------------------------------------------------------------


def _make_chart_in_seconds(
    draw: Callable[[Canvas, Trace, Sequence[str]], Axes],
    lanes: Callable[[Trace], Sequence[str]] = names,
    *,
    has_numbers: bool = False,
) -> ChartView:
    """Return a chart with x in seconds and a choice of lanes."""

    @chart
    @takes("only")
    def plot(
        trace: Trace,
        *,
        ax: Axes | None = None,
        start_ms: float = 0,
        end_ms: float | None = None,
        only: str | Iterable[str] | None = None,
        language: str | None = None,
        theme: Theme = "light",
    ) -> Axes:
        """Plot a run over time in seconds; `only` chooses servers."""
        group = choose_lanes(lanes(trace), only)
        canvas = Canvas.over_time(
            trace,
            ax,
            start_ms,
            end_ms,
            lanes=7 if has_numbers else len(group),
            has_numbers=has_numbers,
            unit_us=SECOND_US,
            language=language,
            theme=theme,
        )
        ax = draw(canvas, trace, group)
        label_seconds(ax, language)
        ax.spines[["top", "right"]].set_visible(False)
        for band in ax.patches:
            band.set_zorder(1.9)  # below the user's own lines
        # After `set_xlim`, nothing may remain beside the Axes.
        for line in ax.lines:
            line.set_clip_on(True)
        for text in ax.texts:
            if isinstance(text, Annotation):
                text.set_annotation_clip(True)
            elif text.get_position()[0] <= ax.get_xlim()[1]:
                text.set_clip_on(True)
            else:  # the name of a line, which stays at the right edge
                text.set(x=1.01, transform=ax.get_yaxis_transform())
        return ax

    return plot


election_chart = _make_chart_in_seconds(_draw_roles)
message_chart = _make_chart_in_seconds(_draw_messages, _list_participants)
term_chart = _make_chart_in_seconds(partial(_draw_counter, counter="term"), has_numbers=True)
commit_chart = _make_chart_in_seconds(
    partial(_draw_counter, counter="commit_index"), has_numbers=True
)
