"""Decide whether a film is long, and choose the steps with which it then appears in a notebook."""

from k8sedu.stage.animation.document import Document, FramesOnDemand


def is_long(film: Document) -> bool:
    """Return whether drawing all frames of a film before it appears would cost too much."""
    # A walkthrough's author has already chosen its steps.
    if film.is_walkthrough:
        return False
    return isinstance(film.frames, FramesOnDemand) and film.frames.is_long


def find_key_steps(film: Document) -> list[int]:
    """Return the steps of a film's story and its two ends, without drawing a frame.

    >>> from k8sedu.stage import Frame, Scene
    >>> frames = [Frame(time_us, "", "", Scene(shapes=())) for time_us in range(9)]
    >>> find_key_steps(Document(title="", frames=frames, key_steps=frozenset({4})))
    [0, 4, 8]
    """
    slides = film.lecture.frames if film.lecture else ()
    story = film.key_steps or {film.step_at(slide.time_us) for slide in slides}
    return sorted({0, film.start or 0, *story, len(film.frames) - 1})
