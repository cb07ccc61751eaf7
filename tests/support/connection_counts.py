"""A law of the picture of a Service: the connections that a sentence counts are in the picture."""

import re

from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.motion import text_at
from support.picture_laws import said

COUNTED = re.compile(r"(?<![\w.:/-])(\d+)(?: of (\d+))? (?:[a-z]+ )?(?:connection|request)")


def undrawn_counts(frame: Frame) -> set[str]:
    """Return the counts of connections in the title or the caption that no label of a frame has."""
    scene = frame.scene
    sentences = " ".join(
        text_at(text, frame.time_us, "en") for text in (scene.title, scene.caption)
    )
    named = {number for found in COUNTED.findall(sentences) for number in found if number}
    return named and named - {word for text in said(frame).values() for word in text.split()}
