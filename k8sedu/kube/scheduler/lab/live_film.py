"""The film of a running lab. After an action or an edit, only its future is drawn again."""

from collections.abc import Mapping
from itertools import count
from typing import NamedTuple

from k8sedu.kube.scheduler.lab.preview import plan_draft
from k8sedu.kube.scheduler.samples import find_sample
from k8sedu.kube.scheduler.sim.live import LiveRecord
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.scheduler.views.live.film import draw_film
from k8sedu.kube.scheduler.views.live.moments import TICK_US, LabMoments
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.splice import splice_films
from k8sedu.trace import Frozen, Trace


class LiveFilm(NamedTuple):
    """A film with the new Pod, its `draft`. The film previews the draft while it `is_edited`."""

    document: Document
    draft: PodLine
    is_edited: bool
    colors: Mapping[str, str]
    choices: Frozen = Frozen()
    """Each control that the reader has set → its value, which outlasts a change of template."""

    @classmethod
    def of(cls, run: Trace, draft: PodLine, *, is_edited: bool) -> LiveFilm:
        """Return the film of a whole run."""
        draft = choose_free_name(draft, run)
        moments = _prepare_moments(run, 0, draft if is_edited else None, {})
        document = draw_film(moments.list_moments(), run)
        return cls(document, draft, is_edited, moments.boards.colors)

    def after(self, trace: Trace, fork_us: int, *, extra_tick_us: int | None = None) -> LiveFilm:
        """Return the film of a run that is the same before `fork_us`."""
        # The first picture of a cycle has its verdicts, so it changes if the fork cuts the cycle.
        recent_steps = trace.between(fork_us - TICK_US // 10, fork_us)
        start_us = min([fork_us, *(step.time_us for step in recent_steps if step.kind == "pop")])
        draft = choose_free_name(self.draft, trace)
        moments = _prepare_moments(trace, start_us, draft if self.is_edited else None, self.colors)
        kept = self.document.steps_before(start_us)
        rest = draw_film(moments.list_moments(extra_tick_us), trace)
        document = splice_films(self.document, rest, kept=kept)
        return self._replace(document=document, draft=draft, colors=moments.boards.colors)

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


def _prepare_moments(
    run: Trace, start_us: int, line: PodLine | None, colors: Mapping[str, str]
) -> LabMoments:
    record = LiveRecord.of(run)
    sample = find_sample(record.samples, start_us)
    draft = plan_draft(line.build_pod(), sample, record.simulation.settings) if line else None
    return LabMoments(run, record.samples, start_us, draft, colors)
