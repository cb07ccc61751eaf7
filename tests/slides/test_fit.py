import pytest

from k8sedu.errors import K8sEduError
from k8sedu.slides import fit
from k8sedu.slides.structure import Deck, Slide


class Page:
    """A browser page with a fixed result."""

    def __init__(self, *found: dict[str, object]) -> None:
        self.found = list(found)

    def evaluate(self, script: str) -> object:
        """Return the deck's data about its slides."""
        return self.found


FULL = {"slide": 3, "title": "Too much", "cell": "b", "by": "40 px too high"}


def test_a_full_slide_is_named() -> None:
    """The message contains number, title and cell of each overflowing slide, the excess, and
    possible solutions.
    """
    with pytest.raises(
        fit.SlideOverflowError,
        match=r"deck: slide 3 'Too much' \(cell 'b'\) is 40 px too high; .*hide its code",
    ):
        fit.check(Page(FULL), "deck")
    with pytest.raises(K8sEduError, match=r"slide 3 .*; slide 3 "):
        fit.check(Page(FULL, FULL), "deck")


def test_remarks_use_the_numbers_of_the_finished_deck() -> None:
    """A split moves the later slides back, and each part has the speaker notes."""
    split = FULL | {"slide": 1, "parts": 3, "scale": 1, "rest": ""}
    scaled = FULL | {"slide": 2, "parts": 1, "scale": 0.756, "rest": ""}
    slides = (Slide("a", notes=["first"]), Slide("b"))
    deck = fit.fitted_deck(Page(split, scaled), Deck("T", "en", slides))
    assert [slide.notes for slide in deck.slides] == [["first"], ["first"], ["first"], []]
    assert deck.remarks == (
        "slide 1 'Too much' (cell 'b') was split into 3 slides",
        "slide 4 'Too much' (cell 'b') has content that was scaled to 75%",
    )


def test_a_deck_that_fits_is_let_through() -> None:
    """Without overflowing slides, there is no error."""
    fit.check(Page(), "deck")
