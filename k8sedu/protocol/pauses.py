"""Pause a busy server, let the others serve the clients, and wake it with a new request.

A server that wakes from a long pause believes what it believed before, and the replies that waited
for it seem to confirm that. A former leader may then answer from an old state. This needs a long
stretch without other faults and then a few messages in one order, which the rounds of `Adversary`
rarely produce. So some runs consist of nothing else.

Like the adversary, these runs know nothing about the protocol. The servers are the nodes that may
crash, the others are clients, and `history` shows when one has got an answer.
"""

from contextlib import suppress
from random import Random

from k8sedu.protocol.adversary import Adversary, Mixture
from k8sedu.protocol.errors import BrokenError
from k8sedu.protocol.events import Deliver, Message
from k8sedu.protocol.run import Run

MOVES_BEFORE = (5, 60)
"""The range of the number of moves before the pause."""
MOVES_PER_ANSWER = 60
"""The run ends if the other servers need more moves than this for an answer."""
ANSWERS = 3
"""The server wakes after each of this many answers, each time in a copy of the run."""
BACKLOG_MAX = 8
"""The number of waiting messages that a server gets when it wakes."""
RECENT = 8
"""The server that pauses has sent one of this many most recent messages."""


class Pauser(Adversary):
    """Plays a run whose only faults are reordering and one long pause."""

    def __init__(self, run: Run, dice: Random) -> None:
        super().__init__(run, dice)
        reorder = self._mixture.reorder
        self._mixture = Mixture(crash=0, late=0, duplicate=0, hasty=0, reorder=reorder, new_round=0)
        self._group = list(run.nodes)

    def pause_and_wake(self) -> Run:
        """Return the run, or the copy of it in which a rule is violated."""
        with suppress(BrokenError):
            self._play_all()
        return self.run

    def _play_all(self) -> None:
        for _ in range(self._random.randint(*MOVES_BEFORE)):
            self._play_move()
        paused_server = self._choose_busy_server()
        self._group.remove(paused_server)
        self._queue_messages(self._take_waiting())
        for _ in range(ANSWERS):
            if not self._play_to_answer():
                return
            paused_run = self.run
            self.run = paused_run.copy()
            self._wake_server(paused_server)
            self.run = paused_run

    def _choose_busy_server(self) -> str:
        """Choose a server; one that has recently sent much, such as a leader, is more likely."""
        senders = [message.sender for message in self.run.sent if message.sender in self._servers]
        return self._random.choice(senders[-RECENT:] or self._servers)

    def _play_to_answer(self) -> bool:
        """Play until a client gets an answer, and return whether one does."""
        before = _count_answers(self.run)
        for _ in range(MOVES_PER_ANSWER):
            if not self._play_move():
                break
            if _count_answers(self.run) > before:
                return True
        return False

    def _wake_server(self, server: str) -> None:
        """Deliver each client's newest message, and then the servers' messages, oldest first."""
        held = [message for message in self._held if message.to == server]
        newest = {
            request.sender: request for request in held if request.sender not in self._servers
        }
        backlog = [message for message in held if message.sender in self._servers]
        # The request that follows the answer goes first: it must see what the server has missed.
        requests = sorted(newest.values(), key=lambda message: -message.cause)
        for message in requests + backlog[:BACKLOG_MAX]:
            self._deliver_and_answer(message)

    def _deliver_and_answer(self, message: Message) -> None:
        self._flush_link(message)
        for answer in [reply for reply in self.run.news if reply.to not in self._servers]:
            self._flush_link(answer)

    def _flush_link(self, last: Message) -> None:
        for message in filter(self.run.keeps_order, [*self.run.ahead_of(last), last]):
            self.run.play(Deliver(message))


def _count_answers(run: Run) -> int:
    return sum(call.returned is not None for call in run.history)
