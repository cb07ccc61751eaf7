"""A request through the routing mesh, on slides that you can read from the last row of a lecture
hall: any node accepts the request, and one task answers.

Left out: the network `ingress`, virtual addresses, and all tasks of a node after the third.
"""

from collections.abc import Iterator, Sequence

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    HEIGHT,
    draw_value_box,
    halo_box,
    lecture,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.animation.lecture_packet import (
    CARD_H,
    CARD_W,
    CARD_Y,
    CLIENT_X,
    client,
    draw_path_segment,
)
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.layout.text_styles import body_text, bold_right
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.swarm.mode.mesh import Mesh, Route

LEFT = 385.0
NODE_WIDTH = 870.0
PORT_X = 400.0
PORT_W = 170.0
TASK_X = 690.0
TASK_W = 132.0
MAX_TASKS = 3
STEP_US = 1_000_000
PARTS: dict[str, Role] = {
    "ask": "line",
    "choose": "outcome",
    "refused": "outcome",
    "answer": "detail",
}
"""Part of a request → its role in the short version."""


def mesh_lecture(mesh: Mesh, routes: Sequence[Route], title: str | Words) -> Document:
    """Return requests as slides: the client sends a request, the node chooses a task, and the task
    answers.
    """
    steps = [
        (kind, route, number)
        for number, route in enumerate(routes)
        for kind in (("ask", "choose", "answer") if route.backend else ("ask", "refused"))
    ]
    # A `Point` is a candidate for a slide; its `place` is its index in `steps`.
    points = [
        Point(position, PARTS[kind], _write_caption(route, kind, number), kind, subject=str(number))
        for position, (kind, route, number) in enumerate(steps)
    ]
    points[0] = points[0]._replace(role="opening")
    points[-1] = points[-1]._replace(role="ending")
    frames = []
    for number, point in enumerate(choose_steps(points)):
        kind, route, _ = steps[point.place]
        scene = picture(
            tuple(_draw_slide(mesh, route, kind)), label_mesh(mesh).rewrite(point.full_caption)
        )
        frames.append(Frame(number * STEP_US, kind, route.entered, scene, is_key=True))
    return lecture(title, frames)


def label_mesh(mesh: Mesh) -> Labels:
    """Return the labels of the nodes and the tasks, for the page and for slides."""
    tasks = (backend.name for service in mesh.services.values() for backend in service.backends)
    return Labels(
        label_names(tasks, TASK_W - 16, 28) | label_names(mesh.nodes, 136, 30, weight=600)
    )


