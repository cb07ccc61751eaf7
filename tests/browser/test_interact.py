from collections.abc import Callable

import pytest

from browser.chromium import Watched

pytestmark = pytest.mark.needs("chromium")

InLab = Callable[..., Watched]

INTERACT = """
import gc
import matplotlib.pyplot as plt
from ipywidgets import Widget, interact
from k8sedu import compare, raft

def count_open():
    return sum(issubclass(type(each), Widget) and each.comm is not None for each in gc.get_objects())

counts = []

@interact(size=(3, 6))
def show(size=3):
    counts.append(count_open() + len(plt.get_fignums()))
    print(f"{size} servers, {counts[-1] - counts[0]} left over")
    run = raft.simulate(size=size, duration="400ms")
    return CALL
"""


@pytest.mark.parametrize(
    ("call", "picture"),
    [
        ("run.play()", ".player h2"),
        ("run.plot()", ".widget-output :is(img, svg)"),
        ("compare({1: run, 2: run}).play()", ".player h2"),
    ],
    ids=["play", "plot", "compare"],
)
def test_a_slider_redraws_in_place(in_lab: InLab, call: str, picture: str) -> None:
    """After each move, the page has one result, and the kernel no earlier widget or figure."""
    from playwright.sync_api import expect

    watched = in_lab("interact.ipynb", INTERACT.replace("CALL", call), shows=picture)
    page = watched.page
    for size in (4, 5, 6):
        page.locator(".noUi-handle").press("ArrowRight")
        printed = page.locator(".widget-output pre", has_text="left over").filter(
            has_text=f"{size} servers"
        )
        assert printed.inner_text().strip() == f"{size} servers, 0 left over"
        expect(page.locator(picture).locator("visible=true")).to_have_count(1, timeout=30_000)
    watched.no_failed_requests()
