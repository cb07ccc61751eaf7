"""The picture of a cluster in a lab. Its chart shows a window of time that follows the playhead.

After an action or an extension, only the frames from the fork on are drawn, unless the paper needs
another size. So the cost does not grow with the length of the run.
"""

from bisect import bisect_left
from functools import partial
from itertools import compress, count
from operator import attrgetter, is_not
from typing import NamedTuple

from k8sedu.kube.customers.views.captions import LOSSES_BEGIN
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.artist import Artist, Decorate, Window
from k8sedu.kube.views.cluster.picture.filming import (
    LEGEND,
    TITLE,
    make_frame,
    make_tick,
    mark_chapters,
)
from k8sedu.kube.views.cluster.picture.moments import TICK, Moment, list_moments
from k8sedu.kube.views.cluster.picture.parts import PARTS
from k8sedu.kube.views.cluster.picture.survey import Survey
from k8sedu.kube.views.cluster.traffic import add_traffic_counts
from k8sedu.kube.views.script_steps import SCRIPT_STEPS
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.trace import Trace

TICK_US = 5_000_000
"""The film has a frame at this interval, so that a paused reader can let time pass."""
SPAN_US = 60_000_000
SCALING_SPAN_US = 360_000_000
"""The length of the chart's window. With an autoscaler, it covers the stabilization window."""
SHIFTS = 6
"""A full window moves on by its length divided by this number."""
LAB_PAGE = PAGE._replace(height=400.0)
"""A lab has its command prompt below the picture, so the picture has less room."""
_TIME = attrgetter("time_us")


class LiveFilm(NamedTuple):
    """The film of a lab, with what is needed to continue it."""

    document: Document
    times_us: tuple[int, ...]
    run: Trace
    artist: Artist
    wishes: Wishes


def draw_live_film(
    run: Trace, wishes: Wishes, decorate: Decorate, *, since_us: int, before: LiveFilm | None
) -> LiveFilm:
    """Return the film of a run from `since_us` on. `before` is that of a run with the same past."""
    if before is not None and before.run is run and before.wishes == wishes:
        return before
    since_us = min(since_us, run.duration_us)
    first = max(bisect_left(run.steps, since_us, key=_TIME) - 1, 0)
    shared = 0 if before is None else _count_shared_steps(before.run, run)
    if before is None or shared <= first:
        trace = add_traffic_counts(run)
        artist = Artist(trace, Survey.of(trace, first, len(trace) - 1), decorate=decorate)
        return _draw_from(run, artist, wishes, (since_us, since_us))
    trace = add_traffic_counts(run, kept=before.artist.trace.steps[:shared])
    artist = Artist(
        trace, Survey.of(trace, shared, len(trace) - 1, before.artist.survey), decorate=decorate
    )
    if before.wishes != wishes or _measure(before.artist, wishes) != _measure(artist, wishes):
        return _draw_from(run, artist, wishes, (since_us, since_us))
    stride_us = _choose_span_us(artist) // SHIFTS
    fork_us = min(before.run[shared].time_us, run[shared].time_us)
    # All frames of one stride share their chart, which has the stride's whole future.
    from_us = max(fork_us - (fork_us - since_us) % stride_us, since_us)
    rest = _draw_from(run, artist, wishes, (since_us, from_us))
    kept = bisect_left(before.times_us, from_us)
    document = splice_films(before.document, rest.document, kept=kept)
    return rest._replace(document=document, times_us=before.times_us[:kept] + rest.times_us)


def _measure(artist: Artist, wishes: Wishes) -> tuple[float, ...]:
    """Return what must be the same in all frames of a film."""
    heights = (artist.arrange(form, wishes).height for form in (LAB_PAGE, PHONE))
    return *heights, _choose_span_us(artist)


def _choose_span_us(artist: Artist) -> int:
    return SCALING_SPAN_US if artist.survey.list_needs("scaled") else SPAN_US


def _draw_from(run: Trace, artist: Artist, wishes: Wishes, times_us: tuple[int, int]) -> LiveFilm:
    """Draw a part of a film. `times_us` are the beginnings of the film and of the part."""
    since_us, from_us = times_us
    trace = artist.trace
    moments = _list_live_moments(trace, wishes, since_us, from_us)
    span_us = _choose_span_us(artist)
    stride_us = span_us // SHIFTS

    def draw(form: Form, position: int) -> Frame:
        moment = moments[position]
        until_us = since_us + ((moment.time_us - since_us) // stride_us + 1) * stride_us
        end_us = max(until_us, since_us + span_us)
        window = Window((end_us - span_us, end_us), min(until_us, trace.duration_us))
        scene = artist.draw(moment, form, wishes, window)
        return make_frame(moment, scene, is_key=_is_turning_point(moment))

    frame_times_us = tuple(map(_TIME, moments))
    objects = len(trace[-1].expect_frame().pods)
    marks, next_chapter = mark_chapters(trace.script, moments)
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
    return LiveFilm(document, frame_times_us, run, artist, wishes)


def _list_live_moments(trace: Trace, wishes: Wishes, since_us: int, from_us: int) -> list[Moment]:
    first = bisect_left(trace.steps, from_us, key=_TIME)
    moments = list_moments(trace, first, shows_rules="control_plane" in wishes.named)
    moments = [moment for moment in moments if moment.time_us >= from_us]
    if moments[-1].kind == "end":
        moments[-1] = moments[-1]._replace(kind=TICK, steps=())  # the run of a lab can go on
    ticks_us = range(from_us + (since_us - from_us) % TICK_US, trace.duration_us, TICK_US)
    busy_us = set(map(_TIME, moments))
    for time_us in (time_us for time_us in ticks_us if time_us not in busy_us):
        last = max(bisect_left(trace.steps, time_us, key=_TIME) - 1, 0)
        moments.append(make_tick(trace, time_us, last=last))
    return sorted(moments, key=_TIME)


def _is_turning_point(moment: Moment) -> bool:
    is_acting = bool(moment.decider) and moment.decisions[moment.decider].stance == "acts"
    troubles = "node state", "unschedulable", "refused", LOSSES_BEGIN
    return is_acting or moment.kind in {*SCRIPT_STEPS, *troubles}


def _count_shared_steps(old: Trace, new: Trace) -> int:
    """Return the length of a prefix that looks the same in both runs."""
    last = min(len(old), len(new)) - 1
    # A fork shares its step objects, so only steps that are not identical need to be compared.
    unshared_indexes = compress(count(), map(is_not, old.steps, new.steps, strict=False))
    start = next((index for index in unshared_indexes if old[index] != new[index]), last)
    # A line such as `image web:3 crashes` has a frame, although it may change no step.
    changed_rules = _list_stepless_lines(old) ^ _list_stepless_lines(new)
    before_rules = (max(position - 1, 0) for position, *_ in changed_rules)
    return min(start, last, *before_rules)


def _list_stepless_lines(trace: Trace) -> set[tuple[int, int, str, str]]:
    return {
        (line.position, line.time_us, line.text, line.outcome)
        for line in trace.script
        if line.has_run and not line.steps
    }
