"""Put the titles and the rows of a figure's charts into its outputs and files."""

import re

from matplotlib.figure import Figure

from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.rendering.alternatives import (
    NOT_IN_XML,
    escape_alternative,
    join_sentences,
    mark_chinese,
)

_METADATA_KEYS = {".svg": "Title", ".png": "Description", ".pdf": "Subject"}


def describe_figure(figure: Figure) -> str:
    """Return the titles of a figure as they are now, each with the rows of its chart."""
    sentences = []
    titles = [figure.get_suptitle()]
    for ax in figure.axes:
        titles += [ax.get_title("left"), ax.get_title("center"), ax.get_title("right")]
        if rows := read_description(ax):
            sentences += [_join_titles(titles), rows]
            titles = []
    return join_sentences([*sentences, _join_titles(titles)])


def _join_titles(titles: list[str]) -> str:
    return "; ".join(dict.fromkeys(filter(None, titles))).replace("\n", " ")


def label_svg(svg: str, figure: Figure) -> str:
    """Return the SVG of a figure as one named image, because its letters are only paths."""
    text = describe_figure(figure)
    if not text:
        return svg
    attributes = f' role="img" aria-label="{escape_alternative(text)}"{mark_chinese(text)}'
    return re.sub(r"<svg\b[^>]*", lambda tag: tag[0] + attributes, svg, count=1)


def describe_output(figure: Figure, **_: object) -> tuple[dict[str, str], dict[str, object]]:
    """Serve as `_repr_mimebundle_`: add no format, but describe the PNG that IPython draws."""
    return {}, {"image/png": {"alt": describe_figure(figure)}}


def describe_file(figure: Figure, suffix: str) -> dict[str, str]:
    """Return the `metadata` for `savefig` that describes a figure, if the format has any."""
    key = _METADATA_KEYS.get(suffix.lower())
    text = NOT_IN_XML.sub(" ", describe_figure(figure))
    return {key: text} if key and text else {}
