"""What a slide shows instead of the lanes and the panels: one lane for the whole group, and one
count below the logs.
"""

from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.election import logs
from k8sedu.raft.views.election.account import Account
from k8sedu.raft.views.election.arrangement import Ring
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.lane_notes import (
    HARMFUL,
    SIGN_CLEARANCE,
    draw_event_sign,
    fault_words,
)
from k8sedu.raft.views.election.lanes import LANE_GAP, Silence, draw_band
from k8sedu.raft.views.election.partitions import sides_of
from k8sedu.raft.views.election.races import Race, find_latest_race
from k8sedu.raft.views.moment import ROW_TERM
from k8sedu.raft.views.words import label_servers, term_role
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, duration
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Step

COUNT_Y = 275.0
COUNT_SIZE = 17.0
DOT_PITCH = 17.0
GROUP_LANE_KINDS = frozenset(
    {"become_leader", "become_follower", "violation", *FAULTS.index_by_step()}
)
"""The kinds of steps that change the group's lane, or get a mark on it."""
VOTING = frozenset({"become_candidate", "grant_vote", "refuse_vote", "receive_request_vote_reply"})

COUNT_HEIGHT = 24
COUNT_MARGIN = 8
DOTS_TO_TEXT = 6
DOT_RADIUS = 6.5
LABEL_SHARES = (0.5, 0.3, 0.7)
"""Where in its bar a label may be centered, in order of preference."""
HEADROOM = 24
"""The room for labels above the lane."""


class LeaderPeriod(NamedTuple):
    """The time from which these running servers act as leaders."""

    start_us: int
    leaders: list[str]


def draw_group_lane(
    first: GroupFrame, turns: Sequence[Step], axis: TimeAxis, box: Box, now_us: int
) -> Iterator[Shape]:
    """Draw who has led up to now, and for how long no server has. `first` is the frame at the start
    of the axis, and `turns` are the steps of `GROUP_LANE_KINDS` since then.
    """
    periods = [LeaderPeriod(axis.start_us, leaders(first))]
    for step in turns:
        if (leader_names := leaders(frame_of(step))) != periods[-1].leaders:
            periods.append(LeaderPeriod(step.time_us, leader_names))
    notes = Notes(Box(box.x, box.y - HEADROOM, box.w, box.h + HEADROOM))
    marks = list(_draw_marks(turns, axis, box, notes))
    ends = [*(period.start_us for period in periods[1:]), now_us]
    for number, (period, end_us) in enumerate(zip(periods, ends, strict=True)):
        left = round(axis.x(period.start_us), 1)
        bar = Box(left, box.y, round(axis.x(end_us) - left, 1), box.h - LANE_GAP)
        spots = [Spot(bar.x + share * bar.w, bar.level, "middle", bar) for share in LABEL_SHARES]
        if period.leaders:
            yield Rect(f"led/{number}", *bar, fill="blue")
            labels = label_servers(tuple(first["nodes"]))
            verb = inflect(len(period.leaders), "leads", "lead")
            full_text = say("{n} {verb}", "{n} 领导", n=join_with_and(period.leaders), verb=verb)
            names = " ".join(labels[name] for name in period.leaders)
            wordings: list[str | Words] = [full_text, labels.rewrite(full_text), names]
            notes.write(f"led/{number}/text", wordings, spots, fill="on:blue", weight=600)
        elif end_us > period.start_us:
            yield draw_band(Silence(period.start_us, end_us, is_over=True), axis, box)
            # A gap that began before the axis is longer than its band.
            wordings = [Words("no leader", "没有领导者")]
            is_start_on_axis = number > 0 or not axis.start_us
            if is_start_on_axis:
                length = duration(end_us - period.start_us)
                wordings = [say("no leader for {d}", "{d} 没有领导者", d=length), length]
            notes.write(f"gap/{number}", wordings, spots, fill="text:bad", weight=600)
    yield Group("notes", 0, 0, (*marks, *notes.labels), layer=NOTES + 2)


def _draw_marks(turns: Sequence[Step], axis: TimeAxis, box: Box, notes: Notes) -> Iterator[Shape]:
    for step in turns:
        position = round(axis.x(step.time_us), 1), box.level - 1
        if step.kind == "become_leader":
            yield draw_event_sign(f"leader/{step.time_us}/{step.index}", position, "crown", "blue")
        elif tooltip := fault_words(step):
            kind = FAULTS.index_by_step().get(step.kind)
            icon = (kind.icon or "bolt") if kind else "alert"
            color = "bad" if step.kind in HARMFUL else "ink"
            yield draw_event_sign(
                f"fault/{step.time_us}/{step.index}", position, icon, color, label=tooltip
            )
        else:
            continue
        x, y = position
        side = 2 * SIGN_CLEARANCE
        notes.keep_clear(Box(x - SIGN_CLEARANCE, y - SIGN_CLEARANCE, side, side))


def race_of(event: Event, account: Account) -> Race | None:
    """Return the election that an event is about, if any."""
    for step in event.steps:
        if step.kind in VOTING or step.kind == "become_leader":
            return find_latest_race(account.races, step.detail.get("to", step.actor))
    return None


def list_ballot_signs(race: Race, frame: GroupFrame) -> dict[str, str]:
    """Return the sign of each server that a candidate has asked. A winner's are the votes that it
    has counted.
    """
    signs = dict.fromkeys(race.granted, "check")
    refused = dict(race.refused)
    for name in (*race.voters, *race.outgoing):
        node = frame["nodes"][name]
        if name in signs:
            continue
        if name in refused:
            signs[name] = "cross"
        elif race.is_won:
            continue
        elif (node["term"], node["voted_for"]) == (race.term, race.candidate):
            # The vote is cast, but has not reached the candidate yet.
            signs[name] = "check"
        elif node["status"] == "up" and (race.candidate, name) not in frame["blocked"]:
            signs[name] = "question"
    return signs


