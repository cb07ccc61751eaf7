"""Laws of bars, over seeded random values."""

from random import Random

import pytest
from support.picture_laws import said, shown
from support.sketches import FORMS, SEEDS, checked, text

from k8sedu.course import sketch


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("seed", SEEDS)
def test_bars_are_proportional_and_the_marked_one_differs(seed: int, form: str) -> None:
    """Lengths are in the ratio of the amounts, and each bar has its number."""
    random = Random(seed)
    amounts = {f"{text(random)} {n}": random.choice([0, 3, 70, 12_345]) for n in range(4)}
    marked = random.randrange(4)
    picture = sketch.bars("Title", {"requests": amounts}, marked=list(amounts)[marked])
    frame = checked(getattr(picture, form), list(amounts))
    drawn = [shown(frame)[f"measure/0/bar/{row}"] for row in range(4)]
    scale = max(bar.w for bar in drawn) / (max(amounts.values()) or 1)
    assert [bar.w for bar in drawn] == pytest.approx([scale * each for each in amounts.values()])
    assert [bar.fill == "orange" for bar in drawn] == [row == marked for row in range(4)]
    numbers = [said(frame)[f"measure/0/amount/{row}"] for row in range(4)]
    assert numbers == [f"{each:,}" for each in amounts.values()]


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    "headings",
    [
        ("a", "b", "c (s)"),
        ("a (MiB)", "b (MiB)", "c"),
        ("甲", "乙", "丙（秒）"),
        ("a", "b", "c per second"),
    ],
)
def test_bars_of_one_unit_share_a_scale(headings: tuple[str, ...], form: str) -> None:
    """The first two measures have one unit, and the third has a scale of its own."""
    measures = {name: {"x": amount} for name, amount in zip(headings, (3_000, 100, 2), strict=True)}
    shapes = shown(checked(getattr(sketch.bars("Title", measures), form), ["x"]))
    first, second, third = (shapes[f"measure/{number}/bar/0"].w for number in range(3))
    assert first == pytest.approx(30 * second)
    assert third >= first
