"""The faults of an etcd cluster: all of Raft's, requests as etcd commands, and clients that crash
or pause.

`@kind.does` gives a kind of fault its effect on a cluster, and `kind.do` carries an effect out.
`world.people` has the clients by name; any other `node` is a member.
"""

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from k8sedu.etcd import commands
from k8sedu.etcd.api import TxnRequest, to_bytes
from k8sedu.etcd.errors import UnhealthyError
from k8sedu.etcd.etcdctl import short_form
from k8sedu.etcd.frames import readable
from k8sedu.etcd.reasons import REASONS
from k8sedu.language import Words
from k8sedu.raft import faults as raft
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.faults import orders, servers
from k8sedu.raft.faults.roles import ROLES, GroupFaults, find_holder
from k8sedu.sim import shared_faults as shared
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, format_ms, quote, split_script, strip_point
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.network_faults import schedule_end
from k8sedu.sim.outcomes import refuse
from k8sedu.sim.phrases import explain_waiting, rephrase, suggest_lines
from k8sedu.sim.vocabulary import register
from k8sedu.trace import LineRecord
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.etcd.sim.world import Cluster

CLIENT_VERBS = ("keep", "leave", "unwatch", "use")
"""Commands for clients, besides those in `k8sedu.etcd.commands`."""
UNANSWERED = ("keep ", "leave ", "unwatch", "use ", "watch ")
"""The beginnings of the commands for which a client awaits no reply."""
VERBS = (*commands.FORMS, *CLIENT_VERBS)
CLIENT = "client"
"""The name that a script uses for the client that sends its commands."""
COMMAND_PHRASES = {
    "grant [a] lease ID TTL_S": "grant ID TTL_S",
    "revoke [the] lease ID": "revoke ID",
    "attach KEY to [lease] ID": "put KEY up lease ID",
    "detach KEY": "put KEY up",
    "send KeepAlives [for] [lease] ID": "keep ID",
    "stop KeepAlives [for] [lease] ID": "leave ID",
}
"""What the lab of leases calls these commands."""
PHRASES = {
    **COMMAND_PHRASES,
    "kill [the] client NAME": "crash NAME",
    "restart [the] client NAME": "restart NAME",
}
_COMMAND_LINES = (*commands.FORMS.values(), "keep ID", "leave ID", "unwatch", "use MEMBER")
_SENDER = re.compile(r"([^\W\d][\w.-]*)\s*[:：]\s*(.*)")
"""Splits `c2: get a` into the client's name and its command."""


@servers.crash.on("server", "client").does
def crash(world: Cluster, *, node: str) -> Outcome:
    """Crash a member, which keeps its disk, or a client, which disappears silently."""
    if node not in world.people:
        member = world.members[node]
        if member.status != "stopped":
            member.write_database(now_us=world.now_us)
        return servers.crash.do(world, node=node)
    status = world.people[node].status
    if status == "stopped":
        return shared.blame_status(status, wanted="stopped")
    world.people[node].crash()
    world.record("client_crash", node)
    return Outcome()


@servers.restart.on("server", "client").does
def restart(world: Cluster, *, node: str) -> Outcome:
    """Restart a crashed member from its disk, or a client without any state."""
    if node not in world.people:
        return servers.restart.do(world, node=node)
    if world.people[node].status != "stopped":
        return shared.blame_status(world.people[node].status)
    world.record("client_restart", node)
    world.people[node].restart()
    return Outcome()


@orders.change.does
def change(world: Cluster, *, voters: tuple[str, ...], learners: tuple[str, ...] = ()) -> Outcome:
    """Change the members of the cluster, unless that endangers its majority."""
    if world.is_strict and _endangers_majority(world, voters, learners):
        command = f"change {' '.join(voters)}"
        why = UnhealthyError.message
        world.record("client_request", "", command=command, accepted=False, why=why)
        return refuse("error", message=why)
    return orders.change.do(world, voters=voters, learners=learners)


@servers.pause.on("server", "client").does
def pause(world: Cluster, *, node: str, until_us: int | None = None) -> Outcome:
    """Pause a member or a client: it keeps its memory, and messages to it wait."""
    if node not in world.people:
        return servers.pause.do(world, node=node, until_us=until_us)
    if world.people[node].status != "up":
        return shared.blame_status(world.people[node].status, wanted="paused")
    world.people[node].pause()
    world.record("client_pause", node)
    schedule_end(world, until_us, lambda: resume.do(world, node=node))
    return Outcome()


