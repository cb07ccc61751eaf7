"""The captions for the steps of a cluster's run, written for readers who are new to Kubernetes.
They say which component does what, and what changes as a result.

Captions are derived from a step and the frames before and after it. In a run without frames,
captions only say which component does what.

`object_of(step)` is the kind and the key of the written object. Its states `before` and `after` are
empty if it does not exist then, or if the run has no frames.
"""

from collections.abc import Callable
from typing import SupportsIndex

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.customers.views.captions import describe_report
from k8sedu.kube.sim.frame_groups import PLACEHOLDERS
from k8sedu.kube.views.cluster import (
    custom_controllers,
    node_reports,
    pod_reports,
    requests,
    storage,
)
from k8sedu.kube.views.cluster.budgets import describe_budget
from k8sedu.kube.views.cluster.failures import fault, violation
from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    find_in_frame,
    format_as_typed,
    frame_before,
    is_request,
    label_object,
    object_of,
    pods,
    problem_of,
    sender_of,
)
from k8sedu.kube.views.cluster.picture.owners import is_silent
from k8sedu.kube.views.cluster.traffic import traffic
from k8sedu.kube.views.cluster.work import (
    describe_daemon_set_status,
    describe_job_status,
    describe_job_update,
    describe_new_job,
    is_everywhere,
)
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.kube.views.script_steps import (
    read_script_step,
)
from k8sedu.language import Words, inflect, plural, sentences
from k8sedu.trace import Frozen, Step, Trace

type CaptionFunction = Callable[[Trace, Step], Words]


def sentence(trace: Trace, step: SupportsIndex | Step) -> Words:
    """Return one or two sentences about a step. Text between `**` is bold.

    >>> write = Step(
    ...     0,
    ...     0,
    ...     "create",
    ...     "replicaset-controller",
    ...     Frozen(object="Pod/default/web-7d69448768-5lptw"),
    ...     None,
    ... )
    >>> sentence(Trace("kube", 0, Frozen(), (write,)), 0).en
    '**The ReplicaSet controller** creates the Pod web…5lptw. It has no node yet.'
    """
    shown_step = trace.step(step)
    object_kind, _ = object_of(shown_step)
    if shown_step.actor == PLACEHOLDERS and object_kind == "Secret":
        return _describe_placeholder(shown_step)
    is_removal = shown_step.kind == "update" and shown_step.detail.get("gone")
    if (
        is_removal
        and object_kind not in {"Pod", "VolumeAttachment"}
        and (object_kind, "update") in WRITES
    ):
        # The update has dropped the last finalizer, so there is no new state to describe.
        return describe_any_write(trace, shown_step._replace(actor=sender_of(trace, shown_step)))
    describe = WRITES.get((object_kind, shown_step.kind)) or NON_WRITE_CAPTIONS.get(shown_step.kind)
    if describe is None:
        describe = (
            custom_controllers.describe_custom_write
            if custom_controllers.is_custom_resource_write(trace, shown_step)
            else describe_any_write
        )
    return describe(trace, shown_step._replace(actor=sender_of(trace, shown_step)))


def _describe_placeholder(step: Step) -> Words:
    """Describe a write that no component of Kubernetes makes."""
    name = label_object(object_of(step)[1])
    return Words(
        f"**This simulation guesses** that a Pod would write the Secret {name}, and stores a"
        " placeholder.",
        f"**模拟器推测**某个 Pod 会写入 Secret {name}，因此先用占位内容代替。",
    )


# -- writes: Deployments and ReplicaSets -----------------------------------------------------------


