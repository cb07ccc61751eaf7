"""Draw one lane per server on a linear time axis, once for each window.

The color of a lane is the server's role, and the slope in it is the time left on its election
timer. Requests and granted votes are arrows between the lanes. The peach band is the silence of a
leader that has crashed: from its last heartbeat until the first timer runs out.

A partition is a dashed line between the lanes of its sides, and a message across it ends there.

Left out: refusals, acknowledgements, messages to a server that is down, a leader's messages
across a partition, and arrows that would lie on each other. A sequence diagram, which has the lanes
without the ring, leaves out only the messages to a server that is down.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import replace
from itertools import groupby, pairwise
from typing import NamedTuple, cast

from k8sedu.language import Words, say
from k8sedu.raft.frames import MessageFrame, NodeFrame, frame_of
from k8sedu.raft.views.election.account import LEADER_CONTACT_KINDS, ends_silence
from k8sedu.raft.views.election.events import UNRECORDED
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.partitions import majority_of, read_cut, sides_of
from k8sedu.raft.views.election.traffic import describe_message
from k8sedu.raft.views.election.windows import SHORT_VOTE_SHARE, Window
from k8sedu.sim.network import Sides
from k8sedu.stage.layout.text_styles import body_right
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.shapes import Group, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen, Step, Trace

ARROW_COLORS = {
    "heartbeat": "blue",
    "append_entries": "blue",
    "install_snapshot": "blue",
    "request_vote": "orange",
    "pre_vote": "orange",
    "timeout_now": "orange",
    "request_vote_reply": "green",
    "pre_vote_reply": "green",
}
"""Kind of message → the color of its arrow."""
ACKNOWLEDGMENTS = frozenset({"heartbeat_reply", "append_entries_reply"})
MEANINGS = {
    "blue": Words("from leader", "领导者发出"),
    "orange": Words("election", "选举"),
    "green": Words("reply", "回复"),
    "purple": Words("refusal", "拒绝"),
}
"""The color of an arrow → its name in the key of a sequence diagram."""
KEY_HEIGHT = 18
KEY_BELOW_LANES = 35
KEY_GAP = 10
MAX_SEQUENCE_ARROWS = 200
"""More arrows than these cannot be told apart, so the replies are left out."""
TOO_MANY = say(
    "Over {n} messages: not all are drawn", "消息超过 {n} 条，未全部画出", n=MAX_SEQUENCE_ARROWS
)
MAX_ARROWS_WITH_TOOLTIPS = 28
"""With more arrows of a leader in a window, they are faint, and have no tooltips."""
MIN_ARROW_DISTANCE = 45.0
"""A leader's message has no arrow if the next one to the same follower is closer than this."""
TERM_BRACKET_ROOM = 9.0
"""The room of the terms' brackets above the lanes."""

MAX_PITCH = 40
LANE_GAP = 2
MIN_LANE_HEIGHT = 16
LANE_HEIGHT_PER_PITCH = 0.72
HEAD_OVERHANG = 3
CROSS_SIZE = 6
SHADES = {"follower": 0.1, "pre_candidate": 0.18, "candidate": 0.4}
"""Role → the opacity of its lane."""
HEAD_LENGTH = 5
HEAD_ANGLE = 0.38
"""The angle between an arrow and each side of its head, in radians."""


class Stretch(NamedTuple):
    """A time in which a server keeps its role and its timer. The role includes "stopped", and
    "old_leader" while another server leads a later term.
    """

    start_us: int
    end_us: int
    role: str
    term: int
    due_us: int | None
    """When the election timer expires; None if it is not running."""


class Silence(NamedTuple):
    """The time in which the first candidate has not heard its leader."""

    start_us: int
    end_us: int
    is_over: bool
    """Whether the window has both ends: the last heartbeat, and the candidate."""
    crash_us: int = 0
    """When the leader crashed or was paused."""


class Cut(NamedTuple):
    """A time in which a partition has the same sides and voters. `majority` is a side, or ()."""

    start_us: int
    end_us: int
    sides: Sides
    majority: tuple[str, ...]
    voters: frozenset[str] = frozenset()


