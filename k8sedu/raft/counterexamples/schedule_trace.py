"""Convert a schedule to a trace with the same frames as a simulation, so that all views can show
it.

A schedule has no clock, so the trace adds one for display: actions are 20 ms apart. A message is
sent at the action that created it and arrives at the action that delivers it, so its dot moves for
exactly that long. Messages that never arrive are shown as lost. Election timers expire when the
schedule says so.

Source: the frame's fields are those of `frames`.
Left out: heartbeat timers, whose next time is unknown in a schedule.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.drivers.group import CONFIG, Group
from k8sedu.raft.drivers.schedule import Action, parse_schedule
from k8sedu.raft.frames import EMPTY, message_frame, node_frame, show_disk
from k8sedu.trace import Frozen, Step, Trace

STEP_US = 20_000
TIMER_US = 200_000


class Scene(NamedTuple):
    """The result of one action: its steps, and the state after it."""

    time_us: int
    steps: tuple[tuple[str, str, Frozen], ...]
    nodes: Frozen
    flying: tuple[int, ...]
    blocked: tuple[tuple[str, str], ...]
    clients: Frozen


class Flight(NamedTuple):
    """The flight of one message."""

    message: Message
    sent_us: int
    due_us: int
    lost: bool


def record_schedule(
    actions: str | Iterable[Action],
    make_group: Callable[[], Group] = Group,
    *,
    seed: int = 0,
    verdict: Mapping[str, Any] = EMPTY,
) -> Trace:
    """Play a schedule in a new group, and record every step up to the first violation.

    >>> trace = record_schedule('''
    ...     timeout n1
    ...     deliver request_vote n1->n2
    ...     deliver request_vote_reply n2->n1
    ... ''')
    >>> [step.kind for step in trace][-2:], trace[-1].frame.nodes.n1.role
    (['receive_request_vote_reply', 'become_leader'], 'leader')

    Args:
        actions: the schedule, as values or as lines of text.
        make_group: creates the group.
        seed: stored in the trace, to repeat the search that found the schedule.
        verdict: further details for the step `violation`.
    """
    schedule = parse_schedule(actions) if isinstance(actions, str) else tuple(actions)
    group = make_group()
    recorder = _ScheduleRecorder(group)
    recorder.note("start", "", {})
    recorder.close()
    for action in schedule:
        if group.do(action):
            recorder.close()
        if group.violation is not None:
            _record_violation(recorder, group, verdict)
            break
    return Trace("raft", seed, _collect_parameters(group), tuple(recorder.steps()))


def _record_violation(
    recorder: _ScheduleRecorder, group: Group, verdict: Mapping[str, Any]
) -> None:
    violation = group.violation
    assert violation is not None
    detail = {
        "invariant": violation.name,
        "message": violation.message,
        "servers": violation.servers,
        "rules_off": group.rules.off,
    }
    recorder.note("violation", violation.servers[0], {**detail, **verdict})
    recorder.close(pause_us=0)


def _collect_parameters(group: Group) -> Frozen:
    snapshot = next(iter(group.hosts.values())).storage.snapshot
    changed_settings = {
        name: value
        for name, value in group.config._asdict().items()
        if value != getattr(CONFIG, name)
    }
    return Frozen(
        size=len(snapshot.voters),
        servers=group.names,
        rules_off=group.rules.off,
        config=Frozen(changed_settings),
        schedule=tuple(str(action) for action in group.actions),
    )


class _ScheduleRecorder:
    """A listener of a group, which creates a frame after each action."""

    def __init__(self, group: Group) -> None:
        self.group = group
        group.listener = self.note
        self.now_us = 0
        self.scenes: list[Scene] = []
        self.sent: dict[int, tuple[Message, int]] = {}
        """Message number → the message, and when it was sent."""
        self.ended: dict[int, tuple[int, bool]] = {}
        """Message number → when its flight ended, and whether it was lost."""
        self._pending: list[tuple[str, str, Frozen]] = []
        self._frames: dict[str, Frozen] = {}
        self._flying: dict[int, bool] = {}
        self._timeouts: dict[str, list[int]] = {}

    def note(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Record an event within the current action."""
        self._pending.append((kind, actor, Frozen(detail)))
        if kind == "message_lost":
            self.ended[detail["message"]] = (self.now_us, True)
        elif kind == "election_timeout":
            self._timeouts.setdefault(actor, []).append(self.now_us)

    def close(self, *, pause_us: int = STEP_US) -> None:
        """End the current action: create its frame, and advance the clock."""
        group = self.group
        now_us = self.now_us
        for number, message in group.messages.items():
            self.sent.setdefault(number, (message, now_us))
        for number in self._flying:
            if number not in group.messages:
                self.ended.setdefault(number, (now_us, False))
        self._flying = dict.fromkeys(group.messages, True)
        nodes = Frozen({name: self._build_node_frame(name) for name in group.names})
        clients = Frozen({name: self._build_client_frame(name) for name in group.clientele.clients})
        self.scenes.append(
            Scene(
                time_us=now_us,
                steps=tuple(self._pending),
                nodes=nodes,
                flying=tuple(group.messages),
                blocked=tuple(group.blocked),
                clients=clients,
            )
        )
        self._pending = []
        self.now_us += pause_us

    def steps(self) -> Iterable[Step]:
        """Return all steps, now that the fate of every message is known."""
        flights = {number: self._build_flight(number) for number in self.sent}
        frames = {
            number: message_frame(
                flight.message,
                number,
                sent_us=flight.sent_us,
                due_us=flight.due_us,
                lost=flight.lost,
            )
            for number, flight in flights.items()
        }
        index = 0
        for scene, nodes in zip(self.scenes, self._add_timers(), strict=True):
            in_flight = {
                str(number): frames[number]
                for number in scene.flying
                if flights[number].due_us > scene.time_us
            }
            frame = Frozen(
                nodes=nodes,
                messages=Frozen(in_flight),
                passed=(),
                blocked=scene.blocked,
                clients=scene.clients,
            )
            for kind, actor, detail in scene.steps:
                yield Step(index, scene.time_us, kind, actor, detail, frame)
                index += 1

    def _add_timers(self) -> Iterator[Frozen]:
        """Yield the servers of each scene, with the time at which each next times out."""
        # Each server's latest frame, without and with its timer; scenes share unchanged frames.
        latest_frames: dict[str, tuple[Frozen, Frozen]] = {}
        for scene in self.scenes:
            for name, node in scene.nodes.items():
                future_timeouts = (
                    timeout_us
                    for timeout_us in self._timeouts.get(name, ())
                    if timeout_us > scene.time_us
                )
                is_waiting = node["status"] == "up" and node["role"] != "leader"
                due_us = next(future_timeouts, None) if is_waiting else None
                without_timer, with_timer = latest_frames.get(name, (EMPTY, EMPTY))
                if without_timer is not node or with_timer["timer_due_us"] != due_us:
                    latest_frames[name] = node, node.evolve(timer_due_us=due_us)
            yield Frozen({name: with_timer for name, (_, with_timer) in latest_frames.items()})

    def _build_flight(self, number: int) -> Flight:
        message, sent_us = self.sent[number]
        end_us, lost = self.ended.get(number, (sent_us + 2 * STEP_US, True))
        return Flight(message, sent_us, end_us, lost)

    def _build_node_frame(self, name: str) -> Frozen:
        host = self.group.hosts[name]
        node = host.node
        is_up = name in self.group.nodes
        frame = node_frame(
            node,
            status="up" if is_up else "stopped",
            timer_due_us=None,
            timer_total_us=TIMER_US,
            heartbeat_due_us=None,
            machine=Frozen(host.machine.values) if is_up else EMPTY,
            log=tuple(node.log.entries),
        )
        if not is_up:
            frame = show_disk(frame, node, host.storage)
        old = self._frames.get(name)
        if old != frame:
            self._frames[name] = frame
        return self._frames[name]

    def _build_client_frame(self, name: str) -> Frozen:
        client = self.group.clientele.clients[name]
        status = "waiting" if client.command else "idle"
        last_server = next(reversed(client.asked), "")
        return Frozen(
            status=status,
            request=client.command,
            session=name,
            serial=client.serial,
            leader=last_server,
        )
