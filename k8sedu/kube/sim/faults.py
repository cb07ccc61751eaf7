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

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from k8sedu.errors import choices
from k8sedu.kube.api.names import subdomain_problem
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.places import Moment, StaleServer
from k8sedu.kube.sim.start_stop import catch_up_after_recovery, set_running
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import Part, format_time
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.trace import Frozen, Step

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.component import Component
    from k8sedu.kube.sim.connection import Connection
    from k8sedu.kube.sim.kubelet import Kubelet

TARGET = Part("target", "component")
UNTIL = Part("until_us", "time with unit", "until", optional=True)
START_IT = Words("start it", "启动它")


# -- processes and machines ------------------------------------------------------------------------


@Kind(
    "start",
    (TARGET,),
    Words("{n} is back", "{n} 回来了"),
    icon="restart",
    also=("restart",),
    menus={"node-off": START_IT, "part-stopped": START_IT},
).does
def start(cluster: Cluster, *, target: str) -> None:
    """Start a stopped machine or process again."""
    _check_target(cluster, "start", target)
    node = target.partition("/")[2]
    set_running(cluster, target, is_on=True)
    cluster.recording.fault(target, f"start {target}")
    catch_up_after_recovery(cluster, node or target)


@Kind(
    "stop",
    (TARGET, UNTIL),
    Words("{n} stops", "{n} 停止"),
    icon="bolt",
    also=("crash", "kill"),
    undo=start,
    menus={"node": Words("crash it", "让它崩溃"), "part": Words("stop it", "停止它")},
).does
def stop(cluster: Cluster, *, target: str) -> None:
    """Turn off a machine with all its containers, or stop one process."""
    _check_target(cluster, "stop", target)
    set_running(cluster, target, is_on=False)
    cluster.recording.fault(target, f"stop {target}")


@Kind(
    "join",
    (TARGET,),
    Words("{n} joins", "{n} 加入"),
    icon="plus",
    explanation=Words(
        "**{n} joins:** a machine with only a kubelet so far.",
        "**{n} 加入：** 一台只有 kubelet 的机器。",
    ),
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


def targets(cluster: Cluster) -> tuple[str, ...]:
    """Return the real names of everything that can be stopped: API servers, members of etcd, the
    scheduler, the controller manager, nodes, and the kubelet and kube-proxy of each node.
    """
    nodes = tuple(cluster.kubelets.on)
    node_processes = tuple(
        f"{process}/{node}" for node in nodes for process in ("kubelet", "kube-proxy")
    )
    return (
        *cluster.api_servers.names,
        *_etcd_members(cluster),
        *cluster.components,
        *nodes,
        *node_processes,
    )


def _etcd_members(cluster: Cluster) -> tuple[str, ...]:
    return cluster.etcd.names if cluster.etcd is not None else ()


def _check_target(cluster: Cluster, action: str, target: str) -> None:
    """Check that the target of a fault exists.

    Raises:
        ClusterError: no machine or process has this name.
    """
    if target not in targets(cluster):
        names = ", ".join(name for name in targets(cluster) if "/" not in name)
        raise ClusterError(
            f"there is no {target!r} to {action}, expected one of {names}, kubelet/NODE,"
            " kube-proxy/NODE"
        )


# -- the network -----------------------------------------------------------------------------------


@Kind(
    "reconnect",
    (TARGET,),
    Words("{n} is reconnected", "{n} 恢复连接"),
    icon="heal",
    also=("resume",),
    menus={"node-cut": Words("reconnect it", "恢复网络")},
).does
def reconnect(cluster: Cluster, *, target: str) -> None:
    """Reconnect a node or a member of etcd."""
    _set_reachable(cluster, "reconnect", target, is_reachable=True)
    catch_up_after_recovery(cluster, target)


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
).does
def cut_off(cluster: Cluster, *, target: str) -> None:
    """Disconnect a node or a member of etcd, which keeps running."""
    _set_reachable(cluster, "cut off", target, is_reachable=False)


def _set_reachable(cluster: Cluster, action: str, target: str, *, is_reachable: bool) -> None:
    """Connect or disconnect a node or a member of etcd.

    Raises:
        ClusterError: the target is neither of them.
    """
    _check_target(cluster, action, target)
    if target in cluster.kubelets.on:
        cluster.kubelets.on[target].is_reachable = is_reachable
    elif cluster.etcd is not None and target in cluster.etcd.names:
        cluster.etcd.cut_off(target, is_back=is_reachable)
    else:
        names = ", ".join((*cluster.kubelets.on, *_etcd_members(cluster)))
        raise ClusterError(
            f"got {action!r} for {target}, expected a node or a member of etcd: {names}"
        )
    cluster.recording.fault(target, f"{action} {target}")


# -- disks -----------------------------------------------------------------------------------------

FAST_AGAIN = "the disk of {} is fast again"
"""The text of a `fast disk` step. It must not change, so that runs of earlier releases keep their
digest.
"""


