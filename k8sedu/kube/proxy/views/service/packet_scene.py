"""The picture of a Service while it follows one packet: its client, its node's rules and the Pods.

The API objects are left out, which makes room for a table of the packet's addresses. Each row of
the table has a number, which also marks that place on the packet's way.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from k8sedu.kube.proxy.views.service import node as routing_node
from k8sedu.kube.proxy.views.service import pods as routing_pods
from k8sedu.kube.proxy.views.service.description import describe_rules_and_pods
from k8sedu.kube.proxy.views.service.hops import NAMES, Hop
from k8sedu.kube.proxy.views.service.layout import Layout, Rows, bottom, outbound, right, rows_of
from k8sedu.kube.proxy.views.service.moment import Connection, Routing
from k8sedu.kube.proxy.views.service.scene import list_rules
from k8sedu.kube.proxy.views.service.words import OUTCOMES
from k8sedu.language import Words, say
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.signs import Point, draw_step_number, thread
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import LETTER, SLIDE, Form
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Label, Line, Rect, Shape

PARTS = Parts(
    {
        "pods": "pod|pods|nodes",
        "rules": "rule|rules",
        "clients": "client|nodeport",
        "packet": "way",
        "addresses": "table",
        "addresses packet": "way/[^/]+/mark",
    },
    needs={"rules": "pods", "clients": "pods", "packet": "clients rules"},
    things={"pod/([^/]+)/name": "(pod|rule)[/#]{}", "(client)/name": "client"},
)
OUTSIDE_CLIENT = Words("outside client", "集群外的客户端")
SOURCE = Words("source", "源地址")
DESTINATION = Words("destination", "目的地址")
PHONE_HEIGHT = 560
_REPLY_OFFSET = 12
"""The distance between the line of the packet and that of its reply."""
_ROW_HEIGHT = 22
_ADDRESS_WIDTH = 168


class Exchange(NamedTuple):
    """One request, as far as it has come."""

    connection: Connection
    client_ip: str
    hops: Sequence[Hop]
    is_over: bool


def draw_exchange(routing: Routing, exchange: Exchange, form: Form, caption: Words) -> Scene:
    """Draw a packet after its latest hop."""
    is_phone = form.name == "phone"
    form = form._replace(height=PHONE_HEIGHT if is_phone else SLIDE.height)
    is_outside = exchange.connection.origin == "outside"
    if is_outside:
        # The packet meets only the NodePort's rules, which a traffic policy can make different.
        rules = routing.rules._replace(inside=routing.rules.outside, outside=())
        routing = routing._replace(rules=rules)
    layout = _lay_out(form, is_outside=is_outside)
    rows = rows_of(routing, layout)
    table_top = bottom(layout.pods if is_phone else layout.node) + 4
    shapes = (
        *_draw_cluster(routing, rows, layout, "phone" if is_phone else "page"),
        *_draw_client(routing, exchange, layout),
        *_draw_way(exchange, rows, layout),
        *_draw_table(exchange.hops, table_top, is_phone=is_phone),
    )
    description = (
        *describe_rules_and_pods(routing, rows, tuple(list_rules(routing, rows))),
        *_describe_exchange(routing, exchange),
    )
    return form.scene(shapes, caption=caption, description=description)


def _lay_out(form: Form, *, is_outside: bool) -> Layout:
    """Return the places. The node surrounds the client, unless that is outside the cluster."""
    if form.name == "phone":
        client = Box(7, 7, 130, 46)
        rules = Box(7, 108, 181, 132)
        node_top = 100 if is_outside else 1
        node = Box(1, node_top, 193, 288 - node_top)
        pods = Box(232, 50, 133, 238)
    else:
        client = Box(8, 56, 122, 52)
        rules = Box(form.width - 468, 8, 216, 128)
        node_left = rules.x - 8 if is_outside else 1
        node = Box(node_left, 1, right(rules) + 8 - node_left, 162)
        pods = Box(form.width - 171, 1, 170, 300)
    # The boxes of a slide have no numbered steps, whose numbers would clash with those of the hops.
    paper = SLIDE._replace(width=form.width, height=form.height)
    unused = Box(0, 0, 0, 0)
    return Layout(paper, unused, unused, None, node, client, rules, pods, None, None, most=4)


def _draw_cluster(routing: Routing, rows: Rows, layout: Layout, style: str) -> Iterator[Shape]:
    labels = routing.labels
    areas = routing_pods.draw_node_areas(rows.nodes, routing.node, "", layout, labels)
    node = layout.node
    address = muted_right("node/ip", right(node) - 10, bottom(node) - 12, routing.node_ip)
    yield replace(areas, shapes=(*areas.shapes, address))
    rules = routing.rules
    yield routing_node.draw_rules_box(rules, routing.service, (), layout, rows.shares_heading)
    for row in list_rules(routing, rows):
        yield routing_node.draw_rule_row(row, rules, routing.service, style, None, labels=labels)
    no_counts = routing_pods.Served((), 0)
    for pod in rows.shown:
        box = rows.pods[pod.endpoint]
        yield routing_pods.draw_pod_box(pod, no_counts, box, LETTER, None, labels=labels)
    if rows.folded:
        are_gone = all(pod.state == "dead" for pod in rows.folded)
        box = rows.pods[rows.key(rows.folded[0].endpoint)]
        yield routing_pods.draw_rest_box(len(rows.folded), no_counts, box, are_gone=are_gone)


def _name_client(routing: Routing, exchange: Exchange) -> str | Words:
    return OUTSIDE_CLIENT if exchange.connection.origin == "outside" else routing.client


def _draw_client(routing: Routing, exchange: Exchange, layout: Layout) -> Iterator[Shape]:
    client = layout.client
    yield from named_box(
        Rect("client", *client, r=8, fill="paper", stroke="ink", layer=2),
        TextRow("name", _name_client(routing, exchange), client.h / 2 - 9, weight=600),
        TextRow("ip", exchange.client_ip, client.h / 2 + 10, fill="muted"),
        size=LETTER,
    )
    if exchange.connection.origin != "outside":
        return
    (x, y), (end_x, end_y) = _trace_inbound(layout)
    center = (x + 96, y + 14) if x == end_x else ((x + end_x) / 2 - 4, end_y - 40)
    for number, text in enumerate(("NodePort", str(routing.service.node_port))):
        line_y = center[1] + 17 * number
        yield Label(f"nodeport/{number}", center[0], line_y, text, weight=600, fill="text:purple")


def _trace_inbound(layout: Layout) -> tuple[Point, Point]:
    client = layout.client
    if bottom(client) < layout.rules.y:
        return (client.x + 16, bottom(client)), (client.x + 16, layout.rules.y)
    y = client.level - _REPLY_OFFSET
    return (right(client), y), (layout.rules.x, y)


def _draw_way(exchange: Exchange, rows: Rows, layout: Layout) -> Iterator[Shape]:
    """Draw the line that each hop adds, with the hop's number."""
    end: Point = (0, 0)
    for number, hop in enumerate(exchange.hops, start=1):
        line, mark = _trace_hop(hop, exchange, rows, layout)
        name = f"way/{hop.kind}"
        if line:
            role = "green" if hop.kind in {"reply", "answer"} else "orange"
            yield thread(name, line, role=role, width=3, layer=1)
            end = line[-1]
        yield replace(draw_step_number(f"{name}/mark", mark, number), layer=6)
        if hop.kind in {"dnat", "proxy"}:
            rule = rows.rules.get(rows.key(hop.destination), layout.rules)
            yield Rect("way/rule", *rule, r=5, stroke="orange", width=2.5, layer=5)
    if exchange.is_over and exchange.connection.outcome != "answered":
        yield Icon("way/cross", *end, "cross", size=22, fill="text:vermillion", layer=7)


