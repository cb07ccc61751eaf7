"""What a step of a cluster does, and one caption for several steps that do the same."""

from typing import NamedTuple

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.customers.views.captions import classify_report
from k8sedu.kube.views.cluster.captions import is_complete, sentence
from k8sedu.kube.views.cluster.custom_controllers import (
    CALLS,
    classify_custom_step,
    is_custom_resource_write,
)
from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    label_object,
    object_of,
    problem_of,
    sender_of,
)
from k8sedu.kube.views.cluster.storage import is_silent
from k8sedu.kube.views.cluster.summaries import summarize_step
from k8sedu.kube.views.cluster.traffic import classify_traffic_report
from k8sedu.kube.views.cluster.work import classify_job_status
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step, Trace

EXTERNAL_CHANGE_KINDS = ("command", "fault", "elected")
"""The kinds of steps after which a failed action may succeed when it is repeated."""

SCALE = "scale ReplicaSet"
POD_READY = "Pod ready kubelet"
POD_GONE = "end Pod"

QUIET_POD_FIELDS = ("counts", "ip", "obstacle")
"""A status that changes only these fields gets no caption of its own."""
HIDDEN_CONTROLLERS = ("serviceaccount-controller", "root-ca-certificate-publisher-controller")
"""Controllers that create default objects in each namespace. Their steps are not shown."""


class Beat(NamedTuple):
    """Steps that share one caption, and the last step that the picture includes."""

    kind: str
    """What happens, such as "bind Pod", "scale ReplicaSet" or "fault"; see `kind_of`."""
    steps: tuple[Step, ...]
    last: int

    @property
    def step(self) -> Step:
        """The first step of the beat."""
        return self.steps[0]


