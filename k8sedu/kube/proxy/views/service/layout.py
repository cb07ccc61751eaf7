"""Where the parts of the picture of a Service are, in each form, and which Pods have room.

API objects are at the top, and traffic is below them. The client's node is on the left and the Pods
are on the right, grouped by node. The EndpointSlice, the rules and the Pods list the same endpoints
in the same order, so no two lines cross. If not all Pods fit, the three lists end with one row for
the rest; a Pod that acts or is in trouble always keeps its own row.

A *form* is a page, a slide or a phone. `Box.level` is the y of a box's center. Boxes stay one pixel
away from the picture's edges, which leaves room for their outlines.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from itertools import groupby
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.labels import SHORT_NAME
from k8sedu.kube.proxy.views.service.moment import PodFacts, Routing
from k8sedu.kube.proxy.views.service.words import is_even
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import SLIDE, Form, Staging
from k8sedu.stage.scenes.text_metrics import text_width

FOLDED_KEY = "more"
"""The key of the rows that stand for all folded endpoints."""
GROUP_HEAD = 21.0
"""The room for a node's name above its group of Pods."""
GROUP_GAP = 6.0
POD_GAP = 4.0
MIN_POD_HEIGHT = 36.0
MAX_POD_HEIGHT = 56.0
REST_HEIGHT = 22.0
"""The height of the row for the folded Pods."""
RULES_HEAD = 48.0
SHARES_HEAD = 16.0
"""The room above the first rule for the heading of the shares."""
STRIP_HEIGHT = 26.0
"""The height of the outside client, and of the row of other nodes."""
NOTE_LINE_HEIGHT = 19.0

INSET = 7
"""The margin on each side of a Pod in its node, and of a rule in the box of rules."""
CLIENT_HEIGHT = 76
OUTSIDE_WIDTH = 206
OUTSIDE_GAP = 16
OTHERS_GAP = 6
EXTRA_POD_LINE = 12
MAX_RULE_PITCH = 32.0
STEP_HEIGHT = 20
"""The part of `RULES_HEAD` for the numbered step, which a slide leaves out."""
PAGE_NODE_TOP = 188
PAGE_RULES_TOP = 198
SLIDE_NODE_TOP = 82
SLIDE_RULES_TOP = 90
SLIDE_DNS = Box(1, 58, 186, 40)
PHONE_NODE_TOP = 254
PHONE_RULES_TOP = 376
PHONE_HEIGHT = 566
"""The height without the outside client and the other nodes."""

_INBOUND_BELOW_CENTER = 10
_PHONE_INBOUND_X = 16
_NODE_PORT_FROM_RIGHT = 66
_RULES_BOTTOM_PADDING = 3
_MAX_RULE_GAP = 4
_MIN_RULE_PITCH = 16
_FREE_SPACE_ABOVE_PODS = 0.6
"""The share of the unused height that goes above the Pods."""
_BEND_MARGIN = 12
_PHONE_BEND_MARGIN = 2


class Layout(NamedTuple):
    """The places that do not change during a run."""

    form: Form
    service: Box
    slice: Box
    dns: Box | None
    node: Box
    client: Box
    rules: Box
    pods: Box
    outside: Box | None
    others: Box | None
    most: int
    """The maximum number of rows in the EndpointSlice and in the rules."""
    is_compact: bool = False
    """Whether the Pods stand beside the API objects, whose lists then leave out the addresses."""
    is_live: bool = False
    """Whether traffic flows all the time. The dots are then larger."""
    customer_note: Box | None = None

    @property
    def inbound(self) -> tuple[Point, ...]:
        """The line from the client Pod to the rules."""
        client = self.client
        if self.form.name == "phone":
            x = client.x + _PHONE_INBOUND_X
            return (x, bottom(client)), (x, self.rules.y)
        y = client.level + _INBOUND_BELOW_CENTER
        return (right(client), y), (self.rules.x, y)

    @property
    def from_outside(self) -> tuple[Point, ...]:
        """The line from the outside client through the NodePort to the rules."""
        assert self.outside is not None
        is_left = self.outside.x < self.rules.x
        start = right(self.outside) if is_left else self.outside.x
        x = right(self.rules) - _NODE_PORT_FROM_RIGHT
        return (start, self.outside.level), (x, self.outside.level), (x, bottom(self.rules))


