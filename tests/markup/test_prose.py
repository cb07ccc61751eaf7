import re
import subprocess
import sys
from pathlib import Path

import pytest

from k8sedu.host.installing import install_hint_for_extra
from k8sedu.markup.notebook import NotebookError
from k8sedu.markup.prose import (
    Prose,
    formula,
    heading_of,
    highlight_code,
    html_of,
    plain,
    require_offline,
)


def test_formulas_need_no_script() -> None:
    """Formulas within and between paragraphs are drawn, with MathML for screen readers."""
    html, _ = html_of("A majority is $\\lfloor n/2 \\rfloor + 1$.\n\n$$\na \\ll b\n$$\n")
    assert html.count("<math") == 2
    assert html.count("<svg") == 2
    assert 'class="formula"' in html
    assert "$" not in html


@pytest.mark.parametrize("latex", ["\\left( x", "\\nosuchcommand x"])
def test_a_formula_that_cannot_be_read_is_named(latex: str) -> None:
    """The message contains the formula, and an unknown command is not printed as text."""
    with pytest.raises(NotebookError, match=f"the formula .{re.escape(latex)}. cannot be read"):
        formula(latex)


def test_code_is_coloured_by_classes() -> None:
    """Code in text and in cells has Pygments' classes; code in an unknown language is escaped
    without colours.
    """
    assert '<span class="k">for</span>' in html_of("```python\nfor x in y: pass\n```")[0]
    assert (
        highlight_code("a < b", "no-such-language")
        == '<pre class="code"><code>a &lt; b</code></pre>'
    )


def test_pictures_beside_the_notebook_travel_along(tmp_path: Path) -> None:
    """A local picture and an attachment are included in the page; those without alternative text
    are reported.
    """
    (tmp_path / "a.svg").write_text("<svg/>")
    html, unnamed = html_of("![a drawing](a.svg) ![](a.svg)", folder=tmp_path)
    assert html.count('src="data:image/svg+xml;base64,') == 2
    assert 'alt="a drawing"' in html
    assert unnamed == ["a.svg"]
    attached, _ = html_of("![x](attachment:b.png)", attachments={"b.png": {"image/png": "QUJD"}})
    assert 'src="data:image/png;base64,QUJD"' in attached


@pytest.mark.parametrize("url", ["https://example.org/a.png", "//example.org/a.png"])
def test_pictures_on_a_server_are_refused(url: str) -> None:
    """Pictures on a server are rejected, because a deck must look the same without a network."""
    with pytest.raises(NotebookError, match="must work offline"):
        html_of(f"![x]({url})")


@pytest.mark.parametrize(
    "html",
    [
        '<img src="https://a.org/b.png">',
        "<script src='//a.org/b.js'></script>",
        "<iframe src=http://a.org>",
        '<link rel="x" href="https://a.org">',
    ],
)
def test_html_that_asks_a_server_is_refused(html: str) -> None:
    """HTML in text and outputs must not refer to a server either."""
    with pytest.raises(NotebookError, match=r"a cell loads (https?:)?//a\.org"):
        require_offline(f"<p>text</p>{html}")


def test_without_the_extra_the_sentence_says_how_to_get_it() -> None:
    """If the packages for slides are missing, the message says what to install."""
    script = (
        "import sys; sys.modules['pygments'] = None; from k8sedu.cli import main; main(['page',"
        " sys.argv[1]])"
    )
    answer = subprocess.run(
        [sys.executable, "-c", script, __file__],
        capture_output=True,
        text=True,
        check=False,
        timeout=600,
    )
    assert answer.returncode == 1
    assert (
        answer.stderr
        == f"Error: pygments, which slides and pages need, is not installed: {install_hint_for_extra('slides')}\n"
    )


def test_a_missing_picture_is_named(tmp_path: Path) -> None:
    """The message contains the picture and the path where it was expected."""
    with pytest.raises(NotebookError, match=r"the picture gone\.png is not in"):
        html_of("![x](gone.png)", folder=tmp_path)


@pytest.mark.parametrize(
    ("text", "level", "words", "rest"),
    [
        ("# A title #\n\ntext", 1, "A title", "text"),
        ("\n### Deep\nmore", 3, "Deep", "more"),
        ("no heading\n# later", 0, "", "no heading\n# later"),
        ("#no space", 0, "", "#no space"),
    ],
)
def test_a_heading_is_what_a_text_begins_with(text: str, level: int, words: str, rest: str) -> None:
    """A slide has a title only if its text begins with a heading."""
    assert heading_of(text) == (level, words, rest)


def test_tables_and_plain_words() -> None:
    """Markdown tables are converted to HTML tables; the plain text of HTML can be extracted."""
    html, _ = html_of("| a | b |\n|---|---|\n| *1* | 2 |")
    assert "<table>" in html
    assert plain(html).split() == ["a", "b", "1", "2"]


@pytest.mark.parametrize(
    "text",
    [
        "kubectl logs <pod-name> -n <your namespace>",
        "List<String> and Map<K>",
        "<b>x</b> if a <b and c> d",
        "# The <title> of <object>",
    ],
)
def test_a_placeholder_is_not_a_tag(text: str) -> None:
    """Words in angle brackets are still there for the reader."""
    assert plain(html_of(text)[0]) == text.replace("<b>x</b>", "x").removeprefix("# ")


@pytest.mark.parametrize(
    "html",
    ["a<br>b<BR/>c", "<kbd>C</kbd>", "<details open>x</details>", '<abbr title="a <b>">x</abbr>'],
)
def test_html_is_not_a_placeholder(html: str) -> None:
    """Real tags stay as they are."""
    assert html in html_of(html)[0]


@pytest.mark.parametrize("name", ["b", "small", "code", "a"])
def test_an_open_tag_ends_with_its_cell(name: str) -> None:
    """A browser would continue these elements on all later slides."""
    assert html_of(f'x <{name} id="y">z')[0].endswith(f"</{name}>")


def test_bold_chinese_needs_no_spaces() -> None:
    """Bold text may begin or end with punctuation, and code keeps its asterisks."""
    assert html_of("**注意：**这是**“多数”**的 `**好。**`")[0] == (
        "<p><strong>注意：</strong>这是<strong>“多数”</strong>的 <code>**好。**</code></p>\n"
    )
    assert "<strong>" in html_of("设**$n$**为节点数")[0]


def test_a_pipe_in_a_table_loses_its_backslash() -> None:
    """Outside of a table, the backslash belongs to the code."""
    html, _ = html_of("| a |\n|---|\n| `ps \\| wc` |\n\n`x\\|y`")
    assert re.findall("<code>(.*?)</code>", html) == ["ps | wc", "x\\|y"]


def test_a_table_row_may_end_early() -> None:
    """The last pipe and empty cells are optional. A table in a code block stays as it is."""
    table = "| a | b\n|---|:-:\n| 1 | $|x|$\n| 2 |\n| 3 | 4 |\n"
    prose = Prose(None, {})
    assert prose.html(table).count("<td") == 6
    assert table.strip() in prose.html(f"```\n{table}```")
