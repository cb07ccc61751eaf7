"""One instant of Borg's architecture: replicas, link shards, borglets, the scheduler, and the
messages between them.
"""

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import CellFrame, ReplicaFrame, ShardFrame, is_own_scorer
from k8sedu.borg.views.cell_board import ROLES, replica_details
from k8sedu.borg.views.cell_description import describe_cell, describe_scorer, list_scheduler_lines
from k8sedu.borg.views.layout import (
    LEFT,
    MACHINE_H,
    REPLICA_R,
    SCHEDULER_H,
    SCHEDULER_W,
    SCHEDULER_X,
    SCHEDULER_Y,
    SHARD_H,
    Layout,
    Place,
)
from k8sedu.borg.views.messages import MessageInTransit, explain_message
from k8sedu.borg.views.words import scorer_words
from k8sedu.language import Words, plural
from k8sedu.raft.views.words import term_role
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import text_width

FONT_SIZE = 14.0
ROW_HEIGHT = 21
MAX_TASK_ROWS = 4
TOP_LINE = 11.0
_MARGIN = 12
"""The distance of a text from the edge of the picture, or of its box."""
_SCHEDULER_TITLE_Y = 17
_SCHEDULER_FIRST_ROW_Y = 38
_MACHINE_TITLE_Y = 16
_FIRST_TASK_Y = 30
"""These four distances are measured from the top of the box."""
_TASK_HEIGHT = 18
_TASK_SPACING = 22
_TASK_INSET = 6
PARTS = Parts(
    {
        "replicas": "replica|row/replicas",
        "logs": "replica/[^/]+/log",
        "snapshots": "replica/[^/]+/(disk|snapshot)",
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
    needs={
        "logs": "replicas",
        "snapshots": "replicas",
        "tasks": "machines",
        "messages": "replicas",
    },
    things={"(?:replica|machine)/([^/]+)/name": "(replica|machine)/{}|task/.+@{}"},
)


def architecture_scene(
    frame: CellFrame,
    layout: Layout,
    flying: Sequence[MessageInTransit] = (),
    *,
    caption: str | Words = "",
) -> Scene:
    """Return the scene for one instant.

    Args:
        frame: a frame of a Borg run.
        layout: the positions in this cell.
        flying: the messages in transit.
        caption: the caption of the step.
    """
    shapes = (
        *still_shapes(frame, layout),
        *_draw_messages(flying),
        *_explain_messages(flying, layout),
    )
    return Scene(
        shapes=shapes,
        caption=caption,
        width=layout.width,
        height=layout.height,
        card_width=0,
        description=tuple(describe_cell(frame, layout, flying)),
    )


def still_shapes(frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield all shapes except messages."""
    yield from _draw_row_labels(layout)
    yield from _draw_scheduler(frame)
    for name in layout.replicas:
        yield from _draw_links(name, frame, layout)
    for name, replica in frame.more.replicas.items():
        yield from _draw_replica(name, replica, frame.more.ready, layout)
        yield from _draw_shard(name, frame.more.shards[name], replica, layout)
    for name in layout.machines:
        yield from _draw_machine(name, frame, layout)


def _draw_row_labels(layout: Layout) -> Iterator[Shape]:
    """Yield the labels of the rows on the left. On a phone, they stand above their rows."""
    bottom_line = layout.height - TOP_LINE
    replicas_y = TOP_LINE
    shards_y = layout.shard_y
    machines_y = bottom_line
    if layout.is_phone:
        replicas_y = SCHEDULER_Y + SCHEDULER_H + 20
        shards_y -= SHARD_H / 2 + 10
        machines_y -= 20 if layout.hidden else 0
    titles = {
        "replicas": (
            Words("Borgmaster: five replicas, one log", "Borgmaster：五个副本，一份日志"),
            replicas_y,
        ),
        "shards": (Words("link shards", "链接分片"), shards_y),
        "machines": (
            Words("machines, each with a borglet", "机器，各有一个 Borglet"),
            machines_y,
        ),
    }
    for name, (text, y) in titles.items():
        x = LEFT if name == "replicas" and not layout.is_phone else float(_MARGIN)
        yield bold_text(f"row/{name}", x, y, text, size=FONT_SIZE, halo="paper", layer=3)
    if layout.hidden > 0:
        note = Words(
            f"{plural(layout.hidden, 'more machine')} not shown",
            f"另有 {layout.hidden} 台机器未画出",
        )
        right = layout.width - _MARGIN
        yield muted_right(
            "row/hidden", right, bottom_line, note, size=FONT_SIZE, halo="paper", layer=3
        )


def _draw_scheduler(frame: CellFrame) -> Iterator[Shape]:
    """Yield the scheduler with its copy, on a separate machine."""
    scheduler = frame.more.scheduler
    title = Words("scheduler", "调度器")
    details = (
        (Words("scored by", "打分方式"), scorer_words(scheduler.scorer)),
        (Words("behind by", "落后"), str(scheduler.behind)),
    )
    box = Rect(
        "desk",
        SCHEDULER_X,
        SCHEDULER_Y,
        SCHEDULER_W,
        SCHEDULER_H,
        r=8,
        fill="card",
        stroke="purple" if scheduler.works else "grey",
        dashed=not scheduler.works,
        label=title,
        details=details,
    )
    rows = [TextRow("name", title, _SCHEDULER_TITLE_Y, left=_MARGIN, weight=600)]
    for number, text in enumerate(list_scheduler_lines(frame, name_scorer=_fit_scorer)):
        rows.append(
            TextRow(str(number), text, _SCHEDULER_FIRST_ROW_Y + ROW_HEIGHT * number, left=_MARGIN)
        )
    yield from named_box(box, *rows, size=FONT_SIZE)
    if not scheduler.works:
        cross_x = SCHEDULER_X + SCHEDULER_W - 18
        cross_y = SCHEDULER_Y + _SCHEDULER_TITLE_Y
        yield Icon("desk/cross", cross_x, cross_y, "cross", size=16, fill="vermillion", layer=1)


def _fit_scorer(name: str) -> Words:
    """Return the scorer's line. A user's function may need all of the box for its name."""
    line = describe_scorer(name)
    if not is_own_scorer(name) or text_width(line.en, FONT_SIZE) < SCHEDULER_W - _MARGIN:
        return line
    label = label_name(name, SCHEDULER_W - 2 * _MARGIN)
    return Words(label, label)


def _draw_links(name: str, frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield the lines from a replica to its link shard, and from the shard to its borglets."""
    center = layout.replica(name)
    parts = frame.more
    is_up = parts.replicas[name].role != "down"
    yield Line(
        f"stem/{name}",
        center.x,
        center.y + REPLICA_R,
        center.x,
        layout.shard_y - SHARD_H / 2,
        stroke="line",
        dashed=not is_up,
    )
    if not is_up:
        return
    for machine in parts.shards[name]["parts"]:
        if machine in layout.machines:
            target = layout.machine(machine)
            answers = parts.borglets[machine].answers
            yield Line(
                f"link/{machine}",
                center.x,
                layout.shard_y + SHARD_H / 2,
                target.x,
                target.y,
                stroke="line" if answers else "vermillion",
                dashed=not answers,
            )


def _draw_replica(name: str, replica: ReplicaFrame, master: str, layout: Layout) -> Iterator[Shape]:
    center = layout.replica(name)
    is_master = name == master
    color = term_role(replica.term)
    is_down = replica.role == "down"
    if is_master:
        fill = color
        ink = f"on:{color}"
    elif is_down:
        fill = "card"
        ink = "muted"
    else:
        fill = "paper"
        ink = "ink"
    yield _draw_replica_circle(name, replica, center, fill)
    name_y = center.y + 4 if is_master else center.y  # leaves room for the crown
    yield Label(
        f"replica/{name}/name", center.x, name_y, name, weight=600, size=15, fill=ink, layer=3
    )
    if is_master:
        crown_y = center.y - 15
        yield Icon(f"replica/{name}/crown", center.x, crown_y, "crown", size=14, fill=ink, layer=3)
    if is_down:
        yield Icon(f"replica/{name}/cross", *center, "cross", size=30, fill="vermillion", layer=4)
    yield from _draw_storage(name, replica, layout)


def _draw_replica_circle(name: str, replica: ReplicaFrame, center: Place, fill: str) -> Circle:
    is_candidate = replica.role == "candidate"
    stroke = "grey" if replica.role == "down" else term_role(replica.term)
    role = ROLES[replica.role]
    label = Words(f"replica {name}, {role.en}", f"副本 {name}，{role.zh}")
    return Circle(
        f"replica/{name}",
        *center,
        REPLICA_R,
        fill=fill,
        stroke=stroke,
        width=3.5 if is_candidate else 2,
        dashed=is_candidate or replica.is_rebuilding,
        layer=2,
        label=label,
        details=replica_details(replica),
    )


def _draw_storage(name: str, replica: ReplicaFrame, layout: Layout) -> Iterator[Shape]:
    """Yield the index of a replica's snapshot beside its circle, and that of its log below."""
    center = layout.replica(name)
    disk_x = center.x + REPLICA_R + 11
    disk_y = center.y - 12
    rebuilding = Words("reading the state", "正在读取状态")
    if layout.is_phone:  # the circles leave no room between them
        disk_x = center.x + 4
        disk_y = center.y - REPLICA_R - 10
        rebuilding = Words("reading", "读取中")
    snapshot_x = disk_x + 9
    yield Icon(f"replica/{name}/disk", disk_x, disk_y, "disk", size=13, fill="muted", layer=2)
    snapshot = str(replica.snapshot)
    yield body_text(
        f"replica/{name}/snapshot", snapshot_x, disk_y, snapshot, size=FONT_SIZE, layer=2
    )
    log = Words(f"log {replica.log}", f"日志 {replica.log}")
    text = rebuilding if replica.is_rebuilding else log
    log_y = center.y + REPLICA_R + 13
    yield Label(f"replica/{name}/log", center.x, log_y, text, size=FONT_SIZE, halo="paper", layer=3)


def _draw_shard(
    name: str, shard: ShardFrame, replica: ReplicaFrame, layout: Layout
) -> Iterator[Shape]:
    center = layout.shard(name)
    is_up = replica.role != "down"
    lines_read = shard.get("lines", 0)
    lines_forwarded = shard.get("passed_lines", 0)
    borglet_count = len(shard["parts"])
    left = center.x - layout.shard_w / 2
    top = center.y - SHARD_H / 2
    label = Words(f"link shard of {name}", f"{name} 的链接分片")
    details = (
        (Words("borglets", "Borglet 数"), str(borglet_count)),
        (Words("lines read", "读入行数"), str(lines_read)),
        (Words("lines forwarded", "转发行数"), str(lines_forwarded)),
    )
    box = Rect(
        f"shard/{name}",
        left,
        top,
        layout.shard_w,
        SHARD_H,
        r=6,
        fill="card",
        stroke="muted" if is_up else "grey",
        dashed=not is_up,
        opacity=1.0 if is_up else 0.5,
        layer=2,
        label=label,
        details=details,
    )
    count = Words(plural(borglet_count, "borglet"), f"{borglet_count} 个 Borglet")
    flow = Words(
        f"{lines_read} in → {lines_forwarded} out", f"读 {lines_read} → 转 {lines_forwarded}"
    )
    if layout.is_phone:
        count = Words(f"{lines_read} in", f"读 {lines_read}")
        flow = Words(f"{lines_forwarded} out", f"转 {lines_forwarded}")
    yield from named_box(
        box,
        TextRow("count", count, SHARD_H / 2 - 8),
        TextRow("flow", flow, SHARD_H / 2 + 9, fill="muted"),
        size=FONT_SIZE,
    )


def _draw_machine(name: str, frame: CellFrame, layout: Layout) -> Iterator[Shape]:
    """Yield a machine with its running tasks as small boxes and the number of missed polls."""
    machine = frame.machines[name]
    borglet = frame.more.borglets[name]
    shape_id = f"machine/{name}"
    x = layout.machine_x(name)
    width = layout.machine_w
    visible_tasks = borglet.tasks
    if len(visible_tasks) > MAX_TASK_ROWS:
        visible_tasks = visible_tasks[: MAX_TASK_ROWS - 1]  # the last row counts the others
    hidden_count = len(borglet.tasks) - len(visible_tasks)
    details = (
        (Words("runs", "正在运行"), ", ".join(borglet.tasks) or "-"),
        (Words("recorded", "账面"), ", ".join(machine.tasks) or "-"),
    )
    box = Rect(
        shape_id,
        x,
        layout.machine(name).y,
        width,
        MACHINE_H,
        r=8,
        fill="card",
        stroke="line" if machine.up else "vermillion",
        dashed=not borglet.answers,
        layer=1,
        label=Words(f"machine {name}", f"机器 {name}"),
        details=details,
    )
    rows = _label_machine(name, layout, missed_polls=borglet.missed, hidden_tasks=hidden_count)
    yield from named_box(box, *rows, size=FONT_SIZE)
    for row, task in enumerate(visible_tasks):
        yield from _draw_task(task, name, row, layout, is_recorded=task in machine.tasks)
    if not borglet.answers and not borglet.tasks:
        cross_x = x + width / 2
        cross_y = layout.machine(name).y + MACHINE_H / 2 + 8
        yield Icon(f"{shape_id}/cross", cross_x, cross_y, "cross", size=30, fill="muted", layer=3)


def _label_machine(
    name: str, layout: Layout, *, missed_polls: int, hidden_tasks: int
) -> Iterator[TextRow]:
    title = layout.labels[name]
    yield TextRow("name", title, _MACHINE_TITLE_Y, left=10, weight=600, label=name)
    if missed_polls:
        text = Words(f"missed {missed_polls}", f"错过 {missed_polls}")
        padded_width = text_width(f"{title} {text.en}", FONT_SIZE) + 22
        if padded_width <= layout.machine_w:
            yield TextRow("missed", text, _MACHINE_TITLE_Y, right=8)
        else:
            yield TextRow("missed", text, -10, right=0)  # above the box
    if hidden_tasks > 0:
        text = Words(f"and {hidden_tasks} more", f"还有 {hidden_tasks} 个")
        yield TextRow("more", text, MACHINE_H - 14, left=_MARGIN, fill="muted")


def _draw_task(
    task: str, machine: str, row: int, layout: Layout, *, is_recorded: bool
) -> Iterator[Shape]:
    """Yield a running task. It is dashed unless the master has recorded it on this machine."""
    left = layout.machine_x(machine) + _TASK_INSET
    top = layout.machine(machine).y + _FIRST_TASK_Y + _TASK_SPACING * row
    width = layout.machine_w - 2 * _TASK_INSET
    box = Rect(
        f"task/{task}@{machine}",
        left,
        top,
        width,
        _TASK_HEIGHT,
        r=3,
        fill="tint:blue" if is_recorded else "paper",
        stroke="blue" if is_recorded else "vermillion",
        dashed=not is_recorded,
        label=task,
        width=1,
        layer=2,
    )
    yield from named_box(box, TextRow("name", layout.task_labels[task], left=6), size=FONT_SIZE)


def _explain_messages(messages: Sequence[MessageInTransit], layout: Layout) -> Iterator[Shape]:
    """Explain the symbol on the messages. All messages of one picture are of the same kind."""
    if not messages:
        return
    message = messages[0]
    kind = message.id.partition("/")[0]
    meaning = explain_message(message)
    yield muted_right(
        f"message/{kind}/meaning", layout.width - 4, TOP_LINE, meaning, size=FONT_SIZE
    )


def _draw_messages(messages: Sequence[MessageInTransit]) -> Iterator[Shape]:
    for message in messages:
        fill = "paper" if message.hollow else message.role
        text = "" if message.gone else message.text
        text_fill = "ink" if message.hollow else f"on:{message.role}"
        yield Token(
            f"message/{message.id}",
            message.x,
            message.y,
            text=text,
            r=12,
            fill=fill,
            stroke=message.role,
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
