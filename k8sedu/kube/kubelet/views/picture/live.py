"""The picture of a Pod in a lab. Its lanes show a window of time that follows the playhead.

After an action or an extension, only the frames from that time on are drawn again, unless the
layout has changed.
"""

from bisect import bisect_left
from functools import partial
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.views.picture.filming import (
    LEGEND,
    OUTCOMES,
    TITLE,
    Artist,
    Decorate,
    Window,
    cut_moments,
    make_frame,
    mark_chapters,
)
from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.layout import Wishes
from k8sedu.kube.kubelet.views.picture.moments import LINES, Moment, make_status_moment
from k8sedu.kube.kubelet.views.picture.parts import PARTS
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Period
from k8sedu.trace import Trace

TICK_US = 5_000_000
"""The film has a frame at this interval, so that a paused reader can let time pass."""
SPAN_US = 60_000_000
SHIFTS = 6
"""A full window moves on by its length divided by this number."""
LAB_PAGE = PAGE._replace(height=400.0)
"""A lab has its command prompt below the picture, so the picture has less room."""
KEY_KINDS = frozenset({*OUTCOMES, *LINES, "ready", "unready"})
_TIME = attrgetter("time_us")


class LiveFilm(NamedTuple):
    """The film of a lab, with what is needed to continue it."""

    document: Document
    times_us: tuple[int, ...]
    run: Trace
    artist: Artist
    wishes: Wishes


def draw_live_film(
    run: Trace,
    wishes: Wishes,
    decorate: Decorate,
    *,
    since_us: int,
    before: LiveFilm | None,
    span_us: int = SPAN_US,
) -> LiveFilm:
    """Return the film of a run from `since_us` on. `before` is that of a run with the same past.
    `span_us` is the length of the window, which must be a multiple of 30 s.
    """
    if before is not None and before.run is run and before.wishes == wishes:
        return before
    since_us = min(since_us, run.duration_us)
    artist = Artist(History(run), decorate)
    if before is None or _measure(before.artist, before.wishes) != _measure(artist, wishes):
        return _draw_from(artist, wishes, (since_us, since_us), span_us)
    # The last stretch of a lane, and whether a title stays, depend on what comes a little later.
    fork_us = _find_fork_us(before.run, run) - span_us // SHIFTS
    # All frames of one stride share their lanes, which have the stride's whole future.
    from_us = max(fork_us - (fork_us - since_us) % (span_us // SHIFTS), since_us)
    rest = _draw_from(artist, wishes, (since_us, from_us), span_us)
    kept = bisect_left(before.times_us, from_us)
    if not kept:
        return rest
    document = splice_films(before.document, rest.document, kept=kept)
    return rest._replace(document=document, times_us=before.times_us[:kept] + rest.times_us)


def _measure(artist: Artist, wishes: Wishes) -> list[object]:
    """Return what must be the same in all frames of a film."""
    layouts = (artist.arrange(form, wishes) for form in (LAB_PAGE, PHONE))
    return [wishes, *((layout.height, layout.lanes_top, layout.rows) for layout in layouts)]


def _find_fork_us(old: Trace, new: Trace) -> int:
    """Return the time of the first step in which two runs differ."""
    for old_step, new_step in zip(old, new, strict=False):
        if old_step[:5] != new_step[:5]:  # equal steps have equal frames, which are slow to compare
            return min(old_step.time_us, new_step.time_us)
    return min(old.duration_us, new.duration_us)


def _draw_from(artist: Artist, wishes: Wishes, times_us: Period, span_us: int) -> LiveFilm:
    """Draw a part of a film. `times_us` are the beginnings of the film and of the part."""
    since_us, from_us = times_us
    history = artist.history
    trace = history.trace
    moments = _list_live_moments(history, since_us, from_us)
    stride_us = span_us // SHIFTS

    def draw(form: Form, position: int) -> Frame:
        moment = moments[position]
        until_us = since_us + ((moment.time_us - since_us) // stride_us + 1) * stride_us
        end_us = max(until_us, since_us + span_us)
        window = Window((end_us - span_us, end_us), min(until_us, trace.duration_us))
        scene = artist.draw(moment, form, wishes, window)
        return make_frame(moment, scene, is_key=moment.kind in KEY_KINDS)

    frame_times_us = tuple(map(_TIME, moments))
    objects = len(history.tracks)
    marks, next_chapter = mark_chapters(history, moments)
    document = Document(
        title=TITLE,
        frames=FramesOnDemand(frame_times_us, partial(draw, LAB_PAGE), objects=objects),
        phone=FramesOnDemand(frame_times_us, partial(draw, PHONE), objects=objects),
        marks=marks,
        jumps=(next_chapter,),
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        slowdown=1,
        end_us=trace.duration_us,
    )
    return LiveFilm(document, frame_times_us, trace, artist, wishes)


def _list_live_moments(history: History, since_us: int, from_us: int) -> list[Moment]:
    trace = history.trace
    moments = cut_moments(history, from_us)[:-1]  # the run of a lab has no end
    busy_us = set(map(_TIME, moments))
    ticks_us = range(from_us + (since_us - from_us) % TICK_US, trace.duration_us, TICK_US)
    for time_us in (*ticks_us, trace.duration_us):
        if time_us not in busy_us:
            moments.append(make_status_moment(trace, time_us))
    return sorted(moments, key=_TIME)
