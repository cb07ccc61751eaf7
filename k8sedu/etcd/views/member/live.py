"""The picture of a member in a lab, where time passes between its changes."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from k8sedu.etcd.views.member.beats import Beat, History
from k8sedu.etcd.views.member.film import (
    BY_TIME,
    LEGEND,
    ROLES,
    Artist,
    make_marks,
    make_still,
    measure_commands,
    name_film,
    read_history,
)
from k8sedu.etcd.views.member.parts import PARTS
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.trace import Trace

TICK_US = 500_000
"""The film has a step at this interval, so that a paused reader can let time pass."""
MIN_PITCH = 86
"""A lab cannot know the reader's commands, so it has room for one such as `put sold 42`."""
WRITE_PATH = frozenset({"append", "fsync", "commit", "apply", "save"})


class LiveFilm(NamedTuple):
    """The film of a lab, which is continued after each action."""

    document: Document
    history: History
    pitch: float
    is_busy: bool
    """Whether clients write by themselves, so that the lab cannot stop at each write."""

    @classmethod
    def of(cls, trace: Trace, member: str, *, is_busy: bool) -> LiveFilm:
        """Draw a whole run."""
        history = read_history(trace, member)
        pitch = max(measure_commands(history.beats), MIN_PITCH)
        return cls(_draw_from(history, 0, pitch, is_busy=is_busy), history, pitch, is_busy)

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        history = self.history.after(trace, fork_us)
        rest = _draw_from(history, fork_us, self.pitch, is_busy=self.is_busy)
        document = splice_films(self.document, rest, kept=self.document.steps_before(fork_us))
        return self._replace(document=document, history=history)


def _draw_from(history: History, from_us: int, pitch: float, *, is_busy: bool) -> Document:
    artist = Artist(history, pitch)
    steps = [(beat.time_us, beat) for beat in history.beats if beat.time_us >= from_us]
    steps += _make_ticks(history, from_us)
    steps.sort(key=lambda step: step[0])

    def draw(form: Form, position: int) -> Frame:
        time_us, beat = steps[position]
        frame = artist.draw_frame(beat, form)
        if time_us != beat.time_us or beat.event == "start":
            return frame._replace(time_us=time_us, kind="tick")
        if is_busy:
            return frame._replace(is_key=beat.event == "replay" or ROLES.get(beat.event) == "line")
        # Before the commit, each WAL can decide whether a write survives.
        is_open = beat.moment.commit_index < beat.moment.newest_index
        is_on_path = beat.event in WRITE_PATH and (beat.actor == history.member or is_open)
        return frame._replace(is_key=is_on_path or beat.event in ROLES)

    times_us = [time_us for time_us, _ in steps]
    return Document(
        title=name_film(history.member),
        frames=FramesOnDemand(times_us, partial(draw, PAGE)),
        phone=FramesOnDemand(times_us, partial(draw, PHONE)),
        marks=make_marks(history.beats),
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        slowdown=1,
    )


def _make_ticks(history: History, from_us: int) -> Iterator[tuple[int, Beat]]:
    """Yield the times at which nothing happens, each with the latest change."""
    beats = history.beats
    end_us = history.trace.duration_us
    first_us = -(-from_us // TICK_US) * TICK_US  # rounded up
    for time_us in (*range(first_us, end_us, TICK_US), end_us):
        count = bisect_right(beats, time_us, key=BY_TIME)
        if not count or not time_us:
            yield time_us, make_still(history, time_us, "start", count=count)
        elif count == bisect_left(beats, time_us, key=BY_TIME):
            yield time_us, beats[count - 1]
