import pytest

from k8sedu.markup import terminal
from k8sedu.markup.notebook import Cell
from k8sedu.markup.prose import html_of
from k8sedu.web.pages.outputs import render_outputs

PODS = "NAME    READY   NODE\nweb-0   1/1     n1\n"


@pytest.mark.parametrize(
    ("printed", "expected"),
    [
        ("\r1%\r50%\r100%\nok", "100%\nok"),
        ("1%\r100%\r", "100%"),
        ("a\r\nb\r\r\n", "a\nb\n"),
        ("step 10\b\b20", "step 20"),
        ("a 1\nb 1\n\x1b[2Aa 2\nb 2", "a 2\nb 2\n"),
        ("\x1b[?25lwait\r\x1b[K\x1b]0;title\a\x1b(B", ""),
        ("\x1b[1;92m<\x1b[22;39m>", '<span class="ansi-bold ansi-green">&lt;</span>&gt;'),
        ("\x1b[31mold\rnew\x1b[m!", '<span class="ansi-red">new</span>!'),
        ("\x1b[38;5;21ma", '<span class="ansi-blue">a</span>'),
        ("\x1b[38;2;250;240;1;48;5;1ma", '<span class="ansi-yellow">a</span>'),
        ("\x1b[37ma\x1b[38;5;240mb\x1b[38mc", "abc"),
    ],
)
def test_only_the_last_screen_remains(printed: str, expected: str) -> None:
    """The result is the same whether the kernel sent the text at once or letter by letter."""
    for chunks in ([printed], list(printed)):
        outputs = ({"output_type": "stream", "name": "stdout", "text": text} for text in chunks)
        (result,) = render_outputs(Cell("a", "code", "", {}, tuple(outputs)), "light")
        assert result.html == f'<pre class="text">{expected}</pre>'


def test_only_tables_are_kept_from_wrapping() -> None:
    """Printed and pasted tables keep their columns; sentences wrap."""
    assert "data-columns" in terminal.html_of(PODS)
    assert "data-columns" in html_of(f"```\n{PODS}```")[0]
    assert "data-columns" not in terminal.html_of("A sentence.\n" * 3)
    assert "data-columns" not in terminal.html_of(PODS + "word " * 40)
