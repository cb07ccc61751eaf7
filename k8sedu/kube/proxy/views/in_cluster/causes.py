"""Why a Service of a cluster does not reach a Pod.

Source: the questions of "Debug Services", as in `kube.proxy.listening`.
Left out: NetworkPolicies, which do not apply to the built-in clients.
"""

from typing import NamedTuple

from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.api.objects.service import ServicePort
from k8sedu.kube.apiserver.object_history import runs_steadily
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.apiserver.service_targets import find_overlooked_pods, selects
from k8sedu.kube.controllers.services.pod_endpoints import find_port, is_ready
from k8sedu.kube.proxy.listening import containers_of, is_listening, list_declared_ports
from k8sedu.kube.proxy.service_states import ClusterState
from k8sedu.language import Words, say

NODE_FAILURES = {"node down": Words("down", "已宕机"), "node cut off": Words("cut off", "已失联")}
PROBES = {"startup": Words("startup", "启动"), "readiness": Words("readiness", "就绪")}
NO_MATCH = Words("The selector matches no Pod", "选择算符没有匹配任何 Pod")
WRONG_PORT = Words("Wrong targetPort", "targetPort 有误")
OTHER_PROTOCOL = Words("The protocols differ", "协议不一致")
WRONG_SELECTOR = Words("Likely a wrong selector", "选择算符可能有误")
STARTING = Words("A Pod is still starting", "有 Pod 仍在启动")
UNDECLARED = Words("Likely a wrong targetPort", "targetPort 可能有误")
FAILURES = {
    "no rule": Words("a node had no rule for the Service", "节点上没有这个 Service 的规则"),
    "no endpoints": Words("the rules had no ready endpoint", "规则里没有就绪的端点"),
    "no local endpoints": Words(
        "internalTrafficPolicy is Local, and a client’s node had no local endpoint",
        "internalTrafficPolicy 为 Local，而客户端所在节点没有本节点的端点",
    ),
    "client cut off": Words("a client’s node was cut off", "客户端所在节点失联"),
    "node down": Words("rules led to a node that was down", "规则通向已宕机的节点"),
    "node cut off": Words("rules led to a node that was cut off", "规则通向已失联的节点"),
    "no pod": Words("rules led to an address without a Pod", "规则通向没有 Pod 的地址"),
    "no response": Words("a Pod in the rules did not respond", "规则中的 Pod 没有响应"),
    "port closed": Words("no container listened on the targetPort", "没有容器监听 targetPort"),
}


class Cause(NamedTuple):
    """What is wrong, the evidence for it, and a few words for the box of the Pod."""

    title: Words
    evidence: Words
    note: str | Words = ""

    @property
    def caption(self) -> Words:
        """The title and the evidence as one sentence."""
        return say(
            "**{title}:** {why}.", "**{title}：** {why}。", title=self.title, why=self.evidence
        )


def diagnose_pod(
    pod: Pod, service: Service, port: ServicePort | None, state: ClusterState, *, is_listed: bool
) -> Cause | None:
    """Return the first obstacle on the way to a Pod. `is_listed` means listed as ready."""
    node = state.nodes.get(pod.spec.node_name)
    if service.spec.selector and not selects(service, pod):
        return diagnose_selector(pod, service, state)
    if node is not None and node.failure:
        return _explain_node_failure(pod, node.failure, is_listed=is_listed)
    if pod.metadata.deletion_timestamp:
        return None
    # A Pod that only waits for its probe is fine so far, so a wrong port is reported first.
    awaited_probe = state.waiting.get(pod.metadata.uid) if runs_steadily(pod) else None
    if not is_ready(pod) and not awaited_probe:
        return _explain_unready(pod) if pod.spec.node_name else _explain_pending(pod)
    cause = diagnose_port(pod, port, state.ports.get(pod.metadata.uid, ())) if port else None
    if cause or not awaited_probe:
        return cause
    kind, delay = awaited_probe
    evidence = Words(
        f"{pod.name} is waiting for its {kind} probe (initialDelaySeconds: {delay})",
        f"{pod.name} 正在等待{PROBES[kind].zh}探针（initialDelaySeconds: {delay}）",
    )
    return Cause(STARTING, evidence)


def diagnose_selector(pod: Pod, service: Service, state: ClusterState) -> Cause | None:
    """Return why a Service does not select a Pod, unless that seems intended."""
    selected_pod = next(
        (candidate for candidate in state.pods if selects(service, candidate)), None
    )
    if selected_pod is None:
        return _explain_selector_mismatch(pod, service)
    if pod not in find_overlooked_pods(service, state.pods, state.services.values()):
        return None  # a Pod that has just lost its label says nothing about the selector
    unmet_requirements = service.spec.selector.items() - pod.labels.items()
    requirement = "=".join(min(unmet_requirements))
    evidence = Words(
        f"{requirement} selects {selected_pod.name}, but not {pod.name}",
        f"{requirement} 选中了 {selected_pod.name}，却没有选中 {pod.name}",
    )
    return Cause(WRONG_SELECTOR, evidence, _explain_selector_mismatch(pod, service).note)


