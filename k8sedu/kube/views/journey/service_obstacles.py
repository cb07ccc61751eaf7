"""What keeps a client from a Pod that runs.

`facts.witness` queries the running cluster, and `facts.doubt` marks an obstacle as uncertain.
`facts.quote` finds the lines of the user's manifest, of which the picture can show two. The strings
in `rests_on` are keys from `assumptions.py`.
"""

from difflib import get_close_matches

from k8sedu.kube.api.culprits import list_containers
from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.apiserver.service_targets import find_blocking_policies, selects
from k8sedu.kube.controllers.services.pod_endpoints import ENDED, find_port, is_ready
from k8sedu.kube.proxy.listening import is_listening
from k8sedu.kube.proxy.views.in_cluster.causes import (
    FAILURES,
    OTHER_PROTOCOL,
    UNDECLARED,
    Cause,
    diagnose_port,
    diagnose_selector,
)
from k8sedu.kube.views.journey.facts import Facts, Obstacle, Outcome, read_template, write_labels
from k8sedu.kube.views.journey.manifests import ELSEWHERE
from k8sedu.kube.views.journey.outages import describe_outage
from k8sedu.kube.views.journey.pod_obstacles import is_deleted
from k8sedu.language import Words, say, sentences

CONTROLLER = "EndpointSlice controller"
NO_MATCH = Words("no match", "不匹配")
RECENT_US = 2_000_000
"""Connections that fail this close to the end of the run still fail."""


def diagnose_service(facts: Facts) -> Obstacle | None:
    """Return why the Service does not lead to the Pod."""
    service = facts.service
    pod = facts.pod
    if service is None or not service.spec.selector:
        return None
    if not (pod and selects(service, pod)) and _awaits_workload(facts):
        return None
    if pod is None:
        return _describe_empty(facts) if facts.root is service else None
    if pod.status.phase in ENDED or is_deleted(facts):
        return None
    if not selects(service, pod):
        cause = diagnose_selector(pod, service, facts.state)
        return _describe_selector(facts, cause) if cause else None
    return _diagnose_ports(facts) or _diagnose_policies(facts) or _diagnose_connections(facts)


def _awaits_workload(facts: Facts) -> bool:
    """Return whether the selector is right for a workload that has no Pod at present."""
    groups = facts.histories.group_pods()
    without_pods = (root for root, pods in groups if all(pod[-1].is_gone for pod in pods))
    return any(
        selects(facts.service, read_template(root.latest))
        for root in without_pods
        if not root[-1].is_gone
    )


def _describe_empty(facts: Facts) -> Obstacle:
    service = facts.service
    headline = say("Service {x} selects no Pod", "Service {x} 没有选中任何 Pod", x=service.name)
    labels = write_labels(service.spec.selector)
    cause = say("No Pod matches its selector {x}.", "没有 Pod 匹配它的选择算符 {x}。", x=labels)
    evidence = facts.quote(
        NO_MATCH, *(Culprit(service, f"spec.selector.{key}") for key in service.spec.selector)
    )
    obstacle = Obstacle(
        station=CONTROLLER,
        mark=NO_MATCH,
        headline=headline,
        cause=cause,
        evidence=evidence[:2],
        rests_on=("complete",),
    )
    return facts.doubt_absence(obstacle, "Pod", service.spec.selector.values())


def _describe_selector(facts: Facts, cause: Cause) -> Obstacle:
    service = facts.service
    headline = facts.say(
        "Service {x} does not select {pod}", "Service {x} 没有选中 {pod}", x=service.name
    )
    label_note = Words("the Pod’s label", "Pod 的标签")
    if unmet := dict(service.spec.selector.items() - facts.pod.labels.items()):
        key = min(unmet)
        similar = get_close_matches(key, facts.template.labels, n=1, cutoff=0)
        evidence = facts.quote(
            label_note, *(Culprit(facts.pod, f"metadata.labels.{label}") for label in similar)
        )
        evidence += facts.quote(NO_MATCH, Culprit(service, f"spec.selector.{key}"))
    else:
        # All labels match, so the two must be in different namespaces.
        sides = facts.root, service
        evidence = facts.quote(ELSEWHERE, *(Culprit(side, "metadata.namespace") for side in sides))
    # A selector that matches other Pods can be what its author wants.
    is_certain = not any(selects(service, pod) for pod in facts.state.pods)
    outcome: Outcome = "fails" if is_certain else "likely fails"
    obstacle = Obstacle(
        station=CONTROLLER,
        mark=NO_MATCH,
        headline=headline,
        cause=_write_cause(facts, cause),
        evidence=evidence,
        rests_on=(),
        outcome=outcome,
    )
    return facts.doubt_absence(obstacle, "Pod", unmet.values())


def _diagnose_ports(facts: Facts) -> Obstacle | None:
    """Return an obstacle for the first port of the Service that leads to no port of the Pod."""
    pod = facts.pod
    spec = facts.service.spec
    imitated_ports = facts.witness.list_ports(pod) if is_ready(pod) else ()
    listening = facts.state.ports.get(pod.metadata.uid) or imitated_ports
    targets = [find_port(pod, port) for port in spec.ports]
    targets_imitated_port = any(target in imitated_ports for target in targets)
    for port_index, target in enumerate(targets):
        # A headless Service forwards nothing, and our imitations open only a server's main port.
        # So if one target reaches that port, accept the others, unless the Pod's declared ports
        # rule them out. `is_listening` returns None if a container declares none.
        if target and (
            spec.cluster_ip == "None"
            or (targets_imitated_port and is_listening(pod, target) is not False)
        ):
            continue
        if cause := diagnose_port(pod, spec.ports[port_index], listening):
            obstacle = _describe_port(facts, port_index, cause)
            if target and imitated_ports:
                return obstacle._replace(rests_on=("imitation",), outcome="likely fails")
            return obstacle
    return None


