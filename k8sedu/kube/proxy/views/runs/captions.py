"""The captions for the steps of a Service's run, which its film, slides, lab and `explain` share.

The bold part of a caption reports the step. The rest says what the step's own frame holds.
"""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import REPORT, Report, read_reports
from k8sedu.kube.customers.views.words import count_customers
from k8sedu.kube.proxy.frames import frame_of, list_routed_endpoints
from k8sedu.kube.proxy.setting_lines import find_setting
from k8sedu.kube.proxy.views.runs.syncs import describe_holdup, format_period
from k8sedu.kube.proxy.views.service.moment import Routing, address_of
from k8sedu.kube.proxy.views.service.names import join_names, name_pod
from k8sedu.kube.proxy.views.service.words import OUTCOMES, explanation
from k8sedu.language import Words, inflect, plural, say
from k8sedu.trace import Step, Trace

MAX_NAMES = 3
EVENTS = {
    "kill": Words("{n} crashes", "{n} 崩溃"),
    "gone": Words("{n} is gone", "{n} 已消失"),
    "delete": Words("{n} is deleted", "{n} 被删除"),
    "start": Words("{n} starts", "{n} 启动"),
    "unready": Words("{n} fails its readiness probe", "{n} 的就绪探针失败"),
    "ready": Words("{n} passes its readiness probe", "{n} 的就绪探针成功"),
    "endpoints_changed": Words(
        "The controller updates the EndpointSlice", "控制器更新 EndpointSlice"
    ),
    "sync_started": Words("{n} starts writing its rules", "{n} 开始写规则"),
    "synced": Words("kube-proxy on {n} has synced", "{n} 上的 kube-proxy 完成同步"),
    "connection_opened": Words("{n} opens a long-lived connection", "{n} 建立一个长连接"),
    "connection_broken": Words("A long-lived connection of {n} breaks", "{n} 的一个长连接中断"),
    "end": Words("The end of the run", "运行结束"),
}
"""Kind of step → what has happened."""
_COMMA = Words(",", "，")
_COLON = Words(":", "：")


class Caption(NamedTuple):
    """What a step did, and what there is to add."""

    lead: Words
    remark: Words | None = None
    joint: Words = _COMMA
    """The punctuation between them."""

    @property
    def brief(self) -> Words:
        """The lead alone, as a sentence."""
        return say("**{lead}.**", "**{lead}。**", lead=self.lead)

    @property
    def full(self) -> Words:
        """The whole sentence."""
        if self.remark is None:
            return self.brief
        lead = self.lead
        joint = self.joint
        return Words(
            f"**{lead.en}{joint.en}** {self.remark.en}.",
            f"**{lead.zh}{joint.zh}** {self.remark.zh}。",
        )


