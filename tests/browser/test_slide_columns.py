"""A rule and its picture share a slide, with legible labels, in HTML, PDF and PPTX."""

from itertools import combinations
from pathlib import Path
from typing import Any

import pytest
from support.documents import pdf_texts

from k8sedu import Say, etcd, raft, scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Player
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.browser.encoding import add_slides

pytestmark = pytest.mark.needs("chromium")

SHORT_RULE = "- Requests count\n- Usage does not\n- One node wins"
LONG_RULE = """A follower accepts AppendEntries only if its log has the previous entry.

- Otherwise it refuses, and the leader steps back by one entry
- Conflicting entries are deleted
- The leader never deletes its own"""
TWO_FACTS = "- The leader appends and replicates.\n- The other followers catch up later."
CHART = (
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 450 180" aria-label="A chart">'
    '<g transform="scale(0.09 -0.09)"/></svg>'
)
"""Its letters have size 9, as matplotlib writes them."""


def show_film(player: Player) -> dict[str, str]:
    """Return an output with all layouts, as the kernel of a deck writes it."""
    return {"text/html": page_part(player.film, encoded=add_slides(player.encoded(), player.film))}


def make_slide(name: str, rule: str, data: dict[str, str]) -> tuple[Cell, Cell]:
    output = {"output_type": "display_data", "data": data}
    picture = Cell(
        f"{name}-picture", "code", "show()", {"tags": ["hide-input", "column"]}, (output,)
    )
    return Cell(name, "markdown", f"## {name}\n{rule}"), picture


@pytest.fixture(scope="module")
def built(browser: Any, tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, list[str]]:
    """Return the folder with the deck in all three formats, and the remarks of the build."""
    nodes = [node("tiny", cpu="2"), node("roomy", cpu="8")]
    run = scheduler.simulate(objects=nodes, arrivals=[("1s", [pod("api", cpu="3")])], duration="2s")
    cards = run.walkthrough([Say("One is *too* `small`.", at="filter", show="nodes, filter")])
    trees = etcd.run_commands("put dinner pizza; put dinner soup; get dinner at 2").walkthrough(
        [Say("The old value is still there.", at="end", show="all")]
    )
    election = raft.simulate("at 0 timeout n1", size=3, duration="100ms").play()
    cells = (
        *make_slide("cards", SHORT_RULE, show_film(cards)),
        *make_slide("trees", LONG_RULE, show_film(trees)),
        *make_slide("election", SHORT_RULE, show_film(election)),
        *make_slide("chart", SHORT_RULE, {"image/svg+xml": CHART}),
    )
    folder = tmp_path_factory.mktemp("columns")
    deck = deck_of(Notebook(folder / "d.ipynb", cells))
    order = DeckOptions(html=folder / "d.html", pdf=folder / "d.pdf", pptx=folder / "d.pptx")
    order.html.write_text(html_of(deck), encoding="utf-8")
    return folder, inspect(deck, html_of(deck), order, browser)


def test_no_slide_is_too_full_and_no_label_too_small(built: tuple[Path, list[str]]) -> None:
    """The build has no remark on the deck, its PDF or its PPTX."""
    assert built[1] == []


@pytest.mark.needs("poppler")
def test_a_page_has_the_rule_and_its_picture(built: tuple[Path, list[str]]) -> None:
    """Each page of the PDF has words of both columns."""
    cards, trees, election, _ = pdf_texts(built[0] / "d.pdf")
    assert all(word in cards for word in ("Usage", "roomy"))
    assert all(word in trees for word in ("Conflicting", "pizza"))
    assert all(word in election for word in ("Usage", "n1"))


def test_the_deck_has_a_legible_chart_and_styled_captions(
    built: tuple[Path, list[str]], watch: Any
) -> None:
    """A chart's letters have 14 pt, and the player shows italics and code."""
    page = watch(width=1280, height=720, offline=True).page
    page.goto((built[0] / "d.html").as_uri() + "?print-pdf")
    page.wait_for_selector(".pdf-page", state="attached")
    box = page.locator("#chart .picture img").bounding_box()
    assert 9 * min(box["width"] / 450, box["height"] / 180) * 0.75 >= 14
    assert page.locator("#cards p.caption").inner_html() == "One is <i>too</i> <code>small</code>."


def test_texts_do_not_overlap_in_powerpoint(built: tuple[Path, list[str]]) -> None:
    """Each item of a list in a row has a text box of its own."""
    pptx = pytest.importorskip("pptx")
    for slide in pptx.Presentation(built[0] / "d.pptx").slides:
        texts = [shape for shape in slide.shapes if shape.name.startswith("!!text")]
        assert texts
        for one, other in combinations(texts, 2):
            width = min(one.left + one.width, other.left + other.width) - max(one.left, other.left)
            height = min(one.top + one.height, other.top + other.height) - max(one.top, other.top)
            assert min(width, height) < pptx.util.Pt(2), (one.text, other.text)


def test_no_column_has_only_two_words_per_line(browser: Any, watch: Any, tmp_path: Path) -> None:
    """That holds beside a wide picture and among columns of text, or else the build says so."""
    run = etcd.simulate("at 0 timeout n1; at 1s c1: put seat sold", delay_ms=10, duration="2s")
    diagram = show_film(run.play("messages", start="1s", end="1.06s", only="c1, n1, n2"))

    def make_columns(name: str, count: int) -> list[Cell]:
        tags = {"tags": ["column"]}
        others = (Cell(f"{name}-{n}", "markdown", TWO_FACTS, tags) for n in range(1, count))
        return [Cell(name, "markdown", f"## {name}\n{TWO_FACTS}"), *others]

    cells = (
        *make_slide("english", TWO_FACTS, diagram),
        *make_slide("chinese", "- 领导者追加条目，再把它复制给跟随者。", diagram),
        *make_columns("three", 3),
        *make_columns("six", 6),
    )
    deck = deck_of(Notebook(tmp_path / "d.ipynb", cells))
    order = DeckOptions(html=tmp_path / "d.html")
    (remark,) = inspect(deck, html_of(deck), order, browser)
    assert remark.startswith("slide 4 'six'")
    assert remark.endswith("a column has only a few words per line")
    order.html.write_text(html_of(deck), encoding="utf-8")
    page = watch(width=1280, height=720, offline=True).page
    page.goto(order.html.as_uri() + "?print-pdf")
    page.wait_for_selector(".pdf-page", state="attached")
    line_counts = page.locator(":is(#english, #chinese, #three) .prose li").evaluate_all(
        "(items) => items.map((li) => li.offsetHeight / parseFloat(getComputedStyle(li).lineHeight))"
    )
    assert len(line_counts) == 9
    assert max(map(round, line_counts)) <= 2