def _explain_selector_mismatch(pod: Pod, service: Service) -> Cause:
    if pod.namespace != service.namespace:
        evidence = Words(
            f"the Service is in namespace {service.namespace}, but the Pods are in {pod.namespace}",
            f"Service 在命名空间 {service.namespace} 中，而 Pod 在 {pod.namespace} 中",
        )
        return Cause(NO_MATCH, evidence, Words(f"in {pod.namespace}", f"在 {pod.namespace} 中"))
    unmet_requirements = service.spec.selector.items() - pod.labels.items()
    key, value = min(unmet_requirements)
    if key in pod.labels:
        keys = [key]
    else:
        # Controllers add labels such as pod-template-hash, which would only distract.
        keys = [label for label in pod.labels if not label.endswith("-hash")]
    pod_labels = ", ".join(f"{label}={pod.labels[label]}" for label in keys[:3])
    if len(keys) > 3:
        pod_labels += ", …"
    evidence = say(
        "it needs {wanted}, but the Pods have {has}",
        "它要求 {wanted}，而 Pod 的标签是 {has}",
        wanted=f"{key}={value}",
        has=pod_labels or Words("no labels", "空的"),
    )
    # The Pod's box has no room for a prefix such as app.kubernetes.io/.
    name = key.rpartition("/")[2]
    if key in pod.labels:
        short_key = name if name == key else f"…{name}"
        return Cause(NO_MATCH, evidence, f"{short_key}={pod.labels[key]}")
    return Cause(NO_MATCH, evidence, Words(f"no label {name}", f"没有标签 {name}"))


def _explain_node_failure(pod: Pod, failure: str, *, is_listed: bool) -> Cause:
    state = NODE_FAILURES[failure]
    title = say("{node} is {state}", "{node} {state}", node=pod.spec.node_name, state=state)
    evidence = Words(
        f"{pod.name} is on that node, and is not a ready endpoint",
        f"{pod.name} 位于该节点，不是就绪的端点",
    )
    if is_listed:
        title = say("{title}, but still listed", "{title}，但仍在端点列表中", title=title)
        evidence = Words(
            f"the EndpointSlice has {pod.name} as ready, but other nodes cannot reach it",
            f"EndpointSlice 仍把 {pod.name} 记为就绪，但其他节点访问不到它",
        )
    return Cause(title, evidence, Words(failure, f"节点{state.zh}"))


def _explain_pending(pod: Pod) -> Cause:
    evidence = Words("the scheduler has not chosen a node", "调度器还没有选出节点")
    for condition in pod.status.conditions:
        if condition.type == "PodScheduled" and condition.message:
            message = condition.message.partition(". ")[0].rstrip(".")
            evidence = Words(message, f"调度器报告 {message}")
    return Cause(
        Words("Pending Pods have no address", "Pending 的 Pod 没有地址"), evidence, "Pending"
    )


def _explain_unready(pod: Pod) -> Cause:
    title = Words("A Pod is not ready", "有 Pod 未就绪")
    status = pod_cells(pod, 0).status
    has_started = all(container.started for container in pod.status.container_statuses)
    kind = PROBES["readiness" if has_started else "startup"]
    probes = (
        container.readiness_probe if has_started else container.startup_probe
        for container in containers_of(pod)
    )
    if status == "Running" and all(container.ready for container in pod.status.container_statuses):
        # A readiness gate, or the controller of a silent node, has overruled the probes.
        evidence = Words(
            f"{pod.name} is marked as not ready, although its containers were last reported ready",
            f"{pod.name} 被标为未就绪，尽管它的容器上次上报时是就绪的",
        )
        return Cause(title, evidence)
    if status == "Running" and any(probes):
        evidence = Words(
            f"{pod.name} is running, but does not pass its {kind.en} probe",
            f"{pod.name} 正在运行，但没有通过{kind.zh}探针",
        )
        return Cause(title, evidence)
    evidence = Words(f"{pod.name} has the status {status}", f"{pod.name} 的状态是 {status}")
    is_ordinary = status in {"Running", "Pending", "ContainerCreating"}
    return Cause(title, evidence, "" if is_ordinary else status)


def diagnose_port(pod: Pod, port: ServicePort, listening: tuple[int, ...]) -> Cause | None:
    """Return why a Service's port misses a Pod. `listening` has the ports on which the Pod really
    listens. If it is empty, they are unknown, and the declared ports serve as a weaker clue.
    """
    target = find_port(pod, port)
    ports = [pod_port for container in containers_of(pod) for pod_port in container.ports]
    protocols = [
        pod_port.protocol
        for pod_port in ports
        if port.target_port in {pod_port.name, pod_port.container_port}
    ]
    if protocols and port.protocol not in protocols:
        note = Words(
            f"{port.target_port} is {protocols[0]}", f"{port.target_port} 是 {protocols[0]}"
        )
        evidence = Words(
            f"the Service uses {port.protocol}, but the Pod’s port {note.en}",
            f"Service 使用 {port.protocol}，而 Pod 的端口 {note.zh}",
        )
        return Cause(OTHER_PROTOCOL, evidence, note)
    if target is None:
        port_names = ", ".join(pod_port.name or str(pod_port.container_port) for pod_port in ports)
        evidence = say(
            "no {protocol} port is named “{name}”; the Pods declare {names}",
            "没有名为“{name}”的 {protocol} 端口；Pod 声明的端口：{names}",
            protocol=port.protocol,
            name=port.target_port,
            names=port_names or Words("none", "无"),
        )
        return Cause(
            WRONG_PORT, evidence, say("no port “{name}”", "没有端口 {name}", name=port.target_port)
        )
    if target in listening or (not listening and is_listening(pod, target, "") is not False):
        return None
    numbers = ", ".join(map(str, listening or list_declared_ports(pod)))
    note = Words(f"declares {numbers}", f"声明了 {numbers}")
    if listening:
        note = Words(f"listens on {numbers}", f"监听 {numbers}")
    evidence = Words(
        f"the Service sends to {target}, but {pod.name} {note.en}",
        f"Service 发往端口 {target}，而 {pod.name} {note.zh}",
    )
    return Cause(WRONG_PORT if listening else UNDECLARED, evidence, note)
