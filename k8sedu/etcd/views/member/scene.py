"""The inside of a member: API, Raft, store, watches and leases in memory; log, database and
snapshots on disk.

A line divides the picture: everything above it is lost in a crash. Arrows are numbered in the order
of a request; parts that are not involved stay pale.

Source: etcd 3.5, server/etcdserver/server.go, server/etcdserver/raft.go.
Left out: the trees in the store and the bytes in the WAL; see `two_trees` and `wal_bytes`.
"""

from __future__ import annotations

from collections.abc import Iterator
from types import MappingProxyType
from typing import NamedTuple, cast

from k8sedu.etcd.run_frames import ClusterFrame, MemberFrame
from k8sedu.etcd.views.member.routes import STAGES, Hops
from k8sedu.language import Words, as_bilingual, plural, say
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.views.words import ROLE_NAMES, term_role
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.numbered_steps import numbered_steps
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Detail, Icon, Label, Line, Path, Rect, Shape, Token
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen

WIDTH = 590.0
HEIGHT = 412.0
CARD_HEIGHT = 226.0
LETTERS = 13.0
"""The font size."""
DISK_Y = 316.0
"""The line between memory and disk."""
CELLS = 6
"""How many entries of Raft's log are drawn."""
CELL = 34.0
"""The width of an entry."""
CLIENT_X = 36
PEERS_X = 550
PEERS_CENTER_Y = 121
PEER_PITCH = 48
PEER_RADIUS = 19
MAX_SHORT_ARROW = 60
NUMBER_OFFSET = 16
"""The distance between a short arrow and its number."""


class Box(NamedTuple):
    """A part of the member and its place."""

    x: float
    y: float
    w: float
    h: float
    name: Words
    is_disk: bool = False


BOXES = {
    "api": Box(92, 0, 406, 44, Words("API", "API")),
    "raft": Box(92, 76, 238, 106, Words("Raft", "Raft")),
    "store": Box(150, 214, 150, 78, Words("store", "存储")),
    "hub": Box(336, 214, 76, 78, Words("watches", "watch")),
    "lessor": Box(424, 214, 74, 78, Words("lessor", "lessor")),
    "wal": Box(66, 340, 140, 72, Words("WAL", "WAL"), is_disk=True),
    "db": Box(218, 340, 140, 72, Words("database", "数据库"), is_disk=True),
    "snap": Box(370, 340, 128, 72, Words("snapshots", "快照"), is_disk=True),
}
"""The parts, by the names that hops use. "hub" holds the watches, and "lessor" the leases."""

CONNECTORS: dict[str, str] = {
    "client-api": "M62 22H92",
    "api-raft": "M200 44V76",
    "raft-peers": "M330 110H524",
    "raft-wal": "M116 182V340",
    "raft-store": "M230 182V214",
    "store-db": "M270 292V340",
    "store-snap": "M290 292V304H434V340",
    "store-hub": "M300 253H336",
    "api-hub": "M374 44V214",
    "api-lessor": "M461 44V214",
}
"""The lines between the parts, as SVG paths."""

HOPS: dict[str, tuple[float, float, float, float]] = {
    "client>api": (62, 18, 90, 18),
    "api>client": (92, 30, 64, 30),
    "api>raft": (200, 44, 200, 74),
    "raft>wal": (116, 182, 116, 338),
    "wal>raft": (116, 340, 116, 184),
    "raft>peers": (330, 110, 522, 110),
    "peers>raft": (524, 132, 332, 132),
    "raft>store": (230, 182, 230, 212),
    "store>hub": (300, 253, 334, 253),
    "hub>api": (374, 214, 374, 46),
    "api>hub": (374, 44, 374, 212),
    "api>lessor": (461, 44, 461, 212),
    "db>store": (270, 340, 270, 294),
    "store>snap": (434, 304, 434, 338),
    "raft>lessor": (330, 168, 430, 212),
    "lessor>raft": (430, 214, 332, 168),
}
"""A hop, written "from>to" → the x and y of its arrow's tail, and of its tip."""


