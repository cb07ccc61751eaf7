import pytest

from k8sedu import mesos, raft
from k8sedu.language import using_language
from k8sedu.markup.notebook import Cell
from k8sedu.raft.lab import lab
from k8sedu.stage import Player
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.web.live.laboratories import open_from_recipe
from k8sedu.web.live.markup import LIVE, make_live
from k8sedu.web.pages.outputs import render_outputs


def on_page(player: Player) -> tuple[str, str]:
    """Return the film of a cell with a player, and its recipe."""
    output = {
        "output_type": "display_data",
        "data": {"text/html": player.page_part(beside=True)},
        "metadata": {},
    }
    (one,) = render_outputs(Cell("a", "code", "lab()", {}, (output,)), "light")
    return one.html, one.recipe


@pytest.fixture(scope="module")
def touched() -> Explorer:
    """Return a laboratory after some actions."""
    laboratory = mesos.lab()
    laboratory.set("A/cpu", 3)
    return laboratory


def test_a_recipe_leads_to_the_same_film(touched: Explorer) -> None:
    """The recipe contains the opening parameters, all actions and the language."""
    with using_language("zh"):
        recipe, film = touched.recipe, encode(touched.film)
    with using_language("en"):
        assert encode(open_from_recipe(recipe).film) == film


def test_a_laboratory_comes_to_life(touched: Explorer) -> None:
    """The page's Python replaces a film if its recipe gives the same one. Only this page contains
    the recipe. A lesson may choose where the laboratory begins.
    """
    html, recipe = on_page(touched)
    assert "data-recipe" not in html
    assert LIVE in make_live(html, recipe)
    laboratory = lab(size=3, duration_ms=400)
    laboratory.stand_at(300_000)
    assert LIVE in make_live(*on_page(laboratory))
    with_short_film = mesos.lab()
    with_short_film.stand_at(2_000_000)
    assert LIVE in make_live(*on_page(with_short_film))


def test_what_a_page_cannot_open_stays_a_film(touched: Explorer) -> None:
    """This applies to an ordinary film, an unknown laboratory, and one that was changed without
    being recorded.
    """
    html, recipe = on_page(touched)
    for other in ("", recipe.replace("mesos.lab", "kube.lab"), recipe.replace("A/cpu", "B/cpu")):
        assert make_live(html, other) == html


def test_a_whole_run_is_no_recipe() -> None:
    """If an argument cannot be stored in JSON without changes, the laboratory has no recipe, and
    the page shows a film.
    """
    trace = raft.simulate(size=3, seed=7, duration_ms=50)
    assert lab(trace=trace).recipe == ""
    assert lab(size=3, duration_ms=50, config=raft.Config(pre_vote=True)).recipe == ""
