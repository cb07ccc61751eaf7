"""The steps of a run on one store that a slide shows: about one click for each request.

If there are clicks left, the last read takes its three steps one by one. The last request is always
shown, because it has the answer.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from k8sedu.etcd.views.key_labels import label_command
from k8sedu.etcd.views.trees.captions import narrate_moment
from k8sedu.etcd.views.trees.moments import ENDS, FAULTS, Moment, make_idle_moment, read_run
from k8sedu.etcd.views.trees.scene import Painter
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.forms import SLIDE
from k8sedu.trace import Step


def store_lecture(shown: Sequence[Step], title: str | Words) -> Document:
    """Return a run on one store for a slide. The first step shows the initial state."""
    return slides(shown, read_run(shown), title)


def slides(
    steps: Sequence[Step], moments: Sequence[Moment], title: str | Words, script: Description = ()
) -> Document:
    """Return the film for a slide, from steps and their moments. `script` names the faults."""
    first = moments[0]
    opening = make_idle_moment(first.frame)._replace(
        removed=first.removed, run_labels=first.run_labels
    )
    painter = Painter(SLIDE, script=script)
    frames = []
    points = [Point(0, "opening", narrate_moment(opening).on_a_slide), *_find_points(moments)]
    for point in choose_steps(points):
        number = point.place
        moment = moments[number] if number else opening
        step = steps[number]
        scene = painter.picture(moment, note=_describe_no_op_delete(moments[1:number], moment))
        scene = replace(scene, caption=point.full_caption)
        frames.append(Frame(step.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


def _find_points(moments: Sequence[Moment]) -> Iterator[Point]:
    """Yield the answer to each request, and the steps of the last one as details."""
    ends = [number for number, moment in enumerate(moments) if number and moment.kind in ENDS]
    for number in ends:
        moment = moments[number]
        topic = f"{moment.verb} {moment.kind} {moment.is_write} {bool(moment.records)}"
        yield Point(number, "line", narrate_moment(moment).on_a_slide, topic)
    for number, moment in enumerate(moments):
        if moment.kind in FAULTS:
            yield Point(number, "line", narrate_moment(moment).on_a_slide, moment.kind)
    if ends:
        for number in _find_last_request_steps(moments, ends[-1]):
            yield Point(number, "detail", narrate_moment(moments[number]).on_a_slide)


def _find_last_request_steps(moments: Sequence[Moment], end: int) -> Iterator[int]:
    """Yield the steps of the last request that show something that its answer does not."""
    for number in range(max(end - len(moments[end].stages) + 1, 1), end):
        moment = moments[number]
        is_reading = moment.verb == "get" and moment.kind in ("index_walk", "key_found")
        if moment.risen or (is_reading and moments[end].records):
            yield number


def _describe_no_op_delete(earlier: Sequence[Moment], moment: Moment) -> Words | None:
    """Name the latest delete that made no revision, because it leaves no trace in the trees."""
    if moment.frame["compact_revision"] > 0:
        return None
    for candidate in reversed(earlier):
        if candidate.kind == "answer" and candidate.verb == "delete" and not candidate.is_write:
            command = label_command(candidate.command, candidate.labels)
            return Words(f"“{command}” made no revision", f"“{command}”没有产生修订版本")
    return None
