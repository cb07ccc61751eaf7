"""The live lease lab: kill a client, stop the leader, drag a crash, grant and revoke leases.

Every action adds lines to the run's plan. The seed is the same, so nothing changes up to the
current moment; only the future is replaced. The animation then plays on to the consequence.

You can do the same from a cell: `lab.grant(7, ttl_s=5)`, `lab.wait(2)`, `lab.crash("c1")`. Such a
call does not move the time; only `wait` and `back` do.

A *scene* is a predefined plan; the scene "own" stands for the user's own actions. `history.done` is
the current trace, and `history.run` its `LiveFilm`.

Left out: text input, so a lecturer needs no keyboard; `LeaseLaboratory.ask` accepts any command.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from typing import Any, cast

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import words_of
from k8sedu.etcd.lab.lease_actions import (
    ACTIONS,
    MOVE,
    CrashMarkers,
    LaboratoryError,
    actions_in,
    consequence,
    horizon_us,
    make_lease_action,
)
from k8sedu.etcd.lab.lease_plans import (
    CLIENTS,
    COMMANDS,
    EXAMPLE,
    KEYS,
    LEASES,
    MENUS,
    SCENES,
    controls,
)
from k8sedu.etcd.lab.lease_stops import last_stop, next_stop
from k8sedu.etcd.run_frames import ClusterFrame
from k8sedu.etcd.sim import RERUNS, Clients, fork, rerun, scenario_of, simulate
from k8sedu.etcd.views.lease.film import LiveFilm
from k8sedu.etcd.views.lease.moments import find_primary_lessor
from k8sedu.language import Words
from k8sedu.sim import faults as make
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.explore import RECORDED_CALL, Event, Explorer, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

FUTURE_MS = 8_000
"""Minimum time that the run continues after an action."""
ELECTION = "at 200 timeout n1"
TITLE = Words("Lease lab", "租约实验")


@takes(unlisted=["scene", "is_example"])
class LeaseLaboratory(Explorer):
    """An interactive cluster with leases. `trace` is the current run, for charts, tables and
    `etcd.fork`.

    >>> laboratory = lease_lab()
    >>> laboratory.grant(7, ttl_s=3)
    >>> laboratory.wait(1)
    >>> laboratory.attach("/nodes/a", 7)
    >>> laboratory.wait(5)
    >>> laboratory.trace.where("lease_revoke")[0].detail.revision
    3
    """

    def __init__(self, trace: Trace, *, scene: str = "own", is_example: bool = False) -> None:
        """Open the laboratory on a run; `scene` is its predefined plan. An example is replaced by
        an empty cluster as soon as a script grants a lease.
        """
        # This raises an error for a run that cannot be forked.
        clients = tuple(RERUNS.parameters_of(trace).client_names)
        self.history = History(trace, _IncrementalRenderer().film)
        self._position: tuple[int, int] | None = None
        """The current step and the exact time, which can be later than the start of that step."""
        self.has_new_start = is_example
        self._example_end_us = trace.duration_us if is_example else None
        """The end of the opening example, as long as a script can still replace it."""
        self.picks: dict[str, Any] = {
            "clients": clients,
            "client": CLIENTS[0],
            "lease": str(LEASES[0]),
            "ttl_s": 5,
            "key": KEYS[0],
            "scene": scene,
        }
        film = self._build_film()
        start = _find_start_step(film) if scene == "own" else len(film.frames) - 1
        super().__init__(replace(film, start=start), self._handle_lab_event)

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.done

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

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario, which "copy scenario" returns as text."""
        return scenario_of(self.trace)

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
        self._fork_now([make.crash(name or self._find_leader(), at_ms=self.now_ms)])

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
            self.history.change(rerun(self.trace, duration_us=round((goal_ms + FUTURE_MS) * 1000)))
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

    # -- implementation ----------------------------------------------------------------------------

    def _pause_at(self, time_us: float) -> None:
        """Go to the last request, fault or whole second up to a time."""
        self._show_time(last_stop(self.trace, time_us))

    def _find_leader(self) -> str:
        return leader_at(self.trace, self.now_ms)

    def _make_request(self, command: str, client: str, now_ms: float) -> Fault:
        """Return the fault that lets a client run a command; the client must be running."""
        if client in stopped_at(self.trace, now_ms):
            raise LaboratoryError(
                Words(
                    f"{client} is stopped at {now_ms:g} ms; restart it first.",
                    f"{now_ms:g} ms 时 {client} 已停止，请先重启它。",
                ).in_()
            )
        return make.request(command, node=client, at_ms=now_ms)

    def _fork_now(self, faults: list[Fault]) -> None:
        """Fork the run with these faults now; the player stays at the current time."""
        now_us = self.now_us
        notice = self._describe_dropped_actions(now_us)
        self.history.change(fork_with_faults(self.trace, now_us, faults))
        self._show_time(now_us, notice)

    def _describe_dropped_actions(self, time_us: int) -> str | Words:
        faults = RERUNS.parameters_of(self.trace).faults
        return describe_replaced_actions(
            actions_in(fault for fault in faults if fault.at_us > time_us)
        )

    def _show_time(self, time_us: int, notice: str | Words = "") -> None:
        film = self._build_film()
        self.show(replace(film, start=film.step_at(time_us), notice=notice))
        self._position = self.step, time_us

    def _replay_call(self, event: Event) -> Document | None:
        """Repeat a call at its time: the number of a step depends on the release."""
        self._position = min(event.step, len(self.film.frames) - 1), event.time_us
        return super()._replay_call(event)

    @records_call
    def start_as_before(self) -> None:
        """Replace the opening example by the empty cluster, on which release 0.3.0 opened."""
        self._leave_example()

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run, with its version for slides."""
        return self._play_period("leases", start_us, end_us)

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
        self.history = History(empty, _IncrementalRenderer().film)
        start_step = _find_start_step(self._build_film())
        self._show_time(self.history.run.document.frames[start_step].time_us)
        # Calls that began at the end of the example follow each other; others have their own times.
        first_call_us = self.events[0].time_us if self.events else original_us
        is_consecutive = first_call_us == example_us
        for event in self.events:
            time_us = self.now_us if is_consecutive else event.time_us
            handle = self._replay_call if event.action == RECORDED_CALL else self._handle_lab_event
            with suppress(K8sEduError):  # such as the crash of a leader that is not elected yet
                handle(event._replace(time_us=time_us, step=self.step))
        self._show_time(self.now_us if is_consecutive else original_us)

    def _handle_lab_event(self, event: Event) -> Document | None:
        """Handle the user's event: a selection, an action, or a predefined plan."""
        control = event.control or ""
        if control in ("client", "lease", "key", "ttl_s"):
            value = str(event.value)
            self.picks[control] = int(float(value)) if control == "ttl_s" else value
            return self._build_film()
        if control == UNDO.id:
            self.history.undo()
            return self._build_film()
        if control == "scene":
            return self._open_scene(str(event.value))
        if control == "longer":
            duration_us = self.trace.parameters["duration_us"] + FUTURE_MS * 1000
            self.history.change(rerun(self.trace, duration_us=duration_us))
            return replace(self._build_film(), plays=True)
        if control.startswith(MOVE):
            return self._drag_crash(control, float(str(event.value)))
        if control == "grant" and self._example_end_us is not None:
            self._position = self.step, event.time_us
            self._leave_example()
            event = event._replace(time_us=self.now_us)
        return self._perform_action(event)

    def _open_scene(self, scene: str) -> Document:
        notice = describe_replaced_actions(_count_user_actions(self.trace))
        self.history.change(simulate_lease_plan(_look_up_plan(scene), seed=self.trace.seed))
        self.picks |= {"scene": scene, "clients": CLIENTS}
        self._example_end_us = self._position = None
        film = self._build_film()
        return replace(film, start=_find_start_step(film), plays=True, notice=notice)

    def _perform_action(self, event: Event) -> Document:
        """Fork the run with an action, and play on to its consequence."""
        action = event.action or event.control or ""
        now_us = event.time_us
        notice = self._describe_dropped_actions(now_us)
        if action in ACTIONS:
            shape_parts = (event.shape or "").split("/")  # such as lease/7
            name = shape_parts[1] if len(shape_parts) > 1 else ""
            lease_action = make_lease_action(
                now_us, self.history.run.reading.moments, name, self.picks
            )
            future_us = max(horizon_us(action, lease_action.now), FUTURE_MS * 1000)
            self.history.change(
                _fork_and_extend(self.trace, now_us, ACTIONS[action](lease_action), future_us)
            )
            self._example_end_us = None
        else:
            self.history.change(
                fork_with_faults(self.trace, now_us, self._faults_for_simple_action(event))
            )
        self.picks["scene"] = "own"  # so that the same plan can be selected again
        self._position = self.step, now_us
        film = self._build_film()
        return replace(film, plays=True, until=consequence(film, action, now_us), notice=notice)

    def _drag_crash(self, control: str, to_ms: float) -> Document:
        """Move a crash, keep all other faults, and play from the crash."""
        fork_us, faults = CrashMarkers(RERUNS.parameters_of(self.trace).faults).move_crash(
            control, to_ms
        )
        to_us = round(to_ms * 1000)
        now = make_lease_action(to_us, self.history.run.reading.moments, "", self.picks).now
        future_us = to_us - fork_us + horizon_us(MOVE, now)
        self.history.change(_fork_and_extend(self.trace, fork_us, faults, future_us))
        self.picks["scene"] = "own"
        self._example_end_us = self._position = None
        film = self._build_film()
        until = consequence(film, MOVE, to_us)
        return replace(film, start=film.step_at(to_us), plays=True, until=until)

    def _faults_for_simple_action(self, event: Event) -> list[Fault]:
        """Return the faults of an action that is a single command or fault."""
        action = event.action or event.control or ""
        now_ms = event.time_us / 1000
        name = (event.shape or "").partition("/")[2]
        if action in COMMANDS:
            lease = name or self.picks["lease"]
            client = self.picks["client"]
            if action == "leave":
                client = _find_renewing_client(self.trace, lease, now_ms) or client
            return [self._make_request(COMMANDS[action](lease, self.picks), client, now_ms)]
        if action == "crash_leader":
            return [make.crash(leader_at(self.trace, now_ms), at_ms=now_ms)]
        if action == "restart_all":
            return [make.restart(node, at_ms=now_ms) for node in stopped_at(self.trace, now_ms)]
        if action not in ("crash", "restart"):
            raise LaboratoryError(
                f"unknown action {action!r}, expected one of {', '.join(ACTIONS)}."
            )
        make_fault = make.crash if action == "crash" else make.restart
        return [make_fault(name or self.picks["client"], at_ms=now_ms)]

    def _build_film(self) -> Document:
        film = self.history.run.document
        return replace(film, title=TITLE, menus=MENUS, controls=controls(self.picks))


