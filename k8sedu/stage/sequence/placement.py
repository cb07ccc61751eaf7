"""Give a row to each mark of a sequence diagram whose labels are on its arrows.

Rows follow the order of events, not their distance in time, so that a millisecond and a second are
both readable. What happens later is lower. What happens at once on different lifelines may share a
row. A label stands above the tail of its arrow, and the arrow moves down until the label is free.
The arrows of a broadcast share one tail and one label.

A *turn* is the number of an animation's frame.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from statistics import median
from typing import NamedTuple

from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.stage.sequence.label_room import (
    LANE_MARGIN,
    Room,
    Segment,
    break_lines,
    measure_gap,
    measure_lines,
)
from k8sedu.stage.sequence.marks import (
    CELL_HEIGHT,
    LINE_HEIGHT,
    SHORTFALL,
    SIGN_RADIUS,
    Arrow,
    Banner,
    Mark,
    Paper,
    Phase,
    Sign,
    State,
    Text,
    Time,
    measure_state,
)

NEVER = 1 << 62
TIME_STEP = 4.0
"""How much lower a later moment is at least."""
LOOK_BACK = 4 * LINE_HEIGHT
"""How far a label can reach above the row of its moment."""
DROPS = (10.0, 16.0, 24.0, 34.0)
"""How far the quickest arrow falls. A diagram takes the largest value with which it fits."""
RECENT_FLIGHTS = 9
"""How many of the latest messages define the usual delay."""


class Event(NamedTuple):
    """A mark without a row yet. An arrow has two events: its sending, and its end."""

    turn: int
    time_us: int
    mark: Mark
    is_end: bool = False
    is_timed: bool = True
    """False for a state that is older than the diagram, whose row gets no time."""


class Placed(NamedTuple):
    """A mark with its row, the turn in which it appears, and for an arrow that in which it ends."""

    mark: Mark
    turn: int
    end_turn: int = NEVER


class Rows(NamedTuple):
    """The marks of a diagram, and how far down it reaches after each turn that has an event."""

    marks: list[Placed]
    depths: dict[int, float]
    height: float
    moments: dict[int, float]
    """A time → its first row."""


def fit_rows(events: Sequence[Event], paper: Paper) -> Rows:
    """Place events, which are in the order of time, with the steepest arrows that fit the paper."""
    tightest, *steeper_drops = DROPS
    rows = _Placer(paper, tightest).place(events)
    view_height = paper.bottom - paper.top
    for drop in steeper_drops if rows.height < view_height else ():
        steeper_rows = _Placer(paper, drop).place(events)
        if steeper_rows.height > view_height:
            break
        rows = steeper_rows
    return rows


def format_time(time_us: int) -> str:
    """Write the time of a row.

    >>> format_time(4_006_200), format_time(120_000), format_time(1_250)
    ('4.006 s', '120 ms', '1.2 ms')
    """
    if time_us < 100_000:
        return f"{round(time_us / 1000, 1):g} ms"
    if time_us < 1_000_000:
        return f"{time_us // 1000} ms"
    return f"{time_us // 1_000_000}.{time_us // 1000 % 1000:03} s"


class _Placer:
    """Places one event after the other, and never moves an earlier one."""

    def __init__(self, paper: Paper, drop: float) -> None:
        self._paper = paper
        self._drop = drop
        self._gap = measure_gap(paper)
        self._room = Room([Box(0, -LOOK_BACK, paper.right, LOOK_BACK + 2)])
        self._marks: list[Placed] = []
        self._floor = 0.0
        """The highest row that the current moment may use."""
        self._lowest = 0.0
        """The lowest row so far."""
        self._depth = 0.0
        """The lower edge of all that is drawn so far."""
        self._lane_ys = dict.fromkeys(paper.lanes, 0.0)
        self._broadcasts: dict[tuple[object, ...], float] = {}
        """The sender, direction and content of each label of this moment → its arrows' tail."""
        self._arrival_ys: dict[str, float] = {}
        """The row of this moment's last arrival at each lifeline."""
        self._boxes: list[Box] = []
        """All reserved boxes. The room forgets those that are far above."""
        self._in_flight: dict[str, int] = {}
        """The id of an arrow → its position in `_marks`."""
        self._sent_us: dict[str, int] = {}
        self._delays_us: deque[int] = deque(maxlen=RECENT_FLIGHTS)

    def place(self, events: Iterable[Event]) -> Rows:
        depths = {}
        timed_rows = []
        time_us = None
        for event in events:
            if isinstance(event.mark, Phase):
                y = self._lane_ys[event.mark.lane] if event.time_us == time_us else self._lowest
                y = max(y, self._lane_ys[event.mark.lane])
                self._marks.append(Placed(event.mark._replace(y=y), event.turn))
                continue
            if event.time_us != time_us:
                self._begin_moment(event, pause_us=event.time_us - (time_us or 0))
                time_us = event.time_us
            y = self._place_event(event)
            self._lowest = max(self._lowest, y)
            self._depth = max(self._depth, y + CELL_HEIGHT / 2)
            depths[event.turn] = self._depth
            if event.is_timed:
                timed_rows.append((event, y))
        self._end_open_arrows()
        self._move_crossed_labels()
        moments = {event.time_us: y for event, y in reversed(timed_rows)}
        return Rows([*self._marks, *_label_times(timed_rows)], depths, self._depth, moments)

    def _begin_moment(self, event: Event, *, pause_us: int) -> None:
        # What no message has caused may be much later, and so may the end of a slow message.
        # Each needs room for a time of its own, or it would seem to belong to the time above.
        is_late = bool(self._delays_us) and pause_us > 2 * median(self._delays_us)
        needs_time = bool(self._lowest) and (is_late or not event.is_end)
        self._floor = self._lowest + (LINE_HEIGHT if needs_time else TIME_STEP)
        self._room.keep_near(Box(0, self._floor - LOOK_BACK, self._paper.right, NEVER))
        self._broadcasts.clear()
        self._arrival_ys.clear()

    def _place_event(self, event: Event) -> float:
        """Add a mark, and return its row."""
        mark = event.mark
        if isinstance(mark, Arrow) and event.is_end:
            self._delays_us.append(event.time_us - self._sent_us.pop(mark.id))
            return self._end_arrow(mark, event.turn)
        if isinstance(mark, Arrow):
            self._sent_us[mark.id] = event.time_us
            self._in_flight[mark.id] = len(self._marks)
            mark = self._start_arrow(mark)
        elif isinstance(mark, Sign):
            mark = self._place_sign(mark)
        elif isinstance(mark, State):
            box = measure_state(mark, self._paper)
            mark = mark._replace(y=self._reserve_on_lane(mark.lane, box))
        elif isinstance(mark, Banner):
            mark = self._place_banner(mark)
        self._marks.append(Placed(mark, event.turn))
        return mark.tail_y if isinstance(mark, Arrow) else mark.y

    def _start_arrow(self, arrow: Arrow) -> Arrow:
        tail_x = self._paper.lanes[arrow.sender]
        tip_x = self._paper.lanes[arrow.receiver]
        broadcast = arrow.sender, tip_x > tail_x, arrow.clauses
        text = None
        if broadcast not in self._broadcasts:
            text = self._place_tail_label(arrow, is_rightward=tip_x > tail_x)
            self._broadcasts[broadcast] = text.box.y + text.box.h + 1
        y = self._broadcasts[broadcast]
        self._lane_ys[arrow.sender] = max(self._lane_ys[arrow.sender], y)
        # Until its end is known, an arrow keeps the room that it needs if it is quick.
        self._room.segments.append(Segment(tail_x, y, tip_x, y + self._drop))
        self._depth = max(self._depth, y + self._drop + TIME_STEP)
        return arrow._replace(tail_y=y, text=text)

    def _place_tail_label(self, arrow: Arrow, *, is_rightward: bool) -> Text:
        paper = self._paper
        lines = break_lines(arrow.clauses, self._gap)
        width, height = measure_lines(lines)
        # Near its tail, where the arrow is still close below it.
        inset = min(max((self._gap - width) / 2, LANE_MARGIN), 6 * LANE_MARGIN)
        x = paper.lanes[arrow.sender]
        left = x + inset if is_rightward else x - inset - width
        left = min(max(left, paper.left), paper.right - width)
        y = max(self._floor, self._lane_ys[arrow.sender])
        return Text(lines, self._reserve(Box(left, y - height - 1, width, height)))

    def _reserve(self, box: Box) -> Box:
        """Return the first free place for a box, and keep later labels away from it."""
        box = self._room.lower_until_free(box)
        self._room.boxes.append(box)
        self._boxes.append(box)
        return box

    def _end_arrow(self, arrow: Arrow, turn: int) -> float:
        position = self._in_flight.pop(arrow.id)
        sent, sent_turn, _ = self._marks[position]
        assert isinstance(sent, Arrow)
        # Arrows that arrive together meet in one point, above what the first of them causes.
        lane_y = self._lane_ys[arrow.receiver]
        highest = self._arrival_ys.get(arrow.receiver, max(self._floor, lane_y + TIME_STEP))
        y = self._arrival_ys[arrow.receiver] = max(highest, sent.tail_y + self._drop)
        self._lane_ys[arrow.receiver] = max(y, lane_y)
        ended = sent._replace(y=y)
        self._room.segments.append(self._find_segment(ended))
        if ended.fate == "lost":
            x = self._paper.lanes[ended.receiver]
            reach = SHORTFALL + SIGN_RADIUS
            self._room.boxes.append(Box(x - reach, y - SIGN_RADIUS, 2 * reach, 2 * SIGN_RADIUS))
        self._marks[position] = Placed(ended, sent_turn, turn)
        return y

    def _end_open_arrows(self) -> None:
        """An arrow that outlasts the diagram points to its lower edge."""
        for position in self._in_flight.values():
            placed = self._marks[position]
            self._marks[position] = placed._replace(mark=placed.mark._replace(y=self._depth))

    def _move_crossed_labels(self) -> None:
        """Move each label that a slow arrow has crossed, if its own arrow has a free place."""
        arrows = {
            position: mark
            for position, (mark, _, _) in enumerate(self._marks)
            if isinstance(mark, Arrow)
        }
        segments = {position: self._find_segment(arrow) for position, arrow in arrows.items()}
        slow_segments = [line for line in segments.values() if line.y2 - line.y1 > self._drop]
        for position, arrow in arrows.items():
            text = arrow.text
            if not text or not any(line.crosses(text.box) for line in slow_segments):
                continue
            line = segments[position]
            left = min(line.x1, line.x2)
            area = Box(left, text.box.y, abs(line.x2 - line.x1), text.box.h + self._drop)
            room = Room([box for box in self._boxes if box != text.box], [*segments.values()])
            room.keep_near(area)
            if moved := room.place_along(text.lines, line, area):
                self._boxes[self._boxes.index(text.box)] = moved.box
                self._marks[position] = self._marks[position]._replace(
                    mark=arrow._replace(text=moved)
                )

    def _find_segment(self, arrow: Arrow) -> Segment:
        lanes = self._paper.lanes
        return Segment(lanes[arrow.sender], arrow.tail_y, lanes[arrow.receiver], arrow.y)

    def _place_sign(self, sign: Sign) -> Sign:
        """The words go to the side that has more room."""
        paper = self._paper
        x = paper.lanes[sign.lane]
        reach = SIGN_RADIUS + 3
        room_left = x - reach - paper.left
        room_right = paper.right - x - reach
        is_on_left = widest(sign.words) > room_right and room_left > room_right
        words = fit(sign.words, room_left if is_on_left else room_right)
        width = widest(words)
        left = x - reach - width if is_on_left else x - reach
        y = self._reserve_on_lane(sign.lane, Box(left, 0, width + 2 * reach, 2 * SIGN_RADIUS))
        box = Box(left if is_on_left else x + reach, y - LINE_HEIGHT / 2, width, LINE_HEIGHT)
        return sign._replace(y=y, text=Text((words,), box, "end" if is_on_left else "start"))

    def _reserve_on_lane(self, lane: str, box: Box) -> float:
        """Reserve a box below the last event of a lifeline, and return the y of its center."""
        top = max(self._floor - box.h / 2, self._lane_ys[lane] + 2)
        box = self._reserve(box._replace(y=top))
        self._lane_ys[lane] = box.y + box.h
        return box.level

    def _place_banner(self, banner: Banner) -> Banner:
        paper = self._paper
        top = max(self._floor, *self._lane_ys.values()) + 2
        box = self._reserve(Box(paper.left, top, paper.right - paper.left, CELL_HEIGHT))
        self._lane_ys = dict.fromkeys(paper.lanes, box.y + box.h)
        return banner._replace(y=box.level, words=fit(banner.words, 0.85 * box.w))


def _label_times(timed_rows: Iterable[tuple[Event, float]]) -> Iterator[Placed]:
    """Yield a label at the first row of each moment that has room for one."""
    last_y = -LINE_HEIGHT
    last_words = ""
    for event, y in timed_rows:
        if y >= last_y + LINE_HEIGHT and (words := format_time(event.time_us)) != last_words:
            last_y = y
            last_words = words
            yield Placed(Time(f"time/{event.time_us}", words, y), event.turn)
