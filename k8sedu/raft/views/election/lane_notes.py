"""Write on the lanes: every fault and new leader gets a mark, and every fault is named.

Marks come first, then the labels in the order of their importance. A label appears when what it
says has become true, so the picture never tells the future. Labels stand above the playhead and
have a halo, so that no line runs through their letters.
A label has several `wordings` and `spots`, each in order of preference; it is left out if none fit.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from k8sedu.language import Words, as_bilingual, join_with_and, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election import lane_spots
from k8sedu.raft.views.election.lanes import (
    TERM_BRACKET_ROOM,
    Course,
    Cut,
    Lanes,
    Stretch,
    crossings,
    group_by_role,
)
from k8sedu.raft.views.election.races import CANDIDACY_KINDS
from k8sedu.raft.views.election.windows import rounds
from k8sedu.raft.views.moment import ROW_TERM
from k8sedu.raft.views.words import label_servers
from k8sedu.sim.network_faults import name_network_fault
from k8sedu.stage.layout.notes import SHARE_LEFT_OF_ANCHOR, Notes, Spot
from k8sedu.stage.scenes.axis import PLAYHEAD, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Step

SHORT_FAULT_LABELS = {
    "crash": Words("crash", "崩溃"),
    "restart": Words("restart", "重启"),
    "pause": Words("paused", "暂停"),
    "resume": Words("resumes", "恢复"),
    "violation": Words("violation", "违反不变式"),
    "partition": Words("partition", "分区"),
    "heal": Words("healed", "恢复"),
}
HARMFUL = ("crash", "partition", "violation", "message_dropped")
RUNS_OUT = Words("election timer runs out", "选举定时器到期")
TIMEOUT = Words("timeout", "超时")
NARROW = 400.0
"""On narrower lanes, a side of a partition and an old leader get only their short names."""
DOT_TO_CROWN = 13.0
"""The distance from the dot of a timeout to a crown that just leaves it free."""
MAX_LABELED_CANDIDACIES = 6
"""With more candidacies in a window, their labels would only repeat each other."""

HEADROOM = 32
"""The room for labels above the lanes."""
ABOVE_LANES = 19
SEARCH_STEP = 12
"""The distance between the places that a crowded label tries."""
LANE_CHANGE = 4
"""How much worse it is for a label to move to another lane than along its own."""
TERM_HEIGHT = 24
LABEL_HEIGHT = 16
SIGN_RADIUS = 8
SIGN_TO_LABEL = 11
SIGN_TO_LABEL_ABOVE = 16
SIGN_ABOVE_LANES = 3
SIGN_CLEARANCE = 6
"""Half the side of the square around a sign that labels must avoid."""
ICON_SIZE = 14
CROWN_SIZE = 12
CROWN_TO_EDGE = 4
DOT_RADIUS = 4
DOT_CLEARANCE = 3
DOT_TO_LABEL = 9
LABEL_GAP = 5
BAR_PADDING = 2
TERM_LABEL_INDENT = 3
TERM_LABEL_RISE = 11
BRACKET_HEIGHT = 5
BRACKET_INSET = 1.5
SIMULTANEOUS_US = 50
"""Timeouts that are closer together are labeled as simultaneous."""


def fault_words(step: Step) -> Words | None:
    """Return what a fault does; None if the step is not a fault."""
    kind = FAULTS.index_by_step().get(step.kind)
    if step.kind == "violation":
        return Words("an invariant is violated", "违反了不变式")
    if step.kind == "network":
        return name_network_fault(step)
    if step.kind == "partition" and "sender" in step.detail:
        return say("{sender} → {receiver} cut", "{sender} → {receiver} 断开", **step.detail)
    return say(*kind.caption, n=step.actor) if kind else None


def draw_event_sign(
    shape_id: str, position: tuple[float, float], icon: str, color: str, **style: Any
) -> Group:
    """Draw the mark of a fault or of a new leader."""
    background, ink = ("blue", "on:blue") if icon == "crown" else ("paper", color)
    parts = (
        Circle(f"{shape_id}/disc", 0, 0, SIGN_RADIUS, fill=background),
        Icon(
            f"{shape_id}/sign",
            0,
            0,
            icon,
            size=CROWN_SIZE if icon == "crown" else ICON_SIZE,
            fill=ink,
        ),
    )
    return Group(shape_id, *position, parts, **style)


def draw_timeout_dot(step: Step, at: tuple[float, float]) -> Circle:
    """Draw the dot at which a server begins to ask for votes."""
    shape_id = f"timeout/{step.index}"
    opacity = since(step.time_us)
    return Circle(shape_id, *at, DOT_RADIUS, fill="orange", stroke="ink", width=1, opacity=opacity)


class Annotator:
    """The marks and labels of one window."""

    def __init__(self, course: Course, grid: Lanes) -> None:
        """Begin with empty lanes."""
        self.course = course
        self.grid = grid
        box = grid.box
        self.notes = Notes(Box(box.x, box.y - HEADROOM, box.w, box.h + HEADROOM))
        self.steps = [step for step in course.steps if step.time_us >= course.window.start_us]
        self.shapes: list[Shape] = []
        axis_us = course.window.end_us - course.window.start_us
        self.short = [vote for vote in rounds(course.window.beats) if vote.is_short(axis_us)]
        """The rounds of voting that are too short to draw on this axis."""

    def draw_notes(self, *, is_crowded: bool = False) -> Group:
        """Return the marks and labels. On crowded lanes, the faults get their room first."""
        kinds = FAULTS.index_by_step()
        faults = [step for step in self.steps if step.kind in kinds or step.kind == "violation"]
        self._mark_elections(faults)
        for step in faults:
            self._mark_fault(step, kinds[step.kind].icon if step.kind in kinds else "alert")
        if is_crowded:
            self._label_crowded_faults(faults, is_brief=True)
        self._label_terms()
        self._label_leaders()
        self._label_old_leaders()
        self._label_sides()
        for step in (step for step in faults if not step.actor):
            x = self.grid.x(step.time_us)
            box = self.grid.box
            self.notes.keep_clear(Box(x, box.y, 0, box.h))  # the rule across the lanes
        for _, _, bar in self._find_bars("leader"):
            self.notes.keep_clear(bar._replace(w=max(bar.w - 3, 0)))
        if not is_crowded:
            unnamed = [step for step in faults if not self._label_fault(step)]
            if not self._label_crowded_faults(unnamed, is_brief=False):
                # A fault is still unnamed, so start over with empty lanes.
                return Annotator(self.course, self.grid).draw_notes(is_crowded=True)
        self._label_step_downs()
        self._label_silences()
        self._label_last_heartbeats()
        candidacies = sum(step.kind in CANDIDACY_KINDS for step in self.steps)
        for box in crossings(self.course, self.grid) if candidacies else ():
            self.notes.keep_clear(box)
        self._label_roles("candidate", Words("candidate", "候选人"))
        self._label_roles("pre_candidate", Words("PreVote", "预投票"))
        if candidacies <= MAX_LABELED_CANDIDACIES:
            self._label_votes()
            self._label_timeouts()
            self._label_requests()
        return Group("notes", 0, 0, tuple(self.shapes), layer=PLAYHEAD + 1)

    # -- marks -------------------------------------------------------------------------------------

    def _locate_step(self, step: Step) -> tuple[float, float]:
        """Return the place of a step: in its server's lane, or else on the line of the terms."""
        grid = self.grid
        y = grid.y(step.actor) if step.actor in grid.names else grid.box.y - SIGN_ABOVE_LANES
        return grid.x(step.time_us), y

    def _add_sign(
        self, name: str, step: Step, icon: str, tooltip: Words | None, min_x: float = 0
    ) -> None:
        x, y = self._locate_step(step)
        x = max(x, min_x)
        color = "bad" if step.kind in HARMFUL else "ink"
        shape_id = f"{name}/{step.time_us}/{step.index}"
        self.shapes.append(
            draw_event_sign(
                shape_id, (x, y), icon, color, opacity=since(step.time_us), label=tooltip
            )
        )
        self.notes.keep_clear(_square_around(x, y, SIGN_CLEARANCE))

    def _mark_fault(self, step: Step, icon: str) -> None:
        if not step.actor:
            x = self.grid.x(step.time_us)
            box = self.grid.box
            color = "bad" if step.kind in HARMFUL else "muted"
            ends = x, box.y, x, box.y + box.h
            opacity = since(step.time_us)
            rule = Line(f"rule/{step.index}", *ends, stroke=color, dashed=True, opacity=opacity)
            self.shapes.append(rule)
        self._add_sign("fault", step, icon or "bolt", fault_words(step))

    def _mark_elections(self, faults: Sequence[Step]) -> None:
        """A crown that would cover the dot of its timeout stands beside it, if there is room."""
        crown_xs: dict[str, float] = {}
        for step in self.steps:
            if step.kind == "become_leader":
                tooltip = say(
                    "{n} wins term {t}", "{n} 赢得任期 {t}", n=step.actor, t=step.detail["term"]
                )
                later_faults = (
                    fault
                    for fault in faults
                    if fault.actor == step.actor and fault.index > step.index
                )
                limits = (self.grid.x(fault.time_us) - 2 * SIGN_RADIUS for fault in later_faults)
                max_x = next(limits, self.grid.axis.right - CROWN_TO_EDGE)
                self._add_sign(
                    "leader", step, "crown", tooltip, min(crown_xs.get(step.actor, 0), max_x)
                )
            elif step.kind in CANDIDACY_KINDS and step.actor in self.grid.names:
                x, y = self._locate_step(step)
                crown_xs[step.actor] = round(x + DOT_TO_CROWN, 1)
                self.shapes.append(draw_timeout_dot(step, (x, y)))
                self.notes.keep_clear(_square_around(x, y, DOT_CLEARANCE))

    # -- labels ------------------------------------------------------------------------------------

    def _add_label(
        self,
        name: str,
        time_us: int,
        wordings: Sequence[str | Words],
        spots: Sequence[Spot],
        *,
        waits: bool = True,
        **style: Any,
    ) -> Label | None:
        """Write a label that is true from `time_us` on. If it `waits`, it appears only when the
        playhead has passed it.
        """
        label = self.notes.write(name, wordings, spots, **{"halo": "paper", **style})
        if label is None:
            return None
        if waits:
            time_us = max(time_us, self.grid.axis.time_at(right_of(label)))
        self.shapes.append(replace(label, opacity=since(time_us)))
        return label

    def _label_terms(self) -> None:
        """Label the bracket of each term. A term is leaderless once a later one has begun."""
        grid = self.grid
        terms = list(terms_of(self.course))
        starts_us = [start_us for _, start_us, _ in terms]
        top = grid.box.y - TERM_BRACKET_ROOM + 2
        for number, (term, start_us, has_leader) in enumerate(terms):
            is_last = number == len(terms) - 1
            end_us = self.course.window.until_us if is_last else starts_us[number + 1]
            left = grid.x(start_us)
            right = grid.axis.right if is_last else grid.x(end_us)
            room = Box(left, top - TERM_HEIGHT, right - left, TERM_HEIGHT)
            spot = Spot(left + TERM_LABEL_INDENT, top - TERM_LABEL_RISE, within=room)
            wordings: list[str | Words] = [say("term {t}", "任期 {t}", t=term), str(term)]
            label = self._add_label(
                f"term/{term}", start_us, wordings, [spot], waits=False, weight=600
            )
            if label is not None and not has_leader and not is_last:
                after = [spot._replace(x=right_of(label) + LABEL_GAP)]
                no_leader = [Words("no leader", "没有领导者")]
                self._add_label(f"term/{term}/lost", end_us, no_leader, after, fill="text:orange")

    def _find_bars(self, role: str) -> Iterator[tuple[str, list[Stretch], Box]]:
        """Yield each time in which a server has a role, with the room for its label."""
        grid = self.grid
        for name, stretches in self.course.stretches.items():
            for run in (run for run_role, run in group_by_role(stretches) if run_role == role):
                left = grid.x(run[0].start_us)
                right = grid.x(run[-1].end_us)
                top = grid.y(name) - LABEL_HEIGHT / 2
                yield name, run, Box(left, top, right - left - BAR_PADDING, LABEL_HEIGHT)

    def _label_roles(self, role: str, text: Words) -> None:
        for name, run, bar in self._find_bars(role):
            spots = [Spot(bar.middle, bar.level, "middle", bar), *lane_spots.list_bar_spots(bar)]
            shape_id = f"lane/{name}/{run[0].start_us}/{role}"
            self._add_label(shape_id, run[0].start_us, [text], spots, halo="tint:orange")

    def _label_leaders(self) -> None:
        """Name a leader from its win on. The label has its own background, because the playhead
        has yet to uncover the bar.
        """
        for name, run, bar in self._find_bars("leader"):
            start_us = run[0].start_us
            height = self.grid.high
            wordings = [Words("leader", "领导者")]
            if self._has_rival(name, start_us, run[-1].end_us):
                wordings.insert(0, say("leader of term {t}", "任期 {t} 的领导者", t=run[0].term))
            shape_id = f"lane/{name}/{start_us}/leader"
            spots = lane_spots.list_bar_spots(bar)
            if label := self.notes.write(shape_id, wordings, spots, fill="on:blue", weight=600):
                width = round(right_of(label) + BAR_PADDING - bar.x, 1)
                area = bar.x, round(bar.level - height / 2, 1), width
                opacity = since(start_us)
                background = Rect(f"{shape_id}/ground", *area, height, fill="blue", opacity=opacity)
                self.shapes = [background, *self.shapes, replace(label, opacity=opacity)]

    def _label_old_leaders(self) -> None:
        for name, run, bar in self._find_bars("old_leader"):
            long = say("old leader of term {t}", "任期 {t} 的旧领导者", t=run[0].term)
            short = Words("old leader", "旧领导者")
            wordings = [short] if self.grid.box.w < NARROW else [long, short]
            shape_id = f"lane/{name}/{run[0].start_us}/old"
            spots = lane_spots.list_bar_spots(bar)
            self._add_label(
                shape_id, run[0].start_us, wordings, spots, waits=False, halo="tint:blue"
            )

    def _label_step_downs(self) -> None:
        """Say why the bar of an old leader ends."""
        for name, stretches in self.course.stretches.items():
            for old, new in pairwise(stretches):
                if old.role != "old_leader" or new.role != "follower" or new.term <= old.term:
                    continue
                with_reason = say(
                    "steps down: learns of term {t}", "退位：得知任期 {t}", t=new.term
                )
                wordings = [with_reason, Words("steps down", "退位")]
                spots = [Spot(self.grid.x(new.start_us) + LABEL_GAP, self.grid.y(name))]
                shape_id = f"lane/{name}/{new.start_us}/steps-down"
                self._add_label(
                    shape_id, new.start_us, wordings, spots, waits=False, fill="text:blue"
                )

    def _has_rival(self, name: str, start_us: int, end_us: int) -> bool:
        others = (lane for other, lane in self.course.stretches.items() if other != name)
        leading = (
            stretch for lane in others for stretch in lane if stretch.role.endswith("leader")
        )
        return any(stretch.start_us < end_us and start_us < stretch.end_us for stretch in leading)

    def _label_fault(self, step: Step) -> Label | None:
        x, y = self._locate_step(step)
        grid = self.grid
        short = [SHORT_FAULT_LABELS[step.kind]] if step.kind in SHORT_FAULT_LABELS else []
        if step.actor in grid.names and short:
            wordings = short
            spots = [Spot(x + SIGN_TO_LABEL, y), Spot(x - SIGN_TO_LABEL, y, "end")]
        else:
            # The label stands above the mark or after it; before it, the fault would look earlier.
            wordings = self._name_fault(step)
            if not step.actor and "sender" not in step.detail:  # no name would be lost
                wordings += short
            best_spot = (
                Spot(x + SIGN_TO_LABEL, y)
                if step.actor in grid.names
                else Spot(x, y - SIGN_TO_LABEL_ABOVE, "middle")
            )
            # In a lane, the name of a partition would seem to be about one of its sides.
            names = () if step.kind in ("partition", "heal") else grid.names
            spots = [best_spot, *(Spot(x + SIGN_TO_LABEL, grid.y(name)) for name in names)]
        ink = "text:bad" if step.kind in HARMFUL else "ink"
        shape_id = f"note/{step.index}"
        return self._add_label(
            shape_id, step.time_us, wordings, spots, waits=False, fill=ink, weight=600
        )

    def _name_fault(self, step: Step) -> list[Words]:
        """Return a fault's words with whole names, and then with short ones."""
        description = fault_words(step)
        assert description is not None
        return [description, label_servers(tuple(frame_of(step)["nodes"])).rewrite(description)]

    def _label_crowded_faults(self, faults: Sequence[Step], *, is_brief: bool) -> bool:
        """Name the faults that have no room at their marks, with their times, at the nearest free
        place. Several of one kind share a label. Return whether all have found room.
        """
        grid = self.grid
        groups: dict[object, list[Step]] = {}
        # The faults of a server come first, because they belong in its own lane.
        for step in sorted(faults, key=lambda step: not step.actor):
            groups.setdefault(step.kind if step.actor else fault_words(step), []).append(step)
        labels = []
        for steps in groups.values():
            last = steps[-1]
            wordings = self._name_faults(steps, is_brief=is_brief)
            x, y = self._locate_step(last)
            lefts = range(round(grid.box.x) + 1, round(grid.axis.right), SEARCH_STEP)
            levels = [grid.box.y - ABOVE_LANES, *map(grid.y, grid.names)]
            spots = [Spot(left, level) for level in levels for left in lefts]
            spots.sort(key=lambda spot: abs(spot.x - x) + LANE_CHANGE * abs(spot.y - y))
            ink = "text:bad" if last.kind in HARMFUL else "ink"
            shape_id = f"note/{last.index}"
            labels.append(
                self._add_label(shape_id, last.time_us, wordings, spots, waits=False, fill=ink)
            )
        return all(labels)

    def _name_faults(self, steps: Sequence[Step], *, is_brief: bool) -> list[Words]:
        last = steps[-1]
        names = self._name_fault(last)
        if is_brief and last.actor:
            # Only the verb of the script is left; the lane of its mark tells the server.
            names = [SHORT_FAULT_LABELS.get(last.kind) or as_bilingual(last.kind)]
        if len(steps) > 1:
            templates = "{f} (+{k} similar)", "{f}（另有 {k} 次同类）"
            return [say(*templates, f=name, k=len(steps) - 1) for name in names]
        if is_brief:
            return names[-1:]
        time = duration(last.time_us)
        return [say("{f} at {t}", "{t} 时 {f}", f=name, t=time) for name in names]

    def _label_sides(self) -> None:
        """Name the sides of each partition in one of their lanes, if possible not a leader's."""
        grid = self.grid
        for cut in self.course.cuts:
            left = grid.x(cut.start_us)
            room = Box(left, grid.box.y, grid.x(cut.end_us) - left, grid.box.h)
            bars = self._find_bars("leader")
            leader_lanes = [
                name for name, _, bar in bars if bar.x < room.middle and left < bar.x + bar.w
            ]
            for number, side in enumerate(cut.sides):
                names = [name for name in grid.names if name in side]
                if all(self._is_down(name, cut) for name in names):
                    continue
                free_lanes = [name for name in names if name not in leader_lanes]
                ink = "text:green" if side == cut.majority else "text:bad"
                style: dict[str, Any] = {"fill": ink}
                if not free_lanes:
                    style = {"fill": "on:blue", "halo": "blue"}
                spots = lane_spots.list_side_spots(free_lanes or names, room, grid)
                shape_id = f"cut/{cut.start_us}/side/{number}"
                long, short = _describe_side(side, cut)
                wordings = [short] if grid.box.w < NARROW else [long, short]
                self._add_label(shape_id, cut.start_us, wordings, spots, weight=600, **style)

    def _is_down(self, name: str, cut: Cut) -> bool:
        """Return whether a server is stopped for as long as a partition lasts."""
        lane = self.course.stretches[name]
        during = (
            stretch
            for stretch in lane
            if stretch.start_us < cut.end_us and cut.start_us < stretch.end_us
        )
        return all(stretch.role == "stopped" for stretch in during)

    def _label_silences(self) -> None:
        for silence in self.course.silences:
            if not silence.is_over:
                continue
            length = duration(silence.end_us - silence.start_us)
            spots = lane_spots.list_silence_spots(silence, self.steps, self.grid)
            wordings: list[str | Words] = [say("{d} of silence", "沉默 {d}", d=length), length]
            shape_id = f"silence/{silence.start_us}/length"
            self._add_label(shape_id, silence.end_us, wordings, spots, waits=False, fill="text:bad")

    def _label_timeouts(self) -> None:
        """Explain the first candidacy of each term, and how much later the second came."""
        times_by_term: dict[int, list[int]] = {}
        labeled_terms: set[int] = set()
        for before, step in pairwise(self.steps):
            is_timeout = before.kind == "election_timeout" and step.kind in CANDIDACY_KINDS
            if not is_timeout or step.actor not in self.grid.names:
                continue
            term = step.detail["term"]
            times_us = times_by_term.setdefault(term, [])
            times_us.append(step.time_us)
            late_us = step.time_us - times_us[0]
            is_explained = any(label.text == RUNS_OUT for label in self.notes.labels)
            wordings: list[str | Words] = [TIMEOUT] if is_explained else [RUNS_OUT, TIMEOUT]
            # Only the first two timeouts of a term get a label; of PreVotes, only the first.
            if len(times_us) > 2 or (len(times_us) == 2 and step.kind != "become_candidate"):
                continue
            # "And here" needs the label of the first timeout, which may have had no room.
            if term in labeled_terms and late_us < SIMULTANEOUS_US:
                wordings = [Words("and here, too", "这里也是")]
            elif term in labeled_terms:
                delay = duration(late_us)
                wordings = [say("and here, {d} later", "这里晚了 {d}", d=delay), f"+{delay}"]
            x, y = self._locate_step(step)
            spots = [Spot(x - DOT_TO_LABEL, y, "end")]
            if self._add_label(f"note/{step.index}", step.time_us, wordings, spots):
                labeled_terms.add(term)

    def _legible_steps(self, kind: str) -> Iterator[Step]:
        """Yield the window's own steps of a kind, except in a vote too short to be read."""
        first = self.course.window.beats[0].event.steps[0].index
        for step in self.steps:
            if step.kind != kind or step.actor not in self.grid.names or step.index < first:
                continue
            if not any(vote.covers(step.time_us) for vote in self.short):
                yield step

    def _label_votes(self) -> None:
        for step in self._legible_steps("grant_vote"):
            if step.detail.get("pre"):
                continue
            wordings = [say("voted for {c}", "投给了 {c}", c=step.detail.get("to"))]
            spots = lane_spots.list_vote_spots(step, self.course, self.grid, height=LABEL_HEIGHT)
            shape_id = f"note/{step.index}"
            self._add_label(shape_id, step.time_us, wordings, spots, waits=False, fill="text:green")

    def _label_requests(self) -> None:
        """Name the orange arrows of the first election, in the empty lane of a stopped server."""
        candidacy = next(self._legible_steps("become_candidate"), None)
        if candidacy is None:
            return
        spots = lane_spots.list_request_spots(candidacy.time_us, self.course, self.grid)
        term = candidacy.detail["term"]
        rivals = [
            step for step in self._legible_steps(candidacy.kind) if step.detail["term"] == term
        ]
        names = join_with_and(step.actor for step in rivals)
        wordings: list[str | Words] = [
            say("RequestVote from {n}", "{n} 发出 RequestVote", n=names),
            "RequestVote",
        ]
        since_us = rivals[-1].time_us
        self._add_label("note/asked", since_us, wordings, spots, waits=False, fill="text:orange")

    def _label_last_heartbeats(self) -> None:
        for silence in self.course.silences:
            spots = lane_spots.list_last_heartbeat_spots(silence, self.course, self.grid)
            shape_id = f"silence/{silence.start_us}/heard"
            wordings = [Words("last heartbeat", "最后的心跳")]
            self._add_label(shape_id, silence.crash_us, wordings, spots, fill="text:blue")


