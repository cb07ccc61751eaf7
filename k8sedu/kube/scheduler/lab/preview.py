"""What the scheduler would do with a Pod that does not exist yet."""

from functools import partial

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.attempts import visiting_order
from k8sedu.kube.scheduler.explain.explanation import Explanation, explain_decision
from k8sedu.kube.scheduler.framework import Framework, ties
from k8sedu.kube.scheduler.plugins.default_preemption import DefaultPreemption
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.samples import Sample
from k8sedu.kube.scheduler.sim.admission import Admission
from k8sedu.kube.scheduler.sim.inputs import plan_added_pod
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.views.live.preview import Draft, Preview
from k8sedu.kube.scheduler.views.run_state import describe_control_plane
from k8sedu.language import Words


def plan_draft(pod: Pod, sample: Sample, settings: Settings) -> Draft:
    """Return what the picture needs to preview a Pod."""
    stored = admit_pod(pod, sample)
    # The plan takes its priority from the admitted Pod, and so needs no PriorityClass.
    pod = pod.evolve(spec=pod.spec.without("priority"))
    part = plan_added_pod(pod, at_ms=0, toleration_s=settings.toleration_s).apply_admission(stored)
    preview = partial(preview_pod, stored, settings=settings)
    return Draft(part.task, part.describe(), part.describe_job(), preview)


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
    if outage := describe_control_plane(sample.frame.more):
        return outage
    if explanation.pod.pod.spec.scheduler_name not in {
        "default-scheduler",
        explanation.profile_name,
    }:
        return Words("The Pod names another scheduler.", "这个 Pod 指定了别的调度器。")
    if not explanation.pre_enqueue.is_success:
        return Words("The Pod has a scheduling gate.", "这个 Pod 带有调度门控。")
    return None
