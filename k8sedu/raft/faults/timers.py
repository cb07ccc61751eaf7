"""Faults that set election timers.

Only these faults change the state inside a server. With them, a lecturer chooses which server
starts an election.
"""

from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.raft.faults.orders import find_hindrance
from k8sedu.sim.grammar import NODE, Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import no_effect
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.sim.server import Server
    from k8sedu.raft.sim.world import World


@(
    Kind("timeout", (NODE,), step="election_timeout", acts_on=("server",))
    .offer(Words("time out now", "立刻超时（timeout）"), "follower")
    .does
)
def timeout(world: World, *, node: str) -> Outcome:
    """Make the node's election timer expire now."""
    server = world.servers[node]
    if hindrance := find_hindrance(server):
        return hindrance
    outcome = _judge_timer(server)
    server.node.now_ticks = server.ticks_at(world.now_us)
    world.carry_out(server, server.node.campaign(), "", {})
    return outcome


@Kind(
    "set_timer",
    (NODE, Part("in_us", "time", "in")),
    Words("{n}’s timer is set", "设置 {n} 的定时器"),
    explanation=Words(
        "**{n}’s election timer is set by hand** to {in_ms:g} ms.",
        "**手动设置 {n} 的选举定时器：**{in_ms:g} 毫秒。",
    ),
    acts_on=("server",),
).does
def set_timer(world: World, *, node: str, in_us: int) -> Outcome:
    """Set the node's election timer to expire after this time."""
    _set_election_timer(world, world.servers[node], in_us)
    world.record("set_timer", node, in_us=in_us)
    return _judge_timer(world.servers[node])


@Kind(
    "set_timeout",
    (NODE, Part("min_us", "time", "from"), Part("max_us", "time", "to")),
    Words("{n}’s election timeout is set", "设置 {n} 的选举超时"),
    explanation=Words(
        "**{n} has its own election timeout:** from now on, {min_ms:g} to {max_ms:g} ms.",
        "**{n} 有自己的选举超时：**从现在起为 {min_ms:g} 到 {max_ms:g} 毫秒。",
    ),
    acts_on=("server",),
).does
def set_timeout(world: World, *, node: str, min_us: int, max_us: int) -> None:
    """Give the node its own election timeout, chosen at random between these times."""
    server = world.servers[node]
    shortest = max(min_us // server.tick_us, 1)
    server.config = server.config._replace(
        election_ticks_min=shortest, election_ticks_max=max(max_us // server.tick_us, shortest)
    )
    server.node.now_ticks = server.ticks_at(world.now_us)
    server.node.configure(server.config)
    _restart_timer(world, server)
    world.record("set_timeout", node, min_us=min_us, max_us=max_us)


@Kind(
    "set_priority",
    (NODE, Part("priority", "number", "to")),
    Words("{n}’s priority is set", "设置 {n} 的优先级"),
    explanation=Words(
        "**{n} has priority {priority}:** it votes for a candidate of lower priority only if the"
        " candidate’s log is longer.",
        "**{n} 的优先级是 {priority}：**优先级较低的候选人只有日志更长，才能得到它的票。",
    ),
    acts_on=("server",),
).does
def set_priority(world: World, *, node: str, priority: int) -> Outcome:
    """Set the node's priority: it refuses candidates of lower priority with an equal log (TiKV)."""
    server = world.servers[node]
    outcome = no_effect("unchanged") if server.priority == priority else Outcome()
    server.priority = server.node.priority = priority
    world.record("set_priority", node, priority=priority)
    return outcome


@Kind(
    "align_timers",
    (),
    Words("timers aligned", "对齐定时器"),
    explanation=Words(
        "**All election timers are aligned:** each is set to the shortest timeout. A heartbeat"
        " resets a timer.",
        "**对齐所有选举定时器：**每个都设为最短的超时。心跳会重置定时器。",
    ),
    acts_on=("group",),
).does
def align_timers(world: World) -> Outcome:
    """Set all election timers to expire together, so that the vote is split."""
    servers = _list_servers_by_deadline(world)
    for server in servers:
        _set_election_timer(world, server, server.config.election_ticks_min * server.tick_us)
    world.script.line.update(targets=tuple(server.name for server in servers))
    world.record("align_timers", "")
    return Outcome() if servers else no_effect("no_timers")


@Kind(
    "spread_timers",
    (),
    Words("timers spread", "错开定时器"),
    explanation=Words(
        "**The election timers are spread out:** each is set to a different time. A heartbeat"
        " resets a timer.",
        "**拉开选举定时器：**每个都设为不同的时间。心跳会重置定时器。",
    ),
    acts_on=("group",),
).does
def spread_timers(world: World) -> Outcome:
    """Set the election timers far apart, so that no vote is split."""
    servers = _list_servers_by_deadline(world)
    for position, server in enumerate(servers):
        config = server.config
        spread = max(
            config.election_ticks_max - config.election_ticks_min, config.election_ticks_min
        )
        ticks = config.election_ticks_min + spread * position // max(len(servers) - 1, 1)
        _set_election_timer(world, server, ticks * server.tick_us)
    world.script.line.update(targets=tuple(server.name for server in servers))
    world.record("spread_timers", "")
    return Outcome() if servers else no_effect("no_timers")


def _judge_timer(server: Server) -> Outcome:
    """Return the outcome of a line that sets a server's election timer, or lets it expire."""
    if server.status == "stopped":
        return no_effect("crashed")
    if server.node.role == "leader":
        return no_effect("already_leader")
    return Outcome() if server.node.is_voter else no_effect("no_vote")


def _list_servers_by_deadline(world: World) -> list[Server]:
    """Return the running servers with an election timer, in order of expiry."""
    running = [
        server
        for server in world.servers.values()
        if server.status == "up" and server.node.role != "leader"
    ]
    return sorted(running, key=lambda server: server.true_us(server.node.deadline_ticks))


def _restart_timer(world: World, server: Server) -> None:
    if server.status != "stopped" and server.node.role != "leader":
        server.node.restart_election_timer()
        world.touch(server)
        if server.is_free:
            world.arm(server)


def _set_election_timer(world: World, server: Server, in_us: int) -> None:
    node = server.node
    if server.status == "stopped":
        return
    node.now_ticks = server.ticks_at(world.now_us)
    node.timeout_ticks = max(in_us // server.tick_us, 1)
    node.deadline_ticks = node.now_ticks + node.timeout_ticks
    world.touch(server)
    if server.is_free:
        world.arm(server)
