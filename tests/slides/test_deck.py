import re
from pathlib import Path

import pytest
from support.sample_film import specimen

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage import Player

NOTES = Cell("n", "markdown", "say this", {"tags": ["notes"]})


def deck(*cells: Cell, folder: str = ".") -> Deck:
    return deck_of(Notebook(Path(folder) / "a.ipynb", cells))


@pytest.fixture(scope="module")
def films() -> Deck:
    """Return a deck with two films."""
    outputs = (
        {
            "output_type": "display_data",
            "data": Player(specimen())._repr_mimebundle_()[0],
            "metadata": {},
        },
    )
    return deck(
        Cell("t", "markdown", "# T"),
        *(Cell(name, "code", "play()", {}, outputs) for name in ("one", "two")),
        NOTES,
    )


def test_nothing_is_fetched(films: Deck) -> None:
    """No tag in the file refers to an external address."""
    html = html_of(films)
    bare = re.sub(r"<(script|style)\b.*?</\1>", "", html, flags=re.DOTALL)
    assert re.findall(r'(?:src|href)="(?!data:|#)[^"]*"', bare) == []
    assert "@import" not in html
    assert not re.search(
        r"url\((?!data:)", "".join(re.findall(r"<style>(.*?)</style>", html, re.DOTALL))
    )


def test_the_player_is_there_once(films: Deck) -> None:
    """Two films share one player, and a deck without films has none."""
    assert html_of(films).count('id="k8sedu-player"') == 1
    assert html_of(films).count('k8sedu-data">') == 2
    assert 'id="k8sedu-player"' not in html_of(deck(NOTES, Cell("t", "markdown", "# T")))


def test_a_handout_has_no_notes(films: Deck) -> None:
    """Without notes, the file contains neither their text nor the speaker view."""
    with_notes, without = html_of(films), html_of(films, notes=False)
    assert "say this" in with_notes
    assert "say this" not in without
    assert len(with_notes) - len(without) > 30_000


def test_the_paper_is_told_to_films_and_style() -> None:
    """The theme applies to the style sheet, and to the players through the attribute that
    JupyterLab uses.
    """
    dark = html_of(deck(Cell("t", "markdown", "# T")), theme="dark")
    assert 'data-theme="dark"' in dark
    assert 'data-jp-theme-light="false"' in dark
    assert "--paper: #111418" in dark


def test_slides_below_each_other_stand_in_one_column() -> None:
    """Slides below each other are nested as reveal.js requires, and every slide has the ID of its
    cell.
    """
    kinds = {"a": "slide", "b": "subslide"}
    cells = [
        Cell(name, "markdown", f"## {name}", {"slideshow": {"slide_type": kind}})
        for name, kind in kinds.items()
    ]
    html = html_of(deck(*cells))
    assert re.search(
        r'<section>\s*<section id="a">.*</section>\s*<section id="b">.*</section>\s*</section>',
        html,
        re.DOTALL,
    )


def test_the_language_of_the_folder_is_the_decks() -> None:
    """A deck from the folder `zh` is marked as Chinese, so that browsers choose the right font and
    voice.
    """
    assert '<html lang="zh-Hans"' in html_of(deck(Cell("t", "markdown", "# T"), folder="zh"))
    assert '<html lang="en"' in html_of(deck(Cell("t", "markdown", "# T")))


def test_what_an_author_names_is_safe_inside_the_page() -> None:
    """HTML characters in a title are escaped."""
    assert "<title>a &lt;b&gt; c</title>" in html_of(Deck("a <b> c", "en", ()))


def test_only_a_short_text_makes_a_later_title_slide() -> None:
    """Lists, code and long texts below a top-level heading have the ordinary layout."""
    texts = ("- Ada", "Week 2", "- item", "```\ncode\n```", "word " * 60)
    cells = (Cell(f"c{number}", "markdown", f"# T\n{text}") for number, text in enumerate(texts))
    layouts = re.findall(r'<div class="sheet (\w+)"', html_of(deck(*cells)))
    assert layouts == ["title", "title", "plain", "plain", "plain"]


@pytest.mark.parametrize("tags", [[], ["keep-stderr"]])
def test_a_tag_keeps_stderr(tags: list[str]) -> None:
    """Without the tag, the warning becomes a remark."""
    warning = {"output_type": "stream", "name": "stderr", "text": "unused variable"}
    slides = deck(Cell("c", "code", "compile()", {"tags": tags}, (warning,)))
    assert ("unused variable" in html_of(slides)) == bool(tags) != bool(slides.remarks)


@pytest.mark.parametrize(
    ("text", "is_shown"),
    [
        ("<Axes: title={'left': 'n5 leads'}>", False),
        ("array([[<Axes: >, <Axes: >]], dtype=object)", False),
        ("[<matplotlib.lines.Line2D at 0x7f>]", False),
        ("Text(0.5, 1.0, 'Terms')", False),
        ("[3, 5]", True),
    ],
)
def test_a_chart_comes_without_the_text_for_its_axes(text: str, is_shown: bool) -> None:
    """Another value stays, and so does this text in a cell without a chart."""
    value = {"output_type": "execute_result", "data": {"text/plain": text}}
    chart = {"output_type": "display_data", "data": {"image/png": "AA=="}}
    for outputs, expected in (((value, chart), is_shown), ((value,), True)):
        (slide,) = deck(Cell("c", "code", "plot()", {}, outputs)).slides
        assert any(block.kind == "text" for block in slide.blocks) == expected
