"""The captions of requests from outside the cluster. They are shown when the request rate doubles
or halves, and when requests are lost.
"""

from collections.abc import Sequence
from dataclasses import replace
from heapq import merge
from operator import attrgetter

from k8sedu.kube.customers.records import REPORT, has_customers, list_details, list_reports
from k8sedu.kube.customers.views.words import write_rate
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES
from k8sedu.kube.views.cluster.names import label_object, pods
from k8sedu.kube.views.scaling_run import duration_text
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.trace import Frozen, Step, Trace

SECOND_US = 1_000_000


def add_traffic_counts(trace: Trace, *, kept: Sequence[Step] = ()) -> Trace:
    """Return the run with external traffic added to its frames, for each Service that receives any.
    Otherwise the frames count only the few requests that a client on each node sends. A Service
    with customers counts only these.

    `kept` are the first steps of the result, if they are known.
    """
    if not trace.where("traffic") and not has_customers(trace):
        return trace
    steps = list(kept)
    reports = reversed(trace.where("traffic")), reversed(trace.where(REPORT))
    # A stack, with the next report on top.
    future_reports = [trace[-1], *merge(*reports, key=attrgetter("index"), reverse=True)]
    latest_counts: dict[str, Frozen] = {}
    for step in trace[len(kept) :]:
        while future_reports and future_reports[-1].index <= step.index:
            _update_counts(latest_counts, future_reports.pop())
        steps.append(step._replace(frame=_apply_counts(step.frame, latest_counts)))
    return replace(trace, steps=tuple(steps))


def _update_counts(counts: dict[str, Frozen], step: Step) -> None:
    """Note the counts of each Service that a step reports on."""
    if step.kind == "traffic" and "has_customers" not in counts.get(step.detail.service, ()):
        fields = "answered", "lost", "per_s", "waiting"
        counts[step.detail.service] = Frozen({field: step.detail[field] for field in fields})
    for detail in list_details(step):
        # The last report of a run may cover only a part of a second.
        previous = counts.get(detail.service, {"per_s": detail.arrived})
        counts[detail.service] = Frozen(
            answered=detail.total_answered,
            lost=detail.total_lost,
            per_s=previous["per_s"] if step.time_us % SECOND_US else detail.arrived,
            waiting=detail.waiting,
            has_customers=True,
        )


def lost_requests(trace: Trace, service: str) -> int:
    """Return how many requests to a Service its clients lost in a run. Films, charts and tables
    show this number.

    If the Service has customers, only those count, or else the requests from outside. Without
    either, the requests of the client on each node count.

    >>> from k8sedu import kube
    >>> lost_requests(kube.autoscale("1200/s", duration_s=60), "web")
    51000
    """
    key = service if "/" in service else f"default/{service}"
    if customer_reports := list_reports(trace, key):
        return customer_reports[-1].total_lost
    reports = trace.where("traffic", service=key)
    if reports:
        return int(reports[-1].detail.lost)
    return int((trace[-1].frame or Frozen()).get("services", Frozen())[key].lost)


def count_requests_since(frame: Frozen, baseline: Frozen) -> Frozen:
    """Return a frame that counts requests only from a given time onward, using the state of the
    Services at that time.
    """
    services = {}
    for key, service in frame.get("services", Frozen()).items():
        # Customers who came later have counted from 0.
        if key in baseline and ("has_customers" in service) == ("has_customers" in baseline[key]):
            answered = service.answered - baseline[key].answered
            lost = service.lost - baseline[key].lost
            services[key] = service.evolve(answered=answered, lost=lost)
    return frame.evolve(services=Frozen(frame.services | services)) if services else frame


def estimate_requests(last: Step, following: Step, time_us: int) -> Frozen:
    """Return the frame of a step, plus a share of the requests that are answered or lost before the
    next step. The clients on the nodes send at a steady rate, and only steps record their counts.
    """
    frame = last.expect_frame()
    next_services = following.expect_frame().services
    share = (time_us - last.time_us) / max(following.time_us - last.time_us, 1)
    services = {}
    for key, service in frame.services.items():
        if key in next_services and "per_s" not in next_services[key]:
            answered = round((next_services[key].answered - service.answered) * share)
            lost = round((next_services[key].lost - service.lost) * share)
            services[key] = service.evolve(
                answered=service.answered + answered, lost=service.lost + lost
            )
    return frame.evolve(services=Frozen(frame.services | services))