def _trace_hop(
    hop: Hop, exchange: Exchange, rows: Rows, layout: Layout
) -> tuple[Sequence[Point], Point]:
    """Return the line of a hop, and the place of its number."""
    start, end = _trace_inbound(layout)
    if hop.kind == "send":
        return (start, end), _find_middle(start, end)
    if hop.kind == "answer":
        shift = (2 * _REPLY_OFFSET, 0) if start[0] == end[0] else (0, 2 * _REPLY_OFFSET)
        start, end = ((x + shift[0], y + shift[1]) for x, y in (end, start))
        return (start, end), _find_middle(start, end)
    key = rows.key(hop.source if hop.kind == "reply" else hop.destination)
    rule = rows.rules.get(key, layout.rules)
    line = outbound(rule, rows.pods[key], layout)
    if hop.kind == "reply":
        # The reply passes no rule, so its line ends at the node's box of rules.
        pod = rows.pods[key]
        first = (pod.x, pod.level + _REPLY_OFFSET + 6)
        last = (right(layout.rules), bottom(layout.rules) - 4)
        return (first, last), _find_middle(first, last)
    if hop.kind == "snat":
        return line, _find_middle(line[1], line[2])
    stays_on_node = hop.kind == "dnat" and exchange.connection.new_source
    # The number stands where the line from the client leaves room for it.
    mark_x = rule.x - 4 if start[0] == end[0] else right(rule) + 12
    return () if stays_on_node else line, (mark_x, rule.level)


