"""The picture of requests in a lab: a window of fixed length that follows the playhead."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from operator import attrgetter
from statistics import median
from typing import NamedTuple

from k8sedu.etcd.run_frames import ClusterFrame, cluster_frame_of
from k8sedu.etcd.views.participants import Participant
from k8sedu.etcd.views.requests.beats import BURST_US, Beat, list_beats
from k8sedu.etcd.views.requests.captions import TITLE, narrate_opening
from k8sedu.etcd.views.requests.drawing import Drawing
from k8sedu.etcd.views.requests.film import LEGEND, PAIRS, fit_names
from k8sedu.etcd.views.requests.history import SLOW_US, History, Period
from k8sedu.etcd.views.requests.layout import Sheet
from k8sedu.etcd.views.requests.messages import CLIENT_KINDS
from k8sedu.etcd.views.requests.parts import PARTS
from k8sedu.raft.views.messages.flights import list_flights, select_message_steps
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Mark
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.axis import NOTES, since
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.stage.scenes.shapes import Group, Shape
from k8sedu.trace import Step, Trace

TICK_US = 500_000
"""The film has a step at this interval, so that a paused reader can let time pass."""
SPANS_US = (4_000_000, 8_000_000, 12_000_000, 16_000_000)
"""The possible lengths of a window on a page. A phone shows half as much."""
SHIFTS = 4
"""A full window moves on by its length divided by this number."""
_TIME = attrgetter("time_us")


class LiveFilm(NamedTuple):
    """The film of a lab, which is continued after each action."""

    document: Document
    span_us: int
    client_steps: tuple[Step, ...]
    """The steps with a client's message. An action then need not read all other steps again."""

    @classmethod
    def of(cls, trace: Trace, span_us: int) -> LiveFilm:
        """Draw a whole run."""
        client_steps = tuple(select_message_steps(trace, CLIENT_KINDS))
        return cls(_draw_from(trace, client_steps, 0, span_us), span_us, client_steps)

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        # Whether a request has a step of its own depends on how soon its reply follows.
        stride_us = self.span_us // SHIFTS
        from_us = max(fork_us - SLOW_US, 0) // stride_us * stride_us
        shared_steps = self.client_steps[: bisect_left(self.client_steps, fork_us, key=_TIME)]
        new_steps = trace[bisect_left(trace.steps, fork_us, key=_TIME) :]
        client_steps = (*shared_steps, *select_message_steps(new_steps, CLIENT_KINDS))
        rest = _draw_from(trace, client_steps, from_us, self.span_us)
        document = splice_films(self.document, rest, kept=self.document.steps_before(from_us))
        return LiveFilm(document, self.span_us, client_steps)


def choose_span_us(trace: Trace) -> int:
    """Return the longest window in which the run's requests have room for their labels."""
    starts_us: dict[str, list[int]] = {}
    for step in trace.where("client_request"):
        starts_us.setdefault(step.actor, []).append(step.time_us)
    pairs_us = [
        later_us - earlier_us
        for times_us in starts_us.values()
        for earlier_us, later_us in zip(times_us, times_us[2:], strict=False)
        if later_us - earlier_us > BURST_US
    ]
    max_span_us = PAIRS[PAGE] * median(pairs_us or SPANS_US)
    return max((span_us for span_us in SPANS_US if span_us <= max_span_us), default=SPANS_US[0])


def _find_window(time_us: int, span_us: int) -> Period:
    """Return the window of a time. It leaves room for the label of the latest reply."""
    stride_us = span_us // SHIFTS
    end_us = max((time_us // stride_us + 1) * stride_us, span_us)
    return end_us - span_us, end_us + stride_us // 2


def _draw_from(trace: Trace, client_steps: Sequence[Step], from_us: int, span_us: int) -> Document:
    history = History(trace, list_flights(trace, kinds=CLIENT_KINDS, steps=client_steps))
    history.forget_before(_find_window(from_us, span_us)[0])
    events = list_beats(history)
    beats = [beat for beat in events if beat.time_us >= from_us]
    beats += _make_ticks(events, (from_us, trace.duration_us), span_us)
    beats.sort(key=_TIME)

    @cache
    def draw_window(form: Form, window: Period) -> Drawing:
        return Drawing(Sheet(history, form, window))

    def draw(form: Form, length_us: int, position: int) -> Frame:
        beat = fit_names(beats[position], history)
        window = _find_window(beat.time_us, length_us)
        if beat.exchange and not beat.exchange.touches(window):
            beat = beat._replace(exchange=None)
        drawing = draw_window(form, window)
        scene = drawing.draw_scene(beat, title=beat.caption.headline, caption=beat.caption.sentence)
        shapes = _add_menus(scene.shapes, drawing.sheet, cluster_frame_of(trace.at(beat.time_us)))
        is_key = beat.role in ("line", "outcome")
        return Frame(
            beat.time_us, beat.kind, beat.actor, replace(scene, shapes=shapes), is_key=is_key
        )

    times_us = [beat.time_us for beat in beats]
    return Document(
        title=TITLE,
        frames=FramesOnDemand(times_us, partial(draw, PAGE, span_us)),
        phone=FramesOnDemand(times_us, partial(draw, PHONE, span_us // 2)),
        marks=tuple(Mark(fault.time_us, fault.icon, fault.text) for fault in history.faults),
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        slowdown=1,
    )


def _make_ticks(events: Sequence[Beat], period: Period, span_us: int) -> Iterator[Beat]:
    """Yield steps at which nothing happens. They repeat the latest event while it is in view."""
    from_us, end_us = period
    for time_us in {*range(from_us, end_us, TICK_US), end_us}.difference(map(_TIME, events)):
        count = bisect_right(events, time_us, key=_TIME)
        if count and events[count - 1].time_us >= _find_window(time_us, span_us)[0]:
            yield events[count - 1]._replace(
                time_us=time_us, kind="tick", role="detail", commit=None
            )
        else:
            yield Beat(time_us, "tick", "", narrate_opening(clients=1), role="detail")


def _add_menus(shapes: tuple[Shape, ...], sheet: Sheet, frame: ClusterFrame) -> tuple[Shape, ...]:
    """Turn the names of clients, keys and leases into buttons."""
    by_id = {shape.id: shape for shape in shapes}
    buttons = []
    for lane in sheet.lanes:
        if lane.id in frame["clients"]:
            client = Participant.read(frame, lane.id)
            shape_id = f"client/{lane.id}"
            badge = by_id.pop(f"{shape_id}/badge"), by_id.pop(f"{shape_id}/name")
            buttons.append(Group(shape_id, 0, 0, badge, label=client.label, menu=client.menu))
    for row in sheet.rows:
        if len(row.subjects) == 1:
            kind = row.id.partition("/")[0]
            buttons.append(
                Group(
                    f"{kind}/{row.subjects[0]}",
                    0,
                    0,
                    (by_id.pop(f"{row.id}/name"),),
                    opacity=since(row.spans[0].start_us),
                    layer=NOTES,
                    label=row.name,
                    menu=f"{kind} row",
                )
            )
    return (*by_id.values(), *buttons)
