"""The picture of Service routing: one drawing for runs, the lab and manifests, in every form.

Thin blue arrows join the API objects at the top. Thick lines carry connections at the bottom: from
a client through the rules on its own node to a Pod. The parts remember their last drawings, so a
frame shares everything that has not changed with the frame before.

Pods without room for their own rows are *folded* into one row, whose key is `FOLDED_KEY`.

Left out: the rules of the other nodes, which a row below the client's node only summarizes.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.proxy.views.service import node as routing_node
from k8sedu.kube.proxy.views.service import objects as routing_objects
from k8sedu.kube.proxy.views.service import pods as routing_pods
from k8sedu.kube.proxy.views.service import traffic as routing_traffic
from k8sedu.kube.proxy.views.service.customer_note import describe_customer_note, draw_customer_note
from k8sedu.kube.proxy.views.service.description import describe_direct_connection, describe_routing
from k8sedu.kube.proxy.views.service.labels import draw_halo, label_moments
from k8sedu.kube.proxy.views.service.layout import (
    FOLDED_KEY,
    Layout,
    Rows,
    layout_of,
    rows_of,
    stacks_counts,
)
from k8sedu.kube.proxy.views.service.moment import PodFacts, Routing
from k8sedu.kube.proxy.views.service.words import explanation, headline, name_failures
from k8sedu.language import Words
from k8sedu.stage.layout.sentence_room import fit_caption, fit_headline
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape

type PodMenu = Callable[[PodFacts], str | None]
RULE_MENU = "rule"


def routing_scene(
    routing: Routing,
    form: Form = PAGE,
    *,
    pod_menu: PodMenu | None = None,
    rule_menu: str | None = RULE_MENU,
    direct: str | None = None,
    layout: Layout | None = None,
    **fields: Any,
) -> Scene:
    """Draw one moment of a Service.

    Args:
        routing: the moment.
        form: the format of the picture: page, slide or phone.
        pod_menu: in a lab, the function from a Pod to the name of its menu.
        rule_menu: the menu that each rule then has.
        direct: a Pod to which the client also connects without the Service.
        layout: the places of the parts, if they are not the usual ones of the form.
        fields: further fields of `Scene`, such as the caption.
    """
    layout = layout or layout_of(
        form,
        has_outside=bool(routing.service.node_port),
        has_others=bool(routing.others),
        has_customers=bool(routing.customers),
    )
    routing = routing._replace(labels=routing.labels or label_moments([routing]))
    rows = rows_of(routing, layout)
    rule_rows = tuple(list_rules(routing, rows))
    counts_by_row = {pod.endpoint: _count_connections(routing, (pod,)) for pod in rows.shown}
    if rows.folded:
        counts_by_row[FOLDED_KEY] = _count_connections(routing, rows.folded)
    shapes: list[Shape] = [
        routing_pods.draw_node_areas(
            rows.nodes,
            routing.node,
            routing.node_ip,
            layout,
            routing.labels,
            zones=tuple(routing.zones.items()),
        )
    ]
    shapes += _draw_objects(routing, rows, layout)
    shapes += _draw_clients(routing, layout)
    shapes += _draw_rules(routing, rows, rule_rows, layout, rule_menu if pod_menu else None)
    shapes += _draw_pods(routing, rows, counts_by_row, layout, pod_menu)
    shapes += routing_traffic.draw_lines(routing, rows, layout)
    if direct:
        shapes += routing_traffic.draw_direct_connection(direct, rows, layout)
    shapes += routing_traffic.draw_dots(routing, rows, layout)
    shapes += _draw_highlight(routing, rows, layout)
    if routing.customers and layout.customer_note:
        is_stacked = form.name == "phone"
        shapes += draw_customer_note(routing.customers, layout.customer_note, is_stacked=is_stacked)
    if "title" not in fields:
        fields["title"] = _choose_headline(routing, layout)
    if "caption" not in fields:
        fields["caption"] = explanation(routing)
    names = frozenset(routing.labels)
    if isinstance(fields["title"], Words):
        fields["title"] = fit_headline(fields["title"], names)
    if isinstance(fields["caption"], Words):
        fields["caption"] = fit_caption(fields["caption"], names, form)
    description = (
        *describe_routing(routing, rows, layout, rule_rows, counts_by_row),
        *(describe_direct_connection(direct, rows) if direct else ()),
        *([describe_customer_note(routing.customers)] if routing.customers else ()),
    )
    return layout.form.scene(tuple(shapes), description=description, **fields)


def _choose_headline(routing: Routing, layout: Layout) -> Words:
    if layout.others is None:
        return headline(routing)
    visible_nodes = routing_node.choose_other_nodes(
        routing.others, routing.acting, layout.others, routing.labels
    )
    return headline(routing, names_others=any(node.is_stale for node in visible_nodes))


def _draw_objects(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    service = routing.service
    slice_states = routing.listed
    entries = tuple(
        routing_objects.Entry(
            pod.endpoint, pod.name if pod.node else "", slice_states[pod.endpoint]
        )
        for pod in rows.shown
        if pod.endpoint in slice_states
    )
    folded_states = [
        slice_states[pod.endpoint] for pod in rows.folded if pod.endpoint in slice_states
    ]
    yield routing_objects.draw_service_box(service, layout)
    yield routing_objects.draw_slice_box(
        entries, (len(folded_states), folded_states.count("ready")), layout, routing.labels
    )
    selected_count = len(slice_states) if routing.selected is None else routing.selected
    yield routing_objects.draw_arrows(service, selected_count, routing.rules.mode, layout)
    if layout.dns is not None:
        ready = tuple(endpoint for endpoint, state in slice_states.items() if state == "ready")
        yield routing_objects.draw_dns_box(service, () if service.cluster_ip else ready, layout.dns)


def _draw_clients(routing: Routing, layout: Layout) -> Iterator[Shape]:
    has_traffic = "client" in routing.origins
    sent = routing.count_sent("client") if has_traffic else None
    tool = "curl" if routing.service.protocol == "TCP" else "nc -u"
    command = f"{tool} {routing.service.name}"
    lost = routing.count_unanswered("client")
    word = name_failures(has_refusals=routing.has_refusals)
    yield routing_node.draw_client_box(
        routing.client, command, sent, lost, layout.client, word=word
    )
    if routing.kept_open is not None:
        pod = routing.pod_at(routing.kept_open)
        yield routing_node.draw_long_lived_note(
            pod.name if pod is not None else "", layout, routing.own_long_lived
        )
    yield routing_node.draw_signposts(routing.service, routing.node_ip, layout)
    if has_traffic and layout.form.name == "page":
        yield routing_node.draw_dot_note(layout)
    if layout.outside is not None:
        sent = routing.count_sent("outside") if "outside" in routing.origins else None
        yield routing_node.draw_outside_box(
            sent, routing.count_unanswered("outside"), layout.outside, word
        )
    if layout.others is not None:
        yield routing_node.draw_other_nodes(
            routing.others, routing.acting, layout.others, routing.labels, word
        )


def list_rules(routing: Routing, rows: Rows) -> Iterator[routing_node.RuleRow]:
    """Yield the rules that have a row."""
    rules = routing.rules
    for key, box in rows.rules.items():
        pod = routing.pod_at(key)
        if pod is None:  # the row for all folded endpoints
            count = sum(endpoint not in rows.pods for endpoint in rules.inside)
            row = routing_node.RuleRow(FOLDED_KEY, box, "", is_stale=False, size=count)
        else:
            row = routing_node.RuleRow(key, box, pod.name, routing.is_stale(key))
        outside = sum(rows.key(endpoint) == key for endpoint in rules.outside)
        yield row._replace(outside=outside, note=routing.rule_notes.get(key, ""))


def _draw_rules(
    routing: Routing,
    rows: Rows,
    rule_rows: Iterable[routing_node.RuleRow],
    layout: Layout,
    menu: str | None,
) -> Iterator[Shape]:
    if not routing.service.cluster_ip:
        return
    rules = routing.rules
    yield routing_node.draw_rules_box(
        rules, routing.service, routing.count_refusals(), layout, rows.shares_heading
    )
    # As on a slide, a compact rule names its Pod instead of the address.
    style = "slide" if layout.is_compact else layout.form.name
    for row in rule_rows:
        yield routing_node.draw_rule_row(
            row, rules, routing.service, style, menu, labels=routing.labels
        )


def _draw_pods(
    routing: Routing,
    rows: Rows,
    counts_by_row: Mapping[str, routing_pods.Served],
    layout: Layout,
    menu: PodMenu | None,
) -> Iterator[Shape]:
    font_size = 15 if layout.form.name == "slide" else 13
    is_stacked = stacks_counts(routing, layout)
    for pod in rows.shown:
        box = rows.pods[pod.endpoint]
        yield routing_pods.draw_pod_box(
            pod,
            counts_by_row[pod.endpoint],
            box,
            font_size,
            menu(pod) if menu else None,
            labels=routing.labels,
            is_stacked=is_stacked,
        )
    if not routing.pods:
        yield routing_pods.draw_no_pods(layout)
    if rows.folded:
        are_gone = all(pod.state == "dead" for pod in rows.folded)
        yield routing_pods.draw_rest_box(
            len(rows.folded), counts_by_row[FOLDED_KEY], rows.pods[FOLDED_KEY], are_gone=are_gone
        )


def _count_connections(routing: Routing, pods: Iterable[PodFacts]) -> routing_pods.Served:
    if routing.counts is None:
        return routing_pods.Served((), 0)
    answered = dict.fromkeys(routing.origins, 0)
    endpoints = {pod.endpoint for pod in pods}
    lost = 0
    for key, count in routing.counts.items():
        if key.endpoint in endpoints and key.outcome == "answered":
            answered[key.origin] = answered.get(key.origin, 0) + count
        elif key.endpoint in endpoints:
            lost += count
    if len(answered) > 1 and not routing.depends_on_source:
        answered = {"all": sum(answered.values())}
    long_lived = sum(endpoint in endpoints for endpoint in routing.long_lived)
    return routing_pods.Served(
        tuple(answered.items()), lost, long_lived if routing.long_lived else None
    )


def _draw_highlight(routing: Routing, rows: Rows, layout: Layout) -> Iterator[Shape]:
    parts = {
        "service": layout.service,
        "dns": layout.dns,
        "slice": layout.slice,
        "rules": layout.rules,
    }
    box = parts.get(routing.acting) or rows.pods.get(routing.acting)
    if box is not None:
        yield draw_halo(box)
