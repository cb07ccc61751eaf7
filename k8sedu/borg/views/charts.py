"""Charts of Borg: the cost of polling, the phases of a failover, head-of-line blocking; and a run
as a table.

Left out: utilization, which is in `usage`, and waiting times, which `k8sedu.workload.views` draws
for every cluster manager.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile
from typing import NamedTuple

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.borg.frames import frame_of, sides_of
from k8sedu.borg.master.polling import Load
from k8sedu.borg.views.sides import find_majority
from k8sedu.language import Words, join_with_and, say
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.incidents import Incident, mark
from k8sedu.stage.plots.legends import draw_legend_below
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart_without_time
from k8sedu.trace import Step, Trace
from k8sedu.workload.views.incidents import incidents_of
from k8sedu.workload.views.palette import ROLES

PHASES = (
    ("silence", Words("not detected yet", "尚未发现"), "grey"),
    ("votes", Words("votes", "投票"), "orange"),
    ("state", Words("reading the state", "读取状态"), "blue"),
    ("first", Words("first new placement", "首个新放置"), "green"),
)
"""The phases of a failover, in order."""
TITLE_BY_LONGEST_PHASE = {
    "silence": Words("Detecting the failure takes longest", "发现故障耗时最长"),
    "votes": Words("The election takes longest", "选举耗时最长"),
    "state": Words("Reading the cell's state takes longest", "读取单元的状态耗时最长"),
    "first": Words("The wait for the next placement is longest", "等待下一次放置的时间最长"),
}
"""The longest phase → the title of the chart."""
NO_NEW_MASTER = Words("no new master", "没有新的主控")


class _Failover(NamedTuple):
    """A row of the chart of recoveries."""

    name: str
    run: Trace
    lost_us: int
    phases: dict[str, float]


@keep_text_plain()
def polling_chart(
    loads: Sequence[Load],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the time that the busiest link shard and the master need for a round of polls, for
    several numbers of shards. The scale is logarithmic.
    """
    ax = charts.axes(
        ax,
        title=Words(
            "Link shards share the polling; the master's work stays the same",
            "链接分片分摊阅读；主控的工作不变",
        ).in_(language),
        x=Words(
            "number of link shards, and reports received per second",
            "链接分片数，以及每秒可接收的上报数",
        ).in_(language),
        y=Words("time for one round (ms)", "一轮轮询的工作量（毫秒）").in_(language),
        theme=theme,
    )
    shard_label = Words("busiest shard", "最忙的分片").in_(language)
    master_label = Words("master", "主控").in_(language)
    with charts.style(theme):
        for number, load in enumerate(loads):
            bars = ((-0.2, load.shard_ms, "sky"), (0.2, load.master_ms, "orange"))
            for offset, height, role in bars:
                if height:
                    ax.bar(number + offset, height, width=0.36, color=colour(role, theme))
                    ax.text(
                        number + offset,
                        height * 1.06,
                        f"{height:,.0f}",
                        ha="center",
                        va="bottom",
                        fontsize=charts.scale_pt(10),
                    )
        # Two empty bars provide the entries of the legend.
        ax.bar(0, 0, color=colour("sky", theme), label=shard_label)
        ax.bar(0, 0, color=colour("orange", theme), label=master_label)
        ax.legend(loc="upper right")
        ax.set_yscale("log")
        shortest_ms = min(load.master_ms for load in loads)
        longest_ms = max(load.round_ms for load in loads)
        ax.set_ylim(shortest_ms / 2 or 1, 3 * longest_ms)  # a logarithmic axis cannot start at 0
        per_second = Words("/s", "/秒").in_(language)
        ax.set_xticks(
            range(len(loads)),
            [f"{load.shards}\n{load.reports_per_s:,.0f} {per_second}" for load in loads],
        )
        ax.grid(axis="y", color=colour("line", theme))
    return ax


def failovers(trace: Trace) -> list[dict[str, float]]:
    """For each loss of a working master, return phase → duration in seconds. The names are those in
    `PHASES`. Phases that the run did not reach are missing.
    """
    return [_measure_phases(trace, loss) for loss in trace.where("master_lost")]


