"""The world of a timed run: the network between the nodes, and their clocks."""

from collections.abc import Callable
from typing import Any, NamedTuple

from k8sedu.protocol.events import Deliver, Event, Message, Timeout
from k8sedu.protocol.sim.recording import Recording
from k8sedu.protocol.steps import Step
from k8sedu.sim.agenda import Agenda
from k8sedu.sim.network import Network, Wire
from k8sedu.sim.network_faults import Drops
from k8sedu.sim.script_runner import NO_LINE, RunningLine, ScriptRunner
from k8sedu.sim.seeds import stream

MILLION = 1_000_000


class Flight(NamedTuple):
    """A message on its way. A copy that the network makes has the same number."""

    number: int
    message: Message
    due_us: int
    is_lost: bool
    line: RunningLine = NO_LINE
    """The line of the script that drops it."""


class World:
    """The network and the clocks around the nodes. Faults change it; see `protocol.faults`."""

    def __init__(self, recording: Recording, network: Network, seed: int) -> None:
        self.recording = recording
        self.recorder = recording.recorder
        self.servers = recording.run.nodes
        self.agenda = Agenda()
        self.network = network
        self.wire = Wire(network)
        self.network_overrides: dict[int, dict[str, Any]] = {}
        self.script = ScriptRunner(self.recorder, lambda: self.now_us)
        self.drop_next: Drops = {}
        self.flights: dict[int, Flight] = {}
        self.ranges: dict[tuple[str, str], tuple[int, int]] = {}
        """The ranges that faults have given to timers."""
        self.waiting: dict[str, list[Callable[[], None]]] = {}
        """What each paused node will do when it resumes."""
        self._due_us: dict[tuple[str, str], int] = {}
        self._speeds = dict.fromkeys(self.servers, MILLION)
        self._timer_rngs = {name: stream(seed, "timers", name) for name in self.servers}
        self._network_rngs = {name: stream(seed, "network", name) for name in self.servers}
        recording.extras = lambda: {"blocked": self.wire.blocked}

    @property
    def now_us(self) -> int:
        """The simulated time."""
        return self.agenda.now_us

    def after(self, delay_us: int, action: Callable[[Any], object]) -> None:
        """Schedule a call."""
        self.agenda.after(delay_us, action)

    def record(self, kind: str, actor: str, **detail: Any) -> None:
        """Record a step in which no handler runs."""
        if "message" in detail:
            detail = self.recording.letters[self.recording.messages[detail["message"]]] | detail
        self.recording.now_us = self.now_us
        self.recording.record(kind, actor, **detail)

    def redraw(self) -> None:
        """Do nothing, because each frame reads the cut links from the wire."""

    def happen(self, event: Event | None) -> None:
        """Play an event, or start all nodes for None. A violation ends the run."""
        self.recording.now_us = self.now_us
        self.recording.play_event(event, self._schedule_effects)
        if self.recording.violation is not None:
            self.agenda.stop()

    def _schedule_effects(self, step: Step) -> None:
        """Send the messages of a step on their way, and set its timers."""
        for message, _ in step.sent:
            self._send_message(message)
        for name, span in step.timer_changes:
            self._due_us.pop((step.node, name), None)
            if span:
                low_us, high_us = self._find_timer_range(step.node, name, span)
                self.schedule_timer(step.node, name, self.draw(step.node, low_us, high_us))

    # -- nodes -------------------------------------------------------------------------------------

    def status(self, node: str) -> str:
        """Return "up", "down" or "paused"."""
        return str(self.recording.nodes[node].status)

    def crash(self, node: str) -> None:
        """Crash a node that is up or paused."""
        self._due_us = {key: due_us for key, due_us in self._due_us.items() if key[0] != node}
        self.recording.now_us = self.now_us
        self.recording.crash(node)
        for action in self.waiting.pop(node, ()):
            action()  # now its messages are lost

    def restart(self, node: str) -> None:
        """Restart a node that is down."""
        self.recording.now_us = self.now_us
        self.recording.restart(node, self._schedule_effects)
        if self.recording.violation is not None:
            self.agenda.stop()

    def pause(self, node: str) -> list[Callable[[], None]]:
        """Pause a node that is up, and return the queue of actions that wait until it resumes."""
        self.recording.set_status(node, "paused")
        self.record("pause", node)
        return self.waiting.setdefault(node, [])

    def resume(self, node: str) -> None:
        """Resume a paused node. It first handles what has waited, in the order of arrival."""
        self.recording.set_status(node, "up")
        self.record("resume", node)
        for action in self.waiting.pop(node):
            action()

    # -- messages ----------------------------------------------------------------------------------

    def forget(self, number: int) -> None:
        """Remove a message in flight."""
        del self.flights[number]

    def lose(self, flight: Flight, why: str, *, kind: str = "message_lost") -> None:
        """Record that a message is lost."""
        self.record(kind, flight.message.to, message=flight.number, why=why)

    def delay(self, number: int, by_us: int) -> None:
        """Delay a message in flight."""
        old = self.flights[number]
        self._schedule_arrival(old._replace(due_us=old.due_us + by_us))

    def _send_message(self, message: Message) -> None:
        number = self.recording.letters[message].message
        rng = self._network_rngs[message.sender]
        first, *copies = self.wire.plan(message.sender, message.to, self.now_us, rng)
        flight = Flight(number, message, *first)
        if lines := self.drop_next.get((message.kind, message.sender, message.to)):
            flight = flight._replace(is_lost=True, line=lines.pop(0))
        self._schedule_arrival(flight)
        for copy in copies:
            self.agenda.after(
                copy.due_us - self.now_us, self._deliver_unless_lost, Flight(number, message, *copy)
            )

    def _schedule_arrival(self, flight: Flight) -> None:
        self.flights[flight.number] = flight
        self.agenda.after(flight.due_us - self.now_us, self._handle_arrival, flight)

    def _handle_arrival(self, flight: Flight) -> None:
        if self.flights.get(flight.number) is flight:  # otherwise it was dropped or delayed
            self.forget(flight.number)
            flight.line.act(self._deliver_unless_lost, flight)

    def _deliver_unless_lost(self, flight: Flight) -> None:
        if self.wire.is_blocked(flight.message.sender, flight.message.to):
            self.lose(flight, "partition")
        elif flight.is_lost:
            self.lose(flight, "loss")
        else:
            self._deliver_to_node(flight)

    def _deliver_to_node(self, flight: Flight) -> None:
        node = flight.message.to
        if self.status(node) == "down":
            self.lose(flight, "down")
        elif self.status(node) == "paused":
            self.waiting[node].append(lambda: self._deliver_to_node(flight))
        else:
            self.happen(Deliver(flight.message))

    # -- timers ------------------------------------------------------------------------------------

    def draw(self, node: str, low_us: int, high_us: int) -> int:
        """Draw a duration on the node's own clock, and return it in simulated time."""
        local_us = low_us + int(self._timer_rngs[node].random() * (high_us - low_us + 1))
        return local_us * MILLION // self._speeds[node]

    def schedule_timer(self, node: str, timer: str, in_us: int) -> None:
        """Schedule a timer to fire after this time, replacing its earlier deadline."""
        due_us = self._due_us[node, timer] = self.now_us + in_us
        self.after(in_us, lambda _: self._expire_timer(node, timer, due_us))

    def fire(self, node: str, timer: str) -> None:
        """Fire a running timer now, or when the node resumes."""
        self._due_us[node, timer] = self.now_us
        self._expire_timer(node, timer, self.now_us)

    def running_timer(self, node: str, timer: str | None) -> str:
        """Return the timer if it runs; for None, the node's timer that is due first."""
        running = [name for owner, name in self._due_us if owner == node and timer in (None, name)]
        return min(running, key=lambda name: self._due_us[node, name], default="")

    def random_timers(self) -> list[tuple[str, str, int, int]]:
        """Return the node, the name and the range of each running timer that has a range."""
        timers = [
            (node, name, *self._find_timer_range(node, name, self.recording.run.timers[node][name]))
            for node, name in sorted(self._due_us, key=self._due_us.__getitem__)
        ]
        return [(node, name, low, high) for node, name, low, high in timers if low < high]

    def drift(self, node: str, ppm: int) -> None:
        """Change the speed of a node's clock, which also changes the timers that are running."""
        old_speed = self._speeds[node]
        self._speeds[node] = MILLION + ppm
        for (owner, name), due_us in list(self._due_us.items()):
            if owner == node and due_us > self.now_us:
                self.schedule_timer(
                    node, name, (due_us - self.now_us) * old_speed // self._speeds[node]
                )

    def _find_timer_range(
        self, node: str, timer: str, span: tuple[float, float]
    ) -> tuple[int, int]:
        return self.ranges.get((node, timer), (round(span[0] * 1000), round(span[1] * 1000)))

    def _expire_timer(self, node: str, timer: str, due_us: int) -> None:
        if self._due_us.get((node, timer)) != due_us:
            return  # the timer has been canceled or set again
        if self.status(node) == "paused":
            self.waiting[node].append(lambda: self._expire_timer(node, timer, due_us))
        else:
            del self._due_us[node, timer]
            self.happen(Timeout(node, timer))
