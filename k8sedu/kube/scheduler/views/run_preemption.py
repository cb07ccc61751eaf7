"""Why a preemption in a run chose its node, or found none. Runs up to 0.6.0 do not record it."""

from collections.abc import Iterator

from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.preemption.evaluator import NEVER, TERMINATING
from k8sedu.kube.scheduler.views.plugin_colors import summarize_reasons
from k8sedu.kube.scheduler.views.run_profile import RunProfile
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, say
from k8sedu.trace import Step

CHOICES = {
    "only": Words("the only candidate", "唯一的候选节点"),
    "pdb_violations": Words("fewest PDB violations", "违反的干扰预算最少"),
    "highest_priority": Words("lowest victim priority", "牺牲者的优先级最低"),
    # Each victim adds 2³¹ to the sum, so their number counts before their priorities.
    "sum_of_priorities": Words("fewest or lowest victims", "牺牲者最少或优先级之和最小"),
    "victims": Words("fewest victims", "牺牲者最少"),
    "latest_start": Words("youngest victims", "牺牲者启动最晚"),
    "tie": Words("first of equal candidates", "并列候选中的第一个"),
}


def explain_choice(nomination: Step) -> Words | None:
    """Return what sets the nominated node apart."""
    return CHOICES.get(nomination.expect_frame().more.get("preemption"))


def has_failed_to_preempt(refusal: Step) -> bool:
    """Return whether a Pod has found no victims, although it outranks a placed Pod."""
    has_failed = refusal.expect_frame().more.get("preemption") == "failed"
    return has_failed and any(_find_nodes_of_lower_pods(refusal))


def outranks_no_pod(refusal: Step) -> bool:
    """Return whether a Pod has a priority, although no placed Pod has a lower one."""
    pod = frame_of(refusal).more.pods.get(refusal.detail.pod)
    return pod is not None and pod.priority != 0 and not any(_find_nodes_of_lower_pods(refusal))


def explain_no_preemption(refusal: Step, profile: RunProfile) -> Words | None:
    """Return why a Pod that outranks a placed Pod has not even looked for victims."""
    if not any(_find_nodes_of_lower_pods(refusal)):
        return None
    name = shorten_pod_key(refusal.detail.pod)
    if "DefaultPreemption" in profile.list_disabled("post_filter"):
        return say(
            "{x} cannot preempt: the profile disables DefaultPreemption.",
            "调度配置禁用了 DefaultPreemption，所以 {x} 不能抢占。",
            x=name,
        )
    if NEVER in refusal.detail.message:
        return say(
            "{x} may not preempt: its preemptionPolicy is Never.",
            "{x} 的 preemptionPolicy 是 Never，所以不能抢占。",
            x=name,
        )
    if TERMINATING in refusal.detail.message:
        return say(
            "{x} may not preempt again while a victim terminates on its nominated node.",
            "提名节点上还有牺牲者在终止，所以 {x} 不能再次抢占。",
            x=name,
        )
    return None


def explain_failure(refusal: Step) -> dict[str, Words]:
    """Return why preemption does not help, for each node that has Pods of lower priority."""
    if not has_failed_to_preempt(refusal):
        return {}
    useless = Words("no eviction helps", "驱逐也无济于事")
    notes = dict.fromkeys(_find_nodes_of_lower_pods(refusal), useless)
    for node, messages in frame_of(refusal).more.obstacles.items():
        templates = "with all lower-priority Pods gone, {x}", "移走所有低优先级 Pod 后，{x}"
        notes[node] = say(*templates, x=summarize_reasons(messages))
    return notes


def _find_nodes_of_lower_pods(refusal: Step) -> Iterator[str]:
    pods = frame_of(refusal).more.pods
    if pending := pods.get(refusal.detail.pod):
        yield from (
            pod.node for pod in pods.values() if pod.node and pod.priority < pending.priority
        )