def _apply_counts(frame: Frozen | None, counts: dict[str, Frozen]) -> Frozen | None:
    if frame is None or not counts:
        return frame
    services = {
        name: service.evolve(**counts[name])
        for name, service in frame.services.items()
        if name in counts
    }
    return frame.evolve(services=Frozen(frame.services | services))


def classify_traffic_report(trace: Trace, step: Step) -> str:
    """Return the kind of news in a report about requests, or an empty string if there is none. Such
    reports are recorded every five seconds.
    """
    previous = _find_previous_report(trace, step)
    if previous is None:
        return "traffic"
    if _is_losing(trace, step) != _is_losing(trace, previous):
        return "traffic lost" if _is_losing(trace, step) else "traffic answered"
    # The rate counts as doubled or halved when it crosses a power of two.
    return "traffic" if step.detail.per_s.bit_length() != previous.detail.per_s.bit_length() else ""


def _find_previous_report(trace: Trace, step: Step) -> Step | None:
    """Return the previous report about the same Service."""
    earlier = (trace[index] for index in range(step.index - 1, -1, -1))
    for earlier_step in earlier:
        if earlier_step.kind == "traffic" and earlier_step.detail.service == step.detail.service:
            return earlier_step
    return None


def _is_losing(trace: Trace, step: Step) -> bool:
    """Return whether the running total of lost requests has grown since the previous report."""
    previous = _find_previous_report(trace, step)
    return bool(step.detail.lost > (previous.detail.lost if previous is not None else 0))


def traffic(trace: Trace, step: Step) -> Words:
    """Describe the request rate of a Service and the results of the requests."""
    report = step.detail
    name = label_object(step.detail.service)
    dead = report.get("dead", 0)
    previous = _find_previous_report(trace, step)
    lost = report.lost - (previous.detail.lost if previous else 0)
    if lost and (caption := _describe_failed_probe(report)):
        return caption
    if report.per_s and (caption := describe_unresponsive_pods(name, report.pods, dead)):
        return caption
    if lost:
        if is_overloaded(trace, step):
            return _describe_overload(report)
        return Words(
            f"**{name} has lost {plural(lost, 'request')} from outside** in the last five seconds.",
            f"**在过去五秒内，{name} 丢了 {lost} 个来自集群外的请求。**",
        )
    if not report.per_s:
        return Words(
            f"**{name} receives no requests from outside.**",
            f"**没有来自集群外的请求发给 {name}。**",
        )
    latency = duration_text(report.latency_us)
    requests = plural(report.per_s, "request")
    pods_serve = f"{pods(report.pods)} {inflect(report.pods, 'serves', 'serve')}"
    return Words(
        f"**{name} receives {requests} a second.** {pods_serve} them, in {latency} each.",
        f"**每秒有 {report.per_s} 个请求发给 {name}。** {report.pods} 个 Pod 响应，每个请求用时"
        f" {latency}。",
    )


def is_overloaded(trace: Trace, step: Step) -> bool:
    """Return whether a Pod that loses requests gets more than it can handle. A report counts the
    losses of five seconds, whose cause may be over by then.
    """
    report = step.detail
    if "losses" in report:
        service_us = report.get("bottleneck", Frozen()).get("service_us", 0)
        return bool(report.per_s * service_us > 1_000_000 * (report.pods + report.dead) > 0)
    # A shared backlog records no cause, so it counts if it is full or growing.
    previous = _find_previous_report(trace, step)
    return bool(step.detail.waiting >= max(1, previous.detail.waiting if previous else 0))