class Course(NamedTuple):
    """What happens in a window, as the lanes of every form need it."""

    window: Window
    steps: tuple[Step, ...]
    """The steps of the window, after the last one before it."""
    stretches: dict[str, list[Stretch]]
    messages: list[MessageFrame]
    silences: list[Silence]
    cuts: list[Cut]
    sequence: tuple[MessageFrame, ...] = ()
    """In a sequence diagram, the messages with their replies."""
    omits_replies: bool = False
    """Whether a sequence diagram was asked for, but has too many messages."""

    @classmethod
    def of(cls, trace: Trace, window: Window) -> Course:
        """Read a window of a run. O(steps in the window)."""
        window_steps = trace.between(window.start_us, window.until_us + 1)
        # A step at the very end that opens the next window belongs to that one.
        window_steps = (
            window_steps[: window.last_index + 1 - window_steps[0].index] if window_steps else ()
        )
        first = window_steps[0].index if window_steps else window.last_index + 1
        # The step before the window has the state in which the window begins.
        steps = (*trace[max(first - 1, 0) : first], *window_steps)
        steps = tuple(
            step._replace(kind=UNRECORDED) if trace.script.is_futile(step.index) else step
            for step in steps
        )
        stretches = _collect_stretches(steps, window)
        messages = _collect_messages(steps, window)
        return cls(
            window,
            steps,
            stretches,
            messages,
            _find_silences(steps, window),
            _find_partitions(steps, window),
        )

    def with_replies(self) -> Course:
        """Return the course as a sequence diagram, if its arrows can be told apart."""
        messages = _collect_messages(self.steps, self.window, has_replies=True)
        if len(messages) > MAX_SEQUENCE_ARROWS:
            return self._replace(omits_replies=True)
        return self._replace(sequence=tuple(messages))

    def between(self, start_us: int, end_us: int) -> Course:
        """Return the roles and messages of a part of the window."""
        until_us = min(end_us, self.window.until_us)
        window = self.window._replace(start_us=start_us, end_us=end_us, until_us=until_us)
        first = bisect_left(self.steps, start_us, key=lambda step: step.time_us)
        last = bisect_right(self.steps, until_us, key=lambda step: step.time_us)
        steps = self.steps[max(first - 1, 0) : last]
        cuts = _find_partitions(steps, window)
        return Course(
            window,
            steps,
            stretches=_collect_stretches(steps, window),
            messages=_collect_messages(steps, window),
            silences=[],
            cuts=cuts,
        )


def _collect_stretches(steps: tuple[Step, ...], window: Window) -> dict[str, list[Stretch]]:
    lanes: dict[str, list[Stretch]] = {name: [] for name in window.lanes}
    last_frames: dict[str, NodeFrame] = {}
    for step in steps:
        nodes = frame_of(step)["nodes"]
        time_us = max(step.time_us, window.start_us)
        for name, lane in lanes.items():
            node = nodes[name]
            if last_frames.get(name) is node:
                continue
            last_frames[name] = node
            is_up = node["status"] == "up"
            role = node["role"] if is_up else node["status"]
            state = role, node["term"], node["timer_due_us"] if is_up else None
            if lane and (lane[-1].role, lane[-1].term, lane[-1].due_us) == state:
                continue
            if lane:
                lane[-1] = lane[-1]._replace(end_us=time_us)
            lane.append(Stretch(time_us, window.until_us, *state))
    leaderships = [
        stretch for lane in lanes.values() for stretch in lane if stretch.role == "leader"
    ]
    if len({stretch.term for stretch in leaderships}) < 2:
        return lanes
    return {
        name: [part for stretch in lane for part in _split_leadership(stretch, leaderships)]
        for name, lane in lanes.items()
    }


def _split_leadership(stretch: Stretch, leaderships: list[Stretch]) -> Iterator[Stretch]:
    """Divide a leader's time into the parts with and without the leader of a later term."""
    if stretch.role != "leader":
        yield stretch
        return
    start_us = stretch.start_us
    for successor in sorted(rival for rival in leaderships if rival.term > stretch.term):
        first_us = max(successor.start_us, start_us)
        last_us = min(successor.end_us, stretch.end_us)
        if first_us < last_us:
            if start_us < first_us:
                yield stretch._replace(start_us=start_us, end_us=first_us)
            yield stretch._replace(start_us=first_us, end_us=last_us, role="old_leader")
            start_us = last_us
    # The rest of the stretch. One without a duration is kept if nothing was split off.
    if start_us < stretch.end_us or start_us == stretch.start_us:
        yield stretch._replace(start_us=start_us)


