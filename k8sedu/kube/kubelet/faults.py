"""Faults and user actions for the Pods of one node, written as lines with a time.

    at 20s create cache              the Pod is created at this time, not at the start
    at 30s kill web/app              the process of a container is killed
    at 30s kill web/pause            the pause container ends, and with it the Pod's network
    at 40s fill app                  a container needs more and more memory
    at 50s break app liveness        this probe fails until the container is restarted
    at 60s mend app                  the container works again as it did at first
    at 70s delete web
    at 75s exec app cat /var/log/a   you run a command in a container, and read its output
    at 80s send web 150              from now on the Pod receives 150 requests per second; 0 ends it
    at 90s disconnect                the network cable is unplugged: the node keeps working, and
                                     nothing outside can reach it
    at 3m reconnect

If several Pods have a container with the same name, write `POD/CONTAINER`.
"""

from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.sim.cluster_lines import KindsWithoutControllers
from k8sedu.sim.grammar import UNTIL, Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.vocabulary import register
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.kube.kubelet.sim.node_actions import NodeActions

SYSTEM = "kube.kubelet"
NODE_NAME = "node-1"
POD = Part("pod", "text")
CONTAINER = Part("container", "text")
PULLED = Words("The node's network cable is unplugged", "节点的网线被拔掉了")
BACK = Words("The node's cable is plugged in again", "节点的网线接好了")


@Kind(
    "create",
    (POD,),
    Words("A user creates the Pod {n}", "用户创建 Pod {n}"),
    icon="plus",
    acts_on=("Pod",),
).does
def create(run: NodeActions, *, pod: str) -> Outcome | None:
    """Create a Pod that the scheduler has assigned to this node."""
    return run.create(pod)


@Kind(
    "delete",
    (POD,),
    Words("A user deletes the Pod {n}", "用户删除 Pod {n}"),
    icon="minus",
    acts_on=("Pod",),
).does
def delete(run: NodeActions, *, pod: str) -> Outcome | None:
    """Delete a Pod. Its containers get their grace period."""
    return run.delete(pod)


@Kind(
    "kill",
    (CONTAINER,),
    Words("A user kills the process of {n}", "用户杀死 {n} 的进程"),
    icon="cross",
    acts_on=("container",),
).does
def kill(run: NodeActions, *, container: str) -> Outcome | None:
    """Kill the process of a container."""
    return run.kill(container)


@Kind(
    "fill",
    (CONTAINER,),
    Words("{n} needs more and more memory", "{n} 需要的内存越来越多"),
    icon="bolt",
    acts_on=("container",),
).does
def fill(run: NodeActions, *, container: str) -> Outcome | None:
    """Make a container use more and more memory, up to its own limit or the memory of the node."""
    return run.fill(container)


@Kind(
    "break",
    (CONTAINER, Part("probe", "text"), UNTIL),
    Words("A user breaks the {probe} probe of {n}", "用户让 {n} 的{probe}探针失败"),
    icon="bolt",
    opposite="mend {container}",
    acts_on=("container",),
).does
def fail(run: NodeActions, *, container: str, probe: str) -> Outcome | None:
    """Make one of a container's probes fail until the container is restarted."""
    return run.fail(container, probe)


@Kind(
    "mend",
    (CONTAINER,),
    Words("A user fixes {n}", "用户修复 {n}"),
    icon="heal",
    acts_on=("container",),
).does
def mend(run: NodeActions, *, container: str) -> Outcome | None:
    """Restore the original behavior of a container."""
    return run.mend(container)


@Kind(
    "exec",
    (CONTAINER, Part("command", "words")),
    Words("In {n}: {command}", "在 {n} 中：{command}"),
    icon="person",
    acts_on=("container",),
).does
def execute(run: NodeActions, *, container: str, command: str) -> Outcome | None:
    """Run a command in a container, as with `kubectl exec`. Its output is recorded in the step
    `output`.
    """
    return run.execute(container, command)


@Kind(
    "send",
    (POD, Part("rate", "number")),
    Words("Clients send requests to {n}, {rate} per second", "客户端每秒向 {n} 发送 {rate} 个请求"),
    icon="person",
    acts_on=("Pod",),
).does
def send(run: NodeActions, *, pod: str, rate: int) -> Outcome | None:
    """Send this number of requests per second to a Pod from now on."""
    return run.send(pod, rate)


@Kind("disconnect", (UNTIL,), PULLED, icon="bolt", opposite="reconnect", acts_on=("node",)).does
def disconnect(run: NodeActions) -> Outcome | None:
    """Disconnect the node from the network: it can neither send nor receive."""
    return run.disconnect()


@Kind("reconnect", (), BACK, icon="heal", acts_on=("node",)).does
def reconnect(run: NodeActions) -> Outcome | None:
    """Connect the node to the network again."""
    return run.reconnect()


PHRASES = {
    "fix TEXT": "mend TEXT",
    "stop sending [requests] [to] TEXT": "send TEXT 0",
    "unplug [the] [node's] [network] [cable]": "disconnect",
    "plug [the] [cable] [back] in": "reconnect",
}
PURPOSES = {
    Purpose.CRASH: ("kill CONTAINER",),
    Purpose.RESTART: ("kill CONTAINER",),  # the kubelet starts it again
    Purpose.CUT_OFF: ("disconnect",),
    Purpose.RECONNECT: ("reconnect",),
    Purpose.ADD_WORK: ("create POD",),
    Purpose.REMOVE_WORK: ("delete POD",),
    Purpose.SET_RATE: ("send POD NUMBER",),
    Purpose.USE_MEMORY: ("fill CONTAINER",),
    Purpose.FAIL_READINESS: ("break CONTAINER readiness",),
    Purpose.PASS_READINESS: ("mend CONTAINER",),
}
REASONS = {
    "disconnected": Words("the kubelet cannot be reached", "联系不上 kubelet"),
    "already_disconnected": Words("the node is already disconnected", "节点已经断网"),
    "already_connected": Words("the node is already connected", "节点本来就连着网络"),
    "exists": Words("the Pod {n} already exists", "Pod {n} 已经存在"),
    "not_on_node": Words("the Pod {pod} is not on the node", "Pod {pod} 不在节点上"),
    "terminating": Words("{n} is already terminating", "{n} 已经在终止"),
    "not_running": Words("{n} is not running", "{n} 没有在运行"),
    "finished": Words("the Pod of {n} has finished", "{n} 所在的 Pod 已经结束"),
    "has_started": Words("{n} has already passed this probe", "{n} 已经通过了这个探针"),
    "probe_fails": Words("this probe is already broken", "这个探针本来就会失败"),
    "leaking": Words("its memory already grows at least as fast", "它的内存本来就至少涨得这么快"),
    "not_broken": Words("{n} already has its original behavior", "{n} 已经是原来的行为"),
    "same_rate": Words("the rate is already {rate}", "速率已经是 {rate}"),
}
FAULTS = KindsWithoutControllers.of(__name__, phrases=PHRASES, reasons=REASONS, purposes=PURPOSES)
register(SYSTEM, FAULTS)
