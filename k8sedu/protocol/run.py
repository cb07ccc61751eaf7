"""A run plays events on live nodes, and checks the invariants after each one.

A run decides nothing. An adversary, a simulation or a person chooses each event.

An event's label is the number after which its messages are named. A calm phase is a final time
without faults, in which the progress conditions must come true. Values are stored "packed" as
bytes, which makes them cheap to compare and safe to share.
"""

import copy
from collections.abc import Hashable, Iterable
from contextlib import redirect_stdout, suppress
from itertools import takewhile
from typing import Any

from k8sedu.protocol.calm import CalmPhase
from k8sedu.protocol.data import pack, unpack
from k8sedu.protocol.errors import BrokenError, Violation, refusal
from k8sedu.protocol.events import START, Calm, Crash, Deliver, Event, Message, Timeout
from k8sedu.protocol.guard import Guard, Printed
from k8sedu.protocol.handlers import handle
from k8sedu.protocol.node import Effects, Range
from k8sedu.protocol.rules import World, check, extend_history
from k8sedu.protocol.steps import Step
from k8sedu.protocol.system import System


class Run(World):
    """The world of one run, with the events that led to it.

    Args:
        system: the nodes and rules.
        record: whether to keep a `Step` for every call of a handler, with what it printed.
        guard: the guard of the search to which the run belongs.

    >>> from k8sedu.protocol.examples import two_phase
    >>> run = Run(two_phase.system(participants=2))
    >>> run.start()
    >>> run.play(Timeout("p1", "done"))
    >>> (message,) = run.in_flight
    >>> run.play(Deliver(message))
    >>> run.nodes["coordinator"].prepared
    {'p1'}
    """

    def __init__(self, system: System, *, record: bool = False, guard: Guard | None = None) -> None:
        super().__init__({name: system.node(name) for name in system.names})
        self.system = system
        self.events: list[Event] = []
        self.calm_events: list[Deliver | Timeout] = []
        """What happened inside the latest calm phase."""
        self.calm_events_max: int | None = None
        """A calm phase with more events is a storm; by default, the limit is `calm.EVENTS_MAX`."""
        self.timers: dict[str, dict[str, Range]] = {name: {} for name in system.names}
        """The running timers of each node."""
        self.sent: dict[Message, bytes] = {}
        """All messages so far, with their packed values."""
        self.in_flight: dict[Message, None] = {}
        """The messages that have not arrived, oldest first."""
        self.news: list[Message] = []
        """The messages that the last event sent."""
        self.steps: list[Step] = []
        self.violation: Violation | None = None
        self._is_recording = record
        self._guard = guard or (Guard(count_from=0) if record else Guard())
        self._packed: dict[str, bytes] = {}
        """Each node's variables after its last step, to detect changes."""
        self._has_changed = True
        """Whether a variable or the history has changed since the invariants were checked."""
        self._phase: CalmPhase | None = None
        self._idle_effects: dict[Hashable, Effects] = {}
        """The effects of the calm phase's steps that have changed no variable."""

    def start(self) -> None:
        """Start all nodes.

        Raises:
            BrokenError: a rule is violated already.
        """
        try:
            for name in self.nodes:
                self._take_step("start", name, "start", START)
            self._check_invariants()
        except BrokenError as error:
            self._record_violation(error.violation)
            raise

    def play(self, event: Event) -> None:
        """Let an event happen.

        Raises:
            BrokenError: the event violates a rule.
            CodeError: the event is not possible now.
        """
        if not self.can_play(event):
            raise refusal(
                "{event} is not possible now: its node, message or timer does not exist",
                "现在不可能发生 {event}：对应的节点、消息或计时器不存在",
                event=event,
            )
        label = len(self.events) if event.label is None else event.label
        self.events.append(event._replace(label=label) if event.label is None else event)
        try:
            if isinstance(event, Calm):
                self._play_calm_phase(event)
            else:
                self._apply_event(event, label)
        except BrokenError as error:
            self._record_violation(error.violation)
            raise

    def can_play(self, event: Event) -> bool:
        """Return whether the message, the timer or the nodes of an event exist."""
        if isinstance(event, Deliver):
            return event.message in self.sent
        if isinstance(event, Timeout):
            return event.timer in self.timers.get(event.node, ())
        if isinstance(event, Crash):
            return event.node in self.nodes
        return all(name in self.nodes for name in event.down)

    def keeps_order(self, message: Message) -> bool:
        """Return whether a message can arrive now without breaking the order of a FIFO link."""
        if not self.system.fifo:
            return True
        return message in self.in_flight and not (self.system.reliable and self.ahead_of(message))

    def ahead_of(self, message: Message) -> list[Message]:
        """Return the older messages in flight on the same FIFO link, oldest first."""
        if not self.system.fifo or message not in self.in_flight:
            return []
        older = takewhile(lambda other: other != message, self.in_flight)
        return [
            other for other in older if other.sender == message.sender and other.to == message.to
        ]

    def values(self, message: Message) -> tuple[Any, ...]:
        """Return a copy of the values of a message."""
        return tuple(unpack(self.sent[message]))

    def copy(self) -> Run:
        """Return a run with the same past, which can have another future."""
        new = copy.copy(self)
        new.nodes = {
            name: self.system.node(name, pack(vars(node), name))
            for name, node in self.nodes.items()
        }
        new.timers = {name: dict(timers) for name, timers in self.timers.items()}
        new.past = unpack(pack(self.past, "world.past"))
        for name in ("events", "sent", "in_flight", "news", "steps", "_packed"):
            setattr(new, name, getattr(self, name).copy())
        return new

    # -- one step ----------------------------------------------------------------------------------

    def _apply_event(self, event: Deliver | Timeout | Crash, label: int) -> None:
        self.news = []
        self.actor = event.message.to if isinstance(event, Deliver) else event.node
        if isinstance(event, Deliver):
            # On a FIFO link, the messages that this one overtakes can no longer arrive.
            message = event.message
            for lost in self.ahead_of(message):
                del self.in_flight[lost]
            self.in_flight.pop(message, None)
            self._take_step("deliver", message.to, "on_" + message.kind, label, message)
        elif isinstance(event, Timeout):
            del self.timers[event.node][event.timer]
            self._take_step("timer", event.node, "on_" + event.timer, label)
        else:
            self.nodes[event.node] = self.system.restarted(self.nodes[event.node])
            self.timers[event.node] = {}
            self._take_step("crash", event.node, "start", label)
        self._check_invariants()

    def _take_step(
        self, kind: Any, name: str, method: str, label: int, message: Message | None = None
    ) -> None:
        """Run the handler `method` of the node `name`. `kind` only goes into a recorded step."""
        if self._is_recording:
            self._take_recorded_step(kind, name, method, label, message)
        elif self._phase is not None:
            self._take_calm_step(name, method, label, message)
        else:
            self._call_handler(name, method, label, message)

    def _take_calm_step(self, name: str, method: str, label: int, message: Message | None) -> None:
        """Most steps of a calm phase, such as heartbeats, recur and change no variable. Handlers
        are deterministic, so such a step just has the same effects again.
        """
        before = self._packed[name]
        content = (message.sender, self.sent[message]) if message else None
        key = (name, before, method, content)
        if key in self._idle_effects:
            self._guard.steps += 1
            self._apply_effects(name, self._idle_effects[key], label)
            return
        effects = self._call_handler(name, method, label, message)
        if self._packed[name] == before and not effects.calls:
            self._idle_effects[key] = effects

    def _take_recorded_step(
        self, kind: Any, name: str, method: str, label: int, message: Message | None
    ) -> None:
        step = Step(kind, name, message, self.values(message) if message else ())
        if kind == "timer":
            step = step._replace(timer=method.removeprefix("on_"))
        effects = Effects()
        with redirect_stdout(Printed()) as printed:
            try:
                effects = self._call_handler(name, method, label, message)
            except BrokenError:
                self._record_step(step, effects, printed.getvalue())
                raise
        self._record_step(step, effects, printed.getvalue())

    def _call_handler(self, name: str, method: str, label: int, message: Message | None) -> Effects:
        """Call a handler, and carry out its effects."""
        node = self.nodes[name]
        arguments = () if message is None else (message.sender, *unpack(self.sent[message]))
        effects = handle(node, method, arguments, self.nodes, self._guard)
        self._apply_effects(name, effects, label)
        packed = pack(vars(node), name)
        if effects.calls or packed != self._packed.get(name):
            self._packed[name] = packed
            self._has_changed = True
        return effects

    def _apply_effects(self, name: str, effects: Effects, label: int) -> None:
        for to, kind, values in effects.messages:
            message = Message(name, to, kind, label)
            # One event may send several messages of one kind to the same node.
            while message in self.sent:
                message = Message(sender=name, to=to, kind=kind, cause=label, nth=message.nth + 1)
            self.sent[message] = values
            self.in_flight[message] = None
            self.news.append(message)
        if effects.timers:
            self._set_timers(name, sorted(effects.timers.items()))
        for action, value in effects.calls:
            self.history = extend_history(self.history, name, action, value)

    def _set_timers(self, name: str, changes: list[tuple[str, Range | None]]) -> None:
        """Restart timers with new ranges. A range of None cancels its timer."""
        timers = self.timers[name]
        for timer, times in changes:
            timers.pop(timer, None)
            if times is not None:
                timers[timer] = times
        if self._phase is not None:
            self._phase.set_timers(name, changes)

    def _check_invariants(self) -> None:
        if self._has_changed:
            self._has_changed = False
            self._guard.call_rules(check, self.system.always, self)
            if self._phase is not None:
                self._phase.note_progress(self._find_unmet_condition())

    # -- the calm phase ----------------------------------------------------------------------------

    def _play_calm_phase(self, calm: Calm) -> None:
        self.down = calm.down
        self.calm_events = []
        if self._is_recording:
            self.steps.append(Step("calm", time_ms=0, down=calm.down))
        self._phase = phase = CalmPhase(calm, self.system.may_crash, self.calm_events_max)
        if not self.system.reliable:
            self.in_flight.clear()  # they are lost, so the protocol must send them again
        phase.send(self.in_flight)
        for name, timers in self.timers.items():
            phase.set_timers(name, timers.items())
        phase.note_progress(self._find_unmet_condition())
        try:
            while (event := phase.next_event()) is not None:
                self.calm_events.append(event)
                self._apply_event(event, event.label or 0)
                phase.send(self.news)
        finally:
            self._phase = None
            self._idle_effects = {}
        self.down = ()

    def _find_unmet_condition(self) -> BrokenError | None:
        try:
            self._guard.call_rules(check, self.system.eventually, self, "progress")
        except BrokenError as error:
            return error
        return None

    # -- recording ---------------------------------------------------------------------------------

    def _record_step(self, step: Step, effects: Effects, printed: str) -> None:
        # At the start of a run, `news` also has the messages of the nodes that started earlier.
        sent = self.news[len(self.news) - len(effects.messages) :]
        variables = unpack(pack(vars(self.nodes[step.node]), step.node))
        sent_with_values = tuple((message, self.values(message)) for message in sent)
        timer_changes = tuple(sorted(effects.timers.items()))
        calls = tuple((action, unpack(value)) for action, value in effects.calls)
        step = step._replace(
            variables=variables,
            sent=sent_with_values,
            timer_changes=timer_changes,
            timers=dict(self.timers[step.node]),
            calls=calls,
            printed=printed,
            time_ms=None if self._phase is None else self._phase.now_ms,
            down=self.down,
        )
        self.steps.append(step)

    def _record_violation(self, violation: Violation) -> None:
        self.violation = violation
        if self.steps:
            self.steps[-1] = self.steps[-1]._replace(violation=violation)


def replay(
    system: System,
    events: Iterable[Event],
    *,
    record: bool = False,
    guard: Guard | None = None,
    calm_events_max: int | None = None,
) -> Run:
    """Play those events that are still possible, up to the first violation (`run.violation`).

    If a message was not sent this time, the newest one of the same kind between the same nodes
    takes its place. So a run often survives when you leave out one of two heartbeats.
    """
    run = Run(system, record=record, guard=guard)
    run.calm_events_max = calm_events_max
    with suppress(BrokenError):
        run.start()
        for event in events:
            is_in_order = not isinstance(event, Deliver) or run.keeps_order(event.message)
            if is_in_order and run.can_play(event):
                run.play(event)
            elif isinstance(event, Deliver) and (
                similar := _find_similar_message(run, event.message)
            ):
                run.play(Deliver(similar, event.label))
    return run


def _find_similar_message(run: Run, missing: Message) -> Message | None:
    """Return the newest message with the same sender, receiver and kind that can arrive now."""
    similar = (message for message in reversed(run.sent) if message[:3] == missing[:3])
    return next(filter(run.keeps_order, similar), None)
