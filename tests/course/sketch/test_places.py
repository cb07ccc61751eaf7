"""Laws of boxes, over seeded random values."""

from random import Random

import pytest
from support.picture_laws import shown
from support.sketches import FORMS, SEEDS, checked, text

from k8sedu.course import sketch
from k8sedu.course.sketch.picture import LOOKS


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("seed", SEEDS)
def test_each_thing_is_inside_its_box(seed: int, form: str) -> None:
    """Long texts and full boxes take more rows."""
    random = Random(seed)
    places = {
        f"{text(random, 2)} {row}": [
            sketch.thing(text(random, 6), random.choice(list(LOOKS)))
            for _ in range(random.randrange(6))
        ]
        for row in range(3)
    }
    texts = [each.text for things in places.values() for each in things]
    picture = sketch.boxes("Title", {"before": places})
    shapes = shown(checked(getattr(picture, form), [*places, *texts]))
    for row, things in enumerate(places.values()):
        box = shapes[f"case/0/box/{row}"]
        for number in range(len(things)):
            chip = shapes[f"case/0/box/{row}/thing/{number}"]
            assert box.x < chip.x < chip.x + chip.w < box.x + box.w
            assert box.y < chip.y < chip.y + chip.h < box.y + box.h


def test_an_image_has_the_color_of_its_version() -> None:
    """Emphasis does not change the color, but a failure does. A port is not a version."""
    things = ["web:2", sketch.thing("web:1", "key"), sketch.thing("web:3", "bad"), "web:80"]
    shapes = {each.id: each for each in sketch.boxes("Title", {"": {"n": things}}).scene.shapes}
    colors = [shapes[f"case/0/box/0/thing/{number}"].stroke for number in range(4)]
    assert colors == ["purple", "blue", "vermillion", "blue"]
