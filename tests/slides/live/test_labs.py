"""The labs of a live deck: each has the digest of its slide's run, or a remark says why there is
none. No browser is needed, because the build opens a lab as the deck does.
"""

import json
import re
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from support import runs

from k8sedu import raft
from k8sedu.kube import scheduler
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, render_notebook_deck
from k8sedu.slides.live.labs import connect_labs, name_recordings, plan_lab
from k8sedu.slides.live.origins import describe_source, note_origins
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage import Say
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.run_recipes import Origin
from k8sedu.trace import Trace
from k8sedu.trace.verbs import TABLES, verbs_of
from k8sedu.web.live.laboratories import open_from_recipe

RUNS: dict[str, Callable[[int], Trace]] = {
    "raft": runs.of_raft,
    "etcd": runs.of_etcd,
    "etcd-store": runs.of_store,
    "borg": partial(runs.of_manager, "borg"),
    "kube": runs.of_cluster,
    "kube.proxy": runs.of_proxy,
    "kube.scheduler": lambda seed: scheduler.simulate(seed=seed, duration_ms=2_000),
}
RUN = "from k8sedu import puzzles, raft\nrun = raft.simulate(size=3, seed=7, duration_ms=400)"
PUZZLE = """elections = puzzles.Measure("elections", lambda period: len(period.where("become_leader")))
puzzle = puzzles.Puzzle(
    "Keep the leader", start=run, goal=elections.at_most(0), design=["restart"],
    trials=[puzzles.Trial("calm", "", duration="1s")],
)
puzzle.lab()"""
PLUGIN = """from k8sedu.kube import scheduler
mine = scheduler.score_plugin("Mine")(lambda pod, nodes: nodes.pod_count)
profile = scheduler.default_profile().with_plugin(mine, weight=50)
scheduler.simulate(duration="2s", profile=profile).play()"""


class Shell:
    """The part of IPython that a deck's kernel uses."""

    def __init__(self) -> None:
        self.user_ns: dict[str, Any] = {"In": []}

    def run_cell(self, name: str, source: str) -> Cell:
        """Run a cell whose last line is a player, and return it with its output."""
        self.user_ns["In"].append(source)
        statements, _, last_line = source.rpartition("\n")
        exec(statements, self.user_ns)
        html = eval(last_line, self.user_ns).page_part(beside=True)
        output = {"output_type": "display_data", "data": {"text/html": html}, "metadata": {}}
        return Cell(name, "code", source, {"tags": ["slide", "hide-input"]}, (output,))


@pytest.fixture
def run_notebook(monkeypatch: pytest.MonkeyPatch) -> Callable[..., Notebook]:
    """Return a function that runs cells as for a live deck. The first cell follows `RUN`."""
    monkeypatch.setattr(Player, "write_origin", None)
    shell = Shell()
    note_origins(shell)

    def run(**sources: str) -> Notebook:
        shell.run_cell("setup", f"{RUN}\nrun.play()")
        cells = tuple(shell.run_cell(name, source) for name, source in sources.items())
        return Notebook(Path("talk.ipynb"), cells)

    return run


def list_plans(deck: Deck) -> list[dict[str, Any]]:
    return [json.loads(block.lab) for slide in deck.slides for block in slide.blocks if block.lab]


def test_the_law_covers_every_system_with_a_lab() -> None:
    """A system that gains a lab needs a run here."""
    with_lab = {name for name in TABLES if any(view.lab for view in verbs_of(name).views.values())}
    assert with_lab == RUNS.keys()


@pytest.mark.parametrize("system", RUNS)
def test_without_an_action_the_lab_has_the_digest_of_the_run(system: str) -> None:
    """This holds for each view with an animation. One without a lab opens the default lab."""
    run = RUNS[system](1)
    player = raft.simulate(size=1, duration_ms=1).play()  # only its origin matters
    recipes = set()
    for name, view in verbs_of(system).views.items():
        if view.animation and name != "shop":  # these runs have no customers
            player.origin = Origin(run, name)
            recipes.add(describe_source(player, player.film, {})["recipe"])
    assert recipes
    for recipe in recipes:
        lab = open_from_recipe(recipe)
        assert lab.trace.digest() == run.digest()
        assert json.loads(lab.recipe) == json.loads(recipe)


def test_a_lab_has_the_parts_of_each_sentence() -> None:
    """This also holds for an excerpt. A lab always has its caption."""
    run = raft.simulate(size=3, seed=7, duration_ms=400)
    player = run.walkthrough([Say("Servers.", show="servers"), Say("Timers.", show="timers")])

    def list_parts(shown: Player) -> list[list[str]]:
        return list(plan_lab(describe_source(shown, shown.film, {}), "en")["parts"])

    with_timers = ["servers", "timers", "caption"]
    assert list_parts(player) == [["servers", "caption"], with_timers]
    assert list_parts(player.edit(steps={1})) == [with_timers]
    assert list_parts(run.play(parts="timers")) == [with_timers]
    assert list_parts(run.play("messages")) == []


