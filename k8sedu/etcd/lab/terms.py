"""The lab of term and revision: a client writes at an even pace while you stop, start and isolate
members.

Every action adds a fault to the run at the time on screen. The past stays the same, and the
animation plays on to what follows from the action.

`history.done` is the current `Run`, and `history.run` its animation. A *beat* is an event of the
run that the animation shows, such as a write or a change of role.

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
from k8sedu.etcd.views.term_revision.drawing import menu_of
from k8sedu.etcd.views.term_revision.film import LiveFilm
from k8sedu.etcd.views.term_revision.history import TermHistory
from k8sedu.etcd.views.term_revision.moments import MemberProgress
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Action, Button, Document
from k8sedu.stage.widgets.explore import Event, Explorer, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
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
DEFAULT_PLAY_US = 4_000_000
"""How long the animation plays after an action that has no visible consequence."""
CONTROLS = (
    Button("stop_leader", Words("Stop the leader", "停止领导者"), is_harmful=True),
    Button("start_again", Words("Start it again", "重新启动它")),
    Button("longer", Words("Keep running", "继续运行")),
    UNDO,
)
STOP = Action("crash", Words("Stop", "停止"))
START = Action("restart", Words("Start", "启动"))
STATUS_ACTIONS = {
    "up": (STOP,),
    "stopped": (START,),
    "paused": (Action("resume", Words("Resume", "恢复")), STOP),
}
"""A member's status → the actions that change it."""
NETWORK_ACTIONS = {
    False: Action("isolate", Words("Isolate", "隔离")),
    True: Action("reconnect", Words("Reconnect", "重新连接")),
}
"""Whether a member is isolated → the action that changes that."""
MENUS = {
    menu_of(status, is_cut=is_cut): (*actions, network_action)
    for status, actions in STATUS_ACTIONS.items()
    for is_cut, network_action in NETWORK_ACTIONS.items()
}
DELAY_US = 250_000
"""The longest delay of an action on a paused step; see `_effective_time_us`."""
MIN_PLAY_US = 1_000_000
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
        live_film = LiveFilm.of(trace, start_us=start_us, span_us=WINDOW_US)
        self.history = History(Run(trace, live_film), _build_animation)
        film = self.history.run
        super().__init__(replace(film, start=film.step_at(opens_us)), self._handle_lab_event)

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.done.trace

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario."""
        return scenario_of(self.trace)

    @records_call
    def stop(self, member: str = "") -> None:
        """Stop a member, by default the leader, and go to the consequence.

        Raises:
            TermLabError: there is no leader, or no such member.
        """
        self._jump_to_consequence(
            self._perform_action("crash", member or self._find_leader(self.now_us), self.now_us)
        )

    @records_call
    def start(self, member: str = "") -> None:
        """Start a member again, by default the one that was stopped last."""
        self._jump_to_consequence(
            self._perform_action(
                "restart", member or self._find_last_stopped(self.now_us), self.now_us
            )
        )

    @records_call
    def isolate(self, member: str = "") -> None:
        """Cut a member off from all others, by default the leader."""
        self._jump_to_consequence(
            self._perform_action("isolate", member or self._find_leader(self.now_us), self.now_us)
        )

    @records_call
    def reconnect(self, member: str) -> None:
        """Connect an isolated member to the others again."""
        self._jump_to_consequence(self._perform_action("reconnect", member, self.now_us))

    @records_call
    def wait(self, seconds: float) -> None:
        """Go to the last step within this time, and extend the run if necessary."""
        goal_us = self.now_us + round(seconds * 1_000_000)
        if goal_us > self.trace.duration_us:
            self._extend_run(goal_us + FUTURE_US)
        self.show(replace(self.history.run, start=self.history.run.step_at(goal_us)))

    @records_call
    def undo(self) -> None:
        """Undo the last action."""
        self.show(self._undo_last_action(self.now_us))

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
    def _term_history(self) -> TermHistory:
        return self.history.done.drawn.course

    def _jump_to_consequence(self, film: Document) -> None:
        self.show(replace(film, start=film.until, plays=False, until=None))

    def _handle_lab_event(self, event: Event) -> Document | None:
        now_us = min(event.time_us, self.trace.duration_us)
        if event.control == UNDO.id:
            return self._undo_last_action(now_us)
        if event.control == "longer":
            if now_us + FUTURE_US > self.trace.duration_us:
                self._extend_run(now_us + FUTURE_US)
            film = self.history.run
            return replace(film, plays=True, until=film.step_at(now_us + DEFAULT_PLAY_US))
        if event.control == "stop_leader":
            return self._perform_action("crash", self._find_leader(now_us), now_us)
        if event.control == "start_again":
            return self._perform_action("restart", self._find_last_stopped(now_us), now_us)
        _, _, member = (event.shape or "").partition("/")
        return self._perform_action(event.action or event.control or "", member, now_us)

    def _perform_action(self, action: str, name: str, now_us: int) -> Document:
        """Fork the run with an action, and return the animation that plays to its consequence."""
        now_us = self._effective_time_us(now_us)
        members = self._term_history.at(now_us).members
        faults = RERUNS.parameters_of(self.trace).faults
        new_faults = _faults_for_action(
            action, _validate_action(action, name, members), members, faults, now_us
        )
        later_faults = [fault for fault in faults if fault.at_us > now_us]
        # Keep a scenario's later writes, but not its later faults, which may no longer make sense.
        writes = [fault for fault in later_faults if fault.kind == "request"]
        duration_us = max([now_us + FUTURE_US, *(fault.at_us for fault in writes)])
        fork_step = self.trace.at(now_us)._replace(time_us=now_us)
        self._replace_run(
            fork(self.trace, fork_step, [*new_faults, *writes], duration_ms=duration_us / 1000),
            now_us,
        )
        film = self.history.run
        # One action can add several faults, all at the same time.
        dropped_count = len({fault.at_us for fault in later_faults if fault.kind != "request"})
        return replace(
            film,
            plays=True,
            until=film.step_at(_consequence_us(self._term_history, action, name, now_us)),
            notice=describe_replaced_actions(dropped_count),
        )

    def _effective_time_us(self, now_us: int) -> int:
        """Return when an action takes effect. On a paused step, that is a little later: a leader
        that crashes in the very microsecond of a commit has not even saved that revision.
        """
        frames = self.history.run.frames
        step = self.history.run.step_at(now_us)
        if frames[step].time_us != now_us or step + 1 == len(frames):
            return now_us
        return now_us + min(DELAY_US, (frames[step + 1].time_us - now_us) // 2)

    def _extend_run(self, duration_us: int) -> None:
        self._replace_run(rerun(self.trace, duration_us=duration_us), self.trace.duration_us)

    def _replace_run(self, trace: Trace, fork_us: int) -> None:
        self.history.change(Run(trace, self.history.done.drawn.forked(trace, fork_us)))

    def _undo_last_action(self, now_us: int) -> Document:
        """Undo the last action, and go back to where it was taken."""
        faults = RERUNS.parameters_of(self.trace).faults
        self.history.undo()
        removed_faults = set(faults).difference(RERUNS.parameters_of(self.trace).faults)
        action_us = min([now_us, *(fault.at_us for fault in removed_faults)])
        return replace(self.history.run, start=self.history.run.step_at(action_us))

    def _find_leader(self, now_us: int) -> str:
        if leader := self._term_history.leaders.at(now_us).leader:
            return leader
        raise TermLabError(
            Words(
                "There is no leader now; play on until one is elected.",
                "现在没有领导者，请继续播放，直到选出领导者。",
            ).in_()
        )

    def _find_last_stopped(self, now_us: int) -> str:
        down = {
            member.name
            for member in self._term_history.at(now_us).members
            if member.status == "stopped"
        }
        if not down:
            raise TermLabError(
                Words(
                    "No member is down now; stop one first.", "现在没有已停止的成员，请先停止一个。"
                ).in_()
            )
        past_events = reversed(self._term_history.leaders.between(0, now_us))
        return next(
            event.actor for event in past_events if event.kind == "crash" and event.actor in down
        )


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


def _build_animation(run: Run) -> Document:
    source = scenario_of(run.trace).format()
    return replace(run.drawn.film, title=TITLE, menus=MENUS, controls=CONTROLS, source=source)


def _validate_action(action: str, name: str, members: tuple[MemberProgress, ...]) -> MemberProgress:
    """Return the member that an action is for, if its menu has that action now."""
    member = next((candidate for candidate in members if candidate.name == name), None)
    if member is None:
        names = ", ".join(candidate.name for candidate in members)
        raise TermLabError(f"unknown member {name!r}, expected one of {names}.")
    available = [item.name for item in MENUS[menu_of(member.status, is_cut=member.is_cut)]]
    if action not in available:
        raise TermLabError(f"cannot {action} {name} now, expected {' or '.join(available)}.")
    if action == "isolate" and len(members) == 1:
        raise TermLabError(f"cannot isolate {name}, because it is the only member.")
    return member


def _faults_for_action(
    action: str,
    member: MemberProgress,
    members: tuple[MemberProgress, ...],
    faults: Sequence[Fault],
    now_us: int,
) -> list[Fault]:
    """Return the faults that an action adds to those of the run."""
    lines = [f"{action} {member.name}"]
    if action == "isolate":
        lines = [_format_partition(member, members)]
    elif action == "reconnect":
        # The network can only be healed as a whole, so the others are isolated again. A member
        # that is alone only because all others are isolated needs them back.
        isolated = _find_isolated([fault for fault in faults if fault.at_us <= now_us])
        others = [peer for peer in members if peer.is_cut and peer.name in isolated]
        others = [peer for peer in others if peer is not member and member.name in isolated]
        lines = ["heal", *(_format_partition(other, members) for other in others)]
    return [Fault.parse(f"at {format_ms(now_us)} {line}", "etcd") for line in lines]


def _find_isolated(faults: Sequence[Fault]) -> set[str]:
    """Return the members that a partition has isolated since the network was last healed."""
    timeline = sorted(faults, key=attrgetter("at_us"))
    since_heal = takewhile(lambda fault: fault.kind != "heal", reversed(timeline))
    partitions = (fault.arguments["groups"] for fault in since_heal if fault.kind == "partition")
    smallest_groups = (min(groups, key=len) for groups in partitions)
    return {group[0] for group in smallest_groups if len(group) == 1}


def _format_partition(member: MemberProgress, members: tuple[MemberProgress, ...]) -> str:
    others = " ".join(peer.name for peer in members if peer is not member)
    return f"partition {member.name} | {others}"


def _consequence_us(term_history: TermHistory, action: str, name: str, now_us: int) -> int:
    """Return when the consequence of an action is on screen: a member has caught up, the revision
    has grown without it, or the leader has stepped down for lack of a quorum.
    """
    later_beats = term_history.beats(now_us + 1, term_history.leaders.end_us)
    changes = [beat for beat in later_beats if beat.is_change]
    leadership = term_history.leaders.at(now_us - 1)
    if action in REPAIRS:
        catch_ups = [
            beat for beat in later_beats if beat.kind == "caught_up" and beat.actor == name
        ]
        # If the cluster had no leader, also wait for the first write after the repair.
        is_enough = bool(catch_ups) and not leadership.is_gap
        awaited_beats = catch_ups[:1] if is_enough else catch_ups[:1] + changes[:1]
    elif name == leadership.leader:
        # Wait for the first write under the next leader.
        awaited_beats = [beat for beat in changes if beat.moment.entry.term > leadership.term][:1]
    else:
        # Wait for the second write without this member; the first if there was no leader.
        awaited_beats = changes[:1] if leadership.is_gap else changes[1:2]
    # If none of that happens, wait for the last change of role, or else just play for a while.
    if not awaited_beats:
        role_changes = [beat for beat in later_beats if beat.kind.startswith("become_")]
        awaited_beats = role_changes[-1:]
    if not awaited_beats:
        awaited_beats = [beat for beat in later_beats if beat.time_us >= now_us + MIN_PLAY_US][:1]
    return max((beat.time_us for beat in awaited_beats), default=now_us + DEFAULT_PLAY_US)