def _describe_overload(report: Frozen) -> Words:
    bottleneck = report.get("bottleneck", Frozen())
    name = label_object(report.service)
    if bottleneck.get("is_like_others", True):
        overload = Words(
            f"**Requests to {name} are lost.** {report.per_s} arrive per second, more than"
            f" {pods(report.pods)} can handle.",
            f"**发给 {name} 的请求丢失。** 每秒 {report.per_s} 个，超过 {report.pods} 个 Pod 的能力。",
        )
    else:
        overload = say(
            "**Requests to {name} are lost.** {pod} gets {share} a second, more than it can handle.",
            "**发给 {name} 的请求丢失。** {pod} 每秒分到 {share} 个，超过了它的能力。",
            name=name,
            pod=label_object(bottleneck.pod),
            share=write_rate(report.per_s / report.pods),
        )
    if not bottleneck.get("answers_per_s"):
        return overload
    forms = (
        "The image answers only {answers_per_s} requests/s.",
        "该镜像每秒只能响应 {answers_per_s} 个请求。",
    )
    return sentences(overload, say(*forms, **bottleneck))


def _describe_failed_probe(report: Frozen) -> Words | None:
    """Describe a probe that has waited too long, and what has followed from that."""
    probe = report.get("probe")
    if probe is None:
        return None
    forms = (
        "**{name} has lost requests.** The {kind} probe of {pod} timed out in the queue, so the"
        " kubelet stopped that container.",
        "**{name} 丢失了请求。** {pod} 的{kind}探针在队列中等待超时，kubelet 因此终止了该容器。",
    )
    if probe.kind == "readiness":
        forms = (
            "**{name} has lost requests.** The {kind} probe of {pod} timed out in the queue, so"
            " that Pod left the endpoints.",
            "**{name} 丢失了请求。** {pod} 的{kind}探针在队列中等待超时，该 Pod 因此被移出端点。",
        )
    name = label_object(report.service)
    return say(*forms, name=name, kind=PROBE_NAMES[probe.kind], pod=label_object(probe.pod))


def describe_capacity(bottleneck: Frozen) -> Words:
    """Say how many requests a Pod can handle, and what decides that."""
    if bottleneck.answers_per_s:
        forms = (
            "The capacity of {pod} is set by its image, which answers {rate} requests/s.",
            "{pod} 的处理能力由镜像决定：每秒响应 {rate} 个请求。",
        )
    elif bottleneck.cpu_milli < 1_000:
        forms = (
            "{pod} can handle {rate} requests/s: each takes {work} of CPU time, and its CPU"
            " limit is {cpu_milli}m.",
            "{pod} 每秒能处理 {rate} 个请求：每个请求需要 {work} 的 CPU 时间，而 CPU 限制是 {cpu_milli}m。",
        )
    else:
        forms = (
            "{pod} can handle {rate} requests/s: each takes {work}, and it serves one at a time.",
            "{pod} 每秒能处理 {rate} 个请求：每个请求需要 {work}，而它一次只处理一个。",
        )
    capacity = say(
        *forms,
        pod=label_object(bottleneck.pod),
        rate=bottleneck.answers_per_s or write_rate(1_000_000 / bottleneck.service_us),
        work=duration_text(bottleneck.request_us),
        cpu_milli=bottleneck.cpu_milli,
    )
    if not bottleneck.is_shared:
        return capacity
    return sentences(
        capacity, Words("Other clients use that Pod, too.", "还有其他客户端在使用该 Pod。")
    )


def describe_unresponsive_pods(service: str, working: int, dead: int) -> Words | None:
    """Describe losses that are not caused by overload: some or all of the Pods still receive
    requests but do not respond.

    >>> describe_unresponsive_pods("web", 8, 4).en
    '**Requests to web are lost.** 4 of 12 Pods do not respond, but still get their share.'
    """
    if not working:
        return Words(
            f"**All requests to {service} are lost.** No Pod responds.",
            f"**发给 {service} 的请求全部丢失。** 没有 Pod 响应。",
        )
    if not dead:
        return None
    total = dead + working
    verbs = inflect(
        dead,
        "does not respond, but still gets its share",
        "do not respond, but still get their share",
    )
    return Words(
        f"**Requests to {service} are lost.** {dead} of {total} Pods {verbs}.",
        f"**发给 {service} 的请求丢失。** {total} 个 Pod 中有 {dead} 个不响应，却仍分到请求。",
    )
