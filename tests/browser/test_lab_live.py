from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from browser.chromium import Watched
from browser.players import IN_LAB as PLAYER
from browser.players import choose_option
from browser.test_accessibility import violations

pytestmark = pytest.mark.needs("chromium")

InLab = Callable[..., Watched]

EXPLORER = f"""
import sys
from dataclasses import replace

sys.path.append({str(Path(__file__).parents[1])!r})
from k8sedu.stage import Explorer
from support.sample_film import specimen

asked = []

def answer(event):
    asked.append(event)
    return replace(specimen(), title=f"You chose {{event.action}} on {{event.shape}}")

explorer = Explorer(specimen(), answer)
explorer
"""


def test_a_laboratory_answers_in_jupyterlab(in_lab: InLab) -> None:
    """An action in the picture is sent to the kernel, and the new film is shown at the same
    time.
    """
    watched = in_lab("explore.ipynb", EXPLORER)
    watched.page.evaluate(f"() => {{ {PLAYER}.go(8) }}")
    watched.page.wait_for_function(f"() => {PLAYER}.clock.index === 8 && !{PLAYER}.clock.busy")
    watched.page.get_by_role("button", name="node n4").click()
    watched.page.get_by_role("menuitem", name="Stop").click()
    watched.page.get_by_role("heading", name="You chose stop on node/n4").wait_for()
    assert watched.page.evaluate(f"{PLAYER}.clock.time") == 32_000
    watched.no_failed_requests()


def test_keys_of_the_player_do_not_reach_the_notebook(in_lab: InLab) -> None:
    """While the player has the focus, arrow keys step through the film, and letters neither cut nor
    add cells.
    """
    watched = in_lab("keys.ipynb", EXPLORER, "1 + 1")
    cells = watched.page.locator(".jp-Notebook .jp-Cell").count()
    watched.page.locator(".player").focus()
    for key in ("ArrowRight", "ArrowRight", "a", "b", "d", "d", "x", "Escape"):
        watched.page.keyboard.press(key)
    watched.page.wait_for_function(f"() => {PLAYER}.clock.goal === 2")
    assert watched.page.locator(".jp-Notebook .jp-Cell").count() == cells


def test_the_player_follows_the_theme_of_jupyterlab(in_lab: InLab) -> None:
    """If JupyterLab changes to the dark theme, so does the film, without running the cell again."""
    watched = in_lab("theme.ipynb", EXPLORER)
    assert watched.page.evaluate(f"{PLAYER}.root.dataset.theme") == "light"
    watched.page.evaluate(
        "jupyterapp.commands.execute('apputils:change-theme', { theme: 'JupyterLab Dark' })"
    )
    watched.page.wait_for_function(f"() => {PLAYER}.root.dataset.theme === 'dark'")
    watched.page.evaluate(
        "jupyterapp.commands.execute('apputils:change-theme', { theme: 'JupyterLab Light' })"
    )
    watched.page.wait_for_function(f"() => {PLAYER}.root.dataset.theme === 'light'")


def test_python_moves_the_player(in_lab: InLab) -> None:
    """A cell that sets `step` moves the film above, and Python can read its position."""
    watched = in_lab("step.ipynb", EXPLORER, "explorer.step = 5", "explorer.step")
    watched.page.wait_for_function(f"() => {PLAYER}.clock.index === 5")


def test_save_in_jupyterlab_downloads_the_film(in_lab: InLab) -> None:
    """The save button creates the same single file as `save`."""
    watched = in_lab("save.ipynb", EXPLORER)
    with watched.page.expect_download() as download:
        choose_option(watched.page, "save as one HTML file")
    assert Path(download.value.path()).read_text(encoding="utf-8").startswith("<!doctype html>")


IS_WHOLE = f"""() => {{
    const film = {PLAYER}?.root.getBoundingClientRect();
    const pane = document.querySelector('.jp-WindowedPanel-outer').getBoundingClientRect();
    return film?.height > 300 && film.top >= pane.top - 1 && film.bottom <= pane.bottom + 1;
}}"""


def test_shift_enter_leaves_the_whole_film_in_view(in_lab: InLab) -> None:
    """The code fills most of the window, so the film appears across its lower edge."""
    show = "if 'again' in dir():\n    display(Explorer(specimen(), answer))\nagain = True"
    code = EXPLORER.removesuffix("explorer\n") + "\n" * 25 + show
    watched = in_lab("arrival.ipynb", code, "print('ready')", shows=".jp-OutputArea-output")
    watched.page.locator(".jp-Cell .cm-line").first.click()
    watched.page.keyboard.press("Shift+Enter")
    watched.page.wait_for_function(IS_WHOLE)
    watched.no_failed_requests()