class Rows(NamedTuple):
    """The places of the Pods and rules of one moment."""

    shown: tuple[PodFacts, ...]
    """The Pods with their own rows."""
    folded: tuple[PodFacts, ...]
    """The Pods that share the row `FOLDED_KEY`."""
    nodes: tuple[tuple[str, Box], ...]
    pods: Mapping[str, Box]
    rules: Mapping[str, Box]
    shares_heading: Box | None = None
    """The line above the first rule, if the rules show shares and leave room for it."""

    def key(self, endpoint: str) -> str:
        """Return the key of the rows that show an endpoint."""
        return endpoint if endpoint in self.pods else FOLDED_KEY


def bottom(box: Box) -> float:
    """Return the lower edge of a box."""
    return box.y + box.h


def right(box: Box) -> float:
    """Return the right edge of a box."""
    return box.x + box.w


def choose_paper(staging: Staging) -> Form:
    """Return the form for a walkthrough. A slide makes room for DNS only while that is visible."""
    return SLIDE if staging.form.name == "slide" and "dns" not in staging.parts else staging.form


@cache
def layout_of(
    form: Form, *, has_outside: bool, has_others: bool, has_customers: bool = False
) -> Layout:
    """Return the layout for a form, with room below the node for the further clients. The note on
    customers takes its room from the other parts, because it can appear in the middle of a film.
    """
    footer_height = 0.0
    if has_outside:
        footer_height += STRIP_HEIGHT + OUTSIDE_GAP
    if has_others:
        footer_height += STRIP_HEIGHT + OTHERS_GAP
    if form.name == "phone":
        form = form._replace(height=PHONE_HEIGHT + footer_height)
    paper = form
    if has_customers:
        line_count = 2 if form.name == "phone" else 1
        form = form._replace(height=form.height - line_count * NOTE_LINE_HEIGHT)
    node_bottom = form.height - 1 - footer_height
    builders = {"page": _lay_out_page, "slide": _lay_out_slide, "phone": _lay_out_phone}
    layout = builders[form.name](form, node_bottom)
    if has_outside:
        x = form.width - 1 - OUTSIDE_WIDTH if form.name == "phone" else 1
        layout = layout._replace(
            outside=Box(x, node_bottom + OUTSIDE_GAP, OUTSIDE_WIDTH, STRIP_HEIGHT)
        )
    if has_others:
        width = form.width - 2 if form.name == "phone" else layout.node.w
        layout = layout._replace(others=Box(1, form.height - 1 - STRIP_HEIGHT, width, STRIP_HEIGHT))
    if has_customers:
        note = Box(1, form.height, form.width - 2, paper.height - form.height)
        layout = layout._replace(form=paper, customer_note=note)
    return layout


def _lay_out_page(form: Form, node_bottom: float) -> Layout:
    # The client is centered between the step "look up the name" and the node's name.
    client_area_top = 228
    node_name_height = 30
    client_y = (client_area_top + node_bottom - node_name_height) / 2 - CLIENT_HEIGHT / 2
    margin_below_rules = 22
    pods_top = 124
    service = Box(x=1, y=1, w=251, h=114)
    endpoint_slice = Box(x=386, y=1, w=365, h=114)
    dns = Box(x=1, y=134, w=251, h=42)
    node = Box(x=1, y=PAGE_NODE_TOP, w=503, h=node_bottom - PAGE_NODE_TOP)
    client = Box(x=12, y=client_y, w=106, h=CLIENT_HEIGHT)
    rules = Box(x=272, y=PAGE_RULES_TOP, w=220, h=node_bottom - PAGE_RULES_TOP - margin_below_rules)
    pods = Box(x=560, y=pods_top, w=191, h=form.height - 1 - pods_top)
    return Layout(
        form,
        service,
        endpoint_slice,
        dns,
        node,
        client,
        rules,
        pods,
        outside=None,
        others=None,
        most=5,
    )


