"""Shows a story about the API server as a film: the clients with their copies of objects, the
server with the current objects, and a strip of revisions.

An outdated copy has a dashed border and a label, so you can see that a conflict will follow. The
arrow shows the client, its request and the response.

Left out: the internals of etcd; see the lessons on etcd.
"""

from collections.abc import Iterator
from typing import Literal

from k8sedu.errors import K8sEduError
from k8sedu.kube.views.story_lecture import story_lecture
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame, Jump, Legend
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.signatures import whole_animation
from k8sedu.trace import Frozen, Step, Trace

__all__ = ["caption", "scene"]

WIDTH = 904.0
HEIGHT = 400.0
LEFT = 12.0
CLIENT_WIDTH = 316.0
CLIENT_HEIGHT = 102.0
CLIENT_GAP = 10.0
SERVER = Box(546, 12, 346, 326)
ROW = 34.0
"""The vertical distance between two objects in the server."""
ROWS = 7
"""The maximum number of objects that the server shows."""
CLIENTS = 3
"""The maximum number of clients in the picture."""
_MAX_COPIES = 2
CELLS = 14
"""The maximum number of revisions in the strip."""
CELL = 26.0
"""The height of a revision in the strip."""
_CELL_WIDTH = 44.0
_CELL_GAP = 8.0
_STRIP_LABEL_WIDTH = 84
_BADGE_WIDTH = 40
_BADGE_MARGIN = 6
STRIP_Y = 360.0
STEP_US = 1_000_000


class ApiStoryError(K8sEduError, ValueError):
    """The trace does not come from an API server story."""


@whole_animation
def film(
    trace: Trace, *, language: str | None = None, theme: Literal["auto", "light", "dark"] = "auto"
) -> Document:
    """Return a story as a film.

    Raises:
        ApiStoryError: the trace comes from a different system.
    """
    if trace.system != "kube.apiserver" or not len(trace):
        raise ApiStoryError(
            f"got a trace of {trace.system!r} with {plural(len(trace), 'step')}, expected a trace"
            " from kube.apiserver.tell"
        )
    frames = tuple(
        Frame(step.time_us, step.kind, step.actor, scene(step, trace.parameters.first))
        for step in trace
    )
    conflicts = tuple(step.index for step in trace if step.kind in {"conflict", "expired"})
    jumps = (Jump(Words("refusal", "拒绝"), conflicts),) if conflicts else ()
    title = Words("The API server: one truth, many copies", "API 服务器：一份真相，多份副本")
    return Document(
        title=title,
        frames=frames,
        jumps=jumps,
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        lecture=story_lecture(trace, title),
    )


LEGEND = (
    Legend(Words("a current copy", "与服务器一致的副本"), letter="7", role="green"),
    Legend(
        Words("an outdated copy", "已经过时的副本"),
        letter="5",
        role="orange",
        hollow=True,
    ),
    Legend(Words("a compacted revision", "已被压缩、不再可读的修订版本"), letter="", role="grey"),
)


def scene(step: Step, first: int) -> Scene:
    """Return the picture of one step."""
    frame = step.frame
    if frame is None:
        raise ApiStoryError("got a step without a frame, expected a trace from kube.apiserver.tell")
    names = list(frame.clients)[:CLIENTS]
    shapes = [*_draw_server(frame), *_draw_revisions(frame, first)]
    for index, name in enumerate(names):
        shapes += _draw_client(name, frame.clients[name], frame, _client_top(index))
    if step.actor in names:
        shapes += _draw_request(step, _client_top(names.index(step.actor)))
    return Scene(
        shapes=tuple(shapes), caption=caption(step), width=WIDTH, height=HEIGHT, card_width=0
    )


def _client_top(index: int) -> float:
    return 12.0 + index * (CLIENT_HEIGHT + CLIENT_GAP)


def _draw_server(frame: Frozen) -> Iterator[Shape]:
    revision = Words(f"revision {frame.revision}", f"修订版本 {frame.revision}")
    yield from named_box(
        Rect("server", *SERVER, r=8, fill="card", stroke="ink", width=2),
        TextRow("name", "API server", 22, left=16, weight=600, size=16),
        TextRow("revision", revision, 22, right=16, fill="muted", size=14),
    )
    for index, (name, stored) in enumerate(list(frame.objects.items())[:ROWS]):
        row = Box(SERVER.x + 14, 56 + index * ROW, SERVER.w - 28, ROW - 6)
        yield from _draw_object(f"server/{name}", stored, row, is_outdated=False)


