"""The store between the lanes: a bar for each committed value and lease, in its writer's color."""

from collections.abc import Iterator

from k8sedu.etcd.views.requests import wording
from k8sedu.etcd.views.requests.description import spell_span
from k8sedu.etcd.views.requests.history import Exchange, Lease, Value
from k8sedu.etcd.views.requests.lanes import SPREAD
from k8sedu.etcd.views.requests.layout import HEADER, NAME_MARGIN, Lane, Row, Sheet
from k8sedu.language import join_with_commas
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import COLON
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

PADDING = 5.0
BAR_GAP = 3.0
POINTER_REACH = 12.0
"""How far a stale read's pointer reaches under the older value."""


def draw_row_names(sheet: Sheet) -> Iterator[Shape]:
    """Draw the names at the left of the store."""
    yield Label(
        "store/name", NAME_MARGIN, sheet.top + HEADER / 2 + 1, "etcd", anchor="start", weight=700
    )
    for row in sheet.rows:
        yield Label(
            f"{row.id}/name",
            NAME_MARGIN,
            row.y,
            row.name,
            anchor="start",
            label=", ".join(row.subjects),
        )


def draw_store(sheet: Sheet) -> Iterator[Shape]:
    """Draw the store with its rows, and the times in which it has no leader."""
    axis = sheet.axis
    box = Box(1, sheet.top, axis.right - 1, sheet.bottom - sheet.top)
    yield Rect("store/box", *box, r=6, fill="card", layer=-1)
    yield Rect("store/edge", *box, r=6, stroke="line", width=1, layer=NOTES)
    for start_us, end_us in sheet.gaps:
        left = axis.x(start_us)
        width = axis.x(end_us) - left
        name = f"gap/{start_us}"
        yield Rect(
            name,
            left,
            sheet.top,
            width,
            HEADER - 2,
            fill="wash:vermillion",
            label=wording.NO_LEADER,
        )
        if widest(wording.NO_LEADER) + PADDING <= width:
            yield Label(
                f"{name}/text",
                left + PADDING,
                sheet.top + HEADER / 2,
                wording.NO_LEADER,
                anchor="start",
                fill="text:vermillion",
                opacity=since(start_us),
                layer=NOTES,
            )
    for row in sheet.rows:
        yield from _draw_bars(sheet, row) if len(row.subjects) == 1 else _draw_changes(sheet, row)


def _draw_bars(sheet: Sheet, row: Row) -> Iterator[Shape]:
    axis = sheet.axis
    height = sheet.row_height - BAR_GAP
    top = row.y - height / 2
    bars: list[Shape] = []
    labels: list[Shape] = []
    # A bar's labels may reach past its end, up to the start of the next bar.
    limits = [*(axis.x(span.start_us) for span in row.spans[1:]), axis.right]
    for number, (span, limit) in enumerate(zip(row.spans, limits, strict=True)):
        name = f"{row.id}/{span.start_us}-{number}"
        left = axis.x(span.start_us)
        right = axis.x(span.end_us)
        box = Box(left, top, max(right - left, 1), height)
        color = sheet.choose_color(span.writer)
        is_lease = isinstance(span, Lease)
        fill = "paper" if is_lease else f"tint:{color}"
        bars.append(
            Rect(
                name,
                *box,
                r=min(4, box.w / 2),
                fill=fill,
                stroke=sheet.choose_stroke(span.writer),
                width=1,
                dashed=is_lease,
                label=spell_span(span),
            )
        )
        notes = Notes(Box(left, top, limit - left, height))
        texts = wording.list_bar_wordings(span, sheet.history.value_labels)
        spot = Spot(left + PADDING, row.y, within=box._replace(w=box.w - 1))
        notes.write(f"{name}/text", texts, [spot], opacity=since(span.start_us))
        ending = wording.name_ending(span)
        if ending and axis.holds(span.end_us):
            notes.write(
                f"{name}/end",
                [ending, "×"],
                [Spot(right + PADDING, row.y)],
                fill="text:vermillion",
                opacity=since(span.end_us),
            )
        if isinstance(span, Lease):
            bars += _draw_countdown(sheet, span, name, box, notes)
        labels += notes.labels
    yield Group(f"{row.id}/bars", 0, 0, tuple(bars))
    yield Group(f"{row.id}/labels", 0, 0, tuple(labels), layer=NOTES)


