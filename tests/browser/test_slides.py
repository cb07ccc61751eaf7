import importlib.util
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.central import is_language_in_turn, list_editions
from support.sample_film import specimen

from browser.chromium import Watched
from browser.players import choose_option
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides import catalogue
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.fit import SlideOverflowError
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Player
from k8sedu.stage.export import Pages
from k8sedu.stage.plots import charts
from k8sedu.web.pages.execution import execute
from k8sedu.web.pages.page import page_of

pytestmark = pytest.mark.needs("chromium")

Watch = Callable[..., Watched]
PLAYER = "document.querySelector('.frame .k8sedu-film > div').k8sedu"
CLOCK = "document.querySelector('.frame .k8sedu-film > div').k8sedu.clock"


HURRIED = """() => k8seduDeck.films().flatMap((film) => {
    const player = k8seduDeck.playerOf(film), { clock } = player, shown = [];
    clock.oneByOne = false;
    clock.jump(0);
    clock.play();
    player.show(0);
    for (let now = 0; clock.playing; now += 25) {
        const told = player.caption.textContent;
        if (told !== shown.at(-1)?.[0]) shown.push([told, 0]);
        shown.at(-1)[1] += 25;
        clock.advance(25);
        player.show(now);
    }
    clock.jump(0);
    return shown.slice(0, -1).filter(([, ms]) => ms < 1500);
})"""
"""Play every film of a deck, and return captions that disappear too soon. The time is simulated, so
a busy machine does not matter.
"""


def hurried(watch: Watch, path: Path) -> Any:
    """Return captions of a deck's films that are visible for less than 1.5 s."""
    return opened(watch, path).page.evaluate(HURRIED)


def showing(name: str, data: dict[str, Any], slide: str = "slide", **metadata: Any) -> Cell:
    output = {"output_type": "display_data", "data": data, "metadata": {}}
    return Cell(
        name,
        "code",
        "show()",
        {"slideshow": {"slide_type": slide}, "tags": ["hide-input"], **metadata},
        (output,),
    )


def prose(name: str, text: str, slide: str = "slide") -> Cell:
    return Cell(name, "markdown", text, {"slideshow": {"slide_type": slide}})


def chart() -> str:
    axes = charts.axes(title="n1 leads")
    axes.plot([1, 2], [3, 4])
    drawing = charts.svg(axes)
    charts.plt.close(axes.figure)
    return drawing


@pytest.fixture(scope="module")
def notebook() -> Notebook:
    """Return a small deck: a title, a film with notes, a formula with a fragment, a chart, a
    table.
    """
    table = "<table><tr><th>term</th></tr><tr><td>1</td></tr></table>"
    cells = (
        prose("title", "# A small deck\n\nwith everything"),
        showing("film", dict(Player(specimen())._repr_mimebundle_()[0]), alt="x"),
        prose("said", "Say **this** about the film.", "notes"),
        prose("formula", "## Majorities\n\n$$\\left\\lfloor \\frac{n}{2} \\right\\rfloor + 1$$"),
        prose("later", "Only after a key.", "fragment"),
        showing("chart", {"image/svg+xml": chart()}, alt="n1 leads"),
        showing("table", {"text/html": table}, "subslide"),
    )
    return Notebook(Path("small.ipynb"), cells)


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("decks")


@pytest.fixture(scope="module")
def deck(notebook: Notebook, folder: Path) -> Path:
    """Return the small deck as a file."""
    path = folder / "small.html"
    path.write_text(html_of(deck_of(notebook)), encoding="utf-8")
    return path


def opened(watch: Watch, path: Path, query: str = "", **options: Any) -> Watched:
    watched = watch(width=1280, height=720, offline=True, **options)
    watched.page.goto(path.as_uri() + query)
    watched.page.wait_for_function(
        "() => k8seduDeck.films().every((film) => k8seduDeck.playerOf(film))"
    )
    return watched


def at(watched: Watched) -> str:
    return str(watched.page.evaluate("Reveal.getCurrentSlide().id"))


def test_a_deck_asks_for_nothing(watch: Watch, deck: Path) -> None:
    """Without a network, the deck shows formulas, code, chart, film and table, and no script raises
    an error.
    """
    watched = opened(watch, deck)
    for expected in ("film", "formula", "chart", "table"):
        watched.page.keyboard.press("n")
        assert at(watched) == expected
    assert (
        watched.page.evaluate("document.querySelector('math').getBoundingClientRect().height") > 20
    )
    watched.no_network()


def test_a_fragment_waits_for_a_key(watch: Watch, deck: Path) -> None:
    """A fragment is hidden until the next key press."""
    watched = opened(watch, deck, "#/formula")
    seen = "getComputedStyle(document.querySelector('#formula .fragment')).visibility"
    assert watched.page.evaluate(seen) == "hidden"
    watched.page.keyboard.press("ArrowRight")
    watched.page.wait_for_function(f"() => {seen} === 'visible'")


