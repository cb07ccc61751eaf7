"""The adversary chooses the events of a random run. It knows nothing about the protocol.

Choosing each event uniformly at random finds few bugs, because nodes rarely finish a conversation.
This adversary works in *rounds*, like the counterexamples in papers. For a while, only a group of
nodes hear each other, usually a bare majority. A timer fires when the group has nothing left to
say. Messages to the other nodes are held back, and may arrive much later.

A node with a single timer often counts *ticks*, and acts only after ten or twenty of them. So such
a timer fires in a burst until the node sends something, and the burst counts as one move.

Each run draws its own mixture of faults and leaves some out entirely, because frequent faults of
one kind hide the effects of the others.

Source: Groce et al. 2012 (swarm testing).
"""

from random import Random
from typing import NamedTuple

from k8sedu.protocol.events import Crash, Deliver, Event, Message, Timeout
from k8sedu.protocol.run import Run


class Mixture(NamedTuple):
    """The probabilities of the faults, at each event."""

    crash: float
    late: float
    """A message that was held back arrives."""
    duplicate: float
    hasty: float
    """A timer fires although messages are waiting."""
    reorder: float
    new_round: float


_MIXTURE_CHOICES = (
    (0, 0, 0.02, 0.08),  # crash
    (0, 0.05, 0.15, 0.3),  # late
    (0, 0, 0.1),  # duplicate
    (0, 0.03, 0.15),  # hasty
    (0, 0.3, 1),  # reorder
    (0.04, 0.1, 0.2),  # new_round
)
"""The values from which each field of a mixture is drawn."""
_BURSTS = (2, 60, 60, 60)
"""The choices for how many ticks may follow the first. A short burst leaves a counter halfway."""
_FIFO_LOSS_PROBABILITY = 0.3
"""The probability that an unreliable FIFO link loses the messages ahead of the chosen one."""


class Adversary:
    """Continues a run with random events.

    Args:
        run: a run that has started.
        dice: the source of all choices.
        earlier: the adversary that played the run so far, if any.
    """

    def __init__(self, run: Run, dice: Random, earlier: Adversary | None = None) -> None:
        self.run = run
        self._random = dice
        self._mixture = Mixture(*map(dice.choice, _MIXTURE_CHOICES))
        if run.system.reliable or run.system.fifo:
            self._mixture = self._mixture._replace(duplicate=0)
        self._servers = run.system.may_crash or run.system.names
        self._group: list[str] = []
        self._held: list[Message] = list(earlier._held) if earlier else []
        """The messages that wait for much later."""
        self._waiting: list[Message] = list(earlier._waiting if earlier else run.in_flight)
        """The messages to the group."""
        self.moves: int = earlier.moves if earlier else len(run.events)
        """The length of the run, in which a burst of ticks counts once."""

    def play(self, count: int) -> None:
        """Play up to this many more moves.

        Raises:
            BrokenError: an event violates a rule.
        """
        run = self.run
        end = self.moves + count
        self._choose_group()
        # Sort the inherited messages again, now for the new group.
        self._queue_messages(self._take_waiting())
        while self.moves < end:
            has_moved = self._play_move()
            if not has_moved and not any(run.timers.values()):
                return
            if not has_moved or self._random.random() < self._mixture.new_round:
                self._held += self._take_waiting()
                self._choose_group()

    def _play_move(self) -> bool:
        """Play one move, and return whether any was possible in this group."""
        event = self._choose_event(len(self.run.events))
        if event is None:
            return False
        if isinstance(event, Deliver) and self.run.system.fifo:
            self._deliver_in_order(event.message)
        else:
            self.run.play(event)
        self.moves += 1
        if isinstance(event, Timeout):
            self._fire_burst(event)
        # `news` are the messages that the last event has sent.
        self._queue_messages(self.run.news)
        return True

    def _deliver_in_order(self, message: Message) -> None:
        """Deliver the oldest message of this message's link, or lose all that are ahead of it."""
        run = self.run
        ahead = run.ahead_of(message)
        if ahead and (run.system.reliable or self._random.random() >= _FIFO_LOSS_PROBABILITY):
            # Put the chosen message back, and deliver the oldest one instead.
            self._queue_messages([message])
            message = ahead[0]
        run.play(Deliver(message))
        self._held = [pending for pending in self._held if pending in run.in_flight]
        self._waiting = [pending for pending in self._waiting if pending in run.in_flight]

    def _fire_burst(self, timeout: Timeout) -> None:
        """Fire a node's only timer again while it sends nothing."""
        run = self.run

        def is_tick() -> bool:
            # Do not read the node's variables: nodes that only replay a transcript lack them, and
            # must get the same events.
            return not run.news and run.timers[timeout.node].keys() == {timeout.timer}

        ticks_left = self._random.choice(_BURSTS) if is_tick() else 0
        while ticks_left and is_tick():
            run.play(timeout._replace(label=len(run.events)))
            ticks_left -= 1

    def _choose_group(self) -> None:
        half = len(self._servers) // 2
        majority = half + 1
        size = self._random.choice((half or 1, majority, majority, majority, len(self._servers)))
        clients = [name for name in self.run.nodes if name not in self._servers]
        self._group = self._random.sample(self._servers, size)
        self._group += [name for name in clients if self._random.random() < 0.6]

    def _take_waiting(self) -> list[Message]:
        waiting = self._waiting
        self._waiting = []
        return waiting

    def _queue_messages(self, messages: list[Message]) -> None:
        for message in messages:
            queue = self._waiting if message.to in self._group else self._held
            queue.append(message)

    def _choose_event(self, label: int) -> Event | None:
        """Return the next event, or None if nothing can happen in this group."""
        random = self._random
        if self.run.system.may_restart and random.random() < self._mixture.crash:
            servers = [name for name in self._group if name in self._servers]
            return Crash(random.choice(servers), label)
        if self._held and random.random() < self._mixture.late:
            return Deliver(self._take_late_message(), label)
        if self._waiting and random.random() >= self._mixture.hasty:
            return Deliver(self._take_next_message(), label)
        if timeout := self._choose_timeout(label):
            return timeout
        if self._held:  # a protocol that never sends a message again would otherwise end here
            return Deliver(self._held.pop(random.randrange(len(self._held))), label)
        return Deliver(self._take_next_message(), label) if self._waiting else None

    def _take_late_message(self) -> Message:
        # The kind is chosen first, or the heartbeats would drown the one vote that matters.
        kind = self._random.choice(list(dict.fromkeys(message.kind for message in self._held)))
        message = self._random.choice([message for message in self._held if message.kind == kind])
        # With duplicates, the message stays held, so it can arrive again.
        if not self._mixture.duplicate:
            self._held.remove(message)
        return message

    def _take_next_message(self) -> Message:
        random = self._random
        is_reordered = random.random() < self._mixture.reorder
        message = self._waiting.pop(random.randrange(len(self._waiting)) if is_reordered else 0)
        if random.random() < 3 * self._mixture.duplicate:
            # Keep a duplicate, which arrives either in this round or much later.
            queue = self._waiting if random.random() < 0.3 else self._held
            queue.append(message)
        return message

    def _choose_timeout(self, label: int) -> Timeout | None:
        """Choose a timer of the group; a short one is more likely."""
        timers = self.run.timers
        running = [(name, timer) for name in self._group for timer in timers[name]]
        if not running:
            return None
        shortest_times = [timers[name][timer][0] for name, timer in running]
        weights = [1 / (1 + time) for time in shortest_times]
        node, chosen_timer = self._random.choices(running, weights)[0]
        return Timeout(node, chosen_timer, label)