TASK = f'''
import sys
from dataclasses import replace

sys.path.append({str(Path(__file__).parents[1])!r})
from browser.lanes import lanes
from k8sedu.course import lessons
from k8sedu.stage import Explorer
from k8sedu.stage.animation.splice import splice_films

def answer(event):
    kept = event.step + 1
    rest = lanes(crash_us=700_000, plays=True, until=kept + 2)
    rest = replace(rest, frames=rest.frames[kept:], phone=rest.phone[kept:], until=2)
    return splice_films(lab.film, rest, kept=kept)

lab = Explorer(lanes(), answer)
lessons.task("""
Stop the leader.

hint: Press the button.
solution: Press Stop the leader.
done: It has stopped.
""", lambda lab: bool(lab.events), on=lab, controls=["crash"])
lab
'''


ASKED = '''
from k8sedu import raft
from k8sedu.course import lessons

lab = raft.lab(size=3)
lessons.ask("""
Who leads next?

( ) nobody
    Two of three are a quorum.
(x) a follower
    Its timer runs out first.

---
A follower wins.
""", on=lab)
lab
'''


FOCUSED = """() => {
    const element = document.activeElement.shadowRoot?.activeElement ?? document.activeElement;
    return element.ariaLabel ?? element.textContent.slice(0, 30);
}"""


def tab_to(page: Any, name: str) -> None:
    """Press Tab until the part of the player with this name has the focus."""
    visited: list[str] = []
    while name not in visited:
        assert len(visited) < 40, f"Tab does not reach {name}, only {list(dict.fromkeys(visited))}"
        page.keyboard.press("Tab")
        visited.append(page.evaluate(FOCUSED))


@pytest.fixture
def laptop(desk: Watched) -> Iterator[None]:
    """Give JupyterLab the window of a laptop."""
    before = desk.page.viewport_size
    desk.page.set_viewport_size({"width": 1440, "height": 757})
    yield
    desk.page.set_viewport_size(before)


FITS = f"""() => {PLAYER}.root.offsetHeight <= document.querySelector('.jp-WindowedPanel-outer').clientHeight"""


@pytest.mark.usefixtures("laptop")
def test_a_task_is_solved_by_keyboard_on_one_screen(in_lab: InLab) -> None:
    """Picture, card and Play fit a laptop. Tab leads from the cell into the lab, the answer to an
    action is a patch, and the verdict comes when the lab pauses at the consequence.
    """
    watched = in_lab("beside.ipynb", TASK, "1 + 1", shows=".player .task")
    page = watched.page
    page.wait_for_function(FITS)
    assert page.evaluate(f"{PLAYER}.stageSvg.clientWidth") > 680
    page.evaluate("document.querySelector('.jp-Notebook .jp-Cell').focus()")
    tab_to(page, "Lanes")
    page.keyboard.press("Shift+ArrowRight")
    page.wait_for_function(f"() => {PLAYER}.model.get('step') === 10")
    tab_to(page, "n1")
    page.keyboard.press("Enter")
    page.get_by_role("menuitem", name="Stop").wait_for()
    page.keyboard.press("Escape")
    tab_to(page, "Stop the leader")
    page.keyboard.press("Enter")
    page.locator(".player").get_by_text("It has stopped.").wait_for()
    assert page.evaluate(f"[{PLAYER}.clock.index, {PLAYER}.model.get('patch').kept]") == [13, 11]
    assert page.locator(".jp-Notebook .jp-Cell").count() == 2
    watched.no_failed_requests()


@pytest.mark.needs("js-tools")
def test_a_question_is_answered_by_keyboard_without_a_violation(in_lab: InLab) -> None:
    """Tab reaches the choices and the other controls, and axe-core finds nothing in the lab under
    JupyterLab's own styles.
    """
    page = in_lab("asked.ipynb", ASKED, shows=".player .task-choice").page
    assert violations(page) == []
    page.locator(".player").focus()
    tab_to(page, "a follower")
    page.keyboard.press("Enter")
    page.locator(".player").get_by_text("Its timer runs out first.").wait_for()
    tab_to(page, "More controls")
    page.keyboard.press("Enter")
    tab_to(page, "Crash the leader")
    tab_to(page, "Undo")
    assert violations(page) == []


@pytest.mark.usefixtures("laptop")
def test_a_lab_with_a_prompt_fits_a_laptop(in_lab: InLab) -> None:
    """The cluster lab has a card of its own, a column and a prompt; the up arrow stays there, and
    Escape leaves it.
    """
    page = in_lab("cluster.ipynb", "from k8sedu import kube\nkube.lab()", "1 + 1").page
    page.wait_for_function(FITS)
    assert page.evaluate(f"parseFloat(getComputedStyle({PLAYER}.root).fontSize)") > 11.5
    line = page.locator(".player .prompt input")
    line.fill("get pods")
    line.press("Enter")
    page.get_by_role("log").get_by_text("RESTARTS").wait_for()
    page.keyboard.press("ArrowUp")
    assert line.input_value() == "get pods"
    # The output makes the prompt higher, and the picture keeps its size.
    notebook = page.locator(".jp-WindowedPanel-outer").bounding_box()
    picture = page.locator(".player svg.stage:visible").bounding_box()
    prompt = line.bounding_box()
    assert prompt["y"] + prompt["height"] - picture["y"] <= notebook["height"]
    page.keyboard.press("Escape")
    assert page.evaluate(f"{PLAYER}.root.matches(':focus')")
