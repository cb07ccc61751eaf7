"""What each revision of an object means, in the words that the pictures of etcd use for it."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.object_history import Version, is_ready
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.stage.animation.story import Point
from k8sedu.stage.layout.labels import label_name

CHANGES = {
    "create": (Words("created", "创建"), Words("is created", "被创建")),
    "unschedulable": (Words("no node", "无节点"), Words("is unschedulable", "无法调度")),
    "bind": (Words("bound", "绑定"), Words("is bound to {node}", "绑定到 {node}")),
    "address": (Words("IP", "IP"), Words("gets the IP {ip}", "得到 IP {ip}")),
    "ready": (POD_LOOKS["Ready"].words, Words("is ready", "已就绪")),
    "unready": (POD_LOOKS["Running"].words, Words("is no longer ready", "不再就绪")),
    "status": (Words("status", "状态"), Words("reports {status}", "的状态是 {status}")),
    "update": (Words("updated", "更新"), Words("is updated", "被更新")),
    "terminate": (POD_LOOKS["Terminating"].words, Words("is terminating", "正在终止")),
    "delete": (Words("deleted", "删除"), Words("is deleted", "被删除")),
}
"""Kind of change → its label, and what a title says about the object."""
DETAILS = ("status", "update")
"""The minor kinds of changes, which are the first to be left out."""
MAX_LISTED = 5


class Milestone(NamedTuple):
    """One revision of an object, with the kind of its change."""

    version: Version
    kind: str

    @property
    def label(self) -> Words:
        """The revision and one word."""
        return say("{n} {word}", "{n} {word}", n=self.version.revision, word=CHANGES[self.kind][0])

    @property
    def title(self) -> Words:
        """The headline of its step."""
        api_object = self.version.object
        values = {"n": self.version.revision, "name": label_name(api_object.name, 130)}
        if api_object.kind == "Pod":
            status = pod_cells(api_object, 0).status
            values |= {
                "node": api_object.spec.node_name,
                "ip": api_object.status.pod_ip,
                "status": status,
            }
        en, zh = CHANGES[self.kind][1]
        return say("Revision {n}: {name} " + en, "修订版本 {n}：{name} " + zh, **values)

    @property
    def point(self) -> Point:
        """The milestone as a candidate for a film's steps. `film_of` fills in its position."""
        return Point(0, "detail" if self.kind in DETAILS else "outcome", self.title, self.kind)


def milestones_of(versions: Sequence[Version]) -> list[Milestone]:
    """Return a milestone for each version."""
    pairs = zip([None, *versions], versions, strict=False)
    return [
        Milestone(new, _classify_change(old.object, new) if old else "create") for old, new in pairs
    ]


def summarize(milestones: Sequence[Milestone]) -> tuple[Words, Words]:
    """Return the headline and the sentence that say how an object ends up, and why."""
    last = milestones[-1].version
    api_object = last.object
    state = as_bilingual(api_object.kind)
    if last.is_gone:
        state = CHANGES["delete"][0]
    elif api_object.kind == "Pod":
        state = as_bilingual(pod_cells(api_object, 0).status)
        if state.en == "Running" and not is_ready(api_object):
            state = CHANGES["unready"][0]
    title = say(
        "{name} ({state}) has {revisions} in etcd",
        "{name}（{state}）在 etcd 中有 {count} 个修订版本",
        name=label_name(api_object.name, 130),
        state=state,
        revisions=plural(len(milestones), "revision"),
        count=len(milestones),
    )
    if failure := replica_failure(api_object):
        return title, as_bilingual(failure)
    labels = [milestone.label for milestone in milestones]
    if len(labels) > MAX_LISTED:
        # Keep the first two and the last two.
        labels[2:-2] = [say("{n} more", "另外 {n} 个", n=len(labels[2:-2]))]
    if last.is_gone:
        forms = "Its revisions were {labels}.", "它的修订版本依次是：{labels}。"
        return title, say(*forms, labels=join_with_commas(labels))
    return title, say(
        "Its resourceVersion is its latest revision: {labels}.",
        "resourceVersion 就是最近一次写入的修订版本：{labels}。",
        labels=join_with_commas(labels),
    )


def replica_failure(workload: Any) -> str:
    """Return why a workload cannot create Pods, if its status says so."""
    conditions = workload.status.conditions if workload.kind in {"Deployment", "ReplicaSet"} else ()
    return next(
        (condition.message for condition in conditions if condition.type == "ReplicaFailure"), ""
    )


def _classify_change(old: Any, version: Version) -> str:
    """Return the kind of change from `old` to this version. The first test that holds decides."""
    new = version.object
    tests = {
        "delete": version.is_gone,
        "create": old.metadata.uid != new.metadata.uid,
        "terminate": new.metadata.deletion_timestamp and not old.metadata.deletion_timestamp,
    }
    if new.kind == "Pod":
        tests["bind"] = new.spec.node_name != old.spec.node_name
        tests["unschedulable"] = version.writer == "kube-scheduler" and not new.spec.node_name
        tests["address"] = new.status.pod_ip not in {"", old.status.pod_ip}
        tests["ready"] = is_ready(new) and not is_ready(old)
        tests["unready"] = is_ready(old) and not is_ready(new) and new.status.phase == "Running"
        tests["status"] = new.status != old.status
    return next((kind for kind, holds in tests.items() if holds), "update")
