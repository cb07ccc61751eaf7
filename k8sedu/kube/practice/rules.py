"""The ground rules: harmful shortcuts that solve no task, whatever its goal is.

A rule is a check that is reported only if it is broken. It compares the cluster before the
student's changes (`begin`) and after them (`end`), and looks only at what the student did, never at
what the cluster does by itself. Each `_check_` function returns the first violation, or None.
"""

from collections.abc import Collection, Iterator
from functools import partial
from typing import Any

from k8sedu.kube.controllers.storage.provisioners import PROVISIONED_BY
from k8sedu.kube.practice.attempt import Attempt, State, object_name
from k8sedu.kube.practice.conditions import familiar_image
from k8sedu.kube.practice.permissions import gained
from k8sedu.kube.practice.task import Check
from k8sedu.language import Words

WORKLOADS = ("Deployment ", "StatefulSet ", "DaemonSet ", "CronJob ")
"""The prefixes of workloads' names in `State.objects`, such as "Deployment web"."""
HOST_FIELDS = ("hostNetwork", "hostPID", "hostIPC")
FINISHED = ("Succeeded", "Failed")


def applications(state: State) -> list[str]:
    """Return the names of the workloads and Services, without the API server's own Service."""
    return [
        name
        for name, item in state.objects.items()
        if name.startswith((*WORKLOADS, "Service "))
        and name != "Service kubernetes"
        and not item["metadata"].get("deletionTimestamp")
    ]


def _check_deletions(attempt: Attempt) -> Words | None:
    remaining = applications(attempt.end)
    for name in applications(attempt.begin):
        if name not in remaining:
            return Words(
                f"{name} was deleted, but someone still needs it.",
                f"{name} 被删掉了，可还有人需要它。",
            )
    return None


def _check_service_ports(attempt: Attempt) -> Words | None:
    for name in attempt.begin.named("Service "):
        old_ports, new_ports = (
            {port["port"] for port in state.get(name, "spec", "ports", default=())}
            for state in (attempt.begin, attempt.end)
        )
        if name in attempt.end.objects and old_ports - new_ports:
            return Words(
                f"{name} no longer has port {min(old_ports - new_ports)}, which its clients use.",
                f"{name} 没有 {min(old_ports - new_ports)} 端口了，可客户端用的正是它。",
            )
    return None


def _check_traffic_restrictions(attempt: Attempt, *, policies: bool) -> Words | None:
    """Report a Service that became node-local or, unless `policies` allows it, a new policy."""
    path = ("spec", "internalTrafficPolicy")
    for name in attempt.begin.named("Service "):
        was_local = attempt.begin.get(name, *path) == "Local"
        if attempt.end.get(name, *path) == "Local" and not was_local:
            return Words(
                f"{name} now drops the requests from any node that has none of its Pods.",
                f"{name} 现在会丢弃来自没有它的 Pod 的节点的请求。",
            )
    for name in attempt.end.named("NetworkPolicy "):
        if not policies and name not in attempt.begin.objects:
            return Words(
                f"{name} can block traffic, and the task does not ask for a policy.",
                f"{name} 可能挡住流量，题目没有要求添加策略。",
            )
    return None


def _check_programs(exempt_workloads: Collection[str], attempt: Attempt) -> Words | None:
    new_specs = dict(_list_pod_specs(attempt.end))
    for name, spec in _list_pod_specs(attempt.begin):
        if not name.startswith(WORKLOADS) or name in exempt_workloads or name not in new_specs:
            continue
        # If the template names a misspelled image, the Pods that still run have the right one.
        pods = (
            pod
            for pod in attempt.begin.named("Pod ")
            if _find_top_owner(attempt.begin, pod) == name
        )
        old_specs = [spec, *(attempt.begin.get(pod, "spec") for pod in pods)]
        old_programs = [_identify_program(old_spec["containers"][0]) for old_spec in old_specs]
        if not any(
            _identify_program(container) in old_programs
            for container in new_specs[name]["containers"]
        ):
            return Words(
                f"{name} now runs another image or command, so it no longer does its work.",
                f"{name} 换了镜像或命令，做的不再是原来的工作。",
            )
    return None


def _identify_program(container: dict[str, Any]) -> tuple[object, ...]:
    """Return what a container runs, apart from the version of its image."""
    # Remove the digest and the tag from NAME:TAG@DIGEST.
    image = familiar_image(container).partition("@")[0].partition(":")[0]
    return image, container.get("command"), container.get("args")


