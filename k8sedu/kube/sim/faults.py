"""All faults that can happen in a cluster. Each fault is one value, which contains its line in a
scenario, its effect on the running cluster, its recovery, its texts in both languages and its icon.

    at 30s crash node-2                     the machine is off, and its containers are lost
    at 60s start node-2
    at 30s cut off node-2 until 60s         the node is running but cannot be reached
    at 30s stop kubelet/node-2              its containers keep running, but are not managed
    at 30s stop kube-proxy/node-2           the node's rules no longer change
    at 30s stop kube-scheduler until 60s
    at 30s slow disk etcd-1 takes 200ms until 2m
    at 30s fill disk of node-2 until 2m     the kubelet deletes images, then evicts Pods
    at 30s join node-4                      a new machine

Faults in the work of a component specify a place in this work, not a time. Each one waits from the
time of its line until the component reaches this place:

    at 0s restart after write 3 of shop-controller
    at 0s fail request 2 of shop-controller             the API server is unavailable
    at 0s lose response 2 of shop-controller            the write is done, but it gets an error
    at 0s delay notifications to shop-controller about Pod by 5s
    at 0s delay lists to shop-controller by 3s          its caches are old after a restart
    at 0s repeat notifications to shop-controller every 5s
    at 0s run two copies of shop-controller

To add a fault, declare it here: scenarios, runs, animations, slides and the lab then support it.
"""

from typing import TYPE_CHECKING, Any

from k8sedu.errors import choices
from k8sedu.kube.api.names import subdomain_problem
from k8sedu.kube.sim import container_faults
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.fault_targets import (
    check_target,
    find_custom_controller,
    find_kubelet,
    find_process,
    list_etcd_members,
    targets,
)
from k8sedu.kube.sim.places import Moment, StaleServer
from k8sedu.kube.sim.start_stop import catch_up_after_recovery, is_switched_on, set_running
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import Part, format_time
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.outcomes import no_effect, waiting
from k8sedu.trace import Frozen, Step
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.connection import Connection

TARGET = Part("target", "component")
UNTIL = Part("until_us", "time with unit", "until", optional=True)
START_IT = Words("start it", "启动它")
MACHINES = ("node", "etcd member")
STOPPABLE = (*MACHINES, "API server", "scheduler", "component")


# -- processes and machines ------------------------------------------------------------------------


@Kind(
    "start",
    (TARGET,),
    Words("{n} is back", "{n} 回来了"),
    icon="restart",
    also=("restart",),
    menus={"node-off": START_IT, "part-stopped": START_IT},
    acts_on=STOPPABLE,
).does
def start(cluster: Cluster, *, target: str) -> Outcome:
    """Start a stopped machine or process again."""
    check_target(cluster, "start", target)
    node = target.partition("/")[2]
    was_on = is_switched_on(cluster, target)
    set_running(cluster, target, is_on=True)
    cluster.recording.fault(target, f"start {target}")
    catch_up_after_recovery(cluster, node or target)
    if was_on and node and not is_switched_on(cluster, node):
        return no_effect("crashed", n=node)
    # A running kubelet does restart, and forgets its back-offs and the results of probes.
    if was_on and target != f"kubelet/{node}":
        return no_effect("already_running")
    return Outcome()


@Kind(
    "stop",
    (TARGET, UNTIL),
    Words("{n} stops", "{n} 停止"),
    icon="bolt",
    also=("crash", "kill"),
    undo=start,
    menus={"node": Words("crash it", "让它崩溃"), "part": Words("stop it", "停止它")},
    acts_on=STOPPABLE,
).does
def stop(cluster: Cluster, *, target: str) -> Outcome:
    """Turn off a machine with all its containers, or stop one process."""
    check_target(cluster, "stop", target)
    was_on = is_switched_on(cluster, target)
    set_running(cluster, target, is_on=False)
    cluster.recording.fault(target, f"stop {target}")
    return Outcome() if was_on else no_effect("already_down")