def _draw_countdown(
    sheet: Sheet, lease: Lease, name: str, bar: Box, notes: Notes
) -> Iterator[Shape]:
    """Mark each time at which the TTL of a lease restarts."""
    axis = sheet.axis
    for dot_x in sorted(
        {round(axis.x(time_us)) for time_us in lease.renewals_us if axis.holds(time_us)}
    ):
        yield Circle(f"{name}/renewal/{dot_x}", dot_x + 3, bar.y, 2.5, fill="green")
    restarts_x = {time_us: axis.x(time_us) for time_us in lease.restarts_us if axis.holds(time_us)}
    for time_us, x in restarts_x.items():
        notes.keep_clear(Box(x, bar.y, 0, bar.h))
        yield Line(
            f"{name}/restart/{time_us}",
            x,
            bar.y,
            x,
            bar.y + bar.h,
            stroke="green",
            width=3,
            label=wording.RESTARTS[0],
        )
    y = bar.y + bar.h / 2
    for time_us, x in restarts_x.items():
        spots = [Spot(x + PADDING, y, within=bar), Spot(x - PADDING, y, "end", bar)]
        notes.write(
            f"{name}/restart/{time_us}/text",
            wording.RESTARTS,
            spots,
            fill="text:green",
            opacity=since(time_us),
        )


def _draw_changes(sheet: Sheet, row: Row) -> Iterator[Shape]:
    """A shared row has a tick for each change."""
    axis = sheet.axis
    times_us = {
        time_us
        for span in row.spans
        for time_us in (span.start_us, span.end_us)
        if axis.holds(time_us)
    }
    ticks = "".join(f"M{axis.x(time_us):.1f} {-PADDING}V{PADDING}" for time_us in sorted(times_us))
    yield Path(
        f"{row.id}/ticks", f"M{axis.left} 0H{axis.right}{ticks}", y=row.y, stroke="grey", width=1
    )


def label_shared_row(sheet: Sheet, row: Row, span: Value | Lease, time_us: int) -> list[Label]:
    """Name the key or lease that a step is about, in the row that it shares with others."""
    axis = sheet.axis
    subject = sheet.keys[span.key] if isinstance(span, Value) else wording.name_lease(span.lease)
    ending = wording.name_ending(span)
    states = (
        [ending]
        if ending and span.end_us <= time_us
        else wording.list_bar_wordings(span, sheet.history.value_labels)
    )
    texts = [join_with_commas([subject, state], COLON) for state in states]
    x = axis.x(time_us)
    spots = [Spot(x + PADDING, row.y), Spot(x - PADDING, row.y, "end"), Spot(axis.left, row.y)]
    notes = Notes(Box(axis.left, sheet.top, axis.right - axis.left, sheet.bottom - sheet.top))
    notes.write(f"{row.id}/current", [*texts, subject], spots, halo="card", layer=NOTES)
    return notes.labels


def draw_pointers(sheet: Sheet, lane: Lane, exchange: Exchange) -> Iterator[Shape]:
    """Join a stale read to its older value, and a timed-out write to its later commit."""
    axis = sheet.axis
    name = f"pointer/{lane.id}/{exchange.number}"
    x = axis.x(exchange.end_us) + SPREAD
    row = sheet.find_row(exchange.outdated) if exchange.outdated else None
    if exchange.outdated and row and axis.holds(exchange.end_us):
        # From the foot of the reply, back along the near edge of the row, into the older bar.
        y = row.y - lane.inward * (sheet.row_height / 2 + 1)
        bar_left = axis.x(exchange.outdated.start_us)
        bar_right = axis.x(exchange.outdated.end_us)
        target_x = max(bar_right - POINTER_REACH, (bar_left + bar_right) / 2)
        corners = [(x, lane.store_y), (x, y), (target_x, y), (target_x, row.y)]
        yield _draw_pointer(name, corners, exchange.end_us)
    if exchange.outcome != "timed out":
        return
    for commit in exchange.commits:
        time_us = commit.step.time_us
        changed_spans = [*commit.begun, *commit.ended]
        row = sheet.find_row(changed_spans[0]) if changed_spans else None
        visible_from_us = max(time_us, exchange.end_us)
        if row and axis.holds(time_us) and axis.holds(visible_from_us):
            # From the timeout, along the lane to the time of the commit, and on to the row.
            target_x = axis.x(time_us)
            edge = row.y - lane.inward * sheet.row_height / 2
            corners = [(x - SPREAD, lane.y), (target_x, lane.y), (target_x, edge)]
            yield _draw_pointer(f"{name}/{commit.step.index}", corners, visible_from_us)


def _draw_pointer(name: str, corners: list[tuple[float, float]], time_us: int) -> Group:
    """Draw a dashed line through the corners, whose last segment is a solid arrow."""
    path = "M" + "L".join(f"{x:.1f} {y:.1f}" for x, y in corners[:-1])
    shapes = (
        Path(f"{name}/way", path, stroke="text:orange", dashed=True),
        Line(f"{name}/tip", *corners[-2], *corners[-1], stroke="text:orange", arrow=True),
    )
    return Group(name, 0, 0, shapes, opacity=since(time_us), layer=NOTES)
