"""One instant of Borg's architecture: replicas, link shards, borglets, the scheduler, and the
messages between them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import CellFrame, ReplicaFrame, ShardFrame
from k8sedu.borg.views.cell_board import ROLES, replica_details
from k8sedu.borg.views.layout import (
    DESK_H,
    DESK_W,
    DESK_X,
    DESK_Y,
    HEIGHT,
    LEFT,
    MACHINE_H,
    MACHINE_Y,
    REPLICA_R,
    SHARD_H,
    SHARD_W,
    SHARD_Y,
    Layout,
)
from k8sedu.borg.views.messages import Flying, explain_message
from k8sedu.borg.views.words import scorer_words
from k8sedu.language import Words, plural, say
from k8sedu.raft.views.words import term_role
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import text_width

LETTERS = 14.0
ROW = 21
ROWS = 4
TOP_LINE = 11.0
PARTS = Parts(
    {
        "replicas": "replica|row/replicas",
        "logs": "replica/[^/]+/(log|disk|snapshot)",
        "scheduler": "desk",
        "shards": "shard|row/shards",
        "machines": "machine|row/(machines|hidden)",
        "tasks": "task|machine/[^/]+/more",
        "messages": "message",
        "shards replicas": "stem",
        "shards machines": "link",
        "messages machines": "message/poll",
        "messages shards": "message/difference",
    },
    needs={"logs": "replicas", "tasks": "machines", "messages": "replicas"},
    things={"(?:replica|machine)/([^/]+)/name": "(replica|machine)/{}|task/.+@{}"},
)


def architecture_scene(
    frame: CellFrame, layout: Layout, flying: Sequence[Flying] = (), *, caption: str | Words = ""
) -> Scene:
    """Return the scene for one instant.

    Args:
        frame: a frame of a Borg run.
        layout: the positions in this cell.
        flying: the messages in transit.
        caption: the caption of the step.
    """
    shapes = (*still_shapes(frame, layout), *_messages(flying), *_explain_messages(flying, layout))
    return Scene(shapes=shapes, caption=caption, width=layout.width, height=HEIGHT, card_width=0)


def still_shapes(frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield all shapes except messages."""
    yield from _rows(layout)
    yield from _desk(frame)
    for name in layout.replicas:
        yield from _links(name, frame, layout)
    for name, replica in frame.more.replicas.items():
        yield from _replica(name, replica, frame.more.ready, layout)
        yield from _shard(name, frame.more.shards[name], replica, layout)
    for name in layout.machines:
        yield from _machine(name, frame, layout)


def _rows(layout: Layout) -> Iterator[Shape]:
    """Yield the labels of the rows on the left."""
    titles = {
        "replicas": (
            Words("Borgmaster: five replicas, one log", "Borgmaster：五个副本，一份日志"),
            TOP_LINE,
        ),
        "shards": (Words("link shards", "链接分片"), SHARD_Y),
        "machines": (Words("machines, each with a borglet", "机器，各有一个 Borglet"), HEIGHT - 11),
    }
    for name, (text, y) in titles.items():
        x = LEFT if name == "replicas" else 12.0
        yield bold_text(f"row/{name}", x, y, text, size=LETTERS, halo="paper", layer=3)
    if layout.hidden > 0:
        more = Words(
            f"{plural(layout.hidden, 'more machine')} not shown",
            f"另有 {layout.hidden} 台机器未画出",
        )
        yield muted_right(
            "row/hidden", layout.width - 12, HEIGHT - 11, more, size=LETTERS, halo="paper", layer=3
        )