@Kind(
    "join",
    (TARGET,),
    Words("{n} joins", "{n} 加入"),
    icon="plus",
    explanation=Words(
        "**{n} joins:** a new machine with a kubelet and kube-proxy.",
        "**{n} 加入：** 一台带有 kubelet 和 kube-proxy 的新机器。",
    ),
    acts_on=("cluster",),
).does
def join(cluster: Cluster, *, target: str) -> None:
    """Add a new machine, which registers with the API server and works like the others."""
    if target in targets(cluster) or subdomain_problem(target):
        raise ClusterError(
            f"got 'join {target}', expected a new name, such as node-{len(cluster.kubelets.on) + 1}"
        )
    cluster.recording.fault(target, f"join {target}")
    cluster.kubelets.register(target)
    cluster.proxies.join(target)
    cluster.clients.join(target)


# -- the network -----------------------------------------------------------------------------------


@Kind(
    "reconnect",
    (TARGET,),
    Words("{n} is reconnected", "{n} 恢复连接"),
    icon="heal",
    also=("resume",),
    menus={"node-cut": Words("reconnect it", "恢复网络")},
    acts_on=MACHINES,
).does
def reconnect(cluster: Cluster, *, target: str) -> Outcome:
    """Reconnect a node or a member of etcd."""
    outcome = _set_reachable(cluster, "reconnect", target, is_reachable=True)
    catch_up_after_recovery(cluster, target)
    return outcome


@Kind(
    "cut off",
    (TARGET, UNTIL),
    Words("{n} is cut off", "{n} 失联"),
    icon="wall",
    also=("partition", "pause"),
    undo=reconnect,
    menus={"node": Words("cut it off", "切断网络")},
    explanation=Words(
        "**{n} is cut off.** It is still running, but cannot be reached.",
        "**{n} 失联。** 它还在运行，但无法连接。",
    ),
    acts_on=MACHINES,
).does
def cut_off(cluster: Cluster, *, target: str) -> Outcome:
    """Disconnect a node or a member of etcd, which keeps running."""
    return _set_reachable(cluster, "cut off", target, is_reachable=False)


def _set_reachable(cluster: Cluster, action: str, target: str, *, is_reachable: bool) -> Outcome:
    """Connect or disconnect a node or a member of etcd.

    Raises:
        ClusterError: the target is neither of them.
    """
    check_target(cluster, action, target)
    if target in cluster.kubelets.on:
        was_reachable = cluster.kubelets.on[target].is_reachable
        cluster.kubelets.on[target].is_reachable = is_reachable
    elif cluster.etcd is not None and target in cluster.etcd.names:
        was_reachable = cluster.etcd.is_reachable(target)
        cluster.etcd.cut_off(target, is_back=is_reachable)
    else:
        names = ", ".join((*cluster.kubelets.on, *list_etcd_members(cluster)))
        raise ClusterError(
            f"got {action!r} for {target}, expected a node or a member of etcd: {names}"
        )
    cluster.recording.fault(target, f"{action} {target}")
    if was_reachable != is_reachable:
        return Outcome()
    return no_effect("not_cut_off" if is_reachable else "already_cut_off")


# -- disks -----------------------------------------------------------------------------------------

FAST_AGAIN = "the disk of {} is fast again"
"""The text of a `fast disk` step. It must not change, because a fork compares it with that of a
saved run.
"""


@Kind(
    "fast disk",
    (TARGET,),
    Words("the disk of {n} is fast again", "{n} 的磁盘恢复正常"),
    icon="heal",
    explanation=Words(
        "**The disk of {n} is fast again.**",
        "**{n} 的磁盘恢复正常。**",
    ),
    acts_on=("etcd member",),
).does
def fast_disk(cluster: Cluster, *, target: str) -> Outcome:
    """Reset the write duration of an etcd member's disk."""
    outcome = _set_disk_delay(cluster, target, 0)
    cluster.recording.fault(target, FAST_AGAIN.format(target))
    return outcome


