"""The lab of term and revision: a client writes at an even pace while members fail.

A *beat* is an event of the run that the animation shows, such as a write or a change of role.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

from k8sedu.etcd.lab.cluster import ClusterLab, has_writer
from k8sedu.etcd.lab.menus import CRASH_LEADER, WRITE, build_loss_slider
from k8sedu.etcd.sim import RERUNS, Clients, simulate
from k8sedu.etcd.views.participants import Participant
from k8sedu.etcd.views.term_revision.film import LiveFilm
from k8sedu.etcd.views.term_revision.history import TermHistory
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Button, Control, Document
from k8sedu.stage.widgets.explore import Event, opens, records_call
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.later_parts import hides_at_first
from k8sedu.stage.widgets.running_lab import LabActionError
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
DEFAULT_PLAY_US = 4_000_000
"""How long the animation plays after an action that has no visible consequence."""
RESTART_LAST = Button("start_again", Words("Restart it", "重启该成员"))
DELAY_US = 250_000
"""The longest delay of an action on a paused step; see `_effective_time_us`."""
MIN_PLAY_US = 1_000_000
"""How long an action that changes no revision and no leader plays at least."""
REPAIRS = ("restart", "resume", "reconnect")
FAILURES = ("crash", "pause", "partition")


class TermLabError(LabActionError):
    """Raised if an action is not possible at this time."""


@takes("start_us", "opens_us")
class TermLaboratory(ClusterLab):
    """A cluster whose members you crash and restart. `trace` is the current run.

    >>> lab = term_lab()
    >>> lab.stop()
    >>> lab.wait(1.5)
    >>> lab.start()
    >>> lab.film.frames[lab.step].scene.title.en
    'n1 catches up, from revision 4 to 7'
    """

    steps_per_second = 33
    view = "terms"
    default_title = TITLE
    draws_members = True
    client_parts = "writes"
    refusal = TermLabError

    def __init__(self, trace: Trace, *, start_us: int = 0, opens_us: int = 0) -> None:
        """Show a run from `start_us` on, with the playhead at `opens_us`."""
        self._start_us = start_us
        super().__init__(trace, opens_us=opens_us)

    @records_call
    def stop(self, member: str = "") -> None:
        """Crash a member, by default the leader, and go to the consequence.

        Raises:
            TermLabError: there is no leader, or no such member.
        """
        self._act_on_member("crash", member or self._find_leader(self.now_us))

    @records_call
    def start(self, member: str = "") -> None:
        """Restart a member, by default the one that crashed last."""
        self._act_on_member("restart", member or self._find_last_crashed(self.now_us))

    @records_call
    def isolate(self, member: str = "") -> None:
        """Cut a member off from all others, by default the leader."""
        self._act_on_member("isolate", member or self._find_leader(self.now_us))

    @records_call
    def reconnect(self, member: str) -> None:
        """Connect an isolated member to the others again."""
        self._act_on_member("reconnect", member)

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

    def draw_view(self, trace: Trace) -> LiveFilm:
        """Return the picture of terms and revisions."""
        return LiveFilm.of(trace, start_us=self._start_us, span_us=WINDOW_US)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines. If no client writes by itself, the reader does."""
        controls = CRASH_LEADER, RESTART_LAST, build_loss_slider(self.trace)
        return controls if has_writer(self.trace) else (WRITE, *controls)

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        now_us = min(event.time_us, self.trace.duration_us)
        if event.control == UNDO.id and not event.is_playing:
            return self._undo_last_action(now_us)
        return super().handle_event(event._replace(time_us=now_us))

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        now_us = self._effective_time_us(event.time_us)
        if event.control == RESTART_LAST.id:
            return self.read_lines(f"restart {self._find_last_crashed(now_us)}", now_us)
        if event.control == WRITE.id:
            number = 1 + sum(line.kind == "request" for line in self.trace.script)
            return self.read_lines(f"put web {number}", now_us)
        return super().make_faults(event._replace(time_us=now_us))

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the end of the run after an action: what lies beyond its future is dropped."""
        last_us = max([now_us, *(fault.at_us for fault in faults)])
        return max([last_us + self.future_us, *(line.time_us for line in self.trace.script)])

    def find_consequence_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return when the picture shows what has come of an action."""
        history = cast("LiveFilm", self._view_film).course
        line = [line for line in self.trace.script if line.time_us == now_us][-1]
        members = [name for name in line.targets if name in history.names]
        if members and line.kind in (*FAILURES, *REPAIRS) and not line.is_futile:
            return _consequence_us(history, line.kind, members[0], now_us)
        return super().find_consequence_us(faults, now_us)

    def _act_on_member(self, action: str, name: str) -> None:
        """Choose an item of a member's menu, or raise an error if it has no such item now."""
        frame = self._read_frame(self.now_us)
        if name not in frame["nodes"]:
            names = ", ".join(frame["nodes"])
            raise TermLabError(f"unknown member {name!r}, expected one of {names}.")
        offered = [item.name for item in self.menus[Participant.read(frame, name).menu]]
        if self.kinds_of_actions.get(action, action) not in offered:
            raise TermLabError(f"cannot {action} {name} now, because that would change nothing.")
        if action == "isolate" and len(frame["nodes"]) == 1:
            raise TermLabError(f"cannot isolate {name}, because it is the only member.")
        event = Event(self.now_us, self.step, action, f"member/{name}")
        film = self.add_lines(self.make_faults(event), self.now_us)
        self.show(replace(film, start=film.until, plays=False, until=None))

    def _effective_time_us(self, now_us: int) -> int:
        """Return when an action takes effect. On a paused step, that is a little later: a leader
        that crashes in the very microsecond of a commit has not even saved that revision.
        """
        frames = self.film.frames
        step = self.film.step_at(now_us)
        if frames[step].time_us != now_us or step + 1 == len(frames):
            return now_us
        return now_us + min(DELAY_US, (frames[step + 1].time_us - now_us) // 2)

    def _undo_last_action(self, now_us: int) -> Document:
        """Undo the last action, and go back to where it was taken."""
        faults = RERUNS.parameters_of(self.trace).faults
        self.history.undo()
        removed_faults = set(faults).difference(RERUNS.parameters_of(self.trace).faults)
        action_us = min([now_us, *(fault.at_us for fault in removed_faults)])
        film = self.build_film()
        return replace(film, start=film.step_at(action_us))

    def _find_last_crashed(self, now_us: int) -> str:
        crashed = self._list_crashed(now_us)
        past = reversed(self.trace.between(0, now_us + 1))
        return next(step.actor for step in past if step.kind == "crash" and step.actor in crashed)


@hides_at_first("log, caption")
@opens("etcd.term_lab")
def term_lab(
    *, size: int = 3, seed: int = 12, trace: Trace | None = None, keys: Sequence[str] = WRITER.keys
) -> TermLaboratory:
    """Open the lab of term and revision: crash, pause and isolate members while a client writes.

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
