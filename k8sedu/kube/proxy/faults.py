"""The lines of a Service's script: what happens to its Pods, its clients and kube-proxy. Each kind
is declared once, with its syntax, its effect, its label and its place in the lab's menus. The
captions of the lines about one Pod depend on the frame, and are in `views.runs.captions`.
"""

from dataclasses import replace
from typing import Protocol

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.language import Words
from k8sedu.sim.grammar import UNTIL, Part
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.vocabulary import register
from k8sedu.trace.script import Outcome

SYSTEM = "kube.proxy"
POD = Part("pod", "component")
PERIOD = Part("period_us", "time with unit")


class User(Protocol):
    """What a line can do to a running cluster."""

    def kill(self, name: str) -> Outcome | None:
        """Let a Pod die."""

    def terminate(self, name: str) -> Outcome | None:
        """Delete a Pod gracefully."""

    def start(self, name: str) -> Outcome | None:
        """Create a Pod."""

    def set_readiness(self, name: str, *, is_ready: bool) -> Outcome | None:
        """Let a Pod's readiness probe pass or fail."""

    def scale(self, count: int) -> Outcome | None:
        """Create or delete Pods until there are this many."""

    def roll_out(self) -> Outcome | None:
        """Begin to replace every Pod."""

    def set_rate(self, per_s: int) -> Outcome | None:
        """Set how many connections each client Pod opens per second."""

    def send_customers(self, service: str, demand: str) -> Outcome | None:
        """Let customers call the Service."""

    def set_grace(self, grace_ms: int) -> Outcome | None:
        """Set how long a deleted Pod still serves."""

    def set_sync_period(self, period_ms: int) -> Outcome | None:
        """Set the minimum time between two syncs of a node."""

    def set_affinity(self, affinity: str) -> Outcome | None:
        """Set the `sessionAffinity` of the Service."""

    def set_connections(self, count: int) -> Outcome | None:
        """Set how many open connections the customers share."""

    def set_mode(self, mode: str) -> Outcome | None:
        """Restart kube-proxy in another mode on every node."""


@Kind(
    "kill",
    (POD, UNTIL),
    Words("{n} crashes", "{n} 崩溃"),
    icon="cross",
    also=("crash",),
    opposite="start {pod}",
    menus=dict.fromkeys(("ready", "not ready", "terminating"), Words("crash", "使其崩溃（crash）")),
    acts_on=("Pod",),
).does
def kill(user: User, *, pod: str) -> Outcome | None:
    """The Pod crashes, and is not restarted."""
    return user.kill(pod)


@Kind(
    "delete",
    (POD, UNTIL),
    Words("{n} is deleted", "{n} 被删除"),
    icon="minus",
    opposite="start {pod}",
    menus=dict.fromkeys(("ready", "not ready", "starting"), Words("delete", "删除（delete）")),
    acts_on=("Pod",),
).does
def delete(user: User, *, pod: str) -> Outcome | None:
    """The Pod terminates: it still serves for `grace_ms`, finishes its queue, and is removed."""
    return user.terminate(pod)


@Kind(
    "start",
    (POD,),
    Words("{n} starts", "{n} 启动"),
    icon="plus",
    also=("restart",),
    menus={"dead": Words("replace it with a new Pod", "换上一个新的 Pod")},
    acts_on=("Pod",),
).does
def start(user: User, *, pod: str) -> Outcome | None:
    """A new or replaced Pod gets a new address, and becomes ready after `start_ms`."""
    return user.start(pod)


@Kind(
    "unready",
    (POD, UNTIL),
    Words("{n} fails its readiness probe", "{n} 的就绪探针失败"),
    icon="minus",
    opposite="ready {pod}",
    menus={"ready": Words("fail its readiness probe", "让就绪探针失败")},
    acts_on=("Pod",),
).does
def unready(user: User, *, pod: str) -> Outcome | None:
    """The Pod's readiness probe fails; it still responds to requests."""
    return user.set_readiness(pod, is_ready=False)