def _lay_out_slide(form: Form, node_bottom: float) -> Layout:
    dns = SLIDE_DNS if form.has_all_parts else None
    node_top = SLIDE_NODE_TOP if dns is None else bottom(dns) + GROUP_GAP
    rules_top = node_top + SLIDE_RULES_TOP - SLIDE_NODE_TOP
    node_name_height = 20
    client_y = (node_top + node_bottom - node_name_height) / 2 - CLIENT_HEIGHT / 2
    margin_below_rules = 16
    pods_top = 60
    service = Box(x=1, y=1, w=186, h=52)
    endpoint_slice = Box(x=311, y=1, w=380, h=52)
    node = Box(x=1, y=node_top, w=461, h=node_bottom - node_top)
    client = Box(x=10, y=client_y, w=100, h=CLIENT_HEIGHT)
    rules = Box(x=256, y=rules_top, w=196, h=node_bottom - rules_top - margin_below_rules)
    pods = Box(x=516, y=pods_top, w=175, h=form.height - 1 - pods_top)
    return Layout(
        form,
        service,
        endpoint_slice,
        dns,
        node,
        client,
        rules,
        pods,
        outside=None,
        others=None,
        most=4,
    )


def _lay_out_phone(form: Form, node_bottom: float) -> Layout:
    margin_below_rules = 26
    service = Box(x=1, y=1, w=364, h=78)
    endpoint_slice = Box(x=1, y=100, w=364, h=97)
    dns = Box(x=1, y=205, w=160, h=40)
    node = Box(x=1, y=PHONE_NODE_TOP, w=193, h=node_bottom - PHONE_NODE_TOP)
    client = Box(x=7, y=282, w=158, h=42)
    rules = Box(x=7, y=PHONE_RULES_TOP, w=181, h=node_bottom - PHONE_RULES_TOP - margin_below_rules)
    pods = Box(x=226, y=PHONE_NODE_TOP, w=139, h=node_bottom - PHONE_NODE_TOP)
    return Layout(
        form,
        service,
        endpoint_slice,
        dns,
        node,
        client,
        rules,
        pods,
        outside=None,
        others=None,
        most=4,
    )


def rows_of(routing: Routing, layout: Layout) -> Rows:
    """Return the places of as many Pods as fit, and of their rules."""
    visible = _choose_pods(routing, layout)
    visible_set = set(visible)
    folded = tuple(pod for pod in routing.pods if pod not in visible_set)
    nodes, pods = _place_pods(visible, layout.pods, has_folded=bool(folded))
    in_rules = set(routing.rules.endpoints)
    keys = [pod.endpoint for pod in visible if pod.endpoint in in_rules]
    if len(keys) < len(in_rules):
        keys.append(FOLDED_KEY)
    room = _find_rules_area(layout).h - SHARES_HEAD
    has_heading = _has_shares(routing) and room >= _MIN_RULE_PITCH * len(keys)
    rules = dict(_place_rules(keys, layout, SHARES_HEAD if has_heading else 0))
    if not has_heading:
        return Rows(visible, folded, nodes, pods, rules)
    first_rule = rules[keys[0]]
    heading = first_rule._replace(y=first_rule.y - SHARES_HEAD, h=SHARES_HEAD)
    return Rows(visible, folded, nodes, pods, rules, heading)


def _has_shares(routing: Routing) -> bool:
    """Return whether the rules begin with their shares, and not with notes or with nothing."""
    rules = routing.rules
    return bool(rules.inside) and is_even(rules, routing.service) and not routing.rule_notes


