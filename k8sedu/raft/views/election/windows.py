"""Divide a run into the windows of time that the lanes show, and choose the steps of each.

A short run is one window. In a long one, a fault or an election that comes late in a window opens a
new one, so that a cause and its consequence stand side by side. The loss of a leader gets a
window of its own, from just before the last heartbeat to just after the next win. A window depends
on nothing after the first event of the next one, so a fork leaves all earlier windows as they are.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.account import HEARTBEATS, REPLICATION, Account, starts_silence
from k8sedu.raft.views.election.arrangement import MAX_LANES
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.headlines import MAX_NAMED_SERVERS, leaders
from k8sedu.raft.views.election.partitions import majority_of, order_by_sides
from k8sedu.raft.views.election.races import CANDIDACY_KINDS, group_by_term
from k8sedu.raft.views.moment import Past
from k8sedu.sim.network import Sides
from k8sedu.trace import Trace

MAX_DETAILED_SERVERS = 12
"""In a larger group, only the servers with a lane have timers and messages."""
TIMEOUTS_WIDE = 2.5
"""A window's width in longest election timeouts: enough for a crash, a split vote and a win."""
LEAD_IN = 0.12
"""The share of a window that repeats the time before its first step."""
LATE_FAULT_SHARE = 0.35
"""After this share of a window, a fault opens a new window."""
BEFORE_LOSS = 1.15
"""How long before the loss of a leader its window begins, in heartbeat intervals."""
AFTER_WIN = 0.2
"""The room after the win, as a share of the window before it."""
AFTER_SHORT_WIN = 0.8
"""The same after a short vote, which needs room for its close-up."""
SHORT_VOTE_SHARE = 0.04
"""The share of an axis below which the arrows of a vote cannot be told apart."""
CAUSES = frozenset({"crash", "restart", "pause", "resume", "partition", "heal"})
"""The kinds of faults that can open a new window."""
ANSWERS = frozenset({"grant_vote", "refuse_vote"})
ROLE_CHANGES = ("become_leader", "crash", "pause", "restart", "become_candidate", "resume")
"""The kinds of steps that earn a server of a large group a lane, most important first."""


class Beat(NamedTuple):
    """One step of the film: an event, the account after it, and the time at which it is shown."""

    event: Event
    account: Account
    time_us: int


class Window(NamedTuple):
    """A range of time with its steps. The lanes are drawn up to `until_us`, where the next window
    takes over.
    """

    start_us: int
    end_us: int
    until_us: int
    before: Account
    """The account before the first step."""
    beats: tuple[Beat, ...]
    lanes: tuple[str, ...]
    """The servers that have a lane."""
    last_index: int
    """The index in the trace of the window's last step."""


class Round(NamedTuple):
    """A round of voting: from a timeout to the win, or else to the last answer."""

    start_us: int
    end_us: int
    is_pre: bool

    def is_short(self, axis_us: int) -> bool:
        """Return whether the round is too short to be read on an axis of this length."""
        return 0 < self.end_us - self.start_us < SHORT_VOTE_SHARE * axis_us

    def covers(self, time_us: int) -> bool:
        """Return whether a time belongs to the round, whose last votes may follow its result."""
        return 0 <= time_us - self.start_us <= 2 * (self.end_us - self.start_us)


def rounds(beats: Sequence[Beat]) -> Iterator[Round]:
    """Yield the rounds that begin and end in these steps, and in which a server has answered."""
    first: Beat | None = None
    is_answered = False
    for beat in beats:
        if not beat.account.shows_votes:
            first = None
            continue
        kinds = beat.event.kinds
        if first is None and kinds & CANDIDACY_KINDS:
            first = beat
            is_answered = False
        is_answered = is_answered or bool(kinds & ANSWERS)
        if first is not None and ("become_leader" in kinds or beat.account.is_settled):
            if is_answered:
                is_pre = "become_pre_candidate" in first.event.kinds
                yield Round(first.time_us, beat.time_us, is_pre)
            first = None


