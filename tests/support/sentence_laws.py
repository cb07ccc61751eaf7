"""The law of headlines and captions: a name is cut only if its sentence has too little room."""

import os

from k8sedu.language import as_bilingual
from k8sedu.stage.layout.sentence_room import CAPTION_WIDTHS, HEADLINE_SIZE, HEADLINE_WIDTH
from k8sedu.stage.scenes.text_metrics import widest

FILLED = 0.7
"""Names shrink in steps, so a fitted sentence may use only this share of its room."""


def check_cuts_are_needed(film):
    """A headline or a slide's caption with a cut name nearly fills its room."""
    for title in {as_bilingual(frame.scene.title) for frame in film.frames}:
        if "…" in title.en:
            assert widest(title, HEADLINE_SIZE, weight=600) > FILLED * HEADLINE_WIDTH, title
    for caption in {as_bilingual(frame.scene.caption) for frame in film.lecture.frames}:
        if "…" in caption.en:
            assert widest(caption) > FILLED * CAPTION_WIDTHS["slide"], caption


def sample_frames(film, count=20):
    """Return consecutive frames up to the last key step but one, or at night all of them."""
    frames = tuple(film.frames)
    if os.environ.get("HYPOTHESIS_PROFILE") == "nightly":
        return frames
    last = max(place for place, frame in enumerate(frames[:-1]) if frame.is_key)
    return frames[: last + 1][-count:]


def read_rows(scene):
    """Return subject → facts of a scene's description, in English."""
    return {
        as_bilingual(row.subject).en: [as_bilingual(fact.text).en for fact in row.facts]
        for row in scene.description
    }
