"""The steps of a run on one store that a slide shows: about one click for each request.

If there are clicks left, the last read takes its three steps one by one. The last request is always
shown, because it has the answer.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.etcd.views.key_labels import value_text
from k8sedu.etcd.views.trees.captions import told
from k8sedu.etcd.views.trees.moments import ENDS, Moment, at_rest, moments_of
from k8sedu.etcd.views.trees.scene import Painter
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.forms import SLIDE
from k8sedu.stage.lecture import MOST_STEPS, each_kind_once, lecture, most_telling
from k8sedu.trace import Step


def store_lecture(shown: Sequence[Step], title: str | Words) -> Document:
    """Return a run on one store for a slide. The first step shows the initial state."""
    return slides(shown, list(moments_of(shown)), title)


def slides(steps: Sequence[Step], moments: Sequence[Moment], title: str | Words) -> Document:
    """Return the film for a slide, from steps and their moments."""
    first = moments[0]
    opening = at_rest(first.frame)._replace(removed=first.removed)
    painter = Painter(SLIDE)
    frames = []
    for number in (0, *_chosen(moments)):
        moment, step = moments[number] if number else opening, steps[number]
        scene = painter.picture(moment, note=_without_revision(moments[1:number], moment))
        scene = replace(scene, caption=told(moment).on_a_slide)
        frames.append(Frame(step.time_us, step.kind, step.actor, scene))
    return lecture(title, frames)


def _chosen(moments: Sequence[Moment]) -> list[int]:
    """Return the numbers of the moments after the first one that get a click."""
    ends = [number for number, moment in enumerate(moments) if number and moment.kind in ENDS]
    if not ends:
        return []
    kinds = [f"{moments[number].verb} {moments[number].stages}" for number in ends]
    # Of requests that are alike, the later ones show fuller trees.
    ranks = dict(zip(ends, each_kind_once(kinds[::-1])[::-1], strict=True)) | {ends[-1]: -1}
    chosen = list(most_telling(ends[::-1], ranks.get, most=MOST_STEPS - 1))
    between = list(_last_steps(moments, ends[-1]))
    return sorted(chosen + between if len(chosen) + len(between) < MOST_STEPS else chosen)


def _last_steps(moments: Sequence[Moment], end: int) -> Iterator[int]:
    """Yield the steps of the last request that show something that its answer does not."""
    for number in range(max(end - len(moments[end].stages) + 1, 1), end):
        moment = moments[number]
        is_reading = moment.verb == "get" and moment.kind in ("index_walk", "key_found")
        if moment.risen or (is_reading and moments[end].records):
            yield number


def _without_revision(earlier: Sequence[Moment], moment: Moment) -> Words | None:
    """Name the latest delete that made no revision, because it leaves no trace in the trees."""
    if moment.frame["compact_revision"] > 0:
        return None
    for other in reversed(earlier):
        if other.kind == "answer" and other.verb == "delete" and not other.is_write:
            command = value_text(other.command, 200, 13)
            return Words(f"“{command}” made no revision", f"“{command}”没有产生版本号")
    return None