def longest_timeout_us(trace: Trace) -> int:
    """Return the longest election timeout, which a full timer ring stands for; at least 1 ms."""
    ticks = trace.parameters.get("config", {}).get("election_ticks_max", 0)
    timers = (node["timer_total_us"] for node in frame_of(trace[0])["nodes"].values())
    return int(max(ticks * trace.parameters.get("tick_us", 0), *timers, 1_000))


class WindowCutter(NamedTuple):
    """The rules by which one run is divided."""

    past: Past
    width_us: int
    end_us: int
    shows_all: bool
    """Whether acknowledgements are steps, too. In a lab, the reader can drop any message."""
    before_loss_us: int
    """How long before the loss of a leader its window begins; 0 for no such windows."""
    is_single: bool = False
    """Whether all windows except those of a lost leader show the whole run."""

    def windows(self, events: Sequence[Event], account: Account, start_us: int) -> list[Window]:
        """Return the windows of these events. `account` is the one before them, and `start_us` the
        beginning of the first window.
        """
        windows: list[Window] = []
        before = account
        beats: list[Beat] = []
        origin_us = start_us
        # Where the window of a lost leader ends; None until the next win, and in other windows.
        closes_us: int | None = None
        for event in events:
            time_us = max(event.last.time_us, start_us)
            if beats and self._opens_new_window(event, account, time_us, start_us, closes_us):
                windows.append(self._build_window(start_us, time_us, before, beats, closes_us))
                start_us = self._start_us(event, time_us, origin_us if self.is_single else start_us)
                before = account
                beats = []
                closes_us = None
            account = account.after(event, self.past)
            beats.append(Beat(event, account, time_us))
            if closes_us is None and account.led != before.led and self.is_loss(beats[0].event):
                closes_us = _after_win_us(beats, start_us)
        windows.append(self._build_window(start_us, self.end_us, before, beats, closes_us))
        return (
            [self._widen_to_whole_run(window, origin_us) for window in windows]
            if self.is_single
            else windows
        )

    def is_loss(self, event: Event) -> bool:
        """Return whether an event is the loss of a leader, which opens a window of its own."""
        return self.before_loss_us > 0 and (starts_silence(event) or _cuts_off_leader(event))

    def _opens_new_window(
        self, event: Event, account: Account, time_us: int, start_us: int, closes_us: int | None
    ) -> bool:
        if self.is_loss(event):
            return True
        if closes_us is not None:
            return time_us > closes_us or event.steps[0].kind in CAUSES
        elapsed_us = time_us - start_us
        if self.is_single or elapsed_us <= LATE_FAULT_SHARE * self.width_us:
            return False
        # An election that has begun may use the window up to its edge.
        is_busy = account.shows_votes or account.silent_since_us is not None
        edge_us = self.width_us if is_busy else (1 - LEAD_IN) * self.width_us
        return elapsed_us > edge_us or event.steps[0].kind in CAUSES

    def _start_us(self, event: Event, time_us: int, earliest_us: int) -> int:
        """Return where the axis of the window that an event opens begins."""
        if self.is_loss(event):
            return max(time_us - self.before_loss_us, earliest_us)
        if self.is_single:
            return earliest_us
        return max(time_us - round(LEAD_IN * self.width_us), earliest_us)

    def _widen_to_whole_run(self, window: Window, origin_us: int) -> Window:
        """Show the whole run instead of a window that would be almost as wide."""
        if window.end_us - window.start_us < (1 - LATE_FAULT_SHARE) * self.width_us:
            return window
        return window._replace(start_us=origin_us, end_us=origin_us + self.width_us)

    def _build_window(
        self,
        start_us: int,
        until_us: int,
        before: Account,
        beats: list[Beat],
        closes_us: int | None,
    ) -> Window:
        end_us = start_us + self.width_us if closes_us is None else max(closes_us, until_us)
        lanes = lanes_of(beats, before.sides)
        visible = (beats[0], *self._select_visible(beats[1:], lanes))
        last_index = beats[-1].event.last.index
        return Window(
            start_us,
            end_us,
            until_us=min(until_us, end_us),
            before=before,
            beats=visible,
            lanes=lanes,
            last_index=last_index,
        )

    def _select_visible(self, beats: Sequence[Beat], lanes: tuple[str, ...]) -> Iterator[Beat]:
        for beat in beats:
            event = beat.event
            is_large = len(frame_of(event.last)["nodes"]) > MAX_DETAILED_SERVERS
            if is_large and _is_routine_outside_lanes(event, lanes):
                continue
            if self.shows_all or not _is_unseen(event):
                yield beat


