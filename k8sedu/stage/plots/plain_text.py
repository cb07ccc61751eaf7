"""Keep the texts of a chart as they are. Between two `$`, matplotlib would see a formula.

A chart shows a user's keys, values and names, and has no formulas of its own. What the user adds to
the finished chart follows matplotlib's rules, so `ax.set_xlabel("$x^2$")` is still a formula.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:  # a module with animations and charts must load without matplotlib
    from matplotlib.figure import Figure
    from matplotlib.text import Text

NUMBER_FORMULA = "$\\mathdefault{"
"""How matplotlib begins a tick that is a formula, as on a logarithmic axis."""


class _Drawing(NamedTuple):
    """The charts that are being drawn."""

    parses_math: bool
    """The user's setting of matplotlib."""
    earlier_texts: dict[Figure, dict[Text, str]]
    """What each of their figures said before. It may have other Axes with the user's formulas."""


_drawing: ContextVar[_Drawing | None] = ContextVar("drawing", default=None)


@contextmanager
def keep_text_plain() -> Iterator[None]:
    """Let no `$` begin a formula in the charts of this block, or of this decorated function."""
    import matplotlib as mpl

    if _drawing.get() is not None:
        yield
        return
    drawing = _Drawing(mpl.rcParams["text.parse_math"], {})
    token = _drawing.set(drawing)
    # A chart may measure a text at once. `rc_context` would also undo the chart's choice of fonts.
    mpl.rcParams["text.parse_math"] = False
    try:
        yield
        for figure in drawing.earlier_texts:
            mark_plain_texts(figure)
    finally:
        mpl.rcParams["text.parse_math"] = drawing.parses_math
        _drawing.reset(token)


def note_figure(figure: Figure, *, is_new: bool) -> None:
    """Note that a chart is about to draw in a figure."""
    import matplotlib as mpl

    drawing = _drawing.get()
    if drawing is not None and figure not in drawing.earlier_texts:
        # Listing the texts creates the ticks of the user's own Axes.
        with mpl.rc_context({"text.parse_math": drawing.parses_math}):
            texts = [] if is_new else list_texts(figure)
        drawing.earlier_texts[figure] = {text: text.get_text() for text in texts}


def mark_plain_texts(figure: Figure) -> None:
    """Make each new text with a `$` plain, and give all others the user's setting."""
    drawing = _drawing.get()
    if drawing is None or figure not in drawing.earlier_texts:
        return
    for text in list_texts(figure):
        words = text.get_text()
        if drawing.earlier_texts[figure].get(text) != words:
            is_plain = "$" in words and NUMBER_FORMULA not in words
            text.set_parse_math(drawing.parses_math and not is_plain)


def list_texts(figure: Figure) -> list[Text]:
    """Return all texts of a figure."""
    from matplotlib.axis import Axis
    from matplotlib.text import Text

    for axis in figure.findobj(Axis):
        axis.get_ticklabels(which="both")  # ticks get their texts only when asked
    return figure.findobj(Text)
