"""What is the matter in a shop: the headline and the caption of a moment.

Each rule looks for one kind of trouble, and the first that finds its kind is used. An event is
reported in the past tense, because it stays on screen for a while, but no longer than the picture
shows its trouble. No sentence says what will happen.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import NamedTuple

from k8sedu.kube.customers.records import QUEUE
from k8sedu.kube.customers.views.causes import CHOICE_RULES, describe_cause
from k8sedu.kube.customers.views.words import (
    count_customers,
    name_pods,
    write_apart,
    write_beginning,
    write_losses,
    write_rate,
    write_time,
)
from k8sedu.kube.proxy.views.shop.moment import SECOND_US, Lane, Moment
from k8sedu.language import Words, plural, say
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import LineRecord

LONG_QUEUE = 8
"""A queue is a backlog from this length on, if it also takes a second, or half of the timeout."""
IDLE_SHARE = 0.25
"""A Pod counts as idle if its recent work has filled less than this share of its time."""
STORM_SHARE = 0.5
"""Retries are a storm from this many per customer on."""
LINE_WIDTH = 440
PROBES = {
    "liveness": Words("liveness probe", "存活探针"),
    "readiness": Words("readiness probe", "就绪探针"),
    "startup": Words("startup probe", "启动探针"),
}
FULL_LOAD = 0.9
"""From this share of their capacity on, the Pods count as being at their limit."""


class Headline(NamedTuple):
    """What a picture says. `subject` is the Pod that must have its own row, if any."""

    topic: str
    title: Words
    caption: Words
    subject: str = ""


def choose_headline(moment: Moment) -> Headline:
    """Return the most urgent thing to say about a moment."""
    return next(headline for rule in _RULES if (headline := rule(moment)))


def quote_line(line: LineRecord) -> Words:
    """Return a line of the script as it runs, with its outcome if it does nothing."""
    text = fit(write_beginning(line), LINE_WIDTH)
    if line.kind == "kill" and line.targets and line.text == f"kill {line.targets[0]}":
        text = f"crash {line.targets[0]}"  # a Service records this line as `kill`
    start = line.rewind_to(line.time_us)._replace(text=text)
    return name_outcome(start) if start.is_futile else Words(text, text)


def write_result(moment: Moment) -> Words:
    """Return how the customers who have left have fared."""
    if not moment.answered + moment.lost:
        return Words("No customer has left the shop yet.", "还没有顾客离开商店。")
    losses = write_losses(moment.lost, moment.answered + moment.lost)
    return say("**So far:** {losses}.", "**到目前为止：** {losses}。", losses=losses)


def _count_requests(count: int) -> Words:
    return Words(plural(count, "request"), f"{count} 个请求")


def _compare_rates(moment: Moment) -> Words:
    templates = (
        "The Pods can serve {capacity} a second, and {load}.",
        "这些 Pod 每秒能处理 {capacity} 个请求，每秒到达 {load} 个。",
    )
    if moment.load > moment.capacity:
        templates = (
            "The Pods can serve {capacity} a second, but {load}.",
            "这些 Pod 每秒只能处理 {capacity} 个请求，每秒却到达 {load} 个。",
        )
    if _count_serving(moment) == 1:
        templates = (
            "One Pod can serve {capacity} a second, and {load}.",
            "一个 Pod 每秒能处理 {capacity} 个请求，每秒到达 {load} 个。",
        )
    rates = moment.capacity, moment.load
    is_overload = moment.load > moment.capacity
    capacity, load = write_apart(*rates) if is_overload else map(write_rate, rates)
    arrivals = Words("1 arrives" if load == "1" else f"{load} arrive", load)
    return say(*templates, capacity=_add_noun(capacity), load=arrivals)


def _add_noun(rate: str) -> Words:
    """Return a written number of requests. A Chinese sentence has the noun itself."""
    return Words("1 request" if rate == "1" else f"{rate} requests", rate)


def _count_serving(moment: Moment) -> int:
    return sum(lane.capacity > 0 for lane in moment.lanes)


def _list_backlogs(moment: Moment) -> list[Lane]:
    """Return the working Pods that have a long wait, the longest first."""
    long_us = min(SECOND_US, moment.timeout_us // 2)
    lanes = (
        lane
        for lane in moment.lanes
        if lane.can_serve and lane.queue.length >= LONG_QUEUE and lane.queue.wait_us >= long_us
    )
    return sorted(lanes, key=lambda lane: -lane.queue.wait_us)


def _name_lanes(lanes: Iterable[Lane]) -> Words:
    return name_pods(lane.label for lane in lanes)


# -- events ----------------------------------------------------------------------------------------


def _report_probe_kill(moment: Moment) -> Headline | None:
    stops = [(stop, lane) for lane in moment.lanes if (stop := lane.probe_stop)]
    # During a long back-off, the rest of the shop has more to tell.
    stops = [(stop, lane) for stop, lane in stops if lane.stop or "stop" in lane.pod.findings]
    if not stops:
        return None
    stop, lane = max(stops, key=lambda entry: entry[0].time_ms)
    templates = (
        "A {probe} failed: the kubelet killed {pod}'s container",
        "{pod} 的{probe}失败，kubelet 终止了它的容器",
    )
    if "stop" in lane.pod.findings and not lane.pod.outage:
        templates = (
            "A {probe} failed: the kubelet is killing {pod}'s container",
            "{pod} 的{probe}失败，kubelet 正在终止它的容器",
        )
    elif lane.is_restarted:
        templates = (
            "A {probe} failed: the kubelet restarted {pod}'s container",
            "{pod} 的{probe}失败，kubelet 重启了它的容器",
        )
    title = say(*templates, pod=lane.label, probe=PROBES[stop.reason])
    caption = Words(
        "The probe reached its failureThreshold.", "探针的失败次数达到了 failureThreshold。"
    )
    if stop.probe.reason == "queued":
        caption = Words(
            "The container was only busy: the probe timed out in its queue.",
            "容器只是太忙：探针在它的队列中等到超时。",
        )
    elif stop.probe.reason == "hung":
        caption = Words("The container had stopped answering.", "容器已经不再响应。")
    return Headline("probe kill", title, caption, lane.pod.name)


def _report_stale_rule(moment: Moment) -> Headline | None:
    # A Pod that still fails comes before one that is out of use. One that serves is no suspect.
    dead_ends = [lane for lane in moment.lanes if lane.is_dead_end]
    suspects = dead_ends or [lane for lane in moment.lanes if not lane.can_serve]
    lane = next((lane for lane in suspects if lane.misses), None)
    if lane is None:
        return None
    if len(dead_ends) > 1:
        return _report_dead_end(moment)
    pod = lane.pod
    cause = max(lane.misses, key=lane.misses.__getitem__)
    templates = (
        "Customers were sent to {pod}, but got no answer",
        "顾客被送往 {pod}，却没有得到响应",
    )
    reason = describe_cause(cause, name_pods([lane.label]), moment.report)
    if cause == "no pod":
        templates = (
            "Customers were sent to {pod} after it was gone",
            "{pod} 消失之后，顾客仍被送往那里",
        )
    elif cause == "port closed":
        templates = (
            "Customers were sent to {pod} after it had closed",
            "{pod} 关闭之后，顾客仍被送往那里",
        )
        reason = Words(
            "Its port was closed before its endpoint was out of use.",
            "它的端点还在使用，端口就已经关闭了。",
        )
    if lane.is_dead_end:
        reason = _explain_rule(moment, lane)
    title = say(*templates, pod=lane.label)
    return Headline("stale rule", title, reason, pod.name)


def _explain_rule(moment: Moment, lane: Lane) -> Words:
    """Return why a Pod that cannot answer still has a line."""
    if lane.pod.listed == "ready":
        return Words("The EndpointSlice still lists it as ready.", "EndpointSlice 仍把它标为就绪。")
    if lane.pod.rule == "current":
        return Words("The EndpointSlice has no ready endpoint.", "EndpointSlice 中没有就绪的端点。")
    return say(
        "The EndpointSlice no longer lists it as ready, but {chooser} not followed yet.",
        "EndpointSlice 已不再把它标为就绪，但{chooser}还没有跟上。",
        chooser=Words("the rules have", "规则")
        if moment.way.node
        else Words("the balancer has", "均衡器"),
    )


def _report_dropped_queue(moment: Moment) -> Headline | None:
    for lane in moment.lanes:
        if lane.stop is not None and lane.stop.dropped:
            title = say(
                "{pod} stopped before its queue was empty",
                "{pod} 的队列还没清空就停止了",
                pod=lane.label,
            )
            caption = say(
                "{customers} got no answer from it.",
                "{customers}没有得到它的响应。",
                customers=count_customers(lane.stop.dropped),
            )
            return Headline("dropped queue", title, caption, lane.pod.name)
    return None


def _report_late_probe(moment: Moment) -> Headline | None:
    late_probes = (
        (probe.kind != "readiness", probe.timed_out_us, lane, probe)
        for lane in moment.lanes
        for probe in lane.queue.probes
        if probe.timed_out_us and probe.ahead and lane.can_serve
    )
    latest = max(late_probes, key=lambda entry: entry[:2], default=None)
    if latest is None:
        return None
    *_, lane, probe = latest
    title = say(
        "A {probe} timed out in the queue of {pod}",
        "{probe}在 {pod} 的队列中等到超时",
        probe=PROBES[probe.kind],
        pod=lane.label,
    )
    caption = say(
        "It waited {timeout} behind the customers, so the kubelet counted a failure.",
        "它排在顾客后面等了 {timeout}，kubelet 因此记下一次失败。",
        timeout=write_time(probe.timed_out_us - probe.sent_us),
    )
    return Headline("late probe", title, caption, lane.pod.name)


def _report_scaling(moment: Moment) -> Headline | None:
    scaling = moment.scaling
    if scaling is None:
        return None
    pods = Words(plural(scaling.wanted, "Pod"), f"{scaling.wanted} 个 Pod")
    title = say("The autoscaler asked for {pods}", "自动扩缩器要求 {pods}", pods=pods)
    caption = _compare_rates(moment)
    if scaling.utilization is not None and scaling.target is not None:
        caption = say(
            "It measured a utilization of {utilization}%, and its target is {target}%.",
            "它测得的利用率是 {utilization}%，目标是 {target}%。",
            utilization=scaling.utilization,
            target=scaling.target,
        )
    return Headline("scaling", title, caption)


# -- states ----------------------------------------------------------------------------------------


def _report_empty_shop(moment: Moment) -> Headline | None:
    if moment.rate or any(lane.queue.length for lane in moment.lanes):
        return None
    return Headline(
        "empty", Words("No new customers are arriving", "现在没有新顾客到来"), write_result(moment)
    )


def _report_closed_shop(moment: Moment) -> Headline | None:
    causes = Counter(moment.unrouted)
    title = Words("Some requests were sent to no Pod", "有些请求没有被送往任何 Pod")
    if not any(lane.is_reached for lane in moment.lanes):
        title = Words("New customers cannot reach any Pod", "新顾客访问不到任何 Pod")
    elif not causes:
        return None
    caption = write_result(moment)
    for cause, _ in causes.most_common(1):
        caption = describe_cause(cause, name_pods(()), moment.report)
    return Headline("closed", title, caption)


def _report_deaf_pods(moment: Moment) -> Headline | None:
    lanes = [lane for lane in moment.lanes if lane.is_deaf and lane.is_reached]
    if not lanes:
        return None
    templates = "{pods} is ready, but not listening", "{pods} 已就绪，却没有在监听"
    if len(lanes) > 1:
        templates = "{pods} are ready, but not listening", "{pods} 都已就绪，却没有在监听"
    caption = Words("Requests that are sent there are refused.", "发往那里的请求都被拒绝。")
    title = say(*templates, pods=_name_lanes(lanes))
    return Headline("not listening", title, caption, lanes[0].pod.name)


def _report_dead_end(moment: Moment) -> Headline | None:
    lanes = [lane for lane in moment.lanes if lane.is_dead_end]
    if not lanes:
        return None
    templates = (
        "{pods} accepts no requests, but is still in use",
        "{pods} 无法接收请求，却仍在使用中",
    )
    caption = _explain_rule(moment, lanes[0])
    if len(lanes) > 1:
        templates = (
            "{pods} accept no requests, but are still in use",
            "{pods} 都无法接收请求，却仍在使用中",
        )
        caption = Words("Requests that are sent there fail.", "发往那里的请求都会失败。")
        if all(lane.pod.listed == "ready" for lane in lanes):
            caption = Words(
                "The EndpointSlice still lists them as ready.", "EndpointSlice 仍把它们标为就绪。"
            )
    title = say(*templates, pods=_name_lanes(lanes))
    return Headline("stale rule", title, caption, lanes[0].pod.name)


def _report_hang(moment: Moment) -> Headline | None:
    lanes = [lane for lane in moment.lanes if lane.queue.condition == "hung" and lane.is_reached]
    if not lanes:
        return None
    titles = "{pods} hangs, but is still in use", "{pods} 已卡住，却仍在使用中"
    captions = (
        "It answers nothing, and has {requests} in its queue.",
        "它不再响应，队列中有 {requests}。",
    )
    if len(lanes) > 1:
        titles = "{pods} hang, but are still in use", "{pods} 都已卡住，却仍在使用中"
        captions = (
            "They answer nothing, and have {requests} in their queues.",
            "它们不再响应，队列中共有 {requests}。",
        )
    caption = say(*captions, requests=_count_requests(sum(lane.queue.length for lane in lanes)))
    return Headline("hang", say(*titles, pods=_name_lanes(lanes)), caption, lanes[0].pod.name)


def _report_overload(moment: Moment) -> Headline | None:
    if not moment.capacity or moment.load <= moment.capacity:
        return None
    # Retries after a refusal are no result of the overload.
    has_timeouts = any(QUEUE in lane.setbacks for lane in _list_backlogs(moment))
    if moment.retry_rate >= STORM_SHARE * moment.rate and has_timeouts:
        title = Words("Retries multiply the overload", "重试使过载成倍加剧")
        # As in `explain`, a storm is an overload that the customers alone would not cause.
        if moment.rate < moment.capacity:
            title = Words("A retry storm keeps the shop overloaded", "重试风暴使商店持续过载")
        caption = say(
            "New customers send {rate} a second, and retries add {retries}. "
            "The capacity is {most}.",
            "新顾客每秒发出 {rate} 个请求，重试又加上 {retries} 个，而容量只有 {most} 个。",
            rate=_add_noun(write_rate(moment.rate)),
            retries=write_rate(moment.retry_rate),
            most=write_rate(moment.capacity),
        )
        return Headline("storm", title, caption if moment.rate else _compare_rates(moment))
    absent = [lane for lane in moment.lanes if not lane.capacity and lane.pod.state != "starting"]
    title = Words("The shop cannot keep up", "商店忙不过来")
    if len(absent) == 1 and _count_serving(moment) > 1:
        templates = "Without {pod}, the others cannot keep up", "少了 {pod}，其余 Pod 忙不过来"
        title = say(*templates, pod=absent[0].label)
    return Headline("overload", title, _compare_rates(moment))


def _report_imbalance(moment: Moment) -> Headline | None:
    hot = next((lane for lane in _list_backlogs(moment) if _is_overloaded(lane, moment)), None)
    idle_lanes = [lane for lane in moment.lanes if _is_idle(lane, moment)]
    if hot is None or not idle_lanes:
        return None
    templates = "{pod} is overloaded while {other} is {idle}", "{pod} 过载，而 {other} 却{idle}"
    if len(idle_lanes) > 1:
        templates = (
            "{pod} is overloaded while {count} Pods are {idle}",
            "{pod} 过载，而 {count} 个 Pod 却{idle}",
        )
    has_work = any(lane.queue.length or lane.finished for lane in idle_lanes)
    idle = Words("nearly idle", "几乎闲着") if has_work else Words("idle", "闲着")
    other = idle_lanes[0].label
    title = say(*templates, pod=hot.label, other=other, count=len(idle_lanes), idle=idle)
    return Headline("imbalance", title, _explain_imbalance(moment, hot), hot.pod.name)


def _is_overloaded(lane: Lane, moment: Moment) -> bool:
    """Return whether a Pod still gets more than it can serve. A long queue may be an old one."""
    is_fed = lane.is_reached and moment.load >= FULL_LOAD * lane.capacity
    return is_fed and lane.received * lane.pod.mean_us >= FULL_LOAD * moment.recent_us


def _is_idle(lane: Lane, moment: Moment) -> bool:
    if lane.pod.state != "ready" or not lane.can_serve or lane.setbacks:
        return False
    if lane.is_new or lane.stop:
        return False  # it has not had time to get its share
    work_us = (lane.finished + lane.queue.length) * lane.pod.mean_us
    return lane.queue.length <= 2 and work_us < IDLE_SHARE * moment.recent_us


def _explain_imbalance(moment: Moment, hot: Lane) -> Words:
    way = moment.way
    if way.choice_rule in CHOICE_RULES:
        return say(*CHOICE_RULES[way.choice_rule], rule=way.choice_rule, node=way.node)
    if hot.queue.connections == sum(lane.queue.connections for lane in moment.lanes) > 0:
        return Words(
            "Every open connection leads to it, and rules apply only to new connections.",
            "所有长连接都连着它，而规则只对新连接起作用。",
        )
    if hot.queue.connections:
        return say(
            "It has {own} of {all} open connections, and rules apply only to new ones.",
            "{all} 个长连接中有 {own} 个连着它，而规则只对新连接起作用。",
            own=hot.queue.connections,
            all=sum(lane.queue.connections for lane in moment.lanes),
        )
    return say(
        "In the last {span}, it got {own} of {all} requests.",
        "最近 {span}内，{all} 个请求中有 {own} 个发给了它。",
        span=write_time(moment.recent_us),
        own=hot.received,
        all=sum(lane.received for lane in moment.lanes),
    )


def _report_drain(moment: Moment) -> Headline | None:
    for lane in moment.lanes:
        if lane.is_draining:
            title = say("{pod} is finishing its queue", "{pod} 正在处理完队列", pod=lane.label)
            caption = say(
                "It is terminating, gets no new customers, and has {requests} left.",
                "它正在终止，不再接收新顾客，还剩 {requests}。",
                requests=_count_requests(lane.queue.length),
            )
            return Headline("drain", title, caption, lane.pod.name)
    return None


def _report_backlog(moment: Moment) -> Headline | None:
    lanes = _list_backlogs(moment)
    if not lanes:
        return None
    templates = "{pods} has a long queue", "{pods} 前排起了长队"
    waste = Words(
        "It is working on a request whose client has already given up.",
        "它正在处理的请求，客户端早已放弃。",
    )
    if len(lanes) > 1:
        templates = "{pods} have long queues", "{pods} 前都排起了长队"
        waste = Words(
            "They are working on requests whose clients have already given up.",
            "它们正在处理的请求，客户端早已放弃。",
        )
    is_wasting = all(lane.queue.has_given_up[0] for lane in lanes)
    title = say(*templates, pods=_name_lanes(lanes))
    caption = waste if is_wasting else _compare_rates(moment)
    return Headline("backlog", title, caption, lanes[0].pod.name)


def _report_losses(moment: Moment) -> Headline | None:
    if not moment.recently_lost:
        return None
    title = say(
        "The shop lost {customers} in the last {span}",
        "最近 {span}内流失了 {customers}",
        span=write_time(moment.recent_us),
        customers=count_customers(moment.recently_lost),
    )
    causes = sum(map(Counter, moment.setbacks.values()), Counter[str]())
    caption = write_result(moment)
    for cause, _ in causes.most_common(1):
        labels = {lane.pod.name: lane.label for lane in moment.lanes}
        pods = (
            labels.get(pod, pod)
            for pod, setbacks in moment.setbacks.items()
            if pod and cause in setbacks
        )
        caption = describe_cause(cause, name_pods(pods), moment.report)
    return Headline("losses", title, caption)


def _report_calm(moment: Moment) -> Headline:
    title = Words("The shop keeps up", "商店应付得过来")
    if moment.load >= FULL_LOAD * moment.capacity:
        title = Words("The shop is close to its limit", "商店已接近极限")
    elif moment.way.choice_rule == "balancer":
        title = Words(
            "The balancer chooses the Pods, and bypasses kube-proxy",
            "均衡器绕过 kube-proxy，自己选择 Pod",
        )
    return Headline("calm", title, _compare_rates(moment))


_RULES: tuple[Callable[[Moment], Headline | None], ...] = (
    _report_probe_kill,
    _report_empty_shop,
    _report_closed_shop,
    _report_deaf_pods,
    _report_stale_rule,
    _report_dropped_queue,
    _report_dead_end,
    _report_hang,
    _report_late_probe,
    _report_scaling,
    _report_imbalance,
    _report_overload,
    _report_drain,
    _report_backlog,
    _report_losses,
    _report_calm,
)
