from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.markup.embedding import data_uri, read_data_uri, write_drawings_as_text
from k8sedu.markup.notices import collect_notices
from k8sedu.markup.prose import Prose, require_offline

ATTACHED = {"shot 1.png": {"image/png": "QUJD"}}


def converted(markdown: str, folder: Path) -> tuple[str, list[str]]:
    for name in ("my pic (1).png", "图.png", "a&b.png"):
        (folder / name).write_bytes(b"ABC")
    return collect_notices(Prose(folder, ATTACHED).html(markdown))


@pytest.mark.parametrize(
    "markdown",
    [
        '<img src="attachment:shot 1.png" width="200">',
        "![shot 1.png](attachment:shot 1.png)",
        "![x](attachment:shot%201.png)",
        '![x](my pic (1).png "a title")',
        "![x](<my pic (1).png>)",
        "![x](./my%20pic%20(1).png?raw=true)",
        "![x][one]\n\n[one]: 图.png",
        "![x](a&b.png)",
        "<IMG alt='a > b' SRC=图.png>",
        '<video controls><source src="图.png"></video>',
        '<div style="background: url(图.png)">x</div>',
    ],
)
def test_a_file_travels_with_the_page(markdown: str, tmp_path: Path) -> None:
    """However a cell refers to a file or an attachment, its bytes are in the page."""
    html, reasons = converted(markdown, tmp_path)
    assert reasons == []
    assert "data:image/png;base64,QUJD" in html
    assert ('width="200"' in html) == ('width="200"' in markdown)


@pytest.mark.parametrize(
    ("markdown", "why"),
    [
        ("![x](gone.png)", "the picture gone.png is not in "),
        ("![x](data:application/pdf,1)", "the picture data:application/pdf,1 has a format"),
        ("![x](attachment:gone.png)", "the picture attachment:gone.png is not attached"),
        ('<img src="https://example.org/a.png">', "the picture https://example.org/a.png is on a"),
        ('<iframe src="//example.org/v"></iframe>', "the frame //example.org/v is on a server"),
        ('<link href="https://example.org/a.css">', "the style sheet https://example.org/a.css"),
        ("<style>@import 'https://example.org/a';</style>", "the style's file https://example"),
    ],
)
def test_what_is_out_of_reach_is_named(markdown: str, why: str, tmp_path: Path) -> None:
    """The author gets a remark, and the page loads nothing from the network."""
    html, (reason,) = converted(markdown, tmp_path)
    assert reason.startswith(why)
    assert require_offline(html) == html


def test_code_about_pictures_stays_code(tmp_path: Path) -> None:
    """An example in backticks or a comment is not a picture."""
    html, reasons = converted('`![x](a b.png)` `<img src="c">` <!-- <img src="d"> -->', tmp_path)
    assert reasons == []
    assert "<code>![x](a b.png)</code>" in html


@given(st.binary())
def test_a_drawing_keeps_its_bytes_as_text(content) -> None:
    """Nothing in the rewritten address can end the attribute or begin a fragment."""
    html = write_drawings_as_text(f'<img src="{data_uri(content, "image/svg+xml")}" alt="">')
    address = html.removeprefix('<img src="').removesuffix('" alt="">')
    assert address.startswith("data:image/svg+xml,")
    assert not set(address) & set('"<>&#\n\t')
    assert read_data_uri(address) == content


def test_a_damaged_drawing_stays_as_it_is() -> None:
    """The browser shows its alternative text, and the rest of the page is built."""
    html = '<img src="data:image/svg+xml;base64,PHN2Z" alt="a chart">'
    assert write_drawings_as_text(html) == html
