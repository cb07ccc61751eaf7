"""The stations of a journey. Each component learns of the Pod by a watch, and writes its result.

`facts.lineage` has the histories of the user's workload and its descendants, down to the Pod. A
history is a list of `Version`s, each of which is the object after one write.
"""

from collections.abc import Iterator
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.object_history import WORKLOADS, History, Version, is_ready
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.controllers.services.pod_endpoints import ENDED
from k8sedu.kube.proxy.backends import SERVICE_NAME
from k8sedu.kube.views.journey.facts import Facts, Obstacle, Rejection
from k8sedu.kube.views.journey.manifests import name_object
from k8sedu.kube.views.journey.pod_obstacles import describe_unfinished, has_ended_early
from k8sedu.kube.views.journey.service_obstacles import CONTROLLER
from k8sedu.language import Words, as_bilingual, say

CHILDREN = {"Deployment": "ReplicaSet", "CronJob": "Job"}
WATCH = Words(
    "Nothing calls a controller: it **watches** the API server, and writes its result there.",
    "没有谁调用控制器：它**监视**（watch）API 服务器，再把结果写回去。",
)


class Station(NamedTuple):
    """One component on the way. If it has not done its part, it has no time."""

    name: str
    time_us: int | None = None
    write: Version | None = None
    headline: Words = as_bilingual("")
    sentence: Words = as_bilingual("")
    seen: Version | None = None
    """The version of its owner that a controller has acted on."""
    trigger: Version | None = None
    """The change of another Pod for which a controller has waited, if any."""


class Route(NamedTuple):
    """The stations, how many of them the Pod has passed, and what stops it at the next one."""

    stations: tuple[Station, ...]
    passed: int
    obstacle: Obstacle | None


def plan_route(facts: Facts, obstacle: Obstacle | None) -> Route:
    """Return the stations of this Pod, which depend on its owners and its Service."""
    if facts.rejection:
        return Route(tuple(map(Station, _list_unreached(facts, facts.rejection))), 0, obstacle)
    stations = [*_list_creation_stations(facts), *_list_placement_stations(facts)]
    # A Service may select other Pods on purpose, as after a blue-green switch.
    if obstacle or not (facts.pod and facts.service) or selects(facts.service, facts.pod):
        stations += _list_routing_stations(facts)
    passed = next(
        (n for n, station in enumerate(stations) if station.time_us is None), len(stations)
    )
    if obstacle is not None:
        names = [station.name for station in stations]
        # Without a cluster IP, there is no station after the EndpointSlice.
        stop_index = names.index(obstacle.station) if obstacle.station in names else len(names) - 1
        return Route(
            tuple(stations), min(passed, stop_index), obstacle._replace(station=names[stop_index])
        )
    if passed < len(stations) and not (facts.pod and has_ended_early(facts)):
        name = stations[passed].name
        headline = facts.say("{pod} has not passed the {x} yet", "{pod} 还没有通过 {x}", x=name)
        return Route(tuple(stations), passed, describe_unfinished(facts, name, headline))
    # Either the Pod has passed all stations, or it has ended and will pass no more.
    return Route(tuple(stations[:passed]), passed, None)


def _list_unreached(facts: Facts, rejection: Rejection) -> Iterator[str]:
    """Yield the stations that a write would have passed."""
    kind, _, name = rejection.key
    yield "kubectl"
    if kind in WORKLOADS - {"Pod"}:
        yield f"{kind} controller"
    if kind in CHILDREN:
        yield f"{CHILDREN[kind]} controller"
    if kind != "Service":
        yield from ("scheduler", "kubelet")
    has_service = facts.manifests.defines("Service", name) or facts.service
    if kind == "Service" or has_service:
        yield from (CONTROLLER, "kube-proxy", "client")


def list_versions(history: History) -> list[Version]:
    """Return the versions of the last object under a key, which a StatefulSet's Pods reuse."""
    return [
        version for version in history if version.object.metadata.uid == history.latest.metadata.uid
    ]


def _list_creation_stations(facts: Facts) -> Iterator[Station]:
    """Yield kubectl, and a controller for each owner."""
    # From the Pod upward: the last change of each owner's spec before its controller wrote.
    creation = list_versions(facts.lineage[-1])[0]
    writes = [creation]
    for history in reversed(facts.lineage[:-1]):
        writes.insert(0, _find_spec_change(history, before_revision=writes[0].revision))
    first = writes[0]
    headline = facts.say(
        "{who} sends {x} to the API server",
        "{who} 把 {x} 发给 API 服务器",
        who=first.writer,
        x=name_object(first.object),
    )
    sentence = say(
        "Only the **API server** writes to etcd, where each write gets a **revision**: here {n}.",
        "只有 **API 服务器**写 etcd，每次写入得到一个**修订版本**（revision）：这次是 {n}。",
        n=first.revision,
    )
    yield Station(
        name="kubectl", time_us=first.time_us, write=first, headline=headline, sentence=sentence
    )
    for owner_version, write in pairwise(writes):
        yield _describe_controller(facts, owner_version, write)
    last = facts.lineage[-1].latest
    if last.kind in WORKLOADS - {"Pod"}:
        # The lineage ends before a Pod, so this controller has yet to do its part.
        yield Station(f"{last.kind} controller")


