"""Draw the clusters of the questions, and the answers to them, in the picture of scheduling."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from k8sedu.homework.judges.boards import draw_cards, draw_rows
from k8sedu.homework.judges.pictures import Picture, add_answer_rows, box_rows
from k8sedu.homework.judges.scheduler.clusters import PlainNode, PlainPod, message
from k8sedu.homework.judges.scheduler.columns import GPU, USUAL, Columns, GpuRequest
from k8sedu.kube.scheduler.builders import ZONE
from k8sedu.kube.scheduler.views.node_rows import BINDING, section
from k8sedu.kube.scheduler.views.picture.scene import Picture as ClusterPicture
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.scene import Scene
from k8sedu.workload.views.decision.amounts import describe_needs
from k8sedu.workload.views.decision.board import Board, Row, Score, Task, Verdict

RESOURCES = ("cpu", "memory")
TALL_PAGE = PAGE._replace(height=570)
"""A question needs every label and taint. The picture takes only the height that it fills."""
FEASIBLE = Verdict("check", (Words("feasible", "可行"),))
REJECTED = Verdict("cross", (Words("rejected", "被排除"),))


# -- questions -------------------------------------------------------------------------------------


def one_node(scene: Mapping[str, Any]) -> Picture:
    """Draw the example of a node and a Pod."""
    drawing = draw_reasons(None, scene["pod"], scene["node"])
    return Picture(drawing, Words("Can the Pod run here?", "Pod 能在这里运行吗？"), drawing.caption)


def pending_pods(scene: Mapping[str, Any], count: int = 1) -> Picture:
    """Draw a cluster with its labels and taints, before the scheduler has looked at it."""
    title = Words("Where may the pending Pods run?", "等待中的 Pod 可以在哪里运行？")
    caption: str | Words = Words(f"zone stands for the label {ZONE}.", f"zone 表示标签 {ZONE}。")
    if "owner" in scene:
        caption = ""
        title = say(
            "A Pod of team {owner} stays Pending",
            "团队 {owner} 的 Pod 一直处于 Pending",
            owner=scene["owner"],
        )
    return Picture(draw_cluster(scene["nodes"], (), count), title, caption)


def gpu_nodes(nodes: Columns) -> Picture:
    """Draw the nodes that a plugin receives as columns."""
    queue = (section("active", [Task("Pod", state="acting")]),)
    board = Board(BINDING, (GPU, "cpu"), tuple(_build_gpu_rows(nodes)), queue=queue)
    title = Words("Which node should get the Pod?", "Pod 应该去哪个节点？")
    return Picture(_draw_board(board), title, _describe_gpu_pod(USUAL))


def zones(counts: Mapping[str, int]) -> Picture:
    """Draw the matching Pods in each zone."""
    title = Words("Which zones can take the next Pod?", "下一个 Pod 可以去哪些可用区？")
    return Picture(draw_cards(_build_zone_rows(counts), ()), title)


# -- answers ---------------------------------------------------------------------------------------


def draw_cluster(nodes: Sequence[PlainNode], chosen: Sequence[str], pending: int) -> Scene:
    """Draw a cluster with one new Pod on each chosen node, and further Pods in the queue."""
    rows = []
    for node in nodes:
        numbers = [number for number, name in enumerate(chosen, 1) if name == node["name"]]
        rows.append(_build_node_row(node, numbers))
    pods = [
        Task(f"Pod {len(chosen) + number + 1}", state="acting", owner="Pod")
        for number in range(pending)
    ]
    queue = (section("active", pods)._replace(title=Words("yours", "你的")),) if pods else ()
    return _draw_board(Board(BINDING, RESOURCES, tuple(rows), queue=queue))


def draw_reasons(answer: Sequence[str] | None, pod: PlainPod, node: PlainNode) -> Scene:
    """Draw a node with the reasons against it; None leaves the verdict open."""
    verdict = Verdict("cross", (as_bilingual(", ".join(answer)),)) if answer else FEASIBLE
    row = _build_node_row(node)._replace(verdict=None if answer is None else verdict)
    constraints: list[str | Words] = ["=".join(label) for label in pod["nodeSelector"].items()]
    constraints += [
        say("tolerates {it}", "容忍 {it}", it=" ".join(toleration.values()))
        for toleration in pod["tolerations"]
    ]
    remaining = {
        name: amount - node["requested"][name] for name, amount in node["allocatable"].items()
    }
    free = "{cpu}m CPU, {memory} MiB".format_map(remaining)
    requests = "{cpu}m CPU, {memory} MiB".format_map(pod["requests"])
    pod_count = f"{node['requested']['pods']}/{node['allocatable']['pods']} Pods"
    caption = say(
        "**Pod:** {pod}. **Node:** {node}.",
        "**Pod：** {pod}。**节点：** {node}。",
        pod=join_with_commas([requests, *constraints]),
        node=join_with_commas(
            [Words(f"{free} free", f"空闲 {free}"), pod_count, *_describe_node(node)]
        ),
    )
    return draw_cards([row], RESOURCES, caption)


def draw_message(answer: str, found: Mapping[str, Sequence[str]]) -> str:
    """Return the reasons against each node as HTML, above the first wrong part of the event."""
    nodes = box_rows(
        {
            as_bilingual(name): [(reason, "grey") for reason in reasons]
            for name, reasons in found.items()
        }
    )
    parts = (re.split("(?<=[:,]) ", text) for text in (answer, message(found)))
    pairs = enumerate(zip_longest(*parts), 1)
    number, (yours, right) = next((index, pair) for index, pair in pairs if pair[0] != pair[1])
    title = say("Your event differs in part {n}", "你的事件从第 {n} 部分开始不同", n=number)
    return Picture(add_answer_rows(nodes, yours or [], right or [], "Kubernetes"), title).html()


def draw_column(answer: Sequence[Any], pod: GpuRequest, nodes: Columns) -> Scene:
    """Draw the nodes with the results of a filter, or with scores."""
    rows = []
    for row, result in zip(_build_gpu_rows(nodes), answer, strict=True):
        if isinstance(result, bool):
            rows.append(row._replace(verdict=FEASIBLE if result else REJECTED))
        else:
            rows.append(row._replace(score=Score(f"{result:.4g}")))
    return draw_cards(rows, (GPU, "cpu"), _describe_gpu_pod(pod))


def draw_normalized(answer: Sequence[float], scores: Sequence[int], *_: bool) -> Scene:
    """Draw each node's count as blocks, beside its normalized score."""
    blocks = tuple(Task(str(index), (1,), shown_as="1") for index in range(max(scores)))
    rows = []
    description = []
    for number, (count, score) in enumerate(zip(scores, answer, strict=True), 1):
        name = f"n{number}"
        total = f"{score:.4g}"
        rows.append(Row(name, (len(blocks) + 1,), blocks[:count], score=Score(total)))
        text = Words(f"count {count}, score {total}", f"计数 {count}，得分 {total}")
        description.append(StateRow(name, (Fact(text),)))
    # These bars are plain numbers, and have neither Pods nor a capacity.
    return replace(draw_rows(rows, ("count",)), description=tuple(description))


