"""Lay out a protocol's sequence diagram, one row for each step, for `k8sedu.stage.sequence`.

An arrow leads from the row in which a message was sent to the row in which it arrives. Each row has
one step, whose label is in a column beside the lifelines, so it never meets an arrow or another
label. A message in flight is a dashed arrow. If it never arrives, it gets a line of its own below
the row that sent it. When the lines fill the picture, they scroll.

Rows are counted by `number`: `now` is the current row, and `first` the topmost visible one. An
`index` counts the steps of the trace, some of which have no row. `message.message` is the message's
own number, and an accent is a highlight color, or "" for none.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import accumulate, groupby

from k8sedu.language import Words, say
from k8sedu.protocol.faults import FAULTS
from k8sedu.protocol.views.captions import headline, list_banner_texts, message_label, message_text
from k8sedu.protocol.views.layout import Layout
from k8sedu.protocol.views.story import MESSAGES, Row, clock_us, find_flight_ends
from k8sedu.protocol.views.variables import answer_in, culprit, new_state
from k8sedu.stage.scenes.shapes import Circle, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.stage.sequence.drawing import View
from k8sedu.stage.sequence.marks import Arrow, Banner, Mark, Paper, Phase, Sign, Time
from k8sedu.trace import Frozen, Trace

MIN_ROW_HEIGHT = 22.0
"""The minimum height of a row."""
MARK_COLORS = {"outcome": "grey", "mistake": "bad"}
SIGNS = {
    **{step: (kind.icon or "bolt", kind.caption) for step, kind in FAULTS.index_by_step().items()},
    "timer": ("clock", Words("{timer} timer", "{timer} 计时器")),
    "crash": ("bolt", Words("crash", "崩溃")),
    "crash_restart": ("bolt", Words("crash, restart", "崩溃，重启")),
    "restart": ("restart", Words("restart", "重启")),
    "pause": ("pause", Words("pause", "暂停")),
    "resume": ("play", Words("resume", "恢复")),
    "delay_message": ("pause", Words("{message_kind} delayed", "{message_kind} 被推迟")),
    "set_timer": ("clock", Words("{timer} set", "设置 {timer}")),
    "set_timeout": ("clock", Words("{timer} set", "设置 {timer}")),
    "clock_drift": ("clock", Words("clock drifts", "时钟漂移")),
}
"""The icon and the label of each kind of step that happens at one node."""


def list_undelivered(
    trace: Trace, rows: Sequence[Row], layout: Layout, count: int
) -> list[list[list[Frozen]]]:
    """Return, for each row, its messages that never arrive, as one list for each line.

    If `count` lines are too few, a broadcast that has reached another node gets no line, unless it
    is lost. A lab lists its messages in the tray instead.
    """
    ends, losses = find_flight_ends(trace)
    all_lines: list[list[list[Frozen]]] = [[] for _ in rows]
    essential_lines: list[list[list[Frozen]]] = [[] for _ in rows]
    if trace.parameters.is_lab:
        return all_lines
    for number, row in enumerate(rows):
        groups: dict[tuple[str, str], list[Frozen]] = {}
        for message in _list_sent_messages(row):
            if {message.sender, message.to} <= layout.lanes.keys():
                groups.setdefault((message.sender, message.message_kind), []).append(message)
        for group in groups.values():
            if missing := [message for message in group if message.message not in ends]:
                all_lines[number].append(missing)
                if missing == group or missing[0].message in losses:
                    essential_lines[number].append(missing)
    if len(rows) + sum(map(len, all_lines)) <= count:
        return all_lines
    return [lines[: count // 3] for lines in essential_lines]  # the row itself must stay in view


def _list_sent_messages(row: Row) -> tuple[Frozen, ...]:
    return () if row.skipped else tuple(row.step.detail.get("sent", ()))


class Diagram:
    """The diagram of a film, which has room for `count` rows between `top` and `bottom`."""

    def __init__(
        self, trace: Trace, rows: Sequence[Row], layout: Layout, *, count: int, bottom: float
    ) -> None:
        self.trace = trace
        self.rows = rows
        self.layout = layout
        self.count = count
        self.top = layout.bottom
        self.bottom = bottom
        self.pitch = (bottom - self.top - 4) / (count + 0.3)
        """The distance between two lines. The rest of the height is margin."""
        self._step_indexes = [row.step.index for row in rows]
        self._ends, self._losses = find_flight_ends(trace)
        """Message → the step that ends its flight, or else at which a calm phase loses it."""
        self._undelivered = list_undelivered(trace, rows, layout, count)
        self._first_lines = [0, *accumulate(1 + len(lines) for lines in self._undelivered)]
        """The line on which each row begins."""

    def shapes(self, now: int) -> Iterator[Shape]:
        """Yield the diagram as it is at a row."""
        # Scroll just far enough to show all lines of the current row.
        first = bisect_left(self._first_lines, self._first_lines[now + 1] - self.count)
        items: list[Mark | Shape] = [*self._list_lifelines(first, now)]
        # Red for the row that broke a rule overrides the protocol's mark, which overrides orange.
        accents = {now: "orange", culprit(self.rows, now): "bad"}
        for number in range(first, now + 1):
            accent = MARK_COLORS.get(self.rows[number].mark, "")
            if not accent or accents.get(number) == "bad":
                accent = accents.get(number, "")
            items += self._list_row(number, first, accent)
            items += self._list_flights(number, self._row_y(number, first), self._step_indexes[now])
        layout = self.layout
        paper = Paper(layout.lanes, layout.left, layout.form.width - 2, self.top, self.bottom)
        # Marks count their y from the top of the paper. The labels' column is drawn here.
        yield from View(paper).draw([item for item in items if not isinstance(item, Shape)])
        yield from (item for item in items if isinstance(item, Shape))

    def _row_y(self, number: int, first: int) -> float:
        """Return a row's distance from the top, when the diagram has scrolled to row `first`."""
        return max((self._first_lines[number] - self._first_lines[first] + 0.6) * self.pitch, 0)

    def _list_lifelines(self, first: int, now: int) -> Iterator[Phase | Shape]:
        for name, x in self.layout.lanes.items():
            if text := self.layout.titles.get(name):
                yield Label(f"lane/{name}/name", x, self.top - 10, text, weight=600, label=name)
            statuses = [
                (self.rows[number].step.expect_frame().nodes[name].status == "up", number)
                for number in range(first, now + 1)
            ]
            # A new phase starts in each row in which the node goes down or comes up.
            for is_up, phase in groupby(statuses, key=lambda status: status[0]):
                _, number = next(phase)
                y = self._row_y(number, first) if number > first else 0
                yield Phase(name, "up" if is_up else "down", y)

    def _list_row(self, number: int, first: int, accent: str) -> Iterator[Mark | Shape]:
        """Yield a row. The current step has an accent, and so does the one that broke a rule."""
        row = self.rows[number]
        row_id = f"row/{number}"
        y = self._row_y(number, first)
        time_us = clock_us(self.trace, row.step)
        if self.layout.left and time_us is not None and not row.skipped:
            yield Time(f"{row_id}/time", _format_time(time_us), y)
        if row.step.kind == "start":
            for name, x in self.layout.lanes.items():
                yield Circle(f"{row_id}/{name}", x, self.top + y, 3, fill="muted")
        elif row.skipped or not row.step.actor or row.step.kind == "violation":
            width = self.layout.form.width - self.layout.left - 16
            is_bad = row.step.kind in ("violation", "partition") and not row.skipped
            yield Banner(row_id, _first_that_fits(list_banner_texts(row), width / BOLD), is_bad, y)
        elif row.step.kind in MESSAGES:
            yield from self._list_message(row_id, row, self._find_sent_y(row, first), y, accent)
        else:
            yield from self._list_local_event(row_id, row, y, accent)

    def _find_sent_y(self, row: Row, first: int) -> float:
        """Return the y at which a message was sent: between two rows if its step has none."""
        index = row.step.detail.sent_in
        number = bisect_left(self._step_indexes, index)
        offset = 0 if self._step_indexes[number] == index else self.pitch / 2
        return max(self._row_y(number, first) - offset, 0)

    def _list_message(
        self, row_id: str, row: Row, sent_y: float, y: float, accent: str
    ) -> Iterator[Mark | Shape]:
        detail = row.step.detail
        yield Arrow(
            row_id,
            detail.sender,
            row.step.actor,
            accent or "blue",
            f"{detail.sender} → {row.step.actor}: {message_text(detail, is_named=True)}",
            fate="arrived" if row.step.kind == "deliver" else "lost",
            tail_y=sent_y,
            y=y,
            is_current=bool(accent),
        )
        yield from self._draw_label(row_id, row, message_text(detail), y, accent)

    def _list_local_event(
        self, row_id: str, row: Row, y: float, accent: str
    ) -> Iterator[Mark | Shape]:
        icon, templates = SIGNS[row.step.kind]
        role = accent or "muted"
        yield Sign(row_id, row.step.actor, icon, "bad" if icon == "bolt" else role, y=y)
        times = f" ×{row.times}" if row.times > 1 else ""
        text = Words(
            *(
                template.format(n=row.step.actor, **row.step.detail) + times
                for template in templates
            )
        )
        yield from self._draw_label(row_id, row, text, y, accent)

    def _draw_label(
        self, row_id: str, row: Row, text: str | Words, row_y: float, accent: str
    ) -> Iterator[Shape]:
        """Yield a row's label and the node's new state in the column beside the lifelines."""
        x = self.layout.lanes[row.step.actor]
        y = self.top + row_y
        left = self.layout.column
        right = self.layout.form.width - 2
        width = right - left
        if left - x > 20:
            yield Line(f"{row_id}/guide", x + 10, y, left - 4, y, width=1, dashed=True, layer=-2)
        if row.mark and widest(headline(row)) <= width - 4:
            # The protocol's own sentence on an outcome or a mistake replaces the usual label.
            bounds = left - 3, y - 9, width + 3, 18
            yield Rect(f"{row_id}/ground", *bounds, r=4, fill=f"tint:{accent}")
            yield Label(f"{row_id}/text", left, y, headline(row), anchor="start")
            return
        state = new_state(row) or answer_in(row)
        remaining_width = width - widest(state, weight=600) - 8
        if state and remaining_width >= min(widest(text), width / 2):
            width = remaining_width
            fill = "text:bad" if accent == "bad" else "ink"
            yield Label(f"{row_id}/state", right, y, state, anchor="end", fill=fill, weight=600)
        fill = f"text:{accent}" if accent else "ink"
        yield Label(
            f"{row_id}/text", left, y, _fit_label(row, text, width), anchor="start", fill=fill
        )

    def _list_flights(self, number: int, y: float, index: int) -> Iterator[Mark | Shape]:
        """Yield the messages of a row that have not arrived by the step with this index."""
        row = self.rows[number]
        lanes = self.layout.lanes
        line_of_message: dict[int, int] = {}
        for line, group in enumerate(self._undelivered[number], 1):
            line_of_message |= {message.message: line for message in group}
            yield self._label_flight(group, self.top + y + line * self.pitch, index)
        for message in _list_sent_messages(row):
            has_ended = message.message in self._ends and self._ends[message.message] <= index
            if has_ended or not {message.sender, message.to} <= lanes.keys():
                continue
            yield Arrow(
                f"sent/{message.message}",
                message.sender,
                message.to,
                "muted",
                f"{message.sender} → {message.to}: {message_text(message, is_named=True)}",
                fate="lost" if self._is_lost(message, index) else "in flight",
                tail_y=y,
                # It ends on its own line, or else just below its row.
                y=y + line_of_message.get(message.message, 0.6) * self.pitch,
            )

    def _is_lost(self, message: Frozen, index: int) -> bool:
        return message.message in self._losses and self._losses[message.message] <= index

    def _label_flight(self, group: list[Frozen], y: float, index: int) -> Label:
        """Return one label for the undelivered messages of a broadcast."""
        message = group[0]
        if any(member.arguments != message.arguments for member in group):
            message = message.evolve(arguments=())
        is_lost = all(self._is_lost(member, index) for member in group)
        status = Words("lost", "丢失") if is_lost else Words("in flight", "在途")
        left = self.layout.column
        label = message_label(message, self.layout.form.width - left - widest(status) - 16)
        text = say("{x}: {fate}", "{x}：{fate}", x=label, fate=status)
        fill = "text:bad" if is_lost else "muted"
        return Label(f"sent/{message.message}/text", left, y, text, anchor="start", fill=fill)


def _first_that_fits(texts: Sequence[Words], width: float) -> Words:
    fitting = (text for text in texts if widest(text) <= width)
    return next(fitting, fit(texts[-1], width))


def _fit_label(row: Row, text: str | Words, width: float) -> str | Words:
    return message_label(row.step.detail, width) if row.step.kind in MESSAGES else fit(text, width)


def _format_time(time_us: int) -> str:
    if time_us < 1_000_000:
        return f"{time_us // 1000} ms"
    return f"{time_us / 1e6:.2f} s" if time_us < 99_000_000 else f"{time_us // 1_000_000} s"
