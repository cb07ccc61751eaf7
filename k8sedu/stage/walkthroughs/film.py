"""Turn an animation into a walkthrough. Each sentence is a key frame, and the frames on the way to
it already have its caption.
"""

import warnings
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cache, partial

from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, find_redraw
from k8sedu.stage.animation.partial import arrange_film
from k8sedu.stage.scenes.emphasis import strip_emphasis
from k8sedu.stage.scenes.forms import FULL_SLIDE, PAGE, PHONE, Form, Staging
from k8sedu.stage.scenes.parts import CAPTION, TITLE, Parts, split_names
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.walkthroughs.drawing import Drawing, draw_slide, fill_slide, stage_frames
from k8sedu.stage.walkthroughs.framing import choose_period
from k8sedu.stage.walkthroughs.places import Playhead
from k8sedu.stage.walkthroughs.sentences import (
    Say,
    WalkthroughError,
    read_sentences,
)
from k8sedu.stage.walkthroughs.shots import Shot, find_places, plan_shots
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import format_exact_time


def walk_through(
    film: Document,
    sentences: Iterable[Say | str | Words],
    run: Trace | None = None,
    *,
    title: str | Words = "",
    start_us: int | None = None,
    end_us: int | None = None,
) -> Document:
    """Return an animation that waits at each sentence.

    Args:
        film: any animation.
        sentences: what to say, in the order of time.
        run: the run that it shows. Without it, sentences can only name the kinds of its frames.
        title: a heading above all sentences.
        start_us: where the time axis begins; by default, shortly before the first sentence.
        end_us: where it ends; by default, shortly after the last sentence.

    Raises:
        WalkthroughError: a sentence does not fit the animation.
    """
    argument: object = film
    if not isinstance(argument, Document):
        raise WalkthroughError(
            f"got a {type(argument).__name__}, expected a Document; stage.walkthrough(picture,"
            " sentences) takes any picture"
        )
    parsed_sentences = read_sentences(sentences)
    named = [name for sentence in parsed_sentences for name in split_names(sentence.show)]
    film = arrange_film(film, film.parts.choose(), named)
    playhead = Playhead(film, run, start_us=start_us or 0, end_us=end_us)
    places = list(find_places(parsed_sentences, playhead))
    period = choose_period(film, places, start_us=start_us, end_us=end_us)
    arrange = cache(partial(stage_frames, film))

    def stage(form: Form, visible: frozenset[str]) -> Sequence[Frame]:
        return arrange(Staging(form, visible & film.parts.arranged, period))

    shots = list(plan_shots(film, parsed_sentences, places, stage))
    times_us = [shot.place.time_us for shot in shots]
    page = Drawing(film, shots, PAGE, stage, title)
    phone = Drawing(film, shots, PHONE, stage, title)
    slide = Drawing(film, shots, FULL_SLIDE, stage, title)

    def draw_page(number: int) -> Frame:
        frame = page.draw_frame(number)
        _report_empty_parts(shots[number], frame.scene, film.parts)
        return frame

    phone_frames = film.phone and FramesOnDemand(times_us, phone.draw_frame)
    document = Document(
        title=title or film.title,
        frames=FramesOnDemand(times_us, draw_page),
        phone=phone_frames,
        is_walkthrough=True,
        visible_parts=tuple(shot.visible for shot in shots),
        legend=film.legend,
        source=film.source,
        pace=film.pace,
        slowdown=film.slowdown,
        spotlight=False,
        language=film.language,
        theme=film.theme,
        parts=film.parts,
        close_ups=film.close_ups,
    )
    if find_redraw(film.frames) and film.parts.ids:
        slides = FramesOnDemand(times_us, partial(draw_slide, slide, page))
    elif not film.frames[places[0].frame].scene.card_width:
        slides = FramesOnDemand(times_us, lambda number: fill_slide(document.frames[number]))
    else:
        return document  # a slide that is filled has no room for a card
    return replace(document, lecture=replace(document, frames=slides, phone=None, close_ups=None))


def _report_empty_parts(shot: Shot, scene: Scene, parts: Parts) -> None:
    """Warn if a sentence adds nothing to the picture. Its author has probably missed the moment."""
    added_parts = shot.visible.intersection(shot.added) - {TITLE, CAPTION, parts.fleeting}
    if added_parts and added_parts.isdisjoint(parts.find_drawn(scene.shapes)):
        sentence = short(strip_emphasis(shot.caption.en))
        warnings.warn(
            f"the sentence {sentence} shows {', '.join(sorted(added_parts))}, but the"
            f" picture has none at {format_exact_time(shot.place.time_us)}; choose another moment with at=",
            stacklevel=1,
        )
