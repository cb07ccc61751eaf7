"""The lane of a client: its requests on the outer side, and its replies toward the store.

A lane is a horizontal line above or below the store. Adding `lane.inward * distance` to its y moves
toward the store in both cases. Each label has several wordings, and takes the longest that fits.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from k8sedu.etcd.views.requests import wording
from k8sedu.etcd.views.requests.description import spell_reply
from k8sedu.etcd.views.requests.history import Exchange, Period
from k8sedu.etcd.views.requests.layout import LABEL_OFFSET, LINE, NAME_MARGIN, Lane, Sheet
from k8sedu.etcd.views.requests.packing import Block, pack_blocks, wrap_wordings
from k8sedu.etcd.views.requests.value_labels import VALUE_WIDTHS
from k8sedu.language import Words, say
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

SPREAD = 4.0
"""How far the two arrows of an exchange are from its time, so that they never coincide."""
# Sizes in pixels: an icon, the heights of a name's badge, an outage's bar and a tick, and the line
# widths of an ordinary arrow and of the current one.
ICON = 13.0
BADGE = 26.0
OUTAGE = 17.0
TICK = 7.0
THIN = 1.3
THICK = 2.6
LABEL_ROOM = 26.0
"""The minimum room for a reply's label. Events of a watch that are closer share one."""
type Burst = tuple[Exchange, ...]
"""The replies that share a label."""
type Placements = dict[Exchange, tuple[float, Block]]
"""A request → the left edge and the wording of its label."""


