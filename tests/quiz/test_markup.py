"""The figures that Moodle and Canvas get."""

import io

import pytest
from PIL import Image

from k8sedu import quiz
from k8sedu.quiz.markup import png


@pytest.mark.parametrize("topic", ["elections", "leases", "rollouts"])
def test_the_palette_keeps_each_fill(topic: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Pale fills, such as those of terms 1 and 3, are not merged."""
    for variant in quiz.make(topic, variants=2, seed=987_654_321_987).variants:
        small = Image.open(io.BytesIO(png(variant.figure, "en"))).convert("RGB")
        with monkeypatch.context() as patch:
            patch.setattr(Image.Image, "quantize", lambda image, *_: image)
            exact = Image.open(io.BytesIO(png(variant.figure, "en")))
        fills = {color for pixels, color in exact.getcolors(2**16) or () if pixels > 1_000}
        assert fills
        assert fills <= {color for _, color in small.getcolors() or ()}
