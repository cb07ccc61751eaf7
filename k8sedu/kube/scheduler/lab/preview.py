"""What the scheduler would do with a Pod that does not exist yet."""

from __future__ import annotations

from typing import NamedTuple

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.attempts import visiting_order
from k8sedu.kube.scheduler.explain.explanation import Explanation, explain_decision
from k8sedu.kube.scheduler.framework import Framework, ties
from k8sedu.kube.scheduler.plugins.default_preemption import DefaultPreemption
from k8sedu.kube.scheduler.preemption.evaluator import NEVER, Preemption
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.sim.admission import Admission
from k8sedu.kube.scheduler.sim.live import Sample
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, plural, say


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


def admit_pod(pod: Pod, sample: Sample) -> Pod:
    """Return a Pod as the API server would store it."""
    admission = Admission()
    for item in sample.objects:
        if item.KIND not in {"Pod", "Node"}:
            admission.add(item)
    return admission.admit(pod)


def preview_pod(pod: Pod, sample: Sample, settings: Settings) -> Preview:
    """Run a scheduling cycle for an admitted Pod on a copy of the cluster."""
    cluster = Cluster(sample.objects, release=settings.release)
    kube = sample.frame.more
    nominator = Nominator()
    for other in sample.objects:
        if not isinstance(other, Pod) or other.spec.node_name:
            continue
        if other.key in kube.assumed:
            cluster.add(other.evolve(spec=other.spec.evolve(node_name=kube.assumed[other.key])))
        elif nominated_node := kube.pods[other.key].nominated:
            nominator.add(other, nominated_node)
    framework = Framework(settings.chosen_profile, cluster)
    decision = framework.schedule(
        pod,
        order=visiting_order(cluster.table),
        nominated=nominator.for_pod(pod),
        tie_break=ties.first if settings.tie_break == "first" else ties.heap_order,
    )
    explanation = explain_decision(framework, decision)
    preemption = decision.cycle.state.get(DefaultPreemption.NAME)
    return Preview(explanation, preemption, _find_obstacle(explanation, sample))


def _find_obstacle(explanation: Explanation, sample: Sample) -> Words | None:
    kube = sample.frame.more
    if not kube.apiserver.works:
        return Words("The API server is down.", "API 服务器已崩溃。")
    if not kube.scheduler.works:
        return Words("The scheduler is down.", "调度器已崩溃。")
    if explanation.pod.pod.spec.scheduler_name not in {
        "default-scheduler",
        explanation.profile_name,
    }:
        return Words("The Pod names another scheduler.", "这个 Pod 指定了别的调度器。")
    if not explanation.pre_enqueue.is_success:
        return Words("The Pod has a scheduling gate.", "这个 Pod 带有调度门控。")
    return None


def write_title(preview: Preview) -> Words:
    """Return the outcome of a preview."""
    explanation = preview.explanation
    outcome = Words("would stay Pending", "会保持 Pending")
    if preview.obstacle:
        outcome = Words("would not be scheduled", "不会被调度")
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


def write_caption(preview: Preview, sample: Sample) -> Words:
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
    if not preview.node:
        return Words("No node passes the filter.", "没有节点通过过滤。")
    node = sample.frame.more.nodes[preview.node]
    if not (node.works and node.reachable) and not node.silent:
        return say(
            "{x} does not respond, but the control plane has not noticed yet.",
            "{x} 没有响应，但控制平面还没有发现。",
            x=preview.node,
        )
    if not explanation.was_scored:
        return say("Only {x} passes the filter.", "只有 {x} 通过过滤。", x=preview.node)
    return Scores(explanation.weighted, preview.node, explanation.strategy).why()
