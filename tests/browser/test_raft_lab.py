from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import Lab, Watched
from browser.players import IN_LAB as PLAYER
from browser.players import until_said

pytestmark = pytest.mark.needs("chromium")

Watch = Callable[..., Watched]

LAB = """
from k8sedu import raft

laboratory = raft.lab(size=5, seed=7, parts="all")
laboratory
"""
SAVE = 'laboratory.save("run.html", live=False)'


def go_to(page: Any, time_ms: float) -> None:
    """Move the player to a given time."""
    page.evaluate(
        f"() => {{ const player = {PLAYER}; player.seek(() =>"
        f" player.clock.seek({time_ms * 1000})); }}"
    )
    page.wait_for_function(f"() => !{PLAYER}.clock.busy")


def now_ms(page: Any) -> float:
    """Return the current time of the player."""
    return float(page.evaluate(f"{PLAYER}.clock.time")) / 1000


def past(page: Any, before_us: int) -> str:
    """Return all events before a given time as text."""
    frames = (
        f"{PLAYER}.film.frames.map((f, i) => [{PLAYER}.film.times[i], f.k ?? f.kind, f.a ??"
        " f.actor])"
    )
    return str(page.evaluate(f"JSON.stringify({frames}.filter(([time]) => time < {before_us}))"))


@pytest.fixture
def opened(in_lab: Callable[..., Watched]) -> Watched:
    """Return the laboratory in a real JupyterLab."""
    return in_lab("raft-lab.ipynb", LAB, SAVE)


def test_the_leader_stops_when_clicked_and_another_is_elected(opened: Watched) -> None:
    """The user chooses "stop" in the leader's menu: it stops at the current time, and the lab plays
    on until a different server is the leader.
    """
    page = opened.page
    go_to(page, 620)
    page.get_by_role("button", name="n5, leader").first.click()
    page.get_by_role("menuitem", name="crash").click()
    page.get_by_role("button", name="n5, stopped").first.wait_for()
    until_said(page, "Term 2 elects")
    assert page.evaluate(f"{PLAYER}.film.frames.find((f) => f.kind === 'crash').time") == 620_000
    assert page.evaluate(f"{PLAYER}.film.frames[{PLAYER}.clock.index].kind") == "become_leader"
    opened.no_failed_requests()


def test_stepping_back_and_forking_keep_the_past(opened: Watched) -> None:
    """After an action in the past, all earlier steps stay the same, and a notice names the rest."""
    page = opened.page
    go_to(page, 900)
    page.get_by_role("button", name="n5, leader").first.click()
    page.get_by_role("menuitem", name="crash").click()
    page.get_by_role("button", name="n5, stopped").first.wait_for()
    go_to(page, 800)
    page.get_by_role("button", name="n5, leader").first.wait_for()
    here_us, before = round(now_ms(page) * 1000), past(page, round(now_ms(page) * 1000))
    page.get_by_role("button", name="n1, follower").first.click()
    page.get_by_role("menuitem", name="pause").click()
    page.get_by_role("button", name="n1, paused").first.wait_for()
    assert past(page, here_us) == before
    page.get_by_text("Undo brings it back").wait_for()
    page.locator(".player").focus()
    page.keyboard.press("End")
    page.wait_for_function(f"() => !{PLAYER}.clock.busy")
    page.get_by_role("button", name="n5, leader of term 1").first.wait_for()
    opened.no_failed_requests()


def test_the_saved_file_plays_without_a_network(lab: Lab, opened: Watched, watch: Watch) -> None:
    """The saved film plays in a browser without a network, and makes no requests."""
    page = opened.page
    page.wait_for_selector(".jp-OutputArea-output >> text=run.html")
    saved = Path(lab.folder) / "run.html"
    watched = watch(offline=True)
    watched.page.goto(saved.as_uri())
    watched.page.get_by_role("button", name="Play", exact=True).click()
    watched.page.wait_for_function(f"() => {PLAYER}.clock.time > 5000")
    watched.no_network()
