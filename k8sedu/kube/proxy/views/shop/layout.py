"""Where the parts of a shop are, in each form, and which Pods have room.

Customers come from the left, or on a phone from above. Each node is a band, in which each Pod has a
row: its queue, and then its box. The strip lies below, on the axis of the scrubber.
"""

from collections.abc import Mapping, Sequence
from functools import cache
from itertools import groupby
from typing import NamedTuple

from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, REST_HEIGHT, bottom, right
from k8sedu.kube.proxy.views.shop.moment import Lane
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.scenes import axis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form

DOT_RADIUS = 7.0
MOVING_RADIUS = 5.5
"""A dot on its way is smaller, so that a still picture shows which requests are waiting."""
DOT_PITCH = 17.0
MIN_PITCH = 26.0
MAX_PITCH = 84.0
"""The least and the greatest height of a Pod's row."""
NOTE_PITCH = 54.0
"""A row of this height has room for notes above and below its queue."""
MAX_POD_HEIGHT = 58.0
NODE_GAP = 6.0
NODE_HEAD = 31.0
"""The least distance from the top of a node to its first queue. Its name needs the room."""
RETRY_ROOM = 14.0
SLICE_HEIGHT = 97.0
RULES_HEAD = 28.0
MIN_RULE_PITCH = 19.0
_STRIP_HEIGHTS = {"page": 76.0, "slide": 62.0, "phone": 68.0}
_STRIP_LABEL_WIDTH = 118
_STRIP_GAP = 6
_PHONE_TRUNK_X = 18.0