class Narrator(NamedTuple):
    """Words the steps of one run."""

    pods: Mapping[str, str]
    """Address → its current or former Pod."""
    run: Trace | None = None
    """Without the run, captions leave out its settings."""

    def describe(self, step: Step) -> Caption:
        """Return the caption of a step."""
        if step.kind == "request":
            return self._describe_request(step)
        if step.kind == REPORT:
            return _describe_report(read_reports(step)[0])
        if is_shutdown(step):
            return Caption(say("{n} has stopped", "{n} 已停止", n=step.actor))
        templates = EVENTS.get(step.kind, Words("{n}: {kind}", "{n}：{kind}"))
        lead = say(*templates, n=step.actor, kind=step.kind)
        remarks: dict[str, tuple[Callable[[Step], Words | None], Words]] = {
            "kill": (_remark_on_rules, _COMMA),
            "gone": (_remark_on_rules, _COMMA),
            "unready": (_remark_on_rules, _COMMA),
            "ready": (_remark_on_readiness, _COMMA),
            "start": (_remark_on_start, _COMMA),
            "delete": (self._remark_on_deletion, _COMMA),
            "endpoints_changed": (_count_ready_endpoints, _COLON),
            "synced": (self._describe_new_rules, _COLON),
            "connection_opened": (self._remark_on_opening, _COLON),
            "connection_broken": (self.explain_break, _COLON),
        }
        if step.frame is None or step.kind not in remarks:
            return Caption(lead)
        write_remark, joint = remarks[step.kind]
        return Caption(lead, write_remark(step), joint)

    def name_endpoint(self, step: Step, endpoint: str) -> Words:
        """Return the name that an endpoint's Pod has at a step."""
        ip = address_of(endpoint)
        name = self.pods.get(ip, endpoint)
        namesake = frame_of(step).pods.get(name) if step.frame is not None else None
        return name_pod(name, is_replaced=namesake is not None and namesake.ip != ip)

    def _remark_on_deletion(self, step: Step) -> Words | None:
        if not frame_of(step).pods[step.actor].is_ready:
            return Words("but was not ready anyway", "不过它本来就未就绪")
        if self.run is None:
            return None
        if not (grace_ms := find_setting(self.run, "grace_ms", step.time_us)):
            return Words("and has no grace period", "并且没有宽限期")
        lines = (line for line in self.run.script if line.kind == CUSTOMERS.name)
        if any(line.time_us <= step.time_us for line in lines):
            # With a queue, a Pod can outlive this time, but it closes its port then.
            templates = "but accepts requests for another {time}", "但在之后的 {time}内仍接受请求"
            return say(*templates, time=format_period(grace_ms))
        return Words("but still answers during its grace period", "但在宽限期内仍在响应")

    def _describe_new_rules(self, step: Step) -> Words | None:
        proxy = frame_of(step).nodes[step.actor]
        if not hasattr(proxy, "routes"):
            return None
        routes = proxy.routes
        if not routes.inside and not routes.outside:
            templates = "its rules lead to no Pod", "规则不通向任何 Pod"
        elif not routes.has_changed:
            templates = "its rules lead to the same Pods as before", "规则通向的 Pod 没有变化"
        elif routes.added and routes.removed:
            templates = (
                "its rules now include {added} instead of {removed}",
                "规则里加入了 {added}，去掉了 {removed}",
            )
        elif routes.added:
            templates = "its rules now include {added}", "规则里加入了 {added}"
        elif routes.removed:
            templates = "its rules no longer lead to {removed}", "规则不再通向 {removed}"
        else:
            return None  # an endpoint has moved between the ClusterIP and the NodePort
        added, removed = (
            join_names((self.name_endpoint(step, key) for key in endpoints), most=MAX_NAMES)
            for endpoints in (routes.added, routes.removed)
        )
        return say(*templates, added=added, removed=removed)

    def _remark_on_opening(self, step: Step) -> Words:
        return say(
            "{node} chooses {pod}, and remembers this choice",
            "{node} 选中 {pod}，并记住这次选择",
            node=step.detail.node,
            pod=self.name_endpoint(step, step.detail.endpoint),
        )

    def explain_break(self, step: Step) -> Words:
        """Return why a long-lived connection breaks."""
        detail = step.detail
        if is_gone(step, detail.endpoint):
            templates = "{pod} is gone", "{pod} 已经消失"
        elif detail.get("sent_to") == detail.endpoint:
            templates = "{pod} no longer answers", "{pod} 不再响应"
        else:
            templates = "{node} no longer forwards it to {pod}", "{node} 不再把它转发给 {pod}"
        return say(*templates, node=detail.node, pod=self.name_endpoint(step, detail.endpoint))

    def _describe_request(self, step: Step) -> Caption:
        detail = step.detail
        values = {**detail, "pod": self.name_endpoint(step, detail.endpoint)}
        if detail.outcome == "answered":
            templates = "{pod} answers {client}", "{client} 得到 {pod} 的响应"
            if detail.tries > 1:
                templates = (
                    "{pod} answers {client} on attempt {tries}",
                    "{client} 在第 {tries} 次尝试时得到 {pod} 的响应",
                )
            return Caption(say(*templates, **values))
        lead = say("A connection is {x}", "一个连接{x}", x=OUTCOMES[detail.outcome])
        if detail.outcome != "lost":
            return Caption(lead, explain_refusal(step, detail.node), _COLON)
        if is_gone(step, detail.endpoint):
            templates = (
                "{node} still sends to {pod}, which is gone",
                "{node} 仍把连接发往已消失的 {pod}",
            )
        elif is_bypassed(step):
            templates = (
                "the reply of {pod} bypasses {node}, so the client discards it",
                "{pod} 的响应没有经过 {node}，所以被客户端丢弃",
            )
        else:
            return Caption(lead)
        return Caption(lead, say(*templates, **values), _COLON)


def caption(step: Step, pods: Mapping[str, str], run: Trace | None = None) -> Words:
    """Return the whole caption of a step, or of a line's moment."""
    if step.kind == "line":
        return Words(*step.detail.caption)
    return Narrator(pods, run).describe(step).full


