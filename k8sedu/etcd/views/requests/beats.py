"""The steps (beats) of the animation of requests, and the windows of time that show them.

A window is the period on the time axis. A busy run needs several, so that the labels have room.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.etcd.views.requests import captions
from k8sedu.etcd.views.requests.captions import Caption
from k8sedu.etcd.views.requests.history import NEVER, SLOW_US, Commit, Exchange, History, Period
from k8sedu.language import Words, say
from k8sedu.stage.animation.story import Role

LEAD_IN = 0.07
"""The margin before a window's first step, as a share of the time that its steps span."""
LEAD_OUT = 0.17
"""The margin after its last step, where the last reply has its label."""
SHORTEST_US = 500_000
"""Margins are computed for a span of at least this length."""
BURST_US = 120_000
"""Requests that are closer than this would not get room from a shorter window."""
OVERLAP = 0.2
"""The share of a full window that the next one repeats."""
ORDINARY_REQUESTS = 30
"""A script with up to this many requests is shown without skipping any."""
SHORT_STORY = 7
"""If no client has more exchanges than this, seeing them together matters more than room."""
STALL = "watch_stalled"
"""The kind of the step at which a watch counts as stalled."""
SQUEEZE = 3
"""How much closer together the requests of a short story may be."""


class Beat(NamedTuple):
    """One step of the animation."""

    time_us: int
    kind: str
    actor: str
    caption: Caption
    role: Role
    """Its importance in the choice of slides; "line" means a line of the script."""
    topic: str = ""
    """Steps with the same topic count as repetitions, which the slides may skip."""
    exchange: Exchange | None = None
    commit: Commit | None = None


def list_beats(history: History) -> list[Beat]:
    """Return the steps of a whole run, in order of time."""
    beats = [*_follow_cluster(history), *_follow_commits(history), *_follow_exchanges(history)]
    scripted = {
        exchange
        for exchange in history.exchanges
        if exchange.command and exchange.client not in history.automatic_clients
    }
    if len(scripted) <= ORDINARY_REQUESTS:
        # A unique topic keeps a step from being skipped as a repetition.
        beats = [
            beat._replace(topic=f"step {number}") if beat.exchange in scripted else beat
            for number, beat in enumerate(beats)
        ]
    return sorted(beats, key=lambda beat: beat.time_us)


def _follow_exchanges(history: History) -> Iterator[Beat]:
    for exchange in history.exchanges:
        client = exchange.client
        verb = exchange.command.partition(" ")[0]
        role: Role = "detail" if client in history.automatic_clients else "line"
        if exchange.is_slow:
            caption = captions.narrate_request(exchange)
            yield Beat(
                time_us=exchange.start_us,
                kind="client_request",
                actor=client,
                caption=caption,
                role=role,
                topic="sent",
                exchange=exchange,
            )
        if exchange.outcome == "pending":
            continue
        topic = f"{verb} {exchange.outcome} {exchange.is_stale}"
        if role == "detail" and exchange.outcome in ("timed out", "rejected"):
            # An automatic client's requests are background, unless they fail.
            role = "outcome"
            topic = exchange.outcome
        caption = captions.narrate_reply(exchange)
        yield Beat(
            time_us=exchange.end_us,
            kind=exchange.last_kind,
            actor=client,
            caption=caption,
            role=role,
            topic=topic,
            exchange=exchange,
            commit=exchange.answered_commit,
        )


def _follow_commits(history: History) -> Iterator[Beat]:
    """A commit is a step of its own unless its reply follows at once."""
    for commit, exchange in history.commits.items():
        step = commit.step
        if (
            exchange
            and exchange.answered_commit is commit
            and exchange.end_us - step.time_us <= SLOW_US
        ):
            continue
        caption = captions.narrate_commit(commit, exchange)
        yield Beat(
            step.time_us,
            step.kind,
            step.actor,
            caption,
            role="outcome",
            topic=step.kind,
            exchange=exchange,
            commit=commit,
        )