def draw_lane_name(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    """Draw the badge at the left of a lane."""
    color = sheet.choose_color(lane.id)
    width = max(widest(lane.name, weight=700) + 10, BADGE)
    left = NAME_MARGIN / 2
    top = lane.y - BADGE / 2
    yield Rect(f"client/{lane.id}/badge", left, top, width, BADGE, r=BADGE / 2, fill=color)
    yield Label(
        f"client/{lane.id}/name",
        left + width / 2,
        lane.y,
        lane.name,
        weight=700,
        fill=f"on:{color}",
        label=", ".join(lane.clients),
    )


def draw_lane_ground(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    """Draw what the playhead uncovers: the line, outages, waits, KeepAlives and ticks."""
    axis = sheet.axis
    yield Line(f"client/{lane.id}/line", axis.left, lane.y, axis.right, lane.y)
    for exchange in lane.exchanges:
        if exchange.is_slow and not lane.is_dense:
            name = f"request/{lane.id}/{exchange.number}/wait"
            left = axis.x(exchange.start_us)
            right = axis.x(exchange.end_us)
            yield Line(name, left, lane.y, right, lane.y, stroke="orange", width=4)
    yield from _draw_stalls(sheet, lane)
    yield from _draw_outages(sheet, lane)
    yield from _draw_keep_alives(sheet, lane)
    yield from _draw_lost_leases(sheet, lane)
    if lane.is_dense:
        yield from _draw_ticks(sheet, lane)


def _draw_keep_alives(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    axis = sheet.axis
    keep_alives = (
        keep_alive
        for client in lane.clients
        for keep_alive in sheet.history.keep_alives.get(client, ())
    )
    in_view = (keep_alive for keep_alive in keep_alives if axis.holds(keep_alive.time_us))
    # Draw at most one dot per pixel.
    by_pixel = {round(axis.x(keep_alive.time_us)): keep_alive for keep_alive in in_view}
    radius = 2.5
    for x, keep_alive in by_pixel.items():
        name = f"keepalive/{lane.id}/{x}"
        center = x + 3, lane.y
        if keep_alive.is_confirmed:
            yield Circle(name, *center, radius, fill="green", label="KeepAlive")
        else:
            label = wording.UNCONFIRMED
            yield Circle(
                name, *center, radius, fill="paper", stroke="orange", width=THIN, label=label
            )


def _draw_lost_leases(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    axis = sheet.axis
    history = sheet.history
    steps = [step for name in lane.clients for step in history.list_lost_leases(name, sheet.period)]
    top = lane.y - LINE / 2
    notes = Notes(Box(axis.left, top, axis.right - axis.left, LINE))
    outages = [outage for outage in history.outages if outage.client == lane.id]
    for span in (*lane.exchanges, *outages):
        left = axis.x(span.start_us) - SPREAD
        notes.keep_clear(Box(left, top, axis.x(span.end_us) + SPREAD - left, LINE))
    # A label extends to the right, so the rightmost one claims its room first.
    for step in reversed(steps):
        name = f"keepalive/{lane.id}/lost/{step.index}"
        x = axis.x(step.time_us) + SPREAD
        texts = wording.list_lease_loss_wordings(step.detail["lease"])
        color = "text:vermillion"
        shapes: list[Shape] = [Icon(f"{name}/icon", x, lane.y, "cross", size=ICON, fill=color)]
        spots = [Spot(x + TICK, lane.y)]
        if label := notes.write(f"{name}/text", texts, spots, fill=color, halo="paper"):
            shapes.append(label)
        yield Group(
            name, 0, 0, tuple(shapes), opacity=since(step.time_us), layer=NOTES, label=texts[0]
        )


def _draw_outages(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    axis = sheet.axis
    for number, outage in enumerate(sheet.history.outages):
        if outage.client != lane.id or not outage.touches(sheet.period):
            continue
        name = f"outage/{lane.id}/{number}"
        left = axis.x(outage.start_us)
        box = Box(left, lane.y - OUTAGE / 2, axis.x(outage.end_us) - left, OUTAGE)
        text = wording.name_outage(outage)
        yield Rect(
            name,
            *box,
            r=4,
            fill="wash:vermillion",
            stroke="vermillion",
            width=1,
            dashed=True,
            label=text,
        )
        if not sheet.is_in_strip(outage):
            yield Label(
                f"{name}/text",
                left + 10,
                lane.y,
                text,
                anchor="start",
                fill="text:vermillion",
                opacity=since(outage.start_us),
                layer=NOTES,
            )


def _draw_stalls(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    axis = sheet.axis
    start_us, end_us = sheet.period
    for stall in sheet.history.stalls:
        if stall.client != lane.id or stall.start_us > end_us or stall.end_us < start_us:
            continue
        name = f"reply/{lane.id}/stall/{stall.start_us}"
        left = axis.x(stall.start_us)
        box = Box(left, lane.y - OUTAGE / 2, axis.x(stall.end_us) - left, OUTAGE)
        texts = wording.list_stall_wordings(stall.member)
        yield Rect(
            name,
            *box,
            r=4,
            fill="wash:orange",
            stroke="orange",
            width=1,
            dashed=True,
            label=texts[0],
        )
        if _is_line_empty(sheet, lane, (max(stall.start_us, start_us), min(stall.end_us, end_us))):
            spots = [Spot(left + TICK, lane.y)]
            opacity = since(stall.start_us)
            notes = Notes(box)
            notes.write(f"{name}/text", texts, spots, fill="text:orange", opacity=opacity)
            yield from (replace(label, layer=NOTES) for label in notes.labels)


def _is_line_empty(sheet: Sheet, lane: Lane, period: Period) -> bool:
    """Return whether no wait and no KeepAlive is drawn on a lane's line in a period."""
    keep_alives = sheet.history.keep_alives.get(lane.id, ())
    has_dots = any(period[0] <= keep_alive.time_us <= period[1] for keep_alive in keep_alives)
    waits = (exchange for exchange in lane.exchanges if exchange.is_slow or lane.is_dense)
    return not has_dots and not any(wait.touches((period[0], period[1] - 1)) for wait in waits)


def _draw_ticks(sheet: Sheet, lane: Lane) -> Iterator[Shape]:
    """A request is a tick away from the store, and a reply one toward it: longer if it is bad."""
    axis = sheet.axis
    requests = ""
    replies: dict[str, str] = {}
    for exchange in lane.exchanges:
        if exchange.command and axis.holds(exchange.start_us):
            requests += f"M{axis.x(exchange.start_us):.1f} 0V{-lane.inward * TICK}"
        if _has_reply(sheet, exchange):
            color = wording.choose_outcome_style(exchange).color
            length = TICK if color == "green" else 2 * TICK
            tick = f"M{axis.x(exchange.end_us):.1f} 0V{lane.inward * length}"
            replies[color] = replies.get(color, "") + tick
    if requests:
        yield Path(
            f"request/{lane.id}/ticks", requests, y=lane.y, stroke=sheet.choose_stroke(lane.id)
        )
    for color, ticks in replies.items():
        yield Path(f"reply/{lane.id}/ticks/{color}", ticks, y=lane.y, stroke=color)


def draw_count(sheet: Sheet, lane: Lane, time_us: int) -> Iterator[Shape]:
    """Count the ticks of a dense lane up to a time."""
    count = sum(
        bool(exchange.command) for exchange in lane.exchanges if exchange.start_us <= time_us
    )
    if count:
        y = lane.y - lane.inward * (LABEL_OFFSET + LINE / 2)
        yield Label(
            f"request/{lane.id}/count",
            sheet.axis.left,
            y,
            wording.count_requests(count),
            anchor="start",
            fill="muted",
            halo="paper",
            layer=NOTES,
        )


def _choose_halo(sheet: Sheet, lane: Lane) -> str | None:
    """Return a background for a lane's labels if an outer lane's arrows pass behind them."""
    is_crossed = any(
        other.inward == lane.inward and (lane.y - other.y) * lane.inward > 0
        for other in sheet.lanes
    )
    return "paper" if is_crossed else None


def place_requests(sheet: Sheet, lane: Lane, current: Exchange | None = None) -> Placements:
    """Divide the room among the labels of a lane's requests."""
    axis = sheet.axis
    requests = [exchange for exchange in lane.exchanges if exchange.command]
    points = [axis.x(request.start_us) for request in requests]
    choices = [
        wrap_wordings(
            _list_request_wordings(sheet, lane, request, is_current=request is current), lane.lines
        )
        for request in requests
    ]
    current_index = requests.index(current) if current else None
    placements = pack_blocks(
        points, choices, left=axis.left - SPREAD, right=axis.right, current=current_index
    )
    return dict(zip(requests, placements, strict=True))


def label_requests(sheet: Sheet, lane: Lane, placements: Placements) -> Iterator[Shape]:
    """Draw what the requests of a lane ask."""
    halo = _choose_halo(sheet, lane)
    for request, (left, block) in placements.items():
        top = lane.y + LABEL_OFFSET
        if lane.inward > 0:
            top = lane.y - LABEL_OFFSET - len(block.lines) * LINE
        if block.lines:
            name = f"request/{lane.id}/{request.number}/label"
            lines = _draw_block(name, block, halo=halo)
            yield Group(
                name,
                left,
                top,
                lines,
                opacity=since(request.start_us),
                layer=NOTES,
                label=request.command,
            )


def _draw_block(name: str, block: Block, *, halo: str | None) -> tuple[Shape, ...]:
    """Draw the lines of a label, relative to its upper left corner."""
    return tuple(
        Label(f"{name}/{number}", block.width / 2, (number + 0.5) * LINE, text, halo=halo)
        for number, text in enumerate(block.lines)
    )


def _list_request_wordings(
    sheet: Sheet, lane: Lane, request: Exchange, *, is_current: bool
) -> Iterator[tuple[wording.Clause, ...]]:
    """Yield the wordings of a request, from the longest to the shortest. Each is a tuple of
    clauses.
    """
    sender = (f"{label_name(request.client, 90)}:",) if len(lane.clients) > 1 else ()
    for width in VALUE_WIDTHS:
        values = sheet.history.value_labels[width]
        first_clause, *later_clauses = wording.split_command(
            request.command, sheet.keys, values, width
        )
        yield (*sender, *first_clause), *later_clauses
    # Shorten the narrowest wording further. First keep three words of each later clause, as in
    # "put a 1". That drops a lease, which is also named in its value's bar.
    if later_clauses:
        brief = (("else …",) if clause[0] == "else" else clause[:3] for clause in later_clauses)
        yield (*sender, *first_clause), *dict.fromkeys(brief)
    verb = request.command.split()[0]
    # Only a transaction's first clause, or a plain command's verb and key, and then an ellipsis.
    *beginning, last_word = first_clause if later_clauses else first_clause[:2]
    if later_clauses or len(first_clause) > 2:
        yield ((*sender, *beginning, say("{word} …", "{word} …", word=last_word)),)
    if not is_current:
        yield ((*sender, verb),)


def group_replies(sheet: Sheet, lane: Lane, time_us: int) -> tuple[Burst, ...]:
    """Return the replies of a lane, label by label. No label waits for events after `time_us`."""
    axis = sheet.axis
    replies = [exchange for exchange in lane.exchanges if _has_reply(sheet, exchange)]
    bursts: list[Burst] = []
    event_replies = [reply for reply in replies if reply.outcome == "events"]
    for reply in event_replies:
        last_burst = bursts[-1] if bursts else ()
        if not last_burst or axis.x(reply.end_us) - axis.x(last_burst[-1].end_us) >= LABEL_ROOM:
            bursts.append((reply,))
            continue
        # A label appears with its last event, so a future event would hide a visible label.
        would_delay_label = last_burst[0].end_us <= time_us < reply.end_us
        if not would_delay_label:
            bursts[-1] += (reply,)
    bursts += [(reply,) for reply in replies if reply.outcome != "events"]
    return tuple(sorted(bursts, key=lambda burst: burst[-1].end_us))


def _join_events(burst: Burst) -> Exchange:
    if len(burst) == 1:
        return burst[0]
    events = tuple(event for reply in burst for event in reply.answer["events"])
    return replace(burst[-1], start_us=burst[0].start_us, answer={"events": events})


def _list_arrow_xs(sheet: Sheet, lane: Lane) -> list[float]:
    """Return the positions of a lane's vertical arrows, which no reply's label may cross."""
    axis = sheet.axis
    replies = [exchange for exchange in lane.exchanges if _has_reply(sheet, exchange)]
    arrows_x = [
        axis.x(exchange.start_us) - SPREAD for exchange in lane.exchanges if exchange.command
    ]
    retries = (flight for exchange in lane.exchanges for flight in exchange.requests[1:])
    arrows_x += [axis.x(retry.sent_us) - SPREAD for retry in retries]
    arrows_x += [axis.x(reply.end_us) + SPREAD for reply in replies if reply.outcome != "timed out"]
    late_commits = (commit for reply in replies if reply.needs_pointer for commit in reply.commits)
    arrows_x += [axis.x(commit.step.time_us) for commit in late_commits]
    return arrows_x


def label_replies(sheet: Sheet, lane: Lane, bursts: Sequence[Burst]) -> Iterator[Shape]:
    """Draw what the replies of a lane say."""
    axis = sheet.axis
    value_labels = sheet.history.value_labels
    labeler = _ReplyLabeler(sheet, lane)
    replies = [_join_events(burst) for burst in bursts]
    wordings = {
        reply: wording.list_reply_wordings(reply, sheet.keys, value_labels) for reply in replies
    }
    crowded_replies = {
        reply
        for reply, next_reply in pairwise(replies)
        if axis.x(next_reply.end_us) - axis.x(reply.end_us) < ICON
    }
    # What went wrong gets room first, and an empty "ok" last. The room after several close arrows
    # belongs to the last of them.
    replies.sort(
        key=lambda reply: (_is_success(reply), not wordings[reply], reply in crowded_replies)
    )
    for reply in replies:
        yield from labeler.draw_label(reply, wordings[reply])


class _ReplyLabeler:
    """Places the icons and texts of a lane's replies, each in the room that is still free."""

    def __init__(self, sheet: Sheet, lane: Lane) -> None:
        self.sheet = sheet
        self.lane = lane
        self.halo = _choose_halo(sheet, lane)
        self.top = min(lane.y, lane.y + lane.inward * lane.depth)
        width = sheet.axis.right + NAME_MARGIN - sheet.axis.left
        self.notes = Notes(Box(sheet.axis.left, self.top, width, lane.depth))
        for x in _list_arrow_xs(sheet, lane):
            self.notes.keep_clear(Box(x, self.top, 0, lane.depth))
        middle = self.top + lane.depth / 2 + lane.inward * 2
        has_two_lines = lane.depth >= 2 * LINE + 4
        self.lines_y = [middle - LINE / 2, middle + LINE / 2] if has_two_lines else [middle]
        self.icons_x: list[float] = []

    def draw_label(self, reply: Exchange, wordings: Sequence[str | Words]) -> Iterator[Shape]:
        """Draw the icon of a reply with the longest texts that fit, or nothing."""
        sheet = self.sheet
        right = sheet.axis.x(reply.end_us) + 2 * SPREAD + 1
        box = self._place_icon(reply, right, has_text=bool(wordings))
        if box is None:
            return
        name = f"reply/{self.lane.id}/{reply.number}/label"
        style = wording.choose_outcome_style(reply)
        color = f"text:{style.color}"
        first_y, *lower_ys = self.lines_y
        icon = Icon(f"{name}/icon", box.x + box.w / 2, first_y, style.icon, size=ICON, fill=color)
        second_line = wording.list_second_line_wordings(
            reply, sheet.keys, sheet.history.value_labels
        )
        spots_after = [Spot(box.x + ICON + 3, first_y), *(Spot(right, y) for y in lower_ys)]
        spots_before = self._list_spots_before(reply, has_addition=bool(second_line))
        earlier_count = len(self.notes.labels)
        for part, texts in (("text", wordings), ("addition", second_line)):
            # Text before an arrow could be mistaken for the previous reply, so it is a last resort.
            for spots in (spots_after, spots_before):
                if self.notes.write(f"{name}/{part}", texts, spots, fill=color, halo=self.halo):
                    break
        shapes = (icon, *self.notes.labels[earlier_count:])
        opacity = since(reply.end_us)
        yield Group(name, 0, 0, shapes, opacity=opacity, layer=NOTES, label=spell_reply(reply))

    def _place_icon(self, reply: Exchange, right: float, *, has_text: bool) -> Box | None:
        """Reserve a box after the reply's arrow, or else on it. A success may get none."""
        box = Box(right, self.lines_y[0] - ICON / 2, ICON - 2, ICON)
        if reply.outcome == "ok" and not has_text and not self.notes.is_free(box):
            return None  # its green arrow says it all
        if reply.outcome == "timed out" or not self.notes.is_free(box):
            box = box._replace(x=right - ICON + 2)
        if _is_success(reply) and any(abs(box.x - x) < ICON for x in self.icons_x):
            return None
        self.icons_x.append(box.x)
        self.notes.keep_clear(box)
        return box

    def _list_spots_before(self, reply: Exchange, *, has_addition: bool) -> list[Spot]:
        """Return the spots for a reply's text to the left of its arrows."""
        axis = self.sheet.axis
        left = axis.x(reply.end_us if reply.is_slow else reply.start_us) - 2 * SPREAD - 1
        # Right after the previous check mark, a green text would seem to belong to that.
        start = max((x + ICON + LABEL_ROOM for x in self.icons_x if x < left), default=0)
        bounds = Box(start, self.top, axis.right, self.lane.depth) if _is_success(reply) else None
        spots = [Spot(left, y, "end", bounds) for y in self.lines_y]
        return spots if reply.is_slow or has_addition else spots[:1]


def _is_success(reply: Exchange) -> bool:
    return wording.choose_outcome_style(reply).color == "green"


def _has_reply(sheet: Sheet, exchange: Exchange) -> bool:
    return exchange.outcome != "pending" and sheet.axis.holds(exchange.end_us)