def _collect_messages(
    steps: tuple[Step, ...], window: Window, *, has_replies: bool = False
) -> list[MessageFrame]:
    """Return the messages that get an arrow; the module's docstring says which do not."""
    messages: dict[str, MessageFrame] = {}
    loss_steps: dict[str, Step] = {}
    for step in steps:
        messages.update(frame_of(step)["messages"])
        if step.kind in ("message_lost", "message_dropped"):
            loss_steps[str(step.detail.get("message"))] = step
    visible = []
    for number, message in messages.items():
        is_ack_or_refusal = message["reject"] or message["kind"] in ACKNOWLEDGMENTS
        has_arrow = has_replies if is_ack_or_refusal else message["kind"] in ARROW_COLORS
        if not has_arrow or message["sent_us"] < window.start_us:
            continue
        if message["sender"] not in window.lanes or message["receiver"] not in window.lanes:
            continue
        # Judge a message by the state when it was lost, or else at the end of the window.
        last_step = loss_steps.get(number, steps[-1])
        is_down = frame_of(last_step)["nodes"][message["receiver"]]["status"] == "stopped"
        is_blocked = (message["sender"], message["receiver"]) in frame_of(last_step)["blocked"]
        is_undelivered = number in loss_steps or message["due_us"] > last_step.time_us
        if is_blocked and is_undelivered and _is_replication(message) and not has_replies:
            continue
        if number not in loss_steps and not (is_down and message["due_us"] > last_step.time_us):
            visible.append(message)
        elif not is_down:
            visible.append(cast("MessageFrame", Frozen(message, lost=True)))
    return visible


def _find_silences(steps: tuple[Step, ...], window: Window) -> list[Silence]:
    crash_us = window.before.silent_since_us
    if crash_us is not None and crash_us >= window.start_us:
        crash_us = None  # the steps of this window contain the crash
    silences = []
    heard_us: dict[str, int] = {}
    for before, step in pairwise(steps):
        if step.kind in LEADER_CONTACT_KINDS:
            heard_us[step.actor] = step.time_us
        elif step.kind in ("crash", "pause") and leaders(frame_of(before)) == [step.actor]:
            crash_us = step.time_us
        elif crash_us is not None and ends_silence(step):
            # Start at the last contact of this server, or else of any server, or else at the crash.
            start_us = heard_us.get(step.actor, max(heard_us.values(), default=crash_us))
            is_measured = step.actor in heard_us or (step.kind == "resume" and bool(heard_us))
            silences.append(Silence(start_us, step.time_us, is_measured, crash_us))
            crash_us = None
            heard_us = {}
    if crash_us is not None:
        start_us = max(heard_us.values(), default=crash_us)
        silences.append(Silence(start_us, window.until_us, is_over=False, crash_us=crash_us))
    return silences


def _find_partitions(steps: tuple[Step, ...], window: Window) -> list[Cut]:
    runs = groupby(steps, key=lambda step: read_cut(frame_of(step)))
    first_steps = [next(run) for _, run in runs]
    ends = [*(step.time_us for step in first_steps[1:]), window.until_us]
    cuts = []
    for step, end_us in zip(first_steps, ends, strict=False):
        frame = frame_of(step)
        start_us = max(step.time_us, window.start_us)
        if len(sides := sides_of(frame)) > 1 and end_us > start_us:
            _, voters = read_cut(frame)
            cuts.append(Cut(start_us, end_us, sides, majority_of(frame), voters))
    return cuts


class Lanes(NamedTuple):
    """The geometry of the lanes of one window."""

    axis: TimeAxis
    box: Box
    names: tuple[str, ...]
    pitch: float

    @classmethod
    def of(cls, window: Window, box: Box, servers: int) -> Lanes:
        """Divide a box. If servers are left out, the last line says how many."""
        lines = len(window.lanes)
        if servers > lines:
            lines += 1
        axis = TimeAxis(
            window.start_us,
            window.end_us,
            box.x,
            box.x + box.w,
            box.y - TERM_BRACKET_ROOM,
            box.y + box.h,
        )
        return cls(axis, box, window.lanes, min(box.h / lines, MAX_PITCH))

    @property
    def high(self) -> float:
        """The height of a lane."""
        preferred_height = max(self.pitch * LANE_HEIGHT_PER_PITCH, MIN_LANE_HEIGHT)
        return round(min(self.pitch - LANE_GAP, preferred_height), 1)

    def x(self, time_us: float) -> float:
        """Return the place of a time."""
        return round(self.axis.x(time_us), 1)

    def y(self, name: str) -> float:
        """Return the middle of a server's lane."""
        return round(self.box.y + (self.names.index(name) + 0.5) * self.pitch, 1)