def _measure_phases(trace: Trace, loss: Step) -> dict[str, float]:
    steps = [step for step in trace if step.index > loss.index]
    ready = next((step for step in steps if step.kind == "master_ready"), None)
    if ready is None:
        return {}
    # A master that is cut off can step down after its successor has been elected.
    earlier = trace.steps[: ready.index][::-1]
    election = next(step for step in earlier if step.kind == "become_leader")
    timeout = next(
        step for step in earlier if step.kind == "election_timeout" and step.actor == election.actor
    )
    placements = (step for step in steps if step.index > ready.index and step.kind == "place")
    boundaries = [loss, timeout, election, ready, next(placements, None)]
    names = [name for name, _, _ in PHASES]
    return {
        name: max(end.time_us - max(start.time_us, loss.time_us), 0) / 1_000_000
        for name, start, end in zip(names, boundaries, boundaries[1:], strict=False)
        if start is not None and end is not None
    }


@chart_without_time
@keep_text_plain()
def failover_chart(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Draw the phases of each failover of one run."""
    return recovery_timeline({"Borg": trace}, ax=ax, language=language, theme=theme)


@keep_text_plain()
def recovery_timeline(
    traces: Mapping[str, Trace],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw the phases of each failover as a bar, for each named run."""
    rows = list(_list_failovers(traces))
    ax = charts.axes(
        ax,
        title=_recovery_title(rows).in_(language),
        x=Words("seconds since the master was lost", "主控丢失后的秒数").in_(language),
        theme=theme,
    )
    totals_s = [sum(row.phases.values()) for row in rows]
    end_s = 1.12 * max([1.0, *totals_s])  # leaves room for the label after the longest bar
    with charts.style(theme):
        for number, row in enumerate(rows):
            phases = row.phases
            start = 0.0
            for name, _, role in PHASES:
                ax.barh(
                    number,
                    phases.get(name, 0.0),
                    left=start,
                    height=0.45,
                    color=colour(role, theme),
                )
                start += phases.get(name, 0.0)
            total_label = f"{start:.1f} s" if phases else NO_NEW_MASTER.in_(language)
            ax.text(
                start + end_s / 80, number, total_label, va="center", fontsize=charts.scale_pt(10)
            )
        for _, label, role in PHASES:
            ax.barh(0, 0, color=colour(role, theme), label=label.in_(language))
        draw_legend_below(ax)
        ax.set_yticks(range(len(rows)), [row.name for row in rows])
        ax.set_ylim(max(len(rows), 1) - 0.5, -0.7)
        ax.set_xlim(0, end_s)
    describe_axes(ax, tuple(map(_describe_failover, rows)), language)
    mark(ax, _align_incidents(rows), theme=theme, language=language, unit_us=1_000_000)
    return ax


def _recovery_title(rows: Sequence[_Failover]) -> Words:
    """Return a title that names the longest phase of these failovers."""
    if not rows:
        return Words("No master crashed or stepped down", "没有主控崩溃或退位")
    recoveries = [row.phases for row in rows if row.phases]
    if not recoveries:
        return Words("No new master was ready before the run ended", "运行结束前没有新的主控就绪")
    if any(row.phases and _has_lost_quorum(row) for row in rows):
        return Words(
            "For a while, no quorum could elect a new master",
            "有一段时间达不到法定人数，选不出新的主控",
        )
    if any(not phases["votes"] for phases in recoveries):
        # The bar begins when the master steps down, so it lacks the phases before that.
        return Words(
            "A master stepped down only after its successor's election",
            "继任者当选之后，原来的主控才退位",
        )
    longest = {max(phases, key=phases.__getitem__) for phases in recoveries}
    if len(longest) > 1:
        return Words(
            "The longest phase differs between the failovers", "各次故障转移中最长的阶段不同"
        )
    return TITLE_BY_LONGEST_PHASE[longest.pop()]


def _has_lost_quorum(row: _Failover) -> bool:
    """Return whether no side had a quorum at some time before the winning election began."""
    end_us = row.lost_us + round(1e6 * row.phases["silence"])
    frames = (frame_of(step) for step in row.run.between(row.lost_us, end_us) if step.frame)
    return any(sides_of(frame) and not find_majority(frame) for frame in frames)


def _list_failovers(traces: Mapping[str, Trace]) -> Iterator[_Failover]:
    for name, run in traces.items():
        losses = run.where("master_lost")
        for number, loss in enumerate(losses, start=1):
            label = f"{name} #{number}" if len(losses) > 1 else name
            yield _Failover(label, run, loss.time_us, _measure_phases(run, loss))


def _describe_failover(row: _Failover) -> StateRow:
    if not row.phases:
        return StateRow(row.name, (Fact(NO_NEW_MASTER),))
    total = say("{t:.1f} s in all", "共 {t:.1f} 秒", t=sum(row.phases.values()))
    phases = (
        say("{x} {t:.2f} s", "{x} {t:.2f} 秒", x=label, t=row.phases[name])
        for name, label, _ in PHASES
        if name in row.phases
    )
    return StateRow(row.name, tuple(map(Fact, (total, *phases))))


def _align_incidents(rows: Sequence[_Failover]) -> Iterator[Incident]:
    """Yield the incidents, timed from the loss of the master. An incident that only some rows have
    names these rows.
    """
    row_names: dict[Incident, list[str]] = {}
    for row in rows:
        for incident in incidents_of(row.run):
            aligned = incident._replace(time_us=incident.time_us - row.lost_us)
            row_names.setdefault(aligned, []).append(row.name)
    for incident, names in row_names.items():
        text = incident.text
        if len(names) < len(rows):
            text = say("{x} ({rows})", "{x}（{rows}）", x=text, rows=join_with_and(names))
        yield incident._replace(text=text)


@keep_text_plain()
def head_of_line(
    traces: Mapping[str, Trace],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw when each user's tasks are placed, as a row of ticks per user and run. It shows
    head-of-line blocking.
    """
    ax = charts.axes(
        ax,
        title=Words(
            "One tick per placement: which user waits for which",
            "每次放置一个刻度：谁排在谁后面",
        ).in_(language),
        theme=theme,
    )
    rows = list[str]()
    last_us = 1
    with charts.style(theme):
        for name, trace in traces.items():
            jobs = trace.parameters.jobs
            users = list(dict.fromkeys(job.user for job in jobs.values()))
            for number, user in enumerate(users):
                times_us = [
                    step.time_us
                    for step in trace.where("place")
                    if jobs[step.detail.task.rpartition("/")[0]].user == user
                ]
                ax.vlines(
                    times_us,
                    len(rows) - 0.34,
                    len(rows) + 0.34,
                    color=colour(ROLES[number % len(ROLES)], theme),
                    linewidth=2,
                )
                last_us = max([last_us, *times_us])
                rows.append(f"{name}: {user}")
        ax.set_yticks(range(len(rows)), rows)
        ax.set_ylim(len(rows) - 0.5, -0.5)
    charts.time_axis(ax, start_us=0, end_us=last_us * 1.05, unit="s", language=language)
    # An election before any fault is only the start of the cell, and explains nothing here.
    incidents = dict.fromkeys(
        incident
        for trace in traces.values()
        for incident in dropwhile(lambda incident: incident.what == "leader", incidents_of(trace))
    )
    mark(ax, incidents, theme=theme, language=language)
    return ax


def polling_table(loads: Sequence[Load], *, language: str | None = None) -> pd.DataFrame:
    """Return a table of the cost of polling, with one column per load: lines and messages per
    round, and times in milliseconds.
    """
    rows = {
        label.in_(language): [getattr(load, field) for load in loads] for label, field in COUNTS
    }
    shards = [
        Words(f"{load.shards} shards", f"{load.shards} 个分片").in_(language) for load in loads
    ]
    return pd.DataFrame(rows, index=shards).T.round(0).astype(int)


COUNTS = (
    (Words("borglets polled", "被轮询的 Borglet"), "polls"),
    (Words("lines reported", "上报的行数"), "report_lines"),
    (Words("lines, busiest shard", "最忙分片读的行数"), "shard_lines"),
    (Words("messages sent to the master", "给主控的消息"), "master_messages"),
    (Words("lines sent to the master", "给主控的行数"), "master_lines"),
    (Words("shortest round (ms)", "最短一轮（毫秒）"), "round_ms"),
    (Words("reports per second", "每秒上报数"), "reports_per_s"),
)
"""The rows of `polling_table`, each with its field of a load."""


def table(trace: Trace) -> pd.DataFrame:
    """Return a run as a table with one row per step and the columns time_ms float64, kind str,
    actor str, task str, machine str, detail str.
    """
    return pd.DataFrame(
        [_to_table_row(step) for step in trace],
        columns=["time_ms", "kind", "actor", "task", "machine", "detail"],
    )


def _to_table_row(step: Step) -> tuple[float, str, str, str, str, str]:
    detail = step.detail
    other_details = ", ".join(
        f"{key}={value}"
        for key, value in detail.items()
        if key not in {"task", "machine", "shards"}
    )
    return (
        step.time_ms,
        step.kind,
        step.actor,
        detail.get("task", ""),
        detail.get("machine", ""),
        other_details,
    )
