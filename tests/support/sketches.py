"""Random texts for sketches, and the laws that hold for every sketch."""

from itertools import combinations
from random import Random

from k8sedu.stage import Frame, Scene
from support.legibility import Eye, faults, letters
from support.picture_laws import said

WORDS = ["Pod", "is evicted", "web-0", "租约到期", "KeepAlive", "n2", "waits for a quorum", "<b>"]
FORMS = ("scene", "phone")
SEEDS = range(25)


def text(random: Random, most: int = 4) -> str:
    return " ".join(random.choices(WORDS, k=random.randint(1, most)))


def checked(scene: Scene, texts: list[str]) -> Frame:
    """No text overlaps or is cut, and each given text is there, whole."""
    frame = Frame(0, "", "", scene)
    assert list(faults(scene, Eye(0, "light", "en"))) == []
    assert list(faults(scene, Eye(0, "dark", "zh"))) == []
    # `faults` lets a text with a halo overlap others, but nothing in a sketch moves away again.
    for one, other in combinations(letters(scene.shapes, Eye(0, "light", "en")), 2):
        assert not one.box.meets(other.box), (one.text, other.text)
    paragraphs: dict[str, str] = {}
    for name, line in said(frame).items():
        whole = name.rpartition("/")[0]
        paragraphs[whole] = paragraphs.get(whole, "") + line.replace(" ", "")
    for each in texts:
        assert any(each.replace(" ", "") in written for written in paragraphs.values())
    return frame
