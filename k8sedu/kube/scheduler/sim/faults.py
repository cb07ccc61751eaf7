"""The lines of the scheduler's scripts: faults (a node crashes) and commands (a node is drained).

Faults have the same effects as in `kube.sim.faults`. To add a command, declare it here. The cluster
records it in a step of the kind "order", and takes an `ApiError` as its refusal.

Left out: changes to a Pod's spec, which is almost immutable.
"""

from dataclasses import replace

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.creation import CREATE, JOBS, create_pods, start_jobs
from k8sedu.kube.scheduler.sim.orders import PHRASES, SchedulerKinds
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.scheduler.sim.settings import APISERVER, SCHEDULER
from k8sedu.kube.sim.faults import FAULTS as CLUSTER_FAULTS
from k8sedu.language import Words
from k8sedu.sim import shared_faults
from k8sedu.sim.grammar import Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import no_effect, refuse
from k8sedu.sim.purposes import Purpose
from k8sedu.trace.script import Outcome
from k8sedu.workload.line_reasons import MACHINE_REASONS

SERVERS = {SCHEDULER: "kube-scheduler", APISERVER: "kube-apiserver"}
NODE = Part("node", "node name")
POD = Part("pod", "pod name")
KEY = Part("key", "key")
PURPOSES = {
    Purpose.CRASH: ("crash NAME",),
    Purpose.RESTART: ("restart NAME",),
    Purpose.CUT_OFF: ("isolate NAME",),
    Purpose.RECONNECT: ("reconnect NAME",),
    Purpose.ADD_WORK: ("create POD [FIELD=VALUE …]",),
    Purpose.REMOVE_WORK: ("delete POD",),
    Purpose.TAINT: ("taint NODE KEY=VALUE:EFFECT",),
    Purpose.UNTAINT: ("untaint NODE KEY",),
    Purpose.LABEL: ("label NODE KEY=VALUE",),
    Purpose.UNLABEL: ("unlabel NODE KEY",),
}
REASONS = {
    **MACHINE_REASONS,
    "not_joined": Words("{n} has not joined the cluster yet", "{n} 还没有加入集群"),
    "already_cordoned": Words("{n} is already cordoned", "{n} 已被标记为不可调度"),
    "not_cordoned": Words("{n} is not cordoned", "{n} 本来就可以调度"),
    "already_drained": Words("{n} is already drained", "{n} 已经腾空"),
    "has_taint": Words("{n} already has this taint", "{n} 已有这个污点"),
    "has_label": Words("{n} already has this label", "{n} 已有这个标签"),
    "no_label": Words("{n} has no such label", "{n} 没有这个标签"),
    "no_gates": Words("{n} has no scheduling gate", "{n} 没有调度门控"),
    "already_terminating": Words("{n} is already terminating", "{n} 已经在终止"),
    "name_taken": Words(
        "this run has already used the name {name}", "这次运行已经用过 {name} 这个名字"
    ),
    "no_apiserver": Words("the API server does not respond", "API 服务器没有响应"),
    "budget": Words(
        "a PodDisruptionBudget does not allow evicting {pod}", "干扰预算不允许驱逐 {pod}"
    ),
    "terminating": Words("kubectl has not seen {pod} end yet", "kubectl 还没有看到 {pod} 终止"),
}


# -- faults ----------------------------------------------------------------------------------------


