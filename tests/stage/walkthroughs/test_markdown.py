"""A sentence has Markdown's emphasis and code wherever it is shown, and all else stays text."""

import mistune
import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu import Say, limits, stage
from k8sedu.stage.scenes.emphasis import Span, split_spans
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label
from k8sedu.stage.walkthroughs.sentences import write_words

SENTENCE = "It needs *at least* two `votes`, **so** 2 * 3 and a_b."
PLAIN = "It needs at least two votes, so 2 * 3 and a_b."


def read(sentence, **values):
    return split_spans(write_words(sentence, values, limits.SENTENCE_LENGTH, "its length").en)


def write_html(span):
    html = f"<code>{span.text}</code>" if span.is_code else span.text
    html = f"<strong>{html}</strong>" if span.is_bold else html
    return f"<em>{html}</em>" if span.is_italic else html


@pytest.fixture
def player():
    scene = Scene(shapes=(Label("name", 200, 100, "n1"),))
    return stage.walkthrough(scene, [Say(SENTENCE, note={"n1": "*the* `leader`"})])


@given(
    st.lists(
        st.builds(
            "{1}{0}{1}".format,
            st.sampled_from(["term", "a b", "next_index", "f(x) y"]),
            st.sampled_from(["", "*", "_", "**", "__", "***", "`", "``"]),
        ),
        min_size=1,
        max_size=5,
    )
)
def test_a_sentence_has_the_styles_of_a_markdown_cell(phrases):
    """The parser agrees with the one for Markdown cells."""
    sentence = ", ".join(phrases)
    assert f"<p>{''.join(map(write_html, read(sentence)))}</p>\n" == mistune.html(sentence)


@pytest.mark.parametrize(
    ("sentence", "html"),
    [
        ("**a *b* c**", "<strong>a </strong><em><strong>b</strong></em><strong> c</strong>"),
        ("*a**b**c*", "<em>a</em><em><strong>b</strong></em><em>c</em>"),
        ("**`get`**", "<strong><code>get</code></strong>"),
        ("`a*b*c` `__x__`", "<code>a*b*c</code> <code>__x__</code>"),
        ("`` a`b ``", "<code>a`b</code>"),
        (r"\*a\* \`b\`", "*a* `b`"),
        ("**复制。**然后*“提交”*它", "<strong>复制。</strong>然后<em>“提交”</em>它"),
    ],
)
def test_styles_nest_and_code_is_literal(sentence, html):
    """Styles combine, escapes and code hide signs, and Chinese needs no spaces."""
    assert "".join(map(write_html, read(sentence))) == html


@pytest.mark.parametrize(
    "sentence",
    [
        *("a * b * c", "2*f+1 or 3*f+1", "2**3 or 2**4", "/a/* and /b/*", "*.yaml or *.json"),
        *("next_index and match_index", "_ or _", "a ** b", "**open", "one ` tick", "*", r"C:\x"),
    ],
)
def test_a_sign_without_a_partner_stays_text(sentence):
    """Products, globs, names and unclosed signs are not emphasis."""
    assert read(sentence) == [Span(sentence)]


@given(st.text("*_`\\a {}", min_size=1), st.sampled_from(["", "*", "**", "`"]))
def test_a_value_stays_text_in_the_style_around_it(value, sign):
    """No character of a value is read as Markdown, or lost."""
    span = Span(value, is_bold=sign == "**", is_italic=sign == "*", is_code=sign == "`")
    assert read(f"{sign}{{key}}{{key}}{sign}", key=value) == [span._replace(text=2 * value)]


def test_plain_texts_have_no_markers(player):
    """The list of captions and the notes have only the words."""
    assert list(player.captions().values()) == [PLAIN]
    shapes = player.film.frames[0].scene.shapes
    assert "the leader" in [
        shape.text.en
        for shape in shapes
        if shape.id.startswith("pen/") and isinstance(shape, Label)
    ]


def test_an_svg_has_the_styles(player, tmp_path):
    """The caption has its fonts, and the alternative text has no markers."""
    player.save(tmp_path / "talk.svg")
    svg = (tmp_path / "talk.svg").read_text(encoding="utf-8")
    assert '<tspan font-style="italic">at least</tspan>' in svg
    assert 'monospace">votes</tspan>' in svg
    assert PLAIN in svg


def test_a_pdf_has_the_fonts(player, tmp_path):
    """An italic and a monospaced font are embedded."""
    player.save(tmp_path / "talk.pdf")
    data = (tmp_path / "talk.pdf").read_bytes()
    assert b"DejaVuSans-Oblique" in data
    assert b"DejaVuSansMono" in data


def test_powerpoint_has_the_styles(player, tmp_path):
    """The caption's runs are italic and monospaced."""
    pptx = pytest.importorskip("pptx")
    player.save(tmp_path / "talk.pptx")
    shapes = pptx.Presentation(tmp_path / "talk.pptx").slides[0].shapes
    (caption,) = (shape for shape in shapes if shape.has_text_frame and shape.text == PLAIN)
    fonts = {run.text: run.font for run in caption.text_frame.paragraphs[0].runs}
    assert (fonts["at least"].italic, fonts["votes"].name) == (True, "Consolas")