def _describe_port(facts: Facts, port_index: int, cause: Cause) -> Obstacle:
    service = facts.service
    headline = facts.say(
        "Service {x} sends to a port that {pod} lacks",
        "Service {x} 发往 {pod} 没有的端口",
        x=service.name,
    )
    mark = Words("wrong port", "端口不符")
    path = f"spec.ports[{port_index}]"
    service_port = service.spec.ports[port_index]
    pod_field = "name" if isinstance(service_port.target_port, str) else "containerPort"
    unused = _list_unused_ports(facts, pod_field)
    service_field = "protocol" if cause.title == OTHER_PROTOCOL else "targetPort"
    evidence = facts.quote(Words("the Pod’s port", "Pod 的端口"), *unused[:1])
    mismatch_note = Words("not the Pod’s port", "不是 Pod 的端口")
    evidence += facts.quote(
        mismatch_note, Culprit(service, f"{path}.{service_field}", f"{path}.port")
    )
    # A name that no container has keeps the Pod's port out of the EndpointSlice.
    station = "client" if find_port(facts.pod, service.spec.ports[port_index]) else CONTROLLER
    obstacle = Obstacle(
        station, mark, headline, cause=_write_cause(facts, cause), evidence=evidence
    )
    if station == "client":  # the port is the Service's mistake, and the client only suffers it
        obstacle = obstacle._replace(mark=Words("refused", "被拒绝"))
    if station == CONTROLLER or cause.title not in {UNDECLARED, OTHER_PROTOCOL}:
        return obstacle
    # A container can listen on a port that it does not declare, so this is not certain.
    obstacle = obstacle._replace(rests_on=("declared", "simple"), outcome="likely fails")
    is_unknown = facts.is_detailed and not facts.witness.list_ports(facts.pod)
    return _doubt_ports(facts, obstacle) if is_unknown else obstacle


def _list_unused_ports(facts: Facts, field: str) -> list[Culprit]:
    """Return this field of each of the Pod's ports that the Service does not target."""
    targets = {port.target_port for port in facts.service.spec.ports}
    culprits = []
    for container_path, container in list_containers(facts.pod):
        for index, port in enumerate(container.ports):
            if port.name not in targets and port.container_port not in targets:
                path = f"{container_path}.ports[{index}]"
                culprits.append(Culprit(facts.pod, f"{path}.{field}", path))
    return culprits


def _doubt_ports(facts: Facts, obstacle: Obstacle) -> Obstacle:
    image = facts.pod.spec.containers[0].image
    return facts.doubt(obstacle, say("where {x} listens", "{x} 监听的端口", x=image))


def _diagnose_policies(facts: Facts) -> Obstacle | None:
    blocking = find_blocking_policies(
        facts.service, facts.pod, facts.state.pods, facts.histories.read_policies()
    )
    if blocking is None:
        return None
    port, culprits = blocking
    mark = Words("blocked", "被阻止")
    headline = facts.say(
        "A NetworkPolicy keeps clients from {pod}", "NetworkPolicy 阻止客户端访问 {pod}"
    )
    cause = say(
        "The policy {names} lets no other Pod of this cluster connect to port {port}.",
        "按照策略 {names}，集群中没有其他 Pod 可以连接它的端口 {port}。",
        names=culprits[0].object.name,
        port=port,
    )
    evidence = facts.quote(mark, *culprits)
    return Obstacle(
        station="client",
        mark=mark,
        headline=headline,
        cause=cause,
        evidence=evidence[:2],
        rests_on=("enforced", "complete"),
    )


def _diagnose_connections(facts: Facts) -> Obstacle | None:
    since_us = facts.run.duration_us - RECENT_US
    last_by_node = {request.node: request for request in facts.list_requests(since_us=since_us)}
    failed = next((request for request in last_by_node.values() if request.failure), None)
    if failed is None or not is_ready(facts.pod):
        return None
    pod_history = facts.lineage[-1]
    # Until the Pod has been ready for a while, its Service is still starting.
    if pod_history[-1].time_us > since_us:
        return None
    mark = Words("fails", "失败")
    name = facts.service.name
    headline = say("Connections to Service {x} fail", "访问 Service {x} 的连接失败", x=name)
    reason = FAILURES[failed.failure]
    if not facts.state.nodes[failed.node].has_proxy:
        reason = Words(
            "kube-proxy has stopped, so the rules are stale", "kube-proxy 已停止，规则已经过时"
        )
    cause = say("On {node}, {why}.", "在 {node} 上，{why}。", node=failed.node, why=reason)
    if outage := describe_outage(facts, CONTROLLER):
        cause = sentences(cause, outage)
    obstacle = Obstacle("kube-proxy", mark, headline, cause)
    if failed.failure == "no local endpoints":
        evidence = facts.quote(mark, Culprit(facts.service, "spec.internalTrafficPolicy"))
        return obstacle._replace(evidence=evidence, rests_on=("nodes",))
    if failed.failure == "port closed":  # `_diagnose_ports` has found no fault with a known port
        culprit = Culprit(facts.service, "spec.ports[0].targetPort", "spec.ports[0].port")
        return _doubt_ports(
            facts, obstacle._replace(station="client", evidence=facts.quote(mark, culprit))
        )
    return obstacle


def _write_cause(facts: Facts, cause: Cause) -> Words:
    return facts.say("{title}: {why}.", "{title}：{why}。", title=cause.title, why=cause.evidence)