def member_scene(
    frame: Frozen | ClusterFrame,
    name: str,
    hops: Hops = MappingProxyType({}),
    *,
    client: str = "",
    caption: str | Words = "",
    subtitle: str | Words = "",
) -> Scene:
    """Draw one member of a cluster's frame, and the path of a request through it.

    Args:
        frame: the frame of a step of `etcd.simulate`.
        name: the name of the member.
        hops: the path from `member_ways`, such as `{"client>api": 1, "api>raft": 2}`: hops in
            order, each with its stage of a write, or 0.
        client: the client that sends the request.
        caption: the text below.
        subtitle: shown beside the title.
    """
    frame = cast("ClusterFrame", frame)
    node = frame["nodes"][name]
    shapes = [*_draw_background(), *_draw_client(client, hops), *_draw_peers(frame, name)]
    for part in BOXES:
        shapes += _draw_part(part, node, hops)
    shapes += _draw_log(node)
    shapes += _draw_hops(hops)
    card = numbered_steps(
        "write",
        Words("The path of a write", "一次写入的路径"),
        STAGES,
        current=frozenset(hops.values()),
        row_height=25,
        size=LETTERS,
    )
    return Scene(
        shapes=tuple(shapes),
        card=tuple(card),
        card_height=CARD_HEIGHT,
        caption=caption,
        subtitle=subtitle,
        width=WIDTH,
        height=HEIGHT,
        focus="part/raft",
    )


# -- the parts -------------------------------------------------------------------------------------


def _draw_background() -> Iterator[Shape]:
    for name, path in CONNECTORS.items():
        yield Path(f"road/{name}", path, stroke="line", width=1.5)
    yield Line("disk", 0, DISK_Y, WIDTH, DISK_Y, stroke="muted", dashed=True, width=1.5)
    yield muted_text("disk/above", 0, DISK_Y - 12, Words("memory", "内存"), size=LETTERS)
    yield muted_text("disk/below", 0, DISK_Y + 13, Words("disk", "磁盘"), size=LETTERS)


def _draw_client(client: str, hops: Hops) -> Iterator[Shape]:
    is_active = any("client" in hop for hop in hops)
    fill = "ink" if is_active else "muted"
    name = client or Words("clients", "客户端")
    yield Icon("client", CLIENT_X, 18, "person", size=24, fill=fill)
    yield Label("client/name", CLIENT_X, 42, name, size=LETTERS, fill=fill)


def _draw_peers(frame: ClusterFrame, name: str) -> Iterator[Shape]:
    """Draw the other members in a column on the right."""
    peers = [peer for peer in frame["nodes"] if peer != name]
    for row, peer in enumerate(peers):
        node = frame["nodes"][peer]
        y = PEERS_CENTER_Y + PEER_PITCH * (row - (len(peers) - 1) / 2)
        is_up = node["status"] == "up"
        if is_up and node["role"] == "leader":
            fill = term_role(node["term"])
            ink = f"on:{fill}"
        else:
            fill = "paper"
            ink = "ink" if is_up else "muted"
        stroke = "muted" if is_up else "grey"
        yield Circle(
            f"peer/{peer}", PEERS_X, y, PEER_RADIUS, fill=fill, stroke=stroke, dashed=not is_up
        )
        yield Label(f"peer/{peer}/name", PEERS_X, y, peer, weight=600, fill=ink)
        if not is_up:
            yield Icon(f"peer/{peer}/stopped", PEERS_X + 18, y - 14, "cross", size=14, fill="bad")


