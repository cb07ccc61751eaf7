"""What chooses the Pods: a small box, or the rules and the EndpointSlice of `routing`."""

from collections.abc import Iterator
from functools import lru_cache

from k8sedu.kube.proxy.views.service import layout as routing_layout
from k8sedu.kube.proxy.views.service.labels import text
from k8sedu.kube.proxy.views.service.layout import FOLDED_KEY, bottom, right
from k8sedu.kube.proxy.views.service.moment import Rules, ServiceFacts
from k8sedu.kube.proxy.views.service.node import RuleRow, draw_rule_row
from k8sedu.kube.proxy.views.service.objects import Entry, draw_slice_box
from k8sedu.kube.proxy.views.shop.layout import Layout, Rows
from k8sedu.kube.proxy.views.shop.moment import Moment
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.signs import thread
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

RULES = Words("rules", "规则")
BALANCER = Words("balancer", "均衡器")
SLICE_ENTRIES = 7


def read_rules(moment: Moment) -> tuple[Rules, ServiceFacts]:
    """Return the rules and the Service as the picture of a Service knows them."""
    way = moment.way
    names = tuple(lane.pod.name for lane in moment.lanes if lane.pod.rule)
    namespace, _, name = moment.service.partition("/")
    service = ServiceFacts(name, namespace, affinity_seconds=int(way.choice_rule == "affinity"))
    return Rules(way.mode, names, scheduler=way.scheduler), service


def list_rule_rows(moment: Moment, rows: Rows) -> Iterator[RuleRow]:
    """Yield the rules that are unfolded. A balancer has no fixed shares."""
    note = "·" if moment.way.choice_rule == "balancer" else ""
    for lane in rows.shown:
        name = lane.pod.name
        if name in rows.rules:
            is_stale = lane.pod.rule == "stale" or lane.is_dead_end
            yield RuleRow(name, rows.rules[name], name, is_stale, note=note)
    if FOLDED_KEY in rows.rules:
        size = sum(bool(lane.pod.rule) for lane in rows.folded)
        yield RuleRow(FOLDED_KEY, rows.rules[FOLDED_KEY], "", is_stale=False, size=size, note=note)


def draw_entrance(
    moment: Moment, rows: Rows, layout: Layout, labels: Labels, *, has_menus: bool
) -> Iterator[Shape]:
    """Draw the box of the rules, and whatever is unfolded."""
    is_balancer = moment.way.choice_rule == "balancer"
    yield _draw_box(labels[moment.way.node], layout, is_balancer=is_balancer, has_menu=has_menus)
    rules, service = read_rules(moment)
    for row in list_rule_rows(moment, rows):
        # The details of a rule are its iptables text, which needs the Service's addresses.
        yield draw_rule_row(row, rules, service, "slide", None, labels=labels, has_details=False)
    if layout.slice is not None:
        yield from _draw_slice(moment, layout.slice, layout.entrance, labels)


@lru_cache(maxsize=32)
def _draw_box(node: str, layout: Layout, *, is_balancer: bool, has_menu: bool) -> Group:
    box = layout.entrance
    title = BALANCER if is_balancer else RULES
    place: str | Words = say("on {node}", "在 {node} 上", node=node)
    if is_balancer:
        place = Words("in the client", "在客户端中")
    elif not node:
        place = Words("no node", "没有节点")
    fill = "paper" if layout.has_rule_rows else "wash:orange"
    parts: list[Shape] = [
        Rect("rules/box", 0, 0, box.w, box.h, r=8, fill=fill, stroke="tint:orange")
    ]
    if layout.has_rule_rows:
        x = 14 + widest(title, weight=600)
        parts.append(Label("rules/name", 9, 15, title, anchor="start", weight=600))
        parts.append(text("rules/node", x, 15, place, box.w - x - 2, fill="muted"))
    else:
        middle = box.w / 2
        parts.append(Label("rules/name", middle, box.h / 2 - 8, title, size=15, weight=600))
        y = box.h / 2 + 10
        parts.append(text("rules/node", middle, y, place, box.w - 2, anchor="middle", fill="muted"))
    menu = "rules" if has_menu else None
    return Group("rules", box.x, box.y, tuple(parts), layer=3, label=menu and title, menu=menu)


def list_entries(moment: Moment) -> list[Entry]:
    """Return the endpoints of the EndpointSlice, each under the name of its Pod."""
    pods = (lane.pod for lane in moment.lanes)
    return [Entry(pod.name, pod.name, pod.listed) for pod in pods if pod.listed]


def _draw_slice(moment: Moment, box: Box, entrance: Box, labels: Labels) -> Iterator[Shape]:
    entries = list_entries(moment)
    rest = entries[SLICE_ENTRIES:]
    counts = len(rest), sum(entry.state == "ready" for entry in rest)
    places = routing_layout.layout_of(PAGE, has_outside=False, has_others=False)
    places = places._replace(slice=box, is_compact=True)
    yield draw_slice_box(tuple(entries[:SLICE_ENTRIES]), counts, places, labels)
    x = min(right(entrance), right(box)) - 20
    path = [(x, bottom(box)), (x, entrance.y - 1)]
    if x < box.x + 10:  # on a phone, the box of the rules lies beside the EndpointSlice
        x = box.x + 20
        path = [(x, bottom(box)), (x, entrance.y + 12), (right(entrance) + 1, entrance.y + 12)]
    yield thread("arrow/rules", path, role="blue", width=1.4)