def draw_lanes(course: Course, grid: Lanes, full_us: int) -> Group:
    """Draw everything that the playhead uncovers."""
    parts: list[Shape] = []
    for silence in course.silences:
        # Only the crash tells that a heartbeat was the last one.
        opacity = Ramp(silence.crash_us, silence.crash_us, 0.0, 0.5)
        parts.append(replace(draw_band(silence, grid.axis, grid.box), opacity=opacity))
    for cut in course.cuts:
        parts += _draw_partition(cut, grid)
    for name, stretches in course.stretches.items():
        parts += _draw_lane(name, stretches, grid, full_us)
    parts += _draw_arrows(_distinct_messages(course, grid), grid, course)
    return Group("lanes", 0, 0, tuple(parts))


def draw_band(silence: Silence, axis: TimeAxis, box: Box) -> Path:
    """Draw the peach band of a time without a leader."""
    left = round(axis.x(silence.start_us), 1)
    right = round(axis.x(silence.end_us), 1)
    outline = f"M{left},{box.y}H{right}V{box.y + box.h - LANE_GAP}H{left}Z"
    return Path(f"silence/{silence.start_us}", outline, fill="tint:vermillion", opacity=0.5)


def _draw_partition(cut: Cut, grid: Lanes) -> Iterator[Shape]:
    """Draw the line between two sides, and a peach background for the lanes without a majority."""
    left = grid.x(cut.start_us)
    right = grid.x(cut.end_us)
    side_of = {name: side for side in cut.sides for name in side}
    for number, (side, run) in enumerate(groupby(grid.names, side_of.get)):
        names = list(run)
        shape_id = f"cut/{cut.start_us}/{number}"
        top = round(grid.y(names[0]) - grid.pitch / 2, 1)
        height = round(len(names) * grid.pitch, 1)
        if side != cut.majority:
            outline = f"M{left},{top}H{right}v{height}H{left}Z"
            yield Path(f"{shape_id}/ground", outline, fill="tint:vermillion", opacity=0.5)
        if number:
            yield Line(shape_id, left, top, right, top, stroke="bad", width=2, dashed=True)


def group_by_role(stretches: list[Stretch]) -> Iterator[tuple[str, list[Stretch]]]:
    """Join the stretches in which a server keeps its role."""
    for role, run in groupby(stretches, key=lambda stretch: stretch.role):
        yield role, list(run)


def _draw_lane(name: str, stretches: list[Stretch], grid: Lanes, full_us: int) -> Iterator[Shape]:
    y = grid.y(name)
    top = round(y - grid.high / 2, 1)
    bottom = round(y + grid.high / 2, 1)
    for number, (role, run) in enumerate(group_by_role(stretches)):
        shape_id = f"lane/{name}/{run[0].start_us}/{number}"
        left = grid.x(run[0].start_us)
        right = grid.x(run[-1].end_us)
        if role == "leader":
            yield Rect(shape_id, left, top, round(right - left, 1), grid.high, fill="blue")
        elif role == "old_leader":
            area = left, top, round(right - left, 1), grid.high
            yield Rect(shape_id, *area, fill="tint:blue")
        elif role == "paused":
            yield Line(shape_id, left, bottom, right, bottom, stroke="grey", dashed=True)
        elif role != "stopped":
            color = "grey" if role == "follower" else "orange"
            outline = f"M{left},{top}H{right}V{bottom}H{left}Z"
            shade = SHADES[role]
            yield Path(shape_id, outline, fill=color, opacity=shade)
            if slopes := "".join(
                _outline_timer_slope(stretch, grid, bottom, full_us) for stretch in run
            ):
                yield Path(f"{shape_id}/timer", slopes, fill=color, opacity=0.3)