def _find_spec_change(history: History, *, before_revision: int) -> Version:
    """Return the last write before a revision that changed the spec, or else the first write."""
    earlier = [version for version in history if version.revision < before_revision] or history[:1]
    # A change of the spec increments the generation, and a status update does not.
    generation = earlier[-1].object.metadata.generation
    return next(version for version in earlier if version.object.metadata.generation == generation)


def _describe_controller(facts: Facts, owner_version: Version, write: Version) -> Station:
    forms = "The {kind} controller creates a {child}", "{kind} 控制器创建 {child}"
    sentence = WATCH
    trigger = None
    if write.object.kind == "Pod":
        forms = "The {kind} controller creates {pod}", "{kind} 控制器创建 {pod}"
        sentence = Words(
            "A **watch** reports an owner that lacks a Pod. So far, the Pod is only a record.",
            "控制器通过**监视**得知属主缺少 Pod。这时 Pod 还只是一条记录。",
        )
        if trigger := _find_trigger(facts, owner_version, write):
            sentence = say(
                "A **watch** reports that {x}, so the controller creates the next Pod.",
                "控制器通过**监视**得知 {x}，于是创建下一个 Pod。",
                x=describe_change(trigger),
            )
    elif write.verb != "create":
        forms = "The {kind} controller scales a {child}", "{kind} 控制器调整 {child} 的副本数"
    headline = facts.say(*forms, kind=owner_version.object.kind, child=write.object.kind)
    name = f"{owner_version.object.kind} controller"
    return Station(name, write.time_us, write, headline, sentence, owner_version, trigger)


def _find_trigger(facts: Facts, owner_version: Version, write: Version) -> Version | None:
    """Return the last change of a sibling between the owner's write and the Pod's creation."""
    owner = owner_version.object
    # Only an ordered StatefulSet waits for one Pod to be ready before it creates the next.
    is_ordered = owner.kind == "StatefulSet" and owner.spec.pod_management_policy != "Parallel"
    changes = []
    for history in facts.histories.by_kind["Pod"].values():
        for before, after in pairwise(history):
            parent = after.object.controller
            is_sibling = parent is not None and parent.uid == owner.metadata.uid
            if not is_sibling or not owner_version.revision < after.revision < write.revision:
                continue
            has_left = after.is_gone or (_is_over(after.object) and not _is_over(before.object))
            became_ready = is_ready(after.object) and not is_ready(before.object)
            if has_left or (is_ordered and became_ready):
                changes.append(after)
    return max(changes, key=lambda version: version.revision, default=None)


def _is_over(pod: Any) -> bool:
    return bool(pod.metadata.deletion_timestamp) or pod.status.phase in ENDED


def describe_change(trigger: Version) -> Words:
    """Return what has happened to the Pod for which a controller has waited."""
    pod = trigger.object
    if trigger.is_gone or pod.metadata.deletion_timestamp:
        return say("{x} was deleted", "{x} 已被删除", x=pod.name)
    if pod.status.phase in ENDED:
        return say("{x} has ended", "{x} 已结束", x=pod.name)
    return say("{x} is ready", "{x} 已就绪", x=pod.name)


def _list_placement_stations(facts: Facts) -> Iterator[Station]:
    if facts.pod is None:
        if facts.root.kind in WORKLOADS:
            yield from (Station("scheduler"), Station("kubelet"))
        return
    versions = list_versions(facts.lineage[-1])
    node = facts.pod.spec.node_name
    binding = next((version for version in versions if version.object.spec.node_name), None)
    if binding is not versions[0]:  # a Pod that is created with a node bypasses the scheduler
        headline = facts.say(
            "The scheduler binds {pod} to {x}", "调度器把 {pod} 绑定到 {x}", x=node
        )
        sentence = Words(
            "The scheduler watches for Pods without a node. It only writes nodeName, and calls no kubelet.",
            "调度器监视还没有节点的 Pod。它不调用 kubelet，只写入 nodeName。",
        )
        yield Station(
            name="scheduler",
            time_us=binding.time_us if binding else None,
            write=binding,
            headline=headline,
            sentence=sentence,
        )
    started = next((version for version in versions if _has_started(version.object)), None)
    headline = facts.say("The kubelet on {x} starts {pod}", "{x} 上的 kubelet 启动 {pod}", x=node)
    sentence = Words(
        "A kubelet watches for the Pods of its node, starts them, and reports their status.",
        "kubelet 监视本节点的 Pod，启动容器，并报告它们的状态。",
    )
    yield Station(
        name="kubelet",
        time_us=started.time_us if started else None,
        write=started,
        headline=headline,
        sentence=sentence,
    )


