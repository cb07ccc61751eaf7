"""The row of writes: a dot for each, and a bar with the reason for one that has to wait.

Waits that overlap share a bar (a `Stall`). Its title is above it, and its reasons are below. A note
stays on the bar that it is about, or is left out.
"""

import math
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.etcd.views.playhead_labels import during
from k8sedu.etcd.views.term_revision import notes as words
from k8sedu.etcd.views.term_revision.layout import LINE, Sheet, entry_id_suffix
from k8sedu.etcd.views.term_revision.moments import Moment, Obstacle, Write
from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.notes import GAP, Spot
from k8sedu.stage.scenes.axis import since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

BAR = 10.0
"""The height of a bar."""
CLEARANCE = 6
"""How far notes stay from the center of a dot."""
TEXT_OFFSET = 18
"""The distance from the row to the names above it, and to the reasons below it."""
DOT_RADIUS = 4.5
# How far a write must be from its neighbors to get a dot, and a name.
DOT_ROOM = 4.0
NAME_ROOM = 14.0
NAME_MARGIN = 4
NAME_SHIFTS = (0, -4, 4)
"""How far a name may move sideways from its dot."""
TITLE_MARGIN = 3
OVERHANG = 32.0
"""How far a note may reach beyond the ends of its bar."""
APART = 9.0
"""The extra room on both sides of a reason."""
SEVERAL = Words("writes wait", "写入等待")


class Wait(NamedTuple):
    """A write, and the moment at which it is applied or given up, if that is in the window."""

    write: Write
    end: Moment | None


class Stall(NamedTuple):
    """Waits that overlap, and the two ends of their bar."""

    waits: list[Wait]
    left: float
    right: float


def draw_waits(sheet: Sheet) -> None:
    """Draw the writes that wait, with their reasons. They come before all other notes."""
    y = sheet.rows.writes
    width = sheet.axis.right - sheet.axis.left
    sheet.notes.keep_clear(Box(sheet.axis.left, y - CLEARANCE, width, 2 * CLEARANCE))
    stalls = _group_into_stalls(sheet)
    # A bar's notes may reach halfway to the next bar.
    middles = [(earlier.right + later.left) / 2 for earlier, later in pairwise(stalls)]
    borders = [sheet.axis.left + 2, *middles, sheet.axis.right]
    dot_xs = [sheet.axis.x(end.time_us) for _, end in _list_waits(sheet) if end is not None]
    for stall, (left_border, right_border) in zip(stalls, pairwise(borders), strict=False):
        for wait in stall.waits:
            _draw_bar(sheet, wait)
        left = max(left_border, stall.left - OVERHANG)
        right = min(right_border, stall.right + OVERHANG)
        _draw_reasons(sheet, stall, (left, right))
        # Above another write's dot, the title would be taken for that write's name.
        left = max([left, *(x + CLEARANCE for x in dot_xs if x < stall.left)])
        right = min([right, *(x - CLEARANCE for x in dot_xs if x > stall.right + 1)])
        _draw_title(sheet, stall, (left, right))


def draw_writes(sheet: Sheet) -> None:
    """Draw the end of each write: a dot if it was applied, and a cross if it was given up."""
    y = sheet.rows.writes
    free_x = 0.0
    ended_writes = [(write, end) for write, end in _list_waits(sheet) if end is not None]
    # The infinities give the first and the last write a neighbor on both sides.
    xs = [-math.inf, *(sheet.axis.x(end.time_us) for _, end in ended_writes), math.inf]
    for (write, end), previous_x, x, next_x in zip(ended_writes, xs, xs[1:], xs[2:], strict=False):
        is_long = words.has_waited(write, end.time_us)
        if x >= free_x or is_long:
            sheet.over.append(_draw_end(write, end, (x, y)))
            free_x = x + DOT_ROOM
        # A name above a cluster of dots would not say which of them it means.
        is_clear = min(x - previous_x, next_x - x) >= NAME_ROOM
        # A slide names only the writes that make no revision. A long wait has a title instead.
        is_wanted = not sheet.form.is_brief or not end.entry.is_change
        if is_clear and is_wanted and not is_long:
            _draw_name(sheet, write, end, min(x - previous_x, next_x - x))


