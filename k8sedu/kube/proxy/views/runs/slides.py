"""The story of a Service's run: each line of its script, a change on its way from the Pod through
the EndpointSlice to each node, the lost connections, and how the run ended.

A `Point` is a candidate for a slide: the index of a moment (`place`), a role, a caption and a
topic. `choose_steps` selects among the candidates.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.kube.customers.views.words import count_customers
from k8sedu.kube.proxy.views.runs.captions import (
    EVENTS,
    Narrator,
    is_bypassed,
    is_gone,
    list_nodes_leading_to,
)
from k8sedu.kube.proxy.views.runs.routing import Moment
from k8sedu.kube.proxy.views.service.moment import Routing, address_of, has_local_node_port
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.kube.proxy.views.service.words import headline
from k8sedu.kube.proxy.views.service.zones import explain_locality
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import SLIDE
from k8sedu.trace import Step, Trace

STORY_KINDS = frozenset(EVENTS) - {"sync_started", "connection_opened", "end"}
_CLOCK_X = 2
_CLOCK_Y = 68


def slides(
    moments: Sequence[Moment], title: str | Words, story: Sequence[Point] | None = None
) -> Document:
    """Return the chosen steps of a run, in the form for a slide."""
    story = story or choose_story(moments)
    return lecture(title, [_draw_slide(moments[point.place], point) for point in story])


def choose_story(moments: Sequence[Moment], run: Trace | None = None) -> list[Point]:
    """Return the steps that slides show, and at which the page pauses."""
    middle = list(_iter_story_points(moments, run))
    last = len(moments) - 1
    # The last quiet moment shows the Service at work, which the very first one does not.
    first = middle[0].place - 1 if middle else last // 2
    opening = say("{state}.", "{state}。", state=headline(moments[first].routing))
    ending = Point(last, "ending", _write_ending(moments))
    return choose_steps([Point(first, "opening", opening), *middle, ending])


def _iter_story_points(moments: Sequence[Moment], run: Trace | None) -> Iterator[Point]:
    reported_causes: set[tuple[str, str, str]] = set()
    pods = {address_of(pod.endpoint): pod.name for pod in moments[-1].routing.pods}
    narrator = Narrator(pods, run)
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
        elif step.kind not in STORY_KINDS:
            continue
        yield Point(index, role, _write_caption(step, narrator), topic)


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


def _write_caption(step: Step, narrator: Narrator) -> Words:
    if step.kind == "line" and step.detail.script_line.kind == "customers":
        brief = Words("**The script sets the customers' rate.**", "**脚本设定顾客的到达速率。**")
        return choose_slide_caption(Words(*step.detail.caption), brief)
    if step.kind == "line":
        return Words(*step.detail.caption)
    caption = narrator.describe(step)
    return choose_slide_caption(caption.full, caption.brief)


def _write_ending(moments: Sequence[Moment]) -> Words:
    """Return the closing caption. Unlike `describe_routing_result`, it also considers the earlier
    moments.
    """
    routing = moments[-1].routing
    steps = [step for step, _ in moments]
    if routing.customers:  # the other endings speak of all connections, but know nothing of theirs
        return say(
            "{answered} got an answer, and {lost:,} gave up without one.",
            "{answered}得到响应，{lost:,} 位未得到响应就离开了。",
            answered=count_customers(routing.customers.answered),
            lost=routing.customers.lost,
        )
    if routing.failed:
        if any(map(is_bypassed, steps)):
            return Words(
                "Connections were lost when IPVS had no local endpoint: the replies bypassed it.",
                "IPVS 没有本节点的端点时，连接丢失：响应没有经过它。",
            )
        return _describe_outage(moments) or describe_routing_result(routing)
    if routing.total() and _has_only_graceful_exits(steps):
        return Words(
            "No new connection was lost: deleted Pods kept answering until the rules changed.",
            "没有新连接丢失：被删除的 Pod 一直响应到规则更新之后。",
        )
    breaks = [step for step in steps if step.kind == "connection_broken"]
    if not breaks:
        return describe_routing_result(routing)
    if all(is_gone(step, step.detail.endpoint) for step in breaks):
        return Words(
            "Only long-lived connections failed: they broke when their Pod was gone.",
            "只有长连接失败：Pod 消失时，连到它的长连接随之中断。",
        )
    return Words("Only long-lived connections failed.", "只有长连接失败。")


def _has_only_graceful_exits(steps: Sequence[Step]) -> bool:
    """Return whether Pods have ended, and each was in some rules at its deletion, but in none at
    its end.
    """
    exits = [step for step in steps if step.kind in {"gone", "kill"}]
    drained_ips = {
        step.detail.ip
        for step in steps
        if step.kind == "delete" and list_nodes_leading_to(step, step.detail.ip)
    }
    return bool(exits) and all(
        step.detail.ip in drained_ips and not list_nodes_leading_to(step, step.detail.ip)
        for step in exits
    )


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
            "With Local and no ready Pod on {nodes}, the latest connections there were dropped.",
            "策略为 Local，而 {nodes} 上没有就绪的 Pod，那里最近的连接被丢弃了。",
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
        "The Service recovered: the last failed connection was at {ms} ms.",
        "Service 已恢复：最后一个失败的连接发生在 {ms} ms。",
        ms=failures[-1].time_us // 1_000,
    )


def _explain_distribution(routing: Routing) -> Words:
    """Return why the Pods got the shares that they did, in a run without failures."""
    ready = [pod for pod in routing.pods if pod.state == "ready"]
    if has_local_node_port(routing.rules, routing.service) and routing.total(origin="outside"):
        # A load balancer sends nothing to a node without a ready Pod.
        if len({pod.node for pod in ready}) <= len(routing.others):
            return Words(
                "With Local, a node splits its outside traffic only among its own Pods.",
                "策略为 Local 时，节点只把外部流量分给自己的 Pod。",
            )
        return Words(
            "With Local, each node splits its equal share of outside traffic among its own Pods.",
            "策略为 Local 时，各节点分到同样多的外部流量，再只分给自己的 Pod。",
        )
    new_endpoints = {pod.endpoint for pod in routing.pods if pod.is_new}
    if (
        any(pod.is_new for pod in ready)
        and routing.long_lived
        and new_endpoints.isdisjoint(routing.long_lived)
    ):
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
            "There were only long-lived connections, and rules apply only to new ones.",
            "只有长连接，而规则只对新连接起作用。",
        )
    return Words("No connection was opened.", "没有发起任何连接。")


def describe_routing_result(routing: Routing) -> Words:
    """Return whether connections have failed, and why. The counts are in the picture."""
    if not routing.failed:
        return _explain_distribution(routing)
    is_local = routing.service.is_internal_local or routing.service.is_external_local
    if is_local and routing.failed == routing.total(outcome="dropped"):
        return Words(
            "With the policy Local, a node dropped connections while it had no local endpoint.",
            "策略为 Local 时，节点在没有本节点端点期间丢弃了连接。",
        )
    if not routing.total(outcome="lost"):
        return Words(
            "Connections failed when their node found no working endpoint.",
            "节点找不到可用的端点时，连接失败。",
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
            "过时的规则把连接发往已消失的 Pod。",
        )
    (name,) = names
    return Words(
        f"Stale rules sent connections to {name} after it was gone.",
        f"{name} 消失后，过时的规则仍把连接发往它。",
    )
