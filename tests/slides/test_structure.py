from pathlib import Path
from typing import Any

import pytest
from support.sample_film import specimen

from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import Deck, deck_of
from k8sedu.stage import Player


def prose(name: str, source: str, *tags: str, slide: str = "") -> Cell:
    return Cell(name, "markdown", source, {"tags": list(tags), "slideshow": {"slide_type": slide}})


def code(
    name: str,
    source: str,
    *tags: str,
    slide: str = "",
    shows: dict[str, str] | None = None,
    **more: Any,
) -> Cell:
    data = {"text/plain": "1"} if shows is None else shows
    output = {"output_type": "execute_result", "data": data, "metadata": {}}
    return Cell(
        name,
        "code",
        source,
        {"tags": list(tags), "slideshow": {"slide_type": slide}, **more},
        (output,),
    )


def deck(*cells: Cell) -> Deck:
    return deck_of(Notebook(Path("a.ipynb"), cells))


def outline(found: Deck) -> list[list[str]]:
    """Return the cells of each slide, in order."""
    return [
        list(dict.fromkeys([slide.cell, *(block.cell for block in slide.blocks)]))
        for slide in found.slides
    ]


FILM = {"text/html": '<div class="k8sedu-film"></div>'}


def test_a_heading_opens_a_slide() -> None:
    """A notebook without slide metadata gets one slide per heading, with the cells that follow
    it.
    """
    found = deck(
        prose("a", "# Title\n\nwords"),
        prose("b", "## One"),
        code("c", "1"),
        prose("d", "## Two\n\n- x"),
    )
    assert outline(found) == [["a"], ["b", "c"], ["d"]]
    assert [slide.title for slide in found.slides] == ["Title", "One", "Two"]
    assert found.title == "Title"


def test_what_does_not_fit_goes_on_under_the_same_heading() -> None:
    """If a slide is full, the rest is on another one below it with the same heading."""
    found = deck(
        prose("a", "## One"),
        prose("b", "word " * 120),
        prose("c", "word " * 120),
        code("d", "play()", shows=FILM),
    )
    assert outline(found) == [["a", "b"], ["c"], ["d"]]
    assert [(slide.title, slide.below, slide.again) for slide in found.slides[1:]] == [
        ("One", True, True)
    ] * 2


def test_metadata_decides_where_there_is_some() -> None:
    """If the author defines a single slide, headings and lengths no longer matter."""
    found = deck(
        prose("a", "## One", slide="slide"),
        prose("b", "## Two"),
        code("c", "1", slide="subslide"),
        prose("d", "text", "slide"),
    )
    assert outline(found) == [["a", "b"], ["c"], ["d"]]
    assert [slide.below for slide in found.slides] == [False, True, False]
    assert "<h3>Two</h3>" in found.slides[0].blocks[0].html


def test_what_is_left_out() -> None:
    """Skipped and removed cells are on no slide; hidden code keeps its result, and hidden output
    keeps its code.
    """
    found = deck(
        prose("a", "## One"),
        prose("b", "gone", slide="skip"),
        code("c", "gone", "remove-cell"),
        code("d", "hidden", "hide-input"),
        code("e", "shown", "hide-output"),
        Cell("f", "raw", "gone"),
    )
    assert [(block.cell, block.kind) for block in found.slides[0].blocks] == [
        ("d", "text"),
        ("e", "code"),
    ]


def test_notes_belong_to_the_slide_before_them() -> None:
    """Speaker notes are separate from the visible content, marked by tag or metadata."""
    found = deck(
        prose("a", "## One"),
        prose("b", "say *this*", slide="notes"),
        prose("c", "## Two"),
        prose("d", "and that", "notes"),
    )
    assert [slide.notes for slide in found.slides] == [
        ["<p>say <em>this</em></p>\n"],
        ["<p>and that</p>\n"],
    ]
    assert all("say" not in block.html for slide in found.slides for block in slide.blocks)


