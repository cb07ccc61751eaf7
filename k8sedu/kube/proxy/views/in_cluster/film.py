"""The animation of one Service in a cluster. Every request is counted, and a few are drawn.

*Requests* come from the simulator's built-in clients, and *calls* from the user's own Pods. A
*moment* is a step with its picture, a `Routing`; a *flight* is a connection drawn as a moving dot.
A `Point` is a moment with a caption, at which the film may pause. A *line* is a command or a fault.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import groupby

from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.proxy.service_states import ClusterState, Request, Snapshot
from k8sedu.kube.proxy.views.in_cluster.causes import FAILURES, UNDECLARED, Cause
from k8sedu.kube.proxy.views.in_cluster.routing import Diagnosis, choose_node, choose_port, diagnose
from k8sedu.kube.proxy.views.runs.routing import DOTS_IN_FLIGHT, Moment, cut_moments
from k8sedu.kube.proxy.views.runs.slides import describe_routing_result, slides
from k8sedu.kube.proxy.views.service.labels import label_moments
from k8sedu.kube.proxy.views.service.layout import choose_paper
from k8sedu.kube.proxy.views.service.moment import (
    Connection,
    Count,
    Flight,
    PodFacts,
    Routing,
    address_of,
)
from k8sedu.kube.proxy.views.service.parts import PARTS
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.kube.proxy.views.service.words import explanation, headline
from k8sedu.kube.views.script_steps import (
    SCRIPT_STEPS,
    ScriptStep,
    read_script_step,
)
from k8sedu.language import Words, as_bilingual, say, sentences
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Mark
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption, fit_headline
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Staging
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace.script import Script

LASTING_US = 3_000_000
"""Every new Pod is briefly Pending and not ready. Only a cause that lasts this long is a step."""
OUTCOMES = {
    "": "answered",
    "no endpoints": "rejected",
    "no rule": "dropped",
    "no local endpoints": "dropped",
}
"""A request's failure, or "" for none → its outcome in the picture. Any other failure is `lost`."""
CHANGES = {
    "EndpointSlice": Words(
        "The controller updates the EndpointSlice.", "控制器更新 EndpointSlice。"
    ),
    "synced": Words("kube-proxy writes new rules.", "kube-proxy 写入新规则。"),
}
NO_POLICIES = Words("These clients ignore NetworkPolicies.", "这些客户端不受 NetworkPolicy 限制。")
ACTING = {"Service": "service", "EndpointSlice": "slice", "synced": "rules"}
"""Kind of a step → the part of the picture that is highlighted."""
_MAX_COMMAND_WIDTH = 700