@Kind(
    "slow disk",
    (TARGET, Part("takes_us", "time with unit", "takes"), UNTIL),
    Words("the disk of {n} is slow", "{n} 的磁盘变慢"),
    icon="clock",
    undo=fast_disk,
    explanation=Words(
        "**The disk of {n} is slow:** each write takes {takes_ms:g} ms longer. etcd waits only for"
        " the fastest majority.",
        "**{n} 的磁盘变慢：** 每次写入多花 {takes_ms:g} 毫秒。etcd 只等最快的多数成员。",
    ),
    acts_on=("etcd member",),
).does
def slow_disk(cluster: Cluster, *, target: str, takes_us: int) -> Outcome:
    """Make each write to an etcd member's disk take this much longer."""
    delay_ms = takes_us // 1_000
    if not delay_ms:
        cluster.script.line.update(kind=fast_disk.name)
        return fast_disk.do(cluster, target=target)
    outcome = _set_disk_delay(cluster, target, delay_ms)
    cluster.recording.fault(target, f"slow disk {target} takes {delay_ms}ms")
    return outcome


def _set_disk_delay(cluster: Cluster, target: str, delay_ms: int) -> Outcome:
    """Set the additional duration of a write to an etcd member's disk.

    Raises:
        ClusterError: the target is not a member of etcd.
    """
    if cluster.etcd is None or target not in cluster.etcd.names:
        hint = choices(list_etcd_members(cluster), nothing="this cluster has no etcd")
        raise ClusterError(f"{target} is not a member of etcd{hint}")
    if cluster.etcd.disk_ms[target] == delay_ms:
        return no_effect("same_speed")
    cluster.etcd.disk_ms[target] = delay_ms
    return Outcome()


@Kind(
    "free disk",
    (Part("target", "component", "of"),),
    Words("the disk of {n} has space again", "{n} 的磁盘又有空间"),
    icon="heal",
    menus={"node-short": Words("free its disk", "清理它的磁盘")},
    explanation=Words(
        "**The disk of {n} has space again.** A kubelet clears DiskPressure only after five"
        " minutes without a shortage.",
        "**{n} 的磁盘又有空间。** kubelet 要在五分钟内都不缺空间，才会撤销 DiskPressure。",
    ),
    acts_on=("node",),
).does
def free_disk(cluster: Cluster, *, target: str) -> Outcome:
    """Delete the files that filled the disk of a node."""
    kubelet = find_kubelet(cluster, "free disk", target)
    freed_bytes = kubelet.workers.disk.system_bytes
    kubelet.workers.disk.system_bytes = 0
    cluster.recording.fault(target, f"free disk of {target}")
    kubelet.change()
    return Outcome() if freed_bytes else no_effect("not_filled")


