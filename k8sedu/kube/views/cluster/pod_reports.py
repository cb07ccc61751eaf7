"""The captions of a Pod's life: its creation, its node, the reports of its kubelet, and its
deletion.

`object_of(step)` is the kind and the key of the written Pod. In a frame, a Pod's `phase` is the
STATUS column of `kubectl get pods`. Its states `before` and `after` are empty if no frame has it.
"""

from k8sedu.kube.kubelet.active_deadline import EXCEEDED
from k8sedu.kube.kubelet.messages import NODE_HAD_CONDITION, NODE_IS_LOW, is_over_limit
from k8sedu.kube.kubelet.views.endings import list_stop_troubles
from k8sedu.kube.views.cluster.findings import read_findings
from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    find_in_frame,
    label_object,
    object_of,
)
from k8sedu.kube.views.cluster.storage import describe_disk_wait
from k8sedu.language import Words, sentences
from k8sedu.text.templates import values_of
from k8sedu.trace import Frozen, Step, Trace


def _describe_creation(_: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    pod = find_in_frame(step.frame, *object_of(step))
    if node := pod.get("node"):
        return caption_with_actor(
            step.actor,
            f"creates the Pod {name}, which already names its node, {node}.",
            f"创建 Pod {name}，它已经指定了节点 {node}。",
        )
    if node := pod.get("only_for"):
        return caption_with_actor(
            step.actor,
            f"creates the Pod {name}, which can run only on {node}.",
            f"创建 Pod {name}，它只能在 {node} 上运行。",
        )
    return caption_with_actor(
        step.actor,
        f"creates the Pod {name}. It has no node yet.",
        f"创建 Pod {name}。它还没有节点。",
    )


def _describe_update(trace: Trace, step: Step) -> Words:
    """Describe how a controller adopts or releases a Pod."""
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if not before or not after:
        return describe_any_write(trace, step)
    if step.actor == "job-controller" and before.owner == after.owner:
        return caption_with_actor(
            step.actor,
            f"removes its finalizer from {name}, so it no longer holds up that Pod's deletion.",
            f"移除 {name} 上的终结器（finalizer），不再阻止删除这个 Pod。",
        )
    # A user can change the owner, too, whatever the labels are.
    if before.owner == after.owner or not step.actor.endswith("-controller"):
        return describe_any_write(trace, step)
    if after.owner:
        return caption_with_actor(
            step.actor,
            f"adopts the Pod {name}: its labels match, and it had no owner.",
            f"收养 Pod {name}：标签匹配，且原本没有属主。",
        )
    if after.phase == "Running" and _is_running(step, after):
        return caption_with_actor(
            step.actor,
            f"releases the Pod {name}, which still runs, but has no owner.",
            f"释放 Pod {name}，它还在运行，但没有属主。",
        )
    return caption_with_actor(
        step.actor,
        f"releases the Pod {name}, which now has no owner.",
        f"释放 Pod {name}，它现在没有属主。",
    )


def _is_running(step: Step, pod: Frozen) -> bool:
    """Return whether the machine of the written Pod runs any of its containers."""
    node = find_in_frame(step.frame, "Node", pod.get("node", ""))
    return object_of(step)[1] in node.get("runs", ())


def _describe_binding(_: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    node = find_in_frame(step.frame, *object_of(step)).get("node", "")
    target = Words(node, f" {node}") if node else Words("a node", "一个节点")
    return caption_with_actor(
        step.actor, f"assigns the Pod {name} to {target.en}.", f"把 Pod {name} 分配给{target.zh}。"
    )


PHASES = {
    "ContainerCreating": Words("prepares the containers of {}.", "准备 {} 的容器。"),
    "ImagePullBackOff": Words("cannot pull an image of {}.", "拉取不到 {} 的镜像。"),
    "CrashLoopBackOff": Words(
        "reports that a container of {} waits for a restart.", "报告 {} 的一个容器在等待重启。"
    ),
    "PodInitializing": Words(
        "reports that the init containers of {} are done.", "报告 {} 的初始化容器已完成。"
    ),
    "OOMKilled": Words(
        "reports that the kernel has killed a container of {}: OOMKilled.",
        "报告内核杀死了 {} 的一个容器：OOMKilled。",
    ),
    "Completed": Words("reports that {} has completed.", "报告 {} 已完成。"),
    "Error": Words("reports that {} has failed.", "报告 {} 已失败。"),
    "Terminating": Words("reports that {} is terminating.", "报告 {} 正在终止。"),
}
"""State of a Pod → what its kubelet reports."""
EXITS = {
    "Completed": Words(
        "reports that a container of {} has exited with code 0.", "报告 {} 的一个容器已正常退出。"
    ),
    "Error": Words("reports that a container of {} has failed.", "报告 {} 的一个容器出错退出。"),
}
"""The same while the Pod itself has not finished. kubectl then shows the state of one container."""


def _describe_status(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if not after:
        return describe_any_write(trace, step)
    if not step.actor.startswith("kubelet"):
        return _describe_controller_status(name, before, after, step)
    if after.phase == "Running" and before.get("ready") and not after.ready:
        return caption_with_actor(
            step.actor, f"reports that {name} is not ready.", f"报告 {name} 未就绪。"
        )
    if after.phase == "Evicted":
        return _describe_kubelet_eviction(step, name, after)
    if (
        after.phase == "ContainerCreating"
        and (disk_caption := describe_disk_wait(step)) is not None
    ):
        return disk_caption
    if after.get("obstacle") == EXCEEDED.message:  # kubectl may well show it as Completed
        return caption_with_actor(
            step.actor,
            f"reports that {name} has failed: {EXCEEDED.reason}.",
            f"报告 {name} 已失败：{EXCEEDED.reason}。",
        )
    is_restarting = any(ending.is_restartable for ending in _read_endings(step, after).values())
    if after.phase in EXITS and after.counts and (is_restarting or _is_running(step, after)):
        return caption_with_actor(step.actor, *(text.format(name) for text in EXITS[after.phase]))
    return caption_with_actor(step.actor, *_describe_report(name, after))


def _read_endings(step: Step, pod: Frozen) -> dict[str, Frozen]:
    """Return how the containers of the written Pod have last ended."""
    findings = read_findings(step.frame, pod.get("node", ""), object_of(step)[1], step.time_us)
    return {name: topics.exit for name, topics in (findings or {}).items() if "exit" in topics}


def _describe_kubelet_eviction(step: Step, name: str, pod: Frozen) -> Words:
    """Describe an eviction by the kubelet, with the reason from the Pod's status."""
    message = pod.get("obstacle", "")
    if pressure := values_of(f"Pod was rejected: {NODE_HAD_CONDITION}", message):
        return caption_with_actor(
            step.actor,
            f"rejects the Pod {name}: {pod.node} is under {pressure['conditions']}.",
            f"拒绝 Pod {name}：{pod.node} 处于 {pressure['conditions']}。",
        )
    reason = Words("", "")
    if is_over_limit(message):
        reason = Words(": it exceeded its own disk limit", "：它超过了自己的磁盘限制")
    elif shortage := values_of(NODE_IS_LOW, message):
        condition = "MemoryPressure" if shortage["resource"] == "memory" else "DiskPressure"
        reason = Words(f": {pod.node} was under {condition}", f"：当时 {pod.node} 处于 {condition}")
    return caption_with_actor(
        step.actor, f"has evicted the Pod {name}{reason.en}.", f"已驱逐 Pod {name}{reason.zh}。"
    )


def _describe_report(name: str, pod: Frozen) -> Words:
    """Describe a kubelet's report from the status that `kubectl get pods` shows.

    >>> [
    ...     _describe_report("web", Frozen(phase=phase, ready=False)).en
    ...     for phase in ("Init:1/2", "Init:Error")
    ... ]
    ['initializes web: 1 of 2 init containers done.', 'reports Error for an init container of
    web.']
    """
    if pod.phase in PHASES:
        return Words(*(sentence.format(name) for sentence in PHASES[pod.phase]))
    prefix, _, detail = pod.phase.partition(":")
    if prefix == "Init" and "/" in detail:
        done, total = detail.split("/")
        return Words(
            f"initializes {name}: {done} of {total} init containers done.",
            f"初始化 {name}：{total} 个初始化容器中 {done} 个已完成。",
        )
    if prefix == "Init":
        return Words(
            f"reports {detail} for an init container of {name}.",
            f"报告 {name} 的一个初始化容器的状态：{detail}。",
        )
    if pod.phase != "Running":
        return Words(f"reports {pod.phase} for {name}.", f"报告 {name} 的状态：{pod.phase}。")
    if pod.ready:
        return Words(f"reports that {name} is ready.", f"报告 {name} 已就绪。")
    return Words(
        f"reports that {name} is running, but not ready.", f"报告 {name} 在运行，但未就绪。"
    )


def _describe_controller_status(name: str, before: Frozen, after: Frozen, step: Step) -> Words:
    """Describe a status update by a component other than the kubelet, such as after the kubelet has
    stopped reporting.
    """
    is_silent = find_in_frame(step.frame, "Node", after.node).get("ready") == "Unknown"
    is_marked = before.get("ready") and not after.ready
    if step.actor == "node-lifecycle-controller" and is_marked and is_silent:
        return caption_with_actor(
            step.actor,
            f"marks {name} as not ready: {after.node} stopped reporting.",
            f"把 {name} 标为未就绪，因为 {after.node} 停止上报。",
        )
    if step.actor in {"taint-eviction-controller", "pod-garbage-collector-controller"}:
        return caption_with_actor(
            step.actor,
            f"records in the status of {name} why it is being deleted.",
            f"在 Pod {name} 的状态里写下删除的原因。",
        )
    return caption_with_actor(
        step.actor, f"updates the status of the Pod {name}.", f"更新 Pod {name} 的状态。"
    )


def _describe_deletion(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    pod, _ = before_and_after(trace, step)
    is_running = _is_running(step, pod)
    if not step.detail.get("gone"):
        node = find_in_frame(step.frame, "Node", pod.get("node", ""))
        if is_running and node.kubelet and node.is_reachable and pod.phase != "Terminating":
            return caption_with_actor(
                step.actor,
                f"deletes the Pod {name}. Its containers get a grace period to shut down.",
                f"删除 Pod {name}。容器有宽限期来退出。",
            )
        return caption_with_actor(step.actor, f"deletes the Pod {name}.", f"删除 Pod {name}。")
    endings = _read_endings(step, pod)
    has_stopped = any("stop" in ending for ending in endings.values())
    if is_running or not has_stopped or not step.actor.startswith("kubelet"):
        return caption_with_actor(step.actor, f"removes the Pod {name}.", f"移除 Pod {name}。")
    removal = caption_with_actor(
        step.actor,
        f"has stopped the containers of {name}. The Pod is gone.",
        f"停止了 {name} 的容器，这个 Pod 已消失。",
    )
    return sentences(removal, *list_stop_troubles(endings)[:1])


def _describe_api_eviction(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    node = before_and_after(trace, step)[0].get("node", "")
    origin = Words(f" from {node}", f" {node} 上的") if node else Words("", "")
    return caption_with_actor(
        step.actor, f"evicts the Pod {name}{origin.en}.", f"驱逐{origin.zh} Pod {name}。"
    )


WRITES = {
    ("Pod", "create"): _describe_creation,
    ("Pod", "update"): _describe_update,
    ("Pod", "bind"): _describe_binding,
    ("Pod", "status"): _describe_status,
    ("Pod", "delete"): _describe_deletion,
    ("Pod", "evict"): _describe_api_eviction,
}
"""Kind of object and of step → the function that returns its caption."""