def _outline_timer_slope(stretch: Stretch, grid: Lanes, bottom: float, full_us: int) -> str:
    """Return the outline of a wedge whose height is the time left on the election timer."""
    if stretch.due_us is None or stretch.end_us <= stretch.start_us:
        return ""
    times_left_us = (stretch.due_us - stretch.start_us, stretch.due_us - stretch.end_us)
    shares = (min(max(left_us / full_us, 0), 1) for left_us in times_left_us)
    start_y, end_y = (round(bottom - grid.high * share, 1) for share in shares)
    left = grid.x(stretch.start_us)
    right = grid.x(stretch.end_us)
    return f"M{left},{bottom}V{start_y}L{right},{end_y}V{bottom}Z"


def _distinct_messages(course: Course, grid: Lanes) -> list[MessageFrame]:
    """Return the messages whose arrows one can tell apart: of a leader's burst only the last, and
    no votes if their round trips are too short for the axis. A lost message is always drawn.
    """
    if course.sequence:
        return list(course.sequence)
    axis_us = grid.axis.end_us - grid.axis.start_us
    min_gap_us = MIN_ARROW_DISTANCE * axis_us / grid.box.w
    votes = (message for message in course.messages if not _is_replication(message))
    has_votes = any(
        2 * (vote["due_us"] - vote["sent_us"]) >= SHORT_VOTE_SHARE * axis_us for vote in votes
    )
    next_us: dict[tuple[str, str], int] = {}
    distinct = []
    for message in reversed(course.messages):
        sent_us = message["sent_us"]
        link = (message["sender"], message["receiver"])
        if message["lost"]:
            is_distinct = True
        elif _is_replication(message):
            is_distinct = next_us.get(link, math.inf) - sent_us >= min_gap_us
            next_us[link] = sent_us
        else:
            is_distinct = has_votes
        if is_distinct:
            distinct.append(message)
    return distinct[::-1]


def _is_replication(message: MessageFrame) -> bool:
    """Return whether a message is a heartbeat, or carries entries or a snapshot."""
    return ARROW_COLORS.get(message["kind"]) == "blue"


def _choose_color(message: MessageFrame) -> str:
    return "purple" if message["reject"] else ARROW_COLORS.get(message["kind"], "green")


def draw_arrow_key(course: Course, grid: Lanes) -> Iterator[Shape]:
    """Say below the ruler of a sequence diagram what its colors mean, or what it leaves out."""
    colors = set(map(_choose_color, course.sequence))
    right = grid.axis.right
    y = grid.box.y + grid.box.h + KEY_BELOW_LANES
    if course.omits_replies:
        yield body_right("arrows/key/omitted", right, y, TOO_MANY)
    for color, meaning in reversed(MEANINGS.items()):
        if color in colors:
            text = say("→ {m}", "→ {m}", m=meaning)
            yield body_right(f"arrows/key/{color}", right, y, text, fill=f"text:{color}")
            right -= widest(text) + KEY_GAP


def _is_crowded(messages: list[MessageFrame]) -> bool:
    return sum(_is_replication(message) for message in messages) > MAX_ARROWS_WITH_TOOLTIPS


def _draw_arrows(messages: list[MessageFrame], grid: Lanes, course: Course) -> Iterator[Shape]:
    faint_outlines: list[str] = []
    crosses: list[str] = []
    is_crowded = _is_crowded(messages) and not course.sequence
    for message in messages:
        color = _choose_color(message)
        outline, cross = _arrow_outlines(message, grid, course)
        crosses.append(cross)
        if color == "blue" and is_crowded:
            faint_outlines.append(outline)
            continue
        ink = color if color == "green" else f"text:{color}"
        width = 1.6 if color == "green" and not course.sequence else 0.9
        opacity = 0.9 if color == "blue" else 1.0
        tooltip = describe_message(message["kind"], message["sender"], message["receiver"])
        shape_id = f"arrow/{message['id']}"
        yield Path(
            shape_id, outline, fill=ink, stroke=ink, width=width, opacity=opacity, label=tooltip
        )
    if faint_outlines:
        ink = "text:blue"
        yield Path("arrows", "".join(faint_outlines), fill=ink, stroke=ink, width=0.7, opacity=0.5)
    if any(crosses):
        yield Path("arrows/lost", "".join(crosses), stroke="bad", width=1.3)