def _draw_part(part: str, node: MemberFrame, hops: Hops) -> Iterator[Shape]:
    box = BOXES[part]
    shape_id = f"part/{part}"
    is_gone = node["status"] != "up" and not box.is_disk
    is_active = any(part in hop.split(">") for hop in hops)
    stroke, width = ("accent", 2.5) if is_active else ("muted", 1.5)
    contents = _describe_part(part, node)
    label = Words(f"{box.name.en}: {contents.en}", f"{box.name.zh}：{contents.zh}")
    rect = Rect(
        shape_id,
        box.x,
        box.y,
        box.w,
        box.h,
        r=8,
        fill="paper" if is_gone else "card",
        stroke="line" if is_gone else stroke,
        width=width,
        dashed=is_gone,
        label=label,
        details=tuple(_list_details(part, node)),
    )
    name = TextRow("name", box.name, 17, left=10, weight=600, fill="muted" if is_gone else "ink")
    rows = () if is_gone else _make_text_rows(part, node)
    yield from named_box(rect, name, *rows, size=LETTERS)
    if box.is_disk:
        yield Icon(
            f"{shape_id}/disk", box.x + box.w - 16, box.y + 17, "disk", size=15, fill="muted"
        )
    if part == "raft" and not is_gone and node["role"] == "leader":
        yield Icon(f"{shape_id}/crown", box.x + 56, box.y + 16, "crown", size=15, fill="ink")


def _make_text_rows(part: str, node: MemberFrame) -> Iterator[TextRow]:
    """Return the rows of text in a part of a running member."""
    for number, line in enumerate(_list_text_lines(part, node)):
        yield TextRow(f"line/{number}", line, 38 + 18 * number, left=10, fill="muted")
    if part == "raft":
        role = say("{r} · term {t}", "{r} · 任期 {t}", r=ROLE_NAMES[node["role"]], t=node["term"])
        yield TextRow("role", role, 17, right=10)
    if part == "api":
        yield TextRow("what", "KV · Watch · Lease · Txn", 17, left=48, fill="muted")


def _list_text_lines(part: str, node: MemberFrame) -> tuple[str | Words, ...]:
    """Return the text in a part: at most two short lines."""
    if part == "store":
        applied_index = node["consistent_index"]
        return (
            say("revision {n}", "修订版本 {n}", n=node["revision"]),
            Words(f"applied entry {applied_index}", f"已应用条目 {applied_index}"),
        )
    if part == "hub":
        return (str(len(node["watchers"])),)
    if part == "lessor":
        leases = len(node["leases"])
        return (
            Words(plural(leases, "lease"), f"{leases} 个租约"),
            Words("counts", "倒计时中") if node["is_primary"] else Words("idle", "不倒计时"),
        )
    if part == "wal":
        records = node["wal"]["records"]
        entries = node["wal"]["entries"]
        return (
            Words(plural(records, "record"), f"{records} 条记录"),
            Words(plural(entries, "entry", "entries"), f"{entries} 个条目"),
        )
    if part == "snap" and not node["snapshot_index"]:
        return (Words("none yet", "还没有"),)
    if part in ("db", "snap"):
        index = node["database_index"] if part == "db" else node["snapshot_index"]
        return (Words(f"up to entry {index}", f"到条目 {index}"),)
    return ()


def _describe_part(part: str, node: MemberFrame) -> Words:
    """Return the contents of a part for a screen reader."""
    lines = [as_bilingual(line) for line in _list_text_lines(part, node)]
    if part == "raft":
        lines = [
            say("{r} in term {t}", "{r}，任期 {t}", r=ROLE_NAMES[node["role"]], t=node["term"])
        ]
    # Only the API has no lines.
    return Words(
        ", ".join(line.en for line in lines) or "takes requests",
        "，".join(line.zh for line in lines) or "接收请求",
    )