def test_fragments_and_columns() -> None:
    """A fragment appears on a key press; the tag `column` starts a second column with this cell."""
    found = deck(
        prose("a", "## One\n\nleft", slide="slide"),
        code("b", "1", "column"),
        code("c", "2", slide="fragment"),
    )
    assert [(block.cell, block.column, block.fragment) for block in found.slides[0].blocks] == [
        *[("a", 0, False)],
        *[("b", 1, False)] * 2,
        *[("c", 1, True)] * 2,
    ]


def test_missing_words_are_reported() -> None:
    """A picture without alternative text, in a result or in text, is reported with its cell."""
    picture = {"image/png": "QUJD"}
    found = deck(
        code("a", "1", shows=picture),
        code("b", "1", shows=picture, alt="a chart"),
        prose("c", "![](data:image/png;base64,QUJD)"),
    )
    assert found.remarks == ("pictures without alternative text in 2 cells: 'a', 'c'",)


def test_code_is_shown_without_jupyters_semicolon() -> None:
    """The semicolon that hides a value in Jupyter is removed from the code."""
    assert "plot</span><span" in deck(code("a", "plot();")).slides[0].blocks[0].html
    assert ";" not in deck(code("a", "plot();")).slides[0].blocks[0].html


@pytest.mark.parametrize("cells", [(), (prose("a", ""),), (code("a", "", shows={}),)])
def test_an_empty_notebook_is_an_empty_deck(cells: tuple[Cell, ...]) -> None:
    """Cells without visible content create no slide."""
    assert [slide for slide in deck(*cells).slides if slide.title] == []


def test_a_film_knows_its_still() -> None:
    """The step that a film shows on paper is in the metadata of its cell."""
    found = deck(code("a", "play()", shows=FILM, still=7))
    assert [block.still for block in found.slides[0].blocks if block.kind == "film"] == [7]
    assert found.films == 1


def test_a_question_in_a_heading_has_its_answer_beside_it() -> None:
    """The slide knows both. Its title is the answer, and a slide without its own heading repeats
    that.
    """
    found = deck(
        prose("a", "## Who leads? → n5, whose timeout was the shortest", slide="slide"),
        code("film", "play()", slide="slide", shows=FILM),
    )
    first, second = found.slides
    assert (first.question, first.heading) == ("Who leads?", "n5, whose timeout was the shortest")
    assert first.title == first.heading == second.heading
    assert second.question == ""


@pytest.mark.parametrize("slide", ["", "slide"], ids=["by headings", "by hand"])
def test_a_film_below_long_code_has_its_own_slide(slide: str) -> None:
    """Up to six lines share a slide with their film."""
    film = {"text/html": Player(specimen()).page_part()}
    for lines, kinds in ((6, [["code", "film"]]), (7, [["code"], ["film"]])):
        found = deck(code("a", "\n".join(["x = 1"] * lines), slide=slide, shows=film))
        assert [[block.kind for block in one.blocks] for one in found.slides] == kinds


@pytest.mark.parametrize(
    ("size", "kinds"),
    [({}, [["picture"], ["picture"]]), ({"width": 100}, [["picture", "picture"]])],
)
def test_two_pictures_of_a_cell_have_a_slide_each(size: dict[str, int], kinds: object) -> None:
    """They do not fit above each other, unless their author has made them small."""
    data = {"image/svg+xml": '<svg xmlns="http://www.w3.org/2000/svg"/>', "text/plain": "a chart"}
    output = {"output_type": "display_data", "data": data, "metadata": {"image/svg+xml": size}}
    found = deck(Cell("a", "code", "", {}, (output, output)))
    assert [[block.kind for block in one.blocks] for one in found.slides] == kinds


@pytest.mark.parametrize(
    ("words", "tag", "question", "heading"),
    [
        ("Follower → Candidate → Leader", "", "", "Follower → Candidate → Leader"),
        ("Why? Client → server", "", "", "Why? Client → server"),
        ("Is it A → B? → No, B → A", "", "Is it A → B?", "No, B → A"),
        ("**Who?** → n5", "", "<strong>Who?</strong>", "n5"),
        ("谁当选？ → n5", "", "谁当选？", "n5"),
        ("真的吗？！→ 是", "", "真的吗？！", "是"),
        ("Guess the leader → n5", "question", "Guess the leader", "n5"),
    ],
)
def test_only_a_question_has_an_answer(words: str, tag: str, question: str, heading: str) -> None:
    """An arrow separates an answer only after a question mark, or in a cell with the tag."""
    (slide,) = deck(prose("a", f"## {words}", tag)).slides
    assert (slide.question, slide.heading) == (question, heading)


