"""The film of the lab, which an action or an extension continues. A frame shows one `Moment`."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from k8sedu.borg.frames import frame_of
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.live.moments import TICK, TIME, LiveMoments
from k8sedu.borg.views.live.scene import PARTS, draw_live_scene
from k8sedu.borg.views.usage.periods import choose_window_us
from k8sedu.borg.views.usage.reader import UsageReader
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Legend
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.film import LEGEND
from k8sedu.workload.views.decision.names import label_boards
from k8sedu.workload.views.line_steps import COMMAND

TITLE = Words("Borg lab", "Borg 实验")
PROGRESS = Legend(
    Words("the line above a task: its progress", "任务上方的细线：它的进度"), role="green"
)
ROUTINE_KINDS = frozenset(
    {TICK, "scan", "check", "feasibility", "scoring", "finish", "fail", "lost", "throttle", COMMAND}
)
"""The kinds of moments at which a running lab does not stop."""
DECISION_END_KINDS = frozenset({"place", "refuse", "follow", "summary"})
"""The kinds of moments in which a decision is complete."""
REPEAT_US = 1_000_000
"""Within this time, it stops only once for each kind."""


class LiveFilm(NamedTuple):
    """A film with what is needed to continue it."""

    document: Document
    moments: tuple[Moment, ...]
    window_us: int
    """The time that the chart spans. Later lines leave it as it is."""

    @classmethod
    def of(cls, trace: Trace) -> LiveFilm:
        """Return the film of a whole run."""
        moments = tuple(LiveMoments(trace).list_since(0))
        window_us = choose_window_us(trace)
        return cls(_draw_moments(trace, moments, window_us, first=0), moments, window_us)

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        new_moments = LiveMoments(trace).list_since(fork_us)
        return self.replace_moments(trace, self.count_before(fork_us), new_moments)

    def replace_moments(self, trace: Trace, first: int, new_moments: Sequence[Moment]) -> LiveFilm:
        """Return the film with other moments from the number `first` on."""
        moments = (*self.moments[:first], *new_moments)
        rest = _draw_moments(trace, moments, self.window_us, first=first)
        return self._replace(
            document=splice_films(self.document, rest, kept=first), moments=moments
        )

    def count_before(self, time_us: int) -> int:
        """Return the number of frames before a time."""
        return bisect_left(self.moments, time_us, key=TIME)


def _draw_moments(
    trace: Trace, moments: Sequence[Moment], window_us: int, *, first: int
) -> Document:
    """Return the film from a moment on. It keeps only its own part of the run in memory."""
    new_moments = moments[first:]
    stops = [_is_stop(moments, index) for index in range(first, len(moments))]
    cell_frames = [frame_of(trace[moment.step]) for moment in new_moments]
    boards = CellBoards(trace.parameters, is_live=True)
    since_us = new_moments[0].time_us if new_moments else 0
    reader = UsageReader(trace, boards, is_live=True, since_us=since_us, window_us=window_us)
    usages = [None if moment.board.task else reader.read_moment(moment) for moment in new_moments]
    labels = label_boards(moment.board for moment in new_moments)
    draw_scene = partial(draw_live_scene, labels=labels, jobs=trace.parameters.jobs)

    def draw_frame(form: Form, index: int) -> Frame:
        moment = new_moments[index]
        scene = draw_scene(moment, cell_frames[index], usages[index], form)
        return Frame(moment.time_us, moment.kind, moment.actor, scene, is_key=stops[index])

    times_us = [moment.time_us for moment in new_moments]
    return Document(
        title=TITLE,
        frames=FramesOnDemand(times_us, partial(draw_frame, PAGE)),
        phone=FramesOnDemand(times_us, partial(draw_frame, PHONE)),
        slowdown=1,
        spotlight=False,
        legend=(*LEGEND, PROGRESS),
        parts=PARTS,
    )


def count_shown_steps(moment: Moment) -> int:
    """Return how many steps of the run a moment shows. A decision counts from its last stage."""
    is_undecided = moment.board.task is not None and moment.kind not in DECISION_END_KINDS
    return moment.step if is_undecided else moment.step + 1


def _is_stop(moments: Sequence[Moment], index: int) -> bool:
    moment = moments[index]
    if moment.kind in ROUTINE_KINDS or (moment.kind == "place" and moment.board.task is None):
        return False
    recent = moments[bisect_right(moments, moment.time_us - REPEAT_US, key=TIME) : index]
    return all(other.kind != moment.kind for other in recent)
