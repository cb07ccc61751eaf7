"""What the picture of a Pod shows, as rows of words."""

from bisect import bisect_right
from collections.abc import Iterator
from operator import attrgetter

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.picture.containers import (
    KINDS,
    Clock,
    describe_memory,
    describe_request,
)
from k8sedu.kube.kubelet.views.picture.lanes import name_probe
from k8sedu.kube.kubelet.views.picture.layout import Layout, Row
from k8sedu.kube.kubelet.views.picture.node import GAUGE_NAMES, describe_link, read_gauge
from k8sedu.kube.kubelet.views.picture.notes import list_notes
from k8sedu.kube.kubelet.views.picture.pod import DELETED, Action
from k8sedu.kube.kubelet.views.picture.states import (
    CONDITIONS,
    Amount,
    describe_readiness,
    describe_state,
    read_condition,
)
from k8sedu.kube.kubelet.views.picture.texts import freeze_text
from k8sedu.kube.kubelet.views.picture.volumes import describe_network, describe_volume, list_files
from k8sedu.kube.kubelet.views.probe_causes import label_failure
from k8sedu.kube.kubelet.views.reasons import count_restarts
from k8sedu.language import Words, duration, join_with_and, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import Period
from k8sedu.trace import Frozen

MAX_NOTES = 12
_TIME = attrgetter("time_us")


def describe_node(
    layout: Layout, frame: Frozen, clock: Clock, action: Action
) -> Iterator[StateRow]:
    """Describe the node's rows, and what the kubelet does."""
    for name in layout.gauges:
        if name == "link":
            yield StateRow(GAUGE_NAMES[name], (Fact(describe_link(frame.node)),), "pod")
        else:
            amount, capacity = read_gauge(name, frame, clock.step_us)
            used = mebibytes(amount.at(clock.time_us))
            text = say("{a} of {b}", "{a} / {b}", a=used, b=mebibytes(capacity))
            facts = (Fact(text), *map(Fact, frame.node.pressure))
            yield StateRow(GAUGE_NAMES[name], facts, "resources pod")
    if not frame.pods:
        yield StateRow(GAUGE_NAMES["link"], (Fact(Words("no Pods", "没有 Pod")),), "pod")
    if action.verb is not None:
        target = join_with_and(
            [f"{action.pod}/{name}" for name in action.containers] or [action.pod]
        )
        text = say("{a} {b}", "{a} {b}", a=action.verb, b=target)
        yield StateRow("kubelet", (Fact(text),), "kubelet")


def describe_pod(
    layout: Layout, name: str, frame: Frozen, clock: Clock, *, is_open: bool
) -> StateRow:
    """Describe the first line of a Pod."""
    pod = frame.pods.get(name)
    if pod is None:
        return StateRow(f"Pod {name}", (Fact(DELETED),), "pod")
    facts = [
        Fact(pod.status, "ready"),
        Fact(describe_readiness(pod, is_cut=frame.node.is_cut)[0], "ready"),
    ]
    if pod.reason and pod.reason != pod.status:
        facts.append(Fact(pod.reason, "ready"))
    containers = pod.containers.values()
    if layout.is_node_short:
        facts.append(Fact(pod.qos, "resources"))
    if is_open:
        texts, holder = describe_network(pod)
        facts += [Fact(texts[0], "network"), Fact(holder, "network")]
    else:
        facts.append(Fact(count_restarts(sum(container.restarts for container in containers))))
        if any(read_condition(container, clock.time_us) == "hung" for container in containers):
            facts.append(Fact(CONDITIONS["hung"]))
        if used := Amount.of(clock.step_us, *containers).at(clock.time_us):
            request = describe_request(sum(container.request for container in containers))
            facts += [Fact(mebibytes(used), "resources"), Fact(request, "resources")]
    return StateRow(f"Pod {name}", tuple(facts), "pod")