@Kind(
    "fast disk",
    (TARGET,),
    Words("the disk of {n} is fast again", "{n} 的磁盘恢复正常"),
    icon="heal",
    explanation=Words(
        "**The disk of {n} is fast again.** Writes take as long as before.",
        "**{n} 的磁盘恢复正常。**",
    ),
).does
def fast_disk(cluster: Cluster, *, target: str) -> None:
    """Reset the write duration of an etcd member's disk."""
    _set_disk_delay(cluster, target, 0)
    cluster.recording.fault(target, FAST_AGAIN.format(target))


@Kind(
    "slow disk",
    (TARGET, Part("takes_us", "time with unit", "takes"), UNTIL),
    Words("the disk of {n} is slow", "{n} 的磁盘变慢"),
    icon="clock",
    undo=fast_disk,
    explanation=Words(
        "**The disk of {n} is slow:** a write takes {takes_ms:g} ms. etcd waits only for the"
        " fastest majority.",
        "**{n} 的磁盘变慢：** 写入一次要 {takes_ms:g} 毫秒。etcd 只等最快的多数成员。",
    ),
).does
def slow_disk(cluster: Cluster, *, target: str, takes_us: int) -> None:
    """Make each write to an etcd member's disk take this much longer."""
    delay_ms = takes_us // 1_000
    if not delay_ms:
        fast_disk.do(cluster, target=target)
        return
    _set_disk_delay(cluster, target, delay_ms)
    cluster.recording.fault(target, f"slow disk {target} takes {delay_ms}ms")


def _set_disk_delay(cluster: Cluster, target: str, delay_ms: int) -> None:
    """Set the additional duration of a write to an etcd member's disk.

    Raises:
        ClusterError: the target is not a member of etcd.
    """
    if cluster.etcd is None or target not in cluster.etcd.names:
        hint = choices(_etcd_members(cluster), nothing="this cluster has no etcd")
        raise ClusterError(f"{target} is not a member of etcd{hint}")
    cluster.etcd.disk_ms[target] = delay_ms


@Kind(
    "free disk",
    (Part("target", "component", "of"),),
    Words("the disk of {n} has space again", "{n} 的磁盘又有空间"),
    icon="heal",
    menus={"node-short": Words("free its disk", "清理它的磁盘")},
    explanation=Words(
        "**The disk of {n} has space again.** The kubelet keeps reporting DiskPressure for five"
        " minutes.",
        "**{n} 的磁盘又有空间。** kubelet 还会报告五分钟 DiskPressure。",
    ),
).does
def free_disk(cluster: Cluster, *, target: str) -> None:
    """Delete the files that filled the disk of a node."""
    kubelet = _find_kubelet(cluster, "free disk", target)
    kubelet.workers.disk.system_bytes = 0
    cluster.recording.fault(target, f"free disk of {target}")
    kubelet.change()


@Kind(
    "fill disk",
    (Part("target", "component", "of"), UNTIL),
    Words("the disk of {n} is full", "{n} 的磁盘满了"),
    icon="disk",
    undo=free_disk,
    menus={"node": Words("fill its disk", "填满它的磁盘")},
    explanation=Words(
        "**The disk of {n} is full.** At its next check the kubelet deletes unused images, then"
        " evicts Pods.",
        "**{n} 的磁盘满了。** kubelet 下次检查时先删除不用的镜像，再驱逐 Pod。",
    ),
).does
def fill_disk(cluster: Cluster, *, target: str) -> None:
    """Fill the disk of a node to 95 % with files that do not belong to any Pod, such as system
    logs.
    """
    kubelet = _find_kubelet(cluster, "fill disk", target)
    disk = kubelet.workers.disk
    runtimes = kubelet.workers.eviction.runtimes
    free_bytes = disk.left(runtimes, cluster.now_ms)
    disk.system_bytes += max(free_bytes - disk.capacity // 20, 0)
    cluster.recording.fault(target, f"fill disk of {target}")
    kubelet.change()


def _find_kubelet(cluster: Cluster, action: str, target: str) -> Kubelet:
    """Return the kubelet of a node.

    Raises:
        ClusterError: the target is not a node.
    """
    if target not in cluster.kubelets.on:
        names = ", ".join(cluster.kubelets.on)
        raise ClusterError(f"got {action!r} for {target}, expected a node: {names}")
    return cluster.kubelets.on[target]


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
        "**{n} restarts after its write {count}.** Its variables are empty again, and the rest of"
        " the call never happens.",
        "**{n} 在第 {count} 次写入之后重启。** 它的变量清空了，这次调用剩下的部分不会执行。",
    ),
).does
def restart_after_write(cluster: Cluster, *, count: int, target: str) -> None:
    """Restart a process immediately after this write, in the middle of its work."""
    process = _find_process(cluster, target)

    def restart(connection: Connection) -> None:
        connection.is_closed = True
        cluster.recording.fault(target, f"restart after write {count} of {target}")
        process.stop()
        cluster.later(RESTART_US, process.start)

    cluster.places[target].plan("write", count, restart)