def _draw_name(sheet: Sheet, write: Write, end: Moment, max_width: float) -> None:
    """Name a write above its dot. In little room, `delete` is shortened as in etcdctl."""
    name = words.name_write(write, sheet.course.labels)
    if widest(name) + 2 * NAME_MARGIN > max_width:
        name = name.replace("delete ", "del ", 1)
    half_width = widest(name) / 2 + 1
    x = min(
        max(sheet.axis.x(end.time_us), sheet.axis.left + half_width), sheet.axis.right - half_width
    )
    spots = [Spot(x + dx, sheet.rows.writes - TEXT_OFFSET, "middle") for dx in NAME_SHIFTS]
    if box := sheet.write(f"write/{write.step}/text", [name], spots, end.time_us):
        sheet.notes.keep_clear(box._replace(w=box.w + NAME_MARGIN))


def _draw_end(write: Write, end: Moment, position: tuple[float, float]) -> Shape:
    shape_id = f"write/{write.step}"
    opacity = since(end.time_us)
    if end.kind == "failed":
        tooltip = words.describe_unconfirmed_write(write)
        return Icon(
            f"{shape_id}/failed", *position, "cross", fill="bad", opacity=opacity, label=tooltip
        )
    shape_id += entry_id_suffix(end.entry.number)
    return Circle(shape_id, *position, DOT_RADIUS, fill="ink", opacity=opacity, label=write.command)


def _list_waits(sheet: Sheet) -> Iterator[Wait]:
    for moment in sheet.moments:
        if moment.write is None or (moment.kind == "failed" and moment.write.is_applied):
            continue
        if moment.kind in ("entry", "failed"):
            yield Wait(moment.write, moment)
    yield from (Wait(write, None) for write in sheet.course.at(sheet.end_us).waiting)


def _group_into_stalls(sheet: Sheet) -> list[Stall]:
    stalls: list[Stall] = []
    for wait in sorted(_list_waits(sheet), key=lambda wait: wait.write.step):
        end_us = wait.end.time_us if wait.end else sheet.end_us
        if not words.has_waited(wait.write, end_us):
            continue
        left = sheet.axis.x(wait.write.sent_us)
        right = sheet.axis.x(end_us)
        if stalls and left < stalls[-1].right:
            stalls[-1].waits.append(wait)
            stalls[-1] = stalls[-1]._replace(right=max(right, stalls[-1].right))
        else:
            stalls.append(Stall([wait], left, right))
    return stalls


def _draw_bar(sheet: Sheet, wait: Wait) -> None:
    write, end = wait
    left = sheet.axis.x(write.sent_us)
    right = sheet.axis.x(end.time_us if end else sheet.end_us)
    shape_id = f"wait/{write.step}"
    y = sheet.rows.writes
    id_suffix = entry_id_suffix(end.entry.number) if end and end.kind == "entry" else ""
    bar = (left, y - BAR / 2, right - left, BAR)
    sheet.under.append(
        Rect(shape_id + id_suffix, *bar, r=BAR / 2, fill="orange", label=write.command)
    )
    for time_us in filter(sheet.axis.holds, write.retries_us):
        notch = (sheet.axis.x(time_us) - 1, y - BAR / 2, 2, BAR)
        sheet.under.append(Rect(f"{shape_id}/retry/{time_us}", *notch, fill="paper", layer=1))


def _draw_title(sheet: Sheet, stall: Stall, bounds: tuple[float, float]) -> None:
    """Say above a bar what waits, and once that is over, for how long."""
    shape_id = f"wait/{stall.waits[0].write.step}/title"
    y = sheet.rows.writes - TEXT_OFFSET
    style: dict[str, Any] = {"anchor": "start", "fill": "text:orange", "weight": 700}
    for stages in _list_title_wordings(stall, sheet.course.labels):
        width = max(widest(text, weight=700) for _, text in stages)
        centered_x = (stall.left + stall.right - width) / 2
        x = _slide_to_fit(min(stall.left, centered_x), width, bounds)
        if x is None:
            continue
        box = Box(x, y - LETTER / 2, width, LETTER)
        if not sheet.notes.is_free(box):
            continue
        sheet.notes.keep_clear(box._replace(x=x - TITLE_MARGIN, w=width + 2 * TITLE_MARGIN))
        # Each text is visible until the next one begins, and the last one stays.
        for number, ((start_us, text), (end_us, _)) in enumerate(pairwise(stages)):
            label = Label(f"{shape_id}/{number}", x, y, text, **style)
            sheet.over.append(during(label, start_us, end_us))
        start_us, text = stages[-1]
        sheet.over.append(Label(shape_id, x, y, text, opacity=since(start_us), **style))
        return


