"""Captions about problems, such as a node that runs short of resources or cannot be reached, and
lost requests.
"""

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.messages import (
    CONSUMER,
    CONTAINER_OVER_LIMIT,
    NODE_HAD_CONDITION,
    NODE_IS_LOW,
    POD_OVER_LIMIT,
    VOLUME_OVER_LIMIT,
)
from k8sedu.kube.kubelet.views.beat_context import BeatContext, mebibytes, read_finding
from k8sedu.kube.kubelet.views.obstacles import describe_start_obstacle
from k8sedu.kube.kubelet.views.probe_causes import describe_throttling
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.text.templates import values_of
from k8sedu.trace import Frozen

OVER_LIMIT = Words(
    "It has written more than its ephemeral-storage limit of {limit}.",
    "它写入的数据超过了 ephemeral-storage 限制 {limit}。",
)
EVICTIONS = {
    VOLUME_OVER_LIMIT: Words(
        "It has filled its volume {volume} beyond the sizeLimit of {limit}.",
        "它的卷 {volume} 超过了 sizeLimit {limit}。",
    ),
    POD_OVER_LIMIT: OVER_LIMIT,
    CONTAINER_OVER_LIMIT: Words(
        "Its container {container} has written more than its ephemeral-storage limit of {limit}.",
        "它的容器 {container} 写入的数据超过了 ephemeral-storage 限制 {limit}。",
    ),
}
"""Eviction message → its reason, for evictions that do not mean that the node runs short of
resources.
"""
LOSSES = {
    "absent": Words("The Pod was not on the node.", "当时 Pod 不在节点上。"),
    "terminating": Words(
        "The Pod was terminating, so Services sent it no requests.",
        "当时 Pod 正在终止，Service 不把请求发给它。",
    ),
    "disconnected": Words("The node could not be reached.", "当时这个节点无法访问。"),
    "unready": Words(
        "The Pod was not ready, so Services sent it no requests.",
        "当时 Pod 没有就绪，Service 不把请求发给它。",
    ),
    "stopped": Words(
        "{server} was not running, but the Pod still counted as ready.",
        "当时 {server} 没有在运行，Pod 却仍算就绪。",
    ),
    "silent": Words(
        "{server} did not serve them, but the Pod still counted as ready.",
        "当时 {server} 不处理请求，Pod 却仍算就绪。",
    ),
    "overloaded": Words(
        "{server} can answer only {answers} of the {rate} per second, and clients give up after"
        " 10 s in its queue.",
        "每秒 {rate} 个请求中，{server} 只能响应 {answers} 个；排队超过 10 秒，客户端就放弃。",
    ),
}
"""Why a request was lost (`sim.requests.RequestRoute`) → its sentence."""


def describe_eviction(context: BeatContext) -> Statement:
    """Describe an eviction, which happens because the node runs short of resources or because the
    Pod has exceeded its own disk limit.
    """
    return read_eviction(context.pod, str(context.detail.message))


def read_eviction(pod: str, message: str, *, is_over: bool = False) -> Statement:
    """Return the headline for the message of an eviction. `is_over` puts it in the past."""
    if pressure := values_of(f"{{prefix}}{NODE_HAD_CONDITION}", f" {message}"):
        title = say("The kubelet has rejected {pod}", "kubelet 拒绝了 {pod}", pod=pod)
        forms = "The node had the condition {conditions}.", "当时节点处于 {conditions}。"
        return Statement.of(title, say(*forms, **pressure))
    forms = "The kubelet evicts {pod}", "kubelet 驱逐 {pod}"
    if is_over:
        forms = "The kubelet has evicted {pod}", "kubelet 驱逐了 {pod}"
    title = say(*forms, pod=pod)
    if shortage := values_of(NODE_IS_LOW, message):
        return Statement.of(title, *_describe_shortage(shortage))
    for template, reason in EVICTIONS.items():
        if values := values_of(template, message):
            return Statement.of(title, say(*reason, **values))
    return Statement.of(title, as_bilingual(message.strip()))


def _describe_shortage(shortage: dict[str, str]) -> list[Words]:
    is_disk = shortage["resource"] == "ephemeral-storage"
    threshold = say(
        "The node had only {left} of {resource} left, and the eviction threshold is {least}.",
        "节点的{resource}只剩 {left}，而驱逐阈值是 {least}。",
        left=_format_amount(shortage["left"]),
        least=_format_amount(shortage["least"]),
        resource=Words("disk space", "磁盘空间") if is_disk else Words("memory", "内存"),
    )
    consumer = values_of(f"{CONSUMER}{{others}}", shortage["consumers"])
    if consumer is None:
        return [threshold]
    forms = (
        "{container} used {used}, but requested only {requested}.",
        "{container} 用了 {used}，却只请求了 {requested}。",
    )
    if not Quantity(consumer["requested"]):
        forms = (
            "{container} used {used} without a request.",
            "{container} 用了 {used}，却没有请求。",
        )
    amounts = {name: _format_amount(consumer[name]) for name in ("used", "requested")}
    return [threshold, say(*forms, container=consumer["container"], **amounts)]


def _format_amount(quantity: str) -> str:
    return mebibytes(max(Quantity(quantity).value, 0))


def describe_silent_node(_: BeatContext) -> Statement:
    """Describe a node whose heartbeats have been missing for too long."""
    return Statement.of(
        Words("The cluster has marked the node as NotReady", "集群已把节点标记为 NotReady"),
        Words("That happens after 50 s without a heartbeat.", "50 秒收不到心跳就会这样。"),
        Words("Services do not use the Pods of such a node.", "Service 不使用这种节点上的 Pod。"),
    )


def describe_taint_eviction(context: BeatContext) -> Statement:
    """Describe the deletion of a Pod that the control plane cannot reach."""
    title = say(
        "The cluster deletes {pod}, whose toleration has expired",
        "容忍时间已到，集群删除 {pod}",
        pod=context.pod,
    )
    containers = context.after.get("containers", Frozen()).values()
    if not any(container.state == "running" for container in containers):
        return Statement(title)
    reason = Words(
        "The kubelet does not know this, so the Pod is still running.",
        "kubelet 不知道这件事，所以 Pod 还在运行。",
    )
    return Statement.of(title, reason)


def describe_missing_object(context: BeatContext) -> Statement:
    """Describe a container that cannot start, or a Pod whose volumes cannot be mounted."""
    start = read_finding(context.after, "start")
    refusal = start or Frozen(reason="refused", message=context.detail.message)
    return describe_start_obstacle(context.label, refusal)


def describe_lost_requests(context: BeatContext) -> Statement:
    """Describe that requests are lost, and why."""
    return describe_losses(context.pod, context.after)


def describe_losses(name: str, pod: Frozen) -> Statement:
    """Describe why a Pod has lost its latest request. `pod` is empty if it is not on the node."""
    title = say("Requests to {pod} are lost", "发给 {pod} 的请求丢了", pod=name)
    loss = pod.requests.get("loss") if pod else Frozen(reason="absent")
    if not loss:
        return Statement(title)
    cpu = read_finding(pod.containers[loss.server], "cpu") if loss.reason == "overloaded" else None
    throttling = describe_throttling(loss.server, cpu) if cpu else NOTHING
    return Statement.of(title, say(*LOSSES[loss.reason], **loss), throttling)


def describe_recovery(context: BeatContext) -> Statement:
    """Describe the end of a period in which requests were lost."""
    forms = "Requests to {pod} are no longer lost", "发给 {pod} 的请求不再丢失"
    return Statement(say(*forms, pod=context.pod))