@servers.resume.on("server", "client").does
def resume(world: Cluster, *, node: str) -> Outcome:
    """Resume a paused member or client."""
    if node not in world.people:
        return servers.resume.do(world, node=node)
    if world.people[node].status != "paused":
        return shared.blame_status(world.people[node].status)
    world.record("client_resume", node)
    world.people[node].resume()
    return Outcome()


@servers.clock_drift.does
def clock_drift(world: Cluster, *, node: str, ppm: int) -> Outcome:
    """Speed up a member's clock, which also times its leases, by this many microseconds per
    second.
    """
    outcome = servers.clock_drift.do(world, node=node, ppm=ppm)
    # The pending alarm was computed for the clock's old speed.
    world.members[node].lease_alarm_us = None
    world.arm_leases(world.members[node])
    return outcome


@shared.request.on("client", "server", "key", "lease").does
def request(world: Cluster, *, data: str, node: str | None = None) -> Outcome:
    """Send a request from a client, or directly to a member, without waiting for the answer."""
    line = world.script.line
    leader = orders.current_leader(world)
    receiver = node or (leader.name if leader else "")
    line.update(targets=tuple(filter(None, (receiver, *list_subjects(data)))))
    if node not in world.people:
        return world.order(data, node)
    verb, _, role = data.partition(" ")
    if verb == "use" and role in ROLES:
        # In a command such as `use leader`, the role stands for the member that has it now.
        member = find_holder(world, role, status="up", named=())
        if not member:
            world.record("client_request", "", command=data, accepted=False, why=f"no {role}")
            return refuse(f"no_{role}", role=role)
        data = f"use {member}"
        line.update(targets=(node, member))
    world.people[node].do(data, line)
    return line.outcome


def list_subjects(command: str) -> tuple[str, ...]:
    """Return the keys, leases or member that a command names.

    >>> list_subjects("put a 1 lease 7"), list_subjects("txn if mod a = 0 then put b 1")
    (('a', 'lease 7'), ('a', 'b'))
    """
    verb, _, argument = command.partition(" ")
    if verb in ("keep", "leave"):
        return (f"lease {strip_point(argument)}",)
    if verb in CLIENT_VERBS:
        return tuple(argument.split())
    return tuple(dict.fromkeys(_find_subjects(commands.parse(command))))


def _find_subjects(request: object) -> Iterator[str]:
    if isinstance(request, TxnRequest):
        for part in (*request.compare, *request.success, *request.failure):
            yield from _find_subjects(part)
    if key := getattr(request, "key", None):
        yield readable(to_bytes(key))
    if lease := getattr(request, "lease", 0) or getattr(request, "ID", 0):
        yield f"lease {lease}"


def _endangers_majority(world: Cluster, voters: Sequence[str], learners: Sequence[str]) -> bool:
    """Return whether etcd refuses a change, because too few members are connected to the leader.

    Source: etcd 3.5, server/etcdserver/server.go (mayAddMember, mayRemoveMember).
    Left out: that they must have been connected for five seconds.
    """
    leader = orders.current_leader(world)
    if leader is None:
        return False
    members = leader.node.membership
    blocked_links = world.wire.blocked
    active = [
        name
        for name in members.voters
        if world.servers[name].status == "up"
        and not {(leader.name, name), (name, leader.name)}.intersection(blocked_links)
    ]
    size = len(members.voters)
    release = world.members[leader.name].etcd.store.release
    # To add a member, older releases need all voters, and newer ones a majority of the new size.
    # To remove an active member, the remaining active ones must be a majority of the new size.
    needed = majority(size + 1) if release.adds_with_a_member_down else size
    adds = any(name not in members.members for name in (*voters, *learners))
    removes = any(name not in voters for name in active)
    return (adds and len(active) < needed) or (removes and len(active) - 1 < majority(size - 1))


def _read_phrase(line: str) -> str:
    """Return the command for a button's words, which may begin with a capital.

    Raises:
        FaultError: the line begins like a phrase, but lacks its arguments.
    """
    command = rephrase(line, COMMAND_PHRASES)[0]
    verb, space, arguments = command.partition(" ")
    verb = verb.lower()
    # A complete phrase has been translated by now, so its words remain only if it is incomplete.
    is_phrase = verb in ("attach", "detach") or "lease" in arguments.split()
    for phrase in COMMAND_PHRASES:
        if is_phrase and phrase.startswith(f"{verb} "):
            raise FaultError(f"{line!r} is incomplete, expected {phrase!r}")
    return f"{verb}{space}{arguments}" if verb in VERBS else command