class _SnapshotReader:
    """Turns snapshots into moments, and adds what snapshots lack: counts and deleted Pods."""

    def __init__(self, requests: Sequence[Request], calls: Sequence[Request], key: str) -> None:
        self.calls = [call for call in calls if call.service == key]
        self.arrived: dict[int, Request] = {}
        """The calls that have been counted, by their number."""
        service_requests = {
            number: request for number, request in enumerate(requests) if request.service == key
        }
        # A run counts from the first answer. Without one, the failures are drawn, but not counted.
        first_answered = next(
            (number for number, request in service_requests.items() if not request.failure), 0
        )
        self.requests = {
            number: request
            for number, request in service_requests.items()
            if number >= first_answered
        }
        self.counts: Counter[tuple[str, str, str]] = Counter()
        """Client's node, Pod's address and failure → the number of such requests."""
        self.pods: dict[str, PodFacts] = {}
        """Address → the last Pod that had it, even if that Pod has been deleted."""
        self.causes: dict[int, Cause | None] = {}
        """Index of a step → the main reason why the Service fails at that step."""
        self.failures: dict[int, Counter[str]] = {}
        """Index of a step → the failures until then."""

    def read(
        self, snapshots: Sequence[Snapshot], service: Service, node: str, port: int
    ) -> list[Moment]:
        """Return the snapshots that change the picture, and the lines of the script. This also
        fills `causes` and `failures`.
        """
        moments: list[Moment] = []
        _, _, counted_until = snapshots[0]  # the number of requests that are accounted for
        failures: Counter[str] = Counter()
        previous: Diagnosis | None = None
        for step, state, request_count in snapshots:
            service = state.services.get(service.key, service)
            drawn_node = choose_node(state, node if node in state.nodes else None, {})
            diagnosis = diagnose(state, service, drawn_node, port)
            new_requests = {
                number: self.requests[number]
                for number in range(counted_until, request_count)
                if number in self.requests
            }
            must_show = step.kind in {"command", "answer", "fault", "end"} or (
                step.kind == "request" and new_requests
            )
            if diagnosis == previous and not must_show:
                continue
            previous = diagnosis
            counted_until = request_count
            new_requests |= self._take_calls(step.time_us)
            self.counts.update(
                (request.node, address_of(request.endpoint), request.failure)
                for request in new_requests.values()
            )
            failures = failures + Counter(
                request.failure for request in new_requests.values() if request.failure
            )
            self.failures[step.index] = failures
            self.causes[step.index] = diagnosis.cause
            if moments:
                moments[-1] = _add_flights(moments[-1], new_requests)
            routing = self._add_counts(self._add_deleted_pods(diagnosis.routing))
            routing = routing._replace(resting=self._list_resting(routing))
            moments.append(Moment(step, routing._replace(acting=ACTING.get(step.kind, ""))))
        return moments

    def _take_calls(self, now_us: int) -> dict[int, Request]:
        """Return the calls that arrive now. A call takes no time in the model, so its dot travels
        until the next picture.
        """
        sent_count = bisect_left(self.calls, now_us, key=lambda call: call.time_us)
        numbers = range(len(self.arrived), sent_count)
        arriving = {number: self.calls[number]._replace(time_us=now_us) for number in numbers}
        self.arrived |= arriving
        return arriving

    def _list_resting(self, routing: Routing) -> tuple[Connection, ...]:
        """Return the latest call, whose dot stays in the picture."""
        number = len(self.arrived) - 1
        call = self.arrived.get(number)
        if call is None or call.node != routing.node:
            return ()
        return (_make_connection(number, call, routing),)

    def _add_deleted_pods(self, routing: Routing) -> Routing:
        """Give dead endpoints their Pods' names, and keep rows for deleted Pods with counts."""
        present_ips = {address_of(pod.endpoint) for pod in routing.pods}
        self.pods |= {address_of(pod.endpoint): pod for pod in routing.pods if pod.node}
        pods = []
        for pod in routing.pods:
            earlier_pod = self.pods.get(address_of(pod.endpoint), pod)
            pods.append(
                pod._replace(name=earlier_pod.name, node=earlier_pod.node)
                if pod.state == "dead"
                else pod
            )
        deleted_ips = {ip for _, ip, _ in self.counts} - present_ips
        pods += [
            pod._replace(state="dead", problem="")
            for ip, pod in self.pods.items()
            if ip in deleted_ips
        ]
        return routing._replace(pods=tuple(pods))

    def _add_counts(self, routing: Routing) -> Routing:
        """Add the connections so far, and mark the origins without traffic as `silent`."""
        if not self.calls and not any(request.is_counted for request in self.requests.values()):
            return routing
        # A Pod keeps its counts when the targetPort changes.
        endpoints = {address_of(pod.endpoint): pod.endpoint for pod in routing.pods}
        counts: Counter[Count] = Counter()
        sent_by_node: Counter[str] = Counter()
        lost_by_node: Counter[str] = Counter()
        for (node, ip, failure), number in self.counts.items():
            key = Count(
                "client" if node == routing.node else "others",
                endpoints.get(ip, ip),
                OUTCOMES.get(failure, "lost"),
            )
            counts[key] += number
            sent_by_node[node] += number
            if failure:
                lost_by_node[node] += number
        other_nodes = (
            peer._replace(sent=sent_by_node[peer.name], lost=lost_by_node[peer.name])
            for peer in routing.others
        )
        routing = routing._replace(counts=counts, others=tuple(other_nodes))
        if {call.node for call in self.calls} == {routing.node}:
            return routing._replace(silent=("outside", "others"))
        return routing._replace(silent=("outside",))


def _make_connection(number: int, request: Request, routing: Routing) -> Connection:
    address = f"{routing.service.cluster_ip}:{routing.service.port}"
    outcome = OUTCOMES.get(request.failure, "lost")
    return Connection(
        number=number + 1,
        origin="client",
        source=request.node,
        destination=address,
        endpoint=request.endpoint,
        outcome=outcome,
    )


