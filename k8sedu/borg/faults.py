"""The lines of a Borg script, each with its effect on the cell.

To add a line, declare it here. If its effect records no step, the run gets one of that name.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.borg.master.borgmaster import MASTER, MASTERS, REPLICAS, SCHEDULER
from k8sedu.language import Words
from k8sedu.sim import network_faults, shared_faults
from k8sedu.sim.cluster_lines import KindsWithoutControllers
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import no_effect, refuse
from k8sedu.sim.vocabulary import register
from k8sedu.trace import Frozen
from k8sedu.trace.script import DONE, Outcome
from k8sedu.workload.line_reasons import MACHINE_REASONS

if TYPE_CHECKING:
    from k8sedu.borg.sim.world import World

REASONS = {
    **MACHINE_REASONS,
    "no_master": Words("no replica is the master", "当前没有主控"),
    "no_crashed_master": Words(
        "no “crash master” has stopped a replica", "没有副本因“crash master”而停止"
    ),
    "all_down": Words("all replicas are already down", "所有副本都已宕机"),
    "all_running": Words("all replicas are already running", "所有副本本来就在运行"),
    "no_links": Words("all replicas are on the same side", "所有副本都在同一侧"),
    "not_a_replica": Words(
        "a partition needs the names of replicas, such as b1", "网络分区需要副本的名字，例如 b1"
    ),
}


@shared_faults.crash.on("machine", "replica", "scheduler").does
def crash(world: World, *, node: str) -> Outcome | None:
    """Stop a machine with its tasks, a replica, the `master`, all `masters` or the `scheduler`."""
    if node == MASTERS:
        world.script.line.update(targets=REPLICAS)
        stopped = [name for name in REPLICAS if world.masters.crash(name)]
        return None if stopped else no_effect("all_down")
    if node == MASTER:
        master = world.masters.ready or next(iter(world.masters.leading), None)
        if master is None:
            return refuse("no_master")
        world.crashed_master = master
        node = _record_target(world, master)
    if node == SCHEDULER:
        has_stopped = world.switch_scheduler(on=False)
    elif node in REPLICAS:
        has_stopped = world.masters.crash(node)
    else:
        has_stopped = world.machines.crash(node)
    return None if has_stopped else no_effect("already_down")


@shared_faults.restart.on("machine", "replica", "scheduler").does
def restart(world: World, *, node: str) -> Outcome | None:
    """Start what has crashed. `master` is the replica that `crash master` stopped last."""
    if node == MASTERS:
        world.script.line.update(targets=REPLICAS)
        started = [name for name in REPLICAS if world.masters.restart(name)]
        return None if started else no_effect("all_running")
    if node == MASTER:
        if world.crashed_master is None:
            return no_effect("no_crashed_master")
        node = _record_target(world, world.crashed_master)
    if node == SCHEDULER:
        has_started = world.switch_scheduler(on=True)
    elif node in REPLICAS:
        has_started = world.masters.restart(node)
    else:
        has_started = world.machines.restart(node)
        if not has_started and not world.machines.reachable[node]:
            return no_effect("only_cut_off")
    return None if has_started else no_effect("already_running")


def _record_target(world: World, replica: str) -> str:
    world.script.line.update(targets=(replica,), arguments=Frozen(node=replica))
    return replica


@shared_faults.resume.on("machine").does
def resume(world: World, *, node: str) -> Outcome | None:
    """Reconnect a machine."""
    if world.machines.set_reachable(node, on=True):
        return None
    return no_effect("not_cut_off" if world.machines.working[node] else "crashed")


@replace(shared_faults.pause, undo=resume).on("machine").does
def pause(world: World, *, node: str) -> Outcome | None:
    """Cut a machine off from the master. Its tasks keep running."""
    return None if world.machines.set_reachable(node, on=False) else no_effect("already_cut_off")


@network_faults.heal.on("network").does
def heal(world: World) -> Outcome | None:
    """Restore all links between the replicas."""
    was_split = len(world.masters.sides) > 1
    world.masters.heal()
    return None if was_split else no_effect("not_cut")


@replace(network_faults.partition, undo=heal).on("replica", "network").does
def partition(world: World, *, groups: tuple[tuple[str, ...], ...]) -> Outcome | None:
    """Split the replicas into groups, in place of any earlier partition. The remaining replicas
    form a group of their own.
    """
    old_sides = world.masters.sides
    world.masters.partition(groups)
    is_split = len(world.masters.sides) > 1
    if world.masters.sides != old_sides:
        return None if is_split else Outcome(DONE, "no_links")
    if is_split:
        return no_effect("already_cut")
    return no_effect("no_links" if groups[0][0] in REPLICAS else "not_a_replica")


FAULTS = KindsWithoutControllers(
    *Kinds.of(__name__), fallback="raft", phrases=shared_faults.MACHINE_PHRASES, reasons=REASONS
)

register("borg", FAULTS)
