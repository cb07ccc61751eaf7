"""Turn the result of `run.play()`, `run.plot()` and so on into an image that any notebook shows.

Jupyter removes scripts, styles and inline SVG from a notebook that it does not trust yet, as every
notebook from a teacher is. It keeps an `<img>`. An image also has no later step and no tooltip that
could give an answer away.
"""

import re
import sys
from base64 import b64encode
from collections.abc import Iterator
from html import escape
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError

SVG = re.compile(r"\s*(?:<\?xml.*?>\s*)?(?:<!DOCTYPE.*?>\s*)?(<svg\b.*</svg>)\s*", re.DOTALL)
"""Matches a whole SVG document, and captures its `<svg>` element."""
POINTS = re.compile(r'(?<=\d)pt(?=" (?:height|viewBox)=)')
"""Matches the unit in the size of matplotlib's SVG."""


class PictureError(K8sEduError, TypeError):
    """A value that cannot become a picture."""


class Still(NamedTuple):
    """An image as HTML, and a few words for front ends that show none."""

    html: str
    text: str

    def _repr_html_(self) -> str:
        return self.html

    def __repr__(self) -> str:
        return self.text


def picture(value: Any, at: Any = None) -> Still:
    """Return a still image of an animation, a lab, a chart or a graph. A table stays a table.

    To leave out what would give an answer away, pass `hide=`, `end=` or `title=` to the verb.

    >>> from k8sedu import raft
    >>> run = raft.simulate(size=3, duration="300ms")
    >>> picture(run.play(hide="caption", title="Who leads?"), at="100ms").html[:20]
    '<img alt="Who leads?'

    Args:
        value: a run, the result of one of its verbs, a matplotlib figure, the text of an SVG, or
            anything that Jupyter shows as an image or as HTML.
        at: for an animation, a time such as "1.5s", a step of the run, or the number of a step. By
            default, the last one.

    Raises:
        PictureError: the value is none of these.
    """
    if isinstance(value, Still) and at is None:
        return value
    # A run has `play`, and the player that it returns has `film_strip`.
    if hasattr(type(value), "play"):
        value = value.play()
    if hasattr(type(value), "film_strip"):
        return _capture_animation(value, -1 if at is None else at)
    if at is not None:
        raise PictureError("`at` chooses a moment of an animation; for a chart, pass it to `plot`")
    if figure := _find_figure(value):
        return _capture_figure(figure)
    return _capture_rich_display(value)


def as_html(value: Any) -> str:
    """Return the picture that an author's `draw` has returned as a part of a page."""
    is_html = isinstance(value, str) and not SVG.fullmatch(value)
    return value if is_html else picture(value).html


def image(light: str, dark: str, text: str) -> str:
    """Return an `<img>` that shows one of two SVGs, according to the reader's theme."""
    from k8sedu.stage.rendering.dark_theme import combine_themes_in_svg

    svg = light
    if dark != light:
        # Both themes become inner SVGs, whose size must be in the units of the outer one's viewBox.
        outer, _, inner = combine_themes_in_svg(light, dark).partition(">")
        svg = f"{outer}>" + POINTS.sub("", inner)
    return _build_img_tag("svg+xml", svg.encode(), text)


def _build_img_tag(kind: str, content: bytes, text: str) -> str:
    url = f"data:image/{kind};base64,{b64encode(content).decode()}"
    return f'<img alt="{escape(text)}" style="max-width:100%" src="{url}">'


def _capture_animation(player: Any, moment: Any) -> Still:
    from k8sedu.stage.rendering.alternatives import read_alternative

    light, dark = (player.still(moment, theme=theme) for theme in ("light", "dark"))
    return Still(image(light, dark, read_alternative(light)), player.title_at(moment))


def _find_figure(value: Any) -> Any:
    """Return the matplotlib figure of a chart, of a list of charts, or of a networkx graph."""
    artist = value[0] if isinstance(value, list) and value else value
    # A value can only come from a library that is already loaded, so none is imported to check.
    if "networkx" in sys.modules and isinstance(value, sys.modules["networkx"].Graph):
        from matplotlib.figure import Figure

        networkx = sys.modules["networkx"]
        artist = Figure().add_subplot(frame_on=False)
        positions = networkx.circular_layout(value)
        networkx.draw_networkx(value, positions, ax=artist, node_color="#56B4E9", node_size=900)
    artists = sys.modules.get("matplotlib.artist")
    return artist.figure if artists and isinstance(artist, artists.Artist) else None


def _capture_figure(figure: Any) -> Still:
    from k8sedu.stage.plots import charts
    from k8sedu.stage.rendering.alternatives import read_alternative
    from k8sedu.stage.rendering.dark_theme import recolor_svg

    document = charts.svg(figure)
    light = document[document.index("<svg") :]
    is_ours = isinstance(figure, charts.Chart)  # other figures have colors without a dark form
    if "matplotlib.pyplot" in sys.modules:  # or Jupyter would show the figure a second time
        sys.modules["matplotlib.pyplot"].close(figure)
    titles = (ax.get_title(side) for ax in figure.axes for side in ("left", "center"))
    text = next(filter(None, titles), "")
    dark = recolor_svg(light, "dark") if is_ours else light
    return Still(image(light, dark, read_alternative(light)), text)


def _capture_rich_display(value: Any) -> Still:
    """Return the form in which Jupyter would show a value."""
    svg, html, png = (
        getattr(value, f"_repr_{form}_", lambda: None)() for form in ("svg", "html", "png")
    )
    for text in (value, svg, html):
        if isinstance(text, str) and (match := SVG.fullmatch(text)):
            return Still("".join(_replace_inline_svgs(match[1])), "")
    if isinstance(png, bytes):
        return Still(_build_img_tag("png", png, ""), "")
    if not isinstance(html, str):
        raise PictureError(
            f"got a value of the type {type(value).__name__}, expected a picture such as"
            " run.play() or run.plot()"
        )
    return Still("".join(_replace_inline_svgs(html)), repr(value))


def _replace_inline_svgs(html: str) -> Iterator[str]:
    """Yield the parts of a page, with an `<img>` for each outermost inline SVG."""
    depth = 0
    start = 0
    for tag in re.finditer(r"<svg\b|</svg>", html):
        depth += -1 if tag[0] == "</svg>" else 1
        if (tag[0], depth) == ("<svg", 1):
            yield html[start : tag.start()]
            start = tag.start()
        elif depth == 0:
            yield _svg_to_img_tag(html[start : tag.end()])
            start = tag.end()
    yield html[start:]


def _svg_to_img_tag(svg: str) -> str:
    if "xmlns=" not in svg:  # only a page may leave it out
        svg = svg.replace("<svg", '<svg xmlns="http://www.w3.org/2000/svg"', 1)
    return image(svg, svg, "")