def describe_stale_rules(run: Trace, step: Step, routing: Routing, time_us: int) -> Words | None:
    """Return why the rules in the picture are behind the EndpointSlice, if they are."""
    holdup = describe_holdup(run, step, routing.node, time_us) if routing.rules.is_stale else None
    if holdup is None:
        return None
    templates = "kube-proxy on {node} {holdup}.", "{node} 上的 kube-proxy {holdup}。"
    return say(*templates, node=routing.node, holdup=holdup)


def describe_state(run: Trace, step: Step, routing: Routing, time_us: int) -> Words:
    """Return the caption of a moment without news. `step` is the last one up to that time."""
    return describe_stale_rules(run, step, routing, time_us) or explanation(routing)


def explain_refusal(step: Step, nodes: str | Words) -> Words:
    """Return why a request, and any with the same reason on these nodes, got no endpoint."""
    code = step.detail.get("reason_code")
    if code == "no_local_endpoints":
        templates = (
            "the policy is Local, and the rules on {nodes} have no local endpoint",
            "策略为 Local，而 {nodes} 上的规则里没有本节点的端点",
        )
    elif code == "userspace_unreachable":
        templates = (
            "no Pod answers the attempts of kube-proxy on {nodes}",
            "{nodes} 上的 kube-proxy 每次尝试都没有 Pod 响应",
        )
    else:
        templates = (
            "the rules on {nodes} have no endpoint for this traffic",
            "{nodes} 上的规则里没有这些流量可用的端点",
        )
    return say(*templates, nodes=nodes)


def is_shutdown(step: Step) -> bool:
    """Return whether a deleted Pod becomes unready because it stops, without failing a probe."""
    if step.kind != "unready" or step.frame is None:
        return False
    pod = frame_of(step).pods[step.actor]
    return pod.state == "terminating" and not getattr(pod, "has_ready_containers", False)


def is_gone(step: Step, endpoint: str) -> bool:
    """Return whether a step's frame has no live Pod at an endpoint."""
    if step.frame is None:
        return False
    pods = frame_of(step).pods.values()
    return not any(pod.ip == address_of(endpoint) and pod.state != "dead" for pod in pods)


def is_bypassed(step: Step) -> bool:
    """Return whether a live Pod has replied to a request, but not through the node that had
    rewritten it. This happens when IPVS forwards Local traffic to another node, without SNAT.
    """
    is_bypassing = step.detail.get("reason_code") == "reply_bypasses"
    return is_bypassing and not is_gone(step, step.detail.endpoint)


def list_nodes_leading_to(step: Step, ip: str) -> list[str]:
    """Return the nodes whose rules lead to an address."""
    return [
        name
        for name, proxy in frame_of(step).nodes.items()
        if ip in map(address_of, list_routed_endpoints(proxy))
    ]


def _describe_report(report: Report) -> Caption:
    lead = say(
        "{customers} arrived in the last second",
        "最近一秒到达 {customers}",
        customers=count_customers(report.arrived),
    )
    count = sum(report.failures.values())
    if not count:
        return Caption(lead)
    remark = Words(
        f"and {count:,} {inflect(count, 'customer request')} failed", f"有 {count:,} 个顾客请求失败"
    )
    return Caption(lead, remark)


def _remark_on_rules(step: Step) -> Words:
    """Say whether the rules have caught up with a Pod that should get no connections."""
    nodes = list_nodes_leading_to(step, step.detail.ip)
    if not nodes:
        return Words("and no rule leads to it", "也没有规则通向它")
    if len(nodes) == len(frame_of(step).nodes):
        return Words("but the rules still lead to it", "但规则仍通向它")
    return say(
        "but the rules on {nodes} still lead to it",
        "但 {nodes} 上的规则仍通向它",
        nodes=join_names(nodes, most=MAX_NAMES),
    )


def _remark_on_readiness(step: Step) -> Words | None:
    if frame_of(step).pods[step.actor].state == "terminating":
        return Words("but is already terminating", "但它已经在终止")
    if list_nodes_leading_to(step, step.detail.ip):
        return None
    return Words("but no rule leads to it yet", "但还没有规则通向它")


def _remark_on_start(step: Step) -> Words:
    templates = "gets the address {ip}, and is not ready yet", "得到地址 {ip}，尚未就绪"
    return say(*templates, ip=step.detail.ip)


def _count_ready_endpoints(step: Step) -> Words:
    count = sum(is_ready for _, is_ready, _, _ in frame_of(step).slice)
    return Words(f"it lists {plural(count, 'ready endpoint')}", f"其中有 {count} 个就绪的端点")