def test_a_possible_question_is_reported() -> None:
    """One arrow above a film may have been an answer in an older deck."""
    film = code("b", "play()", shows=FILM)
    (remark,) = deck(prose("a", "## Guess the leader → n5"), film).remarks
    assert remark.endswith("tag the cell question")
    assert deck(prose("a", "## A → B → C"), film).remarks == ()


def test_cells_after_a_fragment_appear_with_it() -> None:
    """A fragment lasts until the next fragment or slide, and includes the output of its code."""
    found = deck(
        prose("a", "at once", slide="slide"),
        code("b", "1", slide="fragment"),
        prose("c", "with b", slide="-"),
        prose("d", "last", "fragment"),
        prose("e", "at once", slide="subslide"),
    )
    assert [[block.step for block in one.blocks] for one in found.slides] == [[0, 1, 1, 1, 2], [0]]


def test_every_heading_in_a_cell_opens_a_slide() -> None:
    """A subtitle stays on the title slide, and a comment in code is not a heading."""
    found = deck(
        prose("a", "# Talk\n## Subtitle\ntext\n\n## One\n```sh\n# no\n```\nTwo\n---\ntext")
    )
    assert [slide.title for slide in found.slides] == ["Talk", "One", "Two"]


def test_an_open_tag_ends_with_its_slide() -> None:
    """Otherwise it would also enclose the logo and the footer."""
    first, second = deck(prose("a", "## One\n<b>bold\n\n## Two\ntext")).slides
    assert first.blocks[0].html.endswith("</b>")
    assert second.blocks[0].html.strip() == "<p>text</p>"


@pytest.mark.parametrize("introduction", ["Try this:", "**例如：**", "#### Example"])
@pytest.mark.parametrize("lines", [12, 40])
def test_an_introduction_stays_with_its_code(introduction: str, lines: int) -> None:
    """Both move to the next slide, even with speaker notes between them."""
    cells = (prose("b", introduction), prose("n", "say", "notes"), code("c", "x = 1\n" * lines))
    assert outline(deck(prose("a", "## One\n" + "word " * 120), *cells)) == [["a"], ["b", "c"]]


@pytest.mark.parametrize("end", ["</style>", ""])
def test_a_style_sheet_gets_no_slide(end: str) -> None:
    """It is not text, even if its end tag is missing."""
    (slide,) = deck(prose("a", "word " * 400), prose("b", "<style>\nh1 {color: red}" + end)).slides
    assert slide.blocks[1].html.startswith("<style>")


def test_a_fragment_opens_no_empty_slide() -> None:
    """A short one stays below its film. A long one is visible when its slide opens."""
    film = (prose("a", "## A"), code("b", "play()", "hide-input", shows=FILM))
    (slide,) = deck(*film, prose("c", "One line.", "fragment")).slides
    assert slide.blocks[-1].fragment
    _, slide = deck(*film, prose("c", "- a line\n" * 6, "fragment")).slides
    assert not slide.blocks[0].fragment


def test_a_lab_is_a_plain_animation() -> None:
    """The player of a live one would tell the audience to choose Run All."""
    lab = {"text/html": '<div class="k8sedu-film" data-live="true"></div>'}
    assert '<div class="k8sedu-film"></div>' in html_of(deck(code("a", "lab()", shows=lab)))


@pytest.mark.parametrize("lines", [1, 10])
@pytest.mark.parametrize("tags", [("column",), ("column", "hide-input")])
def test_a_film_in_a_column_stays_beside_its_text(lines: int, tags: tuple[str, ...]) -> None:
    """Its code, however long, joins the text."""
    film = {"text/html": Player(specimen()).page_part()}
    cells = prose("rule", "## Rule\n- a\n- b\n- c"), code("film", "x\n" * lines, *tags, shows=film)
    (slide,) = deck(*cells).slides
    assert [block.kind for block in slide.blocks if block.column] == ["film"]
