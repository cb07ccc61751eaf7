"""Charts of a cluster's run: revisions and terms over time, and the events that watchers received.

A term is the period of one leader; a revision is a version of the data. The first chart shows both:
the line never falls, even when the color changes. Its data is a run of the model, or the responses
of a real cluster, which have the same form: a time, a term, a revision.

Left out: reads, which change neither.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import groupby
from typing import Any, NamedTuple, TypeAlias

from matplotlib.axes import Axes

from k8sedu.language import Words
from k8sedu.stage import charts
from k8sedu.stage.theme import Theme, colour
from k8sedu.trace import Trace


class Point(NamedTuple):
    """One response: its time, the cluster's term, and the store's revision."""

    time_us: int
    term: int
    revision: int


Source: TypeAlias = Trace | Iterable[Point | Mapping[str, Any]]
"""A run of `etcd.simulate`, points, or rows with at_ms, raft_term and revision, such as a real
cluster's responses.
"""

TIME = Words("time (ms)", "时间（毫秒）")

APPLIED = ("put", "delete_range", "txn", "lease_revoke", "empty_entry")
"""Kinds of steps at which a member applied an entry that may change the data."""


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
    rows = (
        (
            row
            if isinstance(row, Point)
            else Point(int(row["at_ms"] * 1000), row["raft_term"], row["revision"])
        )
        for row in source
    )
    return tuple(sorted(rows))


def term_revision_timeline(
    source: Source, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Plot the revision over time, colored by the term in which it was written, with a line at
    each change of term.

    Each point is an applied entry; the line is flat if an entry changed nothing, such as a delete
    that found nothing.
    """
    timeline = points(source)
    axes = charts.axes(ax, title=in_language(_title(timeline), language), y="revision", theme=theme)
    duration_us = max(timeline[-1].time_us - timeline[0].time_us, 1) if timeline else 1
    with charts.style(theme):
        spans = [
            (term, list(rows)) for term, rows in groupby(timeline, key=lambda point: point.term)
        ]
        for (term, rows), after in zip(spans, [*spans[1:], None], strict=True):
            end_us = after[1][0].time_us if after else rows[-1].time_us
            shade = colour(f"term-{term}", theme)
            axes.axvspan(rows[0].time_us, end_us, color=shade, alpha=0.10, linewidth=0)
            axes.step(
                [*(point.time_us for point in rows), end_us],
                [*(point.revision for point in rows), rows[-1].revision],
                where="post",
                color=shade,
                linewidth=2,
                marker="o",
                markersize=3.5,
                markevery=range(len(rows)),
            )
            label = f" term {term}" if end_us - rows[0].time_us > 0.09 * duration_us else f" {term}"
            axes.text(
                rows[0].time_us,
                1.01,
                label,
                transform=axes.get_xaxis_transform(),
                color=shade,
                va="bottom",
                fontsize=10,
            )
        axes.set_ylim(bottom=0)
        axes.locator_params(axis="y", integer=True)
    if timeline:
        charts.time_axis(axes, start_us=min(0, timeline[0].time_us), end_us=timeline[-1].time_us)
    axes.set_xlabel(in_language(TIME, language))
    return axes


def _title(points_shown: tuple[Point, ...]) -> Words:
    terms = len({point.term for point in points_shown})
    last = points_shown[-1].revision if points_shown else 1
    return Words(
        f"Across {terms} term{'' if terms == 1 else 's'} the revision only grows, to {last}\n",
        f"经过 {terms} 个 term，revision 只增不减，直到 {last}\n",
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
            step.actor,
            step.detail["member"],
            step.detail["first"],
            step.detail["last"],
        )
        for step in trace
        if step.kind == "watch_event"
    )


def watch_lanes(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Plot which events watchers received, and when: the store's changes are in the top lane, and
    each watcher has its own lane.

    The number beside a mark is the revision. A cross is a lost connection: the watch continues on
    another member, from the last revision that it received plus one.
    """
    news = received(trace)
    clients = sorted({row.client for row in news})
    title = Words(
        f"{len(clients)} watcher{'' if len(clients) == 1 else 's'}: every revision once, in order",
        f"{len(clients)} 个 watcher：每个 revision 恰好一次，按顺序",
    )
    height = 1.6 + 0.6 * (len(clients) + 1)
    axes = charts.axes(ax, title=in_language(title, language), size=(7.6, height), theme=theme)
    made = {point.revision: point for point in reversed(points(trace)) if point.revision > 1}
    with charts.style(theme):
        _lane(
            axes,
            0,
            [(point.time_us, revision) for revision, point in sorted(made.items())],
            "grey",
            theme,
        )
        for number, client in enumerate(clients, start=1):
            rows = [(row.time_us, row.last) for row in news if row.client == client]
            _lane(axes, number, rows, ("blue", "orange", "green", "purple")[number % 4 - 1], theme)
        _reconnects(axes, trace, clients, theme)
        axes.set_yticks(
            range(len(clients) + 1), [in_language(Words("store", "存储"), language), *clients]
        )
        axes.set_ylim(len(clients) + 0.6, -0.6)
        axes.tick_params(axis="y", length=0)
    charts.time_axis(axes, start_us=0, end_us=trace.duration_us)
    axes.set_xlabel(in_language(TIME, language))
    return axes


def _lane(axes: Axes, lane: int, rows: list[tuple[int, int]], role: str, theme: Theme) -> None:
    """Draw marks with their revisions; numbers that would overlap are left out."""
    shade = colour(role, theme)
    axes.axhline(lane, color=colour("line", theme), linewidth=1, zorder=0)
    axes.scatter([time_us for time_us, _ in rows], [lane] * len(rows), color=shade, s=30, zorder=3)
    room_us = rows[-1][0] / 30 if rows else 0
    free_us = -1.0
    for time_us, revision in rows:
        if time_us >= free_us:
            axes.text(
                time_us,
                lane - 0.18,
                str(revision),
                color=colour("ink", theme),
                ha="center",
                va="bottom",
                fontsize=10,
            )
            free_us = time_us + room_us


def _reconnects(axes: Axes, trace: Trace, clients: list[str], theme: Theme) -> None:
    for step in trace.where("watch_reconnect"):
        if step.actor in clients:
            lane = clients.index(step.actor) + 1
            axes.scatter(
                [step.time_us],
                [lane],
                color=colour("vermillion", theme),
                marker="x",
                s=48,
                zorder=4,
            )
            axes.text(
                step.time_us,
                lane + 0.16,
                f"→ {step.detail['to']}",
                fontsize=10,
                color=colour("vermillion", theme),
                ha="center",
                va="top",
            )


def in_language(words: Words, language: str | None) -> str:
    """Return a string in the given language, by default that of the session."""
    return words.in_(language) if language else words.in_()