class Layout(NamedTuple):
    """The places that do not change during a run."""

    form: Form
    customers: Box
    entrance: Box
    """The box of the rules."""
    nodes: Box
    pod_width: float
    strip: Box
    slice: Box | None
    has_rule_rows: bool

    @property
    def is_phone(self) -> bool:
        """Whether the customers come from above."""
        return self.form.name == "phone"

    @property
    def pod_x(self) -> float:
        """The left edge of the Pods, where the queues end."""
        return right(self.nodes) - self.pod_width - 7

    @property
    def slot_count(self) -> int:
        """How many dots a queue has room for."""
        return min(int((self.pod_x - self.nodes.x - 12) // DOT_PITCH), 16)

    def slot_x(self, slot: float) -> float:
        """Return the place of a dot in a queue. The one that is next in turn has the slot 1."""
        return self.pod_x - DOT_PITCH * slot + DOT_RADIUS - 2

    @property
    def inbound(self) -> tuple[Point, Point]:
        """The line from the customers to the rules."""
        if self.is_phone:
            return (_PHONE_TRUNK_X, bottom(self.customers)), (_PHONE_TRUNK_X, self.entrance.y)
        level = self.customers.level
        return (right(self.customers), level), (self.entrance.x, level)

    def trace_outbound(self, rule_y: float, pod_y: float) -> tuple[Point, ...]:
        """Return the line from a rule to its Pod."""
        end = self.pod_x, pod_y
        if self.is_phone:
            return (_PHONE_TRUNK_X, bottom(self.entrance)), (_PHONE_TRUNK_X, pod_y), end
        edge = right(self.entrance)
        return (edge, rule_y), (edge + 10, rule_y), (self.nodes.x - 6, pod_y), end

    @property
    def is_unfolded(self) -> bool:
        """Whether the EndpointSlice or the rules take the room above the customers."""
        return self.slice is not None or self.has_rule_rows

    def trace_way_back(self, rows: Rows) -> tuple[Point, ...]:
        """Return the line on which a retry returns from the queues to the customers."""
        customers = self.customers
        nodes = self.nodes
        if self.is_phone:
            x = right(nodes) - 24
            return (x, nodes.y), (x, customers.level), (right(customers), customers.level)
        x = self.pod_x - 60
        bands = [box for _, box in rows.nodes] or [nodes]
        edge = bands[0].y
        y = edge - RETRY_ROOM + MOVING_RADIUS
        door = customers.y
        if self.is_unfolded:
            edge = bottom(nodes if rows.folded else bands[-1])
            y = bottom(nodes) + RETRY_ROOM - MOVING_RADIUS
            door = bottom(customers)
        elif y > door - 60:  # the number of retries needs room beside the line
            y = door - 60
        return (x, edge), (x, y), (customers.x + 24, y), (customers.x + 24, door)


class Rows(NamedTuple):
    """The places of the Pods of one moment."""

    shown: tuple[Lane, ...]
    folded: tuple[Lane, ...]
    """The Pods that share the row `FOLDED_KEY`."""
    nodes: tuple[tuple[str, Box], ...]
    pods: Mapping[str, Box]
    rules: Mapping[str, Box]
    """The rules, if they are unfolded."""
    has_notes: bool

    def key(self, pod: str) -> str:
        """Return the key of the row that shows a Pod."""
        return pod if pod in self.pods else FOLDED_KEY


@cache
def lay_out(form: Form, unfolded: frozenset[str]) -> Layout:
    """Return the layout for a form, with room for the parts `endpoints` and `shares` if named."""
    has_slice = "endpoints" in unfolded
    has_rule_rows = "shares" in unfolded
    if form.name == "phone":
        return _lay_out_phone(form, has_slice=has_slice, has_rule_rows=has_rule_rows)
    strip = _place_strip(form)
    height = strip.y - _STRIP_GAP - RETRY_ROOM
    is_page = form.name == "page"
    nodes_x = (330 if has_rule_rows else 296) - (0 if is_page else 26)
    top = 1 if unfolded else RETRY_ROOM
    nodes = Box(nodes_x, top, form.width - 1 - nodes_x, height)
    slice_box = Box(nodes_x - 241, 1, 205, SLICE_HEIGHT) if has_slice else None
    room_top = top + SLICE_HEIGHT + 14 if has_slice else top
    room = Box(nodes_x - 182, room_top, 146, bottom(nodes) - room_top)
    entrance = room if has_rule_rows else Box(nodes_x - 134, room.level - 22, 84, 44)
    customers = Box(1, room.level - 28, 102, 56)
    return Layout(form, customers, entrance, nodes, 182, strip, slice_box, has_rule_rows)


def _lay_out_phone(form: Form, *, has_slice: bool, has_rule_rows: bool) -> Layout:
    customers = Box(1, 1, 112, 46)
    entrance_y = 130 if has_slice else 84
    entrance = Box(1, entrance_y, 180, 128) if has_rule_rows else Box(1, entrance_y, 112, 40)
    nodes_y = bottom(entrance) + 8
    form = form._replace(height=form.height + nodes_y - 132)
    strip = _place_strip(form)
    nodes = Box(32, nodes_y, form.width - 33, strip.y - _STRIP_GAP - nodes_y)
    slice_box = None
    if has_slice:
        slice_box = Box(128, 56, 205, SLICE_HEIGHT)
        entrance = entrance._replace(y=170)
        form = form._replace(height=form.height + 40)
        nodes = nodes._replace(y=nodes.y + 40)
        strip = _place_strip(form)
    return Layout(form, customers, entrance, nodes, 166, strip, slice_box, has_rule_rows)


def _place_strip(form: Form) -> Box:
    height = _STRIP_HEIGHTS[form.name]
    width = form.width - 1 - _STRIP_LABEL_WIDTH
    return Box(_STRIP_LABEL_WIDTH, form.height - axis.HEIGHT - height, width, height)


def place_rows(lanes: Sequence[Lane], subject: str, layout: Layout) -> Rows:
    """Return the places of as many Pods as fit. The `subject` and Pods in trouble come first."""
    ranked = sorted(lanes, key=lambda lane: _rank_lane(lane, subject))
    count = min(len(ranked), int(layout.nodes.h // MIN_PITCH))
    if layout.has_rule_rows:
        most_rules = int((layout.entrance.h - RULES_HEAD) // MIN_RULE_PITCH)
        count = count if len(ranked) <= most_rules else min(count, most_rules - 1)
    while count and _fit_pitch(ranked[:count], layout, has_folded=count < len(ranked)) < MIN_PITCH:
        count -= 1
    names = {lane.pod.name for lane in ranked[:count]}
    shown = tuple(lane for lane in lanes if lane.pod.name in names)
    folded = tuple(lane for lane in lanes if lane.pod.name not in names)
    pitch = _fit_pitch(shown, layout, has_folded=bool(folded))
    nodes, pods = _stack_rows(shown, pitch, layout, has_folded=bool(folded))
    keys = [lane.pod.name for lane in shown if lane.pod.rule]
    keys += [FOLDED_KEY] * any(lane.pod.rule for lane in folded)
    rules = _place_rules(keys, layout.entrance) if layout.has_rule_rows else {}
    return Rows(shown, folded, nodes, pods, rules, has_notes=pitch >= NOTE_PITCH)


def _rank_lane(lane: Lane, subject: str) -> tuple[bool, ...]:
    is_failing = lane.is_reached and not lane.can_serve
    is_ready = lane.pod.state == "ready"
    return lane.pod.name != subject, not is_failing, not lane.is_reached and is_ready, not is_ready


def _measure_rows(lanes: Sequence[Lane], pitch: float, *, has_folded: bool) -> float:
    node_count = len({lane.pod.node for lane in lanes})
    height = len(lanes) * pitch + node_count * (_find_head(pitch) + 2 + NODE_GAP)
    return height + REST_HEIGHT if has_folded else height - NODE_GAP


def _find_head(pitch: float) -> float:
    """Return the room between the top of a node and its first row."""
    return max(NODE_HEAD - pitch / 2, 2)


def _fit_pitch(lanes: Sequence[Lane], layout: Layout, *, has_folded: bool) -> float:
    pitch = MAX_PITCH
    while (
        pitch >= MIN_PITCH and _measure_rows(lanes, pitch, has_folded=has_folded) > layout.nodes.h
    ):
        pitch -= 2
    return pitch


def _stack_rows(
    lanes: Sequence[Lane], pitch: float, layout: Layout, *, has_folded: bool
) -> tuple[tuple[tuple[str, Box], ...], dict[str, Box]]:
    area = layout.nodes
    spare = area.h - _measure_rows(lanes, pitch, has_folded=has_folded)
    y = area.y + (0 if layout.is_phone else spare // 2)
    pod_height = min(pitch - 4, MAX_POD_HEIGHT)
    nodes = []
    pods = {}
    for node, group in groupby(lanes, key=lambda lane: lane.pod.node):
        top = y
        y += _find_head(pitch)
        for lane in group:
            pod_y = y + (pitch - pod_height) / 2
            pods[lane.pod.name] = Box(layout.pod_x, pod_y, layout.pod_width, pod_height)
            y += pitch
        nodes.append((node, Box(area.x, top, area.w, y + 2 - top)))
        y += 2 + NODE_GAP
    if has_folded:
        pods[FOLDED_KEY] = Box(layout.pod_x, y, layout.pod_width, REST_HEIGHT)
    return tuple(nodes), pods


def _place_rules(keys: Sequence[str], box: Box) -> dict[str, Box]:
    room = box.h - RULES_HEAD - 3
    pitch = min(32.0, room / max(len(keys), 1))
    top = box.y + RULES_HEAD + (room - pitch * len(keys)) / 2
    return {
        key: Box(box.x + 7, top + pitch * row, box.w - 14, pitch - 2)
        for row, key in enumerate(keys)
    }
