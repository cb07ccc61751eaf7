"""The room that the player has for a headline and a caption, and names that are fitted to it."""

from functools import lru_cache

from k8sedu.language import Words
from k8sedu.stage.layout.labels import fit_sentence
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import widest

HEADLINE_WIDTH = 644
"""The width of a picture, less the player's tools and the gap before them."""
HEADLINE_SIZE = 18
"""A headline has one line on a page, and two on a phone."""
CAPTION_WIDTHS = {"page": 1_300, "phone": 1_300, "slide": 780}
"""Two lines on a page or a slide, measured in letters of 13 px."""
LETTERS_PER_SLIDE_LINE = 66


def fits_headline(headline: Words) -> bool:
    """Return whether a headline has room as it is."""
    return widest(headline, HEADLINE_SIZE, weight=600) <= HEADLINE_WIDTH


@lru_cache(maxsize=256)
def fit_headline(headline: Words, names: frozenset[str]) -> Words:
    """Return a headline whose names are whole, unless the player would have to shrink it."""
    return fit_sentence(headline, names, HEADLINE_WIDTH, HEADLINE_SIZE, weight=600)


@lru_cache(maxsize=256)
def fit_caption(caption: Words, names: frozenset[str], form: Form) -> Words:
    """Return a caption whose names are whole, unless it would take room from the picture."""
    return fit_sentence(caption, names, CAPTION_WIDTHS[form.name])


def choose_slide_caption(*wordings: Words, lines: int = 1) -> Words:
    """Return the first wording that fits on so many lines of a slide, or else the last one.

    A finished sentence is never cut, because the rest might say something else.

    >>> short = Words("**n1 wins.**", "**n1 获胜。**")
    >>> choose_slide_caption(Words("n1 wins the election. " * 4, "n1 获胜。"), short) == short
    True
    """
    for wording in wordings:
        if len(wording.en.replace("**", "")) <= lines * LETTERS_PER_SLIDE_LINE:
            return wording
    return wordings[-1]
