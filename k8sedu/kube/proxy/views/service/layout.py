"""Where the parts of the picture of a Service are, in each form, and which Pods have room.

API objects are at the top, and traffic is below them. The client's node is on the left and the Pods
are on the right, grouped by node. The EndpointSlice, the rules and the Pods list the same endpoints
in the same order, so no two lines cross. If not all Pods fit, the three lists end with one row for
the rest; a Pod that acts or is in trouble always keeps its own row.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from itertools import groupby
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.labels import SHORT_NAME
from k8sedu.kube.proxy.views.service.moment import PodFacts, Routing
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import SLIDE, Form, Staging
from k8sedu.stage.scenes.text_metrics import text_width

REST = "more"
"""The key of the rows that stand for all folded endpoints."""
GROUP_HEAD = 21.0
GROUP_GAP = 6.0
POD_GAP = 4.0
LOWEST_POD = 36.0
HIGHEST_POD = 56.0
REST_HEIGHT = 22.0
RULES_HEAD = 48.0
STRIP = 26.0
"""The height of the outside client, and of the row of other nodes."""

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
    """The number of rows in the EndpointSlice and in the rules."""

    @property
    def inbound(self) -> tuple[Point, ...]:
        """The line from the client Pod to the rules."""
        client = self.client
        if self.form.name == "phone":
            return (client.x + 16, client.y + client.h), (client.x + 16, self.rules.y)
        return (client.x + client.w, client.level + 10), (self.rules.x, client.level + 10)

    @property
    def from_outside(self) -> tuple[Point, ...]:
        """The line from the outside client through the NodePort to the rules."""
        assert self.outside is not None
        is_left = self.outside.x < self.rules.x
        start = self.outside.x + self.outside.w if is_left else self.outside.x
        x = self.rules.x + self.rules.w - 66
        return (start, self.outside.level), (x, self.outside.level), (x, bottom(self.rules))


class Rows(NamedTuple):
    """The places of the Pods and rules of one moment."""

    shown: tuple[PodFacts, ...]
    folded: tuple[PodFacts, ...]
    nodes: tuple[tuple[str, Box], ...]
    pods: Mapping[str, Box]
    rules: Mapping[str, Box]

    def key(self, endpoint: str) -> str:
        """Return the key of the rows that show an endpoint."""
        return endpoint if endpoint in self.pods else REST


def bottom(box: Box) -> float:
    """Return the lower edge of a box."""
    return box.y + box.h


def right(box: Box) -> float:
    """Return the right edge of a box."""
    return box.x + box.w


def choose_paper(staging: Staging) -> Form:
    """Return the paper for a walkthrough. A slide makes room for DNS only while that is visible."""
    return SLIDE if staging.form.name == "slide" and "dns" not in staging.parts else staging.form


@cache
def layout_of(form: Form, *, has_outside: bool, has_others: bool) -> Layout:
    """Return the layout for a form, with room below the node for the further clients."""
    below = (STRIP + OUTSIDE_GAP) * has_outside + (STRIP + OTHERS_GAP) * has_others
    if form.name == "phone":
        form = form._replace(height=PHONE_HEIGHT + below)
    floor = form.height - 1 - below
    layout = {"page": _page_layout, "slide": _slide_layout, "phone": _phone_layout}[form.name](
        form, floor
    )
    if has_outside:
        x = form.width - 1 - OUTSIDE_WIDTH if form.name == "phone" else 1
        layout = layout._replace(outside=Box(x, floor + OUTSIDE_GAP, OUTSIDE_WIDTH, STRIP))
    if has_others:
        wide = form.width - 2 if form.name == "phone" else layout.node.w
        layout = layout._replace(others=Box(1, form.height - 1 - STRIP, wide, STRIP))
    return layout


def _page_layout(form: Form, floor: float) -> Layout:
    client_y = (228 + floor - 30) / 2 - CLIENT_HEIGHT / 2
    return Layout(
        form,
        service=Box(1, 1, 251, 114),
        slice=Box(386, 1, 365, 114),
        dns=Box(1, 134, 251, 42),
        node=Box(1, PAGE_NODE_TOP, 503, floor - PAGE_NODE_TOP),
        client=Box(12, client_y, 106, CLIENT_HEIGHT),
        rules=Box(272, PAGE_RULES_TOP, 220, floor - PAGE_RULES_TOP - 22),
        pods=Box(560, 124, 191, form.height - 125),
        outside=None,
        others=None,
        most=5,
    )


def _slide_layout(form: Form, floor: float) -> Layout:
    dns = SLIDE_DNS if form.has_all_parts else None
    node_top = SLIDE_NODE_TOP if dns is None else bottom(dns) + GROUP_GAP
    rules_top = node_top + SLIDE_RULES_TOP - SLIDE_NODE_TOP
    client_y = (node_top + floor - 20) / 2 - CLIENT_HEIGHT / 2
    return Layout(
        form,
        service=Box(1, 1, 186, 52),
        slice=Box(311, 1, 380, 52),
        dns=dns,
        node=Box(1, node_top, 461, floor - node_top),
        client=Box(10, client_y, 100, CLIENT_HEIGHT),
        rules=Box(256, rules_top, 196, floor - rules_top - 16),
        pods=Box(516, 60, 175, form.height - 61),
        outside=None,
        others=None,
        most=4,
    )


def _phone_layout(form: Form, floor: float) -> Layout:
    return Layout(
        form,
        service=Box(1, 1, 364, 78),
        slice=Box(1, 100, 364, 97),
        dns=Box(1, 205, 160, 40),
        node=Box(1, PHONE_NODE_TOP, 193, floor - PHONE_NODE_TOP),
        client=Box(7, 282, 158, 42),
        rules=Box(7, PHONE_RULES_TOP, 181, floor - PHONE_RULES_TOP - 26),
        pods=Box(226, PHONE_NODE_TOP, 139, floor - PHONE_NODE_TOP),
        outside=None,
        others=None,
        most=4,
    )


def rows_of(routing: Routing, layout: Layout) -> Rows:
    """Return the places of as many Pods as fit, and of their rules."""
    shown = _choose_pods(routing, layout)
    kept = set(shown)
    folded = tuple(pod for pod in routing.pods if pod not in kept)
    nodes, pods = _places(shown, layout.pods, has_rest=bool(folded))
    ruled = set(routing.rules.endpoints)
    keys = [pod.endpoint for pod in shown if pod.endpoint in ruled]
    if len(keys) < len(ruled):
        keys.append(REST)
    return Rows(shown, folded, nodes, pods, rules=dict(_rule_places(keys, layout)))


def _choose_pods(routing: Routing, layout: Layout) -> tuple[PodFacts, ...]:
    """Return the Pods that get rows of their own, sorted by node with the client's node first."""
    ranked = _rank_pods(routing)
    count = len(ranked) if len(ranked) <= layout.most else layout.most - 1
    if count < len(ranked) and len(_endpoints_with_losses(routing)) != 1:
        # The Pods that a rollout has replaced share one row, which has the sum of their losses.
        count = min(count, sum(not _is_history(pod, routing) for pod in ranked) or count)
    # On a phone, each of three kinds of clients has its own line in a Pod.
    is_tall = layout.form.name == "phone" and layout.outside and layout.others
    lowest = LOWEST_POD + (EXTRA_POD_LINE if is_tall or stacks_counts(routing, layout) else 0)
    while _pod_height(ranked[:count], layout.pods, has_rest=count < len(ranked)) < lowest:
        count -= 1
    kept = set(ranked[:count])
    shown = (pod for pod in routing.pods if pod in kept)
    # Shorter names come first, so that node-2 precedes node-10.
    return tuple(sorted(shown, key=lambda pod: (pod.node != routing.node, len(pod.node), pod.node)))


