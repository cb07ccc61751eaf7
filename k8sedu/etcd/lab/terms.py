"""The lab of term and revision: a client writes at an even pace while you stop, start and isolate
members.

Every action adds a fault to the run at the time on screen. The past stays the same, and the
animation plays on to what follows from the action.

Left out: choosing the writes. Open the lab on your own run with `term_lab(trace=...)`.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile
from operator import attrgetter
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.sim import RERUNS, Clients, fork, rerun, scenario_of, simulate
from k8sedu.etcd.views.term_revision.course import Course
from k8sedu.etcd.views.term_revision.drawing import menu_of
from k8sedu.etcd.views.term_revision.film import LiveFilm
from k8sedu.etcd.views.term_revision.moments import Standing
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Action, Button, Document
from k8sedu.stage.widgets.explore import Event, Explorer, opens, told
from k8sedu.stage.widgets.history import UNDO, History, dropped
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

TITLE = Words("Term and revision lab", "任期与修订版本实验")
WRITER = Clients(
    writers=1,
    think_ms_min=650,
    think_ms_max=650,
    timeout_ms=1_500,
    retries=True,
    reads_ratio=0,
    txns_ratio=0,
    deletes_ratio=0.25,
)
"""Unlike etcd's own client, this one retries, so that every write can be followed to its end."""
START_US = 300_000
"""The beginning of the time axis."""
OPENS_US = 2_900_000
"""The position of the playhead when the lab opens."""
WINDOW_US = 7_500_000
"""The length of the visible period."""
FUTURE_US = 8_000_000
"""How long the run continues after an action."""
PATIENCE_US = 4_000_000
"""How long the animation plays after an action that has no visible consequence."""
CONTROLS = (
    Button("stop_leader", Words("Stop the leader", "停止领导者"), is_harmful=True),
    Button("start_again", Words("Start it again", "重新启动它")),
    Button("longer", Words("Keep running", "继续运行")),
    UNDO,
)
STOP = Action("crash", Words("Stop", "停止"))
START = Action("restart", Words("Start", "启动"))
POWER = {
    "up": (STOP,),
    "stopped": (START,),
    "paused": (Action("resume", Words("Resume", "恢复")), STOP),
}
"""A member's status → the actions that change it."""
CABLE = {
    False: Action("isolate", Words("Isolate", "隔离")),
    True: Action("reconnect", Words("Reconnect", "重新连接")),
}
"""Whether a member is isolated → the action that changes that."""
MENUS = {
    menu_of(status, is_cut=is_cut): (*actions, cable)
    for status, actions in POWER.items()
    for is_cut, cable in CABLE.items()
}
DELAY_US = 250_000
LEAST_US = 1_000_000
"""How long an action that changes no revision and no leader plays at least."""
REPAIRS = ("restart", "resume", "reconnect")


class TermLabError(K8sEduError, ValueError):
    """Raised if an action is not possible at this time."""


class Run(NamedTuple):
    """A run with its animation. Undo returns to an earlier one without drawing it again."""

    trace: Trace
    drawn: LiveFilm