class _IncrementalRenderer:
    """Draws each run from the time at which it differs from the run that was drawn before."""

    def __init__(self) -> None:
        self._last: tuple[Trace, LiveFilm] | None = None

    def film(self, trace: Trace) -> LiveFilm:
        """Return the film of a run."""
        handles = CrashMarkers(RERUNS.parameters_of(trace).faults).handle
        if self._last is None:
            film = LiveFilm.of(trace, handles)
        else:
            previous_trace, previous_film = self._last
            film = previous_film.forked(trace, _find_divergence_us(previous_trace, trace), handles)
        self._last = trace, film
        return film


def _find_divergence_us(old_trace: Trace, new_trace: Trace) -> int:
    """Return a time before which two runs are the same."""
    old = RERUNS.parameters_of(old_trace)
    new = RERUNS.parameters_of(new_trace)
    old_settings = old._replace(faults=(), duration_us=0)
    new_settings = new._replace(faults=(), duration_us=0)
    if old_trace.seed != new_trace.seed or old_settings != new_settings:
        return 0
    # The runs agree until the first fault that they do not share, or until one of them ends.
    pairs = enumerate(zip(old.faults, new.faults, strict=False))
    shortest = min(len(old.faults), len(new.faults))
    common_count = next(
        (index for index, (old_fault, new_fault) in pairs if old_fault != new_fault), shortest
    )
    times = (fault.at_us for fault in (*old.faults[common_count:], *new.faults[common_count:]))
    return int(min(old_trace.duration_us, new_trace.duration_us, *times))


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


