"""The state in the picture of a cluster, in words."""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.kube.views.cluster.picture.arrangement import Arrangement, Room
from k8sedu.kube.views.cluster.picture.board import MISSING, Claim, Pod, Row
from k8sedu.kube.views.cluster.picture.chips import LOOKS
from k8sedu.kube.views.cluster.picture.columns import NO_NODE, find_node_look, write_node_notes
from k8sedu.kube.views.cluster.picture.control_plane import list_api_servers, list_components
from k8sedu.kube.views.cluster.picture.heads import VERBS, Band, Block
from k8sedu.kube.views.cluster.picture.services import Traffic
from k8sedu.language import Words, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Frozen

MAX_LISTED_PODS = 24
"""A row with more Pods is described by its counts for each node."""
TAG_PARTS = {
    "usage": "autoscaler",
    "label": "labels",
}
RUNNING = Words("running", "运行中")
STOPPED = Words("stopped", "已停止")


def describe_nodes(frame: Frozen, layout: Arrangement) -> Iterator[StateRow]:
    """Yield a row for each node."""
    for name, node in frame.nodes.items():
        look = find_node_look(node)
        facts = [Fact(look.words if look else Words("Ready", "就绪"))]
        if node.ready != "True" and not node.is_reachable and node.has_power:
            facts.append(Fact("NotReady"))
        facts += (Fact(note, "labels") for note in write_node_notes(node, layout) if note.en)
        if layout.agent_lines and node.has_power and not node.proxy:
            facts.append(Fact(Words("kube-proxy stopped", "kube-proxy 已停止"), "control_plane"))
        yield StateRow(name, tuple(facts), "nodes")


def describe_control_plane(frame: Frozen) -> Iterator[StateRow]:
    """Yield a row for each component."""
    states = {**list_api_servers(frame), **frame.etcd.members}
    for name, works in states.items():
        role = Words("leader", "领导者") if name == frame.etcd.leader else RUNNING
        yield StateRow(name, (Fact(role if works else STOPPED),), "control_plane")
    for component in list_components(frame)[1:]:
        fact = Fact(RUNNING if component.works else STOPPED)
        yield StateRow(component.names[0], (fact,), "control_plane")


def describe_band(band: Band, blocks: Sequence[Block], part: str) -> StateRow:
    """Return the row of a band that belongs to a part."""
    is_owner = part == "owners"
    facts = [Fact(band.counts, "counts" * is_owner)]
    for block in blocks:
        block_part = "bounds" if block.topic.startswith("bound") else "reasons"
        facts += (Fact(text, block_part * is_owner) for text in (block.text, block.remark))
    if band.stance:
        facts.append(Fact(VERBS[band.stance], "reasons" * is_owner))
    facts.append(Fact(band.effect))
    return StateRow(band.title, tuple(fact for fact in facts if any(fact.text)), part)


def describe_row(row: Row, room: Room, layout: Arrangement) -> Iterator[StateRow]:
    """Yield the rows of an owner, of its Pods and of its claims."""
    facts = [Fact(row.counts[0], "counts")]
    for text, part in (
        (row.selector if layout.has_labels else None, "labels"),
        (row.rule, ""),
        (row.template if room.has_template else None, ""),
        (row.note, "reasons"),
        (row.problem.text if row.problem else None, "reasons"),
    ):
        if text is not None:
            facts.append(Fact(text, part))
    for node, cause in row.skipped.items():
        forms = "{n} does not match {x}", "{n} 不满足 {x}"
        if cause.is_taint:
            forms = "the taint {x} on {n} is not tolerated", "不容忍 {n} 上的污点 {x}"
        facts.append(Fact(say(*forms, n=node, x=cause.rule), "reasons"))
    if missing := sum(pod.number for pod in row.pods if pod.state == MISSING):
        facts.append(Fact(say("{n} missing", "缺少 {n} 个", n=missing), "counts"))
    yield StateRow(row.title, tuple(facts), "owners")
    pods = [pod for pod in row.pods if pod.state != MISSING]
    if len(pods) <= MAX_LISTED_PODS:
        yield from map(_describe_pod, pods)
    else:
        yield from _count_pods(row.title, pods)
    yield from map(_describe_claim, row.claims)


def describe_assumption(row: Row, assumption: Words) -> StateRow:
    """Return the row with what the run has assumed for a workload."""
    return StateRow(say("Pods of {x}", "{x} 的 Pod", x=row.title), (Fact(assumption),), "reasons")


@lru_cache(maxsize=2_048)
def _describe_pod(pod: Pod) -> StateRow:
    facts = [Fact(LOOKS[pod.state].words), Fact(_name_place(pod.node), "nodes")]
    facts += (Fact(tag.text, TAG_PARTS.get(tag.topic.partition("/")[0], "")) for tag in pod.tags)
    if pod.service:
        service = pod.service.removeprefix("default/")
        facts.append(Fact(say("endpoint of {x}", "{x} 的端点", x=service), "traffic"))
    if pod.is_unconfirmed:
        facts.append(Fact(Words("not confirmed by its node", "未经节点确认")))
    return StateRow(f"Pod {pod.key.removeprefix('default/')}", tuple(facts), "pods")


def _count_pods(title: Words, pods: Sequence[Pod]) -> Iterator[StateRow]:
    counts = Counter((pod.node, pod.state) for pod in pods)
    facts = (
        Fact(
            say(
                "{n} {state} {place}",
                "{place} {n} 个{state}",
                n=count,
                state=LOOKS[state].words,
                place=_name_place(node),
            )
        )
        for (node, state), count in counts.items()
    )
    yield StateRow(say("Pods of {x}", "{x} 的 Pod", x=title), tuple(facts), "pods")


def _describe_claim(claim: Claim) -> StateRow:
    user = say("used by {x}", "由 {x} 使用", x=claim.pod.rpartition("/")[2])
    facts = [Fact(claim.phase), Fact(_name_place(claim.node), "nodes")]
    facts += [Fact(user, "pods")] if claim.pod else []
    return StateRow(f"PVC {claim.key.removeprefix('default/')}", tuple(facts), "disks")


def _name_place(node: str) -> Words:
    return say("on {x}", "在 {x} 上", x=node) if node else NO_NODE


def describe_traffic(traffic: Traffic) -> StateRow:
    """Return the row of a Service."""
    facts = tuple(Fact(text) for text in (traffic.endpoints, traffic.requests) if text.en)
    if traffic.has_mark:
        facts += (Fact(Words("leaves out other ready Pods", "未选中其他就绪的 Pod")),)
    return StateRow(traffic.title, facts, "traffic")