@Kind(
    "ready",
    (POD,),
    Words("{n} passes its readiness probe", "{n} 的就绪探针成功"),
    icon="check",
    menus={"not ready": Words("pass its readiness probe", "让就绪探针成功")},
    acts_on=("Pod",),
).does
def ready(user: User, *, pod: str) -> Outcome | None:
    """The Pod's readiness probe succeeds again."""
    return user.set_readiness(pod, is_ready=True)


@Kind(
    "scale",
    (Part("size", "number"),),
    Words("The number of Pods is set to {size}", "Pod 数量调整为 {size}"),
    icon="person",
    acts_on=("Service",),
).does
def scale(user: User, *, size: int) -> Outcome | None:
    """Start new Pods, or delete those with the highest numbers."""
    return user.scale(size)


@Kind(
    "rollout",
    (),
    Words("A rollout begins to replace the Pods", "开始滚动上线，替换 Pod"),
    icon="restart",
    menus={"service": Words("replace all Pods", "替换所有 Pod（rollout）")},
    acts_on=("Service",),
).does
def rollout(user: User) -> Outcome | None:
    """Replace every Pod: a new one is ready before an old one is deleted."""
    return user.roll_out()


@Kind(
    "rate",
    (Part("per_s", "number"),),
    Words(
        "The connection rate is set to {per_s} per second for each client Pod",
        "每个客户端 Pod 的连接速率调整为每秒 {per_s} 个",
    ),
    icon="person",
    acts_on=("Service",),
).does
def rate(user: User, *, per_s: int) -> Outcome | None:
    """Change `requests_per_s`: each client Pod opens this many connections per second."""
    return user.set_rate(per_s)


@replace(
    CUSTOMERS,
    caption=Words("Customers of {service}: {demand}", "{service} 的顾客：{demand}"),
    explanation=Words("**Customers of {service}:** {demand}.", "**{service} 的顾客：** {demand}。"),
).does
def customers(user: User, *, service: str, demand: str) -> Outcome | None:
    """Let customers call the Service. Their requests wait in a queue at each Pod."""
    return user.send_customers(service, demand)


