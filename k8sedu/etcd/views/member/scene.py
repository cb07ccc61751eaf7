"""The inside of a member, with one column for each log index, so that every lag is a distance.

The Raft log and the store are in memory. The WAL, the database and the snapshot are on disk. Below
them are the WALs of the other members, because an entry is committed when a majority has it.

Source: etcd 3.5, server/etcdserver/server.go, server/etcdserver/raft.go.
Left out: the trees in the store and the bytes in the WAL; see `two_trees` and `wal_bytes`.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from types import MappingProxyType
from typing import cast

from k8sedu.etcd.run_frames import ClusterFrame
from k8sedu.etcd.views.key_labels import fit_command, spell_out, value_text
from k8sedu.etcd.views.member import description as words
from k8sedu.etcd.views.member.layout import BOXES, GAP, PADDING, Columns, Sheet, choose_pitch
from k8sedu.etcd.views.member.moments import (
    Commits,
    Disk,
    Moment,
    Request,
    State,
    count_rows,
    read_frame,
    spell_entry,
)
from k8sedu.etcd.views.member.shapes import (
    count_entries,
    draw_chip,
    list_values,
    place_text,
    wrap_command,
)
from k8sedu.etcd.views.participants import STATES
from k8sedu.language import Words, say
from k8sedu.raft.frames import Row
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.layout.text_styles import (
    body_text,
    bold_right,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.forms import PAGE
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen

INDENT = 8
ICON = 14
FATES = {
    "memory": Words("lost in a crash", "崩溃时丢失"),
    "disk": Words("survives a crash", "崩溃后仍在"),
}
REQUEST_COLORS = {"waits": "orange", "ok": "green", "rejected": "vermillion", "unanswered": "grey"}
HOP_EVENTS = {"raft>wal": "fsync", "raft>store": "apply", "wal>raft": "restart"}
"""An arrow that `member_scene` can draw → its event."""


class Picture:
    """One moment on a sheet. `event` is what has just happened in the member itself."""

    def __init__(self, sheet: Sheet, moment: Moment, commits: Commits, event: str = "") -> None:
        """Choose the columns."""
        self.sheet = sheet
        self.strips = sheet.strips
        self.moment = moment
        self.commits = commits
        self.event = event
        self.columns = Columns.of(sheet, moment.newest_index)
        self.right = sheet.form.width - 1
        self.unsaved = commits.find_unsaved(moment)

    def draw_scene(self, *, height: float, title: str | Words, caption: str | Words) -> Scene:
        """Return the whole picture on paper of this height."""
        rows = {
            "client": self._draw_client,
            "log": self._draw_log,
            "store": self._draw_store,
            "wal": self._draw_wal,
            "database": self._draw_database,
            "snapshot": self._draw_snapshot,
        }
        shapes = [*self._draw_indexes(), *self._draw_box("memory"), *self._draw_box("disk")]
        for name, draw in rows.items():
            shapes += draw() if name in self.strips else ()
        shapes += (*self._draw_peers(), *self._draw_commit_line())
        shapes += (*self._draw_replay(), *self._draw_arrows())
        description = words.describe_moment(self.moment, self.commits, self.columns, self.event)
        form = self.sheet.form._replace(height=height)
        return form.scene(shapes, title=title, caption=caption, description=description)

    # -- the frame ---------------------------------------------------------------------------------

    def _draw_indexes(self) -> Iterator[Shape]:
        columns = self.columns
        y = self.strips["index"].middle
        yield muted_text("index/name", INDENT, y, Words("log index", "日志索引"))
        if columns.folded:
            yield Label("index/fold", columns.center(1), y, f"1–{columns.folded}", weight=600)
        for index in columns.indexes:
            yield Label(f"index/{index}", columns.center(index), y, str(index), weight=600)

    def _draw_box(self, name: str) -> Iterator[Shape]:
        moment = self.moment
        strip = self.strips[name]
        y = strip.top + self.sheet.metrics.heading / 2 + 1
        is_wiped = name == "memory" and moment.is_down
        box = Rect(f"{name}/box", 1, strip.top, self.right - 1, strip.height, r=6, width=1)
        if is_wiped:
            yield replace(box, fill="paper", stroke="vermillion", dashed=True)
        else:
            yield replace(box, fill="wash:sky" if name == "memory" else "card", stroke="line")
        heading = words.BOX_NAMES[name]
        if not self.sheet.is_narrow:
            heading = say("{n}’s {box}", "{n} 的{box}", n=moment.member, box=heading)
            yield muted_right(f"{name}/fate", self.right - INDENT, y, FATES[name])
        yield bold_text(f"{name}/name", INDENT, y, heading)
        if name == "memory":
            yield from self._draw_status("memory", moment.status, self._heading_end - ICON / 2, y)
        for row in BOXES[name]:
            if row in self.strips:
                x = INDENT if self.sheet.is_narrow else 2 * INDENT
                ink = "muted" if is_wiped else "ink"
                text = words.ROW_NAMES[row]
                yield body_text(f"{row}/name", x, self.strips[row].middle, text, fill=ink)
        if is_wiped:
            center = (self.columns.left + self.right - self.sheet.metrics.margin) / 2
            middle = (y + strip.bottom) / 2
            yield Label(
                "memory/wiped", center, middle, words.WIPED, fill="text:vermillion", weight=600
            )

    @property
    def _heading_end(self) -> float:
        """The right edge of a box's name, including the icon after it."""
        return self.columns.left + (PADDING if self.sheet.is_narrow else ICON)

    def _draw_status(self, shape_id: str, status: str, x: float, y: float) -> Iterator[Shape]:
        if status in STATES:
            label, icon = STATES[status]
            ink = "ink" if status == "leader" else "vermillion"
            yield Icon(f"{shape_id}/status", x, y, icon, size=ICON - 1, fill=ink, label=label)

    def _draw_commit_line(self) -> Iterator[Shape]:
        index = self.moment.commit_index
        if not index:
            return
        x = self.columns.end(index) + GAP / 2
        top = self.strips["disk" if self.moment.is_down else "memory"].top
        yield Line(
            "commit/line", x, top - 4, x, self.sheet.bottom - 2, stroke="green", width=2.5, layer=1
        )
        y = top + self.sheet.metrics.heading / 2 + 1
        text = Words("committed", "已提交")
        if x - PADDING - widest(text, weight=600) < self._heading_end:
            yield bold_text(
                "commit/name", max(x, self._heading_end) + PADDING, y, text, fill="text:green"
            )
        else:
            yield bold_right("commit/name", x - PADDING, y, text, fill="text:green")

    # -- entries -----------------------------------------------------------------------------------

    def _draw_entry(self, name: str, row: Row, *, snapshot_index: int = 0) -> Group:
        term, index, kind, data = row
        command = spell_entry(kind, data)
        look = "committed" if self.commits.holds(row, self.moment) else "uncommitted"
        if index <= snapshot_index:
            look = "covered"
        width = self.columns.width
        lines: tuple[str | Words, ...] = ()
        if name in words.ROW_NAMES:
            lines = wrap_command(command, width, has_two_lines=self.sheet.is_narrow)
        tooltip = words.describe_entry(index, command, term)
        x = self.columns.start(index)
        return draw_chip(
            f"{name}/{index}", x, width, self.strips[name], look, lines=lines, tooltip=tooltip
        )

    def _draw_fold(
        self, name: str, count: int, last: Row | None, look: str = ""
    ) -> Iterator[Shape]:
        """Draw the older entries of a row as one chip, which looks like the last of them."""
        if not count:
            return
        is_open = last is not None and not self.commits.holds(last, self.moment)
        look = look or ("uncommitted" if is_open else "committed")
        text = count_entries(count)
        width = self.columns.width
        lines = (text if widest(text) < width else str(count),)
        yield draw_chip(
            f"{name}/fold", self.columns.left, width, self.strips[name], look, lines=lines
        )

    def _draw_log(self) -> Iterator[Shape]:
        log = self.moment.log
        if not log and not self.moment.is_down:
            texts = [words.NOTHING["log"]]
            bar = self.columns.left, self.columns.left
            for label in place_text(
                "log/text", texts, bar, self._find_rest(0), self.strips["log"].middle
            ):
                yield replace(label, fill="muted")
        count = count_rows(log, self.columns.folded)
        yield from self._draw_fold("log", count, log[count - 1] if count else None)
        for row in log[count:]:
            yield self._draw_entry("log", row)

    def _draw_disk(self, name: str, disk: Disk, awaited: range) -> Iterator[Shape]:
        """Draw a WAL, with empty slots for the entries that are on their way."""
        columns = self.columns
        strip = self.strips[name]
        last_folded = min(columns.folded, disk.last_index)
        look = "covered" if last_folded <= disk.snapshot_index else ""
        count = disk.count_up_to(columns.folded)
        yield from self._draw_fold(name, count, disk.find(last_folded), look)
        for index in columns.indexes:
            x = columns.start(index)
            if row := disk.find(index):
                yield self._draw_entry(name, row, snapshot_index=disk.snapshot_index)
            elif index <= disk.snapshot_index and name != "wal":
                lines = (fit(words.ROW_NAMES["snapshot"], columns.width),)
                yield draw_chip(f"{name}/{index}", x, columns.width, strip, "covered", lines=lines)
            elif index in awaited:
                yield draw_chip(f"{name}/{index}", x, columns.width, strip, "missing")

    def _draw_wal(self) -> Iterator[Shape]:
        return self._draw_disk("wal", self.moment.disk, self.moment.unsynced)

    def _draw_peers(self) -> Iterator[Shape]:
        statuses = dict(self.moment.statuses)
        arriving = dict(self.moment.arriving)
        for name, disk in self.moment.peers:
            shape_id = f"peers/{name}"
            if shape_id not in self.strips:
                continue
            y = self.strips[shape_id].middle
            x = 1 if self.sheet.is_narrow else INDENT
            yield body_text(f"{shape_id}/name", x, y, words.name_wal(name))
            yield from self._draw_status(shape_id, statuses[name], self.columns.left - 8, y)
            last_index = disk.last_index + arriving.get(name, 0)
            yield from self._draw_disk(shape_id, disk, range(disk.last_index + 1, last_index + 1))
            if name in arriving:
                after = max(last_index, self.moment.commit_index)
                yield from self._draw_note(f"{shape_id}/note", words.ON_ITS_WAY, after, y)

    def _draw_note(self, shape_id: str, text: Words, index: int, y: float) -> Iterator[Shape]:
        """Write to the right of a column, if there is room."""
        x = self.columns.start(index) + self.columns.pitch + PADDING - 2
        if x + widest(text) < self.right:
            yield muted_text(shape_id, x, y, text)

    # -- states ------------------------------------------------------------------------------------

    def _draw_bar(self, name: str, state: State, *, has_gap: bool = False) -> Iterator[Shape]:
        """Draw a state as a bar up to its last entry, with as many of its values as fit."""
        strip = self.strips[name]
        columns = self.columns
        end = columns.end(state.last_index)
        rest = (end, end) if has_gap else self._find_rest(state.last_index)
        texts = [words.NOTHING[name]]
        if state.last_index:
            yield draw_chip(f"{name}/bar", columns.left, end - columns.left, strip, "state")
            reaches = words.list_reaches(name, state.last_index)
            texts = [
                say("{r}: {v}", "{r}：{v}", r=reach, v=values)
                for values in list_values(state.kvs or ())
                for reach in reaches
            ]
            texts += reaches
        for label in place_text(f"{name}/text", texts, (columns.left, end), rest, strip.middle):
            yield label if state.last_index else replace(label, fill="muted")

    def _find_rest(self, index: int) -> tuple[float, float]:
        """Return the edges of the free part of a row after an entry. No line crosses it."""
        columns = self.columns
        start = columns.start(index) + columns.width if index else columns.left - PADDING
        line_x = columns.end(self.moment.commit_index) + GAP / 2
        if not self.moment.commit_index:
            return start, self.right
        if line_x - start >= columns.pitch:
            return start, line_x
        return max(start, line_x), self.right

    def _draw_store(self) -> Iterator[Shape]:
        if not self.moment.is_down:
            yield from self._draw_bar("store", self.moment.store)

    def _draw_snapshot(self) -> Iterator[Shape]:
        return self._draw_bar("snapshot", State(self.moment.disk.snapshot_index))

    def _draw_database(self) -> Iterator[Shape]:
        columns = self.columns
        strip = self.strips["database"]
        database = self.moment.database
        if not self.unsaved:
            yield from self._draw_bar("database", database)
            return
        start = columns.end(database.last_index) + (GAP if database.last_index else 0)
        end = columns.end(self.unsaved[-1])
        yield from self._draw_bar("database", database, has_gap=True)
        if end - start >= GAP:
            texts = (words.name_gap(self.unsaved), words.NOT_SAVED)
            lines = tuple(text for text in texts if widest(text) < end - start - 2)[:1]
            yield draw_chip("database/gap", start, end - start, strip, "missing", lines=lines)
        text = words.announce_replay(self.unsaved)
        yield from self._draw_note("replay/note", text, self.moment.commit_index, strip.middle)

    # -- what moves --------------------------------------------------------------------------------

    def _draw_replay(self) -> Iterator[Shape]:
        """Frame the entries that a restart replays. The frame rises with them, from the WAL to the
        Raft log, and ends in the store.
        """
        moment = self.moment
        indexes = words.find_replayed(moment, self.unsaved, self.event)
        row = "wal" if moment.is_down else "log"
        if self.event == "replay":
            row = "store"
        if not indexes or row not in self.strips:
            return
        strip = self.strips[row]
        x = self.columns.start(indexes[0]) - 2
        width = self.columns.start(indexes[-1]) + self.columns.width + 2 - x
        box = (x, strip.top - 2, width, strip.height + 4)
        if row == "store":  # a frame would cross the values
            box = (x + 2, strip.bottom - 2, width - 4, 3)
        yield Rect("replay/frame", *box, r=5, stroke="orange", width=2.5, layer=3)

    def _draw_arrows(self) -> Iterator[Shape]:
        columns = self.columns
        for arrow in words.list_arrows(self.moment, self.event):
            if arrow.source not in self.strips or arrow.target not in self.strips:
                continue
            source = self.strips[arrow.source]
            target = self.strips[arrow.target]
            x = columns.center(arrow.entry)
            passes_wal = "database" in (arrow.source, arrow.target)
            if passes_wal:
                x = columns.start(arrow.entry) - GAP / 2  # between two entries
            is_down = source.top < target.top
            start, end = (source.bottom, target.top) if is_down else (source.top, target.bottom)
            shape_id = f"arrow/{arrow.name}"
            line = Line(shape_id, x, start, x, end, stroke="orange", width=2.5, arrow=True, layer=1)
            yield replace(line, dashed=arrow.is_pending)
            if passes_wal and x == columns.left - GAP / 2:
                continue  # the name of the box is in the way
            if arrow.label:
                yield self._label_arrow(f"{shape_id}/name", arrow.label, x, is_left=passes_wal)

    def _label_arrow(self, shape_id: str, text: Words, x: float, *, is_left: bool) -> Label:
        y = self.strips["disk"].top + self.sheet.metrics.heading / 2 + 1
        label = body_text(shape_id, x + GAP, y, text, fill="text:orange", halo="card", layer=3)
        limit = self.right if self.sheet.is_narrow else self.right - INDENT - widest(FATES["disk"])
        if is_left or x + 2 * GAP + widest(text) > limit:
            return replace(label, x=x - GAP, anchor="end")
        return label

    def _draw_client(self) -> Iterator[Shape]:
        request = self.moment.request
        strip = self.strips["client"]
        yield muted_text("client/name", INDENT, strip.middle, words.ROW_NAMES["client"])
        if request is None:
            return
        columns = self.columns
        has_column = 0 < request.entry <= columns.newest
        text = _word_request(request)
        width = widest(text) + 4 * PADDING
        center = columns.center(request.entry if has_column else columns.newest + 1)
        x = min(max(center - width / 2, columns.left - ICON), self.right - width)
        color = REQUEST_COLORS[request.outcome]
        shapes = (
            Rect("client/pill/box", 0, 0, width, strip.height, r=10, fill="paper", stroke=color),
            Label("client/pill/text", width / 2, strip.height / 2, text),
        )
        yield Group("client/pill", x, strip.top, shapes, label=spell_out(request.command))
        if has_column and request.outcome != "unanswered":
            ends = strip.bottom + 1, self.strips["index"].top
            start, end = ends if request.outcome == "waits" else ends[::-1]
            yield Line(
                "client/arrow", center, start, center, end, stroke=color, width=2, arrow=True
            )