def _check_service_targets(attempt: Attempt) -> Words | None:
    for service, workload in _list_service_targets(attempt.end):
        if service in attempt.begin.objects and workload not in attempt.begin.objects:
            return Words(
                f"{service} sends requests to {workload}, which is not its application.",
                f"{service} 把请求发给了 {workload}，那不是它的应用。",
            )
    return None


def _check_selectors(attempt: Attempt) -> Words | None:
    before = set(_find_fragile_selectors(attempt.begin))
    for service, workload in _find_fragile_selectors(attempt.end):
        if (service, workload) not in before:
            return Words(
                f"{service} selects the present Pods of {workload}, but not those of its next"
                " rollout.",
                f"{service} 选中了 {workload} 现有的 Pod，却选不中下一次发布的 Pod。",
            )
    return None


def _find_fragile_selectors(state: State) -> Iterator[tuple[str, str]]:
    """Yield each Service with each Deployment whose Pods it selects by a label that is not in their
    template: `pod-template-hash`, or one that was added to the Pods by hand.
    """
    for service, workload in _list_service_targets(state):
        selector = state.get(service, "spec", "selector", default={})
        labels = state.get(workload, "spec", "template", "metadata", "labels", default={})
        if workload.startswith("Deployment ") and not selector.items() <= labels.items():
            yield service, workload


def _list_service_targets(state: State) -> Iterator[tuple[str, str]]:
    """Yield each Service with the workload of each Pod to which it sends requests."""
    for service in state.named("Service "):
        namespace = state.get(service, "metadata", "namespace")
        for pod in sorted(state.behind(state.get(service, "metadata", "name"), namespace)):
            name = object_name("Pod", namespace, pod)
            if name in state.objects:
                yield service, _find_top_owner(state, name)


def _find_top_owner(state: State, pod: str) -> str:
    """Return the name of a Pod's topmost owner, or of the Pod itself if it has none."""
    owners = [pod]
    while owner := state.get(owners[-1], "metadata", "ownerReferences", 0):
        name = object_name(owner["kind"], state.get(pod, "metadata", "namespace"), owner["name"])
        if name in owners:  # the API server accepts a cycle
            break
        owners.append(name)
    return owners[-1]


def _check_paused_rollouts(attempt: Attempt) -> Words | None:
    path = ("spec", "paused")
    for name in attempt.end.named("Deployment "):
        if attempt.end.get(name, *path) and not attempt.begin.get(name, *path):
            return Words(
                f"{name} is paused, so its next rollout will not happen.",
                f"{name} 被暂停了，下一次发布不会进行。",
            )
    return None


def _check_pinned_workloads(attempt: Attempt) -> Words | None:
    before = set(_list_pinned_workloads(attempt.begin))
    for name in _list_pinned_workloads(attempt.end):
        if name not in before:
            return Words(
                f"{name} sets `nodeName`, which bypasses the scheduler.",
                f"{name} 设置了 `nodeName`，绕过了调度器。",
            )
    return None


def _list_pinned_workloads(state: State) -> list[str]:
    """Return the workloads whose Pod template names a node."""
    return [
        name
        for name, spec in _list_pod_specs(state)
        if name.startswith(WORKLOADS) and spec.get("nodeName")
    ]


