"""Pages show the steps at which the player pauses, with all their words on the paper."""

from dataclasses import replace

import pytest
from support.films import film
from support.needs import DRAWN_LANGUAGES
from support.pixel_film import PLACES, relay

from k8sedu.stage import Player
from k8sedu.stage.animation import pacing
from k8sedu.stage.export import Options, Pages
from k8sedu.stage.export.letters import width_of


@pytest.mark.parametrize("language", DRAWN_LANGUAGES)
@pytest.mark.parametrize("name", ["raft", "etcd trees", "docker", "mesos ledger", "node"])
def test_every_pause_is_a_page_with_its_whole_caption(name: str, language: str) -> None:
    """This holds for the full and the short version, and no line is wider than the paper."""
    for short in (False, True):
        pages = Pages(film(name), Options(language=language, short=short))
        frames, stops = pages.document.frames, pacing.stops(pages.document)
        pauses = {step for step, stop in enumerate(stops) if stop.read_ms}
        assert set(pages.steps) == pauses | {len(frames) - 1}
        for page in pages:
            said = frames[page.step].scene.caption
            said = said if isinstance(said, str) else said.in_(language)
            lines = [mark for mark in page.marks if mark.id.startswith(("#caption", "#title"))]
            written = "".join(mark.text for mark in lines if "caption" in mark.id)
            assert written.replace(" ", "") == said.replace("**", "").replace(" ", "")
            for mark in lines:
                assert mark.x + width_of(mark.style.runs, mark.style.size) < pages.width
                assert mark.y < pages.height


def test_without_title_and_caption_only_the_picture_remains() -> None:
    """No empty band is left where they were."""
    pages = Pages(relay(), Options(title=False, caption=False, step=-2))
    (page,) = pages
    assert [mark.id for mark in page.marks] == ["#paper", "ball", "flier"]
    assert (page.marks[1].x - 16, pages.height) == (PLACES[1], 100 + 2 * 16)


@pytest.mark.parametrize("steps", [(1, 3), [1, -2], range(1, 4)])
def test_a_range_includes_both_ends(steps: tuple[int, int]) -> None:
    """A `range` keeps its usual meaning."""
    assert Pages(relay(5), Options(steps=steps)).steps == (1, 2, 3)


def test_the_short_version_has_the_language_and_theme_of_its_animation() -> None:
    """Both ways to ask for it give the same pages."""
    document = replace(relay(), lecture=relay(2), language="zh", theme="dark")
    for pages in (Pages(document, Options(short=True)), Pages(Player(document).short().film)):
        assert ([page.caption for page in pages], pages.paper) == (
            ["第 0 步", "第 1 步"],
            "#111418",
        )


def test_only_real_time_gets_a_clock() -> None:
    """An animation in single steps may use its time only to count them."""
    timed, stepped = (
        [mark.text for mark in Pages(replace(relay(), pace=pace)).marks(1) if mark.id == "#beside"]
        for pace in ("time", "step")
    )
    assert (timed, stepped) == (["20 ms"], [])


@pytest.mark.parametrize("steps", [{0, 3, -1}, "0,3-4", "3-, 0"])
def test_single_steps_keep_the_captions_of_their_listed_numbers(steps) -> None:
    """An export and an edited player have the same pages, and the original stays as it was."""
    player = Player(relay(5))
    old = player.captions()
    edits = {"steps": steps, "title": "Mine", "captions": {3: "**Look**"}}
    for pages in (Pages(player.film, Options(**edits)), Pages(player.edit(**edits).film)):
        assert [page[1:3] for page in pages] == [
            ("Mine", old[0]),
            ("Mine", "Look"),
            ("Mine", old[4]),
        ]
    assert player.captions() == old
