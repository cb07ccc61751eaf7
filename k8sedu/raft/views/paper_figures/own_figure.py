"""The figure of a situation, as on an exam sheet: a row for each server, a column for each index.

The figure has only what the sheet gives, so it reveals no answer unless it is asked to. Every fact
is also a number, a word or a line style, so the figure can be printed in grayscale.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.situations.given import GivenServer
from k8sedu.raft.situations.outlook import STATUS_WORDS, Ballot, Status
from k8sedu.raft.situations.situation import Situation
from k8sedu.raft.views.paper_figures.diagram import Paper, Picture
from k8sedu.raft.views.paper_figures.log_pictures import BOX, ROW, Block
from k8sedu.stage.layout.text_styles import body_text, bold_right, muted_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

GAP = 24.0
TOP = 52.0
SIZE = 14.0
WITH_COMMAND = 42.0
"""The height of an entry that has a command below its term."""
HEADING = Words("log index (each box shows a term)", "日志索引（方框内是条目的任期）")
KEY: dict[Status, Words] = {
    "safe": Words("committed or certain to survive", "已提交或必定保留"),
    "open": STATUS_WORDS["open"],
    "doomed": STATUS_WORDS["doomed"],
}


class Column(NamedTuple):
    """A column of facts beside the logs, with a text for each server."""

    id: str
    heading: Words
    cells: Sequence[str | Words]

    @property
    def width(self) -> float:
        """The width of the longest text."""
        return max(widest(self.heading), *(widest(cell, SIZE) for cell in self.cells))


def situation_figure(
    situation: Situation | str,
    *,
    answers: bool = False,
    title: str | Words = "",
    language: str | None = None,
    theme: Paper = "auto",
) -> Picture:
    """Draw the servers of a situation with their names and logs, in the given order.

    With `answers`, the figure also shows who can be elected and what may be overwritten.

    >>> situation_figure("S1: 1 1 2; S2: 1 1; S3: 1").scene.find("log/0/3/term").text
    '2'
    """
    exam = situation if isinstance(situation, Situation) else Situation(situation)
    block = _lay_out_logs(exam.servers)
    longest = max(len(server.log) for server in exam.servers)
    # The logs end where one more column and one more row would begin.
    right, bottom = block.corner(len(exam.servers), max(longest, 2) + 1)
    shapes = [
        muted_text("log/heading", block.x, 14, HEADING),
        *block.indices(longest, size=13),
    ]
    statuses = {(fate.index, fate.term): fate.status for fate in exam.fates} if answers else {}
    for row, server in enumerate(exam.servers):
        shapes += _draw_log_row(block, row, server, statuses)
    for column in _build_columns(exam, answers=answers):
        shapes += _draw_column(column, block, right + GAP)
        right += GAP + column.width
    shapes += _draw_row_separators(block, len(exam.servers), right)
    if answers:
        shapes += _draw_legend(block.x, bottom + 4)
        right = max(right, block.x + 30 + widest(KEY["safe"]))
        bottom = bottom + 76
    width = max(right + 8, block.x + widest(HEADING) + 4, min(widest(title, 17, weight=600), 600))
    scene = Scene(shapes=tuple(shapes), width=round(width), height=bottom, card_width=0)
    return Picture(scene, title, language, theme)


def _lay_out_logs(servers: Sequence[GivenServer]) -> Block:
    name_width = max(widest(server.name, SIZE, weight=600) for server in servers)
    has_icons = any(server.is_leader or server.is_down for server in servers)
    texts = [str(text) for server in servers for text in (*server.log, *server.commands)]
    box_width = max(BOX, round(max(map(widest, texts), default=0)) + 10)
    box_height = WITH_COMMAND if any(any(server.commands) for server in servers) else BOX
    icon_width = 22 if has_icons else 0
    return Block(
        id="log",
        x=round(name_width + 18 + icon_width),
        y=TOP,
        wide=box_width,
        high=box_height,
        is_pale=True,
    )


def _draw_log_row(
    block: Block, row: int, server: GivenServer, statuses: dict[tuple[int, int], Status]
) -> Iterator[Shape]:
    middle = _find_row_middle(block, row)
    yield bold_right(f"name/{row}", block.x - 12, middle, server.name, size=SIZE)
    if server.is_down or server.is_leader:
        yield Icon(f"sign/{row}", 12, middle, "cross" if server.is_down else "crown", size=15)
    if not server.log:
        empty = Words("empty", "空")
        yield muted_text(f"log/{row}/empty", block.x, middle, empty)
    for index, term in enumerate(server.log, start=1):
        status = statuses.get((index, term))
        is_unsafe = status in ("open", "doomed")
        yield from block.box(row, index, term, is_doomed=is_unsafe, command=server.command(index))
        if status == "doomed":
            x, y = block.corner(row, index)
            yield from _draw_cross(f"log/{row}/{index}/never", x + block.wide, y)


def _find_row_middle(block: Block, row: int) -> float:
    _, top = block.corner(row, 1)
    return top + block.high / 2


def _draw_row_separators(block: Block, rows: int, right: float) -> Iterator[Shape]:
    """Draw a hairline between the rows, which leads the eye from a log to its facts."""
    for row in range(1, rows):
        _, top = block.corner(row, 1)
        y = top - (ROW - BOX) / 2
        yield Line(f"rule/{row}", 2, y, right + 4, y, width=0.5, layer=-1)


def _draw_cross(shape_id: str, x: float, y: float) -> Iterator[Shape]:
    """Mark the upper right corner of a box that can never be committed."""
    yield Circle(f"{shape_id}/ground", x - 3, y + 1, 6, fill="paper", layer=2)
    yield Icon(shape_id, x - 3, y + 1, "cross", size=12, layer=2)


def _build_columns(exam: Situation, *, answers: bool) -> list[Column]:
    servers = exam.typed
    terms = [_format_number(server.term) for server in servers]
    commit_indexes = [_format_number(server.commit_index) for server in servers]
    states = [_describe_state(server) for server in servers]
    columns = [
        Column("term", Words("current term", "当前任期"), terms),
        Column("commit", Words("commit index", "提交索引"), commit_indexes),
        Column("state", Words("state", "状态"), states),
    ]
    if answers:
        cells = [
            _describe_electability(exam.ballots[server.name], server, len(servers))
            for server in servers
        ]
        columns.append(Column("votes", Words("can be elected", "能否当选"), cells))
    return [column for column in columns if any(column.cells)]


def _format_number(value: int | None) -> str:
    return "" if value is None else str(value)


def _describe_state(server: GivenServer) -> str | Words:
    if server.is_leader and server.is_down:
        return Words("crashed leader", "已宕机的领导者")
    if server.is_leader:
        return Words("leader", "领导者")
    return Words("crashed", "已宕机") if server.is_down else ""


def _describe_electability(ballot: Ballot, server: GivenServer, size: int) -> Words:
    if server.is_down:
        votes = Words("if restarted: {k} of {s} votes", "重启后：{k}/{s} 票")
        return say(*votes, k=len(ballot.granted), s=size)
    verdict = Words("yes", "能") if ballot.can_win else Words("no", "不能")
    return say("{v}: {k} of {s} votes", "{v}：{k}/{s} 票", v=verdict, k=len(ballot.granted), s=size)


def _draw_column(column: Column, block: Block, left: float) -> Iterator[Shape]:
    x = round(left + column.width / 2, 1)
    yield Label(f"{column.id}/heading", x, block.y - 14, column.heading, fill="muted")
    for row, cell in enumerate(column.cells):
        if cell:
            y = _find_row_middle(block, row)
            yield Label(f"{column.id}/{row}", x, y, cell, size=SIZE)


def _draw_legend(x: float, top: float) -> Iterator[Shape]:
    for number, (status, label) in enumerate(KEY.items()):
        y = top + 24 * number
        is_safe = status == "safe"
        fill = "tint:grey" if is_safe else "paper"
        yield Rect(
            f"key/{status}", x, y, 18, 18, r=3, fill=fill, stroke="muted", dashed=not is_safe
        )
        yield body_text(f"key/{status}/text", x + 26, y + 9, label)
        if status == "doomed":
            yield from _draw_cross("key/never", x + 18, y)