def _describe_new_deployment(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    desired = after.get("replicas", 0)
    detail = (
        Words(f" It asks for {pods(desired)}.", f"期望 {desired} 个 Pod。")
        if after
        else Words("", "")
    )
    return caption_with_actor(
        step.actor,
        f"stores the Deployment {name} in the API server.{detail.en}",
        f"把 Deployment {name} 存到 API 服务器。{detail.zh}",
    )


def _describe_deployment_update(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    changes = []
    if before and before.images != after.images:
        old = ", ".join(before.images)
        new = ", ".join(after.images)
        changes.append(Words(f"its image changes from {old} to {new}", f"镜像从 {old} 改为 {new}"))
    if before and before.replicas != after.replicas:
        changes.append(
            Words(
                f"replicas change from {before.replicas} to {after.replicas}",
                f"从 {before.replicas} 个 Pod 改为 {after.replicas} 个",
            )
        )
    if before and before.paused != after.paused:
        changes.append(
            Words("its rollout is paused", "暂停上线")
            if after.paused
            else Words("its rollout resumes", "恢复上线")
        )
    if not changes:
        return describe_any_write(trace, step)
    en = " and ".join(change.en for change in changes)
    zh = "，".join(change.zh for change in changes)
    return caption_with_actor(
        step.actor, f"updates the Deployment {name}: {en}.", f"修改 Deployment {name}：{zh}。"
    )


def is_complete(trace: Trace, step: Step) -> bool:
    """Return whether this step completes a rollout: from now on all desired Pods run the latest
    version.
    """
    if step.kind != "status" or object_of(step)[0] not in ROLLED_OUT:
        return False
    is_rolled_out = ROLLED_OUT[object_of(step)[0]]
    before, after = before_and_after(trace, step)
    # A Deployment keeps this condition while it merely scales.
    was_done = is_rolled_out(before) or before.get("condition") == "NewReplicaSetAvailable"
    return is_rolled_out(after) and not was_done


def _is_rolled_out(deployment: Frozen) -> bool:
    return (
        bool(deployment)
        and deployment.condition == "NewReplicaSetAvailable"
        and deployment.updated == deployment.available == deployment.replicas > 0
    )


ROLLED_OUT = {"Deployment": _is_rolled_out, "DaemonSet": is_everywhere}
"""Kind → the function that returns whether all Pods of an object run the latest version."""


def _describe_deployment_status(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if not after:
        return describe_any_write(trace, step)
    images = ", ".join(after.images)
    if is_complete(trace, step):
        return Words(
            f"**The rollout of {name} is complete:** {_phrase_all_pods(after.replicas)} {images}.",
            f"**{name} 上线完成：** {after.replicas} 个 Pod 都使用 {images}。",
        )
    if before and before.updated != after.updated and before.available == after.available:
        return _describe_pod_count(
            step.actor, name, after.updated, after.replicas, Words("up to date", "是最新版本")
        )
    return _describe_pod_count(
        step.actor, name, after.available, after.replicas, Words("available", "可用")
    )


def _describe_pod_count(actor: str, name: str, count: int, desired: int, state: Words) -> Words:
    """Describe how many Pods are in a state. There may be more Pods than desired until the extra
    ones are deleted.
    """
    verb = inflect(count, "is", "are")
    en = f"{count} of {plural(desired, 'desired Pod')} of {name} {verb} {state.en}"
    if count > desired or not desired:
        en = f"{pods(count)} of {name} {verb} {state.en} ({desired} desired)"
    return caption_with_actor(
        actor, f"reports that {en}.", f"报告：{name} 期望 {desired} 个 Pod，{count} 个{state.zh}。"
    )


def _phrase_all_pods(count: int) -> str:
    return {1: "its Pod uses", 2: "both Pods use"}.get(count, f"all {count} Pods use")


def _describe_new_replica_set(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    images = ", ".join(after.get("images", ()))
    desired = after.get("replicas", 0)
    detail = (
        Words(
            f" for {images}. It asks for {pods(desired)}", f"，镜像 {images}，期望 {desired} 个 Pod"
        )
        if after
        else Words("", "")
    )
    return caption_with_actor(
        step.actor,
        f"creates the ReplicaSet {name}{detail.en}.",
        f"创建 ReplicaSet {name}{detail.zh}。",
    )


def _describe_scaling(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if before and before.owner != after.owner:
        return _describe_new_owner(step.actor, name, has_owner=bool(after.owner))
    if not before or before.replicas == after.replicas:
        return describe_any_write(trace, step)
    old = before.replicas
    new = after.replicas
    direction = Words("up", "扩") if new > old else Words("down", "缩")
    en = f"scales the ReplicaSet {name} {direction.en} from {old} to {new}."
    zh = f"把 ReplicaSet {name} 从 {old} 个{direction.zh}到 {new} 个。"
    return caption_with_actor(step.actor, en, zh)


def _describe_new_owner(actor: str, name: str, *, has_owner: bool) -> Words:
    if has_owner:
        return caption_with_actor(
            actor,
            f"adopts the ReplicaSet {name}, which had no owner.",
            f"收养原本没有属主的 ReplicaSet {name}。",
        )
    return caption_with_actor(
        actor,
        f"releases the ReplicaSet {name}, which now has no owner.",
        f"释放 ReplicaSet {name}，它现在没有属主。",
    )


def _describe_replica_set_status(trace: Trace, step: Step) -> Words:
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    if not after:
        return describe_any_write(trace, step)
    return _describe_pod_count(
        step.actor, name, after.ready, after.replicas, POD_LOOKS["Ready"].words
    )


# -- writes: Services and the rest -----------------------------------------------------------------


def _describe_endpoints(trace: Trace, step: Step) -> Words:
    """Describe a change of an EndpointSlice, which lists the Pods behind a Service."""
    # An EndpointSlice has the name of its Service, with a suffix.
    service = object_of(step)[1].rpartition("-")[0]
    old = find_in_frame(frame_before(trace, step), "Service", service).get("endpoints", ())
    new = find_in_frame(step.frame, "Service", service).get("endpoints", ())
    added = [pod for pod in new if pod not in old]
    removed = [pod for pod in old if pod not in new]
    name = label_object(service)
    changes = []
    if added:
        changes.append(
            Words(
                f"adds {_name_pods(added)} to the endpoints", f"加入 {_name_pods(added, zh=True)}"
            )
        )
    if removed:
        changes.append(
            Words(
                f"removes {_name_pods(removed)} from the endpoints",
                f"移除 {_name_pods(removed, zh=True)}",
            )
        )
    if not changes and step.kind == "create":
        changes.append(Words("creates the list of endpoints", "创建端点列表"))
    en = " and ".join(change.en for change in changes) or "updates the endpoints"
    zh = "，".join(change.zh for change in changes) or "更新端点"
    return caption_with_actor(
        step.actor,
        f"{en} of the Service {name}, which lists {pods(len(new))} as ready.",
        f"{zh}。Service {name} 列出 {len(new)} 个就绪的 Pod。",
    )


def _name_pods(keys: list[str], *, zh: bool = False) -> str:
    """Return the name of a single Pod, or the number of Pods."""
    if len(keys) == 1:
        return label_object(keys[0])
    return f"{len(keys)} 个 Pod" if zh else f"{len(keys)} Pods"


def _describe_budget_status(trace: Trace, step: Step) -> Words:
    frame = step.frame or Frozen()
    key = object_of(step)[1]
    if key not in frame.get("budgets", ()):
        return describe_any_write(trace, step)
    budget = describe_budget(frame, key)
    return caption_with_actor(step.actor, f"reports that the {budget.en}.", f"报告：{budget.zh}。")


WRITES: dict[tuple[str, str], CaptionFunction] = {
    ("Deployment", "create"): _describe_new_deployment,
    ("Deployment", "update"): _describe_deployment_update,
    ("Deployment", "status"): _describe_deployment_status,
    ("ReplicaSet", "create"): _describe_new_replica_set,
    ("ReplicaSet", "update"): _describe_scaling,
    ("ReplicaSet", "status"): _describe_replica_set_status,
    ("DaemonSet", "status"): describe_daemon_set_status,
    ("Job", "create"): describe_new_job,
    ("Job", "update"): describe_job_update,
    ("Job", "status"): describe_job_status,
    ("EndpointSlice", "create"): _describe_endpoints,
    ("EndpointSlice", "update"): _describe_endpoints,
    ("PodDisruptionBudget", "status"): _describe_budget_status,
    **node_reports.WRITES,
    **pod_reports.WRITES,
    **storage.WRITES,
}
"""Kind of object and of step → the function that returns its caption. `describe_any_write` handles
the rest.
"""


# -- steps that are not writes ---------------------------------------------------------------------


def _describe_start(_: Trace, step: Step) -> Words:
    count = len((step.frame or Frozen()).get("nodes", ()))
    if count:
        en = f"**A cluster of {plural(count, 'node')} is ready.**"
        zh = f"**有 {count} 个节点的集群准备好了。**"
    else:
        en = "**A cluster is ready.**"
        zh = "**集群准备好了。**"
    if (step.frame or Frozen()).get("pods"):
        return Words(en, zh)
    return Words(f"{en} It has no workload yet.", f"{zh} 还没有工作负载。")


def _describe_command(trace: Trace, step: Step) -> Words:
    lead = Words("The user runs", "用户输入")
    if is_request(step.detail.text):
        lead = Words("A client sends", "客户端发送")
    if read_script_step(trace.script, step).has_no_effect:
        lead = Words("This changes nothing", "这没有改变任何东西")
    command = format_as_typed(step.detail.text)
    return Words(f"**{lead.en}:** {command}", f"**{lead.zh}：** {command}")


def _describe_output(_: Trace, step: Step) -> Words:
    lines = step.detail.get("lines", ())
    problem = problem_of(step)
    # Without any regular output, show the notices, such as "No resources found".
    lines = lines or tuple(step.detail.get("problem", "").splitlines())
    if problem:
        return Words(
            f"**kubectl reports a problem:** {problem}", f"**kubectl 报告问题：** {problem}"
        )
    line_count = (
        Words(f" … ({len(lines)} lines)", f" …（共 {len(lines)} 行）")
        if len(lines) > 2
        else Words("", "")
    )
    first_lines = "; ".join(lines[:2])
    return Words(
        f"**kubectl prints:** {first_lines}{line_count.en}",
        f"**kubectl 输出：** {first_lines}{line_count.zh}",
    )


def _describe_rejection(_: Trace, step: Step) -> Words:
    if step.kind == "conflict":
        return caption_with_actor(
            step.actor,
            "gets a conflict: its write was based on an old version of the object.",
            "遇到冲突：它的写入基于对象的旧版本。",
        )
    # After a timeout, the write may still be carried out, so this does not say "rejected".
    message = step.detail.message
    return caption_with_actor(step.actor, f"gets an error: {message}", f"收到错误：{message}")


def _describe_election(_: Trace, step: Step) -> Words:
    lead = Words(
        f"**{step.actor} becomes the leader of etcd,** in term {step.detail.term}.",
        f"**{step.actor} 成为 etcd 的领导者（leader），** 任期 {step.detail.term}。",
    )
    components = (step.frame or Frozen()).get("components", Frozen())
    if not any(state.works for name, state in components.items() if "apiserver" in name):
        return lead
    return sentences(lead, Words("Objects can be written again.", "又可以写对象了。"))


def _describe_unschedulable(_: Trace, step: Step) -> Words:
    name = label_object(step.detail.pod)
    message = step.detail.message
    return Words(
        f"**The scheduler finds no node for {name}:** {message}",
        f"**调度器找不到能放 {name} 的节点：** {message}",
    )


def _describe_end(_: Trace, step: Step) -> Words:
    frame = step.frame or Frozen()
    pods = frame.get("pods", Frozen()).values()
    ready_pods = [pod for pod in pods if pod.ready and pod.phase == "Running"]
    ready = len(ready_pods)
    state = POD_LOOKS["Ready"].words
    if any(pod.node in frame.nodes and is_silent(frame.nodes[pod.node]) for pod in ready_pods):
        state = Words("listed as ready", "显示为就绪")
    verb = inflect(ready, "is", "are")
    return Words(
        f"**The run ends.** {ready or 'No'} {inflect(ready, 'Pod')} {verb} {state.en}.",
        f"**运行结束。** {ready} 个 Pod {state.zh}。",
    )


NON_WRITE_CAPTIONS: dict[str, CaptionFunction] = {
    "start": _describe_start,
    "command": _describe_command,
    "answer": _describe_output,
    "conflict": _describe_rejection,
    "refused": _describe_rejection,
    "fault": fault,
    "elected": _describe_election,
    "unschedulable": _describe_unschedulable,
    "synced": requests.describe_rule_sync,
    "answered": requests.describe_answered_request,
    "lost": requests.describe_lost_request,
    "end": _describe_end,
    "violation": violation,
    "traffic": traffic,
    REPORT: describe_report,
    "call": custom_controllers.describe_controller_call,
    "read": custom_controllers.describe_controller_call,
    "failed": custom_controllers.describe_controller_error,
    "notified": custom_controllers.describe_late_notification,
}
"""Kind of step → the function that returns its caption."""
