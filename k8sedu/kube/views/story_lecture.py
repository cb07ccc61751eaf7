"""A story about the API server in large pictures for a lecture hall: clients with their copies of
an object, and the object on the server.

Most kinds of steps are named after a request. Three concern a watch: the client gets an event
("told"), goes offline ("away"), or asks for changes that were compacted ("expired").

Left out: the strip of revisions, and all but the newest copy of each client.
"""

from collections.abc import Iterator

from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import SMALLEST, lecture, picture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen, Step, Trace

CLIENTS = 3
OBJECTS = 3
"""The maximum numbers of clients and of the server's objects that are drawn."""
LEFT = 40.0
CLIENT_W = 540.0
CLIENT_H = 172.0
GAP = 14.0
OBJECT_H = 110.0
SERVER_X = 790.0
SERVER_W = 450.0
TOP = 8.0
HEIGHT = 544.0
ROLES: dict[str, Role] = {"told": "detail", "expired": "outcome"}
"""Kind of step → its role in the story. All other steps are lines that the user wrote."""


def story_lecture(trace: Trace, title: str | Words) -> Document:
    """Return the most important requests of a story for a slide."""
    points = [
        Point(step.index, ROLES.get(step.kind, "line"), caption(step), step.kind) for step in trace
    ]
    if points:
        points[-1] = points[-1]._replace(role="ending")
    frames = []
    for point in choose_steps(points):
        step = trace[point.place]
        scene = picture(tuple(_draw_slide(step, step.frame or Frozen())), point.full_caption)
        frames.append(Frame(step.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(step: Step, frame: Frozen) -> Iterator[Shape]:
    names = list(frame.clients)[:CLIENTS]
    for index, name in enumerate(names):
        top = TOP + index * (CLIENT_H + GAP)
        yield from _draw_client(name, frame, top, is_acting=name == step.actor)
        if name == step.actor:
            yield from _draw_request(step, top + CLIENT_H / 2)
    yield from _draw_server(frame, is_acting=step.actor not in names)


def _draw_client(name: str, frame: Frozen, top: float, *, is_acting: bool) -> Iterator[Shape]:
    """Draw a client with its newest copy, which is dashed if it is outdated."""
    client = frame.clients[name]
    shape_id = f"client/{name}"
    if is_acting:
        box = LEFT - 9, top - 7, CLIENT_W + 18, CLIENT_H + 14
        yield Rect("halo", *box, r=24, fill="tint:orange", layer=-1)
    yield Rect(
        shape_id, LEFT, top, CLIENT_W, CLIENT_H, r=16, fill="card", stroke="muted", width=2.5
    )
    yield Icon(f"{shape_id}/person", LEFT + 50, top + 62, "person", size=64)
    # Labels are measured at 13 px, so scale the width for a font of 30 px.
    label = label_objects(tuple(frame.clients), 88 * 13 / 30)[name]
    yield Label(f"{shape_id}/name", LEFT + 50, top + 126, label, size=30, weight=700)
    copies = sorted(client.copies.items(), key=lambda entry: int(entry[1].version))
    if not copies:
        placeholder = Words("no copy yet", "还没有副本")
        yield body_text(f"{shape_id}/none", LEFT + 120, top + CLIENT_H / 2, placeholder, size=28)
        return
    key, copy = copies[-1]
    stored = frame.objects.get(key)
    is_stale = stored is None or stored.version != copy.version
    box = LEFT + 112, top + 14, CLIENT_W - 130, OBJECT_H
    yield from _draw_object(f"{shape_id}/copy", key, copy, box, is_stale=is_stale)
    status: Words | None = None
    if client.is_watching:
        status = Words("watching", "监视中") if client.is_connected else Words("offline", "断开")
    if is_stale and not (client.is_watching and client.is_connected):
        status = Words("a stale copy", "旧的副本")
    if status is not None:
        yield body_text(f"{shape_id}/says", LEFT + 112, top + 151, status, size=SMALLEST)


def _draw_object(
    shape_id: str,
    name: str,
    item: Frozen,
    box: tuple[float, float, float, float],
    *,
    is_stale: bool,
) -> Iterator[Shape]:
    """Draw an object with its data, and its version in a circle."""
    x, y, w, h = box
    role = "orange" if is_stale else "blue"
    yield Rect(shape_id, *box, r=10, fill="paper", stroke=role, width=3, dashed=is_stale)
    yield body_text(f"{shape_id}/name", x + 16, y + 24, fit(name, w - 100, 28), size=28, weight=700)
    first, *others = [f"{key}={value}" for key, value in item.data.items()] or [""]
    for line, data in enumerate((first, "  ".join(others))):
        text = fit(data, w - 94, SMALLEST)
        line_y = y + 58 + 30 * line
        yield body_text(f"{shape_id}/data/{line}", x + 16, line_y, text, size=SMALLEST)
    center = x + w - 42, y + h / 2
    fill, ink = ("tint:orange", "ink") if is_stale else ("blue", "on:blue")
    yield Circle(f"{shape_id}/badge", *center, 30, fill=fill, stroke=role, width=3, dashed=is_stale)
    yield Label(f"{shape_id}/version", *center, str(item.version), size=30, weight=700, fill=ink)


def _draw_server(frame: Frozen, *, is_acting: bool) -> Iterator[Shape]:
    if is_acting:
        box = SERVER_X - 9, TOP - 8, SERVER_W + 18, HEIGHT + 15
        yield Rect("halo", *box, r=24, fill="tint:orange", layer=-1)
    yield Rect(
        "server", SERVER_X, TOP, SERVER_W, HEIGHT, r=16, fill="card", stroke="ink", width=3.5
    )
    middle = SERVER_X + SERVER_W / 2
    yield Label("server/name", middle, TOP + 44, "API server", size=36, weight=700)
    revision = Words(f"version {frame.revision}", f"版本 {frame.revision}")
    yield Label("server/revision", middle, TOP + 88, revision, size=28)
    newest = sorted(frame.objects.items(), key=lambda entry: -int(entry[1].version))[:OBJECTS]
    for index, (name, item) in enumerate(sorted(newest)):
        box = SERVER_X + 18, TOP + 120 + index * (OBJECT_H + 28), SERVER_W - 36, OBJECT_H
        yield from _draw_object(f"server/{name}", name, item, box, is_stale=False)


def _draw_request(step: Step, y: float) -> Iterator[Shape]:
    """Draw a request to the server or an event from the server, with a cross if the request is
    rejected.
    """
    is_event = step.kind in {"told", "expired"}
    is_refused = step.detail.get("code", 0) >= 400
    role = "muted" if step.kind == "away" else "blue"
    if is_refused:
        role = "bad"
    left = LEFT + CLIENT_W + 14
    right = SERVER_X - 14
    ends = (right, y, left, y) if is_event else (left, y, right, y)
    is_away = step.kind == "away"
    yield Line("request", *ends, stroke=role, width=6, arrow=not is_away, dashed=is_away, layer=2)
    middle = (left + right) / 2
    verb = Words(*(verbs.get(step.kind, step.kind) for verbs in VERBS))
    yield Label("request/verb", middle, y - 46, verb, size=30, weight=700)
    if is_refused:
        yield Circle("request/ring", middle, y, 26, fill="paper", stroke="bad", width=3, layer=3)
        yield Icon("request/cross", middle, y, "cross", size=30, fill="bad", layer=4)
        yield Label("request/code", middle, y + 50, str(step.detail.code), size=30, weight=700)


VERBS = (
    {"update": "write", "conflict": "write", "told": "event", "expired": "event", "away": "offline"}
    | {"not_found": "request", "refused": "request"},
    {"create": "创建", "read": "读取", "update": "写回", "conflict": "写回", "patch": "补丁"}
    | {"delete": "删除", "list": "列出", "watch": "监视", "told": "通知", "expired": "通知"}
    | {"away": "断开", "not_found": "请求", "refused": "请求"},
)
"""Kind of step → the word at its arrow, in English if it differs from the kind, and in Chinese."""


# -- the sentence ----------------------------------------------------------------------------------


def caption(step: Step) -> Words:
    """Return the short sentence of a step.

    >>> caption(Step(0, 0, "conflict", "ben", Frozen(sent="9", code=409), None)).en
    '**Conflict:** version 9, which ben read, is no longer the latest.'
    """
    fields = {"actor": step.actor, "sent": "", "target": "", "version": "", **step.detail}
    kind = "bookmark" if step.detail.get("event") == "BOOKMARK" else step.kind
    english, chinese = SENTENCES[kind]
    return Words(english.format(**fields), chinese.format(**fields))


SENTENCES = {
    "create": Words(
        "**{actor} creates {target}.** It is version {version}.",
        "**{actor} 创建 {target}。**它是版本 {version}。",
    ),
    "read": Words(
        "**{actor} reads {target}** and keeps a copy of version {version}.",
        "**{actor} 读取 {target}，**留下版本 {version} 的副本。",
    ),
    "update": Words(
        "**{actor} writes {target}:** version {sent} was still the latest.",
        "**{actor} 写回 {target}：**版本 {sent} 仍是最新的。",
    ),
    "conflict": Words(
        "**Conflict:** version {sent}, which {actor} read, is no longer the latest.",
        "**冲突：**{actor} 读到的版本 {sent} 已不是最新的。",
    ),
    "patch": Words(
        "**{actor} sends only the change,** without a version.",
        "**{actor} 只发送要改的字段，**不带版本。",
    ),
    "delete": Words("**{actor} deletes {target}.**", "**{actor} 删除 {target}。**"),
    "list": Words(
        "**{actor} lists everything,** as of version {version}.",
        "**{actor} 列出全部对象，**截至版本 {version}。",
    ),
    "watch": Words(
        "**{actor} watches** every change after version {version}.",
        "**{actor} 监视**版本 {version} 之后的每个变更。",
    ),
    "told": Words(
        "**{actor} is notified** of version {version}.", "**{actor} 收到通知：**版本 {version}。"
    ),
    "bookmark": Words(
        "**A bookmark for {actor}:** nothing new up to version {version}.",
        "**给 {actor} 的书签：**到版本 {version} 为止没有新的变更。",
    ),
    "expired": Words(
        "**Too late:** the changes after version {version} were compacted.",
        "**太晚了：**版本 {version} 之后的变更已被压缩。",
    ),
    "away": Words(
        "**{actor} goes offline** after seeing version {version}.",
        "**{actor} 断开了，**看到版本 {version} 为止。",
    ),
    "compact": Words(
        "**The server compacts** all versions before {version}.",
        "**服务器压缩掉** {version} 之前的所有版本。",
    ),
    "not_found": Words("**{target} does not exist.**", "**没有 {target}。**"),
    "refused": Words(
        "**The server rejects** {actor}'s request.", "**服务器拒绝了** {actor} 的请求。"
    ),
}
"""Kind of step → its sentence."""