def draw_vote_count(race: Race, frame: GroupFrame, ring: Ring) -> Iterator[Shape]:
    """Count the check marks of an election, below the candidate's side."""
    signs = list_ballot_signs(race, frame)
    count = sum(signs.get(name) == "check" for name in race.voters)
    side = next(side for side in sides_of(frame) if race.candidate in side)
    facts = {"n": race.candidate, "k": count, "s": len(race.voters)}
    full_text = say("votes for {n}: {k} of {s}", "{n} 得票：{k}/{s}", **facts)
    brief = say("{k} of {s} votes", "得票 {k}/{s}", **facts)
    if race.is_pre:
        full_text = say("PreVotes for {n}: {k} of {s}", "{n} 的预投票：{k}/{s}", **facts)
        brief = say("{k} of {s} PreVotes", "预投票 {k}/{s}", **facts)
    wordings = (
        full_text,
        ring.names.rewrite(full_text),
        brief,
        say("{k} of {s}", "{k}/{s}", **facts),
    )
    yield from _draw_count(
        "count/votes", _room_below(side, ring), (count, len(race.voters)), wordings, "green"
    )


def draw_copy_counts(
    frame: GroupFrame, ring: Ring, voters: tuple[str, ...], values: Labels = NO_LABELS
) -> Iterator[Shape]:
    """Count the running voters that have the newest value, separately for each side."""
    all_nodes = list(frame["nodes"].values())
    sides = sides_of(frame)
    for number, side in enumerate(sides):
        members = [frame["nodes"][name] for name in side if name in voters]
        running = [node for node in members if node["status"] != "stopped"]
        newest_running = logs.find_newest_value(running, all_nodes)
        newest = newest_running or logs.find_newest_value(members, all_nodes)
        count = newest_running.holders if newest_running else 0
        others = [node for node in all_nodes if node["id"] not in side]
        is_shared = newest is not None and any(newest.row in node["log"] for node in others)
        if newest is None or is_shared:
            # No value belongs to this side alone, so count its servers instead.
            if len(sides) == 1:
                continue
            count = len(running)
            wordings = _server_wordings(count, len(voters))
        else:
            has_down = count < sum(newest.row in node["log"] for node in members)
            wordings = _copy_wordings(newest, values, count, len(voters), has_down=has_down)
        color = term_role(newest.row[ROW_TERM]) if newest and not is_shared else "muted"
        yield from _draw_count(
            f"count/{number}", _room_below(side, ring), (count, len(voters)), wordings, color
        )


def _server_wordings(count: int, size: int) -> tuple[Words, ...]:
    return (
        say("{k} of {s} servers", "{s} 台服务器中的 {k} 台", k=count, s=size),
        say("{k} of {s}", "{k}/{s}", k=count, s=size),
    )


def _copy_wordings(
    newest: logs.NewestValue, values: Labels, count: int, size: int, *, has_down: bool
) -> tuple[Words, ...]:
    facts = {"v": logs.spell_value(newest.row, values), "k": count, "s": size}
    if has_down:
        longest = Words("{v} is on {k} running {servers}", "{k} 台运行中的服务器有 {v}")
    elif 2 * count > size:
        longest = Words("{v}: {k} of {s}, a majority", "{v}：{k}/{s}，多数派")
    else:
        longest = Words("{v}: {k} of {s}, no majority", "{v}：{k}/{s}，非多数派")
    full_text = say(*longest, servers=inflect(count, "server"), **facts)
    brief = say("{v}: {k} of {s}", "{v}：{k}/{s}", **facts)
    return (
        full_text,
        values.rewrite(full_text),
        brief,
        values.rewrite(brief),
        say("{k} of {s}", "{k}/{s}", **facts),
    )


def _room_below(side: tuple[str, ...], ring: Ring) -> Box:
    """Return the room below the first unbroken run of a side's servers."""
    names = list(ring.places)
    first = min(map(names.index, side))
    count = len(list(takewhile(lambda name: name in side, names[first:])))
    column = ring.box.w / len(names)
    left = ring.box.x + first * column + COUNT_MARGIN
    return Box(left, COUNT_Y - COUNT_HEIGHT / 2, count * column - 2 * COUNT_MARGIN, COUNT_HEIGHT)


def _draw_count(
    shape_id: str, box: Box, share: tuple[int, int], wordings: Sequence[Words], color: str
) -> Iterator[Shape]:
    """Draw a dot for each voter and the longest wording that has room; in a narrow box, no dots."""
    count, size = share
    options = ((dots, text) for dots in (size, 0) for text in wordings)
    for dots, text in options:
        width = dots * DOT_PITCH + DOTS_TO_TEXT + widest(text, COUNT_SIZE, weight=600)
        if width > box.w:
            continue
        left = round(box.middle - width / 2, 1)
        for number in range(dots):
            fill, stroke = (color, color) if number < count else ("paper", "muted")
            x = left + (number + 0.5) * DOT_PITCH
            yield Circle(f"{shape_id}/{number}", x, box.level, DOT_RADIUS, fill=fill, stroke=stroke)
        x = left + dots * DOT_PITCH + DOTS_TO_TEXT
        yield bold_text(f"{shape_id}/text", x, box.level, text, size=COUNT_SIZE)
        return
