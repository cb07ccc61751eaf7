"""The two cards below the stations: the object that has changed, and the reason for the step.

A station is a component on the Pod's way. A `Version` is an object after one write to etcd.
"""

from collections import Counter
from collections.abc import Iterator
from pathlib import PurePath
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.object_history import Version, is_ready
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.controllers.deployments.replicaset import is_active
from k8sedu.kube.controllers.services.pod_endpoints import find_port
from k8sedu.kube.scheduler.views.plugin_colors import amount
from k8sedu.kube.views.journey.facts import Facts, Rejection, write_labels
from k8sedu.kube.views.journey.manifests import Excerpt, name_object
from k8sedu.kube.views.journey.rejections import is_outage
from k8sedu.kube.views.journey.service_obstacles import CONTROLLER
from k8sedu.kube.views.journey.stations import Station, describe_change, list_targets
from k8sedu.kube.views.one_pod.pending import find_cause
from k8sedu.language import Words, as_bilingual, plural, say

NEW = Words("new", "新")
NOT_YET = Words("not yet", "还没有")
INDENT = 4.5
"""The width of a space at the beginning of a manifest's line, in px: half of that of "- "."""
_DESIRED_STATES = {
    "Deployment": Words("a ReplicaSet for this template", "与该模板对应的 ReplicaSet"),
    "DaemonSet": Words("a Pod on each suitable node", "每个合适的节点一个 Pod"),
    "CronJob": Words("a Job on schedule", "按时创建 Job"),
    "Job": Words("Pods that complete", "运行完成的 Pod"),
}


class Row(NamedTuple):
    """A field or a line. If a card is too small, it keeps the marked rows."""

    lead: str | Words
    """The first column, such as a field's name or a line number."""
    text: str | Words
    note: str | Words = ""
    is_marked: bool = False
    indent: float = 0
    wraps: bool = False


class Card(NamedTuple):
    """A heading above some rows."""

    title: Words
    rows: tuple[Row, ...]


def describe_object(facts: Facts, write: Version, before: Version | None) -> Card:
    """Return the fields of an object after a write, with those marked that differ from `before`."""
    api_object = write.object
    old_fields = (
        dict(_list_fields(before.object))
        if before and before.object.kind == api_object.kind
        else None
    )
    rows = []
    for field, text in _list_fields(api_object):
        is_new = old_fields is not None and old_fields.get(field) != text
        usual_note = "" if text else NOT_YET
        rows.append(Row(field, text, NEW if is_new else usual_note, is_marked=is_new))
    name = f"Pod {facts.name}" if api_object.kind == "Pod" else api_object.kind
    title = say("{name} at revision {n}", "{name}，修订版本 {n}", name=name, n=write.revision)
    return Card(title, tuple(rows))


def _list_fields(api_object: Any) -> Iterator[tuple[str, str]]:
    if api_object.kind == "Pod":
        yield "labels", write_labels(api_object.labels) or "–"
        requests = (
            pair
            for container in api_object.spec.containers
            for pair in container.resources.requests.items()
        )
        yield "requests", ", ".join(f"{name}={size}" for name, size in requests) or "–"
        yield "nodeName", api_object.spec.node_name
        yield "status", "Ready" if is_ready(api_object) else pod_cells(api_object, 0).status
        yield "podIP", api_object.status.pod_ip
        return
    yield "name", api_object.name
    spec = api_object.document().get("spec", {})
    yield from (
        (key, str(spec[key])) for key in ("replicas", "completions", "schedule") if key in spec
    )
    # A CronJob has its Pod template one level deeper, inside its Job template.
    template = spec.get("jobTemplate", {}).get("spec", spec).get("template")
    if template:
        yield "labels", write_labels(template.get("metadata", {}).get("labels", {})) or "–"
        yield (
            "image",
            ", ".join(container.get("image", "") for container in template["spec"]["containers"]),
        )


def explain_step(facts: Facts, station: Station) -> Card:
    """Return the reason for what a station does."""
    if station.name == "scheduler":
        return describe_nodes(facts)
    if station.name == "kubelet":
        rows = [Row(container.name, container.image) for container in facts.pod.spec.containers]
        return Card(Words("Its containers", "它的容器"), tuple(rows))
    if station.name in {CONTROLLER, "kube-proxy", "client"}:
        return _explain_routing(facts, station)
    if station.seen and station.write:
        return _explain_controller(facts, station.seen, station.write, station.trigger)
    # What remains is kubectl. Its card lists all objects that it has sent at the same time.
    histories_by_kind = facts.histories.by_kind.values()
    writes = [
        version
        for histories in histories_by_kind
        for history in histories.values()
        for version in history
    ]
    sent = station.write
    sent_together = [
        version
        for version in writes
        if sent and version.time_us == sent.time_us and version.writer == sent.writer
    ]
    rows = [
        Row(str(version.revision), name_object(version.object), is_marked=version is station.write)
        for version in sorted(sent_together, key=lambda version: version.revision)
    ]
    return Card(Words("What is sent, by revision", "发送的对象及其修订版本"), tuple(rows))


def _explain_controller(
    facts: Facts, owner_version: Version, write: Version, trigger: Version | None
) -> Card:
    """Compare what the owner asks for with the number of children that it had before the write."""
    owner = owner_version.object
    kind = write.object.kind
    count = 0
    for history in facts.histories.by_kind[kind].values():
        earlier = [version for version in history if version.revision < write.revision]
        parent = earlier[-1].object.controller if earlier and not earlier[-1].is_gone else None
        if parent is not None and parent.uid == owner.metadata.uid:
            # A Pod that is terminating or has ended no longer counts as a replica.
            count += kind != "Pod" or is_active(earlier[-1].object)
    replicas = owner.document().get("spec", {}).get("replicas")
    desired_count = f"{replicas} × {kind}" if replicas is not None else kind
    desired = _DESIRED_STATES.get(owner.kind, desired_count)
    event = describe_change(trigger) if trigger else owner.kind
    revision = say("revision {n}", "修订版本 {n}", n=(trigger or owner_version).revision)
    rows = (
        Row(Words("watch", "监视"), event, revision),
        Row(Words("desired", "期望"), desired),
        Row(Words("actual", "当前"), f"{count} × {kind}", is_marked=True),
    )
    return Card(Words("Why it acts", "它为什么行动"), rows)