@(
    shared_faults.crash.on("node", "scheduler", "API server")
    .offer(Words("crash", "使其崩溃（crash）"), "running")
    .does
)
def crash(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """Switch off a node with its Pods, or stop the `scheduler` or the `apiserver`."""
    if node in SERVERS:
        was_running = _is_running(cluster, node)
        if was_running:
            _switch_server(cluster, "stop", node)
        cluster.recording.note(f"{node}_down", node)
        return None if was_running else no_effect("already_down")
    if (kubelet := cluster.kubelets.on.get(node)) is None:
        return refuse("not_joined")
    if not kubelet.has_power:
        return no_effect("already_down")
    pods = kubelet.runs
    _fail_node(cluster, "crash", node)
    cluster.recording.note("node_crash", node, pods=pods)
    return None


@(
    shared_faults.restart.on("node", "scheduler", "API server")
    .offer(Words("restart", "重启（restart）"), "crashed")
    .does
)
def restart(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """Start a node, the `scheduler` or the `apiserver` after a crash."""
    if node in SERVERS:
        if _is_running(cluster, node):
            return no_effect("already_running")
        cluster.recording.note_start(node)
        _switch_server(cluster, "start", node)
        return None
    if (kubelet := cluster.kubelets.on.get(node)) is None:
        return refuse("not_joined")
    if kubelet.has_power:
        return no_effect("already_running" if kubelet.is_reachable else "only_cut_off")
    _repair_node(cluster, "restart", node)
    cluster.recording.note("node_restart", node)
    return None


@(
    shared_faults.resume.on("node")
    .offer(Words("reconnect", "重新连接（reconnect）"), "isolated")
    .does
)
def resume(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """Reconnect a node."""
    if (kubelet := cluster.kubelets.on.get(node)) is None:
        return refuse("not_joined")
    was_cut_off = not kubelet.is_reachable
    _repair_node(cluster, "resume", node)
    cluster.recording.note("node_back", node)
    if was_cut_off:
        return None
    return no_effect("not_cut_off" if kubelet.has_power else "crashed")


@(
    replace(shared_faults.pause, undo=resume)
    .on("node")
    .offer(Words("isolate", "隔离（isolate）"), "connected")
    .does
)
def pause(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """Cut a node off from the control plane. Its Pods keep running."""
    if (kubelet := cluster.kubelets.on.get(node)) is None:
        return refuse("not_joined")
    was_reachable = kubelet.is_reachable
    _fail_node(cluster, "pause", node)
    cluster.recording.note("node_cut_off", node)
    return None if was_reachable else no_effect("already_cut_off")


def _is_running(cluster: ScheduleCluster, server: str) -> bool:
    return cluster.scheduler.works if server == SCHEDULER else bool(cluster.api_servers.running)


def _switch_server(cluster: ScheduleCluster, kind: str, server: str) -> None:
    CLUSTER_FAULTS[kind].do(cluster, target=SERVERS[server])
    for kubelet in cluster.kubelets.on.values():
        kubelet.renew()  # nodes do not count as lost because of an outage of the API server


def _fail_node(cluster: ScheduleCluster, kind: str, node: str) -> None:
    cluster.recording.failed_us.setdefault(node, cluster.now_us)
    CLUSTER_FAULTS[kind].do(cluster, target=node)


def _repair_node(cluster: ScheduleCluster, kind: str, node: str) -> None:
    CLUSTER_FAULTS[kind].do(cluster, target=node)
    if node not in cluster.recording.silent:
        cluster.recording.failed_us.pop(node, None)  # the control plane has not noticed the failure


# -- commands for nodes ----------------------------------------------------------------------------


@(
    Kind("cordon", (NODE,), Words("{n} becomes unschedulable", "{n} 变为不可调度"))
    .on("node")
    .offer(Words("cordon", "标记为不可调度（cordon）"), "schedulable")
    .does
)
def cordon(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """Keep new Pods off a node."""
    return _change_node(cluster, f"cordon {node}", node=node, otherwise="already_cordoned")


@(
    Kind("uncordon", (NODE,), Words("{n} is no longer cordoned", "{n} 恢复可调度"))
    .on("node")
    .offer(Words("uncordon", "恢复可调度（uncordon）"), "cordoned")
    .does
)
def uncordon(cluster: ScheduleCluster, *, node: str) -> Outcome | None:
    """End a cordon."""
    return _change_node(cluster, f"uncordon {node}", node=node, otherwise="not_cordoned")


@(
    Kind(
        "drain",
        (NODE,),
        Words(
            "kubectl cordons {n} and asks to evict its Pods",
            "kubectl 把 {n} 标记为不可调度，并请求驱逐其 Pod",
        ),
        acts_on=("node",),
    )
    .offer(Words("drain", "腾空（drain）"), "schedulable", "cordoned")
    .does
)
def drain(cluster: ScheduleCluster, *, node: str) -> Outcome:
    """Cordon a node, and evict its Pods as PodDisruptionBudgets allow."""
    # Like kubectl itself, this loads on first use.
    from k8sedu.kube.scheduler.sim.drain import Drain

    return Drain(cluster, node).start()


@(
    Kind(
        "taint",
        (NODE, Part("taint", "taint")),
        Words("{n} gets the taint", "{n} 被打上该污点"),
        acts_on=("node",),
    )
    .offer(Words("add a taint", "添加污点（taint）"), "untainted")
    .does
)
def taint(cluster: ScheduleCluster, *, node: str, taint: str) -> Outcome | None:
    """Add a taint to a node, or change its value."""
    command = f"taint node {node} {taint} --overwrite"
    return _change_node(cluster, command, node=node, otherwise="has_taint")


@(
    Kind("untaint", (NODE, KEY), Words("{n} loses the taint", "{n} 的该污点被移除"))
    .on("node")
    .offer(Words("remove its taints", "移除污点（untaint）"), "tainted")
    .does
)
def untaint(cluster: ScheduleCluster, *, node: str, key: str) -> Outcome | None:
    """Remove a node's taints with this key."""
    return _change_node(cluster, f"taint node {node} {key}-", node=node, otherwise="unchanged")


@Kind(
    "label",
    (NODE, Part("label", "label")),
    Words("{n} gets the label", "{n} 被加上该标签"),
    acts_on=("node",),
).does
def label(cluster: ScheduleCluster, *, node: str, label: str) -> Outcome | None:
    """Add a label to a node, or change its value."""
    command = f"label node {node} {label} --overwrite"
    return _change_node(cluster, command, node=node, otherwise="has_label")


@Kind("unlabel", (NODE, KEY), Words("{n} loses the label", "{n} 的该标签被移除")).on("node").does
def unlabel(cluster: ScheduleCluster, *, node: str, key: str) -> Outcome | None:
    """Remove a label from a node."""
    return _change_node(cluster, f"label node {node} {key}-", node=node, otherwise="no_label")


def _change_node(
    cluster: ScheduleCluster, command: str, *, node: str, otherwise: str
) -> Outcome | None:
    """Run a kubectl command. `otherwise` is the reason if it succeeds without changing the node."""
    old_state = _read_node(cluster, node)
    result = cluster.admin_kubectl.run(command, now_ms=cluster.now_ms)
    if result.exit:
        return refuse("error", message=result.problem)
    return no_effect(otherwise) if _read_node(cluster, node) == old_state else None


def _read_node(cluster: ScheduleCluster, name: str) -> object:
    """Return what commands can change about a node."""
    node = cluster.recording.nodes.get(name)
    if node is None:
        return None
    taints = {(entry.key, entry.value, entry.effect) for entry in node.spec.taints}
    return bool(node.spec.unschedulable), taints, node.metadata.labels


# -- commands for Pods -----------------------------------------------------------------------------


@Kind(
    "create",
    (Part("pod", "words"),),
    Words("{n} is created", "{n} 被创建"),
    explanation=Words("**{n} is created.**", "**{n} 被创建。**"),
    acts_on=("Pod",),
    menus={"active": Words("create a copy", "再创建一个（create）")},
    syntax=CREATE,
).does
def create(cluster: ScheduleCluster, *, pod: str) -> Outcome:
    """Create a Pod, as in `create web cpu=1 apart=node`. With `replicas=3`, create a ReplicaSet."""
    line = PodLine.parse(pod)
    cluster.script.line.update(targets=(line.name,))
    return create_pods(cluster, line)


@Kind(
    "jobs",
    (Part("rate", "number"),),
    Words("jobs per minute: {rate}", "每分钟 {rate} 个作业"),
    explanation=Words(
        "**The rate of new jobs is now {rate} per minute.** A job is a Pod that runs for a short time.",
        "**新作业的速率现在是每分钟 {rate} 个。** 一个作业就是一个只运行一小段时间的 Pod。",
    ),
    acts_on=("Pod",),
    syntax=JOBS,
).does
def jobs(cluster: ScheduleCluster, *, rate: int) -> None:
    """From now on, create Pods of random sizes that finish after 10 to 40 s. 0 stops them."""
    start_jobs(cluster, rate)


@(
    Kind("delete", (POD,), Words("{n} is deleted", "{n} 被删除"))
    .on("Pod")
    .offer(Words("delete", "删除（delete）"), "active")
    .does
)
def delete(cluster: ScheduleCluster, *, pod: str) -> Outcome | None:
    """Delete a Pod."""
    namespace, name = resolve_pod(cluster, pod)
    old_pod = cluster.recording.pods.get(f"{namespace}/{name}")
    command = f"delete pod {name} -n {namespace} --wait=false"
    result = cluster.admin_kubectl.run(command, now_ms=cluster.now_ms)
    if result.exit:
        return refuse("error", message=result.problem)
    if old_pod and old_pod.metadata.deletion_timestamp and old_pod.key in cluster.recording.pods:
        return no_effect("already_terminating")
    return None


@(
    Kind("ungate", (POD,), Words("{n} loses its gates", "{n} 的调度门控被移除"))
    .on("Pod")
    .offer(Words("remove its gates", "移除调度门控（ungate）"), "gated")
    .does
)
def ungate(cluster: ScheduleCluster, *, pod: str) -> Outcome | None:
    """Remove all scheduling gates of a Pod."""
    namespace, name = resolve_pod(cluster, pod)
    old_pod: Pod = cluster.admin.get(Pod, name, namespace=namespace)
    cluster.admin.update(old_pod.evolve(spec=old_pod.spec.without("scheduling_gates")))
    return None if old_pod.spec.scheduling_gates else no_effect("no_gates")


@Kind("bind", (POD, NODE), Words("{n} bypasses the scheduler", "{n} 绕过了调度器")).on("Pod").does
def bind(cluster: ScheduleCluster, *, pod: str, node: str) -> None:
    """Bind a Pod to a node, as a different scheduler would."""
    namespace, name = resolve_pod(cluster, pod)
    cluster.admin.bind(name, node, namespace=namespace, now_ms=cluster.now_ms)


def resolve_pod(cluster: ScheduleCluster, name: str) -> tuple[str, str]:
    """Return the namespace and the name of the Pod that a line means, and record it as a target."""
    key = cluster.recording.task_pods.find(name) or f"default/{name}"
    target = key.removeprefix("default/")
    line = cluster.script.line
    record = cluster.script.records[line.number]
    targets = tuple(dict.fromkeys((target, *record.targets)))
    line.update(targets=targets, arguments=record.arguments.evolve(pod=target))
    namespace, _, pod_name = key.partition("/")
    return namespace, pod_name


FAULTS = SchedulerKinds.of(__name__, phrases=PHRASES, reasons=REASONS, purposes=PURPOSES)
