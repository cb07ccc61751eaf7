"""A run in which you choose every event. Each choice is a move, written as one line.

    deliver prepare from p1 to a1       the oldest message that matches; every part is optional
    drop 7                              or a message by its number
    delay accept to a2                  the message waits until you deliver it by name or number
    duplicate accept                    a copy arrives, and the message stays in flight
    deliver all                         one message after the other, until none is left
    timeout p1 retry                    the name is optional if the node has only one timer
    crash a2
    restart a2

There is no clock, so any timer can fire at any moment, as in a search.
"""

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.protocol.counterexample import Counterexample
from k8sedu.protocol.events import Deliver, Timeout
from k8sedu.protocol.sim.recording import Recording
from k8sedu.protocol.sim.replayed import trace_of
from k8sedu.protocol.steps import Step
from k8sedu.protocol.system import System
from k8sedu.trace import Frozen, Trace

MAX_DELIVERIES_PER_MOVE = 50
"""`deliver all` stops after this many messages, because some protocols never fall silent."""
_MESSAGE_VERBS = ("deliver", "drop", "delay", "duplicate")
VERBS = (*_MESSAGE_VERBS, "timeout", "crash", "restart")
_MESSAGE = re.compile(
    r"(?: (?P<message>\d{1,9})| (?!from |to )(?P<message_kind>\S+))?"
    r"(?: from (?P<sender>\S+))?(?: to (?P<to>\S+))?"
)
"""Matches " 7" or " prepare from p1 to a1". The groups are named after an envelope's fields."""


class MoveError(K8sEduError, ValueError):
    """Raised for a move that is unknown, or not possible at this moment."""


class Move(NamedTuple):
    """One event: a verb with a message's number or a node, and for a timeout with the timer."""

    verb: str
    target: str
    timer: str = ""

    def __str__(self) -> str:
        return " ".join(self).strip()


class ManualRun:
    """A run that waits for moves. Each move is one step of its trace."""

    def __init__(self, system: System, moves: Iterable[Move] = (), title: str | Words = "") -> None:
        self.recording = Recording(system, title=title, is_lab=True)
        self.moves: list[Move] = []
        self._in_flight: dict[int, Frozen] = {}
        """A message's number → its envelope: `message` (that number), kind, sender and receiver."""
        self.recording.extras = lambda: {"in_flight": tuple(self._in_flight.values())}
        self.recording.play_event(None, self._put_in_flight)  # None starts the nodes
        for move in moves:
            self._make_move(move)

    @property
    def trace(self) -> Trace:
        """The run so far."""
        return self.recording.recorder.trace()

    def do(self, line: str) -> None:
        """Make the move that a line describes.

        Raises:
            MoveError: the line is not a move, or the move is not possible now.
        """
        if self.recording.violation is not None:
            raise MoveError("the run has ended with a violation; step back or undo to go on.")
        verb, *arguments = str(line).split() or [""]
        if verb not in VERBS:
            raise MoveError(f"{line!r} is not a move, expected one of {', '.join(VERBS)}.")
        if verb == "deliver" and arguments == ["all"]:
            self._deliver_all()
        elif verb in _MESSAGE_VERBS:
            self._make_move(Move(verb, str(self._find_message(line, arguments))))
        else:
            self._make_move(self._parse_node_move(line, verb, arguments))

    def _deliver_all(self) -> None:
        # The first delivery is unconditional, so that having no message is reported as an error.
        self.do("deliver")
        for _ in range(MAX_DELIVERIES_PER_MOVE - 1):
            if self.recording.violation is None and any(self._iter_undelayed_messages()):
                self.do("deliver")

    def _iter_undelayed_messages(self) -> Iterator[Frozen]:
        return (envelope for envelope in self._in_flight.values() if "is_delayed" not in envelope)

    def _find_message(self, line: str, words: list[str]) -> int:
        """Return the number of the oldest message in flight that the words describe."""
        match = _MESSAGE.fullmatch("".join(f" {word}" for word in words))
        if match is None:
            raise MoveError(f"got {line!r}, expected a message such as 'prepare from p1 to a1'.")
        criteria = {name: value for name, value in match.groupdict().items() if value}
        candidates = self._in_flight.values() if criteria else self._iter_undelayed_messages()
        for envelope in candidates:
            if all(str(envelope[name]) == value for name, value in criteria.items()):
                return int(envelope.message)
        if not criteria:
            raise MoveError("no message is ready; fire a timer, or deliver a delayed message.")
        descriptions = (
            f"{envelope.message_kind} from {envelope.sender} to {envelope.to}"
            for envelope in self._in_flight.values()
        )
        summary = "; ".join(list(dict.fromkeys(descriptions))[:8]) or "none"
        raise MoveError(f"no message matches {line!r} (in flight: {summary}).")

    def _parse_node_move(self, line: str, verb: str, words: list[str]) -> Move:
        nodes = self.recording.nodes
        name, *timer_words = words or [""]
        if name not in nodes or (timer_words and verb != "timeout"):
            raise MoveError(f"got {line!r}, expected {verb} and one of {', '.join(nodes)}.")
        is_down = nodes[name].status == "down"
        must_be_down = verb == "restart"
        if is_down != must_be_down:
            raise MoveError(f"{line!r} is not possible, because {name} is {nodes[name].status}.")
        if verb != "timeout":
            return Move(verb, name)
        timers = [timer for timer in nodes[name].timers if " ".join(timer_words) in ("", timer)]
        if len(timers) != 1:
            running = ", ".join(nodes[name].timers) or "none"
            raise MoveError(f"got {line!r}, expected a running timer of {name} (it has {running}).")
        return Move(verb, name, timers[0])

    def _make_move(self, move: Move) -> None:
        self.moves.append(move)
        if move.verb == "crash":
            self.recording.crash(move.target)
        elif move.verb == "restart":
            self.recording.restart(move.target, self._put_in_flight)
        elif move.verb == "timeout":
            self.recording.play_event(Timeout(move.target, move.timer), self._put_in_flight)
        else:
            self._apply_message_move(move.verb, int(move.target))

    def _apply_message_move(self, verb: str, number: int) -> None:
        recording = self.recording
        envelope = self._in_flight[number] if verb == "duplicate" else self._in_flight.pop(number)
        if verb == "delay":
            self._in_flight[number] = envelope.evolve(is_delayed=True)
            recording.record("delay_message", envelope.to, **envelope)
        elif verb == "drop":
            recording.record("message_dropped", envelope.to, **envelope)
        elif recording.nodes[envelope.to].status == "down":
            recording.record("message_lost", envelope.to, why="down", **envelope)
        else:
            recording.play_event(Deliver(recording.messages[number]), self._put_in_flight)

    def _put_in_flight(self, step: Step) -> None:
        for message, _ in step.sent:
            envelope = self.recording.letters[message]
            self._in_flight[envelope.message] = envelope


def moves_of(counterexample: Counterexample) -> list[str]:
    """Return the moves that repeat a counterexample up to its calm phase, if it has one."""
    steps = trace_of(counterexample).steps
    last_deliveries = {step.detail.message: step for step in steps if step.kind == "deliver"}
    moves = []
    for step in steps[1:]:
        # A message that arrives again later must stay in flight, as it does with "duplicate".
        if step.kind == "deliver":
            verb = "deliver" if last_deliveries[step.detail.message] is step else "duplicate"
            moves.append(f"{verb} {step.detail.message}")
        elif step.kind == "timer":
            moves.append(f"timeout {step.actor} {step.detail.timer}")
        elif step.kind == "crash_restart":
            moves += [f"crash {step.actor}", f"restart {step.actor}"]
        else:
            break
    return moves
