"""A whole Raft group in one process, without time: actions happen in exactly the order you give.

A group holds its servers, their disks and state machines, the messages that are in flight, and a
few clients. Nothing happens by itself. `do` carries out one action (`schedule`), and ignores
actions that are impossible at the moment (delivering a message that does not exist, crashing a
server that is down). So you can shorten a schedule by simply leaving out actions.

The invariants are checked after every action; `violation` is the first one that was violated.

    >>> group = Group(3)
    >>> group.elect("n1")
    >>> group.do("request n1 c1 x=4")
    True
    >>> group.deliver_all()
    8
    >>> group.terms("n2"), group.answers
    ((1, 1), ['c1: x=4 → 4'])

Left out: time (see `sim`). Messages on a cut link wait until it is restored, and clients' messages
arrive immediately.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from random import Random
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.limits import SERVERS
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.membership import MembershipError
from k8sedu.raft.algorithm.messages import Message, Snapshot, new
from k8sedu.raft.algorithm.node import Node, NotLeaderError
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.drivers.client import Client, ClientSessions
from k8sedu.raft.drivers.host import Answer, Host, make_disk, make_disks_with_logs
from k8sedu.raft.drivers.schedule import (
    GROUP_ACTIONS,
    NODE_ACTIONS,
    Action,
    ActionError,
    parse_message_name,
)
from k8sedu.raft.safety.checker import Checker
from k8sedu.raft.safety.invariants import Violation, known_names

CONFIG = Config(election_ticks_min=10, election_ticks_max=20, heartbeat_ticks=1)
ROUNDS_MAX = 10_000
"""The maximum number of messages that `deliver_all` delivers."""
LOST = "lost by the network"
NO_DETAIL: Mapping[str, Any] = {}


class ConstantRandom(Random):
    """A generator without randomness: all timeouts are equal, and a schedule determines when they
    expire.
    """

    def random(self) -> float:
        """Return 0.5, the middle of the range."""
        return 0.5


CONSTANT_RANDOM = ConstantRandom(0)


class GroupError(K8sEduError, ValueError):
    """The group is not valid, or has no server with the given name."""


class Group:
    """A group of servers in which things happen only through `do`.

    Args:
        servers: the number of servers (named n1, n2, …), or their names.
        spares: servers that run but are not members yet.
        logs: server → the terms of its initial log entries, as in the paper's figures.
        terms: server → its initial term; by default, the term of its last entry, or the newest
            term in any log if that term's majority needs the server.
        invariants: the names of the invariants to check; None for all.
        make_host: creates the host of a server, as `Host` does.
    """

    def __init__(
        self,
        servers: int | Sequence[str] = 3,
        *,
        spares: Sequence[str] = (),
        learners: Sequence[str] = (),
        logs: Mapping[str, Sequence[int]] | None = None,
        terms: Mapping[str, int] | None = None,
        config: Config = CONFIG,
        rules: Rules = ALL_RULES,
        invariants: Sequence[str] | None = None,
        make_host: Callable[..., Host] = Host,
    ) -> None:
        if isinstance(servers, int | float):
            SERVERS.check("the number of servers", servers)
        names = (
            [f"n{number}" for number in range(1, servers + 1)]
            if isinstance(servers, int)
            else list(servers)
        )
        if not names:
            raise GroupError("got a group of 0 servers, expected at least 1.")
        self.config = config
        self.rules = rules
        self.names = (*names, *spares)
        initial_snapshot = Snapshot(
            0, 0, tuple(name for name in names if name not in learners), learners=tuple(learners)
        )
        disks = {name: make_disk(initial_snapshot) for name in self.names}
        if logs or terms:
            disks = make_disks_with_logs(
                initial_snapshot, self.names, logs or {}, terms or {}, rules=rules
            )
        self.hosts = {
            name: make_host(name, disk, config=config, rules=rules, generator=CONSTANT_RANDOM)
            for name, disk in disks.items()
        }
        self.nodes = {name: host.node for name, host in self.hosts.items()}
        """The servers that are up."""
        self.messages: dict[int, Message] = {}
        """Messages in flight, by number, in the order of sending."""
        self.blocked: dict[tuple[str, str], bool] = {}
        """The links (from, to) that are cut."""
        self.clientele = ClientSessions()
        """The clients and their requests. Their clock is the number of actions so far."""
        self.actions: list[Action] = []
        """The actions that were carried out, without those that were ignored."""
        self.violation: Violation | None = None
        self.listener: Callable[[str, str, Mapping[str, Any]], None] = _ignore_event
        """Called with (kind, actor, detail) for every event, to record a trace."""
        self.checker = Checker(self.nodes.values(), invariants=invariants)
        # Given logs do not say which clients wrote their entries, so answers cannot be checked.
        self._checks_linearizability = "linearizability" in known_names(invariants) and not logs
        self.next_number = 1
        """The number that the next message gets."""

    # -- one action --------------------------------------------------------------------------------

    def do(self, action: Action | str) -> bool:
        """Carry out one action. Return False, and change nothing, if it is not possible now.

        Raises:
            ActionError, GroupError: a line is not an action, or the group does not have the server.
        """
        if isinstance(action, str):
            action = Action.parse(action)
        if action.node and action.node not in self.hosts:
            raise GroupError(
                f"unknown server {action.node!r} in {str(action)!r}, expected one of"
                f" {', '.join(self.names)}."
            )
        # Append first, so that the handler sees its own action counted.
        self.actions.append(action)
        handler = HANDLERS.get(action.kind)
        if handler is None:
            raise ActionError(
                f"unknown action {action.kind!r}, expected one of {', '.join(HANDLERS)}."
            )
        happened = handler(self, action)
        if not happened:
            self.actions.pop()
        return happened

    def _do_timeout(self, action: Action) -> bool:
        node = self.nodes.get(action.node)
        if node is None or node.role == "leader" or not node.is_voter:
            return False
        return self._carry_out(node.id, node.tick(node.due_ticks()))

    def _do_wait(self, action: Action) -> bool:
        """Advance a server's clock to one tick before its election timer expires."""
        node = self.nodes.get(action.node)
        if node is None or node.role == "leader" or not node.is_voter or node.due_ticks() <= 1:
            return False
        return self._carry_out(node.id, node.tick(node.due_ticks() - 1))

    def _do_heartbeat(self, action: Action) -> bool:
        node = self.nodes.get(action.node)
        if node is None or node.role != "leader":
            return False
        return self._carry_out(node.id, node.tick(node.due_ticks()))

    def _do_crash(self, action: Action) -> bool:
        name = action.node
        if self.nodes.pop(name, None) is None:
            return False
        self.clientele.forget_server(name)
        self.checker.record_crash(name)
        self.listener("crash", name, {})
        storage = self.hosts[name].storage
        lost_writes = storage.lose_writes()
        if lost_writes:
            self.listener("writes_lost", name, {"writes": lost_writes, **storage.ends()})
        return True

    def _do_unsafe_disk(self, action: Action) -> bool:
        if not action.text.isdecimal():
            raise ActionError(
                f"the action {str(action)!r} needs a number of writes after the server name."
            )
        self.hosts[action.node].storage.confirm_early(int(action.text))
        self.listener("unsafe_disk", action.node, {"writes": int(action.text)})
        return True

    def _do_restart(self, action: Action) -> bool:
        name = action.node
        if name in self.nodes:
            return False
        self.nodes[name] = self.hosts[name].boot()
        self.listener("restart", name, {})
        self._record_violation(self.checker.observe_restart(self.nodes[name]))
        return True

    def _do_compact(self, action: Action) -> bool:
        node = self.nodes.get(action.node)
        if node is None or node.last_applied <= node.log.snapshot_index:
            return False
        snapshot = self.hosts[node.id].compact()
        self.listener("snapshot", node.id, {"index": snapshot.index, "term": snapshot.term})
        self._record_violation(self.checker.observe(node))
        return True

    def _do_propose(self, action: Action) -> bool:
        if not self._run_on_leader(
            action,
            "client_request",
            {"command": action.text},
            lambda node: node.propose(action.text),
        ):
            return False
        self.clientele.record_command(action.text, now=len(self.actions))
        return True

    def _do_change(self, action: Action) -> bool:
        return self._run_on_leader(
            action,
            "propose_change",
            {"change": action.text},
            lambda node: node.propose_change(action.text),
        )

    def _do_transfer(self, action: Action) -> bool:
        return action.text in self.hosts and self._run_on_leader(
            action, "", {}, lambda node: node.transfer_leadership(action.text)
        )

    def _run_on_leader(
        self,
        action: Action,
        kind: str,
        detail: Mapping[str, Any],
        operation: Callable[[Node], Ready],
    ) -> bool:
        """Run an operation on the action's server; return False unless it leads and accepts it."""
        node = self.nodes.get(action.node)
        if node is None or node.role != "leader":
            return False
        try:
            return self._carry_out(node.id, operation(node), kind, detail)
        except NotLeaderError, MembershipError:
            return False

    # -- messages ----------------------------------------------------------------------------------

    def find(self, text: str) -> int | None:
        """Find a message in flight by its name (`append_entries n1->n2`) or number, and return its
        number.
        """
        if text.isdecimal():
            return int(text) if int(text) in self.messages else None
        kind, sender, receiver, position = parse_message_name(text)
        for number, message in self.messages.items():
            if message.kind == kind and message.receiver == receiver and message.sender == sender:
                if position == 0:
                    return number
                position -= 1
        return None

    def name_of(self, number: int) -> str:
        """Return the current name of a message in a schedule, such as
        `append_entries n1->n2 #2`.
        """
        target = self.messages[number]
        kind_and_link = (target.kind, target.sender, target.receiver)
        older_count = sum(
            1
            for other, message in self.messages.items()
            if other < number and (message.kind, message.sender, message.receiver) == kind_and_link
        )
        position = f" #{older_count + 1}" if older_count else ""
        return f"{target.kind} {target.sender}->{target.receiver}{position}"

    def _do_deliver(self, action: Action) -> bool:
        number = self.find(action.text)
        if number is None:
            return False
        message = self.messages[number]
        node = self.nodes.get(message.receiver)
        if node is None or (message.sender, message.receiver) in self.blocked:
            return False
        del self.messages[number]
        if self.listener is _ignore_event:
            # No trace is recorded, so save the work of building the detail.
            return self._carry_out(node.id, node.step(message))
        detail: dict[str, Any] = {"message": number, "sender": message.sender, "term": message.term}
        if message.reject:
            detail["reject"] = True
        if message.entries:
            detail["entries"] = len(message.entries)
        return self._carry_out(node.id, node.step(message), f"receive_{message.kind}", detail)

    def deliver(self, number: int) -> tuple[Message, ...]:
        """Deliver a message in flight, given its number, and return the messages that its receiver
        then sends. Searches use this instead of `do`, which parses a line each time.
        """
        self.actions.append(new(Action, ("deliver", "", str(number))))
        message = self.messages.pop(number)
        name = message.receiver
        ready = self.nodes[name].step(message)
        self._carry_out(name, ready)
        return ready.messages

    def lose(self, number: int) -> None:
        """Lose a message in flight, given its number; like `deliver`, this parses no line."""
        self.actions.append(new(Action, ("drop", "", str(number))))
        self._lose_message(number)

    def _do_drop(self, action: Action) -> bool:
        number = self.find(action.text)
        if number is None:
            return False
        self._lose_message(number)
        return True

    def _lose_message(self, number: int) -> None:
        message = self.messages.pop(number)
        if self.listener is not _ignore_event:
            self.listener(
                "message_lost",
                message.receiver,
                {
                    "message": number,
                    "message_kind": message.kind,
                    "sender": message.sender,
                    "why": LOST,
                },
            )

    def _do_duplicate(self, action: Action) -> bool:
        number = self.find(action.text)
        if number is None:
            return False
        self._send_message(self.messages[number])
        self.listener("message_duplicated", self.messages[number].receiver, {"message": number})
        return True

    def _send_message(self, message: Message) -> None:
        self.messages[self.next_number] = message
        self.next_number += 1

    # -- links -------------------------------------------------------------------------------------

    def _do_cut(self, action: Action) -> bool:
        sender, _, receiver = action.text.partition("->")
        return self._block_links([(sender, receiver)], {"sender": sender, "receiver": receiver})

    def _do_partition(self, action: Action) -> bool:
        """Cut the links between sides such as "n1 n2 | n3". Unlisted servers form another side."""
        sides = [tuple(side.split()) for side in action.text.split("|")]
        unlisted = tuple(name for name in self.names if not any(name in side for side in sides))
        sides.append(unlisted)
        links = [
            (sender, receiver)
            for side in sides
            for other in sides
            if other is not side
            for sender in side
            for receiver in other
        ]
        return self._block_links(links, {"groups": tuple(side for side in sides if side)})

    def _block_links(self, links: list[tuple[str, str]], detail: dict[str, Any]) -> bool:
        for name in (name for link in links for name in link):
            if name not in self.hosts:
                raise GroupError(
                    f"unknown server {name!r} on a link, expected one of {', '.join(self.names)}."
                )
        newly_blocked = {link: True for link in links if link not in self.blocked}
        self.blocked.update(newly_blocked)
        if newly_blocked:
            self.listener("partition", "", detail)
        return bool(newly_blocked)

    def _do_heal(self, _: Action) -> bool:
        if not self.blocked:
            return False
        self.blocked.clear()
        self.listener("heal", "", {})
        return True

    # -- clients -----------------------------------------------------------------------------------

    def _do_request(self, action: Action) -> bool:
        name, _, command = action.text.partition(" ")
        client = self.clientele.begin(name, command, is_log_entry=True, now=len(self.actions))
        return self._send_request(client, action.node)

    def _do_read(self, action: Action) -> bool:
        name, _, key = action.text.partition(" ")
        client = self.clientele.begin(name, f"{key}?", is_log_entry=False, now=len(self.actions))
        return self._send_request(client, action.node)

    def _do_retry(self, action: Action) -> bool:
        return self._send_request(self.clientele.waiting(action.text), action.node)

    def _send_request(self, client: Client | None, server: str) -> bool:
        """Send a client's request to a server; if the server is down or not the leader, the client
        keeps waiting.
        """
        if client is None:
            return False
        client.attempt += 1
        detail: dict[str, Any] = {
            "serial": client.serial,
            "command": client.command,
            "to": server,
            "attempt": client.attempt,
        }
        self.listener("client_request", client.name, detail)
        node = self.nodes.get(server)
        if node is None:
            return True
        client.asked[server] = True
        detail = {"sender": client.name, "command": client.entry}
        try:
            ready = node.propose(client.entry) if client.is_log_entry else node.read(client.entry)
        except NotLeaderError:
            self.listener("receive_client_request", server, {**detail, "accepted": False})
            return True
        return self._carry_out(server, ready, "receive_client_request", detail)

    def _answer_client(self, server: str, answer: Answer) -> None:
        client = self.clientele.clients.get(answer.client)
        command = "" if client is None else client.command
        now = len(self.actions)
        operation = self.clientele.record_answer(
            answer.client, server=server, serial=answer.serial, answer=answer.text, now=now
        )
        if operation is None:
            return
        self.listener(
            "client_reply",
            answer.client,
            {"serial": answer.serial, "command": command, "answer": answer.text, "by": server},
        )
        if self._checks_linearizability and not self.clientele.explains(operation):
            message = f'no order of the requests explains the answer to "{operation}".'
            self._record_violation(Violation("linearizability", message, (server,)))

    # -- after an action ---------------------------------------------------------------------------

    def _carry_out(
        self, name: str, ready: Ready, kind: str = "", detail: Mapping[str, Any] = NO_DETAIL
    ) -> bool:
        """Carry out a server's output, check the invariants, and answer clients. Unless `kind` is
        empty, report it as an event. Always return True, which handlers pass on as their result.
        """
        host = self.hosts[name]
        answers = host.carry_out(ready)
        for message in ready.messages:
            self.messages[self.next_number] = message
            self.next_number += 1
        if self.listener is not _ignore_event:
            if kind:
                self.listener(kind, name, detail)
            for event_kind, event_detail in ready.events:
                self.listener(event_kind, name, event_detail)
        violation = self.checker.observe(host.node)
        if violation is not None:
            self._record_violation(violation)
        for answer in answers:
            self._answer_client(name, answer)
        return True

    def _record_violation(self, violation: Violation | None) -> None:
        if violation is not None and self.violation is None:
            self.violation = violation

    # -- many actions at once ----------------------------------------------------------------------

    def deliver_all(self, *, only: Iterable[str] | None = None, except_: Iterable[str] = ()) -> int:
        """Deliver all messages between these servers, including replies, until none are left;
        return the number of delivered messages.
        """
        participants = [
            name for name in (self.names if only is None else only) if name not in tuple(except_)
        ]
        for count in range(ROUNDS_MAX):
            deliverable = (
                number
                for number, message in self.messages.items()
                if self._is_deliverable(message, participants)
            )
            number = next(deliverable, None)
            if number is None:
                return count
            self.do(Action("deliver", text=self.name_of(number)))
        raise GroupError(
            f"the group does not settle: after {ROUNDS_MAX} messages,"
            f" {plural(len(self.messages), 'is', 'are')} still in flight."
        )

    def _is_deliverable(self, message: Message, participants: list[str]) -> bool:
        return (
            message.sender in participants
            and message.receiver in participants
            and message.receiver in self.nodes
            and (message.sender, message.receiver) not in self.blocked
        )

    def lose_all(self) -> None:
        """Lose all messages in flight."""
        for number in tuple(self.messages):
            self.do(Action("drop", text=self.name_of(number)))

    def elect(self, name: str, *, voters: Iterable[str] | None = None) -> None:
        """Make `name` time out and win the election, or raise a GroupError; with `voters`, only
        these servers receive its requests.
        """
        self.do(Action("timeout", name))
        self.deliver_all(only=None if voters is None else (name, *voters))
        if self.nodes[name].role != "leader":
            raise GroupError(f"{name} did not win its election: it is a {self.nodes[name].role}.")

    def isolate(self, name: str) -> None:
        """Cut a server off from all others."""
        self.do(Action("partition", text=name))

    def stabilize(self) -> None:
        """Restore all links, and deliver messages until all logs equal the leader's."""
        self.do(Action("heal"))
        self.deliver_all()
        # Three heartbeats: announce the commit index, find followers that lag behind, and announce
        # the new commit index.
        for _ in range(3):
            if self.leader is not None:
                self.do(Action("heartbeat", self.leader))
                self.deliver_all()

    # -- queries --------------------------------------------------------------------------

    @property
    def leader(self) -> str | None:
        """The running leader with the highest term, if any."""
        leaders = [node for node in self.nodes.values() if node.role == "leader"]
        return max(leaders, key=lambda node: node.term).id if leaders else None

    def terms(self, name: str) -> tuple[int, ...]:
        """Return the term of each entry in a server's log, as in the paper's figures."""
        return tuple(entry.term for entry in self.hosts[name].node.log.entries)

    @property
    def answers(self) -> list[str]:
        """The clients' requests, each with its answer."""
        return [
            str(operation)
            for operation in self.clientele.operations
            if operation.answered is not None
        ]


def _ignore_event(_kind: str, _actor: str, _detail: Mapping[str, Any]) -> None:
    """The default listener, which ignores everything."""


HANDLERS: dict[str, Callable[[Group, Action], bool]] = {
    kind: getattr(Group, f"_do_{kind}") for kind in (*NODE_ACTIONS, *GROUP_ACTIONS)
}
"""Kind of action → the function that carries it out."""
