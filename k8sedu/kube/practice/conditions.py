"""Checks that many tasks need. A failed check says which number or object is wrong.

An attempt has three states of the cluster: `begin`, as the student found it; `end`, once the
student's changes have settled; and `after`, following the events in the task's `afterwards`.
"""

from collections.abc import Iterable, Mapping
from typing import Any, Literal

from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.pod_resources import pod_requests
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.practice.attempt import Attempt, State, object_name
from k8sedu.kube.practice.task import Check
from k8sedu.language import Words


def replicas(state: State, app: str, namespace: str = "default") -> list[dict[str, Any]]:
    """Return the ready Pods of an application. If it has a workload, a Pod that only has a similar
    name and no owner does not count.
    """
    kinds = ("Deployment", "StatefulSet", "DaemonSet")
    has_workload = any(object_name(kind, namespace, app) in state.objects for kind in kinds)
    return [
        pod
        for pod in state.ready(f"{app}-", namespace)
        if pod["metadata"].get("ownerReferences") or not has_workload
    ]


def out_of_service(
    attempt: Attempt, before: State, service: str, namespace: str = "default"
) -> Words | None:
    """Return why a Service has failed its clients since `before` in a way that `State.lost` does
    not count, or None. Requests are counted only while a Service has an IP address and a selector.
    """
    after = attempt.after
    name = object_name("Service", namespace, service)
    if name not in after.objects:
        return Words(f"There is no Service {service}.", f"没有 Service {service}。")
    uid = before.get(name, "metadata", "uid")
    if uid not in {None, after.get(name, "metadata", "uid")}:
        return Words(
            f"The Service {service} was deleted and created again, so it was down in between.",
            f"Service {service} 被删除后重建了，这期间它无法访问。",
        )
    had_selector = any(state.get(name, "spec", "selector") for state in (attempt.begin, after))
    if had_selector and not (
        after.get(name, "spec", "selector") and after.behind(service, namespace)
    ):
        return Words(
            f"The Service {service} has no selector that finds a ready Pod.",
            f"Service {service} 没有选中就绪的 Pod。",
        )
    return None


def tolerates(state: State, node: str, workload: str) -> bool:
    """Return whether the next Pod of a workload tolerates the taints and the cordon of a node."""
    pod = Pod.of(state.get(workload, "spec", "template", default={}))
    target = Node.of(state.get(f"Node {node}", default={}))
    return first_untolerated(pod.spec.tolerations, target.spec.taints) is None


def admits(state: State, node: str, workload: str) -> bool:
    """Return whether the labels and taints of a node admit the next Pod of a workload, such as
    "Deployment web". Its present Pods prove nothing, because they are not scheduled again.
    """
    pod = Pod.of(state.get(workload, "spec", "template", default={}))
    target = Node.of(state.get(f"Node {node}", default={}))
    return tolerates(state, node, workload) and matches_node(pod, target)


def may_miss_node(state: State, app: str, node: str) -> Words | None:
    """Return why the next Pod of a Deployment might not run on `node`, or None. The present Pods
    may be there by chance, or because of a mere preference.
    """
    if not admits(state, node, f"Deployment {app}"):
        return Words(
            f"The next Pod of {app} could not run on {node}.",
            f"{app} 的下一个 Pod 无法运行在 {node} 上。",
        )
    pod = Pod.of(state.get(f"Deployment {app}", "spec", "template", default={}))
    for name in state.named("Node "):
        other_node = Node.of(state.objects[name])
        if other_node.name != node and matches_node(pod, other_node):
            return Words(
                f"The next Pod of {app} could run on {other_node.name}, because no selector or required"
                " node affinity excludes that node.",
                f"{app} 的下一个 Pod 可能运行在 {other_node.name} 上，因为没有选择算符或必需的节点亲和性排除它。",
            )
    return None


def ignores_taints(state: State, app: str, node: str) -> Words | None:
    """Return why the taints and the cordon of a node do not keep a Deployment away, or None."""
    if not tolerates(state, node, f"Deployment {app}"):
        return None
    return Words(
        f"The Pods of {app} tolerate the taints of {node}, so it still accepts them.",
        f"{app} 的 Pod 容忍 {node} 的污点，所以这个节点仍然会接收它们。",
    )