def _choose_pods(routing: Routing, layout: Layout) -> tuple[PodFacts, ...]:
    """Return the Pods that get rows of their own, sorted by node with the client's node first."""
    ranked = _rank_pods(routing)
    # If not all Pods fit, the last row is needed for the folded ones.
    count = len(ranked) if len(ranked) <= layout.most else layout.most - 1
    if count < len(ranked) and len(_endpoints_with_losses(routing)) != 1:
        # The Pods that a rollout has replaced share one row, which has the sum of their losses.
        relevant_count = sum(not _is_long_gone(pod, routing) for pod in ranked)
        if relevant_count:
            count = min(count, relevant_count)
    # On a phone, each of three kinds of clients has its own line in a Pod.
    is_tall = (
        layout.form.name == "phone"
        and layout.outside
        and layout.others
        and routing.depends_on_source
    )
    min_height = MIN_POD_HEIGHT + (
        EXTRA_POD_LINE if is_tall or stacks_counts(routing, layout) else 0
    )
    while (
        _compute_pod_height(ranked[:count], layout.pods, has_folded=count < len(ranked))
        < min_height
    ):
        count -= 1
    top_ranked = set(ranked[:count])
    visible = (pod for pod in routing.pods if pod in top_ranked)
    # Shorter names come first, so that node-2 precedes node-10.
    return tuple(
        sorted(visible, key=lambda pod: (pod.node != routing.node, len(pod.node), pod.node))
    )


def stacks_counts(routing: Routing, layout: Layout) -> bool:
    """Return whether the counts of a Pod need a line of their own, below its name and state."""
    max_counts_beside_name = 0 if layout.form.name == "phone" else 2
    count = len(routing.origins if routing.depends_on_source else routing.origins[:1])
    is_tight = count > max_counts_beside_name
    return is_tight and any(
        pod.problem or text_width(routing.labels[pod.name]) > SHORT_NAME for pod in routing.pods
    )


def _endpoints_with_losses(routing: Routing) -> set[str]:
    return {key.endpoint for key in routing.counts or () if key.outcome == "lost"}


def _is_long_gone(pod: PodFacts, routing: Routing) -> bool:
    """Return whether a Pod is dead, and nothing in the picture refers to it any more."""
    is_referenced = pod.endpoint in routing.listed or pod.endpoint in routing.rules.endpoints
    return pod.state == "dead" and not is_referenced and pod.endpoint != routing.acting


def _rank_pods(routing: Routing) -> list[PodFacts]:
    """Return the Pods, first those that the reader most needs to see."""
    in_rules = set(routing.rules.endpoints)
    counts = routing.counts or {}
    lost_at = _endpoints_with_losses(routing)
    # One working Pod always has a row. With session affinity, it is the one that the client uses.
    client_endpoints = (key.endpoint for key in reversed(list(counts)) if key.origin == "client")
    preferred = (
        *(client_endpoints if routing.service.affinity_seconds else ()),
        *routing.rules.inside,
    )
    working_endpoint = next(
        (endpoint for endpoint in preferred if routing.listed.get(endpoint) == "ready"), ""
    )

    # Uneven load shows only if a Pod of each kind has a row: old and new, local and remote.
    # If zones decide, local means in the client's zone.
    # Later entries overwrite earlier ones, so the reversed order keeps the first Pod of each kind.
    ready = (pod for pod in reversed(routing.pods) if pod.state == "ready")
    is_near = {
        node: zone == routing.zones.get(routing.node) for node, zone in routing.zones.items()
    }
    representatives = {
        (pod.is_new, is_near.get(pod.node, pod.node == routing.node)): pod.endpoint for pod in ready
    }.values()

    subject = routing.find_subject()

    def rank(pod: PodFacts) -> int:
        if pod is subject or pod.endpoint == routing.acting:
            return 0
        if (pod.state != "ready" or pod.problem) and pod.endpoint in in_rules:
            return 1
        if pod.endpoint == working_endpoint:
            return 2
        if pod.state == "dead":
            # A dead Pod comes last, unless it explains all losses or is still in the EndpointSlice.
            return 4 if lost_at == {pod.endpoint} or pod.endpoint in routing.listed else 7
        if pod.state != "ready":
            return 3
        if pod.endpoint in representatives:
            return 4
        return 5 if pod.endpoint in in_rules else 6

    return sorted(routing.pods, key=rank)