def kind_of(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a step, or an empty string if the film does not show the step.
    The kind determines the pace of the film.

    >>> write = Step(0, 0, "bind", "kube-scheduler", Frozen(object="Pod/default/web-a"), None)
    >>> kind_of(Trace("kube", 0, Frozen(), (write,)), write)
    'bind Pod'
    """
    if step.kind in CALLS or is_custom_resource_write(trace, step):
        return classify_custom_step(trace, step)
    object_kind, _ = object_of(step)
    return _classify_write(trace, step) if object_kind else _classify_non_write(trace, step)


def _classify_write(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a write to a Kubernetes object, or "" to hide the write."""
    kind, _ = object_of(step)
    if is_silent(kind, step.kind) or step.actor in HIDDEN_CONTROLLERS or kind == "APIService":
        return ""
    before, after = before_and_after(trace, step)
    if kind == "Job" and step.kind == "status":
        return classify_job_status(trace, step)
    if step.kind == "status" and kind not in {"Pod", "VolumeAttachment"}:
        if is_complete(trace, step):
            return "rollout complete"
        return "node state" if kind == "Node" and before != after else ""
    if kind == "ReplicaSet" and step.kind == "update" and not step.detail.get("gone"):
        return _classify_replica_set_update(before, after)
    if kind == "Node" and before == after:
        return ""
    if kind == "EndpointSlice" and not _changes_endpoints(trace, step):
        return ""
    if kind == "Pod" and step.kind == "update" and step.actor == "job-controller":
        return ""  # the Job's status shows that the Pod was counted
    if kind == "Pod" and step.kind == "status":
        return _classify_pod_status(step, before, after)
    # "delete" may only begin a deletion; "end" means that the object is removed.
    verb = "end" if step.detail.get("gone") else step.kind
    return f"{verb} {kind}"


def _classify_replica_set_update(before: Frozen, after: Frozen) -> str:
    if before and before.replicas != after.replicas:
        return SCALE
    return "update ReplicaSet" if before and before.owner != after.owner else ""


def _changes_endpoints(trace: Trace, step: Step) -> bool:
    return _list_endpoints(trace, step.index - 1) != _list_endpoints(trace, step.index)


def _list_endpoints(trace: Trace, index: int) -> list[tuple[str, ...]]:
    frame = trace[index].frame or Frozen()
    return [service.endpoints for service in frame.get("services", Frozen()).values()]


def _classify_non_write(trace: Trace, step: Step) -> str:
    """Return the kind of a step that is not a write. Successful output of kubectl is left out,
    since the picture shows it, and so are rule updates without a visible cause.
    """
    if step.kind == "answer" and not problem_of(step):
        return ""
    if step.kind == "traffic":
        return classify_traffic_report(trace, step)
    if step.kind == REPORT:
        return classify_report(trace, step)
    cause_index = step.detail.get("because", -1)
    if step.kind == "synced" and cause_index >= 0 and not kind_of(trace, trace[cause_index]):
        return ""
    return step.kind


def _classify_pod_status(step: Step, before: Frozen, after: Frozen) -> str:
    """Return the kind of beat for a Pod's new status, such as "Pod ready kubelet"."""
    if before and after and before.without(*QUIET_POD_FIELDS) == after.without(*QUIET_POD_FIELDS):
        return ""
    if after.get("phase") == "Terminating":
        return ""  # the last report is about the deletion
    state = "ready" if after.get("ready") else after.get("phase", "")
    component = step.actor.partition("/")[0]
    return f"Pod {state} {component}"


# -- captions --------------------------------------------------------------------------------------


def describe_beat(trace: Trace, beat: Beat) -> Words:
    """Return the caption of a beat: the sentence of its only step, or one sentence for all
    steps.
    """
    names = list(dict.fromkeys(object_of(step)[1] for step in beat.steps))
    if beat.kind == SCALE:
        return _describe_scaling(trace, beat)
    if len(beat.steps) == 1:
        return sentence(trace, beat.step)
    if beat.kind == "synced":
        count = len({step.actor for step in beat.steps})
        return Words(
            f"**kube-proxy on {count} nodes** updates its rules.",
            f"**{count} 个节点上的 kube-proxy** 更新规则。",
        )
    actors = list(dict.fromkeys(sender_of(trace, step) for step in beat.steps))
    components = {actor.partition("/")[0] for actor in actors}
    component = min(components)
    template = PLURAL_CAPTIONS.get(f"{beat.kind} {component}") or PLURAL_CAPTIONS.get(beat.kind)
    if template is None or len(names) == 1 or len(components) > 1:
        return sentence(trace, beat.steps[-1])
    is_plural = component == "kubelet" and len(actors) > 1
    en, zh = (line.format(len(names), s="" if is_plural else "s") for line in template)
    if is_plural:
        return Words(f"**The kubelets** {en}", f"**各节点的 kubelet** {zh}")
    return caption_with_actor(actors[0], en, zh)


def summarize_beat(trace: Trace, beat: Beat) -> Words | None:
    """Return a short wording that says only who has done what, if the beat has one."""
    if len({object_of(step) for step in beat.steps}) > 1:
        return None
    return summarize_step(trace, beat.steps[-1])


def _describe_scaling(trace: Trace, beat: Beat) -> Words:
    """Return a single caption for a ReplicaSet that is scaled several times in one beat."""
    before = before_and_after(trace, beat.step)[0]
    after = before_and_after(trace, beat.steps[-1])[1]
    if before.replicas == after.replicas:
        return sentence(trace, beat.step)
    name = label_object(object_of(beat.step)[1])
    old = before.replicas
    new = after.replicas
    direction = Words("up", "扩") if new > old else Words("down", "缩")
    en = f"scales the ReplicaSet {name} {direction.en} from {old} to {new}."
    zh = f"把 ReplicaSet {name} 从 {old} 个{direction.zh}到 {new} 个。"
    return caption_with_actor(sender_of(trace, beat.step), en, zh)


PLURAL_CAPTIONS = {
    "create Pod": Words("create{s} {} Pods.", "创建 {} 个 Pod。"),
    "Pod ContainerCreating kubelet": Words(
        "prepare{s} the containers of {} Pods.", "准备 {} 个 Pod 的容器。"
    ),
    "Pod ready kubelet": Words("report{s} that {} Pods are ready.", "报告 {} 个 Pod 已就绪。"),
    "Pod Running kubelet": Words(
        "report{s} that {} Pods are running, but not ready.",
        "报告 {} 个 Pod 在运行，但未就绪。",
    ),
    "Pod Running node-lifecycle-controller": Words(
        "mark{s} {} Pods as not ready: their node stopped reporting.",
        "把 {} 个 Pod 标为未就绪，因为它们的节点停止上报。",
    ),
    "delete Pod": Words(
        "delete{s} {} Pods, which are now Terminating.", "删除 {} 个 Pod，它们进入终止状态。"
    ),
    "end Pod kubelet": Words(
        "confirm{s} that {} Pods have stopped, and the Pods are gone.",
        "确认 {} 个 Pod 已停止，这些 Pod 随即消失。",
    ),
    "evict Pod": Words("evict{s} {} Pods.", "驱逐 {} 个 Pod。"),
    "notified": Words(
        "receive{s} {} notifications that an earlier call needed.",
        "收到 {} 个通知，而之前的一次调用就需要它们。",
    ),
}
"""Kind of beat, perhaps with its actor → its caption for several objects. `{}` is their number, and
`{s}` is the verb's ending for a single actor.
"""
