"""The captions of a Pod's life: its creation, its node, the reports of its kubelet, and its
deletion.

`object_of(step)` is the kind and the key of the written Pod. In a frame, a Pod's `phase` is the
STATUS column of `kubectl get pods`. Its states `before` and `after` are empty if no frame has it.
"""

from __future__ import annotations

from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    find_in_frame,
    label_object,
    object_of,
)
from k8sedu.kube.views.cluster.storage import describe_disk_wait
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step, Trace


def _describe_creation(_: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    node = find_in_frame(step.frame, *object_of(step)).get("only_for", "")
    if node:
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
    if step.actor == "job-controller":
        # The Job controller removes its finalizer once the Job's status includes the Pod.
        return caption_with_actor(
            step.actor,
            f"has counted {name}, which can now be deleted.",
            f"清点过 {name}，现在可以删除它。",
        )
    if not before or not after or before.owner == after.owner:
        return describe_any_write(trace, step)
    if after.owner:
        return caption_with_actor(
            step.actor,
            f"adopts the Pod {name}: its labels match, and it has no owner.",
            f"收养 Pod {name}：标签匹配，且没有属主。",
        )
    return caption_with_actor(
        step.actor,
        f"releases the Pod {name}, which keeps running without an owner.",
        f"释放 Pod {name}，它没有属主，继续运行。",
    )


def _describe_binding(_: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    node = find_in_frame(step.frame, *object_of(step)).get("node", "")
    target = Words(node, f" {node}") if node else Words("a node", "一个节点")
    return caption_with_actor(
        step.actor, f"assigns the Pod {name} to {target.en}.", f"把 Pod {name} 分配给{target.zh}。"
    )


PHASES = {
    "ContainerCreating": Words("prepares the containers of {}.", "准备 {} 的容器。"),
    "ImagePullBackOff": Words(
        "cannot pull the image of {}, and will retry.", "拉取不到 {} 的镜像，稍后再试。"
    ),
    "CrashLoopBackOff": Words(
        "reports that {} has crashed, and will restart it.", "报告 {} 崩溃，稍后重启它。"
    ),
    "PodInitializing": Words(
        "has run the init containers of {}, and starts the app containers.",
        "运行完 {} 的初始化容器，正在启动应用容器。",
    ),
    "OOMKilled": Words(
        "reports that the kernel has killed a container of {}: OOMKilled.",
        "报告内核杀死了 {} 的一个容器：OOMKilled。",
    ),
    "Completed": Words("reports that {} has completed.", "报告 {} 已完成。"),
    "Error": Words("reports that {} has failed.", "报告 {} 已失败。"),
    "Terminating": Words(
        "reports that the containers of {} are terminating.", "报告 {} 的容器正在终止。"
    ),
}
"""State of a Pod → what its kubelet reports."""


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
        return _describe_kubelet_eviction(step, name, after.node)
    if (
        after.phase == "ContainerCreating"
        and (disk_caption := describe_disk_wait(step)) is not None
    ):
        return disk_caption
    return caption_with_actor(step.actor, *_describe_report(name, after))


def _describe_kubelet_eviction(step: Step, name: str, node: str) -> Words:
    """Describe an eviction by the kubelet, which happens because its node is short of resources or
    because the Pod exceeds a limit.
    """
    conditions = ", ".join(find_in_frame(step.frame, "Node", node).get("pressure", ()))
    reason = (
        Words(f": {node} is under {conditions}", f"：{node} 处于 {conditions}")
        if conditions
        else Words("", "")
    )
    return caption_with_actor(
        step.actor, f"has evicted the Pod {name}{reason.en}.", f"已驱逐 Pod {name}{reason.zh}。"
    )


def _describe_report(name: str, pod: Frozen) -> Words:
    """Describe a kubelet's report from the status that `kubectl get pods` shows.

    >>> [
    ...     _describe_report("web", Frozen(phase=phase, ready=False)).en
    ...     for phase in ("Init:1/2", "Init:Error")
    ... ]
    ['runs the init containers of web: 1 of 2 have finished.', 'cannot continue the init
    containers of web: Error.']
    """
    if pod.phase in PHASES:
        return Words(*(sentence.format(name) for sentence in PHASES[pod.phase]))
    prefix, _, detail = pod.phase.partition(":")
    if prefix == "Init" and "/" in detail:
        done, total = detail.split("/")
        return Words(
            f"runs the init containers of {name}: {done} of {total} have finished.",
            f"运行 {name} 的初始化容器：{total} 个中 {done} 个已完成。",
        )
    if prefix == "Init":
        return Words(
            f"cannot continue the init containers of {name}: {detail}.",
            f"报告 {name} 的初始化容器无法继续：{detail}。",
        )
    if pod.phase != "Running":
        return Words(f"reports {pod.phase} for {name}.", f"报告 {name} 的状态：{pod.phase}。")
    if pod.ready:
        return Words(f"reports that {name} is ready.", f"报告 {name} 已就绪。")
    return Words(
        f"reports that {name} is running, but not ready yet.", f"报告 {name} 在运行，但还没有就绪。"
    )


def _describe_controller_status(name: str, before: Frozen, after: Frozen, step: Step) -> Words:
    """Describe a status update by a component other than the kubelet, such as after the kubelet has
    stopped reporting.
    """
    if before and before.ready and not after.ready:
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


def _describe_deletion(_: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    is_kubelet = step.actor.startswith("kubelet")
    if step.detail.get("gone"):
        if is_kubelet:
            return caption_with_actor(
                step.actor,
                f"has stopped the containers of {name}. The Pod is gone.",
                f"停止了 {name} 的容器，这个 Pod 已消失。",
            )
        return caption_with_actor(step.actor, f"removes the Pod {name}.", f"移除 Pod {name}。")
    return caption_with_actor(
        step.actor,
        f"deletes the Pod {name}. Its containers get a grace period to shut down.",
        f"删除 Pod {name}。容器有宽限期来退出。",
    )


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
