"""A request through the routing mesh, hop by hop: to any node, through the load balancer, if
necessary to a different node, to a task, and back.

The nodes are next to each other. Each has the published port at the top and its tasks at the
bottom; the network `ingress` connects all nodes in between. The packet is a dot, and the line below
the picture shows its contents at each hop.

Left out: more than three published ports; the first three are drawn.
"""

from collections.abc import Iterator, Sequence
from typing import Literal

from k8sedu.docker.walk import Hop
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame, Legend
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import bold_text, muted_right, muted_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.scenes.theme import VERSION_COLORS
from k8sedu.stage.widgets.player import player_of
from k8sedu.swarm.mode.mesh import Mesh, Route
from k8sedu.swarm.views.mesh_lecture import label_mesh, mesh_lecture
from k8sedu.trace import Frozen
from k8sedu.workload.views.film import ScheduleError

WIDTH = 904.0
HEIGHT = 420.0
CLIENT_Y = 30.0
PORT_Y = 112.0
INGRESS_Y = 196.0
TASK_Y = 296.0
TOP = 100.0
BOTTOM = 350.0
LINE_Y = 388.0
ROLES = VERSION_COLORS
FONT_SIZE = 13.0
STEP_US = 1_000_000
MAX_NODES = 7

type Point = tuple[float, float]