def draw_zones(answer: Sequence[str], counts: Mapping[str, int], *_: int) -> Scene:
    """Draw the zones, and which of them may get the next Pod."""
    rows = _build_zone_rows(counts)
    rows = [row._replace(verdict=FEASIBLE if row.name in answer else REJECTED) for row in rows]
    return draw_cards(rows, (), str(answer))


def _build_zone_rows(counts: Mapping[str, int]) -> list[Row]:
    pods = tuple(Task(f"Pod {number + 1}", owner="Pod") for number in range(max(counts.values())))
    return [Row(zone, (), pods[:count]) for zone, count in counts.items()]


def _build_node_row(node: PlainNode, numbers: Sequence[int] = ()) -> Row:
    capacity, used = (
        (node[field]["cpu"], node[field]["memory"] * 2**20)
        for field in ("allocatable", "requested")
    )
    # The question gives only the sum of the requests, so one chip stands for all other Pods.
    pods = [Task("Pods", used, "grey")] if any(used) else []
    pods += [Task(pod["app"], (0, 0), "purple") for pod in node.get("running", ())]
    pods += [Task(f"Pod {number}", (0, 0), state="acting", owner="Pod") for number in numbers]
    verdict = None
    if new_pods := len(numbers):
        verdict = Verdict("flag", (Words(f"your Pods: {new_pods}", f"你的 Pod：{new_pods} 个"),))
    notes = tuple(_describe_node(node))
    return Row(node["name"], capacity, tuple(pods), verdict, notes=notes)


def _draw_board(board: Board) -> Scene:
    return ClusterPicture([board]).draw(board, TALL_PAGE)


def _describe_node(node: PlainNode) -> Iterator[Words]:
    labels = [f"{key}={value}".replace(ZONE, "zone") for key, value in node["labels"].items()]
    cordon = [Words("cordoned", "不可调度")] if node["unschedulable"] else []
    yield join_with_commas([", ".join(labels) or Words("no labels", "没有标签"), *cordon])
    for taint in node["taints"]:
        yield say("taint {key}={value}:{effect}", "污点 {key}={value}:{effect}", **taint)


def _build_gpu_rows(nodes: Columns) -> Iterator[Row]:
    for values in zip(*nodes.values(), strict=True):
        node = dict(zip(nodes, values, strict=True))
        used = node["gpus_used"], 1000 * node["cpu_used"]
        pods = (Task("Pods", used, "grey"),) if any(used) else ()
        notes = (as_bilingual(node["model"]),) if node["model"] else ()
        yield Row(node["name"], (node["gpus"], 1000 * node["cpu"]), pods, notes=notes)


def _describe_gpu_pod(pod: GpuRequest) -> Words:
    models = ["/".join(pod["models"])] if pod["models"] else []
    request = describe_needs(("cpu", GPU), (1000 * pod["cpu"], pod["gpus"]), models)
    return say("The Pod {request}.", "Pod {request}。", request=request)