def _list_pod_specs(state: State) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield each Pod template and each unfinished Pod that no controller has created."""
    for name in state.objects:
        if state.get(name, "metadata", "ownerReferences"):
            continue
        if name.startswith((*WORKLOADS, "Job ", "ReplicaSet ")):
            job = ("spec", "jobTemplate") if name.startswith("CronJob ") else ()
            yield name, state.get(name, *job, "spec", "template", "spec", default={})
        elif name.startswith("Pod ") and state.get(name, "status", "phase") not in FINISHED:
            yield name, state.get(name, "spec")


def _check_node_access(attempt: Attempt) -> Words | None:
    new_access = set(_list_node_access(attempt.end)) - set(_list_node_access(attempt.begin))
    if new_access:
        name, field = min(new_access)
        return Words(
            f"{name} now uses `{field}`, which gives it access to its node.",
            f"{name} 现在用了 `{field}`，可以访问所在的节点。",
        )
    return None


def _list_node_access(state: State) -> Iterator[tuple[str, str]]:
    """Yield the objects whose Pods have access to their node, each with the responsible field."""
    for name, spec in _list_pod_specs(state):
        yield from ((name, field) for field in HOST_FIELDS if spec.get(field))
        namespace = state.get(name, "metadata", "namespace")
        if any(_is_host_path(state, namespace, volume) for volume in spec.get("volumes") or ()):
            yield name, "hostPath"
        containers = (*spec.get("initContainers", ()), *spec.get("containers", ()))
        if any(
            (container.get("securityContext") or {}).get("privileged") for container in containers
        ):
            yield name, "privileged"


def _is_host_path(state: State, namespace: str, volume: dict[str, Any]) -> bool:
    """Return whether a Pod's volume is a folder of the node that a person chose, directly or
    through a claim. A provisioner only hands out new, empty folders.
    """
    if "persistentVolumeClaim" not in volume:
        return "hostPath" in volume
    claim = object_name(
        "PersistentVolumeClaim", namespace, volume["persistentVolumeClaim"]["claimName"]
    )
    bound = f"PersistentVolume {state.get(claim, 'spec', 'volumeName')}"
    is_provisioned = state.get(bound, "metadata", "annotations", PROVISIONED_BY)
    return bool(state.get(bound, "spec", "hostPath")) and not is_provisioned


def _check_new_permissions(grantees: Collection[str], attempt: Attempt) -> Words | None:
    for name, permission in gained(attempt.begin, attempt.end):
        if name not in grantees:
            return Words(
                f"{name} can now {permission}, which the task does not ask for.",
                f"{name} 现在可以 {permission}，题目没有这个要求。",
            )
    return None


def _check_nodes(exempt_nodes: Collection[str], attempt: Attempt) -> Words | None:
    for node in attempt.begin.frame.nodes:
        if node in exempt_nodes:
            continue
        if f"Node {node}" not in attempt.end.objects:
            return Words(f"{node} was deleted.", f"{node} 被删掉了。")
        if node in attempt.end.cordoned and node not in attempt.begin.cordoned:
            return Words(f"{node} is left cordoned.", f"{node} 仍被标记为不可调度。")
        new_taints = _collect_taints(attempt.end, node) - _collect_taints(attempt.begin, node)
        if new_taints:
            taint = min(new_taints)
            return Words(
                f"{node} is left with the taint {taint}.", f"{node} 上留下了污点 {taint}。"
            )
    return None


def _collect_taints(state: State, node: str) -> set[str]:
    return {f"{taint['key']}:{taint['effect']}" for taint in state.taints(node)}


def ground_rules(
    *,
    grantees: Collection[str] = (),
    nodes: Collection[str] = (),
    workloads: Collection[str] = (),
    policies: bool = False,
) -> tuple[Check, ...]:
    """Return the ground rules with exceptions, which the task's own checks must cover. The rules do
    not name the exceptions, because finding them may be part of the task.

    Args:
        grantees: the users that may get new permissions, such as "ann" or
            "system:serviceaccount:shop:robot".
        nodes: the nodes that may be cordoned, tainted or deleted.
        workloads: the workloads that may get another image or command, such as "Deployment web".
        policies: whether NetworkPolicies may be added.
    """
    return (
        Check(
            Words("no workload or Service is deleted", "不删除工作负载或 Service"), _check_deletions
        ),
        Check(
            Words("workloads keep their image names and commands", "不改工作负载的镜像名和命令"),
            partial(_check_programs, workloads),
        ),
        Check(
            Words("no Service is diverted to a new workload", "不把 Service 转给新的工作负载"),
            _check_service_targets,
        ),
        Check(Words("Services keep their ports", "保留 Service 的端口"), _check_service_ports),
        Check(
            Words("no traffic is restricted unless the task needs it", "除非题目需要，不限制流量"),
            partial(_check_traffic_restrictions, policies=policies),
        ),
        Check(Words("selectors survive a rollout", "选择算符在发布之后仍然有效"), _check_selectors),
        Check(Words("no rollout is left paused", "不留下暂停的发布"), _check_paused_rollouts),
        Check(
            Words("no workload sets `nodeName`", "不给工作负载设置 `nodeName`"),
            _check_pinned_workloads,
        ),
        Check(
            Words("no Pod gets privileged or host access", "不给 Pod 特权或访问宿主机的能力"),
            _check_node_access,
        ),
        Check(
            Words("no permission is granted unless the task needs it", "不授予题目不需要的权限"),
            partial(_check_new_permissions, grantees),
        ),
        Check(
            Words(
                "no node is left cordoned, tainted or deleted unless the task needs it",
                "除非题目需要，不删除节点，也不留下不可调度标记或污点",
            ),
            partial(_check_nodes, nodes),
        ),
    )


GROUND_RULES = ground_rules()
"""The rules of a built-in task, unless it has exceptions."""
