"""The story of a Service's run: each line of its script, a change on its way from the Pod through
the EndpointSlice to each node, the lost connections, and how the run ended.

A `Point` is a candidate for a slide: the index of a moment (`place`), a role, a caption and a
topic. `choose_steps` selects among the candidates.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.views.runs.lines import find_kind, is_unready_deletion
from k8sedu.kube.proxy.views.runs.routing import Moment
from k8sedu.kube.proxy.views.service.moment import Routing, has_local_node_port
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.kube.proxy.views.service.words import OUTCOMES, headline
from k8sedu.kube.proxy.views.service.zones import explain_locality
from k8sedu.language import Words, say
from k8sedu.sim.kinds import fill_caption
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import SLIDE

EVENTS = {
    "gone": Words("{} is gone.", "{} 已消失。"),
    "connection_broken": Words("A long-lived connection of {} breaks.", "{} 的一个长连接中断。"),
    "synced": Words("{} has new rules.", "{} 写入了新规则。"),
    "endpoints_changed": Words(
        "The controller updates the EndpointSlice.", "控制器更新 EndpointSlice。"
    ),
}
_CLOCK_X = 2
_CLOCK_Y = 68


def slides(
    moments: Sequence[Moment], title: str | Words, story: Sequence[Point] | None = None
) -> Document:
    """Return the chosen steps of a run, in the form for a slide."""
    story = story or choose_story(moments)
    return lecture(title, [_draw_slide(moments[point.place], point) for point in story])


def choose_story(moments: Sequence[Moment]) -> list[Point]:
    """Return the steps that slides show, and at which the page pauses."""
    middle = list(_iter_story_points(moments))
    last = len(moments) - 1
    # The last quiet moment shows the Service at work, which the very first one does not.
    first = middle[0].place - 1 if middle else last // 2
    opening = say("{state}.", "{state}。", state=headline(moments[first].routing))
    ending = Point(last, "ending", _write_ending(moments))
    return choose_steps([Point(first, "opening", opening), *middle, ending])


def _iter_story_points(moments: Sequence[Moment]) -> Iterator[Point]:
    reported_causes: set[tuple[str, str, str]] = set()
    gone_us_by_ip = {step.detail.ip: step.time_us for step, _ in moments if step.kind == "gone"}
    for index, (step, routing) in enumerate(moments[1:], 1):
        role: Role = "detail"
        topic = step.kind
        outcome = step.detail.get("outcome", "answered")
        if "script_line" in step.detail:
            role = "line"
            line = step.detail.script_line
            topic = line.outcome if line.is_futile else line.kind
            if not line.is_futile:
                reported_causes.clear()
        elif outcome != "answered" or step.kind == "connection_broken":
            # The picture counts the further failures with the same cause.
            cause = step.kind, outcome, step.detail.endpoint
            if cause in reported_causes:
                continue
            reported_causes.add(cause)
            role = "outcome"
            topic += outcome
        elif step.kind == "delete" or (step.kind == "synced" and step.actor == routing.node):
            role = "outcome"
        elif step.kind not in EVENTS and step.kind not in FAULTS.index_by_step():
            continue
        caption = _write_caption(moments[index])
        if (
            step.kind == "delete"
            and step.detail.ip in gone_us_by_ip
            and not is_unready_deletion(step)
        ):
            caption = say(
                "{pod} is deleted, and stops answering {ms} ms later.",
                "{pod} 被删除，{ms} ms 后停止响应。",
                pod=step.actor,
                ms=(gone_us_by_ip[step.detail.ip] - step.time_us) // 1_000,
            )
        yield Point(index, role, caption, topic)


def _draw_slide(moment: Moment, point: Point) -> Frame:
    step, routing = moment
    scene = routing_scene(routing, SLIDE, title="", caption=point.full_caption)
    time = f"{step.time_us // 1_000} ms"
    clock = bold_text("clock", _CLOCK_X, _CLOCK_Y, time, size=15)
    clock_row = StateRow(Words("Time", "时间"), (Fact(time),), "notes")
    scene = replace(
        scene, shapes=(*scene.shapes, clock), description=(*scene.description, clock_row)
    )
    return Frame(step.time_us, step.kind, step.actor, scene, is_key=True)


def _write_caption(moment: Moment) -> Words:
    step, routing = moment
    kind = step.kind
    if kind == "line":
        return Words(*step.detail.caption)
    if line_kind := find_kind(step):
        sentence = fill_caption(line_kind.caption, step.actor, step.detail)
        return Words(f"{sentence.en}.", f"{sentence.zh}。")
    if kind != "request":
        return Words(*(text.format(step.actor) for text in EVENTS[kind]))
    node = step.detail.node
    pod = routing.pod_at(step.detail.endpoint)
    if pod is not None and step.detail.outcome == "lost":
        return Words(
            f"{node} still sends to {pod.name}: a connection is lost.",
            f"{node} 仍把连接发往 {pod.name}：连接丢失。",
        )
    outcome = OUTCOMES[step.detail.outcome]
    return Words(
        f"{node} finds no Pod: a connection is {outcome.en}.",
        f"{node} 找不到 Pod：连接{outcome.zh}。",
    )


def _write_ending(moments: Sequence[Moment]) -> Words:
    """Return the closing caption. Unlike `describe_routing_result`, it also considers the earlier
    moments.
    """
    routing = moments[-1].routing
    kinds = {step.kind for step, _ in moments}
    if routing.failed:
        return _describe_outage(moments) or describe_routing_result(routing)
    if "gone" in kinds and "kill" not in kinds and routing.total():
        # At a "gone" step, `acting` is the endpoint of the Pod that has just ended.
        at_pod_exits = (state for step, state in moments if step.kind == "gone")
        if not any(state.acting in state.rules.endpoints for state in at_pod_exits):
            return Words(
                "No new connection was lost: deleted Pods kept answering until the rules changed.",
                "没有新连接丢失：被删除的 Pod 一直响应到规则更新之后。",
            )
    if "connection_broken" in kinds:
        return Words(
            "Only long-lived connections failed: they broke when their Pod was gone.",
            "只有长连接失败：Pod 消失时，连到它的长连接随之中断。",
        )
    return describe_routing_result(routing)


def _describe_outage(moments: Sequence[Moment]) -> Words | None:
    """Describe whether nodes that had no endpoint have recovered; None if the run does not tell."""
    routing = moments[-1].routing
    requests = [step for step, _ in moments if step.kind == "request"]
    failures = [step for step in requests if step.detail.outcome != "answered"]
    if all(step.detail.outcome == "lost" for step in failures):
        # A lost connection did find an endpoint, although a dead one.
        return None
    serving_nodes = {pod.node for pod in routing.pods if pod.state == "ready"}
    internal_requests = [step.detail for step in requests if step.detail.client != "outside"]
    external_requests = [step.detail for step in requests if step.detail.client == "outside"]
    # Only the last round from outside counts: a load balancer stops using a node without Pods.
    node_count = len(routing.others) + 1
    recent = internal_requests + external_requests[-node_count:]
    latest_outcomes = {(request.node, request.client): request.outcome for request in recent}
    dropping_nodes = {
        node for (node, _), outcome in latest_outcomes.items() if outcome == "dropped"
    } - serving_nodes
    is_local = routing.service.is_internal_local or routing.service.is_external_local
    if is_local and dropping_nodes:
        count = len(dropping_nodes)
        return say(
            "With Local and no ready Pod on {nodes}, connections there are still dropped.",
            "策略为 Local，而 {nodes} 上没有就绪的 Pod，那里的连接仍被丢弃。",
            nodes=min(dropping_nodes) if count == 1 else Words(f"{count} nodes", f"{count} 个节点"),
        )
    if not serving_nodes:
        return Words(
            "Connections failed, and no Pod is ready now.", "连接失败，现在没有就绪的 Pod。"
        )
    is_stale_here = any(map(routing.is_stale, routing.rules.endpoints))
    is_stale = is_stale_here or any(node.is_stale for node in routing.others)
    if is_stale or set(latest_outcomes.values()) != {"answered"}:
        return None
    return say(
        "The Service recovered: the last connection without a working Pod was at {ms} ms.",
        "Service 已恢复：最后一个找不到可用 Pod 的连接发生在 {ms} ms。",
        ms=failures[-1].time_us // 1_000,
    )


def _explain_distribution(routing: Routing) -> Words:
    """Return why the Pods got the shares that they did, in a run without failures."""
    ready = [pod for pod in routing.pods if pod.state == "ready"]
    if has_local_node_port(routing.rules, routing.service) and routing.total(origin="outside"):
        return Words(
            "With Local, each node splits its equal share of outside traffic among its own Pods.",
            "策略为 Local 时，各节点分到同样多的外部流量，再只分给自己的 Pod。",
        )
    new_endpoints = {pod.endpoint for pod in ready if pod.is_new}
    if new_endpoints and routing.long_lived and new_endpoints.isdisjoint(routing.long_lived):
        return Words(
            "Long-lived connections stay on the old Pods: rules apply only to new connections.",
            "长连接仍留在旧 Pod 上：规则只对新连接起作用。",
        )
    if routing.locality:
        return explain_locality(routing)
    if routing.total():
        return Words("Every connection reached a Pod.", "所有连接都到达了 Pod。")
    if routing.kept_open is not None:
        return Words(
            "A long-lived connection stays with its Pod until it breaks.",
            "长连接在中断之前一直连着同一个 Pod。",
        )
    return Words("No connection was opened.", "没有发起任何连接。")


def describe_routing_result(routing: Routing) -> Words:
    """Return whether connections have failed, and why. The counts are in the picture."""
    if not routing.failed:
        return _explain_distribution(routing)
    is_local = routing.service.is_internal_local or routing.service.is_external_local
    if is_local and routing.failed == routing.total(outcome="dropped"):
        return Words(
            "With the policy Local, nodes without a ready Pod dropped their connections.",
            "策略为 Local 时，没有就绪 Pod 的节点丢弃了连接。",
        )
    if not routing.total(outcome="lost"):
        return Words(
            "Connections failed on nodes that had no working endpoint.",
            "节点没有可用的端点时，连接失败。",
        )
    pods = (pod for pod in routing.pods if routing.total(endpoint=pod.endpoint, outcome="lost"))
    names = {pod.name for pod in pods}
    if routing.failed > routing.total(outcome="lost"):
        return Words(
            "Connections failed at dead Pods, or found no endpoint.",
            "有的连接被发往已消失的 Pod，有的找不到端点。",
        )
    if len(names) != 1:
        return Words(
            "Stale rules sent connections to Pods that were gone.",
            "过期的规则把连接发往已消失的 Pod。",
        )
    (name,) = names
    return Words(
        f"Stale rules sent connections to {name} after it was gone.",
        f"{name} 消失后，过期的规则仍把连接发往它。",
    )