def stacks_counts(routing: Routing, layout: Layout) -> bool:
    """Return whether the counts of a Pod need a line of their own, below its name and state."""
    is_tight = len(routing.origins) > (0 if layout.form.name == "phone" else 2)
    return is_tight and any(
        pod.problem or text_width(routing.labels[pod.name]) > SHORT_NAME for pod in routing.pods
    )


def _endpoints_with_losses(routing: Routing) -> set[str]:
    return {key.endpoint for key in routing.counts or () if key.outcome == "lost"}


def _is_history(pod: PodFacts, routing: Routing) -> bool:
    is_known = pod.endpoint in routing.listed or pod.endpoint in routing.rules.endpoints
    return pod.state == "dead" and not is_known and pod.endpoint != routing.acting


def _rank_pods(routing: Routing) -> list[PodFacts]:
    """Return the Pods, first those that the reader most needs to see."""
    ruled = set(routing.rules.endpoints)
    counts = routing.counts or {}
    lost_at = _endpoints_with_losses(routing)
    # One working Pod always has a row. With session affinity, it is the one that the client uses.
    used = (key.endpoint for key in reversed(list(counts)) if key.origin == "client")
    wanted = (*(used if routing.service.affinity_seconds else ()), *routing.rules.inside)
    working = next((each for each in wanted if routing.listed.get(each) == "ready"), "")

    # Uneven load shows only if a Pod of each sort has a row: old and new, near and far.
    ready = (pod for pod in reversed(routing.pods) if pod.state == "ready")
    contrasts = {(pod.is_new, pod.node == routing.node): pod.endpoint for pod in ready}.values()

    subject = routing.find_subject()

    def urgency(pod: PodFacts) -> int:
        if pod is subject or pod.endpoint == routing.acting:
            return 0
        if (pod.state != "ready" or pod.problem) and pod.endpoint in ruled:
            return 1
        if pod.endpoint == working:
            return 2
        if pod.state == "dead":
            return 4 if lost_at == {pod.endpoint} or pod.endpoint in routing.listed else 7
        if pod.state != "ready":
            return 3
        if pod.endpoint in contrasts:
            return 4
        return 5 if pod.endpoint in ruled else 6

    return sorted(routing.pods, key=urgency)


