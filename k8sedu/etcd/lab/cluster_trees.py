"""The lab of the two trees on a cluster: what the members commit runs again on one store."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.lab.cluster import ClusterLab
from k8sedu.etcd.sim.replay import Replay
from k8sedu.etcd.sim.store_run import build_replay, replay_requests
from k8sedu.etcd.views.trees.film import TITLE, Story
from k8sedu.etcd.views.trees.generations import AT
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace

TICK_US = 1_000_000
"""The film has a step at this interval, so that time passes without requests, too."""


class LiveFilm(NamedTuple):
    """The film of the store, at the times of the cluster."""

    replay: Replay
    story: Story
    times_us: list[int]
    """The time of each step of the story."""
    document: Document

    @classmethod
    def of(cls, trace: Trace) -> LiveFilm:
        """Draw a whole run."""
        replay = build_replay(trace)
        run, times_us = replay_requests(trace, replay)
        story = Story.of(run)
        return cls(
            replay, story, times_us, _retime_film(story.film, times_us, 0, trace.duration_us)
        )

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        run, times_us = replay_requests(trace, self.replay)
        story = self.story.followed_by(run)
        # The steps of a request begin just before its time in the cluster.
        from_us = max(fork_us // TICK_US - 1, 0) * TICK_US
        rest = _retime_film(story.film, times_us, from_us, trace.duration_us)
        document = splice_films(self.document, rest, kept=self.document.steps_before(from_us))
        return LiveFilm(self.replay, story, times_us, document)


class TreeLaboratory(ClusterLab):
    """The trees of a cluster that keeps running. `trace` is the current run."""

    view = "trees"
    stored_name = "Laboratory"
    steps_per_second = 12
    default_title = TITLE

    def __init__(self, trace: Trace) -> None:
        """Open the lab at the end of a run."""
        super().__init__(trace)

    def draw_view(self, trace: Trace) -> LiveFilm:
        """Return the picture of the two trees."""
        return LiveFilm.of(trace)

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines of an action. The handle reads the open key at another revision."""
        if event.control != AT:
            return super().make_faults(event)
        film = self._view_film
        assert isinstance(film, LiveFilm)
        key = film.story.moments[bisect_right(film.times_us, event.time_us) - 1].key
        return [self._make_command(words_of("get", key, "at", event.value), event.time_us)]


def _retime_film(film: Document, times_us: list[int], from_us: int, end_us: int) -> Document:
    """Return a period of a store's film, whose steps have these times."""
    first = bisect_left(times_us, from_us)
    steps = [(times_us[number], number) for number in range(first, len(times_us))]
    ticks_us = {*range(from_us, end_us, TICK_US), end_us}.difference(times_us[first:])
    steps += ((time_us, bisect_right(times_us, time_us) - 1) for time_us in ticks_us)
    steps.sort()

    def draw(frames: Sequence[Frame], position: int) -> Frame:
        time_us, number = steps[position]
        frame = frames[number]._replace(time_us=time_us)
        return frame._replace(kind="tick", is_key=False) if time_us in ticks_us else frame

    step_times_us = [time_us for time_us, _ in steps]
    return replace(
        film,
        frames=FramesOnDemand(step_times_us, partial(draw, film.frames)),
        phone=FramesOnDemand(step_times_us, partial(draw, film.phone or film.frames)),
        jumps=(),
        end_us=None,
    )