def _desk(frame: CellFrame) -> Iterator[Shape]:
    """Yield the scheduler with its copy, on a separate machine."""
    desk = frame.more.scheduler
    behind = frame.more.scheduler.behind
    rows = (
        Words(f"pending: {len(frame.queue)}", f"等待：{len(frame.queue)}"),
        say("scored by {scorer}", "打分：{scorer}", scorer=scorer_words(desk.scorer)),
        (
            Words(f"copy is {behind} behind", f"缓存落后 {behind} 条")
            if behind
            else Words("copy is up to date", "缓存是最新的")
        ),
    )
    box = Rect(
        "desk",
        DESK_X,
        DESK_Y,
        DESK_W,
        DESK_H,
        r=8,
        fill="card",
        stroke="purple" if desk.works else "grey",
        dashed=not desk.works,
        label=Words("scheduler", "调度器"),
        details=(
            (Words("scored by", "打分方式"), scorer_words(desk.scorer)),
            (Words("behind by", "落后"), str(behind)),
        ),
    )
    yield from named_box(
        box,
        TextRow("name", Words("scheduler", "调度器"), 17, left=12, weight=600),
        *(
            TextRow(str(number), text, 38 + ROW * number, left=12)
            for number, text in enumerate(rows)
        ),
        size=LETTERS,
    )
    if not desk.works:
        x = DESK_X + DESK_W - 18
        y = DESK_Y + 17
        yield Icon("desk/cross", x, y, "cross", size=16, fill="vermillion", layer=1)


