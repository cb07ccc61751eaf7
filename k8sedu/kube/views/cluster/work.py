"""The captions of DaemonSets and Jobs: they show how many nodes run the daemon, how much of a Job's
work is done, and how the Job finishes.
"""

from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    label_object,
    object_of,
    pods,
)
from k8sedu.language import Words, inflect, plural
from k8sedu.trace import Frozen, Step, Trace


def is_everywhere(daemon_set: Frozen) -> bool:
    """Return whether a DaemonSet runs its latest version on every matching node."""
    return (
        bool(daemon_set) and daemon_set.updated == daemon_set.available == daemon_set.replicas > 0
    )


def classify_job_status(trace: Trace, step: Step) -> str:
    """Return which news a Job's status contains: the Job or one of its Pods has finished. If there
    is no news, return an empty string.
    """
    before, after = before_and_after(trace, step)
    if before and after and before.end != after.end:
        return "Job ended"
    return (
        "Job counts"
        if before and after and _count_finished_pods(before) != _count_finished_pods(after)
        else ""
    )


def _count_finished_pods(job: Frozen) -> tuple[int, int]:
    return job.succeeded, job.failed


def describe_daemon_set_status(trace: Trace, step: Step) -> Words:
    """Describe the status of a DaemonSet.

    >>> frame = Frozen(daemons=Frozen({"default/log": Frozen(replicas=4, updated=4, available=4)}))
    >>> step = Step(
    ...     0, 0, "status", "daemonset-controller", Frozen(object="DaemonSet/default/log"), frame
    ... )
    >>> describe_daemon_set_status(Trace("kube", 0, Frozen(), (step,)), step).en
    '**The DaemonSet controller** reports that all 4 matching nodes run the daemon log.'
    """
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    if not after:
        return caption_with_actor(
            step.actor, f"counts the Pods of the DaemonSet {name}.", f"清点 {name} 的守护 Pod。"
        )
    if is_everywhere(after):
        count = after.replicas
        special_forms = {1: "the only matching node runs the", 2: "both matching nodes run the"}
        nodes_phrase = special_forms.get(count, f"all {count} matching nodes run the")
        return caption_with_actor(
            step.actor,
            f"reports that {nodes_phrase} daemon {name}.",
            f"报告：匹配的 {count} 个节点上都有 {name}。",
        )
    en = (
        f"reports that the daemon {name} is available on {after.available} of"
        f" {plural(after.replicas, 'matching node')}."
    )
    return caption_with_actor(
        step.actor,
        en,
        f"报告：匹配的 {after.replicas} 个节点中，{after.available} 个上的 {name} 可用。",
    )


def describe_new_job(trace: Trace, step: Step) -> Words:
    """Describe the creation of a Job, by a user or by a schedule."""
    name = label_object(object_of(step)[1])
    after = before_and_after(trace, step)[1]
    if after.get("planned_us") is not None:
        due = f"{after.planned_us / 1e6:g} s"
        return caption_with_actor(
            step.actor,
            f"creates the Job {name}, which was due at {due}.",
            f"创建 Job {name}，计划时间是 {due}。",
        )
    completions = after.get("completions", 0)
    detail = (
        Words(f": {pods(completions)} must succeed", f"：要有 {completions} 个 Pod 成功")
        if after
        else Words("", "")
    )
    return caption_with_actor(
        step.actor, f"creates the Job {name}{detail.en}.", f"创建 Job {name}{detail.zh}。"
    )


def describe_job_update(trace: Trace, step: Step) -> Words:
    """Describe a change of a Job's spec."""
    name = label_object(object_of(step)[1])
    before, after = before_and_after(trace, step)
    if not before or not after or before.get("is_suspended") == after.get("is_suspended"):
        return describe_any_write(trace, step)
    if after.is_suspended:
        return caption_with_actor(step.actor, f"suspends the Job {name}.", f"挂起 Job {name}。")
    return caption_with_actor(step.actor, f"resumes the Job {name}.", f"恢复 Job {name}。")


def describe_job_status(trace: Trace, step: Step) -> Words:
    """Describe the status of a Job."""
    name = label_object(object_of(step)[1])
    (before, after) = before_and_after(trace, step)
    if not after:
        return caption_with_actor(
            step.actor, f"counts the Pods of {name}.", f"清点 {name} 的 Pod。"
        )
    succeeded = after.succeeded
    completions = after.completions
    if after.end == "Failed":
        return caption_with_actor(
            step.actor,
            f"marks {name} as failed: {after.reason}.",
            f"把 {name} 标为失败：{after.reason}。",
        )
    if after.end:
        return caption_with_actor(
            step.actor,
            f"marks {name} as complete: {succeeded} of {completions} succeeded.",
            f"把 {name} 标为完成：{completions} 个中 {succeeded} 个成功。",
        )
    if before and after.failed > before.failed:
        en = f"records the {_format_ordinal(after.failed)} failure of {name}."
        return caption_with_actor(step.actor, en, f"报告：{name} 第 {after.failed} 次失败。")
    verb = inflect(completions, "has", "have")
    en = f"reports that {succeeded} of {plural(completions, 'Pod')} of {name} {verb} succeeded."
    return caption_with_actor(
        step.actor, en, f"报告：{name} 需要 {completions} 个成功，已有 {succeeded} 个。"
    )


def _format_ordinal(number: int) -> str:
    """Return an ordinal number in English.

    >>> [_format_ordinal(number) for number in (1, 2, 3, 11, 21)]
    ['1st', '2nd', '3rd', '11th', '21st']
    """
    if number % 100 in {11, 12, 13}:
        return f"{number}th"
    ending = {1: "st", 2: "nd", 3: "rd"}.get(number % 10, "th")
    return f"{number}{ending}"
