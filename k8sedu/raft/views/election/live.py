"""The film of a lab, which is continued after each action instead of drawn again.

The lanes of a window show all of its time, so the film is redrawn from the window in which the
action happens. Everything before that window keeps its frames.
"""

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.views.election.account import Account
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.election.film import Script, cutter_of, setting_of
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.splice import splice_films
from k8sedu.trace import Step, Trace


class Bookmark(NamedTuple):
    """The beginning of a window: all that is needed to draw the film from there on."""

    time_us: int
    start_us: int
    """Where the window's axis begins, a little before its first frame."""
    step: int
    frame: int
    account: Account


BEGINNING = Bookmark(-1, 0, 0, 0, Account())


class LiveFilm(NamedTuple):
    """A lab's film with the beginnings of its windows.

    >>> from k8sedu import raft
    >>> run = raft.simulate(size=3, seed=7, duration_ms=2_000)
    >>> first = LiveFilm.of(run, "A lab")
    >>> forked = run.fork("at 1600 crash n1", at=1_500)
    >>> first.after(forked, 1_600_000).document.frames[0] is first.document.frames[0]
    True
    """

    document: Document
    bookmarks: tuple[Bookmark, ...]
    rest: Script
    """The part of the film that was drawn last."""

    @classmethod
    def of(cls, trace: Trace, title: str | Words) -> LiveFilm:
        """Return the film of a whole run."""
        script = _build_script(trace, BEGINNING)
        return cls(script.document(title), tuple(_list_bookmarks(script, 0)), script)

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same as this one before `fork_us`. O(rest)."""
        fork_us = min(fork_us, self.rest.end_us)
        unchanged_count = max(
            bisect_left(self.bookmarks, fork_us, key=lambda bookmark: bookmark.time_us) - 1, 0
        )
        bookmark = self.bookmarks[unchanged_count]
        script = _build_script(trace, bookmark)
        document = splice_films(
            self.document, script.document(self.document.title), kept=bookmark.frame
        )
        bookmarks = (*self.bookmarks[:unchanged_count], *_list_bookmarks(script, bookmark.frame))
        return LiveFilm(document, bookmarks, script)

    def frame_of(self, step: Step) -> int:
        """Return the number of the frame that shows a step of the part that was drawn last."""
        beats = self.rest.beats
        index = bisect_left(beats, step.index, key=lambda beat: beat.event.last.index)
        return len(self.document.frames) - len(beats) + min(index, len(beats) - 1)

    def playing(self, until: Step, start: Step | None = None) -> Document:
        """Return the film so that it plays on to a step, from the reader's instant or `start`."""
        first = None if start is None else self.frame_of(start)
        return replace(self.document, plays=True, until=self.frame_of(until), start=first)


def _build_script(trace: Trace, bookmark: Bookmark) -> Script:
    setting = setting_of(trace, is_live=True)
    cutter = cutter_of(trace, setting, trace.duration_us)
    windows = cutter.windows(
        events(trace, first=bookmark.step), bookmark.account, bookmark.start_us
    )
    return Script(trace, setting, windows, trace.duration_us)


def _list_bookmarks(script: Script, frame: int) -> Iterator[Bookmark]:
    for window in script.windows:
        first = window.beats[0]
        step = first.event.steps[0].index
        yield Bookmark(first.time_us, window.start_us, step, frame, account=window.before)
        frame += len(window.beats)
