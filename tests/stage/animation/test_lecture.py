"""Tests for the parts of lecture pictures."""

import pytest

from k8sedu.language import Words
from k8sedu.stage import Document, Frame
from k8sedu.stage.animation.lecture import (
    lecture,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.browser.encoding import encode


@pytest.mark.parametrize(
    ("long", "short"),
    [
        ("**n5 stops:** the group has lost its leader.", "**n5 stops.**"),
        ("**Fewest victims?** n4; so n5 is ruled out.", "**Fewest victims?**"),
    ],
)
def test_a_long_caption_keeps_its_beginning(long: str, short: str) -> None:
    """A question stays a question."""
    assert shorten_to_bold_part(Words(long, "**停止：** 后面的话。")).en == short


def test_a_film_carries_its_lecture() -> None:
    """The page gets both films, and the defaults of shapes only once."""
    scene = picture((), "One step")
    short = lecture("Title", [Frame(0, "start", "", scene)])
    film = encode(Document(title="Title", frames=(Frame(0, "start", "", scene),), lecture=short))
    assert film["lecture"]["paper"][:2] == [1280, 560]
    assert "defaults" not in film["lecture"]