@Kind(
    "fail request",
    (COUNT, OF),
    Words("a request of {n} fails", "{n} 的一次请求失败"),
    icon="cross",
    explanation=Words(
        "**Request {count} of {n} fails:** the API server is unavailable for a moment (503).",
        "**{n} 的第 {count} 次请求失败：** API 服务器暂时不可用（503）。",
    ),
).does
def fail_request(cluster: Cluster, *, count: int, target: str) -> None:
    """Respond to this request of a component with 503, without executing it."""
    _answer_with_error(cluster, "fail request", "request", count, target)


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
).does
def lose_response(cluster: Cluster, *, count: int, target: str) -> None:
    """Execute this write of a component, but respond with an error."""
    _answer_with_error(cluster, "lose response", "write", count, target)


def _answer_with_error(
    cluster: Cluster, action: str, moment: Moment, count: int, target: str
) -> None:
    """Respond with an error to the request with which a component reaches this place."""
    _find_process(cluster, target)

    def fail(_: Connection) -> bool:
        cluster.recording.fault(target, f"{action} {count} of {target}")
        return True

    cluster.places[target].plan(moment, count, fail)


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
        "**Notifications about each {about} reach {n} {delay_s:g} s late.** Until then, its cache"
        " is old.",
        "**关于 {about} 的通知晚 {delay_s:g} 秒到达 {n}。** 在此之前，它的缓存是旧的。",
    ),
).does
def delay_notifications(cluster: Cluster, *, target: str, about: str, delay_us: int) -> None:
    """Notify a component later than usual of changes to objects of one kind."""
    _find_process(cluster, target)
    cluster.places[target].late_us[about] = delay_us
    delay = format_time(delay_us)
    cluster.recording.fault(target, f"delay notifications to {target} about {about} by {delay}")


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
).does
def delay_lists(cluster: Cluster, *, target: str, delay_us: int) -> None:
    """Whenever a component starts, fill its caches from an API server with outdated data."""
    process = _find_process(cluster, target)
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
        "**Every {every_s:g} s, {n} is notified of all objects again,** although nothing has"
        " changed.",
        "**每隔 {every_s:g} 秒，{n} 会再次收到所有对象的通知，** 虽然什么都没有变。",
    ),
).does
def repeat_notifications(cluster: Cluster, *, target: str, every_us: int) -> None:
    """Notify a custom controller of all objects at regular intervals (a resync)."""
    process: Any = _find_custom_controller(cluster, target)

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
).does
def run_two_copies(cluster: Cluster, *, target: str) -> None:
    """Start a second copy of a custom controller."""
    process: Any = _find_custom_controller(cluster, target)
    copy = type(process)(process.cluster, process.controller, f"{target}-2")
    cluster.components[copy.name] = copy
    cluster.recording.fault(target, f"run two copies of {target}")
    copy.start()


def _find_custom_controller(cluster: Cluster, target: str) -> Component:
    """Return the process of a custom controller.

    Raises:
        ClusterError: the target is part of Kubernetes.
    """
    process = _find_process(cluster, target)
    if not hasattr(process, "controller"):
        raise ClusterError(f"{target} is part of Kubernetes, expected a controller of your own")
    return process


def _find_process(cluster: Cluster, target: str) -> Component:
    """Return the process of a component. For a controller of Kubernetes, this is
    kube-controller-manager.

    Raises:
        ClusterError: there is no such component.
    """
    manager: Any = cluster.components.get("kube-controller-manager")
    if target in cluster.components:
        return cluster.components[target]
    if manager is not None and target in cluster.controllers():
        return cast("Component", manager)
    names = ", ".join((*cluster.components, *(cluster.controllers() if manager else ())))
    raise ClusterError(f"there is no component {target!r}, expected one of {names}")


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
"""Faults in the work of a component. Their lines only plan them. The run records a step when they
happen.
"""
FAULTS = Kinds.of(__name__)


def fault_of(step: Step) -> Fault:
    """Return the fault that a step records, with its kind, its target and its numbers.

    >>> fault_of(Step(0, 0, "fault", "etcd-1", Frozen(text="slow disk etcd-1 takes 200ms"), None))
    Fault(kind='slow disk', at_us=0, arguments=Frozen(target='etcd-1', takes_us=200000,
    until_us=None))

    The text of the step is the line of the fault, so it is parsed like a line of a scenario. The
    step does not have these values in separate fields, because that would change the digest of
    every run with a fault, and saved runs of earlier releases do not have such fields.
    """
    if step.detail.text == FAST_AGAIN.format(step.actor):
        return Fault(fast_disk.name, step.time_us, Frozen(target=step.actor))
    return FAULTS.read(step.detail.text, step.time_us)