class ClusterFaults(GroupFaults):
    """The faults of a cluster. A line can also be a command, which the script's client sends.

    >>> fault = Fault.parse("at 3s put a 1", "etcd")
    >>> fault.arguments, fault.format("etcd")
    (Frozen(data='put a 1', node='client'), 'at 3000 put a 1')
    """

    def spell_out(self, text: str) -> str:
        """Return a command as a `request` to the client before its colon, or to the script's own.

        >>> FAULTS.spell_out("c2: get a")
        'request "get a" to c2'
        """
        sender_match = _SENDER.fullmatch(text)
        sender, line = sender_match.groups() if sender_match else (CLIENT, text)
        if advice := explain_waiting(line):
            raise FaultError(advice)
        command = short_form(_read_phrase(line)).strip()
        verb = command.partition(" ")[0]
        if verb in VERBS:
            return f"request {quote(command)} to {sender}"
        if not sender_match:
            self._check_colon(command)
            return command or text
        # Recognize `n1: crash`, which should be `crash n1`.
        if self.name_in(rephrase(f"{verb} {sender}", self.phrases)[0]):
            raise FaultError(f"{text!r} is a fault, expected its verb first: '{verb} {sender} …'")
        suggestion = suggest_lines(verb, (*_COMMAND_LINES, *COMMAND_PHRASES))
        raise FaultError(f"unknown command {verb!r} for {sender}, expected {suggestion}")

    def _check_colon(self, text: str) -> None:
        """Raise an error for a line such as `c2 get a`."""
        name, _, command = text.partition(" ")
        if command.partition(" ")[0] in VERBS and not self.name_in(text):
            raise FaultError(
                f"{text!r} has no colon after its client, expected '{name}: {command}'"
            )

    def name_line(self, text: str) -> str:
        """Return the name of a fault, or the verb of a command. Raft's `x=4` is neither."""
        verb = rephrase(text, COMMAND_PHRASES)[0].lower().partition(" ")[0]
        return verb if verb in VERBS else Kinds.name_line(self, text)

    def list_lines(self) -> list[str]:
        """Return the syntax of all commands and faults."""
        return [*_COMMAND_LINES, *super().list_lines()]

    def write(self, fault: Fault) -> str:
        """Format a fault as a line."""
        if fault.kind == "request" and fault.arguments["node"] == CLIENT:
            command = fault.arguments["data"]
            # Without quotes, a part of the command could be read as a comment.
            if split_script(command) == [command]:
                return f"at {format_ms(fault.at_us)} {command}"
        return super().write(fault)

    def start_record(self, fault: Fault, outcome: Outcome, *, position: int) -> LineRecord:
        """Return the record of a line. A command has the text that users write: `c2: get a`."""
        record = super().start_record(fault, outcome, position=position)
        if fault.kind != "request" or fault.arguments["node"] in (None, CLIENT):
            return record
        return record._replace(text=f"{fault.arguments['node']}: {fault.arguments['data']}")

    def find_holders(self, world: Cluster, fault: Fault) -> dict[str, str]:
        """Return each role in a fault → who has it now; `client` is the first operator."""
        holders = super().find_holders(world, fault)
        if CLIENT in self[fault.kind].names(fault):
            operators = (name for name, client in world.people.items() if client.kind == "operator")
            holders[CLIENT] = next(operators, "")
        return holders


FAULTS = ClusterFaults(
    *raft.FAULTS,
    *Kinds.of(__name__),
    phrases={**PHRASES, **raft.FAULTS.phrases},
    reasons={**raft.FAULTS.reasons, **REASONS},
    purposes=raft.FAULTS.purposes,
)

register("etcd", FAULTS)


def check_line(fault: Fault, *, clients: tuple[str, ...]) -> None:
    """Check that a request is valid for its receiver.

    Raises:
        CommandError: the request is not valid.
    """
    line = fault.arguments["data"]
    is_client = fault.arguments.get("node") in clients
    verb, _, argument = line.partition(" ")
    if is_client and verb in CLIENT_VERBS:
        if verb in ("keep", "leave") and not strip_point(argument).isdecimal():
            raise commands.CommandError(commands.wrong_form(line, f"{verb} ID", commands.NOT_WHOLE))
        return
    commands.parse(line)
    if not is_client and verb in ("get", "watch", "time_to_live"):
        raise commands.CommandError(
            Words(
                f"the command {line!r} needs a client to receive the response; only writes can be"
                " sent without one.",
                f"命令 {line!r} 需要客户端来接收响应；只有写请求可以不经客户端发送。",
            )
        )


FAULTS_BY_STEP = FAULTS.index_by_step() | {
    f"client_{name}": FAULTS[name] for name in ("crash", "restart", "pause", "resume")
}
"""Kind of step → the kind of fault that it records."""
