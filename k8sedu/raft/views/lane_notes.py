"""Write on the lanes: every fault and new leader gets a mark, and a label where there is room.

Marks come first, then the labels in the order of their importance. A label appears when what it
says has become true and the playhead has passed it, so the picture never tells the future.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from k8sedu.language import Words
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.views.lanes import TERMS, Course, Lanes, by_role
from k8sedu.raft.views.words import say
from k8sedu.stage.axis import NOTES, duration, since
from k8sedu.stage.box import Box
from k8sedu.stage.notes import Notes, Spot
from k8sedu.stage.shapes import Circle, Group, Icon, Label, Line, Path, Shape
from k8sedu.stage.text_metrics import widest
from k8sedu.trace import Step

SHORT = {
    "crash": Words("crash", "崩溃"),
    "restart": Words("restart", "重启"),
    "pause": Words("paused", "暂停"),
    "resume": Words("resumes", "恢复"),
    "violation": Words("violation", "违反不变式"),
}
HARMFUL = ("crash", "partition", "violation", "message_dropped")
ASKING = ("become_candidate", "become_pre_candidate")
MOST_EXPLAINED = 6
"""With more candidacies in a window, their labels would only repeat each other."""


def fault_words(step: Step) -> Words | None:
    """Return what a fault does; None if the step is not a fault."""
    kind = FAULTS.shown().get(step.kind)
    if step.kind == "violation":
        return Words("an invariant is violated", "违反了不变式")
    return say(*kind.caption, n=step.actor) if kind else None


def sign(own: str, at: tuple[float, float], icon: str, color: str, **more: Any) -> Group:
    """Draw the mark of a fault or of a new leader."""
    ground, ink = ("blue", "on:blue") if icon == "crown" else ("paper", color)
    parts = (
        Circle(f"{own}/disc", 0, 0, 8, fill=ground),
        Icon(f"{own}/sign", 0, 0, icon, size=12 if icon == "crown" else 14, fill=ink),
    )
    return Group(own, *at, parts, **more)


class Annotator:
    """The marks and labels of one window."""

    def __init__(self, course: Course, grid: Lanes) -> None:
        """Begin with empty lanes."""
        self.course, self.grid = course, grid
        box = grid.box
        self.notes = Notes(Box(box.x, box.y - 32, box.w, box.h + 32))
        self.steps = [step for step in course.steps if step.time_us >= course.window.start_us]
        self.shapes: list[Shape] = []
        self.last_us = course.window.beats[-1].time_us

    def drawn(self) -> Group:
        """Return the marks and labels."""
        kinds = FAULTS.shown()
        faults = [step for step in self.steps if step.kind in kinds or step.kind == "violation"]
        for step in faults:
            self._mark_fault(step, kinds[step.kind].icon if step.kind in kinds else "alert")
        self._mark_elections()
        self._terms()
        self._roles("leader", Words("leader", "领导者"), fill="on:blue", weight=600)
        for step in faults:
            self._name_fault(step)
        self._silences()
        self._roles("candidate", Words("candidate", "候选人"))
        self._roles("pre_candidate", Words("PreVote", "预投票"))
        if sum(step.kind in ASKING for step in self.steps) <= MOST_EXPLAINED:
            self._votes()
            self._timeouts()
        self._last_heartbeats()
        return Group("notes", 0, 0, tuple(self.shapes), layer=NOTES)

    # -- marks -------------------------------------------------------------------------------------

    def _at(self, step: Step) -> tuple[float, float]:
        """Return the place of a step: in its server's lane, or else on the line of the terms."""
        grid = self.grid
        y = grid.y(step.actor) if step.actor in grid.names else grid.box.y - 3
        return grid.x(step.time_us), y

    def _mark(self, name: str, step: Step, icon: str, says: Words | None) -> None:
        x, y = self._at(step)
        color = "bad" if step.kind in HARMFUL else "ink"
        own = f"{name}/{step.time_us}/{step.index}"
        self.shapes.append(sign(own, (x, y), icon, color, opacity=since(step.time_us), label=says))
        self.notes.keep_clear(Box(x - 6, y - 6, 12, 12))

    def _mark_fault(self, step: Step, icon: str) -> None:
        if not step.actor:
            x, box = self.grid.x(step.time_us), self.grid.box
            color = "bad" if step.kind in HARMFUL else "muted"
            ends = x, box.y, x, box.y + box.h
            opacity = since(step.time_us)
            rule = Line(f"rule/{step.index}", *ends, stroke=color, dashed=True, opacity=opacity)
            self.shapes.append(rule)
        self._mark("fault", step, icon or "bolt", fault_words(step))

    def _mark_elections(self) -> None:
        for step in self.steps:
            if step.kind == "become_leader":
                says = say(
                    "{n} wins term {t}", "{n} 赢得任期 {t}", n=step.actor, t=step.detail["term"]
                )
                self._mark("leader", step, "crown", says)
            elif step.kind in ASKING and step.actor in self.grid.names:
                x, y = self._at(step)
                own, opacity = f"timeout/{step.index}", since(step.time_us)
                dot = Circle(own, x, y, 4, fill="orange", stroke="ink", width=1, opacity=opacity)
                self.shapes.append(dot)
                self.notes.keep_clear(Box(x - 3, y - 3, 6, 6))

    # -- labels ------------------------------------------------------------------------------------

    def _write(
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
        label = self.notes.write(name, wordings, spots, **style)
        if label is None:
            return None
        if waits:
            passed_us = self.grid.axis.time_at(_right(label))
            is_on_bar = label.fill == "on:blue"
            time_us = max(time_us, passed_us if is_on_bar else min(passed_us, self.last_us))
        self.shapes.append(replace(label, opacity=since(time_us)))
        return label

    def _terms(self) -> None:
        """Draw a bracket over each term. A term is leaderless once a later one has begun."""
        grid = self.grid
        terms = list(terms_of(self.course))
        top = grid.box.y - TERMS + 2
        for number, (term, start_us, has_leader) in enumerate(terms):
            is_last = number == len(terms) - 1
            end_us = self.course.window.until_us if is_last else terms[number + 1][1]
            left, right = grid.x(start_us), grid.x(end_us)
            room = Box(left, top - 24, (grid.axis.right if is_last else right) - left, 24)
            spot = Spot(left + 3, top - 11, within=room)
            wordings: list[str | Words] = [say("term {t}", "任期 {t}", t=term), str(term)]
            label = self._write(f"term/{term}", start_us, wordings, [spot], waits=False, weight=600)
            if label is not None and not has_leader and not is_last:
                after = [spot._replace(x=_right(label) + 5)]
                none = [Words("no leader", "没有领导者")]
                self._write(f"term/{term}/lost", end_us, none, after, fill="text:orange")

    def _roles(self, role: str, text: Words, **style: Any) -> None:
        grid = self.grid
        for name, stretches in self.course.stretches.items():
            for run in (run for found, run in by_role(stretches) if found == role):
                left, right = grid.x(run[0].start_us), grid.x(run[-1].end_us)
                y = grid.y(name)
                bar = Box(left, y - 8, right - left - 2, 16)
                spots = [Spot(left + away, y, within=bar) for away in (6, 13, 26)]
                if role != "leader":
                    spots = [Spot(bar.middle, y, "middle", bar), *spots]
                own = f"lane/{name}/{run[0].start_us}/{role}"
                wordings = [text]
                if role == "leader" and self._has_rival(name, run[0].start_us, run[-1].end_us):
                    wordings.insert(
                        0, say("leader of term {t}", "任期 {t} 的领导者", t=run[0].term)
                    )
                self._write(own, run[0].start_us, wordings, spots, **style)
                if role == "leader":
                    self.notes.keep_clear(bar._replace(w=max(bar.w - 3, 0)))

    def _has_rival(self, name: str, start_us: int, end_us: int) -> bool:
        others = (lane for other, lane in self.course.stretches.items() if other != name)
        leading = (each for lane in others for each in lane if each.role == "leader")
        return any(each.start_us < end_us and start_us < each.end_us for each in leading)

    def _name_fault(self, step: Step) -> None:
        x, y = self._at(step)
        if step.actor in self.grid.names and step.kind in SHORT:
            wordings, ys = [SHORT[step.kind]], [y]
        else:
            wordings = [fault_words(step) or Words("", "")]
            ys = [y] if step.actor in self.grid.names else []
            ys += [self.grid.y(name) for name in self.grid.names]
        spots = [spot for y in ys for spot in (Spot(x + 11, y), Spot(x - 11, y, "end"))]
        ink = "text:bad" if step.kind in HARMFUL else "ink"
        own = f"note/{step.index}"
        self._write(own, step.time_us, wordings, spots, waits=False, fill=ink, weight=600)

    def _silences(self) -> None:
        grid = self.grid
        for silence in (each for each in self.course.silences if each.is_over):
            length = duration(silence.end_us - silence.start_us)
            left, right = grid.x(silence.start_us), grid.x(silence.end_us)
            room = Box(left, grid.box.y, right - left + 60, grid.box.h)
            quiet = [name for name in grid.names if self._is_down(name, silence.end_us)]
            spots = [
                Spot(x, grid.y(name), within=room)
                for name in quiet or grid.names
                for x in (left + 54, left + 58, left + 66, left + 6)
            ]
            wordings: list[str | Words] = [say("{d} of silence", "沉默 {d}", d=length), length]
            own = f"silence/{silence.start_us}/length"
            self._write(own, silence.end_us, wordings, spots, waits=False, fill="text:bad")

    def _is_down(self, name: str, time_us: int) -> bool:
        stretches = self.course.stretches[name]
        down = (each for each in stretches if each.role in ("stopped", "paused"))
        return any(each.start_us <= time_us <= each.end_us for each in down)

    def _timeouts(self) -> None:
        """Explain the first candidacy of each term, and how much later the second came."""
        asked_us: dict[int, list[int]] = {}
        for before, step in pairwise(self.steps):
            is_timeout = before.kind == "election_timeout" and step.kind in ASKING
            if not is_timeout or step.actor not in self.grid.names:
                continue
            times_us = asked_us.setdefault(step.detail["term"], [])
            times_us.append(step.time_us)
            late_us = step.time_us - times_us[0]
            wordings: list[str | Words] = [
                Words("election timer runs out", "选举定时器到期"),
                Words("timeout", "超时"),
            ]
            if len(times_us) > 2 or (len(times_us) == 2 and step.kind != "become_candidate"):
                continue
            if len(times_us) == 2 and late_us < 50:
                wordings = [Words("and here, too", "这里也是")]
            elif len(times_us) == 2:
                later = duration(late_us)
                wordings = [say("and here, {d} later", "这里晚了 {d}", d=later), f"+{later}"]
            x, y = self._at(step)
            spots = [Spot(x - 9, y, "end")]
            self._write(f"note/{step.index}", step.time_us, wordings, spots)

    def _votes(self) -> None:
        for step in self.steps:
            if (
                step.kind != "grant_vote"
                or step.detail.get("pre")
                or step.actor not in self.grid.names
            ):
                continue
            x, y = self._at(step)
            wordings = [say("voted for {c}", "投给了 {c}", c=step.detail.get("to"))]
            # The label must end before the server has anything else to say.
            stretch = [s for s in self.course.stretches[step.actor] if s.start_us <= step.time_us][
                -1
            ]
            room = Box(x, y - 8, self.grid.x(stretch.end_us) - x, 16)
            spots = [Spot(x + 34, y, within=room), Spot(x + 8, y, within=room)]
            self._write(f"note/{step.index}", step.time_us, wordings, spots, fill="text:green")

    def _last_heartbeats(self) -> None:
        for silence in self.course.silences:
            heard = [
                message
                for message in self.course.messages
                if message["kind"] == "heartbeat"
                and not message["lost"]
                and message["sent_us"] <= silence.start_us
            ]
            spots = [
                Spot(self.grid.x(message["due_us"]) + 7, self.grid.y(message["receiver"]))
                for message in reversed(heard)
                if message["sent_us"] == heard[-1]["sent_us"]
            ]
            own, wordings = (
                f"silence/{silence.start_us}/heard",
                [Words("last heartbeat", "最后的心跳")],
            )
            self._write(own, silence.start_us, wordings, spots, fill="text:blue")


def _right(label: Label) -> float:
    assert isinstance(label.x, int | float)
    assert isinstance(label.text, str | Words)
    share = {"start": 1.0, "middle": 0.5, "end": 0.0}[label.anchor]
    return label.x + share * widest(label.text, weight=label.weight)


def terms_of(course: Course) -> Iterator[tuple[int, int, bool]]:
    """Yield each highest term of a window with its beginning, and whether anyone has won it."""
    window, steps = course.window, course.steps
    starts = {
        max(node["term"] for node in steps[0].expect_frame()["nodes"].values()): window.start_us
    }
    won = {window.before.led[0], *(race.term for race in window.before.races if race.is_won)}
    for step in steps:
        if step.kind == "become_leader":
            won.add(step.detail["term"])
        elif step.kind == "become_candidate" and step.detail["term"] > max(starts):
            starts[step.detail["term"]] = max(step.time_us, window.start_us)
    # A term from given logs has had a leader, before the run began.
    begun = {race.term for beat in window.beats for race in beat.account.races}
    for term, start_us in starts.items():
        if term:
            yield term, start_us, term in won or term not in begun


def brackets(course: Course, grid: Lanes) -> Path:
    """Draw the bracket over each term, which the playhead uncovers."""
    starts = [start_us for _, start_us, _ in terms_of(course)]
    ends = [*starts[1:], course.window.until_us]
    top = grid.box.y - TERMS + 2
    outline = "".join(
        f"M{grid.x(start_us) + 1.5},{top + 5}V{top}H{max(grid.x(end_us) - 1.5, grid.x(start_us) + 1.5)}v5"
        for start_us, end_us in zip(starts, ends, strict=False)
    )
    return Path("terms", outline or "M0,0", stroke="grey", width=1)
