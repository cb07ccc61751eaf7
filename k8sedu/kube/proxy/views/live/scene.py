"""The picture of a Service as a lab arranges it: more room for Pods, menus, and the strip."""

from dataclasses import replace
from functools import cache, lru_cache

from k8sedu.kube.proxy.views.live.moments import LiveMoment
from k8sedu.kube.proxy.views.live.strip import (
    describe_strip,
    draw_strip,
    name_window,
    place_in_window,
)
from k8sedu.kube.proxy.views.service.layout import (
    CLIENT_HEIGHT,
    RULES_HEAD,
    Layout,
    bottom,
    layout_of,
    rows_of,
)
from k8sedu.kube.proxy.views.service.moment import PodFacts
from k8sedu.kube.proxy.views.service.scene import routing_scene
from k8sedu.kube.proxy.views.service.traffic import draw_landing
from k8sedu.language import Words
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape

BOXES_WITH_MENUS = {
    "service": Words("Service", "Service"),
    "client": Words("client Pod", "客户端 Pod"),
    "rules": Words("rules", "规则"),
}
"""The id of a shape, which is also the name of its menu → its label."""
REPLACED = "replaced"
"""The menu of a dead Pod whose name a new Pod has taken."""
STRIP_HEIGHT = 56
STRIP_GAP = 4
LINE_OPACITY = 0.45
NODE_TOP = 140
RULES_TOP = 147
MARGIN_BELOW_RULES = 22
MIN_RULE_PITCH = 20
MIN_ROWS = 3


def draw_moment(moment: LiveMoment, form: Form) -> Scene:
    """Draw one frame of a lab."""
    routing = moment.routing
    layout = _lay_out(
        form,
        has_outside=bool(routing.service.node_port),
        has_others=bool(routing.others),
        has_customers=bool(routing.customers),
    )
    newest_pods = {pod.name: pod for pod in routing.pods}

    def name_menu(pod: PodFacts) -> str:
        return REPLACED if pod.state == "dead" and pod != newest_pods[pod.name] else pod.state

    scene = routing_scene(routing, form, layout=layout, pod_menu=name_menu, caption=moment.caption)
    shapes = list(map(_adapt_shape, scene.shapes))
    rows = rows_of(routing, layout)
    for flight in moment.landed:
        shapes += draw_landing(flight, rows, layout)
    bars = place_in_window(moment.bars, moment.time_us)
    window = name_window(moment.time_us)
    note_height = layout.customer_note.h if layout.customer_note else 0
    strip = Box(1, scene.height - note_height + STRIP_GAP, scene.width - 2, STRIP_HEIGHT)
    return replace(
        scene,
        shapes=(*shapes, *draw_strip(bars, window, strip)),
        height=bottom(strip) + note_height,
        description=(*scene.description, describe_strip(bars, window)),
    )


def _adapt_shape(shape: Shape) -> Shape:
    if shape.id in BOXES_WITH_MENUS:
        return _add_menu(shape)
    return _fade_line(shape) if shape.id.startswith(("line#", "line/client")) else shape


@lru_cache(maxsize=64)
def _fade_line(line: Shape) -> Shape:
    """A dot has the color of its line, and must stand out from it."""
    return replace(line, opacity=LINE_OPACITY)


@lru_cache(maxsize=16)
def _add_menu(shape: Shape) -> Shape:
    return replace(shape, menu=shape.id, label=shape.label or BOXES_WITH_MENUS[shape.id])


@cache
def _lay_out(form: Form, *, has_outside: bool, has_others: bool, has_customers: bool) -> Layout:
    """Return the places above the strip. On a page, DNS makes way for a column of eight Pods."""
    form = form._replace(height=form.height - STRIP_HEIGHT - STRIP_GAP)
    layout = layout_of(
        form, has_outside=has_outside, has_others=has_others, has_customers=has_customers
    )._replace(is_live=True)
    if note := layout.customer_note:  # above the strip, it would look like the strip's title
        layout = layout._replace(customer_note=note._replace(y=note.y + STRIP_HEIGHT + STRIP_GAP))
    if form.name == "phone":
        return layout
    node_port_room = 16 if has_outside else 0
    node = Box(x=1, y=NODE_TOP, w=477 + node_port_room, h=bottom(layout.node) - NODE_TOP)
    rules = Box(
        x=272, y=RULES_TOP, w=196 + node_port_room, h=bottom(node) - RULES_TOP - MARGIN_BELOW_RULES
    )
    return layout._replace(
        service=Box(x=1, y=1, w=210, h=97),
        slice=Box(x=317, y=1, w=205, h=97),
        dns=None,
        node=node,
        client=layout.client._replace(y=rules.level - CLIENT_HEIGHT / 2),
        rules=rules,
        pods=Box(x=576, y=1, w=175, h=bottom(layout.pods) - 1),
        most=max(MIN_ROWS, int((rules.h - RULES_HEAD) // MIN_RULE_PITCH)),
        is_compact=True,
    )