def _follow_cluster(history: History) -> Iterator[Beat]:
    for fault in history.faults:
        caption = captions.narrate_fault(fault, history.remarks.get(fault))
        yield Beat(fault.time_us, fault.kind, fault.actor, caption, role="line", topic=fault.verb)
    first_fault_us = min((fault.time_us for fault in history.faults), default=NEVER)
    for reign in history.leaders.reigns:
        if reign.cause == "become_leader":
            instant = reign.start_us, reign.start_us
            has_leases = any(lease.touches(instant) for lease in history.leases)
            caption = captions.narrate_election(reign.leader, has_leases=has_leases)
            # An election before any request or fault only sets the scene.
            is_setup = history.exchanges and reign.start_us < history.exchanges[0].start_us
            role: Role = "detail" if is_setup and reign.start_us < first_fault_us else "leader"
            yield Beat(
                time_us=reign.start_us,
                kind=reign.cause,
                actor=reign.leader,
                caption=caption,
                role=role,
                topic="leader",
            )
        elif reign.cause == "become_follower":
            caption = Caption(
                say("{n} steps down", "{n} 不再担任领导者", n=reign.former),
                Words("No write commits without a leader.", "没有领导者，写入就无法提交。"),
            )
            yield Beat(
                time_us=reign.start_us,
                kind=reign.cause,
                actor=reign.former,
                caption=caption,
                role="detail",
                topic="gap",
            )
    for stall in history.stalls:
        caption = captions.narrate_stall(stall)
        yield Beat(stall.start_us, STALL, stall.client, caption, role="outcome", topic=STALL)
    for step in history.notices:
        yield Beat(
            step.time_us,
            step.kind,
            step.actor,
            caption=captions.narrate_notice(step),
            role="outcome",
            topic=step.kind,
        )


def find_busy_period(history: History, beats: Sequence[Beat]) -> Period:
    """Return the part of a run with its requests and faults, and a margin around them."""
    end_us = max(history.leaders.end_us, 1)
    if not history.exchanges:
        return 0, end_us
    # A line that only chooses the first leader is not part of the story.
    setup_times_us = {fault.time_us for fault in history.remarks if fault.verb == "timeout"}
    times_us = [
        beat.time_us
        for beat in beats
        if beat.role in ("line", "outcome") and beat.time_us not in setup_times_us
    ]
    times_us += [
        time_us
        for exchange in history.exchanges
        for time_us in (exchange.start_us, exchange.end_us)
    ]
    times_us += [keep_alives[-1].time_us for keep_alives in history.keep_alives.values()]
    start_us, last_us = _add_margins(min(times_us), min(max(times_us), end_us))
    return max(start_us, 0), min(last_us, end_us)


def choose_windows(beats: Sequence[Beat], period: Period, *, pairs: float) -> list[Period]:
    """Return a window for each step, with room for about `pairs` pairs of requests."""
    exchanges = {beat.exchange for beat in beats if beat.exchange}
    counts = Counter(exchange.client for exchange in exchanges)
    if max(counts.values(), default=0) > SHORT_STORY:
        return _split_period(beats, period, pairs)
    windows = _split_period(beats, period, pairs * SQUEEZE)
    for position, beat in enumerate(beats):
        # Only earlier values explain such a reply, so its window reaches back to the start.
        if beat.exchange and (beat.exchange.failed_comparison or beat.exchange.is_stale):
            _, window_end_us = windows[position]
            windows[position] = period[0], window_end_us
    return windows


def _split_period(beats: Sequence[Beat], period: Period, pairs: float) -> list[Period]:
    """Return a window for each step.

    A window lasts at most `pairs` times the shortest time in which a client sends two requests.
    """
    windows: list[Period] = []
    start_us, period_end_us = period
    max_length_us = float(NEVER)
    starts_us: dict[str, list[int]] = {}
    for position, beat in enumerate(beats):
        if beat.exchange and beat.time_us == beat.exchange.end_us:
            client_starts_us = starts_us.setdefault(beat.actor, [])
            client_starts_us.append(beat.exchange.start_us)
            # Two requests take the time from the third-last start to the last one.
            pair_us = (
                client_starts_us[-1] - client_starts_us[-3] if len(client_starts_us) > 2 else 0
            )
            if pair_us > BURST_US:
                max_length_us = min(max_length_us, pair_us * pairs)
        previous_us = beats[position - 1].time_us
        if beat.time_us - start_us > max_length_us and beat.time_us > previous_us:
            # The window is full. It goes to all earlier steps that have none yet.
            _, padded_end_us = _add_margins(start_us, previous_us)
            end_us = min(padded_end_us, period_end_us)
            windows += [(start_us, end_us)] * (position - len(windows))
            start_us = max(round(previous_us - OVERLAP * max_length_us), start_us)
            max_length_us = NEVER
            starts_us = {}
    return windows + [(start_us, period_end_us)] * (len(beats) - len(windows))


def _add_margins(start_us: int, end_us: int) -> Period:
    span_us = max(end_us - start_us, SHORTEST_US)
    return round(start_us - LEAD_IN * span_us), round(end_us + LEAD_OUT * span_us)