def _draw_object(shape_id: str, state: Frozen, box: Box, *, is_outdated: bool) -> Iterator[Shape]:
    """Draw an object: its name, its data, and its version as a badge; dashed if it is outdated."""
    role, stroke = ("orange", "orange") if is_outdated else ("green", "line")
    text = "  ".join(f"{key}={value}" for key, value in state.data.items())
    name = shape_id.rpartition("/")[2]
    text = fit(f"{name}   {text}", box.w - 70, 14)
    yield from named_box(
        Rect(shape_id, *box, r=5, fill="paper", stroke=stroke, dashed=is_outdated, layer=1),
        TextRow("text", text, left=10, size=14),
    )
    fill, ink = ("paper", "ink") if is_outdated else (role, f"on:{role}")
    badge_x = box.x + box.w - _BADGE_MARGIN - _BADGE_WIDTH
    badge_box = badge_x, box.y + 4, _BADGE_WIDTH, box.h - 8
    yield Rect(
        f"{shape_id}/badge", *badge_box, r=10, fill=fill, stroke=role, dashed=is_outdated, layer=2
    )
    x = badge_x + _BADGE_WIDTH // 2
    yield Label(f"{shape_id}/version", x, box.level, state.version, weight=600, fill=ink, layer=3)


def _draw_client(name: str, client: Frozen, frame: Frozen, top: float) -> Iterator[Shape]:
    shape_id = f"client/{name}"
    card = Rect(shape_id, LEFT, top, CLIENT_WIDTH, CLIENT_HEIGHT, r=8, fill="card", stroke="line")
    yield from named_box(
        card,
        TextRow("name", name, 18, left=12, weight=600, size=15),
        TextRow("says", _describe_connection(client), 18, right=12, fill="muted", size=12.5),
    )
    for index, (key, copy) in enumerate(list(client.copies.items())[:_MAX_COPIES]):
        stored = frame.objects.get(key)
        is_outdated = stored is None or stored.version != copy.version
        row = Box(LEFT + 8, top + 32 + index * (ROW - 4), CLIENT_WIDTH - 16, ROW - 6)
        yield from _draw_object(f"{shape_id}/{key}", copy, row, is_outdated=is_outdated)


def _describe_connection(client: Frozen) -> Words:
    """Return the text about a client's connection: whether it is connected, and the last version
    that it has seen.
    """
    if client.is_connected:
        return Words(f"watches, has seen {client.version}", f"监视中，已看到 {client.version}")
    if client.is_watching:
        return Words(f"offline, saw {client.version}", f"断开，看到 {client.version} 为止")
    return (
        Words("remembers", "记得的副本")
        if client.copies
        else Words("remembers nothing", "没有副本")
    )


def _draw_request(step: Step, top: float) -> Iterator[Shape]:
    """Draw the request and the response between client and server; for an event of a watch, the
    arrow starts at the server.
    """
    y = top + CLIENT_HEIGHT / 2
    left = LEFT + CLIENT_WIDTH + 6
    right = SERVER.x - 6
    middle = (left + right) / 2
    detail = step.detail
    code = detail.get("code", 0)
    role = "vermillion" if code >= 400 else "blue"
    if step.kind in {"told", "expired"}:
        yield Line(
            f"request/{step.actor}", right, y, left, y, stroke=role, width=2.5, arrow=True, layer=4
        )
        yield Label(
            "request/asks",
            middle,
            y - 16,
            detail.get("event", "ERROR"),
            size=14,
            weight=600,
            fill="ink",
            layer=5,
        )
    elif step.kind == "away":
        yield Line(
            f"request/{step.actor}", left, y, right, y, stroke="grey", width=2, dashed=True, layer=4
        )
        return
    else:
        yield Line(
            f"request/{step.actor}", left, y, right, y, stroke=role, width=2.5, arrow=True, layer=4
        )
        yield Label(
            "request/asks",
            middle,
            y - 16,
            fit(_describe_request(step), right - left - 8, 14),
            size=14,
            weight=600,
            layer=5,
        )
    if code:
        response = f"{code} {detail.get('reason', '')}".strip()
        yield Label(
            "request/answer",
            middle,
            y + 17,
            response,
            size=14,
            weight=600,
            fill="ink" if code >= 400 else "muted",
            layer=5,
        )


def _describe_request(step: Step) -> str:
    methods = {
        "create": "POST",
        "update": "PUT",
        "read": "GET",
        "list": "LIST",
        "patch": "PATCH",
        "delete": "DELETE",
        "watch": "WATCH",
    }
    detail = step.detail
    method = methods.get(detail.get("verb", step.kind), step.kind.upper())
    version = detail.get("sent") or (detail.get("version") if step.kind == "watch" else "")
    return " ".join(
        filter(None, (method, detail.get("target", ""), f"@{version}" if version else ""))
    )