def _list_details(part: str, node: MemberFrame) -> Iterator[Detail]:
    """Return the rows for the details panel."""
    if part == "raft":
        yield "term", str(node["term"])
        yield "leader", node["leader"] or "–"
        yield "commit_index", str(node["commit_index"])
    elif part == "wal":
        yield Words("records", "记录"), str(node["wal"]["records"])
        yield Words("read on restart", "启动时要读"), str(node["wal"]["since_snapshot"])
    elif part == "store":
        yield "revision", str(node["revision"])
        yield "consistent_index", str(node["consistent_index"])
        yield "hash", "–" if node["hash"] is None else f"{node['hash']:08x}"
    elif part == "hub":
        for client, number, key, _, revision, group in node["watchers"][:3]:
            short_key = fit(key, 60, LETTERS)
            en = f"{short_key or 'all'}, {group}, next {revision}"
            zh = f"{short_key or '全部'}，{group}，下一个 {revision}"
            yield f"{client}/{number}", Words(en, zh)
    elif part == "lessor":
        for lease, fields in list(node["leases"].items())[:3]:
            ttl_s = fields["ttl_s"]
            count = len(fields["keys"])
            yield lease, Words(f"{ttl_s} s, {plural(count, 'key')}", f"{ttl_s} 秒，{count} 个键")


# -- Raft's log ------------------------------------------------------------------------------------


def _draw_log(node: MemberFrame) -> Iterator[Shape]:
    """Draw the newest entries in Raft's memory; committed ones are filled, and a mark shows the
    last applied one.
    """
    if node["status"] != "up":
        return
    box = BOXES["raft"]
    y = BOXES["raft"].y + 34
    commit_index = node["commit_index"]
    # Raft counts an entry as applied when it hands it over, one step before the store has it.
    applied_index = min(node["last_applied"], node["consistent_index"])
    entries = [Entry(*row) for row in node["log"][-CELLS:]]  # a loaded trace has plain tuples
    for column, entry in enumerate(entries):
        x = box.x + 12 + column * (CELL + 2)
        role = term_role(entry.term)
        is_committed = entry.index <= commit_index
        fill = f"tint:{role}" if is_committed else "paper"
        cell = (x, y, CELL, 24)
        yield from named_box(
            Rect(
                f"entry/{entry.index}", *cell, r=4, fill=fill, stroke=role, dashed=not is_committed
            ),
            TextRow("index", str(entry.index)),
            size=LETTERS,
        )
        if entry.index == applied_index:
            triangle = f"M{CELL / 2 - 5:.0f} 7l5-7 5 7Z"
            yield Path("applied", triangle, x=x, y=y + 26, fill="ink")
    summary = Words(
        f"committed {commit_index}, applied {applied_index}",
        f"已提交 {commit_index}，已应用 {applied_index}",
    )
    yield muted_text("entry/told", box.x + 12, y + 50, summary, size=LETTERS)
    if not entries:
        text = Words("no entries in memory", "内存中没有条目")
        yield muted_text("entry/none", box.x + 12, y + 12, text, size=LETTERS)


def _draw_hops(hops: Hops) -> Iterator[Shape]:
    """Draw the arrows of the path, with the numbers of their stages."""
    for hop, number in hops.items():
        x1, y1, x2, y2 = HOPS[hop]
        yield Line(f"hop/{hop}", x1, y1, x2, y2, stroke="accent", width=2.5, arrow=True, layer=1)
        x, y = _place_stage_number(x1, y1, x2, y2)
        if number:
            yield Token(
                f"hop/{hop}/number", x, y, text=str(number), r=10.5, fill="accent", tail=0, layer=2
            )


def _place_stage_number(x1: float, y1: float, x2: float, y2: float) -> tuple[float, float]:
    """Return the position of an arrow's number: on a long arrow, beside a short one."""
    x = (x1 + x2) / 2
    y = (y1 + y2) / 2
    if abs(x2 - x1) + abs(y2 - y1) > MAX_SHORT_ARROW:
        return x, y
    if x1 == x2:
        return x + NUMBER_OFFSET, y
    if x2 > x1:
        return x, max(y - NUMBER_OFFSET, 6)
    return x, y + NUMBER_OFFSET
