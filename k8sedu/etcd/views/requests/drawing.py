"""One window of the picture of requests. Its steps share all shapes but a few highlights.

A `Sheet` is the layout of a window. A dense lane has no room for arrows and labels, so it shows
ticks and a count. A shared row holds all the keys or leases that have no row of their own.
"""

from collections.abc import Iterator
from dataclasses import replace

from k8sedu.etcd.views.requests import lanes, store_rows
from k8sedu.etcd.views.requests.arrows import draw_arrows
from k8sedu.etcd.views.requests.beats import Beat
from k8sedu.etcd.views.requests.description import describe_sheet, describe_span
from k8sedu.etcd.views.requests.history import Exchange, Lease, Value
from k8sedu.etcd.views.requests.layout import Lane, Row, Sheet
from k8sedu.language import Words, say
from k8sedu.stage.scenes.axis import CURTAIN, NOTES
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Shape


class Drawing:
    """The shapes of a sheet."""

    def __init__(self, sheet: Sheet) -> None:
        """Draw all that does not depend on the step."""
        self.sheet = sheet
        self.shapes = tuple(self._draw_period())
        sparse_lanes = [lane for lane in sheet.lanes if not lane.is_dense]
        self._placements = {lane.id: lanes.place_requests(sheet, lane) for lane in sparse_lanes}
        self._requests = {
            lane.id: self._label_requests(lane, self._placements[lane.id]) for lane in sparse_lanes
        }
        self._replies: dict[tuple[str, tuple[lanes.Burst, ...]], Group] = {}

    def _draw_period(self) -> Iterator[Shape]:
        sheet = self.sheet
        curtain, ruler, playhead = sheet.axis.shapes()
        # A request's label is centered on its time, where a dark playhead would strike it out.
        yield from (curtain, ruler, replace(playhead, stroke="line", width=1, layer=CURTAIN))
        yield from store_rows.draw_store(sheet)
        yield from store_rows.draw_row_names(sheet)
        for lane in sheet.lanes:
            yield from lanes.draw_lane_name(sheet, lane)
            yield from lanes.draw_lane_ground(sheet, lane)
            if lane.is_dense:
                continue
            arrows = [
                arrow for exchange in lane.exchanges for arrow in draw_arrows(sheet, lane, exchange)
            ]
            # Search the whole run: a write from an earlier window may commit in this one.
            for exchange in sheet.history.exchanges:
                if exchange.client != lane.id:
                    continue
                if exchange.needs_pointer:
                    arrows += store_rows.draw_pointers(sheet, lane, exchange)
                if exchange.end_us < sheet.period[0] and exchange.has_late_message:
                    arrows += draw_arrows(sheet, lane, exchange)
            yield Group(f"client/{lane.id}/arrows", 0, 0, tuple(arrows), layer=NOTES)
        yield from sheet.strip.shapes

    def _label_requests(self, lane: Lane, placements: lanes.Placements) -> Group:
        labels = tuple(lanes.label_requests(self.sheet, lane, placements))
        return Group(f"client/{lane.id}/requests", 0, 0, labels, layer=NOTES + 1)

    def _choose_request_labels(self, lane: Lane, time_us: int, current: Exchange | None) -> Group:
        """Return the usual labels, or rearrange them if they shorten the current request."""
        placements = self._placements[lane.id]
        if current is None or current not in placements:
            return self._requests[lane.id]
        _, block = placements[current]
        if block.is_whole:
            return self._requests[lane.id]
        # Later requests are not visible yet, so the current one can use their room.
        lane_so_far = lane._replace(
            exchanges=[exchange for exchange in placements if exchange.start_us <= time_us]
        )
        return self._label_requests(lane, lanes.place_requests(self.sheet, lane_so_far, current))

    def _label_replies(self, lane: Lane, time_us: int) -> Group:
        bursts = lanes.group_replies(self.sheet, lane, time_us)
        if (lane.id, bursts) not in self._replies:
            labels = tuple(lanes.label_replies(self.sheet, lane, bursts))
            self._replies[lane.id, bursts] = Group(
                f"client/{lane.id}/replies", 0, 0, labels, layer=NOTES + 1
            )
        return self._replies[lane.id, bursts]

    def draw_highlights(self, time_us: int, current: Exchange | None = None) -> Iterator[Shape]:
        """Draw the labels, and the current exchange in bold. A dense lane labels only that one."""
        sheet = self.sheet
        for lane in sheet.lanes:
            if current and current.client in lane.clients:
                yield from draw_arrows(sheet, lane, current, is_current=True)
                if lane.is_dense:
                    yield from store_rows.draw_pointers(sheet, lane, current)
                    current_only = lane._replace(exchanges=[current])
                    yield self._label_requests(
                        current_only, lanes.place_requests(sheet, current_only)
                    )
                    yield self._label_replies(current_only, time_us)
            has_request_label = current and current.command and current.client in lane.clients
            if not lane.is_dense:
                yield self._choose_request_labels(lane, time_us, current)
                yield self._label_replies(lane, time_us)
            elif not has_request_label:
                yield from lanes.draw_count(sheet, lane, time_us)

    def draw_scene(self, beat: Beat, *, title: str | Words, caption: Words) -> Scene:
        """Return the picture of a step."""
        sheet = self.sheet
        shapes = [*self.shapes, *self.draw_highlights(beat.time_us, beat.exchange)]
        description = describe_sheet(sheet, beat.time_us, beat.exchange)
        for row, span in self._find_shared_subjects(beat):
            shapes += store_rows.label_shared_row(sheet, row, span, beat.time_us)
            state = describe_span(span, is_over=span.end_us <= beat.time_us)
            subject = say("{s}, in this step", "本步涉及的{s}", s=state.subject)
            description += (state._replace(subject=subject),)
        return sheet.form.scene(
            shapes, title=title, caption=caption, axis=sheet.axis, description=description
        )

    def _find_shared_subjects(self, beat: Beat) -> Iterator[tuple[Row, Value | Lease]]:
        """Yield each shared row that a step touches, with the value or lease to name in it: one
        that the step changes, or else the latest value that it reads or compares.
        """
        changed_spans = [*beat.commit.begun, *beat.commit.ended] if beat.commit else []
        keys = beat.exchange.keys if beat.exchange else ()
        for row in self.sheet.rows:
            if len(row.subjects) == 1:
                continue
            spans = [span for span in changed_spans if span in row.spans]
            values = [span for span in row.spans if isinstance(span, Value) and span.key in keys]
            spans += [value for value in reversed(values) if value.start_us <= beat.time_us]
            if spans:
                yield row, spans[0]