@takes("start_us", "opens_us")
class TermLaboratory(Explorer):
    """A cluster that you stop and start while it runs. `trace` is the current run.

    >>> lab = term_lab()
    >>> lab.stop()
    >>> lab.wait(1.5)
    >>> lab.start()
    >>> lab.film.frames[lab.step].scene.title.en
    'n1 catches up, from revision 4 to 7'
    """

    def __init__(self, trace: Trace, *, start_us: int = 0, opens_us: int = 0) -> None:
        """Show a run from `start_us` on, with the playhead at `opens_us`."""
        RERUNS.parameters_of(trace)  # raises an error for a run that cannot be forked
        drawn = LiveFilm.of(trace, start_us=start_us, span_us=WINDOW_US)
        self.history = History(Run(trace, drawn), _animation)
        film = self.history.run
        super().__init__(replace(film, start=film.step_at(opens_us)), self._react)

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.done.trace

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario."""
        return scenario_of(self.trace)

    @told
    def stop(self, member: str = "") -> None:
        """Stop a member, by default the leader, and go to the consequence.

        Raises:
            TermLabError: there is no leader, or no such member.
        """
        self._go(self._act("crash", member or self._leader(self.now_us), self.now_us))

    @told
    def start(self, member: str = "") -> None:
        """Start a member again, by default the one that was stopped last."""
        self._go(self._act("restart", member or self._stopped_last(self.now_us), self.now_us))

    @told
    def isolate(self, member: str = "") -> None:
        """Cut a member off from all others, by default the leader."""
        self._go(self._act("isolate", member or self._leader(self.now_us), self.now_us))

    @told
    def reconnect(self, member: str) -> None:
        """Connect an isolated member to the others again."""
        self._go(self._act("reconnect", member, self.now_us))

    @told
    def wait(self, seconds: float) -> None:
        """Go to the last step within this time, and extend the run if necessary."""
        goal_us = self.now_us + round(seconds * 1_000_000)
        if goal_us > self.trace.duration_us:
            self._extend(goal_us + FUTURE_US)
        self.show(replace(self.history.run, start=self.history.run.step_at(goal_us)))

    @told
    def undo(self) -> None:
        """Undo the last action."""
        self.show(self._undone(self.now_us))

    def click(self, shape: str, action: str) -> None:
        """Choose an item of a member's menu, such as `click("member/n2", "isolate")`, and go to
        the consequence.
        """
        super().click(shape, action)
        self.step = self.pause_step

    def press(self, control: str, *, value: float | str | bool | None = None) -> None:
        """Press a button, such as "stop_leader", and go to the consequence."""
        super().press(control, value=value)
        self.step = self.pause_step

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run, with its version for slides."""
        return self._play_period("terms", start_us, end_us)

    @property
    def _course(self) -> Course:
        return self.history.done.drawn.course

    def _go(self, film: Document) -> None:
        self.show(replace(film, start=film.until, plays=False, until=None))

    def _react(self, event: Event) -> Document | None:
        now_us = min(event.time_us, self.trace.duration_us)
        if event.control == UNDO.id:
            return self._undone(now_us)
        if event.control == "longer":
            if now_us + FUTURE_US > self.trace.duration_us:
                self._extend(now_us + FUTURE_US)
            film = self.history.run
            return replace(film, plays=True, until=film.step_at(now_us + PATIENCE_US))
        if event.control == "stop_leader":
            return self._act("crash", self._leader(now_us), now_us)
        if event.control == "start_again":
            return self._act("restart", self._stopped_last(now_us), now_us)
        _, _, member = (event.shape or "").partition("/")
        return self._act(event.action or event.control or "", member, now_us)

    def _act(self, action: str, name: str, now_us: int) -> Document:
        """Fork the run with an action, and return the animation that plays to its consequence."""
        now_us = self._just_after(now_us)
        members = self._course.at(now_us).members
        faults = RERUNS.parameters_of(self.trace).faults
        added = _faults(action, _possible(action, name, members), members, faults, now_us)
        later = [each for each in faults if each.at_us > now_us]
        # Keep a scenario's later writes, but not its later faults, which may no longer make sense.
        writes = [fault for fault in later if fault.kind == "request"]
        duration_us = max([now_us + FUTURE_US, *(fault.at_us for fault in writes)])
        here = self.trace.at(now_us)._replace(time_us=now_us)
        self._change(
            fork(self.trace, here, [*added, *writes], duration_ms=duration_us / 1000), now_us
        )
        film = self.history.run
        return replace(
            film,
            plays=True,
            until=film.step_at(_consequence_us(self._course, action, name, now_us)),
            notice=dropped(len({fault.at_us for fault in later if fault.kind != "request"})),
        )

    def _just_after(self, now_us: int) -> int:
        """Return when an action takes effect. On a paused step, that is a little later: a leader
        that crashes in the very microsecond of a commit has not even saved that revision.
        """
        frames = self.history.run.frames
        step = self.history.run.step_at(now_us)
        if frames[step].time_us != now_us or step + 1 == len(frames):
            return now_us
        return now_us + min(DELAY_US, (frames[step + 1].time_us - now_us) // 2)

    def _extend(self, duration_us: int) -> None:
        self._change(rerun(self.trace, duration_us=duration_us), self.trace.duration_us)

    def _change(self, trace: Trace, fork_us: int) -> None:
        self.history.change(Run(trace, self.history.done.drawn.forked(trace, fork_us)))

    def _undone(self, now_us: int) -> Document:
        """Undo the last action, and go back to where it was taken."""
        faults = RERUNS.parameters_of(self.trace).faults
        self.history.undo()
        undone = set(faults).difference(RERUNS.parameters_of(self.trace).faults)
        back_us = min([now_us, *(fault.at_us for fault in undone)])
        return replace(self.history.run, start=self.history.run.step_at(back_us))

    def _leader(self, now_us: int) -> str:
        if leader := self._course.leaders.at(now_us).leader:
            return leader
        raise TermLabError(
            Words(
                "There is no leader now; play on until one is elected.",
                "现在没有领导者，请继续播放，直到选出领导者。",
            ).in_()
        )

    def _stopped_last(self, now_us: int) -> str:
        down = {each.name for each in self._course.at(now_us).members if each.status == "stopped"}
        if not down:
            raise TermLabError(
                Words(
                    "No member is down now; stop one first.", "现在没有已停止的成员，请先停止一个。"
                ).in_()
            )
        earlier = reversed(self._course.leaders.between(0, now_us))
        return next(each.actor for each in earlier if each.kind == "crash" and each.actor in down)


@opens("etcd.term_lab")
def term_lab(
    *, size: int = 3, seed: int = 12, trace: Trace | None = None, keys: Sequence[str] = WRITER.keys
) -> TermLaboratory:
    """Open the lab of term and revision: stop, start and isolate members while a client writes.

    Args:
        size: the number of members.
        seed: selects one of the possible runs.
        trace: a run of `etcd.simulate` to continue.
        keys: the keys that the client writes, unless you pass a run.
    """
    if trace is not None:
        return TermLaboratory(trace)
    # The first leader of a real cluster has term 2, so n1 takes over before the picture begins.
    faults = ["at 0 timeout n2", "at 100 transfer to n1"] if size != 1 else ["at 0 timeout n1"]
    duration_ms = (START_US + WINDOW_US) / 1000
    writer = WRITER._replace(keys=tuple(keys))
    run = simulate(size=size, seed=seed, duration_ms=duration_ms, clients=writer, faults=faults)
    return TermLaboratory(run, start_us=START_US, opens_us=OPENS_US)


def _animation(run: Run) -> Document:
    source = scenario_of(run.trace).format()
    return replace(run.drawn.film, title=TITLE, menus=MENUS, controls=CONTROLS, source=source)


def _possible(action: str, name: str, members: tuple[Standing, ...]) -> Standing:
    """Return the member that an action is for, if its menu has that action now."""
    member = next((each for each in members if each.name == name), None)
    if member is None:
        names = ", ".join(each.name for each in members)
        raise TermLabError(f"unknown member {name!r}, expected one of {names}.")
    offered = [each.name for each in MENUS[menu_of(member.status, is_cut=member.is_cut)]]
    if action not in offered:
        raise TermLabError(f"cannot {action} {name} now, expected {' or '.join(offered)}.")
    if action == "isolate" and len(members) == 1:
        raise TermLabError(f"cannot isolate {name}, because it is the only member.")
    return member


def _faults(
    action: str,
    member: Standing,
    members: tuple[Standing, ...],
    faults: Sequence[Fault],
    now_us: int,
) -> list[Fault]:
    """Return the faults that an action adds to those of the run."""
    lines = [f"{action} {member.name}"]
    if action == "isolate":
        lines = [_isolation(member, members)]
    elif action == "reconnect":
        # The network can only be healed as a whole, so the others are isolated again. A member
        # that is alone only because all others are isolated needs them back.
        isolated = _isolated([each for each in faults if each.at_us <= now_us])
        others = [each for each in members if each.is_cut and each.name in isolated]
        others = [each for each in others if each is not member and member.name in isolated]
        lines = ["heal", *(_isolation(other, members) for other in others)]
    return [Fault.parse(f"at {format_ms(now_us)} {line}", "etcd") for line in lines]


def _isolated(faults: Sequence[Fault]) -> set[str]:
    """Return the members that a partition has isolated since the network was last healed."""
    timeline = sorted(faults, key=attrgetter("at_us"))
    since = takewhile(lambda fault: fault.kind != "heal", reversed(timeline))
    partitions = (fault.arguments["groups"] for fault in since if fault.kind == "partition")
    smallest_groups = (min(groups, key=len) for groups in partitions)
    return {group[0] for group in smallest_groups if len(group) == 1}


def _isolation(member: Standing, members: tuple[Standing, ...]) -> str:
    others = " ".join(each.name for each in members if each is not member)
    return f"partition {member.name} | {others}"


def _consequence_us(course: Course, action: str, name: str, now_us: int) -> int:
    """Return when the consequence of an action is on screen: a member has caught up, the revision
    has grown without it, or the leader has stepped down for lack of a quorum.
    """
    after = course.beats(now_us + 1, course.leaders.end_us)
    changes = [each for each in after if each.is_change]
    reign = course.leaders.at(now_us - 1)
    if action in REPAIRS:
        back = [each for each in after if each.kind == "caught_up" and each.actor == name]
        # If the cluster had no leader, also wait for the first write after the repair.
        is_enough = bool(back) and not reign.is_gap
        goals = back[:1] if is_enough else back[:1] + changes[:1]
    elif name == reign.leader:
        # Wait for the first write under the next leader.
        goals = [each for each in changes if each.moment.entry.term > reign.term][:1]
    else:
        # Wait for the second write without this member; the first if there was no leader.
        goals = changes[:1] if reign.is_gap else changes[1:2]
    if not goals:
        role_changes = [each for each in after if each.kind.startswith("become_")]
        goals = role_changes[-1:]
    if not goals:
        goals = [each for each in after if each.time_us >= now_us + LEAST_US][:1]
    return max((each.time_us for each in goals), default=now_us + PATIENCE_US)
