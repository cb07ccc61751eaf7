"""Requests to a running group: commands, leadership transfers, membership changes, snapshots."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.raft.algorithm.log import CompactedError
from k8sedu.raft.algorithm.membership import Change
from k8sedu.raft.algorithm.node import NotLeaderError
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.drivers.state_machine import Command, CommandError
from k8sedu.raft.faults.endings import await_commit, await_transfer
from k8sedu.sim import shared_faults as shared
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import NODE, Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.trace.script import Outcome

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


def find_hindrance(server: Server) -> Outcome | None:
    """Return the outcome of a line that finds its server down, paused or writing."""
    if server.status != "up":
        return shared.blame_status(server.status)
    return None if server.is_free else no_effect("writing")


def turn_away(
    world: World, server: Server | None, command: str, retry: Callable[[], object], node: str = ""
) -> Outcome:
    """Handle a command whose server is missing or not free. If the server is only writing to its
    disk, it calls `retry` afterward. Otherwise, the command is refused.
    """
    if server is None:
        world.record("client_request", node, command=command, accepted=False, why="no leader")
        return refuse("no_leader")
    if server.status == "up":
        server.postponed.append((world.script.line, retry))
        return waiting("writing", n=server.name)
    why = BUSY.format(server=server.name, status=server.status)
    world.record("client_request", node, command=command, accepted=False, why=why)
    return refuse(shared.blame_status(server.status).reason, n=server.name)


def _refuse_proposal(server: Server) -> Outcome:
    """Return why a free server has not appended an entry."""
    if server.node.role != "leader":
        return refuse("not_leader", n=server.name)
    return refuse("transferring" if server.node.is_voter else "no_vote", n=server.name)


@(
    shared.request.on("server", "key")
    .offer(Words("send a request", "发送请求（request）"), "follower", "leader")
    .does
)
def request(world: World, *, data: str, node: str | None = None) -> Outcome:
    """Send a command to a server, by default the leader; no client waits for the answer."""
    server = world.servers[node] if node is not None else current_leader(world)
    key = Command.parse(data).key
    world.script.line.update(targets=(server.name, key) if server else (key,))
    if server is None or not server.is_free:
        retry = partial(request.do, world, data=data, node=node)
        return turn_away(world, server, data, retry, node or "")
    # The node has no clock of its own, so it is told the time before each call.
    server.node.now_ticks = server.ticks_at(world.now_us)
    index = server.node.last_index + 1
    detail = {"command": data, "accepted": True}
    world.propose(server, data, waiting=None, cause="client_request", detail=detail)
    if server.node.last_index < index:
        return _refuse_proposal(server)
    return await_commit(world, server, index)


@(
    Kind(
        "transfer",
        (Part("to", "node", "to"),),
        Words("{n} transfers leadership", "{n} 移交领导权"),
        icon="swap",
        step="transfer_leadership",
        acts_on=("server",),
    )
    .offer(Words("transfer leadership here", "把领导权移交给它（transfer）"), "follower")
    .does
)
def transfer(world: World, *, to: str) -> Outcome:
    """Ask the leader to transfer leadership to this node."""
    server = current_leader(world)
    if server is None or not server.is_free:
        return turn_away(world, server, f"transfer to {to}", partial(transfer.do, world, to=to))
    server.node.now_ticks = server.ticks_at(world.now_us)
    ready = server.node.transfer_leadership(to)
    world.carry_out(server, ready, cause="", detail={})
    if to == server.name:
        # With etcd's rules, such a line cancels a pending transfer.
        return Outcome() if ready.events else no_effect("already_leader")
    if ready.events:
        return await_transfer(world, server, to)
    return no_effect("taking_over" if server.node.transferee == to else "no_vote")


@Kind(
    "change",
    (Part("voters", "nodes"), Part("learners", "nodes", "learners", optional=True)),
    Words("{n} proposes a membership change", "{n} 提议成员变更"),
    icon="person",
    step="propose_change",
    acts_on=("group",),
).does
def change(world: World, *, voters: tuple[str, ...], learners: tuple[str, ...] = ()) -> Outcome:
    """Change the members of the group to these voters and learners."""
    server = current_leader(world)
    if server is None or not server.is_free:
        retry = partial(change.do, world, voters=voters, learners=learners)
        return turn_away(world, server, f"change {' '.join(voters)}", retry)
    membership_change = plan_membership_change(
        server.node.membership.members, voters, learners, server.node.membership.voters
    )
    server.node.now_ticks = server.ticks_at(world.now_us)
    index = server.node.last_index + 1
    try:
        ready = server.node.propose_change(membership_change)
    except NotLeaderError:
        ready = Ready()
    world.carry_out(server, ready, "propose_change", {"change": str(membership_change)})
    if server.node.last_index < index:
        return _refuse_proposal(server)
    for event in ready.events:
        if event.kind == "refuse_change":
            return refuse("error", message=event.detail["why"])
    return await_commit(world, server, index)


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


@(
    Kind("snapshot", (NODE,), acts_on=("server",))
    .offer(Words("take a snapshot", "做快照（snapshot）"), "member")
    .does
)
def snapshot(world: World, *, node: str) -> Outcome:
    """Write a snapshot on the node, and drop the log before it."""
    server = world.servers[node]
    if hindrance := find_hindrance(server):
        return hindrance
    if server.node.last_applied <= server.node.log.snapshot_index:
        return no_effect("nothing_applied")
    try:
        snapshot = server.compact()
    except CompactedError:
        return no_effect("nothing_applied")
    world.touch(server)
    world.record("snapshot", node, index=snapshot.index, term=snapshot.term)
    return Outcome()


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
