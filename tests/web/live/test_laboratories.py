import json
import subprocess
import sys

import pytest

from k8sedu.stage.animation.document import FramesOnDemand, LazyFrames
from k8sedu.stage.browser.patches import Encoded
from k8sedu.web.live.laboratories import PageLabs, open_from_recipe

RECIPE = '["mesos.lab", [], {}, "en", []]'


def heard(*messages: list[object]) -> list[list[object]]:
    """Return the page's responses to these messages."""
    said: list[list[object]] = []
    room = PageLabs(lambda text: said.append(json.loads(text)))
    for message in messages:
        room.hear(json.dumps(message))
    return said


def test_an_address_that_nobody_could_have_made_changes_nothing() -> None:
    """For an unknown name, an invalid argument or an invalid event, the page receives "refused"
    once each.
    """
    wrong = [
        '["os.system", ["ls"], {}, "en", []]',
        '["mesos.lab", [], {"x": 1}, "en", []]',
        '["mesos.lab", [], {}, "en", [1]]',
        "x",
        "[]",
    ]
    assert heard(*(["0", recipe, 0, {"show": True}] for recipe in wrong)) == [
        ["0", "refused", None]
    ] * len(wrong)


@pytest.mark.parametrize("name", ["lab", "laboratory"])
@pytest.mark.parametrize("lesson", [[], ["lab = laboratory = 'an earlier lab'"]])
def test_a_cell_may_use_the_laboratory_above_it(name, lesson) -> None:
    """The cell uses the user's current state of the laboratory, even if the lesson has a variable
    of the same name. Its actions become part of the recipe.
    """
    question = {
        "code": f"{name}.set('A/cpu', 3)\n{name}.amounts['A/cpu']",
        "spoken": "en",
        "lesson": lesson,
        "beside": ["0", RECIPE, 0],
    }
    said = heard(["cell-0", "", 0, question])
    assert ["cell-0", "text", "3"] in said
    key, kind, recipe = said[-1]
    assert (key, kind) == ("0", "recipe")
    assert "A/cpu" in str(recipe)


@pytest.mark.parametrize("name", ["kube.lab", "borg.lab"])
def test_the_first_film_is_not_drawn_on_opening(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    """The page already has this film. Its frames are drawn once, for the answer that keeps them."""
    monkeypatch.setattr(
        "k8sedu.stage.widgets.player.encode_all_frames", lambda film, **_: Encoded(film, {}, [])
    )
    first = open_from_recipe(json.dumps([name, [], {}, "en", []])).film.frames
    assert isinstance(first, LazyFrames | FramesOnDemand)
    assert "_frames" not in vars(first)
    assert not vars(first).get("drawn")


def test_laboratories_import_only_what_they_use() -> None:
    """Imports take most of the time until the first answer. The laboratory of Services needs no
    tables or charts, and a cluster needs no network.
    """
    program = """
import sys
from k8sedu.web.live import anywidget
sys.modules["anywidget"] = anywidget
from k8sedu import kube
from k8sedu.kube import proxy
proxy.lab().press("rollout")
assert not {"pandas", "matplotlib"} & sys.modules.keys()
kube.lab().ask(5)
assert not {"ssl", "http.client"} & sys.modules.keys()
"""
    subprocess.run([sys.executable, "-c", program], check=True)


def test_the_pod_lab_loads_no_numpy() -> None:
    """It schedules nothing, and NumPy would delay a page's first click."""
    code = "import sys, k8sedu.kube.lab.pods; sys.exit('numpy' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0
