"""The outputs of a cell as HTML for a deck or a page, which needs no kernel and no network.

One output can have several formats. For example, a film is HTML and also a live widget, which shows
nothing without a kernel. So the order of preference is: Plotly, Mermaid, self-contained HTML, SVG,
formula, bitmap, Markdown, text.

Left out: outputs that need a kernel or a server, such as widgets. A notice takes their place.
"""

import json
import re
from collections.abc import Mapping, Sequence
from html import escape
from typing import Any, NamedTuple

from k8sedu.course.steps.card import PAGE_SCRIPT
from k8sedu.markup import charts, diagrams, formulas, terminal
from k8sedu.markup.embedding import data_uri, script_on_server
from k8sedu.markup.notebook import KEPT_STDERR, Cell, join_text_field
from k8sedu.markup.notices import missing, source
from k8sedu.markup.prose import Prose, balance_tags, finish_html, plain
from k8sedu.stage.browser.embedding import NOTICE, script_element
from k8sedu.stage.rendering.alternatives import read_alternative
from k8sedu.stage.rendering.dark_theme import recolor_svg
from k8sedu.stage.scenes.forms import ON_PHONE
from k8sedu.stage.scenes.theme import PAPER, Theme
from k8sedu.stage.widgets.front_end import strip_extension_check

PLAYER = script_element()
"""The player script. Each film contains it; a page needs it once."""
STILL = re.compile(r'(?<=</script>)<img (?:data-summary|alt)="(Player\([^"]*)"[^>]*>')
"""Matches the picture of a film for untrusted notebooks, which a page does not need. Earlier
releases wrote its summary as `alt`.
"""

WIDGET = "application/vnd.jupyter.widget-view+json"
FILM = 'class="k8sedu-film"'
CARD = 'class="k8sedu-card-place"'
FOLD = 'class="k8sedu-fold"'

BOTH_THEMES = re.compile(
    r'<div class="k8sedu-on-light">(?P<light><svg.*?</svg>)\s*</div>\s*<div'
    r' class="k8sedu-on-dark"[^>]*>(?P<dark><svg.*?</svg>)\s*</div>',
    re.DOTALL,
)
"""Matches a picture that contains one drawing for light pages and one for dark pages."""

ARTISTS = re.compile(
    r"(?:[\[(\s]|array\(|\{[^:<]*:)*"
    r"(?:<(?:Axes\w*:|\w*Axes:|matplotlib\.|seaborn\.|Figure size|\w+Container object)|Text\()"
)
"""Matches the text for matplotlib's objects, alone or in a container: `<Axes: >`, `Text(0, 1, 'a')`
or `[<matplotlib.lines.Line2D …>]`.
"""

TERMINAL_COLOUR = re.compile("\x1b" + r"\[[0-9;]*[A-Za-z]")
BITMAPS = ("image/png", "image/jpeg", "image/gif", "image/webp")
COLAB_HINT = "application/vnd.google.colaboratory.intrinsic+json"
NEEDS_JUPYTER = {WIDGET: "the widget", "application/javascript": "the JavaScript output"}


class RenderedOutput(NamedTuple):
    """One output as HTML: a film, a picture, a table, plain text or other HTML. `alt` is the
    alternative text of a picture.

    An output can also be a step of a lesson: a question, a task or an answer. After an output of
    the kind `fold`, the rest of the cell belongs to an answer.
    """

    kind: str
    html: str
    alt: str | None = None
    recipe: str = ""
    """The code that creates the laboratory of a film, for a page with its own Python."""
    phone: str = ""
    """The picture in its form for a phone, if it has one. Pages show it; slides do not."""


def render_outputs(cell: Cell, theme: Theme) -> list[RenderedOutput]:
    """Return all outputs of a cell in order, with the printed text joined."""
    return [_finish_markup(output) for output in render_draft_outputs(cell, theme)]


def render_draft_outputs(cell: Cell, theme: Theme) -> list[RenderedOutput]:
    """Return the outputs of a cell, with formulas and diagrams only marked (see `contents_of`)."""
    outputs: list[RenderedOutput] = []
    alts = _read_alt_texts(cell)
    was_stream = False
    has_chart = any(output["output_type"] == "display_data" for output in cell.outputs)
    for output in cell.outputs:
        is_stream = output["output_type"] == "stream"
        if _is_stderr(output) and not cell.is_marked_as(*KEPT_STDERR):
            continue
        if has_chart and _only_names_artists(output):
            continue
        rendered = _render_output(output, theme, alts)
        if rendered is None:
            continue
        if rendered.kind == "text" and outputs and outputs[-1].kind == "text":
            previous_text = outputs[-1].html
            # Only a stream can continue its own line.
            gap = "" if (is_stream and was_stream) or previous_text.endswith("\n") else "\n"
            outputs[-1] = _make_text_output(previous_text + gap + rendered.html)
        else:
            outputs.append(rendered)
        was_stream = is_stream
    return list(map(_render_text, outputs))


def _is_stderr(output: Mapping[str, Any]) -> bool:
    return output.get("name") == "stderr"


