"""Classify the steps of a Raft run, so that `k8sedu.stage.animation.story` can choose the key ones.

A step is a line of the user's script, a change of leader, an outcome, or a detail.

A *beat* is one step of the film, and its *place* is its index. The story compares the `topic` and
the `subject` of points to find repetitions and related steps; neither string is ever displayed.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.language import Words, as_bilingual, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election import endings, lecture_captions
from k8sedu.raft.views.election.account import HEARTBEATS
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.logs import value_of
from k8sedu.raft.views.election.races import CANDIDACY_KINDS, is_split, rivals
from k8sedu.raft.views.election.scene import Setting
from k8sedu.raft.views.election.windows import Beat
from k8sedu.raft.views.moment import (
    ROW_DATA,
    ROW_INDEX,
    ROW_KIND,
    ROW_TERM,
    Moment,
    entry_at,
    last_entry,
    reaches_quorum,
)
from k8sedu.raft.views.narration.missing_rules import explain_missing_rule
from k8sedu.stage.animation.story import Point, Role
from k8sedu.stage.scenes.axis import duration

OUTCOMES = frozenset(
    {
        "violation",
        "mistake",
        "writes_lost",
        "refuse_change",
        "transfer_abandoned",
        "restore_snapshot",
    }
)
DETAILS = frozenset(
    {"grant_vote", "refuse_vote", "timeout_now", "receive_client_request", *CANDIDACY_KINDS}
)
LONG_GAP_US = 1_000_000
SPLIT = "split"
"""The topic of a split vote."""


def find_points(beats: Sequence[Beat], setting: Setting) -> list[Point]:
    """Return a point with a caption for everything notable in these steps. O(steps)."""
    finder = _PointFinder(beats, setting)
    points = [Point(0, "opening", lecture_captions.opening(beats[0].event, setting.past))]
    for index in range(1, len(beats)):
        points += finder.read(index)
    last = beats[-1]
    if "violation" in last.event.kinds:
        # A violation ends the run, so its own point is the ending.
        return [*points[:-1], points[-1]._replace(role="ending")]
    lost_values = [text for row, text in finder.dropped.items() if row[ROW_DATA]]
    end = endings.explain_end(
        frame_of(last.event.last), last.account.races, setting.past, lost_values, finder.loss
    )
    return [*points, Point(len(beats) - 1, "ending", end)]


class _PointFinder:
    """Reads the steps in order, and reports each outcome only at the first server that has it."""

    def __init__(self, beats: Sequence[Beat], setting: Setting) -> None:
        self.beats = beats
        self.setting = setting
        self.faults = FAULTS.index_by_step()
        nodes = frame_of(beats[0].event.last)["nodes"].values()
        self.committed = max(node["commit_index"] for node in nodes)
        """The highest commit index so far, on any server."""
        self.dropped: dict[Any, str] = {}
        """Each entry that was overwritten and not committed afterward → its value."""
        self.reported: set[object] = set()
        self.loss = setting.loss
        """The share of messages that the network currently loses."""
        self.vacant_since_us: int | None = None
        """The last time at which the group had a leader; None before the first."""
        self.forced: set[str] = set()
        """The candidacies that the script has forced, each as "SERVER TERM"."""
        self.campaigns: dict[str, int] = {}
        """Server → the place at which its latest campaign began."""
        self.rejections: dict[str, int] = {}
        """Server → the place of its first rejected AppendEntries since its log last matched."""
        lines = (beat.event.line for beat in beats if beat.event.line)
        self.commands = {line.arguments["data"] for line in lines if line.kind == "request"}
        wins = (race for beat in beats for race in beat.account.races if race.is_won)
        self.voters = {(race.term, race.candidate): race.granted for race in wins}
        """(Term, winner) → the votes that the winner has counted."""

    def read(self, place: int) -> Iterator[Point]:
        """Yield the points of one step."""
        event = self.beats[place].event
        past = self.setting.past
        if event.step.kind == "network":
            self.loss = event.step.detail.get("loss", self.loss)
        if leaders(frame_of(self.beats[place - 1].event.last)):
            self.vacant_since_us = event.last.time_us
        yield from self._find_defeat_points(place)
        if event.kinds <= HEARTBEATS and not past.off:
            return
        moment = Moment.of(event.step, event.before, event.last.frame, past)
        # A candidacy that follows a successful PreVote continues the same campaign.
        if event.kinds & CANDIDACY_KINDS and (
            moment.old["role"] != "pre_candidate" or "election_timeout" in event.kinds
        ):
            self.campaigns[moment.actor] = place
        if missing_rule := explain_missing_rule(event.steps, event.before, moment.after, past):
            yield Point(place, "line" if event.line else "outcome", missing_rule.short)
            self.committed = max(self.committed, moment.node["commit_index"])
            if "violation" in event.kinds:
                yield Point(place, "outcome", self._describe_event(event, "violation"))
            return
        if self._is_line(place):
            yield self._build_line_point(place, moment)
        else:
            yield from self._find_vote_points(place, moment)
        yield from self._find_role_points(place, moment)
        yield from self._find_repair_points(place, moment)
        yield from self._find_commit_points(place, moment)
        for step in event.steps:
            if self._is_outcome(moment._replace(step=step)):
                verb = step.detail.get("command", "").partition(" ")[0]
                topic = f"{step.kind} {verb} {step.detail.get('error')}" if verb else ""
                yield Point(place, "outcome", self._describe_event(event, step.kind), topic)

    def _build_line_point(self, index: int, moment: Moment) -> Point:
        event = self.beats[index].event
        first = event.steps[0]
        point = Point(index, "line", self._describe_event(event, first.kind))
        if first.kind == "client_request" and first.detail.get("index"):
            return point._replace(topic="write", subject=f"entry {first.detail['index']}")
        if first.kind == "election_timeout" and "become_candidate" in event.kinds:
            subject = f"{moment.actor} {moment.node['term']}"
            self.forced.add(subject)
            return point._replace(topic=event.line.text if event.line else "", subject=subject)
        if event.line and event.line.kind == "request":
            return point._replace(topic=f"{first.kind} {moment.actor} {first.detail.get('why')}")
        return point

    def _describe_event(self, event: Event, kind: str) -> Words:
        return lecture_captions.describe(event, kind, self.setting)

    def _is_new(self, *fact: object) -> bool:
        """Return whether a fact has not been reported yet, and record it as reported."""
        is_new = fact not in self.reported
        self.reported.add(fact)
        return is_new

    def _is_line(self, index: int) -> bool:
        """Return whether a step is a line, its end at `until`, or a request that had to wait."""
        event = self.beats[index].event
        step = event.steps[0]
        if event.line:
            return True
        if step.kind in ("crash", "restart"):
            # They can be parts of another fault, such as `force_new_cluster`.
            next_lines = (
                beat.event for beat in self.beats[index + 1 : index + 3] if beat.event.line
            )
            return not any(
                (other.last.time_us, other.last.actor) == (step.time_us, step.actor)
                for other in next_lines
            )
        # Only the request of a simulated client has a receiver; the script's has none.
        return step.kind in self.faults or (
            step.kind == "client_request" and "to" not in step.detail
        )

    def _is_outcome(self, moment: Moment) -> bool:
        match moment.step.kind:
            case "change_membership":
                return self._is_new(
                    "members", moment.get("index"), moment.get("voters"), moment.get("outgoing")
                )
            case "message_lost":
                return bool(moment.get("why") == "dropped on purpose")
            case "client_reply" | "client_gives_up":
                # Only for a system with its own captions (etcd), and a command of the script.
                return (
                    self.setting.extras.caption is not None
                    and moment.get("command") in self.commands
                )
        return moment.step.kind in OUTCOMES

    def _find_vote_points(self, index: int, moment: Moment) -> Iterator[Point]:
        """Leave out the votes that a winner no longer needs: they are missing from its tally."""
        kind = moment.step.kind
        voters = self.voters.get((moment.node["term"], moment.get("to", moment.actor)))
        if kind not in DETAILS or (kind == "grant_vote" and voters and moment.actor not in voters):
            return
        role: Role = "detail"
        is_winning_candidacy = kind in CANDIDACY_KINDS and bool(voters)
        topic = f"{kind} {moment.get('why')} {is_winning_candidacy}"
        if kind in CANDIDACY_KINDS and not reaches_quorum(moment.after, moment.actor, moment.past):
            role = "outcome"
            topic = "no quorum"
        elif kind in CANDIDACY_KINDS and lecture_captions.unheard_leader(moment):
            role = "outcome"
        yield Point(index, role, self._describe_event(self.beats[index].event, kind), topic)

    def _find_role_points(self, index: int, moment: Moment) -> Iterator[Point]:
        event = self.beats[index].event
        if "become_leader" in event.kinds:
            caption = self._describe_event(event, "become_leader")
            subject = f"{moment.actor} {moment.node['term']}"
            if subject in self.forced:
                caption = say(
                    "**{id} leads term {term}:** the script made it time out.",
                    "**{id} 成为任期 {term} 的领导者：**脚本让它超时。",
                    **moment.node,
                )
            elif self.vacant_since_us is not None and self.beats[-1].account.has_logs:
                # A slide with logs has no time axis.
                gap_us = event.last.time_us - self.vacant_since_us
                if gap_us >= LONG_GAP_US:
                    caption = say(
                        "**{id} leads term {term}** after {gap} without a leader.",
                        "**{id} 成为任期 {term} 的领导者：**此前 {gap} 没有领导者。",
                        gap=duration(gap_us),
                        **moment.node,
                    )
            yield Point(
                index,
                role="leader",
                caption=caption,
                topic="elected",
                subject=subject,
                cause=self.campaigns.get(moment.actor),
            )
        elif "become_follower" in event.kinds and moment.old["role"] == "leader":
            # If the successor has yet to win, its win tells of the change.
            is_handover = "grant_vote" in event.kinds and any(
                term == moment.node["term"] for term, _ in self.voters
            )
            role: Role = "detail" if is_handover else "leader"
            yield Point(index, role, self._describe_event(event, "become_follower"), "deposed")

    def _find_defeat_points(self, index: int) -> Iterator[Point]:
        """Yield a defeat or a split vote if this step settles an election without a winner."""
        account = self.beats[index].account
        if not account.is_settled or self.beats[index - 1].account.is_settled:
            return
        frame = frame_of(self.beats[index].event.last)
        races = rivals(account.races)
        # A server that was away can stand in a term whose leader has come and gone.
        races = tuple(race for race in races if not race.is_won or race.candidate in leaders(frame))
        is_won = any(
            (race.term, race.candidate) in self.voters and not race.is_pre for race in races
        )
        if is_won or not any(race.can_win for race in races):
            return
        subject = f"{races[-1].candidate} {races[-1].term}"
        if not self._is_new("defeat", subject, races[-1].is_pre):
            return
        caption = endings.explain_defeat(races, frame)
        if is_split(races):
            yield Point(self._last_with_candidates(index), "outcome", caption, SPLIT)
        else:
            yield Point(
                index,
                role="outcome",
                caption=caption,
                topic="defeat",
                subject=subject,
                cause=self.campaigns.get(races[-1].candidate),
            )

    def _last_with_candidates(self, index: int) -> int:
        """As in etcd, a candidate that a majority refuses becomes a follower. Return the last step
        before that, if it already has all the votes.
        """
        races = rivals(self.beats[index].account.races)
        votes = [race.granted for race in races]
        for earlier in range(index, 0, -1):
            event, account, _ = self.beats[earlier]
            if not account.races or [race.granted for race in rivals(account.races)] != votes:
                break
            if all(race.is_open(frame_of(event.last)) for race in races):
                return earlier
        return index

    def _find_repair_points(self, index: int, moment: Moment) -> Iterator[Point]:
        """Yield a follower's first rejection of entries, and the values that it then drops."""
        event = self.beats[index].event
        rejection = None
        if "refuse_entries" in event.kinds:
            if self.rejections.setdefault(moment.actor, index) == index:
                # Within a term, a rejection usually only means that messages overtook each other.
                _, last_term = last_entry(moment.node)
                is_behind = last_term < moment.node["term"]
                role: Role = (
                    "outcome"
                    if is_behind and self._is_new("repair", moment.node["term"])
                    else "detail"
                )
                yield Point(index, role, self._describe_event(event, "refuse_entries"), "rejection")
        elif "receive_append_entries" in event.kinds:
            rejection = self.rejections.pop(moment.actor, None)
        if "truncate" in event.kinds:
            rows = [row for row in lecture_captions.dropped_rows(moment) if row not in self.dropped]
            self.dropped |= {row: as_bilingual(value_of(row)).en for row in rows}
            if rows:
                yield Point(
                    index,
                    "outcome",
                    self._describe_event(event, "truncate"),
                    "drop",
                    cause=rejection,
                )

    def _find_commit_points(self, index: int, moment: Moment) -> Iterator[Point]:
        """Yield new commits, and entries of an older term that reach a majority without one."""
        event = self.beats[index].event
        node = moment.node
        if "receive_append_entries" in event.kinds and node["log"]:
            row = node["log"][-1]
            is_old = row[ROW_TERM] < node["term"] and row[ROW_INDEX] > self.committed
            caption = lecture_captions.explain_old_majority(moment, row) if is_old else None
            if caption and self._is_new("majority", node["term"]):
                yield Point(index, "outcome", caption, "old majority")
        if node["commit_index"] > self.committed:
            newly_committed = range(self.committed + 1, node["commit_index"] + 1)
            entries = (entry_at(node, log_index) for log_index in newly_committed)
            self.committed = node["commit_index"]
            if rows := [tuple(row) for row in entries if row and row[ROW_KIND] == "normal"]:
                # As in Figure 8, a dropped entry can return with a later leader.
                self.dropped = {row: text for row, text in self.dropped.items() if row not in rows}
                caption = lecture_captions.explain_commit(moment, rows, is_slide=True)
                subject = f"entry {rows[-1][ROW_INDEX]}"
                yield Point(index, role="outcome", caption=caption, topic="commit", subject=subject)
