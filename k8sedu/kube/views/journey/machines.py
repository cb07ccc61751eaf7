"""The nodes of a journey: where the Pod lands, where it starts, and the request that reaches it.

The Pod is drawn as a small rounded box, the chip, in the upper right corner of its node.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.views.journey.facts import Facts
from k8sedu.kube.views.journey.stations import Route
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest

MAX_NODES = 3
GAP = 6
INSET = 3
CHIP_WIDTH = 68
CHIP_HEIGHT = 20
REST_WIDTH = 36
"""The room for the number of nodes that are not drawn."""
NAME_END = 5
"""A shortened name keeps this many last letters, in which the nodes of a pool differ."""
THIS_POD = Words("this Pod", "这个 Pod")


class Machines(NamedTuple):
    """The nodes at one step."""

    names: tuple[str, ...]
    """The nodes that are drawn, including the one that gets the Pod."""
    others: int
    """The number of nodes that are not drawn."""
    host: str
    """The Pod's node, or empty while it has none."""
    has_started: bool
    address: str
    """The Service's address, once a request can reach the Pod through it."""


def find_machines(facts: Facts, route: Route, number: int) -> Machines:
    """Return the nodes at the step with this number."""
    passed = route.stations[: min(number + 1, route.passed)]
    stations = {station.name for station in passed}
    names = list(facts.histories.by_kind.get("Node", {}))
    visible_nodes = names[:MAX_NODES]
    host = facts.pod.spec.node_name if facts.pod else ""
    if host in names[MAX_NODES:]:
        visible_nodes[-1] = host
    written_objects = (station.write.object for station in passed if station.write)
    is_bound = any(
        api_object.kind == "Pod" and api_object.spec.node_name in visible_nodes
        for api_object in written_objects
    )
    # The Pod appears with its binding. The verdict's step omits it if its last write removed it.
    if not is_bound or (number == route.passed and facts.lineage[-1][-1].is_gone):
        host = ""
    address = ""
    if host and "client" in stations:
        address = f"{facts.service.spec.cluster_ip}:{facts.service.spec.ports[0].port}"
    return Machines(
        names=tuple(visible_nodes),
        others=len(names) - len(visible_nodes),
        host=host,
        has_started="kubelet" in stations,
        address=address,
    )


def describe_machines(machines: Machines) -> StateRow:
    """Return the nodes in words."""
    facts = [Fact(name) for name in machines.names]
    if machines.others:
        facts.append(Fact(say("and {k} more", "另有 {k} 个", k=machines.others)))
    if machines.host:
        forms = "this Pod is bound to {x}", "这个 Pod 已绑定到 {x}"
        if machines.has_started:
            forms = "this Pod has started on {x}", "这个 Pod 已在 {x} 上启动"
        facts.append(Fact(say(*forms, x=machines.host)))
    if machines.address:
        forms = "a request to {x} leads to it", "发往 {x} 的请求通向它"
        facts.append(Fact(say(*forms, x=machines.address)))
    return StateRow(Words("Nodes", "节点"), tuple(facts), "nodes")


def draw_machines(machines: Machines, area: Box) -> Iterator[Shape]:
    """Yield a box for each node, and the Pod in its node."""
    for name in machines.names:
        box = _place_node(machines, area, name)
        yield Rect(f"node/{name}/box", *box, r=4, fill="wash:grey", stroke="muted", width=1)
        name_width = box.w - 2 * GAP
        name_y = box.y + box.h - INSET - CHIP_HEIGHT / 2
        if box.h < 2 * CHIP_HEIGHT:  # the name is beside the Pod, not below it
            name_width -= CHIP_WIDTH
            name_y = box.level
        text = name
        if widest(name) > name_width:
            suffix = name[-NAME_END:]
            text = fit(name[:-NAME_END], name_width - widest(suffix)) + suffix
        yield body_text(f"node/{name}/name", box.x + GAP, name_y, text)
    if machines.others:
        x = area.x + area.w - REST_WIDTH + GAP
        yield muted_text("node/others", x, area.level, f"+{machines.others}")
    if machines.host:
        chip = place_pod(machines, area)
        if machines.has_started:
            yield Rect("pod/box", *chip, r=9, fill="wash:good", stroke="good")
        else:
            yield Rect("pod/box", *chip, r=9, fill="paper", stroke="ink", width=1, dashed=True)
        yield Label("pod/name", chip.middle, chip.level, THIS_POD)


def _place_node(machines: Machines, area: Box, name: str) -> Box:
    width = area.w - REST_WIDTH if machines.others else area.w
    pitch = (width + GAP) / MAX_NODES
    return Box(area.x + pitch * machines.names.index(name), area.y, pitch - GAP, area.h)


def place_pod(machines: Machines, area: Box) -> Box:
    """Return the place of the Pod in its node."""
    box = _place_node(machines, area, machines.host)
    return Box(box.x + box.w - INSET - CHIP_WIDTH, box.y + INSET, CHIP_WIDTH, CHIP_HEIGHT)


def draw_arrow_to_pod(
    key: str, station: Box, pod: Box, lane_y: float, color: str
) -> Iterator[Line]:
    """Yield an arrow from a station to the Pod, along a lane between the two."""
    is_upward = pod.y < station.y
    start_y = station.y if is_upward else station.y + station.h
    end_y = pod.y + pod.h if is_upward else pod.y
    x = station.middle
    yield Line(f"{key}/start", x, start_y, x, lane_y, stroke=color, width=2)
    yield Line(f"{key}/lane", x, lane_y, pod.middle, lane_y, stroke=color, width=2)
    yield Line(
        f"{key}/end", pod.middle, lane_y, pod.middle, end_y, stroke=color, width=2, arrow=True
    )
