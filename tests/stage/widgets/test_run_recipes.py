"""A live page opens a lab that continues a run."""

import json
from collections.abc import Callable

import pytest

from k8sedu import raft
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.run_recipes import RUN_FILE, find_page_recipe
from k8sedu.trace import Trace
from k8sedu.web.live.laboratories import PageLabs, open_from_recipe
from k8sedu.web.live.markup import LIVE, make_live
from k8sedu.web.pages.outputs import render_mime_bundle


@pytest.fixture
def run() -> Trace:
    """Return a short election."""
    return raft.simulate(size=3, seed=7, duration_ms=400)


@pytest.mark.parametrize(
    "open_lab",
    [Trace.lab, lambda run: run.lab(hide="timers"), lambda run: raft.lab(trace=run)],
    ids=["verb", "parts", "argument"],
)
def test_a_page_opens_the_lab_of_a_run(
    run: Trace, open_lab: Callable[[Trace], Explorer], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only a page gets the run. A notebook's output stays as small as it was."""
    lab = open_lab(run)
    assert "data-recipe" not in lab.page_part(beside=True)
    monkeypatch.setattr(Player, "outputs_become_pages", True)
    output = render_mime_bundle({"text/html": lab.page_part(beside=True)}, {})
    assert LIVE in make_live(output.html, output.recipe)
    assert open_from_recipe(output.recipe).trace.digest() == run.digest()


def test_the_recipe_repeats_the_actions(run: Trace) -> None:
    """The lab in the page has a recipe again, so it outlasts a restart of Python."""
    lab = run.lab()
    lab.type("crash n1")
    reopened = open_from_recipe(find_page_recipe(lab))
    assert reopened.trace.digest() == lab.trace.digest()
    reopened.type("crash n2")
    assert open_from_recipe(reopened.recipe).trace.digest() == reopened.trace.digest()


def test_an_address_with_a_damaged_run_is_refused(run: Trace) -> None:
    """The page keeps what it shows."""
    recipe = json.loads(find_page_recipe(run.lab()))
    recipe[1][0][RUN_FILE] = recipe[1][0][RUN_FILE][:400]
    messages: list[str] = []
    PageLabs(messages.append).hear(json.dumps(["0", json.dumps(recipe), 0, {"show": True}]))
    assert messages == ['["0", "refused", null]']