def _only_names_artists(output: Mapping[str, Any]) -> bool:
    """Return whether an output is Python's text for what a call such as `plot()` returns."""
    data = output.get("data", {})
    is_value = output["output_type"] == "execute_result" and data.keys() == {"text/plain"}
    return is_value and bool(ARTISTS.match(join_text_field(data["text/plain"])))


def list_stderr_warnings(cell: Cell) -> list[str]:
    """Return the first line of each text that a cell wrote to stderr, unless a tag keeps it."""
    warnings = () if cell.is_marked_as(*KEPT_STDERR) else filter(_is_stderr, cell.outputs)
    texts = [
        TERMINAL_COLOUR.sub("", join_text_field(output["text"])).strip() for output in warnings
    ]
    return [f"cell {cell.id!r} printed a warning: {text.splitlines()[0]}" for text in texts if text]


def _read_alt_texts(cell: Cell) -> list[str]:
    """Return the alternative texts from the cell's metadata: one text, or one for each picture."""
    alt = cell.metadata.get("alt", [])
    return [alt] if isinstance(alt, str) else list(alt)


def _render_output(
    output: Mapping[str, Any], theme: Theme, alts: list[str]
) -> RenderedOutput | None:
    kind = output["output_type"]
    if kind == "stream":
        return _make_text_output(join_text_field(output["text"]))
    if kind == "error":
        return _make_text_output(f"{output['ename']}: {output['evalue']}")
    data = output.get("data", {})
    if (
        WIDGET in data
        and "text/html" not in data
        and not join_text_field(data.get("text/plain", ""))
    ):
        return None  # the HTML version of the film is a separate output
    best = _render_best_format(data, output.get("metadata", {}), theme, alts)
    return best if best.html else None


def render_mime_bundle(
    data: Mapping[str, Any],
    metadata: Mapping[str, Any],
    theme: Theme = "light",
    alts: Sequence[str] = (),
) -> RenderedOutput:
    """Return the best format of one output.

    >>> render_mime_bundle({"text/plain": "<A>", "text/markdown": "*A*"}, {}).kind
    'prose'
    """
    return _finish_markup(_render_text(_render_best_format(data, metadata, theme, alts)))


def _finish_markup(output: RenderedOutput) -> RenderedOutput:
    return output if output.kind == "missing" else output._replace(html=finish_html(output.html))


def _render_best_format(
    data: Mapping[str, Any], metadata: Mapping[str, Any], theme: Theme, alts: Sequence[str]
) -> RenderedOutput:
    """Render the best format, in the order that the module's docstring gives. The kind "missing"
    means a notice in place of the output, so a picture is preferred to it.
    """
    # A notebook may store a text as a list of lines.
    bundle: dict[str, Any] = {
        mime: join_text_field(value) if isinstance(value, list) and "json" not in mime else value
        for mime, value in data.items()
        if mime != COLAB_HINT
    }
    html = bundle.get("text/html", "")
    if match := BOTH_THEMES.search(html):
        wide = _render_best_format({"image/svg+xml": match[theme]}, metadata, theme, alts)
        _, _, narrow = html.partition(ON_PHONE)
        if not narrow:
            return wide
        return wide._replace(
            phone=_render_best_format({"text/html": narrow}, metadata, theme, alts).html
        )
    picture_mime = next((mime for mime in ("image/svg+xml", *BITMAPS) if mime in bundle), None)
    figure = bundle.get(charts.MIME) or charts.figure_in(html)
    if figure and not (picture_mime and charts.explain_undrawable(figure)):
        kind = "missing" if charts.explain_undrawable(figure) else "chart"
        return RenderedOutput(kind, charts.html_of(figure, alts[0] if alts else None))
    if "text/vnd.mermaid" in bundle:
        return RenderedOutput("prose", diagrams.mark_diagram(bundle["text/vnd.mermaid"]))
    # HTML wins over a bitmap, but only a film wins over an SVG.
    if FILM in html or (html and picture_mime != "image/svg+xml"):
        html_output = _render_html(html)
        if html_output.kind != "missing" or not picture_mime:
            return html_output
    # A formula is sharper than its bitmap.
    if picture_mime == "image/svg+xml" or (picture_mime and "text/latex" not in bundle):
        picture_metadata = {**metadata, **metadata.get(picture_mime, {})}
        alt = alts[0] if alts else picture_metadata.get("alt")
        return _render_picture(
            picture_mime,
            bundle[picture_mime],
            alt,
            theme,
            _render_size_attributes(picture_metadata),
        )
    return _render_textual_format(bundle)


