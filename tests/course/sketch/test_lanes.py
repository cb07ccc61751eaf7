"""Laws of timelines, over seeded random values."""

from random import Random

import pytest
from support.picture_laws import shown
from support.sketches import FORMS, SEEDS, checked, text

from k8sedu.course import sketch


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("seed", SEEDS)
def test_time_is_linear_and_the_decisive_event_has_a_line(seed: int, form: str) -> None:
    """Events that are close together keep their labels."""
    random = Random(seed)
    times = sorted(random.sample(range(0, 9_000_000, 1_000), 5))
    events = [sketch.at(time, text(random, 6), random.choice(["plain", "bad"])) for time in times]
    events[2] = sketch.at(times[2], text(random), "key")
    states = [
        sketch.during(times[0], times[1], text(random)),
        sketch.during(times[1], times[4], text(random), "faint"),
        sketch.at(times[3], text(random), "good"),
    ]
    picture = sketch.timeline("Title", {"client": events, text(random, 2): states})
    shapes = shown(checked(getattr(picture, form), [each.text for each in events + states]))
    xs = [shapes[f"lane/0/{number}"].x for number in range(5)]
    shares = [(time - times[0]) / (times[4] - times[0]) for time in times]
    assert [(x - xs[0]) / (xs[4] - xs[0]) for x in xs] == pytest.approx(shares)
    assert [shape.x1 for name, shape in shapes.items() if name.startswith("decisive")] == [xs[2]]
    assert shapes["lane/1/1"].x + shapes["lane/1/1"].w == pytest.approx(xs[4])


@pytest.mark.parametrize("seed", SEEDS)
def test_the_axis_on_a_phone_shows_its_scale(seed: int) -> None:
    """One time alone does not say how long anything lasts."""
    random = Random(seed)
    start_us = random.randrange(30_000_000)
    state = sketch.during(start_us, start_us + random.randrange(10 ** random.randint(4, 8)))
    frame = checked(sketch.timeline("Title", {"node-1": [state]}).phone, ["node-1"])
    assert sum(name.startswith("axis/time/") for name in shown(frame)) >= 2