def test_a_film_plays_and_is_scrubbed_inside_a_slide(watch: Watch, deck: Path) -> None:
    """The handle follows the pointer at the slide's scale, and the film has the largest size that
    fits into the slide.
    """
    watched = opened(watch, deck, "#/film")
    watched.page.wait_for_timeout(150)
    watched.page.locator(".player .stage").hover()
    box = watched.page.locator(".track").bounding_box()
    watched.page.mouse.move(box["x"] + 2, box["y"] + 3)
    watched.page.mouse.down()
    watched.page.mouse.move(box["x"] + box["width"] / 2, box["y"] + 3, steps=3)
    watched.page.mouse.up()
    assert watched.page.evaluate(f"{CLOCK}.fraction()") == pytest.approx(0.5, abs=0.02)
    film = watched.page.locator(".frame").bounding_box()
    assert film["height"] > 560
    assert film["x"] >= 0
    assert film["x"] + film["width"] <= 1280
    assert at(watched) == "film"


def test_a_clicker_is_enough_for_a_lecture(watch: Watch, deck: Path) -> None:
    """A presentation remote moves from caption to caption through the film, stops at each, and then
    moves to the next slide; back works in the same way.
    """
    watched = opened(watch, deck, "#/film")
    page, told = watched.page, []
    rests = f"() => !{CLOCK}.busy"
    while at(watched) == "film":
        told.append(page.evaluate(f"{PLAYER}.caption.textContent"))
        page.keyboard.press("PageDown")
        page.wait_for_function(rests)
    assert at(watched) == "formula"
    assert len(told) == len(Pages(specimen()))
    for caption in reversed(told):
        page.keyboard.press("PageUp")
        page.wait_for_function(f"(told) => {PLAYER}.caption.textContent === told", arg=caption)
        assert at(watched) == "film"
    page.keyboard.press("PageUp")
    assert at(watched) == "title"


def test_every_caption_can_be_read(watch: Watch, deck: Path) -> None:
    """At speed 1, a caption is visible for at least one and a half seconds."""
    assert hurried(watch, deck) == []


def test_a_slide_with_a_film_can_be_skipped(watch: Watch, deck: Path) -> None:
    """The keys N and P move by a whole slide during a film."""
    watched = opened(watch, deck, "#/film")
    watched.page.keyboard.press("ArrowRight")
    watched.page.keyboard.press("n")
    assert at(watched) == "formula"
    watched.page.keyboard.press("p")
    watched.page.keyboard.press("p")
    assert at(watched) == "title"


def test_a_film_rests_when_its_slide_is_left(watch: Watch, deck: Path) -> None:
    """A film stops when its slide is left."""
    watched = opened(watch, deck, "#/film")
    watched.page.locator(".player .stage").hover()  # the buttons appear while the mouse moves
    watched.page.locator(".play").click()
    assert watched.page.evaluate(f"{CLOCK}.playing")
    watched.page.keyboard.press("Escape")
    watched.page.keyboard.press("n")
    assert not watched.page.evaluate(f"{CLOCK}.playing")


def test_the_speaker_sees_the_notes(watch: Watch, deck: Path) -> None:
    """The key S opens the speaker view with the slide's notes, which the audience does not see."""
    watched = opened(watch, deck, "#/film")
    assert watched.page.locator("aside.notes", has_text="Say this").is_hidden()
    with watched.page.context.expect_page() as popup:
        watched.page.keyboard.press("s")
    popup.value.wait_for_selector(".speaker-controls-notes .value p")
    assert (
        "Say this about the film."
        in popup.value.locator(".speaker-controls-notes .value").inner_text()
    )
    watched.no_network()


def test_a_film_in_a_deck_saves_itself(watch: Watch, deck: Path, tmp_path: Path) -> None:
    """A deck contains the player only once, and a film that is saved from it still plays."""
    watched = opened(watch, deck, "#/film")
    watched.page.locator(".player .stage").hover()
    with watched.page.expect_download() as download:
        choose_option(watched.page, "save as one HTML file")
    download.value.save_as(tmp_path / "film.html")
    again = watch(offline=True)
    again.page.goto((tmp_path / "film.html").as_uri())
    again.page.wait_for_function("() => document.querySelector('.k8sedu-film > div')?.k8sedu")
    again.no_network()


def test_a_slide_that_overflows_is_found(browser: Any, tmp_path: Path) -> None:
    """With too much text or too wide a table, a strict build fails, names the slides, and writes
    nothing.
    """
    much = "## Too much\n\n" + "\n\n".join(
        f"Paragraph {number} says something." for number in range(30)
    )
    wide = "<table><tr>" + "<td>unbreakable_name_of_a_column</td>" * 9 + "</tr></table>"
    cells = (prose("fine", "# Fine"), prose("much", much), showing("wide", {"text/html": wide}))
    full = Notebook(tmp_path / "full.ipynb", cells)
    found = deck_of(full)
    expected = (
        r"slide 2 'Too much' \(cell 'much'\) is \d+ px too high; slide 3 .*cell 'wide'.* too wide"
    )
    with pytest.raises(SlideOverflowError, match=expected):
        inspect(
            found,
            html_of(found),
            DeckOptions(html=tmp_path / "full.html", pdf=tmp_path / "full.pdf", strict=True),
            browser,
        )
    assert list(tmp_path.iterdir()) == []