def _pod_height(shown: Sequence[PodFacts], area: Box, *, has_rest: bool) -> float:
    groups = len({pod.node for pod in shown})
    free = area.h + GROUP_GAP - groups * (GROUP_HEAD + GROUP_GAP + 1)
    if has_rest:
        free -= REST_HEIGHT + GROUP_GAP
    return min(HIGHEST_POD, free / len(shown) - POD_GAP) if shown else HIGHEST_POD


def _places(
    shown: Sequence[PodFacts], area: Box, *, has_rest: bool
) -> tuple[tuple[tuple[str, Box], ...], dict[str, Box]]:
    high = _pod_height(shown, area, has_rest=has_rest)
    groups = [(node, list(pods)) for node, pods in groupby(shown, key=lambda pod: pod.node)]
    used = len(groups) * (GROUP_HEAD + GROUP_GAP + 1) + len(shown) * (high + POD_GAP)
    used += REST_HEIGHT if has_rest else -GROUP_GAP
    # The rules are in the lower part of the stage, so a short column moves down beside them.
    y = area.y + (area.h - used) * 0.6
    nodes = []
    places = {}
    for node, pods in groups:
        top = y
        y += GROUP_HEAD
        for pod in pods:
            places[pod.endpoint] = Box(area.x + INSET, y, area.w - 2 * INSET, high)
            y += high + POD_GAP
        nodes.append((node, Box(area.x, top, area.w, y + 1 - top)))
        y += 1 + GROUP_GAP
    if has_rest:
        places[REST] = Box(area.x + INSET, y, area.w - 2 * INSET, REST_HEIGHT)
    return tuple(nodes), places


def _rule_places(keys: Sequence[str], layout: Layout) -> Iterator[tuple[str, Box]]:
    box = layout.rules
    head = RULES_HEAD - STEP_HEIGHT if layout.form.name == "slide" else RULES_HEAD
    room = box.h - head - 3
    pitch = min(MAX_RULE_PITCH, room / max(len(keys), 1))
    top = box.y + head + (room - pitch * len(keys)) / 3
    for place, key in enumerate(keys):
        yield (
            key,
            Box(box.x + INSET, top + pitch * place, box.w - 2 * INSET, pitch - min(4, pitch / 9)),
        )


def outbound(rule: Box, pod: Box, layout: Layout) -> tuple[Point, ...]:
    """Return the line from a rule to its Pod."""
    margin = 2 if layout.form.name == "phone" else 12
    return (
        (right(rule), rule.level),
        (right(layout.rules) + margin + 2, rule.level),
        (layout.pods.x - margin, pod.level),
        (pod.x, pod.level),
    )
