"""A long run in a real JupyterLab, with its kernel and after it."""

from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Watched
from browser.players import IN_LAB
from k8sedu import raft
from k8sedu.stage.animation.long_runs import find_key_steps
from k8sedu.stage.scenes.motion import text_at

pytestmark = pytest.mark.needs("chromium")

CELL = """from k8sedu import limits, raft
limits.LONG_RUN.most = 100
raft.simulate(duration="2s", clients=raft.Clients(1)).play()"""
SAVE_AND_REOPEN = """async () => {
    const tab = jupyterapp.shell.currentWidget;
    await tab.context.save();
    await tab.sessionContext.shutdown();
    tab.dispose();
    jupyterapp.commands.execute("docmanager:open", { path: "long.ipynb" });
}"""


def wait_for_step(page: Any) -> int:
    """Return the step at which the player comes to rest, once it is drawn."""
    page.wait_for_function(f"""() => {{
        const {{ clock, request, indexShown }} = {IN_LAB};
        return !clock.busy && request === undefined && indexShown === clock.index;
    }}""")
    return int(page.evaluate(f"{IN_LAB}.clock.index"))


def test_the_kernel_draws_the_steps_that_the_reader_goes_to(in_lab: Callable[..., Watched]) -> None:
    """Play follows the key steps, the scrubber and the keys reach all others, and the saved
    notebook says what it has.
    """
    film = raft.simulate(duration="2s", clients=raft.Clients(1)).play().film
    key_steps = find_key_steps(film)
    watched = in_lab("long.ipynb", CELL, shows=".player .below input")
    page = watched.page
    player = page.locator(".player:visible")
    skims = player.get_by_label(f"Play only the {len(key_steps)} key steps")

    def check_caption(step: int) -> None:
        caption = text_at(film.frames[step].scene.caption, 0, "en").replace("**", "")
        assert player.locator(".caption").text_content() == caption

    for key in ("Home", "s"):
        player.press(key)
        assert wait_for_step(page) == 0
    for step in key_steps[1:4]:
        player.press("Space")
        assert wait_for_step(page) == step
    player.press("s")

    whole_run = player.locator(".overview")
    whole_run.click(position={"x": 0.7 * whole_run.bounding_box()["width"], "y": 2})
    middle = wait_for_step(page)
    assert film.time_of(middle) == pytest.approx(1.4e6, rel=0.1)
    check_caption(middle)
    player.press("ArrowRight")
    assert wait_for_step(page) == middle + 1
    check_caption(middle + 1)
    assert not skims.is_checked()
    assert page.evaluate(f"{IN_LAB}.film.frames.some((frame) => frame.isGap)")
    watched.no_failed_requests()

    page.evaluate(SAVE_AND_REOPEN)
    player.get_by_text(f"only {len(key_steps)} key steps out of {len(film.frames)}").wait_for()
    for key in ("End", "ArrowLeft"):
        player.press(key)
    check_caption(key_steps[wait_for_step(page)])
    assert page.evaluate(f"{IN_LAB}.clock.time") == film.time_of(key_steps[-2])