def describe_contents(layout: Layout, name: str, frame: Frozen, clock: Clock) -> Iterator[StateRow]:
    """Describe the containers and the volumes of the open Pod."""
    plan = layout.plans[name]
    pod = frame.pods.get(name)
    for container_name, container in pod.containers.items() if pod else ():
        facts = tuple(_list_container_facts(container, clock))
        yield StateRow(say("container {n}", "容器 {n}", n=container_name), facts, "containers")
    for volume in plan.spec.volumes if plan.volumes else ():
        is_gone = pod is None and not plan.is_outside(volume)
        texts = [describe_volume(plan.spec, volume, is_gone=is_gone)[0]]
        if not is_gone and (files := list_files(frame, plan.spec, volume)):
            texts.append(say("holds {n}", "里面有 {n}", n=join_with_and(files)))
        yield StateRow(say("volume {n}", "卷 {n}", n=volume), tuple(map(Fact, texts)), "volumes")


def _list_container_facts(container: Frozen, clock: Clock) -> Iterator[Fact]:
    if container.kind in KINDS:
        yield Fact(KINDS[container.kind])
    yield Fact(freeze_text(describe_state(container, clock.time_us)[0], clock.time_us))
    if container.restarts:
        yield Fact(count_restarts(container.restarts))
    for port in container.get("ports", ()):
        yield Fact(say("port {n}", "端口 {n}", n=port), "network")
    for volume, path in zip(container.mounts, container.get("paths", ()), strict=False):
        yield Fact(say("mounts {a} at {b}", "把 {a} 挂载到 {b}", a=volume, b=path), "volumes")
    if files := container.get("files"):
        yield Fact(say("own files: {n}", "自己的文件：{n}", n=join_with_and(files)), "volumes")
    amount = Amount.of(clock.step_us, container)
    if amount.used or amount.growth:
        text = amount.write(describe_memory(container)[0])
        yield Fact(freeze_text(text, clock.time_us), "resources")


def describe_lanes(layout: Layout, frame: Frozen, time_us: int) -> Iterator[StateRow]:
    """Describe where each lane stands at a time."""
    for row in layout.rows:
        pod = frame.pods.get(row.pod)
        if row.kind == "requests":
            reports = layout.history.requests[row.pod]
            earlier = reports[: bisect_right(reports, time_us, key=_TIME)]
            lost = say("{n} lost", "丢失 {n} 个", n=sum(step.detail["lost"] for step in earlier))
            subject = say("requests to {n}", "发给 {n} 的请求", n=row.pod)
            yield StateRow(subject, (Fact(lost),), "ready timeline")
        elif row.kind == "container" and pod is not None:
            container = pod.containers[row.container]
            state = freeze_text(describe_state(container, time_us)[0], time_us)
            probes = (other for other in layout.rows if other.probe and other[1:3] == row[1:3])
            facts = (
                Fact(state),
                Fact(count_restarts(container.restarts)),
                *(Fact(_describe_probe(layout, probe, time_us), "probes") for probe in probes),
            )
            subject = say("lane of {a}/{b}", "{a}/{b} 的时间线", a=row.pod, b=row.container)
            yield StateRow(subject, facts, "timeline")


def describe_notes(layout: Layout, period: Period) -> Iterator[StateRow]:
    """Describe what is written above each lane in a period."""
    history = layout.history
    for row in (row for row in layout.rows if row.kind == "container"):
        notes = list_notes(history.trace, history.tracks[row.pod, row.container].events, period)
        facts = tuple(
            Fact(say("{a} at {b}", "{b}时 {a}", a=note.words, b=duration(event.time_us)))
            for event, note in notes[-MAX_NOTES:]
        )
        if facts:
            yield StateRow(f"{row.pod}/{row.container}", facts, "timeline")


def _describe_probe(layout: Layout, row: Row, time_us: int) -> Words:
    track = layout.history.tracks[row.pod, row.container]
    spec = track.spec.probes[row.probe]
    marks = track.probes.get(row.probe, [])
    position = bisect_right(marks, time_us, key=_TIME)
    result = Words("no result yet", "还没有结果")
    if position:
        mark = marks[position - 1]
        result = Words("passed", "成功") if mark.has_passed else Words("failed", "失败")
        if mark.failures:
            result = say("failure {a} of {b}", "失败 {a}/{b}", a=mark.failures, b=spec.needed)
        if (cause := label_failure(mark.cause)).en:
            result = say("{a}, {b}", "{a}，{b}", a=result, b=cause)
    return say("{a} ({b})", "{a}（{b}）", a=name_probe(row.probe, spec)[0], b=result)