def _find_middle(start: Point, end: Point) -> Point:
    return (start[0] + end[0]) / 2, (start[1] + end[1]) / 2


def _draw_table(hops: Sequence[Hop], top: float, *, is_phone: bool) -> Iterator[Shape]:
    """Draw a row for each hop. On a phone, the addresses stand below the hop's name."""
    if not hops:
        return
    left = 28 if is_phone else 166
    columns = {"source": left, "destination": left + _ADDRESS_WIDTH}
    y = top + _ROW_HEIGHT / 2
    yield muted_text("table/source", columns["source"], y, SOURCE)
    yield muted_text("table/destination", columns["destination"], y, DESTINATION)
    for number, hop in enumerate(hops, start=1):
        name = f"table/{hop.kind}"
        y += _ROW_HEIGHT + 2 * is_phone
        line_y = y - _ROW_HEIGHT / 2
        yield Line(f"{name}/line", 1, line_y, left + 2 * _ADDRESS_WIDTH, line_y, stroke="line")
        yield draw_step_number(name, (12, y), number, NAMES[hop.kind])
        y += _ROW_HEIGHT * is_phone
        for column, address in zip(columns, (hop.source, hop.destination), strict=True):
            x = columns[column]
            if address not in hop.rewritten:
                yield body_text(f"{name}/{column}", x, y, address)
                continue
            box = Box(x - 4, y - 9, _ADDRESS_WIDTH - 2, 18)
            yield Rect(f"{name}/{column}/box", *box, r=4, fill="tint:orange")
            yield bold_text(f"{name}/{column}", x, y, address, layer=1)


def _describe_exchange(routing: Routing, exchange: Exchange) -> Iterator[StateRow]:
    yield StateRow(routing.node, (Fact(routing.node_ip),), "pods")
    facts = [Fact(exchange.client_ip)]
    if exchange.connection.origin == "outside":
        port = routing.service.node_port
        facts.append(Fact(say("uses NodePort {port}", "使用 NodePort {port}", port=port)))
    yield StateRow(_name_client(routing, exchange), tuple(facts), "clients")
    for hop in exchange.hops:
        addresses = (
            Fact(say("{name} {address}", "{name} {address}", name=name, address=address))
            for name, address in ((SOURCE, hop.source), (DESTINATION, hop.destination))
        )
        yield StateRow(NAMES[hop.kind], tuple(addresses), "addresses")
    if exchange.hops:
        state = NAMES[exchange.hops[-1].kind]
        if exchange.is_over:
            state = OUTCOMES[exchange.connection.outcome]
        yield StateRow(Words("packet", "数据包"), (Fact(state),), "packet")
