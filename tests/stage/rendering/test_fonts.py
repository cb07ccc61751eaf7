"""A letter is drawn with any installed font that has it, or the user learns what to install."""

import io
from pathlib import Path

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from fontTools.fontBuilder import FontBuilder
from fontTools.pens.ttGlyphPen import TTGlyphPen
from matplotlib import font_manager
from support.pixel_film import relay

from k8sedu import quiz
from k8sedu.errors import K8sEduError
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.quiz import typesetting
from k8sedu.slides.build import DeckOptions, inspect
from k8sedu.slides.deck import html_of
from k8sedu.slides.structure import deck_of
from k8sedu.stage import Document, Frame, Label, Player, Scene
from k8sedu.stage.export import ExportError, letters
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering import fonts
from k8sedu.stage.rendering.marks import Run


def forget_fonts():
    """Clear all that depends on the installed fonts."""
    for module in (fonts, letters, typesetting, font_manager.FontManager):
        for value in vars(module).values():
            if hasattr(value, "cache_clear"):
                value.cache_clear()
    fonts._reported_fonts.clear()


@pytest.fixture(autouse=True)
def font_folder(tmp_path, monkeypatch):
    """Simulate a machine whose only fonts are those of matplotlib and those in `tmp_path`."""
    monkeypatch.delenv("MPL_IGNORE_SYSTEM_FONTS", raising=False)  # .ci/bare may set it
    manager = font_manager.fontManager
    bundled = [font for font in manager.ttflist if "mpl-data" in Path(font.fname).parts]
    monkeypatch.setattr(manager, "ttflist", bundled)
    monkeypatch.setattr(
        font_manager, "findSystemFonts", lambda: [str(path) for path in tmp_path.glob("*.ttf")]
    )
    forget_fonts()
    with mpl.rc_context({"font.family": [fonts.LATIN]}):
        yield
    plt.close("all")
    forget_fonts()


def install(folder, text, family="Tiny", *, has_outlines=True):
    """Write a font in which the letters of a text are triangles of different heights."""
    names = {ord(letter): f"u{ord(letter):X}" for letter in text}
    glyphs = {}
    for number, name in enumerate([".notdef", *names.values()], 1):
        pen = TTGlyphPen(None)
        if has_outlines:
            pen.moveTo((0, 0))
            pen.lineTo((0, 200 * number))
            pen.lineTo((600, 0))
            pen.closePath()
        glyphs[name] = pen.glyph()
    builder = FontBuilder(1000)
    builder.setupGlyphOrder(list(glyphs))
    builder.setupCharacterMap(names)
    builder.setupGlyf(glyphs)
    builder.setupHorizontalMetrics(dict.fromkeys(glyphs, (700, 0)))
    builder.setupHorizontalHeader(ascent=800, descent=-200)
    builder.setupNameTable({"familyName": family, "styleName": "Regular", "psName": family})
    builder.setupOS2()
    builder.setupPost()
    builder.save(folder / f"{family}.ttf")


def export(path, title):
    """Return the content of an animation's file."""
    return Player(relay()).save(path, title=title, steps=(0, 0)).read_bytes()


@pytest.mark.parametrize(
    ("pair", "advice"),
    [("กข", "Sans Thai"), ("कख", "Sans Devanagari"), ("✅❌", "Symbola"), ("一领", "CJK SC")],
)
@pytest.mark.parametrize("suffix", ["png", "gif", "mp4", "pdf"])
def test_an_export_is_refused_until_a_font_is_installed(pair, advice, suffix, tmp_path, caplog):
    """Any font will do, even one without a bold face, and Python need not restart."""
    if suffix == "mp4":
        pytest.importorskip("av")
    path = tmp_path / f"a.{suffix}"
    with pytest.raises(ExportError, match=rf"U\+{ord(pair[0]):04X}.*{advice}"):
        export(path, pair)
    assert not path.exists()
    install(tmp_path, pair)
    assert export(path, pair[0]) != export(path, pair[1])
    assert not caplog.records