def _links(name: str, frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield the lines from a replica to its link shard, and from the shard to its borglets."""
    place = layout.replica(name)
    more = frame.more
    up = more.replicas[name].role != "down"
    yield Line(
        f"stem/{name}",
        place.x,
        place.y + REPLICA_R,
        place.x,
        SHARD_Y - SHARD_H / 2,
        stroke="line",
        dashed=not up,
    )
    for machine in more.shards[name]["parts"] if up else ():
        if machine in layout.machines:
            target = layout.machine(machine)
            answers = more.borglets[machine].answers
            yield Line(
                f"link/{machine}",
                place.x,
                SHARD_Y + SHARD_H / 2,
                target.x,
                target.y,
                stroke="line" if answers else "vermillion",
                dashed=not answers,
            )


def _replica(name: str, replica: ReplicaFrame, ready: str, layout: Layout) -> Iterator[Shape]:
    place = layout.replica(name)
    works = name == ready
    role = term_role(replica.term)
    down = replica.role == "down"
    yield Circle(
        f"replica/{name}",
        *place,
        REPLICA_R,
        fill=role if works else "card" if down else "paper",
        stroke="grey" if down else role,
        width=3.5 if replica.role == "candidate" else 2,
        dashed=replica.role == "candidate" or replica.is_rebuilding,
        layer=2,
        label=Words(
            f"replica {name}, {ROLES[replica.role].en}", f"副本 {name}，{ROLES[replica.role].zh}"
        ),
        details=replica_details(replica),
    )
    ink = f"on:{role}" if works else "muted" if down else "ink"
    yield Label(
        f"replica/{name}/name",
        place.x,
        place.y + (4 if works else 0),
        name,
        weight=600,
        size=15,
        fill=ink,
        layer=3,
    )
    if works:
        yield Icon(
            f"replica/{name}/crown", place.x, place.y - 15, "crown", size=14, fill=ink, layer=3
        )
    if down:
        yield Icon(
            f"replica/{name}/cross", place.x, place.y, "cross", size=30, fill="vermillion", layer=4
        )
    log = Words(f"log {replica.log}", f"日志 {replica.log}")
    text = Words("reading the state", "正在读取状态") if replica.is_rebuilding else log
    beside = place.x + REPLICA_R
    yield Icon(
        f"replica/{name}/disk", beside + 11, place.y - 12, "disk", size=13, fill="muted", layer=2
    )
    yield body_text(
        f"replica/{name}/snapshot",
        beside + 20,
        place.y - 12,
        str(replica.snapshot),
        size=LETTERS,
        layer=2,
    )
    yield Label(
        f"replica/{name}/log",
        place.x,
        place.y + REPLICA_R + 13,
        text,
        size=LETTERS,
        halo="paper",
        layer=3,
    )


def _shard(name: str, shard: ShardFrame, replica: ReplicaFrame, layout: Layout) -> Iterator[Shape]:
    place = layout.shard(name)
    up = replica.role != "down"
    read = shard.get("lines", 0)
    passed = shard.get("passed_lines", 0)
    number = len(shard["parts"])
    box = Rect(
        f"shard/{name}",
        place.x - SHARD_W / 2,
        place.y - SHARD_H / 2,
        SHARD_W,
        SHARD_H,
        r=6,
        fill="card",
        stroke="muted" if up else "grey",
        dashed=not up,
        opacity=1.0 if up else 0.5,
        layer=2,
        label=Words(f"link shard of {name}", f"{name} 的链接分片"),
        details=(
            (Words("borglets", "Borglet 数"), str(number)),
            (Words("lines read", "读入行数"), str(read)),
            (Words("lines forwarded", "转发行数"), str(passed)),
        ),
    )
    count = Words(plural(number, "borglet"), f"{number} 个 Borglet")
    flow = Words(f"{read} in → {passed} out", f"读 {read} → 转 {passed}")
    yield from named_box(
        box,
        TextRow("count", count, SHARD_H / 2 - 8),
        TextRow("flow", flow, SHARD_H / 2 + 9, fill="muted"),
        size=LETTERS,
    )


def _machine(name: str, frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield a machine with its running tasks as small boxes and the number of missed polls."""
    machine = frame.machines[name]
    borglet = frame.more.borglets[name]
    own = f"machine/{name}"
    x = layout.machine_x(name)
    w = layout.machine_w
    shown = borglet.tasks[: ROWS if len(borglet.tasks) <= ROWS else ROWS - 1]
    hidden = len(borglet.tasks) - len(shown)
    rows = [TextRow("name", layout.labels[name], 16, left=10, weight=600, label=name)]
    if borglet.missed:
        text = Words(f"missed {borglet.missed}", f"错过 {borglet.missed}")
        has_room = text_width(f"{layout.labels[name]} {text.en}", LETTERS) + 22 <= w
        rows.append(TextRow("missed", text, 16 if has_room else -10, right=8 if has_room else 0))
    if hidden > 0:
        more = Words(f"and {hidden} more", f"还有 {hidden} 个")
        rows.append(TextRow("more", more, MACHINE_H - 14, left=12, fill="muted"))
    box = Rect(
        own,
        x,
        MACHINE_Y,
        w,
        MACHINE_H,
        r=8,
        fill="card",
        stroke="line" if machine.up else "vermillion",
        dashed=not borglet.answers,
        layer=1,
        label=Words(f"machine {name}", f"机器 {name}"),
        details=(
            (Words("runs", "正在运行"), ", ".join(borglet.tasks) or "-"),
            (Words("recorded", "账面"), ", ".join(machine.tasks) or "-"),
        ),
    )
    yield from named_box(box, *rows, size=LETTERS)
    for number, task in enumerate(shown):
        place = (x + 6, MACHINE_Y + 30 + 22 * number, w - 12, 18)
        is_new = task not in machine.tasks
        fill, stroke = ("paper", "vermillion") if is_new else ("tint:blue", "blue")
        yield from named_box(
            Rect(
                f"task/{task}@{name}",
                *place,
                r=3,
                fill=fill,
                stroke=stroke,
                dashed=is_new,
                label=task,
                width=1,
                layer=2,
            ),
            TextRow("name", layout.task_labels[task], left=6),
            size=LETTERS,
        )
    if not borglet.answers and not borglet.tasks:
        at = x + w / 2, MACHINE_Y + MACHINE_H / 2 + 8
        yield Icon(f"{own}/cross", *at, "cross", size=30, fill="muted", layer=3)


def _explain_messages(flying: Sequence[Flying], layout: Layout) -> Iterator[Shape]:
    """Say what the sign on the messages means. Those of one picture are all of one kind."""
    for message in flying[:1]:
        own = f"message/{message.id.partition('/')[0]}/meaning"
        yield muted_right(own, layout.width - 4, TOP_LINE, explain_message(message), size=LETTERS)


def _messages(flying: Sequence[Flying]) -> Iterator[Shape]:
    for message in flying:
        fill, stroke = ("paper", message.role) if message.hollow else (message.role, message.role)
        text = "" if message.gone else message.text
        text_fill = "ink" if message.hollow else f"on:{message.role}"
        yield Token(
            f"message/{message.id}",
            message.x,
            message.y,
            text=text,
            r=12,
            fill=fill,
            stroke=stroke,
            text_fill=text_fill,
            opacity=0.35 if message.gone else 1.0,
            tail=0,
            layer=6,
        )
        if message.gone:
            yield Icon(
                f"message/{message.id}/lost",
                message.x,
                message.y,
                "cross",
                size=20,
                fill="vermillion",
                layer=7,
            )