def _cuts_off_leader(event: Event) -> bool:
    """Return whether a partition leaves the only leader outside a majority."""
    if event.steps[0].kind != "partition":
        return False
    frame = frame_of(event.last)
    leader_names = leaders(frame)
    majority_side = majority_of(frame)
    return len(leader_names) == 1 and bool(majority_side) and leader_names[0] not in majority_side


def _after_win_us(beats: Sequence[Beat], start_us: int) -> int:
    """Return where the window of a lost leader ends, whose last step so far is the next win."""
    won_us = beats[-1].time_us
    width_us = round((1 + AFTER_SHORT_WIN) * (won_us - start_us))
    if any(vote.is_short(width_us) for vote in rounds(beats) if vote.end_us == won_us):
        return start_us + width_us
    return won_us + round(AFTER_WIN * (won_us - start_us))


def _is_routine_outside_lanes(event: Event, lanes: tuple[str, ...]) -> bool:
    """Return whether an event is routine between the leader and a server without a lane."""
    first = event.steps[0]
    if first.actor in lanes and first.detail.get("sender", first.actor) in lanes:
        return False
    if event.last.kind == "commit" and event.last.detail.get("by") == "majority":
        return False
    return all(step.kind in REPLICATION or step.kind == "message_lost" for step in event.steps)


def _is_unseen(event: Event) -> bool:
    """Return whether an event only ends the flight of a message that is not drawn."""
    step = event.last
    if len(event.steps) > 1 or step.detail.get("why") == "dropped on purpose":
        return False
    if step.kind == "message_lost":
        kind = f"receive_{step.detail.get('message_kind')}"
        return kind in HEARTBEATS or step.detail.get("why") == "receiver is down"
    if step.kind != "receive_heartbeat_reply":
        return False
    # A reply from a follower that lags makes the leader send entries.
    newest = next(reversed(frame_of(step)["messages"].values()), None)
    return newest is None or (newest["sender"], newest["sent_us"]) != (step.actor, step.time_us)


def _list_subjects(beats: Sequence[Beat]) -> Iterator[str]:
    """Yield the servers that the headlines of these steps can name, the leaders first."""
    one_per_headline = {beat.account.headline: beat for beat in beats}.values()
    for beat in (beats[0], *one_per_headline):
        _, last_leader = beat.account.led
        yield last_leader
        yield from leaders(frame_of(beat.event.last))
    for _, account, _ in one_per_headline:
        if account.headline == account.news:
            yield account.newsmaker
            yield from account.back[:MAX_NAMED_SERVERS]
        elif account.races:
            yield from (
                race.candidate for race in group_by_term(account.races)[-1][:MAX_NAMED_SERVERS]
            )


def lanes_of(beats: Sequence[Beat], earlier: Sides = ()) -> tuple[str, ...]:
    """Return the servers that get a lane: all, or in a large group those that matter most. The
    servers of a side stand together, also after the partition has ended.
    """
    first = beats[0]
    partitions = dict.fromkeys(beat.account.sides for beat in beats)
    nodes = order_by_sides(tuple(frame_of(first.event.last)["nodes"]), [*partitions, earlier])
    if len(nodes) <= MAX_LANES:
        return nodes
    role_changes = sorted(
        (ROLE_CHANGES.index(step.kind), step.index, step.actor)
        for beat in beats
        for step in beat.event.steps
        if step.kind in ROLE_CHANGES
    )
    by_priority = (*_list_subjects(beats), *(actor for _, _, actor in role_changes), *nodes)
    # One lane is left for the line that says how many servers are omitted.
    selected = [name for name in dict.fromkeys(by_priority) if name in nodes][: MAX_LANES - 1]
    return tuple(name for name in nodes if name in selected)
