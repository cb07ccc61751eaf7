"""Which delay between a Pod and a node's rules each failed connection has run into."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from k8sedu.kube.proxy.frames import PodFrame, frame_of
from k8sedu.kube.proxy.views.explanation.past import SLOW_SYNC_MS, Past
from k8sedu.kube.proxy.views.runs import syncs
from k8sedu.kube.proxy.views.runs.captions import is_gone
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.language import Words, duration, inflect, say
from k8sedu.stage.explanation import Entry
from k8sedu.trace import LineRecord, Step

MIN_SHARE = 0.1
"""A delay is a cause if it accounts for this share of the failed requests."""


def explain_holdups(past: Past, failures: Sequence[Step]) -> Iterator[Entry]:
    """Yield how many of these failed requests each delay accounts for, the most first."""
    requests_by_holdup: dict[Words, list[Step]] = defaultdict(list)
    for step in failures:
        if holdup := _find_holdup(past, step):
            requests_by_holdup[holdup].append(step)
    for holdup, steps in sorted(requests_by_holdup.items(), key=lambda pair: -len(pair[1])):
        if len(steps) >= MIN_SHARE * len(failures):
            count = say(
                "{n} of the failed connections {meet} stale rules",
                "失败的连接中有 {n} 个遇到过时的规则",
                n=len(steps),
                meet=inflect(len(steps), "meets", "meet"),
            )
            text = say("{x}: {why}.", "{x}：{why}。", x=add_last_time(count, steps), why=holdup)
            yield Entry(steps[0].time_us, text, line=_find_period_line(past, steps[-1]))


def add_last_time(text: Words, steps: Sequence[Step]) -> Words:
    """Say when a series ends, since its entry has the time of the first step."""
    if steps[0].time_us == steps[-1].time_us:
        return text
    last_s = round(steps[-1].time_us / 1e6, 3)
    return say("{text}, the last at {s:g} s", "{text}，最后一个在 {s:g} 秒", text=text, s=last_s)


def _find_holdup(past: Past, request: Step) -> Words | None:
    """Return the notable delay that has kept the rules of a request from being right."""
    settings = past.settings
    if _is_misreported(past, request):
        if settings.endpoints_delay_ms[-1] < syncs.NOTABLE_DELAY_MS:
            return None
        return say(
            "the controller, which has a delay of {span}, has not updated the EndpointSlice",
            "控制器有 {span}的延迟，还没有更新 EndpointSlice",
            span=syncs.format_span(settings.endpoints_delay_ms),
        )
    proxy = frame_of(request).nodes[request.detail.node]
    if not hasattr(proxy, "routes") or not _contradicts_slice(past, request):
        return None
    if proxy.is_syncing:
        took_ms = past.syncs[-1].detail.took_ms
        templates = (
            "kube-proxy is writing new ones, which takes {time} with {count:.0f} Services",
            "kube-proxy 正在写新规则；集群有 {count:.0f} 个 Service，每次要用 {time}",
        )
        text = say(*templates, time=duration(1_000 * took_ms), count=settings.services)
        return text if took_ms >= SLOW_SYNC_MS else None
    if period_ms := _find_awaited_period_ms(request):
        return say(
            "kube-proxy is waiting for the minimum sync period of {period} to pass",
            "kube-proxy 正在等 {period}的最小同步周期过去",
            period=syncs.format_period(period_ms),
        )
    if proxy.next_sync is None and settings.watch_delay_ms[-1] >= syncs.NOTABLE_DELAY_MS:
        return say(
            "kube-proxy, whose watch has a delay of {span}, has not been notified",
            "kube-proxy 的监视有 {span}的延迟，还没有收到通知",
            span=syncs.format_span(settings.watch_delay_ms),
        )
    return None


def _is_misreported(past: Past, request: Step) -> bool:
    """Return whether a request fails because the EndpointSlice still offers a dead Pod, or does not
    offer a ready one yet.
    """
    endpoint = request.detail.endpoint
    offered = _list_offered_addresses(request)
    if request.detail.outcome == "lost":
        return address_of(endpoint) in offered and is_gone(request, endpoint)
    pods = _list_candidates(past, request)
    has_ready_pod = any(pod.is_ready and pod.state == "running" for pod in pods)
    return has_ready_pod and not any(pod.ip in offered for pod in pods)


def _list_candidates(past: Past, request: Step) -> list[PodFrame]:
    """Return the live Pods to which the traffic policy would let a request go."""
    is_local = past.find_local_policy(request.actor)
    return [
        pod
        for pod in frame_of(request).pods.values()
        if pod.state != "dead" and (not is_local or pod.node == request.detail.node)
    ]


def _list_offered_addresses(step: Step) -> set[str]:
    """Return the EndpointSlice's ready endpoints, or else those that still serve."""
    rows = frame_of(step).slice
    ready = {ip for ip, is_ready, _, _ in rows if is_ready}
    return ready or {ip for ip, _, is_serving, _ in rows if is_serving}


def _contradicts_slice(past: Past, request: Step) -> bool:
    """Return whether rules from the current EndpointSlice would have decided otherwise."""
    offered = _list_offered_addresses(request)
    if request.detail.outcome == "lost":
        return address_of(request.detail.endpoint) not in offered
    return any(pod.ip in offered for pod in _list_candidates(past, request))


def _find_awaited_period_ms(request: Step) -> int:
    proxy = frame_of(request).nodes[request.detail.node]
    sync = getattr(proxy, "next_sync", None)
    if proxy.is_syncing or sync is None or not sync.waits:
        return 0
    return sync.waits[-1].period_ms if sync.waits[-1].reason == "min_sync_period" else 0


def _find_period_line(past: Past, request: Step) -> LineRecord | None:
    """Return the line that has set the period for which the node of a request waits."""
    if _is_misreported(past, request) or not _find_awaited_period_ms(request):
        return None
    lines = (line for line in reversed(past.question.script) if line.kind == "sync_period")
    return next((line for line in lines if line.time_us <= request.time_us), None)