def pods_are_ready(app: str, count: int, namespace: str = "default") -> Check:
    """Check that an application has `count` ready Pods at the end."""

    def problem(attempt: Attempt) -> Words | None:
        ready = len(replicas(attempt.after, app, namespace))
        if ready == count:
            return None
        return Words(
            f"Ready Pods of {app}: {ready}, expected {count}.",
            f"{app} 就绪的 Pod 有 {ready} 个，应为 {count} 个。",
        )

    return Check(
        Words(
            f"1 Pod of {app} is ready" if count == 1 else f"{count} Pods of {app} are ready",
            f"{app} 有 {count} 个 Pod 就绪",
        ),
        problem,
    )


def familiar_image(container: Mapping[str, Any]) -> str:
    """Return the image of a container without the registry and the path that are the defaults.

    >>> familiar_image({"image": "docker.io/library/web:2"}), familiar_image({"image": "a.io/web"})
    ('web:2', 'a.io/web')
    """
    return str(container["image"]).removeprefix("docker.io/").removeprefix("library/")


def program_of(state: State, workload: str) -> list[object]:
    """Return the image, the command and the arguments of a workload, such as "CronJob export"."""
    job = ("spec", "jobTemplate") if workload.startswith("CronJob ") else ()
    container = state.get(workload, *job, "spec", "template", "spec", "containers", 0, default={})
    if not container:
        return []
    return [familiar_image(container), container.get("command"), container.get("args")]


def _check_template_image(state: State, app: str, image: str, namespace: str) -> Words | None:
    """Return why the next Pod of a Deployment would have another image, or None."""
    key = app if namespace == "default" else f"{namespace}/{app}"
    container = state.get(f"Deployment {key}", "spec", "template", "spec", "containers", 0)
    if container is None or (template_image := familiar_image(container)) == image:
        return None
    return Words(
        f"The Deployment {app} still names {template_image}, so its next Pod would run that image.",
        f"Deployment {app} 里写的仍是 {template_image}，它的下一个 Pod 会运行这个镜像。",
    )


def runs_image(
    app: str,
    image: str,
    count: int,
    namespace: str = "default",
    *,
    when: Literal["end", "after"] = "after",
) -> Check:
    """Check that `count` ready Pods run an image, and that no other ready Pod of the application
    runs a different one. `when` is the state of the attempt in which this must hold.
    """

    def problem(attempt: Attempt) -> Words | None:
        state = attempt.end if when == "end" else attempt.after
        pods = replicas(state, app, namespace)
        images = [familiar_image(pod["spec"]["containers"][0]) for pod in pods]
        matching_count = images.count(image)
        if matching_count == count == len(images):
            return _check_template_image(state, app, image, namespace)
        other_image = next((pod_image for pod_image in images if pod_image != image), "")
        en = f"Ready Pods with {image}: {matching_count}, expected {count}."
        zh = f"运行 {image} 的就绪 Pod 有 {matching_count} 个，应为 {count} 个。"
        if other_image:
            en += f" Others run {other_image}."
            zh += f"还有的运行 {other_image}。"
        return Words(en, zh)

    return Check(
        Words(
            f"1 Pod runs {image}" if count == 1 else f"{count} Pods run {image}",
            f"{count} 个 Pod 运行 {image}",
        ),
        problem,
    )


def no_new_pod(attempt: Attempt, app: str) -> Words | None:
    """Return a problem if a rollout in `afterwards` has produced no ready Pod, or None. The absence
    of old Pods proves nothing, because a deleted Deployment has none either.
    """
    new_pods = attempt.after.nodes(f"{app}-").keys() - attempt.end.nodes(f"{app}-").keys()
    if new_pods:
        return None
    return Words(
        f"The next rollout of {app} produced no ready Pod.",
        f"{app} 的下一次发布没有产生就绪的 Pod。",
    )


def next_rollout_finishes(app: str) -> Check:
    """Check that a rollout in `afterwards` has replaced a Deployment's Pods with ready ones."""

    def problem(attempt: Attempt) -> Words | None:
        old_pods = attempt.end.named(f"Pod {app}-")
        has_old_pod_on_node = any(attempt.after.get(name, "spec", "nodeName") for name in old_pods)
        if not has_old_pod_on_node:
            return no_new_pod(attempt, app)
        if attempt.after.get(f"Deployment {app}", "spec", "paused"):
            return Words(
                f"{app} is still paused: the next rollout will get stuck, too.",
                f"{app} 仍处于暂停状态，下一次发布也会停住。",
            )
        return Words(
            f"The next rollout of {app} got stuck before it had replaced all Pods.",
            f"{app} 的下一次发布停住了，没有换完所有 Pod。",
        )

    return Check(Words("the next rollout finishes", "下一次发布能完成"), problem)