def fork_with_faults(trace: Trace, here_us: int, faults: list[Fault]) -> Trace:
    """Fork a run at the given time, and add these faults."""
    return _fork_and_extend(trace, here_us, faults, FUTURE_MS * 1000)


def _fork_and_extend(trace: Trace, fork_us: int, faults: list[Fault], future_us: int) -> Trace:
    """Fork a run, and let it continue for at least this long."""
    fork_step = trace.at(fork_us)._replace(time_us=fork_us)
    duration_ms = max(trace.parameters["duration_us"], fork_us + future_us) / 1000
    return fork(trace, fork_step, faults, duration_ms=duration_ms)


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


def _find_renewing_client(trace: Trace, lease: str, now_ms: float) -> str:
    """Return the client that keeps a lease alive at a given time, if any."""
    frame = trace.at_ms(now_ms).frame or Frozen(clients=Frozen())
    for name, client in frame["clients"].items():
        if any(str(lease_id) == lease for lease_id, *_ in client["leases"]):
            return str(name)
    return ""


def _find_start_step(film: Document) -> int:
    """Return the step at which the laboratory starts: the first leader, because no requests are
    possible before there is a leader.
    """
    return next(
        (index for index, frame in enumerate(film.frames) if frame.kind == "lessor_promoted"), 0
    )