def mesh_film(
    mesh: Mesh,
    requests: Sequence[tuple[str, int]],
    *,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return requests to these (node, port) pairs as a film. The mesh does not change.

    Raises:
        SwarmError: a node does not exist.
        ScheduleError: there are no requests, or too many nodes for a picture.
    """
    if not requests or len(mesh.nodes) > MAX_NODES:
        problem = f"got {plural(len(requests), 'request')} and {plural(len(mesh.nodes), 'node')}"
        raise ScheduleError(f"{problem}, expected at least 1 request and at most {MAX_NODES} nodes")
    mesh_copy = mesh.copy()
    answer_counts = dict[str, int]()
    frames = list[Frame]()
    routes = []
    for node, port in requests:
        route = mesh_copy.request(node, port)
        routes.append(route)
        for kind, scene in _build_request_scenes(mesh_copy, route, port, answer_counts):
            frames.append(Frame(len(frames) * STEP_US, kind, node, scene))
    title = Words(
        "Routing mesh: every node answers on the service's port",
        "路由网格：每个节点都在服务端口上应答",
    )
    return Document(
        title=title,
        frames=tuple(frames),
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        lecture=mesh_lecture(mesh, routes, title),
    )


play_mesh = player_of(mesh_film, "play_mesh")


def mesh_of(frame: Frozen) -> Mesh:
    """Return the mesh at one instant of a swarm mode run, with its nodes, published services and
    running tasks.

    Raises:
        ScheduleError: the frame is not from a run of swarm mode.
    """
    if frame.more.get("mode") != "swarm":
        raise ScheduleError("the frame is not from a swarm mode run; use swarm.simulate_services")
    mesh = Mesh(list(frame.machines))
    for name, service in frame.more.services.items():
        running = [
            task
            for task in frame.more.tasks.values()
            if task.service == name and task.state == task.desired == "running"
        ]
        tasks = {
            task.name if task.slot else f"{name}.{task.node}": task.node
            for task in running
            if frame.machines[task.node].up
        }
        for published, target, mode in service.ports:
            mesh.publish(
                name, port=published, target=target, tasks=dict(sorted(tasks.items())), mode=mode
            )
    for name, machine in frame.machines.items():
        if not machine.up:
            mesh.fail(name)
    return mesh


# -- one request -----------------------------------------------------------------------------------


def _build_request_scenes(
    mesh: Mesh, route: Route, port: int, answer_counts: dict[str, int]
) -> Iterator[tuple[str, Scene]]:
    """Yield the kind and the scene of each step of a request: the client, every hop, and the
    answer. The answer is also counted in `answer_counts`.
    """
    positions = _locate_hops(mesh)
    request_caption = Words(
        f"**A request to {route.entered}:{port}.** Any node can accept it.",
        f"**请求 {route.entered}:{port}。** 任何节点都可以。",
    )
    yield (
        "request",
        _build_scene(mesh, request_caption, (WIDTH / 2, CLIENT_Y + 30), None, answer_counts),
    )
    for hop in route.hops:
        # A VXLAN hop is drawn on the ingress network, below the node's port.
        position = positions[f"{hop.place} ingress" if hop.rule == "VXLAN" else hop.place]
        yield "hop", _build_scene(mesh, hop.says, position, hop, answer_counts)
    last_hop = route.hops[-1]
    if route.backend is None:
        return
    answer_counts[route.backend.name] = answer_counts.get(route.backend.name, 0) + 1
    reply_caption = Words(
        f"**The reply takes the same path back.** To the client, it comes from {route.entered}.",
        f"**应答原路返回。** 在客户端看来，它来自 {route.entered}。",
    )
    yield (
        "answer",
        _build_scene(
            mesh, reply_caption, (WIDTH / 2, CLIENT_Y + 30), last_hop, answer_counts, is_answer=True
        ),
    )


def _build_scene(
    mesh: Mesh,
    caption: Words,
    packet_position: Point,
    hop: Hop | None,
    answer_counts: dict[str, int],
    *,
    is_answer: bool = False,
) -> Scene:
    shapes = [
        *_draw_client(mesh),
        *_draw_ingress_network(mesh),
        *_draw_nodes_and_tasks(mesh, answer_counts),
    ]
    token_style = (
        {"fill": "paper", "stroke": "good", "icon": "plus"}
        if is_answer
        else {"fill": "vermillion", "icon": None}
    )
    shapes.append(
        Token(
            "packet",
            *packet_position,
            r=11,
            tail=0,
            layer=9,
            label=Words("the packet", "数据包"),
            **token_style,
        )
    )
    if hop is not None and not is_answer:
        shapes.append(
            bold_text(
                "packet/text", 12, LINE_Y, f"{hop.packet.text}  ({hop.packet.protocol})", size=14
            )
        )
        if hop.rule:
            shapes.append(muted_right("packet/rule", WIDTH - 12, LINE_Y, hop.rule, size=14))
    return Scene(shapes=tuple(shapes), caption=caption, width=WIDTH, height=HEIGHT, card_width=0)


# -- the picture -----------------------------------------------------------------------------------


def _lay_out_nodes(mesh: Mesh) -> dict[str, tuple[float, float]]:
    """Map each node to the left edge and the width of its box."""
    gap = 18.0
    width = min(190.0, (WIDTH - 24 - gap * (len(mesh.nodes) - 1)) / len(mesh.nodes))
    left = (WIDTH - len(mesh.nodes) * (width + gap) + gap) / 2
    return {name: (left + number * (width + gap), width) for number, name in enumerate(mesh.nodes)}


def _lay_out_tasks(mesh: Mesh) -> dict[str, tuple[Point, str]]:
    """Map each task to its position and to the color role of its service."""
    positions: dict[str, tuple[Point, str]] = {}
    for name, (x, width) in _lay_out_nodes(mesh).items():
        node_tasks = [
            (backend.name, ROLES[number % len(ROLES)])
            for number, published in enumerate(mesh.services.values())
            for backend in published.backends
            if backend.node == name
        ]
        # A task with several published ports is listed once for each.
        node_tasks = list(dict.fromkeys(node_tasks))
        # Two tasks share a row, and a single one is centered.
        for number, (task, role) in enumerate(node_tasks):
            row, column = divmod(number, 2)
            columns = min(2, len(node_tasks) - 2 * row)
            task_x = x + width * (column + 0.5) / columns
            task_y = TASK_Y - 16 + 40 * row if len(node_tasks) > 2 else TASK_Y
            positions[task] = ((task_x, task_y), role)
    return positions


def _locate_hops(mesh: Mesh) -> dict[str, Point]:
    """Return the positions of all hops: the nodes' ports, their parts of the network, and the
    tasks.
    """
    points: dict[str, Point] = {}
    for name, (x, width) in _lay_out_nodes(mesh).items():
        points[name] = (x + width / 2, PORT_Y)
        points[f"{name} ingress"] = (x + width / 2, INGRESS_Y)
    points |= {task: (x, y - 30) for task, ((x, y), _) in _lay_out_tasks(mesh).items()}
    return points


def _draw_client(mesh: Mesh) -> Iterator[Shape]:
    yield Icon("client", WIDTH / 2 - 12, CLIENT_Y, "person", size=28, fill="ink")
    yield muted_text("client/address", WIDTH / 2 + 12, CLIENT_Y, mesh.client, size=FONT_SIZE)


def _draw_ingress_network(mesh: Mesh) -> Iterator[Shape]:
    """Yield the network that connects all nodes."""
    boxes = list(_lay_out_nodes(mesh).values())
    first_x, _ = boxes[0]
    last_x, last_width = boxes[-1]
    left = first_x - 8
    right = last_x + last_width + 8
    yield Rect(
        "ingress",
        left,
        INGRESS_Y - 17,
        right - left,
        34,
        r=17,
        fill="tint:sky",
        stroke="sky",
        layer=1,
    )
    text = Words("ingress network (VXLAN)", "ingress 网络（VXLAN）")
    yield muted_text("ingress/text", left + 14, INGRESS_Y + 30, text, size=FONT_SIZE, layer=3)


def _draw_nodes_and_tasks(mesh: Mesh, answer_counts: dict[str, int]) -> Iterator[Shape]:
    for name, (x, width) in _lay_out_nodes(mesh).items():
        yield from _draw_node(mesh, name, x, width, is_up=name not in mesh.down)
    for task, ((x, y), role) in _lay_out_tasks(mesh).items():
        yield Circle(f"task/{task}", x, y, 19, fill=f"tint:{role}", stroke=role, width=2, layer=3)
        _, _, slot = task.rpartition(".")
        yield Label(f"task/{task}/name", x, y, slot, weight=600, layer=4)
        count = answer_counts.get(task, 0)
        yield Label(
            f"task/{task}/count",
            x,
            y + 28,
            Words(f"{count} answered", f"应答 {count} 次"),
            size=FONT_SIZE,
            fill="muted",
            layer=4,
        )


def _draw_node(mesh: Mesh, name: str, x: float, width: float, *, is_up: bool) -> Iterator[Shape]:
    shape_id = f"node/{name}"
    label = label_mesh(mesh)[name]
    address = mesh.nodes[name]
    fits_one_line = widest(label, weight=600) + widest(address) + 24 <= width
    bounds = (x, TOP, width, BOTTOM - TOP)
    opacity = 1.0 if is_up else 0.6
    box = Rect(
        shape_id,
        *bounds,
        r=8,
        fill="card",
        stroke="line",
        dashed=not is_up,
        opacity=opacity,
        label=name,
    )
    name_row = TextRow("name", label, 40 if is_up else BOTTOM - TOP - 14, left=10, weight=600)
    address_row = TextRow("address", address, 40 if fits_one_line else 58, right=10, fill="muted")
    yield from named_box(box, name_row, address_row)
    if not is_up:
        center = x + width / 2, TASK_Y
        yield Icon(f"{shape_id}/cross", *center, "cross", size=30, fill="muted", layer=4)
        return
    ports = [(port, ROLES[number % len(ROLES)]) for number, port in enumerate(mesh.services)][:3]
    port_width = min(64.0, (width - 12) / max(len(ports), 1))
    for number, (port, role) in enumerate(ports):
        left = x + width / 2 + port_width * (number - len(ports) / 2)
        port_bounds = left + 2, TOP - 11, port_width - 4, 22
        port_box = Rect(f"{shape_id}/port/{port}", *port_bounds, r=11, fill=role, layer=4)
        port_row = TextRow("text", f":{port}", weight=600, fill=f"on:{role}")
        yield from named_box(port_box, port_row, size=FONT_SIZE)
    middle = x + width / 2
    yield Line(f"{shape_id}/way", middle, TOP + 52, middle, INGRESS_Y - 17, layer=1)


LEGEND = (
    Legend(Words("a request", "请求"), role="vermillion"),
    Legend(Words("the reply", "应答"), icon="plus", role="green", hollow=True),
    Legend(
        Words("a published port, on every node", "发布的端口，每个节点都有"),
        letter=":",
        role="blue",
    ),
)
