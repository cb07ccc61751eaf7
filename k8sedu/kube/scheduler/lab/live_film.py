"""The film of a running lab. After an action or an edit, only its future is drawn again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import count
from typing import NamedTuple

from k8sedu.kube.scheduler.lab.moments import TICK, TICK_US, LabMoments
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.scheduler.views.picture.film import LEGEND, PARTS
from k8sedu.kube.scheduler.views.picture.scene import MAX_PHONE_HEIGHT, Picture
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Legend
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.board import Moment

TITLE = Words("Scheduler lab", "调度器实验")
MAX_PHONE_CARDS = 4
PHONE_HEADER = 170
PHONE_CARD = 165
PHONE_LINE = 66
"""The heights from which that of a phone's picture is chosen, once for the whole film."""
PREVIEW = Legend(
    Words("dashed, and not created yet: a preview", "虚线且尚未创建：预览"),
    role="orange",
    hollow=True,
)


class LiveFilm(NamedTuple):
    """A film with the new Pod, its `draft`. The film previews the draft while it `is_edited`."""

    document: Document
    draft: PodLine
    is_edited: bool
    colors: Mapping[str, str]

    @classmethod
    def of(cls, run: Trace, draft: PodLine, *, is_edited: bool) -> LiveFilm:
        """Return the film of a whole run."""
        draft = choose_free_name(draft, run)
        moments = LabMoments(run, 0, draft if is_edited else None, {})
        document = _draw_film(moments.list_moments(), run)
        return cls(document, draft, is_edited, moments.boards.colors)

    def after(self, trace: Trace, fork_us: int, *, extra_tick_us: int | None = None) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        # The first picture of a cycle has its verdicts, so it changes if the fork cuts the cycle.
        recent_steps = trace.between(fork_us - TICK_US // 10, fork_us)
        start_us = min([fork_us, *(step.time_us for step in recent_steps if step.kind == "pop")])
        draft = choose_free_name(self.draft, trace)
        moments = LabMoments(trace, start_us, draft if self.is_edited else None, self.colors)
        kept = self.document.steps_before(start_us)
        rest = _draw_film(moments.list_moments(extra_tick_us), trace)
        document = splice_films(self.document, rest, kept=kept)
        return LiveFilm(document, draft, self.is_edited, moments.boards.colors)

    def edit(self, run: Trace, draft: PodLine, time_us: int) -> LiveFilm:
        """Return the film that previews another draft from this time on."""
        return self._replace(draft=draft, is_edited=True).after(run, time_us, extra_tick_us=time_us)


def choose_free_name(line: PodLine, run: Trace) -> PodLine:
    """Return the line with the next free number, if the run has a Pod with its name."""
    keys = [pod.key for pod in run.parameters.pods.values()]
    keys += (step.detail.pod for step in run.where("create"))
    taken = {*run.parameters.jobs, *(key.partition("/")[2] for key in keys)}
    if line.name not in taken:
        return line
    names = (f"{line.stem}-{number}" for number in count(2))
    return line._replace(name=next(name for name in names if name not in taken))


def _draw_film(moments: Sequence[Moment], run: Trace) -> Document:
    node_count = len(run.parameters.machines)
    node_height = PHONE_CARD if node_count <= MAX_PHONE_CARDS else PHONE_LINE
    phone = PHONE._replace(height=min(PHONE_HEADER + node_count * node_height, MAX_PHONE_HEIGHT))

    def draw(form: Form, index: int) -> Frame:
        moment = moments[index]
        picture = Picture([moment.board], is_live=True, is_uniform=True)
        scene = picture.draw(moment.board, form, title=moment.title, caption=moment.caption)
        is_key = moment.kind != TICK
        reached = max(moment.step + 1, 1)
        return Frame(moment.time_us, moment.kind, moment.actor, scene, reached, is_key=is_key)

    times_us = [moment.time_us for moment in moments]
    return Document(
        title=TITLE,
        frames=FramesOnDemand(times_us, partial(draw, PAGE)),
        phone=FramesOnDemand(times_us, partial(draw, phone)),
        legend=(*LEGEND, PREVIEW),
        parts=PARTS,
        slowdown=1,
        spotlight=False,
    )
