"""The warnings about a manifest whose containers will start only because the cluster guesses.

`kubectl get pods` shows such a Pod as Running, and few people read the events of a healthy Pod. So
the command that submits the manifest prints the guesses that the kubelet will report later.
"""

from k8sedu.kube.api.objects.meta import ApiObject, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.guesses import as_sentence
from k8sedu.kube.sim.container_behavior import start_guesses
from k8sedu.kube.sim.settings import Settings

WORKLOADS = {
    "CronJob",
    "DaemonSet",
    "Deployment",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "StatefulSet",
}


def start_warnings(
    new: ApiObject, old: ApiObject | None, scenario: Scenario, settings: Settings
) -> list[str]:
    """Return the guesses that a write adds. A new label or replica count repeats none of them."""
    if not settings.has_detailed_nodes:
        return []
    old_guesses = _list_guesses(old, scenario, settings) if old is not None else []
    return [
        as_sentence(guess)
        for guess in _list_guesses(new, scenario, settings)
        if guess not in old_guesses
    ]


def _list_guesses(api_object: ApiObject, scenario: Scenario, settings: Settings) -> list[str]:
    pod = _pod_of(api_object) if api_object.BUILT_IN in WORKLOADS else api_object
    if not isinstance(pod, Pod):
        return []
    return [
        guess
        for container in all_containers(pod)
        for guess in start_guesses(pod, container, scenario, settings)
    ]


def _pod_of(workload: ApiObject) -> Pod:
    """Return a Pod as a workload would create it. Its owner decides whether it is a task."""
    kind = workload.KIND
    spec = workload.document()["spec"]
    if kind == "CronJob":
        kind = "Job"
        spec = spec["jobTemplate"]["spec"]
    pod = Pod.of(spec.get("template") or {})
    owner = OwnerReference(kind=kind, controller=True)
    return pod.evolve(metadata=pod.metadata.evolve(owner_references=(owner,)))