def _render_textual_format(bundle: Mapping[str, Any]) -> RenderedOutput:
    """Return an output without HTML or a picture."""
    if "text/latex" in bundle:
        return RenderedOutput("formula", formulas.latex_to_html(bundle["text/latex"]))
    if "text/markdown" in bundle:
        return RenderedOutput("prose", Prose(None, {}).html(bundle["text/markdown"]))
    if "application/json" in bundle:
        return _make_text_output(
            json.dumps(bundle["application/json"], indent=2, ensure_ascii=False)
        )
    text = str(bundle.get("text/plain", ""))
    if unsupported := sorted(bundle.keys() - {"text/plain", "text/html"}):
        name = NEEDS_JUPYTER.get(unsupported[0], f"the output of type {unsupported[0]}")
        reason = (
            f"{name} cannot be shown outside Jupyter; show a picture, or tag the cell hide-output"
        )
        first_line = text.strip().partition("\n")[0]
        return RenderedOutput("missing", missing(reason, source(first_line[:80] or unsupported[0])))
    return _make_text_output(text)


def _render_html(html: str) -> RenderedOutput:
    html = strip_extension_check(html)
    if FILM in html:
        html = STILL.sub(NOTICE.format(r"\1"), html)
        # A saved output has the player of its own release, and no widget is next to it here.
        standalone = re.sub(r' data-(beside|recipe)="[^"]*"', "", _strip_player(html))
        recipe = re.search(r' data-recipe="([^"]*)"', html)
        return RenderedOutput(
            "film", standalone, _read_film_title(html), plain(recipe[1]) if recipe else ""
        )
    if CARD in html:
        return _render_card(html)
    if FOLD in html:
        return RenderedOutput("fold", html)
    if charts.LOADER in html and "<div" not in re.sub(r"(?s)<script.*?</script>", "", html):
        # This output only loads Plotly, which the page does itself.
        return RenderedOutput("html", "")
    if script := script_on_server(html):
        reason = f"the HTML output cannot be shown, because it loads {script} from the network"
        return RenderedOutput("missing", missing(reason, source(script)))
    html = balance_tags(formulas.mark_output_formulas(html))
    return _render_table(html) if "<table" in html else RenderedOutput("html", html)


def _strip_player(film: str) -> str:
    before, opening_tag, after = film.partition('<script type="module">')
    return before + after.partition("</script>")[2] if opening_tag else film


def _render_table(html: str) -> RenderedOutput:
    """Return a table without the default look of pandas, but with the styles of its author."""
    unstyled = re.sub(r"<style scoped>.*?</style>", "", html, flags=re.DOTALL)
    unstyled = re.sub(r'(?<=<table) border="1"|(?<=<tr) style="text-align: right;"', "", unstyled)
    is_colored = re.search(r"\b(?:background|color)(?:-color)?\s*:", unstyled)
    return RenderedOutput(
        "table", f'<div class="styled">{unstyled}</div>' if is_colored else unstyled
    )


def _render_card(html: str) -> RenderedOutput:
    """Return a question, a task or an answer without its script, which a page needs only once."""
    kind = re.search(r'"kind": "(\w+)"', html)
    return RenderedOutput(kind[1] if kind else "html", html.replace(PAGE_SCRIPT, ""))


def strip_card_data(html: str) -> str:
    """Return a card as a slide shows it: without the data for its script."""
    return re.sub(r'<script type="application/json".*?</script>', "", html, flags=re.DOTALL)


def _read_film_title(html: str) -> str:
    """Return the title of a film, from its notice for readers without JavaScript."""
    match = re.search(r"<noscript>Player\((.*), \d+ steps?\)", html)
    return plain(match[1]).strip("'\"") if match else ""


def _render_size_attributes(metadata: Mapping[str, Any]) -> str:
    """Return the attributes for a size that the author chose, as in `Image(width=200)`."""
    rules = []
    for side in ("width", "height"):
        if length := metadata.get(side):
            unit = "px" if str(length)[-1].isdigit() else ""
            rules.append(f"{side}: {length}{unit}")
    return f' data-sized style="{escape("; ".join(rules))}"' if rules else ""


def _render_picture(
    mime: str, data: str, alt: str | None, theme: Theme, size: str
) -> RenderedOutput:
    class_attribute = ""
    if mime != "image/svg+xml":
        address = f"data:{mime};base64,{''.join(data.split())}"
        class_attribute = ' class="plain"'
    else:
        if "xmlns=" not in data:  # a page does not need it, but a picture does
            data = data.replace("<svg", '<svg xmlns="http://www.w3.org/2000/svg"', 1)
        if 'role="img"' not in data and "k8sedu" not in data:
            # This is not our drawing. Its colors are unknown, so it keeps a white background.
            class_attribute = ' class="plain"'
        elif not ('role="img"' in data and PAPER["dark"]["ink"] in data.upper()):
            # This is our drawing, and it is not dark already. Dark paper would prove nothing,
            # because a light drawing has letters of that color on its orange shapes.
            data = recolor_svg(data, theme)
        alt = alt or read_alternative(data) or None
        address = data_uri(data.encode(), mime)
    return RenderedOutput(
        "picture", f'<img src="{address}" alt="{escape(alt or "")}"{class_attribute}{size}>', alt
    )


def _make_text_output(text: str) -> RenderedOutput:
    """Return text that is not yet HTML, because the next output may overwrite its last line."""
    return RenderedOutput("text", text)


def _render_text(output: RenderedOutput) -> RenderedOutput:
    return output._replace(html=terminal.html_of(output.html)) if output.kind == "text" else output
