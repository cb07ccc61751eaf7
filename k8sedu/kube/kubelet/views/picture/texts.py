"""Choose the longest of several texts that fits its room."""

from collections.abc import Sequence

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.scenes.motion import Countdown, Text
from k8sedu.stage.scenes.text_metrics import fit, text_width, widest


def measure_text(text: Text) -> float:
    """Return the room that a text needs. A changing number gets room for four digits."""
    return widest(text.form) + text_width("00") + 2 if isinstance(text, Countdown) else widest(text)


def choose_text(texts: Sequence[Text], width: float) -> Text:
    """Return the first text that fits in both languages, or else the last one, cut if possible.

    >>> choose_text(["a long text", "short"], 40)
    'short'
    """
    for text in texts:
        if measure_text(text) <= width:
            return text
    last = texts[-1]
    return last if isinstance(last, Countdown) else fit(last, width)


def freeze_text(text: Text, time_us: int) -> Words:
    """Return a text as it reads at one time."""
    return text.at(time_us) if isinstance(text, Countdown) else as_bilingual(text)