def _locate_loss(message: MessageFrame, grid: Lanes, cuts: list[Cut]) -> float:
    """Return the share of its way at which a lost message ends: on the line of the partition, or
    else just inside its receiver's lane. Anywhere else, the cross would blame a bystander.
    """
    sender = message["sender"]
    receiver = message["receiver"]
    first = grid.names.index(sender)
    last = grid.names.index(receiver)
    crossed_lanes = (
        grid.names[first : last + 1] if first < last else grid.names[last : first + 1][::-1]
    )
    for cut in cuts:
        if cut.start_us <= message["due_us"] and message["sent_us"] < cut.end_us:
            side = next((side for side in cut.sides if sender in side), ())
            if receiver not in side:
                lanes_on_own_side = next(
                    number for number, name in enumerate(crossed_lanes) if name not in side
                )
                # The arrow starts in the middle of its sender's lane, hence the half lane.
                return (lanes_on_own_side - 0.5) / (len(crossed_lanes) - 1)
    return 1 - 0.25 / max(len(crossed_lanes) - 1, 1)


def _arrow_ends(
    message: MessageFrame, grid: Lanes, course: Course
) -> tuple[float, float, float, float, bool]:
    """Return the two ends of an arrow, and whether the window ends before the arrow does."""
    sent_us = message["sent_us"]
    due_us = max(message["due_us"], message["sent_us"] + 1)
    max_share = _locate_loss(message, grid, course.cuts) if message["lost"] else 1.0
    share = min(max_share, (course.window.until_us - sent_us) / (due_us - sent_us))
    x1 = grid.x(sent_us)
    y1 = grid.y(message["sender"])
    target_y = grid.y(message["receiver"])
    if course.sequence and not message["lost"] and not _is_replication(message):
        # End at the near edge of the lane, because a leader's bar would hide the head.
        target_y += math.copysign(grid.high / 2, y1 - target_y)
    x2 = grid.x(sent_us + share * (due_us - sent_us))
    y2 = round(y1 + share * (target_y - y1), 1)
    return x1, y1, x2, y2, share < max_share


def crossings(course: Course, grid: Lanes) -> Iterator[Box]:
    """Yield the boxes in which an arrow crosses the line of text of a lane. The faint arrows of a
    crowd are only a background.
    """
    messages = _distinct_messages(course, grid)
    half = LETTER / 2
    levels = [grid.y(name) for name in grid.names]
    is_crowded = _is_crowded(messages)
    for message in messages:
        if is_crowded and _is_replication(message):
            continue
        x1, y1, x2, y2, _ = _arrow_ends(message, grid, course)
        top, bottom = sorted((y1, y2))
        for y in levels:
            if top < bottom and top - half < y < bottom + half:
                # Interpolate where the arrow enters and leaves the line of text.
                edges = max(y - half, top), min(y + half, bottom)
                left, right = sorted(x1 + (x2 - x1) * (edge - y1) / (y2 - y1) for edge in edges)
                yield Box(left, y - 1, right - left, 2)


def _arrow_outlines(message: MessageFrame, grid: Lanes, course: Course) -> tuple[str, str]:
    """Return the outline of an arrow, and that of the cross at its end if the message is lost."""
    x1, y1, x2, y2, is_cut = _arrow_ends(message, grid, course)
    line = f"M{x1},{y1}L{x2},{y2}"
    # The curtain does not hide a head past the edge.
    if is_cut or x2 > grid.axis.right - HEAD_OVERHANG:
        return line, ""
    if message["lost"]:
        size = CROSS_SIZE
        top_left = f"{x2 - size / 2:.1f},{y2 - size / 2:.1f}"
        return line, f"M{top_left}l{size},{size}m0,-{size}l-{size},{size}"
    angle = math.atan2(y2 - y1, x2 - x1)
    left = _format_head_corner(x2, y2, angle + HEAD_ANGLE)
    right = _format_head_corner(x2, y2, angle - HEAD_ANGLE)
    return f"{line}M{x2},{y2}L{left}L{right}Z", ""


def _format_head_corner(tip_x: float, tip_y: float, angle: float) -> str:
    x = tip_x - HEAD_LENGTH * math.cos(angle)
    y = tip_y - HEAD_LENGTH * math.sin(angle)
    return f"{x:.1f},{y:.1f}"
