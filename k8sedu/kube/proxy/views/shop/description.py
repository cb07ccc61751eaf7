"""The state of a shop in words, for screen readers. It leaves out the moving dots."""

from collections.abc import Iterator

from k8sedu.kube.customers.snapshots import is_retry
from k8sedu.kube.proxy.views.service.description import describe_rule, describe_slice
from k8sedu.kube.proxy.views.service.moment import PodFacts
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.kube.proxy.views.shop.entrance import list_entries, list_rule_rows, read_rules
from k8sedu.kube.proxy.views.shop.headlines import PROBES
from k8sedu.kube.proxy.views.shop.layout import Layout, Rows
from k8sedu.kube.proxy.views.shop.moment import Lane, Moment
from k8sedu.kube.proxy.views.shop.pods import NO_NODE, list_versions, read_status
from k8sedu.kube.proxy.views.shop.queues import write_note
from k8sedu.kube.proxy.views.shop.strip import write_totals
from k8sedu.kube.proxy.views.shop.traffic import (
    count_connections,
    write_customer_rate,
    write_retry_rate,
    write_stride,
)
from k8sedu.language import Words, plural, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow


def describe_shop(moment: Moment, rows: Rows, layout: Layout) -> Iterator[StateRow]:
    """Yield the rows of one moment."""
    yield _describe_customers(moment)
    yield _describe_entrance(moment)
    rules, service = read_rules(moment)
    endpoints = {lane.pod.name: lane.pod.endpoint for lane in moment.lanes}
    rules = rules._replace(inside=tuple(endpoints[name] for name in rules.inside))
    for rule in list_rule_rows(moment, rows):
        row = describe_rule(rule._replace(key=endpoints.get(rule.key, rule.key)), rules, service)
        yield row._replace(parts="shares")
    if layout.slice is not None:
        pods = tuple(
            PodFacts(name, endpoints[name], "", state) for _, name, state in list_entries(moment)
        )
        yield describe_slice(tuple((pod.endpoint, pod.state) for pod in pods), pods)
    has_versions = bool(list_versions(moment.lanes))
    for lane in rows.shown:
        yield StateRow(
            lane.pod.name, tuple(_list_facts(lane, moment, has_image=has_versions)), "pods"
        )
    if rows.folded:
        count = len(rows.folded)
        requests = sum(lane.queue.length for lane in rows.folded)
        subject = Words(plural(count, "more Pod"), f"另外 {count} 个 Pod")
        yield StateRow(subject, (Fact(_count_requests(requests), "requests"),), "pods")
    nodes = (Fact(node or NO_NODE) for node, _ in rows.nodes)
    yield StateRow(Words("Nodes", "节点"), tuple(nodes), "nodes")
    if not moment.lanes:
        yield StateRow(Words("No Pods", "没有 Pod"), parts="pods")
    yield StateRow(
        Words("So far", "到目前为止"), tuple(map(Fact, write_totals(moment))), "counters"
    )


def _describe_customers(moment: Moment) -> StateRow:
    facts = [Fact(write_customer_rate(moment.rate))]
    if moment.retry_rate:
        facts.append(Fact(write_retry_rate(moment.retry_rate), "retries"))
    if moment.stride > 1:
        facts.append(Fact(write_stride(moment.stride), "requests"))
    return StateRow(Words("Customers", "顾客"), tuple(facts), "customers")


def _describe_entrance(moment: Moment) -> StateRow:
    subject = say("Rules on {node}", "{node} 上的规则", node=moment.way.node or NO_NODE)
    if moment.way.choice_rule == "balancer":
        subject = Words("Balancer in the client", "客户端中的均衡器")
    count = sum(bool(lane.pod.rule) for lane in moment.lanes)
    lines = Words(f"lines to {plural(count, 'Pod')}", f"通向 {count} 个 Pod")
    return StateRow(subject, (Fact(lines, "requests"),), "rules")


def _count_requests(count: int) -> Words:
    return Words(f"{plural(count, 'request')} in the queue", f"队列中有 {count} 个请求")


def _list_facts(lane: Lane, moment: Moment, *, has_image: bool) -> Iterator[Fact]:
    pod = lane.pod
    yield Fact(say("on {node}", "在 {node} 上", node=pod.node) if pod.node else NO_NODE, "nodes")
    yield from map(Fact, dict.fromkeys((STATES[pod.state], read_status(lane, moment).text)))
    if has_image and pod.image:
        yield Fact(pod.image)
    if pod.restarts:
        yield Fact(Words(plural(pod.restarts, "restart"), f"重启 {pod.restarts} 次"))
    yield from _list_traffic(lane)


def _list_traffic(lane: Lane) -> Iterator[Fact]:
    queue = lane.queue
    if not lane.pod.rule:
        yield Fact(Words("no line", "没有线路"), "requests")
    if queue.connections:
        yield Fact(count_connections(queue.connections), "requests")
    if queue.length:
        yield Fact(_count_requests(queue.length), "requests")
    if queue.abandoned:
        yield Fact(say("{n} given up", "{n} 个已被放弃", n=queue.abandoned), "requests")
    if queue.lost:
        yield Fact(say("{n} lost", "{n} 位顾客已流失", n=queue.lost), "requests")
    if any(map(is_retry, queue.tickets)):
        yield Fact(Words("with retries", "其中有重试"), "requests")
    for probe in {probe.kind: probe for probe in queue.probes}.values():
        templates = "{probe} sent", "已发出{probe}"
        if probe.timed_out_us:
            templates = "{probe} timed out", "{probe}超时"
        yield Fact(say(*templates, probe=PROBES[probe.kind]), "probes")
    if note := write_note(lane):
        part, words = note
        yield Fact(words, part)