@Kind(
    "grace",
    (PERIOD,),
    Words("The grace period is set to {period_s:g} s", "宽限期调整为 {period_s:g} 秒"),
    icon="person",
    explanation=Words(
        "**The grace period is now {period_s:g} s.** Pods that are deleted from now on"
        " accept requests for that long.",
        "**宽限期现在是 {period_s:g} 秒。** 此后被删除的 Pod 还会接受请求这么长时间。",
    ),
    acts_on=("Service",),
).does
def grace(user: User, *, period_us: int) -> Outcome | None:
    """Change `grace_ms` for the Pods that are deleted from now on."""
    return user.set_grace(period_us // 1_000)


@Kind(
    "sync_period",
    (PERIOD,),
    Words("The minimum sync period is set to {period_s:g} s", "最小同步周期调整为 {period_s:g} 秒"),
    icon="person",
    explanation=Words(
        "**The minimum sync period is now {period_s:g} s.** The longer it is, the less often the"
        " rules can change.",
        "**最小同步周期现在是 {period_s:g} 秒。** 周期越长，规则能更新的频率越低。",
    ),
    also=("sync period",),
    acts_on=("Service",),
).does
def sync_period(user: User, *, period_us: int) -> Outcome | None:
    """Change `min_sync_ms` on every node. As after a restart, the next sync does not wait."""
    return user.set_sync_period(period_us // 1_000)


@Kind(
    "affinity",
    (Part("affinity", "text"),),
    Words("sessionAffinity is set to {affinity}", "sessionAffinity 调整为 {affinity}"),
    icon="person",
    explanation=Words(
        "**The Service's sessionAffinity is now {affinity}.** It applies only to new connections.",
        "**Service 的 sessionAffinity 现在是 {affinity}。** 它只适用于新连接。",
    ),
    acts_on=("Service",),
).does
def affinity(user: User, *, affinity: str) -> Outcome | None:
    """Set the Service's `sessionAffinity` to None or ClientIP. Each node needs a sync for it."""
    return user.set_affinity(affinity)


@Kind(
    "connections",
    (Part("count", "number"),),
    Words("The customers' open connections are set to {count}", "顾客的长连接数调整为 {count}"),
    icon="person",
    acts_on=("Service",),
).does
def connections(user: User, *, count: int) -> Outcome | None:
    """From now on, the customers share this many open connections, whatever `customers to` says.
    With 0, each request has its own.
    """
    return user.set_connections(count)


@Kind(
    "mode",
    (Part("mode", "words"),),
    Words("kube-proxy switches to {mode}", "kube-proxy 切换到 {mode}"),
    icon="restart",
    acts_on=("Service",),
).does
def mode(user: User, *, mode: str) -> Outcome | None:
    """Switch every node to a mode such as `nftables` or `ipvs lc` at once. The customers keep their
    open connections, and those of the client Pods are routed again.
    """
    return user.set_mode(mode)


FAULTS = Kinds.of(__name__)
# A stored scenario may quote each line: at 1000 request "kill web-1".
# `read_script` unwraps such a line, so no run has one.
_QUOTED_LINE = Kind(
    "request",
    (Part("data", "text"),),
    Words("The script runs “{data}”", "脚本执行“{data}”"),
    meaning="Run the line in quotes.",
    acts_on=("Pod", "Service"),
)
PHRASES = {
    "fail [the] readiness [probe] [of] NAME": "unready NAME",
    "fail NAME [readiness] [probe]": "unready NAME",
    "pass [the] readiness [probe] [of] NAME": "ready NAME",
    "pass NAME [readiness] [probe]": "ready NAME",
    "replace all [Pods]": "rollout",
    "replace NAME [with a new Pod]": "start NAME",
}
PURPOSES = {
    Purpose.CRASH: ("crash POD",),
    Purpose.RESTART: ("restart POD",),
    Purpose.ADD_WORK: ("start POD",),
    Purpose.REMOVE_WORK: ("delete POD",),
    Purpose.SCALE: ("scale NUMBER",),
    Purpose.ROLL_OUT: ("rollout",),
    Purpose.SET_RATE: ("rate NUMBER",),
    Purpose.FAIL_READINESS: ("unready POD",),
    Purpose.PASS_READINESS: ("ready POD",),
}
REASONS = {
    "starting": Words("{n} is still starting", "{n} 还在启动"),
    "gone": Words("{n} is already gone", "{n} 已经不存在"),
    "terminating": Words("{n} is already terminating", "{n} 已经在终止"),
    "probe_passes": Words("{n} is not failing its probe", "{n} 的探针并没有失败"),
    "probe_fails": Words("{n} is already failing its probe", "{n} 的探针本来就失败"),
    "canceled": Words("the opposite line cancels it", "相反的一行抵消了它"),
    "same_size": Words("the number of Pods is already {size}", "Pod 数量已经是 {size}"),
    "rolling": Words("another rollout is in progress", "另一次上线还在进行"),
    "no_pods": Words("there is no running Pod to replace", "没有可替换的运行中的 Pod"),
    "new_pod_unready": Words("the new Pod {pod} is not ready", "新 Pod {pod} 尚未就绪"),
    "new_pod_gone": Words(
        "it cannot continue, because the new Pod {pod} is gone", "新 Pod {pod} 已经不存在，无法继续"
    ),
}
LINES = Kinds(*FAULTS, _QUOTED_LINE, phrases=PHRASES, reasons=REASONS, purposes=PURPOSES)
"""Everything that a script can contain."""
register(SYSTEM, LINES)
