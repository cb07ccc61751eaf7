"""The steps of an animation are reveal.js's state, whichever window or device changes it."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.documents import election

from browser.chromium import Watched
from k8sedu import Say, compare, raft
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Player
from k8sedu.stage.export import Options, Pages

pytestmark = pytest.mark.needs("chromium")

Watch = Callable[..., Watched]
State = list[Any]
SHOWS = """(wanted) => {
    const slide = window.Reveal?.getCurrentSlide(), film = slide?.querySelector(".k8sedu-film");
    const clock = film && k8seduDeck.playerOf(film)?.clock;
    const state = [slide?.querySelector(".heading").innerText, clock?.busy ? "busy" : clock?.index ?? null];
    return JSON.stringify(state) === JSON.stringify(wanted);
}"""


def steps() -> tuple[int, ...]:
    return Pages(election(), Options(short=True)).steps


@pytest.fixture(scope="module")
def deck(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return the address of a deck. The id of its question has only digits, as Jupyter's can."""
    output = {"output_type": "display_data", "data": {"text/html": Player(election()).page_part()}}
    cells = (
        Cell("title", "markdown", "# Start"),
        Cell("12345678", "markdown", "## Who? → n1", {"tags": ["slide"]}),
        Cell("film", "code", "play()", {"tags": ["hide-input"]}, (output,)),
        Cell("finding", "markdown", "It was first.", {"tags": ["fragment"]}),
        Cell("end", "markdown", "## End", {"tags": ["slide"]}),
    )
    path = tmp_path_factory.mktemp("steps") / "deck.html"
    path.write_text(html_of(deck_of(Notebook(Path("a.ipynb"), cells))), encoding="utf-8")
    return path.as_uri()


def expect(window: Any, heading: str, step: int | None = None) -> None:
    """Wait until a window shows a heading, and its animation rests at a step."""
    window.wait_for_function(SHOWS, arg=[heading, step], polling=50)


def open_film(watch: Watch, deck: str, **options: Any) -> Any:
    page = watch(**{"width": 1280, "height": 720, **options}, offline=True).page
    page.goto(f"{deck}#/1")
    expect(page, "Who?", 0)
    return page


def open_speaker_view(hall: Any) -> tuple[Any, Any, Any]:
    """Return the second window, and its frames with the current and the upcoming slide."""
    with hall.expect_popup() as popup:
        hall.keyboard.press("s")
    current, upcoming = (
        popup.value.wait_for_selector(f"#{name}-slide iframe").content_frame()
        for name in ("current", "upcoming")
    )
    return popup.value, current, upcoming


def test_the_speaker_view_leads_the_projector(watch: Watch, deck: str) -> None:
    """Two keys go through the whole talk and back. The preview is always one click ahead."""
    hall = watch(width=1280, height=720, offline=True, reduced_motion="reduce").page
    hall.goto(deck)
    expect(hall, "Start")
    speaker, current, upcoming = open_speaker_view(hall)
    talk: list[State] = [["Start"], *(["Who?", step] for step in steps()), ["n1", steps()[-1]]]
    talk.append(["End"])
    expect(upcoming, *talk[1])
    way = [*range(1, len(talk)), *reversed(range(len(talk) - 1))]
    for before, place in zip([0, *way], way, strict=False):
        speaker.keyboard.press("PageDown" if place > before else "PageUp")
        expect(hall, *talk[place])
        expect(current, *talk[place])
        expect(upcoming, *talk[min(place + 1, len(talk) - 1)])
    speaker.close()


def test_the_speaker_view_opens_at_the_current_step(watch: Watch, deck: str) -> None:
    """Opening it does not rewind the projector."""
    hall = open_film(watch, deck, reduced_motion="reduce")
    hall.keyboard.press("PageDown")
    hall.keyboard.press("PageDown")
    speaker, current, upcoming = open_speaker_view(hall)
    expect(upcoming, "Who?", steps()[3])
    expect(current, "Who?", steps()[2])
    speaker.keyboard.press("PageDown")
    expect(hall, "Who?", steps()[3])
    speaker.close()