@pytest.mark.parametrize("suffix", ["svg", "pptx"])
def test_a_file_with_real_text_is_written_with_one_warning(suffix, tmp_path, capsys):
    """Its readers may have the font."""
    assert export(tmp_path / f"a.{suffix}", "ก") != export(tmp_path / f"a.{suffix}", "ข")
    (line,) = capsys.readouterr().err.splitlines()
    assert "Noto Sans Thai" in line


def test_color_emoji_count_only_where_another_program_draws_them(tmp_path):
    """Their empty outlines would make the letter vanish. A damaged font is passed over, too."""
    install(tmp_path, "✅", "Color", has_outlines=False)
    (tmp_path / "damaged.ttf").write_bytes(b"not a font")
    assert fonts.unlisted_letters("✅\ufe0f\u200d\nก") == "ก"
    with pytest.raises(ExportError, match="black-and-white"):
        letters.font_of(Run("✅"), 10)
    install(tmp_path, "✅")
    assert letters.font_of(Run("✅"), 10).get_family() == [fonts.LATIN, "Tiny"]


PLACES = {
    "title": lambda ax, name: charts.axes(ax, title=name),
    "tick": lambda ax, name: ax.bar([name], [1]),
    "legend": lambda ax, name: ax.legend(ax.plot([1]), [name]),
    "label": lambda ax, name: ax.annotate(name, (0.5, 0.5)),
}


@pytest.mark.parametrize("place", PLACES)
def test_a_chart_warns_once_and_then_uses_the_new_font(place, tmp_path, capsys):
    """This also holds for the user's own figure, saved with matplotlib's own method."""

    def draw(name):
        figure, ax = plt.subplots(figsize=(2, 2))
        PLACES[place](charts.axes(ax), name)
        figure.tight_layout()
        stream = io.BytesIO()
        figure.savefig(stream, bbox_inches="tight")
        return stream.getvalue()

    assert draw("ก") == draw("ข")
    (line,) = capsys.readouterr().err.splitlines()
    assert "Noto Sans Thai" in line
    install(tmp_path, "กข")
    assert draw("ก") != draw("ข")


def test_a_quiz_has_no_boxes(tmp_path):
    """Text and code on a sheet use the same search."""
    with pytest.raises(K8sEduError, match="Noto Sans CJK SC"):
        quiz.make("rollouts", variants=1).save(tmp_path / "a.xml", language="zh")
    install(tmp_path, "ก")
    assert b"Tiny" in typesetting.pdf([typesetting.paragraph("ก `ก`", 90, 10)], (99, 99), "")
    with pytest.raises(ExportError, match="Noto Sans Thai"):
        typesetting.pdf([typesetting.listing("ข", 90, 10)], (99, 99), "")


def test_a_deck_names_the_fonts_that_its_pdf_lacks(browser, tmp_path, capsys):
    """Headings and animations count, but the player's hidden Chinese words do not."""
    scene = Scene(shapes=(Label("name", 100, 100, "कख"),))
    film = Document(title="Votes", frames=(Frame(0, "start", "", scene),))
    output = {"output_type": "display_data", "data": {"text/html": Player(film).page_part()}}
    cells = (
        Cell("title", "markdown", "## กข", {"slideshow": {"slide_type": "slide"}}),
        Cell("film", "code", "film", {}, (output | {"metadata": {}},)),
    )
    deck = deck_of(Notebook(tmp_path / "a.ipynb", cells))
    inspect(
        deck, html_of(deck), DeckOptions(html=tmp_path / "a.html", pdf=tmp_path / "a.pdf"), browser
    )
    (line,) = capsys.readouterr().err.splitlines()
    assert [name in line for name in ("Thai", "Devanagari", "CJK")] == [True, True, False]


def test_a_chinese_font_that_was_installed_later_serves_all_plots(tmp_path):
    """Matplotlib creates its list of fonts only at its very first start."""
    install(tmp_path, "一", "SimHei")
    assert charts.families() == [fonts.LATIN, "SimHei"]


def test_a_right_to_left_name_keeps_all_its_letters():
    """The bar that measures a text must not take the place of a letter."""
    whole, *parts = (letters.letters_of(Run(text)) for text in ("של", "ש", "ל"))
    assert whole.advance == pytest.approx(sum(part.advance for part in parts), abs=1)
    assert whole.outline.get_extents().y0 > -5, "only the bar reaches below the baseline"
