"""Requests to a running group: commands, leadership transfers, membership changes, snapshots."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.raft.algorithm.log import CompactedError
from k8sedu.raft.algorithm.membership import Change
from k8sedu.raft.algorithm.node import NotLeaderError
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.drivers.state_machine import Command, CommandError
from k8sedu.sim import shared_faults as shared
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import NODE, Part
from k8sedu.sim.kinds import Kind

if TYPE_CHECKING:
    from k8sedu.raft.sim.server import Server
    from k8sedu.raft.sim.world import World


BUSY = "{server} is {status}"
"""Why a server cannot accept a request."""


def current_leader(world: World) -> Server | None:
    """Return the running leader with the highest term, if any."""
    leaders = [
        server
        for server in world.servers.values()
        if server.status == "up" and server.node.role == "leader"
    ]
    return max(leaders, key=lambda server: server.node.term, default=None)


def postpone_if_writing(server: Server | None, command: Callable[[], object]) -> bool:
    """If the server is writing to its disk, postpone a command until the write is complete, and
    return True.
    """
    if server is None or server.status != "up" or server.is_free:
        return False
    server.postponed.append(command)
    return True


def _record_refusal(world: World, server: Server | None, command: str, *, node: str = "") -> None:
    """Record that no server can accept a command now."""
    reason = (
        "no leader" if server is None else BUSY.format(server=server.name, status=server.status)
    )
    world.record("client_request", node, command=command, accepted=False, why=reason)


@shared.request.does
def request(world: World, *, data: str, node: str | None = None) -> None:
    """Send a command to a server, by default the leader; no client waits for the answer."""
    server = world.servers[node] if node is not None else current_leader(world)
    if postpone_if_writing(server, lambda: request.do(world, data=data, node=node)):
        return
    if server is None or not server.is_free:
        _record_refusal(world, server, data, node=node or "")
        return
    # The node has no clock of its own, so it is told the time before each call.
    server.node.now_ticks = server.ticks_at(world.now_us)
    world.propose(
        server,
        data,
        waiting=None,
        cause="client_request",
        detail={"command": data, "accepted": True},
    )


@Kind(
    "transfer",
    (Part("to", "node", "to"),),
    Words("{n} transfers leadership", "{n} 移交领导权"),
    icon="swap",
    step="transfer_leadership",
).does
def transfer(world: World, *, to: str) -> None:
    """Ask the leader to transfer leadership to this node."""
    server = current_leader(world)
    if postpone_if_writing(server, lambda: transfer.do(world, to=to)):
        return
    if server is None or not server.is_free:
        _record_refusal(world, server, f"transfer to {to}")
        return
    server.node.now_ticks = server.ticks_at(world.now_us)
    world.carry_out(server, server.node.transfer_leadership(to), cause="", detail={})


@Kind(
    "change",
    (Part("voters", "nodes"), Part("learners", "nodes", "learners", optional=True)),
    Words("{n} proposes new members", "{n} 提议成员变更"),
    icon="person",
    step="propose_change",
).does
def change(world: World, *, voters: tuple[str, ...], learners: tuple[str, ...] = ()) -> None:
    """Change the members of the group to these voters and learners."""
    server = current_leader(world)
    retry = partial(change.do, world, voters=voters, learners=learners)
    if postpone_if_writing(server, retry):
        return
    if server is None or not server.is_free:
        _record_refusal(world, server, f"change {' '.join(voters)}")
        return
    membership_change = plan_membership_change(
        server.node.membership.members, voters, learners, server.node.membership.voters
    )
    server.node.now_ticks = server.ticks_at(world.now_us)
    try:
        ready = server.node.propose_change(membership_change)
    except NotLeaderError:
        ready = Ready()
    world.carry_out(server, ready, "propose_change", {"change": str(membership_change)})


def plan_membership_change(
    members: tuple[str, ...],
    voters: tuple[str, ...],
    learners: tuple[str, ...],
    old_voters: tuple[str, ...],
) -> Change:
    """Return the operations that change the current members to the desired voters and learners.

    >>> str(plan_membership_change(("n1", "n2", "n3"), ("n1", "n2", "n4"), (), ("n1", "n2", "n3")))
    'add n4, remove n3'
    """
    operations = [("add", name) for name in voters if name not in old_voters]
    operations += [
        ("learner", name) for name in learners if name not in members or name in old_voters
    ]
    operations += [
        ("remove", name) for name in members if name not in voters and name not in learners
    ]
    return Change(tuple(operations))


@Kind("snapshot", (NODE,)).does
def snapshot(world: World, *, node: str) -> None:
    """Write a snapshot on the node, and drop the log before it."""
    server = world.servers[node]
    if server.is_free and server.node.last_applied > server.node.log.snapshot_index:
        try:
            snapshot = server.compact()
        except CompactedError:
            return
        world.touch(server)
        world.record("snapshot", node, index=snapshot.index, term=snapshot.term)


def check_command(fault: Fault) -> None:
    """Check that a request is a valid command of the state machine.

    Raises:
        CommandError: the request is not a valid command.
    """
    if fault.kind == "request":
        command = Command.parse(fault.arguments.data)
        if command.is_read:
            raise CommandError(
                f"the request {fault.arguments.data!r} is not a write; only clients can read."
            )