def test_type_shrinks_before_it_overflows(watch: Watch, tmp_path: Path) -> None:
    """A slide with slightly too much content gets the next smaller font size, and none is below 20
    px at a height of 720.
    """
    sizes = []
    for count in (3, 8, 11):
        path = tmp_path / f"{count}.html"
        text = "# T\n\n" + "\n\n".join("A line of words." for _ in range(count))
        path.write_text(
            html_of(
                deck_of(Notebook(Path("a.ipynb"), (prose("t", "# T"), prose("a", f"#{text}"))))
            ),
            encoding="utf-8",
        )
        page = opened(watch, path).page
        assert page.evaluate("k8seduDeck.overflowing()") == []
        sizes.append(
            page.evaluate(
                "parseFloat(getComputedStyle(document.querySelector('.sheet.plain"
                " .prose')).fontSize)"
            )
        )
    assert sizes == sorted(sizes, reverse=True)
    assert sizes[0] > sizes[-1] >= 20


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_paper_and_ink_follow_the_theme(
    watch: Watch, notebook: Notebook, tmp_path: Path, theme: Any
) -> None:
    """With the dark theme, slides, film and chart are dark, and headings have sufficient
    contrast.
    """
    path = tmp_path / "deck.html"
    path.write_text(html_of(deck_of(notebook, theme=theme), theme=theme), encoding="utf-8")
    page = opened(watch, path, "#/film").page
    dark = theme == "dark"
    assert page.evaluate(f"{CLOCK.removesuffix('.clock')}.root.dataset.theme") == theme
    lightness = "(c) => c.match(/[0-9]+/g).slice(0, 3).map(Number).reduce((a, b) => a + b)"
    paper = page.evaluate(
        f"({lightness})(getComputedStyle(document.querySelector('.sheet')).backgroundColor)"
    )
    ink = page.evaluate(
        f"({lightness})(getComputedStyle(document.querySelector('.sheet h1')).color)"
    )
    assert (paper < 150, ink > 600) == (dark, dark)
    chart_paper = page.evaluate(
        "atob(document.querySelector('.picture img').src.split(',')[1]).includes('fill: #111418')"
    )
    assert chart_paper == dark


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_page_reads_and_plays_without_a_network(
    watch: Watch, notebook: Notebook, tmp_path: Path, scheme: str
) -> None:
    """A lesson's page uses the reader's theme, its film plays, nothing is too wide on a phone, and
    a printout is white.
    """
    path = tmp_path / "page.html"
    path.write_text(page_of(notebook)[0], encoding="utf-8")
    watched = watch(width=390, height=800, offline=True, color_scheme=scheme)
    watched.page.goto(path.as_uri())
    watched.page.wait_for_function("() => document.querySelector('.k8sedu-film > div')?.k8sedu")
    watched.page.locator(".player").focus()
    watched.page.keyboard.press("ArrowRight")
    assert (
        watched.page.evaluate("document.querySelector('.k8sedu-film > div').k8sedu.clock.goal") == 1
    )
    assert watched.page.evaluate("document.documentElement.scrollWidth") <= 390
    visible = watched.page.evaluate(
        "[...document.querySelectorAll('.on-light, .on-dark')].filter((e) =>"
        " e.checkVisibility()).length"
    )
    assert visible == 1
    watched.page.evaluate("dispatchEvent(new Event('beforeprint'))")
    assert watched.page.locator(".player").get_attribute("data-theme") == "light"
    assert watched.page.get_by_role("button", name="Play").count() == 0
    watched.no_network()


IN_TURN = list_editions(
    [lecture.name for lecture in catalogue.LECTURES],
    lambda _, place, language: is_language_in_turn(place, language),
)
"""Each lecture is built in one language, and `make nightly` builds it in both."""


@pytest.mark.skipif(
    importlib.util.find_spec("ipykernel") is None,
    reason="ipykernel is not installed: pip install '.[lab]'",
)
@pytest.mark.parametrize(("name", "language"), IN_TURN)
@pytest.mark.usefixtures("quick_kernels")
def test_a_finished_lecture_builds(
    browser: Any, watch: Watch, tmp_path: Path, name: str, language: str
) -> None:
    """Each lecture runs, every slide fits, there are no network requests, pictures have
    descriptions, parts have notes, and captions are visible long enough.
    """
    notebook = execute(catalogue.find_deck_notebook(name, language))
    found = deck_of(notebook)
    path = tmp_path / "deck.html"
    inspect(found, html_of(found), DeckOptions(html=path, strict=True), browser)
    path.write_text(html_of(found), encoding="utf-8")
    assert found.remarks == ()
    assert found.language == language
    assert found.films >= 3
    assert hurried(watch, path) == []
    assert 15 <= len(found.slides) <= 30
