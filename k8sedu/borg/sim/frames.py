"""What Borg adds to the frames of a schedule: replicas, link shards, running tasks of the borglets,
and the scheduler's cached copy.

`k8sedu.borg.frames.BorgParts` declares the fields.
"""

from k8sedu.borg.sim.machines import Machines
from k8sedu.borg.sim.masters import Masters
from k8sedu.borg.sim.polls import Polls
from k8sedu.borg.sim.scheduling import SchedulerProcess
from k8sedu.trace import Frozen


def freeze_borg_parts(
    masters: Masters, polls: Polls, machines: Machines, scheduler_process: SchedulerProcess
) -> Frozen:
    """Return the state of all components that are specific to Borg."""
    replicas = {name: _freeze_replica(masters, name) for name in masters.names}
    shards = {
        name: polls.counts.get(name, Frozen()).evolve(parts=shard.machines)
        for name, shard in polls.shards.items()
    }
    borglets = {name: _freeze_borglet(machines, polls, name) for name in machines.borglets}
    scheduler = Frozen(
        behind=scheduler_process.behind,
        scorer=str(scheduler_process.scorer),
        works=scheduler_process.works,
        has_copy=scheduler_process.copy is not None,
    )
    return Frozen(
        replicas=Frozen(replicas),
        ready=masters.ready or "",
        sides=masters.sides,
        shards=Frozen(shards),
        borglets=Frozen(borglets),
        scheduler=scheduler,
    )


def _freeze_replica(masters: Masters, name: str) -> Frozen:
    member = masters.group.members[name]
    node = member.node
    if not member.is_up:
        role = "down"
    elif node.role == "pre_candidate":
        role = "candidate"
    else:
        role = node.role
    return Frozen(
        role=role,
        term=node.term,
        log=node.last_index,
        commit=node.commit_index,
        snapshot=member.storage.snapshot.index,
        is_rebuilding=name in masters.leading and masters.ready != name,
    )


def _freeze_borglet(machines: Machines, polls: Polls, name: str) -> Frozen:
    running = machines.borglets[name].running
    missed_polls = polls.watch.counts.get(name, 0)
    return Frozen(
        tasks=running,
        answers=machines.answers(name),
        works=machines.working[name],
        missed=missed_polls,
        loads=machines.freeze_loads(name),
        killed=machines.borglets[name].killed_tasks,
        killed_needs=machines.freeze_killed_needs(name),
    )
