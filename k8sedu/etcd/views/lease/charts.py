"""Charts of leases: countdowns over time, and the savings from attaching many keys to one lease.

Left out: leases on members other than the leader, which do not count down.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from matplotlib.axes import Axes

from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.lease.description import MAX_LISTED, Describer
from k8sedu.etcd.views.lease.endings import explain_end
from k8sedu.etcd.views.lease.film import LeaseRun, whole_scene
from k8sedu.etcd.views.lease.lives import choose_leases, collect_lives
from k8sedu.etcd.views.lease.moments import APPLIED, SECOND_US, Moment
from k8sedu.etcd.views.lease.scene import MARGIN, MEASURES, Window
from k8sedu.language import Words, plural
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_axes
from k8sedu.stage.plots.figure import figure
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.plots.time_chart import Layout, choose_lanes, period_of, time_chart
from k8sedu.stage.scenes.axis import HEIGHT
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.stage.signatures import chart
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes

ROLES = ("blue", "orange", "green", "purple", "sky")
BAND_PX = 28
FAULTS_PX = 32
"""The room for the names of faults below the band."""
LANE_PX = 96
"""The minimum height of a lease with one row of keys."""


class Countdown(NamedTuple):
    """A lease from one renewal to the next, with the remaining time at the start."""

    lease: int
    start_us: int
    end_us: int
    ttl_us: int


def countdowns(trace: Trace) -> tuple[Countdown, ...]:
    """Return every countdown of every lease, in order of time. A run without frames has them, too.

    A countdown lasts until the next one begins, also through a time without a leader. That of a
    new leader is longer than the TTL by the election timeout.
    """
    finished: list[Countdown] = []
    running: dict[int, tuple[int, int]] = {}  # lease → its start time and its TTL at that time
    ttls_s: dict[int, int] = {}
    checkpoints_s: dict[int, int] = {}
    settings = trace.parameters
    election_us = Parameters.thaw(settings).config.election_ticks_min * settings["tick_us"]
    for step in _select_lease_steps(trace):
        lease = step.detail.get("lease", 0)
        new_ttls_us = {}
        if step.kind == "lease_checkpoint":
            checkpoints_s[lease] = step.detail["remaining_s"]
        elif step.kind == "lessor_promoted":
            for lease_id in running:
                new_ttls_us[lease_id] = (
                    checkpoints_s.get(lease_id) or ttls_s[lease_id]
                ) * SECOND_US + election_us
        elif step.kind == "lease_revoke" and lease in running:
            finished.append(_finish_countdown(lease, running, step.time_us))
            del running[lease]
        elif step.kind == "lease_grant" or (lease in running and step.detail.get("ttl_s")):
            ttls_s[lease] = max(step.detail["ttl_s"], settings["min_ttl_s"])
            checkpoints_s.pop(lease, None)
            new_ttls_us[lease] = ttls_s[lease] * SECOND_US
        finished += [
            _finish_countdown(lease_id, running, step.time_us)
            for lease_id in new_ttls_us
            if lease_id in running
        ]
        running |= {lease_id: (step.time_us, ttl_us) for lease_id, ttl_us in new_ttls_us.items()}
    finished += [_finish_countdown(lease, running, trace.duration_us) for lease in running]
    return tuple(sorted(finished, key=lambda countdown: (countdown.start_us, countdown.lease)))


def _select_lease_steps(trace: Trace) -> Iterator[Step]:
    """Yield the steps that start or end countdowns; of a log entry, only the first application."""
    applied_index = 0
    for step in trace:
        if step.kind in ("keep_alive", "lessor_promoted"):
            yield step
        elif step.kind in APPLIED and step.detail["index"] > applied_index:
            applied_index = step.detail["index"]
            if step.kind.startswith("lease_") and "error" not in step.detail:
                yield step


def _finish_countdown(lease: int, running: dict[int, tuple[int, int]], end_us: int) -> Countdown:
    start_us, ttl_us = running[lease]
    return Countdown(lease, start_us, end_us, ttl_us)


@keep_text_plain()
def lease_timeline(
    trace: Trace, *, ax: Axes | None = None, language: str | None = None, theme: Theme = "light"
) -> Axes:
    """Plot the remaining TTL of each lease over the whole run, with its keys, the leaders and the
    faults. It is the picture of `play(trace, "leases")`, and x is the time in microseconds.

    Raises:
        LeaseFilmError: the trace is not from a cluster.
    """
    if ax is None:
        return figure(whole_scene(trace), trace.duration_us, theme=theme, language=language)
    leases = _Leases(LeaseRun.for_chart(trace))
    return _draw_leases(leases, leases.extent, ax=ax, language=language, theme=theme, unit_us=1)


@chart
@takes("only")
@keep_text_plain()
def lease_chart(
    trace: Trace,
    *,
    ax: Axes | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    only: int | str | Iterable[int | str] | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the remaining TTL and the keys of each lease over time in seconds.

    Taller Axes show more leases and keys; `only` chooses leases by their IDs.
    """
    reading = LeaseRun.for_chart(trace)
    period = period_of(trace.duration_us, start_ms=start_ms, end_ms=end_ms)
    granted_ids = {
        str(moment.lease): None for moment in reading.moments if moment.kind == "lease_grant"
    }
    chosen_ids = () if only is None else choose_lanes(list(granted_ids), only)
    leases = _Leases(reading, tuple(map(int, chosen_ids)))
    return _draw_leases(leases, period, ax=ax, language=language, theme=theme)


