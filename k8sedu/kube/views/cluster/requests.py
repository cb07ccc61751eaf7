"""The captions about the requests that the client on each node sends to a Service, and about the
rules that route them.
"""

from k8sedu.kube.customers.records import has_customers
from k8sedu.kube.views.cluster.names import caption_with_actor, label_object
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen, Step, Trace

FAILURES = {
    "no rule": Words("{node} has no rule for the Service.", "{node} 上没有这个 Service 的规则。"),
    "no endpoints": Words(
        "The rules on {node} list no Pod for it.", "{node} 上的规则里没有可用的 Pod。"
    ),
    "no local endpoints": Words(
        "internalTrafficPolicy is Local, and the rules on {node} list no Pod of that node.",
        "internalTrafficPolicy 为 Local，而 {node} 上的规则里没有本节点的 Pod。",
    ),
    "client cut off": Words(
        "{node} is cut off, so its client can reach only the Pods on that node.",
        "{node} 已失联，它上面的客户端只能访问本节点的 Pod。",
    ),
    "node down": Words(
        "The rules on {node} still list a Pod whose node is down.",
        "{node} 上的规则里还有一个 Pod，它所在的节点已宕机。",
    ),
    "node cut off": Words(
        "The rules on {node} still list a Pod whose node is cut off.",
        "{node} 上的规则里还有一个 Pod，它所在的节点已失联。",
    ),
    "no pod": Words(
        "The rules on {node} still list a Pod that is gone.",
        "{node} 上的规则里还有一个已消失的 Pod。",
    ),
    "no response": Words(
        "The rules on {node} list a Pod that does not respond.",
        "{node} 上的规则里有一个不响应的 Pod。",
    ),
    "port closed": Words(
        "The rules on {node} lead to a port on which no container listens.",
        "{node} 上的规则通向一个没有容器监听的端口。",
    ),
}
"""A `kube.sim.routing.Failure` → why a request of the client on a node is lost."""


def find_outage(step: Step, service: str) -> Frozen:
    """Return a Service's latest series of losses after a step, as a `kube.sim.clients.Outage`. The
    result is empty if there has been none, or if the run has not recorded it.
    """
    outage: Frozen = (step.frame or Frozen()).get("outages", Frozen()).get(service, Frozen())
    return outage


def format_time(time_us: int) -> Words:
    """Return a time of the run, to the millisecond."""
    return say("{s} s", "{s} 秒", s=f"{time_us / 1_000_000:.3f}".rstrip("0").rstrip("."))


def describe_rule_sync(_: Trace, step: Step) -> Words:
    """Describe how kube-proxy writes the rules of its node."""
    return caption_with_actor(
        step.actor,
        "updates its rules, which decide where requests go.",
        "更新规则，这些规则决定请求的去向。",
    )


def _has_other_clients(trace: Trace, service: str) -> bool:
    return bool(trace.where("traffic", service=service)) or has_customers(trace, service)


def count_requests(trace: Trace, service: str, count: int) -> Words:
    """Return "3 requests", and whose they are if others come from outside the cluster."""
    requests = Words(plural(count, "request"), f"{count} 个请求")
    if not _has_other_clients(trace, service):
        return requests
    return say("{x} from inside the cluster", "来自集群内的 {x}", x=requests)


def describe_answered_request(trace: Trace, step: Step) -> Words:
    """Describe a Service's first answer, or the answer with which a series of losses counts as
    over.
    """
    service = step.detail.service
    if trace.where("answered", service=service)[0].index == step.index:
        return say(
            "**First answered request:** a client on {node} calls the Service {name}, and a Pod"
            " responds.",
            "**第一个得到响应的请求：** {node} 上的客户端访问 Service {name}，有 Pod 响应。",
            node=step.actor.partition("/")[2],
            name=label_object(service),
        )
    templates = "**Requests to {name} are answered again.**", "**发给 {name} 的请求又得到了响应。**"
    if _has_other_clients(trace, service):
        templates = (
            "**Requests to {name} from inside the cluster are answered again.**",
            "**集群内发给 {name} 的请求又得到了响应。**",
        )
    recovery = say(*templates, name=label_object(service))
    outage = find_outage(step, service)
    if not outage:
        return recovery
    losses = say(
        "This outage lost {count} of them, and ended at {time}.",
        "这次中断丢了其中的 {count} 个，在 {time}结束。",
        count=outage.lost,
        time=format_time(outage.last_us),
    )
    return Words(f"{recovery.en} {losses.en}", f"{recovery.zh} {losses.zh}")


def describe_lost_request(_: Trace, step: Step) -> Words:
    """Describe the first of a series of lost requests."""
    # Without a recorded failure, only what the client sees is known.
    symptom = "no response" if step.detail.endpoint else "no endpoints"
    failure = find_outage(step, step.detail.service).get("first_failure")
    node = step.actor.partition("/")[2]
    return describe_loss(step.detail.service, failure if failure in FAILURES else symptom, node)


def describe_loss(service: str, failure: str, node: str) -> Words:
    """Say that the client on a node loses a request, and why."""
    reason = say(*FAILURES[failure], node=node)
    name = label_object(service)
    return Words(
        f"**A request to {name} is lost.** {reason.en}",
        f"**发给 {name} 的一个请求丢了。** {reason.zh}",
    )
