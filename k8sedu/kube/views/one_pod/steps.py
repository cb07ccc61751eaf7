"""An animation whose page, slides and phone all show the same chosen steps."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from k8sedu.language import Words, plural, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, LazyFrames, Legend
from k8sedu.stage.animation.lecture import lecture, shorten_to_bold_part
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.parts import NO_PARTS, Parts
from k8sedu.stage.scenes.scene import Scene


class Candidate(NamedTuple):
    """A step that is drawn only if it is chosen. The caption of its point is its headline."""

    time_us: int
    point: Point
    sentence: Words
    draw: Callable[[Form], Scene]


def film_of(
    title: Words,
    candidates: Sequence[Candidate],
    legend: tuple[Legend, ...],
    parts: Parts = NO_PARTS,
) -> Document:
    """Return the animation of the steps that `choose_steps` keeps."""
    story = choose_steps(
        [candidate.point._replace(place=n) for n, candidate in enumerate(candidates)]
    )

    def draw_frames(form: Form) -> Iterator[Frame]:
        for point in story:
            time_us, _, sentence, draw = candidates[point.place]
            if point.skipped:
                steps = plural(point.skipped, "similar step")
                forms = "{steps} skipped.", "略过 {count} 个类似步骤。"
                sentence = say(*forms, steps=steps, count=point.skipped)
            scene = replace(draw(form), title=point.caption, caption=sentence)
            if form is SLIDE:
                caption = (
                    point.full_caption if point.skipped else shorten_to_bold_part(point.caption)
                )
                scene = replace(scene, title="", caption=caption)
            yield Frame(time_us, point.topic, "", scene, is_key=True)

    page = tuple(draw_frames(PAGE))

    def redraw(staging: Staging, step: int) -> Frame:
        scene = candidates[story[step].place].draw(staging.form)
        return page[step]._replace(scene=replace(scene, title=story[step].caption))

    times_us = [frame.time_us for frame in page]
    page_frames = FramesOnDemand(times_us, page.__getitem__, redraw)
    return Document(
        title=title,
        frames=page_frames,
        phone=LazyFrames(len(story), lambda: draw_frames(PHONE)),
        lecture=lecture(title, list(draw_frames(SLIDE))),
        legend=legend,
        parts=parts,
        pace="step",
        spotlight=False,
    )
