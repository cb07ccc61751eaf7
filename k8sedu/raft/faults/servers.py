"""Servers that crash or pause, or have a slow disk or a drifting clock.

These faults change the machine around a server, never the state of the server itself.
"""

from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.raft.algorithm.membership import Membership
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.ready import HardState
from k8sedu.sim import shared_faults as shared
from k8sedu.sim.grammar import NODE, UNTIL, Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.network_faults import schedule_end
from k8sedu.sim.outcomes import no_effect
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.safety.invariants import Violation
    from k8sedu.raft.sim.server import Server
    from k8sedu.raft.sim.world import World


@shared.crash.on("server").offer(Words("crash", "使其崩溃（crash）"), "running", "paused").does
def crash(world: World, *, node: str) -> Outcome:
    """Crash a server: it loses its memory and keeps its disk; messages to it are lost."""
    server = world.servers[node]
    if server.status == "stopped":
        return no_effect("already_down")
    if world.checker is not None:
        world.checker.record_crash(node)
    for line, _ in server.postponed:
        line.settle(no_effect("crashed", n=node))
    server.crash()
    lost_writes = server.storage.lose_writes()
    world.touch(server)
    world.record("crash", node)
    if lost_writes:
        world.record("writes_lost", node, writes=lost_writes, **server.storage.ends())
    return Outcome()


@shared.restart.on("server").offer(Words("restart", "重启（restart）"), "stopped").does
def restart(world: World, *, node: str) -> Outcome:
    """Restart a crashed server from its disk."""
    server = world.servers[node]
    if server.status != "stopped":
        return shared.blame_status(server.status)
    world.report_violation(server, _boot_server(world, server))
    return Outcome()


def _boot_server(world: World, server: Server) -> Violation | None:
    """Start a stopped server, and return the invariant that its disk violates, if any."""
    server.boot(now_us=world.now_us)
    world.touch(server)
    world.arm(server)
    world.record("restart", server.name)
    return None if world.checker is None else world.checker.observe_restart(server.node)


@shared.pause.on("server").offer(Words("pause", "暂停（pause）"), "running").does
def pause(world: World, *, node: str, until_us: int | None = None) -> Outcome:
    """Pause a server: it keeps its memory, and messages to it wait."""
    server = world.servers[node]
    if server.status != "up":
        return shared.blame_status(server.status, wanted="paused")
    start_us = world.now_us
    server.status = "paused"
    server.paused_us = start_us
    world.touch(server)
    world.record("pause", node)

    def end_this_pause() -> None:
        # The server may have been resumed and paused again in the meantime.
        if server.paused_us == start_us:
            resume.do(world, node=node)

    schedule_end(world, until_us, end_this_pause)
    return Outcome()


@shared.resume.on("server").offer(Words("resume", "恢复运行（resume）"), "paused").does
def resume(world: World, *, node: str) -> Outcome:
    """Resume a paused server."""
    server = world.servers[node]
    if server.status != "paused":
        return shared.blame_status(server.status)
    server.status = "up"
    world.touch(server)
    world.record("resume", node)
    world.wake_up(server)
    return Outcome()


@Kind(
    "slow_disk",
    (NODE, Part("write_us", "time", "takes"), UNTIL),
    Words("{n}’s disk slows down", "{n} 的磁盘变慢"),
    icon="disk",
    explanation=Words(
        "**{n}’s disk now takes {write_ms:g} ms for each write.** A server does nothing else during"
        " a write.",
        "**{n} 的磁盘现在每次写入需要 {write_ms:g} 毫秒。**写盘期间，服务器不做别的事。",
    ),
    acts_on=("server",),
).does
def slow_disk(world: World, *, node: str, write_us: int, until_us: int | None = None) -> Outcome:
    """Slow down the node's disk; the server does nothing else until a write is complete."""
    server = world.servers[node]
    is_same = server.write_range_us == (write_us, write_us)
    # The index of this step identifies the slowdown, so that overlapping ones end separately.
    cause = len(world.recorder)
    server.change_disk(cause, write_us)
    world.record("slow_disk", node, write_us=write_us)
    schedule_end(world, until_us, lambda: server.change_disk(cause, None))
    if is_same and not world.script.outlasts_earlier_line():
        return no_effect("unchanged")
    return Outcome()


@Kind(
    "unsafe_disk",
    (NODE, Part("writes", "number", "loses"), UNTIL),
    Words("{n}’s disk confirms too early", "{n} 的磁盘过早确认"),
    icon="disk",
    explanation=Words(
        "**{n}’s disk confirms writes before they are stored.** A crash loses the last writes,"
        " at most {writes}.",
        "**{n} 的磁盘还没存好就确认写入。**崩溃时，至多丢失最后 {writes} 次写入。",
    ),
    opposite="unsafe_disk {node} loses 0",
    acts_on=("server",),
).does
def unsafe_disk(world: World, *, node: str, writes: int) -> Outcome:
    """Let the node's disk confirm writes before they are stored, so that each crash loses that
    number of its last writes; 0 makes the disk safe again.
    """
    storage = world.servers[node].storage
    stays_safe = storage.confirmed is None and not writes
    storage.confirm_early(writes)
    world.record("unsafe_disk", node, writes=writes)
    return no_effect("unchanged") if stays_safe else Outcome()


@Kind(
    "force_new_cluster",
    (NODE,),
    Words("{n} forms a new group", "{n} 自成一个新集群"),
    icon="restart",
    explanation=Words(
        "**{n} restarts as a single-server group:** it forgets all other members, and keeps"
        " only what it knew to be committed.",
        "**{n} 重新启动，自成一个新集群：**忘掉其他所有成员，只保留自己已知提交的条目。",
    ),
    acts_on=("server",),
).does
def force_new_cluster(world: World, *, node: str) -> None:
    """Restart a server as a group of one, with its own data: the last resort after a permanent loss
    of the majority (`etcd --force-new-cluster`).
    """
    crash.do(world, node=node)
    server = world.servers[node]
    storage = server.storage
    commit_index = server.node.commit_index
    del storage.entries[commit_index - storage.snapshot.index :]
    members = Membership.replay(storage.snapshot, storage.entries).members
    changes = [f"remove {name}" for name in members if name != node]
    changes.append(f"add {node}")  # changes nothing: all changes but the last count as committed
    term = storage.hard_state.term + 1  # so that no other log has entries like these
    storage.hard_state = HardState(term)
    for index, change in enumerate(changes, start=commit_index + 1):
        storage.entries.append(Entry(term, index, "change", change))
    violation = _boot_server(world, server)
    world.record("force_new_cluster", node)
    world.report_violation(server, violation)


@Kind(
    "clock_drift",
    (NODE, Part("ppm", "ppm"), UNTIL),
    Words("{n}’s clock drifts", "{n} 的时钟漂移"),
    icon="bolt",
    opposite="clock_drift {node} 0",
    acts_on=("server",),
).does
def clock_drift(world: World, *, node: str, ppm: int) -> Outcome:
    """Speed up the node's clock by this many microseconds per second; a negative number slows it
    down. The range is -999999 to 999999.
    """
    server = world.servers[node]
    old_rate_ppm = server.rate_ppm
    server.drift(ppm=ppm, now_us=world.now_us)
    server.wake_at_us = None
    world.touch(server)
    world.record("clock_drift", node, ppm=ppm)
    if server.is_free:
        world.arm(server)
    return no_effect("unchanged") if server.rate_ppm == old_rate_ppm else Outcome()