def _draw_leases(leases: _Leases, period: tuple[int, int], **options: Any) -> Axes:
    """Draw a chart whose title is about one of its lanes. `options` are those of `time_chart`."""
    moments = leases.reading.between(*period)
    title, _ = explain_end(list(_keep_leases(moments, leases.only)) if leases.only else moments)
    all_lives = collect_lives(moments)
    lane_leases = [lease for lease in leases.only if lease in all_lives]
    if not leases.only:
        lane_leases = choose_leases(all_lives, MAX_LISTED, title.lease)
    hidden = [lease for lease in all_lives if lease not in lane_leases]
    describer = Describer(all_lives, leases.reading.leaders, period)
    rows = describer.describe(moments[-1], lane_leases, hidden)
    subject = leases._replace(subject=title.lease)
    return time_chart(subject, period, title=title.text, description=rows, **options)


def _keep_leases(moments: Iterable[Moment], only: tuple[int, ...]) -> Iterator[Moment]:
    """Yield the moments as if there were no other leases."""
    for moment in moments:
        if moment.lease in (0, *only):
            leases = {lease: state for lease, state in moment.leases.items() if lease in only}
            yield moment._replace(leases=leases)


class _Leases(NamedTuple):
    """The leases of a run, as the subject of a chart."""

    reading: LeaseRun
    only: tuple[int, ...] = ()
    subject: int = 0
    """The lease that the title names."""

    @property
    def least_height(self) -> float:
        """The height in px that the lanes need."""
        return self._head_px + LANE_PX * max(len(self.only), 1)

    @property
    def _head_px(self) -> int:
        return BAND_PX + FAULTS_PX if self.reading.leaders.incidents else BAND_PX

    @property
    def extent(self) -> tuple[int, int]:
        """The start and the end of the run."""
        return 0, self.reading.leaders.end_us

    def lay_out(self, period: tuple[int, int], *, width: float, height: float) -> Layout:
        """Draw as many lanes as fit. Further keys get half of the remaining height."""
        page = MEASURES["page"]
        lanes_height = round(height) - self._head_px
        rows = tuple(
            lanes + int((lanes_height - lanes * LANE_PX) / 2 / page.pitch)
            for lanes in range(1, lanes_height // LANE_PX + 1)
        )
        form = PAGE._replace(width=page.left + width + MARGIN, height=height + HEIGHT)
        moments = self.reading.between(*period)
        measures = page._replace(rows=rows)
        window = Window(
            moments,
            period[1],
            self.reading.leaders,
            form,
            measures=measures,
            only=self.only,
            subject=self.subject,
        )
        return Layout(window.axis, *window.chart())


def _label_bar(row: Any) -> Words:
    return Words(
        f"{plural(row.leases, 'lease')}, {plural(row.keys, 'key')}",
        f"{row.leases} 个租约，{row.keys} 个键",
    )


def _describe_saving(rows: list[Any]) -> Words:
    """Return the title, which compares the lowest cost with the highest."""
    if len(rows) < 2:
        return Words(
            "The cost of keep-alives depends on the number of leases, not keys",
            "续约按租约计，不按键计",
        )
    cheapest = min(rows, key=lambda row: row.renewals)
    costliest = max(rows, key=lambda row: row.renewals)
    leases = plural(cheapest.leases, "lease")
    en = (
        f"{cheapest.keys} keys cost {cheapest.renewals} keep-alives on {leases},"
        f" {costliest.renewals} on {costliest.leases}"
    )
    zh = (
        f"{cheapest.keys} 个键：{cheapest.leases} 个租约续约 {cheapest.renewals} 次，{costliest.leases} 个租约"
        f" {costliest.renewals} 次"
    )
    return Words(en, zh)


@keep_text_plain()
def keep_alive_bars(
    costs: Iterable[Any],
    *,
    ax: Axes | None = None,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Plot the cost of keeping keys alive: keep-alives for one lease with all keys, and for one
    lease per key.

    `costs` is the result of `etcd.sim.experiments.keep_alive_cost`; each row has the numbers of
    leases, keys and renewals.
    """
    rows = list(costs)
    axes = charts.axes(ax, title=_describe_saving(rows).in_(language), size=(7.6, 2.4), theme=theme)
    with charts.style(theme):
        positions = range(len(rows))
        axes.barh(
            positions,
            [row.renewals for row in rows],
            color=[colour(role, theme) for role in ROLES[: len(rows)]],
            height=0.55,
        )
        for position, row in zip(positions, rows, strict=True):
            axes.text(
                row.renewals,
                position,
                f" {row.renewals}",
                va="center",
                fontsize=11,
                color=colour("ink", theme),
            )
        axes.set_yticks(positions, [_label_bar(row).in_(language) for row in rows])
        axes.invert_yaxis()
    templates = "{n} keep-alives", "续约 {n} 次"
    bars = tuple(
        StateRow(_label_bar(row), (state_fact(*templates, n=row.renewals),)) for row in rows
    )
    describe_axes(axes, bars, language)
    axes.set_xlabel(Words("keep-alives", "续约次数").in_(language))
    return axes
