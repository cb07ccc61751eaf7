"""One request of a Service's run in slow motion, with its addresses before and after each rewrite.

In the model, a request takes no time, so all pictures belong to the same instant. Each has the kind
of its hop, which a walkthrough names in `at`.
"""

from functools import partial
from typing import Any, Literal

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.views.packet.film import WalkError
from k8sedu.kube.proxy.views.runs.captions import caption
from k8sedu.kube.proxy.views.runs.film import map_addresses_to_pods
from k8sedu.kube.proxy.views.runs.routing import (
    choose_node,
    connection_in,
    read_routing,
    require_steps_with_frames,
)
from k8sedu.kube.proxy.views.service.hops import list_hops
from k8sedu.kube.proxy.views.service.labels import label_moments
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.kube.proxy.views.service.packet_scene import PARTS, Exchange, draw_exchange
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.signatures import DOCUMENT_FIELDS, animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.view_options import takes

TITLE = Words("One packet and its addresses", "一个数据包和它的地址")


@animation
@takes("node", "request", unlisted=DOCUMENT_FIELDS)
def packet_film(
    trace: Trace,
    *,
    node: str | None = None,
    request: Step | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return an animation of one request: DNAT, SNAT if it gets any, and the reply.

    Args:
        trace: a run of `kube.proxy.simulate`.
        node: follow the first request that enters this node; by default, any node.
        request: follow this step of `run.where("request")` instead.
        start_ms: where the search for a request begins.
        end_ms: where it ends.
        language: "en" or "zh"; by default, the chosen one.
        theme: the color theme.
        more: additional arguments of `Document`.

    Raises:
        WalkError: the run has no such request, or has not recorded its addresses.
    """
    step = _choose_request(trace, request, node, start_ms=start_ms, end_ms=end_ms)
    connection = connection_in(step, step.detail.node, objects_of(trace.parameters))
    routing, *_ = read_routing(trace, step.detail.node, step)
    # The acting Pod keeps a row of its own.
    routing = routing._replace(acting=connection.endpoint, counts=None)
    routing = routing._replace(labels=label_moments([routing]))
    hops = list(list_hops(frame_of(step).packets, routing.rules.mode))
    pod = routing.pod_at(connection.endpoint)
    pod_name = pod.name if pod else ""
    opening = say(
        "**We follow one connection through {n}.**",
        "**我们跟随一个连接经过 {n}。**",
        n=routing.node,
    )
    captions = [opening, *(hop.explain(node=routing.node, pod=pod_name) for hop in hops)]
    kinds: list[str] = ["begin", *(hop.kind for hop in hops)]
    if connection.outcome != "answered":
        captions.append(caption(step, map_addresses_to_pods(trace)))
        kinds.append("fail")
    actors = {"send": step.actor, "reply": pod_name}

    def draw(form: Form, index: int) -> Frame:
        client_ip = address_of(hops[0].source)
        exchange = Exchange(connection, client_ip, hops[:index], is_over=index == len(kinds) - 1)
        scene = draw_exchange(routing, exchange, form, captions[index])
        actor = actors.get(kinds[index], routing.node)
        return Frame(step.time_us, kinds[index], actor, scene, is_key=True)

    def redraw(staging: Staging, index: int) -> Frame:
        return draw(staging.form, index)

    def build_frames(form: Form) -> FramesOnDemand:
        return FramesOnDemand([step.time_us] * len(kinds), partial(draw, form), redraw)

    more.setdefault("title", TITLE)
    more.setdefault(
        "lecture",
        Document(title=more["title"], frames=build_frames(SLIDE), pace="step", parts=PARTS),
    )
    more.setdefault("phone", build_frames(PHONE))
    more.setdefault("parts", PARTS)
    more.setdefault("spotlight", False)
    return Document(frames=build_frames(PAGE), pace="step", language=language, theme=theme, **more)


def _choose_request(
    trace: Trace,
    request: Step | None,
    node: str | None,
    *,
    start_ms: float | None,
    end_ms: float | None,
) -> Step:
    requests = [step for step in require_steps_with_frames(trace) if step.kind == "request"]
    if request is not None:
        if request not in requests:
            raise WalkError(f'request is {short(request)}, expected a step of run.where("request")')
        requests = [request]
    if node is not None:
        choose_node(trace, node)
    last_ms = trace[-1].time_ms if end_ms is None else end_ms
    for step in requests:
        if node not in {None, step.detail.node} or not (start_ms or 0) <= step.time_ms <= last_ms:
            continue
        if not hasattr(step.frame, "packets"):
            raise WalkError("this saved run has no addresses of packets; simulate the run again")
        return step
    raise WalkError(
        f"no request enters {node or 'a node'} in this period; choose another node or period, or"
        " raise requests_per_s"
    )
