"""A step in a few words, for a slide or a card that has no room for its caption.

A summary is a wording of its own. A part of the caption might say something else.
"""

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.customers.views.captions import summarize_report
from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    label_object,
    object_of,
    problem_of,
    sender_of,
)
from k8sedu.kube.views.script_steps import read_script_step
from k8sedu.language import Words, say
from k8sedu.stage.animation.lecture import shorten_to_bold_part
from k8sedu.trace import Step, Trace

SUMMARIES = {
    "unschedulable": (
        "**The scheduler finds no node for {pod}.**",
        "**调度器找不到能放 {pod} 的节点。**",
    ),
    "elected": (
        "**{actor} becomes the leader of etcd.**",
        "**{actor} 成为 etcd 的领导者（leader）。**",
    ),
    "answered": (
        "**The Service {service} answers a request.**",
        "**Service {service} 响应了一个请求。**",
    ),
    "lost": ("**A request to {service} is lost.**", "**发往 {service} 的一个请求丢失。**"),
    "violation": ("**An invariant is violated.**", "**违反了一条不变式。**"),
}
"""Kind of a step that is not a write → its summary."""
ACTIONS = {
    "refused": Words("gets an error.", "收到一个错误。"),
    "failed": Words("fails.", "出错。"),
    "call": Words("is called.", "被调用。"),
    "read": Words("reads its cache.", "读取缓存。"),
    "notified": Words("is notified late.", "很晚才收到通知。"),
    "synced": Words("updates its rules.", "更新规则。"),
}
"""The same for the kinds whose summary begins with the actor."""


def summarize_step(trace: Trace, step: Step) -> Words | None:
    """Return who does what in a step, without reasons, or None if its caption says no more."""
    if step.kind == "fault":
        return say("**{x}.**", "**{x}。**", x=read_script_step(trace.script, step).label)
    if step.kind == "violation" and "zh" in step.detail:
        # A search stores its finding only as a caption, whose bold lead is a sentence of its own.
        return shorten_to_bold_part(Words(step.detail.message, step.detail.zh))
    if step.kind == REPORT:
        return summarize_report(trace, step)
    if step.kind in SUMMARIES:
        names = {name: label_object(step.detail.get(name, "")) for name in ("pod", "service")}
        return say(*SUMMARIES[step.kind], actor=step.actor, **names)
    if step.kind in ACTIONS:
        return caption_with_actor(sender_of(trace, step), *ACTIONS[step.kind])
    if step.kind == "answer" and problem_of(step):
        return Words("**kubectl reports a problem.**", "**kubectl 报告问题。**")
    if "object" not in step.detail:
        return None
    return _summarize_write(trace, step._replace(actor=sender_of(trace, step)))


def _summarize_write(trace: Trace, step: Step) -> Words:
    kind, key = object_of(step)
    before, after = before_and_after(trace, step)
    name = label_object(key)
    if step.detail.get("gone"):
        return say("**The {kind} {x} is gone.**", "**{kind} {x} 已消失。**", kind=kind, x=name)
    if step.kind == "bind" and after:
        return say("**{x} is assigned to {node}.**", "**{x} 被分配给 {node}。**", x=name, **after)
    if kind == "Pod" and step.kind == "status" and after:
        if after.ready:
            return say("**{x} is reported ready.**", "**{x} 被报告为就绪。**", x=name)
        forms = "**{x} is not ready:** {phase}.", "**{x} 未就绪：** {phase}。"
        if not after.counts:
            forms = "**{x} is reported as {phase}.**", "**{x} 被报告为 {phase}。**"
        return say(*forms, x=name, **after)
    if kind == "Node" and before and after and before.ready != after.ready:
        condition = "Ready" if after.ready == "True" else "NotReady"
        return say("**{x} is now listed as {y}.**", "**{x} 现在显示为 {y}。**", x=name, y=condition)
    if kind == "Job" and after.get("end") and not before.get("end"):
        return say(
            "**The Job {x} has ended:** {end}.", "**Job {x} 已结束：** {end}。", x=name, **after
        )
    if (
        step.kind == "update"
        and before
        and after
        and before.get("replicas") != after.get("replicas")
    ):
        forms = (
            "**{kind} {x} is scaled to {replicas}.**",
            "**{kind} {x} 的副本数改为 {replicas}。**",
        )
        return say(*forms, kind=kind, x=name, replicas=after.replicas)
    return describe_any_write(trace, step)