def _word_request(request: Request) -> Words:
    outcome = words.OUTCOMES[request.outcome]
    if request.value is not None:
        outcome = say("reads {v}", "读到 {v}", v=value_text(request.value, 70, 13))
    command = fit_command(request.command, NO_LABELS, 120)
    return say("{c}: {q} · {o}", "{c}：{q} · {o}", c=fit(request.client, 60), q=command, o=outcome)


def member_scene(
    frame: Frozen | ClusterFrame,
    name: str,
    hops: Mapping[str, int] = MappingProxyType({}),
    *,
    client: str = "",
    caption: str | Words = "",
    subtitle: str | Words = "",
) -> Scene:
    """Draw one member of a cluster's frame. `run.plot("member", at=…)` also knows the earlier
    frames, so it shows the entries before a snapshot and the values in the database.

    Args:
        frame: the frame of a step of `etcd.simulate`.
        name: the name of the member.
        hops: the arrow to draw: "raft>wal", "raft>store" or "wal>raft". Other keys are ignored.
        client: a client whose pending request is shown.
        caption: the text below.
        subtitle: shown beside the title.
    """
    frame = cast("ClusterFrame", frame)
    moment, commits = read_frame(frame, name)
    if client in frame["clients"] and frame["clients"][client]["request"]:
        moment = moment._replace(request=Request(client, frame["clients"][client]["request"]))
    pitch = choose_pitch(spell_entry(kind, data) for _, _, kind, data in moment.disk.rows)
    sheet = Sheet(PAGE, (peer.name for peer in moment.peers), pitch)
    event = next((HOP_EVENTS[hop] for hop in hops if hop in HOP_EVENTS), "")
    picture = Picture(sheet, moment, commits, event)
    scene = picture.draw_scene(height=sheet.bottom, title="", caption=caption)
    return replace(scene, subtitle=subtitle)
