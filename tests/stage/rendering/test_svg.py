import xml.etree.ElementTree as ET

import pytest
from support.sample_film import specimen

from k8sedu.stage import Scene, SceneError, film_strip, still
from k8sedu.stage.scenes.theme import Theme


@pytest.mark.parametrize("theme", ["light", "dark"])
@pytest.mark.parametrize("language", ["en", "zh"])
def test_a_still_is_well_formed_and_always_the_same(theme: Theme, language: str) -> None:
    """Every look in the specimen is drawn as valid SVG, with the same bytes each time."""
    frame = specimen().frames[9]
    first, again = (
        still(frame.scene, frame.time_us, title="x", theme=theme, language=language)
        for _ in range(2)
    )
    ET.fromstring(first)
    assert first == again


def test_stills_move_with_time() -> None:
    """Between two steps, a message has a different position."""
    frame = specimen().frames[9]
    assert still(frame.scene, frame.time_us) != still(frame.scene, frame.time_us + 1_000)


def test_a_film_strip_shows_the_steps_asked_for() -> None:
    """A strip has one picture per step, and the error for a missing step contains its number."""
    film = specimen()
    assert film_strip(film, [1, 5, 9]).count('rx="8"') == 3
    with pytest.raises(SceneError, match="step 99"):
        film_strip(film, [99])


def test_a_card_does_not_end_in_the_middle_of_a_sentence() -> None:
    """A sentence for which the card has no room is replaced by an ellipsis."""
    rows = (("", "This one fits."), ("", "This one is far too long. " * 40))
    picture = still(Scene(shapes=(), details=rows))
    texts = ["".join(text.itertext()) for text in ET.fromstring(picture).findall("{*}text")]
    assert texts == ["This one fits.", "…"]


def test_a_bold_caption_is_wrapped_before_the_edge() -> None:
    """Words that just fit on one line need two when they are bold, and none of them is lost."""

    def lines(caption: str) -> list[str]:
        root = ET.fromstring(still(Scene(shapes=(), width=700, card_width=0, caption=caption)))
        return ["".join(each.itertext()) for each in root if each.get("font-size") == "14"]

    words = " ".join(["0123456789"] * 8)
    assert lines(words) == [words]
    assert len(lines(f"**{words}**")) == 2
    assert " ".join(lines(f"**{words}**")) == words
