import pytest
from support.sample_film import specimen

from k8sedu.markup.notebook import Cell
from k8sedu.raft.views import role_diagram
from k8sedu.stage import Player
from k8sedu.web.pages.outputs import (
    PLAYER,
    list_stderr_warnings,
    render_mime_bundle,
    render_outputs,
)


def stream(name: str, text: str) -> dict[str, object]:
    return {"output_type": "stream", "name": name, "text": text}


def test_a_film_is_preferred_to_the_widget() -> None:
    """The live widget needs a kernel, so a self-contained film is shown instead; the page provides
    the player.
    """
    bundle = Player(specimen())._repr_mimebundle_()[0]
    assert "application/vnd.jupyter.widget-view+json" in bundle
    film = render_mime_bundle(bundle, {})
    assert film.kind == "film"
    assert "k8sedu-data" in film.html
    assert PLAYER in bundle["text/html"]
    assert '<script type="module">' not in film.html
    assert len(film.html) < len(bundle["text/html"]) / 2
    assert film.alt


def test_a_saved_film_loses_its_older_player() -> None:
    """The page's own player plays it, so the film has all that decks and PDFs need."""
    html = Player(specimen()).page_part()
    older = html.replace(PLAYER, '<script type="module">\nolder()</script>')
    assert older != html
    assert render_mime_bundle({"text/html": older}, {}) == render_mime_bundle(
        {"text/html": html}, {}
    )


def test_a_drawing_for_both_papers_comes_on_the_right_one() -> None:
    """Of a picture with two themes, the one for the deck's theme is shown, with its description."""
    picture = role_diagram()
    bundle = {
        "text/html": picture._repr_html_(),
        "image/svg+xml": picture._repr_svg_(),
        "text/plain": repr(picture),
    }
    light, dark = (render_mime_bundle(bundle, {}, theme) for theme in ("light", "dark"))
    assert light.kind == dark.kind == "picture"
    assert light.html != dark.html
    assert light.alt == "One server, one role at a time"


@pytest.mark.parametrize(
    ("metadata", "alts", "expected"),
    [
        ({"image/png": {"alt": "from the output"}}, [], "from the output"),
        ({}, ["from the cell"], "from the cell"),
        ({}, [], None),
    ],
)
def test_alternative_text_is_kept(
    metadata: dict[str, object], alts: list[str], expected: str | None
) -> None:
    """The description comes from the cell's author or from the output itself; otherwise, there is
    none.
    """
    picture = render_mime_bundle(
        {"image/png": "QUJD", "text/plain": "<Figure>"}, metadata, alts=alts
    )
    assert picture.alt == expected
    assert f'alt="{expected or ""}"' in picture.html


def test_tables_lose_their_looks_and_keep_their_rows() -> None:
    """A DataFrame is shown as a table in the deck's style."""
    html = (
        '<div><style scoped>x</style><table border="1" class="dataframe"><tr style="text-align:'
        ' right;"><td>1</td></tr></table></div>'
    )
    table = render_mime_bundle({"text/html": html, "text/plain": "1"}, {})
    assert table.kind == "table"
    assert table.html == '<div><table class="dataframe"><tr><td>1</td></tr></table></div>'


def test_what_is_printed_in_pieces_is_shown_in_one() -> None:
    """Text is escaped, terminal colours are removed, and standard error is only reported to the
    author.
    """
    cell = Cell(
        "c",
        "code",
        "",
        {},
        (
            stream("stdout", "a < \x1b[31mb\x1b[0m\n"),
            stream("stderr", "hot\nmore"),
            stream("stdout", "c"),
        ),
    )
    (text,) = render_outputs(cell, "light")
    assert text.html == '<pre class="text">a &lt; <span class="ansi-red">b</span>\nc</pre>'
    assert list_stderr_warnings(cell) == ["cell 'c' printed a warning: hot"]


def test_an_error_is_one_line() -> None:
    """An expected error is shown without its traceback."""
    output = {
        "output_type": "error",
        "ename": "WalError",
        "evalue": "crc differs",
        "traceback": ["long"],
    }
    assert (
        "WalError: crc differs"
        in render_outputs(Cell("c", "code", "", {}, (output,)), "light")[0].html
    )


def test_other_forms() -> None:
    """Formulas, Markdown and plain text are shown in their own formats."""
    kinds = [
        render_mime_bundle(bundle, {}).kind
        for bundle in ({"text/latex": "$n$"}, {"text/markdown": "*a*"}, {"text/plain": "1"}, {})
    ]
    assert kinds == ["formula", "prose", "text", "text"]


def test_dark_letters_do_not_make_a_drawing_dark() -> None:
    """Letters on an orange shape have the color of dark paper, even in a light drawing."""
    drawing = '<svg role="img"><rect fill="#FFFFFF"/><text fill="#111418">n1</text></svg>'
    bundle = {"image/svg+xml": drawing}
    light, dark = (render_mime_bundle(bundle, {}, theme) for theme in ("light", "dark"))
    assert light.html != dark.html