def _has_started(pod: Any) -> bool:
    return is_ready(pod) or pod.status.phase == "Succeeded"


def _list_routing_stations(facts: Facts) -> Iterator[Station]:
    service = facts.service
    if (
        service is None
        or not service.spec.selector
        or (facts.pod and facts.pod.status.phase in ENDED)
    ):
        return
    listing = _find_listing(facts) if facts.pod and selects(service, facts.pod) else None
    headline = facts.say(
        "The EndpointSlice of {x} lists {pod}",
        "Service {x} 的 EndpointSlice 列出 {pod}",
        x=service.name,
    )
    sentence = Words(
        "This controller watches Services and Pods. The Pod matches the **selector**, and is ready.",
        "这个控制器监视 Service 和 Pod。该 Pod 匹配**选择算符**，并且已就绪。",
    )
    yield Station(
        name=CONTROLLER,
        time_us=listing.time_us if listing else None,
        write=listing,
        headline=headline,
        sentence=sentence,
    )
    if service.spec.cluster_ip in {"", "None"} or not service.spec.ports:
        # kube-proxy writes no rules for such a Service.
        return
    ip = facts.pod.status.pod_ip if listing else ""
    sync_times_us = (
        step.time_us
        for step, state, _ in facts.snapshots
        if listing and step.time_us >= listing.time_us and ip in list_targets(service, state)
    )
    synced_us = next(sync_times_us, None)
    headline = facts.say("kube-proxy adds {ip} to its rules", "kube-proxy 把 {ip} 写入规则", ip=ip)
    sentence = Words(
        "On every node, kube-proxy watches the EndpointSlices. It writes to the kernel, not to etcd.",
        "每个节点上的 kube-proxy 都监视 EndpointSlice。它把规则写入内核，不写 etcd。",
    )
    yield Station(
        name="kube-proxy", time_us=synced_us, write=None, headline=headline, sentence=sentence
    )
    yield _describe_client(facts, ip, synced_us)


def _describe_client(facts: Facts, ip: str, synced_us: int | None) -> Station:
    """Return the last station. `synced_us` is when kube-proxy added the Pod's IP to its rules."""
    answered = (
        request
        for request in facts.requests
        if request.endpoint.startswith(f"{ip}:") and not request.failure
    )
    # Among many Pods, or without clients, no connection may have chosen this one.
    answered_us = next((request.time_us for request in answered), None)
    forms = "A client’s connection reaches {pod}", "客户端的连接到达 {pod}"
    if answered_us is None:
        forms = "A client’s connection can reach {pod}", "客户端的连接可以到达 {pod}"
    sentence = Words(
        "The client calls the Service’s address, and the rules pick a Pod. The API server has no part.",
        "客户端访问 Service 的地址，由规则选出 Pod。这与 API 服务器无关。",
    )
    return Station(
        name="client",
        time_us=answered_us if synced_us and answered_us else synced_us,
        write=None,
        headline=facts.say(*forms),
        sentence=sentence,
    )


def _find_listing(facts: Facts) -> Version | None:
    """Return the first write of an EndpointSlice that lists the Pod as ready."""
    slices = facts.histories.by_kind.get("EndpointSlice", {}).values()
    versions = (version for history in slices for version in history)
    listings = (version for version in versions if _lists_pod_as_ready(facts, version.object))
    return min(listings, key=lambda version: version.revision, default=None)


def _lists_pod_as_ready(facts: Facts, endpoint_slice: Any) -> bool:
    if endpoint_slice.labels.get(SERVICE_NAME) != facts.service.name:
        return False
    return any(
        endpoint.conditions.ready
        for endpoint in endpoint_slice.endpoints
        if endpoint.target_ref and endpoint.target_ref.uid == facts.pod.metadata.uid
    )


def list_targets(service: Any, state: Any) -> list[str]:
    """Return the addresses to which the rules of any node send the Service's first port."""
    port = service.spec.ports[0]
    destination = service.spec.cluster_ip, port.port, port.protocol
    routes = filter(None, (node.routes.get(destination) for node in state.nodes.values()))
    return sorted({backend.ip for route in routes for backend in route.anywhere})