def _list_title_wordings(stall: Stall, labels: Labels) -> Iterator[list[tuple[int, Words]]]:
    """Yield the wordings of a title, the longest first.

    A title changes over time, so a wording is a list of texts with the times they begin: the first
    write, then "writes wait" once a second one joins it, and finally how long the wait lasted.
    """
    first, *others = (wait.write for wait in stall.waits)
    name = words.name_write(first, labels)
    plural_stage = [(others[0].sent_us, SEVERAL)] if others else []
    beginnings = [
        [(first.sent_us, text), *plural_stage]
        for text in (words.label_waiting_write(name), Words(name, name))
    ]
    ends = [(end.time_us, write.sent_us) for write, end in stall.waits if end is not None]
    if len(ends) < len(stall.waits):
        # A write is still waiting at the end of the window, so there is no duration yet.
        yield from beginnings
        return
    longest_us = max(end_us - sent_us for end_us, sent_us in ends)
    last_end_us = max(end_us for end_us, _ in ends)
    for text in words.list_wait_wordings(name, len(ends), longest_us):
        yield from ([*beginning, (last_end_us, text)] for beginning in beginnings)


def _draw_reasons(sheet: Sheet, stall: Stall, bounds: tuple[float, float]) -> None:
    """Say below a bar what stops its writes, and what their clients do about it."""
    y = sheet.rows.writes + TEXT_OFFSET
    shape_id = f"wait/{stall.waits[0].write.step}"
    left, right = bounds
    bar_bounds = left, stall.right
    obstacles = sorted({obstacle for wait in stall.waits for obstacle in wait.write.obstacles})
    for number, obstacle in enumerate(obstacles):
        # The first wording is a whole sentence; only the others are notes.
        wordings = words.obstacle_words(obstacle, sheet.course.leaders.at(obstacle.time_us))[1:]
        if number + 1 < len(obstacles):
            # A wording that leaves room for the next reason comes first.
            next_x = sheet.axis.x(obstacles[number + 1].time_us)
            free_width = next_x - sheet.axis.x(obstacle.time_us) - APART - GAP
            wordings = [*(text for text in wordings if widest(text) <= free_width), *wordings]
        # A later reason moves back under the bar; the first one may be longer than the bar.
        reason_bounds = _find_reason_bounds(sheet, obstacle, bar_bounds if number else bounds)
        _draw_note(
            sheet, f"{shape_id}/why/{number}", wordings, (obstacle.time_us, y), reason_bounds
        )
    if sheet.form.is_brief:
        return
    for write, end in stall.waits:
        shape_id = f"wait/{write.step}"
        if end is not None and end.kind == "failed":
            ending = words.REJECTED if write.error else words.GIVEN_UP
            _draw_note(sheet, f"{shape_id}/over", [ending], (end.time_us, y + LINE), bar_bounds)
        elif write.retries_us and len(stall.waits) == 1:
            spots = [Spot(stall.left, y + LINE, within=Box(left, 0, right - left, 0))]
            time_us = write.retries_us[0]
            # The playhead pauses at the end of the bar, and would cut a longer wording.
            width = stall.right - stall.left
            wordings = [text for text in words.list_retry_wordings(write) if widest(text) < width]
            for text in (*wordings, words.RETRIED):
                if sheet.write(f"{shape_id}/again", [text], spots, time_us, fill="text:orange"):
                    break


def _find_reason_bounds(
    sheet: Sheet, obstacle: Obstacle, bounds: tuple[float, float]
) -> tuple[float, float]:
    """Return the edges for a reason. That a member holds a write for lack of a leader stays below
    the matching part of the leaders' band.
    """
    if obstacle.kind != "held":
        return bounds
    reign, end_us = sheet.course.leaders.spans(obstacle.time_us, obstacle.time_us)[-1]
    left, right = bounds
    return max(left, sheet.axis.x(reign.start_us)), min(right, sheet.axis.x(end_us))


def _draw_note(
    sheet: Sheet,
    name: str,
    wordings: Sequence[Words],
    position: tuple[int, float],
    bounds: tuple[float, float],
) -> None:
    """Write a note at a time and a height. It moves sideways as needed to stay within bounds."""
    time_us, y = position
    for text in wordings:
        x = _slide_to_fit(sheet.axis.x(time_us), widest(text), bounds)
        if x is None:
            continue
        if box := sheet.write(name, [text], [Spot(x, y)], time_us, fill="text:orange"):
            sheet.notes.keep_clear(box._replace(x=box.x - APART, w=box.w + 2 * APART))
            return


def _slide_to_fit(x: float, width: float, bounds: tuple[float, float]) -> float | None:
    """Return the place nearest to `x` at which something fits between two edges, if any."""
    left, right = bounds
    if width + 1 > right - left:
        return None
    return min(max(x, left), right - width - 1)