def _add_flights(moment: Moment, requests: dict[int, Request]) -> Moment:
    """Let a few of the requests before the next moment travel, one after the other."""
    step, routing = moment
    local_requests = [
        (number, request) for number, request in requests.items() if request.node == routing.node
    ]
    flights = []
    from_us = step.time_us
    # Sample backward, so that the last request is always drawn.
    stride = len(local_requests) // DOTS_IN_FLIGHT + 1
    for number, request in reversed(local_requests[::-stride]):
        flights.append(Flight(_make_connection(number, request, routing), from_us, request.time_us))
        from_us = request.time_us
    return Moment(step, routing._replace(flights=tuple(flights)))


def service_film(
    snapshots: Sequence[Snapshot],
    requests: Sequence[Request],
    service: Service,
    *,
    script: Script,
    calls: Sequence[Request] = (),
    pod: Pod | None = None,
    has_policies: bool = False,
    node: str | None = None,
    port: int | str | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of a Service, given as it was created. The end says why it fails,
    or else that it does not select `pod`. A run without `requests` of built-in clients shows the
    `calls` of its own Pods.
    """
    reader = _SnapshotReader(requests, calls, service.key)
    final_state = snapshots[-1].state
    if node is None and reader.calls and reader.calls[-1].node in final_state.nodes:
        node = reader.calls[-1].node
    losses = Counter(request.node for request in reader.requests.values() if request.failure)
    node = choose_node(final_state, node, losses)
    port_index = choose_port(
        final_state, final_state.services.get(service.key, service), node, port
    )
    if port_index:
        reader.requests.clear()  # the clients call only the first port
        reader.calls.clear()
    moments = reader.read(snapshots, service, node, port_index)
    labels = label_moments([routing for _, routing in moments])
    moments = [Moment(step, routing._replace(labels=labels)) for step, routing in moments]
    moments = cut_moments(moments, start_ms=start_ms, end_ms=end_ms)
    *states, ending = _iter_state_points(moments, reader)
    step = moments[-1].step
    ends_healthy = step.kind == "end" and not reader.causes[step.index]
    if ends_healthy and pod and not selects(final_state.services.get(service.key, service), pod):
        templates = "The Service does not select {pod}.", "Service 没有选中 {pod}。"
        ending = ending._replace(caption=sentences(ending.caption, say(*templates, pod=pod.name)))
    if ends_healthy and has_policies:
        ending = ending._replace(caption=sentences(ending.caption, NO_POLICIES))
    lines = {
        index: read_script_step(script, step._replace(index=step.detail.run_index))
        for index, (step, _) in enumerate(moments)
        if step.kind in SCRIPT_STEPS
    }
    events = list(_iter_event_points(moments, reader, lines))
    story = choose_steps([*events, *states, ending])
    captions = {point.place: point.caption for point in (*events, *story)}
    key_frames = {point.place for point in story}

    def draw(form: Form, frame_index: int) -> Frame:
        step, routing = moments[frame_index]
        scene = _draw_scene(routing, reader.causes[step.index], form, captions.get(frame_index))
        return Frame(step.time_us, step.kind, step.actor, scene, is_key=frame_index in key_frames)

    def redraw(staging: Staging, frame_index: int) -> Frame:
        return draw(choose_paper(staging), frame_index)

    times_us = [moment.step.time_us for moment in moments]
    title = Words(f"Service routing: {service.name}", f"Service 路由：{service.name}")
    marks = tuple(
        Mark(line.step.time_us, line.icon, line.label)
        for line in lines.values()
        if line.step.kind == "fault"
    )
    return Document(
        title=title,
        frames=FramesOnDemand(times_us, partial(draw, PAGE), redraw),
        phone=FramesOnDemand(times_us, partial(draw, PHONE)),
        lecture=slides(moments, title, story),
        marks=marks,
        parts=PARTS,
        pace="time",
        spotlight=False,
    )


def service_still(state: ClusterState, service: Service, form: Form = PAGE) -> Scene:
    """Draw a Service in one state of its cluster, without traffic."""
    node = choose_node(state, None, {})
    routing, cause = diagnose(state, service, node, choose_port(state, service, node, None))
    return _draw_scene(routing._replace(labels=label_moments([routing])), cause, form, None)


def _draw_scene(routing: Routing, cause: Cause | None, form: Form, caption: Words | None) -> Scene:
    caption = caption or _explain_state(routing, cause)
    if cause is None:
        return routing_scene(routing, form, caption=caption)
    name = routing.service.name
    title = say("{name}: {cause}", "{name}：{cause}", name=name, cause=cause.title)
    return routing_scene(
        routing, form, title=fit_headline(title, frozenset({name})), caption=caption
    )


def _explain_state(routing: Routing, cause: Cause | None) -> Words:
    if cause is None:
        return explanation(routing)
    if cause.title == UNDECLARED and routing.total() and not routing.failed:
        return say(
            "{why} The model answers on any port.",
            "{why}模型在任何端口上都会响应。",
            why=cause.caption,
        )
    return cause.caption


def _describe_failure(failure: str) -> Words:
    return say("**Connections failed:** {why}.", "**有连接失败：** {why}。", why=FAILURES[failure])


def _iter_event_points(
    moments: Sequence[Moment], reader: _SnapshotReader, lines: Mapping[int, ScriptStep]
) -> Iterator[Point]:
    """Yield the lines of the script, the first failure of each kind after them, and the changes."""
    reported_failures: set[str] = set()
    new_failures: Counter[str] = Counter()
    for index, (step, routing) in enumerate(moments[1:-1], 1):
        if line := lines.get(index):
            if not new_failures:  # failures that merely continue are not the result of this line
                reported_failures.clear()
            label = line.fit_label(_MAX_COMMAND_WIDTH)
            if step.kind == "command" and not line.has_no_effect:
                label = as_bilingual(fit(step.detail.text, _MAX_COMMAND_WIDTH))
            yield Point(index, "line", say("**{line}**", "**{line}**", line=label), line.topic)
        elif step.kind == "answer":  # the error message of a command
            caption = choose_slide_caption(
                say(
                    "**The command fails:** {why}", "**命令失败：** {why}", why=step.detail.problem
                ),
                Words("**The command fails.**", "**命令失败。**"),
                lines=2,
            )
            yield Point(index, "outcome", caption)
        elif step.kind in CHANGES and routing.listed:
            yield Point(index, "detail", CHANGES[step.kind])
        elif step.kind == "request":
            new_failures = (
                reader.failures[step.index] - reader.failures[moments[index - 1].step.index]
            )
            for failure in sorted(new_failures.keys() - reported_failures):
                reported_failures.add(failure)
                yield Point(index, "outcome", _describe_failure(failure))


def _iter_state_points(moments: Sequence[Moment], reader: _SnapshotReader) -> Iterator[Point]:
    """Yield the opening, each state of the Service that lasts, and the ending."""
    causes = [reader.causes[step.index] for step, _ in moments]
    texts = [
        _explain_state(routing, cause)
        if cause
        else say("{state}.", "{state}。", state=headline(routing))
        for (_, routing), cause in zip(moments, causes, strict=True)
    ]
    last_index = len(moments) - 1
    yield Point(0, "opening", texts[0])
    # Consecutive moments with the same text are one state.
    for text, group in groupby(range(last_index), key=texts.__getitem__):
        indices = list(group)
        start_us = moments[indices[0]].step.time_us
        end_us = moments[indices[-1] + 1].step.time_us
        # A line keeps its own caption, so its result takes the next moment.
        free_indices = [
            index for index in indices if moments[index].step.kind not in {"fault", "command"}
        ]
        if free_indices and free_indices[0] > 0 and end_us - start_us >= LASTING_US:
            cause = causes[free_indices[0]]
            yield Point(free_indices[0], "outcome", text, cause.title.en if cause else "working")
    failures = reader.failures[moments[last_index].step.index].most_common(2)
    routing = moments[last_index].routing
    ending = _explain_state(routing, causes[last_index])
    if causes[last_index] is None:
        if len(failures) > 1:
            templates = (
                "**Connections failed,** most often because {why}.",
                "**有连接失败，** 最常见的原因是：{why}。",
            )
            ending = say(*templates, why=FAILURES[failures[0][0]])
        elif failures:
            ending = _describe_failure(failures[0][0])
        elif routing.total():
            ending = describe_routing_result(routing)
    yield Point(last_index, "ending", ending)