def _describe_side(side: tuple[str, ...], cut: Cut) -> list[Words]:
    kind = Words("minority", "少数派") if cut.majority else Words("no majority", "无多数派")
    if side == cut.majority:
        kind = Words("majority", "多数派")
    voters = [name for name in side if name in cut.voters]
    kind = kind if voters else Words("no voters", "无投票成员")
    return [say("{k}: {s}", "{k}：{s}", k=kind, s=" ".join(voters or side)), kind]


def _square_around(x: float, y: float, half_side: float) -> Box:
    return Box(x - half_side, y - half_side, 2 * half_side, 2 * half_side)


def right_of(shape: Label | Rect) -> float:
    """Return the right edge of a shape that does not move."""
    x = number_at(shape.x, 0)
    if isinstance(shape, Rect):
        return x + number_at(shape.w, 0)
    assert isinstance(shape.text, str | Words)
    return x + (1 - SHARE_LEFT_OF_ANCHOR[shape.anchor]) * widest(shape.text, weight=shape.weight)


def terms_of(course: Course) -> Iterator[tuple[int, int, bool]]:
    """Yield each highest term of a window with its beginning, and whether anyone has won it."""
    window = course.window
    steps = course.steps
    nodes = frame_of(steps[0])["nodes"].values()
    starts = {max(node["term"] for node in nodes): window.start_us}
    last_led_term, _ = window.before.led
    won_terms = {last_led_term, *(race.term for race in window.before.races if race.is_won)}
    # Only the leader of a term can have written its entries, even if that was before the run.
    won_terms |= {row[ROW_TERM] for node in nodes for row in node["log"]}
    for step in steps:
        if step.kind == "become_leader":
            won_terms.add(step.detail["term"])
        elif step.kind == "become_candidate" and step.detail["term"] > max(starts):
            starts[step.detail["term"]] = max(step.time_us, window.start_us)
    # Of a given term in which no server has asked for votes, the run says nothing.
    contested_terms = {race.term for beat in window.beats for race in beat.account.races}
    for term, start_us in starts.items():
        if term:
            yield term, start_us, term in won_terms or term not in contested_terms


def draw_brackets(course: Course, grid: Lanes) -> Path:
    """Draw the bracket over each term, which the playhead uncovers."""
    starts = [start_us for _, start_us, _ in terms_of(course)]
    ends = [*starts[1:], course.window.until_us]
    top = grid.box.y - TERM_BRACKET_ROOM + 2
    outline = ""
    for start_us, end_us in zip(starts, ends, strict=False):
        left = grid.x(start_us) + BRACKET_INSET
        right = max(grid.x(end_us) - BRACKET_INSET, left)
        outline += f"M{left},{top + BRACKET_HEIGHT}V{top}H{right}v{BRACKET_HEIGHT}"
    return Path("terms", outline or "M0,0", stroke="grey", width=1)