@Kind(
    "fill disk",
    (Part("target", "component", "of"), UNTIL),
    Words("the disk of {n} is full", "{n} 的磁盘满了"),
    icon="disk",
    undo=free_disk,
    menus={"node": Words("fill its disk", "填满它的磁盘")},
    explanation=Words(
        "**The disk of {n} is full.** A kubelet that finds its disk full deletes unused images,"
        " and then evicts Pods.",
        "**{n} 的磁盘满了。** kubelet 发现磁盘已满时，先删除不用的镜像，再驱逐 Pod。",
    ),
    acts_on=("node",),
).does
def fill_disk(cluster: Cluster, *, target: str) -> Outcome:
    """Fill the disk of a node to 95 % with files that do not belong to any Pod, such as system
    logs.
    """
    kubelet = find_kubelet(cluster, "fill disk", target)
    disk = kubelet.workers.disk
    runtimes = kubelet.workers.eviction.runtimes
    free_bytes = disk.left(runtimes, cluster.now_ms)
    added_bytes = max(free_bytes - disk.capacity // 20, 0)
    disk.system_bytes += added_bytes
    cluster.recording.fault(target, f"fill disk of {target}")
    kubelet.change()
    return Outcome() if added_bytes else no_effect("already_full")


# -- places in the work of a component -------------------------------------------------------------

COUNT = Part("count", "number")
OF = Part("target", "component", "of")
RESTART_US = 1_000_000
"""Delay before a process that has stopped in the middle of its work is restarted."""


@Kind(
    "restart after write",
    (COUNT, OF),
    Words("{n} restarts", "{n} 重启"),
    icon="restart",
    explanation=Words(
        "**{n} restarts after its write {count}.** It loses its variables, and what it was"
        " about to do.",
        "**{n} 在第 {count} 次写入之后重启。** 它丢失了变量，以及正要做的事。",
    ),
    acts_on=("component",),
).does
def restart_after_write(cluster: Cluster, *, count: int, target: str) -> Outcome:
    """Restart a process immediately after this write, in the middle of its work."""
    process = find_process(cluster, target)

    def restart(connection: Connection) -> None:
        connection.is_closed = True
        cluster.recording.fault(target, f"restart after write {count} of {target}")
        process.stop()
        cluster.later(RESTART_US, process.start)

    line = cluster.script.line
    cluster.places[target].plan("write", count, lambda connection: line.act(restart, connection))
    return waiting("before_write")


@Kind(
    "fail request",
    (COUNT, OF),
    Words("a request of {n} fails", "{n} 的一次请求失败"),
    icon="cross",
    explanation=Words(
        "**Request {count} of {n} fails:** the API server is unavailable for a moment (503).",
        "**{n} 的第 {count} 次请求失败：** API 服务器暂时不可用（503）。",
    ),
    acts_on=("component",),
).does
def fail_request(cluster: Cluster, *, count: int, target: str) -> Outcome:
    """Respond to this request of a component with 503, without executing it."""
    return _answer_with_error(cluster, "fail request", "request", count, target)


@Kind(
    "lose response",
    (COUNT, OF),
    Words("{n} gets no response", "{n} 收不到响应"),
    icon="cross",
    explanation=Words(
        "**The response to write {count} of {n} is lost.** The API server has carried it out, but"
        " {n} gets an error.",
        "**{n} 第 {count} 次写入的响应丢失。** API 服务器已经执行，但 {n} 收到的是错误。",
    ),
    acts_on=("component",),
).does
def lose_response(cluster: Cluster, *, count: int, target: str) -> Outcome:
    """Execute this write of a component, but respond with an error."""
    return _answer_with_error(cluster, "lose response", "write", count, target)


def _answer_with_error(
    cluster: Cluster, action: str, moment: Moment, count: int, target: str
) -> Outcome:
    """Respond with an error to the request with which a component reaches this place."""
    find_process(cluster, target)
    line = cluster.script.line

    def fail(_: Connection) -> bool:
        line.act(cluster.recording.fault, target, f"{action} {count} of {target}")
        return True

    cluster.places[target].plan(moment, count, fail)
    return waiting("before_request" if moment == "request" else "before_write")


@Kind(
    "delay notifications",
    (
        Part("target", "component", "to"),
        Part("about", "name", "about"),
        Part("delay_us", "time with unit", "by"),
    ),
    Words("notifications to {n} are late", "给 {n} 的通知延迟"),
    icon="clock",
    explanation=Words(
        "**Notifications about each {about} reach {n} {delay_s:g} s late.** In the meantime, its"
        " cache lacks the change.",
        "**关于 {about} 的通知晚 {delay_s:g} 秒到达 {n}。** 在此期间，它的缓存里没有相应的变更。",
    ),
    acts_on=("component",),
).does
def delay_notifications(cluster: Cluster, *, target: str, about: str, delay_us: int) -> Outcome:
    """Notify a component later than usual of changes to objects of one kind."""
    find_process(cluster, target)
    old_delay_us = cluster.places[target].late_us.get(about, 0)
    cluster.places[target].late_us[about] = delay_us
    delay = format_time(delay_us)
    cluster.recording.fault(target, f"delay notifications to {target} about {about} by {delay}")
    return no_effect("unchanged") if delay_us == old_delay_us else Outcome()


@Kind(
    "delay lists",
    (Part("target", "component", "to"), Part("delay_us", "time with unit", "by")),
    Words("the API server of {n} is behind", "{n} 所连的 API 服务器落后"),
    icon="clock",
    explanation=Words(
        "**The API server of {n} is {delay_s:g} s behind.** After a restart, the cache of {n} is"
        " that old.",
        "**{n} 所连的 API 服务器落后 {delay_s:g} 秒。** {n} 重启以后，缓存也这么旧。",
    ),
    acts_on=("component",),
).does
def delay_lists(cluster: Cluster, *, target: str, delay_us: int) -> None:
    """Whenever a component starts, fill its caches from an API server with outdated data."""
    process = find_process(cluster, target)
    cluster.places[target].behind = StaleServer(delay_us, first=cluster.recording.written)
    cluster.recording.fault(target, f"delay lists to {target} by {format_time(delay_us)}")

    def sync_periodically() -> None:
        process.sync_caches()
        cluster.later(delay_us, sync_periodically)

    cluster.later(delay_us, sync_periodically)


@Kind(
    "repeat notifications",
    (Part("target", "component", "to"), Part("every_us", "time with unit", "every")),
    Words("{n} is notified again", "{n} 再次收到通知"),
    icon="restart",
    explanation=Words(
        "**Every {every_s:g} s, {n} is notified of all objects again,** whether or not they"
        " have changed.",
        "**每隔 {every_s:g} 秒，{n} 会再次收到所有对象的通知，** 无论它们是否有变化。",
    ),
    acts_on=("custom controller",),
).does
def repeat_notifications(cluster: Cluster, *, target: str, every_us: int) -> None:
    """Notify a custom controller of all objects at regular intervals (a resync)."""
    process: Any = find_custom_controller(cluster, target)

    def repeat() -> None:
        informers = process.caller.loop.informers if process.caller is not None else ()
        # The shortest resync period makes a resync due now, and 0 turns resyncs off again.
        for informer in informers:
            informer.resync_ms = 1
        process.sync_caches()
        for informer in informers:
            informer.resync_ms = 0
        cluster.later(every_us, repeat)

    text = f"repeat notifications to {target} every {format_time(every_us)}"
    cluster.recording.fault(target, text)
    cluster.later(every_us, repeat)


@Kind(
    "run two copies",
    (OF,),
    Words("two copies of {n} run", "运行两份 {n}"),
    icon="swap",
    explanation=Words(
        "**Two copies of {n} run at the same time,** because no leader is elected.",
        "**两份 {n} 同时运行，** 因为没有选出领导者。",
    ),
    acts_on=("custom controller",),
).does
def run_two_copies(cluster: Cluster, *, target: str) -> None:
    """Start a second copy of a custom controller."""
    process: Any = find_custom_controller(cluster, target)
    copy = type(process)(process.cluster, process.controller, f"{target}-2")
    cluster.components[copy.name] = copy
    cluster.recording.fault(target, f"run two copies of {target}")
    copy.start()


# -- all of them -----------------------------------------------------------------------------------

DEFERRED_FAULTS = (
    restart_after_write,
    fail_request,
    lose_response,
    delay_notifications,
    delay_lists,
    repeat_notifications,
    run_two_copies,
)
"""Faults in the work of a component. The lines of the first three wait for their place."""
REASONS = {
    "already_cut_off": Words("{n} is already cut off", "{n} 已经失联"),
    "not_cut_off": Words("{n} is not cut off", "{n} 的网络没有被切断"),
    "same_speed": Words("the disk of {n} already has this speed", "{n} 的磁盘本来就是这个速度"),
    "already_full": Words("the disk of {n} is already full", "{n} 的磁盘已经满了"),
    "not_filled": Words("the disk of {n} has not been filled", "{n} 的磁盘没有被填满"),
    "before_write": Words(
        "{target} has not reached write {count}", "{target} 还没有进行第 {count} 次写入"
    ),
    "before_request": Words(
        "{target} has not sent request {count}", "{target} 还没有发出第 {count} 次请求"
    ),
}
FAULTS = Kinds.of(__name__, container_faults, reasons=REASONS | container_faults.REASONS)


def fault_of(step: Step) -> Fault:
    """Return the fault that a step records, with its kind, its target and its numbers.

    >>> fault_of(Step(0, 0, "fault", "etcd-1", Frozen(text="slow disk etcd-1 takes 200ms"), None))
    Fault(kind='slow disk', at_us=0, arguments=Frozen(target='etcd-1', takes_us=200000,
    until_us=None))

    The text of the step is the line of the fault. This serves steps that belong to no recorded
    line: those of a supervisor, and those of an older run that cannot be repeated.
    """
    if step.detail.text == FAST_AGAIN.format(step.actor):
        return Fault(fast_disk.name, step.time_us, Frozen(target=step.actor))
    return FAULTS.read(step.detail.text, step.time_us)