def test_arrows_and_reloading_keep_the_step(watch: Watch, deck: str) -> None:
    """Fast clicks lose no step, and the address names the step."""
    page = open_film(watch, deck)
    for _ in range(3):
        page.locator(".navigate-right").click()
    expect(page, "Who?", steps()[3])
    page.locator(".navigate-left").click()
    expect(page, "Who?", steps()[2])
    page.wait_for_url("**/cell-12345678/1")
    page.reload()
    expect(page, "Who?", steps()[2])


@pytest.mark.parametrize("source", ["hall", "speaker", "arrows"])
def test_quick_clicks_count_with_the_speaker_view(watch: Watch, deck: str, source: str) -> None:
    """No window undoes a click with an older state."""
    hall = open_film(watch, deck)
    speaker, current, upcoming = open_speaker_view(hall)
    expect(upcoming, "Who?", steps()[1])
    expect(current, "Who?", 0)
    hall.evaluate("() => { window.turns = 0; Reveal.on('fragmentshown', () => turns++); }")
    for side in (["Right"] * 3 + ["Left"] * 3) * 2 + ["Right"] * 3:
        if source == "arrows":
            current.locator(f".navigate-{side.lower()}").dispatch_event("click")
        else:
            (hall if source == "hall" else speaker).keyboard.press(f"Arrow{side}")
        hall.wait_for_timeout(120)
    expect(hall, "Who?", steps()[3])
    expect(current, "Who?", steps()[3])
    assert hall.evaluate("turns") == 9
    speaker.close()


@pytest.mark.parametrize("width", [1280, 390])
def test_a_swipe_is_a_step(watch: Watch, deck: str, width: int) -> None:
    """It works on the animation, which fills the slide."""
    page = open_film(watch, deck, has_touch=True, width=width)
    screen = page.context.new_cdp_session(page)
    for start, distance, step in ((300, -30, 1), (300, -30, 2), (150, 30, 1)):
        points = [[{"x": start + distance * number, "y": 300}] for number in range(6)]
        kinds = ["touchStart", *["touchMove"] * 5, "touchEnd"]
        for kind, point in zip(kinds, [*points, []], strict=True):
            screen.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": point})
        expect(page, "Who?", steps()[step])


def test_the_clicker_continues_where_the_mouse_stopped(watch: Watch, deck: str) -> None:
    """The animation has the focus then, and still passes the clicker's keys on."""
    page = open_film(watch, deck, reduced_motion="reduce")
    page.locator(".player .stage").hover()
    track = page.locator(".track").bounding_box()
    page.mouse.click(track["x"] + track["width"] / 2, track["y"] + 3)
    page.wait_for_function("() => Reveal.getIndices().f > 0")
    place = page.evaluate("Reveal.getIndices().f") + 1
    expect(page, "Who?", steps()[place])
    page.keyboard.press("PageDown")
    expect(page, "Who?", steps()[place + 1])


@pytest.mark.parametrize("kind", ["walkthrough", "comparison"])
def test_a_tall_picture_has_its_caption_below(watch: Watch, tmp_path: Path, kind: str) -> None:
    """The caption is at the foot of the slide, and the picture gets the rest."""
    run = raft.simulate(duration="400ms")
    player = compare({"a": run, "b": run}).play()
    if kind == "walkthrough":
        player = run.walkthrough([Say("Every server starts as a follower. " * 4, show="all")])
    output = {"output_type": "display_data", "data": {"text/html": player.page_part()}}
    texts = (Cell("a", "markdown", "# Start"), Cell("b", "markdown", "## Who?"))
    notebook = Notebook(Path("a.ipynb"), (*texts, Cell("c", "code", "", outputs=(output,))))
    (tmp_path / "a.html").write_text(html_of(deck_of(notebook)), encoding="utf-8")
    page = open_film(watch, (tmp_path / "a.html").as_uri())
    stage, caption = (
        page.locator(f".player .{name}").bounding_box() for name in ("stage", "caption")
    )
    assert stage["height"] > 450
    assert stage["y"] + stage["height"] == pytest.approx(caption["y"], abs=10)
    assert caption["y"] + caption["height"] == pytest.approx(678, abs=5)