def _draw_revisions(frame: Frozen, first_revision: int) -> Iterator[Shape]:
    """Draw the revisions of this story, the newest on the right; compacted ones are empty and
    dashed.
    """
    y = STRIP_Y + CELL / 2
    name = Words("revisions", "修订版本")
    yield muted_text("strip/name", LEFT, y, name)
    entries = [entry for entry in frame.history if entry.revision > first_revision][-CELLS:]
    for index, entry in enumerate(entries):
        x = LEFT + _STRIP_LABEL_WIDTH + index * (_CELL_WIDTH + _CELL_GAP)
        is_compacted = entry.revision < frame.compacted
        role = {"ADDED": "green", "MODIFIED": "blue", "DELETED": "vermillion"}[entry.event]
        fill, stroke, ink = (
            ("paper", "grey", "muted") if is_compacted else (role, role, f"on:{role}")
        )
        cell = x, STRIP_Y, _CELL_WIDTH, CELL
        yield from named_box(
            Rect(
                f"revision/{entry.revision}",
                *cell,
                r=4,
                fill=fill,
                stroke=stroke,
                dashed=is_compacted,
            ),
            TextRow("text", f"{entry.revision}{SIGNS[entry.event]}", weight=600, fill=ink),
        )


SIGNS = {"ADDED": "+", "MODIFIED": "~", "DELETED": "−"}
"""Signs for each type of change, so that color is not the only distinction."""


def caption(step: Step) -> Words:
    """Return the caption of a step.

    >>> caption(Step(0, 0, "read", "ann", Frozen(target="web", version="9", code=200), None)).en
    '**ann reads web** and keeps a copy of version 9.'
    """
    fields = {"actor": step.actor, "sent": "", "target": "", **step.detail}
    kind = "told_bookmark" if step.detail.get("event") == "BOOKMARK" else step.kind
    english, chinese = CAPTIONS[kind]
    return Words(english.format(**fields), chinese.format(**fields))


CAPTIONS = {
    "create": Words(
        "**{actor} creates {target}.** Its version is the etcd revision {version}.",
        "**{actor} 创建 {target}。** 它的版本就是 etcd 的修订版本：{version}。",
    ),
    "read": Words(
        "**{actor} reads {target}** and keeps a copy of version {version}.",
        "**{actor} 读取 {target}，** 记下版本 {version} 的副本。",
    ),
    "update": Words(
        "**{actor} writes {target} back,** with version {sent}, which it read before. That was"
        " still the latest version. The new one is {version}.",
        "**{actor} 写回 {target}，** 附上它读到的版本 {sent}。那仍是最新版本，于是有了版本"
        " {version}。",
    ),
    "conflict": Words(
        "**Conflict.** {actor} read version {sent}, but the object has changed since. Nothing is"
        " written: {actor} must read again and decide again.",
        "**冲突（conflict）。** {actor} 读到的是版本 {sent}，但对象此后已被修改。"
        "什么也没有写入：需要重新读取，重新决定。",
    ),
    "patch": Words(
        "**{actor} patches {target}:** it sends only the changed field, without a version. The new"
        " version is {version}.",
        "**{actor} 给 {target} 打补丁（patch）：** 只发送要修改的字段，不带版本。新版本是"
        " {version}。",
    ),
    "delete": Words(
        "**{actor} deletes {target}.** The deletion also gets a revision: {version}.",
        "**{actor} 删除 {target}。** 删除也产生一个修订版本：{version}。",
    ),
    "list": Words(
        "**{actor} lists everything** as of revision {version}: {count} in total. A watch can"
        " continue from there.",
        "**{actor} 列出全部对象：** 共 {count} 个，都是修订版本 {version} 那一刻的样子。"
        "监视（watch）可以从那里继续。",
    ),
    "watch": Words(
        "**{actor} watches from version {version}:** it receives every later change once and in"
        " order.",
        "**{actor} 从版本 {version} 开始监视（watch）：** 它会按顺序收到之后的每个变更，不重不漏。",
    ),
    "told": Words(
        "**{actor} receives an event:** {target} is {event}. It has now seen everything up to"
        " version {version}.",
        "**{actor} 收到通知：** {target}，{event}。到版本 {version} 为止，它都看到了。",
    ),
    "told_bookmark": Words(
        "**A bookmark for {actor}:** it has received every relevant change up to version"
        " {version}.",
        "**给 {actor} 的书签（bookmark）：** 到版本 {version} 为止，它已收到所有相关变更。",
    ),
    "expired": Words(
        "**Too old.** {actor} wants to continue from version {version}, but that history has been"
        " compacted. It must list again.",
        "**太旧了。** {actor} 想从版本 {version} 继续，但那段历史已被压缩。它只能重新列出全部对象。",
    ),
    "away": Words(
        "**{actor} loses its connection.** It has seen everything up to version {version}.",
        "**{actor} 断开了连接。** 它看到版本 {version} 为止。",
    ),
    "compact": Words(
        "**The server compacts** up to revision {version}: current objects stay, older versions can"
        " no longer be read.",
        "**服务器压缩历史，** 到修订版本 {version} 为止：当前对象保留，更早的修订版本不再可读。",
    ),
    "not_found": Words(
        "**{target} does not exist:** {actor} gets 404.", "**没有 {target}：** {actor} 得到 404。"
    ),
    "refused": Words(
        "**The server rejects the request of {actor}:** {message}.",
        "**服务器拒绝 {actor} 的请求：** {message}。",
    ),
}
"""Kind of step → the caption below the picture."""