def explain_rejection(facts: Facts, rejection: Rejection) -> Iterator[Card]:
    """Yield the failed command, and during an outage what the clients have seen since."""
    change = rejection.change
    if change is None:
        return
    command = as_bilingual(f"kubectl {change.command.removeprefix('kubectl ').splitlines()[0]}")
    if not is_outage(rejection):
        answer = Row(Words("answer", "响应"), f"{change.error.code} {change.error.reason}")
        yield Card(command, (answer, Row("etcd", Words("stores nothing of it", "没有保存它"))))
        return
    states = {True: Words("running", "运行中"), False: Words("does not answer", "没有响应")}
    rows = (Row(name, states[works], is_marked=not works) for name, works in change.members.items())
    yield Card(command, tuple(rows))
    if requests := facts.list_requests(since_us=change.time_us):
        lost = sum(bool(request.failure) for request in requests)
        answered = Row(Words("answered", "已响应"), str(len(requests) - lost))
        title = say("Requests to {x} since then", "此后发往 {x} 的请求", x=facts.service.name)
        yield Card(title, (answered, Row(Words("lost", "丢失"), str(lost))))


def describe_nodes(facts: Facts) -> Card:
    """Return the nodes at the scheduler's last attempt, the chosen one first."""
    attempt = facts.attempts[-1]
    result = attempt.explanation
    rows = []
    node_order = [result.node, *result.ranked, *result.nodes] if result.node else result.nodes
    for name in dict.fromkeys(node_order):
        status = result.verdicts.get(name)
        if status is not None and not status.is_success:
            rows.append(Row(name, find_cause(attempt, name)))
            continue
        used, size = result.usage[name].get("cpu", (0, 0))
        count = len(result.residents.get(name, ()))
        free = say(
            "{cpu} CPU free, {pods}",
            "空闲 CPU {cpu}，{count} 个 Pod",
            cpu=amount("cpu", size - used),
            pods=plural(count, "Pod"),
            count=count,
        )
        note = Words("fits", "可用") if status is not None else Words("not tried", "未检查")
        if result.was_scored and name in result.totals:
            note = say("score {n}", "得分 {n}", n=result.totals[name])
        rows.append(Row(name, free, note, name == result.node))
    title = Words("Why no node fits", "为什么没有合适的节点")
    if result.node:
        is_tie = result.was_scored and len(result.winners) > 1
        forms = (
            ("Why {x}: one of the best", "为什么是 {x}：并列最高")
            if is_tie
            else ("Why {x}", "为什么是 {x}")
        )
        title = say(*forms, x=result.node)
    return Card(title, tuple(rows))


def _explain_routing(facts: Facts, station: Station) -> Card:
    """Return the card of the EndpointSlice controller, of kube-proxy, or else of the client."""
    service = facts.service
    ip = facts.pod.status.pod_ip
    if station.name == CONTROLLER:
        rows = [
            Row("selector", write_labels(service.spec.selector), Words("matches", "匹配")),
            Row("endpoint", ip, NEW, is_marked=True),
        ]
        return Card(as_bilingual(name_object(service)), tuple(rows))
    port = service.spec.ports[0]
    address = f"{service.spec.cluster_ip}:{port.port}"
    if station.name == "kube-proxy":
        # The first state in which the rules include this Pod.
        state = next(
            snapshot.state
            for snapshot in facts.snapshots
            if snapshot.step.time_us >= (station.time_us or 0)
            and ip in list_targets(service, snapshot.state)
        )
        target_port = find_port(facts.pod, port)
        rows = [
            Row("DNAT", f"{endpoint_ip}:{target_port}", facts.name, is_marked=True)
            if endpoint_ip == ip
            else Row("DNAT", endpoint_ip)
            for endpoint_ip in list_targets(service, state)
        ]
        return Card(say("Rules for {x}", "{x} 的规则", x=address), tuple(rows))
    answered = (
        request
        for request in facts.requests
        if request.service == service.key and not request.failure
    )
    counts = Counter(request.endpoint.rpartition(":")[0] for request in answered)
    rows = [
        Row(
            f"{counts[endpoint_ip]} ×",
            endpoint_ip,
            facts.name if endpoint_ip == ip else "",
            is_marked=endpoint_ip == ip,
        )
        for endpoint_ip in sorted({*counts, ip})
    ]
    return Card(
        say("Answered connections to {x}", "发往 {x} 且得到响应的连接", x=address), tuple(rows)
    )


def quote_excerpt(excerpt: Excerpt) -> Card:
    """Return lines of a manifest with their numbers."""
    indents = [len(text) - len(text.lstrip()) for _, text in excerpt.lines]
    rows = [
        Row(str(number), text.strip(), indent=INDENT * (indent - min(indents)))
        for (number, text), indent in zip(excerpt.lines, indents, strict=True)
    ]
    rows[-1] = rows[-1]._replace(note=excerpt.note, is_marked=True, wraps=True)
    # The file comes first, because a long title loses its end.
    title = say(
        "{file}, {x}", "{file} 中的 {x}", x=excerpt.object, file=PurePath(excerpt.file).name
    )
    return Card(title, tuple(rows))
