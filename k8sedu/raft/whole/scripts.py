"""Scripted leader changes, for bugs that need more coincidences than a random run has.

A script knows nothing about a server's messages and timers. It fires timers and connects servers
until their roles and logs are as it needs them. The random search could choose each of these
events, too, so a script cannot accuse a correct server.

Source: Ongaro and Ousterhout 2014, step 5 of AppendEntries in Figure 2.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import cycle, islice

from k8sedu.protocol.errors import BrokenError
from k8sedu.protocol.events import Deliver, Message, Timeout
from k8sedu.protocol.guard import Guard
from k8sedu.protocol.run import Run
from k8sedu.protocol.system import System
from k8sedu.raft.whole.rules import states

ATTEMPTS = 6
"""The timeouts that a server gets to win an election, or to bring a follower up to date."""
TICKS_MAX = 400
MESSAGES_MAX = 300
"""An exchange ends after this many messages, because some servers never fall silent."""


class Director:
    """Plays a script up to its end or to a violation. Messages that it leaves out are lost."""

    def __init__(self, script: Callable[[Director], None], system: System, guard: Guard) -> None:
        self.run = Run(system, guard=guard)
        self.leader = ""
        self.is_on_script = True
        with suppress(BrokenError):
            self.run.start()
            script(self)

    def elect(self, name: str, *voters: str) -> None:
        """Let a server win a new term, and stop before its first AppendEntries arrives."""
        self.leader = name
        old_term = states(self.run)[name].current_term

        def has_won() -> bool:
            state = states(self.run)[name]
            return state.role == "leader" and state.current_term > old_term

        for attempt in range(ATTEMPTS):
            if attempt == ATTEMPTS // 2:
                # A voter may ignore candidates until its own timeout (section 6), and a former
                # leader may learn the term only from that voter's request.
                for voter in voters:
                    self.deliver(self.fire_timers(voter), name)
            self.deliver(self.fire_timers(name), name, *voters, until=has_won)
            if has_won():
                return
        self.is_on_script = False

    def write(self, *clients: str) -> None:
        """Give the leader a copy of each client's request."""
        requests = {
            message.sender: message for message in self.run.sent if message.to == self.leader
        }
        for client in clients:
            self.run.play(Deliver(requests[client]))

    def replicate(self, follower: str) -> None:
        """Connect the leader with one follower until their logs are equal."""
        group = states(self.run)
        for _ in range(ATTEMPTS + len(group[self.leader].log)):
            self.deliver(self.fire_timers(self.leader), self.leader, follower)
            if group[follower].log == group[self.leader].log:
                return

    def fire_timers(self, name: str) -> list[Message]:
        """Fire a server's timers, the shortest first, until it sends messages; return those."""
        timers = self.run.timers[name]
        for timer in islice(cycle(sorted(timers, key=timers.__getitem__)), TICKS_MAX):
            if timer in timers:
                self.run.play(Timeout(name, timer))
                if self.run.news:
                    return self.run.news
        return []

    def deliver(
        self, messages: list[Message], *group: str, until: Callable[[], bool] = lambda: False
    ) -> None:
        """Deliver the messages to the servers of a group, and then the replies within the group."""
        queue = [message for message in messages if message.to in group]
        for message in islice(queue, MESSAGES_MAX):
            self.run.play(Deliver(message))
            if until():
                return
            queue.extend(reply for reply in self.run.news if reply.to in group)


def replicate_old_entry(director: Director) -> None:
    """A majority gets an entry of an earlier term, but not the leader's own entry (Figure 8)."""
    for leader, client in (("n1", "c1"), ("n3", "c2")):
        director.elect(leader, "n2")
        director.write(client)
    director.elect("n1", "n2")
    group = states(director.run)
    director.deliver(director.fire_timers("n1"), "n1", "n2", until=lambda: bool(group["n2"].log))
    replies = director.run.news
    director.write("c2")
    director.deliver(replies, "n1")


def play_script(script: Callable[[Director], None], system: System, guard: Guard) -> Run:
    """Return the run of a script."""
    return Director(script, system, guard).run


def repair_long_log(director: Director, batch: int) -> None:
    """A former leader has a wrong entry after a whole batch of right ones. The message with that
    batch carries a commit index beyond its own entries.
    """
    director.elect("n1", "n2")
    director.replicate("n2")
    director.write(*["c1"] * batch)
    director.fire_timers("n1")
    director.deliver(list(director.run.in_flight), "n2")
    director.write("c2")
    for leader, follower in (("n2", "n3"), ("n3", "n2")):
        director.elect(leader, follower)
        director.write("c2")
        director.replicate(follower)
    director.replicate("n1")


def repeat_old_replies(director: Director) -> None:
    """A server leads again after its entries were replaced, and gets the replies that confirmed
    them. With only three servers, one reply makes a majority, so such entries would stay.
    """
    director.elect("n1", "n2", "n3")
    for client in ("c1", "c2", "c1"):
        director.write(client)
        director.replicate("n2")
    replies = [message for message in director.run.sent if message.sender == "n2"]
    director.elect("n3", "n4", "n5")
    director.write("c1")
    director.replicate("n1")
    director.elect("n1", "n4", "n5")
    director.write("c2")
    director.replicate("n4")
    director.deliver(replies, "n1")
    director.replicate("n4")


SCRIPTS: tuple[tuple[int, Callable[[Director], None]], ...] = (
    (3, replicate_old_entry),
    *((3, partial(repair_long_log, batch=batch)) for batch in (1, 4, 16, 64)),
    (5, repeat_old_replies),
)
"""The number of servers, and the script."""
