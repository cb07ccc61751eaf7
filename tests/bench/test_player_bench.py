"""Measure the time of the player's script per frame of a film.

The baseline moves as many SVG circles as there are messages in flight. It runs in the same page,
between the player's frames.
"""

import statistics
from pathlib import Path
from typing import Any

import pytest
from support.sample_film import specimen
from timing.goals import Expect

from k8sedu.stage import Player

pytestmark = [pytest.mark.bench, pytest.mark.needs("chromium"), pytest.mark.timeout(600)]

NODES = 9
IN_FLIGHT = 30
SOME_GO_ASTRAY = 6  # the specimen leaves out messages from a node to itself
FRAMES = 150
STEPS = 400
ROUNDS = 10
"""A single bare frame is shorter than a tick of the page's clock."""
PLAYER = "document.querySelector('.k8sedu-film > div').k8sedu"

SIXTY_A_SECOND = """
    const real = window.requestAnimationFrame.bind(window);
    let now = 0;
    window.requestAnimationFrame = (draw) => real(() => draw((now += 1000 / 60)));
"""
"""The page's clock for animations advances by equal steps, however slow the browser is, so each
round draws the same pictures.
"""


WITHOUT_PAUSES = f"""() => {{
    const {{ film, clock }} = {PLAYER};
    film.stops = film.stops.map(([, move]) => [0, move]);
    clock.take(film);
    {PLAYER}.go(5);
}}"""
"""A paused film needs almost no time, so only frames with moving messages are measured."""

BARE_FRAMES = f"""() => {{
    const svg = document.body.appendChild(document.createElementNS("http://www.w3.org/2000/svg", "svg"));
    svg.innerHTML = "<circle r='3'/>".repeat({IN_FLIGHT});
    const circles = [...svg.children];
    window.bareTimes = [];
    const move = (now) => {{
        const start = performance.now();
        for (let round = 0; round < {ROUNDS}; round++) {{
            circles.forEach((circle, at) => circle.setAttribute("transform", `translate(${{(now + round) % 99}} ${{at}})`));
        }}
        window.bareTimes.push((performance.now() - start) / {ROUNDS});
        setTimeout(() => move(now + 1 / 3), 16);
    }};
    move(0);
}}"""


IN_SMALL = None
"""The tests in `tests/browser` play films in the same browser, so there is no small version."""


def estimate_undisturbed_ms(times: list[float]) -> float:
    """Return the mean of the fastest fifth. A single time would show only the clock's ticks.

    A quarter of the frames start a step. On two cores, the browser's other threads interrupt up to
    half of all frames, and an interruption lasts longer than the frame itself.
    """
    return statistics.mean(sorted(times)[: len(times) // 5])


def bare_frames_per_frame(page: Any) -> float:
    """Return the time of the script for a frame, from step 5 of the film on, in bare frames."""
    page.wait_for_function(f"() => {PLAYER} !== undefined")
    page.evaluate(WITHOUT_PAUSES)
    page.wait_for_function(f"() => {PLAYER}.request === undefined")
    in_flight = page.evaluate(
        f"() => [...{PLAYER}.stage.sprites.values()].filter((sprite) => sprite.shape.kind ==="
        " 'token').length"
    )
    assert in_flight >= IN_FLIGHT
    page.evaluate(BARE_FRAMES)
    page.evaluate(f"() => {{ {PLAYER}.frameTimes.length = 0; {PLAYER}.toggle(); }}")
    page.wait_for_function(f"() => {PLAYER}.frameTimes.length >= {FRAMES}", timeout=120_000)
    times: list[float] = page.evaluate(f"() => {PLAYER}.frameTimes.slice(0, {FRAMES})")
    bare_times: list[float] = page.evaluate("window.bareTimes")
    return estimate_undisturbed_ms(times) / estimate_undisturbed_ms(bare_times)


def test_a_frame_costs_a_few_bare_frames(expect: Expect, browser: Any, tmp_path: Path) -> None:
    """The film has 9 nodes, and 30 messages in flight."""
    film = Player(specimen(NODES, STEPS, in_flight=IN_FLIGHT + SOME_GO_ASTRAY)).save(
        tmp_path / "film.html"
    )

    def measure() -> float:
        page = browser.new_page(viewport={"width": 1280, "height": 900})
        page.add_init_script(SIXTY_A_SECOND)
        page.goto(film.as_uri())
        ratio = bare_frames_per_frame(page)
        page.close()
        return ratio

    expect(measure, {"an undisturbed frame of the player / moving 30 SVG circles": 12}, turns=3)
