"""What has failed around a Pod by the end of its run, and thereby outdates or holds up a step."""

from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.views.journey.facts import Facts
from k8sedu.language import Words, inflect, join_with_and, say, sentences


def describe_outage(facts: Facts, station: str) -> Words | None:
    """Return the parts of the control plane that a station needs, and that are down at the end."""
    programs = ["kube-apiserver"]
    if station == "scheduler":
        programs.append("kube-scheduler")
    elif station.endswith("controller"):
        programs.append("kube-controller-manager")
    down = [name for name in programs if not facts.witness.is_running(name)]
    texts = []
    if down:
        forms = "{x} {are} down.", "{x} 已停止。"
        texts.append(say(*forms, x=join_with_and(down), are=inflect(len(down), "is", "are")))
    if not facts.witness.is_running("etcd"):
        texts.append(Words("etcd has no leader.", "etcd 没有领导者。"))
    return sentences(*texts) if texts else None


def have_nodes_changed(facts: Facts, attempt: ObservedAttempt) -> bool:
    """Return whether a node has joined, left, or changed its taints or labels since an attempt."""
    then = {name: (node.spec, node.labels) for name, node in attempt.objects["Node"].items()}
    now = {node.name: (node.spec, node.labels) for node in facts.histories.list_objects("Node")}
    return then != now
