"""Labels that `Notes` places never overlap, in either language."""

from random import Random

import pytest
from support.legibility import Eye, faults

from k8sedu.language import Words
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import PHONE


@pytest.mark.parametrize("seed", range(5))
def test_crowded_labels_give_way(seed):
    """Of many labels at random places, some are left out, and the others can be read."""
    rng, notes = Random(seed), Notes(Box(0, 0, PHONE.width, 120))
    for number in range(60):
        words = Words("w" * rng.randint(1, 12), "字" * rng.randint(1, 8))
        anchor = rng.choice(("start", "middle", "end"))
        spots = [Spot(rng.uniform(0, 366), rng.uniform(0, 120), anchor) for _ in range(3)]
        notes.write(f"note/{number}", [words], spots)
    assert 8 < len(notes.labels) < 60
    for language in ("en", "zh"):
        assert not list(faults(PHONE.scene(notes.labels), Eye(0, "light", language)))