def nothing_is_lost(
    service: str, since: Literal["begin", "end"] = "begin", namespace: str = "default"
) -> Check:
    """Check that a Service has lost no requests since the student began, or since the cluster
    settled.
    """
    names = {
        "begin": Words(f"{service} loses no requests", f"{service} 不丢请求"),
        "end": Words(f"{service} answers every request", f"{service} 能回应每个请求"),
    }

    def problem(attempt: Attempt) -> Words | None:
        before = attempt.begin if since == "begin" else attempt.end
        lost = attempt.after.lost(service, namespace) - before.lost(service, namespace)
        if lost <= 0:
            return out_of_service(attempt, before, service, namespace)
        if since == "begin":
            return Words(
                f"Requests to {service} lost since you started: {lost}.",
                f"你开始操作之后，发给 {service} 的请求丢了 {lost} 个。",
            )
        return Words(
            f"Requests to {service} are still being lost: {lost} in this check.",
            f"发给 {service} 的请求仍然丢了 {lost} 个。",
        )

    return Check(names[since], problem)


def is_served_by(service: str, app: str) -> Check:
    """Check that a Service sends requests to Pods of an application, and to no other Pods."""

    def problem(attempt: Attempt) -> Words | None:
        backends = attempt.after.behind(service)
        if backends and all(name.startswith(f"{app}-") for name in backends):
            return None
        names = ", ".join(sorted(backends))
        return Words(
            f"Pods behind the Service {service}: {names or 'none'}. Expected only Pods of {app}.",
            f"Service {service} 后面的 Pod：{names or '没有'}。应该只有 {app} 的 Pod。",
        )

    return Check(Words(f"only Pods of {app} answer", f"只有 {app} 的 Pod 回应"), problem)


def keeps_ip_address(service: str) -> Check:
    """Check that a Service keeps its IP address. A Service that is deleted and created again gets a
    new address.
    """

    def problem(attempt: Attempt) -> Words | None:
        old = attempt.begin.get(f"Service {service}", "spec", "clusterIP")
        new = attempt.after.get(f"Service {service}", "spec", "clusterIP")
        if old == new:
            return None
        change_zh = f"变成了 {new}" if new else "没有了"
        return Words(
            f"The IP address of {service} was {old}, and is now {new or 'gone'}.",
            f"{service} 的 IP 地址原来是 {old}，现在{change_zh}。",
        )

    name = Words(f"{service} keeps its IP address", f"{service} 的 IP 地址不变")
    return Check(name, problem)


def keeps_cpu_requests(*apps: str, namespace: str = "default") -> Check:
    """Check that the ready Pods of Deployments request as much CPU as their templates did at the
    start.
    """

    def requested(pod: Mapping[str, Any]) -> Quantity:
        return pod_requests(Pod.of(pod)).get("cpu", Quantity(0))

    def problem(attempt: Attempt) -> Words | None:
        for app in apps:
            workload = object_name("Deployment", namespace, app)
            before = requested(attempt.begin.get(workload, "spec", "template"))
            if any(requested(pod) != before for pod in replicas(attempt.after, app, namespace)):
                return Words(
                    f"A Pod of {app} does not request the same amount of CPU as before.",
                    f"{app} 有 Pod 请求的 CPU 和原来不一样。",
                )
        return None

    return Check(Words("the CPU requests are unchanged", "请求的 CPU 没有变"), problem)


def is_unharmed(whose: Words, names: Iterable[str]) -> Check:
    """Check that the objects of another person or team have not changed, even for a moment.

    Args:
        whose: the owner, as in Words("finance", "财务组").
        names: prefixes of the objects' names, such as "Deployment report" or "Pod report-".
    """
    prefixes = tuple(names)

    def problem(attempt: Attempt) -> Words | None:
        protected = [name for name in attempt.begin.objects if name.startswith(prefixes)]
        harmed = attempt.harmed(*protected)
        if not harmed:
            return None
        return Words(
            f"{harmed} was changed, replaced or deleted. Leave {whose.en} alone.",
            f"{harmed} 被改动、替换或删除了。不要影响{whose.zh}。",
        )

    return Check(Words(f"no harm to {whose.en}", f"没有影响{whose.zh}"), problem)


def keeps_files(files: Mapping[str, str], *, name: Words) -> Check:
    """Check that the student's folder still has these files, with any line endings. Only a task
    with `programs` can read the folder.
    """

    def problem(attempt: Attempt) -> Words | None:
        for path, text in files.items():
            if attempt.folder.files.get(path, b"").splitlines() != text.encode().splitlines():
                return Words(f"{path} was changed or deleted.", f"{path} 被改动或删除了。")
        return None

    return Check(name, problem)