def test_labs_and_puzzles_are_live_in_their_cells(run_notebook: Callable[..., Notebook]) -> None:
    """A puzzle brings only the lines of the notebook that it needs."""
    notebook = run_notebook(
        film="run.play()", bare="raft.lab(size=3)", own="unused = 1\nrun.lab()", puzzle=PUZZLE
    )
    deck, remarks = connect_labs(deck_of(notebook))
    plans = list_plans(deck)
    assert remarks == []
    assert [plan["is_cell"] for plan in plans] == [False, True, True, True]
    assert ["setup" in plan for plan in plans] == [False, False, False, True]
    assert "unused" not in plans[-1]["setup"]["lesson"][0]
    assert (
        open_from_recipe(plans[-1]["recipe"], plans[-1]["setup"]).puzzle.title == "Keep the leader"
    )


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ("from k8sedu import docker\ndocker.simulate().play()", "a run of docker has no lab"),
        (
            "from k8sedu import stage\nstage.walkthrough(raft.views.role_diagram(), ['Roles.'])",
            "it shows a drawing, or something other than a single run",
        ),
        (
            "from dataclasses import replace\nreplace(run, is_private=True).lab()",
            "its run is private, and could contain passwords",
        ),
        (
            "from dataclasses import replace\nreplace(run, processes_until_us=1).play()",
            "its run has processes of your own, which a lab does not run",
        ),
        (PLUGIN, "a lab cannot repeat its run, for example because a function of yours took part"),
        (
            f"import pandas\nrun = pandas and run\n{PUZZLE}",
            "its code imports pandas, which a deck's Python does not have",
        ),
        (
            f"run = open('seed.txt').close() or run\n{PUZZLE}",
            "its code does not run without the notebook and its files: FileNotFoundError",
        ),
    ],
    ids=["no lab", "drawing", "private", "processes", "plugin", "import", "file"],
)
def test_a_slide_that_cannot_be_live_is_listed_with_its_reason(
    run_notebook: Callable[..., Notebook],
    source: str,
    reason: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The slide keeps its animation, and the deck gets neither its run nor its code."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "seed.txt").touch()
    deck, (remark,) = connect_labs(deck_of(run_notebook(mine=source)))
    assert remark.startswith(f"cell 'mine' cannot be live: {reason}")
    assert (deck.films, deck.labs) == (1, 0)
    assert "data-origin" not in deck.slides[0].blocks[0].html


def test_a_lab_with_another_run_is_refused(run_notebook: Callable[..., Notebook]) -> None:
    """The build checks the law for every slide."""
    deck = deck_of(run_notebook(film="run.play()"))
    (block,) = deck.slides[0].blocks
    deck.slides[0].blocks = [replace(block, html=re.sub(r"(?<=;)[0-9a-f]{64}", "0", block.html))]
    (remark,) = connect_labs(deck)[1]
    assert "a lab cannot repeat its run" in remark


def test_saved_outputs_run_no_code(run_notebook: Callable[..., Notebook]) -> None:
    """`--saved` promises this, whatever the outputs contain."""
    deck, (remark,) = connect_labs(deck_of(run_notebook(puzzle=PUZZLE)), is_saved=True)
    assert deck.labs == 0
    assert remark.endswith("leave out --saved")


def test_without_python_a_lab_is_named_as_a_recording(
    run_notebook: Callable[..., Notebook],
) -> None:
    """An animation loses nothing, so it gets no remark."""
    deck = deck_of(run_notebook(film="run.play()", mine="raft.lab(size=3)"))
    assert name_recordings(deck) == [
        "cell 'mine': its lab became a recording; to run it on the slide, add --live"
    ]


def test_a_deck_loads_only_the_python_that_it_needs(run_notebook: Callable[..., Notebook]) -> None:
    """A site's decks are in a folder below its Python."""
    order = DeckOptions(html=Path("talk.html"), measured=False, python="../python.js")

    def render(source: str) -> str:
        return render_notebook_deck(run_notebook(film=source), order)[1]

    assert 'data-python="../python.js"' in render("run.play()")
    cluster = "from k8sedu.kube import proxy\nproxy.simulate('', duration='1s').play()"
    assert 'data-python="../python.js ../python-kube.js"' in render(cluster)
    assert "data-python" not in render("from k8sedu import docker\ndocker.simulate().play()")
