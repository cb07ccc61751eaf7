"""The preview of a Pod that does not exist yet, with its title and its caption."""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.framework.sampling import MIN_FEASIBLE_NODES_TO_FIND
from k8sedu.kube.scheduler.preemption.evaluator import NEVER, Preemption
from k8sedu.kube.scheduler.samples import Sample
from k8sedu.kube.scheduler.views.run_profile import RunProfile
from k8sedu.kube.scheduler.views.run_state import list_undetected_nodes
from k8sedu.kube.scheduler.views.run_words import describe_undetected_failure
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, plural, say, sentences
from k8sedu.trace import Frozen


class Preview(NamedTuple):
    """A scheduling cycle that changes nothing. It examines all nodes, however many there are."""

    explanation: Explanation
    preemption: Preemption | None
    obstacle: Words | None
    """Why no cycle would take place at all."""

    @property
    def node(self) -> str:
        """The node that would be chosen without preemption, or an empty string."""
        return "" if self.obstacle else self.explanation.node

    @property
    def victims(self) -> tuple[str, ...]:
        """The names of the Pods that would be preempted."""
        if self.obstacle or self.preemption is None:
            return ()
        return tuple(victim.key.removeprefix("default/") for victim in self.preemption.victims)


class Draft(NamedTuple):
    """The Pod to preview. `pod` and `jobs` are what it would add to the parameters of its run."""

    task: str
    pod: Frozen
    jobs: Frozen
    preview: Callable[[Sample], Preview]


def write_title(preview: Preview) -> Words:
    """Return the outcome of a preview."""
    explanation = preview.explanation
    outcome = Words("would stay Pending", "会保持 Pending")
    if preview.obstacle:
        outcome = Words("would not be scheduled", "不会被调度")
    elif preview.node and len(explanation.feasible) > MIN_FEASIBLE_NODES_TO_FIND:
        # A real cycle may stop its search before it reaches this node.
        outcome = say("scores best on {x}", "在 {x} 上得分最高", x=preview.node)
    elif preview.node and len(explanation.winners) > 1:
        templates = "would go to {x} or a node with the same score", "会被调度到 {x} 或同分的节点"
        outcome = say(*templates, x=preview.node)
    elif preview.node:
        outcome = say("would go to {x}", "会被调度到 {x}", x=preview.node)
    elif count := len(preview.victims):
        victims = (
            Words(plural(count, "Pod"), f"{count} 个 Pod") if count > 1 else preview.victims[0]
        )
        templates = "could preempt {victims} on {node}", "可以抢占 {node} 上的 {victims}"
        outcome = say(*templates, victims=victims, node=explanation.nominated_node)
    return say("Preview: {pod} {x}", "预览：{pod} {x}", pod=explanation.pod.name, x=outcome)


def write_caption(preview: Preview, sample: Sample, profile: RunProfile) -> Words:
    """Return the reason for the outcome of a preview."""
    explanation = preview.explanation
    if preview.obstacle:
        return preview.obstacle
    if preview.victims:
        return Words(
            "No node passes the filter, but evicting Pods of lower priority would make room.",
            "没有节点通过过滤，但驱逐优先级更低的 Pod 可以腾出空间。",
        )
    if not preview.node and NEVER in explanation.message:
        return Words(
            "No node passes the filter, and this Pod may not preempt others.",
            "没有节点通过过滤，而这个 Pod 不能抢占其他 Pod。",
        )
    if not preview.node and "DefaultPreemption" in profile.list_disabled("post_filter"):
        return Words(
            "No node passes the filter, and the profile disables preemption.",
            "没有节点通过过滤，而调度配置禁用了抢占。",
        )
    if not preview.node:
        return Words("No node passes the filter.", "没有节点通过过滤。")
    if preview.node in list_undetected_nodes(sample.frame):
        return describe_undetected_failure(preview.node)
    if not explanation.was_scored:
        return say("Only {x} passes the filter.", "只有 {x} 通过过滤。", x=preview.node)
    scores = Scores(explanation.weighted, preview.node, explanation.strategy)
    return sentences(scores.why(), *profile.explain_plugin(scores.deciding(scores.runner_up)))
