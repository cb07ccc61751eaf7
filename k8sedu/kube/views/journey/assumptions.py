"""What a run assumes because no manifest says it, and what a verdict leaves unchecked.

Each assumption has a short key, such as "nodes". An obstacle lists the keys that it depends on in
`rests_on`. A station is a component on the Pod's way, and a dump is a file exported from a real
cluster. `forms` are the English and Chinese templates of a sentence.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.api.dumps import NEEDED, is_exported
from k8sedu.kube.api.reader import describe_invented
from k8sedu.kube.controllers.services.pod_endpoints import find_port
from k8sedu.kube.kubectl.preparation import find_missing_namespaces
from k8sedu.kube.views.journey.facts import Facts, Obstacle
from k8sedu.kube.views.journey.manifests import key_of, list_fields
from k8sedu.kube.views.journey.rejections import is_outage, list_rejections
from k8sedu.language import Words, join_with_and, say

CONDITIONAL = {
    "declared": Words("containers listen only on declared ports", "容器只监听声明的端口"),
    "enforced": Words("the network plugin enforces policies", "网络插件执行 NetworkPolicy"),
    "imitation": Words("the image behaves like our imitation of it", "镜像的行为与我们的模仿一致"),
    "empty": Words("no node has the image yet", "还没有节点存有该镜像"),
    "registry": Words("the image is the well-known one", "该镜像就是同名的常用镜像"),
}
"""Assumptions that matter only for the causes that rest on them."""
SIMPLE = Words(
    "simplified images (try detailed_nodes=True)", "镜像经过简化（可改用 detailed_nodes=True）"
)
PROBE_TARGETS = (".port", ".path", ".command[0]")
"""The endings of the field paths that say what a probe checks."""
CODE = Words("what your application does", "应用自身的行为")
UNCHECKED = {
    "Ingress": Words("Ingress rules", "Ingress 规则"),
    "RoleBinding": Words("RBAC permissions", "RBAC 权限"),
    "ClusterRoleBinding": Words("RBAC permissions", "RBAC 权限"),
    "Role": Words("RBAC permissions", "RBAC 权限"),
    "HorizontalPodAutoscaler": Words("autoscaling", "自动扩缩"),
    "PodDisruptionBudget": Words("disruption budgets", "干扰预算"),
}
"""Kinds that can be wrong without stopping a Pod."""


def list_assumptions(
    facts: Facts, obstacle: Obstacle | None, passed: Sequence[str]
) -> dict[str, Words]:
    """Return the assumptions behind the stations that the Pod has reached, by their keys."""
    rests_on = obstacle.rests_on if obstacle else ()
    reached = {*passed, obstacle.station if obstacle else ""}
    assumed = {key: CONDITIONAL[key] for key in rests_on if key in CONDITIONAL}
    if not facts.manifests.has_nodes and (facts.pod or "nodes" in rests_on):
        assumed["nodes"] = describe_invented(facts.run.parameters.nodes)
    if facts.pod and "kubelet" in passed:
        assumed |= _assume_containers(facts)
    if facts.pod and "kubelet" in reached:
        assumed |= _assume_memory(facts)
        if not facts.is_detailed:
            assumed["simple"] = SIMPLE
    if "client" in passed and facts.service.spec.ports:
        assumed |= _assume_network(facts)
    if facts.pod and "scheduler" in reached:
        assumed |= _assume_storage(facts)
    return assumed | dict(_assume_cluster(facts))


def _assume_cluster(facts: Facts) -> Iterator[tuple[str, Words]]:
    manifests = facts.manifests
    objects = [document.object for document in manifests.applied]
    namespaces = [
        n for n in find_missing_namespaces(objects) if not manifests.defines("Namespace", n)
    ]
    if namespaces and manifests.is_prepared:
        yield (
            "namespace",
            say("the namespace {x} exists", "命名空间 {x} 存在", x=", ".join(namespaces)),
        )
    dumped = {
        key_of(api_object)
        for api_object in objects
        if is_exported(api_object) and manifests.is_prepared
    }
    # `kubectl get all` omits some kinds that Pods need, so their absence in a dump proves nothing.
    missing_kinds = NEEDED - {document.object.kind for document in manifests.found}
    if missing_kinds and facts.lineage and key_of(facts.root) in dumped:
        forms = "each {x} that it needs exists", "它需要的 {x} 都存在"
        yield "dump", say(*forms, x=join_with_and(sorted(missing_kinds)))
    elif objects:
        yield "complete", Words("the cluster has only your objects", "集群中只有你的对象")


def _assume_memory(facts: Facts) -> Iterator[tuple[str, Words]]:
    """Assume that the memory limits suffice, unless a container was killed for exceeding one."""
    statuses = facts.pod.status.container_statuses
    terminations = [status.last_state.terminated or status.state.terminated for status in statuses]
    if not any(terminations) and not any(status.state.running for status in statuses):
        return  # nothing has run, perhaps because of this very limit
    limits = (container.resources.limits.get("memory") for container in facts.pod.spec.containers)
    sizes = ", ".join(str(limit) for limit in limits if limit)
    if sizes and not any(
        termination and termination.reason == "OOMKilled" for termination in terminations
    ):
        yield "memory", say("its memory limit ({x}) is enough", "内存限制（{x}）够用", x=sizes)


def _assume_containers(facts: Facts) -> Iterator[tuple[str, Words]]:
    spec = facts.pod.spec
    containers = (*spec.init_containers, *spec.containers)
    images = ", ".join(dict.fromkeys(container.image.partition("@")[0] for container in containers))
    yield "images", say("{x} can be pulled and run", "{x} 可以拉取并运行", x=images)
    if names := list(facts.witness.list_assumed_commands(facts.pod)):
        forms = (
            "the command of {x} works, although the simulation cannot run it",
            "{x} 的命令能正常工作（模拟无法执行它）",
        )
        yield "commands", say(*forms, x=join_with_and(names))
    fields = list_fields(facts.pod.document()["spec"])
    targets = [
        str(value) for path, value in fields if "Probe." in path and path.endswith(PROBE_TARGETS)
    ]
    if any(
        container.readiness_probe or container.liveness_probe or container.startup_probe
        for container in spec.containers
    ):
        target_list = f" ({', '.join(dict.fromkeys(targets))})" if targets else ""
        yield "probes", say("its probes{x} succeed", "探针{x}成功", x=target_list)
    yield from _assume_account(facts)


def _assume_account(facts: Facts) -> Iterator[tuple[str, Words]]:
    """Assume the Pod's ServiceAccount, unless the run has it in the Pod's namespace."""
    account = facts.pod.spec.service_account_name
    namespace = facts.pod.namespace
    if account in {"", "default"} or facts.manifests.defines("ServiceAccount", account, namespace):
        return
    accounts = facts.histories.list_objects("ServiceAccount")
    if any(created.key == f"{namespace}/{account}" for created in accounts):
        return  # a line of the script has created it
    forms = "the ServiceAccount {x} exists", "ServiceAccount {x} 存在"
    if facts.manifests.defines("ServiceAccount", account):
        forms = (
            "the ServiceAccount {x} exists in the namespace {namespace}, although your files"
            " define it only in another one",
            "命名空间 {namespace} 中存在 ServiceAccount {x}（你的文件只在别的命名空间中定义了它）",
        )
    yield "account", say(*forms, x=account, namespace=namespace)


def _assume_network(facts: Facts) -> Iterator[tuple[str, Words]]:
    ports = dict.fromkeys(str(find_port(facts.pod, port)) for port in facts.service.spec.ports)
    yield "listens", say("a container listens on {x}", "有容器监听端口 {x}", x=", ".join(ports))
    if policies := facts.histories.read_policies().selecting(facts.pod, "Ingress"):
        forms = "the NetworkPolicy {x} admits your clients", "NetworkPolicy {x} 放行你的客户端"
        yield "clients", say(*forms, x=", ".join(policy.name for policy in policies))


def _assume_storage(facts: Facts) -> Iterator[tuple[str, Words]]:
    """Yield an assumption for each claim that is bound to a volume that the files do not define."""
    claims = facts.histories.by_kind.get("PersistentVolumeClaim", {})
    for source in filter(
        None, (volume.persistent_volume_claim for volume in facts.pod.spec.volumes)
    ):
        history = claims.get(f"{facts.pod.namespace}/{source.claim_name}")
        claim = history.latest.spec if history else None
        if not claim or not claim.volume_name:
            continue
        if not facts.manifests.defines("PersistentVolume", claim.volume_name):
            forms = "a default StorageClass provides volumes", "有默认 StorageClass 提供卷"
            if facts.manifests.defines("StorageClass", claim.storage_class_name):
                forms = "the provisioner of {x} works", "{x} 的制备器正常工作"
            yield "storage", say(*forms, x=claim.storage_class_name)


def list_unchecked(facts: Facts) -> tuple[Words, ...]:
    """Return what can still be wrong although the journey does not show it."""
    kinds = (document.object.kind for document in facts.manifests.applied)
    unchecked = [CODE, *(UNCHECKED[kind] for kind in kinds if kind in UNCHECKED)]
    if facts.pod and (policies := facts.histories.read_policies().selecting(facts.pod, "Egress")):
        forms = (
            "its own connections under the NetworkPolicy {x}",
            "它在 NetworkPolicy {x} 下发起的连接",
        )
        unchecked.append(say(*forms, x=policies[0].name))
    return tuple(dict.fromkeys(unchecked))


def list_notes(facts: Facts) -> Iterator[Words]:
    """Yield what the run has left out of the user's files."""
    for rejection in list_rejections(facts):
        document = rejection.document
        # Skip what is not a fault of the files, and the rejection that the verdict itself reports.
        if (
            document is None
            or is_outage(rejection)
            or (facts.rejection and facts.rejection.key == rejection.key)
        ):
            continue
        location = f"{document.source}:{document.part.line(rejection.problem.field)}"
        forms = "{name} ({place}) is rejected: {why}", "{name}（{place}）被拒绝：{why}"
        if not rejection.is_real:
            forms = (
                "{name} ({place}) is skipped: {why} is not simulated",
                "已跳过 {name}（{place}）：不模拟 {why}",
            )
        yield say(*forms, name=rejection.title, place=location, why=rejection.problem.message)
    manifests = facts.manifests
    if manifests.is_prepared and len(manifests.applied) < len(manifests.found):
        yield say(
            "Your dump is reduced to what you applied ({kept} of {count} objects), without the"
            " cluster’s own components, and starts afresh",
            "导出文件已精简为你提交的内容（{count} 个对象中的 {kept} 个），不含集群自身的组件，并从头运行",
            kept=len(manifests.applied),
            count=len(manifests.found),
        )
    elif manifests.is_prepared and manifests.dumped:
        yield Words("The Pods of your dump start afresh", "导出文件中的 Pod 从头运行")
