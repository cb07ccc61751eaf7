"""The captions of StatefulSets and their disks."""

from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    frame_before,
    label_object,
    object_of,
    pods,
)
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step, Trace

SILENT = {("ControllerRevision", ""), ("PersistentVolume", ""), ("PersistentVolumeClaim", "update")}
"""Kinds of objects and of steps without a caption, because the picture shows their results. An
empty kind of step stands for all writes.
"""


def is_silent(kind: str, verb: str) -> bool:
    """Return whether the film leaves out a write.

    >>> is_silent("ControllerRevision", "create"), is_silent("PersistentVolumeClaim", "create")
    (True, False)
    """
    return (kind, "") in SILENT or (kind, verb) in SILENT


def describe_new_stateful_set(trace: Trace, step: Step) -> Words:
    """Describe the creation of a StatefulSet."""
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    desired = after.get("replicas", 0)
    return caption_with_actor(
        step.actor,
        f"stores the StatefulSet {name} in the API server. It asks for {pods(desired)}.",
        f"把 StatefulSet {name} 存到 API 服务器。期望 {desired} 个 Pod。",
    )


def describe_stateful_set_update(trace: Trace, step: Step) -> Words:
    """Describe a change of a StatefulSet's replicas or image."""
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if before and before.images != after.images:
        old = ", ".join(before.images)
        new = ", ".join(after.images)
        en = f"its image changes from {old} to {new}"
        zh = f"镜像从 {old} 改为 {new}"
    elif before and before.replicas != after.replicas:
        en = f"replicas change from {before.replicas} to {after.replicas}"
        zh = f"从 {before.replicas} 个 Pod 改为 {after.replicas} 个"
    else:
        return caption_with_actor(
            step.actor, f"updates the StatefulSet {name}.", f"修改 StatefulSet {name}。"
        )
    return caption_with_actor(
        step.actor, f"updates the StatefulSet {name}: {en}.", f"修改 StatefulSet {name}：{zh}。"
    )


def describe_new_claim(_: Trace, step: Step) -> Words:
    """Describe the creation of a PVC, the disk of one Pod."""
    name = label_object(object_of(step)[1])
    return caption_with_actor(
        step.actor,
        f"creates the PVC {name}. By default, a claim outlives its Pod.",
        f"创建 PVC {name}。默认情况下，申领不随 Pod 删除。",
    )


def describe_claim_deletion(_: Trace, step: Step) -> Words:
    """Describe the deletion of a PVC, or the removal of its finalizer."""
    name = label_object(object_of(step)[1])
    if step.detail.get("gone"):
        return caption_with_actor(step.actor, f"removes the PVC {name}.", f"移除 PVC {name}。")
    return caption_with_actor(
        step.actor,
        f"deletes the PVC {name}. A claim remains as long as a Pod uses it.",
        f"删除 PVC {name}。只要还有 Pod 使用，申领就会保留。",
    )


def attachment(trace: Trace, step: Step) -> Words:
    """Describe how a disk is attached to a node or detached from it."""
    claim, node = _find_attached_disk(trace, step)
    is_requested = step.kind in {"create", "delete"} or step.detail.get("gone")
    if not claim or not (is_requested or _is_attached(step)):
        return describe_any_write(trace, step)
    if step.kind == "create":
        return caption_with_actor(
            step.actor,
            f"asks for the disk {claim} to be attached to {node}.",
            f"要求把磁盘 {claim} 挂接到 {node}。",
        )
    if step.detail.get("gone"):
        return caption_with_actor(
            step.actor,
            f"has detached the disk {claim} from {node}.",
            f"已把磁盘 {claim} 从 {node} 卸下。",
        )
    if step.kind == "delete":
        return caption_with_actor(
            step.actor,
            f"asks for the disk {claim} to be detached from {node}.",
            f"要求把磁盘 {claim} 从 {node} 卸下。",
        )
    return caption_with_actor(
        step.actor, f"has attached the disk {claim} to {node}.", f"已把磁盘 {claim} 挂接到 {node}。"
    )


def _is_attached(step: Step) -> bool:
    disks = (step.frame or Frozen()).get("disks", Frozen()).values()
    return any(disk.get("attachment") == object_of(step)[1] and disk.attached for disk in disks)


def _find_attached_disk(trace: Trace, step: Step) -> tuple[str, str]:
    """Return the PVC and the node of a VolumeAttachment, from the frame after or before a step."""
    after = (step.frame or Frozen()).get("disks", Frozen())
    before = frame_before(trace, step).get("disks", Frozen())
    name = object_of(step)[1]
    for disks in (after, before):
        for key, disk in disks.items():
            if disk.get("attachment") == name:
                return label_object(key), disk.node
    return "", ""


def describe_disk_wait(step: Step) -> Words | None:
    """Describe a Pod that cannot start because its disk is still attached to another node."""
    frame = step.frame or Frozen()
    pod = frame.get("pods", Frozen()).get(object_of(step)[1], Frozen())
    for name in pod.get("mounts", ()):
        _, _, claim_key = name.partition("/")
        disk = frame.get("disks", Frozen()).get(claim_key)
        if disk is not None and disk.node not in {"", pod.node}:
            claim = label_object(claim_key)
            pod_name = label_object(object_of(step)[1])
            return caption_with_actor(
                step.actor,
                f"cannot start {pod_name} yet: the disk {claim} is still attached to {disk.node}.",
                f"还不能启动 {pod_name}：磁盘 {claim} 仍挂接在 {disk.node} 上。",
            )
    return None


WRITES = {
    ("StatefulSet", "create"): describe_new_stateful_set,
    ("StatefulSet", "update"): describe_stateful_set_update,
    ("PersistentVolumeClaim", "create"): describe_new_claim,
    ("PersistentVolumeClaim", "delete"): describe_claim_deletion,
    **dict.fromkeys(
        (("VolumeAttachment", verb) for verb in ("create", "status", "update", "delete")),
        attachment,
    ),
}
"""Kind of object and of step → the function that returns its caption."""
