"""Tests for a page that stores equal animations once."""

from collections.abc import Callable
from pathlib import Path

import pytest

from browser.chromium import Watched
from k8sedu import raft
from k8sedu.web.pages.outputs import PLAYER
from k8sedu.web.pages.page import render_full_page

pytestmark = pytest.mark.needs("chromium")


def test_each_repeat_plays_its_own_animation(watch: Callable[..., Watched], tmp_path: Path) -> None:
    """Two animations stand twice each. The page holds their data once, and shows all four."""
    films = {
        title: raft.simulate(size=size, seed=7, duration_ms=250).play(title=title)
        for title, size in (("three", 3), ("five", 5))
    }
    order = ["three", "five", "five", "three"]
    body = "".join(films[title].page_part().replace(PLAYER, "") for title in order)
    text = render_full_page(body, title="Repeats", language="en")
    assert text.count(">H4sI") == 2
    (tmp_path / "page.html").write_text(text, encoding="utf-8")
    page = watch(offline=True).page
    page.goto((tmp_path / "page.html").as_uri())
    page.locator(".player").nth(3).wait_for()
    shown = page.evaluate(
        "[...document.querySelectorAll('.k8sedu-film > div')].map((each) => each.k8sedu.film.title)"
    )
    assert shown == order
