"""The lines of a Borg script, each with its effect on the cell.

To add a line, declare it here. If its effect records no step, the run gets one of that name.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.borg import job_lines
from k8sedu.borg.master.borgmaster import MASTER, MASTERS, REPLICAS, SCHEDULER
from k8sedu.language import Words
from k8sedu.sim import network_faults, shared_faults
from k8sedu.sim.cluster_lines import KindsWithoutControllers
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import UNTIL, FaultError, Part
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.outcomes import no_effect, refuse
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.vocabulary import register
from k8sedu.trace import Frozen
from k8sedu.trace.script import DONE, Outcome
from k8sedu.workload.line_reasons import MACHINE_REASONS

if TYPE_CHECKING:
    from k8sedu.borg.sim.world import World

MACHINE_UP = "machine-up"
MACHINE_CUT = "machine-cut"
MACHINE_DOWN = "machine-down"
REPLICA_UP = "replica-up"
REPLICA_DOWN = "replica-down"
PENDING = "pending"
RUNNING = "running"
"""The states of the things that have a menu in a lab."""

JOB = Part("job", "text")
PHRASES = {
    **shared_faults.MACHINE_PHRASES,
    "isolate NAME": "pause NAME",
    "reconnect NAME": "resume NAME",
}
PURPOSES = {
    Purpose.CRASH: ("crash NAME",),
    Purpose.RESTART: ("restart NAME",),
    Purpose.CUT_OFF: ("isolate NAME",),
    Purpose.RECONNECT: ("reconnect NAME",),
    Purpose.ADD_WORK: ("submit JOB [FIELD=VALUE …]",),
    Purpose.REMOVE_WORK: ("cancel JOB",),
    Purpose.USE_MEMORY: ("usage JOB memory=AMOUNT",),
}
REASONS = {
    **MACHINE_REASONS,
    "no_master": Words("no replica is the master", "当前没有主控"),
    "not_committed": Words("the replicas have not stored it yet", "副本还没有保存它"),
    "over_quota": Words("the job exceeds its user's quota", "作业超出了用户的配额"),
    "not_submitted": Words("the job {job} has not been accepted", "作业 {job} 还没有被接纳"),
    "has_ended": Words("{job} has no tasks left", "{job} 已经没有任务了"),
    "no_reclamation": Words("reclamation is off", "资源回收没有开启"),
    "no_crashed_master": Words(
        "no “crash master” has stopped a replica", "没有副本因“crash master”而停止"
    ),
    "all_down": Words("all replicas are already down", "所有副本都已宕机"),
    "all_running": Words("all replicas are already running", "所有副本本来就在运行"),
    "not_cut": Words("the replicas are not partitioned", "副本之间没有网络分区"),
    "machine_is_cut_off": Words(
        "it only ends a partition of the replicas; for {machine}, use “reconnect {machine}”",
        "它只结束副本之间的网络分区；要恢复 {machine}，请用“reconnect {machine}”",
    ),
    "no_links": Words("all replicas are on the same side", "所有副本都在同一侧"),
    "not_a_replica": Words(
        "a partition needs the names of replicas, such as b1", "网络分区需要副本的名字，例如 b1"
    ),
}


@(
    shared_faults.crash.on("machine", "replica", "scheduler")
    .offer(Words("crash", "使其崩溃（crash）"), MACHINE_UP, MACHINE_CUT, REPLICA_UP)
    .does
)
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


@(
    shared_faults.restart.on("machine", "replica", "scheduler")
    .offer(Words("restart", "重启（restart）"), MACHINE_DOWN, REPLICA_DOWN)
    .does
)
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


@(
    shared_faults.resume.on("machine")
    .offer(Words("reconnect", "重新连接（reconnect）"), MACHINE_CUT)
    .does
)
def resume(world: World, *, node: str) -> Outcome | None:
    """Reconnect a machine."""
    if world.machines.set_reachable(node, on=True):
        return None
    return no_effect("not_cut_off" if world.machines.working[node] else "crashed")


@(
    replace(shared_faults.pause, undo=resume)
    .on("machine")
    .offer(Words("isolate", "隔离（isolate）"), MACHINE_UP)
    .does
)
def pause(world: World, *, node: str) -> Outcome | None:
    """Cut a machine off from the master. Its tasks keep running."""
    return None if world.machines.set_reachable(node, on=False) else no_effect("already_cut_off")


@network_faults.heal.on("network").does
def heal(world: World) -> Outcome | None:
    """Restore all links between the replicas. A machine that is cut off needs `resume`."""
    was_split = len(world.masters.sides) > 1
    world.masters.heal()
    if was_split:
        return None
    for machine, is_reachable in world.machines.reachable.items():
        if not is_reachable:
            return no_effect("machine_is_cut_off", machine=machine)
    return no_effect("not_cut")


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


@Kind(
    "submit",
    (JOB, Part("settings", "words", optional=True)),
    Words("a client sends job {job}", "客户端发送作业 {job}"),
    explanation=Words("**A client sends job {job}.**", "**客户端发送作业 {job}。**"),
    acts_on=("job",),
    syntax=job_lines.SUBMIT,
).does
def submit(world: World, *, job: str, settings: str) -> Outcome:
    """Submit a job, as in `submit report tasks=3 cpu=2 memory=4Gi priority=110 duration=10s`. It
    can also have `usage=40%`, `user=ann` and `needs=ssd:yes`. By default, it has one batch task
    that uses a whole core and never ends.
    """
    world.script.line.update(targets=(job,))
    world.jobs[job] = job_lines.read_job(job, settings, at_us=world.now_us)
    return world.users.submit_job(world.jobs[job], world.script.line)


@Kind(
    "usage",
    (JOB, Part("amount", "words"), UNTIL),
    Words("usage of {job}: {amount}", "{job} 的用量：{amount}"),
    menus={
        RUNNING: Words("switch between normal and peak usage", "在平时用量和峰值之间切换（usage）")
    },
    opposite="usage {job} normal",
    acts_on=("job",),
    syntax=job_lines.USAGE,
).does
def usage(world: World, *, job: str, amount: str) -> Outcome | None:
    """Change what each task of a job uses: a share of its limit, as in `usage web 100%`, or
    amounts, as in `usage web cpu=5 memory=2Gi`. A full machine throttles or kills tasks.
    """
    world.script.line.update(targets=(job,))
    jobs = world.find_jobs(job)
    # The first usage of a run also makes overcommitted machines throttle and kill other tasks.
    affects_others = world.settings.reclamation and not world.machines.has_pressure
    changed_jobs = [member for member in jobs if world.users.change_usage(member, amount)]
    if not changed_jobs:
        return no_effect("unchanged" if jobs else "not_submitted")
    needs = Frozen(world.users.find_usage(jobs[0]).named)
    world.note("usage", job, {"job": job, "usage": needs, "limit": Frozen(jobs[0].request.named)})
    for machine in world.machines.borglets:
        world.machines.share_resources(machine)
    if not affects_others and all(map(world.has_job_ended, jobs)):
        return no_effect("has_ended")
    return None


@Kind(
    "cancel",
    (JOB,),
    Words("a client asks to cancel {job}", "客户端请求取消 {job}"),
    explanation=Words("**A client asks to cancel {job}.**", "**客户端请求取消 {job}。**"),
    menus=dict.fromkeys((PENDING, RUNNING), Words("cancel its job", "取消它的作业（cancel）")),
    acts_on=("job",),
).does
def cancel(world: World, *, job: str) -> Outcome:
    """End all running and pending tasks of a job."""
    world.script.line.update(targets=(job,))
    return world.users.cancel_jobs(world.find_jobs(job), world.script.line)


@Kind(
    "margin",
    (Part("percent", "number"),),
    Words("safety margin: {percent}%", "安全余量：{percent}%"),
    explanation=Words(
        "**The safety margin is now {percent}%.** A reservation aims at the usage plus this"
        " margin, up to the task's limit.",
        "**安全余量改为 {percent}%。** 预留量的目标是用量加上这个余量，但不超过任务的上限。",
    ),
    acts_on=("cell",),
    syntax=job_lines.MARGIN,
).does
def margin(world: World, *, percent: int) -> Outcome | None:
    """Set how much more than its usage a task reserves. A smaller margin reclaims more."""
    if not world.settings.reclamation:
        return no_effect("no_reclamation")
    if percent == world.estimates.how.margin_percent:
        return no_effect("unchanged")
    world.estimates.how = world.estimates.how._replace(margin_percent=percent)
    return None


@Kind(
    "scorer",
    (Part("scorer", "text"),),
    Words("the scorer is set to {scorer}", "打分规则设为 {scorer}"),
    explanation=Words(
        "**The scorer is set to {scorer}.** A scorer moves no running task.",
        "**打分规则设为 {scorer}。** 打分规则不会移动运行中的任务。",
    ),
    acts_on=("cell",),
).does
def scorer(world: World, *, scorer: str) -> None:
    """Score machines with `epvm`, `best_fit` or `hybrid` from now on. After `scorer=pack`, the name
    `pack()` returns to your function.
    """
    world.switch_scorer(world.settings.name_scorers()[scorer])


class BorgKinds(KindsWithoutControllers):
    """The lines of Borg."""

    def split_until(self, fault: Fault) -> list[Fault]:
        """Return a line and its end. The syntax of `usage` cannot check their order itself."""
        until_us = fault.arguments.get("until_us")
        if until_us is not None and until_us <= fault.at_us:
            raise FaultError(
                f"{self.write(fault)!r} ends before it begins; choose a later time for 'until'"
            )
        return super().split_until(fault)


FAULTS = BorgKinds(
    *Kinds.of(__name__), fallback="raft", phrases=PHRASES, reasons=REASONS, purposes=PURPOSES
)

register("borg", FAULTS)
