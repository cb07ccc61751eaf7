"""The lab of leases: pause a client, crash the leader, drag a crash, grant and revoke leases.

You can do the same from a cell: `lab.grant(7, ttl_s=5)`, `lab.wait(2)`, `lab.crash("c1")`. Such a
call does not move the time; only `wait` and `back` do.

A *scene* is a predefined plan; the scene "own" stands for the user's own actions.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from operator import attrgetter
from typing import Any, NamedTuple, cast

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import words_of
from k8sedu.etcd.lab.cluster import SETTLE_US, ClusterLab
from k8sedu.etcd.lab.lease_actions import (
    ACTIONS,
    CONSEQUENCES,
    MOVE,
    CrashMarkers,
    LaboratoryError,
    LeaseAction,
    actions_in,
    consequence,
    horizon_us,
    make_lease_action,
)
from k8sedu.etcd.lab.lease_plans import (
    CLIENTS,
    EXAMPLE,
    SCENES,
    controls,
)
from k8sedu.etcd.lab.lease_stops import last_stop, next_stop
from k8sedu.etcd.lab.menus import build_loss_slider
from k8sedu.etcd.run_frames import ClusterFrame
from k8sedu.etcd.sim import RERUNS, Clients, simulate
from k8sedu.etcd.views.lease.film import LiveFilm
from k8sedu.etcd.views.lease.moments import find_primary_lessor
from k8sedu.language import Words
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Control, Document
from k8sedu.stage.widgets.explore import RECORDED_CALL, Event, opens, records_call
from k8sedu.stage.widgets.history import History, describe_replaced_actions
from k8sedu.stage.widgets.lab_runs import key_of
from k8sedu.stage.widgets.later_parts import hides_at_first
from k8sedu.stage.widgets.running_lab import EXTEND
from k8sedu.stage.widgets.script_lab import PROMPT
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

FUTURE_MS = 8_000
"""Minimum time that the run continues after an action."""
ELECTION = "at 200 timeout n1"
TITLE = Words("Lease lab", "租约实验")
PICKS = ("client", "ttl_s")
"""The controls that only choose what the buttons act on."""
KINDS_OF_ACTIONS = {
    **ClusterLab.kinds_of_actions,
    **dict.fromkeys(("kill_client", "stop_member"), "crash"),
    **dict.fromkeys(("restart_client", "restart_members"), "restart"),
    **dict.fromkeys(("attach_key", "detach_key", "start_renewing", "stop_renewing"), "request"),
}


@takes(unlisted=["scene", "is_example"])
class LeaseLaboratory(ClusterLab):
    """An interactive cluster with leases. `trace` is the current run, for charts, tables and
    forks.

    >>> laboratory = lease_lab()
    >>> laboratory.grant(7, ttl_s=3)
    >>> laboratory.wait(1)
    >>> laboratory.attach("/nodes/a", 7)
    >>> laboratory.wait(5)
    >>> laboratory.trace.where("lease_revoke")[0].detail.revision
    3
    """

    view = "leases"
    default_title = TITLE
    min_slowdown = 0.6
    extension_us = 6_000_000
    kinds_of_actions = KINDS_OF_ACTIONS
    client_parts = "clients keys keepalives"
    refusal = LaboratoryError

    def __init__(self, trace: Trace, *, scene: str = "own", is_example: bool = False) -> None:
        """Open the laboratory on a run; `scene` is its predefined plan. An example is replaced by
        an empty cluster as soon as a script grants a lease.
        """
        # This raises an error for a run that cannot be forked.
        clients = tuple(RERUNS.parameters_of(trace).client_names)
        self._position: tuple[int, int] | None = None
        """The current step and the exact time, which can be later than the start of that step."""
        self._example_end_us = trace.duration_us if is_example else None
        """The end of the opening example, as long as a script can still replace it."""
        self.picks: dict[str, Any] = {
            "clients": clients,
            "client": (clients or CLIENTS)[0],
            "ttl_s": 5,
            "scene": scene,
        }
        super().__init__(trace, opens_us=_find_start_us(trace) if scene == "own" else None)

    @property
    def now_us(self) -> int:
        """The currently shown time."""
        if self._position is not None:
            step, time_us = self._position
            if step == self.step:
                return time_us
        return self.film.frames[min(self.step, len(self.film.frames) - 1)].time_us

    @property
    def now_ms(self) -> float:
        """The current time of the player."""
        return self.now_us / 1000

    # -- actions ---------------------------------------------------------------------------

    @records_call
    def ask(self, command: str, *, client: str = "c1") -> None:
        """Run a command on a client now: one of `etcd.commands`, or `keep 7`, `leave 7`.

        Raises:
            CommandError, FaultError, LaboratoryError: the command is not valid, or the client does
                not exist or is stopped.
        """
        if command.startswith("grant "):
            self._leave_example()
        self._fork_now([self._make_request(command, client, self.now_ms)])

    def grant(self, lease: int, *, ttl_s: int = 5, client: str = "c1") -> None:
        """Request a lease with this TTL."""
        self.ask(words_of("grant", lease, ttl_s), client=client)

    def attach(self, key: str, lease: int, *, value: str = "up", client: str = "c1") -> None:
        """Put a key with a lease; a key that is attached to another lease moves."""
        self.ask(words_of("put", key, value, "lease", lease), client=client)

    def keep(self, lease: int, *, client: str = "c1") -> None:
        """Send keep-alives from now on."""
        self.ask(words_of("keep", lease), client=client)

    def leave(self, lease: int, *, client: str = "c1") -> None:
        """Stop sending keep-alives."""
        self.ask(words_of("leave", lease), client=client)

    def revoke(self, lease: int, *, client: str = "c1") -> None:
        """Revoke a lease immediately."""
        self.ask(words_of("revoke", lease), client=client)

    @records_call
    def crash(self, name: str = "") -> None:
        """Crash a client or a member now; by default, the leader.

        Raises:
            LaboratoryError: there is no leader.
            FaultError: the name does not exist.
        """
        self._fork_now([make.crash(name or leader_at(self.trace, self.now_ms), at_ms=self.now_ms)])

    @records_call
    def restart(self, name: str) -> None:
        """Start a client or a member again."""
        self._fork_now([make.restart(name, at_ms=self.now_ms)])

    @records_call
    def wait(self, seconds: float) -> None:
        """Go to a later time, and extend the run if necessary."""
        goal_ms = self.now_ms + seconds * 1000
        # Leave at least a second of the run after the new time.
        if goal_ms + 1_000 > self.trace.parameters["duration_us"] / 1000:
            self.history.change(self.history.done.extend_to(round((goal_ms + FUTURE_MS) * 1000)))
        self._show_time(next_stop(self.trace, goal_ms * 1000))

    def back(self, seconds: float) -> None:
        """Go back to an earlier time; actions at that time replace everything after it."""
        self.stand_at(self.now_us - seconds * 1_000_000)

    @records_call
    def undo(self) -> None:
        """Undo the last change."""
        now_us = self.now_us
        if self.history.undo():
            self.stand_at(now_us)

    # -- the view ----------------------------------------------------------------------------------

    def draw_view(self, trace: Trace) -> _FilmWithHandles:
        """Return the picture of leases."""
        return _FilmWithHandles(LiveFilm.of(trace, _mark_crashes(trace).handle))

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines."""
        return (*controls(self.picks)[:-1], build_loss_slider(self.trace))

    def list_settings(self) -> Sequence[Control]:
        """Return the choice of a scenario."""
        return controls(self.picks)[-1:]

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        action = event.action or event.control or ""
        if action in PICKS:
            value = str(event.value)
            self.picks[action] = int(float(value)) if action == "ttl_s" else value
            return self.build_film()
        if action == "scene":
            return self._open_scene(str(event.value))
        if action.startswith(MOVE):
            return self._drag_crash(action, float(str(event.value)))
        film = super().handle_event(event)
        if action in ACTIONS or action == PROMPT:
            self._example_end_us = None
        if film and action in CONSEQUENCES:
            return replace(film, until=consequence(film, action, event.time_us))
        return film

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        action = event.action or event.control or ""
        name = self.name_thing(event.shape or "").removeprefix("lease/")
        if action in ACTIONS:
            return ACTIONS[action](self._read_action(event.time_us, name))
        return super().make_faults(event)

    def add_lines(self, faults: Sequence[Fault], now_us: int) -> Document:
        """Fork the run with an action, and return the film that plays to its consequence."""
        self.picks["scene"] = "own"  # so that the same plan can be selected again
        self._position = self.step, now_us
        return super().add_lines(faults, now_us)

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return an end by which the leases have expired, if these lines make them."""
        now = self._read_action(now_us).now
        ends_us = [self.history.done.end_us, now_us + self.future_us]
        for fault in faults:
            future_us = SETTLE_US
            if fault.kind in ("crash", "pause", "partition"):
                is_client = fault.names("etcd")[0] in now.frame["clients"]
                future_us = horizon_us("kill_client" if is_client else "crash", now)
            elif fault.arguments.get("data", "").startswith("leave "):
                future_us = horizon_us("stop_renewing", now)
            ends_us.append(fault.at_us + future_us)
        return max(ends_us)

    # -- implementation ----------------------------------------------------------------------------

    def _read_action(self, time_us: int, name: str = "") -> LeaseAction:
        moments = cast("_FilmWithHandles", self._view_film).film.reading.moments
        return make_lease_action(time_us, moments, name, self.picks)

    def _pause_at(self, time_us: float) -> None:
        """Go to the last request, fault or whole second up to a time."""
        self._show_time(last_stop(self.trace, time_us))

    def _make_request(self, command: str, client: str, now_ms: float) -> Fault:
        """Return the fault that lets a client run a command; the client must be running."""
        if client in stopped_at(self.trace, now_ms):
            raise LaboratoryError(
                Words(
                    f"{client} is down at {now_ms:g} ms; restart it first.",
                    f"{now_ms:g} ms 时 {client} 已崩溃，请先重启它。",
                ).in_()
            )
        return make.request(command, node=client, at_ms=now_ms)

    def _fork_now(self, faults: list[Fault]) -> None:
        """Fork the run with these faults now; the player stays at the current time."""
        now_us = self.now_us
        old = self.history.done
        end_us = max(old.end_us, now_us + self.future_us)
        run = old.add_lines(faults, at_us=now_us, end_us=end_us, keeps=self.outlasts_action)
        if faults[0].kind == "request":
            self.history.change(run)  # a lesson prepares its leases without revealing any part
        else:
            self._change_run(run, faults)
        dropped_count = len(old.trace.script) + len(faults) - len(run.trace.script)
        self._show_time(now_us, describe_replaced_actions(dropped_count))

    def _show_time(self, time_us: int, notice: str | Words = "") -> None:
        film = self.build_film()
        self.show(replace(film, start=film.step_at(time_us), notice=notice))
        self._position = self.step, time_us

    def _replay_call(self, event: Event) -> Document | None:
        """Repeat a call at its exact time."""
        self._position = self.film.step_at(event.time_us), event.time_us
        return super()._replay_call(event)

    def _leave_example(self) -> None:
        """Replace the opening example by an empty cluster, and repeat the calls so far there. A
        script that grants its own leases then has the whole picture and all revisions to itself.
        """
        example_us = self._example_end_us
        original_us = self.now_us
        if example_us is None:
            return
        self._example_end_us = None
        self.picks["scene"] = "own"
        empty = simulate_lease_plan((), size=self.trace.parameters["size"], seed=self.trace.seed)
        self.history = History(self.begin_run(empty), attrgetter("live"))
        self._show_time(_find_start_us(empty))
        events = [event for event in self.events if event.control != EXTEND]
        # Calls that began at the end of the example follow each other; others have their own times.
        first_call_us = events[0].time_us if events else original_us
        is_consecutive = first_call_us >= example_us
        for event in events:
            time_us = self.now_us if is_consecutive else event.time_us
            handle = self._replay_call if event.action == RECORDED_CALL else self.handle_event
            with suppress(K8sEduError):  # such as the crash of a leader that is not elected yet
                handle(event._replace(time_us=time_us, step=self.step))
        self._show_time(self.now_us if is_consecutive else original_us)

    def _open_scene(self, scene: str) -> Document:
        notice = describe_replaced_actions(_count_user_actions(self.trace))
        trace = simulate_lease_plan(_look_up_plan(scene), seed=self.trace.seed)
        self.history.change(self.begin_run(trace))
        self.picks |= {"scene": scene, "clients": CLIENTS}
        if self.picks["client"] not in CLIENTS:
            self.picks["client"] = CLIENTS[0]
        self._example_end_us = self._position = None
        film = self.build_film()
        return replace(film, start=film.step_at(_find_start_us(trace)), plays=True, notice=notice)

    def _drag_crash(self, control: str, to_ms: float) -> Document:
        """Move a crash, keep all other faults, and play from the crash."""
        fork_us, faults = _mark_crashes(self.trace).move_crash(control, to_ms)
        to_us = round(to_ms * 1000)
        old = self.history.done
        end_us = max(old.end_us, to_us + horizon_us(MOVE, self._read_action(to_us).now))
        run = old.add_lines(faults, at_us=fork_us, end_us=end_us, keeps=lambda _: False)
        if not old.fixed.issubset(map(key_of, run.trace.script)):
            raise LaboratoryError(
                Words("This crash belongs to the task.", "这次崩溃是任务的一部分。").in_()
            )
        self._change_run(run, ())
        self.picks["scene"] = "own"
        self._example_end_us = self._position = None
        film = self.build_film()
        until = consequence(film, MOVE, to_us)
        return replace(film, start=film.step_at(to_us), plays=True, until=until)


class _FilmWithHandles(NamedTuple):
    """The film of leases, whose crashes can be dragged."""

    film: LiveFilm

    @property
    def document(self) -> Document:
        return self.film.document

    def after(self, trace: Trace, fork_us: int) -> _FilmWithHandles:
        return _FilmWithHandles(self.film.forked(trace, fork_us, _mark_crashes(trace).handle))


def _mark_crashes(trace: Trace) -> CrashMarkers:
    return CrashMarkers(RERUNS.parameters_of(trace).faults)


@hides_at_first("leader, resets")
@opens("etcd.lease_lab")
def lease_lab(
    *, scene: str | None = None, size: int = 3, seed: int = 0, trace: Trace | None = None
) -> LeaseLaboratory:
    """Open the live lease lab, with two clients that renew a lease each.

    A script that begins by granting a lease of its own gets an empty cluster instead.

    Args:
        scene: the name of a predefined plan, one of `SCENES`; "own" is an empty cluster.
        size: number of members.
        seed: selects one of the possible runs.
        trace: a run of `etcd.simulate` to continue.

    Raises:
        LaboratoryError: the plan does not exist.
    """
    if trace is not None:
        return LeaseLaboratory(trace)
    name = EXAMPLE if scene is None else scene
    run = simulate_lease_plan(_look_up_plan(name), size=size, seed=seed)
    return LeaseLaboratory(run, scene=name, is_example=scene is None)


def _look_up_plan(scene: str) -> tuple[str, ...]:
    if scene not in SCENES:
        raise LaboratoryError(f"unknown plan {scene!r}, expected one of {', '.join(SCENES)}.")
    _, plan = SCENES[scene]
    return plan


def _count_user_actions(trace: Trace) -> int:
    """Return how many actions in a run come from no predefined plan."""
    lines = (ELECTION, *(line for _, plan in SCENES.values() for line in plan))
    planned = {Fault.parse(line, "etcd") for line in lines}
    return actions_in(fault for fault in RERUNS.parameters_of(trace).faults if fault not in planned)


def simulate_lease_plan(faults: tuple[str, ...], *, size: int = 3, seed: int = 0) -> Trace:
    """Run a plan in a cluster with two passive clients that elects n1 immediately.

    The clients retry on another member if there is no answer, so that the user's actions work even
    if a member is down. A real etcd client does not, since a write could take effect twice.
    """
    last_ms = max((Fault.parse(fault, "etcd").at_us / 1000 for fault in faults), default=0)
    clients = Clients(
        guests=len(CLIENTS), think_ms_min=20, think_ms_max=60, timeout_ms=800, retries=True
    )
    plan = (ELECTION, *faults)
    return simulate(
        size=size, seed=seed, duration_ms=last_ms + FUTURE_MS, clients=clients, faults=plan
    )


def leader_at(trace: Trace, now_ms: float) -> str:
    """Return the leader at a given time.

    Raises:
        LaboratoryError: the cluster has no leader at that time.
    """
    member = find_primary_lessor(
        cast("ClusterFrame", trace.at_ms(now_ms).frame or Frozen(nodes=Frozen()))
    )
    if member is None:
        raise LaboratoryError(
            Words(
                f"there is no leader at {now_ms:g} ms; wait until one is elected.",
                f"{now_ms:g} ms 时没有领导者，请等待选举结束。",
            ).in_()
        )
    return str(member["id"])


def stopped_at(trace: Trace, now_ms: float) -> tuple[str, ...]:
    """Return the members and clients that are stopped at a given time."""
    frame = trace.at_ms(now_ms).frame or Frozen(nodes=Frozen(), clients=Frozen())
    participants = (*frame["nodes"].items(), *frame["clients"].items())
    return tuple(name for name, state in participants if state["status"] == "stopped")


def _find_start_us(trace: Trace) -> int:
    """Return when the first leader takes over, because no request is possible before that."""
    return next((step.time_us for step in trace if step.kind == "lessor_promoted"), 0)