def _compute_pod_height(visible: Sequence[PodFacts], area: Box, *, has_folded: bool) -> float:
    """Divide among the Pods the height that their nodes and the row of folded Pods leave."""
    node_count = len({pod.node for pod in visible})
    free_height = area.h + GROUP_GAP - node_count * (GROUP_HEAD + GROUP_GAP + 1)
    if has_folded:
        free_height -= REST_HEIGHT + GROUP_GAP
    return min(MAX_POD_HEIGHT, free_height / len(visible) - POD_GAP) if visible else MAX_POD_HEIGHT


def _place_pods(
    visible: Sequence[PodFacts], area: Box, *, has_folded: bool
) -> tuple[tuple[tuple[str, Box], ...], dict[str, Box]]:
    """Return each node with its box, and the box of each Pod by its endpoint."""
    height = _compute_pod_height(visible, area, has_folded=has_folded)
    groups = [(node, list(pods)) for node, pods in groupby(visible, key=lambda pod: pod.node)]
    used_height = len(groups) * (GROUP_HEAD + GROUP_GAP + 1) + len(visible) * (height + POD_GAP)
    used_height += REST_HEIGHT if has_folded else -GROUP_GAP
    # The rules are in the lower part of the stage, so a short column moves down beside them.
    y = area.y + (area.h - used_height) * _FREE_SPACE_ABOVE_PODS
    nodes = []
    boxes = {}
    for node, pods in groups:
        top = y
        y += GROUP_HEAD
        for pod in pods:
            boxes[pod.endpoint] = Box(area.x + INSET, y, area.w - 2 * INSET, height)
            y += height + POD_GAP
        nodes.append((node, Box(area.x, top, area.w, y + 1 - top)))
        y += 1 + GROUP_GAP
    if has_folded:
        boxes[FOLDED_KEY] = Box(area.x + INSET, y, area.w - 2 * INSET, REST_HEIGHT)
    return tuple(nodes), boxes


def _find_rules_area(layout: Layout) -> Box:
    """Return the part of the box of rules that is below its title and its numbered step."""
    box = layout.rules
    head = RULES_HEAD - STEP_HEIGHT if layout.form.name == "slide" else RULES_HEAD
    height = box.h - head - _RULES_BOTTOM_PADDING
    return Box(box.x + INSET, box.y + head, box.w - 2 * INSET, height)


def _place_rules(
    keys: Sequence[str], layout: Layout, heading_height: float
) -> Iterator[tuple[str, Box]]:
    area = _find_rules_area(layout)
    pitch = min(MAX_RULE_PITCH, (area.h - heading_height) / max(len(keys), 1))
    gap = min(_MAX_RULE_GAP, pitch / 9)
    unused_height = area.h - pitch * len(keys)
    top = area.y + max(unused_height / 3, heading_height)
    for row, key in enumerate(keys):
        yield key, Box(area.x, top + pitch * row, area.w, pitch - gap)


def outbound(rule: Box, pod: Box, layout: Layout) -> tuple[Point, ...]:
    """Return the line from a rule to its Pod."""
    margin = _PHONE_BEND_MARGIN if layout.form.name == "phone" else _BEND_MARGIN
    first_bend = (right(layout.rules) + margin + 2, rule.level)
    second_bend = (layout.pods.x - margin, pod.level)
    return (right(rule), rule.level), first_bend, second_bend, (pod.x, pod.level)
