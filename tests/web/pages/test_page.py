import re
from pathlib import Path

from support.sample_film import specimen

from k8sedu.course import sketch
from k8sedu.course.source import BEGIN
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.raft.views import role_diagram
from k8sedu.stage import Player
from k8sedu.stage.scenes.forms import ON_PHONE
from k8sedu.web.pages.page import Surroundings, page_of

FILM = (
    {
        "output_type": "display_data",
        "data": Player(specimen())._repr_mimebundle_()[0],
        "metadata": {},
    },
)


def notebook(*cells: Cell, folder: str = ".") -> Notebook:
    return Notebook(Path(folder) / "lesson.ipynb", cells)


def test_a_page_reads_from_top_to_bottom() -> None:
    """Text, code and results are in the notebook's order, without notes, hidden code and removed
    or skipped cells. An answer is folded.
    """
    cells = [
        Cell("a", "markdown", "# A lesson"),
        Cell(
            "b",
            "code",
            "visible = 1",
            {},
            ({"output_type": "stream", "name": "stdout", "text": "printed"},),
        ),
        Cell("c", "code", "hidden = 1", {"tags": ["hide-input"]}),
        Cell("d", "code", "removed = 1", {"tags": ["remove-cell"]}),
        Cell("e", "markdown", "for the lecturer", {"slideshow": {"slide_type": "notes"}}),
        Cell("f", "markdown", "not on a slide", {"slideshow": {"slide_type": "skip"}}),
        Cell("g", "code", "skipped = 1", {"tags": ["skip"]}),
        Cell("h", "markdown", "n3 leads", {"tags": ["answer"]}),
    ]
    page, remarks = page_of(notebook(*cells))
    places = [
        page.find(text)
        for text in (
            "<h1>A lesson</h1>",
            ">visible<",
            "printed",
            "<summary>See what happens</summary><p>n3 leads",
            "<code>lesson.ipynb</code>",
        )
    ]
    assert -1 not in places
    assert places == sorted(places)
    assert (
        re.findall(
            r"hidden<|removed<|skipped<|the lecturer|not on a slide", page.partition("<body")[2]
        )
        == []
    )
    assert remarks == []


def test_a_lesson_keeps_its_tasks() -> None:
    """They have the slide type `skip` for other programs."""
    task = Cell("task", "markdown", "Crash n1.", {"slideshow": {"slide_type": "skip"}})
    draft = Cell("draft", "markdown", "Not yet.", {"tags": ["skip"]})
    page, _ = page_of(notebook(Cell(BEGIN, "code", "", {"tags": ["remove-cell"]}), task, draft))
    assert ("Crash n1." in page, "Not yet." in page) == (True, False)


def test_films_play_and_nothing_is_fetched() -> None:
    """A page with two films contains the player once, and no external address."""
    page, _ = page_of(
        notebook(Cell("a", "code", "play()", {}, FILM), Cell("b", "code", "play()", {}, FILM))
    )
    assert page.count('id="k8sedu-player"') == 1
    bare = re.sub(r"<(script|style)\b.*?</\1>", "", page, flags=re.DOTALL)
    assert re.findall(r'(?:src|href)="(?!data:|#)[^"]*"', bare) == []


def test_drawings_are_there_for_both_papers() -> None:
    """The reader's setting selects the picture; with a fixed theme, it applies to the style and the
    films.
    """
    bundle = {
        "image/svg+xml": role_diagram()._repr_svg_(),
        "text/html": role_diagram()._repr_html_(),
    }
    drawing = Cell(
        "a",
        "code",
        "draw()",
        {},
        ({"output_type": "display_data", "data": bundle, "metadata": {}},),
    )
    page, remarks = page_of(notebook(drawing))
    assert page.count('<div class="on-light">') == page.count('<div class="on-dark">') == 1
    assert '<html lang="en">' in page
    dark, _ = page_of(notebook(drawing), theme="dark")
    assert 'data-theme="dark"' in dark
    assert 'data-jp-theme-light="false"' in dark
    assert remarks == []


def test_missing_words_are_reported() -> None:
    """A picture without alternative text is reported with its cell."""
    picture = ({"output_type": "display_data", "data": {"image/png": "QUJD"}, "metadata": {}},)
    assert page_of(notebook(Cell("a", "code", "x", {}, picture)))[1] == [
        "cell 'a': a picture without alternative text"
    ]


def test_links_to_notebooks_lead_to_pages() -> None:
    """A link to a notebook leads to its page; if there is none, it becomes plain text; links to
    websites are kept.
    """
    cell = Cell("a", "markdown", "[one](./01.ipynb) [two](02.ipynb) [web](https://example.org)")
    page, _ = page_of(notebook(cell), around=Surroundings(targets={"01.ipynb": "01.html"}))
    assert re.findall(r'href="([^"]+)">(?:one|two|web)', page) == ["01.html", "https://example.org"]
    assert " two " in page


def test_the_folder_says_the_language() -> None:
    """A page from `zh` is Chinese, including its own text."""
    page, _ = page_of(notebook(Cell("a", "markdown", "# 课"), folder="zh"))
    assert '<html lang="zh-Hans"' in page
    assert "本页是笔记本" in page


def test_a_page_has_a_sketch_in_both_forms_and_both_themes() -> None:
    """The form for a phone is hidden until the style sheet finds a narrow window."""
    data = {"text/html": sketch.bars("Title", {"lost": {"no probe": 12}})._repr_html_()}
    output = {"output_type": "display_data", "data": data, "metadata": {}}
    page, _ = page_of(notebook(Cell("a", "code", "draw()", {}, (output,))))
    wide, phone = (
        re.findall('<img src="([^"]+)" alt="Title. [^"]*12', part) for part in page.split(ON_PHONE)
    )
    assert (len(wide), len(phone), len({*wide, *phone})) == (2, 2, 4)


def test_a_link_to_a_cell_leads_to_its_section() -> None:
    """A link to a cell of another notebook keeps its anchor."""
    links = "[a](#cell-id=end) [b](lesson.ipynb#cell-id=end) [c](more.ipynb#cell-id=end)"
    cells = Cell("start", "markdown", links), Cell("end", "markdown", "The end")
    page, _ = page_of(notebook(*cells), around=Surroundings(targets={"more.ipynb": "more.html"}))
    assert re.findall(r'<a href="([^"]+)">\w<', page) == ["#end", "#end", "more.html#cell-id=end"]
    assert '<section class="prose" id="end">' in page