def _write_caption(route: Route, kind: str, request_index: int) -> Words:
    entry_node = route.entered
    backend = route.backend
    if kind == "ask":
        if request_index:
            return Words(
                f"**Now a client calls {entry_node}.**", f"**现在客户端访问 {entry_node}。**"
            )
        return Words(
            f"**A client calls {entry_node}.** Does the service run there?",
            f"**客户端访问 {entry_node}。**服务在那里运行吗？",
        )
    if backend is None:
        return shorten_to_bold_part(route.hops[-1].says)
    if kind == "answer":
        return Words(
            f"**The reply comes from {entry_node}.** The client sees no other node.",
            f"**应答来自 {entry_node}。**客户端看不到别的节点。",
        )
    if backend.node == entry_node:
        return Words(
            f"**{entry_node} chooses {backend.name},** which runs here.",
            f"**{entry_node} 选中 {backend.name}，**它就在本节点。",
        )
    return Words(
        f"**{entry_node} chooses {backend.name},** and sends the packet to {backend.node}.",
        f"**{entry_node} 选中 {backend.name}，**把数据包转给 {backend.node}。",
    )


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(mesh: Mesh, route: Route, kind: str) -> Iterator[Shape]:
    names = list(mesh.nodes)
    pitch = (HEIGHT - 20) / len(names)
    rows = {name: 10 + pitch * (number + 0.5) for number, name in enumerate(names)}
    role = "green" if kind == "answer" else "orange"
    port = _find_published_port(mesh, route)
    direction = Words("from", "来自") if kind == "answer" else Words("to", "去往")
    peer = Words(f"{direction.en} {route.entered}", f"{direction.zh} {route.entered}")
    card = (label_mesh(mesh).rewrite(peer), Words(f"port {port}", f"端口 {port}"))
    yield from client(Words("client", "客户端"), card, role=role)
    if kind in {"ask", "answer"}:
        box = (CLIENT_X - CARD_W / 2, CARD_Y - CARD_H / 2, CARD_W, CARD_H)
        yield halo_box("halo", box, role)
    for name, y in rows.items():
        is_highlighted = name == route.entered and kind != "ask"
        yield from _draw_node(
            mesh, name, (y, min(112.0, pitch - 12)), port, is_highlighted=is_highlighted
        )
    if kind == "ask" or route.entered not in rows:
        return
    y = rows[route.entered]
    arrows = [("way/in", (CLIENT_X + CARD_W / 2, CARD_Y), (PORT_X - 4, y))]
    column = _find_backend_column(mesh, route)
    if route.backend is not None and column is not None:
        x = TASK_X + (TASK_W + 8) * column
        task_y = rows[route.backend.node]
        arrows.append(("way/out", (PORT_X + PORT_W, y), (x - 4, task_y)))
        if kind == "choose":
            yield halo_box("halo", (x, task_y - 27, TASK_W, 54), "blue")
    for name, start, end in arrows:
        tail, head = (end, start) if kind == "answer" else (start, end)
        yield draw_path_segment(name, tail, head, role=role)


def _find_published_port(mesh: Mesh, route: Route) -> int:
    """Return the published port that the client called."""
    packet = route.hops[0].packet
    # The first hop may already have rewritten the destination to the service's virtual IP.
    ports_by_vip = {published.vip: port for port, published in mesh.services.items()}
    return ports_by_vip.get(packet.destination, packet.destination_port)


def _list_node_tasks(mesh: Mesh, node: str) -> list[str]:
    names = [
        backend.name
        for published in mesh.services.values()
        for backend in published.backends
        if backend.node == node
    ]
    return list(dict.fromkeys(names))[:MAX_TASKS]


def _find_backend_column(mesh: Mesh, route: Route) -> int | None:
    if route.backend is None:
        return None
    tasks = _list_node_tasks(mesh, route.backend.node)
    return tasks.index(route.backend.name) if route.backend.name in tasks else None


def _draw_node(
    mesh: Mesh, name: str, span: tuple[float, float], port: int, *, is_highlighted: bool
) -> Iterator[Shape]:
    """Draw a node as a row: its name, the published port, and its tasks. `span` is the y of the
    row's middle, and its height.
    """
    y, height = span
    shape_id = f"node/{name}"
    is_down = name in mesh.down
    yield Rect(
        shape_id,
        LEFT,
        y - height / 2,
        NODE_WIDTH,
        height,
        r=16,
        fill="card",
        stroke="grey" if is_down else "muted",
        width=2,
        dashed=is_down,
        layer=-2,
    )
    labels = label_mesh(mesh)
    yield bold_right(
        f"{shape_id}/name",
        LEFT + NODE_WIDTH - 14,
        y,
        labels[name],
        size=30,
        label=labels.tooltip(name),
    )
    if is_down:
        yield body_text(f"{shape_id}/down", TASK_X, y, Words("failed", "已失效"), size=28)
        return
    yield draw_value_box(
        f"{shape_id}/port",
        (PORT_X + PORT_W / 2, y),
        PORT_W,
        Words(f"port {port}", f"端口 {port}"),
        role="orange",
        is_settled=is_highlighted,
    )
    for number, task in enumerate(_list_node_tasks(mesh, name)):
        center = (TASK_X + (TASK_W + 8) * number + TASK_W / 2, y)
        yield draw_value_box(
            f"task/{task}", center, TASK_W, labels[task], role="blue", is_settled=True
        )
