"""Logs as rows of boxes: Figures 7 and 8 of the paper, in the colors of the stage.

These pictures only show data: the caller passes the votes and the repaired logs. Boxes of the same
index are in the same column, so it is easy to see where two logs differ.

Source: raft.pdf §5.3 Figure 7, §5.4.2 Figure 8.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.papers.figures import FIGURE_8, FIGURE_8_SERVERS, story
from k8sedu.raft.situations.given import recency
from k8sedu.raft.views.paper_figures.diagram import Paper, Picture
from k8sedu.raft.views.words import term_role
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import wrap

type Logs = Mapping[str, Sequence[int]]
"""Server → the terms of its entries, starting at index 1."""

BOX = 27.0
"""The default width and height of an entry."""
PITCH = 29.0
"""The distance from one column to the next."""
ROW = 40.0
"""The distance from one row to the next."""
_PANEL_WIDTH = 180


class Block(NamedTuple):
    """A block of rows: the corner of the first box, and the prefix of all ids."""

    id: str
    x: float
    y: float
    wide: float = BOX
    high: float = BOX
    is_pale: bool = False
    """Whether the boxes are pale, so that their text is legible when printed in grayscale."""

    def corner(self, row: int, index: int) -> tuple[float, float]:
        """Return the upper left corner of an entry."""
        # Larger boxes keep the same gaps as those of the default size.
        column_pitch = self.wide + PITCH - BOX
        row_pitch = self.high + ROW - BOX
        return self.x + (index - 1) * column_pitch, self.y + row * row_pitch

    def box(
        self, row: int, index: int, term: int, *, is_doomed: bool = False, command: str = ""
    ) -> Iterator[Shape]:
        """Draw one entry; a doomed one is pale and dashed, because the leader will cause its
        deletion.
        """
        role = term_role(term)
        if is_doomed:
            fill = "paper"
            ink = "ink"
        elif self.is_pale:
            fill = f"tint:{role}"
            ink = "ink"
        else:
            fill = role
            ink = f"on:{role}"
        bounds = *self.corner(row, index), self.wide, self.high
        shape_id = f"{self.id}/{row}/{index}"
        stroke_width = 1 if self.is_pale and not is_doomed else 1.5
        outline = Rect(
            shape_id, *bounds, r=4, fill=fill, stroke=role, dashed=is_doomed, width=stroke_width
        )
        term_top = BOX / 2 - 2 if command else BOX / 2
        texts = [TextRow("term", str(term), top=term_top, fill=ink)]
        if command:
            texts.append(TextRow("command", command, top=self.high - 12, fill=ink))
        return named_box(outline, *texts)

    def indices(self, count: int, *, size: float = 12) -> Iterator[Shape]:
        """Draw the index above each column."""
        for index in range(1, count + 1):
            left, _ = self.corner(0, index)
            x = left + self.wide / 2
            yield Label(
                f"{self.id}/index/{index}", x, self.y - 14, str(index), size=size, fill="muted"
            )

    def heading(self, words: Words) -> Shape:
        """Draw the heading of the block."""
        return bold_text(f"{self.id}/heading", self.x, self.y - 40, words, size=14)


def log_repair(
    before: Logs,
    after: Logs,
    votes: Mapping[str, bool],
    *,
    leader: str = "leader",
    language: str | None = None,
    theme: Paper = "auto",
) -> Picture:
    """Draw Figure 7: the logs when a new leader is elected, the votes for it, and the same logs
    after the repair.

    Entries that differ from the leader's repaired log are dashed: they will be deleted.
    """
    columns = max(map(len, (*before.values(), *after.values())))
    old = Block("before", 84, 60)
    new = Block("after", 84 + columns * PITCH + 106, 60)
    votes_x = new.x - 52
    shapes = [
        old.heading(Words("when the leader is elected", "领导者当选时")),
        new.heading(Words("after the repair", "修复之后")),
        Label("votes/heading", votes_x, 20, Words("vote", "投票"), size=14, weight=600),
    ]
    shapes += old.indices(max(map(len, before.values())))
    shapes += new.indices(max(map(len, after.values())))
    for row, (name, terms) in enumerate(before.items()):
        shapes += _draw_repair_row(row, name, terms, after, (old, new), is_leader=name == leader)
        if name != leader:
            icon, role = ("check", "good") if votes.get(name) else ("cross", "bad")
            shapes.append(
                Icon(f"votes/{name}", votes_x, old.y + row * ROW + BOX / 2, icon, fill=role)
            )
    caption = Words(
        "**The leader never changes its own log.** For each follower, it goes back to the last"
        " entry that both share, and replaces everything after it. A server whose log is newer does"
        " not vote for it.",
        "**领导者从不改动自己的日志。** 它为每个跟随者退回到双方一致的最后一条，"
        "并替换其后的全部条目。日志更新的服务器拒绝投票。",
    )
    scene = Scene(
        shapes=tuple(shapes),
        caption=caption,
        width=904,
        height=60 + len(before) * ROW,
        card_width=0,
    )
    return Picture(
        scene,
        Words("A new leader repairs every log (Figure 7)", "新领导者修复所有日志（图 7）"),
        language,
        theme,
    )


def _draw_repair_row(
    row: int,
    name: str,
    terms: Sequence[int],
    after: Logs,
    blocks: tuple[Block, Block],
    *,
    is_leader: bool,
) -> Iterator[Shape]:
    old, new = blocks
    middle = old.y + row * ROW + BOX / 2
    label = Words(name, "领导者") if name == "leader" else name
    yield body_right(f"name/{row}", old.x - 12, middle, label, weight=600 if is_leader else 400)
    yield Line(f"arrow/{row}", new.x - 32, middle, new.x - 10, middle, stroke="muted", arrow=True)
    for index, term in enumerate(terms, start=1):
        is_kept = index <= len(after[name]) and after[name][index - 1] == term
        yield from old.box(row, index, term, is_doomed=not is_kept)
    for index, term in enumerate(after[name], start=1):
        yield from new.box(row, index, term)


def figure_8(*, language: str | None = None, theme: Paper = "auto") -> Picture:
    """Draw Figure 8: an entry from an old term is stored on a majority but still overwritten (d),
    or protected by a newer entry (e).
    """
    shapes: list[Shape] = []
    for column, name in enumerate(FIGURE_8):
        shapes += _draw_panel(name, 14.0 + column * _PANEL_WIDTH)
    last_panel_x = 14 + 4 * _PANEL_WIDTH
    shapes.append(Label("or", last_panel_x - 24, 22, Words("or", "或者"), fill="muted"))
    caption = Words(
        "**A leader counts replicas only for entries of its own term.** In (c), entry 2 is on three"
        " of five servers, but (d) still overwrites it.",
        "**所以领导者只对自己任期的条目计数。** (c) 中条目 2 已在五台中的三台上，(d) 仍把它覆盖。",
    )
    scene = Scene(shapes=tuple(shapes), caption=caption, width=904, height=390, card_width=0)
    title = Words(
        "Stored on a majority is not yet committed (Figure 8)", "存到多数，还不等于已提交（图 8）"
    )
    return Picture(scene, title, language, theme)


def _draw_panel(name: str, x: float) -> Iterator[Shape]:
    panel = FIGURE_8[name]
    block = Block(f"panel/{name}", x + 42, 62)
    leader, leader_term = _find_leader(name)
    crashed = {server for server in FIGURE_8_SERVERS if _is_down(server, name)}
    yield bold_text(f"panel/{name}/letter", block.x, 22, f"({name})", size=15)
    yield from block.indices(max(map(len, panel.logs.values())))
    for row, server in enumerate(FIGURE_8_SERVERS):
        middle = block.y + row * ROW + BOX / 2
        yield body_right(
            f"panel/{name}/{server}",
            block.x - 10,
            middle,
            server,
            fill="muted" if server in crashed else "ink",
        )
        if server == leader and server not in crashed:
            yield Icon(
                f"panel/{name}/crown",
                block.x - 22,
                middle - 17,
                "crown",
                size=13,
                fill=term_role(leader_term),
            )
        if server in crashed:
            yield Icon(
                f"panel/{name}/{server}/down", block.x - 34, middle, "cross", size=12, fill="grey"
            )
        for index, term in enumerate(panel.logs[server], start=1):
            yield from block.box(row, index, term)
    # Each language wraps by itself, so one may need more lines than the other.
    lines = zip_longest(wrap(panel.says.en, 156), wrap(panel.says.zh, 156), fillvalue="")
    for number, (english, chinese) in enumerate(lines):
        yield body_text(
            f"panel/{name}/says/{number}",
            x + 8,
            278 + 17 * number,
            Words(english, chinese),
            size=12.5,
        )


def _is_down(server: str, panel: str) -> bool:
    """Return whether a server is down in a panel."""
    changes = [
        action.kind
        for action in story(panel)
        if action.server == server and action.kind in {"crash", "restart"}
    ]
    return bool(changes) and changes[-1] == "crash"


def _find_leader(panel: str) -> tuple[str, int]:
    """Return the winner of the last election before a panel, and its term; the name is empty if the
    peers' logs are newer, as in (e).
    """
    logs = FIGURE_8[panel].logs
    election = [action for action in story(panel) if action.kind == "elect"][-1]
    # The 1 is the candidate's own vote.
    votes = 1 + sum(
        recency(logs[peer]) <= recency(logs[election.server]) for peer in election.peers
    )
    return (election.server if votes >= majority(len(logs)) else "", election.term)
