"""Captions about problems, such as a node that runs short of resources or cannot be reached, and
lost requests.
"""

from __future__ import annotations

from k8sedu.kube.kubelet.messages import (
    CONTAINER_OVER_LIMIT,
    NODE_HAD_CONDITION,
    NODE_IS_LOW,
    POD_OVER_LIMIT,
    VOLUME_OVER_LIMIT,
    cause_of,
)
from k8sedu.kube.kubelet.views.beat_context import BeatContext, mebibytes
from k8sedu.language import Words
from k8sedu.text.templates import translate_by_template, values_of

OVER_LIMIT = Words(
    "has exceeded its disk limit.** The kubelet evicts it.",
    "写入的数据超过了限制。** kubelet 驱逐它。",
)
EVICTIONS = {
    VOLUME_OVER_LIMIT: Words(
        "has filled its volume {volume} beyond its limit of {limit}.** The kubelet evicts the Pod.",
        "的卷 {volume} 超过了限制 {limit}。** kubelet 驱逐这个 Pod。",
    ),
    POD_OVER_LIMIT: OVER_LIMIT,
    CONTAINER_OVER_LIMIT: OVER_LIMIT,
    NODE_HAD_CONDITION: Words(
        "is rejected, because the node has {conditions}.** The kubelet does not start it.",
        "被拒绝，因为节点处于 {conditions}。** kubelet 不启动它。",
    ),
}
"""Eviction message → its caption, for evictions that do not mean that the node runs short of
resources.
"""


def describe_eviction(context: BeatContext) -> Words:
    """Describe an eviction, which happens because the node runs short of resources or because the
    Pod has exceeded its own disk limit.
    """
    node = context.frame.node
    message = str(context.detail.message)
    pod = context.pod
    shortage = values_of(NODE_IS_LOW, message)
    if shortage is None:
        fallback = Words(f"is evicted.** {message}", f"被驱逐。** {message}")
        explanation = translate_by_template(message, EVICTIONS) or fallback
        return Words(f"**{pod} {explanation.en}", f"**{pod} {explanation.zh}")
    is_disk = shortage["resource"] == "ephemeral-storage"
    free_bytes = node.disk - node.disk_used if is_disk else node.memory - node.used
    free_amount = mebibytes(max(0, free_bytes))
    resource_words = Words("of the disk", "磁盘") if is_disk else Words("of memory", "内存")
    if not shortage["consumers"]:
        return Words(
            f"**Only {free_amount} {resource_words.en} is left, so the kubelet evicts {pod}.**",
            f"**{resource_words.zh}只剩 {free_amount}，kubelet 驱逐 {pod}。**",
        )
    return Words(
        f"**Only {free_amount} {resource_words.en} is left, so the kubelet evicts {pod}.** It uses more than it"
        " requested.",
        f"**{resource_words.zh}只剩 {free_amount}，kubelet 驱逐 {pod}。** 它用的比请求的多。",
    )


def describe_silent_node(_: BeatContext) -> Words:
    """Describe a node whose heartbeats have been missing for too long."""
    return Words(
        "**The node has been silent for 50 s and is now NotReady.** Services no longer use its"
        " Pods; kubectl shows them as before.",
        "**集群 50 秒没有收到消息：节点变为 NotReady。** Service 不再使用它的 Pod；kubectl"
        " 显示的还是原来的样子。",
    )


def describe_taint_eviction(context: BeatContext) -> Words:
    """Describe the deletion of a Pod that the control plane cannot reach."""
    return Words(
        f"**The cluster deletes {context.pod}, whose toleration has expired.** The kubelet does not know"
        " this, so the containers keep running.",
        f"**容忍时间已到，集群删除 {context.pod}。** kubelet 不知道，容器继续运行。",
    )


def describe_missing_object(context: BeatContext) -> Words:
    """Describe a container that cannot start. Only the events give the reason."""
    cause = cause_of(str(context.detail.message))
    name = context.name or context.pod
    return Words(
        f"**{name} cannot start.** The kubelet reports: {cause}. It keeps retrying.",
        f"**{name} 不能启动。** kubelet 报告：{cause}。它会一再重试。",
    )


def describe_lost_requests(context: BeatContext) -> Words:
    """Describe that requests are lost, and why."""
    pod = context.pod
    after = context.after
    if context.frame.node.is_cut:
        cause = Words("The node cannot be reached.", "这个节点无法访问。")
    elif not after:  # a Pod's last requests are counted after it has left the node
        cause = Words("The Pod has been deleted.", "Pod 已经被删除。")
    elif not after.is_ready:
        cause = Words(
            "The Pod is not ready, so Services send it no requests.",
            "Pod 没有就绪，Service 不把请求发给它。",
        )
    elif after.requests.answers:
        cause = Words(
            "Clients give up after waiting for ten seconds.", "等待超过十秒，客户端放弃。"
        )
    else:
        server = next(
            (name for name, container in after.containers.items() if container.kind == "main"), ""
        )
        cause = Words(
            f"{server} does not answer, and Services have not noticed yet.",
            f"{server} 不回答，Service 还不知道。",
        )
    return Words(
        f"**Requests to {pod} are lost.** {cause.en}", f"**发给 {pod} 的请求丢了。** {cause.zh}"
    )


def describe_recovery(context: BeatContext) -> Words:
    """Describe the end of a period in which requests were lost."""
    return Words(
        f"**{context.pod} answers all requests again.**", f"**{context.pod} 又回答所有请求了。**"
    )
